/*
 * Limits the memory that unverified peers can take from a listening ZeroMQ socket.
 *
 * libzmq delivers a message when its last part has arrived. It limits the size of a part and the
 * number of complete messages, but not the parts of one message. A peer that never sends the last
 * part could fill the memory unnoticed. The guard therefore checks the accepted connections
 * themselves. It closes a connection that has received more than PH_GUARD_BYTES since its last
 * complete message, and new connections if there are too many, also from one host, or the node runs
 * out of descriptors (engine/base/fds.h). It checks every PH_GUARD_CALM_MS, or every
 * PH_GUARD_ALERT_MS while a connection is suspicious. A connection is left out for
 * PH_GUARD_TRUST_MS after a frame of a verified peer, so that an idle hub needs no checks.
 *
 * The guard only knows descriptors, from the monitor of the socket, and the thread of libzmq may
 * close and reuse them at any time. So it only touches a descriptor that is a TCP socket with the
 * node's own port.
 *
 * libzmq does not say how a connection has ended. To tell a close from a reset, the guard holds a
 * copy of the descriptor on which each peer sends.
 *
 * Uses the caller's memory. Only for the links' thread.
 */
#ifndef PH_IPC_LINK_LINK_GUARD_H
#define PH_IPC_LINK_LINK_GUARD_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    PH_GUARD_BYTES = 8 * 1024 * 1024,
    PH_GUARD_SUSPECT_BYTES = 1024 * 1024,
    PH_GUARD_CALM_MS = 100,
    PH_GUARD_ALERT_MS = 5,
    PH_GUARD_TRUST_MS = 1000,
    PH_GUARD_PER_HOST = 256, /* connections from one address that is not this machine's */
};

struct ph_guarded {
    int fd, copy;         /* copy: -1 without a channel, or if no descriptor was left */
    struct in6_addr from; /* IPv4 addresses are mapped; zeros: loopback, which has no limit */
    uint64_t base;        /* bytes received up to the last complete message, as far as known */
    uint64_t trusted_ms;  /* it is not checked before this time; 0: it has had no session */
    uint32_t channel;     /* the peer of that channel sends on it; 0: none does */
    bool brought;         /* a message has arrived since the last check */
};

struct ph_link_guard {
    uint16_t port; /* the node's own port, in network byte order */
    size_t most;   /* limit of connections */
    struct ph_guarded *connections;
    size_t count, room;
    uint64_t looked_ms, look_at; /* times of the last and of the next check */
    uint64_t cut;                /* closed connections; the caller reads and resets it */
};

void ph_link_guard_init(struct ph_link_guard *, uint16_t port);
void ph_link_guard_fini(struct ph_link_guard *);

void ph_link_guard_accepted(struct ph_link_guard *, int fd);
/* Returns the channel whose peer has closed that connection itself; 0: it was none that a peer sent
 * on last, or it was reset, has timed out, or has no copy. */
uint32_t ph_link_guard_closed(struct ph_link_guard *, int fd);
/* Closes one of the newest connections, because its descriptor is needed; but none that has had a
 * session. */
void ph_link_guard_cut_last(struct ph_link_guard *);
/* A complete message has arrived on the connection. */
void ph_link_guard_brought(struct ph_link_guard *, int fd);
/* That message was a frame of the open session with the peer of that channel. Returns true if it is
 * the first one of that peer on this connection. */
bool ph_link_guard_trust(struct ph_link_guard *, int fd, uint32_t channel, uint64_t now_ms);

/* Checks the connections if it is time. Returns the milliseconds until the next check; -1: there is
 * no connection. */
int ph_link_guard_look(struct ph_link_guard *, uint64_t now_ms);

#endif
