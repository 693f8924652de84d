#include "tests/sim/operators.h"

#include <stdio.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/spec/spec.h"
#include "tests/sim/oracle.h"
#include "tests/sim/workload.h"

enum { CHILDREN_MAX = 4 }; /* of a request */

static uint64_t draw(const struct sim_hub *hub, uint64_t bound)
{
    return ph_prng_below(&hub->node->sim->requests, bound);
}

/* A bit for each; there may be none. */
static uint64_t draw_children(const struct sim_hub *hub)
{
    uint64_t children = 0;
    for (uint64_t left = 1 + draw(hub, CHILDREN_MAX); left; left--) {
        unsigned id = (unsigned)draw(hub, hub->node->sim->config.ids);
        children |= (uint64_t)!sim_workload_waits_for(hub, id) << id;
    }
    return children;
}

static struct ph_ids ids_of(uint64_t children)
{
    struct ph_ids ids = {0};
    for (; children; children &= children - 1)
        sim_add_id(&ids, (unsigned)__builtin_ctzll(children));
    return ids;
}

static struct ph_event *target(struct sim_hub *hub, enum ph_event_type verb, uint64_t children)
{
    struct ph_event *event = sim_workload_for_many(hub, verb, children);
    event->target.ids = ids_of(children);
    return event;
}

/* ---- Children -------------------------------------------------------------------------------- */

/* They share a spec, so they are of one kind and need no other child. */
static struct ph_event *replace(struct sim_hub *hub)
{
    struct sim *sim = hub->node->sim;
    uint64_t children = draw_children(hub);
    if (sim_has(&sim->config, SIM_SERVICES))
        children &= UINT64_C(0x5555555555555555);
    struct ph_event *event = sim_workload_for_many(hub, PH_EVENT_START, children);
    event->start.ids = ids_of(children);
    event->start.spec = sim_workload_spec(sim, 0);
    event->start.kind = &sim_kind;
    event->start.options.if_exists = PH_IF_EXISTS_REPLACE;
    event->start.options.rollback = draw(hub, 2);
    return event;
}

/* A line of a configuration. Most edits change only how a child is kept, which restarts none. */
static struct ph_event *reload(struct sim_hub *hub)
{
    unsigned id = (unsigned)draw(hub, hub->node->sim->config.ids);
    uint64_t children = (uint64_t)!sim_workload_waits_for(hub, id) << id;
    struct ph_event *event = sim_workload_for_many(hub, PH_EVENT_START, children);
    struct ph_error error = {0};
    event->start.ids = ids_of(children);
    event->start.spec = sim_workload_spec(hub->node->sim, id);
    event->start.spec->configured = true;
    const char *key = event->start.spec->module ? "args" : "env.EDITED";
    int rc = draw(hub, 4) ? 0 : ph_spec_set(event->start.spec, key, "yes", &error);
    ph_assert(rc == 0);
    event->start.kind = sim_kind_of(event->start.spec);
    event->start.options.if_exists = PH_IF_EXISTS_KEEP;
    event->start.options.force = draw(hub, 2);
    return event;
}

static struct ph_event *start_again(struct sim_hub *hub)
{
    uint64_t children = draw_children(hub);
    struct ph_event *event = sim_workload_for_many(hub, PH_EVENT_START, children);
    event->start.ids = ids_of(children);
    return event;
}

static struct ph_event *stop(struct sim_hub *hub)
{
    return target(hub, PH_EVENT_STOP, draw_children(hub));
}

static struct ph_event *restart(struct sim_hub *hub)
{
    struct ph_event *event = target(hub, PH_EVENT_RESTART, draw_children(hub));
    event->target.at_a_time = (int)draw(hub, 3);
    return event;
}

static struct ph_event *forget(struct sim_hub *hub)
{
    return target(hub, PH_EVENT_FORGET, draw_children(hub));
}

static struct ph_event *send_signal(struct sim_hub *hub)
{
    return target(hub, PH_EVENT_SIGNAL, draw_children(hub));
}

/* ---- Moves ----------------------------------------------------------------------------------- */

static struct ph_event *name_node(const struct sim_hub *hub, struct ph_event *event)
{
    snprintf(event->place.node, sizeof event->place.node, "n%u",
             (unsigned)draw(hub, hub->node->sim->config.nodes));
    return event;
}

