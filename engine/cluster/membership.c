/*
 * The view: the members that form this side of the hub, and their agreement on who starts which
 * child.
 *
 * A change of the view takes these steps. Their order matters:
 *
 *   review     computes the wanted view (decide.c), the fence and the states of members
 *   VIEW       an event that passes the gate, since locks delay nodes that join
 *   apply      the quorum size first, then lost members, then new ones; then the fence, before the
 *              children of lost members are taken over; the owners last
 *   agreement  children that run nowhere start when all members have answered (ph_cluster_agree)
 *
 * Which changes wait for a lock at the gate:
 *
 *   nodes join                     wait, unless they are needed for a quorum
 *   members are lost               pass, since their children are to run elsewhere
 *   another member has that view   passes, since that member waits for this node before it starts
 *                                  anything
 *   a node that joins has it       passes under partition=majority, since that node's quorum counts
 *                                  this one already, and its lease would end; also if that node
 *                                  leaves with children, since it waits to hand them over
 *   this node ends                 passes if only the nodes that wait can take its children, once
 *                                  they have answered
 *   this node is fenced            all pass, since the lock is that of the fence, which only a new
 *                                  view ends
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/cluster/decide.h"
#include "engine/cluster/intents.h"
#include "engine/cluster/options.h"
#include "engine/cluster/quorum_inside.h"
#include "engine/cluster/requests.h"

/* Is `keep` the present view, with the same generations? */
static bool is_current(const struct ph_cluster *cluster, const bool *keep)
{
    for (uint16_t slot = 0; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        if (keep[slot] != member->info.in_view ||
            (keep[slot] && member->view_generation != member->info.generation))
            return false;
    }
    return true;
}

/* Does the view lose a member, or the generation of it that is in the view? */
static bool has_losses(const struct ph_cluster *cluster, const bool *keep)
{
    for (uint16_t slot = 0; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        if (member->info.in_view &&
            (!keep[slot] || member->view_generation != member->info.generation))
            return true;
    }
    return false;
}

static uint64_t hash_view(const struct ph_cluster *cluster, const bool *keep)
{
    uint64_t hash = 0;
    for (uint16_t slot = 0; slot < cluster->count; slot++)
        if (keep[slot])
            hash += ph_member_view_hash(cluster->members[slot]);
    return hash;
}

/* Does another member already have this view? `or_new`: also one that joins by it, unless
 * that is fenced and has nothing to lose. */
static bool is_shared(const struct ph_cluster *cluster, const bool *keep, bool or_new)
{
    uint64_t view = hash_view(cluster, keep);
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        bool runs = keep[slot] && !(member->flags & PH_HEARTBEAT_FENCED);
        if ((member->info.in_view || (or_new && runs)) && member->view == view)
            return true;
    }
    return false;
}

/* Does a node that joins by this view leave with children? It has the view already, except under
 * `majority`, where it waits to be taken in first. */
static bool is_awaited_by_leaver(const struct ph_hub *hub, const bool *keep)
{
    const struct ph_cluster *cluster = hub->cluster;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        if (!keep[slot] || !member->leaving || !ph_directory_placed(cluster->directory, slot))
            continue;
        bool waits =
            by_majority(hub) && !member->info.in_view && !(member->flags & PH_HEARTBEAT_FENCED);
        if (waits || member->view == hash_view(cluster, keep))
            return true;
    }
    return false;
}

/* Does this node end, and need the nodes that join to take its children? They must have answered
 * since, because one that has just died would count for the quorum from now on. */
static bool needs_heirs(const struct ph_hub *hub, const bool *keep)
{
    const struct ph_cluster *cluster = hub->cluster;
    for (uint16_t slot = 1; hub->stopping && slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        if (keep[slot] && (member->info.in_view ? ph_member_may_own(member)
                                                : member->echoed_ms < cluster->leaving_ms))
            return false;
    }
    return hub->stopping;
}

