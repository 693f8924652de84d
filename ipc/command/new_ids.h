/*
 * Checks the new ids of `start` for words that were probably meant as something else.
 *
 * Almost any word can be an id, so a typing error could create a child: `start web --shutdown=5s`,
 * `restart = permanent`, or a value with a blank and without quotes. Therefore all ids have to be
 * next to each other, before or after the keys, and a bare word that begins like an option, a key,
 * a comment or a value is refused. A word in quotes can always be an id. No state; for any thread.
 */
#ifndef PH_IPC_COMMAND_NEW_IDS_H
#define PH_IPC_COMMAND_NEW_IDS_H

#include "ipc/command/command.h"

/* Checks the positional words. `check`: variables are not replaced yet. PH_EUSAGE suggests the form
 * that was probably meant. */
PH_MUST_CHECK int ph_new_ids_check(const struct ph_args *, bool check, struct ph_script_error *);

/* Is the value in this KEY=VALUE free text, which may contain a blank? */
bool ph_key_takes_text(const char *key);

#endif
