/*
 * The target of a move: decides whether this node takes the child, starts a standby instance for a
 * hot move, and activates it with the state. See move.h.
 *
 *   (none)     PREPARE starts a standby instance; TAKE of a cold move leads to `starting` at once
 *   preparing  the standby instance is being started
 *   standby    it waits for the state, and may receive a copy of it
 *   starting   an instance begins with the state
 *   done, failed
 *
 * Every move gets an answer, also one that is only known from its CANCEL: the source keeps the
 * state until it has one.
 */
#include <stdio.h>
#include <string.h>

#include "engine/base/base.h"
#include "engine/base/checksum.h"
#include "engine/base/extras.h"
#include "engine/cluster/attachment.h"
#include "engine/cluster/directory_ahead.h"
#include "engine/cluster/fit.h"
#include "engine/cluster/move_batch.h"
#include "engine/cluster/move_copy.h"
#include "engine/cluster/move_time.h"
#include "engine/cluster/replicas.h"
#include "engine/cluster/rivals.h"
#include "engine/hub/role.h"

/* The target is not told whether the move was put off, aborted or late. */
#define CALLED_OFF "called off before its state came"

struct offer {
    struct ph_move_subject about;
    struct ph_move_place place;
    uint64_t epoch;
    struct ph_claim claim;
    bool handed_on, left, places, waits, sole;
    struct ph_version version;
    const void *state; /* state of a TAKE */
    size_t state_length;
    struct ph_text *attached; /* the same, if it came as an attachment */
    struct ph_patch patch;
    struct ph_piece piece;
    struct ph_routed_messages unread;
    struct ph_unpack sequences; /* a reader placed at the message sequences, if there are any */
};

/* ---- Reading --------------------------------------------------------------------------------- */

static void read_state(struct ph_member *member, struct ph_unpack *frame, struct offer *offer)
{
    offer->attached = ph_attachment_read(member, frame);
    if (offer->attached)
        return; /* the links have verified its checksum */
    offer->state = ph_unpack_bin(frame, PH_STATE_BYTES_MAX, &offer->state_length);
    uint64_t checksum = ph_unpack_uint(frame, UINT64_MAX);
    if (!frame->broken && checksum != XXH3_64bits(offer->state, offer->state_length))
        ph_unpack_fail(frame);
}

static void read_load(struct ph_hub *hub, struct ph_member *member, struct ph_unpack *frame,
                      struct offer *offer)
{
    if (offer->about.verb == PH_MOVE_TAKE)
        read_state(member, frame, offer);
    else
        ph_move_read_patch(frame, &offer->patch);
    if (!frame->broken)
        (void)ph_mail_unpack_unread(hub, member, frame, &offer->unread);
    offer->sole = ph_unpack_bool(frame);
    offer->sequences = *frame;
    if (!frame->broken)
        (void)ph_order_unpack(hub, NULL, frame);
}

static bool read_offer(struct ph_hub *hub, struct ph_member *member, struct ph_unpack *frame,
                       struct offer *offer)
{
    offer->about.number = ph_unpack_uint(frame, UINT64_MAX);
    offer->about.id = ph_unpack_str(frame, PH_ID_MAX, &offer->about.length);
    offer->version.clock = ph_unpack_uint(frame, UINT64_MAX / 2);
    offer->version.author = ph_unpack_uint(frame, UINT64_MAX);
    offer->epoch = ph_unpack_uint(frame, UINT64_MAX / 2);
    uint64_t extras[PH_MOVE_EXTRAS] = {0};
    if (member->protocol >= PH_PROTOCOL_EXTRAS)
        ph_unpack_extras(frame, extras, PH_MOVE_EXTRAS);
    offer->claim = (struct ph_claim){.obeys = extras[PH_MOVE_OBEYS], .born = extras[PH_MOVE_BORN]};
    offer->handed_on = extras[PH_MOVE_HANDED_ON];
    offer->left = extras[PH_MOVE_LEFT];
    offer->places = extras[PH_MOVE_PLACES];
    offer->waits = extras[PH_MOVE_WAITS];
    bool load = offer->about.verb == PH_MOVE_TAKE || offer->about.verb == PH_MOVE_PATCH;
    if (load && !frame->broken)
        read_load(hub, member, frame, offer);
    if (offer->about.verb == PH_MOVE_COPY && !frame->broken)
        ph_move_read_piece(frame, &offer->piece);
    return !frame->broken;
}

