/*
 * A page is one of the screens of the console, between title bar and key bar.
 *
 * It is a constant vtable and a state, and does no I/O. `update` says which data it wants, `key`
 * turns an action into a new state or a request, and `draw` shows the data of the model. `draw` has
 * no side effects: the same model, state and size give the same cells. Only for the UI thread.
 */
#ifndef PH_TUI_VIEW_PAGE_H
#define PH_TUI_VIEW_PAGE_H

#include "tui/terminal/theme.h"
#include "tui/view/human.h"
#include "tui/view/stream.h"
#include "tui/view/table.h"

/* From these widths on a page has a pane beside its list, and the overview is a dashboard. */
enum { PH_WIDE_COLS = 120, PH_DASHBOARD_COLS = 160 };

/* What the screen has to do after a key. */
enum ph_reaction {
    PH_REACT_NONE,   /* the action is not the page's own */
    PH_REACT_UPDATE, /* the state has changed */
    PH_REACT_REFUSE, /* show the text as an error */
    PH_REACT_RUN,    /* run the text; if it changes something, after a question */
    PH_REACT_EDIT,   /* the same, after the operator has completed it */
    PH_REACT_GO,     /* go to `page`, and give it the action `then` with the text */
};

/* An action for a page, and its answer. */
struct ph_request {
    enum ph_action action;
    const char *argument;      /* "": there is none */
    const struct ph_json *row; /* at the cursor, or NULL */

    struct ph_text text;
    unsigned page;
    enum ph_action then;
};

struct ph_page {
    const char *name;   /* name in `view children` */
    const char *title;  /* text in the title bar */
    size_t state_bytes; /* the state begins as zeros, and owns no memory */
    /* Called after a change of data, size or state: moves the cursor to a valid row and fills
     * `wants`. */
    void (*update)(void *state, struct ph_model *, int rows, int cols, struct ph_wants *);
    enum ph_reaction (*key)(void *state, struct ph_model *, struct ph_request *);
    void (*draw)(const void *state, const struct ph_model *, struct ph_grid *);
    /* The field of the heading at that place, or NULL. May be NULL itself. */
    const char *(*heading_at)(const void *state, int row, int col);
};

const struct ph_page *ph_page_at(unsigned index);

extern const struct ph_page ph_page_overview, ph_page_children, ph_page_events, ph_page_moves,
    ph_page_hooks, ph_page_logs, ph_page_nodes;

/* ---- Help for pages ---- */

enum ph_reaction ph_page_refuse(struct ph_request *, const char *why);
/* Requests `VERB WORD`, where the word is that member of the row at the cursor. */
enum ph_reaction ph_page_run(struct ph_request *, const char *verb, const char *key);
/* Appends the tagged children as a TARGET, or else the child of the row. False: there is none. */
bool ph_put_target(struct ph_text *, const struct ph_tags *, const struct ph_json *row);

/* A reason without the number of restarts in front, which would push the cause out of sight. */
const char *ph_short_reason(const char *reason);

/* Draws the first line of a page. */
void ph_page_summary(struct ph_grid *, const char *left, const char *right);
/* Cuts `rows` rows off the top of `rest`, draws a heading in the first, and returns the others. */
struct ph_grid ph_page_pane(struct ph_grid *rest, int rows, const char *heading);
/* Cuts `rest` to `cols` columns, draws a line beside them, and returns what is beyond it. */
struct ph_grid ph_page_beside(struct ph_grid *rest, int cols);
/* Draws a label and a wrapped text at the top of `rest`, and cuts them off. Nothing for "". */
void ph_page_fact(struct ph_grid *rest, const char *label, uint16_t style, const char *text);

/* ---- Parts of pages that others show, too; each draws the data of its slot ---- */

/* `quiet` leaves out what changes while nothing happens. */
void ph_nodes_draw(struct ph_grid *, const struct ph_model *, uint64_t top, bool quiet);
size_t ph_nodes_rows(const struct ph_model *);
/* Describes the result of `plan`, in sentences. */
void ph_nodes_put_plan(const struct ph_json *plan, struct ph_text *out);
void ph_moves_draw(struct ph_grid *, const struct ph_model *, uint64_t top);
void ph_events_draw(struct ph_grid *, const struct ph_model *, uint64_t top);
void ph_logs_draw_latest(struct ph_grid *, const struct ph_model *, bool names);
extern const struct ph_table_column ph_children_columns[];

#endif
