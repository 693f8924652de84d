/*
 * Runs the statements of a script through a client.
 *
 * It replaces variables, runs the client commands (let, echo, sleep, source, watch, help, exit)
 * itself, and stops at the first failure unless `keep_going` is set. For one thread, except
 * ph_run_cancel.
 */
#ifndef PH_IPC_COMMAND_RUN_H
#define PH_IPC_COMMAND_RUN_H

#include <stdatomic.h>
#include <stdbool.h>

#include "ipc/command/client.h"
#include "ipc/command/unchanged.h"
#include "ipc/language/script.h"

struct ph_run {
    struct ph_client *client;
    struct ph_sink *sink;
    enum ph_form form;
    bool keep_going;
    /* A wrong value (command_check.h) refuses the whole script, not only its statement. */
    bool checks_values;
    bool looks;      /* runs only what tells which children the script starts (ph_run_look) */
    bool caret;      /* show the line of an error with a caret below it: errors go to a terminal */
    bool exited;     /* `exit` was run: the program ends with exit_code */
    bool lacks_hub;  /* a `use` has failed, and the script goes on */
    bool tries;      /* the statement has `try`, or the `source` that leads to it */
    bool lacks_file; /* a `source` without `try` could not read one */
    bool exit_given; /* exit_code was an argument of `exit` */
    int exit_code;   /* exit code of the first failure so far */
    int unread_code; /* … and of the first `source` that has failed with a file that exists */
    struct ph_variables *variables;
    struct ph_waiter *waiter;         /* ends `sleep` and `watch` when ph_run_cancel is called */
    struct ph_unchanged *unchanged;   /* for the passes over a configuration, or NULL */
    struct ph_matched_files *matched; /* the same */
    unsigned depth;                   /* nesting of `source`, at most 16 */
    atomic_bool canceled;             /* set by ph_run_cancel, read before each statement */
};

void ph_run_init(struct ph_run *, struct ph_client *, struct ph_sink *, enum ph_form,
                 bool keep_going);
void ph_run_fini(struct ph_run *);

/* Runs a script that was parsed and checked. Returns the exit code (docs/commands.md). `exit_code`
 * keeps the first one that is not 0. */
int ph_run_script(struct ph_run *, const struct ph_script *);

/* Runs only the statements that are needed to know which children a script starts: `let`, `source`,
 * `hub create`, `use`, `start` and `exit`. The client's session only notes them (session.h,
 * `looks`). Other statements only get their variables replaced. `try source` tolerates only a
 * missing file here. */
int ph_run_look(struct ph_run *, const struct ph_script *);

/* Checks every statement against the command table: names, options, values and expressions. Words
 * with variables are checked when they run. Returns the first error. */
PH_MUST_CHECK int ph_script_check(const struct ph_script *, struct ph_script_error *);

/* Parses and checks a text. Prints an error and returns its exit code. Needs no client. */
int ph_run_parse(struct ph_run *, const char *name, const char *text, size_t length,
                 struct ph_script **);

/* Parses, checks and runs a text. Exit code 2: the text has an error, which is printed. */
int ph_run_text(struct ph_run *, const char *name, const char *text, size_t length);

/* Cancels the run (exit code 130). For any thread. */
void ph_run_cancel(struct ph_run *);
/* Clears a cancellation, also in the client, so that it does not end the next script. Only for the
 * thread of the run. A ph_run_cancel that is under way may be cleared in part. */
void ph_run_reset(struct ph_run *);

/* The exit code for a result: 0, the class of the error, or 130 for PH_ECANCELED. */
int ph_run_exit_code(int code);

#endif
