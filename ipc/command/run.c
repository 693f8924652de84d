#include "ipc/command/run.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <wchar.h>

#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/waiter.h"
#include "ipc/command/command.h"
#include "ipc/command/include.h"
#include "ipc/command/path_word.h"
#include "ipc/command/session.h"
#include "ipc/language/encoding.h"
#include "ipc/language/variables.h"

enum { EXIT_INTERRUPTED = 130, CARET_BEFORE = 60, CARET_LINE = 100 };
enum { SOURCE_DEPTH_MAX = 16, WATCH_EVERY_MS = 1000, WATCH_LEAST_MS = 10 };

/* The place of the statement in work, and the sink that shows it below an error. */
struct place {
    struct ph_sink sink; /* its notes get a caret */
    struct ph_run *run;
    const char *script; /* name */
    const char *text;   /* the script's */
    size_t length;
    bool shown; /* the caret, once a statement */
};

/* `watch` runs and checks another statement. */
static int run_statement(struct ph_run *, struct place *, const struct ph_statement *);
static int check_statement(const struct ph_statement *, struct ph_script_error *);

int ph_run_exit_code(int code)
{
    return code == PH_ECANCELED ? EXIT_INTERRUPTED : (int)ph_error_class(code);
}

/* ---- The caret ----------------------------------------------------------------------------- */

/* Appends up to `count` characters of a line as one cell or more each, and their number of cells.
 */
static const char *put_characters(struct ph_text *out, const char *at, const char *end,
                                  size_t count, size_t *cells)
{
    for (; at < end && count; count--) {
        uint32_t rune = 0;
        size_t bytes = ph_utf8_next(at, (size_t)(end - at), &rune);
        int width = bytes > 1 ? wcwidth((wchar_t)rune) : 1;
        if (bytes == 0 || rune == 0x7f || (bytes > 1 && width < 0 && rune < 0xa0))
            ph_text_put(out, "?");
        else if (rune < 0x20)
            ph_text_put(out, " ");
        else
            ph_text_append(out, at, bytes);
        *cells += width < 0 ? 1 : (size_t)width;
        at += bytes ? bytes : 1;
    }
    return at;
}

/* The source line, cut around the column, and a caret below it. */
static void put_caret(struct ph_text *out, const char *line, size_t length, uint32_t column)
{
    const char *at = line, *end = line + length;
    uint32_t first = column > CARET_BEFORE ? column - CARET_BEFORE : 1;
    for (uint32_t i = 1; i < first && at < end; i++) {
        size_t bytes = ph_utf8_next(at, (size_t)(end - at), NULL);
        at += bytes ? bytes : 1;
    }
    size_t cells = 0, ignored = 0;
    ph_text_put(out, "  ");
    at = put_characters(out, at, end, column - first, &cells);
    put_characters(out, at, end, CARET_LINE - CARET_BEFORE, &ignored);
    ph_text_printf(out, "\n  %*s^\n", (int)cells, "");
}

/* Reads "DIGITS:" and moves behind it. */
static bool read_position(const char **at, const char *end, uint32_t *number)
{
    const char *from = *at;
    uint32_t value = 0;
    while (*at < end && **at >= '0' && **at <= '9' && value < 100000000)
        value = value * 10 + (uint32_t)(*(*at)++ - '0');
    if (*at == from || *at >= end || **at != ':')
        return false;
    ++*at;
    *number = value;
    return true;
}

/* Is it an error of this script? "SCRIPT:LINE:COLUMN: …", wherever it was made. */
static bool find_position(const struct place *place, const char *bytes, size_t length,
                          uint32_t *line, uint32_t *column)
{
    size_t name = strlen(place->script);
    const char *at = bytes + name + 1, *end = bytes + length;
    if (length <= name + 1 || memcmp(bytes, place->script, name) != 0 || bytes[name] != ':')
        return false;
    return read_position(&at, end, line) && read_position(&at, end, column) && *line && *column;
}

