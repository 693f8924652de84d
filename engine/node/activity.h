/*
 * The activity of a hub: how many events it has recorded in each second and in each minute.
 *
 * A busy hub fills its history within seconds, so a graph cannot be counted from there. Only
 * periods with events take room, and the latest PH_ACTIVITY_PERIODS of each length are kept. The
 * hub's actor writes; any thread reads and never waits.
 */
#ifndef PH_ENGINE_NODE_ACTIVITY_H
#define PH_ENGINE_NODE_ACTIVITY_H

#include "engine/prochub.h"

enum ph_activity_series {
    PH_ACTIVITY_EVENTS,
    PH_ACTIVITY_RESTARTS,
    PH_ACTIVITY_MOVES,    /* children that arrived from another node */
    PH_ACTIVITY_FAILURES, /* children that were given up, lost nodes and lost quorums */
    PH_ACTIVITY_LOCKED,   /* 1 if the gate was raised at some time of the step */
    PH_ACTIVITY_SERIES,
};

/* A range of time in equal steps, on the node's monotonic clock. */
struct ph_activity_range {
    int64_t from_ms; /* may lie before the start of the clock */
    uint64_t step_ms;
    size_t steps;
};

struct ph_activity;

struct ph_activity *ph_activity_create(void);
void ph_activity_destroy(struct ph_activity *);

/* Hub's actor: counts a record. `locked` is the state of the gate after it, and `restarts` the
 * hub's total, since no type of record stands for a restart: `child_restarted` is missing if the
 * instance does not come up, and also follows each run of a timed job. */
void ph_activity_count(struct ph_activity *, const struct ph_record *, uint64_t restarts,
                       bool locked);

/* The latest time until `until_ms` at which something happened or the gate was raised. */
uint64_t ph_activity_last_any(const struct ph_activity *, uint64_t until_ms);

/* Adds the counts of each step to `counts`. Steps of less than a minute are read from the seconds,
 * which do not reach as far back. */
void ph_activity_read_any(const struct ph_activity *, struct ph_activity_range,
                          uint64_t (*counts)[PH_ACTIVITY_SERIES]);

#endif
