/* The slices of jobs: what a request for many children does for each of them. job.h describes the
 * states of a job. A hub with a cluster passes most requests on to the cluster half, which knows on
 * which node a child belongs. */
#include "engine/node/jobs.h"

#include <stdio.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/cluster/cluster.h"
#include "engine/cluster/directory_ahead.h"
#include "engine/cluster/ended_line.h"
#include "engine/cluster/guide.h"
#include "engine/cluster/intents.h"
#include "engine/cluster/job_place.h"
#include "engine/cluster/job_versions.h"
#include "engine/cluster/line_settings.h"
#include "engine/cluster/outdated.h"
#include "engine/hub/hub.h"
#include "engine/hub/job_order.h"
#include "engine/hub/supervisor.h"
#include "engine/node/configured.h"
#include "engine/node/job_late.h"
#include "engine/node/job_lines.h"
#include "engine/node/job_yield.h"
#include "engine/spec/ids.h"
#include "engine/spec/specs.h"

/* ---- Hooks of a start ---------------------------------------------------------------------- */

/* Calls a hook with "count":N and "ids":[…]. Only the first ids are listed, so that the input of a
 * hook remains small. */
static void fire_with_ids(struct ph_hub *hub, enum ph_hook hook, size_t count,
                          const struct ph_ids *ids)
{
    if (!ph_hooks_wanted(hub, hook))
        return;
    struct ph_text fields = PH_TEXT_INIT;
    ph_text_printf(&fields, "\"count\":%zu,\"ids\":[", count);
    size_t cursor = 0, length, listed = 0;
    const char *id;
    while (listed < PH_JOB_IDS_LISTED && (id = ph_ids_next(ids, &cursor, &length))) {
        if (listed++)
            ph_text_put(&fields, ",");
        ph_text_json(&fields, id, length);
    }
    ph_text_put(&fields, "]");
    ph_hooks_fire(hub, hook, ph_text_str(&fields));
    ph_text_fini(&fields);
}

/* ---- The end of a job ---------------------------------------------------------------------- */

static void drop_job(struct ph_hub *hub, struct ph_job *job)
{
    ph_after_end_sort(job);
    ph_job_drop_pasts(job);
    ph_job_versions_drop(job);
    ph_job_destroy(hub, job);
}

static void end_job(struct ph_hub *hub, struct ph_job *job)
{
    const char *unkept = ph_cluster_not_durable(hub, job->commit_point);
    ph_hub_finish_op(hub, job->op, unkept ? PH_EFAILED : 0, unkept);
    drop_job(hub, job);
}

/* What has to be durable before the job is answered. */
static struct ph_commit_point promise_of(const struct ph_hub *hub, const struct ph_job *job)
{
    if (job->verb == PH_EVENT_QUORUM)
        return (struct ph_commit_point){.record = true};
    if (job->verb == PH_EVENT_SIGNAL || (job->verb == PH_EVENT_RESTART && !job->has_started))
        return (struct ph_commit_point){0};
    return ph_cluster_commit_point(hub);
}

/* All children have reported: answers the request, unless its changes are not durable yet. */
static void finish_job(struct ph_hub *hub, struct ph_job *job)
{
    if (job->verb == PH_EVENT_SHUTDOWN && hub->jobs.in_order)
        ph_cluster_stop_rest(hub); /* what has come back from a move meanwhile */
    if (job->verb == PH_EVENT_START && !job->rolling_back)
        fire_with_ids(hub, PH_HOOK_POST_CHILDREN_START, job->changed_count, &job->changed_ids);
    if (ph_job_roll_back(hub, job))
        return;
    if (job->op)
        job->op->result.rolled_back = job->rolling_back;
    job->commit_point = promise_of(hub, job);
    if (ph_cluster_is_durable(hub, job->commit_point)) {
        end_job(hub, job);
        return;
    }
    job->next = hub->jobs.undurable;
    hub->jobs.undurable = job;
}

static void end_durable(struct ph_hub *hub)
{
    struct ph_job **link = &hub->jobs.undurable;
    while (*link) {
        struct ph_job *job = *link;
        if (!ph_cluster_is_durable(hub, job->commit_point)) {
            link = &job->next;
            continue;
        }
        *link = job->next;
        end_job(hub, job);
    }
}