/* ---- Does this node take it? ----------------------------------------------------------------- */

static bool is_ours(const struct ph_entry *entry, const struct ph_member *member,
                    const struct offer *offer)
{
    const struct ph_transfer *move = entry ? ph_entry_move(entry) : NULL;
    return move && move->incoming && move->number == offer->about.number &&
           move->member == member->slot;
}

/* Does a standby instance wait for exactly this move? An instance that was restarted since, or is
 * being replaced by one with another spec, does not count. */
static bool is_awaited(const struct ph_entry *entry, const struct ph_member *member,
                       const struct offer *offer)
{
    return offer->about.verb != PH_MOVE_PREPARE && is_ours(entry, member, offer) &&
           ph_entry_move(entry)->phase == PH_MOVE_STANDBY &&
           ph_child_state(ph_entry_child(entry)) == PH_STATE_STARTING &&
           ph_entry_move(entry)->prepared ==
               atomic_load_explicit(&ph_entry_child(entry)->instance, memory_order_relaxed);
}

/* The source may have chosen this node by rules that were replaced since. */
static bool belongs_here(const struct ph_cluster *cluster, const struct ph_entry *entry,
                         const struct offer *offer)
{
    const struct ph_member *self = cluster->members[0];
    if (ph_cluster_owner(cluster, entry) == 0)
        return true;
    bool barred = ph_rcu_load(&cluster->published)->has_traits &&
                  !ph_member_may_run(&self->info, ph_entry_spec_rcu(entry), NULL);
    return offer->handed_on && ph_member_may_own(self) && (offer->left || !barred);
}

/* The source has not heard yet that a request has replaced the child, whose state is void then. */
static bool is_replaced(const struct ph_entry *entry, const struct offer *offer)
{
    return (offer->state_length || offer->attached) && !offer->left &&
           entry->clock > offer->version.clock && ph_entry_more(entry)->anew == entry->clock &&
           !ph_entry_spec_rcu(entry)->configured;
}

/* The reason to refuse the offer, or 0. The order matters where several apply: the two instances
 * are merged for PH_EEXISTS; the source tries again later for PH_EREFUSED, and moves the child
 * elsewhere for PH_EFAILED. */
static int refusal(struct ph_hub *hub, struct ph_member *member, const struct offer *offer,
                   const struct ph_entry *entry, const char **why)
{
    struct ph_cluster *cluster = hub->cluster;
    const struct ph_placement *other =
        entry ? ph_cluster_live_placement(cluster, entry, member->slot) : NULL;
    struct ph_placed placed;
    *why = "not wanted";
    if (!entry || !ph_entry_spec_rcu(entry))
        return PH_ENOTFOUND;
    *why = "it has been moved away from there, and that is not over yet";
    if (ph_move_is_sent(entry) && ph_entry_move(entry)->epoch < offer->epoch)
        return PH_EREFUSED;
    *why = "its own state is on its way to another one";
    if (ph_merge_is_loser(entry))
        return PH_EREFUSED;
    bool awaited = is_awaited(entry, member, offer);
    *why = "what was prepared for an earlier move is still there";
    if (entry->has_child && ph_move_is_standby(entry) && !awaited)
        return PH_EREFUSED;
    *why = "a replica that cannot be promoted is still there";
    if (ph_replicas_block(hub, entry))
        return PH_EREFUSED;
    *why = "runs there already";
    if (entry->has_child && !awaited)
        return PH_EEXISTS;
    *why = "the target knows an older version of it";
    if (ph_version_compare(ph_entry_version(entry), offer->version) < 0)
        return PH_EREFUSED;
    *why = "it was replaced meanwhile";
    if (is_replaced(entry, offer))
        return PH_EREFUSED;
    *why = "a younger instance of it is known";
    if (other) {
        ph_placement_read_rcu(other, &placed);
        if (placed.epoch >= offer->epoch && placed.state != PH_STATE_MOVING) {
            cluster->moves.refused_epoch++;
            return PH_EREFUSED;
        }
    }
    *why = "it does not belong there";
    if (hub->fenced || hub->stopping || !belongs_here(cluster, entry, offer) ||
        !member->info.in_view)
        return PH_EREFUSED;
    *why = awaited || offer->left ? NULL : ph_fit_refusal(entry);
    return *why ? PH_EFAILED : 0;
}

