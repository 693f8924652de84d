/* Reads the placements of other members, and keeps count of how much of their logs has arrived.
 * sync.c sends them, and says how. */
#include <string.h>

#include "engine/base/extras.h"
#include "engine/cluster/directory_ahead.h"
#include "engine/cluster/gossip.h"
#include "engine/cluster/inside.h"
#include "engine/cluster/labels.h"
#include "engine/cluster/move.h"
#include "engine/cluster/requests.h"
#include "engine/cluster/routine.h"
#include "engine/cluster/rows.h"
#include "engine/cluster/wire_numbers.h"

static struct ph_placed placed_of(const uint64_t *numbers)
{
    return (struct ph_placed){
        .state = ph_state_of_number(numbers[PH_ROW_STATE]),
        .epoch = numbers[PH_ROW_EPOCH],
        .pid = numbers[PH_ROW_PID],
        .instance = (uint32_t)numbers[PH_ROW_INSTANCE],
        .restarts = (uint32_t)numbers[PH_ROW_RESTARTS],
        .claim.obeys = numbers[PH_ROW_OBEYS],
        .claim.born = numbers[PH_ROW_EPOCH] - numbers[PH_ROW_LINE],
    };
}

static bool take_replica(struct ph_hub *hub, const struct ph_member *member, struct ph_entry *entry,
                         uint64_t bits, const struct ph_placed *placed)
{
    const struct ph_replica_report report = {
        .state = ph_state_of_number(bits >> PH_ROW_REPLICA_BITS),
        .passive = bits & PH_ROW_PASSIVE,
        .cold = bits & PH_ROW_COLD,
        .pid = (uint32_t)placed->pid,
        .instance = placed->instance,
        .restarts = placed->restarts,
        .since_ms = (int64_t)placed->since_ms < 0 ? 0 : placed->since_ms,
        .obeys = placed->claim.obeys,
    };
    return ph_directory_note_replica(hub->directory, entry, member->slot, bits ? &report : NULL);
}

/* For what few rows have to say, or to take back: a reason, a replica. Returns whether the entry
 * has changed. */
static bool place_with_details(struct ph_hub *hub, struct ph_member *member, struct ph_entry *entry,
                               const struct ph_placement_row *row, const struct ph_placed *placed)
{
    size_t reason_length = row->numbers[PH_ROW_REASON];
    char reason[PH_ROW_REASON_MAX + 1];
    memcpy(reason, row->reason, reason_length);
    reason[reason_length] = '\0';
    bool gone = placed->state == PH_STATES;
    const struct ph_unfit_note unfit = {
        .member = member->slot,
        .node = member->info.name_hash,
        .wanted = row->numbers[PH_ROW_UNFIT],
        .now_ms = hub->now_ms,
        .why = reason,
    };
    bool changed = ph_directory_note_unfit(hub->directory, entry, &unfit);
    if (changed)
        ph_move_try_now(entry);
    if (row->numbers[PH_ROW_REPLICA] || ph_entry_first_replica_rcu(entry))
        changed |= take_replica(hub, member, entry, row->numbers[PH_ROW_REPLICA], placed);
    return ph_directory_place(hub->directory, entry, member->slot, gone ? NULL : placed,
                              reason_length ? reason : NULL) ||
           changed;
}

/* A row of the target shows that a move is over. One of a third node may not: the child may have
 * gone on to it, failed to start, and gone back. Returns whether a move or request of this node may
 * wait for it. */
static bool note_arrival(const struct ph_member *member, struct ph_entry *entry, uint64_t epoch)
{
    struct ph_transfer *move = ph_entry_move(entry);
    bool awaited = move && move->member == member->slot && epoch > move->began_clock;
    if (awaited)
        move->seen = true;
    if (ph_entry_rare(entry)->moved_to != member->info.name_hash)
        return awaited;
    ph_entry_arrived(entry, epoch);
    return awaited || ph_entry_more(entry)->pending;
}

/* Is it known what has become of the instance of that epoch, which moved to the node with that
 * hash? */
static bool is_old_news(const struct ph_hub *hub, const struct ph_entry *entry, uint64_t epoch,
                        uint64_t to)
{
    if (entry->seen_epoch <= epoch)
        return false;
    for (const struct ph_placement *at = ph_entry_first_rcu(entry); at;
         at = ph_placement_next_rcu(at))
        if (ph_placement_epoch(at) > epoch &&
            (ph_placement_state(at) == PH_STATE_RUNNING ||
             hub->cluster->members[at->member]->info.name_hash == to))
            return true;
    const struct ph_rare *rare = ph_entry_rare(entry);
    return !ph_entry_spec_rcu(entry) || (rare->moved_to && rare->moved_epoch > epoch);
}

