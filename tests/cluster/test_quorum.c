/* From how many nodes a quorum counts: while a hub grows, shrinks, and is cut in the middle of it.
 */
#include "tests/lib/fakecluster_quorum.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/error.h"
#include "engine/base/extras.h"
#include "engine/base/op.h"
#include "engine/base/prng.h"
#include "ipc/command/plan.h"

#define MAJORITY "partition=majority"

enum { SEEDS = 300 };

/* ---- Growing -------------------------------------------------------------------------------- */

/* Who has yet to meet its first quorum is another thing than who has lost it. */
static void first_quorum_is_noted(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create(3, MAJORITY " majority.initial_size=3");
    fc_run(c, 2000);
    for (unsigned node = 0; node < 3; node++)
        assert_true(fc_is_fenced(c, node) && !fc_hub(c, node)->hub.was_whole);
    fc_link_all(c);
    fc_settle(c);
    assert_true(fc_hub(c, 2)->hub.was_whole);
    fc_split(c, 1 << 2);
    fc_run(c, 5000);
    assert_true(fc_is_fenced(c, 2));
    assert_true(fc_hub(c, 2)->hub.was_whole);
    fc_destroy(c);
}

/* What waits for the first quorum is refused when the node ends before that. */
static void node_ends_without_a_quorum(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create(1, MAJORITY " majority.initial_size=2");
    struct ph_op *op = fake_start(fc_hub(c, 0), "a-[1..9]", "");
    fc_run(c, 1000);
    assert_int_equal(fc_wait(c, fc_begin_end(c, 0), 1000), 0);
    assert_true(fc_wait(c, op, 1) < 0);
    fc_destroy(c);
}

/* Nodes with children of their own become one hub, one after the other, over links as they come:
 * nobody is fenced, and no child is stopped. */
static void joins_fence_nobody(void **state)
{
    (void)state;
    for (unsigned late = 0; late < 12; late++) {
        struct fake_cluster *c = fc_create(1, MAJORITY);
        fc_start(c, 0, "a-[1..9]");
        for (unsigned node = 1; node < FC_NODES; node++) {
            char ids[16];
            fc_begin(c, node, MAJORITY);
            snprintf(ids, sizeof ids, "n%u-[1..3]", node);
            fc_start(c, node, ids);
            c->pipes[node][0].late_ms = late * 7;
            c->pipes[0][node].late_ms = late % 3 * 40;
            c->drop[PH_FRAME_HEARTBEAT] = late;
            fc_link_all(c);
            fc_settle(c);
            assert_int_equal(fc_fences(c), 0);
            assert_int_equal(fc_size(c, node), node + 1);
        }
        fc_assert_sizes(c, FC_NODES);
        fc_assert_listed_everywhere(c, "a-[1..9] n4-[1..3]");
        assert_int_equal(c->doubled, 0);
        fc_destroy(c);
    }
}

/* Two come to three at once, and a cut parts those who know that from those who do not, at any time
 * of it: each side could be a majority of what it counts from. One of them at most runs on. */
static void cut_while_several_join_leaves_one_side(void **state)
{
    (void)state;
    for (unsigned after_ms = 0; after_ms < 40; after_ms++) {
        struct fake_cluster *c = fc_create_settled(3, MAJORITY);
        fc_start(c, 0, "a-[1..20]");
        fc_begin(c, 3, MAJORITY);
        fc_begin(c, 4, MAJORITY);
        c->pipes[3][1].late_ms = c->pipes[3][2].late_ms = after_ms % 5;
        c->pipes[4][1].late_ms = c->pipes[4][2].late_ms = after_ms % 7;
        fc_link_all(c);
        fc_run(c, after_ms);
        fc_split(c, 1 << 1 | 1 << 2);
        fc_run_as_one(c, 15000);
        assert_in_range(fc_sides(c), 0, 1);
        fc_heal(c);
        fc_settle(c);
        fc_assert_sizes(c, 5);
        fc_assert_listed_everywhere(c, "a-[1..20]");
        fc_destroy(c);
    }
}

