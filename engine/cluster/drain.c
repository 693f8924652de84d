/* Drains: a drained node gives all its children to other nodes and gets no new ones, until
 * `undrain`. A drain is an intent with the id "drain NODE", so all members know it. See
 * requests.h. */
#include <stdio.h>

#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/op.h"
#include "engine/cluster/inside.h"
#include "engine/cluster/requests.h"
#include "engine/cluster/tombstones.h"

/* ---- Drains --------------------------------------------------------------------------------- */

static int check_drain(struct ph_hub *hub, const struct ph_event *event, struct ph_member **member,
                       struct ph_error *why)
{
    struct ph_cluster *cluster = hub->cluster;
    *member = cluster ? ph_member_by_name(cluster, event->place.node) : NULL;
    if (!*member) /* a drain outlives the memory of its node */
        return cluster && !event->place.on && ph_drain_holds_rcu(hub->directory, event->place.node)
                   ? 0
                   : ph_error_set(why, PH_ENOTFOUND,
                                  "no node of that name is known; `nodes` lists them");
    if (event->place.on && !(*member)->info.in_view)
        return ph_error_set(
            why, PH_EREFUSED,
            "that node is not up, or does not run the hub: it has no children to give away");
    const struct ph_owners *owners = &ph_rcu_load(&cluster->published)->owners;
    bool last =
        owners->count == 0 || (owners->count == 1 && owners->nodes[0] == (*member)->info.name_hash);
    if (!event->place.on || !last)
        return 0;
    return ph_cluster_blame_lock(hub, why)
               ? PH_EREFUSED
               : ph_error_set(why, PH_EREFUSED,
                              "there is no other node that could take its children");
}

/* What stays was not forced to move, whatever the deadline has counted. */
static uint64_t settle_forced(struct ph_member *member)
{
    uint64_t forced = atomic_load_explicit(&member->drain->forced, memory_order_relaxed);
    forced -= forced < member->undrained ? forced : member->undrained;
    atomic_store_explicit(&member->drain->forced, forced, memory_order_relaxed);
    return forced;
}

static void answer(struct ph_hub *hub, struct ph_member *member, int code, const char *why)
{
    uint64_t forced = member->drain ? settle_forced(member) : 0;
    if (member->drain)
        ph_hooks_tell(hub, PH_HOOK_DRAIN_COMPLETED, PH_HOOK_TEXT("member", member->info.name),
                      PH_HOOK_NUMBER("moved", atomic_load_explicit(&member->drain->changed,
                                                                   memory_order_relaxed)),
                      PH_HOOK_NUMBER("forced", forced), PH_HOOK_NUMBER("left", member->undrained),
                      PH_HOOK_TEXT("reason", why));
    if (code)
        ph_hub_finish_op(hub, member->drain, code, why);
    else
        ph_job_answer_when_durable(hub, PH_EVENT_DRAIN, member->drain);
    member->drain = NULL;
}

static void end_drain(struct ph_hub *hub, struct ph_member *member, int code, const char *why)
{
    answer(hub, member, code, why);
    ph_wheel_cancel(&hub->wheel, &member->drain_deadline.timer);
}

/* Adds the children that have left since the last check to the result of the request. */
static void count_drained(struct ph_member *member, uint64_t placed)
{
    if (placed < member->undrained) {
        atomic_fetch_add_explicit(&member->drain->changed, member->undrained - placed,
                                  memory_order_relaxed);
        member->undrained_ms = 0;
    }
    member->undrained = placed;
}

/* Is each child in one place, and where it belongs? Then the children left on a drained node are
 * those that no other node can run. */
static bool all_stay(const struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    uint64_t placed = 0;
    if (cluster->scanning || cluster->dirty.count || hub->fenced || cluster->misplaced)
        return false;
    for (uint16_t slot = 0; slot < cluster->count; slot++)
        if (cluster->members[slot]->info.in_view)
            placed += ph_directory_placed(cluster->directory, slot);
    return placed == ph_directory_wanted_count(cluster->directory);
}

