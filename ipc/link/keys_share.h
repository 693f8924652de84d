/*
 * Nodes with keys tell each other their lists (keys.h), over the service channel of the links: when
 * a session opens, and when a list has changed. So a key that one node allows or revokes reaches
 * all.
 *
 * A frame is the byte PH_KEYS_FRAME and the packed list. A list with news is written to the disk by
 * a thread of its own, since a disk may take its time and the links' thread has none. A write that
 * fails is said with the event `keys_unsaved`, and repeated until it succeeds. One that is denied
 * waits for the next change.
 *
 * Only for the links' thread.
 */
#ifndef PH_IPC_LINK_KEYS_SHARE_H
#define PH_IPC_LINK_KEYS_SHARE_H

#include <pthread.h>
#include <stdatomic.h>

#include "ipc/link/keys.h"

enum { PH_KEYS_FRAME = 'K' };

struct ph_keys_share {
    struct ph_keys *keys; /* NULL: links without keys */
    pthread_t writer;
    bool writes;       /* there is a thread to join */
    bool due;          /* the files may lack something */
    uint64_t again_ms; /* earliest time of the next write */
    uint64_t version;  /* of the list when the last one began */
    uint64_t said;     /* the last version whose failure was said */
    /* Set by the writer. Relaxed, because the other two are read only after the join. */
    atomic_bool ended;
    int rc;
    struct ph_error error;
};

void ph_keys_share_put(const struct ph_keys_share *, struct ph_text *frame);
/* Is that frame for this file? */
bool ph_keys_share_is(const struct ph_keys_share *, const void *bytes, size_t length);
/* Reads a frame. Returns whether the list has changed: then the other nodes have to be told. */
bool ph_keys_share_take(struct ph_keys_share *, const void *bytes, size_t length);

/* The list has changed, so the next turn writes it. */
void ph_keys_share_changed(struct ph_keys_share *);
/* Never waits for the disk. Returns the milliseconds until the next turn; -1: none is needed. */
int ph_keys_share_turn(struct ph_keys_share *, struct ph_node *, uint64_t now_ms);
/* Tries once more to write what the files lack. */
void ph_keys_share_fini(struct ph_keys_share *);

#endif
