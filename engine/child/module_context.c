/*
 * What the functions of a module may call: the functions of prochub.h with a struct ph_context. On
 * the child's worker, during one call of such a function.
 */
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/op.h"
#include "engine/base/pool.h"
#include "engine/child/module_child.h"

enum { SHORT_BYTES = 4096 }; /* the most that is copied within a read section */

const char *ph_self(const struct ph_context *context)
{
    return ph_module_child_of(context->self)->id;
}

static bool wants_answer(const struct ph_context *context)
{
    return context->call && !context->replied;
}

static void answer(struct ph_context *context, int code, const char *text, const void *data,
                   size_t length)
{
    if (!wants_answer(context))
        return;
    struct ph_op *op = context->call->op;
    context->call->op = NULL;
    context->replied = true;
    ph_op_set_reply(op, data, length);
    ph_op_complete(op, code, text);
}

void ph_reply(struct ph_context *context, const void *data, size_t length)
{
    answer(context, 0, NULL, data, length);
}

void ph_replyf(struct ph_context *context, const char *format, ...)
{
    if (!wants_answer(context))
        return; /* most messages are casts, so save the formatting */
    char room[1024], *text = room;
    va_list args;
    va_start(args, format);
    int length = vsnprintf(room, sizeof room, format, args);
    va_end(args);
    if (length >= (int)sizeof room) {
        text = ph_alloc((size_t)length + 1);
        va_start(args, format);
        vsnprintf(text, (size_t)length + 1, format, args);
        va_end(args);
    }
    answer(context, 0, NULL, text, length > 0 ? (size_t)length : 0);
    if (text != room)
        ph_free(text);
}

void ph_reply_error(struct ph_context *context, const char *format, ...)
{
    if (!wants_answer(context))
        return; /* most messages are casts, so save the formatting */
    char text[1024];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    answer(context, PH_EFAILED, text, "", 0);
}

void ph_fail(struct ph_context *context, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(context->why, sizeof context->why, format, args);
    va_end(args);
}

/* Not strcmp: its wide loads reach the mailbox behind a short id, and wait for the stores there. */
static bool has_id(const struct ph_child *child, const char *id)
{
    if (child->id_length >= 16)
        return strcmp(child->id, id) == 0;
    for (size_t at = 0; child->id[at] == id[at]; at++)
        if (!id[at])
            return true;
    return false;
}

static __attribute__((noinline)) struct ph_module_child *
look_up_rcu(struct ph_context *context, const char *id, uint64_t retired)
{
    struct ph_child *child = context->host->find_rcu(context->host, id);
    if (!child)
        return NULL;
    struct ph_module_extras *extras = ph_module_extras_of(context->self);
    extras->retired = retired;
    extras->receiver = ph_child_tail(child);
    return extras->receiver;
}

/* The module child with that id on this node, or NULL. Most messages go where the one before went,
 * which spares the lookup. */
static struct ph_module_child *receiver_rcu(struct ph_context *context, const char *id)
{
    const struct ph_module_extras *extras = context->self->extras;
    /* Acquire: pairs with count_retired. */
    uint64_t retired = atomic_load_explicit(&context->host->retired, memory_order_acquire);
    if (extras && extras->receiver && extras->retired == retired &&
        has_id(ph_module_child_of(extras->receiver), id))
        return extras->receiver;
    return look_up_rcu(context, id, retired);
}

static bool takes_directly(struct ph_child *child)
{
    return ph_child_state(child) == PH_STATE_RUNNING && ph_route_is_open(&child->route);
}

static int deliver_rcu(struct ph_sched *sched, struct ph_module_child *receiver, const void *data,
                       size_t length)
{
    struct ph_message_box *box = ph_message_box_create(PH_MESSAGE_CAST, data, length);
    int rc = box ? ph_module_deliver(sched, receiver, box) : -ENOMEM;
    if (rc)
        ph_free(box);
    return rc;
}

/* Delivers a short message to a module child that runs here. The hub's `send` knows all other
 * cases. */
__attribute__((flatten)) int ph_cast(struct ph_context *context, const char *id, const void *data,
                                     size_t length)
{
    struct ph_child_host *host = context->host;
    if (length > SHORT_BYTES)
        return host->send(host, id, data, length);
    ph_rcu_enter();
    struct ph_module_child *receiver = receiver_rcu(context, id);
    bool direct = receiver && takes_directly(ph_module_child_of(receiver));
    int rc = direct ? deliver_rcu(host->sched, receiver, data, length) : 0;
    ph_rcu_exit();
    return direct ? rc : host->send(host, id, data, length);
}

