/* Finds the row of a command by its name, and prints the help. */
#include <stdio.h>
#include <string.h>

#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/nearest.h"
#include "engine/base/text.h"
#include "engine/spec/hub_options.h"
#include "engine/spec/spec.h"
#include "ipc/command/command.h"
#include "ipc/command/condition.h"

/* ---- Finding a row ------------------------------------------------------------------------- */

static const struct ph_command *find_name(const char *name)
{
    for (size_t i = 0; i < ph_command_count; i++) {
        if (ph_commands[i].name[0] == *name && strcmp(ph_commands[i].name, name) == 0)
            return &ph_commands[i];
    }
    return NULL;
}

const char *ph_command_known_as(const char *word)
{
    static const struct {
        const char *word, *command;
    } others[] = {{"ps", "children"}, {"ls", "children"}, {"list", "children"}};
    for (size_t i = 0; i < PH_COUNT_OF(others); i++) {
        if (strcmp(others[i].word, word) == 0)
            return others[i].command;
    }
    return NULL;
}

static bool is_begun(const char *name, const char *word)
{
    size_t length = strlen(word);
    return strncmp(name, word, length) == 0 && name[length] == ' ';
}

/* Lists the commands that begin with `word`: "hub create, hub stop". */
static void list_begun(const char *word, struct ph_text *out)
{
    for (size_t i = 0; i < ph_command_count; i++) {
        const char *name = ph_commands[i].name;
        if (is_begun(name, word))
            ph_text_printf(out, "%s%s", out->length ? ", " : "", name);
    }
}

static void refuse_name(const struct ph_statement *statement, const char *one, const char *two,
                        struct ph_script_error *error)
{
    const struct ph_word *word = &statement->words[0];
    struct ph_text begun = PH_TEXT_INIT;
    struct ph_nearest nearest = {.word = ph_command_known_as(one)};
    list_begun(one, &begun);
    for (size_t i = 0; i < ph_command_count; i++)
        ph_nearest_offer(&nearest, strchr(ph_commands[i].name, ' ') ? two : one,
                         ph_commands[i].name);
    if (begun.length)
        (void)ph_word_refuse(word, error, PH_EUSAGE, "%s what? write one of: %s", one,
                             ph_text_str(&begun));
    else if (word->quoted)
        (void)ph_word_refuse(word, error, PH_EUSAGE, "a command's name is not quoted: %s",
                             ph_word_shown(word).text);
    else if (nearest.word)
        (void)ph_word_refuse(word, error, PH_EUSAGE, "unknown command %s, did you mean `%s`?",
                             ph_word_shown(word).text, nearest.word);
    else
        (void)ph_word_refuse(word, error, PH_EUSAGE, "unknown command %s, see `help`",
                             ph_word_shown(word).text);
    ph_text_fini(&begun);
}

const struct ph_command *ph_command_find(const struct ph_statement *statement,
                                         struct ph_script_error *error)
{
    enum { NAME_MAX_BYTES = 64 };
    char one[NAME_MAX_BYTES] = "", two[2 * NAME_MAX_BYTES] = "";
    const struct ph_word *words = statement->words;
    if (!words[0].quoted && words[0].length < sizeof one)
        memcpy(one, words[0].text, words[0].length);
    if (*one && statement->argv > 1 && !words[1].quoted && words[1].length < sizeof one) {
        char *end = stpcpy(two, one);
        *end = ' ';
        memcpy(end + 1, words[1].text, words[1].length);
    }
    const struct ph_command *row = *two ? find_name(two) : NULL;
    if (!row && *one && !strchr(one, ' '))
        row = find_name(one);
    if (!row)
        refuse_name(statement, one, two, error);
    return row;
}

const struct ph_resolver *ph_command_resolver(const struct ph_command *row)
{
    if (row->resolver)
        return row->resolver;
    return row->flags & PH_COMMAND_EXPR ? &ph_condition_resolver : &ph_child_resolver;
}

bool ph_command_takes_hub_options(const struct ph_command *row)
{
    return row->flags & PH_COMMAND_KEYS && strncmp(row->name, "hub ", 4) == 0;
}

/* ---- Help ---------------------------------------------------------------------------------- */

static void list_commands(struct ph_text *out)
{
    size_t width = 0;
    for (size_t i = 0; i < ph_command_count; i++) {
        size_t length = strlen(ph_commands[i].name);
        width = length > width ? length : width;
    }
    for (size_t i = 0; i < ph_command_count; i++) {
        const struct ph_command *row = &ph_commands[i];
        if (row->group)
            ph_text_printf(out, "%s%s\n", out->length ? "\n" : "", row->group);
        ph_text_printf(out, "  %-*s  %s\n", (int)width, row->name, row->summary);
    }
    ph_text_put(out, "\n`help COMMAND` says more about one of them.\n");
}

