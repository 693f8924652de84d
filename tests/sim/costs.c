/* The phases of `prochub-sim --costs`, and what the nodes send in each. See costs.h. */
#include "tests/sim/costs.h"

#include <signal.h>
#include <stdio.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/cluster/directory.h"
#include "tests/sim/children.h"
#include "tests/sim/handover.h"
#include "tests/sim/report.h"
#include "tests/sim/workload.h"

enum { SECOND_US = 1000000, LOOK_US = 10000, PATIENCE_S = 60, CHILDREN = 16, RESTARTS = 100 };
enum { TICK_US = 10000, BOOTS_PER_TICK = 2 }; /* of --coarse */

struct traffic {
    uint64_t frames, bytes;
    uint64_t of_node[SIM_NODES_MAX]; /* bytes */
};

/* The last node dies, and its counters with it, so it is left out. */
static struct traffic sent_so_far(const struct sim *sim)
{
    struct traffic sent = {0};
    for (unsigned i = 0; i + 1 < sim->config.nodes; i++) {
        struct ph_mesh_stats stats;
        if (!sim->nodes[i].alive)
            continue;
        ph_mesh_stats(sim->nodes[i].mesh, 0, &stats);
        sent.frames += stats.frames_out;
        sent.of_node[i] = stats.bytes_out;
        sent.bytes += stats.bytes_out;
    }
    return sent;
}

static void pass(struct sim *sim, struct sim_item *item)
{
    (void)sim;
    ph_free(item);
}

/* Time jumps from event to event, so an empty one marks the end. */
static void run_for(struct sim *sim, uint64_t us)
{
    uint64_t until_us = sim->now_us + us;
    struct sim_item *end = ph_alloc(sizeof *end);
    end->act = pass;
    sim_at(sim, until_us, end);
    while (sim->now_us < until_us && sim_step(sim))
        continue;
}

/* Like sim_settle, but looks often enough to tell how long it takes. */
static void settle(struct sim *sim)
{
    uint64_t until_us = sim->now_us + (uint64_t)PATIENCE_S * SECOND_US;
    const char *why;
    do {
        run_for(sim, LOOK_US);
        why = sim_unsettled(sim);
    } while (why && !sim->failed && sim->now_us < until_us);
    if (why)
        sim_fail(sim, "not settled after %d s: %s", PATIENCE_S, why);
}

/* Hellos list all nodes. Those of a large hub that begins at once would not fit the memory. */
static void form(struct sim *sim)
{
    for (unsigned i = 0; sim->config.coarse && i < sim->config.nodes; i++) {
        sim_boot(&sim->nodes[i], SIM_LOST_NOTHING);
        if ((i + 1) % BOOTS_PER_TICK == 0)
            run_for(sim, TICK_US);
    }
    settle(sim);
}

static void start_children(struct sim *sim)
{
    for (unsigned id = 0; id < CHILDREN; id++)
        sim_workload_replace(sim->nodes[0].hub, id, sim_play_spec("first"));
    settle(sim);
}

static void idle(struct sim *sim)
{
    run_for(sim, SECOND_US);
}

static bool knows_epoch(const struct sim_hub *hub, uint64_t least)
{
    const struct ph_entry *entry = ph_directory_find_rcu(hub->hub.directory, "c0", 2);
    struct ph_placed placed;
    ph_placement_read_rcu(ph_entry_first_rcu(entry), &placed);
    return placed.epoch >= least && placed.state == PH_STATE_RUNNING;
}

/* One child crashes, until all nodes know that it runs again. That is shorter than a tick. */
static void change(struct sim *sim)
{
    struct sim_instance *instance = sim->instances;
    while (instance->id != 0 || instance->ended)
        instance = instance->next;
    uint64_t tick_us = sim->tick_us;
    sim->tick_us = 0;
    sim_child_crash(instance, SIGSEGV);
    for (unsigned i = 0; i < sim->config.nodes; i++)
        while (!knows_epoch(sim->nodes[i].hub, instance->epoch + 1) && sim_step(sim))
            continue;
    sim->tick_us = tick_us;
}

/* One child changes a hundred times in a second. */
static void churn(struct sim *sim)
{
    for (unsigned i = 0; i < RESTARTS && !sim->failed; i++) {
        sim_workload_target(sim->nodes[0].hub, PH_EVENT_RESTART, 0);
        run_for(sim, SECOND_US / RESTARTS);
    }
    settle(sim);
}

