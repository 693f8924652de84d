/*
 * Pacing: states are saved only as fast as the link to their target carries them. A state that
 * waits on a link keeps its child paused, and all later messages wait behind it. So while the link
 * has enough to do, the target is *held*: paced moves to it do not begin, and those that are ready
 * for their save are *parked*. Their children go on running. The hub's actor only.
 *
 * The link says how much it takes (ph_link_pace). Saves that were ordered count with the size of
 * recent states. Where that guess is too low, the workers refuse them (in_transit.h). Nobody can
 * refuse for a process, so these count as large until a size has been seen.
 *
 * Neither a slow save nor other traffic stops the moves: saves count only until 100 ms after the
 * last order, and states may take a quarter of the rate of a link that is full.
 */
#ifndef PH_ENGINE_CLUSTER_MOVE_PACING_H
#define PH_ENGINE_CLUSTER_MOVE_PACING_H

#include <stdbool.h>
#include <stdint.h>
#include <urcu/list.h>

#include "engine/hub/hooks.h"

struct ph_entry;
struct ph_member;
struct ph_transfer;

/* Between two looks at a link without room, which has work for far longer. */
enum { PH_PACING_LOOK_MS = 5 };

/* For a hub. */
struct ph_pacer {
    struct cds_list_head parked;
    struct ph_hub_timer look; /* armed while a target is held */
    uint64_t told_room;       /* what the workers were told, … */
    uint64_t told_until;      /* … valid before that step of the hub */
};

/* For one target. */
struct ph_move_pacing {
    uint64_t room, rate;  /* for states on its link; see ph_link_pace, … */
    uint64_t known_until; /* … valid before that step of the hub */
    uint64_t unsent;      /* bytes of states in its outbox */
    int64_t credit;       /* what is left of the share of a full link, in bytes, … */
    uint64_t credit_ms;   /* … at that time */
    uint64_t ordered_ms;  /* when the last save was ordered */
    uint64_t sized_ms;    /* when the size of a state was last seen */
    uint32_t ordered;     /* saves that count, and whose states have not come */
    bool blind;           /* processes are to be saved, and no size has been seen lately */
    bool held;
};

void ph_pacer_init(struct ph_pacer *);

bool ph_pacing_is_exempt(const struct ph_hub *, const struct ph_entry *); /* it waits for no link */
/* Has a child whose state may be large to wait for the link? When the target is no longer held,
 * the entries that wait for the budget get a look. */
bool ph_pacing_holds(struct ph_hub *, const struct ph_entry *, struct ph_member *target);
/* The same for a ready move, which is parked until then. */
bool ph_pacing_parks(struct ph_hub *, struct ph_transfer *);

/* For a move with a copy: may so many bytes follow, and may its child be saved the last time? */
bool ph_pacing_has_room(const struct ph_hub *, const struct ph_transfer *, uint64_t bytes);
bool ph_pacing_may_save(const struct ph_hub *, const struct ph_transfer *);
/* Would its link carry so many bytes in that time, by its own guess? */
bool ph_pacing_carries(const struct ph_hub *, const struct ph_transfer *, uint64_t bytes,
                       uint64_t ms);
/* So many bytes of its state are put into the outbox. */
void ph_pacing_charge(const struct ph_hub *, const struct ph_transfer *, uint64_t bytes);

/* The child of a move is about to be saved: counts that, and tells the workers their room. */
void ph_pacing_order(struct ph_hub *, struct ph_transfer *);
/* The size of a state for that target is known. A process tells it before it has ended. */
void ph_pacing_sized(struct ph_hub *, struct ph_member *target);
/* The move is past its save, if it had one. So many bytes are about to be sent. */
void ph_pacing_saved(struct ph_hub *, struct ph_transfer *, uint64_t bytes);

/* The outbox of the target has gone to its link. */
static inline void ph_pacing_flushed(struct ph_move_pacing *pacing)
{
    pacing->credit -= (int64_t)pacing->unsent;
    pacing->unsent = 0;
}

#endif
