/*
 * The world `alter`: most hubs have an alter hook. It takes its time, and changes the labels of a
 * child, leaves them, or fails. So a child may be `starting` without an instance.
 */
#ifndef PH_TESTS_SIM_ALTER_H
#define PH_TESTS_SIM_ALTER_H

#include "tests/sim/sim.h"

void sim_alter_begin(struct sim_hub *);
void sim_alter_ask(struct sim_hub *, const struct ph_hook_request *);

#endif
