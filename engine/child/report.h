/* What instances report to their hub. kind.h says when. */
#ifndef PH_ENGINE_CHILD_REPORT_H
#define PH_ENGINE_CHILD_REPORT_H

#include "engine/child/kind.h"

enum ph_report_type {
    PH_REPORT_UP,          /* the instance runs and is ready */
    PH_REPORT_STANDBY,     /* the instance exists and waits for its activation */
    PH_REPORT_ENDING,      /* the state is saved, and the instance was told to end */
    PH_REPORT_ASKS_TIME,   /* the instance was told to end, and needs `more_ms` from now on */
    PH_REPORT_DOWN,        /* the instance has ended; nothing more is reported about it */
    PH_REPORT_COPIED,      /* the instance continues; `state` is a copy of its state */
    PH_REPORT_SAVE_FAILED, /* the instance continues; `exit->text` says why it was not saved */
    PH_REPORT_MERGED,      /* result of a merge: `exit->value`, and `exit->text` for a failure */
    PH_REPORT_NOTE,        /* something for the history: `note` and `text` */
};

enum { PH_SAVE_DEFERRED = 1 }; /* `exit->value` of a SAVE_FAILED: the instance puts it off */

struct ph_child_report {
    enum ph_report_type type;
    uint32_t instance;
    const struct ph_exit *exit; /* borrowed; for DOWN, NULL: exit code 0 */
    /* Owned. For DOWN it has data if the state was saved, or if the instance could not load it. */
    struct ph_text state;
    struct ph_block_hashes hashes; /* owned; hashes of the state's blocks, or none */
    const char *note, *text;       /* borrowed */
    uint32_t more_ms;
};

/* An order was carried out without trouble: UP, STANDBY, or DOWN with exit code 0. */
struct ph_plain_report {
    struct ph_child *child; /* borrowed: it exists until its `down` was handled */
    uint32_t instance;
    enum ph_report_type type;
    struct ph_text state; /* owned; has data if the instance was saved */
};

/* The reports of up to PH_ORDER_BATCH children, which the hub handles in one step. */
struct ph_plain_reports {
    struct ph_plain_report *list; /* owned */
    unsigned count;
};

void ph_plain_reports_fini(struct ph_plain_reports *);

#endif
