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
#include "ipc/command/log_lines.h"
#include "ipc/command/log_trail.h"
#include "ipc/command/target.h"

enum {
    LOG_LINES = 100,
    LINES_BYTES = 32 * 1024, /* buffered output that is sent at once */
    SORTED_MAX = 64 * 1024,  /* new lines that are held back to be sorted */
    SOURCES_MAX = 1000,      /* limit of children for one command */
    /* While other nodes are followed, a line is shown after that time, so that earlier ones of
     * other nodes can come before it. */
    HOLD_MS = 200,
    RETRY_MS = 500,     /* between two attempts to follow a node that was lost */
    SEARCH_MS = 100,    /* shortest time between two searches for new children … */
    SEARCH_FACTOR = 10, /* … which take a tenth of the time at most */
};

static const struct ph_column log_columns[] = {
    {.key = "id", .type = PH_COLUMN_TEXT},   {.key = "seq", .type = PH_COLUMN_UINT},
    {.key = "time", .type = PH_COLUMN_TIME}, {.key = "stream", .type = PH_COLUMN_TEXT},
    {.key = "text", .type = PH_COLUMN_TEXT}, {.key = "partial", .type = PH_COLUMN_BOOL},
};

/* A child of this node. */
struct source {
    char *id;
    struct ph_process *process; /* held */
    uint64_t seen;
    int64_t from_ms;            /* older lines are skipped */
    struct ph_wait_entry entry; /* while it is followed */
    bool followed;
    uint64_t gone_ms; /* when a search found that its child was not there any more; 0: it is */
};

/* The search for children that start later. */
struct search {
    struct ph_target target;
    struct ph_log_feeds *feeds; /* NULL: only children on this node count */
    uint64_t began_ms;          /* not the time of day, which may be set back */
    uint64_t version;           /* of the hub's snapshot at the last search */
    uint64_t last_ms;           /* time of the last search */
    uint64_t next_ms;           /* time of the next one, if the hub has changed */
    size_t living;              /* children that the target selects now */
    struct ph_ids ids; /* those of them in the directory, and earlier ones that still stop */
    size_t stopping;   /* number of the latter */
    uint64_t over_ms;  /* since when there is none, and no line has come; 0: there are */
    uint64_t retry_ms; /* when to ask lost nodes again */
};

struct reader {
    struct ph_session *session;
    struct ph_hub *hub;
    struct ph_rows *rows; /* NULL: plain lines */
    struct ph_text out;   /* plain lines that were not sent yet */
    bool several;         /* each line begins with its id */
    bool packed;          /* the lines are encoded for another node, which sorts them */
    bool local;           /* scope=local */
    size_t width;         /* of the longest id */
    int64_t from_ms;      /* older lines are skipped */
    struct source *sources, *current;
    size_t count, others; /* children on this node, and on others */
    uint64_t expected;    /* seq of the next line of `current` */
    uint64_t missed;      /* its lines that this look has skipped */
    bool too_many, said_too_many;
    char nodes[PH_MEMBERS_MAX][PH_NAME_MAX + 1]; /* the names of these other nodes */
    size_t node_count;
    struct search search;      /* with `several` */
    struct ph_log_lines lines; /* the lines of several children */
    int rc;                    /* result of the sink */
};

/* ---- Lines ---------------------------------------------------------------------------------- */

/* Sends the buffered output to the session. */
static void show(struct reader *reader)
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
static void put_plain(struct reader *reader, const char *id, size_t id_length,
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
        show(reader);
}

