#include "bench/bench.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "bench/ending.h"
#include "bench/machine.h"
#include "bench/measure.h"
#include "bench/peers.h"
#include "bench/suite.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/limits.h"
#include "engine/base/text.h"
#include "engine/base/waiter.h"
#include "ipc/language/script.h"
#include "ipc/output/row.h"

enum { EXIT_FAILED = 1, EXIT_USAGE = 2, ROUNDS = 5, SECONDS_MAX = 60 };
enum { SILENCE_MS = 5000 }; /* after which the progress is told in any form */
enum { STATES_USUAL = 256 << 20, STATES_MAX = 1 << 30 }; /* bytes of all children together */

static const double SECONDS_MIN = 0.001; /* a shorter measurement may count nothing */

static const struct ph_bench_suite *const suites[] = {
    &ph_bench_migrate, &ph_bench_curve, &ph_bench_start,    &ph_bench_memory,  &ph_bench_registry,
    &ph_bench_gate,    &ph_bench_hooks, &ph_bench_messages, &ph_bench_owners,  &ph_bench_spawn,
    &ph_bench_recover, &ph_bench_sync,  &ph_bench_steps,    &ph_bench_console,
#ifdef PH_BENCH_LINK
    &ph_bench_link,
#endif
};

struct options {
    const char *suite; /* NULL: list them */
    unsigned rounds;
    uint64_t children; /* 0: those of the case */
    double seconds;
    const char *mode; /* NULL: cold */
    const char *keys; /* NULL: no */
    enum ph_form form;
    const char *keeper_path;
    struct ph_bench_move move; /* 0: as in the case */
    bool quick, help;
    const struct ph_ending *ending; /* while the suites run */
    uint64_t *spoke_ms;             /* likewise: the time of the last line of progress */
};

/* ---- Output -------------------------------------------------------------------------------- */

static int write_data(struct ph_sink *sink, const char *bytes, size_t length)
{
    (void)sink;
    if (fwrite(bytes, 1, length, stdout) == length && fflush(stdout) == 0)
        return 0;
    if (errno != EPIPE)
        fprintf(stderr, "prochub bench: cannot write standard output: %s\n", ph_error_text(-errno));
    return PH_EFAILED;
}

static int write_error(struct ph_sink *sink, const char *bytes, size_t length)
{
    (void)sink;
    return fwrite(bytes, 1, length, stderr) == length ? 0 : PH_EFAILED;
}

static int write_note(struct ph_sink *sink, enum ph_note_kind kind, const char *bytes,
                      size_t length)
{
    (void)kind;
    return write_error(sink, bytes, length);
}

static struct ph_sink standard_sink(void)
{
    return (struct ph_sink){.data = write_data, .note = write_note};
}

/* Numbers with a fraction are JSON: bare in every form. */
static const struct ph_column row_columns[] = {
    {.key = "suite", .type = PH_COLUMN_TEXT},
    {.key = "case", .type = PH_COLUMN_TEXT},
    {.key = "value", .type = PH_COLUMN_JSON},
    {.key = "unit", .type = PH_COLUMN_TEXT},
    {.key = "ceiling", .type = PH_COLUMN_JSON},
    {.key = "ratio", .type = PH_COLUMN_JSON},
    {.key = "min", .type = PH_COLUMN_JSON},
    {.key = "median", .type = PH_COLUMN_JSON, .wide = true},
    {.key = "max", .type = PH_COLUMN_JSON},
    {.key = "ceiling_min", .type = PH_COLUMN_JSON, .wide = true},
    {.key = "ceiling_max", .type = PH_COLUMN_JSON, .wide = true},
    {.key = "rounds", .type = PH_COLUMN_UINT, .wide = true},
    {.key = "machine", .type = PH_COLUMN_JSON}, /* last, and only in the JSON forms */
};

static bool is_json(const struct options *options)
{
    return options->form == PH_FORM_JSON || options->form == PH_FORM_JSONL;
}

