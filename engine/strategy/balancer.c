/* distribution=balancer: the score of a node, and the node for a new child. */
#include <string.h>

#include "engine/strategy/rendezvous.h"
#include "engine/strategy/strategy.h"

enum {
    CHILDREN_FULL = 10000, /* so many children, and … */
    QUEUE_FULL = 4,        /* … so many threads for each processor count as a full load */
};

static double score(const struct ph_load *history, size_t count, double decay)
{
    double sum = 0, weights = 0, weight = 1;
    for (const struct ph_load *at = history; at < history + count; at++) {
        sum += weight * (0.4 * at->processor + 0.3 * ph_share(at->run_queue, QUEUE_FULL) +
                         0.2 * ph_share((double)at->children, CHILDREN_FULL) + 0.1 * at->memory);
        weights += weight;
        weight *= decay;
    }
    return sum / weights;
}

/* A full node still gets a little, so that children have a place when all are full. */
static uint32_t capacity_of(const struct ph_candidate *node)
{
    return node->weight * (uint32_t)(1000 * (node->load < 0.9 ? 1 - node->load : 0.1));
}

/* By the id, not the lowest load: all children of one interval would go to the same node. And by
 * rendezvous hashing, so that a small change of a load changes the node of few ids. */
static size_t choose(const char *id, const struct ph_candidate *nodes, size_t count)
{
    uint64_t hashes[PH_OWNERS_MAX];
    uint32_t capacities[PH_OWNERS_MAX], order[PH_OWNERS_MAX];
    struct ph_owners owners;
    if (count < 2)
        return 0;
    for (size_t i = 0; i < count; i++) {
        hashes[i] = ph_name_hash(nodes[i].name, strlen(nodes[i].name));
        capacities[i] = capacity_of(&nodes[i]);
    }
    ph_owners_init(&owners, hashes, capacities, (uint32_t)count, order);
    uint32_t chosen = ph_owner_of(&owners, ph_name_hash(id, strlen(id)));
    return chosen < count ? order[chosen] : 0;
}

const struct ph_balancer ph_balancer_by_load = {.score = score, .choose = choose};
