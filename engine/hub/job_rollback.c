/* A start with `rollback` notes what it changes, and takes that back if a child fails: first it
 * stops the children that it has started, then it gives the replaced ones their specs again. Those
 * that this node remembered (past.h) are at last remembered as they were. */
#include <errno.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/rcu.h"
#include "engine/hub/after.h"
#include "engine/hub/hub.h"
#include "engine/hub/job_order.h"
#include "engine/spec/ids.h"
#include "engine/spec/specs.h"

/* A remembered child whose place the job has given to a new one. */
struct ph_job_past {
    struct ph_job_past *next;
    struct rcu_head dropped;
    struct ph_spec *spec;
    struct ph_exit *exit; /* or NULL */
    enum ph_child_past state;
    char id[];
};

static void note_past(struct ph_hub *hub, struct ph_job *job, const char *id, size_t length)
{
    const struct ph_child *child = ph_past_find(hub, id, length);
    if (!child)
        return;
    const struct ph_exit *exit = ph_child_exit_rcu(child);
    struct ph_job_past *past = ph_alloc(sizeof *past + length + 1);
    past->next = job->pasts;
    past->spec = ph_spec_get(ph_spec_asked(ph_child_spec_rcu(child)));
    past->exit = exit ? memcpy(ph_alloc(sizeof *exit), exit, sizeof *exit) : NULL;
    past->state = (enum ph_child_past)ph_child_state(child);
    memcpy(past->id, id, length);
    job->pasts = past;
}

/* Unless another request has started the child since, or it is remembered like that anyway. */
static void restore_past(struct ph_hub *hub, const struct ph_job *job, struct ph_job_past *past)
{
    size_t length = strlen(past->id);
    const struct ph_child *child = ph_past_find(hub, past->id, length);
    enum ph_state state;
    if (ph_after_find(hub, past->id, length, &state) ||
        (hub->jobs.notes && ph_job_find_later(&hub->jobs, job, past->id).specified))
        return;
    if (child && ph_child_state(child) == (enum ph_state)past->state &&
        ph_spec_equal(ph_spec_asked(ph_child_spec_rcu(child)), past->spec))
        return;
    (void)ph_past_forget(hub, past->id, length);
    ph_past_add(hub, past->state, past->id, length, past->spec, past->exit);
    past->exit = NULL;
}

/* Returns the next one. */
static struct ph_job_past *free_past(struct ph_job_past *past)
{
    struct ph_job_past *next = past->next;
    ph_spec_put(past->spec);
    ph_free(past->exit);
    ph_free(past);
    return next;
}

static void free_pasts(struct rcu_head *head)
{
    ph_rcu_callback_begin();
    PH_TSAN_ACQUIRE(head);
    for (struct ph_job_past *past = ph_container_of(head, struct ph_job_past, dropped); past;)
        past = free_past(past);
    ph_rcu_callback_end();
}

/* On liburcu's thread, since there may be too many for a step. */
void ph_job_drop_pasts(struct ph_job *job)
{
    if (job->pasts)
        ph_rcu_call(&job->pasts->dropped, free_pasts);
    job->pasts = NULL;
}

static void restore_some(struct ph_hub *hub, struct ph_job *job)
{
    for (unsigned left = ph_hub_slice(hub, PH_JOB_STEP); left && job->pasts; left--) {
        restore_past(hub, job, job->pasts);
        job->pasts = free_past(job->pasts);
    }
}

/* A chore, which ends the job. */
static void restore_more(struct ph_hub *hub, struct ph_job *job)
{
    restore_some(hub, job);
    if (job->pasts)
        return;
    job->chore = NULL;
    job->walked = true;
    ph_job_end(hub, job);
}

static void make_room(struct ph_job *job, struct ph_ids *noted, bool with_specs)
{
    ph_ids_expect(noted, job->ids.length);
    if (with_specs && !job->replaced_specs)
        job->replaced_specs = ph_specs_create_empty(job->ids.count);
}

bool ph_job_note_begun(struct ph_hub *hub, struct ph_job *job, const char *id, size_t length,
                       struct ph_spec *replaced)
{
    if (!job->options.rollback)
        return true;
    struct ph_ids *noted = replaced ? &job->replaced_ids : &job->begun_ids;
    if (!noted->bytes)
        make_room(job, noted, replaced != NULL);
    if (ph_ids_add(noted, id, length)) {
        ph_job_settle(hub, job, id, PH_OUTCOME_FAILED, -ENOMEM,
                      "no memory to note it for a roll-back");
        return false;
    }
    if (replaced)
        ph_specs_add(&job->replaced_specs, replaced);
    else
        note_past(hub, job, id, length);
    return true;
}

static void begin_again(struct ph_job *job, enum ph_event_type verb, struct ph_ids *ids)
{
    ph_ids_fini(&job->ids);
    job->ids = *ids;
    *ids = (struct ph_ids){0};
    ph_free(job->pauses);
    job->pauses = NULL;
    job->verb = verb;
    job->cursor = job->pause_count = job->next_pause = 0;
    job->walked = false;
    job->rolling_back = true;
}

static void restore_specs(struct ph_job *job)
{
    begin_again(job, PH_EVENT_START, &job->replaced_ids);
    ph_specs_destroy(job->specs);
    job->specs = job->replaced_specs;
    job->replaced_specs = NULL;
    job->options = (struct ph_start_options){.if_exists = PH_IF_EXISTS_REPLACE};
}

bool ph_job_roll_back(struct ph_hub *hub, struct ph_job *job)
{
    if (!job->failed || job->cut_off)
        return false;
    if (job->begun_ids.count) {
        begin_again(job, PH_EVENT_STOP, &job->begun_ids);
        ph_after_sort(hub, job);
    } else if (job->replaced_ids.count) {
        restore_specs(job);
    } else {
        restore_some(hub, job);
        if (!job->pasts)
            return false;
        job->chore = restore_more;
        job->walked = false;
    }
    ph_job_link(hub, job);
    return true;
}
