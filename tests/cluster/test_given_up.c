/* Nodes that have given a child up are left out for a day, but not when that costs more than a try.
 */
#include "tests/lib/fakecluster_quorum.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(drain_works_after_an_outage_on_all_nodes),
        cmocka_unit_test(drain_keeps_a_child_that_failed_only_elsewhere),
        cmocka_unit_test(replicas_return_after_an_outage_on_all_nodes),
        cmocka_unit_test(replicated_child_that_keeps_crashing_does_not_circle),
        cmocka_unit_test(node_ends_at_once_although_all_others_gave_up),
        cmocka_unit_test(child_returns_after_a_lack_of_processes),
        cmocka_unit_test(child_that_no_node_takes_in_a_try_is_given_up_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
