/*
 * The log of this node's placements, from which the other members are brought up to date. Part of
 * the directory: the hub's actor only, in a step.
 *
 * Each change gets the next number, and a child that changes again moves to the end. So the log has
 * one entry per child, however often it changes. Each member has a cursor. The entry of a removed
 * child stays until all cursors have passed it. The *floor* is the highest number that was
 * forgotten in this way: a member that has less needs a snapshot.
 */
#ifndef PH_ENGINE_CLUSTER_DIRECTORY_LOG_H
#define PH_ENGINE_CLUSTER_DIRECTORY_LOG_H

#include "engine/cluster/directory.h"

/* The instance here moves to that node (name hash, generation). The entry about its removal will
 * say so, and name `epoch`, which is below that of the instance there. */
void ph_directory_log_moved(struct ph_entry *, uint64_t epoch, uint64_t to, uint64_t generation);

uint64_t ph_directory_log_hi(const struct ph_directory *);
uint64_t ph_directory_log_floor(const struct ph_directory *); /* highest forgotten removal */

/* Places the member's cursor behind `number`. The search begins at the end of the log, because most
 * members lack little. ph_directory_log_find continues it by `limit` entries per call, and returns
 * true when the place is found. */
void ph_directory_log_seek(struct ph_directory *, uint16_t member, uint64_t number);
bool ph_directory_log_find(struct ph_directory *, uint16_t member, unsigned limit);
void ph_directory_log_close(struct ph_directory *, uint16_t member);

/* Returns the next entry for that member and advances its cursor. False: there is none, or its
 * place is not found yet. `placement` is NULL if the child is gone. */
struct ph_log_entry {
    uint64_t number;
    const struct ph_entry *entry;
    const struct ph_placement *placement;
    uint64_t epoch, moved_to, moved_generation; /* of the last instance, if the child is gone */
};
bool ph_directory_log_next(struct ph_directory *, uint16_t member, struct ph_log_entry *);
/* The placement of that next entry; NULL: there is no entry, or its child is gone. */
const struct ph_placement *ph_directory_log_peek(const struct ph_directory *, uint16_t member);
/* The child of that next entry if it is gone, else NULL. */
const struct ph_entry *ph_directory_log_peek_gone(const struct ph_directory *, uint16_t member);
/* The member is sent what the other one was sent: its cursor takes the same place. */
void ph_directory_log_follow(struct ph_directory *, uint16_t member, uint16_t other);
bool ph_directory_log_at_end(const struct ph_directory *, uint16_t member);
/* Forgets up to `limit` removals that all cursors have passed. True: there are more. */
bool ph_directory_log_purge(struct ph_directory *, unsigned limit);

#endif
