/* The key table itself, the checks of its values, and the messages that are made from it. */
#include "engine/spec/spec_keys.h"

#include <string.h>

#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/extras.h"
#include "engine/base/limits.h"
#include "engine/base/nearest.h"
#include "engine/spec/endpoint.h"
#include "engine/spec/rlimits.h"
#include "engine/spec/rules.h"
#include "engine/spec/schedule.h"
#include "engine/spec/spec.h"
#include "engine/spec/spec_field.h"

#define TEN_YEARS_MS (UINT64_C(3650) * 24 * 3600 * 1000)

static bool is_word(const char *text, size_t length, const char *also)
{
    for (size_t i = 0; i < length; i++) {
        char byte = text[i];
        bool plain = (byte >= 'a' && byte <= 'z') || (byte >= 'A' && byte <= 'Z') ||
                     (byte >= '0' && byte <= '9');
        if (!plain && !strchr(also, byte))
            return false;
    }
    return length > 0;
}

static bool is_name(const char *text)
{
    size_t length = strlen(text);
    return length <= PH_NAME_MAX && is_word(text, length, "._-");
}

static bool is_meta_key(const char *text)
{
    size_t length = strlen(text);
    return length <= PH_KEY_MAX && is_word(text, length, "._-");
}

static bool is_env_name(const char *text)
{
    size_t length = strlen(text);
    return length <= PH_KEY_MAX && is_word(text, length, "_") && !(*text >= '0' && *text <= '9');
}

static bool is_tag(const char *text)
{
    size_t length = strlen(text);
    return length <= PH_NAME_MAX && !strchr(text, ',') && ph_id_is_valid(text, length);
}

static bool is_filled(const char *text)
{
    return *text != '\0';
}

static bool is_any(const char *text)
{
    (void)text;
    return true;
}

/* Is it a list of ids with commas between them? An empty text is an empty list. */
static bool is_ids(const char *text)
{
    while (*text) {
        size_t length = strcspn(text, ",");
        if (!ph_id_is_valid(text, length))
            return false;
        text += length;
        if (*text == ',' && *++text == '\0')
            return false;
    }
    return true;
}

static bool is_check(const char *text)
{
    static const char exec[] = "exec:";
    struct ph_endpoint endpoint;
    const char *path;
    if (strncmp(text, exec, sizeof exec - 1) == 0)
        return text[sizeof exec - 1] != '\0';
    return ph_endpoint_parse(text, false, &endpoint, NULL) == 0 ||
           ph_endpoint_parse_http(text, &endpoint, &path) == 0;
}

static bool is_schedule(const char *text)
{
    return !*text || ph_schedule_is_valid(text);
}

/* Exit codes and signals, joined by commas. */
static bool is_exits(const char *text)
{
    char word[16];
    do {
        size_t length = strcspn(text, ",");
        uint64_t code;
        int signal_number;
        if (length == 0 || length >= sizeof word)
            return false;
        memcpy(word, text, length);
        word[length] = '\0';
        if (!ph_parse_uint(word, 255, &code) && ph_signal_parse(word, &signal_number) != 0)
            return false;
        text += length;
    } while (*text++ == ',');
    return true;
}

static bool is_umask(const char *text)
{
    size_t length = strlen(text);
    return length >= 1 && length <= 4 && text[strspn(text, "01234567")] == '\0' &&
           (length < 4 || *text == '0');
}

static bool is_nice(const char *text)
{
    uint64_t number;
    bool below = *text == '-';
    return ph_parse_uint(text + below, below ? 20 : 19, &number);
}

static bool fits_limit(const char *name, const char *value)
{
    struct ph_rlimit limit;
    return ph_rlimit_parse(name, value, &limit);
}

static const char limit_use[] = "limit.NAME=SOFT:HARD, or one value for both (a number, a size or "
                                "infinity), NAME is one of " PH_RLIMIT_NAMES;

static void advise_limit(const char *key, const char *value, struct ph_text *use)
{
    (void)value;
    bool memory = strcmp(key, "limit.memory") == 0;
    ph_text_put(use, memory ? "one size above 0, such as 200M, or infinity" : limit_use);
}

static void advise_schedule(const char *key, const char *value, struct ph_text *use)
{
    (void)key;
    ph_schedule_advise(value, use);
}

