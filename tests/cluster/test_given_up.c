/* Nodes that have given a child up are left out for a day, but not when that costs more than a try.
 */
#include "tests/lib/fakecluster_quorum.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "engine/base/alloc.h"
#include "engine/cluster/fit.h"

enum { RETRY_MS = 60000 };

/* Three nodes, of which that many have given "p" up. */
static struct fake_cluster *create(const char *options, unsigned given_up)
{
    struct fake_cluster *c = fc_create_settled(3, options);
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "p", "max_restarts=0 retry=1m"), 1000), 0);
    for (unsigned i = 0; i < given_up; i++) {
        fc_run(c, 1000);
        fc_crash(c, (unsigned)fc_where(c, "p"), "p");
    }
    fc_run(c, 2 * RETRY_MS + 5000); /* and it has run for max_seconds */
    assert_true(fc_where(c, "p") >= 0);
    return c;
}

static int drain_its_node(struct fake_cluster *c)
{
    static const char *const names[] = {"n1", "n2", "n3"};
    return fc_wait(c, fc_drain(c, 0, names[fc_where(c, "p")], true), 20000);
}

/* It has recovered where it had failed as well, so the other nodes were not to blame. */
static void drain_works_after_an_outage_on_all_nodes(void **state)
{
    (void)state;
    struct fake_cluster *c = create("", 3);
    assert_int_equal(drain_its_node(c), 0);
    fc_destroy(c);
}

/* It has only ever run well here, and would probably crash on the others. */
static void drain_keeps_a_child_that_failed_only_elsewhere(void **state)
{
    (void)state;
    struct fake_cluster *c = create("", 2);
    int node = fc_where(c, "p");
    assert_true(drain_its_node(c) < 0);
    assert_int_equal(fc_where(c, "p"), node);
    fc_destroy(c);
}

/* Nothing else would tell why a child that was given up runs again. */
static void drain_says_why_a_failed_child_goes(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "p", "max_restarts=0"), 1000), 0);
    unsigned node = (unsigned)fc_where(c, "p");
    fc_crash(c, node, "p");
    fc_run(c, 100);
    assert_int_equal(fc_wait(c, fc_drain(c, 0, node ? "n2" : "n1", true), 20000), 0);
    const struct fake_record *record = fake_last(fc_hub(c, node), "child_stopped", "p");
    assert_true(record && strstr(record->text, "given up"));
    fc_destroy(c);
}

/* Without them the next crash of its node would lose the state. */
static void replicas_return_after_an_outage_on_all_nodes(void **state)
{
    (void)state;
    struct fake_cluster *c = create("redundancy=replica replica.model=active_passive", 3);
    assert_int_not_equal(fc_replicas(c, "p", false), 0);
    fc_destroy(c);
}

/* A try that has begun is no recovery: the child stays on the last node, and its pauses grow. */
static void replicated_child_that_keeps_crashing_does_not_circle(void **state)
{
    (void)state;
    struct fake_cluster *c =
        fc_create_settled(3, "redundancy=replica replica.model=active_passive");
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "p", "max_restarts=0 retry=1s"), 1000), 0);
    unsigned crashes = 0;
    for (unsigned ms = 0; ms < 60000; ms += 300) {
        fc_run(c, 300);
        if (fc_where(c, "p") < 0)
            continue;
        fc_crash(c, (unsigned)fc_where(c, "p"), "p");
        crashes++;
    }
    assert_in_range(crashes, 3, 10);
    fc_destroy(c);
}

/* Also a child that needs nothing which a node may lack is handed over, and keeps its state. */
static void node_ends_at_once_although_all_others_gave_up(void **state)
{
    (void)state;
    struct fake_cluster *c = create("", 2);
    assert_in_range(fc_end(c, (unsigned)fc_where(c, "p")), 0, 1000);
    fc_destroy(c);
}

/* No look shows that the node can fork again. */
static void child_returns_after_a_lack_of_processes(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(1, "");
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "p", "args=program"), 1000), 0);
    c->nodes[0]->starves = true;
    fc_crash(c, 0, "p");
    fc_run(c, 10 * RETRY_MS);
    assert_int_equal(fc_where(c, "p"), FC_NOWHERE);
    c->nodes[0]->starves = false;
    fc_run(c, RETRY_MS + 5000);
    assert_int_equal(fc_where(c, "p"), 0);
    fc_destroy(c);
}

