/*
 * What outlasts a single step of a move: the review of moves after a node or session was lost, the
 * queue of entries that wait for the budget, and the command `migrations`.
 *
 * A move whose state was sent is in doubt when its target has left the view or refused the state.
 * It is settled only when all members of the view have reported their placements and the leases of
 * lost nodes have expired, because until then another node may run the child unnoticed
 * (settle_sent):
 *
 *   it never ran there, and would win  it continues here beside its rival: ph_merge_would_win
 *   another node runs the child        the state becomes a conflict on this node
 *   it moves between two others        nothing yet: the row of its new node is waited for
 *   nobody runs it, and it is wanted   the child continues here with its state
 *   it was stopped meanwhile           its state is dropped
 *
 * See move.h for the states of a move.
 */
#include "engine/cluster/moves.h"

#include <stdio.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/fields.h"
#include "engine/cluster/move_batch.h"
#include "engine/cluster/move_copy.h"
#include "engine/hub/role.h"

enum {
    SLICE = PH_JOB_SLICE,
    REVIEWED = 8, /* moves looked at for each that a step may settle; most reviews change nothing */
    LISTED = 1000,
    JOIN_HEARTBEATS_MAX = 4, /* limit for a delay by joining nodes, in heartbeats */
};

static const char *error_of(const struct ph_transfer *move)
{
    return move->error ? move->error : "";
}

/* May moves in doubt be settled now? See the head of this file. */
static bool may_settle(const struct ph_hub *hub)
{
    return hub->cluster->released && !hub->fenced;
}

static bool has_review(const struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    bool unsettled = cluster->moves.review_lost || !cds_list_empty(&cluster->moves.refused);
    return cluster->moves.review_at || cluster->moves.cancel || (unsettled && may_settle(hub));
}

static bool may_begin_waiting(const struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    return ph_move_desk_has_queue(&cluster->moves) && cluster->moves.hold_ms <= hub->now_ms &&
           ph_moves_are_below_limit(hub) && ph_moves_may_save(hub);
}

bool ph_moves_waiting(const struct ph_hub *hub)
{
    return has_review(hub) || ph_moves_next_ready(hub) || may_begin_waiting(hub);
}

/* ---- `migrations pause`, `resume`, `cancel`, `retry` and `abort` ----------------------------- */

static uint64_t written_order(const struct ph_hub *hub)
{
    const struct ph_entry *entry =
        ph_directory_find_rcu(hub->directory, PH_MOVES_SETTING, sizeof PH_MOVES_SETTING - 1);
    return entry ? ph_entry_setting(entry) : PH_MOVES_RESUME;
}

void ph_cluster_on_moves(struct ph_hub *hub, struct ph_event *event)
{
    struct ph_op *op = event->op;
    event->op = NULL;
    if (hub->cluster && hub->cluster->in_view == 1 && written_order(hub) == event->place.order) {
        /* Written again, it would undo an order of the hub that this node joins. */
        ph_op_same(op, NULL);
        ph_job_answer_when_durable(hub, PH_EVENT_MOVES, op);
        return;
    }
    struct ph_entry *entry = hub->cluster ? ph_directory_make(hub->directory, PH_MOVES_SETTING,
                                                              sizeof PH_MOVES_SETTING - 1)
                                          : NULL;
    if (!entry) {
        ph_hub_finish_op(hub, op, PH_EREFUSED, "this node has no links: nothing moves");
        return;
    }
    if (ph_entry_setting(entry) == event->place.order)
        ph_op_same(op, NULL);
    else
        ph_op_changed(op, NULL);
    ph_cluster_want(hub, entry, NULL, event->place.order);
    ph_due_at_end(hub->cluster, PH_DUE_OWNERS);
    ph_job_answer_when_durable(hub, PH_EVENT_MOVES, op);
}

void ph_moves_note_order(struct ph_hub *hub)
{
    static const char *const names[] = {"moves_resumed", "moves_paused", "moves_canceled"};
    struct ph_cluster *cluster = hub->cluster;
    uint64_t setting = written_order(hub);
    enum ph_moves_order order = (enum ph_moves_order)(setting > PH_MOVES_CANCEL ? 0 : setting);
    if (order == cluster->moves.order)
        return;
    cluster->moves.order = order;
    cluster->moves.cancel = order == PH_MOVES_CANCEL;
    if (cluster->moves.cancel)
        ph_moves_review(hub);
    ph_hub_record(hub, names[order], "", 0, "%u moves under way",
                  (unsigned)(cluster->moves.out + cluster->moves.in));
}

