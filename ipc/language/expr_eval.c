/* Evaluates expressions (expr_tree.h) with the values of a resolver, and explains the result. */
#include <string.h>

#include "engine/base/alloc.h"
#include "ipc/language/expr.h"
#include "ipc/language/expr_tree.h"

enum { EXPLAINED_MAX = 8 }; /* most comparisons that one explanation lists */

/* ---- Comparing ----------------------------------------------------------------------------- */

static bool order_fits(enum ph_expr_op op, int order)
{
    switch (op) {
    case PH_OP_EQ:
        return order == 0;
    case PH_OP_NE:
        return order != 0;
    case PH_OP_LT:
        return order < 0;
    case PH_OP_LE:
        return order <= 0;
    case PH_OP_GT:
        return order > 0;
    case PH_OP_GE:
        return order >= 0;
    case PH_OP_MATCH:
        break;
    }
    return false;
}

static bool matches(const struct ph_expr *node, const char *text, size_t length)
{
    regmatch_t range = {.rm_so = 0, .rm_eo = (regoff_t)length};
    return node->regex && regexec(node->regex, text, 1, &range, REG_STARTEND) == 0;
}

static int order_numbers(uint64_t a, uint64_t b)
{
    return (a > b) - (a < b);
}

static int order_texts(const struct ph_expr *node, const char *text, size_t length)
{
    size_t common = length < node->length ? length : node->length;
    int order = common ? memcmp(text, node->text, common) : 0;
    return order ? order : order_numbers(length, node->length);
}

/* The order of two texts that are both numbers is that of the numbers, so that `meta.version > 9`
 * is true for "10". */
static bool text_fits(const struct ph_expr *node, const char *text, size_t length)
{
    uint64_t number;
    char digits[24] = "";
    if (node->op == PH_OP_MATCH)
        return matches(node, text, length);
    if (length < sizeof digits)
        memcpy(digits, text, length);
    bool ordered = node->op != PH_OP_EQ && node->op != PH_OP_NE;
    if (ordered && node->is_number && ph_parse_uint(digits, UINT64_MAX, &number))
        return order_fits(node->op, order_numbers(number, node->number));
    return order_fits(node->op, order_texts(node, text, length));
}

static bool number_fits(const struct ph_expr *node, const struct ph_value *value)
{
    bool spelled = value->suffix && (node->op == PH_OP_EQ || node->op == PH_OP_NE);
    if (node->op != PH_OP_MATCH && node->is_number)
        return order_fits(node->op, order_numbers(value->number, node->number));
    if (node->op != PH_OP_MATCH && !spelled)
        return node->op == PH_OP_NE;
    struct ph_text text = PH_TEXT_INIT;
    ph_text_printf(&text, "%llu", (unsigned long long)value->number);
    if (spelled)
        ph_text_printf(&text, ".%s", value->suffix);
    bool fits = text_fits(node, text.data, text.length);
    ph_text_fini(&text);
    return fits;
}

/* A list matches if one entry does; with != no entry may be equal. */
static bool list_fits(const struct ph_expr *node, const struct ph_value *value)
{
    bool all = node->op == PH_OP_NE;
    const char *at = value->text, *end = at + value->length;
    while (at < end) {
        const char *comma = memchr(at, '\x1f', (size_t)(end - at));
        size_t length = (size_t)((comma ? comma : end) - at);
        if (text_fits(node, at, length) != all)
            return !all;
        at += length + 1;
    }
    return all || (value->length == 0 && node->op == PH_OP_EQ && node->length == 0);
}

static bool bool_fits(const struct ph_expr *node, bool value)
{
    bool wanted, same = ph_parse_yes(node->text, &wanted) && wanted == value;
    return node->op == PH_OP_NE ? !same : node->op == PH_OP_EQ && same;
}

