/*
 * The fields that an entry (entry.h) has only while something happens to its child, or if the child
 * is pinned, has replicas, or was restarted, replaced or started over its tombstone. The record is
 * made at the first write, by ph_entry_edit_more, and freed after a grace period when
 * ph_directory_trim finds it empty.
 */
#ifndef PH_ENGINE_CLUSTER_MORE_H
#define PH_ENGINE_CLUSTER_MORE_H

#include "engine/cluster/intent_version.h"
#include "engine/cluster/placed.h"
#include "engine/cluster/rare.h"

/* A new field must also be named in ph_more_is_empty. */
struct ph_more {
    /* By directory.c, directory_garbage.c, entry.c. Written by the hub's actor, read by any thread.
     */
    _Atomic(struct ph_rare *) rare; /* mostly &ph_nothing_rare */
    _Atomic uint64_t pin;           /* node to keep it on, see ph_pin; 0: none */

    /* By directory_replicas.c. Written by the hub's actor, read by any thread. */
    _Atomic ph_ref replicas; /* list of struct ph_replica */

    /* By directory_log.c: only for the hub's actor, as are all fields below. */
    ph_ref departure; /* struct ph_departure of a child that leaves or has left, else 0 */

    /* By directory.c: */
    struct ph_version pinned; /* version of `pin` */

    /* By pending.c: */
    struct ph_pending *pending; /* requests of this node that wait for this child */

    /* By move.c, moves.c, move_source.c, move_target.c: */
    struct ph_transfer *move; /* current move from or to this node, or NULL */
    uint64_t came_epoch;      /* epoch of the source's instance, while its placement is known */

    /* By retention.c: */
    struct ph_retained *retained; /* the state that the child has left with, or NULL */

    /* By claim.c, directory.c: here, so that a child stays usual (routine.h) after a restart. */
    uint64_t anew;     /* clock of the latest restart or replacement; 0: none */
    uint64_t replaced; /* with the `anew` of a replacement: origin of the intent before it */

    /* By claim.c: */
    struct ph_claim claim; /* of the instance here, until its placement has it; see rivals.h */
    uint32_t claimed;      /* number of the instance that `claim` belongs to */

    /* By parting.c: */
    uint32_t parting : 31; /* ended instances whose last messages have not been collected yet */

    /* By replicas.c: */
    bool has_replica : 1; /* the published child is this node's replica */
};

extern const struct ph_more ph_nothing_more;

static inline bool ph_more_is_empty(const struct ph_more *more)
{
    return !more->pinned.clock && !more->move && !more->pending && !more->departure &&
           !more->retained && !more->came_epoch && !more->claim.born && !more->parting &&
           !more->anew && !more->has_replica &&
           !atomic_load_explicit(&more->replicas, memory_order_relaxed) &&
           atomic_load_explicit(&more->rare, memory_order_relaxed) == &ph_nothing_rare;
}

#endif
