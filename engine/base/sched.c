/*
 * The scheduler. Run queues belong to *slots*, of which there is a fixed number, and each slot is
 * served by one thread, its owner. So a thread can be replaced while its handler is slow, and the
 * queued actors stay where they are.
 *
 * The first actor that a run wakes passes the queue: it is the worker's `next` one. So a message is
 * read while it is in the cache, and a mailbox with many senders stays short. A *streak* of such
 * runs is bounded in number and time, because the queue waits meanwhile.
 *
 * The bits of an actor's state:
 *
 *   0            idle       wake: to BUSY, and into a queue
 *   BUSY         queued, claimed or running; a run without more work ends in 0
 *   BUSY|WOKEN   new work came since the run began: it will run again
 *   DEAD         killed: the next worker that takes it frees it
 *
 * The life of a worker thread:
 *
 *   spare      it has no slot, and waits for `hired`
 *   serving    it runs actors of its slot, or steals some from other slots; without work it
 *              may search for a while, then sleeps on `parked`
 *   replaced   its handler is slow, and the watchdog has given the slot to another thread: when
 *              the handler returns it becomes a spare one
 */
#include "engine/base/sched.h"

#include <errno.h>
#include <pthread.h>
#include <sched.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/fence.h"
#include "engine/base/futex.h"
#include "engine/base/limits.h"
#include "engine/base/rcu.h"
#include "engine/base/thread.h"
#include "engine/base/waiter.h"

enum { ACTOR_BUSY = 1, ACTOR_WOKEN = 2, ACTOR_DEAD = 4 };

enum {
    WORKERS_MAX = 64,
    SPARES_MAX = 256,
    STEAL_BITE = 16,
    STREAK_MAX = 32, /* runs; the watchdog's next sample ends a streak, too */
    SPINS = 300,     /* looks of a search, before a worker sleeps: about 10 us */
    SKIPS_MAX = 15,  /* searches that a worker leaves out after one that found nothing */
    /* Interval of the watchdog's samples. A slow handler is seen after 12 to 16 ms. */
    WATCH_TICK_MS = 4,
    SLOW_TICKS = (PH_HANDLER_SLOW_MS + WATCH_TICK_MS - 1) / WATCH_TICK_MS,
};

struct worker;

/* A run queue, and the thread that serves it now. */
struct slot {
    _Alignas(PH_CACHE_LINE) struct ph_queue queue;
    atomic_flag consuming; /* lock of the consumer side, held for one pop or one theft */
    /* Other workers read this line with each wake, so it is not the one that each run writes. */
    _Alignas(PH_CACHE_LINE) _Atomic(struct worker *) owner;
    enum ph_lane lane;
    uint64_t seen_seq; /* the watchdog's last sample of the owner */
    unsigned seen_ticks;
    struct worker *replaced; /* the former owner, until the next sample */
    uint64_t replaced_seq;   /* its slow run */
};

/* Each run writes its first cache line, and other workers read the second one. */
struct worker {
    _Alignas(PH_CACHE_LINE) struct ph_sched *sched;
    struct slot *slot; /* used by its own thread only, once it is hired */
    pthread_t thread;
    unsigned number;
    _Atomic(struct ph_actor *) running;
    _Atomic uint64_t seq;  /* number of runs; unchanged between two samples: the same run */
    atomic_bool inspected; /* the watchdog uses `running`: the worker must not leave the run */
    /* Queued for this worker, or NULL. Its own thread fills it, and any thread may take it. */
    _Atomic(struct ph_actor *) next;
    atomic_uint streak; /* runs since the last one from a queue; only a hint, so relaxed */
    /* Futex words of this thread alone. They are not part of the slot, because a thread that has
     * just lost its slot may still be about to sleep on them. If the new owner used the same word,
     * a wake could reach the wrong thread. */
    _Alignas(PH_CACHE_LINE) atomic_uint parked; /* 1 while it sleeps because its slot has no work */
    atomic_uint hired;                          /* 1 when a spare thread has got a slot */
    _Atomic uint64_t parks, searches;
    unsigned skips, skips_left; /* after its last search; see search */
    struct worker *next_spare;
    /* Only for the worker of the system lane: the user slots to wake after the present run or at
     * ph_sched_flush, a bit for each. */
    uint64_t owed;
};