static int place_data(struct ph_sink *sink, const char *bytes, size_t length)
{
    struct ph_sink *outer = ph_container_of(sink, struct place, sink)->run->sink;
    return outer->data(outer, bytes, length);
}

static int place_note(struct ph_sink *sink, enum ph_note_kind kind, const char *bytes,
                      size_t length)
{
    struct place *place = ph_container_of(sink, struct place, sink);
    struct ph_sink *outer = place->run->sink;
    uint32_t line, column;
    int rc = outer->note(outer, kind, bytes, length);
    if (rc || !place->run->caret || place->shown ||
        !find_position(place, bytes, length, &line, &column))
        return rc;
    size_t line_length;
    const char *text = ph_script_text_line(place->text, place->length, line, &line_length);
    if (line_length == 0)
        return 0;
    struct ph_text out = PH_TEXT_INIT;
    put_caret(&out, text, line_length, column);
    rc = outer->note(outer, kind, out.data, out.length);
    ph_text_fini(&out);
    place->shown = true;
    return rc;
}

static struct place make_place(struct ph_run *run, const char *script, const char *text,
                               size_t length)
{
    return (struct place){
        .sink = {.data = place_data, .note = place_note},
        .run = run,
        .script = script,
        .text = text,
        .length = length,
    };
}

/* ---- Client commands: let, echo -------------------------------------------------------------- */

static int fail(struct ph_run *, struct place *, const struct ph_word *, int rc, const char *format,
                ...) __attribute__((format(printf, 5, 6)));

static int fail(struct ph_run *run, struct place *place, const struct ph_word *word, int rc,
                const char *format, ...)
{
    char text[512];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    ph_say_error(&place->sink, run->form,
                 (struct ph_position){place->script, word->line, word->column}, rc, text);
    return ph_run_exit_code(rc);
}

static const struct ph_word *first_word(const struct ph_args *args)
{
    return &args->statement->words[0];
}

/* One text, or an object with it in the forms for programs. */
static int write_text(struct ph_run *run, const char *type, const char *text, size_t length,
                      const char *end)
{
    struct ph_object_value said = PH_STR("text", text);
    said.length = length;
    int rc;
    if (run->form == PH_FORM_JSON || run->form == PH_FORM_JSONL) {
        rc = ph_rows_object(run->sink, run->form, type, PH_VALUES(said));
    } else {
        rc = run->sink->data(run->sink, text, length);
        if (rc == 0)
            rc = run->sink->data(run->sink, end, strlen(end));
    }
    return ph_run_exit_code(rc < 0 ? rc : 0);
}

static int let_check(const struct ph_args *args, bool check, struct ph_script_error *error)
{
    const struct ph_word *name = args->words[0];
    if (args->word_count > 2)
        return ph_word_refuse(args->words[2], error, PH_EUSAGE,
                              "let takes one value: quote a value of several words");
    if (check && name->variable)
        return 0;
    if (ph_variable_name_is_valid(name->text))
        return 0;
    return ph_word_refuse(
        name, error, PH_EUSAGE,
        "%s: a variable's name has letters, digits and _, and begins with no digit",
        ph_word_shown(name).text);
}

static int let_run(struct ph_run *run, struct place *place, const struct ph_args *args)
{
    int rc = ph_variables_set(run->variables, args->words[0]->text, args->text);
    if (rc)
        return fail(run, place, args->words[0], rc,
                    "a script has at most 1024 variables of at most 1 MiB each");
    return 0;
}

static int echo_run(struct ph_run *run, struct place *place, const struct ph_args *args)
{
    (void)place;
    return write_text(run, "echo", args->text, strlen(args->text), "\n");
}

/* ---- sleep, exit --------------------------------------------------------------------------- */

static int sleep_check(const struct ph_args *args, bool check, struct ph_script_error *error)
{
    uint64_t ms;
    const struct ph_word *word = args->words[0];
    if ((check && word->variable) || ph_parse_duration(word->text, &ms))
        return 0;
    return ph_word_refuse(word, error, PH_EUSAGE, "%s: a duration like 250ms, 5s, 2m, 1h",
                          ph_word_shown(word).text);
}

