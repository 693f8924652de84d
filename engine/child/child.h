/*
 * A child: what its hub and its kind know about it, and what it runs on.
 *
 * The hub's actor creates a child and publishes it in the registry. From then on any thread may
 * read it within a read section. A child does not know its hub: its instances report to the hub
 * through `report` of the child's host, and send messages to other children through `send`.
 */
#ifndef PH_ENGINE_CHILD_CHILD_H
#define PH_ENGINE_CHILD_CHILD_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "engine/base/base.h"
#include "engine/base/rcu.h"
#include "engine/base/ref.h"
#include "engine/child/in_transit.h"
#include "engine/child/kind.h"
#include "engine/child/lease.h"
#include "engine/child/report.h"
#include "engine/child/route.h"
#include "engine/prochub.h"

struct ph_supervision;
struct ph_entry;
struct ph_modules;
struct ph_monitor;
struct ph_open_batch;
struct ph_sched;
struct ph_slabs;
struct ph_spec;
struct ph_timers;

enum { PH_KINDS_MAX = 4 };

/* What the children of one hub run on. Does not change while there are children, except for the
 * lease, `has_processes`, `kinds`, `retired` and `in_transit`. */
struct ph_child_host {
    struct ph_slabs *slabs;                    /* their memory */
    struct ph_sched *sched;                    /* runs module children */
    struct ph_timers *timers;                  /* fires their timers */
    struct ph_modules *modules;                /* the modules that they may use */
    struct ph_monitor *monitor;                /* watches OS processes */
    const struct ph_kind *kinds[PH_KINDS_MAX]; /* each is entered with its first child */
    uint32_t lease_number;                     /* number of the hub's lease at prochub-keeper */
    /* An OS process was started, so the keeper must know the lease; hub's actor only. */
    bool has_processes;
    struct ph_lease lease; /* among constant fields, since each run of a module child reads it */
    /* Any thread: reports something about an instance. Takes over what the report owns. */
    void (*report)(struct ph_child *, struct ph_child_report *);
    /* Any thread: sends a message to another child of the hub; see ph_send. */
    int (*send)(struct ph_child_host *, const char *id, const void *data, size_t length);
    /* Any thread, in a read section: the module child of this node with that id, or NULL. */
    struct ph_child *(*find_rcu)(struct ph_child_host *, const char *id);
    /* Counts children that are not found any more. While it stays the same, a child that was found
     * in an earlier read section may be used in the present one. */
    _Atomic uint64_t retired;
    struct ph_in_transit in_transit;
    struct ph_open_batch *batch; /* see module_batch.h; NULL: each order goes by itself */
};

/* More states, behind those of enum ph_state: the child does not run, but is remembered
 * (engine/hub/past.h). */
enum ph_child_past { PH_CHILD_STOPPED = PH_STATES, PH_CHILD_DONE };

/* All but the first are replicas: see engine/hub/role.h. */
enum ph_role { PH_ROLE_PRIMARY, PH_ROLE_ACTIVE, PH_ROLE_PASSIVE };

/* What a lookup reads comes last, next to the id and the kind's part. */
struct ph_child {
    /* 1. Only for the hub's actor. */
    struct ph_supervision *supervision; /* supervision record, which few children have */
    union {
        uint64_t cause;                  /* number of the record that caused the present state */
        struct ph_child *next_retracted; /* after its end */
        struct ph_ref_links remembered;  /* see engine/hub/past.h */
    };
    ph_ref entry; /* in the hub's directory, or 0 */

    /* 2. The hub writes, any thread reads. */
    _Atomic ph_ref last_exit;       /* of a struct ph_exit_slot; 0: no instance has ended */
    _Atomic(struct ph_spec *) spec; /* replaced by a start with if_exists=replace */
    /* Not 0 in the lower half: messages must go through the hub (ph_route_enter). */
    _Atomic uint64_t route;
    _Atomic uint64_t since_ms; /* when it entered its state */
    _Atomic uint64_t epoch;
    _Atomic uint32_t restarts;
    _Atomic uint32_t instance; /* number of starts */

