/*
 * How long commands wait for children to be up, and what they say about those that are not. On the
 * thread of the session.
 */
#ifndef PH_IPC_COMMAND_STARTING_H
#define PH_IPC_COMMAND_STARTING_H

#include <stdint.h>

#include "engine/prochub.h"

struct ph_session;

enum { PH_START_TIMEOUT_MS = 30000 };

/* Waits for the result of a request that starts those children, and prints it. With UINT64_MAX it
 * waits PH_START_TIMEOUT_MS, and then as long as none is `starting` for longer than that. At a
 * time-out it says what is missing. Takes over `op`. */
PH_MUST_CHECK int ph_session_await_up(struct ph_session *, struct ph_op *op, const struct ph_ids *,
                                      const char *type, uint64_t timeout_ms);

#endif
