/* A node dispatches events and sends messages faster than another one reads them. */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "engine/cluster/due.h"

/* The limit is reached by about a hundred events. */
enum { LIMIT = 100 * (PH_RECORD_OVERHEAD + 32), LATE_MS = 200 };

static int set_up(void **state)
{
    struct fake_cluster *c = *state = fc_create_settled(3, "partition=majority");
    for (unsigned node = 0; node < 3; node++)
        fc_hub(c, node)->hub.cluster->mail.unread_max = LIMIT;
    c->pipes[0][1].stream_ms = LATE_MS;
    return 0;
}

static int tear_down(void **state)
{
    fc_destroy(*state);
    return 0;
}

static void flood(struct fake_cluster *c, unsigned count)
{
    while (count--) {
        struct ph_event *event = ph_event_create_dispatch("flood");
        event->dispatch.members = PH_MEMBERS_GLOBAL;
        fc_post_event(&fc_hub(c, 0)->hub, event);
    }
    fc_run(c, 10);
}

/* As the API of the first node sees it; "": none. */
static const char *congested_for(struct fake_cluster *c, enum ph_audience audience,
                                 const char *nodes)
{
    const char *name = ph_members_congested(fc_members(c, 0), audience, nodes);
    return name ? name : "";
}

static const char *congested(struct fake_cluster *c)
{
    return congested_for(c, PH_MEMBERS_GLOBAL, NULL);
}

/* Only the node that is late is refused, and all that was accepted arrives. */
static void late_reader_is_congested(void **state)
{
    struct fake_cluster *c = *state;
    flood(c, 80);
    assert_string_equal(congested(c), "");
    flood(c, 40);
    assert_string_equal(congested(c), "n2");
    assert_string_equal(congested_for(c, PH_MEMBERS_NODES, "n3,n2"), "n2");
    assert_string_equal(congested_for(c, PH_MEMBERS_NODES, "n1,n3"), "");
    assert_string_equal(congested_for(c, PH_MEMBERS_LOCAL, NULL), "");
    fc_run(c, LATE_MS);
    assert_string_equal(congested(c), "");
    assert_int_equal(fake_count_records(fc_hub(c, 1), "flood"), 120);
    assert_int_equal(fc_hub(c, 0)->hub.cluster->mail.congestions, 1);
}

/* The limit is on what is unread, however much is sent. */
static void prompt_reader_is_never_congested(void **state)
{
    struct fake_cluster *c = *state;
    c->pipes[0][1].stream_ms = 0;
    for (unsigned i = 0; i < 20; i++)
        flood(c, 80);
    assert_int_equal(fc_hub(c, 0)->hub.cluster->mail.congestions, 0);
}

/* A dispatch is no full step, and no answer of another node causes one here. */
static void congestion_is_published_at_once(void **state)
{
    struct fake_cluster *c = *state;
    fc_split(c, 1);
    fc_run(c, LATE_MS); /* until the early heartbeats are over */
    flood(c, 120);
    assert_string_equal(congested(c), "n2");
}

/* They are sent many in a frame, and each one counts. */
static void messages_count_like_events(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a");
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "a", "n2"), 10 * (uint64_t)LATE_MS), 0);
    for (unsigned i = 0; i < 120; i++)
        fc_send(c, 0, "a", "text");
    fc_run(c, 10);
    assert_string_equal(congested(c), "n2");
    fc_run(c, LATE_MS);
    assert_string_equal(congested(c), "");
    assert_int_equal(fc_heard(c, "a", "text"), 120);
}