/* An exit code: 0 when the time is over, 130. */
static int sleep_until(struct ph_run *run, uint64_t deadline_ms)
{
    int rc;
    do {
        rc = ph_waiter_sleep(run->waiter, deadline_ms);
    } while (rc == 0);
    return rc == PH_ETIMEOUT ? 0 : ph_run_exit_code(rc);
}

static int sleep_run(struct ph_run *run, struct place *place, const struct ph_args *args)
{
    uint64_t ms = 0;
    (void)place;
    (void)ph_parse_duration(args->words[0]->text, &ms);
    return sleep_until(run, ph_now_ms() + ms);
}

static int exit_check(const struct ph_args *args, bool check, struct ph_script_error *error)
{
    uint64_t code;
    if (args->word_count == 0 || (check && args->words[0]->variable) ||
        ph_parse_uint(args->words[0]->text, 255, &code))
        return 0;
    return ph_word_refuse(args->words[0], error, PH_EUSAGE, "%s: an exit code from 0 to 255",
                          ph_word_shown(args->words[0]).text);
}

static int exit_run(struct ph_run *run, struct place *place, const struct ph_args *args)
{
    uint64_t code = 0;
    (void)place;
    run->exited = true;
    if (args->word_count && ph_parse_uint(args->words[0]->text, 255, &code)) {
        run->exit_given = true;
        run->exit_code = (int)code;
    }
    return 0;
}

/* ---- source -------------------------------------------------------------------------------- */

/* `try` must not hide that from a look: the children of the file would count as gone. */
static int note_unread(struct ph_run *run, int code)
{
    if (!run->unread_code)
        run->unread_code = code;
    return code;
}

static int source_file(struct ph_run *run, struct place *place, const struct ph_word *word,
                       const char *path)
{
    struct ph_text text = PH_TEXT_INIT;
    if (run->unchanged && ph_include_is_stream(path)) /* each pass reads the file */
        return note_unread(run, fail(run, place, word, PH_EREFUSED,
                                     "%s: a configuration cannot source a pipe or terminal",
                                     ph_shown(path, strlen(path)).text));
    int rc = ph_include_read(path, &run->canceled, &text), code;
    if (rc == 0) {
        run->depth++;
        code = ph_run_text(run, path, ph_text_str(&text), text.length);
        run->depth--;
    } else {
        run->lacks_file |= !run->tries;
        code = fail(run, place, word, rc, "%s: %s", ph_shown(path, strlen(path)).text,
                    ph_error_text(rc));
    }
    if (rc != -ENOENT && rc != -ENOTDIR && rc != -EISDIR) /* there is such a file */
        note_unread(run, code);
    ph_text_fini(&text);
    return code;
}

static int source_run(struct ph_run *run, struct place *place, const struct ph_args *args)
{
    const struct ph_word *path = args->words[0];
    struct ph_includes includes = {.matched = run->matched};
    int code = 0;
    if (run->depth >= SOURCE_DEPTH_MAX)
        return fail(run, place, path, PH_ELIMIT, "%s: source is nested more than 16 deep",
                    ph_word_shown(path).text);
    struct ph_script_error error;
    int rc = ph_includes_find(&includes, place->script, path, &error);
    if (rc < 0) {
        ph_includes_fini(&includes);
        run->lacks_file |= !run->tries;
        return note_unread(run, fail(run, place, path, rc, "%s", error.error.text));
    }
    for (size_t i = 0; i < includes.count && !run->exited; i++) {
        int failed = source_file(run, place, path, includes.paths[i]);
        code = code ? code : failed;
        if (failed == EXIT_INTERRUPTED || (failed && !run->keep_going))
            break;
    }
    ph_includes_fini(&includes);
    return code;
}

/* ---- watch --------------------------------------------------------------------------------- */

