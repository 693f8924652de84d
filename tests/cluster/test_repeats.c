/* Jobs that run again and again (`every=`), on several nodes and over restarts. */
#include "tests/lib/fakecluster_many.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/base.h"
#include "engine/base/op.h"

enum { MINUTE = 60000, HOUR = 60 * MINUTE };

static int tear_down(void **state)
{
    fc_destroy(*state);
    return 0;
}

static int set_up(void **state)
{
    *state = fc_create_settled(3, "");
    return 0;
}

static int set_up_disk(void **state)
{
    struct fake_cluster *c = fc_create(0, "");
    c->keeps = true;
    fc_begin(c, 0, "");
    fc_settle(c);
    *state = c;
    return 0;
}

/* Starts `job`, whose first run begins at once. Returns its node. */
static int start_job(struct fake_cluster *c, unsigned asked)
{
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, asked), "job", "every=1h"), 2000), 0);
    return fc_where(c, "job");
}

/* Its run ends, and all nodes show that it waits. */
static void end_run(struct fake_cluster *c)
{
    int node = fc_where(c, "job");
    assert_true(node >= 0);
    fc_crash(c, (unsigned)node, "job");
    fc_run(c, 1000);
    assert_int_equal(fc_where(c, "job"), FC_NOWHERE);
    for (unsigned at = 0; at < FC_NODES; at++) {
        enum ph_state state = PH_STATES;
        if (c->nodes[at] && fc_listed(c, at, "job", &state) != node)
            fail_msg("n%u does not list it at n%d", at + 1, node + 1);
        assert_true(!c->nodes[at] || state == PH_STATE_BACKOFF);
    }
}

static void assert_waits_until(struct fake_cluster *c, uint64_t ms)
{
    fc_run(c, ms - c->now_ms - 1000);
    assert_int_equal(fc_where(c, "job"), FC_NOWHERE);
    fc_run(c, 2000);
    assert_true(fc_where(c, "job") >= 0);
    assert_int_equal(c->doubled, 0);
}

/* The node that takes it over has joined after its run, and has never seen it running. */
static void takeover_of_a_waiting_job_is_counted(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(1, "");
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "job", "every=1h"), 2000), 0);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "job", "n1"), 2000), 0);
    end_run(c);
    fc_begin(c, 1, "");
    fc_link_all(c);
    fc_settle(c);
    const struct ph_start_options replace = {.if_exists = PH_IF_EXISTS_REPLACE};
    struct ph_op *op = fake_start_with(fc_hub(c, 0), "job", "every=1h args=2", replace);
    assert_int_equal(fc_wait(c, op, 2000), 0);
    fc_run(c, 100);
    fc_kill(c, 0, false);
    fc_run(c, MINUTE);
    assert_int_equal(fake_count_records(fc_hub(c, 1), "child_taken_over"), 1);
    assert_int_equal(fc_hub(c, 1)->hub.cluster->takeovers, 1);
    fc_destroy(c);
}

/* The placements of a lost node stay, also of children that are stopped afterwards. */
static void start_after_a_stop_is_no_takeover(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[1..30]");
    fc_settle(c);
    fc_kill(c, 2, false);
    fc_run(c, MINUTE);
    uint64_t taken = fc_hub(c, 1)->hub.cluster->takeovers;
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 0), "a-[1..30]"), 2000), 0);
    fc_start(c, 0, "a-[1..30]");
    assert_int_equal(fc_hub(c, 1)->hub.cluster->takeovers, taken);
    assert_int_equal(fake_count_records(fc_hub(c, 1), "child_taken_over"), taken);
}

/* It has no instance to stop, but is removed like the others. */
static void waiting_job_that_is_fenced_has_its_event(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "partition=majority");
    unsigned node = (unsigned)start_job(c, 0);
    end_run(c);
    fc_split(c, 1U << node);
    fc_run(c, MINUTE);
    assert_int_equal(fake_count_records(fc_hub(c, node), "child_stopped"), 1);
    fc_destroy(c);
}