/* Two nodes lose each other, and new ones come to both: each side could be a majority. None runs
 * until the two are together again. */
static void new_nodes_make_no_quorum(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, MAJORITY);
    fc_start(c, 0, "a-[1..20]");
    fc_split(c, 1 << 0 | 1 << 2);
    fc_run_as_one(c, 5000);
    for (unsigned node = 2; node < FC_NODES; node++)
        fc_begin(c, node, MAJORITY);
    fc_link_all(c);
    fc_split(c, 1 << 0 | 1 << 2);
    fc_run_as_one(c, 15000);
    assert_int_equal(fc_sides(c), 0);
    fc_heal(c);
    fc_settle(c);
    fc_assert_sizes(c, FC_NODES);
    assert_int_equal(fc_sides(c), 1);
    fc_assert_listed_everywhere(c, "a-[1..20]");
    fc_destroy(c);
}

/* A new node hears of a hub, of one node or of more, and loses it before it is one of it: it is no
 * majority, and starts nothing of what it has heard. */
static void newcomer_that_is_cut_off_takes_nothing_over(void **state)
{
    (void)state;
    for (unsigned run = 0; run < 120; run += FC_STRIDE) {
        unsigned nodes = 1 + run % 4;
        struct fake_cluster *c = fc_create_settled(nodes, MAJORITY);
        fc_start(c, 0, "a-[1..20]");
        fc_begin(c, nodes, MAJORITY);
        fc_link_all(c);
        fc_run(c, run / 4);
        fc_split(c, 1u << nodes);
        fc_run_as_one(c, 15000);
        assert_int_equal(fc_local(c, nodes), 0);
        fc_heal(c);
        fc_settle(c);
        assert_int_equal(fc_size(c, 0), nodes + 1);
        fc_destroy(c);
    }
}

/* … not even with the member that it had met, when that has begun anew and knows nothing of the
 * others: they are a majority. */
static void newcomer_remembers_the_hub_of_who_began_anew(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(4, MAJORITY);
    fc_start(c, 0, "a-[1..12]");
    fc_split(c, 1 << 2 | 1 << 4);
    fc_begin(c, 4, MAJORITY);
    fc_link(c, 2, 4);
    fc_run_as_one(c, 100);
    fc_kill(c, 2, false);
    fc_begin(c, 2, MAJORITY);
    fc_link(c, 2, 4);
    fc_run_as_one(c, 10000);
    assert_int_equal(fc_local(c, 2) + fc_local(c, 4), 0);
    fc_heal(c);
    fc_link_all(c);
    fc_settle(c);
    assert_int_equal(c->doubled, 0);
    fc_assert_listed_everywhere(c, "a-[1..12]");
    fc_destroy(c);
}

/* … and not with one that has left the hub in order, and comes back: the rest goes on. */
static void newcomer_remembers_the_hub_of_who_left(void **state)
{
    (void)state;
    for (unsigned after_ms = 0; after_ms < 40; after_ms += 3) {
        struct fake_cluster *c = fc_create_settled(2, MAJORITY);
        fc_start(c, 0, "a-[1..12]");
        fc_begin(c, 2, MAJORITY);
        struct ph_op *op = fc_begin_end(c, 1);
        fc_run(c, after_ms);
        fc_link(c, 1, 2);
        assert_int_equal(fc_wait(c, op, 20000), 0);
        fc_split(c, 1 << 0);
        fc_kill(c, 1, false);
        fc_begin(c, 1, MAJORITY);
        fc_link(c, 1, 2);
        fc_run_as_one(c, 15000);
        fc_destroy(c);
    }
}

