/*
 * Children that are spread evenly: those with `spread=`, and all under distribution=even. Part of a
 * hub's cluster half (cluster.h); the hub's actor only, unless a function says otherwise.
 *
 * This is rendezvous hashing with bounded loads. A *group* of children is divided among *domains*,
 * which are nodes or the values of a label. Each domain has a quota. A child stays where it runs
 * unless that domain is above its quota; the others go to the first node of their rendezvous order
 * whose domain has room. So a join moves no more children than the new domain's quota.
 *
 * Age decides which children go, never whether one does: if rules tie the youngest to a domain that
 * is above its quota, an older one goes in its place.
 *
 * A primary that its active replicas keep in place (replicas.h) stays above the quota, too. It is
 * counted after the others of its domain, so that it drives none away. Its age must not matter:
 * each new instance is the youngest, and a restart would change which children are too many.
 *
 * A new child with rules drives none away if the group is at rest once it has begun. Older members
 * lack this rule. It needs no protocol, because it only leaves out moves: each child goes where
 * they would send it, or stays. A rule that gave a child another node would move it to and fro.
 *
 * Each node computes this by itself, shortly after a change, and notes each child's node in its
 * entry. They may differ for a moment. That does no harm, because the assignment decides nothing
 * but where the node that has a child moves it: who starts a child does not depend on it.
 *
 * With more than PH_SPREAD_MAX such children none is spread.
 */
#ifndef PH_ENGINE_CLUSTER_SPREAD_H
#define PH_ENGINE_CLUSTER_SPREAD_H

#include "engine/cluster/inside.h"

enum { PH_SPREAD_MAX = 1000 };

/* One child for ph_spread_assign. */
struct ph_spread_child {
    struct ph_entry *entry;
    const struct ph_spec *spec;
    uint16_t slot; /* the result; PH_NO_MEMBER: no node can have it */
    /* For ph_spread_assign itself. */
    uint16_t holder, first_slot;
    bool bound, stays;
    uint64_t group, seniority, hash;
};

/* spread_assign.c. Any thread, in a read section: is the child spread in a hub of these members,
 * and where do such children belong? Reorders the list. */
bool ph_spread_applies(const struct ph_members *, const struct ph_spec *, uint64_t children);
void ph_spread_assign(const struct ph_members *, struct ph_spread_child *, size_t count);
/* The member on which an instance of the child has begun, or to which it has moved; PH_NO_MEMBER:
 * none. */
uint16_t ph_spread_holder(const struct ph_members *, const struct ph_entry *);
/* The epoch of that instance; without one the highest number. */
uint64_t ph_spread_seniority(const struct ph_members *, const struct ph_entry *);

/* Does the hub, or this child, need ph_spread_review? */
static inline bool ph_spread_is_used(const struct ph_hub *hub, const struct ph_spec *spec)
{
    return hub->cluster->spread || hub->options.distribution == PH_DISTRIBUTION_EVEN ||
           (spec && spec->spread);
}

/* The hub has too many children for distribution=even, and a review has noted that. */
bool ph_spread_is_off(const struct ph_hub *);

/* Could that review do anything for an entry without a seat? `spec` may be NULL. */
static inline bool ph_spread_may_seat(const struct ph_hub *hub, const struct ph_spec *spec)
{
    return (spec && spec->spread) ||
           (hub->options.distribution == PH_DISTRIBUTION_EVEN && !ph_spread_is_off(hub));
}

/* The entry may have changed. */
void ph_spread_review(struct ph_hub *, struct ph_entry *);
/* Is the node of this child about to be chosen anew? Then it is neither started nor moved. */
bool ph_spread_is_due(const struct ph_hub *, const struct ph_entry *);
/* Is that so for any child? Then nobody knows yet whether all are where they belong. */
bool ph_spread_is_pending(const struct ph_cluster *);
/* Is it so because the nodes have changed? Then moves are to be expected. */
bool ph_spread_follows_nodes(const struct ph_cluster *);
void ph_spread_fini(struct ph_hub *);

#endif
