/* The list of jobs that have ids left, and the notes for them. See job_order.h. */
#include "engine/hub/job_order.h"

#include <string.h>

#include "engine/base/base.h"
#include "engine/base/id_map.h"
#include "engine/base/limits.h"
#include "engine/hub/hub.h"

struct note {
    uint64_t started_or_stopped_by, specified_by, pinned_by; /* numbers of jobs; 0: none */
    uint64_t asked_to_stop_by;
    bool stopped;
};

/* ---- Notes ----------------------------------------------------------------------------------- */

/* NULL: there are too many. */
static struct note *make_note(struct ph_hub *hub, const char *id)
{
    struct ph_jobs *jobs = &hub->jobs;
    if (!jobs->notes)
        jobs->notes =
            ph_id_map_create(ph_registry_table(hub->registry)->secret, sizeof(struct note));
    if (ph_id_map_count(jobs->notes) >= PH_CHILDREN_MAX)
        return ph_id_map_find(jobs->notes, id, strlen(id));
    return ph_id_map_make(jobs->notes, id, strlen(id));
}

static void drop_notes(struct ph_jobs *jobs)
{
    ph_id_map_destroy(jobs->notes);
    jobs->notes = NULL;
}

void ph_job_note_overtaking(struct ph_hub *hub, const struct ph_job *job, const char *id)
{
    bool pins = job->verb == PH_EVENT_PIN, stops = job->verb == PH_EVENT_STOP;
    bool starts = job->verb == PH_EVENT_START || job->verb == PH_EVENT_RESTART;
    struct note *note = pins || stops || starts ? make_note(hub, id) : NULL;
    if (!note)
        return;
    if (pins && job->number > note->pinned_by)
        note->pinned_by = job->number;
    if (job->verb == PH_EVENT_START && !job->known && job->number > note->specified_by)
        note->specified_by = job->number;
    if (stops && !job->rolling_back && job->number > note->asked_to_stop_by)
        note->asked_to_stop_by = job->number;
    if (!pins && job->number > note->started_or_stopped_by) {
        note->started_or_stopped_by = job->number;
        note->stopped = stops;
    }
}

struct ph_later ph_job_find_later(const struct ph_jobs *jobs, const struct ph_job *job,
                                  const char *id)
{
    const struct note *note = ph_id_map_find(jobs->notes, id, strlen(id));
    if (!note)
        return (struct ph_later){0};
    bool later = note->started_or_stopped_by > job->number;
    return (struct ph_later){
        .stopped = later && note->stopped,
        .started = later && !note->stopped,
        .asked_to_stop = note->asked_to_stop_by > job->number,
        .specified = note->specified_by > job->number,
        .pinned = note->pinned_by > job->number,
    };
}

/* ---- The order ------------------------------------------------------------------------------- */

void ph_job_order_enter(struct ph_jobs *jobs, struct ph_job *job)
{
    job->number = ++jobs->created;
    cds_list_add_tail(&job->walking, &jobs->walking);
}

void ph_job_order_leave(struct ph_jobs *jobs, struct ph_job *job)
{
    cds_list_del_init(&job->walking);
    if (jobs->notes && cds_list_empty(&jobs->walking))
        drop_notes(jobs);
}

bool ph_job_overtakes(struct ph_jobs *jobs, const struct ph_job *job)
{
    return !cds_list_empty(&jobs->walking) &&
           cds_list_first_entry(&jobs->walking, struct ph_job, walking)->number < job->number;
}
