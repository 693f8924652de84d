/* What goes wrong: processes, machines, clocks and cables. */
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/op.h"
#include "engine/cluster/inside.h"
#include "engine/cluster/quorum.h"
#include "tests/sim/checks.h"
#include "tests/sim/disks.h"
#include "tests/sim/leaves.h"
#include "tests/sim/report.h"
#include "tests/sim/sim.h"
#include "tests/sim/workload.h"

enum { SECOND_US = 1000000 };

/* Where they begin, of a thousand; below are crashes. */
enum { LEAVES = 300, ENDS = 450, PAUSES = 550, SLOWS = 850, SWAMPS = 930 };

/* ---- Cables -------------------------------------------------------------------------------- */

static void heal_cuts(struct sim *sim)
{
    sim_note(sim, NULL, "fault", "all cuts heal");
    memset(sim->cut, 0, sizeof sim->cut);
}

static void cut(struct sim *sim, unsigned a, unsigned b, bool both)
{
    if (a == b)
        return;
    sim->cut[a][b] = true;
    sim->cut[b][a] |= both;
}

static unsigned any_node(struct sim *sim)
{
    return (unsigned)ph_prng_below(&sim->faults, sim->config.nodes);
}

static void cut_pair(struct sim *sim)
{
    unsigned a = any_node(sim), b = any_node(sim);
    bool both = sim_chance(&sim->faults, 500);
    sim_note(sim, NULL, "fault", "n%u and n%u are cut%s", a, b, both ? "" : ", one way");
    cut(sim, a, b, both);
}

static void isolate_one(struct sim *sim)
{
    unsigned one = any_node(sim), way = (unsigned)ph_prng_below(&sim->faults, 3);
    sim_note(sim, NULL, "fault", "n%u is isolated%s", one,
             way == 0   ? ""
             : way == 1 ? ": it is not heard"
                        : ": it does not hear");
    for (unsigned i = 0; i < sim->config.nodes; i++) {
        if (way != 2)
            cut(sim, one, i, false);
        if (way != 1)
            cut(sim, i, one, false);
    }
}

static void cut_halves(struct sim *sim)
{
    uint64_t sides = ph_prng_next(&sim->faults);
    if (sim->config.nodes < 64)
        sides &= (UINT64_C(1) << sim->config.nodes) - 1;
    sim_note(sim, NULL, "fault", "two sides: %llx", (unsigned long long)sides);
    for (unsigned a = 0; a < sim->config.nodes; a++)
        for (unsigned b = 0; b < sim->config.nodes; b++)
            if ((sides >> a % 64 & 1) != (sides >> b % 64 & 1))
                cut(sim, a, b, false);
}

/* Two sides, and one node that hears both. */
static void cut_bridge(struct sim *sim)
{
    unsigned bridge = any_node(sim);
    cut_halves(sim);
    sim_note(sim, NULL, "fault", "n%u is a bridge", bridge);
    for (unsigned i = 0; i < sim->config.nodes; i++)
        sim->cut[i][bridge] = sim->cut[bridge][i] = false;
}

/* Each hears a majority, no two the same. */
static void cut_ring(struct sim *sim)
{
    unsigned nodes = sim->config.nodes, reach = nodes / 4 + (nodes > 3);
    sim_note(sim, NULL, "fault", "a ring");
    for (unsigned a = 0; a < nodes; a++) {
        for (unsigned b = 0; b < nodes; b++) {
            unsigned distance = (b + nodes - a) % nodes;
            if (distance > reach && nodes - distance > reach)
                cut(sim, a, b, true);
        }
    }
}

static void cut_off(struct sim *sim, unsigned one)
{
    sim_note(sim, NULL, "fault", "n%u is cut off", one);
    for (unsigned i = 0; i < sim->config.nodes; i++)
        cut(sim, one, i, true);
}

