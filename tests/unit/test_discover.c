/* discover.interval: how often nodes that are not linked are looked for. */
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/error.h"
#include "engine/base/op.h"
#include "engine/spec/hub_options.h"
#include "tests/lib/realnode.h"
#include "tests/lib/simwire.h"

/* It is lost. */
static bool count_call(void *arg, struct sim_node *from, unsigned to, void *bytes, size_t length)
{
    (void)from, (void)to, (void)bytes, (void)length;
    ++*(unsigned *)arg;
    return false;
}

/* How often a seed that does not answer is called in a minute, after a while. */
static unsigned calls_with(uint64_t every_ms)
{
    unsigned calls = 0;
    struct sim_net *net = sim_create(7);
    sim_start(net, 0, NULL, "");
    sim_start(net, 1, NULL, "");
    net->tap = count_call;
    net->arg = &calls;
    ph_mesh_call_every(net->nodes[0].mesh, every_ms);
    sim_join(net, 0, 1);
    sim_run(net, 30000);
    calls = 0;
    sim_run(net, 60000);
    sim_destroy(net);
    return calls;
}

/* Seeds are called that often, but every 5 s at least. */
static void seeds_are_called_as_often_as_is_said(void **state)
{
    (void)state;
    assert_in_range(calls_with(1000), 50, 75);
    assert_in_range(calls_with(3000), 17, 25);
    assert_in_range(calls_with(5000), 10, 15);
    assert_int_equal(calls_with(10000), calls_with(5000));
    assert_int_equal(calls_with(1), calls_with(100)); /* nobody is hammered */
}

/* Links are a node's: the hub that wants it most often counts, from when it says so. */
static void shortest_interval_of_a_nodes_hubs_counts(void **state)
{
    (void)state;
    static const char *const texts[] = {"discover.interval=4s"};
    struct ph_node *node = real_node(1);
    struct ph_hub *one, *two;
    struct ph_error error = {0};
    struct ph_op *op;
    assert_int_equal(ph_node_discover_ms(node), 10000);
    assert_int_equal(ph_hub_create(node, "one", NULL, 0, &one, &error), 0);
    assert_int_equal(ph_hub_create(node, "two", texts, 1, &two, &error), 0);
    assert_int_equal(ph_node_discover_ms(node), 4000);
    assert_int_equal(
        ph_hub_set_options(one, "discover.interval=2s\n", PH_OPTIONS_COMMAND, &op, &error), 0);
    assert_int_equal(real_finish(op), 0);
    assert_int_equal(ph_node_discover_ms(node), 2000);
    ph_hub_put(one);
    ph_hub_put(two);
    ph_node_destroy(node);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(seeds_are_called_as_often_as_is_said),
        cmocka_unit_test(shortest_interval_of_a_nodes_hubs_counts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
