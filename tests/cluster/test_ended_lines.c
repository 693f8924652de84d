/* Lines of a configuration whose children were stopped or have ended, on all nodes of a hub. */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/op.h"
#include "engine/spec/spec.h"

enum { NODES = 3, TOMBSTONE_MS = 70000 };

/* The child runs on the first node. */
#define LINE(words) "configured=yes on=n1 " words

static int set_up(void **state)
{
    struct fake_cluster *c = fc_create(0, "");
    c->keeps = true;
    c->expects = 1;
    for (unsigned node = 0; node < NODES; node++)
        fc_begin(c, node, "");
    fc_link_all(c);
    fc_settle(c);
    *state = c;
    return 0;
}

static int tear_down(void **state)
{
    fc_destroy(*state);
    return 0;
}

static uint64_t hash_of(const char *line)
{
    struct ph_spec *spec = fake_spec(line);
    uint64_t hash = ph_spec_hash(spec);
    ph_spec_put(spec);
    return hash;
}

/* The node applies the line of x. */
static void apply(struct fake_cluster *c, unsigned node, const char *line, uint64_t applied)
{
    const struct ph_start_options options = {.if_exists = PH_IF_EXISTS_KEEP, .applied = applied};
    assert_int_equal(fc_wait(c, fake_start_with(fc_hub(c, node), "x", line, options), 5000), 0);
    fc_settle(c);
}

/* `start x` or `forget x`. */
static void request(struct fake_cluster *c, unsigned node, enum ph_event_type type)
{
    struct ph_op *op;
    struct ph_event *event = fake_event(fc_hub(c, node), type, &op);
    *(type == PH_EVENT_START ? &event->start.ids : &event->target.ids) = fake_ids("x");
    fake_submit(fc_hub(c, node), event);
    assert_int_equal(fc_wait(c, op, 5000), 0);
    fc_settle(c);
}

/* A `start` by command, with the argument `number`. */
static void command(struct fake_cluster *c, unsigned node, unsigned number,
                    enum ph_if_exists if_exists)
{
    char spec[64];
    snprintf(spec, sizeof spec, "on=n1 args=%u", number);
    const struct ph_start_options options = {.if_exists = if_exists};
    assert_int_equal(fc_wait(c, fake_start_with(fc_hub(c, node), "x", spec, options), 5000), 0);
    fc_settle(c);
}

static void stop_child(struct fake_cluster *c)
{
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 1), "x"), 5000), 0);
    fc_settle(c);
}

static void outlive_tombstone(struct fake_cluster *c)
{
    fc_run(c, TOMBSTONE_MS);
    for (unsigned node = 0; node < NODES; node++)
        assert_false(ph_cluster_was_stopped(&fc_hub(c, node)->hub, "x", 1));
}

static void restart_node(struct fake_cluster *c, unsigned node)
{
    fc_kill(c, node, false);
    fc_begin(c, node, "");
    fc_link_all(c);
    fc_settle(c);
}

static const char *running_args(struct fake_cluster *c)
{
    assert_int_equal(fc_where(c, "x"), 0);
    return ph_child_spec_rcu(fake_child(fc_hub(c, 0), "x"))->args;
}

/* Neither a reload nor a restart starts it, on no node, with or without a disk. `start ID` does. */
static void stop_outlives_its_tombstone(void **state)
{
    struct fake_cluster *c = *state;
    apply(c, 0, LINE("args=1"), 0);
    stop_child(c);
    outlive_tombstone(c);
    apply(c, 1, LINE("args=1"), hash_of(LINE("args=1")));
    for (unsigned node = 0; node < NODES; node++) {
        c->keeps = node != 2;
        restart_node(c, node);
        apply(c, node, LINE("args=1"), c->keeps ? hash_of(LINE("args=1")) : 0);
        assert_int_equal(fc_where(c, "x"), FC_NOWHERE);
    }
    request(c, 2, PH_EVENT_START);
    assert_string_equal(running_args(c), "1");
}

