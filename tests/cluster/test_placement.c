/* Where children run: rules, labels, weights, and spreading. */
#include "tests/lib/fakecluster_many.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/extras.h"
#include "engine/base/op.h"
#include "engine/base/prng.h"
#include "engine/cluster/spread.h"
#include "ipc/command/plan.h"

static const char *const labels[] = {"zone=a,ssd", "zone=a", "zone=b,ssd,gpu", "zone=c"};

static void begin(struct fake_cluster *c, unsigned node)
{
    if (!c->traits[node].weight)
        assert_int_equal(ph_traits_set(&c->traits[node], 1, labels[node % 4], NULL), 0);
    fc_begin(c, node, c->options);
    fc_link_all(c);
}

static struct fake_cluster *create(unsigned nodes, const char *options)
{
    struct fake_cluster *c = fc_create(0, options);
    for (unsigned node = 0; node < nodes; node++)
        begin(c, node);
    fc_settle(c);
    return c;
}

static void start(struct fake_cluster *c, const char *ids, const char *keys)
{
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), ids, keys), 5000), 0);
    fc_settle(c);
}

static void assert_fails(struct fake_cluster *c, struct ph_op *op, int code, const char *why)
{
    assert_int_equal(fc_wait(c, op, 5000), code);
    const char *said = *fc_failure(op) ? fc_failure(op) : ph_op_result(op)->text;
    if (!strstr(said, why))
        fail_msg("'%s' lacks '%s'", said, why);
}

/* Expects how many of PREFIX1 to PREFIXcount run on each node: "2 0 2 2". */
static void assert_loads(const struct fake_cluster *c, const char *prefix, unsigned count,
                         const char *expected)
{
    unsigned loads[FC_NODES] = {0};
    char id[32], text[64];
    for (unsigned i = 1; i <= count; i++) {
        snprintf(id, sizeof id, "%s%u", prefix, i);
        int node = fc_where(c, id);
        if (node < 0) {
            fc_dump(c);
            fail_msg("%s runs on no node, or on two", id);
        }
        loads[node]++;
    }
    snprintf(text, sizeof text, "%u %u %u %u", loads[0], loads[1], loads[2], loads[3]);
    assert_string_equal(text, expected);
}

static const char *reason_of(struct fake_cluster *c, unsigned node, const char *id)
{
    const struct ph_hub *hub = &fc_hub(c, node)->hub;
    enum ph_state state;
    const struct ph_entry *entry = ph_directory_find_rcu(hub->directory, id, strlen(id));
    const struct ph_placement *at = ph_entry_shown_rcu(ph_members_rcu(hub), entry, &state);
    assert_int_equal(state, PH_STATE_BACKOFF);
    return ph_placement_reason_rcu(at);
}

/* ---- Rules ----------------------------------------------------------------------------------- */

/* Each child has one instance, on a node that it asks for: none begins elsewhere first. */
static void children_start_only_where_their_rules_allow(void **state)
{
    (void)state;
    struct fake_cluster *c = create(4, "");
    start(c, "a[1..20]", "on=n2");
    assert_loads(c, "a", 20, "0 20 0 0");
    start(c, "b[1..20]", "on=label:ssd+zone=b");
    assert_loads(c, "b", 20, "0 0 20 0");
    start(c, "c[1..20]", "not_on=label:ssd,n2");
    assert_loads(c, "c", 20, "0 0 0 20");
    start(c, "d[1..20]", "on=label:zone=a not_on=n2");
    assert_loads(c, "d", 20, "20 0 0 0");
    assert_int_equal(fc_starts(c), 80);
    fc_assert_at_rest(c);
    fc_destroy(c);
}

/* The answer comes when the child runs, whichever node is asked and whichever creates it. */
static void start_is_answered_when_the_child_runs(void **state)
{
    (void)state;
    struct fake_cluster *c = create(3, "");
    for (unsigned i = 0; i < 18; i++) {
        char id[16];
        snprintf(id, sizeof id, "a%u", i);
        assert_int_equal(fc_wait(c, fake_start(fc_hub(c, i % 3), id, "on=n3"), 1000), 0);
        assert_int_equal(fc_where(c, id), 2);
    }
    fc_destroy(c);
}

