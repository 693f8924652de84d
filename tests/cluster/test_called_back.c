/*
 * A move whose answer does not come, or comes late: the source asks again, calls it back, or lets
 * go. Nothing is handled twice, no state is dropped that nobody else has, and calls end.
 */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/error.h"
#include "engine/base/op.h"
#include "engine/cluster/move.h"

enum { SOURCE = 0, BYSTANDER = 1, TARGET = 2 };

/* One child, "c-…", that belongs to n1 and runs there. */
static struct fake_cluster *create(const char *options, char id[16])
{
    struct fake_cluster *c = fc_create_settled(3, options);
    for (unsigned i = 0; i < 1000; i++) {
        snprintf(id, 16, "c-%u", i);
        if (fc_owner(c, SOURCE, id) == SOURCE)
            break;
    }
    fc_start(c, SOURCE, id);
    fc_settle(c);
    return c;
}

static const struct ph_transfer *move_of(const struct fake_cluster *c, const char *id)
{
    const struct ph_hub *hub = &fc_hub((struct fake_cluster *)(uintptr_t)c, SOURCE)->hub;
    return ph_entry_move(ph_directory_find_rcu(hub->directory, id, strlen(id)));
}

/* Until its state is on its way. */
static void hand_over(struct fake_cluster *c, const char *id)
{
    fc_pin(c, BYSTANDER, id, "n3");
    while (!move_of(c, id) || move_of(c, id)->phase != PH_MOVE_SENT)
        fc_run(c, 1);
}

/* The target starts it and does not say so in time: what it has not read is handled by the source's
 * instance, which is started again, and by nobody else. */
static void child_that_is_called_back_has_read_nothing(void **state)
{
    static const char *const options[] = {"migrate.timeout=2s", "migrate.timeout=2s migration=hot"};
    (void)state;
    for (unsigned hot = 0; hot < 2; hot++) {
        char id[16];
        struct fake_cluster *c = create(options[hot], id);
        c->nodes[SOURCE]->mute = true;
        fc_send(c, BYSTANDER, id, "once");
        fc_run(c, 10);
        hand_over(c, id);
        c->nodes[SOURCE]->mute = false;
        c->nodes[TARGET]->slow = true;
        fc_run(c, 2100);
        c->nodes[TARGET]->slow = false;
        fc_run(c, 3000); /* then it is tried again */
        fc_settle(c);
        assert_int_equal(fc_heard(c, id, "once"), 1);
        assert_string_equal(fc_state(c, id), "born n1 n1 n3");
        fc_destroy(c);
    }
}

/* A target that is too slow for a short migrate.timeout is not flooded with questions on top. */
static void late_answer_is_asked_for_once_a_heartbeat(void **state)
{
    char id[16];
    (void)state;
    struct fake_cluster *c = create("migrate.timeout=5ms", id);
    c->nodes[TARGET]->slow = c->nodes[TARGET]->lingers = true;
    hand_over(c, id);
    uint64_t before = c->sent[PH_FRAME_MOVE_REQUESTS];
    fc_run(c, 2 * fc_hub(c, SOURCE)->hub.cluster->heartbeat_ms);
    assert_int_equal(move_of(c, id)->phase, PH_MOVE_SENT);
    assert_in_range(c->sent[PH_FRAME_MOVE_REQUESTS] - before, 2, 3);
    fc_destroy(c);
}

/* The session breaks with the target's answers, to the move and to the call that went with it. */
static void call_that_went_with_its_child_ends_when_the_answer_is_lost(void **state)
{
    char id[16];
    (void)state;
    struct fake_cluster *c = create("", id);
    c->nodes[SOURCE]->mute = true;
    struct ph_op *call = fc_call(c, SOURCE, id, "asked");
    fc_run(c, 10);
    hand_over(c, id);
    c->drop[PH_FRAME_MOVE_REPLIES] = c->drop[PH_FRAME_ANSWER] = 1;
    fc_run(c, 10);
    assert_int_equal(fc_heard(c, id, "asked"), 1);
    fc_break(c, SOURCE, TARGET);
    assert_int_equal(fc_wait(c, call, 5000), PH_ECONNECTION);
    fc_settle(c);
    assert_int_equal(fc_heard(c, id, "asked"), 1);
    assert_string_equal(fc_state(c, id), "born n1 n3");
    fc_destroy(c);
}

