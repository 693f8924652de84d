/*
 * Closes descriptors that came from a program, without blocking the monitor.
 *
 * A close waits for the peer of a socket with SO_LINGER, for a terminal to drain, or for a mount
 * that does not answer. So a thread closes all that are not known to close at once. The others are
 * closed on the spot: the address of a listening socket is free for the next program, and BARRIER=1
 * has its answer. Monitor's thread only.
 */
#ifndef PH_ENGINE_CHILD_PROCESS_FOREIGN_FD_H
#define PH_ENGINE_CHILD_PROCESS_FOREIGN_FD_H

#include "engine/base/blocking.h"

void ph_foreign_fd_close(struct ph_blocking *closers, int fd);

#endif
