/*
 * The layout of a table (table.h) and the common case of a lookup, for table.c and for callers that
 * need it inline.
 *
 * A lookup in a large table waits for memory twice. The processor spends that time on what follows,
 * as far as some 250 instructions reach. So each instruction less lets more lookups overlap.
 */
#ifndef PH_ENGINE_BASE_TABLE_FIND_H
#define PH_ENGINE_BASE_TABLE_FIND_H

#include <string.h>

#define XXH_INLINE_ALL /* the call would cost as much as the hash of a short id */
#include <xxhash.h>

#include "engine/base/base.h"
#include "engine/base/rcu.h"
#include "engine/base/table.h"

enum { PH_BUCKET_SLOTS = 7 };

struct ph_bucket {
    /* For each slot the lowest byte of its hash; in the highest byte the records that have passed.
     * Relaxed: it only guides a search, and the id decides. Whoever knows of a record has learned
     * of it after the writer had stored this. */
    _Alignas(PH_CACHE_LINE) _Atomic uint64_t tags;
    _Atomic(char *) keys[PH_BUCKET_SLOTS]; /* NULL: the slot is free */
};

/* Behind the buckets lies the whole hash of each slot, so that the table grows without reading its
 * records. */
struct ph_segment {
    size_t count;   /* of its records; the writer's */
    unsigned depth; /* top bits that their hashes have in common */
    struct ph_bucket buckets[];
};

/* Constant. A segment with less than this depth stands at several places in a row. */
struct ph_table_index {
    unsigned depth;
    uint32_t mask; /* the buckets of each segment, less one */
    struct ph_segment *segments[];
};

static inline uint32_t ph_table_hash(const struct ph_table *table, const char *id, size_t length)
{
    return (uint32_t)XXH3_64bits_withSeed(id, length, table->secret);
}

static inline struct ph_segment *ph_table_segment(const struct ph_table_index *index, uint32_t hash)
{
    return index->segments[(uint64_t)hash << index->depth >> 32];
}

/* The bucket that a search for that hash reaches after so many steps. */
static inline struct ph_bucket *ph_table_bucket(const struct ph_table_index *index, uint32_t hash,
                                                uint32_t steps)
{
    return &ph_table_segment(index, hash)->buckets[((hash >> 8) + steps) & index->mask];
}

static inline uint64_t ph_bucket_tags(const struct ph_bucket *bucket)
{
    return atomic_load_explicit(&bucket->tags, memory_order_relaxed);
}

/* The top bit of each byte whose slot may have that hash. Without branches, because no processor
 * can guess the slot. */
static inline uint64_t ph_bucket_match(const struct ph_bucket *bucket, uint32_t hash)
{
    const uint64_t ones = UINT64_C(0x01010101010101);
    uint64_t differences = ph_bucket_tags(bucket) ^ ones * (uint8_t)hash;
    return (differences - ones) & ~differences & ones << 7;
}

static inline size_t ph_match_slot(uint64_t match)
{
    return (unsigned)__builtin_ctzll(match) / 8;
}

/* The first key of the bucket that may have that hash, or NULL. */
static inline char *ph_bucket_likely(const struct ph_bucket *bucket, uint32_t hash)
{
    uint64_t match = ph_bucket_match(bucket, hash);
    return match ? ph_rcu_load(&bucket->keys[ph_match_slot(match)]) : NULL;
}

/* Compares an id of one to two words of 4 or 8 bytes, which overlap and cover it without a call. */
static inline bool ph_key_has_words(const char *key, const char *id, size_t length, size_t word)
{
    return key && (uint8_t)key[-1] == length && memcmp(key, id, word) == 0 &&
           memcmp(key + length - word, id + length - word, word) == 0;
}

/* Finds most ids of such a length. NULL: ask ph_table_find_rcu. */
static inline char *ph_table_try_rcu(const struct ph_table *table, const char *id, size_t length,
                                     size_t word)
{
    uint32_t hash = ph_table_hash(table, id, length);
    char *key = ph_bucket_likely(ph_table_bucket(ph_rcu_load(&table->index), hash, 0), hash);
    return __builtin_expect(ph_key_has_words(key, id, length, word), 1) ? key : NULL;
}

#endif
