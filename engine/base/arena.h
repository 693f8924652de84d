/*
 * Memory for many small records that end together. They lie side by side in chunks, so that they
 * are freed by the thousand. For one thread at a time. A zeroed arena is empty.
 */
#ifndef PH_ENGINE_BASE_ARENA_H
#define PH_ENGINE_BASE_ARENA_H

#include <stddef.h>

enum { PH_ARENA_CHUNK = 32 * 1024 };

struct ph_arena {
    struct ph_arena_chunk *last;
};

/* Zeroed memory of at most PH_ARENA_CHUNK bytes, aligned for a pointer. Aborts as ph_alloc. */
void *ph_arena_take(struct ph_arena *, size_t bytes) __attribute__((returns_nonnull));

/* Frees all that was taken. The arena is empty again. */
void ph_arena_fini(struct ph_arena *);

#endif
