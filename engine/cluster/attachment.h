/*
 * How a saved state gets into a record for another node. A small one is copied into the record. A
 * large one is the *attachment* of the record's frame: the links read it where it lies, and the
 * other hub gets it as a text of its own. So a move copies it in no step of a hub, and it does not
 * count against what a link may queue.
 *
 * A frame has one attachment at most, and nil stands for it in the record. The hub's actor only.
 */
#ifndef PH_ENGINE_CLUSTER_ATTACHMENT_H
#define PH_ENGINE_CLUSTER_ATTACHMENT_H

#include "engine/base/loan.h"
#include "engine/cluster/inside.h"

/* As much as the reports of one step have, so that the next large state finds a new frame. */
enum { PH_ATTACHED_FROM_BYTES = 256 * 1024 };

/* Would a state of that length be attached to this batch of the member? */
bool ph_attachment_fits(const struct ph_hub *, const struct ph_member *, const struct ph_batch *,
                        size_t length);
/* Appends the nil to the records. The state must fit. */
void ph_attachment_put(struct ph_batch *, struct ph_lendable *state);

/* Reads the nil, if that is next, and returns the attachment of the member's frame, which the
 * caller may take. Otherwise NULL. Breaks the frame if it has no attachment left. */
struct ph_text *ph_attachment_read(struct ph_member *, struct ph_unpack *frame);

#endif