#define LATER .protocol = PH_PROTOCOL_EXTRAS
#define KEY(key, children, what, member)                             \
    .name = (key), .kind = PH_KEY_##children, .type = PH_KEY_##what, \
    .offset = offsetof(struct ph_spec, member), .size = sizeof(((struct ph_spec *)0)->member)
#define TEXT(key, children, what, member, check, how)                    \
    {                                                                    \
        KEY(key, children, what, member), .valid = (check), .use = (how) \
    }
#define CHOICE(key, children, member, ...)                             \
    {                                                                  \
        KEY(key, children, CHOICE, member), .choices = { __VA_ARGS__ } \
    }
#define NUMBER(key, children, what, member, least, most, usual)                              \
    {                                                                                        \
        KEY(key, children, what, member), .min = (least), .max = (most), .fallback = (usual) \
    }
#define DURATION(key, children, member, least, usual) \
    NUMBER(key, children, DURATION, member, least, TEN_YEARS_MS, usual)

static const struct ph_spec_key keys[] = {
    TEXT("module", ANY, TEXT, module, is_name,
         "a module's name: letters, digits and . _ -, at most 64"),
    TEXT("args", MODULE, TEXT, args, is_any, NULL),
    CHOICE("restart", ANY, restart, "permanent", "transient", "temporary"),
    {KEY("every", ANY, TEXT, every), LATER, .valid = is_schedule, .advise = advise_schedule},
    {KEY("exit_ok", PROCESS, TEXT, exit_ok), LATER, .valid = is_exits,
     .use = "exit codes and signals joined by commas: exit_ok=0,2,TERM"},
    NUMBER("max_restarts", ANY, NUMBER, max_restarts, 0, PH_RESTARTS_MAX, 10),
    DURATION("max_seconds", ANY, max_seconds_ms, 1, 60000),
    DURATION("backoff", ANY, backoff_ms, 0, 100),
    DURATION("backoff_max", ANY, backoff_max_ms, 0, 10000),
    {KEY("retry", ANY, DURATION, retry_ms), LATER, .max = TEN_YEARS_MS, .fallback = PH_SPEC_AUTO},
    DURATION("shutdown", ANY, shutdown_ms, 0, 5000),
    NUMBER("stop_signal", PROCESS, SIGNAL, stop_signal, 0, 0, 15),
    {KEY("stop_mode", PROCESS, CHOICE, stop_main), LATER, .choices = {"tree", "main"}},
    TEXT("env.", PROCESS, PAIR, env, is_env_name,
         "env.NAME with letters, digits and _, at most 64, no digit first"),
    TEXT("cwd", PROCESS, TEXT, cwd, is_filled, "a directory"),
    TEXT("user", PROCESS, TEXT, user, is_filled, "a user's name"),
    {KEY("group", PROCESS, TEXT, group), LATER, .valid = is_filled,
     .use = "a group's name or number"},
    {KEY("umask", PROCESS, TEXT, umask), LATER, .valid = is_umask,
     .use = "octal digits such as 027"},
    {KEY("nice", PROCESS, TEXT, nice), LATER, .valid = is_nice,
     .use = "a number from -20 (served first) to 19"},
    {KEY("limit.", PROCESS, PAIR, limits), LATER, .valid = ph_rlimit_is_name, .fits = fits_limit,
     .use = limit_use, .advise = advise_limit},
    {KEY("env_file", PROCESS, TEXT, env_file), LATER, .valid = is_filled, .use = "a file's path"},
    {KEY("stdin", PROCESS, CHOICE, stdin_open), LATER, .choices = {"null", "open"}},
    TEXT("log", PROCESS, TEXT, log, is_filled, "a file's path"),
    {KEY("log.max", PROCESS, SIZE, log_max), LATER, .max = UINT64_C(1) << 50},
    {KEY("log.keep", PROCESS, NUMBER, log_keep), LATER, .max = 1000, .fallback = 5},
    NUMBER("log_bytes", PROCESS, SIZE, log_bytes, 4096, 1 << 30, 65536),
    CHOICE("stderr", PROCESS, stderr_split, "join", "split"),
    CHOICE("ready", PROCESS, ready_notify, "none", "notify"),
    {KEY("alive", PROCESS, DURATION, alive_ms), LATER, .max = TEN_YEARS_MS,
     .fallback = PH_SPEC_AUTO},
    {KEY("check", PROCESS, TEXT, check), LATER, .valid = is_check,
     .use = "tcp://ADDRESS:PORT, http://ADDRESS:PORT/PATH (a numeric address) or exec:COMMAND"},
    {KEY("check.every", PROCESS, DURATION, check_every_ms), LATER, .min = 1, .max = TEN_YEARS_MS,
     .fallback = 10000},
    {KEY("check.timeout", PROCESS, DURATION, check_timeout_ms), LATER, .min = 1,
     .max = TEN_YEARS_MS, .fallback = 2000},
    {KEY("check.failures", PROCESS, NUMBER, check_failures), LATER, .min = 1,
     .max = PH_RESTARTS_MAX, .fallback = 3},
    DURATION("watchdog", PROCESS, watchdog_ms, 0, 0),
    NUMBER("fdstore", PROCESS, NUMBER, fdstore, 0, PH_FDSTORE_MAX, 0),
    TEXT("listen", PROCESS, TEXT, listen, ph_endpoint_may_listen,
         "tcp://ADDRESS:PORT (a numeric address; * for any port) or ipc:///PATH"),
    CHOICE("socket", PROCESS, socket, "no", "yes"),
    {KEY("sigpipe", PROCESS, CHOICE, sigpipe), LATER, .choices = {"auto", "ignore", "default"}},
    TEXT("tags", ANY, TAGS, tags, is_tag,
         "at most 32 words joined by commas, each at most 64 bytes without spaces"),
    TEXT("meta.", ANY, PAIR, meta, is_meta_key,
         "meta.KEY with letters, digits and . _ -, at most 64"),
    {KEY("after", ANY, TEXT, after), LATER, .valid = is_ids,
     .use = "ids joined by commas: after=db,cache"},
    TEXT("on", ANY, TEXT, on, ph_rule_is_valid,
         "node names or labels joined by commas: on=n1,n2 or on=label:ssd+zone=a"),
    {KEY("not_on", ANY, TEXT, not_on), .protocol = PH_PROTOCOL_TRAITS, .valid = ph_rule_is_valid,
     .use = "node names or labels joined by commas: not_on=n1,label:spot"},
    {KEY("spread", ANY, TEXT, spread), .protocol = PH_PROTOCOL_TRAITS, .valid = ph_spread_is_valid,
     .use = "node, or the key of a label: spread=label:zone"},
    {KEY("configured", ANY, CHOICE, configured), .choices = {"no", "yes"}, .aside = true,
     .protocol = PH_PROTOCOL_EXTRAS},
    {KEY("replaced", ANY, TEXT, replaced), .valid = is_filled, .use = "hashes", .aside = true,
     .protocol = PH_PROTOCOL_EXTRAS},
};

