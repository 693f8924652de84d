/*
 * Messages that pass through the hub, and lists of them. For the hub's actor only.
 *
 * A dropped message leaves its number, so that no receiver waits for it. Consecutive ones share an
 * item of a list, so a flood that finds no room takes no memory either.
 */
#ifndef PH_ENGINE_CLUSTER_MESSAGE_LIST_H
#define PH_ENGINE_CLUSTER_MESSAGE_LIST_H

#include <stdbool.h>
#include <stdint.h>

struct ph_message_box;

/* A message that passes through the hub, with what its receivers need to keep the order. */
struct ph_routed_message {
    struct ph_routed_message *next;
    struct ph_message_box *box; /* owned; NULL: it was dropped, and only its number counts */
    /* Its sender, the send sequence and the number in that; origin 0: not numbered yet. */
    uint64_t origin, stream, number;
    uint64_t after, after_sent; /* the sender's previous sequence (0: none), and its last number */
    uint64_t more;              /* in a list: so many dropped ones follow this dropped one */
    uint64_t token;             /* number of its call, while another node has a copy; 0: none */
    unsigned hops;              /* number of nodes that have forwarded it */
};

/* A list of messages, which owns them. */
struct ph_routed_messages {
    struct ph_routed_message *first, **last;
    struct ph_routed_message *ranges; /* first of the dropped ones at its end; NULL: none */
    unsigned count;                   /* of items */
};

void ph_routed_messages_init(struct ph_routed_messages *);
void ph_routed_messages_add(struct ph_routed_messages *, const struct ph_routed_message *copied);
bool ph_routed_messages_take(struct ph_routed_messages *, struct ph_routed_message *first);
/* Moves all of `earlier` to the front, in constant time. */
void ph_routed_messages_put_first(struct ph_routed_messages *, struct ph_routed_messages *earlier);

#endif
