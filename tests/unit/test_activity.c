/* Counts of events over time, and the moments that name a time. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "engine/base/base.h"
#include "engine/base/limits.h"
#include "engine/node/activity.h"
#include "ipc/language/moment.h"

static void count(struct ph_activity *activity, const char *type, uint64_t now_ms, bool locked)
{
    ph_activity_count(activity, &(struct ph_record){.type = type, .now_ms = now_ms}, 0, locked);
}

static uint64_t sum(struct ph_activity *activity, int64_t from_ms, uint64_t step_ms,
                    enum ph_activity_series series)
{
    uint64_t counts[200][PH_ACTIVITY_SERIES] = {0}, all = 0;
    ph_activity_read_any(activity, (struct ph_activity_range){from_ms, step_ms, 200}, counts);
    for (size_t i = 0; i < 200; i++)
        all += counts[i][series];
    return all;
}

/* Each event is in exactly one step, and the minutes remember what the seconds have dropped. */
static void throughput_counts_every_event_once(void **state)
{
    (void)state;
    struct ph_activity *activity = ph_activity_create();
    for (uint64_t i = 0; i < 8 * PH_ACTIVITY_PERIODS; i++)
        ph_activity_count(activity, &(struct ph_record){.type = "start", .now_ms = i * 250},
                          i / 8 + 1, false);
    assert_int_equal(sum(activity, -60000, 60000, PH_ACTIVITY_EVENTS), 8 * PH_ACTIVITY_PERIODS);
    assert_int_equal(sum(activity, 0, 60000, PH_ACTIVITY_RESTARTS), PH_ACTIVITY_PERIODS);
    assert_int_equal(sum(activity, PH_ACTIVITY_PERIODS * 1000, 1000, PH_ACTIVITY_EVENTS), 800);
    assert_int_equal(sum(activity, 0, 1000, PH_ACTIVITY_EVENTS), 0);
    ph_activity_destroy(activity);
}

/* The gate counts as raised in the quiet seconds between a lock and its release. */
static void a_lock_lasts_through_quiet_steps(void **state)
{
    (void)state;
    struct ph_activity *activity = ph_activity_create();
    count(activity, "gate_level", 10500, true);
    assert_int_equal(sum(activity, 50000, 1000, PH_ACTIVITY_LOCKED), 200);
    assert_int_equal(ph_activity_last_any(activity, 15000), 15000);
    count(activity, "gate_level", 19500, false);
    assert_int_equal(sum(activity, 0, 1000, PH_ACTIVITY_LOCKED), 10);
    assert_int_equal(ph_activity_last_any(activity, 90000), 19500);
    ph_activity_destroy(activity);
}

/* A time of day is the latest one in the local zone, which is two hours ahead of UTC here. */
static void moments_are_read_or_refused(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        int64_t ago_ms;
    } good[] = {
        {"-5m", 300000},
        {"13:59:30", 30000},
        {"15:00", 23 * 3600000},
        {"2026-11-22T11:59:59.250Z", 750},
        {"2026-11-22T13:00", 3600000},
    };
    static const char *const bad[] = {"",
                                      "-",
                                      "5m",
                                      "25:00",
                                      "12:00x",
                                      "12:00:",
                                      "2026-02-30T10:00",
                                      "2026-11-22",
                                      "1900-01-01T00:00Z"};
    int64_t noon_ms = 1795348800000, ms;
    for (size_t i = 0; i < PH_COUNT_OF(good); i++) {
        assert_true(ph_moment_parse(good[i].text, noon_ms, &ms));
        assert_int_equal(noon_ms - ms, good[i].ago_ms);
    }
    for (size_t i = 0; i < PH_COUNT_OF(bad); i++)
        assert_false(ph_moment_parse(bad[i], noon_ms, &ms));
}

int main(void)
{
    setenv("TZ", "EET-2", 1);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(throughput_counts_every_event_once),
        cmocka_unit_test(a_lock_lasts_through_quiet_steps),
        cmocka_unit_test(moments_are_read_or_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
