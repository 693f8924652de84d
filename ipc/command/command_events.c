/* The commands events and history, which print the records of a hub. Records are copied in short
 * read sections and printed outside of them. */
#include "ipc/command/command_run.h"

#include <stdlib.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/node/host.h"
#include "ipc/command/gap.h"

enum {
    EVENT_BATCH = 256,    /* records that are copied in one read section */
    EVENTS_FOLLOWED = 10, /* earlier records that `follow` shows first */
    EVENTS_PAUSE_MS = 20, /* shortest time between two reads of `follow` */
};

/* ---- Fields of `where` ---------------------------------------------------------------------- */

static bool event_known(const char *field)
{
    static const char *const known[] = {"seq", "type", "id", "priority", "cause", "text"};
    for (size_t i = 0; i < PH_COUNT_OF(known); i++)
        if (strcmp(known[i], field) == 0)
            return true;
    return false;
}

static enum ph_value_type event_type(const char *field)
{
    bool number =
        strcmp(field, "seq") == 0 || strcmp(field, "priority") == 0 || strcmp(field, "cause") == 0;
    return number ? PH_VALUE_NUMBER : PH_VALUE_NONE;
}

static void event_value(void *subject, const char *field, struct ph_value *value)
{
    const struct ph_record *record = subject;
    const char *text = NULL;
    *value = (struct ph_value){.type = PH_VALUE_NUMBER};
    if (strcmp(field, "seq") == 0)
        value->number = record->seq;
    else if (strcmp(field, "priority") == 0)
        value->number = record->priority;
    else if (strcmp(field, "cause") == 0)
        value->number = record->cause;
    else if (strcmp(field, "type") == 0)
        text = record->type;
    else if (strcmp(field, "id") == 0)
        text = record->id;
    else
        text = record->text;
    if (text)
        *value = (struct ph_value){.type = PH_VALUE_TEXT, .text = text, .length = strlen(text)};
}

const struct ph_resolver ph_event_resolver = {
    .known = event_known,
    .fields = "seq, type, id, priority, cause, text",
    .value = event_value,
    .type = event_type,
    .optional_numbers = true,
};

/* ---- Reading records ------------------------------------------------------------------------ */

/* A copied batch of records, because output must not be written inside a read section. */
struct batch {
    struct ph_record records[EVENT_BATCH];
    size_t count;
    struct ph_text texts;
    size_t offsets[EVENT_BATCH][3];
    uint64_t seen; /* number of the last record that was read */
    /* Which records are wanted. */
    const char *id;
    const struct ph_expr *where;
    uint64_t from_ms;
};

static size_t keep_text(struct ph_text *texts, const char *text)
{
    size_t offset = texts->length;
    ph_text_append(texts, text, strlen(text) + 1);
    return offset;
}

static bool take_record(void *arg, const struct ph_record *record)
{
    struct batch *batch = arg;
    batch->seen = record->seq;
    if (record->now_ms < batch->from_ms || (batch->id && strcmp(record->id, batch->id) != 0))
        return true;
    if (batch->where && !ph_expr_holds(batch->where, &ph_event_resolver, (void *)(uintptr_t)record))
        return true;
    size_t *offsets = batch->offsets[batch->count];
    offsets[0] = keep_text(&batch->texts, record->type);
    offsets[1] = keep_text(&batch->texts, record->id);
    offsets[2] = keep_text(&batch->texts, record->text);
    batch->records[batch->count++] = *record;
    return batch->count < EVENT_BATCH;
}

/* Reads the next records after `after`. Returns how many are missing, because the history no longer
 * has them. */
static uint64_t read_batch(struct batch *batch, const struct ph_hub *hub, uint64_t after)
{
    batch->count = 0;
    batch->seen = after;
    ph_text_clear(&batch->texts);
    ph_rcu_enter();
    uint64_t oldest = ph_history_each_rcu(hub->history, after, take_record, batch);
    ph_rcu_exit();
    for (size_t i = 0; i < batch->count; i++) {
        batch->records[i].type = batch->texts.data + batch->offsets[i][0];
        batch->records[i].id = batch->texts.data + batch->offsets[i][1];
        batch->records[i].text = batch->texts.data + batch->offsets[i][2];
    }
    return after && oldest > after + 1 ? oldest - after - 1 : 0;
}

/* ---- Writing -------------------------------------------------------------------------------- */

static const struct ph_column event_columns[] = {
    {.key = "seq", .type = PH_COLUMN_UINT},      {.key = "time", .type = PH_COLUMN_TIME},
    {.key = "type", .type = PH_COLUMN_TEXT},     {.key = "id", .type = PH_COLUMN_TEXT},
    {.key = "priority", .type = PH_COLUMN_UINT}, {.key = "cause", .type = PH_COLUMN_NULLABLE},
    {.key = "text", .type = PH_COLUMN_TEXT},
};

