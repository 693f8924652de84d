/* The order in which children start and stop (`after=`). */
#include "engine/hub/after.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/base.h"
#include "engine/base/op.h"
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

/* The child waits for that reason. */
static void assert_waits(struct fake_hub *fake, const char *id, const char *why)
{
    const struct ph_exit *exit = ph_child_exit_rcu(fake_child(fake, id));
    assert_state(fake, id, PH_STATE_BACKOFF);
    assert_true(exit->waits);
    assert_string_equal(exit->text, why);
}

static struct ph_status status_of(struct fake_hub *fake)
{
    struct ph_status status;
    ph_hub_snapshot(&fake->hub, &status);
    return status;
}

/* ---- Starts ---------------------------------------------------------------------------------- */

/* A child starts when its dependencies run. Neither its request nor `settled` waits for that. */
static void child_starts_when_what_it_needs_runs(void **state)
{
    struct fake_hub *fake = *state;
    fake_start(fake, "db", "");
    fake_start(fake, "cache", "");
    struct ph_op *op = fake_start(fake, "app", "after=db,cache");
    assert_int_equal(fake_code(op), 0);
    assert_waits(fake, "app", "waits for db, cache");
    fake_up(fake, "cache");
    assert_true(status_of(fake).settled == false); /* db starts */
    fake_advance(fake, 100);
    assert_waits(fake, "app", "waits for db");
    fake_up(fake, "db");
    assert_true(status_of(fake).settled);
    fake_advance(fake, 20);
    assert_state(fake, "app", PH_STATE_STARTING);
    assert_int_equal(fake_count_calls(fake, FAKE_START, "app"), 1);
    fake_up(fake, "app");
    assert_state(fake, "app", PH_STATE_RUNNING);
    assert_int_equal(ph_hub_next_deadline(&fake->hub), PH_NEVER);
}

/* A dependency that was never started, or was stopped, does not block. */
static void unwanted_id_holds_nothing_up(void **state)
{
    struct fake_hub *fake = *state;
    run_child(fake, "app", "after=db");
    fake_start(fake, "queue", "");
    fake_start(fake, "worker", "after=queue");
    assert_waits(fake, "worker", "waits for queue");
    fake_stop(fake, "queue");
    fake_down(fake, "queue", PH_EXIT_SIGNAL, 15);
    fake_advance(fake, 20);
    assert_state(fake, "worker", PH_STATE_STARTING);
}

/* A failed dependency blocks until it runs again. Children that run already are not stopped. */
static void failed_one_is_waited_for(void **state)
{
    struct fake_hub *fake = *state;
    run_child(fake, "db", "max_restarts=0");
    run_child(fake, "app", "after=db backoff=0");
    fake_down(fake, "db", PH_EXIT_CODE, 1);
    fake_advance(fake, 5000);
    assert_state(fake, "app", PH_STATE_RUNNING);
    fake_down(fake, "app", PH_EXIT_CODE, 1);
    assert_waits(fake, "app", "waits for db (failed)");
    fake_restart(fake, "db");
    fake_up(fake, "db");
    fake_advance(fake, 20);
    assert_state(fake, "app", PH_STATE_STARTING);
}

/* A job that has failed blocks until it has run again. One that runs or has succeeded does not. */
static void job_has_to_end_well(void **state)
{
    struct fake_hub *fake = *state;
    run_child(fake, "migrate", "restart=temporary");
    fake_start(fake, "app", "after=migrate");
    fake_advance(fake, 20);
    assert_state(fake, "app", PH_STATE_STARTING); /* a running job does not block */
    run_child(fake, "job", "restart=temporary");
    fake_down(fake, "job", PH_EXIT_CODE, 1);
    fake_start(fake, "web", "after=job");
    assert_waits(fake, "web", "waits for job (failed)");
    run_child(fake, "job", "restart=temporary");
    fake_down(fake, "job", PH_EXIT_CODE, 0);
    fake_advance(fake, 20);
    assert_state(fake, "web", PH_STATE_STARTING);
}

/* Only the latest end of an id counts. */
static void stop_ends_the_failure_of_a_job(void **state)
{
    struct fake_hub *fake = *state;
    run_child(fake, "job", "restart=temporary");
    fake_down(fake, "job", PH_EXIT_CODE, 1);
    run_child(fake, "job", "restart=temporary");
    fake_stop(fake, "job");
    fake_down(fake, "job", PH_EXIT_CODE, 0);
    fake_start(fake, "web", "after=job");
    assert_state(fake, "web", PH_STATE_STARTING);
}