/* Its try is handed on in vain. With the longest back-off it would never reach max_restarts. */
static void child_that_no_node_takes_in_a_try_is_given_up_again(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    enum ph_state listed;
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "p", "args=program retry=5m"), 1000), 0);
    unsigned node = (unsigned)fc_where(c, "p");
    c->nodes[0]->fails = c->nodes[1]->fails = "p";
    fc_crash(c, node, "p");
    fc_run(c, 2 * RETRY_MS);
    int at = fc_listed(c, 0, "p", &listed);
    assert_int_equal(listed, PH_STATE_FAILED);
    (void)fc_pin(c, 0, "p", at ? "n1" : "n2"); /* the other node is asked again */
    fc_run(c, 6 * RETRY_MS);
    (void)fc_listed(c, 0, "p", &listed);
    assert_int_equal(listed, PH_STATE_FAILED);
    fc_destroy(c);
}

/* n1 has given "p" up alone. Two nodes join, on which it cannot start either. */
static struct fake_cluster *create_failing(const char *spec)
{
    struct fake_cluster *c = fc_create_settled(1, "");
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "p", spec), 1000), 0);
    c->nodes[0]->fails = "p";
    fc_crash(c, 0, "p");
    fc_run(c, 10);
    fake_assert_state(fc_hub(c, 0), "p", PH_STATE_FAILED);
    for (unsigned node = 1; node < 3; node++) {
        fc_begin(c, node, "");
        c->nodes[node]->fails = "p";
    }
    return c;
}

/* Has n1 made that many starts by that time after it has given "p" up? */
static void assert_starts_at(struct fake_cluster *c, uint64_t ms, size_t starts)
{
    fc_run(c, fake_last(fc_hub(c, 0), "child_failed", "p")->now_ms + ms - c->now_ms);
    assert_int_equal(fake_count_records(fc_hub(c, 0), "child_failed"), 1);
    assert_int_equal(c->nodes[0]->starts, starts);
}

static void assert_pace(struct fake_cluster *c)
{
    size_t starts = c->nodes[0]->starts;
    fc_link_all(c);
    for (uint64_t ms = RETRY_MS; ms <= 7 * (uint64_t)RETRY_MS; ms = 2 * ms + RETRY_MS) {
        assert_starts_at(c, ms - 500, starts);
        assert_starts_at(c, ms + 500, ++starts);
    }
    assert_true(c->nodes[1]->starts > 2 && c->nodes[2]->starts > 2);
    fc_destroy(c);
}

/* Its tries come after D, 2D, 4D, and it is given up once, however often other nodes fail. */
static void starts_that_fail_elsewhere_keep_the_pace_of_retries(void **state)
{
    (void)state;
    assert_pace(create_failing("max_restarts=0 retry=1m"));
}

static void begin_slow_start_on_n2(struct fake_cluster *c)
{
    c->nodes[1]->fails = NULL;
    c->nodes[1]->slow = true;
    fc_link(c, 0, 1);
    fc_run_until_at(c, "p", 1);
}

/* n1 has given it up alone, and it would probably crash there again. */
static void only_node_to_give_up_stays_left_out(void **state)
{
    (void)state;
    struct fake_cluster *c = create_failing("max_restarts=0 retry=1h");
    c->nodes[0]->fails = c->nodes[1]->fails = NULL;
    fc_link(c, 0, 1);
    fc_run(c, 2 * (uint64_t)RETRY_MS);
    assert_int_equal(fc_where(c, "p"), 1);
    assert_true(drain_its_node(c) < 0);
    fc_destroy(c);
}

/* "p" crashes on n1 so many times, and is in its back-off or was given up. */
static void crash_on_n1(struct fake_cluster *c, unsigned times)
{
    for (unsigned i = 0; i < times; i++) {
        for (unsigned ms = 0; fake_state(fc_hub(c, 0), "p") != PH_STATE_RUNNING; ms += 10) {
            assert_true(ms < RETRY_MS);
            fc_run(c, 10);
        }
        fc_crash(c, 0, "p");
        fc_run(c, 1);
    }
}

static struct fake_cluster *create_on_n1(const char *spec)
{
    struct fake_cluster *c = fc_create_settled(2, "migrate.timeout=1m");
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "p", spec), 1000), 0);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "p", "n1"), 1000), 0);
    return c;
}

