/* What an operator's lock holds up, and what it must not. */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/op.h"

static int set_up(void **state)
{
    *state = fc_create_settled(3, "");
    return 0;
}

static int tear_down(void **state)
{
    fc_destroy(*state);
    return 0;
}

static void lock_one(struct fake_cluster *c, unsigned node, bool discard)
{
    struct ph_event *event = ph_event_create(PH_EVENT_LOCK);
    snprintf(event->lock.name, sizeof event->lock.name, "work");
    event->lock.level = PH_PRIORITY_LOCKED;
    event->lock.for_ms = 60000;
    event->lock.discard = discard;
    fc_post_event(&fc_hub(c, node)->hub, event);
}

static void lock_all(struct fake_cluster *c, bool discard)
{
    for (unsigned node = 0; node < 3; node++)
        lock_one(c, node, discard);
    fc_run(c, 1);
}

static void unlock_all(struct fake_cluster *c)
{
    for (unsigned node = 0; node < 3; node++)
        if (c->nodes[node])
            fake_unlock(fc_hub(c, node), "work");
}

/* The children of a dead node run elsewhere as soon as without a lock. */
static void takeover_waits_for_no_lock(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[0..29]");
    fc_settle(c);
    for (unsigned round = 0; round < 2; round++) {
        bool silent = round == 1;
        lock_all(c, silent);
        uint64_t dead_after_ms = fc_hub(c, 0)->hub.cluster->dead_after_ms;
        fc_kill(c, 2, silent);
        fc_run(c, silent ? dead_after_ms + 500 : 500);
        assert_int_equal(fc_local(c, 0) + fc_local(c, 1), 30);
        assert_int_equal(fc_hub(c, 0)->hub.gate.level, PH_PRIORITY_LOCKED);
        unlock_all(c);
        fc_begin(c, 2, "");
        fc_link_all(c);
        fc_settle(c);
    }
}

/* A lock that discards drops no change of who is there: the node that came is let in after it. */
static void discarding_lock_loses_no_member(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[0..29]");
    fc_settle(c);
    lock_all(c, true);
    fc_begin(c, 3, "");
    fc_link_all(c);
    fc_run(c, 5000);
    assert_int_equal(fc_members(c, 0)->in_view, 3);
    unlock_all(c);
    fc_settle(c);
    assert_int_equal(fc_members(c, 0)->in_view, 4);
}

/* Who is lost while another one waits to come in is taken out all the same, and that one comes in
 * later. */
static void loss_passes_a_join_that_waits(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[0..29]");
    fc_settle(c);
    lock_all(c, false);
    fc_begin(c, 3, "");
    fc_link_all(c);
    fc_run(c, 2000);
    fc_kill(c, 2, false);
    fc_run(c, 500);
    assert_int_equal(fc_members(c, 0)->in_view, 2);
    assert_int_equal(fc_local(c, 0) + fc_local(c, 1), 30);
    assert_int_equal(fc_local(c, 3), 0);
    unlock_all(c);
    fc_settle(c);
    assert_int_equal(fc_members(c, 0)->in_view, 3);
    assert_in_range(fc_local(c, 3), 1, 29);
}

/* A node that is locked alone keeps nobody out whom the others take in: else no node could start
 * anything before the lock's end. */
static void lock_of_one_node_holds_up_no_other(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[0..29]");
    fc_settle(c);
    lock_one(c, 0, false);
    fc_begin(c, 3, "");
    fc_link_all(c);
    fc_run(c, 2000);
    assert_int_equal(fc_members(c, 0)->in_view, 4);
    fc_kill(c, 2, false);
    fc_run(c, 500);
    assert_int_equal(fc_local(c, 0) + fc_local(c, 1) + fc_local(c, 3), 30);
    assert_int_equal(fc_hub(c, 0)->hub.gate.level, PH_PRIORITY_LOCKED);
}

/* It keeps a node out whose hub it is alone; what that one is asked to start runs here meanwhile.
 */