_Static_assert(PH_COUNT_OF(keys) <= 64, "struct ph_spec has a bit per key");

size_t ph_spec_key_count(void)
{
    return PH_COUNT_OF(keys);
}

const struct ph_spec_key *ph_spec_key_at(size_t index)
{
    ph_assert(index < PH_COUNT_OF(keys));
    return &keys[index];
}

size_t ph_spec_key_index(const struct ph_spec_key *row)
{
    return (size_t)(row - keys);
}

/* The fields of the rows that are `aside` are also written directly. */
uint64_t ph_spec_rows(const struct ph_spec *spec)
{
    uint64_t rows = spec->keys;
#pragma GCC unroll 64 /* to a constant */
    for (size_t i = 0; i < PH_COUNT_OF(keys); i++)
        rows |= (uint64_t)keys[i].aside << i;
    return rows;
}

const struct ph_spec_key *ph_spec_next_row(uint64_t *rows)
{
    if (!*rows)
        return NULL;
    const struct ph_spec_key *row = &keys[__builtin_ctzll(*rows)];
    *rows &= *rows - 1;
    return row;
}

void ph_spec_set_defaults(struct ph_spec *spec)
{
#pragma GCC unroll 64 /* to a store for each default */
    for (size_t i = 0; i < PH_COUNT_OF(keys); i++)
        if (keys[i].fallback)
            ph_spec_store_number(spec, &keys[i], keys[i].fallback);
}

