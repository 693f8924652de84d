/*
 * Quorum, lease and fence: may this node run children at all?
 *
 * Except under partition=diverge only a side with a quorum runs children. A node that loses contact
 * cannot be told to stop, so it stops by itself, before the others take its children over. For that
 * it holds a *lease*, which each answered heartbeat renews:
 *
 *   t               this node sends a heartbeat, and a quorum echoes it
 *   t + lease       no later heartbeat was echoed: this node stops its children
 *   t + dead-after  the others remove this node at the earliest, and start its children
 *
 * A hub is in one of two states:
 *
 *   running  the lease is valid and find_trouble finds no reason to stop
 *   fenced   its children are killed, a lock without a deadline holds the gate, and requests are
 *            refused. This ends when there is no reason left, without waiting for other locks
 *
 * No fence ends before its scan has reached all children. One that was left would act again with
 * the next lease, beside the instance that another node may have started.
 *
 * Under diverge only a node that the others leave out is fenced. No lease presses it, so shortly
 * before that its children are saved as losers (merge.h), whose states wait for its return.
 *
 * prochub-keeper holds the same lease, and kills the OS processes even if this node hangs.
 */
#include "engine/cluster/fence.h"

#include <stdio.h>
#include <stdlib.h>

#include "engine/base/base.h"
#include "engine/cluster/decide.h"
#include "engine/cluster/inside.h"
#include "engine/hub/locks.h"

enum {
    /* A node left out by reachable nodes for this long stops its children. */
    EXCLUDED_HEARTBEATS = 20,
    YIELD_HEARTBEATS = 16, /* under diverge it saves them after so many */
    LEASE_STEPS = 25, /* the end of a lease is rounded down to a multiple of this part of it … */
    LEASE_STEP_MAX_MS = 100, /* … or of this time, if that is shorter */
};

/* ---- Quorum, lease, fence ------------------------------------------------------------------- */

static uint64_t lease_step_ms(uint64_t lease_ms)
{
    uint64_t step_ms = lease_ms / LEASE_STEPS;
    return step_ms == 0 ? 1 : step_ms < LEASE_STEP_MAX_MS ? step_ms : LEASE_STEP_MAX_MS;
}

static int compare_newest(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;
    return (x < y) - (x > y);
}

/* The end of the lease. At least `needed` nodes must take part: this one, and the members with the
 * newest echoes. The oldest of these echoes counts, because until its time a quorum certainly had
 * this node in its view. The result is rounded down, so that it changes seldom: each change is sent
 * to prochub-keeper. `counts` tells which members have a vote. `all`: count also members that have
 * not yet said that this node is in their view. */
static uint64_t lease_among(const struct ph_hub *hub, bool all, uint64_t needed,
                            bool (*counts)(const struct ph_cluster *, const struct ph_member *))
{
    const struct ph_cluster *cluster = hub->cluster;
    uint64_t echoed[PH_MEMBERS_MAX];
    uint32_t count = 0;
    if (needed <= 1)
        return UINT64_MAX;
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        if (counts(cluster, cluster->members[slot]) &&
            (all || (cluster->members[slot]->flags & PH_HEARTBEAT_IN_VIEW)))
            echoed[count++] = cluster->members[slot]->leased_ms;
    if (count < needed - 1)
        return 0;
    qsort(echoed, count, sizeof *echoed, compare_newest);
    uint64_t until_ms = echoed[needed - 2] ? ph_times_lease_end_ms(cluster, echoed[needed - 2]) : 0;
    return until_ms - until_ms % lease_step_ms(cluster->lease_ms);
}

/* The shortest lease of three: by the present quorum size, by the settled size (quorum.h), and by
 * the trustees (titles.h). */
static uint64_t lease_by(const struct ph_hub *hub, bool all)
{
    uint64_t now_ms = lease_among(hub, all, ph_quorum_needed(hub), ph_quorum_has_vote);
    uint64_t before_ms = lease_among(hub, all, ph_quorum_needed_before(hub), ph_quorum_had_vote);
    uint64_t titles_ms = lease_among(hub, all, ph_titles_needed(hub->cluster), ph_titles_has_vote);
    if (titles_ms < before_ms)
        before_ms = titles_ms;
    return now_ms < before_ms ? now_ms : before_ms;
}