static void lock_of_a_lone_node_holds_a_join(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create(1, "");
    lock_one(c, 0, false);
    fc_begin(c, 1, "");
    fc_link_all(c);
    fc_run(c, 1000);
    fc_start(c, 1, "a-[0..29]");
    fc_run(c, 1000);
    assert_int_equal(fc_hub(c, 0)->hub.cluster->in_view, 1);
    assert_int_equal(fc_local(c, 0), 30);
    assert_int_equal(fc_local(c, 1), 0);
    assert_int_equal(c->doubled, 0);
    fc_destroy(c);
}

/* Under a majority the hub counts a node from the moment that it accepts it. If the lock of that
 * node held the join, a hub of one would lose its lease, and a larger one would start nothing. */
static void lock_of_a_newcomer_disturbs_no_hub(void **state)
{
    (void)state;
    for (unsigned nodes = 1; nodes <= 2; nodes++) {
        struct fake_cluster *c = fc_create_settled(nodes, "partition=majority");
        fc_start(c, 0, "a-[0..29]");
        fc_begin(c, nodes, "partition=majority");
        lock_one(c, nodes, false);
        fc_run(c, 1000);
        fc_link_all(c);
        fc_run(c, 5000);
        assert_int_equal(fake_count_records(fc_hub(c, 0), "partitioned"), 0);
        assert_int_equal(fc_members(c, nodes)->in_view, nodes + 1);
        fc_start(c, 0, "b-[0..29]");
        assert_int_equal(fc_hub(c, nodes)->hub.gate.level, PH_PRIORITY_LOCKED);
        assert_int_equal(c->doubled, 0);
        fc_destroy(c);
    }
}

/* The newcomer waits to be accepted, so nobody counts on the locked nodes. */
static void lock_of_a_majority_hub_holds_a_join(void **state)
{
    (void)state;
    for (unsigned nodes = 1; nodes <= 2; nodes++) {
        struct fake_cluster *c = fc_create_settled(nodes, "partition=majority");
        for (unsigned node = 0; node < nodes; node++)
            lock_one(c, node, false);
        fc_begin(c, nodes, "partition=majority");
        fc_link_all(c);
        fc_run(c, 5000);
        assert_int_equal(fc_members(c, 0)->in_view, nodes);
        assert_int_equal(fake_count_records(fc_hub(c, 0), "partitioned"), 0);
        fc_destroy(c);
    }
}

/* The asker restarts before its children are up. The lock keeps it out, so it starts nothing. */
static void takeover_waits_for_no_restarted_asker(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "partition=majority");
    c->nodes[2]->slow = true;
    fake_start(fc_hub(c, 2), "a-[1..16]", "");
    fc_run(c, 500);
    lock_all(c, false);
    fc_kill(c, 2, true);
    fc_run(c, 500);
    fc_begin(c, 2, "partition=majority");
    fc_link_all(c);
    fc_run(c, 30000);
    assert_int_equal(fc_local(c, 0) + fc_local(c, 1), 16);
    fc_destroy(c);
}

/* Redistribution that has not begun waits; a move that somebody asks for does not. */
static void lock_holds_redistribution(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[0..29]");
    fc_settle(c);
    fc_begin(c, 3, "");
    fc_link_all(c);
    while (fc_members(c, 0)->in_view < 4)
        fc_run(c, 1);
    lock_all(c, false);
    uint64_t there = fc_local(c, 3);
    fc_run(c, 10000);
    assert_int_equal(fc_local(c, 3), there);
    const char *id = fc_where(c, "a-1") == 3 ? "a-2" : "a-1";
    assert_int_equal(fc_wait(c, fc_pin(c, 0, id, "n4"), 5000), 0);
    unlock_all(c);
    fc_settle(c);
    assert_true(fc_local(c, 3) > there + 1);
}

