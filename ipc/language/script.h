/*
 * The parser for scripts: text becomes statements, and each statement is a list of words with their
 * positions. It checks the syntax only; the commands check their words (ph_script_check).
 *
 * A script is parsed as a whole before its first command runs, so a syntax error never leaves it
 * half done. Rules of the syntax, which docs/commands.md explains:
 *
 *   - A command ends with its line, or with ';' as a word of its own.
 *   - '#' at the start of a word begins a comment. '\' at the end of a line continues the line, in
 *     bare and double-quoted words, too.
 *   - Words are bare, 'raw' or "with escapes". Parts that touch make one word.
 *   - $NAME in a bare or double-quoted word is replaced by one value when the statement runs.
 *   - After a bare `--` all words up to the end of the command are arguments of a program.
 *
 * Limits: lines of 1 MiB; 64 MiB, 1,000,000 statements and 4,000,000 words for each script.
 */
#ifndef PH_IPC_LANGUAGE_SCRIPT_H
#define PH_IPC_LANGUAGE_SCRIPT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "engine/prochub.h"

enum {
    PH_SCRIPT_LINE_MAX = 1024 * 1024,
    PH_SCRIPT_BYTES_MAX = 64 * 1024 * 1024,
    PH_SCRIPT_STATEMENTS_MAX = 1000000,
    PH_SCRIPT_WORDS_MAX = 4000000,
};

/*
 * A word. `quoted` means that the whole word is literal text: never an option, operator, keyword or
 * glob. A word that begins bare is not `quoted` if the bare beginning holds an operator:
 * `env.A="b c"` is the option env.A with a literal value, and `state!='a b'` is a comparison.
 *
 * The bytes [literal, literal_end) of `text` came from quotes or variables, so they are never part
 * of a key, an operator or a keyword. Both are 0 if the whole word is bare, and can be 0 if it is
 * `quoted`.
 *
 * As long as `variable` is set, `text` holds references to variables. A reference is the byte \xFF
 * and the name. If the next byte could belong to the name, \xFE separates them. Scripts are UTF-8,
 * which has neither byte.
 */
struct ph_word {
    const char *text; /* ends with a NUL and holds no other */
    size_t length;
    uint32_t line, column; /* from 1; columns count characters */
    uint32_t literal, literal_end;
    bool quoted;
    bool variable; /* holds references that are not replaced yet */
};

enum { PH_WORD_VARIABLE = 0xff, PH_WORD_VARIABLE_END = 0xfe };

struct ph_statement {
    struct ph_word *words; /* without `try` and the bare `--` */
    size_t count;
    size_t argv;    /* index of the first word after `--`, or `count` */
    bool tolerated; /* begins with `try`: the script continues if it fails */
};

/* An error and its position. */
struct ph_script_error {
    uint32_t line, column;
    struct ph_error error;
};

/* ---- Words --------------------------------------------------------------------------------- */

/* Is the word this keyword? It is not if any part is quoted or comes from a variable. */
bool ph_word_is(const struct ph_word *, const char *keyword);

/* Are its first `length` bytes those of `prefix`, and bare? The rest may be quoted: tag:"a". */
bool ph_word_begins(const struct ph_word *, const char *prefix, size_t length);

/* The index of '=' in a word KEY=VALUE, or 0 if the word has another form. The key is bare, begins
 * with a letter and consists of [A-Za-z0-9_.-]. */
size_t ph_word_key(const struct ph_word *);

/* Text for use in a message: printable, cut after 60 bytes, variables as $NAME. The result lives as
 * long as the expression of the call: ph_shown(text, length).text */
struct ph_shown {
    char text[80];
};
struct ph_shown ph_shown(const char *text, size_t length);
struct ph_shown ph_word_shown(const struct ph_word *);

/* Sets `error` to the message and the position of `word`, and returns `code`. */
int ph_word_refuse(const struct ph_word *word, struct ph_script_error *error, int code,
                   const char *format, ...) __attribute__((format(printf, 4, 5)));

/* ---- Scripts ------------------------------------------------------------------------------- */

struct ph_script;

/* `name` is used in messages ("-" for standard input). `text` is copied. */
PH_MUST_CHECK int ph_script_parse(const char *name, const char *text, size_t length,
                                  struct ph_script **, struct ph_script_error *);
void ph_script_destroy(struct ph_script *);
const char *ph_script_name(const struct ph_script *);
size_t ph_script_count(const struct ph_script *);
const struct ph_statement *ph_script_at(const struct ph_script *, size_t index);
/* The whole text, unchanged. */
const char *ph_script_text(const struct ph_script *, size_t *length);
/* The text of line `line` (from 1) without its line end; "" if there is no such line. */
const char *ph_script_line(const struct ph_script *, uint32_t line, size_t *length);
/* The same for a text that could not be parsed. */
const char *ph_script_text_line(const char *text, size_t text_length, uint32_t line,
                                size_t *length);

#endif
