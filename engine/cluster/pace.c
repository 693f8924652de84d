/* Periods and token buckets. See pace.h. */
#include "engine/cluster/pace.h"

#include "engine/cluster/inside.h"

enum {
    BURST = 5,       /* frames that may follow at once, since agreement takes several rounds */
    SMALL_HUB = 10,  /* nodes */
    PER_NODE_MS = 8, /* the period has at least this much for each further node */
    MASS = 32,       /* children that are starting, stopping or moving here at the same time */
    PER_MS = 256,    /* so many of them take about a millisecond on a slow machine */
    UNRIPE_MS = 25,
};

uint64_t ph_pace_period_ms(const struct ph_cluster *cluster)
{
    uint64_t nodes = 1, period_ms = cluster->heartbeat_ms;
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        nodes += cluster->members[slot]->info.peer != 0;
    if (nodes <= SMALL_HUB)
        return 0;
    while (period_ms / 2 >= (nodes - SMALL_HUB) * PER_NODE_MS)
        period_ms /= 2;
    return period_ms;
}

uint64_t ph_pace_end_ms(const struct ph_hub *hub, uint64_t length_ms)
{
    uint64_t wall_ms = hub->now_ms + (uint64_t)hub->wall_offset_ms;
    return hub->now_ms + length_ms - (hub->cluster->period_ms ? wall_ms % length_ms : 0);
}

uint64_t ph_pace_gap_ms(const struct ph_cluster *cluster, uint64_t least_ms)
{
    return cluster->period_ms > least_ms ? cluster->period_ms : least_ms;
}

void ph_pace_note_slow_step(struct ph_hub *hub, uint64_t end_ms)
{
    struct ph_cluster *cluster = hub->cluster;
    if (cluster && cluster->last_heartbeat_ms == hub->now_ms &&
        cluster->early.next_ms < end_ms + PH_SLOW_STEP_MS)
        cluster->early.next_ms = end_ms + PH_SLOW_STEP_MS;
}

void ph_pace_take(const struct ph_hub *hub, struct ph_pace *pace, uint64_t least_ms)
{
    uint64_t gap_ms = ph_pace_gap_ms(hub->cluster, least_ms);
    pace->full_ms = gap_ms + (pace->full_ms > hub->now_ms ? pace->full_ms : hub->now_ms);
    if (pace->full_ms <= hub->now_ms + BURST * gap_ms) {
        pace->next_ms = 0;
    } else if (hub->cluster->period_ms) {
        pace->next_ms = ph_pace_end_ms(hub, gap_ms);
        pace->full_ms = pace->next_ms + BURST * gap_ms;
    } else {
        pace->next_ms = pace->full_ms - BURST * gap_ms;
    }
}

/* A member that moves children here needs the later rows to end its moves. If it held its own rows
 * in turn, each node would wait for the other one. */
static bool may_hold_moving(const struct ph_hub *hub, const struct ph_member *member)
{
    return hub->now_ms - member->received.last_ms > UNRIPE_MS;
}

/* The starter of a child takes it over if it hears first that it is gone: a job would run again.
 * The tombstone cannot go ahead instead, since it must follow the note that the job has failed. */
static __attribute__((noinline)) bool awaits_tombstone(const struct ph_hub *hub,
                                                       const struct ph_member *member)
{
    const struct ph_entry *gone = ph_directory_log_peek_gone(hub->directory, member->slot);
    return gone && gone->pushing && !ph_entry_spec_rcu(gone) && !member->sync.snapshot;
}

static bool is_passing(enum ph_state state)
{
    return state == PH_STATE_STARTING || state == PH_STATE_STOPPING;
}

static uint64_t replica_passing_since_ms(const struct ph_hub *hub, const struct ph_member *member)
{
    const struct ph_entry *entry = ph_directory_log_peek_gone(hub->directory, member->slot);
    const struct ph_replica *replica = entry ? ph_entry_replica_rcu(entry, 0) : NULL;
    return replica && is_passing(replica->report.state) ? replica->report.since_ms : PH_NEVER;
}

/* Since when the child of the member's next row is in a state that will soon end; or PH_NEVER. */
static uint64_t passing_since_ms(const struct ph_hub *hub, const struct ph_member *member)
{
    const struct ph_placement *next = ph_directory_log_peek(hub->directory, member->slot);
    if (!next)
        return hub->options.redundancy ? replica_passing_since_ms(hub, member) : PH_NEVER;
    enum ph_state state = ph_placement_state(next);
    bool passes = state == PH_STATE_MOVING ? may_hold_moving(hub, member) : is_passing(state);
    return passes ? atomic_load_explicit(&next->since_ms, memory_order_relaxed) : PH_NEVER;
}

uint64_t ph_pace_ripe_ms(const struct ph_hub *hub, const struct ph_member *member)
{
    if (hub->cluster->push.backlog && awaits_tombstone(hub, member))
        return hub->now_ms + 1;
    const uint64_t *counts = hub->snapshot.by_state;
    uint64_t changing =
        counts[PH_STATE_STARTING] + counts[PH_STATE_STOPPING] + counts[PH_STATE_MOVING];
    if (member->sync.snapshot || changing < ph_hub_slice(hub, MASS))
        return 0;
    uint64_t since_ms = passing_since_ms(hub, member);
    if (since_ms == PH_NEVER)
        return 0;
    changing = changing < PH_JOB_MOVES ? changing : PH_JOB_MOVES;
    uint64_t ripe_ms = since_ms + UNRIPE_MS + changing / PER_MS;
    return ripe_ms < member->sync.hold_ms ? ripe_ms : member->sync.hold_ms;
}

void ph_pace_end_log_by(struct ph_hub *hub, uint64_t when_ms)
{
    for (uint16_t slot = 0; slot < hub->cluster->count; slot++) {
        struct ph_member *member = hub->cluster->members[slot];
        if (when_ms < member->sync.hold_ms && !ph_directory_log_at_end(hub->directory, slot))
            member->sync.hold_ms = when_ms;
    }
}
