/* The commands reload, diff and configured, for the configuration of the node. */
#include "ipc/command/changes.h"
#include "ipc/command/command_run.h"
#include "ipc/command/configuration.h"
#include "ipc/command/path_word.h"

#include <string.h>

#include "engine/base/error.h"
#include "ipc/link/keys.h"
#include "ipc/link/links.h"

int ph_command_configured(struct ph_session *session, const struct ph_args *args)
{
    const struct ph_column columns[] = {{.key = "id", .type = PH_COLUMN_TEXT}};
    struct ph_rows *rows = ph_session_rows(session, "configured", columns, 1, false);
    for (size_t i = 0; i < args->word_count && session->place.lines; i++) {
        if (!ph_configuration_names(session->place.lines, ph_hub_name(session->hub),
                                    args->words[i]->text))
            continue;
        ph_rows_str(rows, args->words[i]->text);
        (void)!ph_rows_end_row(rows);
    }
    return ph_rows_finish(rows);
}

static int refuse_without_file(struct ph_session *session, const char *verb)
{
    return ph_session_error(session, NULL, PH_EREFUSED,
                            "this node has no configuration: start it with -c FILE, or write `%s "
                            "FILE`",
                            verb);
}

/* The node opens the file, so it would read a descriptor of its own, not that of the caller. */
static int refuse_descriptor(struct ph_session *session, const struct ph_word *path)
{
    static const char *const prefixes[] = {"/dev/stdin", "/dev/fd/", "/proc/self/fd/"};
    for (size_t i = 0; session->place.attached && i < PH_COUNT_OF(prefixes); i++)
        if (strncmp(path->text, prefixes[i], strlen(prefixes[i])) == 0)
            return ph_session_error(session, path, PH_EREFUSED,
                                    "the node cannot read the input or a pipe of the caller: write "
                                    "the text to a file, and name that");
    return 0;
}

static void say_notes(struct ph_session *session, const struct ph_reload *reload)
{
    const struct ph_config_notes *notes = &reload->notes;
    if (notes->text.length)
        (void)session->sink->note(session->sink, notes->gravest, notes->text.data,
                                  notes->text.length);
}

/* ---- reload ---------------------------------------------------------------------------------- */

/* JSON has one object, as for other commands that change something. */
static int answer_reload(struct ph_session *session, struct ph_reload *reload)
{
    struct ph_text changes = PH_TEXT_INIT;
    if (!ph_session_is_json(session))
        return reload->changes.length
                   ? ph_changes_print(&reload->changes, session->sink, session->form)
                   : 0;
    ph_changes_json(&reload->changes, &changes);
    int rc = ph_session_object(
        session, "reloaded",
        PH_VALUES(PH_STR("node", session->node->name), PH_JSON("changes", ph_text_str(&changes))));
    ph_text_fini(&changes);
    return rc;
}

/* The file that `reload FILE` names, if the node may use it. */
static int choose_file(struct ph_session *session, const struct ph_args *args, const char **file)
{
    struct ph_text has = PH_TEXT_INIT;
    const struct ph_word *word = args->word_count ? args->words[0] : NULL;
    int rc = 0;
    bool known = ph_configuration_file(session->place.lines, &has);
    if (!known && !word)
        rc = refuse_without_file(session, "reload");
    else if (!known)
        rc = refuse_descriptor(session, word);
    else if (word && !ph_is_same_file(ph_text_str(&has), word->text))
        rc =
            ph_session_error(session, word, PH_EREFUSED,
                             "the configuration of this node is %s: edit that file, or restart the "
                             "node with another -c",
                             ph_text_str(&has));
    *file = known || !word ? NULL : word->text;
    ph_text_fini(&has);
    return rc;
}

static bool has_only_keys(struct ph_session *session)
{
    struct ph_text file = PH_TEXT_INIT;
    struct ph_links *links = ph_session_links(session);
    bool configured = ph_configuration_file(session->place.lines, &file);
    ph_text_fini(&file);
    return !configured && links && ph_links_keys(links);
}

static int reload_keys(struct ph_session *session)
{
    struct ph_error error = {0};
    struct ph_links *links = ph_session_links(session);
    if (ph_keys_reload(ph_links_keys(links), &error) < 0)
        return ph_session_error(session, NULL, PH_EFAILED, "%s", error.text);
    ph_links_keys_changed(links);
    return answer_reload(session, &(struct ph_reload){0});
}

static const char *failure_of(const struct ph_reload *reload)
{
    if (reload->cut_short)
        return "the node ends before the configuration is applied; its next start reads the file";
    return reload->refused ? "the configuration is broken, nothing was changed"
                           : "not all of the configuration was applied";
}

int ph_command_reload(struct ph_session *session, const struct ph_args *args)
{
    const char *force = ph_args_text(args, "force");
    struct ph_reload reload = {.force = force && strcmp(force, "yes") == 0};
    if (session->place.configuration)
        return ph_session_error(session, NULL, PH_EREFUSED, "a configuration cannot reload itself");
    if (!session->place.reload || !session->place.lines)
        return ph_session_error(session, NULL, PH_EREFUSED,
                                "only `prochub node` has a configuration that can be reloaded");
    if (!args->word_count && has_only_keys(session))
        return reload_keys(session);
    int rc = choose_file(session, args, &reload.file);
    if (rc < 0)
        return rc;
    session->place.reload(session->place.reload_arg, &reload);
    if (reload.code && reload.keys.code) /* a command has only one error */
        ph_text_printf(&reload.notes.text, "prochub: %s\n", reload.keys.text);
    say_notes(session, &reload);
    if (reload.code && reload.changes.length)
        (void)!answer_reload(session, &reload); /* the other lines were applied */
    if (reload.code)
        rc = ph_session_error(session, NULL, PH_EFAILED, "%s", failure_of(&reload));
    else
        rc = answer_reload(session, &reload);
    if (rc >= 0 && reload.keys.code)
        rc = ph_session_error(session, NULL, PH_EFAILED, "%s", reload.keys.text);
    ph_text_fini(&reload.notes.text);
    ph_text_fini(&reload.changes);
    return rc;
}

/* ---- diff ------------------------------------------------------------------------------------ */

int ph_command_diff(struct ph_session *session, const struct ph_args *args)
{
    struct ph_reload diff = {.compares = true};
    struct ph_text known = PH_TEXT_INIT;
    if (session->place.configuration || !session->place.reload)
        return ph_session_error(session, NULL, PH_EREFUSED,
                                "only `prochub node` can compare a configuration, and not in one");
    int rc = args->word_count ? refuse_descriptor(session, args->words[0]) : 0;
    if (rc < 0)
        return rc;
    if (args->word_count)
        diff.file = args->words[0]->text;
    else if (!ph_configuration_file(session->place.lines, &known))
        return refuse_without_file(session, "diff");
    ph_text_fini(&known);
    session->place.reload(session->place.reload_arg, &diff);
    say_notes(session, &diff);
    const char *failure = diff.cut_short
                              ? "the node ends before the configuration is compared"
                              : "the configuration is broken: `reload` would change nothing";
    rc = diff.code ? ph_session_error(session, NULL, PH_EFAILED, "%s", failure)
                   : ph_changes_print(&diff.changes, session->sink, session->form);
    ph_text_fini(&diff.notes.text);
    ph_text_fini(&diff.changes);
    return rc;
}
