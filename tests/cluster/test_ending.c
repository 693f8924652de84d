/* A node ends while requests are under way between it and other nodes. */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "engine/base/op.h"
#include "engine/cluster/move.h"
#include "tests/lib/fakecluster_quorum.h"

enum { ASKED = 2, AT_ONCE_MS = 2000 };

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

static void start_with(struct fake_cluster *c, const char *ids, const char *spec)
{
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), ids, spec), 1000), 0);
    fc_settle(c);
}

static void assert_ends_at_once(struct fake_cluster *c, struct ph_op *request, const char *why)
{
    assert_int_equal(fc_wait(c, fake_shutdown(fc_hub(c, ASKED)), AT_ONCE_MS), 0);
    assert_true(fc_hub(c, ASKED)->hub.stopped);
    assert_string_equal(fc_failure(request), why);
    assert_int_equal(fake_code(request), PH_ESTOPPING);
}

/* The child comes up without that node, also if no other has heard of it when the end begins. */
static void start_goes_on(void **state)
{
    (void)state;
    for (uint64_t asked_ms = 0; asked_ms <= 300; asked_ms += 300) {
        struct fake_cluster *c = fc_create_settled(3, "");
        c->nodes[0]->slow = true;
        struct ph_op *start = fake_start(fc_hub(c, ASKED), "a", "on=n1");
        fake_work(fc_hub(c, ASKED));
        fc_run(c, asked_ms);
        assert_ends_at_once(c, start, "the hub is ending on this node; the start goes on");
        fc_run(c, 1000);
        fake_up(fc_hub(c, 0), "a");
        fake_assert_state(fc_hub(c, 0), "a", PH_STATE_RUNNING);
        fc_destroy(c);
    }
}

/* A stop reaches all of its children, also more than a job has under way at a time. */
static void stop_goes_on(void **state)
{
    struct fake_cluster *c = *state;
    _Static_assert(PH_JOB_WINDOW < 5000, "the job has to wait");
    start_with(c, "a-[1..5000]", "on=n1");
    c->nodes[0]->lingers = true;
    struct ph_op *stop = fake_stop(fc_hub(c, ASKED), "a-[1..5000]");
    fc_run(c, 100);
    assert_ends_at_once(c, stop, "the hub is ending on this node; the stop goes on");
    fc_run(c, 100);
    fake_assert_state(fc_hub(c, 0), "a-1", PH_STATE_STOPPING);
    fake_assert_state(fc_hub(c, 0), "a-5000", PH_STATE_STOPPING);
}

/* The request for a restart is sent before the goodbye. */
static void restart_goes_on(void **state)
{
    struct fake_cluster *c = *state;
    start_with(c, "a", "on=n1");
    c->nodes[0]->slow = true;
    struct ph_op *restart = fake_restart(fc_hub(c, ASKED), "a");
    assert_ends_at_once(c, restart, "the hub is ending on this node; the restart goes on");
    fc_run(c, 100);
    assert_int_equal(c->nodes[0]->starts, 2);
}

/* The other node answers a signal at once, so its result is known. */
static void signal_gets_its_answer(void **state)
{
    struct fake_cluster *c = *state;
    start_with(c, "a", "on=n1");
    c->pipes[0][ASKED].late_ms = 50;
    struct ph_op *signal = fake_signal(fc_hub(c, ASKED), "a", 1);
    assert_int_equal(fc_wait(c, fake_shutdown(fc_hub(c, ASKED)), AT_ONCE_MS), 0);
    assert_int_equal(fake_code(signal), 0);
}

/* Only the node that was asked keeps the order of a stop, so it stays until the last child's turn.
 */
static void stop_in_order_is_waited_for(void **state)
{
    struct fake_cluster *c = *state;
    start_with(c, "db", "on=n1");
    start_with(c, "web", "on=n2 after=db");
    c->nodes[0]->lingers = c->nodes[1]->lingers = true;
    fake_stop(fc_hub(c, ASKED), "db web");
    struct ph_op *end = fake_shutdown(fc_hub(c, ASKED));
    assert_int_equal(fc_wait(c, end, AT_ONCE_MS), 1);
    fake_assert_state(fc_hub(c, 0), "db", PH_STATE_RUNNING);
    fake_down(fc_hub(c, 1), "web", PH_EXIT_CODE, 0);
    assert_int_equal(fc_wait(c, end, AT_ONCE_MS), 0);
    fake_assert_state(fc_hub(c, 0), "db", PH_STATE_STOPPING);
}

