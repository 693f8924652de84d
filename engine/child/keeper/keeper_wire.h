/*
 * The protocol between the monitor (the node's side) and prochub-keeper, over a SOCK_SEQPACKET
 * pair.
 *
 * Both are built from the same source and start together, so packets are plain structs. HELLO
 * contains PH_KEEPER_VERSION, and the monitor refuses a different one. Both sides check every
 * packet and its size.
 *
 * A process tree is identified by its slot and its *mark*. A report or command with an old mark
 * concerns an earlier tree in the same slot, and is ignored. The mark is a 64-bit number that all
 * processes of a tree have: 23 bits of the monitor's salt, 20 bits that count the uses of the slot,
 * and 20 bits of slot. It is stored as the soft RLIMIT_LOCKS, which Linux has not enforced since
 * 2.4.25. Processes inherit it over fork, exec, setsid and a cleared environment, and prlimit can
 * read it. It is also in the environment, as PROCHUB_TOKEN.
 *
 * A *lease* has a number and an end, on CLOCK_MONOTONIC, which both sides can read. When it ends
 * the keeper kills the trees that were started under it, whatever the monitor does, and starts no
 * more until the lease is renewed. At first no lease ends, and lease 0 never does.
 *
 * The keeper *holds* some descriptors of the node, one in each place, without using them. They are
 * closed when the keeper ends, which is after the last process. So a port or lock of the node
 * remains in use until then, even if the node has died.
 */
#ifndef PH_ENGINE_CHILD_KEEPER_KEEPER_WIRE_H
#define PH_ENGINE_CHILD_KEEPER_KEEPER_WIRE_H

#include <stdint.h>

enum {
    PH_KEEPER_VERSION = 7,
    PH_KEEPER_FD = 3, /* the keeper's end of the pair */
    PH_KEEPER_PACKET_MAX = 128 * 1024,
    PH_KEEPER_STANDARD_FDS = 3,
    PH_KEEPER_EXTRA_FDS = 130, /* the kernel takes 253 with one packet */
    PH_KEEPER_FDS_MAX = PH_KEEPER_STANDARD_FDS + 1 + PH_KEEPER_EXTRA_FDS,
    PH_KEEPER_GROUPS_MAX = 256,
    PH_KEEPER_SLOT_BITS = 20,
    PH_KEEPER_USE_BITS = 20,
    PH_KEEPER_SLOTS_MAX = 1 << PH_KEEPER_SLOT_BITS,
    PH_KEEPER_LEASES = 128,
    PH_KEEPER_LIMITS = 16, /* resources of setrlimit(2) */
    PH_KEEPER_OWN_NICE = 1000,
};

/* The descriptors that are held for the node. */
enum ph_keeper_place {
    PH_HOLD_PORT,    /* listening socket of the node's links */
    PH_HOLD_CONTROL, /* lock of the control socket */
    PH_HOLD_STATE,   /* lock of the state directory */
    PH_HOLDS,
};

#define PH_KEEPER_SALT_SHIFT (PH_KEEPER_SLOT_BITS + PH_KEEPER_USE_BITS)
#define PH_KEEPER_TOKEN "PROCHUB_TOKEN"
/* The value of WATCHDOG_PID and LISTEN_PID in a packet. The new process replaces it by its own
 * pid. */
#define PH_KEEPER_NO_PID "0000000000"

static inline uint32_t ph_keeper_mark_slot(uint64_t mark)
{
    return (uint32_t)(mark & (PH_KEEPER_SLOTS_MAX - 1));
}

static inline uint64_t ph_keeper_mark_salt(uint64_t mark)
{
    return mark >> PH_KEEPER_SALT_SHIFT;
}

/* Monitor to keeper. */
enum ph_keeper_command_type {
    PH_KEEPER_SPAWN = 1, /* struct ph_keeper_spawn, texts, descriptors */
    PH_KEEPER_SIGNAL,    /* struct ph_keeper_command: signal to the main process */
    PH_KEEPER_STOP,      /* … signal to the group of the main process, and SIGCONT after it */
    PH_KEEPER_STOP_MAIN, /* … the same, to the main process alone */
    PH_KEEPER_KILL,      /* … SIGKILL to the whole tree */
    PH_KEEPER_LEASE,     /* `lease` ends at `until_ms`; UINT64_MAX: never */
    PH_KEEPER_HOLD,      /* hold the attached descriptor in `place`; without one: hold none there */
};

