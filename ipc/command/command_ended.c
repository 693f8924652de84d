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
    START_LOOK_MS = 20, /* the same while the start goes on */
    LOOK_MS = 1000,     /* the longest pause, and the least time for other nodes to answer */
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

/* A child whose end is waited for. */
struct ph_awaited_job {
    const char *id;
    struct ph_spec *spec; /* referenced; NULL: the start has none, and no look has found it yet */
    uint64_t seen;        /* epoch of the last instance that was seen while that spec was wanted */
    uint64_t since;       /* instances of earlier epochs do not count */
    uint64_t lost_ms;     /* it is over, and given up for lost then; 0: it is not over */
    uint64_t generation;  /* of this node when it last knew of the job */
    bool ran_before;      /* the start may yet replace the instance of `since` */
    bool single;          /* the command waits for no other */
    bool known;           /* it needs no further look */
    bool lost;            /* no node remembers its end */
    char *failure;        /* how it has ended, unless well */
};

/* Jobs that are over, and whose end this node does not know. */
struct question {
    struct ph_awaited_job *jobs[PH_INQUIRY_IDS];
    size_t count;
    char nodes[PH_MEMBERS_MAX][PH_NAME_MAX + 1]; /* "": it has not answered */
    size_t node_count;
    uint64_t deadline_ms;
    bool silence; /* of any node */
    bool starts;  /* the start goes on, so a job that seems to be over may not have begun */
};

static bool counts(const struct question *question, const struct ph_awaited_job *job,
                   const struct end *end)
{
    return end->epoch >= job->since + (question->starts && job->ran_before);
}

static void take_end(struct ph_awaited_job *job, const struct end *end)
{
    job->known = true;
    job->failure = end->well ? NULL : ph_copy_text(end->how, strlen(end->how));
}

/* Is `spec` that of another request? An edit with which the instance goes on is none, unless the
 * job never ends with it. */
static bool is_replaced_by(const struct ph_awaited_job *job, const struct ph_spec *spec)
{
    spec = spec->asked ? spec->asked : spec;
    return job->spec && (ph_spec_replaces(spec, job->spec) ||
                         (ph_spec_runs_once(job->spec) && !ph_spec_runs_once(spec)));
}

/* Also instead of an end that was taken for the job's own. */
static void take_replacement(struct ph_awaited_job *job)
{
    ph_free(job->failure);
    take_end(job, &(struct end){.how = "another request changed its spec"});
}

/* Has another instance ended than the one that was seen? Of many jobs, those that were never seen
 * are too short for a replacement to be likely, and their specs would cost too much. */
static bool may_be_replaced(const struct ph_awaited_job *job, const struct end *end)
{
    return (job->seen || job->single) && end->epoch != job->seen;
}

/* Finds out whether the ends that a node has told are those of other specs, which may have come and
 * gone between two looks. Without an answer the ends count. `asked` is the inquiry for the ends. */
static void check_specs(struct ph_session *session, const struct ph_inquiry *asked,
                        struct ph_awaited_job **jobs, size_t count)
{
    const char *ids[PH_INQUIRY_IDS];
    struct ph_text rows = PH_TEXT_INIT;
    struct ph_inquiry inquiry = *asked;
    inquiry.verb = "recall";
    inquiry.ids = ids;
    inquiry.count = count;
    for (size_t i = 0; i < count; i++)
        ids[i] = jobs[i]->id;
    char *rest = ph_session_inquire(session, &inquiry, &rows) == 0 ? rows.data : NULL;
    for (size_t i = 0; i < count; i++) {
        const char *hex = ph_inquiry_take_row(&rest, ids[i]);
        struct ph_spec *spec = hex ? ph_recall_read_spec(hex) : NULL;
        if (spec && is_replaced_by(jobs[i], spec))
            take_replacement(jobs[i]);
        ph_spec_put(spec);
    }
    ph_text_fini(&rows);
}

/* `row`: the columns of `ended` after the id. */
static bool read_end(const char *row, struct end *end)
{
    char *well;
    end->epoch = strtoull(row, &well, 10);
    const char *how = *well == '\t' ? strchr(well + 1, '\t') : NULL;
    if (!how)
        return false;
    end->well = strncmp(well, "\ttrue\t", strlen("\ttrue\t")) == 0;
    snprintf(end->how, sizeof end->how, "%s", how + 1);
    return true;
}

