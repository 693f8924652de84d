/* When a job leaves a child alone, since something has happened to it before its turn. Only for the
 * hub's actor. */
#ifndef PH_ENGINE_NODE_JOB_YIELD_H
#define PH_ENGINE_NODE_JOB_YIELD_H

#include "engine/hub/job.h"

struct ph_entry;
struct ph_member;

/* Why the job has to leave the child alone for a later one, or NULL. Only if there are `notes`: see
 * job_order.h. */
const char *ph_job_later_word(struct ph_hub *, const struct ph_job *, const char *id);

/* Has a later job pinned the child to another node than `target`, which may be NULL? */
bool ph_job_is_pinned_since(struct ph_hub *, const struct ph_job *, const struct ph_member *target,
                            const struct ph_entry *);

/* For a job that rolls back. True: a request on any node has stopped or replaced the child since,
 * so it is passed over. */
bool ph_job_spares_overruled(struct ph_hub *, struct ph_job *, const char *id, size_t length);

#endif
