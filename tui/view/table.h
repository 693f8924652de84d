/*
 * Draws rows of data as a table whose columns are described by a constant list.
 *
 * Columns are taken by rank as long as they fit. What is left goes to those that grow: to each as
 * much as its longest value needs, and to the last one the rest. The first two columns of the grid
 * stay free for the cursor and a tag. Only for the UI thread.
 */
#ifndef PH_TUI_VIEW_TABLE_H
#define PH_TUI_VIEW_TABLE_H

#include "tui/terminal/cell.h"
#include "tui/view/model.h"

enum { PH_TABLE_COLUMNS_MAX = 16 };

/* How a value is shown. From PH_AS_NUMBER on it is aligned to the right. */
enum ph_format {
    PH_AS_TEXT,
    PH_AS_STATE, /* with the glyph and the style of the theme */
    PH_AS_CLOCK,
    PH_AS_SINCE,
    PH_AS_NUMBER,
    PH_AS_COUNT,
    PH_AS_SHORT,
    PH_AS_BYTES,
    PH_AS_PERCENT,
    PH_AS_DURATION,
};

/* A list of columns ends with one that has no title. */
struct ph_table_column {
    const char *title, *key;
    int width, rank;
    enum ph_format format;
    int grows_to;      /* 0: its width is fixed */
    const char *field; /* its name for `sort=`, or NULL */
    /* Draws into a grid that is just the cell; NULL: the value of `key` is shown. */
    void (*draw)(struct ph_grid *cell, const struct ph_json *row, const struct ph_model *);
    const char *only_if; /* the column exists only if this member of the status is true; or NULL */
};

/* Written like this, so that the compiler does not miss the fields that follow. */
#define PH_COLUMN(heading, ...)       \
    {                                 \
        .title = heading, __VA_ARGS__ \
    }

struct ph_table_view {
    const struct ph_table_column *columns;
    const struct ph_model *model;
    const char *sorted; /* field whose column is always shown, and marked; may be NULL */
    int skipped;        /* columns of rank 1 to this one are scrolled out */
    int widths[PH_TABLE_COLUMNS_MAX]; /* 0: left out */
};

bool ph_table_has(const struct ph_table_view *, const struct ph_table_column *);
void ph_table_fit(struct ph_table_view *, const struct ph_data *, int cols);
/* Draws a row, or the heading if `row` is NULL. */
void ph_table_draw_row(const struct ph_table_view *, struct ph_grid *, int y,
                       const struct ph_json *row);
/* The column at that place, or NULL. */
const struct ph_table_column *ph_table_column_at(const struct ph_table_view *, int x);

/* All of that for the rows of a slot from `top` on. */
void ph_table_draw(struct ph_grid *, const struct ph_table_column *, const struct ph_model *,
                   enum ph_slot, uint64_t top, const char *if_empty);

/* Says why there are no rows: they have not come yet, the error, or `if_empty`. */
void ph_table_draw_empty(struct ph_grid *, int y, const struct ph_data *, const char *if_empty);

#endif
