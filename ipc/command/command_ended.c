/* The command ended, and the wait of `start … wait=exit` for the end of programs. A node remembers
 * only the children that have ended there, so the others are asked, too. */
#include "ipc/command/command_run.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/spec/spec.h"
#include "ipc/command/child_row.h"
#include "ipc/command/inquiry.h"

enum {
    LEAST_PAUSE_MS = 5, /* between two looks on a busy hub */
    LOOK_MS = 1000,     /* the longest pause */
    LOST_MS = 3000,     /* time for the node where it has ended to remember it */
};

/* How a child has ended. */
struct end {
    uint64_t epoch; /* of its last instance */
    bool well;
    char how[256];
};

/* ---- On this node ---------------------------------------------------------------------------- */

static bool find_here(const struct ph_hub *hub, const char *id, struct end *end)
{
    struct ph_text how = PH_TEXT_INIT;
    ph_rcu_enter();
    struct ph_child *child = ph_registry_find_past_rcu(hub->registry, id, strlen(id));
    if (child) {
        /* Acquire: pairs with the hub's release when it publishes how the instance ended. */
        const struct ph_exit *exit = ph_child_exit_rcu(child);
        bool stopped = ph_child_state(child) == (enum ph_state)PH_CHILD_STOPPED;
        if (stopped)
            ph_text_put(&how, "was stopped");
        else
            ph_exit_describe(exit, &how);
        end->well = !stopped && ph_exit_is_normal(exit, ph_child_spec_rcu(child));
        /* Relaxed: it does not change any more. */
        end->epoch = atomic_load_explicit(&child->epoch, memory_order_relaxed);
        snprintf(end->how, sizeof end->how, "%s", ph_text_str(&how));
    }
    ph_rcu_exit();
    ph_text_fini(&how);
    return child != NULL;
}

int ph_command_ended(struct ph_session *session, const struct ph_args *args)
{
    static const struct ph_column columns[] = {
        {.key = "id", .type = PH_COLUMN_TEXT},
        {.key = "epoch", .type = PH_COLUMN_UINT, .wide = true},
        {.key = "well", .type = PH_COLUMN_BOOL},
        {.key = "how", .type = PH_COLUMN_TEXT},
    };
    struct ph_rows *rows = ph_session_rows(session, "ended", columns, PH_COUNT_OF(columns), false);
    struct end end;
    for (size_t i = 0; i < args->word_count; i++) {
        if (!find_here(session->hub, args->words[i]->text, &end))
            continue;
        ph_rows_str(rows, args->words[i]->text);
        ph_rows_uint(rows, end.epoch);
        ph_rows_bool(rows, end.well);
        ph_rows_str(rows, end.how);
        (void)!ph_rows_end_row(rows);
    }
    return ph_rows_finish(rows);
}

/* ---- On any node ----------------------------------------------------------------------------- */

static bool find_there(struct ph_session *session, const char *id, const char *node,
                       struct end *end)
{
    struct ph_text rows = PH_TEXT_INIT;
    char *fields[4] = {0}, *cursor;
    int rc = ph_session_ask_about(session, session->hub, node, "ended", id, &rows);
    cursor = rc == 0 ? rows.data : NULL;
    for (size_t i = 0; i < PH_COUNT_OF(fields) && cursor; i++)
        fields[i] = strsep(&cursor, "\t\n");
    bool found = fields[3] != NULL;
    if (found) {
        end->epoch = strtoull(fields[1], NULL, 10);
        end->well = strcmp(fields[2], "true") == 0;
        snprintf(end->how, sizeof end->how, "%s", fields[3]);
    }
    ph_text_fini(&rows);
    return found;
}

static bool find_end(struct ph_session *session, const char *id, uint64_t since, struct end *end)
{
    char names[PH_MEMBERS_MAX][PH_NAME_MAX + 1];
    if (find_here(session->hub, id, end) && end->epoch >= since)
        return true;
    size_t count = ph_session_others(session, session->hub, names);
    for (size_t i = 0; i < count; i++)
        if (find_there(session, id, names[i], end) && end->epoch >= since)
            return true;
    return false;
}

/* ---- Waiting --------------------------------------------------------------------------------- */

static void read_clock(const struct ph_hub *hub, struct ph_text *out)
{
    ph_text_printf(out, "%llu", (unsigned long long)hub->last_epoch);
}

/* An instance that runs already counts, and otherwise the next one. */
static uint64_t count_from(struct ph_child_row *row, struct ph_hub *hub, const char *id,
                           size_t length, uint64_t clock)
{
    bool runs = ph_child_row_find(row, hub, id, length) && row->info.state < PH_STATES;
    return runs && row->info.epoch ? row->info.epoch : clock + 1;
}

/* Is it a job that runs again and again, running or remembered? */
static bool repeats(struct ph_hub *hub, const char *id, size_t length)
{
    struct ph_subject subject = {0};
    ph_rcu_enter();
    ph_subject_open_rcu(&subject, hub);
    bool found =
        ph_subject_find_rcu(&subject, id, length) || ph_subject_find_past_rcu(&subject, id, length);
    bool every = found && ph_subject_spec_rcu(&subject)->every;
    ph_rcu_exit();
    ph_subject_fini(&subject);
    return every;
}

