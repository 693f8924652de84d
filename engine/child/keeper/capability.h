/*
 * The capabilities(7) of the calling thread. Plain system calls, so also for a process between fork
 * and exec. Any thread.
 */
#ifndef PH_ENGINE_CHILD_KEEPER_CAPABILITY_H
#define PH_ENGINE_CHILD_KEEPER_CAPABILITY_H

#include <linux/capability.h>
#include <stdbool.h>
#include <sys/types.h>

#include "engine/prochub.h"

/* Is it certain that this CAP_… is not effective? */
bool ph_capability_lacks(int capability);

/* Does it take capabilities to become that user, and to send signals to its processes? */
bool ph_capability_needed_for(uid_t);

/* Gives up all that are permitted, and with them the ambient ones. Returns 0, or -1 and errno. */
PH_MUST_CHECK int ph_capability_drop_all(void);

#endif