/* Begins a rolling restart of children of another node, which do not come up by themselves. */
static void restart_in_turn(struct fake_cluster *c, const char *ids)
{
    struct ph_op *restart;
    start_with(c, ids, "on=n1");
    c->nodes[0]->slow = true;
    struct ph_event *event = fake_event(fc_hub(c, ASKED), PH_EVENT_RESTART, &restart);
    event->target.ids = fake_ids(ids);
    event->target.at_a_time = 1;
    fake_submit(fc_hub(c, ASKED), event);
}

/* The same holds for a rolling restart. */
static void rolling_restart_is_waited_for(void **state)
{
    struct fake_cluster *c = *state;
    restart_in_turn(c, "a b");
    struct ph_op *end = fake_shutdown(fc_hub(c, ASKED));
    assert_int_equal(fc_wait(c, end, AT_ONCE_MS), 1);
    fake_assert_state(fc_hub(c, 0), "b", PH_STATE_RUNNING);
    fake_up(fc_hub(c, 0), "a");
    assert_int_equal(fc_wait(c, end, AT_ONCE_MS), 0);
    fake_assert_state(fc_hub(c, 0), "b", PH_STATE_STARTING);
}

/* Nobody may wait for the result of one that outlasts shutdown.timeout. */
static void rest_of_a_rolling_restart_is_reported(void **state)
{
    struct fake_cluster *c = *state;
    restart_in_turn(c, "a b c");
    assert_int_equal(fc_wait(c, fake_shutdown(fc_hub(c, ASKED)), 70000), PH_ETIMEOUT);
    fc_run(c, 100);
    assert_int_equal(fake_count_records(fc_hub(c, ASKED), "request_dropped"), 1);
    assert_string_equal(fake_last(fc_hub(c, ASKED), "request_dropped", NULL)->text,
                        "restart: the hub is stopping; children left out: 2, such as c");
}

/* Only that node can roll a start back. If it waits in vain, it does not blame its children. */
static void start_with_rollback_is_waited_for(void **state)
{
    struct fake_cluster *c = *state;
    c->nodes[0]->slow = true;
    fake_start_with(fc_hub(c, ASKED), "a", "on=n1", (struct ph_start_options){.rollback = true});
    fc_run(c, 100);
    struct ph_op *end = fake_shutdown(fc_hub(c, ASKED));
    assert_int_equal(fc_wait(c, end, 70000), PH_ETIMEOUT);
    assert_string_equal(ph_op_result(end)->text,
                        "requests for children on other nodes have not ended in time");
}

/* The replacement fails while the node ends. The others learn the former spec before it goes. */
static void ending_node_restores_replaced_children(void **state)
{
    const struct ph_start_options replace = {.if_exists = PH_IF_EXISTS_REPLACE, .rollback = true};
    struct fake_cluster *c = *state;
    start_with(c, "a b", "on=n1 args=old");
    c->nodes[0]->slow = true;
    fake_start_with(fc_hub(c, ASKED), "a b", "on=n1 args=new max_restarts=0", replace);
    fc_run(c, 100);
    struct ph_op *end = fake_shutdown(fc_hub(c, ASKED));
    fc_run(c, 100);
    c->nodes[0]->slow = false;
    fake_up(fc_hub(c, 0), "a");
    fc_crash(c, 0, "b");
    assert_int_equal(fc_wait(c, end, AT_ONCE_MS), 0);
    fc_kill(c, ASKED, false);
    fc_settle(c);
    assert_string_equal(ph_child_spec_rcu(fake_child(fc_hub(c, 0), "a"))->args, "old");
    assert_string_equal(ph_child_spec_rcu(fake_child(fc_hub(c, 0), "b"))->args, "old");
}

/* No node is left that would start the child. */
static void rollback_is_not_waited_for_if_all_end(void **state)
{
    struct fake_cluster *c = *state;
    c->nodes[0]->slow = true;
    fake_start_with(fc_hub(c, ASKED), "a", "on=n1", (struct ph_start_options){.rollback = true});
    fc_run(c, 100);
    (void)fake_shutdown(fc_hub(c, 0));
    (void)fake_shutdown(fc_hub(c, 1));
    assert_int_equal(fc_wait(c, fake_shutdown(fc_hub(c, ASKED)), 10000), 0);
}

