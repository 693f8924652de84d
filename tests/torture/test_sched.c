#include "engine/base/sched.h"

#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/base.h"
#include "engine/base/prng.h"
#include "engine/base/tsan.h"
#include "tests/lib/eventually.h"

#if defined(PH_TSAN) || defined(__SANITIZE_ADDRESS__)
enum { WAKES = 20000 };
#else
enum { WAKES = 200000 };
#endif
enum { ACTORS = 64, WAKERS = 4, WORKERS = 2, SOON_MS = 30000 };

/* An actor that counts: threads post, a run takes everything that was posted. */
struct counting {
    struct ph_actor actor;
    atomic_uint posted;
    atomic_bool inside;
    atomic_uint overlaps, runs, deaths, runs_after_death;
    _Atomic uint64_t taken;
};

static bool run_counting(struct ph_actor *actor)
{
    struct counting *self = ph_container_of(actor, struct counting, actor);
    if (atomic_exchange_explicit(&self->inside, true, memory_order_relaxed))
        atomic_fetch_add_explicit(&self->overlaps, 1, memory_order_relaxed);
    if (atomic_load_explicit(&self->deaths, memory_order_relaxed))
        atomic_fetch_add_explicit(&self->runs_after_death, 1, memory_order_relaxed);
    atomic_fetch_add_explicit(&self->runs, 1, memory_order_relaxed);
    self->taken += atomic_exchange_explicit(&self->posted, 0, memory_order_relaxed);
    atomic_store_explicit(&self->inside, false, memory_order_relaxed);
    return false;
}

static void count_death(struct ph_actor *actor)
{
    struct counting *self = ph_container_of(actor, struct counting, actor);
    atomic_fetch_add_explicit(&self->deaths, 1, memory_order_relaxed);
}

static const struct ph_actor_class user_class = {
    .lane = PH_LANE_USER,
    .run = run_counting,
    .dead = count_death,
};
static const struct ph_actor_class system_class = {
    .lane = PH_LANE_SYSTEM,
    .run = run_counting,
    .dead = count_death,
};

struct arena {
    struct ph_sched *sched;
    struct counting actors[ACTORS];
};

static struct arena *create_arena(unsigned workers)
{
    struct arena *arena = test_calloc(1, sizeof *arena);
    assert_int_equal(ph_sched_create(workers, 0, &arena->sched), 0);
    for (unsigned i = 0; i < ACTORS; i++)
        ph_actor_init(&arena->actors[i].actor, i % 8 ? &user_class : &system_class);
    return arena;
}

static void *waker_main(void *arg)
{
    struct arena *arena = arg;
    struct ph_prng prng;
    ph_prng_init(&prng, (uint64_t)(uintptr_t)&prng);
    for (unsigned i = 0; i < WAKES; i++) {
        struct counting *counting = &arena->actors[ph_prng_below(&prng, ACTORS)];
        atomic_fetch_add_explicit(&counting->posted, 1, memory_order_relaxed);
        ph_sched_wake(arena->sched, &counting->actor);
    }
    return NULL;
}

static uint64_t taken_by_all(const struct arena *arena)
{
    uint64_t taken = 0;
    for (unsigned i = 0; i < ACTORS; i++)
        taken += arena->actors[i].taken;
    return taken;
}

static bool all_taken(void *arg)
{
    return taken_by_all(arg) == (uint64_t)WAKERS * WAKES;
}

/* Many actors woken from many threads: every wake is followed by a run that sees what was before
 * it, and no actor ever runs twice at a time. */
static void no_wake_up_is_lost_and_no_actor_runs_twice(void **state)
{
    (void)state;
    struct arena *arena = create_arena(WORKERS);
    pthread_t wakers[WAKERS];
    for (unsigned i = 0; i < WAKERS; i++)
        assert_int_equal(pthread_create(&wakers[i], NULL, waker_main, arena), 0);
    for (unsigned i = 0; i < WAKERS; i++)
        pthread_join(wakers[i], NULL);
    assert_true(eventually(all_taken, arena, SOON_MS));
    for (unsigned i = 0; i < ACTORS; i++)
        assert_int_equal(arena->actors[i].overlaps, 0);
    ph_sched_destroy(arena->sched);
    test_free(arena);
}

