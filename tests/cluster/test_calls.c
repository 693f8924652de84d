/* Calls and messages to a child that moves: how soon they arrive, and that none is lost. A frame
 * takes one millisecond, so times count the trips between nodes. */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/op.h"

enum { SOURCE, TARGET, THIRD, FORGOTTEN_MS = 65000 };

static char id[16];

static int set_up(void **state)
{
    *state = fc_create_settled(3, "migration=hot");
    fc_start_one(*state, id);
    return 0;
}

static int tear_down(void **state)
{
    fc_assert_at_rest(*state);
    fc_destroy(*state);
    return 0;
}

/* Begins the move, and leaves the child paused: it is being saved. */
static struct ph_child *pause_child(struct fake_cluster *c, enum ph_move_mode mode)
{
    struct ph_child *child = fake_child(fc_hub(c, SOURCE), id);
    c->nodes[SOURCE]->busy = c->nodes[SOURCE]->mute = true;
    fc_pin_mode(c, SOURCE, id, "n2", mode);
    fc_run(c, 20);
    assert_int_equal(ph_child_state(child), PH_STATE_MOVING);
    return child;
}

/* The state leaves in the next moment. */
static void end_save(struct fake_cluster *c, struct ph_child *child)
{
    c->nodes[SOURCE]->busy = c->nodes[SOURCE]->mute = false;
    assert_int_equal(ph_child_kind(child)->order(child, &(struct ph_order){.type = PH_ORDER_SAVE}),
                     0);
}

static uint64_t trips_until_reply(struct fake_cluster *c, struct ph_op *call, const char *reply)
{
    uint64_t began_ms = c->now_ms;
    for (fc_run(c, 0); !ph_op_is_done(call) && c->now_ms < began_ms + 100;)
        fc_run(c, 1);
    assert_int_equal(ph_op_result(call)->code, 0);
    assert_string_equal(ph_op_result(call)->reply, reply);
    return c->now_ms - began_ms;
}

static void assert_heard(const struct fake_cluster *c, unsigned node, const char *texts)
{
    struct ph_text heard = PH_TEXT_INIT;
    for (size_t i = 0; i < c->nodes[node]->heard_count; i++)
        ph_text_put(&heard, c->nodes[node]->heard[i].text);
    assert_string_equal(ph_text_str(&heard), texts);
    ph_text_fini(&heard);
}

/* A sender that found the route open before the pause, and has had no processor since. */
static void send_late(struct ph_child *child, const char *text)
{
    struct ph_message_box *box = ph_message_box_create(PH_MESSAGE_CAST, text, strlen(text));
    ph_queue_push(&((struct fc_kid *)ph_child_tail(child))->unread, &box->link);
}

/* ---- Calls that come during the save --------------------------------------------------------- */

/* There with the state, and back. */
static void call_of_the_source_goes_with_the_state(void **state)
{
    struct fake_cluster *c = *state;
    struct ph_child *child = pause_child(c, PH_MOVE_HOT);
    struct ph_op *call = fc_call(c, SOURCE, id, "a");
    fc_run(c, 5);
    end_save(c, child);
    assert_int_equal(trips_until_reply(c, call, "a of n2"), 2);
    fc_settle(c);
}

/* It comes home with the state, and needs no link for its answer. */
static void call_of_the_target_is_answered_there(void **state)
{
    struct fake_cluster *c = *state;
    struct ph_child *child = pause_child(c, PH_MOVE_HOT);
    struct ph_op *call = fc_call(c, TARGET, id, "a");
    fc_run(c, 5);
    end_save(c, child);
    assert_int_equal(trips_until_reply(c, call, "a of n2"), 1);
    fc_settle(c);
}

