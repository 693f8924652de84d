/*
 * A node leaves its hub: by the command `leave`, or because the hub ends.
 *
 *   1. ph_cluster_hand_over    it announces that it leaves, so its children belong to other nodes,
 *                              and the reconciler moves them there
 *   2. ph_cluster_is_quiet     after the last child: it gives up its vote (quorum.c), receives all
 *                              messages in transit (flush.c), then empties its journal
 *   3. ph_cluster_goodbye      it says goodbye, which ends all sessions
 *   4. finish_leave            it is alone in its view, and deletes the hub's intents in slices
 *   5. ph_cluster_has_left     its hub continues with a new generation, and may join again
 *
 * Steps 4 and 5 follow only after the command `leave`. That is called off in step 1 if no other
 * node takes the children; until the node has given up its vote also by a fence, or if no member
 * stays.
 */
#include "engine/base/error.h"
#include "engine/base/op.h"
#include "engine/cluster/decide.h"
#include "engine/cluster/inside.h"
#include "engine/cluster/move.h"
#include "engine/cluster/requests.h"
#include "engine/hub/locks.h"

/* Begins a session with each node that is linked. These may run what is asked for here next. */
static void connect_all(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    cluster->away = false;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        if (!cluster->members[slot]->link_peer)
            continue;
        ph_member_connect(hub, cluster->members[slot]);
        ph_cluster_meet_again(hub);
    }
}

static void join_again(struct ph_hub *hub, struct ph_op *op)
{
    struct ph_cluster *cluster = hub->cluster;
    bool leaving = cluster && (cluster->leaving || cluster->forgetting || hub->stopping);
    if (cluster && !leaving)
        ph_orders_take_back_leaves(hub);
    if (cluster && cluster->away && !leaving)
        connect_all(hub);
    ph_hub_finish_op(hub, op, leaving ? PH_ESTOPPING : 0, leaving ? "it is leaving" : NULL);
}

/* For a node that is alone. It would be a member again as soon as one of them returns. */
static bool has_lost_members(const struct ph_cluster *cluster)
{
    for (uint16_t slot = 1; slot < cluster->count && !cluster->away; slot++)
        if (!cluster->members[slot]->left && cluster->members[slot]->info.generation)
            return true;
    return false;
}

static int check_leave(const struct ph_hub *hub, struct ph_error *why)
{
    if (hub->fenced)
        return ph_error_set(why, PH_EREFUSED, "this node is partitioned: nobody takes over");
    if (hub->cluster->in_view < 2 && ph_cluster_blame_lock(hub, why))
        return PH_EREFUSED;
    if (hub->cluster->in_view < 2)
        return ph_error_set(why, PH_EREFUSED, "the other nodes %s: nobody takes over",
                            ph_cluster_awaits_admission(hub)
                                ? "have not let this one in, maybe because of a lock"
                                : "are lost");
    /* They were meant for the whole hub, and would act on this node alone afterwards. */
    const struct ph_lock *lock = ph_gate_holder(&hub->gate);
    if (lock && ph_hub_count_held(hub, false))
        return ph_error_set(why, PH_EREFUSED,
                            "earlier requests wait behind the lock '%s': release it first",
                            lock->name);
    return 0;
}

/* The event is for both commands: `join` (place.on) and `leave`. */
void ph_cluster_on_leave(struct ph_hub *hub, struct ph_event *event)
{
    struct ph_cluster *cluster = hub->cluster;
    struct ph_op *op = event->op;
    event->op = NULL;
    if (event->place.expects) {
        if (cluster)
            ph_orders_await_join(hub, hub->now_ms + PH_JOURNAL_AWAIT * cluster->dead_after_ms);
        ph_hub_finish_op(hub, op, 0, NULL);
        return;
    }
    if (event->place.on) {
        join_again(hub, op);
        return;
    }
    if (!cluster || cluster->leaving || (cluster->in_view < 2 && !has_lost_members(cluster))) {
        ph_hub_finish_op(hub, op, cluster && cluster->leaving ? PH_ESTOPPING : 0,
                         cluster && cluster->leaving ? "it is leaving already" : NULL);
        return;
    }
    struct ph_error why = {0};
    if (check_leave(hub, &why)) {
        ph_hub_finish_op(hub, op, PH_EREFUSED, why.text);
        return;
    }
    cluster->leave_op = op;
    cluster->leave_placed = ph_directory_placed(cluster->directory, 0);
    cluster->leave_ms = hub->now_ms;
    cluster->leave_asked = true;
    (void)ph_cluster_hand_over(hub);
}

/* May nodes that could take the children yet come into the view? */
static bool awaits_a_join(const struct ph_hub *hub)
{
    return ph_cluster_holds_a_join(hub) ||
           (hub->snapshot.children && ph_cluster_awaits_admission(hub));
}