static bool is_table(const struct options *options)
{
    return options->form == PH_FORM_TABLE || options->form == PH_FORM_WIDE;
}

static void put_number(struct ph_rows *rows, double number)
{
    char text[64];
    int digits = number >= 100 ? 0 : number >= 10 ? 1 : number >= 1 ? 2 : 4;
    snprintf(text, sizeof text, "%.*f", digits, number);
    ph_rows_str(rows, text);
}

static int put_row(struct ph_rows *rows, const struct options *options, const char *suite,
                   const char *name, const struct ph_bench_figure *figure,
                   const struct ph_bench_result *result)
{
    ph_rows_str(rows, suite);
    ph_rows_str(rows, name);
    put_number(rows, result->value);
    ph_rows_str(rows, figure->unit);
    put_number(rows, result->ceiling);
    put_number(rows, result->ratio);
    put_number(rows, result->min);
    put_number(rows, result->value);
    put_number(rows, result->max);
    put_number(rows, result->ceiling_min);
    put_number(rows, result->ceiling_max);
    ph_rows_uint(rows, options->rounds);
    if (is_json(options))
        ph_bench_put_machine(rows);
    int rc = ph_rows_end_row(rows);
    /* A table waits for its last row: its widths are not known before. */
    bool at_once = options->form == PH_FORM_JSONL || options->form == PH_FORM_TSV;
    return rc == 0 && at_once ? ph_rows_flush(rows) : rc;
}

/* ---- Running ------------------------------------------------------------------------------- */

static void name_move(const struct ph_bench_move *move, struct ph_text *name)
{
    static const char *const units[] = {"B", "KiB", "MiB"};
    unsigned size = (unsigned)move->state_bytes, unit = 0;
    for (; size % 1024 == 0 && unit + 1 < PH_COUNT_OF(units); unit++)
        size /= 1024;
    if (move->nodes > 2)
        ph_text_printf(name, ", %u nodes", move->nodes);
    if (move->each)
        ph_text_put(name, ", own specs");
    ph_text_printf(name, "%s, %u %s of state", move->load ? ", under load" : "", size, units[unit]);
}

static void name_case(const struct ph_bench_figure *figure, const struct ph_bench_setup *setup,
                      struct ph_text *name)
{
    uint64_t children = setup->children;
    ph_text_clear(name);
    ph_text_printf(name, "%s%s", setup->keys ? "with keys: " : "", figure->name);
    if (setup->move.state_bytes)
        name_move(&setup->move, name);
    if (children)
        ph_text_printf(name, " %llu", (unsigned long long)children);
}

struct progress {
    const struct options *options;
    const char *suite, *name;
    uint64_t began_ms; /* of the case; 0: not yet */
};

/* After `2>&1` a line of progress would spoil the rows for the program that reads them. */
static bool is_error_apart(void)
{
    struct stat out, error;
    return fstat(STDOUT_FILENO, &out) == 0 && fstat(STDERR_FILENO, &error) == 0 &&
           (out.st_dev != error.st_dev || out.st_ino != error.st_ino);
}

/* Whoever waits sees what is being measured: in one line on a terminal. Elsewhere there is a line
 * for each case of a table, which comes only at the end, and one after a silence. */
static void note_progress(void *arg, unsigned round)
{
    struct progress *at = arg;
    const struct options *options = at->options;
    bool begins = !at->began_ms;
    if (begins)
        at->began_ms = ph_now_ms();
    if (isatty(STDERR_FILENO)) /* without wrapping, since only the last row could be erased */
        fprintf(stderr, "\r\033[K\033[?7lround %u of %u, %u s, %s: %s\033[?7h", round + 1,
                options->rounds, (unsigned)((ph_now_ms() - at->began_ms) / 1000), at->suite,
                at->name);
    else if (is_table(options) && begins)
        fprintf(stderr, "measuring %s: %s\n", at->suite, at->name);
    else if (ph_now_ms() - *options->spoke_ms >= SILENCE_MS &&
             (is_table(options) || is_error_apart()))
        fprintf(stderr, "measuring %s: %s, round %u of %u\n", at->suite, at->name, round + 1,
                options->rounds);
    else
        return;
    *options->spoke_ms = ph_now_ms();
}

