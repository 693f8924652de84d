/*
 * The tree of an expression: built by expr.c, evaluated by expr_eval.c.
 *
 * AND and OR have a list of two or more parts, NOT has one. A leaf is a comparison, a boolean value
 * on its own, or a word of a TARGET. The words of one TARGET are an OR, even if there is only one.
 */
#ifndef PH_IPC_LANGUAGE_EXPR_TREE_H
#define PH_IPC_LANGUAGE_EXPR_TREE_H

#include <regex.h>

#include "ipc/language/expr.h"
#include "ipc/language/expr_lex.h"
#include "ipc/language/target_word.h"

enum ph_expr_kind {
    PH_EXPR_AND,
    PH_EXPR_OR,
    PH_EXPR_NOT,
    PH_EXPR_COMPARE,
    PH_EXPR_TRUTH,
    PH_EXPR_TARGET
};

/* Where the left side of a comparison comes from. */
enum ph_expr_source {
    PH_SOURCE_FIELD,
    PH_SOURCE_COUNT, /* number of children for which `where` is true; NULL: of all */
    PH_SOURCE_CHILD, /* `field` of the child `id` */
};

struct ph_expr {
    enum ph_expr_kind kind;
    struct ph_expr *first, *next; /* parts of AND, OR and NOT */

    enum ph_expr_source source;
    char *field, *id;
    struct ph_expr *where;

    enum ph_expr_op op;
    char *text; /* the right side of the comparison, or the word of a TARGET */
    size_t length;
    bool is_number;
    bool is_field; /* `text` names a field whose value is a number */
    uint64_t number;
    regex_t *regex;

    struct ph_target_word target; /* points into `text` */
};

#endif
