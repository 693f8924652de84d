/*
 * The forms of output, one vtable each. Private to row.c, form_table.c and form_json.c.
 *
 * row.c turns each value into a cell and passes it to the form, which appends text to `out`. row.c
 * writes `out` to the sink after a row if it is large enough, on a flush, and at the end.
 */
#ifndef PH_IPC_OUTPUT_ROW_FORM_H
#define PH_IPC_OUTPUT_ROW_FORM_H

#include "ipc/output/row.h"

enum ph_cell_type { PH_CELL_NULL, PH_CELL_TEXT, PH_CELL_NUMBER, PH_CELL_BOOL, PH_CELL_TIME };

struct ph_cell {
    enum ph_cell_type type;
    const char *text;
    size_t length;
    uint64_t number; /* also for BOOL: 0 or 1 */
    int64_t wall_ms;
};

struct ph_row_table;

struct ph_row_form {
    void (*cell)(struct ph_rows *, const struct ph_column *, const struct ph_cell *);
    void (*end_row)(struct ph_rows *); /* called after the last cell of a row */
    void (*flush)(struct ph_rows *);   /* appends the rows that are kept back; may be NULL */
    void (*finish)(struct ph_rows *);  /* appends the rest and frees the form's memory */
    bool other;                        /* prints the rows of ph_rows_other */
};

struct ph_rows {
    struct ph_sink *sink;
    const struct ph_row_form *form;
    const char *type;
    const struct ph_column *columns;
    size_t count;
    bool single;
    bool wide; /* print the wide columns, too */

    bool other; /* the current row has a type and columns of its own */
    const char *row_type;
    const struct ph_column *row_columns;
    size_t row_count;
    size_t column; /* index of the next value's column */
    uint64_t rows; /* number of finished rows */

    struct ph_text out;
    struct ph_row_table *table;
    int error; /* error of the sink, or 0 */
};

extern const struct ph_row_form ph_row_json, ph_row_jsonl, ph_row_table, ph_row_tsv;

/* Prints a list as "a,b" or a map as "k=v,l=w"; `put` prints each part. */
void ph_row_put_parts(struct ph_text *, const struct ph_cell *, bool map,
                      void (*put)(struct ph_text *, const char *text, size_t length));

/* Prints JSON text on one line. Control bytes become blanks: outside of strings they are white
 * space, and valid strings have none. */
void ph_row_put_json(struct ph_text *, const char *text, size_t length);

#endif
