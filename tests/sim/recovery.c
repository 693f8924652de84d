#include "tests/sim/recovery.h"

#include <stdlib.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/cluster/move.h"
#include "tests/sim/oracle.h"
#include "tests/sim/report.h"
#include "tests/sim/workload.h"

enum { HANDLER_TIMEOUT_MS = 2000 };
enum { RELEASED_US = 200 * 1000 }; /* so long after the end of a hold a child may still wait */

/* ---- Handlers -------------------------------------------------------------------------------- */

/* An event for a hub that may have ended meanwhile. */
struct news {
    struct sim_item item; /* first */
    struct sim_node *node;
    uint64_t life, generation;
    uint64_t handler; /* that answers; 0: `count` handlers are added */
    unsigned count;
};

static void answer(struct sim_hub *hub, uint64_t handler)
{
    struct sim *sim = hub->node->sim;
    struct sim_recovery *recovery = &hub->recovery;
    struct ph_event *event = ph_event_create(PH_EVENT_HOOK_DONE);
    bool well = sim->now_us >= recovery->ready_us && sim_chance(&sim->hooks, 800);
    event->hook_done.handler = handler;
    event->hook_done.code = well ? 0 : PH_EFAILED;
    recovery->passed += well;
    recovery->passed_us = sim->now_us;
    sim_note(sim, hub->node, "hook", "handler %llu %s", (unsigned long long)handler,
             well ? "succeeds" : "fails");
    sim_post(hub, event);
}

static void arrive(struct sim *sim, struct sim_item *item)
{
    struct news *news = ph_container_of(item, struct news, item);
    struct sim_hub *hub = news->node->hub;
    if (news->node->paused_until_us > sim->now_us) {
        sim_at(sim, news->node->paused_until_us, item);
        return;
    }
    bool lives = hub && news->node->lives == news->life && hub->life == news->generation;
    if (lives && news->handler)
        answer(hub, news->handler);
    for (unsigned i = 0; lives && i < news->count; i++)
        sim_workload_add_hook(hub, "pre_recovery", HANDLER_TIMEOUT_MS);
    ph_free(news);
}

static struct news *later(const struct sim_hub *hub, uint64_t mean_us)
{
    struct sim *sim = hub->node->sim;
    struct news *news = ph_alloc(sizeof *news);
    news->item.act = arrive;
    news->node = hub->node;
    news->life = hub->node->lives;
    news->generation = hub->life;
    sim_at(sim, sim->now_us + sim_exponential(&sim->hooks, mean_us), &news->item);
    return news;
}

/* A configuration adds its handlers after the hub has begun. Some have none. */
void sim_recovery_begin(struct sim_hub *hub)
{
    struct sim *sim = hub->node->sim;
    uint64_t wait_ms = sim->config.recovery_ms;
    if (!wait_ms)
        return;
    hub->recovery.limit_ms = sim_local_ms(hub->node) + wait_ms;
    if (sim_chance(&sim->hooks, 600))
        hub->recovery.ready_us = sim->now_us + sim_exponential(&sim->hooks, wait_ms * 500);
    unsigned count = sim_chance(&sim->hooks, 900) ? (unsigned)sim_between(&sim->hooks, 1, 3) : 0;
    later(hub, sim_chance(&sim->hooks, 800) ? 1000 : 2000000)->count = count;
}

static bool has_passed(const struct sim_recovery *recovery)
{
    return recovery->round && recovery->passed == recovery->asked && !recovery->failed;
}

void sim_recovery_ask(void *context, const struct ph_hook_request *request)
{
    struct sim_hub *hub = context;
    struct sim *sim = hub->node->sim;
    struct sim_recovery *recovery = &hub->recovery;
    uint64_t round = strtoull(strchr(request->items->fields, ':') + 1, NULL, 10); /* "attempt":N */
    if (round != recovery->round) {
        if (has_passed(recovery))
            sim_fail(sim, "%s asks pre_recovery again, which has succeeded", hub->node->name);
        recovery->round = round;
        recovery->asked = hub->hub.hooks.count;
        recovery->passed = 0;
        recovery->failed = false;
    }
    if (sim_chance(&sim->hooks, 30))
        return; /* it never answers */
    later(hub, sim_chance(&sim->hooks, 800) ? 20000 : HANDLER_TIMEOUT_MS * 1000)->handler =
        request->handler;
}

/* ---- Checks ---------------------------------------------------------------------------------- */

static bool is_held(const struct sim_hub *hub)
{
    return sim_local_ms(hub->node) < hub->recovery.limit_ms && !has_passed(&hub->recovery);
}

/* Whether an answer was in time is the hub's to say, since it may have been paused. */
void sim_recovery_record(struct sim_hub *hub, const struct ph_record *record)
{
    struct sim *sim = hub->node->sim;
    const char *type = record->type;
    if (strcmp(type, "hook_failed") == 0)
        hub->recovery.failed = true;
    /* A round that began between two handlers of a configuration has not asked them all. */
    if (strcmp(type, "hook_added") == 0 && hub->hub.after.recovery.holds)
        hub->recovery.failed = true;
    if (strcmp(type, "recovery_released") == 0 && !has_passed(&hub->recovery))
        sim_fail(sim, "%s is released, and no round of pre_recovery has succeeded",
                 hub->node->name);
    if (strcmp(type, "recovery_forced") == 0 && is_held(hub))
        sim_fail(sim, "%s gives up on pre_recovery before its time", hub->node->name);
}

static bool has_run_elsewhere(const struct sim_instance *instance)
{
    for (const struct sim_instance *at = instance->node->sim->instances; at; at = at->next)
        if (at->id == instance->id && at->hub != instance->hub)
            return true;
    return false;
}

void sim_check_recovered(const struct sim_instance *instance)
{
    if (!is_held(instance->hub) || instance->instance > 1 ||
        (ph_cluster_child_arrives(instance->child) && has_run_elsewhere(instance)))
        return;
    sim_fail(instance->node->sim, "%s starts c%u%s, and still has to wait for pre_recovery",
             instance->node->name, instance->id, instance->replica ? " as a replica" : "");
}

static bool is_overdue(const struct sim_hub *hub)
{
    const struct sim_recovery *recovery = &hub->recovery;
    return sim_local_ms(hub->node) > recovery->limit_ms + RELEASED_US / 1000 ||
           (has_passed(recovery) && hub->node->sim->now_us > recovery->passed_us + RELEASED_US);
}

/* Without `after=` those that wait do so for the hook. */
void sim_check_released(struct sim *sim)
{
    if (sim_has(&sim->config, SIM_NEEDS))
        return;
    for (unsigned i = 0; sim->config.recovery_ms && sim_is_quiet(sim) && i < sim->config.nodes;
         i++) {
        const struct sim_hub *hub = sim->nodes[i].hub;
        if (hub && !hub->ending && hub->hub.after.waiting && is_overdue(hub))
            sim_fail(sim, "children wait on %s, whose recovery is over", hub->node->name);
    }
}