/* When the node of a waiting job dies or is left, the next one runs it at the same time. */
static void next_node_keeps_the_time(void **state)
{
    struct fake_cluster *c = *state;
    uint64_t begun_ms = c->now_ms;
    int node = start_job(c, 1);
    end_run(c);
    fc_run(c, 20 * MINUTE);
    fc_kill(c, (unsigned)node, false);
    assert_waits_until(c, begun_ms + HOUR);
    end_run(c);
    fc_begin(c, (unsigned)node, "");
    fc_link_all(c);
    fc_settle(c);
    assert_waits_until(c, begun_ms + 2 * HOUR);
    assert_int_equal(fc_where(c, "job"), node);
}

/* Stops the node of the waiting job from shortly before its next time until a minute after. */
static unsigned suspend_over_next_run(struct fake_cluster *c)
{
    uint64_t begun_ms = c->now_ms;
    unsigned node = (unsigned)start_job(c, 0);
    end_run(c);
    fc_run(c, begun_ms + HOUR - MINUTE - c->now_ms);
    c->nodes[node]->paused_ms = c->now_ms + 2 * MINUTE;
    fc_run(c, MINUTE + 1000);
    return node;
}

/* A node that wakes does not repeat the run that another one has made meanwhile. */
static void suspended_node_repeats_no_run(void **state)
{
    struct fake_cluster *c = *state;
    uint64_t begun_ms = c->now_ms;
    suspend_over_next_run(c);
    assert_int_equal(fc_starts(c), 2);
    fc_exit(c, (unsigned)fc_where(c, "job"), "job", 0);
    fc_run(c, 2 * MINUTE);
    assert_int_equal(fc_starts(c), 2);
    assert_waits_until(c, begun_ms + 2 * HOUR);
}

/* Nor does it start a second instance beside a run that is still under way there. */
static void suspended_node_doubles_no_run(void **state)
{
    struct fake_cluster *c = *state;
    unsigned node = suspend_over_next_run(c);
    for (unsigned other = 0; other < 3; other++)
        c->pipes[node][other].late_ms = 50; /* so it hears of the run before it may give way */
    fc_run(c, 2 * MINUTE);
    assert_int_equal(c->doubled, 0);
    assert_true(fc_where(c, "job") >= 0);
}

/* If the others have died meanwhile, it runs the job as soon as they count as dead. */
static void suspended_node_runs_the_job_when_it_is_alone(void **state)
{
    struct fake_cluster *c = *state;
    unsigned node = suspend_over_next_run(c);
    fc_kill(c, (node + 1) % 3, true);
    fc_kill(c, (node + 2) % 3, true);
    fc_run(c, MINUTE + fc_hub(c, node)->hub.cluster->dead_after_ms);
    assert_int_equal(fc_where(c, "job"), node);
}

/* After a stall that was too short for a takeover, a run does not wait for a silent member. */
static void short_stall_holds_no_run(void **state)
{
    struct fake_cluster *c = *state;
    uint64_t due_ms = c->now_ms + HOUR;
    unsigned node = (unsigned)start_job(c, 0);
    struct ph_cluster *cluster = fc_hub(c, node)->hub.cluster;
    end_run(c);
    fc_run(c, due_ms - 2 * cluster->dead_after_ms + 500 - c->now_ms);
    c->nodes[node]->paused_ms = cluster->reviewed_ms + 2 * cluster->heartbeat_ms + 10;
    fc_run(c, due_ms - cluster->dead_after_ms + 1000 - c->now_ms);
    assert_true(cluster->awake_ms > 0);
    c->nodes[(node + 1) % 3]->paused_ms = due_ms + MINUTE;
    fc_run(c, due_ms + 200 - c->now_ms);
    assert_int_equal(fc_starts(c), 2);
}

/* A run that ends with its node is not lost. */
static void run_that_was_cut_off_begins_again(void **state)
{
    struct fake_cluster *c = *state;
    int node = start_job(c, 0);
    fc_run(c, 10 * MINUTE);
    fc_kill(c, (unsigned)node, false);
    fc_run(c, 5000);
    assert_true(fc_where(c, "job") >= 0);
}