    /* 3. Constant, except for three bytes that would take a word each in their groups. */
    struct ph_child_host *host;
    uint8_t kind_number;   /* in the host's `kinds` */
    uint8_t tail_words;    /* place of the kind's part, from the start of the child */
    _Atomic uint8_t state; /* as group 2: enum ph_state, or ph_child_past */
    _Atomic uint8_t role;  /* as group 2: enum ph_role */
    bool announced;        /* as group 1: the child ran at least once, and hooks know of it */
    bool is_entry;         /* false; see struct ph_entry_end in engine/hub/registry.h */
    uint8_t id_length;
    char id[]; /* id_length bytes and a NUL, then the kind's part, aligned */
};

struct ph_exit_slot {
    _Atomic(struct ph_exit *) exit;
};

static inline const struct ph_kind *ph_child_kind(const struct ph_child *child)
{
    return child->host->kinds[child->kind_number];
}

static inline struct ph_entry *ph_child_entry(const struct ph_child *child)
{
    return ph_deref(child->entry);
}

/* How the last instance ended; NULL: none did. Valid as long as the spec. */
static inline const struct ph_exit *ph_child_exit_rcu(const struct ph_child *child)
{
    const struct ph_exit_slot *slot = ph_ref_load_rare(&child->last_exit);
    return slot ? ph_rcu_load(&slot->exit) : NULL;
}

/* Hub's actor: replaces that. Moved; may be NULL. */
void ph_child_set_exit(struct ph_child *, struct ph_exit *);

/* Hub's actor: creates a child, which is not published yet. Takes a reference to `spec`. */
struct ph_child *ph_child_create(struct ph_child_host *, const struct ph_kind *kind, const char *id,
                                 size_t length, struct ph_spec *spec);

/* Frees the child itself. The last step of `fini` of its kind. */
void ph_child_free(struct ph_child *);

/* Hub's actor: replaces the spec, and takes over the caller's reference. The old one is released
 * after a grace period. */
void ph_child_replace_spec(struct ph_child *, struct ph_spec *spec);
/* The same for a spec that an instance can adopt while it runs (ph_spec_runs_same). */
void ph_child_update_spec(struct ph_child *, struct ph_spec *spec);

/* Hub's actor: gives an order, a struct ph_order, to the child's kind. A macro, because the copy of
 * a struct that was just written stalls the processor for longer than most orders take. */
#define ph_child_order(child, ...) ph_child_pass_order((child), &(__VA_ARGS__))
static inline int ph_child_pass_order(struct ph_child *child, struct ph_order *order)
{
    int rc = ph_child_kind(child)->order(child, order);
    ph_text_fini(&order->text);
    return rc;
}

/* The kind's part of a child. */
static inline void *ph_child_tail(const struct ph_child *child)
{
    return (char *)(uintptr_t)child + (size_t)child->tail_words * PH_REF_WORD;
}

/* Has the memory load as much as a module child with a short id takes. NULL is allowed. */
static inline void ph_child_prefetch(const struct ph_child *child)
{
    ph_prefetch_bytes_to_write(child, 2 * sizeof *child);
}

/* Fills in what the child and its kind know. In a read section. */
void ph_child_inspect_rcu(const struct ph_child *, struct ph_child_info *);
/* The same without the id. */
void ph_child_figures_rcu(const struct ph_child *, struct ph_child_info *);

static inline enum ph_state ph_child_state(const struct ph_child *child)
{
    return (enum ph_state)atomic_load_explicit(&child->state, memory_order_relaxed);
}

/* Acquire and release: a sender that finds a promoted replica also finds its route. */
static inline enum ph_role ph_child_role(const struct ph_child *child)
{
    return (enum ph_role)atomic_load_explicit(&child->role, memory_order_acquire);
}

static inline void ph_child_set_role(struct ph_child *child, enum ph_role role)
{
    atomic_store_explicit(&child->role, (uint8_t)role, memory_order_release);
}

static inline bool ph_child_is_replica(const struct ph_child *child)
{
    return ph_child_role(child) != PH_ROLE_PRIMARY;
}

static inline bool ph_child_is_past(const struct ph_child *child)
{
    return atomic_load_explicit(&child->state, memory_order_relaxed) >= PH_STATES;
}

/* The spec. Valid within the read section, and for the hub's actor until it replaces the spec. */
static inline struct ph_spec *ph_child_spec_rcu(const struct ph_child *child)
{
    return atomic_load_explicit(&((struct ph_child *)(uintptr_t)child)->spec, memory_order_acquire);
}

#endif
