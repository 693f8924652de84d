/*
 * The protocol of all links of one node. It is a pure state machine without sockets, clocks,
 * threads or globals: bytes, times and requests go in, and bytes, peers and frames come out through
 * struct ph_mesh_port. So ZeroMQ (link_zmq.h), the nodes of a test process (tests/lib/link_loop.h)
 * and the simulator run the same code. docs/wire.md has the format.
 *
 * The transport may lose, duplicate and reorder frames without notice, as ZeroMQ does. A *channel*
 * sends to one endpoint. Frames from all other nodes arrive through ph_mesh_receive.
 *
 * A *session* between two nodes opens when each side has answered a random token of the other one,
 * so neither a replayed frame nor a false name can open or replace it. Its number is never used
 * again between two incarnations: frames of an older session are recognised and dropped.
 *
 * Limits: PH_MESH_PEERS_MAX nodes, PH_MESH_UNVERIFIED_MAX of them unverified. For each peer:
 * PH_MESH_LOOSE_BYTES a second of hellos and heartbeats, which no window holds back,
 * `queue_bytes_max` queued without attachments, `window_bytes` and PH_MESH_FRAMES_MAX frames in
 * flight, and one incomplete message and its attachment. Each of these has at most
 * `message_bytes_max`, and takes memory only as its bytes arrive.
 *
 * Only for one thread at a time. The port may call ph_mesh_send, ph_mesh_room and ph_mesh_pace,
 * and nothing else. Text and bytes that it is given are borrowed until it returns.
 */
#ifndef PH_IPC_LINK_MESH_H
#define PH_IPC_LINK_MESH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "engine/base/limits.h"
#include "engine/base/text.h"
#include "engine/node/link_port.h"
#include "ipc/link/mesh_stats.h"

enum {
    PH_MESH_PEERS_MAX = 4 * PH_MEMBERS_MAX,
    PH_MESH_UNVERIFIED_MAX = 64,
    PH_MESH_FRAMES_MAX = 1024, /* in flight to one peer */
    PH_MESH_LOOSE_BYTES = 64 * 1024 * 1024,
    PH_MESH_LOOSE_LEAST = 4096,           /* what a shorter one counts: 16,384 a second */
    PH_MESH_FORGET_MS = 24 * 3600 * 1000, /* time for a known node that is no seed to answer */
    PH_MESH_IDLE_MS = 10 * 60 * 1000,     /* the same, if a new node needs its place */
};

struct ph_mesh_port {
    /* Connects the channel. The transport retries until the channel is closed. `name` is that of
     * the node that is probably there; "": unknown. */
    void (*open)(void *context, uint32_t channel, const char *endpoint, const char *name);
    void (*close)(void *context, uint32_t channel);
    /* Hellos on the channel go unanswered: it may not lead where its endpoint says. May be NULL. */
    void (*doubt)(void *context, uint32_t channel);
    /* May the peer of the channel run, whatever is found at its endpoint? NULL: no. */
    bool (*may_run)(void *context, uint32_t channel);
    /* Sends the frame or drops it, but never waits. Copies the bytes. */
    void (*transmit)(void *context, uint32_t channel, const void *bytes, size_t length);
    void (*peer_up)(void *context, const struct ph_peer *);
    void (*peer_down)(void *context, uint64_t peer, enum ph_peer_end);
    /* `hub` is "" if the frame is for the node itself. It may take both texts, so that they are
     * not copied once more. Most frames have an empty attachment. */
    void (*frame)(void *context, uint64_t peer, const char *hub, size_t hub_length,
                  struct ph_text *bytes, struct ph_text *attachment);
    /* Follows the calls of `frame` that one ph_mesh_receive has made. May be NULL. */
    void (*end_packet)(void *context);
    /* Two live nodes have the same name. `refused`: the node at `endpoint` has the name of this
     * one, which was refused; repeated with each attempt to connect. Otherwise this node has
     * refused the one at `endpoint`. */
    void (*name_conflict)(void *context, const char *name, const char *endpoint, bool refused);
    /* Tells the operator why there is no session with the endpoint; "" once there is one. `usual`:
     * a sound cluster has that reason, too. May be NULL. */
    void (*link_error)(void *context, const char *endpoint, const char *text, bool usual);
};

struct ph_mesh_setup {
    const char *name, *endpoint; /* the endpoint is the one that other nodes connect to */
    const char *cluster;         /* nodes of other clusters are refused; NULL: "" */
    uint64_t incarnation;        /* higher than at the last start of this node */
    uint64_t nonce;              /* random number of this incarnation; not 0 */
    /* For the tokens; others must not be able to guess it; 0: the nonce. */
    uint64_t seed;
    uint64_t now_ms;
    /* 0 means the default value in parentheses. Tests use smaller ones. */
    uint64_t retry_ms;         /* first pause between two hellos (100); it doubles up to 5 s */
    uint64_t name_conflict_ms; /* a peer heard within this time keeps its name (3 s) */
    /* Delay of an acknowledgement, so that one serves several frames (20). */
    uint64_t ack_delay_ms;
    uint64_t rto_min_ms;        /* shortest time until a frame is sent again (200) */
    uint64_t window_bytes;      /* in flight to one peer (4 MiB) */
    uint64_t queue_bytes_max;   /* queued for one peer, including those in flight (256 MiB) */
    uint64_t chunk_bytes;       /* largest body of a frame (64 KiB; at least 1 KiB) */
    uint64_t message_bytes_max; /* (256 MiB) */
    const struct ph_mesh_port *port;
    void *context;
};

