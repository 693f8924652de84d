/*
 * The seeds of a node, which it calls for ever, as hashes, for their limit. A repeated one does not
 * count again, since each reload repeats a `join` line. Any thread; all zero is an empty set.
 */
#ifndef PH_IPC_LINK_SEED_SET_H
#define PH_IPC_LINK_SEED_SET_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "ipc/link/links.h"

struct ph_seed_set {
    _Atomic uint64_t hashes[PH_LINKS_JOINS_MAX]; /* 0: free */
};

/* Returns 0, PH_LINKS_KNOWN or PH_ELIMIT. Relaxed: only the numbers themselves matter. */
static inline int ph_seed_set_add(struct ph_seed_set *set, uint64_t hash)
{
    hash |= 1;
    for (size_t i = 0; i < PH_LINKS_JOINS_MAX; i++) {
        uint64_t seen = 0;
        if (atomic_compare_exchange_strong_explicit(&set->hashes[i], &seen, hash,
                                                    memory_order_relaxed, memory_order_relaxed))
            return 0;
        if (seen == hash)
            return PH_LINKS_KNOWN;
    }
    return PH_ELIMIT;
}

static inline bool ph_seed_set_has(const struct ph_seed_set *set, uint64_t hash)
{
    for (size_t i = 0; i < PH_LINKS_JOINS_MAX; i++)
        if (atomic_load_explicit(&set->hashes[i], memory_order_relaxed) == (hash | 1))
            return true;
    return false;
}

#endif