/* The node that it is pinned to cannot run it at present, and will be tried again. */
static bool is_pin_refused(const struct ph_hub *hub, const struct ph_entry *entry)
{
    for (const struct ph_unfit *unfit = ph_entry_first_unfit_rcu(entry); unfit;
         unfit = ph_unfit_next_rcu(unfit))
        if (unfit->member &&
            ph_pin_is_to(ph_entry_pin(entry), hub->cluster->members[unfit->member]->info.name_hash))
            return true;
    return false;
}

/* Serves `migrations retry` and `migrations abort` for a child on this node. After an abort the
 * child stays until it is retried. */
int ph_cluster_retry_or_abort(struct ph_hub *hub, struct ph_child *child, bool abort,
                              const char **why)
{
    struct ph_entry *entry = ph_child_entry(child);
    struct ph_transfer *move = ph_entry_move(entry);
    bool saving = move && move->phase == PH_MOVE_SAVING;
    *why = saving ? "it is being saved: try again when that is over"
                  : "its state is on its way: it cannot be called back";
    if (abort && move && !ph_move_is_early(move))
        return PH_EREFUSED;
    *why = "is being moved: try again"; /* it may have arrived, and be held there by an abort */
    if (ph_move_is_sent(entry))
        return PH_ESTOPPING;
    *why = "it does not move, and is where it belongs";
    bool held = ph_entry_rare(entry)->retry_ms == PH_NEVER;
    bool refused = !move && is_pin_refused(hub, entry);
    /* One that has just arrived counts as misplaced until its source has let go. */
    bool belongs_here = !entry->misplaced || (abort && ph_cluster_owner(hub->cluster, entry) == 0);
    if (!move && belongs_here && !refused && (abort || !held))
        return PH_EREFUSED;
    if (refused && !abort) /* a new version of the pin voids the refusal */
        ph_cluster_pin(hub, entry, ph_entry_pin(entry));
    if (abort && move)
        ph_move_cancel(hub, move, "called off by a request");
    if (abort && ph_entry_pin(entry))
        ph_cluster_pin(hub, entry, 0);
    ph_entry_edit(entry)->retry_ms = abort ? PH_NEVER : 0;
    ph_cluster_touch(hub, entry);
    return 0;
}

/* A join moves many children. Each source waits one heartbeat after the latest join, so that nodes
 * that join together cause one redistribution, but JOIN_HEARTBEATS_MAX heartbeats at most. */
void ph_moves_note_join(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    if (hub->now_ms >= cluster->moves.join_hold_ms)
        cluster->moves.first_join_ms = hub->now_ms;
    uint64_t last_ms = cluster->moves.first_join_ms + JOIN_HEARTBEATS_MAX * cluster->heartbeat_ms;
    uint64_t hold_ms = hub->now_ms + cluster->heartbeat_ms;
    cluster->moves.join_hold_ms = hold_ms < last_ms ? hold_ms : last_ms;
}

/* ---- Review of moves ------------------------------------------------------------------------- */

void ph_moves_lost(struct ph_hub *hub, uint16_t member)
{
    hub->cluster->members[member]->losses++;
    ph_moves_review(hub);
}

void ph_moves_review(struct ph_hub *hub)
{
    hub->cluster->moves.review_at = hub->cluster->moves.first;
}

void ph_moves_tick(struct ph_cluster *cluster)
{
    cluster->moves.review_lost |= cluster->moves.review_later;
    cluster->moves.review_later = false;
}

/* A request of an earlier session may have been lost. Its deadline fires now: the source then asks
 * the target how the move ended, or cancels it. */
static void ask_again(struct ph_hub *hub, struct ph_transfer *move)
{
    uint32_t session = ph_member_session(hub->cluster->members[move->member]);
    if (session && move->asked_session != session && !move->incoming && !move->ready &&
        (move->phase == PH_MOVE_SENT || ph_move_is_early(move)))
        ph_wheel_add(&hub->wheel, &move->deadline.timer, hub->now_ms);
}

/* Is this placement another instance than the one that was sent? Normally one with a higher epoch
 * is. An exception is the target's own placement from before its refusal: placement updates arrive
 * later than answers, so it may still show the instance that the target tried to start. After a
 * fence of this node any running instance counts: the others started theirs without knowing this
 * one's epoch. */
