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
