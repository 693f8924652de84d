/*
 * prochub-keeper: a small program with one thread that starts, signals and reaps the OS processes
 * of a node.
 *
 * It is a subreaper: a process whose parent has ended becomes its child. So nothing can leave a
 * process tree unnoticed, not even a daemon with a double fork.
 *
 * A *process tree* (struct ph_tree) has a slot and a main process. To the tree belongs every
 * process that has its mark (keeper_wire.h), is in its session or descends from it. A *stray* is a
 * process of a tree that has become a direct child of the keeper. The life of a tree:
 *
 *   running   the main process exists
 *   spared    the main process has ended after a stop of its group. The *hearers*, those of the
 *             tree that did not ignore the signal then, may still save their data, as the daemon of
 *             a shell script does. Those of other groups get the signal when none of that group is
 *             left, from the top down. It lasts until all hearers have ended, or the node or the
 *             lease has the tree killed
 *   ending    the main process has ended, and the strays are killed until none is left
 *   reported  the end is told to the node, and the slot is free
 *
 * A pid is only signalled while its process is an unreaped child of the keeper, or right after
 * /proc has shown it to be of the tree (for a process group: one of its members). So no signal
 * reaches another process that got the same pid.
 *
 * Trees under a lease (keeper_wire.h) are killed when the lease ends, even if the node is stopped
 * or hangs, because other nodes may then start the same children. A keeper that is stopped itself
 * goes on by then, or after a second if that is earlier.
 *
 * A new process changes its directory and executes its program while the keeper goes on. Both may
 * wait for a mount that does not answer, and then only that process hangs. It holds the end of a
 * pipe, which closes when the program is executed, and otherwise says why it is not.
 *
 * Packets, slots, and the time for killing a tree are limited.
 */
#ifndef PH_ENGINE_CHILD_KEEPER_KEEPER_H
#define PH_ENGINE_CHILD_KEEPER_KEEPER_H

#include <poll.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>
#include <time.h>

#include "engine/base/proctree.h"
#include "engine/child/keeper/keeper_wire.h"

enum {
    PH_KEEPER_PID_BUCKETS = 4096,
    PH_KEEPER_ALARMS = 2,
};

struct ph_tree;

/* A direct child of the keeper: the main process of a tree, a stray of one, or (`tree` is NULL) a
 * process that belongs to no known tree. */
struct ph_known {
    pid_t pid;
    bool main;
    bool killed;
    struct ph_tree *tree;
    struct ph_known *next_in_bucket;
    struct ph_known *next, **link; /* list of the tree's strays */
};

/* What a process says that could not become its program. */
struct ph_launch_failure {
    int32_t stage; /* enum ph_keeper_stage; 0: it did */
    int32_t error;
};

struct ph_hearer {
    pid_t pid;        /* 0: it has ended */
    bool first;       /* was in the main group when that got the signal; it may have left since */
    uint64_t born_ms; /* tells it from a later process with that pid */
};

struct ph_tree {
    uint64_t mark;
    uint32_t lease;
    pid_t pid; /* pid of the main process, and of its session, which may exist longer */
    bool ending;
    bool asked;  /* its main process was alive at a stop or kill */
    bool spared; /* its group got the stop signal, and it is not to be killed yet */
    int stop_signal;
    uint64_t stopped_ms;       /* after the boot */
    struct ph_hearer *hearers; /* parents before their children */
    size_t hearer_count;
    struct ph_pids told;     /* other groups that got it */
    struct ph_pids sessions; /* of its processes without a mark, as of its stop */
    bool lease_over;         /* the tree is being killed because its lease has ended */
    int launch_fd; /* the pipe of the new process until its program is executed; else -1 */
    struct ph_launch_failure failure;
    uint64_t ended_ms;
    struct ph_keeper_report end;
    struct ph_known *strays;
    struct ph_tree *next, **link; /* list of the ending trees */
};