static bool is_another(const struct ph_cluster *cluster, const struct ph_transfer *move,
                       const struct ph_placement *at)
{
    struct ph_placed placed;
    ph_placement_read_rcu(at, &placed);
    if (move->fences != cluster->fences && placed.state != PH_STATE_MOVING)
        return true;
    return placed.epoch > move->epoch &&
           !(move->refused && at->member == move->member && placed.epoch <= move->refused_clock);
}

/* Does another member of the view have an instance other than the one that was sent? */
static bool is_elsewhere(const struct ph_cluster *cluster, const struct ph_transfer *move)
{
    for (const struct ph_placement *at = ph_entry_first_rcu(move->entry); at;
         at = ph_placement_next_rcu(at))
        if (at->member != 0 && ph_cluster_in_view(cluster, at->member) &&
            !ph_directory_is_void(cluster->directory, at) && is_another(cluster, move, at))
            return true;
    return false;
}

/* Stores the state as a conflict: it is unknown whether the other instance has that state, too, so
 * only an operator can decide. */
static void leave_behind(struct ph_hub *hub, struct ph_transfer *move)
{
    static const char why[] = "others took it over";
    struct ph_child_info info;
    ph_child_inspect_rcu(ph_entry_child(move->entry), &info);
    /* A full store drops first what has had no updates. */
    const struct ph_figures figures = {.ran_ms = move->ran_ms, .updates = info.handled};
    ph_conflict_keep(hub, move->entry, &move->state.text, &figures, why);
    ph_move_discard(hub, move, why);
}

/* A fenced node may have given up its titles, and then another side may run the child. */
static bool lacks_title(struct ph_hub *hub, const struct ph_transfer *move)
{
    return move->fences != hub->cluster->fences && ph_entry_spec_rcu(move->entry) &&
           ph_titles_forbid(hub, move->entry);
}

/* A state that would win may have run on the target, and be outdated: only that node knows. It may
 * have stalled together with this one, and be back soon. The child runs elsewhere meanwhile. */
static bool awaits_target(const struct ph_hub *hub, const struct ph_transfer *move)
{
    const struct ph_cluster *cluster = hub->cluster;
    const struct ph_member *target = cluster->members[move->member];
    return !move->refused && !target->gone && hub->woke_ms > move->began_ms &&
           hub->now_ms < target->dropped_ms + 2 * cluster->dead_after_ms &&
           ph_merge_would_win(hub, move);
}

/* A row may tell of an earlier move while the child is paused here: it is late, or a replica of its
 * node repeats it. If the state has run nowhere else, that counts as little as if the child had
 * kept running. Not so after a fence, see is_another. */
static void forget_earlier_move(const struct ph_cluster *cluster, const struct ph_transfer *move)
{
    if (move->unused && move->fences == cluster->fences)
        ph_entry_arrived(move->entry, move->epoch);
}

static void settle_sent(struct ph_hub *hub, struct ph_transfer *move)
{
    struct ph_cluster *cluster = hub->cluster;
    char why[PH_MOVE_TEXT_MAX + 1];
    snprintf(why, sizeof why, "%s", move->refused ? error_of(move) : "the node was lost");
    if (!move->refused && ph_cluster_in_view(cluster, move->member)) {
        move->losses = cluster->members[move->member]->losses; /* the target has rejoined */
        ask_again(hub, move);
        return;
    }
    forget_earlier_move(cluster, move);
    bool elsewhere =
        is_elsewhere(cluster, move) && !(move->unused && ph_merge_would_win(hub, move));
    if (elsewhere ? awaits_target(hub, move)
                  : ph_cluster_is_on_its_way(hub, move->entry) || lacks_title(hub, move)) {
        cluster->moves.review_later = true;
        return;
    }
    if (!move->refused && !ph_move_was_ignored(hub, move))
        ph_mail_lose_unread(hub, &move->unread);
    if (elsewhere)
        leave_behind(hub, move);
    else if (ph_entry_spec_rcu(move->entry))
        ph_move_bring_back(hub, move, why);
    else
        ph_move_discard(hub, move, "stopped meanwhile");
}

