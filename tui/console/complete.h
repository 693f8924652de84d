/*
 * What Tab offers in a prompt: commands and their options, the fields and operators of expressions,
 * and as values the states, ids, nodes and tags that the model has. It asks the node for nothing,
 * so it never waits. Only for the UI thread.
 */
#ifndef PH_TUI_CONSOLE_COMPLETE_H
#define PH_TUI_CONSOLE_COMPLETE_H

#include "tui/terminal/line.h"
#include "tui/view/model.h"

void ph_complete_command(struct ph_line *, const struct ph_model *, unsigned page);
void ph_complete_filter(struct ph_line *, const struct ph_model *, unsigned page);

#endif
