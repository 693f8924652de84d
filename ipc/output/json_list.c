#include "ipc/output/json_list.h"

#include <string.h>

#include "engine/base/base.h"

static int take_lines(struct ph_sink *sink, const char *bytes, size_t length)
{
    struct ph_json_list *list = ph_container_of(sink, struct ph_json_list, sink);
    struct ph_text out = PH_TEXT_INIT;
    const char *end;
    while ((end = memchr(bytes, '\n', length))) {
        size_t piece = (size_t)(end - bytes);
        ph_text_put(&out, list->open ? "," : "[");
        ph_text_append(&out, ph_text_str(&list->line), list->line.length);
        ph_text_append(&out, bytes, piece);
        ph_text_clear(&list->line);
        list->open = true;
        bytes += piece + 1;
        length -= piece + 1;
    }
    ph_text_append(&list->line, bytes, length);
    int rc = out.length ? list->outer->data(list->outer, out.data, out.length) : 0;
    ph_text_fini(&out);
    return rc;
}

static int pass_note(struct ph_sink *sink, enum ph_note_kind kind, const char *bytes, size_t length)
{
    struct ph_sink *outer = ph_container_of(sink, struct ph_json_list, sink)->outer;
    return outer->note(outer, kind, bytes, length);
}

void ph_json_list_begin(struct ph_json_list *list, struct ph_sink *outer)
{
    *list = (struct ph_json_list){.sink = {.data = take_lines, .note = pass_note}, .outer = outer};
}

int ph_json_list_end(struct ph_json_list *list, bool even_empty)
{
    const char *end = list->open ? "]\n" : "[]\n";
    ph_text_fini(&list->line);
    return list->open || even_empty ? list->outer->data(list->outer, end, strlen(end)) : 0;
}
