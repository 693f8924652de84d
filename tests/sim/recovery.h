/*
 * The world `recovery`: hubs begin with `recovery.wait`, and the handlers of pre_recovery come
 * late or never, fail, or hang. The checks tell from the handlers' answers and the node's clock
 * alone whether a hub has to hold its children back.
 */
#ifndef PH_TESTS_SIM_RECOVERY_H
#define PH_TESTS_SIM_RECOVERY_H

#include <stdbool.h>
#include <stdint.h>

struct ph_hook_request;
struct ph_record;
struct sim;
struct sim_hub;
struct sim_instance;

/* Of one life of a hub. */
struct sim_recovery {
    uint64_t limit_ms;      /* on its clock */
    uint64_t ready_us;      /* until then the service that its handlers ask is down */
    uint64_t round;         /* the latest one, … */
    unsigned asked, passed; /* … how many handlers it has, and how many have succeeded */
    bool failed;            /* one of them has failed, or was late */
    uint64_t passed_us;     /* when the last one succeeded */
};

void sim_recovery_begin(struct sim_hub *);
void sim_recovery_ask(void *hub, const struct ph_hook_request *); /* of the exec port */
void sim_recovery_record(struct sim_hub *, const struct ph_record *);

/* An instance is made, or begins to act: on a node that is held only a move brings a child's first
 * one. */
void sim_check_recovered(const struct sim_instance *);
/* In a quiet world nothing waits once the hold is over. */
void sim_check_released(struct sim *);

#endif