static bool settle_lost(struct ph_hub *hub, struct ph_transfer *move)
{
    if (ph_move_is_standby(move->entry) && ph_super_ends(ph_entry_child(move->entry)))
        return false; /* the standby instance is being stopped already */
    if (ph_move_is_standby(move->entry))
        ph_move_stand_down(hub, move);
    else if (ph_move_is_early(move))
        ph_move_cancel(hub, move, "the node was lost");
    else if (!move->incoming && move->phase == PH_MOVE_SENT)
        settle_sent(hub, move);
    else
        return false;
    return true;
}

/* The CANCEL for a standby instance may have been lost with a session. A source that still wants
 * the move is told, and begins again. That would be too late for a child that is being saved. */
static bool is_forgotten_standby(const struct ph_hub *hub, const struct ph_transfer *move)
{
    uint32_t session = ph_member_session(hub->cluster->members[move->member]);
    return ph_move_is_standby(move->entry) && session && move->asked_session != session &&
           !ph_move_source_saves(hub, move);
}

/* Returns whether the move has changed. */
static bool review(struct ph_hub *hub, struct ph_transfer *move)
{
    bool lost = ph_move_is_lost(hub, move);
    if (lost && move->phase == PH_MOVE_SAVING)
        ph_super_cancel_save(ph_entry_child(move->entry));
    if (lost && may_settle(hub))
        return settle_lost(hub, move);
    hub->cluster->moves.review_lost |= lost;
    if (is_forgotten_standby(hub, move)) {
        ph_move_give_up_standby(hub, move);
        return true;
    }
    bool canceled = hub->cluster->moves.cancel && ph_move_is_early(move) &&
                    !ph_move_is_urgent(hub, move->entry, hub->cluster->members[move->member]);
    if (canceled)
        ph_move_cancel(hub, move, "the redistribution was canceled");
    else
        ask_again(hub, move);
    return canceled;
}

void ph_moves_work_review(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    unsigned settled = 0, slice = ph_hub_slice(hub, SLICE);
    if (!has_review(hub))
        return;
    if (!cluster->moves.review_at && cluster->moves.review_lost && may_settle(hub)) {
        cluster->moves.review_lost = false;
        ph_moves_review(hub);
    }
    for (; settled < slice && may_settle(hub) && !cds_list_empty(&cluster->moves.refused);
         settled++) {
        struct ph_transfer *move =
            cds_list_first_entry(&cluster->moves.refused, struct ph_transfer, queued);
        cds_list_del_init(&move->queued);
        settle_sent(hub, move);
    }
    for (unsigned i = 0; i < REVIEWED * slice && settled < slice && cluster->moves.review_at; i++) {
        struct ph_transfer *move = cluster->moves.review_at;
        cluster->moves.review_at = move->next;
        settled += review(hub, move);
    }
    cluster->moves.cancel &= cluster->moves.review_at != NULL;
}

void ph_moves_work_waiting(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    if (!may_begin_waiting(hub))
        return;
    unsigned slice = ph_hub_slice(hub, PH_RECONCILE_SLICE);
    struct ph_entry *entry;
    for (unsigned left = slice; left && (entry = ph_fifo_take(&cluster->moves.pinned)); left--) {
        entry->waits_pinned = false;
        ph_cluster_touch(hub, entry);
    }
    /* The others get their look, too: pinned ones may wait for a target that is busy. */
    for (unsigned left = slice; left && (entry = ph_fifo_take(&cluster->moves.waiting)); left--) {
        entry->waiting = false;
        ph_cluster_touch(hub, entry);
    }
}

/* ---- Rows of `migrations` -------------------------------------------------------------------- */

/* The phase as operators see it. A source that waits for its turn shows `standby`, because the
 * target is ready. A target that receives a copy shows `copying`. */
static enum ph_move_phase seen_phase(const struct ph_transfer *move)
{
    if (move->phase == PH_MOVE_STANDBY && move->copy && move->copy->done < move->copy->length)
        return PH_MOVE_COPYING;
    return move->ready && move->hot ? PH_MOVE_STANDBY : move->phase;
}

static const char *seen_error(const struct ph_transfer *move)
{
    bool late = move->late && !move->ended_ms;
    return late ? "called off: it was not saved within hot.state_timeout" : error_of(move);
}

