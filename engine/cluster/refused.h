/*
 * Messages that fail because their child is gone. A stop may leave hundreds of thousands, so they
 * are destroyed in slices. Each counts as dropped then, and its call is answered.
 *
 * Part of a hub's cluster half (cluster.h): only for the hub's actor.
 */
#ifndef PH_ENGINE_CLUSTER_REFUSED_H
#define PH_ENGINE_CLUSTER_REFUSED_H

#include "engine/hub/allowance.h"

struct ph_queue;
struct ph_routed_messages;

struct ph_refused {
    struct ph_refusal *first, *last;
    struct ph_allowance allowance;
};

/* Both take all messages, and destroy as many at once as the step allows. `why` is not copied. */
void ph_refused_add(struct ph_hub *, struct ph_routed_messages *, int code, const char *why);
void ph_refused_add_boxes(struct ph_hub *, struct ph_queue *, int code, const char *why);

void ph_refused_work(struct ph_hub *);
void ph_refused_end(struct ph_hub *); /* all the rest; calls of other nodes get no answer */

#endif
