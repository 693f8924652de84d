/*
 * The table of the hub options, and what is done by walking it: reading, checking, comparing and
 * printing them. Its rows have the type of the spec's keys (spec_keys.h), so that values have the
 * same spellings.
 *
 * The options are kept twice: as fields with a value for each key, and as the lines that were set
 * explicitly (`said`). Nodes exchange only the lines, so that each version applies its own defaults
 * to the rest, and passes on keys that it does not know.
 */
#include "engine/spec/hub_options.h"

#include <stdlib.h>
#include <string.h>

#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/limits.h"
#include "engine/spec/spec_field.h"

/* One key of the hub options. */
struct option {
    struct ph_spec_key key; /* key and field in struct ph_hub_options */
    const char *initial;
    const char *unit;     /* unit of a number, for operators */
    const char *later[3]; /* valid words of the language that this build does not implement */
};

#define YEAR_MS (UINT64_C(365) * 24 * 3600 * 1000)
#define KEY(text, what, member)                                                               \
    .name = (text), .type = PH_KEY_##what, .offset = offsetof(struct ph_hub_options, member), \
    .size = sizeof(((struct ph_hub_options *)0)->member)
#define DURATION(name, value, member)                                                       \
    {                                                                                       \
        .key = {KEY(name, DURATION, member), .min = 1, .max = YEAR_MS}, .initial = (value), \
        .unit = "ms"                                                                        \
    }
#define SWITCH(name, value, member)                                                          \
    {                                                                                        \
        .key = {KEY(name, CHOICE, member), .choices = {"false", "true"}}, .initial = (value) \
    }
#define NUMBER(text, value, what, least, most, member)                                         \
    {                                                                                          \
        .key = {KEY(text, NUMBER, member), .min = (least), .max = (most)}, .initial = (value), \
        .unit = (what)                                                                         \
    }
/* A strategy with one choice only. It needs no field. */
#define STRATEGY(text, value, ...)                                                              \
    {                                                                                           \
        .key = {.name = (text), .type = PH_KEY_CHOICE, .choices = {value}}, .initial = (value), \
        .later = {                                                                              \
            __VA_ARGS__                                                                         \
        }                                                                                       \
    }

_Static_assert(PH_MIGRATION_COLD == 0 && PH_MIGRATION_HOT == 1,
               "a choice is the place of its word");
_Static_assert(PH_PARTITION_DIVERGE == 0 && PH_PARTITION_MAJORITY == 1, "the same");

static const struct option options[] = {
    DURATION("lock.timeout", "60s", lock_timeout_ms),
    DURATION("shutdown.timeout", "60s", shutdown_timeout_ms),
    NUMBER("restart.rate", "1000", "per second", 0, 1000000, restart_rate),
    NUMBER("remember", "1000", "children", 0, 100000, remember),
    {.key = {KEY("distribution", CHOICE, distribution), .choices = {"hash", "guided", "even"}},
     .initial = "hash",
     .later = {"balancer"}},
    STRATEGY("redundancy", "single", "replica"),
    {.key = {KEY("migration", CHOICE, migration), .choices = {"cold", "hot"}}, .initial = "cold"},
    SWITCH("hot.handover", "true", hot_handover),
    SWITCH("hot.confirm", "true", hot_confirm),
    {.key = {KEY("hot.precopy", SIZE, hot_precopy), .max = PH_STATE_BYTES_MAX},
     .initial = "4M",
     .unit = "bytes, 0: never"},
    DURATION("hot.retention", "5s", hot_retention_ms),
    DURATION("hot.state_timeout", "3s", hot_state_timeout_ms),
    DURATION("hot.child_timeout", "10s", hot_child_timeout_ms),
    DURATION("migrate.timeout", "15s", migrate_timeout_ms),
    NUMBER("move.rate", "0", "children per second, 0: no limit", 0, 10000000, move_rate),
    NUMBER("move.in_flight", "16384", "children", 1, PH_CHILDREN_MAX, move_in_flight),
    DURATION("consent.limit", "60s", consent_limit_ms),
    DURATION("consent.interval", "1s", consent_interval_ms),
    STRATEGY("sync", "pubsub", "gossip"),
    DURATION("sync.interval", "15s", sync_interval_ms),
    {.key = {KEY("partition", CHOICE, partition),
             .choices = {"diverge", "majority", "static", "dynamic"}},
     .initial = "diverge"},
    NUMBER("majority.initial_size", "1", "nodes", 1, PH_MEMBERS_MAX, majority_initial_size),
    SWITCH("majority.track_max", "true", majority_track_max),
    NUMBER("static.size", "0", "nodes, 0: not set", 0, PH_MEMBERS_MAX, static_size),
    SWITCH("static.startup_confirm", "false", static_startup_confirm),
    NUMBER("dynamic.percent", "0", "percent, 0: not set", 0, 100, dynamic_percent),
    DURATION("dynamic.window", "30s", dynamic_window_ms),
    DURATION("discover.interval", "10s", discover_interval_ms),
};