/* … and not after a restart, when only its disk knows of the hub and its children. */
static void newcomer_that_restarts_remembers_the_hub(void **state)
{
    (void)state;
    for (unsigned nodes = 1; nodes < 4; nodes++) {
        struct fake_cluster *c = fc_create(0, MAJORITY);
        c->keeps = true;
        for (unsigned node = 0; node < nodes; node++)
            fc_begin(c, node, MAJORITY);
        fc_link_all(c);
        fc_settle(c);
        fc_start(c, 0, "a-[1..12]");
        for (unsigned node = 0; node < nodes; node++)
            fake_lock(fc_hub(c, node), "people", 10, 20000);
        fc_begin(c, nodes, MAJORITY);
        fc_link_all(c);
        fc_run_as_one(c, 1000);
        fc_split(c, 1u << nodes);
        fc_kill(c, nodes, false);
        fc_begin(c, nodes, MAJORITY);
        fc_run_as_one(c, 15000);
        assert_int_equal(fc_local(c, nodes), 0);
        fc_heal(c);
        fc_link_all(c);
        fc_settle(c);
        assert_int_equal(c->doubled, 0);
        assert_int_equal(fc_size(c, nodes), nodes + 1);
        fc_destroy(c);
    }
}

/* All nodes of a fenced hub restart in turn without their state, so that each is a guest of the
 * others. Three of the four are a majority again. */
static void majority_of_guests_ends_the_fence(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(4, MAJORITY);
    fc_split(c, 1 << 0 | 1 << 1);
    fc_run(c, 5000);
    for (unsigned node = 0; node < 4; node++) {
        fc_kill(c, node, false);
        fc_begin(c, node, MAJORITY);
        fc_link(c, node, node ^ 1);
        fc_run(c, 2000);
        assert_true(fc_is_fenced(c, node));
    }
    fc_heal(c);
    fc_split(c, 1 << 3);
    fc_link_all(c);
    fc_run(c, 15000);
    for (unsigned node = 0; node < 4; node++)
        assert_int_equal(fc_is_fenced(c, node), node == 3);
    fc_destroy(c);
}

/* The first node no longer hears the second, which it would let in at its end. */
static void end_without_the_newcomer(struct fake_cluster *c)
{
    fc_cut(c, 1, 0);
    fc_run_as_one(c, fc_hub(c, 0)->hub.cluster->dead_after_ms);
    fc_end(c, 0);
}

/* It has handed its children to the node behind its lock, so alone it does not start them again. */
static void hub_that_admits_at_its_end_does_not_return(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create(0, MAJORITY);
    c->keeps = true;
    fc_begin(c, 0, MAJORITY);
    fc_settle(c);
    fc_start(c, 0, "a-[1..12]");
    fake_lock(fc_hub(c, 0), "people", 10, 20000);
    fc_begin(c, 1, MAJORITY);
    fc_link_all(c);
    fc_run_as_one(c, 2000);
    fc_end(c, 0);
    fc_split(c, 1 << 0);
    fc_begin(c, 0, MAJORITY);
    fc_run_as_one(c, 15000);
    assert_int_equal(fc_local(c, 0), 0);
    assert_int_equal(fc_local(c, 1), 12);
    fc_destroy(c);
}

/* A hub of one node ends while a new node waits to join it: with a journal it may return. */
static void hub_that_may_return_is_not_taken_over(void **state)
{
    (void)state;
    for (unsigned dies = 0; dies < 2; dies++) {
        struct fake_cluster *c = fc_create(0, MAJORITY);
        c->keeps = true;
        fc_begin(c, 0, MAJORITY);
        fc_settle(c);
        fc_start(c, 0, "a-[1..12]");
        fake_lock(fc_hub(c, 0), "people", 10, 20000);
        fc_begin(c, 1, MAJORITY);
        fc_link_all(c);
        fc_run_as_one(c, 2000);
        if (dies)
            fc_kill(c, 0, false);
        else
            end_without_the_newcomer(c);
        fc_run_as_one(c, 8000);
        assert_int_equal(fc_local(c, 1), 0);
        fc_split(c, 1 << 0);
        fc_begin(c, 0, MAJORITY);
        fc_run_as_one(c, 8000);
        assert_int_equal(fc_local(c, 0), 12);
        fc_destroy(c);
    }
}

