/* Reads a typed line with the command table, and judges its commands (consent.h). */
#include "tui/console/consent.h"

#include <string.h>

#include "engine/base/base.h"
#include "ipc/command/command.h"
#include "tui/view/want.h"

/* The harm of each command. `many`: only if it is not for named children. */
static const struct rule {
    const char *command;
    enum ph_harm harm;
    bool many, interrupts;
    const char *inverse;
} rules[] = {
    {"stop", PH_HARM_CHILDREN, .many = true, .interrupts = true, .inverse = "start"},
    {"start", PH_HARM_CHILDREN, .many = true, .interrupts = true}, /* see find_rule */
    {"restart", PH_HARM_CHILDREN, .many = true, .interrupts = true},
    {"signal", PH_HARM_CHILDREN, .many = true, .interrupts = true},
    {"migrate", PH_HARM_CHILDREN, .many = true, .inverse = "unpin"},
    {"unpin", PH_HARM_CHILDREN, .many = true},
    {"quorum", .harm = PH_HARM_CHILDREN}, /* see find_rule */
    {"drain", PH_HARM_CHILDREN, .inverse = "undrain"},
    {"undrain", PH_HARM_NONE, .inverse = "drain"},
    {"hub stop", .harm = PH_HARM_CHILDREN},
    {"leave", .harm = PH_HARM_CHILDREN},
    {"shutdown", .harm = PH_HARM_NODE},
    {"exit", .harm = PH_HARM_EXIT},
};

static bool replaces(const struct ph_statement *statement)
{
    bool found = false;
    for (size_t i = 1; i < statement->argv; i++) {
        const struct ph_word *word = &statement->words[i];
        found |= strncmp(word->text, "if_exists=", 10) == 0 &&
                 (word->variable || strcmp(word->text + 10, "replace") == 0);
    }
    return found;
}

/* A `start` harms only if it replaces, and `quorum` if it sets a size. */
static const struct rule *find_rule(const struct ph_args *args)
{
    const char *command = args->command->name;
    if ((strcmp(command, "start") == 0 && !replaces(args->statement)) ||
        (strcmp(command, "quorum") == 0 && args->word_count < 2))
        return NULL;
    for (size_t i = 0; i < PH_COUNT_OF(rules); i++) {
        if (strcmp(rules[i].command, command) == 0)
            return &rules[i];
    }
    return NULL;
}

/* Is the word a single id? Anything else may select many children. */
static bool is_named(const struct ph_word *word)
{
    if (word->variable)
        return false;
    return word->quoted || (!strpbrk(word->text, "*?[") && strncmp(word->text, "tag:", 4) != 0 &&
                            strncmp(word->text, "node:", 5) != 0 && !ph_word_is(word, "all"));
}

static bool is_about_many(const struct ph_args *args)
{
    for (size_t i = 0; i < (args->spec ? args->word_count : args->target_count); i++) {
        if (!is_named(args->words[i]))
            return true;
    }
    return args->expr != NULL;
}

/* Appends the word in the form of a script: its literal part in quotes. */
static void put_source(struct ph_text *out, const struct ph_word *word)
{
    size_t from = word->quoted ? 0 : word->literal,
           to = word->quoted ? word->length : word->literal_end;
    struct ph_text literal = PH_TEXT_INIT;
    ph_text_put(out, " ");
    ph_text_append(out, word->text, to ? from : word->length);
    if (to || word->quoted) {
        ph_text_append(&literal, word->text + from, to - from);
        ph_put_word(out, ph_text_str(&literal));
        ph_text_append(out, word->text + to, word->length - to);
    }
    ph_text_fini(&literal);
}

static bool is_option(const struct ph_args *args, const struct ph_word *word)
{
    for (size_t i = 0; i < PH_OPTIONS_MAX; i++) {
        if (args->values[i] == word)
            return true;
    }
    return false;
}

/* Does the word follow the TARGET? In `signal TARGET SIG` that is the last one. */
static bool is_behind(const struct ph_args *args, const struct ph_word *word)
{
    for (size_t i = args->target_count; i < args->word_count; i++) {
        if (args->words[i] == word)
            return true;
    }
    return false;
}

/* Only the runner knows the values of variables. */
static bool has_variables(const struct ph_statement *statement)
{
    for (size_t i = 0; i < statement->argv; i++)
        if (statement->words[i].variable)
            return true;
    return false;
}