static void partition(struct sim *sim)
{
    static void (*const ways[])(struct sim *) = {cut_pair,   cut_pair,   isolate_one,
                                                 cut_halves, cut_bridge, cut_ring};
    if (sim_chance(&sim->faults, 500))
        heal_cuts(sim);
    ways[ph_prng_below(&sim->faults, PH_COUNT_OF(ways))](sim);
}

/* ---- Later --------------------------------------------------------------------------------- */

/* A node that comes back. */
struct repair {
    struct sim_item item; /* first */
    struct sim_node *node;
    uint64_t life;
    enum sim_loss lost;
};

static void boot_again(struct sim *sim, struct sim_item *item)
{
    struct repair *repair = ph_container_of(item, struct repair, item);
    struct sim_node *node = repair->node;
    if (node->alive && node->lives == repair->life) {
        sim_at(sim, sim->now_us + SECOND_US, item); /* it has not ended yet */
        return;
    }
    if (!node->alive && (!sim->healing || sim->core[node->index]))
        sim_boot(node, repair->lost);
    ph_free(repair);
}

static void begin_hub_again(struct sim *sim, struct sim_item *item)
{
    struct repair *repair = ph_container_of(item, struct repair, item);
    struct sim_node *node = repair->node;
    bool same = node->alive && node->lives == repair->life && !node->leaving;
    if (same && node->hub && node->hub->ending) {
        sim_at(sim, sim->now_us + SECOND_US, item);
        return;
    }
    if (same && !node->hub && (!sim->healing || sim->core[node->index])) {
        node->wants_hub = true;
        sim_hub_begin(node);
    }
    ph_free(repair);
}

static void later(struct sim_node *node, uint64_t delay_us,
                  void (*act)(struct sim *, struct sim_item *))
{
    struct sim *sim = node->sim;
    struct repair *repair = ph_alloc(sizeof *repair);
    repair->item.act = act;
    repair->node = node;
    repair->life = node->lives;
    if (sim->config.lost_disks && sim_chance(&sim->faults, 500))
        repair->lost = sim_chance(&sim->disks, 500) ? SIM_LOST_DISK : SIM_LOST_CLOCK;
    sim_at(sim, sim->now_us + delay_us, &repair->item);
}

static uint64_t some_seconds(struct sim *sim)
{
    uint64_t mean = sim_chance(&sim->faults, 300) ? 100000 : 8 * SECOND_US;
    return sim_exponential(&sim->faults, mean);
}

/* ---- Processes ------------------------------------------------------------------------------ */

static void crash(struct sim_node *node)
{
    struct sim *sim = node->sim;
    bool power = sim_chance(&sim->faults, 300);
    sim_note(sim, node, "fault", "crashes%s", power ? " with its machine" : "");
    sim_crash(node);
    if (!power)
        sim_tell_refused(node);
    later(node, some_seconds(sim), boot_again);
}

/* Asked to end: its children are handed over. */
static void end(struct sim_node *node, bool process)
{
    sim_note(node->sim, node, "fault", process ? "leaves" : "its hub is stopped");
    node->leaving = process;
    node->hub->ending = true;
    sim_check_goodbye(node->sim);
    sim_workload_burst(node->sim);
    sim_post(node->hub, ph_event_create(PH_EVENT_SHUTDOWN));
}

void sim_leave(struct sim_node *node)
{
    end(node, true);
}

static void shut_down(struct sim_node *node, bool process)
{
    struct sim *sim = node->sim;
    if (!node->hub || node->hub->ending)
        return;
    if (sim_has(&sim->config, SIM_LEAVES) && sim_chance(&sim->faults, 700)) {
        sim_leave_for(node->hub, some_seconds(sim));
        return;
    }
    end(node, process);
    later(node, 2 * SECOND_US + some_seconds(sim), process ? boot_again : begin_hub_again);
}

static void pause_node(struct sim_node *node)
{
    struct sim *sim = node->sim;
    uint64_t most = sim->config.pauses_long ? 60 * (uint64_t)SECOND_US : 6 * (uint64_t)SECOND_US;
    uint64_t pause_us = sim_between(&sim->faults, 10000, most);
    sim_note(sim, node, "fault", "pauses for %llu ms", (unsigned long long)pause_us / 1000);
    node->paused_until_us = sim->now_us + pause_us;
    sim_touch(node);
}

