#include "engine/cluster/job_place.h"

#include "engine/cluster/inside.h"

void ph_job_place_entry(struct ph_hub *hub, struct ph_job *job, const struct ph_entry *entry,
                        uint16_t member)
{
    if (!job->op)
        return;
    const struct ph_placement *live = ph_cluster_live_placement(hub->cluster, entry, PH_NO_MEMBER);
    /* The node that has handed a new child on may still list it, although it has ended since. */
    if (live && job->verb == PH_EVENT_START && member != PH_NO_MEMBER && live->member != member &&
        ph_placement_state(live) == PH_STATE_MOVING)
        live = NULL;
    uint16_t slot = live ? live->member : member;
    if (slot == PH_NO_MEMBER)
        return;
    const struct ph_placement_detail *detail = live ? ph_ref_load_rare(&live->detail) : NULL;
    job->place = (struct ph_op_place){
        .node = hub->cluster->members[slot]->info.name,
        .slot = slot,
        .pid = detail ? detail->pid : 0,
    };
}

const char *ph_job_stopping_node(const struct ph_hub *hub, const char *id, size_t length)
{
    if (!ph_cluster_was_stopped(hub, id, length))
        return NULL;
    const struct ph_entry *entry = ph_directory_find_rcu(hub->directory, id, length);
    const struct ph_placement *live = ph_cluster_live_placement(hub->cluster, entry, 0);
    return live ? hub->cluster->members[live->member]->info.name : NULL;
}
