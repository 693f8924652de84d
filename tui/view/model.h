/*
 * The model holds all data that pages can show, and the choices of the operator that they share.
 *
 * It belongs to the UI thread. New data replaces old data as a whole (ph_model_take). So a screen
 * depends only on the model, the state of the page and the size. Each slot has the limits of
 * data.h.
 */
#ifndef PH_TUI_VIEW_MODEL_H
#define PH_TUI_VIEW_MODEL_H

#include <stdbool.h>
#include <stdint.h>

#include "engine/base/limits.h"
#include "tui/view/data.h"
#include "tui/view/tags.h"

/* The kinds of data that the console requests from a node, in the order in which it does. */
enum ph_slot {
    PH_SLOT_STATUS,
    PH_SLOT_QUESTION, /* what a command would affect, by node */
    PH_SLOT_AFFECTED, /* the same, child by child */
    PH_SLOT_DETAIL,
    PH_SLOT_THEN, /* the status at the moment that is shown */
    PH_SLOT_NODES,
    PH_SLOT_LOCKS,
    PH_SLOT_HOOKS,
    PH_SLOT_ACTIVITY,
    PH_SLOT_EVENTS,
    PH_SLOT_CAUSES,
    PH_SLOT_MOVES,
    PH_SLOT_FLOW,
    PH_SLOT_CHILDREN,
    PH_SLOT_HELD,    /* newer values for rows whose order is held */
    PH_SLOT_MATCHES, /* children that are to be tagged */
    PH_SLOT_PREVIEW,
    PH_SLOT_LOG,
    PH_SLOT_TROUBLE,  /* events of things that went wrong */
    PH_SLOT_UNWELL,   /* children that need an operator */
    PH_SLOT_REPLICAS, /* children that run, and have a replica that fails */
    PH_SLOT_LOAD,     /* the sums of each node */
    PH_SLOT_BUSIEST,
    PH_SLOT_PLAN,
    PH_SLOTS,
};

enum ph_link { PH_LINK_OPENING, PH_LINK_LIVE, PH_LINK_LOST };

enum ph_lag {
    PH_LAG_NONE,
    PH_LAG_STALE,  /* rows are overdue, for example because another node hangs */
    PH_LAG_SILENT, /* the node itself does not answer */
};

struct ph_model {
    struct ph_data *data[PH_SLOTS]; /* NULL: no data yet */
    enum ph_link link;
    struct ph_text problem; /* reason of PH_LINK_LOST */
    bool ascii;
    uint64_t now_ms;    /* monotonic clock, set before drawing */
    int64_t zero_ms;    /* the wall clock at the start of the monotonic one */
    uint64_t status_ms; /* time of the latest snapshot */
    enum ph_lag lag;
    /* Longest remaining time seen for the lock that holds the gate; the whole of its bar. */
    uint64_t lock_whole_ms;
    char lock_holder[PH_NAME_MAX + 1];
    /* The most children that had to move since none had to. */
    uint64_t most_migrating;
    uint64_t paced_from, paced_from_ms; /* their count when it began to fall, and that time */

    /* By the operator. */
    bool paused;
    int64_t at_ms; /* the moment of the past that is shown; 0: the present */
    struct ph_tags tags;
    struct ph_text log_target; /* the TARGET of the logs page; "": all */
};

void ph_model_init(struct ph_model *);
void ph_model_fini(struct ph_model *);

/* Stores the data in its slot, and takes it over. */
void ph_model_take(struct ph_model *, enum ph_slot, struct ph_data *data);
void ph_model_drop(struct ph_model *, enum ph_slot);

/* The status at the moment that is shown, or NULL; and its values, or 0, "" and false. */
const struct ph_json *ph_model_status(const struct ph_model *);
uint64_t ph_model_uint(const struct ph_model *, const char *key);
const char *ph_model_text(const struct ph_model *, const char *key);
bool ph_model_flag(const struct ph_model *, const char *key);

/* The name of the hub; "": not known yet. */
const char *ph_model_hub(const struct ph_model *);

/* The moment that is shown, on the wall clock. */
int64_t ph_model_wall_ms(const struct ph_model *);

/* Remaining time of the lock that holds the gate; UINT64_MAX: it has no deadline. */
uint64_t ph_model_lock_left(const struct ph_model *);
/* Time until all children are where they belong, at the pace so far, but no less than the copy of a
 * large state still takes. UINT64_MAX: not known. */
uint64_t ph_model_moves_left(const struct ph_model *);
/* Does the count stand at the most that a `migrate` has under way? Then it tells no pace. */
bool ph_model_moves_may_be_more(const struct ph_model *);

#endif
