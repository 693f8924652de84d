#include "engine/cluster/merge.h"

#include <stdio.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/child/saved_state.h"
#include "engine/cluster/attachment.h"
#include "engine/cluster/inside.h"
#include "engine/cluster/move.h"
#include "engine/cluster/replicas.h"
#include "engine/cluster/rivals.h"
#include "engine/spec/spec.h"

/*
 * The protocol of a merge. Two sides of a partition have run the same child. When they meet, each
 * node determines the winner by itself (rivals.h), and only the loser's node acts:
 *
 *   loser                                     winner
 *   saving   its instance ends and is saved
 *   saved    looks for the winner's node
 *   sent     MERGE REQUEST: the state ─────▶  joining  its module merges the state into its own
 *   (gone)   ◀───── REPLY: joined, or stored  (done)   or its node stores it as a conflict
 *   saved    ◀───── REPLY: not now                     it was moved, restarted or stopped
 *
 * The loser's node keeps the state until it was joined or stored, so that it is never lost on the
 * way. Only a reply, or the removal of the winner's node from the view, ends `sent`. look_saved
 * decides what happens next if the winner is gone. Unread messages follow as ordinary messages when
 * the child is removed.
 *
 * A request may be sent twice, but the state must be joined once. Therefore requests have rising
 * numbers, and the winner's node remembers the outcome of the last PH_MERGE_WINDOW numbers. The
 * sender never has a merge in progress that is further above its lowest one. After each `not now`
 * the sender increments the attempt: a late duplicate of an earlier attempt is answered `not now`
 * again, because the state may be elsewhere by then.
 *
 * One case remains: the winner's node joins the state and is cut off before its reply arrives. The
 * loser may continue, and its state is joined a second time after the next partition.
 */

enum {
    RETRY_MS = 500,
    ROOM_MS = 20,
    HOLD_MS = 5,
    ROOM_WANTED = PH_ROOM_URGENT,
    RECORDS_MAX = 65536,
    TEXT_MAX = 200,
};

enum phase { SAVING, SAVED, SENT, JOINING };

/* The reply of the winner's node. */
enum outcome { JOINED = 0, STORED = 1, NOT_NOW = 2, OUTCOMES }; /* fixed: on the wire */

struct ph_merge {
    struct ph_hub_timer deadline; /* next attempt, or end of a delay */
    struct ph_merge *next, *before;
    struct ph_entry *entry;
    enum phase phase;
    uint16_t member;     /* winner's node; joining: the loser's node */
    uint64_t generation; /* joining: generation of the loser's node */
    uint64_t number;     /* number given by the loser's node */
    uint32_t attempt;    /* counts the sends after `not now`, from 1 */
    struct ph_figures figures;
    uint64_t hold_ms;                   /* kept: no attempt before this time */
    bool doubted;                       /* kept: `member` was cut off and may have the state */
    bool given_up;                      /* the loser had failed for good before */
    uint64_t peer, sent_ms;             /* sent: peer session and time of the last send */
    struct ph_lendable state;           /* state of the loser */
    struct ph_saved_state *saved_state; /* joining: the loser's state */
    uint32_t instance;                  /* joining: instance that joins it */
};

/* The outcomes of merges that one member has requested, so that each state is joined once. Covers
 * the numbers from `floor` on; a number is found at its remainder modulo the window. */
struct ph_merge_window {
    uint64_t generation, floor;
    struct ph_merge_known {
        bool done, stored;
        uint32_t refused; /* highest attempt answered `not now`; 0: none */
    } known[PH_MERGE_WINDOW];
};

/* ---- The lists of merges --------------------------------------------------------------------- */

static void fire(struct ph_hub *hub, struct ph_hub_timer *timer);

static struct ph_merge *merge_of(const struct ph_child *child)
{
    const struct ph_entry *entry = ph_child_entry(child);
    return entry ? ph_entry_rare(entry)->merge : NULL;
}

static struct ph_merge_list *list_of(struct ph_hub *hub, const struct ph_merge *merge)
{
    struct ph_merges *merges = &hub->cluster->merges;
    return merge->phase == JOINING ? &merges->joining : &merges->leaving;
}