/* The state never came, and others have started the child anew at the target meanwhile: that is
 * not the instance that the source asks about, or, unconfirmed, waits to see; the two are merged.
 */
static void state_is_merged_with_an_instance_that_was_started_anew(void **state)
{
    static const char *const options[] = {"", "migration=hot hot.confirm=false"};
    (void)state;
    for (unsigned hot = 0; hot < 2; hot++) {
        char id[16];
        struct fake_cluster *c = create(options[hot], id);
        c->merges = true;
        hand_over(c, id);
        fc_cut(c, SOURCE, TARGET); /* with the state on its way */
        fc_cut(c, SOURCE, BYSTANDER);
        fc_run(c, 400);
        fc_cut(c, TARGET, SOURCE);
        fc_cut(c, BYSTANDER, SOURCE);
        while (fc_where(c, id) != TARGET)
            fc_run(c, 1);
        assert_int_equal(fake_count_records(fc_hub(c, SOURCE), "node_down"), 0);
        fc_heal(c);
        fc_settle(c);
        assert_int_equal(fc_where(c, id), TARGET);
        assert_non_null(strstr(fc_state(c, id), "born n1"));
        fc_destroy(c);
    }
}

/* The next move from the source takes the place of that number among the target's arrivals. */
static void displace_arrival(struct fake_cluster *c, uint64_t number)
{
    fc_start(c, SOURCE, "other");
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, "other", "n1"), 500), 0);
    fc_hub(c, SOURCE)->hub.cluster->next_token = number + PH_ARRIVALS_KEPT - 1;
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, "other", "n3"), 500), 0);
}

/* The same if a third node started the child anew and moved it there, on a target that is not sure
 * whether the move has come. */
static void state_is_merged_with_an_instance_that_came_from_a_third_node(void **state)
{
    char id[16];
    (void)state;
    struct fake_cluster *c = create("", id);
    c->merges = true;
    displace_arrival(c, 100);
    fc_hub(c, SOURCE)->hub.cluster->next_token = 100 + 2 * PH_ARRIVALS_KEPT - 1;
    hand_over(c, id);
    const struct ph_arrival sent = {1, move_of(c, id)->number, move_of(c, id)->epoch};
    assert_int_equal(ph_arrivals_find(&fc_hub(c, TARGET)->hub.cluster->moves.arrivals, sent),
                     PH_ARRIVAL_UNSURE);
    fc_cut(c, SOURCE, TARGET); /* with the state on its way */
    fc_cut(c, SOURCE, BYSTANDER);
    c->nodes[SOURCE]->paused_ms = c->now_ms + 8000;
    assert_int_equal(fc_wait(c, fc_pin(c, BYSTANDER, id, "n2"), 7000), 0);
    assert_int_equal(fc_wait(c, fc_pin(c, BYSTANDER, id, "n3"), 1000), 0);
    assert_string_equal(fc_state(c, id), "born n3 n2 n3");
    fc_heal(c);
    fc_run(c, 8000);
    fc_settle(c);
    assert_int_equal(fc_where(c, id), TARGET);
    assert_non_null(strstr(fc_state(c, id), "born n1"));
    fc_destroy(c);
}

/* The child has come, and the answer is lost. */
static void hand_over_unanswered(struct fake_cluster *c, const char *id)
{
    hand_over(c, id);
    c->drop[PH_FRAME_MOVE_REPLIES] = 1;
    fc_run(c, 20);
    assert_int_equal(fc_where(c, id), TARGET);
}

/* A child that is there, and came from the source, is taken for the one. */
static void child_whose_arrival_was_displaced_is_not_merged(void **state)
{
    char id[16];
    (void)state;
    struct fake_cluster *c = create("", id);
    c->merges = true;
    hand_over_unanswered(c, id);
    displace_arrival(c, move_of(c, id)->number);
    assert_int_equal(move_of(c, id)->phase, PH_MOVE_SENT);
    fc_break(c, SOURCE, TARGET);
    fc_settle(c);
    assert_string_equal(fc_state(c, id), "born n1 n3");
    assert_int_equal(fc_hub(c, SOURCE)->hub.cluster->moves.aborts + c->nodes[TARGET]->joins, 0);
    fc_destroy(c);
}

/* While the source is stopped, thousands of children come from a third node, and its own goes on to
 * that node. Its message is not handled again, and the old state is kept with its figures. */