/* The others follow when the move is over. */
static void only_32_calls_go_with_the_state(void **state)
{
    struct fake_cluster *c = *state;
    struct ph_child *child = pause_child(c, PH_MOVE_HOT);
    struct ph_op *calls[33];
    for (size_t i = 0; i < 33; i++)
        calls[i] = fc_call(c, SOURCE, id, "a");
    fc_run(c, 5);
    end_save(c, child);
    assert_int_equal(trips_until_reply(c, calls[31], "a of n2"), 2);
    assert_int_equal(trips_until_reply(c, calls[32], "a of n2"), 2);
    fc_settle(c);
}

/* A call of more than 4 KiB would make the pause longer. */
static void large_call_follows_the_move(void **state)
{
    struct fake_cluster *c = *state;
    struct ph_child *child = pause_child(c, PH_MOVE_HOT);
    char text[4097 + 1] = "";
    memset(text, 'a', sizeof text - 1);
    struct ph_op *call = fc_call(c, SOURCE, id, text);
    fc_run(c, 5);
    end_save(c, child);
    fc_run(c, 3);
    assert_false(ph_op_is_done(call));
    assert_int_equal(fc_wait(c, call, 100), 0);
    fc_settle(c);
}

/* Both nodes give their first call the same token. */
static void each_caller_gets_its_own_reply(void **state)
{
    struct fake_cluster *c = *state;
    struct ph_child *child = pause_child(c, PH_MOVE_HOT);
    fc_hub(c, TARGET)->hub.cluster->next_token = fc_hub(c, THIRD)->hub.cluster->next_token = 1000;
    struct ph_op *third = fc_call(c, THIRD, id, "a");
    fc_run(c, 5);
    struct ph_op *target = fc_call(c, TARGET, id, "b");
    fc_run(c, 5);
    end_save(c, child);
    trips_until_reply(c, third, "a of n2");
    trips_until_reply(c, target, "b of n2");
    fc_settle(c);
}

/* Nobody would learn that a message was lost with the target, so it waits here for the end of the
 * move, and so does all that follows it. */
static void message_waits_where_it_is_safe(void **state)
{
    struct fake_cluster *c = *state;
    struct ph_child *child = pause_child(c, PH_MOVE_HOT);
    struct ph_op *first = fc_call(c, SOURCE, id, "a");
    fc_send(c, SOURCE, id, "b");
    struct ph_op *last = fc_call(c, SOURCE, id, "c");
    fc_run(c, 5);
    end_save(c, child);
    fc_run(c, 0);
    fc_kill(c, TARGET, false);
    fc_settle(c);
    assert_int_equal(fake_code(first), PH_ECONNECTION);
    assert_int_equal(fake_code(last), 0);
    assert_int_equal(fc_heard(c, id, "a"), 0);
    assert_int_equal(fc_heard(c, id, "b"), 1);
}

/* The mailbox first, then what has waited; those of one node in their order. */
static void waiting_calls_follow_unread_messages(void **state)
{
    struct fake_cluster *c = *state;
    c->nodes[SOURCE]->mute = true;
    fc_send(c, THIRD, id, "a");
    fc_run(c, 5);
    struct ph_child *child = pause_child(c, PH_MOVE_HOT);
    fc_call(c, THIRD, id, "b");
    fc_send(c, THIRD, id, "c");
    fc_call(c, THIRD, id, "d");
    fc_run(c, 5);
    end_save(c, child);
    fc_settle(c);
    assert_heard(c, TARGET, "abcd");
    assert_int_equal(fc_hub(c, TARGET)->hub.cluster->mail.gaps, 0);
}

/* The target cannot activate the child: the calls are handled where it stays, once. */
static void calls_come_back_with_the_child(void **state)
{
    struct fake_cluster *c = *state;
    struct ph_child *child = pause_child(c, PH_MOVE_HOT);
    struct ph_op *own = fc_call(c, SOURCE, id, "a"), *target = fc_call(c, TARGET, id, "b");
    fc_run(c, 5);
    c->nodes[TARGET]->fails = id;
    end_save(c, child);
    trips_until_reply(c, own, "a of n1");
    trips_until_reply(c, target, "b of n1");
    c->nodes[TARGET]->fails = NULL;
    fc_run(c, 60000);
    fc_settle(c);
    assert_int_equal(fc_heard(c, id, "a") + fc_heard(c, id, "b"), 2);
}