static struct ph_transfer *add_move(struct ph_hub *hub, struct ph_member *member,
                                    const struct offer *offer, struct ph_entry *entry,
                                    enum ph_move_phase phase)
{
    struct ph_transfer *move = ph_move_add(hub, entry, member->slot, true, phase);
    move->number = offer->about.number;
    move->epoch = offer->epoch;
    move->sent_generation = member->info.generation;
    if (offer->epoch > hub->last_epoch)
        hub->last_epoch = offer->epoch;
    return move;
}

/* Answers the last request of the move. */
static void answer(struct ph_hub *hub, const struct ph_transfer *move, enum ph_move_verb verb,
                   int code, const char *why)
{
    struct ph_member *member = hub->cluster->members[move->member];
    if (!ph_move_is_lost(hub, move) && (code || !ph_move_batch_confirm(member, &move->place)))
        ph_move_answer(member, ph_move_about(move->entry, verb, move->number), code, why);
}

/* ---- Prepare --------------------------------------------------------------------------------- */

/* The answer goes ahead of the instance's end, which may take long. Otherwise the source would
 * pause the child meanwhile, only to be refused. */
void ph_move_give_up_standby(struct ph_hub *hub, struct ph_transfer *move)
{
    answer(hub, move, PH_MOVE_PREPARE, PH_ECANCELED, CALLED_OFF);
    ph_move_stand_down(hub, move);
}

static uint64_t standby_ms(const struct ph_hub *hub, const struct ph_transfer *move)
{
    return ph_move_time_to_prepare_ms(hub, move->entry, 0) + hub->options.migrate_timeout_ms;
}

bool ph_move_source_saves(const struct ph_hub *hub, const struct ph_transfer *move)
{
    const struct ph_placement *at =
        ph_directory_placement(hub->directory, move->entry, move->member);
    return at && ph_placement_state(at) == PH_STATE_MOVING;
}

/* Is the child being saved, or may it wait for its turn behind others that keep arriving? Pieces
 * count only for one without a copy: they may be the tries of a source that waits for its room. */
static bool may_yet_come(const struct ph_hub *hub, const struct ph_transfer *move)
{
    const struct ph_member *source = hub->cluster->members[move->member];
    uint64_t last_ms = source->received.last_ms;
    if (!move->copy && source->piece_ms > last_ms)
        last_ms = source->piece_ms;
    return ph_move_source_saves(hub, move) ||
           (last_ms && hub->now_ms < ph_deadline(last_ms, standby_ms(hub, move)));
}

static void stand_down_late(struct ph_hub *hub, struct ph_hub_timer *timer)
{
    struct ph_transfer *move = ph_container_of(timer, struct ph_transfer, deadline);
    if (move->phase == PH_MOVE_STANDBY && may_yet_come(hub, move))
        ph_move_arm(hub, move, hub->options.migrate_timeout_ms, stand_down_late);
    else
        ph_move_give_up_standby(hub, move);
}

/* Limits the time that a standby instance waits, in case the source never sends the state. */
static void arm_standby(struct ph_hub *hub, struct ph_transfer *move)
{
    ph_move_arm(hub, move, standby_ms(hub, move), stand_down_late);
}

/* A source has one move of a child at a time. So after any refusal a standby instance for it is
 * needless, also that of an earlier move whose CANCEL was lost. So is one for an older instance
 * than the offered one: the child has gone another way since. */
static void drop_standby(struct ph_hub *hub, const struct ph_member *source,
                         const struct offer *offer, const struct ph_entry *entry)
{
    if (entry && ph_move_is_standby(entry) &&
        (ph_entry_move(entry)->member == source->slot ||
         ph_entry_move(entry)->epoch < offer->epoch))
        ph_move_stand_down(hub, ph_entry_move(entry));
}

/* Answers a request that this node has to refuse. */
static bool refuses(struct ph_hub *hub, struct ph_member *member, const struct offer *offer,
                    const struct ph_entry *entry)
{
    const char *why;
    int code = refusal(hub, member, offer, entry, &why);
    if (code == 0)
        return false;
    drop_standby(hub, member, offer, entry);
    ph_move_answer(member, offer->about, code, why);
    return true;
}