/* The value of the row's option `every`, in ms. */
static uint64_t watch_every(const struct ph_args *args, const struct ph_word **word)
{
    for (size_t i = 0; i < PH_OPTIONS_MAX && args->command->options[i].name; i++) {
        if (strcmp(args->command->options[i].name, "every") != 0 || !args->values[i])
            continue;
        *word = args->values[i];
        return args->numbers[i];
    }
    *word = NULL;
    return WATCH_EVERY_MS;
}

static int watch_check(const struct ph_args *args, bool check, struct ph_script_error *error)
{
    const struct ph_word *word, *first = &args->nested.words[0];
    uint64_t every_ms = watch_every(args, &word);
    if (word && every_ms < WATCH_LEAST_MS && !(check && word->variable))
        return ph_word_refuse(word, error, PH_EUSAGE, "%s: at least 10ms",
                              ph_word_shown(word).text);
    if (ph_word_is(first, "watch") || ph_word_is(first, "try"))
        return ph_word_refuse(first, error, PH_EUSAGE, "watch takes another command, not `%s`",
                              first->text);
    return check ? check_statement(&args->nested, error) : 0;
}

static int watch_separate(struct ph_run *run)
{
    if (run->form != PH_FORM_TABLE && run->form != PH_FORM_WIDE)
        return 0;
    struct ph_text line = PH_TEXT_INIT;
    ph_text_put(&line, "--- ");
    ph_text_time(&line, ph_wall_ms());
    ph_text_put(&line, "\n");
    int rc = run->sink->data(run->sink, line.data, line.length);
    ph_text_fini(&line);
    return ph_run_exit_code(rc < 0 ? rc : 0);
}

static int watch_run(struct ph_run *run, struct place *place, const struct ph_args *args)
{
    const struct ph_word *word;
    uint64_t every_ms = watch_every(args, &word), next_ms = ph_now_ms();
    int code = 0;
    while (code == 0 && !run->exited) {
        code = run_statement(run, place, &args->nested);
        uint64_t now_ms = ph_now_ms();
        next_ms = next_ms + every_ms > now_ms ? next_ms + every_ms : now_ms;
        if (code == 0 && !run->exited)
            code = sleep_until(run, next_ms);
        if (code == 0 && !run->exited)
            code = watch_separate(run);
    }
    return code;
}

/* ---- help ---------------------------------------------------------------------------------- */

static struct ph_statement words_behind(const struct ph_args *args)
{
    const struct ph_statement *statement = args->statement;
    return (struct ph_statement){
        .words = statement->words + 1, .count = statement->count - 1, .argv = statement->count - 1};
}

/* `help hub`: is it the first word of commands of two? */
/* The help that the words ask for. */
static int find_help(const struct ph_args *args, struct ph_text *out, struct ph_script_error *error)
{
    if (args->word_count == 0) {
        ph_command_help(NULL, out);
        return 0;
    }
    struct ph_statement asked = words_behind(args);
    const struct ph_command *row = ph_command_find(&asked, error);
    if (row && args->word_count == 2 && !strchr(row->name, ' '))
        return ph_word_refuse(args->words[1], error, PH_EUSAGE, "%s: `help %s` is enough",
                              ph_word_shown(args->words[1]).text, row->name);
    if (row)
        ph_command_help(row, out);
    else if (args->word_count > 1 || ph_command_help_begun(args->words[0]->text, out) == 0)
        return PH_EUSAGE;
    return 0;
}

static int help_check(const struct ph_args *args, bool check, struct ph_script_error *error)
{
    for (size_t i = 0; check && i < args->word_count; i++) {
        if (args->words[i]->variable)
            return 0;
    }
    struct ph_text out = PH_TEXT_INIT;
    int rc = find_help(args, &out, error);
    ph_text_fini(&out);
    return rc;
}

static int help_run(struct ph_run *run, struct place *place, const struct ph_args *args)
{
    struct ph_text out = PH_TEXT_INIT;
    struct ph_script_error error = {0};
    int rc = find_help(args, &out, &error);
    int code = rc ? fail(run, place, first_word(args), rc, "%s", error.error.text)
                  : write_text(run, "help", ph_text_str(&out), out.length, "");
    ph_text_fini(&out);
    return code;
}

