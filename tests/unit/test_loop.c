#include "engine/base/loop.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/time.h>

#include <cmocka.h>

#include "engine/base/base.h"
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
        loop.stall_ms = 0; /* as if the last one were long ago */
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

/* An alarm may still be late in the next turn. */
static void one_stall_counts_once(void **state)
{
    (void)state;
    struct ph_loop loop;
    struct ph_alarm limit = {.ring = ring}, ordinary = {.ring = ring};
    assert_int_equal(ph_loop_init(&loop), 0);
    ph_alarm_limit(&loop, &limit, 0, MINUTE_MS);
    uint64_t begun_ms = ph_now_ms();
    for (unsigned turn = 0; turn < 2; turn++) {
        ph_alarm_set(&loop, &limit, ph_now_ms() + MINUTE_MS / 2);
        ph_alarm_set(&loop, &ordinary, begun_ms - PH_STALL_MS);
        ph_loop_turn(&loop, 0);
    }
    unsigned real_stalls = ph_now_ms() >= begun_ms + PH_STALL_MS;
    assert_in_range(PH_STALLS_MAX - limit.stalls, 1, 1 + real_stalls);
    ph_loop_fini(&loop);
}

/* A source that is always ready. Its first call sets the alarm, and stalls until that is due. */
struct staller {
    struct ph_source source;
    struct ph_loop loop;
    struct ph_alarm alarm;
    uint64_t stall_ms;
};

static void stall(struct ph_source *source, uint32_t events)
{
    struct staller *staller = ph_container_of(source, struct staller, source);
    (void)events;
    if (staller->alarm.link)
        return;
    ph_alarm_limit(&staller->loop, &staller->alarm, staller->stall_ms, MINUTE_MS);
    if (staller->stall_ms < PH_STALL_MS)
        staller->alarm.stalls = 0; /* whatever else the machine does to this test */
    while (ph_now_ms() < staller->alarm.deadline_ms)
        continue;
}

/* The node is stopped while it is busy, so that no wait is interrupted and no alarm is late. After
 * a short stall the sources are read once more before the alarm rings. */
static void stall_in_a_handler_blames_nobody(void **state)
{
    (void)state;
    for (unsigned is_long = 0; is_long < 2; is_long++) {
        struct staller staller = {
            .source.ready = stall, .alarm.ring = ring, .stall_ms = is_long ? PH_STALL_MS : 2};
        assert_int_equal(ph_loop_init(&staller.loop), 0);
        assert_int_equal(ph_loop_add(&staller.loop, &staller.source, eventfd(1, 0), EPOLLIN), 0);
        ph_loop_turn(&staller.loop, 0);
        assert_non_null(staller.alarm.link);
        ph_loop_turn(&staller.loop, 0);
        assert_int_equal(staller.alarm.link != NULL, is_long);
        ph_loop_remove(&staller.loop, &staller.source);
        ph_loop_fini(&staller.loop);
    }
}

struct crowd {
    struct ph_loop loop;
    struct ph_alarm alarm;
    unsigned heard;
    struct talker {
        struct ph_source source;
        struct crowd *crowd;
        bool heard;
    } talkers[2 * PH_LOOP_BATCH + 1];
};

static void hear(struct ph_source *source, uint32_t events)
{
    struct talker *talker = ph_container_of(source, struct talker, source);
    (void)events;
    talker->crowd->heard += !talker->heard;
    talker->heard = true;
}

/* More sources than a turn takes are always ready. They delay the alarm by one round, no more. */
static void alarm_rings_when_all_ready_sources_are_read(void **state)
{
    (void)state;
    struct crowd crowd = {.alarm.ring = ring};
    assert_int_equal(ph_loop_init(&crowd.loop), 0);
    for (size_t i = 0; i < PH_COUNT_OF(crowd.talkers); i++) {
        struct talker *talker = &crowd.talkers[i];
        *talker = (struct talker){.source.ready = hear, .crowd = &crowd};
        assert_int_equal(ph_loop_add(&crowd.loop, &talker->source, eventfd(1, 0), EPOLLIN), 0);
    }
    ph_alarm_set(&crowd.loop, &crowd.alarm, ph_now_ms());
    for (unsigned turn = 0; turn < 3 && crowd.alarm.link; turn++)
        ph_loop_turn(&crowd.loop, 0);
    assert_null(crowd.alarm.link);
    assert_int_equal(crowd.heard, PH_COUNT_OF(crowd.talkers));
    for (size_t i = 0; i < PH_COUNT_OF(crowd.talkers); i++)
        ph_loop_remove(&crowd.loop, &crowd.talkers[i].source);
    ph_loop_fini(&crowd.loop);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(limit_begins_again_after_some_stalls),
        cmocka_unit_test(interrupted_wait_is_a_stall),
        cmocka_unit_test(one_stall_counts_once),
        cmocka_unit_test(stall_in_a_handler_blames_nobody),
        cmocka_unit_test(alarm_rings_when_all_ready_sources_are_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
