/* Batches of moves: who is in one, and how requests and answers are written. See move_batch.h. */
#include "engine/cluster/move_batch.h"

#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/checksum.h"
#include "engine/base/extras.h"
#include "engine/base/series.h"

enum {
    ROOM_FIRST = 8,
    /* The target handles a frame in one step, which has to stay below a millisecond. */
    FRAME_CHILDREN = 256,
    FRAME_BYTES = 256 * 1024,
};

/* ---- The source ------------------------------------------------------------------------------ */

static void free_batch(struct ph_move_batch *batch)
{
    ph_text_fini(&batch->body);
    ph_free(batch->moves);
    ph_free(batch);
}

static void drop_if_empty(struct ph_hub *hub, struct ph_move_batch *batch)
{
    if (batch->inside || batch->open)
        return;
    struct ph_move_batch **link =
        &hub->cluster->moves.batches[batch->number % PH_MOVE_BATCH_BUCKETS];
    while (*link != batch)
        link = &(*link)->next;
    *link = batch->next;
    ph_wheel_cancel(&hub->wheel, &batch->deadline.timer);
    free_batch(batch);
}

/* The moves keep their places, because the answer still counts when it comes. One that has a
 * deadline of its own has asked again already. */
static void batch_late(struct ph_hub *hub, struct ph_hub_timer *timer)
{
    struct ph_move_batch *batch = ph_container_of(timer, struct ph_move_batch, deadline);
    for (uint32_t i = 0; i < batch->count; i++)
        if (batch->moves[i] && !ph_wheel_is_armed(&batch->moves[i]->deadline.timer))
            ph_wheel_add(&hub->wheel, &batch->moves[i]->deadline.timer, hub->now_ms);
}

static struct ph_move_batch *open_batch(struct ph_hub *hub, struct ph_member *member,
                                        enum ph_move_verb verb, uint64_t after_ms)
{
    struct ph_cluster *cluster = hub->cluster;
    struct ph_move_batch *batch = ph_alloc(sizeof *batch), **last = &member->open_batches;
    batch->number = ++cluster->moves.batch_count;
    batch->verb = verb;
    batch->member = member->slot;
    batch->open = true;
    batch->next = cluster->moves.batches[batch->number % PH_MOVE_BATCH_BUCKETS];
    cluster->moves.batches[batch->number % PH_MOVE_BATCH_BUCKETS] = batch;
    while (*last)
        last = &(*last)->next_open;
    *last = batch;
    batch->deadline.fire = batch_late;
    ph_wheel_add(&hub->wheel, &batch->deadline.timer, hub->now_ms + after_ms);
    return batch;
}

/* A move that joined a batch after its deadline would have none. */
static bool takes(const struct ph_move_batch *batch, enum ph_move_verb verb)
{
    return batch->verb == verb && batch->count < PH_MOVE_BATCH_MAX &&
           ph_wheel_is_armed(&batch->deadline.timer);
}

static void pack_child(struct ph_move_batch *batch, const struct ph_batched *child)
{
    ph_pack_str(&batch->body, child->id, child->id_length);
    ph_pack_changes(&batch->body, batch->last, child->numbers, PH_BATCHED_NUMBERS);
    if (batch->verb == PH_MOVE_TAKE)
        ph_pack_bin(&batch->body, child->state, child->state_length);
}

void ph_move_batch_add(struct ph_hub *hub, struct ph_transfer *move, enum ph_move_verb verb,
                       const struct ph_batched *child, uint64_t after_ms)
{
    struct ph_member *member = hub->cluster->members[move->member];
    struct ph_move_batch *batch = member->open_batches;
    ph_assert(!move->batch);
    while (batch && !takes(batch, verb))
        batch = batch->next_open;
    if (!batch)
        batch = open_batch(hub, member, verb, after_ms);
    if (batch->count == batch->room) {
        batch->room = batch->room ? 4 * batch->room : ROOM_FIRST;
        batch->moves = ph_realloc(batch->moves, batch->room * sizeof(struct ph_transfer *));
    }
    move->batch = batch;
    move->place.index = batch->count;
    batch->moves[batch->count++] = move;
    batch->inside++;
    pack_child(batch, child);
}

void ph_move_batch_leave(struct ph_hub *hub, struct ph_transfer *move)
{
    struct ph_move_batch *batch = move->batch;
    if (!batch)
        return;
    move->batch = NULL;
    batch->moves[move->place.index] = NULL;
    batch->inside--;
    drop_if_empty(hub, batch);
}

/* Fields of a BATCH: verb of its requests, number, count, the children as bytes, their XXH3. */
void ph_move_batches_close(struct ph_hub *hub, struct ph_member *member)
{
    struct ph_text *records = &member->move_requests.records;
    while (member->open_batches) {
        struct ph_move_batch *batch = member->open_batches;
        member->open_batches = batch->next_open;
        ph_pack_uint(records, PH_MOVE_BATCH);
        ph_pack_uint(records, batch->verb);
        ph_pack_uint(records, batch->number);
        ph_pack_uint(records, batch->count);
        ph_pack_bin(records, batch->body.data, batch->body.length);
        ph_pack_uint(records, XXH3_64bits(batch->body.data, batch->body.length));
        member->move_requests.count++;
        ph_text_fini(&batch->body);
        batch->open = false;
        drop_if_empty(hub, batch);
    }
}

