/*
 * The interface between a node and its links to other nodes. The links are implemented by
 * ipc/link/links*.c with ZeroMQ, and by the simulator. The engine itself uses no sockets for them.
 *
 * Each frame contains the name of its hub. The node puts it into the queue of that hub.
 */
#ifndef PH_ENGINE_NODE_LINK_PORT_H
#define PH_ENGINE_NODE_LINK_PORT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "engine/base/loan.h"
#include "engine/hub/peer.h"
#include "engine/prochub.h"

/* Any thread may call these functions. None blocks or calls back into a hub. */
struct ph_links_port {
    /* Queues a frame for a hub of that peer. The text is moved, and empty afterwards. If the peer
     * is gone the frame is dropped. */
    void (*send)(void *context, uint64_t peer, const char *hub, enum ph_link_class,
                 struct ph_text *frame);
    /* The bytes of class STREAM that may be queued to the peer now; 0: it is congested or gone. */
    uint64_t (*room)(void *context, uint64_t peer);
    /* How much that link takes without making later frames wait long. */
    struct ph_link_pace (*pace)(void *context, uint64_t peer);
    /* The bytes that all hubs have queued to the peer; less while it has room. Lent bytes count
     * only for a moment. */
    uint64_t (*backlog)(void *context, uint64_t peer);
    /* Ends the session and drops what is queued, for all hubs: each gets PEER_DOWN. When the other
     * node answers again, it is a new peer. */
    void (*reset)(void *context, uint64_t peer);
    /* As `send`, but the frame may wait for the next `send`, which must follow. So the links are
     * woken once, and the frames share a packet. */
    void (*queue)(void *context, uint64_t peer, const char *hub, enum ph_link_class,
                  struct ph_text *frame);
    /* As `send` of class STREAM, to a peer with PH_PROTOCOL_ATTACHMENTS. The lent bytes arrive with
     * the frame as its attachment. The links return the loan, whatever happens. */
    void (*send_attached)(void *context, uint64_t peer, const char *hub, struct ph_text *frame,
                          struct ph_loan *);
    /* Calls a node that was linked before this one started. It has a day to answer. */
    void (*call)(void *context, const char *name, const char *endpoint);
};

struct ph_links_port_binding {
    const struct ph_links_port *port; /* NULL: this node has no links */
    void *context;
    /* How many other nodes it was told of, which may run the children that this one would start.
     * PH_MEMBERS_MAX: there may be any number. */
    uint16_t expects;
    uint64_t seeds; /* hash of where it was told to look for them; not 0 */
};

/* ---- Called by the links, on their thread
 * ----------------------------------------------------- */

/* Connects links to a node, once and before the first peer is up. Other nodes reach this one at
 * `listen`. `incarnation` rises with each start of the node. Hubs that run already continue with
 * their children, which other nodes can then see. Without a port: the links could not start. */
void ph_node_bind_links(struct ph_node *, struct ph_links_port_binding binding, const char *listen,
                        uint64_t incarnation);
uint64_t ph_node_incarnation(const struct ph_node *); /* incarnation of this start of the node */

void ph_node_peer_up(struct ph_node *, const struct ph_peer *peer);
void ph_node_peer_down(struct ph_node *, uint64_t peer, enum ph_peer_end why);
/* Another node has the same name, and keeps it. To be repeated within PH_NAME_TAKEN_MS while it is
 * true. */
void ph_node_name_taken(struct ph_node *);
/* Queues a frame for its hub, and moves both texts. Returns false, and leaves them, if that hub
 * does not run here. */
bool ph_node_frame(struct ph_node *, uint64_t peer, const char *hub, size_t hub_length,
                   struct ph_text *bytes, struct ph_text *attachment);
/* Wakes the hubs for which frames were queued. A hub that was woken for the first frame of a packet
 * would take the processor from the links, and answer each frame with a packet of its own. */
void ph_node_end_packet(struct ph_node *);

#endif
