/* The replica of a child on this node: when it begins and ends, and what the members are told of
 * it. See replicas.h. */
#include "engine/cluster/replicas.h"

#include "engine/base/base.h"
#include "engine/cluster/spread.h"
#include "engine/hub/role.h"
#include "engine/spec/replaced.h"
#include "engine/spec/spec.h"

static enum ph_role wanted_role(const struct ph_hub *hub)
{
    return hub->options.replica_model == PH_REPLICA_ACTIVE_PASSIVE ? PH_ROLE_PASSIVE
                                                                   : PH_ROLE_ACTIVE;
}

static bool has_wanted_spec(const struct ph_entry *entry, const struct ph_child *child)
{
    const struct ph_spec *wanted = ph_entry_spec_rcu(entry);
    const struct ph_spec *has = ph_spec_asked(ph_child_spec_rcu(child));
    return has == wanted || (wanted && ph_spec_equal(has, wanted));
}

static void report(struct ph_hub *hub, struct ph_entry *entry)
{
    const struct ph_child *child = ph_entry_own_replica(entry);
    struct ph_child_info info;
    if (!child) {
        ph_directory_note_replica(hub->directory, entry, 0, NULL);
        return;
    }
    bool passive = ph_child_role(child) == PH_ROLE_PASSIVE;
    ph_child_figures_rcu(child, &info);
    bool updated = entry->clock > info.epoch && has_wanted_spec(entry, child);
    const struct ph_replica_report now = {
        .state = info.state,
        .passive = passive,
        .cold = passive && ph_stream_applies(hub, entry) && !ph_stream_is_warm(entry),
        .pid = (uint32_t)info.pid,
        .instance = (uint32_t)info.instance,
        .restarts = info.restarts,
        .since_ms = info.since_ms,
        .obeys = updated ? entry->clock : info.epoch,
    };
    ph_directory_note_replica(hub->directory, entry, 0, &now);
}

static void begin(struct ph_hub *hub, struct ph_entry *entry)
{
    struct ph_spec *spec = ph_entry_spec_rcu(entry);
    if (hub->snapshot.children >= PH_CHILDREN_MAX)
        return;
    struct ph_child *child =
        ph_child_create(&hub->child_host, hub->kind_of(spec), entry->id, entry->id_length, spec);
    atomic_init(&child->route, PH_ROUTE_CLOSED);
    ph_child_set_role(child, wanted_role(hub));
    if (ph_ref_load(&entry->published))
        (void)ph_past_forget(hub, entry->id, entry->id_length);
    ph_entry_edit_more(entry)->has_replica = true;
    int rc =
        ph_registry_publish_at(hub->registry, (struct ph_table_place){.key = entry->id}, child);
    ph_assert(rc == 0); /* the entry would have a child or a replica already */
    entry->launching = true;
    ph_super_begin(hub, child, NULL, 0);
    entry->launching = false;
    report(hub, entry);
}

static void end(struct ph_hub *hub, struct ph_child *child)
{
    struct ph_super_call call = {.event = hub->fenced ? PH_SUPER_FENCE : PH_SUPER_STOP};
    if (hub->fenced || !ph_super_ends(child))
        ph_super_handle(hub, child, &call);
}

/* On a node that leaves, a warm replica stays until its successors are ready: the primary may have
 * failed already. The time is enough to notice that, and to relay the state. */
static bool lingers(struct ph_hub *hub, const struct ph_entry *entry)
{
    struct ph_cluster *cluster = hub->cluster;
    const struct ph_placement *primary = ph_cluster_live_placement(cluster, entry, 0);
    uint64_t most_ms = hub->options.shutdown_timeout_ms / 2, for_ms = 2 * cluster->dead_after_ms;
    uint64_t until_ms = cluster->leaving_ms + (for_ms < most_ms ? for_ms : most_ms);
    if (!cluster->leaving || cluster->abandoned || hub->now_ms >= until_ms ||
        !ph_entry_own_replica(entry) || !ph_stream_is_warm(entry) ||
        (primary && ph_replica_pauses(ph_placement_state(primary))))
        return false;
    ph_due_scan_at(cluster, until_ms);
    return true;
}

/* After `redundancy=single` a primary that has stayed moves to its owner, and promotes the replica
 * there. That one does not wait for ever, since moves may be paused or put off. */
static bool outlasts_redundancy(struct ph_hub *hub, const struct ph_entry *entry)
{
    struct ph_cluster *cluster = hub->cluster;
    const struct ph_spec *spec = ph_entry_spec_rcu(entry);
    const struct ph_child *child = ph_entry_own_replica(entry);
    if (!child || ph_child_state(child) != PH_STATE_RUNNING || !spec || ph_spec_is_job(spec) ||
        hub->now_ms >= cluster->replicas_until_ms ||
        !(ph_spread_is_due(hub, entry) || ph_cluster_owner(cluster, entry) == 0))
        return false;
    ph_due_scan_at(cluster, cluster->replicas_until_ms);
    return true;
}

/* May this node have a replica at all? */
static bool is_allowed(struct ph_hub *hub, const struct ph_entry *entry)
{
    const struct ph_member *self = hub->cluster->members[0];
    const struct ph_spec *spec = ph_entry_spec_rcu(entry);
    return (ph_hub_replicates(hub, spec) || outlasts_redundancy(hub, entry)) && !hub->fenced &&
           !self->info.overdue && ph_member_may_run(&self->info, spec, NULL) &&
           (!(hub->stopping || self->leaving) || lingers(hub, entry));
}

