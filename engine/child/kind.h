/*
 * A kind of child (module or process): how an instance of it is started, stopped and spoken to.
 *
 * The hub decides (supervisor.c), and the kind carries out its orders. A kind never changes the
 * state of the hub, but reports by the functions ph_kind_* of report.h, which make
 * events for the hub. The life of an instance:
 *
 *   order START    ─▶  ph_kind_up        the instance runs
 *   order PREPARE  ─▶  ph_kind_prepared  it is a standby instance; order ACTIVATE ─▶ ph_kind_up
 *   any time       ─▶  ph_kind_down      it has ended, or could not begin
 *
 * The hub orders START or PREPARE only if no instance exists. Each is followed by exactly one
 * `down`, with at most one `up` before it, and one for each ACTIVATE. Nothing is reported about an
 * instance after its `down`. STOP and KILL may come at any time, and the `down` answers them. If
 * the instance ends at the same time, they have no effect.
 */
#ifndef PH_ENGINE_CHILD_KIND_H
#define PH_ENGINE_CHILD_KIND_H

#include <stdbool.h>
#include <stdint.h>

#include "engine/base/block_hashes.h"
#include "engine/base/queue.h"
#include "engine/base/text.h"
#include "engine/prochub.h"

struct ph_child;
struct ph_child_host;
struct ph_saved_state;

/* How an instance ended. */
enum ph_exit_how {
    PH_EXIT_CODE,   /* returned or exited with `value` */
    PH_EXIT_SIGNAL, /* killed by signal `value` */
    PH_EXIT_FAILED, /* a handler failed with `value`, a watchdog expired or the keeper died */
    PH_EXIT_EXEC,   /* the instance could not begin: `value` is an errno or a negative code */
};

struct ph_exit {
    uint64_t now_ms; /* set by the hub */
    enum ph_exit_how how;
    int value;
    bool core;
    bool unasked;      /* it has not ended by an order to stop or save */
    bool lease_over;   /* the keeper has killed it, or not started it, for that reason */
    bool unloadable;   /* it has failed to load the state that it was given, which is gone */
    int64_t next_ms;   /* of a job with `every=`: time of day of its next run; 0: none is planned */
    bool waits;        /* no end: `text` is what the child waits for before it starts */
    uint32_t restarts; /* set by the hub: the number of allowed restarts … */
    uint64_t window_ms; /* … within this time */
    char text[200]; /* more for operators: a path and error, or the text of ph_fail; may be "" */
};

/* A message on its way to a child. It belongs to whoever has it. */
struct ph_message_box {
    union {
        struct ph_queue_node link;
        _Atomic(struct ph_message_box *) next; /* in a mailbox */
    };
    enum ph_message_type type;
    struct ph_op *op; /* op of a call, referenced; otherwise NULL */
    size_t length;
    char data[]; /* and a NUL */
};

struct ph_message_box *ph_message_box_create(enum ph_message_type type, const void *data,
                                             size_t length); /* NULL: no memory */
/* Frees a message. If it is an unanswered call, its op fails with `code` and `text`. */
void ph_message_box_destroy(struct ph_message_box *, int code, const char *text);

/* The orders of the hub. */
enum ph_order_type {
    PH_ORDER_START, /* start instance number `instance` */
    /* The same, but as a standby instance: it exists, but handles neither messages nor timers.
     * A process without socket=yes is only told so. Answered by ph_kind_prepared or `down`.
     * ACTIVATE, STOP or KILL follows. */
    PH_ORDER_PREPARE,
    /* Before START: the next instance loads the state in `text`, or its start fails. If it could
     * not begin at all, the state comes back with its `down`. A kind without states drops it, and a
     * module without `load` only accepts an empty one. */
    PH_ORDER_LOAD,
    /* Activates a standby instance, which first loads the state in `text` (empty: none). Answered
     * by ph_kind_up, or by `down` if it cannot load the state. Without a state the instance may
     * be active already. */
    PH_ORDER_ACTIVATE,
    PH_ORDER_RENEW, /* the running instance has a higher epoch from now on */
    /* The child has a new spec, which differs only in keys on which an instance does not depend
     * (ph_spec_runs_same). The values hold at once. */
    PH_ORDER_UPDATE,
    /* Ask the instance to end: by the spec's stop signal, or the module's `terminate`. */
    PH_ORDER_STOP,
    PH_ORDER_KILL, /* end the instance and its whole process tree */
    /* Save the state, then stop. The state comes with the `down`; a module without `save` has an
     * empty one. The `down` has no state if the kind has none, or if the instance ended or was
     * stopped before it could save. If saving fails the instance continues, and ph_kind_not_saved
     * reports it. Unless the order is `forced`, it may also refuse: ph_kind_deferred, or
     * ph_kind_crowded. */
    PH_ORDER_SAVE,
    /* As SAVE if the state has less than `copy_from` bytes. Otherwise the instance continues, and
     * ph_kind_copied reports a copy of its state, taken between two messages. `text` may contain
     * the memory of an earlier copy, which is used again. The final state then comes with the
     * hashes of its blocks. A kind that cannot copy does a SAVE. */
    PH_ORDER_COPY,
    PH_ORDER_CANCEL_SAVE, /* takes a SAVE or COPY back, if possible: not saved, or deferred */
    PH_ORDER_FORCE_SAVE,  /* makes a SAVE or COPY `forced` from now on, if possible */
    /* No instance exists, and the next one is to start on another node. Answered by
     * ph_kind_down_saved with what the kind has kept for it, or by another ph_kind_down. Only for
     * kinds with `keeps_state`. */
    PH_ORDER_UNLOAD,
    /* Merge the state of another instance into that of the running one, between two messages.
     * Answered by ph_kind_merged, or by the `down` if the instance ends before: then nothing was
     * merged. Never two at a time. */
    PH_ORDER_MERGE,
    PH_ORDER_SIGNAL, /* send a signal; PH_EUNSUPPORTED: the kind has no signals */
    /* Save the state between two messages, and continue. Answered by ph_kind_snapshot, or by the
     * `down`. Only where `can_prepare`. */
    PH_ORDER_SNAPSHOT,
};

