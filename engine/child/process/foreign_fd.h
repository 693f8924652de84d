/*
 * Closes descriptors that came from a program.
 *
 * The close of a connection with SO_LINGER waits for its peer, so a thread does it. All others are
 * closed on the spot, even a file or a terminal that may wait: a lock or an address must be free
 * for the next program, and when BARRIER=1 has its answer. Monitor's thread only.
 */
#ifndef PH_ENGINE_CHILD_PROCESS_FOREIGN_FD_H
#define PH_ENGINE_CHILD_PROCESS_FOREIGN_FD_H

#include "engine/base/blocking.h"

void ph_foreign_fd_close(struct ph_blocking *closers, int fd);

#endif
