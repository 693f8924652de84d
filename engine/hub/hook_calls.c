/*
 * The order in which handlers are told of an event, and what happens to calls that are dropped. See
 * hooks_inside.h for the states of a call.
 */
#include <stdio.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/hub/hooks_inside.h"
#include "engine/spec/spec.h"

enum {
    BURST_GAP_MS = 1000,      /* a burst ends when no call was dropped for this time … */
    BURST_MAX_MS = 60 * 1000, /* … and is recorded after this time at the latest */
    /* In a batch a slow call holds back the results of earlier ones. So batches are only for a
     * backlog of this many calls. */
    BACKLOG = 16,
};

/* ---- Calls and lines ------------------------------------------------------------------------ */

static struct ph_hook_news *create_news(const struct ph_hub *hub, const char *fields)
{
    size_t length = strlen(fields);
    struct ph_hook_news *news = ph_alloc(sizeof *news + length + 1);
    news->refs = 1;
    news->now_ms = hub->now_ms;
    news->before = hub->hooks.next_number;
    memcpy(news->fields, fields, length + 1);
    return news;
}

static void put_news(struct ph_hook_news *news)
{
    if (--news->refs == 0)
        ph_free(news);
}

struct ph_hook_waiting *ph_hook_call_create(struct ph_hub *hub, const char *fields)
{
    struct ph_hook_waiting *call = ph_alloc(sizeof *call);
    call->news = create_news(hub, fields);
    return call;
}

void ph_hook_call_destroy(struct ph_hook_waiting *call)
{
    put_news(call->news);
    ph_spec_put(call->spec);
    ph_free(call);
}

void ph_hook_line_init(struct ph_hook_line *line)
{
    line->first = NULL;
    line->last = &line->first;
}

static void append(struct ph_hook_line *line, struct ph_hook_waiting *call)
{
    call->next = NULL;
    *line->last = call;
    line->last = &call->next;
}

struct ph_hook_waiting *ph_hook_line_take(struct ph_hook_line *line)
{
    struct ph_hook_waiting *first = line->first;
    if (!first)
        return NULL;
    line->first = first->next;
    if (!line->first)
        line->last = &line->first;
    return first;
}

/* ---- Dropped calls --------------------------------------------------------------------------- */

void ph_hook_tell_dropped(struct ph_hub *hub, struct ph_hook_handler *handler)
{
    ph_wheel_cancel(&hub->wheel, &handler->burst.timer);
    if (!handler->untold)
        return;
    ph_hub_record(hub, "hook_dropped", "", 0, "%s on %s: not called for %llu event%s: %s",
                  handler->id, handler->name, (unsigned long long)handler->untold,
                  handler->untold == 1 ? "" : "s", handler->why_dropped);
    handler->untold = 0;
}

static void burst_may_be_over(struct ph_hub *hub, struct ph_hub_timer *timer)
{
    struct ph_hook_handler *handler = ph_container_of(timer, struct ph_hook_handler, burst);
    uint64_t over_ms = handler->dropped_ms + BURST_GAP_MS;
    uint64_t latest_ms = handler->untold_ms + BURST_MAX_MS;
    if (over_ms > latest_ms)
        over_ms = latest_ms;
    if (hub->now_ms < over_ms)
        ph_wheel_add(&hub->wheel, &timer->timer, over_ms);
    else
        ph_hook_tell_dropped(hub, handler);
}

void ph_hook_drop(struct ph_hub *hub, struct ph_hook_handler *handler, uint32_t count,
                  const char *why)
{
    if (!handler->untold) {
        handler->untold_ms = hub->now_ms;
        handler->burst.fire = burst_may_be_over;
        ph_wheel_add(&hub->wheel, &handler->burst.timer, hub->now_ms + BURST_GAP_MS);
    }
    handler->dropped += count;
    handler->untold += count;
    handler->dropped_ms = hub->now_ms;
    handler->why_dropped = why;
}

/* ---- Running --------------------------------------------------------------------------------- */

static int do_nothing(void *arg, const struct ph_hook_call *call)
{
    (void)arg;
    (void)call;
    return 0;
}

/* The handler is spared such a call. It takes the usual way all the same, so that many of them do
 * not end in one step. */