static void slow_down(struct sim_node *node)
{
    node->slow = node->slow > 1 ? 1 : sim_between(&node->sim->faults, 2, 400);
    sim_note(node->sim, node, "fault", "each step takes %llu times as long",
             (unsigned long long)node->slow);
}

/* It hears everything late, and speaks in time: what it does not read piles up before it. */
static void swamp(struct sim_node *node)
{
    struct sim *sim = node->sim;
    bool swamped = node->lag_us != 0;
    node->lag_us = swamped ? 0 : sim_between(&sim->faults, 100000, 12 * SECOND_US);
    sim_note(sim, node, "fault", "hears everything %llu ms late",
             (unsigned long long)node->lag_us / 1000);
}

/* All processes but one end, and begin again a moment later; that one reaches nobody meanwhile. */
static void blink(struct sim *sim)
{
    unsigned one = any_node(sim);
    sim_note(sim, NULL, "fault", "all but n%u begin anew, and it is cut off", one);
    for (unsigned i = 0; i < sim->config.nodes; i++) {
        struct sim_node *node = &sim->nodes[i];
        cut(sim, one, i, true);
        if (i == one || !node->alive)
            continue;
        sim_crash(node);
        sim_tell_refused(node);
        later(node, sim_exponential(&sim->faults, 200000), boot_again);
    }
}

/* The others leave it out, or one that it does not reach; and its gate holds back what it makes of
 * that. */
static void hold_view(struct sim_node *node)
{
    struct sim *sim = node->sim;
    unsigned other = any_node(sim);
    if (!node->hub || node->hub->ending || other == node->index)
        return;
    heal_cuts(sim);
    sim_note(sim, node, "fault", "keeps its view, and n%u does not reach it", other);
    cut(sim, node->index, other, true);
    sim_workload_lock(node->hub, sim_between(&sim->faults, 8000, 20000));
}

static void hit_node(struct sim_node *node, unsigned how)
{
    if (!node->alive)
        return;
    if (how < LEAVES)
        crash(node);
    else if (how < ENDS)
        shut_down(node, true);
    else if (how < PAUSES)
        shut_down(node, false);
    else if (how < SLOWS)
        pause_node(node);
    else if (how < SWAMPS)
        slow_down(node);
    else
        swamp(node);
}

static bool has(const struct sim *sim, unsigned kind)
{
    return sim->config.kinds >> kind & 1;
}

static void tick(struct sim *sim, struct sim_item *item)
{
    unsigned what = (unsigned)ph_prng_below(&sim->faults, 1000);
    unsigned how = (unsigned)ph_prng_below(&sim->faults, 1000), node = any_node(sim);
    if (sim->healing || sim->absent) {
        ph_free(item);
        return;
    }
    bool quiet = sim_has(&sim->config, SIM_QUIET);
    if (quiet)
        how %= PAUSES;
    sim->fault_count++;
    if (what < 20 && has(sim, 6))
        blink(sim);
    else if (what < 50 && has(sim, 7))
        hold_view(&sim->nodes[node]);
    else if (what < 90 && sim->config.journals && !quiet)
        sim_disk_fill(&sim->nodes[node], !sim->nodes[node].disk.journal.fails);
    else if (what < 350 && has(sim, 0))
        partition(sim);
    else if (what < 500)
        heal_cuts(sim);
    else if (has(sim, 1 + how / 200))
        hit_node(&sim->nodes[node], how);
    item->tie = 0;
    sim_at(sim, sim->now_us + sim_exponential(&sim->faults, sim->config.fault_us), item);
}

/* It stays to the end of the run. */
static void boot_rival(struct sim *sim, struct sim_item *item)
{
    struct sim_node *rival = &sim->nodes[sim->config.nodes];
    ph_free(item);
    sim_note(sim, rival, "fault", "another node of that name, at %s", rival->endpoint);
    sim_boot(rival, SIM_LOST_NOTHING);
}

