/* See outdated.h. */
#include "engine/cluster/outdated.h"

#include "engine/base/id_map.h"
#include "engine/cluster/inside.h"

struct ph_outdated_child {
    bool released;
};

static struct ph_outdated_child *find(const struct ph_outdated *outdated, const char *id,
                                      size_t length)
{
    return outdated->children ? ph_id_map_find(outdated->children, id, length) : NULL;
}

void ph_cluster_on_outdated(struct ph_hub *hub, struct ph_event *event)
{
    size_t cursor = 0, length;
    if (!hub->cluster)
        return;
    struct ph_outdated *outdated = &hub->cluster->outdated;
    if (!outdated->children)
        outdated->children = ph_id_map_create(ph_registry_table(hub->registry)->secret,
                                              sizeof(struct ph_outdated_child));
    for (const char *id; (id = ph_ids_next(&event->start.ids, &cursor, &length));)
        (void)ph_id_map_make(outdated->children, id, length);
}

void ph_cluster_on_released(struct ph_hub *hub, struct ph_event *event)
{
    size_t cursor = 0, length;
    if (!hub->cluster || !hub->cluster->outdated.children)
        return;
    for (const char *id; (id = ph_ids_next(&event->start.ids, &cursor, &length));)
        ph_outdated_release(hub, id, length);
    if (!event->start.ids.count && !hub->cluster->outdated.applied) {
        hub->cluster->outdated.applied = true;
        ph_cluster_scan(hub);
    }
}

void ph_outdated_release(struct ph_hub *hub, const char *id, size_t length)
{
    struct ph_outdated_child *child =
        hub->cluster ? find(&hub->cluster->outdated, id, length) : NULL;
    if (!child)
        return;
    child->released = true;
    struct ph_entry *entry = ph_directory_find_rcu(hub->directory, id, length);
    if (entry)
        ph_cluster_touch(hub, entry); /* the line may change nothing */
}

/* The configuration does not wait long for its requests, so they may still be before their turn. */
bool ph_outdated_holds(struct ph_hub *hub, const struct ph_entry *entry)
{
    struct ph_cluster *cluster = hub->cluster;
    const struct ph_outdated_child *child = find(&cluster->outdated, entry->id, entry->id_length);
    if (!child || child->released || entry->clock > cluster->journal.restored_clock)
        return false;
    if (!cluster->outdated.applied)
        return true;
    if (hub->jobs.runnable || ph_gate_releasing(&hub->gate)) {
        ph_due_scan_at(cluster, hub->now_ms + cluster->heartbeat_ms);
        return true;
    }
    ph_outdated_fini(&cluster->outdated);
    return false;
}

void ph_outdated_fini(struct ph_outdated *outdated)
{
    ph_id_map_destroy(outdated->children);
    *outdated = (struct ph_outdated){0};
}
