#include "engine/base/table.h"

#include <string.h>

#define XXH_INLINE_ALL /* the call would cost as much as the hash of a short id */
#include <xxhash.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/rcu.h"

enum {
    SLOTS = 5,
    /* Records for each bucket at which a segment is full. With more, searches get long. */
    LOAD = 3,
    /* Records at which two halves are joined: far below a split, so that neither follows the other.
     */
    FEW = 384,
    /* One less than powers of two, because the head of a segment takes a line. */
    BUCKETS_FIRST = 7,
    BUCKETS_MAX = 1023,
    DEPTH_MAX = 16, /* the lower half of a hash chooses the bucket */
    WALK_AHEAD = 3, /* buckets whose records a walk has begun to load */
};

/* Hashes and counts are relaxed: they only guide a search, and the id decides. Whoever knows of a
 * record has learned of it after the writer had stored them. */
struct bucket {
    _Alignas(PH_CACHE_LINE) _Atomic uint32_t hashes[SLOTS];
    _Atomic uint32_t passed;
    _Atomic(char *) records[SLOTS]; /* NULL: the slot is free */
};

struct segment {
    size_t count;   /* of its records; the writer's */
    unsigned depth; /* top bits that their hashes have in common */
    struct bucket buckets[];
};

/* Constant. A segment with less than this depth stands at several places in a row. */
struct ph_table_index {
    unsigned depth;
    uint32_t buckets; /* of each segment */
    struct segment *segments[];
};

static uint32_t peek(const _Atomic uint32_t *word)
{
    return atomic_load_explicit(word, memory_order_relaxed);
}

static uint32_t hash_of(const struct ph_table *table, const char *id, size_t length)
{
    return (uint32_t)XXH3_64bits_withSeed(id, length, table->secret);
}

static struct segment *segment_of(const struct ph_table_index *index, uint32_t hash)
{
    return index->segments[(uint64_t)hash << index->depth >> 32];
}

static uint32_t home_of(const struct ph_table_index *index, uint32_t hash)
{
    return (hash & 0xffff) * index->buckets >> 16;
}

static uint32_t after(const struct ph_table_index *index, uint32_t bucket)
{
    return bucket + 1 < index->buckets ? bucket + 1 : 0;
}

/* The place in the index at which the next segment begins. */
static size_t next_segment(const struct ph_table_index *index, size_t place)
{
    return place + ((size_t)1 << (index->depth - index->segments[place]->depth));
}

/* ---- Reading -------------------------------------------------------------------------------- */

/* A bit for each slot with that hash. Without branches, because no processor can guess the slot. */
static unsigned candidates(const struct bucket *bucket, uint32_t hash)
{
    unsigned slots = 0;
#pragma GCC unroll 5
    for (unsigned slot = 0; slot < SLOTS; slot++)
        slots |= (unsigned)(peek(&bucket->hashes[slot]) == hash) << slot;
    return slots;
}

static bool same_bytes(const char *a, const char *b, size_t bytes)
{
    return memcmp(a, b, bytes) == 0;
}

/* Most ids are short, and two words that overlap cover them without a call. */
static inline bool has_id(const char *key, const char *id, size_t length)
{
    if ((uint8_t)key[-1] != length)
        return false;
    if (length >= 4 && length <= 8)
        return same_bytes(key, id, 4) && same_bytes(key + length - 4, id + length - 4, 4);
    if (length > 8 && length <= 16)
        return same_bytes(key, id, 8) && same_bytes(key + length - 8, id + length - 8, 8);
    return same_bytes(key, id, length);
}

static char *find(const struct ph_table *table, uint32_t hash, const char *id, size_t length)
{
    const struct ph_table_index *index = ph_rcu_load(&table->index);
    const struct bucket *buckets = segment_of(index, hash)->buckets;
    uint32_t home = home_of(index, hash), at = home;
    do {
        for (unsigned slots = candidates(&buckets[at], hash); slots; slots &= slots - 1) {
            char *record = ph_rcu_load(&buckets[at].records[__builtin_ctz(slots)]);
            if (record && has_id(record, id, length))
                return record;
        }
    } while (peek(&buckets[at].passed) && (at = after(index, at)) != home);
    return NULL;
}