/* Takes the jobs that the node knows out of the question. False: it has not answered in time. */
static bool ask_node(struct ph_session *session, const char *node, struct question *question)
{
    const char *ids[PH_INQUIRY_IDS];
    struct ph_awaited_job *unseen[PH_INQUIRY_IDS];
    size_t unseen_count = 0;
    struct ph_text rows = PH_TEXT_INIT;
    uint64_t least_ms = ph_now_ms() + LOOK_MS;
    const struct ph_inquiry inquiry = {
        .hub = session->hub,
        .node = node,
        .verb = "ended",
        .ids = ids,
        .count = question->count,
        .deadline_ms = question->deadline_ms > least_ms ? question->deadline_ms : least_ms,
    };
    for (size_t i = 0; i < inquiry.count; i++)
        ids[i] = question->jobs[i]->id;
    int rc = ph_session_inquire(session, &inquiry, &rows);
    char *rest = rc == 0 ? rows.data : NULL;
    question->count = 0;
    for (size_t i = 0; i < inquiry.count; i++) {
        struct ph_awaited_job *job = question->jobs[i];
        struct end end;
        const char *row = ph_inquiry_take_row(&rest, job->id);
        if (!row || !read_end(row, &end) || !counts(question, job, &end)) {
            question->jobs[question->count++] = job;
            continue;
        }
        take_end(job, &end);
        if (!question->starts && may_be_replaced(job, &end))
            unseen[unseen_count++] = job;
    }
    if (unseen_count)
        check_specs(session, &inquiry, unseen, unseen_count);
    ph_text_fini(&rows);
    return rc != PH_ETIMEOUT;
}

/* A node that is silent once is not asked again in this look. */
static void ask_others(struct ph_session *session, struct question *question)
{
    uint64_t now_ms = ph_now_ms();
    for (size_t i = 0; i < question->node_count && question->count; i++) {
        char *node = question->nodes[i];
        if (*node && !ask_node(session, node, question)) {
            *node = '\0';
            question->silence = true;
        }
    }
    if (question->starts)
        question->count = 0;
    while (question->count) {
        struct ph_awaited_job *job = question->jobs[--question->count];
        if (!job->lost_ms)
            job->lost_ms = ph_now_ms() + LOST_MS;
        else if (!question->silence && now_ms >= job->lost_ms)
            job->known = job->lost = true;
    }
}

/* ---- Waiting --------------------------------------------------------------------------------- */

static void read_clock(const struct ph_hub *hub, struct ph_text *out)
{
    ph_text_printf(out, "%llu", (unsigned long long)hub->last_epoch);
}

/* It changes when this node has left the hub and forgotten its children. 0: it has no links. */
static uint64_t own_generation(const struct ph_hub *hub)
{
    ph_rcu_enter();
    uint64_t generation = ph_hub_directory(hub) ? ph_members_rcu(hub)->list[0].generation : 0;
    ph_rcu_exit();
    return generation;
}

/* An instance that runs already counts, and otherwise the next one. */
static struct ph_awaited_job plan_job(struct ph_child_row *row, struct ph_hub *hub, const char *id,
                                      size_t length, uint64_t clock)
{
    bool runs =
        ph_child_row_find(row, hub, id, length) && row->info.state < PH_STATES && row->info.epoch;
    return (struct ph_awaited_job){.since = runs ? row->info.epoch : clock + 1,
                                   .generation = own_generation(hub),
                                   .ran_before = runs};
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

int ph_session_prepare_end(struct ph_session *session, const struct ph_args *args,
                           const struct ph_ids *ids, struct ph_awaited *awaited)
{
    struct ph_text clock = PH_TEXT_INIT;
    struct ph_child_row row = {0};
    size_t cursor = 0, length;
    const char *id;
    int rc = ph_session_inspect(session, session->hub, read_clock, &clock);
    awaited->jobs = ph_alloc((ids->count + 1) * sizeof *awaited->jobs);
    while (rc == 0 && (id = ph_ids_next(ids, &cursor, &length))) {
        if (!args->spec && repeats(session->hub, id, length)) {
            rc =
                ph_session_error(session, NULL, PH_EUSAGE,
                                 "%s: with every= it never ends for good: leave out wait=exit", id);
            break;
        }
        struct ph_awaited_job *job = &awaited->jobs[awaited->ids.count];
        struct ph_spec *spec = args->specs ? args->specs[awaited->ids.count] : args->spec;
        *job = plan_job(&row, session->hub, id, length, strtoull(clock.data, NULL, 10));
        job->single = ids->count == 1;
        rc = ph_ids_add(&awaited->ids, id, length);
        job->spec = rc == 0 && spec ? ph_spec_get(spec) : NULL;
    }
    cursor = 0;
    for (size_t i = 0; i < awaited->ids.count; i++)
        awaited->jobs[i].id = ph_ids_next(&awaited->ids, &cursor, NULL);
    ph_child_row_fini(&row);
    ph_text_fini(&clock);
    return rc;
}

void ph_awaited_fini(struct ph_awaited *awaited)
{
    for (size_t i = 0; i < awaited->ids.count; i++) {
        ph_free(awaited->jobs[i].failure);
        ph_spec_put(awaited->jobs[i].spec);
    }
    ph_ids_fini(&awaited->ids);
    ph_free(awaited->jobs);
    awaited->jobs = NULL;
}

/* Has it ended for good? One that was given up has, unless it is tried again; `end` says why.
 * It also gets the epoch of an instance that is still there. */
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
        end->epoch = row.info.epoch;
        snprintf(end->how, sizeof end->how, "%s", over ? ph_text_str(&row.reason) : "");
    }
    ph_rcu_exit();
    ph_subject_fini(&subject);
    ph_child_row_fini(&row);
    return over;
}

