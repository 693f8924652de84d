/* A child with a streamed state begins empty after a takeover: when `state_lost` says so. */
#include "tests/lib/fakecluster_many.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/cluster/replicas.h"

#define WARM "redundancy=replica replica.model=active_passive replica.stream=1s "
#define MAJORITY WARM "partition=majority"

enum { NODES = 3, FENCED_MS = 20000 };

/* The cluster, and what its nodes had of c-1 at the beginning. */
struct scene {
    struct fake_cluster *c;
    unsigned primary, replica, spare;
};

static struct fc_kid *kid_of(struct scene s)
{
    return ph_child_tail(fake_child(fc_hub(s.c, s.primary), "c-1"));
}

/* Three nodes with journals, and c-1, which has streamed that state if it is warm. */
static struct scene create(const char *options, const char *keys, const char *state)
{
    struct scene s = {.c = fc_create(0, options)};
    s.c->keeps = true;
    for (unsigned node = 0; node < NODES; node++)
        fc_begin(s.c, node, options);
    fc_link_all(s.c);
    fc_settle(s.c);
    fc_start_many(s.c, 1, keys);
    s.primary = (unsigned)fc_where(s.c, "c-1");
    s.replica = (s.primary + 1) % NODES;
    if (!fc_local(s.c, s.replica))
        s.replica = (s.primary + 2) % NODES;
    s.spare = NODES - s.primary - s.replica;
    snprintf(kid_of(s)->state, sizeof kid_of(s)->state, "%s", state);
    fc_run(s.c, 1010);
    return s;
}

/* All settle, with c-1 in a state that begins so, and with that many reports. */
static void finish(struct scene s, const char *state, unsigned reports)
{
    size_t count = 0;
    fc_run(s.c, FENCED_MS);
    fc_settle(s.c);
    assert_memory_equal(fc_state(s.c, "c-1"), state, strlen(state));
    for (unsigned node = 0; node < NODES; node++)
        count += s.c->nodes[node] ? fake_count_records(fc_hub(s.c, node), "state_lost") : 0;
    assert_int_equal(count, reports);
    fc_destroy(s.c);
}

static void cut_off(struct scene s, unsigned node)
{
    fc_split(s.c, 1u << node);
    fc_run(s.c, FENCED_MS);
}

static void cut_all_apart(struct scene s)
{
    fc_split(s.c, 1u << s.primary);
    cut_off(s, s.replica);
    assert_int_equal(fc_where(s.c, "c-1"), FC_NOWHERE);
}

static void bring_back(struct scene s)
{
    for (unsigned node = 0; node < NODES; node++)
        if (!s.c->nodes[node])
            fc_begin(s.c, node, s.c->options);
    fc_heal(s.c);
    fc_link_all(s.c);
}

/* The promoted replica's node dies before another node has a copy. */
static void lose_the_heir(struct scene s)
{
    s.c->drop[PH_FRAME_STATE] = 1000;
    fc_run(s.c, FENCED_MS);
    assert_string_equal(fake_last(fc_hub(s.c, s.replica), "replica_promoted", "c-1")->type,
                        "replica_promoted");
    fc_kill(s.c, s.replica, false);
    s.c->drop[PH_FRAME_STATE] = 0;
}

/* Of the nodes that were fenced with the state one tells, and not again after a failed start. */
static void state_that_fences_have_dropped_is_told_once(void **state)
{
    (void)state;
    struct scene s = create(MAJORITY, "", "old");
    cut_all_apart(s);
    s.c->nodes[s.primary]->slow = true;
    fc_heal(s.c);
    fc_run(s.c, FENCED_MS);
    assert_string_equal(fake_last(fc_hub(s.c, s.primary), "state_lost", "c-1")->type, "state_lost");
    s.c->nodes[s.primary]->slow = false;
    fc_crash(s.c, s.primary, "c-1");
    finish(s, "born", 1);
}

/* Either holder of the state tells if it has outlived the other nodes and starts the child. */
static void holder_that_has_lost_its_quorum_tells(void **state)
{
    (void)state;
    for (unsigned way = 0; way < 2; way++) {
        struct scene s = create(MAJORITY, "", "old");
        fc_kill(s.c, s.spare, true);
        fc_kill(s.c, way ? s.primary : s.replica, true);
        fc_run(s.c, FENCED_MS);
        fc_begin(s.c, s.spare, MAJORITY);
        fc_link(s.c, s.spare, way ? s.replica : s.primary);
        finish(s, "born", 1);
    }
}

