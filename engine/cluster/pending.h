/* What requests.c needs to begin a request that pending.c completes. Only for the hub's actor. */
#ifndef PH_ENGINE_CLUSTER_PENDING_H
#define PH_ENGINE_CLUSTER_PENDING_H

#include "engine/cluster/requests.h"

/* The job waits for this child. Call it after the intent is written. */
struct ph_pending *ph_pending_add(struct ph_hub *, struct ph_entry *, struct ph_job *,
                                  enum ph_event_type verb, uint16_t member);

/* Writes the intent of a stop. */
void ph_pending_unwant(struct ph_hub *, struct ph_entry *);

/* Has the child moved, and has no row of a later instance come? */
bool ph_pending_arrives_unseen(struct ph_hub *, const struct ph_entry *);

/* The reason why no child can move to that node now, or NULL. */
const char *ph_pending_why_no_target(const struct ph_member *);
extern const char ph_pending_target_lost[];

#endif