/* The node ends in good order, and is taken away. */
static void end_node(struct fake_cluster *c, unsigned node, struct ph_op *shutdown)
{
    assert_int_equal(fc_wait(c, shutdown, 5000), 0);
    assert_int_equal(fake_count_records(fc_hub(c, node), "gate_dropped"), 0);
    fc_kill(c, node, false);
    fc_run(c, 1000);
}

static void assert_born_on_first(const struct fake_cluster *c)
{
    for (unsigned i = 0; i < 30; i++) {
        char id[16];
        snprintf(id, sizeof id, "a-%u", i);
        assert_true(fc_where(c, id) >= 0);
        assert_memory_equal(fc_state(c, id), "born n1", 7);
    }
    assert_int_equal(c->doubled, 0);
}

/* A hub of that many nodes, all locked, whose children began on the first. One more waits. */
static struct fake_cluster *create_with_one_waiting(unsigned nodes, const char *options)
{
    struct fake_cluster *c = fc_create_settled(1, options);
    fc_start(c, 0, "a-[0..29]");
    for (unsigned node = 1; node < nodes; node++)
        fc_begin(c, node, options);
    fc_link_all(c);
    fc_settle(c);
    for (unsigned node = 0; node < nodes; node++)
        lock_one(c, node, false);
    fc_begin(c, nodes, options);
    fc_link_all(c);
    fc_run(c, 3000);
    assert_int_equal(fc_members(c, 0)->in_view, nodes);
    return c;
}

/* The last members end, alone or together: the node behind their locks gets the states. */
static void end_hands_over_to_a_node_that_waits(void **state)
{
    (void)state;
    for (unsigned round = 0; round < 4; round++) {
        unsigned nodes = 1 + round % 2;
        struct fake_cluster *c =
            create_with_one_waiting(nodes, round < 2 ? "" : "partition=majority");
        struct ph_op *ends[2];
        for (unsigned node = 0; node < nodes; node++)
            ends[node] = fake_shutdown(fc_hub(c, node));
        for (unsigned node = 0; node < nodes; node++)
            end_node(c, node, ends[node]);
        assert_born_on_first(c);
        fc_destroy(c);
    }
}

/* Each node that returns waits behind the locks of those that have yet to restart. */
static void rolling_restart_under_locks_keeps_states(void **state)
{
    (void)state;
    for (unsigned round = 0; round < 2; round++) {
        const char *options = round ? "partition=majority" : "";
        struct fake_cluster *c = create_with_one_waiting(3, options);
        fc_kill(c, 3, false);
        for (unsigned node = 3; node-- > 0;) {
            end_node(c, node, fake_shutdown(fc_hub(c, node)));
            assert_born_on_first(c);
            fc_begin(c, node, options);
            fc_link_all(c);
            fc_run(c, 2000);
        }
        fc_settle(c);
        assert_born_on_first(c);
        fc_destroy(c);
    }
}

/* The node that waits dies just then. The end waits `dead-after` for its answer at most, and as
 * long for its last messages. */
static void end_outlives_the_node_that_waits(void **state)
{
    (void)state;
    for (unsigned silent = 0; silent < 2; silent++) {
        struct fake_cluster *c = create_with_one_waiting(1, "");
        uint64_t dead_after_ms = fc_hub(c, 0)->hub.cluster->dead_after_ms;
        fc_kill(c, 1, silent);
        assert_int_equal(fc_wait(c, fake_shutdown(fc_hub(c, 0)), 2 * dead_after_ms + 1000), 0);
        fc_destroy(c);
    }
}

/* A member that stays takes the children, and its lock goes on keeping the new node out. */
static void end_lets_nobody_in_beside_a_member(void **state)
{
    (void)state;
    struct fake_cluster *c = create_with_one_waiting(2, "");
    c->pipes[0][1].stream_ms = 600; /* so that the waiting node answers meanwhile */
    end_node(c, 0, fake_shutdown(fc_hub(c, 0)));
    assert_int_equal(fc_local(c, 1), 30);
    assert_int_equal(fc_members(c, 1)->in_view, 1);
    fc_destroy(c);
}