static void fail_undurable(struct ph_hub *hub)
{
    struct ph_job *job;
    while ((job = hub->jobs.undurable)) {
        hub->jobs.undurable = job->next;
        ph_hub_finish_op(hub, job->op, PH_ESTOPPING, "the hub is ending");
        drop_job(hub, job);
    }
}

static struct ph_job *take_settled(struct ph_jobs *jobs)
{
    struct ph_job *job = jobs->settled;
    if (!job)
        return NULL;
    jobs->settled = job->next;
    if (!jobs->settled)
        jobs->settled_last = &jobs->settled;
    return job;
}

/* The oldest first: a later job may depend on it. */
static void relink_parked(struct ph_hub *hub)
{
    struct ph_job *job;
    cds_list_for_each_entry (job, &hub->jobs.walking, walking)
        if (job->parked)
            ph_job_relink(hub, job);
}

void ph_hub_jobs_end(struct ph_hub *hub)
{
    struct ph_jobs *jobs = &hub->jobs;
    struct ph_job *job;
    if (jobs->quorum_came)
        relink_parked(hub);
    while ((job = take_settled(jobs)))
        finish_job(hub, job);
    if (jobs->durability_changed)
        end_durable(hub);
    if (jobs->undurable && hub->stopped) /* no acknowledgement is read any more */
        fail_undurable(hub);
    jobs->quorum_came = jobs->durability_changed = false;
}

void ph_hub_jobs_fini(struct ph_hub *hub)
{
    struct ph_jobs *jobs = &hub->jobs;
    struct ph_job *job;
    while ((job = jobs->runnable ? jobs->runnable : jobs->parked)) {
        ph_job_unlink(hub, job);
        job->next = jobs->undurable;
        jobs->undurable = job;
    }
    fail_undurable(hub);
}

/* ---- One child ----------------------------------------------------------------------------- */

static bool gives_way(struct ph_hub *hub, struct ph_job *job, const char *id)
{
    const char *why = hub->jobs.notes ? ph_job_later_word(hub, job, id) : NULL;
    if (why)
        ph_job_pass_over(hub, job, id, why);
    return why;
}

/* For the present id of the job, which was hashed with its slice. */
static struct ph_table_place place_of(const struct ph_hub *hub, const struct ph_job *job,
                                      const char *id, size_t length)
{
    return ph_table_seek_hashed(ph_registry_table(hub->registry), job->hash, id, length);
}

static void start_new(struct ph_hub *hub, struct ph_job *job, struct ph_table_place place,
                      const char *id, size_t length)
{
    if (hub->snapshot.children >= PH_CHILDREN_MAX) {
        char full[64];
        snprintf(full, sizeof full, "the hub has %d children already", PH_CHILDREN_MAX);
        ph_job_settle(hub, job, id, PH_OUTCOME_FAILED, PH_ELIMIT, full);
        return;
    }
    if (!ph_job_note_begun(hub, job, id, length, NULL))
        return;
    struct ph_child *child = ph_child_create(&hub->child_host, job->kind, id, length, job->spec);
    int rc = ph_registry_publish_at(hub->registry, place, child);
    if (rc && ph_super_take_place(hub, child))
        rc = ph_registry_publish(hub->registry, child);
    ph_assert(rc == 0); /* the id was looked up in this step, and nobody else writes */
    ph_super_begin(hub, child, job, job->cause);
}

