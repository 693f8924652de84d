/*
 * The handlers that the `hook add` lines of a configuration describe.
 *
 * The first pass collects them, so they are in place before anything that they should hear of: a
 * hub begins with its handlers, ahead of the children of its journal and of other nodes, and a
 * reload changes them before it stops or starts a child. The second pass then finds each handler
 * there, or prints why its line is wrong.
 *
 * Only the thread that runs the configuration changes the lists. At most PH_HOOKS_MAX for each of
 * PH_HUBS_MAX hubs are kept; the second pass refuses the rest.
 */
#ifndef PH_IPC_COMMAND_LINE_HOOKS_H
#define PH_IPC_COMMAND_LINE_HOOKS_H

#include <stdbool.h>
#include <stddef.h>

#include "ipc/command/session.h"

struct ph_changes;

/* Begins with all zero. */
struct ph_line_hooks {
    struct ph_line_hook *list;
    size_t count;
};

void ph_line_hooks_fini(struct ph_line_hooks *);
/* The options are copied. */
void ph_line_hooks_add(struct ph_line_hooks *, const char *hub, const struct ph_hook_options *);
/* Notes a `hook remove` line for the earlier lines with that `id=`. */
void ph_line_hooks_remove(struct ph_line_hooks *, const char *hub, const char *id);
/* Copies into an empty list. */
void ph_line_hooks_add_all(struct ph_line_hooks *, const struct ph_line_hooks *from);

/* Gives a new hub its handlers, and does not wait. `with_removed`: the `hook remove` lines are yet
 * to run. */
void ph_line_hooks_prepare(const struct ph_line_hooks *, struct ph_hub *, bool with_removed);

/* A reload: the handlers of the lines `before` become those of the lines `now`. That of an edited
 * line is edited, so that it keeps its waiting calls. That of a deleted one is removed, which adds
 * a row. `only_rows` changes nothing. Returns 0 or PH_ECANCELED. */
PH_MUST_CHECK int ph_line_hooks_change(const struct ph_line_hooks *before,
                                       const struct ph_line_hooks *now, struct ph_session *,
                                       struct ph_changes *, bool only_rows);

#endif
