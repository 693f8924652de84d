/* The stream from one node to another is seconds late, as behind a large state, while heartbeats
 * pass, or one link is slower than the others. So nodes learn of things in different orders. */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

enum { LATE_MS = 6000 };

static int set_up(void **state)
{
    *state = fc_create_settled(3, "partition=majority");
    return 0;
}

static int tear_down(void **state)
{
    fc_destroy(*state);
    return 0;
}

static bool is_wanted(struct fake_cluster *c, unsigned node, const char *id)
{
    return ph_cluster_wanted_spec(&fc_hub(c, node)->hub, id, strlen(id)) != NULL;
}

/* Runs until a third node has brought the tombstone, which is long before the stream does. */
static void run_until_unwanted(struct fake_cluster *c, unsigned node, const char *id)
{
    for (unsigned ms = 0; is_wanted(c, node, id); ms++) {
        assert_true(ms < LATE_MS - 1000);
        fc_run(c, 1);
    }
}

/* The asker sees that the job is not wanted any more, and waits to hear why. */
static void job_that_has_ended_was_started(void **state)
{
    struct fake_cluster *c = *state;
    unsigned owner = (unsigned)fc_owner(c, 0, "job"), asker = (owner + 1) % 3;
    c->pipes[owner][asker].stream_ms = LATE_MS;
    struct ph_op *op = fake_start(fc_hub(c, asker), "job", "restart=temporary");
    fc_run_until_at(c, "job", (int)owner);
    fc_run(c, 10);
    fc_exit(c, owner, "job", 0);
    run_until_unwanted(c, asker, "job");
    size_t scans = fake_count_records(fc_hub(c, asker), "reconciled");
    assert_int_equal(fc_wait(c, op, LATE_MS), 0);
    assert_in_range(fake_count_records(fc_hub(c, asker), "reconciled"), scans, scans + 1);
}

/* n2 asks for a child that fails on n1, its only node. n3 brings the tombstone. */
static struct ph_op *start_in_vain(struct fake_cluster *c)
{
    assert_int_equal(fc_wait(c, fc_drain(c, 0, "n2", true), 1000), 0);
    assert_int_equal(fc_wait(c, fc_drain(c, 0, "n3", true), 1000), 0);
    fc_settle(c);
    c->nodes[0]->fails = "a";
    c->pipes[0][1].stream_ms = LATE_MS;
    struct ph_op *op = fake_start(fc_hub(c, 1), "a", "");
    fc_run(c, 1);
    run_until_unwanted(c, 1, "a");
    return op;
}

/* The tombstone of a start that was taken back does not even name its node. */
static void failed_start_says_why(void **state)
{
    struct fake_cluster *c = *state;
    struct ph_op *op = start_in_vain(c);
    assert_int_equal(fc_wait(c, op, LATE_MS), PH_EFAILED);
    assert_non_null(strstr(fc_failure(op), "no such program"));
}

/* The wait has an end if the outcome was lost with a session. */
static void outcome_that_is_lost_is_not_waited_for(void **state)
{
    struct fake_cluster *c = *state;
    struct ph_op *op = start_in_vain(c);
    c->pipes[0][1].stream_ms = 0;
    fc_break(c, 0, 1);
    assert_int_equal(fc_wait(c, op, 2000), PH_ECONNECTION);
}

/* It has one, too, if the log of a node that takes no part is always late. */
static void busy_bystander_delays_no_answer_for_ever(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 2, "busy");
    assert_int_equal(fc_wait(c, fc_pin(c, 2, "busy", "n3"), 1000), 0);
    fc_settle(c);
    c->nodes[0]->fails = "a";
    c->pipes[2][1].stream_ms = 1000;
    c->pipes[0][1].stream_ms = 50;
    struct ph_op *op = fake_start(fc_hub(c, 1), "a", "on=n1");
    fc_run(c, 20);
    c->pipes[0][1].stream_ms = 0;
    fc_break(c, 0, 1);
    for (unsigned ms = 0; fc_wait(c, op, 200) == 1; ms += 200) {
        assert_true(ms < 40000);
        fake_restart(fc_hub(c, 2), "busy");
    }
    assert_int_equal(fake_code(op), PH_ECONNECTION);
}

