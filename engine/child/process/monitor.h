/*
 * The monitor of a node's OS processes: one thread that talks to prochub-keeper, reads the output
 * of the processes and receives their sd_notify datagrams.
 *
 * The monitor starts prochub-keeper (posix_spawn) with the first process, and again if it has died.
 * All descriptors are O_CLOEXEC. The output of a process goes into a ring of limited size (and a
 * file), and a reader never blocks the process. Functions marked _any may be called from any
 * thread: orders are queued for the monitor and never block. Callbacks run on the monitor's thread
 * and must not block.
 *
 * The keeper gives each process its own session, kills whole process trees and reaps them. If the
 * node dies, the keeper kills all trees and exits. If the keeper dies, the monitor kills the
 * remaining processes and reports every instance as down.
 *
 * With the first process the program becomes a subreaper (PR_SET_CHILD_SUBREAPER), so that it gets
 * the orphans of a dead keeper, and raises its soft limit of descriptors to the hard one. The
 * monitor reaps only the keeper and such orphans. Destroy the processes before the monitor, or in
 * the `down` that ph_monitor_destroy causes.
 */
#ifndef PH_ENGINE_CHILD_PROCESS_MONITOR_H
#define PH_ENGINE_CHILD_PROCESS_MONITOR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "engine/base/text.h"
#include "engine/base/waiter.h"
#include "engine/child/keeper/keeper_wire.h"
#include "engine/child/kind.h"
#include "engine/prochub.h"
#include "engine/spec/spec.h"

struct ph_monitor;
struct ph_prepared;
struct ph_process; /* the record of a child's OS process, for all its instances */

/* `sole_parent`: see struct ph_node_config. `keeper_path` NULL: prochub-keeper beside the running
 * program, else from PATH. The keeper is not started yet. */
PH_MUST_CHECK int ph_monitor_create(const char *keeper_path, bool sole_parent, struct ph_monitor **,
                                    struct ph_error *);
/* Kills the remaining processes, ends the keeper and joins the thread. */
void ph_monitor_destroy(struct ph_monitor *);
/* In place of that, if other threads may still post to it: the same, but nothing is freed. */
void ph_monitor_stop(struct ph_monitor *);
/* Before either: the end waits for log files as long as they take output, until `until_ms` at most.
 * Then it fills `losses` as ph_logs_fini does; that is borrowed until the monitor has ended. */
void ph_monitor_await_logs_any(struct ph_monitor *, uint64_t until_ms, struct ph_text *losses);

/* Creates the record of a child. Its instances run under the lease of the child's host (0: none).
 * Their events are reported by ph_kind_up and its siblings, on the monitor's thread. */
struct ph_process *ph_process_create(struct ph_child *);
/* The record of a child, or NULL if it is of another kind. Only in an RCU read section. */
struct ph_process *ph_child_process_rcu(const struct ph_child *);
/* Closes its listening socket and stored descriptors, later. No instance may exist. */
void ph_process_retire_any(struct ph_process *);
/* Frees the record, later and on the monitor's thread. No instance may exist. */
void ph_process_destroy_any(struct ph_process *);

/* See enum ph_order_type. A start keeps a reference to the child's spec until `down`. PREPARE and
 * MERGE need socket=yes. Without an instance STOP, KILL and SIGNAL have no effect. */
void ph_process_order_any(struct ph_process *, struct ph_order *);

/* Queues a message for a process with socket=yes. Takes the box, or returns PH_ELIMIT. */
PH_MUST_CHECK int ph_process_deliver_any(struct ph_process *, struct ph_message_box *);
/* The number of queued messages, and of those that the present or last instance was given. */
uint32_t ph_process_queue_any(const struct ph_process *);
uint64_t ph_process_handled_any(const struct ph_process *);
/* Moves the queued messages to the end of `into`. For the owner, while there is no instance. */
void ph_process_forward(struct ph_process *, struct ph_queue *into);

/* Sets the end of a lease (ph_now_ms; UINT64_MAX, as at first: never). Then the keeper kills all
 * processes under this lease (below PH_KEEPER_LEASES) and starts no more, unless the lease was
 * renewed. Applies to every start that is posted later. */
