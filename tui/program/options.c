#include "tui/program/options.h"

#include <stdio.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/nearest.h"
#include "engine/base/text.h"
#include "ipc/language/home.h"
#include "ipc/prochub.h"
#include "tui/program/verb.h"

/* The values that an option was given. */
struct given {
    const char *first, *last;
    bool differ;
};

struct reader {
    struct ph_options *options;
    char **argv;
    int argc, at;
    struct ph_verb verb; /* the command of `prochub VERB …` */
    struct given *given; /* for each row of the table */
    struct ph_error *error;
};

typedef int (*option_fn)(struct reader *, const char *value);

static int set_config(struct reader *reader, const char *value)
{
    reader->options->config = value;
    ph_settings_unset(&reader->options->settings, PH_SETTING_CONFIG); /* the last file runs */
    return ph_settings_set(&reader->options->settings, "config", value, "option", reader->error);
}

static int add_command(struct reader *reader, const char *value)
{
    reader->options->commands[reader->options->command_count++] = value;
    return 0;
}

static int add_hub(struct reader *reader, const char *value)
{
    reader->options->hubs[reader->options->hub_count++] = value;
    return 0;
}

static int set_form(struct reader *reader, const char *value)
{
    reader->options->form_given = true;
    if (ph_form_parse(value, &reader->options->form))
        return 0;
    return ph_error_set(reader->error, PH_EUSAGE, "-o %s: table, wide, json, jsonl or tsv", value);
}

static int set_fps(struct reader *reader, const char *value)
{
    uint64_t fps;
    if (!ph_parse_uint(value, 30, &fps) || fps == 0)
        return ph_error_set(reader->error, PH_EUSAGE, "--fps %s: a number from 1 to 30", value);
    reader->options->console.fps = (unsigned)fps;
    return 0;
}

static int set_keep_going(struct reader *reader, const char *value)
{
    (void)value;
    reader->options->keep_going = true;
    return 0;
}

/* Behind a verb, -n may be meant as in `tail -n 20`, or be part of a message. */
static int set_check(struct reader *reader, const char *value)
{
    uint64_t count;
    const char *next = reader->at + 1 < reader->argc ? reader->argv[reader->at + 1] : "";
    bool is_letter = strcmp(reader->argv[reader->at], "-n") == 0;
    (void)value;
    if (is_letter && ph_verb_is_message(&reader->verb))
        return ph_error_set(reader->error, PH_EUSAGE,
                            "-n is --check, which sends nothing; put -- before the text");
    if (is_letter && reader->verb.line.length && ph_parse_uint(next, UINT64_MAX, &count))
        return ph_error_set(reader->error, PH_EUSAGE,
                            "-n %s: -n is --check, which runs nothing; for a count write n=%s",
                            next, next);
    reader->options->check = true;
    return 0;
}

static int set_yes(struct reader *reader, const char *value)
{
    (void)value;
    reader->options->console.yes = true;
    return 0;
}

static int set_mono(struct reader *reader, const char *value)
{
    (void)value;
    reader->options->console.monochrome = true;
    return 0;
}

static int set_ascii(struct reader *reader, const char *value)
{
    (void)value;
    reader->options->console.ascii = true;
    return 0;
}

static int set_plain(struct reader *reader, const char *value)
{
    (void)value;
    reader->options->console.plain = true;
    return 0;
}

static int set_demo(struct reader *reader, const char *value)
{
    (void)value;
    reader->options->demo = true;
    return 0;
}

static int set_help(struct reader *reader, const char *value)
{
    (void)value;
    reader->options->mode = PH_MODE_HELP;
    return 0;
}

static int set_version(struct reader *reader, const char *value)
{
    (void)value;
    reader->options->mode = PH_MODE_VERSION;
    return 0;
}

