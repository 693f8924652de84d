/* Nodes leave a hub under partition=majority: from how many a quorum counts then, also if others
 * crash or are cut off meanwhile. */
#include "tests/lib/fakecluster_quorum.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

#include "engine/base/extras.h"

#define MAJORITY "partition=majority"

/* Five nodes are taken away until one is left, and it runs everything. Who comes back counts. */
static void hub_shrinks_to_one_node(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(5, MAJORITY);
    fc_start(c, 0, "a-[1..20]");
    for (unsigned node = 4; node > 0; node--) {
        assert_in_range(fc_end(c, node), 0, 500);
        fc_settle(c);
        fc_assert_sizes(c, node);
        fc_assert_listed_everywhere(c, "a-[1..20]");
    }
    assert_int_equal(fc_fences(c), 0);
    fc_begin(c, 1, MAJORITY);
    fc_begin(c, 2, MAJORITY);
    fc_link_all(c);
    fc_settle(c);
    fc_assert_sizes(c, 3);
    assert_int_equal(c->doubled, 0);
    fc_destroy(c);
}

/* A child that is listed here and waits for a look may have gone. Its row comes before the flush,
 * or the member would go on sending messages for it. */
static void flush_waits_for_the_last_row(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    struct ph_hub *hub = &fc_hub(c, 0)->hub;
    char id[16];
    fc_start_one(c, id);
    ph_cluster_touch(hub, ph_child_entry(fake_child(fc_hub(c, 0), id)));
    assert_false(ph_mail_has_ended(hub));
    assert_int_equal(hub->cluster->members[1]->flush, 0);
    fc_run(c, 10);
    assert_false(ph_mail_has_ended(hub));
    assert_int_not_equal(hub->cluster->members[1]->flush, 0);
    fc_destroy(c);
}

/* The last node restarts from its disk, at any moment after the others have left. */
static void last_node_returns_alone(void **state)
{
    (void)state;
    for (unsigned after_ms = 0; after_ms < 600; after_ms += 30) {
        struct fake_cluster *c = fc_create(0, MAJORITY);
        c->keeps = true;
        for (unsigned node = 0; node < 3; node++)
            fc_begin(c, node, MAJORITY);
        fc_link_all(c);
        fc_settle(c);
        fc_start(c, 0, "a-[1..12]");
        fc_end(c, 1);
        fc_end(c, 2);
        fc_run(c, after_ms);
        fc_kill(c, 0, false);
        fc_begin(c, 0, MAJORITY);
        fc_run_as_one(c, 20000);
        assert_int_equal(fc_local(c, 0), 12);
        fc_destroy(c);
    }
}

/* `leave` is one, too; and the node that has left is a hub of its own. */
static void hub_that_leaves_counts_for_itself(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, MAJORITY);
    fc_start(c, 0, "a-[1..20]");
    for (unsigned node = 2; node > 0; node--) {
        assert_int_equal(fc_wait(c, fc_leave(c, node), 1000), 0);
        fc_run(c, 5000);
        assert_int_equal(fc_size(c, 0), node);
        assert_int_equal(fc_size(c, node), 1);
    }
    assert_int_equal(fc_fences(c), 0);
    assert_int_equal(fc_local(c, 0), 20);
    for (unsigned node = 1; node < 3; node++)
        assert_int_equal(fc_wait(c, fc_join(c, node), 1000), 0);
    fc_settle(c);
    fc_assert_sizes(c, 3);
    fc_destroy(c);
}

/* Of several that leave at once each one counts, whoever is first. */
static void leaves_at_once_all_count(void **state)
{
    (void)state;
    for (unsigned late = 0; late < 10; late++) {
        struct fake_cluster *c = fc_create_settled(5, MAJORITY);
        struct ph_op *ops[5];
        fc_start(c, 0, "a-[1..20]");
        c->pipes[2][4].late_ms = c->pipes[4][2].late_ms = late;
        c->pipes[3][1].late_ms = late % 4;
        for (unsigned node = 1; node < 5; node++) {
            ops[node] = fc_begin_end(c, node);
            fc_run(c, late % 3);
        }
        for (unsigned node = 1; node < 5; node++)
            assert_int_equal(fc_wait(c, ops[node], 20000), 0);
        for (unsigned node = 1; node < 5; node++)
            fc_kill(c, node, false);
        fc_settle(c);
        assert_int_equal(fc_size(c, 0), 1);
        assert_int_equal(fc_fences(c), 0);
        assert_int_equal(fc_local(c, 0), 20);
        fc_destroy(c);
    }
}

