/*
 * The order of `after=` on a node that leaves or ends. A child that no other node can run is handed
 * over only to be kept, so it goes down. It waits until no child that needs it has an instance
 * here, for a quarter of shutdown.timeout at most.
 *
 * Only for the hub's actor. While such children leave, a timer runs rounds: it collects what the
 * children of this node need, wakes those that wait, and rests for 5 ms, or longer if the children
 * are many. Collecting and waking take a slice in each millisecond.
 */
#ifndef PH_ENGINE_CLUSTER_LEAVE_ORDER_H
#define PH_ENGINE_CLUSTER_LEAVE_ORDER_H

#include <stdbool.h>
#include <stdint.h>

#include "engine/hub/hooks.h"
#include "engine/prochub.h"

struct ph_entry;
struct ph_hub;

struct ph_leave_order {
    struct ph_hub_timer timer; /* armed during a round */
    /* The ids that children here need, each with a bool: it is in `waiting`. NULL: not known yet,
     * so all wait. */
    struct ph_id_map *needed;
    struct ph_id_map *collected; /* takes its place when the walk is complete */
    uint64_t position;           /* of that walk */
    bool asked;                  /* a child has, since the last walk ended; else no round follows */
    struct ph_ids waiting, waking;
    size_t cursor; /* in `waking` */
};

/* For a last move (ph_move_is_last): must it wait? */
bool ph_leave_order_holds(struct ph_hub *, const struct ph_entry *);
void ph_leave_order_reset(struct ph_hub *); /* a leave begins: the needs of a former one are void */
void ph_leave_order_fini(struct ph_leave_order *);

#endif
