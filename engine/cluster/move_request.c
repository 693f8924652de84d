/* The requests of a move's source as records: alone, in a batch, or with an attachment. */
#include "engine/cluster/move_request.h"

#include <string.h>

#include "engine/base/checksum.h"
#include "engine/base/extras.h"
#include "engine/cluster/attachment.h"
#include "engine/cluster/fit.h"
#include "engine/cluster/move_batch.h"
#include "engine/cluster/move_copy.h"
#include "engine/cluster/rivals.h"

enum {
    MESSAGE_HEAD_BYTES = 16,        /* token and length of an unread message */
    FRAME_REST_BYTES = 1024 * 1024, /* open batches, sequences and all small fields */
};

/* The child waits here for a node that can run it, or nothing of it ran, and there is no state: the
 * target starts it from scratch, and gives it a new claim then, which may be much later. */
static bool begins_anew(const struct ph_transfer *move)
{
    bool waits = ph_entry_rare(move->entry)->fit && ph_entry_rare(move->entry)->fit->waits;
    return (waits || move->idle) && !move->state.text.length;
}

/* The target may not know yet that it is the owner, and takes the child all the same. */
static bool is_chosen_here(const struct ph_hub *hub, const struct ph_transfer *move)
{
    return move->spread_anew || ph_members_may_differ(ph_members_rcu(hub), move->entry) ||
           ph_entry_first_unfit_rcu(move->entry);
}

/* Fields of each record: verb, number, id, version, epoch, and PH_MOVE_EXTRAS numbers. */
struct ph_text *ph_move_put(struct ph_hub *hub, struct ph_transfer *move, enum ph_move_verb verb)
{
    const struct ph_entry *entry = move->entry;
    struct ph_member *target = hub->cluster->members[move->member];
    struct ph_batch *batch = &target->move_requests;
    struct ph_text *records = &batch->records;
    if (verb == PH_MOVE_CANCEL) /* it must not overtake the request that it cancels */
        ph_move_batches_close(hub, target);
    move->asked_session = ph_member_session(target);
    batch->count++;
    ph_pack_uint(records, verb);
    ph_pack_uint(records, move->number);
    ph_pack_str(records, move->id, strlen(move->id));
    ph_pack_uint(records, entry->clock);
    ph_pack_uint(records, ph_entry_version(entry).author);
    ph_pack_uint(records, move->epoch);
    if (target->protocol >= PH_PROTOCOL_EXTRAS) {
        const uint64_t extras[PH_MOVE_EXTRAS] = {
            [PH_MOVE_OBEYS] = ph_rivals_claim(entry).obeys,
            [PH_MOVE_BORN] = begins_anew(move) ? 0 : ph_rivals_claim(entry).born,
            [PH_MOVE_HANDED_ON] = move->left || is_chosen_here(hub, move),
            [PH_MOVE_LEFT] = move->left,
            [PH_MOVE_PLACES] = move->places,
            [PH_MOVE_WAITS] = move->waits,
        };
        ph_pack_extras(records, extras, PH_MOVE_EXTRAS);
    }
    return records;
}

size_t ph_move_sent_bytes(const struct ph_hub *hub, const struct ph_transfer *move)
{
    return move->hot && !hub->options.hot_handover ? 0 : move->state.text.length;
}

static bool is_attachable(const struct ph_hub *hub, const struct ph_transfer *move)
{
    const struct ph_member *target = hub->cluster->members[move->member];
    return ph_attachment_fits(hub, target, &target->move_requests, ph_move_sent_bytes(hub, move));
}

/* Both hubs have to copy the changes of a PATCH. If nearly all has changed, an attachment is
 * quicker. */
static bool is_patch(const struct ph_hub *hub, const struct ph_transfer *move,
                     struct ph_block_hashes *hashes)
{
    return move->copy && (!is_attachable(hub, move) ||
                          ph_move_patch_bytes(move, hashes) <= move->state.text.length / 8 * 7);
}

