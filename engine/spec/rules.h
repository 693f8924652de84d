/*
 * Where a child may run: the rules `on=`, `not_on=` and `spread=` of its spec, and the traits of a
 * node that they ask for. Pure functions, any thread.
 *
 * The first two are lists of selectors joined by commas, and match a node if one of them does. A
 * selector is a node's name, or `label:` and labels joined by +, all of which the node must have. A
 * label is KEY or KEY=VALUE; in a selector KEY alone matches any value.
 */
#ifndef PH_ENGINE_SPEC_RULES_H
#define PH_ENGINE_SPEC_RULES_H

#include <stdbool.h>
#include <stdint.h>

#include "engine/base/text.h"
#include "engine/spec/spec.h"

enum { PH_LABELS_MAX = 255, PH_WEIGHT_MAX = 1000 };

/* Constant as long as the node runs. */
struct ph_traits {
    uint32_t weight; /* its share of the children; 0: it is of a version without traits */
    char labels[PH_LABELS_MAX + 1]; /* joined by commas */
};

/* `weight` 0 is 1, and `labels` may be NULL. PH_EUSAGE says what is valid. */
PH_MUST_CHECK int ph_traits_set(struct ph_traits *, uint64_t weight, const char *labels,
                                struct ph_error *);
/* The value of a label and its length, which is 0 if it has none. NULL: the node lacks it. */
const char *ph_traits_find(const struct ph_traits *, const char *key, size_t *length);

bool ph_rule_is_valid(const char *rule);   /* an empty text is no rule */
bool ph_rule_has_labels(const char *rule); /* NULL is allowed */

static inline bool ph_rules_exist(const struct ph_spec *spec)
{
    return spec && (spec->on || spec->not_on || spec->spread);
}

/* `spread=` is `node` or `label:KEY`. The second function returns that key, or NULL. */
bool ph_spread_is_valid(const char *spread);
const char *ph_spread_label(const char *spread);

/* The *verdict* on a node. 0: the rules bar it. Otherwise 1, plus the number of the first selector
 * of `on=` that matches it, from 1. */
unsigned ph_rules_judge(const struct ph_spec *, const char *name, const struct ph_traits *);

static inline bool ph_rules_allow(const struct ph_spec *spec, const char *name,
                                  const struct ph_traits *traits)
{
    return !(spec->on || spec->not_on) || ph_rules_judge(spec, name, traits);
}

/* Appends the rules as they were written: "on=label:ssd not_on=n1". */
void ph_rules_print(const struct ph_spec *, struct ph_text *out);

#endif