/* A third node is asked to stop a child that it sees run, before it has the intent. */
static struct ph_op *stop_early(struct fake_cluster *c, unsigned owner)
{
    unsigned asker = (owner + 1) % 3, third = (owner + 2) % 3;
    c->pipes[asker][third].stream_ms = LATE_MS;
    fc_start(c, asker, "a");
    fc_run(c, 50);
    assert_false(is_wanted(c, third, "a"));
    return fake_stop(fc_hub(c, third), "a");
}

/* It stops the child when the intent has come. */
static void stop_counts_for_a_start_that_is_on_its_way(void **state)
{
    struct fake_cluster *c = *state;
    assert_int_equal(fc_wait(c, stop_early(c, (unsigned)fc_owner(c, 0, "a")), LATE_MS), 0);
    fc_run(c, LATE_MS);
    assert_int_equal(fc_where(c, "a"), FC_NOWHERE);
    assert_int_equal(fc_starts(c), 1);
}

/* If the child is gone before that, the stop is final all the same. */
static void early_stop_outlasts_the_node_of_its_child(void **state)
{
    struct fake_cluster *c = *state;
    unsigned owner = (unsigned)fc_owner(c, 0, "a");
    struct ph_op *op = stop_early(c, owner);
    fc_run(c, 10);
    fc_kill(c, owner, false);
    assert_int_equal(fc_wait(c, op, 2 * LATE_MS), 0);
    fc_run(c, 3 * LATE_MS);
    assert_int_equal(fc_where(c, "a"), FC_NOWHERE);
}

/* No other node knows of that stop, so its node does not leave it to them when it ends. */
static void early_stop_outlasts_the_end_of_its_own_node(void **state)
{
    struct fake_cluster *c = *state;
    unsigned owner = (unsigned)fc_owner(c, 0, "a");
    struct ph_op *op = stop_early(c, owner);
    fc_run(c, 10);
    fake_shutdown(fc_hub(c, (owner + 2) % 3));
    assert_int_equal(fc_wait(c, op, 2 * LATE_MS), 0);
    assert_int_equal(fc_where(c, "a"), FC_NOWHERE);
}

/* The state takes longer than migrate.timeout, so the request to give it back comes with it. */
static void slow_state_completes_its_move(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "migrate.timeout=2s");
    char id[16];
    fc_start_one(c, id);
    c->pipes[0][1].stream_ms = LATE_MS;
    c->nodes[1]->slow = true;
    struct ph_op *op = fc_pin_mode(c, 0, id, "n2", PH_MOVE_COLD);
    for (; c->pipes[0][1].stream_ms; c->pipes[0][1].stream_ms--)
        fc_run(c, 1); /* what follows waits only for the state */
    fc_run(c, 100);
    fake_up(fc_hub(c, 1), id);
    assert_int_equal(fc_wait(c, op, 100), 0);
    assert_string_equal(fc_state(c, id), "born n1 n2");
    fc_destroy(c);
}

/* n1 is to forget all intents, and n2, which would have kept this one, dies. */
static void node_that_leaves_alone_promises_nothing(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    char id[16];
    fc_start_one(c, id);
    c->pipes[0][1].stream_ms = 2 * LATE_MS;
    struct ph_op *op = fake_stop(fc_hub(c, 0), id);
    fc_run(c, 100);
    fc_leave(c, 0);
    fc_kill(c, 1, false);
    assert_int_equal(fc_wait(c, op, LATE_MS), PH_EFAILED);
    fc_destroy(c);
}

