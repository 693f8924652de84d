/*
 * The moves of a hub's children between nodes, as the other files of the cluster half see them. The
 * states of one move are in move.h. The hub's actor only.
 */
#ifndef PH_ENGINE_CLUSTER_MOVES_H
#define PH_ENGINE_CLUSTER_MOVES_H

#include <stdbool.h>
#include <stdint.h>

struct ph_child;
struct ph_cluster;
struct ph_entry;
struct ph_hub;
struct ph_block_hashes;
struct ph_text;
struct ph_transfer;

/* Starts a move if the budget allows; otherwise the entry is looked at again later. */
void ph_move_begin(struct ph_hub *, struct ph_entry *, uint16_t target);
void ph_moves_lost(struct ph_hub *, uint16_t member); /* the member has left the view */
/* Looks at all moves again, in slices. Needed when a session begins, because requests of the
 * previous one may have been lost. */
void ph_moves_review(struct ph_hub *);
/* On the target: does the source show the child as paused for its move? */
bool ph_move_source_saves(const struct ph_hub *, const struct ph_transfer *);
/* The target stops a standby instance that the source may still count on, and tells it so. */
void ph_move_give_up_standby(struct ph_hub *, struct ph_transfer *);
void ph_moves_tick(struct ph_cluster *); /* at least with each heartbeat */
/* The state was sent: only the target's answer decides what happens to the child. */
bool ph_move_is_sent(const struct ph_entry *);
/* The child was stopped: what held up its moves does not concern a later one with that id. */
void ph_move_forget_pause(struct ph_entry *);
/* Does the child here accept messages? Not while it is paused for a move, or before its move here
 * is complete. Is it only a standby instance, while the child runs on another node? */
bool ph_move_takes_mail(const struct ph_entry *);
bool ph_move_is_standby(const struct ph_entry *);
void ph_move_look(struct ph_hub *, struct ph_entry *); /* the entry's placements have changed */
/* The child here is being retired: ends its move. */
void ph_move_child_gone(struct ph_hub *, struct ph_entry *);
#define PH_MOVES_SETTING "moves order" /* id of the hub-wide intent with an enum ph_moves_order */
void ph_moves_note_order(struct ph_hub *); /* applies that intent */
void ph_moves_note_join(struct ph_hub *);  /* joins in quick succession are one change */
/* Work in slices: is there some? The slices of the review above, of children whose turn to be saved
 * has come, and of entries that waited for the budget. */
bool ph_moves_waiting(const struct ph_hub *);
void ph_moves_work_review(struct ph_hub *);
void ph_moves_work_ready(struct ph_hub *);
void ph_moves_work_waiting(struct ph_hub *);
void ph_moves_fini(struct ph_hub *);
/* No other node reports the child any more. */
void ph_move_source_is_gone(struct ph_entry *);
/* The child of an incoming move runs (code 0), or could not start. */
void ph_move_arrived(struct ph_hub *, struct ph_entry *, int code, const char *why);

/* A process has given a state of that size, and may take long to end. It may not be moving. */
void ph_move_has_size(struct ph_hub *, const struct ph_child *, uint64_t bytes);

/* For struct ph_child_watch. */
void ph_move_ending(struct ph_hub *, struct ph_child *, uint64_t within_ms);
void ph_move_saved(struct ph_hub *, struct ph_child *, struct ph_text *state,
                   struct ph_block_hashes *);
void ph_move_copied(struct ph_hub *, struct ph_child *, struct ph_text *state);
void ph_move_not_saved(struct ph_hub *, struct ph_child *, const char *why);
void ph_move_deferred(struct ph_hub *, struct ph_child *, const char *why);
void ph_move_crowded(struct ph_hub *, struct ph_child *);
bool ph_move_stays(struct ph_hub *, const struct ph_child *, bool unused);

void ph_moves_hold_no_longer(struct ph_cluster *); /* the reason to delay moves is gone */
/* Queues the entry, and delays all moves by hold_ms. */
void ph_move_wait(struct ph_hub *, struct ph_entry *, uint64_t hold_ms);

#endif