static struct ph_merge *add(struct ph_hub *hub, struct ph_entry *entry, enum phase phase)
{
    struct ph_merge *merge = ph_alloc(sizeof *merge);
    merge->deadline.fire = fire;
    merge->entry = entry;
    merge->phase = phase;
    merge->attempt = 1;
    struct ph_merge_list *list = list_of(hub, merge);
    merge->before = list->last;
    *(merge->before ? &merge->before->next : &list->first) = merge;
    list->last = merge;
    ph_entry_edit(entry)->merge = merge;
    ph_mail_has_rival(entry);
    return merge;
}

static void free_merge(struct ph_merge *merge)
{
    ph_lendable_discard(&merge->state);
    ph_saved_state_put(merge->saved_state);
    ph_free(merge);
}

static void finish(struct ph_hub *hub, struct ph_merge *merge)
{
    struct ph_merge_list *list = list_of(hub, merge);
    *(merge->before ? &merge->before->next : &list->first) = merge->next;
    *(merge->next ? &merge->next->before : &list->last) = merge->before;
    ph_wheel_cancel(&hub->wheel, &merge->deadline.timer);
    ph_entry_edit(merge->entry)->merge = NULL;
    ph_cluster_touch(hub, merge->entry);
    free_merge(merge);
}

/* The deadlines stay in the wheel, which is freed together with them. */
static void free_list(struct ph_merge_list *list)
{
    while (list->first) {
        struct ph_merge *merge = list->first;
        list->first = merge->next;
        free_merge(merge);
    }
}

void ph_merges_fini(struct ph_hub *hub)
{
    struct ph_merges *merges = &hub->cluster->merges;
    free_list(&merges->leaving);
    free_list(&merges->joining);
    ph_conflicts_fini(&merges->conflicts);
}

static void wake_at(struct ph_hub *hub, struct ph_merge *merge, uint64_t delay_ms)
{
    ph_wheel_add(&hub->wheel, &merge->deadline.timer, hub->now_ms + delay_ms);
}

bool ph_merge_is_loser(const struct ph_entry *entry)
{
    return ph_entry_rare(entry)->merge && ph_entry_rare(entry)->merge->phase != JOINING;
}

bool ph_merge_is_winner(const struct ph_entry *entry)
{
    return ph_entry_rare(entry)->merge && ph_entry_rare(entry)->merge->phase == JOINING;
}

/* ---- The winner's node ----------------------------------------------------------------------- */

struct attempt {
    uint64_t number;
    uint32_t attempt;
};

static void answer(struct ph_member *member, struct attempt at, enum outcome outcome)
{
    struct ph_text *records = &member->merge_replies.records;
    ph_pack_uint(records, at.number);
    ph_pack_uint(records, at.attempt);
    ph_pack_uint(records, outcome);
    member->merge_replies.count++;
}

static struct ph_merge_known *known_of(struct ph_merge_window *window, uint64_t number)
{
    return &window->known[number % PH_MERGE_WINDOW];
}

/* The sender has no merge in progress below `floor`, so those outcomes can be forgotten. */
static void raise_floor(struct ph_merge_window *window, uint64_t floor)
{
    if (floor >= window->floor + PH_MERGE_WINDOW) {
        memset(window->known, 0, sizeof window->known);
        window->floor = floor;
    }
    for (; window->floor < floor; window->floor++)
        *known_of(window, window->floor) = (struct ph_merge_known){0};
}

static struct ph_merge_window *window_of(struct ph_member *member)
{
    if (!member->merge_window)
        member->merge_window = ph_alloc(sizeof *member->merge_window);
    if (member->merge_window->generation != member->info.generation)
        *member->merge_window = (struct ph_merge_window){.generation = member->info.generation};
    return member->merge_window;
}

/* Remembers the outcome and replies, unless the sender's hub was restarted since: the numbers of
 * its new generation mean other merges. */
