/* Larger hubs that this node has met, but not joined yet: the states `behind` and `apart` of
 * quorum.h, and the wait until such a hub has accepted it. */
#include "engine/cluster/decide.h"
#include "engine/cluster/inside.h"
#include "engine/cluster/quorum_inside.h"

/* ---- Which hub is the larger one ------------------------------------------------------------- */

/* Has that hub grown beyond majority.initial_size? Smaller ones consist of the same configured
 * nodes, so at most one of them has a majority of these, and they need no other rule. */
static bool has_grown(const struct ph_hub *hub, struct ph_quorum_size size)
{
    return size.size > 1 && size.size > hub->options.majority_initial_size;
}

/* Is the member's side the hub that this node has to join? The larger and newer size decides. Of
 * two equal hubs that were founded separately, it is that of the node that started first. */
static bool is_above(const struct ph_hub *hub, const struct ph_member *member)
{
    const struct ph_cluster *cluster = hub->cluster;
    struct ph_quorum_size size = size_of(cluster, member), own = own_size(cluster);
    bool alone = size.size == 1 && own.size == 1;
    bool apart = alone || (is_newcomer(member) && has_grown(hub, own) && !cluster->quorum.guest_ms);
    if (!apart || size.size != own.size || size.clock != own.clock)
        return (alone || size.size >= own.size) && is_newer(size, own);
    return member->info.generation < cluster->generation &&
           (alone || !(member->flags & PH_HEARTBEAT_FENCED));
}

/* Was the member alone in its hub when it ended? Then no other node of that hub may still run. It
 * must not have a journal from which it may go on alone, have waited for another hub, or have lost
 * the contact to this node before it ended. */
static bool was_alone(const struct ph_cluster *cluster, const struct ph_member *member)
{
    return size_of(cluster, member).size <= 1 && !member->resigned &&
           !(member->flags & (PH_HEARTBEAT_HOLDS | PH_HEARTBEAT_FENCED)) &&
           !has_journal(cluster, member) && !member->remembers &&
           member->gone_ms < member->heard_ms + ph_cluster_suspect_ms(cluster);
}

/* Does the member count from the same size as this node, or from one before it, and does that size
 * count the member? */
static bool is_of_hub(const struct ph_cluster *cluster, const struct ph_member *member)
{
    return !(member->flags & PH_HEARTBEAT_GUEST) && !is_newer(member->quorum, own_size(cluster));
}

/* Is the member fenced, and does it wait for a larger hub? That may be the one of this node. */
static bool waits_itself(const struct ph_member *member)
{
    return (member->flags & PH_HEARTBEAT_HOLDS) && (member->flags & PH_HEARTBEAT_FENCED);
}

/* Is another node of the member's hub, which had that size, heard? Then that hub is not lost, and
 * may accept this one. */
static bool has_heir(const struct ph_hub *hub, const struct ph_member *member,
                     struct ph_quorum_size size)
{
    const struct ph_cluster *cluster = hub->cluster;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *heir = cluster->members[slot];
        if (heir != member && hub->now_ms < silent_ms(cluster, heir) && !waits_itself(heir) &&
            !is_newer(size, heir->quorum) && is_our_hub(cluster, heir))
            return true;
    }
    return false;
}

/* A hub of that size is lost. This side needs as many further nodes as a majority of it has. */
static void stay_apart(struct ph_cluster *cluster, struct ph_quorum_size lost)
{
    uint64_t needed = majority_of(lost.size) + ph_quorum_voters(cluster);
    if (needed > cluster->quorum.apart)
        cluster->quorum.apart = needed;
}

/* Decides how a member outside of the view affects this node. If its hub is the larger one, it may
 * be about to accept this node (`behind`). If the contact is lost before, that hub may have a
 * majority. Then this side needs as many further nodes as such a majority has (`apart`). A member
 * that is silent is not compared again: what it said last is older than the size of this node,
 * which may have joined the hub of that member since. */
static void learn_of_stranger(struct ph_hub *hub, struct ph_member *member)
{
    struct ph_cluster *cluster = hub->cluster;
    bool above = is_above(hub, member), fenced = member->flags & PH_HEARTBEAT_FENCED;
    if (above && hub->now_ms < silent_ms(cluster, member))
        member->hub_generation = member->info.generation;
    else if (!above && fenced && is_of_hub(cluster, member))
        member->hub_generation = 0; /* the rest of its hub may be on this side */
    if (!is_our_hub(cluster, member))
        return;
    if (member->gone && was_alone(cluster, member)) {
        member->hub_generation = 0;
    } else if (hub->now_ms < silent_ms(cluster, member)) {
        if (!cluster->quorum.behind)
            cluster->quorum.behind = member->slot;
        ph_cluster_look_again(cluster, silent_ms(cluster, member));
    } else if (!has_heir(hub, member, member->quorum)) {
        stay_apart(cluster, size_of(cluster, member));
    }
}