/* The caller may hold the hub for long after its end. */
static void calls_fail_with_the_end_of_their_hub(void **state)
{
    struct fake_cluster *c = *state;
    start_with(c, "a", "on=n1");
    c->nodes[0]->mute = true;
    struct ph_op *call = fc_call(c, ASKED, "a", "hello");
    assert_int_equal(fc_wait(c, fake_shutdown(fc_hub(c, ASKED)), 10000), 0);
    assert_int_equal(fc_wait(c, call, 10), PH_ESTOPPING);
}

/* The heir knows the children only until it ends, too. */
static void journal_is_kept_if_the_heirs_disk_fails(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create(0, "");
    c->keeps = true;
    for (unsigned round = 0; round < 2; round++) {
        fc_begin(c, 0, c->options);
        fc_begin(c, 1, c->options);
        fc_link_all(c);
        fc_settle(c);
        assert_int_equal(fc_local(c, 0) + fc_local(c, 1), round ? 20 : 0);
        c->disks[1].fails = true;
        fc_start(c, 0, round ? "b" : "a-[1..20]");
        for (unsigned node = 0; node < 2; node++) {
            assert_int_equal(fc_wait(c, fake_shutdown(fc_hub(c, node)), 10000), 0);
            fc_run(c, 100);
            fc_kill(c, node, false);
        }
        c->disks[1].fails = false;
    }
    fc_destroy(c);
}

/* A drain of another node delays no end. */
static void drain_goes_on(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    fc_start_one(c, id);
    c->nodes[0]->defers = true;
    struct ph_op *drain = fc_drain(c, ASKED, "n1", true);
    fc_run(c, 100);
    assert_int_equal(fc_wait(c, fake_shutdown(fc_hub(c, ASKED)), AT_ONCE_MS), 0);
    assert_int_equal(fake_code(drain), PH_ESTOPPING);
    c->nodes[0]->defers = false;
    fc_run(c, 2000);
    assert_int_equal(fc_where(c, id), 1);
}

/* The last node stops children that have no order without waiting for each other: also more than a
 * job has under way, and than it lists in one step. */
static void last_node_stops_many_together(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(1, "");
    start_with(c, "a-[1..6000]", "");
    c->nodes[0]->lingers = true;
    fake_shutdown(fc_hub(c, 0));
    fc_run(c, 100);
    assert_int_equal(fc_hub(c, 0)->hub.snapshot.by_state[PH_STATE_STOPPING], 6000);
    fc_destroy(c);
}

/* It keeps the order of that many, although it does not know it yet when its end begins. */
static void last_node_keeps_the_order_of_many(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(1, "");
    start_with(c, "db", "");
    start_with(c, "a-[1..6000]", "after=db");
    c->nodes[0]->lingers = true;
    fake_shutdown(fc_hub(c, 0));
    fc_run(c, 100);
    assert_int_equal(fc_hub(c, 0)->hub.snapshot.by_state[PH_STATE_STOPPING], PH_JOB_WINDOW);
    fake_assert_state(fc_hub(c, 0), "db", PH_STATE_RUNNING);
    fc_destroy(c);
}

/* The node of the child ends while it replaces it, and can hand it to nobody. No request has
 * stopped the child, and the start is done when another node can run it. */
static void start_outlasts_the_node_of_its_child(void **state)
{
    const struct ph_start_options replace = {.if_exists = PH_IF_EXISTS_REPLACE};
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "shutdown.timeout=2s");
    start_with(c, "a", "");
    unsigned holder = (unsigned)fc_where(c, "a");
    c->nodes[holder]->lingers = true;
    struct ph_op *start = fake_start_with(fc_hub(c, !holder), "a", "args=new", replace);
    fc_run(c, 100);
    fake_shutdown(fc_hub(c, holder));
    fc_run(c, 3000);
    fc_kill(c, holder, false);
    assert_int_equal(fc_wait(c, start, 20000), 0);
    assert_int_equal(fc_where(c, "a"), !holder);
    fc_destroy(c);
}

#define ENDING_TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

/* The other node asks to leave at that moment. It will stay, since nobody takes its own children.
 */
