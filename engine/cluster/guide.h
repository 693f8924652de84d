/*
 * Brings a child with placement rules (engine/spec/rules.h), or one that is spread, to its node.
 * The hub's actor only.
 *
 * Rules do not change which node *starts* a child that runs nowhere: members may know different
 * specs, and two of them would start it. If the starter is not the owner, it creates the child
 * without an instance, and moves it there. If no node may run the child, the starter keeps it so,
 * and says why.
 */
#ifndef PH_ENGINE_CLUSTER_GUIDE_H
#define PH_ENGINE_CLUSTER_GUIDE_H

#include "engine/cluster/inside.h"

/* For struct ph_child_watch, also in a hub of one node. */
enum ph_fitting ph_guide_fitting(struct ph_hub *, const struct ph_child *, struct ph_text *why);
/* Before a start: PH_EREFUSED if no node matches the rules, or the hub demands some. */
PH_MUST_CHECK int ph_guide_check(const struct ph_hub *, const struct ph_spec *, struct ph_error *);
/* The child waits here for its node. Must it be launched again, since that has changed? */
bool ph_guide_has_news(struct ph_hub *, const struct ph_entry *);
/* No node may run the child, and this one cannot keep it. Returns the one that shall, or
 * PH_NO_MEMBER. */
uint16_t ph_guide_keeper(const struct ph_hub *, const struct ph_entry *);

#endif