/* ---- The table of client commands ------------------------------------------------------------ */

static const struct client_command {
    const char *name;
    int (*check)(const struct ph_args *, bool check, struct ph_script_error *); /* may be NULL */
    int (*run)(struct ph_run *, struct place *, const struct ph_args *);
} client_commands[] = {
    {.name = "let", .check = let_check, .run = let_run},
    {.name = "echo", .run = echo_run},
    {.name = "sleep", .check = sleep_check, .run = sleep_run},
    {.name = "source", .run = source_run},
    {.name = "watch", .check = watch_check, .run = watch_run},
    {.name = "help", .check = help_check, .run = help_run},
    {.name = "exit", .check = exit_check, .run = exit_run},
};

static const struct client_command *find_client(const char *name)
{
    for (size_t i = 0; i < PH_COUNT_OF(client_commands); i++) {
        if (client_commands[i].name[0] == *name && strcmp(client_commands[i].name, name) == 0)
            return &client_commands[i];
    }
    return NULL;
}

static int check_client(const struct ph_args *args, bool check, struct ph_script_error *error)
{
    const struct client_command *command = find_client(args->command->name);
    return command && command->check ? command->check(args, check, error) : 0;
}

static int do_client(struct ph_run *run, struct place *place, const struct ph_args *args)
{
    const struct client_command *command = find_client(args->command->name);
    ph_assert(command);
    return command->run(run, place, args);
}

/* ---- Statements ---------------------------------------------------------------------------- */

static int say(struct ph_run *run, struct place *place, int rc, const struct ph_script_error *error)
{
    ph_say_error(&place->sink, run->form,
                 (struct ph_position){place->script, error->line, error->column}, rc,
                 error->error.text);
    return ph_run_exit_code(rc);
}

static int check_statement(const struct ph_statement *statement, struct ph_script_error *error)
{
    struct ph_args args;
    int rc = ph_command_read(statement, true, &args, error);
    if (rc)
        return rc;
    if (args.command && (args.command->flags & PH_COMMAND_CLIENT))
        rc = check_client(&args, true, error);
    ph_args_fini(&args);
    return rc;
}

static int run_client(struct ph_run *run, struct place *place, const struct ph_statement *statement)
{
    struct ph_script_error error = {.line = 1, .column = 1};
    struct ph_args args;
    int rc = ph_command_read(statement, false, &args, &error);
    if (rc)
        return say(run, place, rc, &error);
    rc = check_client(&args, false, &error);
    int code = rc ? say(run, place, rc, &error) : do_client(run, place, &args);
    ph_args_fini(&args);
    return code;
}

static bool is_among(const struct ph_command *row, const char *const *names)
{
    while (*names && strcmp(row->name, *names) != 0)
        names++;
    return *names != NULL;
}

static const char *const looked_at[] = {"let",   "source", "hub create", "hub set", "use",
                                        "start", "exit",   "node",       NULL};
static const char *const after_failed_use[] = {"use",      "hubs",     "hub create",
                                               "hub stop", "shutdown", NULL};

static int run_statement(struct ph_run *run, struct place *place,
                         const struct ph_statement *statement)
{
    struct ph_script_error error = {.line = 1, .column = 1};
    const struct ph_command *row = ph_command_find(statement, &error);
    place->shown = false;
    if (!row)
        return say(run, place, PH_EUSAGE, &error);
    if (run->looks && !(row->flags & PH_COMMAND_ACTS) && !is_among(row, looked_at))
        return 0;
    if (row->flags & PH_COMMAND_CLIENT)
        return run_client(run, place, statement);
    if (run->lacks_hub && !is_among(row, after_failed_use))
        return fail(run, place, &statement->words[0], PH_ENOTFOUND,
                    "not run, since the last `use` has failed");
    struct ph_path_words words = ph_path_words(row, statement);
    run->client->follows_gap = run->lacks_file;
    int code = ph_run_exit_code(
        run->client->run(run->client, place->script, &words.statement, run->form, &place->sink));
    ph_path_words_fini(&words);
    return code;
}

