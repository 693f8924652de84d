/* Runs statements in a session on a node of this process. The server of the control socket uses the
 * same ph_session_run. */
#include "ipc/command/client.h"

#include <stdio.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "ipc/command/command.h"
#include "ipc/command/command_run.h"
#include "ipc/command/configuration.h"
#include "ipc/command/lasting_lines.h"
#include "ipc/command/log_colours.h"
#include "ipc/command/session.h"
#include "ipc/command/slips.h"
#include "ipc/command/unwaited.h"
#include "ipc/output/json_list.h"

static bool only_reads(const struct ph_args *args)
{
    return args->command->flags & PH_COMMAND_READS ||
           (args->command->flags & PH_COMMAND_READS_BARE && !args->word_count);
}

static bool follows(const struct ph_args *args)
{
    return (args->command->run == ph_command_logs || args->command->run == ph_command_events) &&
           ph_args_flag(args, "follow");
}

static bool changes_hooks(const struct ph_args *args)
{
    return args->command->run == ph_command_hook_add ||
           args->command->run == ph_command_hook_remove;
}

static int run_as_lines(struct ph_session *session, const struct ph_args *args)
{
    struct ph_json_list list;
    ph_json_list_begin(&list, session->sink);
    session->sink = &list.sink;
    session->form = PH_FORM_JSONL;
    int rc = args->command->run(session, args);
    session->form = PH_FORM_JSON;
    session->sink = list.outer;
    int ended = ph_json_list_end(&list, rc == 0 || rc == PH_ECANCELED);
    return rc ? rc : ended;
}

/* NULL unless the statement is a line of a configuration whose effect lasts. */
static struct ph_lasting_lines *lasting_lines(const struct ph_session *session,
                                              const struct ph_args *args)
{
    bool lasts = session->place.configuration && args->command->flags & PH_COMMAND_LASTS;
    return lasts ? ph_configuration_lasting(session->place.lines) : NULL;
}

/* Waits until the node has read its journals. Before that, its hubs would look empty. */
static int run_command(struct ph_session *session, const struct ph_args *args)
{
    struct ph_hub *hub;
    if (session->place.reads && !only_reads(args))
        return ph_session_error(session, NULL, PH_EREFUSED,
                                "this connection only reads: `%s` would change something, or show "
                                "what is not for readers",
                                args->command->name);
    int rc = ph_node_await_journals(session->node, &session->waiter);
    if (rc)
        return ph_session_refuse(session, NULL, rc, NULL);
    ph_session_renew_hub(session);
    if (args->command->flags & PH_COMMAND_HUB && !session->place.looks &&
        (rc = ph_session_hub(session, &hub)))
        return rc;
    struct ph_lasting_lines *lasting = lasting_lines(session, args);
    if (lasting && ph_lasting_lines_have(lasting, session->statement))
        return 0;
    if (args->command->run == ph_command_hub_stop)
        ph_hub_lines_forget(&session->hub_lines, args->words[0]->text);
    if (session->place.looks && args->command->flags & PH_COMMAND_ACTS) {
        ph_configuration_see_command(session->place.lines, session);
        return changes_hooks(args) ? args->command->run(session, args) : 0;
    }
    if (session->place.configuration && args->command->run != ph_command_start)
        ph_configuration_release(session->place.lines);
    ph_slips_warn(session, args);
    if (!ph_args_waits(args))
        ph_unwaited_note(session->node);
    bool relays = session->form == PH_FORM_JSON && !session->served && !session->items &&
                  ph_session_remote(session) && follows(args);
    rc = relays ? run_as_lines(session, args) : args->command->run(session, args);
    if (session->place.configuration && args->command->run == ph_command_join)
        ph_configuration_joined(session->place.lines, session);
    if (lasting && rc == 0)
        ph_lasting_lines_add(lasting, session->statement);
    return rc;
}

