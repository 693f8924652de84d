/* An edit of a line that restarts nothing costs the child no state, whatever happens afterwards. */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define LINE(words) "configured=yes " words

static void apply(struct fake_cluster *c, unsigned node, const char *line)
{
    const struct ph_start_options options = {.if_exists = PH_IF_EXISTS_KEEP};
    assert_int_equal(fc_wait(c, fake_start_with(fc_hub(c, node), "y", line, options), 5000), 0);
    fc_run(c, 100);
}

static struct fake_cluster *create(const char *options)
{
    struct fake_cluster *c = fc_create_settled(2, options);
    apply(c, 0, LINE("args=1"));
    fc_settle(c);
    assert_int_equal(fc_where(c, "y"), 0); /* by its id */
    return c;
}

static void split_and_heal(struct fake_cluster *c)
{
    fc_split(c, 1);
    fc_run(c, 10000);
    assert_int_equal(fc_where(c, "y"), FC_DOUBLED);
    fc_heal(c);
    fc_settle(c);
}

static void assert_born_on_first(struct fake_cluster *c)
{
    assert_memory_equal(fc_state(c, "y"), "born n1", strlen("born n1"));
    assert_null(strstr(fc_state(c, "y") + 1, "born"));
}

/* The instance of a takeover is empty, and must not count as the one that follows the edit. */
static void elder_wins_after_an_edit(void **state)
{
    (void)state;
    struct fake_cluster *c = create("");
    uint64_t starts = fc_starts(c);
    apply(c, 1, LINE("args=1 tags=new"));
    assert_int_equal(fc_starts(c), starts);
    split_and_heal(c);
    assert_born_on_first(c);
    fc_destroy(c);
}

/* The second node hears of a replacement only by a later edit, and must not date it by that. */
static void elder_wins_against_a_node_that_missed_a_replacement(void **state)
{
    (void)state;
    struct fake_cluster *c = create("");
    fc_split(c, 1);
    fc_run(c, 10000);
    apply(c, 0, LINE("args=2"));
    apply(c, 0, LINE("args=2 tags=new"));
    fc_heal(c);
    fc_settle(c);
    assert_born_on_first(c);
    split_and_heal(c);
    assert_born_on_first(c);
    fc_destroy(c);
}

/* The instance that was cut off has crashed since the stop, and still is the stale one. */
static void start_of_an_edited_child_is_no_edit(void **state)
{
    (void)state;
    struct fake_cluster *c = create("");
    struct ph_op *op;
    apply(c, 1, LINE("args=1 tags=new"));
    fc_split(c, 1);
    fc_run(c, 10000);
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 1), "y"), 5000), 0);
    fc_run(c, 1000);
    fc_crash(c, 0, "y");
    fc_run(c, 1000);
    struct ph_event *again = fake_event(fc_hub(c, 1), PH_EVENT_START, &op);
    again->start.ids = fake_ids("y");
    fake_submit(fc_hub(c, 1), again);
    assert_int_equal(fc_wait(c, op, 5000), 0);
    fc_heal(c);
    fc_settle(c);
    assert_memory_equal(fc_state(c, "y"), "born n2", strlen("born n2"));
    fc_destroy(c);
}

/* The source resumes from the state of the move after edits, but not after a replacement. */
static void retained_state_outlasts_only_edits(void **state)
{
    (void)state;
    for (unsigned replaced = 0; replaced < 2; replaced++) {
        struct fake_cluster *c = create("hot.retention=1m");
        assert_int_equal(fc_wait(c, fc_pin_mode(c, 0, "y", "n2", PH_MOVE_HOT), 5000), 0);
        apply(c, 1, LINE("args=1 tags=a"));
        fc_kill(c, 1, true);
        apply(c, 0, replaced ? LINE("args=2") : LINE("args=1 tags=b"));
        fc_settle(c);
        assert_int_equal(fake_count_records(fc_hub(c, 0), "child_restored"), !replaced);
        fc_destroy(c);
    }
}

