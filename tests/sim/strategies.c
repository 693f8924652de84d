#include "tests/sim/strategies.h"

#include <stdio.h>
#include <string.h>

#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/cluster/replicas.h"
#include "engine/spec/spec.h"
#include "tests/sim/report.h"

/* ---- What is drawn --------------------------------------------------------------------------- */

/* No older version has these strategies. */
void sim_draw_strategies(struct sim_config *config, uint64_t seed)
{
    struct ph_prng prng;
    ph_prng_init(&prng, ~seed * 8 + 1);
    for (unsigned world = SIM_STATIC; world < SIM_STRATEGIES; world++)
        if (sim_has(config, SIM_STRATEGIES) && sim_chance(&prng, world < SIM_REPLICAS ? 150 : 500))
            config->worlds |= 1u << world;
    if (config->worlds >> SIM_STATIC) {
        config->worlds &= ~(1u << SIM_OLD | 1u << SIM_SECOND);
        config->mixed = false;
    }
    if (sim_has(config, SIM_PLACED)) { /* n0 is there in the end, for children with any rules */
        config->worlds &= ~(1u << SIM_SHRINKS);
        config->core_only = false;
    }
    config->factor = sim_chance(&prng, 800) ? (unsigned)sim_between(&prng, 2, 3) : 0;
    config->passive = sim_chance(&prng, 700);
    config->stream_ms = sim_chance(&prng, 600) ? sim_between(&prng, 500, 5000) : 0;
    config->recipients = (unsigned)sim_between(&prng, 1, 2);
    if (sim_has(config, SIM_PLACED) && !sim_has(config, SIM_BALANCER))
        config->distribution = ph_prng_below(&prng, SIM_GUIDED + 1);
}

void sim_say_strategies(const struct sim_config *config, struct ph_text *lines)
{
    if (sim_has(config, SIM_REPLICAS)) {
        ph_text_printf(
            lines, "redundancy=replica\nreplica.model=active_%s\nreplica.stream=%llums\n",
            config->passive ? "passive" : "active", (unsigned long long)config->stream_ms);
        if (config->factor)
            ph_text_printf(lines, "replica.factor=%u\n", config->factor);
        else
            ph_text_put(lines, "replica.factor=all\n");
    }
    if (sim_has(config, SIM_BALANCER))
        ph_text_put(lines,
                    "distribution=balancer\nbalancer.push_interval=2s\nbalancer.history=3\n");
    else if (config->distribution >= SIM_EVEN)
        ph_text_printf(lines, "distribution=%s\n",
                       config->distribution == SIM_EVEN ? "even" : "guided");
    if (sim_has(config, SIM_GOSSIP))
        ph_text_printf(lines, "sync=gossip\ngossip.recipients=%u\n", config->recipients);
    if (sim_has(config, SIM_CONSENT))
        ph_text_put(lines, "consent.limit=3s\n");
}

const struct ph_traits *sim_traits_of(struct sim_hub *hub)
{
    const struct sim_node *node = hub->node;
    struct ph_error error = {0};
    if (!sim_has(&node->sim->config, SIM_PLACED))
        return NULL;
    int rc = ph_traits_set(&hub->traits, 1 + node->index % 3, node->index % 2 ? "zone=b" : "zone=a",
                           &error);
    ph_assert(rc == 0);
    return &hub->traits;
}

/* Nearly every change of the nodes moves every child. */
static size_t choose_by_modulus(const char *id, const struct ph_candidate *nodes, size_t count)
{
    (void)nodes;
    return sim_id_of(id) % count;
}

struct ph_strategies sim_strategies_of(const struct sim_config *config)
{
    static const struct ph_distributor table = {.choose = choose_by_modulus};
    return (struct ph_strategies){.distribution =
                                      config->distribution == SIM_BY_TABLE ? &table : NULL};
}

static void set_rule(struct ph_spec *spec, const char *key, const char *value)
{
    struct ph_error error = {0};
    int rc = ph_spec_set(spec, key, value, &error);
    ph_assert(rc == 0);
}

void sim_guide(const struct sim_config *config, struct ph_spec *spec)
{
    if (config->distribution == SIM_GUIDED && !spec->on)
        set_rule(spec, "on", "n2,n1,n0");
}

void sim_draw_rules(struct sim *sim, struct ph_spec *spec)
{
    static const char *const rules[][2] = {{"on", "label:zone=a"},
                                           {"on", "n2,n1,n0"},
                                           {"not_on", "n1"},
                                           {"spread", "node"},
                                           {"spread", "label:zone"}};
    if (!sim_has(&sim->config, SIM_PLACED))
        return;
    for (uint64_t left = ph_prng_below(&sim->requests, 3); left; left--) {
        const char *const *rule = rules[ph_prng_below(&sim->requests, PH_COUNT_OF(rules))];
        set_rule(spec, rule[0], rule[1]);
    }
    sim_guide(&sim->config, spec);
}

void sim_measure(void *hub)
{
    struct ph_prng *prng = &((struct sim_hub *)hub)->node->sim->lines;
    struct ph_event *event = ph_event_create(PH_EVENT_LOAD);
    event->load = (struct ph_machine_load){
        .runnable = ph_prng_below(prng, 8),
        .processors = 1,
        .available_kib = ph_prng_below(prng, 100),
        .memory_kib = 100,
    };
    sim_post(hub, event);
}