/* A member that has just joined has not yet said that this node is in its view, so its echoes do
 * not count. Until it does, the present lease (`held_ms`) continues. It is never extended by that,
 * and never lasts longer than if all members had confirmed with their newest echo. */
static uint64_t lease_of(const struct ph_hub *hub, uint64_t held_ms)
{
    uint64_t lease_ms = lease_by(hub, false), most_ms = lease_by(hub, true);
    uint64_t carried_ms = held_ms < most_ms ? held_ms : most_ms;
    return lease_ms > carried_ms ? lease_ms : carried_ms;
}

static void fire_partition(struct ph_hub *hub, enum ph_hook hook)
{
    if (!ph_hooks_wanted(hub, hook))
        return;
    struct ph_text fields = PH_TEXT_INIT;
    unsigned reached = 1; /* the lease may end before silent members are out of the view */
    for (uint16_t slot = 1; slot < hub->cluster->count; slot++)
        reached += hub->cluster->members[slot]->info.in_view &&
                   ph_member_is_heard(hub->cluster, hub->cluster->members[slot], hub->now_ms);
    ph_text_printf(&fields, "\"nodes\":%u,\"needed\":%llu,\"reached\":%u", hub->cluster->in_view,
                   (unsigned long long)ph_quorum_needed(hub), reached);
    ph_hooks_fire(hub, hook, ph_text_str(&fields));
    ph_text_fini(&fields);
}

/* A node without seeds waits for others, too, if its journal names them. */
static uint64_t waits_until_ms(const struct ph_cluster *cluster)
{
    uint64_t back_ms =
        cluster->members[0]->info.started_ms + PH_JOURNAL_AWAIT * cluster->dead_after_ms;
    bool awaits = cluster->journal.restoring || cluster->journal.await_nodes > 1;
    return awaits && back_ms > cluster->meets_until_ms ? back_ms : cluster->meets_until_ms;
}

/* Every node of a hub with a quorum begins fenced. That is an alarm only if it outlasts the wait
 * for the others. */
static void tell_fence(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    if (!hub->fenced || cluster->fences_told == cluster->fences || hub->hooks.awaited)
        return;
    uint64_t until_ms = waits_until_ms(cluster);
    if (!(hub->was_whole && cluster->met) && hub->now_ms < until_ms) {
        ph_cluster_look_again(cluster, until_ms);
        return;
    }
    cluster->fences_told = cluster->fences;
    fire_partition(hub, PH_HOOK_PARTITIONED);
}

void ph_cluster_on_prepared(struct ph_hub *hub, struct ph_event *event)
{
    (void)event;
    hub->hooks.awaited = false;
    if (hub->cluster)
        tell_fence(hub);
}

/* The view event that may be queued would wait for the lock of the fence, so it is forgotten and
 * created again. */
static void fence(struct ph_hub *hub, const char *why, bool lacks_only_lease)
{
    struct ph_cluster *cluster = hub->cluster;
    const struct ph_lock *lock = NULL;
    const struct ph_lock_request request = {
        .name = ph_gate_find(&hub->gate, "partition") ? NULL : "partition", /* a user's */
        .reason = why,
        .level = PH_PRIORITY_LOCKED,
        .deadline_ms = PH_NEVER,
    };
    hub->fenced = true;
    cluster->fences++;
    ph_parting_fence(hub, lacks_only_lease);
    ph_hub_record(hub, "partitioned", "", 0, "%s: what runs here is stopped", why);
    uint8_t before = hub->gate.level;
    if (ph_gate_lock(&hub->gate, &request, hub->now_ms, &lock) == 0)
        cluster->fence_token = lock->token;
    ph_view_forget_queued(cluster);
    ph_hub_report_level(hub, before, 0);
    cluster->killing = hub->snapshot.children > 0;
    ph_cluster_scan(hub); /* this stops all children */
    ph_due_at_end(cluster, PH_DUE_HEARTBEAT);
    ph_cluster_publish(hub);
}