static bool value_fits(const struct ph_expr *node, const struct ph_value *value)
{
    switch (value->type) {
    case PH_VALUE_NONE:
        return node->length == 0 ? node->op == PH_OP_EQ : node->op == PH_OP_NE;
    case PH_VALUE_NUMBER:
        return number_fits(node, value);
    case PH_VALUE_TEXT:
        return text_fits(node, value->text, value->length);
    case PH_VALUE_LIST:
        return list_fits(node, value);
    case PH_VALUE_BOOL:
        return bool_fits(node, value->number != 0);
    }
    return false;
}

static bool is_true(const struct ph_value *value)
{
    switch (value->type) {
    case PH_VALUE_NUMBER:
    case PH_VALUE_BOOL:
        return value->number != 0;
    case PH_VALUE_TEXT:
    case PH_VALUE_LIST:
        return value->length > 0;
    case PH_VALUE_NONE:
        break;
    }
    return false;
}

/* ---- Evaluating ---------------------------------------------------------------------------- */

static void read_source(const struct ph_expr *node, const struct ph_resolver *resolver,
                        void *subject, struct ph_value *value)
{
    *value = (struct ph_value){.type = PH_VALUE_NONE};
    switch (node->source) {
    case PH_SOURCE_FIELD:
        resolver->value(subject, node->field, value);
        break;
    case PH_SOURCE_COUNT:
        value->type = PH_VALUE_NUMBER;
        value->number = resolver->count(subject, node->where);
        break;
    case PH_SOURCE_CHILD:
        resolver->child(subject, node->id, node->field, value);
        break;
    }
}

static struct ph_value right_field(const struct ph_expr *node, const struct ph_resolver *resolver,
                                   void *subject)
{
    struct ph_value value = {.type = PH_VALUE_NONE};
    resolver->value(subject, node->text, &value);
    return value;
}

static bool leaf_holds(const struct ph_expr *leaf, const struct ph_value *left,
                       const struct ph_resolver *resolver, void *subject)
{
    if (leaf->kind == PH_EXPR_TRUTH)
        return is_true(left);
    if (!leaf->is_field)
        return value_fits(leaf, left);
    struct ph_value right = right_field(leaf, resolver, subject);
    if (left->type == PH_VALUE_NUMBER && right.type == PH_VALUE_NUMBER)
        return order_fits(leaf->op, order_numbers(left->number, right.number));
    return leaf->op == (left->type == right.type ? PH_OP_EQ : PH_OP_NE);
}

static bool target_holds(const struct ph_expr *node, const struct ph_resolver *resolver,
                         void *subject)
{
    struct ph_value value = {.type = PH_VALUE_NONE};
    const struct ph_target_word *target = &node->target;
    if (target->form == PH_TARGET_ALL)
        return true;
    if (target->form == PH_TARGET_TAG || target->form == PH_TARGET_NODE) {
        struct ph_expr same = {.op = PH_OP_EQ, .text = node->text, .length = target->length};
        same.text += target->text - node->text;
        resolver->value(subject, target->form == PH_TARGET_TAG ? "tag" : "node", &value);
        return value_fits(&same, &value);
    }
    resolver->value(subject, "id", &value);
    return value.type == PH_VALUE_TEXT && ph_target_word_matches(target, value.text, value.length);
}

bool ph_expr_holds(const struct ph_expr *expr, const struct ph_resolver *resolver, void *subject)
{
    struct ph_value value;
    switch (expr->kind) {
    case PH_EXPR_AND:
    case PH_EXPR_OR:
        for (const struct ph_expr *part = expr->first; part; part = part->next) {
            if (ph_expr_holds(part, resolver, subject) == (expr->kind == PH_EXPR_OR))
                return expr->kind == PH_EXPR_OR;
        }
        return expr->kind == PH_EXPR_AND;
    case PH_EXPR_NOT:
        return !ph_expr_holds(expr->first, resolver, subject);
    case PH_EXPR_TARGET:
        return target_holds(expr, resolver, subject);
    case PH_EXPR_COMPARE:
    case PH_EXPR_TRUTH:
        read_source(expr, resolver, subject, &value);
        return leaf_holds(expr, &value, resolver, subject);
    }
    return false;
}

/* ---- Explaining ---------------------------------------------------------------------------- */

static void print(const struct ph_expr *expr, struct ph_text *out);

