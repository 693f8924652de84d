/*
 * Expressions: `state != running and not tag = web`, and the conditions of `wait` and `assert`.
 *
 * An expression is parsed into a tree of at most 64 levels and 1,024 nodes. A resolver knows the
 * names and values of the fields. The rules of comparisons:
 *
 *   - Numbers are compared as numbers. If the field is a number, durations and sizes are numbers,
 *     too, and the right side may be another such field. Everything else is compared as text.
 *   - `=~` takes a POSIX extended regular expression.
 *   - A quoted word is always a value, never a field or keyword.
 *   - A list matches if one entry does. `!=` is true if no entry is equal.
 *   - A missing value equals the empty text, and is neither less nor greater than any value.
 *   - A boolean stands alone or is compared with true or false, by `=` and `!=`.
 *
 * Conditions also have `count(TARGET…)`, `count(where EXPR)` and `child ID FIELD`. Their EXPR and
 * FIELD are looked up in the resolver's `children`.
 */
#ifndef PH_IPC_LANGUAGE_EXPR_H
#define PH_IPC_LANGUAGE_EXPR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "engine/base/text.h"
#include "engine/prochub.h"
#include "ipc/language/script.h"

struct ph_expr;

enum ph_value_type { PH_VALUE_NONE, PH_VALUE_NUMBER, PH_VALUE_TEXT, PH_VALUE_LIST, PH_VALUE_BOOL };

struct ph_value {
    enum ph_value_type type;
    uint64_t number;  /* NUMBER, BOOL */
    const char *text; /* TEXT: ends with a NUL; LIST: strings separated by '\x1f' */
    size_t length;
    const char *suffix; /* NUMBER, may be NULL: it is also equal to the text NUMBER.SUFFIX */
};

/* Knows the fields, which are the left sides of comparisons. */
struct ph_resolver {
    /* For the parser: is this a field? If not, the error lists `fields`. */
    bool (*known)(const char *field);
    const char *fields; /* for messages: "id, node, state, …" */
    /* For the evaluation: the value of the field. */
    void (*value)(void *subject, const char *field, struct ph_value *value);
    /* For the parser, may be NULL: the type of the field's value, or PH_VALUE_NONE if any is
     * possible. It lets the parser refuse `count = abc` before the script runs. */
    enum ph_value_type (*type)(const char *field);
    /* Numbers may be missing or 0 for "none", so they can stand alone and be compared with ''. */
    bool optional_numbers;
    const char *suffixed; /* the field whose number has the name of a node as suffix, or NULL */
    const char *sized;    /* the field in bytes, for which 10m is no duration, or NULL */
    /* Only for conditions, else NULL: `count(where EXPR)`, `count(TARGET…)` and `child ID FIELD`.
     * `count` gets a TARGET as an expression that uses the fields id, tag and node. */
    const struct ph_resolver *children; /* resolver for EXPR and FIELD */
    uint64_t (*count)(void *subject, const struct ph_expr *where);
    void (*child)(void *subject, const char *id, const char *field, struct ph_value *value);
};

/* Parses `count` words, all of which have to belong to the expression. An error has the position of
 * its token. Parts that depend on a variable are not checked before the variable is replaced. */
PH_MUST_CHECK int ph_expr_parse(const struct ph_word *words, size_t count,
                                const struct ph_resolver *, struct ph_expr **,
                                struct ph_script_error *);
void ph_expr_destroy(struct ph_expr *);
bool ph_expr_holds(const struct ph_expr *, const struct ph_resolver *, void *subject);

/* Does the expression compare this field with this text anywhere, other than to exclude it? */
bool ph_expr_asks_for(const struct ph_expr *, const char *field, const char *text);

/* A text that is none of `words`, nor empty, and that the field is compared with by = or !=, also
 * inside count(); or NULL. */
const char *ph_expr_other_value(const struct ph_expr *, const char *field, const char *const *words,
                                size_t count);

/* Does it read this field anywhere? */
bool ph_expr_reads(const struct ph_expr *, const char *field);

/* Was it made from the words of `count(TARGET…)`? */
bool ph_expr_is_target(const struct ph_expr *);

/* Can it hold only for the ids that it names, as `id = a and state = running` or `w-[1..9]`? Then
 * they are added to `ids`. False: it can hold for others, or `ids` would get more than `most`. */
bool ph_expr_list_ids(const struct ph_expr *, size_t most, struct ph_ids *ids);

/* Explains the result with the values of all comparisons, for the messages of `assert` and `wait`:
 * "count = 1000 is false: count is 998". */
void ph_expr_explain(const struct ph_expr *, const struct ph_resolver *, void *subject,
                     struct ph_text *out);

#endif
