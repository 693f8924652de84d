/*
 * Resets the connections that a living node gives up.
 *
 * Peers take the close of the connection on which a node sends for the end of its process
 * (link_probe.h). But libzmq also closes one whose ping got no answer. So the node holds a copy of
 * the descriptor, which keeps the connection open until the node aborts it, or ends.
 *
 * Holds one descriptor. Only for the links' thread.
 */
#ifndef PH_IPC_LINK_LINK_ABORT_H
#define PH_IPC_LINK_LINK_ABORT_H

#include "engine/spec/endpoint.h"

/* Zeros: it holds none. */
struct ph_link_hold {
    bool held; /* then `copy` is open */
    int copy;
};

/* libzmq has connected `fd` to `peer`. It may have closed it since, so a descriptor that is
 * something else now is left alone. If none is left for the copy, every end of the connection is a
 * reset, and peers notice the end of the node only after `dead-after`. */
void ph_link_hold(struct ph_link_hold *, int fd, const struct ph_endpoint *peer);
/* The connection is reset as soon as libzmq has closed it, too. */
void ph_link_abort(struct ph_link_hold *);
/* The node ends: the connection is closed after the last frames. */
void ph_link_release(struct ph_link_hold *);

#endif