int ph_session_prepare_end(struct ph_session *session, const struct ph_ids *ids, bool again,
                           struct ph_awaited *awaited)
{
    struct ph_text clock = PH_TEXT_INIT;
    struct ph_child_row row = {0};
    size_t cursor = 0, length;
    const char *id;
    int rc = ph_session_inspect(session, session->hub, read_clock, &clock);
    awaited->since = ph_alloc((ids->count + 1) * sizeof *awaited->since);
    while (rc == 0 && (id = ph_ids_next(ids, &cursor, &length))) {
        if (again && repeats(session->hub, id, length)) {
            rc =
                ph_session_error(session, NULL, PH_EUSAGE,
                                 "%s: with every= it never ends for good: leave out wait=exit", id);
            break;
        }
        awaited->since[awaited->ids.count] =
            count_from(&row, session->hub, id, length, strtoull(clock.data, NULL, 10));
        rc = ph_ids_add(&awaited->ids, id, length);
    }
    ph_child_row_fini(&row);
    ph_text_fini(&clock);
    return rc;
}

void ph_awaited_fini(struct ph_awaited *awaited)
{
    ph_ids_fini(&awaited->ids);
    ph_free(awaited->since);
    awaited->since = NULL;
}

/* Has it ended for good? One that was given up has, unless it is tried again; `end` says why. */
static bool is_over(struct ph_hub *hub, const char *id, struct end *end)
{
    struct ph_child_row row = {.wants_spec = false};
    struct ph_subject subject = {0};
    bool over = true;
    ph_rcu_enter();
    ph_subject_open_rcu(&subject, hub);
    if (ph_subject_find_rcu(&subject, id, strlen(id))) {
        ph_child_row_read_rcu(&row, &subject);
        over =
            row.info.state == PH_STATE_FAILED && !ph_spec_retry_ms(ph_subject_spec_rcu(&subject));
        snprintf(end->how, sizeof end->how, "%s", over ? ph_text_str(&row.reason) : "");
    }
    ph_rcu_exit();
    ph_subject_fini(&subject);
    ph_child_row_fini(&row);
    return over;
}

/* Sleeps until the hub has changed. 0, or why the wait is over. */
static int pause_look(struct ph_session *session, uint64_t version, uint64_t deadline_ms)
{
    uint64_t now_ms = ph_now_ms();
    if (now_ms >= deadline_ms)
        return PH_ETIMEOUT;
    uint64_t left_ms = deadline_ms - now_ms < LOOK_MS ? deadline_ms - now_ms : LOOK_MS;
    int rc = ph_waiter_sleep(&session->waiter, now_ms + LEAST_PAUSE_MS);
    if (rc == 0 || rc == PH_ETIMEOUT)
        rc = ph_wait_change(session->hub, version, left_ms, &session->waiter);
    return rc == PH_ETIMEOUT ? 0 : rc;
}

static int await_one(struct ph_session *session, const char *id, uint64_t since,
                     uint64_t deadline_ms, struct end *end)
{
    uint64_t lost_ms = UINT64_MAX;
    for (;;) {
        struct ph_status status;
        *end = (struct end){0};
        ph_status(session->hub, &status);
        bool over = is_over(session->hub, id, end);
        if (over && (end->how[0] || find_end(session, id, since, end)))
            return 0;
        if (!over)
            lost_ms = UINT64_MAX;
        else if (lost_ms == UINT64_MAX)
            lost_ms = ph_now_ms() + LOST_MS;
        else if (ph_now_ms() >= lost_ms)
            return PH_EGONE;
        int rc = pause_look(session, status.version, deadline_ms);
        if (rc < 0)
            return rc;
    }
}

static int say_end(struct ph_session *session, const char *id, int rc, const struct end *end)
{
    if (rc == PH_ETIMEOUT)
        return ph_session_error(session, NULL, rc, "%s has not ended yet, and goes on", id);
    if (rc == PH_EGONE)
        return ph_session_error(session, NULL, PH_EFAILED,
                                "%s has ended, and no node knows how: its own is gone, or has "
                                "forgotten it",
                                id);
    if (rc < 0)
        return ph_session_refuse(session, NULL, rc, NULL);
    return end->well ? 0 : ph_session_error(session, NULL, PH_EFAILED, "%s: %s", id, end->how);
}

int ph_session_await_end(struct ph_session *session, struct ph_awaited *awaited,
                         uint64_t timeout_ms)
{
    uint64_t now_ms = ph_now_ms();
    uint64_t deadline_ms = timeout_ms > UINT64_MAX - now_ms ? UINT64_MAX : now_ms + timeout_ms;
    size_t cursor = 0;
    const char *id;
    int first = 0;
    for (size_t i = 0; (id = ph_ids_next(&awaited->ids, &cursor, NULL)); i++) {
        struct end end;
        int rc = await_one(session, id, awaited->since[i], deadline_ms, &end);
        rc = say_end(session, id, rc, &end);
        first = first ? first : rc;
        if (rc == PH_ECANCELED)
            break;
    }
    ph_awaited_fini(awaited);
    return first;
}
