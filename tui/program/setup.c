#include "tui/program/setup.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "engine/base/alloc.h"
#include "engine/base/error.h"
#include "engine/base/limits.h"
#include "engine/base/text.h"
#include "ipc/command/configure.h"
#include "ipc/command/include.h"
#include "ipc/language/home.h"
#include "ipc/prochub.h"

enum { HUB_OPTIONS_MAX = 64 };

/* The value, with the home directory in place of its `~/`. */
static void put_value(const struct ph_statement *statement, size_t index, struct ph_text *value)
{
    const struct ph_word *word = &statement->words[index];
    const char *text = word->text + ph_word_key(word) + 1;
    if (ph_home_place(statement, index) != SIZE_MAX && ph_home_directory(value))
        text++;
    ph_text_put(value, text);
}

static int read_pair(const struct ph_statement *statement, size_t index,
                     struct ph_settings *settings, struct ph_script_error *error)
{
    const struct ph_word *word = &statement->words[index];
    size_t key = ph_word_key(word);
    if (word->variable)
        return ph_word_refuse(word, error, PH_EUSAGE,
                              "variables are not known yet when the node is set up");
    if (!key)
        return ph_word_refuse(word, error, PH_EUSAGE, "%s: node takes KEY=VALUE words",
                              ph_word_shown(word).text);
    char *name = ph_copy_text(word->text, key);
    struct ph_text value = PH_TEXT_INIT;
    put_value(statement, index, &value);
    int rc = ph_settings_set(settings, name, value.data, "config", &error->error);
    ph_text_fini(&value);
    ph_free(name);
    if (rc < 0) {
        error->line = word->line;
        error->column = word->column;
    }
    return rc;
}

static bool creates_hub(const struct ph_statement *statement)
{
    return statement->count > 1 && ph_word_is(&statement->words[0], "hub") &&
           ph_word_is(&statement->words[1], "create");
}

int ph_setup_read(const struct ph_script *script, struct ph_settings *settings, bool *creates_hubs,
                  struct ph_script_error *error)
{
    bool uses_default = false; /* children come before the first hub */
    *creates_hubs = false;
    for (size_t i = 0; i < ph_script_count(script); i++) {
        const struct ph_statement *statement = ph_script_at(script, i);
        const struct ph_word *words = statement->words;
        if (creates_hub(statement))
            *creates_hubs = !uses_default;
        uses_default |= !*creates_hubs && ph_word_is(&words[0], "start");
        if (!ph_word_is(&words[0], "node"))
            continue;
        for (size_t word = 1; word < statement->count; word++) {
            int rc = read_pair(statement, word, settings, error);
            if (rc < 0)
                return rc;
        }
    }
    return 0;
}

/* `file` collects the settings of the main file; NULL: the script is sourced. */
static void warn_of_pair(const struct ph_script *script, const struct ph_statement *statement,
                         size_t index, const struct ph_settings *settings, struct ph_settings *file)
{
    const struct ph_word *word = &statement->words[index];
    struct ph_text value = PH_TEXT_INIT, line = PH_TEXT_INIT, shown = PH_TEXT_INIT;
    struct ph_error why = {0};
    char *name = ph_copy_text(word->text, ph_word_key(word));
    put_value(statement, index, &value);
    if (file)
        (void)!ph_settings_set(file, name, ph_text_str(&value), "config", &why);
    if (ph_settings_pass_over(settings, file, name, ph_text_str(&value), &why)) {
        ph_text_printf(&line, "%s:%u:%u: warning: %s", ph_script_name(script), (unsigned)word->line,
                       (unsigned)word->column, why.text);
        ph_text_printable(&shown, line.data, line.length);
        fprintf(stderr, "%s\n", ph_text_str(&shown));
    }
    ph_text_fini(&value);
    ph_text_fini(&line);
    ph_text_fini(&shown);
    ph_free(name);
}

static void warn_of_script(const struct ph_script *script, const struct ph_settings *settings,
                           struct ph_settings *file)
{
    for (size_t i = 0; i < ph_script_count(script); i++) {
        const struct ph_statement *statement = ph_script_at(script, i);
        if (!ph_word_is(&statement->words[0], "node"))
            continue;
        for (size_t word = 1; word < statement->count; word++)
            if (ph_word_key(&statement->words[word]))
                warn_of_pair(script, statement, word, settings, file);
    }
}

