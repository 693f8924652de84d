/* See attachment.h. */
#include "engine/cluster/attachment.h"

#include "engine/base/extras.h"

bool ph_attachment_fits(const struct ph_hub *hub, const struct ph_member *member,
                        const struct ph_batch *batch, size_t length)
{
    return length >= hub->cluster->moves.attached_from && !batch->attachment &&
           member->protocol >= PH_PROTOCOL_ATTACHMENTS;
}

void ph_attachment_put(struct ph_batch *batch, struct ph_lendable *state)
{
    ph_pack_nil(&batch->records);
    batch->attachment = ph_lend(state);
}

struct ph_text *ph_attachment_read(struct ph_member *member, struct ph_unpack *frame)
{
    struct ph_text *attachment = member->attachment;
    if (!ph_unpack_nil(frame))
        return NULL;
    member->attachment = NULL;
    if (attachment && attachment->length)
        return attachment;
    ph_unpack_fail(frame);
    return NULL;
}
