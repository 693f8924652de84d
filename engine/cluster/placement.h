/*
 * Where the hub's children run, and where they belong. Part of the cluster half; the hub's actor
 * only.
 */
#ifndef PH_ENGINE_CLUSTER_PLACEMENT_H
#define PH_ENGINE_CLUSTER_PLACEMENT_H

#include "engine/cluster/cluster.h"
#include "engine/cluster/due.h"

/* Updates the counts by state and of misplaced children. */
void ph_cluster_recount(struct ph_hub *, struct ph_entry *);
/* A digest of the data that all members of the view should agree on. */
uint64_t ph_cluster_digest(const struct ph_cluster *);

static inline enum ph_state ph_placement_state(const struct ph_placement *placement)
{
    return (enum ph_state)atomic_load_explicit(
        &((struct ph_placement *)(uintptr_t)placement)->state, memory_order_relaxed);
}

static inline uint64_t ph_placement_epoch(const struct ph_placement *placement)
{
    return atomic_load_explicit(&((struct ph_placement *)(uintptr_t)placement)->epoch,
                                memory_order_relaxed);
}

/* The slot of the node that starts the child if it runs nowhere; PH_NO_MEMBER: none. */
uint16_t ph_cluster_starter(const struct ph_cluster *, const struct ph_entry *);
/* The slot of the node where the child belongs; PH_NO_MEMBER: none. */
uint16_t ph_cluster_owner(const struct ph_cluster *, const struct ph_entry *);
static inline bool ph_cluster_in_view(const struct ph_cluster *cluster, uint16_t slot)
{
    return cluster->members[slot]->info.in_view;
}
/* The placement in the view with the present or future instance, without that of `but`. NULL:
 * none. */
struct ph_placement *ph_cluster_live_placement(const struct ph_cluster *, const struct ph_entry *,
                                               uint16_t but);
/* Does the child run here with another spec than the wanted one? */
bool ph_cluster_has_other_spec(const struct ph_entry *);

#endif
