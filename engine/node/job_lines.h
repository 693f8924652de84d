/* What a start does for the lines of configurations: it passes on to the new spec of a child which
 * ones came before (spec/replaced.h), and applies lines that start nothing. Only for the hub's
 * actor. */
#ifndef PH_ENGINE_NODE_JOB_LINES_H
#define PH_ENGINE_NODE_JOB_LINES_H

#include "engine/cluster/ended_line.h"
#include "engine/hub/job.h"

/* What the hub keeps of the line of a child that is not wanted; zeros if it is. */
struct ph_ended_line ph_job_ended_line(const struct ph_hub *, const char *id, size_t length);

/* The spec of the job with a record of those that the child had, also before it was stopped.
 * Borrowed until the job's next id. `edit`: the instance goes on. */
struct ph_spec *ph_job_successor(const struct ph_hub *, struct ph_job *, const char *id,
                                 size_t length, bool edit);

/* A spec that came by an edit is none when it starts a child again. Borrowed likewise. */
struct ph_spec *ph_job_without_mark(struct ph_job *, struct ph_spec *holds);

/* Replaces the spec of a child that continues to run, or that is remembered. */
void ph_job_update(struct ph_hub *, struct ph_job *, const char *id, size_t length);

/* So that `start ID` knows the child, unless a command has given it another spec since. */
void ph_job_remember_line(struct ph_hub *, struct ph_job *, const char *id, size_t length);

#endif
