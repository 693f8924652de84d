#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/lib/fakehub.h"

/* The time that a child has to end: it may ask for more, and an operator may cut it short. */

enum { SIGKILL_NUMBER = 9, KILL_WAIT_MS = 5000 };

static void ask_for_time(struct fake_hub *fake, const char *id, uint32_t more_ms)
{
    struct ph_event *event = ph_event_create(PH_EVENT_CHILD_ASKS_TIME);
    event->child.child = fake_child(fake, id);
    event->child.instance =
        atomic_load_explicit(&event->child.child->instance, memory_order_relaxed);
    event->child.more_ms = more_ms;
    fake_submit(fake, event);
}

/* A stopping child may ask for more time, but not for less, and not after the kill. */
static void stop_waits_for_who_asks_for_time(void **state)
{
    struct fake_hub *fake = fake_create("", 7);
    (void)state;
    fake_start(fake, "c", "shutdown=2s");
    fake_up(fake, "c");
    ask_for_time(fake, "c", 9000); /* nothing to extend yet */
    fake_stop(fake, "c");
    ask_for_time(fake, "c", 500);
    fake_advance(fake, 1500);
    ask_for_time(fake, "c", 3000);
    fake_advance(fake, 2999);
    assert_int_equal(fake_count_calls(fake, FAKE_KILL, "c"), 0);
    fake_advance(fake, 1);
    assert_int_equal(fake_count_calls(fake, FAKE_KILL, "c"), 1);
    assert_string_equal(fake_last(fake, "child_killed", "c")->text, "did not end within 4500 ms");
    ask_for_time(fake, "c", 60000);
    struct ph_op *op = fake_stop(fake, "c");
    fake_advance(fake, KILL_WAIT_MS);
    assert_int_equal(fake_code(op), PH_ETIMEOUT);
    fake_destroy(fake);
}

/* The time begins again after a stall of the node, but not for ever. */
static void stall_of_the_node_is_not_blamed_on_the_child(void **state)
{
    (void)state;
    for (unsigned stalls = 1; stalls <= PH_STALLS_MAX + 1; stalls++) {
        struct fake_hub *fake = fake_create("", 7);
        fake_start(fake, "c", "shutdown=2s");
        fake_up(fake, "c");
        fake_stop(fake, "c");
        for (unsigned i = 0; i < stalls; i++) {
            fake->now_ms += 2000 + PH_STALL_MS;
            fake_work(fake);
        }
        fake_advance(fake, 1999);
        assert_int_equal(fake_count_calls(fake, FAKE_KILL, "c"), stalls > PH_STALLS_MAX);
        fake_advance(fake, 1);
        assert_int_equal(fake_count_calls(fake, FAKE_KILL, "c"), 1);
        fake_destroy(fake);
    }
}

/* The workers end one of them each 0.5 s. Only the one that is still there when they are through is
 * stuck. */
static void module_children_that_queue_for_a_worker_are_not_killed(void **state)
{
    struct fake_hub *fake = fake_create("", 7);
    (void)state;
    fake_start(fake, "a b c d e f stuck", "shutdown=2s");
    fake_up_all(fake);
    fake_stop(fake, "a b c d e f stuck");
    for (char id[] = "a"; *id <= 'f'; ++*id) {
        fake_advance(fake, 500);
        fake_down(fake, id, PH_EXIT_CODE, 0);
    }
    fake_advance(fake, 999);
    assert_int_equal(fake_count_calls(fake, FAKE_KILL, NULL), 0);
    fake_advance(fake, 1);
    assert_int_equal(fake_count_calls(fake, FAKE_KILL, "stuck"), 1);
    fake_destroy(fake);
}

/* Others that keep ending slowly do not hide a stuck child for ever. */
static void time_of_a_module_child_is_prolonged_within_limits(void **state)
{
    struct fake_hub *fake = fake_create("shutdown.timeout=1s", 7);
    (void)state;
    fake_start(fake, "a b c d e f stuck", "shutdown=1s");
    fake_up_all(fake);
    fake_stop(fake, "a b c d e f stuck");
    for (char id[] = "a"; *id <= 'f'; ++*id) {
        fake_advance(fake, 400);
        fake_down(fake, id, PH_EXIT_CODE, 0);
    }
    assert_string_equal(fake_last(fake, "child_killed", "stuck")->text,
                        "did not end within 2200 ms");
    fake_destroy(fake);
}

/* A child that is slow to stop can be killed by a signal before its deadline. */
static void signal_reaches_a_child_that_is_stopping(void **state)
{
    struct fake_hub *fake = fake_create("", 7);
    (void)state;
    fake_start(fake, "c", "shutdown=60s");
    fake_up(fake, "c");
    struct ph_op *stop = fake_stop(fake, "c");
    assert_int_equal(fake_code(fake_signal(fake, "c", SIGKILL_NUMBER)), 0);
    assert_int_equal(fake_take_verb(fake, FAKE_SIGNAL)->number, SIGKILL_NUMBER);
    fake_down(fake, "c", PH_EXIT_SIGNAL, SIGKILL_NUMBER);
    assert_int_equal(fake_code(stop), 0);
    assert_int_equal(fake_state(fake, "c"), -1);
    fake_destroy(fake);
}

/* One that is stopped while an alter hook has its spec has no process to signal. */
static void signal_is_refused_before_there_is_an_instance(void **state)
{
    struct fake_hub *fake = fake_create("", 7);
    (void)state;
    fake_hook_add(fake, "child_data_alter", "h", 0, 1000);
    fake_start(fake, "c", "");
    fake_stop(fake, "c");
    assert_int_equal(fake_state(fake, "c"), PH_STATE_STOPPING);
    assert_int_equal(fake_code(fake_signal(fake, "c", SIGKILL_NUMBER)), PH_EREFUSED);
    fake_destroy(fake);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(stop_waits_for_who_asks_for_time),
        cmocka_unit_test(stall_of_the_node_is_not_blamed_on_the_child),
        cmocka_unit_test(module_children_that_queue_for_a_worker_are_not_killed),
        cmocka_unit_test(time_of_a_module_child_is_prolonged_within_limits),
        cmocka_unit_test(signal_reaches_a_child_that_is_stopping),
        cmocka_unit_test(signal_is_refused_before_there_is_an_instance),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
