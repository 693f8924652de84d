/* What must hold in the end: all agree, everything runs where it belongs, nothing is pending. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/cluster/directory_inside.h"
#include "engine/cluster/fit.h"
#include "engine/cluster/requests.h"
#include "tests/sim/checks.h"
#include "tests/sim/children.h"
#include "tests/sim/disks.h"
#include "tests/sim/operators.h"
#include "tests/sim/oracle.h"
#include "tests/sim/report.h"
#include "tests/sim/services.h"
#include "tests/sim/sim.h"
#include "tests/sim/strategies.h"
#include "tests/sim/workload.h"

enum {
    SETTLE_S = 240,         /* virtual seconds from the healing until all must be settled, … */
    PAUSE_MAX_MS = 2048000, /* … beside the pause after up to six failed starts in a row */
};

/* The reason, kept until the next call. */
static const char *because(const char *format, ...)
{
    static char text[400];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    return text;
}

/* Its disk has what it knows. */
static const char *check_disk(const struct sim_node *node)
{
    const struct ph_journal *journal = &node->hub->hub.cluster->journal;
    bool wanted;
    if (!sim_keeps(node))
        return NULL;
    if (journal->failed || journal->persisted != journal->noted || journal->calls != journal->done)
        return because("%s's disk is behind", node->name);
    for (unsigned id = 0; id < node->sim->config.ids; id++)
        if (ph_version_compare(sim_disk_version(node, id, &wanted), sim_version_of(node->hub, id)) <
            0)
            return because("%s's disk lacks the newest intent of c%u", node->name, id);
    return NULL;
}

static const char *check_members(struct sim *sim, const struct sim_node *node, unsigned expected)
{
    const struct ph_cluster *cluster = node->hub->hub.cluster;
    if (node->hub->hub.fenced)
        return because("%s is fenced", node->name);
    if (cluster->in_view != expected)
        return because("%s sees %u of %u nodes", node->name, cluster->in_view, expected);
    if (cluster->view_wanted || cluster->view_queued)
        return because("%s wants another view", node->name);
    for (unsigned i = 0; i < sim->config.nodes; i++) {
        const struct sim_hub *other = sim->core[i] ? sim->nodes[i].hub : NULL;
        if (!other)
            continue;
        if (!sim_has_old(&sim->config) &&
            strcmp(other->hub.options.said, node->hub->hub.options.said) != 0)
            return because("%s and %s have different options", node->name, sim->nodes[i].name);
        if (other->hub.cluster->view != cluster->view)
            return because("%s and %s have different views", node->name, sim->nodes[i].name);
        if (ph_directory_hash(other->hub.directory) != ph_directory_hash(node->hub->hub.directory))
            return because("%s and %s want different things", node->name, sim->nodes[i].name);
    }
    return NULL;
}

static const char *check_idle(const struct sim_node *node)
{
    const struct ph_hub *hub = &node->hub->hub;
    const struct ph_cluster *cluster = hub->cluster;
    if (node->hub->ending)
        return because("the hub of %s still ends", node->name);
    if (cluster->scanning || cluster->dirty.count)
        return because("%s still reconciles", node->name);
    if (cluster->moves.first)
        return because("%s has %llu moves out and %llu in", node->name,
                       (unsigned long long)cluster->moves.out,
                       (unsigned long long)cluster->moves.in);
    if (ph_move_desk_has_queue(&cluster->moves))
        return because("%s has children that wait to be moved", node->name);
    for (const struct ph_pending *at = cluster->pendings; at; at = at->after)
        if (at->verb != PH_EVENT_PIN || !sim_may_wait(node->hub, sim_id_of(at->entry->id)))
            return because("%s waits for a request for %s", node->name, at->entry->id);
    if (cluster->push.entries.count || hub->jobs.undurable || hub->jobs.runnable ||
        (hub->jobs.parked && !cluster->pendings))
        return because("%s has requests under way", node->name);
    if (hub->gate.level || hub->gate.held_count)
        return because("%s has its gate at level %u, %u events wait", node->name, hub->gate.level,
                       hub->gate.held_count);
    for (size_t i = 0; i < hub->directory->all_count; i++) {
        const struct ph_entry *entry = ph_deref(*ph_directory_slot(hub->directory, i));
        if (entry->misplaced)
            return because("%s counts %s as misplaced", node->name, entry->id);
    }
    struct ph_status status;
    ph_hub_snapshot(hub, &status);
    if ((!status.settled && !cluster->pendings) || status.migrating)
        return because("%s says that it is not settled (%llu migrating)", node->name,
                       (unsigned long long)status.migrating);
    return NULL;
}

