/*
 * Checks of the values that a row of the command table cannot describe, for commands that change
 * something. They need no node, so a wrong word is found before a script or a reload changes
 * anything. A command runs only if its check has passed. Any thread.
 */
#ifndef PH_IPC_COMMAND_COMMAND_CHECK_H
#define PH_IPC_COMMAND_COMMAND_CHECK_H

#include "ipc/command/command.h"

ph_command_check_fn ph_check_restart, ph_check_signal, ph_check_migrate, ph_check_migrations,
    ph_check_quorum, ph_check_conflict_show, ph_check_conflict_drop, ph_check_lock, ph_check_unlock,
    ph_check_hub_create, ph_check_hub_set, ph_check_hook_add, ph_check_hook_remove;

/* What the first word of `migrations` asks for. Those before RETRY are an enum ph_moves_order. */
enum { PH_MIGRATIONS_RETRY = PH_MOVES_CANCEL + 1, PH_MIGRATIONS_ABORT, PH_MIGRATIONS_UNKNOWN };
unsigned ph_migrations_verb(const struct ph_args *);

/* Reads the arguments of `hook add`, and checks them. `options` points into them. */
PH_MUST_CHECK int ph_read_hook_add(const struct ph_args *, struct ph_hook_options *options,
                                   struct ph_script_error *);

#endif
