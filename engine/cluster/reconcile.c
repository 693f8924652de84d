/*
 * Compares what is wanted of each child with what runs, and turns every difference into a command.
 * An entry is reconciled when it has changed, and all of them after a change of the view or the
 * owners.
 *
 * `reconcile` first brings the entry's data up to date, and then takes the first case that applies:
 *
 *   it runs where and as it should   nothing
 *   this node is fenced              end the child: nothing may run here
 *   the child is a loser             continue its merge, which keeps the state safe
 *   this node ends without handover  stop the child
 *   the child is not wanted          end its move, or stop it
 *   wanted, a move is in progress    check whether the move is complete
 *   wanted, the child is here        reconcile_local: merge, replace, or move it
 *   wanted, no node runs it          take_over, if this node is the one to start it
 *
 * A command only begins something. Its outcome changes the entry, which is then reconciled again.
 */
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/extras.h"
#include "engine/cluster/consent.h"
#include "engine/cluster/directory_ahead.h"
#include "engine/cluster/fit.h"
#include "engine/cluster/guide.h"
#include "engine/cluster/intents.h"
#include "engine/cluster/journal.h"
#include "engine/cluster/labels.h"
#include "engine/cluster/move_pause.h"
#include "engine/cluster/move_time.h"
#include "engine/cluster/replicas.h"
#include "engine/cluster/requests.h"
#include "engine/cluster/rivals.h"
#include "engine/cluster/routine.h"
#include "engine/cluster/spread.h"
#include "engine/spec/spec.h"

enum { SLICE = PH_RECONCILE_SLICE };

/* ---- Entries to look at ---------------------------------------------------------------------- */

bool ph_cluster_reconcile_has_work(const struct ph_hub *hub)
{
    return hub->cluster->dirty.count || hub->cluster->scanning;
}

/* Removes placements of former generations and snapshots: they are void, and nobody updates
 * them. */
static void drop_void(struct ph_hub *hub, struct ph_entry *entry)
{
    struct ph_placement *next;
    for (struct ph_placement *at = ph_entry_first_rcu(entry); at; at = next) {
        next = ph_placement_next_rcu(at);
        if (!ph_directory_is_void(hub->directory, at))
            continue;
        ph_retention_drop_if_restarted(hub, entry);
        ph_directory_place(hub->directory, entry, at->member, NULL, NULL);
    }
}

/* ---- Commands ------------------------------------------------------------------------------ */

/* Starts a child that no member of the view runs and that this node has to start. */
static void take_over(struct ph_hub *hub, struct ph_entry *entry)
{
    if (ph_journal_holds(hub, entry) || ph_cluster_is_too_early(hub, entry) ||
        ph_outdated_holds(hub, entry))
        return;
    if (ph_replicas_block(hub, entry) && !ph_replicas_give_way(hub, entry))
        return;
    if (ph_entry_has_replicas(entry) && ph_stream_is_awaited(hub, entry))
        return;
    if (hub->stopping || hub->snapshot.children >= PH_CHILDREN_MAX)
        return;
    struct ph_text state = PH_TEXT_INIT;
    struct ph_launch launch = {.state = &state, .cause = ph_origin_record(hub, entry)};
    hub->cluster->takeovers += entry->ran || launch.cause; /* a job may have been seen only idle */
    if (!ph_stream_is_warm(entry) && ph_retention_take(hub, entry, &state, &launch.claim))
        ph_hub_record(hub, "child_restored", entry->id, 0,
                      "with what it had when it left this node, %zu bytes", state.length);
    ph_cluster_launch(hub, entry, &launch);
    ph_text_fini(&state);
}

/* A starter that hears of the child's end before it has the stop of a third node would take it
 * over. */