static void ask(struct ph_hub *hub, struct ph_member *member, struct offer *offer,
                struct ph_entry *entry)
{
    if (!refuses(hub, member, offer, entry))
        ph_fit_ask(hub, member, entry, offer->about.number);
}

static void prepare(struct ph_hub *hub, struct ph_member *member, struct offer *offer,
                    struct ph_entry *entry)
{
    if (refuses(hub, member, offer, entry))
        return;
    struct ph_transfer *move = add_move(hub, member, offer, entry, PH_MOVE_PREPARING);
    move->hot = true;
    move->asked_session = ph_member_session(member);
    move->place = offer->place;
    arm_standby(hub, move);
    struct ph_child *child = ph_cluster_launch(hub, entry, &(struct ph_launch){.standby = true});
    if (ph_super_is_promoted(child)) /* it stands by already */
        ph_cluster_child_prepared(hub, child);
}

void ph_cluster_child_prepared(struct ph_hub *hub, struct ph_child *child)
{
    struct ph_entry *entry = ph_child_entry(child);
    struct ph_transfer *move = ph_entry_move(entry);
    if (!move || !move->incoming || ph_child_state(child) != PH_STATE_STARTING)
        return;
    move->prepared = atomic_load_explicit(&child->instance, memory_order_relaxed);
    if (move->phase != PH_MOVE_PREPARING)
        return;
    move->phase = PH_MOVE_STANDBY;
    answer(hub, move, PH_MOVE_PREPARE, 0, "");
}

void ph_move_stand_down(struct ph_hub *hub, struct ph_transfer *move)
{
    struct ph_entry *entry = move->entry;
    struct ph_child *child = ph_entry_child(entry);
    struct ph_super_call call = {.event = PH_SUPER_STOP};
    if (child && ph_move_is_standby(entry) && ph_super_is_promoted(child)) {
        ph_move_arrived(hub, entry, PH_ECANCELED, CALLED_OFF);
        ph_cluster_demote(hub, entry);
    } else if (child && !ph_super_ends(child)) {
        ph_super_handle(hub, child, &call);
    }
}

/* A piece of a copy. Each one is answered, because the source limits the pieces in flight. */
static void copy(struct ph_hub *hub, struct ph_member *member, struct offer *offer,
                 struct ph_entry *entry)
{
    const char *why = "nothing stands by for it there";
    int code = PH_ECANCELED;
    if (is_awaited(entry, member, offer)) {
        code = ph_move_take_piece(hub, ph_entry_move(entry), &offer->piece, &why);
        arm_standby(hub, ph_entry_move(entry));
        member->piece_ms = hub->now_ms;
    }
    ph_move_answer(member, offer->about, code, code ? why : "");
}

/* ---- TAKE, PATCH and CANCEL ------------------------------------------------------------------ */

void ph_move_source_is_gone(struct ph_entry *entry)
{
    if (!ph_entry_move(entry))
        ph_entry_edit_more(entry)->came_epoch = 0;
}

/* Takes over the message sequences of the child that arrives. */
static void take_mail(struct ph_hub *hub, struct ph_entry *entry, struct offer *offer)
{
    ph_mail_comes(entry, offer->sole);
    ph_entry_edit_more(entry)->came_epoch = offer->epoch;
    if (ph_entry_rare(entry)->mail)
        ph_entry_rare(entry)->mail->anew = false;
    if (offer->sequences.at)
        ph_mail_take_sequences(hub, entry, &offer->sequences);
}

/* Puts the state together: from a TAKE as it came, from a PATCH with the copy of `move`, which is
 * NULL without a standby instance. Returns 0, or the reason for a refusal. */
static int take_state(struct ph_transfer *move, const struct offer *offer, struct ph_text *state,
                      const char **why)
{
    if (offer->attached)
        *state = ph_text_take(offer->attached);
    else if (offer->about.verb == PH_MOVE_TAKE)
        ph_text_append(state, offer->state, offer->state_length);
    *why = "nothing stands by for it there";
    if (offer->about.verb == PH_MOVE_PATCH &&
        (!move || !ph_move_take_patch(move, &offer->patch, state, why)))
        return PH_EREFUSED;
    return 0;
}

