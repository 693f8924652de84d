#include "ipc/command/configure.h"

#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/error.h"
#include "engine/spec/hub_options.h"
#include "ipc/command/changes.h"
#include "ipc/command/client.h"
#include "ipc/command/command_run.h"
#include "ipc/command/configuration.h"
#include "ipc/command/include.h"
#include "ipc/command/run.h"
#include "ipc/language/variables.h"

static void begin(struct ph_configure *configure, struct ph_run *run, struct ph_client *client)
{
    ph_run_init(run, client, &configure->sink.sink, configure->form, true);
    run->caret = configure->caret;
    run->unchanged = client ? &configure->unchanged : NULL;
    run->matched = client ? ph_configuration_matched(configure->place.lines) : NULL;
    if (configure->running && client)
        configure->running(configure->arg, run);
}

static void end(struct ph_configure *configure, struct ph_run *run)
{
    if (configure->running && run->client)
        configure->running(configure->arg, NULL);
    ph_run_fini(run);
}

/* Reads and checks the file with its includes. Returns an exit code; errors are printed. `again`:
 * it was read before, so a pipe would look like a file without children. */
static int read_file(struct ph_configure *configure, const char *path, bool again,
                     struct ph_script **script)
{
    struct ph_text text = PH_TEXT_INIT, why = PH_TEXT_INIT;
    struct ph_run run;
    bool spent = again && ph_include_is_stream(path);
    int rc = spent ? PH_EREFUSED : ph_include_read(path, configure->canceled, &text);
    int code = ph_run_exit_code(rc);
    begin(configure, &run, NULL);
    run.checks_values = true;
    if (rc == 0) {
        code = ph_run_parse(&run, path, ph_text_str(&text), text.length, script);
    } else {
        ph_text_printf(&why, "the configuration cannot be read: %s",
                       spent ? "a pipe or terminal gives its text only once" : ph_error_text(rc));
        ph_say_error(&configure->sink.sink, configure->form, (struct ph_position){path, 1, 1}, rc,
                     why.data);
    }
    end(configure, &run);
    ph_text_fini(&text);
    ph_text_fini(&why);
    return code;
}

static bool needs_hub(const struct ph_command *command)
{
    return command->flags & (PH_COMMAND_HUB | PH_COMMAND_TARGET) ||
           command->run == ph_command_hub_set;
}

/* An earlier `start` gives the node the hub `default`, and a `source` may create one. */
static const struct ph_statement *find_hubless(const struct ph_script *script)
{
    const struct ph_statement *found = NULL;
    for (size_t i = 0; i < ph_script_count(script); i++) {
        struct ph_script_error ignored = {0};
        const struct ph_statement *statement = ph_script_at(script, i);
        const struct ph_command *command = ph_command_find(statement, &ignored);
        if (!command || command->run == ph_command_start ||
            (!found && ph_word_is(&statement->words[0], "source")))
            break;
        if (command->run == ph_command_hub_create)
            return found;
        if (!found && !statement->tolerated && needs_hub(command))
            found = statement;
    }
    return NULL;
}

void ph_configure_warn_of_order(const struct ph_script *script, struct ph_sink *sink)
{
    struct ph_text name = PH_TEXT_INIT, note = PH_TEXT_INIT;
    const struct ph_statement *statement = find_hubless(script);
    if (!statement)
        return;
    ph_text_printable(&name, ph_script_name(script), strlen(ph_script_name(script)));
    ph_text_printf(&note,
                   "%s:%u:%u: warning: this line needs a hub, so it fails at a start of the node; "
                   "move it below the first `hub create`\n",
                   ph_text_str(&name), (unsigned)statement->words[0].line,
                   (unsigned)statement->words[0].column);
    sink->note(sink, PH_NOTE_WARNING, note.data, note.length);
    ph_text_fini(&name);
    ph_text_fini(&note);
}

/* Each pass has its own variables and begins with the first hub in use. A line that fails does not
 * affect the others. */
struct pass {
    struct ph_client *client;
    struct ph_run run;
};

static int begin_pass(struct ph_configure *configure, struct pass *pass)
{
    int rc = ph_client_local(configure->node, NULL, &pass->client);
    if (rc < 0)
        return ph_run_exit_code(rc);
    ph_client_set_place(pass->client, &configure->place);
    begin(configure, &pass->run, pass->client);
    return 0;
}

static void end_pass(struct ph_configure *configure, struct pass *pass)
{
    end(configure, &pass->run);
    pass->client->close(pass->client);
}

/* The first pass finds what the file names, and stops the children that are gone unless there was
 * an error. With `hubs` it is the node's first run: errors are left to the second pass, and the
 * result is that of ph_configure_first. */