/* A typing error disturbs nothing, not even the child that it would replace. */
static void start_without_a_matching_node_is_refused(void **state)
{
    (void)state;
    const struct ph_start_options replace = {.if_exists = PH_IF_EXISTS_REPLACE};
    struct fake_cluster *c = create(3, "");
    start(c, "a", "on=n2");
    assert_fails(c, fake_start_with(fc_hub(c, 0), "a", "on=label:sdd", replace), PH_EREFUSED,
                 "no node matches on=label:sdd");
    assert_fails(c, fc_pin(c, 0, "a", "n3"), PH_EREFUSED, "does not allow that node");
    assert_int_equal(fc_where(c, "a"), 1);
    assert_int_equal(fc_starts(c), 1);
    fc_destroy(c);
}

/* No other node steps in. */
static void start_fails_if_the_matching_node_cannot_run_it(void **state)
{
    (void)state;
    struct fake_cluster *c = create(3, "");
    c->nodes[2]->fails_all = true;
    for (unsigned i = 0; i < 9; i++) {
        char id[16];
        snprintf(id, sizeof id, "a%u", i);
        assert_fails(c, fake_start(fc_hub(c, i % 3), id, "on=n3"), PH_EFAILED, "no such program");
    }
    assert_int_equal(c->nodes[0]->starts + c->nodes[1]->starts, 0);
    fc_destroy(c);
}

/* It says why on every node, and starts when its node is back. */
static void child_waits_while_its_node_is_dead(void **state)
{
    (void)state;
    struct fake_cluster *c = create(3, "");
    start(c, "a[1..6]", "on=label:gpu");
    fc_kill(c, 2, false);
    fc_settle(c);
    assert_int_equal(fc_starts(c), 0);
    for (unsigned node = 0; node < 2; node++)
        assert_non_null(strstr(reason_of(c, node, "a1"), "no node matches on=label:gpu"));
    begin(c, 2);
    fc_settle(c);
    assert_loads(c, "a", 6, "0 0 6 0");
    assert_int_equal(fc_starts(c), 6);
    fc_destroy(c);
}

/* While its only node is away, another one keeps state and messages. */
static void state_outlasts_the_leave_of_the_only_node(void **state)
{
    (void)state;
    struct fake_cluster *c = create(3, "");
    start(c, "a[1..6]", "on=n3");
    assert_int_equal(fc_wait(c, fc_leave(c, 2), 5000), 0);
    fc_send(c, 0, "a1", "kept");
    assert_int_equal(fc_wait(c, fc_drain(c, 0, "n2", true), 5000), 0);
    assert_int_equal(fc_wait(c, fc_join(c, 2), 5000), 0);
    fc_run(c, 5000);
    assert_loads(c, "a", 6, "0 0 6 0");
    assert_string_equal(fc_state(c, "a1"), "born n3 n3");
    assert_int_equal(fc_heard(c, "a1", "kept"), 1);
    fc_destroy(c);
}

/* A drain stops no child for lack of another node. */
static void drained_node_keeps_what_may_run_nowhere_else(void **state)
{
    (void)state;
    struct fake_cluster *c = create(3, "");
    start(c, "a[1..6]", "on=n3");
    start(c, "b[1..6]", "on=n3,n1");
    assert_int_equal(fc_wait(c, fc_drain(c, 0, "n3", true), 20000), PH_EFAILED);
    assert_loads(c, "a", 6, "0 0 6 0");
    assert_loads(c, "b", 6, "6 0 0 0");
    fc_destroy(c);
}

/* Rules of a configuration change without a restart: the child moves with its state. */
static void new_rule_of_a_configuration_moves_the_child(void **state)
{
    (void)state;
    const struct ph_start_options replace = {.if_exists = PH_IF_EXISTS_REPLACE};
    struct fake_cluster *c = create(3, "");
    start(c, "a", "configured=yes on=n2");
    struct ph_op *op = fake_start_with(fc_hub(c, 0), "a", "configured=yes on=n3", replace);
    assert_int_equal(fc_wait(c, op, 5000), 0);
    fc_run(c, 1000);
    assert_string_equal(fc_state(c, "a"), "born n2 n3");
    fc_destroy(c);
}

