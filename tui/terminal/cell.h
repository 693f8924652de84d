/*
 * A grid of cells: the content of a screen, independent of a terminal.
 *
 * The console draws everything into cells, each with a character and a style. So tests can compare
 * a screen as text. Drawing is clipped: positions and sizes outside the grid, also negative ones,
 * draw nothing. Text from elsewhere (ids, logs, errors) may hold control bytes, escape sequences,
 * malformed UTF-8 or bidirectional controls. They are drawn as visible escapes, so they cannot
 * affect the terminal. Only for one thread.
 */
#ifndef PH_TUI_TERMINAL_CELL_H
#define PH_TUI_TERMINAL_CELL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "engine/base/text.h"

enum { PH_CELL_MARKS = 3 };

struct ph_cell {
    uint32_t rune;  /* 0: the right half of a wide character */
    uint16_t style; /* enum ph_style and flags of theme.h, which the grid does not interpret */
    /* Combining characters, then 0. They leave no padding, because rows are compared as bytes. */
    uint16_t marks[PH_CELL_MARKS];
};

/* A part of a grid is also a grid. It shares the cells, and `stride` is the distance from one row
 * to the next. */
struct ph_grid {
    int rows, cols, stride;
    bool ascii; /* draw only ASCII; other characters become '?' */
    struct ph_cell *cells;
};

/* Creates a grid of blank cells. Each size is limited to 0..PH_GRID_MAX. */
enum { PH_GRID_MAX = 1000 };
void ph_grid_init(struct ph_grid *, int rows, int cols, bool ascii);
void ph_grid_fini(struct ph_grid *);

/* The part of the grid inside the given area. The grid must outlive it. */
struct ph_grid ph_grid_part(const struct ph_grid *, int row, int col, int rows, int cols);

/* Cuts `rows` rows off the top of the grid, and returns them. */
struct ph_grid ph_grid_cut(struct ph_grid *, int rows);

/* Draws text in at most `width` columns, with a mark at the end if it is cut. Returns the number of
 * columns, including those outside the grid. */
int ph_grid_put(struct ph_grid *, int row, int col, int width, uint16_t style, const char *text);
int ph_grid_printf(struct ph_grid *, int row, int col, int width, uint16_t style,
                   const char *format, ...) __attribute__((format(printf, 6, 7)));
/* The same, but aligned to the right: it ends in column col + width - 1. */
void ph_grid_put_right(struct ph_grid *, int row, int col, int width, uint16_t style,
                       const char *text);
/* Number of columns that `text` needs. */
int ph_grid_width(const struct ph_grid *, const char *text);
/* Number of bytes at the start of `text` that fit into `width` columns. */
size_t ph_grid_fit(const struct ph_grid *, const char *text, int width);
/* Draws text from column `col` on in as many rows as it needs and the grid has, and returns their
 * number. ph_grid_wrapped_rows only counts them, and needs no cells. */
int ph_grid_wrap(struct ph_grid *, int row, int col, uint16_t style, const char *text);
int ph_grid_wrapped_rows(const struct ph_grid *, int col, const char *text);

/* Draws one character, or `ascii` on an ASCII grid. */
void ph_grid_rune(struct ph_grid *, int row, int col, uint16_t style, uint32_t rune, char ascii);
void ph_grid_fill(struct ph_grid *, int row, int col, int rows, int cols, uint16_t style);
/* Adds flags to the style of the cells. */
void ph_grid_mark(struct ph_grid *, int row, int col, int cols, uint16_t flags);

/* Draws a line across the grid with a heading: "-- LOCKS 2 -----". */
void ph_grid_rule(struct ph_grid *, int row, uint16_t style, const char *heading);
/* Draws a frame around the grid with a heading, and clears the inside. */
void ph_grid_box(struct ph_grid *, uint16_t style, const char *heading);

struct ph_share {
    uint64_t part, whole;
};
/* Draws a bar of `width` columns, such as [####....]. */
void ph_grid_bar(struct ph_grid *, int row, int col, int width, uint16_t style, struct ph_share);
/* Draws one column of a graph, with the height of the grid. */
void ph_grid_column(struct ph_grid *, int col, uint16_t style, struct ph_share);

/* Appends the grid as text, one line for each row, without trailing blanks. */
void ph_grid_dump(const struct ph_grid *, struct ph_text *out);

#endif