static void start_existing(struct ph_hub *hub, struct ph_job *job, struct ph_child *child)
{
    struct ph_spec *asked = ph_latest_spec(hub, child->id, child->id_length);
    bool equal = ph_spec_equal(asked, job->spec);
    enum ph_state state = ph_child_state(child);
    if (job->options.if_exists == PH_IF_EXISTS_FAIL) {
        ph_job_settle(hub, job, child->id, PH_OUTCOME_FAILED, PH_EEXISTS, "already exists");
    } else if (ph_super_ends(child)) {
        ph_job_settle(hub, job, child->id, PH_OUTCOME_FAILED, PH_ESTOPPING, "is being stopped");
    } else if (equal && state != PH_STATE_FAILED) {
        ph_job_settle(hub, job, child->id, PH_OUTCOME_SAME, 0, NULL);
    } else if (!equal && job->options.if_exists == PH_IF_EXISTS_SAME) {
        ph_job_settle(hub, job, child->id, PH_OUTCOME_FAILED, PH_EEXISTS,
                      "already exists with another spec: use if_exists=replace, or stop it first");
    } else if (ph_child_kind(child) != job->kind) {
        ph_job_settle(hub, job, child->id, PH_OUTCOME_FAILED, PH_EREFUSED,
                      "exists as another kind of child: stop it first");
    } else if (ph_job_note_begun(hub, job, child->id, child->id_length, equal ? NULL : asked)) {
        struct ph_super_call call = {
            .event = PH_SUPER_START,
            .job = job,
            .spec = equal ? NULL : ph_spec_get(job->spec),
            .cause = job->cause,
        };
        ph_super_fail_overtaken(hub, child);
        ph_super_handle(hub, child, &call);
    }
}

static void start_plain(struct ph_hub *hub, struct ph_job *job, const char *id, size_t length)
{
    struct ph_table_place place = place_of(hub, job, id, length);
    struct ph_child *child = hub->cluster ? NULL : ph_registry_find_at(place);
    bool restores = job->rolling_back && hub->cluster; /* the former spec outlives this node */
    if (hub->stopping && !restores)
        ph_job_refuse_late(hub, job, id);
    else if (hub->cluster)
        ph_cluster_start_one(hub, job, place, id, length);
    else if (child)
        start_existing(hub, job, child);
    else
        start_new(hub, job, place, id, length);
}

/* Gives the child the spec of the job, with a record of those before it. */
static void replace_with(struct ph_hub *hub, struct ph_job *job, const char *id, size_t length,
                         bool edit)
{
    struct ph_spec *asked = job->spec;
    job->spec = ph_job_successor(hub, job, id, length, edit);
    if (edit)
        ph_job_update(hub, job, id, length);
    else
        start_plain(hub, job, id, length);
    job->spec = asked;
}

/* Would children wait for each other? Lines of a configuration follow each other so fast that the
 * earlier ones may not be applied yet when a request arrives. So one with a single id is checked
 * only here. Others are checked before, too, so that they are refused at once and as a whole. */
static bool makes_circle(struct ph_hub *hub, struct ph_job *job, const char *id, size_t length)
{
    struct ph_ids ids = {0};
    struct ph_error refusal;
    bool circle = job->spec->after && ph_ids_add(&ids, id, length) == 0 &&
                  ph_after_check(hub, &ids, job->spec, &refusal) < 0;
    if (circle)
        ph_job_settle(hub, job, id, PH_OUTCOME_FAILED, PH_EREFUSED, refusal.text);
    ph_ids_fini(&ids);
    return circle;
}

/* Applies a line of a configuration. See configured.h. */
static void apply_line(struct ph_hub *hub, struct ph_job *job, const char *id, size_t length)
{
    enum ph_line judged = ph_line_judge(hub, id, length, job->spec, &job->options);
    ph_outdated_release(hub, id, length);
    if (judged == PH_LINE_ENDED)
        ph_job_remember_line(hub, job, id, length);
    if (judged == PH_LINE_OLD)
        ph_hub_record(hub, "config_differs", id, job->cause,
                      "the hub has it with another spec: that stays");
    if (judged == PH_LINE_SAME || judged == PH_LINE_OLD || judged == PH_LINE_ENDED) {
        ph_job_settle(hub, job, id, PH_OUTCOME_SAME, 0, NULL);
        return;
    }
    if (!makes_circle(hub, job, id, length))
        replace_with(hub, job, id, length, judged == PH_LINE_UPDATE);
}

static void start_one(struct ph_hub *hub, struct ph_job *job, const char *id, size_t length)
{
    if (gives_way(hub, job, id) || (job->is_early && ph_job_breaks_rules(hub, job, id, length)))
        return;
    if (job->options.if_exists == PH_IF_EXISTS_KEEP && !hub->stopping)
        apply_line(hub, job, id, length);
    else if (job->options.if_exists == PH_IF_EXISTS_REPLACE ||
             (hub->jobs.has_lines && ph_job_ended_line(hub, id, length).runs))
        replace_with(hub, job, id, length, false);
    else
        start_plain(hub, job, id, length);
}

