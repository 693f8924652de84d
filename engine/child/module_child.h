/*
 * A module child. Shared by module_child.c (its orders), module_run.c (the life of its instances),
 * module_batch.c and module_context.c (what a module's functions may call), and not for other
 * files.
 */
#ifndef PH_ENGINE_CHILD_MODULE_CHILD_H
#define PH_ENGINE_CHILD_MODULE_CHILD_H

#include "engine/base/limits.h"
#include "engine/base/sched.h"
#include "engine/base/timer.h"
#include "engine/child/child.h"
#include "engine/child/mailbox.h"

/* The control bits. LIVE is set by the run while there is an instance whose end was not reported.
 * All others are orders of the hub. */
enum {
    PH_MODULE_START = 1,
    PH_MODULE_STOP = 2,
    PH_MODULE_LIVE = 4,
    PH_MODULE_SAVE = 8,
    PH_MODULE_STANDBY = 16,
    PH_MODULE_ACTIVATE = 32,
    PH_MODULE_MERGE = 64,
    PH_MODULE_COPY = 128,
};

/* The timers of an instance; NULL until it sets one. */
struct ph_module_timers {
    struct ph_module_timer {
        struct ph_timers_alarm alarm;
        struct ph_module_timers *timers;
    } slots[PH_MODULE_TIMERS_MAX];
    struct ph_module_child *self;
    atomic_uint fired; /* a bit for each timer that is due */
};

/* What only those instances have that set a timer, send a message, load a state or put a move off.
 * It belongs to the hub's actor while there is no instance or a standby one, and otherwise to the
 * actor's run. */
struct ph_module_extras {
    struct ph_text load; /* state that the next instance loads, if `loads` */
    bool loads;
    bool defers; /* it has put a move off, and not consented since */
    struct ph_module_timers *timers;
    struct ph_module_child *receiver; /* of the last message, or NULL; valid only as long as … */
    uint64_t retired;                 /* … the host has this count */
};

enum ph_module_life { PH_LIFE_NONE, PH_LIFE_STANDBY, PH_LIFE_ACTIVE };

struct ph_module_child {
    struct ph_actor actor;
    /* 1. Any thread. */
    struct ph_mailbox mail;
    _Atomic uint8_t control;
    uint8_t words;               /* from the start of the child; constant */
    uint8_t life, module_number; /* as group 2: of the instance */
    /* Messages handled by the present or last instance; written by the actor's run. */
    _Atomic uint64_t handled;
    /* A stack: the hub adds to it, and the run or the hub takes all of it. */
    _Atomic(struct ph_module_demand *) demands;
    /* 2. Only for the actor's run. */
    void *state;
    /* 3. See its type. */
    struct ph_module_extras *extras;
};

/* The parameters of a PH_ORDER_MERGE, COPY or SNAPSHOT, or of a forced save, which few children
 * have at a time. */
struct ph_module_demand {
    struct ph_module_demand *next;
    struct ph_saved_state *saved_state; /* to merge, referenced; NULL: it is a copy */
    uint64_t copy_from;
    bool forced, snapshot;
    struct ph_text room;
};

/* What a module's function gets as its context. Exists during one call of the function. */
struct ph_context {
    struct ph_module_child *self;
    struct ph_child_host *host;
    struct ph_message_box *call; /* call that is being handled, or NULL */
    bool replied;
    char why[200];
    struct ph_text *saved; /* in `save`: the state that it writes */
    bool forced, deferred; /* in `save`: it may not put the move off; it has */
    bool departs;          /* in `save`: its bytes count as in transit */
    bool overflow;         /* the state is too large */
};

/* What the orders of a child are carried out with. A batch uses one for all its children. */
struct ph_module_turn {
    struct ph_plain_report *report; /* gets a plain report in place of the hub; may be NULL */
    struct ph_spec *spec;           /* of the last instance that began, or NULL; referenced */
    const struct ph_module *module; /* of that spec; NULL: not found */
    uint8_t module_number;
};

extern const struct ph_actor_class ph_module_actor_class;

static inline struct ph_child *ph_module_child_of(const struct ph_module_child *self)
{
    return (struct ph_child *)(void *)((char *)(uintptr_t)self - (size_t)self->words * PH_REF_WORD);
}

/* Whoever runs or has claimed the actor: carries out the orders since the last call. Returns true
 * if an active instance has messages or timers to handle. */
bool ph_module_obey(struct ph_module_child *, struct ph_module_turn *);

/* The present owner of the extras: makes them if there are none; frees `load`. */
struct ph_module_extras *ph_module_extras_of(struct ph_module_child *);
void ph_module_drop_load(struct ph_module_child *);
/* Frees the demands that an instance did not get to. */
void ph_module_drop_demands(struct ph_module_child *);

/* Any thread: has the child's actor run soon. */
static inline void ph_module_wake(struct ph_module_child *self)
{
    ph_sched_wake(ph_module_child_of(self)->host->sched, &self->actor);
}

/* Any thread: as `deliver` of struct ph_kind. */
static inline int ph_module_deliver(struct ph_sched *sched, struct ph_module_child *self,
                                    struct ph_message_box *box)
{
    enum ph_mailbox_result result = ph_mailbox_put(&self->mail, box);
    if (result == PH_MAILBOX_FIRST)
        ph_sched_wake(sched, &self->actor);
    return result == PH_MAILBOX_FULL ? PH_ELIMIT : 0;
}

/* In the actor's run: cancels all timers, and frees the extras unless they hold a state. */
void ph_module_drop_extras(struct ph_module_child *);

#endif
