/*
 * Module children: actors whose state belongs to a module.
 *
 * The actor exists as long as its child, over all instances, so that a restarted child still has
 * its unread messages. The hub gives orders by setting control bits. The actor's run carries them
 * out in ph_module_obey, and reports to the hub:
 *
 *   no instance  START ─▶ running, or with PREPARE a standby instance; messages wait
 *   standby      ACTIVATE ─▶ running; messages and timers wait
 *   running      handles timers and messages, PH_ACTOR_BATCH in a run
 *   any          STOP, a failed handler, a completed SAVE ─▶ no instance
 *
 * The data that the hub and the run share needs no lock. From a `start` to its `down` it belongs to
 * the run, otherwise to the hub: setting the start bit is a release, and the `down` is an event. A
 * run without an instance touches neither the messages nor the state to load.
 */
#include "engine/child/module_child.h"

#include <stdio.h>
#include <string.h>

#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/op.h"
#include "engine/base/pool.h"
#include "engine/child/modules.h"
#include "engine/child/saved_state.h"
#include "engine/spec/spec.h"

/* ---- One instance ---------------------------------------------------------------------------- */

/* Called for each order and message, so only the first byte of `why` is cleared. */
static void init_context(struct ph_context *context, struct ph_module_child *self,
                         struct ph_message_box *call)
{
    context->self = self;
    context->host = ph_module_child_of(self)->host;
    context->call = call;
    context->replied = false;
    context->why[0] = '\0';
    context->saved = NULL;
    context->departs = context->overflow = false;
}

static uint32_t instance_of(const struct ph_module_child *self)
{
    return atomic_load_explicit(&ph_module_child_of(self)->instance, memory_order_relaxed);
}

static const struct ph_module *module_of(const struct ph_module_child *self)
{
    return ph_modules_at(ph_module_child_of(self)->host->modules, self->module_number);
}

/* The state that the next instance loads, or NULL. */
static struct ph_text *load_of(const struct ph_module_child *self)
{
    return self->extras && self->extras->loads ? &self->extras->load : NULL;
}

static void forget_live(struct ph_module_child *self)
{
    /* Release: pairs with slow, where a thread that still sees LIVE relies on the hub to exist. */
    atomic_fetch_and_explicit(&self->control, (uint8_t)~PH_MODULE_LIVE, memory_order_release);
}

/* Leaves a report to the batch. Returns false if there is none. */
static bool gather(struct ph_module_child *self, struct ph_module_turn *turn,
                   enum ph_report_type type)
{
    if (!turn->report)
        return false;
    turn->report->child = ph_module_child_of(self);
    turn->report->instance = instance_of(self);
    turn->report->type = type;
    return true;
}

/* Reports the end of an instance. The hub may free the child right afterwards. */
static void report_down(struct ph_module_child *self, const struct ph_exit *exit)
{
    struct ph_text unused = load_of(self) ? ph_text_take(load_of(self)) : PH_TEXT_INIT;
    ph_module_drop_load(self);
    forget_live(self);
    ph_kind_down(ph_module_child_of(self), instance_of(self), exit, &unused);
}

/* Describes the failure of a module's function. Returns its code, or PH_EFAILED if that is no error
 * code. */
static int explain(struct ph_exit *exit, const struct ph_context *context,
                   const struct ph_module *module, const char *function, int rc)
{
    *exit = (struct ph_exit){.how = PH_EXIT_EXEC, .value = rc < 0 ? rc : PH_EFAILED};
    if (rc > 0 && !context->why[0])
        snprintf(exit->text, sizeof exit->text,
                 "module %.64s: %s failed: it returned %d, and success is 0", module->name,
                 function, rc);
    else
        snprintf(exit->text, sizeof exit->text, "module %.64s: %s failed: %.110s", module->name,
                 function, context->why[0] ? context->why : ph_error_text(exit->value));
    return exit->value;
}

static void free_state(struct ph_module_child *self, const struct ph_module *module)
{
    struct ph_context context;
    init_context(&context, self, NULL);
    ph_module_drop_extras(self);
    if (module->terminate)
        module->terminate(&context, self->state);
    ph_module_drop_extras(self); /* `terminate` may have set a timer */
    self->state = NULL;
}

