/* A small request is done before an earlier, large one has come to the same child. */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/base.h"
#include "engine/base/op.h"
#include "engine/spec/spec.h"
#include "engine/spec/specs.h"

static const char all[] = "c-[1..500]", last[] = "c-500";

static int set_up(void **state)
{
    struct fake_cluster *c = *state = fc_create_settled(3, "");
    fc_start(c, 0, all);
    fc_settle(c);
    return 0;
}

static int tear_down(void **state)
{
    assert_null(fc_hub(*state, 0)->hub.jobs.notes);
    fc_destroy(*state);
    return 0;
}

/* These three ask for all children, and run no slice yet. */
static struct ph_op *submit(struct fake_cluster *c, enum ph_event_type verb, int at_a_time)
{
    struct ph_op *op;
    struct ph_event *event = fake_event(fc_hub(c, 0), verb, &op);
    event->target.ids = fake_ids(all);
    event->target.at_a_time = at_a_time;
    fake_submit(fc_hub(c, 0), event);
    return op;
}

static struct ph_op *submit_pin(struct fake_cluster *c, const char *to)
{
    struct ph_op *op;
    struct ph_event *event = fake_event(fc_hub(c, 0), PH_EVENT_PIN, &op);
    event->place.ids = fake_ids(all);
    snprintf(event->place.node, sizeof event->place.node, "%s", to);
    fake_submit(fc_hub(c, 0), event);
    return op;
}

static struct ph_op *submit_replace(struct fake_cluster *c, const char *spec)
{
    struct ph_op *op;
    struct ph_event *event = fake_event(fc_hub(c, 0), PH_EVENT_START, &op);
    event->start.ids = fake_ids(all);
    event->start.spec = fake_spec(spec);
    event->start.kind = fc_hub(c, 0)->hub.kind_of(event->start.spec);
    event->start.options.if_exists = PH_IF_EXISTS_REPLACE;
    fake_submit(fc_hub(c, 0), event);
    return op;
}

static struct ph_op *replace(struct fake_cluster *c, const char *ids, const char *spec,
                             bool rollback)
{
    return fake_start_with(
        fc_hub(c, 0), ids, spec,
        (struct ph_start_options){.if_exists = PH_IF_EXISTS_REPLACE, .rollback = rollback});
}

static const char *args_of(struct fake_cluster *c, const char *id)
{
    int node = fc_where(c, id);
    assert_in_range(node, 0, 2);
    const char *args = ph_child_spec_rcu(fake_child(fc_hub(c, (unsigned)node), id))->args;
    return args ? args : "";
}

static void assert_gave_way(struct fake_cluster *c, struct ph_op *earlier, struct ph_op *later,
                            const char *why)
{
    assert_int_equal(fc_wait(c, later, 5000), 0);
    assert_int_equal(fc_wait(c, earlier, 20000), PH_EPARTIAL);
    assert_int_equal(ph_op_result(earlier)->failed, 1);
    assert_string_equal(fc_failure(earlier), why);
    fc_settle(c);
}

/* A start that was answered holds. */
static void start_outlasts_an_earlier_stop(void **state)
{
    struct fake_cluster *c = *state;
    struct ph_op *stop = submit(c, PH_EVENT_STOP, 0);
    assert_gave_way(c, stop, replace(c, last, "args=2", false), "started again by another request");
    assert_string_equal(args_of(c, last), "2");
    assert_int_equal(fc_local(c, 0) + fc_local(c, 1) + fc_local(c, 2), 1);
}

/* A request that fails at once has no word. */
static void refused_start_holds_no_stop_back(void **state)
{
    struct fake_cluster *c = *state;
    struct ph_op *stop = submit(c, PH_EVENT_STOP, 0);
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), last, "args=2"), 5000), PH_EEXISTS);
    assert_int_equal(fc_wait(c, stop, 5000), 0);
    assert_int_equal(fc_where(c, last), FC_NOWHERE);
}

/* The restart does not bring the child back, and goes on with the others. */
static void stop_outlasts_a_rolling_restart(void **state)
{
    struct fake_cluster *c = *state;
    struct ph_op *restart = submit(c, PH_EVENT_RESTART, 1);
    assert_gave_way(c, restart, fake_stop(fc_hub(c, 0), "c-400"), "stopped by another request");
    assert_int_equal(fc_where(c, "c-400"), FC_NOWHERE);
    assert_int_equal(ph_op_result(restart)->changed, 499);
}

