/*
 * A host runs one hub on the workers of its node. It owns the hub's queue, actor, alarm, statistics
 * and published status snapshot, and implements the hub's ports.
 *
 *   ph_host_post (any thread)  ─▶  queue  ─▶  the host's actor: ph_hub_submit (gate)  ─▶
 *   ph_hub_step  ─▶  ports
 *
 * After each batch of events the actor publishes one snapshot, then completes the ops that are
 * done, then wakes the threads that wait for a change. In this order, a caller whose request has
 * completed finds its result in the snapshot.
 *
 * Hosts are reference counted. The public handle `struct ph_hub *` is &host->hub.
 */
#ifndef PH_ENGINE_NODE_HOST_H
#define PH_ENGINE_NODE_HOST_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "engine/base/base.h"
#include "engine/base/queue.h"
#include "engine/base/sched.h"
#include "engine/base/timer.h"
#include "engine/base/waiter.h"
#include "engine/child/module_batch.h"
#include "engine/hub/hub.h"
#include "engine/node/activity.h"
#include "engine/node/host_link.h"
#include "engine/node/left_logs.h"
#include "engine/node/results.h"
#include "engine/node/stats.h"
#include "engine/node/usage.h"

enum { PH_BEHIND_MS = 20 };

struct ph_looks;
struct ph_node;
struct ph_snapshot;

struct ph_host {
    struct ph_hub hub; /* first; only for the actor */
    /* Only for the actor: events that it has taken from `queue` all at once, so that it need not
     * share a cache line with the senders for each; the oldest of them; how many requests it has
     * removed without telling `queued`. */
    struct ph_queue taken;
    struct ph_event *oldest;
    unsigned removed;
    struct ph_queue put_off;         /* events from other nodes that reports may pass */
    struct ph_event *behind_put_off; /* the next event, if it may not pass them; or NULL */
    unsigned peers_orders;           /* to module children, by the frames of this run */
    uint64_t backlog_ms;             /* since when each run has left events; 0: the last did not */
    _Alignas(PH_CACHE_LINE) struct ph_actor actor; /* senders write this line */
    struct ph_queue queue;
    atomic_uint queued; /* number of requests that wait */
    _Alignas(PH_CACHE_LINE) struct ph_node *node;
    atomic_bool behind;         /* see ph_host_queue_frame; relaxed, since either order is right */
    struct ph_queue heartbeats; /* those that have come while it was */
    atomic_uint refs;
    struct ph_timers_alarm alarm; /* wakes the actor at the hub's next deadline */
    uint64_t alarm_ms;            /* time to which the alarm is set; only for the actor */
    struct ph_waitlist changes;   /* threads that wait for a new snapshot */
    _Atomic(struct ph_snapshot *) snapshot;
    struct ph_snapshot *retired; /* old snapshots, to be freed after one grace period */
    unsigned retired_count;
    uint64_t version;
    struct ph_stats *stats;
    struct ph_activity *activity;
    struct ph_usage *usage;
    struct ph_left_logs left_logs;
    struct ph_results *results;
    uint64_t generation, began_ms; /* of the hub */
    /* That of the hub. Without links and journal it has none, until the node links it. */
    struct ph_directory *directory;
    struct ph_journal_writer *journal; /* NULL: the node keeps nothing on disk */
    atomic_bool reading;               /* the hub has not handled all records of its journal yet */
    struct ph_looks *looks;            /* checks in progress (child/look.h); NULL: there was none */
    atomic_bool gone;     /* the hub has ended and left the node's list; any thread may read */
    bool wake_due;        /* frames wait for ph_node_end_packet; under the node's lock */
    struct ph_host *next; /* next host in the node's list */
    /* Set by the node. Called when the hub has ended, and before the host is freed. */
    void (*ended)(struct ph_host *);
    void (*freed)(struct ph_host *);
    struct ph_held_frames held;
    struct ph_open_batch batch;
};

static inline struct ph_host *ph_host_of(const struct ph_hub *hub)
{
    return (struct ph_host *)(uintptr_t)hub;
}

void ph_host_create(struct ph_node *, const char *name, const struct ph_hub_options *options,
                    uint64_t seed, struct ph_host **host);
/* The node can be reached by others from now on, at its endpoint `listen`: tells the hub, which
 * gets its cluster half if it has none (cluster/adopt.h). Under the node's lock `creating`. */
void ph_host_link(struct ph_host *);
/* Reads the hub's journal, if the node keeps one, and posts its records. Must come before all other
 * events. The error says why the journal cannot be read. */
PH_MUST_CHECK int ph_host_read_journal(struct ph_host *, struct ph_error *error);
/* Tells the hub that these were all records. Only then does it start their children. */
void ph_host_end_journal(struct ph_host *);
/* Waits until the hub has handled all records of its journal, and the snapshot shows the result.
 * Returns 0 or PH_ECANCELED. */
PH_MUST_CHECK int ph_host_await_journal(struct ph_host *, struct ph_waiter *);
void ph_host_get(struct ph_host *);
void ph_host_put(struct ph_host *);