/* The former primary tells when it returns after the only copy was lost with its heir. */
static void loss_after_a_promotion_is_told_by_a_former_holder(void **state)
{
    (void)state;
    struct scene s = create(MAJORITY, "", "old");
    fc_split(s.c, 1u << s.primary);
    lose_the_heir(s);
    fc_heal(s.c);
    finish(s, "born", 1);
}

/* A node that has restarted, or has never had the state, does not know that there was one. */
static void node_that_never_held_the_state_says_nothing(void **state)
{
    (void)state;
    struct scene s = create(MAJORITY, "", "old");
    fc_kill(s.c, s.primary, false);
    fc_kill(s.c, s.replica, false);
    fc_run(s.c, FENCED_MS);
    bring_back(s);
    finish(s, "born", 0);

    s = create(WARM, "", "old");
    fc_kill(s.c, s.primary, false);
    lose_the_heir(s);
    finish(s, "born", 0);
}

/* The state goes on in the majority, so the fenced node has nothing to tell. */
static void state_that_goes_on_elsewhere_is_not_told(void **state)
{
    (void)state;
    struct scene s = create(MAJORITY, "", "old");
    cut_off(s, s.primary);
    fc_heal(s.c);
    finish(s, "old", 0);
}

/* Under `diverge` a node that begins a child empty may only be cut off from its state. */
static void side_of_a_partition_says_nothing(void **state)
{
    (void)state;
    struct scene s = create(WARM, "", "old");
    s.c->merges = true;
    fc_cut(s.c, s.primary, s.replica);
    fc_cut(s.c, s.replica, s.primary);
    fc_run(s.c, FENCED_MS);
    unsigned out = fc_hub(s.c, s.primary)->hub.fenced ? s.primary : s.replica;
    assert_true(fc_hub(s.c, out)->hub.fenced);
    cut_off(s, out);
    assert_int_equal(fc_where(s.c, "c-1"), FC_DOUBLED);
    fc_heal(s.c);
    finish(s, "old", 0);
}

/* Nothing is lost by a child that saves no bytes, by one that cannot save, or by a job. */
static void child_without_a_streamed_state_loses_none(void **state)
{
    (void)state;
    static const char *const keys[] = {"", "args=plain", "restart=transient"};
    for (unsigned way = 0; way < 3; way++) {
        struct scene s = create(MAJORITY, keys[way], way ? "old" : "");
        cut_all_apart(s);
        fc_heal(s.c);
        finish(s, "born", 0);
    }
}

/* A `restart` or replacement that a fence interrupts was to drop the state anyway. */
static void request_that_drops_the_state_is_no_loss(void **state)
{
    (void)state;
    const struct ph_start_options replace = {.if_exists = PH_IF_EXISTS_REPLACE};
    for (unsigned way = 0; way < 4; way++) {
        struct scene s = create(MAJORITY, "", "old");
        struct fake_hub *hub = fc_hub(s.c, s.primary);
        s.c->nodes[s.primary]->slow = true;
        (void)(way & 1 ? fake_start_with(hub, "c-1", "args=new", replace)
                       : fake_restart(hub, "c-1"));
        fc_run(s.c, 100);
        cut_all_apart(s);
        s.c->nodes[s.primary]->slow = false;
        if (way & 2)
            fc_kill(s.c, s.primary, true);
        fc_heal(s.c);
        finish(s, "born", 0);
    }
}

/* The fenced node has missed the stop, and starts a new child of the same id and spec. */
static void first_start_of_the_next_child_is_no_loss(void **state)
{
    (void)state;
    struct scene s = create(MAJORITY, "", "old");
    cut_off(s, s.primary);
    assert_int_equal(fc_wait(s.c, fake_stop(fc_hub(s.c, s.spare), "c-1"), 5000), 0);
    s.c->nodes[s.replica]->slow = s.c->nodes[s.spare]->slow = true;
    (void)fake_start(fc_hub(s.c, s.spare), "c-1", "");
    fc_run(s.c, 100);
    fc_kill(s.c, s.replica, false);
    s.c->nodes[s.spare]->slow = false;
    fc_heal(s.c);
    finish(s, "born", 0);
}

