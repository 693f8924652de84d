#include "tests/lib/fakecluster_many.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/error.h"
#include "engine/base/op.h"

static int set_up(void **state)
{
    *state = fc_create_settled(3, "");
    return 0;
}

static int set_up_majority(void **state)
{
    *state = fc_create_settled(3, "partition=majority majority.initial_size=3");
    return 0;
}

static int tear_down(void **state)
{
    fc_destroy(*state);
    return 0;
}

static bool is_fenced(struct fake_cluster *c, unsigned node)
{
    return fc_members(c, node)->partitioned;
}

static void assert_once(struct fake_cluster *c, const char *prefix, unsigned count)
{
    for (unsigned i = 1; i <= count; i++) {
        char id[16];
        snprintf(id, sizeof id, "%s-%u", prefix, i);
        if (fc_where(c, id) < 0)
            fail_msg("%s is at %d", id, fc_where(c, id));
    }
}

/* ---- Diverge ------------------------------------------------------------------------------- */

/* Each side goes on with everything. */
static void each_side_runs_everything(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[1..30]");
    fc_settle(c);
    fc_split(c, 4);
    assert_true(fc_settle_some(c, 3, 2, 10000));
    assert_true(fc_settle_some(c, 4, 1, 10000));
    assert_int_equal(fc_local(c, 0) + fc_local(c, 1), 30);
    assert_int_equal(fc_local(c, 2), 30);
    assert_int_equal(c->doubled, 30);
}

/* After a heal one instance of each is left: only the loser acts, nothing is started anew, and all
 * is where it belongs. */
static void duplicates_collapse_after_a_heal(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[1..30]");
    fc_settle(c);
    fc_split(c, 4);
    fc_run(c, 10000);
    uint64_t before = fc_starts(c);
    fc_heal(c);
    fc_settle(c);
    assert_once(c, "a", 30);
    fc_assert_listed_everywhere(c, "a-[1..30]");
    uint64_t ended = 0, moved = 0;
    for (unsigned node = 0; node < 3; node++) {
        ended += fc_hub(c, node)->hub.cluster->duplicates;
        moved += fc_hub(c, node)->hub.cluster->moves.moved_in;
    }
    assert_int_equal(ended, 30);
    assert_int_equal(fc_starts(c), before + moved);
}

/* One that is about to move gives way, too: the move does not begin, and nothing runs twice until
 * its target has answered, or has not. */
static void duplicate_that_is_to_move_gives_way(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    fc_start_one(c, id);
    fc_split(c, 1);
    fc_run(c, 10000);
    assert_int_equal(fc_where(c, id), FC_DOUBLED);
    unsigned younger = fake_child(fc_hub(c, 1), id) ? 1 : 2, target = 3 - younger;
    c->nodes[target]->slow = true;
    fc_pin_mode(c, younger, id, target == 1 ? "n2" : "n3", PH_MOVE_HOT);
    fc_run(c, 100);
    fc_heal(c);
    fc_run(c, fc_hub(c, 0)->hub.cluster->dead_after_ms);
    assert_int_equal(fc_where(c, id), 0);
    c->nodes[target]->slow = false;
    fc_settle(c);
    fc_assert_at_rest(c);
    assert_int_equal(fc_where(c, id), target);
}

/* What one side started and the other stopped meanwhile is merged: the later intent wins. */
static void intents_of_both_sides_are_merged(void **state)
{
    struct fake_cluster *c = *state;
    enum ph_state shown;
    fc_start(c, 0, "a-[1..9]");
    fc_settle(c);
    fc_split(c, 4);
    fc_run(c, 5000);
    fc_start(c, 0, "b-[1..9]");
    fc_start(c, 2, "c-[1..9]");
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 2), "a-[1..9]"), 5000), 0);
    fc_heal(c);
    fc_settle(c);
    fc_assert_listed_everywhere(c, "b-[1..9] c-[1..9]");
    for (unsigned node = 0; node < 3; node++)
        assert_int_equal(fc_listed(c, node, "a-1", &shown), FC_NOWHERE);
    assert_int_equal(fc_where(c, "a-1"), FC_NOWHERE);
}

