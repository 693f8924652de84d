/*
 * The messages that wait to be sent to one peer, and their order. For the files mesh*.c.
 *
 * Each hub has a *subqueue*, and the subqueues take turns (round robin). So the backlog of one hub
 * delays neither the calls nor the goodbye of another. A turn ends between two messages, and never
 * between an attachment and its message, since the receiver has room for only one of each. What a
 * subqueue has sent beyond its turn counts against the next ones (surplus round robin).
 *
 * The node itself, with the name "", has a subqueue too. Its questions are about what the hubs have
 * sent before, so each of its messages goes when it is the oldest one.
 *
 * The caller limits the bytes. The time of a call grows with the number of subqueues.
 */
#ifndef PH_IPC_LINK_MESH_QUEUE_H
#define PH_IPC_LINK_MESH_QUEUE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "engine/base/loan.h"
#include "engine/base/text.h"

struct ph_mesh_message {
    struct ph_mesh_message *next;
    struct ph_text bytes;
    struct ph_loan *loan; /* an attachment has this instead of `bytes` */
    size_t at;            /* bytes that are in frames already */
    uint64_t checksum;    /* of an attachment, so far */
    uint64_t number; /* rises in the order in which the messages of all subqueues were queued */
    unsigned flags;
    bool is_mail; /* of the class PH_LINK_MAIL */
};

/* Exists while it has a message. */
struct ph_mesh_subqueue {
    struct ph_mesh_subqueue *next;
    struct ph_mesh_message *first, **end;
    uint64_t turn_bytes; /* sent in this turn, or ahead of it */
    size_t hub_length;
    char hub[];
};

/* Begins zeroed. */
struct ph_mesh_queue {
    struct ph_mesh_subqueue *subqueues; /* the first one has its turn; NULL: nothing waits */
    uint64_t numbers;
};

/* Takes the message, which is allocated. */
void ph_mesh_queue_put(struct ph_mesh_queue *, const char *hub, struct ph_mesh_message *);
/* The first message of the first subqueue has been sent: frees it, and chooses the next one. */
void ph_mesh_queue_pop(struct ph_mesh_queue *);
void ph_mesh_queue_fini(struct ph_mesh_queue *);

#endif