static void children_wait_for_a_leave_to_be_called_off(void **state)
{
    (void)state;
    char id[16];
    struct fake_cluster *c = fc_create_settled(2, "");
    fc_start_one(c, id);
    c->nodes[1]->busy = true;
    fc_start(c, 1, "other");
    assert_int_equal(fc_wait(c, fc_pin(c, 1, "other", "n2"), 1000), 0);
    struct ph_op *leave = fc_leave(c, 1);
    fc_run(c, 10);
    struct ph_op *end = fc_begin_end(c, 0);
    assert_int_equal(fc_wait(c, leave, 1000), PH_EREFUSED);
    assert_int_equal(fc_wait(c, end, 1000), 0);
    assert_string_equal(fc_state(c, id), "born n1 n2");
    fc_destroy(c);
}

/* A child is restarted before it is moved, begins anew elsewhere and moves on, while its first node
 * is still ending. What was handled there is not waited for, on the sender's node or another one.
 */
static void messages_do_not_wait_for_an_ending_node(void **state)
{
    (void)state;
    for (unsigned sender = 2; sender <= 3; sender++) {
        struct fake_cluster *c = fc_create_settled(4, "");
        char id[16];
        start_with(c, "last", "on=n1");
        fc_start_one(c, id);
        assert_int_equal(fc_wait(c, fc_drain(c, 1, "n3", true), 1000), 0);
        assert_int_equal(fc_wait(c, fc_drain(c, 1, "n4", true), 1000), 0);
        fc_send(c, sender, id, "before");
        fc_run(c, 20);
        c->nodes[0]->defers = true;
        (void)fake_shutdown(fc_hub(c, 0));
        fc_run(c, 100);
        (void)fake_restart(fc_hub(c, 1), id);
        fc_run_until_at(c, id, 1);
        assert_string_equal(fc_state(c, id), "born n2");
        (void)fc_drain(c, 1, "n4", false);
        assert_int_equal(fc_wait(c, fc_pin(c, 1, id, "n4"), 1000), 0);
        fc_send(c, sender, id, "after");
        fc_run(c, 20);
        assert_int_equal(fc_heard(c, id, "after"), 1);
        fc_destroy(c);
    }
}

/* No other node may run the child. When its keeper dies, it goes to the next one without a pause.
 */
static void lost_keeper_causes_no_pause(void **state)
{
    struct fake_cluster *c = *state;
    start_with(c, "a", "on=n1");
    c->drop[PH_FRAME_MOVE_REQUESTS] = 1;
    (void)fake_shutdown(fc_hub(c, 0));
    fc_run(c, 100);
    fc_kill(c, fc_hub(c, 0)->hub.cluster->moves.first->member, false);
    fc_run(c, 1000);
    assert_null(fake_child(fc_hub(c, 0), "a"));
}

/* A save that fails is tried again after the usual pause. */
static void failed_last_save_causes_a_pause(void **state)
{
    struct fake_cluster *c = *state;
    start_with(c, "a", "on=n1");
    c->nodes[0]->save_fails = "the disk is full";
    (void)fake_shutdown(fc_hub(c, 0));
    fc_run(c, 3000);
    assert_int_equal(fake_count_records(fc_hub(c, 0), "move_aborted"), 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(start_goes_on),
        ENDING_TEST(stop_goes_on),
        ENDING_TEST(restart_goes_on),
        ENDING_TEST(signal_gets_its_answer),
        ENDING_TEST(stop_in_order_is_waited_for),
        ENDING_TEST(rolling_restart_is_waited_for),
        ENDING_TEST(rest_of_a_rolling_restart_is_reported),
        ENDING_TEST(start_with_rollback_is_waited_for),
        ENDING_TEST(ending_node_restores_replaced_children),
        ENDING_TEST(rollback_is_not_waited_for_if_all_end),
        ENDING_TEST(calls_fail_with_the_end_of_their_hub),
        cmocka_unit_test(journal_is_kept_if_the_heirs_disk_fails),
        ENDING_TEST(drain_goes_on),
        cmocka_unit_test(start_outlasts_the_node_of_its_child),
        cmocka_unit_test(children_wait_for_a_leave_to_be_called_off),
        cmocka_unit_test(messages_do_not_wait_for_an_ending_node),
        ENDING_TEST(lost_keeper_causes_no_pause),
        ENDING_TEST(failed_last_save_causes_a_pause),
        cmocka_unit_test(last_node_stops_many_together),
        cmocka_unit_test(last_node_keeps_the_order_of_many),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
