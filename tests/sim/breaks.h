/*
 * The world `breaks`: sessions end while both nodes go on, as when the queue of a link overflows.
 */
#ifndef PH_TESTS_SIM_BREAKS_H
#define PH_TESTS_SIM_BREAKS_H

#include <stdbool.h>

struct sim;
struct sim_node;

/* Ends their session; `node` sees it first. Returns false if its hub has none with `other`. */
bool sim_break_session(struct sim_node *node, const struct sim_node *other);

/* In that world: breaks one every few seconds, until the healing. */
void sim_breaks_begin(struct sim *);

#endif
