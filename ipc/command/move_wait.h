/*
 * Waits for `migrate`, `drain` or `leave`. Failed moves are retried without limit, so the wait says
 * on standard error how it goes, and names a child if none moves. The JSON forms get no such notes.
 * Only for the thread of the session.
 */
#ifndef PH_IPC_COMMAND_MOVE_WAIT_H
#define PH_IPC_COMMAND_MOVE_WAIT_H

#include "ipc/command/session.h"

/* The node that the children leave, or the one that they are pinned to. The other one is NULL. */
struct ph_way {
    const char *from, *to;
};

/* Returns when the op is done, the wait is interrupted, or less than a second of the time-out is
 * left: with the time that it has waited. */
uint64_t ph_session_watch_moves(struct ph_session *, struct ph_op *, struct ph_way,
                                uint64_t timeout_ms);
/* The same, and then ph_session_report. Without an op the request is reported as under way. */
PH_MUST_CHECK int ph_session_report_moves(struct ph_session *, struct ph_op *, struct ph_way,
                                          const char *type, uint64_t timeout_ms);

#endif
