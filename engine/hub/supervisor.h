/*
 * The supervisor: the life of one child, as a table of functions for each state and event. Part of
 * the hub: only for its actor. What happens to one child never affects another.
 *
 *   starting  the alter hooks have the spec, or an instance is being started or is a standby one
 *   running   an instance runs
 *   backoff   no instance: the next one starts after a delay, or on another node
 *   failed    no instance: there were too many restarts, so a request must start the next one
 *   stopping  the instance was told to end; then the child is removed, or started again
 *   moving    the child is being saved, or was sent to another node, which has not confirmed yet
 *
 * When an instance ends by itself, the restart policy (restart.c) decides between `backoff`,
 * `failed` and removal. A restart passes through `stopping`, because a new instance may only start
 * when the old one has really ended. To stop an instance takes up to three steps: the spec's stop
 * signal, a kill after its `shutdown` time, and after PH_KILL_WAIT_MS more an error for the waiting
 * requests.
 */
#ifndef PH_ENGINE_HUB_SUPERVISOR_H
#define PH_ENGINE_HUB_SUPERVISOR_H

#include "engine/hub/child_watch.h"

/* The events of a child. */
enum ph_super_event {
    PH_SUPER_START,     /* a request wants the child to run, maybe with another spec */
    PH_SUPER_UP,        /* the instance runs */
    PH_SUPER_DOWN,      /* the instance has ended, or could not start */
    PH_SUPER_STOP,      /* a request wants the child stopped */
    PH_SUPER_RESTART,   /* a request wants a new instance */
    PH_SUPER_DEADLINE,  /* the deadline of the present state has passed */
    PH_SUPER_ALTERED,   /* the alter hooks have ended */
    PH_SUPER_ACTIVATE,  /* activate the standby instance, with the state in `saved` */
    PH_SUPER_MOVE,      /* it belongs to another node: save it and stop it there */
    PH_SUPER_ENDING,    /* it was saved, and told to end */
    PH_SUPER_ASKS_TIME, /* it ends, and asks for more time */
    PH_SUPER_NOT_SAVED, /* it could not be saved and goes on */
    PH_SUPER_COPIED,    /* it was copied, and goes on */
    PH_SUPER_MOVED,     /* the other node has confirmed: the child can be removed here */
    PH_SUPER_RETURN,    /* the other node has refused: the child goes on here */
    PH_SUPER_FENCE,     /* no child may run here: kill the instance and remove the child */
    PH_SUPER_EVENTS
};

/* Made for each event of each child. Up to 80 bytes are cleared by a few stores. */
struct ph_super_call {
    enum ph_super_event event;
    bool hot;             /* MOVE: do not kill the child if it is slow to save its state */
    bool forced;          /* PH_SUPER_MOVE: the child may not put it off */
    bool yields;          /* PH_SUPER_MOVE: to an instance that runs elsewhere */
    bool kept;            /* PH_SUPER_MOVED: to a node that may only keep it */
    bool placed;          /* PH_SUPER_MOVED: to the node that starts it, and says how that ends */
    bool ends_here;       /* PH_SUPER_MOVED: it is `unwanted`, and no other node remembers it */
    bool goes_on;         /* START, RESTART: no request, so a state that it has stays */
    uint16_t member;      /* another member that waits for the outcome (0: none), with … */
    uint64_t token;       /* … its number for the request */
    struct ph_job *job;   /* or a job that waits for it; NULL: none */
    struct ph_spec *spec; /* START: a new spec, or NULL; ALTERED: the result; moved */
    struct ph_exit *exit; /* DOWN, NOT_SAVED; moved */
    /* A state. DOWN of a move, COPIED, ACTIVATE: the saved one. DOWN of a start: the one that the
     * instance could not load. Whoever takes it leaves it empty. */
    struct ph_text *saved;
    struct ph_block_hashes *hashes; /* DOWN of a move: its hashes, or none; the same */
    uint64_t cause;                 /* seq of the event behind it */
    union {
        uint64_t more_ms;      /* ASKS_TIME: from now on */
        uint64_t copy_from;    /* MOVE: copy a state of this size or more while it runs; 0: never */
        bool unwanted;         /* PH_SUPER_MOVED: it was stopped on its way */
        struct {               /* PH_SUPER_RETURN: */
            bool stays_failed; /* no instance begins; its state is in `saved` */
            bool may_wait; /* no state was loaded for the next instance, so a back-off may go on */
        };
    };
    struct ph_text *room; /* MOVE: memory of an earlier copy; moved */
};

/* Counts and launches a new child, which was just published. */
void ph_super_begin(struct ph_hub *, struct ph_child *, struct ph_job *, uint64_t cause);

/* The alter hooks have ended for a child that starts. See struct ph_hooks. */
void ph_super_altered(struct ph_hub *, struct ph_child *, struct ph_spec *);

/* The deadline of a child has passed: see ph_hub.child_deadline. */
void ph_super_deadline(struct ph_hub *, struct ph_hub_timer *);

/* Before ph_super_begin: starts the child as a standby instance, until PH_SUPER_ACTIVATE. */
void ph_super_stand_by(struct ph_child *);