/* No lock delays a node that has not met the others, since it does nothing before. */
static bool passes_locks(const struct ph_hub *hub, const bool *keep)
{
    const struct ph_cluster *cluster = hub->cluster;
    return !cluster->met || is_shared(cluster, keep, by_majority(hub)) ||
           is_awaited_by_leaver(hub, keep) || needs_heirs(hub, keep);
}

/* May `keep` become the view now? */
static bool may_have(struct ph_hub *hub, const bool *keep)
{
    return ph_quorum_is_taken_in(hub, keep, is_shared(hub->cluster, keep, false));
}

/* ---- States -------------------------------------------------------------------------------- */

/*
 * The state of a member, as `nodes` shows it. It is computed anew at each review; the first line
 * that applies counts:
 *
 *   in the view, reachable, handing over its children   leaving
 *   in the view, reachable                              up
 *   in the view, silent                                 suspect
 *   said goodbye, or ended and never ran this hub       left
 *   linked, and heard from within dead-after            joining
 *   otherwise                                           down
 */
static enum ph_member_state state_of(const struct ph_hub *hub, const struct ph_member *member)
{
    const struct ph_cluster *cluster = hub->cluster;
    bool heard = member->info.self || ph_member_is_heard(cluster, member, hub->now_ms);
    if (member->info.in_view && heard)
        return member->leaving ? PH_MEMBER_LEAVING : PH_MEMBER_UP;
    if (member->info.in_view)
        return PH_MEMBER_SUSPECT;
    if (member->left || (member->gone && !member->info.generation && !member->info.peer))
        return PH_MEMBER_LEFT;
    if (member->info.peer && !member->gone &&
        hub->now_ms - member->heard_ms < cluster->dead_after_ms)
        return PH_MEMBER_JOINING;
    return PH_MEMBER_DOWN;
}

static void review_states(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    bool changed = false;
    for (uint16_t slot = 0; slot < cluster->count; slot++) {
        struct ph_member *member = cluster->members[slot];
        enum ph_member_state state = state_of(hub, member);
        bool same = state == member->info.state && member->info.since_ms;
        if (same && member->told_peer == member->info.peer)
            continue;
        if (!same)
            member->info.since_ms = hub->now_ms;
        member->info.state = state;
        member->told_peer = member->info.peer;
        changed = true;
    }
    if (changed)
        ph_cluster_publish(hub);
}

/* ---- Review -------------------------------------------------------------------------------- */

/* A hash of the members that this node reaches, and of those whose heartbeats arrive. Plans a
 * review for the time at which the next one of them would become silent. */
static uint64_t own_row(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    uint64_t hash = 0;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        if (!ph_member_has_row(cluster, member, hub->now_ms))
            continue;
        ph_cluster_look_again(cluster, member->heard_ms + ph_cluster_suspect_ms(cluster));
        hash += member->info.name_hash ^ member->info.generation;
        if (!ph_member_is_heard(cluster, member, hub->now_ms))
            continue;
        hash += member->info.name_hash;
        ph_cluster_look_again(cluster, ph_member_unreachable_ms(cluster, member));
    }
    return hash;
}

/* Decides about the view only if the matrix has changed, or a planned decision is due, since that
 * takes O(nodes²). Options come before the rest, because the partition strategy decides what a
 * quorum is. */
