/* Attachments between two meshes: n1 lends, n0 receives. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/base.h"
#include "ipc/link/mesh_inside.h"
#include "tests/lib/simwire.h"

enum { KIB = 1024, MIB = 1024 * KIB, MESSAGES = 60 };

struct pair {
    struct sim_net *net;
    uint64_t to_receiver, to_sender; /* the peers of the first session */
    uint32_t sent, expected;         /* numbers of the next messages */
    struct ph_wire_header last;      /* the last stream frame to the receiver */
};

/* A message says what is attached to it. */
struct head {
    uint32_t number, attached_bytes;
};

static char byte_at(uint32_t number, size_t at)
{
    return (char)(number + at % 251);
}

static void take(void *arg, struct sim_node *node, uint64_t peer, const char *hub,
                 size_t hub_length, const void *bytes, size_t length)
{
    struct pair *pair = arg;
    struct head head;
    (void)peer;
    if (hub_length == strlen("beat") && memcmp(hub, "beat", hub_length) == 0) {
        assert_int_equal(node->attachment.length, 0);
        return;
    }
    assert_true(length >= sizeof head);
    memcpy(&head, bytes, sizeof head);
    assert_int_equal(head.number, pair->expected++);
    assert_int_equal(node->attachment.length, head.attached_bytes);
    for (size_t at = 0; at < head.attached_bytes; at++)
        if (node->attachment.data[at] != byte_at(head.number, at))
            fail_msg("attachment %u is wrong at %zu", head.number, at);
}

static bool note_stream(void *arg, struct sim_node *from, unsigned to, void *bytes, size_t length)
{
    struct ph_wire_header header;
    (void)from;
    if (to == 0 && ph_wire_read(bytes, length, &header) == PH_WIRE_GOOD &&
        header.class == PH_WIRE_STREAM)
        ((struct pair *)arg)->last = header;
    return true;
}

static void begin(struct pair *pair, struct ph_mesh_setup limits)
{
    struct sim_net *net = sim_create(31);
    *pair = (struct pair){.net = net};
    net->setup = limits;
    net->frame = take;
    net->tap = note_stream;
    net->arg = pair;
    sim_start(net, 0, NULL, NULL);
    sim_start(net, 1, NULL, NULL);
    sim_join(net, 1, 0);
    sim_run(net, 100);
    pair->to_receiver = sim_peer(net, 1, "n0");
    pair->to_sender = sim_peer(net, 0, "n1");
    assert_true(pair->to_receiver && pair->to_sender);
}

static struct ph_text next_message(struct pair *pair, size_t length, uint32_t attached_bytes)
{
    const struct head head = {pair->sent++, attached_bytes};
    struct ph_text frame = PH_TEXT_INIT;
    ph_text_append(&frame, &head, sizeof head);
    memset(ph_text_extend(&frame, length), 0, length);
    return frame;
}

static void send_plain(struct pair *pair, size_t length)
{
    struct ph_text frame = next_message(pair, length, 0);
    ph_mesh_send(pair->net->nodes[1].mesh, pair->to_receiver, "hub", PH_LINK_STREAM, &frame,
                 pair->net->now_ms);
}

/* Returns the owner's side of the loan. */
static struct ph_lendable send_attached(struct pair *pair, size_t length, uint32_t attached_bytes)
{
    struct ph_lendable lendable = {0};
    char *bytes = ph_text_extend(&lendable.text, attached_bytes);
    for (size_t at = 0; at < attached_bytes; at++)
        bytes[at] = byte_at(pair->sent, at);
    struct ph_text frame = next_message(pair, length, attached_bytes);
    ph_mesh_send_attached(pair->net->nodes[1].mesh, pair->to_receiver, "hub", &frame,
                          ph_lend(&lendable), pair->net->now_ms);
    assert_null(frame.data);
    return lendable;
}

static bool is_lent(const struct ph_lendable *lendable)
{
    return atomic_load_explicit(&lendable->loan->holders, memory_order_relaxed) > 1;
}

