#include "tests/sim/checks.h"

#include <stdio.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/cluster/inside.h"
#include "engine/spec/spec.h"
#include "tests/sim/disks.h"
#include "tests/sim/oracle.h"
#include "tests/sim/report.h"
#include "tests/sim/services.h"
#include "tests/sim/strategies.h"
#include "tests/sim/workload.h"

enum { RECOUNT_STEPS = 41 };

struct sim_oracle *sim_oracle_create(void)
{
    return ph_alloc(sizeof(struct sim_oracle));
}

void sim_oracle_destroy(struct sim_oracle *oracle)
{
    sim_logs_destroy(oracle);
    ph_free(oracle->written);
    ph_free(oracle->messages);
    ph_free(oracle);
}

struct ph_entry *sim_entry_of(const struct sim_hub *hub, unsigned id)
{
    char name[16];
    sim_id_name(id, name);
    return ph_directory_find_rcu(hub->hub.directory, name, strlen(name));
}

static unsigned node_of(const struct sim *sim, const char *name)
{
    unsigned i = 0;
    while (i < sim->config.nodes && strcmp(sim->nodes[i].name, name) != 0)
        i++;
    return i == sim->config.nodes ? SIM_NODES_MAX : i;
}

struct ph_version sim_version_of(const struct sim_hub *hub, unsigned id)
{
    const struct ph_entry *entry = sim_entry_of(hub, id);
    return entry ? ph_entry_version(entry) : (struct ph_version){0};
}

/* ---- One active instance -------------------------------------------------------------------- */

/* Under a quorum no two act, ever: who has no lease does not act. */
static void check_single(struct sim *sim, const struct sim_instance *instance)
{
    if (!sim_acts(instance))
        return;
    for (unsigned i = 0; i < sim->config.nodes; i++) {
        const struct sim_instance *other = sim->oracle->acting[instance->id][i];
        if (!other || i == instance->node->index || !other->hub || !sim_acts(other))
            continue;
        sim_check_twin(instance, other);
        if (!sim->config.strict)
            continue;
        sim_fail(sim, "c%u acts on %s in epoch %llu and on %s in epoch %llu, and both have a lease",
                 instance->id, instance->node->name, (unsigned long long)instance->epoch,
                 other->node->name, (unsigned long long)other->epoch);
    }
}

/* Was it followed on its node by another child of that id, which has had no instance? */
static bool is_of_earlier_child(const struct sim_hub *hub, const struct sim_instance *instance)
{
    const struct ph_entry *entry = sim_entry_of(hub, instance->id);
    const struct ph_placement *at = entry ? ph_entry_first_rcu(entry) : NULL;
    while (at && ph_placement_epoch(at) != instance->epoch)
        at = ph_placement_next_rcu(at);
    return instance->ended && !at;
}

/* Of two that know each other only one gives way. */
void sim_check_duplicate(struct sim_hub *hub, const char *id, const char *text)
{
    struct sim *sim = hub->node->sim;
    struct sim_oracle *oracle = sim->oracle;
    char name[16];
    unsigned number = sim_id_of(id), here = hub->node->index;
    if (sscanf(text, "it runs on %15[^,]", name) != 1)
        return;
    unsigned winner = node_of(sim, name);
    const struct sim_instance *loser = oracle->acting[number][here];
    const struct sim_instance *other = oracle->acting[number][winner];
    if (!loser || !other || is_of_earlier_child(hub, loser))
        return;
    sim_check_elder(loser, other);
    oracle->gave_way[number][here] = loser->epoch;
    if (oracle->gave_way[number][winner] == other->epoch && other->epoch != loser->epoch &&
        !is_of_earlier_child(hub, other) && oracle->gave_way_to[number][winner] == loser->epoch)
        sim_fail(sim, "c%u gives way on %s to the one on %s, and that one to this one", number,
                 hub->node->name, name);
    oracle->gave_way_to[number][here] = other->epoch;
}

