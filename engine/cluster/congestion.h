/*
 * Flow control for what users send to a member: messages to its children, and dispatched events.
 *
 * A hub may produce them faster than another one reads them. So it counts how much the member has
 * not read yet, wherever that lies: on the link, or in the member's queue. At the limit the member
 * is *congested*, and the API refuses more for it until a quarter has been read. Nothing is held
 * back here, since moves, stops and goodbyes rely on the order of the stream. But messages that
 * have passed the API before may be more than the link holds. Those that have waited for their
 * child wait on while the congestion is *severe*. Those in the hub's queue join them only if the
 * link is about to overflow, since they are released in a burst that can overrun a mailbox.
 *
 * The member tells how far it has read by its answer to a *probe*: a flush request (flush.c) whose
 * token is a position in the stream. Nodes of every version answer that.
 *
 * Part of a hub's cluster half (cluster.h): only for the hub's actor.
 */
#ifndef PH_ENGINE_CLUSTER_CONGESTION_H
#define PH_ENGINE_CLUSTER_CONGESTION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct ph_hub;
struct ph_member;

/* Each message or event counts so many bytes more, for the memory that it takes on its way. */
enum { PH_RECORD_OVERHEAD = 128 };

/* Positions in what was sent to a member. They go on over sessions, since answers may be late. */
struct ph_unread {
    uint64_t sent, probed, read;
    uint64_t probed_ms;
    uint64_t backlog, rise; /* while this hub ends: the link's last one, and the sum of its rises */
    uint32_t session;       /* in which `read` was set */
    bool severe;            /* the limit was exceeded by an eighth, and still is exceeded */
    bool eased;             /* that has ended */
    bool overflows;         /* it is severe, and the link itself has as much queued as the limit */
};

/* A frame with so many messages or events has been sent. */
void ph_congestion_sent(struct ph_hub *, struct ph_member *, size_t bytes, uint32_t records);
/* The member has answered that token, which may be a probe. */
void ph_congestion_answered(struct ph_hub *, struct ph_member *, uint64_t token);
/* After a batch of steps: a congestion ends with its session, and a lost probe is repeated. */
void ph_congestion_review(struct ph_hub *, struct ph_member *);
/* Does a flood on the link keep moves to that member from beginning? Asked while they wait. */
bool ph_congestion_holds_moves(const struct ph_hub *, struct ph_member *);
/* Has it ceased to be severe since the last call? */
bool ph_congestion_has_eased(struct ph_unread *);

#endif
