/* Takes samples from the registry and from /proc. Files are read outside of the read section. */
#include "engine/node/usage.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "engine/base/alloc.h"
#include "engine/base/limits.h"
#include "engine/base/proctree.h"
#include "engine/base/waiter.h"
#include "engine/hub/registry.h"
#include "engine/strategy/rendezvous.h"

enum {
    PAUSE_MIN_MS = 900, /* a reader who asks every second gets a new sample each time */
    STAT_UTIME = 14,    /* fields of /proc/PID/stat */
    STAT_CSTIME = 17,
    STAT_RSS = 24,
};

struct reading {
    struct ph_usage_row row;
    uint64_t pid, since_ms;
    uint64_t cpu_ticks, handled; /* since the start of the instance */
};

struct sample {
    struct reading *readings;
    size_t count, capacity;
    uint64_t taken_ms;
};

struct ph_usage {
    pthread_mutex_t lock; /* guards the rest */
    struct sample sample;
    uint64_t next_ms;
};

static bool add_child(void *arg, struct ph_child *child)
{
    struct sample *sample = arg;
    struct ph_child_info info;
    ph_child_inspect_rcu(child, &info);
    if (!info.pid && !info.handled && !info.queue)
        return true;
    if (sample->count == sample->capacity) {
        sample->capacity = sample->capacity ? sample->capacity * 2 : 64;
        sample->readings =
            ph_realloc(sample->readings, sample->capacity * sizeof *sample->readings);
    }
    sample->readings[sample->count++] = (struct reading){
        .row = {.id_hash = ph_name_hash(child->id, child->id_length), .queue = info.queue},
        .pid = info.pid,
        .since_ms = info.since_ms,
        .handled = info.handled,
    };
    return true;
}

/* Adds one process. The time of the children that it has reaped counts, so that the sum of a tree
 * does not fall when one of them ends. */
static void add_process(struct reading *reading, pid_t pid)
{
    char text[1024];
    snprintf(text, sizeof text, "/proc/%d/stat", (int)pid);
    int fd = open(text, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return;
    ssize_t length = read(fd, text, sizeof text - 1);
    close(fd);
    text[length > 0 ? length : 0] = '\0';
    /* The second field is a name, which may contain blanks and brackets. */
    const char *at = strrchr(text, ')');
    for (int field = 3; field <= STAT_RSS && at && (at = strchr(at + 1, ' ')); field++) {
        if (field >= STAT_UTIME && field <= STAT_CSTIME)
            reading->cpu_ticks += strtoull(at, NULL, 10);
        if (field == STAT_RSS)
            reading->row.memory_bytes += strtoull(at, NULL, 10) * (unsigned)getpagesize();
    }
}

static void add_tree(struct reading *reading)
{
    struct ph_pids tree = {0};
    ph_pids_add(&tree, (pid_t)reading->pid);
    for (size_t i = 0; i < tree.count && i < PH_USAGE_TREE_MAX; i++) {
        add_process(reading, tree.pid[i]);
        ph_proctree_children(tree.pid[i], &tree);
    }
    ph_pids_fini(&tree);
}

static uint64_t per_second(uint64_t now, uint64_t before, uint64_t span_ms)
{
    /* Processor time comes in ticks, so a very short span would give a wild figure. */
    span_ms = span_ms < PAUSE_MIN_MS ? PAUSE_MIN_MS : span_ms;
    return now > before ? ((now - before) * 1000 + span_ms / 2) / span_ms : 0;
}

static void set_rates(struct reading *reading, const struct sample *old, uint64_t now_ms)
{
    static const struct reading none;
    const struct reading *before =
        old->count ? bsearch(reading, old->readings, old->count, sizeof *reading, ph_usage_compare)
                   : NULL;
    bool same = before && (reading->pid ? before->pid == reading->pid
                                        : before->since_ms == reading->since_ms);
    uint64_t from_ms =
        same || reading->since_ms < old->taken_ms ? old->taken_ms : reading->since_ms;
    uint64_t span_ms = now_ms > from_ms ? now_ms - from_ms : 0;
    before = same ? before : &none;
    reading->row.rate = per_second(reading->handled, before->handled, span_ms);
    /* Its processor time includes that of its start, when the child was not `running` yet. */
    if (!same && reading->pid)
        span_ms = ph_proctree_now_ms() - ph_proctree_born_ms((pid_t)reading->pid);
    reading->row.cpu_percent = per_second(reading->cpu_ticks, before->cpu_ticks, span_ms) * 100 /
                               (uint64_t)sysconf(_SC_CLK_TCK);
}

static void renew_locked(struct ph_usage *usage, const struct ph_registry *registry)
{
    uint64_t began_ns = ph_thread_cpu_ns();
    struct sample sample = {.taken_ms = ph_now_ms()};
    ph_rcu_enter();
    ph_registry_each_rcu(registry, add_child, &sample);
    ph_rcu_exit();
    if (sample.count)
        qsort(sample.readings, sample.count, sizeof *sample.readings, ph_usage_compare);
    for (size_t i = 0; i < sample.count; i++) {
        if (sample.readings[i].pid)
            add_tree(&sample.readings[i]);
        set_rates(&sample.readings[i], &usage->sample, sample.taken_ms);
    }
    ph_free(usage->sample.readings);
    usage->sample = sample;
    uint64_t pause_ms = (ph_thread_cpu_ns() - began_ns) * PH_USAGE_PAUSE / 1000000;
    usage->next_ms = sample.taken_ms + (pause_ms > PAUSE_MIN_MS ? pause_ms : PAUSE_MIN_MS);
}

struct ph_usage *ph_usage_create(void)
{
    struct ph_usage *usage = ph_alloc(sizeof *usage);
    pthread_mutex_init(&usage->lock, NULL);
    return usage;
}

void ph_usage_destroy(struct ph_usage *usage)
{
    if (!usage)
        return;
    pthread_mutex_destroy(&usage->lock);
    ph_free(usage->sample.readings);
    ph_free(usage);
}

void ph_usage_each_any(struct ph_usage *usage, const struct ph_registry *registry,
                       void (*fn)(void *arg, const struct ph_usage_row *), void *arg)
{
    pthread_mutex_lock(&usage->lock);
    if (ph_now_ms() >= usage->next_ms)
        renew_locked(usage, registry);
    for (size_t i = 0; i < usage->sample.count; i++)
        fn(arg, &usage->sample.readings[i].row);
    pthread_mutex_unlock(&usage->lock);
}

int ph_usage_compare(const void *a, const void *b)
{
    const struct ph_usage_row *x = a, *y = b;
    return (x->id_hash > y->id_hash) - (x->id_hash < y->id_hash);
}