/* Starts a child with its own spec from the request. */
static void start_own(struct ph_hub *hub, struct ph_job *job, const char *id, size_t length)
{
    ph_assert(job->specs->next < job->specs->count);
    ph_spec_put(job->spec);
    job->spec = ph_spec_get(job->specs->list[job->specs->next++]);
    job->kind = hub->kind_of(job->spec);
    ph_spec_put(job->replaced); /* its successor has the spec of the child before */
    job->replaced = NULL;
    /* A rollback may pass through a circle on its way to the specs that had none. */
    if (job->rolling_back ? !ph_job_spares_overruled(hub, job, id, length)
                          : !makes_circle(hub, job, id, length))
        start_one(hub, job, id, length);
}

/* The spec that a child has or had, here or on another node. */
static struct ph_spec *former_spec(struct ph_hub *hub, const struct ph_job *job, const char *id,
                                   size_t length)
{
    struct ph_spec *spec = ph_latest_spec(hub, id, length);
    return spec ? spec : job->recalled;
}

/* A spec from another node is checked as that of a request is. */
static bool refuses_recalled(struct ph_hub *hub, struct ph_job *job, const char *id)
{
    struct ph_error refusal;
    bool refuses =
        ph_intents_check(hub, job->spec, &refusal) || ph_guide_check(hub, job->spec, &refusal);
    if (refuses)
        ph_job_settle(hub, job, id, PH_OUTCOME_FAILED, PH_EREFUSED, refusal.text);
    return refuses;
}

/* Only the node where a child ends has its spec, and remembers it once it has ended. */
static void refuse_unknown(struct ph_hub *hub, struct ph_job *job, const char *id, size_t length)
{
    const char *node = ph_job_stopping_node(hub, id, length);
    char why[PH_NAME_MAX + 80] = "no such child: say what to run, module=NAME or -- PROGRAM ARG...";
    if (node)
        snprintf(why, sizeof why, "is being stopped on %s: start it there, or when it has ended",
                 node);
    else if (ph_ended_line_find(hub, id, length).runs)
        snprintf(why, sizeof why, "has ended on another node: `reload` a file that names it first");
    ph_job_settle(hub, job, id, PH_OUTCOME_FAILED, node ? PH_ESTOPPING : PH_ENOTFOUND, why);
}

/* Starts a child with the spec that it had. One that runs is not changed. */
static void start_known(struct ph_hub *hub, struct ph_job *job, const char *id, size_t length)
{
    if (job->verb == PH_EVENT_START && ph_job_spares_gone(hub, job, id, length))
        return;
    struct ph_spec *spec = former_spec(hub, job, id, length);
    enum ph_state state;
    if (!spec) {
        refuse_unknown(hub, job, id, length);
        return;
    }
    bool recalled = spec == job->recalled;
    ph_spec_put(job->spec);
    job->spec = ph_spec_get(ph_job_without_mark(job, spec));
    job->kind = hub->kind_of(spec);
    bool may_close_circle = spec->after && !ph_after_find(hub, id, length, &state);
    if ((recalled && refuses_recalled(hub, job, id)) ||
        (may_close_circle && makes_circle(hub, job, id, length)))
        return;
    start_one(hub, job, id, length);
}

static void forget_one(struct ph_hub *hub, struct ph_job *job, const char *id, size_t length)
{
    bool wanted = ph_cluster_wanted_spec(hub, id, length);
    bool had_line = !wanted && ph_cluster_forget_line(hub, id, length);
    if (wanted || ph_registry_find_rcu(hub->registry, id, length)) {
        ph_job_settle(hub, job, id, PH_OUTCOME_FAILED, PH_EREFUSED, "it is wanted: stop it first");
        return;
    }
    bool had_failed = ph_after_has_failed(hub, id, length);
    ph_after_ended(hub, id, length, false);
    if (had_failed)
        ph_after_changed(hub, id, length);
    if (ph_past_forget(hub, id, length) || had_line || had_failed)
        ph_job_settle(hub, job, id, PH_OUTCOME_CHANGED, 0, NULL);
    else
        ph_job_settle(hub, job, id, PH_OUTCOME_FAILED, PH_ENOTFOUND, "no such child");
}