/* Returns the state, or refuses it and has the standby instance stand down. */
static bool accept_state(struct ph_hub *hub, struct ph_member *member, const struct offer *offer,
                         struct ph_entry *entry, struct ph_text *state)
{
    const char *why;
    int code = refusal(hub, member, offer, entry, &why);
    if (code == 0)
        code = take_state(is_awaited(entry, member, offer) ? ph_entry_move(entry) : NULL, offer,
                          state, &why);
    if (code == 0)
        return true;
    drop_standby(hub, member, offer, entry);
    ph_move_answer(member, offer->about, code, why);
    ph_text_fini(state);
    return false;
}

/* A source of protocol 1 cannot say that no node runs the child. If it leaves, it would offer the
 * child here until its time is up, and then drop the state. */
static bool is_left_unsaid(const struct ph_member *source, const struct ph_entry *entry)
{
    return source->protocol < PH_PROTOCOL_EXTRAS && source->leaving && entry &&
           ph_fit_refusal(entry);
}

static void take(struct ph_hub *hub, struct ph_member *member, struct offer *offer,
                 struct ph_entry *entry)
{
    struct ph_text state = PH_TEXT_INIT;
    if (is_left_unsaid(member, entry))
        offer->left = offer->handed_on = true;
    if (!accept_state(hub, member, offer, entry, &state))
        return;
    struct ph_transfer *move = is_ours(entry, member, offer)
                                   ? ph_entry_move(entry)
                                   : add_move(hub, member, offer, entry, PH_MOVE_STARTING);
    bool standby = move->phase == PH_MOVE_STANDBY;
    ph_wheel_cancel(&hub->wheel, &move->deadline.timer);
    move->phase = PH_MOVE_STARTING;
    move->place = offer->place;
    move->taken_ms = hub->now_ms;
    move->left = offer->left;
    move->places = offer->places;
    move->waits = offer->waits;
    move->bytes = state.length;
    move->last_bytes = offer->about.verb == PH_MOVE_PATCH ? offer->patch.changed : move->bytes;
    ph_mail_move_unread(&move->unread, &offer->unread); /* delivered later, see ph_move_arrived */
    take_mail(hub, entry, offer);
    if (standby) {
        struct ph_super_call call = {.event = PH_SUPER_ACTIVATE, .saved = &state};
        if (!state.length && !offer->claim.born && hub->options.hot_handover)
            ph_stream_restore(hub, ph_entry_child(entry));
        ph_super_handle(hub, ph_entry_child(entry), &call);
        ph_rivals_inherit(entry, offer->claim);
        ph_cluster_note_own(hub, entry);
        ph_cluster_recount(hub, entry);
    } else {
        const struct ph_launch launch = {
            .moved = true, .placed = offer->places, .state = &state, .claim = offer->claim};
        ph_cluster_launch(hub, entry, &launch);
        /* There is nothing to take back if the start fails, so the rules of the child decide. */
        if (offer->places && is_ours(entry, member, offer))
            ph_move_arrived(hub, entry, 0, "");
    }
    ph_text_fini(&state);
}

static bool is_coming_up(const struct ph_hub *hub, const struct ph_transfer *move)
{
    return move->phase == PH_MOVE_STARTING && ph_entry_spec_rcu(move->entry) && !hub->stopping;
}

/* Has the instance had its time to come up? Then it is the source that ends it, not an operator.
 * The source cancels migrate.timeout after it sent the state, and a large state takes a part of
 * that time to arrive: hence three quarters. */
static bool is_too_slow(const struct ph_hub *hub, const struct ph_transfer *move)
{
    uint64_t enough_ms = hub->options.migrate_timeout_ms / 4 * 3;
    return is_coming_up(hub, move) && hub->now_ms >= move->taken_ms + enough_ms;
}

static bool is_left_here(const struct ph_child *child)
{
    const struct ph_entry *entry = ph_child_entry(child);
    return ph_cluster_child_arrives(child) && ph_entry_move(entry)->left &&
           ph_entry_spec_rcu(entry);
}

/* The source has left and no node can run the child. So the move is complete although the start has
 * failed or takes too long, and the child waits here for an instance that comes up. */
static void keep(struct ph_hub *hub, struct ph_entry *entry)
{
    ph_entry_ran(entry);
    ph_move_arrived(hub, entry, 0, "");
    ph_cluster_touch(hub, entry); /* a replacement may have waited, and no state changes now */
}