/* Also frees the text, without liburcu's thread. */
static void assert_returned(struct ph_lendable *lendable)
{
    assert_false(is_lent(lendable));
    ph_text_fini(ph_lendable_own(lendable));
}

static void reset(struct pair *pair)
{
    ph_mesh_reset(pair->net->nodes[1].mesh, pair->to_receiver, pair->net->now_ms);
    sim_forget(pair->net, 1, pair->to_receiver);
}

static uint64_t room(const struct pair *pair)
{
    return ph_mesh_room(pair->net->nodes[1].mesh, pair->to_receiver);
}

static const struct ph_mesh_in *stream_in(const struct pair *pair)
{
    return &ph_mesh_link_by_number(pair->net->nodes[0].mesh, pair->to_sender)->in;
}

/* Two of three messages have an attachment; heartbeats go in between. */
static void exchange(struct pair *pair)
{
    static const uint32_t sizes[] = {1, 900, 4096, 20000, 70001};
    struct ph_lendable lent[MESSAGES] = {0};
    for (unsigned i = 0; i < MESSAGES; i++) {
        size_t length = i % 4 ? 0 : 5000;
        if (i % 3)
            lent[i] = send_attached(pair, length, sizes[i % PH_COUNT_OF(sizes)]);
        else
            send_plain(pair, length);
    }
    for (unsigned ms = 0; ms < 300000 && pair->expected < MESSAGES; ms++) {
        sim_send(pair->net, 1, pair->to_receiver, "beat", PH_LINK_HEARTBEAT, "", 1);
        sim_run(pair->net, 1);
    }
    assert_int_equal(pair->expected, MESSAGES);
    for (unsigned i = 0; i < MESSAGES; i++)
        if (lent[i].loan)
            assert_returned(&lent[i]);
}

/* Whole, in order, and with no other message or heartbeat; many in a frame, or one in many. Each
 * loan is back afterwards. */
static void attachment_arrives_with_its_own_message(void **state)
{
    (void)state;
    for (uint64_t chunk_bytes = KIB; chunk_bytes <= 64 * KIB; chunk_bytes *= 8) {
        struct pair pair;
        begin(&pair, (struct ph_mesh_setup){.chunk_bytes = chunk_bytes});
        exchange(&pair);
        sim_destroy(pair.net);
    }
}

/* Frames that are lost, doubled or late change nothing of that. */
static void attachments_survive_a_bad_wire(void **state)
{
    (void)state;
    struct pair pair;
    struct ph_mesh_stats stats;
    begin(&pair, (struct ph_mesh_setup){.chunk_bytes = 4 * KIB});
    pair.net->loss = pair.net->twice = pair.net->late = 100;
    pair.net->late_ms = 10;
    exchange(&pair);
    ph_mesh_stats(pair.net->nodes[1].mesh, 0, &stats);
    assert_true(stats.retransmits > 0 && sim_refused(pair.net, 0, PH_MESH_DUPLICATE) > 0);
    sim_destroy(pair.net);
}

/* Lent bytes beyond queue_bytes_max leave no room, but do not break the session. Once they are
 * sent, the limit is what it was. */
static void lent_bytes_take_room_but_no_queue(void **state)
{
    (void)state;
    struct pair pair;
    begin(&pair, (struct ph_mesh_setup){.queue_bytes_max = 256 * KIB, .window_bytes = 64 * KIB});
    uint64_t before = room(&pair);
    struct ph_lendable lent = send_attached(&pair, 0, MIB);
    assert_int_equal(room(&pair), 0);
    sim_run(pair.net, 5);
    assert_true(is_lent(&lent));
    send_plain(&pair, 100 * KIB);
    sim_run(pair.net, 1000);
    assert_int_equal(pair.expected, 2);
    assert_int_equal(room(&pair), before);
    assert_returned(&lent);
    send_plain(&pair, 200 * KIB);
    assert_int_equal(sim_refused(pair.net, 1, PH_MESH_LIMIT), 0);
    send_plain(&pair, 100 * KIB);
    assert_int_equal(sim_refused(pair.net, 1, PH_MESH_LIMIT), 1);
    sim_destroy(pair.net);
}

