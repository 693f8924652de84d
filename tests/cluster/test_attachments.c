/*
 * Moves and merges whose states go as attachments of their frames, and moves that no frame can
 * carry. Each instance that begins with a ballast checks all of its bytes (tests/lib/ballast.h).
 */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/extras.h"
#include "engine/cluster/attachment.h"
#include "engine/cluster/move.h"

enum {
    BALLAST = 300000,
    STATE_BYTES = BALLAST + sizeof "born n1" + sizeof(uint64_t), /* before its first message */
    SMALL_BYTES = 4096,                                          /* frames without a state */
};

static struct ph_cluster *half(struct fake_cluster *c, unsigned node)
{
    return fc_hub(c, node)->hub.cluster;
}

static struct fc_kid *kid_at(struct fake_cluster *c, unsigned node, const char *id)
{
    return ph_child_tail(fake_child(fc_hub(c, node), id));
}

/* Three nodes with large states, of which n3 speaks `protocol`. */
static struct fake_cluster *create(const char *options, uint32_t protocol)
{
    struct fake_cluster *c = fc_create(3, options);
    c->protocols[2] = protocol;
    c->ballast = BALLAST;
    c->merges = true;
    fc_link_all(c);
    fc_settle(c);
    return c;
}

/* The same with a child on n1. */
static struct fake_cluster *begin(const char *options, char id[16])
{
    struct fake_cluster *c = create(options, PH_PROTOCOL_MAX);
    fc_start_one(c, id);
    return c;
}

static void end(struct fake_cluster *c, const char *id, const char *state)
{
    fc_settle(c);
    assert_string_equal(fc_state(c, id), state);
    fc_assert_at_rest(c);
    for (unsigned node = 0; node < FC_NODES; node++)
        if (c->nodes[node])
            assert_int_equal(half(c, node)->moves.copies_bytes, 0);
    fc_destroy(c);
}

static void run_until_attached(struct fake_cluster *c)
{
    for (unsigned ms = 0; ms < 20000 && !c->attached_bytes; ms++)
        fc_run(c, 1);
    assert_true(c->attached_bytes >= BALLAST);
}

/* Runs until n1 has given up a move, and returns the reason. */
static const char *await_abort(struct fake_cluster *c, const char *id, unsigned within_ms)
{
    for (unsigned ms = 0; ms < within_ms && !half(c, 0)->moves.aborts; ms++)
        fc_run(c, 1);
    assert_int_equal(half(c, 0)->moves.aborts, 1);
    return fake_last(fc_hub(c, 0), "move_aborted", id)->text;
}

/* ---- Moves ----------------------------------------------------------------------------------- */

/* Cold or hot, confirmed or not: the state is sent once, and not in the frame. */
static void large_state_moves_as_an_attachment(void **state)
{
    (void)state;
    static const char *const options[] = {"migration=cold", "migration=hot hot.precopy=0",
                                          "migration=hot hot.precopy=0 hot.confirm=false"};
    for (size_t i = 0; i < PH_COUNT_OF(options); i++) {
        char id[16];
        struct fake_cluster *c = begin(options[i], id);
        assert_int_equal(fc_wait(c, fc_pin(c, 0, id, "n3"), 1000), 0);
        assert_int_equal(c->nodes[2]->prepares, i > 0);
        assert_int_equal(c->attached_bytes, STATE_BYTES);
        assert_in_range(c->sent_bytes[PH_FRAME_MOVE_REQUESTS], 1, SMALL_BYTES);
        end(c, id, "born n1 n3");
    }
}

/* One byte less than PH_ATTACHED_FROM_BYTES goes in the frame. */
static void state_is_attached_from_the_threshold(void **state)
{
    (void)state;
    for (unsigned less = 0; less < 2; less++) {
        char id[16];
        struct fake_cluster *c = begin("migration=cold", id);
        c->ballast = PH_ATTACHED_FROM_BYTES - (STATE_BYTES - BALLAST) - less;
        assert_int_equal(fc_wait(c, fc_pin(c, 0, id, "n3"), 1000), 0);
        assert_int_equal(c->attached_bytes, less ? 0 : PH_ATTACHED_FROM_BYTES);
        end(c, id, "born n1 n3");
    }
}

/* With hot.handover=false the saved state is not sent in this way either. */
static void nothing_is_attached_without_a_handover(void **state)
{
    (void)state;
    char id[16];
    struct fake_cluster *c = begin("migration=hot hot.handover=false", id);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, id, "n3"), 1000), 0);
    assert_int_equal(c->attached_bytes, 0);
    end(c, id, "born n3");
}

