/*
 * A start that has failed is taken back (ph_cluster_withdraw) without harm to intents that its node
 * has not seen.
 *
 * The failed intent has the highest version. A plain tombstone above it would also replace what was
 * asked on the other side of a partition, and stop a healthy child when the sides meet. So that
 * tombstone has a *lifted* version: its clock is the one after the failed intent's, and in place of
 * an author it has an *origin*, the clock of what was known before the start.
 *
 * Where a lifted version meets an intent that is newer than its origin, and is not the failed one,
 * that intent is lifted to the same clock. Origins keep the order of such intents, and every node
 * computes the same version. Older programs take an origin for an unknown author.
 *
 * The hub's actor only, inside a step.
 */
#ifndef PH_ENGINE_CLUSTER_WITHDRAW_H
#define PH_ENGINE_CLUSTER_WITHDRAW_H

#include "engine/cluster/directory.h"

/* Call before a received intent is applied. If the lower one of it and the entry's intent has to be
 * lifted, `received` becomes that. True: so it is, and the other members have yet to learn it. */
bool ph_withdraw_lift(const struct ph_entry *, struct ph_intent *received);

#endif
