/* Children that depend on children of other nodes (`after=`). */
#include "tests/lib/fakecluster_ids.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/op.h"
#include "engine/base/prng.h"
#include "engine/cluster/failed_jobs.h"
#include "engine/spec/specs.h"

static int set_up(void **state)
{
    *state = fc_create_settled(3, "");
    return 0;
}

static int tear_down(void **state)
{
    fc_destroy(*state);
    return 0;
}

static enum ph_state state_at(const struct fake_cluster *c, unsigned node, const char *id)
{
    enum ph_state state = PH_STATES;
    (void)fc_listed(c, node, id, &state);
    return state;
}

/* `app` on n2 depends on `db` on n1, which starts slowly. Each node answers the request at once. */
static void begin_both(struct fake_cluster *c, unsigned asked, char db[16], char app[16])
{
    char spec[40];
    snprintf(spec, sizeof spec, "after=%s", id_at(c, 0, "db", db));
    id_at(c, 1, "app", app);
    c->nodes[0]->slow = true;
    fake_start(fc_hub(c, 0), db, "");
    fc_run(c, 1000);
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, asked), app, spec), 2000), 0);
    fc_run(c, 5000);
    for (unsigned node = 0; node < 3; node++)
        assert_int_equal(state_at(c, node, app), PH_STATE_BACKOFF);
    assert_int_equal(fc_where(c, app), FC_NOWHERE);
}

/* When `db` runs on its node, `app` starts on the other one. */
static void needed_child_may_run_on_another_node(void **state)
{
    (void)state;
    for (unsigned asked = 0; asked < 3; asked++) {
        struct fake_cluster *c = fc_create_settled(3, "");
        char db[16], app[16];
        begin_both(c, asked, db, app);
        c->nodes[0]->slow = false;
        fake_up(fc_hub(c, 0), db);
        fc_run(c, 1000);
        assert_int_equal(fc_where(c, app), 1);
        fc_settle(c);
        assert_int_equal(c->doubled, 0);
        fc_destroy(c);
    }
}

/* A start request is answered in the same way while the cluster changes. */
static void start_during_a_change_is_answered(void **state)
{
    (void)state;
    for (unsigned ms = 0; ms < 1000; ms += 50) {
        struct fake_cluster *c = fc_create_settled(3, "");
        char db[16], app[16], spec[40];
        snprintf(spec, sizeof spec, "after=%s", id_at(c, 0, "db", db));
        id_at(c, 1, "app", app);
        c->nodes[0]->slow = true;
        fake_start(fc_hub(c, 0), db, "");
        fc_run(c, 1000);
        fc_kill(c, 2, false);
        fc_run(c, ms);
        assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 1), app, spec), 20000), 0);
        assert_int_equal(fc_where(c, app), FC_NOWHERE);
        fc_destroy(c);
    }
}

/* The outcome that says so is lost with a session, at any moment. */
static void start_of_a_waiting_child_outlasts_a_broken_link(void **state)
{
    (void)state;
    for (unsigned turn = 0; turn < 12; turn++) {
        struct fake_cluster *c = fc_create_settled(3, "");
        char db[16], app[16], spec[40];
        snprintf(spec, sizeof spec, "after=%s", id_at(c, 0, "db", db));
        c->nodes[0]->slow = true;
        fake_start(fc_hub(c, 0), db, "");
        fc_run(c, 1000);
        struct ph_op *start =
            fake_start(fc_hub(c, 2), id_at(c, 1, "app", app), turn % 2 ? spec : "every=@yearly");
        fc_run(c, turn / 2);
        fc_break(c, 1, 2);
        assert_int_equal(fc_wait(c, start, 5000), 0);
        assert_int_equal(state_at(c, 2, app), PH_STATE_BACKOFF);
        fc_destroy(c);
    }
}

/* A job fails on n1, and then `app` on n2 is to start after it. */
static void fail_job(struct fake_cluster *c, char job[16], char app[16])
{
    char spec[40];
    snprintf(spec, sizeof spec, "after=%s", id_at(c, 0, "job", job));
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), job, "restart=temporary"), 2000), 0);
    fc_exit(c, 0, job, 1);
    fc_settle(c);
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 2), id_at(c, 1, "app", app), spec), 2000), 0);
    fc_run(c, 5000);
    assert_int_equal(state_at(c, 2, app), PH_STATE_BACKOFF);
}

