/*
 * The umask, niceness and resource limits of a program, from its spec to the packet for the keeper.
 * Any thread.
 *
 * By default a program has the umask 022 and a soft limit of 1,024 descriptors, whatever the node
 * was started with, and inherits the rest from the node. A child that a configuration names
 * inherits everything from the node, as a service does from systemd.
 */
#ifndef PH_ENGINE_CHILD_KEEPER_BOUNDS_H
#define PH_ENGINE_CHILD_KEEPER_BOUNDS_H

#include "engine/child/keeper/keeper_wire.h"
#include "engine/child/kind.h"
#include "engine/spec/spec.h"

/* `own_nofile`: the soft limit of descriptors with which this process was started. */
struct ph_keeper_bounds ph_bounds_of(const struct ph_spec *, uint64_t own_nofile);

/* The memory that its whole process tree may use (limit.memory=); UINT64_MAX: any. */
uint64_t ph_bounds_memory(const struct ph_spec *);

/* The bounds of a program without a spec. */
struct ph_keeper_bounds ph_bounds_usual(void);

/* Checks whether the node can grant them. If it certainly cannot, returns a negative code and fills
 * `failure` as PH_EXIT_EXEC with the setting and the reason. */
PH_MUST_CHECK int ph_bounds_look(const struct ph_keeper_bounds *, struct ph_exit *failure);

/* Fills `failure` for a start in which setting them has failed with that errno. */
void ph_bounds_explain(const struct ph_keeper_bounds *, int error, struct ph_exit *failure);

#endif
