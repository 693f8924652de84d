/*
 * Corrects the command behind `B` after a change that was done for only some of its children.
 * No state; for any thread.
 */
#ifndef PH_TUI_CONSOLE_UNDO_H
#define PH_TUI_CONSOLE_UNDO_H

#include "engine/base/text.h"

/* Takes the children out of `undo`, which is `VERB ID…`, that the change has left untouched.
 * `output` is in the table form, and its last report is that of the change. */
void ph_undo_narrow(struct ph_text *undo, const char *output);

#endif