static void arrival_outlasts_a_mass_move_of_other_nodes(void **state)
{
    char id[16];
    (void)state;
    struct fake_cluster *c = create("partition=majority", id);
    fc_start(c, SOURCE, "other-[1..3000]");
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, "other-[1..3000]", "n2"), 5000), 0);
    fc_send(c, SOURCE, id, "first");
    fc_run(c, 10);
    c->nodes[SOURCE]->mute = true;
    fc_send(c, SOURCE, id, "once");
    fc_settle(c);
    hand_over_unanswered(c, id);
    c->nodes[SOURCE]->mute = false;
    c->nodes[SOURCE]->paused_ms = c->now_ms + 12000;
    fc_run(c, 9000);
    assert_int_equal(fc_wait(c, fc_pin(c, BYSTANDER, "other-[1..3000]", "n3"), 1000), 0);
    assert_int_equal(fc_wait(c, fc_pin(c, BYSTANDER, id, "n2"), 1000), 0);
    fc_run(c, 8000);
    fc_settle(c);
    assert_int_equal(fc_heard(c, id, "once"), 1);
    assert_non_null(
        strstr(fake_last(fc_hub(c, SOURCE), "child_conflict", id)->text, "handled 1 m"));
    fc_destroy(c);
}

/* It came to the target, worked there and was stopped with the target's lease; the answer is lost.
 * The source goes on with what it kept, and handles nothing of what has been handled there. */
static void what_was_handled_at_the_target_is_not_handled_again(void **state)
{
    char id[16];
    (void)state;
    struct fake_cluster *c = create("partition=majority", id);
    c->nodes[SOURCE]->mute = true;
    fc_send(c, BYSTANDER, id, "once");
    fc_run(c, 10);
    hand_over(c, id);
    c->drop[PH_FRAME_MOVE_REPLIES] = 1;
    fc_run(c, 5);
    assert_int_equal(fc_heard(c, id, "once"), 1);
    fc_split(c, 1 << TARGET);
    c->nodes[SOURCE]->mute = false;
    fc_run(c, 2800);
    assert_int_equal(fc_where(c, id), FC_NOWHERE);
    fc_heal(c);
    fc_break(c, SOURCE, TARGET);
    fc_settle(c);
    assert_int_equal(fc_heard(c, id, "once"), 1);
    assert_string_equal(fc_state(c, id), "born n1 n1 n3");
    fc_destroy(c);
}

/* A message over two slow links comes after the time in which a node is taken for dead: nothing was
 * lost, so it keeps its place. */
static void late_message_keeps_its_place(void **state)
{
    char id[16];
    enum ph_state shown;
    (void)state;
    struct fake_cluster *c = create("", id);
    c->pipes[BYSTANDER][SOURCE].late_ms = 1700;
    fc_send(c, BYSTANDER, id, "first");
    fc_pin(c, SOURCE, id, "n3");
    while (fc_listed(c, BYSTANDER, id, &shown) != TARGET)
        fc_run(c, 1);
    c->pipes[SOURCE][TARGET].late_ms = 1700;
    fc_send(c, BYSTANDER, id, "second");
    fc_run(c, 5000);
    assert_int_equal(c->nodes[TARGET]->heard_count, 2);
    assert_string_equal(c->nodes[TARGET]->heard[0].text, "first");
    fc_destroy(c);
}

/* The target handles what came with the state, and its answer is lost; the source is told to end
 * and loses its quorum: it gives up what is in doubt, and what has been handled is not sent again.
 */
static void fenced_source_that_ends_sends_nothing_again(void **state)
{
    char id[16];
    (void)state;
    struct fake_cluster *c = create("partition=majority majority.initial_size=3", id);
    c->nodes[SOURCE]->mute = true;
    fc_send(c, SOURCE, id, "once");
    fc_run(c, 10);
    hand_over(c, id);
    fc_cut(c, TARGET, SOURCE);
    fc_run(c, 100);
    assert_int_equal(fc_heard(c, id, "once"), 1);
    fake_shutdown(fc_hub(c, SOURCE));
    fc_split(c, 1);
    fc_run(c, 4000);
    fc_heal(c);
    fc_run(c, 20000);
    assert_int_equal(fc_where(c, id), TARGET);
    assert_int_equal(fc_heard(c, id, "once"), 1);
    fc_destroy(c);
}

