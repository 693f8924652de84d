/*
 * Rivals: several running instances of one child in one view, and which of them wins. Part of a
 * hub's cluster half (cluster.h); the hub's actor only.
 *
 * Each node computes the winner from the placements, so no node has to decide for others. In this
 * order:
 *
 *   1. an instance that has not failed for good
 *   2. one that follows the latest `restart` or replacement
 *   3. one that runs
 *   4. the one that began first, because it has done most work
 *
 * Rules 2 to 4 need the claims of both instances (struct ph_claim). Without them the higher epoch
 * wins: if ph_quorum_is_exclusive, if a member with an instance speaks protocol 1, and between
 * copies of one move, whose claims are equal. So it does if all have failed for good.
 *
 * Placements can be outdated. If the comparison alone ended instances, two nodes with different
 * data could both end theirs. Therefore an instance yields only to a winner with a higher epoch,
 * and a winner takes an epoch above all others. Only a running instance can do that, so an outdated
 * placement of an instance that has ended makes no other one yield.
 */
#ifndef PH_ENGINE_CLUSTER_RIVALS_H
#define PH_ENGINE_CLUSTER_RIVALS_H

#include "engine/cluster/inside.h"

struct ph_claim ph_rivals_claim(const struct ph_entry *); /* of the instance here */
/* The claim for this node's placement, which the caller writes at once. A new instance gets a new
 * claim, unless it continues with the state of the one before it (ph_rivals_load). */
struct ph_claim ph_rivals_place(struct ph_entry *, const struct ph_child_info *);
/* That placement is about to be removed, while the instance stays. */
void ph_rivals_unplace(struct ph_entry *);
/* Sets the state that the next instance here begins with. The text is moved. */
void ph_rivals_load(struct ph_hub *, struct ph_entry *, struct ph_text *state);
/* A start has failed, and the next one gets its state. The claim stays, unless a `restart` or a
 * replacement has come since. */
void ph_rivals_reload(struct ph_child *);
/* The instance here arrived by a move, or has a retained state, and keeps its claim. */
void ph_rivals_inherit(struct ph_entry *, struct ph_claim);
/* The instance here has taken in the state of another one. */
void ph_rivals_note_merged(struct ph_entry *);
/* The child here was removed. */
void ph_rivals_forget(struct ph_entry *);

/* The placement of the winner that the instance here must yield to now, or NULL. */
const struct ph_placement *ph_rivals_yields_to(const struct ph_hub *, const struct ph_entry *);
/* The instance here was saved for a move. Would it win against all known ones, if it ran again? */
bool ph_rivals_would_win(const struct ph_hub *, const struct ph_entry *);
/* If the instance here wins and another one has an epoch at least as high, gives it a higher
 * epoch. */
void ph_rivals_outlive(struct ph_hub *, struct ph_entry *);
/* Another node has the child, too. Notes whether that instance may have handled messages. */
void ph_rivals_note(struct ph_entry *, const struct ph_placement *other);

/* As ph_cluster_note_restart, for a restart that was asked for at that clock. */
void ph_rivals_note_restart_at(struct ph_hub *, struct ph_child *, uint64_t clock);

#endif
