/* Work that grows with the number of messages, events or children takes many steps, and is
 * completed. */
#include "tests/lib/fakecluster.h"

#include <limits.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "engine/cluster/due.h"
#include "engine/cluster/frames.h"

enum { SENDER, RECEIVER, MANY = 20000, STEP_MAX = 1024, OVERRUN = 20 * MANY };

static struct ph_mail_desk *desk_of(struct fake_cluster *c, unsigned node)
{
    return &fc_hub(c, node)->hub.cluster->mail;
}

/* Each step of its work takes a millisecond then, with slices of the usual size. */
static void step_slowly(struct fake_cluster *c, unsigned node)
{
    fc_hub(c, node)->hub.slice_max = UINT_MAX;
}

static struct fake_cluster *create_with(unsigned children)
{
    char ids[32];
    struct fake_cluster *c = fc_create_settled(2, "");
    snprintf(ids, sizeof ids, "c-[1..%u]", children);
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, SENDER), ids, "on=n2"), 1000), 0);
    fc_settle(c);
    return c;
}

/* Numbered messages, to the children in turn. */
static void send_range(struct fake_cluster *c, unsigned first, unsigned count, unsigned children)
{
    char id[16], text[16];
    for (unsigned number = first; number < first + count; number++) {
        snprintf(id, sizeof id, "c-%u", 1 + number % children);
        snprintf(text, sizeof text, "%u", number);
        fc_send(c, SENDER, id, text);
    }
}

static void fill_link(struct fake_cluster *c, bool full)
{
    struct ph_unread *unread = &fc_hub(c, SENDER)->hub.cluster->members[1]->unread;
    unread->severe = unread->overflows = full;
    unread->eased = !full;
}

static void hold_messages(struct fake_cluster *c, unsigned children)
{
    fill_link(c, true);
    send_range(c, 0, MANY, children);
    fc_run(c, 10);
    step_slowly(c, SENDER);
}

static size_t heard(const struct fake_cluster *c)
{
    return c->nodes[RECEIVER]->heard_count;
}

static void release_until_heard(struct fake_cluster *c)
{
    fill_link(c, false);
    for (unsigned ms = 0; ms < 10000 && !heard(c); ms++)
        fc_run(c, 1);
}

static void assert_heard_in_order(const struct fake_cluster *c, unsigned count, unsigned children)
{
    unsigned long *next = calloc(children, sizeof *next);
    assert_non_null(next);
    assert_int_equal(heard(c), count);
    for (size_t i = 0; i < count; i++) {
        unsigned long number = strtoul(c->nodes[RECEIVER]->heard[i].text, NULL, 10);
        assert_int_equal(number / children, next[number % children]++);
    }
    free(next);
}

/* Whether they wait for one child, for fewer than a slice has, or for more. */
static void waiting_messages_go_on_in_slices(void **state)
{
    (void)state;
    for (unsigned children = 1; children <= 2500; children *= 50) {
        struct fake_cluster *c = create_with(children);
        hold_messages(c, children);
        release_until_heard(c);
        for (size_t ms = 0, before = 0; ms < 1000; ms++) {
            assert_in_range(heard(c) - before, 0, STEP_MAX);
            before = heard(c);
            fc_run(c, 1);
        }
        assert_heard_in_order(c, MANY, children);
        fc_assert_at_rest(c);
        fc_destroy(c);
    }
}

/* More come in each step than a slice has. */
static void queue_shrinks_under_a_flood(void **state)
{
    (void)state;
    enum { PER_STEP = 4 * STEP_MAX, STEPS = 8 };
    struct fake_cluster *c = create_with(1);
    hold_messages(c, 1);
    release_until_heard(c);
    for (unsigned step = 0; step < STEPS; step++) {
        send_range(c, MANY + step * PER_STEP, PER_STEP, 1);
        fc_run(c, 1);
    }
    assert_true(heard(c) > MANY + (STEPS - 2) * PER_STEP);
    fc_run(c, 100);
    assert_heard_in_order(c, MANY + STEPS * PER_STEP, 1);
    fc_destroy(c);
}

