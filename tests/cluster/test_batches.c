/* Batches of moves: many children in one request, each with its own fate. */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <xxhash.h>

#include <cmocka.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/extras.h"
#include "engine/cluster/move_batch.h"

enum { MANY = 2500 };
static const char many[] = "w-[1..2500]", few[] = "w-[1..8]";

static int set_up(void **state)
{
    *state = fc_create_settled(3, "");
    return 0;
}

static struct ph_cluster *half(struct fake_cluster *c, unsigned node)
{
    return fc_hub(c, node)->hub.cluster;
}

static int tear_down(void **state)
{
    struct fake_cluster *c = *state;
    assert_int_equal(c->doubled, 0);
    fc_destroy(c);
    return 0;
}

/* They are born on n1, and stay there. */
static void start_on_first(struct fake_cluster *c, const char *ids)
{
    assert_int_equal(fc_wait(c, fc_drain(c, 0, "n2", true), 9000), 0);
    assert_int_equal(fc_wait(c, fc_drain(c, 0, "n3", true), 9000), 0);
    fc_settle(c);
    fc_start(c, 0, ids);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, ids, "n1"), 9000), 0);
    assert_int_equal(fc_wait(c, fc_drain(c, 0, "n2", false), 9000), 0);
    assert_int_equal(fc_wait(c, fc_drain(c, 0, "n3", false), 9000), 0);
    fc_settle(c);
}

static void assert_states(struct fake_cluster *c, unsigned count, const char *state)
{
    fc_settle(c);
    for (unsigned i = 1; i <= count; i++) {
        char id[16];
        snprintf(id, sizeof id, "w-%u", i);
        assert_string_equal(fc_state(c, id), state);
    }
    for (unsigned i = 0; i < PH_MOVE_BATCH_BUCKETS; i++)
        assert_null(half(c, 0)->moves.batches[i]);
}

/* Less than a byte a child comes back, whoever asks for the moves. */
static void many_share_requests_and_answers(void **state)
{
    struct fake_cluster *c = *state;
    start_on_first(c, many);
    assert_int_equal(fc_wait(c, fc_pin_mode(c, 0, many, "n2", PH_MOVE_COLD), 1000), 0);
    assert_int_equal(fc_wait(c, fc_pin_mode(c, 0, many, "n3", PH_MOVE_HOT), 1000), 0);
    assert_states(c, MANY, "born n1 n2 n3");
    assert_int_equal(c->nodes[2]->prepares, MANY);
    assert_in_range(c->sent_bytes[PH_FRAME_MOVE_REPLIES], 1, 2 * MANY);
    assert_in_range(c->sent[PH_FRAME_MOVE_REQUESTS], 1, 3 * MANY / PH_JOB_SLICE);
    fc_assert_listed_everywhere(c, many);
}

/* Rows of a mass move wait for its result, but not for long. */
static void lasting_moves_are_seen_by_others(void **state)
{
    struct fake_cluster *c = *state;
    start_on_first(c, "w-[1..50]");
    c->nodes[0]->busy = true;
    fc_pin(c, 0, "w-[1..50]", "n2");
    fc_run(c, 10);
    assert_int_equal(half(c, 0)->by_state[PH_STATE_MOVING], 50);
    assert_int_equal(half(c, 2)->by_state[PH_STATE_MOVING], 0);
    fc_run(c, 20);
    assert_int_equal(half(c, 2)->by_state[PH_STATE_MOVING], 50);
}

/* So do those of a mass stop, so that most children need one row. */
static void lasting_stops_are_seen_by_others(void **state)
{
    struct fake_cluster *c = *state;
    start_on_first(c, "w-[1..50]");
    c->nodes[0]->lingers = true;
    fake_stop(fc_hub(c, 1), "w-[1..50]");
    for (unsigned waited = 0; waited <= 1; waited++) {
        fc_run(c, waited ? 20 : 10);
        fake_assert_state(fc_hub(c, 0), "w-50", PH_STATE_STOPPING);
        const struct ph_entry *entry = ph_directory_find_rcu(half(c, 2)->directory, "w-50", 4);
        assert_int_equal(ph_placement_state(ph_entry_first_rcu(entry)),
                         waited ? PH_STATE_STOPPING : PH_STATE_RUNNING);
    }
}