/* Failures that have ended take no room from one that lasts. */
static void failure_outlasts_those_of_another_job(void **state)
{
    struct fake_hub *fake = *state;
    run_child(fake, "setup", "restart=temporary");
    fake_down(fake, "setup", PH_EXIT_CODE, 1);
    for (int run = 0; run < 4 * PH_FAILED_JOBS; run++) {
        run_child(fake, "other", "restart=temporary");
        fake_down(fake, "other", PH_EXIT_CODE, run % 2);
    }
    fake_start(fake, "app", "after=setup");
    assert_waits(fake, "app", "waits for setup (failed)");
}

/* A child that goes on waiting after its turn of restart.rate has left that queue. */
static void waiting_child_keeps_no_unused_turns_alive(void **state)
{
    (void)state;
    struct fake_hub *fake = fake_create("restart.rate=1", 7);
    run_child(fake, "db", "max_restarts=0");
    run_child(fake, "app", "after=db backoff=0");
    run_child(fake, "web", "backoff=0");
    fake_down(fake, "db", PH_EXIT_CODE, 1);
    fake_down(fake, "web", PH_EXIT_CODE, 1);
    fake_up(fake, "web");
    fake_down(fake, "app", PH_EXIT_CODE, 1);
    fake_advance(fake, 1500);
    for (unsigned round = 0; round < 5; round++) {
        run_child(fake, "bad", "backoff=0");
        fake_down(fake, "bad", PH_EXIT_CODE, 1);
        fake_stop(fake, "bad");
    }
    fake_advance(fake, 1000);
    fake_down(fake, "web", PH_EXIT_CODE, 1);
    assert_state(fake, "web", PH_STATE_STARTING);
    fake_destroy(fake);
}

/* A child whose start was accepted, and fails later, becomes `failed`. It is not removed, because
 * no request would hear of that. */
static void accepted_child_is_not_forgotten(void **state)
{
    struct fake_hub *fake = *state;
    fake_start(fake, "db", "");
    fake_start(fake, "app", "after=db max_restarts=0");
    fake_up(fake, "db");
    fake_advance(fake, 20);
    fake_down(fake, "app", PH_EXIT_EXEC, 2);
    assert_state(fake, "app", PH_STATE_FAILED);
}

/* A waiting child can be stopped at once, and waits again after a restart. */
static void requests_reach_one_that_waits(void **state)
{
    struct fake_hub *fake = *state;
    fake_start(fake, "db", "");
    fake_start(fake, "app", "after=db");
    assert_int_equal(fake_code(fake_restart(fake, "app")), 0);
    assert_waits(fake, "app", "waits for db");
    assert_int_equal(fake_code(fake_stop(fake, "app")), 0);
    assert_int_equal(fake_state(fake, "app"), -1);
    fake_up(fake, "db");
    fake_advance(fake, 5000);
    assert_int_equal(fake_count_calls(fake, FAKE_START, "app"), 0);
}

/* Thousands of children may wait for one: all of them are started, in several steps. */
static void many_wait_for_one(void **state)
{
    struct fake_hub *fake = *state;
    fake_start(fake, "db", "");
    assert_int_equal(fake_code(fake_start(fake, "app-[1..3000]", "after=db")), 0);
    assert_int_equal(fake->hub.snapshot.by_state[PH_STATE_BACKOFF], 3000);
    fake_up(fake, "db");
    fake_advance(fake, 30);
    fake_up_all(fake);
    assert_int_equal(fake->hub.snapshot.by_state[PH_STATE_RUNNING], 3001);
}

/* Among many that wait, a change concerns only those that wait for that child. */
static void other_changes_check_no_waiting_child(void **state)
{
    struct fake_hub *fake = *state;
    fake_start(fake, "db cache", "");
    fake_start(fake, "app-[1..3000]", "after=db,cache");
    fake_advance(fake, 1500);
    run_child(fake, "other", "");
    assert_true(cds_list_empty(&fake->hub.after.due));
    fake_up(fake, "db");
    fake_advance(fake, 30);
    assert_waits(fake, "app-3000", "waits for cache");
    fake_up(fake, "cache");
    fake_advance(fake, 30);
    assert_int_equal(fake->hub.after.waiting, 0);
}

static void wait_each_for_another(struct fake_hub *fake, unsigned count)
{
    char id[32], spec[32];
    snprintf(id, sizeof id, "db-[1..%u]", count);
    fake_start(fake, id, "");
    for (unsigned i = 1; i <= count; i++) {
        snprintf(id, sizeof id, "app-%u", i);
        snprintf(spec, sizeof spec, "after=db-%u,cache", i);
        fake_start(fake, id, spec);
    }
}

