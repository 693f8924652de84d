/*
 * Sends intents and placements to the other members, and repairs differences.
 *
 * Intents. Each change is pushed to all members, in numbered frames that they acknowledge. An
 * intent is durable when another member of the view holds it. When a session begins, both sides
 * compare the hashes of their intents, and each sends what the other one may lack (repair): first
 * the hashes, because a repair sends whole buckets. What no other member has acknowledged may have
 * been lost with a session, so it is pushed again to all.
 *
 * Placements. Each node numbers the changes of its own placements (directory_log.h). A member is
 * sent what follows the number that it has, or a snapshot if that is too old. Numbers must follow
 * on each other; a gap leads to a new hello, which repeats what is missing.
 *
 * A row that is replaced goes to the end of the log. So only a frame that reaches the end shows
 * that a child is *not* there: up to any other number the member may lack children that have
 * changed again.
 */
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/extras.h"
#include "engine/cluster/gossip.h"
#include "engine/cluster/inside.h"
#include "engine/cluster/intents.h"
#include "engine/cluster/job_versions.h"
#include "engine/cluster/journal.h"
#include "engine/cluster/labels.h"
#include "engine/cluster/requests.h"
#include "engine/cluster/rows.h"
#include "engine/cluster/tombstones.h"
#include "engine/cluster/wire_numbers.h"

enum {
    BATCH = PH_JOB_SLICE,                 /* records per frame, up to protocol 2 */
    LABELED_ROW = PH_SERIES_SENT / BATCH, /* a row with labels is as much work as so many without */
    ROWS_PER_STEP = 2 * PH_SERIES_SENT,   /* once so many are packed, frames have only BATCH */
    REPAIR_LOOKS = 512,                   /* entries that a repair looks at per step */
    LOG_LOOKS = 1024,             /* log entries searched per step for what a member lacks */
    ROOM_WANTED = PH_ROOM_URGENT, /* with less the links are left to drain */
    CONGESTED_MS = 5,
    STONE_MIN_MS = 60000, /* more than any frame stays in a link */
    REMOVALS_PER_STEP = 512,
    STONES_PER_STEP = 128,
    STONES_GAP_MS = 5, /* pause while more tombstones wait */
};

/* ---- Intents: writing ---------------------------------------------------------------------- */

struct ph_commit_point ph_cluster_commit_point(const struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    if (!cluster)
        return (struct ph_commit_point){0};
    return (struct ph_commit_point){.pushed = cluster->push.queued,
                                    .noted = cluster->journal.noted};
}

bool ph_cluster_is_durable(const struct ph_hub *hub, struct ph_commit_point promise)
{
    const struct ph_cluster *cluster = hub->cluster;
    return !cluster || ((cluster->in_view < 2 || cluster->push.acked >= promise.pushed) &&
                        ph_journal_has(&cluster->journal, promise.noted) &&
                        (!promise.record || ph_journal_has_size(cluster)));
}

static bool all_read_series(const struct ph_cluster *cluster)
{
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        if (ph_member_is_linked(cluster->members[slot]) &&
            cluster->members[slot]->protocol < PH_PROTOCOL_BATCHES)
            return false;
    return true;
}

/* Sends one frame with at most `*left` intents, and counts them off. Returns their bytes. */
static size_t push_some(struct ph_hub *hub, unsigned *left)
{
    struct ph_cluster *cluster = hub->cluster;
    struct ph_intents intents = {.series = all_read_series(cluster)};
    struct ph_text body = PH_TEXT_INIT;
    while (intents.count < *left && cluster->push.entries.count &&
           ph_intents_fit(&intents, ph_fifo_peek(&cluster->push.entries, 0))) {
        struct ph_entry *entry = ph_fifo_take(&cluster->push.entries);
        entry->pushing = false;
        ph_intents_add(&intents, entry);
        if (ph_entry_more(entry)->pending && !entry->queued)
            ph_cluster_settle(hub, entry); /* questions follow the intent */
    }
    *left -= intents.count;
    cluster->push.sent += intents.count;
    ph_intents_pack(&intents, &body);
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        if (ph_member_is_linked(cluster->members[slot]))
            ph_intents_send(hub, cluster->members[slot], cluster->push.sent, &body);
    size_t bytes = body.length;
    ph_text_fini(&body);
    return bytes;
}

