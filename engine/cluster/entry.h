/*
 * An entry of the directory: what is wanted of one child (its intent), and which nodes have it (its
 * placements).
 *
 * The hub's actor writes entries (directory.h). Any thread reads them inside a read section; it
 * sees each field at its current value, not a consistent set. The id of an entry and the member of
 * a placement never change.
 */
#ifndef PH_ENGINE_CLUSTER_ENTRY_H
#define PH_ENGINE_CLUSTER_ENTRY_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "engine/base/rcu.h"
#include "engine/cluster/placed.h"
#include "engine/cluster/rare.h"
#include "engine/cluster/rendezvous.h"
#include "engine/prochub.h"

struct ph_child;
struct ph_entry;
struct ph_spec;

/* When an intent was written, and by which node. The higher clock wins, then the higher author. */
struct ph_version {
    uint64_t clock;
    uint64_t author; /* hash of the node's name (ph_name_hash) */
};

static inline int ph_version_compare(struct ph_version a, struct ph_version b)
{
    if (a.clock != b.clock)
        return a.clock < b.clock ? -1 : 1;
    return (a.author > b.author) - (a.author < b.author);
}

/* A lifted version (withdraw.h) has this mark and an origin in place of its author. Fixed. */
#define PH_LIFTED_MARK UINT64_C(0xfffff00000000000)

static inline struct ph_version ph_version_lifted(uint64_t clock, uint64_t origin)
{
    return (struct ph_version){.clock = clock, .author = PH_LIFTED_MARK | origin};
}

static inline bool ph_version_is_lifted(struct ph_version version)
{
    return (version.author & PH_LIFTED_MARK) == PH_LIFTED_MARK;
}

/* The clock at which the intent was asked for. */
static inline uint64_t ph_version_origin(struct ph_version version)
{
    return ph_version_is_lifted(version) ? version.author & ~PH_LIFTED_MARK : version.clock;
}

/* The row of an entry in this node's log of placements. It stays for a while after the child. */
struct ph_own {
    uint64_t number;                /* 0: the entry is not in the log */
    struct ph_own *next, *before;   /* the log, oldest first */
    struct ph_departure *departure; /* of a child that leaves or has left, else NULL */
};

/* One child, wherever it runs. What has no spec is a stopped child, or a setting of the hub. Each
 * node has one for each child of the hub, so a field that few need belongs into struct ph_rare. */
struct ph_entry {
    /* By directory.c: the intent and placements. Written by the hub's actor, read by any thread. */
    struct ph_placement room; /* memory for one of the placements, since most entries have one */
    _Atomic(struct ph_placement *) placements; /* list, one for each node that has the child */
    uint64_t hash; /* hash of the id, the same on each node: for placement and buckets */
    _Atomic(struct ph_spec *) spec; /* the spec to run; NULL: stopped */
    _Atomic uint64_t pin;           /* node to keep it on, see ph_pin; 0: none */
    _Atomic(struct ph_rare *) rare; /* mostly NULL */

    /* By directory.c: only for the hub's actor, as are all fields up to the last group. */
    struct ph_version version; /* version of `spec` and `setting` */
    struct ph_version pinned;  /* version of `pin` */
    uint64_t seen_epoch;       /* highest epoch of any instance seen so far */
    union {
        uint64_t stopped_ms; /* of a tombstone: when it arrived here */
        uint32_t title;      /* with a spec: which hub may start the child, see titles.h */
    };

    /* By directory_log.c: */
    struct ph_own own;

    /* By labels.c: */
    uint64_t labeled_epoch; /* epoch of the instance that set the labels */

    /* By launch.c, children.c: */
    struct ph_child *child; /* the child on this node, or NULL */

    /* By requests.c: */
    struct ph_pending *pending; /* requests of this node that wait for this child */

    /* By move.c, moves.c, move_source.c, move_target.c: */
    struct ph_transfer *move; /* current move from or to this node, or NULL */
    uint64_t came_epoch;      /* epoch, on the source, of the last instance that moved here */

    /* By claim.c: */
    struct ph_claim claim; /* claim of the instance here, see rivals.h */
    uint32_t claimed;      /* number of the instance that `claim` belongs to; 0: none */