/* Only the first node remembers the job. Once it has a schedule, a stop holds against edits. */
static void ended_job_starts_when_it_gains_a_schedule(void **state)
{
    struct fake_cluster *c = *state;
    apply(c, 1, LINE("restart=temporary"), 0);
    fc_exit(c, 0, "x", 0);
    outlive_tombstone(c);
    apply(c, 1, LINE("every=1h"), hash_of(LINE("restart=temporary")));
    assert_int_equal(fc_where(c, "x"), 0);
    stop_child(c);
    outlive_tombstone(c);
    apply(c, 2, LINE("every=2h"), hash_of(LINE("every=1h")));
    assert_int_equal(fc_where(c, "x"), FC_NOWHERE);
}

/* The spec of a command stands for the line that it has replaced. */
static void replaced_child_stays_stopped(void **state)
{
    struct fake_cluster *c = *state;
    const struct ph_start_options replace = {.if_exists = PH_IF_EXISTS_REPLACE};
    apply(c, 0, LINE("args=1"), 0);
    assert_int_equal(
        fc_wait(c, fake_start_with(fc_hub(c, 2), "x", "on=n1 args=hot", replace), 5000), 0);
    stop_child(c);
    outlive_tombstone(c);
    apply(c, 2, LINE("args=1"), hash_of(LINE("args=1")));
    assert_int_equal(fc_where(c, "x"), FC_NOWHERE);
    assert_null(ph_past_find(&fc_hub(c, 2)->hub, "x", 1)); /* `start x` asks the first node */
    apply(c, 2, LINE("args=2"), hash_of(LINE("args=1")));
    assert_string_equal(running_args(c), "2");
}

/* However many commands have replaced the child, its line is old for a node without a disk. */
static void replacements_never_push_out_the_line(void **state)
{
    struct fake_cluster *c = *state;
    apply(c, 0, LINE("args=0"), 0);
    apply(c, 0, LINE("args=1"), hash_of(LINE("args=0")));
    for (unsigned number = 2; number <= 20; number++)
        command(c, 1, number, PH_IF_EXISTS_REPLACE);
    apply(c, 2, LINE("args=1"), 0);
    assert_string_equal(running_args(c), "20");
    stop_child(c);
    apply(c, 2, LINE("args=1"), 0);
    assert_int_equal(fc_where(c, "x"), FC_NOWHERE);
}

/* After a command, only a node with the last line goes back, and only to an earlier line. */
static void edit_goes_back_behind_a_command(void **state)
{
    struct fake_cluster *c = *state;
    apply(c, 0, LINE("args=1"), 0);
    apply(c, 0, LINE("args=2"), hash_of(LINE("args=1")));
    command(c, 1, 3, PH_IF_EXISTS_REPLACE);
    command(c, 1, 4, PH_IF_EXISTS_REPLACE);
    apply(c, 2, LINE("args=2"), hash_of(LINE("args=1")));
    apply(c, 2, LINE("args=3"), hash_of(LINE("args=2")));
    assert_string_equal(running_args(c), "4");
    apply(c, 0, LINE("args=1"), hash_of(LINE("args=2")));
    assert_string_equal(running_args(c), "1");
}

/* The line is old after a stop and a plain start, also if that node has never known the line. */
static void start_after_a_stop_outdates_the_line(void **state)
{
    struct fake_cluster *c = *state;
    apply(c, 0, LINE("args=1 tags=a"), 0);
    for (unsigned number = 2; number <= 12; number++) {
        stop_child(c);
        command(c, 1, number, PH_IF_EXISTS_SAME);
        apply(c, 2, LINE("args=1 tags=a"), 0);
    }
    assert_string_equal(running_args(c), "12");
    const struct ph_start_options force = {.if_exists = PH_IF_EXISTS_KEEP, .force = true};
    struct ph_op *forced = fake_start_with(fc_hub(c, 2), "x", LINE("args=1 tags=a"), force);
    assert_int_equal(fc_wait(c, forced, 5000), 0);
    assert_string_equal(running_args(c), "1");
}