static void signal_one(struct ph_hub *hub, struct ph_job *job, struct ph_child *child)
{
    const char *why;
    int rc = ph_super_signal(child, job->signal, &why);
    ph_job_settle(hub, job, child->id, rc ? PH_OUTCOME_FAILED : PH_OUTCOME_CHANGED, rc, why);
}

static void retry_or_abort_one(struct ph_hub *hub, struct ph_job *job, struct ph_child *child)
{
    const char *why = "this node has no links: nothing moves";
    int rc = ph_child_entry(child) ? ph_cluster_retry_or_abort(hub, child, job->signal, &why)
                                   : PH_EREFUSED;
    ph_job_settle(hub, job, child->id, rc ? PH_OUTCOME_FAILED : PH_OUTCOME_CHANGED, rc, why);
}

/* A rolling restart ends no child that could not start again now. */
static bool could_not_return(struct ph_hub *hub, struct ph_job *job, const char *id, size_t length)
{
    const struct ph_spec *spec = job->at_a_time ? former_spec(hub, job, id, length) : NULL;
    struct ph_text why = PH_TEXT_INIT;
    bool lacks = spec && ph_after_lacks(hub, spec, &why);
    if (lacks)
        ph_job_settle(hub, job, id, PH_OUTCOME_FAILED, PH_EREFUSED, why.data);
    ph_text_fini(&why);
    return lacks;
}

/* The end of the hub may have overtaken the job, so it cannot tell whether the id was unknown. */
static void settle_without_child(struct ph_hub *hub, struct ph_job *job, const char *id)
{
    if (!hub->stopping || job->missing || job->verb == PH_EVENT_SHUTDOWN)
        ph_job_settle_absent(hub, job, id);
    else if (job->verb == PH_EVENT_STOP)
        ph_job_settle(hub, job, id, PH_OUTCOME_SAME, 0, NULL);
    else
        ph_job_refuse_late(hub, job, id);
}

static void target_one(struct ph_hub *hub, struct ph_job *job, const char *id, size_t length)
{
    struct ph_child *child = ph_registry_find_at(place_of(hub, job, id, length));
    if (child && ph_cluster_child_is_standby(child))
        child = NULL;
    bool past = !child && !ph_cluster_wanted_spec(hub, id, length) &&
                (job->recalled || ph_past_find(hub, id, length));
    if (job->verb == PH_EVENT_FORGET) {
        forget_one(hub, job, id, length);
        return;
    }
    if (job->verb == PH_EVENT_RESTART && past) {
        job->has_started = true;
        start_known(hub, job, id, length);
        return;
    }
    if (!child && job->verb == PH_EVENT_RESTART && ph_job_stopping_node(hub, id, length)) {
        refuse_unknown(hub, job, id, length);
        return;
    }
    if (!child && hub->cluster && job->verb != PH_EVENT_SHUTDOWN) {
        ph_cluster_forward_one(hub, job, job->verb, job->signal, id, length);
        return;
    }
    if (!child) {
        settle_without_child(hub, job, id);
        return;
    }
    if (job->verb == PH_EVENT_SIGNAL) {
        signal_one(hub, job, child);
        return;
    }
    if (job->verb == PH_EVENT_RETRY_MOVE) {
        retry_or_abort_one(hub, job, child);
        return;
    }
    if (job->verb == PH_EVENT_PIN) {
        /* There is no other node to move to. */
        ph_job_settle(hub, job, id, PH_OUTCOME_SAME, 0, NULL);
        return;
    }
    if (job->verb == PH_EVENT_RESTART)
        ph_cluster_note_restart(hub, child);
    struct ph_super_call call = {
        .event = job->verb == PH_EVENT_RESTART ? PH_SUPER_RESTART : PH_SUPER_STOP,
        .job = job,
        .cause = job->cause,
    };
    ph_super_handle(hub, child, &call);
}

