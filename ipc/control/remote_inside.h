/*
 * Shared by the asking side (remote.c) and the serving side (remote_serve.c).
 *
 * A message is a u8 version, a u64 number of the question (little endian, unique on the asking
 * side) and a frame of frame.h. Two names precede a run frame, each as a u8 length and bytes: the
 * asking node and the hub.
 */
#ifndef PH_IPC_CONTROL_REMOTE_INSIDE_H
#define PH_IPC_CONTROL_REMOTE_INSIDE_H

#include <pthread.h>
#include <stdbool.h>

#include "engine/base/limits.h"
#include "engine/base/waiter.h"
#include "ipc/command/session.h"
#include "ipc/control/frame.h"
#include "ipc/control/remote.h"

enum {
    PH_REMOTE_VERSION = 1,
    PH_REMOTE_HEADER = 9,
    /* Received bytes that the asking thread has not read yet. */
    PH_REMOTE_IDLE_MAX = 64 * 1024 + PH_REMOTE_WINDOW,
};

/* A statement that runs on another node. It is on the stack of the asking thread, and in the list
 * `asks`. */
struct ph_remote_ask {
    struct ph_remote_ask *next;
    uint64_t number, peer;
    struct ph_waiter *waiter;
    struct ph_text in; /* received frames that are not handled yet */
    uint64_t probes;   /* that were sent */
};

/* A statement that runs here for another node. */
struct ph_remote_run {
    struct ph_remote_run *next;
    struct ph_remote *remote;
    uint64_t number, peer;
    char node[PH_NAME_MAX + 1], hub[PH_NAME_MAX + 1];
    struct ph_frame_run statement;
    struct ph_session session;
    struct ph_sink sink;
    pthread_t thread;
    bool started; /* only for the serving thread */

    /* Under the lock. */
    size_t under_way; /* output bytes that the asking side has not acknowledged */
    bool ended;
};

struct ph_remote {
    struct ph_node *node;
    const struct ph_remote_port *port;
    void *context;
    struct ph_links *links;         /* NULL: the port is not that of the links */
    pthread_t thread;               /* the thread of the serving side */
    struct ph_configuration *lines; /* what this node's configuration names, or NULL */

    pthread_mutex_t lock; /* guards the rest; never held while the port is called */
    pthread_cond_t cond;
    struct ph_remote_ask *asks;
    struct ph_remote_run *runs;
    unsigned run_count;
    uint64_t last_number;
    bool stop;
};

/* ---- remote_serve.c */
/* Writes the header of a message. A frame has to follow. */
void ph_remote_begin(struct ph_text *, uint64_t number);
/* Sends a message with one frame. */
void ph_remote_say(struct ph_remote *, uint64_t peer, uint64_t number, enum ph_frame_type,
                   const void *bytes, size_t length);

/* Handles a run, cancel or credit frame. In `bytes`, the two names precede a run frame. */
void ph_remote_serve(struct ph_remote *, uint64_t peer, uint64_t number, const char *bytes,
                     size_t length);
PH_MUST_CHECK int ph_remote_serve_start(struct ph_remote *);
void ph_remote_serve_stop(struct ph_remote *);

#endif
