/* Looks at usual children. See routine.h. */
#include "engine/cluster/routine.h"

#include "engine/cluster/fit.h"
#include "engine/cluster/move.h"
#include "engine/cluster/requests.h"
#include "engine/cluster/rivals.h"
#include "engine/cluster/spread.h"
#include "engine/spec/spec.h"

/* A usual child is on this node, on one other node, or on both while it moves. */
struct whereabouts {
    const struct ph_placement *own, *other;
};

static bool is_calm(const struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    return !(hub->fenced | cluster->forgetting | cluster->push.again | cluster->mixed |
             cluster->abandoned);
}

static bool is_usual(const struct ph_hub *hub, const struct ph_entry *entry)
{
    const struct ph_spec *spec = ph_entry_spec_rcu(entry);
    return spec && spec->module && ph_entry_is_plain(entry) && !entry->left_not &&
           hub->options.redundancy == PH_REDUNDANCY_SINGLE && !ph_spread_may_seat(hub, spec) &&
           is_calm(hub);
}

/* False: there are more nodes, or a void placement. That of a lost node is left for its return, and
 * means nothing to a child that is only here. */
static bool find(const struct ph_hub *hub, const struct ph_entry *entry, struct whereabouts *found)
{
    *found = (struct whereabouts){NULL, NULL};
    for (struct ph_placement *at = ph_entry_first_rcu(entry); at; at = ph_placement_next_rcu(at)) {
        if (!at->member)
            found->own = at;
        else if (!found->other && !ph_directory_is_void(hub->directory, at))
            found->other = at;
        else
            return false;
    }
    if (found->other && !ph_cluster_in_view(hub->cluster, found->other->member)) {
        found->other = NULL;
        return found->own && entry->has_child && !ph_entry_move(entry);
    }
    return !found->other || ph_state_is_sound(ph_placement_state(found->other));
}

/* Brings this node's placement up to date. False: the child here is not as it should be. */
static bool note_own(struct ph_hub *hub, struct ph_entry *entry, struct whereabouts *found)
{
    const struct ph_child *child = ph_move_is_standby(entry) ? NULL : ph_entry_child(entry);
    if (!child) {
        if (found->own)
            ph_directory_place(hub->directory, entry, 0, NULL, NULL);
        found->own = NULL;
        return !entry->has_child || !ph_fit_hangs(entry); /* a standby instance */
    }
    enum ph_state state = ph_child_state(child);
    if (!found->own || !ph_cluster_restate_own(hub, entry, found->own))
        return false;
    const struct ph_transfer *move = ph_entry_move(entry);
    if (state == PH_STATE_MOVING)
        return move;
    if (!found->other)
        return true;
    uint64_t epoch = ph_placement_epoch(found->other);
    bool resumed = move && move->incoming && epoch > move->epoch; /* by its source */
    return !resumed && epoch < ph_placement_epoch(found->own);
}

static struct ph_survey survey_of(struct whereabouts found)
{
    bool leaves = found.own && found.other && ph_placement_state(found.own) == PH_STATE_MOVING;
    return (struct ph_survey){
        .live = found.own && !leaves ? found.own : found.other,
        .count = (found.own != NULL) + (found.other != NULL ? 1u : 0u),
    };
}

/* The end of a move changes the entry, which then need not be queued: a look follows anyway. */
static void end_move(struct ph_hub *hub, struct ph_entry *entry)
{
    bool queued = entry->queued; /* a scan may come before the queue */
    entry->queued = true;
    ph_move_look(hub, entry);
    entry->queued = queued;
}

/* A child that runs nowhere. True: another node starts it, and nothing here waits for that. */
static bool awaits_starter(struct ph_hub *hub, struct ph_entry *entry)
{
    const struct ph_more *more = ph_entry_more(entry);
    if (more->pending || more->move || more->came_epoch ||
        ph_cluster_starter(hub->cluster, entry) == 0)
        return false;
    ph_cluster_count(hub, entry, PH_STATE_STARTING, true);
    return true;
}

/* Returns the node to which the child has to move now, 0 if nothing is left to do, or PH_NO_MEMBER
 * if it is not usual. */
