/* One request moves many children: what the target is asked, and what its loss means for the rest.
 */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "engine/base/op.h"
#include "tests/lib/fakecluster_many.h"

enum { N1, N2, N3 };

static int set_up(void **state)
{
    *state = fc_create_settled(2, "");
    return 0;
}

static int tear_down(void **state)
{
    fc_destroy(*state);
    return 0;
}

static void move_to(struct fake_cluster *c, const char *ids, const char *node)
{
    assert_int_equal(fc_wait(c, fc_pin(c, N1, ids, node), 5000), 0);
}

static void start_on_n1(struct fake_cluster *c, const char *ids, const char *spec)
{
    assert_int_equal(fc_wait(c, fc_drain(c, N1, "n2", true), 5000), 0);
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, N1), ids, spec), 5000), 0);
    move_to(c, ids, "n1");
    assert_int_equal(fc_wait(c, fc_drain(c, N1, "n2", false), 5000), 0);
    fc_settle(c);
}

static void restart_n2(struct fake_cluster *c)
{
    fc_kill(c, N2, false);
    fc_run(c, 500);
    fc_add(c, N2);
}

/* The first child shows that the target has the module. That says nothing about other modules. */
static void target_is_asked_until_it_has_the_module(void **state)
{
    struct fake_cluster *c = *state;
    start_on_n1(c, "c-[1..100]", "args=loaded");
    start_on_n1(c, "other", "args=loaded module=other");
    move_to(c, "c-1", "n2");
    assert_int_equal(c->nodes[N2]->looks, 1);
    move_to(c, "other", "n2");
    assert_int_equal(c->nodes[N2]->looks, 2);
    move_to(c, "c-[2..100]", "n2");
    assert_int_equal(c->nodes[N2]->looks, 2);
}

/* Earlier moves do not show that it answers now. */
static void no_child_is_stopped_for_a_silent_target(void **state)
{
    struct fake_cluster *c = *state;
    enum ph_state listed;
    start_on_n1(c, "c-[1..2]", "args=loaded");
    move_to(c, "c-1", "n2");
    fc_run(c, 300);
    fc_cut(c, N2, N1);
    (void)fc_pin(c, N1, "c-2", "n2");
    fc_run(c, 100);
    assert_int_equal(fc_listed(c, N1, "c-2", &listed), N1);
    assert_int_equal(listed, PH_STATE_RUNNING);
}

/* A program may be removed at any time. */
static void target_is_asked_for_each_program(void **state)
{
    struct fake_cluster *c = *state;
    start_on_n1(c, "c-[1..2]", "args=program");
    move_to(c, "c-1", "n2");
    move_to(c, "c-2", "n2");
    assert_int_equal(c->nodes[N2]->looks, 2);
}

/* It has come back without the module: no child is stopped for it. */
static void restarted_target_is_asked_again(void **state)
{
    struct fake_cluster *c = *state;
    start_on_n1(c, "c-1", "args=loaded");
    move_to(c, "c-1", "n2");
    move_to(c, "c-1", "n1");
    start_on_n1(c, "plain", "");
    restart_n2(c);
    move_to(c, "plain", "n2");
    c->nodes[N2]->fails_all = true;
    size_t starts = c->nodes[N1]->starts;
    assert_int_not_equal(fc_wait(c, fc_pin(c, N1, "c-1", "n2"), 5000), 0);
    assert_int_equal(c->nodes[N2]->looks, 1);
    assert_int_equal(c->nodes[N1]->starts, starts);
}

/* Only the first child is stopped for a target that cannot run the module any more. */
static void target_that_refuses_is_asked_again(void **state)
{
    struct fake_cluster *c = *state;
    start_on_n1(c, "c-[1..3]", "args=loaded");
    move_to(c, "c-1", "n2");
    c->nodes[N2]->fails_all = true;
    size_t starts = c->nodes[N1]->starts;
    (void)fc_pin(c, N1, "c-2", "n2");
    fc_run(c, 50);
    assert_int_equal(c->nodes[N1]->starts, starts + 1);
    (void)fc_pin(c, N1, "c-3", "n2");
    fc_run(c, 50);
    assert_int_equal(c->nodes[N1]->starts, starts + 1);
}

/* The request has not reached its last children yet when the target is lost. They are pinned like
 * the first ones. A request that begins without its target pins none. */
