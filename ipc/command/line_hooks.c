#include "ipc/command/line_hooks.h"

#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/limits.h"
#include "engine/base/op.h"
#include "engine/node/node.h"
#include "ipc/command/changes.h"
#include "ipc/command/command_run.h"
#include "ipc/command/handlers.h"

enum { ANSWER_MS = 100 }; /* least wait for a removal: an idle handler needs a step of its hub */

struct ph_line_hook {
    char *hub, *hook, *exec, *id; /* `id` may be NULL */
    int priority;
    uint64_t timeout_ms;
    bool removed; /* by a later `hook remove` line */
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

/* The line whose handler `hook add` would take for its own, or else one whose handler it would
 * bring back, or NULL. */
static struct ph_line_hook *find_same(const struct ph_line_hooks *hooks, const char *hub,
                                      const struct ph_hook_options *wanted)
{
    struct ph_line_hook *same = NULL;
    for (size_t i = 0; i < hooks->count && (!same || same->removed); i++) {
        struct ph_hook_options has = options_of(&hooks->list[i]);
        if (strcmp(hooks->list[i].hub, hub) == 0 && ph_handler_satisfies(&has, wanted))
            same = &hooks->list[i];
    }
    return same;
}

static void append(struct ph_line_hooks *hooks, const char *hub,
                   const struct ph_hook_options *options, bool removed)
{
    hooks->list = ph_realloc(hooks->list, (hooks->count + 1) * sizeof *hooks->list);
    hooks->list[hooks->count++] = (struct ph_line_hook){
        .hub = copy(hub),
        .hook = copy(options->hook),
        .exec = copy(options->exec),
        .id = copy(options->id),
        .priority = options->priority,
        .timeout_ms = options->timeout_ms,
        .removed = removed,
    };
}

void ph_line_hooks_add(struct ph_line_hooks *hooks, const char *hub,
                       const struct ph_hook_options *options)
{
    struct ph_line_hook *same = find_same(hooks, hub, options);
    if (same)
        same->removed = false;
    else if (hooks->count < (size_t)PH_HOOKS_MAX * PH_HUBS_MAX)
        append(hooks, hub, options, false);
}

void ph_line_hooks_remove(struct ph_line_hooks *hooks, const char *hub, const char *id)
{
    for (size_t i = 0; i < hooks->count; i++) {
        struct ph_line_hook *line = &hooks->list[i];
        line->removed |= line->id && strcmp(line->id, id) == 0 && strcmp(line->hub, hub) == 0;
    }
}

void ph_line_hooks_add_all(struct ph_line_hooks *hooks, const struct ph_line_hooks *from)
{
    for (size_t i = 0; i < from->count; i++) {
        struct ph_hook_options options = options_of(&from->list[i]);
        append(hooks, from->list[i].hub, &options, from->list[i].removed);
    }
}

/* No answer is awaited: a hub handles its requests in order, and the second pass reports errors. */
static void post(struct ph_hub *hub, const struct ph_line_hook *line)
{
    struct ph_hook_options options = options_of(line);
    (void)!ph_hook_add(hub, &options, NULL, NULL);
}

void ph_line_hooks_prepare(const struct ph_line_hooks *hooks, struct ph_hub *hub, bool with_removed)
{
    for (size_t i = 0; i < hooks->count; i++)
        if (strcmp(hooks->list[i].hub, ph_hub_name(hub)) == 0 &&
            (with_removed || !hooks->list[i].removed))
            post(hub, &hooks->list[i]);
}

/* ---- A reload -------------------------------------------------------------------------------- */

struct change {
    const struct ph_line_hooks *before, *now;
    struct ph_session *session;
    struct ph_changes *rows;
    bool only_rows;
    uint64_t began_ms;
    int rc;
};

/* The lines of one file for one hub, and the handlers that they stand for. */
struct claims {
    const struct ph_line_hook *lines[PH_HOOKS_MAX];
    size_t count;
    bool met[PH_HOOKS_MAX];   /* by line: it has a handler, or gets one by an edit */
    bool taken[PH_HOOKS_MAX]; /* by handler */
    size_t line_of[PH_HOOKS_MAX];
};

/* What a reload does to one hub. */
struct plan {
    struct ph_handlers has;
    struct claims before, now;
    const struct ph_line_hook *edit[PH_HOOKS_MAX]; /* by handler */
};

static bool names_id(const struct claims *claims, const char *id)
{
    for (size_t i = 0; i < claims->count; i++)
        if (claims->lines[i]->id && strcmp(claims->lines[i]->id, id) == 0)
            return true;
    return false;
}

/* Gives each line of that hub a handler of its own. One without an id gets none that another line
 * names. */
static void claim(struct claims *claims, const struct ph_line_hooks *file, const char *hub,
                  const struct ph_handlers *has)
{
    bool barred[PH_HOOKS_MAX];
    for (size_t i = 0; i < file->count && claims->count < PH_HOOKS_MAX; i++)
        if (strcmp(file->list[i].hub, hub) == 0)
            claims->lines[claims->count++] = &file->list[i];
    for (size_t at = 0; at < has->count; at++)
        barred[at] = names_id(claims, has->list[at].id);
    for (size_t i = 0; i < claims->count; i++) {
        struct ph_hook_options wanted = options_of(claims->lines[i]);
        const struct ph_hook_options *found =
            ph_handlers_find(has, &wanted, wanted.id ? NULL : barred);
        if (!found)
            continue;
        size_t at = (size_t)(found - has->list);
        claims->met[i] = claims->taken[at] = barred[at] = true;
        claims->line_of[at] = i;
    }
}

static bool goes(const struct plan *plan, size_t at)
{
    return plan->before.taken[at] && !plan->now.taken[at] && !plan->edit[at];
}

static bool is_taken(const struct plan *plan, const char *id)
{
    for (size_t at = 0; id && at < plan->has.count; at++)
        if (strcmp(plan->has.list[at].id, id) == 0)
            return true;
    return false;
}

static bool same_rank(const struct ph_line_hook *a, const struct ph_line_hook *b)
{
    return a->priority == b->priority && strcmp(a->hook, b->hook) == 0;
}

/* So many handlers of its hook and priority are called before that of the line. */
static size_t place_of(const struct claims *claims, size_t line)
{
    size_t place = 0;
    for (size_t i = 0; i < line; i++)
        place += same_rank(claims->lines[i], claims->lines[line]);
    return place;
}

/* Is the present line an edit of that of a handler which would go? It has the same id, or else the
 * same place and nothing that says it is another one. A handler with calls under way cannot change
 * its place: the others would miss or repeat them. */
static bool is_edit(const struct plan *plan, size_t line, size_t at)
{
    size_t old_line = plan->before.line_of[at];
    const struct ph_line_hook *old = plan->before.lines[old_line], *now = plan->now.lines[line];
    const char *id = plan->has.list[at].id;
    if (!same_rank(old, now))
        return false;
    if (is_taken(plan, now->id) || names_id(&plan->now, id))
        return now->id && strcmp(now->id, id) == 0;
    return (strcmp(old->exec, now->exec) == 0 || (!old->id && !now->id)) &&
           place_of(&plan->before, old_line) == place_of(&plan->now, line);
}

static void find_edits(struct plan *plan)
{
    for (size_t line = 0; line < plan->now.count; line++) {
        for (size_t at = 0; !plan->now.met[line] && at < plan->has.count; at++) {
            if (!goes(plan, at) || !is_edit(plan, line, at))
                continue;
            plan->edit[at] = plan->now.lines[line];
            plan->now.met[line] = true;
        }
    }
}

static void add_lacking(const struct plan *plan, struct ph_hub *hub, bool with_taken_id)
{
    for (size_t i = 0; i < plan->now.count; i++)
        if (!plan->now.met[i] && is_taken(plan, plan->now.lines[i]->id) == with_taken_id)
            post(hub, plan->now.lines[i]);
}

/* A last call must not hold up the children of the file, so all of them together get the default
 * timeout. One whose id a line names gets longer: a line with that id fails while it is there, also
 * in the next reload. */
static int await_removal(const struct change *change, const struct plan *plan, const char *id,
                         struct ph_op *op)
{
    bool named = names_id(&plan->before, id) || names_id(&plan->now, id);
    uint64_t limit_ms = named ? PH_HANDLER_WAIT_MS : PH_HOOK_TIMEOUT_MS;
    uint64_t spent_ms = ph_now_ms() - change->began_ms;
    uint64_t left_ms = spent_ms + ANSWER_MS < limit_ms ? limit_ms - spent_ms : ANSWER_MS;
    int rc = ph_op_wait(op, left_ms, &change->session->waiter);
    if (rc != PH_ETIMEOUT)
        return rc < 0 ? ph_session_refuse(change->session, NULL, rc, NULL) : 0;
    ph_session_note(change->session,
                    "the handler %s gets no more calls, and is removed when its last one has ended",
                    id);
    return 0;
}

/* All are asked first, so that none gets calls while another one is waited for. */
static int remove_gone(const struct change *change, const struct plan *plan, struct ph_hub *hub)
{
    struct ph_op *ops[PH_HOOKS_MAX] = {0};
    int rc = 0;
    for (size_t at = 0; at < plan->has.count; at++) {
        int refusal = goes(plan, at) ? ph_hook_remove(hub, plan->has.list[at].id, &ops[at]) : 0;
        if (refusal < 0)
            ph_session_refuse(change->session, NULL, refusal, NULL);
    }
    for (size_t at = 0; at < plan->has.count; at++) {
        if (ops[at] && rc != PH_ECANCELED)
            rc = await_removal(change, plan, plan->has.list[at].id, ops[at]);
        ph_op_put(ops[at]);
    }
    return rc;
}

/* New handlers come first, but for those that need the id of one that goes. */
static int carry_out(const struct change *change, const struct plan *plan, struct ph_hub *hub)
{
    for (size_t at = 0; at < plan->has.count; at++) {
        if (!plan->edit[at])
            continue;
        struct ph_hook_options options = options_of(plan->edit[at]);
        (void)!ph_hook_edit(hub, plan->has.list[at].id, &options);
    }
    add_lacking(plan, hub, false);
    if (remove_gone(change, plan, hub) == PH_ECANCELED)
        return PH_ECANCELED;
    add_lacking(plan, hub, true);
    return 0;
}

static bool change_hub(void *arg, struct ph_hub *hub)
{
    struct change *change = arg;
    struct plan *plan = ph_alloc(sizeof *plan);
    int rc = ph_handlers_read(&plan->has, change->session, hub);
    claim(&plan->before, change->before, ph_hub_name(hub), &plan->has);
    claim(&plan->now, change->now, ph_hub_name(hub), &plan->has);
    find_edits(plan);
    for (size_t at = 0; at < plan->has.count; at++)
        if (goes(plan, at))
            ph_changes_add_removal(change->rows, hub, plan->has.list[at].id);
    if (rc == 0 && !change->only_rows)
        rc = carry_out(change, plan, hub);
    ph_handlers_fini(&plan->has);
    ph_free(plan);
    change->rc = rc == PH_ECANCELED ? rc : 0;
    return change->rc == 0;
}

int ph_line_hooks_change(const struct ph_line_hooks *before, const struct ph_line_hooks *now,
                         struct ph_session *session, struct ph_changes *rows, bool only_rows)
{
    struct change change = {before, now, session, rows, only_rows, ph_now_ms(), 0};
    if (before->count || now->count)
        ph_node_each_hub(session->node, change_hub, &change);
    return change.rc;
}