static int put_record(struct ph_rows *rows, const struct ph_record *record)
{
    ph_rows_uint(rows, record->seq);
    ph_rows_time(rows, ph_wall_of(record->now_ms));
    ph_rows_str(rows, record->type);
    ph_rows_str(rows, record->id[0] ? record->id : NULL);
    ph_rows_uint(rows, record->priority);
    ph_rows_uint(rows, record->cause ? record->cause : UINT64_MAX);
    ph_rows_str(rows, record->text);
    return ph_rows_end_row(rows);
}

static int put_gap(struct ph_session *session, struct ph_rows *rows, uint64_t lost)
{
    static const struct ph_column column = {.key = "lost", .type = PH_COLUMN_UINT};
    if (!ph_session_is_json(session)) {
        ph_gap_note(session, lost, PH_GAP_EVENTS);
        return 0;
    }
    ph_rows_other(rows, "gap", &column, 1);
    ph_rows_uint(rows, lost);
    return ph_rows_end_row(rows);
}

/* Prints all wanted records after *after, and sets it to the last record that was read. */
static int write_events(struct ph_session *session, struct ph_rows *rows, struct batch *batch,
                        uint64_t *after)
{
    int rc = 0;
    do {
        uint64_t lost = read_batch(batch, session->hub, *after);
        if (lost && !batch->id)
            rc = put_gap(session, rows, lost);
        for (size_t i = 0; i < batch->count && rc == 0; i++)
            rc = put_record(rows, &batch->records[i]);
        *after = batch->seen;
    } while (rc == 0 && batch->count == EVENT_BATCH);
    return rc;
}

static int follow(struct ph_session *session, struct ph_rows *rows, struct batch *batch,
                  uint64_t after)
{
    struct ph_status status;
    int rc = 0, written = 0;
    while (rc == 0) {
        ph_status(session->hub, &status);
        if (ph_history_last(session->hub->history) > after)
            written = write_events(session, rows, batch, &after);
        if (written == 0)
            written = ph_rows_flush(rows);
        if (written < 0)
            return written;
        rc = ph_session_await_change(session, status.version, UINT64_MAX);
        /* A short pause, so that many changes are read together. Waking up early does no harm. */
        if (rc == 0 &&
            ph_waiter_sleep(&session->waiter, ph_now_ms() + EVENTS_PAUSE_MS) == PH_ECANCELED)
            rc = PH_ECANCELED;
    }
    return rc == PH_ESTOPPING ? 0 : ph_session_end_wait(session, rc);
}

/* The number of the record after which the newest `count` wanted ones come. */
static uint64_t before_newest(struct batch *batch, const struct ph_hub *hub, uint64_t count)
{
    struct ph_text seqs = PH_TEXT_INIT; /* of all wanted records, which the history bounds */
    uint64_t after = 0, seq;
    do {
        read_batch(batch, hub, after);
        after = batch->seen;
        for (size_t i = 0; i < batch->count; i++)
            ph_text_append(&seqs, &batch->records[i].seq, sizeof seq);
    } while (batch->count == EVENT_BATCH);
    size_t found = seqs.length / sizeof seq;
    if (found && count) {
        memcpy(&seq, seqs.data + (found > count ? found - count : 0) * sizeof seq, sizeof seq);
        after = seq - 1;
    }
    ph_text_fini(&seqs);
    return after;
}

/* Reads since=SEQ or since=-5m. Without it, all records are printed, or only the last few for
 * `follow`. */
static int read_since(struct ph_session *session, const struct ph_args *args, struct batch *batch,
                      uint64_t *after)
{
    const struct ph_word *word = ph_args_value(args, "since");
    uint64_t last = ph_history_last(session->hub->history), newest = EVENTS_FOLLOWED;
    bool limited = ph_args_number(args, "n", &newest);
    *after = 0;
    if (!word) {
        if (limited && batch->where)
            *after = before_newest(batch, session->hub, newest);
        else if (limited || ph_args_flag(args, "follow"))
            *after = last > newest ? last - newest : 0;
        return 0;
    }
    if (limited)
        return ph_session_error(session, word, PH_EUSAGE, "since= or n=: one of the two");
    const char *since = ph_args_text(args, "since");
    uint64_t ago_ms;
    if (since[0] == '-' && ph_parse_duration(since + 1, &ago_ms)) {
        uint64_t now_ms = ph_now_ms();
        batch->from_ms = ago_ms < now_ms ? now_ms - ago_ms : 0;
        return 0;
    }
    if (ph_parse_uint(since, UINT64_MAX - 1, after))
        return 0;
    return ph_session_error(session, word, PH_EUSAGE,
                            "since=%s: a sequence number, or how long ago (since=-5m)", since);
}

/* The number may be one of an earlier run of the hub, so nobody knows how many events are lost. */
static int say_ahead(struct ph_session *session, struct ph_rows *rows, uint64_t last)
{
    static const struct ph_column column = {.key = "lost", .type = PH_COLUMN_NULLABLE};
    if (!ph_session_is_json(session)) {
        ph_session_note(session,
                        "the last event of node %s is %llu: numbers begin anew when its hub starts",
                        session->node->name, (unsigned long long)last);
        return 0;
    }
    ph_rows_other(rows, "gap", &column, 1);
    return ph_rows_end_row(rows);
}