/* n1 has failed it last, so it never sees it `failed` on another node. */
static void last_node_to_give_up_takes_the_child_after_its_recovery(void **state)
{
    (void)state;
    struct fake_cluster *c = create_on_n1("max_restarts=0 retry=1h");
    c->nodes[1]->fails = "p";
    (void)fc_pin(c, 0, "p", "n2");
    fc_run(c, 500);
    crash_on_n1(c, 1);
    fake_assert_state(fc_hub(c, 0), "p", PH_STATE_FAILED);
    c->nodes[1]->fails = NULL;
    fc_run(c, 2 * (uint64_t)RETRY_MS);
    assert_int_equal(fc_where(c, "p"), 1);
    assert_int_equal(drain_its_node(c), 0);
    fc_destroy(c);
}

/* Otherwise each node that cannot start it would use up one of its restarts at once. */
static void failed_move_does_not_shorten_the_back_off(void **state)
{
    (void)state;
    struct fake_cluster *c = create_on_n1("backoff=5s backoff_max=5s");
    crash_on_n1(c, 2);
    size_t starts = c->nodes[0]->starts, elsewhere = c->nodes[1]->starts;
    c->nodes[1]->fails = "p";
    (void)fc_pin(c, 0, "p", "n2");
    fc_run(c, 4900);
    assert_true(c->nodes[1]->starts > elsewhere);
    assert_int_equal(c->nodes[0]->starts, starts);
    fc_run(c, 200);
    assert_int_equal(c->nodes[0]->starts, starts + 1);
    fc_destroy(c);
}

/* A state that has come back is loaded at once, so a later move finds it in the instance. */
static void state_outlasts_two_moves_in_a_back_off(void **state)
{
    (void)state;
    struct fake_cluster *c = create_on_n1("backoff=5s backoff_max=5s");
    struct ph_text kept = PH_TEXT_INIT;
    crash_on_n1(c, 2);
    ph_text_put(&kept, "kept");
    ph_super_keep_state(fake_child(fc_hub(c, 0), "p"), &kept);
    c->nodes[1]->fails = "p";
    (void)fc_pin(c, 0, "p", "n2");
    fc_run(c, 500);
    c->nodes[1]->fails = NULL;
    fc_run(c, 3000);
    assert_int_equal(fc_where(c, "p"), 1);
    assert_non_null(strstr(fc_state(c, "p"), "kept"));
    fc_destroy(c);
}

/* n1 hands "p" on, whose start on n2 fails after that time. */
static struct fake_cluster *hand_on_in_vain(uint64_t ms)
{
    struct fake_cluster *c = create_on_n1("retry=1h");
    c->nodes[1]->slow = true;
    crash_on_n1(c, 11);
    fc_run_until_at(c, "p", 1);
    fc_run(c, ms);
    c->nodes[0]->slow = true;
    fake_down(fc_hub(c, 1), "p", PH_EXIT_CODE, 1);
    fc_run(c, 100);
    fake_assert_state(fc_hub(c, 0), "p", PH_STATE_STARTING);
    return c;
}

/* Its first restarts must not be forgotten while it is away. */
static void child_is_given_up_after_a_slow_start_elsewhere(void **state)
{
    (void)state;
    struct fake_cluster *c = hand_on_in_vain(40000);
    fake_down(fc_hub(c, 0), "p", PH_EXIT_CODE, 1);
    fc_run(c, 100);
    fake_assert_state(fc_hub(c, 0), "p", PH_STATE_FAILED);
    fc_destroy(c);
}

/* Its start takes so long that some restarts are forgotten. It no longer waits for another node, so
 * nothing ends its back-off early. */
static void back_off_holds_after_a_hand_on_has_failed(void **state)
{
    (void)state;
    struct fake_cluster *c = hand_on_in_vain(100);
    fc_run(c, 45000);
    c->nodes[1]->fails = "p";
    assert_int_equal(fc_wait(c, fc_drain(c, 0, "n2", true), 20000), 0);
    fake_down(fc_hub(c, 0), "p", PH_EXIT_CODE, 1);
    fc_run(c, 1000);
    fake_assert_state(fc_hub(c, 0), "p", PH_STATE_BACKOFF);
    fc_destroy(c);
}

#define CONFIGURED "configured=yes args=program max_restarts=0 retry=1h"

static struct ph_op *configure(struct fake_cluster *c, unsigned node, const char *line)
{
    return fake_start_with(fc_hub(c, node), "p", line,
                           (struct ph_start_options){.if_exists = PH_IF_EXISTS_KEEP});
}

