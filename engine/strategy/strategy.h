/*
 * The built-in strategies. Each is one file of this folder, and fills a table of the public header,
 * as an embedder would. They decide; the folders above carry the decisions out (decision 0021).
 * Pure functions, any thread.
 *
 * The defaults of a hub ask no table, so they cost nothing: the hash is rendezvous.h itself.
 */
#ifndef PH_ENGINE_STRATEGY_STRATEGY_H
#define PH_ENGINE_STRATEGY_STRATEGY_H

#include "engine/strategies.h"

extern const struct ph_placer ph_placer_by_rules;          /* placer.c */
extern const struct ph_balancer ph_balancer_by_load;       /* balancer.c */
extern const struct ph_redundancy ph_redundancy_by_factor; /* replica.c */
extern const struct ph_mover ph_mover_hot;                 /* hot.c */
extern const struct ph_relay ph_relay_tree;                /* gossip.c */
extern const struct ph_quorum_rule ph_quorum_static;       /* static.c */
extern const struct ph_quorum_rule ph_quorum_dynamic;      /* dynamic.c */

/* The quotient, kept between 0 and 1. */
static inline double ph_share(double part, double whole)
{
    return part >= whole ? 1 : part > 0 ? part / whole : 0;
}

/* PH_EUSAGE: one of an embedder's tables lacks a function. */
PH_MUST_CHECK int ph_strategies_check(const struct ph_strategies *own, struct ph_error *);
/* These with the built-in tables in the place of missing ones. `distribution` may stay NULL. */
struct ph_strategies ph_strategies_complete(const struct ph_strategies *own);
/* The same for the functions of a placer. */
struct ph_placer ph_placer_complete(const struct ph_placer *);

#endif
