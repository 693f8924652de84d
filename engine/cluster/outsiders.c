/* Nodes outside of the view may be a side of their own, with a quorum of its own. Their intents
 * arrive before they join, so this side must leave alone the children that they may run. */
#include "engine/cluster/decide.h"
#include "engine/cluster/inside.h"
#include "engine/cluster/quorum_inside.h"

/* A node that is fenced is waited for a while, because others on its side may notice later. */
static bool has_stopped(const struct ph_hub *hub, const struct ph_member *member)
{
    return (member->flags & PH_HEARTBEAT_FENCED) &&
           hub->now_ms >= member->fenced_ms + hub->cluster->dead_after_ms;
}

bool ph_quorum_reaches_only_fenced(const struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    bool any = false;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        if (member->info.in_view || !ph_member_is_heard(cluster, member, hub->now_ms))
            continue;
        if (!has_stopped(hub, member))
            return false;
        any = true;
    }
    return any;
}

/* Does a member of the view reach the node, without knowing that it has stopped its children? */
static bool is_reported_running(const struct ph_cluster *cluster, const struct ph_member *outsider)
{
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        bool fenced = (member->flags & PH_HEARTBEAT_REST_FENCED) && member->view == cluster->view;
        if (member->info.in_view && !fenced && ph_member_lists(member, outsider->info.name_hash))
            return true;
    }
    return false;
}

/* May a node that has ended return from its disk, and run children without this side? Not a voter
 * of this hub, nor a node that waited to join: its journal makes it wait again. A fenced one may
 * have brought the intents of a third hub. */
static bool may_return_alone(const struct ph_member *member)
{
    bool waited = (member->flags & PH_HEARTBEAT_HOLDS) && !(member->flags & PH_HEARTBEAT_FENCED) &&
                  member->quorum.size == 1;
    return member->connected_ms && may_return(member) && !member->counted && !waited;
}

/* May another side still run its children? Yes while any member here reaches it, and then until it
 * has noticed the loss and its leases have expired. */
static bool may_run(const struct ph_hub *hub, const struct ph_member *member)
{
    const struct ph_cluster *cluster = hub->cluster;
    if (member->gone)
        return may_return_alone(member);
    bool heard = member->heard_ms && hub->now_ms < member->heard_ms + 2 * cluster->dead_after_ms;
    return (heard || is_reported_running(cluster, member)) && !has_stopped(hub, member);
}

/* Was the intent written by a node of this side: in its present generation, or in an earlier one
 * that was in the view? */
static bool is_inside(const struct ph_cluster *cluster, const struct ph_entry *entry)
{
    const struct ph_member *author =
        ph_member_by_hash((struct ph_cluster *)(uintptr_t)cluster, ph_entry_version(entry).author);
    if (!author || author->info.self)
        return author && entry->written;
    bool before = entry->clock < ph_incarnation_ms(author->info.generation);
    return before ? author->was_here : author->info.generation && !is_newcomer(author);
}

/* If the size is still majority.initial_size, all sides consist of the same configured nodes. Then
 * only one of them can have a majority, unless the other counts from fewer, as after `leave` or
 * while it adopts the strategy. */
static bool may_have_quorum(const struct ph_hub *hub, const struct ph_member *member)
{
    uint64_t size = hub->cluster->quorum_max;
    bool fewer = member->quorum.size && member->quorum.size < size;
    return size == 1 || size > hub->options.majority_initial_size || fewer;
}

/* A node of such a side, if possible one that has ended; NULL: there is none. */
static const struct ph_member *find_outsider(const struct ph_hub *hub, const struct ph_entry *entry)
{
    const struct ph_cluster *cluster = hub->cluster;
    const struct ph_member *found = NULL;
    if (!by_majority(hub) || is_inside(cluster, entry))
        return NULL;
    /* With a title it is known whether the child belongs to a node that has ended. */
    bool titled = cluster->titles.apply && ph_entry_title(entry);
    for (uint16_t slot = 1; slot < cluster->count && !(found && found->gone); slot++) {
        const struct ph_member *member = cluster->members[slot];
        if (is_newcomer(member) && may_have_quorum(hub, member) && !(titled && member->gone) &&
            may_run(hub, member))
            found = member;
    }
    return found;
}

bool ph_quorum_is_outside(const struct ph_hub *hub, const struct ph_entry *entry)
{
    return find_outsider(hub, entry);
}

bool ph_quorum_withholds(struct ph_hub *hub, const struct ph_entry *entry)
{
    const struct ph_member *outsider = find_outsider(hub, entry);
    if (outsider && outsider->gone)
        ph_titles_report_wait(hub, outsider, entry);
    return outsider;
}
