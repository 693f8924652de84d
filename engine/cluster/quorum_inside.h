/* What the files behind quorum.h share. Only for the hub's actor. */
#ifndef PH_ENGINE_CLUSTER_QUORUM_INSIDE_H
#define PH_ENGINE_CLUSTER_QUORUM_INSIDE_H

#include "engine/cluster/state.h"

/* Under other strategies the size is only followed, for a later change to this one. */
static inline bool by_majority(const struct ph_hub *hub)
{
    return hub->options.partition == PH_PARTITION_MAJORITY;
}

static inline struct ph_quorum_size own_size(const struct ph_cluster *cluster)
{
    return (struct ph_quorum_size){cluster->quorum_max, cluster->quorum_clock};
}

static inline bool is_newer(struct ph_quorum_size size, struct ph_quorum_size than)
{
    return size.clock > than.clock || (size.clock == than.clock && size.size > than.size);
}

static inline uint64_t majority_of(uint64_t size)
{
    return size / 2 + 1;
}

/* The member has not been in the view in its present generation. */
static inline bool is_newcomer(const struct ph_member *member)
{
    return !member->info.in_view && member->known_generation != member->info.generation;
}

/* Has the member given up its vote, by the size that this node counts from? */
static inline bool is_left_out(const struct ph_cluster *cluster, const struct ph_member *member)
{
    return member->resigned && member->resigned <= cluster->quorum_clock;
}

/* The size that a member counts from. Before its first heartbeat this is estimated by the number of
 * known nodes that were never in a view with this one, since its hello has listed those of its hub.
 */
static inline struct ph_quorum_size size_of(const struct ph_cluster *cluster,
                                            const struct ph_member *member)
{
    struct ph_quorum_size size = member->quorum;
    if (size.size || !member->connected_ms)
        return size;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *other = cluster->members[slot];
        size.size +=
            other == member || (other->info.generation && !other->left && is_newcomer(other));
    }
    return size;
}

/* Does the member belong to the hub that this node is joining? This stays true until both are in
 * one view, even if this side becomes the larger one meanwhile because other nodes join it. */
static inline bool is_our_hub(const struct ph_cluster *cluster, const struct ph_member *member)
{
    return is_newcomer(member) && member->info.generation &&
           member->hub_generation == member->info.generation && !cluster->quorum.left.clock;
}

/* Has a node that has ended a journal, from which it may go on alone? Its goodbye says so, and
 * `quorum reset` denies it. Without either one it may, unless its heartbeats said otherwise. */
static inline bool may_return(const struct ph_member *member)
{
    if (member->left)
        return member->remembers;
    return (member->flags & PH_HEARTBEAT_KEEPS) || !member->quorum.size;
}

/* The time from which on the member counts as dead. It is never taken for dead earlier, because the
 * result may be that children here are stopped. */
static inline uint64_t silent_ms(const struct ph_cluster *cluster, const struct ph_member *member)
{
    return member->gone ? 0 : member->heard_ms + cluster->dead_after_ms;
}

/* Until its first heartbeat a member is assumed to have a journal if this node has one. */
static inline bool has_journal(const struct ph_cluster *cluster, const struct ph_member *member)
{
    return member->quorum.size ? (member->flags & PH_HEARTBEAT_KEEPS) != 0 : cluster->journal.on;
}

/* quorum_votes.c: does another voter of the view run children? */
bool ph_quorum_others_run(const struct ph_hub *);

/* quorum_hubs.c, in the order in which ph_quorum_learn calls them */
void ph_quorum_note_taken_in(struct ph_cluster *);
void ph_quorum_learn_of_strangers(struct ph_hub *);
void ph_quorum_remember_lost(struct ph_hub *);
/* This node waits for no hub any more. */
void ph_quorum_forget_hubs(struct ph_cluster *);

#endif