static void print_list(const struct ph_expr *expr, const char *between, struct ph_text *out)
{
    for (const struct ph_expr *part = expr->first; part; part = part->next) {
        bool nested =
            part->kind == PH_EXPR_OR && part->first && part->first->kind != PH_EXPR_TARGET;
        ph_text_put(out, nested ? "(" : "");
        print(part, out);
        ph_text_put(out, nested ? ")" : "");
        ph_text_put(out, part->next ? between : "");
    }
}

static void print_source(const struct ph_expr *node, struct ph_text *out)
{
    if (node->source == PH_SOURCE_CHILD)
        ph_text_printf(out, "child %s ", ph_shown(node->id, strlen(node->id)).text);
    ph_text_put(out, node->field ? node->field : "count");
    if (!node->where)
        return;
    ph_text_put(out, ph_expr_is_target(node->where) ? "(" : "(where ");
    print(node->where, out);
    ph_text_put(out, ")");
}

static void print(const struct ph_expr *expr, struct ph_text *out)
{
    switch (expr->kind) {
    case PH_EXPR_AND:
        print_list(expr, " and ", out);
        break;
    case PH_EXPR_OR:
        print_list(expr, expr->first->kind == PH_EXPR_TARGET ? " " : " or ", out);
        break;
    case PH_EXPR_NOT:
        ph_text_put(out, "not (");
        print(expr->first, out);
        ph_text_put(out, ")");
        break;
    case PH_EXPR_TARGET:
        ph_text_put(out, ph_shown(expr->text, expr->length).text);
        break;
    case PH_EXPR_TRUTH:
        print_source(expr, out);
        break;
    case PH_EXPR_COMPARE:
        print_source(expr, out);
        ph_text_printf(out, " %s %s", ph_expr_op_name(expr->op),
                       expr->length ? ph_shown(expr->text, expr->length).text : "''");
        break;
    }
}

static void print_value(const struct ph_value *value, struct ph_text *out)
{
    switch (value->type) {
    case PH_VALUE_NONE:
        ph_text_put(out, "nothing");
        break;
    case PH_VALUE_NUMBER:
        ph_text_printf(out, "%llu", (unsigned long long)value->number);
        if (value->suffix)
            ph_text_printf(out, ".%s", value->suffix);
        break;
    case PH_VALUE_BOOL:
        ph_text_put(out, value->number ? "true" : "false");
        break;
    case PH_VALUE_TEXT:
        ph_text_put(out, value->length ? ph_shown(value->text, value->length).text : "''");
        break;
    case PH_VALUE_LIST:
        for (size_t i = 0, from = 0; i <= value->length; i++) {
            if (i < value->length && value->text[i] != '\x1f')
                continue;
            ph_text_printf(out, "%s%s", from ? ", " : "",
                           ph_shown(value->text + from, i - from).text);
            from = i + 1;
        }
        break;
    }
}

static void explain_leaf(const struct ph_expr *leaf, const struct ph_resolver *resolver,
                         void *subject, struct ph_text *out)
{
    struct ph_value value;
    read_source(leaf, resolver, subject, &value);
    bool holds = leaf_holds(leaf, &value, resolver, subject);
    ph_text_put(out, out->length ? "; " : "");
    print(leaf, out);
    ph_text_printf(out, " is %s", holds ? "true" : "false");
    if (leaf->kind == PH_EXPR_TRUTH)
        return;
    ph_text_put(out, ": ");
    print_source(leaf, out);
    ph_text_put(out, " is ");
    print_value(&value, out);
    if (!leaf->is_field)
        return;
    value = right_field(leaf, resolver, subject);
    ph_text_printf(out, ", %s is ", leaf->text);
    print_value(&value, out);
}

static void explain(const struct ph_expr *expr, const struct ph_resolver *resolver, void *subject,
                    unsigned *count, struct ph_text *out)
{
    if (expr->kind == PH_EXPR_COMPARE || expr->kind == PH_EXPR_TRUTH) {
        if (*count < EXPLAINED_MAX)
            explain_leaf(expr, resolver, subject, out);
        else if (*count == EXPLAINED_MAX)
            ph_text_put(out, "; …");
        ++*count;
        return;
    }
    for (const struct ph_expr *part = expr->first; part; part = part->next)
        explain(part, resolver, subject, count, out);
}