/* What was tried by hand changes nothing for the line: other tags start nothing, an edit does. */
static void start_after_a_stop_does_not_stand_for_the_line(void **state)
{
    struct fake_cluster *c = *state;
    apply(c, 0, LINE("args=1"), 0);
    stop_child(c);
    command(c, 0, 2, PH_IF_EXISTS_SAME);
    stop_child(c);
    apply(c, 0, LINE("args=1 tags=a"), hash_of(LINE("args=1")));
    assert_int_equal(fc_where(c, "x"), FC_NOWHERE);
    command(c, 0, 3, PH_IF_EXISTS_SAME);
    apply(c, 0, LINE("args=2"), hash_of(LINE("args=1 tags=a")));
    assert_string_equal(running_args(c), "2");
}

/* Each edit starts the stopped child. No earlier line does, but for a node that goes back to it. */
static void edits_between_stops_outdate_all_earlier_lines(void **state)
{
    struct fake_cluster *c = *state;
    const char *const lines[] = {LINE("args=1 tags=a"), LINE("args=2 tags=a"), LINE("args=3")};
    for (unsigned i = 0; i < 3; i++) {
        apply(c, 1, lines[i], i ? hash_of(lines[i - 1]) : 0);
        stop_child(c);
    }
    apply(c, 2, lines[0], 0);
    apply(c, 2, lines[1], hash_of(lines[0]));
    assert_int_equal(fc_where(c, "x"), FC_NOWHERE);
    for (unsigned i = 0; i < 3; i++) {
        apply(c, 1, lines[i % 2 * 2], hash_of(lines[2 - i % 2 * 2]));
        assert_string_equal(running_args(c), i % 2 ? "3" : "1");
        stop_child(c);
    }
}

/* `start ID` on a node that remembers only the bare line does not lose the lines before it. */
static void start_by_id_keeps_the_replaced_lines(void **state)
{
    struct fake_cluster *c = *state;
    apply(c, 0, LINE("args=1"), 0);
    apply(c, 0, LINE("args=2"), hash_of(LINE("args=1")));
    stop_child(c);
    apply(c, 1, LINE("args=2"), hash_of(LINE("args=2")));
    request(c, 1, PH_EVENT_START);
    stop_child(c);
    apply(c, 2, LINE("args=1"), 0);
    assert_int_equal(fc_where(c, "x"), FC_NOWHERE);
}

/* A node with an old file starts the child by its id, and the present line still applies. */
static void start_by_id_outdates_no_later_line(void **state)
{
    struct fake_cluster *c = *state;
    apply(c, 0, LINE("args=1"), 0);
    apply(c, 0, LINE("args=1 tags=a"), hash_of(LINE("args=1")));
    stop_child(c);
    apply(c, 1, LINE("args=1"), 0);
    request(c, 1, PH_EVENT_START);
    apply(c, 2, LINE("args=1 tags=a"), 0);
    assert_int_equal(ph_child_spec_rcu(fake_child(fc_hub(c, 0), "x"))->tag_count, 1);
}

/* A start that is rolled back leaves the line as it was, so other tags start nothing. */
static void rolled_back_start_does_not_stand_for_the_line(void **state)
{
    struct fake_cluster *c = *state;
    const struct ph_start_options rollback = {.rollback = true};
    apply(c, 0, LINE("args=1"), 0);
    stop_child(c);
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 1), "y", "args=1"), 5000), 0);
    struct ph_op *op = fake_start_with(fc_hub(c, 1), "x y", "on=n1 args=2", rollback);
    assert_true(fc_wait(c, op, 5000) < 0 && op->result.rolled_back);
    fc_settle(c);
    apply(c, 2, LINE("args=1 tags=a"), hash_of(LINE("args=1")));
    assert_int_equal(fc_where(c, "x"), FC_NOWHERE);
}

