/* ProcessHub's integration tests, by their numbers in docs/from-processhub.md, and those of its
 * faults that no other test covers. */
#include "tests/lib/fakecluster_many.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/spec/spec.h"
#include "tests/lib/fakecluster_quorum.h"

enum { NODES = 6, MANY = 1000 };

static void listen_all(struct fake_cluster *c, const char *hook, unsigned *calls)
{
    for (unsigned node = 0; node < FC_NODES; node++)
        if (c->nodes[node])
            fc_listen(c, node, hook, fc_count_call, calls);
}

static void assert_registries(const struct fake_cluster *c, unsigned count)
{
    for (unsigned node = 0; node < FC_NODES; node++) {
        if (!c->nodes[node])
            continue;
        const struct ph_directory *directory = c->nodes[node]->directory;
        assert_int_equal(ph_directory_wanted_count(directory), count);
        for (unsigned i = 1; i <= count; i++) {
            const struct ph_spec *spec =
                ph_entry_spec_rcu(ph_directory_find_rcu(directory, fc_id(i), strlen(fc_id(i))));
            assert_string_equal(spec->tags[0], "mine");
        }
    }
}

/* The hooks fire once for each instance, on its node. */
static void start_and_remove(const char *options, unsigned count, unsigned copies, bool work)
{
    struct fake_cluster *c = fc_create_settled(NODES, options);
    unsigned inserts = 0, removes = 0;
    listen_all(c, "registry_pid_insert", &inserts);
    listen_all(c, "registry_pid_remove", &removes);
    fc_start_many(c, count, "tags=mine");
    assert_registries(c, count);
    fc_assert_copies(c, count, copies, work);
    for (unsigned i = 1; i <= count; i++)
        assert_int_equal(fc_where(c, fc_id(i)), fc_owner(c, i % NODES, fc_id(i)));
    assert_int_equal(inserts, count * copies);
    fc_stop_many(c, count);
    assert_registries(c, 0);
    assert_int_equal(removes, count * copies);
    fc_destroy(c);
}

/* What n1 sends at once is lost, so the nodes have to find the difference themselves. */
static void lose_frames(struct fake_cluster *c)
{
    c->drop[PH_FRAME_PLACEMENTS] = c->drop[PH_FRAME_GOSSIP] = c->drop[PH_FRAME_INTENTS] = NODES - 1;
}

static void repair(const char *options, unsigned count)
{
    struct fake_cluster *c = fc_create_settled(NODES, options);
    lose_frames(c);
    fc_start_many(c, count, "tags=mine on=n1");
    assert_registries(c, count);
    fc_assert_copies(c, count, 1, false);
    lose_frames(c);
    fc_stop_many(c, count);
    assert_registries(c, 0);
    fc_destroy(c);
}

/* All registries have the same children with their tag, and then none. */
static void reference_1_start_and_remove_with_the_balancer(void **state)
{
    (void)state;
    start_and_remove("distribution=balancer", MANY, 1, false);
}

/* The same by hashes. */
static void reference_2_start_and_remove(void **state)
{
    (void)state;
    start_and_remove("", MANY, 1, false);
}

/* Starts and stops that were not propagated reach all nodes. */
static void reference_4_interval_sync(void **state)
{
    (void)state;
    repair("", MANY);
}

/* As 2. */
static void reference_5_gossip_start_and_remove(void **state)
{
    (void)state;
    start_and_remove("sync=gossip", 100, 1, false);
}

/* As 4. */
static void reference_6_gossip_interval_sync(void **state)
{
    (void)state;
    repair("sync=gossip", 100);
}