static void lose_node(struct sim *sim)
{
    struct sim_node *last = &sim->nodes[sim->config.nodes - 1];
    sim->core[last->index] = false;
    sim_crash(last);
    sim_tell_refused(last);
    settle(sim);
}

static void regain_node(struct sim *sim)
{
    struct sim_node *last = &sim->nodes[sim->config.nodes - 1];
    sim->core[last->index] = true;
    sim_boot(last, SIM_LOST_NOTHING);
    settle(sim);
}

static const struct phase {
    const char *name;
    void (*run)(struct sim *);
} phases[] = {
    {"form", form},   {"start", start_children}, {"idle", idle},        {"change", change},
    {"churn", churn}, {"death", lose_node},      {"join", regain_node},
};

/* Lets the last answers pass. Where clocks agree, the next phase begins between two heartbeats. */
static void rest(struct sim *sim)
{
    uint64_t beat_us = sim->config.heartbeat_ms * 1000;
    run_for(sim, SECOND_US + (beat_us + beat_us / 2 - sim->now_us % beat_us) % beat_us);
}

static void measure(struct sim *sim, const struct phase *phase)
{
    struct traffic before = sent_so_far(sim);
    uint64_t began_us = sim->now_us;
    double nodes = sim->config.nodes - 1;
    phase->run(sim);
    struct traffic after = sent_so_far(sim);
    uint64_t most = 0;
    for (unsigned i = 0; i < sim->config.nodes; i++)
        if (after.of_node[i] - before.of_node[i] > most)
            most = after.of_node[i] - before.of_node[i];
    printf("%-6s %8.3f %8.0f %8.1f %8.1f\n", phase->name,
           (double)(sim->now_us - began_us) / SECOND_US,
           (double)(after.frames - before.frames) / nodes,
           (double)(after.bytes - before.bytes) / 1024 / nodes, (double)most / 1024);
    if (sim->waits)
        printf("       includes waits, because too much was on the wire\n");
    sim->waits = 0;
    fflush(stdout);
}

/* The default times and sizes of a node, on a local network. */
static struct sim_config config_of(const struct sim_choice *choice, bool coarse)
{
    return (struct sim_config){
        .nodes = choice->nodes,
        .worlds = choice->worlds & 1u << SIM_GOSSIP,
        .recipients = 3,
        .ids = CHILDREN,
        .heartbeat_ms = 500,
        .dead_after_ms = 3000,
        .lease_ms = 2500,
        .migrate_timeout_ms = 15000,
        .in_flight = 16384,
        .hot_child_ms = 10000,
        .hot_state_ms = 3000,
        .hot_retention_ms = 5000,
        .window_bytes = 4 << 20,
        .chunk_bytes = 64 << 10,
        .queue_bytes = 256 << 20,
        .delay_us = 1000,
        .coarse = coarse,
        .start_us = 1000,
        .rules = (1u << SIM_RULES) - 1,
    };
}

bool sim_costs_run(uint64_t seed, const struct sim_choice *choice, bool coarse, bool narrates)
{
    const struct sim_config config = config_of(choice, coarse);
    struct sim_report *report = sim_report_create(narrates, false);
    struct sim *sim = ph_alloc(sizeof *sim);
    sim->report = report;
    sim_create(sim, seed, &config);
    sim->tick_us = coarse ? TICK_US : 0;
    printf("%-6s %8s %8s %8s %8s\n", "PHASE", "SECONDS", "FRAMES", "KIB", "MOST");
    for (size_t i = 0; i < PH_COUNT_OF(phases) && !sim->failed; i++) {
        if (coarse && phases[i].run == lose_node)
            break; /* all send all their new rows at once: with 1,000 nodes that takes over 22 GiB
                    */
        measure(sim, &phases[i]);
        rest(sim);
    }
    sim_settle(sim); /* checks the promises */
    bool ok = !sim->failed;
    if (!ok)
        printf("FAIL: %s\n", report->reason);
    printf("seed=%llu nodes=%u result=%s\n", (unsigned long long)seed, config.nodes,
           ok ? "ok" : "FAIL");
    sim_destroy(sim);
    ph_free(sim);
    sim_report_destroy(report);
    return ok;
}
