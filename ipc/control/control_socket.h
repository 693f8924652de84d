/*
 * Control sockets: the default endpoints, and the listening end with its lock file.
 *
 * An endpoint is "ipc://PATH". By default PATH is NAME.sock in the first of these directories that
 * can be used: $XDG_RUNTIME_DIR/prochub, /run/prochub (for root), ~/.prochub. A runtime directory
 * of another user, as after `su`, does not count.
 *
 * The socket is for the node's user, and for others as control_access.h says. The node
 * holds a lock (flock) on PATH.lock until its last child has ended. So a socket that was left by a
 * killed node can be told from one in use without a race: only the holder of the lock may remove
 * it.
 */
#ifndef PH_IPC_CONTROL_CONTROL_SOCKET_H
#define PH_IPC_CONTROL_CONTROL_SOCKET_H

#include <sys/stat.h>
#include <sys/un.h>

#include "engine/base/text.h"
#include "engine/prochub.h"
#include "ipc/control/control_access.h"

/* The default endpoint of the node `name`. */
PH_MUST_CHECK int ph_control_endpoint(const char *name, struct ph_text *endpoint,
                                      struct ph_error *);

/* The endpoint of the socket for readers, beside that one: "ipc://PATH/n1.read.sock". */
void ph_control_readers_endpoint(const char *endpoint, struct ph_text *readers);

/* The address of an endpoint. PH_EUSAGE if it is invalid, or too long for an address. */
PH_MUST_CHECK int ph_control_address(const char *endpoint, struct sockaddr_un *, struct ph_error *);

struct ph_control_socket {
    int fd, lock_fd;
    bool by_default; /* the place is one of those above */
    struct ph_control_access access;
    struct stat file; /* identifies the socket's file */
    struct sockaddr_un address;
    char lock_path[sizeof(((struct sockaddr_un *)0)->sun_path) + 8];
};

/* Opens the socket, non-blocking. `endpoint` NULL: at a default place. `name` is written to the
 * lock file, so that the error of another node that wants the socket can name the holder. */
PH_MUST_CHECK int ph_control_socket_open(struct ph_control_socket *, const char *endpoint,
                                         const char *name, const struct ph_control_access *,
                                         struct ph_error *);
/* Removes the socket, and keeps the lock. */
void ph_control_socket_close(struct ph_control_socket *);
/* After that: lets another node have the place. */
void ph_control_socket_unlock(struct ph_control_socket *);

/* Does a program accept connections at the address? */
bool ph_control_answers(const struct sockaddr_un *);

/* The process of a node that still has that place, and has begun to end; otherwise 0. `endpoint`
 * NULL: any default place of the node `name`. */
pid_t ph_control_socket_ending(const char *endpoint, const char *name);

/* Does the file of the socket still exist? Jobs that clean /tmp and the end of a login session
 * remove the sockets of running nodes. */
bool ph_control_socket_is_there(const struct ph_control_socket *);
/* For a socket that is there: makes its lock file again if that was removed. True: it has, and
 * `lock_fd` is a new descriptor. */
bool ph_control_socket_relock(struct ph_control_socket *, const char *name);
/* Creates the socket again at its path, or at another default place if it is at one. `fd` is a new
 * descriptor, and also `lock_fd` if the lock file was removed; the old ones are closed. After an
 * error nothing has changed, and the call can be repeated. */
PH_MUST_CHECK int ph_control_socket_renew(struct ph_control_socket *, const char *name,
                                          struct ph_error *);

#endif