/* Loads the state that another instance has saved, if there is one, into a new instance. */
static int load(struct ph_module_child *self, const struct ph_module *module, struct ph_exit *exit)
{
    struct ph_context context;
    init_context(&context, self, NULL);
    const struct ph_text *state = load_of(self);
    int rc = PH_EUNSUPPORTED;
    if (!state || (!module->load && !state->length))
        return 0;
    if (module->load)
        rc = module->load(&context, self->state, ph_text_str(state), state->length);
    else
        ph_fail(&context, "it cannot load the %zu bytes that it comes with", state->length);
    if (rc == 0)
        return 0;
    rc = explain(exit, &context, module, "load", rc);
    exit->unloadable = true;
    return rc;
}

static int make_state(struct ph_module_child *self, const struct ph_module *module,
                      const char *args, struct ph_exit *exit)
{
    struct ph_context context;
    init_context(&context, self, NULL);
    int rc = module->init(&context, args, &self->state);
    if (rc) {
        ph_module_drop_extras(self);
        return explain(exit, &context, module, "init", rc);
    }
    return 0;
}

static void drop_instance(struct ph_module_child *self)
{
    ph_module_drop_load(self); /* a standby instance may not have loaded it */
    free_state(self, module_of(self));
    self->life = PH_LIFE_NONE;
}

/* Ends the instance and reports it. */
static void end(struct ph_module_child *self, const struct ph_exit *exit)
{
    drop_instance(self);
    report_down(self, exit);
}

static void stop(struct ph_module_child *self, struct ph_module_turn *turn)
{
    drop_instance(self);
    if (gather(self, turn, PH_REPORT_DOWN))
        forget_live(self);
    else
        report_down(self, NULL);
}

static void tell_role(struct ph_module_child *self, bool active)
{
    struct ph_context context;
    init_context(&context, self, NULL);
    if (module_of(self)->role)
        module_of(self)->role(&context, self->state, active);
}

/* Activates the instance. Ends it if it cannot load its state. */
static void activate(struct ph_module_child *self, struct ph_module_turn *turn)
{
    struct ph_exit exit;
    int rc = load(self, module_of(self), &exit);
    ph_module_drop_load(self);
    if (rc) {
        end(self, &exit);
        return;
    }
    self->life = PH_LIFE_ACTIVE;
    tell_role(self, true);
    if (!gather(self, turn, PH_REPORT_UP))
        ph_kind_up(ph_module_child_of(self), instance_of(self));
}

/* Puts the child's spec and module into `turn`. The children of a batch usually share them. */
static int find_module(struct ph_child *child, struct ph_module_turn *turn, struct ph_exit *exit)
{
    if (turn->module && turn->spec == ph_child_spec_rcu(child))
        return 0;
    struct ph_error error = {0};
    ph_spec_put(turn->spec);
    ph_rcu_enter();
    turn->spec = ph_spec_get(ph_child_spec_rcu(child));
    ph_rcu_exit();
    turn->module = NULL;
    int rc = ph_modules_find(child->host->modules, turn->spec->module, &turn->module, &error);
    if (rc) {
        *exit = (struct ph_exit){.how = PH_EXIT_EXEC, .value = rc};
        snprintf(exit->text, sizeof exit->text, "%.190s", error.text);
        return rc;
    }
    turn->module_number = ph_modules_number(child->host->modules, turn->module);
    return 0;
}

static void begin(struct ph_module_child *self, struct ph_module_turn *turn, bool standby)
{
    struct ph_exit exit;
    atomic_store_explicit(&self->handled, 0, memory_order_relaxed);
    atomic_fetch_or_explicit(&self->control, PH_MODULE_LIVE, memory_order_relaxed);
    if (find_module(ph_module_child_of(self), turn, &exit) ||
        make_state(self, turn->module, turn->spec->args ? turn->spec->args : "", &exit)) {
        report_down(self, &exit); /* the state to load goes back to the hub */
        return;
    }
    self->module_number = turn->module_number;
    self->life = PH_LIFE_STANDBY;
    if (!standby) {
        activate(self, turn);
        return;
    }
    tell_role(self, false);
    if (!gather(self, turn, PH_REPORT_STANDBY))
        ph_kind_prepared(ph_module_child_of(self), instance_of(self));
}

/* Has the module write `context->saved`. Returns 0, or a code with the reason in `exit`. */
static int write_state(struct ph_context *context, struct ph_exit *exit)
{
    const struct ph_module *module = module_of(context->self);
    context->deferred = false;
    int rc = module->save ? module->save(context, context->self->state) : 0;
    if (context->overflow && !context->deferred) {
        ph_fail(context, "the state is larger than %d bytes", PH_STATE_BYTES_MAX);
        rc = PH_ELIMIT;
    }
    return rc ? explain(exit, context, module, "save", rc) : 0;
}

