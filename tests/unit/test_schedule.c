/* When a job runs again (`every=`). The clocks of these tests are those of Berlin in 2026. */
#include "engine/spec/schedule.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include <cmocka.h>

#include "engine/base/base.h"
#include "engine/base/text.h"

/* Summer time lasts from 29 March to 25 October, from 01:00 to 01:00 in UTC. */
static int64_t berlin(int64_t utc_s)
{
    return utc_s >= 1774746000 && utc_s < 1792890000 ? 7200 : 3600;
}

static int64_t india(int64_t utc_s)
{
    (void)utc_s;
    return 19800;
}

/* On 29 March clocks go from 02:00 to 08:00: somebody sets them right. */
static int64_t corrected(int64_t utc_s)
{
    return utc_s >= 1774746000 ? 7 * 3600 : 3600;
}

static int64_t time_of(const char *text)
{
    struct tm date = {0};
    assert_int_equal(sscanf(text, "%d-%d-%dT%d:%d", &date.tm_year, &date.tm_mon, &date.tm_mday,
                            &date.tm_hour, &date.tm_min),
                     5);
    date.tm_year -= 1900;
    date.tm_mon--;
    return (int64_t)timegm(&date) * 1000;
}

/* All times are in UTC, without seconds. */
static void assert_next(const char *every, const char *last, const char *next,
                        ph_utc_offset_fn offset)
{
    struct ph_schedule schedule;
    struct ph_text text = PH_TEXT_INIT;
    if (!ph_schedule_parse(every, &schedule))
        fail_msg("every='%s' is refused", every);
    ph_text_time(&text, ph_schedule_next(&schedule, time_of(last), offset));
    if (strncmp(text.data, next, strlen(next)) != 0)
        fail_msg("every='%s' after %s: %s, not %s", every, last, text.data, next);
    ph_text_fini(&text);
}

struct step {
    const char *every, *last, *next;
};

static void assert_steps(const struct step *steps, size_t count, ph_utc_offset_fn offset)
{
    for (size_t i = 0; i < count; i++)
        assert_next(steps[i].every, steps[i].last, steps[i].next, offset);
}

/* The fields mean what crontab(5) says, on the clocks of the node. */
static void fields_are_those_of_a_crontab(void **state)
{
    static const struct step steps[] = {
        {"0 2 * * *", "2026-01-10T00:59", "2026-01-10T01:00"},
        {"0 2 * * *", "2026-01-10T01:00", "2026-01-11T01:00"},
        {"*/15 * * * *", "2026-01-10T00:15", "2026-01-10T00:30"},
        {"5,10-12 9-17/4 * * *", "2026-01-10T08:12", "2026-01-10T12:05"},
        {"0 0 1 1 *", "2026-01-10T00:00", "2026-12-31T23:00"},
        {"30 4 29 2 *", "2026-01-10T00:00", "2028-02-29T03:30"},
        {"0 12 * * mon", "2026-01-10T00:00", "2026-01-12T11:00"},
        {"0 12 * * 7", "2026-01-10T00:00", "2026-01-11T11:00"},
        {"0 12 * * Sat-Sun", "2026-01-11T11:00", "2026-01-17T11:00"},
        {"0 12 * feb,Nov *", "2026-03-01T00:00", "2026-11-01T11:00"},
        {"\t0  12 *\t* friday ", "2026-01-10T00:00", "2026-01-16T11:00"},
        /* Both restricted: either is enough. One begins with `*`: both must fit. */
        {"0 12 13 * 5", "2026-01-10T00:00", "2026-01-13T11:00"},
        {"0 12 */2 * 5", "2026-01-10T00:00", "2026-01-23T11:00"},
        {"@daily", "2026-01-10T00:00", "2026-01-10T23:00"},
        {"1h", "2026-01-10T00:10", "2026-01-10T01:10"},
    };
    (void)state;
    assert_steps(steps, PH_COUNT_OF(steps), berlin);
    assert_next("0 9 * * *", "2026-01-10T00:00", "2026-01-10T03:30", india);
}

/* What falls into the hour that clocks skip runs right after it, and what falls into the hour that
 * they repeat runs once. Jobs of each minute or hour follow the clock. */
static void daylight_saving_neither_drops_nor_doubles(void **state)
{
    static const struct step steps[] = {
        {"30 2 * * *", "2026-03-28T01:30", "2026-03-29T01:00"},
        {"30 2 * * *", "2026-03-29T01:00", "2026-03-30T00:30"},
        {"0 3 * * *", "2026-03-28T02:00", "2026-03-29T01:00"},
        {"30 * * * *", "2026-03-29T00:30", "2026-03-29T01:30"},
        {"*/30 2 * * *", "2026-03-28T01:30", "2026-03-30T00:00"},
        {"30 2 * * *", "2026-10-24T00:30", "2026-10-25T00:30"},
        {"30 2 * * *", "2026-10-25T00:30", "2026-10-26T01:30"},
        {"*/30 2 * * *", "2026-10-25T00:30", "2026-10-25T01:00"},
        {"0 4 * * *", "2026-10-24T02:00", "2026-10-25T03:00"},
    };
    (void)state;
    assert_steps(steps, PH_COUNT_OF(steps), berlin);
    assert_next("30 2 * * *", "2026-03-28T01:30", "2026-03-29T19:30", corrected);
}

