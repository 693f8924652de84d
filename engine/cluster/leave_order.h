/*
 * The order of `after=` on a node that leaves or ends. A child that no other node can run is handed
 * over only to be kept, so it goes down. It waits until no child that needs it has an instance
 * here, for a quarter of shutdown.timeout at most.
 *
 * Only for the hub's actor. While a child waits, the children of this node are read once in 20 ms,
 * and the more seldom the more the hub has.
 */
#ifndef PH_ENGINE_CLUSTER_LEAVE_ORDER_H
#define PH_ENGINE_CLUSTER_LEAVE_ORDER_H

#include <stdbool.h>
#include <stdint.h>

#include "engine/base/text.h"

struct ph_entry;
struct ph_hub;

/* The children that are needed by others on this node. */
struct ph_leave_order {
    struct ph_text hashes; /* of their ids, as sorted uint64_t */
    uint64_t until_ms;     /* they are collected anew then */
};

/* For a last move (ph_move_is_last): must it wait? Then a scan follows. */
bool ph_leave_order_holds(struct ph_hub *, const struct ph_entry *);

#endif