static bool shapes_moves(const struct options *options)
{
    const struct ph_bench_move *move = &options->move;
    return move->state_bytes || move->nodes || move->load || move->each;
}

static struct ph_bench_setup setup_of(const struct options *options,
                                      const struct ph_bench_case *which, bool keys)
{
    struct ph_bench_setup setup = {
        .children = which->children,
        .threads = which->threads,
        .seconds = options->seconds,
        .keeper_path = options->keeper_path,
        .keys = keys,
        .move = which->move,
        .ending = options->ending,
    };
    if (options->move.state_bytes) {
        setup.move.state_bytes = options->move.state_bytes;
        if (setup.children > STATES_USUAL / setup.move.state_bytes)
            setup.children = STATES_USUAL / setup.move.state_bytes;
    }
    if (options->move.nodes)
        setup.move.nodes = options->move.nodes;
    setup.move.load |= options->move.load;
    setup.move.each |= options->move.each;
    if (options->children && which->children && !which->fixed)
        setup.children = options->children;
    if (which->at_most && setup.children > which->children)
        setup.children = which->children;
    if (setup.children * setup.move.state_bytes > STATES_MAX)
        setup.children = STATES_MAX / setup.move.state_bytes;
    return setup;
}

static int run_case(const struct options *options, const struct ph_bench_suite *suite,
                    const struct ph_bench_case *which, bool keys, struct ph_rows *rows)
{
    if (ph_ending_has_come(options->ending) || ferror(stdout))
        return PH_ECANCELED;
    struct ph_bench_setup setup = setup_of(options, which, keys);
    struct ph_bench_result results[PH_BENCH_FIGURES_MAX];
    struct ph_error error = {0};
    struct ph_text name = PH_TEXT_INIT;
    name_case(&which->figures[0], &setup, &name);
    bool counts = which->children && !which->fixed;
    if (options->children && (!counts || setup.children < options->children) && is_table(options))
        fprintf(stderr, "prochub bench: %s, %s: --children %s\n", suite->name, ph_text_str(&name),
                counts ? "is above the limit of this case" : "does not apply");
    setup.files = keys || suite->files;
    setup.progress = note_progress;
    setup.progress_arg = &(struct progress){options, suite->name, ph_text_str(&name), 0};
    int rc = ph_bench_measure(which, &setup, options->rounds, results, &error);
    if (isatty(STDERR_FILENO))
        fputs("\r\033[K", stderr);
    if (rc && !ph_ending_has_come(options->ending))
        fprintf(stderr, "prochub bench: %s, %s: %s\n", suite->name, ph_text_str(&name),
                error.text[0] ? error.text : ph_error_text(rc));
    for (size_t i = 0; rc == 0 && i < PH_BENCH_FIGURES_MAX && which->figures[i].name; i++) {
        name_case(&which->figures[i], &setup, &name);
        rc = put_row(rows, options, suite->name, ph_text_str(&name), &which->figures[i],
                     &results[i]);
    }
    ph_text_fini(&name);
    return rc;
}

static bool has_modes(const struct ph_bench_suite *suite)
{
    for (size_t i = 0; i < suite->case_count; i++)
        if (suite->cases[i].mode)
            return true;
    return false;
}

static bool is_chosen(const struct options *options, const struct ph_bench_suite *suite,
                      const struct ph_bench_case *which)
{
    if (shapes_moves(options) && !which->move.state_bytes)
        return false;
    if (!which->mode || (!options->mode && suite->all_modes))
        return true;
    return strcmp(which->mode, options->mode ? options->mode : "cold") == 0;
}

