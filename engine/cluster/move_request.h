/*
 * How the source of a move (move.h) puts its requests into the outbox. The hub's actor only.
 *
 * `hashes` are those of the saved state. They are computed if they are empty and a copy went ahead.
 */
#ifndef PH_ENGINE_CLUSTER_MOVE_REQUEST_H
#define PH_ENGINE_CLUSTER_MOVE_REQUEST_H

#include "engine/cluster/move.h"

/* Starts a record for the target and returns the buffer, to which the caller adds the verb's
 * fields. */
struct ph_text *ph_move_put(struct ph_hub *, struct ph_transfer *, enum ph_move_verb);
/* Puts an ASK, a PREPARE or a TAKE, which may become a PATCH. The deadline of the move fires
 * `after_ms` later. */
void ph_move_request(struct ph_hub *, struct ph_transfer *, enum ph_move_verb,
                     struct ph_block_hashes *hashes, uint64_t after_ms);

/* Of the saved state. With hot.handover=false the new instance starts without it. */
size_t ph_move_sent_bytes(const struct ph_hub *, const struct ph_transfer *);
/* Why the saved state and the unread messages do not fit a frame, which the links would drop with
 * all else in it. NULL: they do. */
const char *ph_move_why_too_large(const struct ph_hub *, const struct ph_transfer *,
                                  struct ph_block_hashes *hashes);

#endif