/* The move has failed. With hot.confirm=false the source has removed the child without waiting for
 * an answer, so callers have to be told that their messages are lost. */
static void drop_unread(struct ph_hub *hub, struct ph_transfer *move)
{
    bool hot = move->hot || hub->options.migration == PH_MIGRATION_HOT; /* or it was */
    if (hot && !hub->options.hot_confirm)
        ph_mail_lose_unread(hub, &move->unread);
    else
        ph_mail_disown(&move->unread);
}

/* The instance here hangs beyond its kill, and the source must not wait for its end. From now on it
 * counts as a standby instance, which has no placement and gets no messages. That of a stopped
 * child keeps its placement, since the stop is complete when none is left. */
static void refuse_hanging(struct ph_hub *hub, struct ph_transfer *move)
{
    static const char why[] = "it hangs in its start, and has outlived its kill";
    if (move->phase == PH_MOVE_STARTING)
        drop_unread(hub, move);
    if (move->phase == PH_MOVE_STARTING && ph_entry_spec_rcu(move->entry)) {
        move->phase = PH_MOVE_PREPARING;
        ph_cluster_note_own(hub, move->entry);
        ph_cluster_touch(hub, move->entry);
    }
    if (ph_entry_spec_rcu(move->entry) && !ph_fit_refusal(move->entry))
        ph_fit_refuse(hub, move->entry, why);
    answer(hub, move, PH_MOVE_TAKE, PH_EFAILED, why);
}

void ph_move_look_incoming(struct ph_hub *hub, struct ph_transfer *move)
{
    if (!ph_fit_hangs(move->entry))
        return;
    if (move->phase == PH_MOVE_STARTING ||
        (ph_entry_spec_rcu(move->entry) && !ph_fit_refusal(move->entry)))
        refuse_hanging(hub, move);
}

/* The time to come up begins when a replica that was in its place has ended. */
static void allow_for_replica(const struct ph_hub *hub, struct ph_transfer *move)
{
    const struct ph_child *child = ph_entry_child(move->entry);
    if (!child)
        return;
    if (ph_super_ends_replica(child))
        move->taken_ms = hub->now_ms;
    else if (ph_super_is_coming_up(child) && ph_super_launched_ms(child) > move->taken_ms &&
             atomic_load_explicit(&child->instance, memory_order_relaxed) > 1)
        move->taken_ms = ph_super_launched_ms(child);
}

/* An instance that has not had its time goes on, until the source asks again: on a slow link the
 * CANCEL comes right behind the state, at each try. And a source that leaves, and has no other node
 * for the child, would only drop its state. */
static void stand_down_or_keep(struct ph_hub *hub, struct ph_entry *entry)
{
    struct ph_transfer *move = ph_entry_move(entry);
    if (hub->woke_ms > move->taken_ms && move->stalls < PH_STALLS_MAX) {
        move->stalls++; /* its time begins again after a stall of this node */
        move->taken_ms = hub->woke_ms;
    }
    allow_for_replica(hub, move);
    if (ph_fit_hangs(entry))
        refuse_hanging(hub, move);
    else if (is_coming_up(hub, move) && !is_too_slow(hub, move))
        return;
    else if (is_too_slow(hub, move) && entry->has_child && is_left_here(ph_entry_child(entry)))
        keep(hub, entry);
    else
        ph_move_stand_down(hub, move);
}

/*
 * The source asks for the end of a move, because its answer was late or lost. The reply depends on
 * what happened here:
 *
 *   standby, or starting for too long  it stands down, and the move's end is the answer
 *   starting for a short time          none yet
 *   arrived, a newer instance runs     0: the move is complete
 *   arrived, and gone since            PH_EGONE: its messages may have been handled
 *   never arrived, another one runs    PH_EEXISTS: the states are merged
 *   never arrived                      PH_ECANCELED: the source continues
 *
 * The standby instance of another move does not run, and can take no state.
 */