static void put_line(struct reader *reader, const char *id, size_t id_length,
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

/* Shows the collected lines until that time of the wall clock, and later ones if `now_ms` says that
 * their node's clock is ahead. */
static void put_until(struct reader *reader, int64_t until_ms, int64_t now_ms)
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

static void put_sorted(struct reader *reader)
{
    put_until(reader, INT64_MAX, INT64_MAX);
}

/* Shows a line of a single child at once, and collects those of several children for sorting. */
static void take_line(void *arg, const struct ph_log_line *line)
{
    struct reader *reader = arg;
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
        show(reader);
    if (reader->current->followed && reader->lines.count >= SORTED_MAX)
        put_sorted(reader);
}

/* ---- Stored lines --------------------------------------------------------------------------- */

static void read_kept(struct reader *reader, uint64_t limit)
{
    for (size_t i = 0; i < reader->count; i++) {
        struct source *source = &reader->sources[i];
        struct ph_process_info info;
        ph_process_inspect_any(source->process, &info);
        reader->current = source;
        uint64_t last =
            limit ? ph_process_log_any(source->process, 0, (size_t)limit, take_line, reader) : 0;
        source->seen = last > info.log_seq ? last : info.log_seq;
    }
}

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
static int read_others(struct reader *reader)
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

/* ---- New lines ------------------------------------------------------------------------------ */

/* Is it still the process of the child with that id? */
static bool is_current(struct ph_hub *hub, const struct source *source)
{
    ph_rcu_enter();
    const struct ph_child *child =
        ph_registry_find_rcu(hub->registry, source->id, strlen(source->id));
    bool current = child && ph_child_process_rcu(child) == source->process;
    ph_rcu_exit();
    return current;
}

static void begin_to_follow(struct source *source, struct ph_session *session)
{
    if (!source->followed)
        ph_waitlist_join(ph_process_log_waiters(source->process), &source->entry, &session->waiter);
    source->followed = true;
}

static void leave(struct source *source)
{
    if (source->followed)
        ph_waitlist_leave(ph_process_log_waiters(source->process), &source->entry);
    source->followed = false;
}

static void read_new(struct reader *reader, struct source *source)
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

/* Shows new lines of the one child. Returns false if it was gone before, so that these were its
 * last ones. */
static bool look(struct reader *reader)
{
    bool current = is_current(reader->hub, &reader->sources[0]);
    read_new(reader, &reader->sources[0]);
    show(reader);
    return current;
}

/* Shows new lines until the child is gone, the session is cancelled or its output is closed. */
static int follow_one(struct reader *reader)
{
    struct ph_session *session = reader->session;
    int rc = 0;
    begin_to_follow(&reader->sources[0], session);
    while (rc == 0 && reader->rc == 0 && look(reader)) {
        if (reader->rc == 0)
            rc = ph_waiter_sleep(&session->waiter, UINT64_MAX);
    }
    return rc < 0 ? ph_session_refuse(session, NULL, rc, NULL) : 0;
}

/* ---- Choosing children ---------------------------------------------------------------------- */

static void add_source(struct reader *reader, const char *id, struct ph_process *process,
                       int64_t from_ms)
{
    size_t length = strlen(id);
    reader->sources[reader->count++] =
        (struct source){.id = ph_copy_text(id, length), .process = process, .from_ms = from_ms};
    reader->width = length > reader->width ? length : reader->width;
}

static void add_node(struct reader *reader, const char *name)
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
    struct reader *reader = arg;
    size_t length;
    const char *id = ph_subject_id(subject, &length);
    const struct ph_child *child = ph_subject_local_rcu(subject);
    const char *node = child ? NULL : ph_subject_node_rcu(subject);
    struct ph_process *process = child ? ph_child_process_rcu(child) : NULL;
    if (!process && (!node || ph_subject_spec_rcu(subject)->module))
        return true;
    reader->too_many = reader->count + reader->others == SOURCES_MAX;
    if (reader->too_many)
        return false;
    if (subject->entry)
        (void)!ph_ids_add(&reader->search.ids, id, length);
    if (process) {
        ph_process_hold_rcu(process);
        add_source(reader, id, process, reader->from_ms);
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
static int check_named(struct reader *reader, const struct ph_args *args)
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

static int find_several(struct reader *reader, const struct ph_args *args)
{
    struct ph_session *session = reader->session;
    struct search *search = &reader->search;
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
                                SOURCES_MAX);
    search->target.past = ph_where_asks_past(args->expr) ? PH_PAST_ALL : PH_PAST_NAMED;
    ph_target_each(&search->target, add_ended, reader);
    if (reader->too_many)
        ph_session_note(session, "logs of more than %d children: some ended ones are left out",
                        SOURCES_MAX);
    return 0;
}

static int no_process(const struct reader *reader, const struct ph_word *word, int rc)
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

static int find_one(struct reader *reader, const struct ph_word *word)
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
    add_source(reader, word->text, process, reader->from_ms);
    return 0;
}

/* ---- Children that start later --------------------------------------------------------------- */

static bool is_known(const struct reader *reader, const struct ph_process *process)
{
    for (size_t i = 0; i < reader->count; i++)
        if (reader->sources[i].process == process)
            return true;
    return false;
}

/* Adds a child that has started since the last search, even if it has ended again. */
static bool add_new(void *arg, struct ph_subject *subject)
{
    struct reader *reader = arg;
    struct search *search = &reader->search;
    size_t length;
    const char *id = ph_subject_id(subject, &length);
    const struct ph_child *child = ph_subject_local_rcu(subject);
    struct ph_process *process = child ? ph_child_process_rcu(child) : NULL;
    bool past = child && (int)ph_child_state(child) >= (int)PH_STATES;
    if (child ? !process : ph_subject_spec_rcu(subject)->module != NULL)
        return true;
    search->living += !past;
    if (subject->entry)
        (void)!ph_ids_add(&search->ids, id, length);
    if (!process || is_known(reader, process))
        return true;
    /* Those that ended earlier were seen by the last search. Relaxed: it is only compared. */
    if (past && atomic_load_explicit(&child->since_ms, memory_order_relaxed) < search->last_ms)
        return true;
    reader->too_many = reader->count == SOURCES_MAX;
    if (reader->too_many)
        return false;
    ph_process_hold_rcu(process);
    add_source(reader, id, process, ph_wall_ms() - (int64_t)(ph_now_ms() - search->began_ms) - 1);
    return true;
}

