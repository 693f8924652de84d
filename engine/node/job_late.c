/* See job_late.h. */
#include "engine/node/job_late.h"

#include "engine/cluster/guide.h"
#include "engine/hub/hub.h"
#include "engine/node/configured.h"
#include "engine/spec/ids.h"
#include "engine/spec/spec.h"

/* A hub without links and journal would have lost the children with its end anyway, and the
 * lines of a configuration are applied again. */
static void tell_dropped(struct ph_hub *hub, const struct ph_start_options *options, uint64_t count,
                         const char *id, const char *why)
{
    if (hub->cluster && options->if_exists != PH_IF_EXISTS_KEEP)
        ph_hub_record(hub, "start_dropped", "", 0, "%s; children not started: %llu, such as %s",
                      why, (unsigned long long)count, id);
}

static const char *command_of(const struct ph_job *job)
{
    if (job->verb == PH_EVENT_PIN)
        return *job->node ? "migrate" : "unpin";
    return ph_event_name(job->verb);
}

static const char *why_late(const struct ph_job *job)
{
    return job->cut_off ? "this node has left before its turn: ask another one"
                        : "the hub is stopping";
}

/* A request is reported once, with its last child. */
static void leave_out(struct ph_hub *hub, struct ph_job *job, const char *id)
{
    job->left_out++;
    if (!job->walked || job->rolling_back)
        return;
    if (job->verb == PH_EVENT_START)
        tell_dropped(hub, &job->options, job->failed + 1, id, why_late(job));
    else if (hub->cluster)
        ph_hub_record(hub, "request_dropped", "", job->cause,
                      "%s: %s; children left out: %llu, such as %s", command_of(job), why_late(job),
                      (unsigned long long)job->left_out, id);
}

void ph_job_refuse_late(struct ph_hub *hub, struct ph_job *job, const char *id)
{
    leave_out(hub, job, id);
    ph_job_settle(hub, job, id, PH_OUTCOME_FAILED, PH_ESTOPPING, why_late(job));
}

void ph_job_skip_rest(struct ph_hub *hub, struct ph_job *job, const char *id)
{
    if (job->cut_off || hub->stopping)
        leave_out(hub, job, id);
    ph_job_skip(hub, job, id);
}

void ph_hub_drop_held_start(struct ph_hub *hub, const struct ph_event *event)
{
    size_t cursor = 0;
    const char *first = ph_ids_next(&event->start.ids, &cursor, NULL);
    if (first)
        tell_dropped(hub, &event->start.options, event->start.ids.count, first,
                     "a lock has held it until the end");
}

static void tell_refused(struct ph_hub *hub, const struct ph_job *job, const char *id,
                         const char *why)
{
    ph_hub_record(hub, "start_refused", id, job->cause, "%s", why);
}

void ph_job_refuse_whole(struct ph_hub *hub, struct ph_job *job, const char *why)
{
    size_t cursor = 0;
    tell_refused(hub, job, ph_ids_next(&job->ids, &cursor, NULL), why);
    ph_hub_finish_op(hub, job->op, PH_EREFUSED, why);
    job->op = NULL;
    job->walked = true;
    ph_job_end(hub, job);
}

/* A new child waits for its node, which may start later than this one. A line of a configuration
 * counts as applied by now, so its refusal would never be tried again. */
bool ph_job_breaks_rules(struct ph_hub *hub, struct ph_job *job, const char *id, size_t length)
{
    struct ph_error refusal;
    enum ph_if_exists if_exists = job->options.if_exists;
    bool replaces = if_exists == PH_IF_EXISTS_REPLACE && ph_line_runs(hub, id, length);
    if (job->known || job->rolling_back || if_exists == PH_IF_EXISTS_KEEP ||
        (job->spec->on && !replaces) || ph_guide_check(hub, job->spec, &refusal) == 0)
        return false;
    if (!job->failed)
        tell_refused(hub, job, id, refusal.text);
    ph_job_settle(hub, job, id, PH_OUTCOME_FAILED, PH_EREFUSED, refusal.text);
    return true;
}
