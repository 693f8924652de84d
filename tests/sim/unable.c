/* The world `unable`: which nodes lack what a child needs, and how they find that out. */
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "tests/sim/children.h"

/* Of each third child, at least one node can run it. */
void sim_draw_unable(struct sim *sim)
{
    uint64_t all = sim->config.nodes < 32 ? (UINT64_C(1) << sim->config.nodes) - 1 : UINT32_MAX;
    for (unsigned id = 0; id < sim->config.ids; id++) {
        bool special = sim_chance(&sim->lines, 330);
        uint64_t able = UINT64_C(1) << ph_prng_below(&sim->lines, sim->config.nodes) % 32;
        sim->unable[id] = special ? (uint32_t)(ph_prng_next(&sim->lines) & all & ~able) : 0;
        sim->unable[id] &=
            ~(uint32_t)sim_has(&sim->config, SIM_PLACED); /* n0 is within all rules */
    }
}

bool sim_is_able(const struct sim_node *node, unsigned id)
{
    return !(node->sim->unable[id] >> node->index % 32 & 1);
}

/* A look that finds its answer: about a hub that may have ended meanwhile. */
struct look {
    struct sim_item item; /* first */
    struct sim_node *node;
    uint64_t generation, number;
    unsigned id;
};

static void end_look(struct sim *sim, struct sim_item *item)
{
    struct look *look = ph_container_of(item, struct look, item);
    struct sim_hub *hub = look->node->hub;
    if (look->node->paused_until_us > sim->now_us) {
        sim_at(sim, look->node->paused_until_us, item);
        return;
    }
    if (hub && hub->life == look->generation) {
        struct ph_event *event = ph_event_create(PH_EVENT_LOOKED);
        char name[16];
        sim_id_name(look->id, name);
        event->note.id = ph_copy_text(name, strlen(name));
        event->note.number = look->number;
        if (!sim_is_able(look->node, look->id))
            event->note.text = ph_copy_text("no module", strlen("no module"));
        sim_post(hub, event);
    }
    ph_free(look);
}

/* Some hang for longer than anybody waits. */
void sim_look(void *context, struct ph_spec *spec, const char *id, uint64_t number)
{
    const struct sim_hub *hub = context;
    struct sim *sim = hub->node->sim;
    struct look *look = ph_alloc(sizeof *look);
    bool hangs = !sim->healing && sim_chance(&sim->lines, 50);
    (void)spec;
    look->item.act = end_look;
    look->node = hub->node;
    look->generation = hub->life;
    look->number = number;
    look->id = sim_id_of(id);
    sim_at(sim, sim->now_us + sim_exponential(&sim->lines, hangs ? 20000000 : 2000), &look->item);
}
