/*
 * The figures of a node in the text format of Prometheus (docs/metrics.md).
 *
 * Their number grows with hubs, members and hook handlers, never with children. Each hub spends one
 * step on them. For any thread but a worker.
 */
#ifndef PH_IPC_API_METRICS_H
#define PH_IPC_API_METRICS_H

#include "engine/base/text.h"
#include "engine/prochub.h"

enum { PH_METRICS_WAIT_MS = 2000 }; /* for all hubs together */

struct ph_links;

/* Appends them. `links` may be NULL. A hub that does not answer in time has prochub_hub_up 0, and
 * only the figures of its last snapshot. */
void ph_metrics_write(struct ph_node *, struct ph_links *, struct ph_text *out);

#endif