/* Children with specs of their own need several frames. They must keep pace with the reconciler,
 * which passes an intent on by itself if a move needs one that is still queued here. */
void ph_cluster_push_work(struct ph_hub *hub)
{
    unsigned left = ph_hub_slice(hub, PH_SERIES_SENT);
    for (size_t bytes = 0; left && bytes < PH_INTENTS_BYTES && hub->cluster->push.entries.count;)
        bytes += push_some(hub, &left);
    hub->cluster->push.backlog = hub->cluster->push.entries.count != 0;
}

/* ---- Intents: repair ----------------------------------------------------------------------- */

/* Tombstones that came from this time on are still needed against a member other than `but`, which
 * was not seen with equal intents since. */
static uint64_t unconfirmed_from_ms(const struct ph_cluster *cluster, const struct ph_member *but)
{
    uint64_t from_ms = PH_NEVER;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        if (member != but && ph_member_may_want(member) && member->equal_ms < from_ms)
            from_ms = member->equal_ms;
    }
    return from_ms;
}

/* Compares the hashes in the frame with those of this node's intents, and starts a repair of the
 * buckets that differ, if `sent`: that is, if the member has asked for it. One that has missed both
 * the start and the stop of a child has equal hashes. It gets the tombstone too while a third
 * member may want the child, since it may be the only node left when that one returns. */
void ph_sync_compare(struct ph_hub *hub, struct ph_member *member, struct ph_unpack *frame,
                     bool sent)
{
    uint64_t differ[PH_BUCKETS / 64] = {0}, any = 0;
    for (unsigned bucket = 0; bucket < PH_BUCKETS; bucket++) {
        uint64_t theirs = ph_unpack_uint(frame, UINT64_MAX);
        any |= theirs;
        if (theirs != ph_directory_bucket(hub->directory, bucket))
            differ[bucket / 64] |= UINT64_C(1) << (bucket % 64);
    }
    if (!sent || frame->broken)
        return;
    if (!any) /* it has no intents, nor the tombstones, which no hash covers */
        memset(differ, 0xff, sizeof differ);
    member->sync.repairing = true;
    member->sync.repair_stops_ms = unconfirmed_from_ms(hub->cluster, member);
    member->sync.repair = (struct ph_cursor){0};
    memcpy(member->sync.repair_buckets, differ, sizeof differ);
    if (member->sync.was_old != (member->protocol < PH_PROTOCOL_EXTRAS))
        memset(member->sync.repair_buckets, 0xff, sizeof differ); /* other protocol: all differs */
}

static bool may_lack(const struct ph_member *member, const struct ph_entry *entry)
{
    unsigned bucket = ph_hash_bucket(ph_entry_hash(entry));
    return (member->sync.repair_buckets[bucket / 64] >> (bucket % 64) & 1) ||
           (ph_entry_is_tombstone(entry) && ph_tombstone_ms(entry) >= member->sync.repair_stops_ms);
}

static bool may_lack_any(const struct ph_hub *hub, const struct ph_member *member)
{
    uint64_t any = 0;
    for (unsigned i = 0; i < PH_BUCKETS / 64; i++)
        any |= member->sync.repair_buckets[i];
    return any || ph_directory_has_stops(hub->directory, member->sync.repair_stops_ms);
}

static void finish_repair(struct ph_hub *hub, struct ph_member *member)
{
    struct ph_text frame = PH_TEXT_INIT;
    member->sync.repairing = false;
    member->sync.was_old = member->protocol < PH_PROTOCOL_EXTRAS;
    ph_frame_start(hub, &frame, PH_FRAME_REPAIRED, member->info.generation);
    ph_member_send(hub, member, PH_LINK_STREAM, &frame);
}

/* Walks on through the directory, and gathers the intents that the member may lack, until they
 * fill a frame. False: the walk is over. */
static bool gather_repair(struct ph_hub *hub, struct ph_member *member, struct ph_intents *intents)
{
    struct ph_cursor next = member->sync.repair;
    struct ph_entry *entry;
    for (unsigned looks = ph_hub_slice(hub, REPAIR_LOOKS); looks; looks--) {
        if (!ph_directory_walk(hub->directory, &next, &entry, 1))
            return false;
        if (member->protocol < PH_PROTOCOL_EXTRAS)
            ph_cluster_disown(hub, entry);
        if (entry->clock && may_lack(member, entry)) {
            if (!ph_intents_fit(intents, entry))
                break;
            ph_intents_add(intents, entry);
        }
        member->sync.repair = next;
    }
    return true;
}