static void check_epoch(struct sim_instance *instance)
{
    struct sim *sim = instance->node->sim;
    struct sim_seen *seen = &sim->oracle->seen[instance->node->index];
    const struct ph_entry *entry = sim_entry_of(instance->hub, instance->id);
    if (instance->epoch <= seen->epoch)
        sim_fail(sim, "%s starts c%u in epoch %llu after one in epoch %llu", instance->node->name,
                 instance->id, (unsigned long long)instance->epoch,
                 (unsigned long long)seen->epoch);
    seen->epoch = instance->epoch;
    for (const struct ph_placement *at = entry ? ph_entry_first_rcu(entry) : NULL; at;
         at = ph_placement_next_rcu(at)) {
        struct ph_placed placed;
        ph_placement_read_rcu(at, &placed);
        if (at->member != 0 && placed.epoch >= instance->epoch)
            sim_fail(sim, "%s starts c%u in epoch %llu and knows one in epoch %llu",
                     instance->node->name, instance->id, (unsigned long long)instance->epoch,
                     (unsigned long long)placed.epoch);
    }
}

/* ---- Starts and leases ----------------------------------------------------------------------- */

/* The first one after an end without a save: is it a restart at the same place? */
static void note_started(const struct sim_instance *instance)
{
    struct sim_oracle *oracle = instance->node->sim->oracle;
    uint64_t *started = &oracle->started[instance->id];
    if (instance->instance == 1 && *started <= oracle->unsaved[instance->id])
        oracle->anew[instance->id] = oracle->unsaved[instance->id];
    *started = instance->epoch > *started ? instance->epoch : *started;
}

/* It goes on with the work of the one whose state it has loaded. */
static void note_born(struct sim_instance *instance)
{
    const struct sim_instance *from = instance->forerunner;
    instance->born = from ? from->born : instance->epoch;
    instance->born_us = from ? from->born_us : instance->node->sim->now_us;
    instance->asked = sim_was_asked(instance->node->sim, instance->id) ||
                      sim_workload_is_open(instance->node->sim, PH_EVENT_START, instance->id);
    sim_check_moved(instance, from);
}

void sim_check_start(struct sim_instance *instance)
{
    struct sim *sim = instance->node->sim;
    const struct ph_hub *hub = &instance->hub->hub;
    uint64_t lease_ms = ph_lease_end_ms(&hub->child_host.lease);
    if (hub->fenced)
        sim_fail(sim, "%s is fenced and starts c%u", instance->node->name, instance->id);
    if (lease_ms <= hub->now_ms)
        sim_fail(sim, "%s starts c%u %llu ms after its lease", instance->node->name, instance->id,
                 (unsigned long long)(hub->now_ms - lease_ms));
    sim->oracle->acting[instance->id][instance->node->index] = instance;
    sim_check_allowed(instance);
    sim_check_recovered(instance);
    sim_check_needs(instance);
    sim_check_run_begins(instance);
    check_single(sim, instance);
    check_epoch(instance);
    sim_check_state(instance);
    note_started(instance);
    note_born(instance);
}

/* A lease that was over and is there again. */
static void check_lease(struct sim_hub *hub)
{
    struct sim *sim = hub->node->sim;
    struct sim_seen *seen = &sim->oracle->seen[hub->node->index];
    uint64_t lease_ms = ph_lease_end_ms(&hub->hub.child_host.lease);
    bool leased = sim_local_ms(hub->node) < lease_ms;
    for (unsigned id = 0; leased && !seen->leased && id < sim->config.ids; id++) {
        const struct sim_instance *here = sim->oracle->acting[id][hub->node->index];
        if (!here || here->hub != hub)
            continue;
        check_single(sim, here);
        if (sim_acts(here) && here->started_us < seen->fenced_us)
            sim_fail(sim, "c%u has outlived the fence of %s", id, hub->node->name);
    }
    seen->leased = leased;
    if (hub->hub.fenced)
        seen->fenced_us = sim->now_us;
}

/* ---- Intents ------------------------------------------------------------------------------- */

/* Is it, or something younger, on that node's disk? */
static bool is_on_disk(const struct sim_node *node, unsigned id, struct ph_version version)
{
    bool wanted;
    return sim_keeps(node) && ph_version_compare(sim_disk_version(node, id, &wanted), version) >= 0;
}

/* Another hub that has it, or something younger. NULL: none. */
static const struct sim_hub *holder_of(struct sim *sim, unsigned id, struct ph_version version,
                                       const struct sim_hub *but, bool of_core)
{
    for (unsigned i = 0; i < sim->config.nodes; i++) {
        const struct sim_hub *hub = sim->nodes[i].hub;
        if (hub && hub != but && (sim->core[i] || !of_core) &&
            ph_version_compare(sim_version_of(hub, id), version) >= 0)
            return hub;
    }
    return NULL;
}

