/* The quorum size, and who votes. quorum.h explains the rules, and the states of a node. */
#include "engine/cluster/quorum.h"

#include "engine/base/base.h"
#include "engine/cluster/decide.h"
#include "engine/cluster/inside.h"
#include "engine/cluster/quorum_inside.h"

/* A new clock is how members learn of a `quorum reset`. */
static void take(struct ph_cluster *cluster, struct ph_quorum_size size)
{
    if (size.clock != cluster->quorum_clock)
        ph_rule_forget_absent(cluster);
    cluster->quorum_max = size.size < PH_MEMBERS_MAX ? size.size : PH_MEMBERS_MAX;
    cluster->quorum_clock = size.clock;
}

void ph_cluster_note_quorum(struct ph_cluster *cluster, uint64_t size, uint64_t clock)
{
    struct ph_quorum_size noted = {size, clock};
    if (is_newer(noted, own_size(cluster)))
        take(cluster, noted);
}

/* majority.initial_size changes the size only if it is raised, and only until a size has been
 * written. */
uint64_t ph_quorum_size_by(const struct ph_cluster *cluster, uint64_t before, uint64_t first)
{
    bool raised = !cluster->quorum_clock && first > before && first > cluster->quorum_max;
    return raised ? first : cluster->quorum_max;
}

void ph_quorum_take_first(struct ph_cluster *cluster, uint64_t before, uint64_t first)
{
    cluster->quorum_max = ph_quorum_size_by(cluster, before, first);
}

/* ---- Votes ---------------------------------------------------------------------------------- */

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
static bool others_run(const struct ph_hub *hub)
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
    return !by_majority(hub) || !cluster->quorum.guest_ms || others_run(hub) ||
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

/* ---- Sizes of other nodes ------------------------------------------------------------------- */

void ph_quorum_note_heartbeat(struct ph_cluster *cluster, struct ph_member *member,
                              struct ph_quorum_size size, unsigned flags)
{
    if (member->info.in_view && !(flags & PH_HEARTBEAT_IN_VIEW) &&
        size.clock > cluster->quorum_clock)
        cluster->quorum.missed = size.clock;
    if (!member->quorum.size)
        member->hub_generation = 0; /* is_above used an estimate of the size until now */
    if (is_newer(size, member->quorum))
        member->quorum = size;
    if ((flags & PH_HEARTBEAT_RESIGNED) && !member->resigned)
        member->resigned = size.clock;
}

/* Is it known who wrote the size with that clock? A member that is about to resign may have written
 * it, while its heartbeat that says so is still in transit. Its vote would then count for a size
 * that leaves it out, so this size is not adopted yet. */
static bool knows_who_resigned(const struct ph_cluster *cluster, uint64_t clock)
{
    bool known = false, doubt = false;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        known |= member->resigned == clock;
        doubt |= member->info.in_view && (member->flags & PH_HEARTBEAT_PARTS) &&
                 member->quorum.clock < clock;
    }
    return known || !doubt;
}

/* The time from which on the member counts as dead. It is never taken for dead earlier, because the
 * result may be that children here are stopped. */
static uint64_t silent_ms(const struct ph_cluster *cluster, const struct ph_member *member)
{
    return member->gone ? 0 : member->heard_ms + cluster->dead_after_ms;
}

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

/* Until its first heartbeat a member is assumed to have a journal if this node has one. */
static bool has_journal(const struct ph_cluster *cluster, const struct ph_member *member)
{
    return member->quorum.size ? (member->flags & PH_HEARTBEAT_KEEPS) != 0 : cluster->journal.on;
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
        cluster->quorum.behind = true;
        ph_cluster_look_again(cluster, silent_ms(cluster, member));
    } else if (!has_heir(hub, member, member->quorum)) {
        stay_apart(cluster, size_of(cluster, member));
    }
}

/* A former member that did not say goodbye, and may still run somewhere, or return from its journal
 * and count by the voters that it knew. */
static bool is_absent(const struct ph_cluster *cluster, const struct ph_member *member)
{
    bool runs = member->known_generation && !member->gone && !is_newcomer(member);
    /* A guest only guesses who the voters are. */
    bool returns = member->counted && !cluster->quorum.guest_ms && has_journal(cluster, member);
    return !member->info.in_view && !member->left && !is_left_out(cluster, member) &&
           (runs || returns);
}

/* A node that has ended, or that only others have reported. The settled size may count it, also if
 * it has left this very size as it was, for lack of a quorum. */