/* The run waits for another child, and its node is drained meanwhile. */
static void requested_run_outlasts_a_move(void **state)
{
    struct fake_cluster *c = *state;
    struct fake_hub *first = fc_hub(c, 0);
    assert_int_equal(fc_wait(c, fake_start(first, "job", "every=1h after=db"), 2000), 0);
    int node = fc_where(c, "job");
    char name[16];
    snprintf(name, sizeof name, "n%d", node + 1);
    end_run(c);
    assert_int_equal(fc_wait(c, fake_start(first, "db", "max_restarts=0"), 2000), 0);
    fc_crash(c, (unsigned)fc_where(c, "db"), "db");
    fc_run(c, 1000);
    assert_int_equal(fc_wait(c, fake_restart(first, "job"), 2000), 0);
    assert_int_equal(fc_wait(c, fc_drain(c, 0, name, true), 5000), 0);
    assert_int_equal(fc_where(c, "job"), FC_NOWHERE);
    assert_int_equal(fc_wait(c, fake_stop(first, "db"), 2000), 0);
    fc_run(c, 2000);
    assert_true(fc_where(c, "job") >= 0 && fc_where(c, "job") != node);
}

/* `migrate` of a waiting job is answered, and changes no time. */
static void waiting_job_can_be_moved(void **state)
{
    struct fake_cluster *c = *state;
    uint64_t begun_ms = c->now_ms;
    int node = start_job(c, 0), to = (node + 1) % 3;
    char name[8];
    snprintf(name, sizeof name, "n%d", to + 1);
    end_run(c);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "job", name), 5000), 0);
    assert_waits_until(c, begun_ms + HOUR);
    assert_int_equal(fc_where(c, "job"), to);
}

/* Another program for a waiting job is answered at once on every node, and changes no time. */
static void waiting_job_can_be_replaced(void **state)
{
    struct fake_cluster *c = *state;
    const struct ph_start_options replace = {.if_exists = PH_IF_EXISTS_REPLACE};
    const char *const specs[] = {"every=1h args=1", "every=1h args=2", "every=1h args=3"};
    start_job(c, 0);
    end_run(c);
    for (unsigned node = 0; node < 3; node++)
        assert_int_equal(
            fc_wait(c, fake_start_with(fc_hub(c, node), "job", specs[node], replace), 100), 0);
    fc_settle(c);
    assert_int_equal(fc_starts(c), 1);
}

/* Its starter is the node of the hash. A run that began there would begin again after its move. */
static void pinned_job_that_is_due_begins_on_its_node(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create(0, "");
    c->keeps = true;
    for (unsigned node = 0; node < 2; node++)
        fc_add(c, node);
    fc_settle(c);
    unsigned pinned = 1 - (unsigned)start_job(c, 0);
    end_run(c);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "job", pinned ? "n2" : "n1"), 5000), 0);
    fc_run(c, 1000);
    for (unsigned node = 0; node < 2; node++)
        fc_kill(c, node, true);
    fc_run(c, 2 * HOUR);
    for (unsigned node = 0; node < 2; node++)
        fc_begin(c, node, "");
    fc_link_all(c);
    fc_run(c, MINUTE);
    assert_int_equal(c->nodes[pinned]->starts, 1);
    assert_int_equal(c->nodes[1 - pinned]->starts, 0);
    fc_destroy(c);
}

/* The edit does not reach it while it moves, and is no replacement that has yet to run. */
static void job_that_is_edited_during_its_move_runs_once(void **state)
{
    struct fake_cluster *c = *state;
    const struct ph_start_options keep = {.if_exists = PH_IF_EXISTS_KEEP};
    const char *line = "configured=yes restart=temporary",
               *edited = "configured=yes restart=temporary tags=new";
    assert_int_equal(fc_wait(c, fake_start_with(fc_hub(c, 0), "job", line, keep), 2000), 0);
    unsigned node = (unsigned)fc_where(c, "job"), next = (node + 1) % 3;
    c->nodes[node]->busy = true;
    (void)fc_pin(c, node, "job", (const char *[]){"n1", "n2", "n3"}[next]);
    fc_run(c, 100);
    assert_int_equal(fc_wait(c, fake_start_with(fc_hub(c, node), "job", edited, keep), 2000), 0);
    fake_assert_state(fc_hub(c, node), "job", PH_STATE_MOVING);
    c->nodes[node]->busy = false;
    fc_exit(c, node, "job", 0);
    ph_container_of(c->nodes[node]->posts_last, struct fc_post, next)->event->child.exit->unasked =
        true;
    fc_run(c, MINUTE);
    assert_int_equal(fc_starts(c), 1);
}

