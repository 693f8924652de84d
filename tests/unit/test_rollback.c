/* on_failure=rollback on a hub without links. */
#include "tests/lib/fakehub.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

/* A roll-back stops what this call started, and nothing else. */
static void rollback_stops_exactly_what_the_call_started(void **state)
{
    struct fake_hub *fake = *state;
    fake_run_child(fake, "old", "");
    struct ph_op *op =
        fake_start_with(fake, "old a b bad", "", (struct ph_start_options){.rollback = true});
    fake_up(fake, "a");
    fake_down(fake, "bad", PH_EXIT_EXEC, 2);
    assert_int_equal(fake_code(op), 1);
    fake_up(fake, "b");
    fake_assert_state(fake, "a", PH_STATE_STOPPING);
    fake_assert_state(fake, "b", PH_STATE_STOPPING);
    fake_down(fake, "a", PH_EXIT_CODE, 0);
    assert_int_equal(fake_code(op), 1);
    fake_down(fake, "b", PH_EXIT_CODE, 0);
    assert_int_equal(fake_code(op), PH_EPARTIAL);
    assert_true(ph_op_result(op)->rolled_back);
    fake_assert_state(fake, "old", PH_STATE_RUNNING);
    assert_int_equal(fake->hub.snapshot.children, 1);
}

/* Also a child of the call that failed but would be restarted is stopped by the
 * roll-back. */
static void rollback_stops_a_failed_child_that_would_start_again(void **state)
{
    struct fake_hub *fake = *state;
    struct ph_op *op =
        fake_start_with(fake, "a bad", "", (struct ph_start_options){.rollback = true});
    fake_up(fake, "a");
    fake_down(fake, "bad", PH_EXIT_CODE, 1);
    fake_down(fake, "a", PH_EXIT_CODE, 0);
    fake_assert_state(fake, "bad", PH_STATE_STOPPING);
    fake_down(fake, "bad", PH_EXIT_CODE, 0);
    assert_int_equal(fake_code(op), PH_EPARTIAL);
    assert_int_equal(fake->hub.snapshot.children, 0);
}

/* Also if it is the replaced child itself that fails. */
static void rollback_gives_a_replaced_child_its_spec_again(void **state)
{
    struct fake_hub *fake = *state;
    const struct ph_start_options options = {.if_exists = PH_IF_EXISTS_REPLACE, .rollback = true};
    fake_run_child(fake, "old", "args=1");
    struct ph_op *op = fake_start_with(fake, "old", "args=2", options);
    fake_down(fake, "old", PH_EXIT_CODE, 0);
    fake_down(fake, "old", PH_EXIT_EXEC, 2);
    fake_assert_state(fake, "old", PH_STATE_STOPPING);
    fake_down(fake, "old", PH_EXIT_CODE, 0);
    assert_int_equal(fake_code(op), 1);
    fake_up(fake, "old");
    assert_true(fake_code(op) < 0 && ph_op_result(op)->rolled_back);
    fake_assert_state(fake, "old", PH_STATE_RUNNING);
    assert_string_equal(ph_child_spec_rcu(fake_child(fake, "old"))->args, "1");
}

/* A child that the call was refused for is none of its business. */
static void rollback_leaves_refused_children_alone(void **state)
{
    struct fake_hub *fake = *state;
    fake_run_child(fake, "other", "args=1");
    struct ph_op *op =
        fake_start_with(fake, "a other", "args=2", (struct ph_start_options){.rollback = true});
    fake_up(fake, "a");
    fake_down(fake, "a", PH_EXIT_CODE, 0);
    assert_int_equal(fake_code(op), PH_EPARTIAL);
    fake_assert_state(fake, "other", PH_STATE_RUNNING);
    fake_assert_gone(fake, "a");
}

static void assert_remembered(const struct ph_hub *hub, const char *id, enum ph_child_past past,
                              const char *args)
{
    const struct ph_child *child = ph_past_find(hub, id, strlen(id));
    assert_non_null(child);
    assert_int_equal(ph_child_state(child), past);
    assert_string_equal(ph_child_spec_rcu(child)->args, args);
}

/* Children that were stopped or had ended are remembered as before, also if their new instance
 * never ran. */
