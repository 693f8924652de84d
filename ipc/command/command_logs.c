/* `logs`: the output of OS processes. That of one child is shown as it is, whichever node runs it.
 * The lines of several children, on all nodes, are sorted by time, and begin with the id. Who
 * follows them also sees children that start later. */
#include <stdio.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/child/process/monitor.h"
#include "engine/node/host.h"
#include "ipc/command/child_row.h"
#include "ipc/command/command_run.h"
#include "ipc/command/inquiry.h"
#include "ipc/command/log_feeds.h"
#include "ipc/command/log_follow.h"
#include "ipc/command/log_reader.h"
#include "ipc/command/log_trail.h"
#include "ipc/command/target.h"

enum { LOG_LINES = 100 };

static const struct ph_column log_columns[] = {
    {.key = "id", .type = PH_COLUMN_TEXT},   {.key = "seq", .type = PH_COLUMN_UINT},
    {.key = "time", .type = PH_COLUMN_TIME}, {.key = "stream", .type = PH_COLUMN_TEXT},
    {.key = "text", .type = PH_COLUMN_TEXT}, {.key = "partial", .type = PH_COLUMN_BOOL},
};

/* ---- Stored lines --------------------------------------------------------------------------- */

struct answer {
    struct ph_sink sink;
    struct ph_sink *notes; /* where remarks and errors go */
    struct ph_log_lines *lines;
    struct ph_text text; /* the beginning of a line */
};

/* Lines are taken as they come, so that those that do not fit are counted like this node's own. */
static int answer_data(struct ph_sink *sink, const char *bytes, size_t length)
{
    struct answer *answer = ph_container_of(sink, struct answer, sink);
    if (answer->text.length + length > PH_LOG_LINES_BYTES)
        return PH_ELIMIT;
    const char *end = memrchr(bytes, '\n', length);
    size_t whole = end ? (size_t)(end - bytes) + 1 : 0;
    if (whole) {
        ph_text_append(&answer->text, bytes, whole);
        ph_log_lines_unpack(answer->lines, answer->text.data, answer->text.length);
        ph_text_clear(&answer->text);
    }
    ph_text_append(&answer->text, bytes + whole, length - whole);
    return 0;
}

static int answer_note(struct ph_sink *sink, enum ph_note_kind kind, const char *bytes,
                       size_t length)
{
    struct ph_sink *notes = ph_container_of(sink, struct answer, sink)->notes;
    return notes->note(notes, kind, bytes, length);
}

/* Gets the lines of other nodes. One that does not answer is reported, and the rest is shown. */
static int read_others(struct ph_log_reader *reader)
{
    int result = 0;
    for (size_t i = 0; i < reader->node_count; i++) {
        struct answer answer = {.sink = {.data = answer_data, .note = answer_note},
                                .notes = reader->session->sink,
                                .lines = &reader->lines};
        const char *node = reader->nodes[i];
        int rc = ph_session_node_is_old(reader->hub, node)
                     ? ph_session_error(reader->session, NULL, PH_EREFUSED, PH_LOG_OLD_NODE, node)
                     : ph_session_ask(reader->session, node, &answer.sink);
        ph_log_lines_unpack(&reader->lines, ph_text_str(&answer.text), answer.text.length);
        ph_text_fini(&answer.text);
        result = rc < 0 ? rc : result;
    }
    return result;
}

/* ---- New lines of one child ------------------------------------------------------------------ */

/* Shows new lines of the one child. Returns false if it was gone before, so that these were its
 * last ones. */
static bool look(struct ph_log_reader *reader)
{
    bool current = ph_log_source_is_current(reader->hub, &reader->sources[0]);
    ph_log_reader_read_new(reader, &reader->sources[0]);
    ph_log_reader_show(reader);
    return current;
}

/* Shows new lines until the child is gone, the session is cancelled or its output is closed. */
static int follow_one(struct ph_log_reader *reader)
{
    struct ph_session *session = reader->session;
    int rc = 0;
    ph_log_source_follow(&reader->sources[0], session);
    while (rc == 0 && reader->rc == 0 && look(reader)) {
        if (reader->rc == 0)
            rc = ph_waiter_sleep(&session->waiter, UINT64_MAX);
    }
    return rc < 0 ? ph_session_refuse(session, NULL, rc, NULL) : 0;
}

/* ---- Choosing children ---------------------------------------------------------------------- */

static void add_node(struct ph_log_reader *reader, const char *name)
{
    reader->others++;
    for (size_t i = 0; i < reader->node_count; i++)
        if (strcmp(reader->nodes[i], name) == 0)
            return;
    if (reader->node_count < PH_MEMBERS_MAX)
        snprintf(reader->nodes[reader->node_count++], sizeof *reader->nodes, "%s", name);
}

