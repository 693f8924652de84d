/*
 * The node: the object that owns everything else, namely the scheduler, timers, monitor, modules
 * and hubs. A process may have several nodes.
 *
 * Name, scheduler, timers and monitor do not change after ph_node_create. The list of hubs and the
 * numbers of their leases are protected by `lock`, which is held only briefly. A thread that takes
 * it may hold `creating` or the `serving` of the links, but no other lock.
 */
#ifndef PH_ENGINE_NODE_NODE_H
#define PH_ENGINE_NODE_NODE_H

#include <pthread.h>
#include <stdatomic.h>

#include "engine/base/sched.h"
#include "engine/base/timer.h"
#include "engine/child/keeper/keeper_wire.h"
#include "engine/child/modules.h"
#include "engine/child/process/monitor.h"
#include "engine/node/host.h"
#include "engine/node/link_port.h"
#include "engine/node/state_dir.h"
#include "engine/spec/rules.h"

/* What a layer above has added to a node, and what ends with it. */
struct ph_node_frontend {
    void (*close)(struct ph_node_frontend *);   /* ends clients, which hold hubs; may be repeated */
    void (*destroy)(struct ph_node_frontend *); /* after the last hub has said goodbye */
};

struct ph_node {
    char name[PH_NAME_MAX + 1];
    uint64_t started_ms;
    _Atomic uint64_t joins_until_ms; /* of the wait after a `join`, for new hubs; relaxed */
    _Atomic uint64_t refused_ms;     /* when it was first refused for its name, or 0; relaxed */
    struct ph_sched *sched;
    struct ph_timers *timers;
    struct ph_monitor *monitor;
    struct ph_modules *modules;
    struct ph_state_dir *state; /* state directory; NULL: the node keeps nothing on disk */
    struct ph_restart_queue restart_queue; /* all hubs share the restart rate */
    /* Processor time of the hubs' thread after its last run; 0: unknown. Only for that thread. */
    uint64_t lane_cpu_ns;
    /* No port: no links. This and the next two change under `creating`. A hub reads the binding
     * only after it was told of it, at its creation or by PH_EVENT_LINKED. */
    struct ph_links_port_binding links;
    /* Endpoint at which others reach the node; "": it has no links. */
    char listen[PH_ENDPOINT_MAX + 1];
    uint64_t incarnation;            /* rises with each start of the node */
    _Atomic uint64_t generation_ms;  /* the highest time in the generation of one of its hubs */
    struct ph_traits traits;         /* constant */
    struct ph_strategies strategies; /* constant */
    uint64_t heartbeat_ms, dead_after_ms, lease_ms; /* constant, never 0 */
    struct ph_node_peer *peers; /* present peers, for hubs that are created later; under `lock` */
    void (*trace)(void *arg, const struct ph_hub *, const struct ph_record *);
    void *trace_arg;
    struct ph_node_frontend *frontend; /* set once, under `lock`; NULL: there is none */
    /* Held while a hub is created, so that its journal is read before other threads find the
     * hub. */
    pthread_mutex_t creating;
    pthread_mutex_t lock;
    pthread_cond_t released;         /* signalled when a host was freed; on CLOCK_MONOTONIC */
    struct ph_host *hubs;            /* in the order of their creation, but … */
    char first_hub[PH_NAME_MAX + 1]; /* … the first one keeps its place if it is made again */
    struct ph_prng prng;             /* makes the seeds of the hubs */
    unsigned hub_count;              /* number of hubs in the list */
    unsigned host_count;             /* number of hosts that are not freed yet */
    unsigned stops;                  /* calls of ph_node_stop under way; no hub is created then */
    bool lease_numbers[PH_KEEPER_LEASES]; /* lease numbers that are in use */
    atomic_uint reading;                  /* number of hubs that still read their journal */
    /* Number of conditions that sessions wait for. They test less often if there are many.
     * Relaxed. */
    atomic_uint waits;
    _Atomic uint64_t waits_booked_ns; /* the clock by which they share the processor */
    atomic_bool had_unwaited;         /* a session has made a request with `wait=no` */
};

/* The arguments of ph_hub_create, and what comes before the hub starts a child or meets a node. */
struct ph_new_hub {
    const char *name;
    const char *const *options;
    size_t option_count;
    /* Posts requests, and must not wait for them. May be NULL. */
    void (*prepare)(void *arg, struct ph_hub *);
    void *arg;
};

/* Unlike ph_hub_create it returns before the hub has handled its journal. */
PH_MUST_CHECK int ph_hub_create_from(struct ph_node *, const struct ph_new_hub *, struct ph_hub **,
                                     struct ph_error *);

/* The checks of ph_hook_add that need no hub. */
PH_MUST_CHECK int ph_hook_check(const struct ph_hook_options *, struct ph_error *);
/* Gives an executable handler another program, timeout or id; `options` are checked. It keeps its
 * hook, its waiting calls and its place, and without a new id the old one. Nothing happens if it is
 * gone, or the new id is taken. */
PH_MUST_CHECK int ph_hook_edit(struct ph_hub *, const char *id, const struct ph_hook_options *);

/* Waits until all hubs have handled their journals. Returns 0 or PH_ECANCELED. Any thread but that
 * of a hub. */
PH_MUST_CHECK int ph_node_await_journals(struct ph_node *, struct ph_waiter *);

/* As ph_node_destroy. Sets `uncopied` if the copy of a journal has remained behind it. */
void ph_node_end(struct ph_node *, struct ph_error *uncopied);

/* The node has begun to call another one: see engine/cluster/held_orders.h. Any thread. */
void ph_node_expect_others(struct ph_node *);

/* Checks whether these times of the failure detection fit together. PH_EUSAGE says which do not. 0
 * stands for the default. */
PH_MUST_CHECK int ph_node_check_times(uint64_t heartbeat_ms, uint64_t dead_after_ms,
                                      uint64_t lease_ms, struct ph_error *);

/* As ph_drain. What is left on that node after `deadline_ms` moves without consent, pause or rate,
 * if this hub still runs then. */
PH_MUST_CHECK int ph_drain_within(struct ph_hub *, const char *node, uint64_t deadline_ms,
                                  struct ph_op **op, struct ph_error *);

#endif
