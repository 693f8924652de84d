/* Where a child is, on whichever node, for the result of a job. Only for the hub's actor. */
#ifndef PH_ENGINE_CLUSTER_JOB_PLACE_H
#define PH_ENGINE_CLUSTER_JOB_PLACE_H

#include <stddef.h>
#include <stdint.h>

struct ph_entry;
struct ph_hub;
struct ph_job;

/* Right before ph_job_settle: the outcome is of this child. `member` counts if no node has it, as
 * after a stop or a failed start, and may be PH_NO_MEMBER. */
void ph_job_place_entry(struct ph_hub *, struct ph_job *, const struct ph_entry *, uint16_t member);

/* The name of another node that still has an instance of a child that was stopped, or NULL. */
const char *ph_job_stopping_node(const struct ph_hub *, const char *id, size_t length);

#endif
