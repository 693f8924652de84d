/* Publishes the member list for readers, and computes from it which node owns a child. */
#include "engine/cluster/members.h"

#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/extras.h"
#include "engine/base/prng.h"
#include "engine/cluster/inside.h"

const char *ph_member_state_name(enum ph_member_state state)
{
    static const char *const names[] = {
#define PH_MEMBER_STATE_ROW(name, text) [name] = text,
        PH_MEMBER_STATE_MAP(PH_MEMBER_STATE_ROW)
#undef PH_MEMBER_STATE_ROW
    };
    return names[state];
}

static void list_owners(const struct ph_cluster *cluster, struct ph_members *list)
{
    uint64_t hashes[PH_MEMBERS_MAX] = {0};
    uint16_t slots[PH_MEMBERS_MAX];
    uint32_t order[PH_MEMBERS_MAX], count = 0;
    for (uint16_t slot = 0; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        if (!ph_member_may_own(member))
            continue;
        hashes[count] = cluster->members[slot]->info.name_hash;
        slots[count++] = slot;
    }
    ph_owners_init(&list->owners, hashes, NULL, count, order);
    for (uint32_t i = 0; i < count; i++)
        list->owner_slot[i] = slots[order[i]];
}

/* The view or the nodes that may own children have changed. All members must learn that, and
 * answer, before this node starts children by the new owners (ph_cluster_agree). Heartbeats sent
 * before `basis_ms` do not count as announcing it. */
static void note_basis(struct ph_hub *hub, const struct ph_owners *owners)
{
    struct ph_cluster *cluster = hub->cluster;
    uint64_t basis = cluster->view;
    for (uint32_t i = 0; i < owners->count; i++)
        basis = ph_mix(basis, owners->nodes[i]);
    if (basis == cluster->basis)
        return;
    cluster->basis = basis;
    cluster->basis_ms = hub->now_ms + 1;
    cluster->agreed = false;
    ph_due_at_end(cluster, PH_DUE_HEARTBEAT);
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        ph_heartbeat_ask(cluster->members[slot]);
}

void ph_cluster_ask_again(struct ph_cluster *cluster)
{
    cluster->basis = 0;
}

static void put_info(const struct ph_member *member, struct ph_member_info *info)
{
    *info = member->info;
    info->old = !info->self && member->protocol < PH_PROTOCOL_EXTRAS;
}

void ph_cluster_publish(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    (void)ph_due_take(cluster, PH_DUE_PUBLISH);
    struct ph_members *list = ph_alloc(sizeof *list + cluster->count * sizeof list->list[0]);
    list->count = cluster->count;
    list->in_view = cluster->in_view;
    list->view = cluster->view;
    const struct ph_members *before = ph_rcu_load(&cluster->published);
    list->version = before ? before->version + 1 : 1;
    list->partitioned = hub->fenced;
    list->quorum_seen = cluster->in_view;
    list->quorum_needed = hub->options.partition == PH_PARTITION_MAJORITY
                              ? (uint32_t)(cluster->quorum_max / 2 + 1)
                              : 0;
    list->quorum_max = (uint32_t)cluster->quorum_max;
    list->quorum_left = (uint32_t)ph_quorum_size_after_leave(hub);
    list_owners(cluster, list);
    note_basis(hub, &list->owners);
    for (uint16_t slot = 0; slot < cluster->count; slot++)
        put_info(cluster->members[slot], &list->list[slot]);
    ph_rcu_free(atomic_exchange_explicit(&cluster->published, list, memory_order_acq_rel));
}

const struct ph_members *ph_members_rcu(const struct ph_hub *hub)
{
    return hub->cluster ? ph_rcu_load(&hub->cluster->published) : NULL;
}

uint16_t ph_members_find(const struct ph_members *members, const char *name, size_t length)
{
    for (uint16_t slot = 0; slot < members->count; slot++)
        if (strlen(members->list[slot].name) == length &&
            memcmp(members->list[slot].name, name, length) == 0)
            return slot;
    return PH_NO_MEMBER;
}

/* Which placement represents a child: a running instance in the view first, one outside the view
 * last. */
static int rank(const struct ph_members *members, const struct ph_placement *placement)
{
    enum ph_state state = (enum ph_state)atomic_load_explicit(
        &((struct ph_placement *)(uintptr_t)placement)->state, memory_order_relaxed);
    if (placement->member >= members->count || !members->list[placement->member].in_view)
        return 0;
    return state == PH_STATE_RUNNING ? 3 : state == PH_STATE_MOVING ? 1 : 2;
}

