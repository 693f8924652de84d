/*
 * The turns of `restart.rate`, by the generic cell rate algorithm (ITU-T I.371). All restarts of
 * one second may come at once.
 *
 * The hubs of a node share one queue, each from its own actor. All zeros is an empty one.
 */
#ifndef PH_ENGINE_HUB_RESTART_QUEUE_H
#define PH_ENGINE_HUB_RESTART_QUEUE_H

#include <stdint.h>

struct ph_restart_queue {
    _Atomic uint64_t slot_us; /* time of the next free turn */
    _Atomic uint64_t waiting; /* children that were given a delay */
};

/* Returns the delay until the next turn at that rate. After one above 0 the caller has to call
 * ph_restart_queue_leave once, when the child waits no more. */
uint64_t ph_restart_queue_take(struct ph_restart_queue *, uint64_t rate, uint64_t now_ms);
void ph_restart_queue_leave(struct ph_restart_queue *, uint64_t now_ms);

#endif