static void run_job_again(struct fake_cluster *c, const char *job)
{
    c->nodes[0]->slow = true; /* a job that runs holds nothing up */
    fake_start(fc_hub(c, 2), job, "restart=temporary");
    fc_run(c, 100);
}

/* Also when its tombstone is gone, and all nodes have restarted from their disks. */
static void failed_job_holds_a_child_on_another_node(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create(0, "");
    char job[16], app[16];
    c->keeps = true;
    c->expects = 1;
    for (unsigned life = 0; life < 2; life++) {
        for (unsigned node = 0; node < 3; node++)
            fc_begin(c, node, "");
        fc_link_all(c);
        fc_settle(c);
        if (life == 0)
            fail_job(c, job, app);
        fc_run(c, 180000);
        assert_int_equal(state_at(c, 2, app), PH_STATE_BACKOFF);
        assert_int_equal(fc_where(c, app), FC_NOWHERE);
        for (unsigned node = 0; life == 0 && node < 3; node++)
            fc_kill(c, node, false);
    }
    fc_destroy(c);
}

/* No setting is left of it afterwards. */
static void stop_ends_the_failure_of_a_job(void **state)
{
    struct fake_cluster *c = *state;
    char job[16], app[16];
    uint64_t entries = ph_directory_entries(c->nodes[1]->directory);
    fail_job(c, job, app);
    run_job_again(c, job);
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 2), job), 2000), 0);
    fc_run_until_at(c, app, 1);
    fc_run(c, 180000);
    assert_int_equal(ph_directory_entries(c->nodes[1]->directory), entries + 1);
}

/* On a node that does not remember the job itself. */
static void forget_ends_the_failure_of_a_job(void **state)
{
    struct fake_cluster *c = *state;
    char job[16], app[16];
    struct ph_op *op;
    fail_job(c, job, app);
    struct ph_event *event = fake_event(fc_hub(c, 2), PH_EVENT_FORGET, &op);
    event->target.ids = fake_ids(job);
    fake_submit(fc_hub(c, 2), event);
    assert_int_equal(fc_wait(c, op, 2000), 0);
    fc_run_until_at(c, app, 1);
}

/* The nodes take turns. None hears of the others' failures before it has noted all its own. */
static void fail_at_once(struct fake_cluster *c, uint64_t first, uint64_t count)
{
    for (uint64_t job = first; job < first + count; job++)
        ph_failed_jobs_note(&fc_hub(c, (unsigned)(job % 3))->hub, ph_mix(job, 1), true);
    fc_run(c, 2000);
}

static uint64_t known_failures(struct fake_cluster *c, uint64_t first, uint64_t count)
{
    uint64_t known = 0;
    for (uint64_t job = first; job < first + count; job++)
        known += ph_failed_jobs_has(&fc_hub(c, 1)->hub, ph_mix(job, 1));
    return known;
}

/* Up to the limit, whichever nodes note them. */
static void jobs_that_fail_at_once_are_all_known(void **state)
{
    struct fake_cluster *c = *state;
    fail_at_once(c, 1, PH_FAILED_JOBS_SHARED);
    assert_int_equal(known_failures(c, 1, PH_FAILED_JOBS_SHARED), PH_FAILED_JOBS_SHARED);
}

/* A job that fails and runs again takes the place of one failure, however often it does. */
static void job_that_keeps_failing_displaces_no_other(void **state)
{
    struct fake_cluster *c = *state;
    fail_at_once(c, 1, 1);
    for (unsigned run = 0; run < 4 * PH_FAILED_JOBS_SHARED; run++)
        ph_failed_jobs_note(&fc_hub(c, 1)->hub, ph_mix(2, 1), run % 2);
    assert_int_equal(known_failures(c, 1, 2), 2);
}

