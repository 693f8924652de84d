/* Rows and errors of commands: takes typed values and passes them to one of the forms (row_form.h),
 * then writes the result to the sink. */
#include "ipc/output/row.h"

#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "ipc/output/row_form.h"

enum { PIECE_BYTES = 16 * 1024 };

static const struct {
    const char *name;
    enum ph_form form;
} form_names[] = {
    {.name = "table", .form = PH_FORM_TABLE}, {.name = "wide", .form = PH_FORM_WIDE},
    {.name = "json", .form = PH_FORM_JSON},   {.name = "jsonl", .form = PH_FORM_JSONL},
    {.name = "tsv", .form = PH_FORM_TSV},
};

bool ph_form_parse(const char *text, enum ph_form *form)
{
    for (size_t i = 0; i < PH_COUNT_OF(form_names); i++) {
        if (strcmp(text, form_names[i].name) != 0)
            continue;
        *form = form_names[i].form;
        return true;
    }
    return false;
}

/* ---- The sink ------------------------------------------------------------------------------ */

static int append_data(struct ph_sink *sink, const char *bytes, size_t length)
{
    ph_text_append(ph_container_of(sink, struct ph_text_sink, sink)->text, bytes, length);
    return 0;
}

static int drop_note(struct ph_sink *sink, enum ph_note_kind kind, const char *bytes, size_t length)
{
    (void)kind;
    (void)sink;
    (void)bytes;
    (void)length;
    return 0;
}

struct ph_text_sink ph_text_sink(struct ph_text *text)
{
    return (struct ph_text_sink){.sink = {.data = append_data, .note = drop_note}, .text = text};
}

static int write_out(struct ph_rows *rows)
{
    if (rows->error == 0 && rows->out.length)
        rows->error = rows->sink->data(rows->sink, rows->out.data, rows->out.length);
    ph_text_clear(&rows->out);
    return rows->error;
}

/* ---- Rows ---------------------------------------------------------------------------------- */

static void begin_row(struct ph_rows *rows)
{
    rows->other = false;
    rows->row_type = rows->type;
    rows->row_columns = rows->columns;
    rows->row_count = rows->count;
    rows->column = 0;
}

struct ph_rows *ph_rows_begin(struct ph_sink *sink, enum ph_form form, const char *type,
                              const struct ph_column *columns, size_t count, bool single)
{
    static const struct ph_row_form *const forms[] = {
        [PH_FORM_TABLE] = &ph_row_table, [PH_FORM_WIDE] = &ph_row_table,
        [PH_FORM_JSON] = &ph_row_json,   [PH_FORM_JSONL] = &ph_row_jsonl,
        [PH_FORM_TSV] = &ph_row_tsv,
    };
    struct ph_rows *rows = ph_alloc(sizeof *rows);
    rows->sink = sink;
    rows->form = forms[form];
    rows->type = type;
    rows->columns = columns;
    rows->count = count;
    rows->single = single;
    rows->wide = form != PH_FORM_TABLE;
    begin_row(rows);
    return rows;
}

static void put_cell(struct ph_rows *rows, const struct ph_cell *cell)
{
    ph_assert(rows->column < rows->row_count);
    const struct ph_column *column = &rows->row_columns[rows->column];
    if ((!column->wide || rows->wide) && (!rows->other || rows->form->other))
        rows->form->cell(rows, column, cell);
    rows->column++;
}

void ph_rows_text(struct ph_rows *rows, const char *text, size_t length)
{
    struct ph_cell cell = {
        .type = text ? PH_CELL_TEXT : PH_CELL_NULL, .text = text, .length = length};
    put_cell(rows, &cell);
}

void ph_rows_str(struct ph_rows *rows, const char *text)
{
    ph_rows_text(rows, text, text ? strlen(text) : 0);
}

void ph_rows_uint(struct ph_rows *rows, uint64_t value)
{
    ph_assert(rows->column < rows->row_count);
    struct ph_cell cell = {.type = PH_CELL_NUMBER, .number = value};
    if (value == UINT64_MAX && rows->row_columns[rows->column].type == PH_COLUMN_NULLABLE)
        cell.type = PH_CELL_NULL;
    put_cell(rows, &cell);
}

void ph_rows_bool(struct ph_rows *rows, bool value)
{
    struct ph_cell cell = {.type = PH_CELL_BOOL, .number = value};
    put_cell(rows, &cell);
}

void ph_rows_time(struct ph_rows *rows, int64_t wall_ms)
{
    struct ph_cell cell = {.type = PH_CELL_TIME, .wall_ms = wall_ms};
    put_cell(rows, &cell);
}

