/*
 * The spec that each child had after its turn in a start with `rollback`, and the version of its
 * intent. A rollback takes back only what is still the start's own, and requests on other nodes
 * show only in the intents.
 *
 * There is one record for each id of the job. Only for the hub's actor. A hub without a cluster
 * has no intents, so only the specs count there.
 */
#ifndef PH_ENGINE_CLUSTER_JOB_VERSIONS_H
#define PH_ENGINE_CLUSTER_JOB_VERSIONS_H

#include <stdbool.h>
#include <stddef.h>

struct ph_entry;
struct ph_hub;
struct ph_job;
struct ph_spec;

/* The spec is that with which the child is wanted now, or NULL. */
void ph_job_versions_note(struct ph_hub *, struct ph_job *, const char *id, size_t length,
                          struct ph_spec *);

/* Had the child that spec after its turn? */
bool ph_job_has_given(const struct ph_job *, const char *id, size_t length, struct ph_spec *);

/* After a new intent, if the hub's list `versions` has any. One with the spec that a job wrote
 * counts as the job's own: somebody has tried the child again, or rolled a later replacement back.
 */
void ph_job_versions_follow(struct ph_hub *, const struct ph_entry *);

/* Has another request stopped the child since, or given it another spec? A child that fails or ends
 * is no such request. */
bool ph_job_is_overruled(const struct ph_hub *, const struct ph_job *, const char *id,
                         size_t length);

/* Before a purge of so many tombstones: a start may take longer than they are kept. */
void ph_job_versions_before_purge(struct ph_hub *, unsigned limit);

void ph_job_versions_drop(struct ph_job *);

#endif
