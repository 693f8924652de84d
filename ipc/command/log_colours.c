#include "ipc/command/log_colours.h"

#include <string.h>

#include "engine/base/base.h"
#include "ipc/command/command.h"
#include "ipc/command/command_run.h"

static const char separator[] = " | ";

/* Returns a colour for an id. Black and white may be the background, and red means an error. */
static int colour_of(const char *id, size_t length)
{
    static const int colours[] = {32, 33, 34, 35, 36, 92, 94, 95, 96};
    uint32_t hash = 2166136261u;
    for (size_t i = 0; i < length && id[i] != ' '; i++)
        hash = (hash ^ (unsigned char)id[i]) * 16777619u;
    return colours[hash % PH_COUNT_OF(colours)];
}

static void put_id(struct ph_log_colours *colours, struct ph_text *out)
{
    ph_text_printf(out, "\x1b[%dm%.*s\x1b[0m", colour_of(colours->id, colours->length),
                   (int)colours->length, colours->id);
    colours->length = 0;
    colours->in_text = true;
}

/* Holds an id back until it is complete, because a line may come in several pieces. */
static void put_byte(struct ph_log_colours *colours, char byte, struct ph_text *out)
{
    if (colours->in_text) {
        ph_text_append(out, &byte, 1);
        colours->in_text = byte != '\n';
        return;
    }
    colours->id[colours->length++] = byte;
    bool whole = colours->length >= sizeof separator - 1 &&
                 memcmp(colours->id + colours->length - (sizeof separator - 1), separator,
                        sizeof separator - 1) == 0;
    if (whole || colours->length == sizeof colours->id || byte == '\n')
        put_id(colours, out);
    if (byte == '\n')
        colours->in_text = false;
}

static int colour_data(struct ph_sink *sink, const char *bytes, size_t length)
{
    struct ph_log_colours *colours = ph_container_of(sink, struct ph_log_colours, sink);
    struct ph_text out = PH_TEXT_INIT;
    for (size_t i = 0; i < length; i++)
        put_byte(colours, bytes[i], &out);
    int rc = out.length ? colours->terminal->data(colours->terminal, out.data, out.length) : 0;
    ph_text_fini(&out);
    return rc;
}

static int colour_note(struct ph_sink *sink, enum ph_note_kind kind, const char *bytes,
                       size_t length)
{
    struct ph_sink *terminal = ph_container_of(sink, struct ph_log_colours, sink)->terminal;
    return terminal->note(terminal, kind, bytes, length);
}

enum said { NO_LOGS, OF_ONE, OF_SEVERAL };

static enum said read_statement(const struct ph_statement *statement)
{
    struct ph_args args = {0};
    struct ph_script_error error = {0};
    enum said said = NO_LOGS;
    if (ph_command_read(statement, false, &args, &error) == 0 &&
        args.command->run == ph_command_logs)
        said = ph_logs_name_one(&args) ? OF_ONE : OF_SEVERAL;
    ph_args_fini(&args);
    return said;
}

struct ph_sink *ph_log_colours_begin(struct ph_log_colours *colours, struct ph_sink *sink,
                                     const struct ph_statement *statement, enum ph_form *form)
{
    enum said said = sink->terminal && (*form == PH_FORM_TABLE || *form == PH_FORM_TSV)
                         ? read_statement(statement)
                         : NO_LOGS;
    if (said == NO_LOGS)
        return sink;
    *form = PH_FORM_TABLE;
    if (said == OF_ONE || !sink->colours)
        return sink;
    *colours = (struct ph_log_colours){.sink = {.data = colour_data, .note = colour_note},
                                       .terminal = sink};
    return &colours->sink;
}
