#include "engine/hub/past.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/hub/hub.h"
#include "tests/lib/fakehub.h"

static void run(struct fake_hub *fake, const char *ids, const char *spec)
{
    struct ph_op *op = fake_start(fake, ids, spec);
    fake_up_all(fake);
    assert_int_equal(fake_code(op), 0);
}

static void stop_child(struct fake_hub *fake, const char *id)
{
    struct ph_op *op = fake_stop(fake, id);
    fake_down(fake, id, PH_EXIT_CODE, 0);
    assert_int_equal(fake_code(op), 0);
}

/* The state in which the child is remembered; -1: it is not. */
static int past_state(struct fake_hub *fake, const char *id)
{
    const struct ph_child *child = ph_past_find(&fake->hub, id, strlen(id));
    return child ? (int)ph_child_state(child) : -1;
}

static struct ph_op *request(struct fake_hub *fake, enum ph_event_type type, const char *ids)
{
    struct ph_op *op;
    struct ph_event *event = fake_event(fake, type, &op);
    if (type == PH_EVENT_START)
        event->start.ids = fake_ids(ids);
    else
        event->target.ids = fake_ids(ids);
    fake_submit(fake, event);
    fake_work(fake);
    return op;
}

/* To everybody else it does not exist: it is not found, and not counted. */
static void stopped_child_is_remembered_and_does_not_exist(void **state)
{
    struct fake_hub *fake = *state;
    run(fake, "web", "");
    stop_child(fake, "web");
    assert_int_equal(past_state(fake, "web"), PH_CHILD_STOPPED);
    assert_null(fake_child(fake, "web"));
    assert_int_equal(fake->hub.snapshot.children, 0);
}

/* Whatever its exit code is: it had its turn. */
static void finished_job_is_remembered_as_done(void **state)
{
    struct fake_hub *fake = *state;
    run(fake, "job", "restart=temporary");
    fake_down(fake, "job", PH_EXIT_CODE, 3);
    assert_int_equal(past_state(fake, "job"), PH_CHILD_DONE);
}

/* What `exit_ok` lists is a normal end, and nothing else is: not even code 0. */
static void codes_and_signals_of_exit_ok_are_a_normal_end(void **state)
{
    struct fake_hub *fake = *state;
    run(fake, "a b", "restart=transient exit_ok=2,TERM backoff=0");
    fake_down(fake, "a", PH_EXIT_CODE, 15);
    fake_up(fake, "a");
    fake_down(fake, "a", PH_EXIT_CODE, 0);
    fake_up(fake, "a");
    assert_int_equal(past_state(fake, "a"), -1);
    fake_down(fake, "a", PH_EXIT_CODE, 2);
    assert_int_equal(past_state(fake, "a"), PH_CHILD_DONE);
    fake_down(fake, "b", PH_EXIT_SIGNAL, 15);
    assert_int_equal(past_state(fake, "b"), PH_CHILD_DONE);
}

/* The spec is that of its last start; what runs is left alone. */
static void start_without_a_spec_brings_it_back_as_it_was(void **state)
{
    struct fake_hub *fake = *state;
    run(fake, "web", "backoff=123");
    stop_child(fake, "web");
    struct ph_op *op = request(fake, PH_EVENT_START, "web");
    fake_up_all(fake);
    assert_int_equal(fake_code(op), 0);
    assert_int_equal(ph_child_spec_rcu(fake_child(fake, "web"))->backoff_ms, 123);
    assert_int_equal(past_state(fake, "web"), -1);
    assert_int_equal(fake_code(request(fake, PH_EVENT_START, "web")), 0); /* it runs: nothing */
    assert_int_equal(fake_code(request(fake, PH_EVENT_START, "unknown")), PH_ENOTFOUND);
}

/* Whoever restarts a service wants it to run. */
static void restart_brings_it_back_as_well(void **state)
{
    struct fake_hub *fake = *state;
    run(fake, "web", "");
    stop_child(fake, "web");
    struct ph_op *op = request(fake, PH_EVENT_RESTART, "web");
    fake_up_all(fake);
    assert_int_equal(fake_code(op), 0);
    assert_int_equal(fake_state(fake, "web"), PH_STATE_RUNNING);
}

/* What runs is not forgotten, and what is forgotten cannot come back. */
static void forgotten_child_cannot_start_again(void **state)
{
    struct fake_hub *fake = *state;
    run(fake, "web", "");
    assert_int_equal(fake_code(request(fake, PH_EVENT_FORGET, "web")), PH_EREFUSED);
    stop_child(fake, "web");
    assert_int_equal(fake_code(request(fake, PH_EVENT_FORGET, "web")), 0);
    assert_int_equal(fake_code(request(fake, PH_EVENT_START, "web")), PH_ENOTFOUND);
}

