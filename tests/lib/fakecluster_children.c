#include "tests/lib/fakecluster_children.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/op.h"
#include "engine/child/saved_state.h"
#include "tests/lib/ballast.h"
#include "tests/lib/fakecluster.h"

static struct fc_node *node_of(const struct ph_child *child)
{
    return ph_container_of(child->host, struct fc_node, fake.hub.child_host);
}

static struct ph_event *report(struct ph_child *child, enum ph_event_type type)
{
    struct ph_event *event = ph_event_create(type);
    event->child.child = child;
    event->child.instance = atomic_load_explicit(&child->instance, memory_order_relaxed);
    fc_post_event(&node_of(child)->fake.hub, event);
    return event;
}

static void kid_init(struct ph_child *child)
{
    ph_queue_init(&((struct fc_kid *)ph_child_tail(child))->unread);
}

static struct ph_message_box *next_unread(struct ph_queue *queue)
{
    struct ph_queue_node *node;
    if (ph_queue_pop(queue, &node) != PH_QUEUE_OK)
        return NULL;
    return ph_container_of(node, struct ph_message_box, link);
}

static void kid_fini(struct ph_child *child)
{
    struct ph_message_box *box;
    while ((box = next_unread(&((struct fc_kid *)ph_child_tail(child))->unread)))
        ph_message_box_destroy(box, PH_EGONE, "the child is gone");
    ph_child_free(child);
}

/* Has another node an instance of that child? */
static bool is_elsewhere(const struct fc_node *node, const struct ph_child *child)
{
    int where = fc_where(node->cluster, child->id);
    return where == FC_DOUBLED || (where >= 0 && where != (int)node->index);
}

static struct ph_text state_of(const struct fc_node *node, const struct fc_kid *kid)
{
    struct ph_text state = PH_TEXT_INIT;
    ph_text_put(&state, kid->state);
    if (node->cluster->ballast)
        ballast_put(&state, kid->heard, node->cluster->ballast);
    return state;
}

static const char no_program[] = "no such program";

static bool lacks(const struct fc_node *node, const char *id)
{
    return node->fails_all || (node->fails && strcmp(node->fails, id) == 0);
}

/* What it was to begin with goes back. */
static bool fails(const struct fc_node *node, struct ph_child *child)
{
    struct fc_kid *kid = ph_child_tail(child);
    if (!lacks(node, child->id) && !node->starves)
        return false;
    struct ph_exit *exit = ph_alloc(sizeof *exit);
    exit->how = PH_EXIT_EXEC;
    exit->value = node->starves ? EAGAIN : 0;
    snprintf(exit->text, sizeof exit->text, "%s", no_program);
    struct ph_event *event = report(child, PH_EVENT_CHILD_DOWN);
    event->child.exit = exit;
    if (*kid->state)
        event->child.saved = state_of(node, kid);
    *kid->state = '\0';
    return true;
}

/* The state is gone then. */
static bool fails_to_load(const struct fc_node *node, struct ph_child *child)
{
    struct fc_kid *kid = ph_child_tail(child);
    if (!node->loads_not || !*kid->state)
        return false;
    struct ph_exit *exit = ph_alloc(sizeof *exit);
    *exit = (struct ph_exit){.how = PH_EXIT_EXEC, .unloadable = true, .text = "load failed"};
    report(child, PH_EVENT_CHILD_DOWN)->child.exit = exit;
    *kid->state = '\0';
    return true;
}

static void run(struct fc_node *node, struct ph_child *child)
{
    struct fc_kid *kid = ph_child_tail(child);
    if (fails_to_load(node, child))
        return;
    node->cluster->doubled += !ph_child_is_replica(child) && is_elsewhere(node, child);
    kid->runs = true;
    if (!*kid->state)
        snprintf(kid->state, sizeof kid->state, "born");
    size_t length = strlen(kid->state);
    snprintf(kid->state + length, sizeof kid->state - length, " n%u", node->index + 1);
    if (!node->slow)
        report(child, PH_EVENT_CHILD_UP);
}

static void start(struct fc_node *node, struct ph_child *child)
{
    assert_false(((struct fc_kid *)ph_child_tail(child))->runs);
    assert_ptr_equal(ph_child_kind(child), fc_kind_of(ph_child_spec_rcu(child)));
    node->starts++;
    if (!fails(node, child))
        run(node, child);
}

