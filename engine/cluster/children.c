/* What the cluster half does when something happens to a local child. The supervisor calls these
 * functions through struct ph_child_watch, so that it need not know the cluster half. */
#include "engine/cluster/directory.h"
#include "engine/cluster/failed_jobs.h"
#include "engine/cluster/fit.h"
#include "engine/cluster/guide.h"
#include "engine/cluster/implied.h"
#include "engine/cluster/inside.h"
#include "engine/cluster/journal.h"
#include "engine/cluster/merge.h"
#include "engine/cluster/move.h"
#include "engine/cluster/move_time.h"
#include "engine/cluster/replicas.h"
#include "engine/cluster/requests.h"
#include "engine/cluster/rivals.h"
#include "engine/cluster/routine.h"

static void review_start(struct ph_hub *hub, struct ph_entry *entry)
{
    struct ph_member *asker = entry->implied ? ph_implied_review(hub, entry) : NULL;
    if (asker)
        ph_cluster_tell_started(asker, entry);
}

/* While an instance starts for the first time, or is saved for a move, the reconciler could only
 * wait for its report. So the entry is not queued: ph_cluster_launch publishes the first state, and
 * the second one is published here. When the first instance runs, child_up follows. */
static void child_changed(struct ph_hub *hub, struct ph_child *child)
{
    struct ph_entry *entry = ph_child_entry(child);
    enum ph_state state = ph_child_state(child);
    if (!entry)
        ph_replicas_child_changed(hub, child, false);
    if (!entry || (entry->launching && state == PH_STATE_STARTING) ||
        (!child->announced && state == PH_STATE_RUNNING))
        return;
    review_start(hub, entry);
    if (ph_entry_move(entry) && state == PH_STATE_MOVING) {
        ph_cluster_note_own(hub, entry);
        ph_cluster_recount(hub, entry);
    } else {
        ph_cluster_touch(hub, entry);
    }
}

static void child_settles(struct ph_hub *hub, struct ph_child *child)
{
    if (ph_child_entry(child))
        ph_cluster_note_own(hub, ph_child_entry(child));
}

static void child_up(struct ph_hub *hub, struct ph_child *child)
{
    struct ph_entry *entry = ph_child_entry(child);
    if (!entry)
        return;
    ph_entry_ran(entry);
    ph_fit_runs(hub, entry);
    ph_move_time_up(hub, entry);
    if (ph_entry_move(entry))
        ph_move_arrived(hub, entry, 0, "");
    ph_routine_touch(hub, entry);
}

static void child_waits(struct ph_hub *hub, struct ph_child *child)
{
    struct ph_entry *entry = ph_child_entry(child);
    if (!entry)
        return;
    if (ph_entry_move(entry))
        ph_move_arrived(hub, entry, 0, "");
    /* A start goes on with a child that only waits for its move. */
    if (!ph_super_is_barred(child) || ph_cluster_owner(hub->cluster, entry) == PH_NO_MEMBER)
        ph_cluster_end_waiting(hub, entry, PH_EVENT_START, 0, NULL);
}

static void child_homeless(struct ph_hub *hub, struct ph_child *child, const char *why)
{
    struct ph_entry *entry = ph_child_entry(child);
    if (!entry || !ph_entry_spec_rcu(entry))
        return;
    ph_cluster_end_waiting(hub, entry, PH_EVENT_START, PH_EFAILED, why);
    ph_cluster_tell_ended(hub, entry, PH_EFAILED, why);
}

static void child_crashed(struct ph_hub *hub, struct ph_child *child)
{
    ph_merge_crashed(hub, child);
    ph_stream_restore(hub, child);
}

/* The streamed state takes the place of the one that was not saved, as after a crash at rest. */
static bool moves_streamed(struct ph_hub *hub, const struct ph_child *child,
                           struct ph_transfer *move)
{
    return move && (!move->hot || hub->options.hot_handover) && !ph_super_begins_anew(child) &&
           ph_stream_copy(hub, move->entry, ph_lendable_own(&move->state));
}

/* An instance that has not worked has only the state that it began with. */
static void child_unsaved(struct ph_hub *hub, struct ph_child *child, bool killed)
{
    struct ph_entry *entry = ph_child_entry(child);
    struct ph_transfer *move = ph_entry_move(entry);
    struct ph_child_info info;
    ph_child_figures_rcu(child, &info);
    bool worked = !(move && move->unready) && (info.handled || !ph_child_kind(child)->counts_work);
    if (!moves_streamed(hub, child, move) && (worked || entry->has_state))
        ph_hub_record(hub, "state_lost", child->id, child->cause, "it %s before it had saved it",
                      killed ? "was killed" : "has ended");
    if (move)
        move->idle = true; /* so without a state a replica there begins with its own */
}

static bool child_saves_in_vain(const struct ph_child *child)
{
    return ph_move_is_overdue(ph_child_entry(child));
}

static const struct ph_spec *wanted(struct ph_hub *hub, const char *id, size_t length,
                                    enum ph_state *state)
{
    const struct ph_entry *entry = ph_directory_find_rcu(hub->directory, id, length);
    const struct ph_spec *spec = entry ? ph_entry_spec_rcu(entry) : NULL;
    if (spec)
        (void)ph_entry_shown_rcu(ph_members_rcu(hub), entry, state);
    return spec;
}