/* Two nodes read the line at once, and only one is told how the job has ended. */
static void job_of_two_reloads_refuses_neither(void **state)
{
    struct fake_cluster *c = *state;
    const struct ph_start_options keep = {.if_exists = PH_IF_EXISTS_KEEP};
    struct ph_op *lines[2];
    c->nodes[0]->slow = true;
    for (unsigned i = 0; i < 2; i++)
        lines[i] = fake_start_with(fc_hub(c, i + 1), "x", LINE("restart=temporary"), keep);
    fc_run(c, 100);
    fc_exit(c, 0, "x", 3);
    for (unsigned i = 0; i < 2; i++)
        assert_int_not_equal(fc_wait(c, lines[i], 5000), 1);
    assert_int_equal(lines[0]->result.same + lines[1]->result.same, 1);
}

/* A job runs once for each version of its line, however late the other nodes get it. */
static void job_runs_once_for_each_line(void **state)
{
    struct fake_cluster *c = *state;
    const char *const lines[] = {LINE("restart=temporary args=1"),
                                 LINE("restart=temporary args=2")};
    for (unsigned i = 0; i < 2; i++) {
        uint64_t applied = i ? hash_of(lines[0]) : 0;
        apply(c, 1, lines[i], applied);
        fc_exit(c, 0, "x", 0);
        outlive_tombstone(c);
        apply(c, 0, lines[i], applied);
        apply(c, 2, lines[i], applied);
        assert_int_equal(fc_starts(c), i + 1);
    }
}

/* Other tags start nothing, and hold when the child is started. Another program starts it. */
static void only_an_edit_of_what_runs_starts_it(void **state)
{
    struct fake_cluster *c = *state;
    apply(c, 0, LINE("args=1"), 0);
    stop_child(c);
    apply(c, 1, LINE("args=1 tags=a"), hash_of(LINE("args=1")));
    assert_int_equal(fc_where(c, "x"), FC_NOWHERE);
    request(c, 1, PH_EVENT_START);
    assert_int_equal(ph_child_spec_rcu(fake_child(fc_hub(c, 0), "x"))->tag_count, 1);
    stop_child(c);
    apply(c, 2, LINE("args=2"), 0);
    assert_string_equal(running_args(c), "2");
}

/* A line that was replaced is old news, unless the node goes back to it from the present one. */
static void old_file_starts_nothing(void **state)
{
    struct fake_cluster *c = *state;
    apply(c, 0, LINE("args=1"), 0);
    apply(c, 0, LINE("args=2"), hash_of(LINE("args=1")));
    apply(c, 0, LINE("args=3"), hash_of(LINE("args=2")));
    stop_child(c);
    apply(c, 1, LINE("args=1"), 0);
    apply(c, 1, LINE("args=2"), hash_of(LINE("args=1")));
    assert_int_equal(fc_where(c, "x"), FC_NOWHERE);
    apply(c, 2, LINE("args=2"), hash_of(LINE("args=3")));
    assert_string_equal(running_args(c), "2");
}

/* What a node remembers of an earlier line must not come back by `start ID`. */
static void newer_line_ends_the_memory_of_others(void **state)
{
    struct fake_cluster *c = *state;
    apply(c, 0, LINE("args=1"), 0);
    stop_child(c);
    for (unsigned node = 1; node < NODES; node++)
        apply(c, node, LINE("args=1"), 0);
    apply(c, 1, LINE("args=2"), hash_of(LINE("args=1")));
    for (unsigned node = 1; node < NODES; node++)
        assert_null(ph_past_find(&fc_hub(c, node)->hub, "x", 1));
}