static void all_move_when_a_lost_target_returns(void **state)
{
    enum { CHILDREN = PH_JOB_MOVES + 1000 };
    struct fake_cluster *c = *state;
    start_on_n1(c, "c-[1..17384]", "");
    start_on_n1(c, "late", "");
    c->nodes[N2]->slow = true;
    struct ph_op *op = fc_pin(c, N1, "c-[1..17384]", "n2");
    fc_run(c, 20);
    fc_kill(c, N2, false);
    assert_int_not_equal(fc_wait(c, op, 5000), 1);
    assert_int_equal(ph_op_result(op)->failed, CHILDREN);
    assert_string_equal(fc_failure(op), "its target was lost: it moves when that is back");
    assert_int_equal(fc_wait(c, fc_pin(c, N1, "late", "n2"), 100), PH_EREFUSED);
    fc_add(c, N2);
    assert_int_equal(fc_local(c, N2), CHILDREN);
}

/* Each slice takes a millisecond here, and the loss is known within a few. */
static void requests_to_a_lost_target_fail_in_slices(void **state)
{
    struct fake_cluster *c = *state;
    start_on_n1(c, "c-[1..2000]", "");
    c->nodes[N2]->slow = true;
    struct ph_op *op = fc_pin(c, N1, "c-[1..2000]", "n2");
    fc_run(c, 20);
    fc_hub(c, N1)->hub.slice_max = 8;
    fc_kill(c, N2, false);
    for (unsigned ms = 0; ms < 1000 && !fake_count_records(fc_hub(c, N1), "node_down"); ms++)
        fc_run(c, 1);
    assert_string_equal(fake_last(fc_hub(c, N1), "node_down", "")->type, "node_down");
    assert_int_equal(fc_wait(c, op, 1), 1);
    assert_int_not_equal(fc_wait(c, op, 5000), 1);
    assert_int_equal(ph_op_result(op)->failed, 2000);
}

/* The earlier request reaches the last child after the later one, which has lost its target. */
static void pin_to_a_lost_target_has_the_last_word(void **state)
{
    struct fake_cluster *c = *state;
    start_on_n1(c, "c-[1..17384]", "");
    start_on_n1(c, "d-[1..17384]", "");
    start_on_n1(c, "last", "");
    fc_add(c, N3);
    c->nodes[N2]->slow = c->nodes[N3]->slow = true;
    struct ph_op *earlier = fc_pin(c, N1, "c-[1..17384] last", "n3");
    (void)fc_pin(c, N1, "d-[1..17384] last", "n2");
    fc_run(c, 20);
    fc_kill(c, N2, false);
    fc_run(c, 500);
    fc_kill(c, N3, false);
    assert_int_not_equal(fc_wait(c, earlier, 5000), 1);
    fc_add(c, N2);
    assert_int_equal(fc_where(c, "last"), N2);
}

static bool assert_cut_off(void *arg, const struct ph_op_outcome *outcome)
{
    (void)arg;
    assert_int_equal(outcome->code, PH_ESTOPPING);
    return true;
}

/* No other node would learn of its pins, so it promises no move. */
static void node_that_has_left_pins_no_more(void **state)
{
    struct fake_cluster *c = *state;
    start_on_n1(c, "c-[1..17384]", "");
    fc_add(c, N3);
    c->nodes[N2]->slow = true;
    struct ph_op *op = fc_pin(c, N3, "c-[1..17384]", "n2");
    fc_run(c, 20);
    assert_int_equal(fc_wait(c, fc_leave(c, N3), 5000), 0);
    assert_int_equal(fc_wait(c, op, 5000), PH_ESTOPPING);
    ph_op_each(op, assert_cut_off, NULL);
}

#define MASS_TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        MASS_TEST(target_is_asked_until_it_has_the_module),
        MASS_TEST(no_child_is_stopped_for_a_silent_target),
        MASS_TEST(target_is_asked_for_each_program),
        MASS_TEST(restarted_target_is_asked_again),
        MASS_TEST(target_that_refuses_is_asked_again),
        MASS_TEST(all_move_when_a_lost_target_returns),
        MASS_TEST(requests_to_a_lost_target_fail_in_slices),
        MASS_TEST(pin_to_a_lost_target_has_the_last_word),
        MASS_TEST(node_that_has_left_pins_no_more),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
