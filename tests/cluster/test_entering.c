/* A node has said hello, and is not in the view yet. No child runs twice because of that. */
#include "tests/lib/fakecluster.h"

#include <limits.h>
#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "engine/cluster/frames.h"

enum { MEMBER = 0, NEWCOMER = 1, LOCK_MS = 20000, FAR_MS = 200, LATE_MS = 1500 };

static void lock_member(struct fake_cluster *c)
{
    assert_int_equal(fc_wait(c, fake_lock(fc_hub(c, MEMBER), "hold", 1, LOCK_MS), 100), 0);
}

static void assert_end_as_one(struct fake_cluster *c)
{
    fc_run(c, LOCK_MS);
    fc_settle(c);
    assert_int_equal(c->doubled, 0);
}

/* ---- Starts ---------------------------------------------------------------------------------- */

/* In a large hub the rows of a node may come long before its intents. */
static void start_leaves_a_child_that_is_known_only_by_its_row(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create(2, "");
    fc_start(c, NEWCOMER, "web");
    c->drop[PH_FRAME_INTENTS] = c->drop[PH_FRAME_REPAIRED] = UINT_MAX;
    fc_link_all(c);
    fc_run(c, 100);
    struct ph_op *start = fake_start(fc_hub(c, MEMBER), "web", "");
    fc_run(c, 100);
    assert_int_equal(fc_where(c, "web"), NEWCOMER);
    c->drop[PH_FRAME_INTENTS] = c->drop[PH_FRAME_REPAIRED] = 0;
    fc_break(c, MEMBER, NEWCOMER);
    assert_int_equal(fc_wait(c, start, 10000), 0);
    assert_end_as_one(c);
    fc_destroy(c);
}

/* With a size that does not grow, a node that has left counts from as many as its former hub. It
 * has a quorum of its own, however long the lock of that hub keeps it out. */
static void node_that_is_kept_out_leaves_a_replacement_to_the_hub(void **state)
{
    (void)state;
    const struct ph_start_options replace = {.if_exists = PH_IF_EXISTS_REPLACE};
    struct fake_cluster *c = fc_create_settled(2, "partition=majority majority.track_max=false");
    char id[16];
    fc_start_one(c, id);
    assert_int_equal(fc_wait(c, fc_leave(c, NEWCOMER), 10000), 0);
    lock_member(c);
    fc_join(c, NEWCOMER);
    fc_run(c, LOCK_MS / 2);
    struct ph_op *start = fake_start_with(fc_hub(c, NEWCOMER), id, "args=new", replace);
    fc_run(c, 1000);
    assert_int_equal(fc_where(c, id), MEMBER);
    assert_int_equal(fc_wait(c, start, LOCK_MS), 0);
    assert_end_as_one(c);
    fc_destroy(c);
}

/* Nothing has to be said while the child is known to run. No event marks the end of that. */
static void node_that_is_kept_out_says_so_when_it_loses_sight_of_the_child(void **state)
{
    (void)state;
    enum { THIRD = 2 };
    const struct ph_start_options replace = {.if_exists = PH_IF_EXISTS_REPLACE};
    struct fake_cluster *c = fc_create_settled(2, "partition=majority");
    char id[16];
    fc_start_one(c, id);
    for (unsigned node = 0; node < THIRD; node++)
        fake_lock(fc_hub(c, node), "hold", PH_PRIORITY_LOCKED, LOCK_MS);
    fc_begin(c, THIRD, c->options);
    fc_start(c, THIRD, "own");
    fc_link_all(c);
    fc_run(c, 1000);
    (void)fake_start_with(fc_hub(c, THIRD), id, "args=new", replace);
    fc_run(c, 4000);
    assert_int_equal(fake_count_records(fc_hub(c, THIRD), "children_withheld"), 0);
    fc_cut(c, MEMBER, THIRD);
    fc_run(c, 10000);
    assert_int_equal(fake_count_records(fc_hub(c, THIRD), "children_withheld"), 1);
    fc_destroy(c);
}

/* ---- Moves ----------------------------------------------------------------------------------- */

/* Returns at the hello of the new generation. The view keeps the former one for a round trip. */
static void restart_unnoticed(struct fake_cluster *c)
{
    fc_kill(c, NEWCOMER, true);
    fc_begin(c, NEWCOMER, "");
    c->pipes[NEWCOMER][MEMBER].late_ms = FAR_MS;
    fc_link_all(c);
    const struct ph_member *seen = fc_hub(c, MEMBER)->hub.cluster->members[NEWCOMER];
    for (unsigned ms = 0; !ph_member_is_back(seen); ms++) {
        assert_true(ms < 2 * FAR_MS);
        fc_run(c, 1);
    }
    c->pipes[MEMBER][NEWCOMER].stream_ms = LATE_MS;
}

/* Under a lock the view only loses the former generation. A state that is on its way then would be
 * resumed here, and started there, too. */
static void notice_restart_under_a_lock(struct fake_cluster *c)
{
    fc_run(c, 10);
    lock_member(c);
    fc_run(c, LATE_MS);
    c->pipes[MEMBER][NEWCOMER].stream_ms = 0;
    assert_end_as_one(c);
}

/* The last heartbeat of the former generation had this view, which says nothing of the new one. */
static void no_move_begins_to_a_generation_outside_of_the_view(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    char id[16];
    fc_start_one(c, id);
    restart_unnoticed(c);
    fc_pin_mode(c, MEMBER, id, "n2", PH_MOVE_COLD);
    notice_restart_under_a_lock(c);
    assert_int_equal(fake_count_records(fc_hub(c, MEMBER), "move_aborted"), 0);
    assert_string_equal(fc_state(c, id), "born n1 n2");
    fc_destroy(c);
}

/* The child continues where it is, and moves when the target has joined. */
static void state_is_not_sent_to_a_target_that_has_restarted_amid_the_save(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    char id[16];
    fc_start_one(c, id);
    c->nodes[MEMBER]->busy = true;
    fc_pin_mode(c, MEMBER, id, "n2", PH_MOVE_COLD);
    fc_run(c, 50);
    fake_assert_state(fc_hub(c, MEMBER), id, PH_STATE_MOVING);
    restart_unnoticed(c);
    c->nodes[MEMBER]->busy = false;
    ph_child_order(fake_child(fc_hub(c, MEMBER), id), (struct ph_order){.type = PH_ORDER_SAVE});
    notice_restart_under_a_lock(c);
    assert_int_equal(fc_where(c, id), NEWCOMER);
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(start_leaves_a_child_that_is_known_only_by_its_row),
        cmocka_unit_test(node_that_is_kept_out_leaves_a_replacement_to_the_hub),
        cmocka_unit_test(node_that_is_kept_out_says_so_when_it_loses_sight_of_the_child),
        cmocka_unit_test(no_move_begins_to_a_generation_outside_of_the_view),
        cmocka_unit_test(state_is_not_sent_to_a_target_that_has_restarted_amid_the_save),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