static bool assert_not_rare(void *arg, struct ph_entry *entry)
{
    (void)arg;
    assert_false(ph_entry_has_rare(entry));
    return true;
}

/* A rare record would triple its entry, and keep it from the reconciler's short way for good. */
static void restarted_or_replaced_child_stays_usual(void **state)
{
    const struct ph_start_options replace = {.if_exists = PH_IF_EXISTS_REPLACE};
    struct fake_cluster *c = *state;
    start_on_first(c, few);
    assert_int_equal(fc_wait(c, fake_restart(fc_hub(c, 1), "w-[1..4]"), 1000), 0);
    assert_int_equal(
        fc_wait(c, fake_start_with(fc_hub(c, 1), "w-[5..8]", "args=new", replace), 1000), 0);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, few, "n2"), 1000), 0);
    assert_states(c, 8, "born n1 n2");
    for (unsigned node = 0; node < 3; node++)
        ph_directory_each_rcu(half(c, node)->directory, assert_not_rare, NULL);
}

/* The children run on n1, and their replicas on the other nodes. */
static void add_replicas(struct fake_cluster *c, const char *ids)
{
    static const char line[] = "redundancy=replica\n";
    start_on_first(c, ids);
    struct ph_op *op;
    struct ph_event *event = fake_event(fc_hub(c, 0), PH_EVENT_OPTIONS, &op);
    event->options.said = ph_copy_text(line, strlen(line));
    fc_post_event(&fc_hub(c, 0)->hub, event);
    fc_run(c, 1000);
}

/* A rare record for its replicas would double what each node has of a child. */
static void child_with_replicas_needs_no_rare_record(void **state)
{
    struct fake_cluster *c = *state;
    add_replicas(c, few);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, few, "n2"), 1000), 0);
    fc_run(c, 1000);
    assert_int_not_equal(fc_replicas(c, "w-1", true), 0);
    for (unsigned node = 0; node < 3; node++)
        ph_directory_each_rcu(half(c, node)->directory, assert_not_rare, NULL);
}

/* The rows of many replicas that stop wait like those of other children, and as briefly. */
static void lasting_stops_of_replicas_are_seen_by_others(void **state)
{
    struct fake_cluster *c = *state;
    add_replicas(c, "w-[1..200]");
    c->nodes[1]->lingers = c->nodes[2]->lingers = true;
    fake_stop(fc_hub(c, 0), "w-[1..200]");
    for (unsigned waited = 0; waited <= 1; waited++) {
        fc_run(c, waited ? 20 : 10);
        const struct ph_entry *entry = ph_directory_find_rcu(half(c, 0)->directory, "w-200", 5);
        assert_int_equal(ph_entry_first_replica_rcu(entry)->report.state,
                         waited ? PH_STATE_STOPPING : PH_STATE_RUNNING);
    }
}

/* Each node needs the rows of the other one, behind those that wait. */
static void exchange_of_children_waits_for_no_row(void **state)
{
    struct fake_cluster *c = *state;
    start_on_first(c, "w-[1..200]");
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "w-[1..100]", "n2"), 1000), 0);
    fc_run(c, 1000);
    struct ph_op *back = fc_pin(c, 1, "w-[1..100]", "n1");
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "w-[101..200]", "n2"), 10), 0);
    assert_int_equal(fc_wait(c, back, 10), 0);
}

/* A node of the release before would refuse the whole frame. */
static void older_node_gets_no_batch(void **state)
{
    struct fake_cluster *c = *state;
    c->protocols[1] = PH_PROTOCOL_EXTRAS;
    fc_break(c, 0, 1);
    start_on_first(c, few);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, few, "n2"), 1000), 0);
    assert_states(c, 8, "born n1 n2");
    assert_int_equal(half(c, 0)->moves.batch_count, 0);
}