/* What was queued when the scheduler is destroyed still runs; then its threads are gone. */
static void destroy_runs_what_is_queued(void **state)
{
    (void)state;
    for (unsigned round = 0; round < 20; round++) {
        struct arena *arena = create_arena(WORKERS);
        for (unsigned i = 0; i < ACTORS; i++) {
            arena->actors[i].posted = 1;
            ph_sched_wake(arena->sched, &arena->actors[i].actor);
        }
        ph_sched_destroy(arena->sched);
        assert_int_equal(taken_by_all(arena), ACTORS);
        test_free(arena);
    }
}

/* ---- The end of actors --------------------------------------------------------------------- */

static bool all_dead(void *arg)
{
    struct arena *arena = arg;
    for (unsigned i = 0; i < ACTORS; i++)
        if (!arena->actors[i].deaths)
            return false;
    return true;
}

/* A kill frees an actor exactly once - idle, queued or running - and it never runs afterwards. */
static void kill_frees_once(void **state)
{
    (void)state;
    for (unsigned round = 0; round < 50; round++) {
        struct arena *arena = create_arena(WORKERS);
        for (unsigned i = 0; i < ACTORS; i++) {
            for (unsigned wakes = 0; wakes < i % 3; wakes++)
                ph_sched_wake(arena->sched, &arena->actors[i].actor);
            ph_sched_kill(arena->sched, &arena->actors[i].actor);
        }
        assert_true(eventually(all_dead, arena, SOON_MS));
        ph_sched_destroy(arena->sched);
        for (unsigned i = 0; i < ACTORS; i++) {
            assert_int_equal(arena->actors[i].deaths, 1);
            assert_int_equal(arena->actors[i].runs_after_death, 0);
        }
        test_free(arena);
    }
}

/* A wake that comes after the kill does nothing: it neither runs the actor nor frees it again. */
static void wake_after_the_kill_does_nothing(void **state)
{
    (void)state;
    struct arena *arena = create_arena(WORKERS);
    for (unsigned i = 0; i < ACTORS; i++) {
        ph_sched_kill(arena->sched, &arena->actors[i].actor);
        ph_sched_wake(arena->sched, &arena->actors[i].actor);
    }
    ph_sched_destroy(arena->sched);
    for (unsigned i = 0; i < ACTORS; i++) {
        assert_int_equal(arena->actors[i].deaths, 1);
        assert_int_equal(arena->actors[i].runs, 0);
    }
    test_free(arena);
}

/* ---- Slow handlers ------------------------------------------------------------------------- */

/* An actor that stays in its run until it is let go. */
struct blocking {
    struct ph_actor actor;
    atomic_bool inside, let_go;
    atomic_uint slow_told;
};

static bool is_let_go(void *arg)
{
    struct blocking *self = arg;
    return atomic_load_explicit(&self->let_go, memory_order_relaxed);
}

static bool run_blocking(struct ph_actor *actor)
{
    struct blocking *self = ph_container_of(actor, struct blocking, actor);
    atomic_store_explicit(&self->inside, true, memory_order_relaxed);
    eventually(is_let_go, self, SOON_MS);
    atomic_store_explicit(&self->inside, false, memory_order_relaxed);
    return false;
}

static void never_dead(struct ph_actor *actor)
{
    (void)actor;
    abort();
}

static void told_slow(struct ph_actor *actor, uint64_t ms)
{
    struct blocking *self = ph_container_of(actor, struct blocking, actor);
    (void)ms;
    atomic_fetch_add_explicit(&self->slow_told, 1, memory_order_relaxed);
}

static const struct ph_actor_class blocking_class = {
    .lane = PH_LANE_USER,
    .run = run_blocking,
    .dead = never_dead,
    .slow = told_slow,
};

static bool is_inside(void *arg)
{
    struct blocking *self = arg;
    return atomic_load_explicit(&self->inside, memory_order_relaxed);
}

static bool is_outside(void *arg)
{
    return !is_inside(arg);
}

