/* The list of a hub's moves: how one is added and ended, what is kept of it afterwards, and how
 * many states may be in flight. See move.h for the states of a move. */
#include "engine/cluster/move.h"

#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/pool.h"
#include "engine/cluster/allowed.h"
#include "engine/cluster/move_batch.h"
#include "engine/cluster/move_copy.h"

enum {
    DONE_MAX = 1000,
    SOURCE_MARKS = (1 << 5) - 1, /* all bits of an entry's `came_from` */
    SAVES_FIRST = 64,            /* concurrent saves, until typical state sizes are known */
};

static void unlink_move(struct ph_cluster *cluster, struct ph_transfer *move)
{
    if (cluster->moves.review_at == move)
        cluster->moves.review_at = move->next;
    *(move->before ? &move->before->next : &cluster->moves.first) = move->next;
    if (move->next)
        move->next->before = move->before;
}

void ph_move_copy_drop(struct ph_transfer *move)
{
    if (!move->copy)
        return;
    ph_text_discard(&move->copy->bytes);
    ph_block_hashes_fini(&move->copy->hashes);
    ph_free(move->copy);
    move->copy = NULL;
}

void ph_move_free(struct ph_transfer *move)
{
    ph_move_copy_drop(move);
    ph_lendable_discard(&move->state);
    ph_free(move->error);
    ph_pool_give(move, sizeof *move + strlen(move->id) + 1);
}

struct ph_transfer *ph_move_add(struct ph_hub *hub, struct ph_entry *entry, uint16_t member,
                                bool incoming, enum ph_move_phase phase)
{
    struct ph_cluster *cluster = hub->cluster;
    struct ph_transfer *move = ph_pool_take_zeroed(sizeof *move + entry->id_length + 1);
    move->entry = entry;
    memcpy(move->id, entry->id, entry->id_length + 1u);
    move->fences = cluster->fences;
    move->member = member;
    move->losses = cluster->members[member]->losses;
    CDS_INIT_LIST_HEAD(&move->queued);
    move->incoming = incoming;
    move->phase = phase;
    move->began_ms = hub->now_ms;
    ph_routed_messages_init(&move->unread);
    move->next = cluster->moves.first;
    if (move->next)
        move->next->before = move;
    cluster->moves.first = move;
    ph_entry_edit_more(entry)->move = move;
    *(incoming ? &cluster->moves.in : &cluster->moves.out) += 1;
    return move;
}

void ph_move_arm(struct ph_hub *hub, struct ph_transfer *move, uint64_t after_ms,
                 void (*fire)(struct ph_hub *, struct ph_hub_timer *))
{
    move->deadline.fire = fire;
    ph_wheel_add(&hub->wheel, &move->deadline.timer, ph_deadline(hub->now_ms, after_ms));
}

void ph_move_disarm(struct ph_hub *hub, struct ph_transfer *move)
{
    ph_wheel_cancel(&hub->wheel, &move->deadline.timer);
    ph_move_batch_leave(hub, move);
}

void ph_move_set_error(struct ph_transfer *move, const char *error)
{
    char *copy = *error ? ph_copy_text(error, strnlen(error, PH_MOVE_TEXT_MAX)) : NULL;
    ph_free(move->error);
    move->error = copy;
}

bool ph_move_is_early(const struct ph_transfer *move)
{
    return !move->incoming && (move->phase == PH_MOVE_PREPARING || move->phase == PH_MOVE_COPYING);
}

void ph_move_reserve(struct ph_hub *hub, struct ph_transfer *move, uint64_t bytes)
{
    struct ph_cluster *cluster = hub->cluster;
    uint64_t *sum = move->incoming ? &cluster->moves.copies_bytes : &cluster->moves.bytes;
    *sum += bytes - move->reserved;
    move->reserved = bytes;
}

static void evict_oldest(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    struct ph_transfer *oldest = cluster->moves.done_first;
    cluster->moves.done_first = oldest->next;
    cluster->moves.done_count--;
    ph_prefetch_bytes(oldest->next, sizeof *oldest + PH_CACHE_LINE);
    ph_move_free(oldest);
}