_Static_assert(WORKERS_MAX <= 64, "`owed` has a bit for each user slot");

struct ph_sched {
    unsigned slot_count; /* slot 0 is the system lane */
    struct slot *slots;
    struct worker *workers[WORKERS_MAX + 1 + SPARES_MAX];
    atomic_uint worker_count;
    atomic_bool stopping;
    atomic_uint searching; /* user workers that are searching for work */
    _Atomic uint64_t slow;
    pthread_t watchdog;
    atomic_uint watching; /* futex word: 1 while the watchdog samples */
    pthread_mutex_t spares_lock;
    struct worker *spares; /* threads without a slot */
    unsigned spare_count;
};

static _Thread_local struct worker *current_worker;

int ph_sched_worker(void)
{
    return current_worker ? (int)current_worker->number : -1;
}

/* ---- Run queues ---------------------------------------------------------------------------- */

static void lock_consumer(struct slot *slot)
{
    for (unsigned spins = 0;
         atomic_flag_test_and_set_explicit(&slot->consuming, memory_order_acquire); spins++)
        if (spins % 64 == 63)
            sched_yield();
}

static void unlock_consumer(struct slot *slot)
{
    atomic_flag_clear_explicit(&slot->consuming, memory_order_release);
}

static struct ph_actor *pop(struct slot *slot)
{
    struct ph_queue_node *node;
    if (ph_queue_is_empty(&slot->queue))
        return NULL;
    lock_consumer(slot);
    enum ph_queue_result result = ph_queue_pop(&slot->queue, &node);
    unlock_consumer(slot);
    return result == PH_QUEUE_OK ? ph_container_of(node, struct ph_actor, link) : NULL;
}

/* Steals up to STEAL_BITE actors from another slot. Returns one to run, and puts the others into
 * the own queue. Gives up if another thread is taking actors from that slot. */
static struct ph_actor *steal_from(struct slot *victim, struct slot *own)
{
    struct ph_queue_node *bite[STEAL_BITE];
    unsigned count = 0;
    if (ph_queue_is_empty(&victim->queue) ||
        atomic_flag_test_and_set_explicit(&victim->consuming, memory_order_acquire))
        return NULL;
    while (count < STEAL_BITE && ph_queue_pop(&victim->queue, &bite[count]) == PH_QUEUE_OK)
        count++;
    unlock_consumer(victim);
    for (unsigned i = 1; i < count; i++)
        ph_queue_push(&own->queue, bite[i]);
    return count ? ph_container_of(bite[0], struct ph_actor, link) : NULL;
}

static struct ph_actor *take_next(struct worker *worker)
{
    if (!atomic_load_explicit(&worker->next, memory_order_relaxed))
        return NULL;
    return atomic_exchange_explicit(&worker->next, NULL, memory_order_acquire); /* see schedule */
}

static struct ph_actor *steal_next(struct ph_sched *sched)
{
    struct ph_actor *actor = NULL;
    for (unsigned i = 1; !actor && i < sched->slot_count; i++) {
        struct worker *owner = atomic_load_explicit(&sched->slots[i].owner, memory_order_acquire);
        actor = owner ? take_next(owner) : NULL; /* the threads start one by one */
    }
    return actor;
}

static bool any_has_next(struct ph_sched *sched)
{
    for (unsigned i = 1; i < sched->slot_count; i++) {
        struct worker *owner = atomic_load_explicit(&sched->slots[i].owner, memory_order_acquire);
        if (owner && atomic_load_explicit(&owner->next, memory_order_relaxed))
            return true;
    }
    return false;
}

static struct ph_actor *find_work(struct ph_sched *sched, struct slot *own)
{
    struct ph_actor *actor = pop(own);
    if (actor || own->lane == PH_LANE_SYSTEM)
        return actor;
    unsigned first = (unsigned)(own - sched->slots);
    for (unsigned i = 1; !actor && i < sched->slot_count; i++) {
        struct slot *victim = &sched->slots[1 + (first - 1 + i) % (sched->slot_count - 1)];
        if (victim != own)
            actor = steal_from(victim, own);
    }
    return actor;
}