/* May the member's hub be larger than this one? Sizes that do not grow differ only after `leave` or
 * `quorum reset`. */
static bool may_be_larger(const struct ph_hub *hub, const struct ph_member *member)
{
    uint64_t size = hub->cluster->quorum_max;
    return hub->options.majority_track_max || size < hub->options.majority_initial_size ||
           size < member->quorum.size;
}

void ph_quorum_learn_of_strangers(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        if (is_newcomer(cluster->members[slot]) && may_be_larger(hub, cluster->members[slot]))
            learn_of_stranger(hub, cluster->members[slot]);
}

/* ---- Joining it ------------------------------------------------------------------------------ */

/* Are these all nodes that are known? Then no hub is left out of sight that could be waited for. */
static bool is_everyone(const struct ph_cluster *cluster, const bool *keep)
{
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        if (!keep[slot] && ph_member_may_want(cluster->members[slot]))
            return false;
    return true;
}

/* Would the view only fence this side, because the nodes that join are too few of a hub without a
 * quorum? The rest of it may link a moment later, so it gets dead-after for that. */
static bool lets_gather(const struct ph_hub *hub, const bool *keep)
{
    const struct ph_cluster *cluster = hub->cluster;
    uint64_t nodes = 1, size = 0, since_ms = PH_NEVER;
    if (hub->fenced || (!hub->snapshot.children && cluster->in_view == 1))
        return false;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        nodes += keep[slot];
        if (!keep[slot] || !is_our_hub(cluster, member))
            continue;
        if (!(member->flags & PH_HEARTBEAT_FENCED))
            return false;
        size = member->quorum.size > size ? member->quorum.size : size;
        since_ms = member->connected_ms < since_ms ? member->connected_ms : since_ms;
    }
    return nodes < majority_of(size) && hub->now_ms < since_ms + cluster->dead_after_ms;
}

/* This node waits if one of the nodes that join belongs to a larger hub and has not accepted it
 * yet, or if a node of that hub is missing. It waits no longer once any node of the hub has
 * accepted it. */
bool ph_quorum_is_taken_in(struct ph_hub *hub, const bool *keep, bool shared)
{
    struct ph_cluster *cluster = hub->cluster;
    bool grows = false, lost = false, taken_in = shared, yet = false;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        bool joins = keep[slot] && !member->info.in_view;
        bool ours = is_our_hub(cluster, member) && member->quorum.size;
        grows |= joins;
        lost |= member->lost_hub.size || (ours && !joins);
        if (!joins)
            continue;
        bool above = is_above(hub, member), in = member->flags & PH_HEARTBEAT_IN_VIEW;
        taken_in |= in && (above || ours || !(member->flags & PH_HEARTBEAT_GUEST));
        yet |= !in && (above || (ours && !waits_itself(member)));
    }
    lost &= !is_everyone(cluster, keep);
    bool waits = ((yet || lost) && !taken_in) || (!shared && lets_gather(hub, keep));
    cluster->quorum.waits = grows && waits && by_majority(hub);
    return !cluster->quorum.waits;
}

/* Most joins take a few round trips, which is not worth an event. */
void ph_quorum_report_behind(struct ph_hub *hub, const struct ph_entry *entry, bool runs_outside)
{
    struct ph_cluster *cluster = hub->cluster;
    struct ph_quorum_change *quorum = &cluster->quorum;
    if (!quorum->behind || quorum->behind_ms == PH_NEVER)
        return;
    /* The node that has the child may fall silent, which causes no look. */
    uint64_t due_ms = (runs_outside ? hub->now_ms : quorum->behind_ms) + cluster->dead_after_ms;
    if (hub->now_ms < due_ms) {
        ph_due_touch_at(hub, entry, due_ms);
        return;
    }
    quorum->behind_ms = PH_NEVER;
    ph_hub_record(hub, "children_withheld", "", 0,
                  "this node starts none, such as %s, until the hub of %s lets it in: look for a "
                  "lock there, or for a node of that hub which this one does not reach",
                  entry->id, cluster->members[quorum->behind]->info.name);
}

/* Does the size that this node has adopted count every node that it knows of? No size counts a node
 * that was seen to end without a journal. */
static bool counts_all(const struct ph_cluster *cluster)
{
    uint64_t nodes = 0;
    for (uint16_t slot = 0; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        nodes += ph_member_may_want(member) && (!member->gone || may_return(member));
    }
    return cluster->in_view > 1 && nodes <= cluster->quorum_max;
}

/* Is a node outside of the view, which counted from `other`, of another hub than the one that was
 * `joined`? It is if that has all its nodes in the view, and none has left it since. */
static bool has_no_seat(const struct ph_cluster *cluster, struct ph_quorum_size joined,
                        struct ph_quorum_size other)
{
    return joined.size <= cluster->in_view && joined.clock == other.clock;
}