/* A waiting node that has fallen silent is not let in, since the quorum would need it. */
static void end_lets_no_silent_node_in(void **state)
{
    (void)state;
    struct fake_cluster *c = create_with_one_waiting(1, "partition=majority");
    fc_kill(c, 1, true);
    assert_int_equal(fc_wait(c, fake_shutdown(fc_hub(c, 0)), 5000), 0);
    assert_int_equal(fake_count_records(fc_hub(c, 0), "node_up"), 0);
    fc_destroy(c);
}

/* The first node has the children and ends. A lock keeps the second one from joining it. */
static void assert_hands_over_to_a_locked_node(bool both_locked)
{
    struct fake_cluster *c = fc_create_settled(1, "");
    fc_start(c, 0, "a-[0..29]");
    if (both_locked)
        lock_one(c, 0, false);
    fc_begin(c, 1, "");
    fc_run(c, 1000);
    lock_one(c, 1, false);
    fc_link_all(c);
    fc_run(c, 5000);
    assert_int_equal(fc_members(c, 1)->in_view, 1);
    end_node(c, 0, fake_shutdown(fc_hub(c, 0)));
    assert_born_on_first(c);
    fc_destroy(c);
}

/* The waiting node has a lock of its own, which must not keep the end waiting. */
static void end_hands_over_to_a_locked_node(void **state)
{
    (void)state;
    assert_hands_over_to_a_locked_node(true);
}

/* It is the waiting node that ends, long after it has taken the view that the lock holds up. */
static void waiting_node_hands_over_at_its_end(void **state)
{
    (void)state;
    assert_hands_over_to_a_locked_node(false);
}

/* Under `majority` the younger hub takes no view before it is let in, which a lock delays. */
static struct fake_cluster *create_with_younger_hub_waiting(void)
{
    struct fake_cluster *c = fc_create_settled(1, "partition=majority");
    lock_one(c, 0, false);
    fc_begin(c, 1, "partition=majority");
    fc_run(c, 1000);
    fc_start(c, 1, "a-[0..29]");
    fc_link_all(c);
    fc_run(c, 5000);
    return c;
}

/* It is let in at its end. Its `leave` is refused, with the reason. */
static void node_that_is_not_taken_in_hands_over_at_its_end(void **state)
{
    (void)state;
    struct fake_cluster *c = create_with_younger_hub_waiting();
    struct ph_op *leave = fc_leave(c, 1);
    assert_int_equal(fc_wait(c, leave, 1000), PH_EREFUSED);
    assert_non_null(strstr(ph_op_result(leave)->text, "have not let this one in"));
    end_node(c, 1, fake_shutdown(fc_hub(c, 1)));
    fc_run(c, 2 * fc_hub(c, 0)->hub.cluster->dead_after_ms);
    assert_int_equal(fc_local(c, 0), 30);
    assert_string_equal(fc_state(c, "a-0"), "born n2 n1");
    fc_destroy(c);
}

/* The other node dies just then, so the end does not wait until its time is up. */
static void end_outlives_the_hub_that_is_awaited(void **state)
{
    (void)state;
    for (unsigned silent = 0; silent < 2; silent++) {
        struct fake_cluster *c = create_with_younger_hub_waiting();
        uint64_t dead_after_ms = fc_hub(c, 1)->hub.cluster->dead_after_ms;
        fc_kill(c, 0, silent);
        assert_int_equal(fc_wait(c, fake_shutdown(fc_hub(c, 1)), 2 * dead_after_ms + 1000), 0);
        fc_destroy(c);
    }
}

