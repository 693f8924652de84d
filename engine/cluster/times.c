/* See times.h. */
#include "engine/cluster/times.h"

#include "engine/base/extras.h"
#include "engine/cluster/inside.h"

void ph_times_init(struct ph_cluster *cluster, struct ph_times own)
{
    cluster->own_times = own;
    cluster->heartbeat_ms = own.heartbeat_ms;
    cluster->lease_ms = own.lease_ms;
    cluster->least_dead_after_ms = own.dead_after_ms;
}

void ph_times_pack(const struct ph_cluster *cluster, const struct ph_member *to,
                   struct ph_text *frame)
{
    if (to->protocol < PH_PROTOCOL_TIMES)
        return;
    ph_pack_uint(frame, cluster->own_times.heartbeat_ms);
    ph_pack_uint(frame, cluster->own_times.lease_ms);
    ph_pack_uint(frame, cluster->own_times.dead_after_ms);
}

void ph_times_read(struct ph_hub *hub, struct ph_member *from, struct ph_unpack *frame)
{
    struct ph_times times = {0};
    if (from->protocol >= PH_PROTOCOL_TIMES) {
        times.heartbeat_ms = ph_unpack_uint(frame, PH_DEAD_AFTER_MAX_MS);
        times.lease_ms = ph_unpack_uint(frame, PH_DEAD_AFTER_MAX_MS);
        times.dead_after_ms = ph_unpack_uint(frame, PH_DEAD_AFTER_MAX_MS);
        if (times.heartbeat_ms < PH_HEARTBEAT_MIN_MS ||
            times.dead_after_ms <= 3 * times.heartbeat_ms)
            ph_unpack_fail(frame);
    }
    if (frame->broken)
        return;
    /* An echo may be two heartbeats old. A node with a shorter lease only fences itself. */
    if (times.lease_ms < times.heartbeat_ms * 5 / 2)
        times.lease_ms = times.heartbeat_ms * 5 / 2;
    from->times = times;
    ph_times_review(hub);
}

static void lower(uint64_t *least_ms, uint64_t ms)
{
    *least_ms = ms < *least_ms ? ms : *least_ms;
}

static struct ph_times least_times(const struct ph_cluster *cluster)
{
    struct ph_times least = cluster->own_times;
    bool all_follow = true; /* a member with an earlier protocol keeps its heartbeat */
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        all_follow &= !member->info.in_view || member->times.heartbeat_ms;
        if (member->times.heartbeat_ms && !member->left)
            lower(&least.heartbeat_ms, member->times.heartbeat_ms);
    }
    for (uint16_t slot = 1; all_follow && slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        if (!member->info.in_view || member->left)
            continue;
        lower(&least.lease_ms, member->times.lease_ms);
        lower(&least.dead_after_ms, member->times.dead_after_ms);
    }
    return least;
}

void ph_times_review(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    struct ph_times least = least_times(cluster);
    cluster->least_dead_after_ms = least.dead_after_ms;
    if (least.heartbeat_ms == cluster->heartbeat_ms && least.lease_ms == cluster->lease_ms)
        return;
    if (least.lease_ms < cluster->lease_ms) {
        cluster->shortened_ms = hub->now_ms;
        cluster->former_lease_ms = cluster->lease_ms;
    }
    cluster->heartbeat_ms = least.heartbeat_ms;
    cluster->lease_ms = least.lease_ms;
    ph_hub_record(hub, "times_changed", "", 0, "heartbeat %llu ms, lease %llu ms",
                  (unsigned long long)least.heartbeat_ms, (unsigned long long)least.lease_ms);
    ph_due_at_end(cluster, PH_DUE_HEARTBEAT | PH_DUE_REVIEW);
}

uint64_t ph_times_lease_end_ms(const struct ph_cluster *cluster, uint64_t echoed_ms)
{
    if (echoed_ms >= cluster->shortened_ms)
        return echoed_ms + cluster->lease_ms;
    uint64_t former_ms = echoed_ms + cluster->former_lease_ms;
    uint64_t latest_ms = cluster->shortened_ms + cluster->lease_ms;
    return former_ms < latest_ms ? former_ms : latest_ms;
}
