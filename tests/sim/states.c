/* The state and the age of a child: neither is lost by a move, or when two instances meet. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "engine/child/saved_state.h"
#include "engine/cluster/rivals.h"
#include "tests/lib/ballast.h"
#include "tests/sim/oracle.h"
#include "tests/sim/report.h"

/* ---- State that is handed on ----------------------------------------------------------------- */

void sim_note_upheaval(const struct sim_hub *hub)
{
    struct sim_oracle *oracle = hub->node->sim->oracle;
    struct sim_seen *seen = &oracle->seen[hub->node->index];
    const struct ph_cluster *cluster = hub->hub.cluster;
    if (cluster->view == seen->view && hub->hub.fenced == seen->fenced)
        return;
    seen->view = cluster->view;
    seen->fenced = hub->hub.fenced;
    oracle->upheavals++;
}

void sim_check_saved(const struct sim_instance *instance)
{
    struct sim_oracle *oracle = instance->node->sim->oracle;
    const struct ph_entry *entry = sim_entry_of(instance->hub, instance->id);
    /* The state of a child that was stopped or replaced meanwhile is for nobody. */
    bool wanted = entry && ph_entry_spec_rcu(entry);
    oracle->saved[instance->id] = (struct sim_saved){
        .waits = wanted && !(ph_entry_child(entry) && ph_cluster_has_other_spec(entry)),
        .upheavals = oracle->upheavals,
        .written = sim_version_of(instance->hub, instance->id),
    };
}

/* To the last byte, and not as it was at some time before. */
void sim_check_loaded(const struct sim_hub *hub, unsigned id, const struct ph_text *state)
{
    struct sim *sim = hub->node->sim;
    const char *text = ph_text_str(state);
    const struct sim_instance *from = sim_saver_of(sim, id, text);
    unsigned long long counter = strtoull(text, NULL, 10);
    uint64_t number = counter;
    if (!from)
        sim_fail(sim, "c%u is to begin on %s with what nobody has saved", id, hub->node->name);
    else if (sim_is_streamed(text) ? from->counter < counter : from->counter != counter)
        sim_fail(sim, "c%u is to begin on %s with %llu, and ended on %s with %llu", id,
                 hub->node->name, counter, from->node->name, (unsigned long long)from->counter);
    else if (sim->config.ballast &&
             (!ballast_get(text, state->length, sim->config.ballast, &number) || number != counter))
        sim_fail(sim, "c%u is to begin on %s with a state that is not whole", id, hub->node->name);
}

void sim_check_unsaved(const struct sim_instance *instance)
{
    uint64_t *unsaved = &instance->node->sim->oracle->unsaved[instance->id];
    if (instance->replica)
        return;
    sim_mail_lost_of(instance->node->sim, instance->id);
    *unsaved = instance->epoch > *unsaved ? instance->epoch : *unsaved;
}

void sim_check_spent(const struct sim_instance *instance)
{
    instance->node->sim->oracle->saved[instance->id].waits = false;
}

/* A child that was moved does not begin anew, whether its move ended well or not. */
void sim_check_state(const struct sim_instance *instance)
{
    struct sim *sim = instance->node->sim;
    struct sim_oracle *oracle = sim->oracle;
    const struct sim_saved *saved = &oracle->saved[instance->id];
    sim_note_upheaval(instance->hub);
    const struct ph_hub_options *options = &instance->hub->hub.options;
    bool unconfirmed =
        options->migration == PH_MIGRATION_HOT && !options->hot_confirm; /* that may lose it */
    if (sim->config.strict && !unconfirmed && saved->waits && !instance->loaded &&
        instance->instance == 1 && saved->upheavals == oracle->upheavals &&
        ph_version_compare(saved->written, oracle->newest[instance->id]) == 0)
        sim_fail(sim, "%s starts c%u without the state that was saved", instance->node->name,
                 instance->id);
}

/* One that resumes from `hot.retention` has to be younger than the instance on the lost target. Its
 * age may then be its own epoch. */
static bool is_just_younger(const struct ph_entry *entry)
{
    for (const struct ph_placement *at = ph_entry_first_rcu(entry); at;
         at = ph_placement_next_rcu(at))
        if (at->member && ph_placement_claim(at).born + 1 == ph_rivals_claim(entry).born)
            return true;
    return false;
}

