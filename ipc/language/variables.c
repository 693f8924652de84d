/* Keeps the variables of a script and replaces the references that the lexer has marked (script.h,
 * struct ph_word). */
#include "ipc/language/variables.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/error.h"
#include "engine/base/limits.h"
#include "ipc/language/home.h"

struct variable {
    char *name, *value;
};

struct ph_variables {
    struct variable *list;
    size_t count;
};

struct ph_variables *ph_variables_create(void)
{
    return ph_alloc(sizeof(struct ph_variables));
}

void ph_variables_destroy(struct ph_variables *variables)
{
    if (!variables)
        return;
    for (size_t i = 0; i < variables->count; i++) {
        ph_free(variables->list[i].name);
        ph_free(variables->list[i].value);
    }
    ph_free(variables->list);
    ph_free(variables);
}

static bool in_name(char byte, bool first)
{
    return (byte >= 'A' && byte <= 'Z') || (byte >= 'a' && byte <= 'z') || byte == '_' ||
           (!first && byte >= '0' && byte <= '9');
}

bool ph_variable_name_is_valid(const char *name)
{
    size_t length = 0;
    while (in_name(name[length], length == 0))
        length++;
    return length > 0 && length <= PH_NAME_MAX && name[length] == '\0';
}

static struct variable *find(const struct ph_variables *variables, const char *name)
{
    for (size_t i = 0; i < variables->count; i++) {
        if (strcmp(variables->list[i].name, name) == 0)
            return &variables->list[i];
    }
    return NULL;
}

int ph_variables_set(struct ph_variables *variables, const char *name, const char *value)
{
    size_t length = strlen(value);
    struct variable *variable = find(variables, name);
    if (length > PH_VARIABLE_BYTES_MAX)
        return PH_ELIMIT;
    if (!variable && variables->count == PH_VARIABLES_MAX)
        return PH_ELIMIT;
    if (!variable) {
        variables->list =
            ph_realloc(variables->list, (variables->count + 1) * sizeof *variables->list);
        variable = &variables->list[variables->count++];
        *variable = (struct variable){.name = ph_copy_text(name, strlen(name))};
    }
    char *copy = ph_copy_text(value, length);
    ph_free(variable->value);
    variable->value = copy;
    return 0;
}

const char *ph_variables_get(const struct ph_variables *variables, const char *name)
{
    const struct variable *variable = find(variables, name);
    return variable ? variable->value : getenv(name);
}

/* ---- Replacing ----------------------------------------------------------------------------- */

/* The end of the variable's name that begins at `name`. */
static const char *name_end(const char *name, const char *end)
{
    while (name < end && in_name(*name, false))
        name++;
    return name;
}

/* Reports that a variable is not set. The position is that of the reference at byte `offset`, so
 * the column counts the characters before it as they were written. */
static int refuse_variable(const struct ph_word *word, size_t offset, const char *name,
                           struct ph_script_error *error)
{
    uint32_t column = word->column;
    for (size_t at = 0; at < offset; at++) {
        unsigned char byte = (unsigned char)word->text[at];
        column += (byte & 0xc0) != 0x80 && byte != PH_WORD_VARIABLE_END;
    }
    int rc = ph_word_refuse(word, error, PH_EUSAGE,
                            "$%s is not set: write `let %s VALUE` before, or '$%s' for the text",
                            name, name, name);
    error->column = column + (word->quoted ? 1 : 0);
    return rc;
}

/* Appends the value of the reference at `*at` and moves `*at` behind the reference. */
static int replace_one(const struct ph_word *word, const char **at,
                       const struct ph_variables *variables, struct ph_text *out,
                       struct ph_script_error *error)
{
    const char *end = word->text + word->length, *name = *at + 1, *stop = name_end(name, end);
    char *copy = ph_copy_text(name, (size_t)(stop - name));
    const char *value = ph_variables_get(variables, copy);
    int rc = 0;
    if (!value)
        rc = refuse_variable(word, (size_t)(*at - word->text),
                             ph_shown(copy, (size_t)(stop - name)).text, error);
    else if (out->length + strlen(value) > PH_REPLACED_BYTES_MAX)
        rc = ph_word_refuse(word, error, PH_EUSAGE,
                            "the command is longer than 4 MiB with its variables replaced");
    else
        ph_text_put(out, value);
    ph_free(copy);
    *at = stop < end && (unsigned char)*stop == PH_WORD_VARIABLE_END ? stop + 1 : stop;
    return rc;
}