static void warn_starter(struct ph_hub *hub, const struct ph_entry *entry,
                         const struct ph_member *author)
{
    if (hub->cluster->in_view < 3 || !author || author->info.self)
        return;
    uint16_t starter = ph_cluster_starter(hub->cluster, entry);
    if (starter && starter != PH_NO_MEMBER && starter != author->slot &&
        ph_member_is_linked(hub->cluster->members[starter]))
        ph_intents_tell_surely(hub, hub->cluster->members[starter], entry);
}

static void stop_unwanted(struct ph_hub *hub, struct ph_entry *entry)
{
    const struct ph_member *author =
        ph_member_by_hash(hub->cluster, ph_entry_version(entry).author);
    struct ph_super_call call = {
        .event = PH_SUPER_STOP,
        .member = author ? author->slot : 0,
        .token = entry->clock,
    };
    if (ph_super_ends(ph_entry_child(entry)))
        return;
    warn_starter(hub, entry, author);
    ph_super_handle(hub, ph_entry_child(entry), &call);
}

/* Has a child that is starting still time to come up? An instance may begin with a state, which a
 * process can save only when it runs. It has the time of move_time.h, until `latest_ms` at most,
 * and the next look is planned for then. Alter hooks are waited for: their end causes the next
 * look. */
static bool may_come_up(struct ph_hub *hub, const struct ph_child *child, uint64_t latest_ms)
{
    uint64_t launched_ms = ph_super_launched_ms(child);
    if (launched_ms == PH_NEVER)
        return true;
    uint64_t until_ms = launched_ms + ph_move_time_to_start_ms(hub, ph_child_entry(child));
    until_ms = until_ms < latest_ms ? until_ms : latest_ms;
    if (hub->now_ms < until_ms)
        ph_due_touch_at(hub, ph_child_entry(child), until_ms);
    return hub->now_ms < until_ms;
}

/* May the child have a state to merge? Without an instance it has what the next one would begin
 * with; one that is starting has what it was given, or has stored. */
static bool has_state(const struct ph_entry *entry)
{
    const struct ph_child *child = ph_entry_child(entry);
    if (ph_super_is_idle(child))
        return ph_super_keeps_state(child) || ph_child_kind(child)->keeps_state;
    if (ph_super_is_starting(child))
        return entry->has_state || ph_child_spec_rcu(child)->fdstore;
    return ph_child_state(child) == PH_STATE_RUNNING;
}

/* May the winner have ended long ago? A member that has just joined may still be sending its log,
 * whose last rows say so. Its answer to the new view says how far that log goes. */
static bool may_be_outdated(struct ph_hub *hub, const struct ph_placement *winner)
{
    const struct ph_member *member = hub->cluster->members[winner->member];
    if (member->answered && ph_member_has_basis(member))
        return false;
    ph_due_scan_at(hub->cluster, hub->now_ms + hub->cluster->heartbeat_ms);
    return true;
}

/* A child that may not start here waits to see whether the winner runs. Its row may be that of a
 * start which has just failed, and has sent the child back. */
static bool may_have_sent_it_back(const struct ph_entry *entry, const struct ph_placement *winner)
{
    const struct ph_child *child = ph_entry_child(entry);
    enum ph_state state = ph_placement_state(winner);
    return ph_super_is_idle(child) && (ph_super_is_barred(child) || ph_fit_refusal(entry)) &&
           (state == PH_STATE_STARTING || state == PH_STATE_STOPPING);
}

/* Ends the child here, which is a loser. */
static void begin_merge(struct ph_hub *hub, struct ph_entry *entry,
                        const struct ph_placement *other)
{
    struct ph_child *child = ph_entry_child(entry);
    struct ph_super_call call = {.event = PH_SUPER_STOP};
    bool merges = has_state(entry);
    /* A try that has nothing to save is stopped at once, so that it does not run a job again. */
    bool starts = ph_super_is_starting(child) && (merges || !ph_super_is_tried(child));
    if (ph_super_ends(child) || (starts && may_come_up(hub, child, PH_NEVER)) ||
        may_have_sent_it_back(entry, other) || ph_merge_is_winner(entry) ||
        may_be_outdated(hub, other) || (merges && !ph_merge_has_room(hub, entry)))
        return;
    hub->cluster->duplicates++;
    ph_hub_record(hub, "child_duplicate", entry->id, 0, "it runs on %s, too, and stays there",
                  hub->cluster->members[other->member]->info.name);
    if (merges)
        ph_merge_begin(hub, entry);
    else
        ph_super_handle(hub, child, &call);
}

