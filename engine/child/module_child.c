/* The kind of module children: takes the orders of the hub and the messages of any thread, and
 * leaves them for the child's actor (module_run.c). */
#include "engine/child/module_child.h"

#include "engine/base/pool.h"
#include "engine/child/module_batch.h"
#include "engine/child/modules.h"
#include "engine/child/saved_state.h"
#include "engine/spec/spec.h"

static int kind_check(const struct ph_child_host *host, const struct ph_spec *spec,
                      struct ph_error *error)
{
    const struct ph_module *module;
    return ph_modules_find(host->modules, spec->module, &module, error);
}

static void kind_init(struct ph_child *child)
{
    struct ph_module_child *self = ph_child_tail(child);
    ph_actor_init(&self->actor, &ph_module_actor_class);
    self->words = child->tail_words;
}

static void kind_fini(struct ph_child *child)
{
    struct ph_module_child *self = ph_child_tail(child);
    ph_sched_kill(child->host->sched, &self->actor);
}

static void start(struct ph_module_child *self, uint8_t how)
{
    ph_module_drop_demands(self);
    /* A stop that came too late for the previous instance is dropped. Release: the run that sees
     * the bit also sees the number of the instance. */
    atomic_store_explicit(&self->control, PH_MODULE_START | how, memory_order_release);
    ph_module_batch_add(self);
}

static bool kind_can_prepare(const struct ph_spec *spec)
{
    (void)spec;
    return true;
}

static void set_load(struct ph_module_child *self, struct ph_text *state)
{
    struct ph_module_extras *extras = ph_module_extras_of(self);
    ph_text_fini(&extras->load);
    extras->load = ph_text_take(state);
    extras->loads = true;
}

static void demand(struct ph_module_child *self, uint8_t what)
{
    /* Release: pairs with the acquire in ph_module_obey. */
    atomic_fetch_or_explicit(&self->control, what, memory_order_acq_rel);
    ph_module_batch_add(self);
}

static void demand_with(struct ph_module_child *self, uint8_t what, struct ph_order *order)
{
    struct ph_module_demand *added = ph_pool_take(sizeof *added);
    *added = (struct ph_module_demand){
        .saved_state = order->saved_state ? ph_saved_state_get(order->saved_state) : NULL,
        .copy_from = order->type == PH_ORDER_SAVE ? UINT64_MAX : order->copy_from,
        .forced = order->forced,
        .snapshot = order->type == PH_ORDER_SNAPSHOT,
        .room = ph_text_take(&order->text),
    };
    /* Release: pairs with take_demands. */
    while (!atomic_compare_exchange_weak_explicit(&self->demands, &added->next, added,
                                                  memory_order_release, memory_order_relaxed))
        continue;
    demand(self, what);
}

static int kind_order(struct ph_child *child, struct ph_order *order)
{
    struct ph_module_child *self = ph_child_tail(child);
    switch (order->type) {
    case PH_ORDER_START:
        start(self, 0);
        break;
    case PH_ORDER_PREPARE:
        start(self, PH_MODULE_STANDBY);
        break;
    case PH_ORDER_LOAD:
        set_load(self, &order->text);
        break;
    case PH_ORDER_ACTIVATE:
        if (order->text.length)
            set_load(self, &order->text);
        demand(self, PH_MODULE_ACTIVATE);
        break;
    case PH_ORDER_STOP:
    case PH_ORDER_KILL: /* a thread cannot be killed: the instance ends when its handler returns */
        demand(self, PH_MODULE_STOP);
        break;
    case PH_ORDER_SAVE:
        if (order->forced)
            demand_with(self, PH_MODULE_COPY, order);
        else
            demand(self, PH_MODULE_SAVE);
        break;
    case PH_ORDER_COPY:
    case PH_ORDER_SNAPSHOT:
        demand_with(self, PH_MODULE_COPY, order);
        break;
    case PH_ORDER_MERGE:
        demand_with(self, PH_MODULE_MERGE, order);
        break;
    case PH_ORDER_CANCEL_SAVE: /* a demand is never taken back */
    case PH_ORDER_FORCE_SAVE:  /* after a refusal it is asked again at once */
    case PH_ORDER_RENEW:       /* the child contains its epoch */
    case PH_ORDER_UPDATE:      /* the child contains its spec */
    case PH_ORDER_UNLOAD:      /* modules keep nothing after the end of an instance */
        break;
    case PH_ORDER_SIGNAL:
        return PH_EUNSUPPORTED;
    }
    return 0;
}

/* The hub is the reader here. Without an instance the actor's run reads no messages. */
static void kind_forward(struct ph_child *child, struct ph_queue *into)
{
    struct ph_module_child *self = ph_child_tail(child);
    ph_mailbox_forward(&self->mail, into);
}

static void kind_resume(struct ph_child *child)
{
    ph_module_wake(ph_child_tail(child));
}

static int kind_deliver(struct ph_child *child, struct ph_message_box *box)
{
    return ph_module_deliver(child->host->sched, ph_child_tail(child), box);
}

static void kind_inspect(const struct ph_child *child, struct ph_child_info *info)
{
    struct ph_module_child *self = ph_child_tail(child);
    info->handled = atomic_load_explicit(&self->handled, memory_order_relaxed);
    info->queue = ph_mailbox_count(&self->mail);
}

const struct ph_kind ph_kind_module = {
    .counts_work = true,
    .name = "module",
    .child_bytes = sizeof(struct ph_module_child),
    .check = kind_check,
    .loads_once = true,
    .may_lack = ph_module_may_lack,
    .look = ph_module_look,
    .init = kind_init,
    .fini = kind_fini,
    .order = kind_order,
    .can_prepare = kind_can_prepare,
    .forward = kind_forward,
    .resume = kind_resume,
    .deliver = kind_deliver,
    .inspect = kind_inspect,
};
