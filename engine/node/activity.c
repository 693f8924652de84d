/* Two rings of periods. Their fields are relaxed atomics, because each is only shown. */
#include "engine/node/activity.h"

#include <stdatomic.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/limits.h"

enum {
    SECOND_MS = 1000,
    MINUTE_MS = 60 * 1000,
    /* Readers leave out the oldest slots, which the writer may reuse while they read. */
    SLOTS = PH_ACTIVITY_PERIODS + 64,
};

struct period {
    _Atomic uint64_t first_ms; /* time of its first event */
    _Atomic uint32_t counts[PH_ACTIVITY_SERIES];
    atomic_bool stays_locked; /* the gate is raised from here until the next period */
};

struct ring {
    uint64_t ends_ms;      /* end of the newest period; only for the writer */
    struct period *newest; /* likewise */
    _Atomic uint64_t count;
    struct period periods[SLOTS];
};

struct ph_activity {
    struct ring seconds, minutes;
    uint64_t restarts; /* of the hub at its last record; only for the writer */
};

#define LOAD(field) atomic_load_explicit(&(field), memory_order_relaxed)
#define STORE(field, value) atomic_store_explicit(&(field), value, memory_order_relaxed)

/* The compiler turns each of these into a comparison of two words. */
#define IS(name) (length == sizeof(name) - 1 && memcmp(type, name, sizeof(name) - 1) == 0)

static enum ph_activity_series series_of(const char *type)
{
    size_t length = strlen(type);
    if (IS("child_moved"))
        return PH_ACTIVITY_MOVES;
    if (IS("child_failed") || IS("node_down") || IS("partitioned"))
        return PH_ACTIVITY_FAILURES;
    return PH_ACTIVITY_EVENTS;
}

static __attribute__((noinline)) void begin_period(struct ring *ring, uint64_t length_ms,
                                                   uint64_t now_ms)
{
    uint64_t count = LOAD(ring->count);
    struct period *period = ring->newest = &ring->periods[count % SLOTS];
    STORE(period->first_ms, now_ms);
    for (int i = 0; i < PH_ACTIVITY_SERIES; i++)
        STORE(period->counts[i], 0);
    ring->ends_ms = (now_ms / length_ms + 1) * length_ms;
    /* Release: pairs with the acquire in `kept`, so that readers find the slot cleared. */
    atomic_store_explicit(&ring->count, count + 1, memory_order_release);
}

static struct period *period_for(struct ring *ring, uint64_t length_ms, uint64_t now_ms)
{
    if (now_ms >= ring->ends_ms)
        begin_period(ring, length_ms, now_ms);
    return ring->newest;
}

static inline void count_in(struct period *period, enum ph_activity_series series,
                            uint32_t restarts, bool locked)
{
    STORE(period->counts[series], LOAD(period->counts[series]) + 1);
    if (series != PH_ACTIVITY_EVENTS)
        STORE(period->counts[PH_ACTIVITY_EVENTS], LOAD(period->counts[PH_ACTIVITY_EVENTS]) + 1);
    if (restarts)
        STORE(period->counts[PH_ACTIVITY_RESTARTS],
              LOAD(period->counts[PH_ACTIVITY_RESTARTS]) + restarts);
    if (locked)
        STORE(period->counts[PH_ACTIVITY_LOCKED], 1);
    STORE(period->stays_locked, locked);
}

/* Returns the number behind the newest period, and sets that of the oldest one. */
static uint64_t kept(const struct ring *ring, uint64_t *first)
{
    /* Acquire: pairs with the release in begin_period. */
    uint64_t count = atomic_load_explicit(&ring->count, memory_order_acquire);
    *first = count > PH_ACTIVITY_PERIODS ? count - PH_ACTIVITY_PERIODS : 0;
    return count;
}

/* The step of a period; -1: it lies before the range. */
static int64_t step_of(const struct period *period, struct ph_activity_range range)
{
    int64_t offset_ms = (int64_t)LOAD(period->first_ms) - range.from_ms;
    return offset_ms < 0 ? -1 : offset_ms / (int64_t)range.step_ms;
}

static void add_period(const struct period *period, uint64_t *counts)
{
    for (int i = 0; i < PH_ACTIVITY_LOCKED; i++)
        counts[i] += LOAD(period->counts[i]);
    counts[PH_ACTIVITY_LOCKED] |= LOAD(period->counts[PH_ACTIVITY_LOCKED]);
}

struct ph_activity *ph_activity_create(void)
{
    return ph_alloc(sizeof(struct ph_activity));
}

void ph_activity_destroy(struct ph_activity *activity)
{
    ph_free(activity);
}

void ph_activity_count(struct ph_activity *activity, const struct ph_record *record,
                       uint64_t restarts, bool locked)
{
    enum ph_activity_series series = record->custom ? PH_ACTIVITY_EVENTS : series_of(record->type);
    uint32_t added = (uint32_t)(restarts - activity->restarts);
    activity->restarts = restarts;
    count_in(period_for(&activity->seconds, SECOND_MS, record->now_ms), series, added, locked);
    count_in(period_for(&activity->minutes, MINUTE_MS, record->now_ms), series, added, locked);
}

uint64_t ph_activity_last_any(const struct ph_activity *activity, uint64_t until_ms)
{
    uint64_t first;
    for (uint64_t i = kept(&activity->seconds, &first); i > first; i--) {
        const struct period *period = &activity->seconds.periods[(i - 1) % SLOTS];
        if (LOAD(period->first_ms) <= until_ms)
            return LOAD(period->stays_locked) ? until_ms : LOAD(period->first_ms);
    }
    return 0;
}

void ph_activity_read_any(const struct ph_activity *activity, struct ph_activity_range range,
                          uint64_t (*counts)[PH_ACTIVITY_SERIES])
{
    const struct ring *ring = range.step_ms < MINUTE_MS ? &activity->seconds : &activity->minutes;
    int64_t steps = (int64_t)range.steps;
    uint64_t first, end = kept(ring, &first);
    for (uint64_t i = first; i < end; i++) {
        const struct period *period = &ring->periods[i % SLOTS];
        int64_t step = step_of(period, range);
        if (step >= 0 && step < steps)
            add_period(period, counts[step]);
        if (!LOAD(period->stays_locked))
            continue;
        int64_t last = i + 1 < end ? step_of(&ring->periods[(i + 1) % SLOTS], range) : steps;
        for (step++; step <= last && step < steps; step++)
            counts[step][PH_ACTIVITY_LOCKED] = 1;
    }
}
