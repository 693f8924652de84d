/*
 * A start that finds a tombstone before it has heard its outcome. Its child was stopped by another
 * request, or has ended by itself. The hub's actor only.
 */
#ifndef PH_ENGINE_CLUSTER_ENDED_START_H
#define PH_ENGINE_CLUSTER_ENDED_START_H

#include <stdbool.h>
#include <stdint.h>

struct ph_cluster;
struct ph_entry;
struct ph_hub;
struct ph_member;
struct ph_pending;

/* The clock of the tombstone, unless it is lifted (withdraw.h), that a node of that generation
 * writes when the child of the intent with `clock` ends by itself. Earlier programs lift none for
 * an intent from before their begin. */
uint64_t ph_cluster_end_clock(uint64_t clock, uint64_t generation);

/* Is the entry's tombstone the one that the member writes when the child of the intent with that
 * clock ends by itself? */
bool ph_ended_on(const struct ph_entry *, uint64_t intent, const struct ph_member *);

/* May the outcome still come, although the child has ended by itself? A third node may pass the
 * tombstone on while the stream of the child's node is slow. In that stream the outcome comes
 * before the row of the end. */
bool ph_ended_start_may_hear(const struct ph_hub *, const struct ph_pending *);

/* Has the child ended by itself on a node that was lost, if only for a moment? Its tombstone came
 * by way of others then, in a new session or from the node's journal, without the outcome. */
bool ph_ended_start_is_unheard(struct ph_cluster *, const struct ph_pending *);

#endif
