/* What tests of the strategies ask of a fake cluster, and of its children c-1, c-2, …. */
#ifndef PH_TESTS_LIB_FAKECLUSTER_MANY_H
#define PH_TESTS_LIB_FAKECLUSTER_MANY_H

#include "tests/lib/fakecluster.h"

/* The node begins with the cluster's options, and all settle. */
void fc_add(struct fake_cluster *, unsigned node);
/* `hub set` on that node, with a line for each option. Returns its code. */
int fc_set(struct fake_cluster *, unsigned node, const char *lines);
void fc_listen(struct fake_cluster *, unsigned node, const char *hook, ph_hook_fn, void *arg);
int fc_count_call(void *counter, const struct ph_hook_call *); /* a handler for an unsigned */

const char *fc_put_id(char id[16], unsigned number);
#define fc_id(number) fc_put_id((char[16]){0}, number) /* valid in the block */
/* Starts c-1 to c-COUNT from the first node, and all settle. */
void fc_start_many(struct fake_cluster *, unsigned count, const char *spec);
void fc_stop_many(struct fake_cluster *, unsigned count);
unsigned fc_count_on(const struct fake_cluster *, unsigned count, int node); /* without replicas */
/* The children there, without the saved losers that wait for the end of a fence. */
uint64_t fc_unsaved(const struct fake_cluster *, unsigned node);
/* Each has one primary and `copies` - 1 replicas that work, or else stand by, and all living nodes
 * know where they are. */
void fc_assert_copies(const struct fake_cluster *, unsigned count, unsigned copies, bool work);

#endif
