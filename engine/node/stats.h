/*
 * Statistics of a hub's steps: counters per event type and worker, and a histogram of their
 * durations.
 *
 * Each worker writes only its own slot, with relaxed atomics and on its own cache lines. Readers
 * add up the slots, and may see one that is being updated. There are no locks, and the caller
 * measures the time.
 */
#ifndef PH_ENGINE_NODE_STATS_H
#define PH_ENGINE_NODE_STATS_H

#include <stdint.h>

#include "engine/hub/event.h"

enum { PH_STATS_WORKERS = 64, PH_STATS_BUCKETS = 40 };

struct ph_stats;

struct ph_stats *ph_stats_create(void);
void ph_stats_destroy(struct ph_stats *);

/* Records a step of that type, which took `ns`. `worker` -1: a thread that is no worker. */
void ph_stats_step(struct ph_stats *, int worker, enum ph_event_type type, uint64_t ns);

/* Counts events that shared a step with the one that ph_stats_step has recorded. */
void ph_stats_more(struct ph_stats *, int worker, enum ph_event_type type, uint64_t events);

/* Records the processor time of the same step, which excludes the time that the machine gave to
 * other threads. Not for light events, which are bounded. */
void ph_stats_cpu(struct ph_stats *, int worker, enum ph_event_type type, uint64_t cpu_ns);

/* Records how many entries of the hub's directory the same step has handled. Unlike its duration
 * this does not depend on the machine. */
void ph_stats_entries(struct ph_stats *, int worker, enum ph_event_type type, uint64_t entries);

struct ph_stats_sum {
    uint64_t steps, ns;
    uint64_t count[PH_EVENT_TYPES];
    uint64_t per_worker[PH_STATS_WORKERS];
    uint64_t per_worker_type[PH_STATS_WORKERS][PH_EVENT_TYPES];
    uint64_t max_ns;
    enum ph_event_type max_type; /* type of the longest step */
    uint64_t max_cpu_ns;
    enum ph_event_type max_cpu_type;
    uint64_t max_entries;
    enum ph_event_type max_entries_type;
    uint64_t p50_ns, p99_ns; /* rounded up to a power of two */
};
void ph_stats_read(const struct ph_stats *, struct ph_stats_sum *);

#endif
