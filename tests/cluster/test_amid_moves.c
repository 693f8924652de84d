/* Requests that meet a child on its way from n1 to n2. */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/op.h"

static char id[16];

static int set_up(void **state)
{
    *state = fc_create_settled(3, "migration=cold");
    (void)fc_start_one(*state, id);
    return 0;
}

static int tear_down(void **state)
{
    fc_destroy(*state);
    return 0;
}

/* The target refuses the state, so only the source can remember the child. */
static void child_that_is_stopped_on_its_way_is_remembered(void **state)
{
    struct fake_cluster *c = *state;
    c->pipes[0][1].late_ms = 100;
    (void)fc_pin(c, 0, id, "n2");
    for (unsigned ms = 0; ms < 1000 && fc_where(c, id) == 0; ms++)
        fc_run(c, 1);
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 1), id), 2000), 0);
    assert_int_equal(c->nodes[1]->starts, 0);
    assert_non_null(ph_past_find(&fc_hub(c, 0)->hub, id, strlen(id)));
    assert_string_equal(fake_last(fc_hub(c, 0), "child_stopped", id)->type, "child_stopped");
}

/* A start on the target is not yet an arrival: it may fail. */
static void repeated_migrate_waits_for_the_move(void **state)
{
    struct fake_cluster *c = *state;
    c->nodes[1]->slow = true;
    (void)fc_pin(c, 2, id, "n2");
    fc_run_until_at(c, id, 1);
    fc_run(c, 200);
    struct ph_op *again = fc_pin(c, 2, id, "n2");
    assert_int_equal(fc_wait(c, again, 200), 1);
    fake_up(fc_hub(c, 1), id);
    assert_int_equal(fc_wait(c, again, 200), 0);
}

/* n3 hears that the child has left n1 before it hears of it from n2, where it is slow to end. */
static void stop_waits_for_an_instance_that_it_has_not_seen(void **state)
{
    struct fake_cluster *c = *state;
    c->pipes[1][2].late_ms = 100;
    c->nodes[1]->lingers = true;
    assert_int_equal(fc_wait(c, fc_pin(c, 0, id, "n2"), 50), 0);
    fc_run(c, 10);
    struct ph_op *stop = fake_stop(fc_hub(c, 2), id);
    assert_int_equal(fc_wait(c, stop, 500), 1);
    fake_down(fc_hub(c, 1), id, PH_EXIT_CODE, 0);
    assert_int_equal(fc_wait(c, stop, 300), 0);
    assert_null(ph_past_find(&fc_hub(c, 2)->hub, id, strlen(id)));
}

/* The same if it has come and gone between two frames: the stop does not wait for a time-out. */
static void stop_ends_with_an_instance_that_it_never_sees(void **state)
{
    struct fake_cluster *c = *state;
    c->pipes[1][2].full = true;
    assert_int_equal(fc_wait(c, fc_pin(c, 0, id, "n2"), 50), 0);
    fc_run(c, 10);
    struct ph_op *stop = fake_stop(fc_hub(c, 2), id);
    assert_int_equal(fc_wait(c, stop, 50), 1);
    c->pipes[1][2].full = false;
    assert_int_equal(fc_wait(c, stop, 300), 0);
}

/* Whether or not n3 has seen the child on n2, it is the only one left to remember it. */
static void child_whose_node_is_lost_in_its_stop_is_remembered(void **state)
{
    (void)state;
    for (unsigned seen = 0; seen < 2; seen++) {
        struct fake_cluster *c = fc_create_settled(3, "migration=cold");
        (void)fc_start_one(c, id);
        c->pipes[1][2].full = !seen;
        assert_int_equal(fc_wait(c, fc_pin(c, 0, id, "n2"), 50), 0);
        fc_run(c, 10);
        fc_kill(c, 1, true);
        assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 2), id), 10000), 0);
        assert_non_null(ph_past_find(&fc_hub(c, 2)->hub, id, strlen(id)));
        fc_destroy(c);
    }
}

/* n3 still sees the child on n1. It asks n2 next if it has heard of that by the time of the answer.
 */
static void restart_that_misses_the_child_does_not_call_it_gone(void **state)
{
    (void)state;
    for (unsigned hears = 0; hears < 2; hears++) {
        struct fake_cluster *c = fc_create_settled(3, "migration=cold");
        (void)fc_start_one(c, id);
        c->pipes[0][2].late_ms = 100;
        c->pipes[1][2].late_ms = hears ? 100 : 500;
        assert_int_equal(fc_wait(c, fc_pin(c, 0, id, "n2"), 50), 0);
        assert_int_equal(fc_wait(c, fake_restart(fc_hub(c, 2), id), 1000),
                         hears ? 0 : PH_ESTOPPING);
        assert_int_equal(c->nodes[1]->starts, 1 + hears);
        fc_destroy(c);
    }
}

/* The target has shown the child, but keeps nothing of a start that has failed. */
static void child_that_fails_on_its_target_is_remembered(void **state)
{
    struct fake_cluster *c = *state;
    c->nodes[1]->slow = true;
    (void)fc_pin(c, 0, id, "n2");
    fc_run_until_at(c, id, 1);
    fc_run(c, 200);
    c->pipes[1][0].late_ms = 100;
    fake_down(fc_hub(c, 1), id, PH_EXIT_CODE, 1);
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 0), id), 2000), 0);
    assert_non_null(ph_past_find(&fc_hub(c, 0)->hub, id, strlen(id)));
}

/* n1 would start the child if it ran nowhere. It hears from n2 sooner than from n3, which stops it.
 */
static void stopped_child_is_not_taken_over(void **state)
{
    struct fake_cluster *c = *state;
    assert_int_equal(fc_wait(c, fc_pin(c, 0, id, "n2"), 1000), 0);
    fc_settle(c);
    uint64_t starts = fc_starts(c);
    c->pipes[2][0].late_ms = 200;
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 2), id), 2000), 0);
    fc_run(c, 1000);
    assert_int_equal(fc_starts(c), starts);
}

/* Nodes that cannot run a child tell again where it went from there, long after it has gone on. */
static void stop_does_not_wait_for_an_old_move(void **state)
{
    (void)state;
    for (unsigned asked = 0; asked < 4; asked++) {
        struct fake_cluster *c = fc_create_settled(4, "");
        assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "p", "max_restarts=0 retry=1h"), 1000),
                         0);
        for (unsigned crashes = 0; crashes < 4; crashes++) {
            fc_crash(c, (unsigned)fc_where(c, "p"), "p");
            fc_run(c, 1000);
        }
        for (unsigned node = 0; node < 4; node++)
            c->nodes[node]->fails = "p";
        (void)fc_pin(c, 0, "p", "n1");
        fc_run(c, 500);
        assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, asked), "p"), 200), 0);
        fc_destroy(c);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
        TEST(child_that_is_stopped_on_its_way_is_remembered),
        TEST(repeated_migrate_waits_for_the_move),
        TEST(stop_waits_for_an_instance_that_it_has_not_seen),
        TEST(stop_ends_with_an_instance_that_it_never_sees),
        TEST(child_that_fails_on_its_target_is_remembered),
        TEST(stopped_child_is_not_taken_over),
        cmocka_unit_test(child_whose_node_is_lost_in_its_stop_is_remembered),
        cmocka_unit_test(restart_that_misses_the_child_does_not_call_it_gone),
        cmocka_unit_test(stop_does_not_wait_for_an_old_move),
#undef TEST
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