static void snapshot(struct ph_module_child *self)
{
    struct ph_text state = PH_TEXT_INIT;
    struct ph_context context;
    struct ph_exit exit;
    init_context(&context, self, NULL);
    context.saved = &state;
    context.forced = true;
    if (write_state(&context, &exit) == 0)
        ph_kind_snapshot(ph_module_child_of(self), instance_of(self), &state);
    else if (context.overflow)
        ph_kind_snapshot_too_large(ph_module_child_of(self), instance_of(self), exit.text);
    else
        ph_kind_no_snapshot(ph_module_child_of(self), instance_of(self), exit.text);
    ph_text_fini(&state);
}

static void report_not_saved(const struct ph_context *context, const struct ph_exit *exit)
{
    struct ph_module_child *self = context->self;
    if (context->deferred) {
        ph_module_extras_of(self)->defers = true;
        ph_kind_deferred(ph_module_child_of(self), instance_of(self), context->why);
    } else {
        ph_kind_not_saved(ph_module_child_of(self), instance_of(self), exit->text);
    }
}

/* Reports the end of an instance with its state, which is moved. After a copy the hub needs the
 * hashes of its blocks. */
static void report_saved(struct ph_module_child *self, struct ph_module_turn *turn,
                         struct ph_text *state, bool copied)
{
    struct ph_block_hashes hashes =
        copied ? ph_block_hashes_of(state) : (struct ph_block_hashes){0};
    forget_live(self);
    if (copied || !gather(self, turn, PH_REPORT_DOWN)) {
        ph_kind_down_saved(ph_module_child_of(self), instance_of(self), state, &hashes);
        return;
    }
    if (!state->data) /* an empty state differs from none */
        ph_text_put(state, "");
    turn->report->state = *state;
}

/* Saves the instance's state and ends it. If saving fails, or if the state has `copy_from` bytes or
 * more, the instance continues. `state` may contain memory for the result. */
static void save(struct ph_module_child *self, struct ph_module_turn *turn, uint64_t copy_from,
                 struct ph_text state, bool forced)
{
    struct ph_in_transit *transit = &ph_module_child_of(self)->host->in_transit;
    bool copied = state.data; /* a copy went ahead, so the hub has counted its bytes */
    struct ph_context context;
    struct ph_exit exit;
    if (ph_in_transit_is_full(transit) && !forced && !copied && module_of(self)->save) {
        ph_kind_crowded(ph_module_child_of(self), instance_of(self));
        return;
    }
    init_context(&context, self, NULL);
    context.saved = &state;
    context.forced = forced;
    context.departs = !copied;
    bool saved = write_state(&context, &exit) == 0 && !context.deferred;
    bool ends = saved && state.length < copy_from;
    if (ends)
        drop_instance(self); /* before the bytes stop counting here, since it may take long */
    ph_in_transit_written(transit, context.departs ? state.length : 0);
    if (ends) {
        report_saved(self, turn, &state, copied);
    } else if (saved) {
        ph_kind_copied(ph_module_child_of(self), instance_of(self), &state);
    } else {
        ph_text_fini(&state);
        report_not_saved(&context, &exit);
    }
}

static struct ph_module_demand *take_demands(struct ph_module_child *self)
{
    /* Acquire: pairs with demand_with. */
    return atomic_exchange_explicit(&self->demands, NULL, memory_order_acquire);
}

static void free_demands(struct ph_module_demand *demand)
{
    for (struct ph_module_demand *next; demand; demand = next) {
        next = demand->next;
        ph_saved_state_put(demand->saved_state);
        ph_text_fini(&demand->room);
        ph_pool_give(demand, sizeof *demand);
    }
}

void ph_module_drop_demands(struct ph_module_child *self)
{
    if (atomic_load_explicit(&self->demands, memory_order_relaxed))
        free_demands(take_demands(self));
}

/* Merges the state of another instance into the present one. If the module refuses, the hub still
 * has that state. */