bool ph_move_batches_are_full(const struct ph_member *member)
{
    size_t children = 0, bytes = 0;
    for (const struct ph_move_batch *at = member->open_batches; at; at = at->next_open) {
        children += at->count;
        bytes += at->body.length;
    }
    return children >= FRAME_CHILDREN || bytes >= FRAME_BYTES ||
           member->confirmed_places >= FRAME_CHILDREN;
}

struct ph_move_batch *ph_move_batch_find(const struct ph_cluster *cluster, uint16_t member,
                                         uint64_t number)
{
    struct ph_move_batch *batch = cluster->moves.batches[number % PH_MOVE_BATCH_BUCKETS];
    while (batch && batch->number != number)
        batch = batch->next;
    return batch && batch->member == member && !batch->open ? batch : NULL;
}

void ph_move_batch_prefetch(const struct ph_move_batch *batch, uint64_t place)
{
    enum { FAR = 12, NEAR = 8, NEXT = 4 };
    if (place + FAR < batch->count)
        ph_prefetch_bytes(batch->moves[place + FAR], sizeof **batch->moves);
    if (batch->verb == PH_MOVE_TAKE) /* its answer only marks the move */
        return;
    if (place + NEAR < batch->count && batch->moves[place + NEAR])
        ph_prefetch_bytes(batch->moves[place + NEAR]->entry, sizeof(struct ph_entry));
    if (place + NEXT < batch->count && batch->moves[place + NEXT])
        ph_child_prefetch(ph_entry_child(batch->moves[place + NEXT]->entry));
}

void ph_move_batches_fini(struct ph_cluster *cluster)
{
    for (unsigned i = 0; i < PH_MOVE_BATCH_BUCKETS; i++) {
        while (cluster->moves.batches[i]) {
            struct ph_move_batch *batch = cluster->moves.batches[i];
            cluster->moves.batches[i] = batch->next;
            free_batch(batch);
        }
    }
}

/* ---- The target ------------------------------------------------------------------------------ */

bool ph_move_batch_read(struct ph_move_batch_reader *reader, struct ph_unpack *frame)
{
    size_t length;
    enum ph_move_verb verb = (enum ph_move_verb)ph_unpack_uint(frame, PH_MOVE_VERBS - 1);
    *reader = (struct ph_move_batch_reader){.verb = verb};
    reader->number = ph_unpack_uint(frame, UINT64_MAX);
    reader->count = (uint32_t)ph_unpack_uint(frame, PH_MOVE_BATCH_MAX);
    const void *body = ph_unpack_bin(frame, SIZE_MAX, &length);
    if (ph_unpack_uint(frame, UINT64_MAX) != XXH3_64bits(body, length) ||
        (verb != PH_MOVE_ASK && verb != PH_MOVE_PREPARE && verb != PH_MOVE_TAKE))
        ph_unpack_fail(frame);
    ph_unpack_init(&reader->body, body, length);
    return !frame->broken;
}

void ph_move_batch_next(struct ph_move_batch_reader *reader, struct ph_batched *child)
{
    struct ph_unpack *body = &reader->body;
    child->id = ph_unpack_str(body, PH_ID_MAX, &child->id_length);
    ph_unpack_changes(body, reader->last, PH_BATCHED_NUMBERS);
    memcpy(child->numbers, reader->last, sizeof child->numbers);
    child->state = "";
    child->state_length = 0;
    if (reader->verb == PH_MOVE_TAKE)
        child->state = ph_unpack_bin(body, PH_MOVE_BATCH_STATE_MAX, &child->state_length);
    if ((child->numbers[PH_BATCHED_CLOCK] | child->numbers[PH_BATCHED_EPOCH]) > UINT64_MAX / 2)
        ph_unpack_fail(body); /* the hub's clock has to stay far from its end */
}

/* Fields of a BATCH as an answer: generation of the source, number of the batch, first place,
 * count. A later generation gives the same number to other children. */
void ph_move_batch_end_range(struct ph_member *member)
{
    struct ph_text *records = &member->move_replies.records;
    if (!member->range_count)
        return;
    ph_pack_uint(records, PH_MOVE_BATCH);
    ph_pack_uint(records, member->range.generation);
    ph_pack_uint(records, member->range.batch);
    ph_pack_uint(records, member->range.index);
    ph_pack_uint(records, member->range_count);
    member->move_replies.count++;
    member->range_count = 0;
}

static bool continues_range(const struct ph_member *member, const struct ph_move_place *place)
{
    return member->range_count && place->generation == member->range.generation &&
           place->batch == member->range.batch &&
           place->index == member->range.index + member->range_count;
}

bool ph_move_batch_confirm(struct ph_member *member, const struct ph_move_place *place)
{
    if (!place->batch || member->protocol < PH_PROTOCOL_BATCHES)
        return false;
    if (!continues_range(member, place)) {
        ph_move_batch_end_range(member);
        member->range = *place;
    }
    member->range_count++;
    member->confirmed_places++;
    return true;
}

void ph_move_batches_flush(struct ph_hub *hub, struct ph_member *member)
{
    ph_move_batches_close(hub, member);
    ph_move_batch_end_range(member);
    member->confirmed_places = 0;
}
