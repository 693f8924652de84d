#include "ipc/command/command_check.h"

#include <stdlib.h>
#include <string.h>

#include "engine/base/base.h"
#include "engine/base/limits.h"
#include "engine/base/text.h"
#include "engine/node/node.h"
#include "engine/spec/hub_options.h"
#include "engine/spec/spec.h"
#include "ipc/command/command_run.h"

/* The place of errors that belong to no single word. */
static const struct ph_word *name_of(const struct ph_args *args)
{
    return &args->statement->words[0];
}

static bool is_zero(const struct ph_args *args, const char *option)
{
    uint64_t number;
    return ph_args_number(args, option, &number) && number == 0;
}

/* ---- Children -------------------------------------------------------------------------------- */

int ph_check_restart(const struct ph_args *args, struct ph_script_error *error)
{
    uint64_t at_a_time;
    if (ph_args_number(args, "at_a_time", &at_a_time) && (at_a_time == 0 || at_a_time > UINT32_MAX))
        return ph_word_refuse(ph_args_value(args, "at_a_time"), error, PH_EUSAGE,
                              "use a number from 1 on");
    return 0;
}

int ph_check_signal(const struct ph_args *args, struct ph_script_error *error)
{
    const struct ph_word *name = args->words[args->word_count - 1];
    int number;
    if (ph_signal_parse(name->text, &number) == 0)
        return 0;
    return ph_word_refuse(name, error, PH_EUSAGE,
                          "'%s' is no signal: TERM, KILL, HUP, USR1, … or a number", name->text);
}

/* ---- Nodes ----------------------------------------------------------------------------------- */

int ph_check_migrate(const struct ph_args *args, struct ph_script_error *error)
{
    const struct ph_word *to = args->words[args->word_count - 2];
    if (ph_word_is(to, "to"))
        return 0;
    return ph_word_refuse(to, error, PH_EUSAGE, "write: %s", args->command->usage);
}

unsigned ph_migrations_verb(const struct ph_args *args)
{
    static const char *const words[PH_MIGRATIONS_UNKNOWN] = {"resume", "pause", "cancel", "retry",
                                                             "abort"};
    unsigned verb = 0;
    while (verb < PH_COUNT_OF(words) && strcmp(args->words[0]->text, words[verb]) != 0)
        verb++;
    return verb;
}

int ph_check_migrations(const struct ph_args *args, struct ph_script_error *error)
{
    if (!args->word_count && args->expr)
        return ph_word_refuse(name_of(args), error, PH_EUSAGE,
                              "the list takes no condition: `where` is for migrations retry|abort");
    if (!args->word_count)
        return 0;
    unsigned verb = ph_migrations_verb(args);
    bool has_target = args->word_count > 1 || args->expr;
    if (verb != PH_MIGRATIONS_UNKNOWN && has_target == (verb >= PH_MIGRATIONS_RETRY))
        return 0;
    return ph_word_refuse(
        args->words[0], error, PH_EUSAGE,
        "migrations, migrations pause|resume|cancel, or migrations retry|abort TARGET");
}

int ph_check_quorum(const struct ph_args *args, struct ph_script_error *error)
{
    uint64_t size;
    if (args->word_count && strcmp(args->words[0]->text, "reset") != 0)
        return ph_word_refuse(args->words[0], error, PH_EUSAGE, "quorum, or quorum reset [N]");
    if (args->word_count > 1 &&
        (!ph_parse_uint(args->words[1]->text, PH_MEMBERS_MAX, &size) || size == 0))
        return ph_word_refuse(args->words[1], error, PH_EUSAGE,
                              "quorum reset: a number of nodes from 1 to %d", PH_MEMBERS_MAX);
    return 0;
}

int ph_check_conflict_drop(const struct ph_args *args, struct ph_script_error *error)
{
    return ph_word_is(args->words[0], "all") ? 0 : ph_check_conflict_show(args, error);
}

int ph_check_conflict_show(const struct ph_args *args, struct ph_script_error *error)
{
    const struct ph_word *word = args->words[0];
    uint64_t number;
    if (ph_parse_uint(word->text, UINT64_MAX, &number) && number)
        return 0;
    return ph_word_refuse(word, error, PH_EUSAGE,
                          "'%s' is no number of a conflict; `conflicts` lists them", word->text);
}

