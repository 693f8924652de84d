/*
 * The result of one command: its rows, or the reason why it failed.
 *
 * A sink collects the JSON lines of the command and reads each as an object. A line that is not an
 * object is an error, whose text is kept. Limits: PH_DATA_ROWS_MAX rows and PH_DATA_BYTES_MAX
 * bytes. A command with more output is stopped, and its data is marked as `cut`. One thread fills
 * the data and then passes it on as a whole.
 */
#ifndef PH_TUI_VIEW_DATA_H
#define PH_TUI_VIEW_DATA_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "ipc/output/row.h"
#include "tui/view/json.h"

enum { PH_DATA_ROWS_MAX = 5000, PH_DATA_BYTES_MAX = 16 * 1024 * 1024 };

struct ph_data {
    struct ph_json *rows;
    size_t count, capacity;
    int code;             /* result of the command: 0, or negative and `error` has the reason */
    bool cut;             /* the command had more output */
    uint64_t tag;         /* chosen by the page that wants the data */
    struct ph_text error; /* one line */
    /* Two rows speak of the others, and are kept apart. Each is empty if it did not come. */
    struct ph_json total, missing;
};

struct ph_data *ph_data_create(uint64_t tag);
void ph_data_destroy(struct ph_data *); /* may be NULL */

/* Adds one JSON line. Negative: the line is invalid, or a limit is reached. */
PH_MUST_CHECK int ph_data_add(struct ph_data *, const char *line, size_t length);

/* In these three, NULL is data without rows. A row that does not exist is NULL. */
size_t ph_data_count(const struct ph_data *);
const struct ph_json *ph_data_row(const struct ph_data *, uint64_t index);
const struct ph_json *ph_data_find(const struct ph_data *, const char *key, const char *text);

/* A sink that fills `data`. Call ph_collector_init, run the command, and call ph_collector_finish
 * with its result. */
struct ph_collector {
    struct ph_sink sink;
    struct ph_data *data;
    struct ph_text line, note;
    size_t bytes;
};

void ph_collector_init(struct ph_collector *, struct ph_data *data);
void ph_collector_finish(struct ph_collector *, int code);

#endif
