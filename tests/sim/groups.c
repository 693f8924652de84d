/*
 * At most one instance of a child on each side of a split, whatever the partition mode.
 *
 * A *side* is a set of nodes that reach each other and nobody else: cables, processes, clocks. The
 * number of instances that act is at most the number of sides. While a side changes, its nodes have
 * to notice: two that come together each bring their instance. So a side counts from the moment on
 * since when it has been the same, sound, and closed (each two of it reach each other; where some
 * hear both ends of a cut the views are not theirs to be blamed for); and two instances on one side
 * are a fault when that was GRACE ago:
 *
 *     5 s           until the links try again at the latest
 *     2 dead-after  until one that does not answer is taken for dead, and the others agree
 *     20 heartbeats      until one that is left out notices
 *     5 s           that the longest `shutdown` gives a child to end (then it is killed)
 *     2 s           what frames take on the slowest wire
 *
 * Only on a wire on which heartbeats arrive: a lossy one splits nodes without a cut.
 */
#include <string.h>

#include "engine/cluster/inside.h"
#include "tests/sim/oracle.h"
#include "tests/sim/report.h"

enum { LOOK_US = 100000, SECOND_US = 1000000, LOSS_MAX = 20 };

static uint64_t grace_us(const struct sim_config *config)
{
    return 12 * (uint64_t)SECOND_US +
           (2 * config->dead_after_ms + 20 * config->heartbeat_ms) * 1000;
}

/* It does what it has to do, when it has to do it. A raised gate holds back changes of the view. */
static bool is_sound(const struct sim *sim, const struct sim_node *node)
{
    return node->alive && node->hub && !node->hub->ending && !node->hub->hub.gate.level &&
           node->paused_until_us <= sim->now_us && node->slow == 1 && !node->lag_us;
}

static bool reach(const struct sim *sim, unsigned a, unsigned b)
{
    const struct sim_node *one = &sim->nodes[a], *two = &sim->nodes[b];
    return a == b ||
           (one->alive && two->alive && sim_speak(one, two) && !sim->cut[a][b] && !sim->cut[b][a]);
}

/* Half reached: one way only. Such two are on no side together, and not apart. */
static bool is_torn(const struct sim *sim, unsigned a, unsigned b)
{
    return sim->nodes[a].alive && sim->nodes[b].alive && sim->cut[a][b] != sim->cut[b][a];
}

/* The nodes that `from` reaches; none when the side is not closed and sound. */
static struct ph_view_set side_of(const struct sim *sim, unsigned from)
{
    struct ph_view_set side = {{0}};
    for (unsigned a = 0; a < sim->config.nodes; a++) {
        if (!reach(sim, from, a))
            continue;
        bool closed = is_sound(sim, &sim->nodes[a]);
        for (unsigned b = 0; closed && b < sim->config.nodes; b++)
            closed = !is_torn(sim, a, b) && reach(sim, a, b) == reach(sim, from, b);
        if (!closed)
            return (struct ph_view_set){{0}};
        ph_view_add(&side, a);
    }
    return side;
}

/* The first node on the side of that one. */
static unsigned first_of(const struct sim *sim, unsigned node)
{
    unsigned first = 0;
    while (!reach(sim, node, first))
        first++;
    return first;
}

static void look_at_sides(struct sim *sim)
{
    for (unsigned i = 0; i < sim->config.nodes; i++) {
        struct sim_side *side = &sim->oracle->sides[i];
        unsigned first = first_of(sim, i);
        struct ph_view_set nodes = first < i ? sim->oracle->sides[first].nodes : side_of(sim, i);
        uint64_t lives = 0;
        for (unsigned n = 0; n < sim->config.nodes; n++)
            if (ph_view_has(&nodes, n))
                lives = lives * 31 + sim->nodes[n].hub->generation;
        if (ph_view_has(&nodes, i) && memcmp(&nodes, &side->nodes, sizeof nodes) == 0 &&
            lives == side->lives)
            continue;
        *side = (struct sim_side){.nodes = nodes, .lives = lives, .since_us = sim->now_us};
    }
}

static void check_side(struct sim *sim, const struct sim_side *side, unsigned id)
{
    const struct sim_instance *first = NULL;
    for (unsigned i = 0; i < sim->config.nodes; i++) {
        const struct sim_instance *at =
            ph_view_has(&side->nodes, i) ? sim->oracle->acting[id][i] : NULL;
        if (!at || !at->hub || !sim_acts(at))
            continue;
        if (first)
            sim_fail(sim,
                     "c%u acts on %s and on %s, which have reached each other and nobody else for "
                     "%llu ms",
                     id, first->node->name, at->node->name,
                     (unsigned long long)(sim->now_us - side->since_us) / 1000);
        first = at;
    }
}

void sim_check_groups(struct sim *sim)
{
    struct sim_oracle *oracle = sim->oracle;
    const struct sim_config *config = &sim->config;
    bool fair = sim->healing ||
                (config->loss <= LOSS_MAX && config->corrupt <= LOSS_MAX && config->late == 0);
    sim_check_bounds(sim);
    if (sim->now_us < oracle->sides_us)
        return;
    oracle->sides_us = sim->now_us + LOOK_US;
    look_at_sides(sim);
    sim_check_orphans(sim);
    sim_check_released(sim);
    sim_note_homes(sim);
    if (!fair) {
        for (unsigned i = 0; i < config->nodes; i++)
            oracle->sides[i].nodes = (struct ph_view_set){{0}};
        return;
    }
    for (unsigned i = 0; i < config->nodes; i++) {
        const struct sim_side *side = &oracle->sides[i];
        bool first = ph_view_has(&side->nodes, i) && first_of(sim, i) == i;
        if (!first || sim->now_us - side->since_us < grace_us(config))
            continue;
        for (unsigned id = 0; id < config->ids; id++)
            check_side(sim, side, id);
    }
}
