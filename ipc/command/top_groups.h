/*
 * The sums of `top by=FIELD`: one group for each value of a field. A child is in the group of each
 * of its tags. There are at most as many groups as values. For one thread.
 */
#ifndef PH_IPC_COMMAND_TOP_GROUPS_H
#define PH_IPC_COMMAND_TOP_GROUPS_H

#include "ipc/command/top_fields.h"

struct ph_top_groups {
    const char *field;
    void *tree; /* of tsearch(3), by name */
    struct ph_top_group **list;
    size_t count, capacity;
};

void ph_top_groups_fini(struct ph_top_groups *);
void ph_top_groups_add(struct ph_top_groups *, struct ph_top_child *);

/* Sorts by the sum of `field`, or by name if it has none. */
void ph_top_groups_sort(struct ph_top_groups *, const char *field, bool descending,
                        bool failures_first);

/* Begins the rows, and prints at most `limit` groups from `offset` on. */
struct ph_rows *ph_top_groups_print(const struct ph_top_groups *, struct ph_session *,
                                    uint64_t offset, uint64_t limit);

#endif