/* One step of a repair: sends the member the intents that it may lack, then REPAIRED. A step that
 * finds none sends an empty frame: a member that hears nothing asks again, and the walk would begin
 * anew for ever. */
static void repair(struct ph_hub *hub, struct ph_member *member, bool many)
{
    struct ph_intents intents = {.series = many && member->protocol >= PH_PROTOCOL_BATCHES};
    struct ph_text body = PH_TEXT_INIT;
    bool more = may_lack_any(hub, member) && gather_repair(hub, member, &intents);
    if (intents.count || more) {
        ph_intents_pack(&intents, &body);
        ph_intents_send(hub, member, 0, &body);
    }
    ph_text_fini(&body);
    if (!more)
        finish_repair(hub, member);
}

void ph_cluster_read_repaired(struct ph_hub *hub, struct ph_member *member, struct ph_unpack *frame)
{
    if (ph_unpack_end(frame) < 0)
        return;
    member->sync.repaired = true;
    ph_due_at_end(hub->cluster, PH_DUE_REVIEW);
}

void ph_cluster_read_intents(struct ph_hub *hub, struct ph_member *member, struct ph_unpack *frame)
{
    uint64_t number = ph_unpack_uint(frame, UINT64_MAX);
    member->sync.intents_had++;
    hub->cluster->intents_ms = hub->now_ms;
    ph_intents_read_from(hub, member->protocol, frame);
    if (number && !frame->broken)
        member->sync.ack_owed = number;
    if (number || member->sync.repaired)
        return;
    member->sync.fed_ms = hub->now_ms;
    ph_heartbeat_differs_not(member); /* a hello would have the repair sent once more */
}

void ph_sync_acknowledge(struct ph_hub *hub, struct ph_member *member)
{
    struct ph_text frame = PH_TEXT_INIT;
    uint64_t number = ph_member_is_linked(member) ? member->sync.ack_owed : 0;
    member->sync.ack_owed = 0;
    if (!number)
        return;
    ph_frame_start(hub, &frame, PH_FRAME_ACKED, member->info.generation);
    ph_pack_uint(&frame, number);
    ph_member_send(hub, member, PH_LINK_STREAM, &frame);
}

/* Determines up to which number this node's intents are held by another member. Acknowledged
 * numbers count from the member's session on. So a member holds everything up to its number only if
 * what came before its session is held already, or was pushed again since (push.full,
 * push.whole). */
void ph_sync_count_acked(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    uint64_t before = cluster->push.acked;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        bool has_all = member->sync.session_push <= before ||
                       (member->sync.session_push <= cluster->push.full &&
                        member->sync.taken >= cluster->push.whole);
        if (member->info.in_view && member->connected && has_all &&
            member->sync.taken > cluster->push.acked)
            cluster->push.acked = member->sync.taken;
    }
    if (cluster->push.acked == cluster->push.queued)
        cluster->push.held_clock = hub->last_epoch;
    if (cluster->push.acked > before)
        hub->jobs.durability_changed = true;
}

void ph_cluster_push_again(struct ph_hub *hub, struct ph_entry *entry)
{
    if (ph_cluster_is_unheld(hub->cluster, ph_entry_version(entry)) ||
        ph_cluster_is_unheld(hub->cluster, ph_entry_more(entry)->pinned))
        ph_cluster_push(hub->cluster, entry);
}

/* The scan has pushed again all that no other member holds. Members that were connected before it
 * began, and acknowledge everything up to now, hold all of it: ph_sync_count_acked uses both
 * numbers. */
void ph_cluster_pushed_again(struct ph_hub *hub)
{
    hub->cluster->push.again = false;
    hub->cluster->push.full = hub->cluster->push.again_from;
    hub->cluster->push.whole = hub->cluster->push.queued;
    if (hub->cluster->push.queued == hub->cluster->push.again_from &&
        !hub->cluster->push.entries.count) {
        /* Newer intents of other nodes have replaced all that was not held. */
        hub->cluster->push.acked = hub->cluster->push.sent;
        hub->jobs.durability_changed = true;
    }
    ph_sync_count_acked(hub);
}