/* A configuration that changes only how a child is kept restarts nothing. */
static bool update_spec(struct ph_hub *hub, struct ph_entry *entry)
{
    struct ph_spec *wanted = ph_entry_spec_rcu(entry);
    const struct ph_spec *has = ph_spec_asked(ph_child_spec_rcu(ph_entry_child(entry)));
    if (ph_cluster_is_to_be_replaced(entry))
        return false;
    /* It may have to move afterwards. */
    bool moves = entry->misplaced || ph_rules_exist(has) || ph_rules_exist(wanted);
    if (!wanted->every)
        ph_marks_forget(hub, entry, has);
    ph_super_update(hub, ph_entry_child(entry), ph_spec_get(wanted));
    if (moves)
        ph_cluster_touch(hub, entry);
    return true;
}

static void replace_spec(struct ph_hub *hub, struct ph_entry *entry)
{
    if (update_spec(hub, entry))
        return;
    if (ph_child_state(ph_entry_child(entry)) == PH_STATE_STOPPING &&
        ph_super_has_next_spec(ph_entry_child(entry), ph_entry_spec_rcu(entry)))
        return; /* a start waits for that replacement, so it goes on if the nodes change */
    if (ph_cluster_begins_anew(hub, entry)) {
        ph_entry_never_ran(entry); /* when the old child is gone, the new one begins as usual */
        if (!ph_super_ends(ph_entry_child(entry)))
            ph_super_handle(hub, ph_entry_child(entry),
                            &(struct ph_super_call){.event = PH_SUPER_STOP});
        return;
    }
    const struct ph_member *author =
        ph_member_by_hash(hub->cluster, ph_entry_version(entry).author);
    struct ph_super_call call = {
        .event = PH_SUPER_START,
        .spec = ph_spec_get(ph_entry_spec_rcu(entry)),
        .member = author ? author->slot : 0,
        .token = entry->clock,
    };
    if (!ph_super_has_next_spec(ph_entry_child(entry), ph_entry_spec_rcu(entry)) &&
        ph_child_state(ph_entry_child(entry)) != PH_STATE_STOPPING)
        ph_super_handle(hub, ph_entry_child(entry), &call);
    else
        ph_spec_put(call.spec);
    /* A job between its runs takes the spec without a change of its state, and may have to move. */
    if (entry->has_child && entry->misplaced && !ph_cluster_has_other_spec(entry))
        ph_cluster_touch(hub, entry);
}

/* This node ends, and hands nothing over any more. A child that comes back from a move is stopped,
 * too. Where the order matters, a job stops the others first. */
static void stop_abandoned(struct ph_hub *hub, struct ph_entry *entry)
{
    struct ph_super_call call = {.event = PH_SUPER_STOP};
    if (!hub->jobs.in_order && entry->has_child && !ph_entry_move(entry) &&
        !ph_super_ends(ph_entry_child(entry)))
        ph_super_handle(hub, ph_entry_child(entry), &call);
}

static bool is_ruled_out(const struct ph_hub *hub, const struct ph_entry *entry)
{
    return ph_members_rcu(hub)->has_traits &&
           !ph_member_may_run(&hub->cluster->members[0]->info, ph_entry_spec_rcu(entry), NULL);
}

/* Does the child have to go, and not only for a better balance? */
static bool is_sent_away(const struct ph_hub *hub, const struct ph_entry *entry, uint16_t owner)
{
    const struct ph_member *self = hub->cluster->members[0];
    return self->leaving || self->info.draining ||
           ph_pin_is_to(ph_entry_pin(entry), hub->cluster->members[owner]->info.name_hash) ||
           is_ruled_out(hub, entry);
}

