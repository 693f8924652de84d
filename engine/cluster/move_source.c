/*
 * The source of a move: from the decision to begin until the target has the child, or the child
 * continues here. The states and their order are in move.h; this is which function leaves each of
 * them:
 *
 *   preparing  ph_move_queue (the target is ready), ph_move_cancel
 *   saving     ph_move_saved, ph_move_copied (large state), ph_move_not_saved, ph_move_crowded
 *   copying    go_on_copying
 *   sent       move_answers.c, then ph_move_look; moves.c if the target is lost or has refused
 *
 * A cancel is safe until the state is sent, because the child still has everything. Afterwards the
 * target may run the child, so only its answer decides.
 */
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/extras.h"
#include "engine/cluster/consent.h"
#include "engine/cluster/directory_ahead.h"
#include "engine/cluster/ended_start.h"
#include "engine/cluster/fit.h"
#include "engine/cluster/move_batch.h"
#include "engine/cluster/move_copy.h"
#include "engine/cluster/move_pause.h"
#include "engine/cluster/move_request.h"
#include "engine/cluster/move_time.h"
#include "engine/cluster/rivals.h"
#include "engine/spec/spec.h"

enum {
    TRUSTED_MS = 250, /* a target that has confirmed a move counts as alive for so long */
    /* The first piece of a copy is small and each answer doubles the size, so that short copies
     * need no longer pause than necessary. The work for one piece stays below a millisecond. While
     * the link has no room for two, each answer halves it: other moves need room, too. */
    PIECE_FIRST = 4 * PH_BLOCK_BYTES,
    PIECE_LAST = PH_MOVE_PIECE_MAX / 2,
    SAVE_AWAITED_MS = 100, /* for a crowded move, before the next one is tried */
};

static uint64_t epoch_of(const struct ph_child *child)
{
    return atomic_load_explicit(&((struct ph_child *)(uintptr_t)child)->epoch,
                                memory_order_relaxed);
}

/* ---- To the target --------------------------------------------------------------------------- */

/* Tells the target to stop its standby instance. */
static void cancel_standby(struct ph_hub *hub, struct ph_transfer *move)
{
    if (move->hot && ph_member_is_linked(hub->cluster->members[move->member]))
        (void)ph_move_put(hub, move, PH_MOVE_CANCEL);
}

/* A target that has restarted counts as gone before the view says so: that change would end the
 * move, and resume the child here while its state is on its way. */
static bool is_target_gone(const struct ph_hub *hub, const struct ph_transfer *move)
{
    const struct ph_member *target = hub->cluster->members[move->member];
    return ph_move_is_lost(hub, move) || !ph_member_is_linked(target) || ph_member_is_back(target);
}

/* The answer to the state is late. The target is asked to cancel, and its reply to that says how
 * the move ended. The request is repeated until a reply comes or the target is lost, but not more
 * often than heartbeats: thousands of them would keep a busy target from answering. A confirmed
 * move whose row does not come ends with a reply after `dead-after`, see is_seen. */
static void cancel_late(struct ph_hub *hub, struct ph_hub_timer *timer)
{
    struct ph_transfer *move = ph_container_of(timer, struct ph_transfer, deadline);
    if (!ph_fit_lets_start(hub, move) && !ph_move_time_remains(hub, move))
        (void)ph_move_put(hub, move, PH_MOVE_CANCEL);
    uint64_t pause_ms = hub->options.migrate_timeout_ms, least_ms = hub->cluster->heartbeat_ms;
    if (move->confirmed && pause_ms > hub->cluster->dead_after_ms)
        pause_ms = hub->cluster->dead_after_ms;
    ph_move_arm(hub, move, pause_ms > least_ms ? pause_ms : least_ms, cancel_late);
}

static void prepare_late(struct ph_hub *hub, struct ph_hub_timer *timer)
{
    struct ph_transfer *move = ph_container_of(timer, struct ph_transfer, deadline);
    ph_move_time_prepared(move, false);
    ph_move_cancel(hub, move, "the target has not prepared it in time, or was cut off");
}

