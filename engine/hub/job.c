/* The lists of jobs, and the count of their outcomes. See job.h for the states of a job. */
#include "engine/hub/job.h"

#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/child/child.h"
#include "engine/hub/hub.h"
#include "engine/hub/job_order.h"
#include "engine/spec/id_set.h"
#include "engine/spec/specs.h"

void ph_jobs_init(struct ph_jobs *jobs)
{
    jobs->runnable_last = &jobs->runnable;
    jobs->settled_last = &jobs->settled;
    CDS_INIT_LIST_HEAD(&jobs->walking);
    CDS_INIT_LIST_HEAD(&jobs->versions);
}

/* ---- Lists --------------------------------------------------------------------------------- */

/* Can the job's next slice run? A start waits for the hub's first quorum. All other requests can be
 * done, or refused, without one. */
bool ph_job_is_runnable(const struct ph_hub *hub, const struct ph_job *job)
{
    bool waits = job->verb == PH_EVENT_START && !hub->stopping && hub->fenced && !hub->was_whole;
    bool pauses = job->under_way && job->next_pause < job->pause_count &&
                  job->cursor >= job->pauses[job->next_pause];
    uint32_t usual = job->verb == PH_EVENT_PIN ? PH_JOB_MOVES : PH_JOB_WINDOW;
    uint32_t window = job->at_a_time ? job->at_a_time : ph_hub_slice(hub, usual);
    return !job->walked && job->under_way < window && !waits && !pauses;
}

void ph_job_pass_pauses(struct ph_job *job)
{
    while (job->next_pause < job->pause_count && job->cursor >= job->pauses[job->next_pause])
        job->next_pause++;
}

void ph_job_link(struct ph_hub *hub, struct ph_job *job)
{
    job->parked = !ph_job_is_runnable(hub, job);
    job->link = job->parked ? &hub->jobs.parked : hub->jobs.runnable_last;
    job->next = *job->link;
    *job->link = job;
    if (job->next)
        job->next->link = &job->next;
    if (!job->parked)
        hub->jobs.runnable_last = &job->next;
}

void ph_job_unlink(struct ph_hub *hub, struct ph_job *job)
{
    *job->link = job->next;
    if (job->next)
        job->next->link = job->link;
    else if (!job->parked)
        hub->jobs.runnable_last = job->link;
}

void ph_job_relink(struct ph_hub *hub, struct ph_job *job)
{
    if (job->parked == !ph_job_is_runnable(hub, job))
        return;
    ph_job_unlink(hub, job);
    ph_job_link(hub, job);
}

struct ph_job *ph_job_create(struct ph_hub *hub, enum ph_event_type verb, struct ph_ids *ids)
{
    struct ph_job *job = ph_alloc(sizeof *job);
    job->verb = verb;
    job->cut_off = hub->jobs.cut_off;
    job->ids = *ids;
    *ids = (struct ph_ids){0};
    ph_job_order_enter(&hub->jobs, job);
    ph_job_link(hub, job);
    return job;
}

void ph_job_destroy(struct ph_hub *hub, struct ph_job *job)
{
    ph_job_order_leave(&hub->jobs, job);
    ph_ids_fini(&job->ids);
    ph_ids_fini(&job->changed_ids);
    ph_ids_fini(&job->begun_ids);
    ph_ids_fini(&job->replaced_ids);
    ph_specs_destroy(job->replaced_specs);
    ph_spec_put(job->spec);
    ph_specs_destroy(job->specs);
    ph_id_set_destroy(job->may_return);
    ph_id_set_destroy(job->missing);
    ph_spec_put(job->replaced);
    ph_spec_put(job->successor);
    ph_free(job->pauses);
    ph_free(job);
}

void ph_job_end(struct ph_hub *hub, struct ph_job *job)
{
    ph_job_unlink(hub, job);
    job->next = NULL;
    *hub->jobs.settled_last = job;
    hub->jobs.settled_last = &job->next;
}

void ph_job_answer_when_durable(struct ph_hub *hub, enum ph_event_type verb, struct ph_op *op)
{
    if (!op)
        return;
    struct ph_job *job = ph_job_create(hub, verb, &(struct ph_ids){0});
    job->op = op;
    job->walked = true;
    ph_job_end(hub, job);
    ph_job_order_leave(&hub->jobs, job);
}

