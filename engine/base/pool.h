/*
 * Free lists for small objects that one thread takes and another gives back: events, messages and
 * texts. Any thread; no call waits for another thread.
 *
 * malloc is slow at this pattern, because the taker's cache is always empty and the giver's always
 * full. Here each thread has a list for each size, and passes blocks on by the dozen through a
 * shared depot. Both are bounded, and what does not fit goes back to malloc. So do the lists of a
 * thread that ends.
 *
 * Under AddressSanitizer no block is kept, so that it sees every use of one that was given back.
 */
#ifndef PH_ENGINE_BASE_POOL_H
#define PH_ENGINE_BASE_POOL_H

#include <stdbool.h>
#include <stddef.h>

#include "engine/base/base.h"

enum {
    PH_POOL_BYTES_MAX = 512,          /* larger blocks are never kept */
    PH_POOL_THREAD_BLOCKS = 128,      /* kept by a thread, of each size */
    PH_POOL_DEPOT_BYTES = 1024 * 1024 /* kept for all threads, of each size */
};

/* A block of any size, which is not zeroed. Aborts as ph_alloc. */
static inline void *ph_pool_take(size_t bytes);

/* The same for a size that comes from outside: NULL if there is no memory. */
static inline void *ph_pool_try_take(size_t bytes);

/* A zeroed block. Faster than an initialiser, for which compilers use a string instruction. */
void *ph_pool_take_zeroed(size_t bytes) __attribute__((malloc, returns_nonnull));

/* Gives a block back. `bytes` is the size that it was taken with; who does not know that any more
 * calls ph_free instead. */
static inline void ph_pool_give(void *block, size_t bytes);

/* The number of blocks of this size that the calling thread and the depot keep. */
size_t ph_pool_kept(size_t bytes);

/* ---- Inline: the thread's own list has a block, or room for one ------------------------------ */

enum { PH_POOL_AHEAD = 5 }; /* a block is fetched so many takes before its own */

struct ph_pool_list {
    void **blocks;
    unsigned count, capacity; /* 0 until the thread first needs the list */
};

extern _Thread_local struct ph_pool_list ph_pool_lists[PH_POOL_BYTES_MAX / PH_CACHE_LINE];

void *ph_pool_take_elsewhere(size_t bytes, bool may_fail);
void ph_pool_give_elsewhere(void *block, size_t bytes);

static inline struct ph_pool_list *ph_pool_list_for(size_t bytes)
{
    return bytes - 1 < PH_POOL_BYTES_MAX ? &ph_pool_lists[(bytes - 1) / PH_CACHE_LINE] : NULL;
}

static inline void *ph_pool_pop(size_t bytes, bool may_fail)
{
    struct ph_pool_list *list = ph_pool_list_for(bytes);
    if (!list || !list->count)
        return ph_pool_take_elsewhere(bytes, may_fail);
    if (--list->count >= PH_POOL_AHEAD) {
        const char *later = list->blocks[list->count - PH_POOL_AHEAD];
        for (size_t at = 0; at < bytes; at += PH_CACHE_LINE)
            ph_prefetch_to_write(later + at);
    }
    return list->blocks[list->count];
}

static inline void *ph_pool_take(size_t bytes)
{
    return ph_pool_pop(bytes, false);
}

static inline void *ph_pool_try_take(size_t bytes)
{
    return ph_pool_pop(bytes, true);
}

static inline void ph_pool_give(void *block, size_t bytes)
{
    struct ph_pool_list *list = ph_pool_list_for(bytes);
    if (list && list->count < list->capacity)
        list->blocks[list->count++] = block;
    else
        ph_pool_give_elsewhere(block, bytes);
}

#endif