/* A pair that does not hear each other cannot be in one view: all agree on who is left out. */
static void pair_that_is_cut_is_not_in_one_view(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[1..30]");
    fc_settle(c);
    fc_cut(c, 1, 2);
    fc_cut(c, 2, 1);
    fc_run(c, 30000);
    unsigned sizes[4] = {0};
    for (unsigned node = 0; node < 3; node++)
        sizes[fc_members(c, node)->in_view]++;
    assert_int_equal(sizes[2], 2);
    assert_int_equal(sizes[1], 1);
    assert_once(c, "a", 30); /* the one that is left out has stopped its own */
    fc_heal(c);
    fc_settle(c);
    fc_assert_listed_everywhere(c, "a-[1..30]");
}

/* The node that is left out is no side: it starts none of the children that the others run. */
static void broken_link_doubles_no_child_of_others(void **state)
{
    (void)state;
    for (unsigned round = 0; round < 5; round++) {
        struct fake_cluster *c = fc_create_settled(5, "");
        unsigned a = round, b = (round + 1) % 5;
        fc_start(c, 0, "a-[1..50]");
        fc_settle(c);
        uint64_t most = fc_local(c, a) > fc_local(c, b) ? fc_local(c, a) : fc_local(c, b);
        fc_run(c, 20000 + 130 * round);
        fc_cut(c, a, b);
        fc_cut(c, b, a);
        fc_run(c, 30000);
        assert_once(c, "a", 50);
        assert_in_range(fc_starts(c), 51, 50 + most);
        assert_non_null(strstr(fake_last(fc_hub(c, (round + 2) % 5), "node_down", NULL)->text,
                               "not all nodes"));
        fc_destroy(c);
    }
}

/* The others never missed it, so its links are not to blame. */
static void quick_restart_is_told_as_such(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "");
    fc_kill(c, 2, true);
    fc_begin(c, 2, "");
    fc_link_all(c);
    fc_settle(c);
    assert_string_equal(fake_last(fc_hub(c, 0), "node_down", NULL)->text,
                        "n3: it has started anew");
    fc_destroy(c);
}

/* Who reaches one of the others only sees too little to tell that those are a side without it; it
 * stops what it has all the same, whichever node it is. */
static void node_that_reaches_one_of_a_side_is_left_out(void **state)
{
    (void)state;
    for (unsigned out = 0; out < 4; out++) {
        struct fake_cluster *c = fc_create_settled(4, "");
        fc_start(c, 0, "a-[1..30]");
        fc_settle(c);
        for (unsigned way = 2; way < 4; way++) {
            fc_cut(c, out, (out + way) % 4);
            fc_cut(c, (out + way) % 4, out);
        }
        fc_run(c, 30000);
        assert_int_equal(fc_unsaved(c, out), 0);
        assert_once(c, "a", 30);
        fc_heal(c);
        fc_settle(c);
        fc_assert_listed_everywhere(c, "a-[1..30]");
        fc_destroy(c);
    }
}

/* A partition heals only towards one of three nodes. The other two may take that one for theirs,
 * but it stays with its side, and they stop what they have. */
static void two_nodes_that_reach_one_of_a_side_are_left_out(void **state)
{
    (void)state;
    for (unsigned out = 0; out < 5; out++) {
        struct fake_cluster *c = fc_create_settled(5, "");
        unsigned pair[] = {out, (out + 1) % 5}, reached = (out + 2) % 5;
        fc_start(c, 0, "a-[1..30]");
        fc_split(c, 1u << pair[0] | 1u << pair[1]);
        fc_run(c, 10000);
        fc_heal(c);
        for (unsigned i = 0; i < 4; i++) {
            fc_cut(c, pair[i % 2], (reached + 1 + i / 2) % 5);
            fc_cut(c, (reached + 1 + i / 2) % 5, pair[i % 2]);
        }
        fc_run(c, 30000);
        assert_int_equal(fc_local(c, pair[0]) + fc_local(c, pair[1]), 0);
        assert_once(c, "a", 30);
        fc_destroy(c);
    }
}

/* A link that works in one direction only is no link. */
static void one_way_link_is_no_link(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[1..30]");
    fc_settle(c);
    fc_cut(c, 2, 0);
    fc_cut(c, 2, 1); /* n3 hears the others, who do not hear it */
    assert_true(fc_settle_some(c, 3, 2, 10000));
    assert_int_equal(fc_local(c, 0) + fc_local(c, 1), 30);
    fc_run(c, 5000);
    assert_int_equal(fc_members(c, 2)->in_view, 1);
    fc_heal(c);
    fc_settle(c);
    fc_assert_listed_everywhere(c, "a-[1..30]");
}

