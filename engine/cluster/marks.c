/* The marks of jobs that run again and again (engine/hub/repeat.h), as settings of the hub. So all
 * nodes and their disks have them, also those of the first version: it takes settings that begin
 * with "drain ", and looks only for those of nodes, whose names have no colon. */
#include <stdio.h>

#include "engine/cluster/inside.h"
#include "engine/hub/repeat.h"
#include "engine/spec/spec.h"

enum { MARK_ID_BYTES = sizeof PH_MARK_SETTING + 16 };

static size_t id_of(const struct ph_entry *entry, char id[MARK_ID_BYTES])
{
    return (size_t)snprintf(id, MARK_ID_BYTES, PH_MARK_SETTING "%016llx",
                            (unsigned long long)ph_entry_hash(entry));
}

static uint64_t get(struct ph_hub *hub, const struct ph_entry *entry)
{
    char id[MARK_ID_BYTES];
    size_t length = id_of(entry, id);
    struct ph_entry *mark = ph_directory_find_rcu(hub->directory, id, length);
    return mark ? ph_entry_setting(mark) : 0;
}

uint64_t ph_marks_get(struct ph_hub *hub, const struct ph_child *child)
{
    return ph_child_entry(child) ? get(hub, ph_child_entry(child)) : 0;
}

static void set(struct ph_hub *hub, const struct ph_entry *entry, uint64_t value)
{
    char id[MARK_ID_BYTES];
    size_t length = id_of(entry, id);
    struct ph_entry *mark = ph_directory_make(hub->directory, id, length);
    if (mark) /* else the directory is full, and only this node knows it */
        ph_cluster_want(hub, mark, NULL, value);
}

void ph_marks_set(struct ph_hub *hub, const struct ph_child *child, uint64_t value)
{
    if (ph_child_entry(child) && !hub->fenced)
        set(hub, ph_child_entry(child), value);
}

/* Has every member of the view answered since this node woke, and sent all that it knows? */
static bool has_heard_all(const struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        if (member->info.in_view && !(member->answered && ph_member_has_basis(member) &&
                                      ph_member_is_heard(cluster, member, hub->now_ms)))
            return false;
    }
    return true;
}

/* The others may have taken the job over while this node was suspended. If one of them still has
 * it, one of the two is about to end (rivals.h). The time is limited, so that no run starves. */
bool ph_marks_may_be_stale(const struct ph_hub *hub, const struct ph_child *child)
{
    const struct ph_cluster *cluster = hub->cluster;
    if (!ph_child_entry(child) || cluster->in_view == 1)
        return false;
    if (hub->now_ms - cluster->reviewed_ms >= ph_cluster_suspect_ms(cluster))
        return true; /* no review has noticed the suspension yet */
    if (!cluster->missed_ms || hub->now_ms - cluster->missed_ms >= 2 * cluster->dead_after_ms)
        return false;
    return !has_heard_all(hub) || ph_cluster_live_placement(cluster, ph_child_entry(child), 0);
}

void ph_marks_forget(struct ph_hub *hub, const struct ph_entry *entry, const struct ph_spec *spec)
{
    if (spec->every)
        set(hub, entry, 0);
}

/* If a node has the job, that one writes the mark: it knows whether a run is under way. */
void ph_marks_edit(struct ph_hub *hub, const struct ph_entry *entry, const struct ph_spec *next)
{
    const struct ph_spec *spec = ph_entry_spec_rcu(entry);
    if (!next->every)
        ph_marks_forget(hub, entry, spec);
    if (!spec->every || !next->every || entry->has_child ||
        ph_cluster_live_placement(hub->cluster, entry, PH_NO_MEMBER))
        return;
    uint64_t mark = get(hub, entry), edited = ph_repeat_edit(hub, mark, spec, next);
    if (edited != mark)
        set(hub, entry, edited);
}

/* A node that had missed the stop of an earlier job with that id may have run it afterwards. */
void ph_marks_drop_stale(struct ph_hub *hub, const struct ph_entry *entry)
{
    if (get(hub, entry))
        set(hub, entry, 0);
}