/* Every child that crashed has a new instance, which hooks and other nodes are told of. */
static void reference_7_process_failure_restarting(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(NODES, "");
    unsigned updates = 0;
    listen_all(c, "child_process_pid_update", &updates);
    fc_start_many(c, 100, "");
    for (unsigned i = 1; i <= 100; i++)
        fc_crash(c, (unsigned)fc_where(c, fc_id(i)), fc_id(i));
    fc_settle(c);
    assert_int_equal(updates, 100);
    for (unsigned i = 1; i <= 100; i++) {
        struct ph_placed placed;
        ph_placement_read_rcu(ph_entry_first_rcu(ph_directory_find_rcu(c->nodes[0]->directory,
                                                                       fc_id(i), strlen(fc_id(i)))),
                              &placed);
        assert_int_equal(placed.instance, 2);
    }
    fc_destroy(c);
}

/* Each child works on all nodes. */
static void reference_8_replication_on_all_nodes(void **state)
{
    (void)state;
    start_and_remove("redundancy=replica replica.factor=all", MANY, NODES, true);
}

/* Each child runs on one node, its owner, whatever replica.factor says. */
static void reference_9_singularity(void **state)
{
    (void)state;
    start_and_remove("redundancy=single replica.factor=3", MANY, 1, false);
}

/* Six nodes join and are killed, one by one; the first six are told of each. */
static void reference_10_divergence(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(NODES, "");
    unsigned joins = 0, leaves = 0;
    listen_all(c, "post_cluster_join", &joins);
    listen_all(c, "post_cluster_leave", &leaves);
    for (unsigned node = NODES; node < 2 * NODES; node++)
        fc_add(c, node);
    for (unsigned node = NODES; node < 2 * NODES; node++) {
        fc_kill(c, node, false);
        fc_settle(c);
    }
    assert_int_equal(fc_fences(c), 0);
    assert_int_equal(joins, NODES * NODES);
    assert_int_equal(leaves, NODES * NODES);
    fc_destroy(c);
}

/* Six of ten nodes go on, and remember the ten. */
static void reference_13_majority(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(NODES, "partition=majority");
    for (unsigned node = NODES; node < 10; node++)
        fc_add(c, node);
    for (unsigned node = NODES; node < 10; node++) {
        fc_kill(c, node, false);
        if (node != NODES + 1)
            fc_settle(c);
    }
    assert_int_equal(fc_fences(c), 0);
    fc_assert_sizes(c, 10);
    fc_destroy(c);
}

/* n1 has all children, then the others begin. Every child has the state that it had there. */
static void grow(const char *options, unsigned copies)
{
    struct fake_cluster *c = fc_create_settled(1, options);
    fc_start_many(c, MANY, "");
    for (unsigned node = 1; node < NODES; node++)
        fc_begin(c, node, options);
    fc_link_all(c);
    fc_settle(c);
    fc_assert_copies(c, MANY, copies, true);
    assert_in_range(fc_count_on(c, MANY, 0), 100, 400);
    for (unsigned i = 1; i <= MANY; i++)
        assert_memory_equal(fc_state(c, fc_id(i)), "born n1", 7);
    fc_destroy(c);
}

/* With two active instances of each. */
static void reference_14_cold_swap_with_replication(void **state)
{
    (void)state;
    grow("redundancy=replica", 2);
}

/* With standby instances. */
static void reference_15_hot_swap_with_handover(void **state)
{
    (void)state;
    grow("migration=hot hot.retention=3s", 1);
}

/* The survivors run all children, with their states and tags. */
static void reference_16_hot_swap_at_shutdown(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(NODES, "migration=hot");
    fc_start_many(c, MANY, "tags=mine");
    unsigned left = fc_count_on(c, MANY, 3);
    fc_end(c, 3);
    fc_settle(c);
    assert_registries(c, MANY);
    fc_assert_copies(c, MANY, 1, false);
    for (unsigned i = 1; i <= MANY; i++)
        left -= strncmp(fc_state(c, fc_id(i)), "born n4 n", 9) == 0;
    assert_int_equal(left, 0);
    fc_destroy(c);
}

/* The instance on the owner is active, and three others stand by. */
static void reference_17_replication_active_passive(void **state)
{
    (void)state;
    start_and_remove("redundancy=replica replica.factor=4 replica.model=active_passive", MANY, 4,
                     false);
}

