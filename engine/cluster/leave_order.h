/*
 * The order of `after=` on a node that leaves or ends. A child that no other node can run is handed
 * over only to be kept, so it goes down. It waits until no child that needs it has an instance
 * here, for a quarter of shutdown.timeout at most.
 *
 * Only for the hub's actor. While a child waits, the children of this node are read once in 5 ms,
 * and the more seldom the more they are.
 */
#ifndef PH_ENGINE_CLUSTER_LEAVE_ORDER_H
#define PH_ENGINE_CLUSTER_LEAVE_ORDER_H

#include <stdbool.h>
#include <stdint.h>

#include "engine/base/text.h"
#include "engine/hub/hooks.h"
#include "engine/prochub.h"

struct ph_entry;
struct ph_hub;

struct ph_leave_order {
    struct ph_hub_timer timer; /* `needed` holds while it is armed */
    struct ph_text needed;     /* hashes of the ids that children here need, as sorted uint64_t */
    struct ph_ids waiting;     /* looked at again when the timer fires */
};

/* For a last move (ph_move_is_last): must it wait? */
bool ph_leave_order_holds(struct ph_hub *, const struct ph_entry *);
void ph_leave_order_fini(struct ph_leave_order *);

#endif
