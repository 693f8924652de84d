/* Begins the requests of this node for one child. pending.c completes those that have to wait. */
#include "engine/cluster/requests.h"

#include <stdio.h>

#include "engine/cluster/move.h"
#include "engine/cluster/pending.h"
#include "engine/cluster/replicas.h"
#include "engine/cluster/tombstones.h"
#include "engine/spec/spec.h"

static void start_new(struct ph_hub *hub, struct ph_job *job, struct ph_entry *entry,
                      struct ph_spec *spec)
{
    struct ph_cluster *cluster = hub->cluster;
    if (ph_directory_wanted_count(cluster->directory) >= PH_CHILDREN_MAX) {
        char full[64];
        snprintf(full, sizeof full, "the hub has %d children already", PH_CHILDREN_MAX);
        ph_job_settle(hub, job, entry->id, PH_OUTCOME_FAILED, PH_ELIMIT, full);
        return;
    }
    if (!ph_job_note_begun(hub, job, entry->id, entry->id_length, NULL))
        return;
    /* Nothing is known of most new ids, and then a child that begins here needs no look. An entry
     * that seems queued already is not queued by its intent. */
    bool blank = !entry->clock && !entry->queued && !ph_entry_first_rcu(entry) &&
                 ph_entry_more(entry) == &ph_nothing_more;
    ph_entry_never_ran(entry);
    if (!blank)
        ph_move_forget_pause(entry);
    if (spec->every)
        ph_marks_drop_stale(hub, entry);
    entry->queued |= blank;
    ph_cluster_want(hub, entry, spec, 0);
    entry->queued &= !blank;
    if (ph_entry_pin(entry))
        ph_cluster_pin(hub, entry, 0); /* the pin of an earlier child with that id */
    /* The child starts at once if it belongs here and cannot run elsewhere: no instance is known or
     * was moved away, and the other members agree that this node is its owner. Otherwise the
     * request waits for whoever starts it. */
    if (!entry->has_child && !hub->stopping && !ph_entry_rare(entry)->moved_to && cluster->agreed &&
        !hub->fenced && !ph_hub_guides(hub, spec) && ph_cluster_owner(cluster, entry) == 0 &&
        !ph_cluster_live_placement(cluster, entry, 0) && !ph_cluster_is_outside(hub, entry) &&
        !ph_replicas_block(hub, entry)) {
        ph_cluster_launch(hub, entry, &(struct ph_launch){.job = job});
    } else {
        ph_pending_add(hub, entry, job, PH_EVENT_START, PH_NO_MEMBER)->spec = ph_spec_get(spec);
        ph_cluster_touch(hub, entry);
    }
}

/* Starts a child again that has failed for good. */
static void start_failed(struct ph_hub *hub, struct ph_job *job, struct ph_entry *entry,
                         const struct ph_placement *placement)
{
    struct ph_super_call call = {.event = PH_SUPER_START, .job = job, .cause = job->cause};
    if (!ph_job_note_begun(hub, job, entry->id, entry->id_length, NULL))
        return;
    if (entry->has_child)
        ph_super_handle(hub, ph_entry_child(entry), &call);
    else if (!ph_member_is_linked(hub->cluster->members[placement->member]))
        ph_job_settle(hub, job, entry->id, PH_OUTCOME_FAILED, PH_ECONNECTION,
                      "its node is not linked");
    else
        ph_cluster_ask(hub->cluster->members[placement->member], PH_EVENT_START, 0, entry,
                       ph_pending_add(hub, entry, job, PH_EVENT_RESTART, placement->member)->token);
}

static void replace(struct ph_hub *hub, struct ph_job *job, struct ph_entry *entry,
                    struct ph_spec *spec)
{
    if (!ph_job_note_begun(hub, job, entry->id, entry->id_length, ph_entry_spec_rcu(entry)))
        return;
    ph_marks_edit(hub, entry, spec);
    ph_cluster_want(hub, entry, spec, 0);
    /* A rollback on a node that ends must not stop the child before its turn. */
    bool here = entry->has_child && !hub->stopping &&
                ph_child_state(ph_entry_child(entry)) != PH_STATE_MOVING &&
                !ph_super_ends(ph_entry_child(entry)) && !ph_cluster_begins_anew(hub, entry);
    /* A child that is still arriving by a move may continue on its source, so the request does not
     * depend on it. */
    bool stays = here && !ph_cluster_child_arrives(ph_entry_child(entry));
    if (!stays) {
        struct ph_pending *pending = ph_pending_add(hub, entry, job, PH_EVENT_START, PH_NO_MEMBER);
        pending->spec = ph_spec_get(spec);
        pending->replaces = true;
    }
    struct ph_super_call call = {
        .event = PH_SUPER_START, .job = stays ? job : NULL, .cause = job->cause};
    if (!here)
        return; /* the next node with the child applies it */
    call.spec = ph_spec_get(spec);
    ph_super_fail_overtaken(hub, ph_entry_child(entry));
    ph_super_handle(hub, ph_entry_child(entry), &call);
}

