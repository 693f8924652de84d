/*
 * Members: finding one, sending it a frame, and whether it is reachable.
 *
 * The field names use "heard" for *reachable*: ph_member_is_heard is the relation from which the
 * view is made (decide.c). It is stricter than ph_member_is_reached, which only says that frames
 * arrive.
 */
#include "engine/cluster/member.h"

#include <string.h>

#include "engine/base/base.h"
#include "engine/base/pack.h"
#include "engine/cluster/inside.h"

/* `name` may be NULL. The index is never more than half full, so the search ends. */
static struct ph_member *find_member(const struct ph_cluster *cluster, uint64_t name_hash,
                                     const char *name)
{
    size_t at = name_hash % PH_COUNT_OF(cluster->by_hash);
    for (; cluster->by_hash[at]; at = (at + 1) % PH_COUNT_OF(cluster->by_hash)) {
        struct ph_member *member = cluster->members[cluster->by_hash[at] - 1];
        if (member->info.name_hash == name_hash && (!name || strcmp(member->info.name, name) == 0))
            return member;
    }
    return NULL;
}

struct ph_member *ph_member_by_name(struct ph_cluster *cluster, const char *name)
{
    return find_member(cluster, ph_name_hash(name, strlen(name)), name);
}

struct ph_member *ph_member_by_hash(struct ph_cluster *cluster, uint64_t name_hash)
{
    return find_member(cluster, name_hash, NULL);
}

/* Each frame asks this. A remembered slot may be outdated, so it is checked. */
struct ph_member *ph_member_by_peer(struct ph_cluster *cluster, uint64_t peer)
{
    uint16_t *last = &cluster->by_peer[peer % PH_COUNT_OF(cluster->by_peer)];
    if (*last && cluster->members[*last]->info.peer == peer)
        return cluster->members[*last];
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        if (cluster->members[slot]->info.peer != peer)
            continue;
        *last = slot;
        return cluster->members[slot];
    }
    return NULL;
}

void ph_frame_start(struct ph_hub *hub, struct ph_text *frame, enum ph_hub_frame type,
                    uint64_t generation)
{
    ph_text_clear(frame);
    ph_pack_uint(frame, type);
    ph_pack_uint(frame, hub->cluster->generation);
    ph_pack_uint(frame, generation);
    ph_pack_uint(frame, hub->last_epoch);
}

bool ph_frame_is_heartbeat(const struct ph_text *bytes)
{
    struct ph_unpack frame;
    ph_unpack_init(&frame, bytes->data, bytes->length);
    return ph_unpack_uint(&frame, PH_FRAMES - 1) == PH_FRAME_HEARTBEAT && !frame.broken;
}

void ph_member_send(struct ph_hub *hub, struct ph_member *member, enum ph_link_class class,
                    struct ph_text *frame)
{
    if (member->info.peer)
        hub->ports.link->send(hub->ports.context, member->info.peer, class, frame);
    ph_text_fini(frame);
}

/* A buffer that has grown for a large state becomes the frame. Otherwise the state would be copied
 * to fresh memory, and the buffer would keep its size for good. */
static void take_records(struct ph_text *frame, struct ph_text *records)
{
    size_t length = records->length;
    if (records->capacity <= PH_BATCH_KEPT_BYTES) {
        ph_text_append(frame, records->data, length);
        ph_text_clear(records);
        return;
    }
    ph_text_extend(records, frame->length);
    memmove(records->data + frame->length, records->data, length);
    memcpy(records->data, frame->data, frame->length);
    ph_text_fini(frame);
    *frame = ph_text_take(records);
}

void ph_member_flush(struct ph_hub *hub, struct ph_member *member, enum ph_hub_frame type,
                     struct ph_batch *batch)
{
    struct ph_text frame = PH_TEXT_INIT;
    if (!batch->count)
        return;
    ph_frame_start(hub, &frame, type, member->info.generation);
    ph_pack_array(&frame, batch->count);
    take_records(&frame, &batch->records);
    batch->count = 0;
    if (type == PH_FRAME_MOVE_REQUESTS || type == PH_FRAME_MOVE_REPLIES)
        ph_sync_hurry(member);
    if (batch->attachment)
        hub->ports.link->send_attached(hub->ports.context, member->info.peer, &frame,
                                       batch->attachment);
    else if (type == PH_FRAME_MAIL || type == PH_FRAME_ANSWER)
        ph_member_send(hub, member, PH_LINK_MAIL, &frame);
    else
        ph_member_send(hub, member, PH_LINK_STREAM, &frame);
    batch->attachment = NULL;
}