/* The link tells them from the frames that wait for its room. */
static void messages_events_and_replies_go_as_mail(void **state)
{
    struct fake_cluster *c = *state;
    unsigned mail[2] = {0};
    fc_start(c, 0, "a");
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "a", "n2"), 2000), 0);
    fc_settle(c);
    c->pipes[1][0].stream_ms = LATE_MS;
    fc_call(c, 0, "a", "text");
    flood(c, 1);
    fake_start(fc_hub(c, 0), "b", "");
    for (unsigned from = 0; from < 2; from++) {
        fc_run(c, from ? LATE_MS : 10);
        for (const struct fc_frame *at = c->pipes[from][!from].first; at; at = at->next)
            mail[from] += at->class == PH_LINK_MAIL;
    }
    assert_int_equal(mail[0], 2);
    assert_in_range(mail[1], 1, 2); /* the answer to a probe may follow the reply */
}

/* The moves under way on n1 once half of a flood has left its link; with `filled` as much came. */
static uint64_t moves_behind_a_flood(bool ends, bool filled)
{
    struct fake_cluster *c = fc_create_settled(2, "");
    fc_start(c, 0, "a-[1..200]");
    fc_settle(c);
    c->pipes[0][1].flood = 4 * PH_BACKLOG_FLOOD;
    c->pipes[1][0].stream_ms = 500;
    struct ph_op *op = ends ? fake_shutdown(fc_hub(c, 0)) : fc_leave(c, 0);
    for (unsigned step = 0; step < 4; step++) {
        fc_run(c, 20);
        c->pipes[0][1].flood -= PH_BACKLOG_FLOOD / 2;
        fc_run(c, 20);
        c->pipes[0][1].flood += filled ? PH_BACKLOG_FLOOD / 2 : 0;
    }
    uint64_t moves = fc_hub(c, 0)->hub.cluster->moves.out;
    c->pipes[0][1].flood = moves ? c->pipes[0][1].flood : 0;
    assert_int_equal(fc_wait(c, op, 9000), 0);
    assert_int_equal(fc_local(c, 1), 200);
    fc_destroy(c);
    return moves;
}

/* A child would be paused for the whole backlog. But what is left at the end of shutdown.timeout
 * would lose its state. */
static void only_an_end_passes_a_flood_that_goes_on(void **state)
{
    (void)state;
    assert_int_equal(moves_behind_a_flood(true, true), 64);
    assert_int_equal(moves_behind_a_flood(true, false), 0);
    assert_int_equal(moves_behind_a_flood(false, true), 0);
}

enum { BYTES = 256 << 10, COUNT = 400, ROOM = 32 << 20 };

static void send_many(struct fake_cluster *c, const char *id)
{
    static char text[BYTES];
    memset(text, '.', BYTES - 1);
    for (unsigned i = 0; i < COUNT; i++) {
        text[0] = (char)('a' + i % 26);
        fc_send(c, 0, id, text);
    }
}

/* COUNT messages wait on n1 for a child that moves to n2. Returns the move. */
static struct ph_op *move_with_waiting_messages(struct fake_cluster *c, uint64_t limit)
{
    char id[16];
    fc_hub(c, 0)->hub.cluster->mail.unread_max = limit;
    fc_start_one(c, id);
    struct ph_op *move = fc_pin_mode(c, 0, id, "n2", PH_MOVE_COLD);
    for (unsigned ms = 0; ms < 10 * LATE_MS && fake_state(fc_hub(c, 0), id) != PH_STATE_MOVING;
         ms++)
        fc_run(c, 1);
    send_many(c, id);
    return move;
}

/* All arrive in order, and the link is kept busy until then: otherwise the API would accept more
 * than goes out. */
static void assert_link_does_not_overflow(struct fake_cluster *c)
{
    const struct ph_unread *unread = &ph_member_by_name(fc_hub(c, 0)->hub.cluster, "n2")->unread;
    for (unsigned ms = 0; ms < 6 * LATE_MS; ms++) {
        fc_run(c, 1);
        assert_in_range(unread->sent - unread->read, 0, ROOM);
    }
    assert_int_equal(c->nodes[1]->heard_count, COUNT);
    for (unsigned i = 0; i < COUNT; i++)
        assert_int_equal(c->nodes[1]->heard[i].text[0], 'a' + i % 26);
}