static struct ph_event *migrate(struct sim_hub *hub)
{
    static const enum ph_move_mode modes[] = {PH_MOVE_ANY, PH_MOVE_COLD, PH_MOVE_HOT};
    uint64_t children = draw_children(hub);
    struct ph_event *event = sim_workload_for_many(hub, PH_EVENT_PIN, children);
    event->place.ids = ids_of(children);
    event->place.mode = modes[draw(hub, PH_COUNT_OF(modes))];
    return name_node(hub, event);
}

static struct ph_event *retry_or_abort(struct sim_hub *hub)
{
    struct ph_event *event = target(hub, PH_EVENT_RETRY_MOVE, draw_children(hub));
    event->target.signal = (int)draw(hub, 2);
    return event;
}

static struct ph_event *order(struct sim_hub *hub, enum ph_moves_order what)
{
    struct ph_event *event = sim_workload_for_many(hub, PH_EVENT_MOVES, 0);
    event->place.order = what;
    return event;
}

static struct ph_event *pause_or_resume(struct sim_hub *hub)
{
    static const enum ph_moves_order orders[] = {PH_MOVES_PAUSE, PH_MOVES_CANCEL, PH_MOVES_RESUME,
                                                 PH_MOVES_RESUME, PH_MOVES_RESUME};
    return order(hub, orders[draw(hub, PH_COUNT_OF(orders))]);
}

static struct ph_event *drain_by_deadline(struct sim_hub *hub)
{
    struct ph_event *event = sim_workload_for_many(hub, PH_EVENT_DRAIN, 0);
    event->place.on = draw(hub, 3) == 0;
    event->place.deadline_ms = 1 + draw(hub, 2000);
    return name_node(hub, event);
}

/* ---- Options --------------------------------------------------------------------------------- */

static struct ph_event *set(struct sim_hub *hub, const char *line)
{
    struct ph_event *event = sim_workload_for_many(hub, PH_EVENT_OPTIONS, 0);
    event->options.said = ph_copy_text(line, strlen(line));
    return event;
}

/* Only the replicas have to be in the end as the seed says. */
static struct ph_event *set_any(struct sim_hub *hub)
{
    static const char *const lines[] = {
        "migration=hot\n", "migration=cold\n", "move.in_flight=2\n",  "move.in_flight=100\n",
        "sync=gossip\n",   "sync=pubsub\n",    "redundancy=single\n", "redundancy=replica\n",
    };
    bool replicas = sim_has(&hub->node->sim->config, SIM_REPLICAS);
    return set(hub, lines[draw(hub, PH_COUNT_OF(lines) - (replicas ? 0 : 2))]);
}

/* ---- When ------------------------------------------------------------------------------------ */

void sim_operate(struct sim_hub *hub)
{
    static struct ph_event *(*const requests[])(struct sim_hub *) = {
        reload,  reload,         reload,          replace,           start_again,
        stop,    restart,        forget,          send_signal,       migrate,
        migrate, retry_or_abort, pause_or_resume, drain_by_deadline, set_any,
    };
    sim_post(hub, requests[draw(hub, PH_COUNT_OF(requests))](hub));
}

static struct ph_event *undoing(struct sim_hub *hub)
{
    const struct sim_config *config = &hub->node->sim->config;
    uint64_t held = 0;
    for (unsigned id = 0; id < config->ids; id++) {
        const struct ph_entry *entry = sim_entry_of(hub, id);
        if (entry && entry->has_child && ph_entry_rare(entry)->retry_ms == PH_NEVER)
            held |= UINT64_C(1) << id;
    }
    if (hub->hub.cluster->moves.order != PH_MOVES_RESUME)
        return order(hub, PH_MOVES_RESUME);
    if (sim_has(config, SIM_REPLICAS) && hub->hub.options.redundancy != PH_REDUNDANCY_REPLICA)
        return set(hub, "redundancy=replica\n");
    return held ? target(hub, PH_EVENT_RETRY_MOVE, held) : NULL;
}

bool sim_operators_undo(struct sim *sim)
{
    bool any = false;
    for (unsigned i = 0; sim_has(&sim->config, SIM_OPERATORS) && i < sim->config.nodes; i++) {
        struct sim_hub *hub = sim->core[i] ? sim->nodes[i].hub : NULL;
        struct ph_event *event = hub ? undoing(hub) : NULL;
        if (event)
            sim_post(hub, event);
        any |= event != NULL;
    }
    return any;
}