static bool is_switch(const struct option *option)
{
    return option->key.choices[0] && strcmp(option->key.choices[0], "false") == 0;
}

static int refuse_choice(const struct option *option, const char *value, struct ph_error *error)
{
    struct ph_text use = PH_TEXT_INIT;
    bool later = false;
    for (size_t i = 0; option->key.choices[i]; i++)
        ph_text_printf(&use, " %s", option->key.choices[i]);
    for (size_t i = 0; i < PH_COUNT_OF(option->later) && option->later[i]; i++)
        later |= strcmp(value, option->later[i]) == 0;
    int rc =
        ph_error_set(error, later ? PH_EREFUSED : PH_EUSAGE, "%s=%s: %suse%s ", option->key.name,
                     value, later ? "this build does not have it yet; " : "", ph_text_str(&use));
    ph_text_fini(&use);
    return rc;
}

static int refuse(const struct option *option, const char *value, struct ph_error *error)
{
    const struct ph_spec_key *key = &option->key;
    if (is_switch(option))
        return ph_error_set(error, PH_EUSAGE, "%s=%s: use true or false", key->name, value);
    if (key->type == PH_KEY_CHOICE)
        return refuse_choice(option, value, error);
    if (key->type == PH_KEY_DURATION)
        return ph_error_set(error, PH_EUSAGE, "%s=%s: use a duration like 250ms, 5s, 2m or 1h",
                            key->name, value);
    if (key->type == PH_KEY_SIZE)
        return ph_error_set(error, PH_EUSAGE, "%s=%s: use a size up to %lluM, like 64k or 4M",
                            key->name, value, (unsigned long long)key->max >> 20);
    return ph_error_set(error, PH_EUSAGE, "%s=%s: use a number from %llu to %llu", key->name, value,
                        (unsigned long long)key->min, (unsigned long long)key->max);
}

static int set(struct ph_hub_options *target, const struct option *option, const char *value,
               struct ph_error *error)
{
    uint64_t number;
    if (!ph_spec_key_read(&option->key, value, &number))
        return refuse(option, value, error);
    ph_spec_store_number(target, &option->key, number);
    return 0;
}

static const struct option *find(const char *text, size_t length)
{
    for (size_t i = 0; i < PH_COUNT_OF(options); i++)
        if (strlen(options[i].key.name) == length && memcmp(options[i].key.name, text, length) == 0)
            return &options[i];
    return NULL;
}

/* Is it an option of a strategy that this build does not have? */
static bool is_of_later_strategy(const char *text, size_t length)
{
    static const char *const keys[] = {
        "balancer.history", "balancer.decay",    "balancer.push_interval",
        "replica.factor",   "replica.model",     "replica.signal",
        "replica.stream",   "gossip.recipients", "gossip.restricted_init",
    };
    for (size_t i = 0; i < PH_COUNT_OF(keys); i++)
        if (strlen(keys[i]) == length && memcmp(keys[i], text, length) == 0)
            return true;
    return false;
}