/* ---- Calls that are forwarded ---------------------------------------------------------------- */

/* It crosses the state on its way, and is sent back when the move is over. From then on it does not
 * depend on the source. */
static void call_that_came_home_outlives_the_source(void **state)
{
    struct fake_cluster *c = *state;
    end_save(c, pause_child(c, PH_MOVE_COLD));
    c->nodes[TARGET]->mute = true;
    struct ph_op *call = fc_call(c, TARGET, id, "a");
    fc_run(c, 10);
    fc_kill(c, SOURCE, false);
    fc_settle(c);
    assert_false(ph_op_is_done(call));
    assert_int_equal(fc_wait(c, fc_pin(c, TARGET, id, "n3"), 5000), 0);
    trips_until_reply(c, call, "a of n3");
    fc_settle(c);
}

/* The reply passes the node that has forwarded the call, so that one stays for it. */
static void node_that_leaves_passes_replies_on(void **state)
{
    struct fake_cluster *c = *state;
    c->nodes[SOURCE]->mute = c->nodes[TARGET]->mute = true;
    struct ph_op *call = fc_call(c, THIRD, id, "a");
    fc_run(c, 5);
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, id, "n2"), 5000), 0);
    struct ph_op *leave = fc_leave(c, SOURCE);
    fc_run(c, 200);
    fc_pin(c, TARGET, id, "n3");
    trips_until_reply(c, call, "a of n3");
    assert_int_equal(fc_wait(c, leave, 20), 0);
}

/* It does not stay for a child that never replies, and its own calls end, too. */
static void node_that_leaves_gives_a_reply_up(void **state)
{
    struct fake_cluster *c = *state;
    c->nodes[SOURCE]->mute = c->nodes[TARGET]->mute = true;
    struct ph_op *call = fc_call(c, THIRD, id, "a");
    fc_run(c, 5);
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, id, "n2"), 5000), 0);
    struct ph_op *own = fc_call(c, SOURCE, id, "b");
    uint64_t dead_after_ms = fc_hub(c, SOURCE)->hub.cluster->dead_after_ms;
    assert_int_equal(fc_wait(c, fc_leave(c, SOURCE), 2 * dead_after_ms), 0);
    assert_int_equal(fc_wait(c, call, 100), PH_ECONNECTION);
    assert_int_equal(fc_wait(c, own, 100), PH_ECONNECTION);
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, TARGET), id), 5000), 0);
    fc_run(c, 1);
}

/* A hub that is created anew counts its tokens from the beginning, while the link goes on. */
static void answer_is_for_the_generation_that_asked(void **state)
{
    struct fake_cluster *c = *state;
    struct ph_cluster *third = fc_hub(c, THIRD)->hub.cluster;
    c->nodes[SOURCE]->mute = true;
    third->next_token = 1000;
    fc_call(c, THIRD, id, "old");
    fc_run(c, 5);
    assert_int_equal(fc_wait(c, fc_leave(c, THIRD), 20000), 0);
    assert_int_equal(fc_wait(c, fc_join(c, THIRD), 20000), 0);
    fc_settle(c);
    third->next_token = 1000;
    struct ph_op *call = fc_call(c, THIRD, id, "new");
    fc_run(c, 5);
    fc_pin(c, SOURCE, id, "n2");
    trips_until_reply(c, call, "new of n2");
    fc_settle(c);
}

/* ---- The last messages of an instance -------------------------------------------------------- */

/* The grace period passes while the state travels, so nothing waits for another one. */
static void messages_follow_the_answer_at_once(void **state)
{
    struct fake_cluster *c = *state;
    struct ph_child *child = pause_child(c, PH_MOVE_HOT);
    fc_send(c, SOURCE, id, "a");
    end_save(c, child);
    fc_run(c, 1);
    c->nodes[SOURCE]->has_reader = true;
    fc_run(c, 2);
    assert_heard(c, TARGET, "a");
    fc_end_reading(c, SOURCE);
    fc_settle(c);
}