static void cancel(struct ph_hub *hub, struct ph_member *member, struct offer *offer,
                   struct ph_entry *entry)
{
    struct ph_child *child = entry ? ph_entry_child(entry) : NULL;
    bool younger =
        child && atomic_load_explicit(&child->epoch, memory_order_relaxed) > offer->epoch;
    bool rival = younger && !ph_move_is_standby(entry);
    if (is_ours(entry, member, offer))
        stand_down_or_keep(hub, entry);
    else if (ph_move_has_come(hub, entry, member->slot, offer->about.number, offer->epoch))
        ph_move_answer(member, offer->about, younger ? 0 : PH_EGONE,
                       younger ? "" : "it came there, and is gone");
    else
        ph_move_answer(member, offer->about, rival ? PH_EEXISTS : PH_ECANCELED,
                       rival ? "another one runs there" : "it never came there");
}

/* One function for each request. */
static void (*const handlers[PH_MOVE_VERBS])(struct ph_hub *, struct ph_member *, struct offer *,
                                             struct ph_entry *) = {
    [PH_MOVE_ASK] = ask,   [PH_MOVE_PREPARE] = prepare, [PH_MOVE_COPY] = copy,
    [PH_MOVE_TAKE] = take, [PH_MOVE_PATCH] = take,      [PH_MOVE_CANCEL] = cancel,
};

static void handle(struct ph_hub *hub, struct ph_member *member, struct offer *offer)
{
    handlers[offer->about.verb](
        hub, member, offer,
        ph_directory_find_rcu(hub->directory, offer->about.id, offer->about.length));
}

static void fill_offer(struct offer *offer, const struct ph_batched *child)
{
    offer->about.number = child->numbers[PH_BATCHED_NUMBER];
    offer->about.id = child->id;
    offer->about.length = child->id_length;
    offer->version.clock = child->numbers[PH_BATCHED_CLOCK];
    offer->version.author = child->numbers[PH_BATCHED_AUTHOR];
    offer->epoch = child->numbers[PH_BATCHED_EPOCH];
    offer->claim.obeys = child->numbers[PH_BATCHED_OBEYS];
    offer->claim.born = child->numbers[PH_BATCHED_BORN];
    offer->sole = child->numbers[PH_BATCHED_SOLE];
    offer->state = child->state;
    offer->state_length = child->state_length;
}

/* Reads some children at a time, so that their entries can be fetched together. */
static void handle_some(struct ph_hub *hub, struct ph_member *member,
                        struct ph_move_batch_reader *batch, struct offer *offer)
{
    struct ph_batched children[PH_AHEAD_MAX];
    struct ph_entries_ahead ahead;
    struct ph_ahead *ids = &ahead.ids;
    uint32_t left = batch->count - offer->place.index;
    ids->count = left < PH_AHEAD_MAX ? left : PH_AHEAD_MAX;
    for (unsigned i = 0; i < ids->count; i++) {
        ph_move_batch_next(batch, &children[i]);
        ids->ids[i] = children[i].id;
        ids->lengths[i] = children[i].id_length;
    }
    ph_directory_find_many(hub->directory, &ahead);
    for (unsigned i = 0; i < ids->count && !batch->body.broken; i++, offer->place.index++) {
        fill_offer(offer, &children[i]);
        handlers[offer->about.verb](hub, member, offer, ph_entries_next(hub->directory, &ahead, i));
    }
}

static void handle_batch(struct ph_hub *hub, struct ph_member *member, struct ph_unpack *frame,
                         struct offer *offer)
{
    struct ph_move_batch_reader batch;
    if (!ph_move_batch_read(&batch, frame))
        return;
    offer->about.verb = batch.verb;
    offer->place = (struct ph_move_place){member->info.generation, batch.number, 0};
    while (offer->place.index < batch.count && !batch.body.broken)
        handle_some(hub, member, &batch, offer);
    if (ph_unpack_end(&batch.body) < 0)
        ph_unpack_fail(frame);
}

void ph_cluster_read_move_requests(struct ph_hub *hub, struct ph_member *member,
                                   struct ph_unpack *frame)
{
    uint32_t count = ph_unpack_array(frame, PH_MOVE_RECORDS_MAX);
    for (uint32_t i = 0; i < count && !frame->broken; i++) {
        struct offer offer = {.about.verb =
                                  (enum ph_move_verb)ph_unpack_uint(frame, PH_MOVE_VERBS - 1)};
        ph_routed_messages_init(&offer.unread);
        if (offer.about.verb == PH_MOVE_BATCH)
            handle_batch(hub, member, frame, &offer);
        else if (read_offer(hub, member, frame, &offer))
            handle(hub, member, &offer);
        ph_mail_disown(&offer.unread);
    }
}

