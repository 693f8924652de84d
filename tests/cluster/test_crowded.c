/* A worker has no room for the state of a child: the child goes on, and is saved later. */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "engine/base/base.h"
#include "engine/cluster/move.h"

static struct ph_cluster *source(struct fake_cluster *c)
{
    return fc_hub(c, 0)->hub.cluster;
}

/* Other states fill the room just as the child is to be saved, until the test gives it back. */
static struct ph_op *begin_crowded(struct fake_cluster *c, const char *id)
{
    c->nodes[0]->crowded = true;
    struct ph_op *move = fc_pin(c, 1, id, "n2");
    fc_run(c, 100);
    assert_false(c->nodes[0]->crowded);
    assert_false(ph_op_is_done(move));
    return move;
}

static void make_room(struct fake_cluster *c)
{
    source(c)->moves.bytes -= PH_IN_TRANSIT_MAX;
}

/* Cold or hot: it reads messages meanwhile, and nobody is told of a failure. */
static void child_works_until_there_is_room(void **state)
{
    (void)state;
    static const char *const modes[] = {"migration=cold", "migration=hot"};
    for (unsigned i = 0; i < PH_COUNT_OF(modes); i++) {
        char id[16];
        enum ph_state shown;
        struct fake_cluster *c = fc_create_settled(3, modes[i]);
        struct ph_op *move = begin_crowded(c, fc_start_one(c, id));
        fc_send(c, 2, id, "meanwhile");
        fc_run(c, 100);
        assert_int_equal(fc_heard(c, id, "meanwhile"), 1);
        assert_int_equal(fc_listed(c, 2, id, &shown), 0);
        assert_int_equal(shown, PH_STATE_RUNNING);
        make_room(c);
        assert_int_equal(fc_wait(c, move, 100), 0);
        assert_string_equal(fc_state(c, id), "born n1 n2");
        assert_int_equal(c->nodes[1]->prepares, i);
        assert_int_equal(source(c)->moves.aborts + source(c)->moves.saving, 0);
        fc_destroy(c);
    }
}

/* It is not stopped for a target that has died meanwhile. */
static void waiting_child_outlives_its_target(void **state)
{
    (void)state;
    char id[16];
    struct fake_cluster *c = fc_create_settled(3, "");
    (void)begin_crowded(c, fc_start_one(c, id));
    size_t starts = c->nodes[0]->starts;
    fc_kill(c, 1, false);
    fc_run(c, 5000);
    make_room(c);
    fc_settle(c);
    assert_string_equal(fc_state(c, id), "born n1");
    assert_int_equal(c->nodes[0]->starts, starts);
    fc_assert_at_rest(c);
    fc_destroy(c);
}

/* A save that never ends is charged the size of the last state, but holds up no such child. */
static void waiting_child_passes_a_stuck_save(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "");
    fc_start(c, 0, "w-[1..2]");
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "w-[1..2]", "n1"), 1000), 0);
    c->nodes[0]->lazy = "w-1";
    (void)fc_pin(c, 1, "w-1", "n2");
    fc_run(c, 100);
    struct ph_op *move = begin_crowded(c, "w-2");
    make_room(c);
    assert_int_equal(source(c)->moves.saving, 1);
    assert_int_equal(fc_wait(c, move, 100), 0);
    fc_destroy(c);
}

/* Bytes that a worker is still writing take room, too. */
static void waiting_child_awaits_a_large_save(void **state)
{
    (void)state;
    char id[16];
    struct fake_cluster *c = fc_create_settled(3, "");
    struct ph_in_transit *transit = &fc_hub(c, 0)->hub.child_host.in_transit;
    struct ph_op *move = begin_crowded(c, fc_start_one(c, id));
    source(c)->moves.saving++;
    source(c)->moves.state_bytes = 1;
    ph_in_transit_add(transit, 0, PH_IN_TRANSIT_MAX);
    make_room(c);
    assert_int_equal(fc_wait(c, move, 1000), 1);
    ph_in_transit_written(transit, PH_IN_TRANSIT_MAX);
    assert_int_equal(fc_wait(c, move, 100), 0);
    fc_destroy(c);
}

/* The workers' count starts from what the hub knows with each order. */
static void order_tells_the_bytes_in_transit(void **state)
{
    (void)state;
    char id[16];
    struct fake_cluster *c = fc_create_settled(2, "");
    struct ph_in_transit *transit = &fc_hub(c, 0)->hub.child_host.in_transit;
    ph_in_transit_add(transit, 0, 2 * (uint64_t)PH_IN_TRANSIT_MAX);
    ph_in_transit_written(transit, 2 * (uint64_t)PH_IN_TRANSIT_MAX);
    assert_int_equal(fc_wait(c, fc_pin(c, 1, fc_start_one(c, id), "n2"), 100), 0);
    assert_false(ph_in_transit_is_full(transit));
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(child_works_until_there_is_room),
        cmocka_unit_test(waiting_child_outlives_its_target),
        cmocka_unit_test(waiting_child_passes_a_stuck_save),
        cmocka_unit_test(waiting_child_awaits_a_large_save),
        cmocka_unit_test(order_tells_the_bytes_in_transit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
