/*
 * Pacing: states are saved only as fast as the link to their target carries them. A state that
 * waits on a link keeps its child paused, and all later messages wait behind it. So while the link
 * has enough to do, the target is *held*: no move to it begins, and those that are ready for their
 * save are *parked*. Their children go on running. The hub's actor only.
 *
 * The link says how much it takes (ph_links_port.headroom). Saves that were ordered count with the
 * size of recent states. Where that guess is too low, the workers refuse them (in_transit.h).
 *
 * Neither a slow save nor a flood of messages stops other moves: a save counts for 100 ms, and a
 * hub may have PH_PACED_FROM_BYTES in transit whatever its links say.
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

enum { PH_PACED_FROM_BYTES = 128 * 1024 };

/* For a hub. */
struct ph_pacer {
    struct cds_list_head parked;
    struct ph_hub_timer look; /* armed while a target is held */
    uint64_t from_bytes;      /* PH_PACED_FROM_BYTES, but for tests */
    uint64_t told_room;       /* what the workers were told, … */
    uint64_t told_until;      /* … valid before that step of the hub */
};

/* For one target. */
struct ph_move_pacing {
    uint64_t headroom;    /* of its link, … */
    uint64_t known_until; /* … valid before that step of the hub */
    uint64_t unsent;      /* bytes of states in its outbox */
    uint64_t ordered_ms;  /* when the last save was ordered */
    uint32_t ordered;     /* saves that count, and have not been reported */
    bool held;
};

void ph_pacer_init(struct ph_pacer *);

/* Has a move of the entry's child to wait for the link? When the target is no longer held, the
 * entries that wait for the budget get a look. */
bool ph_pacing_holds(struct ph_hub *, const struct ph_entry *, struct ph_member *target);
/* The same for a ready move, which is parked until then. */
bool ph_pacing_parks(struct ph_hub *, struct ph_transfer *);

/* The child of a move is about to be saved: counts that, and tells the workers their room. */
void ph_pacing_order(struct ph_hub *, const struct ph_transfer *);
/* A save that was counted has ended, with a state of so many bytes. */
void ph_pacing_saved(struct ph_hub *, const struct ph_transfer *, uint64_t bytes);

#endif
