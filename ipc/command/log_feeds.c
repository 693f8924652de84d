#include "ipc/command/log_feeds.h"

#include <stdio.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/thread.h"
#include "engine/base/waiter.h"
#include "ipc/command/command_run.h"
#include "ipc/command/inquiry.h"
#include "ipc/command/log_marks.h"
#include "ipc/command/log_trail.h"

enum { STACK_BYTES = 256 * 1024 };

struct feed {
    struct feed *next;
    struct ph_session *session;
    char node[PH_NAME_MAX + 1];
    struct ph_log_statement asked;
    struct ph_log_marks marks; /* of the lines that were taken */
    bool repeats;              /* it sends its stored lines again */
    struct ph_waiter waiter;
    struct ph_sink sink;
    pthread_t thread;
    bool runs; /* the thread exists */
    bool told; /* its loss was reported */
    bool owes; /* not all lines were taken that it has stored, or that a probe asks for */
    _Atomic uint64_t probes; /* of this thread's statement; relaxed, since `waiter` orders it */

    pthread_mutex_t lock; /* protects everything below */
    struct ph_text lines, notes;
    bool complete;     /* the stored lines have come */
    bool confirms;     /* a receipt has come … */
    uint64_t answered; /* … for that many probes */
    bool ended;
    int rc;
};

struct ph_log_feeds {
    struct ph_session *session;
    const struct ph_args *args;
    uint64_t created_ms;
    bool begun; /* lines were taken; feeds that are added later only want newer ones */
    struct feed *first;
    size_t count;
};

/* ---- A feed's thread ------------------------------------------------------------------------- */

/* Waits while the session has enough to read. */
static int take_lines(struct ph_sink *sink, const char *bytes, size_t length)
{
    struct feed *feed = ph_container_of(sink, struct feed, sink);
    int rc = 0;
    pthread_mutex_lock(&feed->lock);
    while (rc == 0 && feed->lines.length > PH_LOG_FEED_MAX) {
        pthread_mutex_unlock(&feed->lock);
        rc = ph_waiter_sleep(&feed->waiter, UINT64_MAX);
        pthread_mutex_lock(&feed->lock);
    }
    if (length == 1 && *bytes == '\n')
        feed->complete = true;
    else if (ph_log_receipt_unpack(bytes, length, &feed->answered))
        feed->confirms = true;
    else
        ph_text_append(&feed->lines, bytes, length);
    pthread_mutex_unlock(&feed->lock);
    ph_waiter_wake(&feed->session->waiter);
    return rc;
}

static int take_notes(struct ph_sink *sink, enum ph_note_kind kind, const char *bytes,
                      size_t length)
{
    (void)kind;
    struct feed *feed = ph_container_of(sink, struct feed, sink);
    pthread_mutex_lock(&feed->lock);
    if (feed->notes.length + length < PH_LOG_FEED_MAX)
        ph_text_append(&feed->notes, bytes, length);
    pthread_mutex_unlock(&feed->lock);
    ph_waiter_wake(&feed->session->waiter);
    return 0;
}

static void *run(void *arg)
{
    struct feed *feed = arg;
    const struct ph_session *session = feed->session;
    const struct ph_remote_question question = {
        .node = feed->node,
        .hub = ph_hub_name(session->hub),
        .script = session->script,
        .statement = &feed->asked.statement,
        .form = session->form,
        .sink = &feed->sink,
        .waiter = &feed->waiter,
        .probes = &feed->probes,
    };
    int rc = session->place.ask(ph_session_remote(session), &question);
    pthread_mutex_lock(&feed->lock);
    feed->ended = feed->complete = true;
    feed->rc = rc;
    pthread_mutex_unlock(&feed->lock);
    ph_waiter_wake(&feed->session->waiter);
    return NULL;
}

/* ---- The session's thread -------------------------------------------------------------------- */

/* An old node counts as lost, so that it is followed once it has been upgraded. */
static bool is_too_old(struct feed *feed)
{
    bool old = ph_session_node_is_old(feed->session->hub, feed->node);
    if (old && !feed->told)
        ph_session_note(feed->session, PH_LOG_OLD_NODE, feed->node);
    feed->told |= old;
    return old;
}

static void start(struct feed *feed)
{
    feed->complete = feed->ended = feed->confirms = false;
    atomic_store_explicit(&feed->probes, 0, memory_order_relaxed);
    feed->runs =
        !is_too_old(feed) && ph_thread_start(&feed->thread, "ph-logs", run, feed, STACK_BYTES) == 0;
    feed->owes = feed->runs;
    if (feed->runs)
        return; /* the thread has the rest now */
    feed->complete = feed->ended = true;
    feed->rc = PH_ECONNECTION;
}

static void join(struct feed *feed)
{
    if (feed->runs)
        pthread_join(feed->thread, NULL);
    feed->runs = false;
}

/* Its link has broken, or its hub has ended. One that has refused is not asked again. */
static bool is_lost(const struct feed *feed)
{
    return !feed->runs && (feed->rc == PH_ECONNECTION || feed->rc == PH_ENOTFOUND || feed->rc == 0);
}

/* Clocks and delays hide which lines were on their way, so it is asked for all that it has since
 * the beginning, and the marks tell which are new. */
static void start_again(struct ph_log_feeds *feeds, struct feed *feed)
{
    if (!is_lost(feed))
        return;
    ph_log_statement_write(&feed->asked, feeds->args, ph_now_ms() - feeds->created_ms + 1);
    feed->repeats = true;
    start(feed);
}

