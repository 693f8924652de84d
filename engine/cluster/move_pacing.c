/* Saves states only as fast as their link carries them. See move_pacing.h. */
#include "engine/cluster/move_pacing.h"

#include "engine/cluster/move.h"

enum {
    SAVE_COUNTS_MS = 100,
    LOOK_MS = 5, /* between two looks at the link of a held target, which has work for far longer */
};

/* What is still here when the time of a leave is up loses its state, and a process may need all of
 * that time to end. */
static bool is_exempt(const struct ph_hub *hub, const struct ph_entry *entry)
{
    const struct ph_cluster *cluster = hub->cluster;
    return cluster->members[0]->leaving && (hub->now_ms >= cluster->moves.hurry_ms ||
                                            !ph_child_spec_rcu(ph_entry_child(entry))->module);
}

/* The link is asked once in a step, since frames leave only at its end. */
static uint64_t headroom_of(const struct ph_hub *hub, struct ph_member *target)
{
    const struct ph_move_desk *desk = &hub->cluster->moves;
    struct ph_move_pacing *pacing = &target->pacing;
    if (pacing->known_until > hub->snapshot.steps)
        return pacing->headroom;
    uint64_t link = hub->ports.link->headroom(hub->ports.context, target->info.peer);
    uint64_t own = desk->pacer.from_bytes > desk->bytes ? desk->pacer.from_bytes - desk->bytes : 0;
    pacing->known_until = hub->snapshot.steps + 1;
    pacing->headroom = link > own ? link : own;
    return pacing->headroom;
}

/* A state of any size may go while some headroom is left. */
static bool has_room(const struct ph_hub *hub, struct ph_member *target)
{
    struct ph_move_pacing *pacing = &target->pacing;
    if (hub->now_ms >= pacing->ordered_ms + SAVE_COUNTS_MS)
        pacing->ordered = 0;
    uint64_t coming = pacing->unsent + pacing->ordered * hub->cluster->moves.state_bytes;
    return coming < headroom_of(hub, target);
}

/* The moves of targets that are still held will be parked again, in the same order. */
static void unpark(struct ph_move_desk *desk)
{
    cds_list_splice(&desk->pacer.parked, &desk->ready);
    CDS_INIT_LIST_HEAD(&desk->pacer.parked);
    desk->hold_ms = 0;
}

/* On a node that leaves, any parked move may have become exempt. */
static void look(struct ph_hub *hub, struct ph_hub_timer *timer)
{
    struct ph_cluster *cluster = hub->cluster;
    bool holds = false, eased = cluster->members[0]->leaving;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        struct ph_member *target = cluster->members[slot];
        if (!target->pacing.held)
            continue;
        target->pacing.held = !has_room(hub, target);
        *(target->pacing.held ? &holds : &eased) = true;
    }
    if (eased || !holds)
        unpark(&cluster->moves);
    if (holds)
        ph_wheel_add(&hub->wheel, &timer->timer, hub->now_ms + LOOK_MS);
}

void ph_pacer_init(struct ph_pacer *pacer)
{
    CDS_INIT_LIST_HEAD(&pacer->parked);
    pacer->look.fire = look;
    pacer->from_bytes = PH_PACED_FROM_BYTES;
}

/* Small states are paced well enough by the target's window, see move_window.h. */
bool ph_pacing_holds(struct ph_hub *hub, const struct ph_entry *entry, struct ph_member *target)
{
    struct ph_move_desk *desk = &hub->cluster->moves;
    if (desk->state_bytes < PH_IN_TRANSIT_UNIT || !ph_move_may_be_large(ph_entry_child(entry)) ||
        is_exempt(hub, entry))
        return false;
    target->pacing.held = target->pacing.held || !has_room(hub, target);
    if (target->pacing.held && !ph_wheel_is_armed(&desk->pacer.look.timer))
        ph_wheel_add(&hub->wheel, &desk->pacer.look.timer, hub->now_ms + LOOK_MS);
    return target->pacing.held;
}

bool ph_pacing_parks(struct ph_hub *hub, struct ph_transfer *move)
{
    if (!ph_pacing_holds(hub, move->entry, hub->cluster->members[move->member]))
        return false;
    cds_list_del(&move->queued);
    cds_list_add_tail(&move->queued, &hub->cluster->moves.pacer.parked);
    return true;
}

/* Each time the workers begin to count anew. So in one step they are only told of less room. */
static void tell_workers(struct ph_hub *hub, uint64_t room)
{
    struct ph_pacer *pacer = &hub->cluster->moves.pacer;
    if (pacer->told_until > hub->snapshot.steps && pacer->told_room <= room)
        return;
    pacer->told_until = hub->snapshot.steps + 1;
    pacer->told_room = room;
    ph_in_transit_set(&hub->child_host.in_transit, hub->cluster->moves.bytes, room);
}

void ph_pacing_order(struct ph_hub *hub, const struct ph_transfer *move)
{
    struct ph_member *target = hub->cluster->members[move->member];
    if (!move->counted)
        return;
    target->pacing.ordered++;
    target->pacing.ordered_ms = hub->now_ms;
    tell_workers(hub, is_exempt(hub, move->entry) ? UINT64_MAX : headroom_of(hub, target));
}

void ph_pacing_saved(struct ph_hub *hub, const struct ph_transfer *move, uint64_t bytes)
{
    struct ph_member *target = hub->cluster->members[move->member];
    struct ph_move_pacing *pacing = &target->pacing;
    pacing->ordered -= pacing->ordered > 0;
    pacing->unsent += bytes;
    if (pacing->held && has_room(hub, target)) {
        pacing->held = false;
        unpark(&hub->cluster->moves);
    }
}