/* Starts m-1 to m-4 on n1. Each has handled as many messages as its number says, so their states
 * differ. */
static void start_four(struct fake_cluster *c)
{
    c->ballast = 0;
    fc_start(c, 0, "m-[1..4]");
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "m-[1..4]", "n1"), 1000), 0);
    fc_settle(c);
    c->ballast = BALLAST;
    for (char id[] = "m-1"; id[2] <= '4'; id[2]++)
        for (char i = '0'; i < id[2]; i++)
            fc_send(c, 0, id, "more");
    fc_run(c, 10);
    c->sent_bytes[PH_FRAME_MOVE_REQUESTS] = 0;
}

static void end_four(struct fake_cluster *c, unsigned node)
{
    fc_settle(c);
    for (char id[] = "m-1"; id[2] <= '4'; id[2]++) {
        assert_int_equal(fc_where(c, id), node);
        assert_int_equal(kid_at(c, node, id)->heard, id[2] - '0');
    }
    fc_assert_at_rest(c);
    fc_destroy(c);
}

/* Children that are saved in one batch of steps each get a frame of their own. */
static void states_saved_together_are_all_attached(void **state)
{
    (void)state;
    struct fake_cluster *c = create("migration=cold", PH_PROTOCOL_MAX);
    start_four(c);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "m-[1..4]", "n3"), 1000), 0);
    assert_true(c->attached_bytes >= 4 * BALLAST);
    assert_in_range(c->sent_bytes[PH_FRAME_MOVE_REQUESTS], 1, SMALL_BYTES);
    end_four(c, 2);
}

/* Children that could not start keep their states, and need no saving: several leave in one step.
 * Only one of a frame is attached, and each arrives with its own state. */
static void kept_states_of_one_step_stay_apart(void **state)
{
    (void)state;
    struct fake_cluster *c = create("migration=cold", PH_PROTOCOL_MAX);
    start_four(c);
    for (unsigned node = 0; node < 3; node++)
        c->nodes[node]->fails_all = true;
    fc_pin(c, 0, "m-[1..4]", "n2");
    fc_run(c, 20);
    c->nodes[2]->fails_all = false;
    c->sent_bytes[PH_FRAME_MOVE_REQUESTS] = c->attached_bytes = 0;
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "m-[1..4]", "n3"), 20000), 0);
    assert_true(c->attached_bytes >= BALLAST);
    assert_true(c->sent_bytes[PH_FRAME_MOVE_REQUESTS] >= BALLAST);
    end_four(c, 2);
}

/* A node that knows no attachments gets none and sends none. */
static void older_node_gets_the_state_inline(void **state)
{
    (void)state;
    char id[16];
    struct fake_cluster *c = create("migration=cold", PH_PROTOCOL_ATTACHMENTS - 1);
    fc_start_one(c, id);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, id, "n3"), 1000), 0);
    fc_settle(c);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, id, "n2"), 1000), 0);
    assert_int_equal(c->attached_bytes, 0);
    assert_true(c->sent_bytes[PH_FRAME_MOVE_REQUESTS] >= 2 * BALLAST);
    end(c, id, "born n1 n3 n2");
}

/* The target cannot start the child, the session breaks, or the target dies. The links still hold
 * the loan, so the child resumes with a copy, and the lent bytes stay as they are. */
static void failed_move_resumes_with_its_whole_state(void **state)
{
    (void)state;
    for (unsigned how = 0; how < 3; how++) {
        char id[16];
        struct fake_cluster *c = begin("migration=cold", id);
        fc_send(c, 0, id, "one");
        c->pipes[0][2].late_ms = 20;
        fc_pin(c, 0, id, "n3");
        run_until_attached(c);
        struct ph_loan *held = ph_lend(&half(c, 0)->moves.first->state);
        if (how == 0)
            c->nodes[2]->fails = id;
        else if (how == 1)
            fc_break(c, 0, 2);
        else
            fc_kill(c, 2, false);
        await_abort(c, id, 20000);
        assert_string_equal(fc_state(c, id), "born n1 n1");
        assert_int_equal(kid_at(c, 0, id)->heard, 1);
        assert_int_equal(atomic_load_explicit(&held->holders, memory_order_relaxed), 1);
        assert_string_equal(held->text.data, "born n1");
        ph_loan_return(held);
        fc_destroy(c);
    }
}