/* New options also end the note that its proper node could not run the child. */
static void updated_child_goes_back_to_its_node(void **state)
{
    (void)state;
    const struct ph_start_options reload = {.if_exists = PH_IF_EXISTS_KEEP, .force = true};
    struct fake_cluster *c = create(2, "");
    int owner = fc_owner(c, 0, "a");
    c->nodes[owner]->fails = "a";
    start(c, "a", "configured=yes");
    fc_run_until_at(c, "a", 1 - owner);
    c->nodes[owner]->fails = NULL;
    struct ph_op *op = fake_start_with(fc_hub(c, 0), "a", "configured=yes tags=new", reload);
    assert_int_equal(fc_wait(c, op, 500), 0);
    fc_run(c, 500);
    assert_int_equal(fc_where(c, "a"), owner);
    fc_destroy(c);
}

/* Test 3 of the reference's integration tests, and its mapping as an order of preference. */
static void reference_3_guided(void **state)
{
    (void)state;
    struct fake_cluster *c = create(3, "distribution=guided");
    assert_fails(c, fake_start(fc_hub(c, 0), "a", ""), PH_EREFUSED, "add on=NODE");
    start(c, "a[1..9]", "on=n3,n1");
    assert_loads(c, "a", 9, "0 0 9 0");
    assert_int_equal(fc_starts(c), 9);
    fc_kill(c, 2, false);
    fc_settle(c);
    assert_loads(c, "a", 9, "9 0 0 0");
    fc_destroy(c);
}

/* A node with three times the weight has about three times the children. */
static void weights_set_the_shares(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create(0, "");
    assert_int_equal(ph_traits_set(&c->traits[1], 3, NULL, NULL), 0);
    begin(c, 0);
    begin(c, 1);
    fc_settle(c);
    start(c, "a[1..1000]", "");
    assert_in_range(fc_local(c, 1), 700, 800);
    assert_int_equal(fc_starts(c), 1000);
    fc_destroy(c);
}

/* It knows no rules: new ones are refused, and children that follow theirs are not disturbed. */
static void older_member_disturbs_no_child_with_rules(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "");
    start(c, "a[1..12]", "on=label:ssd");
    c->protocols[2] = PH_PROTOCOL_TRAITS - 1;
    begin(c, 2);
    fc_run(c, 10000);
    assert_int_equal(fc_members(c, 0)->in_view, 3);
    assert_loads(c, "a", 12, "12 0 0 0");
    assert_int_equal(fc_starts(c), 12);
    assert_fails(c, fake_start(fc_hub(c, 0), "b", "on=label:ssd"), PH_EREFUSED,
                 "'n3' is of an older");
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "b", "on=n2"), 5000), 0);
    fc_destroy(c);
}

/* ---- Spreading ------------------------------------------------------------------------------- */

static uint64_t planned_moves(struct fake_cluster *c, enum ph_plan_kind kind, const char *node)
{
    struct ph_plan plan;
    struct ph_plan_change change = {.kind = kind, .node = node};
    assert_int_equal(ph_plan_make(&fc_hub(c, 0)->hub, change, &plan, NULL), 0);
    uint64_t moves = plan.moves;
    ph_plan_fini(&plan);
    return moves;
}

/* Each starts once, at its place. A join moves the new node's share, a death what ran there. */
static void even_distribution_moves_the_least(void **state)
{
    (void)state;
    struct fake_cluster *c = create(3, "distribution=even");
    start(c, "a[1..12]", "");
    assert_loads(c, "a", 12, "4 4 4 0");
    assert_int_equal(fc_starts(c), 12);
    assert_int_equal(planned_moves(c, PH_PLAN_JOIN, "n4"), 3);
    begin(c, 3);
    fc_settle(c);
    assert_loads(c, "a", 12, "3 3 3 3");
    assert_int_equal(fc_starts(c), 15);
    assert_int_equal(planned_moves(c, PH_PLAN_LEAVE, "n2"), 3);
    uint64_t others = fc_starts(c) - c->nodes[1]->starts;
    fc_kill(c, 1, false);
    fc_settle(c);
    assert_loads(c, "a", 12, "4 0 4 4");
    assert_int_equal(fc_starts(c), others + 3);
    fc_destroy(c);
}

/* A promoted replica may be on a full node: it moves on, and no other child does. */
static void promotion_drives_no_other_child_away(void **state)
{
    (void)state;
    for (unsigned lost = 1; lost < 4; lost++) {
        struct fake_cluster *c = create(4, "redundancy=replica replica.model=active_passive");
        char ids[24][16], states[24][32];
        int nodes[24];
        start(c, "a[1..24]", "spread=node");
        for (unsigned i = 0; i < 24; i++) {
            snprintf(ids[i], sizeof ids[i], "a%u", i + 1);
            snprintf(states[i], sizeof states[i], "%s", fc_state(c, ids[i]));
            nodes[i] = fc_where(c, ids[i]);
        }
        fc_kill(c, lost, false);
        fc_settle(c);
        for (unsigned i = 0; i < 24; i++)
            if (nodes[i] != (int)lost)
                assert_string_equal(fc_state(c, ids[i]), states[i]);
        fc_destroy(c);
    }
}

