#include "ipc/command/log_follow.h"

#include "engine/base/alloc.h"
#include "engine/base/error.h"
#include "engine/node/host.h"
#include "ipc/command/command_run.h"
#include "ipc/command/inquiry.h"

enum {
    /* While other nodes are followed, a line is shown after that time, so that earlier ones of
     * other nodes can come before it. */
    HOLD_MS = 200,
    ANSWER_MS = 5000,   /* so long the end waits for a node that is linked, but sends nothing */
    RETRY_MS = 500,     /* between two attempts to follow a node that was lost */
    SEARCH_MS = 100,    /* shortest time between two searches for new children … */
    SEARCH_FACTOR = 10, /* … which take a tenth of the time at most */
};

/* ---- Children that start later --------------------------------------------------------------- */

static bool is_known(const struct ph_log_reader *reader, const struct ph_process *process)
{
    for (size_t i = 0; i < reader->count; i++)
        if (reader->sources[i].process == process)
            return true;
    return false;
}

/* Adds a child that has started since the last search, even if it has ended again. */
static bool add_new(void *arg, struct ph_subject *subject)
{
    struct ph_log_reader *reader = arg;
    struct ph_log_search *search = &reader->search;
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
    reader->too_many = reader->count == PH_LOG_SOURCES_MAX;
    if (reader->too_many)
        return false;
    ph_process_hold_rcu(process);
    ph_log_reader_add(reader, id, process,
                      ph_wall_ms() - (int64_t)(ph_now_ms() - search->began_ms) - 1);
    return true;
}

/* Makes room. Children that were gone before the last search were read to their end, and are not
 * taken for new ones. */
static void drop_gone(struct ph_log_reader *reader)
{
    size_t kept = 0;
    for (size_t i = 0; i < reader->count; i++)
        ph_log_source_leave(&reader->sources[i]);
    for (size_t i = 0; i < reader->count; i++) {
        struct ph_log_source *source = &reader->sources[i];
        bool gone = !ph_log_source_is_current(reader->hub, source);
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

static void add_feeds(struct ph_log_reader *reader)
{
    reader->node_count = ph_session_others(reader->session, reader->hub, reader->nodes);
    for (size_t i = 0; i < reader->node_count; i++)
        ph_log_feeds_add(reader->search.feeds, reader->nodes[i]);
}

/* Looks for new children if the hub has changed, or some stop: their end may change nothing that
 * it shows. A probe may also be ahead of what it shows. Returns when to look again. */
static uint64_t search_again(struct ph_log_reader *reader, const struct ph_status *status)
{
    struct ph_log_search *search = &reader->search;
    uint64_t now_ms = ph_now_ms();
    /* Acquire: pairs with the release in remote_serve.c. */
    uint64_t probes = atomic_load_explicit(&reader->session->probes, memory_order_acquire);
    if (status->version == search->version && !search->stopping && probes == search->probes)
        return UINT64_MAX;
    if (now_ms < search->next_ms)
        return search->next_ms;
    drop_gone(reader);
    search->version = status->version;
    search->probes = probes;
    search->living = 0;
    search->target.past = PH_PAST_BOTH;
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
                        PH_LOG_SOURCES_MAX);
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
static uint64_t take_feeds(struct ph_log_reader *reader)
{
    struct ph_log_search *search = &reader->search;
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
static uint64_t put_due(struct ph_log_reader *reader)
{
    int64_t now_ms = ph_wall_ms();
    if (!reader->search.feeds || !ph_log_feeds_count(reader->search.feeds))
        ph_log_reader_put_sorted(reader);
    else
        ph_log_reader_put_until(reader, now_ms - HOLD_MS, now_ms);
    ph_log_reader_show(reader);
    return reader->lines.count ? ph_now_ms() + HOLD_MS / 4 : UINT64_MAX;
}

/* Tells the asking node that all is sent that the last search has found. It is a frame of its own,
 * so the lines have to be shown before. */
static void send_receipt(struct ph_log_reader *reader)
{
    ph_log_receipt_pack(&reader->out, reader->search.probes);
    ph_log_reader_show(reader);
    reader->search.answered = reader->search.probes;
}

/* When to end, now that all children are gone. Nodes that give no receipts have HOLD_MS. */
static uint64_t end_ms(const struct ph_log_search *search)
{
    return search->over_ms + (ph_log_feeds_are_drained(search->feeds) ? HOLD_MS : ANSWER_MS);
}

/* Are all children gone, and does nothing more come from other nodes? */
static bool is_over(struct ph_log_reader *reader)
{
    struct ph_log_search *search = &reader->search;
    if (reader->packed || search->living)
        return false;
    if (!search->feeds || !ph_log_feeds_count(search->feeds))
        return true;
    if (!search->over_ms) {
        search->over_ms = ph_now_ms();
        ph_log_feeds_probe(search->feeds);
    }
    if (ph_now_ms() < end_ms(search))
        return false;
    ph_log_feeds_give_up(search->feeds);
    return true;
}

static bool has_current(const struct ph_log_reader *reader)
{
    for (size_t i = 0; i < reader->count; i++)
        if (ph_log_source_is_current(reader->hub, &reader->sources[i]))
            return true;
    return false;
}

/* One turn. Returns when the next one is due at the latest, or 0: all children are gone. */
static uint64_t look_at_all(struct ph_log_reader *reader)
{
    struct ph_log_search *search = &reader->search;
    struct ph_status status;
    ph_status(reader->hub, &status);
    if (status.stopping && !search->hub_stops) /* there may be no later search */
        search->next_ms = 0;
    search->hub_stops = status.stopping;
    uint64_t search_ms = search_again(reader, &status);
    /* Before the reading, so that it gets the last lines. */
    bool last = status.stopping && !has_current(reader);
    for (size_t i = 0; i < reader->count; i++) {
        ph_log_source_follow(&reader->sources[i], reader->session);
        ph_log_reader_read_new(reader, &reader->sources[i]);
    }
    uint64_t retry_ms = search->feeds ? take_feeds(reader) : UINT64_MAX;
    if (reader->lines.count || search->living || search->stopping) /* more may come */
        search->over_ms = 0;
    if (last) {
        ph_log_reader_put_sorted(reader);
        ph_log_reader_show(reader);
        return 0;
    }
    uint64_t due_ms = put_due(reader);
    if (search->answered != search->probes)
        send_receipt(reader);
    if (search_ms == UINT64_MAX && due_ms == UINT64_MAX && is_over(reader))
        return 0;
    if (search_ms == UINT64_MAX && search->over_ms && end_ms(search) < due_ms)
        due_ms = end_ms(search);
    due_ms = retry_ms < due_ms ? retry_ms : due_ms;
    return search_ms < due_ms ? search_ms : due_ms;
}

int ph_log_follow_all(struct ph_log_reader *reader)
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

int ph_log_follow_begin_feeds(struct ph_log_reader *reader, const struct ph_args *args)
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

void ph_log_follow_end_stored(struct ph_log_reader *reader)
{
    ph_log_reader_show(reader);
    send_receipt(reader);
    ph_text_put(&reader->out, "\n");
    ph_log_reader_show(reader);
}