/* Who dies may be cut off only. */
static void crash_lowers_nothing(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(5, MAJORITY);
    fc_kill(c, 4, false);
    fc_kill(c, 3, true);
    fc_run(c, 8000);
    fc_assert_sizes(c, 5);
    assert_int_equal(fc_fences(c), 0);
    fc_end(c, 2);
    fc_run(c, 5000);
    assert_true(fc_is_fenced(c, 0) && fc_is_fenced(c, 1)); /* two of five */
    fc_assert_sizes(c, 5);
    fc_destroy(c);
}

/* One node of three is down, and another one is restarted in an orderly way. */
static void restart_of_a_needed_voter_restores_the_quorum(void **state)
{
    (void)state;
    for (unsigned run = 0; run < 4; run++) {
        struct fake_cluster *c = fc_create(0, MAJORITY);
        c->keeps = run & 1;
        for (unsigned node = 0; node < 3; node++)
            fc_begin(c, node, MAJORITY);
        fc_link_all(c);
        fc_settle(c);
        fc_start(c, 0, "a-[1..12]");
        fc_kill(c, 2, run & 2);
        fc_run(c, 8000);
        fc_end(c, 1);
        fc_run(c, 1000);
        assert_true(fc_is_fenced(c, 0));
        fc_begin(c, 1, MAJORITY);
        fc_link_all(c);
        fc_run(c, 20000);
        assert_int_equal(fc_local(c, 0) + fc_local(c, 1), 12);
        assert_int_equal(c->doubled, 0);
        fc_destroy(c);
    }
}

/* Lost heartbeats delay a leave, and do not make it forgotten. */
static void leave_outlasts_lost_heartbeats(void **state)
{
    (void)state;
    for (unsigned after_ms = 0; after_ms < 12; after_ms++) {
        for (unsigned lost = 1; lost < 24; lost += 5) {
            struct fake_cluster *c = fc_create_settled(3, MAJORITY);
            struct ph_op *op = fc_begin_end(c, 2);
            fc_run(c, after_ms);
            c->drop[PH_FRAME_HEARTBEAT] = lost;
            assert_int_equal(fc_wait(c, op, 20000), 0);
            fc_kill(c, 2, false);
            fc_run(c, 5000);
            fc_assert_sizes(c, 2);
            assert_int_equal(fc_fences(c), 0);
            fc_destroy(c);
        }
    }
}

/* A cut in the middle of one or two leaves: whatever each side knows of them, one of them at most
 * runs on, and nothing runs twice. */
static void cut_during_leaves_leaves_one_side(void **state)
{
    (void)state;
    for (unsigned after_ms = 0; after_ms < 16; after_ms += FC_STRIDE) {
        for (unsigned side = 1; side < 16; side++) {
            struct fake_cluster *c = fc_create_settled(4, MAJORITY);
            fc_start(c, 0, "a-[1..10]");
            fc_begin_end(c, 3);
            if (side & 1)
                fc_begin_end(c, 2);
            c->pipes[3][1].late_ms = side % 3;
            fc_run(c, after_ms);
            fc_split(c, side);
            fc_run_as_one(c, 12000);
            assert_in_range(fc_sides(c), 0, 1);
            fc_heal(c);
            fc_run_as_one(c, 12000);
            assert_in_range(fc_sides(c), 0, 1);
            fc_destroy(c);
        }
    }
}

/* A node that leaves loses the member that still runs by its lease, and meets one that was away:
 * that one waits for the lease, although the smaller size makes it a majority with a new node. */