/* ---- Hubs ------------------------------------------------------------------------------------ */

/* `word` is NULL if the name is optional and not given. */
static int check_name(const struct ph_word *word, const char *name, struct ph_script_error *error)
{
    if (!word || ph_name_is_valid(name))
        return 0;
    return ph_word_refuse(word, error, PH_EUSAGE, "%s: use " PH_NAME_RULE,
                          ph_word_shown(word).text);
}

int ph_check_unlock(const struct ph_args *args, struct ph_script_error *error)
{
    return check_name(ph_args_value(args, "name"), ph_args_text(args, "name"), error);
}

int ph_check_hook_remove(const struct ph_args *args, struct ph_script_error *error)
{
    return check_name(args->words[0], args->words[0]->text, error);
}

int ph_check_lock(const struct ph_args *args, struct ph_script_error *error)
{
    if (is_zero(args, "priority"))
        return ph_word_refuse(ph_args_value(args, "priority"), error, PH_EUSAGE,
                              "priority=0 would hold nothing: 1 to 100");
    if (is_zero(args, "for"))
        return ph_word_refuse(ph_args_value(args, "for"), error, PH_EUSAGE,
                              "for=0 would end at once: a duration like for=60s");
    return check_name(ph_args_value(args, "name"), ph_args_text(args, "name"), error);
}

/* Whether the options are complete depends on those that the hub has. */
static int check_hub_options(const struct ph_args *args, const struct ph_word *place,
                             struct ph_script_error *error)
{
    struct ph_hub_options options;
    struct ph_error why = {0};
    int rc = ph_hub_options_parse(&options, args->keys, args->key_count, &why);
    return rc ? ph_word_refuse(place, error, rc, "%s", why.text) : 0;
}

int ph_check_hub_create(const struct ph_args *args, struct ph_script_error *error)
{
    struct ph_hub_options defaults;
    struct ph_error why = {0};
    int rc = ph_hub_options_read(&defaults, args->words[0]->text, NULL, 0, &why);
    return rc ? ph_word_refuse(args->words[0], error, rc, "%s", why.text)
              : check_hub_options(args, args->words[0], error);
}

int ph_check_hub_set(const struct ph_args *args, struct ph_script_error *error)
{
    if (args->key_count == 0)
        return ph_word_refuse(name_of(args), error, PH_EUSAGE,
                              "hub set: say what, as KEY=VALUE; `config` lists the options");
    return check_hub_options(args, name_of(args), error);
}

/* ---- Hooks ----------------------------------------------------------------------------------- */

static int read_priority(const struct ph_args *args, int *priority, struct ph_script_error *error)
{
    const char *text = ph_args_text(args, "priority");
    char *end;
    if (!text)
        return 0;
    long number = strtol(text, &end, 10);
    if (!*text || *end || number < -1000000 || number > 1000000)
        return ph_word_refuse(ph_args_value(args, "priority"), error, PH_EUSAGE,
                              "priority=%s: a whole number from -1000000 to 1000000", text);
    *priority = (int)number;
    return 0;
}

int ph_read_hook_add(const struct ph_args *args, struct ph_hook_options *options,
                     struct ph_script_error *error)
{
    struct ph_error why = {0};
    *options = (struct ph_hook_options){
        .hook = args->words[0]->text,
        .id = ph_args_text(args, "id"),
        .exec = ph_args_text(args, "exec"),
    };
    if (!options->exec)
        return ph_word_refuse(name_of(args), error, PH_EUSAGE, "what to run? hook add %s exec=PATH",
                              options->hook);
    ph_args_number(args, "timeout", &options->timeout_ms);
    int rc = read_priority(args, &options->priority, error);
    if (rc == 0 && (rc = ph_hook_check(options, &why)) < 0)
        return ph_word_refuse(name_of(args), error, rc, "%s", why.text);
    return rc;
}

int ph_check_hook_add(const struct ph_args *args, struct ph_script_error *error)
{
    struct ph_hook_options options;
    return ph_read_hook_add(args, &options, error);
}
