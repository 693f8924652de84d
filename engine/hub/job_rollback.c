/* A start with `rollback` notes what it changes, and takes that back if a child fails: first it
 * stops the children that it has started, then it gives the replaced ones their specs again. Those
 * that this node remembered (past.h) are at last remembered as they were. */
#include <errno.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/hub/after.h"
#include "engine/hub/hub.h"
#include "engine/hub/job_order.h"
#include "engine/spec/spec.h"

/* A remembered child whose place the job has given to a new one. */
struct ph_job_past {
    struct ph_job_past *next;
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

void ph_job_drop_pasts(struct ph_job *job)
{
    while (job->pasts) {
        struct ph_job_past *past = job->pasts;
        job->pasts = past->next;
        ph_spec_put(past->spec);
        ph_free(past->exit);
        ph_free(past);
    }
}

/* The list doubles whenever its count is a power of two. */
static void add_spec(struct ph_specs **specs, struct ph_spec *spec)
{
    size_t count = *specs ? (*specs)->count : 0;
    if ((count & (count - 1)) == 0)
        *specs =
            ph_realloc(*specs, sizeof **specs + (count ? 2 * count : 1) * sizeof(struct ph_spec *));
    (*specs)->next = 0;
    (*specs)->count = count + 1;
    (*specs)->list[count] = ph_spec_get(spec);
}

bool ph_job_note_begun(struct ph_hub *hub, struct ph_job *job, const char *id, size_t length,
                       struct ph_spec *replaced)
{
    if (!job->options.rollback)
        return true;
    if (ph_ids_add(replaced ? &job->replaced_ids : &job->begun_ids, id, length)) {
        ph_job_settle(hub, job, id, PH_OUTCOME_FAILED, -ENOMEM,
                      "no memory to note it for a roll-back");
        return false;
    }
    if (replaced)
        add_spec(&job->replaced_specs, replaced);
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
    if (!job->failed)
        return false;
    if (!job->begun_ids.count && !job->replaced_ids.count) {
        for (struct ph_job_past *past = job->pasts; past; past = past->next)
            restore_past(hub, job, past);
        return false;
    }
    if (job->begun_ids.count) {
        begin_again(job, PH_EVENT_STOP, &job->begun_ids);
        ph_after_sort(hub, job);
    } else {
        restore_specs(job);
    }
    ph_job_link(hub, job);
    return true;
}