struct ph_mesh;

/* Copies the texts of the setup, and borrows the port. PH_EUSAGE for an invalid name, endpoint or
 * cluster. */
PH_MUST_CHECK int ph_mesh_create(const struct ph_mesh_setup *, struct ph_mesh **mesh,
                                 struct ph_error *);
void ph_mesh_destroy(struct ph_mesh *);

/* Connects to the node at `endpoint` and retries for ever. That node tells where the others are.
 * PH_EUSAGE, PH_ELIMIT. */
int ph_mesh_join(struct ph_mesh *, const char *endpoint, uint64_t now_ms);

/* Another source has named a node ("": only its endpoint). It is called for `ms`, unless known. */
void ph_mesh_meet(struct ph_mesh *, const char *name, const char *endpoint, uint64_t ms,
                  uint64_t now_ms);

/* Handles a frame that has arrived. Returns the channel of its sender if it belongs to an open
 * session, otherwise 0. */
uint32_t ph_mesh_receive(struct ph_mesh *, const void *bytes, size_t length, uint64_t now_ms);
/* The same for links with keys. `name` is the one that the sender's key belongs to: a frame from a
 * node with another name is refused. NULL: the key may not link any more. */
uint32_t ph_mesh_receive_from(struct ph_mesh *, const char *name, const void *bytes, size_t length,
                              uint64_t now_ms);

/* The transport has refused a connection from that address, because its key may not link. `key` is
 * "" if it had none. */
void ph_mesh_refuse_key(struct ph_mesh *, const char *address, const char *key);

/* The transport has found that nothing listens at the channel's endpoint. */
void ph_mesh_refused(struct ph_mesh *, uint32_t channel, uint64_t now_ms);
/* The transport could not connect the channel, and does not know why. Only told of a seed. */
void ph_mesh_unanswered(struct ph_mesh *, uint32_t channel);
/* Tells the operator why the transport cannot reach the channel's endpoint. One that only
 * ph_mesh_resolved has named is given up. */
void ph_mesh_explain(struct ph_mesh *, uint32_t channel, const char *text, bool usual);
/* The name in the channel's endpoint may stand for several nodes, and has this address. If the
 * channel is that of a seed, the address is called for 30 s. The seed is then called again once a
 * minute, even while its node is linked. */
void ph_mesh_resolved(struct ph_mesh *, uint32_t channel, const char *endpoint, uint64_t now_ms);

/* The transport has connected the channel, for the first time or again. Sends a hello, and what is
 * not acknowledged, at once instead of at the next retry. */
void ph_mesh_connected(struct ph_mesh *, uint32_t channel, uint64_t now_ms);

/* The same as the functions of ph_links_port. A heartbeat is sent at once, a stream message with
 * the next tick, which is then due. A heartbeat that is too long for one frame is dropped. */
void ph_mesh_send(struct ph_mesh *, uint64_t peer, const char *hub, enum ph_link_class,
                  struct ph_text *frame, uint64_t now_ms);
void ph_mesh_send_attached(struct ph_mesh *, uint64_t peer, const char *hub, struct ph_text *frame,
                           struct ph_loan *, uint64_t now_ms);
/* Falls to 0 as the queue grows to four times `window_bytes`. On a slow line it falls faster, to
 * PH_ROOM_BEHIND when about 2 s of work are queued. Mail that has left less than PH_ROOM_FLOODED
 * for 2 s no longer takes that much. */
uint64_t ph_mesh_room(const struct ph_mesh *, uint64_t peer);
/* The rate of a line is taken to be its window in each round trip. */
struct ph_link_pace ph_mesh_pace(const struct ph_mesh *, uint64_t peer);
void ph_mesh_reset(struct ph_mesh *, uint64_t peer, uint64_t now_ms);

/* Leaves: accepts no new peers, and sends each peer a goodbye once it has acknowledged everything
 * that is queued, or after one second. Does not report the peers as down. */
void ph_mesh_leave(struct ph_mesh *, uint64_t now_ms);
bool ph_mesh_has_left(const struct ph_mesh *);

/* Does everything that is due. */
void ph_mesh_tick(struct ph_mesh *, uint64_t now_ms);
/* Time of the next tick; UINT64_MAX: none is due until something happens. */
uint64_t ph_mesh_next_deadline(const struct ph_mesh *);

/* The peer with that name and an open session; 0: there is none. */
uint64_t ph_mesh_find(const struct ph_mesh *, const char *name);

/* Limits the pause between two calls to a node that does not answer. It stays between retry_ms and
 * 5 s. */
void ph_mesh_call_every(struct ph_mesh *, uint64_t ms);

/* Calls `fn` for each peer with an open session until it returns false. The order is that in which
 * the nodes became known. */
void ph_mesh_each_peer(const struct ph_mesh *, bool (*fn)(void *arg, const struct ph_peer *),
                       void *arg);

/* The transport has closed that many connections for that reason. */
void ph_mesh_cut_off(struct ph_mesh *, enum ph_mesh_refusal, uint64_t connections);

/* The figures of one peer, or with 0 the totals since the start. All are 0 if the peer is gone. */
void ph_mesh_stats(const struct ph_mesh *, uint64_t peer, struct ph_mesh_stats *);

#endif