void ph_cluster_read_acked(struct ph_hub *hub, struct ph_member *member, struct ph_unpack *frame)
{
    uint64_t number = ph_unpack_uint(frame, UINT64_MAX);
    if (ph_unpack_end(frame) < 0 || number > hub->cluster->push.sent)
        return;
    if (number > member->sync.taken)
        member->sync.taken = number;
    ph_sync_count_acked(hub);
}

/* ---- Placements ---------------------------------------------------------------------------- */

/* A member has said up to which number it has this node's log. If that is a number of this
 * generation which the log still covers, it is sent what follows; otherwise a snapshot. A snapshot
 * that is being sent goes on: one that began anew with each hello might never end. */
void ph_sync_connected(struct ph_hub *hub, struct ph_member *member, uint64_t generation,
                       uint64_t hi)
{
    struct ph_cluster *cluster = hub->cluster;
    bool same = generation == cluster->generation &&
                hi >= ph_directory_log_floor(cluster->directory) &&
                hi <= ph_directory_log_hi(cluster->directory);
    if (!member->sync.snapshot) {
        member->sync.snapshot = !same;
        member->sync.sent_hi = same ? hi : 0;
        ph_directory_log_seek(cluster->directory, member->slot, member->sync.sent_hi);
    }
    member->sync.caught_up |=
        !member->sync.log_round && member->sync.log_whole >= member->sync.log_announced;
}

/* Prepares a new session. Intents that no other member holds may have been lost with the previous
 * one, so a scan of all entries pushes them again, to all members. */
void ph_sync_begin(struct ph_hub *hub, struct ph_member *member, uint64_t log_hi)
{
    struct ph_cluster *cluster = hub->cluster;
    member->sync.log_announced = log_hi;
    member->sync.snapshot = false;
    member->sync.intents_sent = member->sync.intents_had = 0;
    member->sync.taken = 0;
    member->sync.session_push = cluster->push.sent;
    if (cluster->push.acked == cluster->push.sent)
        return;
    cluster->push.again = true;
    cluster->push.again_from = cluster->push.queued;
    ph_cluster_scan(hub);
}

static void put_replica(const struct ph_hub *hub, const struct ph_replica_report *replica,
                        uint64_t *numbers)
{
    numbers[PH_ROW_REPLICA] = ph_state_number(replica->state) << PH_ROW_REPLICA_BITS |
                              PH_ROW_IS_REPLICA | (replica->passive ? PH_ROW_PASSIVE : 0u) |
                              (replica->cold ? PH_ROW_COLD : 0u);
    numbers[PH_ROW_AGE_MS] = hub->now_ms - replica->since_ms;
    numbers[PH_ROW_PID] = replica->pid;
    numbers[PH_ROW_INSTANCE] = replica->instance;
    numbers[PH_ROW_RESTARTS] = replica->restarts;
    numbers[PH_ROW_OBEYS] = replica->obeys;
}

/* Returns whether labels follow the row. */
static bool pack_row(const struct ph_hub *hub, struct ph_row_codec *codec,
                     const struct ph_log_entry *logged, struct ph_text *out)
{
    const struct ph_entry *entry = logged->entry;
    const struct ph_placement *placement = logged->placement;
    const struct ph_unfit *unfit = ph_entry_unfit_rcu(entry, 0);
    const char *reason = unfit ? unfit->why : NULL;
    struct ph_placed placed = {.state = PH_STATES, .since_ms = hub->now_ms, .epoch = logged->epoch};
    struct ph_claim claim = {.born = logged->epoch};
    uint64_t labeled = 0;
    if (placement) {
        ph_placement_read_rcu(placement, &placed);
        reason = ph_placement_reason_rcu(placement);
        claim = ph_placement_claim(placement);
        labeled = codec->protocol >= PH_PROTOCOL_EXTRAS ? ph_labels_of(entry, placed.epoch) : 0;
    }
    struct ph_placement_row row = {
        .id = entry->id,
        .id_length = entry->id_length,
        .reason = reason ? reason : "",
        .numbers[PH_ROW_EPOCH] = placed.epoch,
        .numbers[PH_ROW_LINE] = placed.epoch - claim.born,
        .numbers[PH_ROW_STATE] = ph_state_number(placed.state),
        .numbers[PH_ROW_AGE_MS] = hub->now_ms - placed.since_ms,
        .numbers[PH_ROW_PID] = placed.pid,
        .numbers[PH_ROW_INSTANCE] = placed.instance,
        .numbers[PH_ROW_RESTARTS] = placed.restarts,
        .numbers[PH_ROW_MOVED_TO] = placement ? 0 : logged->moved_to,
        .numbers[PH_ROW_MOVED_GENERATION] = placement ? 0 : logged->moved_generation,
        .numbers[PH_ROW_OBEYS] = claim.obeys,
        .numbers[PH_ROW_LABELED] = labeled,
        .numbers[PH_ROW_UNFIT] = unfit ? unfit->wanted : 0,
        .numbers[PH_ROW_REASON] = reason ? strnlen(reason, PH_ROW_REASON_MAX) : 0,
    };
    if (!placement && ph_entry_replica_rcu(entry, 0))
        put_replica(hub, &ph_entry_replica_rcu(entry, 0)->report, row.numbers);
    ph_row_pack(codec, &row, out);
    if (labeled)
        ph_labels_pack(entry, out);
    return labeled != 0;
}