/* Its pin makes a job wait on the source for its node, so the state has to wait with it. */
static void retained_state_follows_a_pinned_job(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "hot.retention=1m");
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "y", "restart=transient"), 2000), 0);
    assert_int_equal(fc_wait(c, fc_pin_mode(c, 0, "y", "n2", PH_MOVE_HOT), 5000), 0);
    fc_kill(c, 1, true);
    fc_begin(c, 1, "hot.retention=1m");
    fc_link_all(c);
    fc_settle(c);
    assert_int_equal(fc_where(c, "y"), 1);
    assert_born_on_first(c);
    fc_destroy(c);
}

/* The primary cannot save any more, so the replica has only the state from before the edit. */
static void streamed_state_outlasts_an_edit(void **state)
{
    (void)state;
    struct fake_cluster *c =
        create("redundancy=replica replica.model=active_passive replica.stream=1s");
    fc_run(c, 2000);
    c->nodes[0]->save_fails = "too large";
    apply(c, 1, LINE("args=1 tags=new"));
    fc_run(c, 2000);
    fc_kill(c, 0, false);
    fc_settle(c);
    assert_born_on_first(c);
    fc_destroy(c);
}

/* A command has started the child, and then the same words became a line. */
static void line_adopts_an_equal_child(void **state)
{
    (void)state;
    for (unsigned node = 0; node < 2; node++) {
        struct fake_cluster *c = fc_create_settled(
            2, "redundancy=replica replica.model=active_passive replica.stream=1s");
        assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "y", "args=1"), 2000), 0);
        fc_run(c, 2000);
        uint64_t starts = fc_starts(c);
        c->nodes[0]->save_fails = "too large";
        apply(c, node, LINE("args=1"));
        apply(c, 1 - node, LINE("args=1"));
        for (unsigned at = 0; at < 2; at++) /* the primary and its replica */
            assert_true(ph_child_spec_rcu(fake_child(fc_hub(c, at), "y"))->configured);
        assert_int_equal(fake_count_records(fc_hub(c, 1 - node), "child_updated"), 0);
        assert_int_equal(fc_starts(c), starts);
        fc_run(c, 2000);
        fc_kill(c, 0, false);
        fc_settle(c);
        assert_born_on_first(c);
        fc_destroy(c);
    }
}

/* The words of the line change nothing, so they must not overrule what happened elsewhere. */
static void adoption_undoes_no_stop_beyond_a_partition(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "y", "args=1"), 2000), 0);
    fc_settle(c);
    fc_split(c, 1);
    fc_run(c, 10000);
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 0), "y"), 2000), 0);
    fc_run(c, 100);
    apply(c, 1, LINE("args=1"));
    fc_heal(c);
    fc_settle(c);
    assert_int_equal(fc_where(c, "y"), FC_NOWHERE);
    fc_destroy(c);
}

/* The node of the line has not heard of its end yet. */
static void job_that_ends_as_its_line_comes_runs_once(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "y", "restart=temporary"), 2000), 0);
    fc_settle(c);
    c->pipes[0][1].stream_ms = 300;
    fc_exit(c, 0, "y", 0);
    apply(c, 1, LINE("restart=temporary"));
    fc_run(c, 2000);
    assert_int_equal(fc_starts(c), 1);
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(elder_wins_after_an_edit),
        cmocka_unit_test(elder_wins_against_a_node_that_missed_a_replacement),
        cmocka_unit_test(start_of_an_edited_child_is_no_edit),
        cmocka_unit_test(retained_state_outlasts_only_edits),
        cmocka_unit_test(retained_state_follows_a_pinned_job),
        cmocka_unit_test(streamed_state_outlasts_an_edit),
        cmocka_unit_test(line_adopts_an_equal_child),
        cmocka_unit_test(adoption_undoes_no_stop_beyond_a_partition),
        cmocka_unit_test(job_that_ends_as_its_line_comes_runs_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