static void merge(struct ph_module_child *self, const struct ph_saved_state *saved_state)
{
    struct ph_context context;
    init_context(&context, self, NULL);
    struct ph_exit exit = {0};
    int rc = PH_EUNSUPPORTED;
    const struct ph_merge_info info = {
        .from = saved_state->from,
        .ran_ms = saved_state->stays_ms,
        .other_ran_ms = saved_state->ran_ms,
        .updates = atomic_load_explicit(&self->handled, memory_order_relaxed),
        .other_updates = saved_state->updates,
    };
    if (module_of(self)->merge)
        rc = module_of(self)->merge(&context, self->state, saved_state->state, saved_state->length,
                                    &info);
    if (rc == PH_EUNSUPPORTED)
        snprintf(exit.text, sizeof exit.text, "module %.64s does not merge states%s%.100s",
                 module_of(self)->name, context.why[0] ? ": " : "", context.why);
    else if (rc)
        rc = explain(&exit, &context, module_of(self), "merge", rc);
    ph_kind_merged(ph_module_child_of(self), instance_of(self), rc, exit.text);
}

/* ---- Messages -------------------------------------------------------------------------------- */

static __attribute__((noinline)) void end_by(struct ph_context *context, int rc)
{
    struct ph_exit exit = {.how = PH_EXIT_FAILED, .value = rc};
    if (rc == PH_HANDLER_STOP)
        exit = (struct ph_exit){.how = PH_EXIT_CODE};
    else if (context->why[0])
        snprintf(exit.text, sizeof exit.text, "%s", context->why);
    else if (rc < 0)
        snprintf(exit.text, sizeof exit.text, "handler returned %d (%s)", rc, ph_error_text(rc));
    else
        snprintf(exit.text, sizeof exit.text, "handler returned %d, which is no code", rc);
    exit.unasked = true;
    end(context->self, &exit);
}

/* Ends the instance if its handler returned anything but PH_HANDLER_OK. Returns true if it
 * continues. */
static bool judge(struct ph_context *context, int rc)
{
    if (rc != PH_HANDLER_OK)
        end_by(context, rc);
    return rc == PH_HANDLER_OK;
}

/* Relaxed: there is one writer, and readers only need the number. */
static void count_handled(struct ph_module_child *self)
{
    atomic_store_explicit(&self->handled,
                          atomic_load_explicit(&self->handled, memory_order_relaxed) + 1,
                          memory_order_relaxed);
}

static bool handle(struct ph_context *context, const struct ph_module *module,
                   struct ph_message_box *box)
{
    struct ph_module_child *self = context->self;
    context->call = box->op ? box : NULL;
    context->replied = false;
    context->why[0] = '\0';
    const struct ph_message message = {
        .type = box->type,
        .data = box->data,
        .length = box->length,
    };
    count_handled(self);
    int rc = module->handle(context, self->state, &message);
    if (context->call && !context->replied) {
        ph_op_complete(box->op, PH_EFAILED,
                       rc < 0 ? "the child failed while it handled the call" : "it gave no reply");
        box->op = NULL;
    }
    ph_message_box_destroy(box, 0, NULL);
    return judge(context, rc);
}

static bool lease_is_over(const struct ph_module_child *self)
{
    return !ph_lease_holds(&ph_module_child_of(self)->host->lease, ph_now_ms());
}

/* Relaxed: the hub wakes the actor after each order. */
static bool has_orders(const struct ph_module_child *self)
{
    return atomic_load_explicit(&self->control, memory_order_relaxed) & ~PH_MODULE_LIVE;
}

static unsigned due_timers(const struct ph_module_child *self)
{
    struct ph_module_timers *timers = self->extras ? self->extras->timers : NULL;
    return timers ? atomic_load_explicit(&timers->fired, memory_order_relaxed) : 0;
}

/* Handles the timers that are due. `leased`: checks the lease before each. Returns false if the
 * instance has ended or must wait. */
static __attribute__((noinline)) bool handle_timers(struct ph_module_child *self, bool leased)
{
    for (unsigned due = due_timers(self); due; due &= due - 1) {
        int number = __builtin_ctz(due);
        if (leased && lease_is_over(self))
            return false;
        /* Acquire: the handler sees everything that was written before its timer was set. An
         * earlier handler may have cancelled this timer. */
        if (!(atomic_fetch_and_explicit(&self->extras->timers->fired, ~(1u << number),
                                        memory_order_acq_rel) &
              1u << number))
            continue;
        struct ph_context context;
        init_context(&context, self, NULL);
        const struct ph_message message = {
            .type = PH_MESSAGE_TIMER,
            .timer = number,
            .data = "",
        };
        count_handled(self);
        if (!judge(&context, module_of(self)->handle(&context, self->state, &message)))
            return false;
    }
    return true;
}

/* A stop cancels a start that has not begun, and comes
 * before all other orders. */
