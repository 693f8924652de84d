/* Computes from a list of members which node owns a child. Any thread, in a read section. See
 * members.h. */
#include <string.h>

#include "engine/base/base.h"
#include "engine/cluster/allowed.h"
#include "engine/cluster/members.h"
#include "engine/cluster/replicas.h"
#include "engine/cluster/spread.h"
#include "engine/hub/after.h"
#include "engine/strategy/strategy.h"

/* Relaxed: the pin is read on its own, so it needs no order with other fields. */
static uint64_t pin_of(const struct ph_entry *entry)
{
    return entry ? ph_entry_pin(entry) : 0;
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
static uint32_t owner_among(const struct ph_members *members, const struct ph_owners *owners,
                            uint64_t id_hash, const struct ph_entry *entry)
{
    uint32_t first = ph_owner_pinned(owners, id_hash, pin_of(entry));
    if (!entry || first >= owners->count || !ph_entry_is_unfit_on(entry, owners->nodes[first]))
        return first;
    uint32_t owner = ph_owner_of(owners, id_hash);
    if (ph_entry_is_unfit_on(entry, owners->nodes[owner]))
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
    bool keeps = info && info->in_view && info->draining && !info->leaving;
    return keeps ? at->member : PH_NO_MEMBER;
}

/* The owner of a child that some node cannot run. */
static __attribute__((noinline)) uint16_t fit_owner(const struct ph_members *members,
                                                    uint64_t id_hash, const struct ph_entry *entry)
{
    const struct ph_owners *owners = &members->owners;
    uint32_t owner = owner_among(members, owners, id_hash, entry);
    uint16_t keeper = PH_NO_MEMBER;
    if (owner >= owners->count)
        return PH_NO_MEMBER;
    if (ph_entry_is_unfit_on(entry, owners->nodes[owner]))
        keeper = keeper_of(members, entry);
    return keeper == PH_NO_MEMBER ? members->owner_slot[owner] : keeper;
}

static uint16_t plain_owner(const struct ph_members *members, uint64_t id_hash,
                            const struct ph_entry *entry)
{
    if (entry && ph_entry_first_unfit_rcu(entry))
        return fit_owner(members, id_hash, entry);
    uint32_t owner = ph_owner_pinned(&members->owners, id_hash, pin_of(entry));
    return owner < members->owners.count ? members->owner_slot[owner] : PH_NO_MEMBER;
}

/* ---- Children with rules --------------------------------------------------------------------- */

/* The node that has the child, if its rules allow that and the node stays. */
static const struct ph_member_info *allowed_holder(const struct ph_members *members,
                                                   const struct ph_entry *entry,
                                                   const struct ph_spec *spec)
{
    enum ph_state state;
    const struct ph_placement *at = entry ? ph_entry_shown_rcu(members, entry, &state) : NULL;
    if (!at || state == PH_STATE_UNKNOWN)
        return NULL;
    const struct ph_member_info *info = &members->list[at->member];
    bool stays = info->traits.weight && !info->leaving;
    return stays && ph_member_may_run(info, spec, NULL) ? info : NULL;
}

/* In this order, among the nodes that may run the child: the pinned one, the one that it was spread
 * to, the first of the rendezvous order. */
static uint32_t choose(const struct ph_members *members, const char *id, uint64_t id_hash,
                       const struct ph_entry *entry, const struct ph_spec *spec, uint64_t spread_to)
{
    const struct ph_owners *owners = &members->owners;
    const uint64_t wishes[] = {pin_of(entry), spread_to};
    bool among[PH_OWNERS_MAX];
    ph_members_allow(members, spec, entry, among);
    for (size_t i = 0; i < PH_COUNT_OF(wishes); i++) {
        uint32_t wished = ph_owners_find_pin(owners, wishes[i]);
        if (wished < owners->count && among[wished])
            return wished;
    }
    if (members->distribution == PH_DISTRIBUTION_GUIDED)
        ph_members_keep_preferred(members, id, spec, among);
    return ph_owner_among(owners, id_hash, among);
}

/* A member of an older version ignores rules. While there is one, a child stays on a node that they
 * allow, and otherwise goes where that member expects it. */
uint16_t ph_members_ruled_owner(const struct ph_members *members, const char *id, uint64_t id_hash,
                                const struct ph_entry *entry, const struct ph_spec *spec,
                                uint64_t spread_to)
{
    uint32_t owner = members->has_traits ? choose(members, id, id_hash, entry, spec, spread_to)
                                         : members->owners.count;
    if (owner < members->owners.count)
        return members->owner_slot[owner];
    const struct ph_member_info *holder = allowed_holder(members, entry, spec);
    if (!members->has_traits &&
        (!holder || holder->draining || pin_of(entry) || ph_entry_first_unfit_rcu(entry)))
        return plain_owner(members, id_hash, entry);
    return holder ? (uint16_t)(holder - members->list) : PH_NO_MEMBER;
}

/* ---- The balancer and replicas --------------------------------------------------------------- */

/* Does it wait for its time, or for the recovery of the node that was chosen for it? One with
 * `after=` waits on its starter instead. */
static bool waits_in_place(const struct ph_placement *at, const struct ph_spec *spec)
{
    const char *reason = ph_placement_reason_rcu(at);
    return spec->every ||
           (!spec->after && reason && strncmp(reason, PH_WAITS_FOR, strlen(PH_WAITS_FOR)) == 0);
}

/* The node on which the child has begun, or waits in place, if it may stay there. Waiting counts
 * only against the balancer, not against a replica that could take over. */
static uint16_t staying_holder(const struct ph_members *members, const struct ph_entry *entry,
                               const struct ph_spec *spec, bool balances)
{
    enum ph_state state;
    const struct ph_placement *at = ph_entry_shown_rcu(members, entry, &state);
    bool began = at && state != PH_STATE_UNKNOWN &&
                 (atomic_load_explicit(&at->instance, memory_order_relaxed) > 0 ||
                  (balances && state == PH_STATE_BACKOFF && waits_in_place(at, spec) &&
                   ph_replica_heir_rcu(members, entry) == PH_NO_MEMBER));
    for (uint32_t i = 0; began && i < members->owners.count; i++)
        if (members->owner_slot[i] == at->member &&
            ph_member_may_run(&members->list[at->member], spec, entry))
            return at->member;
    return PH_NO_MEMBER;
}

/* Asks a strategy. Without `spec` all owners are candidates. PH_NO_MEMBER: there is none. */
static uint16_t chosen_owner(const struct ph_members *members,
                             size_t (*strategy)(const char *, const struct ph_candidate *, size_t),
                             const char *id, const struct ph_entry *entry,
                             const struct ph_spec *spec)
{
    struct ph_candidate nodes[PH_OWNERS_MAX];
    uint16_t slots[PH_OWNERS_MAX];
    bool among[PH_OWNERS_MAX];
    size_t count = 0;
    if (spec)
        ph_members_allow(members, spec, entry, among);
    for (uint32_t i = 0; i < members->owners.count; i++) {
        uint16_t slot = members->owner_slot[i];
        if (spec && !among[i])
            continue;
        slots[count] = slot;
        nodes[count++] = ph_members_candidate(members, slot);
    }
    return count ? slots[strategy(id, nodes, count) % count] : PH_NO_MEMBER;
}

/* Between two active instances a move would only restart one of them. */
static bool is_one_of_equals(const struct ph_members *members, const struct ph_entry *entry,
                             uint16_t first, uint16_t holder)
{
    struct ph_replica_set set;
    if (members->replica_model != PH_REPLICA_ACTIVE_ACTIVE || first == holder)
        return false;
    ph_replica_set_rcu(members, entry, first, &set);
    return set.has[holder];
}

/* A pin comes before all strategies, and `spread=` before those that choose a node. A child that is
 * spread or placed by a table, and still runs, goes straight to its node, not by way of a replica.
 */
uint16_t ph_members_steered_owner(const struct ph_members *members, const struct ph_entry *entry,
                                  const struct ph_spec *spec, uint16_t first)
{
    bool balances = members->leader != PH_NO_MEMBER && !spec->spread;
    if (first == PH_NO_MEMBER || !members->has_traits ||
        ph_pin_is_to(pin_of(entry), members->list[first].name_hash))
        return first;
    uint16_t owner = members->table && !spec->spread
                         ? chosen_owner(members, members->table->choose, entry->id, entry, spec)
                         : PH_NO_MEMBER;
    bool fixed = owner != PH_NO_MEMBER || ph_entry_spread_to(entry);
    first = owner == PH_NO_MEMBER ? first : owner;
    owner = staying_holder(members, entry, spec, balances);
    if (owner != PH_NO_MEMBER)
        return balances || is_one_of_equals(members, entry, first, owner) ? owner : first;
    if (fixed && ph_spread_holder(members, entry) != PH_NO_MEMBER)
        return first;
    owner = ph_replica_heir_rcu(members, entry);
    if (owner == PH_NO_MEMBER && balances)
        owner = chosen_owner(members, members->balancer->choose, entry->id, entry, spec);
    return owner == PH_NO_MEMBER ? first : owner;
}

static bool is_placed_by_embedder(const struct ph_members *members, const struct ph_entry *entry)
{
    if (ph_entry_spread_to(entry))
        return members->placer.set_quotas != ph_placer_by_rules.set_quotas;
    return members->table || (members->distribution == PH_DISTRIBUTION_GUIDED &&
                              members->placer.rank != ph_placer_by_rules.rank);
}

/* An embedder's table gives all nodes the same answer for a child that runs. If it does not, as
 * while a program is upgraded, the target must refuse: otherwise it would send the child back,
 * without end. */
bool ph_members_may_differ(const struct ph_members *members, const struct ph_entry *entry)
{
    if (!members->steered && !ph_entry_spread_to(entry))
        return false;
    return !is_placed_by_embedder(members, entry) ||
           ph_spread_holder(members, entry) == PH_NO_MEMBER;
}

/* Not inlined, so that other children do not pay for its registers. */
static __attribute__((noinline)) uint16_t guided_owner(const struct ph_members *members,
                                                       uint64_t id_hash,
                                                       const struct ph_entry *entry,
                                                       const struct ph_spec *spec)
{
    uint64_t spread_to = ph_entry_spread_to(entry);
    uint16_t first =
        ph_rules_exist(spec) || spread_to
            ? ph_members_ruled_owner(members, entry->id, id_hash, entry, spec, spread_to)
            : plain_owner(members, id_hash, entry);
    return members->steered ? ph_members_steered_owner(members, entry, spec, first) : first;
}

uint16_t ph_members_owner(const struct ph_members *members, uint64_t id_hash,
                          const struct ph_entry *entry)
{
    const struct ph_spec *spec = entry ? ph_entry_spec_rcu(entry) : NULL;
    if (spec && (members->steered || ph_rules_exist(spec) || ph_entry_spread_to(entry)))
        return guided_owner(members, id_hash, entry, spec);
    return plain_owner(members, id_hash, entry);
}

uint16_t ph_members_new_owner(const struct ph_members *members, const char *id,
                              const struct ph_entry *entry)
{
    if (members->has_traits && members->table)
        return chosen_owner(members, members->table->choose, id, NULL, NULL);
    if (members->has_traits && members->leader != PH_NO_MEMBER)
        return chosen_owner(members, members->balancer->choose, id, NULL, NULL);
    return plain_owner(members, ph_name_hash(id, strlen(id)), entry);
}