char *ph_table_find_rcu(const struct ph_table *table, const char *id, size_t length)
{
    return find(table, hash_of(table, id, length), id, length);
}

void ph_table_prefetch_rcu(const struct ph_table *table, struct ph_ahead *ahead,
                           const char *likely[PH_AHEAD_MAX])
{
    const struct ph_table_index *index = ph_rcu_load(&table->index);
    const struct bucket *homes[PH_AHEAD_MAX];
    uint32_t *hashes = ahead->hashes;
    for (size_t i = 0; i < ahead->count; i++) {
        hashes[i] = hash_of(table, ahead->ids[i], ahead->lengths[i]);
        homes[i] = &segment_of(index, hashes[i])->buckets[home_of(index, hashes[i])];
        __builtin_prefetch(homes[i]);
    }
    for (size_t i = 0; i < ahead->count; i++) {
        unsigned slots = candidates(homes[i], hashes[i]);
        likely[i] = slots ? ph_rcu_load(&homes[i]->records[__builtin_ctz(slots)]) : NULL;
    }
}

static void advance(struct ph_table_cursor *cursor)
{
    if (++cursor->slot < SLOTS)
        return;
    cursor->slot = 0;
    cursor->bucket = after(cursor->index, (uint32_t)cursor->bucket);
    if (cursor->bucket == 0)
        cursor->segment = next_segment(cursor->index, cursor->segment);
}

/* A walk keeps the index that it began with. Segments that were replaced since do not change any
 * more, and their records outlive the read section. */
char *ph_table_next_rcu(const struct ph_table *table, struct ph_table_cursor *cursor)
{
    char *record = NULL;
    if (!cursor->index)
        cursor->index = ph_rcu_load(&table->index);
    for (; !record && cursor->segment >> cursor->index->depth == 0; advance(cursor)) {
        const struct bucket *at =
            &cursor->index->segments[cursor->segment]->buckets[cursor->bucket];
        if (cursor->bucket + WALK_AHEAD < cursor->index->buckets)
            __builtin_prefetch(ph_rcu_load(&at[WALK_AHEAD].records[cursor->slot]));
        record = ph_rcu_load(&at->records[cursor->slot]);
    }
    return record;
}

/* ---- Writing -------------------------------------------------------------------------------- */

/* Puts `next` into the first slot on the way of that hash that has `old`: NULL for one of them adds
 * or removes a record. The buckets before that slot count it in or out. */
static void exchange(const struct ph_table_index *index, uint32_t hash, const char *old, char *next)
{
    struct segment *segment = segment_of(index, hash);
    int change = (next != NULL) - (old != NULL);
    segment->count += (size_t)change;
    for (uint32_t at = home_of(index, hash);; at = after(index, at)) {
        struct bucket *bucket = &segment->buckets[at];
        for (unsigned slot = 0; slot < SLOTS; slot++) {
            if (atomic_load_explicit(&bucket->records[slot], memory_order_relaxed) != old)
                continue;
            atomic_store_explicit(&bucket->hashes[slot], hash, memory_order_relaxed);
            ph_rcu_publish(&bucket->records[slot], next);
            return;
        }
        ph_assert(!old || peek(&bucket->passed)); /* or the record is not in the table */
        atomic_store_explicit(&bucket->passed, peek(&bucket->passed) + (uint32_t)change,
                              memory_order_relaxed);
    }
}

static struct segment *create_segment(uint32_t buckets, unsigned depth)
{
    struct segment *segment = ph_alloc_lines(sizeof *segment + buckets * sizeof(struct bucket));
    segment->depth = depth;
    return segment;
}

static struct ph_table_index *create_index(uint32_t buckets, unsigned depth)
{
    struct ph_table_index *index = ph_alloc(sizeof *index + (sizeof(void *) << depth));
    index->depth = depth;
    index->buckets = buckets;
    return index;
}

static struct ph_table_index *index_of_one(uint32_t buckets)
{
    struct ph_table_index *index = create_index(buckets, 0);
    index->segments[0] = create_segment(buckets, 0);
    return index;
}

