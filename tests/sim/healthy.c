/*
 * What is healthy is left alone: an instance that runs on a node that all reach goes on, whoever
 * joins, comes back or locks.
 *
 * Where nodes only end and come back (a *quiet* world) nothing excuses a second instance, a fence
 * while more than half of the nodes are there, an end that nobody has asked for, or a child that
 * nobody runs for long. In every world two that meet leave the one that has the work.
 */
#include <string.h>

#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/cluster/move.h"
#include "engine/hub/role.h"
#include "engine/spec/spec.h"
#include "tests/sim/oracle.h"
#include "tests/sim/report.h"
#include "tests/sim/workload.h"

enum { SECOND_US = 1000000 };

/* So long a request may be on its way to the child, or its effects. */
enum { ASKED_US = 30 * SECOND_US };

/* By then all have what one has asked for, and what followed from that. */
enum { SETTLES_US = 2 * SECOND_US };

/* By then a node that has begun has met all others: links try again every 5 s at least. */
enum { MEETING_US = 12 * SECOND_US };

/* A slow link may hide that a hub has ended or begun, which is like a short partition. */
static bool is_unheard(const struct sim *sim)
{
    return sim->oracle->unheard_us && sim->now_us < sim->oracle->unheard_us + MEETING_US;
}

bool sim_is_quiet(const struct sim *sim)
{
    return !is_unheard(sim) &&
           (sim_has(&sim->config, SIM_QUIET) || (sim->calm && !sim->config.core_only));
}

#define BROKEN(sim, rule, ...)               \
    do {                                     \
        if ((sim)->config.rules >> (rule)&1) \
            sim_fail(sim, __VA_ARGS__);      \
    } while (0)

/* ---- What operators ask for ------------------------------------------------------------------ */

/* Notes the request, and whether another one for its child may still have effects. */
void sim_check_asked(struct sim_request *request)
{
    struct sim *sim = request->sim;
    struct sim_asked *asked = &sim->oracle->asked[request->id];
    bool pins = request->verb == PH_EVENT_PIN;
    bool clogged = sim->oracle->clogged_us && sim->now_us < sim->oracle->clogged_us + SETTLES_US;
    request->contested =
        asked->count && sim->now_us - asked->any_us < (clogged ? ASKED_US : SETTLES_US);
    for (const struct sim_request *at = request->next; at; at = at->next)
        request->contested |= sim_is_for(at, request->id) && at->verb != PH_EVENT_SEND;
    asked->any_us = sim->now_us;
    asked->last_us = pins ? asked->last_us : sim->now_us;
    request->asked = ++asked->count;
}

static bool changes_instances(enum ph_event_type verb)
{
    return verb == PH_EVENT_START || verb == PH_EVENT_STOP || verb == PH_EVENT_RESTART;
}

void sim_check_many(const struct sim_request *request)
{
    struct sim *sim = request->sim;
    for (uint64_t left = request->many; left; left &= left - 1) {
        struct sim_asked *asked = &sim->oracle->asked[__builtin_ctzll(left)];
        asked->count++;
        asked->any_us = sim->now_us;
        if (changes_instances(request->verb))
            asked->last_us = sim->now_us;
    }
}

void sim_check_begun(struct sim *sim, unsigned id)
{
    sim->oracle->asked[id].begun_us = sim->now_us;
}

/* What was asked for on another node comes to one that has begun the child without knowing it. */
void sim_check_learned(struct sim *sim, unsigned id)
{
    sim->oracle->asked[id].last_us = sim->now_us;
}

void sim_check_pinned(const struct sim_hub *hub, unsigned id, struct ph_version pinned)
{
    struct sim_oracle *oracle = hub->node->sim->oracle;
    struct ph_version *seen = &oracle->seen[hub->node->index].pinned[id];
    if (ph_version_compare(pinned, *seen) == 0)
        return;
    *seen = pinned;
    oracle->asked[id].pinned_us = hub->node->sim->now_us;
}

/* Where a child can run decides where it belongs, as a pin does. */
void sim_check_unfit(struct sim_hub *hub, unsigned id, const struct ph_entry *entry)
{
    struct sim_oracle *oracle = hub->node->sim->oracle;
    bool *seen = &oracle->seen[hub->node->index].unfit[id];
    bool unfit = entry && ph_entry_unfit_rcu(entry, 0);
    if (*seen != unfit)
        oracle->asked[id].fit_us = hub->node->sim->now_us;
    *seen = unfit;
}

