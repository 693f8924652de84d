/* `timeline`: the events of all nodes in order of time. `causes`: the chain that led to one. */
#include <string.h>

#include "engine/base/base.h"
#include "engine/base/exit_text.h"
#include "ipc/command/command_watch.h"

enum { TIME, SEQ, TYPE, ID, PRIORITY, CAUSE, TEXT };
enum { CAUSES_MAX = 32 };

static const struct ph_column columns[] = {
    {.key = "time", .type = PH_COLUMN_TIME},
    {.key = "node", .type = PH_COLUMN_TEXT},
    {.key = "seq", .type = PH_COLUMN_UINT},
    {.key = "type", .type = PH_COLUMN_TEXT},
    {.key = "id", .type = PH_COLUMN_TEXT},
    {.key = "priority", .type = PH_COLUMN_UINT, .wide = true},
    {.key = "cause", .type = PH_COLUMN_NULLABLE},
    {.key = "text", .type = PH_COLUMN_TEXT},
};

struct reader {
    const char *node;
    const struct ph_record *record;
    const struct ph_expr *where;
    int64_t zero_ms, at_ms;
    uint64_t matches, skipped; /* the first `skipped` matches are only counted */
    uint64_t next;             /* of `causes`: the record to read next */
    struct ph_text *out;
};

/* ---- Fields of `where` ---------------------------------------------------------------------- */

/* Does the event tell of something that went wrong? */
static bool is_trouble(const struct ph_record *record)
{
    static const char *const types[] = {
        "child_failed",  "child_killed",    "child_unfit",     "child_duplicate", "child_conflict",
        "check_failed",  "start_failed",    "config_refused",  "move_aborted",    "move_late",
        "state_lost",    "hook_failed",     "hook_dropped",    "node_down",       "member_refused",
        "partitioned",   "journal_failed",  "journal_damaged", "log_failed",      "socket_failed",
        "shutdown_late", "copy_failed",     "copy_set_aside",  "child_unhealthy", "link_failed",
        "start_dropped", "request_dropped", "session_lost",    "control_failed",  "start_refused",
    };
    if (record->custom)
        return false;
    if (strcmp(record->type, "child_exited") == 0)
        return !ph_exit_text_is_normal(record->text);
    for (size_t i = 0; i < PH_COUNT_OF(types); i++)
        if (strcmp(types[i], record->type) == 0)
            return true;
    return false;
}

static bool is_known(const char *field)
{
    return strcmp(field, "node") == 0 || strcmp(field, "trouble") == 0 ||
           ph_event_resolver.known(field);
}

static enum ph_value_type type_of(const char *field)
{
    return strcmp(field, "trouble") == 0 ? PH_VALUE_BOOL : ph_event_resolver.type(field);
}

static void resolve(void *arg, const char *field, struct ph_value *value)
{
    const struct reader *reader = arg;
    if (strcmp(field, "node") == 0)
        *value = (struct ph_value){
            .type = PH_VALUE_TEXT, .text = reader->node, .length = strlen(reader->node)};
    else if (strcmp(field, "trouble") == 0)
        *value = (struct ph_value){.type = PH_VALUE_BOOL, .number = is_trouble(reader->record)};
    else
        ph_event_resolver.value((void *)(uintptr_t)reader->record, field, value);
}

const struct ph_resolver ph_timeline_resolver = {
    .known = is_known,
    .fields = "node, seq, type, id, priority, cause, text, trouble",
    .value = resolve,
    .type = type_of,
    .optional_numbers = true,
};

/* ---- Parts ---------------------------------------------------------------------------------- */

static void put_record(const struct reader *reader, const struct ph_record *record)
{
    ph_field_uint(reader->out, (uint64_t)reader->zero_ms + record->now_ms);
    ph_field_uint(reader->out, record->seq);
    ph_field_put(reader->out, record->type);
    ph_field_put(reader->out, record->id);
    ph_field_uint(reader->out, record->priority);
    ph_field_uint(reader->out, record->cause);
    ph_field_put(reader->out, record->text);
    ph_field_row(reader->out);
}

static bool read_record(void *arg, const struct ph_record *record)
{
    struct reader *reader = arg;
    reader->record = record;
    if (reader->zero_ms + (int64_t)record->now_ms > reader->at_ms)
        return false;
    if (reader->where && !ph_expr_holds(reader->where, &ph_timeline_resolver, reader))
        return true;
    if (reader->matches++ >= reader->skipped)
        put_record(reader, record);
    return true;
}

static uint64_t limit_of(const struct ph_args *args)
{
    uint64_t limit = PH_WATCH_ROWS;
    ph_args_number(args, "n", &limit);
    return limit;
}

