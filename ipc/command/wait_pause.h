/*
 * How long a `wait` pauses after it has evaluated its condition in vain. Without a pause each
 * snapshot of a busy hub would cost one evaluation for each open wait. Any thread.
 */
#ifndef PH_IPC_COMMAND_WAIT_PAUSE_H
#define PH_IPC_COMMAND_WAIT_PAUSE_H

#include <stdint.h>

enum { PH_WAIT_PAUSE_MAX_MS = 1000 };

/* For an evaluation that took `cost_ns`, while the node has that many open waits, this one
 * included. Together they take a sixth of a core, unless that needs more than the longest pause. */
static inline uint64_t ph_wait_pause_ms(unsigned waits, uint64_t cost_ns)
{
    enum {
        SHARES = 6,
        WAITS_PER_MS = 8, /* waking up costs time, too: so many waits make the pause 1 ms longer */
    };
    uint64_t pause_ms = 1 + waits / WAITS_PER_MS + (SHARES * waits - 1) * cost_ns / 1000000;
    return pause_ms < PH_WAIT_PAUSE_MAX_MS ? pause_ms : PH_WAIT_PAUSE_MAX_MS;
}

#endif