/* They have passed the API before it was known that they would need the link. */
static void waiting_messages_do_not_overflow_the_link(void **state)
{
    struct fake_cluster *c = *state;
    struct ph_op *move = move_with_waiting_messages(c, ROOM - ROOM / 4);
    fc_run(c, 10);
    assert_int_equal(ph_member_by_name(fc_hub(c, 0)->hub.cluster, "n2")->unread.sent, 0);
    assert_link_does_not_overflow(c);
    assert_int_equal(fake_code(move), 0);
}

/* They have passed the API before the hub has seen the first one. */
static void burst_of_messages_does_not_overflow_the_link(void **state)
{
    struct fake_cluster *c = *state;
    fc_hub(c, 0)->hub.cluster->mail.unread_max = ROOM - ROOM / 4;
    fc_start(c, 0, "a");
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "a", "n2"), 2000), 0);
    send_many(c, "a");
    assert_link_does_not_overflow(c);
}

/* Sends so many messages of that length in one step. Returns whether some wait on the sender. */
static bool burst_waits(struct fake_cluster *c, unsigned count, size_t length)
{
    char text[256] = "";
    memset(text, '.', length);
    fc_hub(c, 0)->hub.cluster->mail.unread_max = ROOM / 4;
    fc_start(c, 0, "a");
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "a", "n2"), 2000), 0);
    for (unsigned i = 0; i < count; i++)
        fc_send(c, 0, "a", text);
    fc_run(c, LATE_MS + 10);
    return c->nodes[1]->heard_count < count;
}

/* More wait for the link than a mailbox holds; the child itself reads them in time. */
static void burst_beyond_a_mailbox_is_not_dropped(void **state)
{
    struct fake_cluster *c = *state;
    assert_true(burst_waits(c, 2 * PH_MAILBOX_MAX, 255));
    fc_run(c, 12 * LATE_MS);
    assert_int_equal(c->nodes[1]->heard_count, 2 * PH_MAILBOX_MAX);
}

/* They count far more than they need on the link. */
static void burst_that_fits_the_link_does_not_wait(void **state)
{
    assert_false(burst_waits(*state, PH_MAILBOX_MAX, 1));
}

/* They go out behind its first flush, and for longer than dead-after. */
static void ending_node_passes_on_all_waiting_messages(void **state)
{
    struct fake_cluster *c = *state;
    assert_int_equal(fc_wait(c, move_with_waiting_messages(c, ROOM / 4), 2000), 0);
    assert_int_equal(fc_wait(c, fake_shutdown(fc_hub(c, 0)), 9000), 0);
    assert_int_equal(c->nodes[1]->heard_count, COUNT);
}

/* Otherwise each answer would publish the members twice. */
static void congestion_lasts_until_a_quarter_is_read(void **state)
{
    struct fake_cluster *c = *state;
    flood(c, 30);
    fc_run(c, LATE_MS / 2);
    flood(c, 90);
    fc_run(c, LATE_MS / 2);
    assert_int_equal(fake_count_records(fc_hub(c, 1), "flood"), 30);
    assert_string_equal(congested(c), "n2");
}

/* Otherwise each answer would have all entries with waiting messages looked at. */
static void congestion_is_severe_until_it_is_below_the_limit(void **state)
{
    struct fake_cluster *c = *state;
    const struct ph_unread *unread = &ph_member_by_name(fc_hub(c, 0)->hub.cluster, "n2")->unread;
    flood(c, 30);
    fc_run(c, LATE_MS / 2);
    flood(c, 110);
    assert_true(unread->severe);
    fc_run(c, LATE_MS / 2);
    assert_in_range(unread->sent - unread->read, LIMIT, LIMIT + LIMIT / 8 - 1);
    assert_true(unread->severe);
    fc_run(c, LATE_MS);
    assert_false(unread->severe);
}

