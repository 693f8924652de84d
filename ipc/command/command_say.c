/* Helpers for all commands: reading arguments, printing results, and running inspections
 * (command_run.h). */
#include "ipc/command/command_run.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "engine/base/base.h"
#include "engine/base/op.h"
#include "engine/node/host.h"

enum { INSPECT_TIMEOUT_MS = 30000, FIELDS_MAX = 16 };

static size_t option_index(const struct ph_args *args, const char *name)
{
    for (size_t i = 0; i < PH_OPTIONS_MAX && args->command->options[i].name; i++)
        if (strcmp(args->command->options[i].name, name) == 0)
            return i;
    return PH_OPTIONS_MAX;
}

const struct ph_word *ph_args_value(const struct ph_args *args, const char *option)
{
    size_t index = option_index(args, option);
    return index < PH_OPTIONS_MAX ? args->values[index] : NULL;
}

const char *ph_args_text(const struct ph_args *args, const char *option)
{
    return ph_args_value(args, option) ? args->texts[option_index(args, option)] : NULL;
}

bool ph_args_number(const struct ph_args *args, const char *option, uint64_t *number)
{
    if (!ph_args_value(args, option))
        return false;
    *number = args->numbers[option_index(args, option)];
    return true;
}

bool ph_args_flag(const struct ph_args *args, const char *option)
{
    return ph_args_value(args, option) != NULL;
}

uint64_t ph_args_timeout(const struct ph_args *args, uint64_t fallback_ms)
{
    uint64_t timeout_ms = fallback_ms;
    ph_args_number(args, "timeout", &timeout_ms);
    return timeout_ms;
}

bool ph_args_waits(const struct ph_args *args)
{
    const char *wait = ph_args_text(args, "wait");
    return !wait || strcmp(wait, "no") != 0;
}

struct ph_rows *ph_session_rows(struct ph_session *session, const char *type,
                                const struct ph_column *columns, size_t count, bool single)
{
    return ph_rows_begin(session->sink, session->form, type, columns, count, single);
}

int ph_session_object(struct ph_session *session, const char *type,
                      const struct ph_object_value *values)
{
    return ph_rows_object(session->sink, session->form, type, values);
}

int ph_session_answer(struct ph_session *session, const char *line, const char *type,
                      const struct ph_object_value *values)
{
    if (ph_session_is_json(session))
        return ph_session_object(session, type, values);
    return line ? ph_session_line(session, line, strlen(line)) : 0;
}

bool ph_session_is_json(const struct ph_session *session)
{
    return session->form == PH_FORM_JSON || session->form == PH_FORM_JSONL;
}

int ph_session_line(struct ph_session *session, const char *text, size_t length)
{
    struct ph_text out = PH_TEXT_INIT;
    ph_text_printable(&out, text, length);
    ph_text_put(&out, "\n");
    int rc = session->sink->data(session->sink, out.data, out.length);
    ph_text_fini(&out);
    return rc;
}

__attribute__((format(printf, 4, 0))) static void say(struct ph_session *session,
                                                      enum ph_note_kind kind,
                                                      const struct ph_word *word,
                                                      const char *format, va_list list)
{
    char note[1024] = "";
    if (word)
        snprintf(note, sizeof note, "%s:%u:%u: warning: ", session->script, (unsigned)word->line,
                 (unsigned)word->column);
    size_t place = strlen(note);
    vsnprintf(note + place, sizeof note - place, format, list);
    struct ph_text out = PH_TEXT_INIT;
    ph_text_printable(&out, note, strlen(note));
    ph_text_put(&out, "\n");
    session->sink->note(session->sink, kind, out.data, out.length);
    ph_text_fini(&out);
}

void ph_session_note(struct ph_session *session, const char *format, ...)
{
    va_list list;
    va_start(list, format);
    say(session, PH_NOTE_REMARK, NULL, format, list);
    va_end(list);
}

void ph_session_warn(struct ph_session *session, const struct ph_word *word, const char *format,
                     ...)
{
    va_list list;
    va_start(list, format);
    say(session, PH_NOTE_WARNING, word, format, list);
    va_end(list);
}

int ph_session_wait(struct ph_session *session, struct ph_op *op, uint64_t timeout_ms)
{
    int rc = ph_op_wait(op, timeout_ms, &session->waiter);
    if (rc == PH_ETIMEOUT)
        return ph_session_error(session, NULL, rc, "no answer within %llu ms; the request goes on",
                                (unsigned long long)timeout_ms);
    if (rc < 0)
        return ph_session_refuse(session, NULL, rc, NULL);
    const struct ph_op_result *result = ph_op_result(op);
    if (result->code < 0)
        return ph_session_error(session, NULL, result->code, "%s",
                                result->text[0] ? result->text : ph_error_text(result->code));
    return 0;
}

int ph_session_inspect(struct ph_session *session, struct ph_hub *hub, ph_inspect_fn fn,
                       struct ph_text *out)
{
    struct ph_op *op;
    int rc = ph_hub_inspect(hub, fn, &op);
    if (rc < 0)
        return ph_session_refuse(session, NULL, rc, NULL);
    rc = ph_session_wait(session, op, INSPECT_TIMEOUT_MS);
    if (rc == 0) {
        const struct ph_op_result *result = ph_op_result(op);
        ph_text_append(out, result->reply, result->reply_length);
    }
    ph_op_put(op);
    return rc;
}

static void put_value(struct ph_rows *rows, const struct ph_column *column, const char *field)
{
    uint64_t number = strtoull(field, NULL, 10);
    if (column->type == PH_COLUMN_BOOL)
        number = *field != '\0';
    else if (column->type == PH_COLUMN_TIME)
        number = (uint64_t)ph_wall_of(number);
    ph_rows_value(rows, &(struct ph_object_value){
                            .column = *column,
                            .text = column->optional && !*field ? NULL : field,
                            .number = number,
                        });
}

void ph_field_values(struct ph_rows *rows, const struct ph_column *columns, size_t count,
                     const char *const *fields)
{
    for (size_t i = 0; i < count; i++)
        put_value(rows, &columns[i], fields[i]);
}

int ph_session_fields(struct ph_session *session, const char *type, const struct ph_column *columns,
                      size_t count, struct ph_text *text)
{
    const char *fields[FIELDS_MAX];
    ph_assert(count <= FIELDS_MAX);
    struct ph_rows *rows = ph_session_rows(session, type, columns, count, false);
    char *cursor = text->data;
    int rc = 0;
    while (rc == 0 && ph_field_next(&cursor, fields, count)) {
        ph_field_values(rows, columns, count, fields);
        rc = ph_rows_end_row(rows);
    }
    int finished = ph_rows_finish(rows);
    return rc < 0 ? rc : finished;
}

int ph_session_table(struct ph_session *session, const char *type, const struct ph_column *columns,
                     size_t count, ph_inspect_fn fn)
{
    struct ph_hub *hub;
    struct ph_text text = PH_TEXT_INIT;
    int rc = ph_session_hub(session, &hub);
    if (rc == 0 && fn)
        rc = ph_session_inspect(session, hub, fn, &text);
    if (rc == 0)
        rc = ph_session_fields(session, type, columns, count, &text);
    ph_text_fini(&text);
    return rc;
}