/* Makes room. Children that were gone before the last search were read to their end, and are not
 * taken for new ones. */
static void drop_gone(struct reader *reader)
{
    size_t kept = 0;
    for (size_t i = 0; i < reader->count; i++)
        leave(&reader->sources[i]);
    for (size_t i = 0; i < reader->count; i++) {
        struct source *source = &reader->sources[i];
        bool gone = !is_current(reader->hub, source);
        if (gone && source->gone_ms && source->gone_ms < reader->search.last_ms) {
            ph_process_release_any(source->process);
            ph_free(source->id);
            continue;
        }
        if (!gone || !source->gone_ms)
            source->gone_ms = gone ? ph_now_ms() : 0;
        reader->sources[kept++] = *source;
    }
    reader->count = kept;
}

static void add_feeds(struct reader *reader)
{
    reader->node_count = ph_session_others(reader->session, reader->hub, reader->nodes);
    for (size_t i = 0; i < reader->node_count; i++)
        ph_log_feeds_add(reader->search.feeds, reader->nodes[i]);
}

/* Looks for new children if the hub has changed, or some stop: their end may change nothing that
 * it shows. Returns when to look again. */
static uint64_t search_again(struct reader *reader, const struct ph_status *status)
{
    struct search *search = &reader->search;
    uint64_t now_ms = ph_now_ms();
    if (status->version == search->version && !search->stopping)
        return UINT64_MAX;
    if (now_ms < search->next_ms)
        return search->next_ms;
    drop_gone(reader);
    search->version = status->version;
    search->living = 0;
    search->target.past = PH_PAST_ALL;
    reader->too_many = false;
    struct ph_ids earlier = search->ids;
    search->ids = (struct ph_ids){0};
    ph_target_each(&search->target, add_new, reader);
    search->stopping = ph_target_add_stopping(&search->target, &earlier, &search->ids);
    ph_ids_fini(&earlier);
    if (reader->too_many && !reader->said_too_many)
        ph_session_note(reader->session,
                        "logs of more than %d children on a node: further ones are left out; "
                        "follow fewer at a time",
                        SOURCES_MAX);
    reader->said_too_many = reader->too_many;
    uint64_t cost_ms = ph_now_ms() - now_ms;
    search->last_ms = now_ms;
    search->next_ms = now_ms + SEARCH_MS + SEARCH_FACTOR * cost_ms;
    if (search->feeds)
        add_feeds(reader);
    return search->stopping ? search->next_ms : UINT64_MAX;
}

/* Takes the lines of other nodes. A link may come back without any change of the hub, so lost nodes
 * are asked again from time to time. Returns when. */
static uint64_t take_feeds(struct reader *reader)
{
    struct search *search = &reader->search;
    (void)ph_log_feeds_take(search->feeds, &reader->lines);
    if (!ph_log_feeds_have_lost(search->feeds))
        return UINT64_MAX;
    if (ph_now_ms() >= search->retry_ms) {
        add_feeds(reader);
        search->retry_ms = ph_now_ms() + RETRY_MS;
    }
    return search->retry_ms;
}

/* Shows lines that are old enough. Returns when to look again. */
static uint64_t put_due(struct reader *reader)
{
    int64_t now_ms = ph_wall_ms();
    if (!reader->search.feeds || !ph_log_feeds_count(reader->search.feeds))
        put_sorted(reader);
    else
        put_until(reader, now_ms - HOLD_MS, now_ms);
    show(reader);
    return reader->lines.count ? ph_now_ms() + HOLD_MS / 4 : UINT64_MAX;
}

/* Have all children been gone for so long that nothing more comes from other nodes? */
static bool is_over(struct reader *reader)
{
    struct search *search = &reader->search;
    if (reader->packed || search->living) {
        search->over_ms = 0;
        return false;
    }
    if (!search->over_ms)
        search->over_ms = ph_now_ms();
    return !search->feeds || !ph_log_feeds_count(search->feeds) ||
           ph_now_ms() - search->over_ms >= HOLD_MS;
}

