#include "ipc/command/handlers.h"

#include <stdlib.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/node/host.h"
#include "ipc/command/command_run.h"

/* The columns of `hooks`. */
enum hook_field {
    HOOK_ID,
    HOOK_NAME,
    HOOK_PRIORITY,
    HOOK_TIMEOUT,
    HOOK_EXEC,
    HOOK_CALLS,
    HOOK_FAILURES,
    HOOK_DROPPED,
    HOOK_WAITING,
    HOOK_ELAPSED,
    HOOK_ERROR,
    HOOK_FIELDS
};

static void put_handlers(const struct ph_hub *hub, bool all, struct ph_text *out)
{
    for (const struct ph_hook_handler *handler = hub->hooks.handlers; handler;
         handler = handler->next) {
        if (handler->removing && !all)
            continue;
        ph_field_put(out, handler->id);
        ph_field_put(out,
                     handler->hook < 0 ? handler->name : ph_hook_name((enum ph_hook)handler->hook));
        ph_text_printf(out, "%d%c", handler->priority, PH_FIELD_END);
        ph_field_uint(out, handler->timeout_ms);
        ph_field_put(out, handler->exec ? handler->exec : "");
        ph_field_uint(out, handler->calls);
        ph_field_uint(out, handler->failures);
        ph_field_uint(out, handler->dropped);
        ph_field_uint(out, handler->waiting);
        ph_field_uint(out, handler->elapsed_ms);
        ph_field_put(out, handler->last_error);
        ph_field_row(out);
    }
}

void ph_handlers_inspect(const struct ph_hub *hub, struct ph_text *out)
{
    put_handlers(hub, true, out);
}

static void inspect_staying(const struct ph_hub *hub, struct ph_text *out)
{
    put_handlers(hub, false, out);
}

static uint64_t timeout_of(const struct ph_hook_options *options)
{
    return options->timeout_ms ? options->timeout_ms : PH_HOOK_TIMEOUT_MS;
}

bool ph_handler_satisfies(const struct ph_hook_options *has, const struct ph_hook_options *wanted)
{
    return strcmp(has->hook, wanted->hook) == 0 && strcmp(has->exec, wanted->exec) == 0 &&
           has->priority == wanted->priority && timeout_of(has) == timeout_of(wanted) &&
           (!wanted->id || (has->id && strcmp(has->id, wanted->id) == 0));
}

int ph_handlers_read(struct ph_handlers *handlers, struct ph_session *session, struct ph_hub *hub)
{
    const char *fields[HOOK_FIELDS];
    int rc = ph_session_inspect(session, hub, inspect_staying, &handlers->texts);
    char *cursor = handlers->texts.data;
    handlers->list = ph_alloc(PH_HOOKS_MAX * sizeof *handlers->list);
    while (rc == 0 && handlers->count < PH_HOOKS_MAX && ph_field_next(&cursor, fields, HOOK_FIELDS))
        handlers->list[handlers->count++] = (struct ph_hook_options){
            .hook = fields[HOOK_NAME],
            .id = fields[HOOK_ID],
            .priority = atoi(fields[HOOK_PRIORITY]),
            .timeout_ms = strtoull(fields[HOOK_TIMEOUT], NULL, 10),
            .exec = fields[HOOK_EXEC],
        };
    return rc;
}

void ph_handlers_fini(struct ph_handlers *handlers)
{
    ph_free(handlers->list);
    ph_text_fini(&handlers->texts);
}

const struct ph_hook_options *ph_handlers_find(const struct ph_handlers *handlers,
                                               const struct ph_hook_options *wanted,
                                               const bool *but)
{
    for (size_t i = 0; i < handlers->count; i++)
        if (!(but && but[i]) && ph_handler_satisfies(&handlers->list[i], wanted))
            return &handlers->list[i];
    return NULL;
}