/* Lately, or by a hub that was away since, and has just brought the request back. */
bool sim_was_asked(const struct sim *sim, unsigned id)
{
    const struct sim_asked *asked = &sim->oracle->asked[id];
    bool lately = sim->now_us - asked->last_us < ASKED_US;
    for (unsigned i = 0; i < sim->config.nodes; i++) {
        uint64_t began_us = sim->oracle->seen[i].began_us;
        lately |=
            sim->nodes[i].alive && began_us > asked->last_us && sim->now_us - began_us < SETTLES_US;
    }
    for (const struct sim_request *at = sim->pending; at; at = at->next)
        lately |= at->many >> id & 1 && changes_instances(at->verb); /* its turn may come late */
    return asked->last_us && lately;
}

/* A node that ends now, or has ended just now, stops what starts there. */
static bool any_ends(const struct sim *sim)
{
    for (unsigned i = 0; i < sim->config.nodes; i++)
        if (sim->nodes[i].hub && sim->nodes[i].hub->ending)
            return true;
    return sim->oracle->crashed_us && sim->now_us - sim->oracle->crashed_us < SETTLES_US;
}

/* A node that returns may bring an earlier pin, whose clock was ahead. */
static bool is_pinned_by_another(const struct sim_request *request)
{
    const struct ph_entry *entry = sim_entry_of(request->hub, request->id);
    return request->verb == PH_EVENT_PIN && entry && ph_entry_more(entry)->pinned.clock &&
           ph_entry_more(entry)->pinned.author != request->hub->node->name_hash;
}

/* "Another request has changed it" is said only when there was one. */
void sim_check_refused(const struct sim_request *request, int code, const char *why)
{
    struct sim *sim = request->sim;
    const struct sim_asked *asked = &sim->oracle->asked[request->id];
    if (!sim_is_quiet(sim) || code != PH_ESUPERSEDED || asked->count != request->asked ||
        request->contested || any_ends(sim) || is_pinned_by_another(request))
        return;
    BROKEN(sim, SIM_ANSWERS, "%s refuses to %s c%u ('%s'), and there was no other request",
           request->hub->node->name, ph_event_name(request->verb), request->id, why);
}

/* ---- Ends ------------------------------------------------------------------------------------ */

/* It was taken over from a node where it had ended by itself, and a clog held that news up. */
static bool had_ended_elsewhere(const struct sim_instance *instance, const struct ph_entry *entry)
{
    const struct sim_oracle *oracle = instance->node->sim->oracle;
    if (oracle->seen[instance->node->index].clogged_us <= instance->started_us)
        return false;
    for (size_t i = 0; i < oracle->written_count; i++) {
        const struct sim_written *at = &oracle->written[i];
        if (at->id == instance->id && ph_version_compare(at->version, ph_entry_version(entry)) == 0)
            return at->stopped && at->by_exit && at->node != instance->node->index &&
                   at->written_us < instance->started_us;
    }
    return false;
}

/* Its hub ends it, and not for a move. */
void sim_check_ended(const struct sim_instance *instance)
{
    struct sim *sim = instance->node->sim;
    const struct ph_hub *hub = &instance->hub->hub;
    const struct ph_entry *entry = sim_entry_of(instance->hub, instance->id);
    bool excused = hub->stopping || hub->fenced || hub->cluster->leaving;
    /* A busy hub may see the deadline of a start or a promotion before the report that waits. */
    excused |= sim_has(&sim->config, SIM_BUSY) && entry && ph_entry_child(entry) &&
               (!ph_entry_child(entry)->announced || ph_super_is_promoted(ph_entry_child(entry)));
    if (!sim_is_quiet(sim) || !instance->up || instance->stopping || instance->standby || excused ||
        !entry || sim_was_asked(sim, instance->id) || had_ended_elsewhere(instance, entry))
        return;
    BROKEN(sim, SIM_GOES_ON, "%s stops c%u, which is healthy, and nobody has asked for that",
           instance->node->name, instance->id);
}