static bool is_told(void *arg)
{
    struct blocking *self = arg;
    return atomic_load_explicit(&self->slow_told, memory_order_relaxed) > 0;
}

static bool has_run(void *arg)
{
    struct counting *counting = arg;
    return atomic_load_explicit(&counting->runs, memory_order_relaxed) > 0;
}

/* Does a fresh actor get its run, whatever the others do? */
static bool gets_a_run(struct ph_sched *sched, const struct ph_actor_class *class)
{
    struct counting *counting = test_calloc(1, sizeof *counting);
    ph_actor_init(&counting->actor, class);
    ph_sched_wake(sched, &counting->actor);
    bool ran = eventually(has_run, counting, SOON_MS);
    ph_sched_kill(sched, &counting->actor);
    while (!atomic_load_explicit(&counting->deaths, memory_order_relaxed))
        continue;
    test_free(counting);
    return ran;
}

/* As many handlers as there are workers block - and more: the others go on, `slow` is told, and
 * afterwards everything works as before. */
static void others_go_on_while_all_workers_are_blocked(void **state)
{
    (void)state;
    enum { BLOCKED = 3 * WORKERS };
    struct ph_sched *sched;
    struct blocking *blocked = test_calloc(BLOCKED, sizeof *blocked);
    struct ph_sched_stats stats;
    assert_int_equal(ph_sched_create(WORKERS, 0, &sched), 0);
    for (unsigned i = 0; i < BLOCKED; i++) {
        ph_actor_init(&blocked[i].actor, &blocking_class);
        ph_sched_wake(sched, &blocked[i].actor);
    }
    for (unsigned i = 0; i < BLOCKED; i++)
        assert_true(eventually(is_inside, &blocked[i], SOON_MS));
    assert_true(gets_a_run(sched, &user_class));
    assert_true(gets_a_run(sched, &system_class));
    for (unsigned i = 0; i < BLOCKED; i++)
        assert_true(is_inside(&blocked[i]) && eventually(is_told, &blocked[i], SOON_MS));
    ph_sched_stats(sched, &stats);
    assert_true(stats.slow >= BLOCKED && stats.spares >= 1);
    for (unsigned i = 0; i < BLOCKED; i++)
        atomic_store_explicit(&blocked[i].let_go, true, memory_order_relaxed);
    for (unsigned i = 0; i < BLOCKED; i++)
        assert_true(eventually(is_outside, &blocked[i], SOON_MS));
    assert_true(gets_a_run(sched, &user_class));
    ph_sched_destroy(sched);
    test_free(blocked);
}

/* Actors that block again and again use the spare threads that are there; their number stays. */
static void spare_threads_are_used_again(void **state)
{
    (void)state;
    struct ph_sched *sched;
    struct blocking *blocked = test_calloc(1, sizeof *blocked);
    struct ph_sched_stats stats;
    assert_int_equal(ph_sched_create(WORKERS, 0, &sched), 0);
    ph_actor_init(&blocked->actor, &blocking_class);
    for (unsigned i = 0; i < 20; i++) {
        atomic_store_explicit(&blocked->let_go, false, memory_order_relaxed);
        atomic_store_explicit(&blocked->slow_told, 0, memory_order_relaxed);
        ph_sched_wake(sched, &blocked->actor);
        assert_true(eventually(is_inside, blocked, SOON_MS));
        assert_true(eventually(is_told, blocked, SOON_MS));
        atomic_store_explicit(&blocked->let_go, true, memory_order_relaxed);
        assert_true(eventually(is_outside, blocked, SOON_MS));
    }
    ph_sched_stats(sched, &stats);
    assert_in_range(stats.spares, 1, 4);
    ph_sched_destroy(sched);
    test_free(blocked);
}

/* ---- Yielding ------------------------------------------------------------------------------ */

struct greedy {
    struct ph_actor actor;
    atomic_uint runs;
    atomic_bool stop;
};

static bool run_greedy(struct ph_actor *actor)
{
    struct greedy *self = ph_container_of(actor, struct greedy, actor);
    atomic_fetch_add_explicit(&self->runs, 1, memory_order_relaxed);
    return !atomic_load_explicit(&self->stop, memory_order_relaxed);
}

