/* A node that begins, and others that may run what it would start. */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/op.h"
#include "tests/lib/fakecluster_many.h"

static int set_up(void **state)
{
    *state = fc_create_settled(2, "");
    ((struct fake_cluster *)*state)->expects = 1;
    return 0;
}

static int tear_down(void **state)
{
    fc_destroy(*state);
    return 0;
}

/* The same configuration on a node that comes: nothing begins anew, and its start is no fault. */
static void same_start_changes_nothing(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[0..29]");
    fc_settle(c);
    uint64_t starts = fc_starts(c);
    fc_begin(c, 2, "");
    struct ph_op *op = fake_start(fc_hub(c, 2), "a-[0..29]", "");
    fc_run(c, 1000);
    assert_int_equal(fc_local(c, 2), 0);
    fc_link_all(c);
    assert_int_equal(fc_wait(c, op, 5000), 0);
    assert_int_equal(op->result.same, 30);
    fc_settle(c);
    assert_int_equal(fc_starts(c), starts + fc_local(c, 2)); /* cold moves to its share */
    for (unsigned i = 0; i < 30; i++) {
        char id[8];
        snprintf(id, sizeof id, "a-%u", i);
        assert_non_null(strstr(fc_state(c, id), "born"));
    }
}

/* The others hold its name for a while if it returns at another address. A real twin, which is
 * refused for ever, begins alone in the end. */
static void node_that_is_refused_for_its_name_waits_longer(void **state)
{
    struct fake_cluster *c = *state;
    fc_begin(c, 2, "");
    (void)fake_start(fc_hub(c, 2), "a", "");
    for (unsigned ms = 0; ms < PH_NAME_TAKEN_MS; ms += 1000) {
        assert_int_equal(fc_local(c, 2), 0);
        fc_post_event(&fc_hub(c, 2)->hub, ph_event_create(PH_EVENT_NAME_TAKEN));
        fc_run(c, 1000);
    }
    fc_run(c, 1000);
    assert_int_equal(fc_local(c, 2), 1);
}

/* What was stopped while the node was away stays stopped, and its stop is no start's to undo. */
static void stop_goes_before_what_waited(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[0..9]");
    fc_settle(c);
    fc_begin(c, 2, "");
    struct ph_op *op = fake_stop(fc_hub(c, 2), "a-3"); /* it knows of no a-3 yet */
    fc_run(c, 100);
    fc_link_all(c);
    assert_int_equal(fc_wait(c, op, 5000), 0);
    fc_settle(c);
    assert_int_equal(fc_where(c, "a-3"), FC_NOWHERE);
}

/* What a node's configuration says is older than what was done since it was written. */
static void configuration_undoes_nothing(void **state)
{
    struct fake_cluster *c = *state;
    const struct ph_start_options keep = {.if_exists = PH_IF_EXISTS_KEEP};
    fc_start(c, 0, "a-[0..9]");
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 0), "a-1"), 1000), 0);
    struct ph_op *replace =
        fake_start_with(fc_hub(c, 0), "a-2", "args=new",
                        (struct ph_start_options){.if_exists = PH_IF_EXISTS_REPLACE});
    assert_int_equal(fc_wait(c, replace, 5000), 0);
    fc_settle(c);
    uint64_t starts = fc_starts(c);
    fc_begin(c, 2, "");
    struct ph_op *op = fake_start_with(fc_hub(c, 2), "a-[0..10]", "", keep);
    fc_link_all(c);
    assert_int_equal(fc_wait(c, op, 5000), 0);
    fc_settle(c);
    assert_int_equal(fc_where(c, "a-1"), FC_NOWHERE);
    assert_int_equal(op->result.changed, 1); /* a-10 is new */
    assert_int_equal(fc_starts(c), starts + 1 + fc_hub(c, 2)->hub.cluster->moves.moved_in);
    assert_int_equal(fake_count_records(fc_hub(c, 2), "config_differs"), 2);
}

