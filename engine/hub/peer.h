/*
 * Peers: the other nodes that this one has links to, as its hubs see them.
 *
 * A *peer* is one session with one run of another node's process. Its number is never used again.
 * A hub's frames of the class STREAM arrive exactly once, complete and in order, up to
 * PH_FRAME_BYTES_MAX. Those of the class MAIL are in the same stream. They carry what users send,
 * which does not wait for room, and must not take it from all other work for ever. Frames of the
 * class HEARTBEAT may be lost, and do not wait behind the others. A session ends when the peer is
 * gone, when its process was restarted, or by ph_links_port.reset. Frames on their way are then
 * lost, and a new session is a new peer.
 */
#ifndef PH_ENGINE_HUB_PEER_H
#define PH_ENGINE_HUB_PEER_H

#include <stdint.h>

enum ph_link_class { PH_LINK_HEARTBEAT, PH_LINK_STREAM, PH_LINK_MAIL };

enum ph_peer_end {
    PH_PEER_REFUSED,  /* its process is gone: nothing listens at its endpoint */
    PH_PEER_CLOSED,   /* it has said that it ends */
    PH_PEER_REPLACED, /* its process was restarted: a new peer with that name follows */
    PH_PEER_LOST,     /* the session was interrupted: it may come back as a new peer */
};

/* How much the link to a peer takes without a long queue. All 0: the peer is gone. */
struct ph_link_pace {
    uint64_t headroom; /* bytes until it has work for 100 ms beyond what is in flight */
    uint64_t rate;     /* bytes a millisecond; a guess, which is good while there is no headroom */
};

/* What a hub knows of a peer. */
struct ph_peer {
    uint64_t number;
    uint32_t protocol; /* the highest one that both nodes speak */
    char name[65];
    char endpoint[129];
};

enum {
    PH_NAME_TAKEN_MS =
        8000 /* How long a report counts that another node has this node's name. Longer than the
                pause between two connection attempts, which renew it. */
};

/* The incarnation: a number that rises with each start of a node. It consists of the time (seconds
 * in the upper 32 bits, then milliseconds) and random bits. */
static inline uint64_t ph_incarnation(uint64_t wall_ms, uint64_t random)
{
    return wall_ms / 1000 << 32 | wall_ms % 1000 << 22 | random >> 42;
}

/* The same, but above `last` whatever the clock says. The random bits are new in any case: hubs
 * keep them with a later time, and must not get the generation of an earlier one. */
static inline uint64_t ph_incarnation_after(uint64_t last, uint64_t fresh)
{
    uint64_t next = last + (UINT64_C(1) << 32), random = (UINT64_C(1) << 22) - 1;
    return fresh > next ? fresh : (next & ~random) | (fresh & random);
}

/* The same random bits with another time. */
static inline uint64_t ph_incarnation_at(uint64_t incarnation, uint64_t wall_ms)
{
    return ph_incarnation(wall_ms, incarnation << 42);
}

static inline uint64_t ph_incarnation_ms(uint64_t incarnation)
{
    return (incarnation >> 32) * 1000 + (incarnation >> 22 & 1023);
}

#endif
