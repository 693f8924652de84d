/*
 * Why a child of the world `placed` may move. Labels, weights, the guided order and the embedder's
 * table never change in a run, so they matter only when one of these does:
 *
 *   for all children    the nodes that may own children
 *   for one child       its *terms*: whether it is wanted, its rules, its pin, the nodes that
 *                       cannot run it, and with active replicas the nodes that can have one
 *   for a spread child  the terms of any child that is or was in its group
 *
 * A restart, a crash, a new spec with the same rules and a change of load are no reasons.
 *
 * A child is *at home* once all hubs know the same and have it where they want it, and so its whole
 * group. The checks do not compute that node: they demand that it stays until there is a reason.
 */
#include <string.h>

#include "engine/base/base.h"
#include "engine/cluster/move.h"
#include "engine/cluster/replicas.h"
#include "engine/cluster/spread.h"
#include "engine/spec/spec.h"
#include "tests/sim/oracle.h"

static const struct ph_entry *wanted_entry(const struct sim_hub *hub, unsigned id)
{
    char name[16];
    sim_id_name(id, name);
    const struct ph_entry *entry = ph_directory_find_rcu(hub->hub.directory, name, strlen(name));
    return entry && ph_entry_spec_rcu(entry) ? entry : NULL;
}

/* ---- Reasons --------------------------------------------------------------------------------- */

/* All ids differ only in their numbers. */
static enum sim_group group_of(const struct sim_config *config, const struct ph_spec *spec)
{
    if (spec->spread)
        return strcmp(spec->spread, "node") == 0 ? SIM_OVER_NODES : SIM_OVER_ZONES;
    return config->distribution == SIM_EVEN ? SIM_THE_REST : SIM_NO_GROUP;
}

static uint64_t mix_rule(uint64_t hash, const char *rule)
{
    return ph_mix(hash, rule ? ph_name_hash(rule, strlen(rule)) : 1);
}

/* Equal on hubs that know the same. */
static uint64_t hash_terms(const struct sim_hub *hub, const struct ph_entry *entry)
{
    const struct sim_config *config = &hub->node->sim->config;
    const struct ph_spec *spec = ph_entry_spec_rcu(entry);
    uint64_t hash = mix_rule(mix_rule(mix_rule(1, spec->on), spec->not_on), spec->spread);
    hash = ph_mix(hash, ph_entry_pin(entry));
    for (const struct ph_unfit *at = ph_entry_first_unfit_rcu(entry); at;
         at = ph_unfit_next_rcu(at))
        hash += at->node;
    if (!sim_has(config, SIM_REPLICAS) || config->passive)
        return hash;
    hash = ph_mix(hash, ph_spec_is_job(spec)); /* which has no replicas */
    for (const struct ph_replica *at = ph_entry_first_replica_rcu(entry); at;
         at = ph_replica_next_rcu(at))
        if (ph_replica_pauses(at->report.state))
            hash += hub->hub.cluster->members[at->member]->info.name_hash;
    return hash;
}

void sim_note_terms(const struct sim_hub *hub)
{
    const struct sim *sim = hub->node->sim;
    struct sim_oracle *oracle = sim->oracle;
    for (unsigned id = 0; sim_has(&sim->config, SIM_PLACED) && id < sim->config.ids; id++) {
        struct sim_terms *seen = &oracle->seen[hub->node->index].terms[id], now = {0};
        const struct ph_entry *entry = wanted_entry(hub, id);
        if (entry)
            now = (struct sim_terms){hash_terms(hub, entry),
                                     group_of(&sim->config, ph_entry_spec_rcu(entry))};
        if (now.hash == seen->hash)
            continue;
        oracle->asked[id].terms_us = sim->now_us;
        oracle->group_us[seen->group] = oracle->group_us[now.group] = sim->now_us;
        *seen = now;
    }
}

static uint64_t latest(uint64_t a_us, uint64_t b_us)
{
    return a_us > b_us ? a_us : b_us;
}