static const struct ph_actor_class greedy_class = {
    .lane = PH_LANE_USER,
    .run = run_greedy,
    .dead = never_dead,
};

/* An actor that always has more to do yields after each batch: others get their turn. */
static void actor_with_endless_work_shares_its_worker(void **state)
{
    (void)state;
    struct ph_sched *sched;
    struct greedy *greedy = test_calloc(3, sizeof *greedy);
    assert_int_equal(ph_sched_create(1, 0, &sched), 0);
    for (unsigned i = 0; i < 3; i++) {
        ph_actor_init(&greedy[i].actor, &greedy_class);
        ph_sched_wake(sched, &greedy[i].actor);
    }
    assert_true(gets_a_run(sched, &user_class));
    for (unsigned i = 0; i < 3; i++) {
        assert_true(greedy[i].runs > 0);
        atomic_store_explicit(&greedy[i].stop, true, memory_order_relaxed);
    }
    ph_sched_destroy(sched);
    test_free(greedy);
}

/* ---- Actors that wake others ----------------------------------------------------------------- */

/* An actor that wakes its peer in each run, until it has none. */
struct waking {
    struct ph_actor actor;
    struct ph_sched *sched;
    _Atomic(struct ph_actor *) peer;
    struct blocking hold; /* only `let_go` is used */
    atomic_uint runs;
};

static bool run_waking(struct ph_actor *actor)
{
    struct waking *self = ph_container_of(actor, struct waking, actor);
    struct ph_actor *peer = self->peer;
    self->runs++;
    if (peer)
        ph_sched_wake(self->sched, peer);
    eventually(is_let_go, &self->hold, 2 * SOON_MS);
    return false;
}

static const struct ph_actor_class waking_class = {
    .lane = PH_LANE_USER,
    .run = run_waking,
    .dead = never_dead,
};

static bool has_played(void *arg)
{
    struct waking *self = arg;
    return self->runs > 1000;
}

/* Two actors that wake each other for ever pass the queue only for a while. */
static void endless_talk_shares_its_worker(void **state)
{
    (void)state;
    struct ph_sched *sched;
    struct waking pair[2];
    assert_int_equal(ph_sched_create(1, 0, &sched), 0);
    for (unsigned i = 0; i < 2; i++) {
        pair[i] = (struct waking){.sched = sched, .peer = &pair[!i].actor, .hold.let_go = true};
        ph_actor_init(&pair[i].actor, &waking_class);
    }
    ph_sched_wake(sched, &pair[0].actor);
    assert_true(eventually(has_played, &pair[0], SOON_MS));
    assert_true(gets_a_run(sched, &user_class));
    pair[0].peer = NULL;
    ph_sched_destroy(sched);
}

/* An actor that wakes up to two others, and notes its turn. */
struct turn {
    struct ph_actor actor;
    struct ph_sched *sched;
    struct turn *wakes[2];
    atomic_uint *turns;
    unsigned number;
};

static bool run_turn(struct ph_actor *actor)
{
    struct turn *self = ph_container_of(actor, struct turn, actor);
    self->number = ++*self->turns;
    for (unsigned i = 0; i < 2 && self->wakes[i]; i++)
        ph_sched_wake(self->sched, &self->wakes[i]->actor);
    return false;
}

static const struct ph_actor_class turn_class = {
    .lane = PH_LANE_USER,
    .run = run_turn,
    .dead = never_dead,
};

/* The first actor wakes the second and the third, and the second one the fourth. */
static bool fourth_runs_before_third(void *arg)
{
    (void)arg;
    struct ph_sched *sched;
    atomic_uint turns = 0;
    struct turn all[4] = {{.wakes = {&all[1], &all[2]}}, {.wakes = {&all[3]}}};
    assert_int_equal(ph_sched_create(1, 0, &sched), 0);
    for (unsigned i = 0; i < PH_COUNT_OF(all); i++) {
        ph_actor_init(&all[i].actor, &turn_class);
        all[i].sched = sched;
        all[i].turns = &turns;
    }
    ph_sched_wake(sched, &all[0].actor);
    ph_sched_destroy(sched);
    return turns == PH_COUNT_OF(all) && all[3].number < all[2].number;
}