void ph_jobs_cut_off(struct ph_jobs *jobs)
{
    jobs->cut_off = true;
    struct ph_job *lists[] = {jobs->runnable, jobs->parked, jobs->settled};
    for (size_t i = 0; i < PH_COUNT_OF(lists); i++)
        for (struct ph_job *job = lists[i]; job; job = job->next)
            job->cut_off = true;
}

/* ---- Outcomes ------------------------------------------------------------------------------ */

/* Records a started child for a hook. Also without handlers, because one may be added before the
 * last child runs. */
static void note_changed(struct ph_job *job, const char *id)
{
    job->changed_count++;
    if (job->changed_ids.count < PH_JOB_IDS_LISTED && ph_ids_add(&job->changed_ids, id, strlen(id)))
        job->failed++;
}

static void count_outcome(struct ph_job *job, const char *id, enum ph_outcome outcome, int code,
                          const char *text)
{
    if (job->rolling_back)
        return; /* the result remains that of the start */
    ph_op_expect(job->op, &job->ids);
    switch (outcome) {
    case PH_OUTCOME_CHANGED:
        ph_op_changed(job->op, id);
        if (job->verb == PH_EVENT_START)
            note_changed(job, id);
        break;
    case PH_OUTCOME_SAME:
        ph_op_same(job->op, id);
        break;
    case PH_OUTCOME_FAILED:
        ph_op_fail(job->op, id, code, text);
        job->failed++;
        break;
    }
    ph_op_place(job->op, &job->place);
}

/* The rest of the children is left alone. Their number goes to `why`. */
static void leave_rest(struct ph_job *job, const char *text, struct ph_text *why)
{
    size_t rest = job->ids.count - job->turns;
    job->aborted = true;
    ph_text_put(why, text ? text : "");
    if (rest)
        ph_text_printf(why, "; not restarted after that: %zu", rest);
}

static inline void find_place(struct ph_hub *hub, struct ph_job *job, const char *id)
{
    if (job->op && !job->place.node && job->locate)
        job->locate(hub, job, id);
}

static inline void end_child(struct ph_hub *hub, struct ph_job *job)
{
    ph_assert(job->under_way > 0);
    job->place.node = NULL;
    job->under_way--;
    if (job->walked && job->under_way == 0)
        ph_job_end(hub, job);
    else if (job->parked != job->walked) /* otherwise one outcome changes nothing */
        ph_job_relink(hub, job);
}

static void settle(struct ph_hub *hub, struct ph_job *job, const char *id, enum ph_outcome outcome,
                   int code, const char *text)
{
    find_place(hub, job, id);
    count_outcome(job, id, outcome, code, text);
    end_child(hub, job);
}

void ph_job_skip(struct ph_hub *hub, struct ph_job *job, const char *id)
{
    find_place(hub, job, id);
    ph_op_skip(job->op, id);
    ph_op_place(job->op, &job->place);
    end_child(hub, job);
}

void ph_job_pass_over(struct ph_hub *hub, struct ph_job *job, const char *id, const char *why)
{
    if (job->rolling_back)
        ph_op_spare(job->op, id);
    settle(hub, job, id, PH_OUTCOME_FAILED, PH_ESUPERSEDED, why);
}

void ph_job_settle(struct ph_hub *hub, struct ph_job *job, const char *id, enum ph_outcome outcome,
                   int code, const char *text)
{
    struct ph_text why = PH_TEXT_INIT;
    if (job->at_a_time && outcome == PH_OUTCOME_CHANGED && text && *text) {
        outcome = PH_OUTCOME_FAILED;
        code = PH_EREFUSED;
    }
    if (job->at_a_time && outcome == PH_OUTCOME_FAILED && !job->aborted) {
        leave_rest(job, text, &why);
        text = ph_text_str(&why);
    }
    settle(hub, job, id, outcome, code, text);
    ph_text_fini(&why);
}

void ph_job_settle_absent(struct ph_hub *hub, struct ph_job *job, const char *id)
{
    if (job->missing && !ph_id_set_has(job->missing, id))
        ph_job_settle(hub, job, id, PH_OUTCOME_SAME, 0, NULL);
    else
        ph_job_settle(hub, job, id, PH_OUTCOME_FAILED, PH_ENOTFOUND, "no such child");
}

void ph_job_place_here(struct ph_job *job, const struct ph_child *child)
{
    job->place = (struct ph_op_place){.node = ""};
    if (!job->op || ph_child_spec_rcu(child)->module)
        return;
    struct ph_child_info info;
    ph_child_figures_rcu(child, &info);
    job->place.pid = info.pid;
}
