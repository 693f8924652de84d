/* Finds the words of a statement in which `~/` is the home directory. */
#include "ipc/language/home.h"

#include <stdlib.h>
#include <string.h>

#include "engine/base/base.h"

/* Does the key take a path? An entry that ends in a dot stands for all keys that begin with it. */
static bool takes_path(const char *text, size_t length)
{
    static const char *const keys[] = {"cwd",   "log",        "env_file", "env.",   "exec",
                                       "state", "state-copy", "modules",  "keeper", "keys"};
    for (size_t i = 0; i < PH_COUNT_OF(keys); i++) {
        size_t known = strlen(keys[i]);
        bool family = keys[i][known - 1] == '.';
        if ((family ? length > known : length == known) && strncmp(text, keys[i], known) == 0)
            return true;
    }
    return false;
}

/* Is the word without a key a path? True for `source FILE`, `module load FILE`, `let NAME VALUE`
 * and the program after `--`. */
static bool is_path(const struct ph_statement *statement, size_t index)
{
    const struct ph_word *verb = &statement->words[0];
    if (index >= statement->argv)
        return index == statement->argv;
    return (index == 1 && ph_word_is(verb, "source")) ||
           (index == 2 && (ph_word_is(verb, "module") || ph_word_is(verb, "let")));
}

size_t ph_home_place(const struct ph_statement *statement, size_t index)
{
    const struct ph_word *word = &statement->words[index];
    size_t key = index < statement->argv ? ph_word_key(word) : 0;
    size_t at = key ? key + 1 : 0;
    bool bare = !word->quoted && (word->literal_end == 0 || word->literal > at + 1);
    bool path = key ? takes_path(word->text, key) : is_path(statement, index);
    return bare && path && strncmp(word->text + at, "~/", 2) == 0 ? at : SIZE_MAX;
}

const char *ph_home_directory(struct ph_text *memory)
{
    const char *home = getenv("HOME");
    if (!home || home[0] != '/')
        return NULL;
    size_t length = strlen(home);
    while (length && home[length - 1] == '/')
        length--;
    ph_text_append(memory, home, length);
    return ph_text_str(memory);
}