/* One is not saved, one cannot start there, one has an unread message. */
static void exceptions_do_not_hold_the_others(void **state)
{
    struct fake_cluster *c = *state;
    start_on_first(c, few);
    c->nodes[0]->lazy = "w-2";
    c->nodes[1]->fails = "w-4";
    c->nodes[0]->mute = true;
    fc_send(c, 0, "w-6", "hello");
    fc_pin(c, 0, few, "n2");
    fc_run(c, 20);
    assert_int_equal(half(c, 0)->members[1]->sent.moves, 6);
    assert_int_equal(half(c, 0)->moves.aborts, 1);
    assert_int_equal(fc_where(c, "w-2"), 0);
    assert_memory_equal(fc_state(c, "w-4"), "born n1", strlen("born n1"));
    assert_int_equal(fc_heard(c, "w-6", "hello"), 1);
}

/* The deadline of the batch is that of each move in it. */
static void lost_batch_returns_each_child(void **state)
{
    struct fake_cluster *c = *state;
    start_on_first(c, few);
    c->drop[PH_FRAME_MOVE_REQUESTS] = 1;
    assert_int_equal(fc_wait(c, fc_pin(c, 0, few, "n2"), 60000), 0);
    assert_int_equal(half(c, 0)->moves.aborts, 8);
    assert_states(c, 8, "born n1 n1 n2");
}

/* The target knows each move by its own number and epoch, when the source asks again. */
static void lost_answer_returns_nobody(void **state)
{
    struct fake_cluster *c = *state;
    start_on_first(c, few);
    c->drop[PH_FRAME_MOVE_REPLIES] = 1;
    struct ph_op *pin = fc_pin(c, 0, few, "n2");
    fc_run(c, 100);
    assert_int_equal(half(c, 0)->moves.out, 8);
    for (const struct ph_transfer *move = half(c, 0)->moves.first; move; move = move->next)
        assert_int_equal(ph_arrivals_find(&half(c, 1)->moves.arrivals,
                                          (struct ph_arrival){1, move->number, move->epoch}),
                         PH_ARRIVAL_KNOWN);
    assert_int_equal(fc_wait(c, pin, 60000), 0);
    assert_int_equal(half(c, 0)->moves.moved_out, 8);
    assert_states(c, 8, "born n1 n2");
}

static struct ph_entry *entry_on(struct fake_cluster *c, unsigned node, const char *id)
{
    return ph_directory_find_rcu(c->nodes[node]->directory, id, strlen(id));
}

static void report_up(struct fake_cluster *c, const char *id)
{
    struct ph_event *event = ph_event_create(PH_EVENT_CHILD_UP);
    event->child.child = ph_entry_child(entry_on(c, 1, id));
    event->child.instance = 1;
    fc_post_event(&fc_hub(c, 1)->hub, event);
}

/* The source keeps the state of the one between them. */
static void only_those_that_run_are_confirmed(void **state)
{
    struct fake_cluster *c = *state;
    start_on_first(c, few);
    c->nodes[1]->slow = true;
    fc_pin(c, 0, few, "n2");
    fc_run(c, 10);
    report_up(c, "w-1");
    report_up(c, "w-3");
    fc_run(c, 10);
    assert_int_equal(half(c, 0)->moves.moved_out, 2);
    assert_true(ph_move_is_sent(entry_on(c, 0, "w-2")));
    /* The memory of a move that is over will serve another one, which no answer may reach. */
    assert_null(ph_entry_move(entry_on(c, 0, "w-2"))->batch->moves[0]);
}

/* Otherwise the target would prepare an instance for a move that is over. */
static void cancel_follows_the_open_batch(void **state)
{
    struct fake_cluster *c = *state;
    struct ph_hub *hub = &fc_hub(c, 0)->hub;
    start_on_first(c, few);
    struct ph_entry *entry = entry_on(c, 0, "w-1");
    ph_cluster_pin(hub, entry, ph_pin(ph_name_hash("n2", 2), PH_MOVE_HOT));
    ph_hub_work(hub, c->now_ms);
    assert_true(ph_entry_move(entry)->batch->open);
    ph_move_cancel(hub, ph_entry_move(entry), "called off");
    fc_run(c, 20);
    assert_int_equal(c->nodes[1]->prepares, 1);
    assert_int_equal(half(c, 1)->moves.in, 0);
}