static const struct {
    struct ph_usage usage;
    option_fn set; /* NULL: it is the setting of that name */
} table[] = {
    {{"config", "FILE", "the configuration; SIGHUP applies it again", 'c'}, set_config},
    {{"name", "NAME", "the node's name (the host's)", 0}, NULL},
    {{"listen", "ENDPOINT", "where other nodes link to: tcp://ADDRESS:PORT, * for a free port", 0},
     NULL},
    {{"keys", "DIR", "the keys of this node; needed to listen beyond this machine", 0}, NULL},
    {{"join", "ENDPOINT[,ENDPOINT]",
      "nodes to link to; tried for ever, in any order of starting; repeatable", 0},
     NULL},
    {{"advertise", "ENDPOINT", "where others reach this node, if not where it listens", 0}, NULL},
    {{"beacon", "ADDR:PORT", "find nodes of the cluster by UDP multicast or broadcast", 0}, NULL},
    {{"cluster", "NAME", "nodes of another cluster are refused (default)", 0}, NULL},
    {{"label", "KEY[=VALUE]", "what on=, not_on= and spread= of children ask for; repeatable", 0},
     NULL},
    {{"weight", "N", "this node's share of the children (1)", 0}, NULL},
    {{"heartbeat", "D", "nodes hear of each other at least every D (500ms)", 0}, NULL},
    {{"dead-after", "D", "silence after which a node is dead (3s)", 0}, NULL},
    {{"lease", "D", "without a quorum for that long a node stops its children (2.5s)", 0}, NULL},
    {{"hub", "NAME[:KEY=VALUE,...]", "start this hub; repeatable, the first is in use (default)",
      0},
     add_hub},
    {{"control", "ENDPOINT",
      "the control socket, ipc://PATH or none (node: $XDG_RUNTIME_DIR/prochub/NAME.sock, "
      "/run/prochub for root, or ~/.prochub; other modes: none)",
      0},
     NULL},
    {{"control-group", "GROUP", "who else may use that socket, for everything", 0}, NULL},
    {{"readers", "GROUP|all", "who may use a second control socket, which only reads", 0}, NULL},
    {{"metrics", "[ADDR:]PORT", "serve Prometheus metrics over HTTP; on loopback without ADDR", 0},
     NULL},
    {{"modules", "DIR", "where module=NAME finds NAME.so", 0}, NULL},
    {{"state", "DIR",
      "keep what is wanted there; a node that is started again with it goes on where it was", 0},
     NULL},
    {{"state-copy", "DIR", "keep a copy of that in DIR/NAME, as on a mount outside the cluster", 0},
     NULL},
    {{"workers", "N", "threads for children (one per core)", 0}, NULL},
    {{"keeper", "PATH", "the program prochub-keeper (beside prochub, else from PATH)", 0}, NULL},
    {{"log-format", "text|json|journal",
      "what a node says on standard error; journal is for systemd (text)", 0},
     NULL},
    {{"log-level", "error|warning|notice|info", "the least that is said (notice)", 0}, NULL},
    {{"execute", "COMMAND", "run COMMAND instead of a script; repeatable, in order", 'e'},
     add_command},
    {{"output", "table|wide|json|jsonl|tsv", "the form of results (table on a terminal, else tsv)",
      'o'},
     set_form},
    {{"keep-going", NULL, "do not stop at the first failing command", 'k'}, set_keep_going},
    {{"check", NULL, "check the whole script and run nothing", 'n'}, set_check},
    {{"yes", NULL, "the console asks nothing before it stops children or ends a node", 0}, set_yes},
    {{"mono", NULL, "the console has no colours", 0}, set_mono},
    {{"ascii", NULL, "the console has no line characters", 0}, set_ascii},
    {{"plain", NULL, "the console line by line, for screen readers", 0}, set_plain},
    {{"demo", NULL, "three nodes in this process with traffic, failures and moves", 0}, set_demo},
    {{"fps", "N", "frames of the console a second", 0}, set_fps},
    {{"help", NULL, "print the usage", 'h'}, set_help},
    {{"version", NULL, "print the version", 'V'}, set_version},
};

static int refuse_unknown(struct reader *reader, const char *name)
{
    struct ph_nearest nearest = {0};
    for (size_t i = 0; i < PH_COUNT_OF(table); i++)
        ph_nearest_offer(&nearest, name, table[i].usage.name);
    return ph_error_set(reader->error, PH_EUSAGE, "--%.60s: no such option%s%s%s; see --help", name,
                        nearest.word ? ", did you mean --" : "", nearest.word ? nearest.word : "",
                        nearest.word ? "?" : "");
}