    /* By messages.c: */
    uint32_t parting;    /* ended instances whose last messages have not been collected yet */
    bool moved_here : 1; /* the child came by a move, with the receive sequences of its messages */
    bool sole : 1; /* no other instance was seen than those that this one came from by moves */
    bool
        returned : 1; /* the child has come back from a move that failed after its state was sent */

    /* By claim.c: */
    bool goes_on : 1;   /* the next instance continues with the state of this one */
    bool has_state : 1; /* the instance has, or may have, the state of an earlier one */

    /* By move.c, moves.c, move_source.c, move_target.c: */
    bool waiting : 1;    /* queued until another move may start */
    bool copies_not : 1; /* the next move sends the whole state, because a copy failed */
    bool left_not : 1;   /* this node leaves and no node has taken the child, see ph_move_is_last */

    /* By sync.c, want.c, directory.c: */
    bool written : 1; /* this run of the node wrote the present intent */
    bool pushing : 1; /* queued in the list of intents to send */

    /* By launch.c: */
    bool launching : 1; /* inside of ph_cluster_launch */

    /* By journal.c, journal_note.c: */
    bool noted : 1; /* queued in the list of intents for the journal */

    /* By reconcile.c, due.c, placement.c, directory.c: */
    bool queued : 1;    /* queued for the reconciler */
    bool misplaced : 1; /* counted as misplaced: it is not where it belongs */
    uint8_t shown;      /* state under which it is counted; PH_STATES: none */

    /* By directory.c: */
    bool in_tombstones : 1;
    bool ran : 1;   /* an instance of this intent has run, on whatever node */
    bool first : 1; /* this node has known no other intent of the child */

    /* By implied.c: */
    bool implied : 1; /* its row `running` stands for the outcome of its start */

    /* By directory.c: */
    uint32_t index; /* position in the walk over all entries */

    /* By directory.c: as struct ph_entry_end (engine/hub/registry.h). Read by any thread. */
    _Atomic(struct ph_child *) published;
    bool is_entry;
    uint8_t id_length;
    char id[]; /* with a NUL at its end */
};

/* The rare fields for reading: zeros if the entry has none. The hub's actor asks again after each
 * call that may change the entry, since the record comes and goes. */
static inline const struct ph_rare *ph_entry_rare(const struct ph_entry *entry)
{
    const struct ph_rare *rare = ph_rcu_load(&entry->rare);
    return rare ? rare : &ph_nothing_rare;
}

/* The same for writing, by the hub's actor. */
struct ph_rare *ph_entry_edit(struct ph_entry *);

static inline uint64_t ph_entry_setting(const struct ph_entry *entry)
{
    return atomic_load_explicit(&ph_entry_rare(entry)->setting, memory_order_relaxed);
}

static inline struct ph_spec *ph_entry_spec_rcu(const struct ph_entry *entry)
{
    return atomic_load_explicit(&((struct ph_entry *)(uintptr_t)entry)->spec, memory_order_acquire);
}

static inline struct ph_placement *ph_entry_first_rcu(const struct ph_entry *entry)
{
    return atomic_load_explicit(&((struct ph_entry *)(uintptr_t)entry)->placements,
                                memory_order_acquire);
}

static inline struct ph_unfit *ph_entry_first_unfit_rcu(const struct ph_entry *entry)
{
    return atomic_load_explicit(&ph_entry_rare(entry)->unfits, memory_order_acquire);
}

/* The report of that node that it cannot run the child. NULL: it can, as far as is known. */
static inline const struct ph_unfit *ph_entry_unfit_rcu(const struct ph_entry *entry,
                                                        uint16_t member)
{
    const struct ph_unfit *unfit = ph_entry_first_unfit_rcu(entry);
    while (unfit && unfit->member != member)
        unfit = ph_unfit_next_rcu(unfit);
    return unfit;
}

/* For the hub's actor: the clock of the latest change of the intent or the pin. */
static inline uint64_t ph_entry_wanted(const struct ph_entry *entry)
{
    return entry->version.clock > entry->pinned.clock ? entry->version.clock : entry->pinned.clock;
}

static inline unsigned ph_entry_bucket(const struct ph_entry *entry)
{
    return (unsigned)(entry->hash >> 56);
}

#endif