/* The child is not killed, because its state would be lost: it continues here once it is saved. */
static void save_late(struct ph_hub *hub, struct ph_hub_timer *timer)
{
    struct ph_transfer *move = ph_container_of(timer, struct ph_transfer, deadline);
    if (ph_hub_allows_for_stall(hub, timer, hub->options.hot_state_timeout_ms, &move->stalls))
        return;
    move->late = true;
    ph_turn_end(hub, move); /* the save may never end */
    ph_super_cancel_save(ph_entry_child(move->entry));
    (void)ph_move_put(hub, move, PH_MOVE_CANCEL);
    ph_hub_record(hub, "move_late", move->id, 0, "it was not saved within hot.state_timeout");
    ph_cluster_touch(hub, move->entry); /* a replacement may have waited for the save */
}

/* Sends an ASK, a PREPARE, or a TAKE with the hashes of its state, and sets its deadline. */
static void request(struct ph_hub *hub, struct ph_transfer *move, enum ph_move_verb verb,
                    struct ph_block_hashes *hashes)
{
    bool takes = verb == PH_MOVE_TAKE;
    uint64_t after_ms = takes ? hub->options.migrate_timeout_ms : hub->options.hot_child_timeout_ms;
    if (verb == PH_MOVE_PREPARE)
        after_ms = ph_move_time_to_prepare_ms(hub, move->entry, move->member);
    move->taken_ms = hub->now_ms;
    move->deadline.fire = takes ? cancel_late : prepare_late;
    ph_move_request(hub, move, verb, hashes, after_ms);
}

/* ---- From the decision to the saved state ---------------------------------------------------- */

/* Is this still the instance that the move began with? It may have been restarted while the target
 * prepared. A cold move also takes a child that waits for its next start, or is starting. */
static bool is_the_same(const struct ph_transfer *move)
{
    const struct ph_child *child = ph_entry_child(move->entry);
    return (ph_child_state(child) == PH_STATE_RUNNING ||
            (!move->hot && (ph_super_is_idle(child) || ph_super_is_coming_up(child)))) &&
           epoch_of(child) == move->epoch;
}

/* Before the child is paused. True: the move has ended. */
static bool cancel_if_pointless(struct ph_hub *hub, struct ph_transfer *move)
{
    bool misdirected = ph_move_is_misdirected(hub, move);
    if (!misdirected && is_the_same(move))
        return false;
    ph_move_cancel(hub, move,
                   misdirected ? "it no longer belongs there" : "it was restarted meanwhile");
    return true;
}

/* The size from which the state is copied while the child runs; 0: never. After a copy that size is
 * out of reach, so that the child is saved for good. `room` then receives the memory of the copy,
 * because fresh pages would take most of the pause. */
static uint64_t copies_from(const struct ph_hub *hub, struct ph_transfer *move,
                            struct ph_text *room)
{
    if (!move->hot || move->whole || !hub->options.hot_handover)
        return 0;
    if (!move->copy)
        return hub->options.hot_precopy;
    *room = move->copy->bytes;
    move->copy->bytes = PH_TEXT_INIT;
    return UINT64_MAX;
}

/* Pauses the child and saves it. A move with reserved bytes is not counted as a save of unknown
 * size, because its bytes would count twice. */
static void hold_still(struct ph_hub *hub, struct ph_transfer *move)
{
    struct ph_entry *entry = move->entry;
    struct ph_text room = PH_TEXT_INIT;
    struct ph_super_call call = {.event = PH_SUPER_MOVE, .hot = move->patient, .room = &room};
    call.copy_from = copies_from(hub, move, &room);
    call.forced = ph_consent_forces(hub, entry);
    ph_move_disarm(hub, move);
    move->phase = PH_MOVE_SAVING;
    move->ran_ms = ph_merge_ran_ms(hub, ph_entry_child(entry));
    move->waits = ph_super_would_wait(ph_entry_child(entry));
    move->counted = !move->reserved && ph_move_may_be_large(ph_entry_child(entry));
    hub->cluster->moves.saving += move->counted;
    ph_pacing_order(hub, move);
    ph_mail_look(hub, entry); /* closes the route: messages wait from now on */
    if (move->patient)
        ph_move_arm(hub, move, ph_move_time_to_save_ms(hub, entry), save_late);
    ph_super_handle(hub, ph_entry_child(entry), &call);
}

