/*
 * The reconciler's short way, for *usual* children: module children without `spread=`, rivals or
 * troubles, in a hub without replicas that is not fenced. When very many children start or move,
 * nearly all are. It also serves for a stopped child of any kind that is not on this node any more.
 *
 * It reads the placements once, and then does what reconcile.c would do. Whatever else it finds, it
 * leaves to reconcile.c, which may always look again: the simulator has it do so each time, and
 * demands that nothing changes. A child whose node was lost goes straight to its takeover. The
 * hub's actor only.
 */
#ifndef PH_ENGINE_CLUSTER_ROUTINE_H
#define PH_ENGINE_CLUSTER_ROUTINE_H

#include "engine/cluster/inside.h"

/* As ph_cluster_touch, but done at once, while the entry is in the cache, if no more is needed than
 * to count the child, to answer requests, or to end its move from here. */
void ph_routine_touch(struct ph_hub *, struct ph_entry *);

/* Is it a usual child whose only node was lost, and for which nothing here waits? */
bool ph_routine_is_orphan(const struct ph_hub *, const struct ph_entry *);

/* For an entry whose turn it is; may also begin its move. False: it is not usual. */
bool ph_routine_reconcile(struct ph_hub *, struct ph_entry *);

#endif