/* A cut that is shorter than the time to death changes nothing. */
static void short_cut_changes_nothing(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[1..30]");
    fc_settle(c);
    fc_split(c, 4);
    fc_run(c, 2000);
    fc_heal(c);
    fc_run(c, 5000);
    assert_int_equal(fc_starts(c), 30);
    for (unsigned node = 0; node < 3; node++)
        assert_int_equal(fake_count_records(fc_hub(c, node), "node_down"), 0);
    fc_settle(c);
}

/* ---- Majority ------------------------------------------------------------------------------- */

/* A minority has stopped everything before the others take over; no child runs twice, ever. */
static void minority_fences_before_the_others_take_over(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[1..30]");
    fc_settle(c);
    uint64_t before = fc_starts(c), share = fc_local(c, 2), fenced_ms = 0, over_ms = 0;
    fc_split(c, 4);
    for (unsigned i = 0; i < 8000; i++) {
        fc_run(c, 1);
        if (!fenced_ms && is_fenced(c, 2))
            fenced_ms = c->now_ms;
        if (!over_ms && fc_starts(c) > before)
            over_ms = c->now_ms;
    }
    assert_int_equal(c->doubled, 0);
    assert_in_range(fenced_ms, 1, over_ms - 1);
    assert_int_equal(fc_local(c, 2), 0);
    assert_int_equal(fc_starts(c), before + share);
    assert_once(c, "a", 30);
    assert_false(is_fenced(c, 0));
}

/* Its lease is over before the fence: module children hold still by then. */
static void lease_ends_with_the_quorum(void **state)
{
    struct fake_cluster *c = *state;
    fc_run(c, 3000);
    uint64_t split_ms = c->now_ms;
    assert_in_range(fc_hub(c, 2)->hub.child_host.lease.until_ms, split_ms + 1, split_ms + 2500);
    fc_split(c, 4);
    fc_run(c, 2500);
    assert_true(fc_hub(c, 2)->hub.child_host.lease.until_ms <= c->now_ms);
    assert_true(fc_hub(c, 0)->hub.child_host.lease.until_ms > c->now_ms);
}

static void assert_resumed(struct fake_cluster *c, unsigned times)
{
    for (unsigned i = 1; i <= 600; i++) {
        char id[16];
        snprintf(id, sizeof id, "a-%u", i);
        int node = fc_where(c, id);
        assert_true(node >= 0);
        const struct fc_kid *kid = ph_child_tail(fake_child(fc_hub(c, (unsigned)node), id));
        assert_int_equal(kid->resumes, node == 2 ? times : 0);
    }
}

/* A worker has read the clock later than the hub, which renewed the lease just in time. */
static void children_that_held_still_are_resumed_once(void **state)
{
    struct fake_cluster *c = *state;
    struct ph_lease *lease = &fc_hub(c, 2)->hub.child_host.lease;
    fc_start(c, 0, "a-[1..600]");
    assert_true(ph_lease_holds(lease, ph_lease_end_ms(lease) - 1));
    fc_run(c, 2000);
    assert_resumed(c, 0);
    assert_false(ph_lease_holds(lease, ph_lease_end_ms(lease)));
    fc_run(c, 2000);
    assert_resumed(c, 1);
}

/* Its scan takes longer than its return. No child outlives the fence, and none pauses for a node
 * that would refuse it. */
static void node_that_was_paused_kills_all_before_it_takes_any(void **state)
{
    struct fake_cluster *c = *state;
    const struct ph_hub *hub = &fc_hub(c, 2)->hub;
    fc_start(c, 0, "a-[1..1500]");
    fc_settle(c);
    fc_hub(c, 2)->hub.slice_max = 1;
    c->nodes[2]->paused_ms = c->now_ms + 5000;
    fc_run(c, 5010);
    bool returned_fenced = false;
    for (unsigned ms = 0; hub->fenced; ms++) {
        assert_true(ms < 10000);
        returned_fenced |= hub->cluster->killing && fc_hub(c, 0)->hub.cluster->in_view == 3;
        fc_run(c, 1);
    }
    assert_true(returned_fenced);
    fc_hub(c, 2)->hub.slice_max = 0;
    fc_settle(c);
    assert_int_equal(hub->cluster->duplicates, 0);
    for (unsigned node = 0; node < 2; node++) {
        assert_int_equal(fc_hub(c, node)->hub.cluster->duplicates, 0);
        assert_int_equal(fc_hub(c, node)->hub.cluster->moves.aborts, 0);
    }
}