/* A reset, the death of the peer, a queue that overflows and the end of the mesh, each while the
 * attachment is half sent. */
static void loan_is_returned_when_the_session_ends(void **state)
{
    (void)state;
    for (unsigned how = 0; how < 4; how++) {
        struct pair pair;
        begin(&pair, (struct ph_mesh_setup){.queue_bytes_max = MIB, .window_bytes = 64 * KIB});
        struct ph_lendable lent = send_attached(&pair, 0, MIB);
        sim_run(pair.net, 5);
        assert_true(is_lent(&lent));
        if (how == 0)
            reset(&pair);
        else if (how == 1)
            send_plain(&pair, MIB);
        else
            sim_kill(pair.net, how - 2);
        sim_run(pair.net, 1000);
        assert_returned(&lent);
        assert_int_equal(pair.expected, 0);
        sim_destroy(pair.net);
    }
}

/* Nothing is queued for a session that is over. */
static void loan_for_a_gone_peer_is_returned(void **state)
{
    (void)state;
    struct pair pair;
    begin(&pair, (struct ph_mesh_setup){0});
    reset(&pair);
    struct ph_lendable lent = send_attached(&pair, 0, KIB);
    assert_returned(&lent);
    sim_run(pair.net, 1000);
    assert_int_equal(pair.expected, 0);
    sim_destroy(pair.net);
}

/* If either is beyond message_bytes_max, both are dropped: the attachment must not be left for the
 * next message. The limit holds for each, not for their sum. */
static void oversized_message_or_attachment_drops_both(void **state)
{
    (void)state;
    enum { MOST = 10000 };
    struct pair pair;
    begin(&pair, (struct ph_mesh_setup){.message_bytes_max = MOST});
    struct ph_lendable lent = send_attached(&pair, 0, MOST + 1);
    assert_returned(&lent);
    lent = send_attached(&pair, MOST, 10);
    assert_returned(&lent);
    assert_int_equal(sim_refused(pair.net, 1, PH_MESH_LIMIT), 2);
    pair.expected = pair.sent;
    send_plain(&pair, 0);
    lent = send_attached(&pair, MOST - sizeof(struct head), MOST);
    sim_run(pair.net, 100);
    assert_int_equal(pair.expected, 4);
    assert_returned(&lent);
    sim_destroy(pair.net);
}

/* The session ends when the attachment is complete and its message is not. */
static void attachment_does_not_outlive_its_session(void **state)
{
    (void)state;
    struct pair pair;
    begin(&pair, (struct ph_mesh_setup){.window_bytes = 64 * KIB});
    struct ph_lendable lent = send_attached(&pair, MIB, KIB);
    sim_run(pair.net, 5);
    assert_int_equal(stream_in(&pair)->attachment.length, KIB);
    reset(&pair);
    sim_run(pair.net, 1000);
    pair.to_receiver = sim_peer(pair.net, 1, "n0");
    pair.expected = pair.sent;
    send_plain(&pair, 0);
    sim_run(pair.net, 100);
    assert_int_equal(pair.expected, 2);
    assert_returned(&lent);
    sim_destroy(pair.net);
}

/* ---- Records that the sender's mesh would not write ------------------------------------------ */

/* The record arrives as the next frame of the session. */
static void inject(struct pair *pair, struct ph_wire_record record)
{
    struct ph_text frame = PH_TEXT_INIT;
    record.hub = "";
    pair->last.sequence++;
    ph_wire_begin(&frame);
    ph_wire_put_record(&frame, &record);
    ph_wire_seal(frame.data, frame.length, pair->last);
    sim_inject(pair->net, 0, frame.data, frame.length);
    ph_text_fini(&frame);
}