/* A join takes no primary from among its equals, and a drained name gets nothing. */
static void plan_knows_what_stays(void **state)
{
    (void)state;
    struct fake_cluster *c = create(1, "redundancy=replica");
    start(c, "a[1..6]", "spread=node");
    assert_int_equal(planned_moves(c, PH_PLAN_JOIN, "n2"), 0); /* it would get the replicas */
    fc_destroy(c);
    c = create(2, "");
    start(c, "a[1..20]", "");
    assert_int_equal(fc_wait(c, fc_drain(c, 0, "n2", true), 5000), 0);
    fc_kill(c, 1, false);
    fc_settle(c);
    assert_int_equal(planned_moves(c, PH_PLAN_JOIN, "n2"), 0);
    assert_true(planned_moves(c, PH_PLAN_JOIN, "n3") > 0);
    fc_destroy(c);
}

/* A mistyped rule in a configuration costs no running child. */
static void restart_ends_no_child_that_fits_nowhere(void **state)
{
    (void)state;
    const struct ph_start_options reload = {.if_exists = PH_IF_EXISTS_KEEP, .force = true};
    struct fake_cluster *c = create(2, "");
    start(c, "a", "configured=yes on=n2");
    struct ph_op *op = fake_start_with(fc_hub(c, 0), "a", "configured=yes on=label:sdd", reload);
    assert_int_equal(fc_wait(c, op, 5000), 0);
    fc_run(c, 1000);
    assert_fails(c, fake_restart(fc_hub(c, 0), "a"), PH_ESTOPPING, "no node could start it again");
    assert_int_equal(fc_where(c, "a"), 1);
    assert_int_equal(fc_starts(c), 1);
    fc_destroy(c);
}

/* Children that come one by one fill the gaps, and none of them moves another one. */
static void single_starts_spread_evenly(void **state)
{
    (void)state;
    struct fake_cluster *c = create(4, "distribution=even");
    for (unsigned i = 1; i <= 8; i++) {
        char id[16];
        snprintf(id, sizeof id, "a%u", i);
        start(c, id, "");
    }
    assert_loads(c, "a", 8, "2 2 2 2");
    assert_int_equal(fc_starts(c), 8);
    fc_destroy(c);
}

/* Each group by itself, and a zone of two nodes counts once. */
static void group_spreads_over_zones(void **state)
{
    (void)state;
    struct fake_cluster *c = create(4, "");
    start(c, "web-[1..6]", "spread=label:zone not_on=n2");
    start(c, "db-[1..3]", "spread=label:zone not_on=n1");
    start(c, "agent-[1..4]", "spread=node");
    assert_loads(c, "web-", 6, "2 0 2 2");
    assert_loads(c, "db-", 3, "0 1 1 1");
    assert_loads(c, "agent-", 4, "1 1 1 1");
    assert_int_equal(fc_starts(c), 13);
    fc_kill(c, 3, false);
    fc_settle(c);
    assert_loads(c, "web-", 6, "3 0 3 0");
    begin(c, 3);
    fc_settle(c);
    assert_loads(c, "web-", 6, "2 0 2 2");
    fc_destroy(c);
}

/* What is found out about the nodes for one group does not count for another. */
static void groups_have_their_own_rules_and_labels(void **state)
{
    (void)state;
    static const char *const places[] = {"zone=a,rack=1", "zone=a,rack=2", "zone=b,rack=2"};
    struct fake_cluster *c = fc_create(0, "");
    for (unsigned node = 0; node < 3; node++) {
        assert_int_equal(ph_traits_set(&c->traits[node], 1, places[node], NULL), 0);
        begin(c, node);
    }
    fc_settle(c);
    (void)fake_start(fc_hub(c, 0), "r[1..60]", "spread=label:rack on=n1,n2");
    start(c, "s[1..60]", "spread=label:zone on=n2,n3");
    assert_loads(c, "r", 60, "30 30 0 0");
    assert_loads(c, "s", 60, "0 30 30 0");
    fc_destroy(c);
}

