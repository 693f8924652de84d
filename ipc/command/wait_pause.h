/*
 * How long a `wait` pauses after it has evaluated its condition in vain. Without a pause each
 * snapshot of a busy hub would cost one evaluation for each open wait.
 *
 * Each evaluation books six times its duration on a clock that the waits of a node share, and
 * pauses until that time. So together they take a sixth of a core, unless that needs more than the
 * longest pause. A wait that sleeps books nothing, and delays no other. Any thread.
 */
#ifndef PH_IPC_COMMAND_WAIT_PAUSE_H
#define PH_IPC_COMMAND_WAIT_PAUSE_H

#include <stdatomic.h>
#include <stdint.h>

enum { PH_WAIT_PAUSE_MAX_MS = 1000 };

/* `waits` is the number of open waits, this one included. */
uint64_t ph_wait_pause_ms(_Atomic uint64_t *booked_ns, unsigned waits, uint64_t began_ns,
                          uint64_t ended_ns);

#endif
