/*
 * The commands that show the whole hub, now or at a moment of the past, from the parts of all its
 * nodes (gather.h). The console is built on them. Only command*.c include it.
 */
#ifndef PH_IPC_COMMAND_COMMAND_WATCH_H
#define PH_IPC_COMMAND_COMMAND_WATCH_H

#include "ipc/command/command_run.h"
#include "ipc/command/gather.h"

enum { PH_WATCH_ROWS = 100, PH_WATCH_ROWS_MAX = 1000000, PH_WATCH_STEPS_MAX = 1000 };

/* command_list.c: reads the TARGET and `where` of a command, or prints why it cannot. */
PH_MUST_CHECK int ph_session_read_target(struct ph_session *, const struct ph_args *,
                                         struct ph_target *);

/* command_top.c, command_tail.c, command_activity.c */
ph_command_fn ph_command_top, ph_command_tail, ph_command_activity;

/* command_timeline.c */
extern const struct ph_resolver ph_timeline_resolver;
ph_command_fn ph_command_timeline, ph_command_causes;

/* command_flow.c */
ph_command_fn ph_command_moves, ph_command_flow;

/* command_rewind.c: `status`, `nodes` and `hooks` with `at=`. */
ph_command_fn ph_command_status_at, ph_command_nodes_at, ph_command_hooks_at;

#endif