void ph_cluster_review(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    (void)ph_due_take(cluster, PH_DUE_REVIEW);
    bool keep[PH_MEMBERS_MAX];
    if (ph_cluster_note_pause(hub) && cluster->in_view > 1) {
        /* The others may have gone on without this node, and its unread frames be outdated. */
        ph_cluster_ask_again(cluster);
        ph_cluster_publish(hub);
    }
    ph_options_review(hub);
    ph_session_review_departures(hub);
    bool due = hub->now_ms >= cluster->decide_ms || cluster->quorum.waits ||
               (hub->stopping && ph_cluster_holds_a_join(hub));
    cluster->review_ms = PH_NEVER;
    uint64_t row = own_row(hub);
    if (row != cluster->row_hash || cluster->rows_version != cluster->rows_seen) {
        due = true;
        if (row != cluster->row_hash)
            ph_due_at_end(cluster, PH_DUE_HEARTBEAT);
        cluster->row_hash = row;
        cluster->rows_seen = cluster->rows_version;
        cluster->matrix_since_ms = hub->now_ms;
    }
    if (due) {
        cluster->decide_ms = PH_NEVER;
        if (ph_cluster_decide(hub, keep)) {
            cluster->view_wanted = !is_current(cluster, keep) && may_have(hub, keep);
            cluster->view_shared = cluster->view_wanted && passes_locks(hub, keep);
            cluster->loss_wanted = has_losses(cluster, keep);
        }
    }
    ph_cluster_look_again(cluster, cluster->decide_ms);
    ph_cluster_review_fence(hub);
    review_states(hub);
    ph_cluster_agree(hub);
}

bool ph_cluster_holds_a_join(const struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    if (!cluster->view_wanted || !cluster->view_queued || hub->fenced)
        return false;
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        if (state_of(hub, cluster->members[slot]) == PH_MEMBER_JOINING)
            return true;
    return false;
}

bool ph_cluster_awaits_admission(const struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    /* Once it is taken in, the view still needs a step. */
    bool waits = by_majority(hub) && (cluster->quorum.waits || cluster->view_wanted);
    for (uint16_t slot = 1; waits && !hub->fenced && slot < cluster->count; slot++)
        if (state_of(hub, cluster->members[slot]) == PH_MEMBER_JOINING &&
            !(cluster->members[slot]->flags & PH_HEARTBEAT_FENCED))
            return true;
    return false;
}

int ph_cluster_blame_lock(const struct ph_hub *hub, struct ph_error *why)
{
    const struct ph_lock *lock = ph_gate_holder(&hub->gate);
    if (!lock || !ph_cluster_holds_a_join(hub))
        return 0;
    return ph_error_set(why, PH_EREFUSED,
                        "the nodes that could take over wait behind the lock '%s': release it",
                        lock->name);
}

/* ---- A new view ---------------------------------------------------------------------------- */

/* A lost member that is in the view is there in a new generation. */
static const char *why_lost(const struct ph_hub *hub, const struct ph_member *member)
{
    if (member->gone)
        return "";
    if (member->info.in_view)
        return ": it has started anew";
    return ph_member_is_heard(hub->cluster, member, hub->now_ms)
               ? ": not all nodes of this side hear it"
               : ": silent for too long";
}

static void tell_change(struct ph_hub *hub, struct ph_member *member, bool joined)
{
    /* The hello of its next generation may have come before the view has changed. */
    bool left = member->left || member->bye_generation == member->known_generation;
    const char *how = joined ? "node_up" : left ? "node_left" : "node_down";
    const char *why = joined || left ? "" : why_lost(hub, member);
    member->change_seq = ph_hub_record(hub, how, "", 0, "%s%s", member->info.name, why);
    enum ph_hook hook = joined ? PH_HOOK_POST_CLUSTER_JOIN : PH_HOOK_POST_CLUSTER_LEAVE;
    ph_hooks_tell(hub, hook, PH_HOOK_TEXT("node", member->info.name),
                  PH_HOOK_TEXT("member", member->info.name));
}

static void announce_change(struct ph_hub *hub, const struct ph_member *member, bool leaves,
                            bool joins)
{
    if (leaves)
        ph_hooks_tell(hub, PH_HOOK_PRE_CLUSTER_LEAVE, PH_HOOK_TEXT("member", member->info.name));
    if (joins)
        ph_hooks_tell(hub, PH_HOOK_PRE_CLUSTER_JOIN, PH_HOOK_TEXT("member", member->info.name));
}

/* If the member was removed for silence, it may not know that and still run its children. Under a
 * quorum strategy `dropped` delays their start here until its lease has expired (all_released). */
