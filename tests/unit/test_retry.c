/* Children that have failed, and are started again later (`retry=`). */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/base.h"
#include "engine/hub/child_watch.h"
#include "tests/lib/fakehub.h"

static void run_child(struct fake_hub *fake, const char *id, const char *spec)
{
    struct ph_op *op = fake_start(fake, id, spec);
    fake_up(fake, id);
    assert_int_equal(fake_code(op), 0);
}

static void assert_state(struct fake_hub *fake, const char *id, enum ph_state state)
{
    assert_int_equal(fake_state(fake, id), (int)state);
}

static void crash_once(struct fake_hub *fake, const char *id)
{
    fake_down(fake, id, PH_EXIT_CODE, 3);
    fake_up(fake, id);
}

/* retry=D: a failed child is started again after D, 2D, 4D, … up to ten minutes, and stays `failed`
 * until it runs. Then its restarts are counted from 0. */
static void given_up_child_is_tried_again(void **state)
{
    struct fake_hub *fake = *state;
    static const uint64_t delays_ms[] = {120000, 240000, 480000, 600000, 600000};
    run_child(fake, "c", "backoff=0 max_restarts=1 max_seconds=1h retry=2m");
    crash_once(fake, "c");
    fake_down(fake, "c", PH_EXIT_CODE, 3);
    for (size_t i = 0; i < PH_COUNT_OF(delays_ms); i++) {
        assert_state(fake, "c", PH_STATE_FAILED);
        assert_int_equal(fake_advance_next(fake), delays_ms[i]);
        assert_state(fake, "c", PH_STATE_FAILED);
        assert_int_equal(fake_count_calls(fake, FAKE_START, "c"), i + 3);
        if (i + 1 < PH_COUNT_OF(delays_ms))
            fake_down(fake, "c", PH_EXIT_CODE, 3);
    }
    assert_int_equal(fake->hub.snapshot.gave_up, 1);
    fake_up(fake, "c");
    assert_state(fake, "c", PH_STATE_RUNNING);
    crash_once(fake, "c");
    assert_state(fake, "c", PH_STATE_RUNNING);
    fake_down(fake, "c", PH_EXIT_CODE, 3);
    assert_state(fake, "c", PH_STATE_FAILED);
    assert_int_equal(fake_advance_next(fake), 600000);
}

/* A long life resets the delays also if a request ends it. */
static void restart_after_a_long_life_resets_the_delays(void **state)
{
    struct fake_hub *fake = *state;
    run_child(fake, "c", "max_restarts=0 max_seconds=10s retry=1m");
    fake_down(fake, "c", PH_EXIT_CODE, 3);
    assert_int_equal(fake_advance_next(fake), 60000);
    fake_up(fake, "c");
    fake_advance(fake, 10000);
    fake_restart(fake, "c");
    fake_down(fake, "c", PH_EXIT_CODE, 0);
    fake_up(fake, "c");
    fake_down(fake, "c", PH_EXIT_CODE, 3);
    assert_int_equal(fake_advance_next(fake), 60000);
}

/* A start or restart request does not wait for the next retry, and resets the delays, also during a
 * retry. A stop ends the instance of a retry. */
static void request_ends_the_wait_for_the_next_try(void **state)
{
    struct fake_hub *fake = *state;
    run_child(fake, "c", "max_restarts=0 retry=1m");
    fake_down(fake, "c", PH_EXIT_CODE, 3);
    fake_advance_next(fake);
    fake_down(fake, "c", PH_EXIT_CODE, 3);
    struct ph_op *op = fake_restart(fake, "c");
    assert_state(fake, "c", PH_STATE_STARTING);
    fake_up(fake, "c");
    assert_int_equal(fake_code(op), 0);
    fake_down(fake, "c", PH_EXIT_CODE, 3);
    assert_int_equal(fake_advance_next(fake), 60000);
    op = fake_start(fake, "c", "max_restarts=0 retry=1m");
    assert_state(fake, "c", PH_STATE_STOPPING);
    fake_down(fake, "c", PH_EXIT_SIGNAL, 15);
    assert_state(fake, "c", PH_STATE_STARTING);
    fake_up(fake, "c");
    assert_int_equal(fake_code(op), 0);
    fake_down(fake, "c", PH_EXIT_CODE, 3);
    assert_int_equal(fake_advance_next(fake), 60000);
    op = fake_stop(fake, "c");
    assert_int_equal(fake_count_calls(fake, FAKE_STOP, "c"), 2);
    fake_down(fake, "c", PH_EXIT_SIGNAL, 15);
    assert_int_equal(fake_code(op), 0);
    assert_int_equal(fake_state(fake, "c"), -1);
}

