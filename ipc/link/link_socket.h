/*
 * What the transport (link_zmq.h) does with one socket of libzmq. Only for the thread that owns the
 * socket.
 */
#ifndef PH_IPC_LINK_LINK_SOCKET_H
#define PH_IPC_LINK_LINK_SOCKET_H

#include <stdint.h>

/* Only for options that the library knows, with values in range. */
void ph_socket_set(void *socket, int option, int value);
/* Makes the socket process the commands of its I/O thread. */
void ph_socket_refresh(void *socket);

/* Has epoll report the changes of a socket with the value `about`. Returns 0 or -errno. */
int ph_socket_watch(int epoll_fd, void *socket, uint64_t about);
void ph_socket_unwatch(int epoll_fd, void *socket);

/* Reads the next event of a monitor and its value; 0: there is none. */
unsigned ph_socket_next_event(void *monitor, int *value);

#endif
