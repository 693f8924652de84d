/* When a move may begin: the limits on moves and bytes in flight and on their rate, the room in the
 * link and in the target's windows, and what holds a redistribution back. See move.h. */
#include "engine/cluster/fit.h"
#include "engine/cluster/guide.h"
#include "engine/cluster/intents.h"
#include "engine/cluster/move_pause.h"
#include "engine/cluster/move_time.h"

enum {
    ROOM_WANTED = 1024 * 1024,
    MOVES_BEHIND = 32, /* so many may be under way on a link that is behind */
    HOLD_MS = 5,
};

/* What is still here when the time of an ending node is up loses its state. */
static bool hurries(const struct ph_hub *hub)
{
    return hub->stopping && hub->now_ms >= hub->cluster->moves.hurry_ms;
}

bool ph_moves_are_below_limit(const struct ph_hub *hub)
{
    uint64_t out = hub->cluster->moves.out;
    return out < hub->options.move_in_flight || (hurries(hub) && out < PH_JOB_MOVES);
}

static bool may_save(struct ph_hub *hub, const struct ph_entry *entry, struct ph_member *target)
{
    if (!ph_move_may_be_large(ph_entry_child(entry)))
        return true;
    bool behind_copies = ph_turns_line_is_long(&target->turns) &&
                         !ph_pacing_is_exempt(hub, entry) &&
                         ph_move_is_hot(hub, entry, target->slot);
    if (!behind_copies && !ph_pacing_holds(hub, entry, target))
        return ph_moves_may_save(hub);
    hub->cluster->moves.hold_ms = hub->now_ms + HOLD_MS;
    return false;
}

/* The rate limit is a virtual clock (GCRA): each move occupies 1/rate seconds of it. An idle source
 * may catch up on 10 ms at most, so that it never starts a burst. */
static bool has_slot(struct ph_hub *hub, const struct ph_child *child)
{
    struct ph_cluster *cluster = hub->cluster;
    uint64_t rate = hub->options.move_rate;
    if (!ph_moves_are_below_limit(hub))
        return false;
    if (!rate || cluster->members[0]->info.overdue || hurries(hub) || ph_fit_is_down_here(child))
        return true;
    uint64_t now_us = hub->now_ms * 1000;
    if (cluster->moves.slot_us > now_us) {
        cluster->moves.hold_ms = (cluster->moves.slot_us + 999) / 1000;
        return false;
    }
    uint64_t from_us = cluster->moves.slot_us + 10000 > now_us ? cluster->moves.slot_us : now_us;
    cluster->moves.slot_us = from_us + 1000000 / rate;
    return true;
}

/* The link is asked once in a step, since frames leave only at its end. */
static bool has_room(struct ph_hub *hub, struct ph_member *target)
{
    if (target->roomy_until > hub->snapshot.steps)
        return true;
    uint64_t room = hub->ports.link->room(hub->ports.context, target->info.peer);
    if (room >= ROOM_WANTED) {
        target->roomy_until = hub->snapshot.steps + 1;
        return true;
    }
    bool flooded = ph_congestion_holds_moves(hub, target);
    uint64_t wanted = hub->stopping ? PH_ROOM_ENDING : ROOM_WANTED;
    if (!flooded && room >= (hub->cluster->moves.out < MOVES_BEHIND ? PH_ROOM_STARVING : wanted))
        return true;
    hub->cluster->moves.hold_ms = hub->now_ms + HOLD_MS;
    return false;
}

/* This node leaves or its drain is overdue, an operator has pinned the child to the target, or this
 * node cannot or may not start the child. */
bool ph_move_is_urgent(const struct ph_hub *hub, const struct ph_entry *entry,
                       const struct ph_member *target)
{
    const struct ph_member *self = hub->cluster->members[0];
    uint64_t pin = ph_entry_pin(entry);
    return self->leaving || self->info.overdue || ph_pin_is_to(pin, target->info.name_hash) ||
           ph_fit_refusal(entry) || ph_super_is_barred(ph_entry_child(entry));
}