/* … until an operator says that it does not return. Without titles the new node is not fenced
 * meanwhile, so an event says why children wait. */
static void hub_that_is_given_up_is_taken_over(void **state)
{
    (void)state;
    for (unsigned way = 0; way < 3; way++) {
        const char *options = way < 2 ? MAJORITY : MAJORITY " majority.track_max=false";
        struct fake_cluster *c = fc_create(0, options);
        struct ph_op *op;
        c->keeps = true;
        fc_begin(c, 0, options);
        fc_settle(c);
        fc_start(c, 0, "a-[1..12]");
        fake_lock(fc_hub(c, 0), "people", 10, 20000);
        fc_begin(c, 1, options);
        fc_link_all(c);
        fc_run_as_one(c, 2000);
        if (way)
            fc_kill(c, 0, false);
        else
            end_without_the_newcomer(c);
        fc_run_as_one(c, 8000);
        assert_int_equal(fc_local(c, 1), 0);
        assert_int_equal(fake_count_records(fc_hub(c, 1), "children_withheld"), way == 2);
        fake_submit(fc_hub(c, 1), fake_event(fc_hub(c, 1), PH_EVENT_QUORUM, &op));
        assert_int_equal(fc_wait(c, op, 1000), 0);
        fc_run(c, 8000);
        assert_int_equal(fc_local(c, 1), 12);
        fc_destroy(c);
    }
}

/* Nor do new nodes take the place of those that a restarted node knows from its disk. */
static void new_nodes_replace_nobody_after_a_restart(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create(0, MAJORITY);
    c->keeps = true;
    fc_begin(c, 0, MAJORITY);
    fc_begin(c, 1, MAJORITY);
    fc_link_all(c);
    fc_settle(c);
    fc_start(c, 0, "a-[1..12]");
    fc_settle(c);
    fc_kill(c, 0, false);
    fc_kill(c, 1, false);
    for (unsigned node = 0; node < 4; node++)
        fc_begin(c, node, MAJORITY);
    fc_split(c, 1 << 0 | 1 << 2);
    fc_link_all(c);
    fc_run_as_one(c, 15000);
    assert_int_equal(fc_starts(c), 0);
    fc_heal(c);
    fc_link_all(c);
    fc_settle(c);
    assert_int_equal(c->doubled, 0);
    fc_assert_listed_everywhere(c, "a-[1..12]");
    fc_destroy(c);
}

/* A new node joins only one of three, which is cut off at that moment and dies soon after. What it
 * has handed over is not started by the others, who do not know the new node. */
static void newcomer_gets_nothing_that_others_may_start(void **state)
{
    (void)state;
    for (unsigned run = 0; run < 120; run += FC_STRIDE) {
        struct fake_cluster *c = fc_create_settled(3, MAJORITY);
        fc_start(c, 0, "a-[1..60]");
        fc_run_as_one(c, 3000);
        fc_begin(c, 3, MAJORITY);
        fc_link_all(c);
        fc_run(c, 12 + run % 20);
        fc_split(c, 1 << 2 | 1 << 3);
        fc_run_as_one(c, 1900 + run / 20 * 100);
        fc_split(c, 1 << 3);
        fc_run(c, 3);
        fc_kill(c, 2, false);
        fc_run_as_one(c, 5000);
        fc_destroy(c);
    }
}

/* … unless so many of it have: the rest is no majority, and nobody is waited for. */
static void newcomer_forgets_a_hub_that_has_no_majority_left(void **state)
{
    (void)state;
    for (uint64_t met_ms = 1; met_ms < 200; met_ms += 7) {
        struct fake_cluster *c = fc_create_settled(2, MAJORITY);
        for (unsigned node = 2; node-- > 0;) {
            fc_kill(c, node, false);
            fc_begin(c, node, MAJORITY);
            fc_link(c, 0, 1);
            fc_run_as_one(c, met_ms);
        }
        fc_settle(c);
        assert_false(fc_is_fenced(c, 0) || fc_is_fenced(c, 1));
        fc_destroy(c);
    }
}

