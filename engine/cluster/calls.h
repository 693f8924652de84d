/*
 * Calls between nodes. The caller's node keeps the op under a *token*, which travels with the
 * message. The receiving node makes a *relay*: an op of its own, whose result it sends back with
 * that token. A node that forwards a call does both, so an answer takes the call's way backwards.
 *
 * A call that is forwarded to the node that it came from, because its child has moved there, gets a
 * token that contains the original one. That node then *reclaims* its op, and the answer needs no
 * link. An older node sees a token like any other.
 *
 * Part of a hub's cluster half (cluster.h): only for the hub's actor.
 */
#ifndef PH_ENGINE_CLUSTER_CALLS_H
#define PH_ENGINE_CLUSTER_CALLS_H

#include <stdbool.h>
#include <stdint.h>
#include <urcu/list.h>

#include "engine/base/limits.h"
#include "engine/base/table.h"

struct ph_hub;
struct ph_member;
struct ph_op;

/* The calls that other nodes will answer are in the table and in one list each, oldest first. */
struct ph_calls {
    struct ph_table by_token;
    struct cds_list_head to_member[PH_MEMBERS_MAX]; /* by slot */
    struct cds_list_head moving;                    /* with their child */
    struct cds_list_head lost;                      /* with their member; they fail in slices */
    uint64_t owed;                                  /* relays whose result is still to be sent */
};

void ph_calls_init(struct ph_calls *, uint64_t secret);
void ph_calls_fini(struct ph_hub *); /* none may wait any more */

/* Keeps the op until the member answers or is lost, and returns its token. `with_move`: the call
 * moves with its child, and until ph_calls_stay only the result of that move decides about it. */
uint64_t ph_calls_expect(struct ph_hub *, struct ph_op *, const struct ph_member *, bool with_move);
void ph_calls_stay(struct ph_calls *, uint64_t token);
/* Returns the op, which is not kept any more. NULL: it was answered. */
struct ph_op *ph_calls_take(struct ph_calls *, uint64_t token);
/* Fails the calls to a member: a slice now, the rest in ph_calls_work. */
void ph_calls_lose(struct ph_hub *, uint16_t member);
#define PH_CALL_LOST "the child's node was lost before it answered"
void ph_calls_work(struct ph_hub *);
void ph_calls_end(struct ph_hub *, int code, const char *why); /* fails all at once */

struct ph_op *ph_calls_relay(struct ph_hub *, const struct ph_member *, uint64_t token);
/* If the op is a relay, its result will not be sent: another node answers the call. May be NULL. */
void ph_calls_silence(struct ph_op *);
/* If the op is the relay of a call that has come back, ends it and returns the original. Otherwise
 * returns the op, which may be NULL. Only for a message that its sender cannot take back. */
struct ph_op *ph_calls_reclaim(struct ph_hub *, struct ph_op *);

#endif
