/*
 * A list with a cursor. The cursor belongs to a row, not to a place: if rows come or go above it,
 * list and cursor move with that row. A zeroed struct is at the top, and stays there until the
 * operator chooses a row. Only for the UI thread.
 */
#ifndef PH_TUI_VIEW_LIST_H
#define PH_TUI_VIEW_LIST_H

#include "tui/terminal/cell.h"
#include "tui/view/data.h"
#include "tui/view/keys.h"

struct ph_list {
    uint64_t count, cursor, top;
    bool chosen;   /* the operator has moved the cursor */
    uint64_t mark; /* hash of the row at the cursor; 0: take it from the next data */
    /* Where the rows are in the grid of the page. */
    int row, col, rows, cols;
};

/* Moves a cursor among `count` rows, of which `shown` are visible. False: the action is no move. */
bool ph_cursor_key(enum ph_action, uint64_t count, uint64_t shown, uint64_t *cursor);

void ph_list_place(struct ph_list *, int row, int col, int rows, int cols);
/* The same as ph_cursor_key. PH_ACTION_SELECT chooses the row that the cursor is on. */
bool ph_list_key(struct ph_list *, enum ph_action);
/* Puts the cursor on the row at that place of the page. False: there is none. */
bool ph_list_click(struct ph_list *, int row, int col);
void ph_list_reset(struct ph_list *);

/* What tells a row from others: the hash of its id, name, time and the like. */
uint64_t ph_list_mark(const struct ph_json *row);
/* The cursor, which is on that row, stays with it from now on. */
void ph_list_choose(struct ph_list *, const struct ph_json *row);
/* Moves the cursor, and keeps it on the same line of the screen. */
void ph_list_shift(struct ph_list *, uint64_t cursor);
/* Keeps the cursor inside the list and visible. */
void ph_list_settle(struct ph_list *, uint64_t count);
/* Both for new data, whose first row is row `first` of the list. Returns the row at the cursor. */
const struct ph_json *ph_list_follow(struct ph_list *, const struct ph_data *, uint64_t first,
                                     uint64_t count);

void ph_list_draw_cursor(const struct ph_list *, struct ph_grid *page);

#endif
