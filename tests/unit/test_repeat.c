/* Jobs that run again and again (`every=`). */
#include "engine/hub/repeat.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/base.h"
#include "tests/lib/fakehub.h"

enum { SECOND = 1000, MINUTE = 60 * SECOND, HOUR = 60 * MINUTE };

static void assert_state(struct fake_hub *fake, const char *id, enum ph_state state)
{
    assert_int_equal(fake_state(fake, id), (int)state);
}

static size_t runs(struct fake_hub *fake)
{
    return fake_count_calls(fake, FAKE_START, "job");
}

/* It runs for that time, and ends with that code. */
static void run_for(struct fake_hub *fake, uint64_t ms, int code)
{
    assert_state(fake, "job", PH_STATE_STARTING);
    fake_up(fake, "job");
    fake_advance(fake, ms);
    fake_down(fake, "job", PH_EXIT_CODE, code);
}

static void assert_reason(struct fake_hub *fake, const char *reason)
{
    struct ph_text text = PH_TEXT_INIT;
    const struct ph_exit *exit = ph_child_exit_rcu(fake_child(fake, "job"));
    assert_state(fake, "job", PH_STATE_BACKOFF);
    ph_exit_reason(exit, false, &text);
    assert_string_equal(text.data, reason);
    ph_text_fini(&text);
}

/* The first run begins at once, and each further one a full interval after the one before. Between
 * them the hub is settled. */
static void interval_goes_from_run_to_run(void **state)
{
    struct fake_hub *fake = *state;
    struct ph_status status;
    struct ph_op *op = fake_start(fake, "job", "every=1h");
    run_for(fake, 10 * MINUTE, 0);
    assert_int_equal(fake_code(op), 0);
    assert_reason(fake, "next run 1970-01-01T01:16:40.000Z, the last one exited with code 0");
    ph_hub_snapshot(&fake->hub, &status);
    assert_true(status.settled);
    fake_advance(fake, 50 * MINUTE - 1);
    assert_int_equal(runs(fake), 1);
    fake_advance(fake, 1);
    assert_int_equal(runs(fake), 2);
    run_for(fake, 0, 0);
    fake_advance(fake, HOUR);
    assert_int_equal(runs(fake), 3);
}

/* Times that come during a run are passed over: there are never two at a time. */
static void long_run_delays_the_next_one(void **state)
{
    struct fake_hub *fake = *state;
    fake_start(fake, "job", "every=1h");
    run_for(fake, 150 * MINUTE, 0);
    assert_int_equal(runs(fake), 1);
    fake_advance(fake, 30 * MINUTE - 1);
    assert_int_equal(runs(fake), 1);
    fake_advance(fake, 1);
    assert_int_equal(runs(fake), 2);
}

/* A crontab's line does not run at once. The start is answered nevertheless. */
static void crontab_waits_for_its_time(void **state)
{
    struct fake_hub *fake = *state; /* it is 00:16:40 */
    assert_int_equal(fake_code(fake_start(fake, "job", "every=30\t*\t*\t*\t*")), 0);
    assert_reason(fake, "next run 1970-01-01T00:30:00.000Z");
    fake_advance(fake, 800 * SECOND - 1);
    assert_int_equal(runs(fake), 0);
    fake_advance(fake, 1);
    run_for(fake, SECOND, 3);
    assert_reason(fake, "next run 1970-01-01T01:30:00.000Z, the last one exited with code 3");
}

static int64_t two_hours(int64_t utc_s)
{
    (void)utc_s;
    return 7200;
}

/* The fields are about the clocks of the node, which may be set while a job waits. */
static void clock_of_the_node_counts(void **state)
{
    struct fake_hub *fake = *state;
    fake->hub.utc_offset = two_hours;
    fake_start(fake, "job", "every=30\t3\t*\t*\t*");
    assert_reason(fake, "next run 1970-01-01T01:30:00.000Z");
    fake->hub.wall_offset_ms = HOUR; /* it is 01:16:40 */
    fake_advance(fake, 801 * SECOND);
    assert_int_equal(runs(fake), 1);
}

/* The last run lies in the future then, and counts as just now. */
static void interval_outlasts_a_clock_that_is_set_back(void **state)
{
    struct fake_hub *fake = *state;
    fake->hub.wall_offset_ms = HOUR;
    fake_start(fake, "job", "every=10s");
    run_for(fake, SECOND, 0);
    fake->hub.wall_offset_ms = 0;
    fake_advance(fake, 10 * SECOND);
    fake_advance(fake, 10 * SECOND);
    assert_int_equal(runs(fake), 2);
}