static void rollback_remembers_a_stopped_child_as_it_was(void **state)
{
    struct fake_hub *fake = *state;
    fake_run_child(fake, "old", "args=1");
    fake_stop(fake, "old");
    fake_down(fake, "old", PH_EXIT_CODE, 0);
    fake_run_child(fake, "job", "args=1 restart=temporary");
    fake_down(fake, "job", PH_EXIT_CODE, 3);
    struct ph_op *op =
        fake_start_with(fake, "old job", "args=2", (struct ph_start_options){.rollback = true});
    fake_up(fake, "old");
    fake_down(fake, "job", PH_EXIT_EXEC, 2);
    fake_down(fake, "old", PH_EXIT_CODE, 0);
    assert_int_equal(fake_code(op), PH_EPARTIAL);
    assert_remembered(&fake->hub, "old", PH_CHILD_STOPPED, "1");
    assert_remembered(&fake->hub, "job", PH_CHILD_DONE, "1");
    assert_int_equal(ph_child_exit_rcu(ph_past_find(&fake->hub, "job", 3))->value, 3);
}

static const struct ph_start_options deploy = {.if_exists = PH_IF_EXISTS_REPLACE, .rollback = true};
static const char deployed[] = "args=2 restart=temporary";

/* Replaces `old`, which is left starting. The request stays open until `bad` fails. */
static struct ph_op *begin_deploy(struct fake_hub *fake, const char *ids)
{
    fake_run_child(fake, "old", "args=1");
    struct ph_op *op = fake_start_with(fake, ids, deployed, deploy);
    fake_down(fake, "old", PH_EXIT_CODE, 0);
    return op;
}

static void assert_restores_old(struct fake_hub *fake, struct ph_op *op)
{
    fake_up(fake, "old");
    assert_true(fake_code(op) < 0 && ph_op_result(op)->rolled_back);
    assert_string_equal(ph_child_spec_rcu(fake_child(fake, "old"))->args, "1");
}

/* A start that asks for the same again has replaced nothing. */
static void rollback_outlasts_a_repetition(void **state)
{
    struct fake_hub *fake = *state;
    struct ph_op *op = begin_deploy(fake, "old new bad");
    fake_up(fake, "old");
    fake_up(fake, "new");
    assert_int_equal(fake_code(fake_start_with(fake, "old new bad", deployed, deploy)), 0);
    fake_down(fake, "bad", PH_EXIT_EXEC, 2);
    fake_assert_state(fake, "new", PH_STATE_STOPPING);
    fake_down(fake, "new", PH_EXIT_CODE, 0);
    fake_assert_state(fake, "old", PH_STATE_STOPPING);
    fake_down(fake, "old", PH_EXIT_CODE, 0);
    assert_restores_old(fake, op);
}

/* The repetition begins `old` anew and takes that back, which is nobody's wish to stop it. */
static void rollback_outlasts_that_of_a_repetition(void **state)
{
    struct fake_hub *fake = *state;
    struct ph_op *op = begin_deploy(fake, "old bad");
    fake_down(fake, "old", PH_EXIT_CODE, 1);
    struct ph_op *again = fake_start_with(fake, "old bad", deployed, deploy);
    fake_down(fake, "old", PH_EXIT_CODE, 1);
    assert_int_equal(fake_code(again), PH_EPARTIAL);
    fake_down(fake, "bad", PH_EXIT_EXEC, 2);
    assert_restores_old(fake, op);
}

/* A stop holds, also if somebody has tried another program since. */
static void rollback_does_not_start_what_was_stopped(void **state)
{
    struct fake_hub *fake = *state;
    struct ph_op *op = begin_deploy(fake, "old bad");
    fake_up(fake, "old");
    fake_stop(fake, "old");
    fake_down(fake, "old", PH_EXIT_CODE, 0);
    fake_start_with(fake, "old", "args=3", deploy);
    fake_down(fake, "old", PH_EXIT_EXEC, 2);
    fake_down(fake, "bad", PH_EXIT_EXEC, 2);
    assert_true(fake_code(op) < 0);
    assert_null(fake_child(fake, "old"));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, fake_set_up, fake_tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(rollback_stops_exactly_what_the_call_started),
        TEST(rollback_stops_a_failed_child_that_would_start_again),
        TEST(rollback_gives_a_replaced_child_its_spec_again),
        TEST(rollback_leaves_refused_children_alone),
        TEST(rollback_remembers_a_stopped_child_as_it_was),
        TEST(rollback_outlasts_a_repetition),
        TEST(rollback_outlasts_that_of_a_repetition),
        TEST(rollback_does_not_start_what_was_stopped),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
