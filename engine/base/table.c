#include "engine/base/table.h"

#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/rcu.h"
#include "engine/base/supply.h"
#include "engine/base/table_find.h"

enum {
    SLOTS = PH_BUCKET_SLOTS,
    /* Records for each bucket at which a segment is full. With more, searches get long. */
    LOAD = 5,
    /* Records at which two halves are joined: far below a split, so that they do not alternate. */
    FEW = 320,
    BUCKETS_FIRST = 4,
    BUCKETS_MAX = 512,
    DEPTH_MAX = 15,        /* the other bits of a hash are its tag and choose the bucket */
    WALK_AHEAD = 2,        /* buckets whose records a walk has begun to load */
    PASSED_AT = 8 * SLOTS, /* the bit of the tags at which their count begins */
    PASSED_MAX = 255,      /* a count that has reached this stays */
};

static uint32_t buckets_of(const struct ph_table_index *index)
{
    return index->mask + 1;
}

static size_t segment_bytes(uint32_t buckets)
{
    return sizeof(struct ph_segment) +
           buckets * (sizeof(struct ph_bucket) + SLOTS * sizeof(uint32_t));
}

/* The hashes of the slots of one bucket. */
static uint32_t *hashes_of(struct ph_segment *segment, uint32_t buckets,
                           const struct ph_bucket *bucket)
{
    return (uint32_t *)(void *)&segment->buckets[buckets] + (bucket - segment->buckets) * SLOTS;
}

/* The place in the index at which the next segment begins. */
static size_t next_segment(const struct ph_table_index *index, size_t place)
{
    return place + ((size_t)1 << (index->depth - index->segments[place]->depth));
}

/* ---- Reading -------------------------------------------------------------------------------- */

static __attribute__((noinline)) char *search(const struct ph_table *table, uint32_t hash,
                                              const char *id, size_t length)
{
    const struct ph_table_index *index = ph_rcu_load(&table->index);
    for (uint32_t steps = 0; steps <= index->mask; steps++) {
        const struct ph_bucket *bucket = ph_table_bucket(index, hash, steps);
        for (uint64_t match = ph_bucket_match(bucket, hash); match; match &= match - 1) {
            char *key = ph_rcu_load(&bucket->keys[ph_match_slot(match)]);
            if (key && (uint8_t)key[-1] == length && memcmp(key, id, length) == 0)
                return key;
        }
        if (ph_bucket_tags(bucket) >> PASSED_AT == 0)
            break;
    }
    return NULL;
}

/* Most ids are short, and the first candidate of their bucket. */
static inline char *find(const struct ph_table *table, uint32_t hash, const char *id, size_t length)
{
    const struct ph_bucket *home = ph_table_bucket(ph_rcu_load(&table->index), hash, 0);
    if (!ph_bucket_match(home, hash) && ph_bucket_tags(home) >> PASSED_AT == 0)
        return NULL;
    char *key = ph_bucket_likely(home, hash);
    bool found = length > 8 ? length <= 16 && ph_key_has_words(key, id, length, 8)
                            : length >= 4 && ph_key_has_words(key, id, length, 4);
    return found ? key : search(table, hash, id, length);
}

char *ph_table_find_rcu(const struct ph_table *table, const char *id, size_t length)
{
    return find(table, ph_table_hash(table, id, length), id, length);
}

__attribute__((flatten)) void ph_table_prefetch_rcu(const struct ph_table *table,
                                                    struct ph_ahead *ahead, size_t first)
{
    const struct ph_table_index *index = ph_rcu_load(&table->index);
    const struct ph_bucket *homes[PH_AHEAD_MAX];
    uint32_t *hashes = ahead->hashes;
    for (size_t i = first; i < ahead->count; i++) {
        hashes[i] = ph_table_hash(table, ahead->ids[i], ahead->lengths[i]);
        homes[i] = ph_table_bucket(index, hashes[i], 0);
        ph_prefetch(homes[i]);
    }
    for (size_t i = first; i < ahead->count; i++) {
        ahead->likely[i] = ph_bucket_likely(homes[i], hashes[i]);
        /* An id that is not found is mostly added next. Later loads would wait for that store. */
        if (!ahead->likely[i])
            ph_prefetch_to_write(
                hashes_of(ph_table_segment(index, hashes[i]), buckets_of(index), homes[i]));
    }
}