/* The same for a move that has waited since it began. */
static void hold_still_if_due(struct ph_hub *hub, struct ph_transfer *move)
{
    if (!cancel_if_pointless(hub, move))
        hold_still(hub, move);
}

/* A standby instance would replace the target's active replica, at each try of a move that the
 * child puts off. */
static bool would_disturb(const struct ph_entry *entry, uint16_t target)
{
    const struct ph_replica *replica = ph_entry_replica_rcu(entry, target);
    return replica && !replica->report.passive &&
           atomic_load_explicit(&ph_entry_rare(entry)->deferred_ms, memory_order_relaxed);
}

/* Without this check a child might be stopped for a target that cannot run it, or does not answer.
 * A mass move of modules needs it only until the first child has arrived. */
static bool has_to_ask(const struct ph_hub *hub, const struct ph_entry *entry,
                       const struct ph_member *target)
{
    if (target->protocol < PH_PROTOCOL_EXTRAS || !ph_fit_needs_look(hub, entry))
        return false;
    const struct ph_spec *spec = ph_entry_spec_rcu(entry);
    return !hub->kind_of(spec)->loads_once ||
           hub->now_ms >= target->move_confirmed_ms + TRUSTED_MS ||
           !ph_loaded_modules_have(&target->modules, target->info.generation, spec->module);
}

/* After a move. An alter hook of the target may have given the child another module. */
static void note_loaded_module(const struct ph_hub *hub, const struct ph_transfer *move)
{
    struct ph_member *target = hub->cluster->members[move->member];
    const struct ph_spec *spec = ph_entry_spec_rcu(move->entry);
    bool ran_as_wanted = spec && move->confirmed && !move->idle && !move->waits &&
                         !(target->flags & PH_HEARTBEAT_ALTERS) &&
                         ph_version_compare(move->version, ph_entry_version(move->entry)) == 0;
    if (ran_as_wanted && hub->kind_of(spec)->loads_once)
        ph_loaded_modules_add(&target->modules, move->sent_generation, spec->module);
}

/* A job that waits for the child itself could not be answered by the target. */
static bool is_only_created(const struct ph_child *child)
{
    return ph_super_is_barred(child) && !ph_super_keeps_state(child) && !ph_super_has_job(child) &&
           atomic_load_explicit(&child->instance, memory_order_relaxed) == 0;
}

void ph_move_begin(struct ph_hub *hub, struct ph_entry *entry, uint16_t target)
{
    struct ph_cluster *cluster = hub->cluster;
    bool last = ph_move_is_last(hub, entry, target);
    if (last && !ph_entry_rare(entry)->pauses_last) /* the target only keeps the child */
        ph_entry_edit(entry)->retry_ms = 0;
    if (!last && ph_entry_unfit_rcu(entry, target))
        return; /* it would refuse; the row that takes its report back causes the next look */
    if ((last && ph_leave_order_holds(hub, entry)) ||
        !ph_move_may_begin(hub, entry, cluster->members[target]))
        return;
    bool places = !last && is_only_created(ph_entry_child(entry));
    if (!places)
        ph_hooks_tell(hub, PH_HOOK_PRE_CHILDREN_REDISTRIBUTION, PH_HOOK_TEXT("id", entry->id),
                      PH_HOOK_TEXT("from", cluster->members[0]->info.name),
                      PH_HOOK_TEXT("to", cluster->members[target]->info.name),
                      PH_HOOK_TEXT("how", "move"));
    ph_move_time_begin(hub, entry);
    struct ph_transfer *move = ph_move_add(hub, entry, target, false, PH_MOVE_PREPARING);
    ph_move_enter_windows(hub, move);
    move->number = ph_cluster_number(cluster);
    move->epoch = epoch_of(ph_entry_child(entry));
    move->began_clock = hub->last_epoch;
    enum ph_state state = ph_child_state(ph_entry_child(entry));
    move->idle = state != PH_STATE_RUNNING;
    move->unready = state == PH_STATE_STARTING;
    move->left = last;
    move->places = places;
    move->spread_anew = ph_entry_spread_to(entry) && ph_move_follows_change(hub, entry);
    move->patient = !last && ph_move_is_hot(hub, entry, target) && !would_disturb(entry, target);
    move->hot = move->patient && ph_move_time_allows_standby(hub, entry);
    if (last || (!move->hot && !has_to_ask(hub, entry, cluster->members[target]))) {
        hold_still(hub, move);
        return;
    }
    if (move->hot) {
        move->whole = entry->copies_not;
        entry->copies_not = false;
    }
    move->asked = !move->hot;
    request(hub, move, move->hot ? PH_MOVE_PREPARE : PH_MOVE_ASK, NULL);
}