/* Ten times as many jobs fail as are kept. The latest ones are known, and nothing else remains. */
static void failed_jobs_are_bounded(void **state)
{
    struct fake_cluster *c = *state;
    enum { KEPT = PH_FAILED_JOBS_SHARED, JOBS = 10 * KEPT, AT_ONCE = KEPT / 8 };
    uint64_t entries = ph_directory_entries(c->nodes[1]->directory);
    for (uint64_t first = 1; first <= JOBS; first += AT_ONCE)
        fail_at_once(c, first, AT_ONCE);
    fc_run(c, 180000);
    assert_int_equal(known_failures(c, 1 + JOBS - KEPT + AT_ONCE, KEPT - AT_ONCE), KEPT - AT_ONCE);
    assert_in_range(ph_directory_entries(c->nodes[1]->directory) - entries, KEPT, KEPT + AT_ONCE);
}

/* Nodes that write at once exceed the limit together. Later failures bring the hub back to it. */
static void excess_of_failed_jobs_goes(void **state)
{
    struct fake_cluster *c = *state;
    enum { KEPT = PH_FAILED_JOBS_SHARED, FIRST = 2 * KEPT, ALL = 3 * KEPT };
    fail_at_once(c, 1, FIRST);
    assert_int_equal(known_failures(c, 1, FIRST), FIRST);
    for (uint64_t job = FIRST + 1; job <= ALL; job++)
        ph_failed_jobs_note(&fc_hub(c, 0)->hub, ph_mix(job, 1), true);
    fc_run(c, 2000);
    assert_int_equal(known_failures(c, 1, ALL), KEPT);
}

/* A start that replaces a running child by one that must wait is answered, too. */
static void replaced_child_may_have_to_wait(void **state)
{
    struct fake_cluster *c = *state;
    const struct ph_start_options replace = {.if_exists = PH_IF_EXISTS_REPLACE};
    char db[16], app[16], spec[40];
    snprintf(spec, sizeof spec, "after=%s", id_at(c, 0, "db", db));
    fc_start(c, 0, id_at(c, 1, "app", app));
    fc_settle(c);
    c->nodes[0]->slow = true;
    fake_start(fc_hub(c, 0), db, "");
    fc_run(c, 1000);
    assert_int_equal(fc_wait(c, fake_start_with(fc_hub(c, 1), app, spec, replace), 2000), 0);
    assert_int_equal(fake_state(fc_hub(c, 1), app), PH_STATE_BACKOFF);
}

/* If the node of a waiting child dies or comes back, the child waits at its next owner. */
static void waiting_child_waits_at_its_owner(void **state)
{
    struct fake_cluster *c = *state;
    char db[16], app[16];
    begin_both(c, 2, db, app);
    fc_kill(c, 1, false);
    fc_run(c, 10000);
    assert_int_equal(state_at(c, 0, app), PH_STATE_BACKOFF);
    fc_begin(c, 1, "");
    fc_link_all(c);
    fc_run(c, 20000);
    assert_int_equal(state_at(c, 0, app), PH_STATE_BACKOFF);
    c->nodes[0]->slow = false;
    fake_up(fc_hub(c, 0), db);
    fc_run(c, 1000);
    assert_int_equal(fc_where(c, app), 1);
    fc_settle(c);
    assert_int_equal(c->doubled, 0);
}

/* A waiting child that is pinned to another node stays until it runs, and then goes there. */
static void pinned_child_waits_where_it_is(void **state)
{
    struct fake_cluster *c = *state;
    char db[16], app[16];
    begin_both(c, 2, db, app);
    struct ph_op *op = fc_pin(c, 0, app, "n3");
    fc_run(c, 5000);
    assert_int_equal(state_at(c, 0, app), PH_STATE_BACKOFF);
    c->nodes[0]->slow = false;
    fake_up(fc_hub(c, 0), db);
    assert_int_equal(fc_wait(c, op, 5000), 0);
    assert_int_equal(fc_where(c, app), 2);
}

/* A stop of both children stops `app` first, whichever node gets the request. */
static void who_needs_is_stopped_first_on_any_node(void **state)
{
    struct fake_cluster *c = *state;
    char db[16], app[16], both[40];
    begin_both(c, 0, db, app);
    c->nodes[0]->slow = false;
    fake_up(fc_hub(c, 0), db);
    fc_run(c, 1000);
    fc_settle(c);
    c->nodes[1]->lingers = true;
    snprintf(both, sizeof both, "%s %s", db, app);
    fake_stop(fc_hub(c, 2), both);
    fc_run(c, 1000);
    assert_int_equal(fake_state(fc_hub(c, 1), app), PH_STATE_STOPPING);
    assert_int_equal(state_at(c, 2, db), PH_STATE_RUNNING);
    c->nodes[1]->lingers = false;
    fake_down(fc_hub(c, 1), app, PH_EXIT_SIGNAL, 15);
    fc_run(c, 1000);
    assert_int_equal(fc_where(c, db), FC_NOWHERE);
}

