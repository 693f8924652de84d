/* `prochub-sim --relay`. See relay.h. */
#include "tests/sim/relay.h"

#include <stdio.h>

#include "engine/cluster/gossip.h"
#include "tests/sim/sim.h"

enum { CHANGES = 1000, DELAY_US = 1000, RECIPIENTS = 3 };

struct cost {
    uint64_t frames, most; /* of all nodes; of the one that sends most */
    uint64_t hops, us;     /* until the last member has it */
};

static uint64_t larger(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

/* A parent has a lower place, so its figures are known before those of its recipients. */
static struct cost spread(struct ph_prng *wire, unsigned nodes, uint32_t recipients)
{
    struct cost of[SIM_RELAY_NODES_MAX] = {{0}}, all = {0};
    for (uint32_t place = 1; place < nodes; place++) {
        struct cost *parent = &of[ph_relay_tree.parent(place, recipients)];
        of[place].hops = parent->hops + 1;
        of[place].us = parent->us + DELAY_US / 2 + sim_exponential(wire, DELAY_US / 2);
        all.frames++;
        all.most = larger(all.most, ++parent->frames);
        all.hops = larger(all.hops, of[place].hops);
        all.us = larger(all.us, of[place].us);
    }
    return all;
}

static void print_row(struct ph_prng *wire, const char *name, unsigned nodes, uint32_t recipients)
{
    struct cost cost = {0};
    uint64_t sum_us = 0;
    for (unsigned i = 0; i < CHANGES; i++) {
        cost = spread(wire, nodes, recipients);
        sum_us += cost.us;
    }
    printf("%-6s %8llu %8llu %8llu %8.1f\n", name, (unsigned long long)cost.frames,
           (unsigned long long)cost.most, (unsigned long long)cost.hops,
           (double)sum_us / CHANGES / 1000);
}

void sim_relay_run(uint64_t seed, unsigned nodes)
{
    struct ph_prng wire;
    ph_prng_init(&wire, seed);
    printf("%-6s %8s %8s %8s %8s\n", "SYNC", "FRAMES", "MOST", "HOPS", "MS");
    print_row(&wire, "pubsub", nodes, nodes - 1);
    print_row(&wire, "gossip", nodes, RECIPIENTS);
}
