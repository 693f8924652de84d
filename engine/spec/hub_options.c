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
#include "engine/spec/spec.h"
#include "engine/spec/spec_field.h"

/* One key of the hub options. */
struct option {
    struct ph_spec_key key; /* key and field in struct ph_hub_options */
    const char *initial;
    const char *unit; /* unit of a number, for operators */
    bool fraction;    /* a number from 0 to 1, kept in thousandths */
    bool or_all;      /* the word `all` is UINT32_MAX */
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
/* The first word is the default. */
#define CHOICE(text, member, value, ...)                                                        \
    {                                                                                           \
        .key = {KEY(text, CHOICE, member), .choices = {value, __VA_ARGS__}}, .initial = (value) \
    }
#define DURATION_OR_0(name, member)                                                                \
    {                                                                                              \
        .key = {KEY(name, DURATION, member), .max = YEAR_MS}, .initial = "0", .unit = "ms, 0: off" \
    }

_Static_assert(PH_MIGRATION_COLD == 0 && PH_MIGRATION_HOT == 1,
               "a choice is the place of its word");
_Static_assert(PH_PARTITION_DIVERGE == 0 && PH_PARTITION_MAJORITY == 1, "the same");

static const struct option options[] = {
    DURATION("lock.timeout", "60s", lock_timeout_ms),
    DURATION("shutdown.timeout", "60s", shutdown_timeout_ms),
    NUMBER("restart.rate", "1000", "per second", 0, 1000000, restart_rate),
    NUMBER("remember", "1000", "children", 0, 100000, remember),
    CHOICE("distribution", distribution, "hash", "guided", "even", "balancer"),
    NUMBER("balancer.history", "30", "samples", 1, 1000, balancer_history),
    {.key = {KEY("balancer.decay", NUMBER, balancer_decay), .max = 1000},
     .initial = "0.9",
     .fraction = true},
    DURATION("balancer.push_interval", "10s", balancer_push_interval_ms),
    CHOICE("redundancy", redundancy, "single", "replica"),
    {.key = {KEY("replica.factor", NUMBER, replica_factor), .min = 1, .max = PH_MEMBERS_MAX},
     .initial = "2",
     .unit = "instances",
     .or_all = true},
    CHOICE("replica.model", replica_model, "active_active", "active_passive"),
    CHOICE("replica.signal", replica_signal, "none", "active", "passive", "all"),
    DURATION_OR_0("replica.stream", replica_stream_ms),
    CHOICE("migration", migration, "cold", "hot"),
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
    CHOICE("sync", sync, "pubsub", "gossip"),
    NUMBER("gossip.recipients", "3", "nodes", 1, PH_MEMBERS_MAX, gossip_recipients),
    SWITCH("gossip.restricted_init", "true", gossip_restricted_init),
    DURATION("sync.interval", "15s", sync_interval_ms),
    CHOICE("partition", partition, "diverge", "majority", "static", "dynamic"),
    NUMBER("majority.initial_size", "1", "nodes", 1, PH_MEMBERS_MAX, majority_initial_size),
    SWITCH("majority.track_max", "true", majority_track_max),
    NUMBER("static.size", "0", "nodes, 0: not set", 0, PH_MEMBERS_MAX, static_size),
    SWITCH("static.startup_confirm", "false", static_startup_confirm),
    NUMBER("dynamic.percent", "0", "percent, 0: not set", 0, 100, dynamic_percent),
    DURATION("dynamic.window", "30s", dynamic_window_ms),
    DURATION("discover.interval", "10s", discover_interval_ms),
    DURATION_OR_0("recovery.wait", recovery_wait_ms),
};

static bool is_switch(const struct option *option)
{
    return option->key.choices[0] && strcmp(option->key.choices[0], "false") == 0;
}

static int refuse_choice(const struct option *option, const char *value, struct ph_error *error)
{
    struct ph_text use = PH_TEXT_INIT;
    for (size_t i = 0; option->key.choices[i]; i++)
        ph_text_printf(&use, " %s", option->key.choices[i]);
    int rc = ph_error_set(error, PH_EUSAGE, "%s=%s: use%s ", option->key.name, value, use.data);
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
    if (option->fraction)
        return ph_error_set(error, PH_EUSAGE, "%s=%s: use a number from 0 to 1, like 0.9",
                            key->name, value);
    return ph_error_set(error, PH_EUSAGE, "%s=%s: use a number from %llu to %llu%s", key->name,
                        value, (unsigned long long)key->min, (unsigned long long)key->max,
                        option->or_all ? ", or all" : "");
}

/* Not by strtod, which depends on the locale. Digits behind the third one are dropped. */
static bool read_fraction(const char *at, uint64_t *thousandths)
{
    bool any = *at == '0' || *at == '1';
    *thousandths = any ? 1000 * (uint64_t)(*at++ - '0') : 0;
    if (*at == '.')
        at++;
    else if (*at)
        return false;
    for (uint64_t unit = 100; *at >= '0' && *at <= '9'; unit /= 10, any = true)
        *thousandths += unit * (uint64_t)(*at++ - '0');
    return any && !*at && *thousandths <= 1000;
}

static bool read_value(const struct option *option, const char *value, uint64_t *number)
{
    *number = UINT32_MAX;
    if (option->or_all && strcmp(value, "all") == 0)
        return true;
    return option->fraction ? read_fraction(value, number)
                            : ph_spec_key_read(&option->key, value, number);
}

static int set(struct ph_hub_options *target, const struct option *option, const char *value,
               struct ph_error *error)
{
    uint64_t number;
    if (!read_value(option, value, &number))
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

static int unknown_key(const char *text, size_t length, struct ph_error *error)
{
    struct ph_text known = PH_TEXT_INIT;
    for (size_t i = 0; i < PH_COUNT_OF(options); i++)
        ph_text_printf(&known, "%s%s", i ? ", " : "", options[i].key.name);
    int rc = ph_error_set(error, PH_EUSAGE, "unknown hub option '%.*s': use %s", (int)length, text,
                          ph_text_str(&known));
    ph_text_fini(&known);
    return rc;
}

/* Without zeros at its end. */
static void print_fraction(unsigned thousandths, struct ph_text *out)
{
    int digits = thousandths % 10 ? 3 : thousandths % 100 ? 2 : 1;
    unsigned unit = digits == 3 ? 1 : digits == 2 ? 10 : 100;
    ph_text_printf(out, "%u.%0*u", thousandths / 1000, digits, thousandths % 1000 / unit);
}

/* Prints an option as a number, or as the word of a choice. */
static void print_value(const struct ph_hub_options *source, const struct option *option,
                        struct ph_text *out)
{
    uint64_t value = ph_spec_load_number(source, &option->key);
    if (option->key.type == PH_KEY_CHOICE)
        ph_text_put(out, option->key.choices[value]);
    else if (option->fraction)
        print_fraction((unsigned)value, out);
    else if (option->or_all && value == UINT32_MAX)
        ph_text_put(out, "all");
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

void ph_hub_options_common(const char *said, const char *other, struct ph_text *out)
{
    for (const char *at = said; *at; at += line_length(at))
        if (has_line(other, at, line_length(at)))
            ph_text_append(out, at, line_length(at));
}

const char *ph_hub_options_line(const struct ph_hub_options *source, const char *option)
{
    for (const char *at = source->said; *at; at += line_length(at))
        if (compare_keys(at, option) == 0)
            return at;
    return NULL;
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

void ph_hub_options_help(struct ph_text *out)
{
    enum { FORM_WIDTH = 44 };
    for (const struct option *option = options; option < options + PH_COUNT_OF(options); option++) {
        size_t start = out->length;
        ph_spec_key_form(&option->key, out);
        ph_text_put(out, option->or_all ? "|all" : "");
        while (out->length - start < FORM_WIDTH)
            ph_text_put(out, " ");
        ph_text_printf(out, "  default %s", option->initial);
        if (option->unit && option->key.type == PH_KEY_NUMBER)
            ph_text_printf(out, "  (%s)", option->unit);
        ph_text_put(out, "\n");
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

int ph_hub_options_read(struct ph_hub_options *out, const char *name, const char *const *texts,
                        size_t count, struct ph_error *error)
{
    if (!ph_name_is_valid(name))
        return ph_error_set(error, PH_EUSAGE, "hub name '%s': use " PH_NAME_RULE, name);
    int rc = ph_hub_options_parse(out, texts, count, error);
    return rc ? rc : ph_hub_options_check(out, error);
}