/* That also holds if thousands of different ids are waited for. */
static void other_changes_check_none_that_waits_for_another(void **state)
{
    struct fake_hub *fake = *state;
    wait_each_for_another(fake, 3000);
    fake_advance(fake, 1500);
    for (unsigned i = 0; i < 100; i++) {
        char id[16];
        snprintf(id, sizeof id, "other-%u", i);
        run_child(fake, id, "");
        assert_true(cds_list_empty(&fake->hub.after.due));
    }
    fake_up(fake, "db-2999");
    fake_advance(fake, 30);
    assert_state(fake, "app-2999", PH_STATE_STARTING);
    assert_int_equal(fake->hub.after.waiting, 2999);
}

/* A round reaches the list of each id, and frees those whose children have been stopped. */
static void round_passes_all_awaited_ids(void **state)
{
    struct fake_hub *fake = *state;
    fake_start(fake, "cache", "");
    wait_each_for_another(fake, 2000);
    fake_up(fake, "cache");
    fake_advance(fake, 1100);
    assert_waits(fake, "app-1000", "waits for db-1000");
    assert_waits(fake, "app-2000", "waits for db-2000");
    assert_int_equal(fake_code(fake_stop(fake, "app-[1..2000]")), 0);
    assert_non_null(fake->hub.after.awaited);
    fake_advance(fake, 1100);
    assert_null(fake->hub.after.awaited);
}

/* The rounds go on while other children change all the time. */
static void reasons_of_many_follow_in_a_round(void **state)
{
    struct fake_hub *fake = *state;
    fake_start(fake, "db cache", "");
    fake_start(fake, "app-[1..3000]", "after=db,cache");
    fake_up(fake, "cache");
    for (unsigned i = 0; i < 11; i++) {
        char id[16];
        snprintf(id, sizeof id, "other-%u", i);
        run_child(fake, id, "");
        fake_advance(fake, 100);
    }
    assert_waits(fake, "app-3000", "waits for db");
}

/* They do not have to wait for the next round. */
static void forgotten_job_frees_many_at_once(void **state)
{
    struct fake_hub *fake = *state;
    struct ph_op *op;
    run_child(fake, "job", "restart=temporary");
    fake_down(fake, "job", PH_EXIT_CODE, 1);
    fake_start(fake, "app-[1..300]", "after=job");
    assert_int_equal(fake->hub.after.waiting, 300);
    struct ph_event *event = fake_event(fake, PH_EVENT_FORGET, &op);
    event->target.ids = fake_ids("job");
    fake_submit(fake, event);
    fake_work(fake);
    fake_advance(fake, 30);
    assert_int_equal(fake_code(op), 0);
    assert_int_equal(fake->hub.after.waiting, 0);
}

/* A step looks up a bounded number of dependencies, however many each child has. */
static void long_lists_are_checked_in_slices(void **state)
{
    struct fake_hub *fake = *state;
    struct ph_text spec = PH_TEXT_INIT;
    ph_text_put(&spec, "after=db");
    for (unsigned i = 1; i < 100; i++)
        ph_text_printf(&spec, ",d-%u", i);
    fake_start(fake, "db", "");
    fake_start(fake, "app-[1..100]", spec.data);
    fake_up(fake, "db");
    for (unsigned ms = 0; ms < 30 && fake_count_calls(fake, FAKE_START, NULL) == 1; ms++)
        fake_advance(fake, 1);
    assert_int_equal(fake_count_calls(fake, FAKE_START, NULL), 1 + 10);
    fake_advance(fake, 10);
    assert_int_equal(fake_count_calls(fake, FAKE_START, NULL), 1 + 100);
    ph_text_fini(&spec);
}

/* ---- Circles --------------------------------------------------------------------------------- */

static void assert_circle(struct ph_op *op, const char *path)
{
    char text[200];
    snprintf(text, sizeof text, "after: a circle, each waits for the next: %s", path);
    assert_int_equal(fake_code(op), PH_EREFUSED);
    assert_string_equal(ph_op_result(op)->text, text);
}

