/*
 * A hierarchical timing wheel (Varghese and Lauck 1987): 4 levels of 256 slots. A slot of the
 * lowest level is 1 ms long, and one of each higher level as long as the whole level below.
 *
 * The wheel has no clock: the caller passes the time. So hubs use it with virtual time in tests,
 * and timer.h with the real clock. Timers are embedded in the objects that they belong to. Adding
 * and cancelling one takes a few nanoseconds, however many there are. One thread at a time. A
 * deadline that is more than 2^32 - 1 ms (49 days) ahead waits in a separate list until it is near
 * enough.
 */
#ifndef PH_ENGINE_BASE_WHEEL_H
#define PH_ENGINE_BASE_WHEEL_H

#include <stdbool.h>
#include <stdint.h>

enum { PH_WHEEL_LEVELS = 4, PH_WHEEL_SLOTS = 256, PH_WHEEL_SPREAD_MAX = 4096 };

#define PH_NEVER UINT64_MAX

/* The end of a span whose length a caller has chosen; PH_NEVER if that is beyond the clock. */
static inline uint64_t ph_deadline(uint64_t from_ms, uint64_t length_ms)
{
    return length_ms > PH_NEVER - from_ms ? PH_NEVER : from_ms + length_ms;
}

/* The time since a moment, which may lie before the start of the clock; 0 if it is yet to come. */
static inline uint64_t ph_age_ms(uint64_t since_ms, uint64_t now_ms)
{
    return now_ms - since_ms <= INT64_MAX ? now_ms - since_ms : 0;
}

struct ph_wheel_timer {
    struct ph_wheel_timer *next, **link; /* link is NULL while the timer is not armed */
    uint64_t deadline_ms;
};

/* Timers in the order in which they were armed. `last` points to the final `next`, so that
 * appending needs no search. */
struct ph_wheel_list {
    struct ph_wheel_timer *first, **last;
};

struct ph_wheel {
    uint64_t now_ms;
    uint64_t armed; /* number of armed timers */
    uint64_t used[PH_WHEEL_LEVELS][PH_WHEEL_SLOTS / 64];
    struct ph_wheel_list slot[PH_WHEEL_LEVELS][PH_WHEEL_SLOTS];
    struct ph_wheel_list due; /* timers that are due, by deadline */
    struct ph_wheel_list far; /* timers beyond the reach of the last level */
    uint64_t far_turn_ms;     /* when `far` is searched again */
    /* Timers to be spread over the lower levels before the time goes on. */
    struct ph_wheel_list turning;
    bool turns;          /* the timers of the present time are not in `due` yet */
    unsigned spread_max; /* PH_WHEEL_SPREAD_MAX, but for tests */
};

void ph_wheel_init(struct ph_wheel *, uint64_t now_ms);

/* Arms `timer`, or moves its deadline. If the deadline has passed, the next ph_wheel_expire returns
 * the timer. The memory must remain valid until then, or until the timer is cancelled. */
void ph_wheel_add(struct ph_wheel *, struct ph_wheel_timer *timer, uint64_t deadline_ms);

/* Disarms a timer. Does nothing if it is not armed, like a zeroed one. */
void ph_wheel_cancel(struct ph_wheel *, struct ph_wheel_timer *timer);

/* Disarms all timers. Afterwards their records may be freed in any order. */
void ph_wheel_clear(struct ph_wheel *);

bool ph_wheel_is_armed(const struct ph_wheel_timer *timer);

/* Moves the time on to `now_ms`, and removes and returns one timer that is due: the one with the
 * earliest deadline, and of equal deadlines the one that was armed first. Returns NULL if none is
 * left. Call it until then. To keep a call short, it also returns NULL when it has spread
 * `spread_max` timers over lower levels. ph_wheel_next is not in the future then. */
struct ph_wheel_timer *ph_wheel_expire(struct ph_wheel *, uint64_t now_ms);

/* A time at or before the earliest deadline, to sleep until before the next ph_wheel_expire. It is
 * the deadline itself, unless very many timers share a slot of a higher level. Then it may be the
 * time at which that slot is spread over the lower levels. PH_NEVER if no timer is armed. */
uint64_t ph_wheel_next(const struct ph_wheel *);

#endif