static bool is_reported(const struct ph_cluster *cluster, const struct ph_member *member)
{
    bool kept_seat = !member->resigned && member->quorum.size == cluster->quorum_max &&
                     member->quorum.clock == cluster->quorum_clock;
    return member->info.generation && (!member->connected_ms || member->gone) &&
           (!member->left || kept_seat);
}

/* Corrects which nodes the settled size counts, until their number fits: this node, unless it is a
 * guest, and the members that are `counted`. Nodes that have ended, or were only reported, fill the
 * places that remain. */
static void fill_settled(struct ph_cluster *cluster)
{
    uint64_t counted = !cluster->quorum.guest_ms, size = cluster->quorum.settled;
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        counted += cluster->members[slot]->counted;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        struct ph_member *member = cluster->members[slot];
        bool ended = member->counted && !member->info.in_view && !is_absent(cluster, member);
        if (counted > size && ended) {
            member->counted = false;
            counted--;
        } else if (counted < size && !member->counted && is_reported(cluster, member)) {
            member->counted = true;
            counted++;
        }
    }
}

/* The size is settled: all members of the view know it, and it counts them. A guest guesses again
 * who has the other seats, since it may have given away those of nodes that joined with it. */
static void count_view(struct ph_cluster *cluster)
{
    bool guessed = cluster->quorum.guest_ms != 0;
    cluster->quorum.settled = cluster->quorum_max;
    cluster->quorum.guest_ms = 0;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        struct ph_member *member = cluster->members[slot];
        member->counted &= !guessed || member->known_generation;
        member->counted = !is_left_out(cluster, member) &&
                          (member->counted || member->info.in_view || is_absent(cluster, member));
    }
    fill_settled(cluster);
}

/* Nodes that are away are declared gone for good: their placements are void, and no tombstones are
 * kept for them. But a size that was written while this node was away may as well be that of a node
 * that has resigned and kept its journal. Then they only lose their seats, as after a goodbye. */
static void forget_absent(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        struct ph_member *member = cluster->members[slot];
        if (member->info.in_view || member->info.peer)
            continue;
        if (cluster->quorum.missed == cluster->quorum_clock)
            ph_member_count_as_left(member, may_return(member));
        else
            ph_member_remove(hub, member);
        member->counted = false;
    }
    count_view(cluster);
    ph_cluster_scan(hub);
}

/* Does the size stem from a `quorum reset` that counts no node outside of the view? Besides that
 * only a node that resigns writes one. */
static bool was_reset_to_view(const struct ph_cluster *cluster)
{
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        if (cluster->members[slot]->resigned == cluster->quorum_clock)
            return false;
    return cluster->quorum_max <= ph_quorum_voters(cluster);
}

/* A member that was just lost amid its leave may have told only others that it wrote the size. */
static bool guess_resigned(struct ph_hub *hub)
{
    for (uint16_t slot = 1; slot < hub->cluster->count; slot++) {
        struct ph_member *member = hub->cluster->members[slot];
        if (!member->info.in_view && !member->resigned && (member->flags & PH_HEARTBEAT_PARTS) &&
            member->quorum.size == hub->cluster->quorum_max + 1 &&
            hub->now_ms < member->heard_ms + 2 * hub->cluster->dead_after_ms) {
            member->resigned = hub->cluster->quorum_clock;
            return true;
        }
    }
    return false;
}

/* This node adopts the size of other nodes, which may not count it yet. */
static void become_guest(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    cluster->quorum.settled = cluster->quorum_max;
    cluster->quorum.guest_ms = hub->now_ms + 1;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        struct ph_member *member = cluster->members[slot];
        member->counted = member->info.in_view && !(member->flags & PH_HEARTBEAT_GUEST) &&
                          !is_newer(own_size(cluster), member->quorum);
    }
    fill_settled(cluster);
}

/* Has a fenced voter of this hub only met the new nodes of the view first? Then the size grows here
 * just the same, and this node is no guest of one that runs nothing. */
static bool has_only_grown(const struct ph_hub *hub, const struct ph_member *member)
{
    const struct ph_cluster *cluster = hub->cluster;
    return member->counted && (member->flags & PH_HEARTBEAT_FENCED) && !hub->fenced &&
           hub->options.majority_track_max && member->quorum.clock == cluster->quorum_clock &&
           member->quorum.size <= ph_quorum_voters(cluster);
}

/* Adopts the size of a former or present member, if it is newer. That of a member with the same
 * view counts at once. That of another node counts only if it is larger and the node stays silent,
 * since the larger size is the safe one. */
