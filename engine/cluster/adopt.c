#include "engine/cluster/adopt.h"

#include "engine/base/base.h"
#include "engine/cluster/failed_jobs.h"
#include "engine/cluster/inside.h"
#include "engine/cluster/options.h"
#include "engine/hub/repeat.h"
#include "engine/spec/spec.h"

/* The intent is older than the instance: a start that comes later must not take the instance for
 * its own. */
static void adopt_intent(struct ph_hub *hub, struct ph_entry *entry, const struct ph_child *child)
{
    uint64_t epoch = atomic_load_explicit(&child->epoch, memory_order_relaxed);
    struct ph_spec *next = ph_super_next_spec(child);
    struct ph_spec *spec = ph_spec_asked(next ? next : ph_child_spec_rcu(child));
    ph_cluster_want_since(hub, entry, ph_super_ends(child) ? NULL : spec,
                          epoch ? epoch - 1 : ph_hub_clock(hub));
}

/* Nobody sees the directory yet, so messages still go straight to the child. */
static bool adopt_child(void *arg, struct ph_child *child)
{
    struct ph_hub *hub = arg;
    struct ph_entry *entry = ph_directory_make(hub->directory, child->id, child->id_length);
    ph_assert(entry); /* the registry has the same limit */
    adopt_intent(hub, entry, child);
    ph_cluster_enter(entry, child);
    if (child->announced)
        ph_entry_ran(entry);
    ph_repeat_share(hub, child);
    return true;
}

/* From now on messages may have to go through the hub: it decides for each child. */
static bool open_route(void *arg, struct ph_child *child)
{
    struct ph_hub *hub = arg;
    uint32_t key = ph_mail_next_route_key(hub->cluster);
    atomic_fetch_or_explicit(&child->route, (uint64_t)key << 32, memory_order_relaxed);
    ph_mail_child_here(hub, ph_child_entry(child), false);
    ph_cluster_note_own(hub, ph_child_entry(child));
    return true;
}

static void adopt_failed_jobs(struct ph_hub *hub)
{
    for (size_t i = 0; i < PH_FAILED_JOBS; i++)
        if (hub->after.failed[i])
            ph_failed_jobs_note(hub, hub->after.failed[i], true);
}

void ph_cluster_on_linked(struct ph_hub *hub, struct ph_event *event)
{
    const struct ph_cluster_setup *setup = event->linked;
    if (hub->stopping || hub->stopped)
        return;
    if (hub->cluster) {
        hub->cluster->seeds = setup->seeds;
        ph_member_set_endpoint(hub->cluster->members[0], setup->endpoint);
        ph_cluster_publish(hub);
        return;
    }
    hub->directory = setup->directory;
    ph_cluster_create(hub, setup);
    ph_options_adopt(hub);
    adopt_failed_jobs(hub);
    ph_registry_each_rcu(hub->registry, adopt_child, hub);
    ph_hub_show_directory(hub);
    ph_registry_each_rcu(hub->registry, open_route, hub);
    ph_hub_record(hub, "linked", "", 0, "%llu children can be seen by other nodes",
                  (unsigned long long)hub->snapshot.children);
}
