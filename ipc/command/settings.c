/* The keys of a node's settings, and the checks of their values. */
#include "ipc/command/settings.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/nearest.h"
#include "engine/node/node.h"
#include "engine/spec/endpoint.h"

enum { JOIN_MAX = 64 }; /* most seeds in `join` */

typedef int (*check_fn)(const char *key, const char *value, struct ph_error *error);

static int check_name(const char *key, const char *value, struct ph_error *error)
{
    if (ph_name_is_valid(value))
        return 0;
    return ph_error_set(error, PH_EUSAGE, "%s '%.80s': 1 to 64 of the characters A-Z a-z 0-9 . _ -",
                        key, value);
}

static int check_workers(const char *key, const char *value, struct ph_error *error)
{
    uint64_t number;
    if (ph_parse_uint(value, 64, &number) && number)
        return 0;
    return ph_error_set(error, PH_EUSAGE, "%s '%.80s': a number from 1 to 64", key, value);
}

static int check_weight(const char *key, const char *value, struct ph_error *error)
{
    uint64_t number;
    if (ph_parse_uint(value, PH_WEIGHT_MAX, &number) && number)
        return 0;
    return ph_error_set(error, PH_EUSAGE, "%s '%.80s': a number from 1 to %d", key, value,
                        PH_WEIGHT_MAX);
}

static int check_labels(const char *key, const char *value, struct ph_error *error)
{
    struct ph_traits traits;
    (void)key;
    return ph_traits_set(&traits, 1, value, error);
}

static int check_control(const char *key, const char *value, struct ph_error *error)
{
    if (strcmp(value, "none") == 0 || (strncmp(value, "ipc://", 6) == 0 && value[6]))
        return 0;
    return ph_error_set(error, PH_EUSAGE, "%s '%.80s': ipc://PATH, or none", key, value);
}

static bool is_one_of(const char *value, const char *const *words)
{
    while (*words && strcmp(*words, value) != 0)
        words++;
    return *words;
}

static int check_log_format(const char *key, const char *value, struct ph_error *error)
{
    static const char *const words[] = {"text", "json", "journal", NULL};
    if (is_one_of(value, words))
        return 0;
    return ph_error_set(error, PH_EUSAGE, "%s '%.80s': text, json or journal", key, value);
}

static int check_log_level(const char *key, const char *value, struct ph_error *error)
{
    static const char *const words[] = {"error", "warning", "notice", "info", NULL};
    if (is_one_of(value, words))
        return 0;
    return ph_error_set(error, PH_EUSAGE, "%s '%.80s': error, warning, notice or info", key, value);
}

/* The parts of "tcp://ADDR:PORT", ADDR without brackets. */
struct address {
    char host[PH_ENDPOINT_MAX + 1];
    const char *port;
};