/* Has a child that is starting had its time to come up? If not, the next look is planned. The
 * deadline of a drain ends that time, unless the instance may be loading a state. */
static bool has_had_its_time(struct ph_hub *hub, const struct ph_entry *entry)
{
    const struct ph_cluster *cluster = hub->cluster;
    const struct ph_child *child = ph_entry_child(entry);
    uint64_t latest_ms = PH_NEVER;
    if (cluster->leaving)
        latest_ms = ph_deadline(atomic_load_explicit(&child->since_ms, memory_order_relaxed),
                                hub->options.shutdown_timeout_ms / 2);
    if (cluster->members[0]->info.overdue && !entry->has_state)
        latest_ms = 0;
    return !may_come_up(hub, child, latest_ms);
}

/* Can the child be moved now? One that is starting or stopping is looked at again when its state
 * changes; but a start may never end. One that has failed for good moves only if this node cannot
 * or may not run it, or if it has a state that no instance has loaded yet: another node would
 * probably repeat the failure. */
static bool may_move(struct ph_hub *hub, const struct ph_entry *entry, uint16_t owner)
{
    enum ph_state state = ph_child_state(ph_entry_child(entry));
    if (state == PH_STATE_STARTING)
        return is_sent_away(hub, entry, owner) && has_had_its_time(hub, entry);
    return state == PH_STATE_RUNNING || state == PH_STATE_BACKOFF ||
           (state == PH_STATE_FAILED && !ph_super_is_tried(ph_entry_child(entry)) &&
            (ph_fit_refusal(entry) || is_ruled_out(hub, entry) ||
             ph_super_keeps_state(ph_entry_child(entry))));
}

/* A keeper may have refused only because this node could stay, so it is asked again at the end. */
static bool was_not_kept(const struct ph_hub *hub, const struct ph_entry *entry)
{
    return entry->left_not && !(hub->stopping && entry->may_stay);
}

static void leave_to_owner(struct ph_hub *hub, struct ph_child *child)
{
    if (ph_super_stores_state(child))
        ph_hub_record_text(hub, "state_lost", child->id, child->cause,
                           "it does not run, and starts elsewhere without its stored state");
    ph_mail_pass_on(hub, ph_child_entry(child));
    ph_super_handle(hub, child, &(struct ph_super_call){.event = PH_SUPER_FENCE});
}

/* Removes a child that has nothing to be moved, so that its owner starts it: one that has failed
 * for good if this node is being emptied, and one that waits for others. If this node would start
 * it again, since the owner is not the starter, it stays here until it runs. Returns false if the
 * child is to be moved. */
static bool leaves_nothing(struct ph_hub *hub, struct ph_entry *entry, uint16_t owner)
{
    const struct ph_member *self = hub->cluster->members[0];
    bool given_up = ph_child_state(ph_entry_child(entry)) == PH_STATE_FAILED;
    bool leaves = given_up && (self->leaving || self->info.draining);
    if (ph_super_waits(ph_entry_child(entry)) && ph_cluster_starter(hub->cluster, entry) == 0)
        return true;
    if ((leaves || ph_super_waits(ph_entry_child(entry))) &&
        !ph_super_keeps_state(ph_entry_child(entry)))
        leave_to_owner(hub, ph_entry_child(entry));
    else if (!was_not_kept(hub, entry) || !ph_move_is_last(hub, entry, owner))
        return false;
    else if (hub->stopping) /* no node keeps it: it ends with this node, or holds a `leave` up */
        stop_abandoned(hub, entry);
    return true;
}

/* No other node can run the child, so it is tried here once more. If that fails, the supervisor
 * reports the failure. One that waits for others is tried when they run: now it would only wait
 * again, which causes the next look. */