/* The rows that were packed last. Most members are at the same place in the log, and get the same
 * bytes. Begins zeroed, and holds while the log does not change. */
struct packed_rows {
    struct ph_text bytes;
    const struct ph_member *member; /* for which they were packed */
    uint64_t first, last;           /* their numbers in the log */
    uint32_t count;
    uint32_t total; /* records that were packed for all members */
};

/* The cursor of this node itself is that of its gossip. */
static uint32_t protocol_of(const struct ph_member *member)
{
    return member->slot ? member->protocol : PH_PROTOCOL_STRATEGIES;
}

/* Takes the member's next rows from the log. False: there is none. */
static bool pack_rows(const struct ph_hub *hub, const struct ph_member *member,
                      struct packed_rows *rows)
{
    struct ph_log_entry row;
    if (!ph_directory_log_next(hub->directory, member->slot, &row))
        return false;
    if (rows->member && rows->first == row.number &&
        protocol_of(rows->member) == protocol_of(member)) {
        ph_directory_log_follow(hub->directory, member->slot, rows->member->slot);
        return true;
    }
    struct ph_row_codec codec = {.protocol = protocol_of(member)};
    bool many = codec.protocol >= PH_PROTOCOL_BATCHES && rows->total < ROWS_PER_STEP;
    uint32_t work = 0, most = ph_hub_slice(hub, many ? PH_SERIES_SENT : BATCH);
    ph_text_clear(&rows->bytes);
    rows->member = member;
    rows->first = row.number;
    rows->count = 0;
    do {
        bool labeled = pack_row(hub, &codec, &row, &rows->bytes);
        work += labeled && many ? LABELED_ROW : 1;
        rows->last = row.number;
        rows->count++;
    } while (work < most && ph_pace_ripe_ms(hub, member) <= hub->now_ms &&
             ph_directory_log_next(hub->directory, member->slot, &row));
    rows->total += work;
    return true;
}

/* Fields of PLACEMENTS: kind, begins (a snapshot), ends, number before, number after, updates. */
static void send_rows(struct ph_hub *hub, struct ph_member *member, struct packed_rows *rows)
{
    struct ph_cluster *cluster = hub->cluster;
    struct ph_text frame = PH_TEXT_INIT;
    bool begins = member->sync.snapshot && member->sync.sent_hi == 0;
    uint64_t before = member->sync.sent_hi;
    bool any = pack_rows(hub, member, rows);
    if (any)
        member->sync.sent_hi = rows->last;
    bool ends = ph_directory_log_at_end(cluster->directory, member->slot);
    member->sync.amid = !ends;
    if (ends) {
        member->sync.sent_hi = ph_directory_log_hi(cluster->directory);
        member->sync.hold_ms = PH_NEVER;
    }
    if (member->slot)
        ph_frame_start(hub, &frame, PH_FRAME_PLACEMENTS, member->info.generation);
    ph_pack_uint(&frame, member->sync.snapshot ? PH_ROWS_SNAPSHOT : PH_ROWS_DELTA);
    ph_pack_bool(&frame, begins);
    ph_pack_bool(&frame, ends);
    ph_pack_uint(&frame, before);
    ph_pack_uint(&frame, member->sync.sent_hi);
    ph_pack_array(&frame, any ? rows->count : 0);
    ph_text_append(&frame, ph_text_str(&rows->bytes), any ? rows->bytes.length : 0);
    if (ends)
        member->sync.snapshot = false;
    if (!member->slot)
        ph_gossip_send(hub, &frame);
    ph_member_send(hub, member, PH_LINK_STREAM, &frame);
}

