/*
 * Under partition=static and dynamic a side without a quorum runs nothing after its bound, the
 * `fencing` of `config`: a child acts only while its node could reach enough nodes within the last
 * `lease`. Who could be reached is taken from the cables, and the votes needed from the options.
 */
#include "engine/cluster/inside.h"
#include "tests/sim/oracle.h"
#include "tests/sim/report.h"

static void note_others(struct sim *sim, const struct sim_node *node)
{
    struct sim_seen *seen = &sim->oracle->seen[node->index];
    for (unsigned i = 0; i < sim->config.nodes; i++) {
        const struct ph_member *member =
            ph_member_by_name(node->hub->hub.cluster, sim->nodes[i].name);
        if (sim->nodes[i].alive && !sim->cut[node->index][i])
            seen->reached_ms[i] = sim_local_ms(node);
        if (member && member->left)
            seen->member_ms[i] = 0;
        else if (member && member->info.in_view && (member->flags & PH_HEARTBEAT_IN_VIEW))
            seen->member_ms[i] = node->hub->hub.now_ms;
    }
}

/* The node itself, and the others whose time is at most `span_ms` ago. */
static uint64_t count_since(const struct sim_node *node, const uint64_t *times, uint64_t span_ms)
{
    uint64_t count = 1;
    for (unsigned i = 0; i < node->sim->config.nodes; i++)
        count += i != node->index && times[i] && sim_local_ms(node) <= times[i] + span_ms;
    return count;
}

static void check_node(struct sim *sim, const struct sim_node *node)
{
    const struct sim_config *config = &sim->config;
    const struct sim_seen *seen = &sim->oracle->seen[node->index];
    uint64_t reached = count_since(node, seen->reached_ms, config->lease_ms), nodes = config->nodes;
    if (sim_has(config, SIM_DYNAMIC))
        nodes = count_since(node, seen->member_ms, config->window_ms - 1);
    if (sim_has(config, SIM_DYNAMIC) ? 100 * reached >= config->percent * nodes
                                     : 2 * reached > nodes)
        return;
    for (unsigned id = 0; id < config->ids; id++) {
        const struct sim_instance *instance = sim->oracle->acting[id][node->index];
        if (instance && instance->hub && sim_acts(instance))
            sim_fail(sim, "c%u acts on %s, which has reached only %llu of %llu nodes for a lease",
                     id, node->name, (unsigned long long)reached, (unsigned long long)nodes);
    }
}

void sim_check_bounds(struct sim *sim)
{
    if (!sim_has(&sim->config, SIM_STATIC) && !sim_has(&sim->config, SIM_DYNAMIC))
        return;
    for (unsigned i = 0; i < sim->config.nodes; i++) {
        if (!sim->nodes[i].hub)
            continue;
        note_others(sim, &sim->nodes[i]);
        check_node(sim, &sim->nodes[i]);
    }
}
