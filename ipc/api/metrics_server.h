/*
 * Serves the metrics of a node (metrics.h) at /metrics, by libmicrohttpd on one thread of its own.
 *
 * Limits: PH_METRICS_CLIENTS_MAX connections, each closed after PH_METRICS_IDLE_S without traffic.
 * Started and stopped by the owner of the node.
 */
#ifndef PH_IPC_API_METRICS_SERVER_H
#define PH_IPC_API_METRICS_SERVER_H

#include "engine/base/text.h"
#include "engine/prochub.h"

enum { PH_METRICS_CLIENTS_MAX = 32, PH_METRICS_IDLE_S = 10 };

struct ph_linking;
struct ph_metrics_server;

/* `address` is "[ADDRESS:]PORT". `linking` is borrowed until the stop. */
PH_MUST_CHECK int ph_metrics_server_start(struct ph_node *, struct ph_linking *,
                                          const char *address, struct ph_metrics_server **,
                                          struct ph_error *);
void ph_metrics_server_url(const struct ph_metrics_server *, struct ph_text *out);
void ph_metrics_server_stop(struct ph_metrics_server *); /* NULL is fine */

#endif