static void try_here(struct ph_hub *hub, struct ph_entry *entry)
{
    struct ph_super_call call = {.event = PH_SUPER_DEADLINE};
    if (!ph_super_waits(ph_entry_child(entry)))
        ph_super_handle(hub, ph_entry_child(entry), &call);
}

static bool waits_for_replica(const struct ph_hub *hub, struct ph_entry *entry, uint16_t owner)
{
    return ph_replicas_matter(hub, entry) &&
           (ph_replicas_await(hub, entry, owner) ||
            (!is_sent_away(hub, entry, owner) && ph_replicas_await_recovery(hub, entry, owner)));
}

/* The end of the move does not prove that the child has run with the spec of a start that waits. */
static void move(struct ph_hub *hub, struct ph_entry *entry, uint16_t owner)
{
    const struct ph_child *child = ph_entry_child(entry);
    if (ph_child_state(child) == PH_STATE_STARTING || ph_super_is_barred(child))
        ph_cluster_detach_starts(hub, entry);
    ph_move_begin(hub, entry, owner);
}

/* The order matters: a loser must not be moved or restarted with a new spec, because the winner
 * needs its state; and a new spec applies before a move, so that the target gets the right
 * child. */
static void reconcile_local(struct ph_hub *hub, struct ph_entry *entry, uint16_t owner,
                            const struct ph_placement *other)
{
    const struct ph_placement *winner = other ? ph_rivals_yields_to(hub, entry) : NULL;
    bool guided = ph_hub_guides(hub, ph_entry_spec_rcu(entry));
    bool barred = ph_super_is_barred(ph_entry_child(entry));
    if (guided && owner == PH_NO_MEMBER)
        owner = ph_guide_keeper(hub, entry);
    bool elsewhere = owner != 0 && owner != PH_NO_MEMBER, stranded = ph_fit_is_stranded(entry);
    if (winner)
        begin_merge(hub, entry, winner);
    else if (ph_cluster_has_other_spec(entry))
        replace_spec(hub, entry);
    else if (guided && ph_spread_is_due(hub, entry))
        return; /* the assignment causes the next look */
    else if (!elsewhere && (barred ? ph_guide_has_news(hub, entry) : stranded))
        try_here(hub, entry);
    else if (elsewhere && (!other || stranded) && /* two instances: one ends first */
             !leaves_nothing(hub, entry, owner) && may_move(hub, entry, owner) &&
             !waits_for_replica(hub, entry, owner))
        move(hub, entry, owner);
}

/* Cancels a move whose child still runs here, when the child has to stop, to yield or to go
 * elsewhere. Waiting for the target or its link could take long. */
static void call_off_early(struct ph_hub *hub, struct ph_entry *entry)
{
    struct ph_transfer *move = ph_entry_move(entry);
    if (!ph_entry_spec_rcu(entry))
        ph_move_cancel(hub, move, "stopped meanwhile");
    else if (ph_rivals_yields_to(hub, entry))
        ph_move_cancel(hub, move, "it runs elsewhere, too, and stays there");
    else if ((move->ready || move->copy) && !ph_move_is_lost(hub, move) &&
             ph_move_is_misdirected(hub, move))
        ph_move_cancel(hub, move, "it no longer belongs there");
}

/* The source of a child that is still starting here has taken this node for lost, and resumed the
 * child with the same state. It will not cancel the move any more. */
static bool has_resumed(const struct ph_entry *entry, const struct ph_placement *other)
{
    const struct ph_transfer *move = ph_entry_move(entry);
    return move && move->incoming && move->phase == PH_MOVE_STARTING &&
           other->member == move->member && ph_placement_state(other) == PH_STATE_RUNNING &&
           ph_placement_epoch(other) > move->epoch && other->born &&
           other->born == ph_rivals_claim(entry).born;
}

/* Another instance has won, and the one that is arriving here has had its time to come up. Its
 * source may be lost, or have taken this node for lost, and then does not cancel the move. */