static __attribute__((flatten)) uint16_t look(struct ph_hub *hub, struct ph_entry *entry)
{
    struct whereabouts found;
    if (!find(hub, entry, &found) || !note_own(hub, entry, &found))
        return PH_NO_MEMBER;
    if (!found.own && !found.other)
        return awaits_starter(hub, entry) ? 0 : PH_NO_MEMBER;
    struct ph_survey survey = survey_of(found);
    enum ph_state state = ph_placement_state(survey.live);
    bool in_transit = survey.count > 1 || state == PH_STATE_MOVING;
    uint16_t owner = in_transit ? PH_NO_MEMBER : ph_cluster_owner(hub->cluster, entry);
    if (!in_transit && owner == PH_NO_MEMBER)
        return PH_NO_MEMBER; /* it may need a keeper (guide.h) */
    bool strays = owner != PH_NO_MEMBER && owner != survey.live->member;
    const struct ph_transfer *move = ph_entry_move(entry);
    if (move && (move->ready || move->copy) && owner != move->member)
        return PH_NO_MEMBER; /* it may have to be called off */
    ph_cluster_count(hub, entry, state, in_transit || strays);
    if (ph_entry_more(entry)->pending)
        ph_cluster_settle_by(hub, entry, survey);
    if (ph_entry_more(entry)->came_epoch && !entry->misplaced)
        ph_move_source_is_gone(entry);
    if (survey.count > 1)
        ph_rivals_note(entry, found.other);
    ph_directory_trim(hub->directory, entry);
    if (!strays || !found.own || ph_entry_move(entry))
        return 0;
    return state == PH_STATE_RUNNING ? owner : PH_NO_MEMBER;
}

/* Has a child that is not wanted left nothing on this node but its row, and a stop that waits? */
static bool is_gone_from_here(const struct ph_hub *hub, const struct ph_entry *entry)
{
    const struct ph_more *more = ph_entry_more(entry);
    const struct ph_pending *pending = more->pending;
    return !entry->has_child && !more->move && !more->came_epoch && ph_entry_is_plain(entry) &&
           !entry->left_not && (!pending || (pending->verb == PH_EVENT_STOP && !pending->next)) &&
           !ph_spread_may_seat(hub, NULL) && is_calm(hub);
}

/* The same as `look` for a child that is not wanted. */
static uint16_t look_at_stopped(struct ph_hub *hub, struct ph_entry *entry)
{
    if (!is_gone_from_here(hub, entry))
        return PH_NO_MEMBER;
    for (struct ph_placement *at = ph_entry_first_rcu(entry); at; at = ph_placement_next_rcu(at))
        if (ph_directory_is_void(hub->directory, at))
            return PH_NO_MEMBER;
    ph_cluster_note_own(hub, entry);
    ph_cluster_count(hub, entry, PH_STATES, false);
    if (ph_entry_more(entry)->pending)
        ph_cluster_settle(hub, entry);
    ph_directory_trim(hub->directory, entry);
    return 0;
}

static uint16_t end_move_and_look(struct ph_hub *hub, struct ph_entry *entry)
{
    if (!ph_entry_spec_rcu(entry))
        return look_at_stopped(hub, entry);
    if (!is_usual(hub, entry))
        return PH_NO_MEMBER;
    if (ph_entry_move(entry) && ph_entry_move(entry)->arrived)
        end_move(hub, entry);
    return look(hub, entry);
}

void ph_routine_touch(struct ph_hub *hub, struct ph_entry *entry)
{
    if (!entry->queued && end_move_and_look(hub, entry) != 0)
        ph_cluster_touch(hub, entry);
}

bool ph_routine_is_orphan(const struct ph_hub *hub, const struct ph_entry *entry)
{
    const struct ph_placement *at = entry->has_child ? NULL : ph_entry_first_rcu(entry);
    const struct ph_more *more = ph_entry_more(entry);
    return at && !ph_cluster_in_view(hub->cluster, at->member) && !ph_placement_next_rcu(at) &&
           !ph_directory_is_void(hub->directory, at) && !more->move && !more->pending &&
           is_usual(hub, entry);
}

bool ph_routine_reconcile(struct ph_hub *hub, struct ph_entry *entry)
{
    uint16_t target = end_move_and_look(hub, entry);
    if (target != 0 && target != PH_NO_MEMBER)
        ph_move_begin(hub, entry, target);
    return target != PH_NO_MEMBER;
}
