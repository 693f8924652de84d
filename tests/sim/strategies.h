/* The worlds `replicas`, `balancer`, `gossip`, `placed` and `consent`: what they draw, and what
 * must hold in them beside all other checks. */
#ifndef PH_TESTS_SIM_STRATEGIES_H
#define PH_TESTS_SIM_STRATEGIES_H

#include "tests/sim/children.h"

void sim_draw_strategies(struct sim_config *, uint64_t seed);
void sim_say_strategies(const struct sim_config *, struct ph_text *lines); /* of hub options */
const struct ph_traits *sim_traits_of(struct sim_hub *);                   /* NULL: none */
struct ph_strategies sim_strategies_of(const struct sim_config *);
void sim_draw_rules(struct sim *, struct ph_spec *);
/* Gives it the `on=` that distribution=guided demands, if it has none. */
void sim_guide(const struct sim_config *, struct ph_spec *);
void sim_measure(void *hub); /* for the work port */

/* It begins on a node that its rules allow, or those of the spec that replaces it. */
void sim_check_allowed(const struct sim_instance *);
/* NULL, or why the node's leader or replicas are wrong for a hub that has settled. */
const char *sim_strategies_unsettled(const struct sim_node *);

#endif