static bool has_work(struct ph_sched *sched, const struct slot *own)
{
    if (own->lane == PH_LANE_SYSTEM)
        return !ph_queue_is_empty(&own->queue);
    for (unsigned i = 1; i < sched->slot_count; i++)
        if (!ph_queue_is_empty(&sched->slots[i].queue))
            return true;
    return false;
}

/* ---- Waking -------------------------------------------------------------------------------- */

static bool unpark_worker(struct worker *worker)
{
    if (atomic_load_explicit(&worker->parked, memory_order_relaxed) == 0 ||
        atomic_exchange_explicit(&worker->parked, 0, memory_order_acq_rel) == 0)
        return false;
    ph_futex_wake(&worker->parked);
    return true;
}

static bool unpark(struct slot *slot)
{
    return unpark_worker(atomic_load_explicit(&slot->owner, memory_order_acquire));
}

/* Wakes one sleeping user worker, so that it can steal. Not needed while another one is
 * searching. */
static void unpark_any(struct ph_sched *sched)
{
    if (atomic_load_explicit(&sched->searching, memory_order_relaxed))
        return;
    for (unsigned i = 1; i < sched->slot_count; i++)
        if (unpark(&sched->slots[i]))
            return;
}

static bool is_own(const struct slot *slot, const struct worker *worker)
{
    return atomic_load_explicit(&((struct slot *)(uintptr_t)slot)->owner, memory_order_relaxed) ==
           worker;
}

/* Chooses the slot for an actor that was woken. If a user worker woke it, it goes to the queue of
 * that worker, so that actors that talk to each other share a processor's cache. Otherwise it
 * always goes to the same slot, which follows from its address. */
static struct slot *slot_for(struct ph_sched *sched, const struct worker *worker,
                             const struct ph_actor *actor)
{
    if (ph_actor_class(actor)->lane == PH_LANE_SYSTEM)
        return &sched->slots[0];
    if (worker && worker->slot && worker->slot->lane == PH_LANE_USER &&
        is_own(worker->slot, worker))
        return worker->slot;
    uint64_t mixed = ((uint64_t)(uintptr_t)actor >> 4) * UINT64_C(0x9E3779B97F4A7C15);
    return &sched->slots[1 + (mixed >> 32) % (sched->slot_count - 1)];
}

/* Waking a thread takes longer than starting a child, so a hub that starts a thousand children does
 * not wake a worker for each. Returns true if the present thread runs a hub: the slot is then woken
 * once, when the hub's batch has ended. */
static bool unpark_later(struct ph_sched *sched, struct worker *worker, const struct slot *slot)
{
    if (!worker || !worker->slot || worker->slot->lane != PH_LANE_SYSTEM ||
        slot->lane != PH_LANE_USER)
        return false;
    worker->owed |= UINT64_C(1) << (slot - sched->slots - 1);
    return true;
}

static void unpark_owed(struct worker *worker)
{
    if (!worker->owed)
        return;
    atomic_thread_fence(memory_order_seq_cst); /* pairs with the fence in park, see enqueue */
    for (; worker->owed; worker->owed &= worker->owed - 1)
        if (!unpark(&worker->sched->slots[1 + __builtin_ctzll(worker->owed)]))
            unpark_any(worker->sched);
}

static struct worker *worker_of(const struct ph_sched *sched)
{
    return current_worker && current_worker->sched == sched ? current_worker : NULL;
}

static __attribute__((noinline)) void enqueue(struct ph_sched *sched, struct ph_actor *actor)
{
    struct worker *worker = worker_of(sched);
    struct slot *slot = slot_for(sched, worker, actor);
    bool was_empty = ph_queue_push(&slot->queue, &actor->link);
    if (unpark_later(sched, worker, slot))
        return;
    /* The push is a full barrier, which pairs with the fence in park: either this thread sees that
     * the worker sleeps, or the worker sees the actor. The same is true of a thread that becomes
     * the slot's owner in between. */
    if (unpark(slot) || slot->lane == PH_LANE_SYSTEM)
        return;
    if (!was_empty || (worker && atomic_load_explicit(&worker->next, memory_order_relaxed)))
        unpark_any(sched);
}

