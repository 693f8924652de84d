/*
 * A hash table of records by id, with one writer and readers that never wait: that of the registry
 * and of the directory.
 *
 * A bucket is one cache line with five records and their hashes, so a lookup reads one line of the
 * table and then only the record that it wants. A full bucket counts the records that have passed
 * it on their way to a later one. So a removal leaves no tombstone, and no record ever changes its
 * slot under the eyes of a reader.
 *
 * The table grows in pieces (extendible hashing): the top bits of a hash choose a segment of at
 * most 64 KiB. The writer copies a full segment into a larger one or into two, and frees it after a
 * grace period. No call copies more than that and the index of segments. A table never shrinks.
 *
 * Ids are hashed by XXH3 with a secret, so that nobody outside can choose ids that collide.
 */
#ifndef PH_ENGINE_BASE_TABLE_H
#define PH_ENGINE_BASE_TABLE_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct ph_table {
    _Atomic(struct ph_table_index *) index;
    uint64_t secret;
    size_t length_at, id_at;
};

/* Each record has its id at the offset `id_at`, and the id's length as a byte at `length_at`. */
void ph_table_init(struct ph_table *, uint64_t secret, size_t length_at, size_t id_at);
/* Nobody uses it any more. The records stay the caller's. */
void ph_table_fini(struct ph_table *);

/* The writer, or any thread in a read section: the record with that id, or NULL. */
void *ph_table_find_rcu(const struct ph_table *, const char *id, size_t length);

/* Ids that will be looked up soon. They are borrowed. */
enum { PH_AHEAD_MAX = 64 };
struct ph_ahead {
    size_t count;
    const char *ids[PH_AHEAD_MAX];
    size_t lengths[PH_AHEAD_MAX];
};

/* The same threads: has the memory load their buckets, and then their records up to the id, all at
 * the same time. One lookup after the other would wait for each. */
void ph_table_prefetch_rcu(const struct ph_table *, const struct ph_ahead *);

/* In one read section: walks the records, from a zeroed cursor until NULL. Each one that stays is
 * seen once; those that are added or removed meanwhile may be seen or not. */
struct ph_table_cursor {
    const struct ph_table_index *index;
    size_t segment, bucket, slot;
};
void *ph_table_next_rcu(const struct ph_table *, struct ph_table_cursor *);

/* The writer: adds a complete record. False: its id is taken. */
bool ph_table_add(struct ph_table *, void *record);
/* The writer: removes a record of the table. Readers may have it until a grace period is over. */
void ph_table_remove(struct ph_table *, const void *record);

#endif
