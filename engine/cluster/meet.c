/* A starting node waits until it has met the other nodes, because they may already run the
 * children that it wants. The wait ends when another node is in the view, or when none has
 * answered in time. */
#include "engine/base/base.h"
#include "engine/cluster/inside.h"

/* Does a node answer that is not in the view yet? A lock may delay its joining for long, so the
 * wait goes on. */
static bool anyone_answers(const struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        if (ph_member_is_reached(cluster, cluster->members[slot], hub->now_ms))
            return true;
    return false;
}

bool ph_cluster_is_to_meet(const struct ph_hub *hub)
{
    return hub->cluster && !hub->cluster->met;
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
    bool over = hub->now_ms >= until_ms;
    if (cluster->in_view > 1 || (over && !anyone_answers(hub))) {
        cluster->met = true;
        ph_cluster_scan(hub);
        return;
    }
    ph_cluster_look_again(cluster, over ? hub->now_ms + cluster->heartbeat_ms : until_ms);
    if (!cluster->meeting_told && hub->stepping) {
        cluster->meeting_told = true;
        ph_hub_record(hub, "waits", "", 0,
                      "other nodes may run what is wanted here: nothing begins before it has met "
                      "them, or for %llu ms",
                      (unsigned long long)(over ? 0 : until_ms - hub->now_ms));
    }
}