/* The child comes to n3, which gives its own slow message up since a link has broken. */
static void own_message_that_was_given_up_is_handled_when_it_comes(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    fc_start_one(c, id);
    c->pipes[2][0].stream_ms = LATE_MS;
    fc_send(c, 2, id, "first");
    fc_run(c, LATE_MS + 10);
    fc_send(c, 2, id, "slow");
    fc_run(c, 2);
    fc_pin(c, 0, id, "n2");
    fc_run_until_at(c, id, 1);
    fc_pin(c, 1, id, "n3");
    fc_run_until_at(c, id, 2);
    fc_break(c, 1, 2);
    fc_run(c, LATE_MS + 10);
    assert_int_equal(fc_heard(c, id, "slow"), 1);
}

/* One node is told at once that `dead` is gone. The other one reads its frames for another second,
 * and has to choose between the two. */
static void assert_both_stay(unsigned dead, unsigned told)
{
    struct fake_cluster *c = fc_create_settled(3, "partition=majority");
    unsigned slow = 3 - dead - told;
    c->pipes[dead][slow].stream_ms = 1000;
    fake_start(fc_hub(c, dead), "a", "");
    fc_run(c, 2);
    c->nodes[dead]->paused_ms = c->now_ms + 2 * LATE_MS;
    fc_refuse(c, told, dead);
    for (unsigned ms = 0; ms < LATE_MS; ms++) {
        fc_run(c, 1);
        assert_false(fc_hub(c, told)->hub.fenced || fc_hub(c, slow)->hub.fenced);
    }
    assert_int_equal(fc_members(c, slow)->in_view, 2);
    fc_destroy(c);
}

/* Names break the tie, so all orders are tried. */
static void first_to_know_of_a_death_stays_a_member(void **state)
{
    (void)state;
    for (unsigned dead = 0; dead < 3; dead++) {
        assert_both_stay(dead, (dead + 1) % 3);
        assert_both_stay(dead, (dead + 2) % 3);
    }
}

/* ---- Nodes that come ------------------------------------------------------------------------- */

static void assert_nobody_is_fenced(struct fake_cluster *c, unsigned but)
{
    for (unsigned ms = 0; ms < LATE_MS; ms++) {
        fc_run(c, 1);
        for (unsigned node = 0; node < FC_NODES; node++)
            assert_false(node != but && c->nodes[node] && fc_hub(c, node)->hub.fenced);
    }
}

/* It is back before it was missed, and reaches only one of the two others. */
static void restarted_node_drives_no_member_out(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 6; i++) {
        struct fake_cluster *c = fc_create_settled(3, "partition=majority");
        unsigned again = i / 2, near = (again + 1 + i % 2) % 3, far = 3 - again - near;
        fc_refuse(c, far, again);
        fc_kill(c, again, true);
        fc_split(c, 1u << again);
        fc_begin(c, again, "partition=majority");
        c->pipes[again][near].cut = c->pipes[near][again].cut = false;
        fc_link(c, again, near);
        assert_nobody_is_fenced(c, again);
        fc_destroy(c);
    }
}

/* n1 gives the former generation up before the new one has read its intents. A reset of the link
 * would make them begin again. */
static void restarted_node_keeps_its_new_session(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "partition=majority");
    const struct ph_member *again = ph_member_by_name(fc_hub(c, 0)->hub.cluster, "n3");
    fc_kill(c, 2, true);
    fc_begin(c, 2, "partition=majority");
    c->pipes[0][2].stream_ms = LATE_MS;
    fc_link_all(c);
    fc_run(c, 100);
    uint32_t session = ph_member_session(again);
    assert_int_not_equal(session, 0);
    fc_run(c, LATE_MS - 1000);
    assert_false(again->info.in_view);
    c->pipes[0][2].stream_ms = 0;
    fc_settle(c);
    assert_int_equal(ph_member_session(again), session);
    fc_destroy(c);
}

/* n1 has n3 in its view before n2 does. n2 hears that the children have left n1, and would be the
 * one to start some of them. */
