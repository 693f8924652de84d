/*
 * Outcomes that are not sent, because the child's row says the same: that it runs as an intent
 * asks, or is gone. Only for members of protocol 3. The hub's actor only.
 *
 * The log keeps only the newest row of a child. If the row `running` is replaced before it was
 * sent, the start has succeeded all the same, and its outcome is sent after all.
 */
#ifndef PH_ENGINE_CLUSTER_IMPLIED_H
#define PH_ENGINE_CLUSTER_IMPLIED_H

#include "engine/cluster/inside.h"

/* The member's request with that token has succeeded. True: the row will tell it so. */
bool ph_implied_by_row(struct ph_member *, struct ph_entry *, uint64_t token);

/* For an entry with `implied`, whose child has changed its state or is gone. Returns the member
 * that needs the outcome now, or NULL. */
struct ph_member *ph_implied_review(struct ph_hub *, struct ph_entry *);

#endif