static void enqueue_next(struct worker *worker)
{
    struct ph_actor *actor = take_next(worker);
    if (actor)
        enqueue(worker->sched, actor);
}

static bool may_be_next(const struct worker *worker, const struct ph_actor *actor)
{
    return worker && worker->number && ph_actor_class(actor)->lane == PH_LANE_USER &&
           !atomic_load_explicit(&worker->next, memory_order_relaxed) &&
           atomic_load_explicit(&worker->streak, memory_order_relaxed) < STREAK_MAX;
}

/* Finds a place for an actor that was idle. */
static void schedule(struct ph_sched *sched, struct ph_actor *actor)
{
    struct worker *worker = worker_of(sched);
    if (!may_be_next(worker, actor)) {
        enqueue(sched, actor);
        return;
    }
    atomic_store_explicit(&worker->next, actor, memory_order_release);
    /* Pairs with replace_owner: either this thread sees that it has lost its slot, or the watchdog
     * sees the actor. */
    ph_fence_light();
    if (!is_own(worker->slot, worker))
        enqueue_next(worker);
}

bool ph_sched_claim(struct ph_sched *sched, struct ph_actor *actor)
{
    (void)sched;
    unsigned idle = 0;
    /* Acquire: the caller sees what the last run did. */
    return atomic_compare_exchange_strong_explicit(&actor->state, &idle, ACTOR_BUSY,
                                                   memory_order_acquire, memory_order_relaxed);
}

void ph_sched_wake(struct ph_sched *sched, struct ph_actor *actor)
{
    /* Without WOKEN if it is idle, so that the run has nothing to clear. */
    bool idle = atomic_load_explicit(&actor->state, memory_order_relaxed) == 0 &&
                ph_sched_claim(sched, actor);
    /* acq_rel: the run that clears WOKEN sees what the caller did before. */
    if (idle ||
        !(atomic_fetch_or_explicit(&actor->state, ACTOR_BUSY | ACTOR_WOKEN, memory_order_acq_rel) &
          (ACTOR_BUSY | ACTOR_DEAD)))
        schedule(sched, actor);
}

void ph_sched_flush(struct ph_sched *sched)
{
    unpark_owed(worker_of(sched));
}

void ph_sched_kill(struct ph_sched *sched, struct ph_actor *actor)
{
    (void)sched;
    unsigned before = atomic_fetch_or_explicit(&actor->state, ACTOR_DEAD, memory_order_acq_rel);
    if (!(before & ACTOR_BUSY))
        ph_actor_class(actor)->dead(actor);
}

/* ---- Running ------------------------------------------------------------------------------- */

/* After a run without more work: makes the actor idle, unless it was woken or killed during the
 * run. */
static void settle(struct ph_sched *sched, struct ph_actor *actor)
{
    unsigned expected = ACTOR_BUSY;
    if (atomic_compare_exchange_strong_explicit(&actor->state, &expected, 0, memory_order_acq_rel,
                                                memory_order_acquire))
        return;
    if (expected & ACTOR_DEAD)
        ph_actor_class(actor)->dead(actor);
    else
        enqueue(sched, actor);
}

void ph_sched_release(struct ph_sched *sched, struct ph_actor *actor, bool more)
{
    if (more)
        enqueue(sched, actor);
    else
        settle(sched, actor);
}

