/* Saves states only as fast as their link carries them. See move_pacing.h. */
#include "engine/cluster/move_pacing.h"

#include "engine/cluster/move.h"

enum {
    SAVE_COUNTS_MS = 100,
    SIZE_COUNTS_MS = 1000,
    BLIND_GUESS_BYTES = 1024 * 1024,
    SHARE = 4,        /* one part in so many of a full link, which drains with up to three hubs */
    CREDIT_MS = 2000, /* how long an unused share is kept */
};

static bool is_process(const struct ph_entry *entry)
{
    return !ph_child_spec_rcu(ph_entry_child(entry))->module;
}

/* What is still here when the time of a leave is up loses its state, and a process may need all of
 * that time to end. After the deadline of a drain nothing waits. */
bool ph_pacing_is_exempt(const struct ph_hub *hub, const struct ph_entry *entry)
{
    const struct ph_member *self = hub->cluster->members[0];
    return self->info.overdue ||
           (self->leaving && (hub->now_ms >= hub->cluster->moves.hurry_ms || is_process(entry)));
}

static void add_credit(struct ph_move_pacing *pacing, uint64_t rate, uint64_t now_ms)
{
    int64_t earned = (int64_t)((now_ms - pacing->credit_ms) * rate / SHARE);
    int64_t most = (int64_t)(CREDIT_MS * rate / SHARE);
    if (!earned)
        return;
    pacing->credit = pacing->credit + earned < most ? pacing->credit + earned : most;
    pacing->credit_ms = now_ms;
}

/* The headroom of the link, or else the share of states. If they have filled it themselves, it has
 * headroom again before they have credit. It is asked once in a step, since frames leave only at
 * its end. */
static uint64_t room_of(const struct ph_hub *hub, struct ph_member *target)
{
    struct ph_move_pacing *pacing = &target->pacing;
    if (pacing->known_until > hub->snapshot.steps)
        return pacing->room;
    struct ph_link_pace link = hub->ports.link->pace(hub->ports.context, target->info.peer);
    if (link.headroom) {
        pacing->credit = 0;
        pacing->credit_ms = hub->now_ms;
    } else {
        add_credit(pacing, link.rate, hub->now_ms);
    }
    pacing->known_until = hub->snapshot.steps + 1;
    pacing->rate = link.rate;
    pacing->room = pacing->credit > 0 ? (uint64_t)pacing->credit : link.headroom;
    return pacing->room;
}

static uint32_t saves_of(const struct ph_hub *hub, const struct ph_move_pacing *pacing)
{
    return hub->now_ms < pacing->ordered_ms + SAVE_COUNTS_MS ? pacing->ordered : 0;
}

/* A state of any size may go while some room is left. */
static bool may_save(const struct ph_hub *hub, struct ph_member *target)
{
    struct ph_move_pacing *pacing = &target->pacing;
    uint64_t guess = hub->cluster->moves.state_bytes;
    if (pacing->blind && guess < BLIND_GUESS_BYTES)
        guess = BLIND_GUESS_BYTES;
    return pacing->unsent + saves_of(hub, pacing) * guess < room_of(hub, target);
}

bool ph_pacing_has_room(const struct ph_hub *hub, const struct ph_transfer *move, uint64_t bytes)
{
    struct ph_member *target = hub->cluster->members[move->member];
    return ph_pacing_is_exempt(hub, move->entry) ||
           target->pacing.unsent + bytes <= room_of(hub, target);
}

bool ph_pacing_carries(const struct ph_hub *hub, const struct ph_transfer *move, uint64_t bytes,
                       uint64_t ms)
{
    struct ph_member *target = hub->cluster->members[move->member];
    return bytes <= room_of(hub, target) || bytes <= target->pacing.rate * ms;
}

bool ph_pacing_may_save(const struct ph_hub *hub, const struct ph_transfer *move)
{
    return ph_pacing_is_exempt(hub, move->entry) ||
           may_save(hub, hub->cluster->members[move->member]);
}

