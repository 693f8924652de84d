/*
 * `logs ID follow` among several nodes: the child is followed on its node, and when it has left
 * that, on the next one. For the thread of the session.
 */
#ifndef PH_IPC_COMMAND_LOG_TRAIL_H
#define PH_IPC_COMMAND_LOG_TRAIL_H

#include "ipc/command/command.h"
#include "ipc/command/session.h"

/* A copy of a `logs` statement, whose words it borrows. Begins with all zero, and must not move. */
struct ph_log_statement {
    struct ph_statement statement;
    char since[40]; /* one of its words, or "" */
};

/* With `ago_ms` it asks for the stored lines since then, not for those of the original. */
void ph_log_statement_write(struct ph_log_statement *, const struct ph_args *, uint64_t ago_ms);
void ph_log_statement_fini(struct ph_log_statement *);

/* Follows the child where it is now, and returns 0 when it is not there any more. `ago_ms` is as
 * above. */
typedef int ph_log_show_fn(struct ph_session *, const struct ph_args *, uint64_t ago_ms);

PH_MUST_CHECK int ph_log_trail_follow(struct ph_session *, const struct ph_args *,
                                      ph_log_show_fn *);

#endif
