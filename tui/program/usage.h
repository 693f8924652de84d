/* What the program says about itself, from its tables of options and commands. Any thread. */
#ifndef PH_TUI_PROGRAM_USAGE_H
#define PH_TUI_PROGRAM_USAGE_H

#include "engine/base/text.h"

/* Appends the text of --help. */
void ph_usage_help(struct ph_text *out);

/* Appends the text of --tables, from which the build makes the man pages. Each line has a table
 * (modes, options, settings, commands), a term and its meaning, with tabs between them. A line
 * without a term is a heading. */
void ph_usage_tables(struct ph_text *out);

#endif
