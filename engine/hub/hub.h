/*
 * The hub: a deterministic state machine that supervises children.
 *
 * ph_hub_submit passes an event through the gate, and ph_hub_step handles one that has passed. All
 * that a hub does is a reaction to an event, and it affects the outside only through its ports. It
 * uses no clock (events contain the time), no threads, sockets or files, and its random numbers
 * come from a seeded generator. So the same events always lead to the same state, which is what the
 * simulator relies on.
 *
 * A request for many children is a *job*. Each step handles a slice of it (PH_JOB_STEP children),
 * so that other events get their turn. ph_hub_has_work tells that there is more to do.
 *
 * The state belongs to the hub's actor (in tests: to the test). Other threads read the registry,
 * the history and the status snapshot that the host publishes (host.h).
 *
 *   hub.c                 history, clock and results of requests
 *   gate.c, locks.c       the gate and its locks
 *   job.c                 jobs: how far they are, and their results
 *   job_order.c           the later of two jobs for a child holds
 *   job_rollback.c        a failed start takes back what it has done
 *   supervisor.c          the life of one child
 *   role.c                replicas, and how one becomes the primary
 *   recovery.c            a hook holds the first starts back
 *   after*.c              the order among children (`after=`)
 *   repeat.c              jobs that run again and again (`every=`)
 *   hooks.c               handlers and their calls
 *   engine/node/machine.c the steps
 *   engine/node/jobs.c    the slices of a job
 */
#ifndef PH_ENGINE_HUB_HUB_H
#define PH_ENGINE_HUB_HUB_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "engine/base/limits.h"
#include "engine/base/op.h"
#include "engine/base/prng.h"
#include "engine/base/wheel.h"
#include "engine/hub/after.h"
#include "engine/hub/event.h"
#include "engine/hub/gate.h"
#include "engine/hub/history.h"
#include "engine/hub/hooks.h"
#include "engine/hub/job.h"
#include "engine/hub/past.h"
#include "engine/hub/ports.h"
#include "engine/hub/record.h"
#include "engine/hub/registry.h"
#include "engine/hub/restart_queue.h"
#include "engine/prochub.h"
#include "engine/spec/hub_options.h"
#include "engine/spec/rules.h"
#include "engine/spec/schedule.h"
#include "engine/strategies.h"

struct ph_cluster;
struct ph_cluster_setup;
struct ph_shared_options;
struct ph_directory;

struct ph_hub {
    char name[PH_NAME_MAX + 1];
    struct ph_child_host child_host; /* workers, timers etc. for the children */
    struct ph_hub_options options;   /* only for the hub's actor; others call ph_hub_options_now */
    /* The options as other threads see them (cluster/options.h). */
    struct ph_shared_options *shared;
    const char *node_name; /* borrowed, as are the node's traits */
    const struct ph_traits *traits;
    struct ph_strategies strategies; /* constant; only `distribution` may be NULL */
    struct ph_ports ports;
    struct ph_prng prng;
    struct ph_registry *registry;
    struct ph_history *history;
    /* Children of all nodes; NULL: a hub without links and journal. Only for the hub's actor. */
    struct ph_directory *directory;
    /* The same for other threads: see ph_hub_directory. */
    _Atomic(struct ph_directory *) shown_directory;
    struct ph_cluster *cluster; /* or NULL likewise; other threads: after ph_hub_directory */
    /* How the cluster half follows the children (supervisor.h). */
    const struct ph_child_watch *watch;
    void (*child_deadline)(struct ph_hub *, struct ph_hub_timer *); /* ph_super_deadline */
    const struct ph_kind *(*kind_of)(const struct ph_spec *);
    /* Queues an event for this hub. Any thread; the event is moved. */
    void (*post)(struct ph_hub *, struct ph_event *);

    uint64_t now_ms; /* time of the present event */
    /* What the host knows of the time of day, for repeat.h: the distance from now_ms, and the time
     * zone (NULL: UTC). */
    int64_t wall_offset_ms;
    ph_utc_offset_fn utc_offset;
    struct ph_gate gate;
    struct ph_hooks hooks;
    struct ph_wheel wheel; /* deadlines of children and hook calls */
    struct ph_jobs jobs;
    unsigned slice_max;              /* see ph_hub_slice */
    struct ph_past past;             /* children that ended and are remembered */
    struct ph_after after;           /* children that wait for others */
    struct ph_op *done, **done_last; /* ops to complete once the status snapshot is published */
    struct ph_status snapshot;       /* counters; ph_hub_snapshot adds the rest */
    uint64_t last_epoch;             /* last value of the hub's clock (ph_hub_clock) */
    uint64_t epoch_offset_ms;        /* from now_ms to the time in that clock */
    bool keeps_time;                 /* that clock does not lag behind the time */
    bool fenced;    /* no child may run here: the node has no quorum or is excluded */
    bool was_whole; /* `fenced` was false at least once */
    bool gate_fell; /* the gate's level fell in this step */
    struct ph_restart_queue *restart_queue, own_queue; /* that of its node, or else its own */
    uint64_t backlog_until_ms; /* module children may wait for workers, see ph_super_note_end */
    uint64_t woke_ms;          /* end of the node's last stall, see ph_hub_allows_for_stall */
    uint64_t hanging;          /* children that are stopping, and have outlived their kill */
    struct ph_hub_timer shutdown_timer;
    struct ph_op *shutdown; /* op of the request that stops the hub */
    bool stepping, stopping, stopped;
};

