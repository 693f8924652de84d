/*
 * sync=gossip: a node sends changed placements to `gossip.recipients` members, which pass them on.
 * Part of a hub's cluster half (cluster.h); the hub's actor only.
 *
 * The members of the view form a tree for each origin, so a frame reaches each of them once, and in
 * order. A member takes it as if the origin had sent it, if it continues what it has of that log.
 * Its heartbeats tell the origin how much that is.
 *
 * Gossip is only the quick way. The direct stream of sync.c stays the reliable one, but waits and
 * skips what the member has. It is used as soon as the member lacks rows for half a heartbeat,
 * waits for the outcome of a request, or has another view. Intents always go directly, because
 * requests and moves rely on their order.
 */
#ifndef PH_ENGINE_CLUSTER_GOSSIP_H
#define PH_ENGINE_CLUSTER_GOSSIP_H

#include "engine/cluster/state.h"

/* The options or the view may have changed. While gossip is on, the log has a cursor for slot 0. */
void ph_gossip_review(struct ph_hub *);
void ph_gossip_fini(struct ph_cluster *);

/* Only while gossip is on: may the direct stream to the member wait? */
bool ph_gossip_serves(const struct ph_hub *, const struct ph_member *);
/* Sends the fields of a PLACEMENTS frame on their way. */
void ph_gossip_send(struct ph_hub *, const struct ph_text *rows);
/* Passes a GOSSIP frame on. Returns its origin and those fields; NULL: it is not to be read. */
struct ph_member *ph_gossip_relay(struct ph_hub *, const struct ph_member *from,
                                  struct ph_unpack *frame, struct ph_unpack *fields);
/* The member's heartbeat says that it has this node's log up to that number. */
void ph_gossip_note_has(struct ph_hub *, struct ph_member *, uint64_t number);

#endif
