/*
 * Large blocks whose pages are mapped ahead of their use. Any thread.
 *
 * A hub that grows spends a third of its time in the kernel, which maps and clears fresh pages. A
 * worker can do that for it: the hub takes its slabs and the like from here, and has the supply
 * refilled after its run. An empty supply only costs that time again.
 *
 * Nothing is kept for a process that has taken few blocks. Otherwise it is at most PH_SUPPLY_BLOCKS
 * of each of PH_SUPPLY_SIZES sizes.
 */
#ifndef PH_ENGINE_BASE_SUPPLY_H
#define PH_ENGINE_BASE_SUPPLY_H

#include <stdbool.h>
#include <stddef.h>

enum { PH_SUPPLY_SIZES = 3, PH_SUPPLY_BLOCKS = 12, PH_SUPPLY_AFTER = 8 /* blocks of a size */ };

/* As ph_alloc_aligned, for a block that will be written all over. Freed with ph_free. */
void *ph_supply_take(size_t alignment, size_t bytes) __attribute__((returns_nonnull));

/* True: the supply runs low, and the caller has to see to it that ph_supply_refill is called. */
bool ph_supply_claim_refill(void);
/* Takes up to a millisecond. */
void ph_supply_refill(void);

/* The number of blocks of that size that are ready. */
size_t ph_supply_count(size_t bytes);

#endif