/* Has a node, or its disk, another intent of the same version? */
static bool contradicts(const struct sim_node *node, const struct ph_entry *written, unsigned id)
{
    const struct ph_entry *have = node->hub ? sim_entry_of(node->hub, id) : NULL;
    bool stopped = !ph_entry_spec_rcu(written), wanted;
    if (have && have != written && !ph_entry_spec_rcu(have) != stopped &&
        ph_version_compare(ph_entry_version(have), ph_entry_version(written)) == 0)
        return true;
    struct ph_version kept = sim_disk_version(node, id, &wanted);
    return wanted == stopped && ph_version_compare(kept, ph_entry_version(written)) == 0;
}

/* Has a life before written another one of that version? */
static bool was_written(const struct sim_oracle *oracle, const struct ph_entry *written,
                        unsigned id)
{
    for (size_t i = 0; i < oracle->written_count; i++)
        if (oracle->written[i].id == id &&
            oracle->written[i].stopped != !ph_entry_spec_rcu(written) &&
            ph_version_compare(oracle->written[i].version, ph_entry_version(written)) == 0)
            return true;
    return false;
}

/* Of two with one version each node would keep its own, for ever: what comes back to a later life
 * is what it was. A life whose clock was lost may begin where another one did; so may one that
 * finds an old journal, because the disk was full: then it counts whether anybody has the other. */
static void check_unwritten(struct sim_hub *hub, const struct ph_entry *entry, unsigned id)
{
    struct sim *sim = hub->node->sim;
    if (sim->config.lost_disks)
        return;
    bool written = !sim->config.journals && was_written(sim->oracle, entry, id);
    for (unsigned i = 0; i < sim->config.nodes; i++)
        written |= contradicts(&sim->nodes[i], entry, id);
    if (written)
        sim_fail(sim, "%s writes version %llu of c%u, and there is or was another one",
                 hub->node->name, (unsigned long long)entry->clock, id);
}

static void note_written(struct sim_hub *hub, const struct ph_entry *entry, unsigned id)
{
    struct sim_oracle *oracle = hub->node->sim->oracle;
    check_unwritten(hub, entry, id);
    oracle->written = sim_grow(oracle->written, oracle->written_count, &oracle->written_capacity,
                               sizeof *oracle->written);
    bool news =
        ph_version_compare(ph_entry_version(entry), oracle->newest[id]) > 0; /* not from its disk */
    if (news)
        oracle->newest[id] = ph_entry_version(entry);
    sim_mail_lost_of(hub->node->sim, id);
    oracle->written[oracle->written_count++] = (struct sim_written){
        .version = ph_entry_version(entry),
        .id = id,
        .node = hub->node->index,
        .life = hub->generation,
        .written_us = hub->node->sim->now_us,
        .stopped = !ph_entry_spec_rcu(entry),
        .by_exit = hub->handles_exit,
    };
    if (news && !ph_entry_spec_rcu(entry))
        sim_check_unwanted(hub, id);
}

/* When it was, from 1: they stand in the order in which they were written. The first one counts,
 * since it is noted again when it comes back to a later life. 0: never. */
static size_t written_at(const struct sim_oracle *oracle, unsigned id, struct ph_version version)
{
    for (size_t i = 0; i < oracle->written_count; i++)
        if (oracle->written[i].id == id &&
            ph_version_compare(oracle->written[i].version, version) == 0)
            return i + 1;
    return 0;
}

static bool has_met(const struct sim_hub *hub, const struct sim_hub *other)
{
    const struct ph_member *member = ph_member_by_name(hub->hub.cluster, other->node->name);
    return member && member->info.generation == other->generation && !member->left;
}

/* A node that this hub has met in any life, and whose disk wants what was stopped: it is gone, or
 * its machine may lose its power now. (When this one's does nobody is left who knows better.) */
static bool wants_when_it_returns(const struct sim_hub *hub, const struct sim_node *node,
                                  unsigned id, size_t stopped)
{
    const struct ph_member *member = ph_member_by_name(hub->hub.cluster, node->name);
    bool wanted = false;
    if (node == hub->node || !sim_keeps(node) || !member || !ph_member_may_want(member))
        return false;
    struct ph_version version = sim_disk_version(node, id, &wanted);
    return wanted && written_at(node->sim->oracle, id, version) < stopped;
}

