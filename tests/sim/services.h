/*
 * The worlds of administrators. In `services` each child with an odd number is an ordinary program:
 * it has no state, takes no messages and has no standby instance. In `needs` children have
 * `after=`, `retry=` and `every=`.
 */
#ifndef PH_TESTS_SIM_SERVICES_H
#define PH_TESTS_SIM_SERVICES_H

#include "tests/sim/children.h"

bool sim_is_service(const struct sim *, unsigned id);
/* A spec that says only what that child runs. */
struct ph_spec *sim_spec_of(const struct sim *, unsigned id);
void sim_draw_needs(struct sim *, struct ph_spec *, unsigned id);
/* May a node have given such a child up, and left it to the next one? */
bool sim_may_hand_on(const struct sim *, const struct ph_spec *);

/* The instance that has ended for the move by which this one begins, or NULL. */
const struct sim_instance *sim_forerunner_of(const struct sim_instance *);

/* A hub says that a child waits, and for what. */
void sim_check_waiting(struct sim *, unsigned id, const char *what);
/* An instance begins: it has waited for the child that it needs. */
void sim_check_needs(const struct sim_instance *);
/* … and it is no job with `every=` that has completed its run for that time already. */
void sim_check_run_begins(struct sim_instance *);
/* In the end: is the child wanted, and needs one that has failed or waits itself? */
bool sim_may_wait(struct sim_hub *, unsigned id);

#endif