/* A wrong checksum, an attachment that is not followed by a hub's message, or a flag that changes
 * between the pieces. The first case is a valid one. */
static void malformed_attachment_ends_the_session(void **state)
{
    (void)state;
    enum { FIRST = PH_WIRE_FIRST, LAST = PH_WIRE_LAST, ATTACHED = PH_WIRE_ATTACHMENT };
    static const char no_nodes[] = "\x90";
    const uint64_t one = ph_wire_add_piece(0, no_nodes, 1);
    const uint64_t two = ph_wire_add_piece(one, no_nodes, 1);
    const struct ph_wire_record begun = {.flags = ATTACHED | FIRST, .total = 2};
    const struct ph_wire_record whole = {
        .flags = ATTACHED | FIRST | LAST, .total = 1, .checksum = one};
    const struct ph_wire_record cases[][2] = {
        {begun, {.flags = ATTACHED | LAST, .checksum = two}},
        {begun, {.flags = ATTACHED | LAST, .checksum = two ^ 1}},
        {begun, {.flags = ATTACHED | LAST, .checksum = one}},
        {whole, whole},
        {whole, {.flags = PH_WIRE_NODES | FIRST | LAST, .total = 1}},
        {{.flags = ATTACHED | FIRST, .total = 3}, {.flags = 0}},
        {{.flags = FIRST, .total = 3}, {.flags = ATTACHED}},
        {whole, {.flags = ATTACHED | LAST, .checksum = two}},
    };
    for (size_t i = 0; i < PH_COUNT_OF(cases); i++) {
        struct pair pair;
        begin(&pair, (struct ph_mesh_setup){0});
        for (unsigned at = 0; at < 2; at++) {
            struct ph_wire_record record = cases[i][at];
            record.bytes = no_nodes;
            record.length = 1;
            assert_int_equal(sim_refused(pair.net, 0, PH_MESH_MALFORMED), 0);
            inject(&pair, record);
        }
        sim_run(pair.net, 1);
        assert_int_equal(sim_refused(pair.net, 0, PH_MESH_MALFORMED), i > 0);
        assert_int_equal(sim_told(pair.net, 0, pair.to_sender)->down, i > 0);
        assert_int_equal(pair.expected, 0);
        sim_destroy(pair.net);
    }
}

/* A peer claims the largest total and sends a little of it. Memory is reserved for 16 times what
 * has arrived, which a small buffer rounds up to a power of two. */
static void claimed_total_reserves_little_memory(void **state)
{
    (void)state;
    static const char bytes[32 * KIB];
    struct pair pair;
    begin(&pair, (struct ph_mesh_setup){0});
    struct ph_wire_record record = {
        .flags = PH_WIRE_ATTACHMENT | PH_WIRE_FIRST, .total = PH_FRAME_BYTES_MAX, .bytes = bytes};
    size_t arrived = 0;
    for (record.length = 16; arrived < MIB; record.flags = PH_WIRE_ATTACHMENT) {
        inject(&pair, record);
        arrived += record.length;
        assert_int_equal(stream_in(&pair)->message.length, arrived);
        assert_in_range(stream_in(&pair)->message.capacity, arrived, 32 * arrived);
        record.length *= record.length < sizeof bytes ? 2 : 1;
    }
    sim_destroy(pair.net);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(attachment_arrives_with_its_own_message),
        cmocka_unit_test(attachments_survive_a_bad_wire),
        cmocka_unit_test(lent_bytes_take_room_but_no_queue),
        cmocka_unit_test(loan_is_returned_when_the_session_ends),
        cmocka_unit_test(loan_for_a_gone_peer_is_returned),
        cmocka_unit_test(oversized_message_or_attachment_drops_both),
        cmocka_unit_test(attachment_does_not_outlive_its_session),
        cmocka_unit_test(malformed_attachment_ends_the_session),
        cmocka_unit_test(claimed_total_reserves_little_memory),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