/* Forgotten by all, it may begin anew; but not while one that this hub has met still
 * wants what was stopped. */
static void check_forgotten(struct sim_hub *hub, unsigned id)
{
    struct sim *sim = hub->node->sim;
    size_t stopped = written_at(sim->oracle, id, sim->oracle->commit_point[id]);
    sim->oracle->commit_point[id] = (struct ph_version){0};
    for (unsigned i = 0; i < sim->config.nodes; i++) {
        const struct sim_hub *other = sim->nodes[i].hub;
        const struct ph_entry *entry = other ? sim_entry_of(other, id) : NULL;
        if (entry && ph_entry_spec_rcu(entry) && has_met(hub, other) &&
            written_at(sim->oracle, id, ph_entry_version(entry)) < stopped)
            sim_fail(sim, "%s forgets that c%u is stopped, and %s still wants it", hub->node->name,
                     id, other->node->name);
        if (wants_when_it_returns(hub, &sim->nodes[i], id, stopped))
            sim_fail(sim, "%s forgets that c%u is stopped, and it is wanted on %s's disk",
                     hub->node->name, id, sim->nodes[i].name);
    }
}

/* Something younger was written, and it says that the child is stopped: it may be forgotten. */
static bool was_stopped_later(const struct sim *sim, unsigned id)
{
    const struct sim_oracle *oracle = sim->oracle;
    for (size_t i = 0; i < oracle->written_count; i++)
        if (oracle->written[i].id == id && oracle->written[i].stopped &&
            ph_version_compare(oracle->written[i].version, oracle->commit_point[id]) >= 0)
            return true;
    return false;
}

/* The tombstone of a failed start has no author, and is written all the same. */
static bool has_withdrawn(const struct ph_entry *entry, struct ph_version before)
{
    return entry->written && entry->clock != before.clock && !ph_entry_spec_rcu(entry) &&
           ph_version_is_lifted(ph_entry_version(entry));
}

static void check_intents(struct sim_hub *hub)
{
    struct sim *sim = hub->node->sim;
    struct sim_oracle *oracle = sim->oracle;
    struct sim_seen *seen = &oracle->seen[hub->node->index];
    for (unsigned id = 0; id < sim->config.ids; id++) {
        const struct ph_entry *entry = sim_entry_of(hub, id);
        struct ph_version now = entry ? ph_entry_version(entry) : (struct ph_version){0};
        int order = ph_version_compare(now, seen->version[id]);
        if (order < 0 && entry && now.clock)
            sim_fail(sim, "%s goes back from version %llu of c%u to %llu", hub->node->name,
                     (unsigned long long)seen->version[id].clock, id,
                     (unsigned long long)now.clock);
        if (order < 0)
            seen->purged[id] = seen->version[id];
        bool forgotten = order < 0 && !holder_of(sim, id, oracle->commit_point[id], NULL, false);
        /* One that never had the latest stop forgets an earlier one. */
        bool latest = ph_version_compare(seen->version[id], oracle->commit_point[id]) >= 0;
        if (forgotten && latest && oracle->promised_stop[id])
            check_forgotten(hub, id);
        else if (forgotten && was_stopped_later(sim, id)) /* which was commit_point to nobody */
            oracle->commit_point[id] = (struct ph_version){0};
        if (order > 0 &&
            (now.author == hub->node->name_hash || has_withdrawn(entry, seen->version[id])))
            note_written(hub, entry, id);
        if (order > 0 && entry && ph_entry_child(entry) && ph_entry_spec_rcu(entry) &&
            ph_cluster_has_other_spec(entry))
            sim_check_learned(sim, id);
        if (entry)
            sim_check_pinned(hub, id, ph_entry_more(entry)->pinned);
        sim_check_unfit(hub, id, entry);
        seen->version[id] = now;
    }
}

uint64_t sim_oracle_mark(const struct sim *sim)
{
    return sim->oracle->written_count;
}

/* A stop may wait so long for a move in doubt that another node, which had its tombstone or a later
 * one, purges it. That loses nothing if no node and no disk wants the child. */
