#include "tests/sim/leaves.h"

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/op.h"
#include "engine/cluster/inside.h"
#include "tests/sim/checks.h"
#include "tests/sim/report.h"
#include "tests/sim/workload.h"

/* A hub that joins again, unless it has ended meanwhile. */
struct comeback {
    struct sim_item item; /* first */
    struct sim_node *node;
    uint64_t generation;
};

static void join(struct sim *sim, struct sim_item *item)
{
    struct comeback *back = ph_container_of(item, struct comeback, item);
    struct sim_hub *hub = back->node->hub;
    if (hub && hub->generation == back->generation) {
        struct ph_event *event = ph_event_create(PH_EVENT_LEAVE);
        event->place.on = true;
        sim_note(sim, hub->node, "fault", "joins again");
        hub->ending = false;
        sim_check_hub_joins(hub);
        sim_post(hub, event);
    }
    ph_free(back);
}

/* A hub that is alone or fenced does not leave. */
static void answered(void *arg, struct ph_op *op)
{
    struct sim_hub *hub = arg;
    struct sim *sim = hub->node->sim;
    sim_note(sim, hub->node, "answer", "leave: %d", ph_op_result(op)->code);
    if (hub->dead)
        return;
    hub->ending = hub->hub.cluster->away;
    if (!hub->ending)
        return;
    struct comeback *back = ph_alloc(sizeof *back);
    *back = (struct comeback){.item.act = join, .node = hub->node, .generation = hub->generation};
    sim_at(sim, sim->now_us + hub->away_us, &back->item);
}

void sim_leave_for(struct sim_hub *hub, uint64_t away_us)
{
    struct sim *sim = hub->node->sim;
    struct ph_event *event = ph_event_create(PH_EVENT_LEAVE);
    sim_note(sim, hub->node, "fault", "is told to leave");
    event->op = ph_op_create();
    event->op->done_fn = answered;
    event->op->done_arg = hub;
    ph_op_put(event->op); /* its end is the function */
    hub->ending = true;
    hub->away_us = away_us;
    sim_check_goodbye(sim);
    sim_workload_burst(sim);
    sim_post(hub, event);
}

bool sim_is_forgetting(struct sim_hub *hub)
{
    const struct ph_cluster *cluster = hub->hub.cluster;
    bool is_new = cluster->generation != hub->generation;
    if ((cluster->forgetting || is_new) && !hub->has_left) {
        hub->has_left = true;
        sim_check_hub_ends(hub);
    }
    (void)sim_is_apart(hub);
    if (is_new) {
        hub->has_left = false;
        hub->generation = cluster->generation;
        hub->node->generations++;
        sim_check_hub_begins(hub);
    }
    return hub->has_left;
}

bool sim_is_apart(struct sim_hub *hub)
{
    const struct ph_cluster *cluster = hub->hub.cluster;
    bool meets = !cluster->met && sim_has(&hub->node->sim->config, SIM_QUIET);
    hub->apart = cluster->away || (hub->apart && cluster->in_view < 2);
    return hub->apart && (cluster->away || !meets);
}
