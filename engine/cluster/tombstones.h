/*
 * Tells the operator of tombstones that are kept for an absent member. They stay until it returns
 * or `quorum reset` forgets it, so with ever new ids they fill the directory.
 *
 * Part of the cluster half (cluster.h): only for the hub's actor.
 */
#ifndef PH_ENGINE_CLUSTER_TOMBSTONES_H
#define PH_ENGINE_CLUSTER_TOMBSTONES_H

#include <stdint.h>

struct ph_error;
struct ph_hub;
struct ph_job;

enum { PH_TOMBSTONES_MANY = 100000 };

/* Records `tombstones_kept` if they are many, and again whenever they have doubled. Those that came
 * before `due_ms` are old enough to be removed. */
void ph_tombstones_review(struct ph_hub *, uint64_t due_ms);

/* For a full directory: sets the error, with the absent member if there is one. PH_ELIMIT. */
int ph_tombstones_explain_full(const struct ph_hub *, struct ph_error *);
/* Fails the start of a child with that error. */
void ph_tombstones_refuse_start(struct ph_hub *, struct ph_job *, const char *id);

#endif