static void advance(struct ph_table_cursor *cursor)
{
    if (++cursor->slot < SLOTS)
        return;
    cursor->slot = 0;
    cursor->bucket = (cursor->bucket + 1) & cursor->index->mask;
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
        const struct ph_bucket *at =
            &cursor->index->segments[cursor->segment]->buckets[cursor->bucket];
        if (cursor->bucket + WALK_AHEAD < buckets_of(cursor->index))
            ph_prefetch(ph_rcu_load(&at[WALK_AHEAD].keys[cursor->slot]));
        record = ph_rcu_load(&at->keys[cursor->slot]);
    }
    return record;
}

/* The position is the lowest hash that is still to be seen. Its segment begins below it if two were
 * joined since the last part. */
bool ph_table_each_part(const struct ph_table *table, uint64_t *position,
                        bool (*fn)(void *arg, char *key), void *arg)
{
    const struct ph_table_index *index = ph_rcu_load(&table->index);
    uint32_t from = (uint32_t)*position, buckets = buckets_of(index);
    struct ph_segment *segment = ph_table_segment(index, from);
    const uint32_t *hashes = hashes_of(segment, buckets, segment->buckets);
    for (size_t at = 0; at < (size_t)buckets * SLOTS; at++) {
        const struct ph_bucket *bucket = &segment->buckets[at / SLOTS];
        char *key = ph_rcu_load(&bucket->keys[at % SLOTS]);
        if (at / SLOTS + WALK_AHEAD < buckets)
            ph_prefetch(ph_rcu_load(&bucket[WALK_AHEAD].keys[at % SLOTS]));
        if (key && hashes[at] >= from && !fn(arg, key))
            break;
    }
    *position = (uint64_t)(from | UINT32_MAX >> segment->depth) + 1;
    return *position <= UINT32_MAX;
}

/* ---- Writing -------------------------------------------------------------------------------- */

/* The slot that has that key, or with NULL a free one, whose tag is 0. SLOTS: there is none. */
static size_t slot_of(const struct ph_bucket *bucket, uint32_t hash, const char *key)
{
    for (uint64_t match = ph_bucket_match(bucket, key ? hash : 0); match; match &= match - 1)
        if (atomic_load_explicit(&bucket->keys[ph_match_slot(match)], memory_order_relaxed) == key)
            return ph_match_slot(match);
    return SLOTS;
}

/* Puts `next` into the first slot on the way of that hash that has `old`: NULL for one of them adds
 * or removes a record. The buckets before that slot count it in or out. */
static inline void exchange(const struct ph_table_index *index, uint32_t hash, const char *old,
                            char *next)
{
    struct ph_segment *segment = ph_table_segment(index, hash);
    int change = (next != NULL) - (old != NULL);
    segment->count += (size_t)change;
    for (uint32_t steps = 0;; steps++) {
        struct ph_bucket *bucket = ph_table_bucket(index, hash, steps);
        uint64_t tags = ph_bucket_tags(bucket);
        size_t slot = slot_of(bucket, hash, old);
        if (slot < SLOTS) {
            if (!old)
                hashes_of(segment, buckets_of(index), bucket)[slot] = hash;
            tags += (uint64_t)change * (uint8_t)hash << 8 * slot;
            atomic_store_explicit(&bucket->tags, tags, memory_order_relaxed);
            ph_rcu_publish(&bucket->keys[slot], next);
            return;
        }
        ph_assert(!old || tags >> PASSED_AT); /* or the record is not in the table */
        if (tags >> PASSED_AT < PASSED_MAX)
            tags += (uint64_t)change << PASSED_AT;
        atomic_store_explicit(&bucket->tags, tags, memory_order_relaxed);
    }
}

