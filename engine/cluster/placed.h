/*
 * What the nodes of a hub report of one child: where it is, its replicas, and which nodes cannot
 * run it.
 *
 * All are lists of an entry (entry.h). The hub's actor writes them; any thread reads them inside a
 * read section.
 */
#ifndef PH_ENGINE_CLUSTER_PLACED_H
#define PH_ENGINE_CLUSTER_PLACED_H

#include <stdatomic.h>
#include <stdint.h>

#include "engine/base/ref.h"
#include "engine/prochub.h"

/* The claim of an instance decides which one wins when two instances of a child meet: see
 * rivals.h. */
struct ph_claim {
    uint64_t obeys; /* hub clock of the last restart or replacement that it follows; 0: none */
    uint64_t born;  /* epoch of the first instance of its line, kept by moves; 0: unknown */
};

/* Does the instance follow the `restart` or replacement of that clock? One that began later does,
 * although its node may not know the order: it has joined since, or its journal had only the new
 * intent. */
static inline bool ph_claim_follows(struct ph_claim claim, uint64_t order)
{
    return claim.obeys >= order || claim.born > order;
}

/* A placement as its node reports it. */
struct ph_placed {
    enum ph_state state;
    uint64_t epoch; /* hub clock of its activation */
    uint64_t pid;   /* of an OS process; 0: none */
    /* Begin of its state, approximately, on the reader's clock. It wraps around if that was before
     * the reader's machine began: see ph_age_ms. */
    uint64_t since_ms;
    uint32_t instance, restarts;
    struct ph_claim claim;
};

/* The part of a placement that a running module child does not need. Constant. */
struct ph_placement_detail {
    uint64_t pid;
    uint64_t obeys; /* of its claim */
    bool has_reason;
    char reason[];
};

/* A node that has the child, and what the child does there. */
struct ph_placement {
    /* Written by the hub's actor, read by any thread. */
    _Atomic ph_ref next;   /* next placement of the same entry */
    _Atomic ph_ref detail; /* or 0 */
    _Atomic uint64_t epoch, since_ms;
    _Atomic uint32_t instance, restarts;
    uint16_t member; /* slot of the node that has the child; constant */
    _Atomic uint8_t state;
    _Atomic bool listed; /* it is in the list of its entry */

    /* Only for the hub's actor. */
    union {
        uint32_t round; /* round in which it was reported, see ph_directory_next_round */
        uint32_t grace; /* not listed: number of the grace period after which no reader has it */
    };
    uint64_t born; /* of its claim */
};

/* The row of an entry in this node's log of placements. It stays for a while after the child. */
struct ph_own {
    uint64_t number;     /* 0: the entry is not in the log */
    ph_ref next, before; /* the log, oldest first */
};

/* The report of a node that it cannot run a child: see fit.h. Constant, except for the first two
 * fields. */
struct ph_unfit {
    _Atomic(struct ph_unfit *) next; /* next report about the same entry */
    uint32_t round;                  /* for the hub's actor only, see ph_directory_next_round */
    uint16_t member;                 /* slot of the reporting node */
    uint64_t node;                   /* hash of its name */
    uint64_t wanted;   /* clock of the intent that the report is about, see ph_entry_wanted */
    uint64_t since_ms; /* when this node learned of it */
    char why[];
};

/* A replica as its node reports it: see replicas.h. */
struct ph_replica_report {
    enum ph_state state;
    bool passive;
    bool cold; /* it waits for the state of the primary */
    uint32_t pid, instance, restarts;
    uint64_t since_ms;
    uint64_t obeys; /* it follows each `restart` and replacement up to this clock; 0: unknown */
};

/* Constant, except for the first two fields, which are as those of struct ph_unfit. */
struct ph_replica {
    _Atomic ph_ref next;
    uint32_t round;
    uint16_t member;
    struct ph_replica_report report;
};

static inline struct ph_replica *ph_replica_next_rcu(const struct ph_replica *replica)
{
    return ph_ref_load_rare(&replica->next);
}

static inline struct ph_placement *ph_placement_next_rcu(const struct ph_placement *placement)
{
    return ph_ref_load_rare(&placement->next);
}

static inline bool ph_placement_is_listed(const struct ph_placement *placement)
{
    return atomic_load_explicit(&placement->listed, memory_order_acquire);
}

/* For the hub's actor. */
static inline struct ph_claim ph_placement_claim(const struct ph_placement *placement)
{
    const struct ph_placement_detail *detail = ph_ref_load_rare(&placement->detail);
    return (struct ph_claim){.obeys = detail ? detail->obeys : 0, .born = placement->born};
}

/* Why the child fails or waits there, or NULL. */
static inline const char *ph_placement_reason_rcu(const struct ph_placement *placement)
{
    const struct ph_placement_detail *detail = ph_ref_load_rare(&placement->detail);
    return detail && detail->has_reason ? detail->reason : NULL;
}

static inline struct ph_unfit *ph_unfit_next_rcu(const struct ph_unfit *unfit)
{
    return atomic_load_explicit(&((struct ph_unfit *)(uintptr_t)unfit)->next, memory_order_acquire);
}

void ph_placement_read_rcu(const struct ph_placement *, struct ph_placed *);

#endif
