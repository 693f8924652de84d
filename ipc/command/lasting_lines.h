/*
 * The lines of a configuration whose effect lasts until the node ends, and which would fail if they
 * ran again: `listen` and `module load`. A reload skips those that have succeeded, and so does
 * `diff`.
 *
 * Any thread. Their number is bounded by the modules that a node holds.
 */
#ifndef PH_IPC_COMMAND_LASTING_LINES_H
#define PH_IPC_COMMAND_LASTING_LINES_H

#include <stdbool.h>

struct ph_lasting_lines;
struct ph_statement;

struct ph_lasting_lines *ph_lasting_lines_create(void);
void ph_lasting_lines_destroy(struct ph_lasting_lines *);
bool ph_lasting_lines_have(struct ph_lasting_lines *, const struct ph_statement *);
void ph_lasting_lines_add(struct ph_lasting_lines *, const struct ph_statement *);

#endif