/* The next placement that counts: of a member of the view. */
static const struct ph_placement *counting(const struct ph_hub *hub,
                                           const struct ph_placement *placement)
{
    while (placement && (!ph_cluster_in_view(hub->cluster, placement->member) ||
                         ph_directory_is_void(hub->directory, placement)))
        placement = ph_placement_next_rcu(placement);
    return placement;
}

/* Is it a job with `every=` that its node cannot run? That is tried again and again. */
static bool never_runs(const struct sim_hub *hub, unsigned id)
{
    const struct ph_entry *entry = sim_entry_of(hub, id);
    const struct ph_spec *spec = entry ? ph_entry_spec_rcu(entry) : NULL;
    const struct ph_placement *at = spec ? counting(&hub->hub, ph_entry_first_rcu(entry)) : NULL;
    return at && spec->every && ph_entry_unfit_rcu(entry, at->member);
}

/* What the node's directory says about an id, against what runs. */
static const char *check_id(struct sim *sim, const struct sim_node *node, unsigned id)
{
    const struct ph_hub *hub = &node->hub->hub;
    char name[16];
    sim_id_name(id, name);
    const struct ph_entry *entry = ph_directory_find_rcu(hub->directory, name, strlen(name));
    bool wanted = entry && ph_entry_spec_rcu(entry);
    const struct ph_placement *only = counting(hub, entry ? ph_entry_first_rcu(entry) : NULL);
    unsigned running = 0, where = SIM_NODES_MAX;
    for (const struct sim_instance *at = sim->instances; at; at = at->next) {
        if (at->id != id || at->ended || at->replica || !sim->core[at->node->index])
            continue;
        running++;
        where = at->node->index;
    }
    /* Else moves fail for that alone, again and again. */
    bool in_time = sim->config.migrate_timeout_ms * 1000 > 4 * sim->config.start_us;
    bool gave_up = wanted && sim_may_hand_on(sim, ph_entry_spec_rcu(entry)); /* for a day */
    if (wanted && in_time && !gave_up && ph_entry_unfit_rcu(entry, 0) && sim_is_able(node, id))
        return because("%s says that it cannot run %s, and it can", node->name, name);
    if (!wanted && running)
        return because("%s runs on n%u although %s knows that it is stopped", name, where,
                       node->name);
    if (running > 1)
        return because("%s runs %u times", name, running);
    if (!wanted)
        return only ? because("%s has a placement of %s, which is stopped", node->name, name)
                    : NULL;
    if (!only)
        return because("%s knows no placement of %s, which is wanted", node->name, name);
    const struct ph_placement *second = counting(hub, ph_placement_next_rcu(only));
    if (second)
        return because("%s knows two placements of %s: on %s and %s", node->name, name,
                       hub->cluster->members[only->member]->info.name,
                       hub->cluster->members[second->member]->info.name);
    struct ph_placed placed;
    ph_placement_read_rcu(only, &placed);
    const char *on = hub->cluster->members[only->member]->info.name;
    if (placed.state == PH_STATE_FAILED || never_runs(node->hub, id) || sim_may_wait(node->hub, id))
        return NULL;
    if (placed.state != PH_STATE_RUNNING || running != 1)
        return because("%s is %s on %s in the eyes of %s, and %u instances run", name,
                       ph_state_name(placed.state), on, node->name, running);
    uint16_t owner = ph_members_owner(ph_members_rcu(hub), ph_entry_hash(entry), entry);
    bool lacks = sim->unable[id] && owner != only->member && where < SIM_NODES_MAX &&
                 sim_is_able(&sim->nodes[where], id); /* it belongs to one that cannot run it */
    if (lacks)
        return NULL;
    if (owner != only->member || strcmp(sim->nodes[where].name, on) != 0)
        return because("%s runs on n%u, %s has it on %s, and it belongs to %s", name, where,
                       node->name, on,
                       owner == PH_NO_MEMBER ? "nobody" : hub->cluster->members[owner]->info.name);
    return NULL;
}

