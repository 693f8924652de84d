/*
 * Requests that wait until this node has met the others: `hub set`, `drain`, `undrain`, `leave`,
 * `quorum reset` and the orders of `migrations`. On a view of one they would be refused or do
 * nothing, `hub set` would be checked against this node's options instead of the hub's, and a reset
 * would count this node alone.
 *
 * Unlike jobs (meet.c) they also wait after the `join` of a node that is alone, and never longer
 * than the time-out of the meeting: `hub set` may be the cure for a node that is kept out.
 *
 * Their number has no limit of its own, and each `join` of a new endpoint begins that time anew.
 * Part of a hub's cluster half (cluster.h); the hub's actor only.
 */
#ifndef PH_ENGINE_CLUSTER_HELD_ORDERS_H
#define PH_ENGINE_CLUSTER_HELD_ORDERS_H

#include <stdbool.h>
#include <stdint.h>

struct ph_event;
struct ph_gated;
struct ph_hub;

struct ph_held_orders {
    struct ph_gated *first, *last; /* of events, in the order of their arrival */
    uint64_t joins_until_ms;       /* end of the wait after a `join`; 0: there is none */
};

/* Returns true if the request has to wait. Its contents have been moved out of the event then. */
bool ph_orders_hold(struct ph_hub *, struct ph_event *);
bool ph_orders_are_due(const struct ph_hub *);
/* The oldest one, if the wait is over, or NULL. The caller handles and destroys it. */
struct ph_event *ph_orders_release(struct ph_hub *);

/* Has its node called a new seed, which may yet answer? For any hub. */
bool ph_orders_await_seed(const struct ph_hub *);

void ph_orders_await_join(struct ph_hub *, uint64_t until_ms); /* its node calls a new seed */
void ph_orders_review(struct ph_hub *);                        /* with each review of the view */
void ph_orders_take_back_leaves(struct ph_hub *);              /* a `join` overtakes them */
void ph_orders_fail(struct ph_hub *);                          /* the hub ends */

#endif