/* One turn. Returns when the next one is due at the latest, or 0: all children are gone. */
static uint64_t look_at_all(struct reader *reader)
{
    struct search *search = &reader->search;
    struct ph_status status;
    ph_status(reader->hub, &status);
    uint64_t search_ms = search_again(reader, &status);
    for (size_t i = 0; i < reader->count; i++) {
        begin_to_follow(&reader->sources[i], reader->session);
        read_new(reader, &reader->sources[i]);
    }
    uint64_t retry_ms = search->feeds ? take_feeds(reader) : UINT64_MAX;
    if (reader->lines.count) /* more may wait behind them */
        search->over_ms = 0;
    if (status.stopping) {
        put_sorted(reader);
        show(reader);
        return 0;
    }
    uint64_t due_ms = put_due(reader);
    if (search_ms == UINT64_MAX && due_ms == UINT64_MAX && is_over(reader))
        return 0;
    if (search->over_ms && search->over_ms + HOLD_MS < due_ms)
        due_ms = search->over_ms + HOLD_MS;
    due_ms = retry_ms < due_ms ? retry_ms : due_ms;
    return search_ms < due_ms ? search_ms : due_ms;
}

/* Shows new lines until all children are gone, the session is cancelled or its output is closed.
 * For another node (`packed`) it waits for new children, because that node decides. */
static int follow_all(struct reader *reader)
{
    struct ph_session *session = reader->session;
    struct ph_waitlist *changes = &ph_host_of(reader->hub)->changes;
    struct ph_wait_entry entry;
    uint64_t next_ms;
    int rc = 0;
    ph_waitlist_join(changes, &entry, &session->waiter);
    while (rc == 0 && reader->rc == 0 && (next_ms = look_at_all(reader))) {
        if (reader->rc == 0)
            rc = ph_waiter_sleep(&session->waiter, next_ms);
        rc = rc == PH_ETIMEOUT ? 0 : rc;
    }
    ph_waitlist_leave(changes, &entry);
    return rc < 0 ? ph_session_refuse(session, NULL, rc, NULL) : 0;
}

/* Gets the stored lines of other nodes, which go on with new ones. */
static int begin_feeds(struct reader *reader, const struct ph_args *args)
{
    struct ph_session *session = reader->session;
    struct ph_log_feeds *feeds = ph_log_feeds_create(session, args);
    int rc = 0;
    reader->search.feeds = feeds;
    add_feeds(reader);
    while (rc == 0 && !ph_log_feeds_take(feeds, &reader->lines))
        rc = ph_waiter_sleep(&session->waiter, UINT64_MAX);
    return rc < 0 ? ph_session_refuse(session, NULL, rc, NULL) : 0;
}

/* Tells the asking node that the stored lines are complete. */
static void end_stored(struct reader *reader)
{
    show(reader);
    ph_text_put(&reader->out, "\n");
    show(reader);
}

/* ---- The command ---------------------------------------------------------------------------- */

bool ph_logs_name_one(const struct ph_args *args)
{
    return args->target_count == 1 && !args->expr && is_id(args->words[0]);
}

/* Reads since=5m (or, as in `events`, since=-5m) and n=, unless `ago_ms` replaces both. Without n=
 * all lines since then count. */
static int read_range(struct reader *reader, const struct ph_args *args, uint64_t ago_ms,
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

static int read_all(struct reader *reader, const struct ph_args *args, uint64_t limit)
{
    struct ph_session *session = reader->session;
    bool follows = ph_args_flag(args, "follow");
    int rc = 0;
    if (session->form != PH_FORM_TABLE && session->form != PH_FORM_TSV && !reader->packed)
        reader->rows =
            ph_session_rows(session, "log", log_columns, PH_COUNT_OF(log_columns), false);
    read_kept(reader, limit);
    if (follows && reader->several && !reader->search.target.local && ph_session_remote(session))
        rc = begin_feeds(reader, args);
    else if (reader->others)
        rc = read_others(reader);
    put_sorted(reader);
    if (!reader->rows)
        show(reader);
    if (follows && reader->packed)
        end_stored(reader);
    if (follows && (rc == 0 || !reader->search.feeds))
        rc = reader->several ? follow_all(reader) : follow_one(reader);
    int finished = reader->rows ? ph_rows_finish(reader->rows) : 0;
    return rc < 0 ? rc : reader->rc < 0 ? reader->rc : finished;
}

static void fini(struct reader *reader)
{
    ph_log_feeds_destroy(reader->search.feeds);
    for (size_t i = 0; i < reader->count; i++) {
        leave(&reader->sources[i]);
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
    struct reader *reader = ph_alloc(sizeof *reader);
    reader->session = session;
    reader->hub = session->hub;
    reader->several = !one;
    reader->local = local;
    reader->packed = !one && session->served;
    reader->sources = ph_alloc(SOURCES_MAX * sizeof *reader->sources);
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
