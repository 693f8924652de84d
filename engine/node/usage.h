/*
 * What the children of a hub use on this node: processor time and memory of their whole process
 * trees, and how many messages they handle.
 *
 * Nothing is measured until somebody asks, and the thread that asks does the work. All share the
 * latest sample. It is renewed after a second at the earliest, and so seldom that sampling takes
 * at most 1/PH_USAGE_PAUSE of a core. Rates are averages since the sample before, or since the
 * start of the instance. For any thread but the hub's actor; readers wait for each other.
 */
#ifndef PH_ENGINE_NODE_USAGE_H
#define PH_ENGINE_NODE_USAGE_H

#include <stddef.h>
#include <stdint.h>

struct ph_registry;
struct ph_usage;

/* The figures of one child. Module children that never had a message are left out. */
struct ph_usage_row {
    uint64_t id_hash; /* ph_name_hash of its id; first, because rows are sorted by it */
    uint64_t cpu_percent, memory_bytes; /* 0 for a module child */
    uint64_t rate;                      /* messages and timers handled per second */
    uint64_t queue;                     /* unread messages */
};

struct ph_usage *ph_usage_create(void);
void ph_usage_destroy(struct ph_usage *);

/* Calls `fn` for each row of the latest sample. `fn` must not wait, because it holds up others. */
void ph_usage_each_any(struct ph_usage *, const struct ph_registry *,
                       void (*fn)(void *arg, const struct ph_usage_row *), void *arg);

/* Orders rows by `id_hash`, for qsort and bsearch. */
int ph_usage_compare(const void *, const void *);

#endif
