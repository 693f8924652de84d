/*
 * The rows of a `placements` frame as bytes: in full up to protocol 2, as a series (series.h) from
 * protocol 3 on. The labels that may follow a row are the caller's. Any thread.
 */
#ifndef PH_ENGINE_CLUSTER_ROWS_H
#define PH_ENGINE_CLUSTER_ROWS_H

#include "engine/base/pack.h"

enum { PH_ROW_REASON_MAX = 300 };

enum { PH_ROWS_DELTA = 0, PH_ROWS_SNAPSHOT = 1, PH_ROWS_KINDS }; /* the kinds of frames; fixed */

/* The places of the numbers in a series; fixed. Those that change often come first, so that the
 * mask has one byte. */
enum {
    PH_ROW_EPOCH,
    PH_ROW_LINE,  /* the epoch less that of the first instance of its line; 0 if it is gone */
    PH_ROW_STATE, /* see ph_state_number */
    PH_ROW_AGE_MS,
    PH_ROW_PID,
    PH_ROW_INSTANCE,
    PH_ROW_RESTARTS,
    PH_ROW_MOVED_TO, /* name hash of the node that a child that is gone has moved to; 0: none */
    PH_ROW_MOVED_GENERATION,
    PH_ROW_OBEYS,   /* see struct ph_claim, or struct ph_replica_report */
    PH_ROW_LABELED, /* clock of the intent that its labels belong to; 0: no labels follow */
    PH_ROW_UNFIT,   /* clock of the intent that the node cannot run, for the reason given */
    PH_ROW_REASON,  /* length of the reason */
    /* Not 0: the node has a replica, which the age, pid, instance and restarts are of. */
    PH_ROW_REPLICA,
    PH_ROW_NUMBERS,
};

/* The bits of PH_ROW_REPLICA. Those above them have the number of its state. */
enum { PH_ROW_IS_REPLICA = 1, PH_ROW_PASSIVE = 2, PH_ROW_COLD = 4, PH_ROW_REPLICA_BITS = 3 };

/* The texts are borrowed, and not terminated. */
struct ph_placement_row {
    const char *id, *reason;
    size_t id_length;
    uint64_t numbers[PH_ROW_NUMBERS];
};

/* The writer or reader of one frame. Begins zeroed, except for the protocol. */
struct ph_row_codec {
    uint32_t protocol;
    uint64_t before[PH_ROW_NUMBERS];
};

void ph_row_pack(struct ph_row_codec *, const struct ph_placement_row *, struct ph_text *out);

/* Reading fails if the id is not valid, or a number is out of its range. */
void ph_row_unpack(struct ph_row_codec *, struct ph_unpack *in, struct ph_placement_row *);

#endif