/* The run has ended when the order to save it arrives. The next node must not repeat it. */
static void run_that_ends_as_its_move_begins_counts(void **state)
{
    struct fake_cluster *c = *state;
    unsigned node = (unsigned)start_job(c, 0), next = (node + 1) % 3;
    c->nodes[node]->busy = true;
    struct ph_op *pin = fc_pin(c, node, "job", (const char *[]){"n1", "n2", "n3"}[next]);
    fc_run(c, 100);
    fake_assert_state(fc_hub(c, node), "job", PH_STATE_MOVING);
    c->nodes[node]->busy = false;
    fc_exit(c, node, "job", 0);
    ph_container_of(c->nodes[node]->posts_last, struct fc_post, next)->event->child.exit->unasked =
        true;
    assert_int_equal(fc_wait(c, pin, 5000), 0);
    fc_run(c, MINUTE);
    assert_int_equal(fc_starts(c), 1);
}

/* The same when the order to stop arrives, because the node ends; also for a job that runs once. It
 * runs again if the order has ended it, if it has failed, or if a restart was asked for. */
static void run_that_ends_as_its_node_does_counts(void **state)
{
    enum { SUCCEEDED, OBEYED, FAILED, RESTARTED, CASES };
    static const char *const specs[] = {"every=1h", "restart=temporary"};
    (void)state;
    for (size_t i = 0; i < CASES * PH_COUNT_OF(specs); i++) {
        size_t how = i % CASES;
        struct fake_cluster *c = fc_create(0, "");
        c->keeps = true;
        fc_begin(c, 0, "");
        fc_settle(c);
        assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "job", specs[i / CASES]), 1000), 0);
        c->nodes[0]->lingers = true;
        if (how == RESTARTED)
            (void)fake_restart(fc_hub(c, 0), "job");
        fc_run(c, 10);
        struct ph_op *end = fake_shutdown(fc_hub(c, 0));
        fc_run(c, 100);
        fc_exit(c, 0, "job", how == FAILED);
        ph_container_of(c->nodes[0]->posts_last, struct fc_post, next)->event->child.exit->unasked =
            how != OBEYED;
        assert_int_equal(fc_wait(c, end, 1000), 0);
        fc_kill(c, 0, true);
        fc_begin(c, 0, "");
        fc_run(c, MINUTE);
        assert_int_equal(c->nodes[0]->starts, how != SUCCEEDED);
        fc_destroy(c);
    }
}

/* The target refuses it, since it is drained at that moment. */
static void waiting_job_keeps_its_time_after_a_failed_move(void **state)
{
    struct fake_cluster *c = *state;
    uint64_t begun_ms = c->now_ms;
    int node = start_job(c, 0), to = (node + 1) % 3;
    char name[8];
    snprintf(name, sizeof name, "n%d", to + 1);
    end_run(c);
    fc_pin(c, (unsigned)node, "job", name);
    fc_drain(c, (unsigned)to, name, true);
    fc_run(c, 1000);
    assert_int_equal(fake_count_records(fc_hub(c, (unsigned)node), "move_aborted"), 1);
    assert_waits_until(c, begun_ms + HOUR);
    assert_int_equal(fc_where(c, "job"), node);
}

