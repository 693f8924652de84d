/* A mesh whose links are used up by nodes that have died. */
#include "ipc/link/mesh.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "tests/lib/simwire.h"

enum { FULL, CUT_OFF, GUEST, NEW, DEAD_SEED };

static void end_session(struct sim_net *net, const char *name)
{
    uint64_t peer = sim_peer(net, FULL, name);
    assert_true(peer != 0);
    ph_mesh_reset(net->nodes[FULL].mesh, peer, net->now_ms);
    net->nodes[FULL].peer_count = 0;
}

/* The oldest links are a seed and a node behind a partition. The rest are left by a node that
 * crashes in a loop, with a new name and address each time. */
static struct sim_net *create_full(bool silent)
{
    struct sim_net *net = sim_create(41);
    net->silent_refusals = silent;
    sim_start(net, FULL, NULL, NULL);
    sim_join(net, FULL, DEAD_SEED);
    sim_start(net, CUT_OFF, NULL, NULL);
    sim_join(net, CUT_OFF, FULL);
    sim_run(net, 10);
    net->cut[FULL][CUT_OFF] = net->cut[CUT_OFF][FULL] = true;
    end_session(net, "n1");
    for (unsigned i = 0; i < PH_MESH_PEERS_MAX - 2; i++) {
        char name[16], endpoint[32];
        snprintf(name, sizeof name, "guest%u", i);
        snprintf(endpoint, sizeof endpoint, "tcp://127.0.0.1:%u", 2000 + i);
        sim_start_at(net, GUEST, name, NULL, endpoint);
        sim_join(net, GUEST, FULL);
        sim_run(net, 5);
        sim_kill(net, GUEST);
        end_session(net, name);
    }
    sim_run(net, 5);
    return net;
}

static bool is_called(const struct sim_net *net, const char *endpoint)
{
    for (unsigned channel = 0; channel < SIM_CHANNELS_MAX; channel++)
        if (strcmp(net->nodes[FULL].endpoints[channel], endpoint) == 0)
            return true;
    return false;
}

static bool has_joined(void *net)
{
    return sim_peer(net, FULL, "n3") && sim_peer(net, NEW, "n0");
}

/* A new node gets the link of the node that ended first, once that has been idle for long. */
static void new_node_replaces_one_that_has_ended(void **state)
{
    (void)state;
    struct sim_net *net = create_full(false);
    sim_start(net, NEW, NULL, NULL);
    sim_join(net, NEW, FULL);
    assert_false(sim_until(net, 100, has_joined, net));
    assert_true(sim_refused(net, FULL, PH_MESH_LIMIT) > 0);
    net->now_ms += PH_MESH_IDLE_MS;
    assert_true(sim_until(net, 100, has_joined, net));
    assert_false(is_called(net, "tcp://127.0.0.1:2000"));
    assert_true(is_called(net, "tcp://127.0.0.1:2001"));
    assert_true(is_called(net, "tcp://127.0.0.1:1001"));
    assert_true(is_called(net, "tcp://127.0.0.1:1004"));
    sim_destroy(net);
}

/* The full node can join another one by an alias, even if no node is known to have ended. */
static void silent_nodes_make_room_but_no_seed(void **state)
{
    (void)state;
    struct sim_net *net = create_full(true);
    net->now_ms += PH_MESH_IDLE_MS;
    sim_start(net, NEW, NULL, NULL);
    net->aliases[NEW] = "tcp://127.0.0.1:1007";
    sim_join(net, FULL, 7);
    assert_true(sim_until(net, 100, has_joined, net));
    assert_true(is_called(net, "tcp://127.0.0.1:1004"));
    sim_destroy(net);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(new_node_replaces_one_that_has_ended),
        cmocka_unit_test(silent_nodes_make_room_but_no_seed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