static void put_fields(const struct ph_hub *hub, const struct ph_transfer *move,
                       struct ph_text *out)
{
    static const char *const phases[] = {
#define PH_MOVE_PHASE_ROW(name, text) [name] = text,
        PH_MOVE_PHASE_MAP(PH_MOVE_PHASE_ROW)
#undef PH_MOVE_PHASE_ROW
    };
    const struct ph_cluster *cluster = hub->cluster;
    const char *self = cluster->members[0]->info.name;
    const char *other = cluster->members[move->member]->info.name;
    uint64_t until_ms = move->ended_ms ? move->ended_ms : hub->now_ms;
    ph_field_put(out, move->id);
    ph_field_put(out, move->incoming ? other : self);
    ph_field_put(out, move->incoming ? self : other);
    ph_field_put(out, phases[seen_phase(move)]);
    ph_field_put(out, move->hot ? "hot" : "cold");
    ph_field_uint(out, move->bytes);
    ph_field_uint(out, until_ms - move->began_ms);
    ph_field_put(out, seen_error(move));
}

static void put_row(const struct ph_hub *hub, const struct ph_transfer *move, struct ph_text *out)
{
    put_fields(hub, move, out);
    ph_field_row(out);
}

typedef void put_move_fn(const struct ph_hub *, const struct ph_transfer *, struct ph_text *);

static void list_moves(const struct ph_hub *hub, put_move_fn *put, struct ph_text *out)
{
    const struct ph_cluster *cluster = hub->cluster;
    unsigned listed = 0;
    if (!cluster)
        return;
    for (const struct ph_transfer *move = cluster->moves.first; move && listed < LISTED;
         move = move->next, listed++)
        put(hub, move, out);
    for (const struct ph_transfer *move = cluster->moves.done_first; move; move = move->next)
        put(hub, move, out);
}

void ph_moves_inspect(const struct ph_hub *hub, struct ph_text *out)
{
    list_moves(hub, put_row, out);
}

/* Appends a row that begins with three more fields: the bytes of the state, those that were sent,
 * and the time since the move began. It ends with the time left of a copy, if that is known. The
 * source speaks for a move until it leaves the view or restarts. */
static void put_progress(const struct ph_hub *hub, const struct ph_transfer *move,
                         struct ph_text *out)
{
    if (move->incoming && ph_cluster_in_view(hub->cluster, move->member) &&
        hub->cluster->members[move->member]->info.generation == move->sent_generation)
        return;
    uint64_t whole = move->copy ? move->copy->length : move->bytes;
    uint64_t sent = move->copy ? move->copy->done : move->phase == PH_MOVE_DONE ? whole : 0;
    uint64_t left_ms;
    ph_field_uint(out, whole);
    ph_field_uint(out, sent);
    ph_field_uint(out, hub->now_ms - move->began_ms);
    put_fields(hub, move, out);
    if (move->copy && ph_move_copy_time_left(move->copy, hub->now_ms, &left_ms))
        ph_field_uint(out, left_ms);
    ph_field_row(out);
}

void ph_moves_inspect_progress(const struct ph_hub *hub, struct ph_text *out)
{
    list_moves(hub, put_progress, out);
}

static void put_flow(const char *from, const char *to, struct ph_flow flow, struct ph_text *out)
{
    if (flow.moves)
        ph_text_printf(out, "%s\x1f%s\x1f%llu\x1f%llu\x1e", from, to,
                       (unsigned long long)flow.moves, (unsigned long long)flow.bytes);
}

void ph_moves_inspect_flow(const struct ph_hub *hub, struct ph_text *out)
{
    const struct ph_cluster *cluster = hub->cluster;
    for (uint16_t slot = 1; cluster && slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        const char *self = cluster->members[0]->info.name;
        put_flow(member->info.name, self, member->received, out);
        if (!ph_cluster_in_view(cluster, slot))
            put_flow(self, member->info.name, member->sent, out);
    }
}

void ph_moves_fini(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    /* The deadlines stay in the wheel, which is freed together with them. */
    ph_move_batches_fini(cluster);
    ph_retention_fini(&cluster->moves.retention);
    ph_arrivals_fini(&cluster->moves.arrivals);
    ph_leave_order_fini(&cluster->moves.leave_order);
    while (cluster->moves.first) {
        struct ph_transfer *move = cluster->moves.first;
        cluster->moves.first = move->next;
        if (move->incoming)
            ph_mail_disown(&move->unread);
        else
            ph_mail_forget_unread(hub, &move->unread);
        ph_move_free(move);
    }
    while (cluster->moves.done_first) {
        struct ph_transfer *move = cluster->moves.done_first;
        cluster->moves.done_first = move->next;
        ph_move_free(move);
    }
}
