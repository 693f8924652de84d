/* Finds words of `start` that are probably not ids (new_ids.h). */
#include "ipc/command/new_ids.h"

#include <string.h>

#include "engine/spec/spec_keys.h"
#include "ipc/language/target_word.h"

/* The word before or after `word` in the statement; NULL at its ends. */
static const struct ph_word *beside(const struct ph_args *args, const struct ph_word *word,
                                    ptrdiff_t step)
{
    const struct ph_statement *statement = args->statement;
    ptrdiff_t at = word - statement->words + step;
    return at > 0 && (size_t)at < statement->argv ? &statement->words[at] : NULL;
}

/* Refuses a value that blanks separate from its key: `restart = permanent` or `restart
 * =permanent`. */
static int refuse_value(const struct ph_args *args, const struct ph_word *word,
                        struct ph_script_error *error)
{
    const struct ph_word *key = beside(args, word, -1), *value = beside(args, word, 1);
    bool alone = word->length == 1;
    if (!key || key->quoted || (alone && !value))
        return ph_word_refuse(word, error, PH_EUSAGE,
                              "%s: a value stands behind its key: KEY=VALUE",
                              ph_word_shown(word).text);
    return ph_word_refuse(word, error, PH_EUSAGE,
                          "%s: write %s%s%s, without blanks around the =", ph_word_shown(word).text,
                          ph_word_shown(key).text, ph_word_shown(word).text,
                          alone ? ph_word_shown(value).text : "");
}

/* Refuses a word that has a = and begins like a family of keys, but is no key: `env.PATH+=/x`. */
static int check_family(const struct ph_word *word, struct ph_script_error *error)
{
    if (!strchr(word->text, '='))
        return 0;
    for (size_t i = 0; i < ph_spec_key_count(); i++) {
        const struct ph_spec_key *row = ph_spec_key_at(i);
        const char *dot = strchr(row->name, '.');
        if (!dot || !ph_word_begins(word, row->name, (size_t)(dot + 1 - row->name)))
            continue;
        return ph_word_refuse(
            word, error, PH_EUSAGE,
            "%s: is no key, and an id like this is quoted as a whole; write a bare %s",
            ph_word_shown(word).text, row->type == PH_KEY_PAIR ? row->use : "key of `help start`");
    }
    return 0;
}

/* Refuses a bare word that begins like an option, a comment or a value. */
static int check_begin(const struct ph_args *args, const struct ph_word *word,
                       struct ph_script_error *error)
{
    const char *text = word->text + strspn(word->text, "-");
    int rc = check_family(word, error);
    if (rc || word->quoted)
        return rc;
    if (word->text[0] == '=')
        return refuse_value(args, word, error);
    if (strncmp(word->text, "//", 2) == 0)
        return ph_word_refuse(word, error, PH_EUSAGE, "%s: a comment begins with #",
                              ph_word_shown(word).text);
    if (word->text[0] != '-')
        return 0;
    if (strchr(text, '='))
        return ph_word_refuse(word, error, PH_EUSAGE, "%s: keys have no dashes, write %s",
                              ph_word_shown(word).text, ph_shown(text, strlen(text)).text);
    return ph_word_refuse(word, error, PH_EUSAGE,
                          "%s: is no id: a key is written KEY=VALUE, an argument of the program "
                          "stands behind --, and an id like this in quotes",
                          ph_word_shown(word).text);
}

bool ph_key_takes_text(const char *key)
{
    return strncmp(key, "env.", 4) == 0 || strncmp(key, "meta.", 5) == 0 ||
           strncmp(key, "args=", 5) == 0;
}

/* Refuses ids that are not next to each other: `start a restart=permanent b`. Often that is a value
 * without quotes: `start a env.X=one two`. */
static int check_group(const struct ph_args *args, size_t index, struct ph_script_error *error)
{
    const struct ph_word *word = args->words[index], *before = beside(args, word, -1);
    if (index == 0 || args->words[index - 1] + 1 == word || !before)
        return 0;
    size_t key = ph_word_key(before) + 1;
    if (ph_key_takes_text(before->text))
        return ph_word_refuse(word, error, PH_EUSAGE, "%s: quote a value with blanks: %.*s'%s %s'",
                              ph_word_shown(word).text, (int)key, before->text,
                              ph_shown(before->text + key, before->length - key).text,
                              ph_word_shown(word).text);
    return ph_word_refuse(word, error, PH_EUSAGE,
                          "%s: ids stand together, before or after the keys: start %s %s %s",
                          ph_word_shown(word).text, ph_word_shown(args->words[0]).text,
                          ph_word_shown(word).text, ph_word_shown(before).text);
}

static int check_id(const struct ph_word *word, struct ph_script_error *error)
{
    struct ph_target_word target;
    int rc = ph_target_word_read(word, &target, error);
    if (rc || target.form == PH_TARGET_ID || target.form == PH_TARGET_RANGE)
        return rc;
    return ph_word_refuse(word, error, PH_EUSAGE,
                          "%s names children that exist; to use it as an id, write '%s'",
                          ph_word_shown(word).text, ph_word_shown(word).text);
}

int ph_new_ids_check(const struct ph_args *args, bool check, struct ph_script_error *error)
{
    int rc = 0;
    for (size_t i = 0; i < args->word_count && !rc; i++) {
        bool known = !(args->words[i]->variable && check);
        rc = known ? check_begin(args, args->words[i], error) : 0;
    }
    for (size_t i = 0; i < args->word_count && !rc; i++) {
        bool known = !(args->words[i]->variable && check);
        rc = check_group(args, i, error);
        if (!rc && known)
            rc = check_id(args->words[i], error);
    }
    return rc;
}
