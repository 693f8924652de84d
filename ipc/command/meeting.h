/*
 * A node that starts or joins holds requests until it has met the others (engine/cluster/meet.c).
 * But a command selects children and looks names up before it makes its request, and would find
 * none of the hub's. So it waits here first.
 *
 * For the thread of a session. The lines of a configuration never wait: they would hold up the
 * start of the node, and each hub that comes later in the file.
 */
#ifndef PH_IPC_COMMAND_MEETING_H
#define PH_IPC_COMMAND_MEETING_H

#include "ipc/command/command.h"
#include "ipc/command/session.h"

/* Waits, within `timeout=`, unless the target of the first `count` words consists of ids. Prints
 * its error. */
PH_MUST_CHECK int ph_meeting_await_target(struct ph_session *, const struct ph_args *,
                                          size_t count);

/* These wait only for a name that is not known, and for `timeout=` or 5 s at most. They print
 * nothing: the request says so if the name is still missing. */
void ph_meeting_await_node(struct ph_session *, const struct ph_args *, const char *node);
/* After a request that was refused with that code. True: it is to be made once more. */
bool ph_meeting_may_find(struct ph_session *, const struct ph_args *, int code);

#endif