static void count_flow(struct ph_member *member, const struct ph_transfer *move)
{
    struct ph_flow *flow = move->incoming ? &member->received : &member->sent;
    flow->moves++;
    flow->last_ms = move->ended_ms;
    flow->bytes += move->bytes;
}

/* The member as `came_from` has it: never 0, and the same for slots that are so far apart. */
static unsigned source_mark(uint16_t member)
{
    return 1u + member % (unsigned)SOURCE_MARKS;
}

static void note_arrival(struct ph_cluster *cluster, const struct ph_transfer *move)
{
    move->entry->came_from = source_mark(move->member) & SOURCE_MARKS;
    ph_arrivals_note(&cluster->moves.arrivals,
                     (struct ph_arrival){move->member, move->number, move->epoch});
}

/* What each side may need after a complete move. */
static void remember(struct ph_hub *hub, struct ph_transfer *move)
{
    ph_retention_drop(hub, move->entry);
    if (move->incoming)
        note_arrival(hub->cluster, move);
    else if (move->hot && hub->options.hot_handover)
        ph_retention_keep(hub, move, ph_lendable_own(&move->state));
}

void ph_move_finish(struct ph_hub *hub, struct ph_transfer *move, enum ph_move_phase phase,
                    const char *error)
{
    struct ph_cluster *cluster = hub->cluster;
    struct ph_entry *entry = move->entry;
    *(move->incoming ? &cluster->moves.in : &cluster->moves.out) -= 1;
    cluster->moves.saving -= move->counted;
    ph_pacing_saved(hub, move, 0);
    ph_move_reserve(hub, move, 0);
    ph_move_copy_drop(move);
    if (move->turn.bytes || move->ready)
        ph_turn_end(hub, move);
    cds_list_del_init(&move->queued);
    move->ready = false;
    unlink_move(cluster, move);
    ph_move_disarm(hub, move);
    move->phase = phase;
    move->ended_ms = hub->now_ms;
    if (!move->incoming)
        ph_move_leave_windows(hub, move);
    bool counts = phase == PH_MOVE_DONE && !move->places;
    if (counts && !move->incoming)
        ph_histogram_add(&cluster->moves.times, move->ended_ms - move->began_ms);
    if (counts)
        count_flow(cluster->members[move->member], move);
    ph_move_set_error(move, error);
    if (ph_entry_move(entry) == move)
        ph_entry_edit_more(entry)->move = NULL;
    if (phase == PH_MOVE_DONE)
        remember(hub, move);
    ph_lendable_discard(&move->state);
    move->entry = NULL;
    if (phase != PH_MOVE_DONE) /* otherwise the child comes up or goes, which causes a look */
        ph_cluster_touch(hub, entry);
    move->next = NULL;
    *cluster->moves.done_last = move;
    cluster->moves.done_last = &move->next;
    if (++cluster->moves.done_count > DONE_MAX)
        evict_oldest(hub);
}

/* If the arrival may have been displaced, a child that came from that member is taken for the one:
 * a source that is told "never" would merge its state a second time. One that came from elsewhere
 * is not, or the source would drop the only copy of its state. */
bool ph_move_has_come(const struct ph_hub *hub, const struct ph_entry *entry, uint16_t member,
                      uint64_t number, uint64_t epoch)
{
    enum ph_arrival_answer answer =
        ph_arrivals_find(&hub->cluster->moves.arrivals, (struct ph_arrival){member, number, epoch});
    return answer == PH_ARRIVAL_KNOWN ||
           (answer == PH_ARRIVAL_UNSURE && entry && entry->came_from == source_mark(member));
}

bool ph_move_is_sent(const struct ph_entry *entry)
{
    return ph_entry_move(entry) && !ph_entry_move(entry)->incoming &&
           ph_entry_move(entry)->phase == PH_MOVE_SENT;
}