/* The oldest makes room. */
static void latest_ones_are_remembered(void **state)
{
    struct fake_hub *fake = *state;
    char id[16];
    for (unsigned i = 0; i <= fake->hub.options.remember; i++) {
        snprintf(id, sizeof id, "w-%u", i);
        run(fake, id, "");
        stop_child(fake, id);
    }
    assert_int_equal(fake->hub.past.count, 1000);
    assert_int_equal(past_state(fake, "w-0"), -1);
    assert_int_equal(past_state(fake, "w-1"), PH_CHILD_STOPPED);
}

static void set_options(struct fake_hub *fake, const char *said)
{
    struct ph_op *op;
    struct ph_event *event = fake_event(fake, PH_EVENT_OPTIONS, &op);
    event->options.said = ph_copy_text(said, strlen(said));
    fake_submit(fake, event);
    assert_int_equal(fake_code(op), 0);
}

/* A smaller number counts at once. */
static void number_of_remembered_ones_can_change(void **state)
{
    struct fake_hub *fake = *state;
    run(fake, "a b c d", "");
    stop_child(fake, "a");
    stop_child(fake, "b");
    stop_child(fake, "c");
    set_options(fake, "remember=2\n");
    assert_int_equal(past_state(fake, "a"), -1);
    stop_child(fake, "d");
    assert_int_equal(past_state(fake, "b"), -1);
    assert_int_equal(past_state(fake, "c"), PH_CHILD_STOPPED);
    set_options(fake, "remember=0\n");
    run(fake, "e", "");
    stop_child(fake, "e");
    assert_int_equal(past_state(fake, "d"), -1);
    assert_int_equal(past_state(fake, "e"), -1);
}

/* No step forgets more than a slice, also if a child ends meanwhile. */
static void many_are_forgotten_in_parts(void **state)
{
    struct fake_hub *fake = *state;
    const char *const ids[] = {"a", "b", "c", "d", "e", "f"};
    run(fake, "a b c d e f last", "");
    for (size_t i = 0; i < PH_COUNT_OF(ids); i++)
        stop_child(fake, ids[i]);
    fake->hub.slice_max = 2;
    set_options(fake, "remember=1\n");
    stop_child(fake, "last");
    assert_int_equal(fake->hub.past.count, 4);
    fake_advance(fake, 2);
    assert_int_equal(fake->hub.past.count, 1);
    assert_int_equal(past_state(fake, "last"), PH_CHILD_STOPPED);
}

/* Else a node would start again what somebody has stopped. */
static void children_of_a_configuration_do_not_count(void **state)
{
    struct fake_hub *fake = *state;
    const struct ph_start_options line = {.if_exists = PH_IF_EXISTS_KEEP};
    fake->hub.options.remember = 1;
    run(fake, "old", "");
    run(fake, "web api", "configured=yes");
    stop_child(fake, "old");
    (void)fake_start_with(fake, "old", "configured=yes tags=a", line); /* it stays stopped */
    stop_child(fake, "web");
    stop_child(fake, "api");
    run(fake, "a b", "");
    stop_child(fake, "a");
    stop_child(fake, "b");
    assert_int_equal(past_state(fake, "old"), PH_CHILD_STOPPED);
    assert_int_equal(past_state(fake, "web"), PH_CHILD_STOPPED);
    assert_int_equal(past_state(fake, "a"), -1);
    assert_int_equal(past_state(fake, "b"), PH_CHILD_STOPPED);
    assert_int_equal(fake_code(request(fake, PH_EVENT_FORGET, "web api old")), 0);
    assert_int_equal(past_state(fake, "old"), -1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
#define PAST_TEST(name) cmocka_unit_test_setup_teardown(name, fake_set_up, fake_tear_down)
        PAST_TEST(stopped_child_is_remembered_and_does_not_exist),
        PAST_TEST(finished_job_is_remembered_as_done),
        PAST_TEST(codes_and_signals_of_exit_ok_are_a_normal_end),
        PAST_TEST(start_without_a_spec_brings_it_back_as_it_was),
        PAST_TEST(restart_brings_it_back_as_well),
        PAST_TEST(forgotten_child_cannot_start_again),
        PAST_TEST(latest_ones_are_remembered),
        PAST_TEST(number_of_remembered_ones_can_change),
        PAST_TEST(many_are_forgotten_in_parts),
        PAST_TEST(children_of_a_configuration_do_not_count),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