static void leave_outlasts_the_lease_it_gave(void **state)
{
    (void)state;
    for (unsigned after_ms = 0; after_ms < 40; after_ms++) {
        struct fake_cluster *c = fc_create_settled(3, MAJORITY);
        fc_start(c, 0, "a-[1..12]");
        fc_split(c, 1 << 2 | 1 << 3);
        fc_begin(c, 3, MAJORITY);
        fc_link(c, 2, 3);
        fc_run_as_one(c, 8000);
        fc_begin_end(c, 1);
        fc_run(c, after_ms);
        fc_heal(c);
        fc_split(c, 1 << 0);
        fc_link_all(c);
        fc_run_as_one(c, 15000);
        fc_destroy(c);
    }
}

/* Members that know nothing of it would go on counting the one that leaves. */
static void leave_beside_an_old_member_lowers_nothing(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create(4, MAJORITY);
    c->protocols[1] = 1;
    fc_link_all(c);
    fc_settle(c);
    assert_in_range(fc_end(c, 3), 0, 500);
    fc_settle(c);
    fc_assert_sizes(c, 4);
    c->protocols[1] = PH_PROTOCOL_MAX; /* it was upgraded */
    for (unsigned other = 0; other < 3; other += 2)
        fc_break(c, 1, other);
    fc_run(c, 100);
    fc_settle(c);
    fc_end(c, 2);
    fc_settle(c);
    fc_assert_sizes(c, 3);
    fc_destroy(c);
}

/* Nodes that begin count from majority.initial_size: two of them would be a second majority of
 * three beside a last one that counts from itself alone. */
static void leaves_stop_at_the_initial_size(void **state)
{
    static const char *const options = MAJORITY " majority.initial_size=3";
    (void)state;
    struct fake_cluster *c = fc_create_settled(5, options);
    fc_start(c, 0, "a-[1..20]");
    for (unsigned node = 4; node > 1; node--)
        fc_end(c, node);
    fc_settle(c);
    fc_assert_sizes(c, 3);
    assert_false(fc_is_fenced(c, 0) || fc_is_fenced(c, 1));
    fc_begin(c, 2, options);
    fc_begin(c, 3, options);
    fc_link(c, 2, 3);
    fc_end(c, 1);
    fc_run_as_one(c, 10000);
    assert_true(fc_is_fenced(c, 0));
    assert_int_equal(fc_sides(c), 1);
    fc_destroy(c);
}

/* When all end nobody resigns: who comes first the next time is no majority. */
static void end_of_all_lowers_nothing(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, MAJORITY);
    struct ph_op *ops[3];
    for (unsigned node = 0; node < 3; node++)
        ops[node] = fc_begin_end(c, node);
    for (unsigned node = 0; node < 3; node++)
        assert_int_equal(fc_wait(c, ops[node], 10000), 0);
    fc_assert_sizes(c, 3);
    fc_destroy(c);
}

/* A node that leaves asks the others for their last messages, and is through when they have
 * answered: at once where there are none. */
static void flush_is_answered_at_once(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "");
    assert_int_equal(fc_wait(c, fc_leave(c, 2), 100), 0);
    for (unsigned node = 0; node < 2; node++)
        assert_int_equal(fc_hub(c, node)->hub.cluster->refused_frames, 0);
    fc_destroy(c);
}

/* The request is lost with its session. The leave does not wait for `dead-after` then. */
static void flush_is_asked_for_again_in_a_new_session(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "");
    c->pipes[2][1].stream_ms = 300; /* the leave outlasts the break */
    c->drop[PH_FRAME_MAIL] = 1;
    struct ph_op *leave = fc_leave(c, 1);
    fc_run(c, 50);
    assert_int_equal(c->drop[PH_FRAME_MAIL], 0);
    fc_break(c, 0, 1);
    assert_int_equal(fc_wait(c, leave, 2000), 0);
    fc_destroy(c);
}

/* A busy node sends a message the old way, and answers the flush, in one batch of steps. The
 * message arrives first, and is passed on. */
static void flush_is_answered_behind_the_last_message(void **state)
{
    (void)state;
    for (int ends = 0; ends < 2; ends++) {
        struct fake_cluster *c = fc_create_settled(3, "");
        char id[16];
        fc_start_one(c, id);
        fc_drain(c, 0, "n3", true);
        fc_settle(c);
        c->nodes[2]->paused_ms = c->now_ms + 200;
        fc_send(c, 2, id, "last");
        assert_int_equal(fc_wait(c, ends ? fc_begin_end(c, 0) : fc_leave(c, 0), 1000), 0);
        fc_run(c, 100);
        assert_int_equal(fc_heard(c, id, "last"), 1);
        fc_destroy(c);
    }
}

