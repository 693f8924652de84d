/*
 * The resource limits of setrlimit(2), by the names that limits.conf and systemd use: "nofile",
 * "core", "memlock" …
 *
 * A value is SOFT:HARD, or one limit for both. Limits in bytes are sizes such as "64M", and times
 * have the unit of the system call. `infinity` and `unlimited` mean no limit. "memory" is one limit
 * for the whole process tree, by cgroup (engine/child/process/memory_group.h). RLIMIT_LOCKS has no
 * name, because it marks the programs of prochub (engine/child/keeper/keeper_wire.h). Any thread.
 */
#ifndef PH_ENGINE_SPEC_RLIMITS_H
#define PH_ENGINE_SPEC_RLIMITS_H

#include <stdbool.h>
#include <stdint.h>

#include "engine/prochub.h"

#define PH_RLIMIT_NAMES                                                                         \
    "as, core, cpu, data, fsize, memlock, memory, msgqueue, nice, nofile, nproc, rss, rtprio, " \
    "rttime, "                                                                                  \
    "sigpending or stack"

enum { PH_RLIMIT_MEMORY = 1000 /* in place of a RLIMIT_… */ };

struct ph_rlimit {
    int resource;        /* RLIMIT_… */
    uint64_t soft, hard; /* UINT64_MAX: no limit */
};

bool ph_rlimit_is_name(const char *name);
/* The name of a RLIMIT_…; "" if it has none. */
const char *ph_rlimit_name(int resource);

/* Returns false if the name or value is invalid, or if the soft limit is above the hard one. */
PH_MUST_CHECK bool ph_rlimit_parse(const char *name, const char *value, struct ph_rlimit *);

#endif