bool ph_hook_is_needless(const struct ph_hook_waiting *call)
{
    return call->child && ph_child_state(call->child) == PH_STATE_STOPPING;
}

void ph_hook_hasten_needless(struct ph_hook_line *line, struct ph_hook_waiting **from)
{
    struct ph_hook_waiting *call = *from, *next;
    struct ph_hook_line rest;
    ph_hook_line_init(&rest);
    line->last = from;
    for (; call; call = next) {
        next = call->next;
        append(ph_hook_is_needless(call) ? line : &rest, call);
    }
    *line->last = rest.first;
    if (rest.first)
        line->last = rest.last;
}

static uint32_t fill_batch(const struct ph_hook_handler *handler, struct ph_hook_item *items)
{
    bool many = handler->waiting >= BACKLOG && (handler->function || handler->spared);
    uint32_t count = 0, most = many ? PH_HOOK_BATCH_MAX : 1;
    for (const struct ph_hook_waiting *call = handler->line.first;
         call && count < most && ph_hook_is_needless(call) == handler->spared; call = call->next)
        items[count++] = (struct ph_hook_item){
            .fields = call->news->fields, .alter = call->spec, .now_ms = call->news->now_ms};
    return count;
}

void ph_hook_run_first(struct ph_hub *hub, struct ph_hook_handler *handler)
{
    struct ph_hook_item items[PH_HOOK_BATCH_MAX];
    handler->spared = ph_hook_is_needless(handler->line.first);
    handler->offered = fill_batch(handler, items);
    struct ph_hook_request request = {
        .handler = handler->number,
        .hook = handler->name,
        .items = items,
        .count = handler->offered,
        .exec = handler->spared ? NULL : handler->exec,
        .function = handler->spared ? do_nothing : handler->function,
        .arg = handler->arg,
        .timeout_ms = handler->timeout_ms,
        .task = &handler->task,
    };
    handler->calls += !handler->spared;
    handler->stalls = 0;
    ph_wheel_add(&hub->wheel, &handler->deadline.timer,
                 ph_deadline(hub->now_ms, handler->timeout_ms));
    hub->ports.exec->hook(hub->ports.context, &request);
}

void ph_hook_let_go(struct ph_hub *hub, struct ph_hook_handler *handler)
{
    if (handler->task)
        hub->ports.exec->unhook(hub->ports.context, handler->task);
    handler->task = NULL;
}

/* ---- The next handler ------------------------------------------------------------------------ */

/* A handler that is being removed stays in the chain while it has older events to get or to pass
 * on, which a later one must not overtake. */
static bool is_in_chain(const struct ph_hook_handler *handler)
{
    return !handler->removing || handler->coming || handler->onward.events.count;
}

/* The first handler from `at` on that is to be told of the event. */
static struct ph_hook_handler *find(struct ph_hook_handler *at, int hook, const char *name,
                                    const struct ph_hook_news *news)
{
    while (at && (at->hook != hook || !is_in_chain(at) || at->number >= news->before ||
                  (hook < 0 && strcmp(at->name, name) != 0)))
        at = at->next;
    return at;
}

static struct ph_hook_handler *behind(const struct ph_hook_handler *handler,
                                      const struct ph_hook_news *news)
{
    return find(handler->next, handler->hook, handler->name, news);
}

static void lose_oldest(struct ph_hub *hub, struct ph_hook_handler *handler, const char *why)
{
    struct ph_hook_waiting *running = handler->line.first, *oldest = running->next;
    running->next = oldest->next;
    if (!running->next)
        handler->line.last = &running->next;
    handler->waiting--;
    hub->hooks.busy--;
    ph_hook_drop(hub, handler, 1, why);
    ph_hook_call_destroy(oldest);
}

void ph_hook_lose_waiting(struct ph_hub *hub, struct ph_hook_handler *handler)
{
    if (handler->coming)
        ph_hook_drop(hub, handler, handler->coming, "it was removed");
    handler->coming = 0;
    for (struct ph_hook_waiting *call = handler->line.first; call; call = call->next)
        call->news->exempt = true;
    while (handler->waiting > 1)
        lose_oldest(hub, handler, "it was removed");
}