/* A call and a move wait with their child. */
static bool may_be_open(const struct sim_request *request)
{
    bool waits = false;
    for (unsigned id = 0; id < request->sim->config.ids; id++)
        waits |= sim_is_for(request, id) &&
                 (sim_may_wait(request->hub, id) ||
                  (request->verb == PH_EVENT_SEND && never_runs(request->hub, id)));
    return waits && (request->verb == PH_EVENT_SEND || request->verb == PH_EVENT_PIN);
}

static const char *check_pending(const struct sim *sim)
{
    for (const struct sim_request *at = sim->pending; at; at = at->next)
        if (sim->core[at->hub->node->index] && !may_be_open(at))
            return because("a request of %s is not answered: %s c%u since %.3f",
                           at->hub->node->name, ph_event_name(at->verb), at->id,
                           (double)at->began_us / 1e6);
    uint64_t missing = sim_mail_missing(sim);
    if (missing)
        return because("message %llu is not handled, and nothing was lost",
                       (unsigned long long)missing);
    return NULL;
}

/* Those that are left out hear it, and stop. */
static const char *check_left_out(const struct sim *sim)
{
    for (const struct sim_instance *at = sim->instances; at; at = at->next)
        if (!at->ended && at->node->half_cut && sim_acts(at))
            return because("%s is left out by nodes that it hears, and still runs c%u",
                           at->node->name, at->id);
    return NULL;
}

static const char *check_clash(const struct sim *sim)
{
    const struct sim_node *holder = &sim->nodes[0], *rival = &sim->nodes[sim->config.nodes];
    if (sim->config.clash && rival->alive && (!holder->clashes || !rival->clashes))
        return because("%s at %s is not told that its name is taken",
                       holder->clashes ? rival->name : holder->name,
                       holder->clashes ? rival->endpoint : holder->endpoint);
    return NULL;
}

const char *sim_unsettled(struct sim *sim)
{
    unsigned expected = 0;
    const char *why = check_pending(sim);
    if (!why)
        why = check_left_out(sim);
    if (!why)
        why = check_clash(sim);
    for (unsigned i = 0; i < sim->config.nodes; i++)
        expected += sim->core[i] && sim->nodes[i].hub;
    for (unsigned i = 0; !why && i < sim->config.nodes; i++) {
        const struct sim_node *node = &sim->nodes[i];
        if (sim->core[i] && !node->hub && node->disk.journal.synced)
            why = because("%s has a journal, and has not begun again", node->name);
        if (!sim->core[i] || !node->hub)
            continue;
        why = check_members(sim, node, expected);
        if (!why)
            why = check_idle(node);
        if (!why)
            why = check_disk(node);
        for (unsigned id = 0; !why && id < sim->config.ids; id++)
            why = check_id(sim, node, id);
        if (!why)
            why = sim_strategies_unsettled(node);
    }
    return why;
}

/* A link that was late before the healing stays blocked until its last packet has arrived. */
static uint64_t links_free_us(const struct sim *sim)
{
    uint64_t free_us = sim->now_us;
    for (unsigned from = 0; from < sim->node_count; from++)
        for (unsigned to = 0; to < sim->node_count; to++)
            free_us = sim->last_us[from][to] > free_us ? sim->last_us[from][to] : free_us;
    return free_us;
}

/* How long a node still pauses after failed starts, before it tries a child again. */
static uint64_t longest_pause_us(const struct sim *sim)
{
    uint64_t longest_ms = 0;
    for (unsigned i = 0; i < sim->config.nodes; i++) {
        const struct ph_hub *hub = sim->nodes[i].hub ? &sim->nodes[i].hub->hub : NULL;
        for (size_t at = 0; hub && at < hub->directory->all_count; at++) {
            const struct ph_fit *fit =
                ph_entry_rare(ph_deref(*ph_directory_slot(hub->directory, at)))->fit;
            if (fit && fit->until_ms > hub->now_ms + longest_ms)
                longest_ms = fit->until_ms - hub->now_ms;
        }
    }
    return 1000 * (longest_ms < PAUSE_MAX_MS ? longest_ms : PAUSE_MAX_MS);
}

