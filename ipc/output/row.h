/*
 * The output of commands: rows of typed values, which are printed as a table, JSON, JSON lines or
 * tab-separated text.
 *
 * A command describes its columns once, in a constant table, and then puts the values of each row.
 * JSON has raw values (numbers, RFC 3339 times); tables have readable ones (units, "-" for a
 * missing value). Text that comes from children is escaped in every form, because it may hold
 * control sequences of a terminal.
 *
 * Output reaches the sink in pieces, so that a million rows need little memory. Tables keep their
 * first 1,000 rows back to find the width of each column.
 */
#ifndef PH_IPC_OUTPUT_ROW_H
#define PH_IPC_OUTPUT_ROW_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "engine/base/text.h"

/* Whoever makes a note says what it is; its text, which may quote a user, does not. The gravest
 * kind is the last. Frames have no kind, so a note from another process counts as an error. */
enum ph_note_kind { PH_NOTE_REMARK, PH_NOTE_WARNING, PH_NOTE_ERROR };

/* Where output goes: `data` is standard output, `note` is standard error. A negative result means
 * that nobody reads the output any more, and the command has to stop. */
struct ph_sink {
    int (*data)(struct ph_sink *, const char *bytes, size_t length);
    int (*note)(struct ph_sink *, enum ph_note_kind, const char *bytes, size_t length);
    bool terminal; /* `data` is a terminal, so it gets no control characters of programs … */
    bool colours;  /* … and it shows colours */
};

/* A sink that appends data to a text, and drops notes. */
struct ph_text_sink {
    struct ph_sink sink;
    struct ph_text *text;
};

struct ph_text_sink ph_text_sink(struct ph_text *text);

enum ph_form { PH_FORM_TABLE, PH_FORM_WIDE, PH_FORM_JSON, PH_FORM_JSONL, PH_FORM_TSV };

/* Reads the name of a form: "table", "wide", "json", "jsonl" or "tsv". False: it is none of
 * them. */
bool ph_form_parse(const char *text, enum ph_form *form);

enum ph_column_type {
    PH_COLUMN_TEXT, /* NULL is null in JSON and "-" in tables */
    PH_COLUMN_UINT,
    PH_COLUMN_BOOL,
    PH_COLUMN_TIME,     /* int64_t, wall-clock ms */
    PH_COLUMN_DURATION, /* uint64_t ms; JSON key ends in _ms; "1m20s" in tables */
    PH_COLUMN_BYTES,    /* uint64_t; "1.5M" in tables */
    PH_COLUMN_NULLABLE, /* uint64_t where UINT64_MAX is null */
    PH_COLUMN_LIST,     /* text joined by '\x1f'; JSON array of strings; commas in tables */
    PH_COLUMN_MAP,      /* keys and values that end with NUL; JSON object; k=v in tables */
    PH_COLUMN_JSON,     /* text that is JSON already, and is printed as it is in every form */
};

struct ph_column {
    const char *key; /* JSON key and, in capitals, the heading */
    enum ph_column_type type;
    bool wide;     /* left out of a PH_FORM_TABLE */
    bool optional; /* an inspection reports a missing value as empty text: print null */
};

struct ph_rows; /* the output of one command */

/* `type` is the value of "t" in the JSON objects. `single`: there is exactly one row, which JSON
 * prints as an object instead of an array, and tables as lines "key value". */
struct ph_rows *ph_rows_begin(struct ph_sink *, enum ph_form, const char *type,
                              const struct ph_column *columns, size_t count, bool single);

/* The values of the current row, in the order of the columns. The function has to match the type of
 * the column. */
void ph_rows_text(struct ph_rows *, const char *text, size_t length);
void ph_rows_str(struct ph_rows *, const char *text); /* NULL is null */
void ph_rows_uint(struct ph_rows *, uint64_t value);  /* UINT, DURATION, BYTES, NULLABLE */
void ph_rows_bool(struct ph_rows *, bool value);
void ph_rows_time(struct ph_rows *, int64_t wall_ms);
/* Ends the row; columns without a value are null. Negative: the sink has failed. */
int ph_rows_end_row(struct ph_rows *);

/* Gives the next row a type and columns of its own, for example to report a gap in a stream of
 * events. Only JSON and JSON lines show such a row. */
void ph_rows_other(struct ph_rows *, const char *type, const struct ph_column *columns,
                   size_t count);

/* Writes all rows so far to the sink, for commands that keep running and print rows as they come.
 * Negative: the sink has failed. */
int ph_rows_flush(struct ph_rows *);

/* Writes the rest and frees the rows. Returns 0 or the error of the sink. */
int ph_rows_finish(struct ph_rows *);

/* One member of an object: its column and its value together. */
struct ph_object_value {
    struct ph_column column;
    const char *text;
    size_t length; /* of `text`; 0: it ends with a NUL */
    uint64_t number;
};

#define PH_STR(name, string)                                                \
    {                                                                       \
        .column = {.key = (name), .type = PH_COLUMN_TEXT}, .text = (string) \
    }
#define PH_JSON(name, json)                                               \
    {                                                                     \
        .column = {.key = (name), .type = PH_COLUMN_JSON}, .text = (json) \
    }
/* `what` is the type of the column: UINT, BOOL, TIME, DURATION, BYTES or NULLABLE. PH_WIDE makes a
 * wide column. */
#define PH_NUMBER(name, what, value)                                                     \
    {                                                                                    \
        .column = {.key = (name), .type = PH_COLUMN_##what}, .number = (uint64_t)(value) \
    }
#define PH_WIDE(name, what, value)                                         \
    {                                                                      \
        .column = {.key = (name), .type = PH_COLUMN_##what, .wide = true}, \
        .number = (uint64_t)(value)                                        \
    }
#define PH_VALUES(...) ((const struct ph_object_value[]){__VA_ARGS__, {.text = NULL}})

enum { PH_VALUES_MAX = 48 };

/* Puts the next value of the current row. Its column has to be the one that is due. */
void ph_rows_value(struct ph_rows *, const struct ph_object_value *);

/* Prints one object. The list of values ends with one that has no key (PH_VALUES). Returns the same
 * as ph_rows_finish. */
int ph_rows_object(struct ph_sink *, enum ph_form, const char *type,
                   const struct ph_object_value *);

/* A place in a script. */
struct ph_position {
    const char *script;
    uint32_t line, column; /* from 1; 0: the error belongs to no line */
};

/* Prints an error to `note`: "SCRIPT:LINE:COLUMN: CLASS: message", or the JSON object that
 * docs/commands.md describes. */
void ph_say_error(struct ph_sink *, enum ph_form, struct ph_position at, int code,
                  const char *message);
/* A node says "exit":130 of each interruption, since only its client knows the signal. Appends such
 * an error with `exit_code` in that place. False: the bytes are something else. */
bool ph_error_amend_exit(const char *bytes, size_t length, int exit_code, struct ph_text *out);

#endif