static void note_value(struct given *given, const char *value)
{
    given->first = given->first ? given->first : value;
    given->last = value;
    given->differ |= strcmp(given->first, value) != 0;
}

static int apply(struct reader *reader, size_t row, const char *value)
{
    if (value)
        note_value(&reader->given[row], value);
    if (table[row].set)
        return table[row].set(reader, value);
    /* Shells replace the ~/ of `--state ~/x`, but not that of `--state=~/x`. */
    struct ph_text path = PH_TEXT_INIT;
    if (strncmp(value, "~/", 2) == 0 && ph_home_directory(&path))
        value++;
    ph_text_put(&path, value);
    int rc = ph_settings_set(&reader->options->settings, table[row].usage.name, path.data, "option",
                             reader->error);
    ph_text_fini(&path);
    return rc;
}

/* The value of the option at reader->at: behind '=' or the next word. */
static int take_value(struct reader *reader, const char *attached, const char *shown,
                      const char **value)
{
    *value = attached;
    if (attached)
        return 0;
    if (reader->at + 1 >= reader->argc)
        return ph_error_set(reader->error, PH_EUSAGE, "%s: a value is missing", shown);
    *value = reader->argv[++reader->at];
    return 0;
}

static int read_long(struct reader *reader, const char *word)
{
    const char *equals = strchr(word, '='), *value = NULL;
    size_t length = equals ? (size_t)(equals - word) : strlen(word);
    char name[64];
    snprintf(name, sizeof name, "%.*s", (int)(length < 63 ? length : 63), word);
    for (size_t i = 0; i < PH_COUNT_OF(table); i++) {
        if (strcmp(table[i].usage.name, name) != 0)
            continue;
        if (!table[i].usage.value)
            return equals ? ph_error_set(reader->error, PH_EUSAGE, "--%s takes no value", name)
                          : apply(reader, i, NULL);
        char shown[80];
        snprintf(shown, sizeof shown, "--%s", name);
        int rc = take_value(reader, equals ? equals + 1 : NULL, shown, &value);
        return rc < 0 ? rc : apply(reader, i, value);
    }
    return refuse_unknown(reader, name);
}

static int read_letters(struct reader *reader, const char *letters)
{
    for (; *letters; letters++) {
        size_t i = 0;
        while (i < PH_COUNT_OF(table) && table[i].usage.letter != *letters)
            i++;
        if (i == PH_COUNT_OF(table))
            return ph_error_set(reader->error, PH_EUSAGE, "-%c: no such option; see --help",
                                *letters);
        const char *value = NULL;
        char shown[3] = {'-', *letters, '\0'};
        int rc = 0;
        if (table[i].usage.value)
            rc = take_value(reader, letters[1] ? letters + 1 : NULL, shown, &value);
        if (rc == 0)
            rc = apply(reader, i, value);
        if (rc < 0 || table[i].usage.value)
            return rc;
    }
    return 0;
}

/* `prochub VERB …` speaks to the node that runs, as `attach -e` does. */
static bool begins_verb(const struct reader *reader, const char *word)
{
    const struct ph_options *options = reader->options;
    return options->mode == PH_MODE_EMBEDDED && !options->script && !options->command_count &&
           ph_verb_is(word);
}

#define MODE_COMES_FIRST "the mode comes first: write `prochub %s OPTIONS`"

static bool is_mode(const char *word)
{
    const struct ph_usage *mode;
    for (size_t i = 0; (mode = ph_options_mode_at(i)); i++)
        if (*word && strcmp(mode->name, word) == 0)
            return true;
    return false;
}

static int refuse_verb(const struct reader *reader, const char *word)
{
    const char *meant = ph_verb_nearest(word);
    if (is_mode(word))
        return ph_error_set(reader->error, PH_ENOTFOUND, MODE_COMES_FIRST, word);
    return ph_error_set(reader->error, PH_ENOTFOUND,
                        "%.60s: there is neither such a script nor such a command; %s%s%s", word,
                        meant ? "did you mean the command " : "see `prochub help`",
                        meant ? meant : "", meant ? "?" : "");
}