void ph_move_queue(struct ph_hub *hub, struct ph_transfer *move)
{
    ph_move_disarm(hub, move);
    ph_move_time_prepared(move, true);
    if (cancel_if_pointless(hub, move))
        return;
    move->ready = ph_move_may_be_large(ph_entry_child(move->entry));
    if (move->ready)
        cds_list_add_tail(&move->queued, &hub->cluster->moves.ready);
    else
        hold_still(hub, move);
}

/* A line of copies may take many minutes, so `migrations pause` ends it. */
static bool cancel_if_paused(struct ph_hub *hub, struct ph_transfer *move)
{
    const struct ph_cluster *cluster = hub->cluster;
    if (!move->turn.bytes || cluster->moves.order == PH_MOVES_RESUME ||
        ph_move_is_urgent(hub, move->entry, cluster->members[move->member]))
        return false;
    ph_move_cancel(hub, move, "moves were paused before its turn");
    return true;
}

void ph_moves_work_ready(struct ph_hub *hub)
{
    struct ph_transfer *move;
    unsigned left = ph_hub_slice(hub, PH_RECONCILE_SLICE);
    while (left-- && (move = ph_moves_next_ready(hub))) {
        ph_entries_prefetch_ready(&hub->cluster->moves.ready);
        if (cancel_if_paused(hub, move) || ph_pacing_parks(hub, move))
            continue;
        if (move->crowded)
            hub->cluster->moves.retry_save_ms = hub->now_ms + SAVE_AWAITED_MS;
        cds_list_del_init(&move->queued);
        move->ready = false;
        hold_still_if_due(hub, move);
    }
}

/* After a confirmation: has the directory caught up with the move? It has with a row of the target
 * that is newer than the move. Any other row may be that of a start which has failed, and counts
 * only when none will come from the target. A child that arrived and ended at once may show
 * nothing: after `dead-after` and the target's complete log that is assumed. */
static bool is_seen(const struct ph_hub *hub, const struct ph_transfer *move)
{
    const struct ph_cluster *cluster = hub->cluster;
    const struct ph_member *member = cluster->members[move->member];
    bool came_and_went = hub->now_ms >= move->confirmed_ms + cluster->dead_after_ms &&
                         ph_member_has_log_until(member, move->confirmed_ms);
    bool elsewhere =
        ph_move_is_lost(hub, move) && (move->entry->seen_epoch > move->began_clock ||
                                       ph_cluster_live_placement(cluster, move->entry, 0));
    return came_and_went || move->seen || elsewhere;
}

/* Without a confirmation (hot.confirm=false) only a running instance on the target proves the move,
 * and only in the session in which the state was sent. Otherwise the state may be lost, and the
 * instance may have been started without it. */
static bool is_seen_unconfirmed(const struct ph_hub *hub, const struct ph_transfer *move)
{
    const struct ph_cluster *cluster = hub->cluster;
    const struct ph_placement *at = ph_cluster_live_placement(cluster, move->entry, 0);
    struct ph_placed placed;
    if (!at || at->member != move->member ||
        move->sent_session != ph_member_session(cluster->members[move->member]))
        return false;
    ph_placement_read_rcu(at, &placed);
    return placed.epoch > move->began_clock;
}

