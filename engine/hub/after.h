/*
 * The order of children: `after=ID,…` names the children that must run before this one starts.
 *
 * A child that may not start yet is in state `backoff`, with the reason "waits for db", and in a
 * list of its hub. The hub checks it when a child runs or is removed, and in rounds a second apart,
 * and starts it if it need not wait any more. If many wait, only a change of the first id in its
 * reason counts, and the rounds are further apart. A dependency may run on any node of
 * the cluster. An id that is not wanted does not block, unless it was a job that has failed. A
 * hub without a cluster remembers the latest PH_FAILED_JOBS of these, and one with a cluster has
 * engine/cluster/failed_jobs.h. Running children are never stopped by this.
 *
 * Only for the hub's actor. A hub without such specs pays one comparison for a change of state.
 */
#ifndef PH_ENGINE_HUB_AFTER_H
#define PH_ENGINE_HUB_AFTER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <urcu/list.h>

#include "engine/base/text.h"
#include "engine/hub/hooks.h"
#include "engine/hub/recovery.h"
#include "engine/prochub.h"

struct ph_hub;
struct ph_job;
struct ph_spec;
struct ph_supervision;

enum { PH_FAILED_JOBS = 100 };
#define PH_WAITS_FOR "waits for " /* the reason begins so; fixed, since other nodes read it */

struct ph_after {
    /* A child that waits is in one of these lists: */
    struct cds_list_head due;   /* to be checked now */
    struct cds_list_head any;   /* at any change */
    struct ph_awaited *awaited; /* at a change of one id; NULL: none */
    uint32_t waiting;
    uint64_t round_ms;         /* time of the next round over all of them; PH_NEVER: one goes on */
    struct ph_hub_timer timer; /* for the next check */
    bool soon;                 /* the next check follows at once */
    bool used;                 /* a request had a spec with `after=` */
    uint64_t failed[PH_FAILED_JOBS]; /* hashes of the ids of failed jobs, the oldest first */
    size_t failed_count;
    struct ph_recovery recovery; /* while it holds, every child waits */
};

/* ---- Waiting (after.c) ----------------------------------------------------------------------- */

void ph_after_init(struct ph_after *);
void ph_after_fini(struct ph_after *);
/* Is a dependency of that spec not ready? Then `why` gets a text such as "waits for db, cache
 * (failed)". */
bool ph_after_lacks(struct ph_hub *, const struct ph_spec *, struct ph_text *why);
/* The same for a child of this node, which may also have to wait for its recovery. */
bool ph_after_holds(struct ph_hub *, const struct ph_child *, const struct ph_spec *,
                    struct ph_text *why);
/* Adds a child that must wait to the list, or removes it. A change of its state also removes it. */
void ph_after_join(struct ph_hub *, struct ph_supervision *);
void ph_after_leave(struct ph_hub *, struct ph_supervision *);
/* Checks soon those that may wait for this child, which runs or was removed. NULL: all. */
void ph_after_changed(struct ph_hub *, const char *id, size_t length);
/* The child has another spec: if it waits, it is checked soon. */
void ph_after_review(struct ph_hub *, struct ph_supervision *);
/* Call before a child is not wanted any more: it has ended by itself, or is stopped or forgotten.
 * Only the latest end of an id counts. `failed`: it is a job, and was not successful. */
void ph_after_ended(struct ph_hub *, const char *id, size_t length, bool failed);
bool ph_after_has_failed(struct ph_hub *, const char *id, size_t length);

/* The next id in a spec's list, or NULL. Begin with the list itself in `*rest`. */
const char *ph_after_next(const char **rest, size_t *length);
/* The wanted spec of that id on any node, and the child's state. NULL: the id is not wanted. */
const struct ph_spec *ph_after_find(struct ph_hub *, const char *id, size_t length,
                                    enum ph_state *state);

/* ---- Circles (after_circle.c) and order (after_order.c) -------------------------------------- */

/* Returns PH_EREFUSED with a path such as "a -> b -> a" if children with that spec would wait for
 * themselves. Follows at most PH_AFTER_CHAIN ids. */
enum { PH_AFTER_CHAIN = 1000 };
PH_MUST_CHECK int ph_after_check(struct ph_hub *, const struct ph_ids *, const struct ph_spec *,
                                 struct ph_error *);
/* Sorts the ids of a job, with their specs: a child is stopped before its dependencies, and started
 * or restarted after them. With many ids that goes on as the job's chore. */
void ph_after_sort(struct ph_hub *, struct ph_job *);
/* Gives that up, if it is under way. */
void ph_after_end_sort(struct ph_job *);

#endif