/* The first actor that a run wakes passes the queue. The watchdog may spoil single tries. */
static void woken_actor_runs_next(void **state)
{
    (void)state;
    assert_true(eventually(fourth_runs_before_third, NULL, SOON_MS));
}

/* The actor that a run has woken does not wait for the end of that run, if it blocks. Each round
 * has the next thread, which steps in for the blocked one. */
static void actor_woken_by_a_blocked_one_runs(void **state)
{
    (void)state;
    enum { ROUNDS = 4 };
    struct arena *arena = create_arena(1);
    struct waking blocked[ROUNDS];
    for (unsigned i = 0; i < ROUNDS; i++) {
        struct counting *woken = &arena->actors[1 + i];
        blocked[i] = (struct waking){.sched = arena->sched, .peer = &woken->actor};
        ph_actor_init(&blocked[i].actor, &waking_class);
        ph_sched_wake(arena->sched, &blocked[i].actor);
        assert_true(eventually(has_run, woken, SOON_MS));
    }
    for (unsigned i = 0; i < ROUNDS; i++)
        blocked[i].hold.let_go = true;
    ph_sched_destroy(arena->sched);
    test_free(arena);
}

/* An actor that blocks first, and then wakes its peer and blocks again. */
struct late {
    struct blocking first;
    struct waking then;
};

static bool run_late(struct ph_actor *actor)
{
    struct late *self = ph_container_of(actor, struct late, first.actor);
    run_blocking(actor);
    return run_waking(&self->then.actor);
}

static const struct ph_actor_class late_class = {
    .lane = PH_LANE_USER,
    .run = run_late,
    .dead = never_dead,
    .slow = told_slow,
};

/* Nor does it when the thread of that run has been replaced already, and is watched no more. */
static void actor_woken_by_a_replaced_thread_runs(void **state)
{
    (void)state;
    struct arena *arena = create_arena(1);
    struct late late = {.then = {.sched = arena->sched, .peer = &arena->actors[1].actor}};
    ph_actor_init(&late.first.actor, &late_class);
    ph_sched_wake(arena->sched, &late.first.actor);
    assert_true(eventually(is_told, &late.first, SOON_MS));
    late.first.let_go = true;
    assert_true(eventually(has_run, &arena->actors[1], SOON_MS));
    late.then.hold.let_go = true;
    ph_sched_destroy(arena->sched);
    test_free(arena);
}

/* ---- Searching ----------------------------------------------------------------------------- */

struct sleeps {
    struct ph_sched *sched;
    uint64_t count;
};

static bool have_slept(void *arg)
{
    const struct sleeps *sleeps = arg;
    struct ph_sched_stats stats;
    ph_sched_stats(sleeps->sched, &stats);
    return stats.parks >= sleeps->count;
}

/* If work only comes once the worker sleeps, it searches rarely. But it tries again now and then.
 */
static void vain_searches_become_rare(void **state)
{
    (void)state;
    enum { ROUNDS = 320 };
    struct arena *arena = create_arena(1);
    struct sleeps sleeps = {arena->sched, 2};
    struct ph_sched_stats stats;
    for (unsigned i = 0; i < ROUNDS; i++, sleeps.count++) {
        assert_true(eventually(have_slept, &sleeps, SOON_MS));
        ph_sched_wake(arena->sched, &arena->actors[0].actor);
    }
    ph_sched_stats(arena->sched, &stats);
    assert_in_range(stats.searches, ROUNDS / 20, ROUNDS / 10);
    ph_sched_destroy(arena->sched);
    test_free(arena);
}

/* A handler that wakes two actors and then blocks. The first becomes the next actor of its worker.
 * The second wakes the other worker, and notes the figures. */
struct fan {
    struct arena *arena;
    struct blocking handler;
    struct ph_actor second;
    struct ph_sched_stats at_second, at_sleep;
    atomic_bool noted, lingered;
    bool first_ran;
    bool was_queued; /* the first, since a sample of the watchdog had ended the worker's streak */
};

