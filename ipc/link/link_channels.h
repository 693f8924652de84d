/*
 * The sending side of the transport over ZeroMQ (link_zmq.h). Each channel has a DEALER socket with
 * a monitor. It finds the address and the key of its peer, connects again after a failure, and
 * tells the mesh what came of it.
 *
 * Uses the caller's memory. Only for the links' thread. Unknown numbers of channels are ignored.
 */
#ifndef PH_IPC_LINK_LINK_CHANNELS_H
#define PH_IPC_LINK_LINK_CHANNELS_H

#include "ipc/link/link_curve.h"
#include "ipc/link/mesh.h"
#include "ipc/link/named_host.h"

struct ph_channels {
    /* The caller sets these, and the rest to zeros. */
    void *context;
    struct ph_curve *curve;
    int epoll_fd; /* reports the values of link_socket.h */
    int listener; /* of this node, to recognise its own address */

    struct ph_channel *list; /* sorted by number */
    size_t count, room;
    bool fresh;                 /* some channel is fresh */
    uint64_t probe_ms;          /* earliest turn of a probe; 0: all are idle */
    unsigned monitors;          /* created so far, for their names */
    struct ph_lookups *lookups; /* NULL: no name was looked up yet */
    struct ph_known_hosts known;
};

/* Frames that were sent shortly before still get some time to leave. */
void ph_channels_fini(struct ph_channels *);

/* As those of struct ph_transport. */
void ph_channels_open(struct ph_channels *, uint32_t number, const char *endpoint,
                      const char *name);
void ph_channels_close(struct ph_channels *, uint32_t number);
void ph_channels_doubt(struct ph_channels *, uint32_t number);
bool ph_channels_may_run(struct ph_channels *, uint32_t number);
void ph_channels_transmit(struct ph_channels *, uint32_t number, const void *bytes, size_t length);

/* News from the receiving side: the peer sends on a new connection, or has closed that one. */
void ph_channels_peer_sends(struct ph_channels *, uint32_t number);
void ph_channels_peer_closed(struct ph_channels *, uint32_t number);

/* Before each wait: reads the monitors that are new, which signal nothing before that. */
void ph_channels_take_first_events(struct ph_channels *, struct ph_mesh *);
/* Takes the answers of lookups. Returns the milliseconds that the caller may wait; -1: for ever. */
int ph_channels_look(struct ph_channels *, struct ph_mesh *);
/* epoll has reported that channel. */
void ph_channels_take_events(struct ph_channels *, struct ph_mesh *, uint32_t number);
/* After each wait. `woken`: epoll has reported PH_ABOUT_PROBES. */
void ph_channels_turn_probes(struct ph_channels *, struct ph_mesh *, bool woken);

#endif