static void start_existing(struct ph_hub *hub, struct ph_job *job,
                           const struct ph_start_options *options, struct ph_spec *spec,
                           struct ph_entry *entry)
{
    struct ph_spec *wanted = ph_entry_spec_rcu(entry);
    bool equal = ph_spec_equal(wanted, spec);
    const struct ph_placement *placement =
        ph_cluster_live_placement(hub->cluster, entry, PH_NO_MEMBER);
    bool failed = placement && ph_placement_state(placement) == PH_STATE_FAILED;
    if (entry->has_child && !failed)
        failed = ph_child_state(ph_entry_child(entry)) == PH_STATE_FAILED;
    if (equal && !failed && options->if_exists != PH_IF_EXISTS_FAIL && ph_entry_has_rare(entry))
        ph_cluster_start_on_return(hub, entry);
    if (options->if_exists == PH_IF_EXISTS_FAIL)
        ph_job_settle(hub, job, entry->id, PH_OUTCOME_FAILED, PH_EEXISTS, "already exists");
    else if (equal && failed)
        start_failed(hub, job, entry, placement);
    else if (equal)
        ph_job_settle(hub, job, entry->id, PH_OUTCOME_SAME, 0, NULL);
    else if (options->if_exists == PH_IF_EXISTS_SAME)
        ph_job_settle(hub, job, entry->id, PH_OUTCOME_FAILED, PH_EEXISTS,
                      "already exists with another spec: use if_exists=replace, or stop it first");
    else if (hub->kind_of(wanted) != hub->kind_of(spec))
        ph_job_settle(hub, job, entry->id, PH_OUTCOME_FAILED, PH_EREFUSED,
                      "exists as another kind of child: stop it first");
    else
        replace(hub, job, entry, spec);
}

void ph_cluster_start_one(struct ph_hub *hub, struct ph_job *job, struct ph_table_place place,
                          const char *id, size_t length)
{
    if (hub->fenced) {
        ph_job_settle(hub, job, id, PH_OUTCOME_FAILED, PH_EREFUSED,
                      "this node is partitioned (`status` says why): start it on another one");
        return;
    }
    struct ph_entry *entry = ph_directory_make_at(hub->directory, place, id, length);
    if (!entry)
        ph_tombstones_refuse_start(hub, job, id);
    else if (ph_entry_spec_rcu(entry))
        start_existing(hub, job, &job->options, job->spec, entry);
    else if (entry->has_child && !ph_super_ends(ph_entry_child(entry)))
        /* The new intent could overtake the stop, and the old instance would go on unnoticed. */
        ph_job_settle(hub, job, id, PH_OUTCOME_FAILED, PH_ESTOPPING, "is being stopped");
    else
        start_new(hub, job, entry, job->spec);
}

/* The node that will remember a child that is stopped now: it has the child, or is getting it. */
static uint16_t stopping_node(const struct ph_hub *hub, const struct ph_entry *entry,
                              const struct ph_placement *placement, bool coming)
{
    if (placement)
        return placement->member;
    return coming ? ph_member_by_hash(hub->cluster, ph_entry_rare(entry)->moved_to)->slot : 0;
}

