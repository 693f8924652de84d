/* When a primary moves to another node, and what becomes of the replica there. */
#include "tests/lib/fakecluster_many.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/op.h"
#include "engine/cluster/replicas.h"

#define PASSIVE "redundancy=replica replica.model=active_passive "

enum { NODES = 4, CHILDREN = 24 };

static void come_to_rest(struct fake_cluster *c)
{
    fc_run(c, 1000);
    fc_settle(c);
}

/* Those that began as a primary, or had to be restarted as one. */
static unsigned count_cold_starts(struct fake_cluster *c)
{
    size_t count = 0;
    for (unsigned node = 0; node < NODES; node++)
        if (c->nodes[node])
            count +=
                c->nodes[node]->starts - fake_count_records(fc_hub(c, node), "replica_started");
    return (unsigned)count;
}

static struct fake_cluster *create_spread(const char *options, const char *spec)
{
    struct fake_cluster *c = fc_create_settled(NODES, options);
    fc_start_many(c, CHILDREN, spec);
    return c;
}

/* After a drain, its end and a loss, also where the child's order gives its new node no replica. */
static void spread_child_moves_by_promotion(void **state)
{
    (void)state;
    for (unsigned even = 0; even < 2; even++) {
        struct fake_cluster *c =
            create_spread(even ? PASSIVE "distribution=even" : PASSIVE, even ? "" : "spread=node");
        unsigned cold = count_cold_starts(c);
        for (unsigned step = 0; step < 2; step++) {
            assert_int_equal(fc_wait(c, fc_drain(c, 0, "n2", step == 0), 500), 0);
            come_to_rest(c);
            assert_int_equal(count_cold_starts(c), cold);
        }
        fc_kill(c, 2, false);
        cold = count_cold_starts(c);
        come_to_rest(c);
        assert_int_equal(count_cold_starts(c), cold);
        assert_int_equal(fc_count_on(c, CHILDREN, 0), CHILDREN / (NODES - 1));
        fc_assert_copies(c, CHILDREN, 2, false);
        fc_destroy(c);
    }
}

/* A drain waits for it up to migrate.timeout, and a node that leaves does not wait. */
static void replica_that_hangs_ahead_holds_no_child(void **state)
{
    (void)state;
    for (unsigned leaves = 0; leaves < 2; leaves++) {
        struct fake_cluster *c = create_spread(PASSIVE "migrate.timeout=5s", "spread=node");
        for (unsigned node = 0; node < NODES; node++)
            c->nodes[node]->slow = true;
        (void)fc_drain(c, 0, "n2", true);
        fc_run(c, 2000);
        for (unsigned node = 0; node < NODES; node++)
            c->nodes[node]->slow = false;
        assert_int_not_equal(fc_count_on(c, CHILDREN, 1), 0);
        if (leaves)
            (void)fc_leave(c, 1);
        fc_run(c, leaves ? 200 : 3200);
        assert_int_equal(fc_count_on(c, CHILDREN, 1), 0);
        fc_destroy(c);
    }
}

/* Drains the node of the replica, while every start hangs. `crashes`: that of the primary, too. */
static struct ph_op *drain_replica(struct fake_cluster *c, bool crashes, uint64_t deadline_ms)
{
    char name[8];
    fc_start_many(c, 1, "");
    unsigned primary = (unsigned)fc_where(c, "c-1");
    unsigned replica = (unsigned)__builtin_ctz(fc_replicas(c, "c-1", false));
    for (unsigned node = 0; node < NODES; node++)
        c->nodes[node]->slow = true;
    if (crashes)
        fc_crash(c, primary, "c-1");
    fc_run(c, 20);
    snprintf(name, sizeof name, "n%u", replica + 1);
    return fc_drain_within(c, 0, name, deadline_ms);
}

/* Twice, since the successor of a replica begins only when the primary runs. */
static void let_start(struct fake_cluster *c)
{
    for (unsigned round = 0; round < 2; round++) {
        for (unsigned node = 0; node < NODES; node++)
            if (fake_state(fc_hub(c, node), "c-1") == PH_STATE_STARTING)
                fake_up(fc_hub(c, node), "c-1");
        fc_run(c, 100);
    }
}

/* The replica stays until its successor and the primary run, which may take more than the
 * 2 x dead-after that a child has to find a node. */
