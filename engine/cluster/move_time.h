/*
 * The time-outs of a child's next move. A try that fails for its time-out has stopped the child in
 * vain, and one that always needs longer would be stopped again and again. So it gets twice the
 * time that it was seen to need on this node, the source. What happens on the target does not
 * count: an instance that hangs there would only lengthen each pause.
 * Part of a hub's cluster half (cluster.h); the hub's actor only.
 *
 * Limit: PH_MOVE_TIME_FACTOR_MAX times the option.
 */
#ifndef PH_ENGINE_CLUSTER_MOVE_TIME_H
#define PH_ENGINE_CLUSTER_MOVE_TIME_H

#include "engine/cluster/move.h"

enum { PH_MOVE_TIME_FACTOR_MAX = 8 };

/* For a standby instance on that member: hot.child_timeout, after an active replica has ended. */
uint64_t ph_move_time_to_prepare_ms(const struct ph_hub *, const struct ph_entry *,
                                    uint16_t member);
/* For the save of the entry's hot move: at least hot.state_timeout. Without a standby instance also
 * at least shutdown=, as in a cold move. */
uint64_t ph_move_time_to_save_ms(const struct ph_hub *, const struct ph_entry *);
/* For an instance here to come up, before it is moved again: at least migrate.timeout. */
uint64_t ph_move_time_to_start_ms(const struct ph_hub *, const struct ph_entry *);
/* The state was sent, and migrate.timeout has passed once more. Has the target still time? */
bool ph_move_time_remains(const struct ph_hub *, const struct ph_transfer *);

/* The move has failed, and the child is about to be resumed. */
void ph_move_time_failed(const struct ph_hub *, const struct ph_transfer *);
/* The target is ready for the move, or has missed its time for that. */
void ph_move_time_prepared(const struct ph_transfer *, bool in_time);
/* False after a late standby instance, if the node leaves or the deadline of its drain is over. */
bool ph_move_time_allows_standby(const struct ph_hub *, const struct ph_entry *);
/* An instance here is up. Only one that resumes is timed; any other makes that time void. */
void ph_move_time_up(const struct ph_hub *, struct ph_entry *);
/* A move begins, perhaps before the instance that resumes is up. */
void ph_move_time_begin(const struct ph_hub *, struct ph_entry *);
/* The child is gone from this node, or is started anew. */
void ph_move_time_forget(struct ph_entry *);

#endif
