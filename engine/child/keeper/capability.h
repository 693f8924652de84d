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

/* May a process still have it after it has become another user? */
bool ph_capability_passes_on(int capability);

/* Keeps an ambient one from the program that is executed next. Returns 0, or -1 and errno. */
PH_MUST_CHECK int ph_capability_withhold(int capability);

#endif
