/*
 * Copies of large states, which are sent while the child still runs (see move.h), and the patches
 * that bring them up to date. The hub's actor only.
 */
#ifndef PH_ENGINE_CLUSTER_MOVE_COPY_H
#define PH_ENGINE_CLUSTER_MOVE_COPY_H

#include "engine/cluster/move.h"

/* A copy of the state that is sent while the child runs. */
struct ph_precopy {
    uint64_t length;      /* bytes of the whole state */
    uint64_t done;        /* bytes sent or received so far */
    struct ph_text bytes; /* source: the copy; later its memory is reused */
    struct ph_block_hashes hashes;
    uint32_t piece_bytes; /* source: size of the next piece */
    uint32_t unanswered;  /* source: number of unanswered pieces */
    uint32_t answered;    /* source: number of answered pieces */
    uint64_t trip_ms;     /* source: the round trip of the first piece */
    uint64_t lap_ms;      /* source: the pace, as the time of the last lap of eight answers */
    uint64_t lap_bytes;   /* source: about so many were answered in that lap */
    uint64_t lap_began_ms, lap_bytes_since;
};

enum { PH_MOVE_PIECE_MAX = 128 * PH_BLOCK_BYTES /* size of a piece of a copy */ };

void ph_move_copy_drop(struct ph_transfer *);
/* Counts the answer to a piece. */
void ph_move_copy_count_answer(struct ph_precopy *, uint64_t now_ms);
/* May the source send another piece? Not if all are sent, or too many are unanswered. `in_transit`
 * is the size of all states that it is sending, this one included. */
bool ph_move_copy_may_send(const struct ph_precopy *, uint64_t in_transit);
/* Estimates the time until the last piece is answered. False: it is too early to tell, or this is
 * the target. */
bool ph_move_copy_time_left(const struct ph_precopy *, uint64_t now_ms, uint64_t *left_ms);
/* Packs the fields of a PATCH: the changes between the copy of the move and its state, whose block
 * hashes are passed, and computed if they are empty. */
void ph_move_pack_patch(struct ph_text *records, const struct ph_transfer *,
                        struct ph_block_hashes *);
uint64_t ph_move_patch_bytes(const struct ph_transfer *, struct ph_block_hashes *); /* changed */

/* For the target: a piece of a copy, and the changes to a complete copy. Their pointers are
 * borrowed from the frame. */
struct ph_piece {
    uint64_t whole, at; /* bytes of the whole state; offset of the piece */
    const void *bytes;
    size_t length;
};
struct ph_patch {
    uint64_t length, checksum;
    uint64_t changed;         /* number of changed bytes */
    struct ph_unpack changes; /* a reader placed at the changes, which are valid */
};
void ph_move_read_piece(struct ph_unpack *, struct ph_piece *);
void ph_move_read_patch(struct ph_unpack *, struct ph_patch *);
/* Adds a piece to the copy. Returns 0, PH_ELIMIT without memory for the copy, or another code with
 * the reason. */
int ph_move_take_piece(struct ph_hub *, struct ph_transfer *, const struct ph_piece *,
                       const char **why);
/* Turns the copy into the state. False: they do not match, and `why` says how. */
bool ph_move_take_patch(struct ph_transfer *, const struct ph_patch *, struct ph_text *state,
                        const char **why);

#endif
