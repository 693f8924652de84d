/*
 * The world `leaves`: a hub leaves by the command, stays away for a while, and joins again. For the
 * checks it ends when it says goodbye, and another one begins when it has forgotten everything.
 */
#ifndef PH_TESTS_SIM_LEAVES_H
#define PH_TESTS_SIM_LEAVES_H

#include "tests/sim/sim.h"

void sim_leave_for(struct sim_hub *, uint64_t away_us);
/* Call after each step. True: the hub is between these two, so nothing of it is to be checked. */
bool sim_is_forgetting(struct sim_hub *);
/* Has it left, and not come back? Nothing is asked of it then: it would be a hub of its own, and
 * run the same children. In a quiet world it is back as soon as it is told to join. */
bool sim_is_apart(struct sim_hub *);

#endif
