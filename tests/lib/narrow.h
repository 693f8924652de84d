/* Narrow pipes of a fake cluster: its first node sends rows and repairs through them only while
 * the cluster has `turns` left. A turn is one step on one pipe. Other frames pass as usual. */
#ifndef PH_TESTS_LIB_NARROW_H
#define PH_TESTS_LIB_NARROW_H

#include "tests/lib/fakecluster.h"

/* `to` is a bit set of nodes. There is no turn at first. */
void narrow_begin(struct fake_cluster *, unsigned to);
/* Runs for whole seconds, with a turn a second for each narrow pipe. */
void narrow_run(struct fake_cluster *, uint64_t ms);

#endif
