/*
 * A part of prochub.h: strategies and storage that a program may replace. Users get it in that one
 * header.
 */
#ifndef PH_ENGINE_STRATEGIES_H
#define PH_ENGINE_STRATEGIES_H

#include "engine/prochub.h"

/* ---- Strategies ---------------------------------------------------------------------------- */

/* Their functions run on any thread, also inside the hub. They must be quick, call nothing of
 * prochub, and depend on their arguments alone. All nodes of a hub need the same ones. */

/* One sample of a node. */
struct ph_load {
    double processor;  /* busy share of the machine since the sample before, 0 to 1 */
    double run_queue;  /* threads that run or wait for a processor, for each processor */
    double memory;     /* share of the machine's memory that is not available, 0 to 1 */
    uint64_t children; /* on the node */
};

/* A node that may run a child. */
struct ph_candidate {
    const char *name, *labels;
    uint32_t weight;
    double load; /* its last score, under distribution=balancer */
};

/* distribution=hash */
struct ph_distributor {
    /* The index of the node for a child, among at least one; all members list them in the same
     * order. It is asked again when the nodes change, and the child moves then, unless active
     * replicas keep it. */
    size_t (*choose)(const char *id, const struct ph_candidate *nodes, size_t count);
};

/* The nodes that share a quota when children are spread: one, or all with one value of a label. */
struct ph_domain {
    struct ph_candidate node; /* one of them */
    uint64_t key;             /* a hash of the domain and the group, to break ties */
    uint32_t weight;          /* its share; 0: no child of the group may run there */
    uint32_t held;            /* children of the group that run there now */
    uint32_t quota;           /* the result; 0 at first */
};

/* distribution=guided, distribution=even and `spread=`. One of the functions may be NULL, which
 * keeps the built-in one. */
struct ph_placer {
    /* A guided child runs on an allowed node with the lowest rank, its replicas on the next ones;
     * the hash decides among equals. `selector` is the first one of `on=` that matches, from 1. */
    uint32_t (*rank)(const char *id, const struct ph_candidate *node, uint32_t selector);
    /* Divides a group of children. Those above a quota move to a domain below its own. Quotas that
     * follow `held` beyond breaking ties may never come to rest. */
    void (*set_quotas)(struct ph_domain *domains, size_t count, uint32_t children);
};

/* distribution=balancer */
struct ph_balancer {
    /* The load of a node, 0 to 1, from at least one sample. The newest comes first. */
    double (*score)(const struct ph_load *history, size_t count, double decay);
    /* The index of the node for a child that has none yet, among at least one. */
    size_t (*choose)(const char *id, const struct ph_candidate *nodes, size_t count);
};

/* redundancy=replica */
struct ph_redundancy {
    /* The instances of a child, the primary included. replica.factor=all is UINT32_MAX. */
    uint32_t (*copies)(const char *id, uint32_t factor);
};

/* migration=hot */
struct ph_mover {
    /* Does a standby instance start before this move? Else it is cold. Asked on `from`, for a child
     * that can have one, and whose `migrate` has named no mode. */
    bool (*is_hot)(const char *id, const struct ph_candidate *from, const struct ph_candidate *to);
};

/* The hub options static.* and dynamic.* */
struct ph_quorum_options {
    uint64_t size, percent, window_ms;
    bool startup_confirm;
};

/* partition=dynamic and partition=static */
struct ph_quorum_rule {
    /* The votes that a side needs while so many nodes count; at least 1. */
    uint64_t (*needed)(const struct ph_quorum_options *, uint64_t nodes);
    /* How long a lost node counts; UINT64_MAX: until `quorum reset`. `left`: it said goodbye. */
    uint64_t (*counts_ms)(const struct ph_quorum_options *, bool left);
};

/* sync=gossip */
struct ph_relay {
    /* Who passes changes on to the node at a place of 1 or more: a lower place. They begin at 0. */
    uint32_t (*parent)(uint32_t place, uint32_t recipients);
};

/* For ph_node_config. A table replaces the built-in one in those hubs whose options select its
 * strategy; NULL keeps that. It needs all its functions unless it says otherwise, and must outlive
 * the node. */
struct ph_strategies {
    const struct ph_balancer *balancer;
    const struct ph_redundancy *redundancy;
    const struct ph_quorum_rule *quorum; /* partition=dynamic */
    const struct ph_relay *relay;
    const struct ph_quorum_rule *static_quorum;
    const struct ph_distributor *distribution;
    const struct ph_placer *placer;
    const struct ph_mover *mover;
};

/* ---- Storage ------------------------------------------------------------------------------- */

struct ph_stored_record {
    const void *data;
    size_t length;
};

/* Keeps what is wanted somewhere else than in a directory, as a list of records for each hub. The
 * functions may block, must call nothing of prochub, and return 0 or -errno. `read` runs inside
 * ph_hub_create, the others on one thread of the node. Each node needs lists of its own. */
struct ph_storage {
    /* Passes each record to `take`, the oldest first; none for a hub that it does not know. An
     * error makes ph_hub_create fail. */
    int (*read)(void *arg, const char *hub, void (*take)(void *reader, struct ph_stored_record),
                void *reader);
    /* Adds records, durably. After an error or a crash the first ones may be there, each whole. */
    int (*append)(void *arg, const char *hub, const struct ph_stored_record *records, size_t count);
    /* Puts these in the place of the list, durably; after an error or a crash it is the old list or
     * the new one. Follows an error every second, until it succeeds. `records` may be NULL if
     * `count` is 0. */
    int (*replace)(void *arg, const char *hub, const struct ph_stored_record *records,
                   size_t count);
    void *arg;
    uint64_t reserved[4];
};

#endif