/* No node had its program at the first run. */
static void job_keeps_its_time_when_its_program_is_back(void **state)
{
    struct fake_cluster *c = *state;
    uint64_t begun_ms = c->now_ms;
    c->nodes[0]->fails_all = true;
    fake_start(fc_hub(c, 0), "job", "args=program every=1h retry=1m");
    fc_run(c, 10000);
    fake_assert_state(fc_hub(c, 0), "job", PH_STATE_BACKOFF);
    c->nodes[0]->fails_all = false;
    assert_waits_until(c, begun_ms + HOUR);
    assert_int_equal(fake_count_records(fc_hub(c, 0), "child_fit"), 1);
}

/* What was missed while no node lived is made up for once; nothing else runs early. */
static void missed_run_is_made_up_for_once(void **state)
{
    struct fake_cluster *c = *state;
    uint64_t begun_ms = c->now_ms;
    (void)start_job(c, 0);
    end_run(c);
    fc_kill(c, 0, true);
    fc_run(c, 10 * MINUTE);
    fc_begin(c, 0, "");
    assert_waits_until(c, begun_ms + HOUR);
    end_run(c);
    fc_kill(c, 0, true);
    fc_run(c, 5 * HOUR);
    fc_begin(c, 0, "");
    fc_run(c, 1000);
    end_run(c);
    assert_waits_until(c, begun_ms + 7 * HOUR);
}

/* An edit may come before any node has the job, as when a node starts with a changed file. Its new
 * times that have passed were not missed, but a run that was due is made up for. */
static void edit_before_the_job_is_back_counts_from_then(void **state)
{
    static const char *const formerly[] = {"configured=yes every=@yearly",
                                           "configured=yes every=@hourly"};
    (void)state;
    for (unsigned turn = 0; turn < 4; turn++) {
        const struct ph_start_options options = {.if_exists = turn < 2 ? PH_IF_EXISTS_KEEP
                                                                       : PH_IF_EXISTS_REPLACE};
        bool due = turn % 2;
        struct fake_cluster *c;
        set_up_disk((void **)&c);
        assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "job", formerly[due]), 2000), 0);
        fc_settle(c);
        fc_kill(c, 0, true);
        fc_run(c, 25 * HOUR);
        fc_begin(c, 0, "");
        struct ph_event *outdated = ph_event_create(PH_EVENT_OUTDATED);
        outdated->start.ids = fake_ids("job");
        fc_post_event(&fc_hub(c, 0)->hub, outdated);
        fc_run(c, 100);
        assert_null(fake_child(fc_hub(c, 0), "job"));
        fake_start_with(fc_hub(c, 0), "job",
                        turn < 2 ? "configured=yes every=@daily" : "every=@daily", options);
        fc_run(c, 10000);
        assert_int_equal(fc_where(c, "job"), due ? 0 : FC_NOWHERE);
        fc_destroy(c);
    }
}

/* Both sides of a partition run it. The one that was restarted wins, but has ended its run: the
 * state of the other one does not wait an hour for an instance to merge it. */
static void waiting_job_holds_up_no_merge(void **state)
{
    struct fake_cluster *c = *state;
    c->merges = true;
    unsigned node = (unsigned)start_job(c, 0), other = (node + 1) % 3;
    fc_settle(c);
    fc_split(c, 1u << node);
    fc_run(c, 10000);
    fc_send(c, other, "job", "work");
    assert_int_equal(fc_wait(c, fake_restart(fc_hub(c, node), "job"), 2000), 0);
    fc_crash(c, node, "job");
    fc_run(c, 1000);
    fc_heal(c);
    fc_settle(c);
    size_t conflicts = 0;
    for (unsigned at = 0; at < 3; at++)
        conflicts += fc_hub(c, at)->hub.cluster->merges.conflicts.count;
    assert_int_equal(conflicts, 1);
    assert_int_equal(fc_where(c, "job"), FC_NOWHERE);
}

static const struct ph_entry *entry_at(struct fake_cluster *c, unsigned node)
{
    return ph_directory_find_rcu(c->nodes[node]->directory, "job", 3);
}