/* Says what since= asks for in vain, except after a dropped number, which reading finds. */
static int check_since(struct ph_session *session, struct ph_rows *rows, const struct batch *batch,
                       uint64_t after)
{
    uint64_t last = ph_history_last(session->hub->history);
    if (after > last)
        return say_ahead(session, rows, last);
    struct ph_gap gap = ph_gap_of_history(session->hub);
    if (after || !gap.lost || ph_wall_of(batch->from_ms) > gap.until_ms)
        return 0;
    return put_gap(session, rows, gap.lost);
}

int ph_command_events(struct ph_session *session, const struct ph_args *args)
{
    uint64_t after;
    const char *node = ph_args_text(args, "node");
    bool here = true;
    int rc = 0;
    if (node)
        rc = ph_session_on_node(session, ph_args_value(args, "node"), node, &here);
    if (rc < 0 || !here)
        return rc;
    struct batch *batch = ph_alloc(sizeof *batch);
    batch->where = args->expr;
    rc = read_since(session, args, batch, &after);
    if (rc == 0) {
        struct ph_rows *rows =
            ph_session_rows(session, "event", event_columns, PH_COUNT_OF(event_columns), false);
        if (ph_args_value(args, "since"))
            rc = check_since(session, rows, batch, after);
        if (rc == 0)
            rc = ph_args_flag(args, "follow") ? follow(session, rows, batch, after)
                                              : write_events(session, rows, batch, &after);
        int finished = ph_rows_finish(rows);
        rc = rc < 0 ? rc : finished;
    }
    ph_text_fini(&batch->texts);
    ph_free(batch);
    return rc;
}

/* The number of dropped records, if the one that led to the child's present state is among them.
 * That older ones are gone is normal on an old node. */
static uint64_t lost_of_child(struct ph_hub *hub, const struct ph_word *id)
{
    struct ph_gap gap = ph_gap_of_history(hub);
    ph_rcu_enter();
    const struct ph_child *child = ph_registry_find_rcu(hub->registry, id->text, id->length);
    child = child ? child : ph_registry_find_past_rcu(hub->registry, id->text, id->length);
    /* Relaxed: it is only compared. */
    bool lost = child && ph_wall_of(atomic_load_explicit(&child->since_ms, memory_order_relaxed)) <=
                             gap.until_ms;
    ph_rcu_exit();
    return lost ? gap.lost : 0;
}

int ph_command_history(struct ph_session *session, const struct ph_args *args)
{
    uint64_t after = 0;
    bool here = true;
    int rc = ph_session_elsewhere(session, args->words[0], &here);
    if (rc < 0 || !here)
        return rc;
    struct batch *batch = ph_alloc(sizeof *batch);
    batch->id = args->words[0]->text;
    struct ph_rows *rows =
        ph_session_rows(session, "event", event_columns, PH_COUNT_OF(event_columns), false);
    ph_gap_note(session, lost_of_child(session->hub, args->words[0]), PH_GAP_EVENTS);
    rc = write_events(session, rows, batch, &after);
    int finished = ph_rows_finish(rows);
    ph_text_fini(&batch->texts);
    ph_free(batch);
    return rc < 0 ? rc : finished;
}

static void record_json(struct ph_text *out, const struct ph_record *record)
{
    ph_text_printf(out, "{\"t\":\"event\",\"seq\":%llu,\"time\":\"",
                   (unsigned long long)record->seq);
    ph_text_time(out, ph_wall_of(record->now_ms));
    ph_text_put(out, "\",\"type\":");
    ph_text_json(out, record->type, strlen(record->type));
    ph_text_put(out, ",\"text\":");
    ph_text_json(out, record->text, strlen(record->text));
    ph_text_put(out, "}");
}

void ph_history_json(struct ph_hub *hub, const char *id, size_t limit, struct ph_text *out)
{
    struct batch *batch = ph_alloc(sizeof *batch);
    struct ph_text *newest = ph_alloc(limit * sizeof *newest);
    uint64_t after = 0;
    size_t count = 0;
    batch->id = id;
    do {
        read_batch(batch, hub, after);
        after = batch->seen;
        for (size_t i = 0; i < batch->count; i++) {
            struct ph_text *slot = &newest[count++ % limit];
            ph_text_clear(slot);
            record_json(slot, &batch->records[i]);
        }
    } while (batch->count == EVENT_BATCH);
    ph_text_put(out, "[");
    for (size_t i = count > limit ? count - limit : 0; i < count; i++) {
        ph_text_put(out, out->data[out->length - 1] == '[' ? "" : ",");
        ph_text_put(out, ph_text_str(&newest[i % limit]));
    }
    ph_text_put(out, "]");
    for (size_t i = 0; i < limit; i++)
        ph_text_fini(&newest[i]);
    ph_free(newest);
    ph_text_fini(&batch->texts);
    ph_free(batch);
}