static void run_actor(struct worker *worker, struct ph_actor *actor)
{
    unsigned state = atomic_load_explicit(&actor->state, memory_order_relaxed);
    if (state != ACTOR_BUSY)
        state =
            atomic_fetch_and_explicit(&actor->state, ~(unsigned)ACTOR_WOKEN, memory_order_acq_rel);
    if (state & ACTOR_DEAD) {
        ph_actor_class(actor)->dead(actor);
        return;
    }
    uint64_t seq = atomic_load_explicit(&worker->seq, memory_order_relaxed);
    atomic_store_explicit(&worker->seq, seq + 1, memory_order_relaxed);
    /* Release: the watchdog uses the actor, and must see it completely. */
    atomic_store_explicit(&worker->running, actor, memory_order_release);
    bool more = ph_actor_class(actor)->run(actor);
    atomic_store_explicit(&worker->running, NULL, memory_order_relaxed);
    /* Pairs with tell_class: either the watchdog sees NULL, or this thread sees `inspected` and
     * waits until the watchdog has finished with the actor. */
    ph_fence_light();
    while (atomic_load_explicit(&worker->inspected, memory_order_acquire))
        sched_yield();
    ph_sched_release(worker->sched, actor, more);
}

static void start_watchdog(struct ph_sched *sched)
{
    /* seq_cst, pairs with watchdog_main: either the watchdog sees that this worker is awake, or
     * this thread sees that the watchdog sleeps. */
    if (atomic_load_explicit(&sched->watching, memory_order_seq_cst) == 0 &&
        atomic_exchange_explicit(&sched->watching, 1, memory_order_acq_rel) == 0)
        ph_futex_wake(&sched->watching);
}

static void park(struct worker *worker, struct slot *slot)
{
    struct ph_sched *sched = worker->sched;
    atomic_store_explicit(&worker->parked, 1, memory_order_relaxed);
    atomic_thread_fence(memory_order_seq_cst); /* pairs with enqueue */
    if (has_work(sched, slot) || !is_own(slot, worker) ||
        atomic_load_explicit(&sched->stopping, memory_order_acquire)) {
        atomic_store_explicit(&worker->parked, 0, memory_order_relaxed);
        return;
    }
    atomic_fetch_add_explicit(&worker->parks, 1, memory_order_relaxed);
    while (atomic_load_explicit(&worker->parked, memory_order_acquire) == 1)
        ph_futex_wait(&worker->parked, 1);
    if (slot->lane == PH_LANE_USER)
        start_watchdog(sched);
}

/* Searches for work before the thread sleeps, because waking it costs 500 times as much as one
 * look. The next actor of another worker is the last resort: it usually runs in a moment. */
static struct ph_actor *spin(struct ph_sched *sched, struct slot *slot)
{
    bool user = slot->lane == PH_LANE_USER;
    struct ph_actor *actor = NULL;
    if (user)
        atomic_fetch_add_explicit(&sched->searching, 1, memory_order_relaxed);
    for (unsigned i = 0; !actor && i < SPINS; i++) {
        actor = find_work(sched, slot);
        if (!actor)
            __builtin_ia32_pause();
    }
    if (user)
        atomic_fetch_sub_explicit(&sched->searching, 1, memory_order_relaxed);
    return actor || !user ? actor : steal_next(sched);
}

/* A search that finds nothing keeps the processor from the threads that this one has just woken. So
 * each one in a row doubles the number of those that are left out. */
static __attribute__((noinline)) struct ph_actor *search(struct worker *worker, struct slot *slot)
{
    if (worker->skips_left && (slot->lane == PH_LANE_SYSTEM || !any_has_next(worker->sched))) {
        worker->skips_left--;
        return NULL;
    }
    atomic_fetch_add_explicit(&worker->searches, 1, memory_order_relaxed);
    struct ph_actor *actor = spin(worker->sched, slot);
    worker->skips = actor ? 0 : worker->skips < SKIPS_MAX ? 2 * worker->skips + 1 : SKIPS_MAX;
    worker->skips_left = worker->skips;
    return actor;
}

static struct ph_actor *choose(struct worker *worker, struct slot *slot)
{
    struct ph_actor *actor = take_next(worker);
    unsigned streak = actor ? atomic_load_explicit(&worker->streak, memory_order_relaxed) + 1 : 0;
    atomic_store_explicit(&worker->streak, streak, memory_order_relaxed);
    if (!actor)
        actor = find_work(worker->sched, slot);
    return actor ? actor : search(worker, slot);
}