/* Links between the nodes of two sets: only from each one to the one of the same place. */
static void link_in_pairs(struct fake_cluster *c, const unsigned *some, const unsigned *others,
                          unsigned count)
{
    for (unsigned i = 0; i < count; i++)
        for (unsigned j = 0; j < count; j++)
            if (i != j) {
                fc_cut(c, some[i], others[j]);
                fc_cut(c, others[j], some[i]);
            }
    fc_link_all(c);
}

/* Two hubs of the same size were founded apart, and not all of them reach each other: neither takes
 * for its own what the other one runs out of its sight. */
static void equal_hubs_leave_each_other_alone(void **state)
{
    static const unsigned some[] = {0, 1}, others[] = {3, 2};
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, MAJORITY);
    fc_start(c, 0, "a-[1..12]");
    fc_split(c, 1 << 0 | 1 << 1);
    fc_begin(c, 2, MAJORITY);
    fc_begin(c, 3, MAJORITY);
    fc_link(c, 2, 3);
    fc_run_as_one(c, 3000);
    fc_heal(c);
    link_in_pairs(c, some, others, 2);
    fc_run_as_one(c, 15000);
    fc_heal(c);
    fc_settle(c);
    assert_int_equal(c->doubled, 0);
    fc_assert_listed_everywhere(c, "a-[1..12]");
    fc_destroy(c);
}

/* One that the others left out, since it reaches only a node that has just begun, is no other hub
 * to that, which knows the size from its disk: the rest goes on. */
static void who_is_left_out_holds_up_nobody(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create(0, MAJORITY);
    c->keeps = true;
    for (unsigned node = 0; node < 5; node++)
        fc_begin(c, node, MAJORITY);
    fc_link_all(c);
    fc_settle(c);
    fc_start(c, 0, "a-[1..12]");
    fc_kill(c, 1, false);
    for (unsigned node = 0; node < 5; node++) {
        if (node == 1 || node == 2)
            continue;
        fc_cut(c, 2, node);
        fc_cut(c, node, 2);
    }
    fc_run_as_one(c, 5000);
    fc_begin(c, 1, MAJORITY);
    fc_link_all(c);
    fc_run_as_one(c, 20000);
    assert_true(fc_is_fenced(c, 2));
    fc_kill(c, 4, false);
    fc_run_as_one(c, 5000);
    assert_int_equal(fc_local(c, 0) + fc_local(c, 1) + fc_local(c, 3), 12);
    fc_destroy(c);
}

/* A node with children comes to a hub, and only one of that reaches it then: the others do not
 * begin what it goes on with. */
static void who_comes_keeps_its_children(void **state)
{
    (void)state;
    for (unsigned after_ms = 0; after_ms < 20; after_ms++) {
        struct fake_cluster *c = fc_create(1, MAJORITY);
        fc_start(c, 0, "a-[1..12]");
        for (unsigned node = 1; node < 4; node++)
            fc_begin(c, node, MAJORITY);
        fc_split(c, 1 << 0);
        fc_link_all(c);
        fc_run_as_one(c, 3000);
        fc_heal(c);
        fc_run(c, after_ms);
        for (unsigned node = 2; node < 4; node++) {
            fc_cut(c, 0, node);
            fc_cut(c, node, 0);
        }
        fc_run_as_one(c, 15000);
        fc_heal(c);
        fc_settle(c);
        assert_int_equal(c->doubled, 0);
        fc_assert_listed_everywhere(c, "a-[1..12]");
        fc_destroy(c);
    }
}

/* A lock of the gate keeps a new node out for as long as it lasts: that one goes on with what it
 * has, and begins nothing that may run over there. */