static int warn_of_sourced(const struct ph_script *script, struct ph_script_error *error)
{
    (void)error;
    warn_of_script(script, NULL, NULL);
    return 0;
}

void ph_setup_warn(const struct ph_script *script, const struct ph_settings *settings)
{
    struct ph_settings file = {0};
    struct ph_text broken = PH_TEXT_INIT;
    struct ph_script_error error = {0};
    warn_of_script(script, settings, &file);
    (void)!ph_includes_check(script, warn_of_sourced, &broken, &error); /* they were checked */
    ph_text_fini(&broken);
    ph_settings_fini(&file);
}

int ph_setup_check_hubs(const struct ph_script *script, struct ph_script_error *error)
{
    int rc = 0;
    for (size_t i = 0; i < ph_script_count(script) && rc == 0; i++) {
        const struct ph_statement *statement = ph_script_at(script, i);
        if (ph_word_is(&statement->words[0], "exit"))
            break;
        if (creates_hub(statement))
            rc = ph_configure_check_hub(statement, error);
    }
    return rc;
}

int ph_setup_check_some_hub(const struct ph_script *script, struct ph_script_error *error)
{
    for (size_t i = 0; i < ph_script_count(script); i++) {
        const struct ph_statement *statement = ph_script_at(script, i);
        if (ph_word_is(&statement->words[0], "source") ||
            (creates_hub(statement) && ph_configure_check_hub(statement, error) == 0))
            return 0;
    }
    return ph_setup_check_hubs(script, error);
}

int ph_setup_hub(struct ph_node *node, struct ph_configuration *lines, const char *text,
                 struct ph_error *error)
{
    const char *options[HUB_OPTIONS_MAX];
    size_t count = 0;
    char *copy = ph_copy_text(text, strlen(text)), *state = NULL;
    char *colon = strchr(copy, ':');
    if (colon)
        *colon++ = '\0';
    for (char *option = colon ? strtok_r(colon, ",", &state) : NULL;
         option && count < HUB_OPTIONS_MAX; option = strtok_r(NULL, ",", &state))
        options[count++] = option;
    int rc = ph_configuration_create_hub(lines, node, copy, options, count, error);
    if (rc && !error->text[0])
        ph_error_set(error, rc, "--hub %s: %s", copy, ph_error_text(rc));
    ph_free(copy);
    return rc;
}

static void set_default(struct ph_settings *settings, enum ph_setting_key key, const char *value)
{
    struct ph_error ignored;
    int rc = ph_settings_set(settings, ph_setting_name(key), value, "default", &ignored);
    (void)rc; /* a host name that is no node name was refused by ph_node_create */
}

static void set_default_ms(struct ph_settings *settings, enum ph_setting_key key, uint64_t ms)
{
    char text[24];
    snprintf(text, sizeof text, "%llu", (unsigned long long)ms);
    set_default(settings, key, text);
}

void ph_setup_defaults(struct ph_settings *settings, struct ph_node *node)
{
    char workers[24];
    snprintf(workers, sizeof workers, "%ld", sysconf(_SC_NPROCESSORS_ONLN));
    set_default(settings, PH_SETTING_NAME, ph_node_name(node));
    set_default(settings, PH_SETTING_WORKERS, workers);
    set_default(settings, PH_SETTING_KEEPER, "prochub-keeper");
    set_default(settings, PH_SETTING_LOG_FORMAT, "text");
    set_default(settings, PH_SETTING_LOG_LEVEL, "notice");
    if (!ph_settings_get(settings, PH_SETTING_LISTEN))
        return;
    set_default(settings, PH_SETTING_CLUSTER, PH_CLUSTER_DEFAULT);
    set_default(settings, PH_SETTING_ADVERTISE, ph_node_endpoint(node, PH_PORT_LINKS));
    set_default_ms(settings, PH_SETTING_HEARTBEAT, PH_HEARTBEAT_MS);
    set_default_ms(settings, PH_SETTING_DEAD_AFTER, PH_DEAD_AFTER_MS);
    set_default_ms(settings, PH_SETTING_LEASE, PH_LEASE_MS);
}