static void lose_member(struct ph_hub *hub, struct ph_member *member)
{
    tell_change(hub, member, false); /* while it is still known whether the member is heard */
    if (!member->info.in_view && !member->gone) {
        member->dropped = ph_cluster_needs_quorum(hub);
        if (!ph_member_is_back(member)) /* the new session proves that the link works */
            member->dropped_ms = hub->now_ms;
    }
    if (!member->left)
        ph_mail_begin_anew(hub->cluster);
    ph_session_end(hub, member);
    ph_cluster_requests_lost(hub, member->slot);
    ph_moves_lost(hub, member->slot);
    ph_merges_lost(hub, member->slot);
    ph_mail_lost(hub, member->slot);
}

/* A member is new in the view. If it has been there before in the same generation, its side may
 * have instances that do not know the send sequences of this node. If not, it knows of no instance
 * that has ended before. */
static void find_member(struct ph_hub *hub, struct ph_member *member)
{
    ph_mail_node_entered(hub->cluster, member->known_generation == member->info.generation);
    member->known_generation = member->info.generation;
}

/* Makes `keep` the view. The head of this file gives the reasons of the order. A member that
 * returns in a new generation (`fresh`) is lost and joins in one change, so that nothing of the
 * former one remains. */
static void apply(struct ph_hub *hub, const bool *keep)
{
    struct ph_cluster *cluster = hub->cluster;
    bool was[PH_MEMBERS_MAX] = {0}, fresh[PH_MEMBERS_MAX] = {0};
    ph_members_void_ended(hub);
    cluster->in_view = 0;
    for (uint16_t slot = 0; slot < cluster->count; slot++) {
        struct ph_member *member = cluster->members[slot];
        was[slot] = member->info.in_view;
        fresh[slot] = keep[slot] && member->view_generation != member->info.generation;
        if (slot)
            announce_change(hub, member, was[slot] && (!keep[slot] || fresh[slot]), fresh[slot]);
        member->info.in_view = keep[slot];
        member->view_generation = 0;
        if (keep[slot])
            ph_view_enter(member);
        cluster->in_view = (uint16_t)(cluster->in_view + keep[slot]);
    }
    cluster->view = hash_view(cluster, keep);
    cluster->same_view_ms = 0; /* also if this node is alone, since then no answer would reset it */
    cluster->rows_version++;
    ph_quorum_learn(hub, true);
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        if (was[slot] && (!keep[slot] || fresh[slot]))
            lose_member(hub, cluster->members[slot]);
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        if (keep[slot] && fresh[slot]) {
            ph_fence_name_is_free(cluster);
            find_member(hub, cluster->members[slot]);
            tell_change(hub, cluster->members[slot], true);
            ph_moves_note_join(hub);
        }
    ph_cluster_review_fence(hub); /* before children are taken over */
    ph_cluster_owners_changed(hub);
    ph_sync_count_acked(hub);
    /* A node that is alone waits for no other to have its intents. */
    hub->jobs.durability_changed = true;
    ph_due_at_end(cluster, PH_DUE_HEARTBEAT);
}

/* Changes that pass all locks need an event even if another one waits at the gate. */
bool ph_cluster_wants_view(const struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    return cluster && !hub->stopped &&
           (cluster->loss_wanted || cluster->view_shared ||
            (cluster->view_wanted && !cluster->view_queued));
}

/* Creates the event that carries the change through the gate. The table at the head of this file
 * says which changes pass a lock. */
struct ph_event *ph_cluster_view_event(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    struct ph_event *event = ph_event_create(PH_EVENT_VIEW);
    event->view.losses =
        cluster->loss_wanted && !cluster->view_shared && !hub->fenced && hub->gate.level > 0;
    event->view.passes = event->view.losses || (cluster->view_shared && hub->gate.level > 0);
    /* The gate never drops it, since no other one is created before it arrives. */
    event->gated.required = true;
    if (event->view.passes || hub->fenced)
        event->gated.priority = PH_PRIORITY_SYSTEM;
    cluster->view_queued |= !event->view.passes;
    cluster->loss_wanted = cluster->view_shared = false;
    return event;
}

