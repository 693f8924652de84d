/*
 * A lock file of a node: locked by flock, with the name of its holder as its text. Any thread.
 *
 * prochub-keeper has a copy of the locked descriptor (keeper_wire.h). So when a node has died, its
 * lock becomes free only when its last process has ended. A node that is started again at once
 * waits for that here, and runs nothing beside the old processes.
 *
 * A holder that ends gracefully keeps the lock until its children have ended. It says so by a
 * second lock on the file, so that a new start can wait for it instead of giving up.
 */
#ifndef PH_ENGINE_CHILD_KEEPER_HOLDER_H
#define PH_ENGINE_CHILD_KEEPER_HOLDER_H

#include <sys/types.h>

#include "engine/prochub.h"

enum { PH_HOLDER_MS = 10000 }; /* longest wait for the processes of a dead holder */

/* Takes the lock, and writes "WHO, process PID" into the file if the disk allows it. -EWOULDBLOCK
 * if a living process has the lock, or if the holder is unknown. -ETIMEDOUT if the holder is dead,
 * but its lock does not become free. Otherwise 0 or -errno. */
PH_MUST_CHECK int ph_holder_take(int fd, const char *who);

/* The holder has begun to end. */
void ph_holder_note_end(int fd);
/* The process that holds the lock at that path, if it lives and has begun to end; otherwise 0. */
pid_t ph_holder_ending(const char *path);

#endif
