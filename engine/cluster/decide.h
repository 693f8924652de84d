/*
 * The view decision: collects the reachability matrix, and derives the set of members that should
 * form this side of the hub (view.h). membership.c then makes this set the view.
 *
 * Part of a hub's cluster half (cluster.h): only for the hub's actor. decide.c explains the steps.
 */
#ifndef PH_ENGINE_CLUSTER_DECIDE_H
#define PH_ENGINE_CLUSTER_DECIDE_H

#include "engine/cluster/inside.h"

/* Fills `keep`, which has PH_MEMBERS_MAX elements, by slot: should the member be in the view?
 * Returns false while it is too early to decide; then `decide_ms` of the cluster half is the time
 * to ask again. Also notes since when this node has been left out by nodes that it reaches
 * (`excluded`). */
PH_MUST_CHECK bool ph_cluster_decide(struct ph_hub *, bool *keep);

/* Call this before each review. It detects that this node was suspended, because others then only
 * seem to have been silent. True: for so long that they have stopped counting on it. */
bool ph_cluster_note_pause(struct ph_hub *);

/* Do its heartbeats arrive, so that its row of the matrix is current? */
bool ph_member_has_row(const struct ph_cluster *, const struct ph_member *, uint64_t now_ms);
/* Does the member's newest heartbeat list the node with that name hash as reachable? */
bool ph_member_lists(const struct ph_member *, uint64_t hash);
/* The hash of a view is the sum of these for its members. */
uint64_t ph_member_view_hash(const struct ph_member *);

#endif
