/* Starts children on this node, and decides whether it is too early for that: a child that another
 * node may run must not be started a second time. Relies on the view and on the logs of its
 * members. */
#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/cluster/labels.h"
#include "engine/cluster/quorum.h"
#include "engine/cluster/replicas.h"
#include "engine/cluster/requests.h"
#include "engine/cluster/rivals.h"
#include "engine/hub/role.h"
#include "engine/spec/spec.h"

/* Only the state can have changed for a module child without labels or a reason. Each instance has
 * a new epoch. */
bool ph_cluster_restate_own(struct ph_hub *hub, struct ph_entry *entry,
                            const struct ph_placement *own)
{
    const struct ph_child *child = ph_entry_child(entry);
    const struct ph_spec *spec = ph_child_spec_rcu(child);
    enum ph_state state = ph_child_state(child), placed = ph_placement_state(own);
    if (!ph_state_is_sound(state) || !ph_state_is_sound(placed) || !entry->claim_placed ||
        ph_placement_epoch(own) != atomic_load_explicit(&child->epoch, memory_order_relaxed) ||
        spec != ph_entry_spec_rcu(entry) || !spec->module || ph_entry_has_rare(entry))
        return false;
    if (state != placed)
        ph_directory_restate(hub->directory, entry, own, child);
    return true;
}

static __attribute__((noinline)) void place_own(struct ph_hub *hub, struct ph_entry *entry)
{
    struct ph_child *child = ph_entry_child(entry);
    struct ph_child_info info;
    ph_child_figures_rcu(child, &info);
    struct ph_claim claim = ph_rivals_place(entry, &info);
    if (ph_entry_has_rare(entry) || ph_child_spec_rcu(child)->asked) /* or it has no labels */
        ph_labels_note_own(hub, entry);
    const struct ph_placed placed = {
        .state = info.state,
        .epoch = info.epoch,
        .pid = info.pid,
        .since_ms = info.since_ms,
        .instance = (uint32_t)info.instance,
        .restarts = info.restarts,
        .claim = claim,
    };
    const struct ph_exit *exit = ph_child_exit_rcu(child);
    struct ph_text why = PH_TEXT_INIT;
    if (exit && (info.state == PH_STATE_FAILED || info.state == PH_STATE_BACKOFF))
        ph_exit_reason(exit, info.state == PH_STATE_FAILED, &why);
    ph_directory_place(hub->directory, entry, 0, &placed, why.length ? why.data : NULL);
    ph_text_fini(&why);
}

/* Publishes what the child here does now as this node's placement. A standby instance has none,
 * because the child still runs on its source. */
void ph_cluster_note_own(struct ph_hub *hub, struct ph_entry *entry)
{
    const struct ph_placement *own = ph_directory_placement(hub->directory, entry, 0);
    if (entry->has_child && !ph_move_is_standby(entry)) {
        if (!own || !ph_cluster_restate_own(hub, entry, own))
            place_own(hub, entry);
    } else if (own || !ph_entry_spec_rcu(entry)) {
        ph_directory_place(hub->directory, entry, 0, NULL, NULL);
    }
}

void ph_cluster_enter(struct ph_entry *entry, struct ph_child *child)
{
    child->entry = ph_ref_of(entry);
    entry->has_child = true;
}

/* Messages go through the hub until ph_mail_child_here has put them in order. */
static void close_route(struct ph_hub *hub, struct ph_child *child)
{
    uint64_t key = ph_mail_next_route_key(hub->cluster);
    atomic_store_explicit(&child->route, key << 32 | PH_ROUTE_CLOSED, memory_order_relaxed);
}

/* The node that asked for the start is told when the child is up, or has failed. Not for a move: if
 * that fails the child continues elsewhere, and the start is not over. 0: none is told. */
static uint16_t asker_of(struct ph_hub *hub, const struct ph_entry *entry,
                         const struct ph_launch *launch)
{
    if (launch->job || (launch->moved && !launch->placed) || launch->standby || entry->ran)
        return 0;
    const struct ph_member *author =
        ph_member_by_hash(hub->cluster, ph_entry_version(entry).author);
    return author ? author->slot : 0;
}

/* The record of the request that this node was asked, if the child starts for one; else that of
 * its takeover. */
static uint64_t cause_of(const struct ph_entry *entry, const struct ph_launch *launch)
{
    if (launch->job)
        return launch->job->cause;
    const struct ph_pending *pending = ph_entry_more(entry)->pending;
    return pending && pending->job && pending->verb != PH_EVENT_STOP ? pending->job->cause
                                                                     : launch->cause;
}