/* The history can only be read forwards. So the matches are counted in ever longer stretches at its
 * end, until there are enough, and then the last ones are written. */
static int put_latest(struct ph_session *session, const struct ph_args *args, int64_t at_ms,
                      struct ph_text *out)
{
    const struct ph_history *history = session->hub->history;
    struct reader reader = {.node = session->node->name,
                            .where = args->expr,
                            .zero_ms = ph_wall_of(0),
                            .at_ms = at_ms,
                            .skipped = UINT64_MAX,
                            .out = out};
    uint64_t limit = limit_of(args), last = ph_history_last(history), after = last, oldest = 1;
    ph_rcu_enter();
    for (uint64_t stretch = limit; reader.matches < limit && after >= oldest; stretch *= 16) {
        after = last > stretch ? last - stretch : 0;
        reader.matches = 0;
        oldest = ph_history_each_rcu(history, after, read_record, &reader);
    }
    if (reader.matches) {
        reader.skipped = reader.matches > limit ? reader.matches - limit : 0;
        reader.matches = 0;
        ph_history_each_rcu(history, after, read_record, &reader);
    }
    ph_rcu_exit();
    if (reader.matches < limit)
        ph_gather_put_gap(out, ph_gap_of_history(session->hub));
    return 0;
}

static bool read_cause(void *arg, const struct ph_record *record)
{
    struct reader *reader = arg;
    bool kept = record->seq == reader->next;
    if (kept)
        put_record(reader, record);
    reader->next = kept ? record->cause : 0;
    return false;
}

static int put_causes(struct ph_session *session, const struct ph_args *args, int64_t at_ms,
                      struct ph_text *out)
{
    (void)at_ms;
    const char *node = ph_args_text(args, "node");
    struct reader reader = {.zero_ms = ph_wall_of(0), .out = out};
    if (!ph_parse_uint(args->words[0]->text, INT64_MAX, &reader.next))
        return ph_session_error(session, args->words[0], PH_EUSAGE,
                                "causes of what? the sequence number of an event");
    if (node ? strcmp(node, session->node->name) != 0 : session->served)
        return 0;
    ph_rcu_enter();
    for (int i = 0; i < CAUSES_MAX && reader.next; i++)
        ph_history_each_rcu(session->hub->history, reader.next - 1, read_cause, &reader);
    ph_rcu_exit();
    return 0;
}

/* ---- Wholes --------------------------------------------------------------------------------- */

static int put_event(struct ph_rows *rows, const struct ph_gather_row *event)
{
    uint64_t cause = (uint64_t)ph_gather_number(event, CAUSE);
    ph_rows_time(rows, ph_gather_number(event, TIME));
    ph_rows_str(rows, event->node);
    ph_rows_uint(rows, (uint64_t)ph_gather_number(event, SEQ));
    ph_rows_str(rows, event->fields[TYPE]);
    ph_rows_str(rows, *event->fields[ID] ? event->fields[ID] : NULL);
    ph_rows_uint(rows, (uint64_t)ph_gather_number(event, PRIORITY));
    ph_rows_uint(rows, cause ? cause : UINT64_MAX);
    ph_rows_str(rows, event->fields[TEXT]);
    return ph_rows_end_row(rows);
}

static int say_events(struct ph_session *session, const struct ph_args *args,
                      struct ph_gather *gather)
{
    struct ph_rows *rows = ph_session_rows(session, "event", columns, PH_COUNT_OF(columns), false);
    for (size_t i = ph_gather_latest(gather, limit_of(args)); i < gather->count; i++)
        if (put_event(rows, &gather->rows[i]) < 0)
            break;
    ph_gap_note(session, ph_gather_lost(gather), PH_GAP_EVENTS);
    return ph_gather_finish(session, gather, rows);
}

static int say_causes(struct ph_session *session, const struct ph_args *args,
                      struct ph_gather *gather)
{
    const char *node = ph_args_text(args, "node");
    if (gather->count)
        return say_events(session, args, gather);
    if (node && ph_gather_lacks(session, gather, node))
        return ph_session_error(session, ph_args_value(args, "node"), PH_ECONNECTION,
                                "no answer from node %s", node);
    return ph_session_error(session, args->words[0], PH_ENOTFOUND,
                            "no event %s of node %s is known", args->words[0]->text,
                            node ? node : session->node->name);
}

int ph_command_timeline(struct ph_session *session, const struct ph_args *args)
{
    return ph_gather_run(session, args, put_latest, say_events);
}

int ph_command_causes(struct ph_session *session, const struct ph_args *args)
{
    return ph_gather_run(session, args, put_causes, say_causes);
}