/* Options replace what cases differ in, so that several may come to the same measurement. */
static bool is_repeated(const struct options *options, const struct ph_bench_suite *suite,
                        const struct ph_bench_case *which)
{
    struct ph_text name = PH_TEXT_INIT, other = PH_TEXT_INIT;
    struct ph_bench_setup setup = setup_of(options, which, false);
    bool same = false;
    name_case(&which->figures[0], &setup, &name);
    for (const struct ph_bench_case *at = suite->cases; at < which && !same; at++) {
        setup = setup_of(options, at, false);
        name_case(&at->figures[0], &setup, &other);
        same = is_chosen(options, suite, at) && strcmp(name.data, other.data) == 0;
    }
    ph_text_fini(&other);
    ph_text_fini(&name);
    return same;
}

static int run_suite(const struct options *options, const struct ph_bench_suite *suite,
                     struct ph_rows *rows)
{
    const char *keys = options->keys && suite->linked ? options->keys : "no";
    int first = 0;
    for (size_t i = 0; i < suite->case_count; i++) {
        const struct ph_bench_case *which = &suite->cases[i];
        if (!is_chosen(options, suite, which) || is_repeated(options, suite, which))
            continue;
        int rc = 0;
        if (strcmp(keys, "yes") != 0)
            rc = run_case(options, suite, which, false, rows);
        first = first ? first : rc;
        if (strcmp(keys, "no") != 0)
            rc = run_case(options, suite, which, true, rows);
        first = first ? first : rc;
        if (options->quick)
            break;
    }
    return first;
}

static int run_suites(const struct options *options)
{
    struct ph_sink sink = standard_sink();
    struct ph_rows *rows = ph_rows_begin(&sink, options->form, "bench", row_columns,
                                         PH_COUNT_OF(row_columns) - !is_json(options), false);
    int first = 0;
    for (size_t i = 0; i < PH_COUNT_OF(suites); i++) {
        bool among_all = strcmp(options->suite, "all") == 0 && !suites[i]->apart;
        if (!among_all && strcmp(options->suite, suites[i]->name) != 0)
            continue;
        int rc = run_suite(options, suites[i], rows);
        first = first ? first : rc;
    }
    int rc = ph_rows_finish(rows);
    return first || rc ? EXIT_FAILED : 0;
}

static int list_suites(const struct options *options)
{
    static const struct ph_column columns[] = {
        {.key = "suite", .type = PH_COLUMN_TEXT},
        {.key = "summary", .type = PH_COLUMN_TEXT},
    };
    struct ph_sink sink = standard_sink();
    struct ph_rows *rows =
        ph_rows_begin(&sink, options->form, "bench_suite", columns, PH_COUNT_OF(columns), false);
    for (size_t i = 0; i < PH_COUNT_OF(suites); i++) {
        ph_rows_str(rows, suites[i]->name);
        ph_rows_str(rows, suites[i]->summary);
        if (ph_rows_end_row(rows))
            break;
    }
    return ph_rows_finish(rows) ? EXIT_FAILED : 0;
}

/* ---- Options ------------------------------------------------------------------------------- */

static bool read_rounds(struct options *options, const char *text)
{
    uint64_t rounds;
    if (!ph_parse_uint(text, PH_BENCH_ROUNDS_MAX, &rounds) || rounds == 0)
        return false;
    options->rounds = (unsigned)rounds;
    return true;
}

static bool read_children(struct options *options, const char *text)
{
    return ph_parse_uint(text, PH_CHILDREN_MAX, &options->children) && options->children > 0;
}

static bool read_seconds(struct options *options, const char *text)
{
    char *end;
    options->seconds = strtod(text, &end);
    return end != text && !*end && options->seconds >= SECONDS_MIN &&
           options->seconds <= SECONDS_MAX;
}

static bool read_mode(struct options *options, const char *text)
{
    options->mode = text;
    return strcmp(text, "cold") == 0 || strcmp(text, "hot") == 0;
}

static bool read_keys(struct options *options, const char *text)
{
    options->keys = text;
    return strcmp(text, "yes") == 0 || strcmp(text, "no") == 0 || strcmp(text, "both") == 0;
}