static void learn_from(struct ph_hub *hub, const struct ph_member *member, bool anew)
{
    struct ph_cluster *cluster = hub->cluster;
    bool with_us = member->info.in_view && (anew || member->view == cluster->view);
    bool larger = member->quorum.size > cluster->quorum_max;
    bool written = member->quorum.clock > cluster->quorum_clock;
    if (!is_newer(member->quorum, own_size(cluster)) ||
        (with_us && anew && has_only_grown(hub, member)))
        return;
    if (with_us ? larger || knows_who_resigned(cluster, member->quorum.clock)
                : larger && hub->now_ms >= silent_ms(cluster, member)) {
        bool alone = cluster->quorum_max == 1;
        take(cluster, member->quorum);
        if (with_us && anew && (alone || !(member->flags & PH_HEARTBEAT_GUEST)))
            become_guest(hub);
        else if (with_us && written && !anew && was_reset_to_view(cluster) && !guess_resigned(hub))
            forget_absent(hub); /* or the next change of the view would count them again */
        else if (with_us && written)
            count_view(cluster);
    } else if (!with_us && larger) {
        ph_cluster_look_again(cluster, silent_ms(cluster, member));
    }
}

/* The view has changed. The size grows to the number of nodes in it, and under a majority
 * also counts those that are absent. */
static void grow(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    struct ph_quorum_change *change = &cluster->quorum;
    uint64_t voters = ph_quorum_voters(cluster), size = voters;
    for (uint16_t slot = 1; slot < cluster->count && by_majority(hub); slot++)
        size += is_absent(cluster, cluster->members[slot]);
    if (change->left.clock && voters - 1 > change->left.size)
        change->left.size = voters - 1;
    if (size > cluster->quorum_max && hub->options.majority_track_max)
        take(cluster, (struct ph_quorum_size){size, cluster->quorum_clock});
}

static void forget_hubs(struct ph_cluster *cluster)
{
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        cluster->members[slot]->hub_generation = 0;
        cluster->members[slot]->lost_hub = (struct ph_quorum_size){0};
    }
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
static void note_taken_in(struct ph_cluster *cluster)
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
static void remember_lost(struct ph_hub *hub)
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

/* May the member's hub be larger than this one? Sizes that do not grow differ only after `leave` or
 * `quorum reset`. */
static bool may_be_larger(const struct ph_hub *hub, const struct ph_member *member)
{
    uint64_t size = hub->cluster->quorum_max;
    return hub->options.majority_track_max || size < hub->options.majority_initial_size ||
           size < member->quorum.size;
}

/* Strangers come last: whether they belong to a larger hub depends on the size that this node has
 * adopted from its own. */
static void learn_sizes(struct ph_hub *hub, bool anew)
{
    struct ph_cluster *cluster = hub->cluster;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        struct ph_member *member = cluster->members[slot];
        member->counted &= !is_left_out(cluster, member);
        if (!is_newcomer(member))
            learn_from(hub, member, anew);
    }
    for (uint16_t slot = 1; slot < cluster->count && by_majority(hub); slot++)
        if (is_newcomer(cluster->members[slot]) && may_be_larger(hub, cluster->members[slot]))
            learn_of_stranger(hub, cluster->members[slot]);
}

/* `behind` and `apart` are computed anew each time. First this finds out to which hub this node
 * belongs, then it adopts sizes of other nodes, and only then the size grows with the view. A node
 * that has written the size without itself adopts no more sizes. */
void ph_quorum_learn(struct ph_hub *hub, bool anew)
{
    struct ph_cluster *cluster = hub->cluster;
    struct ph_quorum_size before = own_size(cluster);
    cluster->quorum.behind = false;
    cluster->quorum.apart = 0;
    cluster->quorum.rest_fenced = ph_quorum_reaches_only_fenced(hub);
    note_taken_in(cluster);
    if (!cluster->quorum.left.clock)
        learn_sizes(hub, anew);
    if (by_majority(hub))
        remember_lost(hub);
    if (anew)
        grow(hub);
    if (ph_rule_applies(&hub->options))
        ph_rule_review(hub);
    if (anew && cluster->quorum.guest_ms > hub->now_ms)
        cluster->quorum.seated = ph_quorum_voters(cluster) >= cluster->quorum_max;
    if (!is_newer(own_size(cluster), before))
        return;
    ph_due_at_end(cluster, PH_DUE_HEARTBEAT);
    if (!anew) /* after a change of the view more is published soon */
        ph_due_at_end(hub->cluster, PH_DUE_PUBLISH);
}

