/* A node that leaves in an orderly way gives up its vote, so that the others count from one node
 * less. quorum.h has the states: `parts_ms`, `left` and `parted`. */
#include "engine/base/base.h"
#include "engine/cluster/decide.h"
#include "engine/cluster/inside.h"
#include "engine/cluster/quorum_inside.h"

enum {
    /* Limit of a resignation, in units of dead-after: by then dead members have left the view. */
    PARTING = 2,
    PROTOCOL_RESIGNS = 2, /* first protocol in which a node can give up its vote */
};

/* The size is lowered only while it is above majority.initial_size, and if all members can adopt
 * it. A node whose leave ends the quorum anyway keeps its vote, so that its return restores it. */
uint64_t ph_quorum_size_after_leave(const struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    uint64_t size = cluster->quorum_max;
    /* `quorum reset` may have set a size below the number of voters. Then it is not lowered
     * further. */
    bool lowered = by_majority(hub) && hub->options.majority_track_max && size > 1 &&
                   size > hub->options.majority_initial_size && size >= ph_quorum_voters(cluster);
    lowered &= ph_quorum_voters(cluster) > majority_of(size - 1);
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        lowered &= !cluster->members[slot]->info.in_view ||
                   cluster->members[slot]->protocol >= PROTOCOL_RESIGNS;
    return size - lowered;
}

/* Only if another node remains, and the size would change at all. */
static bool may_resign(const struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    bool heirs = false;
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        heirs |= cluster->members[slot]->info.in_view && !cluster->members[slot]->leaving;
    return heirs && !hub->fenced && ph_quorum_size_after_leave(hub) < cluster->quorum_max;
}

/* May this node write the smaller size now? All members must know that it leaves, and no node
 * outside may have a lease. Of several that leave, one goes after the other, so that each lowers
 * the size that the one before it has written. */
static bool is_our_turn(const struct ph_cluster *cluster)
{
    if (!cluster->released || !ph_quorum_is_known_to_all(cluster))
        return false;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        bool first = (member->flags & PH_HEARTBEAT_PARTS) &&
                     member->info.name_hash < cluster->members[0]->info.name_hash;
        if (member->info.in_view && (first || member->echoed_ms < cluster->quorum.parts_ms))
            return false;
    }
    return true;
}

/* Has the smaller size reached all members, and is the lease of each removed one over? The others
 * do not know of a lease that this node has renewed, and the smaller size may give them a quorum
 * before it ends. */
static bool have_all_taken(const struct ph_cluster *cluster)
{
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        if (member->dropped || (member->info.in_view && !member->resigned &&
                                member->quorum.clock < cluster->quorum.left.clock))
            return false;
    }
    return true;
}

/* Wakes the hub too, because this may be called after the heartbeats of the step were sent. */
static void tell_soon(struct ph_hub *hub)
{
    ph_due_at_end(hub->cluster, PH_DUE_HEARTBEAT);
    ph_due_wake(hub, hub->now_ms + 1);
}

bool ph_quorum_has_resigned(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    struct ph_quorum_change *change = &cluster->quorum;
    uint64_t until_ms = change->parts_ms + PARTING * cluster->dead_after_ms;
    if (change->parted)
        return true;
    if (change->left.clock) {
        change->parted = have_all_taken(cluster) || hub->now_ms >= until_ms;
    } else if (!may_resign(hub)) {
        return true; /* not noted: a fence may end while the node waits for other things */
    } else if (change->parts_ms && hub->now_ms >= until_ms) {
        change->parted = true;
    } else if (!change->parts_ms) {
        /* Later than any heartbeat sent so far, so that an echo proves that the member was told. */
        change->parts_ms = hub->now_ms + 1;
        tell_soon(hub);
    } else if (is_our_turn(cluster)) {
        change->left = (struct ph_quorum_size){cluster->quorum_max - 1, ph_hub_clock(hub)};
        tell_soon(hub);
    }
    return change->parted;
}

void ph_quorum_stay(struct ph_cluster *cluster)
{
    cluster->quorum.parts_ms = 0;
    cluster->quorum.parted = false;
}