/* A circle of dependencies is refused with its path, and nothing is started. */
static void circle_is_refused_with_its_path(void **state)
{
    struct fake_hub *fake = *state;
    assert_circle(fake_start(fake, "a", "after=a"), "a -> a");
    fake_start(fake, "a", "after=x,b");
    fake_start(fake, "b", "after=y,c");
    assert_circle(fake_start(fake, "d c", "after=z,a"), "c -> a -> b -> c");
    assert_int_equal(fake_state(fake, "c"), -1);
    assert_int_equal(fake_code(fake_start(fake, "d", "after=a,b")), 0);
}

/* A replacement counts before it is complete: behind a lock, and while the former instance ends. */
static void circle_is_refused_among_replacements(void **state)
{
    struct fake_hub *fake = *state;
    const struct ph_start_options replace = {.if_exists = PH_IF_EXISTS_REPLACE};
    run_child(fake, "a", "");
    run_child(fake, "b", "");
    fake_lock(fake, "deploy", 50, 60000);
    fake_start_with(fake, "a", "after=b", replace);
    struct ph_op *op = fake_start_with(fake, "b", "after=a", replace);
    fake_unlock(fake, "deploy");
    assert_circle(op, "b -> a -> b");
    assert_state(fake, "a", PH_STATE_STOPPING);
    assert_circle(fake_start_with(fake, "b", "after=a", replace), "b -> a -> b");
    assert_state(fake, "b", PH_STATE_RUNNING);
    fake_stop(fake, "a");
    fake_start_with(fake, "b", "after=a", replace);
    assert_state(fake, "b", PH_STATE_STOPPING);
}

/* Among many ids, and behind a long chain, the shortest circle is named. */
static void circle_is_found_among_many(void **state)
{
    struct fake_hub *fake = *state;
    char id[16], spec[32];
    for (unsigned i = 1; i < 900; i++) {
        snprintf(id, sizeof id, "d-%u", i);
        snprintf(spec, sizeof spec, "after=d-%u,w-%u", i + 1, 2000 - i);
        fake_start(fake, id, spec);
    }
    assert_circle(fake_start(fake, "w-[1..1998]", "after=d-1"), "w-1998 -> d-1 -> d-2 -> w-1998");
    assert_int_equal(fake_code(fake_start(fake, "w-[1..1100]", "after=d-1")), 0);
}

/* ---- Stops ----------------------------------------------------------------------------------- */

static size_t stops(struct fake_hub *fake)
{
    return fake_count_calls(fake, FAKE_STOP, NULL);
}

static void end_child(struct fake_hub *fake, const char *id, size_t stopped_before)
{
    assert_int_equal(stops(fake), stopped_before);
    assert_int_equal(fake_count_calls(fake, FAKE_STOP, id), 1);
    fake_down(fake, id, PH_EXIT_SIGNAL, 15);
}

static void run_chain(struct fake_hub *fake)
{
    run_child(fake, "db", "");
    run_child(fake, "other", "");
    run_child(fake, "app", "after=db");
    run_child(fake, "web", "after=app,db");
}

/* One command stops each child before its dependencies, and unrelated children at once. */
static void who_needs_is_stopped_first(void **state)
{
    struct fake_hub *fake = *state;
    run_chain(fake);
    struct ph_op *op = fake_stop(fake, "db other app web");
    end_child(fake, "other", 2);
    end_child(fake, "web", 2);
    end_child(fake, "app", 3);
    assert_int_equal(fake_code(op), 1);
    end_child(fake, "db", 4);
    assert_int_equal(fake_code(op), 0);
}

/* The shutdown of a hub keeps this order. A stop of `db` alone does not stop other children. */
static void end_of_the_hub_keeps_the_order(void **state)
{
    struct fake_hub *fake = *state;
    run_chain(fake);
    fake_stop(fake, "db");
    end_child(fake, "db", 1);
    assert_state(fake, "app", PH_STATE_RUNNING);
    run_child(fake, "db", "");
    fake_shutdown(fake);
    end_child(fake, "other", 3);
    end_child(fake, "web", 3);
    end_child(fake, "app", 4);
    assert_int_equal(stops(fake), 5);
    fake_down(fake, "db", PH_EXIT_SIGNAL, 15);
}

/* ---- Restarts in turn ------------------------------------------------------------------------ */

static struct ph_op *restart_in_turn(struct fake_hub *fake, const char *ids, int at_a_time)
{
    struct ph_op *op;
    struct ph_event *event = fake_event(fake, PH_EVENT_RESTART, &op);
    event->target.ids = fake_ids(ids);
    event->target.at_a_time = at_a_time;
    fake_submit(fake, event);
    fake_work(fake);
    return op;
}

static void renew(struct fake_hub *fake, const char *id)
{
    fake_down(fake, id, PH_EXIT_SIGNAL, 15);
    fake_up(fake, id);
}

