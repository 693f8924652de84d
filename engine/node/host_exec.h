/*
 * The connection between a hub and its children: the exec port, through which the hub acts on them,
 * and the functions of struct ph_child_host, through which they reach the hub.
 */
#ifndef PH_ENGINE_NODE_HOST_EXEC_H
#define PH_ENGINE_NODE_HOST_EXEC_H

#include "engine/node/host.h"

/* The `context` of its functions is the host. */
extern const struct ph_exec_port ph_host_exec_port;

/* For struct ph_child_host. */
void ph_host_report(struct ph_child *, struct ph_child_report *);
void ph_host_report_many(struct ph_child_host *, struct ph_plain_reports *);
struct ph_child *ph_host_find_rcu(struct ph_child_host *, const char *id);
int ph_host_send(struct ph_child_host *, const char *id, const void *data, size_t length);

/* Hub's actor: sets the time until which prochub-keeper lets the hub's OS processes run. */
void ph_host_lease(void *host, uint64_t until_ms);
/* Hub's actor: ignores the results of all checks that are still in progress. */
void ph_host_close_looks(struct ph_host *);

#endif