/* ---- Rules ----------------------------------------------------------------------------------- */

static bool is_allowed(const struct ph_spec *spec, unsigned node)
{
    bool on = !spec->on || (strcmp(spec->on, "label:zone=a") == 0 ? node % 2 == 0 : node <= 2);
    return on && !(spec->not_on && node == 1);
}

void sim_check_allowed(const struct sim_instance *instance)
{
    const struct ph_child *child = instance->child;
    const struct ph_spec *wanted =
        ph_cluster_wanted_spec(&instance->hub->hub, child->id, child->id_length);
    if (wanted && !is_allowed(wanted, instance->node->index) &&
        !is_allowed(instance->spec, instance->node->index))
        sim_fail(instance->node->sim, "c%u begins on %s, which its rules forbid", instance->id,
                 instance->node->name);
}

/* ---- In the end ------------------------------------------------------------------------------ */

static char why[200];

/* Is it there, and not drained? */
static bool may_own(const struct sim_node *eyes, const struct sim_node *node)
{
    const struct ph_member *member = ph_member_by_name(eyes->hub->hub.cluster, node->name);
    return node->hub && node->sim->core[node->index] && member && !member->info.draining;
}

static const char *check_leader(const struct sim_node *node)
{
    const struct sim *sim = node->sim;
    const struct ph_members *members = ph_members_rcu(&node->hub->hub);
    const struct sim_node *eldest = node;
    for (unsigned i = 0; i < sim->config.nodes; i++)
        if (sim->core[i] && sim->nodes[i].hub &&
            sim->nodes[i].hub->generation < eldest->hub->generation)
            eldest = &sim->nodes[i];
    const struct ph_member_info *leader = &members->list[members->leader];
    if (leader->generation == eldest->hub->generation)
        return NULL;
    snprintf(why, sizeof why, "%s takes %s for the leader, not %s", node->name, leader->name,
             eldest->name);
    return why;
}

/* What really is on the nodes of the core. */
struct found {
    const struct sim_instance *primary;
    unsigned replicas, able; /* able: other nodes that could have one */
    const struct sim_instance *wrong;
    const struct sim_instance *drained; /* wrong as soon as there is a primary */
};

static void find_instance(const struct sim_node *eyes, const struct ph_entry *entry,
                          const struct sim_instance *at, struct found *found)
{
    if (!at->replica) {
        found->primary = at;
        return;
    }
    const struct ph_member *member = ph_member_by_name(eyes->hub->hub.cluster, at->node->name);
    const struct ph_spec *spec = entry ? ph_entry_spec_rcu(entry) : NULL;
    found->replicas++;
    if (!spec || !ph_entry_replica_rcu(entry, member->slot) || !ph_spec_runs_same(spec, at->spec) ||
        !is_allowed(spec, at->node->index) || at->works == eyes->sim->config.passive)
        found->wrong = at;
    if (!may_own(eyes, at->node))
        found->drained = at;
}

/* A node whose replica keeps failing tries again only after minutes. */
static bool could_have_one(const struct sim_node *eyes, const struct sim_node *node,
                           const struct ph_entry *entry)
{
    if (!may_own(eyes, node))
        return false;
    const struct ph_child *child =
        ph_registry_find_rcu(node->hub->hub.registry, entry->id, entry->id_length);
    const struct ph_member *member = ph_member_by_name(eyes->hub->hub.cluster, node->name);
    return is_allowed(ph_entry_spec_rcu(entry), node->index) &&
           sim_is_able(node, sim_id_of(entry->id)) && !ph_entry_unfit_rcu(entry, member->slot) &&
           !(child && ph_replica_pauses(ph_child_state(child)));
}

static const char *check_replicas(const struct sim_node *node, unsigned id)
{
    const struct sim *sim = node->sim;
    struct found found = {0};
    char name[16];
    sim_id_name(id, name);
    const struct ph_entry *entry =
        ph_directory_find_rcu(node->hub->hub.directory, name, strlen(name));
    for (const struct sim_instance *at = sim->instances; at; at = at->next)
        if (at->id == id && !at->ended && sim->core[at->node->index])
            find_instance(node, entry, at, &found);
    if (found.primary && found.drained)
        found.wrong = found.drained;
    if (found.wrong) {
        snprintf(why, sizeof why, "the replica of %s on %s is wrong or unknown for %s", name,
                 found.wrong->node->name, node->name);
        return why;
    }
    if (!found.primary)
        return NULL;
    for (unsigned i = 0; i < sim->config.nodes; i++)
        found.able +=
            &sim->nodes[i] != found.primary->node && could_have_one(node, &sim->nodes[i], entry);
    unsigned factor = ph_spec_is_job(found.primary->spec) ? 1 : sim->config.factor;
    unsigned wanted = factor && factor - 1 < found.able ? factor - 1 : found.able;
    if (found.replicas == wanted)
        return NULL;
    snprintf(why, sizeof why, "%s has %u replicas, not %u", name, found.replicas, wanted);
    return why;
}

const char *sim_strategies_unsettled(const struct sim_node *node)
{
    const struct sim_config *config = &node->sim->config;
    const char *wrong = sim_has(config, SIM_BALANCER) ? check_leader(node) : NULL;
    for (unsigned id = 0; !wrong && sim_has(config, SIM_REPLICAS) && id < config->ids; id++)
        wrong = check_replicas(node, id);
    return wrong;
}
