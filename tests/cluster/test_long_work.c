/* What else happens in a hub while a log, a repair or a scan takes long. */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#include "engine/cluster/frames.h"
#include "tests/lib/narrow.h"

#define ALL "a-[1..4096]"

enum { N1, N2, N3, N4, FAILOVER_MS = 8000 };

static struct ph_cluster *half_of(struct fake_cluster *c, unsigned node)
{
    return fc_hub(c, node)->hub.cluster;
}

static bool is_learning(struct fake_cluster *c, unsigned node)
{
    return ph_members_catch_up(half_of(c, node), c->now_ms);
}

/* ---- A node that is catching up -------------------------------------------------------------- */

/* The newcomers have each other in their view, and grow older than the time-out meanwhile. */
static void two_newcomers_with_requests_wait_for_all_placements(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, ""); /* or N1 would push its intents at once */
    fc_start(c, N1, "a-[1..8192]");
    fc_kill(c, N2, false);
    fc_settle(c);
    c->expects = 1;
    fc_begin(c, N3, "");
    fc_begin(c, N4, "");
    narrow_begin(c, 1 << N3 | 1 << N4);
    fc_link_all(c);
    fake_start(fc_hub(c, N3), "a-[1..8192]", "");
    narrow_run(c, 10000);
    assert_true(is_learning(c, N3) && is_learning(c, N4));
    assert_int_equal(c->doubled, 0);
    fc_destroy(c);
}

/* The dead node has written the intents. The newcomer runs nothing, and all members know that. */
static void slow_newcomer_delays_no_takeover(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "");
    fc_start(c, N3, "a-[1..16384]");
    fc_settle(c);
    fc_run(c, 10000);
    narrow_begin(c, 1 << N4);
    fc_begin(c, N4, "");
    fc_link_all(c);
    narrow_run(c, 1000);
    fc_kill(c, N3, false);
    narrow_run(c, FAILOVER_MS);
    assert_int_equal(fc_local(c, N1) + fc_local(c, N2), 16384);
    fc_destroy(c);
}

/* N1 and N2 know all of each other, and are a majority. */
static void slow_newcomer_delays_no_quorum(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "partition=majority");
    fc_start(c, N1, "a-[1..16384]");
    fc_settle(c);
    fc_split(c, 1 << N2);
    fc_kill(c, N3, false);
    fc_run(c, 10000);
    assert_true(fc_members(c, N1)->partitioned);
    narrow_begin(c, 1 << N3);
    fc_begin(c, N3, "partition=majority");
    fc_heal(c);
    fc_link_all(c);
    narrow_run(c, 2 * FAILOVER_MS);
    assert_true(is_learning(c, N3));
    assert_false(fc_members(c, N1)->partitioned);
    fc_destroy(c);
}

/* N1 has a tombstone for the absent N3, so it looks through all its intents for each new session.
 * That takes longer than N2 waits for the first one, and N2 stays in the view meanwhile. */
static void long_repair_that_finds_little_comes_to_its_end(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "");
    fc_start(c, N1, "a-[1..16384]");
    fc_settle(c);
    fc_split(c, 1 << N3);
    fc_run(c, FAILOVER_MS);
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, N1), "a-1"), 1000), 0);
    fc_run(c, 30000);
    fc_hub(c, N1)->hub.slice_max = 1;
    fc_break(c, N1, N2);
    fc_run(c, 1000);
    assert_false(half_of(c, N2)->members[1]->sync.repaired);
    fc_run(c, 30000);
    assert_true(half_of(c, N2)->members[1]->sync.repaired);
    fc_destroy(c);
}

/* ---- A log that is never sent to its end ----------------------------------------------------- */

enum { CHURNED = 2000 };

static void start_churned(struct fake_cluster *c)
{
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, N1), "c-[1..2000]", "on=n1"), 30000), 0);
    fc_settle(c);
    fc_run(c, 2000);
}

/* N1 restarts so many children of its own in each of so many steps, in turn. */
static void churn(struct fake_cluster *c, unsigned steps, unsigned step_ms, unsigned children)
{
    for (; steps; steps--) {
        char ids[48];
        unsigned first = (unsigned)(c->now_ms / step_ms * children % CHURNED);
        snprintf(ids, sizeof ids, "c-[%u..%u]", first + 1, first + children);
        fake_restart(fc_hub(c, N1), ids);
        fc_run(c, step_ms);
    }
}

/* After a lost frame the origin has to send its log to the end, or gossip never fits again. */
static void lost_gossip_is_made_up_for_amid_changes(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(4, "sync=gossip gossip.recipients=2");
    start_churned(c);
    c->drop[PH_FRAME_GOSSIP] = 1;
    churn(c, 10, 100, 100);
    fc_drain(c, N1, "n4", true);
    churn(c, 80, 100, 100);
    for (unsigned node = N1; node < N4; node++)
        assert_true(half_of(c, node)->agreed);
    fc_destroy(c);
}

