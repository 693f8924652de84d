/*
 * Messages between nodes: how they find their child and keep their order.
 *
 * A message to a child on the sender's own node goes directly into the mailbox. All others pass
 * through the hub:
 *
 *   messages.c        where a message goes: to the child here, to another node, or waiting until it
 *                     is known where the child is
 *   message_order.c   the order: messages of one node to one child are handled once, in the order
 *                     in which they were sent
 *   congestion.c      the limit: how much another node has not read yet
 *   mail_lists.c      which children have messages that wait
 *   refused.c         messages whose child is gone
 *   calls.c           the way of an answer back to its caller
 *   parting.c         the last messages of an instance that has left
 *   flush.c           the end: nothing is in transit to a node that leaves
 *
 * While messages to a child are in transit, its direct *route* is closed: local senders then use
 * the hub too, so that their messages do not overtake others (ph_child.route).
 *
 * Part of a hub's cluster half (cluster.h): only for the hub's actor. Limits: PH_MAILBOX_MAX
 * messages that wait for one child, and as many early ones.
 */
#ifndef PH_ENGINE_CLUSTER_MESSAGES_H
#define PH_ENGINE_CLUSTER_MESSAGES_H

#include <stdbool.h>
#include <stdint.h>

#include "engine/base/pack.h"
#include "engine/child/kind.h"
#include "engine/cluster/calls.h"
#include "engine/cluster/mail_lists.h"
#include "engine/cluster/message_list.h"
#include "engine/cluster/parting.h"
#include "engine/cluster/refused.h"
#include "engine/hub/hooks.h"

struct ph_cluster;
struct ph_entry;
struct ph_hub;
struct ph_member;

/* A receive sequence: what one sender sends to a child, as the child's node sees it. */
struct ph_sequence {
    struct ph_sequence *next;
    uint64_t origin, stream;
    uint64_t expected; /* next expected number */
    /* Range of numbers that were given up, and may still arrive; 0: none. */
    uint64_t skipped, skipped_to;
    uint64_t begun_ms; /* arrival of its first message, or of the child that it came with */
    uint64_t used_ms;  /* arrival of its last message */
    uint64_t since_ms; /* since when messages are missing; 0: none are */
    struct ph_routed_message *early, *early_last; /* messages that arrived early, in order */
};

/* What the messages to one child need on this node, whether the child is here or not. */
struct ph_mail {
    struct ph_entry *entry;
    struct ph_mail_place place;
    /* This node's own send sequence to the child. */
    uint64_t stream;             /* its number; 0: there is none */
    uint64_t renewals, returns;  /* those of the hub when it began */
    uint64_t arrivals;           /* those of the hub at its last message */
    uint64_t born;               /* of the instance that this went to, see struct ph_claim */
    uint64_t sent;               /* number of its last message */
    uint64_t after, after_sent;  /* previous sequence, as in the messages */
    uint64_t sent_ms, sent_peer; /* time and session of the last message … */
    uint16_t sent_to;            /* … and the member that it was sent to; 0: none */
    bool anew; /* another instance may have received some messages, and it is unknown which ones */
    struct ph_sequence *sequences;
    unsigned early;                    /* number of early messages in all sequences */
    struct ph_routed_messages waiting; /* messages that wait until it is known where the child is */
};

/* The messages of a hub. */
struct ph_mail_desk {
    struct ph_mail_lists lists;
    struct ph_allowance out; /* of waiting messages that go on */
    struct ph_refused refused;
    struct ph_hub_timer timer; /* gives up missing messages, and tries again to send waiting ones */
    struct ph_parting parting;
    uint64_t flush_ms;          /* when the other nodes were asked for the flush; 0: not yet */
    uint64_t awaited_ms;        /* when a reachable one last had not answered */
    uint32_t route_keys;        /* last key given to a route */
    uint64_t renewals, returns; /* how often nodes were lost; how often they have returned */
    uint64_t arrivals;          /* how often a hub that was not known has entered the view */
    uint64_t early;             /* number of messages that arrived early */
    uint64_t lost_ms;           /* when a node or a session was lost last, perhaps with messages */
    struct ph_calls calls;
    uint64_t unread_max;                          /* PH_UNREAD_BYTES_MAX, but for tests */
    uint64_t dropped, gaps, doubled, congestions; /* counters for `stats` */
};

/* ---- Notifications --------------------------------------------------------------------------- */

void ph_mail_begin_anew(struct ph_cluster *); /* a node was lost */
/* A hub has entered the view: again after it was lost, or for the first time. */
void ph_mail_node_entered(struct ph_cluster *, bool again);
uint32_t ph_mail_next_route_key(struct ph_cluster *); /* for a child that begins here */

/* ---- messages.c -------------------------------------------------------------------------- */

/* Packs the beginning of a `mail` record: all but the content of the message. */
void ph_routed_message_pack_head(struct ph_text *records, const struct ph_routed_message *,
                                 const char *id, size_t length);
/* Delivers a message, forwards it, or keeps it until its way is known. Takes its content. */
void ph_mail_route(struct ph_hub *, const char *id, size_t length, struct ph_routed_message *);
/* Reads the receive sequences that arrive with a moving child. */
void ph_mail_take_sequences(struct ph_hub *, struct ph_entry *, struct ph_unpack *);
/* The child was created here. `moved`: it came by a move, with its sequences. */
void ph_mail_child_here(struct ph_hub *, struct ph_entry *, bool moved);
/* The child continues here, although its state was sent to the target of a move. */
void ph_mail_child_returned(struct ph_entry *);
/* The child is about to be removed here without a move, so that another node creates it anew. */
void ph_mail_pass_on(struct ph_hub *, struct ph_entry *);
/* The way to the child may have changed, so waiting messages are tried again. Moves call this when
 * they pause or resume the child. */
