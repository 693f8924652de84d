/* The commands conflicts, conflict show and conflict drop, for the conflict store of a hub. */
#include "ipc/command/command_run.h"

#include <stdlib.h>
#include <string.h>

#include "engine/base/base.h"
#include "engine/cluster/cluster.h"
#include "engine/node/host.h"

enum { HEX_BYTES = 32 /* bytes in one line */ };

#define CONFLICT_COLUMNS                                                                          \
    {.key = "number", .type = PH_COLUMN_UINT}, {.key = "id", .type = PH_COLUMN_TEXT},             \
        {.key = "from", .type = PH_COLUMN_TEXT}, {.key = "time", .type = PH_COLUMN_TIME},         \
        {.key = "bytes", .type = PH_COLUMN_BYTES}, {.key = "ran_ms", .type = PH_COLUMN_DURATION}, \
        {.key = "updates", .type = PH_COLUMN_UINT},                                               \
        {.key = "checksum", .type = PH_COLUMN_TEXT, .wide = true},                                \
    {                                                                                             \
        .key = "why", .type = PH_COLUMN_TEXT                                                      \
    }

static const struct ph_column list_columns[] = {CONFLICT_COLUMNS};
static const struct ph_column show_columns[] = {
    CONFLICT_COLUMNS,
    {.key = "text", .type = PH_COLUMN_TEXT},
    {.key = "hex", .type = PH_COLUMN_TEXT},
};

enum { FIELDS = PH_COUNT_OF(list_columns) };

/* Finds the hub in use if the statement is for this node. Otherwise it runs on the node that
 * `node=` names, and `*here` is false. */
static int find_hub(struct ph_session *session, const struct ph_args *args, struct ph_hub **hub,
                    bool *here)
{
    const char *node = ph_args_text(args, "node");
    int rc = ph_session_hub(session, hub);
    *here = true;
    if (rc == 0 && node)
        rc = ph_session_on_node(session, ph_args_value(args, "node"), node, here);
    return rc;
}

int ph_command_conflicts(struct ph_session *session, const struct ph_args *args)
{
    struct ph_hub *hub;
    bool here;
    int rc = find_hub(session, args, &hub, &here);
    if (rc < 0 || !here)
        return rc;
    return ph_session_table(session, "conflict", list_columns, FIELDS, ph_conflicts_inspect);
}

/* ---- conflict show -------------------------------------------------------------------------- */

static bool is_text(const char *bytes, size_t length)
{
    uint32_t rune;
    for (size_t at = 0, step; at < length; at += step) {
        step = ph_utf8_next(bytes + at, length - at, &rune);
        if (step == 0 || (rune < ' ' && rune != '\n' && rune != '\t') || rune == 0x7f)
            return false;
    }
    return true;
}

static int say_object(struct ph_session *session, const char *const *fields, const char *state,
                      size_t length)
{
    struct ph_text hex = PH_TEXT_INIT;
    bool text = is_text(state, length);
    struct ph_rows *rows =
        ph_session_rows(session, "conflict", show_columns, PH_COUNT_OF(show_columns), true);
    ph_field_values(rows, list_columns, FIELDS, fields);
    if (text) {
        ph_rows_text(rows, state, length);
        ph_rows_str(rows, NULL);
    } else {
        ph_text_hex(&hex, state, length);
        ph_rows_str(rows, NULL);
        ph_rows_text(rows, hex.data, hex.length);
    }
    ph_rows_end_row(rows);
    ph_text_fini(&hex);
    return ph_rows_finish(rows);
}

static int say_lines(struct ph_session *session, const char *state, size_t length)
{
    struct ph_text hex = PH_TEXT_INIT;
    bool text = is_text(state, length);
    int rc = 0;
    for (size_t at = 0; rc == 0 && at < length;) {
        const char *end = text ? memchr(state + at, '\n', length - at) : NULL;
        size_t step = end ? (size_t)(end - state) - at : length - at;
        if (text) {
            rc = ph_session_line(session, state + at, step);
            at += step + 1;
            continue;
        }
        step = step < HEX_BYTES ? step : HEX_BYTES;
        ph_text_clear(&hex);
        ph_text_hex(&hex, state + at, step);
        rc = ph_session_line(session, hex.data, hex.length);
        at += step;
    }
    ph_text_fini(&hex);
    return rc;
}

static int no_such(struct ph_session *session, const struct ph_word *word)
{
    return ph_session_error(session, word, PH_ENOTFOUND,
                            "there is no conflict %s on this node; `conflicts` lists them",
                            word->text);
}

/* Finds the conflict with that number in the result of the inspection. */
static bool find_row(struct ph_text *text, uint64_t number, const char **fields)
{
    char *cursor = text->data;
    while (ph_field_next(&cursor, fields, FIELDS))
        if (strtoull(fields[0], NULL, 10) == number)
            return true;
    return false;
}

static int show(struct ph_session *session, struct ph_hub *hub, const struct ph_word *word,
                uint64_t number)
{
    struct ph_text text = PH_TEXT_INIT;
    const char *fields[FIELDS];
    struct ph_op *op = NULL;
    int rc = ph_session_inspect(session, hub, ph_conflicts_inspect, &text);
    if (rc == 0 && !find_row(&text, number, fields))
        rc = no_such(session, word);
    else if (rc == 0 && (rc = ph_conflict_read(hub, number, &op)) < 0)
        rc = ph_session_refuse(session, word, rc, NULL);
    if (rc == 0)
        rc = ph_session_wait(session, op, UINT64_MAX);
    if (rc == 0) {
        const struct ph_op_result *result = ph_op_result(op);
        rc = ph_session_is_json(session)
                 ? say_object(session, fields, result->reply, result->reply_length)
                 : say_lines(session, result->reply, result->reply_length);
    }
    ph_op_put(op);
    ph_text_fini(&text);
    return rc;
}

/* 0 for `all`. */
static uint64_t number_of(const struct ph_word *word)
{
    uint64_t number;
    return ph_parse_uint(word->text, UINT64_MAX, &number) ? number : 0;
}

int ph_command_conflict_show(struct ph_session *session, const struct ph_args *args)
{
    const struct ph_word *word = args->words[0];
    struct ph_hub *hub;
    bool here;
    int rc = find_hub(session, args, &hub, &here);
    return rc < 0 || !here ? rc : show(session, hub, word, number_of(word));
}

/* ---- conflict drop -------------------------------------------------------------------------- */

int ph_command_conflict_drop(struct ph_session *session, const struct ph_args *args)
{
    const struct ph_word *word = args->words[0];
    struct ph_hub *hub;
    struct ph_op *op = NULL;
    int rc = ph_session_hub(session, &hub);
    if (rc < 0)
        return rc;
    rc = ph_conflict_drop(hub, number_of(word), &op);
    return ph_session_outcome(session, word, rc, op, "dropped", UINT64_MAX);
}