/* At once it would count this node alone, and give it a quorum beside the others. */
static void quorum_reset_counts_the_nodes_that_are_met(void **state)
{
    struct fake_cluster *c = *state;
    struct ph_op *op;
    fc_begin(c, 2, "");
    fake_submit(fc_hub(c, 2), fake_event(fc_hub(c, 2), PH_EVENT_QUORUM, &op));
    fc_run(c, 100);
    fc_link_all(c);
    assert_int_equal(fc_wait(c, op, 5000), 0);
    assert_string_equal(fake_last(fc_hub(c, 2), "quorum_reset", NULL)->text,
                        "counted from 3 nodes");
}

/* When none of those that it was told of is there, it begins after a while. */
static void node_that_meets_nobody_begins(void **state)
{
    struct fake_cluster *c = *state;
    fc_begin(c, 2, "");
    struct ph_op *op = fake_start(fc_hub(c, 2), "a-[0..9]", "");
    uint64_t wait_ms = 2 * fc_hub(c, 2)->hub.cluster->dead_after_ms;
    fc_run(c, wait_ms - 100);
    assert_int_equal(fc_local(c, 2), 0);
    assert_int_equal(fc_wait(c, op, 200), 0);
    assert_int_equal(fc_local(c, 2), 10);
}

/* While others answer and a lock keeps it out it starts nothing, however long that lasts. */
static void node_that_is_kept_out_starts_nothing(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[0..9]");
    fc_settle(c);
    for (unsigned node = 0; node < 2; node++)
        fake_lock(fc_hub(c, node), "work", PH_PRIORITY_LOCKED, 120000);
    fc_begin(c, 2, "");
    fake_lock(fc_hub(c, 2), "work", PH_PRIORITY_LOCKED, 120000);
    struct ph_op *op = fake_start(fc_hub(c, 2), "a-[0..9]", "");
    fc_link_all(c);
    fc_run(c, 60000);
    assert_int_equal(fc_local(c, 2), 0);
    for (unsigned node = 0; node < 3; node++)
        fake_unlock(fc_hub(c, node), "work");
    assert_int_equal(fc_wait(c, op, 5000), 0);
    fc_settle(c);
    assert_int_equal(fc_local(c, 0) + fc_local(c, 1) + fc_local(c, 2), 10);
}

/* A node that was restarted gracefully learns what it had wanted from the others: that runs there,
 * and nothing of it begins anew. */
static void former_life_starts_nothing(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[0..29]");
    fc_settle(c);
    assert_int_equal(fc_wait(c, fc_leave(c, 0), 5000), 0);
    fc_kill(c, 0, false);
    fc_begin(c, 2, "");
    fc_link_all(c);
    fc_settle(c);
    uint64_t starts = fc_starts(c);
    c->expects = 0; /* the others call it back */
    fc_begin(c, 0, "");
    fc_link_all(c);
    fc_settle(c);
    assert_int_equal(fc_starts(c), starts + fc_local(c, 0));
    for (unsigned i = 0; i < 30; i++) {
        char id[8];
        snprintf(id, sizeof id, "a-%u", i);
        assert_int_equal(strncmp(fc_state(c, id), "born ", 5), 0);
    }
}

/* n3 and n4 begin with the same start as n1 and n2 had, and with slow links to those. */
static void begin_two_far_away(struct fake_cluster *c, uint64_t late_ms, struct ph_op *ops[2])
{
    for (unsigned node = 2; node < 4; node++) {
        fc_begin(c, node, "");
        ops[node - 2] = fake_start(fc_hub(c, node), "a-[0..29]", "");
    }
    fc_link_all(c);
    for (unsigned node = 2; node < 4; node++)
        for (unsigned old = 0; old < 2; old++)
            c->pipes[old][node].late_ms = c->pipes[node][old].late_ms = late_ms;
}

/* Two nodes that begin together meet each other first: before or after the hello of the others. */
static void nodes_that_begin_together_wait_for_the_rest(void **state)
{
    (void)state;
    for (uint64_t late_ms = 1; late_ms < 400; late_ms += 1 + late_ms / 2) {
        struct fake_cluster *c = fc_create_settled(2, "");
        struct ph_op *ops[2];
        fc_start(c, 0, "a-[0..29]");
        fc_settle(c);
        c->expects = 1;
        begin_two_far_away(c, late_ms, ops);
        for (unsigned i = 0; i < 2; i++) {
            assert_int_equal(fc_wait(c, ops[i], 5000), 0);
            assert_int_equal(ops[i]->result.same, 30);
        }
        fc_settle(c);
        assert_int_equal(c->doubled, 0);
        fc_destroy(c);
    }
}

