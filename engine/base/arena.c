/* A list of chunks, of which the last one has room. See arena.h. */
#include "engine/base/arena.h"

#include <stdint.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"

enum { CHUNK_WORDS = PH_ARENA_CHUNK / sizeof(uint64_t) };

struct ph_arena_chunk {
    struct ph_arena_chunk *before;
    size_t used;
    uint64_t words[CHUNK_WORDS];
};

void *ph_arena_take(struct ph_arena *arena, size_t bytes)
{
    size_t words = (bytes + sizeof(uint64_t) - 1) / sizeof(uint64_t);
    ph_assert(words <= CHUNK_WORDS);
    if (!arena->last || arena->last->used + words > CHUNK_WORDS) {
        struct ph_arena_chunk *chunk = ph_alloc(sizeof *chunk);
        chunk->before = arena->last;
        arena->last = chunk;
    }
    void *taken = &arena->last->words[arena->last->used];
    arena->last->used += words;
    return taken;
}

void ph_arena_fini(struct ph_arena *arena)
{
    while (arena->last) {
        struct ph_arena_chunk *chunk = arena->last;
        arena->last = chunk->before;
        ph_free(chunk);
    }
}
