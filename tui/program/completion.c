#include "tui/program/completion.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "engine/base/base.h"
#include "engine/base/text.h"
#include "ipc/command/key_list.h"
#include "ipc/control/control_find.h"
#include "ipc/language/target_word.h"
#include "ipc/prochub.h"
#include "tui/program/options.h"

/* What a word may consist of that is put on a command line without quotes. */
static const char harmless[] =
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-+@/";

enum { CHILDREN_MAX = 1000 }; /* in one answer of the node */
enum { NAME_BYTES = PH_ID_MAX + 1 };

/* The command line so far. */
struct typed {
    const char *begun;
    const char *first, *second, *last; /* words that are no options, or "" */
    const char *lead;                  /* the "--NAME=" that `begun` begins with, or "" */
    const char *name, *control, *hub;  /* of the node that is meant, or NULL */
    const struct ph_usage *option;     /* waits for its value */
    bool program;                      /* there was a `--` */
    bool to;                           /* there was the word `to` */
};

static bool begins(const char *text, const char *begin)
{
    return strncmp(text, begin, strlen(begin)) == 0;
}

/* Offers `before` and `word` up to one of the characters `ends`, if that continues the begun one.
 */
static void offer(const struct typed *typed, const char *before, const char *word, const char *ends,
                  const char *meaning)
{
    char whole[320];
    snprintf(whole, sizeof whole, "%s%.*s", before, (int)strcspn(word, ends), word);
    if (*whole && begins(whole, typed->begun))
        printf("%s\t%s\n", whole, meaning);
}

static void offer_choices(const struct typed *typed, const char *before, const char *choices)
{
    for (const char *at = choices; *at; at += strcspn(at, "|"), at += *at == '|')
        if (islower((unsigned char)*at))
            offer(typed, before, at, "|", "");
}

/* ---- Names on the running node -------------------------------------------------------------- */

static bool collect(void *rows, const char *bytes, size_t length)
{
    ph_text_append(rows, bytes, length);
    return true;
}

/* Appends the rows. SIGALRM ends the process, so that a hanging node cannot hold a shell. */
static void ask_node(const struct typed *typed, const char *script, struct ph_text *rows)
{
    const struct ph_shell_options options = {.form = "tsv", .output = collect, .arg = rows};
    struct ph_text endpoint = PH_TEXT_INIT;
    struct ph_shell *shell = NULL;
    char use[96];
    if (typed->hub && typed->hub[strspn(typed->hub, harmless)])
        return;
    snprintf(use, sizeof use, "use '%.80s'", typed->hub ? typed->hub : "");
    fflush(stdout);
    alarm(1);
    int rc = typed->control ? 0 : ph_control_find(typed->name, &endpoint, NULL);
    if (rc == 0)
        rc = ph_shell_connect(typed->control ? typed->control : endpoint.data, &shell, NULL);
    if (rc == 0 && typed->hub)
        rc = ph_shell_run(shell, use, &(struct ph_shell_options){0}, NULL);
    if (rc == 0 && ph_shell_run(shell, script, &options, NULL) < 0)
        ph_text_clear(rows);
    ph_shell_close(shell);
    alarm(0);
    ph_text_fini(&endpoint);
}

/* Would the command take that id, without quotes, for something else? */
static bool is_misread(const struct ph_command *command, const char *id)
{
    for (size_t i = 0; i < PH_OPTIONS_MAX && command->options[i].name; i++)
        if (command->options[i].type == PH_OPTION_FLAG && strcmp(command->options[i].name, id) == 0)
            return true;
    bool takes_id = begins(command->usage + strlen(command->name), " ID") &&
                    !(command->flags & PH_COMMAND_SPEC);
    return !takes_id && ph_target_word_is_reserved(id);
}

/* Copies the first column of the row. False: it is not to be offered. */
static bool read_name(const char *row, const struct ph_command *command, char name[NAME_BYTES])
{
    size_t length = strspn(row, harmless);
    snprintf(name, NAME_BYTES, "%.*s", (int)length, row);
    return row[length] == '\t' && *row != '-' && !(command && is_misread(command, name));
}

/* Offers the first column, and frees the rows. `command` is given if they are children. */
static void offer_rows(const struct typed *typed, struct ph_text *rows, const char *meaning,
                       const struct ph_command *command)
{
    char *state = NULL, name[NAME_BYTES];
    for (char *row = rows->length ? strtok_r(rows->data, "\n", &state) : NULL; row;
         row = strtok_r(NULL, "\n", &state)) {
        if (read_name(row, command, name))
            offer(typed, typed->lead, name, "", meaning);
    }
    ph_text_fini(rows);
}