static uint64_t ms_until_met(struct fake_cluster *c, unsigned node)
{
    uint64_t began_ms = c->now_ms;
    while (ph_cluster_is_to_meet(&fc_hub(c, node)->hub) && c->now_ms - began_ms < 10000)
        fc_run(c, 1);
    return c->now_ms - began_ms;
}

/* A node that answers, but never gets into the view, is waited for only until the deadline. */
static void wait_for_the_rest_has_the_same_deadline(void **state)
{
    struct fake_cluster *c = *state;
    fc_begin(c, 2, "");
    fc_begin(c, 3, "");
    struct ph_op *op = fake_start(fc_hub(c, 2), "a", "");
    fc_link(c, 2, 0);
    fc_link(c, 2, 1);
    c->pipes[3][2].late_ms = 50;
    fc_link(c, 2, 3);
    uint64_t wait_ms = 2 * fc_hub(c, 2)->hub.cluster->dead_after_ms;
    assert_in_range(ms_until_met(c, 2), wait_ms - 20, wait_ms + 20);
    assert_int_equal(fc_wait(c, op, 200), 0);
}

/* Nodes that all begin together wait for no timer. */
static void cold_start_waits_only_for_answers(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create(0, "");
    c->expects = FC_NODES - 1;
    for (unsigned node = 0; node < FC_NODES; node++)
        fc_begin(c, node, "");
    fc_link_all(c);
    assert_in_range(ms_until_met(c, 0), 1, 50);
    fc_destroy(c);
}

/* Four nodes with one configuration link in pairs first. No child begins twice. */
static void cold_start_waits_for_seeds_that_link_later(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create(0, "");
    struct ph_op *ops[4];
    c->expects = 3;
    for (unsigned node = 0; node < 4; node++) {
        fc_begin(c, node, "");
        ops[node] = fake_start(fc_hub(c, node), "a-[0..29]", "");
    }
    fc_link(c, 0, 1);
    fc_link(c, 2, 3);
    fc_run(c, fc_hub(c, 0)->hub.cluster->heartbeat_ms / 2);
    for (unsigned node = 0; node < 2; node++) {
        fc_link(c, node, 2);
        fc_link(c, node, 3);
    }
    for (unsigned node = 0; node < 4; node++)
        assert_int_equal(fc_wait(c, ops[node], 1000), 0);
    fc_settle(c);
    assert_int_equal(c->doubled, 0);
    fc_destroy(c);
}

/* A seed that is down delays new nodes by a heartbeat, and none that meets an older member. */
static void missing_seed_delays_little(void **state)
{
    struct fake_cluster *c = *state;
    uint64_t heartbeat_ms = fc_hub(c, 0)->hub.cluster->heartbeat_ms;
    c->expects = FC_NODES;
    fc_begin(c, 2, "");
    fc_link_all(c);
    assert_in_range(ms_until_met(c, 2), heartbeat_ms - 20, heartbeat_ms + 20);
    fc_run(c, 2 * fc_hub(c, 0)->hub.cluster->dead_after_ms);
    fc_begin(c, 3, "");
    fc_link_all(c);
    assert_in_range(ms_until_met(c, 3), 1, 50);
}

/* A linked node without the hub never says hello. It delays no node that joins an older member, and
 * two new ones by a heartbeat. */