/* What no other node can run is left to one all the same when its own one leaves. */
void sim_check_held(const struct sim_instance *instance)
{
    struct sim *sim = instance->node->sim;
    const struct ph_cluster *cluster = instance->hub->hub.cluster;
    const struct ph_entry *entry = sim_entry_of(instance->hub, instance->id);
    if (!sim_has(&sim->config, SIM_UNABLE) || !entry || !ph_entry_move(entry) ||
        ph_entry_move(entry)->left)
        return;
    const char *target = cluster->members[ph_entry_move(entry)->member]->info.name;
    for (unsigned i = 0; i < sim->config.nodes; i++)
        if (strcmp(sim->nodes[i].name, target) == 0 && !sim_is_able(&sim->nodes[i], instance->id))
            BROKEN(sim, SIM_FITS, "c%u holds still on %s to go to %s, which cannot run it",
                   instance->id, instance->node->name, target);
}

/* An intent says that a child is stopped: somebody asked for it, or it has ended there by itself.
 */
void sim_check_unwanted(const struct sim_hub *hub, unsigned id)
{
    struct sim *sim = hub->node->sim;
    if (!sim_is_quiet(sim) || sim_was_asked(sim, id))
        return;
    for (unsigned i = 0; i < sim->config.nodes; i++) {
        const struct sim_instance *at = sim->oracle->acting[id][i];
        if (at && at->hub && at->hub != hub && at->up && !at->stopping && sim_acts(at))
            BROKEN(sim, SIM_GOES_ON,
                   "%s wants c%u no more, which runs on %s, and nobody has asked for that",
                   hub->node->name, id, at->node->name);
    }
}

/* ---- Two of one child ------------------------------------------------------------------------ */

void sim_check_twin(const struct sim_instance *one, const struct sim_instance *other)
{
    struct sim *sim = one->node->sim;
    if (sim_is_quiet(sim) && !other->stopping)
        BROKEN(sim, SIM_SINGLE, "c%u begins on %s, and runs on %s, which nobody has lost", one->id,
               one->node->name, other->node->name);
}

/* The one that has the work stays, unless operators have asked for another one since. */
void sim_check_elder(const struct sim_instance *loser, const struct sim_instance *winner)
{
    struct sim *sim = loser->node->sim;
    const struct sim_asked *asked = &sim->oracle->asked[loser->id];
    /* One that another spec was just to take the place of has ended by that. */
    bool both_run = loser->up && !loser->ended && !loser->stopping && winner->up &&
                    !winner->ended && !winner->stopping;
    bool by_itself = winner->instance == 1 && !winner->from && !winner->asked &&
                     (winner->spec->module || !winner->by_move);
    bool old = sim_has_old(&sim->config); /* such nodes know epochs alone */
    /* A clock that went back gives a young instance a low epoch. */
    bool elder = loser->born < winner->born && loser->born_us <= winner->born_us;
    if (sim->config.majority || old || !both_run || !by_itself || !elder ||
        asked->last_us >= loser->born_us || asked->begun_us > loser->born_us)
        return;
    BROKEN(sim, SIM_ELDER,
           "c%u gives way on %s, where it began in epoch %llu, to one on %s of epoch %llu",
           loser->id, loser->node->name, (unsigned long long)loser->born, winner->node->name,
           (unsigned long long)winner->born);
}

/* ---- Quorum ---------------------------------------------------------------------------------- */

/* Long enough there to have met all others; in the beginning nobody has lost anybody yet. */
static bool is_steady(const struct sim *sim, const struct sim_node *node)
{
    const struct sim_oracle *oracle = sim->oracle;
    uint64_t meeting_us = MEETING_US + sim->config.ids * sim->config.slice_us;
    return node->hub && !node->hub->ending &&
           (!oracle->crashed_us || sim->now_us - oracle->seen[node->index].began_us >= meeting_us);
}

static unsigned count_steady(const struct sim *sim)
{
    unsigned count = 0;
    for (unsigned i = 0; i < sim->config.nodes; i++)
        count += is_steady(sim, &sim->nodes[i]);
    return count;
}

void sim_check_fence(const struct sim_hub *hub, const char *why)
{
    struct sim *sim = hub->node->sim;
    const struct sim_config *config = &sim->config;
    unsigned most = config->strict ? config->nodes : sim->oracle->hubs_most;
    bool remembers = config->strict || config->journals; /* it knows of others, and has met none */
    bool lonely =
        remembers && hub->hub.cluster->in_view == 1 && !sim->oracle->seen[hub->node->index].met;
    bool begins = hub->node->hub != hub;
    if (sim->shrinks && !begins && !lonely && !hub->ending && !is_unheard(sim))
        BROKEN(sim, SIM_QUORUM, "%s is fenced (%s), and others have only left", hub->node->name,
               why);
    bool enough = sim_has(config, SIM_DYNAMIC)
                      ? 100 * (uint64_t)count_steady(sim) >= config->percent * most
                      : 2 * count_steady(sim) > most;
    if (!sim_is_quiet(sim) || hub->ending || begins || lonely || !enough)
        return;
    BROKEN(sim, SIM_QUORUM, "%s is fenced (%s), and %u of %u nodes are there", hub->node->name, why,
           count_steady(sim), most);
}

