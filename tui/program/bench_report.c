#include "tui/program/bench_report.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "bench/bench.h"
#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "tui/program/bench_plot.h"
#include "tui/program/output.h"
#include "tui/view/json.h"

struct saved {
    size_t count;
    struct ph_saved_figure figures[PH_BENCH_SAVED_MAX];
};

/* ---- Reading -------------------------------------------------------------------------------- */

/* The length of the object that begins at `text`, or of all that is left. */
static size_t object_length(const char *text)
{
    const char *at = text;
    bool quoted = false;
    int depth = 0;
    do {
        if (quoted && at[0] == '\\' && at[1])
            at++;
        else if (*at == '"')
            quoted = !quoted;
        else if (!quoted)
            depth += (*at == '{') - (*at == '}');
    } while (*++at && depth > 0);
    return (size_t)(at - text);
}

static bool take_text(const struct ph_json *json, const char *key, char *text, size_t size)
{
    return ph_json_text(json, key) && snprintf(text, size, "%s", ph_json_text(json, key)) > 0;
}

static bool take_number(const struct ph_json *json, const char *key, double *number)
{
    char *end = NULL;
    *number = ph_json_text(json, key) ? strtod(ph_json_text(json, key), &end) : 0;
    return end && !*end && isfinite(*number);
}

static bool take_figure(const struct ph_json *json, struct ph_saved_figure *figure)
{
    const char *cpu = ph_json_text(json, "machine.cpu");
    if (cpu)
        snprintf(figure->machine, sizeof figure->machine, "%u cores of %s",
                 (unsigned)ph_json_uint(json, "machine.cores", 0), cpu);
    else
        snprintf(figure->machine, sizeof figure->machine, "an unknown machine");
    return take_text(json, "suite", figure->suite, sizeof figure->suite) &&
           take_text(json, "case", figure->name, sizeof figure->name) &&
           take_text(json, "unit", figure->unit, sizeof figure->unit) &&
           take_number(json, "value", &figure->value) && take_number(json, "min", &figure->min) &&
           take_number(json, "max", &figure->max) && take_number(json, "ratio", &figure->ratio) &&
           take_number(json, "ceiling", &figure->ceiling);
}

/* Takes objects on lines or in arrays. Returns where it could not go on. */
static const char *take_all(const char *at, struct saved *saved)
{
    while (*(at += strspn(at, "[], \t\r\n\xef\xbb\xbf")) && saved->count < PH_BENCH_SAVED_MAX) {
        struct ph_json json = {0};
        struct ph_error ignored;
        size_t length = object_length(at);
        bool whole = ph_json_read(at, length, &json, &ignored) == 0 &&
                     take_figure(&json, &saved->figures[saved->count]);
        ph_json_fini(&json);
        if (!whole)
            break;
        saved->count++;
        at += length;
    }
    return at;
}

static int read_saved(const char *path, struct saved *saved, struct ph_error *error)
{
    struct ph_text text = PH_TEXT_INIT;
    int rc = ph_input_read(path, &text, error);
    bool whole = rc == 0 && !*take_all(ph_text_str(&text), saved);
    ph_text_fini(&text);
    if (whole && !saved->count)
        return ph_error_set(error, PH_EUSAGE, "%s has no results: run its benchmark again", path);
    if (rc < 0 || whole)
        return rc;
    if (saved->count == PH_BENCH_SAVED_MAX)
        return ph_error_set(error, PH_ELIMIT, "%s: more than %d results", path, PH_BENCH_SAVED_MAX);
    return ph_error_set(error, PH_EUSAGE,
                        "%s: result %zu is not what `prochub bench SUITE -o json` prints", path,
                        saved->count + 1);
}

/* ---- Comparing ------------------------------------------------------------------------------ */

static bool is_same(const struct ph_saved_figure *a, const struct ph_saved_figure *b)
{
    return strcmp(a->suite, b->suite) == 0 && strcmp(a->name, b->name) == 0;
}

/* A file of several runs has a case several times: the n-th of them goes with the n-th. */
static const struct ph_saved_figure *find_same(const struct saved *among, const struct saved *own,
                                               size_t index)
{
    const struct ph_saved_figure *figure = &own->figures[index];
    size_t earlier = 0;
    for (size_t i = 0; i < index; i++)
        earlier += is_same(&own->figures[i], figure);
    for (size_t i = 0; i < among->count; i++)
        if (is_same(&among->figures[i], figure) && earlier-- == 0)
            return &among->figures[i];
    return NULL;
}

static void put_number(struct ph_rows *rows, double number)
{
    char text[32];
    snprintf(text, sizeof text, number >= 100 && number < 1e15 ? "%.0f" : "%.3g", number);
    ph_rows_str(rows, isfinite(number) ? text : NULL);
}

/* Of a time or a size less is better. Idle traffic has the unit of a rate, but is a cost. */
static bool is_rate(const struct ph_saved_figure *figure)
{
    return strstr(figure->unit, "/s") && strcmp(figure->unit, "B/s") != 0;
}

static const char *verdict_of(const struct ph_saved_figure *old,
                              const struct ph_saved_figure *fresh)
{
    if (!old || !fresh)
        return old ? "gone" : "new";
    if (old->min <= fresh->max && fresh->min <= old->max)
        return "overlap";
    return (fresh->value > old->value) == is_rate(fresh) ? "better" : "worse";
}

