/* Tasks for later, and the one timer of the cluster half. See due.h. */
#include "engine/cluster/due.h"

#include "engine/base/extras.h"
#include "engine/cluster/inside.h"

void ph_cluster_touch(struct ph_hub *hub, struct ph_entry *entry)
{
    struct ph_cluster *cluster = hub->cluster;
    if (entry->queued)
        return;
    entry->queued = true;
    ph_fifo_put(&cluster->dirty, entry);
}

/* Does a linked member speak protocol 1? */
static bool is_mixed(const struct ph_cluster *cluster)
{
    bool mixed = false;
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        mixed |= ph_member_is_linked(cluster->members[slot]) &&
                 cluster->members[slot]->protocol < PH_PROTOCOL_EXTRAS;
    return mixed;
}

void ph_cluster_scan(struct ph_hub *hub)
{
    if (!hub->cluster->scanning && !hub->cluster->forgetting)
        ph_hooks_tell(hub, PH_HOOK_PRE_NODES_REDISTRIBUTION,
                      PH_HOOK_NUMBER("nodes", hub->cluster->in_view));
    hub->cluster->mixed = is_mixed(hub->cluster);
    hub->cluster->scanning = true;
    hub->cluster->scan = (struct ph_cursor){0};
}

void ph_cluster_look_again(struct ph_cluster *cluster, uint64_t when_ms)
{
    if (when_ms < cluster->review_ms)
        cluster->review_ms = when_ms;
}

void ph_due_at_end(struct ph_cluster *cluster, unsigned what)
{
    cluster->due |= what;
}

bool ph_due_take(struct ph_cluster *cluster, enum ph_due what)
{
    bool due = ph_is_due(cluster, what);
    cluster->due &= ~(unsigned)what;
    return due;
}

void ph_due_scan_at(struct ph_cluster *cluster, uint64_t when_ms)
{
    if (when_ms < cluster->retry_ms)
        cluster->retry_ms = when_ms;
}

void ph_due_scan_at_unlock(struct ph_cluster *cluster)
{
    cluster->scans_at_unlock = true;
}

void ph_due_unlocked(struct ph_hub *hub)
{
    if (hub->cluster->scans_at_unlock)
        ph_cluster_scan(hub);
    hub->cluster->scans_at_unlock = false;
}

void ph_due_touch_at(const struct ph_hub *hub, const struct ph_entry *entry, uint64_t when_ms)
{
    struct ph_cluster *cluster = hub->cluster;
    if (cluster->reminders.count >= ph_hub_slice(hub, PH_REMINDERS_MAX))
        ph_due_scan_at(cluster, when_ms);
    else if (when_ms != PH_NEVER)
        ph_reminders_add(&cluster->reminders, entry->id, entry->id_length, when_ms);
}

/* ---- The timer ------------------------------------------------------------------------------- */

void ph_due_wake(struct ph_hub *hub, uint64_t when_ms)
{
    hub->cluster->armed_ms = when_ms;
    ph_wheel_add(&hub->wheel, &hub->cluster->timer.timer, when_ms);
}

void ph_due_never(struct ph_hub *hub)
{
    ph_wheel_cancel(&hub->wheel, &hub->cluster->timer.timer);
}

static void touch_by_id(void *arg, const char *id, size_t length)
{
    struct ph_hub *hub = arg;
    struct ph_entry *entry = ph_directory_find_rcu(hub->directory, id, length);
    if (entry)
        ph_cluster_touch(hub, entry);
}

void ph_due_look(struct ph_hub *hub)
{
    ph_reminders_take(&hub->cluster->reminders, hub->now_ms, touch_by_id, hub);
    /* A scan that is under way ends first. In a large hub it takes longer than the pause between
     * two retries, and would never reach its last entries. */
    if (hub->now_ms < hub->cluster->retry_ms || hub->cluster->scanning)
        return;
    /* Each entry that still waits asks again in the scan, so outdated reminders make room. */
    ph_reminders_fini(&hub->cluster->reminders);
    hub->cluster->retry_ms = PH_NEVER;
    ph_cluster_scan(hub);
}

/* A heartbeat that is still due at the end of a step was held back. In a small hub that lasts some
 * milliseconds, and it is tried in each one. */
static uint64_t heartbeat_deadline_ms(const struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    uint64_t early_ms = cluster->period_ms ? cluster->early.next_ms : hub->now_ms;
    bool early = ph_is_due(cluster, PH_DUE_HEARTBEAT) && early_ms < cluster->next_heartbeat_ms;
    return early ? early_ms : cluster->next_heartbeat_ms;
}

void ph_due_arm(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    uint64_t deadline = heartbeat_deadline_ms(hub);
    if (cluster->review_ms < deadline)
        deadline = cluster->review_ms;
    if (cluster->retry_ms < deadline && !cluster->scanning)
        deadline = cluster->retry_ms;
    if (ph_reminders_next_ms(&cluster->reminders) < deadline)
        deadline = ph_reminders_next_ms(&cluster->reminders);
    if (cluster->purge_ms < deadline)
        deadline = cluster->purge_ms;
    if (ph_move_desk_has_queue(&cluster->moves) && cluster->moves.hold_ms > hub->now_ms &&
        cluster->moves.hold_ms < deadline)
        deadline = cluster->moves.hold_ms;
    for (uint16_t slot = !cluster->gossip; slot < cluster->count; slot++) {
        uint64_t resume_ms = ph_sync_resume_ms(cluster->members[slot]);
        if (resume_ms <= hub->now_ms)
            resume_ms = ph_pace_ripe_ms(hub, cluster->members[slot]);
        if (resume_ms > hub->now_ms && resume_ms < deadline)
            deadline = resume_ms;
    }
    bool armed = ph_wheel_is_armed(&cluster->timer.timer);
    /* A timer that is due stays so, or an event in each millisecond would put it off for ever. */
    if (deadline <= hub->now_ms)
        deadline = armed && cluster->armed_ms <= hub->now_ms ? cluster->armed_ms : hub->now_ms + 1;
    if (deadline != cluster->armed_ms || !armed)
        ph_due_wake(hub, deadline);
}
