/*
 * The listening socket of an OS process (`listen=ENDPOINT`). The node owns it, so it stays open
 * while the program restarts. Each instance gets a copy by the LISTEN_FDS convention.
 *
 * The endpoint is "tcp://ADDRESS:PORT" (numeric; with port * the kernel chooses one) or
 * "ipc:///PATH", both with a stream socket. Every user may connect to a path that they can reach.
 * For a standby instance the socket is created, but only bound when the instance is activated; then
 * its copy listens, too. Monitor's thread only.
 */
#ifndef PH_ENGINE_CHILD_PROCESS_LISTEN_H
#define PH_ENGINE_CHILD_PROCESS_LISTEN_H

#include <stdbool.h>
#include <stdint.h>

#include "engine/base/limits.h"
#include "engine/child/process/socket_path.h"
#include "engine/prochub.h"

struct ph_listen {
    int fd;         /* -1: none */
    char *endpoint; /* as in the spec */
    bool bound;
    struct ph_socket_file file; /* of a path */
};

/* Is there a socket for that endpoint, which may be NULL? */
bool ph_listen_is_for(const struct ph_listen *, const char *endpoint);

/* The same, and it was not shut down, nor its path removed. */
bool ph_listen_serves(const struct ph_listen *, const char *endpoint);

/* Creates the socket, unless there is one. Returns 0 or -errno. */
PH_MUST_CHECK int ph_listen_make(struct ph_listen *, const char *endpoint);

/* Binds the socket and listens, unless it does already. Replaces a path on which nobody listens.
 * Returns 0 or -errno. */
PH_MUST_CHECK int ph_listen_bind(struct ph_listen *);

/* Writes the endpoint, with the port that the kernel has chosen. */
void ph_listen_describe(const struct ph_listen *, char text[PH_ENDPOINT_MAX + 1]);

/* Closes the socket and removes its path. */
void ph_listen_close(struct ph_listen *);

#endif
