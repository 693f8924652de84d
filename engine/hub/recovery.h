/*
 * Recovery that waits for other services. A hub that begins with `recovery.wait` starts no child on
 * this node until all handlers of the hook pre_recovery have succeeded in one round, or that time
 * is up. Its children wait as they do for `after=` (after.h). Those that have run on another node
 * and are moved here do not, nor do their later instances.
 *
 * Part of the hub: only for its actor.
 */
#ifndef PH_ENGINE_HUB_RECOVERY_H
#define PH_ENGINE_HUB_RECOVERY_H

#include <stdbool.h>
#include <stdint.h>

#include "engine/hub/hooks.h"

struct ph_recovery {
    bool holds;
    bool asking; /* a round of calls has begun */
    struct ph_hub_timer timer;
    uint64_t began_ms, rounds;
    uint64_t calls, failures; /* of the handlers, when the round began */
    uint64_t later_number;    /* handlers from this number on were added since */
};

/* When the hub begins, and when it learns of the option before it has started anything. */
void ph_recovery_begin(struct ph_hub *);

#endif
