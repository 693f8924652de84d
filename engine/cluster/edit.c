/* An edit of a line that restarts nothing: its child goes on, wherever it is. */
#include "engine/cluster/inside.h"

void ph_cluster_update_spec(struct ph_hub *hub, const char *id, size_t length, struct ph_spec *spec)
{
    struct ph_entry *entry = ph_directory_find_rcu(hub->directory, id, length);
    if (!entry || !ph_entry_spec_rcu(entry))
        return;
    ph_marks_edit(hub, entry, spec);
    ph_cluster_want(hub, entry, spec, 0);
}
