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
    PH_REPORT_CONSENTS,    /* the instance has put a move off, and may be asked again now */
    PH_REPORT_MERGED,      /* result of a merge: `exit->value`, and `exit->text` for a failure */
    PH_REPORT_SNAPSHOT, /* the instance continues; it has `state`, or `exit->text` says why not */
    PH_REPORT_NOTE,     /* something for the history: `note` and `text` */
};

/* `exit->value` of a SAVE_FAILED: the instance puts it off; there is no room for its state. */
enum { PH_SAVE_DEFERRED = 1, PH_SAVE_CROWDED };

struct ph_child_report {
    enum ph_report_type type;
    uint32_t instance;
    const struct ph_exit *exit; /* borrowed; for DOWN, NULL: exit code 0 */
    /* Owned. For DOWN it has data if the state was saved, or if the instance could not load it. */
    struct ph_text state;
    struct ph_block_hashes hashes; /* owned; hashes of the state's blocks, or none */
    const char *note, *text;       /* borrowed */
    union {
        uint32_t more_ms;
        uint32_t bytes; /* ENDING: of the state */
    };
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

/* Any thread: the instance runs and is ready. */
void ph_kind_up(struct ph_child *, uint32_t instance);
/* It is a standby instance. */
void ph_kind_prepared(struct ph_child *, uint32_t instance);
/* The instance has ended. `exit` is copied. `unused` is the state that it could not load, if it
 * could not begin at all (moved); otherwise it has no data. */
void ph_kind_down(struct ph_child *, uint32_t instance, const struct ph_exit *,
                  struct ph_text *unused);
/* The instance has ended after a SAVE. The state and its hashes, if there are any, are moved. An
 * empty state also has data in the report, to distinguish it from none. */
void ph_kind_down_saved(struct ph_child *, uint32_t instance, struct ph_text *state,
                        struct ph_block_hashes *);
/* A state of that size is saved, and the instance was told to end. ph_kind_down_saved follows. */
void ph_kind_ending(struct ph_child *, uint32_t instance, uint32_t bytes);
/* The instance was told to end, and asks for that much time from now on. */
void ph_kind_asks_time(struct ph_child *, uint32_t instance, uint32_t more_ms);
/* The instance continues after a COPY. `state`, which is moved, is its state at that time. */
void ph_kind_copied(struct ph_child *, uint32_t instance, struct ph_text *state);
/* The answer to a SNAPSHOT: the state, which is moved, or why there is none. */
void ph_kind_snapshot(struct ph_child *, uint32_t instance, struct ph_text *state);
void ph_kind_no_snapshot(struct ph_child *, uint32_t instance, const char *why);
void ph_kind_snapshot_too_large(struct ph_child *, uint32_t instance, const char *why);
/* The instance could not be saved, and continues. */
void ph_kind_not_saved(struct ph_child *, uint32_t instance, const char *why);
void ph_kind_deferred(struct ph_child *, uint32_t instance, const char *why);
void ph_kind_crowded(struct ph_child *, uint32_t instance); /* see in_transit.h */
/* The instance is ready for the move that it has put off. At most once for each refusal. */
void ph_kind_consents(struct ph_child *, uint32_t instance);
/* The result of a MERGE. With a `code` other than 0 the instance's state has not changed. */
void ph_kind_merged(struct ph_child *, uint32_t instance, int code, const char *why);
/* Any thread, in a read section: something for the history, such as "handler_slow" or
 * "watchdog_late". */
void ph_kind_note(struct ph_child *, const char *type, const char *text);

#endif
