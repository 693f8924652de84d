#include "ipc/command/config_sink.h"

#include "engine/base/base.h"

static int take_data(struct ph_sink *sink, const char *bytes, size_t length)
{
    const struct ph_config_sink *config = ph_container_of(sink, struct ph_config_sink, sink);
    return config->looks ? 0 : config->outer->data(config->outer, bytes, length);
}

static void keep(struct ph_config_notes *notes, enum ph_note_kind kind, const char *bytes,
                 size_t length)
{
    if (kind > notes->gravest) {
        notes->gravest = kind;
        notes->gravest_at = notes->text.length;
    }
    ph_text_append(&notes->text, bytes, length);
}

static int take_note(struct ph_sink *sink, enum ph_note_kind kind, const char *bytes, size_t length)
{
    const struct ph_config_sink *config = ph_container_of(sink, struct ph_config_sink, sink);
    if (config->notes)
        keep(config->notes, kind, bytes, length);
    return config->quiet || !config->outer
               ? 0
               : config->outer->note(config->outer, kind, bytes, length);
}

struct ph_config_sink ph_config_sink(struct ph_sink *outer, struct ph_config_notes *notes)
{
    return (struct ph_config_sink){
        .sink = {.data = take_data, .note = take_note}, .outer = outer, .notes = notes};
}