static void unfence(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    uint8_t before = hub->gate.level;
    hub->fenced = false;
    ph_gate_unlock(&hub->gate, cluster->fence_token);
    uint64_t seq = ph_hub_record(hub, "quorum_regained", "", 0, "%u nodes, %llu needed",
                                 cluster->in_view, (unsigned long long)ph_quorum_needed(hub));
    ph_hub_report_level(hub, before, seq);
    fire_partition(hub, PH_HOOK_QUORUM_REGAINED);
    ph_due_at_end(cluster, PH_DUE_HEARTBEAT);
    hub->jobs.quorum_came = true;
    ph_cluster_ask_again(cluster);
    ph_cluster_publish(hub);
    ph_cluster_scan(hub);
}

/* Does the member reach nodes that this node does not reach? */
static bool hears_others(struct ph_cluster *cluster, const struct ph_member *member,
                         uint64_t now_ms)
{
    for (uint32_t i = 0; i < member->hears_count; i++) {
        const struct ph_member *other = ph_member_by_hash(cluster, member->hears[i]);
        if (!other || (!other->info.self && !ph_member_is_heard(cluster, other, now_ms)))
            return true;
    }
    return false;
}

/* Is this node left out by a member of its own view? A node that reaches few others cannot tell
 * that those form a side without it, and may take itself and one of them for a side. That member
 * then says in its heartbeats that this node is not in its view. If the member reaches no further
 * nodes, it has just not changed its view yet. */
static bool is_left_out(const struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        if (member->info.in_view && !(member->flags & PH_HEARTBEAT_IN_VIEW) &&
            ph_member_is_heard(cluster, member, hub->now_ms) &&
            hears_others(cluster, member, hub->now_ms))
            return true;
    }
    return false;
}

/* Since when the other nodes continue without this one; 0: they do not. */
static uint64_t left_out_since(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    if (cluster->excluded && cluster->in_view == 1)
        return cluster->excluded_ms;
    if (!is_left_out(hub))
        cluster->left_out_ms = 0;
    else if (!cluster->left_out_ms)
        cluster->left_out_ms = hub->now_ms;
    return cluster->left_out_ms;
}

static bool has_met_others(const struct ph_cluster *cluster)
{
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        if (cluster->members[slot]->info.generation)
            return true;
    return false;
}

/* A node that has just started is linked a moment before it is in a view. */
static bool is_being_admitted(const struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    for (uint16_t slot = 1; slot < cluster->count && !cluster->met; slot++)
        if (ph_member_is_reached(cluster, cluster->members[slot], hub->now_ms))
            return true;
    return false;
}

/* Has another node taken the name of this one? The other nodes refuse this node then, and run the
 * children that belong to the name there. A former member that is alone for this reason must not
 * take itself for a side of a partition. */
static bool name_is_taken(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    uint64_t until_ms = cluster->taken_ms + PH_NAME_TAKEN_MS;
    if (!cluster->taken_ms || cluster->in_view > 1 || hub->now_ms >= until_ms ||
        !has_met_others(cluster) || is_being_admitted(hub))
        return false;
    ph_cluster_look_again(cluster, until_ms);
    return true;
}

void ph_cluster_on_name_taken(struct ph_hub *hub, struct ph_event *event)
{
    (void)event;
    if (!hub->cluster)
        return;
    if (!hub->cluster->taken_ms)
        ph_cluster_meet_later(hub);
    hub->cluster->taken_ms = hub->now_ms;
    ph_due_at_end(hub->cluster, PH_DUE_REVIEW);
}