static void move_to_a_node_that_is_still_joining_starts_no_second_one(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    fc_start(c, 0, "c-[1..10]");
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "c-[1..10]", "n1"), 1000), 0);
    fc_settle(c);
    fc_begin(c, 2, "");
    c->pipes[1][2].late_ms = 100;
    fc_link_all(c);
    struct ph_cluster *second = fc_hub(c, 1)->hub.cluster;
    for (unsigned ms = 0; fc_members(c, 0)->in_view < 3; ms++) {
        const struct ph_member *third = ph_member_by_name(second, "n3");
        if (third && ph_member_is_heard(second, third, fc_hub(c, 1)->hub.now_ms))
            c->pipes[2][1].late_ms = 300;
        assert_true(ms < LATE_MS);
        fc_run(c, 1);
    }
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "c-[1..10]", "n3"), 100), 0);
    assert_int_equal(fc_members(c, 1)->in_view, 2);
    fc_settle(c);
    assert_int_equal(c->doubled, 0);
    fc_destroy(c);
}

/* The target dies with the state. Its source has been told that another instance went to n3, and
 * resumes the child only when no row has come from there for dead-after. */
static void move_in_doubt_waits_for_a_child_on_its_way(void **state)
{
    struct fake_cluster *c = *state;
    struct ph_hub *hub = &fc_hub(c, 0)->hub;
    char id[16];
    fc_start_one(c, id);
    c->pipes[0][1].stream_ms = LATE_MS;
    (void)fc_pin_mode(c, 0, id, "n2", PH_MOVE_COLD);
    fc_run(c, 100);
    assert_int_equal(fc_where(c, id), FC_NOWHERE);
    const struct ph_member *third = ph_member_by_name(hub->cluster, "n3");
    struct ph_rare *rare = ph_entry_edit(ph_directory_find_rcu(hub->directory, id, strlen(id)));
    rare->moved_to = third->info.name_hash;
    rare->moved_generation = third->info.generation;
    rare->moved_epoch = hub->last_epoch;
    rare->moved_ms = hub->now_ms;
    fc_kill(c, 1, false);
    fc_run(c, 2000);
    assert_int_equal(fake_count_records(fc_hub(c, 0), "move_aborted"), 0);
    fc_run(c, 2000);
    assert_int_equal(fake_count_records(fc_hub(c, 0), "child_resumed"), 1);
}

#define SLOW_TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

/* Messages may keep a slow line behind for ever. Starts and moves go on, moves a few at a time. */
static void link_that_is_behind_starves_nothing(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    c->pipes[0][1].behind = true;
    fc_start(c, 0, "a-[1..200]");
    fc_settle(c);
    c->pipes[1][0].stream_ms = 100;
    struct ph_op *drain = fc_drain(c, 0, "n1", true);
    fc_run(c, 50);
    assert_int_equal(fc_hub(c, 0)->hub.cluster->moves.out, 32);
    assert_int_equal(fc_wait(c, drain, 2000), 0);
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SLOW_TEST(job_that_has_ended_was_started),
        SLOW_TEST(failed_start_says_why),
        SLOW_TEST(outcome_that_is_lost_is_not_waited_for),
        SLOW_TEST(busy_bystander_delays_no_answer_for_ever),
        SLOW_TEST(stop_counts_for_a_start_that_is_on_its_way),
        SLOW_TEST(early_stop_outlasts_the_node_of_its_child),
        SLOW_TEST(early_stop_outlasts_the_end_of_its_own_node),
        cmocka_unit_test(link_that_is_behind_starves_nothing),
        cmocka_unit_test(slow_state_completes_its_move),
        cmocka_unit_test(node_that_leaves_alone_promises_nothing),
        SLOW_TEST(own_message_that_was_given_up_is_handled_when_it_comes),
        cmocka_unit_test(first_to_know_of_a_death_stays_a_member),
        cmocka_unit_test(restarted_node_drives_no_member_out),
        cmocka_unit_test(restarted_node_keeps_its_new_session),
        cmocka_unit_test(move_to_a_node_that_is_still_joining_starts_no_second_one),
        SLOW_TEST(move_in_doubt_waits_for_a_child_on_its_way),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
