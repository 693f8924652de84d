#include "tui/program/verb.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "engine/base/nearest.h"
#include "ipc/command/command.h"
#include "ipc/command/condition.h"
#include "ipc/command/new_ids.h"
#include "ipc/command/subject.h"
#include "ipc/language/characters.h"

#define OPERATORS "=<>!"
#define NAME_BYTES "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-"

static size_t verb_length(const struct ph_command *row)
{
    return strcspn(row->name, " ");
}

/* The first row of the commands that begin with that word, or NULL. */
static const struct ph_command *find_row(const char *word)
{
    for (const struct ph_command *row = ph_commands; row < ph_commands + ph_command_count; row++)
        if (strlen(word) == verb_length(row) && strncmp(word, row->name, strlen(word)) == 0)
            return row;
    return NULL;
}

static bool is_open_as(const struct stat *file, int fd)
{
    struct stat open;
    return fstat(fd, &open) == 0 && open.st_dev == file->st_dev && open.st_ino == file->st_ino;
}

/* The shell makes the file of `prochub status >status` before prochub runs. */
static bool is_script(const char *path)
{
    struct stat file;
    return stat(path, &file) == 0 && !S_ISDIR(file.st_mode) && !is_open_as(&file, STDOUT_FILENO) &&
           !is_open_as(&file, STDERR_FILENO);
}

bool ph_verb_is(const char *word)
{
    return find_row(word) && !is_script(word);
}

bool ph_verb_is_meant(const char *word)
{
    return strcmp(word, "-") != 0 && !strpbrk(word, "/.") && access(word, F_OK) != 0;
}

const char *ph_verb_nearest(const char *word)
{
    struct ph_nearest nearest = {0};
    const char *known = ph_command_known_as(word);
    if (known)
        return known;
    for (size_t i = 0; i < ph_command_count; i++) {
        if (!strchr(ph_commands[i].name, ' '))
            ph_nearest_offer(&nearest, word, ph_commands[i].name);
    }
    return nearest.word;
}

/* "…" with escapes: it can hold every character. */
static void put_quoted(struct ph_text *line, const char *text)
{
    ph_text_put(line, "\"");
    for (; *text; text++) {
        unsigned char byte = (unsigned char)*text;
        if (byte < 0x20 || byte == 0x7f)
            ph_text_printf(line, "\\u{%x}", byte);
        else
            ph_text_printf(line, strchr("\"\\$", byte) ? "\\%c" : "%c", byte);
    }
    ph_text_put(line, "\"");
}

static bool is_in_quotes(const char *word)
{
    size_t length = strlen(word);
    return length > 1 && (word[0] == '\'' || word[0] == '"') && word[length - 1] == word[0] &&
           strchr(word + 1, word[0]) == word + length - 1;
}

/* Does it end with a field that needs no comparison, as in 'node=n1 and not (primary)'? */
static bool ends_with_flag(const char *word)
{
    char name[32];
    const char *last = strrchr(word, ' ');
    if (!last || sscanf(last + strspn(last, " ("), "%31[^)]", name) != 1)
        return false;
    return strcmp(name, "unwell") == 0 || ph_child_resolver.type(name) == PH_VALUE_BOOL ||
           ph_condition_resolver.type(name) == PH_VALUE_BOOL;
}

/* An expression in one word of the shell: 'state = failed', "id='a b'", 'id=a or id=b'. But
 * 'meta.x=a b' compares with a value that has a blank. */
static bool is_expression(const char *word)
{
    const char *sign = strpbrk(word, OPERATORS), *last = sign;
    if (!sign)
        return false;
    while (strpbrk(last + 1, OPERATORS))
        last = strpbrk(last + 1, OPERATORS);
    const char *value = sign + strspn(sign, OPERATORS "~");
    const char *both = strstr(sign, " and "), *either = strstr(sign, " or ");
    return memchr(word, ' ', (size_t)(sign - word)) || (both && both < last) ||
           (either && either < last) || ((both || either) && ends_with_flag(word)) ||
           *value == ' ' || is_in_quotes(value);
}