static void decide(struct ph_member *member, uint64_t generation, struct attempt at,
                   enum outcome outcome)
{
    struct ph_merge_window *window = member->merge_window;
    if (member->info.generation != generation || window->generation != generation)
        return;
    struct ph_merge_known *known = known_of(window, at.number);
    if (at.number >= window->floor) {
        known->done = outcome != NOT_NOW;
        known->stored = outcome == STORED;
        known->refused = known->done ? known->refused : at.attempt;
    }
    answer(member, at, outcome);
}

struct offer {
    struct attempt about;
    uint64_t floor, ran_ms, updates;
    const char *id;
    size_t length;
    const void *state;
    size_t state_length;
};

static bool can_join(const struct ph_hub *hub, const struct ph_entry *entry)
{
    return entry && ph_entry_spec_rcu(entry) && entry->has_child && !ph_entry_rare(entry)->merge &&
           ph_child_state(ph_entry_child(entry)) == PH_STATE_RUNNING && !hub->fenced;
}

static void join(struct ph_hub *hub, struct ph_member *member, const struct offer *offer,
                 struct ph_entry *entry)
{
    struct ph_child *child = ph_entry_child(entry);
    struct ph_saved_state *saved_state =
        ph_saved_state_create(member->info.name, offer->state, offer->state_length);
    if (!saved_state) {
        decide(member, member->info.generation, offer->about, NOT_NOW);
        return;
    }
    saved_state->ran_ms = offer->ran_ms;
    saved_state->updates = offer->updates;
    saved_state->stays_ms =
        hub->now_ms - atomic_load_explicit(&child->since_ms, memory_order_relaxed);
    struct ph_merge *merge = add(hub, entry, JOINING);
    merge->member = member->slot;
    merge->generation = member->info.generation;
    merge->number = offer->about.number;
    merge->attempt = offer->about.attempt;
    merge->saved_state = saved_state;
    merge->instance = atomic_load_explicit(&child->instance, memory_order_relaxed);
    ph_child_order(child, (struct ph_order){.type = PH_ORDER_MERGE, .saved_state = saved_state});
}

static bool is_joining(const struct ph_entry *entry, const struct ph_member *member,
                       uint64_t number)
{
    const struct ph_merge *merge = entry ? ph_entry_rare(entry)->merge : NULL;
    return merge && ph_merge_is_winner(entry) && merge->member == member->slot &&
           merge->generation == member->info.generation && merge->number == number;
}

/* The order matters: a known outcome is repeated before anything else, so that no duplicate of a
 * request can join the state again. */
static void receive(struct ph_hub *hub, struct ph_member *member, const struct offer *offer)
{
    struct ph_merge_window *window = window_of(member);
    struct ph_entry *entry = ph_directory_find_rcu(hub->directory, offer->id, offer->length);
    uint64_t number = offer->about.number;
    if (offer->floor > number || number - offer->floor >= PH_MERGE_WINDOW) {
        ph_cluster_count_refused(hub->cluster);
        return;
    }
    raise_floor(window, offer->floor);
    if (number < window->floor)
        return; /* the sender has its reply already */
    const struct ph_merge_known *known = known_of(window, number);
    if (known->done)
        answer(member, offer->about, known->stored ? STORED : JOINED);
    else if (offer->about.attempt <= known->refused)
        answer(member, offer->about, NOT_NOW);
    else if (is_joining(entry, member, number))
        return; /* the reply follows when the state is joined */
    else if (can_join(hub, entry))
        join(hub, member, offer, entry);
    else
        decide(member, member->info.generation, offer->about, NOT_NOW);
}

