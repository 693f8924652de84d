/*
 * The pause before the next try to move a child, after one that has failed or was put off.
 *
 * Each try disturbs the child, so failures that would repeat pause longer each time. A pause ends
 * early if its reason is gone, or if waiting would cost more than a try.
 *
 * Part of a hub's cluster half (cluster.h): only for the hub's actor.
 */
#ifndef PH_ENGINE_CLUSTER_MOVE_PAUSE_H
#define PH_ENGINE_CLUSTER_MOVE_PAUSE_H

#include <stdbool.h>
#include <stdint.h>

struct ph_entry;
struct ph_hub;
struct ph_member;
struct ph_transfer;

/* Does the child belong elsewhere than to the target by now? */
bool ph_move_is_misdirected(const struct ph_hub *, const struct ph_transfer *);

/* Begin a pause: the move has failed; the child has put it off for `ms`. */
void ph_move_pause_failed(struct ph_hub *, const struct ph_transfer *);
void ph_move_pause_deferred(struct ph_hub *, const struct ph_transfer *, uint64_t ms);

/* A leave or drain may have been called off. Then the next one does not inherit its pause. */
void ph_move_pause_look(const struct ph_hub *, struct ph_entry *);

/* Does a move to that member have to wait? Then a look is planned for the end. */
bool ph_move_pause_holds(struct ph_hub *, struct ph_entry *, const struct ph_member *target);

#endif
