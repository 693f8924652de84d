/*
 * Hooks: handlers (C functions or executables) that are called when something happens in a hub.
 *
 * The handlers of one hook are called one after the other, by priority (highest first), then in the
 * order of their registration. The next one is called when the previous one has ended or its time
 * is up. Each handler has one call at a time, and gets its events in order. Handlers never run
 * within the hub: the exec port runs them, and their answer comes back as PH_EVENT_HOOK_DONE. A
 * failure or a timeout is counted and recorded as `hook_failed`, and has no other effect. A hook
 * without handlers costs one comparison.
 *
 * A C function is called for every event, however many calls wait. If many do, the port gets a
 * batch of them, with one answer and one deadline. For an executable at most
 * PH_HOOK_BACKLOG_MAX calls wait; then the oldest one is dropped. Dropped calls are counted, and
 * recorded as `hook_dropped`, once for a burst. At its end a hub waits for its last calls,
 * PH_HOOKS_END_MS at most.
 *
 * The alter hook (child_data_alter) passes the spec of a child through all its handlers before the
 * child starts. Each gets the result of the previous one. A result that fails ph_spec_check, or
 * changes the kind of the child, is ignored.
 *
 * Part of the hub: only for its actor. At most PH_HOOKS_MAX handlers.
 *
 *   hooks.c       the table of handlers, and what follows an answer
 *   hook_calls.c  the order of calls, and what is dropped
 *   hook_alter.c  the alter hook
 */
#ifndef PH_ENGINE_HUB_HOOKS_H
#define PH_ENGINE_HUB_HOOKS_H

#include <stdbool.h>
#include <stdint.h>

#include "engine/base/fifo.h"
#include "engine/base/limits.h"
#include "engine/base/wheel.h"
#include "engine/hub/hook_names.h"
#include "engine/prochub.h"

struct ph_child;
struct ph_event;
struct ph_hub;
struct ph_record;
struct ph_spec;

const char *ph_hook_name(enum ph_hook);

struct ph_hook_waiting;
struct ph_hook_task;

/* A deadline of the hub: a timer in its wheel, and the function to call then. */
struct ph_hub_timer {
    struct ph_wheel_timer timer;
    void (*fire)(struct ph_hub *, struct ph_hub_timer *);
};

/* A queue of calls, in the order of their events. */
struct ph_hook_line {
    struct ph_hook_waiting *first, **last;
};

/* The events of a handler that the next ones have yet to get, in order and numbered from 0. */
struct ph_hook_onward {
    struct ph_fifo events; /* struct ph_hook_news */
    uint64_t passed;       /* number of the first of them */
    uint64_t released;     /* those before this number wait for the handler no longer */
};

struct ph_hook_handler {
    struct ph_hook_handler *next; /* in the order in which handlers are called */
    uint64_t number;
    int hook; /* enum ph_hook, or -1: the custom event `name` */
    char name[PH_NAME_MAX + 1];
    char id[PH_NAME_MAX + 1];
    int priority;
    uint64_t timeout_ms;
    char *exec;
    ph_hook_fn function;
    void *arg;
    struct ph_hub_timer deadline; /* time limit of the running call */
    uint8_t stalls, misses;       /* of the node, that it was prolonged for; late calls in a row */
    struct ph_hook_line line;     /* the first call runs, the others wait */
    struct ph_hook_onward onward;
    struct ph_hook_line skipped; /* alter calls whose children go on without this handler */
    struct ph_hub_timer passing; /* armed while some of those two wait only for their step */
    struct ph_hook_task *task;   /* what the exec port knows the running call by */
    uint32_t waiting;            /* number of calls in `line` */
    uint32_t coming;             /* events for it that still wait at handlers before it */
    uint32_t offered;            /* so many of its first calls are with the exec port; 0: idle */
    bool spared, removing;       /* a stand-in gets the offered calls; it gets no new events */
    bool late;                   /* the running call has timed out, but has not answered yet */
    struct ph_op *removal;       /* op of the request that removes this handler */
    uint64_t calls, failures, dropped, elapsed_ms;
    char last_error[128];