/* A copy of the index, with two empty segments in the place of one. */
static struct ph_table_index *index_with_halves(const struct ph_table_index *old,
                                                const struct segment *full)
{
    unsigned depth = full->depth + 1, deeper = depth > old->depth;
    ph_assert(depth <= DEPTH_MAX);
    struct ph_table_index *index = create_index(old->buckets, old->depth + deeper);
    struct segment *halves[] = {create_segment(old->buckets, depth),
                                create_segment(old->buckets, depth)};
    for (size_t place = 0; place >> index->depth == 0; place++) {
        struct segment *was = old->segments[place >> deeper];
        index->segments[place] = was == full ? halves[place >> (index->depth - depth) & 1] : was;
    }
    return index;
}

static void copy_records(const struct ph_table_index *index, const struct segment *from,
                         uint32_t buckets)
{
    for (const struct bucket *at = from->buckets; at < from->buckets + buckets; at++) {
        for (unsigned slot = 0; slot < SLOTS; slot++) {
            char *record = atomic_load_explicit(&at->records[slot], memory_order_relaxed);
            if (record)
                exchange(index, peek(&at->hashes[slot]), NULL, record);
        }
    }
}

static struct ph_table_index *grow(struct ph_table *table, struct ph_table_index *old,
                                   struct segment *full)
{
    struct ph_table_index *index = old->buckets < BUCKETS_MAX ? index_of_one(2 * old->buckets + 1)
                                                              : index_with_halves(old, full);
    copy_records(index, full, old->buckets);
    ph_rcu_publish(&table->index, index);
    ph_rcu_free(full);
    ph_rcu_free(old);
    return index;
}

/* Joins the segment of that hash with its other half, if both are nearly empty. */
static void shrink(struct ph_table *table, struct ph_table_index *old, uint32_t hash)
{
    struct segment *half = segment_of(old, hash);
    if (half->count > FEW || !half->depth)
        return;
    struct segment *other = segment_of(old, hash ^ UINT32_C(1) << (32 - half->depth));
    if (other->depth != half->depth || half->count + other->count > FEW)
        return;
    struct ph_table_index *index = create_index(old->buckets, old->depth);
    struct segment *whole = create_segment(old->buckets, half->depth - 1);
    for (size_t place = 0; place >> index->depth == 0; place++) {
        struct segment *was = old->segments[place];
        index->segments[place] = was == half || was == other ? whole : was;
    }
    copy_records(index, half, old->buckets);
    copy_records(index, other, old->buckets);
    ph_rcu_publish(&table->index, index);
    ph_rcu_free(half);
    ph_rcu_free(other);
    ph_rcu_free(old);
}

struct ph_table_place ph_table_seek(const struct ph_table *table, const char *id, size_t length)
{
    uint32_t hash = hash_of(table, id, length);
    return (struct ph_table_place){.key = find(table, hash, id, length), .hash = hash};
}

struct ph_table_place ph_table_seek_ahead(const struct ph_table *table,
                                          const struct ph_ahead *ahead, size_t at)
{
    char *key = find(table, ahead->hashes[at], ahead->ids[at], ahead->lengths[at]);
    return (struct ph_table_place){.key = key, .hash = ahead->hashes[at]};
}

void ph_table_put(struct ph_table *table, struct ph_table_place place, char *key)
{
    struct ph_table_index *index = ph_rcu_load(&table->index);
    struct segment *segment = segment_of(index, place.hash);
    if (!place.key && segment->count >= (size_t)LOAD * index->buckets)
        index = grow(table, index, segment);
    exchange(index, place.hash, place.key, key);
    if (!key)
        shrink(table, index, place.hash);
}

size_t ph_table_bytes(const struct ph_table *table)
{
    const struct ph_table_index *index = ph_rcu_load(&table->index);
    size_t bytes = 0;
    for (size_t place = 0; place >> index->depth == 0; place = next_segment(index, place))
        bytes += sizeof(struct segment) + index->buckets * sizeof(struct bucket);
    return bytes;
}

void ph_table_init(struct ph_table *table, uint64_t secret)
{
    *table = (struct ph_table){.secret = secret};
    atomic_init(&table->index, index_of_one(BUCKETS_FIRST));
}

void ph_table_fini(struct ph_table *table)
{
    struct ph_table_index *index = ph_rcu_load(&table->index);
    for (size_t place = 0, next; place >> index->depth == 0; place = next) {
        next = next_segment(index, place);
        ph_free(index->segments[place]);
    }
    ph_free(index);
}