/* A stop that was answered holds. */
static void stop_outlasts_an_earlier_start(void **state)
{
    struct fake_cluster *c = *state;
    struct ph_op *start = submit_replace(c, "args=1");
    assert_gave_way(c, start, fake_stop(fc_hub(c, 0), last), "stopped by another request");
    assert_int_equal(fc_where(c, last), FC_NOWHERE);
}

/* Of two replacements the later one holds. */
static void later_spec_stays(void **state)
{
    struct fake_cluster *c = *state;
    struct ph_op *start = submit_replace(c, "args=1");
    assert_gave_way(c, start, replace(c, last, "args=2", false),
                    "another request changed its spec");
    assert_string_equal(args_of(c, last), "2");
    assert_string_equal(args_of(c, "c-499"), "1");
}

/* So it keeps no earlier replacement away. */
static void restart_names_no_spec(void **state)
{
    struct fake_cluster *c = *state;
    struct ph_op *start = submit_replace(c, "args=1");
    fake_restart(fc_hub(c, 0), last);
    assert_int_equal(fc_wait(c, start, 20000), 0);
    fc_settle(c);
    assert_string_equal(args_of(c, last), "1");
}

/* Of two moves the later one holds. If both name the same node, both succeed. */
static void later_pin_stays(void **state)
{
    struct fake_cluster *c = *state;
    struct ph_op *move = submit_pin(c, "n2");
    assert_gave_way(c, move, fc_pin(c, 0, last, "n3"),
                    "another request moved it, or called it off");
    assert_int_equal(fc_where(c, last), 2);
    move = submit_pin(c, "n1");
    assert_int_equal(fc_wait(c, fc_pin(c, 0, last, "n1"), 5000), 0);
    assert_int_equal(fc_wait(c, move, 5000), 0);
}

/* A stop removes a pin, so the child that begins after it gets none from an earlier request. */
static void stop_outlasts_an_earlier_pin(void **state)
{
    struct fake_cluster *c = *state;
    assert_int_equal(fc_wait(c, submit_pin(c, "n1"), 20000), 0);
    fc_hub(c, 0)->hub.slice_max = 2;
    c->pipes[0][1].stream_ms = 20; /* the moves take their time */
    struct ph_op *move = submit_pin(c, "n2");
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 0), last), 5000), 0);
    assert_gave_way(c, move, replace(c, last, "args=2", false), "stopped by another request");
    assert_int_equal(ph_entry_pin(ph_directory_find_rcu(c->nodes[0]->directory, last, 5)), 0);
}

/* A start that waits for its child says what has become of that. */
static void replacement_is_not_called_a_stop(void **state)
{
    struct fake_cluster *c = *state;
    assert_int_equal(fc_wait(c, fc_pin(c, 0, last, "n1"), 5000), 0);
    c->nodes[0]->slow = true;
    struct ph_op *first = replace(c, last, "args=1", false);
    assert_int_equal(fc_wait(c, first, 100), 1);
    replace(c, last, "args=2", false);
    assert_int_equal(fc_wait(c, first, 5000), PH_ESUPERSEDED);
    assert_string_equal(fc_failure(first), "another request changed its spec");
}

/* The node that is asked for a restart has yet to hear of the stop. */
static void stop_is_not_called_a_move(void **state)
{
    struct fake_cluster *c = *state;
    assert_int_equal(fc_wait(c, fc_pin(c, 0, last, "n2"), 5000), 0);
    fc_settle(c);
    c->pipes[1][0].stream_ms = c->pipes[2][0].stream_ms = 200;
    fake_stop(fc_hub(c, 1), last);
    struct ph_op *restart = fake_restart(fc_hub(c, 0), last);
    assert_true(fc_wait(c, restart, 5000) < 0);
    assert_non_null(strstr(fc_failure(restart), "stopped"));
}