/* Appends the text before the '~' at index `home`, and the home directory instead of the '~'. */
static int replace_home(const struct ph_word *word, size_t home, struct ph_text *out,
                        struct ph_script_error *error)
{
    struct ph_text memory = PH_TEXT_INIT;
    const char *directory = ph_home_directory(&memory);
    int rc = directory ? 0
                       : ph_word_refuse(word, error, PH_EUSAGE,
                                        "~/ is the home directory, but HOME is not set");
    ph_text_append(out, word->text, home);
    ph_text_put(out, directory ? directory : "");
    ph_text_fini(&memory);
    return rc;
}

/* Appends the text of the word, with its variables replaced, and a NUL. `home` is the result of
 * ph_home_place. */
static int replace_word(const struct ph_word *word, size_t home,
                        const struct ph_variables *variables, struct ph_text *out,
                        struct ph_script_error *error)
{
    const char *at = word->text, *end = at + word->length;
    int rc = home == SIZE_MAX ? 0 : replace_home(word, home, out, error);
    at += home == SIZE_MAX ? 0 : home + 1;
    while (!rc && word->variable && at < end) {
        const char *mark = memchr(at, PH_WORD_VARIABLE, (size_t)(end - at));
        ph_text_append(out, at, (size_t)((mark ? mark : end) - at));
        at = mark ? mark : end;
        if (mark)
            rc = replace_one(word, &at, variables, out, error);
    }
    ph_text_append(out, at, (size_t)(end - at));
    ph_text_append(out, "", 1);
    return rc;
}

static int replace_all(const struct ph_statement *statement, const struct ph_variables *variables,
                       struct ph_replaced *replaced, struct ph_script_error *error)
{
    for (size_t i = 0; i < statement->count; i++) {
        const struct ph_word *word = &statement->words[i];
        size_t before = replaced->texts.length, home = ph_home_place(statement, i);
        int rc = replace_word(word, home, variables, &replaced->texts, error);
        if (rc)
            return rc;
        size_t length = replaced->texts.length - before - 1;
        replaced->words[i] = *word;
        replaced->words[i].length = length;
        replaced->words[i].variable = false;
        size_t literal_end = word->literal_end;
        if (home != SIZE_MAX) { /* the name of the directory is literal */
            replaced->words[i].literal = (uint32_t)home;
            literal_end = literal_end ? literal_end : home + 1;
        }
        if (word->variable ||
            home != SIZE_MAX) /* the text after the literal part keeps its length */
            replaced->words[i].literal_end = (uint32_t)(length - (word->length - literal_end));
    }
    const char *text = replaced->texts.data;
    for (size_t i = 0; i < statement->count; i++) {
        replaced->words[i].text = text;
        text += replaced->words[i].length + 1;
    }
    return 0;
}

bool ph_statement_has_variable(const struct ph_statement *statement)
{
    for (size_t i = 0; i < statement->count; i++) {
        if (statement->words[i].variable || ph_home_place(statement, i) != SIZE_MAX)
            return true;
    }
    return false;
}

int ph_statement_replace(const struct ph_statement *statement, const struct ph_variables *variables,
                         struct ph_replaced *replaced, struct ph_script_error *error)
{
    *replaced = (struct ph_replaced){.statement = *statement};
    if (!ph_statement_has_variable(statement))
        return 0;
    replaced->words = ph_try_alloc(statement->count * sizeof *replaced->words);
    if (!replaced->words)
        return ph_word_refuse(&statement->words[0], error, -ENOMEM, "%s", ph_error_text(-ENOMEM));
    replaced->statement.words = replaced->words;
    int rc = replace_all(statement, variables, replaced, error);
    if (rc)
        ph_replaced_fini(replaced);
    return rc;
}

void ph_replaced_fini(struct ph_replaced *replaced)
{
    ph_free(replaced->words);
    ph_text_fini(&replaced->texts);
    *replaced = (struct ph_replaced){0};
}