bool ph_move_is_last(const struct ph_hub *hub, const struct ph_entry *entry, uint16_t target)
{
    if (ph_rules_exist(ph_entry_spec_rcu(entry)) && ph_guide_keeper(hub, entry) == target)
        return true;
    return hub->cluster->members[0]->leaving && ph_entry_unfit_rcu(entry, target) &&
           ph_fit_may_last(hub, entry);
}

/* Do the target and this node have the same view? If not, the target would refuse the child. Under
 * a quorum strategy all members must have it: those that do not know the target would start the
 * child as soon as this node is lost. */
static bool is_view_known(const struct ph_hub *hub, const struct ph_member *target)
{
    const struct ph_cluster *cluster = hub->cluster;
    return target->view == cluster->view && ph_titles_allow_moves(cluster) &&
           (!ph_cluster_needs_quorum(hub) || cluster->same_view_ms);
}

/* A node that returns is still fenced while it kills its children, and would refuse more. Since all
 * moves wait for that, the wait is bounded. */
static bool is_returning(const struct ph_hub *hub, const struct ph_member *target)
{
    return target->flags & PH_HEARTBEAT_FENCED &&
           hub->now_ms < hub->cluster->same_view_ms + hub->cluster->dead_after_ms;
}

/* The target refuses a child that does not belong there by its own data, so the reason for the move
 * has to arrive first: the pin, or the intent of a child that was only created here. What a third
 * node has written is passed on. False: it cannot be sent in this step. */
static bool tell_reason(struct ph_hub *hub, const struct ph_entry *entry, struct ph_member *target)
{
    struct ph_version reason = ph_entry_more(entry)->pinned;
    if (ph_super_is_barred(ph_entry_child(entry)) && entry->clock > reason.clock)
        reason = ph_entry_version(entry);
    bool sent = reason.author == hub->cluster->members[0]->info.name_hash && !entry->pushing;
    return !reason.clock || sent || reason.author == target->info.name_hash ||
           ph_intents_tell(target, entry);
}

/* It may be in the other queue, too, from before its pin. */
static void wait_in_front(struct ph_cluster *cluster, struct ph_entry *entry)
{
    if (!entry->waits_pinned)
        ph_fifo_put(&cluster->moves.pinned, entry);
    entry->waits_pinned = true;
}

bool ph_move_may_begin(struct ph_hub *hub, struct ph_entry *entry, struct ph_member *target)
{
    struct ph_cluster *cluster = hub->cluster;
    if (ph_move_pause_holds(hub, entry, target))
        return false;
    bool urgent = ph_move_is_urgent(hub, entry, target);
    bool locked = hub->gate.level > 0 && !cluster->members[0]->info.draining;
    if (cluster->moves.order != PH_MOVES_RESUME && !urgent)
        return false; /* the end of the pause causes a scan of all entries */
    if (locked && !urgent) {
        ph_due_scan_at_unlock(cluster);
        return false;
    }
    if (hub->now_ms < cluster->moves.join_hold_ms && !urgent && !cluster->members[0]->info.draining)
        cluster->moves.hold_ms = cluster->moves.join_hold_ms;
    else if (!is_view_known(hub, target) || is_returning(hub, target))
        cluster->moves.hold_ms = hub->now_ms + cluster->heartbeat_ms;
    else if (!ph_move_fits_windows(hub, entry, target))
        cluster->moves.hold_ms = hub->now_ms + HOLD_MS;
    else if (has_room(hub, target) && may_save(hub, entry, target) &&
             has_slot(hub, ph_entry_child(entry)) && tell_reason(hub, entry, target))
        return true;
    if (ph_pin_is_to(ph_entry_pin(entry), target->info.name_hash))
        wait_in_front(cluster, entry);
    else
        ph_move_wait_for_budget(cluster, entry);
    return false;
}

void ph_move_forget_pause(struct ph_entry *entry)
{
    if (ph_entry_rare(entry)->retry_ms)
        ph_entry_edit(entry)->retry_ms = 0;
    ph_move_time_forget(entry);
}