/* Has the member had children, and may it go on with them without waiting for another hub? */
static bool runs_apart(const struct ph_member *member)
{
    return !member->info.in_view && member->sync.log_hi && !member->gone &&
           !(member->flags & (PH_HEARTBEAT_HOLDS | PH_HEARTBEAT_FENCED));
}

/* Once a member of a hub is in the view, this node belongs to that hub, even if the other members
 * are lost later. It does not belong to newer or larger hubs that it has lost as well, nor to one
 * for whose nodes the size has no seats. Sizes with the same clock are of the same hub, since each
 * one is written with its own clock; clock 0 was never written. A node that has sent no newer size
 * is of this hub if the size has room for all known nodes. */
void ph_quorum_note_taken_in(struct ph_cluster *cluster)
{
    struct ph_quorum_size taken = {0};
    uint64_t written = 0;
    bool all = counts_all(cluster);
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        if (member->info.in_view && member->hub_generation && is_newer(member->quorum, taken))
            taken = member->quorum;
        if (member->info.in_view && is_of_hub(cluster, member))
            written = cluster->quorum_clock;
    }
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        struct ph_member *member = cluster->members[slot];
        bool told = member->info.in_view || member->quorum.size;
        bool other = is_newer(member->quorum, taken) ||
                     (runs_apart(member) && has_no_seat(cluster, taken, member->quorum));
        bool has_seat =
            all && !member->info.in_view && !is_newer(member->quorum, own_size(cluster));
        if ((told && taken.size && !other) || has_seat ||
            (written && member->quorum.clock == written))
            member->hub_generation = 0;
    }
}

/* ---- Hubs that were lost before -------------------------------------------------------------- */

void ph_quorum_end_generation(struct ph_hub *hub, struct ph_member *member)
{
    struct ph_cluster *cluster = hub->cluster;
    struct ph_quorum_size size = size_of(cluster, member);
    bool ours = is_our_hub(cluster, member) && !was_alone(cluster, member);
    /* The size that a member has left to its hub does not count it, so its end lowers nothing. */
    if (ours && (member->resigned || has_grown(hub, size)) && is_newer(size, member->lost_hub))
        member->lost_hub = size;
    member->ended = member->info.generation && !member->resigned;
    member->was_here |=
        member->info.generation && member->known_generation == member->info.generation;
    member->quorum = (struct ph_quorum_size){0};
    member->resigned = 0;
}

/* Has the member restarted, and lost what it knew of a hub of that size? */
static bool has_forgotten(const struct ph_cluster *cluster, const struct ph_member *member,
                          struct ph_quorum_size size)
{
    bool lost_disk = member->lost_hub.size && member->quorum.size && is_newer(size, member->quorum);
    return member->ended && !is_our_hub(cluster, member) &&
           (!has_journal(cluster, member) || lost_disk);
}

/* Have so many nodes of a lost hub forgotten it that the rest has no majority? */
static bool is_dissolved(const struct ph_cluster *cluster, const struct ph_member *contact)
{
    struct ph_quorum_size size = contact->lost_hub;
    uint64_t forgotten = 0;
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        forgotten += has_forgotten(cluster, cluster->members[slot], size);
    return forgotten + majority_of(size.size) > size.size;
}

/* Is a node of the lost hub in the view? Another contact is such a node, unless its hub was smaller
 * or has no seat for this one. So is one with the same or a newer size, unless the size was never
 * written (clock 0). */
static bool is_found(const struct ph_cluster *cluster, const struct ph_member *contact)
{
    struct ph_quorum_size lost = contact->lost_hub;
    bool needs_seat = !contact->info.in_view && lost.size > 1 && has_journal(cluster, contact);
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        bool other = is_newer(lost, member->lost_hub) ||
                     (needs_seat && has_no_seat(cluster, member->quorum, lost));
        if (member->info.in_view && (!other || (lost.clock && !is_newer(lost, member->quorum))))
            return true;
    }
    return false;
}

/* A node of a hub that this one was joining has restarted, and does not remember that hub; or this
 * one has, and only its journal does. The others may have a majority, so this node waits for each
 * such hub. None is forgotten before all are judged, because contacts vouch for each other. */
void ph_quorum_remember_lost(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    bool over[PH_MEMBERS_MAX] = {false};
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *contact = cluster->members[slot];
        over[slot] = !contact->lost_hub.size || counts_all(cluster) || is_found(cluster, contact) ||
                     is_dissolved(cluster, contact);
    }
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        if (over[slot])
            cluster->members[slot]->lost_hub = (struct ph_quorum_size){0};
        else if (!has_heir(hub, cluster->members[slot], cluster->members[slot]->lost_hub))
            stay_apart(cluster, cluster->members[slot]->lost_hub);
}

void ph_quorum_forget_hubs(struct ph_cluster *cluster)
{
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        cluster->members[slot]->hub_generation = 0;
        cluster->members[slot]->lost_hub = (struct ph_quorum_size){0};
    }
}
