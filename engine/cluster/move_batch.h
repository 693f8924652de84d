/*
 * A batch of moves: one request for many children, with one number, deadline, buffer and checksum.
 * The hub's actor only; both nodes need PH_PROTOCOL_BATCHES.
 *
 * A batch only carries. Each child keeps its own move with the states of move.h, and a batch means
 * exactly what its requests would mean one by one. It takes the children that are ready for the
 * same request to the same target, and is sent with the outbox, so no child waits for another one.
 *
 * The target confirms ranges of places in the batch. All else is said about one child, by its id:
 * a refusal, a cancel, a large state, a state with messages. A move leaves its batch when it is
 * past that request, and its place stays empty, so that a late answer concerns nobody.
 *
 * Bounded: PH_MOVE_BATCH_MAX children, with PH_MOVE_BATCH_STATE_MAX bytes of state each.
 */
#ifndef PH_ENGINE_CLUSTER_MOVE_BATCH_H
#define PH_ENGINE_CLUSTER_MOVE_BATCH_H

#include "engine/cluster/move.h"

enum { PH_MOVE_BATCH_MAX = 1024, PH_MOVE_BATCH_STATE_MAX = 16 * 1024 };

/* The numbers of a child in a batch, by their places in a series (series.h); fixed. */
enum {
    PH_BATCHED_NUMBER,
    PH_BATCHED_CLOCK,
    PH_BATCHED_AUTHOR,
    PH_BATCHED_EPOCH,
    PH_BATCHED_OBEYS,
    PH_BATCHED_BORN,
    PH_BATCHED_SOLE,
    PH_BATCHED_NUMBERS
};

/* What a batch says of one child. The bytes are borrowed. */
struct ph_batched {
    uint64_t numbers[PH_BATCHED_NUMBERS];
    const char *id;
    const void *state; /* of a TAKE */
    size_t id_length, state_length;
};

/* ---- The source ------------------------------------------------------------------------------ */

struct ph_move_batch {
    struct ph_hub_timer deadline;
    struct ph_move_batch *next;      /* in its bucket of cluster->moves.batches */
    struct ph_move_batch *next_open; /* in member->open_batches */
    uint64_t number;
    enum ph_move_verb verb;
    uint16_t member;
    bool open;                    /* it still takes children */
    uint32_t count, room, inside; /* places that were given out, allocated, are not empty */
    struct ph_transfer **moves;   /* by place; NULL: it has left */
    struct ph_text body;          /* while it is open */
    uint64_t last[PH_BATCHED_NUMBERS];
};

/* Adds an ASK, PREPARE or TAKE to the open batch of that verb. If the move is still in the batch
 * when that is `after_ms` old, the move's own deadline fires. */
void ph_move_batch_add(struct ph_hub *, struct ph_transfer *, enum ph_move_verb,
                       const struct ph_batched *, uint64_t after_ms);
void ph_move_batch_leave(struct ph_hub *, struct ph_transfer *); /* if it is in one */
/* Appends the open batches to the requests for the member. */
void ph_move_batches_close(struct ph_hub *, struct ph_member *);
/* NULL: none was sent to that member, or all moves have left it. */
struct ph_move_batch *ph_move_batch_find(const struct ph_cluster *, uint16_t member,
                                         uint64_t number);
/* Before the answer for that place is handled: has the memory load what later ones need. */
void ph_move_batch_prefetch(const struct ph_move_batch *, uint64_t place);
void ph_move_batches_fini(struct ph_cluster *);

/* ---- The target ------------------------------------------------------------------------------ */

struct ph_move_batch_reader {
    struct ph_unpack body;
    uint64_t number;
    enum ph_move_verb verb;
    uint32_t count;
    uint64_t last[PH_BATCHED_NUMBERS];
};

/* Reads what follows the verb BATCH, and verifies the checksum. False: the frame is broken. */
bool ph_move_batch_read(struct ph_move_batch_reader *, struct ph_unpack *frame);
void ph_move_batch_next(struct ph_move_batch_reader *, struct ph_batched *); /* may break `body` */

/* Confirms a request that came in a batch. False: it has to be answered by its id. */
bool ph_move_batch_confirm(struct ph_member *, const struct ph_move_place *);
/* Appends the range of confirmed places to the replies for the member. */
void ph_move_batch_end_range(struct ph_member *);

/* ---- The outbox ------------------------------------------------------------------------------ */

/* Is there as much for the member as it should handle in one step? */
bool ph_move_batches_are_full(const struct ph_member *);
void ph_move_batches_flush(struct ph_hub *, struct ph_member *); /* open batches and the range */

#endif