/* The child is down on the receiver while more messages come than may wait for it. */
static struct fake_cluster *create_overrun(void)
{
    struct fake_cluster *c = create_with(1);
    c->nodes[RECEIVER]->lingers = true;
    fake_restart(fc_hub(c, RECEIVER), "c-1");
    fc_run(c, 10);
    for (unsigned part = 0; part < OVERRUN / MANY; part++) {
        send_range(c, part * MANY, MANY, 1);
        fc_run(c, 10);
    }
    assert_int_equal(desk_of(c, RECEIVER)->dropped, OVERRUN - PH_MAILBOX_MAX);
    c->nodes[RECEIVER]->lingers = false;
    return c;
}

/* New messages wait behind the numbers of the dropped ones. */
static void overrun_costs_no_later_message(void **state)
{
    (void)state;
    enum { PER_STEP = 2 * STEP_MAX, STEPS = 60 };
    struct fake_cluster *c = create_overrun();
    step_slowly(c, RECEIVER);
    fc_exit(c, RECEIVER, "c-1", 0);
    release_until_heard(c);
    for (unsigned step = 0; step < STEPS; step++) {
        send_range(c, OVERRUN + step * PER_STEP, PER_STEP, 1);
        fc_run(c, 1);
    }
    fc_run(c, 1000);
    assert_int_equal(heard(c), PH_MAILBOX_MAX + STEPS * PER_STEP);
    fc_destroy(c);
}

/* Each message counts once. */
static void stop_after_an_overrun_drops_the_rest(void **state)
{
    (void)state;
    struct fake_cluster *c = create_overrun();
    step_slowly(c, RECEIVER);
    fake_stop(fc_hub(c, SENDER), "c-1");
    fc_run(c, 10);
    fc_exit(c, RECEIVER, "c-1", 0);
    fc_run(c, 2 * PH_MAILBOX_MAX / STEP_MAX);
    assert_int_equal(desk_of(c, RECEIVER)->dropped, OVERRUN);
    assert_false(ph_mail_has_work(desk_of(c, RECEIVER)));
    fc_destroy(c);
}

/* No later message shows the gap, but the sender knows its last number when the child comes. */
static void lost_message_keeps_no_route_closed(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    fc_start(c, SENDER, "c-1");
    assert_int_equal(fc_wait(c, fc_pin(c, SENDER, "c-1", "n2"), 1000), 0);
    fc_settle(c);
    send_range(c, 0, 1, 1);
    fc_run(c, 10);
    c->drop[PH_FRAME_MAIL] = 1;
    send_range(c, 1, 1, 1);
    fc_run(c, 10);
    assert_int_equal(fc_wait(c, fc_pin(c, SENDER, "c-1", "n1"), 1000), 0);
    struct ph_child *child = fake_child(fc_hub(c, SENDER), "c-1");
    assert_false(ph_route_is_open(&child->route));
    fc_run(c, 31000);
    assert_true(ph_route_is_open(&child->route));
    fc_destroy(c);
}

/* A message that is only late is waited for much longer. Here the loss comes during that wait. */
static void loss_of_a_node_shortens_the_wait_for_a_message(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "");
    uint64_t dead_after_ms = fc_hub(c, RECEIVER)->hub.cluster->dead_after_ms;
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, SENDER), "c-1", "on=n2"), 1000), 0);
    fc_settle(c);
    for (unsigned number = 0; number < 3; number++) {
        c->drop[PH_FRAME_MAIL] = number == 1;
        send_range(c, number, 1, 1);
        fc_run(c, 10);
    }
    fc_run(c, 2 * dead_after_ms);
    assert_int_equal(heard(c), 1);
    fc_kill(c, 2, false);
    fc_run(c, 2 * dead_after_ms);
    assert_int_equal(heard(c), 2);
    fc_destroy(c);
}

