/*
 * The jobs whose last run has failed, for the children that start `after=` them on any node.
 *
 * The tombstone of a job goes after a minute, so a failure is kept in a setting like those of
 * marks.c: all members and their disks have it, and older versions pass it on. A job is known by
 * the hash of its id.
 *
 * Bounded: a node that notes a failure and then knows more than PH_FAILED_JOBS_SHARED drops those
 * that it has known longest. Each leaves a tombstone, as the job itself does. The hub's actor only,
 * inside a step.
 */
#ifndef PH_ENGINE_CLUSTER_FAILED_JOBS_H
#define PH_ENGINE_CLUSTER_FAILED_JOBS_H

#include <stdbool.h>
#include <stdint.h>

struct ph_hub;

enum { PH_FAILED_JOBS_SHARED = 4096 };

bool ph_failed_jobs_has(struct ph_hub *, uint64_t hash);
void ph_failed_jobs_note(struct ph_hub *, uint64_t hash, bool failed);

#endif