void ph_hook_enqueue(struct ph_hub *hub, struct ph_hook_handler *handler,
                     struct ph_hook_waiting *call)
{
    bool bounded = !handler->function && !call->child && !call->news->exempt;
    if (bounded && handler->waiting >= PH_HOOK_BACKLOG_MAX)
        lose_oldest(hub, handler, "more waited than its queue holds");
    append(&handler->line, call);
    handler->waiting++;
    hub->hooks.busy++;
    if (!handler->offered)
        ph_hook_run_first(hub, handler);
}

static void add_call(struct ph_hub *hub, struct ph_hook_handler *handler, struct ph_hook_news *news)
{
    handler->coming--;
    if (hub->hooks.over) {
        ph_hook_drop(hub, handler, 1, "the hub ended");
        return;
    }
    struct ph_hook_waiting *call = ph_alloc(sizeof *call);
    call->news = news;
    news->refs++;
    call->onward = handler->onward.passed + handler->onward.events.count;
    ph_hook_enqueue(hub, handler, call);
}

/* Removes the oldest event, which has to be released. The caller gets its reference. */
static struct ph_hook_news *take_onward(struct ph_hook_handler *handler)
{
    struct ph_hook_news *news = ph_fifo_take(&handler->onward.events);
    handler->onward.passed++;
    news->exempt |= handler->removing && handler->function;
    return news;
}

/* Tells the handler of an event, whose reference is moved. Nobody waits for a handler that is late
 * or being removed: the next one gets an event at once, the oldest that it lacks. */
static void tell(struct ph_hub *hub, struct ph_hook_handler *handler, struct ph_hook_news *news)
{
    for (; handler; handler = behind(handler, news)) {
        if (handler->coming)
            add_call(hub, handler, news);
        if (hub->hooks.over || !behind(handler, news))
            continue;
        ph_fifo_put(&handler->onward.events, news);
        if (!handler->late && !handler->removing)
            return;
        ph_hook_release_onward(handler, NULL);
        news = take_onward(handler);
    }
    put_news(news);
}

void ph_hook_release_onward(struct ph_hook_handler *handler, const struct ph_hook_waiting *call)
{
    struct ph_hook_onward *onward = &handler->onward;
    uint64_t until = call ? call->onward : onward->passed + onward->events.count;
    if (until > onward->released)
        onward->released = until;
}

bool ph_hook_pass_on(struct ph_hub *hub, struct ph_hook_handler *handler, uint64_t most)
{
    for (; most && handler->onward.passed < handler->onward.released; most--) {
        struct ph_hook_news *news = take_onward(handler);
        tell(hub, behind(handler, news), news);
    }
    return handler->onward.passed < handler->onward.released;
}

void ph_hook_onward_fini(struct ph_hook_onward *onward)
{
    while (onward->events.count)
        put_news(ph_fifo_take(&onward->events));
    ph_fifo_fini(&onward->events);
}

static void fire(struct ph_hub *hub, int hook, const char *name, const char *fields)
{
    struct ph_hook_news *news = create_news(hub, fields);
    struct ph_hook_handler *first = find(hub->hooks.handlers, hook, name, news);
    for (struct ph_hook_handler *at = first; at; at = behind(at, news))
        at->coming += !at->removing;
    tell(hub, first, news);
}

bool ph_hooks_wanted(const struct ph_hub *hub, enum ph_hook hook)
{
    return hub->hooks.interested[hook] > 0;
}

void ph_hooks_fire(struct ph_hub *hub, enum ph_hook hook, const char *fields)
{
    if (ph_hooks_wanted(hub, hook))
        fire(hub, (int)hook, "", fields);
}

void ph_hooks_fire_members(struct ph_hub *hub, enum ph_hook hook,
                           const struct ph_hook_member *members)
{
    struct ph_text fields = PH_TEXT_INIT;
    for (const struct ph_hook_member *at = members; at->key; at++) {
        ph_text_printf(&fields, "%s\"%s\":", at == members ? "" : ",", at->key);
        if (at->is_number)
            ph_text_printf(&fields, "%llu", (unsigned long long)at->number);
        else if (at->text)
            ph_text_json(&fields, at->text, strlen(at->text));
        else
            ph_text_put(&fields, "null");
    }
    ph_hooks_fire(hub, hook, ph_text_str(&fields));
    ph_text_fini(&fields);
}

