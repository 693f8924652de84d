/* See job_yield.h. */
#include "engine/node/job_yield.h"

#include <string.h>

#include "engine/cluster/cluster.h"
#include "engine/cluster/inside.h"
#include "engine/cluster/job_versions.h"
#include "engine/hub/job_order.h"
#include "engine/node/configured.h"

const char *ph_job_later_word(struct ph_hub *hub, const struct ph_job *job, const char *id)
{
    struct ph_later later = ph_job_find_later(&hub->jobs, job, id);
    if (job->verb == PH_EVENT_STOP)
        return later.started ? "started again by another request" : NULL;
    if (job->verb != PH_EVENT_START && job->verb != PH_EVENT_RESTART)
        return NULL;
    if (later.stopped)
        return "stopped by another request";
    const struct ph_spec *holds = later.specified ? ph_latest_spec(hub, id, strlen(id)) : NULL;
    bool replaces = job->verb == PH_EVENT_START && job->options.if_exists == PH_IF_EXISTS_REPLACE;
    return replaces && holds && !ph_spec_equal(holds, job->spec)
               ? "another request changed its spec"
               : NULL;
}

bool ph_job_is_pinned_since(struct ph_hub *hub, const struct ph_job *job,
                            const struct ph_member *target, const struct ph_entry *entry)
{
    if (!hub->jobs.notes || !entry || !ph_job_find_later(&hub->jobs, job, entry->id).pinned)
        return false;
    uint64_t pin = ph_entry_pin(entry);
    return target ? !ph_pin_is_to(pin, target->info.name_hash) : pin != 0;
}

bool ph_job_spares_overruled(struct ph_hub *hub, struct ph_job *job, const char *id, size_t length)
{
    bool overruled = ph_job_is_overruled(hub, job, id, length);
    if (overruled)
        ph_job_pass_over(hub, job, id, "another request has stopped or replaced it");
    return overruled;
}