static void prepare(struct fc_node *node, struct ph_child *child)
{
    node->starts++;
    node->prepares++;
    if (fails(node, child))
        return;
    ((struct fc_kid *)ph_child_tail(child))->standby = true;
    if (!node->slow)
        report(child, PH_EVENT_CHILD_PREPARED);
}

static void load(const struct fc_node *node, struct ph_child *child, const struct ph_text *state)
{
    struct fc_kid *kid = ph_child_tail(child);
    size_t ballast = node->cluster->ballast;
    snprintf(kid->state, sizeof kid->state, "%.*s", (int)state->length, ph_text_str(state));
    if (ballast)
        assert_true(ballast_get(ph_text_str(state), state->length, ballast, &kid->heard));
}

static void activate(struct fc_node *node, struct ph_child *child, const struct ph_text *state)
{
    struct fc_kid *kid = ph_child_tail(child);
    kid->standby = false;
    if (fails(node, child))
        return;
    if (state->length)
        load(node, child, state);
    if (!kid->runs) {
        run(node, child);
        return;
    }
    node->cluster->doubled += is_elsewhere(node, child);
    report(child, PH_EVENT_CHILD_UP);
}

static void stop_child(const struct fc_node *node, struct ph_child *child)
{
    struct fc_kid *kid = ph_child_tail(child);
    if (node->lingers || (!kid->runs && !kid->standby))
        return;
    kid->runs = kid->standby = false;
    kid->heard = 0;
    *kid->state = '\0';
    report(child, PH_EVENT_CHILD_DOWN);
}

static void turn_away(struct ph_child *child)
{
    struct ph_exit *exit = ph_alloc(sizeof *exit);
    exit->value = PH_SAVE_CROWDED;
    report(child, PH_EVENT_CHILD_NOT_SAVED)->child.exit = exit;
}

/* As if another state had been reported just before, which fills the room. */
static void crowd(struct fc_node *node, struct ph_child *child)
{
    node->crowded = false;
    node->fake.hub.cluster->moves.bytes += PH_IN_TRANSIT_MAX;
    node->fake.hub.cluster->moves.state_bytes = PH_IN_TRANSIT_MAX;
    turn_away(child);
}

/* Counts the state as a worker does. */
static bool has_room_for(struct fc_node *node, const struct ph_order *order)
{
    struct ph_in_transit *transit = &node->fake.hub.child_host.in_transit;
    if (!node->cluster->ballast || order->forced || order->text.data)
        return true;
    if (ph_in_transit_is_full(transit))
        return false;
    ph_in_transit_add(transit, 0, node->cluster->ballast);
    ph_in_transit_written(transit, node->cluster->ballast);
    return true;
}

static void copy(struct fc_node *node, struct ph_child *child, uint64_t from)
{
    struct fc_kid *kid = ph_child_tail(child);
    if (!kid->runs || node->busy || (node->lazy && strcmp(node->lazy, child->id) == 0))
        return;
    struct ph_text state = state_of(node, kid);
    bool goes_on = state.length >= from;
    report(child, goes_on ? PH_EVENT_CHILD_COPIED : PH_EVENT_CHILD_DOWN)->child.saved = state;
    node->copies += goes_on;
    if (goes_on)
        return;
    kid->runs = false;
    kid->heard = 0;
    *kid->state = '\0';
}

static void snapshot(struct fc_node *node, struct ph_child *child)
{
    const struct fc_kid *kid = ph_child_tail(child);
    node->snapshots++;
    if (!kid->runs || node->busy)
        return;
    struct ph_event *event = report(child, PH_EVENT_CHILD_SNAPSHOT);
    if (node->save_fails) {
        event->child.exit = ph_alloc(sizeof *event->child.exit);
        snprintf(event->child.exit->text, sizeof event->child.exit->text, "%s", node->save_fails);
    } else {
        event->child.saved = state_of(node, kid);
    }
}

static void fail_to_save(const struct fc_node *node, struct ph_child *child)
{
    struct ph_exit *exit = ph_alloc(sizeof *exit);
    snprintf(exit->text, sizeof exit->text, "%s", node->save_fails);
    report(child, PH_EVENT_CHILD_NOT_SAVED)->child.exit = exit;
}