/* What people may take for a schedule, and is none. */
static void what_makes_no_sense_is_refused(void **state)
{
    static const char *const texts[] = {"",
                                        "*",
                                        "0 2 * *",
                                        "0 2 * * * *",
                                        "60 * * * *",
                                        "* 24 * * *",
                                        "* * 0 * *",
                                        "* * * 13 *",
                                        "* * * * 8",
                                        "*/0 * * * *",
                                        "5/15 * * * *",
                                        "9-5 * * * *",
                                        "1,,2 * * * *",
                                        "1, * * * *",
                                        "* * * * mo",
                                        "* * * * x",
                                        "0 0 31 2 *",
                                        "@reboot",
                                        "-1 * * * *",
                                        "0 0 L * *",
                                        "0 0 ? * *",
                                        "0s",
                                        "99",
                                        "1 hour ago",
                                        "0:00",
                                        "100 * * * *",
                                        "* * * mon *"};
    (void)state;
    for (size_t i = 0; i < PH_COUNT_OF(texts); i++)
        if (ph_schedule_is_valid(texts[i]))
            fail_msg("every='%s' is taken", texts[i]);
}

/* The advice for a wrong schedule names the field and what to write instead. */
static void refusal_names_the_field_and_the_cure(void **state)
{
    static const char *const cases[][2] = {
        {"5/15 * * * *", "a range before the step of the minute: 5-59/15"},
        {"0 22-2 * * *", "two ranges for the hour, since none wraps around: 22-23,0-2"},
        {"0 0 * * fri-mon", "two ranges for the weekday, since none wraps around: 5-7,0-1"},
        {"0 0 31 2 *", "a day that the month has: this date never comes"},
        {"*/120 * * * *",
         "a step from 1 to 59 for the minute, or a time instead of the fields: every=2h"},
        {"0 0 L * *", "1 to 31 for the day"},
        {"0 *x * * *", "0 to 23 for the hour"},
        {"0 0 * 1-13 *", "1 to 12, or names such as feb, for the month"},
        {"0", "a time of at least 100ms, or crontab's five fields in quotes: every='0 2 * * *'"},
        {"0 0 0 * * *", "a time such as 1h, or crontab's five fields in quotes: every='0 2 * * *'"},
    };
    (void)state;
    for (size_t i = 0; i < PH_COUNT_OF(cases); i++) {
        struct ph_text cure = PH_TEXT_INIT;
        ph_schedule_advise(cases[i][0], &cure);
        assert_string_equal(ph_text_str(&cure), cases[i][1]);
        ph_text_fini(&cure);
    }
}

/* A fixed time keeps its rhythm, however late a run begins. */
static void late_run_keeps_the_rhythm(void **state)
{
    struct ph_schedule schedule;
    (void)state;
    assert_true(ph_schedule_parse("10s", &schedule));
    assert_int_equal(ph_schedule_pass(&schedule, 5000, 15003), 15000);
    assert_int_equal(ph_schedule_pass(&schedule, 5000, 48000), 45000);
    assert_int_equal(ph_schedule_pass(&schedule, 5000, 7000), 5000);
    assert_int_equal(ph_schedule_pass(&schedule, 0, 7000), 7000);
    assert_true(ph_schedule_parse("* * * * *", &schedule));
    assert_int_equal(ph_schedule_pass(&schedule, 5000, 15003), 15003);
}

static int64_t zone_s;
static unsigned zone_questions;

static int64_t counted_zone(int64_t utc_s)
{
    (void)utc_s;
    zone_questions++;
    return zone_s;
}

/* A date that is years away is found with few questions to the time zone, in each zone. */
static void rare_date_asks_the_zone_seldom(void **state)
{
    struct ph_schedule schedule;
    (void)state;
    assert_true(ph_schedule_parse("30 0,23 29 2 *", &schedule));
    for (zone_s = -12 * 3600L; zone_s <= 14 * 3600L; zone_s += 3600) {
        zone_questions = 0;
        int64_t first_ms = ph_schedule_next(&schedule, time_of("2026-01-10T00:00"), counted_zone);
        assert_in_range(zone_questions, 1, 200);
        assert_int_equal(first_ms, time_of("2028-02-29T00:30") - zone_s * 1000);
        assert_int_equal(ph_schedule_next(&schedule, first_ms + 22 * 3600000L, counted_zone),
                         time_of("2028-02-29T23:30") - zone_s * 1000);
    }
}

/* Months that do not fit are skipped, but not the first day behind them, from whatever day. */
static void first_of_a_month_is_not_skipped(void **state)
{
    struct ph_schedule schedule;
    int64_t march_ms = time_of("2027-03-01T00:00");
    (void)state;
    zone_s = 0;
    assert_true(ph_schedule_parse("0 0 1 3 *", &schedule));
    for (int64_t days = 1; days <= 365; days++)
        assert_int_equal(ph_schedule_next(&schedule, march_ms - days * 86400000, counted_zone),
                         march_ms);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(fields_are_those_of_a_crontab),
        cmocka_unit_test(daylight_saving_neither_drops_nor_doubles),
        cmocka_unit_test(what_makes_no_sense_is_refused),
        cmocka_unit_test(refusal_names_the_field_and_the_cure),
        cmocka_unit_test(late_run_keeps_the_rhythm),
        cmocka_unit_test(rare_date_asks_the_zone_seldom),
        cmocka_unit_test(first_of_a_month_is_not_skipped),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