/* The child goes on with another spec (ph_child_update_spec), which is moved. What alter hooks
 * have changed stays, since the instance runs with that. A replacement under way gets the spec. */
void ph_super_update(struct ph_hub *, struct ph_child *, struct ph_spec *);

/* Is the child's node chosen by more than its id? */
static inline bool ph_hub_guides(const struct ph_hub *hub, const struct ph_spec *spec)
{
    return ph_rules_exist(spec) || hub->options.distribution >= PH_DISTRIBUTION_EVEN ||
           hub->options.redundancy != PH_REDUNDANCY_SINGLE || hub->strategies.distribution;
}

/* May the child have to wait for its node before it starts? So may a job, which a pin can place:
 * a move would make its run begin twice. */
static inline bool ph_hub_checks_place(const struct ph_hub *hub, const struct ph_spec *spec)
{
    return ph_hub_guides(hub, spec) || ph_spec_is_job(spec);
}

/* Does the child wait, without an instance, for a node that its rules allow? */
bool ph_super_is_barred(const struct ph_child *);
/* Does a job of this node wait for the child? */
bool ph_super_has_job(const struct ph_child *);
/* Takes one of the jobs away that wait for its start, for the caller to answer. NULL: none. */
struct ph_job *ph_super_take_start(struct ph_child *);
/* Before a start with another spec: if it is stopping, fails those that await its next instance. */
void ph_super_fail_overtaken(struct ph_hub *, struct ph_child *);
/* Is it `starting`, and past its alter hooks, so that it has an instance? */
bool ph_super_is_coming_up(const struct ph_child *);
bool ph_super_is_starting(const struct ph_child *); /* `starting`, or being tried */
/* When the instance of such a child was started. PH_NEVER: the alter hooks still have its spec;
 * their end is reported as a change of the child. */
uint64_t ph_super_launched_ms(const struct ph_child *);
/* Is it in `backoff` or `failed`, and not being tried, so that it has no instance? */
bool ph_super_is_idle(const struct ph_child *);
/* For a child that is being moved: had it been given up, and does no request wait for it? */
bool ph_super_was_failed(const struct ph_child *);
/* Such a child is asked to start: it does if its move fails. Does nothing to any other. */
void ph_super_start_on_return(struct ph_child *);
/* Its move has become pointless: it goes on if its save can still be taken back. */
void ph_super_cancel_save(struct ph_child *);
void ph_super_force_save(struct ph_child *); /* the save under way may not be put off any more */
/* For a new child: forgets the remembered one with its id; false: there is none. If that had its
 * spec, it is remembered again when it cannot be executed. */
bool ph_super_take_place(struct ph_hub *, struct ph_child *);
/* Sets the state for its next instance, which a move takes along if none begins here. Moved. */
void ph_super_keep_state(struct ph_child *, struct ph_text *state);

/* Sends a signal to the instance. Returns 0, or a code and the reason in `*why`. */
PH_MUST_CHECK int ph_super_signal(struct ph_child *, int signal, const char **why);

/* Handles an event of a child. May remove the child. */
void ph_super_handle(struct ph_hub *, struct ph_child *, struct ph_super_call *);

/* Before report number `at` is handled: has the memory load what the next ones need. */
void ph_super_prefetch(const struct ph_plain_reports *, unsigned at);

/* Adds another member to those that wait for the outcome of the present change. */
void ph_super_await_remote(struct ph_child *, uint16_t member, uint64_t token);
/* Is the child being stopped, without a restart? Will it start with that spec next? */
bool ph_super_ends(const struct ph_child *);
bool ph_super_has_next_spec(const struct ph_child *, const struct ph_spec *);
struct ph_spec *ph_super_next_spec(const struct ph_child *); /* NULL: it keeps its own */

/* For a child that is being saved or stopped: was it killed in vain, as a module that hangs? */
bool ph_super_outlives_kill(const struct ph_child *);
/* The child was given up and is tried once more (`retry=`): it has an instance, and stays `failed`
 * until that runs. */
bool ph_super_is_tried(const struct ph_child *);
/* Has its last instance crashed, and the next one not come up yet? Not while it waits for others.
 */
bool ph_super_restarts(const struct ph_child *);

/* The reason why a restart would be refused now, or NULL. */
const char *ph_super_why_no_restart(struct ph_hub *, const struct ph_child *);
/* Does it wait for others before it starts (after.h)? */
bool ph_super_waits(const struct ph_child *);
/* The same as ph_super_waits, or it has no instance, and its next one depends on others. */
bool ph_super_would_wait(const struct ph_child *);

/* Is there a state that the last instance could not load, and that waits for the next one? */
bool ph_super_keeps_state(const struct ph_child *);
bool ph_super_stores_state(const struct ph_child *); /* … or one that its program has stored? */
/* Has no instance come up since a `restart`, which begins without a state? */
bool ph_super_begins_anew(const struct ph_child *);

/* Frees the supervision record of a child that still exists when the hub is freed. */
void ph_super_forget(struct ph_child *);

#endif