static void defer(struct fc_node *node, struct ph_child *child)
{
    struct ph_exit *exit = ph_alloc(sizeof *exit);
    *exit = (struct ph_exit){.value = PH_SAVE_DEFERRED, .text = "in a transaction"};
    report(child, PH_EVENT_CHILD_NOT_SAVED)->child.exit = exit;
    node->asked++;
}

/* The other state goes behind its own: "born n1 + born n3". */
static void merge(struct fc_node *node, struct ph_child *child,
                  const struct ph_saved_state *saved_state)
{
    struct fc_kid *kid = ph_child_tail(child);
    assert_true(kid->runs);
    node->joins++;
    if (node->deaf)
        return;
    struct ph_event *event = report(child, PH_EVENT_CHILD_MERGED);
    event->child.exit = ph_alloc(sizeof *event->child.exit);
    size_t length = strlen(kid->state);
    if (node->cluster->merges) {
        snprintf(kid->state + length, sizeof kid->state - length, " + %s", saved_state->state);
    } else {
        event->child.exit->value = PH_EUNSUPPORTED;
        snprintf(event->child.exit->text, sizeof event->child.exit->text, "it does not merge");
    }
}

static int kid_order(struct ph_child *child, struct ph_order *order)
{
    struct fc_node *node = node_of(child);
    switch (order->type) {
    case PH_ORDER_START:
        start(node, child);
        break;
    case PH_ORDER_PREPARE:
        prepare(node, child);
        break;
    case PH_ORDER_LOAD:
        load(node, child, &order->text);
        break;
    case PH_ORDER_ACTIVATE:
        activate(node, child, &order->text);
        break;
    case PH_ORDER_RENEW:
        ((struct fc_kid *)ph_child_tail(child))->renewals++;
        break;
    case PH_ORDER_STOP:
    case PH_ORDER_KILL:
        stop_child(node, child);
        break;
    case PH_ORDER_SAVE:
    case PH_ORDER_COPY:
        if ((node->defers || (node->defers_some && *child->id == 'd')) && !order->forced)
            defer(node, child);
        else if (node->crowded && !order->forced)
            crowd(node, child);
        else if (!has_room_for(node, order))
            turn_away(child);
        else if (node->save_fails)
            fail_to_save(node, child);
        else
            copy(node, child, order->type == PH_ORDER_SAVE ? UINT64_MAX : order->copy_from);
        break;
    case PH_ORDER_MERGE:
        merge(node, child, order->saved_state);
        break;
    case PH_ORDER_SNAPSHOT:
        snapshot(node, child);
        break;
    case PH_ORDER_CANCEL_SAVE:
    case PH_ORDER_FORCE_SAVE:
    case PH_ORDER_UNLOAD:
    case PH_ORDER_UPDATE:
    case PH_ORDER_SIGNAL:
        break;
    }
    return 0;
}

static void kid_forward(struct ph_child *child, struct ph_queue *into)
{
    struct ph_message_box *box;
    while ((box = next_unread(&((struct fc_kid *)ph_child_tail(child))->unread)))
        ph_queue_push(into, &box->link);
}

static void port_look(void *context, struct ph_spec *spec, const char *id, uint64_t number)
{
    struct fc_node *node = context;
    (void)spec;
    node->looks++;
    if (node->hangs)
        return;
    struct ph_event *event = ph_event_create(PH_EVENT_LOOKED);
    event->note.id = ph_copy_text(id, strlen(id));
    event->note.number = number;
    if (lacks(node, id))
        event->note.text = ph_copy_text(no_program, strlen(no_program));
    fc_post_event(&node->fake.hub, event);
}

static void port_lease(void *context, uint64_t until_ms)
{
    ((struct fc_node *)context)->fake.lease_until_ms = until_ms;
}

static void port_hook(void *context, const struct ph_hook_request *request)
{
    if (((struct fc_node *)context)->hangs)
        return;
    const struct ph_hook_item *item = request->items;
    const struct ph_hook_call call = {.hook = request->hook,
                                      .json = item->fields,
                                      .alter = item->alter ? ph_spec_copy(item->alter) : NULL};
    struct ph_event *event = ph_event_create(PH_EVENT_HOOK_DONE);
    event->hook_done.handler = request->handler;
    event->hook_done.code = request->function(request->arg, &call);
    event->hook_done.spec = call.alter;
    fc_post_event(&((struct fc_node *)context)->fake.hub, event);
}