/* Is the child wanted with another spec? A job without one takes the first that is found. Without a
 * directory, a child that stops still shows the spec that is being replaced. */
static bool is_wanted_otherwise(struct ph_hub *hub, struct ph_awaited_job *job)
{
    struct ph_subject subject = {0};
    ph_rcu_enter();
    ph_subject_open_rcu(&subject, hub);
    bool shown = ph_subject_find_rcu(&subject, job->id, strlen(job->id)) &&
                 (subject.entry || subject.state != PH_STATE_STOPPING);
    struct ph_spec *spec =
        shown ? (struct ph_spec *)(uintptr_t)ph_subject_spec_rcu(&subject) : NULL;
    if (spec && !job->spec)
        job->spec = ph_spec_get(ph_spec_asked(spec));
    bool other = spec && is_replaced_by(job, spec);
    ph_rcu_exit();
    ph_subject_fini(&subject);
    return other;
}

/* Takes the end that this node remembers, if it counts. */
static bool take_end_here(const struct ph_hub *hub, const struct question *question,
                          struct ph_awaited_job *job)
{
    struct end end;
    if (!find_here(hub, job->id, &end) || !counts(question, job, &end))
        return false;
    take_end(job, &end);
    ph_rcu_enter();
    const struct ph_child *child =
        ph_registry_find_past_rcu(hub->registry, job->id, strlen(job->id));
    if (child && may_be_replaced(job, &end) && is_replaced_by(job, ph_child_spec_rcu(child)))
        take_replacement(job);
    ph_rcu_exit();
    return true;
}

/* Sleeps until the hub has changed. On a busy hub the pause grows with the time of the last look.
 * 0, or why the wait was ended. */
static int pause_look(struct ph_session *session, uint64_t version, uint64_t looked_ms,
                      uint64_t deadline_ms)
{
    uint64_t now_ms = ph_now_ms();
    uint64_t latest_ms = deadline_ms < now_ms + LOOK_MS ? deadline_ms : now_ms + LOOK_MS;
    uint64_t rested_ms = now_ms + LEAST_PAUSE_MS + (now_ms - looked_ms);
    int rc = 0;
    /* An answer of another node may have left a wake-up. */
    while (rc == 0 && ph_now_ms() < rested_ms)
        rc = ph_waiter_sleep(&session->waiter, rested_ms < latest_ms ? rested_ms : latest_ms);
    now_ms = ph_now_ms();
    if (rc != PH_ECANCELED)
        rc = ph_session_await_change(session, version, now_ms < latest_ms ? latest_ms - now_ms : 0);
    return rc == PH_ETIMEOUT ? 0 : rc;
}

/* Another request may have begun the instance before this node knew of it. */
static void adopt_instances(struct ph_hub *hub, struct ph_awaited_job *jobs, size_t count)
{
    for (struct ph_awaited_job *job = jobs; job < jobs + count; job++) {
        struct end end = {0};
        if (!job->ran_before && !job->known && !is_over(hub, job->id, &end) && end.epoch &&
            end.epoch < job->since)
            job->since = end.epoch;
    }
}