static bool is_purged(const struct sim_hub *hub, unsigned id, struct ph_version version)
{
    const struct sim *sim = hub->node->sim;
    bool had = false;
    for (unsigned i = 0; i < sim->config.nodes; i++) {
        const struct sim_node *node = &sim->nodes[i];
        const struct ph_entry *entry = node->hub ? sim_entry_of(node->hub, id) : NULL;
        bool on_disk = false;
        if (sim_keeps(node))
            (void)sim_disk_version(node, id, &on_disk);
        if (on_disk || (entry && ph_entry_spec_rcu(entry)))
            return false;
        had |=
            node != hub->node && ph_version_compare(sim->oracle->seen[i].purged[id], version) >= 0;
    }
    return had;
}

void sim_check_acknowledged(const struct sim_request *request)
{
    struct sim_hub *hub = request->hub;
    struct sim *sim = request->sim;
    struct sim_oracle *oracle = sim->oracle;
    unsigned id = request->id;
    bool stop = request->verb == PH_EVENT_STOP;
    const struct sim_written *written = NULL;
    for (size_t i = request->mark; i < oracle->written_count && !written; i++) {
        const struct sim_written *at = &oracle->written[i];
        if (at->id == id && at->life == hub->generation && at->node == hub->node->index &&
            at->stopped == stop && !at->by_exit)
            written = at;
    }
    if (!written)
        return;
    bool alone = hub->hub.cluster->in_view < 2;
    if (sim_keeps(hub->node) && (alone || !hub->hub.cluster->journal.failed) &&
        !hub->hub.cluster->journal.emptied && !is_on_disk(hub->node, id, written->version))
        sim_fail(sim, "%s has acknowledged the %s of c%u (version %llu), and its disk lacks it",
                 hub->node->name, stop ? "stop" : "start", id,
                 (unsigned long long)written->version.clock);
    if (!alone && oracle->crashed_us < request->began_us &&
        !holder_of(sim, id, written->version, hub, false) &&
        !(stop && is_purged(hub, id, written->version)))
        sim_fail(sim, "%s has acknowledged the %s of c%u (version %llu), and nobody else has it",
                 hub->node->name, stop ? "stop" : "start", id,
                 (unsigned long long)written->version.clock);
    if (ph_version_compare(written->version, oracle->commit_point[id]) <= 0 ||
        !holder_of(sim, id, written->version, NULL, true))
        return;
    oracle->commit_point[id] = written->version;
    oracle->promised_stop[id] = stop;
}

void sim_check_request(struct sim_request *request)
{
    const struct ph_hub *hub = &request->hub->hub;
    struct ph_entry *entry = sim_entry_of(request->hub, request->id);
    request->version = sim_version_of(request->hub, request->id);
    request->known_on = SIM_NODES_MAX;
    const struct ph_placement *at =
        entry ? ph_cluster_live_placement(hub->cluster, entry, PH_NO_MEMBER) : NULL;
    if (!at)
        return;
    struct ph_placed placed;
    ph_placement_read_rcu(at, &placed);
    request->known_on = node_of(request->sim, hub->cluster->members[at->member]->info.name);
    request->known_epoch = placed.epoch;
}

/* An intent of an earlier life is noted once more when it comes back from a disk or a member. */
static bool has_come_back(const struct sim_oracle *oracle, size_t at)
{
    for (size_t i = 0; i < at; i++)
        if (oracle->written[i].id == oracle->written[at].id &&
            ph_version_compare(oracle->written[i].version, oracle->written[at].version) == 0)
            return true;
    return false;
}

/* Has the instance had the spec of the request since that began? An edit may have followed before
 * the answer was out. */
static bool has_had_spec(const struct sim_instance *at, const struct sim_request *request)
{
    if (at->former && at->edited_us >= request->began_us &&
        ph_spec_equal(at->former, request->spec))
        return true;
    return ph_spec_equal(at->spec, request->spec) &&
           (!at->ended || at->ended_us >= request->began_us);
}

/* An instance of what it asked for was there since, or one that is younger than what it wrote. One
 * that runs since before, from another spec, is no answer. A wait is one, and with the same
 * spec it may have begun before. */