/* The node that is asked looks at the dependencies first, wherever the child runs. */
static void rolling_restart_ends_no_child_that_would_have_to_wait(void **state)
{
    struct fake_cluster *c = *state;
    char db[16], app[16];
    begin_both(c, 0, db, app);
    fake_up(fc_hub(c, 0), db);
    fc_run(c, 1000);
    fake_restart(fc_hub(c, 0), db); /* n1 is slow, so it stays `starting` */
    fc_run(c, 100);
    struct ph_op *op;
    struct ph_event *event = fake_event(fc_hub(c, 2), PH_EVENT_RESTART, &op);
    event->target.ids = fake_ids(app);
    event->target.at_a_time = 1;
    fake_submit(fc_hub(c, 2), event);
    assert_int_equal(fc_wait(c, op, 1000), PH_EREFUSED);
    assert_int_equal(fake_state(fc_hub(c, 1), app), PH_STATE_RUNNING);
}

/* The job restarts `db` first, and goes on when that is back. */
static void rolling_restart_waits_for_what_it_restarts_itself(void **state)
{
    (void)state;
    for (unsigned asked = 0; asked < 3; asked++) {
        struct fake_cluster *c = fc_create_settled(3, "");
        struct ph_op *op;
        fc_start(c, 0, "db");
        assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "a-[1..6]", "after=db"), 1000), 0);
        fc_settle(c);
        struct fc_node *node = c->nodes[fc_where(c, "db")];
        uint64_t starts = fc_starts(c);
        node->lingers = true;
        struct ph_event *event = fake_event(fc_hub(c, asked), PH_EVENT_RESTART, &op);
        event->target.ids = fake_ids("a-[1..3] db a-[4..6]");
        event->target.at_a_time = 3;
        fake_submit(fc_hub(c, asked), event);
        assert_int_equal(fc_wait(c, op, 1000), 1);
        assert_int_equal(fc_starts(c), starts);
        node->lingers = false;
        fc_exit(c, node->index, "db", 0);
        assert_int_equal(fc_wait(c, op, 5000), 0);
        assert_int_equal(fc_starts(c), starts + 7);
        fc_destroy(c);
    }
}

/* The node that is asked sees `db` run again before the node of `app` does. That news comes soon,
 * or too late, or `app` cannot start any more. */
static void rolling_restart_allows_for_late_news(void **state)
{
    (void)state;
    static const int codes[] = {0, PH_EREFUSED, PH_EFAILED};
    for (unsigned i = 0; i < sizeof codes / sizeof *codes; i++) {
        struct fake_cluster *c = fc_create_settled(3, "");
        char db[16], app[16];
        struct ph_op *op;
        begin_both(c, 0, db, app);
        fake_up(fc_hub(c, 0), db);
        fc_run(c, 1000);
        fake_restart(fc_hub(c, 0), db);
        fc_run(c, 100);
        c->pipes[0][1].stream_ms = codes[i] == PH_EREFUSED ? 8000 : 200;
        fake_up(fc_hub(c, 0), db);
        fc_run(c, 20);
        for (unsigned node = 0; node < 3; node++)
            c->nodes[node]->fails_all = codes[i] == PH_EFAILED;
        struct ph_event *event = fake_event(fc_hub(c, 2), PH_EVENT_RESTART, &op);
        event->target.ids = fake_ids(app);
        event->target.at_a_time = 1;
        fake_submit(fc_hub(c, 2), event);
        assert_int_equal(fc_wait(c, op, 100), 1);
        assert_int_equal(fc_wait(c, op, 4000), codes[i]);
        assert_int_equal(state_at(c, 2, app) == PH_STATE_RUNNING, codes[i] == 0);
        fc_destroy(c);
    }
}

/* Each child needs the next one, which the request names after it. Sorting takes several steps,
 * and a later request does not overtake it. */