static void note_departure(struct ph_hub *hub, struct ph_entry *entry, const uint64_t *numbers)
{
    uint64_t epoch = numbers[PH_ROW_EPOCH], to = numbers[PH_ROW_MOVED_TO];
    if (to == hub->cluster->members[0]->info.name_hash || is_old_news(hub, entry, epoch, to))
        return;
    struct ph_rare *rare = ph_entry_edit(entry);
    rare->moved_epoch = epoch;
    rare->moved_to = to;
    rare->moved_generation = numbers[PH_ROW_MOVED_GENERATION];
    rare->moved_ms = hub->now_ms;
}

/* What a row says about the instances of the child, also if it has gone. Returns whether that needs
 * a look by itself: a child that has come and gone between two frames changes no placement here. */
static bool note_instance(struct ph_hub *hub, struct ph_member *member, struct ph_entry *entry,
                          const uint64_t *numbers, const struct ph_placed *placed)
{
    ph_entry_saw(entry, placed->epoch);
    if (!ph_entry_spec_rcu(entry) && placed->epoch == entry->seen_epoch)
        ph_cluster_stops_follow(entry, member->slot, placed->epoch);
    bool awaited = note_arrival(member, entry, placed->epoch);
    if (placed->state == PH_STATES && numbers[PH_ROW_MOVED_TO])
        note_departure(hub, entry, numbers);
    if (placed->state != PH_STATE_RUNNING)
        return awaited;
    ph_entry_ran(entry);
    if (member->window.open && !ph_entry_move(entry) && placed->claim.born &&
        placed->claim.born < placed->epoch)
        ph_move_window_note_other(hub, member);
    /* What this node remembers is of an earlier run, and `start all` would bring it back. */
    if (!entry->has_child && ph_ref_load(&entry->published) && ph_entry_spec_rcu(entry))
        (void)ph_past_forget(hub, entry->id, entry->id_length);
    return awaited;
}

/* If the row has labels, they are next in the frame. */
static void take_row(struct ph_hub *hub, struct ph_member *member, struct ph_entry *entry,
                     const struct ph_placement_row *row, struct ph_unpack *frame)
{
    const uint64_t *numbers = row->numbers;
    struct ph_placed placed = placed_of(numbers);
    placed.since_ms = hub->now_ms - numbers[PH_ROW_AGE_MS];
    if (placed.epoch > hub->last_epoch)
        hub->last_epoch = placed.epoch;
    bool gone = placed.state == PH_STATES;
    bool detailed = !entry || !ph_entry_is_plain(entry) ||
                    (numbers[PH_ROW_LABELED] | numbers[PH_ROW_UNFIT] | numbers[PH_ROW_REASON] |
                     numbers[PH_ROW_REPLICA]);
    if (detailed && member->protocol >= PH_PROTOCOL_EXTRAS)
        ph_labels_read(hub, entry, gone ? 0 : placed.epoch, numbers[PH_ROW_LABELED], frame);
    if (!entry || frame->broken)
        return;
    bool awaited = note_instance(hub, member, entry, numbers, &placed);
    bool changed = detailed ? place_with_details(hub, member, entry, row, &placed)
                            : ph_directory_place(hub->directory, entry, member->slot,
                                                 gone ? NULL : &placed, NULL);
    if (changed || awaited)
        ph_routine_touch(hub, entry);
    /* The row may stand for an outcome (implied.h), and the next frame may replace it. */
    if (placed.state == PH_STATE_RUNNING && ph_entry_more(entry)->pending &&
        (ph_entry_more(entry)->pending->verb == PH_EVENT_START ||
         ph_entry_more(entry)->pending->next))
        ph_cluster_settle(hub, entry);
}

/* Reads some of the `left` rows before it applies them, so that their entries are fetched from
 * memory together. One with labels is the last of them. Returns how many. */
static size_t take_rows(struct ph_hub *hub, struct ph_member *member, struct ph_row_codec *codec,
                        struct ph_unpack *frame, size_t left)
{
    struct ph_placement_row rows[PH_AHEAD_MAX];
    struct ph_entries_ahead ahead;
    size_t count = 0;
    for (bool labeled = false; !labeled && count < left && count < PH_AHEAD_MAX; count++) {
        ph_row_unpack(codec, frame, &rows[count]);
        ahead.ids.ids[count] = rows[count].id;
        ahead.ids.lengths[count] = rows[count].id_length;
        labeled = rows[count].numbers[PH_ROW_LABELED] != 0;
    }
    ahead.ids.count = count;
    ph_directory_find_many(hub->directory, &ahead);
    for (size_t i = 0; i < count && !frame->broken; i++)
        take_row(hub, member, ph_entries_make_next(hub->directory, &ahead, i), &rows[i], frame);
    return count;
}