/* Only for the host's actor: removes the oldest event from the queue; NULL: this run has no more.
 * Once `peers_orders` has reached PH_PEERS_ORDERS, events from other nodes are left for the next
 * run, and the reports of children pass them. Otherwise a backlog of frames would start thousands
 * of children before the report of the first one is read, and the sender would wait for them all.
 * All other events keep their order. */
struct ph_event *ph_host_next_event(struct ph_host *);
/* The same, but the event stays in the queue. */
struct ph_event *ph_host_peek_event(struct ph_host *);
bool ph_host_has_events(struct ph_host *); /* also those that were put off */
/* Removes a heartbeat that passes the queue; NULL: there is none. */
struct ph_event *ph_host_next_heartbeat(struct ph_host *);
/* At the end of a run: notes whether the hub is behind. Returns true if events are left. */
bool ph_host_end_run(struct ph_host *, uint64_t now_ms);
/* Gives the places of the removed requests to new ones. */
void ph_host_free_places(struct ph_host *);

/* Any thread: queues an event, which is moved. PH_ELIMIT if PH_QUEUE_MAX requests wait: the event
 * is then destroyed, and its op fails with the same code. Events of the system are always
 * accepted. */
PH_MUST_CHECK int ph_host_post(struct ph_host *, struct ph_event *);

/* The same for a SEND event. If it is refused, the caller keeps the message. */
PH_MUST_CHECK int ph_host_post_sparing(struct ph_host *, struct ph_event *);

/* The same for events that are always accepted. */
void ph_host_post_system(struct ph_host *, struct ph_event *);

/* Queues a frame; the caller has to wake the actor. If the queue has not been empty for
 * PH_BEHIND_MS, a heartbeat passes all of it, as it may pass a stream on its link: a busy node must
 * not lose its lease. Not earlier, since one that overtakes the hello of its session is ignored. */
void ph_host_queue_frame(struct ph_host *, struct ph_event *);

/* How children begin again with the specs that they had. */
struct ph_return {
    enum ph_event_type verb; /* PH_EVENT_START: ph_start_again; _RESTART: ph_restart_in_turn */
    struct ph_start_options options; /* of a start */
    uint32_t at_a_time;              /* of a restart */
    /* Moved, or NULL: for each id NULL, or the spec that it gets if this node knows none. */
    struct ph_specs *recalled;
    /* Moved: the ids that are started if they do not run at their turn; NULL: all. The others ran
     * when they were selected, and stay as they are if they were stopped since (job_yield.h). */
    struct ph_id_set *may_return;
};
PH_MUST_CHECK int ph_hub_bring_back(struct ph_hub *, struct ph_ids *, const struct ph_return *,
                                    struct ph_op **op);

/* Can this node run the spec, as ph_start asks? If the hub has other nodes, one of them may have
 * what this one lacks. The hub then finds out. */
PH_MUST_CHECK int ph_hub_check_kind(struct ph_hub *, const struct ph_spec *, struct ph_error *);

/* ph_stop and ph_unpin for children that the caller has looked up. Only those in `missing`, which
 * is moved, fail if they do not exist at their turn. The others have ended since, so nothing is
 * left to do. */
PH_MUST_CHECK int ph_hub_stop_selected(struct ph_hub *, struct ph_ids *, struct ph_id_set *missing,
                                       struct ph_op **op);
PH_MUST_CHECK int ph_hub_unpin_selected(struct ph_hub *, struct ph_ids *, struct ph_id_set *missing,
                                        struct ph_op **op);

/* ph_unlock for one who had the lock at `taken_ms`: a later one with its name stays. */
PH_MUST_CHECK int ph_hub_unlock_own(struct ph_hub *, const char *name, uint64_t taken_ms,
                                    struct ph_op **op);

/* Calls `fn` in a step of the hub. The op's reply is what `fn` has written. */
PH_MUST_CHECK int ph_hub_inspect(struct ph_hub *, ph_inspect_fn fn, struct ph_op **op);

/* Lists the events that the gate holds, from that `arrival` on. The op's reply is a struct
 * ph_held_page (engine/hub/locks.h). */
PH_MUST_CHECK int ph_hub_list_held(struct ph_hub *, uint64_t arrival, struct ph_op **op);

/* Tells what a line of a configuration would change, and changes nothing. The op's reply is that of
 * ph_hub_on_judge. Ids are moved, at most PH_JOB_SLICE, because they are looked at in one step. */
PH_MUST_CHECK int ph_hub_judge(struct ph_hub *, struct ph_ids *, struct ph_spec *line,
                               const struct ph_start_options *, struct ph_op **op);

/* Before the end of the journal: the lines of these children have changed since it was written, so
 * they wait (engine/cluster/outdated.h). Ids are moved. They are noted in one step, so many take
 * several calls of PH_HUB_BATCH. */
void ph_hub_outdate(struct ph_hub *, struct ph_ids *);
/* These need not wait any more. Without ids: all lines have been posted. Ids are moved. */
void ph_hub_release_outdated(struct ph_hub *, struct ph_ids *);

/* Records an event of the program around the node, such as `config_refused`. */
void ph_hub_note(struct ph_hub *, const char *type, const char *text);

#endif