/* Pinned children count, and the others make room for them. */
static void pins_count_in_an_even_hub(void **state)
{
    (void)state;
    struct fake_cluster *c = create(4, "distribution=even");
    start(c, "a[1..8]", "");
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "a[1..2]", "n4"), 5000), 0);
    fc_settle(c);
    assert_loads(c, "a", 2, "0 0 0 2");
    assert_loads(c, "a", 8, "2 2 2 2");
    fc_destroy(c);
}

static void assert_assigned(const struct fake_cluster *c, const char *id, int owner)
{
    for (unsigned node = 0; node < FC_NODES; node++)
        if (c->nodes[node])
            assert_int_equal(fc_owner(c, node, id), owner);
}

/* The youngest child of a full node has to go. A restart makes another one the youngest, although
 * no child changes its node or its intent. */
static void restart_in_place_spreads_anew(void **state)
{
    (void)state;
    struct fake_cluster *c = create(1, "");
    start(c, "a1", "spread=node");
    start(c, "a2", "spread=node");
    c->nodes[0]->busy = true;
    begin(c, 1);
    fc_run(c, 2000);
    assert_assigned(c, "a1", 0);
    assert_assigned(c, "a2", 1);
    fc_crash(c, 0, "a1");
    fc_run(c, 500);
    assert_loads(c, "a", 2, "2 0 0 0");
    assert_assigned(c, "a1", 1);
    assert_assigned(c, "a2", 0);
    fc_destroy(c);
}

/* n1 has one child too many, and its youngest may run nowhere else. So an older one goes when n2
 * joins, and not when a restart makes it the youngest. */
static void restart_moves_nothing_where_rules_bind_the_youngest(void **state)
{
    (void)state;
    struct fake_cluster *c = create(1, "");
    start(c, "a1", "spread=node not_on=n3");
    start(c, "a2", "spread=node on=n1");
    begin(c, 1);
    fc_settle(c);
    int before = fc_where(c, "a1");
    fc_crash(c, (unsigned)before, "a1");
    fc_run(c, 1000);
    fc_settle(c);
    assert_int_equal(fc_where(c, "a1"), before);
    assert_loads(c, "a", 2, "1 1 0 0");
    fc_destroy(c);
}

/* An older member would leave both where they are, and all have to divide a group alike. */
static void older_child_goes_only_when_all_know_that_rule(void **state)
{
    (void)state;
    struct fake_cluster *c = create(1, "");
    start(c, "a1", "spread=node not_on=n3");
    start(c, "a2", "spread=node on=n1");
    c->protocols[1] = PH_PROTOCOL_RELIEF - 1;
    begin(c, 1);
    fc_settle(c);
    assert_loads(c, "a", 2, "2 0 0 0");
    fc_destroy(c);
}

/* Two children are pinned to n1, which writes a newer intent while the removal of a pin is on its
 * way there. That frees the child, although it is not the latest change. */
static void pin_older_than_the_intent_spreads_anew(void **state)
{
    (void)state;
    const struct ph_start_options reload = {.if_exists = PH_IF_EXISTS_KEEP, .force = true};
    struct fake_cluster *c = create(2, "");
    start(c, "a[1..2]", "configured=yes spread=node");
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "a[1..2]", "n1"), 5000), 0);
    fc_settle(c);
    assert_loads(c, "a", 2, "2 0 0 0");
    const struct ph_entry *entry = ph_directory_find_rcu(c->nodes[0]->directory, "a2", 2);
    c->pipes[1][0].stream_ms = 300;
    fc_pin(c, 1, "a2", "");
    fc_run(c, 50);
    fake_start_with(fc_hub(c, 0), "a2", "configured=yes spread=node max_restarts=7", reload);
    fc_run(c, 100);
    uint64_t wanted = ph_entry_wanted(entry);
    assert_int_not_equal(ph_entry_pin(entry), 0);
    fc_run(c, 3000);
    assert_int_equal(ph_entry_pin(entry), 0);
    assert_int_equal(ph_entry_wanted(entry), wanted);
    assert_assigned(c, "a2", 1);
    assert_loads(c, "a", 2, "1 1 0 0");
    fc_destroy(c);
}

