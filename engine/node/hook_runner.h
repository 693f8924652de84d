/*
 * Runs the calls of hook handlers outside of the hub: C functions as actors of the user lane,
 * executables through the monitor. Implements `hook` and `unhook` of the exec port.
 */
#ifndef PH_ENGINE_NODE_HOOK_RUNNER_H
#define PH_ENGINE_NODE_HOOK_RUNNER_H

#include "engine/hub/ports.h"

/* Runs calls. `context` is the struct ph_host, which gets one PH_EVENT_HOOK_DONE as the answer. */
void ph_hookrun(void *context, const struct ph_hook_request *);

/* Tells that the hub does not wait for an executable any more, so that the hub can be freed. The
 * executable ends by itself, at its time limit or with the node. */
void ph_hookrun_let_go(void *context, struct ph_hook_task *);

#endif
