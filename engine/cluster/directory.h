/*
 * The directory of a hub that spans nodes: what is wanted of every child, and where it runs. One
 * `struct ph_entry` per id, in the registry's table. An entry holds the *intent* (to run with a
 * spec, or to be stopped; a pin) and the *placements*, one for each node that has the child. They
 * are replicated in different ways:
 *
 * - Intents are one map for all members, in which the highest version (hub clock, author) wins. The
 *   order of updates does not matter, so any member can repair any other one. A stopped child stays
 *   as a tombstone until every member that may still want it was seen without it. 256 bucket hashes
 *   show where two maps differ; they cover wanted children, not tombstones.
 * - Placements of a node are written by that node alone, into its own log: one entry per child,
 *   numbered in the order of changes. A member that has the log up to a number asks for what
 *   follows.
 *
 * Threads. The hub's actor is the only writer, inside a step. Any thread reads inside a read
 * section: an entry's id is constant, and fields that change are atomic. Entries and placements are
 * freed after a grace period. Bounded by PH_CHILDREN_MAX wanted children.
 */
#ifndef PH_ENGINE_CLUSTER_DIRECTORY_H
#define PH_ENGINE_CLUSTER_DIRECTORY_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "engine/base/fifo.h"
#include "engine/base/limits.h"
#include "engine/base/rcu.h"
#include "engine/base/table.h"
#include "engine/cluster/entry.h"
#include "engine/cluster/replica_list.h"
#include "engine/prochub.h"
#include "engine/strategy/rendezvous.h"

struct ph_directory;
struct ph_registry;

enum {
    PH_NO_MEMBER = 0xffff,
    PH_BUCKETS = 256,
};

struct ph_directory *ph_directory_create(struct ph_registry *);
void ph_directory_destroy(struct ph_directory *); /* after its registry, which leads to it */

/* ---- Reading: any thread, in a read section -------------------------------------------------- */

/* Returns the entry, or NULL. It may be a tombstone: see ph_entry_spec_rcu. */
struct ph_entry *ph_directory_find_rcu(const struct ph_directory *, const char *id, size_t length);

/* Calls `fn` for each wanted child until it returns false: no tombstones, no settings, in no
 * order. */
void ph_directory_each_rcu(const struct ph_directory *, bool (*fn)(void *arg, struct ph_entry *),
                           void *arg);

/* ---- Writing: the hub's actor, in a step ----------------------------------------------------- */

/* Returns the entry of that id, and creates it if there is none, with version 0. NULL: the
 * directory is full. */
struct ph_entry *ph_directory_make(struct ph_directory *, const char *id, size_t length);
struct ph_entry *ph_directory_make_at(struct ph_directory *, struct ph_table_place, const char *id,
                                      size_t length); /* if its place in the table is known */

/* An intent, written here or received. */
struct ph_intent {
    struct ph_version version; /* version of spec and setting */
    struct ph_spec *spec;      /* borrowed, referenced if kept; NULL: stopped */
    uint64_t setting;          /* with a spec: the title of the child */
    struct ph_version pinned;  /* version of the pin, which is written apart from the rest */
    uint64_t pin;
};

/* Applies an intent if it is newer, and its pin if that is newer. False: neither is. */
bool ph_directory_want(struct ph_directory *, struct ph_entry *, const struct ph_intent *,
                       uint64_t now_ms);

/* Before a received intent is applied. If it starts a new child without knowing the pin of the
 * earlier one, this adds the removal of that pin. True: it did, and the entry must be pushed. */
bool ph_directory_drop_old_pin(const struct ph_entry *, struct ph_intent *);

/* Have only edits that keep the instance led from the intent with that clock to the present one?
 * Known only if a streamed or retained state was here at the time. */
bool ph_entry_is_edit_of(const struct ph_entry *, uint64_t clock);

/* Has any spec that was ever wanted an order (`after=`)? */
bool ph_directory_has_order(const struct ph_directory *);

/* Sets the spec with labels that is shown instead of the wanted one (labels.h). Moved; NULL:
 * none. */
void ph_directory_label(struct ph_directory *, struct ph_entry *, struct ph_spec *labeled);

/* Removes the intent and all placements, as if the child had never been known. */
void ph_directory_forget(struct ph_directory *, struct ph_entry *);

/* Sets the placement of a node, or removes it if `placed` is NULL. `reason` is copied. A change of
 * this node's own placement (slot 0) goes into its log. Returns whether anything has changed. */
bool ph_directory_place(struct ph_directory *, struct ph_entry *, uint16_t member,
                        const struct ph_placed *placed, const char *reason);

/* The same for this node's placement, if the instance of that child has only changed its state. */
void ph_directory_restate(struct ph_directory *, struct ph_entry *, const struct ph_placement *,
                          const struct ph_child *);