/* Only the last of several later requests counts. */
static void start_after_a_stop_lets_the_restart_go_on(void **state)
{
    struct fake_cluster *c = *state;
    struct ph_op *restart = submit(c, PH_EVENT_RESTART, 1);
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 0), last), 5000), 0);
    fc_start(c, 0, last);
    assert_int_equal(fc_wait(c, restart, 20000), 0);
}

/* New children are stopped, and the others run as before, on whatever node. */
static void rollback_restores_replaced_children(void **state)
{
    struct fake_cluster *c = *state;
    for (unsigned node = 0; node < 3; node++)
        c->nodes[node]->fails = "bad";
    struct ph_op *start = replace(c, "c-[1..20] new bad", "args=2", true);
    assert_int_equal(fc_wait(c, start, 20000), PH_EPARTIAL);
    assert_true(ph_op_result(start)->rolled_back);
    fc_settle(c);
    assert_int_equal(fc_where(c, "new"), FC_NOWHERE);
    assert_string_equal(args_of(c, "c-1"), "");
    assert_string_equal(args_of(c, "c-20"), "");
    fc_assert_listed_everywhere(c, all);
}

/* The start that fails takes its time, since the link to its node is slow. */
static void rollback_leaves_later_requests_alone(void **state)
{
    struct fake_cluster *c = *state;
    for (unsigned node = 0; node < 3; node++)
        c->nodes[node]->fails = "bad";
    c->pipes[0][1].stream_ms = c->pipes[0][2].stream_ms = 200;
    struct ph_op *start = replace(c, "c-[1..20] bad", "args=2", true);
    fc_run(c, 10);
    fake_stop(fc_hub(c, 0), "c-1");
    replace(c, "c-2", "args=3", false);
    assert_true(fc_wait(c, start, 20000) < 0 && ph_op_result(start)->rolled_back);
    fc_settle(c);
    assert_int_equal(fc_where(c, "c-1"), FC_NOWHERE);
    assert_string_equal(args_of(c, "c-2"), "3");
    assert_string_equal(args_of(c, "c-3"), "");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

/* On n1: replaces a, b and c, which run on n2, and starts d there. The start of `hangs` on n3 is
 * not answered, so the request stays open. */
static struct ph_op *begin_open_start(struct fake_cluster *c)
{
    struct ph_spec *usual = fake_spec("on=n2 args=2 restart=transient"),
                   *hangs = fake_spec("on=n3");
    struct ph_spec *const specs[] = {usual, usual, usual, usual, hangs};
    struct ph_op *op;
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "a b c", "on=n2 args=1"), 5000), 0);
    fc_settle(c);
    c->nodes[2]->slow = true;
    struct ph_event *event = fake_event(fc_hub(c, 0), PH_EVENT_START, &op);
    event->start.ids = fake_ids("a b c d hangs");
    event->start.specs = ph_specs_create(specs, PH_COUNT_OF(specs));
    event->start.spec = usual;
    event->start.kind = fc_hub(c, 0)->hub.kind_of(usual);
    event->start.options =
        (struct ph_start_options){.if_exists = PH_IF_EXISTS_REPLACE, .rollback = true};
    fake_submit(fc_hub(c, 0), event);
    ph_spec_put(hangs);
    return op;
}

static void make_it_roll_back(struct fake_cluster *c, struct ph_op *start)
{
    assert_int_equal(fake_code(start), 1);
    fake_stop(fc_hub(c, 1), "hangs");
    assert_true(fc_wait(c, start, 60000) < 0 && ph_op_result(start)->rolled_back);
    fc_settle(c);
}

/* What another node has stopped or replaced stays so, whether the start has replaced or begun it.
 */
static void rollback_leaves_requests_of_other_nodes_alone(void **state)
{
    struct fake_cluster *c = *state;
    const struct ph_start_options options = {.if_exists = PH_IF_EXISTS_REPLACE};
    struct ph_op *start = begin_open_start(c);
    fc_run(c, 100);
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 1), "a"), 5000), 0);
    assert_int_equal(
        fc_wait(c, fake_start_with(fc_hub(c, 1), "b d", "on=n2 args=3", options), 5000), 0);
    make_it_roll_back(c, start);
    assert_int_equal(fc_where(c, "a"), FC_NOWHERE);
    assert_string_equal(args_of(c, "b"), "3");
    assert_string_equal(args_of(c, "c"), "1");
    assert_string_equal(args_of(c, "d"), "3");
}