/* A fenced node refuses starts, with a reason; and takes its place again after the heal. */
static void fenced_node_refuses_starts_and_returns(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[1..30]");
    fc_settle(c);
    uint64_t share = fc_local(c, 2);
    fc_split(c, 4);
    fc_run(c, 6000);
    assert_true(is_fenced(c, 2));
    struct ph_op *op = fake_start(fc_hub(c, 2), "x", "");
    assert_int_equal(fc_wait(c, op, 100), PH_EREFUSED);
    assert_non_null(strstr(fc_failure(op), "partitioned"));
    assert_int_equal(fc_where(c, "x"), FC_NOWHERE);
    fc_start(c, 0, "b-[1..9]");
    fc_heal(c);
    fc_settle(c);
    assert_false(is_fenced(c, 2));
    assert_in_range(fc_local(c, 2), share, 39);
    fc_assert_listed_everywhere(c, "a-[1..30] b-[1..9]");
}

/* Messages wait on a fenced node until it is back, but not those to a child that is not wanted any
 * more: a call among them is answered. */
static void fenced_node_answers_calls_to_what_was_stopped(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    fc_start_one(c, id);
    fc_split(c, 4);
    fc_run(c, 6000);
    struct ph_op *op = fc_call(c, 2, id, "one");
    assert_int_equal(fc_wait(c, op, 1000), 1);
    fake_stop(fc_hub(c, 2), id);
    assert_int_equal(fc_wait(c, op, 10), PH_ENOTFOUND);
}

/* When no side has a quorum nothing runs; when it is back everything runs again, once. */
static void nothing_runs_where_nobody_has_a_quorum(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[1..30]");
    fc_settle(c);
    fc_split(c, 4);
    fc_split(c, 2);
    fc_run(c, 8000);
    for (unsigned node = 0; node < 3; node++) {
        assert_true(is_fenced(c, node));
        assert_int_equal(fc_local(c, node), 0);
    }
    fc_heal(c);
    fc_settle(c);
    assert_once(c, "a", 30);
    fc_assert_listed_everywhere(c, "a-[1..30]");
}

/* A lone node of a majority hub runs nothing before the others have come: quorum first. What it is
 * asked to start waits for that. */
static void nothing_runs_before_the_first_quorum(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create(3, "partition=majority majority.initial_size=3");
    struct ph_op *op = fake_start(fc_hub(c, 0), "a-[1..9]", "");
    fc_run(c, 5000);
    assert_int_equal(fc_starts(c), 0);
    assert_true(is_fenced(c, 0));
    fc_link(c, 0, 1);
    assert_true(fc_settle_some(c, 3, 2, 10000));
    assert_false(is_fenced(c, 0));
    assert_int_equal(fc_wait(c, op, 1000), 0);
    fc_link(c, 0, 2);
    fc_link(c, 1, 2);
    fc_settle(c);
    fc_assert_listed_everywhere(c, "a-[1..9]");
    fc_destroy(c);
}

/* The partition's own lock does not keep members out: how else would there be a quorum again? */
static void partitions_lock_admits_members(void **state)
{
    struct fake_cluster *c = *state;
    fc_kill(c, 1, false);
    fc_kill(c, 2, false);
    fc_run(c, 8000);
    assert_true(is_fenced(c, 0));
    assert_int_equal(fc_hub(c, 0)->hub.gate.level, PH_PRIORITY_LOCKED);
    fc_begin(c, 1, "partition=majority majority.initial_size=3");
    fc_link_all(c);
    fc_settle(c);
    assert_false(is_fenced(c, 0));
    assert_int_equal(fc_hub(c, 0)->hub.gate.level, 0);
}

/* A hub that grows raises what is needed; `quorum` counts anew from those that are there. */
static void quorum_counts_from_the_largest_size(void **state)
{
    struct fake_cluster *c = *state;
    struct ph_op *op;
    fc_begin(c, 3, "partition=majority majority.initial_size=3");
    fc_link_all(c);
    fc_settle(c);
    for (unsigned node = 0; node < 4; node++)
        assert_int_equal(fc_members(c, node)->quorum_needed, 3);
    fc_kill(c, 3, false);
    fc_kill(c, 2, false);
    fc_run(c, 8000);
    assert_true(is_fenced(c, 0) && is_fenced(c, 1));
    fake_submit(fc_hub(c, 0), fake_event(fc_hub(c, 0), PH_EVENT_QUORUM, &op));
    assert_int_equal(fc_wait(c, op, 100), 0);
    fc_settle(c);
    assert_false(is_fenced(c, 0) || is_fenced(c, 1));
    assert_int_equal(fc_members(c, 1)->quorum_needed, 2);
}

