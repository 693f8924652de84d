#include "engine/node/configured.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/op.h"
#include "engine/hub/hub.h"
#include "tests/lib/fakehub.h"

static struct ph_start_options line_options(const char *applied, bool force)
{
    struct ph_start_options options = {.if_exists = PH_IF_EXISTS_KEEP, .force = force};
    struct ph_spec *spec = applied ? fake_spec(applied) : NULL;
    options.applied = spec ? ph_spec_hash(spec) : 0;
    ph_spec_put(spec);
    return options;
}

/* Applies a line, which the node had as `before` in its last run. */
static void apply(struct fake_hub *fake, const char *id, const char *line, const char *before,
                  bool force)
{
    (void)fake_start_with(fake, id, line, line_options(before, force));
    fake_up_all(fake);
}

/* What people are told about the line. */
static enum ph_line judge(struct fake_hub *fake, const char *id, const char *line,
                          const char *before, bool force)
{
    struct ph_op *op;
    struct ph_event *event = fake_event(fake, PH_EVENT_JUDGE, &op);
    event->start.ids = fake_ids(id);
    event->start.spec = fake_spec(line);
    event->start.options = line_options(before, force);
    fake_submit(fake, event);
    assert_int_equal(fake_code(op), 0);
    assert_int_equal(ph_op_result(op)->reply_length, 1);
    return (enum ph_line)(ph_op_result(op)->reply[0] - '0');
}

/* The rows of `diff`, and that a look starts nothing. */
static void line_is_compared_with_what_holds(void **state)
{
    struct fake_hub *fake = *state;
    assert_int_equal(judge(fake, "web", "args=1", NULL, false), PH_LINE_START);
    assert_null(fake_child(fake, "web"));
    apply(fake, "web", "args=1", NULL, false);
    assert_int_equal(judge(fake, "web", "args=1", "args=1", false), PH_LINE_SAME);
    assert_int_equal(judge(fake, "web", "args=1 tags=a", "args=1", false), PH_LINE_UPDATE);
    assert_int_equal(judge(fake, "web", "args=2", "args=1", false), PH_LINE_CHANGE);
}

/* People do not call a child new that somebody has stopped. */
static void stopped_child_is_not_new(void **state)
{
    struct fake_hub *fake = *state;
    apply(fake, "web", "args=1", NULL, false);
    (void)fake_stop(fake, "web");
    fake_down(fake, "web", PH_EXIT_CODE, 0);
    assert_int_equal(judge(fake, "web", "args=1", "args=1", false), PH_LINE_SAME);
    assert_int_equal(judge(fake, "web", "args=2", "args=1", false), PH_LINE_CHANGE);
}

/* A line that the hub has replaced is old news for a node that comes with it, unless it is forced.
 */
static void force_applies_an_old_line(void **state)
{
    struct fake_hub *fake = *state;
    apply(fake, "web", "args=1", NULL, false);
    apply(fake, "web", "args=2", "args=1", false);
    fake_down(fake, "web", PH_EXIT_CODE, 0);
    fake_up_all(fake);
    assert_int_equal(judge(fake, "web", "args=1", "args=1", false), PH_LINE_OLD);
    apply(fake, "web", "args=1", "args=1", false);
    assert_string_equal(ph_child_spec_rcu(fake_child(fake, "web"))->args, "2");
    assert_int_equal(judge(fake, "web", "args=1", "args=1", true), PH_LINE_CHANGE);
    apply(fake, "web", "args=1", "args=1", true);
    fake_down(fake, "web", PH_EXIT_CODE, 0);
    fake_up_all(fake);
    assert_string_equal(ph_child_spec_rcu(fake_child(fake, "web"))->args, "1");
}

/* The first instance is slow to end, and the file is edited once more meanwhile. */
static void last_line_counts_during_a_restart(void **state)
{
    struct fake_hub *fake = *state;
    const char *const lines[] = {"args=1", "args=1 tags=a", "args=2 tags=a", "args=3"};
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) {
        const char id[] = {(char)('a' + i), '\0'};
        apply(fake, id, "args=1", NULL, false);
        apply(fake, id, "args=2", "args=1", false);
        assert_int_equal(fake_state(fake, id), PH_STATE_STOPPING);
        struct ph_spec *first = fake_spec("args=1");
        assert_false(ph_line_holds(&fake->hub, id, 1, first));
        ph_spec_put(first);
        apply(fake, id, lines[i], "args=2", false);
        fake_down(fake, id, PH_EXIT_CODE, 0);
        fake_up(fake, id);
        assert_int_equal(fake_count_calls(fake, FAKE_START, id), 2);
        assert_int_equal(judge(fake, id, lines[i], lines[i], false), PH_LINE_SAME);
    }
}

