#include "ipc/command/wait_pause.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

/* However many waits are open, their evaluations take between a seventh and a sixth of a core. */
static void costly_waits_share_a_sixth_of_a_core(void **state)
{
    (void)state;
    enum { COST_MS = 6 };
    for (unsigned waits = 1; waits <= 25; waits++) {
        uint64_t busy_ms = (uint64_t)waits * COST_MS;
        uint64_t round_ms = COST_MS + ph_wait_pause_ms(waits, COST_MS * UINT64_C(1000000));
        assert_in_range(round_ms, 6 * busy_ms, 7 * busy_ms);
    }
}

/* A condition on the status alone is noticed at once, also beside a few others. */
static void cheap_wait_hardly_pauses(void **state)
{
    (void)state;
    assert_int_equal(ph_wait_pause_ms(1, 5000), 1);
    assert_int_equal(ph_wait_pause_ms(7, 5000), 1);
}

/* Each wait looks once a second at least. */
static void pause_is_bounded(void **state)
{
    (void)state;
    assert_int_equal(ph_wait_pause_ms(1000, UINT64_C(60000000000)), 1000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(costly_waits_share_a_sixth_of_a_core),
        cmocka_unit_test(cheap_wait_hardly_pauses),
        cmocka_unit_test(pause_is_bounded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
