/*
 * The settings that tell of failed jobs (failed_jobs.h), in the order in which they have come to
 * this node. Part of the directory; the hub's actor only.
 *
 * The id of such a setting names the hash of the job's id, and its value is that hash.
 */
#ifndef PH_ENGINE_CLUSTER_FAILURE_LIST_H
#define PH_ENGINE_CLUSTER_FAILURE_LIST_H

#include "engine/cluster/entry.h"

#define PH_FAILURE_PREFIX PH_MARK_SETTING "failed."

enum {
    PH_FAILURE_DIGITS = 16,
    PH_FAILURE_ID_LENGTH = sizeof PH_FAILURE_PREFIX - 1 + PH_FAILURE_DIGITS,
};

struct ph_directory;

struct ph_failure_id {
    char text[PH_FAILURE_ID_LENGTH + 1];
};

struct ph_failure_id ph_failure_id_of(uint64_t hash);

size_t ph_directory_failures(const struct ph_directory *);
/* The hash of the job that has been in the list longest. There must be one. */
uint64_t ph_directory_oldest_failure(const struct ph_directory *);

#endif
