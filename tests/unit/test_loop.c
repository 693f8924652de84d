#include "engine/base/loop.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/time.h>

#include <cmocka.h>

#include "engine/base/limits.h"
#include "engine/base/waiter.h"

/* The alarms of the monitor's loop after a stall of the node. */

enum { MINUTE_MS = 60000 };

static void ring(struct ph_alarm *alarm)
{
    (void)alarm;
}

/* An ordinary alarm rings, and shows the stall. A node that keeps stalling gets to the end, too. */
static void limit_begins_again_after_some_stalls(void **state)
{
    (void)state;
    struct ph_loop loop;
    struct ph_alarm limit = {.ring = ring}, ordinary = {.ring = ring};
    assert_int_equal(ph_loop_init(&loop), 0);
    ph_alarm_limit(&loop, &limit, 0, MINUTE_MS);
    for (unsigned i = 0; i <= PH_STALLS_MAX; i++) {
        assert_non_null(limit.link);
        ph_alarm_set(&loop, &limit, ph_now_ms());
        ph_alarm_set(&loop, &ordinary, ph_now_ms() - PH_STALL_MS);
        ph_loop_turn(&loop, 0);
        assert_null(ordinary.link);
    }
    assert_null(limit.link);
    ph_loop_fini(&loop);
}

static void ignore_signal(int number)
{
    (void)number;
}

/* The stall may end just before the limit, so that no alarm is late. */
static void interrupted_wait_is_a_stall(void **state)
{
    (void)state;
    struct ph_loop loop;
    struct ph_alarm limit = {.ring = ring};
    const struct itimerval often = {.it_interval.tv_usec = 1000, .it_value.tv_usec = 1000};
    assert_int_equal(ph_loop_init(&loop), 0);
    ph_alarm_limit(&loop, &limit, MINUTE_MS, 10 * (uint64_t)MINUTE_MS);
    ph_loop_turn(&loop, 0);
    assert_true(limit.deadline_ms <= ph_now_ms() + MINUTE_MS);
    assert_int_equal(sigaction(SIGALRM, &(struct sigaction){.sa_handler = ignore_signal}, NULL), 0);
    assert_int_equal(setitimer(ITIMER_REAL, &often, NULL), 0);
    ph_loop_turn(&loop, -1);
    assert_int_equal(setitimer(ITIMER_REAL, &(struct itimerval){0}, NULL), 0);
    assert_true(limit.deadline_ms > ph_now_ms() + MINUTE_MS);
    ph_loop_fini(&loop);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(limit_begins_again_after_some_stalls),
        cmocka_unit_test(interrupted_wait_is_a_stall),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