/* It waits for a heartbeat, which may tell where the child is. Later messages do not push it on. */
static void flood_does_not_hurry_a_message_that_has_circled(void **state)
{
    (void)state;
    struct fake_cluster *c = create_with(1);
    struct ph_routed_message circled = {.box = ph_message_box_create(PH_MESSAGE_CAST, "0", 1),
                                        .hops = UINT8_MAX};
    ph_mail_route(&fc_hub(c, SENDER)->hub, "c-1", 3, &circled);
    send_range(c, 1, 2 * STEP_MAX, 1);
    fc_run(c, 10);
    assert_int_equal(heard(c), 0);
    fc_run(c, 2 * fc_hub(c, SENDER)->hub.cluster->heartbeat_ms);
    assert_heard_in_order(c, 2 * STEP_MAX + 1, 1);
    fc_destroy(c);
}

/* Both nodes keep a record for each child that has had a message, but need not look at it. */
static void delivered_messages_leave_no_work(void **state)
{
    (void)state;
    struct fake_cluster *c = create_with(1000);
    hold_messages(c, 1000);
    assert_int_equal(desk_of(c, SENDER)->lists.waiting_count, 1000);
    release_until_heard(c);
    fc_run(c, 1000);
    for (unsigned node = SENDER; node <= RECEIVER; node++) {
        assert_non_null(ph_mail_lists_next(&desk_of(c, node)->lists, NULL));
        ph_mail_go_on(&fc_hub(c, node)->hub);
        assert_false(ph_mail_has_work(desk_of(c, node)));
    }
    fc_destroy(c);
}

/* The link stays full, so all of them go on waiting. */
static void round_over_many_children_takes_several_steps(void **state)
{
    (void)state;
    struct fake_cluster *c = create_with(1000);
    hold_messages(c, 1000);
    ph_mail_go_on(&fc_hub(c, SENDER)->hub);
    fc_run(c, 1);
    assert_in_range(desk_of(c, SENDER)->lists.round_left, 1, 999);
    fc_run(c, 100);
    assert_false(ph_mail_has_work(desk_of(c, SENDER)));
    fc_destroy(c);
}

/* Leaves many messages and then a call on that node: unread, or held for a full link. */
static struct ph_op *pile_up(struct fake_cluster *c, unsigned node)
{
    c->nodes[RECEIVER]->mute = true;
    fill_link(c, node == SENDER);
    send_range(c, 0, MANY, 1);
    struct ph_op *call = fc_call(c, SENDER, "c-1", "last");
    fc_run(c, 10);
    step_slowly(c, node);
    return call;
}

static bool is_settled(struct fake_cluster *c, unsigned node)
{
    struct ph_status status;
    ph_hub_snapshot(&fc_hub(c, node)->hub, &status);
    return status.settled;
}

/* The last one is a call, which is answered. */
static void messages_of_a_stopped_child_fail_in_slices(void **state)
{
    (void)state;
    for (unsigned node = SENDER; node <= RECEIVER; node++) {
        struct fake_cluster *c = create_with(1);
        struct ph_op *call = pile_up(c, node);
        fake_stop(fc_hub(c, !node), "c-1");
        for (uint64_t ms = 0, before = 0; ms < 100; ms++) {
            fc_run(c, 1);
            assert_in_range(desk_of(c, node)->dropped - before, 0, 2 * STEP_MAX);
            before = desk_of(c, node)->dropped;
        }
        assert_int_equal(desk_of(c, node)->dropped, MANY + 1);
        assert_int_equal(fake_code(call), node == SENDER ? PH_ENOTFOUND : PH_EGONE);
        fc_assert_at_rest(c);
        fc_destroy(c);
    }
}

