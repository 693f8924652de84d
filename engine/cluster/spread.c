/* Keeps the list of children that are spread, notices when their assignment may be outdated, and
 * has it made again. See spread.h. */
#include "engine/cluster/spread.h"

#include <urcu/list.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/prng.h"
#include "engine/cluster/replicas.h"

enum { GATHER_MS = 10 }; /* changes within this time cause one assignment */

/* One child that is spread. */
struct ph_spread_seat {
    struct cds_list_head link;
    struct ph_entry *entry;
    uint64_t basis; /* hash of all about this child that the assignment depends on */
};

/* Exists while a child is spread, or the option is set. */
struct ph_spread {
    struct ph_hub_timer timer; /* armed while an assignment is due */
    struct cds_list_head seats;
    size_t count;
    uint64_t basis; /* of the cluster at the last assignment */
    bool few;       /* the hub has at most PH_SPREAD_MAX children */
    bool failed;    /* the last assignment found too many */
};

static uint64_t basis_of(const struct ph_hub *hub, const struct ph_entry *entry)
{
    const struct ph_members *members = ph_members_rcu(hub);
    uint16_t holder = ph_spread_holder(members, entry);
    uint64_t basis = ph_mix(ph_entry_wanted(entry), holder);
    basis = ph_mix(basis, ph_entry_pin(entry)); /* it may be older than the intent, and change */
    basis = ph_mix(basis, ph_spread_seniority(members, entry));
    basis = ph_mix(basis, ph_replica_keeps_primary_rcu(members, entry, holder));
    basis = ph_mix(basis, members->replica_factor); /* it decides whether the others stay, too */
    for (const struct ph_unfit *at = ph_entry_first_unfit_rcu(entry); at;
         at = ph_unfit_next_rcu(at))
        basis += at->node;
    return ph_mix(basis, hub->cluster->basis);
}

static void set_node(struct ph_entry *entry, uint64_t name_hash)
{
    atomic_store_explicit(&ph_entry_edit(entry)->spread_to, name_hash, memory_order_relaxed);
}

/* Each child gets a look that has a new node, or that may have waited for this assignment. So may
 * one that runs here and is assigned to no node: if this node leaves, another has to keep it. */
static void assign_all(struct ph_hub *hub, const struct ph_spread *spread)
{
    const struct ph_members *members = ph_members_rcu(hub);
    struct ph_spread_child *children = ph_alloc((spread->count + 1) * sizeof *children);
    size_t count = 0;
    for (struct cds_list_head *at = spread->seats.next; at != &spread->seats; at = at->next) {
        struct ph_entry *entry = ph_container_of(at, struct ph_spread_seat, link)->entry;
        children[count] =
            (struct ph_spread_child){.entry = entry, .spec = ph_entry_spec_rcu(entry)};
        count += children[count].spec != NULL;
    }
    ph_spread_assign(members, children, count);
    for (size_t i = 0; i < count; i++) {
        struct ph_entry *entry = children[i].entry;
        uint16_t slot = children[i].slot;
        uint64_t node = slot == PH_NO_MEMBER ? 0 : members->list[slot].name_hash;
        if (node != ph_entry_spread_to(entry) || entry->misplaced ||
            entry->shown != PH_STATE_RUNNING || (entry->has_child && !node))
            ph_cluster_touch(hub, entry);
        set_node(entry, node);
    }
    ph_free(children);
}

static void gathered(struct ph_hub *hub, struct ph_hub_timer *timer)
{
    struct ph_spread *spread = ph_container_of(timer, struct ph_spread, timer);
    bool fails = spread->count > PH_SPREAD_MAX;
    if (fails && !spread->failed)
        ph_hub_record(hub, "spread_off", "", 0,
                      "more than %d children have spread=: none is spread", PH_SPREAD_MAX);
    if (fails != spread->failed)
        ph_cluster_scan(hub);
    spread->failed = fails;
    spread->basis = hub->cluster->basis;
    if (!fails)
        assign_all(hub, spread);
    if (!spread->count && hub->options.distribution != PH_DISTRIBUTION_EVEN)
        ph_spread_fini(hub);
}