const struct ph_placement *ph_entry_shown_rcu(const struct ph_members *members,
                                              const struct ph_entry *entry, enum ph_state *state)
{
    const struct ph_placement *best = NULL;
    struct ph_placed placed;
    for (const struct ph_placement *at = ph_entry_first_rcu(entry); at;
         at = ph_placement_next_rcu(at))
        if (!best || rank(members, at) > rank(members, best))
            best = at;
    if (!best) {
        *state = PH_STATE_STARTING;
        return NULL;
    }
    ph_placement_read_rcu(best, &placed);
    *state = rank(members, best) == 0 ? PH_STATE_UNKNOWN : placed.state;
    return best;
}

/* ---- Owners ---------------------------------------------------------------------------------- */

/* Relaxed: the pin is read on its own, so it needs no order with other fields. */
static uint64_t pin_of(const struct ph_entry *entry)
{
    return entry ? ph_entry_pin(entry) : 0;
}

static bool has_said(const struct ph_entry *entry, uint64_t node)
{
    const struct ph_unfit *at = ph_entry_first_unfit_rcu(entry);
    while (at && at->node != node)
        at = ph_unfit_next_rcu(at);
    return at != NULL;
}

/* The index of the node that has the child, if it may own children; else their count. */
static uint32_t holder_of(const struct ph_owners *owners, const struct ph_members *members,
                          const struct ph_entry *entry)
{
    enum ph_state state;
    const struct ph_placement *at = ph_entry_shown_rcu(members, entry, &state);
    uint32_t i = 0;
    if (!at || at->member >= members->count)
        return owners->count;
    while (i < owners->count && owners->nodes[i] != members->list[at->member].name_hash)
        i++;
    return i;
}

/* The best node for a child that some nodes cannot run. Members with protocol 1 take no such
 * child. */
static uint32_t next_owner(const struct ph_owners *owners, const struct ph_members *members,
                           uint64_t id_hash, const struct ph_entry *entry)
{
    uint64_t but[2 * PH_MEMBERS_MAX];
    uint32_t count = 0;
    for (const struct ph_unfit *at = ph_entry_first_unfit_rcu(entry); at && count < PH_MEMBERS_MAX;
         at = ph_unfit_next_rcu(at))
        but[count++] = at->node;
    for (uint16_t slot = 0; slot < members->count; slot++)
        if (members->list[slot].old)
            but[count++] = members->list[slot].name_hash;
    return ph_owner_but(owners, id_hash, but, count);
}

/* In this order: the pinned node or the first of the rendezvous order; the best one that can run
 * the child; if none can, the node that has the child; else the first again. */
uint32_t ph_members_owner_among(const struct ph_members *members, const struct ph_owners *owners,
                                uint64_t id_hash, const struct ph_entry *entry)
{
    uint32_t first = ph_owner_pinned(owners, id_hash, pin_of(entry));
    if (!entry || first >= owners->count || !has_said(entry, owners->nodes[first]))
        return first;
    uint32_t owner = ph_owner_of(owners, id_hash);
    if (has_said(entry, owners->nodes[owner]))
        owner = next_owner(owners, members, id_hash, entry);
    if (owner >= owners->count)
        owner = holder_of(owners, members, entry);
    return owner < owners->count ? owner : first;
}

/* The drained node that has the child, if it must keep it because no other node can run it. */
static uint16_t keeper_of(const struct ph_members *members, const struct ph_entry *entry)
{
    enum ph_state state;
    const struct ph_placement *at = ph_entry_shown_rcu(members, entry, &state);
    const struct ph_member_info *info =
        at && at->member < members->count ? &members->list[at->member] : NULL;
    bool keeps = info && info->in_view && info->draining && info->state != PH_MEMBER_LEAVING;
    return keeps ? at->member : PH_NO_MEMBER;
}

/* The owner of a child that some node cannot run. */
static __attribute__((noinline)) uint16_t fit_owner(const struct ph_members *members,
                                                    uint64_t id_hash, const struct ph_entry *entry)
{
    const struct ph_owners *owners = &members->owners;
    uint32_t owner = ph_members_owner_among(members, owners, id_hash, entry);
    uint16_t keeper = PH_NO_MEMBER;
    if (owner >= owners->count)
        return PH_NO_MEMBER;
    if (has_said(entry, owners->nodes[owner]))
        keeper = keeper_of(members, entry);
    return keeper == PH_NO_MEMBER ? members->owner_slot[owner] : keeper;
}

uint16_t ph_members_owner(const struct ph_members *members, uint64_t id_hash,
                          const struct ph_entry *entry)
{
    if (entry && ph_entry_first_unfit_rcu(entry))
        return fit_owner(members, id_hash, entry);
    uint32_t owner = ph_owner_pinned(&members->owners, id_hash, pin_of(entry));
    return owner < members->owners.count ? members->owner_slot[owner] : PH_NO_MEMBER;
}