/* Unlike fake_shutdown, this does not complete the hub's work first. */
static int end_hub(struct fake_cluster *c)
{
    struct ph_op *end;
    fake_submit(fc_hub(c, SENDER), fake_event(fc_hub(c, SENDER), PH_EVENT_SHUTDOWN, &end));
    return fc_wait(c, end, 60000);
}

/* Its link stays full for longer than it may take. */
static void end_of_the_hub_answers_a_call_that_waits(void **state)
{
    (void)state;
    struct fake_cluster *c = create_with(1);
    desk_of(c, SENDER)->unread_max = 8;
    c->pipes[SENDER][RECEIVER].flood = 1000;
    c->pipes[SENDER][RECEIVER].stream_ms = 100000;
    fc_hub(c, SENDER)->hub.options.shutdown_timeout_ms = 100;
    send_range(c, 0, 1, 1);
    fc_run(c, 10);
    struct ph_op *call = fc_call(c, SENDER, "c-1", "call");
    fc_run(c, 10);
    assert_int_equal(desk_of(c, SENDER)->lists.waiting_count, 1);
    assert_int_equal(end_hub(c), PH_ETIMEOUT);
    assert_int_equal(fc_wait(c, call, 5000), PH_ESTOPPING);
    fc_destroy(c);
}

/* The hub ends before the slices have reached the call. */
static void end_of_the_hub_answers_what_a_stop_has_left(void **state)
{
    (void)state;
    struct fake_cluster *c = create_with(1);
    struct ph_op *call = pile_up(c, SENDER);
    fake_stop(fc_hub(c, RECEIVER), "c-1");
    fc_hub(c, SENDER)->hub.slice_max = 2;
    fc_run(c, 2000);
    assert_int_equal(fake_code(call), 1);
    assert_false(is_settled(c, SENDER));
    assert_int_equal(end_hub(c), 0);
    assert_int_equal(fake_code(call), PH_ENOTFOUND);
    fc_destroy(c);
}

/* An answer would be an event for a hub that is about to be freed. The caller's node notices the
 * loss instead. */
static void ended_hub_gets_no_answer_to_pass_on(void **state)
{
    (void)state;
    struct fake_cluster *c = create_with(1);
    struct ph_op *call = pile_up(c, RECEIVER);
    fc_hub(c, RECEIVER)->hub.slice_max = 2;
    fake_stop(fc_hub(c, SENDER), "c-1");
    fc_run(c, 100);
    assert_non_null(desk_of(c, RECEIVER)->refused.first);
    ph_mail_end(&fc_hub(c, RECEIVER)->hub);
    assert_null(c->nodes[RECEIVER]->posts);
    fc_kill(c, RECEIVER, false);
    assert_int_equal(fc_wait(c, call, 1000), PH_ECONNECTION);
    fc_destroy(c);
}

/* The call has left unread with the state, and the child never comes up on the target. */
static void end_of_the_hub_answers_a_call_in_a_move(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "migration=cold");
    char id[16];
    c->nodes[SENDER]->mute = c->nodes[RECEIVER]->slow = true;
    struct ph_op *call = fc_call(c, SENDER, fc_start_one(c, id), "call");
    fc_pin(c, SENDER, id, "n2");
    fc_run(c, 10);
    assert_false(cds_list_empty(&desk_of(c, SENDER)->calls.moving));
    fc_hub(c, SENDER)->hub.options.shutdown_timeout_ms = 100;
    assert_int_equal(end_hub(c), PH_ETIMEOUT);
    assert_int_equal(fc_wait(c, call, 60000), PH_EGONE);
    fc_destroy(c);
}

/* Returns the last of many calls, when the first has failed. */
static struct ph_op *lose_calls(struct fake_cluster *c)
{
    c->pipes[RECEIVER][SENDER].stream_ms = 1000;
    struct ph_op *first = fc_call(c, SENDER, "c-1", "call"), *last = NULL;
    for (unsigned i = 0; i < 2 * STEP_MAX; i++)
        last = fc_call(c, SENDER, "c-1", "call");
    fc_run(c, 10);
    step_slowly(c, SENDER);
    fc_kill(c, RECEIVER, false);
    assert_int_equal(fc_wait(c, first, 10000), PH_ECONNECTION);
    assert_int_equal(fake_code(last), 1);
    return last;
}

