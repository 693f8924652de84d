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
#include "engine/cluster/rendezvous.h"
#include "engine/prochub.h"

struct ph_child;
struct ph_entry;
struct ph_own;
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

/* What few entries have. It is made at the first write: see ph_entry_rare and ph_entry_edit. */
struct ph_rare {
    /* By directory.c. Written by the hub's actor, read by any thread. */
    _Atomic(struct ph_spec *) labeled; /* the spec with changed labels, see labels.h */
    _Atomic(struct ph_unfit *) unfits; /* list of nodes that cannot run it */
    /* Value of a hub-wide setting such as a drain, which is an entry without a child. */
    _Atomic uint64_t setting;

    /* By directory.c: a move whose target has not reported the child yet. Only for the hub's actor,
     * as are all fields below. */
    uint64_t moved_to, moved_generation; /* hash of the target's name; 0: no move is known */
    uint64_t moved_epoch;                /* epoch of the instance that moved */
    uint64_t moved_ms;                   /* when this node learned of it */

    /* By labels.c: */
    uint64_t labeled_for; /* with `labeled`: clock of the intent that its instance began for */

    /* By claim.c, directory.c: */
    uint64_t anew; /* clock of the latest restart or replacement; 0: none */

    /* By fit.c: */
    struct ph_fit *fit; /* whether this node can run the child, if that is in doubt; or NULL */

    /* By merge.c: */
    struct ph_merge *merge; /* merge of its state with that of another instance; or NULL */

    /* By move.c, move_budget.c, move_source.c: */
    struct ph_transfer *retained; /* finished move whose state is kept for a while, or NULL */
    uint64_t retry_ms; /* earliest time of the next move; PH_NEVER: a user stopped its moves */

    /* By messages.c: */
    struct ph_mail *mail; /* what messages to the child need on this node, or NULL */
};

/* One child, wherever it runs. What has no spec is a stopped child, or a setting of the hub. */
struct ph_entry {
    /* By directory.c: the id, intent and placements. Written by the hub's actor, read by any
     * thread. */
    uint64_t hash; /* hash of the id, the same on each node: for placement and buckets */
    _Atomic(struct ph_spec *) spec;            /* the spec to run; NULL: stopped */
    _Atomic(struct ph_placement *) placements; /* list, one for each node that has the child */
    _Atomic uint64_t pin;                      /* node to keep it on, see ph_pin; 0: none */
    _Atomic(struct ph_rare *) rare;            /* mostly NULL */

    /* By directory.c: only for the hub's actor, as are all fields below. */
    struct ph_version version; /* version of `spec` and `setting` */
    struct ph_version pinned;  /* version of `pin` */
    uint64_t seen_epoch;       /* highest epoch of any instance seen so far */
    uint64_t stopped_ms;       /* of a tombstone: when it arrived here */
    uint32_t index;            /* position in the walk over all entries */
    bool in_tombstones;
    bool ran; /* an instance of this intent has run, on whatever node */

    /* By directory_log.c: */
    /* Position in this node's log of placements, also after the child has gone. */
    struct ph_own *own;

    /* By labels.c: */
    uint64_t labeled_epoch; /* epoch of the instance that set the labels */

    /* By claim.c, want.c, directory.c: intents written by this node, and the claim of its
     * instance. */
    struct ph_claim claim; /* claim of the instance here, see rivals.h */
    uint32_t claimed;      /* number of the instance that `claim` belongs to; 0: none */
    bool written;          /* this run of the node wrote the present intent */
    bool goes_on;          /* the next instance continues with the state of this one */
    bool has_state;        /* the instance has, or may have, the state of an earlier one */

    /* By launch.c, children.c: */
    struct ph_child *child; /* the child on this node, or NULL */

    /* By requests.c: */
    struct ph_pending *pending; /* requests of this node that wait for this child */

    /* By move.c, moves.c, move_source.c, move_target.c: */
    struct ph_transfer *move; /* current move from or to this node, or NULL */
    uint64_t came_epoch;      /* epoch, on the source, of the last instance that moved here */
    bool waiting;
    bool copies_not; /* the next move sends the whole state, because a copy failed */
    bool left_not;   /* this node leaves and no node has taken the child, see ph_move_is_last */

    /* By messages.c: */
    bool moved_here;  /* the child came by a move, with the receive sequences of its messages */
    uint32_t parting; /* ended instances whose last messages have not been collected yet */
    bool sole;        /* no other instance was seen than those that this one came from by moves */
    bool returned;    /* the child has come back from a move that failed after its state was sent */

    /* By sync.c, want.c: */
    bool pushing; /* queued in the list of intents to send */

    /* By journal.c, journal_note.c: */
    bool noted; /* queued in the list of intents for the journal */

    /* By reconcile.c, due.c, placement.c, directory.c: */
    bool queued;    /* queued for the reconciler */
    bool misplaced; /* counted as misplaced: it is not where it belongs */
    uint8_t shown;  /* state under which it is counted; PH_STATES: none */

    /* By directory.c: */
    uint8_t id_length;
    char id[]; /* with a NUL at its end */
};

extern const struct ph_rare ph_nothing_rare;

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
