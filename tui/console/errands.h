/*
 * What the screen asks for but cannot do, because it needs a file or the terminal: `export`,
 * `pager`, `screen save`, `record`, `copy`, `mouse` and `sync`.
 *
 * A file that exists is never overwritten. The rows of an export are written by a runner of its
 * own, so a long one blocks neither the keys nor a command; there is one at a time. Results and
 * errors go to the message line. Only for the UI thread.
 */
#ifndef PH_TUI_CONSOLE_ERRANDS_H
#define PH_TUI_CONSOLE_ERRANDS_H

#include <stdio.h>

#include "tui/console/runner.h"
#include "tui/console/screen.h"
#include "tui/terminal/term.h"

struct ph_errands {
    /* Set by the console, which owns them. */
    struct ph_screen *screen;
    struct ph_term *term;
    struct ph_runner *runner;

    FILE *record, *export; /* NULL: none */
    bool for_pager, mouse;
    struct ph_text export_path, notes; /* notes: errors of the export */
};

void ph_errands_fini(struct ph_errands *);

/* Does screen->errand. */
void ph_errands_do(struct ph_errands *);
/* Ends an export whose rows are written; this waits for the pager. True: the screen has changed. */
bool ph_errands_finish(struct ph_errands *);
/* Adds the command that has just ended to the recording, if there is one. False: that has failed,
 * and ended the recording, since a script with a gap would do something else. */
bool ph_errands_record(struct ph_errands *, int code);

#endif