bool ph_module_obey(struct ph_module_child *self, struct ph_module_turn *turn)
{
    unsigned control =
        atomic_fetch_and_explicit(&self->control, PH_MODULE_LIVE, memory_order_acq_rel);
    unsigned orders = control & ~(unsigned)(PH_MODULE_LIVE | PH_MODULE_STANDBY);
    if (orders & (orders - 1)) /* a second report would overtake one that the batch keeps */
        turn->report = NULL;
    switch (control & (PH_MODULE_START | PH_MODULE_STOP)) {
    case PH_MODULE_START:
        begin(self, turn, control & PH_MODULE_STANDBY);
        break;
    case PH_MODULE_STOP:
        if (self->life)
            stop(self, turn);
        break;
    case PH_MODULE_START | PH_MODULE_STOP:
        ph_module_drop_load(self);
        report_down(self, NULL);
        break;
    default:
        break;
    }
    if (control & PH_MODULE_ACTIVATE && self->life) /* not after a stop */
        activate(self, turn);
    struct ph_module_demand *demands =
        control & (PH_MODULE_MERGE | PH_MODULE_COPY) ? take_demands(self) : NULL;
    for (struct ph_module_demand *demand = demands; demand && self->life; demand = demand->next)
        if (demand->saved_state)
            merge(self, demand->saved_state);
        else if (demand->snapshot)
            snapshot(self);
    if (control & PH_MODULE_SAVE && self->life)
        save(self, turn, UINT64_MAX, PH_TEXT_INIT, false);
    for (struct ph_module_demand *demand = demands; demand && self->life; demand = demand->next)
        if (!demand->saved_state && !demand->snapshot)
            save(self, turn, demand->copy_from, ph_text_take(&demand->room), demand->forced);
    free_demands(demands);
    return self->life == PH_LIFE_ACTIVE && (ph_mailbox_has_more(&self->mail) || due_timers(self));
}

static __attribute__((noinline)) void obey_alone(struct ph_module_child *self)
{
    struct ph_module_turn turn = {0};
    ph_module_obey(self, &turn);
    ph_spec_put(turn.spec);
}

/* The way of a message is inlined in full. What is rare on it is marked noinline. */
static __attribute__((flatten)) bool run(struct ph_actor *actor)
{
    struct ph_module_child *self = ph_container_of(actor, struct ph_module_child, actor);
    if (has_orders(self))
        obey_alone(self);
    if (self->life != PH_LIFE_ACTIVE)
        return false; /* unread messages wait for the next instance or its activation */
    /* Most hubs have no lease, and then no clock is read. A first lease is respected from the next
     * batch on. */
    bool leased = ph_lease_end_ms(&ph_module_child_of(self)->host->lease) != UINT64_MAX;
    if (due_timers(self) && !handle_timers(self, leased))
        return false;
    const struct ph_module *module = module_of(self);
    struct ph_context context;
    init_context(&context, self, NULL);
    for (unsigned i = 0; i < PH_ACTOR_BATCH; i++) {
        if (leased && lease_is_over(self))
            return false; /* until kind_resume */
        struct ph_message_box *box = ph_mailbox_take(&self->mail);
        if (!box)
            return ph_mailbox_has_more(&self->mail);
        if (!handle(&context, module, box) || !ph_mailbox_has_more(&self->mail))
            return false;
        if (has_orders(self)) /* a backlog must not use up the time for a stop or save */
            break;
    }
    return true;
}

/* Frees the child, which nobody can find any more. Unread messages are refused. */
static void dead(struct ph_actor *actor)
{
    struct ph_module_child *self = ph_container_of(actor, struct ph_module_child, actor);
    ph_mailbox_clear(&self->mail, PH_EGONE, "the child was stopped before it read the message");
    ph_module_drop_load(self);
    ph_module_drop_demands(self);
    ph_child_free(ph_module_child_of(self));
}

static void slow(struct ph_actor *actor, uint64_t ms)
{
    struct ph_module_child *self = ph_container_of(actor, struct ph_module_child, actor);
    char text[96];
    snprintf(text, sizeof text, "a handler has been running for %llu ms; a spare worker stepped in",
             (unsigned long long)ms);
    /* This is the watchdog's thread. The hub exists as long as the instance, and at least until the
     * end of this read section. */
    ph_rcu_enter();
    if (atomic_load_explicit(&self->control, memory_order_acquire) & PH_MODULE_LIVE)
        ph_kind_note(ph_module_child_of(self), "handler_slow", text);
    ph_rcu_exit();
}

const struct ph_actor_class ph_module_actor_class = {
    .lane = PH_LANE_USER,
    .run = run,
    .dead = dead,
    .slow = slow,
};
