/*
 * The table of commands: one row for each command, with its usage, options and function.
 *
 * It is the only list of commands. The check of a script, help, completion and sessions all use it.
 * ph_command_read turns the words of a statement into arguments (positional words, option values,
 * target, expression), and gives errors the position of their word. A whole script is checked in
 * this way before its first command runs.
 *
 * How words are read: options may be anywhere before `--`. An option is KEY=VALUE with a key of the
 * row, or the bare name of a flag. Any other KEY=VALUE is an error, unless the row takes specs or
 * keys. In TEXT and NESTED rows the words are taken as they are, and options count only at the end.
 * Text from quotes or variables is always a value, never an option or keyword.
 */
#ifndef PH_IPC_COMMAND_COMMAND_H
#define PH_IPC_COMMAND_COMMAND_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "ipc/language/expr.h"
#include "ipc/language/script.h"
#include "ipc/output/row.h"

struct ph_session;
struct ph_args;

enum ph_option_type {
    PH_OPTION_TEXT,
    PH_OPTION_UINT,
    PH_OPTION_DURATION,
    PH_OPTION_SIZE,
    PH_OPTION_WORD, /* one of the words in `choices`, which '|' separates */
    PH_OPTION_NAME, /* as ph_name_is_valid */
    PH_OPTION_FLAG, /* a word without a value: `follow`, `discard` */
};

struct ph_option {
    const char *name;
    enum ph_option_type type;
    const char *choices;
    uint64_t max; /* largest number; 0: no limit */
};

enum {
    PH_OPTIONS_MAX = 12,
    /* Runs where the script is, not on the node: let, echo, sleep, source, exit, watch, help. */
    PH_COMMAND_CLIENT = 1 << 0,
    /* All other KEY=VALUE words and the words after `--` form a spec (`start`). */
    PH_COMMAND_SPEC = 1 << 1,
    /* The positional words are a TARGET, which may have `where EXPR`, except the last `min` - 1
     * words: `signal TARGET SIG` has min 2. */
    PH_COMMAND_TARGET = 1 << 2,
    PH_COMMAND_EXPR = 1 << 3,  /* the positional words are a condition (`wait`, `assert`) */
    PH_COMMAND_KEYS = 1 << 4,  /* all other KEY=VALUE words are kept as text (`hub create`) */
    PH_COMMAND_WHERE = 1 << 5, /* `where EXPR` may follow at the end */
    /* All words after the first `min` are one text, which may be missing only if `min` is 0; a flag
     * may be the very last word. */
    PH_COMMAND_TEXT = 1 << 6,
    /* The words are another command (`watch`); options of this row come before it or last. */
    PH_COMMAND_NESTED = 1 << 7,
    PH_COMMAND_HUB = 1 << 8, /* needs a hub in use, and is refused without one */
    /* The positional word is a file, which the node reads: its path is relative to the directory in
     * which the command was typed. */
    PH_COMMAND_PATH = 1 << 9,
    /* Changes something. `diff` lists such lines of a configuration: `reload` runs them again. */
    PH_COMMAND_ACTS = 1 << 10,
    /* For sessions that only read: it changes nothing, or nothing without positional words. */
    PH_COMMAND_READS = 1 << 11,
    PH_COMMAND_READS_BARE = 1 << 12,
    PH_COMMAND_LASTS = 1 << 13, /* see lasting_lines.h */
};

/* Runs a command. Returns 0, or a negative code after it has printed the error with
 * ph_session_error. */
typedef int ph_command_fn(struct ph_session *, const struct ph_args *);

/* Checks the values of a statement without variables. Returns 0 or PH_EUSAGE. */
typedef int ph_command_check_fn(const struct ph_args *, struct ph_script_error *);

struct ph_command {
    const char *name;    /* one or two words: "status", "hub create" */
    const char *usage;   /* "stop TARGET" */
    const char *summary; /* one line */
    const char *group;   /* heading in `help` from this row on; NULL: the same as before */
    unsigned flags;
    unsigned min, max; /* limits of the positional words; 0 and 0: none; UINT_MAX: any */
    struct ph_option options[PH_OPTIONS_MAX];
    const struct ph_resolver
        *resolver; /* fields of EXPR; NULL: those of conditions, or of a child for `where` */
    ph_command_check_fn *check; /* may be NULL; see command_check.h */
    ph_command_fn *run;         /* NULL for client commands, which run.c finds by name */
};

/* The arguments of a statement. */
struct ph_args {
    const struct ph_command *command;
    const struct ph_word **words; /* positional words, in the order of the statement */
    size_t word_count;
    size_t target_count; /* the first ones, which are the TARGET */
    const struct ph_statement *statement;
    struct ph_statement nested; /* for PH_COMMAND_NESTED: points to words of the statement */
    const struct ph_word *values[PH_OPTIONS_MAX]; /* for each option: its word, or NULL */
    const char *texts[PH_OPTIONS_MAX];            /* for each option: the text of its value */
    uint64_t numbers[PH_OPTIONS_MAX];             /* for each option: the number */
    struct ph_expr *expr;                         /* `where EXPR` or a condition */
    struct ph_spec *spec;                         /* for `start` */
    struct ph_spec **specs; /* with each=yes: the specs of all ids, in their order; or NULL */
    size_t spec_count;
    const char **keys; /* KEY=VALUE words */
    size_t key_count;
    char *text; /* for PH_COMMAND_TEXT */
};

/* Finds the row by the first words of the statement. NULL: the error suggests the nearest name. */
const struct ph_command *ph_command_find(const struct ph_statement *, struct ph_script_error *);
/* The command that other programs call `word`, as `children` is their `ps`. NULL: there is none. */
const char *ph_command_known_as(const char *word);
extern const struct ph_command ph_commands[];
extern const size_t ph_command_count;

/* The fields that EXPR may use in this row. */
const struct ph_resolver *ph_command_resolver(const struct ph_command *);

/* Are the KEY=VALUE words of this row options of a hub? */
bool ph_command_takes_hub_options(const struct ph_command *);

/* Reads a statement after its variables were replaced. `check`: they are not replaced yet, so words
 * with variables are not checked; if they hide the name of the command, `command` is NULL. `args`
 * points into the statement. After an error there is nothing to free. */
PH_MUST_CHECK int ph_command_read(const struct ph_statement *, bool check, struct ph_args *,
                                  struct ph_script_error *);
void ph_args_fini(struct ph_args *);

/* The text of `help` for one command, or for all (NULL). */
void ph_command_help(const struct ph_command *, struct ph_text *out);
/* The same for all commands with that first word. Returns how many there are. */
size_t ph_command_help_begun(const char *word, struct ph_text *out);

#endif
