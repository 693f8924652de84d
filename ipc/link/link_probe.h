/*
 * What can be found out about an address beside the sockets of libzmq, which do not say why a
 * connection has failed.
 *
 * A *probe* connects to an address to learn whether anything listens there. It never waits, and
 * holds one descriptor for PH_PROBE_MS at most. Only for the links' thread.
 *
 * A refusal alone does not prove that a peer has ended: a firewall, a proxy or the next holder of
 * the address refuses, too. But they reset the connection on which the peer sends, or leave it
 * open, and the peer itself closes it only when it ends (link_abort.h). So the peer *may run* until
 * that close. A proxy on the way from the peer can forge it.
 */
#ifndef PH_IPC_LINK_LINK_PROBE_H
#define PH_IPC_LINK_LINK_PROBE_H

#include "engine/spec/endpoint.h"

enum { PH_PROBE_MS = 1500 }; /* TCP repeats a lost first packet after a second */

/* Zeros: it is idle. */
struct ph_probe {
    struct ph_endpoint address;
    uint64_t due_ms;   /* of the next turn; 0: it is idle */
    uint64_t pause_ms; /* before the next connect; 0: none follows */
    bool connecting;   /* then `fd` is open */
    int fd;
    bool peer_may_run;
    uint64_t refused_ms; /* first refusal while the peer may run; 0: none */
};

enum ph_probe_result {
    PH_PROBE_NOTHING_NEW,
    PH_PROBE_REFUSED,
    PH_PROBE_NOT_REFUSED, /* accepted, unreachable or silent */
};

/* Begins at the next turn, in place of a connect that is under way. A dying process may close its
 * connections before it stops listening, so after a `lost` one it is repeated a few times. */
void ph_probe_start(struct ph_probe *, const struct ph_endpoint *, bool lost, uint64_t now_ms);
/* Call it at `due_ms`, and when `epoll_fd` reports the value `about`. */
enum ph_probe_result ph_probe_turn(struct ph_probe *, int epoll_fd, uint64_t about,
                                   uint64_t now_ms);
void ph_probe_stop(struct ph_probe *); /* also forgets a refusal */
/* The peer has closed the connection on which it sends. A turn may be due now. */
void ph_probe_peer_closed(struct ph_probe *, uint64_t now_ms);

/* Would a connection to it arrive at that listening socket, unless a firewall forwards it? */
bool ph_probe_is_own(const struct ph_endpoint *, int listener);

#endif