static void offer_names(const struct typed *typed, const char *script, const char *meaning)
{
    struct ph_text rows = PH_TEXT_INIT;
    ask_node(typed, script, &rows);
    offer_rows(typed, &rows, meaning, NULL);
}

/* Finds what all children that will be offered begin with. Returns the number of all rows. */
static size_t find_shared(const struct ph_text *rows, const struct ph_command *command,
                          char shared[NAME_BYTES])
{
    char name[NAME_BYTES];
    size_t count = 0, offered = 0;
    *shared = '\0';
    for (const char *row = ph_text_str(rows); strchr(row, '\n'); row = strchr(row, '\n') + 1) {
        count++;
        if (!read_name(row, command, name))
            continue;
        if (!offered++)
            memcpy(shared, name, sizeof name);
        while (!begins(name, shared))
            shared[strlen(shared) - 1] = '\0';
    }
    return count;
}

/* Appends children that continue the begun word, but not `shared`, unless that is empty. */
static void ask_children(const struct typed *typed, bool ended, const char *shared,
                         struct ph_text *rows)
{
    struct ph_text script = PH_TEXT_INIT;
    ph_text_printf(&script, "children %.255s* limit=%d", typed->begun, CHILDREN_MAX);
    ph_text_put(&script, ended ? " where (state = stopped or state = done)" : "");
    if (*shared) {
        ph_text_printf(&script, " %s not id =~ '^", ended ? "and" : "where");
        for (size_t i = 0; shared[i]; i++)
            ph_text_printf(&script, "[%c]", shared[i]);
        ph_text_put(&script, "'");
    }
    ask_node(typed, script.data, rows);
    ph_text_fini(&script);
}

/* Shells insert what all offers begin with. So a list that was cut gets the children that begin
 * otherwise, too. */
static void offer_children(const struct typed *typed, const struct ph_command *command)
{
    bool ended = command->flags & PH_COMMAND_SPEC || begins(command->name, "forget");
    struct ph_text rows = PH_TEXT_INIT;
    char shared[NAME_BYTES] = "";
    size_t count = 0, before, asked;
    if (typed->begun[strspn(typed->begun, harmless)])
        return;
    do {
        before = count;
        asked = strlen(shared);
        ask_children(typed, ended, shared, &rows);
        count = find_shared(&rows, command, shared);
    } while (count == before + CHILDREN_MAX && strlen(shared) > strlen(typed->begun) &&
             strlen(shared) != asked);
    offer_rows(typed, &rows, "child", command);
}

/* ---- Commands ------------------------------------------------------------------------------- */

static void offer_key(void *arg, const char *key, const char *choices)
{
    const struct typed *typed = arg;
    if (*choices && begins(typed->begun, key))
        offer_choices(typed, key, choices);
    else
        offer(typed, "", key, "", choices);
}

/* The words of which one comes first behind the name of the command, or "". */
static const char *actions_of(const struct ph_command *command)
{
    static const struct {
        const char *command, *actions;
    } rows[] = {
        {.command = "migrations", .actions = "pause|resume|cancel|retry|abort"},
        {.command = "plan", .actions = "join|leave|drain"},
        {.command = "quorum", .actions = "reset"},
    };
    for (size_t i = 0; i < PH_COUNT_OF(rows); i++)
        if (strcmp(rows[i].command, command->name) == 0)
            return rows[i].actions;
    return "";
}

/* Does the usage have NODE right behind the last word, as in "to NODE" and "drain NODE"? */
static bool takes_node(const struct typed *typed, const struct ph_command *command)
{
    char pair[80];
    snprintf(pair, sizeof pair, " %.32s NODE", typed->last);
    return begins(command->usage, pair + 1) || strstr(command->usage, pair);
}

static bool takes_child(const struct typed *typed, const struct ph_command *command)
{
    const char *takes = command->usage + strlen(command->name);
    if (*actions_of(command))
        return strcmp(typed->second, "retry") == 0 || strcmp(typed->second, "abort") == 0;
    if (strstr(takes, " to "))
        return !typed->to;
    return strstr(takes, "TARGET") || begins(takes, " ID");
}

static void offer_arguments(struct typed *typed, const struct ph_command *command)
{
    const char *takes = command->usage + strlen(command->name);
    if (takes_node(typed, command)) {
        offer_names(typed, "nodes", "node");
        return;
    }
    ph_key_list(command, offer_key, typed);
    if (!*typed->second)
        offer_choices(typed, "", actions_of(command));
    else if (strstr(takes, " to ") && !typed->to)
        offer(typed, "", "to", "", "");
    if (strstr(takes, "FILE") || begins(takes, " PATH"))
        puts(":files");
    if (takes_child(typed, command))
        offer_children(typed, command);
}