uint32_t ph_spec_key_protocol(const struct ph_spec_key *row, const struct ph_spec *spec)
{
    if (row->offset == offsetof(struct ph_spec, on) && ph_rule_has_labels(spec->on))
        return PH_PROTOCOL_TRAITS;
    return row->protocol ? row->protocol : PH_PROTOCOL_MIN;
}

bool ph_spec_key_may_be(const char *key)
{
    size_t length = strlen(key);
    return length <= (size_t)2 * PH_KEY_MAX && is_word(key, length, "._-:");
}

const struct ph_spec_key *ph_spec_key_find(const char *key, const char **name)
{
    for (size_t i = 0; i < PH_COUNT_OF(keys); i++) {
        if (key[0] != keys[i].name[0])
            continue; /* most rows end here: configurations have many lines */
        size_t length = strlen(keys[i].name);
        bool pair = keys[i].type == PH_KEY_PAIR;
        if (strncmp(key, keys[i].name, length) != 0 || (!pair && key[length]))
            continue;
        *name = pair ? key + length : "";
        return &keys[i];
    }
    return NULL;
}

/* Is it a key of the `start` request, which operators may take for one of the spec? */
static bool is_of_request(const char *key)
{
    static const char *const request_keys[] = {"if_exists", "on_failure", "wait", "timeout",
                                               "each"};
    for (size_t i = 0; i < PH_COUNT_OF(request_keys); i++) {
        if (strcmp(key, request_keys[i]) == 0)
            return true;
    }
    return false;
}

/* Is the key reserved for features of later versions? */
static bool is_reserved(const char *key)
{
    static const char *const prefixes[] = {"probe.", "label:", "label."};
    static const char *const words[] = {"on_node_crash", "label"};
    for (size_t i = 0; i < PH_COUNT_OF(prefixes); i++) {
        if (strncmp(key, prefixes[i], strlen(prefixes[i])) == 0)
            return true;
    }
    for (size_t i = 0; i < PH_COUNT_OF(words); i++) {
        if (strcmp(key, words[i]) == 0)
            return true;
    }
    return false;
}

int ph_spec_key_unknown(const char *key, struct ph_error *error)
{
    struct ph_text name = PH_TEXT_INIT;
    ph_spec_key_quote(&name, key);
    const char *text = ph_text_str(&name);
    struct ph_nearest nearest = {0};
    for (size_t i = 0; i < PH_COUNT_OF(keys); i++)
        ph_nearest_offer(&nearest, key, keys[i].name);
    int rc;
    if (is_of_request(key))
        rc = ph_error_set(error, PH_EUSAGE, "%s: belongs to the request, not to the spec", text);
    else if (is_reserved(key))
        rc = ph_error_set(error, PH_EREFUSED, "%s: reserved, it comes with later work", text);
    else if (nearest.word)
        rc = ph_error_set(error, PH_EUSAGE, "%s: unknown key, did you mean %s%s?", text,
                          nearest.word, strchr(nearest.word, '.') ? "NAME" : "");
    else
        rc = ph_error_set(error, PH_EUSAGE, "%s: unknown key, see `help start`", text);
    ph_text_fini(&name);
    return rc;
}

static bool read_choice(const struct ph_spec_key *row, const char *value, uint64_t *number)
{
    for (size_t i = 0; row->choices[i]; i++) {
        if (strcmp(value, row->choices[i]) != 0)
            continue;
        *number = i;
        return true;
    }
    bool yes,
        is_switch = strcmp(row->choices[0], "no") == 0 || strcmp(row->choices[0], "false") == 0;
    if (!is_switch || !ph_parse_yes(value, &yes))
        return false;
    *number = yes;
    return true;
}

static bool read_signal(const char *value, uint64_t *number)
{
    int signal_number;
    if (ph_signal_parse(value, &signal_number) != 0)
        return false;
    *number = (uint64_t)signal_number;
    return true;
}

