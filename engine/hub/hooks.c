/*
 * The table of hook handlers: adding and removing them, and what follows their answers and
 * timeouts.
 */
#include "engine/hub/hooks.h"

#include <stdio.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/hub/hooks_inside.h"
#include "engine/spec/spec.h"

enum {
    KILL_MS = 1000,        /* for the end of an executable, beyond another timeout */
    PASSED_PER_STEP = 512, /* events or children that go on to the next handler */
};

static const char *const names[] = {
#define PH_HOOK_ROW(name, text) [name] = text,
    PH_HOOK_MAP(PH_HOOK_ROW)
#undef PH_HOOK_ROW
};

const char *ph_hook_name(enum ph_hook hook)
{
    return names[hook];
}

void ph_hooks_init(struct ph_hooks *hooks,
                   void (*altered)(struct ph_hub *, struct ph_child *, struct ph_spec *))
{
    *hooks = (struct ph_hooks){.next_number = 1, .altered = altered};
}

static void destroy_line(struct ph_hook_line *line)
{
    struct ph_hook_waiting *call;
    while ((call = ph_hook_line_take(line)))
        ph_hook_call_destroy(call);
}

static void destroy_handler(struct ph_hook_handler *handler)
{
    destroy_line(&handler->line);
    destroy_line(&handler->skipped);
    ph_hook_onward_fini(&handler->onward);
    ph_free(handler->exec);
    ph_free(handler);
}

void ph_hooks_fini(struct ph_hub *hub)
{
    struct ph_hooks *hooks = &hub->hooks;
    while (hooks->handlers) {
        struct ph_hook_handler *next = hooks->handlers->next;
        ph_hook_let_go(hub, hooks->handlers);
        destroy_handler(hooks->handlers);
        hooks->handlers = next;
    }
    ph_spec_put(hooks->labeled);
}

static struct ph_hook_handler *find_id(const struct ph_hooks *hooks, const char *id)
{
    struct ph_hook_handler *handler = hooks->handlers;
    while (handler && strcmp(handler->id, id) != 0)
        handler = handler->next;
    return handler;
}

static int hook_by_name(const char *name)
{
    for (int i = 0; i < PH_HOOKS; i++)
        if (strcmp(names[i], name) == 0)
            return i;
    return -1;
}

/* `change` is 1 for a new handler, -1 for one that is removed. */
static void count_interest(struct ph_hooks *hooks, const struct ph_hook_handler *handler,
                           int change)
{
    if (handler->hook >= 0)
        hooks->interested[handler->hook] += (uint32_t)change;
    if (ph_hook_hears_custom(handler))
        hooks->custom += (uint32_t)change;
}

/* Inserts a handler behind those with the same or a higher priority. */
static void insert(struct ph_hooks *hooks, struct ph_hook_handler *handler)
{
    struct ph_hook_handler **link = &hooks->handlers;
    while (*link && (*link)->priority >= handler->priority)
        link = &(*link)->next;
    handler->next = *link;
    *link = handler;
    hooks->count++;
    count_interest(hooks, handler, 1);
}

static void take_out(struct ph_hooks *hooks, struct ph_hook_handler *handler)
{
    struct ph_hook_handler **link = &hooks->handlers;
    while (*link != handler)
        link = &(*link)->next;
    *link = handler->next;
    hooks->count--;
}

/* ---- Answers ------------------------------------------------------------------------------- */

/* Frees a handler that is being removed, once no call is left or to come, and all is passed on. */
static void review_removal(struct ph_hub *hub, struct ph_hook_handler *handler)
{
    if (!handler->removing || handler->offered || handler->coming ||
        ph_wheel_is_armed(&handler->passing.timer))
        return;
    ph_hook_tell_dropped(hub, handler);
    take_out(&hub->hooks, handler);
    ph_hub_record(hub, "hook_removed", "", 0, "%s on %s", handler->id, handler->name);
    ph_hub_finish_op(hub, handler->removal, 0, NULL);
    destroy_handler(handler);
}

/* Passes on what waits for the handler no longer, or a part of it and the rest later. */
static void pass_on(struct ph_hub *hub, struct ph_hook_handler *handler)
{
    unsigned most = ph_hub_slice(hub, PASSED_PER_STEP);
    bool left = ph_hook_pass_on(hub, handler, most) || ph_hook_alter_pass_on(hub, handler, most);
    if (left && !ph_wheel_is_armed(&handler->passing.timer)) {
        hub->hooks.busy++;
        ph_wheel_add(&hub->wheel, &handler->passing.timer, hub->now_ms + 1);
    }
}