/* Reads an address and removes the brackets of IPv6, which are required there. */
static bool read_host(const char *text, size_t length, char *host)
{
    bool bracketed = length > 2 && text[0] == '[' && text[length - 1] == ']';
    text += bracketed;
    length -= bracketed ? 2 : 0;
    if (length == 0 || length > PH_ENDPOINT_MAX || (!bracketed && memchr(text, ':', length)))
        return false;
    memcpy(host, text, length);
    host[length] = '\0';
    return strspn(host, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789.:-_*") ==
           length;
}

/* Splits "ADDR:PORT". */
static bool read_address(const char *text, struct address *address)
{
    const char *colon = strrchr(text, ':');
    if (!colon || strlen(text) > PH_ENDPOINT_MAX)
        return false;
    address->port = colon + 1;
    return read_host(text, (size_t)(colon - text), address->host);
}

static bool is_port(const char *text)
{
    uint64_t port;
    return ph_parse_uint(text, 65535, &port) && port > 0;
}

static bool is_loopback(const char *host)
{
    struct in6_addr six;
    struct in_addr four;
    if (inet_pton(AF_INET6, host, &six) == 1)
        return IN6_IS_ADDR_LOOPBACK(&six);
    if (inet_pton(AF_INET, host, &four) == 1)
        return (ntohl(four.s_addr) >> 24) == 127;
    return strcmp(host, "localhost") == 0;
}

/* `form` is what the setting takes. If the address looks like one of IPv6, says what is wrong with
 * it. */
static int refuse_endpoint(const char *key, const char *value, const char *form,
                           struct ph_error *error)
{
    struct address address;
    struct ph_endpoint parsed;
    struct ph_error why = {0};
    const char *rest = strncmp(value, "tcp://", 6) == 0 ? value + 6 : "";
    if (strchr(rest, ':') != strrchr(rest, ':') && !read_address(rest, &address))
        (void)!ph_endpoint_parse(value, true, &parsed, &why);
    return ph_error_set(error, PH_EUSAGE, "%s '%.80s': %s", key, value,
                        why.text[0] ? why.text : form);
}

static int check_listen(const char *key, const char *value, struct ph_error *error)
{
    struct address address;
    bool tcp = strncmp(value, "tcp://", 6) == 0;
    if (!tcp || !read_address(value + 6, &address) ||
        (!is_port(address.port) && strcmp(address.port, "*") != 0))
        return refuse_endpoint(key, value, "tcp://ADDR:PORT, where the port * picks a free one",
                               error);
    return 0;
}

static int check_endpoint(const char *key, const char *value, struct ph_error *error)
{
    struct address address;
    bool tcp = strncmp(value, "tcp://", 6) == 0;
    if (tcp && read_address(value + 6, &address) && is_port(address.port) &&
        !strchr(address.host, '*'))
        return 0;
    return refuse_endpoint(key, value, "tcp://ADDR:PORT", error);
}

static int check_join(const char *key, const char *value, struct ph_error *error)
{
    char endpoint[PH_ENDPOINT_MAX + 1];
    unsigned count = 0;
    for (const char *at = value;; at++) {
        size_t length = strcspn(at, ",");
        if (length >= sizeof endpoint)
            return ph_error_set(error, PH_EUSAGE, "%s: an endpoint has at most %d characters", key,
                                PH_ENDPOINT_MAX);
        memcpy(endpoint, at, length);
        endpoint[length] = '\0';
        int rc = check_endpoint(key, endpoint, error);
        if (rc < 0)
            return rc;
        if (++count > JOIN_MAX)
            return ph_error_set(error, PH_EUSAGE, "%s: at most %d endpoints", key, JOIN_MAX);
        at += length;
        if (!*at)
            return 0;
    }
}

static int check_beacon(const char *key, const char *value, struct ph_error *error)
{
    struct address address;
    if (read_address(value, &address) && is_port(address.port) && !strchr(address.host, '*'))
        return 0;
    return ph_error_set(error, PH_EUSAGE, "%s '%.80s': ADDR:PORT", key, value);
}

/* Also takes ":PORT", and an address with the scheme that other settings have. */
int ph_settings_metrics_endpoint(const char *value, char endpoint[PH_ENDPOINT_MAX + 1],
                                 struct ph_error *error)
{
    struct ph_endpoint parsed;
    const char *rest = value;
    if (strncmp(value, "tcp://", 6) == 0 || strncmp(value, "http://", 7) == 0)
        rest = strstr(value, "//") + 2;
    rest += *rest == ':';
    int length = snprintf(endpoint, PH_ENDPOINT_MAX + 1, "tcp://%s%s",
                          strchr(rest, ':') ? "" : "127.0.0.1:", rest);
    if (length <= PH_ENDPOINT_MAX && ph_endpoint_parse(endpoint, true, &parsed, NULL) == 0)
        return 0;
    return ph_error_set(error, PH_EUSAGE,
                        "metrics '%.80s': PORT for loopback, or ADDRESS:PORT such as 0.0.0.0:9760",
                        value);
}

static int check_metrics(const char *key, const char *value, struct ph_error *error)
{
    char endpoint[PH_ENDPOINT_MAX + 1];
    (void)key;
    return ph_settings_metrics_endpoint(value, endpoint, error);
}

static const struct {
    const char *name, *unit;
    check_fn check; /* NULL: any text, or a duration if the unit is ms */
} keys[PH_SETTINGS] = {
    [PH_SETTING_NAME] = {"name", "", check_name},
    [PH_SETTING_CONTROL] = {"control", "", check_control},
    [PH_SETTING_CONTROL_GROUP] = {"control-group", "", NULL},
    [PH_SETTING_READERS] = {"readers", "", NULL},
    [PH_SETTING_MODULES] = {"modules", "", NULL},
    [PH_SETTING_STATE] = {"state", "", NULL},
    [PH_SETTING_STATE_COPY] = {"state-copy", "", NULL},
    [PH_SETTING_WORKERS] = {"workers", "threads", check_workers},
    [PH_SETTING_KEEPER] = {"keeper", "", NULL},
    [PH_SETTING_CONFIG] = {"config", "", NULL},
    [PH_SETTING_CLUSTER] = {"cluster", "", check_name},
    [PH_SETTING_LISTEN] = {"listen", "", check_listen},
    [PH_SETTING_ADVERTISE] = {"advertise", "", check_endpoint},
    [PH_SETTING_JOIN] = {"join", "", check_join},
    [PH_SETTING_BEACON] = {"beacon", "", check_beacon},
    [PH_SETTING_KEYS] = {"keys", "", NULL},
    [PH_SETTING_HEARTBEAT] = {"heartbeat", "ms", NULL},
    [PH_SETTING_DEAD_AFTER] = {"dead-after", "ms", NULL},
    [PH_SETTING_LEASE] = {"lease", "ms", NULL},
    [PH_SETTING_LOG_FORMAT] = {"log-format", "", check_log_format},
    [PH_SETTING_LOG_LEVEL] = {"log-level", "", check_log_level},
    [PH_SETTING_METRICS] = {"metrics", "", check_metrics},
    [PH_SETTING_LABEL] = {"label", "", check_labels},
    [PH_SETTING_WEIGHT] = {"weight", "", check_weight},
};

void ph_settings_fini(struct ph_settings *settings)
{
    for (size_t i = 0; i < PH_SETTINGS; i++)
        ph_free(settings->list[i].value);
}

const char *ph_setting_name(enum ph_setting_key key)
{
    return keys[key].name;
}

const char *ph_setting_unit(enum ph_setting_key key)
{
    return keys[key].unit;
}

void ph_settings_names(struct ph_text *out)
{
    for (int key = 0; key < PH_SETTINGS; key++)
        if (key != PH_SETTING_CONFIG)
            ph_text_printf(out, "%s%s", key ? ", " : "", keys[key].name);
}

static bool find(const char *name, enum ph_setting_key *found)
{
    if (strcmp(name, "dead_after") == 0)
        name = "dead-after";
    for (size_t i = 0; i < PH_SETTINGS; i++) {
        if (strcmp(keys[i].name, name) == 0) {
            *found = (enum ph_setting_key)i;
            return true;
        }
    }
    return false;
}

static int unknown(const char *key, struct ph_error *error)
{
    struct ph_nearest nearest = {0};
    for (size_t i = 0; i < PH_SETTINGS; i++)
        ph_nearest_offer(&nearest, key, keys[i].name);
    struct ph_text names = PH_TEXT_INIT;
    ph_settings_names(&names);
    int rc = ph_error_set(error, PH_EUSAGE, "%.80s: no such setting%s%s%s (%s)", key,
                          nearest.word ? ", did you mean " : "", nearest.word ? nearest.word : "",
                          nearest.word ? "?" : "", ph_text_str(&names));
    ph_text_fini(&names);
    return rc;
}

/* Finds the key and checks the value. `kept` gets the form in which it is stored. */
static int read_setting(const char *name, const char *value, enum ph_setting_key *key,
                        struct ph_text *kept, struct ph_error *error)
{
    uint64_t ms;
    if (!find(name, key))
        return unknown(name, error);
    if (!*value)
        return ph_error_set(error, PH_EUSAGE, "%s: a value is missing", name);
    if (keys[*key].check) {
        int rc = keys[*key].check(keys[*key].name, value, error);
        if (rc < 0)
            return rc;
    } else if (strcmp(keys[*key].unit, "ms") == 0) {
        if (!ph_parse_duration(value, &ms) || ms == 0)
            return ph_error_set(error, PH_EUSAGE, "%s '%.80s': a duration like 250ms or 5s", name,
                                value);
        ph_text_printf(kept, "%llu", (unsigned long long)ms);
        return 0;
    }
    ph_text_put(kept, value);
    return 0;
}

/* The items of a list are parted by commas, and add up within one source. */
static bool is_list(enum ph_setting_key key)
{
    return key == PH_SETTING_LABEL || key == PH_SETTING_JOIN;
}

static bool has_item(const char *all, const char *item)
{
    size_t length = strlen(item);
    for (const char *at = all; (at = strstr(at, item)); at++)
        if ((at == all || at[-1] == ',') && (at[length] == ',' || !at[length]))
            return true;
    return false;
}

static bool has_each_item(const char *all, const char *items)
{
    char *copy = ph_copy_text(items, strlen(items)), *rest = copy;
    bool has = true;
    for (const char *item; has && (item = strsep(&rest, ","));)
        has = !*item || has_item(all, item);
    ph_free(copy);
    return has;
}

static int add_items(struct ph_setting *setting, enum ph_setting_key key, const char *items,
                     struct ph_error *error)
{
    struct ph_text all = PH_TEXT_INIT;
    char *copy = ph_copy_text(items, strlen(items)), *rest = copy;
    ph_text_put(&all, setting->value);
    for (const char *item; (item = strsep(&rest, ","));)
        if (key != PH_SETTING_JOIN || !has_item(all.data, item)) /* a seed counts once */
            ph_text_printf(&all, ",%s", item);
    ph_free(copy);
    int rc = key == PH_SETTING_JOIN ? check_join(keys[key].name, all.data, error) : 0;
    if (rc == 0) {
        ph_free(setting->value);
        setting->value = ph_copy_text(all.data, all.length);
    }
    ph_text_fini(&all);
    return rc;
}

int ph_settings_set(struct ph_settings *settings, const char *name, const char *value,
                    const char *source, struct ph_error *error)
{
    enum ph_setting_key key;
    struct ph_text kept = PH_TEXT_INIT;
    int rc = read_setting(name, value, &key, &kept, error);
    if (rc == 0 && !settings->list[key].value)
        settings->list[key] =
            (struct ph_setting){.value = ph_copy_text(kept.data, kept.length), .source = source};
    else if (rc == 0 && is_list(key) && strcmp(settings->list[key].source, source) == 0)
        rc = add_items(&settings->list[key], key, value, error);
    ph_text_fini(&kept);
    return rc;
}

void ph_settings_unset(struct ph_settings *settings, enum ph_setting_key key)
{
    ph_free(settings->list[key].value);
    settings->list[key] = (struct ph_setting){0};
}

bool ph_setting_adds_up(const char *name)
{
    enum ph_setting_key key;
    return find(name, &key) && is_list(key);
}

static bool is_option(const struct ph_setting *setting)
{
    return setting->source && strcmp(setting->source, "option") == 0;
}

int ph_settings_differ(const struct ph_settings *settings, const char *name, const char *value,
                       bool *differ, const char **have, struct ph_error *error)
{
    enum ph_setting_key key;
    struct ph_text kept = PH_TEXT_INIT;
    int rc = read_setting(name, value, &key, &kept, error);
    if (rc == 0) {
        const struct ph_setting *setting = &settings->list[key];
        *have = setting->value;
        bool same = setting->value && (is_list(key) ? has_each_item(setting->value, value)
                                                    : strcmp(setting->value, kept.data) == 0);
        *differ = !is_option(setting) && !same;
    }
    ph_text_fini(&kept);
    return rc;
}

bool ph_settings_pass_over(const struct ph_settings *settings, const struct ph_settings *file,
                           const char *name, const char *value, struct ph_error *why)
{
    enum ph_setting_key key;
    const char *first = NULL;
    bool differ = false;
    if (file &&
        (ph_settings_differ(file, name, value, &differ, &first, why) < 0 || !differ || !first))
        return false;
    if (file && settings && find(name, &key) && is_option(&settings->list[key]))
        ph_error_set(
            why, PH_EREFUSED,
            "%s is given twice, and the command line overrules both with %.80s: remove one "
            "of the two",
            name, settings->list[key].value);
    else if (file)
        ph_error_set(why, PH_EREFUSED,
                     "%s is given twice, and the first value counts, %.80s: remove one of the two",
                     name, first);
    else
        ph_error_set(
            why, PH_EREFUSED,
            "%.80s has no effect in a file that is sourced: move it to a `node` line of the "
            "main file, where it counts from the next start on",
            name);
    return true;
}

bool ph_settings_are_edited(const struct ph_settings *settings, const struct ph_settings *file,
                            enum ph_setting_key key)
{
    const struct ph_setting *has = &settings->list[key];
    const char *value = file->list[key].value;
    if (!has->value)
        return value != NULL;
    if (!value)
        return strcmp(has->source, "config") == 0;
    if (is_option(has))
        return false;
    if (is_list(key))
        return !has_each_item(has->value, value) || !has_each_item(value, has->value);
    return strcmp(has->value, value) != 0;
}

/* Without keys, anyone who can reach the port could start programs. And no other node can reach the
 * address that stands for all of this machine. */
static int check_reach(const struct ph_settings *settings, struct ph_error *error)
{
    const char *listen = settings->list[PH_SETTING_LISTEN].value;
    struct address address;
    struct in6_addr six;
    if (!listen || !read_address(listen + strlen("tcp://"), &address) || is_loopback(address.host))
        return 0;
    if (!settings->list[PH_SETTING_KEYS].value)
        return ph_error_set(error, PH_EREFUSED,
                            "listen '%.80s': beyond this machine links need keys: `prochub keygen "
                            "keys` makes them, `--keys keys` uses them",
                            listen);
    bool any = strcmp(address.host, "0.0.0.0") == 0 ||
               (inet_pton(AF_INET6, address.host, &six) == 1 && IN6_IS_ADDR_UNSPECIFIED(&six));
    if (any && !settings->list[PH_SETTING_ADVERTISE].value)
        return ph_error_set(error, PH_EUSAGE,
                            "listen '%.80s' is no address that others can reach: add --advertise "
                            "tcp://ADDRESS:PORT",
                            listen);
    return 0;
}

int ph_settings_check(const struct ph_settings *settings, struct ph_error *error)
{
    static const enum ph_setting_key linked[] = {PH_SETTING_JOIN, PH_SETTING_ADVERTISE,
                                                 PH_SETTING_BEACON, PH_SETTING_KEYS};
    for (size_t i = 0; i < PH_COUNT_OF(linked); i++)
        if (settings->list[linked[i]].value && !settings->list[PH_SETTING_LISTEN].value)
            return ph_error_set(error, PH_EUSAGE,
                                "%s without listen: the others have to reach this node, too; add "
                                "--listen 'tcp://127.0.0.1:*'",
                                keys[linked[i]].name);
    int rc = check_reach(settings, error);
    if (rc < 0)
        return rc;
    return ph_node_check_times(ph_settings_ms(settings, PH_SETTING_HEARTBEAT),
                               ph_settings_ms(settings, PH_SETTING_DEAD_AFTER),
                               ph_settings_ms(settings, PH_SETTING_LEASE), error);
}

const char *ph_settings_get(const struct ph_settings *settings, enum ph_setting_key key)
{
    return settings->list[key].value;
}

uint64_t ph_settings_ms(const struct ph_settings *settings, enum ph_setting_key key)
{
    uint64_t ms = 0;
    const char *value = settings->list[key].value;
    return value && ph_parse_uint(value, UINT64_MAX, &ms) ? ms : 0;
}