/* ---- Uneven links ---------------------------------------------------------------------------- */

/* A joiner whose links differ in speed still gets its share in one go: no child is stopped for a
 * move that its target refuses. */
static void join_over_uneven_links_moves_each_child_once(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[1..60]");
    fc_settle(c);
    c->pipes[1][3].late_ms = 70;
    c->pipes[3][1].late_ms = 70;
    c->pipes[2][3].late_ms = 15;
    fc_begin(c, 3, "");
    fc_link_all(c);
    fc_settle(c);
    fc_assert_listed_everywhere(c, "a-[1..60]");
    assert_int_equal(fc_starts(c), 60 + fc_local(c, 3));
}

static void join_without_a_link(const char *options, unsigned comer, unsigned unreached)
{
    struct fake_cluster *c = fc_create(4, options);
    unsigned members = 0xfu & ~(1u << comer);
    fc_kill(c, comer, false);
    fc_link_all(c);
    fc_settle(c);
    fc_start(c, unreached, "a-[1..30]");
    fc_begin(c, comer, options);
    for (unsigned node = 0; node < 4; node++)
        if (node != comer && node != unreached)
            fc_link(c, node, comer);
    fc_run(c, 30000);
    assert_true(fc_settle_some(c, members, 3, 1000));
    assert_int_equal(fc_hub(c, comer)->hub.cluster->in_view, 1);
    assert_int_equal(fc_starts(c), 30);
    fc_link(c, comer, unreached);
    fc_settle(c);
    assert_int_equal(fc_starts(c), 30 + fc_local(c, comer));
    fc_destroy(c);
}

/* A firewall may keep a new node from one member. It waits, whatever the two are called. */
static void node_with_a_broken_link_drives_no_member_out(void **state)
{
    (void)state;
    for (unsigned comer = 0; comer < 4; comer++) {
        join_without_a_link("", comer, (comer + 1) % 4);
        join_without_a_link("partition=majority", comer, (comer + 3) % 4);
    }
}

/* Who had sent a child away when its quorum ended, and is told after it that the state never came,
 * does not start it beside the one that the others have begun, however much older that seems. */
static void lost_state_is_not_brought_back_beside_another(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 2; i++) { /* one of the two is not the one that takes over */
        struct fake_cluster *c = fc_create_settled(3, "partition=majority majority.initial_size=3");
        char id[16];
        fc_start_one(c, id);
        fc_split(c, 1 << 0);
        for (unsigned restart = 0; restart < 5; restart++) { /* the others do not hear of these */
            fake_restart(fc_hub(c, 0), id);
            fc_run(c, 20);
        }
        c->drop[PH_FRAME_MOVE_REQUESTS] = 1;
        fc_pin(c, 0, id, i ? "n2" : "n3");
        fc_run(c, 6000);
        assert_int_equal(c->drop[PH_FRAME_MOVE_REQUESTS], 0);
        assert_int_not_equal(fc_where(c, id), FC_NOWHERE);
        uint64_t starts = c->nodes[0]->starts;
        fc_heal(c);
        fc_settle(c);
        assert_int_equal(c->nodes[0]->starts, starts);
        assert_int_equal(c->doubled, 0);
        fc_destroy(c);
    }
}

static void say_that_its_name_is_taken(struct fake_cluster *c, unsigned node)
{
    fc_post_event(&fc_hub(c, node)->hub, ph_event_create(PH_EVENT_NAME_TAKEN));
    fc_run(c, 100);
}

/* A node that is alone and whose name another one keeps (its own next life, while it was paused) is
 * no side of the hub: nothing runs there for as long as that is said. One that is with others goes
 * on, whoever else wants its name. */
static void node_whose_name_is_taken_runs_nothing(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[1..30]");
    fc_settle(c);
    uint64_t share = fc_local(c, 2);
    say_that_its_name_is_taken(c, 2);
    assert_int_equal(fc_local(c, 2), share);
    fc_split(c, 1 << 2);
    fc_run(c, PH_NAME_TAKEN_MS);
    assert_int_equal(fc_local(c, 2), 30);
    for (unsigned i = 0; i < 10; i++) {
        say_that_its_name_is_taken(c, 2);
        assert_int_equal(fc_local(c, 2), 0);
        assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 2), "b", ""), 1000), PH_EREFUSED);
        fc_run(c, 5000);
    }
    fc_run(c, PH_NAME_TAKEN_MS);
    assert_int_equal(fc_local(c, 2), 30);
    say_that_its_name_is_taken(c, 2);
    fc_heal(c);
    fc_settle(c);
    fc_kill(c, 0, false); /* it has been taken in since: nobody says so any more */
    fc_kill(c, 1, false);
    fc_run(c, 1000);
    assert_int_equal(fc_local(c, 2), 30);
}