void sim_check_hubs(struct sim *sim)
{
    unsigned count = 0;
    for (unsigned i = 0; i < sim->config.nodes; i++)
        count += sim->nodes[i].hub && !sim->nodes[i].hub->ending;
    if (count > sim->oracle->hubs_most)
        sim->oracle->hubs_most = count;
}

/* ---- Places ---------------------------------------------------------------------------------- */

/* Whom children may belong to has changed in the eyes of a hub. */
void sim_check_owners(struct sim_hub *hub)
{
    struct sim_oracle *oracle = hub->node->sim->oracle;
    struct sim_seen *seen = &oracle->seen[hub->node->index];
    seen->met |= hub->hub.cluster->in_view > 1;
    if (seen->basis == hub->hub.cluster->basis)
        return;
    seen->basis = hub->hub.cluster->basis;
    oracle->owners_us = hub->node->sim->now_us;
}

void sim_check_options(struct sim *sim)
{
    sim->oracle->owners_us = sim->now_us;
}

/* With or without its state, it begins nowhere else until there is a reason. */
static void check_home(const struct sim_instance *instance)
{
    struct sim *sim = instance->node->sim;
    const struct sim_home *home = &sim->oracle->homes[instance->id];
    if (!home->node || !home->node->hub || home->node->hub->ending)
        return;                      /* a drained node that leaves changes no owners */
    sim_check_owners(instance->hub); /* the reason may have come in this step */
    sim_note_terms(instance->hub);
    if (sim_is_quiet(sim) && home->node != instance->node &&
        home->since_us > sim_reason_us(instance->hub, instance->id))
        BROKEN(sim, SIM_STAYS,
               "c%u begins on %s, and nothing has changed since it was at home on %s at %.3f",
               instance->id, instance->node->name, home->node->name, (double)home->since_us / 1e6);
}

/* When this node heard of its move. A hook may delay the instance for seconds after that. */
static uint64_t move_began_us(const struct sim_instance *instance)
{
    const struct ph_entry *entry = ph_child_entry(instance->child);
    const struct ph_transfer *move = entry ? ph_entry_move(entry) : NULL;
    uint64_t ago_us = move ? (instance->hub->hub.now_ms - move->began_ms) * 1000 : 0;
    uint64_t now_us = instance->node->sim->now_us;
    return now_us > ago_us ? now_us - ago_us : 0;
}

/* When the source began to move it to this node, which hears of a cold move only with the state.
 * Now, if the source has that move no more. */
static uint64_t source_began_us(const struct sim_instance *instance, const struct sim_hub *source)
{
    const struct ph_entry *entry = source ? sim_entry_of(source, instance->id) : NULL;
    const struct ph_transfer *move = entry ? ph_entry_move(entry) : NULL;
    bool ours =
        move && !move->incoming &&
        source->hub.cluster->members[move->member]->info.name_hash == instance->node->name_hash;
    uint64_t ago_us = ours ? (source->hub.now_ms - move->began_ms) * 1000 : 0;
    uint64_t now_us = instance->node->sim->now_us;
    return now_us > ago_us ? now_us - ago_us : 0;
}

/* The latest time at which its move was decided. 0 for a replica that takes the child off a drained
 * node: that is the best running one, and the child may belong to another node. */
static uint64_t decided_us(const struct sim_instance *instance, const struct sim_instance *from)
{
    const struct sim_hub *source = from->node->hub;
    uint64_t began_us = move_began_us(instance), source_us = source_began_us(instance, source);
    if (began_us <= instance->started_us)
        return began_us < source_us ? began_us : source_us;
    bool stopover = ph_hub_replicates(&instance->hub->hub, instance->spec) && source &&
                    source->hub.cluster->members[0]->info.draining;
    return stopover ? 0 : instance->started_us;
}

/* It has come from another node: there was a reason since it came to that one, or shortly before,
 * since not all hear of that at once. Later instances may begin with what had come, too. */