/* As after a boot without a clock, until NTP sets it. */
static void clock_that_is_behind_for_a_while_causes_no_run(void **state)
{
    struct fake_hub *fake = *state;
    fake->hub.wall_offset_ms = 100 * (int64_t)HOUR;
    fake_start(fake, "job", "every=24h");
    run_for(fake, SECOND, 0);
    fake->hub.wall_offset_ms = 0;
    fake_advance(fake, 120 * SECOND);
    fake->hub.wall_offset_ms = 100 * (int64_t)HOUR;
    fake_advance(fake, 120 * SECOND);
    assert_int_equal(runs(fake), 1);
}

/* A time of a crontab runs once, if a run ends or begins, or an edit comes, while the clock shows
 * an earlier one again. */
static void small_step_back_repeats_no_run(void **state)
{
    struct fake_hub *fake = *state; /* it is 00:16:40 */
    fake_start(fake, "job", "every=30\t0,1\t*\t*\t*");
    fake_advance(fake, 800 * SECOND);
    fake->hub.wall_offset_ms = -5 * SECOND;
    run_for(fake, SECOND, 0);
    assert_reason(fake, "next run 1970-01-01T01:30:00.000Z, the last one exited with code 0");
    fake_restart(fake, "job");
    run_for(fake, SECOND, 0);
    assert_reason(fake, "next run 1970-01-01T01:30:00.000Z, the last one exited with code 0");
}

/* A frequent job does not stall for hours if the clock is set back during its run. */
static void frequent_job_follows_a_step_back(void **state)
{
    struct fake_hub *fake = *state;
    fake->hub.wall_offset_ms = 2 * HOUR; /* it is 02:16:40 */
    fake_start(fake, "job", "every=*\t*\t*\t*\t*");
    fake_advance(fake, 20 * SECOND);
    fake->hub.wall_offset_ms = 0;
    run_for(fake, SECOND, 0);
    assert_reason(fake, "next run 1970-01-01T00:18:00.000Z, the last one exited with code 0");
}

/* After a step back of more than three hours a crontab follows the new time, also when that has
 * come closer to the old one by the next run. */
static void large_step_back_corrects_a_crontab(void **state)
{
    struct fake_hub *fake = *state;
    fake->hub.wall_offset_ms = 10 * HOUR; /* it is 10:16:40 */
    fake_start(fake, "job", "every=30\t0-23\t*\t*\t*");
    fake->hub.wall_offset_ms = 7 * HOUR - 5 * MINUTE;
    fake_advance(fake, MINUTE);
    fake_advance(fake, 1040 * SECOND);
    run_for(fake, 0, 0);
    assert_reason(fake, "next run 1970-01-01T08:30:00.000Z, the last one exited with code 0");
    fake_advance(fake, HOUR);
    fake->hub.wall_offset_ms -= 4 * HOUR;
    run_for(fake, SECOND, 0);
    assert_reason(fake, "next run 1970-01-01T05:30:00.000Z, the last one exited with code 0");
}

/* A restart runs it now, and changes no later time. A stop ends the schedule. */
static void requests_reach_a_waiting_job(void **state)
{
    struct fake_hub *fake = *state;
    fake_start(fake, "job", "every=30\t*\t*\t*\t*");
    struct ph_op *op = fake_restart(fake, "job");
    run_for(fake, SECOND, 0);
    assert_int_equal(fake_code(op), 0);
    assert_reason(fake, "next run 1970-01-01T00:30:00.000Z, the last one exited with code 0");
    assert_int_equal(fake_code(fake_stop(fake, "job")), 0);
    fake_advance(fake, 2 * HOUR);
    assert_int_equal(runs(fake), 1);
    struct ph_event *again = fake_event(fake, PH_EVENT_START, &op);
    again->start.ids = fake_ids("job");
    fake_submit(fake, again);
    fake_work(fake);
    assert_int_equal(fake_code(op), 0);
    assert_reason(fake, "next run 1970-01-01T02:30:00.000Z");
}

/* A run that fails is over, whatever its code. With restart=transient it is tried again, as often
 * as other children, and then waits for its next time, too. */