static void one_start_keeps_the_order_of_its_children(void **state)
{
    enum { COUNT = 300 };
    struct fake_cluster *c = *state;
    struct ph_spec *specs[COUNT];
    struct ph_op *op;
    char words[32];
    for (unsigned i = 0; i < COUNT; i++) {
        snprintf(words, sizeof words, "after=a-%u", i + 2);
        specs[i] = fake_spec(words);
    }
    fc_run(c, 2000); /* the nodes agree, so a child starts in the step that comes to it */
    struct ph_event *event = fake_event(fc_hub(c, 0), PH_EVENT_START, &op);
    event->start.ids = fake_ids("a-[1..300]");
    event->start.specs = ph_specs_create(specs, COUNT);
    event->start.spec = ph_spec_get(specs[0]);
    for (unsigned i = 0; i < COUNT; i++)
        ph_spec_put(specs[i]);
    for (unsigned node = 0; node < 3; node++)
        c->nodes[node]->slow = true;
    fake_submit(fc_hub(c, 0), event);
    assert_int_not_equal(fc_wait(c, fake_restart(fc_hub(c, 0), "a-299"), 1000), PH_ENOTFOUND);
    fc_run(c, 2000);
    assert_int_equal(fc_starts(c), 1);
    assert_int_equal(state_at(c, 0, "a-300"), PH_STATE_STARTING);
    assert_string_equal(ph_cluster_wanted_spec(&fc_hub(c, 1)->hub, "a-7", 3)->after, "a-8");
}

/* The node ends, so the start of `late` fails and `db` gets its former spec: not its stop signal.
 */
static void rollback_keeps_the_order_of_an_ending_node(void **state)
{
    const struct ph_start_options replace = {.if_exists = PH_IF_EXISTS_REPLACE, .rollback = true};
    (void)state;
    struct fake_cluster *c = fc_create_settled(1, "");
    struct fake_hub *hub = fc_hub(c, 0);
    fc_start(c, 0, "db");
    assert_int_equal(fc_wait(c, fake_start(hub, "app", "after=db"), 1000), 0);
    c->nodes[0]->slow = true;
    fake_start_with(hub, "db late", "args=new", replace);
    fc_run(c, 100);
    fake_up(hub, "db");
    c->nodes[0]->lingers = true;
    (void)fake_shutdown(hub);
    fc_run(c, 100);
    fc_exit(c, 0, "late", 0);
    fc_run(c, 100);
    assert_null(ph_cluster_wanted_spec(&hub->hub, "db", 2)->args);
    assert_int_equal(fake_state(hub, "app"), PH_STATE_STOPPING);
    assert_int_equal(fake_state(hub, "db"), PH_STATE_RUNNING);
    fc_destroy(c);
}

/* No move begins, since the link has no room. */
static void order_holds_when_the_handover_is_given_up(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "shutdown.timeout=1s");
    char db[16], app[16], after[32];
    fc_start(c, 0, id_at(c, 0, "db", db));
    snprintf(after, sizeof after, "after=%s", db);
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), id_at(c, 0, "app", app), after), 1000), 0);
    c->pipes[0][1].full = c->nodes[0]->lingers = true;
    assert_int_equal(fc_wait(c, fake_shutdown(fc_hub(c, 0)), 2000), PH_ETIMEOUT);
    fc_run(c, 100);
    assert_int_equal(fake_state(fc_hub(c, 0), app), PH_STATE_STOPPING);
    assert_int_equal(fake_state(fc_hub(c, 0), db), PH_STATE_RUNNING);
    fc_destroy(c);
}

/* Only n1 may run `db` and `app`, and `app` takes its time to end. */
static struct fake_cluster *with_tied_pair(void)
{
    struct fake_cluster *c = fc_create_settled(2, "shutdown.timeout=8s migration=cold");
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "db", "on=n1"), 1000), 0);
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "app", "on=n1 after=db"), 1000), 0);
    c->nodes[0]->lazy = "app";
    return c;
}

