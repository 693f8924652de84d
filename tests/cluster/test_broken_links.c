/* Nodes are restarted in turn, as for an upgrade, while some pairs do not reach each other. */
#include "tests/lib/fakecluster_many.h"
#include "tests/lib/fakecluster_quorum.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { CHILDREN = 30, SETTLED_MS = 16000, PAUSE_MS = 2000, STEP_MS = 250 };

static struct fake_cluster *create_running(unsigned nodes, const char *options, bool keeps)
{
    struct fake_cluster *c = fc_create(0, options);
    c->keeps = keeps;
    for (unsigned node = 0; node < nodes; node++)
        fc_begin(c, node, options);
    fc_link_all(c);
    fc_settle(c);
    c->expects = 1;
    fc_start(c, 0, "a-[1..30]");
    fc_settle(c);
    fc_run(c, 5000);
    return c;
}

static void cut_both_ways(struct fake_cluster *c, unsigned a, unsigned b)
{
    fc_cut(c, a, b);
    fc_cut(c, b, a);
}

static void restart(struct fake_cluster *c, unsigned node, bool killed, uint64_t pause_ms)
{
    if (killed)
        fc_kill(c, node, false);
    else
        fc_end(c, node);
    fc_run(c, pause_ms);
    fc_begin(c, node, c->options);
    for (unsigned other = 0; other < FC_NODES; other++)
        if (c->nodes[other] && other != node && !c->pipes[other][node].cut &&
            !c->pipes[node][other].cut)
            fc_link(c, node, other);
    fc_run(c, SETTLED_MS);
}

static uint64_t running(const struct fake_cluster *c)
{
    uint64_t count = 0;
    for (unsigned node = 0; node < FC_NODES; node++)
        count += c->nodes[node] ? fc_unsaved(c, node) : 0;
    return count;
}

/* The nodes that run children, as a bit set. */
static unsigned workers(const struct fake_cluster *c)
{
    unsigned set = 0;
    for (unsigned node = 0; node < FC_NODES; node++)
        set |= c->nodes[node] && fc_unsaved(c, node) ? 1u << node : 0;
    return set;
}

/* Five nodes and one broken link. The bits of `round` choose how they end, the rest which link. */
static void restart_all(const char *options, unsigned round)
{
    struct fake_cluster *c = create_running(5, options, round & 1);
    cut_both_ways(c, round % 5, (round % 5 + 1 + round / 5 % 4) % 5);
    fc_run(c, SETTLED_MS);
    c->doubled = 0;
    for (unsigned turn = 0; turn < 5; turn++) {
        unsigned node = (turn * 2 + round / 3) % 5, others = workers(c) & ~(1u << node);
        restart(c, node, round & 2, round & 4 ? PAUSE_MS : 0);
        if (running(c) != CHILDREN || c->doubled || (others & ~workers(c)))
            fail_msg("%s, round %u, n%u: %u run on the nodes %x, before on %x", options, round,
                     node + 1, (unsigned)running(c), workers(c), others);
    }
    fc_destroy(c);
}

/* A node that returns takes the place of no member, so enough old ones are left for a quorum. */
static void restarts_keep_the_quorum(void **state)
{
    (void)state;
    for (unsigned round = 0; round < 8; round++)
        restart_all("partition=majority", round);
}

/* Without a quorum, a member that is driven out would go on running what others take over. */
static void restarts_double_no_child(void **state)
{
    (void)state;
    for (unsigned round = 0; round < 8; round++)
        restart_all("partition=diverge", round);
}

static void assert_views_stay(struct fake_cluster *c)
{
    uint64_t views[FC_NODES] = {0};
    for (unsigned ms = 0; ms < SETTLED_MS; ms += STEP_MS) {
        for (unsigned node = 0; node < FC_NODES && c->nodes[node]; node++) {
            uint64_t view = fc_hub(c, node)->hub.cluster->view;
            if (ms && view != views[node])
                fail_msg("the view of n%u still changes", node + 1);
            views[node] = view;
        }
        fc_run(c, STEP_MS);
    }
}

/* With many broken links several views are equally good. The nodes stay with one of them. */
static void views_come_to_rest_in_a_chain(void **state)
{
    (void)state;
    struct fake_cluster *c = create_running(4, "partition=diverge", false);
    cut_both_ways(c, 0, 2);
    cut_both_ways(c, 1, 3);
    cut_both_ways(c, 2, 3);
    fc_run(c, SETTLED_MS);
    for (unsigned turn = 0; turn < 4; turn++) {
        restart(c, turn * 3 % 4, true, PAUSE_MS);
        assert_views_stay(c);
    }
    fc_destroy(c);
}

/* A node that leaves a view begins new sessions with its members. Over slow links that takes a
 * while, in which it must not take its one remaining neighbour for the whole hub. */
static void views_come_to_rest_over_slow_links(void **state)
{
    (void)state;
    struct fake_cluster *c = create_running(5, "partition=diverge", false);
    cut_both_ways(c, 0, 4);
    cut_both_ways(c, 1, 0);
    cut_both_ways(c, 1, 2);
    cut_both_ways(c, 1, 3);
    c->pipes[2][4].late_ms = 99;
    c->pipes[3][4].late_ms = 72;
    c->pipes[4][3].late_ms = 45;
    fc_run(c, SETTLED_MS);
    assert_views_stay(c);
    restart(c, 4, false, 0);
    assert_views_stay(c);
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(restarts_keep_the_quorum),
        cmocka_unit_test(restarts_double_no_child),
        cmocka_unit_test(views_come_to_rest_in_a_chain),
        cmocka_unit_test(views_come_to_rest_over_slow_links),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