void ph_mail_look(struct ph_hub *, struct ph_entry *);
/* The mailbox of an ended instance: its messages wait, before all others; or they fail. */
void ph_mail_collect(struct ph_hub *, struct ph_entry *, struct ph_child *);
void ph_mail_refuse_unread(struct ph_hub *, struct ph_child *);
#define PH_MAIL_UNREAD "the child was stopped before it read the message"
/* This node leaves and has no children any more. Returns true when all messages that were in
 * transit to it were forwarded and its relays have answered, or it is out of time. The first call
 * asks all members for a flush, whose answers count until it is forgotten. */
bool ph_mail_has_ended(struct ph_hub *);
void ph_mail_forget_flush(struct ph_cluster *);
void ph_mail_flush_again(struct ph_member *); /* its answer so far does not count */
void ph_mail_pack_flush(struct ph_text *records, uint64_t token);
/* Answers the flush of another node, behind everything that this node has sent to it. */
void ph_mail_answer_flush(struct ph_member *, uint64_t token);

/* Takes the unread messages of a paused child, so that they move with it. Calls among them stay
 * registered here, so that their callers get the answer of the target. `with_calls`: also the first
 * calls that wait for it. */
void ph_mail_take_unread(struct ph_hub *, struct ph_child *, uint16_t member, bool with_calls,
                         struct ph_routed_messages *);
void ph_mail_pack_unread(struct ph_text *, const struct ph_routed_messages *);
/* The move has failed: puts the messages back into the mailbox of `child`, or lets them wait for a
 * way if it is NULL. Empties the list. */
void ph_mail_give_back(struct ph_hub *, struct ph_entry *, struct ph_child *,
                       struct ph_routed_messages *);
/* The move has succeeded: the target has the messages. Empties the list. */
void ph_mail_forget_unread(struct ph_hub *, struct ph_routed_messages *);
/* The target was lost, and may have handled the messages. To handle none twice, they are dropped.
 * Empties the list. */
void ph_mail_lose_unread(struct ph_hub *, struct ph_routed_messages *);

/* The same on the target. The messages are unpacked, and put into the mailbox once the child runs.
 * If it does not start, they are dropped silently, because the source still has them. */
bool ph_mail_unpack_unread(struct ph_hub *, struct ph_member *, struct ph_unpack *,
                           struct ph_routed_messages *);
void ph_mail_move_unread(struct ph_routed_messages *to, struct ph_routed_messages *from);
void ph_mail_put_unread(struct ph_hub *, struct ph_child *, struct ph_routed_messages *);
void ph_mail_disown(struct ph_routed_messages *);

void ph_mail_go_on(struct ph_hub *); /* a member is linked, or has room again: sends what waits */
void ph_mail_drop(struct ph_hub *, struct ph_entry *, int code, const char *why); /* all of them */
void ph_mail_lost(struct ph_hub *, uint16_t member);
static inline bool ph_mail_has_work(const struct ph_mail_desk *desk)
{
    return desk->lists.round_left || desk->refused.first ||
           desk->calls.lost.next != &desk->calls.lost;
}
void ph_mail_work(struct ph_hub *); /* a slice of the round, and of what has to fail */
void ph_mail_end(struct ph_hub *);  /* of the hub: messages and calls that wait fail */
void ph_mail_fini(struct ph_hub *);

/* ---- message_order.c ------------------------------------------------------------------------- */

/* Gives a message of this node the next number. `to`: the member that it is sent to; NULL: it stays
 * here. */
void ph_order_stamp(struct ph_hub *, struct ph_mail *, struct ph_routed_message *,
                    const struct ph_member *to);
/* The placements may have changed: notes the instance that has got this node's messages. */
void ph_order_look(const struct ph_cluster *, struct ph_mail *);
/* A message has reached the node of its child: appends all messages that can be delivered now to
 * `due`. */
void ph_order_receive(struct ph_hub *, struct ph_mail *, const struct ph_routed_message *,
                      struct ph_routed_messages *due);
/* Have all messages of this node to the local child arrived? Then its send sequence ends, and the
 * direct route may be opened. */
bool ph_order_own_came(struct ph_hub *, struct ph_mail *);
/* Gives up messages that were missing for too long. Returns the time of the next call, or
 * PH_NEVER. */
uint64_t ph_order_give_up(struct ph_hub *, struct ph_mail *, struct ph_routed_messages *due);
/* Takes all early messages, in order, and forgets the sequences: the child is not here any more. */
void ph_order_take_early(struct ph_hub *, struct ph_mail *, struct ph_routed_messages *);
/* The same for the sequence of this node alone. */
void ph_order_take_own(struct ph_hub *, struct ph_mail *, struct ph_routed_messages *);
/* Adds a tally for each receive sequence to the waiting messages: its last number, without content.
 * The receiver of a tally waits for no message up to that number. */
void ph_order_add_tallies(const struct ph_hub *, struct ph_mail *);
/* Packs the receive sequences for a move of the child: origin, sequence, next number and range
 * given up of each. Unused ones are left out. */
void ph_order_pack(const struct ph_hub *, const struct ph_mail *, struct ph_text *);
bool ph_order_unpack(struct ph_hub *, struct ph_mail *, struct ph_unpack *);

#endif