void sim_faults_begin(struct sim *sim)
{
    struct sim_item *item = ph_alloc(sizeof *item);
    item->act = tick;
    sim_at(sim, sim->now_us + 2 * SECOND_US, item);
    if (!sim->config.clash)
        return;
    item = ph_alloc(sizeof *item);
    item->act = boot_rival; /* all know the one that has the name */
    sim_at(sim, sim->now_us + 8 * SECOND_US, item);
}

/* ---- A long split ---------------------------------------------------------------------------- */

/* Longer than a tombstone is kept at least; and the hubs have a while to purge. */
enum { ABSENCE_US = 85 * SECOND_US, ASKING_US = 8 * SECOND_US };

static void fall_silent(struct sim *sim, struct sim_item *item)
{
    sim->silent = true;
    ph_free(item);
}

uint64_t sim_absence_begin(struct sim *sim)
{
    struct sim_item *item = ph_alloc(sizeof *item);
    item->act = fall_silent;
    sim_at(sim, sim->now_us + ASKING_US, item);
    sim->absent = true;
    heal_cuts(sim);
    if (sim_chance(&sim->faults, 500))
        cut_halves(sim);
    else
        cut_off(sim, any_node(sim));
    for (unsigned i = 0; i < sim->config.nodes; i++) {
        struct sim_node *node = &sim->nodes[i];
        node->slow = 1;
        node->lag_us = 0;
        sim_touch(node);
    }
    return sim->now_us + ABSENCE_US;
}

/* ---- Healing ------------------------------------------------------------------------------- */

static bool speak_alike(const struct sim_node *one, const struct sim_node *other)
{
    return one->protocol == other->protocol ||
           (one->protocol < SIM_PROTOCOL_HIGHER && other->protocol < SIM_PROTOCOL_HIGHER);
}

/* Nodes without a common protocol were separate hubs, and give each other no quorum: more than half
 * of each hub have to stay, unless the size was given. Nodes with a foreign protocol restart at the
 * healing, so their hub lasts only in journals. */
static bool is_half_without(const struct sim *sim, unsigned node)
{
    unsigned members = 0, left = 0;
    bool foreign = sim->nodes[node].protocol >= SIM_PROTOCOL_HIGHER;
    if (sim->config.strict || (foreign && !sim->config.journals))
        return false;
    for (unsigned i = 0; i < sim->config.nodes; i++) {
        bool resigns = i != node && sim->nodes[i].hub && sim->nodes[i].hub->hub.cluster->leaving;
        bool member = speak_alike(&sim->nodes[i], &sim->nodes[node]) && !resigns;
        members += member;
        left += member && sim->core[i];
    }
    return (!foreign || members > 1) && 2 * (left - 1) <= members;
}

/* Nodes that have just come have no vote yet in the settled size of the others. So a hub
 * loses its quorum for good with too many of its old members, however many nodes are left. */
static bool is_voter_of(const struct sim *sim, const struct sim_hub *hub, unsigned node)
{
    const struct ph_cluster *cluster = hub->hub.cluster;
    uint64_t votes = 0;
    bool voter = false;
    for (uint16_t slot = 0; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        bool seated = ph_quorum_had_vote(cluster, member) || (hub->hub.fenced && member->counted);
        for (unsigned i = 0; i < sim->config.nodes; i++) {
            bool same = !strcmp(member->info.name, sim->nodes[i].name);
            if (!same || !sim->core[i] || !seated)
                continue;
            votes += sim->config.strict || !member->leaving; /* else it gives up its vote */
            voter |= i == node;
        }
    }
    return voter && votes <= ph_quorum_needed_before(&hub->hub);
}

bool sim_holds(const struct sim_hub *hub, uint32_t title)
{
    const struct ph_titles *titles = &hub->hub.cluster->titles;
    for (uint32_t at = 0; at < titles->held; at++)
        if (titles->numbers[at] == title)
            return true;
    return false;
}