/* `at_a_time` children are restarted at once; the next one when one of them is up. */
static void restart_in_turn_waits_for_the_former(void **state)
{
    struct fake_hub *fake = *state;
    fake_start(fake, "w-[1..5]", "");
    fake_up_all(fake);
    struct ph_op *op = restart_in_turn(fake, "w-[1..5]", 2);
    assert_int_equal(stops(fake), 2);
    fake_down(fake, "w-2", PH_EXIT_SIGNAL, 15);
    assert_int_equal(stops(fake), 2);
    fake_up(fake, "w-2");
    assert_int_equal(stops(fake), 3);
    assert_state(fake, "w-4", PH_STATE_RUNNING);
    renew(fake, "w-1");
    renew(fake, "w-3");
    renew(fake, "w-4");
    assert_int_equal(fake_code(op), 1);
    renew(fake, "w-5");
    assert_int_equal(fake_code(op), 0);
    assert_int_equal(ph_op_result(op)->changed, 5);
}

/* A restart in turn ends at the first child that does not start. */
static void restart_in_turn_ends_with_a_failure(void **state)
{
    struct fake_hub *fake = *state;
    fake_start(fake, "w-[1..4]", "max_restarts=0");
    fake_up_all(fake);
    struct ph_op *op = restart_in_turn(fake, "w-[1..4]", 1);
    renew(fake, "w-1");
    fake_down(fake, "w-2", PH_EXIT_SIGNAL, 15);
    fake_down(fake, "w-2", PH_EXIT_CODE, 3);
    assert_int_equal(fake_code(op), PH_EPARTIAL);
    assert_int_equal(ph_op_result(op)->failed, 1);
    assert_string_equal(ph_op_result(op)->failures[0].text,
                        "exited with code 3; not restarted after that: 2");
    assert_int_equal(stops(fake), 2);
    assert_state(fake, "w-3", PH_STATE_RUNNING);
}

/* A restart in turn also ends at a child that must wait, so only one instance is lost. */
static void restart_in_turn_does_not_pass_one_that_waits(void **state)
{
    struct fake_hub *fake = *state;
    run_child(fake, "db", "max_restarts=0");
    fake_start(fake, "app-[1..2]", "after=db");
    fake_up_all(fake);
    fake_down(fake, "db", PH_EXIT_CODE, 1);
    struct ph_op *op = restart_in_turn(fake, "app-[1..2]", 1);
    fake_down(fake, "app-1", PH_EXIT_SIGNAL, 15);
    assert_int_equal(fake_code(op), PH_EREFUSED);
    assert_string_equal(ph_op_result(op)->failures[0].text,
                        "waits for db (failed); not restarted after that: 1");
    assert_state(fake, "app-2", PH_STATE_RUNNING);
}

#define AFTER_TEST(name) cmocka_unit_test_setup_teardown(name, fake_set_up, fake_tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        AFTER_TEST(child_starts_when_what_it_needs_runs),
        AFTER_TEST(unwanted_id_holds_nothing_up),
        AFTER_TEST(failed_one_is_waited_for),
        AFTER_TEST(job_has_to_end_well),
        AFTER_TEST(stop_ends_the_failure_of_a_job),
        AFTER_TEST(accepted_child_is_not_forgotten),
        AFTER_TEST(requests_reach_one_that_waits),
        AFTER_TEST(many_wait_for_one),
        AFTER_TEST(other_changes_check_no_waiting_child),
        AFTER_TEST(other_changes_check_none_that_waits_for_another),
        AFTER_TEST(round_passes_all_awaited_ids),
        AFTER_TEST(reasons_of_many_follow_in_a_round),
        AFTER_TEST(forgotten_job_frees_many_at_once),
        AFTER_TEST(long_lists_are_checked_in_slices),
        AFTER_TEST(circle_is_refused_with_its_path),
        AFTER_TEST(circle_is_refused_among_replacements),
        AFTER_TEST(circle_is_found_among_many),
        AFTER_TEST(who_needs_is_stopped_first),
        AFTER_TEST(end_of_the_hub_keeps_the_order),
        AFTER_TEST(failure_outlasts_those_of_another_job),
        cmocka_unit_test(waiting_child_keeps_no_unused_turns_alive),
        AFTER_TEST(restart_in_turn_waits_for_the_former),
        AFTER_TEST(restart_in_turn_ends_with_a_failure),
        AFTER_TEST(restart_in_turn_does_not_pass_one_that_waits),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
