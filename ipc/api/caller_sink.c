#include "ipc/api/caller_sink.h"

#include "engine/base/base.h"
#include "engine/base/error.h"

static int drop_data(struct ph_sink *sink, const char *bytes, size_t length)
{
    (void)sink, (void)bytes, (void)length;
    return 0;
}

static int take_note(struct ph_sink *sink, enum ph_note_kind kind, const char *bytes, size_t length)
{
    (void)kind;
    struct ph_caller_sink *caller = ph_container_of(sink, struct ph_caller_sink, sink);
    for (size_t i = 0; i < length; i++) {
        if (caller->ended)
            caller->length = 0;
        caller->ended = bytes[i] == '\n';
        if (!caller->ended && caller->length < sizeof caller->line)
            caller->line[caller->length++] = bytes[i];
    }
    return 0;
}

void ph_caller_sink_init(struct ph_caller_sink *caller)
{
    *caller = (struct ph_caller_sink){.sink = {.data = drop_data, .note = take_note}};
}

int ph_caller_sink_result(const struct ph_caller_sink *caller, int code, struct ph_error *error)
{
    if (code == 0)
        return 0;
    return caller->length ? ph_error_set(error, code, "%.*s", (int)caller->length, caller->line)
                          : ph_error_set(error, code, "%s", ph_error_text(code));
}