/* A snapshot follows a hello. Has gossip brought later rows than that hello knew of? */
static bool is_overtaken(const struct ph_member *member)
{
    return !member->sync.log_round && member->sync.log_hi > member->sync.log_greeted;
}

/* Do the updates continue what is known of the member's log? Otherwise some are missing, and the
 * hello that follows says from which number on. A snapshot is the log from its beginning, so
 * changes continue one that was interrupted. */
static bool fits(struct ph_hub *hub, struct ph_member *member, unsigned kind, uint64_t before)
{
    if (kind == PH_ROWS_SNAPSHOT && !before && !is_overtaken(member)) {
        member->sync.log_round = ph_directory_next_round(hub->directory, member->slot);
        return true;
    }
    if (kind == PH_ROWS_SNAPSHOT && member->sync.log_round && before == member->sync.log_hi)
        return true;
    if (kind == PH_ROWS_DELTA && before <= member->sync.log_hi)
        return true; /* what is sent twice is as new as the known updates, or newer */
    ph_cluster_count_resync(hub->cluster);
    ph_member_hello_later(hub->cluster, member);
    return false;
}

/* What the snapshot lacks is gone from the member, and unlike a row it does not say where to. So
 * the logs of the others must arrive before such a child is taken for one that runs nowhere. A
 * member outside of the view causes that question when it enters. */
static void end_snapshot(struct ph_hub *hub, struct ph_member *member)
{
    ph_directory_void_before(hub->directory, member->slot, member->sync.log_round);
    member->sync.log_round = 0;
    if (member->info.in_view) {
        ph_cluster_ask_again(hub->cluster);
        ph_cluster_publish(hub);
    }
    ph_cluster_scan(hub);
}

void ph_cluster_read_placements(struct ph_hub *hub, struct ph_member *member,
                                struct ph_unpack *frame)
{
    unsigned kind = (unsigned)ph_unpack_uint(frame, PH_ROWS_KINDS - 1);
    (void)ph_unpack_bool(frame); /* `begins`, which older nodes omit when they begin again */
    bool ends = ph_unpack_bool(frame);
    uint64_t before = ph_unpack_uint(frame, UINT64_MAX), after = ph_unpack_uint(frame, UINT64_MAX);
    struct ph_row_codec codec = {.protocol = member->protocol};
    size_t left = ph_unpack_array(frame, codec.protocol >= PH_PROTOCOL_BATCHES ? PH_SERIES_MAX
                                                                               : PH_JOB_SLICE);
    if (frame->broken || after < before)
        return;
    if ((kind == PH_ROWS_DELTA && after <= member->sync.log_hi) ||
        !fits(hub, member, kind, before)) {
        frame->at = frame->end; /* nothing new: skip it */
        return;
    }
    bool had_caught_up = member->sync.caught_up, had_basis = ph_member_has_basis(member);
    while (left && !frame->broken)
        left -= take_rows(hub, member, &codec, frame, left);
    if (frame->broken)
        return;
    member->sync.log_hi = after;
    /* An older node may not reach the end for as long as it starts children. */
    if (ends || member->protocol < PH_PROTOCOL_LOG_ENDS)
        member->sync.log_whole = after;
    if (!had_caught_up)
        member->sync.fed_ms = hub->now_ms;
    if (member->sync.repaired && member->wants_hash == ph_directory_hash(hub->directory))
        ph_heartbeat_differs_not(member); /* only placements are late, and they are arriving */
    if (member->sync.log_round && ends)
        end_snapshot(hub, member);
    member->sync.caught_up |=
        !member->sync.log_round && member->sync.log_whole >= member->sync.log_announced;
    if (member->sync.caught_up != had_caught_up || ph_member_has_basis(member) != had_basis)
        ph_due_at_end(hub->cluster, PH_DUE_REVIEW); /* do not wait for its next heartbeat */
}

/* A gap is no reason for a hello here: the origin sends what is missing. */
void ph_cluster_read_gossip(struct ph_hub *hub, struct ph_member *from, struct ph_unpack *gossip)
{
    struct ph_unpack frame;
    struct ph_member *origin = ph_gossip_relay(hub, from, gossip, &frame);
    if (!origin)
        return;
    struct ph_unpack head = frame;
    uint64_t kind = ph_unpack_uint(&head, PH_ROWS_KINDS - 1);
    (void)ph_unpack_bool(&head);
    (void)ph_unpack_bool(&head);
    if (kind != PH_ROWS_DELTA || ph_unpack_uint(&head, UINT64_MAX) > origin->sync.log_hi ||
        !ph_sync_follows(origin))
        return;
    ph_cluster_read_placements(hub, origin, &frame);
    if (ph_unpack_end(&frame) < 0)
        ph_cluster_count_refused(hub->cluster);
}
