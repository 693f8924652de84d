/* Checks and matches rules and labels. They stay texts, since both are short. See rules.h. */
#include "engine/spec/rules.h"

#include <string.h>

#include "engine/base/error.h"
#include "engine/base/limits.h"

enum { SHOWN_MAX = 60 }; /* bytes of a wrong text in a message */

static const char label_prefix[] = "label:";

/* A part of a text. */
struct span {
    const char *at;
    size_t length;
};

static struct span whole(const char *text)
{
    return (struct span){.at = *text ? text : NULL, .length = strlen(text)};
}

/* Takes the first item off a list, whose `at` is NULL after the last one. */
static struct span take(struct span *list, char separator)
{
    const char *end = memchr(list->at, separator, list->length);
    struct span item = {list->at, end ? (size_t)(end - list->at) : list->length};
    *list = end ? (struct span){end + 1, list->length - item.length - 1} : (struct span){NULL, 0};
    return item;
}

static bool is_same(struct span a, struct span b)
{
    return a.length == b.length && memcmp(a.at, b.at, a.length) == 0;
}

/* Removes `label:` from a selector. False: it is a name. */
static bool take_prefix(struct span *selector)
{
    const size_t length = sizeof label_prefix - 1;
    if (selector->length < length || memcmp(selector->at, label_prefix, length) != 0)
        return false;
    *selector = (struct span){selector->at + length, selector->length - length};
    return true;
}

/* ---- Checking -------------------------------------------------------------------------------- */

/* The word ends before a separator, which is none of these characters. */
static bool is_word(struct span word)
{
    static const char allowed[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-";
    return word.length && word.length <= PH_NAME_MAX && strspn(word.at, allowed) == word.length;
}

static bool are_labels(struct span list, char separator)
{
    while (list.at) {
        struct span value = take(&list, separator);
        if (!is_word(take(&value, '=')) || (value.at && !is_word(value)))
            return false;
    }
    return true;
}

bool ph_rule_is_valid(const char *rule)
{
    for (struct span list = whole(rule); list.at;) {
        struct span selector = take(&list, ',');
        if (take_prefix(&selector) ? !are_labels(selector, '+') : !is_word(selector))
            return false;
    }
    return true;
}

const char *ph_spread_label(const char *spread)
{
    struct span key = whole(spread ? spread : "");
    return take_prefix(&key) ? key.at : NULL;
}

bool ph_spread_is_valid(const char *spread)
{
    const char *label = ph_spread_label(spread);
    return label ? is_word(whole(label)) : !*spread || strcmp(spread, "node") == 0;
}

bool ph_rule_has_labels(const char *rule)
{
    return rule && strchr(rule, ':');
}

int ph_traits_set(struct ph_traits *traits, uint64_t weight, const char *labels,
                  struct ph_error *error)
{
    struct span list = whole(labels ? labels : "");
    if (weight > PH_WEIGHT_MAX)
        return ph_error_set(error, PH_EUSAGE, "weight: use a number from 1 to %d", PH_WEIGHT_MAX);
    if (list.length > PH_LABELS_MAX || !are_labels(list, ',')) {
        struct ph_text shown = PH_TEXT_INIT;
        ph_text_printable(&shown, list.at, list.length < SHOWN_MAX ? list.length : SHOWN_MAX);
        int rc = ph_error_set(error, PH_EUSAGE,
                              "label '%s': use KEY or KEY=VALUE of letters, digits and . _ -, "
                              "joined by commas, %d bytes in all",
                              ph_text_str(&shown), PH_LABELS_MAX);
        ph_text_fini(&shown);
        return rc;
    }
    *traits = (struct ph_traits){.weight = weight ? (uint32_t)weight : 1};
    if (list.at)
        memcpy(traits->labels, list.at, list.length);
    return 0;
}

/* ---- Matching -------------------------------------------------------------------------------- */

const char *ph_traits_find(const struct ph_traits *traits, const char *key, size_t *length)
{
    for (struct span list = whole(traits->labels); list.at;) {
        struct span value = take(&list, ',');
        if (!is_same(take(&value, '='), whole(key)))
            continue;
        *length = value.length;
        return value.at ? value.at : "";
    }
    return NULL;
}

/* A node may have one key with several values. */
static bool has_label(const struct ph_traits *traits, struct span label)
{
    for (struct span list = whole(traits->labels); list.at;) {
        struct span own = take(&list, ',');
        if (is_same(own, label) || is_same(take(&own, '='), label))
            return true;
    }
    return false;
}

static bool matches(struct span selector, const char *name, const struct ph_traits *traits)
{
    if (!take_prefix(&selector))
        return is_same(selector, (struct span){name, strlen(name)});
    while (selector.at)
        if (!has_label(traits, take(&selector, '+')))
            return false;
    return true;
}

/* The number of the first selector that matches the node, from 1; 0: none. */
static unsigned match(const char *rule, const char *name, const struct ph_traits *traits)
{
    struct span list = whole(rule ? rule : "");
    for (unsigned number = 1; list.at; number++)
        if (matches(take(&list, ','), name, traits))
            return number;
    return 0;
}

unsigned ph_rules_judge(const struct ph_spec *spec, const char *name,
                        const struct ph_traits *traits)
{
    unsigned selector = match(spec->on, name, traits);
    return (spec->on && !selector) || match(spec->not_on, name, traits) ? 0 : 1 + selector;
}

void ph_rules_print(const struct ph_spec *spec, struct ph_text *out)
{
    if (spec->on)
        ph_text_printf(out, "on=%s%s", spec->on, spec->not_on ? " " : "");
    if (spec->not_on)
        ph_text_printf(out, "not_on=%s", spec->not_on);
}
