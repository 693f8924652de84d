/*
 * What a hub keeps about all its moves: their lists, and the budget that they share. move.h has the
 * states of one move, and the files. The hub's actor only.
 */
#ifndef PH_ENGINE_CLUSTER_MOVE_DESK_H
#define PH_ENGINE_CLUSTER_MOVE_DESK_H

#include <stdbool.h>
#include <stdint.h>
#include <urcu/list.h>

#include "engine/base/fifo.h"
#include "engine/base/histogram.h"
#include "engine/cluster/arrivals.h"
#include "engine/cluster/leave_order.h"
#include "engine/cluster/move_pacing.h"
#include "engine/cluster/retention.h"

struct ph_move_batch;
struct ph_transfer;

enum { PH_MOVE_BATCH_BUCKETS = 256 };

struct ph_move_desk {
    /* Moves in progress. */
    struct ph_transfer *first;    /* all of them, the newest first */
    uint64_t out, in;             /* how many go from this node, and come to it */
    struct cds_list_head ready;   /* those whose target is prepared, waiting for their turn */
    struct cds_list_head refused; /* by their target: the child resumes here or moves on */
    struct ph_move_batch *batches[PH_MOVE_BATCH_BUCKETS]; /* from here, by their numbers */
    uint64_t batch_count;                                 /* the last of these numbers */

    /* Moves that have ended. */
    struct ph_transfer *done_first, **done_last; /* the latest ones, for `migrations` */
    uint64_t done_count;
    struct ph_arrivals arrivals;
    struct ph_retention retention;

    /* The bytes in flight. */
    uint64_t saving;        /* children that are being saved */
    uint64_t saved;         /* states saved so far */
    uint64_t state_bytes;   /* expected size of the next one */
    uint64_t bytes;         /* of states that are not acknowledged */
    uint64_t copies_bytes;  /* of copies that were received before their children */
    uint64_t copies_max;    /* PH_COPIES_BYTES_MAX, but for tests */
    uint64_t retry_save_ms; /* until then no crowded move passes the estimate */
    uint64_t attached_from; /* PH_ATTACHED_FROM_BYTES, but for tests */
    struct ph_pacer pacer;
    struct ph_hub_timer turns_look; /* see move_turns.h */

    /* When the next move may begin. */
    struct ph_fifo waiting; /* entries that wait for that */
    struct ph_fifo pinned;  /* the same for those that go to the node of their pin: served first */
    uint32_t window_base;   /* PH_MOVE_WINDOW_BASE, but for tests */
    uint64_t hold_ms;       /* none of them is looked at before */
    uint64_t hurry_ms;      /* while this node leaves: from then on no window applies */
    uint64_t slot_us;       /* with move.rate: start of the next move */
    uint64_t first_join_ms; /* when the first of several nodes joined */
    uint64_t join_hold_ms;  /* until then moves wait for more of them */
    enum ph_moves_order order;
    struct ph_leave_order leave_order;

    /* The review of all moves, see moves.c. */
    struct ph_transfer *review_at; /* the next one; NULL: no review is in progress */
    bool review_lost;              /* moves in doubt wait until they may be settled */
    bool review_later;             /* one of them waits for a row */
    bool cancel;                   /* the review cancels those that are early and not urgent */

    /* For `stats` and metrics. */
    uint64_t moved_out, moved_in, aborts, refused_epoch;
    struct ph_histogram times; /* of moves from here */
};

static inline bool ph_move_desk_has_queue(const struct ph_move_desk *desk)
{
    return desk->waiting.count || desk->pinned.count;
}

#endif
