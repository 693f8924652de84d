/* See job_yield.h. */
#include "engine/node/job_yield.h"

#include <string.h>

#include "engine/cluster/cluster.h"
#include "engine/cluster/inside.h"
#include "engine/cluster/job_versions.h"
#include "engine/hub/job_order.h"
#include "engine/node/configured.h"
#include "engine/spec/id_set.h"

static const char stopped[] = "stopped by another request";
static const char changed[] = "another request changed its spec";

/* Of a child that is not wanted. How it has ended on another node is not known here. */
static bool was_stopped(const struct ph_hub *hub, const char *id, size_t length)
{
    const struct ph_child *past = ph_past_find(hub, id, length);
    if (past)
        return ph_child_state(past) == (enum ph_state)PH_CHILD_STOPPED;
    return ph_registry_find_rcu(hub->registry, id, length) != NULL;
}

/* A later start with the job's own spec, as by a repetition of the request, has replaced nothing.
 * Its rollback is no wish to stop the child either. */
static const char *word_against_rollback(struct ph_hub *hub, const struct ph_job *job,
                                         const char *id, struct ph_later later)
{
    if (later.asked_to_stop)
        return stopped;
    size_t length = strlen(id);
    struct ph_spec *holds = ph_latest_spec(hub, id, length);
    bool foreign = holds && !ph_job_has_given(job, id, length, holds);
    if (foreign && job->verb != PH_EVENT_STOP)
        foreign = later.specified && !ph_spec_equal(holds, job->spec);
    return foreign ? changed : NULL;
}

void ph_job_note_turn(struct ph_hub *hub, struct ph_job *job, const char *id, size_t length)
{
    bool wanted = ph_job_is_wanted_rcu(hub, id, length);
    ph_job_versions_note(hub, job, id, length, wanted ? ph_latest_spec(hub, id, length) : NULL);
}

const char *ph_job_later_word(struct ph_hub *hub, const struct ph_job *job, const char *id)
{
    struct ph_later later = ph_job_find_later(&hub->jobs, job, id);
    if (job->rolling_back)
        return word_against_rollback(hub, job, id, later);
    if (job->verb == PH_EVENT_STOP)
        return later.started ? "started again by another request" : NULL;
    if (job->verb != PH_EVENT_START && job->verb != PH_EVENT_RESTART)
        return NULL;
    if (later.stopped)
        return stopped;
    const struct ph_spec *holds = later.specified ? ph_latest_spec(hub, id, strlen(id)) : NULL;
    bool replaces = job->verb == PH_EVENT_START && job->options.if_exists == PH_IF_EXISTS_REPLACE;
    return replaces && holds && !ph_spec_equal(holds, job->spec) ? changed : NULL;
}

const char *ph_job_word_against_pin(struct ph_hub *hub, const struct ph_job *job,
                                    const struct ph_member *target, const struct ph_entry *entry)
{
    if (!hub->jobs.notes || !entry)
        return NULL;
    struct ph_later later = ph_job_find_later(&hub->jobs, job, entry->id);
    uint64_t pin = ph_entry_pin(entry);
    if (target ? ph_pin_is_to(pin, target->info.name_hash) : pin == 0)
        return NULL;
    if (later.pinned)
        return "another request moved it, or called it off";
    return later.asked_to_stop && target ? stopped : NULL;
}

bool ph_job_spares_overruled(struct ph_hub *hub, struct ph_job *job, const char *id, size_t length)
{
    bool overruled = ph_job_is_overruled(hub, job, id, length);
    if (overruled)
        ph_job_pass_over(hub, job, id, "another request has stopped or replaced it");
    return overruled;
}

bool ph_job_spares_gone(struct ph_hub *hub, struct ph_job *job, const char *id, size_t length)
{
    if (!job->may_return || ph_job_is_wanted_rcu(hub, id, length) ||
        ph_id_set_has(job->may_return, id))
        return false;
    if (was_stopped(hub, id, length))
        ph_job_pass_over(hub, job, id, stopped);
    else if (job->verb == PH_EVENT_START)
        ph_job_settle(hub, job, id, PH_OUTCOME_SAME, 0, NULL); /* it ran, as was asked */
    else if (ph_past_find(hub, id, length))
        return false; /* it may have ended because the job has restarted what it depends on */
    else
        ph_job_pass_over(hub, job, id, "it has ended, or was stopped, meanwhile");
    return true;
}

bool ph_job_is_wanted_rcu(const struct ph_hub *hub, const char *id, size_t length)
{
    if (ph_hub_directory(hub))
        return ph_cluster_wanted_spec(hub, id, length) != NULL;
    return ph_registry_find_rcu(hub->registry, id, length) != NULL;
}
