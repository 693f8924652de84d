/*
 * The view algorithm: which of the known nodes form this side of the hub.
 *
 * Input is the reachability matrix. Row i says which nodes are reachable from node i, as its
 * heartbeats tell. Two nodes are *linked* if each of them reaches the other. The view is a large
 * set of nodes that are all linked to each other:
 *
 *   1. Begin with all nodes that `self` reaches over links, directly or not.
 *   2. While any links are missing in the set, remove the node that misses the most. Among equals
 *      remove a node that is not `preferred`, and of these the one with the highest index.
 *   3. Add removed nodes again that are linked to all that are left, the lowest index first.
 *   4. If `self` was removed, its view is itself alone.
 *
 * This is greedy, since the largest such set (a maximum clique) is too expensive to find. It needs
 * no messages: nodes are ordered by a hash of their names, so nodes with the same matrix and
 * preferences get the same view. A node whose row is unknown has a row of zeros, hence no links.
 *
 * Pure function, for any thread. At most PH_VIEW_MAX nodes, O(nodes²).
 */
#ifndef PH_ENGINE_CLUSTER_VIEW_H
#define PH_ENGINE_CLUSTER_VIEW_H

#include <stdbool.h>
#include <stdint.h>

#include "engine/base/limits.h"

enum { PH_VIEW_MAX = PH_MEMBERS_MAX, PH_VIEW_WORDS = PH_VIEW_MAX / 64 };

/* A set of nodes: one bit for each. */
struct ph_view_set {
    uint64_t words[PH_VIEW_WORDS];
};

/* The reachability matrix. */
struct ph_view_matrix {
    uint32_t count;
    struct ph_view_set preferred; /* nodes to keep if possible; may be empty */
    /* Row i: the nodes that node i reaches; bit i is ignored. */
    struct ph_view_set hears[PH_VIEW_MAX];
};

static inline bool ph_view_has(const struct ph_view_set *set, uint32_t node)
{
    return set->words[node / 64] >> (node % 64) & 1;
}

static inline void ph_view_add(struct ph_view_set *set, uint32_t node)
{
    set->words[node / 64] |= UINT64_C(1) << (node % 64);
}

/* Fills `view`, which always contains `self`. Returns true if `self` was removed from a larger set:
 * then it is alone although it reaches other nodes. */
bool ph_view_compute(const struct ph_view_matrix *, uint32_t self, struct ph_view_set *view);

#endif