/* Tells the other nodes where the child went, with the end of its placement here. They wait for
 * that of the target then, before one of them starts the child. The epoch named is the last one
 * before the target's: a node may have seen a younger rival that has ended, and would take the
 * epoch of the instance here for old news. */
static void log_target(struct ph_hub *hub, const struct ph_transfer *move)
{
    const struct ph_member *target = hub->cluster->members[move->member];
    if (ph_move_is_lost(hub, move))
        return;
    const struct ph_placement *there =
        ph_directory_placement(hub->directory, move->entry, move->member);
    uint64_t epoch = there ? ph_placement_epoch(there) : 0;
    ph_directory_log_moved(move->entry, epoch > move->began_clock ? epoch - 1 : move->began_clock,
                           target->info.name_hash, target->info.generation);
}

/* This does without printf, which would cost a noticeable part of each move. */
static void record_departure(struct ph_hub *hub, const struct ph_entry *entry,
                             const struct ph_member *member)
{
    char to[sizeof "to " + PH_NAME_MAX] = "to ";
    memcpy(to + strlen("to "), member->info.name, PH_NAME_MAX);
    hub->cluster->moves.moved_out++;
    ph_hub_record_key(hub, "child_left", entry->id, 0, to);
    ph_hooks_tell(hub, PH_HOOK_CHILDREN_MIGRATED, PH_HOOK_TEXT("id", entry->id),
                  PH_HOOK_TEXT("to", member->info.name));
}

/* Ends a successful move, but only when the child's new placement is known here. Between the
 * target's answer and that update no node would seem to have the child, and it would be started
 * again. */
void ph_move_look(struct ph_hub *hub, struct ph_entry *entry)
{
    struct ph_cluster *cluster = hub->cluster;
    struct ph_transfer *move = ph_entry_move(entry);
    struct ph_super_call call = {
        .event = PH_SUPER_MOVED, .kept = move->left, .placed = move->places};
    const struct ph_member *member = cluster->members[move->member];
    if (!move->arrived || !(move->confirmed ? is_seen(hub, move) : is_seen_unconfirmed(hub, move)))
        return;
    log_target(hub, move);
    if (move->sent_session == ph_member_session(member))
        ph_mail_forget_unread(hub, &move->unread);
    else /* a lost session brings no replies to calls */
        ph_mail_lose_unread(hub, &move->unread);
    if (!move->places || move->unready)
        record_departure(hub, entry, member);
    if (move->asked)
        note_loaded_module(hub, move);
    ph_parting_drain(hub, ph_entry_child(entry), move->grace);
    ph_move_finish(hub, move, PH_MOVE_DONE, "");
    ph_super_handle(hub, ph_entry_child(entry), &call);
}

/* ---- Copy of a large state ------------------------------------------------------------------- */

static void copy_late(struct ph_hub *hub, struct ph_hub_timer *timer)
{
    ph_move_cancel(hub, ph_container_of(timer, struct ph_transfer, deadline),
                   "the target has not taken a copy of its state in time, or was cut off");
}

/* Fields of a COPY: length of the whole state, offset of the piece, its bytes. */
static void send_piece(struct ph_hub *hub, struct ph_transfer *move)
{
    struct ph_precopy *copy = move->copy;
    uint64_t left = copy->length - copy->done;
    size_t length = left < copy->piece_bytes ? (size_t)left : copy->piece_bytes;
    const char *piece = copy->bytes.data + copy->done;
    struct ph_text *records = ph_move_put(hub, move, PH_MOVE_COPY);
    ph_pack_uint(records, copy->length);
    ph_pack_uint(records, copy->done);
    ph_pack_bin(records, piece, length);
    ph_block_hashes_read(&copy->hashes, copy->bytes.data, copy->done, length);
    copy->done += length;
    copy->unanswered++;
    ph_pacing_charge(hub, move, length);
    ph_turn_sent(hub, move, (uint32_t)length);
}