void ph_cluster_read_merge_requests(struct ph_hub *hub, struct ph_member *member,
                                    struct ph_unpack *frame)
{
    uint32_t count = ph_unpack_array(frame, RECORDS_MAX);
    for (uint32_t i = 0; i < count; i++) {
        struct offer offer = {.about.number = ph_unpack_uint(frame, UINT64_MAX / 2)};
        offer.about.attempt = (uint32_t)ph_unpack_uint(frame, UINT32_MAX);
        offer.floor = ph_unpack_uint(frame, UINT64_MAX / 2);
        offer.id = ph_unpack_str(frame, PH_ID_MAX, &offer.length);
        offer.ran_ms = ph_unpack_uint(frame, UINT64_MAX);
        offer.updates = ph_unpack_uint(frame, UINT64_MAX);
        const struct ph_text *attached = ph_attachment_read(member, frame);
        offer.state_length = attached ? attached->length : 0;
        offer.state = attached ? attached->data
                               : ph_unpack_bin(frame, PH_STATE_BYTES_MAX, &offer.state_length);
        if (frame->broken)
            return;
        receive(hub, member, &offer);
    }
}

/* Ends a merge into an instance here, and tells the loser's node how. */
static void end_join(struct ph_hub *hub, struct ph_merge *merge, enum outcome outcome)
{
    decide(hub->cluster->members[merge->member], merge->generation,
           (struct attempt){merge->number, merge->attempt}, outcome);
    finish(hub, merge);
}

void ph_cluster_child_merged(struct ph_hub *hub, struct ph_child *child, int code, const char *why)
{
    struct ph_merge *merge = merge_of(child);
    if (!merge || merge->phase != JOINING)
        return;
    const struct ph_saved_state *saved_state = merge->saved_state;
    if (code == 0) {
        hub->cluster->merges.joined++;
        ph_rivals_note_merged(merge->entry);
        ph_stream_note_change(merge->entry);
        ph_hub_record(hub, "child_merged", child->id, 0,
                      "with %zu bytes from %s, which ran %llu ms and handled %llu messages",
                      saved_state->length, saved_state->from,
                      (unsigned long long)saved_state->ran_ms,
                      (unsigned long long)saved_state->updates);
    } else {
        ph_conflict_store(hub, child->id, merge->saved_state, why);
    }
    end_join(hub, merge, code ? STORED : JOINED);
}

/* The state may be the cause, and would then end each further instance. */
void ph_merge_crashed(struct ph_hub *hub, struct ph_child *child)
{
    const struct ph_merge *merge = merge_of(child);
    if (merge && merge->instance == atomic_load_explicit(&child->instance, memory_order_relaxed))
        ph_cluster_child_merged(hub, child, PH_EFAILED,
                                "the instance that was to merge it has ended by itself");
}

void ph_merge_check(struct ph_hub *hub, struct ph_entry *entry)
{
    const struct ph_child *child = ph_entry_child(entry);
    if (!ph_merge_is_winner(entry))
        return;
    enum ph_state state = child ? ph_child_state(child) : PH_STATES;
    if (!child || state == PH_STATE_BACKOFF || state == PH_STATE_FAILED ||
        atomic_load_explicit(&child->instance, memory_order_relaxed) !=
            ph_entry_rare(entry)->merge->instance)
        end_join(hub, ph_entry_rare(entry)->merge, NOT_NOW);
}

/* ---- The loser's node ------------------------------------------------------------------------ */

/* The lowest number in progress. The list is in ascending order of the numbers. */
static uint64_t floor_of(const struct ph_merges *merges)
{
    return merges->leaving.first ? merges->leaving.first->number : merges->next_number + 1;
}

bool ph_merge_has_room(struct ph_hub *hub, struct ph_entry *entry)
{
    const struct ph_merges *merges = &hub->cluster->merges;
    if (merges->next_number + 1 - floor_of(merges) < PH_MERGE_WINDOW)
        return true;
    ph_move_wait(hub, entry, HOLD_MS);
    return false;
}

uint64_t ph_merge_ran_ms(const struct ph_hub *hub, const struct ph_child *child)
{
    uint64_t since_ms = atomic_load_explicit(&child->since_ms, memory_order_relaxed);
    return ph_child_state(child) == PH_STATE_RUNNING ? hub->now_ms - since_ms : 0;
}