bool ph_move_is_overdue(const struct ph_entry *entry)
{
    const struct ph_transfer *move = ph_entry_move(entry);
    return move && move->late && move->phase == PH_MOVE_SAVING;
}

bool ph_cluster_child_arrives(const struct ph_child *child)
{
    return ph_child_entry(child) && ph_entry_move(ph_child_entry(child)) &&
           ph_entry_move(ph_child_entry(child))->incoming;
}

bool ph_cluster_child_is_standby(const struct ph_child *child)
{
    return ph_child_is_replica(child) ||
           (ph_child_entry(child) && ph_move_is_standby(ph_child_entry(child)));
}

bool ph_move_takes_mail(const struct ph_entry *entry)
{
    return !ph_entry_move(entry) || ph_move_is_early(ph_entry_move(entry));
}

bool ph_move_is_standby(const struct ph_entry *entry)
{
    const struct ph_transfer *move = ph_entry_move(entry);
    return move && move->incoming &&
           (move->phase == PH_MOVE_PREPARING || move->phase == PH_MOVE_STANDBY);
}

/* Programs without a socket may take long to end, and few leave a memfd. They are exempt from the
 * limit on bytes in flight, so that they neither wait for it nor use it up. */
bool ph_move_may_be_large(const struct ph_child *child)
{
    return ph_child_kind(child)->can_prepare(ph_child_spec_rcu(child));
}

/* The sizes of states are unknown until they are saved, so the limit uses an estimate: the number
 * of current saves times the size of recent states. The number of concurrent saves grows with the
 * number of sizes seen. One child may be saved in any room, whatever the estimate. */
bool ph_moves_may_save(const struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    uint64_t allowed = SAVES_FIRST + cluster->moves.saved;
    uint64_t guessed = cluster->moves.saving * cluster->moves.state_bytes;
    uint64_t writing = ph_in_transit_writing(&hub->child_host.in_transit);
    uint64_t expected = cluster->moves.bytes + (guessed > writing ? guessed : writing);
    if (!cluster->moves.saving && cluster->moves.bytes < PH_IN_TRANSIT_MAX)
        return true;
    return cluster->moves.saving < allowed &&
           expected + cluster->moves.state_bytes <= PH_IN_TRANSIT_MAX;
}

/* The estimate also charges saves that are slow, or never end. A child that a worker has turned
 * away must not wait for those, so such children go one by one as the real bytes allow. */
static bool may_retry(const struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    uint64_t bytes = cluster->moves.bytes + ph_in_transit_writing(&hub->child_host.in_transit);
    return hub->now_ms >= cluster->moves.retry_save_ms &&
           (!bytes || bytes + cluster->moves.state_bytes <= PH_IN_TRANSIT_MAX);
}

struct ph_transfer *ph_moves_next_ready(const struct ph_hub *hub)
{
    const struct cds_list_head *ready = &hub->cluster->moves.ready;
    if (ready->next == ready)
        return NULL;
    struct ph_transfer *move = cds_list_first_entry(ready, struct ph_transfer, queued);
    return ph_moves_may_save(hub) || (move->crowded && may_retry(hub)) ? move : NULL;
}

void ph_move_note_saved(struct ph_hub *hub, struct ph_transfer *move)
{
    struct ph_cluster *cluster = hub->cluster;
    uint64_t bytes = move->bytes;
    cluster->moves.retry_save_ms = 0;
    if (!move->counted)
        return;
    move->counted = false;
    cluster->moves.saved++;
    cluster->moves.saving--;
    /* The estimate follows growth at once and falls slowly, so that it errs on the safe side. */
    cluster->moves.state_bytes =
        bytes > cluster->moves.state_bytes ? bytes : (cluster->moves.state_bytes * 7 + bytes) / 8;
    ph_pacing_sized(hub, cluster->members[move->member]);
}

