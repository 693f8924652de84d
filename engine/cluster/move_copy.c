/* Copies of large states: how the source paces a copy and finds what has changed since, and how the
 * target puts copy and changes together. Both sides keep a hash per block (block_hashes.h), so
 * neither compares nor hashes the whole state while the child is paused. See move.h. */
#include "engine/cluster/move_copy.h"

#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"

enum {
    WINDOW_MIN = 2, /* unanswered pieces */
    WINDOW_MAX = 8,
    TRIP_MAX_MS = 250,        /* the rest of a longer round trip is taken for time in a queue */
    LAP_ANSWERS = WINDOW_MAX, /* answers come in bursts, so fewer would not show the pace */
};

/* ---- The source ------------------------------------------------------------------------------ */

void ph_move_copy_count_answer(struct ph_precopy *copy, uint64_t now_ms)
{
    uint64_t since_ms = now_ms - copy->lap_began_ms;
    copy->unanswered -= copy->unanswered > 0;
    copy->lap_bytes_since += copy->piece_bytes;
    if (copy->answered++ == 0)
        copy->trip_ms = since_ms < TRIP_MAX_MS ? since_ms : TRIP_MAX_MS;
    if (copy->answered % LAP_ANSWERS == 0) {
        copy->lap_ms = since_ms;
        copy->lap_bytes = copy->lap_bytes_since;
        copy->lap_began_ms = now_ms;
        copy->lap_bytes_since = 0;
    }
}

/* A long link needs a wide window. On a short or slow one the pieces would only queue up before
 * messages. So the window grows by twice the bandwidth-delay product. The delay includes the queue
 * of other states, and the copies would drive each other up if they did not share the limit. */
bool ph_move_copy_may_send(const struct ph_precopy *copy, uint64_t in_transit)
{
    if (copy->done == copy->length)
        return false;
    if (copy->unanswered < WINDOW_MIN)
        return true;
    uint64_t window = WINDOW_MIN + 2 * copy->trip_ms * LAP_ANSWERS / (copy->lap_ms + 1);
    return copy->answered >= LAP_ANSWERS && copy->unanswered < window &&
           copy->unanswered * in_transit < WINDOW_MAX * copy->length;
}

/* The first lap says too little, because pieces and window are still small then. The present lap
 * counts if it is the longer one, so that a copy which stands still does not seem to end soon. */
bool ph_move_copy_time_left(const struct ph_precopy *copy, uint64_t now_ms, uint64_t *left_ms)
{
    if (copy->answered < 2 * LAP_ANSWERS)
        return false;
    uint64_t since_ms = now_ms - copy->lap_began_ms;
    uint64_t lap_ms = since_ms > copy->lap_ms ? since_ms : copy->lap_ms;
    *left_ms = lap_ms * (copy->length - copy->done) / copy->lap_bytes +
               lap_ms * copy->unanswered / LAP_ANSWERS;
    return true;
}

uint64_t ph_move_patch_bytes(const struct ph_transfer *move, struct ph_block_hashes *hashes)
{
    uint64_t bytes = 0, at = 0, length;
    if (!hashes->blocks)
        *hashes = ph_block_hashes_of(&move->state.text);
    for (; ph_block_hashes_next_change(hashes, &move->copy->hashes, &at, &length); at += length)
        bytes += length;
    return bytes;
}

static uint32_t count_changes(const struct ph_block_hashes *state,
                              const struct ph_block_hashes *copy)
{
    uint32_t count = 0;
    uint64_t at = 0, length;
    for (; ph_block_hashes_next_change(state, copy, &at, &length); at += length)
        count++;
    return count;
}

/* Fields of a PATCH: length of the state, its checksum, and the changes, each with its first block
 * and its bytes. */
void ph_move_pack_patch(struct ph_text *records, const struct ph_transfer *move,
                        struct ph_block_hashes *hashes)
{
    const struct ph_block_hashes *copy = &move->copy->hashes;
    uint64_t at = 0, length;
    if (!hashes->blocks)
        *hashes = ph_block_hashes_of(&move->state.text);
    ph_pack_uint(records, hashes->length);
    ph_pack_uint(records, ph_block_hashes_checksum(hashes));
    ph_pack_array(records, count_changes(hashes, copy));
    for (; ph_block_hashes_next_change(hashes, copy, &at, &length); at += length) {
        ph_pack_uint(records, at / PH_BLOCK_BYTES);
        ph_pack_bin(records, move->state.text.data + at, (size_t)length);
    }
}

/* ---- The target ------------------------------------------------------------------------------ */

