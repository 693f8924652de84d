/* A start with `rollback` notes what it changes, and takes that back if a child fails: first it
 * stops the children that it has started, then it gives the replaced ones their specs again. */
#include <errno.h>

#include "engine/base/alloc.h"
#include "engine/hub/after.h"
#include "engine/hub/job.h"
#include "engine/spec/spec.h"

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
    if (!job->failed || (!job->begun_ids.count && !job->replaced_ids.count))
        return false;
    if (job->begun_ids.count) {
        begin_again(job, PH_EVENT_STOP, &job->begun_ids);
        ph_after_sort(hub, job);
    } else {
        restore_specs(job);
    }
    ph_job_link(hub, job);
    return true;
}