static void begin_copy(struct ph_hub *hub, struct ph_transfer *move, struct ph_text *bytes)
{
    move->copy = ph_alloc(sizeof *move->copy);
    move->copy->length = bytes->length;
    move->copy->bytes = *bytes;
    move->copy->piece_bytes = PIECE_FIRST;
    move->copy->lap_began_ms = hub->now_ms;
    *bytes = PH_TEXT_INIT;
    ph_block_hashes_init(&move->copy->hashes, move->copy->length);
    ph_move_reserve(hub, move, move->copy->length);
    move->phase = PH_MOVE_COPYING;
    send_piece(hub, move);
    ph_move_arm(hub, move, hub->options.migrate_timeout_ms, copy_late);
}

/* The target has no room for a copy. Unless the move waits for that, the state is sent whole. */
static void copy_refused(struct ph_hub *hub, struct ph_transfer *move)
{
    ph_move_copy_drop(move);
    ph_move_reserve(hub, move, 0);
    ph_move_disarm(hub, move);
    if (ph_turn_refused(hub, move))
        return;
    move->whole = true;
    move->phase = PH_MOVE_PREPARING;
    ph_move_queue(hub, move);
}

static void copy_later(struct ph_hub *, struct ph_hub_timer *);

/* Sends up to two pieces. Many answers may come in one step, so their pieces share a limit. What is
 * left of the window is filled in later steps. */
static void go_on_copying(struct ph_hub *hub, struct ph_transfer *move)
{
    struct ph_precopy *copy = move->copy;
    const struct ph_text *records = &hub->cluster->members[move->member]->move_requests.records;
    uint64_t in_transit = hub->cluster->moves.bytes;
    for (unsigned i = 0; i < 2; i++)
        if (ph_move_copy_may_send(copy, in_transit) && records->length < 2 * (size_t)PIECE_LAST)
            send_piece(hub, move);
    if (ph_move_copy_may_send(copy, in_transit)) {
        ph_move_arm(hub, move, 1, copy_later);
    } else if (copy->unanswered) {
        ph_move_arm(hub, move, hub->options.migrate_timeout_ms, copy_late);
    } else if (!ph_pacing_may_save(hub, move)) {
        ph_move_arm(hub, move, PH_PACING_LOOK_MS, copy_later);
    } else {
        ph_text_clear(&copy->bytes);
        hold_still_if_due(hub, move); /* it needs no turn: its bytes are reserved */
    }
}

/* Pieces or answers may be lost with a session, so a copy does not go on in another. */
static void copy_later(struct ph_hub *hub, struct ph_hub_timer *timer)
{
    struct ph_transfer *move = ph_container_of(timer, struct ph_transfer, deadline);
    if (move->asked_session == ph_member_session(hub->cluster->members[move->member]))
        go_on_copying(hub, move);
    else
        copy_late(hub, timer);
}

void ph_move_copy_answered(struct ph_hub *hub, struct ph_transfer *move, int code)
{
    struct ph_precopy *copy = move->copy;
    if (code) {
        copy_refused(hub, move);
        return;
    }
    if (!copy->answered)
        ph_turn_accepted(hub, move);
    ph_move_copy_count_answer(copy, hub->now_ms);
    if (ph_pacing_has_room(hub, move, 2 * (uint64_t)copy->piece_bytes))
        copy->piece_bytes *= copy->piece_bytes < PIECE_LAST ? 2 : 1;
    else
        copy->piece_bytes /= copy->piece_bytes > PIECE_FIRST ? 2 : 1;
    go_on_copying(hub, move);
}

/* The child runs again after a save. Cancels its move for what has happened meanwhile. */
static bool goes_on(struct ph_hub *hub, struct ph_transfer *move)
{
    if (!move->late && !is_target_gone(hub, move))
        return true;
    ph_move_cancel(hub, move, move->late ? "it was not saved in time" : "the node is gone");
    return false;
}

void ph_move_copied(struct ph_hub *hub, struct ph_child *child, struct ph_text *state)
{
    struct ph_transfer *move = ph_entry_move(ph_child_entry(child));
    move->bytes = state->length;
    ph_move_note_saved(hub, move);
    ph_pacing_saved(hub, move, 0);
    ph_move_disarm(hub, move);
    if (!goes_on(hub, move))
        return;
    if (ph_turn_take(hub, move))
        begin_copy(hub, move, state);
    ph_mail_look(hub, ph_child_entry(child)); /* it handles what has waited */
}