/* "p" is handed on, and the other node has yet to say whether it can run it. Returns its node. */
static unsigned begin_to_hand_on(struct fake_cluster *c)
{
    assert_int_equal(fc_wait(c, configure(c, 0, CONFIGURED), 1000), 0);
    unsigned node = (unsigned)fc_where(c, "p");
    c->pipes[1 - node][node].stream_ms = 300;
    fc_crash(c, node, "p");
    fc_run(c, 100);
    assert_int_equal(fake_count_records(fc_hub(c, node), "child_handed_on"), 1);
    fake_assert_state(fc_hub(c, node), "p", PH_STATE_BACKOFF);
    return node;
}

/* The pin leaves no node to wait for. */
static void migrate_ends_the_wait_for_another_node(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    unsigned node = begin_to_hand_on(c);
    (void)fc_pin(c, node, "p", node ? "n2" : "n1");
    fc_run(c, 1000);
    fake_assert_state(fc_hub(c, node), "p", PH_STATE_RUNNING);
    fc_destroy(c);
}

/* "p" has failed to start on n1. The check for the reason has not ended, nor has n2 answered. */
static struct fake_cluster *hand_on_amid_a_check(void)
{
    struct fake_cluster *c = create_on_n1("args=program");
    c->pipes[1][0].stream_ms = 300;
    c->nodes[0]->fails = "p";
    c->nodes[0]->hangs = true;
    (void)fake_restart(fc_hub(c, 0), "p");
    fc_run(c, 100);
    assert_int_equal(fake_count_records(fc_hub(c, 0), "child_handed_on"), 1);
    c->nodes[0]->fails = NULL;
    c->nodes[0]->hangs = false;
    return c;
}

static void end_check(struct fake_cluster *c)
{
    struct ph_event *looked = ph_event_create(PH_EVENT_LOOKED);
    looked->note.id = ph_copy_text("p", 1);
    looked->note.number = ph_entry_rare(ph_child_entry(fake_child(fc_hub(c, 0), "p")))->fit->look;
    fake_submit(fc_hub(c, 0), looked);
}

/* The check ends after a pin has outdated it. */
static void late_check_does_not_prolong_the_wait(void **state)
{
    (void)state;
    struct fake_cluster *c = hand_on_amid_a_check();
    (void)fc_pin_mode(c, 0, "p", "n1", PH_MOVE_COLD);
    fc_run(c, 10);
    end_check(c);
    fc_run(c, 1000);
    fake_assert_state(fc_hub(c, 0), "p", PH_STATE_RUNNING);
    fc_destroy(c);
}

/* Stop, check and start come in one step, so the child is not stopped. */
static void check_between_stop_and_start_does_not_prolong_the_wait(void **state)
{
    (void)state;
    struct fake_cluster *c = hand_on_amid_a_check();
    struct ph_hub *hub = &fc_hub(c, 0)->hub;
    struct ph_entry *entry = ph_child_entry(fake_child(fc_hub(c, 0), "p"));
    struct ph_spec *spec = ph_spec_get(ph_entry_spec_rcu(entry));
    uint64_t title = ph_entry_title(entry);
    ph_cluster_want(hub, entry, NULL, 0);
    end_check(c);
    ph_cluster_want(hub, entry, spec, title);
    ph_spec_put(spec);
    fc_run(c, 1000);
    assert_true(fc_where(c, "p") >= 0);
    fc_destroy(c);
}

/* After an edit the child belongs to its node again, but is not restarted for it. */
static void edit_ends_the_wait_for_another_node(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    unsigned node = begin_to_hand_on(c);
    (void)configure(c, node, CONFIGURED " tags=new");
    fc_run(c, 1000);
    fake_assert_state(fc_hub(c, node), "p", PH_STATE_RUNNING);
    fc_destroy(c);
}

/* The row of a start that has failed may outlast its answer, and is no rival. */
static void late_row_of_a_failed_start_keeps_the_pace_of_retries(void **state)
{
    (void)state;
    struct fake_cluster *c = create_failing("max_restarts=0 retry=1m");
    size_t starts = c->nodes[0]->starts;
    begin_slow_start_on_n2(c);
    fc_run(c, 500);
    c->nodes[1]->fails = "p";
    c->pipes[1][0].full = true;
    fake_down(fc_hub(c, 1), "p", PH_EXIT_CODE, 1);
    fc_run(c, 100);
    fake_assert_state(fc_hub(c, 0), "p", PH_STATE_FAILED);
    c->pipes[1][0].full = false;
    assert_starts_at(c, RETRY_MS - 500, starts);
    assert_starts_at(c, RETRY_MS + 500, starts + 1);
    fc_destroy(c);
}