/* ---- Slices -------------------------------------------------------------------------------- */

bool ph_hub_jobs_runnable(const struct ph_hub *hub)
{
    return hub->jobs.runnable && (hub->stopping || !ph_cluster_is_to_meet(hub));
}

bool ph_hub_jobs_active(const struct ph_hub *hub)
{
    return hub->jobs.runnable || hub->jobs.parked;
}

static void list_slice(const struct ph_job *job, struct ph_ahead *ahead)
{
    _Static_assert((int)PH_JOB_STEP <= (int)PH_AHEAD_MAX, "a slice is fetched at once");
    size_t cursor = job->cursor, count = 0;
    for (; count < PH_JOB_STEP && cursor < job->ids.length; count++)
        ahead->ids[count] = ph_ids_next(&job->ids, &cursor, &ahead->lengths[count]);
    ahead->count = count;
}

/* Returns the next id, which is under way from now on. NULL: the job has none, or has to wait. */
static const char *begin_next(struct ph_hub *hub, struct ph_job *job, size_t *length)
{
    if (job->parked)
        return NULL;
    ph_job_pass_pauses(job);
    const char *id = ph_ids_next(&job->ids, &job->cursor, length);
    job->walked = job->cursor >= job->ids.length;
    if (!id)
        return NULL;
    job->under_way++;
    job->turns++;
    if (job->walked || job->at_a_time || job->pause_count ||
        job->under_way >= ph_hub_slice(hub, PH_JOB_WINDOW))
        ph_job_relink(hub, job); /* nothing else can make it wait */
    return id;
}

/* True: the pin stands, whatever the outcome. */
static bool pin_one(struct ph_hub *hub, struct ph_job *job, const struct ph_member *target,
                    struct ph_entry *entry, const char *id)
{
    const char *why = ph_job_word_against_pin(hub, job, target, entry);
    if (job->cut_off)
        ph_job_refuse_late(hub, job, id);
    else if (why)
        ph_job_pass_over(hub, job, id, why);
    else
        return ph_cluster_pin_one(hub, job, target, entry, id);
    return false;
}

static void pin_slice(struct ph_hub *hub, struct ph_job *job, bool overtakes)
{
    struct ph_member *target = *job->node ? ph_member_by_name(hub->cluster, job->node) : NULL;
    struct ph_entries_ahead ahead;
    const char *id;
    list_slice(job, &ahead.ids);
    ph_directory_find_many(hub->directory, &ahead);
    for (size_t i = 0, slice = ph_hub_slice(hub, PH_JOB_STEP);
         i < slice && (id = begin_next(hub, job, NULL)); i++) {
        if (pin_one(hub, job, target, ph_entries_next(hub->directory, &ahead, i), id) && overtakes)
            ph_job_note_overtaking(hub, job, id);
    }
}

static void run_one(struct ph_hub *hub, struct ph_job *job, const char *id, size_t length)
{
    if (job->specs && (job->known || job->verb == PH_EVENT_RESTART))
        job->recalled = job->specs->list[job->specs->next++];
    if (job->aborted)
        ph_job_skip_rest(hub, job, id);
    else if (job->cut_off)
        ph_job_refuse_late(hub, job, id);
    else if (job->verb == PH_EVENT_START && job->known)
        start_known(hub, job, id, length);
    else if (job->verb == PH_EVENT_START && job->specs)
        start_own(hub, job, id, length);
    else if (job->verb == PH_EVENT_START)
        start_one(hub, job, id, length);
    else if (gives_way(hub, job, id) ||
             (job->rolling_back && ph_job_spares_overruled(hub, job, id, length)) ||
             (job->verb == PH_EVENT_RESTART &&
              (ph_job_spares_gone(hub, job, id, length) || could_not_return(hub, job, id, length))))
        return;
    else if (job->verb == PH_EVENT_STOP && hub->cluster)
        ph_cluster_stop_one(hub, job, id, length);
    else
        target_one(hub, job, id, length);
}

