/*
 * The later of two requests for a child has the last word. Part of the hub: only for its actor.
 *
 * Jobs take turns, so a small one can be done before an earlier, large one has come to the same
 * child. It does not wait for that, since a rolling restart may take hours. Instead it leaves a
 * note, and the earlier job leaves the child alone.
 *
 * There is one note for each such id. Beyond PH_CHILDREN_MAX none is made, and the earlier job has
 * its way. All are dropped when no job has ids left, or may still roll back.
 */
#ifndef PH_ENGINE_HUB_JOB_ORDER_H
#define PH_ENGINE_HUB_JOB_ORDER_H

#include "engine/hub/job.h"

/* Gives a new job its place in the order, and takes it out, which may be repeated. */
void ph_job_order_enter(struct ph_jobs *, struct ph_job *);
void ph_job_order_leave(struct ph_jobs *, struct ph_job *);

/* Has a job before this one ids left? */
bool ph_job_overtakes(struct ph_jobs *, const struct ph_job *);
/* Such a job has begun with that child, and it has not failed at once. */
void ph_job_note_overtaking(struct ph_hub *, const struct ph_job *, const char *id);

/* What jobs after this one have done to the child. Only if there are `notes`. */
struct ph_later {
    bool stopped, started; /* by the last one that did either; a restart counts as a start */
    bool asked_to_stop;    /* by any of them, other than in its rollback */
    bool specified;        /* started with a spec that the request names */
    bool pinned;           /* or unpinned */
};
struct ph_later ph_job_find_later(const struct ph_jobs *, const struct ph_job *, const char *id);

#endif