/* A hub that ends meanwhile fails the rest. */
static void calls_to_a_lost_node_fail_in_slices(void **state)
{
    (void)state;
    for (unsigned ends = 0; ends < 2; ends++) {
        struct fake_cluster *c = create_with(1);
        struct ph_op *last = lose_calls(c);
        if (ends) {
            fc_hub(c, SENDER)->hub.slice_max = 1;
            assert_int_equal(end_hub(c), 0);
        }
        assert_int_equal(fc_wait(c, last, 100), PH_ECONNECTION);
        fc_destroy(c);
    }
}

/* Needs are collected in several steps. A child that is looked at meanwhile waits for them. */
static void needed_child_outlasts_many_on_a_node_that_leaves(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "migration=cold");
    struct fake_hub *hub = fc_hub(c, SENDER);
    assert_int_equal(fc_wait(c, fake_start(hub, "first c-[1..10000] last", "on=n1"), 1000), 0);
    assert_int_equal(fc_wait(c, fake_start(hub, "web", "on=n1 after=first,last"), 1000), 0);
    fc_settle(c);
    c->nodes[SENDER]->lazy = "web";
    struct ph_op *leave = fc_leave(c, SENDER);
    unsigned collecting_ms = 0;
    for (unsigned ms = 0; ms < 500; ms++) {
        collecting_ms += hub->hub.cluster->moves.leave_order.collected != NULL;
        fc_run(c, 1);
    }
    assert_true(collecting_ms > 1);
    assert_int_equal(fc_local(c, SENDER), 3);
    fake_assert_state(hub, "first", PH_STATE_RUNNING);
    fake_assert_state(hub, "last", PH_STATE_RUNNING);
    fake_down(hub, "web", PH_EXIT_SIGNAL, 15);
    assert_int_equal(fc_wait(c, leave, 200), 0);
    fc_destroy(c);
}

static struct fake_cluster *create_with_tied_pair(unsigned others)
{
    struct fake_cluster *c = create_with(others);
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, SENDER), "db", "on=n1"), 1000), 0);
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, SENDER), "web", "on=n1 after=db"), 1000), 0);
    fc_settle(c);
    return c;
}

/* The walk passes the children of the other node, too. Further looks do not make the list grow. */
static void needed_child_follows_soon_in_a_large_hub(void **state)
{
    (void)state;
    struct fake_cluster *c = create_with_tied_pair(MANY);
    struct ph_hub *hub = &fc_hub(c, SENDER)->hub;
    c->nodes[SENDER]->lazy = "web";
    fc_leave(c, SENDER);
    unsigned collecting_ms = 0;
    for (unsigned ms = 0; ms < 100; ms++) {
        collecting_ms += hub->cluster->moves.leave_order.collected != NULL;
        if (ms > 50) {
            ph_cluster_touch(hub, ph_directory_find_rcu(hub->directory, "db", 2));
            assert_in_range(hub->cluster->moves.leave_order.waiting.count, 0, 1);
        }
        fc_run(c, 1);
    }
    assert_in_range(collecting_ms, 0, 20);
    fake_down(fc_hub(c, SENDER), "web", PH_EXIT_SIGNAL, 15);
    fc_run(c, 20);
    assert_int_equal(fc_local(c, SENDER), 0);
    fc_destroy(c);
}