/* How long nothing may leave the node. A single failed start on another node does not last
 * 2 x dead-after. Replicas wait for other instances to come up, and a deadline ends them anyway. */
static uint64_t patience_ms(const struct ph_hub *hub, const struct ph_member *member)
{
    uint64_t for_ms = 2 * hub->cluster->dead_after_ms;
    if (member->undrained)
        return for_ms;
    return ph_wheel_is_armed(&member->drain_deadline.timer)
               ? PH_NEVER
               : for_ms + hub->options.migrate_timeout_ms;
}

/* All children stay where they are, now and when the wait began. Restarts of other children in
 * between do not count. */
static bool is_stuck(const struct ph_hub *hub, struct ph_member *member)
{
    if (!all_stay(hub))
        return false;
    if (!member->undrained_ms)
        member->undrained_ms = hub->now_ms;
    return hub->now_ms - member->undrained_ms >= patience_ms(hub, member);
}

/* No node has taken children for 2 x dead-after. all_stay does not show that if one was lost, since
 * its children get no place. */
static bool lacks_targets(const struct ph_hub *hub, struct ph_member *member)
{
    if (hub->fenced || ph_rcu_load(&hub->cluster->published)->owners.count)
        member->targets_ms = hub->now_ms;
    return hub->now_ms >= member->targets_ms + 2 * hub->cluster->dead_after_ms;
}

/* Does the drained node know of the drain, and has its log arrived up to then? */
static bool has_told_all(const struct ph_member *member)
{
    return member->info.self || (member->answered && !(member->flags & PH_HEARTBEAT_OWNS) &&
                                 ph_member_has_basis(member));
}

static const char no_target[] =
    "no node is left that could take its children: bring one back, or `undrain` it";
static const char no_fit[] = "no other node can run what is left there: `children node:NAME` lists "
                             "it, and `child ID` says why";
static const char no_primary[] =
    "replicas are left there until their primaries and successors run: `children where node = "
    "NAME` lists them, and `drain NAME deadline=1s` ends them";

/* Completes the request when the node has no children left, or only those that must stay. */
void ph_cluster_check_drains(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    (void)ph_due_take(cluster, PH_DUE_DRAINS);
    for (uint16_t slot = 0; slot < cluster->count; slot++) {
        struct ph_member *member = cluster->members[slot];
        if (!member->drain)
            continue;
        ph_due_at_end(cluster, PH_DUE_DRAINS);
        uint64_t placed = ph_directory_placed(cluster->directory, slot);
        if (!member->info.in_view) {
            end_drain(hub, member, PH_ECONNECTION,
                      "the node is gone: what was left there begins anew elsewhere");
            continue;
        }
        bool alone = lacks_targets(hub, member);
        /* The fence empties a node, too. Another one may be in a quorum, and go on. */
        if (hub->fenced && member->undrained) {
            if (member->info.self)
                end_drain(hub, member, PH_EREFUSED,
                          "this node is partitioned: it has stopped its children");
            continue;
        }
        count_drained(member, placed);
        if (placed == 0 && !ph_directory_replicas(cluster->directory, slot) && !cluster->scanning &&
            has_told_all(member))
            end_drain(hub, member, 0, NULL);
        else if (!member->info.draining)
            end_drain(hub, member, PH_ESUPERSEDED, "taken back by another request");
        else if (alone)
            end_drain(hub, member, PH_EFAILED, no_target);
        else if (has_told_all(member) && is_stuck(hub, member))
            end_drain(hub, member, PH_EFAILED, placed ? no_fit : no_primary);
    }
}

void ph_cluster_leave_drains(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        if (cluster->members[slot]->drain)
            end_drain(hub, cluster->members[slot], PH_ESTOPPING,
                      "this node has left the hub; the drain goes on, but a deadline that is still "
                      "to come has to be set on another node");
}

