/*
 * Where the hub's children run, and where they belong. Part of the cluster half; the hub's actor
 * only.
 */
#ifndef PH_ENGINE_CLUSTER_PLACEMENT_H
#define PH_ENGINE_CLUSTER_PLACEMENT_H

#include "engine/cluster/cluster.h"
#include "engine/cluster/due.h"

/* The placements of a child in the view. */
struct ph_survey {
    const struct ph_placement *live; /* see ph_cluster_live_placement */
    unsigned count;
};

struct ph_survey ph_cluster_survey(const struct ph_cluster *, const struct ph_entry *);

/* Updates the counts by state and of misplaced children. */
void ph_cluster_recount(struct ph_hub *, struct ph_entry *);
/* The same for a caller that knows the result. PH_STATES: the child is not wanted. */
void ph_cluster_count(struct ph_hub *, struct ph_entry *, enum ph_state shown, bool misplaced);
/* A digest of the data that all members of the view should agree on. */
uint64_t ph_cluster_digest(const struct ph_cluster *);

static inline enum ph_state ph_placement_state(const struct ph_placement *placement)
{
    return (enum ph_state)atomic_load_explicit(
        &((struct ph_placement *)(uintptr_t)placement)->state, memory_order_relaxed);
}

/* Is it a state of a child that neither has trouble nor ends? */
static inline bool ph_state_is_sound(enum ph_state state)
{
    return state == PH_STATE_STARTING || state == PH_STATE_RUNNING || state == PH_STATE_MOVING;
}

static inline uint64_t ph_placement_epoch(const struct ph_placement *placement)
{
    return atomic_load_explicit(&((struct ph_placement *)(uintptr_t)placement)->epoch,
                                memory_order_relaxed);
}

/* Is the reason in its row that the child waits for others (after.h)? */
bool ph_placement_says_it_waits(const struct ph_placement *);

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
const struct ph_placement *ph_cluster_live_placement(const struct ph_cluster *,
                                                     const struct ph_entry *, uint16_t but);
/* Does the child run here with another spec than the wanted one? */
bool ph_cluster_has_other_spec(const struct ph_entry *);
/* … and needs a new instance for that? Not if a configuration changes only how it is kept. */
bool ph_cluster_is_to_be_replaced(const struct ph_entry *);
/* Has the child crashed with the wanted spec, and not come up since? */
bool ph_cluster_keeps_crashing(const struct ph_child *);
/* Appends why it has failed, or was given up. */
void ph_cluster_tell_failure(const struct ph_child *, struct ph_text *why);
/* A child keeps its kind for life. It differs from the wanted one if this node has not seen the
 * stop between the two intents, or the child has not ended yet. */
bool ph_cluster_is_other_kind(const struct ph_hub *, const struct ph_entry *,
                              const struct ph_child *);
/* Is it replaced by a stop here and a start as of a new child? One of another kind is. So is a
 * stateless program by a job that belongs elsewhere, since a move would make that run twice. */
bool ph_cluster_begins_anew(const struct ph_hub *, const struct ph_entry *);

#endif
