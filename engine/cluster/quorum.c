/* The quorum size: how it is adopted, grows and settles. quorum.h explains the rules, and the
 * states of a node. */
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

/* How far the size grows with the view. Without majority.track_max it only regains its initial
 * value, which a node loses by its leave; but not if a size was ever written, as by a reset. */
static uint64_t growth_limit(const struct ph_hub *hub)
{
    if (hub->options.majority_track_max)
        return UINT64_MAX;
    return hub->cluster->quorum_clock ? 0 : hub->options.majority_initial_size;
}

/* Has a fenced voter of this hub only met the new nodes of the view first? Then the size grows here
 * just the same, and this node is no guest of one that runs nothing. */
static bool has_only_grown(const struct ph_hub *hub, const struct ph_member *member)
{
    const struct ph_cluster *cluster = hub->cluster;
    return member->counted && (member->flags & PH_HEARTBEAT_FENCED) && !hub->fenced &&
           member->quorum.size <= growth_limit(hub) &&
           member->quorum.clock == cluster->quorum_clock &&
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
        /* Only a voter of the hub keeps its settled size when a guest tells it a larger one. */
        bool is_new = cluster->quorum_max == 1 || cluster->awaits_majority;
        take(cluster, member->quorum);
        if (with_us && anew && (is_new || !(member->flags & PH_HEARTBEAT_GUEST)))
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
    if (size > growth_limit(hub))
        size = growth_limit(hub);
    if (size > cluster->quorum_max)
        take(cluster, (struct ph_quorum_size){size, cluster->quorum_clock});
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
    if (by_majority(hub))
        ph_quorum_learn_of_strangers(hub);
}

/* `behind` and `apart` are computed anew each time. First this finds out to which hub this node
 * belongs, then it adopts sizes of other nodes, and only then the size grows with the view. A node
 * that has written the size without itself adopts no more sizes. */
void ph_quorum_learn(struct ph_hub *hub, bool anew)
{
    struct ph_cluster *cluster = hub->cluster;
    struct ph_quorum_size before = own_size(cluster);
    cluster->quorum.behind = 0;
    cluster->quorum.apart = 0;
    cluster->quorum.rest_fenced = ph_quorum_reaches_only_fenced(hub);
    ph_quorum_note_taken_in(cluster);
    if (!cluster->quorum.left.clock)
        learn_sizes(hub, anew);
    if (by_majority(hub))
        ph_quorum_remember_lost(hub);
    if (!cluster->quorum.behind)
        cluster->quorum.behind_ms = 0;
    else if (!cluster->quorum.behind_ms)
        cluster->quorum.behind_ms = hub->now_ms;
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
    else if (!cluster->quorum.guest_ms && !ph_quorum_is_there(hub) && ph_quorum_others_run(hub))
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
    ph_quorum_forget_hubs(cluster);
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
    ph_quorum_forget_hubs(cluster);
    forget_absent(hub);
    ph_titles_take_all(hub);
    ph_hub_record(hub, "quorum_reset", "", 0, "counted from %llu nodes",
                  (unsigned long long)cluster->quorum_max);
    ph_due_at_end(cluster, PH_DUE_HEARTBEAT | PH_DUE_REVIEW | PH_DUE_PUBLISH);
    ph_job_answer_when_durable(hub, PH_EVENT_QUORUM, event->op);
    event->op = NULL;
}