/* Runs actors until another thread owns the slot (true), or the scheduler stops and the slot is
 * empty (false). */
static bool serve_slot(struct worker *worker, struct slot *slot)
{
    struct ph_sched *sched = worker->sched;
    while (is_own(slot, worker)) {
        struct ph_actor *actor = choose(worker, slot);
        if (actor) {
            run_actor(worker, actor);
            unpark_owed(worker);
        } else if (atomic_load_explicit(&sched->stopping, memory_order_acquire) &&
                   !has_work(sched, slot)) { /* it may have come since the last look */
            return false;
        } else {
            park(worker, slot);
        }
    }
    return true;
}

/* Waits until the thread has a slot. Returns false if the scheduler stops and it has none. */
static bool await_slot(struct worker *worker)
{
    struct ph_sched *sched = worker->sched;
    while (atomic_load_explicit(&worker->hired, memory_order_acquire) == 0 &&
           !atomic_load_explicit(&sched->stopping, memory_order_acquire))
        ph_futex_wait(&worker->hired, 0);
    /* A thread that has a slot serves it even if the scheduler stops, so that queued actors still
     * run. Acquire: pairs with hire. */
    return atomic_exchange_explicit(&worker->hired, 0, memory_order_acquire) && worker->slot;
}

/* Joins the spare threads, and waits until the watchdog needs one. */
static bool wait_hired(struct worker *worker)
{
    struct ph_sched *sched = worker->sched;
    worker->slot = NULL;
    pthread_mutex_lock(&sched->spares_lock);
    worker->next_spare = sched->spares;
    sched->spares = worker;
    sched->spare_count++;
    pthread_mutex_unlock(&sched->spares_lock);
    return await_slot(worker);
}

static void *worker_main(void *arg)
{
    struct worker *worker = arg;
    current_worker = worker;
    ph_rcu_join_thread();
    bool hired = await_slot(worker);
    if (hired)
        start_watchdog(worker->sched);
    while (hired)
        hired = serve_slot(worker, worker->slot) && wait_hired(worker);
    return NULL;
}

/* ---- The watchdog -------------------------------------------------------------------------- */

/* Starts a thread without a slot. Returns NULL if the limit is reached or the system refuses. */
static struct worker *create_worker(struct ph_sched *sched)
{
    unsigned number = atomic_load_explicit(&sched->worker_count, memory_order_relaxed);
    if (number == PH_COUNT_OF(sched->workers))
        return NULL;
    struct worker *worker = ph_alloc_lines(sizeof *worker);
    worker->sched = sched;
    worker->number = number;
    const char *name = number ? "ph-worker" : "ph-hub"; /* 0: the system lane */
    if (ph_thread_start(&worker->thread, name, worker_main, worker, 0) < 0) {
        ph_free(worker);
        return NULL;
    }
    sched->workers[number] = worker;
    atomic_store_explicit(&sched->worker_count, number + 1, memory_order_release);
    return worker;
}

static void hire(struct slot *slot, struct worker *worker)
{
    worker->slot = slot;
    atomic_store_explicit(&slot->owner, worker, memory_order_release);
    atomic_store_explicit(&worker->hired, 1, memory_order_release);
    ph_futex_wake(&worker->hired);
}

static struct worker *take_spare(struct ph_sched *sched)
{
    pthread_mutex_lock(&sched->spares_lock);
    struct worker *spare = sched->spares;
    if (spare) {
        sched->spares = spare->next_spare;
        sched->spare_count--;
    }
    pthread_mutex_unlock(&sched->spares_lock);
    return spare;
}

/* Gives the slot of a slow thread to another one. Returns false if there is none: the slot's actors
 * then wait, or are stolen by other workers. */
static bool replace_owner(struct ph_sched *sched, struct slot *slot, struct worker *slow)
{
    struct worker *spare = take_spare(sched);
    if (!spare)
        spare = create_worker(sched);
    if (!spare)
        return false;
    hire(slot, spare);
    /* The slow thread may have returned and gone to sleep as the slot's owner just before. It is
     * woken to notice that it is a spare one now. Pairs with the fences in park and schedule. */
    ph_fence_heavy();
    unpark_worker(slow);
    enqueue_next(slow);
    return true;
}