struct ph_lease {
    uint64_t until_ms;
    bool enforced; /* the lease has ended, and its trees were killed */
};

struct ph_keeper {
    int socket, signals;
    pid_t self, node;
    uint64_t salt;
    struct ph_tree **slots;
    size_t slot_count;
    struct ph_known *buckets[PH_KEEPER_PID_BUCKETS];
    struct ph_tree *ending;
    bool sweep_due, collect_due;
    uint64_t swept_ms; /* when the last sweep ended */
    struct ph_lease leases[PH_KEEPER_LEASES];
    timer_t alarms[PH_KEEPER_ALARMS];
    size_t alarm_count;      /* fewer if the user may have no more timers (RLIMIT_SIGPENDING) */
    int held[PH_HOLDS];      /* descriptors of the node (keeper_wire.h); -1: none */
    struct ph_pids children; /* as of the last search for strays */
    uint64_t discovered_ms;  /* when that ended */
    uint64_t reaped, strays_killed;
    struct ph_keeper_report *reports; /* reports that wait for the socket, from report_first on */
    size_t report_first, report_count, report_capacity;
    char *packet; /* PH_KEEPER_PACKET_MAX + 1 */
    struct ph_tree **launching;
    size_t launching_count, launching_capacity;
    struct pollfd *polled; /* scratch, for those and 2 more */
};

/* keeper_report.c: queues a report for the node, and sends what the socket accepts. The second
 * function returns false if the node is gone. */
void ph_keeper_report(struct ph_keeper *, const struct ph_keeper_report *);
bool ph_keeper_flush(struct ph_keeper *);
uint64_t ph_keeper_now_ms(void);

/* keeper_spawn.c: carries out a SPAWN packet, reports the result, and closes the descriptors. */
void ph_keeper_spawn(struct ph_keeper *, char *packet, size_t length, const int *fds, size_t count);

/* keeper_launch.c: from now on it is being launched; takes the reading end over. */
void ph_launch_begin(struct ph_keeper *, struct ph_tree *, int fd);
/* Has it executed its program (which is reported), or failed to? Changes nothing when neither. */
void ph_launch_look(struct ph_keeper *, struct ph_tree *);
/* The same for those whose pipe `polled` says something of. */
void ph_launches_look(struct ph_keeper *, const struct pollfd *polled, size_t count);

/* keeper_tree.c */
struct ph_tree *ph_tree_find(const struct ph_keeper *, uint64_t mark);
struct ph_tree *ph_tree_add(struct ph_keeper *, uint64_t mark, pid_t pid);
/* Sends the stop signal to the main process, or to its group. */
void ph_tree_stop(struct ph_keeper *, struct ph_tree *, bool main, int signal_number);
void ph_tree_kill(struct ph_keeper *, struct ph_tree *);
/* The first function reaps processes that have ended. The second one kills and reaps what is left
 * of their trees, and reports the trees that are gone. */
void ph_keeper_collect(struct ph_keeper *);
void ph_keeper_sweep(struct ph_keeper *);
/* Kills all descendants. Returns when there is none, or after a few seconds. */
void ph_keeper_kill_all(struct ph_keeper *);

/* keeper_lease.c */
void ph_keeper_leases_init(struct ph_keeper *);
void ph_keeper_lease_set(struct ph_keeper *, uint32_t lease, uint64_t until_ms);
bool ph_keeper_lease_is_over(const struct ph_keeper *, uint32_t lease);
/* Kills the trees whose leases have ended. */
void ph_keeper_leases_enforce(struct ph_keeper *);
/* Timeout for poll: the time until the next lease ends; -1: none does. */
int ph_keeper_leases_wait_ms(const struct ph_keeper *);

/* keeper_alarm.c: if the keeper is stopped, it goes on after that time (-1: none), or after a
 * second if that is earlier. The alarm interrupts poll. */
void ph_keeper_alarm_init(struct ph_keeper *);
void ph_keeper_alarm_set(const struct ph_keeper *, int within_ms);

#endif