struct ph_order {
    enum ph_order_type type;
    uint32_t instance;
    int signal_number;
    bool forced;
    uint64_t copy_from;
    struct ph_text text;                /* moved; what the kind does not take is freed */
    struct ph_saved_state *saved_state; /* for MERGE; the kind takes its own reference */
};

typedef int (*ph_look_fn)(const struct ph_spec *, const char *modules_dir, struct ph_error *);

struct ph_kind {
    const char *name;   /* "module", "process" */
    size_t child_bytes; /* size of the kind's part of a child (ph_child_tail), zeroed */
    /* ph_child_info.handled counts all its work: while that is 0, there is no state to lose. */
    bool counts_work;
    bool keeps_state; /* keeps something after the end of an instance (PH_ORDER_UNLOAD) */
    bool loads_once;  /* a node that has run a child never lacks the module of its spec again */

    /* On the thread of the request: can this node start the spec? The error says why not. */
    int (*check)(const struct ph_child_host *, const struct ph_spec *, struct ph_error *);
    /* Might a node lack what this spec needs? NULL: no node does. */
    bool (*may_lack)(const struct ph_spec *);
    /* Checks whether this node has what the spec needs. On a thread of its own (look.h), which may
     * hang, and therefore uses nothing of the node but its parameters. The error says what is
     * missing. */
    ph_look_fn look;
    /* The same without judging rights and limits, which an alter hook may adapt. NULL: `look`. */
    ph_look_fn look_before_alter;
    /* Initialises the kind's part of a child. */
    void (*init)(struct ph_child *);
    /* Hub's actor: no instance follows, but the child may be remembered. Gives up what it kept for
     * the next one, before any later order to any child. NULL: it keeps nothing. */
    void (*retire)(struct ph_child *);
    /* Frees the kind's part, then the child by ph_child_free, now or later and on any thread.
     * Called after a grace period, when no instance exists. */
    void (*fini)(struct ph_child *);
    /* Hub's actor: takes an order. Always returns 0, except for a signal. */
    int (*order)(struct ph_child *, struct ph_order *);
    /* Do instances of this spec accept messages? NULL: all do. */
    bool (*takes_messages)(const struct ph_spec *);
    /* Can instances of this spec be standby instances? */
    bool (*can_prepare)(const struct ph_spec *);
    bool (*stores_state)(const struct ph_child *); /* one that outlives instances; NULL: never */
    /* Hub's actor: would the instance act on that signal, not die or ignore it? NULL: it would. */
    bool (*handles_signal)(const struct ph_child *, int signal_number);
    /* Any thread: how long the last instance that came up has needed. NULL: that is not timed. */
    uint64_t (*start_ms)(const struct ph_child *, bool after_standby);
    /* Hub's actor, when no instance exists: moves the unread messages to the end of `into`, in
     * order. A message that is being sent at the same time may remain. It goes with the next call,
     * or to the next instance. */
    void (*forward)(struct ph_child *, struct ph_queue *into);
    /* The hub has a lease again (lease.h). Without one a module child handles neither messages nor
     * timers, but still follows orders. Now it continues. */
    void (*resume)(struct ph_child *);
    /* Any thread, in a read section: takes the message on success only. */
    int (*deliver)(struct ph_child *, struct ph_message_box *);
    /* Any thread, in a read section: fills in pid, queue and handled. */
    void (*inspect)(const struct ph_child *, struct ph_child_info *);
};

extern const struct ph_kind ph_kind_module, ph_kind_process;

/* Appends how an instance ended, for operators: "exited with code 3", "killed by SIGKILL", "handler
 * failed (-5): why". NULL: exit code 0. */
void ph_exit_describe(const struct ph_exit *, struct ph_text *out);

/* Is it a normal end for a child with that spec (`exit_ok=`)? NULL: exit code 0. */
bool ph_exit_is_normal(const struct ph_exit *, const struct ph_spec *);

/* Appends a note if `exit_ok=` decides that. See engine/base/exit_text.h. */
void ph_exit_note_allowed(const struct ph_exit *, const struct ph_spec *, struct ph_text *out);

/* Appends why a child has failed or waits: the same, and the number of restarts if the hub gave
 * up. */
void ph_exit_reason(const struct ph_exit *, bool gave_up, struct ph_text *out);

#endif
