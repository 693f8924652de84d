/*
 * The way of one change to all members, in hubs larger than the simulator can run. It is a model:
 * the tree is the product's and the delays are those of `--costs`, but there are no hubs, so no
 * heartbeats and no losses.
 */
#ifndef PH_TESTS_SIM_RELAY_H
#define PH_TESTS_SIM_RELAY_H

#include <stdint.h>

enum { SIM_RELAY_NODES_MAX = 1000 };

/* Prints a row for pubsub, and one for gossip. */
void sim_relay_run(uint64_t seed, unsigned nodes);

#endif