/* Adds a child. Module children have no output of their own, and are left out. */
static bool add_subject(void *arg, struct ph_subject *subject)
{
    struct ph_log_reader *reader = arg;
    size_t length;
    const char *id = ph_subject_id(subject, &length);
    const struct ph_child *child = ph_subject_local_rcu(subject);
    const char *node = child ? NULL : ph_subject_node_rcu(subject);
    struct ph_process *process = child ? ph_child_process_rcu(child) : NULL;
    if (!process && (!node || ph_subject_spec_rcu(subject)->module))
        return true;
    reader->too_many = reader->count + reader->others == PH_LOG_SOURCES_MAX;
    if (reader->too_many)
        return false;
    if (subject->entry)
        (void)!ph_ids_add(&reader->search.ids, id, length);
    if (process) {
        ph_process_hold_rcu(process);
        ph_log_reader_add(reader, id, process, reader->from_ms);
    } else {
        reader->width = length > reader->width ? length : reader->width;
        add_node(reader, node);
    }
    return true;
}

static bool add_ended(void *arg, struct ph_subject *subject)
{
    return (int)subject->state < (int)PH_STATES || add_subject(arg, subject);
}

static bool is_id(const struct ph_word *word)
{
    struct ph_target_word read;
    struct ph_script_error error;
    return ph_target_word_read(word, &read, &error) == 0 && read.form == PH_TARGET_ID;
}

/* Reports an id of the target that does not exist. */
static int check_named(struct ph_log_reader *reader, const struct ph_args *args)
{
    struct ph_subject subject = {0};
    int rc = 0;
    for (size_t i = 0; i < args->target_count && rc == 0 && !reader->packed; i++) {
        const struct ph_word *word = args->words[i];
        if (!is_id(word))
            continue;
        ph_rcu_enter();
        ph_subject_open_rcu(&subject, reader->hub);
        bool found = ph_subject_find_rcu(&subject, word->text, word->length) ||
                     ph_subject_find_past_rcu(&subject, word->text, word->length);
        ph_rcu_exit();
        if (!found)
            rc = ph_session_error(reader->session, word, PH_ENOTFOUND, "there is no child %s",
                                  word->text);
    }
    ph_subject_fini(&subject);
    return rc;
}

static int find_several(struct ph_log_reader *reader, const struct ph_args *args)
{
    struct ph_session *session = reader->session;
    struct ph_log_search *search = &reader->search;
    struct ph_script_error error = {0};
    if (args->target_count == 0 && !args->expr)
        return ph_session_error(session, NULL, PH_EUSAGE,
                                "whose? an id, a glob, a range, tag:NAME, node:NAME, all, or "
                                "where EXPR");
    int rc = check_named(reader, args);
    if (rc < 0)
        return rc;
    search->last_ms = search->began_ms = ph_now_ms();
    rc = ph_target_init(&search->target, reader->hub, args->words, args->target_count, args->expr,
                        &error);
    if (rc < 0) {
        ph_say_error(session->sink, session->form,
                     (struct ph_position){session->script, error.line, error.column}, rc,
                     error.error.text);
        return rc;
    }
    search->target.local = reader->packed || reader->local;
    search->target.primaries = reader->packed;
    ph_target_each(&search->target, add_subject, reader);
    if (reader->too_many)
        return ph_session_error(session, NULL, PH_ELIMIT, "logs of more than %d children at a time",
                                PH_LOG_SOURCES_MAX);
    search->target.past = ph_where_asks_past(args->expr) ? PH_PAST_ALL : PH_PAST_NAMED;
    ph_target_each(&search->target, add_ended, reader);
    if (reader->too_many)
        ph_session_note(session, "logs of more than %d children: some ended ones are left out",
                        PH_LOG_SOURCES_MAX);
    return 0;
}

static int no_process(const struct ph_log_reader *reader, const struct ph_word *word, int rc)
{
    struct ph_session *session = reader->session;
    struct ph_child_row row = {0};
    bool wanted = ph_child_row_find(&row, session->hub, word->text, word->length);
    ph_child_row_fini(&row);
    if (rc == PH_ENOTFOUND && wanted)
        return ph_session_error(
            session, word, PH_EREFUSED,
            reader->local ? "%s has no instance on this node" : "%s runs nowhere yet", word->text);
    if (rc == PH_ENOTFOUND && ph_session_remote(session) && !reader->local)
        return ph_session_error(session, word, rc,
                                "there is no child %s; `tail` finds the output of one that has "
                                "ended on another node",
                                word->text);
    return ph_session_error(session, word, rc,
                            rc == PH_ENOTFOUND
                                ? "there is no child %s"
                                : "%s is a module child: it has no output of its own",
                            word->text);
}

/* Finds the child on this node, also one that was stopped or is done. */
static const struct ph_child *find_any_rcu(struct ph_hub *hub, const char *id, size_t length)
{
    const struct ph_child *child = ph_registry_find_rcu(hub->registry, id, length);
    return child ? child : ph_registry_find_past_rcu(hub->registry, id, length);
}

