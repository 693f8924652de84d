#include "tests/sim/alter.h"

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/spec/spec.h"
#include "tests/sim/workload.h"

enum { TIMEOUT_MS = 1000 };

/* For a hub that may have ended meanwhile. */
struct answer {
    struct sim_item item; /* first */
    struct sim_node *node;
    uint64_t life, handler;
};

void sim_alter_begin(struct sim_hub *hub)
{
    struct sim *sim = hub->node->sim;
    if (sim_has(&sim->config, SIM_ALTER) && !sim_chance(&sim->hooks, 250))
        sim_workload_add_hook(hub, "child_data_alter", TIMEOUT_MS);
}

static void answer(struct sim *sim, struct sim_item *item)
{
    struct answer *late = ph_container_of(item, struct answer, item);
    struct sim_hub *hub = late->node->hub;
    if (hub && hub->life == late->life) {
        struct ph_event *event = ph_event_create(PH_EVENT_HOOK_DONE);
        struct ph_error error = {0};
        event->hook_done.handler = late->handler;
        event->hook_done.spec = ph_spec_copy(hub->altered);
        if (sim_chance(&sim->hooks, 100))
            event->hook_done.code = PH_EFAILED;
        else if (sim_chance(&sim->hooks, 600))
            event->hook_done.code =
                ph_spec_set(event->hook_done.spec, "meta.by", hub->node->name, &error);
        sim_post(hub, event);
    }
    ph_free(late);
}

/* A handler has one call at a time. Some take longer than the hub waits. */
void sim_alter_ask(struct sim_hub *hub, const struct ph_hook_request *request)
{
    struct sim *sim = hub->node->sim;
    struct answer *late = ph_alloc(sizeof *late);
    bool slow = !sim->healing && sim_chance(&sim->hooks, 200);
    *late = (struct answer){
        .item.act = answer, .node = hub->node, .life = hub->life, .handler = request->handler};
    ph_spec_put(hub->altered);
    hub->altered = ph_spec_copy(request->items->alter);
    sim_at(sim, sim->now_us + sim_exponential(&sim->hooks, slow ? TIMEOUT_MS * 500 : 10000),
           &late->item);
}
