/* What `leave` does with the hub's children and its journal if the other nodes cannot take them. */
#include "tests/lib/fakecluster_quorum.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static struct fake_cluster *create_with_journals(unsigned nodes, const char *options)
{
    struct fake_cluster *c = fc_create(0, options);
    c->keeps = true;
    for (unsigned node = 0; node < nodes; node++)
        fc_begin(c, node, options);
    fc_link_all(c);
    fc_settle(c);
    return c;
}

/* It has no child of its own, and the other node has died unnoticed. */
static void last_node_that_knows_the_children_stays(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    fc_start(c, 0, "a-[1..12]");
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "a-[1..12]", "n2"), 5000), 0);
    fc_settle(c);
    fc_kill(c, 1, true);
    assert_int_equal(fc_wait(c, fc_leave(c, 0), 20000), PH_EREFUSED);
    fc_settle(c);
    assert_int_equal(fc_local(c, 0), 12);
    fc_destroy(c);
}

/* The slow disk of the one that leaves is all that it still waits for. */
static void node_that_ends_hands_over_to_an_empty_one_that_leaves(void **state)
{
    (void)state;
    struct fake_cluster *c = create_with_journals(2, "");
    fc_start(c, 0, "a-[1..12]");
    c->stalled = 1;
    struct ph_op *leave = fc_leave(c, 0);
    fc_run(c, 5000);
    assert_int_equal(fc_local(c, 0), 0);
    struct ph_op *end = fc_begin_end(c, 1);
    assert_int_equal(fc_wait(c, leave, 20000), PH_EREFUSED);
    c->stalled = 0;
    assert_int_equal(fc_wait(c, end, 20000), 0);
    assert_int_equal(fc_local(c, 0), 12);
    assert_int_equal(fake_count_records(fc_hub(c, 0), "child_moved"), 12);
    fc_destroy(c);
}

/* The leave goes through, since the drained node stays. */
static void node_that_ends_does_not_wait_for_a_leave_beside_a_drained_one(void **state)
{
    (void)state;
    struct fake_cluster *c = create_with_journals(3, "");
    fc_start(c, 0, "a-[1..12]");
    assert_int_equal(fc_wait(c, fc_drain(c, 0, "n3", true), 5000), 0);
    c->stalled = 1;
    struct ph_op *leave = fc_leave(c, 0);
    fc_run(c, 5000);
    assert_int_equal(fc_wait(c, fc_begin_end(c, 1), 5000), 0);
    c->stalled = 0;
    assert_int_equal(fc_wait(c, leave, 20000), 0);
    fc_destroy(c);
}

/* Otherwise its next start would run the children of its former hub. */
static void leave_beside_a_drained_node_empties_the_journal(void **state)
{
    (void)state;
    struct fake_cluster *c = create_with_journals(2, "");
    fc_start(c, 0, "a-[1..12]");
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "a-[1..12]", "n2"), 5000), 0);
    assert_int_equal(fc_wait(c, fc_moves(c, 0, PH_MOVES_PAUSE), 5000), 0);
    struct ph_op *drain = fc_drain(c, 0, "n2", true);
    fc_run(c, 1000);
    assert_int_equal(fc_wait(c, fc_leave(c, 0), 20000), 0);
    (void)fc_wait(c, drain, 1000);
    fc_kill(c, 0, false);
    fc_begin(c, 0, "");
    fc_run(c, 20000);
    assert_int_equal(ph_directory_wanted_count(fc_hub(c, 0)->hub.directory), 0);
    fc_destroy(c);
}

/* The journal counts as failed while it is filled again, which must not hide a real fault. */
static void fault_amid_a_refill_is_told(void **state)
{
    (void)state;
    struct fake_cluster *c = create_with_journals(2, "");
    fc_start(c, 0, "a-[1..12]");
    c->stalled = 1;
    struct ph_op *leave = fc_leave(c, 0);
    fc_run(c, 5000);
    c->disks[0].fails = true;
    fc_kill(c, 1, false);
    assert_int_equal(fc_wait(c, leave, 20000), PH_EREFUSED);
    c->stalled = 0;
    fc_run(c, 100);
    assert_int_equal(fake_count_records(fc_hub(c, 0), "journal_failed"), 1);
    fc_destroy(c);
}

/* One node of three is down, so the one that leaves keeps its vote. It loses the other one between
 * emptying its journal and its goodbye, and is the last that knows the children. */
static void leave_that_is_called_off_fills_the_journal_again(void **state)
{
    (void)state;
    struct fake_cluster *c = create_with_journals(3, "partition=majority");
    fc_kill(c, 2, false);
    fc_run(c, 8000);
    fc_start(c, 0, "a-[1..12]");
    c->stalled = 1;
    struct ph_op *leave = fc_leave(c, 0);
    fc_run(c, 5000);
    assert_true(fc_hub(c, 0)->hub.cluster->journal.emptied);
    fc_kill(c, 1, false);
    assert_int_equal(fc_wait(c, leave, 20000), PH_EREFUSED);
    c->stalled = 0;
    fc_run(c, 100);
    assert_int_equal(fake_count_records(fc_hub(c, 0), "journal_kept"), 0); /* nothing had failed */
    fc_kill(c, 0, false);
    fc_begin(c, 0, "partition=majority");
    fc_begin(c, 2, "partition=majority");
    fc_link_all(c);
    fc_run(c, 20000);
    assert_int_equal(fc_local(c, 0) + fc_local(c, 2), 12);
    fc_destroy(c);
}

/* The disk is slow to report a fault from before the leave, and drops the renewal behind that. */
static void late_fault_of_a_disk_ends_no_retries(void **state)
{
    (void)state;
    struct fake_cluster *c = create_with_journals(2, "");
    c->disks[0].fails = true;
    fc_start(c, 1, "a-[1..12]");
    c->stalled = 1;
    fc_run(c, 1500);
    assert_int_equal(fc_wait(c, fc_leave(c, 0), 20000), 0);
    fc_run(c, 1500);
    c->stalled = 0;
    c->disks[0].fails = false;
    fc_run(c, 3000);
    assert_int_equal(fake_count_records(fc_hub(c, 0), "journal_kept"), 1);
    fc_destroy(c);
}

/* Each node counts from 1 after its leave. Together they count from the initial size again, also if
 * the size does not grow with the hub. */
static void nodes_that_have_all_left_get_their_size_back(void **state)
{
    (void)state;
    struct fake_cluster *c =
        fc_create_settled(3, "partition=majority majority.initial_size=2 majority.track_max=false");
    struct ph_op *leaves[3];
    for (unsigned node = 0; node < 3; node++)
        leaves[node] = fc_leave(c, node);
    for (unsigned node = 0; node < 3; node++)
        assert_int_equal(fc_wait(c, leaves[node], 20000), 0);
    fc_assert_sizes(c, 1);
    for (unsigned node = 0; node < 3; node++)
        fc_join(c, node);
    fc_settle(c);
    fc_assert_sizes(c, 2);
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(last_node_that_knows_the_children_stays),
        cmocka_unit_test(node_that_ends_hands_over_to_an_empty_one_that_leaves),
        cmocka_unit_test(node_that_ends_does_not_wait_for_a_leave_beside_a_drained_one),
        cmocka_unit_test(leave_beside_a_drained_node_empties_the_journal),
        cmocka_unit_test(fault_amid_a_refill_is_told),
        cmocka_unit_test(leave_that_is_called_off_fills_the_journal_again),
        cmocka_unit_test(late_fault_of_a_disk_ends_no_retries),
        cmocka_unit_test(nodes_that_have_all_left_get_their_size_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
