/* The commands hooks, hook add and hook remove. */
#include "ipc/command/command_watch.h"

#include <string.h>

#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/nearest.h"
#include "engine/base/op.h"
#include "engine/hub/hooks.h"
#include "engine/node/node.h"
#include "ipc/command/command_check.h"
#include "ipc/command/configuration.h"
#include "ipc/command/handlers.h"

int ph_command_hooks(struct ph_session *session, const struct ph_args *args)
{
    static const struct ph_column columns[] = {
        {.key = "id", .type = PH_COLUMN_TEXT},
        {.key = "hook", .type = PH_COLUMN_TEXT},
        {.key = "priority", .type = PH_COLUMN_JSON}, /* signed, so no type for numbers fits */
        {.key = "timeout_ms", .type = PH_COLUMN_DURATION, .wide = true},
        {.key = "exec", .type = PH_COLUMN_TEXT, .optional = true},
        {.key = "calls", .type = PH_COLUMN_UINT},
        {.key = "failures", .type = PH_COLUMN_UINT},
        {.key = "dropped", .type = PH_COLUMN_UINT},
        {.key = "waiting", .type = PH_COLUMN_UINT},
        {.key = "elapsed_ms", .type = PH_COLUMN_DURATION, .wide = true},
        {.key = "last_error", .type = PH_COLUMN_TEXT, .optional = true},
    };
    if (ph_args_value(args, "at"))
        return ph_command_hooks_at(session, args);
    return ph_session_table(session, "hook", columns, PH_COUNT_OF(columns), ph_handlers_inspect);
}

static int say_hook(struct ph_session *session, const char *id, const char *hook, uint64_t changed)
{
    return ph_session_answer(
        session, id, "hook_added",
        PH_VALUES(PH_STR("id", id), PH_STR("hook", hook), PH_NUMBER("changed", UINT, changed)));
}

/* Prints a remark if the name is similar to that of a hook, because it is probably a typing error.
 * Custom events can have any name. */
static void note_near_hook(struct ph_session *session, const char *name)
{
    struct ph_nearest nearest = {0};
    for (int hook = 0; hook < PH_HOOKS; hook++) {
        if (strcmp(ph_hook_name((enum ph_hook)hook), name) == 0)
            return;
        ph_nearest_offer(&nearest, name, ph_hook_name((enum ph_hook)hook));
    }
    if (nearest.word)
        ph_session_warn(session, NULL, "note: %s is a custom event; did you mean the hook %s?",
                        name, nearest.word);
}

static int add_hook(struct ph_session *session, struct ph_hub *hub,
                    const struct ph_hook_options *options)
{
    struct ph_op *op;
    struct ph_error error = {0};
    int rc = ph_hook_add(hub, options, &op, &error);
    if (rc < 0)
        return ph_session_refuse(session, NULL, rc, &error);
    rc = ph_session_wait(session, op, PH_HANDLER_WAIT_MS);
    if (rc == 0)
        rc = say_hook(session, ph_op_result(op)->reply, options->hook, 1);
    ph_op_put(op);
    return rc;
}

int ph_command_hook_add(struct ph_session *session, const struct ph_args *args)
{
    struct ph_hook_options options;
    struct ph_handlers handlers = {0};
    struct ph_script_error error;
    int rc = ph_read_hook_add(args, &options, &error);
    if (rc < 0) /* only in a first pass; a reload must not take the line's handler for gone */
        return session->place.again ? ph_session_refuse(session, NULL, rc, &error.error) : 0;
    if (session->place.looks) {
        ph_configuration_see_hook(session->place.lines, session, &options);
        return 0;
    }
    rc = ph_handlers_read(&handlers, session, session->hub);
    const struct ph_hook_options *same = rc ? NULL : ph_handlers_find(&handlers, &options, NULL);
    if (rc == 0 && (!same || session->place.configuration)) /* which has added it before */
        note_near_hook(session, options.hook);
    if (rc == 0)
        rc = same ? say_hook(session, same->id, options.hook, 0)
                  : add_hook(session, session->hub, &options);
    ph_handlers_fini(&handlers);
    return rc;
}

int ph_command_hook_remove(struct ph_session *session, const struct ph_args *args)
{
    struct ph_op *op;
    if (session->place.looks) {
        ph_configuration_see_hook_removal(session->place.lines, session, args->words[0]->text);
        return 0;
    }
    int rc = ph_hook_remove(session->hub, args->words[0]->text, &op);
    if (rc < 0)
        return ph_session_refuse(session, args->words[0], rc, NULL);
    rc = ph_session_wait(session, op, PH_HANDLER_WAIT_MS);
    ph_op_put(op);
    return rc < 0 ? rc
                  : ph_session_answer(session, NULL, "hook_removed",
                                      PH_VALUES(PH_STR("id", args->words[0]->text)));
}
