#include "ipc/command/slips.h"

#include <string.h>

#include "engine/base/base.h"
#include "engine/child/child.h"
#include "ipc/command/command_run.h"
#include "ipc/command/subject.h"

enum { SUSPICIOUS_MS = 100 };

/* Does the key set a time after which something is ended: a program, a lock, a wait, a node?
 * max_seconds is the time in which restarts are counted. Its name suggests plain seconds; as
 * milliseconds, the time is so short that a failing child is never given up. */
static bool ends_something(const char *key, size_t length)
{
    static const char *const keys[] = {
        "shutdown",          "watchdog",
        "check.timeout",     "max_seconds",
        "timeout",           "for",
        "deadline",          "lock.timeout",
        "shutdown.timeout",  "hot.state_timeout",
        "hot.child_timeout", "migrate.timeout",
        "dead-after",        "lease",
    };
    for (size_t i = 0; i < PH_COUNT_OF(keys); i++) {
        if (strlen(keys[i]) == length && memcmp(keys[i], key, length) == 0)
            return true;
    }
    return false;
}

/* Is the word an option or key of the command? In `call x get timeout=5` it can also be part of the
 * message. */
static bool is_key(const struct ph_args *args, const struct ph_word *word)
{
    if (args->command->flags & (PH_COMMAND_SPEC | PH_COMMAND_KEYS))
        return true;
    for (size_t i = 0; i < PH_OPTIONS_MAX; i++) {
        if (args->values[i] == word)
            return true;
    }
    return false;
}

static void warn_of_times(struct ph_session *session, const struct ph_args *args)
{
    const struct ph_statement *statement = args->statement;
    for (size_t i = 1; i < statement->argv; i++) {
        const struct ph_word *word = &statement->words[i];
        size_t key = ph_word_key(word);
        uint64_t ms;
        if (!key || !ends_something(word->text, key) || !is_key(args, word) ||
            !ph_parse_uint(word->text + key + 1, SUSPICIOUS_MS - 1, &ms) || ms == 0)
            continue;
        ph_session_warn(session, word, "%s is %llu milliseconds; write %ss for seconds, or %sms",
                        word->text, (unsigned long long)ms, word->text, word->text);
    }
}

/* Keys of a spec that look as if they could add up. `joins`: commas make a list of their values. */
static const struct {
    const char *name;
    bool joins;
} list_keys[] = {
    {"after", true},   {"on", true},        {"not_on", true},  {"tags", true},
    {"exit_ok", true}, {"env_file", false}, {"listen", false}, {"check", false},
};

/* The last word that sets the key, if an earlier one gives it another value. */
static const struct ph_word *find_repeat(const struct ph_statement *statement, const char *key)
{
    const struct ph_word *last = NULL;
    size_t length = strlen(key);
    bool differ = false;
    for (size_t i = 1; i < statement->argv; i++) {
        const struct ph_word *word = &statement->words[i];
        if (strncmp(word->text, key, length) != 0 || ph_word_key(word) != length)
            continue;
        differ |= last && strcmp(last->text, word->text) != 0;
        last = word;
    }
    return differ ? last : NULL;
}

static void warn_of_repeats(struct ph_session *session, const struct ph_statement *statement)
{
    for (size_t i = 0; i < PH_COUNT_OF(list_keys); i++) {
        const char *key = list_keys[i].name;
        const struct ph_word *last = find_repeat(statement, key);
        if (last)
            ph_session_warn(session, last,
                            "%s= is given more than once, and only the last counts; %s%s%s", key,
                            list_keys[i].joins ? "for all of them write " : "a child has one ", key,
                            list_keys[i].joins ? "=A,B" : "=");
    }
}

/* A configuration has two passes. The first one is silent at the start, and all that `diff` has. */
static bool is_pass_that_warns(const struct ph_session_place *place)
{
    return !place->configuration || place->looks == place->again;
}

/* Warns if the condition compares that field of a child with none of these words. */
static void warn_of_word(struct ph_session *session, const struct ph_expr *expr, const char *field,
                         const char *const *words, size_t count)
{
    const char *odd = ph_expr_other_value(expr, field, words, count);
    const struct ph_word *first = &session->statement->words[0];
    struct ph_text list = PH_TEXT_INIT;
    for (size_t i = 0; odd && i < count; i++)
        ph_text_printf(&list, "%s%s", i ? ", " : "", words[i]);
    if (odd)
        ph_session_warn(session, first, "%s is never %s, but one of %s", field,
                        ph_shown(odd, strlen(odd)).text, list.data);
    ph_text_fini(&list);
}

static void warn_of_words(struct ph_session *session, const struct ph_expr *expr)
{
    static const char *const kinds[] = {"process", "module"};
    static const char *const modes[] = {"active", "passive"};
    const char *states[PH_STATES + 2] = {
        [PH_STATES] = ph_state_name((enum ph_state)PH_CHILD_STOPPED),
        ph_state_name((enum ph_state)PH_CHILD_DONE),
    };
    for (int state = 0; state < PH_STATES; state++)
        states[state] = ph_state_name((enum ph_state)state);
    warn_of_word(session, expr, "state", states, PH_COUNT_OF(states));
    warn_of_word(session, expr, "kind", kinds, PH_COUNT_OF(kinds));
    warn_of_word(session, expr, "mode", modes, PH_COUNT_OF(modes));
}

static bool has_other_nodes(const struct ph_session *session)
{
    struct ph_status status = {0};
    if (session->hub)
        ph_status(session->hub, &status);
    return status.nodes > 1;
}

static void warn_of_queue(struct ph_session *session, const struct ph_args *args)
{
    const struct ph_word *first = &session->statement->words[0];
    const char *scope = ph_args_text(args, "scope");
    if (ph_expr_reads(args->expr, "queue") && !(scope && strcmp(scope, "local") == 0) &&
        has_other_nodes(session))
        ph_session_warn(session, first,
                        "children on other nodes have no queue here; "
                        "`top where …` asks all nodes");
}

void ph_slips_warn(struct ph_session *session, const struct ph_args *args)
{
    const struct ph_resolver *resolver = ph_command_resolver(args->command);
    warn_of_times(session, args);
    if (args->spec && is_pass_that_warns(&session->place))
        warn_of_repeats(session, args->statement);
    if (!args->expr || session->served || (resolver != &ph_child_resolver && !resolver->children))
        return;
    warn_of_words(session, args->expr);
    warn_of_queue(session, args);
}
