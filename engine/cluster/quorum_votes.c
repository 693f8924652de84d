/* Who votes, and whether the view has a quorum. This only reads the sizes of quorum.c. */
#include "engine/cluster/inside.h"
#include "engine/cluster/quorum_inside.h"

uint64_t ph_quorum_needed(const struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    bool rule = ph_rule_applies(&hub->options);
    if (rule)
        return ph_rule_needed(hub, &hub->options, ph_rule_nodes(cluster));
    uint64_t needed = majority_of(cluster->quorum_max);
    if (!by_majority(hub))
        return 1;
    return needed > cluster->quorum.apart ? needed : cluster->quorum.apart;
}

bool ph_quorum_has_vote(const struct ph_cluster *cluster, const struct ph_member *member)
{
    return member->info.in_view && !is_left_out(cluster, member);
}

bool ph_quorum_had_vote(const struct ph_cluster *cluster, const struct ph_member *member)
{
    return ph_quorum_has_vote(cluster, member) && (member->counted || member->info.self);
}

uint64_t ph_quorum_needed_before(const struct ph_hub *hub)
{
    const struct ph_quorum_change *change = &hub->cluster->quorum;
    bool counts = by_majority(hub) && !change->guest_ms && change->settled;
    return counts ? majority_of(change->settled) : 0;
}

/* Does another voter of the view run children, being neither a guest nor fenced? Any other one
 * counts too until it has echoed a heartbeat of this node as a guest: it may have lacked only this
 * node for a quorum, and then its fence ends. A fence of this node ends only by a member that has
 * the same view already: a new node runs for itself before it becomes a guest, too. */
bool ph_quorum_others_run(const struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    bool run = false;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        bool runs = !(member->flags & (PH_HEARTBEAT_FENCED | PH_HEARTBEAT_GUEST)) &&
                    (!hub->fenced || member->view == cluster->view);
        bool may_yet = !hub->fenced && member->echoed_ms < cluster->quorum.guest_ms;
        run |= ph_quorum_has_vote(cluster, member) && (runs || may_yet);
    }
    return run;
}

/* Were all known nodes last heard as guests of this size, and are they as many as it counts? That
 * happens when all nodes of a fenced hub restart in turn without their state. One node outside of
 * the view may have said anything, because alone it has no quorum in that hub. */
static bool guests_fill_size(const struct ph_cluster *cluster)
{
    uint64_t nodes = 1, others = 0;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        if (!ph_member_may_want(member))
            continue;
        bool guest = (member->flags & PH_HEARTBEAT_GUEST) &&
                     member->quorum.size == cluster->quorum_max &&
                     member->quorum.clock == cluster->quorum_clock;
        if (!guest && (member->info.in_view || ++others > 1))
            return false;
        nodes++;
    }
    return nodes == cluster->quorum_max;
}

/* Is every member of the view a guest, and too little of their hub left outside to run children?
 * Then nobody is there who could take the guests in, and they go on as that hub. A guest that the
 * size may not count does not know enough of that hub to decide this. */
static bool are_all_guests(const struct ph_cluster *cluster)
{
    uint64_t outside = 0;
    if (!cluster->quorum.seated && !guests_fill_size(cluster))
        return false;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        if (member->info.in_view && !(member->flags & PH_HEARTBEAT_GUEST))
            return false;
        outside +=
            !member->info.in_view && member->info.generation && !is_left_out(cluster, member);
    }
    return outside < majority_of(cluster->quorum_max);
}

/* A guest does not know the voters of the settled size. It relies on other members that run, unless
 * a majority of that size is here anyway, or no such member is left. */
bool ph_quorum_is_there(const struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    uint64_t before = 0;
    for (uint16_t slot = cluster->quorum.guest_ms != 0; slot < cluster->count; slot++)
        before += ph_quorum_had_vote(cluster, cluster->members[slot]);
    if (ph_quorum_voters(cluster) < ph_quorum_needed(hub) || before < ph_quorum_needed_before(hub))
        return false;
    return !by_majority(hub) || !cluster->quorum.guest_ms || ph_quorum_others_run(hub) ||
           before >= majority_of(cluster->quorum.settled) || are_all_guests(cluster);
}

uint64_t ph_quorum_voters(const struct ph_cluster *cluster)
{
    uint64_t voters = 0;
    for (uint16_t slot = 0; slot < cluster->count; slot++)
        voters += ph_quorum_has_vote(cluster, cluster->members[slot]);
    return voters;
}

bool ph_quorum_is_exclusive(const struct ph_hub *hub)
{
    bool rule = ph_rule_applies(&hub->options);
    return rule ? ph_rule_needed(hub, &hub->options, 1) > 1 : by_majority(hub);
}

/* Nodes that have restarted may not know all others. The votes that they need even then keep sides
 * apart up to the number of nodes of which they are a majority, so that many are assumed. */
uint64_t ph_quorum_nodes_max(const struct ph_hub *hub)
{
    bool rule = ph_rule_applies(&hub->options);
    if (!rule)
        return hub->cluster->quorum_max;
    uint64_t known = ph_rule_nodes(hub->cluster),
             promised = 2 * ph_rule_needed(hub, &hub->options, 1) - 1;
    return known > promised ? known : promised;
}