/* The last round of the first leave is not over yet. */
static void second_leave_collects_anew(void **state)
{
    (void)state;
    struct fake_cluster *c = create_with_tied_pair(1);
    struct fake_hub *hub = fc_hub(c, SENDER);
    assert_int_equal(fc_wait(c, fc_leave(c, SENDER), 1000), 0);
    struct ph_wheel_timer *round = &hub->hub.cluster->moves.leave_order.timer.timer;
    assert_true(ph_wheel_is_armed(round));
    ph_wheel_add(&hub->hub.wheel, round, c->now_ms + 60000); /* as in a very large hub */
    assert_int_equal(fc_wait(c, fc_join(c, SENDER), 1000), 0);
    fc_settle(c);
    assert_int_equal(fc_wait(c, fake_start(hub, "proxy", "on=n1 after=web"), 1000), 0);
    c->nodes[SENDER]->lazy = "proxy";
    fc_leave(c, SENDER);
    fc_run(c, 100);
    fake_assert_state(hub, "proxy", PH_STATE_MOVING);
    fake_assert_state(hub, "web", PH_STATE_RUNNING);
    fc_destroy(c);
}

/* Submits the frame right after the end of a lock. Returns how many held events came before it. */
static size_t released_before(struct fake_hub *hub, struct ph_text bytes)
{
    size_t before = fake_count_records(hub, "held");
    fake_lock(hub, "upgrade", 50, 0);
    for (unsigned i = 0; i < STEP_MAX; i++)
        fake_dispatch(hub, "held", 0);
    struct ph_op *unlock;
    struct ph_event *event = fake_event(hub, PH_EVENT_UNLOCK, &unlock);
    snprintf(event->lock.name, sizeof event->lock.name, "upgrade");
    fake_submit(hub, event);
    event = ph_event_create(PH_EVENT_FRAME);
    event->frame.bytes = bytes;
    fake_submit(hub, event);
    size_t released = fake_count_records(hub, "held") - before;
    fake_work(hub);
    assert_int_equal(fake_count_records(hub, "held") - before, STEP_MAX);
    return released;
}

/* A real node that is behind reads heartbeats amid the release. Other frames overtake nothing. */
static void heartbeat_does_not_hurry_the_gate(void **state)
{
    (void)state;
    struct fake_cluster *c = create_with(1);
    c->drop[PH_FRAME_HEARTBEAT] = 1;
    fc_run(c, 2000);
    assert_true(ph_frame_is_heartbeat(&c->lost));
    assert_int_equal(released_before(fc_hub(c, SENDER), ph_text_take(&c->lost)), 0);
    c->drop[PH_FRAME_MAIL] = 1;
    send_range(c, 0, 1, 1);
    fc_run(c, 10);
    assert_int_equal(released_before(fc_hub(c, SENDER), ph_text_take(&c->lost)), STEP_MAX);
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(waiting_messages_go_on_in_slices),
        cmocka_unit_test(queue_shrinks_under_a_flood),
        cmocka_unit_test(overrun_costs_no_later_message),
        cmocka_unit_test(stop_after_an_overrun_drops_the_rest),
        cmocka_unit_test(lost_message_keeps_no_route_closed),
        cmocka_unit_test(loss_of_a_node_shortens_the_wait_for_a_message),
        cmocka_unit_test(flood_does_not_hurry_a_message_that_has_circled),
        cmocka_unit_test(delivered_messages_leave_no_work),
        cmocka_unit_test(round_over_many_children_takes_several_steps),
        cmocka_unit_test(messages_of_a_stopped_child_fail_in_slices),
        cmocka_unit_test(end_of_the_hub_answers_a_call_that_waits),
        cmocka_unit_test(end_of_the_hub_answers_what_a_stop_has_left),
        cmocka_unit_test(ended_hub_gets_no_answer_to_pass_on),
        cmocka_unit_test(end_of_the_hub_answers_a_call_in_a_move),
        cmocka_unit_test(calls_to_a_lost_node_fail_in_slices),
        cmocka_unit_test(needed_child_outlasts_many_on_a_node_that_leaves),
        cmocka_unit_test(needed_child_follows_soon_in_a_large_hub),
        cmocka_unit_test(second_leave_collects_anew),
        cmocka_unit_test(heartbeat_does_not_hurry_the_gate),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
