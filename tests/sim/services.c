#include "tests/sim/services.h"

#include <string.h>

#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/cluster/move.h"
#include "engine/spec/spec.h"
#include "tests/sim/oracle.h"
#include "tests/sim/report.h"

enum { LATELY_US = 20 * 1000000 };

/* ---- Specs ----------------------------------------------------------------------------------- */

bool sim_is_service(const struct sim *sim, unsigned id)
{
    return sim_has(&sim->config, SIM_SERVICES) && id % 2;
}

/* Where nodes may lack a module it is one that a node has to look for. */
struct ph_spec *sim_spec_of(const struct sim *sim, unsigned id)
{
    struct ph_spec *spec = ph_spec_create();
    struct ph_error error = {0};
    const char *module = sim_has(&sim->config, SIM_UNABLE) ? SIM_INSTALLED : sim_kind.name;
    int rc = sim_is_service(sim, id) ? ph_spec_add_arg(spec, "service", &error)
                                     : ph_spec_set(spec, "module", module, &error);
    ph_assert(rc == 0);
    return spec;
}

/* A child needs one with a lower number, so there is no circle. */
void sim_draw_needs(struct sim *sim, struct ph_spec *spec, unsigned id)
{
    struct ph_error error = {0};
    char needed[16];
    int rc = 0;
    if (!sim_has(&sim->config, SIM_NEEDS))
        return;
    if (id && sim_chance(&sim->requests, 600)) {
        sim_id_name((unsigned)ph_prng_below(&sim->requests, id), needed);
        rc |= ph_spec_set(spec, "after", needed, &error);
    }
    if (spec->restart != PH_RESTART_PERMANENT && sim_chance(&sim->requests, 500))
        rc |= ph_spec_set(spec, "every", "5s", &error);
    else if (sim_chance(&sim->requests, 400))
        rc |= ph_spec_set(spec, "retry", "1s", &error);
    if (sim_chance(&sim->requests, 400))
        rc |= ph_spec_set(spec, "max_restarts", "1", &error);
    ph_assert(rc == 0);
}

bool sim_may_hand_on(const struct sim *sim, const struct ph_spec *spec)
{
    return sim_has(&sim->config, SIM_NEEDS) &&
           (ph_spec_retry_ms(spec) || sim_has(&sim->config, SIM_REPLICAS));
}

/* ---- Moves without a state ------------------------------------------------------------------- */

static bool is_moved_by(const struct sim_instance *at, const struct sim_instance *heir)
{
    const struct ph_transfer *move = ph_entry_move(ph_child_entry(heir->child));
    if (!move) /* it has failed */
        return at->hub && at->child == heir->child && at->instance + 1 == heir->instance;
    const char *source = heir->hub->hub.cluster->members[move->member]->info.name;
    return heir->instance == 1 && at->move == move->number && at->epoch == move->epoch &&
           strcmp(at->node->name, source) == 0;
}

const struct sim_instance *sim_forerunner_of(const struct sim_instance *instance)
{
    for (const struct sim_instance *at = instance->next; at; at = at->next)
        if (at->id == instance->id && at->move && !at->stopping && is_moved_by(at, instance))
            return at;
    return NULL;
}

/* ---- The order ------------------------------------------------------------------------------- */

void sim_check_waiting(struct sim *sim, unsigned id, const char *what)
{
    if (strstr(what, "pre_recovery") || sim_has(&sim->config, SIM_NEEDS))
        sim->oracle->asked[id].held_us = sim->now_us;
}

static const struct ph_entry *wanted_entry(const struct sim_hub *hub, const char *id)
{
    const struct ph_entry *entry = ph_directory_find_rcu(hub->hub.directory, id, strlen(id));
    return entry && ph_entry_spec_rcu(entry) ? entry : NULL;
}

/* Has an instance of that child, other than `but`, existed since then? With `up`: and run? */
static bool has_existed(const struct sim_instance *but, unsigned id, uint64_t since_us, bool up)
{
    for (const struct sim_instance *at = but->node->sim->instances; at; at = at->next)
        if (at != but && at->id == id && !at->standby && (at->up || !up) &&
            (!at->ended || at->ended_us >= since_us))
            return true;
    return false;
}

/* A child that has had an instance of late may be moving, and then it does not wait. */
void sim_check_needs(const struct sim_instance *instance)
{
    struct sim *sim = instance->node->sim;
    const char *after = instance->spec->after;
    const struct ph_entry *needed = after ? wanted_entry(instance->hub, after) : NULL;
    if (!needed || !sim_is_quiet(sim) || ph_entry_spec_rcu(needed)->every)
        return;
    const struct sim_asked *asked = sim->oracle->asked;
    if ((instance->by_move || sim_has(&sim->config, SIM_ALTER)) &&
        asked[sim_id_of(after)].last_us + LATELY_US > asked[instance->id].last_us)
        return; /* the other one may not have been wanted yet when this one was launched */
    uint64_t lately_us = sim->now_us > LATELY_US ? sim->now_us - LATELY_US : 0;
    if (!has_existed(instance, sim_id_of(after), lately_us, true) &&
        !has_existed(instance, instance->id, lately_us, false))
        sim_fail(sim, "c%u begins on %s, and %s, which it needs, is wanted and does not run",
                 instance->id, instance->node->name, after);
}

bool sim_may_wait(struct sim_hub *hub, unsigned id)
{
    char name[16];
    sim_id_name(id, name);
    const struct ph_entry *entry = wanted_entry(hub, name);
    const char *after = entry ? ph_entry_spec_rcu(entry)->after : NULL;
    if (!after || entry->shown != PH_STATE_BACKOFF)
        return false;
    const struct ph_entry *needed = wanted_entry(hub, after);
    if (!needed)
        return ph_after_has_failed(&hub->hub, after, strlen(after));
    return needed->shown == PH_STATE_FAILED || needed->shown == PH_STATE_BACKOFF;
}

/* ---- Repeated jobs --------------------------------------------------------------------------- */

/* The time from which the next run of the job counts: see repeat.c. */
static uint64_t turn_of(const struct sim_instance *instance)
{
    return ph_marks_get(&instance->hub->hub, instance->child) >> 16;
}

void sim_check_run_begins(struct sim_instance *instance)
{
    struct sim *sim = instance->node->sim;
    if (!instance->spec->every)
        return;
    instance->turn = turn_of(instance);
    const struct sim_instance *last = instance->next;
    while (last && (last->id != instance->id || last->standby))
        last = last->next;
    if (last && last->completed && last->turn == instance->turn && sim_is_quiet(sim) &&
        sim->oracle->crashed_us < last->started_us && !sim_was_asked(sim, instance->id))
        sim_fail(sim, "c%u runs on %s for a time for which it has run on %s", instance->id,
                 instance->node->name, last->node->name);
}