/* A state is on its way to a node that ends in order and never looks at it. The message that went
 * with it is handled by the source, whether or not that node is back before the source decides. */
static void goodbye_gives_unread_messages_back(void **state)
{
    (void)state;
    for (int returns = 0; returns < 2; returns++) {
        struct fake_cluster *c = fc_create_settled(3, "");
        char id[16];
        fc_start_one(c, id);
        c->pipes[2][0].late_ms = 400; /* the source decides when it has heard of all */
        c->nodes[0]->mute = true;
        fc_send(c, 0, id, "unread");
        c->drop[PH_FRAME_MOVE_REQUESTS] = 1;
        fc_pin(c, 0, id, "n2");
        fc_run(c, 10);
        assert_int_equal(c->drop[PH_FRAME_MOVE_REQUESTS], 0);
        c->nodes[0]->mute = false;
        fc_end(c, 1);
        if (returns) {
            fc_begin(c, 1, "");
            fc_link_all(c);
        }
        fc_settle(c);
        assert_int_equal(fc_heard(c, id, "unread"), 1);
        fc_destroy(c);
    }
}

/* The result of a leave counts the children that have left the node, as that of a drain does. */
static void leave_counts_what_it_hands_over(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, MAJORITY);
    fc_start(c, 0, "a-[1..30]");
    fc_settle(c);
    uint64_t local = fc_local(c, 2);
    assert_in_range(local, 1, 29);
    struct ph_op *leave = fc_leave(c, 2);
    assert_int_equal(fc_wait(c, leave, 5000), 0);
    assert_int_equal(ph_op_result(leave)->changed, local);
    fc_destroy(c);
}

/* The node stays a member like any other, and may leave later. */
static void leave_is_refused_if_the_others_are_drained(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, MAJORITY);
    fc_start(c, 0, "a-[1..20]");
    assert_int_equal(fc_wait(c, fc_drain(c, 0, "n2", true), 5000), 0);
    assert_int_equal(fc_wait(c, fc_leave(c, 0), 1000), PH_EREFUSED);
    fc_start(c, 1, "b-[1..20]");
    fc_settle(c);
    assert_int_equal(fc_local(c, 0), 40);
    assert_int_equal(fc_wait(c, fc_drain(c, 0, "n2", false), 1000), 0);
    assert_int_equal(fc_wait(c, fc_leave(c, 0), 5000), 0);
    assert_int_equal(fc_local(c, 1), 40);
    fc_destroy(c);
}

/* The others would count it for their quorum for good. The next leave lowers the size. */
static void leave_is_refused_if_the_node_is_cut_off(void **state)
{
    (void)state;
    for (unsigned after_ms = 0; after_ms < 4; after_ms++) {
        struct fake_cluster *c = fc_create_settled(4, MAJORITY);
        fc_start(c, 0, "a-[1..20]");
        fc_settle(c);
        struct ph_op *leave = fc_leave(c, 0);
        fc_run(c, after_ms);
        fc_split(c, 1);
        assert_int_equal(fc_wait(c, leave, 20000), PH_EREFUSED);
        fc_heal(c);
        fc_settle(c);
        assert_int_equal(fc_wait(c, fc_leave(c, 0), 20000), 0);
        assert_int_equal(fc_hub(c, 1)->hub.cluster->quorum_max, 3);
        fc_destroy(c);
    }
}

/* One child cannot start on the other node, and comes back each time. The others have gone. */
static void leave_is_refused_if_a_child_keeps_coming_back(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, MAJORITY " shutdown.timeout=20s");
    char id[16];
    c->nodes[1]->fails = fc_start_one(c, id);
    fc_start(c, 0, "a-[1..20]");
    fc_run(c, 60000);
    struct ph_op *leave = fc_leave(c, 0);
    assert_int_equal(fc_wait(c, leave, 19000), 1);
    assert_int_equal(fc_local(c, 0), 1);
    assert_int_equal(fc_wait(c, leave, 2000), PH_EREFUSED);
    fc_settle(c);
    assert_int_equal(fc_where(c, id), 0);
    fc_destroy(c);
}