/* The new instance, or its node, is lost before it has saved. */
static void state_from_before_a_restart_does_not_return(void **state)
{
    (void)state;
    for (unsigned loses_node = 0; loses_node < 2; loses_node++) {
        struct scene s = create(MAJORITY, "", "old");
        s.c->nodes[s.primary]->busy = true;
        assert_int_equal(fc_wait(s.c, fake_restart(fc_hub(s.c, s.spare), "c-1"), 1000), 0);
        fc_run(s.c, 5);
        if (loses_node) {
            fc_kill(s.c, s.primary, false);
            bring_back(s); /* without the placement that told of the restart */
        } else {
            fc_crash(s.c, s.primary, "c-1");
        }
        s.c->nodes[s.primary]->busy = false;
        finish(s, "born", 0);
    }
}

/* The replica is slow to end, and outlasts the placement that told of the restart. */
static void old_replica_does_not_get_warm_again(void **state)
{
    (void)state;
    struct scene s = create(MAJORITY, "", "old");
    const struct ph_entry *entry =
        ph_directory_find_rcu(s.c->nodes[s.replica]->directory, "c-1", 3);
    assert_true(ph_stream_is_warm(entry));
    s.c->nodes[s.primary]->busy = s.c->nodes[s.replica]->lingers = true;
    assert_int_equal(fc_wait(s.c, fake_restart(fc_hub(s.c, s.spare), "c-1"), 1000), 0);
    fc_run(s.c, 5);
    fc_kill(s.c, s.primary, false);
    fc_begin(s.c, s.primary, s.c->options);
    s.c->nodes[s.primary]->slow = true;
    fc_link_all(s.c);
    fc_run(s.c, 100);
    assert_false(ph_stream_is_warm(entry));
    fc_destroy(s.c);
}

/* A start of a known id counts as a restart. The later of two may follow the instance's birth. */
static void state_outlives_a_second_start(void **state)
{
    (void)state;
    struct scene s = create(WARM, "", "old");
    assert_int_equal(fc_wait(s.c, fake_stop(fc_hub(s.c, 0), "c-1"), 1000), 0);
    fc_settle(s.c);
    s.c->pipes[s.primary][s.replica].late_ms = 200;
    (void)fake_start(fc_hub(s.c, s.primary), "c-1", "");
    fc_run(s.c, 50);
    (void)fake_start(fc_hub(s.c, s.replica), "c-1", "");
    s.c->pipes[s.primary][s.replica].late_ms = 0;
    fc_settle(s.c);
    snprintf(kid_of(s)->state, sizeof kid_of(s)->state, "new");
    fc_run(s.c, 3000);
    s.c->nodes[s.replica]->busy = true;
    fc_kill(s.c, s.primary, false);
    fc_run(s.c, FENCED_MS);
    fc_crash(s.c, s.replica, "c-1");
    s.c->nodes[s.replica]->busy = false;
    finish(s, "new", 0);
}

/* States do not outlive all nodes, so their children start anew without a report. */
static void restart_of_all_nodes_is_no_loss(void **state)
{
    (void)state;
    struct scene s = create(MAJORITY, "", "old");
    for (unsigned node = 0; node < NODES; node++)
        fc_kill(s.c, node, true);
    bring_back(s);
    finish(s, "born", 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(state_that_fences_have_dropped_is_told_once),
        cmocka_unit_test(holder_that_has_lost_its_quorum_tells),
        cmocka_unit_test(loss_after_a_promotion_is_told_by_a_former_holder),
        cmocka_unit_test(node_that_never_held_the_state_says_nothing),
        cmocka_unit_test(state_that_goes_on_elsewhere_is_not_told),
        cmocka_unit_test(side_of_a_partition_says_nothing),
        cmocka_unit_test(child_without_a_streamed_state_loses_none),
        cmocka_unit_test(request_that_drops_the_state_is_no_loss),
        cmocka_unit_test(first_start_of_the_next_child_is_no_loss),
        cmocka_unit_test(state_from_before_a_restart_does_not_return),
        cmocka_unit_test(old_replica_does_not_get_warm_again),
        cmocka_unit_test(state_outlives_a_second_start),
        cmocka_unit_test(restart_of_all_nodes_is_no_loss),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