/* What follows a failed `use` was not meant for the former hub. The session of a configuration sees
 * to that itself, since the file may yet create the hub. Returns `code`. */
static int note_use(struct ph_run *run, const struct ph_statement *statement, int code)
{
    if (strcmp(statement->words[0].text, "use") == 0)
        run->lacks_hub = code && run->keep_going && !run->unchanged;
    return code;
}

static int replace_and_run(struct ph_run *run, struct place *place,
                           const struct ph_statement *statement)
{
    struct ph_script_error error = {.line = 1, .column = 1};
    struct ph_replaced replaced;
    place->shown = false;
    int rc = ph_statement_replace(statement, run->variables, &replaced, &error);
    if (rc)
        return note_use(run, statement, say(run, place, rc, &error));
    int code = note_use(run, &replaced.statement, run_statement(run, place, &replaced.statement));
    ph_replaced_fini(&replaced);
    return code;
}

static bool is_canceled(struct ph_run *run)
{
    /* Pairs with the release in ph_run_cancel; it only has to be seen soon. */
    return atomic_load_explicit(&run->canceled, memory_order_acquire);
}

/* Of a configuration the second pass leaves out what the first one has found unchanged. */
static int run_or_pass(struct ph_run *run, struct place *place,
                       const struct ph_statement *statement)
{
    if (!run->unchanged)
        return replace_and_run(run, place, statement);
    if (!run->looks)
        return ph_unchanged_next(run->unchanged, statement)
                   ? 0
                   : replace_and_run(run, place, statement);
    size_t number = ph_unchanged_add(run->unchanged);
    int code = replace_and_run(run, place, statement);
    if (code == 0 && ph_word_is(&statement->words[0], "start") && run->client->same)
        ph_unchanged_mark(run->unchanged, number, statement);
    return code;
}

static int run_all(struct ph_run *run, struct place *place, const struct ph_script *script)
{
    int first = 0;
    for (size_t i = 0; i < ph_script_count(script) && !run->exited; i++) {
        const struct ph_statement *statement = ph_script_at(script, i);
        bool lacked_hub = run->lacks_hub, checked_values = run->checks_values, tried = run->tries;
        run->checks_values &= !statement->tolerated; /* for a file that it sources */
        run->tries |= statement->tolerated;
        int code = is_canceled(run) ? EXIT_INTERRUPTED : run_or_pass(run, place, statement);
        run->checks_values = checked_values;
        run->tries = tried;
        if (code == EXIT_INTERRUPTED)
            return code;
        if (statement->tolerated) /* also a `use` in a file that it sources */
            run->lacks_hub &= lacked_hub;
        if (code == 0 || statement->tolerated)
            continue;
        first = first ? first : code;
        if (!run->keep_going)
            break;
    }
    return first;
}

/* The exit code of what was run at the outermost level. */
static int finish(struct ph_run *run, int code)
{
    if (run->depth)
        return code;
    if (code && !run->exit_given && run->exit_code == 0)
        run->exit_code = code;
    return run->exited ? run->exit_code : code;
}

void ph_run_init(struct ph_run *run, struct ph_client *client, struct ph_sink *sink,
                 enum ph_form form, bool keep_going)
{
    *run = (struct ph_run){
        .client = client,
        .sink = sink,
        .form = form,
        .keep_going = keep_going,
        .checks_values = !keep_going,
        .variables = ph_variables_create(),
        .waiter = ph_waiter_create(),
    };
}

void ph_run_fini(struct ph_run *run)
{
    ph_variables_destroy(run->variables);
    ph_waiter_destroy(run->waiter);
}

int ph_run_script(struct ph_run *run, const struct ph_script *script)
{
    size_t length;
    const char *text = ph_script_text(script, &length);
    struct place place = make_place(run, ph_script_name(script), text, length);
    return finish(run, run_all(run, &place, script));
}