/* Beyond the limit children are placed by their ids alone, and below it evenly again. */
static void too_many_children_are_not_spread(void **state)
{
    (void)state;
    for (unsigned even = 0; even < 2; even++) {
        struct fake_cluster *c = create(4, even ? "distribution=even" : "");
        start(c, "a[1..1100]", even ? "" : "spread=node");
        assert_int_equal(fake_count_records(fc_hub(c, 0), "spread_off"), 1);
        assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 0), "a[1001..1100]"), 5000), 0);
        fc_settle(c);
        assert_loads(c, "a", PH_SPREAD_MAX, "250 250 250 250");
        fc_destroy(c);
    }
}

/* ---- All together ---------------------------------------------------------------------------- */

/* Node 0 stays, and one of the others is disturbed. */
static void disturb(struct fake_cluster *c, struct ph_prng *prng)
{
    static const char *const rules[] = {"on=n2", "on=label:ssd", "not_on=n1", "spread=label:zone",
                                        ""};
    const struct ph_start_options replace = {.if_exists = PH_IF_EXISTS_REPLACE};
    unsigned node = 1 + (unsigned)ph_prng_below(prng, 3);
    char keys[64];
    snprintf(keys, sizeof keys, "retry=1m %s", rules[ph_prng_below(prng, 5)]);
    if (!c->nodes[node])
        begin(c, node);
    else if (ph_prng_below(prng, 3) == 0)
        fc_kill(c, node, ph_prng_below(prng, 2));
    else if (ph_prng_below(prng, 2))
        (void)fake_start_with(fc_hub(c, node), "any[1..4]", keys, replace);
    else
        fc_break(c, 0, node);
    fc_run(c, ph_prng_below(prng, 2) ? ph_prng_below(prng, 30) : ph_prng_below(prng, 5000));
}

#define MAJORITY "partition=majority majority.initial_size=4"

/* Under a majority no child runs twice, also while its rules change. In the end all is in place. */
static void random_faults_keep_the_rules(void **state)
{
    (void)state;
    const char *seeds = getenv("SEEDS");
    for (uint64_t seed = 1; seed <= (seeds ? strtoull(seeds, NULL, 10) : 20); seed++) {
        struct ph_prng prng;
        ph_prng_init(&prng, seed);
        struct fake_cluster *c = create(4, seed % 2 ? MAJORITY : MAJORITY " distribution=even");
        start(c, "web-[1..6]", "spread=label:zone not_on=n2");
        start(c, "gpu-[1..3]", "on=label:gpu");
        start(c, "any[1..4]", "");
        for (unsigned i = 0; i < 30; i++)
            disturb(c, &prng);
        for (unsigned node = 1; node < 4; node++)
            if (!c->nodes[node])
                begin(c, node);
        fc_run(c, 10000);
        fc_settle(c);
        assert_loads(c, "web-", 6, "2 0 2 2");
        assert_loads(c, "gpu-", 3, "0 0 3 0");
        assert_int_equal(fc_where(c, "any1"), fc_owner(c, 0, "any1"));
        assert_int_equal(c->doubled, 0);
        fc_destroy(c);
    }
}

/* The target has the new rules before the source's offer, which an older intent had allowed. */
static void move_under_way_obeys_new_rules(void **state)
{
    (void)state;
    struct fake_cluster *c = create(3, "migration=hot distribution=even");
    start(c, "a", "on=n1,n2");
    unsigned source = (unsigned)fc_where(c, "a"), target = !source;
    c->pipes[2][source].late_ms = c->pipes[target][source].late_ms = 200;
    c->pipes[source][target].late_ms = 50;
    (void)fc_drain(c, source, source ? "n2" : "n1", true);
    struct ph_start_options replace = {.if_exists = PH_IF_EXISTS_REPLACE};
    assert_int_equal(fc_wait(c, fake_start_with(fc_hub(c, 2), "a", "on=n3", replace), 10000), 0);
    assert_int_equal(fc_where(c, "a"), 2);
    assert_int_equal(c->nodes[target]->starts, 0);
    fc_destroy(c);
}

/* The new spec sends it to n2, where it never runs. */
static void start_of_a_child_that_is_stopped_on_its_way_fails(void **state)
{
    (void)state;
    struct fake_cluster *c = create(3, "");
    char id[16];
    fc_start_one(c, id);
    c->nodes[1]->slow = true;
    struct ph_start_options replace = {.if_exists = PH_IF_EXISTS_REPLACE};
    struct ph_op *op = fake_start_with(fc_hub(c, 0), id, "on=n2", replace);
    assert_int_equal(fc_wait(c, op, 100), 1);
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 2), id), 20000), 0);
    assert_fails(c, op, PH_ESUPERSEDED, "stopped by another request");
    fc_destroy(c);
}

