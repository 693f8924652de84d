/*
 * The gate of a hub: a queue with locks, which every event must pass before the hub handles it.
 * With a lock an operator can hold back requests for a while, for example during an upgrade.
 *
 * Each lock has a level, a name, a reason and a deadline. The gate's level is the highest of all
 * locks, 0 without one. It decides about each event:
 *
 *   priority at or above the level           passes
 *   below, and the event or a lock says so   discarded
 *   below, and PH_GATE_HELD_MAX are held     refused
 *   below                                    held until the level falls
 *
 * An event that is marked `required` is never discarded or refused, because the hub cannot continue
 * without it. Held events come out in the order of their arrival, also if some of them must wait
 * longer than others.
 *
 * A lock ends only by its own release or its own deadline, so nobody can end the lock of another
 * holder by mistake. Releasing a token for the second time has no effect.
 *
 * Only for the hub's actor. The gate has no clock: the caller passes the time.
 *
 * Invariants: (1) level == max(level of the locks), 0 without one. (2) Once ph_gate_next has
 * returned NULL, no held event has a priority at or above the level. (3) Held events are in the
 * order of their arrival.
 */
#ifndef PH_ENGINE_HUB_GATE_H
#define PH_ENGINE_HUB_GATE_H

#include <stdbool.h>
#include <stdint.h>

#include "engine/base/limits.h"
#include "engine/prochub.h"

/* The gate's part of an event, embedded in struct ph_event. */
struct ph_gated {
    struct ph_gated *next;
    uint64_t arrival; /* place in the order of arrival, set by ph_gate_admit */
    uint64_t since_ms;
    uint8_t priority;
    bool discard;  /* discard the event instead of holding it */
    bool required; /* never discard or refuse the event: the hub waits for it */
};

enum ph_gate_verdict { PH_GATE_PASS, PH_GATE_HELD, PH_GATE_DISCARD, PH_GATE_REFUSED };

struct ph_lock {
    struct ph_lock *next; /* newest first */
    uint64_t token;       /* identifies the lock; never used again */
    uint64_t since_ms;
    uint64_t deadline_ms; /* PH_NEVER: the lock has no deadline */
    uint8_t level;
    bool discard;
    bool user; /* taken by ph_lock, so `unlock all` releases it */
    char name[PH_NAME_MAX + 1];
    char reason[PH_NAME_MAX + 1];
};

struct ph_gate {
    uint8_t level;
    bool discard; /* at least one lock discards events below its own level */
    struct ph_lock *locks;
    uint32_t lock_count;
    uint64_t next_token, next_arrival;
    struct ph_gated *held_first, **held_last; /* events in the order of their arrival */
    struct ph_gated **cursor; /* where ph_gate_next continues; all before it are below the level */
    struct ph_gated *sought;  /* the last result of ph_gate_seek while it is held, or NULL */
    uint32_t held_count;
    uint8_t held_top; /* no held event has a higher priority */
    uint64_t held_total, discarded, refused, expired;
    uint64_t refused_in_a_row; /* since an event was last held */
    bool discard_told;         /* the hub has recorded a discarded request since the last lock */
};

void ph_gate_init(struct ph_gate *);
/* Frees the locks. The caller has removed the held events before, with ph_gate_take_all. */
void ph_gate_fini(struct ph_gate *);

/* Decides about one event. With PH_GATE_HELD the gate keeps it until ph_gate_next returns it. The
 * caller must call ph_gate_next until it returns NULL first, or the new event overtakes held ones
 * that may pass, too. */
enum ph_gate_verdict ph_gate_admit(struct ph_gate *, struct ph_gated *event, uint64_t now_ms);

/* The oldest held event that may pass now, or NULL. The caller owns it. The search continues where
 * the last one ended, so that each event is looked at once for each fall of the level. */
struct ph_gated *ph_gate_next(struct ph_gate *);

/* Could ph_gate_next return an event? */
static inline bool ph_gate_releasing(const struct ph_gate *gate)
{
    return gate->held_count && *gate->cursor;
}

/* The quick case of ph_gate_admit: the event passes, and overtakes no held one. False: nothing is
 * decided yet. */
static inline bool ph_gate_try_pass(struct ph_gate *gate, struct ph_gated *event)
{
    if (event->priority < gate->level || ph_gate_releasing(gate))
        return false;
    event->arrival = gate->next_arrival++;
    return true;
}

/* The oldest held event whose `arrival` is at least that, or NULL. It stays in the gate. Calls with
 * rising numbers go on where the last one ended. */
const struct ph_gated *ph_gate_seek(struct ph_gate *, uint64_t arrival);

/* Removes and returns any held event, whatever its priority, or NULL. For the end of the hub. */
struct ph_gated *ph_gate_take_all(struct ph_gate *);

/* The parameters of a new lock. */
struct ph_lock_request {
    const char *name;   /* NULL or "": the gate chooses "lock-TOKEN" */
    const char *reason; /* for operators; a long text is cut; NULL: none */
    uint8_t level;      /* 1..PH_PRIORITY_USER_MAX */
    bool discard;       /* discard events below the level instead of holding them */
    bool user;          /* `unlock all` releases it */
    uint64_t deadline_ms;
};

/* Adds a lock. PH_ELIMIT if there are too many, PH_EUSAGE for a wrong level or a name that is too
 * long, PH_EEXISTS if a lock has that name. `*lock` is borrowed until the gate changes; `lock` may
 * be NULL. */
PH_MUST_CHECK int ph_gate_lock(struct ph_gate *, const struct ph_lock_request *, uint64_t now_ms,
                               const struct ph_lock **lock);

/* Releases a lock. Returns false, and changes nothing, if there is none with that token. */
bool ph_gate_unlock(struct ph_gate *, uint64_t token);

const struct ph_lock *ph_gate_find(const struct ph_gate *, const char *name);

/* The lock that determines the level, or NULL. If there are several, the one with the latest
 * deadline. */
const struct ph_lock *ph_gate_holder(const struct ph_gate *);

/* The earliest deadline of a lock; PH_NEVER: there is none. */
uint64_t ph_gate_deadline(const struct ph_gate *);

/* Removes one lock whose deadline has passed, and copies it to `*expired`. Returns false if there
 * is none. */
bool ph_gate_expire(struct ph_gate *, uint64_t now_ms, struct ph_lock *expired);

#endif
