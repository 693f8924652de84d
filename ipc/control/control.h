/*
 * The server of the control socket, a plain AF_UNIX stream socket. `prochub attach` and other
 * clients run statements on the node through it.
 *
 * One thread accepts connections and watches all of them with epoll. Each connection has a thread
 * of its own for its statements, so a long `wait` delays nobody, and closing the connection ends it
 * at once. The socket is for the node's user, unless it is opened to others (control_access.h). A
 * node may have a second one, for readers. A lock file keeps other nodes from taking the socket.
 * Limits: PH_CONTROL_CLIENTS_MAX connections, PH_CONTROL_READERS_MAX for readers, requests of 1
 * MiB. A client that is refused gets a frame with the reason.
 *
 * frame.h has the frames. A client sends 'R' (run a statement) and 'C' (cancel it); the server
 * sends 'O' (output), 'E' (error output) and 'X' (exit code).
 */
#ifndef PH_IPC_CONTROL_CONTROL_H
#define PH_IPC_CONTROL_CONTROL_H

#include "engine/base/text.h"
#include "engine/prochub.h"

enum {
    PH_CONTROL_CLIENTS_MAX = 2048,
    PH_CONTROL_READERS_MAX = 256,
    PH_CONTROL_FRAME_MAX = 1024 * 1024,
};

struct ph_control;
struct ph_control_access;
struct ph_session_place;

/* What the sessions know of the program around the node. Each member may be NULL. */
struct ph_control_owner {
    /* A client has run `shutdown`: called once, on any thread. NULL: the command is refused. */
    void (*shutdown)(void *arg);
    /* The socket was made again at another place: called on the server's thread. */
    void (*moved)(void *arg, const char *endpoint);
    void *arg;
    /* Its settings, links, `ask` and configuration are copied; the rest is ignored. */
    const struct ph_session_place *place;
};

/* Opens the socket at "ipc://PATH". NULL: at a default place (control_socket.h). If another node
 * has the socket, the error names it. Clients can connect, and wait until it is served. */
PH_MUST_CHECK int ph_control_open(struct ph_node *, const char *endpoint,
                                  const struct ph_control_access *, const struct ph_control_owner *,
                                  struct ph_control **, struct ph_error *);
/* Appends the endpoint. Only before the socket is served. */
void ph_control_where(const struct ph_control *, struct ph_text *endpoint);
/* Starts the thread, once. After an error the server still has to be stopped. NULL is allowed. */
PH_MUST_CHECK int ph_control_serve(struct ph_control *, struct ph_error *);
/* Creates the socket again if its file was removed, at another default place if its directory is
 * gone, too. The server also checks that every few seconds.
 * Open connections are not affected. For any thread. */
void ph_control_renew(struct ph_control *);
/* Lets a new start of the node know that this one ends (holder.h). For any thread; NULL is allowed.
 */
void ph_control_note_end(struct ph_control *);
/* Closes all connections and removes the socket, but keeps the lock, so that no other node takes
 * the place while children of this one run. NULL is allowed, and so is a repetition. */
void ph_control_close(struct ph_control *);
/* The same, then releases the lock and frees the server. NULL is allowed. */
void ph_control_stop(struct ph_control *);

#endif
