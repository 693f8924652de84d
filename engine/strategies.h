/*
 * A part of prochub.h: strategies that a program may replace. Users get it in that one header.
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
 * strategy; NULL keeps that. It needs all its functions, and must outlive the node. */
struct ph_strategies {
    const struct ph_balancer *balancer;
    const struct ph_redundancy *redundancy;
    const struct ph_quorum_rule *quorum; /* partition=dynamic */
    const struct ph_relay *relay;
    const struct ph_quorum_rule *static_quorum;
    const struct ph_distributor *distribution;
    uint64_t reserved[2];
};

#endif