/* The child gets a new spec while it arrives. That start outlives the move, and a restart is not
 * told that another request has stopped the child. */
static void requests_at_the_target_outlive_a_move_that_is_off(void **state)
{
    (void)state;
    const struct ph_start_options replace = {.if_exists = PH_IF_EXISTS_REPLACE};
    char id[16];
    struct fake_cluster *c = create("migrate.timeout=2s", id);
    hand_over(c, id);
    c->nodes[TARGET]->slow = true;
    fc_run(c, 100);
    c->nodes[TARGET]->lingers = true;
    struct ph_op *start = fake_start_with(fc_hub(c, TARGET), id, "args=new", replace);
    fc_run(c, 100);
    struct ph_op *restart = fake_restart(fc_hub(c, TARGET), id);
    assert_true(fc_wait(c, restart, 3000) < 0);
    assert_string_equal(fc_failure(restart), "is being moved: try again");
    fc_run(c, 2000);
    c->nodes[TARGET]->slow = c->nodes[TARGET]->lingers = false;
    fc_crash(c, TARGET, id);
    assert_int_equal(fc_wait(c, start, 20000), 0);
    fc_destroy(c);
}

/* The source is asked about a child that it is moving. It says so; an earlier version says nothing.
 * When the child has come back, its row cannot tell whether it satisfies the start, so the source
 * is asked again. */
static void start_asks_again_about_a_child_that_came_back(void **state)
{
    (void)state;
    for (unsigned silent = 0; silent < 2; silent++) {
        char id[16];
        struct fake_cluster *c = create("", id);
        c->nodes[TARGET]->fails_all = true;
        c->pipes[SOURCE][BYSTANDER].stream_ms = 50;
        c->pipes[SOURCE][TARGET].stream_ms = 100;
        hand_over(c, id);
        c->drop[PH_FRAME_OUTCOMES] = silent;
        fake_stop(fc_hub(c, BYSTANDER), id);
        struct ph_op *start = fake_start(fc_hub(c, BYSTANDER), id, "");
        fc_run(c, 60);
        c->pipes[SOURCE][BYSTANDER].full = true; /* a row `starting` would cause a question, too */
        fc_run(c, 200);
        c->pipes[SOURCE][BYSTANDER].full = false;
        assert_int_equal(fc_wait(c, start, 20000), 0);
        assert_int_equal(c->drop[PH_FRAME_OUTCOMES], 0);
        assert_int_equal(fc_where(c, id), SOURCE);
        fc_destroy(c);
    }
}

/* The instance on the target outlives its kill. The source goes on, also if the first word of that
 * is lost, and the messages of all nodes reach it. It moves once that instance has ended. */
static void child_comes_back_from_a_start_that_hangs(void **state)
{
    static const char *const options[] = {"migrate.timeout=2s", "migrate.timeout=2s migration=hot"};
    (void)state;
    for (unsigned i = 0; i < 4; i++) {
        char id[16];
        struct fake_cluster *c = create(options[i % 2], id);
        hand_over(c, id);
        c->nodes[TARGET]->slow = c->nodes[TARGET]->lingers = true;
        fc_run(c, 11000);
        c->drop[PH_FRAME_MOVE_REPLIES] = i / 2;
        fc_run(c, 1100 + i / 2 * 2000);
        for (unsigned node = 0; node < 3; node++)
            fc_send(c, node, id, "back");
        fc_run(c, 10);
        assert_int_equal(c->nodes[SOURCE]->heard_count, 3);
        fc_run(c, 10000);
        assert_int_equal(fc_owner(c, SOURCE, id), SOURCE);
        assert_int_equal(fake_count_records(fc_hub(c, SOURCE), "move_aborted"), 1);
        c->nodes[TARGET]->slow = c->nodes[TARGET]->lingers = false;
        fc_exit(c, TARGET, id, 0);
        fc_run(c, 10000);
        assert_string_equal(fc_state(c, id), "born n1 n1 n3");
        fc_destroy(c);
    }
}