void sim_check_moved(const struct sim_instance *instance, const struct sim_instance *from)
{
    struct sim *sim = instance->node->sim;
    struct sim_oracle *oracle = sim->oracle;
    uint64_t *came_us = &oracle->came_us[instance->id];
    bool moved = from && from->node != instance->node && instance->instance == 1;
    if (sim_has(&sim->config, SIM_PLACED))
        check_home(instance);
    if (moved && sim_is_quiet(sim) &&
        *came_us > sim_reason_us(instance->hub, instance->id) + SETTLES_US)
        BROKEN(sim, SIM_STAYS,
               "c%u moves from %s to %s, and nothing has changed since it moved there",
               instance->id, from->node->name, instance->node->name);
    *came_us = moved ? decided_us(instance, from) : 0;
}

/* ---- Children that nobody runs --------------------------------------------------------------- */

/* Has the node yet to join, while a lock holds the next view of some hub back? */
static bool is_locked_out(const struct sim *sim, const struct sim_hub *hub)
{
    for (unsigned i = 0; !hub->hub.cluster->view && i < sim->config.nodes; i++)
        if (sim->nodes[i].hub && sim->nodes[i].hub->hub.cluster->view_queued)
            return true;
    return false;
}

/* Is no holder of the child's title there, while a node is away that is or may have become one? */
static bool has_lost_title(const struct sim *sim, unsigned id)
{
    bool away = false;
    for (unsigned i = 0; i < sim->config.nodes; i++) {
        const struct sim_hub *hub = sim->nodes[i].hub;
        if (!hub || (hub->hub.cluster->titles.apply && is_locked_out(sim, hub)))
            away = true;
        else if (!hub->hub.cluster->titles.apply ||
                 sim_holds(hub, ph_entry_title(sim_entry_of(hub, id))))
            return false;
    }
    return away;
}

/* Without titles a child waits for a node that was never a member here, and may return with it. */
static bool awaits_stranger(const struct sim_hub *hub, const struct ph_entry *entry)
{
    return hub->node->sim->config.journals && !hub->hub.cluster->titles.apply &&
           ph_quorum_is_outside(&hub->hub, entry);
}

static bool is_orphan(const struct sim *sim, unsigned id)
{
    bool any = false;
    for (unsigned i = 0; i < sim->config.nodes; i++) {
        const struct sim_instance *at = sim->oracle->acting[id][i];
        if (at && at->hub && !at->ended)
            return false; /* mostly; and sooner seen than what follows */
    }
    for (unsigned i = 0; i < sim->config.nodes; i++) {
        const struct sim_hub *hub = sim->nodes[i].hub;
        const struct ph_entry *entry = hub ? sim_entry_of(hub, id) : NULL;
        if (!hub)
            continue;
        if (!entry || !ph_entry_spec_rcu(entry) || ph_entry_child(entry) || hub->hub.fenced ||
            ph_cluster_starter(hub->hub.cluster, entry) == PH_NO_MEMBER ||
            awaits_stranger(hub, entry))
            return false;
        any |= !hub->ending;
    }
    return any && !has_lost_title(sim, id);
}

/* A node that comes back waits anew for the others, and so do the children that it shall start. */
static bool starter_began_after(const struct sim *sim, unsigned id, uint64_t since_us)
{
    for (unsigned i = 0; i < sim->config.nodes; i++) {
        const struct sim_hub *hub = sim->nodes[i].hub;
        if (hub && sim->oracle->seen[i].began_us > since_us &&
            ph_cluster_starter(hub->hub.cluster, sim_entry_of(hub, id)) == 0)
            return true;
    }
    return false;
}

void sim_check_orphans(struct sim *sim)
{
    uint64_t most_us = (2 * sim->config.dead_after_ms + 4000) * 1000;
    for (unsigned id = 0; sim_is_quiet(sim) && id < sim->config.ids; id++) {
        uint64_t *since_us = &sim->oracle->orphan_us[id];
        if (!is_orphan(sim, id))
            *since_us = 0;
        else if (!*since_us || sim->oracle->crashed_us > *since_us ||
                 sim->oracle->clogged_us > sim->now_us || starter_began_after(sim, id, *since_us))
            *since_us = sim->now_us;
        else if (sim->now_us - *since_us > most_us)
            BROKEN(sim, SIM_PROMPT, "nobody has run c%u for %llu ms, and all want it", id,
                   (unsigned long long)(sim->now_us - *since_us) / 1000);
    }
}
