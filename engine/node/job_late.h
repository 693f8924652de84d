/*
 * Requests that were accepted, and are not carried out in full: their hub ends or their node leaves
 * first, or a check fails at their turn. Nobody may be waiting for the answer, so an event tells of
 * them. Only for the hub's actor.
 */
#ifndef PH_ENGINE_NODE_JOB_LATE_H
#define PH_ENGINE_NODE_JOB_LATE_H

#include "engine/hub/job.h"

/* The child fails, because the end has come before its turn. */
__attribute__((cold)) void ph_job_refuse_late(struct ph_hub *, struct ph_job *, const char *id);

/* Ends a start that has not come to any child. */
void ph_job_refuse_whole(struct ph_hub *, struct ph_job *, const char *why);

/* For a start that has come before the meeting, whose placement rules could not be judged then.
 * True: they are refused, and the child has failed. */
bool ph_job_breaks_rules(struct ph_hub *, struct ph_job *, const char *id, size_t length);

/* Skips a child of an aborted job. That is reported if the end has come by then. */
void ph_job_skip_rest(struct ph_hub *, struct ph_job *, const char *id);

/* Reports a start that is still behind the gate when the hub has ended. */
void ph_hub_drop_held_start(struct ph_hub *, const struct ph_event *);

#endif