/* A job that is stopped leaves nothing behind, and begins anew. */
static void stopped_job_is_forgotten_everywhere(void **state)
{
    struct fake_cluster *c = *state;
    (void)start_job(c, 0);
    end_run(c);
    uint64_t hash = ph_directory_hash(c->nodes[0]->directory);
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 2), "job"), 5000), 0);
    fc_run(c, 2 * HOUR);
    assert_int_equal(fc_where(c, "job"), FC_NOWHERE);
    assert_int_not_equal(ph_directory_hash(c->nodes[0]->directory), hash);
    assert_int_equal(ph_directory_hash(c->nodes[0]->directory), 0);
    (void)start_job(c, 1);
    assert_true(fc_where(c, "job") >= 0);
}

/* A node of the first version does not know `every=`. It runs the job once, not all the time, and
 * the others go on with it later. */
static void first_version_does_not_run_it_all_the_time(void **state)
{
    struct fake_cluster *c = *state;
    int node = start_job(c, 0);
    end_run(c);
    fc_kill(c, (unsigned)node, false);
    fc_run(c, 5000);
    c->protocols[node] = 1;
    fc_begin(c, (unsigned)node, "");
    fc_link_all(c);
    fc_run(c, 10000);
    const struct ph_spec *there = ph_entry_spec_rcu(entry_at(c, (unsigned)node));
    assert_null(there->every);
    assert_int_equal(there->max_restarts, 0);
    fc_run(c, 10000);
    assert_true(c->nodes[node]->starts <= 1);
    fc_kill(c, (unsigned)node, false);
    fc_run(c, 5000);
    for (unsigned other = 0; other < 3; other++)
        if (c->nodes[other])
            assert_string_equal(ph_entry_spec_rcu(entry_at(c, other))->every, "1h");
}

#define REPEATS_TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

/* A side that has missed the stop runs the job once more. A later job of that id is a new one. */
static void run_after_a_missed_stop_delays_no_new_job(void **state)
{
    struct fake_cluster *c = *state;
    unsigned node = (unsigned)start_job(c, 0), other = (node + 1) % 3;
    end_run(c);
    fc_split(c, 1u << node);
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, other), "job"), MINUTE), 0);
    fc_run(c, HOUR);
    fc_crash(c, node, "job");
    fc_heal(c);
    fc_settle(c);
    assert_true(start_job(c, other) >= 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(takeover_of_a_waiting_job_is_counted),
        cmocka_unit_test(waiting_job_that_is_fenced_has_its_event),
        REPEATS_TEST(start_after_a_stop_is_no_takeover),
        REPEATS_TEST(next_node_keeps_the_time),
        REPEATS_TEST(suspended_node_repeats_no_run),
        REPEATS_TEST(suspended_node_doubles_no_run),
        REPEATS_TEST(suspended_node_runs_the_job_when_it_is_alone),
        REPEATS_TEST(short_stall_holds_no_run),
        REPEATS_TEST(run_that_was_cut_off_begins_again),
        REPEATS_TEST(requested_run_outlasts_a_move),
        REPEATS_TEST(waiting_job_can_be_moved),
        REPEATS_TEST(waiting_job_can_be_replaced),
        cmocka_unit_test(pinned_job_that_is_due_begins_on_its_node),
        REPEATS_TEST(job_that_is_edited_during_its_move_runs_once),
        REPEATS_TEST(run_that_ends_as_its_move_begins_counts),
        cmocka_unit_test(run_that_ends_as_its_node_does_counts),
        REPEATS_TEST(waiting_job_keeps_its_time_after_a_failed_move),
        cmocka_unit_test_setup_teardown(job_keeps_its_time_when_its_program_is_back, set_up_disk,
                                        tear_down),
        cmocka_unit_test_setup_teardown(missed_run_is_made_up_for_once, set_up_disk, tear_down),
        cmocka_unit_test(edit_before_the_job_is_back_counts_from_then),
        REPEATS_TEST(waiting_job_holds_up_no_merge),
        REPEATS_TEST(stopped_job_is_forgotten_everywhere),
        REPEATS_TEST(run_after_a_missed_stop_delays_no_new_job),
        REPEATS_TEST(first_version_does_not_run_it_all_the_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