static bool holds_rows_back; /* as older nodes do */

void __real_ph_pace_end_log_by(struct ph_hub *, uint64_t when_ms);
void __wrap_ph_pace_end_log_by(struct ph_hub *, uint64_t when_ms);

void __wrap_ph_pace_end_log_by(struct ph_hub *hub, uint64_t when_ms)
{
    if (!holds_rows_back)
        __real_ph_pace_end_log_by(hub, when_ms);
}

/* An older node does not end its log for a heartbeat while it goes on starting children. */
static void starts_on_an_older_node_delay_no_agreement(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "");
    c->protocols[N1] = PH_PROTOCOL_LOG_ENDS - 1;
    fc_break(c, N1, N2);
    start_churned(c);
    c->nodes[N1]->slow = holds_rows_back = true;
    churn(c, 50, 10, 2);
    fc_drain(c, N1, "n3", true);
    churn(c, FAILOVER_MS / 10, 10, 2);
    holds_rows_back = false;
    assert_true(half_of(c, N2)->agreed);
    fc_destroy(c);
}

/* ---- Requests -------------------------------------------------------------------------------- */

/* The rows of the drained node are late, so the asker knows of no child there. */
static void drain_waits_for_the_log_of_its_node(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    narrow_begin(c, 1 << N2);
    fake_start(fc_hub(c, N1), ALL, "");
    fc_run(c, 1000);
    assert_true(fc_local(c, N1) > 0);
    if (fc_wait(c, fc_drain(c, N2, "n1", true), 1000) == 0)
        assert_int_equal(fc_local(c, N1), 0);
    fc_destroy(c);
}

/* The scan that deletes the intents of the hub must not take those written since. */
static void start_amid_the_end_of_a_leave_is_kept_or_refused(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    fc_start(c, N1, "a-[1..600]");
    fc_settle(c);
    fc_hub(c, N2)->hub.slice_max = 4;
    struct ph_op *leave = fc_leave(c, N2);
    while (!half_of(c, N2)->forgetting)
        fc_run(c, 1);
    fc_run(c, 10);
    struct ph_op *start = fake_start(fc_hub(c, N2), "b", "");
    assert_int_equal(fc_wait(c, leave, 10000), 0);
    int code = fc_wait(c, start, 10000);
    fc_run(c, 2000);
    assert_int_not_equal(code, 1);
    assert_int_equal(fc_where(c, "b"), code == 0 ? N2 : FC_NOWHERE);
    assert_string_not_equal(fc_failure(start), "stopped by another request");
    fc_destroy(c);
}

/* ---- Scans ----------------------------------------------------------------------------------- */

/* An entry changes in each slice, and other scans wait for those. */
static void changes_elsewhere_keep_no_node_fenced(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "partition=majority");
    fc_start(c, N1, ALL);
    fc_settle(c);
    start_churned(c);
    uint64_t fences = half_of(c, N3)->fences;
    fc_hub(c, N3)->hub.slice_max = 32;
    c->nodes[N3]->paused_ms = c->now_ms + 2600;
    fc_run(c, 2590);
    churn(c, 6000, 1, 1);
    assert_int_equal(half_of(c, N3)->fences, fences + 1);
    assert_false(fc_members(c, N3)->partitioned);
    fc_destroy(c);
}

/* ---- Events without a pause ------------------------------------------------------------------ */

/* In each millisecond N2 handles an event before it looks at its deadlines. */
static void steady_events_hold_no_heartbeat_back(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    for (unsigned ms = 0; ms < FAILOVER_MS; ms++) {
        c->now_ms++;
        fc_post_event(&fc_hub(c, N2)->hub, ph_event_create(PH_EVENT_JOB));
        fc_run(c, 0);
        assert_int_equal(half_of(c, N1)->in_view, 2);
    }
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(two_newcomers_with_requests_wait_for_all_placements),
        cmocka_unit_test(slow_newcomer_delays_no_takeover),
        cmocka_unit_test(slow_newcomer_delays_no_quorum),
        cmocka_unit_test(long_repair_that_finds_little_comes_to_its_end),
        cmocka_unit_test(lost_gossip_is_made_up_for_amid_changes),
        cmocka_unit_test(starts_on_an_older_node_delay_no_agreement),
        cmocka_unit_test(drain_waits_for_the_log_of_its_node),
        cmocka_unit_test(start_amid_the_end_of_a_leave_is_kept_or_refused),
        cmocka_unit_test(changes_elsewhere_keep_no_node_fenced),
        cmocka_unit_test(steady_events_hold_no_heartbeat_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
