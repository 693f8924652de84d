/*
 * Paths of unix sockets to which programs connect. Every user may connect to a path that they can
 * reach. Monitor's thread only.
 */
#ifndef PH_ENGINE_CHILD_PROCESS_SOCKET_PATH_H
#define PH_ENGINE_CHILD_PROCESS_SOCKET_PATH_H

#include <stdbool.h>
#include <stdint.h>

#include "engine/prochub.h"

/* The created file, so that no other one is removed. */
struct ph_socket_file {
    uint64_t device, inode;
};

/* Binds the socket to the path, and replaces an older one that nobody reads. 0 or -errno. */
PH_MUST_CHECK int ph_socket_path_bind(int fd, const char *path, struct ph_socket_file *);
/* Is that file still at the path? */
bool ph_socket_path_leads_to(const char *path, const struct ph_socket_file *);
/* Removes the path, unless another file has taken its place. */
void ph_socket_path_remove(const char *path, const struct ph_socket_file *);

#endif