/* Would the language read it as it stands? */
static bool is_plain(const char *word)
{
    return *word && *word != '#' && !strpbrk(word, " \t\n\r'\"\\$") && strcmp(word, "--") != 0;
}

/* Would the language split the word or refuse a character, from that byte on? Other text beyond
 * ASCII stays bare, so that `cwd=~/größe` and `id=é)` keep their meaning. */
static bool is_misread(const char *word, size_t from)
{
    struct ph_text why = PH_TEXT_INIT;
    size_t length = strlen(word);
    bool found = false;
    for (size_t at = from; at < length && !found; at++)
        found = ph_blank_length(word + at, length - at) ||
                ph_character_deceives(word + at, length - at, word, at, &why);
    ph_text_fini(&why);
    return found;
}

/* Bytes of KEY= in front of a value. */
static size_t key_length(const char *word)
{
    size_t length = strspn(word, NAME_BYTES);
    return length && word[length] == '=' ? length + 1 : 0;
}

/* The same for FIELD and its operator. */
static size_t comparison_length(const char *word)
{
    size_t length = strspn(word, NAME_BYTES);
    if (!length || (word[length] != '=' && strncmp(word + length, "!=", 2) != 0))
        return 0;
    return length + 1 + (word[length] == '!' || word[length + 1] == '~');
}

static unsigned flags_of(const struct ph_verb *verb)
{
    return verb->command ? verb->command->flags : 0;
}

bool ph_verb_is_message(const struct ph_verb *verb)
{
    return flags_of(verb) & PH_COMMAND_TEXT && flags_of(verb) & PH_COMMAND_HUB;
}

/* May the word go into the line as it is? A message stays text, whatever it looks like, and so does
 * a key's free text. Elsewhere the language names a pasted quote: as part of a value it would make
 * `stop where id != “db”` stop all. */
static bool needs_no_quotes(const struct ph_verb *verb, const char *word, size_t key)
{
    bool is_text = ph_verb_is_message(verb) ? verb->has_argument
                                            : key && !verb->compares && ph_key_takes_text(word);
    bool plain = is_plain(word) && !(is_text && is_misread(word, key));
    if (ph_verb_is_message(verb))
        return plain && strcmp(word, ";") != 0;
    return plain || is_in_quotes(word) ||
           (verb->compares && !verb->after_operator && is_expression(word));
}

/* Notes what the word means for those behind it. */
static void follow(struct ph_verb *verb, const char *word)
{
    verb->has_argument = verb->command && !(flags_of(verb) & PH_COMMAND_NESTED);
    if (!verb->has_argument) {
        verb->command = find_row(word);
        verb->compares = flags_of(verb) & PH_COMMAND_EXPR;
    } else if (!ph_verb_is_message(verb) && strcmp(word, ";") == 0) {
        verb->command = NULL;
        verb->compares = false;
    } else if (strcmp(word, "where") == 0) {
        verb->compares = true;
    }
    verb->after_operator = *word && strchr(OPERATORS "~", word[strlen(word) - 1]);
}

void ph_verb_put(struct ph_verb *verb, const char *word)
{
    struct ph_text *line = &verb->line;
    size_t key = verb->literal || ph_verb_is_message(verb) ? 0 : key_length(word);
    if (verb->compares && !verb->literal && !verb->after_operator)
        key = comparison_length(word);
    ph_text_put(line, line->length ? " " : "");
    if (!verb->literal && needs_no_quotes(verb, word, key)) {
        ph_text_put(line, word);
    } else {
        /* `start` knows a mistyped key by its bare beginning: env.PATH"+=$x". */
        if (!key && !verb->literal && flags_of(verb) & PH_COMMAND_SPEC && strchr(word, '='))
            key = strspn(word, NAME_BYTES);
        ph_text_append(line, word, key);
        put_quoted(line, word + key);
    }
    follow(verb, word);
}

void ph_verb_put_dashes(struct ph_verb *verb)
{
    if (!ph_verb_is_message(verb))
        ph_text_put(&verb->line, " --");
    verb->literal = true;
}
