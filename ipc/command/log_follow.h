/*
 * `logs TARGET follow` of several children: searches for those that start later, merges their lines
 * with those of other nodes (log_feeds.h), and decides when all are gone. For the thread of the
 * session.
 */
#ifndef PH_IPC_COMMAND_LOG_FOLLOW_H
#define PH_IPC_COMMAND_LOG_FOLLOW_H

#include "ipc/command/command.h"
#include "ipc/command/log_reader.h"

/* Shows new lines until all children are gone, the session is cancelled or its output is closed.
 * For another node (`packed`) it waits for new children, because that node decides. If the hub
 * stops, it ends with the last child on this node. */
PH_MUST_CHECK int ph_log_follow_all(struct ph_log_reader *);
/* Gets the stored lines of other nodes, which go on with new ones. */
PH_MUST_CHECK int ph_log_follow_begin_feeds(struct ph_log_reader *, const struct ph_args *);
/* Tells the asking node that the stored lines are complete, and that probes are answered. */
void ph_log_follow_end_stored(struct ph_log_reader *);

#endif
