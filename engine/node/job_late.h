/*
 * Requests whose hub ends, or whose node leaves, before they have come to all their children.
 * Nobody may be waiting for the answer, so an event tells of them. Only for the hub's actor.
 */
#ifndef PH_ENGINE_NODE_JOB_LATE_H
#define PH_ENGINE_NODE_JOB_LATE_H

#include "engine/hub/job.h"

/* The child fails, because the end has come before its turn. */
__attribute__((cold)) void ph_job_refuse_late(struct ph_hub *, struct ph_job *, const char *id);

/* Skips a child of an aborted job. That is reported if the end has come by then. */
void ph_job_skip_rest(struct ph_hub *, struct ph_job *, const char *id);

/* Reports a start that is still behind the gate when the hub has ended. */
void ph_hub_drop_held_start(struct ph_hub *, const struct ph_event *);

#endif
