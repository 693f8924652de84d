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

#endif