static void read_target(const struct ph_args *args, struct ph_deed *deed)
{
    const struct ph_statement *statement = args->statement;
    for (size_t i = 1; i < statement->argv; i++) {
        const struct ph_word *word = &statement->words[i];
        if (!is_option(args, word) && !is_behind(args, word))
            put_source(&deed->target, word);
    }
    for (size_t i = 0, count = is_about_many(args) ? 0 : args->target_count; i < count; i++)
        ph_deed_add_undo(deed, args->words[i]->text);
}

static void describe(const struct ph_args *args, const struct rule *rule, struct ph_deed *deed)
{
    deed->verb = args->command->name;
    deed->interrupts = rule && rule->interrupts;
    deed->inverse = rule ? rule->inverse : NULL;
    if (has_variables(args->statement))
        return;
    if (rule && rule->many && !args->spec) {
        read_target(args, deed);
    } else if (deed->inverse) {
        put_source(&deed->target, args->words[0]);
        ph_deed_add_undo(deed, args->words[0]->text);
    } else if (ph_deed_is(deed, "migrations") && ph_word_is(args->words[0], "pause")) {
        ph_text_put(&deed->undo, "migrations resume");
    } else if (ph_deed_is(deed, "migrations") ||
               (ph_deed_is(deed, "start") && args->spec && (rule || args->word_count == 1))) {
        for (size_t i = ph_deed_is(deed, "migrations"); i < args->word_count; i++)
            put_source(&deed->target, args->words[i]);
    }
}

static bool changes(const struct ph_args *args)
{
    const struct ph_command *command = args->command;
    if (!command || strcmp(command->name, "source") == 0)
        return true;
    return !(command->flags & (PH_COMMAND_READS | PH_COMMAND_CLIENT)) &&
           !(command->flags & PH_COMMAND_READS_BARE && !args->word_count);
}

static void judge(struct ph_statement statement, struct ph_deed *deed)
{
    struct ph_args args;
    struct ph_script_error ignored = {0};
    if (ph_command_read(&statement, true, &args, &ignored) < 0)
        return;
    const struct rule *rule = args.command ? find_rule(&args) : NULL;
    if (rule && (!rule->many || is_about_many(&args)) && rule->harm > deed->harm)
        deed->harm = rule->harm;
    if (!args.command && deed->harm < PH_HARM_CHILDREN) /* a variable hides it */
        deed->harm = PH_HARM_CHILDREN;
    deed->elsewhere |= args.command && strcmp(args.command->name, "use") == 0;
    if (changes(&args)) {
        struct ph_deed so_far = {
            .harm = deed->harm, .changes = deed->changes + 1, .elsewhere = deed->elsewhere};
        ph_deed_fini(deed);
        *deed = so_far;
        if (deed->changes == 1 && args.command && !deed->elsewhere)
            describe(&args, rule, deed);
    }
    ph_args_fini(&args);
}

/* The command that `watch` repeats, or the statement itself. */
static struct ph_statement innermost(const struct ph_statement *statement)
{
    struct ph_args args;
    struct ph_script_error ignored = {0};
    struct ph_statement inner = *statement;
    if (ph_command_read(statement, true, &args, &ignored) < 0)
        return inner;
    if (args.command && (args.command->flags & PH_COMMAND_NESTED))
        inner = args.nested; /* its words belong to the statement, so they stay valid */
    ph_args_fini(&args);
    return inner;
}

void ph_deed_read(struct ph_deed *deed, const char *line)
{
    struct ph_script *script;
    struct ph_script_error ignored = {0};
    ph_deed_fini(deed);
    if (ph_script_parse("console", line, strlen(line), &script, &ignored) < 0)
        return;
    for (size_t i = 0; i < ph_script_count(script); i++)
        judge(innermost(ph_script_at(script, i)), deed);
    ph_script_destroy(script);
}

void ph_deed_fini(struct ph_deed *deed)
{
    ph_text_fini(&deed->target);
    ph_text_fini(&deed->undo);
    *deed = (struct ph_deed){0};
}

bool ph_deed_is(const struct ph_deed *deed, const char *verb)
{
    return deed->verb && strcmp(deed->verb, verb) == 0;
}

/* All children share one command: it goes on if one of them fails, and keeps their `after=`. */
void ph_deed_add_undo(struct ph_deed *deed, const char *name)
{
    if (!deed->inverse)
        return;
    if (!deed->undo.length) {
        ph_text_put(&deed->undo, deed->inverse);
        deed->undo_head = 0;
    } else if (!deed->undo_head) {
        deed->undo_head = deed->undo.length;
    }
    ph_text_put(&deed->undo, " ");
    ph_put_word(&deed->undo, name);
}