static void node_without_the_hub_delays_little(void **state)
{
    struct fake_cluster *c = *state;
    fc_run(c, 2 * fc_hub(c, 0)->hub.cluster->dead_after_ms);
    for (unsigned node = 2; node < 5; node++)
        fc_begin(c, node, "");
    c->nodes[4]->paused_ms = UINT64_MAX;
    fc_link(c, 2, 4);
    fc_link(c, 2, 3);
    uint64_t heartbeat_ms = fc_hub(c, 2)->hub.cluster->heartbeat_ms;
    assert_in_range(ms_until_met(c, 2), 1, heartbeat_ms + 20);
    fc_kill(c, 2, false);
    fc_kill(c, 3, false);
    fc_begin(c, 2, "");
    fc_link_all(c);
    assert_in_range(ms_until_met(c, 2), 1, 10);
}

/* ---- Orders ---------------------------------------------------------------------------------- */

/* What the command `join` tells each hub of its node. */
static void expect_others(struct fake_cluster *c, unsigned node)
{
    struct ph_event *event = fake_event(fc_hub(c, node), PH_EVENT_LEAVE, NULL);
    event->place.on = event->place.expects = true;
    fc_post_event(&fc_hub(c, node)->hub, event);
}

/* The third node is asked before it has a link, and the others have set another option. */
static void set_before_the_link(struct fake_cluster *c)
{
    assert_int_equal(fc_set(c, 0, "lock.timeout=7s"), 0);
    assert_int_equal(fc_set(c, 2, "move.rate=5"), 1); /* it waits */
    fc_link_all(c);
    fc_settle(c);
    for (unsigned node = 0; node < 3; node++) {
        assert_int_equal(fc_hub(c, node)->hub.options.lock_timeout_ms, 7000);
        assert_int_equal(fc_hub(c, node)->hub.options.move_rate, 5);
    }
}

/* Its record would be the latest, with the defaults of all other options. */
static void set_on_a_new_node_keeps_the_other_options(void **state)
{
    fc_begin(*state, 2, "");
    set_before_the_link(*state);
}

/* The same for a node that began alone. */
static void set_after_a_join_keeps_the_other_options(void **state)
{
    struct fake_cluster *c = *state;
    c->expects = 0;
    fc_begin(c, 2, "");
    expect_others(c, 2);
    set_before_the_link(c);
}

/* The same for a node without a seed, whose journal names its members. */
static void set_on_a_returning_node_keeps_the_other_options(void **state)
{
    struct fake_cluster *c = *state;
    c->expects = 0;
    c->keeps = true;
    fc_begin(c, 2, "");
    fc_link_all(c);
    fc_settle(c);
    fc_kill(c, 2, false);
    fc_begin(c, 2, "");
    set_before_the_link(c);
}

/* Alone it has no other node to give children to. Several orders keep their order. */
static void orders_of_a_new_node_wait(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[0..29]");
    fc_begin(c, 2, "");
    struct ph_op *drain = fc_drain(c, 2, "n3", true), *pause = fc_moves(c, 2, PH_MOVES_PAUSE);
    struct ph_op *resume = fc_moves(c, 2, PH_MOVES_RESUME);
    assert_int_equal(fc_wait(c, pause, 1000), 1);
    fc_link_all(c);
    assert_int_equal(fc_wait(c, drain, 5000), 0);
    assert_int_equal(fc_wait(c, resume, 5000), 0);
    fc_settle(c);
    assert_int_equal(fc_local(c, 2), 0);
    assert_int_equal(fc_hub(c, 0)->hub.cluster->moves.order, PH_MOVES_RESUME);
}

/* It would find nothing to leave, and the node would become a member afterwards. */
static void leave_right_after_a_join_leaves(void **state)
{
    struct fake_cluster *c = *state;
    assert_int_equal(fc_wait(c, fc_leave(c, 1), 5000), 0);
    fc_join(c, 1);
    assert_int_equal(fc_wait(c, fc_leave(c, 1), 5000), 0);
    fc_run(c, 5000);
    assert_int_equal(fc_hub(c, 0)->hub.cluster->in_view, 1);
}