/* The sender is late, but its read section ends before the move does. */
static void late_message_comes_first(void **state)
{
    struct fake_cluster *c = *state;
    struct ph_child *child = pause_child(c, PH_MOVE_HOT);
    c->nodes[SOURCE]->has_reader = true;
    end_save(c, child);
    fc_run(c, 1);
    send_late(child, "a");
    fc_end_reading(c, SOURCE);
    fc_send(c, SOURCE, id, "b");
    fc_settle(c);
    assert_heard(c, TARGET, "ab");
}

/* Its read section outlasts the move. */
static void message_after_the_move_comes_first(void **state)
{
    struct fake_cluster *c = *state;
    struct ph_child *child = pause_child(c, PH_MOVE_HOT);
    c->nodes[SOURCE]->has_reader = true;
    end_save(c, child);
    fc_run(c, 20);
    assert_int_equal(fc_local(c, SOURCE), 0);
    send_late(child, "a");
    fc_send(c, SOURCE, id, "b");
    fc_run(c, 20);
    fc_end_reading(c, SOURCE);
    fc_settle(c);
    assert_heard(c, TARGET, "ab");
}

/* A grace period that began before the pause says nothing about the child's senders. */
static void earlier_grace_period_does_not_count(void **state)
{
    struct fake_cluster *c = *state;
    struct fc_node *source = c->nodes[SOURCE];
    fc_start(c, SOURCE, "other");
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, "other", "n1"), 5000), 0);
    source->has_reader = true;
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, "other", "n3"), 5000), 0);
    struct ph_child *child = pause_child(c, PH_MOVE_HOT);
    end_save(c, child);
    fc_run(c, 0);
    fc_end_reading(c, SOURCE);
    source->has_reader = true;
    fc_run(c, 20);
    send_late(child, "a");
    fc_end_reading(c, SOURCE);
    fc_settle(c);
    assert_heard(c, TARGET, "a");
}

/* Their grace period begins when they have arrived, not when their states are sent. */
static void many_moves_ask_for_no_early_grace_period(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, SOURCE, "w-[1..100]");
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, "w-[1..100]", "n1"), 5000), 0);
    fc_settle(c);
    c->nodes[SOURCE]->has_reader = true;
    fc_hub(c, SOURCE)->hub.cluster->moves.window_base = 100;
    c->pipes[TARGET][SOURCE].stream_ms = 100;
    struct ph_op *move = fc_pin_mode(c, SOURCE, "w-[1..100]", "n2", PH_MOVE_COLD);
    fc_run(c, 50);
    assert_int_equal(fc_local(c, TARGET), 100);
    assert_false(c->nodes[SOURCE]->awaits_grace);
    assert_int_equal(fc_wait(c, move, 5000), 0);
    assert_true(c->nodes[SOURCE]->awaits_grace);
    fc_end_reading(c, SOURCE);
    fc_settle(c);
}

/* A child that moves is stopped only afterwards, so a start before that keeps the instance. Every
 * sender that has seen the stop begins a new sequence, also the source and the target. */
static void stop_that_is_taken_back_holds_up_no_call(void **state)
{
    struct fake_cluster *c = *state;
    fc_send(c, TARGET, id, "before");
    fc_send(c, THIRD, id, "before");
    fc_run(c, 10);
    c->nodes[TARGET]->slow = true;
    fc_pin_mode(c, SOURCE, id, "n2", PH_MOVE_COLD);
    fc_run(c, 10);
    fake_stop(fc_hub(c, THIRD), id);
    fc_run(c, 10);
    fake_start(fc_hub(c, THIRD), id, "");
    fc_run(c, 10);
    fake_up(fc_hub(c, TARGET), id);
    c->nodes[TARGET]->slow = false;
    fc_settle(c);
    assert_memory_equal(fc_state(c, id), "born n1 n2", 10);
    for (unsigned node = SOURCE; node <= THIRD; node++)
        assert_int_equal(fc_wait(c, fc_call(c, node, id, "after"), 500), 0);
}

