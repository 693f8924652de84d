/*
 * Replicas as the supervisor sees them. Part of the hub: only for its actor.
 *
 * A replica is a child like any other, with its own restarts, but it has no entry: no message or
 * request reaches it. The instances of a passive one are standby instances. cluster/replicas.h says
 * where replicas run, and when one is promoted to be the primary.
 */
#ifndef PH_ENGINE_HUB_ROLE_H
#define PH_ENGINE_HUB_ROLE_H

#include <signal.h>

#include "engine/hub/supervisor.h"

/* Does the child have replicas? A job has none, since each of them would run it. */
static inline bool ph_hub_replicates(const struct ph_hub *hub, const struct ph_spec *spec)
{
    return hub->options.redundancy == PH_REDUNDANCY_REPLICA && spec && !ph_spec_is_job(spec);
}

/* Modules and processes with socket=yes learn their role by a call, and can load a state then. */
static inline bool ph_child_takes_calls(const struct ph_child *child)
{
    return ph_child_kind(child)->can_prepare(ph_child_spec_rcu(child));
}

/* Is a plain process told of its promotion by a signal, and would it outlive that? A program
 * counts as running before it has set its handlers, unless it says when it is ready. */
static inline bool ph_super_hears_promotion(const struct ph_hub *hub, const struct ph_child *child)
{
    const struct ph_kind *kind = ph_child_kind(child);
    return hub->options.replica_signal & PH_SIGNAL_ACTIVE &&
           (ph_child_spec_rcu(child)->ready_notify || !kind->handles_signal ||
            kind->handles_signal(child, SIGUSR1));
}

/* Makes a replica the primary, in place of ph_super_begin. `start` is a PH_SUPER_START with the
 * wanted spec. A state to load (ph_super_keep_state) and ph_super_stand_by come before. The
 * instance goes on if it can take its role and the state, and is restarted otherwise. */
void ph_super_promote(struct ph_hub *, struct ph_child *, bool standby,
                      struct ph_super_call *start);

/* Takes back the promotion of a passive replica that has only stood by. It has no entry. */
void ph_super_demote(struct ph_hub *, struct ph_child *);

/* Does the instance go on from a replica, and is not up as the primary yet? */
bool ph_super_is_promoted(const struct ph_child *);
/* Does the instance of the replica end, so that the primary can begin? */
bool ph_super_ends_replica(const struct ph_child *);

#endif