static int take_word(struct reader *reader, const char *word)
{
    struct ph_options *options = reader->options;
    if (reader->verb.line.length || begins_verb(reader, word)) {
        options->mode = PH_MODE_ATTACH;
        ph_verb_put(&reader->verb, word);
        return 0;
    }
    if (options->mode == PH_MODE_EMBEDDED && !options->script && ph_verb_is_meant(word))
        return refuse_verb(reader, word);
    if (options->mode == PH_MODE_ATTACH && strstr(word, "://") && !options->endpoint) {
        options->endpoint = word;
        return 0;
    }
    if (options->mode == PH_MODE_NODE)
        return ph_error_set(reader->error, PH_EUSAGE,
                            "%.60s: `prochub node` runs no script; give it one with -c", word);
    if (options->script)
        return ph_error_set(reader->error, PH_EUSAGE, "%.60s: there is a script already, %.60s",
                            word, options->script);
    options->script = word;
    return 0;
}

static void take_rest(struct reader *reader)
{
    ph_verb_put_dashes(&reader->verb);
    while (++reader->at < reader->argc)
        ph_verb_put(&reader->verb, reader->argv[reader->at]);
}

/* Older versions have made keys that begin with a dash. */
static bool is_key(const char *word)
{
    static const char letters[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
    return strlen(word) == PH_PUBLIC_KEY_SIZE - 1 && !word[strspn(word, letters)];
}

/* -5 is no option, but may be a word of a verb. So may a key behind `key allow`. */
static bool is_option(const struct reader *reader, const char *word)
{
    bool number = word[0] == '-' && word[1] >= '0' && word[1] <= '9';
    if (strncmp(ph_text_str(&reader->verb.line), "key allow ", strlen("key allow ")) == 0 &&
        is_key(word))
        return false;
    return word[0] == '-' && word[1] && !(number && reader->verb.line.length);
}

static int read_words(struct reader *reader)
{
    bool only_words = false;
    for (; reader->at < reader->argc; reader->at++) {
        const char *word = reader->argv[reader->at];
        int rc;
        if (only_words || !is_option(reader, word))
            rc = take_word(reader, word);
        else if (strcmp(word, "--") == 0 && reader->verb.line.length)
            rc = 0, take_rest(reader);
        else if (strcmp(word, "--") == 0)
            rc = 0, only_words = true;
        else if (word[1] == '-')
            rc = read_long(reader, word + 2);
        else
            rc = read_letters(reader, word + 1);
        if (rc < 0)
            return rc;
    }
    return 0;
}

/* Behind an option, `node` is the command of that name. Without settings that does nothing. */
static bool has_late_mode(const struct ph_options *options)
{
    return options->verb && strcmp(options->verb, "node") == 0;
}

/* A client uses one hub, while a node starts all. */
static bool is_repeatable(const struct ph_options *options, size_t row)
{
    if (table[row].set == add_hub)
        return options->mode != PH_MODE_ATTACH;
    return table[row].set == add_command || ph_setting_adds_up(table[row].usage.name);
}

/* Why a client does not use the option; NULL: it does, or this is no client. The endpoint,
 * --control and --name choose the node, in that order. */
static const char *why_unused(const struct ph_options *options, size_t row)
{
    bool is_name = strcmp(table[row].usage.name, "name") == 0;
    if (options->mode != PH_MODE_ATTACH || !ph_options_is_setting(row))
        return NULL;
    if (!is_name && strcmp(table[row].usage.name, "control") != 0)
        return "it sets a node up, and this call speaks to one that runs already";
    if (options->endpoint)
        return "the endpoint behind `attach` chooses the node";
    if (is_name && ph_settings_get(&options->settings, PH_SETTING_CONTROL))
        return "--control chooses the node";
    return NULL;
}

static void collect_warnings(const struct reader *reader)
{
    struct ph_text *warnings = &reader->options->warnings;
    for (size_t row = 0; row < PH_COUNT_OF(table); row++) {
        const struct given *given = &reader->given[row];
        const char *unused = given->first ? why_unused(reader->options, row) : NULL;
        bool first = ph_options_is_setting(row) || table[row].set == add_hub;
        if (unused)
            ph_text_printf(warnings, "--%s has no effect: %s%c", table[row].usage.name, unused,
                           '\0');
        else if (given->differ && !is_repeatable(reader->options, row))
            ph_text_printf(warnings, "--%s is given more than once, and the %s value counts: %s%c",
                           table[row].usage.name, first ? "first" : "last",
                           first ? given->first : given->last, '\0');
    }
    if (has_late_mode(reader->options))
        ph_text_printf(warnings, "this starts no node; " MODE_COMES_FIRST "%c", "node", '\0');
}

static int check(const struct ph_options *options, struct ph_error *error)
{
    if (options->config && has_late_mode(options))
        return ph_error_set(error, PH_EUSAGE, MODE_COMES_FIRST, "node");
    if (options->mode == PH_MODE_ATTACH && options->config)
        return ph_error_set(error, PH_EUSAGE,
                            "-c sets a node up; run a script against it with attach FILE");
    if (options->command_count && options->script)
        return ph_error_set(error, PH_EUSAGE, "-e and a script (%.60s): one of the two",
                            options->script);
    return 0;
}

static void read_mode(struct reader *reader)
{
    const char *word = reader->argc > 1 ? reader->argv[1] : "";
    struct ph_options *options = reader->options;
    if (strcmp(word, "node") == 0)
        options->mode = PH_MODE_NODE;
    else if (strcmp(word, "attach") == 0)
        options->mode = PH_MODE_ATTACH;
    else if (strcmp(word, "help") == 0)
        options->mode = PH_MODE_HELP;
    else
        return;
    reader->at++;
}

static void read_topic(struct reader *reader)
{
    struct ph_text topic = PH_TEXT_INIT;
    for (; reader->at < reader->argc; reader->at++)
        ph_text_printf(&topic, "%s%s", topic.length ? " " : "", reader->argv[reader->at]);
    reader->options->topic = topic.data;
    reader->options->language = true;
}

int ph_options_read(struct ph_options *options, int argc, char **argv, struct ph_error *error)
{
    struct given given[PH_COUNT_OF(table)] = {0};
    struct reader reader = {
        .options = options, .argv = argv, .argc = argc, .at = 1, .given = given, .error = error};
    *options = (struct ph_options){
        .commands = ph_alloc((size_t)argc * sizeof *options->commands),
        .hubs = ph_alloc((size_t)argc * sizeof *options->hubs),
    };
    read_mode(&reader);
    if (options->mode == PH_MODE_HELP) {
        read_topic(&reader);
        return 0;
    }
    int rc = read_words(&reader);
    if (rc == 0 && reader.verb.line.length && options->command_count)
        rc = ph_error_set(error, PH_EUSAGE, "-e and a command (%.60s): one of the two",
                          reader.verb.line.data);
    options->verb = reader.verb.line.data;
    if (options->verb)
        options->commands[options->command_count++] = options->verb;
    collect_warnings(&reader);
    return rc < 0 ? rc : check(options, error);
}

void ph_options_fini(struct ph_options *options)
{
    ph_settings_fini(&options->settings);
    ph_free(options->commands);
    ph_free(options->hubs);
    ph_free(options->topic);
    ph_free(options->verb);
    ph_text_fini(&options->warnings);
}

const struct ph_usage *ph_options_at(size_t index)
{
    return index < PH_COUNT_OF(table) ? &table[index].usage : NULL;
}

bool ph_options_is_setting(size_t index)
{
    return !table[index].set;
}

const struct ph_usage *ph_options_mode_at(size_t index)
{
    static const struct ph_usage modes[] = {
        {"", "[OPTIONS] [SCRIPT]",
         "a node in this process: a console on a terminal, else a script from SCRIPT or standard "
         "input",
         0},
        {"node", "[OPTIONS]", "a node in the foreground until SIGTERM or SIGINT", 0},
        {"attach", "[ENDPOINT] [OPTIONS] [SCRIPT]",
         "the same console or script against a running node", 0},
        {"", "COMMAND [OPTIONS]",
         "a command of the language on the running node, like attach -e: prochub stop web (if no "
         "script is called so)",
         0},
        {"keygen", "[DIR [INVITATION]]", "keys for links between machines", 0},
        {"bench", "SUITE [OPTIONS]", "the benchmarks", 0},
        {"help", "[COMMAND]", "the command language", 0},
    };
    return index < PH_COUNT_OF(modes) ? &modes[index] : NULL;
}
