#include "ipc/command/line_hooks.h"

#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/limits.h"
#include "engine/base/op.h"
#include "engine/node/node.h"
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

struct change {
    const struct ph_line_hooks *before, *now;
    struct ph_session *session;
    struct ph_changes *rows;
    bool only_rows;
    int rc;
};

/* What a reload does to one hub. The flags are by the index in `has`. */
struct plan {
    struct ph_handlers has;
    bool old[PH_HOOKS_MAX], kept[PH_HOOKS_MAX]; /* an earlier line has it; a present one has */
    const struct ph_line_hook *edit[PH_HOOKS_MAX];
    const struct ph_line_hook *lacking[PH_HOOKS_MAX]; /* present lines without a handler, or NULL */
    size_t lacking_count;
};

/* Gives each line of that hub a handler of its own, those with an id first. */
static void claim(struct plan *plan, const struct ph_line_hooks *lines, const char *hub,
                  bool *taken)
{
    bool found[PH_HOOKS_MAX] = {false};
    const struct ph_line_hook *own[PH_HOOKS_MAX];
    size_t count = 0;
    for (size_t i = 0; i < lines->count && count < PH_HOOKS_MAX; i++)
        if (strcmp(lines->list[i].hub, hub) == 0)
            own[count++] = &lines->list[i];
    for (size_t turn = 0; turn < 2 * count; turn++) {
        size_t i = turn % count;
        struct ph_hook_options wanted = options_of(own[i]);
        if (!wanted.id != (turn >= count))
            continue;
        const struct ph_hook_options *handler = ph_handlers_find(&plan->has, &wanted, taken);
        found[i] = handler != NULL;
        if (handler)
            taken[handler - plan->has.list] = true;
    }
    plan->lacking_count = 0;
    for (size_t i = 0; i < count; i++)
        if (!found[i])
            plan->lacking[plan->lacking_count++] = own[i];
}

static bool goes(const struct plan *plan, size_t at)
{
    return plan->old[at] && !plan->kept[at] && !plan->edit[at];
}

static bool is_asked_for(const struct plan *plan, const char *id)
{
    for (size_t i = 0; i < plan->lacking_count; i++)
        if (plan->lacking[i] && plan->lacking[i]->id && strcmp(plan->lacking[i]->id, id) == 0)
            return true;
    return false;
}

static bool is_taken(const struct plan *plan, const char *id)
{
    for (size_t at = 0; id && at < plan->has.count; at++)
        if (strcmp(plan->has.list[at].id, id) == 0)
            return true;
    return false;
}

/* Pairs new lines with handlers of the same hook that would go. Either by their ids, or in their
 * order where no id is in the way. */
static void pair(struct plan *plan, bool by_id)
{
    for (size_t i = 0; i < plan->lacking_count; i++) {
        const struct ph_line_hook *line = plan->lacking[i];
        if (!line || is_taken(plan, line->id) != by_id)
            continue;
        for (size_t at = 0; plan->lacking[i] && at < plan->has.count; at++) {
            const struct ph_hook_options *has = &plan->has.list[at];
            if (!goes(plan, at) || strcmp(has->hook, line->hook) != 0 ||
                (by_id ? strcmp(has->id, line->id) != 0 : is_asked_for(plan, has->id)))
                continue;
            plan->edit[at] = line;
            plan->lacking[i] = NULL;
        }
    }
}

static void add_lacking(const struct plan *plan, struct ph_hub *hub, bool with_taken_id)
{
    for (size_t i = 0; i < plan->lacking_count; i++)
        if (plan->lacking[i] && is_taken(plan, plan->lacking[i]->id) == with_taken_id)
            post(hub, plan->lacking[i]);
}

/* New handlers come first, but for those that need the id of one that goes. */
static int carry_out(const struct plan *plan, struct ph_session *session, struct ph_hub *hub)
{
    for (size_t at = 0; at < plan->has.count; at++) {
        if (!plan->edit[at])
            continue;
        struct ph_hook_options options = options_of(plan->edit[at]);
        (void)!ph_hook_edit(hub, plan->has.list[at].id, &options);
    }
    add_lacking(plan, hub, false);
    for (size_t at = 0; at < plan->has.count; at++)
        if (goes(plan, at) &&
            ph_handler_remove(session, hub, plan->has.list[at].id, NULL) == PH_ECANCELED)
            return PH_ECANCELED;
    add_lacking(plan, hub, true);
    return 0;
}

static bool change_hub(void *arg, struct ph_hub *hub)
{
    struct change *change = arg;
    struct plan *plan = ph_alloc(sizeof *plan);
    int rc = ph_handlers_read(&plan->has, change->session, hub);
    claim(plan, change->before, ph_hub_name(hub), plan->old);
    claim(plan, change->now, ph_hub_name(hub), plan->kept);
    pair(plan, true);
    pair(plan, false);
    for (size_t at = 0; at < plan->has.count; at++)
        if (goes(plan, at))
            ph_changes_add_removal(change->rows, hub, plan->has.list[at].id);
    if (rc == 0 && !change->only_rows)
        rc = carry_out(plan, change->session, hub);
    ph_handlers_fini(&plan->has);
    ph_free(plan);
    change->rc = rc == PH_ECANCELED ? rc : 0;
    return change->rc == 0;
}

int ph_line_hooks_change(const struct ph_line_hooks *before, const struct ph_line_hooks *now,
                         struct ph_session *session, struct ph_changes *rows, bool only_rows)
{
    struct change change = {before, now, session, rows, only_rows, 0};
    if (before->count || now->count)
        ph_node_each_hub(session->node, change_hub, &change);
    return change.rc;
}
