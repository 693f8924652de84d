/* The fields of the directory, for its own files only: directory*.c. */
#ifndef PH_ENGINE_CLUSTER_DIRECTORY_INSIDE_H
#define PH_ENGINE_CLUSTER_DIRECTORY_INSIDE_H

#include "engine/base/base.h"
#include "engine/base/limits.h"
#include "engine/base/table.h"
#include "engine/cluster/directory.h"
#include "engine/hub/registry.h"

struct garbage;

/* What the log has to say of a child that leaves this node. */
struct ph_departure {
    struct ph_own *own; /* set while in the list: nothing but the removal is left to report */
    struct ph_departure *next, *before;  /* list of the removed ones, oldest first */
    uint64_t epoch;                      /* epoch of its last instance here */
    uint64_t moved_to, moved_generation; /* node that it moved to; 0: none */
    uint64_t moved_epoch;                /* the instance there has a higher epoch than this */
};

/* All entries, in slots without gaps. Chunks avoid copying a large array when it grows. */
enum {
    PH_DIRECTORY_CHUNK = 4096,
    PH_DIRECTORY_CHUNKS = 2 * PH_CHILDREN_MAX / PH_DIRECTORY_CHUNK + 2,
    PH_TERMS_CACHED = 256,
};

/* All entries with their counts and hashes, and this node's log of placements with a cursor for
 * each member. */
struct ph_directory {
    struct ph_registry *registry;
    const struct ph_table *table; /* the registry's */
    struct ph_slabs *slabs;
    ph_ref *chunks[PH_DIRECTORY_CHUNKS]; /* all entries, see ph_directory_slot */
    size_t all_count;
    _Atomic uint64_t wanted, entries;
    _Atomic uint64_t placed[PH_MEMBERS_MAX];
    uint64_t replicas[PH_MEMBERS_MAX];
    uint64_t hash, bucket[PH_BUCKETS];
    bool has_order;   /* see ph_directory_has_order */
    bool has_lines;   /* see line_settings.h */
    uint64_t touched; /* entries looked at so far */
    uint32_t round[PH_MEMBERS_MAX], valid_from[PH_MEMBERS_MAX];
    struct ph_fifo tombstones;
    uint64_t stop_ms;              /* none of them came later */
    struct cds_list_head failures; /* see failure_list.h */
    size_t failure_count;
    struct ph_terms *terms[PH_TERMS_CACHED]; /* those that were used lately */
    struct garbage *garbage;
    uint32_t graces_begun;        /* numbers the grace periods of the garbage */
    _Atomic uint32_t graces_over; /* written by the thread that frees it */

    struct ph_own *log_first, *log_last;
    struct ph_departure *gone_first, *gone_last;
    uint64_t log_hi, log_floor;
    struct ph_own *cursor[PH_MEMBERS_MAX]; /* next log entry to send; NULL: at the end */
    uint64_t sought[PH_MEMBERS_MAX];       /* number that the search looks for; 0: found */
    uint16_t readers[PH_MEMBERS_MAX];      /* members with a cursor */
    unsigned reader_count;
};

static inline ph_ref *ph_directory_slot(const struct ph_directory *directory, size_t index)
{
    return &directory->chunks[index / PH_DIRECTORY_CHUNK][index % PH_DIRECTORY_CHUNK];
}

/* The table also has children without an entry: remembered ones, and those not adopted yet. */
static inline struct ph_entry *ph_entry_of_key(const char *key)
{
    if (!key || !ph_key_is_entry(key))
        return NULL;
    return (struct ph_entry *)((uintptr_t)key - offsetof(struct ph_entry, id));
}

static inline struct ph_entry *ph_own_entry(struct ph_own *own)
{
    return ph_container_of(own, struct ph_entry, own);
}

/* The placement of a member, void or not; or NULL. */
static inline struct ph_placement *ph_entry_placement(const struct ph_entry *entry, uint16_t member)
{
    struct ph_placement *placement = ph_entry_first_rcu(entry);
    while (placement && placement->member != member)
        placement = ph_placement_next_rcu(placement);
    return placement;
}

/* directory_garbage.c. The memory, which may be NULL, is released after a grace period. */
void ph_directory_discard(struct ph_directory *, void *memory, void (*release)(void *));
void ph_directory_discard_spec(struct ph_directory *, struct ph_spec *);
/* The number of a grace period that begins at the end of this step. */
uint32_t ph_directory_next_grace(struct ph_directory *);

/* directory_failures.c. The only way to change the value of a setting. */
void ph_directory_set_setting(struct ph_directory *, struct ph_entry *, uint64_t setting);

/* directory_terms.c. The entry gets terms that are equal to these, which are borrowed. */
void ph_directory_set_terms(struct ph_directory *, struct ph_entry *, const struct ph_terms *);
void ph_directory_leave_terms(struct ph_directory *, struct ph_terms *);
extern const struct ph_terms ph_no_terms;

/* What this node reports of the child has changed. The placement is its present one, the one that
 * was just taken out, or NULL. */
void ph_directory_log_change(struct ph_directory *, struct ph_entry *, const struct ph_placement *);

#endif