/* Does the piece consist of whole blocks? Only the last block of a state may be shorter. */
static bool fits(uint64_t at, uint64_t length, uint64_t whole)
{
    return at % PH_BLOCK_BYTES == 0 && length && at <= whole && length <= whole - at &&
           (length % PH_BLOCK_BYTES == 0 || length == whole - at);
}

void ph_move_read_piece(struct ph_unpack *frame, struct ph_piece *piece)
{
    piece->whole = ph_unpack_uint(frame, PH_STATE_BYTES_MAX);
    piece->at = ph_unpack_uint(frame, PH_STATE_BYTES_MAX);
    piece->bytes = ph_unpack_bin(frame, PH_MOVE_PIECE_MAX, &piece->length);
    if (!frame->broken && !fits(piece->at, piece->length, piece->whole))
        ph_unpack_fail(frame);
}

/* Reads the next change. Changes are in ascending order, so it must not begin before `end`. */
static const void *next_change(struct ph_unpack *frame, uint64_t whole, uint64_t *at, uint64_t end,
                               size_t *length)
{
    *at = ph_unpack_uint(frame, PH_BLOCKS_MAX) * PH_BLOCK_BYTES;
    const void *bytes = ph_unpack_bin(frame, PH_STATE_BYTES_MAX, length);
    if (!frame->broken && (*at < end || !fits(*at, *length, whole)))
        ph_unpack_fail(frame);
    return bytes;
}

void ph_move_read_patch(struct ph_unpack *frame, struct ph_patch *patch)
{
    uint64_t at, end = 0;
    size_t length;
    patch->length = ph_unpack_uint(frame, PH_STATE_BYTES_MAX);
    patch->checksum = ph_unpack_uint(frame, UINT64_MAX);
    patch->changes = *frame;
    patch->changed = 0;
    uint32_t count = ph_unpack_array(frame, PH_BLOCKS_MAX);
    for (uint32_t i = 0; i < count && !frame->broken; i++) {
        (void)next_change(frame, patch->length, &at, end, &length);
        end = at + length;
        patch->changed += length;
    }
}

static bool has_room(const struct ph_hub *hub, const struct ph_piece *piece)
{
    uint64_t bytes = hub->cluster->moves.copies_bytes;
    return bytes == 0 || bytes + piece->whole <= hub->cluster->moves.copies_max;
}

int ph_move_take_piece(struct ph_hub *hub, struct ph_transfer *move, const struct ph_piece *piece,
                       const char **why)
{
    *why = "there is no room for a copy of its state";
    if (!move->copy && piece->at == 0) {
        if (!has_room(hub, piece))
            return PH_ELIMIT;
        move->copy = ph_alloc(sizeof *move->copy);
        move->copy->length = piece->whole;
        ph_block_hashes_init(&move->copy->hashes, piece->whole);
        ph_text_reserve(&move->copy->bytes, (size_t)piece->whole);
        ph_move_reserve(hub, move, piece->whole);
        move->bytes = piece->whole;
    }
    struct ph_precopy *copy = move->copy;
    *why = "a piece of its state does not belong to what came before";
    if (!copy || copy->length != piece->whole || copy->done != piece->at)
        return PH_EREFUSED;
    ph_text_append_bulk(&copy->bytes, piece->bytes, piece->length);
    ph_block_hashes_read(&copy->hashes, copy->bytes.data, piece->at, piece->length);
    copy->done += piece->length;
    return 0;
}

/* The changes were validated when the frame was read, so nothing is checked here. */
static void apply(struct ph_precopy *copy, const struct ph_patch *patch)
{
    struct ph_unpack changes = patch->changes;
    uint32_t count = ph_unpack_array(&changes, PH_BLOCKS_MAX);
    uint64_t at, end = 0;
    size_t length;
    ph_text_resize(&copy->bytes, (size_t)patch->length);
    ph_block_hashes_resize(&copy->hashes, patch->length);
    for (uint32_t i = 0; i < count; i++) {
        const void *bytes = next_change(&changes, patch->length, &at, end, &length);
        memcpy(copy->bytes.data + at, bytes, length);
        ph_block_hashes_read(&copy->hashes, copy->bytes.data, at, length);
        end = at + length;
    }
}

bool ph_move_take_patch(struct ph_transfer *move, const struct ph_patch *patch,
                        struct ph_text *state, const char **why)
{
    struct ph_precopy *copy = move->copy;
    *why = "there is no copy of its state to go on from";
    if (!copy || copy->done != copy->length)
        return false;
    apply(copy, patch);
    *why = "its state is not the one that was saved: the checksum differs";
    if (ph_block_hashes_checksum(&copy->hashes) != patch->checksum)
        return false;
    *state = copy->bytes;
    copy->bytes = PH_TEXT_INIT;
    ph_move_copy_drop(move);
    return true;
}
