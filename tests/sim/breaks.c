#include "tests/sim/breaks.h"

#include "engine/base/alloc.h"
#include "engine/cluster/inside.h"
#include "tests/sim/report.h"
#include "tests/sim/sim.h"

bool sim_break_session(struct sim_node *node, const struct sim_node *other)
{
    const struct ph_member *member =
        node->hub ? ph_member_by_name(node->hub->hub.cluster, other->name) : NULL;
    if (!member || !member->info.peer)
        return false;
    uint64_t peer = member->info.peer;
    ph_mesh_reset(node->mesh, peer, sim_local_ms(node));
    sim_mesh_port.peer_down(node, peer, PH_PEER_LOST);
    sim_touch(node);
    return true;
}

/* With a pause, since breaks in a row would be a partition. */
static void plan(struct sim *sim, struct sim_item *item)
{
    uint64_t pause_us = sim->config.dead_after_ms * 1000;
    item->tie = 0;
    sim_at(sim, sim->now_us + sim_between(&sim->faults, pause_us, 2 * pause_us), item);
}

static void break_one(struct sim *sim, struct sim_item *item)
{
    struct sim_node *node = &sim->nodes[ph_prng_below(&sim->faults, sim->config.nodes)];
    const struct sim_node *other = &sim->nodes[ph_prng_below(&sim->faults, sim->config.nodes)];
    if (sim->healing) {
        ph_free(item);
        return;
    }
    if (node->alive && node->paused_until_us <= sim->now_us && sim_break_session(node, other))
        sim_note(sim, node, "fault", "its session with %s breaks", other->name);
    plan(sim, item);
}

void sim_breaks_begin(struct sim *sim)
{
    if (!sim_has(&sim->config, SIM_BREAKS) || sim_has(&sim->config, SIM_CLOGS))
        return;
    struct sim_item *item = ph_alloc(sizeof *item);
    item->act = break_one;
    plan(sim, item);
}