void ph_merge_begin(struct ph_hub *hub, struct ph_entry *entry)
{
    struct ph_merges *merges = &hub->cluster->merges;
    struct ph_super_call call = {.event = PH_SUPER_MOVE, .forced = true, .yields = true};
    struct ph_merge *merge = add(hub, entry, SAVING);
    enum ph_state state = ph_child_state(ph_entry_child(entry));
    merge->number = ++merges->next_number;
    merge->given_up = state == PH_STATE_FAILED;
    merge->figures.ran_ms = ph_merge_ran_ms(hub, ph_entry_child(entry));
    ph_super_handle(hub, ph_entry_child(entry), &call);
}

/* Removes the loser: its state was joined, stored, or is not needed. */
static void complete(struct ph_hub *hub, struct ph_merge *merge, const char *how)
{
    struct ph_child *child = ph_entry_child(merge->entry);
    struct ph_super_call call = {.event = PH_SUPER_MOVED};
    ph_hub_record_text(hub, "child_stopped", child->id, child->cause, how);
    finish(hub, merge);
    ph_super_handle(hub, child, &call);
}

/* Resumes the loser with its state, because no other instance runs any more. */
static void roll_back(struct ph_hub *hub, struct ph_merge *merge, const char *why)
{
    struct ph_child *child = ph_entry_child(merge->entry);
    struct ph_super_call call = {.event = PH_SUPER_RETURN};
    ph_hub_record(hub, "merge_aborted", child->id, child->cause, "%s: it goes on here", why);
    if (merge->state.text.length)
        ph_rivals_load(hub, merge->entry, ph_lendable_own(&merge->state));
    finish(hub, merge);
    ph_super_handle(hub, child, &call);
}

static void keep(struct ph_hub *hub, struct ph_merge *merge, uint64_t hold_ms)
{
    merge->phase = SAVED;
    merge->hold_ms = hub->now_ms + hold_ms;
    wake_at(hub, merge, hold_ms ? hold_ms : RETRY_MS);
    ph_cluster_touch(hub, merge->entry);
}

/* An instance that has handled no message has changed nothing, so there is no state to merge. That
 * only holds if it did not begin with the state of an earlier one. */
static bool has_done_nothing(const struct ph_child *child)
{
    struct ph_child_info info;
    ph_child_inspect_rcu(child, &info);
    return ph_child_kind(child)->counts_work && !info.handled && !ph_child_entry(child)->has_state;
}

static void take_state(struct ph_hub *hub, struct ph_merge *merge, struct ph_text *state)
{
    const struct ph_child *child = ph_entry_child(merge->entry);
    struct ph_child_info info;
    ph_child_inspect_rcu(child, &info);
    merge->figures.updates = info.handled;
    merge->state.text = ph_text_take(state);
    if (has_done_nothing(child))
        complete(hub, merge, "it gave way, and had handled nothing");
    else if (merge->state.text.length)
        keep(hub, merge, 0);
    else if (merge->state.text.data)
        complete(hub, merge, "it gave way, and had no state");
    else
        complete(hub, merge, "it gave way, and left no state");
}

bool ph_merge_saved(struct ph_hub *hub, struct ph_child *child, struct ph_text *state)
{
    struct ph_merge *merge = merge_of(child);
    bool ours = merge && merge->phase == SAVING;
    if (ours)
        take_state(hub, merge, state);
    else if (merge && merge->phase == JOINING)
        end_join(hub, merge, NOT_NOW); /* it moves away */
    return ours;
}

bool ph_merge_not_saved(struct ph_hub *hub, struct ph_child *child, const char *why)
{
    struct ph_merge *merge = merge_of(child);
    struct ph_super_call call = {.event = PH_SUPER_STOP};
    if (!merge || merge->phase != SAVING)
        return false;
    ph_hub_record(hub, "state_lost", child->id, 0, "it gives way and cannot be saved: %s", why);
    finish(hub, merge);
    ph_super_handle(hub, child, &call);
    return true;
}

bool ph_merge_would_win(const struct ph_hub *hub, const struct ph_transfer *move)
{
    return move->bytes && !move->idle && move->fences == hub->cluster->fences &&
           ph_entry_spec_rcu(move->entry) && !has_done_nothing(ph_entry_child(move->entry)) &&
           ph_rivals_would_win(hub, move->entry);
}

