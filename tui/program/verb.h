/*
 * `prochub VERB …`: a command of the language as words of the shell, for the running node.
 *
 * `prochub stop web` is `prochub attach -e 'stop web'`. The shell has taken the quotes away, so
 * they are put back where a word would not be read as it stands. Options of prochub (-o json,
 * --name) may stand anywhere before `--`. Used while options are read: before any thread.
 */
#ifndef PH_TUI_PROGRAM_VERB_H
#define PH_TUI_PROGRAM_VERB_H

#include <stdbool.h>

#include "engine/base/text.h"

struct ph_command;

/* The command so far. Begins zeroed; the caller frees the line. */
struct ph_verb {
    struct ph_text line;
    const struct ph_command *command; /* behind `watch` the inner one; NULL: none yet */
    bool has_argument;                /* a word stands behind the command: the ID of a message */
    bool compares;                    /* an expression has begun */
    bool after_operator;              /* the next word is a value */
    bool literal;                     /* the next word stands behind `--` */
};

/* Does a command begin with that word, and no script have that name? */
bool ph_verb_is(const char *word);

/* Is a word that is no verb no script either, neither by a path nor by the name of a file? */
bool ph_verb_is_meant(const char *word);

/* The verb that such a word may have been meant for, or NULL. */
const char *ph_verb_nearest(const char *word);

/* Is it `send` or `call`? */
bool ph_verb_is_message(const struct ph_verb *);
/* Appends the next word of the command to its line. */
void ph_verb_put(struct ph_verb *, const char *word);
/* The same for `--`. A program and its arguments follow, or the rest of a message. */
void ph_verb_put_dashes(struct ph_verb *);

#endif