/* A member ignores frames until it has accepted the hello. */
static void lost_probes_are_repeated(void **state)
{
    struct fake_cluster *c = *state;
    c->drop[PH_FRAME_MAIL] = UINT32_MAX;
    flood(c, 120);
    fc_run(c, LATE_MS);
    c->drop[PH_FRAME_MAIL] = 0;
    assert_string_equal(congested(c), "n2");
    fc_run(c, 1000 + LATE_MS);
    assert_string_equal(congested(c), "");
}

/* Nothing of a lost session will be read any more. */
static void congestion_ends_with_its_session(void **state)
{
    struct fake_cluster *c = *state;
    flood(c, 120);
    fc_break(c, 0, 1);
    fc_run(c, 10);
    assert_string_equal(congested(c), "");
    fc_settle(c);
    flood(c, 80);
    assert_string_equal(congested(c), "");
}

/* What n1 sends takes so long to reach n2, while heartbeats pass. */
static void build_backlog(struct fake_cluster *c, uint64_t ms)
{
    c->pipes[0][1].stream_ms = ms;
    flood(c, 80);
}

static size_t events_read(struct fake_cluster *c)
{
    return fake_count_records(fc_hub(c, 1), "flood");
}

/* The answer to its flush comes later than dead-after. */
static void leaving_reader_waits_for_its_backlog(void **state)
{
    struct fake_cluster *c = *state;
    build_backlog(c, 8000);
    assert_int_equal(fc_wait(c, fc_leave(c, 1), 9000), 0);
    assert_int_equal(events_read(c), 80);
}

/* Its link would end with its process. */
static void ending_sender_waits_for_its_backlog(void **state)
{
    struct fake_cluster *c = *state;
    build_backlog(c, 8000);
    assert_int_equal(fc_wait(c, fake_shutdown(fc_hub(c, 0)), 9000), 0);
    assert_int_equal(events_read(c), 80);
}

/* The child has gone to n3 long before its message reaches n2. */
static void leaving_reader_forwards_a_late_message(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a");
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "a", "n2"), 2000), 0);
    assert_int_equal(fc_wait(c, fc_drain(c, 0, "n1", true), 2000), 0);
    fc_settle(c);
    c->pipes[0][1].stream_ms = 8000;
    fc_send(c, 0, "a", "late");
    fc_run(c, 1);
    assert_int_equal(fc_wait(c, fc_leave(c, 1), 9000), 0);
    fc_run(c, 10);
    assert_int_equal(fc_heard(c, "a", "late"), 1);
}

/* All are reachable, but only a reply is missing, which never comes. */
static void answered_flush_ends_after_dead_after(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a");
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "a", "n2"), 2000), 0);
    assert_int_equal(fc_wait(c, fc_drain(c, 0, "n1", true), 2000), 0);
    c->nodes[1]->mute = c->nodes[2]->mute = true;
    struct ph_op *call = fc_call(c, 0, "a", "never");
    fc_run(c, 2 * (uint64_t)LATE_MS);
    assert_int_equal(fc_wait(c, fc_leave(c, 1), 5000), 0);
    assert_int_equal(fc_wait(c, call, 1000), PH_ECONNECTION);
}

/* A member ignores it while it has not accepted the hello, which the other node cannot see. */
static void lost_flush_is_repeated(void **state)
{
    struct fake_cluster *c = *state;
    c->drop[PH_FRAME_MAIL] = 2;
    assert_int_equal(fc_wait(c, fc_leave(c, 2), 2000), 0);
    assert_int_equal(c->drop[PH_FRAME_MAIL], 0);
}

/* The answers to the flush of an earlier leave say nothing about this one. */
static void each_leave_has_its_own_flush(void **state)
{
    struct fake_cluster *c = *state;
    assert_int_equal(fc_wait(c, fc_leave(c, 1), 2000), 0);
    assert_int_equal(fc_wait(c, fc_join(c, 1), 2000), 0);
    fc_settle(c);
    leaving_reader_waits_for_its_backlog(state);
}