void ph_batch_discard(struct ph_batch *batch)
{
    ph_text_fini(&batch->records);
    ph_loan_return(batch->attachment);
    *batch = (struct ph_batch){0};
}

/* ---- Reachability -------------------------------------------------------------------------- */

/* A member that is silent for this long is suspect. This is earlier than `dead_after`, so that all
 * members have noticed the silence, and said so in their heartbeats, before the view changes. */
uint64_t ph_cluster_suspect_ms(const struct ph_cluster *cluster)
{
    uint64_t margin = 2 * cluster->heartbeat_ms;
    return cluster->least_dead_after_ms > 2 * margin ? cluster->least_dead_after_ms - margin
                                                     : cluster->least_dead_after_ms / 2;
}

/* The end of reachability if no further heartbeat is echoed. An echo is older than the frame that
 * carries it by up to two heartbeat intervals, so it is given that much more time. */
uint64_t ph_member_unreachable_ms(const struct ph_cluster *cluster, const struct ph_member *member)
{
    uint64_t since_ms =
        member->echoed_ms > member->connected_ms ? member->echoed_ms : member->connected_ms;
    return since_ms + cluster->dead_after_ms + 2 * cluster->heartbeat_ms;
}

/*
 * A member is reachable when
 *   - its session is complete: hello, all missing intents and all placements have arrived;
 *   - it has recently echoed a heartbeat, so that frames arrive in both directions;
 *   - that heartbeat was sent after its last removal from the view, so that it returns only if the
 *     link works again;
 *   - it has not said goodbye, and is not suspect.
 */
bool ph_member_is_heard(const struct ph_cluster *cluster, const struct ph_member *member,
                        uint64_t now_ms)
{
    return member->connected && member->sync.repaired && member->sync.caught_up &&
           member->heartbeat_heard_ms && member->echoed_ms &&
           member->echoed_ms > member->dropped_ms && !member->gone &&
           now_ms < ph_member_unreachable_ms(cluster, member) &&
           now_ms - member->heard_ms < ph_cluster_suspect_ms(cluster);
}

bool ph_member_is_reached(const struct ph_cluster *cluster, const struct ph_member *member,
                          uint64_t now_ms)
{
    return member->connected && !member->gone &&
           now_ms - member->heard_ms < ph_cluster_suspect_ms(cluster);
}

bool ph_members_catch_up(const struct ph_cluster *cluster, uint64_t now_ms)
{
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        if (ph_member_is_linked(member) && !(member->sync.repaired && member->sync.caught_up) &&
            member->sync.fed_ms >= member->connected_ms &&
            now_ms - member->sync.fed_ms < cluster->dead_after_ms)
            return true;
    }
    return false;
}

bool ph_member_has_log_until(const struct ph_member *member, uint64_t ms)
{
    return member->echoed_ms > ms && member->sync.log_whole >= member->heartbeat_hi;
}

bool ph_member_has_basis(const struct ph_member *member)
{
    return !member->sync.log_round && member->sync.log_whole >= member->basis_hi;
}

/* ---- Former members ------------------------------------------------------------------------ */

void ph_member_forget(struct ph_hub *hub, struct ph_member *member)
{
    member->info.peer = 0;
    member->info.generation = 0; /* a new session sends the whole log again */
    member->connected = false;
    member->connected_ms = 0;
    member->left = member->gone = true;
    ph_sync_forget(member);
    ph_directory_log_close(hub->directory, member->slot);
}

void ph_member_remove(struct ph_hub *hub, struct ph_member *member)
{
    uint32_t round = ph_directory_next_round(hub->directory, member->slot);
    ph_directory_void_before(hub->directory, member->slot, round);
    ph_sync_forget(member);
    ph_member_count_as_left(member, false);
}

void ph_member_count_as_left(struct ph_member *member, bool remembers)
{
    member->left = true;
    member->remembers = remembers;
}