/* They are handed over only to be kept, so to a user they are stopped. */
static void tied_children_end_in_order_when_their_node_goes(void **state)
{
    (void)state;
    for (unsigned ends = 0; ends < 2; ends++) {
        struct fake_cluster *c = with_tied_pair();
        struct ph_op *op = ends ? fake_shutdown(fc_hub(c, 0)) : fc_leave(c, 0);
        fc_run(c, 100);
        size_t scans = fake_count_records(fc_hub(c, 0), "reconciled"); /* each calls hooks */
        fc_run(c, 900);
        assert_int_equal(fake_count_records(fc_hub(c, 0), "reconciled"), scans);
        assert_int_equal(fake_state(fc_hub(c, 0), "app"), PH_STATE_MOVING);
        assert_int_equal(fake_state(fc_hub(c, 0), "db"), PH_STATE_RUNNING);
        fake_down(fc_hub(c, 0), "app", PH_EXIT_SIGNAL, 15);
        assert_int_equal(fc_wait(c, op, 200), 0);
        fc_destroy(c);
    }
}

/* It needs the rest of the time to hand over its state. */
static void tied_child_waits_for_a_quarter_of_the_time(void **state)
{
    (void)state;
    struct fake_cluster *c = with_tied_pair();
    (void)fake_shutdown(fc_hub(c, 0));
    fc_run(c, 1900);
    assert_int_equal(fake_state(fc_hub(c, 0), "db"), PH_STATE_RUNNING);
    fc_run(c, 200);
    assert_int_equal(fake_state(fc_hub(c, 0), "app"), PH_STATE_MOVING);
    assert_int_equal(fake_state(fc_hub(c, 1), "db"), PH_STATE_BACKOFF);
    fc_destroy(c);
}

/* `app` was running when its move began. It must not wait for `db`, which restarts meanwhile. */
static void child_goes_on_after_a_failed_move(void **state)
{
    struct fake_cluster *c = *state;
    char db[16], app[16];
    begin_both(c, 0, db, app);
    fake_up(fc_hub(c, 0), db);
    fc_run(c, 1000);
    assert_int_equal(fc_where(c, app), 1);
    fc_crash(c, 0, db);
    fc_run(c, 1000);
    assert_int_equal(state_at(c, 1, db), PH_STATE_STARTING);
    c->nodes[2]->fails = app;
    fc_pin(c, 1, app, "n3");
    fc_run(c, 500);
    assert_true(fake_count_records(fc_hub(c, 1), "move_aborted") > 0);
    assert_int_equal(fc_where(c, app), 1);
    c->nodes[2]->fails = NULL;
    fc_run(c, 20000);
    assert_string_equal(fc_state(c, app), "born n2 n2 n3"); /* each instance has had the state */
}

/* A new rule bars `app` on its source, so it has no instance after the first move has failed. */
static void barred_child_goes_on_after_a_failed_move(void **state)
{
    struct fake_cluster *c = *state;
    const struct ph_start_options edit = {.if_exists = PH_IF_EXISTS_KEEP};
    fake_start(fc_hub(c, 0), "db", "on=n1");
    fake_start_with(fc_hub(c, 0), "app", "configured=yes after=db on=n2", edit);
    fc_run(c, 1000);
    c->nodes[0]->slow = true;
    fc_crash(c, 0, "db");
    c->nodes[2]->fails = "app";
    fake_start_with(fc_hub(c, 0), "app", "configured=yes after=db on=n3", edit);
    fc_run(c, 500);
    assert_true(fake_count_records(fc_hub(c, 1), "move_aborted") > 0);
    c->nodes[2]->fails = NULL;
    fc_run(c, 20000);
    assert_int_equal(fc_where(c, "app"), 2);
}

/* No node can run `app`, and it waits on n2 for `db`, with its state. */
static void wait_with_state(struct fake_cluster *c, char db[16], char app[16])
{
    char spec[64];
    fc_start(c, 0, id_at(c, 0, "db", db));
    snprintf(spec, sizeof spec, "after=%s max_restarts=0", db);
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 1), id_at(c, 1, "app", app), spec), 2000), 0);
    fc_settle(c);
    c->nodes[0]->slow = true;
    c->nodes[1]->fails = c->nodes[2]->fails = app;
    fc_pin(c, 1, app, "n3");
    fc_run(c, 100);
    fc_crash(c, 0, db); /* while n1 is the last one to try `app` */
    fc_run(c, 100);
    c->nodes[0]->fails = app;
    fc_crash(c, 0, app);
    fc_run(c, 100);
    assert_true(ph_super_waits(fake_child(fc_hub(c, 1), app)));
}

