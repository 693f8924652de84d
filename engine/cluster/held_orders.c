/* See held_orders.h. */
#include "engine/cluster/held_orders.h"

#include "engine/base/base.h"
#include "engine/cluster/inside.h"

static uint64_t later(uint64_t a_ms, uint64_t b_ms)
{
    return a_ms > b_ms ? a_ms : b_ms;
}

/* A node that returns with a journal waits for its members also without a seed. */
static uint64_t end_of_wait(const struct ph_cluster *cluster)
{
    uint64_t awaits_ms = cluster->journal.await_until_ms;
    uint64_t alone_ms = cluster->in_view < 2 ? later(cluster->orders.joins_until_ms, awaits_ms) : 0;
    return later(alone_ms, cluster->met ? 0 : later(cluster->meets_until_ms, awaits_ms));
}

static bool must_wait(const struct ph_hub *hub)
{
    return hub->cluster->journal.restoring || hub->now_ms < end_of_wait(hub->cluster);
}

static struct ph_event *move_out(struct ph_event *event)
{
    struct ph_event *held = ph_event_create(event->type);
    held->op = event->op;
    event->op = NULL;
    if (event->type == PH_EVENT_OPTIONS) {
        held->options = event->options;
        event->options.said = NULL;
    } else {
        held->place = event->place;
        event->place.ids = (struct ph_ids){0};
        event->place.missing = NULL;
    }
    return held;
}

/* The unchanged lines of a configuration would make its hubs wait one after the other. */
static bool is_exempt(const struct ph_event *event)
{
    return (event->type == PH_EVENT_OPTIONS && event->options.same) ||
           (event->type == PH_EVENT_LEAVE && event->place.on);
}

static void append(struct ph_held_orders *orders, struct ph_event *event)
{
    struct ph_gated *held = &event->gated;
    held->next = NULL;
    *(orders->first ? &orders->last->next : &orders->first) = held;
    orders->last = held;
}

bool ph_orders_hold(struct ph_hub *hub, struct ph_event *event)
{
    if (!hub->cluster || hub->stopping || is_exempt(event))
        return false;
    struct ph_held_orders *orders = &hub->cluster->orders;
    if (!orders->first && !must_wait(hub))
        return false;
    append(orders, move_out(event));
    ph_due_at_end(hub->cluster, PH_DUE_REVIEW);
    return true;
}

bool ph_orders_are_due(const struct ph_hub *hub)
{
    return hub->cluster && hub->cluster->orders.first && !must_wait(hub);
}

static struct ph_event *take(struct ph_held_orders *orders)
{
    struct ph_gated *held = orders->first;
    orders->first = held->next;
    return ph_container_of(held, struct ph_event, gated);
}

struct ph_event *ph_orders_release(struct ph_hub *hub)
{
    return ph_orders_are_due(hub) ? take(&hub->cluster->orders) : NULL;
}

void ph_orders_await_join(struct ph_hub *hub, uint64_t until_ms)
{
    struct ph_cluster *cluster = hub->cluster;
    if (cluster && cluster->in_view < 2)
        cluster->orders.joins_until_ms = until_ms;
}

bool ph_orders_await_seed(const struct ph_hub *hub)
{
    return hub->cluster && hub->now_ms < hub->cluster->orders.joins_until_ms;
}

void ph_orders_review(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    if (cluster->in_view > 1)
        cluster->orders.joins_until_ms = 0;
    if (cluster->orders.first && hub->now_ms < end_of_wait(cluster))
        ph_cluster_look_again(cluster, end_of_wait(cluster));
}

void ph_orders_take_back_leaves(struct ph_hub *hub)
{
    static const char why[] = "a later `join` has taken the leave back";
    struct ph_held_orders *orders = &hub->cluster->orders, before = *orders;
    orders->first = NULL;
    while (before.first) {
        struct ph_event *event = take(&before);
        if (event->type != PH_EVENT_LEAVE) {
            append(orders, event);
            continue;
        }
        ph_hub_record_text(hub, "leave_aborted", "", 0, why);
        ph_hub_answer(hub, event, PH_EREFUSED, why);
        ph_event_destroy(event);
    }
}

void ph_orders_fail(struct ph_hub *hub)
{
    while (hub->cluster && hub->cluster->orders.first) {
        struct ph_event *event = take(&hub->cluster->orders);
        ph_hub_answer(hub, event, PH_ESTOPPING, "the hub is ending");
        ph_event_destroy(event);
    }
}
