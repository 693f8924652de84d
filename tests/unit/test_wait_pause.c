#include "ipc/command/wait_pause.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { COST_MS = 6, MOST = 25 };

static uint64_t pause_after(_Atomic uint64_t *booked_ns, unsigned waits, uint64_t began_ms,
                            uint64_t cost_ms)
{
    return ph_wait_pause_ms(booked_ns, waits, began_ms * 1000000, (began_ms + cost_ms) * 1000000);
}

/* However many waits evaluate, they take between a seventh and a sixth of a core in a minute. */
static void costly_waits_share_a_sixth_of_a_core(void **state)
{
    (void)state;
    for (unsigned waits = 1; waits <= MOST; waits++) {
        _Atomic uint64_t booked_ns = 0;
        uint64_t next_ms[MOST] = {0}, busy_ms = 0;
        for (uint64_t now_ms = 0; now_ms < 60000; now_ms++)
            for (unsigned i = 0; i < waits; i++) {
                if (next_ms[i] != now_ms)
                    continue;
                next_ms[i] += COST_MS + pause_after(&booked_ns, waits, now_ms, COST_MS);
                busy_ms += COST_MS;
            }
        assert_in_range(busy_ms, 60000 / 7, 60000 / 6 + waits * COST_MS);
    }
}

/* Fifty that sleep add only what their waking would cost. */
static void sleeping_waits_do_not_delay_a_costly_one(void **state)
{
    (void)state;
    _Atomic uint64_t booked_ns = 0;
    assert_int_equal(pause_after(&booked_ns, 51, 1000, COST_MS), 5 * COST_MS + 1 + 51 / 8);
}

/* A condition on the status alone is noticed at once, also beside a costly one. */
static void cheap_wait_hardly_pauses(void **state)
{
    (void)state;
    _Atomic uint64_t booked_ns = 0;
    pause_after(&booked_ns, 2, 0, 100);
    assert_int_equal(ph_wait_pause_ms(&booked_ns, 2, 100000000, 100005000), 1);
}

/* Each wait looks once a second at least, and a stall in an evaluation costs others no more. */
static void pause_is_bounded(void **state)
{
    (void)state;
    _Atomic uint64_t booked_ns = 0;
    assert_int_equal(pause_after(&booked_ns, 1000, 0, 60000), 1000);
    assert_int_equal(pause_after(&booked_ns, 7, 61000, COST_MS), 5 * COST_MS + 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(costly_waits_share_a_sixth_of_a_core),
        cmocka_unit_test(sleeping_waits_do_not_delay_a_costly_one),
        cmocka_unit_test(cheap_wait_hardly_pauses),
        cmocka_unit_test(pause_is_bounded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