/* Whatever its priority: the hub's own work is no handler. */
static void shutdown_handler_does_not_disturb_the_handover(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "migration=hot");
    unsigned calls = 0;
    fc_listen(c, 1, "coordinator_shutdown", fc_count_call, &calls);
    fc_start_many(c, 30, "");
    unsigned left = fc_count_on(c, 30, 1);
    fc_end(c, 1);
    fc_settle(c);
    for (unsigned i = 1; i <= 30; i++)
        left -= strcmp(fc_state(c, fc_id(i)), "born n2 n1") == 0;
    assert_int_equal(left, 0);
    assert_int_equal(calls, 1);
    fc_destroy(c);
}

/* n3 hears where the child runs, and of its restart, before it hears that it is wanted. */
static void row_of_an_unknown_child_does_no_harm(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "");
    enum ph_state listed;
    unsigned i = 1;
    while (fc_owner(c, 0, fc_id(i)) != 1)
        i++;
    c->pipes[0][2].stream_ms = 300;
    fc_start(c, 0, fc_id(i));
    fc_crash(c, 1, fc_id(i));
    fc_run(c, 10);
    assert_int_equal(fc_listed(c, 2, fc_id(i), &listed), FC_NOWHERE);
    fc_settle(c);
    fc_assert_listed_everywhere(c, fc_id(i));
    assert_int_equal(fc_starts(c), 2);
    fc_destroy(c);
}

/* One child never saves. The others have moved long before the node gives up on it. */
static void slow_child_costs_no_other_its_state_at_the_end(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(1, "migration=hot");
    fc_start_many(c, 16, "");
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "c-[1..16]", "n1"), 1000), 0);
    fc_add(c, 1);
    c->nodes[0]->lazy = "c-1";
    (void)fc_begin_end(c, 0);
    fc_run(c, 1000);
    for (unsigned i = 2; i <= 16; i++)
        assert_string_equal(fc_state(c, fc_id(i)), "born n1 n2");
    fc_destroy(c);
}

/* Its first restart fails. */
static void restart_that_succeeds_late_is_told(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(1, "");
    unsigned updates = 0;
    fc_listen(c, 0, "child_process_pid_update", fc_count_call, &updates);
    fc_start_many(c, 1, "");
    c->nodes[0]->fails_all = true;
    fc_crash(c, 0, "c-1");
    fc_run(c, 1);
    c->nodes[0]->fails_all = false;
    assert_int_equal(updates, 0);
    fc_run(c, 5000);
    assert_int_equal(fc_where(c, "c-1"), 0);
    assert_int_equal(updates, 1);
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reference_1_start_and_remove_with_the_balancer),
        cmocka_unit_test(reference_2_start_and_remove),
        cmocka_unit_test(reference_4_interval_sync),
        cmocka_unit_test(reference_5_gossip_start_and_remove),
        cmocka_unit_test(reference_6_gossip_interval_sync),
        cmocka_unit_test(reference_7_process_failure_restarting),
        cmocka_unit_test(reference_8_replication_on_all_nodes),
        cmocka_unit_test(reference_9_singularity),
        cmocka_unit_test(reference_10_divergence),
        cmocka_unit_test(reference_13_majority),
        cmocka_unit_test(reference_14_cold_swap_with_replication),
        cmocka_unit_test(reference_15_hot_swap_with_handover),
        cmocka_unit_test(reference_16_hot_swap_at_shutdown),
        cmocka_unit_test(reference_17_replication_active_passive),
        cmocka_unit_test(shutdown_handler_does_not_disturb_the_handover),
        cmocka_unit_test(row_of_an_unknown_child_does_no_harm),
        cmocka_unit_test(slow_child_costs_no_other_its_state_at_the_end),
        cmocka_unit_test(restart_that_succeeds_late_is_told),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