/* The move waits for room, before all that have not had their turn. */
void ph_move_crowded(struct ph_hub *hub, struct ph_child *child)
{
    struct ph_transfer *move = ph_entry_move(ph_child_entry(child));
    if (!goes_on(hub, move))
        return;
    hub->cluster->moves.saving -= move->counted;
    ph_pacing_saved(hub, move, 0);
    move->counted = move->idle = move->unready = false;
    move->ready = move->crowded = true;
    move->phase = PH_MOVE_PREPARING;
    ph_move_disarm(hub, move);
    cds_list_add(&move->queued, &hub->cluster->moves.ready);
    ph_mail_look(hub, ph_child_entry(child));
}

void ph_move_ending(struct ph_hub *hub, struct ph_child *child, uint64_t within_ms)
{
    struct ph_transfer *move = ph_entry_move(ph_child_entry(child));
    if (!move->late && hub->now_ms + within_ms > move->deadline.timer.deadline_ms)
        ph_move_arm(hub, move, within_ms, save_late);
}

/* The target would start the new spec with the state of the old one. So the child comes back, and
 * is replaced here. Stored descriptors outlive that anyway, as does a state that was not loaded
 * yet. */
static bool is_replaced(const struct ph_transfer *move)
{
    return ph_cluster_is_to_be_replaced(move->entry) && move->state.text.length && !move->idle &&
           !ph_child_spec_rcu(ph_entry_child(move->entry))->fdstore;
}

void ph_move_saved(struct ph_hub *hub, struct ph_child *child, struct ph_text *state,
                   struct ph_block_hashes *hashes)
{
    struct ph_cluster *cluster = hub->cluster;
    struct ph_transfer *move = ph_entry_move(ph_child_entry(child));
    const char *why;
    if (ph_merge_saved(hub, child, state) || !move)
        return;
    if (!move->state.text.length) /* else it has the streamed state, see child_unsaved */
        move->state.text = ph_text_take(state);
    if (move->unready) /* to call it back would gain nothing */
        move->places = !move->state.text.length && !move->left;
    move->version = ph_entry_version(ph_child_entry(child));
    move->bytes = move->state.text.length;
    ph_move_note_saved(hub, move);
    move->bytes = ph_move_sent_bytes(hub, move);
    ph_pacing_saved(hub, move, move->bytes);
    ph_move_disarm(hub, move);
    ph_move_reserve(hub, move, move->state.text.length);
    move->phase = PH_MOVE_SENT;
    ph_mail_take_unread(hub, child, move->member, move->hot && hub->options.hot_confirm,
                        &move->unread);
    if (!ph_entry_spec_rcu(ph_child_entry(child))) {
        cancel_standby(hub, move);
        ph_move_discard(hub, move, "stopped meanwhile");
    } else if (move->late) {
        ph_move_bring_back(hub, move, "it was not saved in time");
    } else if (is_target_gone(hub, move)) {
        ph_move_bring_back(hub, move, "the node is gone");
    } else if (is_replaced(move)) {
        cancel_standby(hub, move);
        ph_move_bring_back(hub, move, "it was replaced meanwhile");
    } else if ((why = ph_move_why_too_large(hub, move, hashes))) {
        move->too_large = true;
        cancel_standby(hub, move);
        ph_move_bring_back(hub, move, why);
    } else {
        /* In another session than the standby's, the target may have started the child itself. */
        bool trusts = move->hot && !hub->options.hot_confirm &&
                      move->asked_session == ph_member_session(cluster->members[move->member]);
        request(hub, move, PH_MOVE_TAKE, hashes);
        move->grace = ph_parting_prepare(hub, child);
        move->sent_session = ph_member_session(cluster->members[move->member]);
        move->sent_generation = cluster->members[move->member]->info.generation;
        if (trusts) { /* the answer does not matter */
            move->arrived = true;
            ph_move_look(hub, ph_child_entry(child));
        }
    }
}

