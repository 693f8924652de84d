#include "engine/cluster/leave_order.h"

#include "engine/base/base.h"
#include "engine/base/id_map.h"
#include "engine/cluster/inside.h"
#include "engine/hub/after.h"
#include "engine/spec/spec.h"

enum {
    REST_MS = 5,
    CHILDREN_PER_MS = 1000,
    PARTS_PER_MS = 4, /* of the table, which also has the children of other nodes */
    WOKEN_PER_MS = 2048,
};

static bool has_instance(const struct ph_child *child)
{
    return ph_child_state(child) != PH_STATE_BACKOFF && ph_child_state(child) != PH_STATE_FAILED;
}

struct walk {
    struct ph_id_map *needed;
    unsigned children;
};

static bool note_needs(void *arg, struct ph_child *child)
{
    struct walk *walk = arg;
    walk->children++;
    const char *rest = has_instance(child) ? ph_child_spec_rcu(child)->after : NULL, *id;
    size_t length;
    while (rest && (id = ph_after_next(&rest, &length)))
        (void)ph_id_map_make(walk->needed, id, length);
    return true;
}

void ph_leave_order_fini(struct ph_leave_order *order)
{
    ph_id_map_destroy(order->needed);
    ph_id_map_destroy(order->collected);
    order->needed = order->collected = NULL;
    ph_ids_fini(&order->waiting);
    ph_ids_fini(&order->waking);
}

void ph_leave_order_reset(struct ph_hub *hub)
{
    struct ph_leave_order *order = &hub->cluster->moves.leave_order;
    ph_wheel_cancel(&hub->wheel, &order->timer.timer);
    ph_leave_order_fini(order);
}

static void go_on_after(struct ph_hub *hub, struct ph_leave_order *order, uint64_t ms,
                        void (*next)(struct ph_hub *, struct ph_hub_timer *))
{
    order->timer.fire = next;
    ph_wheel_add(&hub->wheel, &order->timer.timer, hub->now_ms + ms);
}

static void begin_round(struct ph_hub *hub, struct ph_leave_order *order);

static void end_rest(struct ph_hub *hub, struct ph_hub_timer *timer)
{
    struct ph_leave_order *order = ph_container_of(timer, struct ph_leave_order, timer);
    if (order->asked)
        begin_round(hub, order);
    else
        ph_leave_order_fini(order);
}

/* Not by a scan, which would call the hooks of a redistribution each time. */
static void wake(struct ph_hub *hub, struct ph_hub_timer *timer)
{
    struct ph_leave_order *order = ph_container_of(timer, struct ph_leave_order, timer);
    size_t length;
    for (unsigned left = ph_hub_slice(hub, WOKEN_PER_MS); left; left--) {
        const char *id = ph_ids_next(&order->waking, &order->cursor, &length);
        if (!id) {
            ph_ids_fini(&order->waking);
            go_on_after(hub, order, REST_MS + hub->snapshot.children / CHILDREN_PER_MS, end_rest);
            return;
        }
        struct ph_entry *entry = ph_directory_find_rcu(hub->directory, id, length);
        if (entry)
            ph_cluster_touch(hub, entry);
    }
    go_on_after(hub, order, 1, wake);
}

static void collect(struct ph_hub *hub, struct ph_hub_timer *timer)
{
    struct ph_leave_order *order = ph_container_of(timer, struct ph_leave_order, timer);
    struct walk walk = {.needed = order->collected};
    for (unsigned parts = 1;
         ph_registry_each_part(hub->registry, &order->position, note_needs, &walk); parts++)
        if (parts == PARTS_PER_MS || walk.children >= CHILDREN_PER_MS) {
            go_on_after(hub, order, 1, collect);
            return;
        }
    ph_id_map_destroy(order->needed);
    order->needed = order->collected;
    order->collected = NULL;
    order->asked = false;
    order->waking = order->waiting;
    order->waiting = (struct ph_ids){0};
    order->cursor = 0;
    wake(hub, timer);
}

static void begin_round(struct ph_hub *hub, struct ph_leave_order *order)
{
    order->collected = ph_id_map_create(ph_registry_table(hub->registry)->secret, sizeof(bool));
    order->position = 0;
    collect(hub, &order->timer);
}

bool ph_leave_order_holds(struct ph_hub *hub, const struct ph_entry *entry)
{
    struct ph_cluster *cluster = hub->cluster;
    struct ph_leave_order *order = &cluster->moves.leave_order;
    if (!cluster->leaving || hub->now_ms >= cluster->moves.hurry_ms ||
        !ph_directory_has_order(hub->directory) || !has_instance(ph_entry_child(entry)))
        return false;
    if (!ph_wheel_is_armed(&order->timer.timer))
        begin_round(hub, order);
    order->asked = true;
    if (!order->needed)
        return ph_ids_add(&order->waiting, entry->id, entry->id_length) == 0;
    bool *waits = ph_id_map_find(order->needed, entry->id, entry->id_length);
    if (waits && !*waits)
        *waits = ph_ids_add(&order->waiting, entry->id, entry->id_length) == 0;
    return waits && *waits;
}