void ph_rows_other(struct ph_rows *rows, const char *type, const struct ph_column *columns,
                   size_t count)
{
    ph_assert(rows->column == 0);
    rows->other = true;
    rows->row_type = type;
    rows->row_columns = columns;
    rows->row_count = count;
}

int ph_rows_end_row(struct ph_rows *rows)
{
    while (rows->column < rows->row_count)
        ph_rows_str(rows, NULL);
    if (!rows->other || rows->form->other) {
        rows->form->end_row(rows);
        rows->rows++;
    }
    begin_row(rows);
    return rows->out.length >= PIECE_BYTES ? write_out(rows) : rows->error;
}

int ph_rows_flush(struct ph_rows *rows)
{
    if (rows->form->flush)
        rows->form->flush(rows);
    return write_out(rows);
}

int ph_rows_finish(struct ph_rows *rows)
{
    rows->form->finish(rows);
    int error = write_out(rows);
    ph_text_fini(&rows->out);
    ph_free(rows);
    return error;
}

void ph_rows_value(struct ph_rows *rows, const struct ph_object_value *value)
{
    switch (value->column.type) {
    case PH_COLUMN_TEXT:
    case PH_COLUMN_LIST:
    case PH_COLUMN_MAP:
    case PH_COLUMN_JSON:
        if (value->length)
            ph_rows_text(rows, value->text, value->length);
        else
            ph_rows_str(rows, value->text);
        return;
    case PH_COLUMN_UINT:
    case PH_COLUMN_DURATION:
    case PH_COLUMN_BYTES:
    case PH_COLUMN_NULLABLE:
        ph_rows_uint(rows, value->number);
        return;
    case PH_COLUMN_BOOL:
        ph_rows_bool(rows, value->number);
        return;
    case PH_COLUMN_TIME:
        ph_rows_time(rows, (int64_t)value->number);
        return;
    }
}

int ph_rows_object(struct ph_sink *sink, enum ph_form form, const char *type,
                   const struct ph_object_value *values)
{
    struct ph_column columns[PH_VALUES_MAX];
    size_t count = 0;
    for (; values[count].column.key; count++) {
        ph_assert(count < PH_VALUES_MAX);
        columns[count] = values[count].column;
    }
    struct ph_rows *rows = ph_rows_begin(sink, form, type, columns, count, true);
    for (size_t i = 0; i < count; i++)
        ph_rows_value(rows, &values[i]);
    ph_rows_end_row(rows);
    return ph_rows_finish(rows);
}

/* ---- Errors --------------------------------------------------------------------------------- */

static void say_json(struct ph_text *out, uint32_t line, uint32_t column, int code,
                     const char *message)
{
    enum ph_class class = ph_error_class(code);
    ph_text_printf(out, "{\"t\":\"error\",\"line\":%u,\"column\":%u,\"class\":\"%s\",\"exit\":%d,",
                   line, column, ph_class_name(class), code == PH_ECANCELED ? 130 : (int)class);
    ph_text_put(out, "\"message\":");
    ph_text_json(out, message, strlen(message));
    ph_text_put(out, "}\n");
}

/* Prints a message as one line that is safe for a terminal. Unlike ph_text_printable it keeps a
 * backslash as it is, because messages explain escapes such as \n. */
static void say_line(struct ph_text *out, const char *text)
{
    for (size_t length; *text; text += length) {
        length = strcspn(text, "\\");
        ph_text_printable(out, text, length);
        if (text[length] == '\\')
            ph_text_append(out, text + length++, 1);
    }
}

void ph_say_error(struct ph_sink *sink, enum ph_form form, struct ph_position at, int code,
                  const char *message)
{
    struct ph_text out = PH_TEXT_INIT;
    if (form == PH_FORM_JSON || form == PH_FORM_JSONL) {
        say_json(&out, at.line, at.column, code, message);
    } else {
        say_line(&out, at.script);
        ph_text_printf(&out, ":%u:%u: %s: ", at.line, at.column,
                       ph_class_name(ph_error_class(code)));
        say_line(&out, message);
        ph_text_put(&out, "\n");
    }
    sink->note(sink, PH_NOTE_ERROR, out.data, out.length);
    ph_text_fini(&out);
}

/* No string has these bytes, since its quotes are escaped. */
bool ph_error_amend_exit(const char *bytes, size_t length, int exit_code, struct ph_text *out)
{
    static const char interrupted[] = ",\"exit\":130,";
    const char *found = memmem(bytes, length, interrupted, strlen(interrupted));
    if (!found || *bytes != '{')
        return false;
    const char *rest = found + strlen(interrupted);
    ph_text_append(out, bytes, (size_t)(found - bytes));
    ph_text_printf(out, ",\"exit\":%d,", exit_code);
    ph_text_append(out, rest, (size_t)(bytes + length - rest));
    return true;
}
