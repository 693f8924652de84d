/*
 * The source of a hot move keeps the child's state for `hot.retention`, because the target may die
 * before anybody else has that state. The child then starts here again with it. Part of a hub's
 * cluster half (cluster.h); the hub's actor only.
 *
 * Limit: PH_RETAINED_BYTES_MAX in all. A state that does not fit any more is not kept.
 */
#ifndef PH_ENGINE_CLUSTER_RETENTION_H
#define PH_ENGINE_CLUSTER_RETENTION_H

#include <urcu/list.h>

#include "engine/hub/hub.h"

struct ph_claim;
struct ph_entry;
struct ph_transfer;

enum {
    PH_RETAINED_BYTES_MAX = 64 * 1024 * 1024,
    PH_RETAINED_OVERHEAD = 256, /* what the records of one state count on top of its bytes */
};

struct ph_retention {
    struct cds_list_head states; /* the oldest first */
    uint64_t bytes;
    struct ph_hub_timer timer; /* for the oldest one */
};

void ph_retention_init(struct ph_retention *);
void ph_retention_fini(struct ph_retention *);
void ph_retention_review(struct ph_hub *); /* hot.retention may have changed */

/* The child has moved again, so a state that is kept of it is outdated. */
void ph_retention_drop(struct ph_hub *, struct ph_entry *);
/* Before placements go, which may be all that tells of a restart by a request. */
void ph_retention_drop_if_restarted(struct ph_hub *, struct ph_entry *);
/* After ph_retention_drop: it has left by that move, with that state. Takes the state over if it is
 * kept. */
void ph_retention_keep(struct ph_hub *, const struct ph_transfer *, struct ph_text *state);
/* For a child that starts here again: moves its state out, and gives its claim. False: there is
 * none. */
bool ph_retention_take(struct ph_hub *, struct ph_entry *, struct ph_text *state,
                       struct ph_claim *);

#endif