/* The source of a hot move retains the state that it has lent, and uses it if the target dies. */
static void attached_state_is_retained_after_the_move(void **state)
{
    (void)state;
    char id[16];
    struct fake_cluster *c = begin("migration=hot hot.precopy=0 hot.retention=60s", id);
    fc_send(c, 0, id, "one");
    assert_int_equal(fc_wait(c, fc_pin(c, 0, id, "n3"), 1000), 0);
    fc_settle(c);
    assert_true(c->attached_bytes >= BALLAST);
    fc_kill(c, 2, false);
    fc_run(c, 10000);
    assert_int_equal(kid_at(c, 0, id)->heard, 1);
    end(c, id, "born n1 n1");
}

/* While the copy is under way, 4 messages change 70% of the blocks and 8 change 90%. Only
 * then is the state sent again as a whole, and only if it can be attached. */
static void patch_of_nearly_everything_becomes_a_take(void **state)
{
    (void)state;
    static const struct {
        unsigned messages;
        uint32_t protocol;
        bool attached;
    } cases[] = {{4, PH_PROTOCOL_MAX, false},
                 {8, PH_PROTOCOL_MAX, true},
                 {8, PH_PROTOCOL_ATTACHMENTS - 1, false}};
    for (size_t i = 0; i < PH_COUNT_OF(cases); i++) {
        char id[16];
        struct fake_cluster *c = create("migration=hot hot.precopy=64k", cases[i].protocol);
        c->ballast = 4 * BALLAST;
        fc_start_one(c, id);
        c->pipes[0][2].late_ms = 20;
        struct ph_op *move = fc_pin(c, 0, id, "n3");
        for (unsigned ms = 0; ms < 200 && !half(c, 2)->moves.copies_bytes; ms++)
            fc_run(c, 1);
        for (unsigned message = 0; message < cases[i].messages; message++)
            fc_send(c, 0, id, "more");
        assert_int_equal(fc_wait(c, move, 5000), 0);
        assert_int_equal(c->nodes[0]->copies, 1);
        assert_int_equal(c->attached_bytes >= c->ballast, cases[i].attached);
        assert_int_equal(c->sent_bytes[PH_FRAME_MOVE_REQUESTS] < c->ballast + SMALL_BYTES,
                         cases[i].attached);
        assert_int_equal(kid_at(c, 2, id)->heard, cases[i].messages);
        end(c, id, "born n1 n3");
    }
}

/* ---- Merges ---------------------------------------------------------------------------------- */

/* The child runs on n1, and n3 has begun it anew behind a partition that has just healed. */
static struct fake_cluster *begin_merge(char id[16])
{
    struct fake_cluster *c = begin("", id);
    fc_split(c, 4);
    fc_run(c, 10000);
    fc_heal(c);
    return c;
}

/* The winner joins the state from the attachment. */
static void large_state_is_merged_as_an_attachment(void **state)
{
    (void)state;
    char id[16], wanted[64];
    struct fake_cluster *c = begin_merge(id);
    fc_settle(c);
    assert_int_equal(c->attached_bytes, STATE_BYTES);
    assert_in_range(c->sent_bytes[PH_FRAME_MERGE_REQUESTS], 1, SMALL_BYTES);
    snprintf(wanted, sizeof wanted, "with %d bytes from n3", STATE_BYTES);
    assert_non_null(strstr(fake_last(fc_hub(c, 0), "child_merged", id)->text, wanted));
    end(c, id, "born n1 + born n3");
}

/* A session breaks with the request, or with its reply. The state is lent a second time, and joined
 * once. */
static void merge_is_attached_again_after_a_break(void **state)
{
    (void)state;
    for (unsigned arrives = 0; arrives < 2; arrives++) {
        char id[16];
        struct fake_cluster *c = begin_merge(id);
        c->drop[arrives ? PH_FRAME_MERGE_REPLIES : PH_FRAME_MERGE_REQUESTS] = 1;
        run_until_attached(c);
        fc_run(c, 10);
        assert_int_equal(c->nodes[0]->joins, arrives);
        fc_break(c, 0, 2);
        fc_run(c, 2000);
        assert_int_equal(c->attached_bytes, 2 * STATE_BYTES);
        assert_int_equal(c->nodes[0]->joins, 1);
        end(c, id, "born n1 + born n3");
    }
}