int ph_run_look(struct ph_run *run, const struct ph_script *script)
{
    run->looks = true;
    int code = ph_run_script(run, script);
    return code ? code : run->unread_code;
}

int ph_script_check(const struct ph_script *script, struct ph_script_error *error)
{
    for (size_t i = 0; i < ph_script_count(script); i++) {
        int rc = check_statement(ph_script_at(script, i), error);
        if (rc)
            return rc;
    }
    return 0;
}

static int check_values(const struct ph_statement *statement, struct ph_script_error *error)
{
    struct ph_args args;
    if (statement->tolerated || ph_statement_has_variable(statement))
        return 0;
    const struct ph_command *row = ph_command_find(statement, error);
    if (!row || !row->check)
        return 0;
    int rc = ph_command_read(statement, false, &args, error);
    if (rc == 0)
        rc = row->check(&args, error);
    ph_args_fini(&args);
    return rc;
}

static int check_first_values(const struct ph_script *script, size_t count,
                              struct ph_script_error *error)
{
    int rc = ph_script_check(script, error);
    for (size_t i = 0; i < count && rc == 0; i++)
        rc = check_values(ph_script_at(script, i), error);
    return rc;
}

static int check_all_values(const struct ph_script *script, struct ph_script_error *error)
{
    return check_first_values(script, ph_script_count(script), error);
}

/* A wrong value does no harm behind an `exit`. If a file may not be reached, or not be run to its
 * end, the values of all files are checked only when each is sourced. */
static int check_ahead(const struct ph_run *run, const struct ph_script *script,
                       struct ph_text *file, struct ph_script_error *error)
{
    size_t reached = run->checks_values ? ph_script_before_exit(script) : 0;
    bool in_files = run->checks_values;
    for (size_t i = reached; i < ph_script_count(script) && in_files; i++)
        in_files = !ph_word_is(&ph_script_at(script, i)->words[0], "source");
    int rc = check_first_values(script, reached, error);
    return rc ? rc
              : ph_includes_check(script, in_files ? check_all_values : ph_script_check, file,
                                  error);
}

int ph_run_parse(struct ph_run *run, const char *name, const char *text, size_t length,
                 struct ph_script **script)
{
    struct ph_script_error error = {.line = 1, .column = 1};
    struct ph_text memory = PH_TEXT_INIT, file = PH_TEXT_INIT;
    struct ph_encoded decoded;
    *script = NULL;
    int rc = ph_script_decode((struct ph_encoded){text, length}, &memory, &decoded, &error);
    struct place place = make_place(run, name, decoded.text, decoded.length);
    if (!rc)
        rc = ph_script_parse(name, decoded.text, decoded.length, script, &error);
    if (!rc)
        rc = check_ahead(run, *script, &file, &error);
    if (file.length)
        place = make_place(run, file.data, "", 0);
    if (rc) {
        ph_script_destroy(*script);
        *script = NULL;
        rc = say(run, &place, rc, &error);
    }
    ph_text_fini(&memory);
    ph_text_fini(&file);
    return rc;
}

int ph_run_text(struct ph_run *run, const char *name, const char *text, size_t length)
{
    struct ph_script *script;
    int code = ph_run_parse(run, name, text, length, &script);
    code = code ? finish(run, code) : ph_run_script(run, script);
    ph_script_destroy(script);
    return code;
}

void ph_run_cancel(struct ph_run *run)
{
    /* Pairs with the acquire in is_canceled. */
    atomic_store_explicit(&run->canceled, true, memory_order_release);
    ph_waiter_cancel(run->waiter);
    run->client->cancel(run->client);
}

void ph_run_reset(struct ph_run *run)
{
    /* Pairs with the release in ph_run_cancel: the caller learns of what it clears. */
    atomic_exchange_explicit(&run->canceled, false, memory_order_acquire);
    ph_waiter_reset(run->waiter);
    run->client->reset(run->client);
}
