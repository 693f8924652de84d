/*
 * Reads the mark (keeper_wire.h) that tells to which instance a process belongs. For the node and
 * prochub-keeper, on any thread.
 */
#ifndef PH_ENGINE_CHILD_KEEPER_MARK_H
#define PH_ENGINE_CHILD_KEEPER_MARK_H

#include <stdint.h>
#include <sys/types.h>

/* The mark of a process: its RLIMIT_LOCKS, or else PROCHUB_TOKEN in its environment, if it contains
 * `salt`. 0: it has no such mark, or is gone. */
uint64_t ph_mark_of(pid_t pid, uint64_t salt);

#endif