/* A try that cannot be executed is handed on as `failed`, so it is not given up once more. */
static void try_that_is_handed_on_in_vain_stays_failed(void **state)
{
    (void)state;
    struct fake_cluster *c = create_failing("max_restarts=0 retry=1m");
    size_t starts = c->nodes[0]->starts;
    assert_int_equal(fc_wait(c, fc_moves(c, 0, PH_MOVES_PAUSE), 1000), 0);
    fc_link_all(c);
    assert_starts_at(c, RETRY_MS + 500, starts + 1);
    fake_assert_state(fc_hub(c, 0), "p", PH_STATE_FAILED);
    assert_int_equal(fc_wait(c, fc_moves(c, 0, PH_MOVES_RESUME), 1000), 0);
    assert_starts_at(c, 3 * RETRY_MS - 500, starts + 1);
    assert_true(c->nodes[1]->starts && c->nodes[2]->starts);
    assert_starts_at(c, 3 * RETRY_MS + 500, starts + 2);
    fc_destroy(c);
}

/* The one node that can run it gets it at once, with the state that it had. */
static void failed_child_reaches_the_only_node_that_can_run_it(void **state)
{
    (void)state;
    for (unsigned able = 1; able < 3; able++) {
        struct fake_cluster *c = create_failing("max_restarts=0 retry=1m");
        struct ph_text kept = PH_TEXT_INIT;
        ph_text_put(&kept, "kept");
        ph_super_keep_state(fake_child(fc_hub(c, 0), "p"), &kept);
        fc_link(c, 0, 3 - able);
        fc_run(c, 1000);
        assert_int_equal(c->nodes[3 - able]->starts, 1);
        assert_true(ph_super_keeps_state(fake_child(fc_hub(c, 0), "p")));
        c->nodes[able]->fails = NULL;
        fc_link_all(c);
        fc_run(c, 500);
        assert_string_equal(fc_state(c, "p"), able == 1 ? "kept n2" : "kept n3");
        fc_destroy(c);
    }
}

/* n1 is repaired while n2 is starting the child, which fails after a while. */
static void assert_runs_after_a_long_start_elsewhere(const char *spec)
{
    struct fake_cluster *c = create_failing(spec);
    begin_slow_start_on_n2(c);
    c->nodes[0]->fails = NULL;
    fc_run(c, 2500);
    fake_assert_state(fc_hub(c, 0), "p", PH_STATE_MOVING);
    fake_down(fc_hub(c, 1), "p", PH_EXIT_CODE, 1);
    fc_run(c, 100);
    fake_assert_state(fc_hub(c, 0), "p", PH_STATE_RUNNING);
    fc_destroy(c);
}

/* A try that falls due while the child is away begins when it is back. */
static void try_that_is_due_follows_a_failed_move(void **state)
{
    (void)state;
    assert_runs_after_a_long_start_elsewhere("max_restarts=0 retry=2s");
}

/* What it lacked has come while it was away, so it starts without `retry=`. */
static void repair_during_a_failed_move_starts_the_child(void **state)
{
    (void)state;
    assert_runs_after_a_long_start_elsewhere("args=program max_restarts=1 backoff=0");
}

/* A start is not lost because the child is away at that moment, whichever node is asked. */
static void start_during_a_failed_move_starts_the_child(void **state)
{
    (void)state;
    const char *spec = "max_restarts=0 retry=1h";
    for (unsigned asked = 0; asked < 3; asked++) {
        struct fake_cluster *c = create_failing(spec);
        begin_slow_start_on_n2(c);
        fc_link(c, 0, 2);
        fc_link(c, 1, 2);
        c->nodes[0]->fails = NULL;
        fc_run(c, 500);
        fake_assert_state(fc_hub(c, 0), "p", PH_STATE_MOVING);
        assert_int_equal(fc_wait(c, fake_start(fc_hub(c, asked), "p", spec), 1000), 0);
        fc_run(c, 100);
        fake_down(fc_hub(c, 1), "p", PH_EXIT_CODE, 1);
        fc_run(c, 100);
        fake_assert_state(fc_hub(c, 0), "p", PH_STATE_RUNNING);
        fc_destroy(c);
    }
}

