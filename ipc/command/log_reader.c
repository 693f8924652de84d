#include "ipc/command/log_reader.h"

#include <string.h>

#include "engine/base/alloc.h"
#include "engine/node/host.h"
#include "ipc/command/command_run.h"

enum {
    LINES_BYTES = 32 * 1024, /* buffered output that is sent at once */
    SORTED_MAX = 64 * 1024,  /* new lines that are held back to be sorted */
};

/* ---- Lines ---------------------------------------------------------------------------------- */

void ph_log_reader_show(struct ph_log_reader *reader)
{
    struct ph_sink *sink = reader->session->sink;
    if (reader->rc == 0 && reader->rows)
        reader->rc = ph_rows_flush(reader->rows);
    else if (reader->rc == 0 && reader->out.length)
        reader->rc = sink->data(sink, reader->out.data, reader->out.length);
    ph_text_clear(&reader->out);
}

/* Adds a line to the output. People get visible control characters. Other forms contain the
 * original bytes, and no line feed after a line that was cut because of its length. */
static void put_plain(struct ph_log_reader *reader, const char *id, size_t id_length,
                      const struct ph_log_line *line)
{
    bool people = reader->session->form == PH_FORM_TABLE;
    int width = people ? (int)reader->width : 0;
    if (reader->several)
        ph_text_printf(&reader->out, "%-*.*s | ", width, (int)id_length, id);
    if (people)
        ph_text_printable(&reader->out, line->text, line->length);
    else
        ph_text_append(&reader->out, line->text, line->length);
    if (people || reader->several || !line->partial)
        ph_text_put(&reader->out, "\n");
    if (reader->out.length >= LINES_BYTES)
        ph_log_reader_show(reader);
}

static void put_line(struct ph_log_reader *reader, const char *id, size_t id_length,
                     const struct ph_log_line *line)
{
    if (reader->rc < 0)
        return;
    if (reader->session->items) {
        reader->rc = reader->session->items->line(reader->session->items, id, id_length, line);
        return;
    }
    if (!reader->rows) {
        put_plain(reader, id, id_length, line);
        return;
    }
    ph_rows_text(reader->rows, id, id_length);
    ph_rows_uint(reader->rows, line->seq);
    ph_rows_time(reader->rows, line->wall_ms);
    ph_rows_str(reader->rows, line->error ? "stderr" : "stdout");
    ph_rows_text(reader->rows, line->text, line->length);
    ph_rows_bool(reader->rows, line->partial);
    reader->rc = ph_rows_end_row(reader->rows);
}

void ph_log_reader_put_until(struct ph_log_reader *reader, int64_t until_ms, int64_t now_ms)
{
    struct ph_log_lines *lines = &reader->lines;
    size_t shown = 0;
    ph_log_lines_sort(lines);
    for (; shown < lines->count; shown++) {
        struct ph_log_line line;
        size_t length;
        const char *id = ph_log_lines_at(lines, shown, &length, &line);
        if (line.wall_ms > until_ms && line.wall_ms <= now_ms)
            break;
        put_line(reader, id, length, &line);
    }
    if (lines->dropped)
        ph_session_note(reader->session, "%llu lines are too much for one look: use n= or since=",
                        (unsigned long long)lines->dropped);
    if (shown == lines->count)
        ph_log_lines_clear(lines);
    else if (shown)
        ph_log_lines_drop(lines, shown);
}

void ph_log_reader_put_sorted(struct ph_log_reader *reader)
{
    ph_log_reader_put_until(reader, INT64_MAX, INT64_MAX);
}

/* Shows a line of a single child at once, and collects those of several children for sorting. */
static void take_line(void *arg, const struct ph_log_line *line)
{
    struct ph_log_reader *reader = arg;
    const char *id = reader->current->id;
    uint64_t expected = reader->expected;
    reader->expected = line->seq + 1;
    if (line->wall_ms < reader->current->from_ms)
        return;
    reader->missed += line->seq - expected;
    if (reader->packed)
        ph_log_line_pack(&reader->out, id, line);
    else if (reader->several)
        ph_log_lines_add(&reader->lines, id, strlen(id), line);
    else
        put_line(reader, id, strlen(id), line);
    if (reader->packed && reader->out.length >= LINES_BYTES)
        ph_log_reader_show(reader);
    if (reader->current->followed && reader->lines.count >= SORTED_MAX)
        ph_log_reader_put_sorted(reader);
}

/* ---- Children -------------------------------------------------------------------------------- */

void ph_log_reader_add(struct ph_log_reader *reader, const char *id, struct ph_process *process,
                       int64_t from_ms)
{
    size_t length = strlen(id);
    reader->sources[reader->count++] = (struct ph_log_source){
        .id = ph_copy_text(id, length), .process = process, .from_ms = from_ms};
    reader->width = length > reader->width ? length : reader->width;
}

void ph_log_reader_read_kept(struct ph_log_reader *reader, uint64_t limit)
{
    for (size_t i = 0; i < reader->count; i++) {
        struct ph_log_source *source = &reader->sources[i];
        struct ph_process_info info;
        ph_process_inspect_any(source->process, &info);
        reader->current = source;
        uint64_t last =
            limit ? ph_process_log_any(source->process, 0, (size_t)limit, take_line, reader) : 0;
        source->seen = last > info.log_seq ? last : info.log_seq;
    }
}

bool ph_log_source_is_current(struct ph_hub *hub, const struct ph_log_source *source)
{
    ph_rcu_enter();
    const struct ph_child *child =
        ph_registry_find_rcu(hub->registry, source->id, strlen(source->id));
    bool current = child && ph_child_process_rcu(child) == source->process;
    ph_rcu_exit();
    return current;
}

void ph_log_source_follow(struct ph_log_source *source, struct ph_session *session)
{
    if (!source->followed)
        ph_waitlist_join(ph_process_log_waiters(source->process), &source->entry, &session->waiter);
    source->followed = true;
}

void ph_log_source_leave(struct ph_log_source *source)
{
    if (source->followed)
        ph_waitlist_leave(ph_process_log_waiters(source->process), &source->entry);
    source->followed = false;
}

void ph_log_reader_read_new(struct ph_log_reader *reader, struct ph_log_source *source)
{
    reader->current = source;
    reader->expected = source->seen + 1;
    reader->missed = 0;
    source->seen = ph_process_log_any(source->process, source->seen, 0, take_line, reader);
    if (reader->missed)
        ph_session_note(reader->session, "%llu lines were too fast to show%s%s",
                        (unsigned long long)reader->missed, reader->several ? ": " : "",
                        reader->several ? source->id : "");
}