static bool is_overtaken(struct ph_hub *hub, const struct ph_entry *entry)
{
    const struct ph_transfer *move = ph_entry_move(entry);
    const struct ph_child *child = ph_entry_child(entry);
    if (!move || !move->incoming || move->phase != PH_MOVE_STARTING || !child ||
        ph_child_state(child) != PH_STATE_STARTING)
        return false;
    const struct ph_placement *winner = ph_rivals_yields_to(hub, entry);
    if (!winner || ph_placement_state(winner) != PH_STATE_RUNNING)
        return false;
    uint64_t until_ms = move->taken_ms + hub->options.migrate_timeout_ms;
    if (hub->now_ms < until_ms)
        ph_due_touch_at(hub, entry, until_ms);
    return hub->now_ms >= until_ms;
}

/* A loser that is saved stays, like a child whose state is on its way, for as long as it is wanted.
 */
static void stop_fenced(struct ph_hub *hub, struct ph_entry *entry)
{
    struct ph_super_call call = {.event = PH_SUPER_FENCE};
    ph_merge_fence(hub, entry);
    if (entry->has_child)
        ph_super_handle(hub, ph_entry_child(entry), &call);
}

static void review_pauses(struct ph_hub *hub, struct ph_entry *entry)
{
    /* On a node that leaves, a child without an owner is not misplaced, but has to go. */
    if (!entry->misplaced && !hub->cluster->leaving)
        ph_consent_forget(entry);
    if (ph_entry_rare(entry)->deferred_ms)
        ph_consent_look(hub, entry);
    ph_move_pause_look(hub, entry);
}

/* Starts, stops, moves or merges the child, as far as that is this node's part. */
static void correct(struct ph_hub *hub, struct ph_entry *entry)
{
    struct ph_cluster *cluster = hub->cluster;
    ph_merge_check(hub, entry);
    const struct ph_rare *rare = ph_entry_rare(entry);
    if (rare->deferred_ms || rare->failed_at)
        review_pauses(hub, entry);
    const struct ph_placement *other = ph_cluster_live_placement(cluster, entry, 0);
    if (other) {
        ph_rivals_note(entry, other);
        ph_rivals_outlive(hub, entry);
    }
    if (other && (has_resumed(entry, other) || is_overtaken(hub, entry)))
        ph_move_stand_down(hub, ph_entry_move(entry));
    if (ph_entry_move(entry) && ph_move_is_early(ph_entry_move(entry)))
        call_off_early(hub, entry);
    if (ph_entry_move(entry) && ph_entry_move(entry)->incoming)
        ph_move_look_incoming(hub, ph_entry_move(entry));
    if (hub->fenced) {
        stop_fenced(hub, entry);
    } else if (ph_merge_is_loser(entry)) {
        ph_merge_look(hub, entry);
    } else if (cluster->abandoned && !ph_entry_move(entry)) {
        stop_abandoned(hub, entry);
    } else if (!ph_entry_spec_rcu(entry)) {
        if (ph_entry_move(entry) && ph_entry_move(entry)->phase != PH_MOVE_SAVING)
            ph_move_look(hub, entry);
        else if (entry->has_child)
            stop_unwanted(hub, entry);
    } else if (!ph_entry_move(entry)) {
        if (entry->has_child)
            reconcile_local(hub, entry, ph_cluster_owner(cluster, entry), other);
        else if (!other && ph_cluster_starter(cluster, entry) == 0)
            take_over(hub, entry);
    } else if (ph_move_is_overdue(entry) && ph_cluster_is_to_be_replaced(entry)) {
        replace_spec(hub, entry);
    } else {
        ph_move_look(hub, entry);
    }
    if (!ph_entry_spec_rcu(entry)) {
        ph_mail_drop(hub, entry, PH_ENOTFOUND, "no such child");
        ph_move_forget_pause(entry);
    }
    if (ph_entry_rare(entry)->mail)
        ph_mail_look(hub, entry);
}

