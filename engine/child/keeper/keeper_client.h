/*
 * The monitor's side of prochub-keeper: starts it, sends it programs and commands, receives its
 * reports, and cleans up if it dies. Only for the monitor's thread.
 *
 * A *spawned process* is a program that is to run: an instance of a process child, or a hook's
 * executable. Its states:
 *
 *   idle    not started, or ended
 *   queued  it has a slot and a mark, and waits for its turn
 *   sent    its packet is with the keeper; once it is `forked`, its process exists
 *   runs    the program was executed; `spawned` was called
 *
 * At most PH_KEEPER_IN_FLIGHT are in state `sent` and not forked, so that commands for running ones
 * never wait long behind them. The urgent ones have a queue of their own, and the two queues take
 * turns. Every spawned process that was queued ends with exactly one call of `ended`.
 */
#ifndef PH_ENGINE_CHILD_KEEPER_KEEPER_CLIENT_H
#define PH_ENGINE_CHILD_KEEPER_KEEPER_CLIENT_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "engine/base/loop.h"
#include "engine/child/keeper/keeper_wire.h"
#include "engine/child/keeper/program.h"
#include "engine/child/kind.h"

enum { PH_KEEPER_IN_FLIGHT = 32, PH_KEEPER_PATH_BYTES = 4096 };

enum ph_spawn_state { PH_SPAWN_IDLE, PH_SPAWN_QUEUED, PH_SPAWN_SENT, PH_SPAWN_RUNS };

struct ph_spawn {
    const struct ph_spawn_calls *calls;
    enum ph_spawn_state state;
    uint64_t mark;                 /* mark of its tree, while not idle */
    pid_t pid;                     /* pid of the program, while it runs */
    bool forked;                   /* while sent: the keeper has created its process */
    bool brief;                    /* ends soon: it may use descriptors that children may not */
    bool urgent;                   /* its time runs while it is queued */
    struct ph_spawn *next, **link; /* list of the queued ones */
};

struct ph_spawn_queue {
    struct ph_spawn *first, **last;
};

struct ph_spawn_calls {
    /* Its turn has come: fills the packet. If it returns a negative code and fills `failure`, the
     * spawned process ends. */
    int (*pack)(struct ph_spawn *, struct ph_packet *, struct ph_exit *failure);
    /* The program was executed, and `pid` is set. */
    void (*spawned)(struct ph_spawn *);
    /* The keeper could not start it: fills `failure`. */
    void (*explain)(struct ph_spawn *, enum ph_keeper_stage, int error, struct ph_exit *failure);
    /* `ended` follows. Mark and pid are still valid. */
    void (*before_end)(struct ph_spawn *);
    /* The whole process tree is gone. The spawned process is idle, and may be freed after the
     * present turn of the loop. */
    void (*ended)(struct ph_spawn *, const struct ph_exit *);
};

struct ph_keeper_client {
    struct ph_loop *loop;
    char path[PH_KEEPER_PATH_BYTES];    /* configured path; "": beside the program, or in PATH */
    char started[PH_KEEPER_PATH_BYTES]; /* the path of the last start */
    struct ph_source source;
    struct ph_alarm hello; /* deadline for the keeper's HELLO */
    bool greeted;
    bool closed; /* no program is started any more */
    pid_t pid;
    int pidfd;
    uint64_t salt;
    struct ph_spawn **slots;
    uint32_t *uses; /* number of uses of each slot */
    uint32_t *free_slots;
    size_t slot_count, free_count;
    struct ph_spawn_queue queues[2]; /* by `urgent` */
    bool urgent_was_last;
    size_t in_flight;
    bool sole_parent;        /* see struct ph_node_config */
    struct ph_packet packet; /* packet of `packed`, if that is not NULL */
    struct ph_spawn *packed;
    struct ph_keeper_command *commands; /* commands that wait for the socket */
    size_t command_first, command_count, command_capacity;
    bool blocked; /* the socket is full, until EPOLLOUT */
    /* Ends of the leases: wanted, and known to the keeper. */
    uint64_t leases[PH_KEEPER_LEASES], leases_told[PH_KEEPER_LEASES];
    bool leases_due; /* these may differ */
    /* Copies of the held descriptors; -1: none. */
    int holds[PH_HOLDS];
    bool holds_due[PH_HOLDS]; /* to be sent to the keeper */
    /* Totals for operators. Any thread may read them; relaxed. */
    atomic_ullong spawned, reaped, alive, starts, strays_killed;
    uint64_t keeper_reaped, keeper_strays; /* last totals of the present keeper */
};

void ph_keeper_client_init(struct ph_keeper_client *, struct ph_loop *, const char *path,
                           bool sole_parent);
/* Ends all spawned processes and the keeper. Waits for a few seconds at most. */
void ph_keeper_client_fini(struct ph_keeper_client *);

/* Starts an idle spawned process, by putting it into the queue. */
void ph_spawn_start(struct ph_keeper_client *, struct ph_spawn *);
/* Sends a signal to the main process, a signal that ends it to its group (or with `main` only to
 * itself), or SIGKILL to the whole tree. One that is still queued ends at once if it is stopped or
 * killed. */
void ph_spawn_signal(struct ph_keeper_client *, struct ph_spawn *, int signal_number);
void ph_spawn_stop(struct ph_keeper_client *, struct ph_spawn *, int signal_number, bool main);
void ph_spawn_kill(struct ph_keeper_client *, struct ph_spawn *);

/* Sets the end of a lease (UINT64_MAX: never), for this keeper and later ones. Only the latest
 * value is sent, before any program that is started afterwards. */
void ph_keeper_client_lease(struct ph_keeper_client *, uint32_t lease, uint64_t until_ms);

/* Has the keeper hold a descriptor in that place, also after a restart of the keeper; -1: none. The
 * client takes over `fd`. It is sent before any program that is started afterwards. */
void ph_keeper_client_hold(struct ph_keeper_client *, enum ph_keeper_place, int fd);

/* Sends what can be sent. Called once in each turn of the loop, after the commands. */
void ph_keeper_client_pump(struct ph_keeper_client *);

/* How to recognise the children of a dead keeper. */
struct ph_leftovers {
    bool all;              /* every child of this process comes from the keeper */
    uint64_t salt;         /* their marks contain this salt … */
    const pid_t *sessions; /* … or they belong to one of these sessions */
    size_t session_count;
};

/* leftovers.c: kills and reaps these processes, after the keeper was reaped. Returns how many were
 * killed. */
size_t ph_leftovers_kill(const struct ph_leftovers *);

/* keeper_start.c: starts the keeper with one end of a new socket pair. Returns 0 and the other end
 * in `*fd`, or a negative code and a text about what was tried. */
int ph_keeper_launch(struct ph_keeper_client *, int *fd, struct ph_exit *failure);
/* Waits for the end of a keeper that has died or was told to end. Kills it after `grace_ms`. */
void ph_keeper_reap(struct ph_keeper_client *, int grace_ms);

#endif
