/*
 * The unread messages of a child: any number of senders, one reader at a time, at most
 * PH_MAILBOX_MAX messages. All zeros is an empty one. Nobody waits for a lock.
 *
 * It is a linked list whose two ends also count the messages that have passed them. So one atomic
 * instruction adds a message and keeps the limit, and the reader needs one only for the last
 * message. Two words are all that an idle child pays for it.
 */
#ifndef PH_ENGINE_CHILD_MAILBOX_H
#define PH_ENGINE_CHILD_MAILBOX_H

#include <stdatomic.h>

#include "engine/base/queue.h"
#include "engine/child/kind.h"

struct ph_mailbox {
    _Atomic uint64_t first; /* the oldest message, and how many were taken */
    _Atomic uint64_t last;  /* the newest one, and how many were added */
};

enum ph_mailbox_result {
    PH_MAILBOX_FULL,   /* the caller keeps the message */
    PH_MAILBOX_FIRST,  /* it was empty: the reader has to be woken */
    PH_MAILBOX_BEHIND, /* the sender of an earlier message does that, or has done so */
};

/* Any thread: adds a message and takes it over. The reader sees everything that the sender did
 * before. */
PH_MUST_CHECK enum ph_mailbox_result ph_mailbox_put(struct ph_mailbox *, struct ph_message_box *);

/* Any thread: the number of unread messages. It may include some that are taken meanwhile. */
unsigned ph_mailbox_count(const struct ph_mailbox *);

/* Reader: removes the oldest message. NULL if there is none, or if a sender has not finished adding
 * it or the next one. */
struct ph_message_box *ph_mailbox_take(struct ph_mailbox *);

/* Reader: must it come back without being woken? May be true while ph_mailbox_take returns NULL. */
bool ph_mailbox_has_more(const struct ph_mailbox *);

/* Reader: moves all messages to the end of `into`. Some remain if a sender has not finished. */
void ph_mailbox_forward(struct ph_mailbox *, struct ph_queue *into);

/* Reader: destroys all messages, as ph_message_box_destroy. */
void ph_mailbox_clear(struct ph_mailbox *, int code, const char *text);

#endif