/* As after a second deploy that has failed, and was rolled back first. */
static void rollback_restores_a_child_that_has_its_spec_again(void **state)
{
    struct fake_cluster *c = *state;
    const struct ph_start_options options = {.if_exists = PH_IF_EXISTS_REPLACE};
    const char *const specs[] = {"on=n2 args=3", "on=n2 args=2 restart=transient"};
    struct ph_op *start = begin_open_start(c);
    fc_run(c, 100);
    for (size_t i = 0; i < PH_COUNT_OF(specs); i++)
        assert_int_equal(fc_wait(c, fake_start_with(fc_hub(c, 1), "b", specs[i], options), 5000),
                         0);
    make_it_roll_back(c, start);
    assert_string_equal(args_of(c, "b"), "1");
}

/* The same start again on the same node, also for a child that has ended, replaces nothing. */
static void rollback_outlasts_a_repetition(void **state)
{
    struct fake_cluster *c = *state;
    struct ph_op *start = begin_open_start(c);
    fc_run(c, 100);
    fc_exit(c, 1, "b", 0);
    fc_run(c, 100);
    assert_int_equal(fc_wait(c, replace(c, "a b d", "on=n2 args=2 restart=transient", true), 5000),
                     0);
    make_it_roll_back(c, start);
    assert_string_equal(args_of(c, "a"), "1");
    assert_string_equal(args_of(c, "b"), "1");
    assert_int_equal(fc_where(c, "d"), FC_NOWHERE);
}

/* Somebody starts the replacement again, and it ends again. That is no stop. */
static void rollback_restores_a_child_that_was_tried_again(void **state)
{
    struct fake_cluster *c = *state;
    struct ph_op *start = begin_open_start(c);
    fc_run(c, 100);
    fc_exit(c, 1, "b", 0);
    fc_run(c, 100);
    assert_int_equal(fc_wait(c, fake_restart(fc_hub(c, 1), "b"), 5000), 0);
    fc_run(c, 100);
    fc_exit(c, 1, "b", 0);
    fc_run(c, 100);
    make_it_roll_back(c, start);
    assert_string_equal(args_of(c, "b"), "1");
}

/* A stop stays apart from the end of a child, also when neither has a tombstone any more. */
static void late_rollback_restores_what_has_ended_but_not_what_was_stopped(void **state)
{
    struct fake_cluster *c = *state;
    struct ph_op *start = begin_open_start(c);
    fc_run(c, 100);
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 1), "a"), 5000), 0);
    fc_exit(c, 1, "b", 0);
    fc_run(c, 100);
    assert_int_equal(fc_where(c, "b"), FC_NOWHERE);
    fc_run(c, 120000);
    assert_null(ph_directory_find_rcu(c->nodes[0]->directory, "a", 1));
    make_it_roll_back(c, start);
    assert_int_equal(fc_where(c, "a"), FC_NOWHERE);
    assert_string_equal(args_of(c, "b"), "1");
}

/* A stop that follows an intent at once does not get the clock that stands for an end. */
static void stop_is_never_taken_for_an_end(void **state)
{
    struct fake_cluster *c = *state;
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "p", "on=n2"), 5000), 0);
    fc_settle(c);
    replace(c, "p", "on=n2 args=2", false); /* no instance begins here, which would use a clock */
    const struct ph_entry *entry = ph_directory_find_rcu(c->nodes[0]->directory, "p", 1);
    uint64_t intent = entry->clock;
    fake_stop(fc_hub(c, 0), "p");
    assert_null(ph_entry_spec_rcu(entry));
    assert_true(entry->clock > intent + 1);
    fc_settle(c);
}

/* The second start asks for the spec that still runs, while the child is being saved. Its move is
 * put off, so no new instance tells the asker that it may ask again. */