/* NULL: the directory is full. */
static struct ph_entry *setting_of(struct ph_hub *hub, const char *node)
{
    char id[PH_DRAIN_ID_BYTES];
    return ph_directory_make(hub->directory, id, ph_drain_id(id, node));
}

/* The request that waits goes on, and counts what is left as forced. */
static void force(struct ph_hub *hub, struct ph_hub_timer *deadline)
{
    struct ph_member *member = ph_container_of(deadline, struct ph_member, drain_deadline);
    struct ph_entry *entry = setting_of(hub, member->info.name);
    uint64_t left = ph_directory_placed(hub->directory, member->slot);
    if (!entry || ph_entry_setting(entry) != PH_DRAIN_ON)
        return;
    atomic_store_explicit(&member->drain->forced, left, memory_order_relaxed);
    if (!left) /* the replicas have their time to end */
        member->undrained_ms = 0;
    ph_cluster_want(hub, entry, NULL, PH_DRAIN_OVERDUE);
    ph_hub_record(hub, "drain_forced", "", 0, "%s: %llu children", member->info.name,
                  (unsigned long long)left);
    ph_due_at_end(hub->cluster, PH_DUE_OWNERS);
}

/* The event is for both commands: `drain` (place.on) and `undrain`. A new request replaces one that
 * waits, and keeps its deadline, also one that has passed, unless it has one itself. */
void ph_cluster_on_drain(struct ph_hub *hub, struct ph_event *event)
{
    struct ph_member *member;
    struct ph_error why = {0};
    int rc = check_drain(hub, event, &member, &why);
    struct ph_op *op = event->op;
    event->op = NULL;
    bool is_news =
        event->place.on || (!rc && ph_drain_holds_rcu(hub->directory, event->place.node));
    if (!rc && !is_news && hub->cluster->in_view == 1) {
        /* It would undo a drain of the hub that this node joins. */
        if (op)
            ph_job_answer_when_durable(hub, PH_EVENT_DRAIN, op);
        return;
    }
    struct ph_entry *entry = rc ? NULL : setting_of(hub, event->place.node);
    if (!entry) {
        rc = rc ? rc : ph_tombstones_explain_full(hub, &why);
        ph_hub_finish_op(hub, op, rc, why.text);
        return;
    }
    bool overdue =
        event->place.on && !event->place.deadline_ms && ph_entry_setting(entry) == PH_DRAIN_OVERDUE;
    if (!overdue) /* also if it is no news here: a drain may be on its way from another node */
        ph_cluster_want(hub, entry, NULL, event->place.on ? PH_DRAIN_ON : PH_DRAIN_OFF);
    if (is_news)
        ph_hub_record(hub, event->place.on ? "drain" : "undrain", "", 0, "%s", event->place.node);
    ph_due_at_end(hub->cluster, PH_DUE_OWNERS);
    if (member)
        answer(hub, member, PH_ESUPERSEDED, "another request took its place");
    if (member && (!op || !event->place.on || event->place.deadline_ms))
        ph_wheel_cancel(&hub->wheel, &member->drain_deadline.timer);
    if (member && op && event->place.on) {
        member->drain = op;
        ph_due_at_end(hub->cluster, PH_DUE_DRAINS);
        member->undrained = ph_directory_placed(hub->directory, member->slot);
        member->undrained_ms = 0;
        member->targets_ms = hub->now_ms;
        atomic_store_explicit(&op->forced, overdue ? member->undrained : 0, memory_order_relaxed);
        member->drain_deadline.fire = force;
        if (event->place.deadline_ms)
            ph_wheel_add(&hub->wheel, &member->drain_deadline.timer,
                         ph_deadline(hub->now_ms, event->place.deadline_ms));
    } else if (op) {
        atomic_fetch_add_explicit(&op->changed, is_news, memory_order_relaxed);
        ph_job_answer_when_durable(hub, PH_EVENT_DRAIN, op);
    }
}
