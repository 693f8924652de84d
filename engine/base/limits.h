/*
 * Every limit of the engine in one place. A request that would exceed one is refused, with a
 * message that names the limit.
 */
#ifndef PH_ENGINE_BASE_LIMITS_H
#define PH_ENGINE_BASE_LIMITS_H

#include "engine/prochub.h"

/* 1 in the preset `large`, which builds only the simulator, for hubs beyond the limit. */
#ifndef PH_LARGE
#define PH_LARGE 0
#endif

enum {
    /* Names and texts, in bytes without the terminating NUL. */
    PH_ID_MAX = 255,               /* child id */
    PH_NAME_MAX = 64,              /* node, hub, lock, hook, module, custom event */
    PH_KEY_MAX = 64,               /* metadata and environment keys */
    PH_ENDPOINT_MAX = 128,         /* "tcp://ADDR:PORT" */
    PH_TAGS_MAX = 32,              /* number of tags of one child */
    PH_FOREIGN_KEYS_MAX = 256,     /* keys of one spec that only later versions know */
    PH_SPEC_BYTES_MAX = 64 * 1024, /* all texts of one spec together, with their NULs */
    PH_MESSAGE_BYTES_MAX = 1024 * 1024,
    PH_STATE_BYTES_MAX = 256 * 1024 * 1024,  /* saved state of one child */
    PH_FRAME_BYTES_MAX = PH_STATE_BYTES_MAX, /* frame for another hub; its attachment */
    /* Messages and events that another node has not read. Less than its link may queue. */
    PH_UNREAD_BYTES_MAX = 192 * 1024 * 1024,

    /* Counts. */
    PH_HUBS_MAX = 64,             /* hubs of one node */
    PH_CHILDREN_MAX = 4000000,    /* children of one hub */
    PH_IDS_MAX = PH_CHILDREN_MAX, /* ids of one request */
    PH_MAILBOX_MAX = 100000,      /* unread messages of one child */
    PH_LOCKS_MAX = 256,           /* locks of one gate at the same time */
    PH_GATE_HELD_MAX = 65536,     /* events that one gate holds */
    PH_HOOKS_MAX = 256,           /* hook handlers of one hub */
    PH_HOOK_BACKLOG_MAX = 1024,   /* calls that wait for one hook executable */
    PH_FAILURES_MAX = 1000,       /* failures of single children that one result lists */
    PH_QUEUE_MAX = 1000000,       /* requests that wait in one hub's queue */
    PH_MODULE_TIMERS_MAX = 16,    /* timers of one module child */
    PH_RESTARTS_MAX = 1000,       /* largest max_restarts */
    PH_FDSTORE_MAX = 128,         /* descriptors stored for one OS process */

    PH_CONFLICTS_MAX = 1000, /* states that one hub's conflict store keeps */

    /* Requests that one hub keeps under a name, and their results together. */
    PH_RESULTS_MAX = 1000,
    PH_RESULT_BYTES_MAX = 64 * 1024 * 1024,

    /* What a hub keeps for those who watch it. */
    PH_ACTIVITY_PERIODS = 3600, /* seconds with events, and as many minutes */
    PH_LEFT_LOGS = 256,         /* logs of OS processes that have moved away */
    PH_USAGE_TREE_MAX = 32768,  /* processes that are measured for one child */
    PH_USAGE_PAUSE = 250,       /* pause after a sample, as a multiple of its processor time */

    /* Slices: the most that is done before others get their turn. */
    PH_HUB_BATCH = 512,       /* events of one run of a hub's actor */
    PH_PEERS_ORDERS = 512,    /* orders that the frames of a run give, before reports pass */
    PH_JOB_SLICE = 32,        /* records of a plain frame, and of one step of rare work */
    PH_RECONCILE_SLICE = 128, /* entries that the cluster half acts on in one step */
    PH_JOB_STEP = 64,         /* children that one step of a job handles */
    PH_JOB_WINDOW = 4096,     /* children of one job that are in progress at a time */
    PH_JOB_MOVES = 16384,     /* the same for a job that moves them, which takes round trips */
    PH_ACTOR_BATCH = 64,      /* messages of one run of a child's actor */

    /* A batch of orders to module children, and of their reports. */
    PH_ORDER_BATCH = 128,
    PH_ORDER_BATCH_BYTES = 256 * 1024, /* it ends with the saved state that reaches this sum */

    /* Times, in milliseconds. */
    PH_HANDLER_SLOW_MS = 10,   /* after this time another thread takes over the worker's queue */
    PH_HOOK_TIMEOUT_MS = 5000, /* of a call of a hook, unless its handler has another */
    PH_HOOKS_END_MS = 5000,    /* the longest that a hub waits at its end for calls of its hooks */
    PH_HEARTBEAT_MS = 500,     /* default of a node's `heartbeat` */
    PH_DEAD_AFTER_MS = 3000,   /* default of `dead-after` */
    PH_LEASE_MS = 2500,        /* default of `lease` */
    PH_STALL_MS = 250,         /* a timer that is so late shows that the node has stood still */
    PH_STALLS_MAX = 4,         /* so often a time limit begins again after that */
    PH_HEARTBEAT_MIN_MS = 10,  /* the shortest that the timers can keep */
    PH_DEAD_AFTER_MAX_MS = 3600 * 1000,

    PH_MEMBERS_MAX = PH_LARGE ? 1024 : 256, /* nodes of a hub, present and former ones */
    PH_TITLES_MAX = 1024, /* hubs of one name that were founded separately, with children */

    /* Sizes. */
    PH_HISTORY_CHUNK_BYTES = 64 * 1024,
    PH_HISTORY_CHUNKS = 64, /* 4 MiB of event records for each hub */

    PH_BACKLOG_FLOOD = 16 * 1024 * 1024, /* so many queued bytes hold back moves that can wait */
    /* The room of a link that only a lasting flood of messages fills. It is for rows, streamed
     * states and the moves of a hub that ends. */
    PH_ROOM_FLOODED = 960 * 1024,
    PH_ROOM_ENDING = 832 * 1024,
    /* The room of a link that is only behind in time. What can wait asks for more. Rows and merges
     * ask for less, and so does work that would starve behind a flood of messages. */
    PH_ROOM_BEHIND = 768 * 1024,
    PH_ROOM_STARVING = 640 * 1024,
    PH_ROOM_URGENT = 512 * 1024,

    PH_CONFLICT_BYTES_MAX = 256 * 1024 * 1024, /* all states in one hub's conflict store together */

    /* Event priorities. Operators choose from 0 to PH_PRIORITY_USER_MAX. Events of the system
     * itself have PH_PRIORITY_SYSTEM, so that no lock can hold them back. */
    PH_PRIORITY_LOCKED = 10,
    PH_PRIORITY_USER_MAX = 100,
    PH_PRIORITY_SYSTEM = 255,
};

_Static_assert(PH_JOB_STEP <= PH_JOB_WINDOW, "a slice must fit the window");
_Static_assert(PH_STATE_BYTES_MAX <= PH_CONFLICT_BYTES_MAX, "each state can be kept");
_Static_assert(PH_PRIORITY_LOCKED <= PH_PRIORITY_USER_MAX, "a lock is a user priority");
_Static_assert(PH_PRIORITY_USER_MAX < PH_PRIORITY_SYSTEM, "system events pass every lock");

#endif