/* After the recount: does the child run once, where and as it should, so that nothing is to do?
 * Most looks end so. */
static bool is_at_rest(const struct ph_hub *hub, const struct ph_entry *entry)
{
    if (entry->misplaced || entry->shown != PH_STATE_RUNNING || hub->fenced ||
        hub->cluster->leaving || ph_entry_move(entry) || ph_entry_has_rare(entry))
        return false;
    return !entry->has_child || !ph_cluster_has_other_spec(entry);
}

/* See the head of this file. The order of the first calls matters: void placements are dropped
 * before anything reads the others, and this node's own placement is updated before it is counted
 * and before waiting requests are settled by it. */
void ph_cluster_reconcile_fully(struct ph_hub *hub, struct ph_entry *entry)
{
    struct ph_cluster *cluster = hub->cluster;
    if (cluster->forgetting) {
        ph_rivals_unplace(entry);
        ph_directory_forget(hub->directory, entry);
    }
    if (cluster->push.again)
        ph_cluster_push_again(hub, entry);
    if (cluster->mixed)
        ph_cluster_disown_unless_replacing(hub, entry);
    entry->left_not &= cluster->leaving;
    drop_void(hub, entry);
    if (ph_entry_has_rare(entry)) {
        ph_labels_review(hub, entry);
        ph_fit_review(hub, entry);
    }
    ph_cluster_note_own(hub, entry);
    if (ph_spread_is_used(hub, ph_entry_spec_rcu(entry)))
        ph_spread_review(hub, entry);
    bool may_have_replica =
        (hub->options.redundancy || !ph_entry_is_plain(entry)) && ph_replicas_review(hub, entry);
    ph_cluster_recount(hub, entry);
    if (may_have_replica)
        ph_replicas_follow(hub, entry);
    if (ph_entry_more(entry)->pending)
        ph_cluster_settle(hub, entry);
    if (ph_entry_more(entry)->came_epoch && !entry->misplaced)
        ph_move_source_is_gone(entry);
    if (!is_at_rest(hub, entry))
        correct(hub, entry);
    ph_directory_trim(hub->directory, entry);
}

static void adopt_orphan(struct ph_hub *hub, struct ph_entry *entry)
{
    ph_cluster_count(hub, entry, PH_STATE_UNKNOWN, true);
    if (ph_cluster_starter(hub->cluster, entry) == 0)
        take_over(hub, entry);
    ph_directory_trim(hub->directory, entry);
}

static void reconcile(struct ph_hub *hub, struct ph_entry *entry)
{
    if (ph_routine_is_orphan(hub, entry))
        adopt_orphan(hub, entry);
    else if (!ph_routine_reconcile(hub, entry))
        ph_cluster_reconcile_fully(hub, entry);
}

/* ---- Work in slices -------------------------------------------------------------------------- */

static void resume(const struct ph_entry *entry)
{
    struct ph_child *child = entry->has_child ? ph_entry_child(entry) : ph_entry_own_replica(entry);
    if (child)
        ph_child_kind(child)->resume(child);
}

/* The others go on without this node, and will run the child, too. */
static void yield(struct ph_hub *hub, struct ph_entry *entry)
{
    const struct ph_child *child = ph_entry_child(entry);
    const struct ph_spec *spec = ph_entry_spec_rcu(entry);
    if (child && spec && ph_child_state(child) == PH_STATE_RUNNING && !ph_entry_move(entry) &&
        !ph_entry_rare(entry)->merge && !ph_cluster_has_other_spec(entry) &&
        !ph_stream_is_replicated(hub, entry) &&
        (ph_child_kind(child)->can_prepare(spec) || spec->fdstore))
        ph_merge_begin(hub, entry);
}