/* ---- Work ---------------------------------------------------------------------------------- */

static bool has_room(const struct ph_hub *hub, const struct ph_member *member)
{
    return !member->slot ||
           hub->ports.link->room(hub->ports.context, member->info.peer) >= ROOM_WANTED;
}

static bool member_has_work(const struct ph_hub *hub, const struct ph_member *member)
{
    bool rows = !ph_directory_log_at_end(hub->directory, member->slot) &&
                ph_pace_ripe_ms(hub, member) <= hub->now_ms;
    if (!member->slot)
        return rows;
    if (rows && hub->cluster->gossip && !member->sync.amid) /* gossip fits again only at the end */
        rows = !ph_gossip_serves(hub, member);
    return ph_member_is_linked(member) && (member->sync.repairing || member->sync.snapshot || rows);
}

/* Only a frame that ends the log counts for the pace, because a full one gains nothing by waiting.
 */
static void send_rows_paced(struct ph_hub *hub, struct ph_member *member, struct packed_rows *rows)
{
    send_rows(hub, member, rows);
    if (member->sync.pace.next_ms <= hub->now_ms &&
        ph_directory_log_at_end(hub->directory, member->slot))
        ph_pace_take(hub, &member->sync.pace, 0);
}

bool ph_cluster_sync_has_work(const struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    if (cluster->push.entries.count)
        return true;
    for (uint16_t slot = !cluster->gossip; slot < cluster->count; slot++)
        if (member_has_work(hub, cluster->members[slot]) &&
            ph_sync_resume_ms(cluster->members[slot]) <= hub->now_ms)
            return true;
    return false;
}

/* Removes tombstones that no member needs any more. A member that may still want a child has to be
 * seen with equal intents after the tombstone came; otherwise it could bring the stopped child
 * back. The minimum age covers frames that are still in a link. */
void ph_cluster_purge(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    uint64_t before_ms = hub->now_ms > STONE_MIN_MS ? hub->now_ms - STONE_MIN_MS : 0;
    uint64_t needed_ms = unconfirmed_from_ms(cluster, NULL);
    if (needed_ms < before_ms || cluster->tombstones_told)
        ph_tombstones_review(hub, before_ms);
    if (needed_ms < before_ms)
        before_ms = needed_ms;
    bool more = ph_directory_log_purge(cluster->directory, ph_hub_slice(hub, REMOVALS_PER_STEP));
    ph_job_versions_before_purge(hub, ph_hub_slice(hub, STONES_PER_STEP));
    more |= ph_directory_purge(cluster->directory, before_ms, ph_hub_slice(hub, STONES_PER_STEP));
    cluster->purge_ms = more ? hub->now_ms + STONES_GAP_MS : PH_NEVER;
}

void ph_cluster_sync_work(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    struct packed_rows rows = {.count = 0};
    for (uint16_t slot = !cluster->gossip; slot < cluster->count; slot++) {
        struct ph_member *member = cluster->members[slot];
        if (!member_has_work(hub, member) || ph_sync_resume_ms(member) > hub->now_ms)
            continue;
        if (!has_room(hub, member)) {
            member->sync.congested_ms = hub->now_ms + CONGESTED_MS;
            continue;
        }
        if (member->sync.repairing) {
            repair(hub, member, rows.total < ROWS_PER_STEP);
            rows.total += PH_SERIES_SENT;
            rows.member = NULL; /* it may have changed the log */
        }
        if (ph_directory_log_find(hub->directory, member->slot, ph_hub_slice(hub, LOG_LOOKS)) &&
            (member->sync.snapshot || !ph_directory_log_at_end(hub->directory, member->slot)))
            send_rows_paced(hub, member, &rows);
    }
    ph_text_fini(&rows.bytes);
}