struct ph_keeper_command {
    uint32_t type;
    union {
        int32_t signal_number;
        uint32_t lease;
        uint32_t place;
    };
    union {
        uint64_t mark;
        uint64_t until_ms;
    };
};

/* Which descriptors are attached, in this order. The others are /dev/null. `extra` more may follow,
 * and become 3, 4, … of the program. */
enum {
    PH_KEEPER_STDIN = 1,
    PH_KEEPER_STDOUT = 2,
    PH_KEEPER_STDERR = 4,
    PH_KEEPER_GROUP = 32, /* not for the program: the cgroup.procs of its cgroup, which it joins */
    PH_KEEPER_USER = 8,   /* not a descriptor: set uid, gid and groups */
    PH_KEEPER_IGNORE_PIPE = 16, /* start with SIGPIPE ignored */
    PH_KEEPER_FLAGS = 63,
};

#define PH_KEEPER_OWN_MASK UINT32_MAX

/* What bounds a program besides its user. */
struct ph_keeper_bounds {
    uint32_t mask;   /* its umask; PH_KEEPER_OWN_MASK: the node's */
    int32_t nice;    /* PH_KEEPER_OWN_NICE: the node's */
    uint64_t nofile; /* soft limit of descriptors, where it has none below */
    uint32_t limits; /* a bit per resource that is set; the others are the node's */
    struct {
        uint64_t soft, hard; /* UINT64_MAX: none */
    } limit[PH_KEEPER_LIMITS];
};

/* Followed by `groups` numbers (uint32_t), then NUL-terminated texts: the path of the program, its
 * directory ("": do not change it), argc arguments and envc variables. */
struct ph_keeper_spawn {
    struct ph_keeper_command command;
    uint32_t flags;
    uint32_t uid, gid;
    uint32_t groups;
    uint32_t argc, envc;
    uint32_t bytes; /* size of the texts */
    uint32_t lease;
    uint32_t extra;
    struct ph_keeper_bounds bounds;
};

/* Keeper to monitor. */
enum ph_keeper_report_type {
    PH_KEEPER_HELLO = 1, /* value: PH_KEEPER_VERSION */
    /* Its process exists. Whether it becomes the program shows in the next report, which may never
     * come: a directory or a program may lie on a mount that does not answer. */
    PH_KEEPER_FORKED,
    PH_KEEPER_SPAWNED,      /* pid */
    PH_KEEPER_SPAWN_FAILED, /* stage, value: errno. The last report about this mark. */
    /* How, value: the whole tree is gone. The last report about this mark. */
    PH_KEEPER_ENDED,
};

/* The step in which a start failed. */
enum ph_keeper_stage {
    PH_STAGE_NONE,
    PH_STAGE_PACKET, /* the packet was not valid */
    PH_STAGE_LEASE,  /* the lease has ended */
    PH_STAGE_CLONE,
    PH_STAGE_SESSION,
    PH_STAGE_GROUP,
    PH_STAGE_OUTPUT,
    PH_STAGE_BOUNDS,
    PH_STAGE_USER,
    PH_STAGE_DIRECTORY,
    PH_STAGE_EXEC,
    PH_STAGES,
};

enum ph_keeper_how { PH_ENDED_CODE, PH_ENDED_SIGNAL, PH_ENDED_CORE };

struct ph_keeper_report {
    uint32_t type;
    int32_t pid;
    uint64_t mark;
    union {
        uint32_t stage;
        uint32_t unasked; /* of an end; 1: the main process has ended before any stop or kill */
    };
    uint32_t how;
    int32_t value;
    uint32_t leftovers;  /* processes that outlived the main one and were killed */
    uint32_t survivors;  /* … and that could not be killed */
    uint32_t lease_over; /* 1: killed because the lease had ended */
    uint64_t reaped;     /* totals since the start of this keeper */
    uint64_t strays_killed;
};

#endif