static void run_slice(struct ph_hub *hub, struct ph_job *job, bool overtakes)
{
    struct ph_ahead ahead;
    const char *id;
    size_t length;
    bool may_roll_back = job->options.rollback && !job->rolling_back;
    bool notes = overtakes || may_roll_back;
    list_slice(job, &ahead);
    ph_registry_prefetch(hub->registry, &ahead);
    for (size_t i = 0, slice = ph_hub_slice(hub, PH_JOB_STEP);
         i < slice && (id = begin_next(hub, job, &length)); i++) {
        uint64_t failed = job->failed;
        job->hash = ahead.hashes[i];
        run_one(hub, job, id, length);
        if (!notes)
            continue;
        if (may_roll_back)
            ph_job_note_turn(hub, job, id, length);
        if (overtakes && job->failed == failed && !job->aborted)
            ph_job_note_overtaking(hub, job, id);
    }
}

static void run_chore(struct ph_hub *hub, struct ph_job *job)
{
    job->chore(hub, job);
    if (job->verb == PH_EVENT_SHUTDOWN && !job->chore && !job->pause_count && hub->jobs.in_order)
        ph_cluster_stop_rest(hub); /* it has turned out that there is no order to keep */
}

/* What was known when the job came may have changed since: by the meeting, or by the jobs before
 * it. False: it closes a circle now, and has ended. */
static bool take_first_turn(struct ph_hub *hub, struct ph_job *job)
{
    struct ph_error refusal;
    bool checks = job->spec && !job->specs && job->options.if_exists != PH_IF_EXISTS_KEEP;
    job->has_had_turn = true;
    if (checks && ph_after_check(hub, &job->ids, job->spec, &refusal) < 0) {
        ph_job_refuse_whole(hub, job, refusal.text);
        return false;
    }
    if (job->is_early)
        ph_after_sort(hub, job);
    return true;
}

void ph_hub_jobs_run(struct ph_hub *hub)
{
    struct ph_job *job = hub->jobs.runnable;
    if (!ph_hub_jobs_runnable(hub) || (!job->has_had_turn && !take_first_turn(hub, job)))
        return;
    /* Jobs take turns. But later ones must find the first children of a start that still sorts. */
    if (!job->sorting || job->verb != PH_EVENT_START) {
        ph_job_unlink(hub, job);
        ph_job_link(hub, job);
    }
    bool overtakes = ph_job_overtakes(&hub->jobs, job);
    hub->jobs.has_lines = hub->cluster && ph_directory_has_lines(hub->directory);
    hub->jobs.rolls_back = job->rolling_back;
    if (job->chore)
        run_chore(hub, job);
    else if (job->verb == PH_EVENT_PIN && hub->cluster)
        pin_slice(hub, job, overtakes);
    else
        run_slice(hub, job, overtakes);
    hub->jobs.rolls_back = false;
    if (job->walked && !job->options.rollback && !job->rolling_back) /* those come to ids again */
        ph_job_order_leave(&hub->jobs, job);
}

/* ---- Requests ------------------------------------------------------------------------------ */

/* For outcomes that are known at once, such as that the child exists already, and for children that
 * are being moved. */
static void locate(struct ph_hub *hub, struct ph_job *job, const char *id)
{
    size_t length = strlen(id);
    const struct ph_child *child = ph_registry_find_rcu(hub->registry, id, length);
    const struct ph_entry *entry =
        hub->cluster ? ph_directory_find_rcu(hub->directory, id, length) : NULL;
    bool here = child && !ph_cluster_child_is_standby(child);
    if (here && ph_child_state(child) != PH_STATE_MOVING)
        ph_job_place_here(job, child);
    else if (entry)
        ph_job_place_entry(hub, job, entry, here ? 0 : PH_NO_MEMBER);
}

/* Starts a new job. One without ids has already ended. */
static void begin_job(struct ph_hub *hub, struct ph_job *job)
{
    job->locate = locate;
    job->is_early = !hub->stopping && ph_cluster_is_to_meet(hub);
    if (!job->is_early)
        ph_after_sort(hub, job);
    job->walked = job->ids.count == 0;
    if (job->walked)
        ph_job_end(hub, job);
}

