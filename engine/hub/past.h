/*
 * Remembers children that do not run any more, because they were stopped or have ended by
 * themselves.
 *
 * Such a child stays in the registry of the node where it ran, in a state beyond enum ph_state. So
 * `start`, `restart`, `logs`, `child` and `history` still know its id. For everything else it does
 * not exist: ph_registry_find_rcu and ph_registry_each_rcu skip it. A new child with that id
 * replaces it.
 *
 * Only for the hub's actor. The latest `remember` (hub option) of a hub are remembered, and all
 * that a configuration names: their number is limited by the configuration.
 */
#ifndef PH_ENGINE_HUB_PAST_H
#define PH_ENGINE_HUB_PAST_H

#include <stdbool.h>
#include <stddef.h>

#include "engine/child/child.h"
#include "engine/hub/hooks.h"
#include "engine/prochub.h"

struct ph_hub;
struct ph_spec;

struct ph_past {
    /* Those that count towards the limit, oldest first. */
    struct ph_child *first, *last;
    uint64_t count, displaced;     /* the latter: how many had to make room so far */
    uint64_t runs_ok, runs_failed; /* of jobs that have ended here, with or without `every=` */
    /* With a journal (engine/cluster/journal_past.c): the first of them that is not on the disk,
     * which has those before it, and the ids that it has, but that are remembered no more. */
    bool saves;
    bool restores; /* it is being read, and `remember` is not known yet */
    struct ph_child *unsaved;
    struct ph_ids dropped;
    struct ph_hub_timer trimming; /* armed while ph_past_review has some left */
    struct ph_past_ended *ended;  /* those of the present step, or NULL */
};

/* What a stop makes of a child in that state. A job that is `failed` although it is never restarted
 * could not be taken over, and may have run to its end elsewhere: `start all` must leave it out. */
enum ph_child_past ph_past_after_stop(const struct ph_spec *, enum ph_state);

/* Remembers a child that is being retired. Its unread messages are refused, including those that
 * are being sent at this moment. */
void ph_past_keep(struct ph_hub *, struct ph_child *, enum ph_child_past state);

/* Remembers a child that did not run on this node since it started, as if it had ended here. Does
 * nothing if the id is known. `exit` is moved; NULL: it is not known how it ended. */
void ph_past_add(struct ph_hub *, enum ph_child_past state, const char *id, size_t length,
                 struct ph_spec *, struct ph_exit *exit);

/* Replaces the spec of a remembered child with a line of a configuration. Takes the reference. */
void ph_past_update(struct ph_hub *, struct ph_child *, struct ph_spec *);

/* Forgets the oldest ones beyond `remember`, so many at most. */
void ph_past_trim(struct ph_hub *, uint64_t most);
/* `remember` may have been lowered: forgets all those, in as many steps as that takes. */
void ph_past_review(struct ph_hub *);

/* The remembered child with that id, or NULL. */
struct ph_child *ph_past_find(const struct ph_hub *, const char *id, size_t length);

/* The next one in that list, or NULL. */
static inline struct ph_child *ph_past_newer(const struct ph_child *child)
{
    return ph_deref(child->remembered.newer);
}

/* If there are `ended` ones, and before ph_registry_reclaim: begins their grace period. */
void ph_past_end_step(struct ph_past *);

void ph_past_fini(struct ph_past *);

/* Forgets a child. Returns false if none with that id is remembered. */
bool ph_past_forget(struct ph_hub *, const char *id, size_t length);
/* The same for one that was found. */
void ph_past_drop(struct ph_hub *, struct ph_child *);

#endif