static void node_that_is_kept_out_goes_on(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, MAJORITY);
    fc_start(c, 0, "a-[1..20]");
    for (unsigned node = 0; node < 3; node++)
        fake_lock(fc_hub(c, node), "people", 10, 30000);
    fc_begin(c, 3, MAJORITY);
    fc_start(c, 3, "b-[1..5]");
    fc_link_all(c);
    fc_run_as_one(c, 25000);
    assert_int_equal(fc_members(c, 0)->in_view, 3);
    assert_int_equal(fc_local(c, 3), 5);
    fc_settle(c);
    assert_int_equal(fc_fences(c), 0);
    assert_int_equal(c->doubled, 0);
    fc_assert_listed_everywhere(c, "a-[1..20] b-[1..5]");
    fc_destroy(c);
}

/* … also when a node of the hub leaves or dies meanwhile: the others are still there. */
static void node_that_is_kept_out_waits_for_the_rest(void **state)
{
    (void)state;
    for (unsigned dies = 0; dies < 2; dies++) {
        struct fake_cluster *c = fc_create_settled(4, MAJORITY);
        fc_start(c, 0, "a-[1..20]");
        for (unsigned node = 0; node < 4; node++)
            fake_lock(fc_hub(c, node), "people", 10, 10000);
        fc_begin(c, 4, MAJORITY);
        fc_start(c, 4, "b-[1..5]");
        fc_link_all(c);
        fc_run_as_one(c, 2000);
        if (dies)
            fc_kill(c, 1, false);
        else
            fc_end(c, 1);
        fc_settle(c);
        assert_int_equal(fc_fences(c), 0);
        fc_assert_listed_everywhere(c, "a-[1..20] b-[1..5]");
        fc_destroy(c);
    }
}

/* … but not when the one that is kept out makes up for one that is lost. */
static void node_that_is_kept_out_saves_the_quorum(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, MAJORITY);
    fc_start(c, 0, "a-[1..20]");
    fc_kill(c, 2, false);
    fc_settle(c);
    for (unsigned node = 0; node < 2; node++)
        fake_lock(fc_hub(c, node), "people", 10, 30000);
    fc_begin(c, 2, MAJORITY);
    fc_link_all(c);
    fc_run(c, 2000);
    assert_int_equal(fc_members(c, 0)->in_view, 2);
    fc_kill(c, 1, false);
    fc_run(c, 2000);
    assert_int_equal(fc_hub(c, 0)->hub.cluster->fences, 0);
    assert_int_equal(fc_members(c, 0)->in_view, 2);
    assert_int_equal(c->doubled, 0);
    fc_destroy(c);
}

/* A member ends while a lock still keeps a new node out. The hub that takes it in then is the one
 * of that member, although the new node never shared a view with it: nobody is waited for. */
static void who_ended_before_a_join_holds_up_nobody(void **state)
{
    (void)state;
    for (unsigned ended = 0; ended < 4; ended++) {
        struct fake_cluster *c = fc_create_settled(4, MAJORITY);
        fc_start(c, 0, "a-[1..20]");
        for (unsigned node = 0; node < 4; node++)
            fake_lock(fc_hub(c, node), "people", 10, 10000);
        fc_begin(c, 4, MAJORITY);
        fc_link_all(c);
        fc_run_as_one(c, 2000);
        fc_kill(c, ended, false);
        fc_run_as_one(c, 20000);
        fc_settle(c);
        assert_false(fc_is_fenced(c, 4));
        assert_int_equal(fc_sides(c), 1);
        fc_assert_listed_everywhere(c, "a-[1..20]");
        fc_destroy(c);
    }
}

