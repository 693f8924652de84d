#include "engine/cluster/move_pause.h"

#include "engine/cluster/consent.h"
#include "engine/cluster/fit.h"
#include "engine/cluster/inside.h"
#include "engine/cluster/move.h"
#include "engine/cluster/replicas.h"

enum { STANDBY_END_MS = 20 }; /* least time that a standby instance is given to end */

/* How much it costs if a child stays on this node. */
enum urgency { URGENCY_NONE = 1, URGENCY_OVERDUE, URGENCY_LEAVING, URGENCY_ENDING };

static enum urgency urgency_of(const struct ph_hub *hub)
{
    const struct ph_member *self = hub->cluster->members[0];
    if (self->leaving)
        return hub->stopping ? URGENCY_ENDING : URGENCY_LEAVING;
    return self->info.overdue ? URGENCY_OVERDUE : URGENCY_NONE;
}

/* Another child of its group has left or ended since the move began. Without replicas the move
 * itself cannot have caused that. */
static bool is_spread_here(const struct ph_hub *hub, const struct ph_transfer *move)
{
    return !move->idle && !ph_replicas_matter(hub, move->entry) &&
           ph_entry_spread_to(move->entry) == hub->cluster->members[0]->info.name_hash;
}

/* Where strategies choose the owner, the move itself may change it: a replica that becomes the
 * standby instance counts no more. The target takes such a child all the same. */
bool ph_move_is_misdirected(const struct ph_hub *hub, const struct ph_transfer *move)
{
    const struct ph_cluster *cluster = hub->cluster;
    uint16_t owner = ph_cluster_owner(cluster, move->entry);
    if (move->left || owner == move->member)
        return false;
    return !ph_members_may_differ(ph_members_rcu(hub), move->entry) ||
           (owner == 0 && is_spread_here(hub, move)) ||
           !ph_member_may_own(cluster->members[move->member]) ||
           (owner != PH_NO_MEMBER &&
            ph_pin_is_to(ph_entry_pin(move->entry), cluster->members[owner]->info.name_hash));
}

/* A last move waits for no pause, except one that the child itself has caused in such a move: no
 * other keeper would help, and the child would be asked without end. */
static struct ph_rare *begin(struct ph_hub *hub, const struct ph_transfer *move, uint64_t ms,
                             bool by_child)
{
    struct ph_rare *rare = ph_entry_edit(move->entry);
    rare->pauses_last = by_child && move->left;
    rare->refused_by = 0;
    uint64_t tried_clock = move->idle ? move->began_clock : move->epoch;
    if (tried_clock > rare->tried_clock)
        rare->tried_clock = tried_clock;
    rare->retry_ms = hub->now_ms + ms;
    ph_due_touch_at(hub, move->entry, rare->retry_ms);
    return rare;
}

/* The pause while the last standby instance is still ending: the time so far, so it doubles. */
static uint64_t standby_pause_ms(const struct ph_hub *hub, const struct ph_entry *entry)
{
    return hub->now_ms - ph_entry_rare(entry)->called_off_ms + STANDBY_END_MS;
}

/* That is the likely cause if a try fails before the child is asked, and soon after the last. */
static bool meets_old_standby(const struct ph_hub *hub, const struct ph_transfer *move)
{
    return move->phase == PH_MOVE_PREPARING && ph_entry_rare(move->entry)->called_off_ms &&
           standby_pause_ms(hub, move->entry) < PH_MOVE_RETRY_MS;
}

static uint64_t pause_ms(struct ph_hub *hub, const struct ph_transfer *move)
{
    struct ph_entry *entry = move->entry;
    if (move->unfit)
        return ph_fit_told(hub, entry, hub->cluster->members[move->member]);
    if (move->late || move->too_large)
        return ph_fit_sent_back(hub, entry);
    bool lost = !ph_cluster_in_view(hub->cluster, move->member);
    if ((move->refused || lost || ph_move_is_early(move)) && ph_move_is_misdirected(hub, move))
        return 0; /* that says nothing about the next target */
    if (move->refused)
        return ph_fit_sent_back(hub, entry);
    /* A new spec has not failed to move, and perhaps cannot run here. */
    if (entry->clock > move->began_clock)
        return move->hot ? STANDBY_END_MS : 0;
    return meets_old_standby(hub, move) ? standby_pause_ms(hub, entry) : PH_MOVE_RETRY_MS;
}