/* What waits in the stream is heard of only then. */
void sim_check_clog(const struct sim_node *from, unsigned to, uint64_t until_us)
{
    struct sim_oracle *oracle = from->sim->oracle;
    oracle->clogged_us = latest(oracle->clogged_us, until_us);
    oracle->seen[to].clogged_us = latest(oracle->seen[to].clogged_us, until_us);
    oracle->seen[from->index].clogged_us = latest(oracle->seen[from->index].clogged_us, until_us);
}

uint64_t sim_reason_us(const struct sim_hub *hub, unsigned id)
{
    const struct sim_oracle *oracle = hub->node->sim->oracle;
    const struct sim_asked *asked = &oracle->asked[id];
    enum sim_group group = oracle->seen[hub->node->index].terms[id].group;
    uint64_t own_us = latest(asked->terms_us, latest(asked->pinned_us, asked->fit_us));
    uint64_t all_us = latest(oracle->owners_us, oracle->clogged_us);
    return latest(latest(own_us, all_us), group ? oracle->group_us[group] : 0);
}

/* ---- Homes ----------------------------------------------------------------------------------- */

/* One of the hubs, if all have the same owners and nothing left to look at. */
static const struct sim_hub *any_if_agreed(const struct sim *sim)
{
    const struct sim_hub *any = NULL;
    for (unsigned i = 0; i < sim->config.nodes; i++) {
        const struct sim_hub *hub = sim->nodes[i].hub;
        if (!hub)
            continue;
        const struct ph_cluster *cluster = hub->hub.cluster;
        if (hub->ending || hub->hub.fenced || cluster->scanning || cluster->dirty.count ||
            (any && cluster->basis != any->hub.cluster->basis))
            return NULL;
        any = hub;
    }
    return any;
}

static const struct sim_node *runs_on(const struct sim *sim, unsigned id)
{
    for (unsigned i = 0; i < sim->config.nodes; i++) {
        const struct sim_instance *at = sim->oracle->acting[id][i];
        if (at && at->hub && at->up && !at->ended && !at->stopping)
            return at->node;
    }
    return NULL;
}

/* Do all hubs have these terms, and want the child on that node? */
static bool all_want(const struct sim *sim, unsigned id, uint64_t terms,
                     const struct sim_node *node)
{
    for (unsigned i = 0; i < sim->config.nodes; i++) {
        const struct sim_hub *hub = sim->nodes[i].hub;
        const struct ph_entry *entry = hub ? wanted_entry(hub, id) : NULL;
        if (hub && sim->oracle->seen[i].terms[id].hash != terms)
            return false;
        if (!entry)
            continue;
        uint16_t owner = ph_cluster_owner(hub->hub.cluster, entry);
        if (!node || owner == PH_NO_MEMBER || entry->misplaced || ph_entry_move(entry) ||
            entry->shown != PH_STATE_RUNNING || ph_spread_is_due(&hub->hub, entry) ||
            hub->hub.cluster->members[owner]->info.name_hash != node->name_hash)
            return false;
    }
    return true;
}

void sim_note_homes(struct sim *sim)
{
    bool matters = sim_has(&sim->config, SIM_PLACED) && sim_is_quiet(sim);
    const struct sim_hub *any = matters ? any_if_agreed(sim) : NULL;
    if (!any)
        return;
    const struct sim_terms *terms = sim->oracle->seen[any->node->index].terms;
    bool rests[SIM_IDS_MAX], stirs[SIM_GROUPS] = {false};
    for (unsigned id = 0; id < sim->config.ids; id++) {
        rests[id] = all_want(sim, id, terms[id].hash, runs_on(sim, id));
        for (unsigned i = 0; !rests[id] && i < sim->config.nodes; i++)
            stirs[sim->oracle->seen[i].terms[id].group] |= sim->nodes[i].hub != NULL;
    }
    for (unsigned id = 0; id < sim->config.ids; id++) {
        struct sim_home *home = &sim->oracle->homes[id];
        bool known = home->since_us > sim_reason_us(any, id);
        if (!known && rests[id] && terms[id].hash && !(terms[id].group && stirs[terms[id].group]))
            *home = (struct sim_home){runs_on(sim, id), sim->now_us};
    }
}
