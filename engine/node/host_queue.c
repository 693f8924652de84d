/*
 * The queue of a host, and its reference count.
 */
#include "engine/base/base.h"
#include "engine/base/rcu.h"
#include "engine/cluster/frames.h"
#include "engine/node/host.h"
#include "engine/node/node.h"

/* Is it a request of an operator or a child? Only the number of waiting requests is limited,
 * because the hub cannot do without other events. */
static bool is_request(const struct ph_event *event)
{
    return event->gated.priority < PH_PRIORITY_SYSTEM || event->type == PH_EVENT_SEND;
}

/* Frames belong to the sessions that begin and end between them. */
static bool is_from_peer(const struct ph_event *event)
{
    return event->type == PH_EVENT_FRAME || event->type == PH_EVENT_PEER_UP ||
           event->type == PH_EVENT_PEER_DOWN;
}

/* The results of what the hub has ordered. Requests must not pass frames: a caller that does not
 * wait behind them keeps its hub from reading what other nodes send. */
static bool is_report(const struct ph_event *event)
{
    return event->type == PH_EVENT_REPORTS || event->type == PH_EVENT_CHILD_UP ||
           event->type == PH_EVENT_CHILD_PREPARED || event->type == PH_EVENT_CHILD_DOWN ||
           event->type == PH_EVENT_CHILD_NOTE || event->type == PH_EVENT_WORK_DONE;
}

static struct ph_event *take_posted(struct ph_host *host)
{
    struct ph_queue_node *node;
    enum ph_queue_result result = ph_queue_pop(&host->taken, &node);
    if (result == PH_QUEUE_EMPTY && ph_queue_take_all(&host->queue, &host->taken) == PH_QUEUE_OK)
        result = ph_queue_pop(&host->taken, &node);
    if (result != PH_QUEUE_OK)
        return NULL;
    /* The one after it is in the cache of its sender. */
    ph_prefetch_bytes(ph_queue_first(&host->taken), 2 * (size_t)PH_CACHE_LINE);
    return ph_container_of(node, struct ph_event, link);
}

/* Returns the next report that only events of peers precede, and puts those off. */
static struct ph_event *take_report(struct ph_host *host)
{
    struct ph_event *event;
    while ((event = take_posted(host)) && is_from_peer(event))
        ph_queue_push(&host->put_off, &event->link);
    if (!event || is_report(event))
        return event;
    host->behind_put_off = event;
    return NULL;
}

static struct ph_event *take_oldest(struct ph_host *host)
{
    struct ph_queue_node *node;
    if (host->peers_orders >= PH_PEERS_ORDERS && !host->behind_put_off) {
        struct ph_event *report = take_report(host);
        if (!host->behind_put_off)
            return report;
    }
    if (ph_queue_pop(&host->put_off, &node) == PH_QUEUE_OK)
        return ph_container_of(node, struct ph_event, link);
    struct ph_event *event = host->behind_put_off;
    host->behind_put_off = NULL;
    return event ? event : take_posted(host);
}

struct ph_event *ph_host_peek_event(struct ph_host *host)
{
    if (!host->oldest)
        host->oldest = take_oldest(host);
    return host->oldest;
}

bool ph_host_has_events(struct ph_host *host)
{
    return host->oldest || host->behind_put_off || !ph_queue_is_empty(&host->put_off) ||
           !ph_queue_is_empty(&host->taken) || !ph_queue_is_empty(&host->queue);
}

struct ph_event *ph_host_next_event(struct ph_host *host)
{
    struct ph_event *event = ph_host_peek_event(host);
    host->oldest = NULL;
    host->removed += event && is_request(event);
    return event;
}

struct ph_event *ph_host_next_heartbeat(struct ph_host *host)
{
    struct ph_queue_node *node;
    if (ph_queue_pop(&host->heartbeats, &node) != PH_QUEUE_OK)
        return NULL;
    return ph_container_of(node, struct ph_event, link);
}

bool ph_host_end_run(struct ph_host *host, uint64_t now_ms)
{
    bool left = ph_host_has_events(host);
    if (!left || !host->backlog_ms)
        host->backlog_ms = left ? now_ms : 0;
    bool behind = left && now_ms >= host->backlog_ms + PH_BEHIND_MS;
    if (behind != atomic_load_explicit(&host->behind, memory_order_relaxed))
        atomic_store_explicit(&host->behind, behind, memory_order_relaxed);
    return left || !ph_queue_is_empty(&host->heartbeats);
}

void ph_host_free_places(struct ph_host *host)
{
    if (host->removed)
        atomic_fetch_sub_explicit(&host->queued, host->removed, memory_order_relaxed);
    host->removed = 0;
}

void ph_host_get(struct ph_host *host)
{
    atomic_fetch_add_explicit(&host->refs, 1, memory_order_relaxed);
}

void ph_host_put(struct ph_host *host)
{
    /* acq_rel: the thread that ends the host must see everything that the others did with it. */
    if (atomic_fetch_sub_explicit(&host->refs, 1, memory_order_acq_rel) == 1)
        ph_sched_kill(host->node->sched, &host->actor);
}

void ph_host_post_system(struct ph_host *host, struct ph_event *event)
{
    /* As soon as the event is queued, the hub may handle it, end and be freed by its worker. A read
     * section delays that until the actor has been woken, because the host is freed after a grace
     * period. */
    ph_rcu_enter();
    ph_queue_push(&host->queue, &event->link);
    ph_sched_wake(host->node->sched, &host->actor);
    ph_rcu_exit();
}

void ph_host_queue_frame(struct ph_host *host, struct ph_event *event)
{
    bool passes = atomic_load_explicit(&host->behind, memory_order_relaxed) &&
                  ph_frame_is_heartbeat(&event->frame.bytes);
    ph_queue_push(passes ? &host->heartbeats : &host->queue, &event->link);
}

static bool has_place(struct ph_host *host, const struct ph_event *event)
{
    if (!is_request(event) ||
        atomic_fetch_add_explicit(&host->queued, 1, memory_order_relaxed) < PH_QUEUE_MAX)
        return true;
    atomic_fetch_sub_explicit(&host->queued, 1, memory_order_relaxed);
    return false;
}

int ph_host_post(struct ph_host *host, struct ph_event *event)
{
    if (!has_place(host, event)) {
        ph_op_complete(event->op, PH_ELIMIT, "too many requests wait in the hub's queue");
        event->op = NULL;
        ph_event_destroy(event);
        return PH_ELIMIT;
    }
    ph_host_post_system(host, event);
    return 0;
}

int ph_host_post_sparing(struct ph_host *host, struct ph_event *event)
{
    if (!has_place(host, event)) {
        event->send.box = NULL;
        ph_event_destroy(event);
        return PH_ELIMIT;
    }
    ph_host_post_system(host, event);
    return 0;
}