static void describe_option(const struct ph_option *option, struct ph_text *out)
{
    static const char *const values[] = {
        [PH_OPTION_TEXT] = "=TEXT", [PH_OPTION_UINT] = "=N", [PH_OPTION_DURATION] = "=D",
        [PH_OPTION_SIZE] = "=SIZE", [PH_OPTION_WORD] = "=",  [PH_OPTION_FLAG] = "",
        [PH_OPTION_NAME] = "=NAME",
    };
    static const char *const notes[] = {
        [PH_OPTION_TEXT] = "a text",
        [PH_OPTION_UINT] = "a number",
        [PH_OPTION_DURATION] = "a duration like 250ms, 5s, 2m, 1h",
        [PH_OPTION_SIZE] = "a size like 512, 64k, 10M",
        [PH_OPTION_WORD] = "one of these words",
        [PH_OPTION_NAME] = "a name of your choice",
        [PH_OPTION_FLAG] = "the word alone",
    };
    struct ph_text left = PH_TEXT_INIT;
    ph_text_printf(&left, "%s%s%s", option->name, values[option->type],
                   option->type == PH_OPTION_WORD ? option->choices : "");
    ph_text_printf(out, "  %-22s  %s", ph_text_str(&left), notes[option->type]);
    if (option->max)
        ph_text_printf(out, ", at most %llu%s", (unsigned long long)option->max,
                       option->type == PH_OPTION_DURATION ? "ms" : "");
    ph_text_put(out, "\n");
    ph_text_fini(&left);
}

static void describe_words(unsigned flags, struct ph_text *out)
{
    static const struct {
        unsigned flag;
        const char *text;
    } notes[] = {
        {.flag = PH_COMMAND_TARGET,
         .text = "TARGET: ids, globs web-*, ranges web-[1..10], tag:NAME, node:NAME, all, or where "
                 "EXPR\n"},
        {.flag = PH_COMMAND_TARGET,
         .text = "With replicas, `where` selects a child if EXPR holds for one of its instances;\n"
                 "`and primary` asks for the primary alone. node:NAME is the primary's node.\n"},
        {.flag = PH_COMMAND_WHERE | PH_COMMAND_TARGET | PH_COMMAND_EXPR,
         .text = "EXPR: FIELD and = != < <= > >= =~ and a value; and, or, not, ( )\n"},
        {.flag = PH_COMMAND_SPEC,
         .text = "SPEC: module=NAME or, at the end, -- PROGRAM ARG...; and of these what is "
                 "wanted:\n"},
        {.flag = PH_COMMAND_TEXT, .text = "TEXT: all remaining words, joined by one space\n"},
    };
    for (size_t i = 0; i < PH_COUNT_OF(notes); i++) {
        if (!(flags & notes[i].flag))
            continue;
        ph_text_printf(out, "\n%s", notes[i].text);
        if (notes[i].flag == PH_COMMAND_SPEC)
            ph_spec_help(out);
    }
}

static void describe_fields(const struct ph_command *row, struct ph_text *out)
{
    if (!(row->flags & (PH_COMMAND_WHERE | PH_COMMAND_TARGET | PH_COMMAND_EXPR)))
        return;
    ph_text_printf(out, "FIELD: %s\n", ph_command_resolver(row)->fields);
}

static void describe(const struct ph_command *row, struct ph_text *out)
{
    ph_text_printf(out, "%s\n  %s\n", row->usage, row->summary);
    if (row->options[0].name)
        ph_text_put(out, "\n");
    for (size_t i = 0; i < PH_OPTIONS_MAX && row->options[i].name; i++)
        describe_option(&row->options[i], out);
    describe_words(row->flags, out);
    describe_fields(row, out);
}

static void describe_hub_options(struct ph_text *out)
{
    ph_text_put(out, "\nKEY=VALUE: the options of a hub, see prochub-config(5)\n");
    ph_hub_options_help(out);
}

void ph_command_help(const struct ph_command *row, struct ph_text *out)
{
    if (!row) {
        list_commands(out);
        return;
    }
    describe(row, out);
    if (ph_command_takes_hub_options(row))
        describe_hub_options(out);
}

size_t ph_command_help_begun(const char *word, struct ph_text *out)
{
    size_t count = 0;
    bool hub_options = false;
    for (size_t i = 0; i < ph_command_count; i++) {
        if (!is_begun(ph_commands[i].name, word))
            continue;
        ph_text_put(out, count++ ? "\n" : "");
        describe(&ph_commands[i], out);
        hub_options |= ph_command_takes_hub_options(&ph_commands[i]);
    }
    if (hub_options)
        describe_hub_options(out);
    return count;
}