static void finish_scan(struct ph_hub *hub)
{
    if (hub->cluster->killing)
        ph_due_at_end(hub->cluster, PH_DUE_REVIEW); /* the fence may end now */
    hub->cluster->scanning = hub->cluster->killing = hub->cluster->resuming = false;
    if (hub->cluster->forgetting) {
        ph_cluster_has_left(hub);
        return;
    }
    if (hub->cluster->push.again)
        ph_cluster_pushed_again(hub);
    ph_hub_record(hub, "reconciled", "", 0, "%llu children are not where they belong",
                  (unsigned long long)hub->cluster->misplaced);
    if (!ph_hooks_wanted(hub, PH_HOOK_POST_NODES_REDISTRIBUTION))
        return;
    struct ph_text fields = PH_TEXT_INIT;
    ph_text_printf(&fields, "\"nodes\":%u,\"misplaced\":%llu", hub->cluster->in_view,
                   (unsigned long long)hub->cluster->misplaced);
    ph_hooks_fire(hub, PH_HOOK_POST_NODES_REDISTRIBUTION, ph_text_str(&fields));
    ph_text_fini(&fields);
}

static void work_scan(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    struct ph_entry *entries[SLICE];
    unsigned slice = ph_hub_slice(hub, SLICE);
    unsigned count = ph_directory_walk(cluster->directory, &cluster->scan, entries, slice);
    for (unsigned i = 0; i < count; i++) {
        ph_entries_prefetch(entries, i, count);
        if (cluster->resuming)
            resume(entries[i]);
        if (cluster->yielding)
            yield(hub, entries[i]);
        reconcile(hub, entries[i]);
    }
    if (count < slice && cluster->scanning)
        finish_scan(hub);
}

/* An entry that a command queues again has its next turn in this step, if the slice has room. */
static void work_dirty(struct ph_hub *hub)
{
    struct ph_entry *entries[SLICE];
    for (unsigned i = 0, count = 0, slice = ph_hub_slice(hub, SLICE); i < slice; i++) {
        while (count < slice && hub->cluster->dirty.count)
            entries[count++] = ph_fifo_take(&hub->cluster->dirty);
        if (i == count)
            return;
        ph_entries_prefetch(entries, i, count);
        entries[i]->queued = false;
        reconcile(hub, entries[i]);
    }
}

/* Changed entries come first, unless children wait for the scan to kill or resume them. */
void ph_cluster_reconcile_work(struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    if (cluster->scanning && (!cluster->dirty.count || cluster->killing || cluster->resuming))
        work_scan(hub);
    else
        work_dirty(hub);
}

/* ---- The hub's status ------------------------------------------------------------------------ */

/* Do all members of the view report the same data as this node? Then the hub may be settled. */
static bool all_agree(const struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    uint64_t digest = ph_cluster_digest(cluster);
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        if (member->info.in_view && member->digest != digest)
            return false;
    }
    return true;
}

void ph_cluster_snapshot(const struct ph_hub *hub, struct ph_status *status)
{
    const struct ph_cluster *cluster = hub->cluster;
    bool busy = cluster->scanning || cluster->dirty.count || cluster->view_wanted ||
                cluster->journal.restoring || !cluster->met || cluster->mail.early ||
                ph_mail_has_work(&cluster->mail) || ph_spread_is_pending(cluster);
    bool moves_unknown =
        cluster->scanning || cluster->view_wanted || ph_spread_follows_nodes(cluster);
    status->children = ph_directory_wanted_count(cluster->directory);
    status->nodes = cluster->in_view;
    memcpy(status->by_state, cluster->by_state, sizeof status->by_state);
    status->migrating = cluster->misplaced + moves_unknown;
    status->partitioned = hub->fenced;
    status->paused = cluster->moves.order != PH_MOVES_RESUME;
    status->conflicts = cluster->merges.conflicts.count;
    status->settled = status->settled && !busy && status->migrating == 0 &&
                      status->by_state[PH_STATE_STARTING] == 0 && !cluster->push.entries.count &&
                      all_agree(hub);
}