static void pass_more(struct ph_hub *hub, struct ph_hub_timer *timer)
{
    struct ph_hook_handler *handler = ph_container_of(timer, struct ph_hook_handler, passing);
    hub->hooks.busy--;
    pass_on(hub, handler);
    review_removal(hub, handler);
}

/* Ends the first call, and tells the child that waited for it. `altered` is borrowed, or NULL. */
static void end_call(struct ph_hub *hub, struct ph_hook_handler *handler, struct ph_spec *altered)
{
    struct ph_hook_waiting *call = ph_hook_line_take(&handler->line);
    handler->waiting--;
    hub->hooks.busy--;
    if (call->child && !handler->late && !call->child_left) {
        if (altered && ph_hook_alter_check(hub, handler, altered, call->child))
            altered->asked = ph_spec_get(ph_spec_asked(call->spec));
        else
            altered = call->spec;
        ph_hook_alter_next(hub, handler, call->child, ph_spec_get(altered));
    }
    ph_hook_call_destroy(call);
}

/* Ends the calls that were made, except those that have left the line (ph_hook_alter_skip). */
static void end_calls(struct ph_hub *hub, struct ph_hook_handler *handler,
                      const struct ph_event *answer)
{
    struct ph_spec **specs = answer->hook_done.earlier_specs;
    uint32_t earlier = answer->hook_done.earlier;
    for (uint32_t i = 0; i < earlier && i < handler->offered; i++)
        end_call(hub, handler, specs ? specs[i] : NULL);
    if (answer->hook_done.code && !handler->late)
        ph_hook_note_failure(hub, handler,
                             answer->hook_done.text ? answer->hook_done.text : "failed");
    if (earlier < handler->offered)
        end_call(hub, handler, answer->hook_done.code ? NULL : answer->hook_done.spec);
}

/* The search takes time with the length of the line. So it follows only the slow call of an
 * executable, and only while a child stops that can end. */
static bool may_delay_stops(const struct ph_hub *hub, const struct ph_hook_handler *handler)
{
    return handler->hook == PH_HOOK_CHILD_DATA_ALTER && handler->exec && !handler->spared &&
           hub->snapshot.by_state[PH_STATE_STOPPING] > hub->hanging;
}

void ph_hooks_on_done(struct ph_hub *hub, struct ph_event *event)
{
    struct ph_hook_handler *handler = hub->hooks.handlers;
    while (handler && handler->number != event->hook_done.handler)
        handler = handler->next;
    if (!handler || !handler->offered)
        return;
    handler->elapsed_ms += event->hook_done.elapsed_ms;
    handler->calls += handler->spared ? 0 : event->hook_done.earlier;
    ph_wheel_cancel(&hub->wheel, &handler->deadline.timer);
    ph_hook_let_go(hub, handler);
    end_calls(hub, handler, event); /* a child that starts again meanwhile joins the line */
    ph_hook_release_onward(handler, handler->line.first);
    pass_on(hub, handler);
    handler->offered = 0;
    handler->misses = handler->late ? handler->misses : 0;
    handler->late = false;
    if (may_delay_stops(hub, handler))
        ph_hook_hasten_needless(&handler->line, &handler->line.first);
    if (handler->line.first)
        ph_hook_run_first(hub, handler);
    review_removal(hub, handler);
}

/* An executable is killed at its timeout, so the children behind a late call can have theirs,
 * unless it is late again and again, or does not end in another timeout. */
static void alter_late(struct ph_hub *hub, struct ph_hook_handler *handler)
{
    if (handler->spared) { /* the rest of its batch does not wait for the answer */
        handler->offered = 1;
        ph_hooks_release_soon(hub);
    }
    if (ph_hook_is_stuck(handler) || handler->removing)
        ph_hook_alter_skip(hub, handler);
    else
        ph_wheel_add(&hub->wheel, &handler->deadline.timer,
                     ph_deadline(hub->now_ms, handler->timeout_ms + KILL_MS));
    pass_on(hub, handler);
}

/* The running call has timed out. The next handlers, or the child that waits for an alter hook,
 * continue without it. The handler itself gets no other call before this one has answered. */
static void late(struct ph_hub *hub, struct ph_hub_timer *timer)
{
    struct ph_hook_handler *handler = ph_container_of(timer, struct ph_hook_handler, deadline);
    struct ph_hook_waiting *call = handler->line.first;
    if (ph_hub_allows_for_stall(hub, timer, handler->timeout_ms, &handler->stalls))
        return;
    if (handler->late) {
        handler->misses = PH_HOOK_MISSES_MAX;
        alter_late(hub, handler);
        return;
    }
    char why[64];
    snprintf(why, sizeof why, "no answer within %llu ms", (unsigned long long)handler->timeout_ms);
    ph_hook_note_failure(hub, handler, why);
    handler->late = true;
    if (handler->misses < PH_HOOK_MISSES_MAX)
        handler->misses++;
    if (call->child) {
        if (!call->child_left)
            ph_hook_alter_next(hub, handler, call->child, ph_spec_get(call->spec));
        alter_late(hub, handler);
        return;
    }
    ph_hook_release_onward(handler, NULL);
    pass_on(hub, handler);
}