/* `p` runs on n1. The other node cannot run it, and has refused to keep it. */
static struct fake_cluster *create_with_unwelcome_child(void)
{
    struct fake_cluster *c = fc_create_settled(2, MAJORITY " shutdown.timeout=5s");
    c->nodes[1]->fails_all = true;
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "p", "args=program"), 5000), 0);
    assert_int_not_equal(fc_wait(c, fc_pin(c, 0, "p", "n2"), 5000), 0);
    fc_settle(c);
    ph_directory_find_rcu(c->nodes[0]->directory, "p", 1)->left_not = true;
    return c;
}

/* A later leave asks the other node again. */
static void leave_stops_no_child_that_nobody_keeps(void **state)
{
    (void)state;
    struct fake_cluster *c = create_with_unwelcome_child();
    uint64_t starts = c->nodes[0]->starts;
    assert_int_equal(fc_wait(c, fc_leave(c, 0), 10000), PH_EREFUSED);
    assert_int_equal(fc_where(c, "p"), 0);
    assert_int_equal(c->nodes[0]->starts, starts);
    fc_settle(c);
    assert_int_equal(fc_wait(c, fc_leave(c, 0), 4000), 0);
    fc_destroy(c);
}

/* The node is drained, too, and the child that only it can run belongs there again. */
static void drain_ends_after_a_leave_that_was_refused(void **state)
{
    (void)state;
    struct fake_cluster *c = create_with_unwelcome_child();
    struct ph_op *leave = fc_leave(c, 0), *drain = fc_drain(c, 0, "n1", true);
    assert_int_equal(fc_wait(c, leave, 10000), PH_EREFUSED);
    assert_int_equal(fc_wait(c, drain, 10000), PH_EFAILED);
    fc_settle(c);
    fc_destroy(c);
}

/* A single move takes longer than shutdown.timeout: it waits for its turn. */
static void leave_goes_on_while_children_go(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, MAJORITY " shutdown.timeout=500ms move.rate=1");
    fc_start(c, 0, "a-[1..30]");
    fc_settle(c);
    struct ph_op *leave = fc_leave(c, 0);
    assert_int_equal(fc_wait(c, leave, 6000), 1);
    assert_int_equal(fc_wait(c, leave, 60000), 0);
    fc_destroy(c);
}

/* It needs no other node, so it does not matter whether that one is drained. */
static void leave_waits_for_a_slow_stop(void **state)
{
    (void)state;
    for (int drained = 0; drained < 2; drained++) {
        struct fake_cluster *c = fc_create_settled(2, MAJORITY " shutdown.timeout=1s");
        char id[16];
        fc_start_one(c, id);
        assert_int_equal(fc_wait(c, fc_drain(c, 0, "n2", drained), 1000), 0);
        c->nodes[0]->lingers = true;
        fake_stop(fc_hub(c, 0), id);
        struct ph_op *leave = fc_leave(c, 0);
        assert_int_equal(fc_wait(c, leave, 3000), 1);
        fc_exit(c, 0, id, 0);
        assert_int_equal(fc_wait(c, leave, 5000), 0);
        fc_destroy(c);
    }
}

/* Neither waits for the other, and no child is lost. */
static void last_two_nodes_do_not_both_leave(void **state)
{
    (void)state;
    for (unsigned after_ms = 0; after_ms < 4; after_ms++) {
        struct fake_cluster *c = fc_create_settled(2, MAJORITY);
        fc_start(c, 0, "a-[1..20]");
        fc_settle(c);
        struct ph_op *first = fc_leave(c, 0);
        fc_run(c, after_ms);
        int codes[] = {fc_wait(c, fc_leave(c, 1), 10000), fc_wait(c, first, 10000)};
        for (unsigned i = 0; i < 2; i++)
            assert_true(codes[i] == 0 || codes[i] == PH_EREFUSED);
        fc_run(c, 10000);
        assert_int_equal(fc_local(c, 0) + fc_local(c, 1), 20);
        assert_int_equal(c->doubled, 0);
        fc_destroy(c);
    }
}

/* n2 ends while n1 still hands a child over. That leave is called off, so the child of n2 has a
 * node to go to. */
