#include "ipc/command/line_hooks.h"

#include <stdio.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/limits.h"
#include "engine/base/op.h"
#include "ipc/command/changes.h"
#include "ipc/command/handlers.h"

struct ph_line_hook {
    char *hub, *hook, *exec, *id; /* `id` may be NULL */
    int priority;
    uint64_t timeout_ms;
};

static char *copy(const char *text)
{
    return text ? ph_copy_text(text, strlen(text)) : NULL;
}

static struct ph_hook_options options_of(const struct ph_line_hook *line)
{
    return (struct ph_hook_options){.hook = line->hook,
                                    .id = line->id,
                                    .priority = line->priority,
                                    .timeout_ms = line->timeout_ms,
                                    .exec = line->exec};
}

void ph_line_hooks_fini(struct ph_line_hooks *hooks)
{
    for (size_t i = 0; i < hooks->count; i++) {
        ph_free(hooks->list[i].hub);
        ph_free(hooks->list[i].hook);
        ph_free(hooks->list[i].exec);
        ph_free(hooks->list[i].id);
    }
    ph_free(hooks->list);
    *hooks = (struct ph_line_hooks){0};
}

/* Would `hook add` with that line take the handler of one of these for its own? */
static bool satisfy(const struct ph_line_hooks *hooks, const char *hub,
                    const struct ph_hook_options *wanted)
{
    for (size_t i = 0; i < hooks->count; i++) {
        struct ph_hook_options has = options_of(&hooks->list[i]);
        if (strcmp(hooks->list[i].hub, hub) == 0 && ph_handler_satisfies(&has, wanted))
            return true;
    }
    return false;
}

void ph_line_hooks_add(struct ph_line_hooks *hooks, const char *hub,
                       const struct ph_hook_options *options)
{
    if (hooks->count == (size_t)PH_HOOKS_MAX * PH_HUBS_MAX || satisfy(hooks, hub, options))
        return;
    hooks->list = ph_realloc(hooks->list, (hooks->count + 1) * sizeof *hooks->list);
    hooks->list[hooks->count++] = (struct ph_line_hook){
        .hub = copy(hub),
        .hook = copy(options->hook),
        .exec = copy(options->exec),
        .id = copy(options->id),
        .priority = options->priority,
        .timeout_ms = options->timeout_ms,
    };
}

void ph_line_hooks_add_all(struct ph_line_hooks *hooks, const struct ph_line_hooks *from)
{
    for (size_t i = 0; i < from->count; i++) {
        struct ph_hook_options options = options_of(&from->list[i]);
        ph_line_hooks_add(hooks, from->list[i].hub, &options);
    }
}

/* No answer is awaited: a hub handles its requests in order, and the second pass reports errors. */
static void post(struct ph_hub *hub, const struct ph_line_hook *line)
{
    struct ph_hook_options options = options_of(line);
    (void)!ph_hook_add(hub, &options, NULL, NULL);
}

void ph_line_hooks_prepare(void *line_hooks, struct ph_hub *hub)
{
    const struct ph_line_hooks *hooks = line_hooks;
    for (size_t i = 0; i < hooks->count; i++)
        if (strcmp(hooks->list[i].hub, ph_hub_name(hub)) == 0)
            post(hub, &hooks->list[i]);
}

/* ---- A reload -------------------------------------------------------------------------------- */

/* Returns the hub of a line if it runs, and the id of the line's handler there; "": it has none. */
static struct ph_hub *find(struct ph_session *session, const struct ph_line_hook *line,
                           char id[PH_NAME_MAX + 1])
{
    struct ph_hook_options options = options_of(line);
    struct ph_hub *hub = ph_hub_get(session->node, line->hub);
    if (hub && ph_handler_find(session, hub, &options, id) == 0)
        return hub;
    ph_hub_put(hub);
    return NULL;
}

/* The same for a line whose handler exists and is to go; otherwise NULL. */
static struct ph_hub *find_gone(struct ph_session *session, const struct ph_line_hook *line,
                                const struct ph_line_hooks *now, char id[PH_NAME_MAX + 1])
{
    struct ph_hook_options has = options_of(line);
    struct ph_hub *hub = find(session, line, id);
    bool goes = hub && id[0];
    has.id = id;
    for (size_t i = 0; goes && i < now->count; i++) {
        struct ph_hook_options wanted = options_of(&now->list[i]);
        goes = strcmp(now->list[i].hub, line->hub) != 0 || !ph_handler_satisfies(&has, &wanted);
    }
    if (goes)
        return hub;
    ph_hub_put(hub);
    return NULL;
}

void ph_line_hooks_compare(const struct ph_line_hooks *before, const struct ph_line_hooks *now,
                           struct ph_session *session, struct ph_changes *changes)
{
    char id[PH_NAME_MAX + 1];
    for (size_t i = 0; i < before->count; i++) {
        struct ph_hub *hub = find_gone(session, &before->list[i], now, id);
        if (hub)
            ph_changes_add_removal(changes, hub, id);
        ph_hub_put(hub);
    }
}

static void add_missing(const struct ph_line_hooks *now, struct ph_session *session)
{
    char id[PH_NAME_MAX + 1];
    for (size_t i = 0; i < now->count; i++) {
        struct ph_hub *hub = find(session, &now->list[i], id);
        if (hub && !id[0])
            post(hub, &now->list[i]);
        ph_hub_put(hub);
    }
}

/* A successor comes first, so that no event finds neither. One that takes over the id has to wait
 * for its predecessor to go. */
int ph_line_hooks_apply(const struct ph_line_hooks *before, const struct ph_line_hooks *now,
                        struct ph_session *session)
{
    char id[PH_NAME_MAX + 1];
    add_missing(now, session);
    for (size_t i = 0; i < before->count; i++) {
        struct ph_hub *hub = find_gone(session, &before->list[i], now, id);
        int rc = hub ? ph_handler_remove(session, hub, id, NULL) : 0;
        if (hub)
            add_missing(now, session);
        ph_hub_put(hub);
        if (rc == PH_ECANCELED)
            return rc;
    }
    return 0;
}