void ph_monitor_lease_any(struct ph_monitor *, uint32_t lease, uint64_t until_ms);

/* Lets the keeper hold a copy of a descriptor until the last process has ended, even if the node
 * dies. So a port or lock that is in use shows that processes may still run. Each place holds one
 * descriptor; -1: none. */
void ph_monitor_hold_any(struct ph_monitor *, enum ph_keeper_place, int fd);

/* Reopens log files that were moved or removed now, instead of within seconds. */
void ph_monitor_look_at_logs_any(struct ph_monitor *);

/* The present state of a process. */
struct ph_process_info {
    int pid;         /* 0: none */
    bool ready;      /* the instance was reported as up */
    uint64_t cpu_ms; /* user and system time of the main process, from /proc */
    uint64_t rss_bytes;
    uint64_t log_seq;     /* lines read so far */
    uint64_t log_dropped; /* lines that were dropped from the ring */
    char status[256];     /* the last STATUS= text */
    char unwell[160];     /* how its `check=` fails; "" once one has succeeded */
};
void ph_process_inspect_any(const struct ph_process *, struct ph_process_info *);
/* Time from the start, or the activation, of the last instance that came up until it did.
 * `after_standby`: only the part of it that a standby instance cannot have done. */
uint64_t ph_process_start_ms_any(const struct ph_process *, bool after_standby);
/* Has it stored a descriptor under the name "state"? */
bool ph_process_stores_state_any(const struct ph_process *);
/* Only the process id (0: none). Costs one load. */
uint64_t ph_process_pid_any(const struct ph_process *);
/* Does the main process catch that signal, block it or wait for signals? Reads /proc. */
bool ph_process_handles_signal_any(const struct ph_process *, int signal_number);

/* Only `log_dropped`, without a look at /proc. */
uint64_t ph_process_log_dropped_any(struct ph_process *);

/* One line of output. */
struct ph_log_line {
    uint64_t seq; /* 1, 2, … over all instances */
    int64_t wall_ms;
    bool error;   /* from stderr (stderr=split only) */
    bool partial; /* cut: the rest follows as the next line */
    const char *text;
    size_t length;
};
/* Calls `fn` for the newest `limit` lines (0: all) with seq > `after`, oldest first, without
 * holding a lock. Returns the last seq, or `after` if there was no line. */
uint64_t ph_process_log_any(struct ph_process *, uint64_t after, size_t limit,
                            void (*fn)(void *arg, const struct ph_log_line *), void *arg);
/* Woken when lines arrive or an instance ends. */
struct ph_waitlist *ph_process_log_waiters(struct ph_process *);

/* Keeps the record with its log after the child was removed, for a reader that follows the log.
 * Hold it in the RCU read section in which the child was found. */
void ph_process_hold_rcu(struct ph_process *);
void ph_process_release_any(struct ph_process *);

struct ph_run_result {
    struct ph_exit exit;
    bool timed_out;
    uint64_t elapsed_ms;
    const char *output;
    size_t output_length;
};
struct ph_run_request {
    const char *path;
    /* NULL, or `path` is a shell command that runs with the user, directory and environment of this
     * child's program. Then the output includes stderr. */
    const struct ph_child *child;
    struct ph_spec *spec;
    const struct ph_prepared *prepared; /* with `child`: its variables and identity */
    bool passive;                       /* with `child`: its role */
    const char *input;                  /* `length` bytes on its standard input */
    size_t length;
    uint64_t timeout_ms;
    /* Called once, on the monitor's thread; the result is valid during the call. */
    void (*done)(void *arg, const struct ph_run_result *);
    void *arg;
};

/* Runs an executable once, for a hook. The result has the first 64 KiB of its standard output;
 * stderr is dropped. Its process tree is killed `timeout_ms` after its turn to start. The request
 * and what it points to are copied. */
void ph_monitor_run_any(struct ph_monitor *, const struct ph_run_request *);

struct ph_monitor_stats {
    uint64_t spawned, reaped, alive, keeper_starts, strays_killed, notify_invalid, log_bytes;
};
void ph_monitor_stats_any(const struct ph_monitor *, struct ph_monitor_stats *);

#endif
