/*
 * The world `operators`: the requests that workload.c does not make. They are for several children
 * at once, are lines of a configuration, steer moves, or change options of the running hub.
 */
#ifndef PH_TESTS_SIM_OPERATORS_H
#define PH_TESTS_SIM_OPERATORS_H

#include "tests/sim/sim.h"

void sim_operate(struct sim_hub *);
/* While all has to settle: takes back pauses, aborts and options. False: there was none. */
bool sim_operators_undo(struct sim *);

#endif
