#include "ipc/command/log_feeds.h"

#include <stdio.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/thread.h"
#include "engine/base/waiter.h"
#include "ipc/command/command_run.h"

enum { STACK_BYTES = 256 * 1024 };

struct feed {
    struct feed *next;
    struct ph_session *session;
    char node[PH_NAME_MAX + 1];
    struct ph_statement statement;
    char since[40]; /* a word of the statement, or "" */
    struct ph_waiter waiter;
    struct ph_sink sink;
    pthread_t thread;
    bool runs; /* the thread exists */
    bool told; /* its loss was reported */

    pthread_mutex_t lock; /* protects everything below */
    struct ph_text lines, notes;
    bool complete; /* the stored lines have come */
    bool ended;
    int rc;
    uint64_t heard_ms; /* time of the last lines, or of the beginning */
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
    else
        ph_text_append(&feed->lines, bytes, length);
    feed->heard_ms = ph_now_ms();
    pthread_mutex_unlock(&feed->lock);
    ph_waiter_wake(&feed->session->waiter);
    return rc;
}

static int take_notes(struct ph_sink *sink, const char *bytes, size_t length)
{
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
        .statement = &feed->statement,
        .form = session->form,
        .sink = &feed->sink,
        .waiter = &feed->waiter,
    };
    int rc = session->place.ask(ph_session_remote(session), &question);
    ph_thread_leave();
    pthread_mutex_lock(&feed->lock);
    feed->ended = feed->complete = true;
    feed->rc = rc;
    pthread_mutex_unlock(&feed->lock);
    ph_waiter_wake(&feed->session->waiter);
    return NULL;
}

/* ---- The session's thread -------------------------------------------------------------------- */

/* Copies the statement. With `ago_ms`, the stored lines since then are wanted, not those that the
 * original asks for. */
static void write_statement(struct feed *feed, const struct ph_args *args, uint64_t ago_ms)
{
    const struct ph_statement *asked = args->statement;
    const struct ph_word *n = ph_args_value(args, "n"), *since = ph_args_value(args, "since");
    struct ph_word *words = ph_alloc((asked->count + 1) * sizeof *words);
    size_t count = 0;
    for (size_t i = 0; i < asked->count; i++) {
        const struct ph_word *word = &asked->words[i];
        if (!ago_ms || (word != n && word != since))
            words[count++] = *word;
        if (i > 0 || !ago_ms)
            continue;
        int length =
            snprintf(feed->since, sizeof feed->since, "since=%llums", (unsigned long long)ago_ms);
        words[count] = *word;
        words[count].text = feed->since;
        words[count++].length = (size_t)length;
    }
    ph_free(feed->statement.words);
    feed->statement = (struct ph_statement){.words = words, .count = count, .argv = count};
}

static void start(struct feed *feed)
{
    feed->complete = feed->ended = false;
    feed->runs = ph_thread_start(&feed->thread, "ph-logs", run, feed, STACK_BYTES) == 0;
    feed->complete |= !feed->runs;
    feed->ended |= !feed->runs;
    feed->rc = feed->runs ? 0 : PH_ECONNECTION;
}

static void join(struct feed *feed)
{
    if (feed->runs)
        pthread_join(feed->thread, NULL);
    feed->runs = false;
}

/* Follows a node again that was lost; not one that has refused. */
static void start_again(struct ph_log_feeds *feeds, struct feed *feed)
{
    if (feed->runs || feed->rc != PH_ECONNECTION)
        return;
    write_statement(feed, feeds->args, ph_now_ms() - feed->heard_ms + 1);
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
    write_statement(feed, feeds->args, feeds->begun ? ph_now_ms() - feeds->created_ms + 1 : 0);
    feed->heard_ms = feeds->created_ms;
    feed->next = feeds->first;
    feeds->first = feed;
    feeds->count++;
    start(feed);
}

static void tell_end(struct ph_log_feeds *feeds, struct feed *feed)
{
    if (feed->rc == PH_ECONNECTION && !feed->told)
        ph_session_note(feeds->session,
                        "no connection to node %s: its lines are missing until it is back",
                        feed->node);
    else if (feed->rc == PH_ELIMIT)
        ph_session_note(feeds->session,
                        "node %s runs as many statements for others as it takes: its lines are "
                        "missing",
                        feed->node);
    feed->told = true;
}

bool ph_log_feeds_take(struct ph_log_feeds *feeds, struct ph_log_lines *lines)
{
    struct ph_sink *sink = feeds->session->sink;
    bool complete = true;
    for (struct feed *feed = feeds->first; feed; feed = feed->next) {
        pthread_mutex_lock(&feed->lock);
        struct ph_text text = ph_text_take(&feed->lines), notes = ph_text_take(&feed->notes);
        bool ended = feed->ended && feed->runs;
        complete &= feed->complete;
        pthread_mutex_unlock(&feed->lock);
        ph_waiter_wake(&feed->waiter);
        ph_log_lines_unpack(lines, ph_text_str(&text), text.length);
        if (notes.length)
            sink->note(sink, notes.data, notes.length);
        feed->told &= !text.length;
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
        ph_free(feed->statement.words);
        ph_free(feed);
    }
    ph_free(feeds);
}
