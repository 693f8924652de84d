/*
 * Merges: two instances of a child meet, the winner continues, and the state of the loser is joined
 * into the winner's, or stored as a conflict. This is what other files of the cluster half use
 * (cluster.h); merge.c explains the protocol, rivals.h which instance wins.
 *
 * The hub's actor only. Bounded: the numbers of a node's merges in progress span at most
 * PH_MERGE_WINDOW, and the conflict store has bounds of its own.
 */
#ifndef PH_ENGINE_CLUSTER_MERGE_H
#define PH_ENGINE_CLUSTER_MERGE_H

#include <stdbool.h>
#include <stdint.h>

#include "engine/base/text.h"
#include "engine/cluster/conflicts.h"

struct ph_child;
struct ph_entry;
struct ph_hub;
struct ph_saved_state;
struct ph_merge;
struct ph_transfer;

enum { PH_MERGE_WINDOW = 1024 };

/* Merges in one direction. */
struct ph_merge_list {
    struct ph_merge *first, *last;
};

/* Merges in progress: of losers on this node, in ascending order of their numbers, and into winners
 * on this node. */
struct ph_merges {
    struct ph_merge_list leaving, joining;
    uint64_t next_number;
    uint64_t joined, stored; /* totals since the hub began */
    struct ph_conflicts conflicts;
};

/* May another merge begin now? If not, the entry is looked at again soon. */
bool ph_merge_has_room(struct ph_hub *, struct ph_entry *);
/* For how long the instance has run, as `merge` is told. Ask before it is saved. */
uint64_t ph_merge_ran_ms(const struct ph_hub *, const struct ph_child *);
/* The child here is a loser, and has a state: ends it and sends the state to the winner. */
void ph_merge_begin(struct ph_hub *, struct ph_entry *);
/* A move from here has failed after the save, and the child runs elsewhere. Would that instance
 * have lost against this one at rest? Then this one resumes, and the two meet as usual. */
bool ph_merge_would_win(const struct ph_hub *, const struct ph_transfer *);
/* A child that was being moved met another instance on the target: merges its saved state, which is
 * moved out of `state`. */
void ph_merge_adopt(struct ph_hub *, struct ph_entry *, struct ph_text *state, uint64_t ran_ms);
/* The child was saved, or could not be. Returns whether that belonged to a merge and is handled. */
bool ph_merge_saved(struct ph_hub *, struct ph_child *, struct ph_text *state);
bool ph_merge_not_saved(struct ph_hub *, struct ph_child *, const char *why);
/* Is the child here the loser of a merge in progress? Or the winner, which joins another state? */
bool ph_merge_is_loser(const struct ph_entry *);
bool ph_merge_is_winner(const struct ph_entry *);
void ph_merge_look(struct ph_hub *, struct ph_entry *);  /* looks at the merge of a loser again */
void ph_merge_check(struct ph_hub *, struct ph_entry *); /* ends a merge whose winner has ended */
/* This node is fenced, and the child is about to be killed. Removes a loser that is not wanted. */
void ph_merge_fence(struct ph_hub *, struct ph_entry *);
/* The instance has ended by itself. A state that it was to join becomes a conflict. */
void ph_merge_crashed(struct ph_hub *, struct ph_child *);
void ph_merge_child_gone(struct ph_hub *, struct ph_entry *);
void ph_merges_lost(struct ph_hub *, uint16_t member); /* the member has left the view */
void ph_merges_fini(struct ph_hub *);

/* ---- conflict_requests.c --------------------------------------------------------------------- */

/* What is known of the losing instance: its run time, and the number of messages that it
 * handled. */
struct ph_figures {
    uint64_t ran_ms, updates;
};

/* Stores a state that was not merged as a conflict, with an event and a hook. Takes a reference. */
void ph_conflict_store(struct ph_hub *, const char *id, struct ph_saved_state *, const char *why);
/* The same for a state on this node that no winner can receive. The state is copied; an empty one
 * is ignored. */
void ph_conflict_keep(struct ph_hub *, const struct ph_entry *, const struct ph_text *state,
                      const struct ph_figures *, const char *why);

#endif