/* More messages wait for a paused child than there is room for, also for their numbers alone. */
static void flood_during_a_move_holds_up_no_later_call(void **state)
{
    enum { EACH = PH_MAILBOX_MAX + 1000 };
    struct fake_cluster *c = *state;
    struct ph_child *child = pause_child(c, PH_MOVE_COLD);
    for (unsigned i = 0; i < EACH; i++) {
        fc_send(c, THIRD, id, "x");
        fc_send(c, TARGET, id, "x");
        if (i % 1000 == 0)
            fc_run(c, 1);
    }
    fc_run(c, 10);
    end_save(c, child);
    fc_run_until_at(c, id, TARGET);
    for (unsigned node = TARGET; node <= THIRD; node++)
        assert_int_equal(fc_wait(c, fc_call(c, node, id, "after"), 1000), 0);
    assert_int_equal(fc_heard(c, id, "x"), PH_MAILBOX_MAX);
}

/* The child comes without the sequence of a sender that has long been silent. */
static void child_that_comes_to_an_old_sender_misses_nothing(void **state)
{
    struct fake_cluster *c = *state;
    fc_send(c, TARGET, id, "long ago");
    fc_run(c, FORGOTTEN_MS);
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, id, "n2"), 1000), 0);
    fc_run(c, FORGOTTEN_MS);
    assert_int_equal(fc_hub(c, TARGET)->hub.cluster->mail.gaps, 0);
}

/* The call has moved with its child unread. From then on it is one to the target like any other. */
static void call_that_has_moved_fails_with_the_target(void **state)
{
    struct fake_cluster *c = *state;
    c->nodes[SOURCE]->mute = c->nodes[TARGET]->mute = true;
    struct ph_op *call = fc_call(c, SOURCE, id, "get");
    fc_run(c, 10);
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, id, "n2"), 1000), 0);
    fc_settle(c);
    assert_int_equal(fake_code(call), 1);
    fc_kill(c, TARGET, false);
    assert_int_equal(fc_wait(c, call, 1000), PH_ECONNECTION);
    fc_settle(c);
}

/* Each restart of a node makes a new sender, so a sequence goes when the next one comes. */
static void former_senders_are_forgotten(void **state)
{
    struct fake_cluster *c = *state;
    fc_send(c, TARGET, id, "long ago");
    fc_run(c, FORGOTTEN_MS);
    fc_send(c, THIRD, id, "now");
    fc_run(c, 10);
    const struct ph_mail *mail =
        ph_mail_lists_next(&fc_hub(c, SOURCE)->hub.cluster->mail.lists, NULL);
    assert_non_null(mail->sequences);
    assert_null(mail->sequences->next);
}

/* A sender is not forgotten while its message waits, here behind that of a new one. */
static void sender_whose_message_waits_is_not_forgotten(void **state)
{
    struct fake_cluster *c = *state;
    memcpy(id, "slow", sizeof "slow");
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, SOURCE), id, "shutdown=2m"), 100), 0);
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, id, "n1"), 1000), 0);
    fc_send(c, TARGET, id, "long ago");
    fc_run(c, 20000);
    c->nodes[SOURCE]->lingers = true;
    fake_restart(fc_hub(c, SOURCE), id);
    fc_send(c, THIRD, id, "first");
    fc_run(c, 10);
    fc_send(c, TARGET, id, "second");
    fc_run(c, FORGOTTEN_MS);
    c->nodes[SOURCE]->lingers = false;
    fc_crash(c, SOURCE, id);
    fc_run(c, 100);
    assert_int_equal(fc_heard(c, id, "second"), 1);
}

