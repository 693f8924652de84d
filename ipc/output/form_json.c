/* The forms for programs: JSON, JSON lines and tab-separated text. They print each row at once and
 * keep nothing back. */
#include <string.h>

#include "ipc/output/row_form.h"

/* Takes the next part of a list or map, and moves *at behind it. False: there is none left. The
 * values of a map are any text of a user, so only NUL can separate them. */
static bool next_part(const char **at, const char *end, bool map, const char **part, size_t *length)
{
    if (*at >= end)
        return false;
    const char *mark = memchr(*at, map ? '\0' : '\x1f', (size_t)(end - *at));
    *part = *at;
    *length = (size_t)((mark ? mark : end) - *at);
    *at += *length + 1;
    return true;
}

void ph_row_put_parts(struct ph_text *out, const struct ph_cell *cell, bool map,
                      void (*put)(struct ph_text *, const char *text, size_t length))
{
    const char *at = cell->text, *end = at + cell->length, *part;
    size_t length;
    for (size_t i = 0; next_part(&at, end, map, &part, &length); i++) {
        ph_text_put(out, i ? "," : "");
        put(out, part, length);
        if (!map)
            continue;
        ph_text_put(out, "=");
        if (next_part(&at, end, map, &part, &length))
            put(out, part, length);
    }
}

void ph_row_put_json(struct ph_text *out, const char *text, size_t length)
{
    for (size_t at = 0; at < length;) {
        size_t from = at;
        while (at < length && (unsigned char)text[at] >= 0x20 && text[at] != 0x7f)
            at++;
        ph_text_append(out, text + from, at - from);
        ph_text_put(out, at < length ? " " : "");
        at++;
    }
}

static void put_number(struct ph_text *out, uint64_t number)
{
    ph_text_printf(out, "%llu", (unsigned long long)number);
}

/* ---- JSON ----------------------------------------------------------------------------------- */

/* The parts of a list, or the keys and values of a map. */
static void put_json_parts(struct ph_text *out, const struct ph_cell *cell, bool map)
{
    const char *at = cell->text, *end = at + cell->length, *part, *between = "";
    size_t length;
    ph_text_put(out, map ? "{" : "[");
    while (cell->length && next_part(&at, end, map, &part, &length)) {
        ph_text_put(out, between);
        ph_text_json(out, part, length);
        between = ",";
        if (!map)
            continue;
        ph_text_put(out, ":");
        if (!next_part(&at, end, map, &part, &length))
            length = 0;
        ph_text_json(out, part, length);
    }
    ph_text_put(out, map ? "}" : "]");
}

static void put_json_text(struct ph_text *out, enum ph_column_type type, const struct ph_cell *cell)
{
    if (type == PH_COLUMN_LIST)
        put_json_parts(out, cell, false);
    else if (type == PH_COLUMN_MAP)
        put_json_parts(out, cell, true);
    else if (type == PH_COLUMN_JSON && cell->length)
        ph_row_put_json(out, cell->text, cell->length);
    else if (type == PH_COLUMN_JSON)
        ph_text_put(out, "null");
    else
        ph_text_json(out, cell->text, cell->length);
}

static void put_json_value(struct ph_text *out, enum ph_column_type type,
                           const struct ph_cell *cell)
{
    switch (cell->type) {
    case PH_CELL_NULL:
        ph_text_put(out, type == PH_COLUMN_LIST ? "[]" : type == PH_COLUMN_MAP ? "{}" : "null");
        break;
    case PH_CELL_TEXT:
        put_json_text(out, type, cell);
        break;
    case PH_CELL_NUMBER:
        put_number(out, cell->number);
        break;
    case PH_CELL_BOOL:
        ph_text_put(out, cell->number ? "true" : "false");
        break;
    case PH_CELL_TIME:
        ph_text_put(out, "\"");
        ph_text_time(out, cell->wall_ms);
        ph_text_put(out, "\"");
        break;
    }
}

/* Begins an object with its type, "t". */
static void begin_object(struct ph_rows *rows)
{
    ph_text_put(&rows->out, "{\"t\":");
    ph_text_json(&rows->out, rows->row_type, strlen(rows->row_type));
}

