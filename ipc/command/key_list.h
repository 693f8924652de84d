/* The KEY=VALUE words and flags that a command takes, from its row and from the tables of specs and
 * hub options: for the completion of shells. Any thread. */
#ifndef PH_IPC_COMMAND_KEY_LIST_H
#define PH_IPC_COMMAND_KEY_LIST_H

#include "ipc/command/command.h"

/* `key` is as it is typed: "restart=", "env.", "follow". `choices` are joined by '|', or "". */
typedef void ph_key_list_fn(void *arg, const char *key, const char *choices);

void ph_key_list(const struct ph_command *, ph_key_list_fn *, void *arg);

#endif