/* … nor by an older node that died before it had said from how many nodes it counts. */
static void who_dies_at_its_hello_fences_nobody(void **state)
{
    (void)state;
    for (unsigned run = 0; run < 80; run++) {
        struct fake_cluster *c = fc_create(3 + run % 3, MAJORITY);
        fc_split(c, 1 << 0);
        fc_link_all(c);
        fc_run_as_one(c, 3000);
        fc_start(c, 1, "a-[1..12]");
        c->drop[PH_FRAME_HEARTBEAT] = run & 8 ? 99 : 0;
        fc_heal(c);
        fc_run(c, run / 8);
        fc_kill(c, 0, run & 4);
        c->drop[PH_FRAME_HEARTBEAT] = 0;
        fc_run_as_one(c, 10000);
        assert_int_equal(fc_fences(c), 0);
        fc_settle(c);
        fc_destroy(c);
    }
}

/* … nor does a member that leaves in the middle of a join: its hub is still there. */
static void who_leaves_during_a_join_fences_nobody(void **state)
{
    (void)state;
    for (unsigned run = 0; run < 120; run += FC_STRIDE) {
        struct fake_cluster *c = fc_create_settled(4, MAJORITY);
        fc_begin(c, 4, MAJORITY);
        fc_start(c, 4, "b-[1..5]");
        struct ph_op *op = fc_begin_end(c, 3);
        fc_run(c, run / 6);
        c->pipes[4][run % 3].late_ms = c->pipes[run % 3][4].late_ms = run % 6 * 3;
        fc_link_all(c);
        assert_int_equal(fc_wait(c, op, 10000), 0);
        fc_kill(c, 3, false);
        fc_run_as_one(c, 2000);
        assert_int_equal(fc_fences(c), 0);
        fc_assert_listed_everywhere(c, "b-[1..5]");
        fc_destroy(c);
    }
}

/* ---- Anything ------------------------------------------------------------------------------- */

/* Nodes come, leave, and die. Who died stays away: without a disk it would know of no quorum. */
static void change_nodes(struct fake_cluster *c, struct ph_prng *prng, bool *dead)
{
    unsigned node = (unsigned)(ph_prng_next(prng) % FC_NODES);
    if (dead[node])
        return;
    if (!c->nodes[node]) {
        fc_begin(c, node, MAJORITY);
    } else if (fc_hub(c, node)->hub.stopped) {
        fc_kill(c, node, false);
    } else if (ph_prng_next(prng) % 4) {
        fc_begin_end(c, node);
    } else {
        fc_kill(c, node, ph_prng_next(prng) % 2);
        dead[node] = true;
    }
    fc_link_all(c);
}

static void change_links(struct fake_cluster *c, struct ph_prng *prng)
{
    unsigned from = (unsigned)(ph_prng_next(prng) % FC_NODES);
    unsigned to = (unsigned)(ph_prng_next(prng) % FC_NODES);
    fc_heal(c);
    if (ph_prng_next(prng) % 2)
        fc_split(c, (unsigned)(ph_prng_next(prng) % 32));
    c->pipes[from][to].late_ms = ph_prng_next(prng) % 30;
    c->drop[PH_FRAME_HEARTBEAT] = (unsigned)(ph_prng_next(prng) % 12);
}

static void expect_nothing_twice(uint64_t seed)
{
    struct ph_prng prng;
    bool dead[FC_NODES] = {false};
    ph_prng_init(&prng, seed);
    struct fake_cluster *c = fc_create_settled(1 + seed % 4, MAJORITY);
    fc_start(c, 0, "a-[1..12]");
    for (unsigned i = 0; i < 30; i++) {
        if (ph_prng_next(&prng) % 2)
            change_nodes(c, &prng, dead);
        else
            change_links(c, &prng);
        uint64_t longest_ms = ph_prng_next(&prng) % 2 ? 20 : 6000;
        fc_run(c, ph_prng_next(&prng) % longest_ms);
        if (c->doubled)
            fail_msg("seed %llu: %llu run twice", (unsigned long long)seed,
                     (unsigned long long)c->doubled);
    }
    fc_destroy(c);
}