static int unknown_key(const char *text, size_t length, struct ph_error *error)
{
    if (is_of_later_strategy(text, length))
        return ph_error_set(
            error, PH_EREFUSED,
            "%.*s belongs to a strategy that this build does not have yet: leave it out",
            (int)length, text);
    struct ph_text known = PH_TEXT_INIT;
    for (size_t i = 0; i < PH_COUNT_OF(options); i++)
        ph_text_printf(&known, "%s%s", i ? ", " : "", options[i].key.name);
    int rc = ph_error_set(error, PH_EUSAGE, "unknown hub option '%.*s': use %s", (int)length, text,
                          ph_text_str(&known));
    ph_text_fini(&known);
    return rc;
}

/* Prints an option as a number, or as the word of a choice. */
static void print_value(const struct ph_hub_options *source, const struct option *option,
                        struct ph_text *out)
{
    uint64_t value = ph_spec_load_number(source, &option->key);
    if (option->key.type == PH_KEY_CHOICE)
        ph_text_put(out, option->key.choices[value]);
    else
        ph_text_printf(out, "%llu", (unsigned long long)value);
}

/* ---- The lines that were set explicitly ------------------------------------------------------ */

static int compare_keys(const char *a, const char *b)
{
    size_t a_length = strcspn(a, "="), b_length = strcspn(b, "=");
    int order = memcmp(a, b, a_length < b_length ? a_length : b_length);
    return order ? order : (a_length > b_length) - (a_length < b_length);
}

static size_t line_length(const char *line)
{
    return strcspn(line, "\n") + 1;
}

/* Inserts KEY=VALUE at its place in the sorted lines, and replaces an older line with that key. */
static int note(struct ph_hub_options *target, const char *text, size_t length,
                struct ph_error *error)
{
    char *at = target->said;
    while (*at && compare_keys(at, text) < 0)
        at += line_length(at);
    size_t old = *at && compare_keys(at, text) == 0 ? line_length(at) : 0;
    size_t rest = strlen(at + old) + 1;
    if ((size_t)(at - target->said) + length + 1 + rest > sizeof target->said)
        return ph_error_set(error, PH_ELIMIT, "hub options: more than %d bytes",
                            PH_OPTIONS_SAID_MAX);
    memmove(at + length + 1, at + old, rest);
    memcpy(at, text, length);
    at[length] = '\n';
    return 0;
}

/* Can a node of the first version read this spelling of the value? The line is sent to all nodes
 * unchanged. */
static bool is_readable_by_all(const struct option *option, const char *value)
{
    static const char *const units[] = {"", "ms", "s", "m", "h", "k", "K", "M", "g", "G"};
    if (is_switch(option))
        return strcmp(value, "true") == 0 || strcmp(value, "false") == 0;
    if (option->key.type != PH_KEY_DURATION && option->key.type != PH_KEY_SIZE)
        return true;
    for (size_t i = 0; i < PH_COUNT_OF(units); i++)
        if (strcmp(value + strspn(value, "0123456789"), units[i]) == 0)
            return true;
    return false;
}

/* Records the option as it was written, or in a spelling that every version can read. */
static int note_option(struct ph_hub_options *target, const struct option *option, const char *text,
                       struct ph_error *error)
{
    if (!option || is_readable_by_all(option, strchr(text, '=') + 1))
        return note(target, text, strlen(text), error);
    struct ph_text plain = PH_TEXT_INIT;
    ph_text_printf(&plain, "%s=", option->key.name);
    print_value(target, option, &plain);
    int rc = note(target, plain.data, plain.length, error);
    ph_text_fini(&plain);
    return rc;
}

static int change(struct ph_hub_options *target, const char *text, bool known,
                  struct ph_error *error)
{
    const char *equals = strchr(text, '=');
    if (!equals)
        return ph_error_set(error, PH_EUSAGE, "hub option '%s': use KEY=VALUE", text);
    const struct option *option = find(text, (size_t)(equals - text));
    if (!option && known)
        return unknown_key(text, (size_t)(equals - text), error);
    int rc = option ? set(target, option, equals + 1, error) : 0;
    return rc ? rc : note_option(target, option, text, error);
}

