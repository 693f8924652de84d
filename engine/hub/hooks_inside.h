/*
 * Declarations that only the files of the hooks use: hooks.c, hook_calls.c and hook_alter.c.
 *
 * The states of a call in the line of its handler:
 *
 *   waiting   behind the running call, in the order of the events
 *   running   the first one: the exec port has it; the handler's deadline is set
 *   offered   in a batch with the running one: it ends with that, or waits again
 *   late      it has timed out: the next handlers are told without it, but its own handler gets no
 *             other call before it has answered
 *   ended     it has answered: the next handlers are told, and the next call of this one runs
 *
 * A waiting call may be dropped. Its event stays in the handler's `onward` queue, so that the next
 * handlers get all events, and in order. A long queue is passed on in several steps.
 */
#ifndef PH_ENGINE_HUB_HOOKS_INSIDE_H
#define PH_ENGINE_HUB_HOOKS_INSIDE_H

#include "engine/hub/hub.h"

/* The description of an event, shared by the calls of all handlers. */
struct ph_hook_news {
    uint32_t refs;
    uint64_t now_ms; /* time of the event */
    uint64_t before; /* handlers from this number on were added later, and do not get the event */
    bool exempt;     /* from the limit of queues: it was in the backlog of a removed handler */
    char fields[];   /* JSON members, as text */
};

/* A call of one handler. */
struct ph_hook_waiting {
    struct ph_hook_waiting *next;
    struct ph_hook_news *news;
    uint64_t onward;        /* the events before this number in `onward` are older than the call */
    bool child_left;        /* it has ended without the answer, so `child` is void */
    struct ph_child *child; /* alter call: the child that waits for its spec … */
    struct ph_spec *spec;   /* … and the spec as the previous handlers have altered it */
};

/* ---- hook_calls.c --------------------------------------------------------------------------- */

/* Creates a call that is in no line yet. `fields` are copied. */
struct ph_hook_waiting *ph_hook_call_create(struct ph_hub *, const char *fields);
void ph_hook_call_destroy(struct ph_hook_waiting *);
void ph_hook_line_init(struct ph_hook_line *);
/* Removes the first call; NULL: there is none. */
struct ph_hook_waiting *ph_hook_line_take(struct ph_hook_line *);

/* Appends the call, which is moved, to the handler's line. Runs it if no other one runs. */
void ph_hook_enqueue(struct ph_hub *, struct ph_hook_handler *, struct ph_hook_waiting *);
void ph_hook_note_failure(struct ph_hub *, struct ph_hook_handler *, const char *why);
/* Counts calls that are dropped, and has them recorded soon. `why` is a constant text. */
void ph_hook_drop(struct ph_hub *, struct ph_hook_handler *, uint32_t count, const char *why);
/* Drops all waiting and coming calls of an executable that is being removed. */
void ph_hook_lose_waiting(struct ph_hub *, struct ph_hook_handler *);
/* Records the dropped calls that have not been recorded yet. */
void ph_hook_tell_dropped(struct ph_hub *, struct ph_hook_handler *);
/* Is it an alter call whose child has been stopped meanwhile? */
bool ph_hook_is_needless(const struct ph_hook_waiting *);
/* Moves such calls ahead of the others, from that link of the line on, so that their stops do not
 * wait for those. */
void ph_hook_hasten_needless(struct ph_hook_line *, struct ph_hook_waiting **from);
/* Runs the first call of the handler's line, or a batch. */
void ph_hook_run_first(struct ph_hub *, struct ph_hook_handler *);
/* Lets the next handlers have the events that are older than that call. NULL: all events. */
void ph_hook_release_onward(struct ph_hook_handler *, const struct ph_hook_waiting *);
/* Tells them of at most so many of those. Returns true if some are left. */
bool ph_hook_pass_on(struct ph_hub *, struct ph_hook_handler *, uint64_t most);
void ph_hook_onward_fini(struct ph_hook_onward *);
/* The hub has ended while a call ran, and will not learn of its end. */
void ph_hook_fail_removal(struct ph_hub *, struct ph_hook_handler *);
/* Tells the exec port that the hub does not wait for the running call any more, if there is one. */
void ph_hook_let_go(struct ph_hub *, struct ph_hook_handler *);

/* ---- hook_alter.c --------------------------------------------------------------------------- */

enum { PH_HOOK_MISSES_MAX = 3 };

/* No child waits for such a handler: a late function, which nothing can end, or an executable that
 * was late PH_HOOK_MISSES_MAX times in a row. */
static inline bool ph_hook_is_stuck(const struct ph_hook_handler *handler)
{
    return handler->late && (!handler->exec || handler->misses >= PH_HOOK_MISSES_MAX);
}

/* Gives the spec, which is moved, to the next alter handler. If there is none, the child can
 * start. */
void ph_hook_alter_next(struct ph_hub *, struct ph_hook_handler *, struct ph_child *,
                        struct ph_spec *);
/* The calls that wait behind the running one become `skipped`. */
void ph_hook_alter_skip(struct ph_hub *, struct ph_hook_handler *);
/* Lets the children of at most so many of those continue. Returns true if some are left. */
bool ph_hook_alter_pass_on(struct ph_hub *, struct ph_hook_handler *, unsigned most);
/* Is the altered spec allowed for the child? If not, it is recorded as a failure of the handler. */
bool ph_hook_alter_check(struct ph_hub *, struct ph_hook_handler *, const struct ph_spec *,
                         const struct ph_child *);

#endif