static void drain_waits_for_a_replica_that_is_needed(void **state)
{
    (void)state;
    for (unsigned crashes = 0; crashes < 2; crashes++) {
        struct fake_cluster *c = fc_create_settled(NODES, PASSIVE);
        struct ph_op *drain = drain_replica(c, crashes, 0);
        assert_int_equal(fc_wait(c, drain, 15000), 1);
        let_start(c);
        assert_int_equal(fc_wait(c, drain, 1000), 0);
        fc_destroy(c);
    }
}

/* A primary may never come up, so the wait has an end. */
static void drain_fails_for_a_replica_only_without_a_deadline(void **state)
{
    (void)state;
    for (unsigned deadline_ms = 0; deadline_ms <= 40000; deadline_ms += 40000) {
        struct fake_cluster *c = fc_create_settled(NODES, PASSIVE);
        struct ph_op *drain = drain_replica(c, true, deadline_ms);
        assert_int_equal(fc_wait(c, drain, 20000), 1);
        assert_int_equal(fc_wait(c, drain, 21000), deadline_ms ? 0 : PH_EFAILED);
        assert_true(deadline_ms || strstr(ph_text_str(&drain->text), "replicas are left"));
        fc_destroy(c);
    }
}

static uint32_t just_one(const char *id, uint32_t factor)
{
    (void)id;
    (void)factor;
    return 1;
}

/* An older version starts none ahead; here the targets have a table that gives them none. */
static void replica_that_never_goes_ahead_costs_two_heartbeats(void **state)
{
    (void)state;
    static const struct ph_redundancy none = {.copies = just_one};
    struct fake_cluster *c = fc_create(1, PASSIVE);
    c->strategies.redundancy = &none;
    for (unsigned node = 1; node < NODES; node++)
        fc_add(c, node);
    (void)fake_start(fc_hub(c, 1), "c-[1..24]", "spread=node");
    fc_run(c, 1000);
    (void)fc_drain(c, 0, "n1", true);
    fc_run(c, 2 * fc_hub(c, 0)->hub.cluster->heartbeat_ms + 200);
    assert_in_range(fc_count_on(c, CHILDREN, 0), 1, CHILDREN / NODES - 1);
    fc_destroy(c);
}

static uint64_t count_moves(struct fake_cluster *c)
{
    uint64_t moves = 0;
    for (unsigned node = 0; node < NODES; node++)
        moves += c->nodes[node] ? fc_hub(c, node)->hub.cluster->moves.moved_in : 0;
    return moves;
}

/* Under active_active, with primaries that have stayed on the first two nodes. */
static struct fake_cluster *create_grown(const char *spec)
{
    struct fake_cluster *c =
        fc_create_settled(2, "redundancy=replica replica.factor=all migrate.timeout=5s");
    fc_start_many(c, CHILDREN, spec);
    fc_add(c, 2);
    fc_add(c, 3);
    come_to_rest(c);
    return c;
}

/* Each node has an instance of each child, so each move can be a promotion. */
static void fewer_replicas_spare_the_one_on_the_owner(void **state)
{
    (void)state;
    static const char *const lines[] = {"replica.factor=1\n", "redundancy=single\n"};
    for (unsigned way = 0; way < 2 * PH_COUNT_OF(lines); way++) {
        struct fake_cluster *c = create_grown(way % 2 ? "spread=node" : "");
        uint64_t moves = count_moves(c);
        assert_int_equal(fc_set(c, 0, lines[way / 2]), 0);
        come_to_rest(c);
        assert_true(count_moves(c) > moves);
        for (unsigned i = 1; i <= CHILDREN; i++) {
            struct fake_hub *hub = fc_hub(c, (unsigned)fc_where(c, fc_id(i)));
            assert_string_equal(fake_last(hub, "replica_stopped", fc_id(i))->id, "");
        }
        fc_assert_copies(c, CHILDREN, 1, true);
        fc_destroy(c);
    }
}

/* The replica that waits for a move ends after migrate.timeout. */
static void paused_moves_keep_no_replica_in_a_hub_without(void **state)
{
    (void)state;
    struct fake_cluster *c = create_grown("");
    assert_int_equal(fc_wait(c, fc_moves(c, 0, PH_MOVES_PAUSE), 1000), 0);
    assert_int_equal(fc_set(c, 0, "redundancy=single\n"), 0);
    fc_run(c, 4500);
    assert_int_not_equal(fc_local(c, 2), 0);
    fc_run(c, 1000);
    assert_int_equal(fc_local(c, 2), 0);
    fc_destroy(c);
}