/* Nothing stays, neither in the directory nor on the node where the child ran. */
static void dropped_line_leaves_nothing(void **state)
{
    struct fake_cluster *c = *state;
    uint64_t entries = ph_directory_entries(c->nodes[2]->directory);
    apply(c, 0, LINE("args=1"), 0);
    apply(c, 0, LINE("args=2 tags=a"), hash_of(LINE("args=1")));
    stop_child(c);
    request(c, 1, PH_EVENT_FORGET);
    outlive_tombstone(c);
    assert_int_equal(ph_directory_entries(c->nodes[2]->directory), entries);
    assert_null(ph_past_find(&fc_hub(c, 0)->hub, "x", 1));
    apply(c, 0, LINE("args=2"), 0);
    assert_string_equal(running_args(c), "2");
}

/* A node that began alone with the hub's file runs x, too, and then drops that line. */
static void line_dropped_before_a_first_join_spares_the_hub(void **state)
{
    enum { NEW = NODES };
    struct fake_cluster *c = *state;
    struct ph_op *op;
    apply(c, 0, "configured=yes", 0);
    int owner = fc_where(c, "x");
    c->expects = 0;
    fc_begin(c, NEW, "");
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, NEW), "x", "configured=yes"), 5000), 0);
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, NEW), "x"), 5000), 0);
    struct ph_event *forget = fake_event(fc_hub(c, NEW), PH_EVENT_FORGET, &op);
    forget->target.ids = fake_ids("x");
    fake_submit(fc_hub(c, NEW), forget);
    assert_int_equal(fc_wait(c, op, 5000), 0);
    assert_int_equal(fc_wait(c, fc_moves(c, 0, PH_MOVES_PAUSE), 5000), 0);
    uint64_t starts = fc_starts(c);
    fc_link_all(c);
    fc_run(c, 5000);
    assert_int_equal(fc_where(c, "x"), owner);
    assert_int_equal(fc_starts(c), starts);
    fc_assert_listed_everywhere(c, "x");
}

/* Only the node where it ran has its spec, so the others say how to get it. */
static void start_elsewhere_points_to_the_file(void **state)
{
    struct fake_cluster *c = *state;
    struct ph_op *op;
    apply(c, 0, LINE("args=1"), 0);
    stop_child(c);
    fc_kill(c, 0, false);
    fc_settle(c);
    struct ph_event *start = fake_event(fc_hub(c, 2), PH_EVENT_START, &op);
    start->start.ids = fake_ids("x");
    fake_submit(fc_hub(c, 2), start);
    assert_int_equal(fc_wait(c, op, 5000), PH_ENOTFOUND);
    assert_non_null(strstr(fc_failure(op), "`reload`"));
}

#define LINES_TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        LINES_TEST(stop_outlives_its_tombstone),
        LINES_TEST(job_runs_once_for_each_line),
        LINES_TEST(ended_job_starts_when_it_gains_a_schedule),
        LINES_TEST(replaced_child_stays_stopped),
        LINES_TEST(replacements_never_push_out_the_line),
        LINES_TEST(edit_goes_back_behind_a_command),
        LINES_TEST(start_after_a_stop_outdates_the_line),
        LINES_TEST(start_after_a_stop_does_not_stand_for_the_line),
        LINES_TEST(edits_between_stops_outdate_all_earlier_lines),
        LINES_TEST(start_by_id_keeps_the_replaced_lines),
        LINES_TEST(start_by_id_outdates_no_later_line),
        LINES_TEST(rolled_back_start_does_not_stand_for_the_line),
        LINES_TEST(job_of_two_reloads_refuses_neither),
        LINES_TEST(only_an_edit_of_what_runs_starts_it),
        LINES_TEST(old_file_starts_nothing),
        LINES_TEST(newer_line_ends_the_memory_of_others),
        LINES_TEST(dropped_line_leaves_nothing),
        LINES_TEST(line_dropped_before_a_first_join_spares_the_hub),
        LINES_TEST(start_elsewhere_points_to_the_file),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