/* Calls `slow` or `lingers`, if the worker is still in that run. */
static void tell_class(struct worker *worker, uint64_t seq, bool slow)
{
    atomic_store_explicit(&worker->inspected, true, memory_order_relaxed);
    /* Pairs with run_actor: while `inspected` is set, a worker cannot leave its run, so the actor
     * that is seen here exists until it is cleared. */
    ph_fence_heavy();
    struct ph_actor *actor = atomic_load_explicit(&worker->running, memory_order_acquire);
    if (actor && atomic_load_explicit(&worker->seq, memory_order_relaxed) == seq) {
        if (slow && ph_actor_class(actor)->slow)
            ph_actor_class(actor)->slow(actor, PH_HANDLER_SLOW_MS);
        else if (!slow && ph_actor_class(actor)->lingers)
            ph_actor_class(actor)->lingers(actor);
    }
    atomic_store_explicit(&worker->inspected, false, memory_order_release);
}

/* A thread whose slow run ended just as it was replaced may have begun another one. No later sample
 * would see that run. */
static void sample_replaced(struct slot *slot)
{
    uint64_t seq = atomic_load_explicit(&slot->replaced->seq, memory_order_relaxed);
    if (seq != slot->replaced_seq)
        tell_class(slot->replaced, seq, false);
    slot->replaced = NULL;
}

/* Takes one sample of a slot. Returns true while its owner is busy. */
static bool sample(struct ph_sched *sched, struct slot *slot)
{
    if (slot->replaced)
        sample_replaced(slot);
    struct worker *worker = atomic_load_explicit(&slot->owner, memory_order_acquire);
    uint64_t seq = atomic_load_explicit(&worker->seq, memory_order_relaxed);
    bool running = atomic_load_explicit(&worker->running, memory_order_acquire) != NULL;
    atomic_store_explicit(&worker->streak, STREAK_MAX, memory_order_relaxed);
    if (!running || seq != slot->seen_seq) {
        slot->seen_seq = seq;
        slot->seen_ticks = 0;
        return running || atomic_load_explicit(&worker->parked, memory_order_seq_cst) == 0;
    }
    if (++slot->seen_ticks == 1)
        tell_class(worker, seq, false);
    if (slot->seen_ticks < SLOW_TICKS)
        return true;
    bool first = slot->seen_ticks == SLOW_TICKS;
    if (replace_owner(sched, slot, worker)) {
        slot->seen_ticks = 0;
        slot->seen_seq = 0;
        slot->replaced = worker;
        slot->replaced_seq = seq;
    }
    if (first) {
        atomic_fetch_add_explicit(&sched->slow, 1, memory_order_relaxed);
        tell_class(worker, seq, true);
    }
    return true;
}

static bool sample_all(struct ph_sched *sched)
{
    bool busy = false;
    for (unsigned i = 1; i < sched->slot_count; i++)
        busy |= sample(sched, &sched->slots[i]);
    return busy;
}

static void *watchdog_main(void *arg)
{
    struct ph_sched *sched = arg;
    const struct timespec tick = {.tv_nsec = WATCH_TICK_MS * 1000000};
    while (!atomic_load_explicit(&sched->stopping, memory_order_acquire)) {
        if (atomic_load_explicit(&sched->watching, memory_order_acquire) == 0) {
            ph_futex_wait(&sched->watching, 0);
            continue;
        }
        if (!sample_all(sched)) {
            /* A worker may have woken up in between and have seen that the watchdog is awake. So it
             * samples once more after it has said that it sleeps. See start_watchdog. */
            atomic_store_explicit(&sched->watching, 0, memory_order_seq_cst);
            if (sample_all(sched))
                atomic_store_explicit(&sched->watching, 1, memory_order_seq_cst);
        } else {
            nanosleep(&tick, NULL);
        }
    }
    return NULL;
}

/* ---- Life ---------------------------------------------------------------------------------- */