void ph_cluster_stop_one(struct ph_hub *hub, struct ph_job *job, const char *id, size_t length)
{
    struct ph_cluster *cluster = hub->cluster;
    struct ph_entry *entry = ph_directory_find_rcu(cluster->directory, id, length);
    struct ph_spec *wanted = entry ? ph_entry_spec_rcu(entry) : NULL;
    const struct ph_placement *placement =
        entry ? ph_cluster_live_placement(cluster, entry, PH_NO_MEMBER) : NULL;
    if (!entry || (!wanted && !entry->has_child && !placement)) {
        ph_job_settle_absent(hub, job, id);
        return;
    }
    bool unseen = !entry->has_child && !placement, coming = ph_pending_arrives_unseen(hub, entry);
    uint16_t node = stopping_node(hub, entry, placement, coming);
    struct ph_spec *spec = wanted && node && !entry->has_child ? ph_spec_get(wanted) : NULL;
    enum ph_child_past past = spec ? ph_past_after_stop(spec, entry->shown) : PH_CHILD_STOPPED;
    if (wanted && unseen && !coming) /* no other node would remember it */
        ph_past_add(hub, PH_CHILD_STOPPED, id, length, wanted, NULL);
    if (wanted)
        ph_pending_unwant(hub, entry);
    /* Complete when no node has it any more, neither the target of a move nor a duplicate. */
    bool here = entry->has_child && !ph_move_is_sent(entry);
    bool replicas = ph_replicas_remain(hub, entry);
    bool only_here = here && !replicas && !ph_cluster_live_placement(cluster, entry, 0);
    struct ph_super_call call = {
        .event = PH_SUPER_STOP, .job = only_here ? job : NULL, .cause = job->cause};
    if (!only_here && (ph_entry_child(entry) || placement || replicas || coming)) {
        struct ph_pending *pending = ph_pending_add(hub, entry, job, PH_EVENT_STOP, node);
        pending->epoch = placement ? ph_placement_epoch(placement) : 0;
        pending->spec = spec;
        pending->past = (uint8_t)past;
    }
    if (here)
        ph_super_handle(hub, ph_entry_child(entry), &call);
    else if (unseen && !replicas && !coming)
        ph_job_settle(hub, job, id, PH_OUTCOME_CHANGED, 0, NULL);
}

void ph_cluster_forward_one(struct ph_hub *hub, struct ph_job *job, enum ph_event_type verb,
                            int signal, const char *id, size_t length)
{
    struct ph_cluster *cluster = hub->cluster;
    struct ph_entry *entry = ph_directory_find_rcu(cluster->directory, id, length);
    const struct ph_placement *placement =
        entry ? ph_cluster_live_placement(cluster, entry, PH_NO_MEMBER) : NULL;
    /* A signal also reaches a child that is slow to stop. */
    if (!entry || !(ph_entry_spec_rcu(entry) || (placement && verb == PH_EVENT_SIGNAL)))
        ph_job_settle(hub, job, id, PH_OUTCOME_FAILED, PH_ENOTFOUND, "no such child");
    else if (!placement || placement->member == 0)
        ph_job_settle(hub, job, id, PH_OUTCOME_FAILED, PH_EREFUSED, "runs nowhere at the moment");
    else if (!ph_member_is_linked(cluster->members[placement->member]))
        ph_job_settle(hub, job, id, PH_OUTCOME_FAILED, PH_ECONNECTION, "its node is not linked");
    else
        ph_cluster_ask(cluster->members[placement->member], verb, signal, entry,
                       ph_pending_add(hub, entry, job, verb, placement->member)->token);
}

bool ph_cluster_pin_one(struct ph_hub *hub, struct ph_job *job, const struct ph_member *member,
                        struct ph_entry *entry, const char *id)
{
    struct ph_cluster *cluster = hub->cluster;
    struct ph_spec *spec = entry ? ph_entry_spec_rcu(entry) : NULL;
    uint64_t pin = member ? ph_pin(member->info.name_hash, job->mode) : 0;
    /* Whether a child keeps a pin to a lost target must not depend on its place in the list. */
    const char *why = member && !job->has_pinned ? ph_pending_why_no_target(member) : NULL;
    if (!why && member && ph_rules_exist(spec) && ph_members_rcu(hub)->has_traits &&
        !ph_member_may_run(&member->info, spec, NULL))
        why = "its on= or not_on= does not allow that node: change them first";
    if (!spec)
        ph_job_settle_absent(hub, job, id);
    else if (why)
        ph_job_settle(hub, job, id, PH_OUTCOME_FAILED, PH_EREFUSED, why);
    if (!spec || why)
        return false;
    bool same = ph_entry_pin(entry) == pin;
    job->has_pinned = true;
    /* A new version of the pin voids a refusal. Not too often: a try may pause the child. */
    const struct ph_unfit *unfit = same && member ? ph_entry_unfit_rcu(entry, member->slot) : NULL;
    if (!same || (unfit && hub->now_ms >= unfit->since_ms + PH_MOVE_RETRY_MS))
        ph_cluster_pin(hub, entry, pin);
    struct ph_survey found = ph_cluster_survey(cluster, entry);
    if (!member || (found.count == 1 && found.live->member == member->slot &&
                    ph_placement_state(found.live) != PH_STATE_MOVING))
        ph_job_settle(hub, job, id, same ? PH_OUTCOME_SAME : PH_OUTCOME_CHANGED, 0, NULL);
    else if (!member->info.in_view)
        ph_job_settle(hub, job, id, PH_OUTCOME_FAILED, PH_ECONNECTION, ph_pending_target_lost);
    else
        ph_pending_add(hub, entry, job, PH_EVENT_PIN, member->slot);
    ph_cluster_touch(hub, entry);
    return true;
}