/* Two nodes start a child that was given up. The request that comes late restarts nothing. */
static void late_start_leaves_the_new_instance_alone(void **state)
{
    (void)state;
    const char *spec = "max_restarts=0";
    struct fake_cluster *c = fc_create_settled(2, "");
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "p", spec), 1000), 0);
    unsigned node = (unsigned)fc_where(c, "p"), other = 1 - node;
    fc_crash(c, node, "p");
    fc_run(c, 1000);
    uint64_t starts = fc_starts(c);
    c->pipes[other][node].full = true;
    struct ph_op *late = fake_start(fc_hub(c, other), "p", spec);
    struct ph_op *first = fake_start(fc_hub(c, node), "p", spec);
    fc_run(c, 100);
    fake_assert_state(fc_hub(c, node), "p", PH_STATE_RUNNING);
    c->pipes[other][node].full = false;
    assert_int_equal(fc_wait(c, late, 1000), 0);
    assert_int_equal(fc_wait(c, first, 1000), 0);
    assert_int_equal(fc_starts(c), starts + 1);
    fc_destroy(c);
}

/* A check will find the repair, so it needs no `retry=` to stay failed on its return. */
static void child_that_lacks_its_program_stays_failed_on_its_return(void **state)
{
    (void)state;
    struct fake_cluster *c = create_failing("args=program max_restarts=1 backoff=0");
    size_t starts = c->nodes[0]->starts;
    begin_slow_start_on_n2(c);
    fc_run(c, 500);
    fake_down(fc_hub(c, 1), "p", PH_EXIT_CODE, 1);
    fc_run(c, 500);
    assert_int_equal(c->nodes[0]->starts, starts);
    fake_assert_state(fc_hub(c, 0), "p", PH_STATE_FAILED);
    fc_destroy(c);
}

/* No check sees its fault and no `retry=` tries it, so only the returns find the repair. */
static void child_without_retries_is_tried_on_its_return(void **state)
{
    (void)state;
    for (unsigned repaired = 0; repaired < 3; repaired++) {
        struct fake_cluster *c = fc_create_settled(3, "");
        assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "p", "max_restarts=1"), 1000), 0);
        for (unsigned node = 0; node < 3; node++)
            c->nodes[node]->fails = "p";
        fc_crash(c, (unsigned)fc_where(c, "p"), "p");
        fc_run(c, 12000);
        c->nodes[repaired]->fails = NULL;
        fc_run(c, RETRY_MS);
        fake_assert_state(fc_hub(c, repaired), "p", PH_STATE_RUNNING);
        fc_destroy(c);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(drain_works_after_an_outage_on_all_nodes),
        cmocka_unit_test(drain_keeps_a_child_that_failed_only_elsewhere),
        cmocka_unit_test(drain_says_why_a_failed_child_goes),
        cmocka_unit_test(replicas_return_after_an_outage_on_all_nodes),
        cmocka_unit_test(replicated_child_that_keeps_crashing_does_not_circle),
        cmocka_unit_test(node_ends_at_once_although_all_others_gave_up),
        cmocka_unit_test(child_returns_after_a_lack_of_processes),
        cmocka_unit_test(child_that_no_node_takes_in_a_try_is_given_up_again),
        cmocka_unit_test(starts_that_fail_elsewhere_keep_the_pace_of_retries),
        cmocka_unit_test(only_node_to_give_up_stays_left_out),
        cmocka_unit_test(last_node_to_give_up_takes_the_child_after_its_recovery),
        cmocka_unit_test(failed_move_does_not_shorten_the_back_off),
        cmocka_unit_test(state_outlasts_two_moves_in_a_back_off),
        cmocka_unit_test(child_is_given_up_after_a_slow_start_elsewhere),
        cmocka_unit_test(back_off_holds_after_a_hand_on_has_failed),
        cmocka_unit_test(migrate_ends_the_wait_for_another_node),
        cmocka_unit_test(late_check_does_not_prolong_the_wait),
        cmocka_unit_test(check_between_stop_and_start_does_not_prolong_the_wait),
        cmocka_unit_test(edit_ends_the_wait_for_another_node),
        cmocka_unit_test(late_row_of_a_failed_start_keeps_the_pace_of_retries),
        cmocka_unit_test(try_that_is_handed_on_in_vain_stays_failed),
        cmocka_unit_test(failed_child_reaches_the_only_node_that_can_run_it),
        cmocka_unit_test(try_that_is_due_follows_a_failed_move),
        cmocka_unit_test(repair_during_a_failed_move_starts_the_child),
        cmocka_unit_test(start_during_a_failed_move_starts_the_child),
        cmocka_unit_test(late_start_leaves_the_new_instance_alone),
        cmocka_unit_test(child_that_lacks_its_program_stays_failed_on_its_return),
        cmocka_unit_test(child_without_retries_is_tried_on_its_return),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
