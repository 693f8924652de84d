/*
 * Quorum rules: the partition strategies whose votes follow from the number of nodes that *count*.
 *
 * A node counts from the time at which it and this one have each other in their views. After it is
 * lost it counts for as long as the rule says. Heartbeats name the absent nodes that count, so that
 * a node that joins needs as many votes as the others. A node that returns from its journal guesses
 * that it has just lost all members named there, until it shares a view with one that runs.
 *
 * Lease and fence (fence.c) are those of a majority. Its sizes, guests and titles (quorum.h) have
 * no effect under a rule. Under other strategies nothing here is kept or sent.
 *
 * Part of a hub's cluster half (cluster.h): only for the hub's actor.
 */
#ifndef PH_ENGINE_CLUSTER_QUORUM_RULE_H
#define PH_ENGINE_CLUSTER_QUORUM_RULE_H

#include <stdbool.h>
#include <stdint.h>

#include "engine/spec/hub_options.h"
#include "engine/strategies.h"

struct ph_unpack;
struct ph_event;
struct ph_hub;
struct ph_cluster;
struct ph_member;

static inline bool ph_rule_applies(const struct ph_hub_options *options)
{
    return options->partition == PH_PARTITION_STATIC || options->partition == PH_PARTITION_DYNAMIC;
}

/* The functions of the rule that these options select. */
uint64_t ph_rule_needed(const struct ph_hub *, const struct ph_hub_options *, uint64_t nodes);
uint64_t ph_rule_counts_ms(const struct ph_hub *, bool left);

enum ph_presence_state {
    PH_PRESENCE_UNKNOWN, /* does not count, unless a member says so */
    PH_PRESENCE_HERE,
    PH_PRESENCE_LOST,
    PH_PRESENCE_GUESSED, /* lost by the journal alone, so heartbeats do not name it */
    PH_PRESENCE_OVER,    /* has counted long enough, whatever members say who lost it later */
};

/* Whether a member counts. */
struct ph_presence {
    enum ph_presence_state state;
    uint32_t unknown; /* absent nodes that it counts, and this node has never heard of */
    uint64_t lost_ms;
};

bool ph_rule_counts(const struct ph_presence *);
/* The nodes that count, this one included. */
uint64_t ph_rule_nodes(const struct ph_cluster *);
/* Counts them again, and plans the next review. */
void ph_rule_review(struct ph_hub *);
/* The journal has been read. */
void ph_rule_guess_absent(struct ph_hub *);
/* Nodes outside of the view count no longer. */
void ph_rule_forget_absent(struct ph_cluster *);

/* The absent nodes in a heartbeat, which has them if its flags say so. */
bool ph_rule_tells_absent(const struct ph_hub *, const struct ph_member *);
void ph_rule_pack_absent(const struct ph_hub *, struct ph_text *frame);
void ph_rule_read_absent(struct ph_hub *, struct ph_member *, struct ph_unpack *frame);

/* Answers a `quorum reset` that the rule does not allow. False: it may go on. */
bool ph_rule_refuses_reset(struct ph_hub *, struct ph_event *);

#endif