static struct ph_child *begin_new(struct ph_hub *hub, struct ph_entry *entry,
                                  const struct ph_launch *launch)
{
    struct ph_spec *spec = ph_labels_shown_rcu(entry);
    struct ph_child *child =
        ph_child_create(&hub->child_host, hub->kind_of(spec), entry->id, entry->id_length, spec);
    close_route(hub, child);
    if (ph_ref_load(&entry->published))
        (void)ph_super_take_place(hub, child);
    ph_cluster_enter(entry, child);
    int rc = ph_registry_publish(hub->registry, child);
    ph_assert(rc == 0); /* the entry would have this child already */
    uint16_t asker = asker_of(hub, entry, launch);
    if (asker)
        ph_super_await_remote(child, asker, entry->clock);
    if (launch->standby)
        ph_super_stand_by(child);
    else
        ph_mail_child_here(hub, entry, launch->moved);
    if (launch->state && launch->state->length)
        ph_rivals_load(hub, entry, launch->state);
    else if (ph_entry_has_rare(entry) && !launch->moved && !launch->standby)
        ph_stream_restore(hub, child);
    ph_super_begin(hub, child, launch->job, cause_of(entry, launch));
    return child;
}

/* The streamed state counts unless an instance that ran has brought its own. Messages come last,
 * since the replica may not have been in a state to take them. */
static void promote(struct ph_hub *hub, struct ph_entry *entry, struct ph_child *child,
                    const struct ph_launch *launch)
{
    struct ph_super_call start = {
        .event = PH_SUPER_START,
        .spec = ph_spec_get(ph_entry_spec_rcu(entry)),
        .job = launch->job,
        .member = asker_of(hub, entry, launch),
        .token = entry->clock,
    };
    close_route(hub, child);
    ph_cluster_enter(entry, child);
    if (launch->state && launch->state->length)
        ph_super_keep_state(child, launch->state);
    else if (!launch->standby && !launch->claim.born)
        ph_stream_restore(hub, child);
    ph_super_promote(hub, child, launch->standby, &start);
    if (!launch->standby)
        ph_mail_child_here(hub, entry, launch->moved);
}

/* No message has reached a standby instance, so there is none to collect. */
void ph_cluster_demote(struct ph_hub *hub, struct ph_entry *entry)
{
    struct ph_child *child = ph_entry_child(entry);
    child->entry = 0;
    entry->has_child = false;
    ph_rivals_forget(entry);
    ph_replicas_take_back(hub, entry, child);
}

struct ph_child *ph_cluster_launch(struct ph_hub *hub, struct ph_entry *entry,
                                   const struct ph_launch *launch)
{
    struct ph_child *child = ph_entry_own_replica(entry) ? ph_replicas_take(hub, entry) : NULL;
    entry->launching = true;
    if (child)
        promote(hub, entry, child, launch);
    else
        child = begin_new(hub, entry, launch);
    entry->launching = false;
    if (launch->moved || launch->claim.born)
        ph_rivals_inherit(entry, launch->claim);
    /* The placement must be in the log before the next heartbeat, which says how much of the log
     * there is. Otherwise another node could conclude that this one does not run the child. */
    ph_cluster_note_own(hub, entry);
    if (!entry->queued)
        ph_cluster_recount(hub, entry);
    /* It belongs on another node, and has to go there also if it never comes up here. */
    if (entry->misplaced && !ph_entry_move(entry))
        ph_cluster_touch(hub, entry);
    return child;
}

/* Was the intent written by a node of the present view? An intent of this node's name counts only
 * if this generation wrote it: one of an earlier generation came back from other nodes, which may
 * run the child. */
static bool is_ours(const struct ph_hub *hub, const struct ph_entry *entry)
{
    const struct ph_member *author =
        ph_member_by_hash(hub->cluster, ph_entry_version(entry).author);
    if (author && author->info.self)
        return entry->written;
    return author && author->info.in_view;
}

/* A node that stays outside the view for 2 x dead-after does not receive this node's frames, so it
 * will not join. That time does not run while some node catches up, or a lock delays the join: one
 * here, or one of a running hub that has yet to take this node in. */
static bool may_yet_join(const struct ph_hub *hub, const struct ph_member *member)
{
    const struct ph_cluster *cluster = hub->cluster;
    uint64_t since_ms =
        member->sync.fed_ms > member->connected_ms ? member->sync.fed_ms : member->connected_ms;
    bool keeps_out = cluster->quorum.waits && !(member->flags & PH_HEARTBEAT_FENCED);
    uint64_t delayed_ms = keeps_out ? hub->now_ms : cluster->postponed_ms;
    if (since_ms < delayed_ms && ph_member_is_heard(cluster, member, hub->now_ms))
        since_ms = delayed_ms;
    return ph_member_is_reached(cluster, member, hub->now_ms) &&
           (cluster->view_queued || hub->now_ms - since_ms < 2 * cluster->dead_after_ms);
}