/* Calling it back would be for nothing: its start takes longer than migrate.timeout every time. */
static void slow_start_is_not_called_back_to_a_node_that_may_not_run_it(void **state)
{
    (void)state;
    struct fake_cluster *c = create(3, "migrate.timeout=2s");
    char id[16];
    fc_start_one(c, id);
    c->nodes[1]->slow = true;
    struct ph_start_options replace = {.if_exists = PH_IF_EXISTS_REPLACE};
    struct ph_op *op = fake_start_with(fc_hub(c, 0), id, "on=n2", replace);
    assert_int_equal(fc_wait(c, op, 9000), 1);
    fake_up(fc_hub(c, 1), id);
    assert_int_equal(fc_wait(c, op, 100), 0);
    assert_int_equal(c->nodes[1]->starts, 1);
    fc_settle(c);
    fc_destroy(c);
}

/* Two sides meet, and the instance that stays gets a rule that sends it to the other one's node. */
static void loser_makes_room_for_a_winner_with_a_new_rule(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "");
    struct ph_start_options replace = {.if_exists = PH_IF_EXISTS_REPLACE};
    start(c, "w", "on=n1,n2");
    unsigned winner = (unsigned)fc_where(c, "w"), loser = !winner;
    fc_split(c, 1 << 0);
    fc_run(c, 10000);
    c->nodes[winner]->deaf = true;
    fc_heal(c);
    fc_run(c, 5000);
    struct ph_op *op = fake_start_with(fc_hub(c, winner), "w", loser ? "on=n2" : "on=n1", replace);
    assert_int_equal(fc_wait(c, op, 20000), 0);
    assert_int_equal(fc_where(c, "w"), loser);
    assert_int_equal(fc_hub(c, loser)->hub.cluster->merges.conflicts.count, 1);
    fc_destroy(c);
}

/* The node that creates a child hands it on before its owner has heard of the request. */
static void slow_link_to_the_owner_aborts_no_move(void **state)
{
    (void)state;
    struct fake_cluster *c = create(3, "");
    c->pipes[0][2].stream_ms = 200;
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "a[1..20]", "on=n3"), 1000), 0);
    assert_int_equal(fake_count_records(fc_hub(c, 1), "move_aborted"), 0);
    assert_true(fc_hub(c, 1)->hub.cluster->moves.done_count > 0);
    fc_destroy(c);
}

/* A leaving node hands the child to a keeper, whose new rule sends it further. */
static void start_goes_on_with_a_child_that_passes_its_node(void **state)
{
    (void)state;
    const struct ph_start_options replace = {.if_exists = PH_IF_EXISTS_REPLACE};
    for (unsigned asker = 1; asker < 3; asker++) {
        struct fake_cluster *c = create(3, "");
        unsigned owner = 3 - asker;
        start(c, "w", "on=n1");
        c->pipes[0][1].stream_ms = c->pipes[0][2].stream_ms = 300;
        fc_leave(c, 0);
        while (fc_where(c, "w") == 0)
            fc_run(c, 1);
        c->nodes[owner]->slow = true;
        struct ph_op *op =
            fake_start_with(fc_hub(c, asker), "w", owner == 1 ? "on=n2" : "on=n3", replace);
        assert_int_equal(fc_wait(c, op, 5000), 1);
        fake_up(fc_hub(c, owner), "w");
        assert_int_equal(fc_wait(c, op, 1000), 0);
        fc_destroy(c);
    }
}

/* Most of these children are created by one node and run by another one. */
static void start_by_rules_is_no_move(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "move.rate=1");
    unsigned calls = 0;
    for (unsigned node = 0; node < 3; node++) {
        fc_listen(c, node, "pre_children_redistribution", fc_count_call, &calls);
        fc_listen(c, node, "children_migrated", fc_count_call, &calls);
    }
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "c-[1..30]", "on=n1"), 500), 0);
    assert_int_equal(calls, 0);
    for (unsigned node = 0; node < 3; node++) {
        assert_int_equal(fake_count_records(fc_hub(c, node), "child_left"), 0);
        assert_int_equal(fake_count_records(fc_hub(c, node), "child_moved"), 0);
    }
    fc_destroy(c);
}