/* A child whose first start has failed is retried, too, instead of being removed. */
static void start_that_never_ran_is_tried_again(void **state)
{
    struct fake_hub *fake = *state;
    struct ph_op *op = fake_start(fake, "c", "max_restarts=0 retry=1m");
    fake_down(fake, "c", PH_EXIT_EXEC, 2);
    assert_int_equal(fake_code(op), PH_EFAILED);
    assert_state(fake, "c", PH_STATE_FAILED);
    fake_advance_next(fake);
    fake_up(fake, "c");
    assert_state(fake, "c", PH_STATE_RUNNING);
}

/* A child of a configuration is never given up for good: `retry=` is a minute unless its line says
 * something else. */
static void configured_child_is_tried_again_after_a_minute(void **state)
{
    struct fake_hub *fake = *state;
    struct ph_op *op;
    struct ph_event *event = fake_event(fake, PH_EVENT_START, &op);
    event->start.ids = fake_ids("c");
    event->start.spec = fake_spec("max_restarts=0");
    event->start.spec->configured = true;
    event->start.kind = &fake_kind;
    fake_submit(fake, event);
    fake_work(fake);
    fake_up(fake, "c");
    fake_down(fake, "c", PH_EXIT_CODE, 3);
    assert_state(fake, "c", PH_STATE_FAILED);
    assert_int_equal(fake_advance_next(fake), 60000);
    fake_up(fake, "c");
    assert_state(fake, "c", PH_STATE_RUNNING);
}

static bool always_hands_on(struct ph_hub *hub, struct ph_child *child, struct ph_exit *exit,
                            uint64_t life_ms)
{
    (void)hub;
    (void)child;
    (void)exit;
    (void)life_ms;
    return true;
}

/* An edit amid a try ends the child's restarts, so it is left to another node when the try fails.
 * While it waits for that one, it has no instance to stop. */
static void try_ends_when_the_child_is_handed_on(void **state)
{
    struct fake_hub *fake = *state;
    const struct ph_start_options line = {.if_exists = PH_IF_EXISTS_KEEP};
    static struct ph_child_watch watch;
    fake_start_with(fake, "c", "max_restarts=0 retry=1m", line);
    fake_up(fake, "c");
    fake_down(fake, "c", PH_EXIT_CODE, 3);
    assert_int_equal(fake_advance_next(fake), 60000);
    fake_start_with(fake, "c", "max_restarts=0 retry=1m restart=temporary", line);
    watch = *fake->hub.watch;
    watch.hands_on = always_hands_on;
    fake->hub.watch = &watch;
    fake_down(fake, "c", PH_EXIT_CODE, 127);
    assert_state(fake, "c", PH_STATE_BACKOFF);
    assert_int_equal(fake_code(fake_stop(fake, "c")), 0);
    assert_int_equal(fake_count_calls(fake, FAKE_STOP, "c"), 0);
}

/* The hub had renewed the lease, so it is not fenced. A job has not ended by that, and a service
 * has not crashed; nor when the keeper refuses the next start, too. */
static void child_starts_again_if_the_keeper_has_missed_a_renewal(void **state)
{
    static const char *const specs[] = {"restart=temporary", "max_restarts=0", "every=1h"};
    struct fake_hub *fake = *state;
    for (size_t i = 0; i < PH_COUNT_OF(specs); i++) {
        const char id[] = {(char)('a' + i), '\0'};
        run_child(fake, id, specs[i]);
        for (size_t starts = 2; starts <= 3; starts++) {
            fake_lease_over(fake, id);
            fake_advance(fake, 100);
            assert_int_equal(fake_count_calls(fake, FAKE_START, id), starts);
        }
        fake_up(fake, id);
        assert_state(fake, id, PH_STATE_RUNNING);
    }
}

/* Lets a child fail at once so many times, or until it is given up. Returns its restarts. */
static size_t crash_loop(struct fake_hub *fake, const char *id, size_t most)
{
    for (size_t restarts = 0; restarts < most; restarts++) {
        fake_down(fake, id, PH_EXIT_CODE, 3);
        if (fake_state(fake, id) == PH_STATE_FAILED)
            return restarts;
        if (fake_state(fake, id) == PH_STATE_BACKOFF)
            fake_advance_next(fake);
    }
    return most;
}

/* A child that fails at once is given up after ten restarts, whenever its node stands still. */
static void stall_does_not_keep_a_failing_child_from_being_given_up(void **state)
{
    struct fake_hub *fake = *state;
    for (size_t before = 1; before < 10; before++) {
        char id[8];
        snprintf(id, sizeof id, "c%zu", before);
        run_child(fake, id, "");
        crash_loop(fake, id, before);
        fake_down(fake, id, PH_EXIT_CODE, 3);
        fake->now_ms += 300000;
        fake_work(fake);
        assert_int_equal(crash_loop(fake, id, 50), 9 - before);
    }
}