/* If the winner dies before it has the state, the loser resumes with what it has lent. */
static void loser_resumes_with_its_lent_state(void **state)
{
    (void)state;
    char id[16];
    struct fake_cluster *c = begin_merge(id);
    c->drop[PH_FRAME_MERGE_REQUESTS] = 1;
    run_until_attached(c);
    struct ph_op *pin = fc_pin(c, 2, id, "n3");
    fc_kill(c, 0, false);
    assert_int_equal(fc_wait(c, pin, 20000), 0);
    end(c, id, "born n3 n3");
}

/* ---- Frames that make no sense --------------------------------------------------------------- */

/* A TAKE or a merge request, of a child that does not exist, with nil for its state. */
static void put_nil_record(struct ph_text *frame, enum ph_hub_frame type)
{
    bool take = type == PH_FRAME_MOVE_REQUESTS;
    for (unsigned i = 0; i < (take ? 2 : 3); i++)
        ph_pack_uint(frame, take && i == 0 ? PH_MOVE_TAKE : 1);
    ph_pack_str(frame, "nobody", strlen("nobody"));
    for (unsigned i = 0; i < (take ? 3 : 2); i++)
        ph_pack_uint(frame, 1);
    if (take)
        ph_pack_array(frame, 0); /* extras */
    ph_pack_nil(frame);
    if (!take)
        return;
    ph_pack_array(frame, 0); /* unread messages */
    ph_pack_bool(frame, true);
    ph_pack_array(frame, 0); /* sequences */
}

/* Sends that many such records from n1 to n3, and tells whether the frame is refused. */
static bool is_refused(struct fake_cluster *c, enum ph_hub_frame type, uint32_t records,
                       const char *attachment)
{
    struct ph_text frame = PH_TEXT_INIT;
    uint64_t before = half(c, 2)->refused_frames;
    struct fc_frame **last = c->pipes[0][2].last;
    ph_frame_start(&fc_hub(c, 0)->hub, &frame, type, half(c, 2)->generation);
    ph_pack_array(&frame, records);
    for (uint32_t i = 0; i < records; i++)
        put_nil_record(&frame, type);
    fc_inject(c, 0, 2, &frame);
    if (attachment)
        ph_text_put(&(*last)->attachment, attachment);
    fc_run(c, 10);
    return half(c, 2)->refused_frames > before;
}

/* A nil needs an attachment that is not empty and that no record before it has used. */
static void nil_without_an_attachment_is_refused(void **state)
{
    (void)state;
    static const enum ph_hub_frame types[] = {PH_FRAME_MOVE_REQUESTS, PH_FRAME_MERGE_REQUESTS};
    struct fake_cluster *c = create("", PH_PROTOCOL_MAX);
    for (size_t i = 0; i < PH_COUNT_OF(types); i++) {
        assert_false(is_refused(c, types[i], 1, "state"));
        assert_true(is_refused(c, types[i], 1, NULL));
        assert_true(is_refused(c, types[i], 1, ""));
        assert_true(is_refused(c, types[i], 2, "state"));
    }
    fc_destroy(c);
}

/* ---- More than a frame can carry ------------------------------------------------------------- */

enum { MESSAGES = PH_FRAME_BYTES_MAX / PH_MESSAGE_BYTES_MAX };

static void fill_mailbox(struct fake_cluster *c, const char *id)
{
    char *text = ph_alloc(PH_MESSAGE_BYTES_MAX + 1);
    c->nodes[0]->mute = true;
    memset(text, 'x', PH_MESSAGE_BYTES_MAX);
    for (unsigned i = 0; i < MESSAGES; i++) {
        text[snprintf(text, 16, "%u", i)] = 'x';
        fc_send(c, 0, id, text);
        fc_run(c, 1);
    }
    ph_free(text);
}

/* The move fails without a request that the links would drop. The child resumes with its state, and
 * has all messages in their order. Its standby instance does not hinder the next try. */
static void too_many_unread_bytes_fail_the_move(void **state)
{
    (void)state;
    char id[16];
    struct fake_cluster *c = begin("migration=hot", id);
    fill_mailbox(c, id);
    c->nodes[0]->mute = false; /* it reads what is given back */
    struct ph_op *move = fc_pin(c, 0, id, "n3");
    assert_string_equal(await_abort(c, id, 20),
                        "to n3: it has more unread messages than a move can carry");
    assert_int_equal(c->attached_bytes, 0);
    assert_string_equal(fc_state(c, id), "born n1 n1");
    assert_int_equal(c->nodes[0]->heard_count, MESSAGES);
    for (unsigned i = 0; i < MESSAGES; i++)
        assert_int_equal(strtoul(c->nodes[0]->heard[i].text, NULL, 10), i);
    assert_int_equal(fc_wait(c, move, 3000), 0);
    fc_destroy(c);
}

