/*
 * The data that the screen wants: a command for each slot, and how often to run it.
 *
 * A command has a *topic*, which says what the rows are about, and a *window*, which says which of
 * them are needed. Rows of another topic are never shown. Those of another window are, until the
 * right ones have come, so scrolling does not flicker. Only for the UI thread.
 */
#ifndef PH_TUI_VIEW_WANT_H
#define PH_TUI_VIEW_WANT_H

#include "tui/view/model.h"

/* A new command runs at once. These bits say when it runs again. */
enum {
    PH_ONCE = 0,
    PH_ON_CHANGE = 1 << 0, /* when the status of the node changes */
    PH_POLLED = 1 << 1,    /* every second if that costs next to nothing, else more seldom */
    PH_FOLLOWED = 1 << 2,  /* every second */
    PH_UNPAUSED = 1 << 3,  /* every second while the screen is paused, which does not hold it */
    PH_LIVE = PH_ON_CHANGE | PH_POLLED,
};

struct ph_want {
    struct ph_text command; /* empty: no data is wanted */
    unsigned pace;
    uint64_t tag; /* returned with the data: the topic's hash, and in the lower half the window */
};

struct ph_wants {
    struct ph_want slot[PH_SLOTS];
    int64_t at_ms; /* that of the model: each command gets it as `at=`, and runs once */

    /* What else a page tells the screen. */
    struct ph_text whole;      /* command that prints all rows of the page, for `export` */
    const struct ph_json *row; /* at the cursor, or NULL; valid until the model changes */
    struct ph_list *list;      /* for the mouse, or NULL */
};

void ph_wants_reset(struct ph_wants *, int64_t at_ms);
void ph_wants_fini(struct ph_wants *);

/* Sets the topic. */
void ph_want(struct ph_wants *, enum ph_slot, unsigned pace, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
/* Adds options for the window, which gets that number. */
void ph_want_window(struct ph_wants *, enum ph_slot, uint32_t window, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
/* Makes the topic of a slot, with these options, the command for all rows of the page. */
void ph_want_whole(struct ph_wants *, enum ph_slot, const char *options);

/* Is the data about the topic that is wanted? */
bool ph_want_fits(const struct ph_want *, const struct ph_data *);
/* The data of the slot if it is, else NULL. */
const struct ph_data *ph_wanted(const struct ph_wants *, const struct ph_model *, enum ph_slot);

/* Appends text as one word of the command language. */
void ph_put_word(struct ph_text *, const char *text);
/* Appends ` where EXPR` for a typed filter. A single word is searched in the fields, which end with
 * NULL, unless it is `flag`, a field that stands alone. */
void ph_put_filter(struct ph_text *, const char *typed, const char *flag,
                   const char *const *fields);
/* Narrows a condition to primaries if the hub has replicas. Earlier versions lack that field. */
void ph_put_primary(struct ph_text *out, const struct ph_model *);

/* Continues a hash, which may begin with 0. */
uint64_t ph_hash_text(uint64_t hash, const char *text);

#endif