/* The same if it has to wait for a child that it needs. */
static void wait_for_others_does_not_keep_a_failing_child_from_being_given_up(void **state)
{
    struct fake_hub *fake = *state;
    run_child(fake, "db", "");
    run_child(fake, "c", "after=db");
    crash_loop(fake, "c", 8);
    fake_down(fake, "db", PH_EXIT_CODE, 3);
    fake_down(fake, "c", PH_EXIT_CODE, 3);
    fake_advance(fake, 45000);
    assert_state(fake, "c", PH_STATE_BACKOFF);
    fake_up(fake, "db");
    fake_advance(fake, 20);
    assert_int_equal(crash_loop(fake, "c", 50), 1);
}

/* With the default back-off, whose longest waits are too far apart to reach the limit. */
static void child_whose_try_comes_up_is_given_up_again(void **state)
{
    struct fake_hub *fake = *state;
    run_child(fake, "c", "retry=1m");
    assert_int_equal(crash_loop(fake, "c", 50), 10);
    assert_int_equal(fake_advance_next(fake), 60000);
    fake_up(fake, "c");
    assert_int_equal(crash_loop(fake, "c", 50), 10);
    assert_int_equal(fake_advance_next(fake), 120000);
    assert_int_equal(fake->hub.snapshot.gave_up, 2);
}

/* As for a child in `backoff`: what the former instances did does not count against the new one. */
static void restart_and_replacement_of_a_running_child_count_anew(void **state)
{
    struct fake_hub *fake = *state;
    run_child(fake, "c", "");
    for (unsigned round = 0; round < 2; round++) {
        assert_int_equal(crash_loop(fake, "c", 10), 10);
        fake_up(fake, "c");
        if (round == 0)
            fake_restart(fake, "c");
        else
            fake_start_with(fake, "c", "tags=new",
                            (struct ph_start_options){.if_exists = PH_IF_EXISTS_REPLACE});
        fake_down(fake, "c", PH_EXIT_CODE, 0);
        fake_up(fake, "c");
    }
    assert_int_equal(crash_loop(fake, "c", 50), 10);
}

/* The time without an end counts from the restart, also if the child was not up for all of it. */
static void long_start_resets_the_back_off(void **state)
{
    struct fake_hub *fake = *state;
    run_child(fake, "c", "");
    crash_loop(fake, "c", 8);
    fake_advance(fake, 30000);
    fake_up(fake, "c");
    fake_advance(fake, 30000);
    assert_int_equal(crash_loop(fake, "c", 50), 10);
}

/* With a short `max_seconds` it would be restarted without any delay. */
static void start_that_fails_slowly_keeps_the_back_off(void **state)
{
    struct fake_hub *fake = *state;
    run_child(fake, "c", "max_seconds=1ms");
    fake_down(fake, "c", PH_EXIT_CODE, 3);
    fake_advance(fake, 5);
    fake_down(fake, "c", PH_EXIT_CODE, 3);
    assert_state(fake, "c", PH_STATE_BACKOFF);
}

/* Restarts before a stall are still forgotten when the child has run long enough after it. */
static void restarts_before_a_stall_are_forgotten_in_time(void **state)
{
    struct fake_hub *fake = *state;
    run_child(fake, "c", "max_restarts=2 max_seconds=10s");
    crash_once(fake, "c");
    fake_down(fake, "c", PH_EXIT_CODE, 3);
    fake->now_ms += 300000;
    fake_work(fake);
    fake_up(fake, "c");
    fake_advance(fake, 10000);
    crash_once(fake, "c");
    assert_state(fake, "c", PH_STATE_RUNNING);
}

#define RETRY_TEST(name) cmocka_unit_test_setup_teardown(name, fake_set_up, fake_tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        RETRY_TEST(configured_child_is_tried_again_after_a_minute),
        RETRY_TEST(given_up_child_is_tried_again),
        RETRY_TEST(restart_after_a_long_life_resets_the_delays),
        RETRY_TEST(request_ends_the_wait_for_the_next_try),
        RETRY_TEST(start_that_never_ran_is_tried_again),
        RETRY_TEST(try_ends_when_the_child_is_handed_on),
        RETRY_TEST(child_starts_again_if_the_keeper_has_missed_a_renewal),
        RETRY_TEST(stall_does_not_keep_a_failing_child_from_being_given_up),
        RETRY_TEST(wait_for_others_does_not_keep_a_failing_child_from_being_given_up),
        RETRY_TEST(child_whose_try_comes_up_is_given_up_again),
        RETRY_TEST(restart_and_replacement_of_a_running_child_count_anew),
        RETRY_TEST(long_start_resets_the_back_off),
        RETRY_TEST(start_that_fails_slowly_keeps_the_back_off),
        RETRY_TEST(restarts_before_a_stall_are_forgotten_in_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