/* The reason why nothing may run here; NULL: there is none. Plans the next review. */
static const char *find_trouble(struct ph_hub *hub, bool has_quorum, uint64_t lease_ms,
                                uint64_t held_ms)
{
    struct ph_cluster *cluster = hub->cluster;
    uint64_t left_out_ms = left_out_since(hub);
    uint64_t excluded_ms = left_out_ms + EXCLUDED_HEARTBEATS * cluster->heartbeat_ms;
    if (lease_ms != UINT64_MAX && lease_ms > hub->now_ms)
        ph_cluster_look_again(cluster, lease_ms);
    if (!has_quorum)
        return "no quorum";
    if (lease_ms <= hub->now_ms || (!hub->fenced && held_ms <= hub->now_ms))
        return ph_rule_applies(&hub->options) ? "the quorum has not answered for too long"
                                              : "the majority has not answered for too long";
    if (left_out_ms && hub->now_ms >= excluded_ms)
        return "the other nodes go on without this one";
    if (name_is_taken(hub))
        return "another node has this node's name";
    if (left_out_ms)
        ph_cluster_look_again(cluster, excluded_ms);
    return NULL;
}

/* Begins the scan that saves the children, once in each exclusion. */
static void yield_in_time(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    uint64_t from_ms = cluster->excluded_ms + YIELD_HEARTBEATS * cluster->heartbeat_ms;
    if (!cluster->excluded || cluster->in_view > 1 || hub->fenced || ph_cluster_needs_quorum(hub)) {
        cluster->yielding = false;
    } else if (hub->now_ms < from_ms) {
        ph_cluster_look_again(cluster, from_ms);
    } else if (!cluster->yielding) {
        cluster->yielding = true;
        ph_cluster_scan(hub);
    }
}

/* Fences the node, or ends the fence, and renews the lease. This never waits for the gate. While
 * the hub is being created it is in no step, and cannot report anything: then it only gets no
 * lease, and its first step fences it. */
void ph_cluster_review_fence(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    ph_quorum_learn(hub, false);
    bool has_quorum = ph_quorum_is_there(hub);
    ph_titles_review(hub, has_quorum);
    uint64_t held_ms = ph_lease_end_ms(&hub->child_host.lease);
    uint64_t lease_ms = lease_of(hub, held_ms);
    const char *why = find_trouble(hub, has_quorum, lease_ms, held_ms);
    if (why && !hub->stepping) {
        ph_lease_renew(&hub->child_host.lease, 0);
        return;
    }
    if (why && !hub->fenced)
        fence(hub, why, has_quorum && held_ms <= hub->now_ms);
    else if (!why && hub->fenced && !cluster->killing)
        unfence(hub);
    ph_parting_review(hub);
    tell_fence(hub);
    yield_in_time(hub);
    hub->was_whole |= hub->stepping && !hub->fenced && !cluster->journal.restoring;
    lease_ms = hub->fenced ? 0 : lease_ms;
    if (lease_ms == held_ms)
        return;
    if (ph_lease_renew(&hub->child_host.lease, lease_ms)) {
        cluster->resuming = true;
        ph_cluster_scan(hub);
    }
    hub->ports.exec->lease(hub->ports.context, lease_ms);
}

void ph_cluster_begin_step(struct ph_hub *hub)
{
    uint64_t until_ms = ph_lease_end_ms(&hub->child_host.lease);
    if (until_ms <= hub->now_ms && !hub->fenced && !hub->stopped)
        ph_cluster_review_fence(hub);
}

/* A member that has just started does not remember to which nodes it gave a lease in its former
 * generation. Until these leases have expired, a node outside of the view may still have one from a
 * quorum that includes such members. They go by the times of the member, which may be longer than
 * those here. */
bool ph_cluster_may_be_leased_outside(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    uint64_t nodes = ph_quorum_nodes_max(hub);
    uint64_t outside = nodes - cluster->in_view, over_ms = PH_NEVER;
    if (!ph_cluster_needs_quorum(hub) || nodes <= cluster->in_view)
        return false;
    for (uint16_t slot = 0; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        uint64_t its_ms = member->times.dead_after_ms, own_ms = cluster->dead_after_ms;
        uint64_t until_ms = member->info.started_ms + (its_ms > own_ms ? its_ms : own_ms);
        if (!member->info.in_view || hub->now_ms >= until_ms)
            continue;
        outside++;
        over_ms = until_ms < over_ms ? until_ms : over_ms;
    }
    if (over_ms == PH_NEVER || outside < ph_quorum_needed(hub))
        return false;
    ph_cluster_look_again(cluster, over_ms);
    return true;
}