static bool read_state(struct options *options, const char *text)
{
    uint64_t *bytes = &options->move.state_bytes;
    return ph_parse_size(text, bytes) && *bytes > 0 && *bytes <= STATES_USUAL / 4;
}

static bool read_nodes(struct options *options, const char *text)
{
    uint64_t nodes = 0;
    bool valid = ph_parse_uint(text, PH_PEERS_OTHERS_MAX + 1, &nodes);
    options->move.nodes = (unsigned)nodes;
    return valid && nodes >= 2;
}

static bool set_load(struct options *options, const char *text)
{
    (void)text;
    return options->move.load = true;
}

static bool set_each(struct options *options, const char *text)
{
    (void)text;
    return options->move.each = true;
}

static bool set_quick(struct options *options, const char *text)
{
    (void)text;
    return options->quick = true;
}

static bool set_help(struct options *options, const char *text)
{
    (void)text;
    return options->help = true;
}

static bool read_form(struct options *options, const char *text)
{
    return ph_form_parse(text, &options->form);
}

static bool read_keeper(struct options *options, const char *text)
{
    options->keeper_path = text;
    return *text != '\0';
}

static const struct option {
    const char *name, *letter; /* the short name may be NULL */
    bool (*read)(struct options *, const char *text);
    const char *value; /* its name in the usage; NULL: the option takes none */
    const char *use;
    const char *wanted; /* the values that it takes */
} option_table[] = {
    {.name = "--quick", .read = set_quick, .use = "one round of the first case"},
    {.name = "--rounds",
     .read = read_rounds,
     .value = "N",
     .use = "rounds of every case (5)",
     .wanted = "a number from 1 to 100"},
    {.name = "--children",
     .read = read_children,
     .value = "N",
     .use = "children of every case",
     .wanted = "a number from 1 to 4000000"},
    {.name = "--seconds",
     .read = read_seconds,
     .value = "S",
     .use = "length of a measurement (0.5)",
     .wanted = "a number from 0.001 to 60"},
    {.name = "--mode",
     .read = read_mode,
     .value = "MODE",
     .use = "how children move (cold)",
     .wanted = "cold or hot"},
    {.name = "--state",
     .read = read_state,
     .value = "BYTES",
     .use = "state of each child that moves (64)",
     .wanted = "a size from 1 to 64M"},
    {.name = "--nodes",
     .read = read_nodes,
     .value = "N",
     .use = "nodes that take part in moves (2)",
     .wanted = "a number from 2 to 5"},
    {.name = "--load", .read = set_load, .use = "call children while they move"},
    {.name = "--each", .read = set_each, .use = "each of them has its own spec"},
    {.name = "--keys",
     .read = read_keys,
     .value = "KEYS",
     .use = "links with keys (no)",
     .wanted = "no, yes, or both in turn"},
    {.name = "--output",
     .letter = "-o",
     .read = read_form,
     .value = "FORM",
     .use = "form of the results",
     .wanted = "table, wide, json, jsonl or tsv"},
    {.name = "--keeper",
     .read = read_keeper,
     .value = "PATH",
     .use = "another keeper",
     .wanted = "the path of prochub-keeper"},
    {.name = "--help", .letter = "-h", .read = set_help, .use = "print the usage"},
};

/* `word` is a name, or --NAME=VALUE. */
static const struct option *find_option(const char *word)
{
    size_t length = strcspn(word, "=");
    for (const struct option *at = option_table; at < option_table + PH_COUNT_OF(option_table);
         at++)
        if ((strncmp(at->name, word, length) == 0 && !at->name[length]) ||
            (at->letter && strcmp(at->letter, word) == 0))
            return at;
    return NULL;
}

static const struct ph_bench_suite *find_suite(const char *name)
{
    for (size_t i = 0; i < PH_COUNT_OF(suites); i++)
        if (strcmp(name, suites[i]->name) == 0)
            return suites[i];
    return NULL;
}