static void offer_verbs(const struct typed *typed)
{
    const char *before = "";
    for (size_t i = 0; i < ph_command_count; i++) {
        const char *name = ph_commands[i].name;
        if (strncmp(name, before, strcspn(name, " ") + 1) != 0)
            offer(typed, "", name, " ", strchr(name, ' ') ? "" : ph_commands[i].summary);
        before = name;
    }
}

static void continue_command(struct typed *typed)
{
    for (size_t i = 0; i < ph_command_count; i++) {
        const struct ph_command *row = &ph_commands[i];
        if (!begins(row->name, typed->first))
            continue;
        const char *rest = row->name + strlen(typed->first);
        if (!*rest || (*rest == ' ' && strcmp(rest + 1, typed->second) == 0))
            offer_arguments(typed, row);
        else if (*rest == ' ' && !*typed->second)
            offer(typed, "", rest + 1, "", row->summary);
    }
}

/* ---- The command line ----------------------------------------------------------------------- */

/* The option of -L, --NAME or --NAME=VALUE, if it takes a value. */
static const struct ph_usage *option_with_value(const char *word)
{
    const struct ph_usage *option;
    for (size_t i = 0; (option = ph_options_at(i)); i++) {
        const char letter[] = {'-', option->letter, '\0'};
        bool named = begins(word, "--") ? begins(word + 2, option->name) &&
                                              strcspn(word + 2, "=") == strlen(option->name)
                                        : option->letter && strcmp(word, letter) == 0;
        if (named && option->value)
            break;
    }
    return option;
}

static void read_value(struct typed *typed, const char *value)
{
    if (strcmp(typed->option->name, "name") == 0)
        typed->name = value;
    else if (strcmp(typed->option->name, "control") == 0)
        typed->control = value;
    else if (strcmp(typed->option->name, "hub") == 0 && !typed->hub)
        typed->hub = value;
    typed->option = NULL;
}

static void read_word(struct typed *typed, const char *word)
{
    if (typed->option) {
        read_value(typed, word);
    } else if (*word == '-') {
        typed->program |= strcmp(word, "--") == 0;
        typed->option = option_with_value(word);
        if (typed->option && strchr(word, '='))
            read_value(typed, strchr(word, '=') + 1);
    } else if (!*typed->first || !strchr(word, '=')) {
        typed->to |= strcmp(word, "to") == 0;
        typed->second = *typed->first && !*typed->second ? word : typed->second;
        typed->first = *typed->first ? typed->first : word;
        typed->last = word;
    }
}

static void offer_value(const struct typed *typed, const struct ph_usage *option)
{
    offer_choices(typed, typed->lead, option->value);
    if (strstr("FILE DIR PATH", option->value) && option->value[1])
        puts(":files");
    if (strcmp(option->name, "hub") == 0) {
        struct typed of_node = *typed;
        of_node.hub = NULL; /* an earlier --hub may name one that does not exist */
        offer_names(&of_node, "hubs", "hub");
    }
}

static void offer_usages(const struct typed *typed, const char *before,
                         const struct ph_usage *(*at)(size_t))
{
    for (size_t i = 0; at(i); i++)
        offer(typed, before, at(i)->name, "", at(i)->summary);
}

static void offer_word(struct typed *typed)
{
    if (!*typed->first)
        offer_usages(typed, "", ph_options_mode_at);
    if (!*typed->first || strcmp(typed->first, "help") == 0)
        offer_verbs(typed);
    else if (strcmp(typed->first, "attach") == 0 || strcmp(typed->first, "keygen") == 0)
        puts(":files");
    else
        continue_command(typed);
}

int ph_completion_main(int count, char **words)
{
    char lead[64] = "";
    struct typed typed = {
        .begun = words[count - 1], .lead = lead, .first = "", .second = "", .last = ""};
    for (int i = 0; i < count - 1; i++)
        read_word(&typed, words[i]);
    if (!typed.option && strchr(typed.begun, '=') &&
        (typed.option = option_with_value(typed.begun)))
        snprintf(lead, sizeof lead, "--%s=", typed.option->name);
    if (typed.program || (*typed.begun && strchr("./~", *typed.begun)))
        puts(":files");
    else if (typed.option)
        offer_value(&typed, typed.option);
    else if (*typed.begun == '-')
        offer_usages(&typed, "--", ph_options_at);
    else
        offer_word(&typed);
    return 0;
}