/* Moves preserve the age of a child, also without a state, and also those that fail. */
void sim_check_age(const struct sim_instance *instance)
{
    struct sim *sim = instance->node->sim;
    const struct sim_instance *before = instance->forerunner;
    const struct ph_entry *entry = sim_entry_of(instance->hub, instance->id);
    if (!before || !before->up || sim_has_old(&sim->config) || instance->stopping ||
        instance->instance > (before->child == instance->child ? before->instance + 1 : 1) ||
        ph_rivals_claim(entry).born < instance->epoch ||
        (before->node == instance->node && before->child != instance->child &&
         is_just_younger(entry)))
        return;
    sim_fail(sim, "c%u counts as new on %s, and goes on with the work of epoch %llu on %s",
             instance->id, instance->node->name, (unsigned long long)before->epoch,
             before->node->name);
}

/* ---- State of instances that give way -------------------------------------------------------- */

/* Once, unless the node that has joined it before is dead, or its reply has not come and the loser
 * went on. A streamed state is a copy that several nodes may hold, beside the original. */
void sim_check_joined(const struct sim_instance *instance, const char *state)
{
    struct sim *sim = instance->node->sim;
    struct sim_instance *from = sim_saver_of(sim, instance->id, state);
    if (!from)
        sim_fail(sim, "c%u joins '%s' on %s, which nobody has saved", instance->id, state,
                 instance->node->name);
    else if (sim_is_streamed(state))
        from->copy_joined = true;
    else if (from->joined_into && from->joined_into->hub && !from->resumed)
        sim_fail(sim, "c%u joins the state of epoch %llu on %s, and it was joined on %s",
                 instance->id, (unsigned long long)from->epoch, instance->node->name,
                 from->joined_into->node->name);
    else
        from->joined_into = instance;
    if (from && !sim_is_streamed(state))
        from->resumed = false;
    sim_check_spent(instance);
}

void sim_check_conflict(struct sim_hub *hub, const char *id, const char *text)
{
    unsigned long long number;
    const struct ph_conflict *conflict =
        sscanf(text, "conflict %llu", &number) == 1
            ? ph_conflicts_find(&hub->hub.cluster->merges.conflicts, number)
            : NULL;
    struct sim_instance *from =
        conflict ? sim_saver_of(hub->node->sim, sim_id_of(id), conflict->saved_state->state) : NULL;
    if (from) {
        from->stored = true;
        sim_check_spent(from);
        return;
    }
    sim_fail(hub->node->sim, "%s says that it keeps a state of %s, and does not", hub->node->name,
             id);
}

/* A child that arrives and cannot start has the state of its source, not that of the last instance
 * here. */
void sim_check_came(struct sim_hub *hub, const char *id)
{
    struct sim_instance **last = &hub->node->sim->oracle->acting[sim_id_of(id)][hub->node->index];
    const struct ph_child *child = ph_registry_find_rcu(hub->hub.registry, id, strlen(id));
    if (*last && (*last)->ended && child && (*last)->epoch < child->epoch)
        *last = NULL;
}

/* Has it given way without an instance, while it is wanted? Its next one would have begun with what
 * the last one could not load. */
static bool gave_way_idle(const struct sim_instance *from, const char *text)
{
    const struct sim_oracle *oracle = from->node->sim->oracle;
    const struct ph_entry *entry = from->hub ? sim_entry_of(from->hub, from->id) : NULL;
    return !*text && !from->up && from->from && from->ended && !from->stopping && entry &&
           ph_entry_spec_rcu(entry) && oracle->gave_way[from->id][from->node->index] == from->epoch;
}

/* Nothing is lost in a collapse: what went to another one is in its state, or in a store. What an
 * instance that never came up leaves is what it was to begin with, unless it has saved that. */
void sim_check_gave_way(struct sim_hub *hub, const char *id, const char *text)
{
    struct sim *sim = hub->node->sim;
    const struct sim_instance *from = sim->oracle->acting[sim_id_of(id)][hub->node->index];
    if (!from || (strncmp(text, "it gave way to", 14) != 0 && !gave_way_idle(from, text)))
        return;
    bool never_up = !from->up; /* then it may have had only a streamed copy */
    while (!from->up && from->author && !from->joined_into && !from->stored)
        from = from->author;
    if (!from->joined_into && !from->stored && !(never_up && from->copy_joined))
        sim_fail(sim, "the state of %s in epoch %llu on %s is in no other one and in no store", id,
                 (unsigned long long)from->epoch, hub->node->name);
}
