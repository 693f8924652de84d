/*
 * What the transport (link_zmq.h) does with one socket of libzmq. Only for the thread that owns the
 * socket.
 */
#ifndef PH_IPC_LINK_LINK_SOCKET_H
#define PH_IPC_LINK_LINK_SOCKET_H

#include <stdint.h>

#include "engine/spec/endpoint.h"

/* Values of epoll events. PH_ABOUT_CHANNEL plus a number stands for a channel. */
enum {
    PH_ABOUT_WAKE,
    PH_ABOUT_EXTRA,
    PH_ABOUT_ROUTER,
    PH_ABOUT_ACCEPTS,
    PH_ABOUT_GATE,
    PH_ABOUT_LOOKUPS,
    PH_ABOUT_PROBES,
    PH_ABOUT_CHANNEL,
};

#define PH_BROKEN_HANDSHAKE \
    (ZMQ_EVENT_HANDSHAKE_FAILED_NO_DETAIL | ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL)

/* Sets the limits and times of all sockets that carry frames. */
void ph_socket_set_common(void *socket, const struct ph_endpoint *);
/* Only for options that the library knows, with values in range. */
void ph_socket_set(void *socket, int option, int value);
/* Makes the socket process the commands of its I/O thread. */
void ph_socket_refresh(void *socket);

/* Has epoll report the changes of a socket with the value `about`. Returns 0 or -errno. */
int ph_socket_watch(int epoll_fd, void *socket, uint64_t about);
void ph_socket_unwatch(int epoll_fd, void *socket);
/* The same for a plain descriptor. */
int ph_socket_watch_fd(int epoll_fd, int fd, uint64_t about);

/* Creates the monitor of a socket; NULL: there are no sockets left. A monitor has to be read once
 * before its descriptor signals anything. */
void *ph_socket_monitor(void *context, void *socket, const char *name, int events);
/* Reads the next event of a monitor and its value; 0: there is none. */
unsigned ph_socket_next_event(void *monitor, int *value);

#endif