static int look(struct ph_configure *configure, const struct ph_script *script,
                const struct ph_first_hubs *hubs)
{
    const int canceled = ph_run_exit_code(PH_ECANCELED);
    struct pass pass;
    configure->place.configuration = configure->place.looks = configure->sink.looks = true;
    configure->place.again = !hubs;
    configure->place.main_file = ph_script_name(script);
    configure->sink.quiet = hubs != NULL;
    ph_configuration_begin(configure->place.lines, !hubs);
    int code = begin_pass(configure, &pass), fatal = code;
    if (code == 0) {
        if (hubs)
            ph_client_expect_hubs(pass.client, &hubs->names);
        else if (ph_configuration_makes_first_hub(configure->place.lines))
            ph_configure_warn_of_order(script, &configure->sink.sink);
        pass.run.checks_values = !hubs; /* in files that only a variable names */
        code = ph_run_look(&pass.run, script);
        configure->sink.quiet = false;
        if (hubs && code != canceled)
            fatal = hubs->create(hubs->arg);
        if (code == 0 && !fatal)
            code = ph_run_exit_code(
                ph_client_stop_gone(pass.client, configure->form, &configure->sink.sink));
        end_pass(configure, &pass);
    }
    configure->place.looks = configure->sink.looks = false;
    return hubs && code != canceled ? fatal : code;
}

/* The second pass runs the statements. */
static int apply(struct ph_configure *configure, const struct ph_script *script)
{
    struct pass pass;
    int code = begin_pass(configure, &pass);
    if (code)
        return code;
    code = ph_run_script(&pass.run, script);
    int refusal = ph_client_end_configuration(pass.client, configure->form, &configure->sink.sink);
    end_pass(configure, &pass);
    return code ? code : ph_run_exit_code(refusal);
}

int ph_configure_check_hub(const struct ph_statement *statement, struct ph_script_error *error)
{
    struct ph_hub_options options;
    struct ph_args args;
    if (statement->tolerated || ph_statement_has_variable(statement))
        return 0;
    int rc = ph_command_read(statement, false, &args, error);
    if (rc)
        return rc;
    error->line = args.words[0]->line;
    error->column = args.words[0]->column;
    rc = ph_hub_options_read(&options, args.words[0]->text, args.keys, args.key_count,
                             &error->error);
    ph_args_fini(&args);
    return rc;
}

int ph_configure_first(struct ph_configure *configure, const struct ph_script *script,
                       const struct ph_first_hubs *hubs)
{
    ph_configuration_give_hubs(configure->place.lines, &hubs->names);
    int code = look(configure, script, hubs);
    if (code == 0 && apply(configure, script) == ph_run_exit_code(PH_ECANCELED))
        code = ph_run_exit_code(PH_ECANCELED);
    ph_unchanged_fini(&configure->unchanged);
    return code;
}

static void take_changes(struct ph_configuration *lines, struct ph_reload *reload)
{
    reload->changes = ph_text_take(&ph_configuration_changes(lines)->rows);
}

/* The event says where, with the first error; without any, with the first warning. */
static bool note_refusal(void *arg, struct ph_hub *hub)
{
    const struct ph_config_notes *notes = arg;
    const char *error = ph_text_str(&notes->text) + notes->gravest_at;
    char *first = ph_copy_text(error, strcspn(error, "\n"));
    ph_hub_note(hub, "config_refused", first);
    ph_free(first);
    return true;
}

void ph_configure_again(struct ph_configure *configure, const char *path, struct ph_reload *reload)
{
    const int canceled = ph_run_exit_code(PH_ECANCELED);
    struct ph_configuration *lines = configure->place.lines;
    struct ph_script *script = NULL;
    configure->place.force = reload->force;
    configure->unchanged = (struct ph_unchanged){0};
    reload->code = read_file(configure, path, !reload->file, &script);
    if (reload->code == 0 && reload->file)
        ph_configuration_set_file(lines, path);
    if (reload->code == 0 && (reload->code = look(configure, script, NULL)) && reload->file)
        ph_configuration_set_file(lines, NULL);
    if (reload->code == 0) {
        reload->code = apply(configure, script);
        take_changes(lines, reload);
    } else if (reload->code != canceled) {
        reload->refused = true;
        ph_node_each_hub(configure->node, note_refusal, &reload->notes);
    }
    reload->cut_short = reload->code == canceled;
    ph_unchanged_fini(&configure->unchanged);
    ph_script_destroy(script);
}

void ph_configure_retry(struct ph_configure *configure)
{
    struct pass pass;
    configure->place.configuration = configure->place.again = true;
    if (begin_pass(configure, &pass))
        return;
    ph_client_retry_gone(pass.client, configure->form, &configure->sink.sink);
    end_pass(configure, &pass);
}

void ph_configure_compare(struct ph_configure *configure, const char *path,
                          struct ph_reload *reload)
{
    struct ph_configuration *copy = ph_configuration_copy(configure->place.lines);
    struct ph_script *script = NULL;
    configure->place.lines = copy;
    reload->code = read_file(configure, path, !reload->file, &script);
    if (reload->code == 0)
        reload->code = look(configure, script, NULL);
    reload->cut_short = reload->code == ph_run_exit_code(PH_ECANCELED);
    take_changes(copy, reload);
    ph_unchanged_fini(&configure->unchanged);
    ph_script_destroy(script);
    ph_configuration_destroy(copy);
}