/* Moves that never wait could run up a debt without bounds. */
void ph_pacing_charge(const struct ph_hub *hub, const struct ph_transfer *move, uint64_t bytes)
{
    if (bytes >= PH_IN_TRANSIT_UNIT && !ph_pacing_is_exempt(hub, move->entry))
        hub->cluster->members[move->member]->pacing.unsent += bytes;
}

/* The moves of targets that are still held will be parked again, in the same order. */
static void unpark(struct ph_move_desk *desk)
{
    cds_list_splice(&desk->pacer.parked, &desk->ready);
    CDS_INIT_LIST_HEAD(&desk->pacer.parked);
    desk->hold_ms = 0;
}

/* A target is held no longer than something waits, since it may be gone for good. On a node that
 * leaves or is overdue, any parked move may have become exempt. */
static void look(struct ph_hub *hub, struct ph_hub_timer *timer)
{
    struct ph_cluster *cluster = hub->cluster;
    struct ph_move_desk *desk = &cluster->moves;
    bool waits = !cds_list_empty(&desk->pacer.parked) || ph_move_desk_has_queue(desk);
    bool holds = false, eased = cluster->members[0]->leaving || cluster->members[0]->info.overdue;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        struct ph_member *target = cluster->members[slot];
        if (!target->pacing.held)
            continue;
        target->pacing.held = waits && !may_save(hub, target);
        holds |= target->pacing.held;
        eased |= !target->pacing.held;
    }
    if (eased || !holds)
        unpark(desk);
    if (holds)
        ph_wheel_add(&hub->wheel, &timer->timer, hub->now_ms + PH_PACING_LOOK_MS);
}

void ph_pacer_init(struct ph_pacer *pacer)
{
    CDS_INIT_LIST_HEAD(&pacer->parked);
    pacer->look.fire = look;
}

/* Small states are paced well enough by the target's window, see move_window.h. */
bool ph_pacing_holds(struct ph_hub *hub, const struct ph_entry *entry, struct ph_member *target)
{
    struct ph_move_desk *desk = &hub->cluster->moves;
    bool blind = hub->now_ms >= target->pacing.sized_ms + SIZE_COUNTS_MS && is_process(entry);
    if ((!blind && desk->state_bytes < PH_IN_TRANSIT_UNIT) || ph_pacing_is_exempt(hub, entry))
        return false;
    target->pacing.blind |= blind;
    target->pacing.held = target->pacing.held || !may_save(hub, target);
    if (target->pacing.held && !ph_wheel_is_armed(&desk->pacer.look.timer))
        ph_wheel_add(&hub->wheel, &desk->pacer.look.timer, hub->now_ms + PH_PACING_LOOK_MS);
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

void ph_pacing_order(struct ph_hub *hub, struct ph_transfer *move)
{
    struct ph_member *target = hub->cluster->members[move->member];
    move->paced = move->counted || move->reserved;
    if (!move->paced)
        return;
    target->pacing.ordered = saves_of(hub, &target->pacing) + 1;
    target->pacing.ordered_ms = hub->now_ms;
    tell_workers(hub, ph_pacing_is_exempt(hub, move->entry) ? UINT64_MAX : room_of(hub, target));
}

void ph_pacing_sized(struct ph_hub *hub, struct ph_member *target)
{
    target->pacing.sized_ms = hub->now_ms;
    target->pacing.blind = false;
}

void ph_pacing_saved(struct ph_hub *hub, struct ph_transfer *move, uint64_t bytes)
{
    if (!move->paced)
        return;
    struct ph_member *target = hub->cluster->members[move->member];
    struct ph_move_pacing *pacing = &target->pacing;
    move->paced = false;
    pacing->ordered -= pacing->ordered > 0;
    ph_pacing_charge(hub, move, bytes);
    if (pacing->held && may_save(hub, target)) {
        pacing->held = false;
        unpark(&hub->cluster->moves);
    }
}