/* Would the holder keep its titles without this node? It needs a majority of its trustees in its
 * first quorum, which a node that is no trustee may complete before they come. */
static bool keeps_titles(const struct sim *sim, const struct sim_hub *holder, unsigned node)
{
    struct ph_cluster *cluster = holder->hub.cluster;
    uint64_t votes = 1, others = 0, needed = ph_titles_needed(cluster);
    for (unsigned i = 0; i < sim->config.nodes; i++) {
        const struct ph_member *member = ph_member_by_name(cluster, sim->nodes[i].name);
        if (i == node || !sim->core[i] || sim->nodes[i].hub == holder)
            continue;
        if (!member || !member->trustee)
            others++;
        else if (!sim->nodes[i].hub || !sim->nodes[i].hub->ending)
            votes++;
    }
    return votes >= needed && (!others || needed <= 1);
}

/* Does the hub know a title of which no holder would be left without this node? Its children would
 * wait for `quorum reset`, since the node that is away may hold it. */
static bool is_last_holder(const struct sim *sim, const struct sim_hub *hub, unsigned node)
{
    const struct ph_titles *titles = &hub->hub.cluster->titles;
    for (uint32_t at = 0; titles->apply && at < titles->count; at++) {
        bool last = true;
        for (unsigned i = 0; i < sim->config.nodes; i++) {
            const struct sim_hub *holder = i != node && sim->core[i] ? sim->nodes[i].hub : NULL;
            last &= !holder || holder->ending || !sim_holds(holder, titles->numbers[at]) ||
                    !keeps_titles(sim, holder, node);
        }
        if (last)
            return true;
    }
    return false;
}

/* A start that still waits there would make a title, of which that node is the only holder. */
static bool will_make_title(const struct sim *sim, const struct sim_hub *hub)
{
    if (!hub || !hub->hub.cluster->titles.apply || hub->hub.cluster->titles.held)
        return false;
    for (const struct sim_request *at = sim->pending; at; at = at->next)
        if (at->hub == hub && at->verb == PH_EVENT_START)
            return true;
    return false;
}

/* Has the hub lost this node before it could join it? It would wait for `quorum reset`, too. */
static bool is_awaited(const struct sim *sim, const struct sim_hub *hub, unsigned node)
{
    const struct ph_member *member = ph_member_by_name(hub->hub.cluster, sim->nodes[node].name);
    return !sim->config.strict && hub->hub.cluster->quorum.apart && member &&
           (member->hub_generation || member->lost_hub.size);
}

/* Without titles, which `majority.track_max=false` may yet take away, children wait for a node
 * that a hub has lost before it counted it. */
static bool may_withhold(const struct sim *sim, const struct sim_hub *hub, unsigned node)
{
    const struct ph_member *member = ph_member_by_name(hub->hub.cluster, sim->nodes[node].name);
    return sim_has(&sim->config, SIM_OPTIONS) && sim->config.journals && !sim->config.strict &&
           member && member->gone && !member->counted;
}

/* Before any size has settled, only a view with all nodes is sure to have a quorum. */
static bool is_forming(const struct sim *sim)
{
    for (unsigned i = 0; i < sim->config.nodes; i++)
        if (sim->nodes[i].hub && sim->nodes[i].hub->hub.cluster->titles.trustees > 1)
            return false;
    return !sim->config.strict;
}

static bool is_needed(const struct sim *sim, unsigned node)
{
    if (!sim->config.majority)
        return false;
    if (is_half_without(sim, node) || is_forming(sim) || will_make_title(sim, sim->nodes[node].hub))
        return true;
    for (unsigned i = 0; i < sim->config.nodes; i++) {
        const struct sim_hub *hub = sim->nodes[i].hub;
        bool grows =
            hub && !sim->config.strict && hub->hub.cluster->quorum.settled < sim->config.nodes;
        if (hub && (!hub->hub.fenced || grows) && is_voter_of(sim, hub, node))
            return true;
        if (hub && (is_last_holder(sim, hub, node) || is_awaited(sim, hub, node) ||
                    may_withhold(sim, hub, node)))
            return true;
    }
    return false;
}