/* One of the two may be NULL. */
static void put_change(struct ph_rows *rows, const struct ph_saved_figure *old,
                       const struct ph_saved_figure *fresh)
{
    const struct ph_saved_figure *any = fresh ? fresh : old;
    double before = old ? old->value : NAN, now = fresh ? fresh->value : NAN;
    ph_rows_str(rows, any->suite);
    ph_rows_str(rows, any->name);
    put_number(rows, before);
    put_number(rows, now);
    ph_rows_str(rows, any->unit);
    put_number(rows, is_rate(any) ? now / before : before / now);
    put_number(rows, old && fresh ? fresh->ratio / old->ratio : NAN);
    ph_rows_str(rows, verdict_of(old, fresh));
    ph_rows_end_row(rows);
}

static bool is_one_machine(const struct saved *saved, const char *machine)
{
    for (size_t i = 0; i < saved->count; i++)
        if (strcmp(saved->figures[i].machine, machine) != 0)
            return false;
    return true;
}

static int compare(const struct saved *old, const struct saved *fresh, enum ph_form form,
                   struct ph_sink *sink)
{
    static const struct ph_column columns[] = {
        {.key = "suite", .type = PH_COLUMN_TEXT},      {.key = "case", .type = PH_COLUMN_TEXT},
        {.key = "old", .type = PH_COLUMN_JSON},        {.key = "new", .type = PH_COLUMN_JSON},
        {.key = "unit", .type = PH_COLUMN_TEXT},       {.key = "gain", .type = PH_COLUMN_JSON},
        {.key = "ratio_gain", .type = PH_COLUMN_JSON}, {.key = "verdict", .type = PH_COLUMN_TEXT},
    };
    struct ph_rows *rows =
        ph_rows_begin(sink, form, "bench_change", columns, PH_COUNT_OF(columns), false);
    for (size_t i = 0; i < fresh->count; i++)
        put_change(rows, find_same(old, fresh, i), &fresh->figures[i]);
    for (size_t i = 0; i < old->count; i++)
        if (!find_same(fresh, old, i))
            put_change(rows, &old->figures[i], NULL);
    if (!is_one_machine(old, old->figures->machine) ||
        !is_one_machine(fresh, old->figures->machine))
        fputs("prochub bench: the files do not name the same machine: go by ratio_gain\n", stderr);
    return ph_rows_finish(rows);
}

/* ---- The verbs ------------------------------------------------------------------------------ */

static int plot(const struct saved *saved, struct ph_sink *sink, struct ph_error *error)
{
    struct ph_text picture = PH_TEXT_INIT;
    size_t drawn = ph_bench_plot(saved->figures, saved->count, &picture);
    if (!drawn)
        return ph_error_set(error, PH_EUSAGE,
                            "no case has several numbers of children: `prochub bench curve -o "
                            "json` measures some, without --children or --quick");
    if (drawn < saved->count)
        fprintf(stderr,
                "prochub bench: the picture has %zu of %zu results: those of up to four cases "
                "with several numbers of children\n",
                drawn, saved->count);
    if (!is_one_machine(saved, saved->figures->machine))
        fputs("prochub bench: the file names several machines, the picture the first\n", stderr);
    int rc = sink->data(sink, picture.data, picture.length);
    ph_text_fini(&picture);
    return rc;
}

struct request {
    bool compares, help;
    enum ph_form form;
    const char *paths[2];
    size_t path_count;
};

static int read_request(struct request *request, int argc, char **argv, struct ph_error *error)
{
    for (int i = 1; i < argc; i++) {
        const char *word = argv[i];
        request->help = strcmp(word, "-h") == 0 || strcmp(word, "--help") == 0;
        if (request->help)
            return 0;
        bool joined = strncmp(word, "--output=", strlen("--output=")) == 0;
        if (request->compares &&
            (joined || strcmp(word, "-o") == 0 || strcmp(word, "--output") == 0)) {
            const char *form = joined ? strchr(word, '=') + 1 : ++i < argc ? argv[i] : "";
            if (!ph_form_parse(form, &request->form))
                return ph_error_set(error, PH_EUSAGE, "%s takes table, wide, json, jsonl or tsv",
                                    joined ? "--output" : word);
        } else if (request->path_count++ < PH_COUNT_OF(request->paths)) {
            request->paths[request->path_count - 1] = word;
        }
    }
    if (request->path_count == (request->compares ? 2 : 1))
        return 0;
    return ph_error_set(error, PH_EUSAGE, "prochub bench %s",
                        request->compares ? "compare OLD.json NEW.json [-o FORM]"
                                          : "plot CURVE.json");
}

static int report(const struct request *request, struct ph_sink *sink, struct ph_error *error)
{
    struct saved *saved = ph_alloc(2 * sizeof *saved);
    int rc = 0;
    for (size_t i = 0; i < request->path_count && rc == 0; i++)
        rc = read_saved(request->paths[i], &saved[i], error);
    if (rc == 0)
        rc = request->compares ? compare(&saved[0], &saved[1], request->form, sink)
                               : plot(saved, sink, error);
    ph_free(saved);
    return rc;
}

bool ph_bench_is_report(const char *verb)
{
    return strcmp(verb, "compare") == 0 || strcmp(verb, "plot") == 0;
}

int ph_bench_report_main(int argc, char **argv, struct ph_error *error)
{
    struct request request = {.compares = strcmp(argv[0], "compare") == 0, .form = PH_FORM_TABLE};
    struct ph_output_sink output;
    ph_output_init(&output);
    int rc = read_request(&request, argc, argv, error);
    if (rc == 0)
        rc = request.help ? ph_bench_usage(&output.sink) : report(&request, &output.sink, error);
    return rc < 0 && !error->code ? ph_error_set(error, rc, "%s", ph_error_text(rc)) : rc;
}
