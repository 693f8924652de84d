/* The fields of the directory, for its two files only: directory.c and directory_log.c. */
#ifndef PH_ENGINE_CLUSTER_DIRECTORY_INSIDE_H
#define PH_ENGINE_CLUSTER_DIRECTORY_INSIDE_H

#include "engine/base/limits.h"
#include "engine/base/table.h"
#include "engine/cluster/directory.h"

struct garbage;

/* The log entry of a child that this node has, or had. */
struct ph_own {
    struct ph_entry *entry;
    struct ph_placement *placement; /* NULL: the child is gone */
    uint64_t number;
    uint64_t epoch;                         /* epoch of its last instance here */
    uint64_t moved_to, moved_generation;    /* node that it moved to; 0: none */
    struct ph_own *next, *before;           /* the log, oldest first */
    struct ph_own *gone_next, *gone_before; /* list of the removed ones, oldest first */
    bool gone; /* in that list: nothing but the removal is left to report */
};

/* All entries, in slots without gaps. Chunks avoid copying a large array when it grows. */
enum {
    PH_DIRECTORY_CHUNK = 4096,
    PH_DIRECTORY_CHUNKS = 2 * PH_CHILDREN_MAX / PH_DIRECTORY_CHUNK + 2,
};

/* All entries with their counts and hashes, and this node's log of placements with a cursor for
 * each member. */
struct ph_directory {
    struct ph_table table;
    struct ph_entry **chunks[PH_DIRECTORY_CHUNKS]; /* all entries, see ph_directory_slot */
    size_t all_count;
    _Atomic uint64_t wanted, entries;
    _Atomic uint64_t placed[PH_MEMBERS_MAX];
    uint64_t hash, bucket[PH_BUCKETS];
    bool has_order;   /* see ph_directory_has_order */
    uint64_t touched; /* entries looked at so far */
    uint32_t round[PH_MEMBERS_MAX], valid_from[PH_MEMBERS_MAX];
    struct ph_fifo tombstones;
    struct garbage *garbage;

    struct ph_own *log_first, *log_last, *gone_first, *gone_last;
    uint64_t log_hi, log_floor;
    struct ph_own *cursor[PH_MEMBERS_MAX]; /* next log entry to send; NULL: at the end */
    uint64_t sought[PH_MEMBERS_MAX];       /* number that the search looks for; 0: found */
    uint16_t readers[PH_MEMBERS_MAX];      /* members with a cursor */
    unsigned reader_count;
};

static inline struct ph_entry **ph_directory_slot(const struct ph_directory *directory,
                                                  size_t index)
{
    return &directory->chunks[index / PH_DIRECTORY_CHUNK][index % PH_DIRECTORY_CHUNK];
}

/* A placement of this node has changed; NULL: the child is gone. */
void ph_directory_log_change(struct ph_directory *, struct ph_entry *, struct ph_placement *);

#endif
