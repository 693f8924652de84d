/* Which options let nodes cooperate, and which changes are refused as things stand. Only for the
 * hub's actor. */
#ifndef PH_ENGINE_CLUSTER_OPTION_CHECKS_H
#define PH_ENGINE_CLUSTER_OPTION_CHECKS_H

#include "engine/prochub.h"

struct ph_hub;
struct ph_hub_options;
struct ph_member;

/* The hash that members compare in their hello. It covers the options under which two nodes cannot
 * cooperate when they differ. */
uint64_t ph_options_hash(const struct ph_hub_options *);
/* Its part for the options of a static or dynamic quorum; 0 under other strategies. */
uint64_t ph_options_hash_rule(const struct ph_hub_options *);
/* A member that cannot change its options, because it speaks protocol 1; NULL: there is none. */
const struct ph_member *ph_options_old_member(const struct ph_hub *);
/* May the hub have these options next? Returns 0 or PH_EREFUSED. */
PH_MUST_CHECK int ph_options_check_change(const struct ph_hub *, const struct ph_hub_options *next,
                                          struct ph_error *);

#endif