/* Placements carry the number of the *round* in which they were received. A new generation of the
 * member, or a complete snapshot of its log, makes older rounds void. Void placements are not
 * removed at once: readers check ph_directory_is_void, and the next scan of the entries removes
 * them. */
uint32_t ph_directory_next_round(struct ph_directory *, uint16_t member);
void ph_directory_void_before(struct ph_directory *, uint16_t member, uint32_t round);
bool ph_directory_is_void(const struct ph_directory *, const struct ph_placement *);

/* Notes that a node cannot run the child, and why (copied); or, with `wanted` 0, that it can.
 * `wanted` is the clock of the intent that this is about: a newer intent makes the note void. For
 * slot 0 it goes into the own log. Returns whether anything has changed. */
struct ph_unfit_note {
    uint16_t member;
    uint64_t node; /* hash of the node's name */
    uint64_t wanted, now_ms;
    const char *why;
};
bool ph_directory_note_unfit(struct ph_directory *, struct ph_entry *,
                             const struct ph_unfit_note *note);
/* Removes such notes if their round is void. */
void ph_directory_drop_unfits(struct ph_directory *, struct ph_entry *);

bool ph_entry_is_tombstone(const struct ph_entry *); /* no spec, no setting; a pin does not count */
/* When it arrived, or later if it is kept beyond its time. */
static inline uint64_t ph_tombstone_ms(const struct ph_entry *tombstone)
{
    return ph_rcu_load(&tombstone->terms)->title_or_ms;
}

/* An instance of that epoch was seen. */
static inline void ph_entry_saw(struct ph_entry *entry, uint64_t epoch)
{
    if (epoch > entry->seen_epoch)
        entry->seen_epoch = epoch;
}

/* An instance of that epoch runs, or is on the target of the last move. If it is newer than the one
 * that moved, that move is over. */
static inline void ph_entry_arrived(struct ph_entry *entry, uint64_t epoch)
{
    if (ph_entry_rare(entry)->moved_to && epoch > ph_entry_rare(entry)->moved_epoch)
        ph_entry_edit(entry)->moved_to = 0;
}

/* The placement of a member, or NULL if it has none or a void one. */
struct ph_placement *ph_directory_placement(const struct ph_directory *, const struct ph_entry *,
                                            uint16_t member);

/* Frees tombstones that are older than `before_ms` and that nothing refers to. Looks at `limit` of
 * them at most. True: there may be more. */
bool ph_directory_purge(struct ph_directory *, uint64_t before_ms, unsigned limit);
/* The entry that a purge looks at in that turn, from 0, or NULL. */
const struct ph_entry *ph_directory_next_to_purge(const struct ph_directory *, size_t turn);
/* May it have tombstones that came at `from_ms` or later? */
bool ph_directory_has_stops(const struct ph_directory *, uint64_t from_ms);

/* At the end of a step: frees what was removed, after a grace period. */
void ph_directory_reclaim(struct ph_directory *);

/* Frees the entry's further records if they are empty. ph_directory_place does so, too. */
void ph_directory_trim_more(struct ph_directory *, struct ph_entry *);
static inline void ph_directory_trim(struct ph_directory *directory, struct ph_entry *entry)
{
    if (ph_entry_has_rare(entry) ||
        (ph_entry_more(entry) != &ph_nothing_more && ph_more_is_empty(ph_entry_more(entry))))
        ph_directory_trim_more(directory, entry);
}

/* Walks all entries in slices: returns up to `limit` of them, in no order; fewer mean that the walk
 * is over. Entries that exist during the whole walk are seen at least once; others may be missed.
 * Begin with a cursor of zeros. */
struct ph_cursor {
    uint64_t left;
    bool begun;
};
unsigned ph_directory_walk(struct ph_directory *, struct ph_cursor *, struct ph_entry **entries,
                           unsigned limit);

/* ---- Counts and hashes, O(1) ----------------------------------------------------------------- */

uint64_t ph_directory_wanted_count(const struct ph_directory *); /* wanted children */
uint64_t ph_directory_entries(const struct ph_directory *);      /* with tombstones and settings */
uint64_t ph_directory_tombstones(const struct ph_directory *);   /* at most so many */
uint64_t ph_directory_placed(const struct ph_directory *, uint16_t member);
/* How many entries the hub has looked at so far, for tests of its cost: by walks, intents,
 * placements and the log. */
uint64_t ph_directory_touched(const struct ph_directory *);
uint64_t ph_directory_hash(const struct ph_directory *); /* hash of all wanted children */
uint64_t ph_directory_bucket(const struct ph_directory *, unsigned bucket);

static inline unsigned ph_hash_bucket(uint64_t hash)
{
    return (unsigned)(hash >> 56);
}

#endif