void sim_check_started(const struct sim_request *request)
{
    struct sim *sim = request->sim;
    const struct sim_oracle *oracle = sim->oracle;
    const struct sim_written *written = NULL;
    const struct ph_entry *entry = sim_entry_of(request->hub, request->id);
    struct ph_spec *wanted = entry ? ph_entry_spec_rcu(entry) : NULL;
    for (size_t i = request->mark; i < oracle->written_count && !written; i++)
        if (oracle->written[i].id == request->id && !oracle->written[i].stopped &&
            oracle->written[i].life == request->hub->generation &&
            oracle->written[i].node == request->hub->node->index && !has_come_back(oracle, i))
            written = &oracle->written[i];
    if (!written || (wanted && ph_spec_equal(wanted, request->spec)) ||
        oracle->asked[request->id].held_us >= request->began_us ||
        (oracle->asked[request->id].held_us && (request->spec->after || request->spec->every)))
        return;
    for (const struct sim_instance *at = sim->instances; at; at = at->next)
        if (at->id == request->id &&
            (at->epoch > written->version.clock || has_had_spec(at, request)))
            return;
    sim_fail(sim, "%s has acknowledged the start of c%u, and nothing of what it asked for ran",
             request->hub->node->name, request->id);
}

/* By then the child is not wanted, unless somebody wanted it again; and the instance that the hub
 * knew of has ended, unless its node is out of the view, or was meanwhile. */
void sim_check_stopped(const struct sim_request *request)
{
    struct sim *sim = request->sim;
    const struct ph_hub *hub = &request->hub->hub;
    const struct ph_entry *entry = sim_entry_of(request->hub, request->id);
    bool same =
        ph_version_compare(sim_version_of(request->hub, request->id), request->version) == 0;
    if (entry && ph_entry_spec_rcu(entry) && same)
        sim_fail(sim, "%s has acknowledged the stop of c%u and wants it as before",
                 request->hub->node->name, request->id);
    if (request->known_on == SIM_NODES_MAX)
        return;
    const struct sim_node *node = &sim->nodes[request->known_on];
    const struct sim_instance *instance = sim->oracle->acting[request->id][node->index];
    const struct ph_member *member = ph_member_by_name(hub->cluster, node->name);
    if (instance && instance->hub && !instance->ended && instance->epoch == request->known_epoch &&
        member->info.in_view && member->info.since_ms <= request->began_ms && node->hub &&
        member->info.generation == node->hub->generation)
        sim_fail(sim, "%s has acknowledged the stop of c%u, which still runs on %s",
                 request->hub->node->name, request->id, node->name);
}

/* Of nodes that are gone: one that is there knows more than its disk. */
static bool any_disk_has(const struct sim *sim, const struct sim_hub *gone, unsigned id,
                         struct ph_version version)
{
    bool has = false;
    for (unsigned i = 0; i < sim->config.nodes; i++)
        has |= sim->core[i] && sim->nodes[i].hub == gone && is_on_disk(&sim->nodes[i], id, version);
    return has;
}

/* What only those had who are gone is lost with them, and with their disks. */
static void forget_lost(struct sim *sim, const struct sim_hub *gone)
{
    for (unsigned id = 0; id < sim->config.ids; id++)
        if (sim->oracle->commit_point[id].clock &&
            !holder_of(sim, id, sim->oracle->commit_point[id], gone, true) &&
            !any_disk_has(sim, NULL, id, sim->oracle->commit_point[id]) &&
            !any_disk_has(sim, gone, id, sim->oracle->commit_point[id]))
            sim->oracle->commit_point[id] = (struct ph_version){0};
}

void sim_check_lost(struct sim *sim)
{
    forget_lost(sim, NULL);
}

/* The directories agree on what is wanted by now; a tombstone need not be everywhere. */
void sim_check_promises(struct sim *sim)
{
    struct sim_oracle *oracle = sim->oracle;
    for (unsigned i = 0; i < sim->config.nodes; i++) {
        const struct sim_hub *hub = sim->core[i] ? sim->nodes[i].hub : NULL;
        for (unsigned id = 0; hub && id < sim->config.ids; id++) {
            const struct ph_entry *entry = sim_entry_of(hub, id);
            struct ph_version version = sim_version_of(hub, id);
            bool wanted = entry && ph_entry_spec_rcu(entry);
            if (ph_version_compare(version, oracle->commit_point[id]) >= 0 ||
                (!wanted && was_stopped_later(sim, id)))
                continue;
            sim_fail(sim, "the %s of c%u was acknowledged as version %llu; %s has version %llu",
                     oracle->promised_stop[id] ? "stop" : "start", id,
                     (unsigned long long)oracle->commit_point[id].clock, hub->node->name,
                     (unsigned long long)version.clock);
        }
    }
}