/* The node that starts c-1 after the loss of its primary has a replica that has crashed. Returns
 * that node. */
static unsigned crash_next_in_line(struct fake_cluster *c, const char *spec)
{
    fc_start_many(c, 1, spec);
    unsigned primary = (unsigned)fc_where(c, "c-1"), starter = 0;
    while (starter == primary || !fake_child(fc_hub(c, starter), "c-1"))
        starter++;
    c->nodes[starter]->slow = true;
    for (unsigned i = 0; i < 2; i++) {
        fc_crash(c, starter, "c-1");
        fc_run(c, 100);
    }
    assert_true(ph_replica_pauses(ph_child_state(fake_child(fc_hub(c, starter), "c-1"))));
    return starter;
}

static unsigned lose_primary_after_crash(struct fake_cluster *c, const char *spec)
{
    unsigned starter = crash_next_in_line(c, spec);
    fc_kill(c, (unsigned)fc_where(c, "c-1"), false);
    return starter;
}

/* The ready replica is promoted, whether the crashed one waits for its next try or was given up,
 * and also while moves are paused. */
static void ready_replica_comes_before_a_crashed_one(void **state)
{
    (void)state;
    const char *const options[] = {"redundancy=replica", PASSIVE, PASSIVE "replica.stream=1s"};
    for (unsigned way = 0; way < 4 * PH_COUNT_OF(options); way++) {
        struct fake_cluster *c = fc_create_settled(3, options[way / 4]);
        if (way & 2)
            assert_int_equal(fc_wait(c, fc_moves(c, 0, PH_MOVES_PAUSE), 1000), 0);
        unsigned starter = lose_primary_after_crash(c, way & 1 ? "max_restarts=1" : "backoff=5s");
        fc_run(c, 1000);
        int heir = fc_where(c, "c-1");
        assert_true(heir >= 0 && heir != (int)starter);
        struct fake_hub *hub = fc_hub(c, (unsigned)heir);
        assert_int_equal(ph_child_state(fake_child(hub, "c-1")), PH_STATE_RUNNING);
        assert_int_equal(fake_count_records(hub, "replica_started"), 1);
        assert_int_equal(fake_count_records(hub, "replica_promoted"), 1);
        fc_destroy(c);
    }
}

/* Without another replica the crashed one becomes the primary. */
static void only_replica_is_taken_although_it_has_crashed(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, PASSIVE);
    struct fake_hub *hub = fc_hub(c, lose_primary_after_crash(c, "backoff=5s"));
    fc_run(c, 1000);
    assert_false(ph_child_is_replica(fake_child(hub, "c-1")));
    assert_int_equal(fake_count_records(hub, "replica_stopped"), 0);
    fc_destroy(c);
}

/* The node of the ready replica falls silent before the primary is lost, and the crashed one stays;
 * or only after that one has ended for it. */
static void state_of_a_crashed_replica_outlives_the_ready_one(void **state)
{
    (void)state;
    for (unsigned late = 0; late < 2; late++) {
        struct fake_cluster *c = fc_create_settled(3, PASSIVE "replica.stream=1s");
        unsigned starter = crash_next_in_line(c, "backoff=10s");
        unsigned primary = (unsigned)fc_where(c, "c-1"), ready = 3 - primary - starter;
        struct fc_kid *kid = ph_child_tail(fake_child(fc_hub(c, primary), "c-1"));
        snprintf(kid->state, sizeof kid->state, "work");
        fc_run(c, 1010);
        c->nodes[starter]->slow = false;
        c->pipes[starter][ready].full = true; /* so the child does not get there */
        fc_kill(c, late ? primary : ready, !late);
        fc_run(c, 500);
        fc_kill(c, late ? ready : primary, late);
        fc_run(c, 10000);
        assert_int_equal(fake_count_records(fc_hub(c, starter), "replica_stopped"), late);
        assert_memory_equal(fc_state(c, "c-1"), "work", strlen("work"));
        fc_destroy(c);
    }
}

/* c-1 needs db, which runs on n1. Its primary is there, too. */
static struct fake_cluster *create_dependant(unsigned nodes)
{
    struct fake_cluster *c = fc_create_settled(nodes, PASSIVE);
    fc_start(c, 0, "db");
    fc_start_many(c, 1, "after=db");
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "db c-1", "n1"), 1000), 0);
    come_to_rest(c);
    c->nodes[0]->slow = true;
    fc_crash(c, 0, "db");
    fc_run(c, 100);
    return c;
}