/* Those that must agree in the end: all, or enough of them while the rest is gone for good, cut off
 * or deaf. */
static void choose_core(struct sim *sim)
{
    unsigned nodes = sim->config.nodes, size = nodes;
    if (sim->config.core_only && nodes > 2)
        size = (unsigned)sim_between(&sim->faults, nodes / 2 + 1, nodes);
    for (unsigned gone = nodes - size; gone;) {
        unsigned i = any_node(sim), free = 0;
        for (unsigned k = 0; k < nodes; k++)
            free += sim->core[k] && !is_needed(sim, k);
        if (!free)
            break;
        if (!sim->core[i] || is_needed(sim, i))
            continue;
        gone--;
        sim->core[i] = false;
    }
}

static unsigned core_size(const struct sim *sim)
{
    unsigned size = 0;
    for (unsigned i = 0; i < sim->config.nodes; i++)
        size += sim->core[i];
    return size;
}

/* It reaches some of the core, one of it mostly, but not enough of it for any side but the core to
 * be the largest. */
static void cut_from_two(struct sim_node *node)
{
    struct sim *sim = node->sim;
    unsigned most = core_size(sim) - 1;
    unsigned cuts = (unsigned)sim_between(&sim->faults, 2, most);
    if (sim_chance(&sim->faults, 600))
        cuts = most;
    node->half_cut = node->protocol < SIM_PROTOCOL_HIGHER; /* else it hears nobody */
    while (cuts) {
        unsigned i = any_node(sim);
        if (!sim->core[i] || sim->cut[i][node->index])
            continue;
        cut(sim, i, node->index, true);
        cuts--;
    }
}

static void break_for_good(struct sim_node *node)
{
    struct sim *sim = node->sim;
    static const char *const ways[] = {"gone", "cut off", "deaf", "swamped", "half cut off"};
    enum { GONE, CUT_OFF, DEAF, SWAMPED, HALF };
    unsigned way = (unsigned)ph_prng_below(&sim->faults, HALF + 4); /* that is the rarest fault */
    way = way < HALF ? way : HALF;
    if (way == HALF && core_size(sim) < 3)
        way = CUT_OFF;
    sim_note(sim, node, "fault", "for good: %s", ways[way]);
    if (way == GONE && node->alive) {
        sim_crash(node);
        sim_tell_refused(node);
    }
    node->lag_us = way == SWAMPED ? 3 * sim->config.dead_after_ms * 1000 : 0;
    for (unsigned i = 0; i < sim->config.nodes; i++) {
        bool all = way == GONE || way == CUT_OFF || !sim->core[i];
        if (all || way == DEAF)
            cut(sim, i, node->index, false);
        if (all)
            cut(sim, node->index, i, false);
    }
    if (way == HALF)
        cut_from_two(node);
}

void sim_heal(struct sim *sim)
{
    sim->absent = sim->silent = false;
    choose_core(sim);
    sim_check_lost(sim);
    memset(sim->cut, 0, sizeof sim->cut);
    for (unsigned i = 0; i < sim->config.nodes; i++) {
        struct sim_node *node = &sim->nodes[i];
        if (!sim->core[i]) {
            break_for_good(node);
            continue;
        }
        node->slow = 1;
        node->lag_us = 0;
        sim_disk_fill(node, false);
        if (node->paused_until_us > sim->now_us)
            node->paused_until_us = sim->now_us;
        node->wants_hub = true;
        if (node->alive && node->protocol >= SIM_PROTOCOL_HIGHER)
            sim_crash(node); /* it is given the protocol of the others */
        if (!node->alive)
            sim_boot(node, SIM_LOST_NOTHING);
        else if (!node->hub && !node->leaving)
            sim_hub_begin(node);
        sim_touch(node);
    }
}