/* ---- Counters and the gate ------------------------------------------------------------------ */

static void check_counters(struct sim_hub *hub)
{
    const struct ph_cluster *cluster = hub->hub.cluster;
    uint64_t sum = 0, local = 0;
    for (unsigned state = 0; state < PH_STATES; state++) {
        sum += cluster->by_state[state];
        local += hub->hub.snapshot.by_state[state];
    }
    if (local != hub->hub.snapshot.children)
        sim_fail(hub->node->sim, "%s has %llu children and %llu by their states", hub->node->name,
                 (unsigned long long)hub->hub.snapshot.children, (unsigned long long)local);
    if (cluster->scanning || cluster->dirty.count)
        return;
    if (sum != ph_directory_wanted_count(hub->hub.directory))
        sim_fail(hub->node->sim, "%s wants %llu children and counts %llu by their states",
                 hub->node->name, (unsigned long long)ph_directory_wanted_count(hub->hub.directory),
                 (unsigned long long)sum);
}

static void check_gate(struct sim_hub *hub)
{
    const struct ph_gate *gate = &hub->hub.gate;
    uint8_t level = 0;
    for (const struct ph_lock *lock = gate->locks; lock; lock = lock->next)
        level = lock->level > level ? lock->level : level;
    if (level != gate->level)
        sim_fail(hub->node->sim, "%s's gate is at level %u, its locks demand %u", hub->node->name,
                 gate->level, level);
}

/* ---- Steps and lives ------------------------------------------------------------------------ */

void sim_check_step(struct sim_hub *hub)
{
    check_lease(hub);
    sim_note_upheaval(hub);
    sim_check_owners(hub);
    sim_note_terms(hub);
    check_intents(hub);
    sim_logs_note(hub);
    sim_logs_check(hub);
    check_counters(hub);
    check_gate(hub);
    sim_mail_check_waits(hub);
    sim_check_looks(hub);
    if (++hub->node->sim->oracle->recount_steps % RECOUNT_STEPS == 0)
        sim_recount(hub);
}

/* Two hubs that begin together may meet each other first, and nobody waits for a slow link. */
static void note_company(const struct sim_hub *hub)
{
    struct sim *sim = hub->node->sim;
    uint64_t young_us = sim->config.dead_after_ms * 1000 * PH_JOURNAL_AWAIT;
    for (unsigned i = 0; sim_has(&sim->config, SIM_UNEVEN) && i < sim->config.nodes; i++)
        if (i != hub->node->index && sim->now_us - sim->oracle->seen[i].began_us < young_us &&
            sim->now_us > sim->oracle->unheard_us)
            sim->oracle->unheard_us = sim->now_us;
}

void sim_check_hub_begins(struct sim_hub *hub)
{
    struct sim_oracle *oracle = hub->node->sim->oracle;
    struct sim_seen *seen = &oracle->seen[hub->node->index];
    struct sim_log *log = ph_alloc(sizeof *log);
    *seen = (struct sim_seen){.log = log, .began_us = hub->node->sim->now_us};
    log->node = hub->node->index;
    log->generation = hub->generation;
    log->next = oracle->logs;
    oracle->logs = log;
    note_company(hub);
    sim_check_hubs(hub->node->sim);
}

void sim_check_hub_joins(struct sim_hub *hub)
{
    struct sim *sim = hub->node->sim;
    note_company(hub);
    sim->oracle->seen[hub->node->index].began_us = sim->now_us;
    sim_check_hubs(sim);
}

void sim_check_hub_ends(struct sim_hub *hub)
{
    struct sim *sim = hub->node->sim;
    sim->oracle->crashed_us = sim->now_us;
    sim->oracle->upheavals++;
    uint64_t clogged_us = sim->oracle->seen[hub->node->index].clogged_us;
    bool in_order = hub->hub.stopped || hub->has_left, clogged = clogged_us > sim->now_us;
    if (in_order && !clogged)
        sim_check_goodbye(sim);
    else
        sim_check_losses(sim);
    if (in_order && clogged && clogged_us > sim->oracle->unheard_us)
        sim->oracle->unheard_us = clogged_us;
    forget_lost(sim, hub);
    for (unsigned id = 0; id < SIM_IDS_MAX; id++)
        sim->oracle->acting[id][hub->node->index] = NULL;
}