    struct ph_hub_timer burst;      /* when to record the dropped calls */
    uint64_t untold;                /* dropped calls that were not recorded yet, … */
    uint64_t untold_ms, dropped_ms; /* … the times of the first and the last one, … */
    const char *why_dropped;        /* … and the reason */
};

static inline bool ph_hook_hears_custom(const struct ph_hook_handler *handler)
{
    return handler->hook < 0 || handler->hook >= PH_HOOK_FIRST_SHARED;
}

struct ph_hooks {
    struct ph_hook_handler *handlers;
    uint32_t count;
    uint64_t next_number;
    uint32_t interested[PH_HOOKS]; /* number of handlers per hook */
    uint32_t custom;               /* number of handlers of custom events */
    uint64_t busy;                 /* calls that have not ended, and armed `passing` timers */
    struct ph_hub_timer end;       /* limit of the time that a hub waits for calls at its end */
    struct ph_hub_timer release;   /* when stopping children leave the lines of alter handlers */
    bool awaited;                  /* those that the hub begins with are still being added */
    bool over;                     /* no handler is called any more */
    /* Called when the alter handlers have ended for a child. The spec is moved; NULL: it is
     * unchanged. */
    void (*altered)(struct ph_hub *, struct ph_child *, struct ph_spec *);
    struct ph_spec *labeled; /* last spec with labels, to be shared (cluster/labels.h) */
};

void ph_hooks_init(struct ph_hooks *,
                   void (*altered)(struct ph_hub *, struct ph_child *, struct ph_spec *));
void ph_hooks_fini(struct ph_hub *);

void ph_hooks_on_add(struct ph_hub *, struct ph_event *);
void ph_hooks_on_remove(struct ph_hub *, struct ph_event *);
void ph_hooks_on_done(struct ph_hub *, struct ph_event *);

/* Does the hook have handlers? To be asked before the fields are built. */
bool ph_hooks_wanted(const struct ph_hub *, enum ph_hook);

/* Calls the handlers of a hook. `fields` are JSON members without braces, and are copied. */
void ph_hooks_fire(struct ph_hub *, enum ph_hook, const char *fields);

/* The same with members such as PH_HOOK_TEXT("id", id), which are evaluated only if the hook has
 * handlers. A text that is NULL becomes null. */
#define ph_hooks_tell(hub, hook, ...)                                                          \
    (ph_hooks_wanted(hub, hook)                                                                \
         ? ph_hooks_fire_members(hub, hook, (const struct ph_hook_member[]){__VA_ARGS__, {0}}) \
         : (void)0)
#define PH_HOOK_TEXT(name, value)      \
    {                                  \
        .key = (name), .text = (value) \
    }
#define PH_HOOK_NUMBER(name, value)                         \
    {                                                       \
        .key = (name), .is_number = true, .number = (value) \
    }

struct ph_hook_member {
    const char *key, *text;
    bool is_number;
    uint64_t number;
};

void ph_hooks_fire_members(struct ph_hub *, enum ph_hook, const struct ph_hook_member *);

/* Calls the listeners of a custom event, which is in the history already. */
void ph_hooks_fire_custom(struct ph_hub *, const struct ph_record *);

/* For a hub that has nothing else left to do before its end: have all calls ended, or is their time
 * up? */
bool ph_hooks_have_ended(struct ph_hub *);
bool ph_hooks_is_time_limit(const struct ph_hub_timer *); /* of a call? */

/* Passes the child's spec through the alter handlers, and calls `altered` at the end. False: there
 * are none, so it can start at once; with `*plain`, if that is set, since former ones are gone. */
bool ph_hooks_alter(struct ph_hub *, struct ph_child *, struct ph_spec **plain);
/* Children that wait for alter handlers have begun to stop, or the hub has. Unless their turn comes
 * soon, `altered` is called for them without it. Never within this call. */
void ph_hooks_release_soon(struct ph_hub *);

#endif
