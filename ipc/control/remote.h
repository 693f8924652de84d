/*
 * Runs statements on another node: `logs`, `history` and `child` for a child that runs there, and
 * `events`, `conflicts` and `conflict show` with `node=NODE`, and the commands that gather a part
 * from each node (ipc/command/gather.h).
 *
 * A statement goes to the other node as a run frame of the control socket (frame.h), over the
 * links' service channel. Output, errors and the result come back as they are produced. The asking
 * side has no thread of its own: the thread of the session waits. The serving side has one thread
 * that starts, watches and joins a thread for each statement, at most PH_REMOTE_RUNS_MAX. It runs
 * only commands from a list. None of them changes anything or asks further nodes.
 *
 * States of a statement: asked, running, ended. The exit frame ends it. It is cancelled if the
 * asking side cancels it or its session with the node ends. If the serving node is lost, the asking
 * side notices within PH_REMOTE_CHECK_MS. At most PH_REMOTE_WINDOW bytes of output are in flight:
 * the serving side waits until the asking side has acknowledged some of them, so a slow reader does
 * not fill the memory of either node. An acknowledgement of no bytes is a probe: it is counted in
 * the serving session, whose command may answer in its output. Older nodes ignore it.
 */
#ifndef PH_IPC_CONTROL_REMOTE_H
#define PH_IPC_CONTROL_REMOTE_H

#include <stddef.h>
#include <stdint.h>

#include "engine/base/text.h"
#include "engine/prochub.h"
#include "ipc/command/session.h"

enum {
    PH_REMOTE_RUNS_MAX = 16,
    PH_REMOTE_WINDOW = 256 * 1024,
    PH_REMOTE_CHECK_MS = 250,
};

struct ph_remote;

/* The functions of the links that are needed here. They are called on any thread, do not wait, and
 * do not call back. */
struct ph_remote_port {
    /* The session with the node of that name; 0: there is none. */
    uint64_t (*find)(void *context, const char *node);
    /* Sends a frame and takes it over. Drops it if the peer is gone. */
    void (*send)(void *context, uint64_t peer, struct ph_text *frame);
};

/* `port` is borrowed until ph_remote_stop. */
PH_MUST_CHECK int ph_remote_start(struct ph_node *, const struct ph_remote_port *, void *context,
                                  struct ph_remote **);
struct ph_links;
struct ph_configuration;
/* The same with the links of the node. Uses their service channel until it is stopped. `lines` is
 * what this node's configuration names, for other nodes that ask, or NULL; it is borrowed too. */
PH_MUST_CHECK int ph_remote_start_links(struct ph_node *, struct ph_links *,
                                        struct ph_configuration *lines, struct ph_remote **);
/* Cancels all statements that are served, and waits for them. No thread may be asking any more.
 * NULL is allowed. */
void ph_remote_stop(struct ph_remote *);

/* Handles a frame from the service channel. Runs on the links' thread and does not wait. Invalid
 * frames are dropped. */
void ph_remote_receive(struct ph_remote *, uint64_t peer, const void *bytes, size_t length);

/* Runs a statement on the other node, and passes output and errors to the sink. Returns the result
 * of the statement. No message was printed for PH_EGONE (the child or conflict is not there),
 * PH_ECONNECTION, PH_ECANCELED, PH_ELIMIT and a PH_ETIMEOUT of the question's deadline. */
PH_MUST_CHECK int ph_remote_run(struct ph_remote *, const struct ph_remote_question *);

#endif