/* Applies a spec that differs only in how the child is kept. False: it needs another replica. */
static bool follows_spec(struct ph_hub *hub, struct ph_entry *entry, struct ph_child *child)
{
    struct ph_spec *wanted = ph_entry_spec_rcu(entry);
    const struct ph_spec *has = ph_spec_asked(ph_child_spec_rcu(child));
    if (has_wanted_spec(entry, child) && !ph_spec_adopts(wanted, has))
        return true;
    if (ph_spec_replaces(wanted, has))
        return false;
    ph_super_update(hub, child, ph_spec_get(wanted));
    report(hub, entry);
    return true;
}

/* One without an instance begins anew anyway. */
static bool has_old_instance(const struct ph_entry *entry, const struct ph_child *child,
                             const struct ph_placement *primary)
{
    return (ph_child_state(child) == PH_STATE_RUNNING || ph_super_is_coming_up(child)) &&
           ph_replica_is_outdated(ph_entry_replica_rcu(entry, 0), primary);
}

/* Only while the primary runs elsewhere. Otherwise the replica here may be needed next. A child
 * that is not misplaced has just the replicas that it should have. */
void ph_replicas_follow(struct ph_hub *hub, struct ph_entry *entry)
{
    if (!entry->misplaced)
        return;
    struct ph_child *child = ph_entry_own_replica(entry);
    const struct ph_placement *primary = ph_cluster_live_placement(hub->cluster, entry, 0);
    struct ph_replica_set set;
    if (!primary || ph_placement_state(primary) != PH_STATE_RUNNING)
        return;
    ph_replica_set_rcu(ph_members_rcu(hub), entry, primary->member, &set);
    const struct ph_replica *own = child ? ph_entry_replica_rcu(entry, 0) : NULL;
    bool surplus = own && set.ready && ph_replica_is_surplus(&set, own) &&
                   !ph_spread_is_due(hub, entry) &&
                   ph_cluster_owner(hub->cluster, entry) == primary->member;
    /* A node that a lock keeps out has the hub in its view already, but is in nobody's. */
    bool admitted = hub->cluster->members[primary->member]->flags & PH_HEARTBEAT_IN_VIEW;
    bool wanted =
        set.has[0] || (!ph_spread_is_due(hub, entry) &&
                       ph_replica_goes_ahead_rcu(ph_members_rcu(hub), entry, primary->member, 0));
    if (!child && wanted && admitted)
        begin(hub, entry);
    else if (surplus || (child && has_old_instance(entry, child, primary)))
        end(hub, child);
}

/* Is this node to start the child, while its owner has a better replica? The one here has crashed,
 * and would keep the child through all its restarts; or it lacks the state that the owner is too
 * old to relay. Without a replica the child only waits here, and moves there. */
static bool yields_to_owner(const struct ph_hub *hub, const struct ph_entry *entry,
                            const struct ph_child *child)
{
    const struct ph_cluster *cluster = hub->cluster;
    bool crashed = ph_replica_pauses(ph_child_state(child));
    bool cold = !ph_stream_is_warm(entry) && ph_stream_applies(hub, entry);
    if (!(crashed || cold) || ph_cluster_live_placement(cluster, entry, PH_NO_MEMBER) ||
        ph_cluster_starter(cluster, entry) != 0)
        return false;
    uint16_t owner = ph_cluster_owner(cluster, entry);
    return owner != PH_NO_MEMBER &&
           (crashed || cluster->members[owner]->protocol < PH_PROTOCOL_RELAY) &&
           ph_replica_is_ready(ph_entry_replica_rcu(entry, owner));
}

/* The child has moved, or need not any more: its next move has the whole time again. */
static void end_wait(const struct ph_hub *hub, struct ph_entry *entry)
{
    if (ph_entry_rare(entry)->awaits_ms &&
        (!entry->has_child || ph_cluster_owner(hub->cluster, entry) == 0))
        ph_entry_edit(entry)->awaits_ms = 0;
}

bool ph_replicas_review(struct ph_hub *hub, struct ph_entry *entry)
{
    struct ph_child *child = ph_entry_own_replica(entry);
    end_wait(hub, entry);
    ph_directory_drop_replicas(hub->directory, entry);
    ph_stream_review(hub, entry);
    report(hub, entry);
    bool allowed = !entry->has_child && is_allowed(hub, entry);
    if (!child ||
        (allowed && ph_child_role(child) == wanted_role(hub) && follows_spec(hub, entry, child)))
        return allowed;
    end(hub, child);
    return false;
}

void ph_replicas_child_changed(struct ph_hub *hub, struct ph_child *child, bool gone)
{
    if (!ph_child_is_replica(child))
        return;
    struct ph_entry *entry = ph_directory_find_rcu(hub->directory, child->id, child->id_length);
    if (gone)
        ph_entry_edit_more(entry)->has_replica = false;
    if (gone || !entry->launching || ph_child_state(child) != PH_STATE_STARTING)
        ph_cluster_touch(hub, entry);
}

bool ph_replicas_block(const struct ph_hub *hub, const struct ph_entry *entry)
{
    const struct ph_child *child = ph_entry_own_replica(entry);
    return child &&
           (ph_cluster_is_other_kind(hub, entry, child) || yields_to_owner(hub, entry, child));
}

bool ph_replicas_give_way(struct ph_hub *hub, struct ph_entry *entry)
{
    end(hub, ph_entry_own_replica(entry));
    report(hub, entry);
    return !ph_entry_own_replica(entry);
}

struct ph_child *ph_replicas_take(struct ph_hub *hub, struct ph_entry *entry)
{
    struct ph_child *child = ph_entry_own_replica(entry);
    if (!child)
        return NULL;
    ph_entry_edit_more(entry)->has_replica = false;
    report(hub, entry);
    return child;
}

void ph_replicas_take_back(struct ph_hub *hub, struct ph_entry *entry, struct ph_child *child)
{
    ph_entry_edit_more(entry)->has_replica = true;
    ph_super_demote(hub, child);
    report(hub, entry);
}