static bool run_fan(struct ph_actor *actor)
{
    struct fan *fan = ph_container_of(actor, struct fan, handler.actor);
    ph_sched_wake(fan->arena->sched, &fan->arena->actors[1].actor);
    ph_sched_wake(fan->arena->sched, &fan->second);
    return run_blocking(actor);
}

static void fan_lingers(struct ph_actor *actor)
{
    ph_container_of(actor, struct fan, handler.actor)->lingered = true;
}

static bool run_second(struct ph_actor *actor)
{
    struct fan *fan = ph_container_of(actor, struct fan, second);
    ph_sched_stats(fan->arena->sched, &fan->at_second);
    fan->was_queued = has_run(&fan->arena->actors[1]);
    fan->noted = true;
    return false;
}

static const struct ph_actor_class fan_class = {
    .lane = PH_LANE_USER,
    .run = run_fan,
    .dead = never_dead,
    .lingers = fan_lingers,
};
static const struct ph_actor_class second_class = {
    .lane = PH_LANE_USER,
    .run = run_second,
    .dead = never_dead,
};

static bool other_worker_sleeps(void *arg)
{
    struct fan *fan = arg;
    if (!fan->noted)
        return false;
    ph_sched_stats(fan->arena->sched, &fan->at_sleep);
    return fan->at_sleep.parks > fan->at_second.parks;
}

/* Two workers that have searched in vain many times, and sleep. */
static struct arena *create_tired_arena(void)
{
    struct arena *arena = create_arena(2);
    struct sleeps sleeps = {arena->sched, 3};
    for (unsigned i = 2; i < ACTORS; i++, sleeps.count++) {
        assert_true(eventually(have_slept, &sleeps, SOON_MS));
        ph_sched_wake(arena->sched, &arena->actors[i].actor);
    }
    assert_true(eventually(have_slept, &sleeps, SOON_MS));
    return arena;
}

/* False: the watchdog has stepped in, so the figures say nothing of the workers. */
static bool fans_out_unwatched(void *arg)
{
    struct fan *fan = arg;
    *fan = (struct fan){.arena = create_tired_arena()};
    ph_actor_init(&fan->handler.actor, &fan_class);
    ph_actor_init(&fan->second, &second_class);
    ph_sched_wake(fan->arena->sched, &fan->handler.actor);
    assert_true(eventually(other_worker_sleeps, fan, SOON_MS));
    fan->first_ran = has_run(&fan->arena->actors[1]);
    ph_sched_stats(fan->arena->sched, &fan->at_sleep);
    bool unwatched = !fan->lingered && !fan->at_sleep.slow && !fan->was_queued;
    fan->handler.let_go = true;
    ph_sched_destroy(fan->arena->sched);
    test_free(fan->arena);
    return unwatched;
}

/* A worker that leaves out searches still takes the next actor of a busy one. After that success it
 * searches once more before it sleeps. Several rounds, since every 16th search is made anyway. */
static void next_actor_of_a_busy_worker_is_searched_for(void **state)
{
    (void)state;
    struct fan fan;
    for (unsigned round = 0; round < 3; round++) {
        assert_true(eventually(fans_out_unwatched, &fan, SOON_MS));
        assert_true(fan.first_ran);
        assert_int_equal(fan.at_sleep.searches - fan.at_second.searches, 2);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_wake_up_is_lost_and_no_actor_runs_twice),
        cmocka_unit_test(destroy_runs_what_is_queued),
        cmocka_unit_test(kill_frees_once),
        cmocka_unit_test(wake_after_the_kill_does_nothing),
        cmocka_unit_test(others_go_on_while_all_workers_are_blocked),
        cmocka_unit_test(spare_threads_are_used_again),
        cmocka_unit_test(actor_with_endless_work_shares_its_worker),
        cmocka_unit_test(endless_talk_shares_its_worker),
        cmocka_unit_test(woken_actor_runs_next),
        cmocka_unit_test(actor_woken_by_a_blocked_one_runs),
        cmocka_unit_test(actor_woken_by_a_replaced_thread_runs),
        cmocka_unit_test(vain_searches_become_rare),
        cmocka_unit_test(next_actor_of_a_busy_worker_is_searched_for),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