/* Such a wait keeps no hub busy, and a drain whose move fails neither starts the child nor loses
 * the state. */
static void failed_move_starts_no_child_too_early(void **state)
{
    struct fake_cluster *c = *state;
    char db[16], app[16];
    wait_with_state(c, db, app);
    assert_int_equal(state_at(c, 1, app), PH_STATE_BACKOFF);
    assert_in_range(fake_count_records(fc_hub(c, 1), "child_waits"), 1, 3);
    size_t aborts = fake_count_records(fc_hub(c, 1), "move_aborted");
    c->nodes[1]->fails = NULL;
    c->protocols[3] = 1; /* so it tries to start the child, instead of waiting */
    fc_begin(c, 3, "");
    c->nodes[3]->fails = app;
    fc_link_all(c);
    fc_drain(c, 1, "n2", true);
    fc_run(c, 10000);
    assert_true(fake_count_records(fc_hub(c, 1), "move_aborted") > aborts);
    assert_int_equal(fc_where(c, app), FC_NOWHERE);
    c->nodes[0]->fails = c->nodes[2]->fails = c->nodes[3]->fails = NULL;
    c->nodes[0]->slow = false;
    fake_up(fc_hub(c, 0), db);
    fc_run(c, 120000);
    assert_int_equal(fc_where(c, app), 2);
    assert_memory_equal(fc_state(c, app), "born n2 ", strlen("born n2 "));
}

/* A drain moves such a child to a node that can run it, and it waits on. */
static void moved_child_goes_on_waiting(void **state)
{
    struct fake_cluster *c = *state;
    char db[16], app[16];
    wait_with_state(c, db, app);
    fc_begin(c, 3, "");
    fc_link_all(c);
    fc_run(c, 2000);
    assert_int_equal(fc_wait(c, fc_drain(c, 1, "n2", true), 10000), 0);
    assert_true(ph_super_waits(fake_child(fc_hub(c, 3), app)));
    assert_int_equal(c->nodes[3]->starts, 0);
    fake_up(fc_hub(c, 0), db);
    fc_run(c, 1000);
    assert_memory_equal(fc_state(c, app), "born n2 n4", strlen("born n2 n4"));
}

/* A child in its back-off has not looked at `db` since its crash. */
static void child_without_an_instance_waits_on_its_next_node(void **state)
{
    struct fake_cluster *c = *state;
    char db[16], app[16], spec[80];
    fc_start(c, 0, id_at(c, 0, "db", db));
    snprintf(spec, sizeof spec, "after=%s backoff=1m backoff_max=1m", db);
    fake_start(fc_hub(c, 1), id_at(c, 1, "app", app), spec);
    fc_run(c, 100);
    for (unsigned crashes = 0; crashes < 2; crashes++) { /* the first restart comes at once */
        fc_crash(c, 1, app);
        fc_run(c, 100);
    }
    c->nodes[0]->slow = true;
    fc_crash(c, 0, db);
    fc_run(c, 1000);
    assert_false(ph_super_waits(fake_child(fc_hub(c, 1), app)));
    uint64_t starts = fc_starts(c);
    assert_int_equal(fc_wait(c, fc_drain(c, 1, "n2", true), 5000), 0);
    assert_int_equal(fc_starts(c), starts);
    c->nodes[0]->slow = false;
    fake_up(fc_hub(c, 0), db);
    fc_run(c, 1000);
    assert_true(fc_where(c, app) >= 0);
}

#define NEEDS_TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

/* A rule or the balancer may want a waiting child on another node than the one where it waits. */
static void settled_does_not_wait_for_a_waiting_child(void **state)
{
    static const char *const cases[][2] = {{"distribution=balancer", "after=db"},
                                           {"", "after=db on=n2"}};
    (void)state;
    for (unsigned i = 0; i < 2; i++) {
        struct fake_cluster *c = fc_create_settled(3, cases[i][0]);
        fake_start(fc_hub(c, 0), "db", "on=n4 retry=1m");
        fc_settle(c);
        assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "app-[1..9]", cases[i][1]), 2000), 0);
        fc_settle(c);
        assert_int_equal(fc_starts(c), 0);
        fc_begin(c, 3, cases[i][0]);
        fc_link_all(c);
        fc_run(c, 5000);
        fc_settle(c);
        assert_int_equal(fc_starts(c), 10);
        fc_destroy(c);
    }
}

