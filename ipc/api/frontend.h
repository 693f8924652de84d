/*
 * The frontend of a node: its links, control sockets and metrics server, which the engine does not
 * know. It is made when it is first needed, and the node ends it (struct ph_node_frontend).
 *
 * Any thread may start the links, once. They stay until the node ends, so whoever has seen them may
 * use them. The rest belongs to the owner of the node.
 */
#ifndef PH_IPC_API_FRONTEND_H
#define PH_IPC_API_FRONTEND_H

#include <sys/types.h>

#include "ipc/command/session.h"
#include "ipc/prochub.h"

/* What every session of the node knows. A program with a configuration adds `settings`, `lines` and
 * `reload` to it, before it opens a port or a session. The default of the setting `control` is
 * filled in here, when the socket has found its place and before its sessions see the settings. */
struct ph_session_place *ph_frontend_place(struct ph_node *);

/* Any thread: the links, or NULL. */
struct ph_links *ph_frontend_links(struct ph_node *);

/* The two halves of ph_node_control. Between them clients can connect, and wait. The second one
 * does nothing if there is no socket. */
PH_MUST_CHECK int ph_frontend_open_control(struct ph_node *, const struct ph_control_options *,
                                           struct ph_error *);
PH_MUST_CHECK int ph_frontend_serve_control(struct ph_node *, struct ph_error *);

/* Lets a new start know that this node ends, by the locks of its control socket and state directory
 * (holder.h). For the owner, and for a session of the node. */
void ph_frontend_note_end(struct ph_node *);
/* The process of a node that has said so, and still has that state directory; otherwise 0. */
pid_t ph_frontend_ending(const char *state_dir);

/* Before the node ends: its end waits for the slow readers of log files, within ph_node_stop_ms
 * from now. After it `losses` has a sentence and a NUL for each file that has lost output. */
void ph_frontend_await_logs(struct ph_node *, struct ph_text *losses);

#endif
