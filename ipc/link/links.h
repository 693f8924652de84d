/*
 * The links of one node: a thread that owns the transport and runs the mesh.
 *
 * All traffic between nodes passes through here. Frames for hubs go to the node
 * (engine/node/link_port.h), frames for the node itself to one service function. Link errors are
 * kept as text for the operator.
 *
 * Threads: start, leave and stop are for the owner. All other functions may be called on any thread
 * and never wait for the network: frames to send go through a lock-free queue, and figures are read
 * under a lock that is held only briefly.
 *
 * Order: the links may start before the first hub of the node, or later: then the hubs continue
 * with their children. They stop after the last hub: ph_node_stop, then ph_links_leave,
 * ph_links_stop, ph_node_destroy.
 */
#ifndef PH_IPC_LINK_LINKS_H
#define PH_IPC_LINK_LINKS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "engine/node/link_port.h"
#include "engine/prochub.h"
#include "ipc/link/mesh.h"

struct ph_discovery_stats;
struct ph_links;
struct ph_transport;

enum { PH_LINKS_ERRORS_MAX = 32, PH_LINKS_JOINS_MAX = 64 };

struct ph_links_config {
    const char *listen;    /* "tcp://127.0.0.1:*" or NULL: the kernel chooses the port */
    const char *advertise; /* endpoint for other nodes if it is not `listen`, else NULL */
    const char *const *joins;
    size_t join_count;
    const char *cluster;  /* NULL: "" */
    const char *beacon;   /* "ADDR:PORT", see discovery.h; NULL: none */
    uint64_t incarnation; /* 0: the node's */
    struct ph_keys *keys; /* borrowed; NULL: none, and the links stay on this machine */
    /* 0: the default values of mesh.h. */
    uint64_t window_bytes, queue_bytes_max;
    const struct ph_transport *transport; /* NULL: ZeroMQ */
    void *transport_context;
};

/* Listens at the endpoint, and connects the links with the node. Errors with a message: PH_EUSAGE
 * for an invalid endpoint, PH_EREFUSED for one beyond this machine, -EADDRINUSE. */
PH_MUST_CHECK int ph_links_start(struct ph_node *, const struct ph_links_config *,
                                 struct ph_links **links, struct ph_error *);

/* Says goodbye to all peers. Returns when that is done, after two seconds at most. */
void ph_links_leave(struct ph_links *);
/* `links` may be NULL. */
void ph_links_stop(struct ph_links *);

/* The endpoint at which other nodes reach this one. */
const char *ph_links_endpoint(const struct ph_links *);

/* Would ph_links_join take that endpoint? 0, or its error. */
PH_MUST_CHECK int ph_links_check(const struct ph_links *, const char *endpoint, struct ph_error *);

/* Has ph_links_join made it a seed? */
bool ph_links_has_seed(const struct ph_links *, const char *endpoint);

enum { PH_LINKS_KNOWN = 1 };

/* Adds a seed, which is called until it answers. Beyond PH_LINKS_JOINS_MAX seeds it is called like
 * any known node, for PH_MESH_FORGET_MS. Returns PH_LINKS_KNOWN if it was a seed already, or is
 * this node; PH_EUSAGE or PH_EREFUSED, with a message. */
PH_MUST_CHECK int ph_links_join(struct ph_links *, const char *endpoint, struct ph_error *);

/* The peer with that name and an open session; 0: there is none. */
uint64_t ph_links_find_peer(struct ph_links *, const char *name);

/* The keys of the links, or NULL; and the list has changed: it is written, and the peers are told.
 */
struct ph_keys *ph_links_keys(const struct ph_links *);
void ph_links_keys_changed(struct ph_links *);

/* Figures of one peer, or with 0 of all. They are at most a moment old. */
void ph_links_stats(struct ph_links *, uint64_t peer, struct ph_mesh_stats *);
/* The same for discovery. False: the node has none. */
bool ph_links_beacon_stats(struct ph_links *, struct ph_discovery_stats *);

/* Calls `fn` with the latest link error of each endpoint. An error is removed once there is a
 * session. `fn` gets copies. */
void ph_links_each_error(struct ph_links *,
                         bool (*fn)(void *arg, const char *endpoint, const char *text), void *arg);

/* Sets the function for frames to the node itself. It runs on the links' thread, so it has to be
 * quick; it may call ph_links_service_send. NULL: these frames are dropped. Waits for a call
 * of the former function, so its `arg` may be freed afterwards. */
typedef void (*ph_links_service)(void *arg, uint64_t peer, const void *bytes, size_t length);
void ph_links_on_service(struct ph_links *, ph_links_service fn, void *arg);
/* Queues a stream message for the node itself at the peer. Takes over the text. */
void ph_links_service_send(struct ph_links *, uint64_t peer, struct ph_text *frame);

#endif