/* Whatever becomes of the nodes and their links, at any time: no child runs twice. */
static void nothing_runs_twice_ever(void **state)
{
    static const uint64_t rare[] = {
        2458,  /* a new node knows a hub by its hello alone, and joins another new node */
        13634, /* a guest finds that its view has no quorum, and has not been counted yet */
    };
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed += FC_STRIDE)
        expect_nothing_twice(seed);
    for (unsigned i = 0; i < sizeof rare / sizeof *rare; i++)
        expect_nothing_twice(rare[i]);
}

/* ---- What operators are told ----------------------------------------------------------------- */

static bool ends_quorum(struct fake_cluster *c, enum ph_plan_kind kind, const char *node)
{
    struct ph_plan plan;
    struct ph_error error = {0};
    assert_int_equal(ph_plan_make(&fc_hub(c, 0)->hub,
                                  (struct ph_plan_change){.kind = kind, .node = node}, &plan,
                                  &error),
                     0);
    bool ends = plan.ends_quorum;
    ph_plan_fini(&plan);
    return ends;
}

/* `plan leave` tells before it happens that a leave would stop everything. */
static void plan_says_when_a_leave_ends_the_quorum(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(4, MAJORITY);
    assert_false(ends_quorum(c, PH_PLAN_LEAVE, "n4"));
    fc_kill(c, 3, false);
    fc_settle(c); /* three of four: two of three would be left */
    assert_false(ends_quorum(c, PH_PLAN_LEAVE, "n3"));
    c->protocols[1] = 1;
    fc_break(c, 1, 0);
    fc_break(c, 1, 2);
    fc_run(c, 100);
    fc_settle(c); /* … and two of four beside an old member */
    assert_true(ends_quorum(c, PH_PLAN_LEAVE, "n3"));
    assert_false(ends_quorum(c, PH_PLAN_DRAIN, "n3"));
    assert_false(ends_quorum(c, PH_PLAN_JOIN, "n9"));
    fc_end(c, 2);
    fc_run(c, 5000);
    assert_true(fc_is_fenced(c, 0));
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(first_quorum_is_noted),
        cmocka_unit_test(node_ends_without_a_quorum),
        cmocka_unit_test(joins_fence_nobody),
        cmocka_unit_test(cut_while_several_join_leaves_one_side),
        cmocka_unit_test(new_nodes_make_no_quorum),
        cmocka_unit_test(newcomer_that_is_cut_off_takes_nothing_over),
        cmocka_unit_test(newcomer_remembers_the_hub_of_who_began_anew),
        cmocka_unit_test(newcomer_remembers_the_hub_of_who_left),
        cmocka_unit_test(newcomer_that_restarts_remembers_the_hub),
        cmocka_unit_test(majority_of_guests_ends_the_fence),
        cmocka_unit_test(hub_that_admits_at_its_end_does_not_return),
        cmocka_unit_test(hub_that_may_return_is_not_taken_over),
        cmocka_unit_test(hub_that_is_given_up_is_taken_over),
        cmocka_unit_test(new_nodes_replace_nobody_after_a_restart),
        cmocka_unit_test(newcomer_gets_nothing_that_others_may_start),
        cmocka_unit_test(newcomer_forgets_a_hub_that_has_no_majority_left),
        cmocka_unit_test(equal_hubs_leave_each_other_alone),
        cmocka_unit_test(who_comes_keeps_its_children),
        cmocka_unit_test(who_is_left_out_holds_up_nobody),
        cmocka_unit_test(node_that_is_kept_out_goes_on),
        cmocka_unit_test(node_that_is_kept_out_waits_for_the_rest),
        cmocka_unit_test(node_that_is_kept_out_saves_the_quorum),
        cmocka_unit_test(who_ended_before_a_join_holds_up_nobody),
        cmocka_unit_test(who_dies_at_its_hello_fences_nobody),
        cmocka_unit_test(who_leaves_during_a_join_fences_nobody),
        cmocka_unit_test(nothing_runs_twice_ever),
        cmocka_unit_test(plan_says_when_a_leave_ends_the_quorum),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