void ph_merge_adopt(struct ph_hub *hub, struct ph_entry *entry, struct ph_text *state,
                    uint64_t ran_ms)
{
    struct ph_merge *merge = add(hub, entry, SAVING);
    merge->figures.ran_ms = ran_ms;
    merge->number = ++hub->cluster->merges.next_number;
    take_state(hub, merge, state);
}

/* Fields of a record: number, attempt, lowest number in progress, id, run time, handled messages,
 * state. */
static void put_merge(struct ph_hub *hub, struct ph_merge *merge, struct ph_member *member)
{
    struct ph_batch *batch = &member->merge_requests;
    struct ph_text *records = &batch->records;
    ph_pack_uint(records, merge->number);
    ph_pack_uint(records, merge->attempt);
    ph_pack_uint(records, floor_of(&hub->cluster->merges));
    ph_pack_str(records, merge->entry->id, merge->entry->id_length);
    ph_pack_uint(records, merge->figures.ran_ms);
    ph_pack_uint(records, merge->figures.updates);
    if (ph_attachment_fits(hub, member, batch, merge->state.text.length))
        ph_attachment_put(batch, &merge->state);
    else
        ph_pack_bin(records, merge->state.text.data, merge->state.text.length);
    batch->count++;
    if (batch->attachment || records->length >= ROOM_WANTED)
        ph_member_flush(hub, member, PH_FRAME_MERGE_REQUESTS, batch);
    merge->peer = member->info.peer;
    merge->sent_ms = hub->now_ms;
}

/* The number must lie within the window that the winner's node remembers, see the head of this
 * file. */
static bool can_send(struct ph_hub *hub, const struct ph_merge *merge,
                     const struct ph_member *member)
{
    return ph_member_is_linked(member) &&
           merge->number - floor_of(&hub->cluster->merges) < PH_MERGE_WINDOW &&
           hub->ports.link->room(hub->ports.context, member->info.peer) >= ROOM_WANTED;
}

static void send_to(struct ph_hub *hub, struct ph_merge *merge, struct ph_member *member)
{
    if (!can_send(hub, merge, member)) {
        keep(hub, merge, ROOM_MS);
        return;
    }
    merge->phase = SENT;
    merge->doubted = false;
    merge->member = member->slot;
    put_merge(hub, merge, member);
    wake_at(hub, merge, RETRY_MS);
}

/* Repeats the request after a session has ended, which may have lost it, or without a reply for
 * long. Within a session nothing is lost. */
static void send_again(struct ph_hub *hub, struct ph_merge *merge)
{
    struct ph_member *member = hub->cluster->members[merge->member];
    bool due = member->info.peer != merge->peer ||
               hub->now_ms >= merge->sent_ms + hub->options.migrate_timeout_ms;
    if (due && can_send(hub, merge, member))
        put_merge(hub, merge, member);
    wake_at(hub, merge, RETRY_MS);
}

static void fire(struct ph_hub *hub, struct ph_hub_timer *timer)
{
    struct ph_merge *merge = ph_container_of(timer, struct ph_merge, deadline);
    if (merge->phase == SENT)
        send_again(hub, merge);
    else
        ph_cluster_touch(hub, merge->entry);
}

/* All nodes of the hub end, so no node is left to receive the state. */
static void abandon(struct ph_hub *hub, struct ph_merge *merge)
{
    struct ph_child *child = ph_entry_child(merge->entry);
    struct ph_super_call call = {.event = PH_SUPER_STOP};
    if (merge->phase != SAVING)
        complete(hub, merge,
                 "it gave way, and its state is lost: no node took it before this one ended");
    else if (!ph_super_ends(child))
        ph_super_handle(hub, child, &call);
}

static void store_as_conflict(struct ph_hub *hub, struct ph_merge *merge, const char *why)
{
    ph_conflict_keep(hub, merge->entry, &merge->state.text, &merge->figures, why);
    complete(hub, merge, "it gave way, and its state is a conflict here");
}

/* May this loser resume? The winner is gone, and several losers may wait for it. The one with the
 * highest epoch resumes, then the one with the lowest name hash; the others merge with it. */