bool sim_settle(struct sim *sim)
{
    uint64_t until_us = sim->now_us + (uint64_t)SETTLE_S * 1000000 + longest_pause_us(sim);
    uint64_t look_us = links_free_us(sim) + 2000000;
    const char *why = "it has not begun";
    while (sim->now_us < until_us) {
        if (!sim_step(sim))
            return false;
        if (sim->now_us < look_us)
            continue;
        look_us = sim->now_us + 250000;
        why = sim_operators_undo(sim) ? "operators hold moves back" : sim_unsettled(sim);
        if (!why)
            break;
    }
    if (why)
        sim_fail(sim, "not settled after %d s: %s", SETTLE_S, why);
    else
        sim_check_promises(sim);
    return !sim->failed;
}

/* ---- For operators --------------------------------------------------------------------------- */

static void describe_member(const struct sim_hub *hub, const struct ph_member *member)
{
    uint64_t now_ms = sim_local_ms(hub->node);
    struct ph_mesh_stats stats;
    ph_mesh_stats(hub->node->mesh, member->info.peer, &stats);
    sim_note(hub->node->sim, hub->node, "link", "to %s: %llu bytes queued, rtt %llu ms, %llu again",
             member->info.name, (unsigned long long)stats.queued_bytes,
             (unsigned long long)stats.rtt_ms, (unsigned long long)stats.retransmits);
    sim_note(
        hub->node->sim, hub->node, "member",
        "%s %s%s%s%s%s%s%s%s%s flags %u hears %u log %llu of %llu, silent %llu ms, echo %llu ms",
        member->info.name, ph_member_state_name(member->info.state),
        member->info.in_view ? " in_view" : "", member->connected ? " connected" : "",
        member->sync.repaired ? " repaired" : "", member->sync.caught_up ? " caught_up" : "",
        member->gone ? " gone" : "", member->sync.repairing ? " repairing" : "",
        member->answered ? " answered" : "", member->dropped ? " dropped" : "", member->flags,
        member->hears_count, (unsigned long long)member->sync.log_hi,
        (unsigned long long)member->sync.log_announced,
        (unsigned long long)(now_ms - member->heard_ms),
        (unsigned long long)(now_ms - member->echoed_ms));
}

/* What counts for a quorum: see engine/cluster/quorum.h. */
static void describe_size(const struct sim_hub *hub)
{
    const struct ph_cluster *cluster = hub->hub.cluster;
    const struct ph_quorum_change *change = &cluster->quorum;
    sim_note(hub->node->sim, hub->node, "size", "%llu at %llu, settled %llu%s%s%s, apart %llu",
             (unsigned long long)cluster->quorum_max, (unsigned long long)cluster->quorum_clock,
             (unsigned long long)change->settled, change->guest_ms ? " guest" : "",
             change->waits ? " waits" : "", change->behind ? " behind" : "",
             (unsigned long long)change->apart);
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        sim_note(hub->node->sim, hub->node, "size",
                 "of %s: %llu at %llu%s%s%s%s, resigned %llu, lost hub of %llu", member->info.name,
                 (unsigned long long)member->quorum.size, (unsigned long long)member->quorum.clock,
                 member->counted ? " counted" : "", member->hub_generation ? " hub" : "",
                 member->ended ? " ended" : "", member->was_here ? " was_here" : "",
                 (unsigned long long)member->resigned, (unsigned long long)member->lost_hub.size);
    }
}

/* Which children it may start: see engine/cluster/titles.h. */
static void describe_titles(const struct sim_hub *hub)
{
    const struct ph_cluster *cluster = hub->hub.cluster;
    const struct ph_titles *titles = &cluster->titles;
    for (uint32_t at = 0; titles->apply && at < titles->count; at++)
        sim_note(hub->node->sim, hub->node, "title", "%x %s, %llu trustees", titles->numbers[at],
                 at < titles->held ? "held" : "lacked", (unsigned long long)titles->trustees);
    for (uint16_t slot = 1; titles->apply && slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        bool known = member->trusted_generation == member->info.generation;
        sim_note(hub->node->sim, hub->node, "title", "%s is %s%s", member->info.name,
                 known ? "known" : "a stranger", member->trustee ? ", trustee" : "");
    }
}

