/*
 * A hash table of records by id, with one writer and readers that never wait. A record is known by
 * its *key*: the address of its id, which has its length in the byte before it. So records of
 * different types can share a table, as they do in a hub's registry.
 *
 * A bucket is one cache line with seven records and a byte of their hashes, so a lookup reads one
 * line of the table and then only the record that it wants. A full bucket counts the records that
 * have passed it on their way to a later one. So a removal leaves no tombstone, and no record ever
 * changes its slot under the eyes of a reader.
 *
 * The table grows in pieces (extendible hashing): the top bits of a hash choose a segment of at
 * most 46 KiB. The writer copies a full segment into a larger one or into two, and frees it after a
 * grace period. No call copies more than that and the index of segments. Two segments that are
 * nearly empty become one again.
 *
 * Ids are hashed by XXH3 with a secret, so that nobody outside can choose ids that collide.
 */
#ifndef PH_ENGINE_BASE_TABLE_H
#define PH_ENGINE_BASE_TABLE_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "engine/base/base.h"

struct ph_table {
    _Atomic(struct ph_table_index *) index;
    uint64_t secret;
};

void ph_table_init(struct ph_table *, uint64_t secret);
/* Nobody uses it any more. The records stay the caller's. */
void ph_table_fini(struct ph_table *);

/* The writer, or any thread in a read section: the key of the record with that id, or NULL. */
char *ph_table_find_rcu(const struct ph_table *, const char *id, size_t length);

/* Ids that will be looked up soon. They are borrowed. */
enum { PH_AHEAD_MAX = 64 };
struct ph_ahead {
    size_t count;
    const char *ids[PH_AHEAD_MAX];
    size_t lengths[PH_AHEAD_MAX];
    /* Set when they are fetched: the hash, and the key that the id probably has or NULL. */
    uint32_t hashes[PH_AHEAD_MAX];
    const char *likely[PH_AHEAD_MAX];
};

/* The same threads: has the memory load the buckets of the ids from `first` on, all at the same
 * time. One lookup after the other would wait for each. The caller loads the likely records. */
void ph_table_prefetch_rcu(const struct ph_table *, struct ph_ahead *, size_t first);

/* Has the memory load a record, from its key back to its beginning. The key may be NULL. */
static inline __attribute__((always_inline)) void ph_table_prefetch_record(const char *key,
                                                                           size_t key_at)
{
    if (!key)
        return;
    for (size_t back = 0; back < key_at; back += PH_CACHE_LINE)
        ph_prefetch(key - back);
    ph_prefetch(key - key_at);
}

/* In one read section: walks the records, from a zeroed cursor until NULL. Each one that stays is
 * seen once; those that are added or removed meanwhile may be seen or not. */
struct ph_table_cursor {
    const struct ph_table_index *index;
    size_t segment, bucket, slot;
};
char *ph_table_next_rcu(const struct ph_table *, struct ph_table_cursor *);

/* The writer: a walk in parts of one segment each, between which the table may change. It begins
 * with a `*position` of 0, and this returns false after the last part. Each record that stays is
 * seen once. `fn` changes nothing in the table, and may skip the rest of the part with false. */
bool ph_table_each_part(const struct ph_table *, uint64_t *position,
                        bool (*fn)(void *arg, char *key), void *arg);

/* The writer: the memory of its segments. */
size_t ph_table_bytes(const struct ph_table *);

/* The place of an id, so that a lookup and the change that follows it need one hash. It is valid
 * until the next change of that id. */
struct ph_table_place {
    char *key; /* NULL: the id is not in the table */
    uint32_t hash;
};
struct ph_table_place ph_table_seek(const struct ph_table *, const char *id, size_t length);
/* The same for an id that was fetched ahead, with the hash that it got then. */
struct ph_table_place ph_table_seek_hashed(const struct ph_table *, uint32_t hash, const char *id,
                                           size_t length);
static inline struct ph_table_place ph_table_seek_ahead(const struct ph_table *table,
                                                        const struct ph_ahead *ahead, size_t at)
{
    return ph_table_seek_hashed(table, ahead->hashes[at], ahead->ids[at], ahead->lengths[at]);
}

/* The writer: puts a complete record with that id at the place, or with NULL removes the one that
 * is there. Readers find the old record or the new one, and may have the old one until a grace
 * period is over. */
void ph_table_put(struct ph_table *, struct ph_table_place, char *key);

#endif