int ph_hub_options_change(struct ph_hub_options *target, const char *const *texts, size_t count,
                          struct ph_error *error)
{
    struct ph_hub_options changed = *target;
    int rc = 0;
    for (size_t i = 0; i < count && rc == 0; i++)
        rc = change(&changed, texts[i], true, error);
    if (rc == 0)
        *target = changed;
    return rc;
}

int ph_hub_options_parse(struct ph_hub_options *target, const char *const *texts, size_t count,
                         struct ph_error *error)
{
    *target = (struct ph_hub_options){0};
    for (size_t i = 0; i < PH_COUNT_OF(options); i++)
        if (set(target, &options[i], options[i].initial, NULL))
            return ph_error_set(error, PH_EFAILED, "bad default of %s", options[i].key.name);
    return ph_hub_options_change(target, texts, count, error);
}

int ph_hub_options_check(const struct ph_hub_options *source, struct ph_error *error)
{
    if (source->partition == PH_PARTITION_STATIC && !source->static_size)
        return ph_error_set(error, PH_EUSAGE,
                            "partition=static: add static.size=N, the nodes that a side needs; "
                            "with more than half of all nodes only one side has them");
    if (source->partition == PH_PARTITION_DYNAMIC && !source->dynamic_percent)
        return ph_error_set(error, PH_EUSAGE,
                            "partition=dynamic: add dynamic.percent=P, the share of the nodes that "
                            "a side needs, from 1 to 100");
    return 0;
}

const char *ph_partition_name(enum ph_partition partition)
{
    return find("partition", strlen("partition"))->key.choices[partition];
}

int ph_hub_options_merge(struct ph_hub_options *target, const char *said, struct ph_error *error)
{
    struct ph_hub_options changed = *target;
    char line[PH_OPTIONS_SAID_MAX];
    int rc = 0;
    for (const char *at = said; *at && rc == 0; at += strcspn(at, "\n"), at += *at == '\n') {
        size_t length = strcspn(at, "\n");
        if (length >= sizeof line)
            return ph_error_set(error, PH_ELIMIT, "hub options: a line of %zu bytes", length);
        memcpy(line, at, length);
        line[length] = '\0';
        rc = change(&changed, line, false, error);
    }
    if (rc == 0)
        *target = changed;
    return rc;
}

static bool has_line(const char *lines, const char *line, size_t length)
{
    for (const char *at = lines; *at; at += line_length(at))
        if (line_length(at) == length && memcmp(at, line, length) == 0)
            return true;
    return false;
}

void ph_hub_options_news(const char *said, const char *before, struct ph_text *out)
{
    for (const char *at = said; *at; at += line_length(at))
        if (!has_line(before, at, line_length(at)))
            ph_text_append(out, at, line_length(at));
}

/* ---- For operators --------------------------------------------------------------------------- */

void ph_hub_options_print(const struct ph_hub_options *source, struct ph_text *out)
{
    for (size_t i = 0; i < PH_COUNT_OF(options); i++) {
        const struct option *option = &options[i];
        ph_text_printf(out, "%s\x1f", option->key.name);
        print_value(source, option, out);
        ph_text_printf(out, "\x1f%s\x1f%s\x1e", option->initial, option->unit ? option->unit : "");
    }
}

unsigned ph_hub_options_differ(const struct ph_hub_options *now,
                               const struct ph_hub_options *before, struct ph_text *out)
{
    unsigned count = 0;
    for (size_t i = 0; i < PH_COUNT_OF(options); i++) {
        const struct option *option = &options[i];
        const char *unit = option->key.type == PH_KEY_DURATION ? "ms" : "";
        if (ph_spec_load_number(now, &option->key) == ph_spec_load_number(before, &option->key))
            continue;
        ph_text_printf(out, "%s%s=", count++ ? ", " : "", option->key.name);
        print_value(now, option, out);
        ph_text_printf(out, "%s instead of ", unit);
        print_value(before, option, out);
        ph_text_put(out, unit);
    }
    return count;
}

const struct ph_spec_key *ph_hub_option_at(size_t index)
{
    return index < PH_COUNT_OF(options) ? &options[index].key : NULL;
}