/* `ran` may stem from an earlier child with that id. It counts only if an instance is younger than
 * the intent, and the node was a member once: what ran for a stranger was never this side's. */
static bool may_be_new(const struct ph_member *member, const struct ph_entry *entry)
{
    return !entry->ran || entry->seen_epoch <= entry->clock ||
           member->known_generation != member->info.generation;
}

/* Has that node asked for a new child, which its own side starts? One that counts this node in its
 * view starts nothing without it, and one that has restarted since has lost that side. */
static bool starts_apart(const struct ph_member *member, const struct ph_entry *entry)
{
    return may_be_new(member, entry) && member->info.name_hash == ph_entry_version(entry).author &&
           entry->clock >= ph_incarnation_ms(member->info.generation) &&
           !(member->flags & PH_HEARTBEAT_IN_VIEW);
}

/* Does a node outside the view, whose frames still arrive, have the child? `*comes` is set if such
 * a node may report the child later: it has yet to send all its data, or is starting it. */
static bool outsider_has(const struct ph_hub *hub, const struct ph_entry *entry, bool *comes)
{
    const struct ph_cluster *cluster = hub->cluster;
    bool has = false;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        if (member->info.in_view || !may_yet_join(hub, member))
            continue;
        *comes |= starts_apart(member, entry) || !ph_member_is_heard(cluster, member, hub->now_ms);
        has |= ph_directory_placement(cluster->directory, entry, slot) != NULL;
    }
    return has;
}

bool ph_cluster_is_outside(const struct ph_hub *hub, const struct ph_entry *entry)
{
    bool comes = false;
    return ph_entry_first_rcu(entry) && outsider_has(hub, entry, &comes);
}

/* The child was moved to another node, whose placement update has not arrived yet. It will: that
 * node had logged the placement before this one could hear of the move. The source may have it in
 * its view before this node does. */
bool ph_cluster_is_on_its_way(struct ph_hub *hub, const struct ph_entry *entry)
{
    struct ph_cluster *cluster = hub->cluster;
    const struct ph_rare *rare = ph_entry_rare(entry);
    const struct ph_member *to = rare->moved_to ? ph_member_by_hash(cluster, rare->moved_to) : NULL;
    if (!to || to->info.generation != rare->moved_generation ||
        !(to->info.in_view || ph_member_is_reached(cluster, to, hub->now_ms)))
        return false;
    uint64_t until_ms = rare->moved_ms + cluster->dead_after_ms;
    if (hub->now_ms >= until_ms &&
        (!to->info.in_view || ph_member_has_log_until(to, rare->moved_ms)))
        return false; /* the child arrived there and ended, or that node does not join */
    ph_due_touch_at(hub, entry,
                    until_ms > hub->now_ms ? until_ms : hub->now_ms + cluster->heartbeat_ms);
    return true;
}

/* A node that is left out resets its links, and until they are back it seems to be a side of its
 * own. */
static bool is_excluded(const struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    return cluster->excluded || (cluster->in_view == 1 && cluster->excluded_ms &&
                                 hub->now_ms - cluster->excluded_ms < 2 * cluster->dead_after_ms);
}

/* Nobody is known to run the child, but is it too early to start it here? While two sides of a hub
 * join, the other side may run its children without this node knowing it. If the answer is yes,
 * another look is arranged. */
bool ph_cluster_is_too_early(struct ph_hub *hub, const struct ph_entry *entry)
{
    struct ph_cluster *cluster = hub->cluster;
    /* A node that is kept out by a lock starts nothing before the lock ends, so there is no need to
     * wait for it. */
    bool comes = cluster->undecided || (cluster->view_wanted && !cluster->view_queued);
    bool has = outsider_has(hub, entry, &comes);
    if (ph_cluster_is_on_its_way(hub, entry))
        return true; /* the target's placement update will follow */
    /* A child that exists here has a published placement, so no other node starts it. It is enough
     * that former members run nothing any more. To start a new one, all members must also agree on
     * the owners. */
    bool alone = ph_entry_child(entry) ? cluster->released : cluster->agreed;
    if (!alone && !hub->fenced && is_ours(hub, entry))
        ph_quorum_report_behind(hub, entry, has);
    if (!alone || hub->fenced)
        return true; /* the change of `released`, `agreed` or the fence causes a scan */
    if (ph_titles_forbid(hub, entry))
        return true;
    /* The child may start if nothing suggests another instance: this node is in the view, no node
     * outside has the child, and no such node can still report it, or the intent is of this
     * side. */
    if (!is_excluded(hub) && !has && (!comes || is_ours(hub, entry)) &&
        !ph_quorum_withholds(hub, entry))
        return false;
    ph_due_scan_at(cluster, hub->now_ms + cluster->heartbeat_ms / 2);
    return true;
}