static void failed_run_waits_for_the_next_time(void **state)
{
    struct fake_hub *fake = *state;
    fake_start(fake, "job", "every=1h restart=transient max_restarts=2 backoff=1s backoff_max=1s");
    run_for(fake, SECOND, 1);
    run_for(fake, SECOND, 1);
    assert_state(fake, "job", PH_STATE_BACKOFF);
    fake_advance(fake, SECOND);
    run_for(fake, SECOND, 1);
    assert_reason(fake, "next run 1970-01-01T01:16:40.000Z, the last one exited with code 1");
    fake_advance(fake, HOUR);
    assert_int_equal(runs(fake), 4);
    run_for(fake, SECOND, 0);
    fake_advance(fake, 30 * MINUTE);
    assert_int_equal(runs(fake), 4);
}

/* A configuration sets another time. A run under way goes on; one that waits waits for that. */
static void edit_changes_only_the_next_time(void **state)
{
    struct fake_hub *fake = *state;
    const struct ph_start_options line = {.if_exists = PH_IF_EXISTS_KEEP};
    fake_start_with(fake, "job", "every=1h", line);
    fake_up(fake, "job");
    fake_start_with(fake, "job", "every=2h", line);
    assert_state(fake, "job", PH_STATE_RUNNING);
    fake_down(fake, "job", PH_EXIT_CODE, 0);
    assert_reason(fake, "next run 1970-01-01T02:16:40.000Z, the last one exited with code 0");
    fake_start_with(fake, "job", "every=3h", line);
    assert_reason(fake, "next run 1970-01-01T03:16:40.000Z, the last one exited with code 0");
    assert_int_equal(runs(fake), 1);
    fake_start_with(fake, "job", "every=", line);
    assert_int_equal(runs(fake), 2);
}

/* A time that lies between the last run and the edit was not missed, whatever else changes. */
static void new_time_counts_from_the_edit(void **state)
{
    struct fake_hub *fake = *state;
    const struct ph_start_options line = {.if_exists = PH_IF_EXISTS_KEEP};
    fake_start_with(fake, "job", "every=0\t1\t*\t*\t*", line);
    fake_advance(fake, HOUR);
    run_for(fake, 0, 0);
    fake_advance(fake, 3 * HOUR);
    fake_start_with(fake, "job", "every=0\t2\t*\t*\t*", line);
    assert_reason(fake, "next run 1970-01-02T02:00:00.000Z, the last one exited with code 0");
    fake_advance(fake, 3 * HOUR);
    fake_start_with(fake, "job", "every=0\t5\t*\t*\t* args=new", line);
    assert_reason(fake, "next run 1970-01-02T05:00:00.000Z, the last one exited with code 0");
    assert_int_equal(runs(fake), 1);
}

/* A job that was tried once gets its schedule afterwards. A service that was stopped stays so. */
static void ended_job_begins_with_its_schedule(void **state)
{
    struct fake_hub *fake = *state;
    const struct ph_start_options line = {.if_exists = PH_IF_EXISTS_KEEP};
    fake_start_with(fake, "job", "restart=temporary", line);
    run_for(fake, SECOND, 0);
    fake_start_with(fake, "job", "every=1h", line);
    assert_int_equal(runs(fake), 2);
    fake_start_with(fake, "web", "", line);
    fake_stop(fake, "web");
    fake_down(fake, "web", PH_EXIT_CODE, 0);
    fake_start_with(fake, "web", "every=1h", line);
    assert_int_equal(fake_count_calls(fake, FAKE_START, "web"), 1);
}

#define REPEAT_TEST(name) cmocka_unit_test_setup_teardown(name, fake_set_up, fake_tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        REPEAT_TEST(interval_goes_from_run_to_run),
        REPEAT_TEST(long_run_delays_the_next_one),
        REPEAT_TEST(crontab_waits_for_its_time),
        REPEAT_TEST(clock_of_the_node_counts),
        REPEAT_TEST(interval_outlasts_a_clock_that_is_set_back),
        REPEAT_TEST(clock_that_is_behind_for_a_while_causes_no_run),
        REPEAT_TEST(small_step_back_repeats_no_run),
        REPEAT_TEST(frequent_job_follows_a_step_back),
        REPEAT_TEST(large_step_back_corrects_a_crontab),
        REPEAT_TEST(requests_reach_a_waiting_job),
        REPEAT_TEST(failed_run_waits_for_the_next_time),
        REPEAT_TEST(edit_changes_only_the_next_time),
        REPEAT_TEST(new_time_counts_from_the_edit),
        REPEAT_TEST(ended_job_begins_with_its_schedule),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
