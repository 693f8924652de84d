/* Block hashes by xxhash. Each array has one hash more than blocks, so that an empty state has one
 * too. */
#include "engine/base/block_hashes.h"

#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/checksum.h"
#include "engine/base/text.h"

static size_t blocks_of(uint64_t length)
{
    return (size_t)((length + PH_BLOCK_BYTES - 1) / PH_BLOCK_BYTES);
}

void ph_block_hashes_init(struct ph_block_hashes *hashes, uint64_t length)
{
    hashes->length = length;
    hashes->blocks = ph_alloc((blocks_of(length) + 1) * sizeof *hashes->blocks);
}

void ph_block_hashes_fini(struct ph_block_hashes *hashes)
{
    ph_free(hashes->blocks);
    *hashes = (struct ph_block_hashes){0};
}

void ph_block_hashes_resize(struct ph_block_hashes *hashes, uint64_t length)
{
    size_t before = blocks_of(hashes->length), now = blocks_of(length);
    hashes->blocks = ph_realloc(hashes->blocks, (now + 1) * sizeof *hashes->blocks);
    if (now > before)
        memset(hashes->blocks + before, 0, (now - before) * sizeof *hashes->blocks);
    hashes->length = length;
}

void ph_block_hashes_read(struct ph_block_hashes *hashes, const char *state, uint64_t at,
                          uint64_t length)
{
    uint64_t end = at + length;
    ph_assert(at % PH_BLOCK_BYTES == 0 && end <= hashes->length);
    for (; at < end; at += PH_BLOCK_BYTES) {
        size_t bytes = end - at < PH_BLOCK_BYTES ? (size_t)(end - at) : PH_BLOCK_BYTES;
        XXH128_hash_t hash = XXH3_128bits(state + at, bytes);
        hashes->blocks[at / PH_BLOCK_BYTES] = (struct ph_sum){hash.low64, hash.high64};
    }
}

struct ph_block_hashes ph_block_hashes_of(const struct ph_text *state)
{
    struct ph_block_hashes hashes;
    ph_block_hashes_init(&hashes, state->length);
    ph_block_hashes_read(&hashes, ph_text_str(state), 0, state->length);
    return hashes;
}

static bool is_same(const struct ph_block_hashes *state, const struct ph_block_hashes *copy,
                    size_t block)
{
    if (block >= blocks_of(copy->length))
        return false;
    const struct ph_sum *a = &state->blocks[block], *b = &copy->blocks[block];
    return a->low == b->low && a->high == b->high;
}

bool ph_block_hashes_next_change(const struct ph_block_hashes *state,
                                 const struct ph_block_hashes *copy, uint64_t *at, uint64_t *length)
{
    size_t count = blocks_of(state->length), first = blocks_of(*at), end;
    while (first < count && is_same(state, copy, first))
        first++;
    for (end = first; end < count && !is_same(state, copy, end);)
        end++;
    uint64_t last = (uint64_t)end * PH_BLOCK_BYTES;
    *at = (uint64_t)first * PH_BLOCK_BYTES;
    *length = first == count ? 0 : (last < state->length ? last : state->length) - *at;
    return first < count;
}

uint64_t ph_block_hashes_checksum(const struct ph_block_hashes *hashes)
{
    return XXH3_64bits_withSeed(hashes->blocks, blocks_of(hashes->length) * sizeof *hashes->blocks,
                                hashes->length);
}