static bool goes_on_first(const struct ph_cluster *cluster, const struct ph_entry *entry)
{
    uint64_t own = atomic_load_explicit(&ph_entry_child(entry)->epoch, memory_order_relaxed);
    for (const struct ph_placement *at = ph_entry_first_rcu(entry); at;
         at = ph_placement_next_rcu(at)) {
        struct ph_placed placed;
        if (at->member == 0 || !ph_cluster_in_view(cluster, at->member) ||
            ph_directory_is_void(cluster->directory, at))
            continue;
        ph_placement_read_rcu(at, &placed);
        if (placed.epoch > own ||
            (placed.epoch == own &&
             cluster->members[at->member]->info.name_hash < cluster->members[0]->info.name_hash))
            return false;
    }
    return true;
}

/* The former winner's node was cut off and may have joined the state already. Another instance has
 * taken over: joining the state there could count it twice, so it becomes a conflict on this
 * node. */
static void leave_doubted(struct ph_hub *hub, struct ph_merge *merge)
{
    char why[TEXT_MAX];
    snprintf(why, sizeof why, "%s was cut off before it said whether it has it",
             hub->cluster->members[merge->member]->info.name);
    store_as_conflict(hub, merge, why);
}

/* The winner cannot begin on its node, and waits for a move that the loser would block. One that
 * its node cannot run is moved to a third node all the same; one that waits for its place is
 * not. */
static bool has_to_move(const struct ph_hub *hub, const struct ph_entry *entry,
                        const struct ph_placement *other)
{
    const struct ph_spec *spec = ph_entry_spec_rcu(entry);
    const struct ph_member *holder = hub->cluster->members[other->member];
    uint16_t owner = ph_cluster_owner(hub->cluster, entry);
    struct ph_placed placed;
    ph_placement_read_rcu(other, &placed);
    if (placed.state != PH_STATE_BACKOFF || owner == other->member || owner == PH_NO_MEMBER)
        return false;
    return (owner == 0 && ph_entry_unfit_rcu(entry, other->member)) ||
           ((ph_hub_guides(hub, spec) || (ph_spec_is_job(spec) && ph_entry_pin(entry))) &&
            (!placed.instance || !ph_member_may_run(&holder->info, spec, NULL)));
}

/*
 * What happens to the state of a loser, in this order:
 *
 *   the child is not wanted any more     dropped
 *   the winner has failed for good       the loser resumes; conflict here if it had failed, too
 *   the last receiver is in doubt        conflict here, see leave_doubted
 *   the winner only waits to come here   the loser resumes
 *   the winner has to move first         conflict here, see has_to_move
 *   the winner is a job between runs     conflict here, since its next run may be days away
 *   a winner runs                        sent there
 *   no instance is left                  one of the losers resumes
 *   otherwise                            look again later
 */
static void look_saved(struct ph_hub *hub, struct ph_merge *merge)
{
    struct ph_cluster *cluster = hub->cluster;
    struct ph_entry *entry = merge->entry;
    const struct ph_placement *other = ph_cluster_live_placement(cluster, entry, 0);
    struct ph_placed placed = {.state = PH_STATES};
    if (other)
        ph_placement_read_rcu(other, &placed);
    if (!ph_entry_spec_rcu(entry))
        complete(hub, merge, "it gave way, and was stopped meanwhile");
    else if (placed.state == PH_STATE_FAILED && merge->given_up)
        store_as_conflict(hub, merge, "both were given up");
    else if (placed.state == PH_STATE_FAILED)
        roll_back(hub, merge, "the other one was given up");
    else if (other && placed.state != PH_STATE_MOVING && merge->doubted &&
             other->member != merge->member)
        leave_doubted(hub, merge);
    else if (placed.state == PH_STATE_BACKOFF && !placed.instance &&
             ph_cluster_owner(cluster, entry) == 0 && !ph_cluster_needs_quorum(hub) &&
             !ph_entry_spec_rcu(entry)->every)
        roll_back(hub, merge, "the other one has never begun");
    else if (other && has_to_move(hub, entry, other))
        store_as_conflict(hub, merge, "the one that stays has yet to reach its node");
    else if (placed.state == PH_STATE_BACKOFF && ph_entry_spec_rcu(entry)->every)
        store_as_conflict(hub, merge, "the one that stays waits for its next run");
    else if (other && placed.state != PH_STATE_MOVING)
        send_to(hub, merge, cluster->members[other->member]);
    else if (goes_on_first(cluster, entry) && !ph_cluster_is_too_early(hub, entry))
        roll_back(hub, merge, "the other one is gone");
    else
        wake_at(hub, merge, RETRY_MS);
}