/* On whichever node it is asked, a stop waits for the instance that hangs on the target. */
static void stop_waits_for_a_start_that_hangs(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 6; i++) {
        char id[16];
        struct fake_cluster *c = create(i < 3 ? "" : "migration=hot", id);
        hand_over(c, id);
        c->nodes[TARGET]->slow = c->nodes[TARGET]->lingers = true;
        fc_run(c, 100);
        struct ph_op *stop = fake_stop(fc_hub(c, i % 3), id);
        assert_int_equal(fc_wait(c, stop, 30000), 1);
        assert_int_equal(fc_local(c, SOURCE), 0);
        fc_exit(c, TARGET, id, 0);
        assert_int_equal(fc_wait(c, stop, 100), 0);
        fc_assert_at_rest(c);
        fc_destroy(c);
    }
}

/* The instance that hangs after its stop does not keep the next one from starting elsewhere. */
static void start_passes_a_stopped_arrival_that_hangs(void **state)
{
    (void)state;
    char id[16];
    struct fake_cluster *c = create("", id);
    hand_over(c, id);
    c->nodes[TARGET]->slow = c->nodes[TARGET]->lingers = true;
    fc_run(c, 100);
    (void)fake_stop(fc_hub(c, BYSTANDER), id);
    fc_run(c, 30000);
    fc_start(c, BYSTANDER, id);
    fake_assert_state(fc_hub(c, SOURCE), id, PH_STATE_RUNNING);
    fc_destroy(c);
}

/* A stall of the source does not count against hot.state_timeout. */
static void stall_makes_no_save_late(void **state)
{
    (void)state;
    char id[16];
    struct fake_cluster *c = create("migration=hot hot.state_timeout=1s", id);
    c->nodes[SOURCE]->busy = true;
    fc_pin(c, SOURCE, id, "n3");
    fc_run(c, 100);
    c->nodes[SOURCE]->paused_ms = c->now_ms + 1500;
    fc_run(c, 2400);
    assert_false(move_of(c, id)->late);
    fc_run(c, 200);
    assert_true(move_of(c, id)->late);
    fc_destroy(c);
}

/* All nodes stand still, as on a paused machine, while the child loads its state. */
static void stall_makes_no_arrival_late(void **state)
{
    (void)state;
    char id[16];
    struct fake_cluster *c = create("migrate.timeout=2s", id);
    c->nodes[TARGET]->slow = true;
    hand_over(c, id);
    fc_run(c, 100);
    for (unsigned node = 0; node < 3; node++)
        c->nodes[node]->paused_ms = c->now_ms + 2000;
    fc_run(c, 3900);
    assert_int_equal(fc_where(c, id), TARGET);
    fc_run(c, 300);
    assert_int_equal(fc_where(c, id), SOURCE);
    fc_destroy(c);
}

/* The spec is replaced and put back while the child is being saved. Then it goes on as it is. */
static void start_is_answered_by_the_instance_that_goes_on(void **state)
{
    (void)state;
    const struct ph_start_options replace = {.if_exists = PH_IF_EXISTS_REPLACE};
    struct fake_cluster *c = fc_create_settled(2, "");
    char id[16];
    fc_start_one(c, id);
    c->nodes[0]->busy = true;
    fc_pin(c, 0, id, "n2");
    fc_run(c, 100);
    fake_assert_state(fc_hub(c, 0), id, PH_STATE_MOVING);
    struct ph_op *other = fake_start_with(fc_hub(c, 0), id, "args=other", replace);
    struct ph_op *same = fake_start_with(fc_hub(c, 0), id, "", replace);
    struct ph_event *event = ph_event_create(PH_EVENT_CHILD_NOT_SAVED);
    event->child.child = fake_child(fc_hub(c, 0), id);
    event->child.instance = 1;
    fake_submit(fc_hub(c, 0), event);
    assert_int_equal(fc_wait(c, same, 1000), 0);
    assert_int_equal(fc_wait(c, other, 1000), PH_ESUPERSEDED);
    assert_int_equal(c->nodes[0]->starts, 1);
    fc_destroy(c);
}

/* As a rollback does it. The line differs only in how the child is kept, so no instance begins. */
static void start_of_a_line_is_answered_by_an_update(void **state)
{
    (void)state;
    const struct ph_start_options replace = {.if_exists = PH_IF_EXISTS_REPLACE};
    struct fake_cluster *c = fc_create_settled(2, "");
    char id[16];
    fc_start_one(c, id);
    struct ph_op *start = fake_start_with(fc_hub(c, 1), id, "configured=yes tags=a", replace);
    assert_int_equal(fc_wait(c, start, 1000), 0);
    assert_int_equal(fc_starts(c), 1);
    fc_destroy(c);
}

