/*
 * The times of a hub whose nodes were started with different ones, as while they are changed node
 * by node. Each node uses the shortest:
 *
 *   heartbeat  of all members, also lost ones. A longer one would look like a death to them
 *   lease      of the view. With a longer one a member would start children that still run here
 *   silence    of the view: after it a node is not listed as reached. Otherwise the end of one node
 *              would look like a broken link of another
 *
 * The last two need the short heartbeat of all others, which only a member of the view is sure to
 * have caused. A node's `dead-after` stays its own, since it has to outlast the leases that it
 * gave.
 *
 * Only for the hub's actor.
 */
#ifndef PH_ENGINE_CLUSTER_TIMES_H
#define PH_ENGINE_CLUSTER_TIMES_H

#include <stdint.h>

struct ph_cluster;
struct ph_hub;
struct ph_member;
struct ph_text;
struct ph_unpack;

/* What a node was started with. Zeros: it has not told them. */
struct ph_times {
    uint64_t heartbeat_ms, lease_ms, dead_after_ms;
};

void ph_times_init(struct ph_cluster *, struct ph_times own);

/* The end of a hello; nothing for a member with an earlier protocol. */
void ph_times_pack(const struct ph_cluster *, const struct ph_member *to, struct ph_text *frame);
void ph_times_read(struct ph_hub *, struct ph_member *from, struct ph_unpack *frame);

/* Sets the times in use, after a hello or a change of the view. */
void ph_times_review(struct ph_hub *);

/* The end of the lease that the echo of a heartbeat of that time gives. A lease that was shortened
 * since counts from then, because the last slow heartbeat may be older than the whole new lease. */
uint64_t ph_times_lease_end_ms(const struct ph_cluster *, uint64_t echoed_ms);

#endif
