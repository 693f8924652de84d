/*
 * Requests from all nodes for a few ids, so that they get into each other's way. Each is watched
 * until it is answered.
 */
#ifndef PH_TESTS_SIM_WORKLOAD_H
#define PH_TESTS_SIM_WORKLOAD_H

#include "tests/sim/sim.h"

/* A request that waits for its answer. */
struct sim_request {
    struct sim_request *next, **link;
    struct sim *sim;
    struct sim_hub *hub;
    enum ph_event_type verb;
    unsigned id;                       /* SIM_IDS_MAX: of none */
    uint64_t many;                     /* … or of several, a bit for each */
    uint64_t mark, began_us, began_ms; /* ms: on the hub's clock */
    struct ph_version version;         /* what the hub knew of the id when it was asked, … */
    unsigned known_on; /* … and where it ran as far as it knew; SIM_NODES_MAX: nowhere */
    uint64_t known_epoch;
    struct ph_spec *spec; /* of a start; referenced */
    uint64_t message;     /* of a call: its number */
    uint64_t asked;       /* how often the child was asked for anything, with this */
    bool contested;       /* others were not answered yet */
};

static inline bool sim_is_for(const struct sim_request *request, unsigned id)
{
    return request->id == id || request->many >> id & 1;
}

void sim_add_id(struct ph_ids *, unsigned id);
struct ph_spec *sim_workload_spec(struct sim *, unsigned id); /* draws one */
/* A request for those children, which the caller completes and posts. Only that it is answered is
 * checked. */
struct ph_event *sim_workload_for_many(struct sim_hub *, enum ph_event_type verb, uint64_t ids);

/* Each asks the hub for one thing; it must be alive. A spec is moved. */
void sim_workload_replace(struct sim_hub *, unsigned id, struct ph_spec *);
void sim_workload_target(struct sim_hub *, enum ph_event_type verb, unsigned id);
/* `node` SIM_NODES_MAX: its pin is taken away. */
void sim_workload_pin(struct sim_hub *, unsigned id, unsigned node);
void sim_workload_pin_many(struct sim_hub *, unsigned id, unsigned count, unsigned node);
/* A cast or a call. */
void sim_workload_mail(struct sim_hub *, unsigned id);
/* In the world `busy`: messages from all nodes, for about as long as a move takes. */
void sim_workload_burst(struct sim *);
/* What the node asks for when its hub begins. */
void sim_workload_lines(struct sim_hub *);
void sim_workload_begin(struct sim *);
/* No more requests; drains that are left are taken back, but for one at most. */
void sim_workload_end(struct sim *);
/* All is healed: only moves and messages. */
void sim_workload_calm(struct sim *);

/* A hub is asked nothing more for a child then, so that the checks know who wrote its intents. */
bool sim_workload_waits_for(const struct sim_hub *, unsigned id);
/* Is such a request for the child still unanswered? */
bool sim_workload_is_open(const struct sim *, enum ph_event_type verb, unsigned id);

/* Has the hub decided a start or a stop whose answer is still to be given? */
bool sim_workload_is_promising(const struct sim_hub *);

/* Locks the hub's gate for all that can be held. */
void sim_workload_lock(struct sim_hub *, uint64_t for_ms);
/* Adds a handler to that hook. Its calls come to sim_exec_port. */
void sim_workload_add_hook(struct sim_hub *, const char *hook, uint64_t timeout_ms);

#endif