static bool child_has_waited(const struct ph_child *child)
{
    return ph_cluster_child_arrives(child) && !ph_entry_move(ph_child_entry(child))->waits;
}

/* A child that was only created comes by an ordinary move if a request on its source waits for it.
 */
static bool child_is_placed(const struct ph_child *child)
{
    if (!ph_cluster_child_arrives(child))
        return false;
    const struct ph_transfer *move = ph_entry_move(ph_child_entry(child));
    const struct ph_placement *at = ph_entry_first_rcu(ph_child_entry(child));
    while (at && at->member != move->member)
        at = ph_placement_next_rcu(at);
    bool began = at && atomic_load_explicit(&at->instance, memory_order_relaxed) > 0;
    return move->places || (!began && !move->bytes);
}

static bool may_run_elsewhere(struct ph_hub *hub, const struct ph_child *child)
{
    const struct ph_cluster *cluster = hub->cluster;
    if (!ph_child_entry(child) || ph_fit_never_ran(hub, child))
        return false;
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        if (!cluster->members[slot]->info.in_view && ph_member_may_want(cluster->members[slot]))
            return true;
    return false;
}

static bool orders(const struct ph_hub *hub)
{
    return hub->directory && ph_directory_has_order(hub->directory);
}

static void child_failed_start(struct ph_hub *hub, struct ph_child *child, int code,
                               const char *why)
{
    struct ph_entry *entry = ph_child_entry(child);
    if (!entry)
        return;
    if (ph_cluster_child_arrives(child)) {
        ph_fit_refuse(hub, entry, why); /* it continues elsewhere */
        ph_move_arrived(hub, entry, PH_EFAILED, why);
        return;
    }
    ph_cluster_end_waiting(hub, entry, PH_EVENT_START, code, why);
    if (!ph_entry_spec_rcu(entry) || hub->fenced)
        return;
    /* The request that waits for the start must get its answer before it sees the child as not
     * wanted any more. */
    ph_cluster_tell_ended(hub, entry, code, why);
    ph_marks_forget(hub, entry, ph_entry_spec_rcu(entry));
    ph_cluster_withdraw(hub, entry);
}

static void child_ended(struct ph_hub *hub, struct ph_child *child, const char *why)
{
    struct ph_entry *entry = ph_child_entry(child);
    if (!entry || !ph_entry_spec_rcu(entry) || hub->fenced)
        return;
    /* The child was replaced just before its end, and the new spec has yet to run. An edit that a
     * move has kept from it counts only if it makes the job run again. */
    if (ph_cluster_has_other_spec(entry) &&
        (ph_cluster_is_to_be_replaced(entry) || !ph_spec_runs_once(ph_entry_spec_rcu(entry))))
        return;
    ph_cluster_tell_ended(hub, entry, PH_EFAILED, why);
    ph_cluster_want_no_more(hub, entry);
}

/* The order matters: the move, the merge and the messages of the child still need the link between
 * it and its entry, which is cut afterwards. */
static bool child_gone(struct ph_hub *hub, struct ph_child *child)
{
    struct ph_entry *entry = ph_child_entry(child);
    if (!entry) {
        ph_replicas_child_changed(hub, child, true);
        return false;
    }
    ph_move_child_gone(hub, entry);
    ph_move_time_forget(entry);
    ph_merge_child_gone(hub, entry);
    bool kept = ph_parting_keep(hub, entry, child);
    child->entry = kept ? child->entry : 0; /* its last messages are fetched for that entry */
    entry->has_child = false;
    ph_rivals_forget(entry);
    review_start(hub, entry);
    ph_cluster_touch(hub, entry);
    return kept;
}

const struct ph_child_watch ph_cluster_watch = {
    .changed = child_changed,
    .settles = child_settles,
    .outcome = ph_cluster_outcome,
    .up = child_up,
    .awaits_replicas = ph_cluster_await_replicas,
    .waits = child_waits,
    .fitting = ph_guide_fitting,
    .homeless = child_homeless,
    .reloads = ph_rivals_reload,
    .remembers = ph_journal_past_changed,
    .mark = ph_marks_get,
    .marked = ph_marks_set,
    .mark_may_be_stale = ph_marks_may_be_stale,
    .wanted = wanted,
    .orders = orders,
    .note_end = ph_failed_jobs_note,
    .has_failed = ph_failed_jobs_has,
    .failed_start = child_failed_start,
    .crashed = child_crashed,
    .passes_state_on = ph_stream_pass_on,
    .ended = child_ended,
    .gone = child_gone,
    .ending = ph_move_ending,
    .saved = ph_move_saved,
    .copied = ph_move_copied,
    .not_saved = ph_move_not_saved,
    .deferred = ph_move_deferred,
    .crowded = ph_move_crowded,
    .saves_in_vain = child_saves_in_vain,
    .unsaved = child_unsaved,
    .arrives = ph_cluster_child_arrives,
    .has_waited = child_has_waited,
    .is_placed = child_is_placed,
    .stays = ph_move_stays,
    .never_ran = ph_fit_never_ran,
    .may_run_elsewhere = may_run_elsewhere,
    .hands_on = ph_fit_hands_on,
    .gives_up = ph_fit_gives_up,
};
