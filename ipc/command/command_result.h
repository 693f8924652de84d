/*
 * Requests with a name (`request=NAME`), and the commands that read them. On the thread of the
 * session.
 */
#ifndef PH_IPC_COMMAND_COMMAND_RESULT_H
#define PH_IPC_COMMAND_COMMAND_RESULT_H

#include "ipc/command/session.h"

/* `op` if the command waits for its request or keeps it, else NULL. */
struct ph_op **ph_args_op(const struct ph_args *, struct ph_op **op);

/* Keeps a request that was sent, if it has a name. Releases the op, and makes it NULL, if the
 * command does not wait or after an error, which is printed. `*op` may be NULL. */
PH_MUST_CHECK int ph_session_keep(struct ph_session *, const struct ph_args *, struct ph_op **op);

ph_command_fn ph_command_result, ph_command_requests;

#endif