static struct ph_op *drain_node(struct fake_cluster *c, unsigned node)
{
    char name[8];
    snprintf(name, sizeof name, "n%u", node + 1);
    return fc_drain(c, 0, name, true);
}

static unsigned replica_node(struct fake_cluster *c)
{
    return (unsigned)__builtin_ctz(fc_replicas(c, "c-1", false));
}

/* A successor that waits for `after=` is not ready. */
static void replica_stays_while_its_successor_waits_for_others(void **state)
{
    (void)state;
    for (unsigned nodes = 3; nodes <= NODES; nodes++) {
        struct fake_cluster *c = create_dependant(nodes);
        unsigned former = replica_node(c);
        (void)drain_node(c, former);
        fc_run(c, 3000);
        fake_assert_state(fc_hub(c, former), "c-1", PH_STATE_RUNNING);
        fake_up(fc_hub(c, 0), "db");
        come_to_rest(c);
        assert_null(fake_child(fc_hub(c, former), "c-1"));
        fc_assert_copies(c, 1, 2, false);
        fc_destroy(c);
    }
}

/* The same for the only node that is left, if its recovery holds the successor back. */
static void replica_stays_while_the_next_node_recovers(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, PASSIVE);
    fc_start_many(c, 1, "");
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "c-1", "n1"), 1000), 0);
    assert_int_equal(fc_set(c, 0, "recovery.wait=10s"), 0);
    fc_begin(c, 2, PASSIVE "recovery.wait=10s");
    fc_link_all(c);
    fc_run(c, 2000);
    struct ph_op *drain = drain_node(c, 1);
    assert_int_equal(fc_wait(c, drain, 5000), 1);
    fake_assert_state(fc_hub(c, 2), "c-1", PH_STATE_BACKOFF);
    fake_assert_state(fc_hub(c, 1), "c-1", PH_STATE_RUNNING);
    assert_int_equal(fc_wait(c, drain, 5000), 0);
    fake_assert_state(fc_hub(c, 2), "c-1", PH_STATE_RUNNING);
    fc_destroy(c);
}

/* A further node stands in, also for a child with `after=`. Or each node has a replica anyway. */
static void recovery_holds_no_drain_if_another_replica_runs(void **state)
{
    (void)state;
    for (unsigned all = 0; all < 2; all++) {
        struct fake_cluster *c = fc_create_settled(3, all ? PASSIVE "replica.factor=all" : PASSIVE);
        fc_start(c, 0, "db");
        fc_start_many(c, CHILDREN, "after=db");
        assert_int_equal(fc_wait(c, fc_pin(c, 0, "db c-[1..24]", "n1"), 1000), 0);
        assert_int_equal(fc_set(c, 0, "recovery.wait=1m"), 0);
        fc_begin(c, 3,
                 all ? PASSIVE "replica.factor=all recovery.wait=1m" : PASSIVE "recovery.wait=1m");
        fc_link_all(c);
        fc_run(c, 2000);
        assert_int_equal(fc_wait(c, drain_node(c, 1), 1000), 0);
        for (unsigned i = 1; i <= CHILDREN; i++)
            fake_assert_state(fc_hub(c, 2), fc_id(i), PH_STATE_RUNNING);
        fc_destroy(c);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(spread_child_moves_by_promotion),
        cmocka_unit_test(replica_that_hangs_ahead_holds_no_child),
        cmocka_unit_test(drain_waits_for_a_replica_that_is_needed),
        cmocka_unit_test(drain_fails_for_a_replica_only_without_a_deadline),
        cmocka_unit_test(replica_that_never_goes_ahead_costs_two_heartbeats),
        cmocka_unit_test(fewer_replicas_spare_the_one_on_the_owner),
        cmocka_unit_test(paused_moves_keep_no_replica_in_a_hub_without),
        cmocka_unit_test(ready_replica_comes_before_a_crashed_one),
        cmocka_unit_test(only_replica_is_taken_although_it_has_crashed),
        cmocka_unit_test(state_of_a_crashed_replica_outlives_the_ready_one),
        cmocka_unit_test(replica_stays_while_its_successor_waits_for_others),
        cmocka_unit_test(recovery_holds_no_drain_if_another_replica_runs),
        cmocka_unit_test(replica_stays_while_the_next_node_recovers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