void ph_merge_look(struct ph_hub *hub, struct ph_entry *entry)
{
    struct ph_merge *merge = ph_entry_rare(entry)->merge;
    if (hub->cluster->abandoned)
        abandon(hub, merge);
    else if (merge->phase == SAVED && hub->now_ms >= merge->hold_ms)
        look_saved(hub, merge);
}

void ph_merge_fence(struct ph_hub *hub, struct ph_entry *entry)
{
    struct ph_merge *merge = ph_entry_rare(entry)->merge;
    if (!ph_merge_is_loser(entry))
        return;
    if (merge->phase == SAVING && !ph_super_ends(ph_entry_child(entry)))
        ph_hub_record_text(hub, "state_lost", entry->id, 0, "it was killed before it had saved it");
    else if (merge->phase == SAVED && !ph_entry_spec_rcu(entry))
        look_saved(hub, merge);
}

void ph_merges_lost(struct ph_hub *hub, uint16_t member)
{
    for (struct ph_merge *at = hub->cluster->merges.leaving.first; at; at = at->next) {
        if (at->phase != SENT || at->member != member)
            continue;
        at->doubted = !hub->cluster->members[member]->gone;
        keep(hub, at, 0);
    }
}

/* Finds the merge that the reply is about. The reply to an earlier attempt, or of a node that the
 * state was not sent to last, is ignored. */
static struct ph_merge *find_sent(struct ph_cluster *cluster, const struct ph_member *member,
                                  struct attempt at)
{
    struct ph_merge *merge = cluster->merges.leaving.first;
    while (merge && merge->number != at.number)
        merge = merge->next;
    return merge && merge->member == member->slot && merge->attempt == at.attempt ? merge : NULL;
}

/* The winner cannot join now: sends the state again after a pause, to the node that then has the
 * winner. */
static void try_again(struct ph_hub *hub, struct ph_merge *merge)
{
    merge->attempt++;
    keep(hub, merge, ph_entry_spec_rcu(merge->entry) ? RETRY_MS : 0);
}

void ph_cluster_read_merge_replies(struct ph_hub *hub, struct ph_member *member,
                                   struct ph_unpack *frame)
{
    uint32_t count = ph_unpack_array(frame, RECORDS_MAX);
    for (uint32_t i = 0; i < count; i++) {
        struct attempt at = {.number = ph_unpack_uint(frame, UINT64_MAX)};
        at.attempt = (uint32_t)ph_unpack_uint(frame, UINT32_MAX);
        enum outcome outcome = (enum outcome)ph_unpack_uint(frame, OUTCOMES - 1);
        if (frame->broken)
            return;
        struct ph_merge *merge = find_sent(hub->cluster, member, at);
        char how[TEXT_MAX];
        snprintf(how, sizeof how, "it gave way to the one on %s, which %s", member->info.name,
                 outcome == JOINED ? "has its state"
                                   : "does not merge: its state is a conflict "
                                     "there");
        if (merge && outcome != NOT_NOW)
            complete(hub, merge, how);
        else if (merge && merge->phase == SENT)
            try_again(hub, merge);
    }
}

void ph_merge_child_gone(struct ph_hub *hub, struct ph_entry *entry)
{
    if (ph_merge_is_winner(entry))
        end_join(hub, ph_entry_rare(entry)->merge, NOT_NOW);
    else if (ph_entry_rare(entry)->merge)
        finish(hub, ph_entry_rare(entry)->merge);
}