static void init_slot(struct slot *slot, enum ph_lane lane)
{
    ph_queue_init(&slot->queue);
    atomic_flag_clear(&slot->consuming);
    slot->lane = lane;
}

static void wake_all(struct ph_sched *sched)
{
    unsigned count = atomic_load_explicit(&sched->worker_count, memory_order_acquire);
    for (unsigned i = 0; i < count; i++)
        unpark_worker(sched->workers[i]);
    struct worker *spare;
    while ((spare = take_spare(sched))) {
        atomic_store_explicit(&spare->hired, 1, memory_order_release);
        ph_futex_wake(&spare->hired);
    }
}

/* Lets the workers run what is queued, then ends all threads and frees the scheduler. */
static void end_workers(struct ph_sched *sched)
{
    atomic_store_explicit(&sched->stopping, true, memory_order_release);
    unsigned count = atomic_load_explicit(&sched->worker_count, memory_order_acquire);
    for (unsigned i = 0; i < count; i++) {
        wake_all(sched);
        pthread_join(sched->workers[i]->thread, NULL);
    }
    for (unsigned i = 0; i < count; i++)
        ph_free(sched->workers[i]);
    pthread_mutex_destroy(&sched->spares_lock);
    ph_free(sched->slots);
    ph_free(sched);
}

static int add_worker(struct ph_sched *sched, struct slot *slot)
{
    struct worker *worker = create_worker(sched);
    if (!worker)
        return -EAGAIN;
    hire(slot, worker);
    return 0;
}

int ph_sched_create(unsigned workers, uint64_t seed, struct ph_sched **result)
{
    (void)seed; /* only the tests' scheduler uses it */
    long cores = sysconf(_SC_NPROCESSORS_ONLN);
    if (workers == 0)
        workers = cores > 0 ? (unsigned)cores : 1;
    if (workers > WORKERS_MAX)
        workers = WORKERS_MAX;
    struct ph_sched *sched = ph_alloc(sizeof *sched);
    sched->slot_count = workers + 1;
    sched->slots = ph_alloc_aligned(PH_CACHE_LINE, sched->slot_count * sizeof *sched->slots);
    pthread_mutex_init(&sched->spares_lock, NULL);
    int rc = 0;
    for (unsigned i = 0; i < sched->slot_count; i++) {
        sched->slots[i] = (struct slot){0};
        init_slot(&sched->slots[i], i ? PH_LANE_USER : PH_LANE_SYSTEM);
    }
    for (unsigned i = 0; i < sched->slot_count && rc == 0; i++)
        rc = add_worker(sched, &sched->slots[i]);
    if (rc == 0)
        rc = ph_thread_start(&sched->watchdog, "ph-watchdog", watchdog_main, sched, 0);
    if (rc) {
        end_workers(sched);
        return rc;
    }
    *result = sched;
    return 0;
}

void ph_sched_destroy(struct ph_sched *sched)
{
    if (!sched)
        return;
    atomic_store_explicit(&sched->stopping, true, memory_order_release);
    atomic_store_explicit(&sched->watching, 1, memory_order_release);
    ph_futex_wake(&sched->watching);
    pthread_join(sched->watchdog, NULL);
    end_workers(sched);
}

void ph_sched_stats(const struct ph_sched *sched_const, struct ph_sched_stats *stats)
{
    struct ph_sched *sched = (struct ph_sched *)(uintptr_t)sched_const;
    unsigned count = atomic_load_explicit(&sched->worker_count, memory_order_acquire);
    *stats = (struct ph_sched_stats){
        .workers = sched->slot_count,
        .spares = count - sched->slot_count,
        .slow = atomic_load_explicit(&sched->slow, memory_order_relaxed),
    };
    for (unsigned i = 0; i < count; i++) {
        stats->runs += atomic_load_explicit(&sched->workers[i]->seq, memory_order_relaxed);
        stats->parks += atomic_load_explicit(&sched->workers[i]->parks, memory_order_relaxed);
        stats->searches += atomic_load_explicit(&sched->workers[i]->searches, memory_order_relaxed);
    }
}