static void start_is_answered_after_a_move_that_is_put_off(void **state)
{
    struct fake_cluster *c = *state;
    assert_int_equal(fc_wait(c, replace(c, last, "args=1", false), 5000), 0);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, last, "n1"), 5000), 0);
    fc_settle(c);
    struct ph_child *child = fake_child(fc_hub(c, 0), last);
    const struct ph_start_options options = {.if_exists = PH_IF_EXISTS_REPLACE};
    c->nodes[0]->busy = true;
    c->pipes[0][2].stream_ms = 100; /* n3 still sees it running */
    fc_pin(c, 0, last, "n2");
    fc_run(c, 10);
    assert_int_equal(ph_child_state(child), PH_STATE_MOVING);
    fake_start_with(fc_hub(c, 2), last, "args=2", options);
    struct ph_op *start = fake_start_with(fc_hub(c, 2), last, "args=1", options);
    fc_run(c, 200);
    c->nodes[0]->defers = true;
    assert_int_equal(ph_child_kind(child)->order(child, &(struct ph_order){.type = PH_ORDER_SAVE}),
                     0);
    assert_int_equal(fc_wait(c, start, 500), 0);
    assert_string_equal(args_of(c, last), "1");
}

/* The new rules send the child to another node, which replaces it before it is up there. That ends
 * the move, but what the first request has asked for never ran. */
static void replacement_that_is_replaced_on_its_way_fails(void **state)
{
    (void)state;
    const struct ph_start_options replace = {.if_exists = PH_IF_EXISTS_REPLACE};
    struct fake_cluster *c = fc_create_settled(2, "");
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "p", "on=n1"), 1000), 0);
    fc_settle(c);
    c->nodes[1]->slow = true;
    struct ph_op *first = fake_start_with(fc_hub(c, 0), "p", "on=n2", replace);
    assert_int_equal(fc_wait(c, first, 100), 1);
    struct ph_op *second = fake_start_with(fc_hub(c, 1), "p", "on=n1 args=new", replace);
    assert_int_equal(fc_wait(c, first, 5000), PH_ESUPERSEDED);
    assert_int_equal(fc_wait(c, second, 5000), 0);
    fc_destroy(c);
}

/* A restart waits for a child that comes up on no node. The child is stopped amid a move, whose end
 * is no success of the restart. */
static void restart_of_a_child_that_is_stopped_on_its_way_fails(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "");
    fc_start(c, 0, "p");
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "p", "n1"), 1000), 0);
    c->nodes[0]->slow = c->nodes[1]->slow = true;
    struct ph_op *restart = fake_restart(fc_hub(c, 0), "p");
    assert_int_equal(fc_wait(c, restart, 100), 1);
    uint64_t starts = c->nodes[1]->starts;
    (void)fc_pin(c, 0, "p", "n2");
    for (unsigned i = 0; i < 1000 && c->nodes[1]->starts == starts; i++)
        fc_run(c, 100);
    assert_int_equal(c->nodes[1]->starts, starts + 1);
    assert_int_equal(fake_code(restart), 1);
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 2), "p"), 20000), 0);
    assert_int_equal(fc_wait(c, restart, 5000), PH_ESUPERSEDED);
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(start_outlasts_an_earlier_stop),
        TEST(refused_start_holds_no_stop_back),
        TEST(stop_outlasts_a_rolling_restart),
        TEST(stop_outlasts_an_earlier_start),
        TEST(later_spec_stays),
        TEST(restart_names_no_spec),
        TEST(later_pin_stays),
        TEST(stop_outlasts_an_earlier_pin),
        TEST(replacement_is_not_called_a_stop),
        TEST(stop_is_not_called_a_move),
        TEST(start_after_a_stop_lets_the_restart_go_on),
        TEST(rollback_restores_replaced_children),
        TEST(rollback_leaves_later_requests_alone),
        TEST(rollback_leaves_requests_of_other_nodes_alone),
        TEST(rollback_outlasts_a_repetition),
        TEST(rollback_restores_a_child_that_was_tried_again),
        TEST(rollback_restores_a_child_that_has_its_spec_again),
        TEST(late_rollback_restores_what_has_ended_but_not_what_was_stopped),
        TEST(stop_is_never_taken_for_an_end),
        TEST(start_is_answered_after_a_move_that_is_put_off),
        cmocka_unit_test(replacement_that_is_replaced_on_its_way_fails),
        cmocka_unit_test(restart_of_a_child_that_is_stopped_on_its_way_fails),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
