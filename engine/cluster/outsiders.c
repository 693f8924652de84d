/* Nodes outside of the view may be a side of their own, with a quorum of its own. Their intents
 * arrive before they join, so this side must leave alone the children that they may run. */
#include "engine/cluster/decide.h"
#include "engine/cluster/inside.h"
#include "engine/cluster/quorum_inside.h"

/* May another side still run its children? Yes if it has ended, but may return from a disk. Yes
 * while any member here reaches it, and then until it has noticed the loss and its leases have
 * expired. A fenced node is waited for too, because others on its side may notice later. */
static bool may_run(const struct ph_hub *hub, const struct ph_member *member)
{
    const struct ph_cluster *cluster = hub->cluster;
    bool heard = member->heard_ms && hub->now_ms < member->heard_ms + 2 * cluster->dead_after_ms;
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        heard |= cluster->members[slot]->info.in_view &&
                 ph_member_lists(cluster->members[slot], member->info.name_hash);
    bool over = (member->flags & PH_HEARTBEAT_FENCED) &&
                hub->now_ms >= member->fenced_ms + cluster->dead_after_ms;
    bool returns = member->gone && member->connected_ms && may_return(member);
    return returns || (heard && !member->gone && !over);
}

/* Was the intent written by a node of this side: in its present generation, or in an earlier one
 * that was in the view? */
static bool is_inside(const struct ph_cluster *cluster, const struct ph_entry *entry)
{
    const struct ph_member *author =
        ph_member_by_hash((struct ph_cluster *)(uintptr_t)cluster, entry->version.author);
    if (!author || author->info.self)
        return author && entry->written == entry->version.clock;
    bool before = entry->version.clock < ph_incarnation_ms(author->info.generation);
    return before ? author->was_here : author->info.generation && !is_newcomer(author);
}

/* If the size is still majority.initial_size, all sides consist of the same configured nodes. Then
 * only one of them can have a majority, and no other one runs the child. */
bool ph_quorum_is_outside(const struct ph_hub *hub, const struct ph_entry *entry)
{
    const struct ph_cluster *cluster = hub->cluster;
    bool outside = false, given = cluster->quorum_max <= hub->options.majority_initial_size;
    if (!ph_cluster_needs_quorum(hub) || (given && cluster->quorum_max > 1) ||
        is_inside(cluster, entry))
        return false;
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        outside |= is_newcomer(cluster->members[slot]) && may_run(hub, cluster->members[slot]);
    return outside;
}