void ph_expr_explain(const struct ph_expr *expr, const struct ph_resolver *resolver, void *subject,
                     struct ph_text *out)
{
    unsigned count = 0;
    struct ph_text text = PH_TEXT_INIT;
    explain(expr, resolver, subject, &count, &text);
    ph_text_append(out, ph_text_str(&text), text.length);
    ph_text_fini(&text);
}

static bool asks_for(const struct ph_expr *expr, const char *field, const char *text, bool negated)
{
    bool found = expr->kind == PH_EXPR_COMPARE && expr->field && expr->text &&
                 (expr->op == PH_OP_NE) == negated && strcmp(expr->field, field) == 0 &&
                 strcmp(expr->text, text) == 0;
    for (const struct ph_expr *at = expr->first; at && !found; at = at->next)
        found = asks_for(at, field, text, negated != (expr->kind == PH_EXPR_NOT));
    return found;
}

bool ph_expr_asks_for(const struct ph_expr *expr, const char *field, const char *text)
{
    return asks_for(expr, field, text, false);
}

const char *ph_expr_other_value(const struct ph_expr *expr, const char *field,
                                const char *const *words, size_t count)
{
    bool other = expr->kind == PH_EXPR_COMPARE && (expr->op == PH_OP_EQ || expr->op == PH_OP_NE) &&
                 expr->field && strcmp(expr->field, field) == 0 && expr->length;
    for (size_t i = 0; other && i < count; i++)
        other = strcmp(expr->text, words[i]) != 0;
    const char *found = other ? expr->text : NULL;
    if (!found && expr->where)
        found = ph_expr_other_value(expr->where, field, words, count);
    for (const struct ph_expr *at = expr->first; at && !found; at = at->next)
        found = ph_expr_other_value(at, field, words, count);
    return found;
}

bool ph_expr_reads(const struct ph_expr *expr, const char *field)
{
    bool found = (expr->field && strcmp(expr->field, field) == 0) ||
                 (expr->is_field && strcmp(expr->text, field) == 0) ||
                 (expr->where && ph_expr_reads(expr->where, field));
    for (const struct ph_expr *at = expr->first; at && !found; at = at->next)
        found = ph_expr_reads(at, field);
    return found;
}

bool ph_expr_is_target(const struct ph_expr *expr)
{
    return expr->first && expr->first->kind == PH_EXPR_TARGET;
}

static bool list_leaf(const struct ph_expr *leaf, size_t most, struct ph_ids *ids)
{
    const struct ph_target_word *target = &leaf->target;
    if (leaf->kind == PH_EXPR_TARGET && target->form == PH_TARGET_RANGE)
        return target->last - target->first < most - ids->count &&
               ph_ids_add_range(ids, leaf->text, &(struct ph_error){0}) == 0;
    bool is_id = leaf->kind == PH_EXPR_TARGET
                     ? target->form == PH_TARGET_ID
                     : leaf->kind == PH_EXPR_COMPARE && leaf->source == PH_SOURCE_FIELD &&
                           leaf->op == PH_OP_EQ && strcmp(leaf->field, "id") == 0;
    return is_id && ids->count < most && ph_ids_add(ids, leaf->text, leaf->length) == 0;
}

/* A part that fails may have added ids. They do no harm, since the expression still decides. */
bool ph_expr_list_ids(const struct ph_expr *expr, size_t most, struct ph_ids *ids)
{
    if (expr->kind != PH_EXPR_AND && expr->kind != PH_EXPR_OR)
        return list_leaf(expr, most, ids);
    for (const struct ph_expr *part = expr->first; part; part = part->next)
        if (ph_expr_list_ids(part, most, ids) == (expr->kind == PH_EXPR_AND))
            return expr->kind == PH_EXPR_AND;
    return expr->kind == PH_EXPR_OR;
}