void ph_log_feeds_add(struct ph_log_feeds *feeds, const char *node)
{
    struct feed *feed = feeds->first;
    while (feed && strcmp(feed->node, node) != 0)
        feed = feed->next;
    if (feed) {
        start_again(feeds, feed);
        return;
    }
    feed = ph_alloc(sizeof *feed);
    feed->session = feeds->session;
    feed->sink = (struct ph_sink){.data = take_lines, .note = take_notes};
    snprintf(feed->node, sizeof feed->node, "%s", node);
    ph_waiter_init(&feed->waiter);
    pthread_mutex_init(&feed->lock, NULL);
    ph_log_statement_write(&feed->asked, feeds->args,
                           feeds->begun ? ph_now_ms() - feeds->created_ms + 1 : 0);
    feed->next = feeds->first;
    feeds->first = feed;
    feeds->count++;
    start(feed);
}

static void tell_end(struct ph_log_feeds *feeds, struct feed *feed)
{
    if (is_lost(feed) && !feed->told)
        ph_session_warn(feeds->session, NULL,
                        "no connection to node %s: its lines are missing until it is back",
                        feed->node);
    else if (feed->rc == PH_ELIMIT)
        ph_session_warn(feeds->session, NULL,
                        "node %s runs as many statements for others as it takes: its lines are "
                        "missing",
                        feed->node);
    feed->told = true;
}

static void take_new(struct feed *feed, const struct ph_text *text, bool repeats,
                     struct ph_log_lines *lines)
{
    struct ph_log_lines came = {0};
    ph_log_lines_unpack(&came, ph_text_str(text), text->length);
    for (size_t i = 0; i < came.count; i++) {
        struct ph_log_line line;
        size_t length;
        const char *id = ph_log_lines_at(&came, i, &length, &line);
        if (repeats && ph_log_marks_cover(&feed->marks, id, length, &line))
            continue;
        ph_log_marks_set(&feed->marks, id, length, &line);
        ph_log_lines_add(lines, id, length, &line);
    }
    ph_log_lines_fini(&came);
}

static bool owes_locked(const struct feed *feed)
{
    uint64_t probes = atomic_load_explicit(&feed->probes, memory_order_relaxed);
    return !feed->ended && (!feed->complete || (feed->confirms && feed->answered < probes));
}

bool ph_log_feeds_take(struct ph_log_feeds *feeds, struct ph_log_lines *lines)
{
    struct ph_sink *sink = feeds->session->sink;
    bool complete = true;
    for (struct feed *feed = feeds->first; feed; feed = feed->next) {
        pthread_mutex_lock(&feed->lock);
        struct ph_text text = ph_text_take(&feed->lines), notes = PH_TEXT_INIT;
        if (feed->complete)
            notes = ph_text_take(&feed->notes);
        bool ended = feed->ended && feed->runs, repeats = feed->repeats;
        complete &= feed->complete;
        feed->repeats &= !feed->complete;
        feed->owes = owes_locked(feed);
        pthread_mutex_unlock(&feed->lock);
        ph_waiter_wake(&feed->waiter);
        size_t before = lines->count;
        take_new(feed, &text, repeats, lines);
        /* A lost node that has no hub now stays lost, which was reported. */
        if (notes.length && !(ended && repeats && feed->rc == PH_ENOTFOUND))
            sink->note(sink, PH_NOTE_ERROR, notes.data, notes.length);
        feed->told &= lines->count == before;
        ph_text_fini(&text);
        ph_text_fini(&notes);
        if (ended) {
            join(feed);
            tell_end(feeds, feed);
        }
    }
    feeds->begun = true;
    return complete;
}

void ph_log_feeds_probe(struct ph_log_feeds *feeds)
{
    for (struct feed *feed = feeds->first; feed; feed = feed->next) {
        atomic_fetch_add_explicit(&feed->probes, 1, memory_order_relaxed);
        pthread_mutex_lock(&feed->lock);
        feed->owes |= feed->runs && feed->confirms;
        pthread_mutex_unlock(&feed->lock);
        ph_waiter_wake(&feed->waiter);
    }
}

bool ph_log_feeds_are_drained(const struct ph_log_feeds *feeds)
{
    const struct feed *feed = feeds->first;
    while (feed && !feed->owes)
        feed = feed->next;
    return feed == NULL;
}

void ph_log_feeds_give_up(struct ph_log_feeds *feeds)
{
    for (const struct feed *feed = feeds->first; feed; feed = feed->next)
        if (feed->owes)
            ph_session_warn(feeds->session, NULL,
                            "no answer from node %s: its last lines may be missing", feed->node);
}

bool ph_log_feeds_have_lost(const struct ph_log_feeds *feeds)
{
    const struct feed *feed = feeds->first;
    while (feed && !is_lost(feed))
        feed = feed->next;
    return feed != NULL;
}

size_t ph_log_feeds_count(const struct ph_log_feeds *feeds)
{
    return feeds->count;
}

struct ph_log_feeds *ph_log_feeds_create(struct ph_session *session, const struct ph_args *args)
{
    struct ph_log_feeds *feeds = ph_alloc(sizeof *feeds);
    feeds->session = session;
    feeds->args = args;
    feeds->created_ms = ph_now_ms();
    return feeds;
}

void ph_log_feeds_destroy(struct ph_log_feeds *feeds)
{
    if (!feeds)
        return;
    for (struct feed *feed = feeds->first; feed; feed = feed->next)
        ph_waiter_cancel(&feed->waiter);
    while (feeds->first) {
        struct feed *feed = feeds->first;
        feeds->first = feed->next;
        join(feed);
        pthread_mutex_destroy(&feed->lock);
        ph_text_fini(&feed->lines);
        ph_text_fini(&feed->notes);
        ph_log_statement_fini(&feed->asked);
        ph_log_marks_fini(&feed->marks);
        ph_free(feed);
    }
    ph_free(feeds);
}