/* An hour's wait does not outlast the line that has asked for it. */
static void new_delays_reach_a_child_that_waits(void **state)
{
    struct fake_hub *fake = *state;
    apply(fake, "slow", "backoff=1h backoff_max=1h", NULL, false);
    apply(fake, "never", "max_restarts=0 retry=0", NULL, false);
    apply(fake, "often", "max_restarts=0 retry=1s", NULL, false);
    fake_down(fake, "slow", PH_EXIT_CODE, 1);
    fake_up(fake, "slow");
    fake_down(fake, "slow", PH_EXIT_CODE, 1);
    fake_down(fake, "never", PH_EXIT_CODE, 1);
    fake_down(fake, "often", PH_EXIT_CODE, 1);
    apply(fake, "slow", "backoff=1s backoff_max=1s", NULL, false);
    apply(fake, "never", "max_restarts=0 retry=1s", NULL, false);
    apply(fake, "often", "max_restarts=0 retry=0", NULL, false);
    assert_int_equal(fake_state(fake, "slow"), PH_STATE_BACKOFF);
    fake_advance(fake, 1000);
    assert_int_equal(fake_count_calls(fake, FAKE_START, "slow"), 3);
    assert_int_equal(fake_count_calls(fake, FAKE_START, "never"), 2);
    assert_int_equal(fake_count_calls(fake, FAKE_START, "often"), 1);
}

/* The stall is measured from the new time of the restart, so the first two restarts still count. */
static void stall_after_a_shorter_delay_is_left_out_of_the_window(void **state)
{
    struct fake_hub *fake = *state;
    apply(fake, "c", "max_restarts=2 backoff=1h backoff_max=1h", NULL, false);
    fake_down(fake, "c", PH_EXIT_CODE, 1);
    fake_up(fake, "c");
    fake_down(fake, "c", PH_EXIT_CODE, 1);
    apply(fake, "c", "max_restarts=2 backoff=1s backoff_max=1s", NULL, false);
    fake->now_ms += 300000;
    fake_work(fake);
    fake_down(fake, "c", PH_EXIT_CODE, 1);
    assert_int_equal(fake_state(fake, "c"), PH_STATE_FAILED);
}

/* They wait for the restart rate, and a job that was given up gains a schedule. */
static void edits_keep_to_the_restart_rate(void **state)
{
    struct fake_hub *fake = *state;
    const char *const ids[] = {"a", "b", "c"};
    apply(fake, "job", "restart=transient max_restarts=0", NULL, false);
    fake_down(fake, "job", PH_EXIT_CODE, 1);
    apply(fake, "a b c", "backoff=10ms", NULL, false);
    for (size_t i = 0; i < 6; i++) {
        fake->hub.options.restart_rate = i >= 3;
        fake_down(fake, ids[i % 3], PH_EXIT_CODE, 1);
        fake_up_all(fake);
    }
    apply(fake, "a b c", "backoff=1ms", NULL, false);
    apply(fake, "job", "restart=transient max_restarts=0 every=1h", NULL, false);
    fake_advance(fake, 500);
    assert_int_equal(fake_state(fake, "c"), PH_STATE_BACKOFF);
    assert_int_equal(fake_count_calls(fake, FAKE_START, "job"), 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(line_is_compared_with_what_holds, fake_set_up,
                                        fake_tear_down),
        cmocka_unit_test_setup_teardown(stopped_child_is_not_new, fake_set_up, fake_tear_down),
        cmocka_unit_test_setup_teardown(force_applies_an_old_line, fake_set_up, fake_tear_down),
        cmocka_unit_test_setup_teardown(last_line_counts_during_a_restart, fake_set_up,
                                        fake_tear_down),
        cmocka_unit_test_setup_teardown(new_delays_reach_a_child_that_waits, fake_set_up,
                                        fake_tear_down),
        cmocka_unit_test_setup_teardown(stall_after_a_shorter_delay_is_left_out_of_the_window,
                                        fake_set_up, fake_tear_down),
        cmocka_unit_test_setup_teardown(edits_keep_to_the_restart_rate, fake_set_up,
                                        fake_tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