static void describe_id(const struct sim_hub *hub, unsigned id)
{
    char name[16];
    sim_id_name(id, name);
    const struct ph_entry *entry = ph_directory_find_rcu(hub->hub.directory, name, strlen(name));
    if (!entry)
        return;
    sim_note(
        hub->node->sim, hub->node, "entry", "%s %s version %llu, pin %llu, child %s%s%s%s%s", name,
        ph_entry_spec_rcu(entry) ? "wanted" : "stopped", (unsigned long long)entry->clock,
        (unsigned long long)ph_entry_more(entry)->pinned.clock,
        ph_entry_child(entry) ? ph_state_name(ph_child_state(ph_entry_child(entry))) : "none",
        ph_entry_more(entry)->pending ? ", pending" : "", ph_entry_move(entry) ? ", moving" : "",
        ph_entry_rare(entry)->mail && ph_entry_rare(entry)->mail->waiting.first ? ", mail waits"
                                                                                : "",
        ph_entry_rare(entry)->moved_to ? ", on its way" : "");
    for (const struct ph_unfit *unfit = ph_entry_first_unfit_rcu(entry); unfit;
         unfit = ph_unfit_next_rcu(unfit))
        sim_note(hub->node->sim, hub->node, "entry", "%s is unfit on %s, for version %llu", name,
                 hub->hub.cluster->members[unfit->member]->info.name,
                 (unsigned long long)unfit->wanted);
    for (const struct ph_replica *at = ph_entry_first_replica_rcu(entry); at;
         at = ph_replica_next_rcu(at))
        sim_note(hub->node->sim, hub->node, "replica", "%s on %s: %s%s", name,
                 hub->hub.cluster->members[at->member]->info.name, ph_state_name(at->report.state),
                 at->report.cold ? ", cold" : "");
    sim_note(hub->node->sim, hub->node, "entry", "%s starts on %u, belongs to %u", name,
             ph_cluster_starter(hub->hub.cluster, entry),
             ph_cluster_owner(hub->hub.cluster, entry));
    for (const struct ph_placement *at = ph_entry_first_rcu(entry); at;
         at = ph_placement_next_rcu(at)) {
        struct ph_placed placed;
        ph_placement_read_rcu(at, &placed);
        sim_note(hub->node->sim, hub->node, "placement",
                 "%s on %s: %s epoch %llu, born %llu, obeys %llu%s", name,
                 hub->hub.cluster->members[at->member]->info.name, ph_state_name(placed.state),
                 (unsigned long long)placed.epoch, (unsigned long long)at->born,
                 (unsigned long long)ph_placement_claim(at).obeys,
                 ph_directory_is_void(hub->hub.directory, at) ? " void" : "");
    }
}

static void describe_drain(const struct sim_hub *hub, unsigned node)
{
    char setting[24];
    int length = snprintf(setting, sizeof setting, "drain n%u", node);
    struct ph_entry *entry = ph_directory_find_rcu(hub->hub.directory, setting, (size_t)length);
    if (entry)
        sim_note(hub->node->sim, hub->node, "entry", "%s: %llu, version %llu of %llx", setting,
                 (unsigned long long)ph_entry_setting(entry), (unsigned long long)entry->clock,
                 (unsigned long long)ph_entry_version(entry).author);
}

void sim_describe(struct sim *sim)
{
    for (unsigned i = 0; i < sim->config.nodes; i++) {
        const struct sim_hub *hub = sim->nodes[i].hub;
        if (!hub)
            continue;
        const struct ph_cluster *cluster = hub->hub.cluster;
        sim_note(sim, hub->node, "view",
                 "%016llx of %u, quorum of %llu from %llu%s%s%s%s, epoch %llu, gate %u",
                 (unsigned long long)cluster->view, cluster->in_view,
                 (unsigned long long)ph_quorum_needed(&hub->hub),
                 (unsigned long long)cluster->quorum_max, hub->hub.fenced ? " fenced" : "",
                 cluster->excluded ? " excluded" : "", cluster->view_wanted ? " wanted" : "",
                 cluster->view_queued ? " queued"
                 : cluster->agreed    ? " agreed"
                                      : "",
                 (unsigned long long)hub->hub.last_epoch, hub->hub.gate.level);
        for (uint16_t slot = 1; slot < cluster->count; slot++)
            describe_member(hub, cluster->members[slot]);
        describe_size(hub);
        describe_titles(hub);
        for (unsigned id = 0; id < sim->config.ids; id++)
            describe_id(hub, id);
        for (unsigned n = 0; n < sim->config.nodes; n++)
            describe_drain(hub, n);
    }
}