static void node_that_ends_waits_for_a_leave_to_be_called_off(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    char id[16];
    fc_wait(c, fc_pin(c, 0, fc_start_one(c, id), "n2"), 5000);
    fc_start(c, 0, "lazy");
    fc_wait(c, fc_pin(c, 0, "lazy", "n1"), 5000);
    fc_settle(c);
    c->nodes[0]->lazy = "lazy";
    struct ph_op *leave = fc_leave(c, 0);
    fc_run(c, 100);
    assert_in_range(fc_end(c, 1), 0, 1000);
    assert_int_equal(fc_wait(c, leave, 1000), PH_EREFUSED);
    fc_run_until_at(c, id, 0);
    assert_string_equal(fc_state(c, id), "born n1 n2 n1");
    fc_destroy(c);
}

/* The other node has just taken the children when it ends, too, and needs long to stop them. */
static void node_that_ends_sees_its_last_moves_arrive(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    fc_start(c, 0, "a-[1..20]");
    fc_settle(c);
    c->pipes[0][1].full = true; /* the rows of n1 come after its answers */
    c->nodes[0]->lingers = true;
    struct ph_op *end = fc_begin_end(c, 1);
    fc_run(c, 10);
    fc_begin_end(c, 0);
    fc_run(c, 10);
    c->pipes[0][1].full = false;
    assert_int_equal(fc_wait(c, end, 1000), 0);
    fc_destroy(c);
}

/* The node that leaves is drained, or ends, too: it will take no child, whatever it hears. */
static void node_that_ends_waits_for_no_other_leave(void **state)
{
    (void)state;
    for (int drained = 0; drained < 2; drained++) {
        struct fake_cluster *c = fc_create_settled(2, "");
        fc_start(c, 0, "a-[1..20]");
        fc_settle(c);
        c->nodes[0]->busy = c->nodes[0]->lingers = true;
        fc_leave(c, 0);
        if (drained)
            fc_drain(c, 1, "n1", true);
        else
            fc_begin_end(c, 0);
        fc_run(c, 10);
        c->pipes[1][0].late_ms = 1000;
        fc_begin_end(c, 1);
        fc_run(c, 100);
        assert_int_equal(fc_local(c, 1), 0);
        fc_destroy(c);
    }
}

/* How many the node has ever written. */
static uint64_t intents_of(struct fake_cluster *c, unsigned node)
{
    return ph_cluster_commit_point(&fc_hub(c, node)->hub).pushed;
}

/* A replacement is under way on another node. Its rollback would want the child here once more. */
static void node_that_has_left_rolls_nothing_back(void **state)
{
    (void)state;
    const struct ph_start_options replace = {.if_exists = PH_IF_EXISTS_REPLACE, .rollback = true};
    struct fake_cluster *c = fc_create_settled(3, MAJORITY);
    char id[16];
    fc_start_one(c, id);
    c->nodes[0]->slow = true;
    struct ph_op *start = fake_start_with(fc_hub(c, 2), id, "args=new", replace);
    assert_int_equal(fc_wait(c, fc_leave(c, 2), 5000), 0);
    assert_int_equal(fc_wait(c, start, 1000), PH_ESTOPPING);
    fc_run(c, 1000);
    assert_int_equal(intents_of(c, 2), 1);
    assert_int_equal(fake_state(fc_hub(c, 0), id), PH_STATE_STARTING);
    fc_destroy(c);
}

/* Most of its ids wait for their turn, since no child comes up on the others. */
static void node_that_has_left_starts_no_rest(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, MAJORITY);
    char ids[32];
    snprintf(ids, sizeof ids, "a-[1..%d]", PH_JOB_WINDOW + 100);
    c->nodes[0]->slow = true;
    struct ph_op *leave = fc_leave(c, 1);
    fc_run(c, 1);
    struct ph_op *start = fake_start(fc_hub(c, 1), ids, "");
    assert_int_equal(fc_wait(c, leave, 20000), 0);
    assert_int_equal(fc_wait(c, start, 1000), PH_ESTOPPING);
    assert_int_equal(intents_of(c, 1), PH_JOB_WINDOW);
    assert_int_equal(fc_local(c, 0), PH_JOB_WINDOW);
    fc_destroy(c);
}

