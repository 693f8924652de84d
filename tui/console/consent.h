/*
 * Reads what a line of commands would do, to decide whether it needs the consent of the operator.
 *
 * The console asks before a typed command that ends, replaces or moves children which were not
 * named one by one (`stop all`, a glob, `where`), and before `drain`, `shutdown`, `hub stop` and
 * `leave`. Scripts (-e, a file, standard input) are never asked about. No state; for any thread.
 */
#ifndef PH_TUI_CONSOLE_CONSENT_H
#define PH_TUI_CONSOLE_CONSENT_H

#include <stdbool.h>

#include "engine/base/text.h"

/* What a command can end, in rising order. */
enum ph_harm {
    PH_HARM_NONE,     /* run it */
    PH_HARM_EXIT,     /* leaves the console: ask if the node ends with it and has children */
    PH_HARM_CHILDREN, /* ends or interrupts many children: ask */
    PH_HARM_NODE,     /* ends the node: ask */
};

/* A line with an error does nothing, and neither does a zeroed struct. */
struct ph_deed {
    enum ph_harm harm; /* the greatest of its commands */
    size_t changes;    /* number of its commands that change something */
    bool elsewhere;    /* it has a `use` */
    /* The rest describes the only such command. The figures of one of several would mislead, and
     * so would those of this hub for another. */
    const char *verb;      /* its name in the table of commands, or NULL */
    struct ph_text target; /* " TARGET", or " NODE" of a drain; "": none, or it has variables */
    bool interrupts;       /* the instances of the target may end */
    const char *inverse;   /* the verb that takes it back for one child or node, or NULL */
    struct ph_text undo;   /* the command that takes it back, if its words are enough to tell */
    size_t undo_head;      /* if that names several children: its length up to the second one */
};

/* Replaces what the deed held. */
void ph_deed_read(struct ph_deed *, const char *line);
void ph_deed_fini(struct ph_deed *);
bool ph_deed_is(const struct ph_deed *, const char *verb);
/* Adds the inverse for one more child or node to `undo`. */
void ph_deed_add_undo(struct ph_deed *, const char *name);

#endif