/* The same for a sender that learns of stop and start in one step, and so goes on counting. The
 * child arrives, or is sent back. */
static void unseen_stop_holds_up_no_call(void **state)
{
    (void)state;
    enum { SENDER = THIRD + 1 };
    for (unsigned arrives = 0; arrives < 2; arrives++) {
        struct fake_cluster *c = fc_create_settled(4, "");
        fc_send(c, SENDER, fc_start_one(c, id), "before");
        fc_run(c, 10);
        c->nodes[TARGET]->slow = true;
        fc_pin_mode(c, SOURCE, id, "n2", PH_MOVE_COLD);
        fc_run(c, 10);
        c->pipes[THIRD][SENDER].stream_ms = 10;
        fake_stop(fc_hub(c, THIRD), id);
        fc_run(c, 10);
        c->pipes[THIRD][SENDER].stream_ms = 0;
        fake_start(fc_hub(c, THIRD), id, "");
        fc_run(c, 10);
        c->nodes[TARGET]->slow = false;
        if (arrives)
            fake_up(fc_hub(c, TARGET), id);
        else
            fc_crash(c, TARGET, id);
        fc_settle(c);
        assert_int_equal(fc_wait(c, fc_call(c, SENDER, id, "after"), 500), 0);
        fc_destroy(c);
    }
}

/* The stop refuses one message of the target, while its next one is still on the way. */
static void stop_that_is_taken_back_leaves_no_gap_for_the_target(void **state)
{
    struct fake_cluster *c = *state;
    fc_send(c, TARGET, id, "handled");
    fc_run(c, 10);
    c->nodes[TARGET]->slow = true;
    struct ph_child *child = pause_child(c, PH_MOVE_COLD);
    fc_send(c, TARGET, id, "refused");
    fc_run(c, 5);
    c->pipes[TARGET][SOURCE].stream_ms = 60;
    fc_send(c, TARGET, id, "late");
    fc_run(c, 2);
    c->pipes[TARGET][SOURCE].stream_ms = 0;
    end_save(c, child);
    fc_run(c, 10);
    fake_stop(fc_hub(c, THIRD), id);
    fc_run(c, 10);
    fake_start(fc_hub(c, THIRD), id, "");
    fc_run(c, 3);
    fc_pin_mode(c, THIRD, id, "n2", PH_MOVE_COLD);
    fc_run(c, 7);
    c->nodes[TARGET]->slow = false;
    fake_up(fc_hub(c, TARGET), id);
    fc_run(c, 500);
    assert_int_equal(fc_heard(c, id, "late"), 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(call_of_the_source_goes_with_the_state),
        TEST(call_of_the_target_is_answered_there),
        TEST(only_32_calls_go_with_the_state),
        TEST(large_call_follows_the_move),
        TEST(each_caller_gets_its_own_reply),
        TEST(message_waits_where_it_is_safe),
        TEST(waiting_calls_follow_unread_messages),
        TEST(calls_come_back_with_the_child),
        TEST(call_that_came_home_outlives_the_source),
        TEST(node_that_leaves_passes_replies_on),
        TEST(node_that_leaves_gives_a_reply_up),
        TEST(answer_is_for_the_generation_that_asked),
        TEST(messages_follow_the_answer_at_once),
        TEST(late_message_comes_first),
        TEST(stop_that_is_taken_back_holds_up_no_call),
        cmocka_unit_test(unseen_stop_holds_up_no_call),
        TEST(stop_that_is_taken_back_leaves_no_gap_for_the_target),
        TEST(flood_during_a_move_holds_up_no_later_call),
        TEST(child_that_comes_to_an_old_sender_misses_nothing),
        TEST(call_that_has_moved_fails_with_the_target),
        TEST(former_senders_are_forgotten),
        TEST(sender_whose_message_waits_is_not_forgotten),
        TEST(message_after_the_move_comes_first),
        TEST(earlier_grace_period_does_not_count),
        TEST(many_moves_ask_for_no_early_grace_period),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
