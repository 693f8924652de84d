#include "engine/cluster/leave_order.h"

#include <stdlib.h>

#include "engine/cluster/inside.h"
#include "engine/hub/after.h"
#include "engine/spec/spec.h"

enum { LOOK_MS = 20, CHILDREN_PER_MS = 500 };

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

static void collect(struct ph_hub *hub, struct ph_leave_order *order)
{
    ph_text_fini(&order->hashes);
    ph_registry_each_rcu(hub->registry, note_needs, &order->hashes);
    if (order->hashes.length)
        qsort(order->hashes.data, order->hashes.length / sizeof(uint64_t), sizeof(uint64_t),
              compare);
    order->until_ms =
        hub->now_ms + LOOK_MS + ph_directory_wanted_count(hub->directory) / CHILDREN_PER_MS;
}

static bool is_needed(const struct ph_leave_order *order, const struct ph_entry *entry)
{
    uint64_t hash = ph_name_hash(entry->id, entry->id_length);
    return order->hashes.length &&
           bsearch(&hash, order->hashes.data, order->hashes.length / sizeof hash, sizeof hash,
                   compare);
}

bool ph_leave_order_holds(struct ph_hub *hub, const struct ph_entry *entry)
{
    struct ph_cluster *cluster = hub->cluster;
    struct ph_leave_order *order = &cluster->moves.leave_order;
    if (!cluster->leaving || hub->now_ms >= cluster->moves.hurry_ms ||
        !ph_directory_has_order(hub->directory) || !has_instance(ph_entry_child(entry)))
        return false;
    if (hub->now_ms >= order->until_ms)
        collect(hub, order);
    if (!is_needed(order, entry))
        return false;
    ph_due_scan_at(cluster, order->until_ms < cluster->moves.hurry_ms ? order->until_ms
                                                                      : cluster->moves.hurry_ms);
    return true;
}