bool ph_spec_key_read(const struct ph_spec_key *row, const char *value, uint64_t *number)
{
    uint64_t read = 0;
    bool ok = false;
    switch (row->type) {
    case PH_KEY_CHOICE:
        return read_choice(row, value, number);
    case PH_KEY_SIGNAL:
        return read_signal(value, number);
    case PH_KEY_NUMBER:
        ok = ph_parse_uint(value, row->max, &read);
        break;
    case PH_KEY_DURATION:
        ok = ph_parse_duration(value, &read);
        break;
    case PH_KEY_SIZE:
        ok = ph_parse_size(value, &read);
        break;
    case PH_KEY_TEXT:
    case PH_KEY_TAGS:
    case PH_KEY_PAIR:
        break;
    }
    if (!ok || read < row->min || read > row->max)
        return false;
    *number = read;
    return true;
}

struct unit {
    uint64_t factor;
    const char *name;
};

/* Writes `number` in the largest unit that divides it. The last unit of the list has the factor
 * 1. */
static void write_with_unit(const struct unit *units, uint64_t number, struct ph_text *out)
{
    while (units->factor > 1 && (number == 0 || number % units->factor != 0))
        units++;
    ph_text_printf(out, "%llu%s", (unsigned long long)(number / units->factor), units->name);
}

void ph_spec_key_write(const struct ph_spec_key *row, uint64_t number, struct ph_text *out)
{
    static const struct unit times[] = {{3600000, "h"}, {60000, "m"}, {1000, "s"}, {1, "ms"}};
    static const struct unit sizes[] = {{1 << 30, "G"}, {1 << 20, "M"}, {1 << 10, "k"}, {1, ""}};
    switch (row->type) {
    case PH_KEY_CHOICE:
        ph_text_put(out, row->choices[number]);
        return;
    case PH_KEY_SIGNAL:
        ph_text_put(out, ph_signal_name((int)number));
        return;
    case PH_KEY_DURATION:
        write_with_unit(times, number, out);
        return;
    case PH_KEY_SIZE:
        write_with_unit(sizes, number, out);
        return;
    case PH_KEY_NUMBER:
    case PH_KEY_TEXT:
    case PH_KEY_TAGS:
    case PH_KEY_PAIR:
        ph_text_printf(out, "%llu", (unsigned long long)number);
        return;
    }
}

static void put_choices(const struct ph_spec_key *row, struct ph_text *out)
{
    for (size_t i = 0; row->choices[i]; i++) {
        const char *joint = i == 0 ? "" : row->choices[i + 1] ? ", " : " or ";
        ph_text_printf(out, "%s%s", joint, row->choices[i]);
    }
}

/* Appends the valid values of a key, from its row. */
static void put_use(const struct ph_spec_key *row, struct ph_text *out)
{
    if (row->use)
        ph_text_put(out, row->use);
    else if (row->type == PH_KEY_CHOICE)
        put_choices(row, out);
    else if (row->type == PH_KEY_SIGNAL)
        ph_text_put(out, "a signal's name such as TERM, or a number from 1 to 64");
    else if (row->type == PH_KEY_DURATION)
        ph_text_printf(out, "a duration such as 250ms, 5s, 2m or 1h%s, at most 10 years",
                       row->min ? ", at least 1ms" : "");
    else {
        ph_text_put(out, row->type == PH_KEY_SIZE ? "a size from " : "a number from ");
        ph_spec_key_write(row, row->min, out);
        ph_text_put(out, " to ");
        ph_spec_key_write(row, row->max, out);
    }
}

void ph_spec_key_quote(struct ph_text *out, const char *text)
{
    size_t length = strlen(text), shown = 0;
    while (shown < length && shown < 60) {
        size_t bytes = ph_utf8_next(text + shown, length - shown, NULL);
        shown += bytes ? bytes : 1;
    }
    ph_text_printable(out, text, shown);
    if (shown < length)
        ph_text_put(out, "...");
}

int ph_spec_key_refuse(const struct ph_spec_key *row, const char *key, const char *value,
                       struct ph_error *error)
{
    struct ph_text message = PH_TEXT_INIT;
    ph_spec_key_quote(&message, key);
    ph_text_put(&message, "=");
    ph_spec_key_quote(&message, value);
    ph_text_put(&message, ": use ");
    if (row->advise)
        row->advise(key, value, &message);
    else
        put_use(row, &message);
    int rc = ph_error_set(error, PH_EUSAGE, "%s", ph_text_str(&message));
    ph_text_fini(&message);
    return rc;
}
