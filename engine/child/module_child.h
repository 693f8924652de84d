/*
 * A module child. Shared by module_child.c (its orders), module_run.c (the life of its instances),
 * module_batch.c and module_context.c (what a module's functions may call), and not for other
 * files.
 */
#ifndef PH_ENGINE_CHILD_MODULE_CHILD_H
#define PH_ENGINE_CHILD_MODULE_CHILD_H

#include "engine/base/sched.h"
#include "engine/base/timer.h"
#include "engine/child/child.h"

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

struct ph_module_child {
    struct ph_actor actor;
    /* 1. Any thread. */
    struct ph_queue mail;
    atomic_uint queued;
    _Atomic uint8_t control;
    bool standby;    /* only for the actor's run */
    uint16_t offset; /* from the start of the child; constant */
    /* Messages handled by the present or last instance; written by the actor's run. */
    _Atomic uint64_t handled;
    /* State to merge, for PH_MODULE_MERGE; referenced. */
    _Atomic(struct ph_saved_state *) saved_state;
    /* 2. Only for the actor's run. */
    const struct ph_module *module; /* NULL while there is no instance */
    void *state;
    struct ph_module_timers *timers;
    /* 3. For the hub's actor while there is no instance or a standby one, for the actor's run when
     * an instance begins or is activated. */
    struct ph_text *load; /* state that the next instance loads, or NULL */
    /* 4. For PH_MODULE_COPY: for the actor's run from the order to its answer, otherwise for the
     * hub's actor. */
    struct ph_copy_demand *copy; /* order to copy the state, or NULL */
};

/* The parameters of a PH_ORDER_COPY. Allocated separately, because few children ever get one. */
struct ph_copy_demand {
    uint64_t from;
    struct ph_text room;
};

/* What a module's function gets as its context. Exists during one call of the function. */
struct ph_context {
    struct ph_module_child *self;
    struct ph_message_box *call; /* call that is being handled, or NULL */
    bool replied;
    char why[200];
    struct ph_text *saved; /* in `save`: the state that it writes */
    bool overflow;         /* the state is too large */
};

/* What the orders of a child are carried out with. A batch uses one for all its children. */
struct ph_module_turn {
    struct ph_plain_report *report; /* gets a plain report in place of the hub; may be NULL */
    struct ph_spec *spec;           /* of the last instance that began, or NULL; referenced */
    const struct ph_module *module; /* of that spec; NULL: not found */
};

extern const struct ph_actor_class ph_module_actor_class;

static inline struct ph_child *ph_module_child_of(const struct ph_module_child *self)
{
    return (struct ph_child *)(void *)((char *)(uintptr_t)self - self->offset);
}

/* Whoever runs or has claimed the actor: carries out the orders since the last call. Returns true
 * if an active instance has messages or timers to handle. */
bool ph_module_obey(struct ph_module_child *, struct ph_module_turn *);

/* Their present owner: frees `load` and `copy`. */
void ph_module_drop_load(struct ph_module_child *);
void ph_module_drop_copy(struct ph_module_child *);

/* Any thread: has the child's actor run soon. */
static inline void ph_module_wake(struct ph_module_child *self)
{
    ph_sched_wake(ph_module_child_of(self)->host->sched, &self->actor);
}

/* In the actor's run: cancels all timers. */
void ph_module_drop_timers(struct ph_module_child *);

#endif
