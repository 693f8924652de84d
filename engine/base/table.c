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
    _Atomic(void *) records[SLOTS]; /* NULL: the slot is free */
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

static const char *id_of(const struct ph_table *table, const void *record)
{
    return (const char *)record + table->id_at;
}

static size_t length_of(const struct ph_table *table, const void *record)
{
    return ((const uint8_t *)record)[table->length_at];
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

static void *find(const struct ph_table *table, uint32_t hash, const char *id, size_t length)
{
    const struct ph_table_index *index = ph_rcu_load(&table->index);
    const struct bucket *buckets = segment_of(index, hash)->buckets;
    uint32_t home = home_of(index, hash), at = home;
    do {
        for (unsigned slots = candidates(&buckets[at], hash); slots; slots &= slots - 1) {
            void *record = ph_rcu_load(&buckets[at].records[__builtin_ctz(slots)]);
            if (record && length_of(table, record) == length &&
                memcmp(id_of(table, record), id, length) == 0)
                return record;
        }
    } while (peek(&buckets[at].passed) && (at = after(index, at)) != home);
    return NULL;
}

void *ph_table_find_rcu(const struct ph_table *table, const char *id, size_t length)
{
    return find(table, hash_of(table, id, length), id, length);
}

void ph_table_prefetch_rcu(const struct ph_table *table, const struct ph_ahead *ahead)
{
    const struct ph_table_index *index = ph_rcu_load(&table->index);
    const struct bucket *homes[PH_AHEAD_MAX];
    uint32_t hashes[PH_AHEAD_MAX];
    for (size_t i = 0; i < ahead->count; i++) {
        hashes[i] = hash_of(table, ahead->ids[i], ahead->lengths[i]);
        homes[i] = &segment_of(index, hashes[i])->buckets[home_of(index, hashes[i])];
        __builtin_prefetch(homes[i]);
    }
    for (size_t i = 0; i < ahead->count; i++) {
        unsigned slots = candidates(homes[i], hashes[i]);
        const char *record = slots ? ph_rcu_load(&homes[i]->records[__builtin_ctz(slots)]) : NULL;
        for (size_t at = 0; record && at <= table->id_at; at += PH_CACHE_LINE)
            __builtin_prefetch(record + at);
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
void *ph_table_next_rcu(const struct ph_table *table, struct ph_table_cursor *cursor)
{
    void *record = NULL;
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
static void exchange(const struct ph_table_index *index, uint32_t hash, const void *old, void *next)
{
    struct segment *segment = segment_of(index, hash);
    int change = next ? 1 : -1;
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
        ph_assert(next || peek(&bucket->passed)); /* or the record is not in the table */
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

static struct ph_table_index *grow(struct ph_table *table, struct ph_table_index *old,
                                   struct segment *full)
{
    struct ph_table_index *index = old->buckets < BUCKETS_MAX ? index_of_one(2 * old->buckets + 1)
                                                              : index_with_halves(old, full);
    for (const struct bucket *at = full->buckets; at < full->buckets + old->buckets; at++) {
        for (unsigned slot = 0; slot < SLOTS; slot++) {
            void *record = atomic_load_explicit(&at->records[slot], memory_order_relaxed);
            if (record)
                exchange(index, peek(&at->hashes[slot]), NULL, record);
        }
    }
    ph_rcu_publish(&table->index, index);
    ph_rcu_free(full);
    ph_rcu_free(old);
    return index;
}

bool ph_table_add(struct ph_table *table, void *record)
{
    struct ph_table_index *index = ph_rcu_load(&table->index);
    uint32_t hash = hash_of(table, id_of(table, record), length_of(table, record));
    if (find(table, hash, id_of(table, record), length_of(table, record)))
        return false;
    if (segment_of(index, hash)->count >= (size_t)LOAD * index->buckets)
        index = grow(table, index, segment_of(index, hash));
    exchange(index, hash, NULL, record);
    return true;
}

void ph_table_remove(struct ph_table *table, const void *record)
{
    uint32_t hash = hash_of(table, id_of(table, record), length_of(table, record));
    exchange(ph_rcu_load(&table->index), hash, record, NULL);
}

void ph_table_init(struct ph_table *table, uint64_t secret, size_t length_at, size_t id_at)
{
    *table = (struct ph_table){.secret = secret, .length_at = length_at, .id_at = id_at};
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