static bool is_suite(const char *name)
{
    return strcmp(name, "all") == 0 || find_suite(name);
}

static void put_option(struct ph_text *text, const struct option *option)
{
    char words[32];
    snprintf(words, sizeof words, "%s%s%s %s", option->letter ? option->letter : "  ",
             option->letter ? ", " : "  ", option->name, option->value ? option->value : "");
    ph_text_printf(text, "  %-19s%s", words, option->use);
    if (option->value)
        ph_text_printf(text, ": %s", option->wanted);
    ph_text_put(text, "\n");
}

static int write_usage(int (*put)(struct ph_sink *, const char *, size_t), struct ph_sink *sink)
{
    struct ph_text text = PH_TEXT_INIT;
    ph_text_put(&text, "usage: prochub bench [SUITE|all] [OPTIONS]\n");
    for (size_t i = 0; i < PH_COUNT_OF(option_table); i++)
        put_option(&text, &option_table[i]);
    ph_text_put(&text, "   or: prochub bench compare OLD.json NEW.json [-o FORM]\n"
                       "   or: prochub bench plot CURVE.json\n");
    int rc = put(sink, text.data, text.length);
    ph_text_fini(&text);
    return rc;
}

/* `what` is the value of `option`, unless that is "". */
static int refuse_value(const char *option, const char *what, const char *why)
{
    fprintf(stderr, "prochub bench: %s%s'%s': %s\n", option, *option ? " " : "",
            ph_shown(what, strlen(what)).text, why);
    write_usage(write_error, NULL);
    return EXIT_USAGE;
}

static int refuse(const char *what, const char *why)
{
    return refuse_value("", what, why);
}

static int read_arguments(struct options *options, int argc, char **argv)
{
    for (int i = 1; i < argc; i++) {
        const struct option *option = find_option(argv[i]);
        if (!option && argv[i][0] == '-')
            return refuse(argv[i], "no such option");
        if (!option && options->suite)
            return refuse(argv[i], "one suite at a time, or all");
        if (!option && !is_suite(argv[i]))
            return refuse(argv[i], "no such suite: `prochub bench` lists them");
        if (!option) {
            options->suite = argv[i];
            continue;
        }
        const char *equals = strchr(argv[i], '='), *name = equals ? option->name : argv[i];
        if (!option->value && equals)
            return refuse(name, "takes no value");
        if (option->value && !equals && ++i == argc)
            return refuse(name, "needs a value");
        const char *value = equals ? equals + 1 : argv[i];
        if (!option->read(options, value))
            return refuse_value(name, value, option->wanted);
        if (options->help)
            return 0;
    }
    const struct ph_bench_suite *suite = options->suite ? find_suite(options->suite) : NULL;
    if (options->mode && suite && !has_modes(suite))
        return refuse(suite->name, "nothing of it has a --mode");
    if (shapes_moves(options) && options->suite && !(suite && suite->cases->move.state_bytes))
        return refuse(options->suite,
                      "--state, --nodes, --load and --each are for migrate and curve");
    if (options->keys && suite && !suite->linked)
        return refuse(suite->name, "it has no links, and needs no --keys");
    return 0;
}

int ph_bench_usage(struct ph_sink *sink)
{
    return write_usage(sink->data, sink);
}

int ph_bench_main(int argc, char **argv)
{
    struct options options = {.seconds = 0.5, .form = PH_FORM_TABLE};
    int rc = read_arguments(&options, argc, argv);
    if (rc)
        return rc;
    if (options.help)
        return write_usage(write_data, NULL) ? EXIT_FAILED : 0;
    if (!options.rounds)
        options.rounds = options.quick ? 1 : ROUNDS;
    if (!options.suite)
        return list_suites(&options);
    struct ph_ending ending;
    options.ending = &ending;
    options.spoke_ms = &(uint64_t){ph_now_ms()};
    ph_ending_hold(&ending);
    rc = run_suites(&options);
    ph_ending_release(&ending);
    return rc;
}