/* A `join` takes back a `leave` that waits, and leaves the other orders as they are. */
static void join_takes_back_a_leave_that_waits(void **state)
{
    struct fake_cluster *c = *state;
    fc_begin(c, 2, "");
    struct ph_op *pause = fc_moves(c, 2, PH_MOVES_PAUSE), *leave = fc_leave(c, 2);
    assert_int_equal(fc_wait(c, leave, 1000), 1);
    assert_int_equal(fc_wait(c, fc_join(c, 2), 10), 0);
    assert_int_equal(fake_code(leave), PH_EREFUSED);
    struct ph_op *drain = fc_drain(c, 2, "n3", true);
    fc_link_all(c);
    assert_int_equal(fc_wait(c, pause, 5000), 0);
    assert_int_equal(fc_wait(c, drain, 5000), 0);
    fc_run(c, 5000);
    assert_int_equal(fc_hub(c, 0)->hub.cluster->in_view, 3);
}

/* Also after a `join` that nobody answers. */
static void orders_wait_for_the_time_out_at_most(void **state)
{
    struct fake_cluster *c = *state;
    fc_begin(c, 2, "");
    uint64_t wait_ms = 2 * fc_hub(c, 2)->hub.cluster->dead_after_ms;
    for (unsigned joins = 0; joins < 2; joins++) {
        if (joins)
            expect_others(c, 2);
        struct ph_op *op = fc_moves(c, 2, PH_MOVES_PAUSE);
        assert_int_equal(fc_wait(c, op, wait_ms - 100), 1);
        assert_int_equal(fc_wait(c, op, 110), 0);
    }
}

/* A start would wait on, as long as the others answer. */
static void orders_go_on_while_a_node_is_kept_out(void **state)
{
    struct fake_cluster *c = *state;
    fc_begin(c, 2, "");
    uint64_t wait_ms = 2 * fc_hub(c, 2)->hub.cluster->dead_after_ms;
    fc_start(c, 0, "a-[0..9]");
    c->drop[PH_FRAME_INTENTS] = c->drop[PH_FRAME_PLACEMENTS] = UINT32_MAX;
    fc_link_all(c);
    assert_int_equal(fc_wait(c, fc_moves(c, 2, PH_MOVES_PAUSE), wait_ms + 10), 0);
    assert_false(fc_hub(c, 2)->hub.cluster->met);
}

/* The end of the hub does not wait for them. */
static void held_order_fails_when_its_hub_ends(void **state)
{
    struct fake_cluster *c = *state;
    fc_begin(c, 2, "");
    struct ph_op *op = fc_moves(c, 2, PH_MOVES_PAUSE);
    fc_run(c, 10);
    assert_int_equal(fc_wait(c, fake_shutdown(fc_hub(c, 2)), 100), 0);
    assert_int_equal(fake_code(op), PH_ESTOPPING);
}

#define MEETING_TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        MEETING_TEST(same_start_changes_nothing),
        MEETING_TEST(node_that_is_refused_for_its_name_waits_longer),
        MEETING_TEST(stop_goes_before_what_waited),
        MEETING_TEST(configuration_undoes_nothing),
        MEETING_TEST(node_that_meets_nobody_begins),
        MEETING_TEST(node_that_is_kept_out_starts_nothing),
        MEETING_TEST(former_life_starts_nothing),
        cmocka_unit_test(nodes_that_begin_together_wait_for_the_rest),
        MEETING_TEST(wait_for_the_rest_has_the_same_deadline),
        cmocka_unit_test(cold_start_waits_only_for_answers),
        cmocka_unit_test(cold_start_waits_for_seeds_that_link_later),
        MEETING_TEST(missing_seed_delays_little),
        MEETING_TEST(node_without_the_hub_delays_little),
        MEETING_TEST(set_on_a_new_node_keeps_the_other_options),
        MEETING_TEST(set_after_a_join_keeps_the_other_options),
        MEETING_TEST(set_on_a_returning_node_keeps_the_other_options),
        MEETING_TEST(orders_of_a_new_node_wait),
        MEETING_TEST(leave_right_after_a_join_leaves),
        MEETING_TEST(join_takes_back_a_leave_that_waits),
        MEETING_TEST(quorum_reset_counts_the_nodes_that_are_met),
        MEETING_TEST(orders_wait_for_the_time_out_at_most),
        MEETING_TEST(orders_go_on_while_a_node_is_kept_out),
        MEETING_TEST(held_order_fails_when_its_hub_ends),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