/* Of a request with a spec for each id all different rules are checked. */
static int check_specs(struct ph_hub *hub, const struct ph_event *event, struct ph_error *error)
{
    const struct ph_specs *each = event->start.specs ? event->start.specs->samples : NULL;
    int rc = ph_intents_check(hub, event->start.spec, error);
    for (size_t i = 0; rc == 0 && i < (each ? each->count : 1); i++)
        rc = ph_guide_check(hub, each ? each->list[i] : event->start.spec, error);
    bool line = event->start.options.if_exists == PH_IF_EXISTS_KEEP;
    if (rc || each || (line && event->start.ids.count == 1))
        return rc;
    return ph_after_check(hub, &event->start.ids, event->start.spec, error);
}

void ph_hub_on_start(struct ph_hub *hub, struct ph_event *event)
{
    size_t count = event->start.ids.count;
    struct ph_error refusal;
    if (event->start.spec && check_specs(hub, event, &refusal)) {
        ph_hub_answer(hub, event, PH_EREFUSED, refusal.text);
        return;
    }
    struct ph_job *job = ph_job_create(hub, PH_EVENT_START, &event->start.ids);
    job->op = event->op;
    event->op = NULL;
    if (job->op)
        atomic_store_explicit(&job->op->begun, true, memory_order_relaxed);
    job->spec = event->start.spec;
    job->known = !job->spec;
    event->start.spec = NULL;
    job->specs = event->start.specs;
    event->start.specs = NULL;
    job->may_return = event->start.may_return;
    event->start.may_return = NULL;
    job->kind = event->start.kind;
    job->options = event->start.options;
    size_t cursor = 0, length;
    const char *first = ph_ids_next(&job->ids, &cursor, &length);
    job->cause = ph_hub_record(hub, "start", count == 1 ? first : "", 0, "%zu %s", count,
                               count == 1 ? "child" : "children");
    fire_with_ids(hub, PH_HOOK_PRE_CHILDREN_START, count, &job->ids);
    begin_job(hub, job);
}

void ph_hub_on_target(struct ph_hub *hub, struct ph_event *event)
{
    bool pin = event->type == PH_EVENT_PIN;
    struct ph_ids *ids = pin ? &event->place.ids : &event->target.ids;
    size_t count = ids->count;
    struct ph_job *job = ph_job_create(hub, event->type, ids);
    job->op = event->op;
    event->op = NULL;
    if (pin) {
        memcpy(job->node, event->place.node, sizeof job->node);
        job->mode = event->place.mode;
        job->missing = event->place.missing;
        event->place.missing = NULL;
    } else {
        job->signal = event->target.signal;
        job->at_a_time = (uint32_t)event->target.at_a_time;
        job->specs = event->target.recalled;
        event->target.recalled = NULL;
        job->may_return = event->target.may_return;
        event->target.may_return = NULL;
        job->missing = event->target.missing;
        event->target.missing = NULL;
    }
    size_t cursor = 0, length;
    const char *first = ph_ids_next(&job->ids, &cursor, &length);
    job->cause = ph_hub_record(hub, ph_event_name(event->type), count == 1 ? first : "", 0,
                               "%zu %s", count, count == 1 ? "child" : "children");
    begin_job(hub, job);
}

static bool collect_id(void *arg, struct ph_child *child)
{
    return ph_ids_add(arg, child->id, child->id_length) == 0;
}

/* A chore. The table is ordered by a hash, so its first ids tell how much room all will need. */
static void list_more(struct ph_hub *hub, struct ph_job *job)
{
    struct ph_ids *ids = &job->ids;
    bool first = !ids->count;
    if (ph_registry_each_part(hub->registry, &job->listed, collect_id, ids)) {
        if (first && ids->count)
            ph_ids_expect(ids, (ids->length / ids->count + 2) * hub->snapshot.children);
        return;
    }
    job->chore = NULL;
    begin_job(hub, job);
}

void ph_hub_stop_all(struct ph_hub *hub)
{
    struct ph_job *job = ph_job_create(hub, PH_EVENT_SHUTDOWN, &(struct ph_ids){0});
    job->chore = list_more;
    list_more(hub, job);
    hub->jobs.stops_all = true;
    hub->jobs.in_order = job->chore || job->pause_count;
}