int ph_session_run(struct ph_session *session, const char *script,
                   const struct ph_statement *statement, enum ph_form form, struct ph_sink *sink)
{
    session->script = script;
    session->statement = statement;
    session->form = form;
    session->sink = sink;
    session->same = PH_SAME_UNKNOWN;
    struct ph_args args = {0};
    struct ph_script_error error = {0};
    int rc = ph_command_read(statement, false, &args, &error);
    /* A wrong line of a configuration fails only itself, in the second pass. */
    if (rc == 0 && args.command->check && !session->place.looks)
        rc = args.command->check(&args, &error);
    if (rc < 0)
        ph_say_error(sink, form, (struct ph_position){script, error.line, error.column}, rc,
                     error.error.text);
    else if (!args.command->run)
        rc = ph_session_error(session, NULL, PH_EUSAGE,
                              "`%s` runs where the script is, not on a node", args.command->name);
    else
        rc = run_command(session, &args);
    ph_args_fini(&args);
    return rc;
}

/* ---- A node in this process ----------------------------------------------------------------- */

struct local_client {
    struct ph_client client;
    struct ph_session session;
};

static int local_run(struct ph_client *client, const char *script,
                     const struct ph_statement *statement, enum ph_form form, struct ph_sink *sink)
{
    struct local_client *local = ph_container_of(client, struct local_client, client);
    struct ph_log_colours colours;
    sink = ph_log_colours_begin(&colours, sink, statement, &form);
    local->session.follows_gap = client->follows_gap;
    int rc = ph_session_run(&local->session, script, statement, form, sink);
    client->same = local->session.same == PH_SAME_ALL;
    /* A cancellation ends the current statement, or the next one if it arrives between two. So it
     * is reset only after a statement. */
    ph_waiter_reset(&local->session.waiter);
    return rc;
}

static void local_cancel(struct ph_client *client)
{
    ph_waiter_cancel(&ph_container_of(client, struct local_client, client)->session.waiter);
}

static void local_reset(struct ph_client *client)
{
    ph_waiter_reset(&ph_container_of(client, struct local_client, client)->session.waiter);
}

static void local_close(struct ph_client *client)
{
    struct local_client *local = ph_container_of(client, struct local_client, client);
    ph_session_fini(&local->session);
    ph_free(local);
}

int ph_client_local(struct ph_node *node, const char *hub, struct ph_client **client)
{
    struct local_client *local = ph_alloc(sizeof *local);
    local->client = (struct ph_client){
        .run = local_run, .cancel = local_cancel, .reset = local_reset, .close = local_close};
    ph_session_init(&local->session, node, hub);
    if (hub && !local->session.hub) {
        local_close(&local->client);
        return PH_ENOTFOUND;
    }
    *client = &local->client;
    return 0;
}

static struct ph_session *session_for(struct ph_client *client, enum ph_form form,
                                      struct ph_sink *sink)
{
    struct ph_session *session = &ph_container_of(client, struct local_client, client)->session;
    session->form = form;
    session->sink = sink;
    /* There may have been no statement, or the last one was of a sourced script. */
    session->script = session->place.main_file ? session->place.main_file : "-";
    session->statement = NULL;
    return session;
}

void ph_client_expect_hubs(struct ph_client *client, const struct ph_ids *names)
{
    struct ph_session *session = &ph_container_of(client, struct local_client, client)->session;
    const char *name;
    for (size_t cursor = 0; (name = ph_ids_next(names, &cursor, NULL));) {
        ph_configuration_see_hub(session->place.lines, name);
        if (!session->coming[0])
            snprintf(session->coming, sizeof session->coming, "%s", name);
    }
}

int ph_client_stop_gone(struct ph_client *client, enum ph_form form, struct ph_sink *sink)
{
    struct ph_session *session = session_for(client, form, sink);
    int rc = ph_node_await_journals(session->node, &session->waiter);
    return rc ? rc : ph_configuration_stop_gone(session->place.lines, session);
}

void ph_client_retry_gone(struct ph_client *client, enum ph_form form, struct ph_sink *sink)
{
    struct ph_session *session = session_for(client, form, sink);
    ph_configuration_retry(session->place.lines, session);
}

int ph_client_end_configuration(struct ph_client *client, enum ph_form form, struct ph_sink *sink)
{
    struct ph_session *session = session_for(client, form, sink);
    return ph_configuration_end(session->place.lines, session);
}

void ph_client_set_place(struct ph_client *client, const struct ph_session_place *place)
{
    struct ph_session *session = &ph_container_of(client, struct local_client, client)->session;
    session->place = *place;
    if (place->configuration && place->lines)
        ph_configuration_use_home(place->lines, session);
}
