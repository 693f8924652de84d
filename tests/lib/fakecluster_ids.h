/* Ids for tests of a fake cluster that need a child on a certain node. */
#ifndef PH_TESTS_LIB_FAKECLUSTER_IDS_H
#define PH_TESTS_LIB_FAKECLUSTER_IDS_H

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#include "tests/lib/fakecluster.h"

/* Finds an id that belongs to that node. */
static inline const char *id_at(const struct fake_cluster *c, int node, const char *name,
                                char id[16])
{
    for (int i = 0; i < 1000; i++) {
        snprintf(id, 16, "%s-%d", name, i);
        if (fc_owner(c, 0, id) == node)
            return id;
    }
    fail_msg("no id belongs to n%d", node + 1);
    return NULL;
}

#endif
