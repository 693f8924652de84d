/* What tests of the quorum ask of a fake cluster, and how its nodes end. */
#ifndef PH_TESTS_LIB_FAKECLUSTER_QUORUM_H
#define PH_TESTS_LIB_FAKECLUSTER_QUORUM_H

#include "tests/lib/fakecluster.h"

bool fc_is_fenced(const struct fake_cluster *, unsigned node);
uint64_t fc_fences(const struct fake_cluster *); /* fences that the living nodes have had */
uint64_t fc_size(const struct fake_cluster *, unsigned node); /* … from which it counts */
void fc_assert_sizes(const struct fake_cluster *, uint64_t size);
/* The node's process is told to end. */
struct ph_op *fc_begin_end(struct fake_cluster *, unsigned node);
uint64_t fc_end(struct fake_cluster *,
                unsigned node); /* … and has ended; returns how many ms later */

/* The step of loops over hundreds of cases. AddressSanitizer takes ten times as long for each, so
 * it gets a share of them. */
#ifdef __SANITIZE_ADDRESS__
enum { FC_STRIDE = 3 };
#else
enum { FC_STRIDE = 1 };
#endif

/* Runs for so long, and fails the test if a child starts that another node runs. */
void fc_run_as_one(struct fake_cluster *, uint64_t ms);
unsigned fc_sides(const struct fake_cluster *); /* different views of nodes that run children */

#endif
