/*
 * The scheduler: worker threads that run actors.
 *
 * An actor (a hub's queue, a module child, a piece of bulk work) runs on at most one worker at a
 * time. Each run is a bounded batch, after which others get their turn. ph_sched_wake tells that an
 * actor has work: an idle one is queued, and one that is queued or running will run again. What a
 * thread wrote before it woke an actor is visible to the run that follows. Actors that wake each
 * other may pass those in the queue: for 32 runs at most, and after about 4 ms for one more.
 *
 * Hubs have a worker of their own (the system lane), so that they never wait behind user code or
 * bulk work, which run on the other workers. If a handler occupies a worker for PH_HANDLER_SLOW_MS,
 * a spare thread takes over that worker's queue until the handler returns, and the actor's class is
 * told (`slow`). Workers without work sleep on a futex, so that an idle node uses no processor
 * time. They first search for some microseconds, but less often if that finds nothing.
 *
 * The tests have another implementation of this header. It runs one actor at a time, chosen by a
 * seeded generator, so that a run can be repeated. This is possible because an actor gives up its
 * worker in one way only: `run` returns.
 */
#ifndef PH_ENGINE_BASE_SCHED_H
#define PH_ENGINE_BASE_SCHED_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "engine/base/queue.h"
#include "engine/prochub.h"

struct ph_sched;
struct ph_actor;

enum ph_lane {
    PH_LANE_SYSTEM, /* hubs: they never block and run no user code */
    PH_LANE_USER,   /* children, C hook handlers, bulk work */
};

/* What actors of the same kind have in common. */
struct ph_actor_class {
    enum ph_lane lane;
    /* Runs one batch, on a worker and outside of read sections. Returns true if there is more work,
     * so that the actor is queued again. */
    bool (*run)(struct ph_actor *);
    /* Frees the actor after ph_sched_kill. It does not run any more. Called on a worker, or by
     * ph_sched_kill itself. */
    void (*dead)(struct ph_actor *);
    /* Told once when `run` has taken at least `ms`. Called on the watchdog's thread, which keeps
     * the actor alive meanwhile. May be NULL. */
    void (*slow)(struct ph_actor *, uint64_t ms);
    /* Told in the same way, and earlier: when `run` has taken 4 to 8 ms. Around the replacement of
     * a thread it may come sooner, or twice. May be NULL. */
    void (*lingers)(struct ph_actor *);
};

struct ph_actor {
    struct ph_queue_node link;
    atomic_uint state; /* bits that only sched.c uses */
    int32_t class_distance;
};

extern const struct ph_actor_class ph_actor_anchor;

static inline const struct ph_actor_class *ph_actor_class(const struct ph_actor *actor)
{
    return (const struct ph_actor_class *)((intptr_t)&ph_actor_anchor + actor->class_distance);
}

/* Starts `workers` threads for the user lane (0: one per core) and one for the system lane. */
PH_MUST_CHECK int ph_sched_create(unsigned workers, uint64_t seed, struct ph_sched **sched);

/* Runs the actors that are still queued, then ends the threads. Does not free actors. */
void ph_sched_destroy(struct ph_sched *);

/* `class` is a static object. */
void ph_actor_init(struct ph_actor *, const struct ph_actor_class *class);

/* Any thread. The caller must be in a read section or own the actor, so that the actor is not freed
 * meanwhile. */
void ph_sched_wake(struct ph_sched *, struct ph_actor *);

/* Only in a run on the system lane. Sleeping workers learn of the actors that such a run has woken
 * when it ends, or by this call. */
void ph_sched_flush(struct ph_sched *);

/* Takes an idle actor, so that the caller can do its work in place of a run. Returns false if it is
 * not idle. Wakes and a kill take effect when any thread releases it. With `more` it runs then in
 * any case. */
PH_MUST_CHECK bool ph_sched_claim(struct ph_sched *, struct ph_actor *);
void ph_sched_release(struct ph_sched *, struct ph_actor *, bool more);

/* Ends an actor. `dead` is called at once if the actor is idle, otherwise by the worker that has
 * it. A concurrent ph_sched_wake has no effect, provided that the actor's memory remains valid
 * until the end of the waking thread's read section. */
void ph_sched_kill(struct ph_sched *, struct ph_actor *);

/* The number of the calling worker: 0 for the system lane, 1 and up for the others, -1 for a thread
 * that is no worker. */
int ph_sched_worker(void);

struct ph_sched_stats {
    unsigned workers, spares; /* present number of threads */
    uint64_t runs, parks, searches, slow;
};
void ph_sched_stats(const struct ph_sched *, struct ph_sched_stats *);

/* Only in the tests' scheduler: ph_sched_step runs one actor, which the generator chooses, and
 * returns false if none is queued. ph_sched_signature is a hash of the order so far. */
bool ph_sched_step(struct ph_sched *);
uint64_t ph_sched_signature(const struct ph_sched *);

#endif
