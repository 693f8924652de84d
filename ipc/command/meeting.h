/*
 * A node that starts or joins holds requests until it has met the others (engine/cluster/meet.c).
 * But a command selects children and looks names up before it makes its request, and would find
 * none of the hub's. So it waits here first.
 *
 * For the thread of a session. Each function waits for `timeout=` at most, and prints its error.
 * The lines of a configuration never wait: they would hold up the start of the node, and each hub
 * that comes later in the file.
 */
#ifndef PH_IPC_COMMAND_MEETING_H
#define PH_IPC_COMMAND_MEETING_H

#include "ipc/command/command.h"
#include "ipc/command/session.h"

/* If the first `count` words are a target that depends on which children exist. With `wait=no` it
 * only warns. */
PH_MUST_CHECK int ph_meeting_await_target(struct ph_session *, const struct ph_args *,
                                          size_t count);
/* If one of these children is not known, and another node may remember it. Not with `wait=no`. */
PH_MUST_CHECK int ph_meeting_await_ids(struct ph_session *, const struct ph_args *,
                                       const struct ph_ids *);

/* If this node cannot run a spec of the command, since another one may. Not with `wait=no`. */
PH_MUST_CHECK int ph_meeting_await_specs(struct ph_session *, const struct ph_args *);

/* For a child or node that was not found; 5 s at most without `timeout=`. */
PH_MUST_CHECK int ph_meeting_await_name(struct ph_session *, const struct ph_args *);
/* The same if that node is not known. */
PH_MUST_CHECK int ph_meeting_await_node(struct ph_session *, const struct ph_args *,
                                        const char *node);

#endif
