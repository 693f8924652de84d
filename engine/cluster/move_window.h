/*
 * Windows: how many moves to one target may be under way. The other children go on running on the
 * source, instead of waiting paused on a busy target. The hub's actor only.
 */
#ifndef PH_ENGINE_CLUSTER_MOVE_WINDOW_H
#define PH_ENGINE_CLUSTER_MOVE_WINDOW_H

#include <stdbool.h>
#include <stdint.h>

struct ph_entry;
struct ph_hub;
struct ph_member;
struct ph_transfer;

enum { PH_MOVE_WINDOW_BASE = 64 };

/*
 * For children that the target starts one after the other: module children on its few workers, and
 * all that pass an alter hook. The size follows the target's rate, like a congestion window: a
 * base, and twice as many moves as have succeeded in a period. A period is as long as the fastest
 * move, so that a slow link is filled; or as a long silence, which shows that the rest is slower.
 *
 * Children that are stuck must not hold up the others. So the base doubles with each second in
 * which no move succeeds, and those that the next success has overtaken count no more. At other
 * times overtaking proves nothing, since workers take children in no strict order. While moves wait
 * in the target's queue, the successes of other sources count, too.
 */
struct ph_move_window {
    uint64_t begun, passed;     /* serial numbers: the last move, the last that counts no more */
    uint32_t open;              /* moves under way */
    uint32_t done, done_before; /* successes in this period, and in the one before */
    uint32_t wake_at;           /* it was full, and is worth a look with fewer moves; or 0 */
    uint64_t period_ms;         /* 0: no move has succeeded since the window was idle */
    uint64_t from_ms;           /* when this period began */
    uint64_t own_ms;            /* the last success, or when the first of the open moves began */
    uint64_t active_ms;         /* the same, or the last success of another source */
    uint64_t looked_ms;         /* the last look whether any move waits in that queue */
};

/*
 * For further tries of children that a target has not brought up in time. Processes that start
 * together share the processors, so all of them would be late again. The size begins at one, and
 * grows until a try takes two thirds of its time-out. Each late move halves it. Here, too, the base
 * doubles while no try succeeds.
 */
struct ph_retry_window {
    uint32_t open;      /* tries under way */
    uint64_t more;      /* how many may be, beyond the base; in thousandths */
    uint64_t active_ms; /* the last success, or when the first of the open tries began */
    uint64_t until_ms;  /* then the target's last late move is forgotten */
};

/* Is there room for a move of the entry's child in those windows that apply to it? */
bool ph_move_fits_windows(struct ph_hub *, const struct ph_entry *, struct ph_member *target);
/* Count a move from this node that begins, and one that has ended. */
void ph_move_enter_windows(struct ph_hub *, struct ph_transfer *);
void ph_move_leave_windows(struct ph_hub *, const struct ph_transfer *);
/* A child that is not on its way from this node has come up on the target after a move. Walks the
 * open moves, at most ten times a second. */
void ph_move_window_note_other(struct ph_hub *, struct ph_member *target);
/* This node begins to leave: its windows hold for a quarter of shutdown.timeout more. */
void ph_move_windows_end_soon(struct ph_hub *);

#endif
