/*
 * The requests that a hub keeps under a name, so that their results can be fetched later
 * (ph_op_keep, ph_op_find).
 *
 * The latest PH_RESULTS_MAX are kept, and PH_RESULT_BYTES_MAX of them. One that is under way counts
 * with the most that it can come to, so the bound holds without a look at its end. Of as many that
 * have expired the name stays, for the message. Any thread, under a lock that the hub never takes.
 */
#ifndef PH_ENGINE_NODE_RESULTS_H
#define PH_ENGINE_NODE_RESULTS_H

#include <stddef.h>
#include <stdint.h>

#include "engine/base/limits.h"

struct ph_results;

struct ph_result {
    char name[PH_NAME_MAX + 1];
    uint64_t kept_ms; /* on the node's clock */
    struct ph_op *op; /* referenced; NULL: it has expired */
};

struct ph_results *ph_results_create(void);
void ph_results_destroy(struct ph_results *);

/* Calls `fn` for each that has not expired, oldest first, outside the lock. */
void ph_results_each(struct ph_results *, void (*fn)(void *arg, const struct ph_result *),
                     void *arg);

#endif