/* The target has missed the CANCEL, and the child comes by way of another node. */
static void forgotten_standby_gives_way_to_a_newer_instance(void **state)
{
    char id[16];
    (void)state;
    struct fake_cluster *c = create("migration=hot hot.child_timeout=1s", id);
    c->nodes[TARGET]->slow = true;
    fc_pin(c, SOURCE, id, "n3");
    fc_run(c, 10);
    c->nodes[TARGET]->slow = false;
    c->drop[PH_FRAME_MOVE_REQUESTS] = 1;
    fc_run(c, 1100);
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, id, "n2"), 2 * (uint64_t)PH_MOVE_RETRY_MS), 0);
    assert_int_equal(fc_hub(c, TARGET)->hub.cluster->moves.in, 1);
    fc_pin(c, SOURCE, id, "n3");
    fc_run(c, 2 * (uint64_t)PH_MOVE_RETRY_MS);
    assert_string_equal(fc_state(c, id), "born n1 n2 n3");
    fc_destroy(c);
}

/* The standby instance of an earlier move is still ending when the source asks for its child back:
 * that is no instance to give way to. */
static void child_does_not_give_way_to_a_standby_instance(void **state)
{
    char id[16];
    (void)state;
    struct fake_cluster *c = create("migration=hot hot.child_timeout=1s migrate.timeout=1s", id);
    c->nodes[TARGET]->slow = c->nodes[TARGET]->lingers = true;
    fc_pin(c, SOURCE, id, "n3");
    fc_run(c, 1100);
    c->pipes[TARGET][SOURCE].stream_ms = 1200;
    fc_pin_mode(c, SOURCE, id, "n3", PH_MOVE_COLD);
    for (unsigned ms = 0; ms < 2 * PH_MOVE_RETRY_MS && !move_of(c, id); ms++)
        fc_run(c, 1);
    c->drop[PH_FRAME_MOVE_REPLIES] = 1; /* the refusal of the state */
    fc_run(c, 3000);
    assert_int_equal(fake_count_records(fc_hub(c, SOURCE), "merge_aborted"), 0);
    assert_string_equal(fake_last(fc_hub(c, SOURCE), "move_aborted", id)->text,
                        "to n3: it never came there");
    c->pipes[TARGET][SOURCE].stream_ms = 0;
    c->nodes[TARGET]->slow = c->nodes[TARGET]->lingers = false;
    fc_exit(c, TARGET, id, 0);
    fc_settle(c);
    assert_string_equal(fc_state(c, id), "born n1 n1 n3");
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(child_that_is_called_back_has_read_nothing),
        cmocka_unit_test(child_comes_back_from_a_start_that_hangs),
        cmocka_unit_test(stop_waits_for_a_start_that_hangs),
        cmocka_unit_test(start_passes_a_stopped_arrival_that_hangs),
        cmocka_unit_test(forgotten_standby_gives_way_to_a_newer_instance),
        cmocka_unit_test(child_does_not_give_way_to_a_standby_instance),
        cmocka_unit_test(stall_makes_no_save_late),
        cmocka_unit_test(stall_makes_no_arrival_late),
        cmocka_unit_test(late_answer_is_asked_for_once_a_heartbeat),
        cmocka_unit_test(call_that_went_with_its_child_ends_when_the_answer_is_lost),
        cmocka_unit_test(state_is_merged_with_an_instance_that_was_started_anew),
        cmocka_unit_test(state_is_merged_with_an_instance_that_came_from_a_third_node),
        cmocka_unit_test(child_whose_arrival_was_displaced_is_not_merged),
        cmocka_unit_test(arrival_outlasts_a_mass_move_of_other_nodes),
        cmocka_unit_test(what_was_handled_at_the_target_is_not_handled_again),
        cmocka_unit_test(late_message_keeps_its_place),
        cmocka_unit_test(fenced_source_that_ends_sends_nothing_again),
        cmocka_unit_test(requests_at_the_target_outlive_a_move_that_is_off),
        cmocka_unit_test(start_asks_again_about_a_child_that_came_back),
        cmocka_unit_test(start_is_answered_by_the_instance_that_goes_on),
        cmocka_unit_test(start_of_a_line_is_answered_by_an_update),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
