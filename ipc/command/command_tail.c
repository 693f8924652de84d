/* `tail`: the latest lines that children wrote on any node, also on those that they have left,
 * with their events in between. `logs` gives the exact bytes and follows; this gives the story. */
#include <stdlib.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/spec/ids.h"
#include "engine/spec/spec.h"
#include "ipc/command/command_watch.h"
#include "ipc/command/log_lines.h"

enum { TIME, ORDER, ID, STREAM, TEXT };

struct log {
    char *id;
    struct ph_process *process; /* held */
};

struct tail {
    struct ph_hub *hub;
    uint64_t limit;
    uint64_t found;                  /* wanted lines, kept or not; exact up to `limit` */
    int64_t from_ms, at_ms, zero_ms; /* lines before from_ms cannot be among the latest */
    const char *match;               /* NULL: all lines */
    struct ph_ids ids;
    const char **sorted;
    struct log *logs;
    size_t log_count;
    const char *id;            /* of the log that is being read … */
    uint64_t dropped;          /* … and the number of lines that it has lost */
    struct ph_log_lines lines; /* an event is a line with the number 0 */
};

/* ---- Whose ---------------------------------------------------------------------------------- */

static int compare_ids(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static bool is_chosen(const struct tail *tail, const char *id)
{
    return bsearch(&id, tail->sorted, tail->ids.count, sizeof id, compare_ids) != NULL;
}

/* Module children write nothing. They count only if they are named, because the events of a million
 * of them would bury all output. */
static bool choose_process(void *arg, struct ph_subject *subject)
{
    struct tail *tail = arg;
    size_t length;
    const char *id = ph_subject_id(subject, &length);
    return ph_subject_spec_rcu(subject)->module || ph_ids_add(&tail->ids, id, length) == 0;
}

static int choose(struct tail *tail, struct ph_session *session, const struct ph_args *args)
{
    struct ph_target target;
    int rc = ph_session_read_target(session, args, &target);
    if (rc < 0)
        return rc;
    target.past = PH_PAST_ALL;
    ph_target_each(&target, choose_process, tail);
    rc = args->expr ? 0 : ph_ids_add_all(&tail->ids, &target.ids);
    ph_target_fini(&target);
    tail->sorted = ph_alloc((tail->ids.count + 1) * sizeof *tail->sorted);
    for (size_t i = 0, cursor = 0; i < tail->ids.count; i++)
        tail->sorted[i] = ph_ids_next(&tail->ids, &cursor, NULL);
    qsort(tail->sorted, tail->ids.count, sizeof *tail->sorted, compare_ids);
    return rc < 0 ? ph_session_refuse(session, NULL, rc, NULL) : 0;
}

static void hold_rcu(void *arg, const char *id, struct ph_process *process)
{
    struct tail *tail = arg;
    if (!process || !is_chosen(tail, id))
        return;
    ph_process_hold_rcu(process);
    tail->logs[tail->log_count++] = (struct log){ph_copy_text(id, strlen(id)), process};
}

static void hold_logs(struct tail *tail)
{
    tail->logs = ph_alloc((tail->ids.count + PH_LEFT_LOGS) * sizeof *tail->logs);
    ph_rcu_enter();
    ph_left_logs_each_rcu(&ph_host_of(tail->hub)->left_logs, hold_rcu, tail);
    for (size_t i = 0; i < tail->ids.count; i++) {
        const char *id = tail->sorted[i];
        const struct ph_child *child = ph_registry_find_rcu(tail->hub->registry, id, strlen(id));
        child = child ? child : ph_registry_find_past_rcu(tail->hub->registry, id, strlen(id));
        if (child && (i == 0 || strcmp(tail->sorted[i - 1], id) != 0))
            hold_rcu(tail, id, ph_child_process_rcu(child));
    }
    ph_rcu_exit();
}

/* ---- Lines ---------------------------------------------------------------------------------- */

static void keep_latest(struct tail *tail, size_t count)
{
    ph_log_lines_sort(&tail->lines);
    if (tail->lines.count <= count)
        return;
    tail->from_ms = tail->lines.entries[tail->lines.count - count - 1].line.wall_ms;
    ph_log_lines_drop(&tail->lines, tail->lines.count - count);
}

static void add_line(struct tail *tail, const char *id, const struct ph_log_line *line)
{
    bool early = line->wall_ms < tail->from_ms;
    if ((early && tail->found >= tail->limit) || line->wall_ms > tail->at_ms)
        return;
    char *text = tail->match ? ph_copy_text(line->text, line->length) : NULL;
    bool wanted = !text || strcasestr(text, tail->match);
    tail->found += wanted;
    if (wanted && !early)
        ph_log_lines_add(&tail->lines, id, strlen(id), line);
    ph_free(text);
    if (tail->lines.count > 4 * tail->limit)
        keep_latest(tail, tail->limit);
    else if (tail->lines.bytes.length > PH_LOG_LINES_BYTES / 4 * 3)
        keep_latest(tail, tail->lines.count / 2);
}

static void add_event(struct tail *tail, const char *id, int64_t wall_ms, struct ph_text *text)
{
    add_line(tail, id,
             &(struct ph_log_line){.wall_ms = wall_ms, .text = text->data, .length = text->length});
    ph_text_fini(text);
}

static void take_line(void *arg, const struct ph_log_line *line)
{
    struct tail *tail = arg;
    struct ph_text lost = PH_TEXT_INIT;
    if (tail->dropped && line->seq == tail->dropped + 1) {
        ph_text_printf(&lost, "%llu earlier lines are no longer kept",
                       (unsigned long long)tail->dropped);
        add_event(tail, tail->id, line->wall_ms, &lost);
    }
    add_line(tail, tail->id, line);
}

static bool take_record(void *arg, const struct ph_record *record)
{
    struct tail *tail = arg;
    struct ph_text text = PH_TEXT_INIT;
    if (!*record->id || !is_chosen(tail, record->id))
        return true;
    int64_t wall_ms = tail->zero_ms + (int64_t)record->now_ms;
    ph_text_printf(&text, "%s%s%s", record->type, *record->text ? ": " : "", record->text);
    /* Rounding may make a record a millisecond early, but the last words of a program have to come
     * before its end. */
    add_event(tail, record->id, wall_ms + (wall_ms < tail->at_ms), &text);
    return true;
}

static void read_log(struct tail *tail, struct log *log)
{
    bool all = tail->match || tail->at_ms != PH_PRESENT;
    tail->id = log->id;
    tail->dropped = ph_process_log_dropped_any(log->process);
    ph_process_log_any(log->process, 0, all ? SIZE_MAX : tail->limit, take_line, tail);
    ph_process_release_any(log->process);
    ph_free(log->id);
}

static void put_lines(struct tail *tail, struct ph_text *out)
{
    hold_logs(tail);
    for (size_t i = 0; i < tail->log_count; i++)
        read_log(tail, &tail->logs[i]);
    ph_rcu_enter();
    ph_history_each_rcu(tail->hub->history, 0, take_record, tail);
    ph_rcu_exit();
    keep_latest(tail, tail->limit);
    for (size_t i = 0, length; i < tail->lines.count; i++) {
        struct ph_log_line line;
        const char *id = ph_log_lines_at(&tail->lines, i, &length, &line);
        ph_field_uint(out, (uint64_t)line.wall_ms);
        ph_field_uint(out, i);
        ph_field_bytes(out, id, length);
        ph_field_put(out, !line.seq ? "event" : line.error ? "stderr" : "stdout");
        ph_field_bytes(out, line.text, line.length);
        ph_field_row(out);
    }
    uint64_t wanted = tail->found < tail->limit ? tail->found : tail->limit;
    ph_gather_put_gap(out, (struct ph_gap){wanted - tail->lines.count, tail->from_ms});
}

/* ---- The command ---------------------------------------------------------------------------- */

static int put_part(struct ph_session *session, const struct ph_args *args, int64_t at_ms,
                    struct ph_text *out)
{
    struct tail tail = {.hub = session->hub,
                        .limit = PH_WATCH_ROWS,
                        .match = ph_args_text(args, "match"),
                        .at_ms = at_ms,
                        .zero_ms = ph_wall_of(0)};
    ph_args_number(args, "n", &tail.limit);
    int rc = choose(&tail, session, args);
    if (rc == 0 && tail.limit)
        put_lines(&tail, out);
    ph_log_lines_fini(&tail.lines);
    ph_free(tail.logs);
    ph_free(tail.sorted);
    ph_ids_fini(&tail.ids);
    return rc;
}

static int say_lines(struct ph_session *session, const struct ph_args *args,
                     struct ph_gather *gather)
{
    static const struct ph_column columns[] = {
        {.key = "time", .type = PH_COLUMN_TIME}, {.key = "node", .type = PH_COLUMN_TEXT},
        {.key = "id", .type = PH_COLUMN_TEXT},   {.key = "stream", .type = PH_COLUMN_TEXT},
        {.key = "text", .type = PH_COLUMN_TEXT},
    };
    uint64_t limit = PH_WATCH_ROWS;
    ph_args_number(args, "n", &limit);
    struct ph_rows *rows = ph_session_rows(session, "line", columns, PH_COUNT_OF(columns), false);
    for (size_t i = ph_gather_latest(gather, limit); i < gather->count; i++) {
        ph_rows_time(rows, ph_gather_number(&gather->rows[i], TIME));
        ph_rows_str(rows, gather->rows[i].node);
        for (int field = ID; field <= TEXT; field++)
            ph_rows_str(rows, gather->rows[i].fields[field]);
        if (ph_rows_end_row(rows) < 0)
            break;
    }
    ph_gap_note(session, ph_gather_lost(gather),
                "earlier lines are too much for one look: use a smaller n= or match=");
    return ph_gather_finish(session, gather, rows);
}

int ph_command_tail(struct ph_session *session, const struct ph_args *args)
{
    return ph_gather_run(session, args, put_part, say_lines);
}