static void failed(struct ph_hub *hub, struct ph_transfer *move, const char *why)
{
    struct ph_member *target = hub->cluster->members[move->member];
    if (move->unfit) /* whatever it lacks, the next children are not stopped unasked */
        target->modules = (struct ph_loaded_modules){0};
    ph_move_pause_failed(hub, move);
    ph_move_time_failed(hub, move);
    hub->cluster->moves.aborts++;
    ph_hub_record(hub, "move_aborted", move->id, 0, "to %s: %s", target->info.name, why);
}

void ph_move_not_saved(struct ph_hub *hub, struct ph_child *child, const char *why)
{
    if (ph_merge_not_saved(hub, child, why))
        return;
    struct ph_transfer *move = ph_entry_move(ph_child_entry(child));
    bool lost = ph_move_is_lost(hub, move);
    move->unsaved = !move->late && !lost; /* otherwise the order may have been taken back */
    ph_move_cancel(hub, move, lost ? "the node was lost" : why);
}

void ph_move_deferred(struct ph_hub *hub, struct ph_child *child, const char *why)
{
    struct ph_entry *entry = ph_child_entry(child);
    ph_move_pause_deferred(hub, ph_entry_move(entry), ph_consent_defer(hub, entry, why));
    cancel_standby(hub, ph_entry_move(entry));
    ph_move_finish(hub, ph_entry_move(entry), PH_MOVE_DEFERRED, why);
    ph_mail_look(hub, entry);
}

void ph_move_cancel(struct ph_hub *hub, struct ph_transfer *move, const char *why)
{
    struct ph_entry *entry = move->entry;
    failed(hub, move, why);
    ph_move_withdraw(hub, move, why);
    ph_mail_look(hub, entry);
}

void ph_move_withdraw(struct ph_hub *hub, struct ph_transfer *move, const char *why)
{
    cancel_standby(hub, move);
    ph_move_finish(hub, move, PH_MOVE_FAILED, why);
}

void ph_move_bring_back(struct ph_hub *hub, struct ph_transfer *move, const char *why)
{
    struct ph_entry *entry = move->entry;
    struct ph_child *child = ph_entry_child(entry);
    struct ph_text state = PH_TEXT_INIT;
    struct ph_super_call call = {.event = PH_SUPER_RETURN, .saved = &state};
    call.stays_failed = ph_super_was_failed(child) && ph_fit_may_stay_failed(entry);
    call.may_wait = !move->state.text.length;
    failed(hub, move, why);
    if (!move->state.text.length)
        entry->goes_on |= !move->idle;
    else if (call.stays_failed)
        state = ph_text_take(ph_lendable_own(&move->state));
    else
        ph_rivals_load(hub, entry, ph_lendable_own(&move->state));
    if (move->sent_session)
        ph_mail_child_returned(entry);
    ph_mail_give_back(hub, entry, child, &move->unread);
    ph_move_finish(hub, move, PH_MOVE_FAILED, why);
    ph_super_handle(hub, child, &call);
    if (entry->has_child)
        ph_mail_look(hub, entry);
}

void ph_move_abandon(struct ph_hub *hub, struct ph_transfer *move)
{
    log_target(hub, move); /* it may run the child already, and this node does not know */
    ph_mail_lose_unread(hub, &move->unread); /* nor whether it has handled them */
    ph_move_finish(hub, move, PH_MOVE_FAILED, "stopped meanwhile");
}

void ph_move_discard(struct ph_hub *hub, struct ph_transfer *move, const char *why)
{
    struct ph_entry *entry = move->entry;
    /* A short job can run and end on the target before its answer is here. */
    bool ran = move->sent_session &&
               ph_ended_on(entry, move->version.clock, hub->cluster->members[move->member]);
    struct ph_super_call call = {.event = PH_SUPER_MOVED,
                                 .unwanted = !ph_entry_spec_rcu(entry) && !ran};
    call.ends_here = call.unwanted && (!move->seen || move->unfit ||
                                       !ph_cluster_in_view(hub->cluster, move->member));
    ph_mail_give_back(hub, entry, NULL, &move->unread);
    ph_move_finish(hub, move, PH_MOVE_FAILED, why);
    ph_super_handle(hub, ph_entry_child(entry), &call);
}
