/*
 * The owner of an id, by weighted rendezvous hashing (highest random weight).
 *
 * Every node computes a score for each pair of id and node, and the node with the highest score
 * owns the id. So all nodes with the same list agree without exchanging a table. A node that joins
 * takes its share from the others, and one that leaves gives its share away; nothing else moves.
 * Among equal scores the lower index wins.
 *
 * D. Thaler, C. Ravishankar, "Using Name-Based Mappings to Increase Hit Rates", IEEE/ACM ToN 1998;
 * weights as in J. Resch, "New Hashing Algorithms for Data Storage", SDC 2015.
 *
 * Pure functions on a list that the caller owns; any thread. Nodes are in ascending order of their
 * hash. A node with weight 0 owns nothing. Equal weights, the normal case, have a faster path.
 * Scores use integers only, so that all machines agree; they are a part of the protocol between
 * nodes.
 */
#ifndef PH_ENGINE_STRATEGY_RENDEZVOUS_H
#define PH_ENGINE_STRATEGY_RENDEZVOUS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "engine/base/limits.h"

#include "engine/prochub.h"

enum { PH_OWNERS_MAX = PH_MEMBERS_MAX };

/* The nodes that may own ids. */
struct ph_owners {
    uint32_t count;
    uint32_t weighted;             /* the weights differ, or are 0 */
    uint64_t nodes[PH_OWNERS_MAX]; /* ph_name_hash of each node */
    uint32_t weights[PH_OWNERS_MAX];
    uint32_t halves[2][PH_OWNERS_MAX]; /* low and high halves of `nodes`, for vector units */
};

/* The hash of a node's name or a child's id, equal on every node (XXH3). Never 0. */
uint64_t ph_name_hash(const char *text, size_t length);

/* Fills the list from up to PH_OWNERS_MAX node hashes in any order, and their weights (NULL: all
 * 1). The list is sorted by hash; `order[i]` is the index in `hashes` of nodes[i], and `order` may
 * be NULL. */
void ph_owners_init(struct ph_owners *, const uint64_t *hashes, const uint32_t *weights,
                    uint32_t count, uint32_t *order);

/* A pin: the hash of the node's name, with the mode of the move in its lowest two bits. */
static inline uint64_t ph_pin(uint64_t name_hash, enum ph_move_mode mode)
{
    return (name_hash & ~UINT64_C(3)) | (uint64_t)mode;
}

static inline bool ph_pin_is_to(uint64_t pin, uint64_t name_hash)
{
    return pin && (pin | 3) == (name_hash | 3);
}

static inline enum ph_move_mode ph_pin_mode(uint64_t pin)
{
    return (enum ph_move_mode)(pin & 3);
}

/* The index of the owner of an id; `count` if there is none. */
uint32_t ph_owner_of(const struct ph_owners *, uint64_t id_hash);
/* The same for a child with a pin (0: none). The pin counts if its node is in the list. */
uint32_t ph_owner_pinned(const struct ph_owners *, uint64_t id_hash, uint64_t pin);

/* The index of the node that the pin names; `count`: none. */
static inline uint32_t ph_owners_find_pin(const struct ph_owners *owners, uint64_t pin)
{
    for (uint32_t i = 0; pin && i < owners->count; i++)
        if (ph_pin_is_to(pin, owners->nodes[i]))
            return i;
    return owners->count;
}

/* The owner without the nodes with these hashes; `count` if no other one is left. */
uint32_t ph_owner_but(const struct ph_owners *, uint64_t id_hash, const uint64_t *but,
                      uint32_t but_count);

/* The owner among the nodes whose flag is set; `count` if there is none. */
uint32_t ph_owner_among(const struct ph_owners *, uint64_t id_hash, const bool *among);

/* Stores the indices of the `factor` best nodes, best first. Returns how many; fewer if there are
 * not enough nodes with a weight. */
uint32_t ph_owners_of(const struct ph_owners *, uint64_t id_hash, uint32_t factor, uint32_t *out);

#endif
