/*
 * Follows the logs of children on other nodes, for `logs TARGET follow`.
 *
 * A feed is a thread that runs the same statement on one node, and collects the lines that come. At
 * first come the stored ones, then an empty line, then new ones for as long as the feed exists,
 * also of children that start later. If more than PH_LOG_FEED_MAX bytes wait here, the other node
 * waits. A node that was lost is followed again behind the last line of each child.
 *
 * Silence does not tell that a node has sent everything, so it is probed, and answers behind its
 * lines with a receipt (log_lines.h). A node that can do so sends a first one with its stored
 * lines; older ones are not waited for. Only for the thread of the session, whose waiter is woken
 * when there is something to take.
 */
#ifndef PH_IPC_COMMAND_LOG_FEEDS_H
#define PH_IPC_COMMAND_LOG_FEEDS_H

#include "ipc/command/log_lines.h"
#include "ipc/command/session.h"

enum { PH_LOG_FEED_MAX = 4 * 1024 * 1024 };

struct ph_log_feeds;

struct ph_log_feeds *ph_log_feeds_create(struct ph_session *, const struct ph_args *);
/* Follows the node, unless that is done already. */
void ph_log_feeds_add(struct ph_log_feeds *, const char *node);
/* Adds the lines that have come, and prints why a node is not followed any more. Returns true if no
 * node still has to send its stored lines. */
bool ph_log_feeds_take(struct ph_log_feeds *, struct ph_log_lines *);
/* Asks each node to confirm that it has sent all lines that were written until now. */
void ph_log_feeds_probe(struct ph_log_feeds *);
/* Have all lines been taken that the last probe asked for, except those of lost nodes? */
bool ph_log_feeds_are_drained(const struct ph_log_feeds *);
/* Warns of each node for which that is not so. */
void ph_log_feeds_give_up(struct ph_log_feeds *);
/* Is there a node that ph_log_feeds_add would follow again? */
bool ph_log_feeds_have_lost(const struct ph_log_feeds *);
size_t ph_log_feeds_count(const struct ph_log_feeds *);
/* Ends all feeds and waits for their threads. NULL is allowed. */
void ph_log_feeds_destroy(struct ph_log_feeds *);

/* What people are told about a node of the first version; takes its name. */
#define PH_LOG_OLD_NODE \
    "node %s is too old for the logs of several children: ask for each of its own by `logs ID`"

#endif