static void make_due(struct ph_hub *hub, struct ph_spread *spread)
{
    if (!ph_wheel_is_armed(&spread->timer.timer))
        ph_wheel_add(&hub->wheel, &spread->timer.timer, hub->now_ms + GATHER_MS);
}

static struct ph_spread *spread_of(struct ph_cluster *cluster)
{
    if (!cluster->spread) {
        cluster->spread = ph_alloc(sizeof *cluster->spread);
        cluster->spread->timer.fire = gathered;
        cluster->spread->few = true;
        CDS_INIT_LIST_HEAD(&cluster->spread->seats);
    }
    return cluster->spread;
}

static struct ph_spread_seat *add_seat(struct ph_spread *spread, struct ph_entry *entry)
{
    struct ph_spread_seat *seat = ph_entry_edit(entry)->seat = ph_alloc(sizeof *seat);
    seat->entry = entry;
    cds_list_add_tail(&seat->link, &spread->seats);
    spread->count++;
    return seat;
}

static void remove_seat(struct ph_spread *spread, struct ph_spread_seat *seat)
{
    set_node(seat->entry, 0);
    ph_entry_edit(seat->entry)->seat = NULL;
    cds_list_del(&seat->link);
    spread->count--;
    ph_free(seat);
}

void ph_spread_review(struct ph_hub *hub, struct ph_entry *entry)
{
    struct ph_spread *spread = spread_of(hub->cluster);
    struct ph_spread_seat *seat = ph_entry_rare(entry)->seat;
    uint64_t children = ph_directory_wanted_count(hub->directory);
    if (spread->few != (children <= PH_SPREAD_MAX) &&
        hub->options.distribution == PH_DISTRIBUTION_EVEN) {
        spread->few = !spread->few;
        if (!spread->few)
            ph_hub_record(
                hub, "spread_off", "", 0,
                "the hub has more than %d children: distribution=even places them by their hashes",
                PH_SPREAD_MAX);
        ph_cluster_scan(hub);
    }
    if (!ph_spread_applies(ph_members_rcu(hub), ph_entry_spec_rcu(entry), children)) {
        if (seat) {
            remove_seat(spread, seat);
            make_due(hub, spread);
        }
        return;
    }
    uint64_t basis = basis_of(hub, entry);
    if (!seat || seat->basis != basis)
        make_due(hub, spread);
    (seat ? seat : add_seat(spread, entry))->basis = basis;
    if (spread->failed)
        set_node(entry, 0);
}

bool ph_spread_is_off(const struct ph_hub *hub)
{
    const struct ph_spread *spread = hub->cluster->spread;
    return spread && !spread->few && ph_directory_wanted_count(hub->directory) > PH_SPREAD_MAX;
}

bool ph_spread_is_due(const struct ph_hub *hub, const struct ph_entry *entry)
{
    const struct ph_spread *spread = hub->cluster->spread;
    return ph_entry_rare(entry)->seat && !spread->failed && ph_wheel_is_armed(&spread->timer.timer);
}

bool ph_spread_is_pending(const struct ph_cluster *cluster)
{
    const struct ph_spread *spread = cluster->spread;
    return spread && cluster->in_view > 1 && ph_wheel_is_armed(&spread->timer.timer);
}

bool ph_spread_follows_nodes(const struct ph_cluster *cluster)
{
    return ph_spread_is_pending(cluster) && cluster->spread->basis != cluster->basis;
}

void ph_spread_fini(struct ph_hub *hub)
{
    struct ph_spread *spread = hub->cluster->spread;
    if (!spread)
        return;
    for (struct cds_list_head *at = spread->seats.next, *next; at != &spread->seats; at = next) {
        next = at->next;
        remove_seat(spread, ph_container_of(at, struct ph_spread_seat, link));
    }
    ph_wheel_cancel(&hub->wheel, &spread->timer.timer);
    ph_free(spread);
    hub->cluster->spread = NULL;
}
