/* The events of the node that concern the fence of a hub (fence.c). Only for the hub's actor. */
#ifndef PH_ENGINE_CLUSTER_FENCE_H
#define PH_ENGINE_CLUSTER_FENCE_H

struct ph_event;
struct ph_hub;

void ph_cluster_on_name_taken(struct ph_hub *, struct ph_event *);
/* The hub has the handlers that it begins with. So they can be told that it is fenced. */
void ph_cluster_on_prepared(struct ph_hub *, struct ph_event *);

#endif