bool ph_cluster_hand_over(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    if (!cluster)
        return false;
    bool admits = hub->stopping && awaits_a_join(hub);
    bool nobody = hub->fenced || (cluster->in_view < 2 && !admits);
    if (nobody && !hub->stopping)
        return false;
    ph_move_windows_end_soon(hub);
    if (!cluster->leaving)
        cluster->leaving_ms = hub->now_ms;
    /* Also if no node can take the children: a node that joins now must not place children here. */
    cluster->leaving = true;
    ph_member_set_leaving(cluster->members[0], true);
    ph_cluster_tell_leaving(hub);
    ph_cluster_ask_again(cluster); /* also if this node is drained, so that no owner changes */
    if (nobody) {
        ph_cluster_owners_changed(hub);
        return false;
    }
    ph_hub_record(hub, "leaving", "", 0, "%llu children are handed over",
                  (unsigned long long)hub->snapshot.children);
    ph_cluster_owners_changed(hub);
    return true;
}

bool ph_cluster_is_away(const struct ph_hub *hub)
{
    return hub->cluster && hub->cluster->away;
}

bool ph_cluster_is_abandoned(const struct ph_hub *hub)
{
    return hub->cluster && hub->cluster->abandoned;
}

void ph_cluster_stop_rest(struct ph_hub *hub)
{
    hub->jobs.in_order = false;
    if (hub->cluster)
        ph_cluster_scan(hub);
}

void ph_cluster_end_handover(struct ph_hub *hub)
{
    if (hub->cluster->abandoned)
        hub->jobs.in_order = false; /* they had their time for that */
    hub->cluster->abandoned = true;
    ph_cluster_scan(hub);
}

bool ph_cluster_is_quiet(struct ph_hub *hub)
{
    return !hub->cluster ||
           (ph_quorum_has_resigned(hub) && ph_mail_has_ended(hub) && ph_journal_has_ended(hub));
}

/* Steps 3 and 4 above. */
static void finish_leave(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    if (!cluster->leave_asked || cluster->forgetting || hub->snapshot.children ||
        cluster->scanning || cluster->dirty.count || cluster->moves.out ||
        !ph_cluster_is_durable(hub, ph_cluster_commit_point(hub)) || !ph_cluster_is_quiet(hub))
        return;
    const char *late = ph_cluster_flush_awaits(hub);
    if (late)
        ph_hub_record(hub, "leave_late", "", 0, "%s has not answered in time: messages may be lost",
                      late);
    ph_mail_forget_flush(cluster);
    ph_jobs_cut_off(&hub->jobs);
    ph_cluster_requests_end(hub);
    ph_cluster_leave_drains(hub);
    ph_cluster_goodbye(hub);
    ph_calls_end(hub, PH_ECONNECTION, "this node left before the child answered");
    cluster->away = true;
    ph_cluster_stand_alone(hub);
    cluster->forgetting = true;
    ph_cluster_scan(hub);
}

/* The child has not answered in time when it was to be saved, and may never do so. */
static bool hangs(const struct ph_transfer *move)
{
    return move->phase == PH_MOVE_SAVING &&
           (move->late || ph_super_outlives_kill(ph_entry_child(move->entry)));
}

/* Is a child on its way out, or will it be once it has stopped? Those that wait for their turn may
 * wait behind moves that hang. */
static bool is_handing_over(const struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    for (const struct ph_transfer *move = cluster->moves.first; move; move = move->next)
        if (!move->incoming && !hangs(move))
            return true;
    return (ph_move_desk_has_queue(&cluster->moves) && !cluster->moves.out) ||
           cluster->dirty.count || cluster->scanning ||
           hub->snapshot.by_state[PH_STATE_STOPPING] > hub->hanging;
}

/* All other nodes are drained, lost or leaving, too; or the children that are left keep coming
 * back. A hub that ends would stop them, but this one would wait for ever. */
static bool is_stuck(const struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    if (!ph_cluster_may_stay(hub))
        return false;
    return !ph_members_rcu(hub)->owners.count ||
           (hub->now_ms >= cluster->leave_ms + hub->options.shutdown_timeout_ms &&
            !is_handing_over(hub));
}

/* The fence has killed the children, and the others would not learn that this node has left: they
 * would go on counting it for their quorum. */
static bool is_cut_off(const struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    return cluster->leave_asked && hub->fenced && !hub->stopping && !cluster->forgetting &&
           !cluster->quorum.left.clock;
}

static void call_off(struct ph_hub *hub, const char *why)
{
    struct ph_cluster *cluster = hub->cluster;
    ph_quorum_stay(cluster);
    ph_journal_refill(hub);
    cluster->leave_asked = cluster->leaving = false;
    ph_mail_forget_flush(cluster);
    ph_member_set_leaving(cluster->members[0], false);
    ph_cluster_tell_leaving(hub);
    ph_cluster_ask_again(cluster);
    ph_cluster_owners_changed(hub);
    ph_hub_finish_op(hub, cluster->leave_op, PH_EREFUSED, why);
    cluster->leave_op = NULL;
}