const struct ph_exec_port fc_exec_port = {
    .look = port_look,
    .lease = port_lease,
    .hook = port_hook,
};

static int kid_deliver(struct ph_child *child, struct ph_message_box *box)
{
    struct fc_node *node = node_of(child);
    struct fc_kid *kid = ph_child_tail(child);
    char reply[96];
    if (node->mute) {
        ph_queue_push(&kid->unread, &box->link);
        return 0;
    }
    kid->heard++;
    kid->handled++;
    if (node->heard_count == node->heard_room) {
        node->heard_room = 2 * node->heard_room + 16;
        node->heard = ph_realloc(node->heard, node->heard_room * sizeof *node->heard);
    }
    struct fc_message *message = &node->heard[node->heard_count++];
    message->order = ++node->cluster->hearings;
    snprintf(message->id, sizeof message->id, "%s", child->id);
    snprintf(message->text, sizeof message->text, "%s", box->data);
    if (box->op) {
        int length = snprintf(reply, sizeof reply, "%.64s of n%u", box->data, node->index + 1);
        ph_op_set_reply(box->op, reply, (size_t)length);
        ph_op_complete(box->op, 0, NULL);
        box->op = NULL;
    }
    ph_message_box_destroy(box, 0, NULL);
    return 0;
}

static void kid_resume(struct ph_child *child)
{
    ((struct fc_kid *)ph_child_tail(child))->resumes++;
}

static void kid_inspect(const struct ph_child *child, struct ph_child_info *info)
{
    struct fc_kid *kid = ph_child_tail(child);
    info->queue = !ph_queue_is_empty(&kid->unread);
    info->handled = kid->handled;
}

static bool has_args(const struct ph_spec *spec, const char *args)
{
    return spec->args && strcmp(spec->args, args) == 0;
}

/* With the arguments `plain` it is an ordinary program, without a standby instance. With
 * `plain-program` its target is asked first, too. */
static bool kid_can_prepare(const struct ph_spec *spec)
{
    return !has_args(spec, "plain") && !has_args(spec, "plain-program");
}

static bool kid_may_lack(const struct ph_spec *spec)
{
    return has_args(spec, "program") || has_args(spec, "plain-program") || has_args(spec, "loaded");
}

static uint64_t kid_start_ms(const struct ph_child *child, bool after_standby)
{
    const struct ph_spec *spec = ph_child_spec_rcu(child);
    bool timed = has_args(spec, "warms-up") || (has_args(spec, "timed") && !after_standby);
    return timed ? FC_TIMED_START_MS : 0;
}

static bool kid_stores_state(const struct ph_child *child)
{
    return ph_child_spec_rcu(child)->fdstore;
}

#define KID_KIND                                                                            \
    .name = "kid", .may_lack = kid_may_lack, .child_bytes = sizeof(struct fc_kid),          \
    .init = kid_init, .fini = kid_fini, .order = kid_order, .can_prepare = kid_can_prepare, \
    .forward = kid_forward, .resume = kid_resume, .deliver = kid_deliver, .inspect = kid_inspect

static const struct ph_kind kid_kind = {KID_KIND, .start_ms = kid_start_ms,
                                        .stores_state = kid_stores_state},
                            module_kind = {KID_KIND, .counts_work = true},
                            loaded_kind = {KID_KIND, .loads_once = true};

const struct ph_kind *fc_kind_of(const struct ph_spec *spec)
{
    if (has_args(spec, "loaded"))
        return &loaded_kind;
    return has_args(spec, "module") ? &module_kind : &kid_kind;
}

void fc_replace_by_programs(struct fake_cluster *cluster, unsigned node, const char *ids)
{
    struct ph_op *op;
    struct ph_event *event = fake_event(fc_hub(cluster, node), PH_EVENT_START, &op);
    event->start.ids = fake_ids(ids);
    event->start.spec = ph_spec_create();
    event->start.options.if_exists = PH_IF_EXISTS_REPLACE;
    assert_int_equal(ph_spec_add_arg(event->start.spec, "server", NULL), 0);
    fake_submit(fc_hub(cluster, node), event);
    assert_int_equal(fc_wait(cluster, op, 1000), 0);
}