/* As on a node that starts, a request waits until the others were met. */
static void start_right_after_a_join_finds_its_child(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, MAJORITY);
    char id[16];
    fc_start_one(c, id);
    assert_int_equal(fc_wait(c, fc_leave(c, 2), 5000), 0);
    fc_run(c, 5000);
    uint64_t starts = fc_starts(c);
    assert_int_equal(fc_wait(c, fc_join(c, 2), 1000), 0);
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 2), id, ""), 1000), 0);
    fc_settle(c);
    assert_int_equal(fc_starts(c), starts);
    fc_destroy(c);
}

/* It reaches only one of the others, so it stays out of their view. */
static void node_that_cannot_join_again_answers_requests(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, MAJORITY);
    assert_int_equal(fc_wait(c, fc_leave(c, 2), 5000), 0);
    fc_run(c, 20000);
    fc_start(c, 2, "own");
    fc_cut(c, 2, 1);
    fc_cut(c, 1, 2);
    assert_int_equal(fc_wait(c, fc_join(c, 2), 1000), 0);
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 2), "own"), 10000), 0);
    assert_int_equal(fc_members(c, 2)->in_view, 1);
    fc_destroy(c);
}

/* With a lead its requests would win over later ones of other nodes. */
static void leaves_put_no_clock_ahead(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    fc_run(c, 30000);
    for (unsigned round = 0; round < 10; round++) {
        assert_int_equal(fc_wait(c, fc_leave(c, 0), 1000), 0);
        assert_int_equal(fc_wait(c, fc_join(c, 0), 1000), 0);
        fc_settle(c);
    }
    assert_in_range(ph_hub_clock(&fc_hub(c, 0)->hub), c->now_ms - 1000, c->now_ms + 1000);
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(hub_shrinks_to_one_node),
        cmocka_unit_test(last_node_returns_alone),
        cmocka_unit_test(hub_that_leaves_counts_for_itself),
        cmocka_unit_test(leaves_at_once_all_count),
        cmocka_unit_test(crash_lowers_nothing),
        cmocka_unit_test(restart_of_a_needed_voter_restores_the_quorum),
        cmocka_unit_test(leave_outlasts_lost_heartbeats),
        cmocka_unit_test(cut_during_leaves_leaves_one_side),
        cmocka_unit_test(leave_outlasts_the_lease_it_gave),
        cmocka_unit_test(leave_beside_an_old_member_lowers_nothing),
        cmocka_unit_test(leaves_stop_at_the_initial_size),
        cmocka_unit_test(end_of_all_lowers_nothing),
        cmocka_unit_test(flush_is_answered_at_once),
        cmocka_unit_test(flush_is_asked_for_again_in_a_new_session),
        cmocka_unit_test(flush_is_answered_behind_the_last_message),
        cmocka_unit_test(goodbye_gives_unread_messages_back),
        cmocka_unit_test(leave_counts_what_it_hands_over),
        cmocka_unit_test(leave_is_refused_if_the_others_are_drained),
        cmocka_unit_test(leave_is_refused_if_the_node_is_cut_off),
        cmocka_unit_test(leave_is_refused_if_a_child_keeps_coming_back),
        cmocka_unit_test(leave_stops_no_child_that_nobody_keeps),
        cmocka_unit_test(drain_ends_after_a_leave_that_was_refused),
        cmocka_unit_test(leave_goes_on_while_children_go),
        cmocka_unit_test(leave_waits_for_a_slow_stop),
        cmocka_unit_test(last_two_nodes_do_not_both_leave),
        cmocka_unit_test(node_that_ends_waits_for_a_leave_to_be_called_off),
        cmocka_unit_test(node_that_ends_sees_its_last_moves_arrive),
        cmocka_unit_test(node_that_ends_waits_for_no_other_leave),
        cmocka_unit_test(node_that_has_left_rolls_nothing_back),
        cmocka_unit_test(flush_waits_for_the_last_row),
        cmocka_unit_test(node_that_has_left_starts_no_rest),
        cmocka_unit_test(leaves_put_no_clock_ahead),
        cmocka_unit_test(start_right_after_a_join_finds_its_child),
        cmocka_unit_test(node_that_cannot_join_again_answers_requests),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