void ph_move_pause_failed(struct ph_hub *hub, const struct ph_transfer *move)
{
    struct ph_rare *rare = begin(hub, move, pause_ms(hub, move), move->too_large || move->unsaved);
    if (!meets_old_standby(hub, move))
        rare->called_off_ms = hub->now_ms;
    rare->failed_at = (uint8_t)urgency_of(hub);
    if (move->refused)
        rare->refused_by = move->member;
}

void ph_move_pause_deferred(struct ph_hub *hub, const struct ph_transfer *move, uint64_t ms)
{
    begin(hub, move, ms, true)->called_off_ms = hub->now_ms;
}

static bool ends_early(const struct ph_hub *hub, const struct ph_entry *entry,
                       const struct ph_member *target)
{
    const struct ph_rare *rare = ph_entry_rare(entry);
    const struct ph_child *child = ph_entry_child(entry);
    /* `migrations abort` keeps no child on a node that must be empty, or where it cannot start. */
    if (rare->retry_ms == PH_NEVER)
        return urgency_of(hub) > URGENCY_NONE || ph_fit_is_down_here(child);
    /* Nor does the pause after a child's refusal outlast the deadline of a drain. */
    if (ph_consent_pauses(entry))
        return hub->cluster->members[0]->info.overdue;
    return rare->refused_by && rare->refused_by != target->slot;
}

/* A long pause from calmer times would outlast shutdown.timeout, and the state would be lost. */
static void begin_anew_if_urgent(const struct ph_hub *hub, struct ph_entry *entry)
{
    const struct ph_rare *rare = ph_entry_rare(entry);
    if (!rare->failed_at || rare->failed_at >= urgency_of(hub))
        return;
    ph_entry_edit(entry)->failed_at = 0;
    ph_move_try_now(entry);
    ph_fit_forget_refusals(entry);
}

/* A request has restarted or replaced the instance that failed to move, and may have been the
 * cause. The source may hear of it before or after the failure. Each request ends one pause. */
static void begin_anew_if_asked(struct ph_entry *entry)
{
    const struct ph_rare *rare = ph_entry_rare(entry);
    uint64_t anew = ph_entry_more(entry)->anew;
    if (!rare->retry_ms || rare->retry_ms == PH_NEVER || anew <= rare->tried_clock ||
        ph_consent_pauses(entry))
        return;
    ph_entry_edit(entry)->tried_clock = anew;
    if (rare->retry_ms > rare->called_off_ms + STANDBY_END_MS)
        ph_entry_edit(entry)->retry_ms = rare->called_off_ms + STANDBY_END_MS;
    ph_fit_forget_refusals(entry);
}

void ph_move_pause_look(const struct ph_hub *hub, struct ph_entry *entry)
{
    if (ph_entry_rare(entry)->failed_at > urgency_of(hub))
        ph_entry_edit(entry)->failed_at = (uint8_t)urgency_of(hub);
}

bool ph_move_pause_holds(struct ph_hub *hub, struct ph_entry *entry, const struct ph_member *target)
{
    begin_anew_if_urgent(hub, entry);
    begin_anew_if_asked(entry);
    ph_consent_limit_pause(hub, entry);
    if (ph_entry_rare(entry)->retry_ms && ends_early(hub, entry, target))
        ph_entry_edit(entry)->retry_ms = 0;
    if (!ph_member_is_linked(target) && ph_entry_rare(entry)->retry_ms <= hub->now_ms)
        ph_entry_edit(entry)->retry_ms = hub->now_ms + PH_MOVE_RETRY_MS;
    if (hub->now_ms >= ph_entry_rare(entry)->retry_ms)
        return false;
    ph_due_touch_at(hub, entry, ph_entry_rare(entry)->retry_ms);
    return true;
}