void ph_save(struct ph_context *context, const void *data, size_t length)
{
    if (!context->saved || context->overflow)
        return;
    context->overflow = length > PH_STATE_BYTES_MAX - context->saved->length;
    if (context->overflow)
        return;
    if (context->departs)
        ph_in_transit_add(&context->host->in_transit, context->saved->length,
                          context->saved->length + length);
    ph_text_append_bulk(context->saved, data, length);
}

bool ph_defer(struct ph_context *context, const char *why)
{
    if (!context->saved || context->forced)
        return false;
    context->deferred = true;
    snprintf(context->why, sizeof context->why, "%s", why && *why ? why : "it gave no reason");
    return true;
}

void ph_consent(struct ph_context *context)
{
    struct ph_module_extras *extras = context->self->extras;
    struct ph_child *child = ph_module_child_of(context->self);
    if (!extras || !extras->defers)
        return;
    extras->defers = false;
    /* Relaxed: the number does not change while the instance exists. */
    ph_kind_consents(child, atomic_load_explicit(&child->instance, memory_order_relaxed));
}

static void fire(struct ph_timers_alarm *alarm)
{
    struct ph_module_timer *slot = ph_container_of(alarm, struct ph_module_timer, alarm);
    struct ph_module_timers *timers = slot->timers;
    unsigned bit = 1u << (slot - timers->slots);
    atomic_fetch_or_explicit(&timers->fired, bit, memory_order_acq_rel);
    ph_module_wake(timers->self);
}

static struct ph_module_timers *make_timers(struct ph_module_child *self)
{
    struct ph_module_timers *timers = ph_alloc(sizeof *timers);
    timers->self = self;
    for (unsigned i = 0; i < PH_MODULE_TIMERS_MAX; i++) {
        timers->slots[i].timers = timers;
        timers->slots[i].alarm.fire = fire;
    }
    return timers;
}

int ph_timer(struct ph_context *context, int number, uint64_t delay_ms)
{
    struct ph_module_child *self = context->self;
    if (number < 0 || number >= PH_MODULE_TIMERS_MAX)
        return PH_EUSAGE;
    struct ph_module_extras *extras = ph_module_extras_of(self);
    if (!extras->timers)
        extras->timers = make_timers(self);
    struct ph_timers_alarm *alarm = &extras->timers->slots[number].alarm;
    ph_timers_cancel(ph_module_child_of(self)->host->timers, alarm);
    /* If the timer was due already, that does not count any more. Relaxed: no other data depends on
     * it. */
    atomic_fetch_and_explicit(&extras->timers->fired, ~(1u << number), memory_order_relaxed);
    if (delay_ms != UINT64_MAX)
        ph_timers_set(ph_module_child_of(self)->host->timers, alarm,
                      ph_deadline(ph_now_ms(), delay_ms));
    return 0;
}

/* ---- Extras ---------------------------------------------------------------------------------- */

struct ph_module_extras *ph_module_extras_of(struct ph_module_child *self)
{
    if (!self->extras)
        self->extras = ph_pool_take_zeroed(sizeof *self->extras);
    return self->extras;
}

static void free_if_unused(struct ph_module_child *self)
{
    if (self->extras->loads || self->extras->timers || self->extras->receiver ||
        self->extras->defers)
        return;
    ph_pool_give(self->extras, sizeof *self->extras);
    self->extras = NULL;
}

void ph_module_drop_load(struct ph_module_child *self)
{
    if (!self->extras)
        return;
    ph_text_fini(&self->extras->load);
    self->extras->loads = false;
    free_if_unused(self);
}

void ph_module_drop_extras(struct ph_module_child *self)
{
    if (!self->extras)
        return;
    struct ph_module_timers *timers = self->extras->timers;
    for (unsigned i = 0; timers && i < PH_MODULE_TIMERS_MAX; i++)
        ph_timers_cancel(ph_module_child_of(self)->host->timers, &timers->slots[i].alarm);
    ph_free(timers);
    self->extras->timers = NULL;
    self->extras->receiver = NULL;
    self->extras->defers = false;
    free_if_unused(self);
}
