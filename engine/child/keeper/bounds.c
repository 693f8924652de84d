#include "engine/child/keeper/bounds.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "engine/child/keeper/capability.h"
#include "engine/child/keeper/exec_failure.h"
#include "engine/spec/rlimits.h"

enum { USUAL_MASK = 022, USUAL_NOFILE = 1024 /* programs with select() fail above it */ };
enum { USUAL_NR_OPEN = 1024 * 1024, NICE_ZERO = 20 /* RLIMIT_NICE counts down from it */ };

/* The most descriptors that the kernel allows a process, or `unknown`. */
static uint64_t nr_open(uint64_t unknown)
{
    char text[24] = "";
    int fd = open("/proc/sys/fs/nr_open", O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return unknown;
    ssize_t got = read(fd, text, sizeof text - 1);
    close(fd);
    return got > 0 ? strtoull(text, NULL, 10) : unknown;
}

struct ph_keeper_bounds ph_bounds_usual(void)
{
    return (struct ph_keeper_bounds){
        .mask = USUAL_MASK, .nice = PH_KEEPER_OWN_NICE, .nofile = USUAL_NOFILE};
}

static void set_limit(struct ph_keeper_bounds *bounds, const struct ph_pair *pair)
{
    struct ph_rlimit limit;
    if (!ph_rlimit_parse(pair->key, pair->value, &limit) || limit.resource >= PH_KEEPER_LIMITS)
        return; /* "memory", which is no limit of a process */
    if (limit.resource == RLIMIT_NOFILE && limit.hard == UINT64_MAX) { /* the kernel refuses it */
        limit.hard = nr_open(USUAL_NR_OPEN);
        limit.soft = limit.soft < limit.hard ? limit.soft : limit.hard;
    }
    bounds->limits |= 1U << limit.resource;
    bounds->limit[limit.resource].soft = limit.soft;
    bounds->limit[limit.resource].hard = limit.hard;
}

uint64_t ph_bounds_memory(const struct ph_spec *spec)
{
    struct ph_rlimit limit;
    for (size_t i = 0; i < spec->limit_count; i++)
        if (ph_rlimit_parse(spec->limits[i].key, spec->limits[i].value, &limit) &&
            limit.resource == PH_RLIMIT_MEMORY)
            return limit.hard;
    return UINT64_MAX;
}

struct ph_keeper_bounds ph_bounds_of(const struct ph_spec *spec, uint64_t own_nofile)
{
    struct ph_keeper_bounds bounds = ph_bounds_usual();
    if (spec->configured) {
        bounds.mask = PH_KEEPER_OWN_MASK;
        bounds.nofile = own_nofile;
    }
    if (spec->umask)
        bounds.mask = (uint32_t)strtoul(spec->umask, NULL, 8);
    if (spec->nice)
        bounds.nice = (int32_t)strtol(spec->nice, NULL, 10);
    for (size_t i = 0; i < spec->limit_count; i++)
        set_limit(&bounds, &spec->limits[i]);
    return bounds;
}

/* ---- What the node can grant ----------------------------------------------------------------- */

static int look_at_nice(int nice, struct ph_exit *failure)
{
    struct rlimit own;
    errno = 0;
    int present = getpriority(PRIO_PROCESS, 0);
    if (errno || nice >= present || getrlimit(RLIMIT_NICE, &own) < 0 ||
        (rlim_t)(NICE_ZERO - nice) <= own.rlim_cur)
        return 0;
    return ph_exec_failure(failure, EACCES,
                           "cannot set nice=%d: the node has %d, and needs CAP_SYS_NICE to go "
                           "below it",
                           nice, present);
}

static int look_at_limit(int resource, uint64_t hard, bool may_raise, struct ph_exit *failure)
{
    struct rlimit own;
    uint64_t most = resource == RLIMIT_NOFILE ? nr_open(UINT64_MAX) : UINT64_MAX;
    if (hard > most)
        return ph_exec_failure(failure, EPERM,
                               "cannot set limit.nofile=%" PRIu64 ": fs.nr_open is %" PRIu64, hard,
                               most);
    if (may_raise || getrlimit((__rlimit_resource_t)resource, &own) < 0 ||
        (rlim_t)hard <= own.rlim_max)
        return 0;
    return ph_exec_failure(failure, EPERM,
                           "cannot set limit.%s: the node's hard limit is %" PRIu64
                           ", and it needs CAP_SYS_RESOURCE to go beyond it",
                           ph_rlimit_name(resource), (uint64_t)own.rlim_max);
}

/* `trusts`: the capabilities that the node has count. */
static int look(const struct ph_keeper_bounds *bounds, bool trusts, struct ph_exit *failure)
{
    int rc = 0;
    if (bounds->nice != PH_KEEPER_OWN_NICE && (!trusts || ph_capability_lacks(CAP_SYS_NICE)))
        rc = look_at_nice(bounds->nice, failure);
    for (int i = 0; rc == 0 && i < PH_KEEPER_LIMITS; i++)
        if (bounds->limits & 1U << i)
            rc = look_at_limit(i, bounds->limit[i].hard,
                               trusts && !ph_capability_lacks(CAP_SYS_RESOURCE), failure);
    return rc;
}

int ph_bounds_look(const struct ph_keeper_bounds *bounds, struct ph_exit *failure)
{
    return look(bounds, true, failure);
}

/* The second look is for a user namespace, whose capabilities do not count here. */
void ph_bounds_explain(const struct ph_keeper_bounds *bounds, int error, struct ph_exit *failure)
{
    if (look(bounds, true, failure) == 0 && look(bounds, false, failure) == 0)
        ph_exec_failure(failure, error, "cannot set nice= or a limit.: %s", strerror(error));
    failure->value = error;
}