static void inject(struct fake_cluster *c, unsigned from, enum ph_hub_frame type,
                   const uint64_t *numbers, const struct ph_text *body)
{
    struct ph_text frame = PH_TEXT_INIT;
    ph_frame_start(&fc_hub(c, from)->hub, &frame, type, half(c, 0)->generation);
    ph_pack_array(&frame, 1);
    ph_pack_uint(&frame, PH_MOVE_BATCH);
    for (unsigned i = 0; i < 3; i++)
        ph_pack_uint(&frame, numbers[i]);
    if (body)
        ph_pack_bin(&frame, body->data, body->length);
    ph_pack_uint(&frame, numbers[3]);
    fc_inject(c, from, 0, &frame);
    fc_run(c, 2);
}

/* An answer has no ids: only generation, sender and number tie it to its children. */
static void answer_counts_for_its_batch_alone(void **state)
{
    struct fake_cluster *c = *state;
    start_on_first(c, few);
    c->drop[PH_FRAME_MOVE_REPLIES] = UINT32_MAX;
    fc_pin(c, 0, few, "n2");
    fc_run(c, 20);
    uint64_t now = half(c, 0)->generation;
    const struct {
        unsigned from;
        uint64_t numbers[4], left;
    } answers[] = {
        {1, {now - 1, 1, 0, 8}, 8}, {2, {now, 1, 0, 8}, 8}, {1, {now, 257, 0, 8}, 8},
        {1, {now, 1, 4, 5}, 8},     {1, {now, 1, 2, 3}, 5}, {1, {now, 1, 2, 3}, 5},
        {1, {now, 1, 0, 8}, 0},     {1, {now, 1, 0, 8}, 0},
    };
    for (size_t i = 0; i < PH_COUNT_OF(answers); i++) {
        inject(c, answers[i].from, PH_FRAME_MOVE_REPLIES, answers[i].numbers, NULL);
        assert_int_equal(half(c, 0)->moves.out, answers[i].left);
    }
    assert_states(c, 8, "born n1 n2");
}

/* The first one is sound; then a wrong checksum, count or verb. */
static void damaged_batch_is_refused(void **state)
{
    struct fake_cluster *c = *state;
    struct ph_text body = PH_TEXT_INIT;
    ph_pack_str(&body, "w", 1);
    ph_pack_uint(&body, 0); /* no number changes */
    uint64_t sum = XXH3_64bits(body.data, body.length), before = half(c, 0)->refused_frames;
    const uint64_t heads[][4] = {
        {PH_MOVE_PREPARE, 1, 1, sum}, {PH_MOVE_PREPARE, 1, 1, sum + 1},
        {PH_MOVE_PREPARE, 1, 2, sum}, {PH_MOVE_PREPARE, 1, 0, sum},
        {PH_MOVE_TAKE, 1, 1, sum},    {PH_MOVE_BATCH, 1, 1, sum},
        {PH_MOVE_PATCH, 1, 1, sum},
    };
    for (size_t i = 0; i < PH_COUNT_OF(heads); i++) {
        inject(c, 1, PH_FRAME_MOVE_REQUESTS, heads[i], &body);
        assert_int_equal(half(c, 0)->refused_frames, before + i);
    }
    assert_int_equal(c->sent[PH_FRAME_MOVE_REPLIES], 1);
    ph_text_fini(&body);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(many_share_requests_and_answers),
        TEST(lasting_moves_are_seen_by_others),
        TEST(lasting_stops_are_seen_by_others),
        TEST(restarted_or_replaced_child_stays_usual),
        TEST(child_with_replicas_needs_no_rare_record),
        TEST(lasting_stops_of_replicas_are_seen_by_others),
        TEST(exchange_of_children_waits_for_no_row),
        TEST(older_node_gets_no_batch),
        TEST(exceptions_do_not_hold_the_others),
        TEST(lost_batch_returns_each_child),
        TEST(lost_answer_returns_nobody),
        TEST(only_those_that_run_are_confirmed),
        TEST(cancel_follows_the_open_batch),
        TEST(answer_counts_for_its_batch_alone),
        TEST(damaged_batch_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