static struct ph_segment *create_segment(uint32_t buckets, unsigned depth)
{
    size_t bytes = segment_bytes(buckets);
    struct ph_segment *segment = buckets < BUCKETS_MAX
                                     ? ph_alloc_lines(bytes)
                                     : memset(ph_supply_take(PH_CACHE_LINE, bytes), 0, bytes);
    segment->depth = depth;
    return segment;
}

static struct ph_table_index *create_index(uint32_t buckets, unsigned depth)
{
    struct ph_table_index *index = ph_alloc(sizeof *index + (sizeof(void *) << depth));
    index->depth = depth;
    index->mask = buckets - 1;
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
                                                const struct ph_segment *full)
{
    unsigned depth = full->depth + 1, deeper = depth > old->depth;
    ph_assert(depth <= DEPTH_MAX);
    struct ph_table_index *index = create_index(buckets_of(old), old->depth + deeper);
    struct ph_segment *halves[] = {create_segment(buckets_of(old), depth),
                                   create_segment(buckets_of(old), depth)};
    for (size_t place = 0; place >> index->depth == 0; place++) {
        struct ph_segment *was = old->segments[place >> deeper];
        index->segments[place] = was == full ? halves[place >> (index->depth - depth) & 1] : was;
    }
    return index;
}

static void copy_records(const struct ph_table_index *index, struct ph_segment *from,
                         uint32_t buckets)
{
    for (const struct ph_bucket *at = from->buckets; at < from->buckets + buckets; at++) {
        for (unsigned slot = 0; slot < SLOTS; slot++) {
            char *record = atomic_load_explicit(&at->keys[slot], memory_order_relaxed);
            if (record)
                exchange(index, hashes_of(from, buckets, at)[slot], NULL, record);
        }
    }
}

static struct ph_table_index *grow(struct ph_table *table, struct ph_table_index *old,
                                   struct ph_segment *full)
{
    struct ph_table_index *index = buckets_of(old) < BUCKETS_MAX ? index_of_one(2 * buckets_of(old))
                                                                 : index_with_halves(old, full);
    copy_records(index, full, buckets_of(old));
    ph_rcu_publish(&table->index, index);
    ph_rcu_free(full);
    ph_rcu_free(old);
    return index;
}

/* Joins the segment of that hash with its other half, if both are nearly empty. */
static void shrink(struct ph_table *table, struct ph_table_index *old, uint32_t hash)
{
    struct ph_segment *half = ph_table_segment(old, hash);
    if (half->count > FEW || !half->depth)
        return;
    struct ph_segment *other = ph_table_segment(old, hash ^ UINT32_C(1) << (32 - half->depth));
    if (other->depth != half->depth || half->count + other->count > FEW)
        return;
    struct ph_table_index *index = create_index(buckets_of(old), old->depth);
    struct ph_segment *whole = create_segment(buckets_of(old), half->depth - 1);
    for (size_t place = 0; place >> index->depth == 0; place++) {
        struct ph_segment *was = old->segments[place];
        index->segments[place] = was == half || was == other ? whole : was;
    }
    copy_records(index, half, buckets_of(old));
    copy_records(index, other, buckets_of(old));
    ph_rcu_publish(&table->index, index);
    ph_rcu_free(half);
    ph_rcu_free(other);
    ph_rcu_free(old);
}

struct ph_table_place ph_table_seek_hashed(const struct ph_table *table, uint32_t hash,
                                           const char *id, size_t length)
{
    return (struct ph_table_place){.key = find(table, hash, id, length), .hash = hash};
}

struct ph_table_place ph_table_seek(const struct ph_table *table, const char *id, size_t length)
{
    return ph_table_seek_hashed(table, ph_table_hash(table, id, length), id, length);
}

void ph_table_put(struct ph_table *table, struct ph_table_place place, char *key)
{
    struct ph_table_index *index = ph_rcu_load(&table->index);
    struct ph_segment *segment = ph_table_segment(index, place.hash);
    if (!place.key && segment->count >= (size_t)LOAD * buckets_of(index))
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
        bytes += segment_bytes(buckets_of(index));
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