/* The same for one that has run before, and is pinned elsewhere while it waits. */
static void settled_does_not_wait_for_a_restarted_child(void **state)
{
    struct fake_cluster *c = *state;
    char app[16];
    assert_int_equal(
        fc_wait(c, fake_start(fc_hub(c, 0), id_at(c, 0, "app", app), "after=db"), 2000), 0);
    fake_start(fc_hub(c, 0), "db", "on=n4 retry=1m");
    fc_settle(c);
    fc_crash(c, 0, app);
    fc_run(c, 1000);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, app, "n2"), 1000), 1);
    assert_true(fc_settle_some(c, 1 << 1 | 1 << 2, 3, 5000));
    fake_assert_state(fc_hub(c, 0), app, PH_STATE_BACKOFF);
}

/* The target never hears of the move. The fence has stopped what the child needs meanwhile. */
static void child_of_a_move_waits_again_after_a_fence(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "partition=majority");
    fc_start(c, 0, "db");
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "app", "after=db"), 1000), 0);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "db", "n2"), 1000), 0);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "app", "n1"), 1000), 0);
    fc_settle(c);
    fc_pin_mode(c, 0, "app", "n2", PH_MOVE_COLD);
    fc_kill(c, 1, true);
    fc_run(c, 10000);
    assert_int_equal(state_at(c, 0, "app"), PH_STATE_MOVING);
    fc_begin(c, 1, "partition=majority");
    c->nodes[1]->slow = true;
    fc_link_all(c);
    fc_run(c, 1000);
    assert_int_equal(fake_count_records(fc_hub(c, 0), "move_aborted"), 1);
    assert_int_equal(fc_where(c, "app"), FC_NOWHERE);
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(needed_child_may_run_on_another_node),
        cmocka_unit_test(tied_children_end_in_order_when_their_node_goes),
        cmocka_unit_test(tied_child_waits_for_a_quarter_of_the_time),
        cmocka_unit_test(start_during_a_change_is_answered),
        cmocka_unit_test(start_of_a_waiting_child_outlasts_a_broken_link),
        cmocka_unit_test(failed_job_holds_a_child_on_another_node),
        NEEDS_TEST(stop_ends_the_failure_of_a_job),
        NEEDS_TEST(forget_ends_the_failure_of_a_job),
        NEEDS_TEST(jobs_that_fail_at_once_are_all_known),
        NEEDS_TEST(job_that_keeps_failing_displaces_no_other),
        NEEDS_TEST(failed_jobs_are_bounded),
        NEEDS_TEST(excess_of_failed_jobs_goes),
        cmocka_unit_test(order_holds_when_the_handover_is_given_up),
        NEEDS_TEST(child_goes_on_after_a_failed_move),
        NEEDS_TEST(barred_child_goes_on_after_a_failed_move),
        NEEDS_TEST(failed_move_starts_no_child_too_early),
        NEEDS_TEST(moved_child_goes_on_waiting),
        NEEDS_TEST(child_without_an_instance_waits_on_its_next_node),
        cmocka_unit_test(settled_does_not_wait_for_a_waiting_child),
        NEEDS_TEST(settled_does_not_wait_for_a_restarted_child),
        NEEDS_TEST(rolling_restart_ends_no_child_that_would_have_to_wait),
        cmocka_unit_test(rolling_restart_waits_for_what_it_restarts_itself),
        cmocka_unit_test(rolling_restart_allows_for_late_news),
        NEEDS_TEST(one_start_keeps_the_order_of_its_children),
        cmocka_unit_test(rollback_keeps_the_order_of_an_ending_node),
        NEEDS_TEST(replaced_child_may_have_to_wait),
        NEEDS_TEST(waiting_child_waits_at_its_owner),
        NEEDS_TEST(pinned_child_waits_where_it_is),
        NEEDS_TEST(who_needs_is_stopped_first_on_any_node),
        cmocka_unit_test(child_of_a_move_waits_again_after_a_fence),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