/* Its failure is for its own rules to judge, and sends it back to no node. Whoever has asked hears
 * of it. */
static void start_by_rules_belongs_to_its_node_at_once(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 18; i++) {
        struct fake_cluster *c = create(3, "");
        char id[16];
        snprintf(id, sizeof id, "job-%u", i / 3);
        c->nodes[0]->slow = true;
        struct ph_op *op = fake_start(fc_hub(c, i % 3), id, "on=n1 restart=temporary");
        assert_int_equal(fc_wait(c, op, 1000), 1);
        assert_int_equal(fc_local(c, 1) + fc_local(c, 2), 0);
        fc_crash(c, 0, id);
        assert_true(fc_wait(c, op, 1000) < 0);
        fc_run(c, 15000);
        assert_int_equal(fc_starts(c), 1);
        fc_destroy(c);
    }
}

/* The hub need not be at rest for a drain to find that a child cannot leave. */
static void drain_fails_although_other_children_restart(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "");
    start(c, "only", "on=n2");
    start(c, "shaky", "on=n1 max_restarts=1000");
    struct ph_op *drain = fc_drain(c, 0, "n2", true);
    for (unsigned i = 0; i < 10; i++) {
        fake_restart(fc_hub(c, 0), "shaky");
        fc_run(c, 1000);
    }
    assert_int_equal(fake_code(drain), PH_EFAILED);
    fc_destroy(c);
}

/* move.rate spares healthy children, and keeps none down. */
static void takeover_by_rules_ignores_the_rate_of_moves(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "move.rate=1");
    fc_start_many(c, 30, "not_on=n2");
    fc_kill(c, 0, false);
    fc_run(c, 500);
    assert_int_equal(fc_count_on(c, 30, 2), 30);
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(children_start_only_where_their_rules_allow),
        cmocka_unit_test(start_is_answered_when_the_child_runs),
        cmocka_unit_test(start_without_a_matching_node_is_refused),
        cmocka_unit_test(start_fails_if_the_matching_node_cannot_run_it),
        cmocka_unit_test(child_waits_while_its_node_is_dead),
        cmocka_unit_test(state_outlasts_the_leave_of_the_only_node),
        cmocka_unit_test(drained_node_keeps_what_may_run_nowhere_else),
        cmocka_unit_test(new_rule_of_a_configuration_moves_the_child),
        cmocka_unit_test(updated_child_goes_back_to_its_node),
        cmocka_unit_test(reference_3_guided),
        cmocka_unit_test(weights_set_the_shares),
        cmocka_unit_test(older_member_disturbs_no_child_with_rules),
        cmocka_unit_test(even_distribution_moves_the_least),
        cmocka_unit_test(single_starts_spread_evenly),
        cmocka_unit_test(group_spreads_over_zones),
        cmocka_unit_test(groups_have_their_own_rules_and_labels),
        cmocka_unit_test(pins_count_in_an_even_hub),
        cmocka_unit_test(restart_in_place_spreads_anew),
        cmocka_unit_test(restart_moves_nothing_where_rules_bind_the_youngest),
        cmocka_unit_test(older_child_goes_only_when_all_know_that_rule),
        cmocka_unit_test(pin_older_than_the_intent_spreads_anew),
        cmocka_unit_test(too_many_children_are_not_spread),
        cmocka_unit_test(random_faults_keep_the_rules),
        cmocka_unit_test(move_under_way_obeys_new_rules),
        cmocka_unit_test(start_of_a_child_that_is_stopped_on_its_way_fails),
        cmocka_unit_test(slow_start_is_not_called_back_to_a_node_that_may_not_run_it),
        cmocka_unit_test(loser_makes_room_for_a_winner_with_a_new_rule),
        cmocka_unit_test(slow_link_to_the_owner_aborts_no_move),
        cmocka_unit_test(start_goes_on_with_a_child_that_passes_its_node),
        cmocka_unit_test(promotion_drives_no_other_child_away),
        cmocka_unit_test(plan_knows_what_stays),
        cmocka_unit_test(restart_ends_no_child_that_fits_nowhere),
        cmocka_unit_test(start_by_rules_is_no_move),
        cmocka_unit_test(start_by_rules_belongs_to_its_node_at_once),
        cmocka_unit_test(drain_fails_although_other_children_restart),
        cmocka_unit_test(takeover_by_rules_ignores_the_rate_of_moves),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
