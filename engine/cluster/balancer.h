/*
 * distribution=balancer: a child that has no node yet goes to one with a low load, and stays there.
 * Part of a hub's cluster half (cluster.h); the hub's actor only, unless a function says otherwise.
 *
 * Each node samples its machine every `balancer.push_interval`, keeps its own history, and sends
 * the score of that to the *leader*: the member whose hub has run longest. The leader sends all
 * scores to all members, so they choose the same node for a child. Each member derives the leader
 * from its view, so there is a new one as soon as the old one is out, and no history is lost.
 *
 * Members may have different scores for a moment. As in spread.h that does no harm: they only
 * decide where the node that has a child moves it.
 */
#ifndef PH_ENGINE_CLUSTER_BALANCER_H
#define PH_ENGINE_CLUSTER_BALANCER_H

#include "engine/cluster/state.h"

/* The options or the view may have changed. Returns the leader's slot; PH_NO_MEMBER: no balancer.
 */
uint16_t ph_balancer_review(struct ph_hub *);
void ph_balancer_on_load(struct ph_hub *, struct ph_event *);
void ph_balancer_fini(struct ph_hub *);

#endif
