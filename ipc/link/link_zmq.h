/*
 * The transport over ZeroMQ. One bound ROUTER socket receives everything, and one DEALER socket for
 * each channel only sends (link_channels.h).
 *
 * ZeroMQ loses frames when a connection breaks, and drops what does not fit into its queues. The
 * mesh sends them again, and keeps less in flight than the queues hold. A DEALER queues nothing
 * while it is not connected. A monitor socket reports the events of each connection. After a
 * connection broke or failed, the transport tries to connect on its own to find out whether
 * anything still listens there.
 *
 * link_guard.h limits the memory that unverified peers can take.
 */
#ifndef PH_IPC_LINK_LINK_ZMQ_H
#define PH_IPC_LINK_LINK_ZMQ_H

#include "ipc/link/transport.h"

const struct ph_transport *ph_link_zmq(void);

#endif