/* Neither a leave nor an end waits longer than shutdown.timeout, also not for a journal. */
static void backlog_is_not_waited_for_for_ever(void **state)
{
    (void)state;
    for (int ends = 0; ends < 2; ends++) {
        struct fake_cluster *c = fc_create(0, "shutdown.timeout=5s");
        c->keeps = true;
        for (unsigned node = 0; node < 3; node++)
            fc_begin(c, node, c->options);
        fc_link_all(c);
        fc_settle(c);
        build_backlog(c, 20000);
        (void)(ends ? fake_shutdown(fc_hub(c, 1)) : fc_leave(c, 1));
        fc_run(c, 4500);
        assert_int_equal(fake_count_records(fc_hub(c, 2), "node_left"), 0);
        fc_run(c, 1500);
        assert_int_equal(fake_count_records(fc_hub(c, 2), "node_left"), 1);
        assert_string_equal(
            fake_last(fc_hub(c, 1), ends ? "shutdown_late" : "leave_late", "")->text,
            "n1 has not answered in time: messages may be lost");
        fc_destroy(c);
    }
}

/* The node reads its queue in that pause, and answers all questions at once. */
static void slow_heartbeat_is_followed_by_a_pause(void **state)
{
    struct fake_cluster *c = *state;
    struct ph_hub *hub = &fc_hub(c, 0)->hub;
    uint64_t before_ms = hub->cluster->last_heartbeat_ms;
    while (hub->cluster->last_heartbeat_ms == before_ms)
        fc_run(c, 1);
    uint64_t sent_ms = hub->cluster->last_heartbeat_ms;
    ph_pace_note_slow_step(hub, sent_ms + 20);
    ph_due_at_end(hub->cluster, PH_DUE_HEARTBEAT); /* as a heartbeat that wants an answer does */
    ph_due_wake(hub, hub->now_ms);
    fc_run(c, 20 + 2 * PH_SLOW_STEP_MS);
    assert_int_equal(hub->cluster->last_heartbeat_ms, sent_ms + 20 + PH_SLOW_STEP_MS);
}

#define CONGESTION_TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CONGESTION_TEST(late_reader_is_congested),
        CONGESTION_TEST(prompt_reader_is_never_congested),
        CONGESTION_TEST(congestion_is_published_at_once),
        CONGESTION_TEST(messages_count_like_events),
        CONGESTION_TEST(messages_events_and_replies_go_as_mail),
        cmocka_unit_test(only_an_end_passes_a_flood_that_goes_on),
        CONGESTION_TEST(waiting_messages_do_not_overflow_the_link),
        CONGESTION_TEST(burst_of_messages_does_not_overflow_the_link),
        CONGESTION_TEST(burst_beyond_a_mailbox_is_not_dropped),
        CONGESTION_TEST(burst_that_fits_the_link_does_not_wait),
        CONGESTION_TEST(ending_node_passes_on_all_waiting_messages),
        CONGESTION_TEST(congestion_lasts_until_a_quarter_is_read),
        CONGESTION_TEST(congestion_is_severe_until_it_is_below_the_limit),
        CONGESTION_TEST(lost_probes_are_repeated),
        CONGESTION_TEST(congestion_ends_with_its_session),
        CONGESTION_TEST(leaving_reader_waits_for_its_backlog),
        CONGESTION_TEST(ending_sender_waits_for_its_backlog),
        CONGESTION_TEST(leaving_reader_forwards_a_late_message),
        CONGESTION_TEST(answered_flush_ends_after_dead_after),
        CONGESTION_TEST(lost_flush_is_repeated),
        CONGESTION_TEST(slow_heartbeat_is_followed_by_a_pause),
        CONGESTION_TEST(each_leave_has_its_own_flush),
        cmocka_unit_test(backlog_is_not_waited_for_for_ever),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
