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
#include "engine/cluster/more.h"
#include "engine/prochub.h"
#include "engine/strategy/rendezvous.h"

struct ph_child;
struct ph_entry;
struct ph_spec;

/* One child, wherever it runs. What has no spec is a stopped child, or a setting of the hub. Each
 * node has one for each child of the hub, so it holds only what a child at rest needs. Other fields
 * belong into struct ph_more or struct ph_rare. */
struct ph_entry {
    /* By directory.c, directory_garbage.c, directory_terms.c, entry.c. Written by the hub's actor,
     * read by any thread. */
    struct ph_placement room; /* head of the placements, and one of them if it is listed */
    _Atomic(struct ph_terms *) terms;
    union {
        _Atomic(struct ph_more *) more; /* mostly &ph_nothing_more */
        const struct ph_more *own_more; /* the same for its writer, whose loads may be merged */
    };

    /* By directory.c: only for the hub's actor, as are all fields up to the last group. */
    uint64_t clock;      /* version of spec or setting; other threads may load it atomically */
    uint64_t seen_epoch; /* highest epoch of any instance seen so far */

    /* By directory_log.c: */
    struct ph_own own;

    /* By directory.c: */
    uint32_t index; /* position in the walk over all entries */

    /* By launch.c, children.c, replicas.c: */
    bool has_child : 1; /* the published child is this entry's, and not a remembered one */
    bool launching : 1; /* its child or replica is being begun, by a call that will report it */

    /* By messages.c: */
    bool moved_here : 1; /* the child came by a move, with the receive sequences of its messages */
    bool sole : 1;     /* no other instance was seen than those that this one came from by moves */
    bool returned : 1; /* it has come back from a move that failed after its state was sent */

    /* By claim.c: */
    bool claim_placed : 1; /* this node's placement has the claim of the instance here */
    bool goes_on : 1;      /* the next instance continues with the state of this one */
    bool has_state : 1;    /* the instance has, or may have, the state of an earlier one */

    /* By move.c, moves.c, move_budget.c, move_source.c, move_target.c, move_window.c: */
    bool waiting : 1;      /* queued until another move may start */
    bool waits_pinned : 1; /* the same, in the queue of pinned children */
    bool copies_not : 1;   /* the next move sends the whole state, because a copy failed */
    bool was_late : 1;     /* a move of it has failed after its time-out, see move_window.h */
    bool left_not : 1; /* this node leaves and no node has taken the child, see ph_move_is_last */
    bool may_stay : 1; /* with `left_not`: it was refused while this node could still stay */
    unsigned came_from : 5; /* the source of the child's move to this node, see ph_move_has_come */

    /* By sync.c, want.c, directory.c: */
    bool written : 1; /* this run of the node wrote the present intent */
    bool pushing : 1; /* queued in the list of intents to send */

    /* By journal.c, journal_note.c: */
    bool noted : 1; /* queued in the list of intents for the journal */

    /* By reconcile.c, routine.c, requests.c, due.c, placement.c, directory.c: */
    bool queued : 1;    /* queued for the reconciler */
    bool misplaced : 1; /* counted as misplaced: it is not where it belongs */
    unsigned shown : 4; /* state under which it is counted; PH_STATES: none */

    /* By directory.c: */
    bool in_tombstones : 1;
    bool ran : 1;   /* an instance of this intent has run, on whatever node */
    bool first : 1; /* this node has known no other intent of the child */

    /* By implied.c: */
    bool implied : 1; /* its row `running` stands for the outcome of its start */

    /* By directory.c: as struct ph_entry_end (engine/hub/registry.h). Read by any thread. */
    union {
        _Atomic ph_ref published;
        ph_ref own_published; /* as own_more */
    };
    bool is_entry;
    uint8_t id_length;
    char id[]; /* with a NUL at its end */
};

/* The other fields for reading: zeros if the entry has none. The hub's actor asks again after each
 * call that may change the entry, since the records come and go. Other threads may read only the
 * atomic fields of the two records. */
static inline const struct ph_more *ph_entry_more(const struct ph_entry *entry)
{
    return entry->own_more;
}

static inline const struct ph_rare *ph_entry_rare(const struct ph_entry *entry)
{
    return ph_rcu_load(&ph_rcu_load(&entry->more)->rare);
}

static inline bool ph_entry_has_rare(const struct ph_entry *entry)
{
    return ph_entry_rare(entry) != &ph_nothing_rare;
}

/* The same for writing, by the hub's actor. */
struct ph_more *ph_entry_edit_more(struct ph_entry *);
struct ph_rare *ph_entry_edit(struct ph_entry *);

static inline uint64_t ph_entry_pin(const struct ph_entry *entry)
{
    return atomic_load_explicit(&ph_rcu_load(&entry->more)->pin, memory_order_relaxed);
}

/* The hash of the id, the same on each node: for placement and buckets. */
static inline uint64_t ph_entry_hash(const struct ph_entry *entry)
{
    return ph_name_hash(entry->id, entry->id_length);
}

/* The id of a setting about a child begins with this; marks.c has the reason. */
#define PH_MARK_SETTING "drain :mark "

static inline uint64_t ph_entry_setting(const struct ph_entry *entry)
{
    return atomic_load_explicit(&ph_entry_rare(entry)->setting, memory_order_relaxed);
}

static inline struct ph_spec *ph_entry_spec_rcu(const struct ph_entry *entry)
{
    return ph_rcu_load(&entry->terms)->spec;
}

static inline struct ph_placement *ph_entry_first_rcu(const struct ph_entry *entry)
{
    if (ph_placement_is_listed(&entry->room))
        return (struct ph_placement *)(uintptr_t)&entry->room;
    return ph_placement_next_rcu(&entry->room);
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

/* ---- For the hub's actor --------------------------------------------------------------------- */

static inline struct ph_version ph_entry_version(const struct ph_entry *entry)
{
    return (struct ph_version){.clock = entry->clock, .author = ph_rcu_load(&entry->terms)->author};
}

static inline uint32_t ph_entry_title(const struct ph_entry *entry)
{
    return (uint32_t)ph_rcu_load(&entry->terms)->title_or_ms;
}

/* The clock of the latest change of the intent or the pin. */
static inline uint64_t ph_entry_wanted(const struct ph_entry *entry)
{
    uint64_t pinned = ph_entry_more(entry)->pinned.clock;
    return entry->clock > pinned ? entry->clock : pinned;
}

/* The child on this node, or NULL. */
static inline struct ph_child *ph_entry_child(const struct ph_entry *entry)
{
    return entry->has_child ? ph_deref(entry->own_published) : NULL;
}

static inline struct ph_transfer *ph_entry_move(const struct ph_entry *entry)
{
    return ph_entry_more(entry)->move;
}

#endif
