/*
 * What a node costs in a hub of a given size, also one that no machine at hand could run. The hub
 * forms, idles, loses a node and gets it back, on a sound network and under all checks.
 */
#ifndef PH_TESTS_SIM_COSTS_H
#define PH_TESTS_SIM_COSTS_H

#include <stdbool.h>
#include <stdint.h>

#include "tests/sim/config.h"

/* Prints a row for each phase, and the result. Returns false if a check has failed. `coarse`
 * is for large hubs: time passes in ticks (sim.h), and no node is lost. */
bool sim_costs_run(uint64_t seed, const struct sim_choice *, bool coarse, bool narrates);

#endif