/* The parameters of a new hub. `name` and `cluster` are copied, other pointers borrowed. */
struct ph_hub_setup {
    const char *name, *node_name;
    const struct ph_traits *traits;  /* NULL: weight 1, no labels */
    struct ph_strategies strategies; /* NULL: the built-in one */
    struct ph_hub_options options;
    struct ph_ports ports;
    struct ph_registry *registry;
    struct ph_history *history;
    struct ph_directory *directory;         /* NULL if `cluster` is */
    const struct ph_cluster_setup *cluster; /* NULL: a hub of one node */
    uint64_t clock; /* first value of the clock of a hub of one node; 0: it only counts */
    const struct ph_kind *(*kind_of)(const struct ph_spec *);
    void (*post)(struct ph_hub *, struct ph_event *);
    uint64_t seed;
    uint64_t now_ms;
    struct ph_restart_queue *restart_queue; /* shared by the hubs of a node; NULL: not shared */
};

void ph_hub_init(struct ph_hub *, const struct ph_hub_setup *);

/* Any thread: the directory, or NULL if the hub has no cluster half. It gets one when its node
 * begins to listen (cluster/adopt.h), and keeps it. */
static inline struct ph_directory *ph_hub_directory(const struct ph_hub *hub)
{
    /* Acquire: pairs with the release in ph_hub_show_directory. The cluster half is complete. */
    return atomic_load_explicit(&((struct ph_hub *)(uintptr_t)hub)->shown_directory,
                                memory_order_acquire);
}
static inline void ph_hub_show_directory(struct ph_hub *hub)
{
    atomic_store_explicit(&hub->shown_directory, hub->directory, memory_order_release);
}
/* Frees what the hub owns. Ops that are not complete fail with PH_ESTOPPING. */
void ph_hub_fini(struct ph_hub *);

/* Passes an event, which is moved, through the gate. It is handled at once, held, discarded or
 * refused. */
void ph_hub_submit(struct ph_hub *, struct ph_event *event, uint64_t now_ms);

/* Handles one event, which is moved and has passed the gate. Must not be called within a step. */
void ph_hub_step(struct ph_hub *, struct ph_event *event);

/* Is there something to do without a new event: the next slice of a job, or a deadline that has
 * passed? ph_hub_work then does a bounded part of it. */
bool ph_hub_has_work(const struct ph_hub *, uint64_t now_ms);
void ph_hub_work(struct ph_hub *, uint64_t now_ms);

/* The time at which ph_hub_work must be called at the latest; PH_NEVER: it need not. */
uint64_t ph_hub_next_deadline(const struct ph_hub *);

/* The present status of the hub, for the host to publish. */
void ph_hub_snapshot(const struct ph_hub *, struct ph_status *);

/* Ends a batch of steps, after the host has published its snapshot: sends the updates for other
 * members that have accumulated, and completes ops. So a caller finds the result of its own
 * request. Gives no order to a child, because those of the batch have left already. */
void ph_hub_end_batch(struct ph_hub *);

/* ---- Shared by the files of the hub -------------------------------------------------------- */

/* The next value of the hub's clock (Lamport 1978), which numbers activations and intents. It never
 * lags behind the time, so that of two changes on both sides of a partition the later one has the
 * higher number. */
uint64_t ph_hub_clock(struct ph_hub *);

/* A child's or hook's time of `limit_ms` is up. If the node has stood still within it, sets the
 * timer again for that long after the stall, PH_STALLS_MAX times at most, and returns true. */
bool ph_hub_allows_for_stall(struct ph_hub *, struct ph_hub_timer *, uint64_t limit_ms,
                             uint8_t *stalls);

/* How much of some work one step does: `usual`, unless a test has set `slice_max`. With that a
 * few children are enough for faults to strike in the middle of a job, a scan or a snapshot. */
static inline unsigned ph_hub_slice(const struct ph_hub *hub, unsigned usual)
{
    return hub->slice_max && hub->slice_max < usual ? hub->slice_max : usual;
}

/* Completes an op as soon as the next status snapshot is published. NULL is allowed. */
void ph_hub_finish_op(struct ph_hub *, struct ph_op *, int code, const char *text);
/* The same for the op of an event, if it has one. */
void ph_hub_answer(struct ph_hub *, struct ph_event *, int code, const char *text);

#endif