static bool is_known(const struct ph_member *member)
{
    return member->view_generation && member->view_generation == member->info.generation;
}

/* Removes new nodes from `keep`, so that only losses are applied. */
static void keep_only_known(const struct ph_cluster *cluster, bool *keep)
{
    for (uint16_t slot = 0; slot < cluster->count; slot++)
        keep[slot] &= is_known(cluster->members[slot]);
}

/* May new nodes wait behind the lock? Not if the remaining members have no quorum without them,
 * because then this node would be fenced. */
static bool can_others_wait(const struct ph_hub *hub, const bool *keep)
{
    const struct ph_cluster *cluster = hub->cluster;
    uint64_t voters = 0;
    for (uint16_t slot = 0; slot < cluster->count; slot++)
        voters += keep[slot] && is_known(cluster->members[slot]) &&
                  ph_quorum_has_vote(cluster, cluster->members[slot]);
    return voters >= ph_quorum_needed(hub);
}

void ph_cluster_on_view(struct ph_hub *hub, struct ph_event *event)
{
    struct ph_cluster *cluster = hub->cluster;
    bool keep[PH_MEMBERS_MAX];
    if (!event->view.passes)
        cluster->view_queued = false;
    if (!event->view.losses)
        cluster->view_wanted = false;
    if (ph_cluster_decide(hub, keep)) {
        if ((event->view.losses && can_others_wait(hub, keep)) || !may_have(hub, keep))
            keep_only_known(cluster, keep);
        if (!is_current(cluster, keep))
            apply(hub, keep);
    }
    ph_cluster_review(hub);
}

/* ---- Owners -------------------------------------------------------------------------------- */

static void note_drains(struct ph_cluster *cluster)
{
    for (uint16_t slot = 0; slot < cluster->count; slot++) {
        struct ph_member *member = cluster->members[slot];
        char id[PH_DRAIN_ID_BYTES];
        size_t length = ph_drain_id(id, member->info.name);
        struct ph_entry *entry = ph_directory_find_rcu(cluster->directory, id, length);
        bool was = member->info.draining;
        member->info.draining = entry && ph_entry_setting(entry);
        member->info.overdue = entry && ph_entry_setting(entry) == PH_DRAIN_OVERDUE;
        for (uint16_t to = 1; slot == 0 && entry && to < cluster->count; to++)
            /* The nodes that take its children must know the reason. */
            if (member->info.draining != was)
                ph_intents_tell(cluster->members[to], entry);
    }
}

/* ---- Agreement ------------------------------------------------------------------------------- */

/* Must all members have the same view before anything starts? Under a quorum strategy always: a
 * node that belonged to two majorities would let each of them start the same child. Otherwise for a
 * moment after a node has ended: a member that has yet to notice may still take a child from it. */
static bool needs_same_view(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    for (uint16_t slot = 1; !cluster->same_view_ms && slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        if (member->gone && hub->now_ms < member->gone_ms + cluster->heartbeat_ms) {
            ph_cluster_look_again(cluster, member->gone_ms + cluster->heartbeat_ms);
            return true;
        }
    }
    return ph_cluster_needs_quorum(hub);
}

/* Has the member answered since the owners changed here? */
static bool has_answered(const struct ph_hub *hub, const struct ph_member *member, bool same_view)
{
    return member->answered && (!same_view || member->view == hub->cluster->view) &&
           !(member->flags & PH_HEARTBEAT_HOLDS) && ph_member_has_basis(member);
}

/* The member leaves the children that belong here to this node, and both agree on whether it owns
 * any. */
static bool counts_us(const struct ph_member *member)
{
    bool theirs = member->flags & PH_HEARTBEAT_OWNS;
    bool ours = ph_member_may_own(member);
    return (member->flags & PH_HEARTBEAT_KNOWS) && (ours || !theirs);
}

