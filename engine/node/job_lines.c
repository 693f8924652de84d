/* See job_lines.h. */
#include "engine/node/job_lines.h"

#include <string.h>

#include "engine/base/alloc.h"
#include "engine/cluster/cluster.h"
#include "engine/hub/hub.h"
#include "engine/hub/supervisor.h"
#include "engine/node/configured.h"
#include "engine/spec/replaced.h"

static struct ph_spec *make_successor(struct ph_job *job, struct ph_spec *holds,
                                      const struct ph_spec *model)
{
    ph_spec_put(job->replaced);
    ph_spec_put(job->successor);
    job->replaced = holds ? ph_spec_get(holds) : NULL;
    job->successor = ph_spec_copy(model);
    return job->successor;
}

/* The spec that replaces the current one. Children that shared a spec share the new one, too. A
 * line that adopts an equal child may have replaced nothing, and then has no room for the mark. */
static struct ph_spec *successor(struct ph_job *job, struct ph_spec *holds, bool edit)
{
    if (job->replaced != holds ||
        (job->successor->replaced && ph_spec_is_edit(job->successor) != edit)) {
        ph_spec_note_replaced(make_successor(job, holds, job->spec), holds);
        if (job->successor->replaced)
            ph_spec_mark_edit(job->successor, edit);
    }
    return job->successor;
}

/* What this node remembers of the child may be older than what the hub keeps, or a later edit. */
static struct ph_lineage latest_of(const struct ph_lineage *ended, const struct ph_spec *holds)
{
    if (!holds || ph_spec_is_ad_hoc(holds))
        return *ended;
    const struct ph_lineage own = ph_lineage_of(holds);
    if (own.hash == ended->hash || ph_lineage_has_replaced(ended, own.hash))
        return *ended;
    return ph_lineage_has_replaced(&own, ended->hash) ? own : ph_lineage_after(ended, holds);
}

/* Does a command start the child without replacing its line? `start ID` leaves that as it was. */
static bool starts_ad_hoc(const struct ph_job *job)
{
    if (job->spec->configured)
        return false;
    return job->spec->replaced ? ph_spec_is_ad_hoc(job->spec)
                               : job->options.if_exists != PH_IF_EXISTS_REPLACE;
}

static bool fits(const struct ph_job *job, const struct ph_spec *spec,
                 const struct ph_lineage *lineage, bool edit)
{
    const struct ph_lineage has = ph_lineage_of(spec);
    return has.hash == lineage->hash && has.line == lineage->line &&
           memcmp(has.replaced, lineage->replaced, sizeof has.replaced) == 0 &&
           ph_spec_is_edit(spec) == edit && ph_spec_is_ad_hoc(spec) == starts_ad_hoc(job);
}

/* The same as `successor` for a child that the hub keeps an ended line of. */
static struct ph_spec *successor_of_ended(struct ph_job *job, struct ph_lineage before, bool edit)
{
    /* `start ID` with an outdated memory must not make the present line an old one. */
    uint64_t hash = ph_spec_hash(job->spec);
    if ((job->known || job->verb == PH_EVENT_RESTART) && job->spec->configured &&
        ph_lineage_has_replaced(&before, hash))
        before.hash = hash;
    const struct ph_lineage next = ph_lineage_after(&before, job->spec);
    if (fits(job, job->spec, &next, edit))
        return job->spec;
    if (!job->successor || !fits(job, job->successor, &next, edit)) {
        ph_spec_set_replaced(make_successor(job, NULL, job->spec), &next);
        if (edit && job->successor->replaced)
            ph_spec_mark_edit(job->successor, true);
        else if (starts_ad_hoc(job) && job->successor->replaced)
            ph_spec_mark_ad_hoc(job->successor);
    }
    return job->successor;
}

struct ph_ended_line ph_job_ended_line(const struct ph_hub *hub, const char *id, size_t length)
{
    if (!hub->jobs.has_lines || ph_cluster_wanted_spec(hub, id, length))
        return (struct ph_ended_line){0};
    return ph_ended_line_find(hub, id, length);
}

struct ph_spec *ph_job_successor(const struct ph_hub *hub, struct ph_job *job, const char *id,
                                 size_t length, bool edit)
{
    struct ph_spec *holds = ph_latest_spec(hub, id, length);
    const struct ph_ended_line ended = ph_job_ended_line(hub, id, length);
    if (ended.runs)
        return successor_of_ended(job, latest_of(&ended.lineage, holds), edit);
    return holds && (edit || !ph_spec_equal(holds, job->spec)) ? successor(job, holds, edit)
                                                               : job->spec;
}

struct ph_spec *ph_job_without_mark(struct ph_job *job, struct ph_spec *holds)
{
    if (!ph_spec_is_edit(holds))
        return holds;
    if (job->replaced != holds)
        ph_spec_mark_edit(make_successor(job, holds, holds), false);
    return job->successor;
}

void ph_job_update(struct ph_hub *hub, struct ph_job *job, const char *id, size_t length)
{
    struct ph_child *child = ph_registry_find_rcu(hub->registry, id, length);
    if (ph_cluster_wanted_spec(hub, id, length))
        ph_cluster_update_spec(hub, id, length, job->spec);
    else if (child)
        ph_super_update(hub, child, ph_spec_get(job->spec));
    else
        ph_past_update(hub, ph_past_find(hub, id, length), ph_spec_get(job->spec));
    ph_hub_record(hub, "child_updated", id, job->cause, "it continues with new options");
    ph_job_settle(hub, job, id, PH_OUTCOME_CHANGED, 0, NULL);
}

void ph_job_remember_line(struct ph_hub *hub, struct ph_job *job, const char *id, size_t length)
{
    const struct ph_spec *holds = ph_known_spec(hub, id, length);
    bool done = ph_spec_runs_once(job->spec) && !ph_ended_line_find(hub, id, length).cut_short;
    if (job->options.applied == PH_APPLIED_ENDED)
        ph_cluster_restore_line(hub, id, length, job->spec);
    if (holds && holds->configured)
        (void)ph_past_forget(hub, id, length);
    struct ph_exit *exit =
        done && ph_after_has_failed(hub, id, length) ? ph_alloc(sizeof *exit) : NULL;
    if (exit)
        *exit = (struct ph_exit){.how = PH_EXIT_FAILED,
                                 .value = PH_EFAILED,
                                 .text = "on another node, or before this one began"};
    ph_past_add(hub, done ? PH_CHILD_DONE : PH_CHILD_STOPPED, id, length, job->spec, exit);
    ph_hub_record(hub, "config_differs", id, job->cause,
                  "it was stopped, or has ended: that stays");
}