/* One without children needs nobody, so the lock goes on keeping the other new node out. */
static void empty_waiting_node_lets_nobody_in(void **state)
{
    (void)state;
    struct fake_cluster *c = create_with_one_waiting(1, "");
    fc_begin(c, 2, "");
    fc_link_all(c);
    fc_run(c, 3000);
    end_node(c, 2, fake_shutdown(fc_hub(c, 2)));
    assert_int_equal(fake_count_records(fc_hub(c, 0), "node_up"), 0);
    fc_destroy(c);
}

static void assert_refused_for_lock(struct fake_cluster *c, struct ph_op *op, const char *lock)
{
    assert_int_equal(fc_wait(c, op, 1000), PH_EREFUSED);
    assert_non_null(strstr(ph_op_result(op)->text, lock));
}

/* The lock outlasts a `leave` or `drain`, so it holds, and the operator learns what to release. */
static void refusals_name_the_lock_that_holds_a_join(void **state)
{
    (void)state;
    struct fake_cluster *c = create_with_one_waiting(1, "");
    assert_refused_for_lock(c, fc_leave(c, 0), "lock 'work'");
    assert_refused_for_lock(c, fc_drain(c, 0, "n1", true), "lock 'work'");
    fc_destroy(c);
}

/* After the leave a held `stop` would act on a hub of one, and the child would run on. */
static void leave_overtakes_no_held_request(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[0..29]");
    fake_lock(fc_hub(c, 0), "high", 20, 60000);
    struct ph_op *stop = fake_stop(fc_hub(c, 0), "a-1");
    assert_refused_for_lock(c, fc_leave(c, 0), "lock 'high'");
    fake_unlock(fc_hub(c, 0), "high");
    assert_int_equal(fc_wait(c, stop, 1000), 0);
    assert_int_equal(fc_where(c, "a-1"), FC_NOWHERE);
    fake_lock(fc_hub(c, 0), "high", 20, 60000);
    fake_dispatch(fc_hub(c, 0), "news", 0);
    assert_int_equal(fc_wait(c, fc_leave(c, 0), 10000), 0);
}

/* The members would not list a replica of a node that is not in their view. */
static void node_that_waits_starts_no_replica(void **state)
{
    (void)state;
    struct fake_cluster *c = create_with_one_waiting(2, "redundancy=replica replica.factor=all");
    assert_int_equal(fc_local(c, 2), 0);
    unlock_all(c);
    fc_settle(c);
    assert_int_equal(fc_local(c, 2), 30);
    fc_destroy(c);
}

#define LOCKS_TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        LOCKS_TEST(takeover_waits_for_no_lock),
        LOCKS_TEST(discarding_lock_loses_no_member),
        LOCKS_TEST(loss_passes_a_join_that_waits),
        LOCKS_TEST(lock_of_one_node_holds_up_no_other),
        LOCKS_TEST(lock_holds_redistribution),
        cmocka_unit_test(lock_of_a_lone_node_holds_a_join),
        cmocka_unit_test(lock_of_a_newcomer_disturbs_no_hub),
        cmocka_unit_test(lock_of_a_majority_hub_holds_a_join),
        cmocka_unit_test(takeover_waits_for_no_restarted_asker),
        cmocka_unit_test(end_hands_over_to_a_node_that_waits),
        cmocka_unit_test(rolling_restart_under_locks_keeps_states),
        cmocka_unit_test(end_outlives_the_node_that_waits),
        cmocka_unit_test(end_lets_nobody_in_beside_a_member),
        cmocka_unit_test(end_lets_no_silent_node_in),
        cmocka_unit_test(end_hands_over_to_a_locked_node),
        cmocka_unit_test(empty_waiting_node_lets_nobody_in),
        cmocka_unit_test(waiting_node_hands_over_at_its_end),
        cmocka_unit_test(node_that_is_not_taken_in_hands_over_at_its_end),
        cmocka_unit_test(end_outlives_the_hub_that_is_awaited),
        cmocka_unit_test(refusals_name_the_lock_that_holds_a_join),
        LOCKS_TEST(leave_overtakes_no_held_request),
        cmocka_unit_test(node_that_waits_starts_no_replica),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
