#include "tui/view/stream.h"

#include <stdio.h>
#include <string.h>

static void stand_still(struct ph_stream *stream)
{
    if (stream->still_ms || !stream->latest_ms)
        return;
    stream->still_ms = stream->latest_ms;
    stream->list.count = PH_STREAM_ROWS;
}

static bool matches(const struct ph_json *row, const char *sought)
{
    return strcasestr(ph_json_str(row, "text"), sought) ||
           strcasestr(ph_json_str(row, "id"), sought) ||
           strcasestr(ph_json_str(row, "type"), sought);
}

static void seek(struct ph_stream *stream, const struct ph_data *data)
{
    uint64_t step = (uint64_t)stream->seeks,
             at = stream->list.cursor + (stream->from_here ? 0 : step);
    while (at < data->count && !matches(ph_stream_row(data, at), stream->sought))
        at += step;
    stream->not_found = at >= data->count;
    stream->seeks = 0;
    if (!stream->not_found)
        stream->list.cursor = at;
}

/* Rows of the same millisecond may have come after the stream stood still. */
static void keep_row(struct ph_list *list, const struct ph_data *data)
{
    for (uint64_t i = 0; list->mark && i < data->count; i++) {
        uint64_t at = (list->cursor + i) % data->count;
        if (ph_list_mark(ph_stream_row(data, at)) == list->mark) {
            ph_list_shift(list, at);
            return;
        }
    }
}

static void want_window(const struct ph_stream *stream, struct ph_wants *wants, enum ph_slot slot)
{
    struct ph_text at = PH_TEXT_INIT;
    if (stream->still_ms && !wants->at_ms) {
        ph_text_put(&at, " at=");
        ph_text_time(&at, stream->still_ms);
        wants->slot[slot].pace = PH_ONCE;
    }
    ph_want_window(wants, slot, (uint32_t)stream->still_ms, "n=%d%s",
                   stream->still_ms ? PH_STREAM_ROWS : stream->list.rows, ph_text_str(&at));
    ph_text_fini(&at);
}

const struct ph_json *ph_stream_row(const struct ph_data *data, uint64_t index)
{
    return index < ph_data_count(data) ? &data->rows[data->count - 1 - index] : NULL;
}

void ph_stream_update(struct ph_stream *stream, const struct ph_model *model,
                      struct ph_wants *wants, enum ph_slot slot)
{
    struct ph_list *list = &stream->list;
    const struct ph_data *data = ph_wanted(wants, model, slot);
    /* A stream that stood still in the past has no place in the present. */
    if (stream->at_ms != model->at_ms)
        stream->still_ms = 0;
    stream->at_ms = model->at_ms;
    if (stream->topic != wants->slot[slot].tag)
        ph_list_reset(list);
    stream->topic = wants->slot[slot].tag;
    stream->latest_ms = ph_json_time(ph_stream_row(data, 0), "time");
    if (stream->seeks)
        stand_still(stream);
    ph_want_whole(wants, slot, "n=1000000");
    want_window(stream, wants, slot);
    bool complete = data && data->tag == wants->slot[slot].tag;
    if (data)
        keep_row(list, data);
    if (complete && stream->seeks)
        seek(stream, data);
    ph_list_settle(list, stream->still_ms && !complete ? PH_STREAM_ROWS : ph_data_count(data));
    wants->row = ph_stream_row(data, list->cursor);
    if (stream->still_ms && (complete || !list->mark))
        list->mark = ph_list_mark(wants->row);
}

bool ph_stream_key(struct ph_stream *stream, enum ph_action action, const char *argument)
{
    struct ph_list moved = stream->list;
    stream->not_found = false;
    if (action == PH_ACTION_FILTER) {
        snprintf(stream->filter, sizeof stream->filter, "%s", argument);
    } else if (action == PH_ACTION_FIND || action == PH_ACTION_NEXT ||
               action == PH_ACTION_PREVIOUS) {
        stream->from_here = action == PH_ACTION_FIND;
        if (stream->from_here)
            snprintf(stream->sought, sizeof stream->sought, "%s", argument);
        stream->seeks = !*stream->sought ? 0 : action == PH_ACTION_PREVIOUS ? -1 : 1;
    } else if (action == PH_ACTION_TOP || (action == PH_ACTION_FOLLOW && stream->still_ms)) {
        stream->still_ms = 0;
        ph_list_reset(&stream->list);
    } else if (action == PH_ACTION_FOLLOW || ph_list_key(&moved, action)) {
        stand_still(stream);
        ph_list_key(&stream->list, action);
    } else {
        return false;
    }
    return true;
}

void ph_stream_describe(const struct ph_stream *stream, const struct ph_model *model,
                        struct ph_text *out)
{
    if (*stream->sought)
        ph_text_printf(out, "%s %s  ", stream->not_found ? "no further" : "n N find",
                       stream->sought);
    if (stream->list.cursor + 1 == PH_STREAM_ROWS)
        ph_text_put(out, "t shows older ones  ");
    ph_text_put(out, stream->still_ms || model->at_ms ? "follow off" : "follow on");
}
