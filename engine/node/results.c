#include "engine/node/results.h"

#include <pthread.h>
#include <stdio.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/error.h"
#include "engine/base/op.h"
#include "engine/node/host.h"
#include "engine/node/node.h"

enum { NAMES_MAX = 2 * PH_RESULTS_MAX, MIB = 1024 * 1024 };

struct ph_results {
    pthread_mutex_t lock;
    struct ph_result *list; /* oldest first; NULL until the first one */
    size_t count;
};

static size_t find_locked(const struct ph_results *results, const char *name)
{
    size_t at = 0;
    while (at < results->count && strcmp(results->list[at].name, name) != 0)
        at++;
    return at;
}

static void remove_locked(struct ph_results *results, size_t at)
{
    ph_op_put(results->list[at].op);
    results->count--;
    memmove(&results->list[at], &results->list[at + 1],
            (results->count - at) * sizeof *results->list);
}

static void expire_locked(struct ph_results *results)
{
    size_t kept = 0, bytes = 0;
    for (size_t at = results->count; at > 0 && results->list[at - 1].op; at--) {
        struct ph_result *result = &results->list[at - 1];
        bytes += ph_op_bytes(result->op);
        if (++kept <= PH_RESULTS_MAX && bytes <= PH_RESULT_BYTES_MAX)
            continue;
        ph_op_put(result->op);
        result->op = NULL;
    }
}

static int check_name(const char *name, struct ph_error *error)
{
    if (name && ph_name_is_valid(name))
        return 0;
    return ph_error_set(error, PH_EUSAGE, "request '%.80s': use " PH_NAME_RULE, name ? name : "");
}

struct ph_results *ph_results_create(void)
{
    struct ph_results *results = ph_alloc(sizeof *results);
    pthread_mutex_init(&results->lock, NULL);
    return results;
}

void ph_results_destroy(struct ph_results *results)
{
    if (!results)
        return;
    for (size_t at = 0; at < results->count; at++)
        ph_op_put(results->list[at].op);
    pthread_mutex_destroy(&results->lock);
    ph_free(results->list);
    ph_free(results);
}

void ph_results_each(struct ph_results *results, void (*fn)(void *arg, const struct ph_result *),
                     void *arg)
{
    struct ph_result *copy = ph_alloc(PH_RESULTS_MAX * sizeof *copy);
    size_t count = 0;
    pthread_mutex_lock(&results->lock);
    for (size_t at = 0; at < results->count; at++)
        if (ph_op_get(results->list[at].op))
            copy[count++] = results->list[at];
    pthread_mutex_unlock(&results->lock);
    for (size_t at = 0; at < count; at++) {
        fn(arg, &copy[at]);
        ph_op_put(copy[at].op);
    }
    ph_free(copy);
}

int ph_op_keep(struct ph_hub *hub, struct ph_op *op, const char *name, struct ph_error *error)
{
    struct ph_results *results = ph_host_of(hub)->results;
    int rc = check_name(name, error);
    if (rc)
        return rc;
    if (!op || !op->verb)
        return ph_error_set(error, PH_EUSAGE,
                            "request %s: only one for children can be kept, such as a start", name);
    bool fits = ph_op_bytes(op) <= PH_RESULT_BYTES_MAX;
    pthread_mutex_lock(&results->lock);
    if (!results->list)
        results->list = ph_alloc(NAMES_MAX * sizeof *results->list);
    /* Also if this one does not fit: nobody is to take the earlier result for the new one. */
    size_t at = find_locked(results, name);
    if (at < results->count)
        remove_locked(results, at);
    if (fits) {
        if (results->count == NAMES_MAX)
            remove_locked(results, 0);
        struct ph_result *result = &results->list[results->count++];
        *result = (struct ph_result){.kept_ms = ph_now_ms(), .op = ph_op_get(op)};
        snprintf(result->name, sizeof result->name, "%s", name);
        expire_locked(results);
    }
    pthread_mutex_unlock(&results->lock);
    return fits ? 0
                : ph_error_set(error, PH_ELIMIT,
                               "request %s goes on, but its result is not kept: it would take more "
                               "than %d MiB; name fewer children at a time",
                               name, PH_RESULT_BYTES_MAX / MIB);
}

int ph_op_find(struct ph_hub *hub, const char *name, struct ph_op **op, struct ph_error *error)
{
    struct ph_host *host = ph_host_of(hub);
    struct ph_results *results = host->results;
    int rc = check_name(name, error);
    if (rc)
        return rc;
    pthread_mutex_lock(&results->lock);
    size_t at = find_locked(results, name);
    bool known = at < results->count;
    struct ph_op *found = known ? ph_op_get(results->list[at].op) : NULL;
    pthread_mutex_unlock(&results->lock);
    if (!known)
        return ph_error_set(error, PH_ENOTFOUND,
                            "node %s knows no request %s: `requests` lists those that it keeps, "
                            "and node=NODE asks the node that it was sent to",
                            host->node->name, name);
    if (!found)
        return ph_error_set(error, PH_EGONE,
                            "the result of request %s has expired: a hub keeps the latest %d, and "
                            "%d MiB of them; `children` shows how they are now",
                            name, PH_RESULTS_MAX, PH_RESULT_BYTES_MAX / MIB);
    *op = found;
    return 0;
}