/* A process has a full mailbox, and one more message in its hand. The target would refuse the whole
 * frame. */
static void too_many_unread_messages_fail_the_move(void **state)
{
    (void)state;
    char id[16];
    struct fake_cluster *c = begin("migration=cold", id);
    c->nodes[0]->mute = true;
    for (unsigned i = 0; i <= PH_MAILBOX_MAX; i++)
        fc_send(c, 0, id, "x");
    fc_pin(c, 0, id, "n3");
    assert_string_equal(await_abort(c, id, 20),
                        "to n3: it has more unread messages than a move can carry");
    fc_destroy(c);
}

/* Each try restarts the child, so they become rare. */
static void move_that_stays_too_large_backs_off(void **state)
{
    (void)state;
    char id[16];
    struct fake_cluster *c = begin("migration=cold", id);
    fill_mailbox(c, id);
    fc_pin(c, 0, id, "n3");
    fc_run(c, 60000);
    assert_in_range(fake_count_records(fc_hub(c, 0), "move_aborted"), 2, 8);
    fc_destroy(c);
}

/* Ends the instance on n1, which was asked to save, with a state of that length. Most of its pages
 * are never touched. */
static void report_saved(struct fake_cluster *c, const char *id, size_t length)
{
    struct ph_child *child = fake_child(fc_hub(c, 0), id);
    struct fc_kid *kid = ph_child_tail(child);
    struct ph_event *event = ph_event_create(PH_EVENT_CHILD_DOWN);
    event->child.child = child;
    event->child.instance = atomic_load_explicit(&child->instance, memory_order_relaxed);
    memcpy(ph_text_extend(&event->child.saved, length), kid->state, sizeof kid->state);
    kid->runs = false;
    *kid->state = '\0';
    fc_post_event(&fc_hub(c, 0)->hub, event);
}

/* The largest state does not fit a frame, so it cannot go to a node that knows no attachments. It
 * does go to one that knows them. */
static void largest_state_needs_a_newer_node(void **state)
{
    (void)state;
    for (unsigned older = 0; older < 2; older++) {
        char id[16];
        struct fake_cluster *c = create("migration=cold", PH_PROTOCOL_ATTACHMENTS - older);
        c->ballast = 0;
        c->nodes[0]->busy = true;
        c->drop[PH_FRAME_MOVE_REQUESTS] = 1; /* the pipe would copy it */
        fc_start_one(c, id);
        fc_pin(c, 0, id, "n3");
        fc_run(c, 20);
        report_saved(c, id, PH_STATE_BYTES_MAX);
        fc_run(c, 1);
        assert_int_equal(c->attached_bytes, older ? 0 : PH_STATE_BYTES_MAX);
        assert_int_equal(c->sent[PH_FRAME_MOVE_REQUESTS], !older);
        if (older) {
            assert_string_equal(
                await_abort(c, id, 0),
                "to n3: its state is too large for the version of that node: upgrade it");
            assert_string_equal(fc_state(c, id), "born n1 n1");
        }
        fc_destroy(c);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(large_state_moves_as_an_attachment),
        cmocka_unit_test(state_is_attached_from_the_threshold),
        cmocka_unit_test(nothing_is_attached_without_a_handover),
        cmocka_unit_test(states_saved_together_are_all_attached),
        cmocka_unit_test(kept_states_of_one_step_stay_apart),
        cmocka_unit_test(older_node_gets_the_state_inline),
        cmocka_unit_test(failed_move_resumes_with_its_whole_state),
        cmocka_unit_test(attached_state_is_retained_after_the_move),
        cmocka_unit_test(patch_of_nearly_everything_becomes_a_take),
        cmocka_unit_test(large_state_is_merged_as_an_attachment),
        cmocka_unit_test(merge_is_attached_again_after_a_break),
        cmocka_unit_test(loser_resumes_with_its_lent_state),
        cmocka_unit_test(nil_without_an_attachment_is_refused),
        cmocka_unit_test(too_many_unread_bytes_fail_the_move),
        cmocka_unit_test(too_many_unread_messages_fail_the_move),
        cmocka_unit_test(move_that_stays_too_large_backs_off),
        cmocka_unit_test(largest_state_needs_a_newer_node),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