/* Are these all nodes that are known? Then no hub is left out of sight that could be waited for. */
static bool is_everyone(const struct ph_cluster *cluster, const bool *keep)
{
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        if (!keep[slot] && ph_member_may_want(cluster->members[slot]))
            return false;
    return true;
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
    cluster->quorum.waits = grows && (yet || lost) && !taken_in && by_majority(hub);
    return !cluster->quorum.waits;
}

/* ---- Settling the size ----------------------------------------------------------------------- */

bool ph_quorum_is_known_to_all(const struct ph_cluster *cluster)
{
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        if (ph_quorum_has_vote(cluster, member) && (member->quorum.size != cluster->quorum_max ||
                                                    member->quorum.clock != cluster->quorum_clock))
            return false;
    }
    return true;
}

/* Do all members of the view know by now that this node is a guest? */
static bool is_known_guest(const struct ph_cluster *cluster)
{
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        if (cluster->members[slot]->info.in_view &&
            cluster->members[slot]->echoed_ms < cluster->quorum.guest_ms)
            return false;
    return true;
}

/* Has the view all nodes that the size counts, and all that are known? Then there is no other side,
 * whoever the voters of the settled size were. */
static bool is_complete(const struct ph_cluster *cluster)
{
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        if (!member->info.in_view && (member->counted || ph_member_may_want(member)))
            return false;
    }
    return ph_quorum_voters(cluster) >= cluster->quorum_max;
}

/* A fenced node whose view runs without it is not counted by the size of the others, so it becomes
 * their guest. A guest whose view turns out to have no quorum is about to be fenced, and stays a
 * guest: otherwise it would count itself as a voter of that size. */
bool ph_quorum_settle(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    if (cluster->quorum.apart || !ph_quorum_is_known_to_all(cluster) || !is_known_guest(cluster))
        return false;
    bool settled = hub->fenced ? is_complete(cluster) : ph_quorum_is_there(hub);
    if (settled)
        count_view(cluster);
    else if (!cluster->quorum.guest_ms && !ph_quorum_is_there(hub) && others_run(hub))
        become_guest(hub);
    return settled;
}

/* ---- What heartbeats say -------------------------------------------------------------------- */

struct ph_quorum_size ph_quorum_told(const struct ph_cluster *cluster)
{
    return cluster->quorum.left.clock ? cluster->quorum.left : own_size(cluster);
}

unsigned ph_quorum_flags(const struct ph_cluster *cluster)
{
    const struct ph_quorum_change *change = &cluster->quorum;
    if (change->left.clock)
        return PH_HEARTBEAT_RESIGNED | (change->parted ? 0 : PH_HEARTBEAT_ASKS);
    return (change->parts_ms && !change->parted ? PH_HEARTBEAT_PARTS | PH_HEARTBEAT_ASKS : 0u) |
           (change->guest_ms ? PH_HEARTBEAT_GUEST : 0u) |
           (change->rest_fenced ? PH_HEARTBEAT_REST_FENCED : 0u);
}

void ph_quorum_stand_alone(struct ph_cluster *cluster)
{
    cluster->quorum = (struct ph_quorum_change){0};
    cluster->quorum_max = 1;
    ph_rule_forget_absent(cluster);
    forget_hubs(cluster);
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        cluster->members[slot]->quorum = (struct ph_quorum_size){0};
        cluster->members[slot]->counted = cluster->members[slot]->was_here = false;
    }
}

/* ---- `quorum reset` -------------------------------------------------------------------------- */

void ph_cluster_on_quorum(struct ph_hub *hub, struct ph_event *event)
{
    struct ph_cluster *cluster = hub->cluster;
    if (!cluster) {
        ph_hub_answer(hub, event, PH_EREFUSED, "this node has no links: start it with --listen");
        return;
    }
    if (ph_rule_refuses_reset(hub, event))
        return;
    uint64_t size = event->place.size ? event->place.size : cluster->in_view;
    take(cluster, (struct ph_quorum_size){size, ph_hub_clock(hub)});
    forget_hubs(cluster);
    forget_absent(hub);
    ph_titles_take_all(hub);
    ph_hub_record(hub, "quorum_reset", "", 0, "counted from %llu nodes",
                  (unsigned long long)cluster->quorum_max);
    ph_due_at_end(cluster, PH_DUE_HEARTBEAT | PH_DUE_REVIEW | PH_DUE_PUBLISH);
    ph_job_answer_when_durable(hub, PH_EVENT_QUORUM, event->op);
    event->op = NULL;
}