/* ---- The end of a move ----------------------------------------------------------------------- */

/* Children with states of one size share the text. */
static void record_arrival(struct ph_hub *hub, struct ph_member *source,
                           const struct ph_transfer *move)
{
    hub->cluster->moves.moved_in++;
    if (!*source->arrival || source->arrival_bytes != move->bytes)
        snprintf(source->arrival, sizeof source->arrival, "from %s, %llu bytes", source->info.name,
                 (unsigned long long)move->bytes);
    source->arrival_bytes = move->bytes;
    if (move->last_bytes == move->bytes)
        ph_hub_record_key(hub, "child_moved", move->entry->id, 0, source->arrival);
    else
        ph_hub_record(hub, "child_moved", move->id, 0, "%s, %llu of them after its copy",
                      source->arrival, (unsigned long long)move->last_bytes);
}

/* The unread messages reach the mailbox only now. Before the child runs the source may still cancel
 * the move, and the same messages would be handled there as well. */
void ph_move_arrived(struct ph_hub *hub, struct ph_entry *entry, int code, const char *why)
{
    struct ph_transfer *move = ph_entry_move(entry);
    struct ph_member *member = hub->cluster->members[move->member];
    if (!move->incoming)
        return;
    enum ph_move_verb verb = ph_move_is_standby(entry) ? PH_MOVE_PREPARE : PH_MOVE_TAKE;
    answer(hub, move, verb, code, why);
    if (code) {
        drop_unread(hub, move);
        ph_move_finish(hub, move, PH_MOVE_FAILED, why);
        return;
    }
    ph_mail_put_unread(hub, ph_entry_child(entry), &move->unread);
    if (!move->places)
        record_arrival(hub, member, move);
    if (move->bytes)
        ph_hooks_tell(hub, PH_HOOK_HANDOVER_DELIVERED, PH_HOOK_TEXT("id", entry->id),
                      PH_HOOK_TEXT("from", member->info.name),
                      PH_HOOK_NUMBER("bytes", move->bytes));
    ph_move_finish(hub, move, PH_MOVE_DONE, why);
    ph_mail_look(hub, entry);
}

/* A source of protocol 1 does not tell its `leave`, which has no time limit, from its end. */
static bool may_stay(const struct ph_member *source)
{
    return source->flags & PH_HEARTBEAT_MAY_STAY || source->protocol < PH_PROTOCOL_EXTRAS;
}

/* See `stays` in child_watch.h. */
bool ph_move_stays(struct ph_hub *hub, const struct ph_child *child, bool unused)
{
    if (!is_left_here(child))
        return false;
    struct ph_entry *entry = ph_child_entry(child);
    const struct ph_transfer *move = ph_entry_move(entry);
    const struct ph_spec *spec = ph_entry_spec_rcu(entry);
    bool ends = spec->restart == PH_RESTART_TEMPORARY && !spec->every;
    bool intact = unused || !ph_child_takes_calls(child); /* a memfd outlives its instance */
    bool loses = move->bytes && (!intact || ends);
    if ((loses || ends) && may_stay(hub->cluster->members[move->member]))
        return false;
    if (loses)
        ph_hub_record(hub, "state_lost", entry->id, child->cause,
                      "it could not start with it, and its former node ends");
    keep(hub, entry);
    return true;
}

static void end_incoming(struct ph_hub *hub, struct ph_entry *entry)
{
    static const char slow[] = "it did not come up within migrate.timeout";
    if (is_too_slow(hub, ph_entry_move(entry))) {
        ph_fit_refuse(hub, entry, slow);
        ph_move_arrived(hub, entry, PH_EFAILED, slow);
    } else {
        ph_move_arrived(hub, entry, PH_ECANCELED,
                        ph_move_is_standby(entry) ? CALLED_OFF : "stopped before it ran");
    }
}

void ph_move_child_gone(struct ph_hub *hub, struct ph_entry *entry)
{
    struct ph_transfer *move = ph_entry_move(entry);
    entry->came_from = 0;
    if (!move)
        return;
    if (move->incoming)
        end_incoming(hub, entry);
    else if (move->phase == PH_MOVE_SENT)
        ph_move_abandon(hub, move);
    else
        ph_move_withdraw(hub, move, "stopped meanwhile");
}