static bool listens_to(const struct ph_hook_handler *handler, const char *name)
{
    return ph_hook_hears_custom(handler) && !handler->removing && strcmp(handler->name, name) == 0;
}

void ph_hooks_fire_custom(struct ph_hub *hub, const struct ph_record *record)
{
    const struct ph_hook_handler *first = hub->hooks.handlers;
    while (first && !listens_to(first, record->type))
        first = first->next;
    if (!first)
        return; /* nobody listens to this name, so its fields are not needed */
    struct ph_text fields = PH_TEXT_INIT;
    ph_text_printf(&fields,
                   "\"seq\":%llu,\"priority\":%u,\"payload\":", (unsigned long long)record->seq,
                   record->priority);
    ph_text_json(&fields, record->text, strlen(record->text));
    fire(hub, first->hook, record->type, ph_text_str(&fields));
    ph_text_fini(&fields);
}

/* ---- Results --------------------------------------------------------------------------------- */

void ph_hook_note_failure(struct ph_hub *hub, struct ph_hook_handler *handler, const char *why)
{
    handler->failures++;
    snprintf(handler->last_error, sizeof handler->last_error, "%.*s",
             (int)sizeof handler->last_error - 1, why);
    ph_hub_record(hub, "hook_failed", "", 0, "%s on %s: %s", handler->id, handler->name, why);
}

/* ---- The end of the hub ---------------------------------------------------------------------- */

void ph_hook_fail_removal(struct ph_hub *hub, struct ph_hook_handler *handler)
{
    ph_hub_finish_op(hub, handler->removal, PH_ETIMEOUT,
                     "the hub has ended, and the handler may still run");
    handler->removal = NULL;
}

/* Drops all calls of a handler at the end of the hub. Called for each handler in order. The next
 * ones are told as usual, which counts the event as dropped for them too. */
static void give_up(struct ph_hub *hub, struct ph_hook_handler *handler)
{
    struct ph_hook_waiting *call;
    ph_wheel_cancel(&hub->wheel, &handler->deadline.timer);
    if (handler->offered && !handler->late && !handler->spared)
        ph_hook_note_failure(hub, handler, "it still ran when the hub ended");
    handler->late = handler->offered > 0;
    ph_hook_fail_removal(hub, handler);
    ph_hook_let_go(hub, handler);
    hub->hooks.busy -= ph_wheel_is_armed(&handler->passing.timer);
    ph_wheel_cancel(&hub->wheel, &handler->passing.timer);
    ph_hook_release_onward(handler, NULL);
    ph_hook_pass_on(hub, handler, UINT64_MAX);
    while ((call = ph_hook_line_take(&handler->line))) {
        if (!handler->offered)
            ph_hook_drop(hub, handler, 1, "the hub ended");
        handler->offered = 0; /* only the first call is sure to have been made */
        hub->hooks.busy--;
        ph_hook_call_destroy(call);
    }
    handler->waiting = 0;
}

static void end_late(struct ph_hub *hub, struct ph_hub_timer *timer)
{
    (void)timer;
    hub->hooks.over = true;
    for (struct ph_hook_handler *handler = hub->hooks.handlers; handler; handler = handler->next)
        give_up(hub, handler);
}

bool ph_hooks_have_ended(struct ph_hub *hub)
{
    struct ph_hooks *hooks = &hub->hooks;
    if (hooks->busy && !ph_wheel_is_armed(&hooks->end.timer)) {
        hooks->end.fire = end_late;
        ph_wheel_add(&hub->wheel, &hooks->end.timer, hub->now_ms + PH_HOOKS_END_MS);
    }
    if (hooks->busy)
        return false;
    ph_wheel_cancel(&hub->wheel, &hooks->end.timer);
    ph_wheel_cancel(&hub->wheel, &hooks->release.timer);
    for (struct ph_hook_handler *handler = hooks->handlers; handler; handler = handler->next)
        ph_hook_tell_dropped(hub, handler);
    return true;
}