const char *ph_move_why_too_large(const struct ph_hub *hub, const struct ph_transfer *move,
                                  struct ph_block_hashes *hashes)
{
    const struct ph_member *target = hub->cluster->members[move->member];
    uint64_t state = is_patch(hub, move, hashes) ? ph_move_patch_bytes(move, hashes)
                     : is_attachable(hub, move)  ? 0
                                                 : ph_move_sent_bytes(hub, move);
    uint64_t bytes = target->move_requests.records.length + FRAME_REST_BYTES + state;
    if (bytes > PH_FRAME_BYTES_MAX)
        return target->protocol < PH_PROTOCOL_ATTACHMENTS
                   ? "its state is too large for the version of that node: upgrade it"
                   : "another large state was sent at the same time";
    for (const struct ph_routed_message *at = move->unread.first; at; at = at->next)
        bytes += at->box->length + MESSAGE_HEAD_BYTES;
    bool fit = bytes <= PH_FRAME_BYTES_MAX && move->unread.count <= PH_MAILBOX_MAX;
    return fit ? NULL : "it has more unread messages than a move can carry";
}

/* Fields of a TAKE: state and its checksum, or nil for an attachment. */
static void pack_whole(const struct ph_hub *hub, struct ph_transfer *move, struct ph_batch *batch)
{
    size_t length = ph_move_sent_bytes(hub, move);
    if (is_attachable(hub, move)) {
        ph_attachment_put(batch, &move->state);
        return;
    }
    ph_pack_bin(&batch->records, ph_text_str(&move->state.text), length);
    ph_pack_uint(&batch->records, XXH3_64bits(ph_text_str(&move->state.text), length));
}

/* After the fields of a TAKE or a PATCH: unread messages, whether no other instance is known
 * (`sole`), and the message sequences. */
static void put_state(struct ph_hub *hub, struct ph_transfer *move, struct ph_block_hashes *hashes)
{
    struct ph_batch *batch = &hub->cluster->members[move->member]->move_requests;
    move->patched = is_patch(hub, move, hashes);
    struct ph_text *records = ph_move_put(hub, move, move->patched ? PH_MOVE_PATCH : PH_MOVE_TAKE);
    if (move->patched)
        ph_move_pack_patch(records, move, hashes);
    else
        pack_whole(hub, move, batch);
    ph_move_copy_drop(move);
    ph_mail_pack_unread(records, &move->unread);
    ph_pack_bool(records, move->entry->sole);
    ph_order_pack(hub, ph_entry_rare(move->entry)->mail, records);
}

/* Does a batch have fields for all that the request has to say? */
static bool fits_batch(const struct ph_hub *hub, const struct ph_transfer *move,
                       enum ph_move_verb verb)
{
    const struct ph_entry *entry = move->entry;
    if (hub->cluster->members[move->member]->protocol < PH_PROTOCOL_BATCHES || move->left ||
        move->places || move->waits || is_chosen_here(hub, move))
        return false;
    const struct ph_mail *mail = ph_entry_rare(entry)->mail;
    bool has_mail = move->unread.first || (mail && mail->sequences);
    return verb != PH_MOVE_TAKE ||
           (!has_mail && !move->copy && move->state.text.length <= PH_MOVE_BATCH_STATE_MAX &&
            !is_attachable(hub, move));
}

static void put_in_batch(struct ph_hub *hub, struct ph_transfer *move, enum ph_move_verb verb,
                         uint64_t after_ms)
{
    const struct ph_entry *entry = move->entry;
    struct ph_claim claim = ph_rivals_claim(entry);
    const struct ph_batched child = {
        .numbers[PH_BATCHED_NUMBER] = move->number,
        .numbers[PH_BATCHED_CLOCK] = entry->clock,
        .numbers[PH_BATCHED_AUTHOR] = ph_entry_version(entry).author,
        .numbers[PH_BATCHED_EPOCH] = move->epoch,
        .numbers[PH_BATCHED_OBEYS] = claim.obeys,
        .numbers[PH_BATCHED_BORN] = begins_anew(move) ? 0 : claim.born,
        .numbers[PH_BATCHED_SOLE] = entry->sole,
        .id = entry->id,
        .id_length = entry->id_length,
        .state = ph_text_str(&move->state.text),
        .state_length = ph_move_sent_bytes(hub, move),
    };
    move->asked_session = ph_member_session(hub->cluster->members[move->member]);
    ph_move_batch_add(hub, move, verb, &child, after_ms);
}

void ph_move_request(struct ph_hub *hub, struct ph_transfer *move, enum ph_move_verb verb,
                     struct ph_block_hashes *hashes, uint64_t after_ms)
{
    if (fits_batch(hub, move, verb)) {
        put_in_batch(hub, move, verb, after_ms);
        return;
    }
    if (verb == PH_MOVE_TAKE)
        put_state(hub, move, hashes);
    else
        (void)ph_move_put(hub, move, verb);
    ph_wheel_add(&hub->wheel, &move->deadline.timer, hub->now_ms + after_ms);
}
