#include "engine/cluster/leave_order.h"

#include <stdlib.h>

#include "engine/base/base.h"
#include "engine/cluster/inside.h"
#include "engine/hub/after.h"
#include "engine/spec/spec.h"

enum { LOOK_MS = 5, CHILDREN_PER_MS = 500 };

static bool has_instance(const struct ph_child *child)
{
    return ph_child_state(child) != PH_STATE_BACKOFF && ph_child_state(child) != PH_STATE_FAILED;
}

static bool note_needs(void *hashes, struct ph_child *child)
{
    const char *rest = has_instance(child) ? ph_child_spec_rcu(child)->after : NULL, *id;
    size_t length;
    while (rest && (id = ph_after_next(&rest, &length))) {
        uint64_t hash = ph_name_hash(id, length);
        ph_text_append(hashes, (const char *)&hash, sizeof hash);
    }
    return true;
}

static int compare(const void *left, const void *right)
{
    uint64_t a = *(const uint64_t *)left, b = *(const uint64_t *)right;
    return (a > b) - (a < b);
}

void ph_leave_order_fini(struct ph_leave_order *order)
{
    ph_text_fini(&order->needed);
    ph_ids_fini(&order->waiting);
}

/* Not by a scan, which would call the hooks of a redistribution each time. */
static void look_again(struct ph_hub *hub, struct ph_hub_timer *timer)
{
    struct ph_leave_order *order = ph_container_of(timer, struct ph_leave_order, timer);
    size_t cursor = 0, length;
    for (const char *id; (id = ph_ids_next(&order->waiting, &cursor, &length));) {
        struct ph_entry *entry = ph_directory_find_rcu(hub->directory, id, length);
        if (entry)
            ph_cluster_touch(hub, entry);
    }
    ph_leave_order_fini(order);
}

static void collect(struct ph_hub *hub, struct ph_leave_order *order)
{
    ph_registry_each_rcu(hub->registry, note_needs, &order->needed);
    if (order->needed.length)
        qsort(order->needed.data, order->needed.length / sizeof(uint64_t), sizeof(uint64_t),
              compare);
    order->timer.fire = look_again;
    ph_wheel_add(&hub->wheel, &order->timer.timer,
                 hub->now_ms + LOOK_MS + hub->snapshot.children / CHILDREN_PER_MS);
}

static bool is_needed(const struct ph_leave_order *order, const struct ph_entry *entry)
{
    uint64_t hash = ph_name_hash(entry->id, entry->id_length);
    return order->needed.length &&
           bsearch(&hash, order->needed.data, order->needed.length / sizeof hash, sizeof hash,
                   compare);
}

bool ph_leave_order_holds(struct ph_hub *hub, const struct ph_entry *entry)
{
    struct ph_cluster *cluster = hub->cluster;
    struct ph_leave_order *order = &cluster->moves.leave_order;
    if (!cluster->leaving || hub->now_ms >= cluster->moves.hurry_ms ||
        !ph_directory_has_order(hub->directory) || !has_instance(ph_entry_child(entry)))
        return false;
    if (!ph_wheel_is_armed(&order->timer.timer))
        collect(hub, order);
    return is_needed(order, entry) && ph_ids_add(&order->waiting, entry->id, entry->id_length) == 0;
}