/* It takes half of the room at most, so that one slow process does not stop all other moves. */
void ph_move_has_size(struct ph_hub *hub, const struct ph_child *child, uint64_t bytes)
{
    struct ph_transfer *move = ph_child_entry(child) ? ph_entry_move(ph_child_entry(child)) : NULL;
    if (!move || !move->counted)
        return;
    move->bytes = bytes;
    ph_move_note_saved(hub, move);
    ph_move_reserve(hub, move, bytes < PH_IN_TRANSIT_MAX / 2 ? bytes : PH_IN_TRANSIT_MAX / 2);
}

bool ph_move_is_lost(const struct ph_hub *hub, const struct ph_transfer *move)
{
    return move->refused || move->losses != hub->cluster->members[move->member]->losses;
}

bool ph_move_was_ignored(const struct ph_hub *hub, const struct ph_transfer *move)
{
    return move->sent_session == hub->cluster->members[move->member]->bye_session &&
           !move->confirmed && !move->seen;
}

/* ---- Entries that wait for the budget -------------------------------------------------------- */

void ph_move_wait_for_budget(struct ph_cluster *cluster, struct ph_entry *entry)
{
    if (entry->waiting)
        return;
    entry->waiting = true;
    ph_fifo_put(&cluster->moves.waiting, entry);
}

void ph_moves_hold_no_longer(struct ph_cluster *cluster)
{
    cluster->moves.hold_ms = 0;
}

void ph_move_wait(struct ph_hub *hub, struct ph_entry *entry, uint64_t hold_ms)
{
    hub->cluster->moves.hold_ms = hub->now_ms + hold_ms;
    ph_move_wait_for_budget(hub->cluster, entry);
}

/* ---- Answers --------------------------------------------------------------------------------- */

void ph_move_answer(struct ph_member *member, struct ph_move_subject about, int code,
                    const char *why)
{
    struct ph_text *records = &member->move_replies.records;
    size_t length = strlen(why);
    ph_move_batch_end_range(member); /* answers about one child stay in their order */
    ph_pack_uint(records, about.verb);
    ph_pack_uint(records, about.number);
    ph_pack_str(records, about.id, about.length);
    ph_pack_uint(records, (uint64_t)-code);
    ph_pack_str(records, why, length < PH_MOVE_TEXT_MAX ? length : PH_MOVE_TEXT_MAX);
    member->move_replies.count++;
}

struct ph_move_subject ph_move_about(const struct ph_entry *entry, enum ph_move_verb verb,
                                     uint64_t number)
{
    return (struct ph_move_subject){verb, number, entry->id, entry->id_length};
}

/* ---- The kind of a move ---------------------------------------------------------------------- */

bool ph_move_follows_change(const struct ph_hub *hub, const struct ph_entry *entry)
{
    const struct ph_child *child = ph_entry_child(entry);
    return atomic_load_explicit(&child->since_ms, memory_order_relaxed) < hub->cluster->basis_ms;
}

static bool strategy_says_hot(const struct ph_hub *hub, const char *id, uint16_t target)
{
    const struct ph_members *members = ph_members_rcu(hub);
    const struct ph_candidate from = ph_members_candidate(members, 0);
    const struct ph_candidate to = ph_members_candidate(members, target);
    return hub->strategies.mover->is_hot(id, &from, &to);
}

/* The pin decides, otherwise the strategy. A hot move needs a running child whose kind supports
 * standby instances. */
bool ph_move_is_hot(const struct ph_hub *hub, const struct ph_entry *entry, uint16_t target)
{
    const struct ph_child *child = ph_entry_child(entry);
    enum ph_move_mode mode = ph_pin_mode(ph_entry_pin(entry));
    bool asks = mode == PH_MOVE_ANY && hub->options.migration == PH_MIGRATION_HOT;
    if ((mode != PH_MOVE_HOT && !asks) || ph_child_state(child) != PH_STATE_RUNNING ||
        !ph_child_kind(child)->can_prepare(ph_child_spec_rcu(child)))
        return false;
    return !asks || strategy_says_hot(hub, entry->id, target);
}