static int find_one(struct ph_log_reader *reader, const struct ph_word *word)
{
    struct ph_process *process = NULL;
    ph_rcu_enter();
    const struct ph_child *child = find_any_rcu(reader->hub, word->text, word->length);
    int rc = child ? PH_EUNSUPPORTED : PH_ENOTFOUND;
    if (child)
        process = ph_child_process_rcu(child);
    if (process)
        ph_process_hold_rcu(process);
    ph_rcu_exit();
    if (!process)
        return no_process(reader, word, rc);
    ph_log_reader_add(reader, word->text, process, reader->from_ms);
    return 0;
}

/* ---- The command ---------------------------------------------------------------------------- */

bool ph_logs_name_one(const struct ph_args *args)
{
    return args->target_count == 1 && !args->expr && is_id(args->words[0]);
}

/* Reads since=5m (or, as in `events`, since=-5m) and n=, unless `ago_ms` replaces both. Without n=
 * all lines since then count. */
static int read_range(struct ph_log_reader *reader, const struct ph_args *args, uint64_t ago_ms,
                      uint64_t *limit)
{
    const char *since = ago_ms ? NULL : ph_args_text(args, "since");
    *limit = since || ago_ms ? SIZE_MAX : LOG_LINES;
    if (!ago_ms)
        ph_args_number(args, "n", limit);
    if (since && !ph_parse_duration(since + (*since == '-'), &ago_ms))
        return ph_session_error(reader->session, ph_args_value(args, "since"), PH_EUSAGE,
                                "since=%s: how long ago, such as since=5m", since);
    if (since || ago_ms)
        reader->from_ms = ph_wall_ms() - (int64_t)ago_ms;
    return 0;
}

static int read_all(struct ph_log_reader *reader, const struct ph_args *args, uint64_t limit)
{
    struct ph_session *session = reader->session;
    bool follows = ph_args_flag(args, "follow");
    int rc = 0;
    if (session->form != PH_FORM_TABLE && session->form != PH_FORM_TSV && !reader->packed)
        reader->rows =
            ph_session_rows(session, "log", log_columns, PH_COUNT_OF(log_columns), false);
    ph_log_reader_read_kept(reader, limit);
    if (follows && reader->several && !reader->search.target.local && ph_session_remote(session))
        rc = ph_log_follow_begin_feeds(reader, args);
    else if (reader->others)
        rc = read_others(reader);
    ph_log_reader_put_sorted(reader);
    if (!reader->rows)
        ph_log_reader_show(reader);
    if (follows && reader->packed)
        ph_log_follow_end_stored(reader);
    if (follows && (rc == 0 || !reader->search.feeds))
        rc = reader->several ? ph_log_follow_all(reader) : follow_one(reader);
    int finished = reader->rows ? ph_rows_finish(reader->rows) : 0;
    return rc < 0 ? rc : reader->rc < 0 ? reader->rc : finished;
}

static void fini(struct ph_log_reader *reader)
{
    ph_log_feeds_destroy(reader->search.feeds);
    for (size_t i = 0; i < reader->count; i++) {
        ph_log_source_leave(&reader->sources[i]);
        ph_process_release_any(reader->sources[i].process);
        ph_free(reader->sources[i].id);
    }
    ph_free(reader->sources);
    ph_ids_fini(&reader->search.ids);
    if (reader->search.target.matchers)
        ph_target_fini(&reader->search.target);
    ph_log_lines_fini(&reader->lines);
    ph_text_fini(&reader->out);
    ph_free(reader);
}

static bool is_local(const struct ph_args *args)
{
    const char *scope = ph_args_text(args, "scope");
    return scope && strcmp(scope, "local") == 0;
}

static int show_logs(struct ph_session *session, const struct ph_args *args, uint64_t ago_ms)
{
    bool one = ph_logs_name_one(args), local = is_local(args), here = true;
    uint64_t limit;
    int rc = one && !local ? ph_session_elsewhere(session, args->words[0], &here) : 0;
    if (rc < 0 || !here)
        return rc;
    struct ph_log_reader *reader = ph_alloc(sizeof *reader);
    reader->session = session;
    reader->hub = session->hub;
    reader->several = !one;
    reader->local = local;
    reader->packed = !one && session->served;
    reader->sources = ph_alloc(PH_LOG_SOURCES_MAX * sizeof *reader->sources);
    rc = read_range(reader, args, ago_ms, &limit);
    if (rc == 0)
        rc = one ? find_one(reader, args->words[0]) : find_several(reader, args);
    if (rc == 0)
        rc = read_all(reader, args, limit);
    fini(reader);
    return rc;
}

int ph_command_logs(struct ph_session *session, const struct ph_args *args)
{
    struct ph_hub *hub;
    int rc = ph_session_hub(session, &hub);
    if (rc < 0)
        return rc;
    if (ph_logs_name_one(args) && ph_args_flag(args, "follow") && !is_local(args) &&
        ph_session_remote(session) && !session->served)
        return ph_log_trail_follow(session, args, show_logs);
    return show_logs(session, args, 0);
}