static void stay_with_children(struct ph_hub *hub)
{
    bool hang = ph_members_rcu(hub)->owners.count && (hub->hanging || hub->cluster->moves.out);
    ph_hub_record(hub, "leave_aborted", "", 0,
                  hang ? "%llu children are left, and some hang"
                       : "no other node takes its %llu children",
                  (unsigned long long)hub->snapshot.children);
    call_off(hub, hang ? "children hang, so it stays: see `migrations` and `children`"
                       : "no other node takes its children, so it stays: see `nodes` and "
                         "`migrations`");
}

static void stay_cut_off(struct ph_hub *hub)
{
    ph_hub_record_text(hub, "leave_aborted", "", 0, "it was cut off");
    call_off(hub, "this node was cut off, so it stays: repeat `leave` when it reaches the others");
}

static void stay_as_last(struct ph_hub *hub)
{
    ph_hub_record_text(hub, "leave_aborted", "", 0, "no other node stays");
    call_off(hub, "the other nodes are lost or leave, too, so this one stays: see `nodes`");
}

/* Will a member call its leave off when it hears that this node ends, and take the children? */
static bool has_heir_to_come(const struct ph_cluster *cluster)
{
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        if (member->info.in_view && !member->info.draining &&
            (member->flags & PH_HEARTBEAT_MAY_STAY))
            return true;
    }
    return false;
}

static bool does_anyone_stay(const struct ph_cluster *cluster)
{
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        if (cluster->members[slot]->info.in_view && !cluster->members[slot]->leaving)
            return true;
    return false;
}

/* All other nodes are drained or end as well, so no node can take the children: the scan stops them
 * here. */
static void abandon(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    if (!hub->stopping || !cluster->leaving || cluster->abandoned ||
        ph_members_rcu(hub)->owners.count || has_heir_to_come(cluster) || awaits_a_join(hub))
        return;
    if (hub->snapshot.children && does_anyone_stay(cluster))
        ph_hub_record(
            hub, "no_taker", "", 0,
            "all nodes that stay are drained, so %llu children are stopped and lose their states",
            (unsigned long long)hub->snapshot.children);
    cluster->abandoned = true;
    ph_cluster_scan(hub);
}

/* A hub that ends does not wait for children that start, stop or move on other nodes, which may
 * take long. That goes on without it once its intents are durable. */
static void leave_requests_to_others(struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    if (hub->stopping && !hub->snapshot.children && !cluster->moves.out && !cluster->dirty.count &&
        !cluster->scanning && ph_cluster_is_durable(hub, ph_cluster_commit_point(hub)))
        ph_cluster_leave_requests(hub);
}

/* Nor does it wait for the drains that it was asked for. */
static void leave_drains_to_others(struct ph_hub *hub)
{
    if (hub->stopping && !hub->snapshot.children)
        ph_cluster_leave_drains(hub);
}

/* Adds the children that have left since the last look to the result of the request. */
static void count_left(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    if (!cluster->leave_asked)
        return;
    uint64_t placed = ph_directory_placed(cluster->directory, 0);
    if (placed < cluster->leave_placed)
        cluster->leave_ms = hub->now_ms;
    for (; cluster->leave_placed > placed; cluster->leave_placed--)
        ph_op_changed(cluster->leave_op, NULL);
    cluster->leave_placed = placed;
}

void ph_cluster_review_leave(struct ph_hub *hub)
{
    count_left(hub);
    if (is_cut_off(hub))
        stay_cut_off(hub);
    else if (is_stuck(hub))
        stay_with_children(hub);
    else if (ph_cluster_stays_as_last(hub) && !does_anyone_stay(hub->cluster))
        stay_as_last(hub);
    finish_leave(hub);
    abandon(hub);
    leave_requests_to_others(hub);
    leave_drains_to_others(hub);
}

/* A new generation, so that other nodes take nothing from before the leave for current. It counts
 * as just started, since it has forgotten the leases that it gave (fence.c). */
void ph_cluster_has_left(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    cluster->forgetting = cluster->leave_asked = cluster->leaving = hub->jobs.cut_off = false;
    ph_member_set_leaving(cluster->members[0], false);
    cluster->generation += UINT64_C(1) << 32;
    cluster->members[0]->info.generation = cluster->generation;
    ph_view_enter(cluster->members[0]);
    if (hub->last_epoch < ph_incarnation_ms(cluster->generation))
        hub->last_epoch = ph_incarnation_ms(cluster->generation);
    cluster->members[0]->info.started_ms = hub->now_ms;
    ph_journal_begin_anew(hub);
    ph_hub_finish_op(hub, cluster->leave_op, 0, NULL);
    cluster->leave_op = NULL;
    ph_due_at_end(hub->cluster, PH_DUE_OWNERS);
}