static void lines_cell(struct ph_rows *rows, const struct ph_column *column,
                       const struct ph_cell *cell)
{
    if (rows->column == 0)
        begin_object(rows);
    ph_text_put(&rows->out, ",");
    ph_text_json(&rows->out, column->key, strlen(column->key));
    ph_text_put(&rows->out, ":");
    put_json_value(&rows->out, column->type, cell);
}

static void lines_end_row(struct ph_rows *rows)
{
    if (rows->row_count == 0)
        begin_object(rows);
    ph_text_put(&rows->out, "}\n");
}

static void finish_nothing(struct ph_rows *rows)
{
    (void)rows;
}

const struct ph_row_form ph_row_jsonl = {
    .cell = lines_cell, .end_row = lines_end_row, .finish = finish_nothing, .other = true};

/* A list is one array: its bracket opens before the first row. */
static void separate(struct ph_rows *rows)
{
    if (!rows->single)
        ph_text_put(&rows->out, rows->rows == 0 ? "[" : ",");
}

static void value_cell(struct ph_rows *rows, const struct ph_column *column,
                       const struct ph_cell *cell)
{
    if (rows->column == 0)
        separate(rows);
    lines_cell(rows, column, cell);
}

static void value_end_row(struct ph_rows *rows)
{
    if (rows->row_count == 0) {
        separate(rows);
        begin_object(rows);
    }
    ph_text_put(&rows->out, "}");
}

static void value_finish(struct ph_rows *rows)
{
    if (!rows->single)
        ph_text_put(&rows->out, rows->rows == 0 ? "[]\n" : "]\n");
    else if (rows->rows)
        ph_text_put(&rows->out, "\n");
}

const struct ph_row_form ph_row_json = {
    .cell = value_cell, .end_row = value_end_row, .finish = value_finish, .other = true};

/* ---- Tab-separated text ---------------------------------------------------------------------- */

/* Tab-separated text has one line for each row, with the raw values of all columns and without a
 * heading. A missing value is an empty text. A tab, newline, carriage return or backslash in a text
 * is printed as \t, \n, \r or \\, any other control byte as \xNN. */
static void put_tsv_text(struct ph_text *out, const char *text, size_t length)
{
    static const char special[] = "\t\n\r", names[] = "tnr";
    for (size_t at = 0; at < length;) {
        size_t from = at;
        at += ph_plain_length(text + at, length - at);
        while (at < length && (text[at] == '\0' || !strchr(special, text[at])))
            at++;
        ph_text_printable(out, text + from, at - from);
        if (at < length)
            ph_text_printf(out, "\\%c", names[strchr(special, text[at]) - special]);
        at++;
    }
}

static void put_tsv_value(struct ph_text *out, enum ph_column_type type, const struct ph_cell *cell)
{
    switch (cell->type) {
    case PH_CELL_NULL:
        break;
    case PH_CELL_TEXT:
        if (type == PH_COLUMN_LIST || type == PH_COLUMN_MAP)
            ph_row_put_parts(out, cell, type == PH_COLUMN_MAP, put_tsv_text);
        else if (type == PH_COLUMN_JSON)
            ph_row_put_json(out, cell->text, cell->length);
        else
            put_tsv_text(out, cell->text, cell->length);
        break;
    case PH_CELL_NUMBER:
        put_number(out, cell->number);
        break;
    case PH_CELL_BOOL:
        ph_text_put(out, cell->number ? "true" : "false");
        break;
    case PH_CELL_TIME:
        ph_text_time(out, cell->wall_ms);
        break;
    }
}

static void tsv_cell(struct ph_rows *rows, const struct ph_column *column,
                     const struct ph_cell *cell)
{
    if (rows->column)
        ph_text_put(&rows->out, "\t");
    put_tsv_value(&rows->out, column->type, cell);
}

static void tsv_end_row(struct ph_rows *rows)
{
    ph_text_put(&rows->out, "\n");
}

const struct ph_row_form ph_row_tsv = {
    .cell = tsv_cell, .end_row = tsv_end_row, .finish = finish_nothing};
