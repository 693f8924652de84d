/*
 * Free lists for small objects that one thread takes and another gives back: events and messages.
 * Any thread; no call waits for another thread.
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

#include <stddef.h>

enum {
    PH_POOL_BYTES_MAX = 512,          /* larger blocks are never kept */
    PH_POOL_THREAD_BLOCKS = 128,      /* kept by a thread, of each size */
    PH_POOL_DEPOT_BYTES = 1024 * 1024 /* kept for all threads, of each size */
};

/* A block of any size, which is not zeroed. Aborts as ph_alloc. */
void *ph_pool_take(size_t bytes) __attribute__((malloc, returns_nonnull));

/* The same for a size that comes from outside: NULL if there is no memory. */
void *ph_pool_try_take(size_t bytes) __attribute__((malloc));

/* Gives a block back. `bytes` is the size that it was taken with; who does not know that any more
 * calls ph_free instead. */
void ph_pool_give(void *block, size_t bytes) __attribute__((nonnull));

/* The number of blocks of this size that the calling thread and the depot keep. */
size_t ph_pool_kept(size_t bytes);

#endif