/* Looks at all jobs each time, since a node remembers only the last ends. */
static void look_at(struct ph_session *session, struct ph_awaited_job *jobs, size_t count,
                    uint64_t deadline_ms, bool starts)
{
    struct question question = {.deadline_ms = deadline_ms, .starts = starts};
    uint64_t generation = own_generation(session->hub);
    question.node_count = ph_session_others(session, session->hub, question.nodes);
    for (struct ph_awaited_job *job = jobs; job < jobs + count; job++) {
        struct end end = {0};
        if (job->known)
            continue;
        /* The state is read before the spec, so that it is not that of a replacement. */
        bool over = is_over(session->hub, job->id, &end), given_up = end.how[0];
        if (!starts && is_wanted_otherwise(session->hub, job)) {
            take_replacement(job);
        } else if (!over) {
            job->lost_ms = 0;
            job->generation = generation;
            job->seen = starts ? 0 : end.epoch;
        } else if (given_up && !starts) {
            take_end(job, &end);
        } else if (given_up || !take_end_here(session->hub, &question, job)) {
            question.jobs[question.count++] = job;
        }
        if (question.count == PH_INQUIRY_IDS)
            ask_others(session, &question);
    }
    if (question.count)
        ask_others(session, &question);
}

static uint64_t deadline_of(uint64_t now_ms, uint64_t timeout_ms)
{
    return timeout_ms > UINT64_MAX - now_ms ? UINT64_MAX : now_ms + timeout_ms;
}

uint64_t ph_session_watch_ends(struct ph_session *session, struct ph_awaited *awaited,
                               struct ph_op *start, uint64_t timeout_ms)
{
    struct ph_hub_options options;
    ph_hub_options_now(session->hub, &options, NULL);
    if (awaited->ids.count <= options.remember)
        return 0;
    uint64_t begun_ms = ph_now_ms(), deadline_ms = deadline_of(begun_ms, timeout_ms);
    uint64_t pause_ms = START_LOOK_MS;
    while (ph_now_ms() + pause_ms < deadline_ms &&
           ph_op_wait(start, pause_ms, &session->waiter) == PH_ETIMEOUT) {
        uint64_t looked_ms = ph_now_ms();
        look_at(session, awaited->jobs, awaited->ids.count, looked_ms, true);
        pause_ms = ph_now_ms() - looked_ms;
        pause_ms = START_LOOK_MS + (pause_ms < LOOK_MS ? pause_ms : LOOK_MS);
    }
    uint64_t took_ms = ph_now_ms() - begun_ms;
    return took_ms < timeout_ms ? took_ms : timeout_ms;
}

static int say_end(struct ph_session *session, const struct ph_awaited_job *job)
{
    bool untold = job->known ? job->lost : job->lost_ms != 0;
    if (untold && job->generation && job->generation != own_generation(session->hub))
        return ph_session_error(session, NULL, job->known ? PH_EFAILED : PH_ETIMEOUT,
                                "%s: this node has left the hub, and the job goes on without it: "
                                "ask another node",
                                job->id);
    if (!job->known)
        return ph_session_error(session, NULL, PH_ETIMEOUT,
                                job->lost_ms ? "%s has ended, and no node has said how yet"
                                             : "%s has not ended yet, and goes on",
                                job->id);
    if (job->lost)
        return ph_session_error(session, NULL, PH_EFAILED,
                                "%s has ended, and no node knows how: its own is gone, is of "
                                "the first version, or has forgotten it (hub option remember=)",
                                job->id);
    return job->failure
               ? ph_session_error(session, NULL, PH_EFAILED, "%s: %s", job->id, job->failure)
               : 0;
}

int ph_session_await_end(struct ph_session *session, struct ph_awaited *awaited,
                         uint64_t timeout_ms)
{
    struct ph_awaited_job *jobs = awaited->jobs;
    size_t count = awaited->ids.count;
    uint64_t deadline_ms = deadline_of(ph_now_ms(), timeout_ms);
    int rc = 0, first = 0;
    for (size_t said = 0; said < count && rc == 0;) {
        struct ph_status status;
        uint64_t looked_ms = ph_now_ms();
        ph_status(session->hub, &status);
        if (awaited->shared)
            adopt_instances(session->hub, jobs + said, count - said);
        look_at(session, jobs + said, count - said, deadline_ms, false);
        bool late = ph_now_ms() >= deadline_ms;
        for (; said < count && (jobs[said].known || late); said++) {
            int code = say_end(session, &jobs[said]);
            first = first ? first : code;
        }
        if (said < count)
            rc = pause_look(session, status.version, looked_ms, deadline_ms);
    }
    if (rc < 0)
        rc = ph_session_end_wait(session, rc);
    return first ? first : rc;
}
