/* The children of a fake cluster (fakecluster.h), which do as their node's switches say. */
#ifndef PH_TESTS_LIB_FAKECLUSTER_CHILDREN_H
#define PH_TESTS_LIB_FAKECLUSTER_CHILDREN_H

#include "engine/hub/hub.h"

/* What a child with the arguments `timed` says of its last start, as OS processes do. */
enum { FC_TIMED_START_MS = 3000 };

/* The tail of a child. */
struct fc_kid {
    bool runs; /* an instance is there, up or not */
    bool standby;
    unsigned renewals; /* how often it was told a higher epoch */
    unsigned resumes;  /* … and that there is a lease again */
    char state[128];
    uint64_t heard;   /* messages, over all its instances: the number of its ballast */
    uint64_t handled; /* … and since it came to this node */
    struct ph_queue unread;
};

extern const struct ph_exec_port fc_exec_port; /* its context is the node */
const struct ph_kind *fc_kind_of(const struct ph_spec *);

struct fake_cluster;
/* Children have the spec of a module. These get that of an OS process; waits until that is done. */
void fc_replace_by_programs(struct fake_cluster *, unsigned node, const char *ids);

#endif