bool ph_hooks_is_time_limit(const struct ph_hub_timer *timer)
{
    return timer->fire == late;
}

/* ---- Requests ------------------------------------------------------------------------------ */

static int check_add(const struct ph_hooks *hooks, const struct ph_event *event, const char **why)
{
    if (hooks->count >= PH_HOOKS_MAX) {
        *why = "the hub has too many hook handlers";
        return PH_ELIMIT;
    }
    if (event->hook.id[0] && find_id(hooks, event->hook.id)) {
        *why = "a hook handler of that name exists";
        return PH_EEXISTS;
    }
    return 0;
}

static void take_options(struct ph_hook_handler *handler, struct ph_event *event)
{
    handler->timeout_ms = event->hook.timeout_ms ? event->hook.timeout_ms : PH_HOOK_TIMEOUT_MS;
    ph_free(handler->exec);
    handler->exec = event->hook.exec;
    event->hook.exec = NULL;
    if (event->hook.id[0])
        memcpy(handler->id, event->hook.id, sizeof handler->id);
}

static void edit(struct ph_hub *hub, struct ph_event *event)
{
    struct ph_hooks *hooks = &hub->hooks;
    struct ph_hook_handler *handler = find_id(hooks, event->hook.edits);
    const struct ph_hook_handler *namesake = find_id(hooks, event->hook.id);
    if (!handler || handler->removing || !handler->exec || (namesake && namesake != handler))
        return;
    ph_hub_record(hub, "hook_removed", "", 0, "%s on %s", handler->id, handler->name);
    take_options(handler, event);
    ph_hub_record(hub, "hook_added", "", 0, "%s on %s", handler->id, handler->name);
}

void ph_hooks_on_add(struct ph_hub *hub, struct ph_event *event)
{
    struct ph_hooks *hooks = &hub->hooks;
    const char *why = NULL;
    if (event->hook.edits) {
        edit(hub, event);
        return;
    }
    int rc = check_add(hooks, event, &why);
    if (rc) {
        ph_hub_answer(hub, event, rc, why);
        return;
    }
    struct ph_hook_handler *handler = ph_alloc(sizeof *handler);
    handler->number = hooks->next_number++;
    handler->hook = hook_by_name(event->hook.hook);
    handler->priority = event->hook.priority;
    take_options(handler, event);
    handler->function = event->hook.function;
    handler->arg = event->hook.arg;
    ph_hook_line_init(&handler->line);
    ph_hook_line_init(&handler->skipped);
    handler->passing.fire = pass_more;
    handler->deadline.fire = late;
    memcpy(handler->name, event->hook.hook, sizeof handler->name);
    while (!handler->id[0] || find_id(hooks, handler->id))
        snprintf(handler->id, sizeof handler->id, "hook-%llu",
                 (unsigned long long)(handler->id[0] ? ++hooks->next_number : handler->number));
    insert(hooks, handler);
    ph_hub_record(hub, "hook_added", "", 0, "%s on %s", handler->id, handler->name);
    ph_op_set_reply(event->op, handler->id, strlen(handler->id));
    ph_hub_answer(hub, event, 0, NULL);
}

void ph_hooks_on_remove(struct ph_hub *hub, struct ph_event *event)
{
    struct ph_hook_handler *handler = find_id(&hub->hooks, event->hook.id);
    if (!handler || handler->removing) {
        ph_hub_answer(hub, event, PH_ENOTFOUND, "no hook handler of that name");
        return;
    }
    handler->removing = true;
    count_interest(&hub->hooks, handler, -1);
    handler->removal = event->op;
    event->op = NULL;
    if (hub->hooks.over && handler->late) {
        ph_hook_fail_removal(hub, handler);
        return;
    }
    if (handler->offered && handler->hook == PH_HOOK_CHILD_DATA_ALTER)
        ph_hook_alter_skip(hub, handler);
    else if (handler->exec) /* a C function gets all events from before its removal */
        ph_hook_lose_waiting(hub, handler);
    ph_hook_release_onward(handler, NULL);
    pass_on(hub, handler);
    review_removal(hub, handler);
}
