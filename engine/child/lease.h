/*
 * A hub's lease as its module children see it (engine/cluster/fence.c). After its end they handle
 * neither messages nor timers: they hold still until they are resumed.
 *
 * Usually the fence then ends them. But a worker may see the end while the hub, which has read the
 * clock earlier, is renewing the lease. So a child that holds still leaves a mark, by which the hub
 * knows that it has to resume its children.
 */
#ifndef PH_ENGINE_CHILD_LEASE_H
#define PH_ENGINE_CHILD_LEASE_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

struct ph_lease {
    _Atomic uint64_t until_ms; /* by ph_now_ms; UINT64_MAX: no lease is needed */
    atomic_bool awaited;       /* the mark */
};

/* Any thread. Relaxed: a child that still reads the old end stops at that one. */
static inline uint64_t ph_lease_end_ms(const struct ph_lease *lease)
{
    return atomic_load_explicit(&lease->until_ms, memory_order_relaxed);
}

/* A child's run: may it go on? If not, it is resumed with the next lease. */
static inline bool ph_lease_holds(struct ph_lease *lease, uint64_t now_ms)
{
    if (now_ms < ph_lease_end_ms(lease))
        return true;
    /* seq_cst, pairs with ph_lease_renew: the hub sees the mark, or this thread the new end. */
    atomic_store_explicit(&lease->awaited, true, memory_order_seq_cst);
    return now_ms < atomic_load_explicit(&lease->until_ms, memory_order_seq_cst);
}

/* The hub's actor: sets the end; 0 takes the lease away. Returns true if the caller has to resume
 * all children. */
static inline bool ph_lease_renew(struct ph_lease *lease, uint64_t until_ms)
{
    atomic_store_explicit(&lease->until_ms, until_ms, memory_order_seq_cst);
    return until_ms && atomic_exchange_explicit(&lease->awaited, false, memory_order_seq_cst);
}

#endif