/* A node that was never among others does what it did, whatever they say: nobody else runs what it
 * runs. */
static void stranger_whose_name_is_taken_goes_on(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create(2, "");
    fc_start(c, 1, "own-[1..5]");
    say_that_its_name_is_taken(c, 1);
    fc_run(c, 1000);
    assert_int_equal(fc_local(c, 1), 5);
    fc_destroy(c);
}

#define PARTITION_TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
#define MAJORITY_TEST(name) cmocka_unit_test_setup_teardown(name, set_up_majority, tear_down)

/* That side has not ended the job by its failure. */
static void job_outlives_a_side_that_cannot_run_it(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "job", "restart=temporary"), 1000), 0);
    fc_settle(c);
    int home = fc_where(c, "job");
    c->nodes[1 - home]->fails = "job";
    fc_split(c, 1);
    fc_run(c, 10000);
    assert_int_not_equal(fc_wait(c, fake_restart(fc_hub(c, (unsigned)(1 - home)), "job"), 1000), 0);
    fc_heal(c);
    fc_run(c, 10000);
    assert_int_equal(fc_where(c, "job"), home);
    assert_int_equal(c->nodes[home]->starts, 1);
    fc_destroy(c);
}

/* No instance is left that could be remembered. A user's lock takes nothing from the fence. */
static void stop_on_a_fenced_node_is_remembered(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "partition=majority majority.initial_size=2");
    fc_start(c, 0, "web");
    fake_lock(fc_hub(c, 0), "partition", 1, 0);
    fc_split(c, 1);
    fc_run(c, 10000);
    assert_int_equal(fc_hub(c, 0)->hub.gate.level, PH_PRIORITY_LOCKED);
    (void)fake_stop(fc_hub(c, 0), "web");
    fc_run(c, 100);
    assert_non_null(ph_past_find(&fc_hub(c, 0)->hub, "web", 3));
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        PARTITION_TEST(each_side_runs_everything),
        PARTITION_TEST(node_whose_name_is_taken_runs_nothing),
        cmocka_unit_test(stranger_whose_name_is_taken_goes_on),
        PARTITION_TEST(duplicates_collapse_after_a_heal),
        PARTITION_TEST(duplicate_that_is_to_move_gives_way),
        PARTITION_TEST(intents_of_both_sides_are_merged),
        PARTITION_TEST(pair_that_is_cut_is_not_in_one_view),
        cmocka_unit_test(node_that_reaches_one_of_a_side_is_left_out),
        cmocka_unit_test(two_nodes_that_reach_one_of_a_side_are_left_out),
        PARTITION_TEST(one_way_link_is_no_link),
        PARTITION_TEST(short_cut_changes_nothing),
        MAJORITY_TEST(minority_fences_before_the_others_take_over),
        MAJORITY_TEST(lease_ends_with_the_quorum),
        MAJORITY_TEST(children_that_held_still_are_resumed_once),
        MAJORITY_TEST(node_that_was_paused_kills_all_before_it_takes_any),
        cmocka_unit_test(lost_state_is_not_brought_back_beside_another),
        MAJORITY_TEST(fenced_node_refuses_starts_and_returns),
        MAJORITY_TEST(fenced_node_answers_calls_to_what_was_stopped),
        MAJORITY_TEST(nothing_runs_where_nobody_has_a_quorum),
        cmocka_unit_test(nothing_runs_before_the_first_quorum),
        MAJORITY_TEST(partitions_lock_admits_members),
        MAJORITY_TEST(quorum_counts_from_the_largest_size),
        PARTITION_TEST(join_over_uneven_links_moves_each_child_once),
        cmocka_unit_test(quick_restart_is_told_as_such),
        cmocka_unit_test(broken_link_doubles_no_child_of_others),
        cmocka_unit_test(node_with_a_broken_link_drives_no_member_out),
        cmocka_unit_test(job_outlives_a_side_that_cannot_run_it),
        cmocka_unit_test(stop_on_a_fenced_node_is_remembered),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
