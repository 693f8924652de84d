/* A starting node waits until it has met the other nodes, because they may already run the
 * children that it wants. The wait ends when another node is in the view, or when none has
 * answered in time. But nodes that begin together may meet each other first, and know nothing: with
 * only such nodes in the view it goes on while others answer or heirs are missing, at most until
 * the same deadline. It never ends while the intents and placements of a large hub are still
 * arriving. */
#include "engine/base/base.h"
#include "engine/cluster/heirs.h"
#include "engine/cluster/inside.h"

/* Does a node answer that is not in the view yet? A lock may delay its joining for long, so the
 * wait of a node that is alone goes on. */
static bool anyone_answers(const struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        if (!member->info.in_view && ph_member_is_reached(cluster, member, hub->now_ms))
            return true;
    }
    return false;
}

/* Is a member of the view past its own wait? Its heartbeats name the rest of its hub. */
static bool anyone_is_established(const struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member_info *info = &cluster->members[slot]->info;
        if (info->in_view &&
            hub->now_ms >= info->started_ms + PH_JOURNAL_AWAIT * cluster->dead_after_ms)
            return true;
    }
    return false;
}

/* Until when a hello is waited for; 0: none is. A linked node without this hub never sends one, and
 * a seed that is not linked yet may be down. So each has only a heartbeat. */
static uint64_t hellos_due_ms(const struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    uint64_t due_ms = 0;
    if (cluster->in_view <= cluster->expects)
        due_ms = cluster->members[0]->info.started_ms + cluster->heartbeat_ms;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        if (member->info.peer && !member->connected &&
            due_ms < member->greeted_ms + cluster->heartbeat_ms)
            due_ms = member->greeted_ms + cluster->heartbeat_ms;
    }
    return due_ms > hub->now_ms ? due_ms : 0;
}

static bool has_met(struct ph_hub *hub, bool over)
{
    if (hub->cluster->in_view < 2)
        return over && (hub->cluster->meets_again || !anyone_answers(hub));
    if (over || anyone_is_established(hub))
        return true;
    uint64_t due_ms = hellos_due_ms(hub);
    if (due_ms)
        ph_cluster_look_again(hub->cluster, due_ms);
    return !due_ms && !anyone_answers(hub) && !ph_heirs_are_missing(hub->cluster);
}

bool ph_cluster_is_to_meet(const struct ph_hub *hub)
{
    return hub->cluster && !hub->cluster->met;
}

/* This wait does not go on for others that only answer, because the node may have children to look
 * after. */
void ph_cluster_meet_again(struct ph_hub *hub)
{
    hub->cluster->met = false;
    hub->cluster->meets_again = true;
    hub->cluster->meets_until_ms = hub->now_ms + PH_JOURNAL_AWAIT * hub->cluster->dead_after_ms;
    ph_due_at_end(hub->cluster, PH_DUE_REVIEW);
}

/* The others may hold the name for this node's former life at another address, and do answer. */
void ph_cluster_meet_later(struct ph_hub *hub)
{
    uint64_t until_ms = hub->now_ms + PH_NAME_TAKEN_MS;
    if (hub->cluster->met || hub->cluster->meets_until_ms >= until_ms)
        return;
    hub->cluster->meets_until_ms = until_ms;
    hub->cluster->meeting_told = false;
}

void ph_cluster_meet_heirs(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    cluster->met = false;
    if (cluster->members[0]->info.endpoint[0])
        cluster->meets_until_ms = hub->now_ms + PH_JOURNAL_AWAIT * cluster->dead_after_ms;
}

void ph_cluster_review_meeting(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    struct ph_journal *journal = &cluster->journal;
    uint64_t until_ms = cluster->meets_until_ms;
    if (journal->await_until_ms && cluster->in_view >= journal->await_nodes)
        journal->await_until_ms = 0; /* all are back: one that goes later is lost like any other */
    if (cluster->met || journal->restoring)
        return;
    if (until_ms < journal->await_until_ms)
        until_ms = journal->await_until_ms;
    if (!ph_members_catch_up(cluster, hub->now_ms) && has_met(hub, hub->now_ms >= until_ms)) {
        cluster->met = true;
        ph_heirs_forget(hub, anyone_is_established(hub));
        ph_cluster_scan(hub);
        return;
    }
    uint64_t left_ms = hub->now_ms < until_ms ? until_ms - hub->now_ms : 0;
    ph_cluster_look_again(cluster, hub->now_ms + (left_ms ? left_ms : cluster->heartbeat_ms));
    if (!cluster->meeting_told && hub->stepping) {
        cluster->meeting_told = true;
        ph_hub_record(hub, "waits", "", 0,
                      "other nodes may run what is wanted here: nothing begins before it has met "
                      "them, or for %llu ms",
                      (unsigned long long)left_ms);
    }
}