/* Notes since when all members have had the same view. From then on none of them renews the lease
 * of a removed node. */
static void note_same_view(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    bool same = true;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        same &= !member->info.in_view || (member->answered && member->view == cluster->view);
    }
    if (same && cluster->same_view_ms)
        return;
    cluster->same_view_ms = same ? hub->now_ms : 0;
    if (same)
        ph_moves_hold_no_longer(cluster);
}

/* Has any member of this side heard from the removed node lately? */
static bool anyone_hears(const struct ph_cluster *cluster, const struct ph_member *dropped,
                         uint64_t now_ms)
{
    bool heard = now_ms - dropped->heard_ms < cluster->dead_after_ms;
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        heard |= cluster->members[slot]->info.in_view &&
                 ph_member_lists(cluster->members[slot], dropped->info.name_hash);
    return heard;
}

/* Have all removed nodes stopped their children? Such a node stops when its lease expires. Members
 * that still had it in their view may have renewed the lease until all had the new view, so it
 * expires within dead-after of that. If no member hears the node, none has renewed its lease, and
 * it has expired already. */
static bool all_released(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    bool released = true;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        struct ph_member *member = cluster->members[slot];
        uint64_t over_ms = cluster->same_view_ms;
        if (!member->dropped)
            continue;
        if (anyone_hears(cluster, member, hub->now_ms))
            over_ms += cluster->dead_after_ms;
        if (member->gone || member->info.in_view ||
            (cluster->same_view_ms && hub->now_ms >= over_ms)) {
            member->dropped = false;
            ph_due_at_end(cluster, PH_DUE_HEARTBEAT);
            continue;
        }
        released = false;
        if (cluster->same_view_ms)
            ph_cluster_look_again(cluster, over_ms);
    }
    return released;
}

/* `released`: no removed node runs anything any more. This is enough for a child that was here
 * already. `agreed`: in addition no other member starts the children that belong here. */
void ph_cluster_agree(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    bool before = cluster->agreed;
    ph_cluster_review_meeting(hub);
    ph_orders_review(hub);
    note_same_view(hub);
    bool awaits = cluster->awaits_majority;
    bool released = all_released(hub), same_view = needs_same_view(hub), agreed = !awaits;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        released &= !member->info.in_view || has_answered(hub, member, same_view);
        agreed &= !member->info.in_view || counts_us(member);
    }
    released &= !ph_cluster_may_be_leased_outside(hub) && !cluster->quorum.behind;
    agreed &= released && cluster->met;
    cluster->released = released;
    cluster->agreed = agreed;
    bool gave = cluster->titles.gives;
    ph_titles_settle(hub, released && !awaits && ph_quorum_settle(hub));
    if (cluster->titles.gives && !gave && cluster->journal.on)
        ph_moves_hold_no_longer(cluster); /* see ph_titles_allow_moves */
    if (agreed && !before)
        ph_cluster_scan(hub);
}

void ph_cluster_owners_changed(struct ph_hub *hub)
{
    (void)ph_due_take(hub->cluster, PH_DUE_OWNERS);
    ph_times_review(hub);
    note_drains(hub->cluster);
    ph_moves_note_order(hub);
    ph_cluster_publish(hub);
    ph_cluster_scan(hub);
    ph_cluster_agree(hub);
}

/* The former members are strangers from now on: they go on as a hub with a quorum of its own. */
void ph_cluster_stand_alone(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        struct ph_member *member = cluster->members[slot];
        member->info.in_view = false;
        member->view_generation = member->known_generation = 0;
        ph_member_forget(hub, member);
    }
    cluster->in_view = 1;
    cluster->view = hash_view(cluster, (const bool[PH_MEMBERS_MAX]){true});
    ph_quorum_stand_alone(cluster);
    ph_titles_forget(cluster);
    ph_cluster_review(hub);
    ph_cluster_publish(hub);
}
