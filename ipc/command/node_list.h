/* The members of a hub as people see them: for `nodes`, ph_nodes and the metrics. Any thread. */
#ifndef PH_IPC_COMMAND_NODE_LIST_H
#define PH_IPC_COMMAND_NODE_LIST_H

#include "ipc/prochub.h"

struct ph_links;

/* Calls `fn` for each, outside of read sections, until it returns false. `links` may be NULL. */
void ph_node_list(struct ph_hub *, struct ph_links *,
                  bool (*fn)(void *arg, const struct ph_node_item *), void *arg);

#endif
