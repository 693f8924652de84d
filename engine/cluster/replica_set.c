/* Computes which nodes should have a replica of a child, and compares that with their reports. See
 * replicas.h. */
#include <string.h>

#include "engine/cluster/allowed.h"
#include "engine/cluster/replicas.h"

/* ---- The order ------------------------------------------------------------------------------- */

static const struct ph_member_info *owner_at(const struct ph_members *members, uint32_t index)
{
    return &members->list[members->owner_slot[index]];
}

bool ph_replica_is_ready(const struct ph_replica *replica)
{
    return replica && replica->report.state == PH_STATE_RUNNING && !replica->report.cold;
}

/* Sets the flags of the owners that may have a replica. */
static void find_able(const struct ph_members *members, const struct ph_entry *entry,
                      const struct ph_spec *spec, bool *among)
{
    ph_members_allow(members, spec, entry, among);
    for (const struct ph_replica *at = ph_entry_first_replica_rcu(entry); at;
         at = ph_replica_next_rcu(at))
        for (uint32_t i = 0; ph_replica_pauses(at->report.state) && i < members->owners.count; i++)
            among[i] &= members->owner_slot[i] != at->member;
}

static bool have_same_value(const struct ph_member_info *a, const struct ph_member_info *b,
                            const char *label)
{
    size_t a_length = 0, b_length = 0;
    const char *a_value = ph_traits_find(&a->traits, label, &a_length);
    const char *b_value = ph_traits_find(&b->traits, label, &b_length);
    if (!a_value || !b_value)
        return a_value == b_value;
    return a_length == b_length && memcmp(a_value, b_value, a_length) == 0;
}

/* The first of the child's order among those owners; their count: there is none. */
static uint32_t best_among(const struct ph_members *members, const struct ph_entry *entry,
                           const struct ph_spec *spec, const bool *among)
{
    bool preferred[PH_OWNERS_MAX];
    if (members->ranks_replicas) {
        among = memcpy(preferred, among, members->owners.count * sizeof *among);
        ph_members_keep_preferred(members, entry->id, spec, preferred);
    }
    return ph_owner_among(&members->owners, ph_entry_hash(entry), among);
}

/* The nodes that are left to choose from, by their index among the owners. */
struct choice {
    bool free[PH_OWNERS_MAX];
    bool apart[PH_OWNERS_MAX]; /* no instance has its value of the label */
    const char *label;         /* of spread=label:KEY, or NULL */
};

static void occupy(const struct ph_members *members, struct choice *choice, uint16_t slot)
{
    for (uint32_t i = 0; i < members->owners.count; i++)
        choice->free[i] &= members->owner_slot[i] != slot;
    for (uint32_t i = 0; choice->label && i < members->owners.count; i++)
        choice->apart[i] =
            choice->apart[i] && choice->free[i] &&
            !have_same_value(owner_at(members, i), &members->list[slot], choice->label);
}

/* Sets the flags of the members that should have a replica, and returns how many. */
static uint32_t choose(const struct ph_members *members, const struct ph_entry *entry,
                       const struct ph_spec *spec, uint16_t primary, bool *has)
{
    const struct ph_owners *owners = &members->owners;
    uint32_t wanted = members->redundancy->copies(entry->id, members->replica_factor);
    uint32_t count = 0;
    struct choice choice;
    choice.label = spec->spread ? ph_spread_label(spec->spread) : NULL;
    if (choice.label)
        memset(choice.apart, true, owners->count);
    find_able(members, entry, spec, choice.free);
    for (uint32_t i = 0; wanted > owners->count && i < owners->count; i++) {
        has[members->owner_slot[i]] = choice.free[i] && members->owner_slot[i] != primary;
        count += has[members->owner_slot[i]];
    }
    for (uint16_t last = primary; count + 1 < wanted && wanted <= owners->count; count++) {
        occupy(members, &choice, last);
        uint32_t best =
            choice.label ? best_among(members, entry, spec, choice.apart) : owners->count;
        if (best == owners->count)
            best = best_among(members, entry, spec, choice.free);
        if (best == owners->count)
            break;
        last = members->owner_slot[best];
        has[last] = true;
    }
    return count;
}

static bool is_in_view(const struct ph_members *members, const struct ph_replica *replica)
{
    return replica->member < members->count && members->list[replica->member].in_view;
}

/* Are too few nodes chosen, while the replica of another one waits for its first instance? Under
 * replica.factor=all no replica has a successor, so only the last one is kept for that. */
static bool awaits_successor(const struct ph_members *members, const struct ph_entry *entry,
                             uint32_t chosen)
{
    const struct ph_replica *at = ph_entry_first_replica_rcu(entry);
    while (at && (at->report.state != PH_STATE_BACKOFF || at->report.instance ||
                  !is_in_view(members, at)))
        at = ph_replica_next_rcu(at);
    if (!at)
        return false;
    uint32_t wanted = members->redundancy->copies(entry->id, members->replica_factor);
    return chosen + 1 < (wanted == UINT32_MAX ? 2 : wanted);
}

bool ph_replica_is_surplus(const struct ph_replica_set *set, const struct ph_replica *replica)
{
    return !set->has[replica->member] && !ph_replica_pauses(replica->report.state) &&
           !(set->waits && ph_replica_is_ready(replica));
}

void ph_replica_set_rcu(const struct ph_members *members, const struct ph_entry *entry,
                        uint16_t primary, struct ph_replica_set *set)
{
    const struct ph_spec *spec = ph_entry_spec_rcu(entry);
    uint32_t missing = 0;
    *set = (struct ph_replica_set){.surplus = false};
    if (members->replica_factor && spec && !ph_spec_is_job(spec)) {
        missing = choose(members, entry, spec, primary, set->has);
        set->waits = awaits_successor(members, entry, missing);
    }
    for (const struct ph_replica *at = ph_entry_first_replica_rcu(entry); at;
         at = ph_replica_next_rcu(at))
        if (set->has[at->member])
            missing -= ph_replica_is_ready(at);
        else if (is_in_view(members, at))
            set->surplus |= ph_replica_is_surplus(set, at);
    set->ready = missing == 0;
}

/* One that has the state of the primary comes before one that has not. */
uint16_t ph_replica_heir_rcu(const struct ph_members *members, const struct ph_entry *entry)
{
    const struct ph_owners *owners = &members->owners;
    const struct ph_spec *spec = ph_entry_spec_rcu(entry);
    bool runs[PH_OWNERS_MAX], ready[PH_OWNERS_MAX];
    if (!spec || !ph_entry_first_replica_rcu(entry))
        return PH_NO_MEMBER;
    ph_members_allow(members, spec, entry, runs);
    for (uint32_t i = 0; i < owners->count; i++) {
        const struct ph_replica *replica = ph_entry_replica_rcu(entry, members->owner_slot[i]);
        runs[i] &= replica && replica->report.state == PH_STATE_RUNNING;
        ready[i] = runs[i] && ph_replica_is_ready(replica);
    }
    uint32_t best = best_among(members, entry, spec, ready);
    if (best == owners->count)
        best = best_among(members, entry, spec, runs);
    return best < owners->count ? members->owner_slot[best] : PH_NO_MEMBER;
}

bool ph_replica_keeps_primary_rcu(const struct ph_members *members, const struct ph_entry *entry,
                                  uint16_t holder)
{
    const struct ph_spec *spec = ph_entry_spec_rcu(entry);
    if (!members->keeps_primaries || holder == PH_NO_MEMBER || !spec || ph_spec_is_job(spec) ||
        members->redundancy->copies(entry->id, members->replica_factor) < 2)
        return false;
    bool among[PH_OWNERS_MAX], has[PH_MEMBERS_MAX] = {false};
    find_able(members, entry, spec, among);
    uint32_t first = best_among(members, entry, spec, among);
    if (first == members->owners.count)
        return false;
    choose(members, entry, spec, members->owner_slot[first], has);
    return holder == members->owner_slot[first] || has[holder];
}

static bool may_have(const struct ph_members *members, const struct ph_entry *entry,
                     const struct ph_spec *spec, uint64_t node)
{
    bool able[PH_OWNERS_MAX];
    uint32_t owner = ph_owners_find_pin(&members->owners, node);
    find_able(members, entry, spec, able);
    return owner < members->owners.count && able[owner];
}

/* A node that has to be empty soon would not wait for it. */
bool ph_replica_goes_ahead_rcu(const struct ph_members *members, const struct ph_entry *entry,
                               uint16_t primary, uint16_t target)
{
    const struct ph_spec *spec = ph_entry_spec_rcu(entry);
    const struct ph_member_info *from = &members->list[primary], *to = &members->list[target];
    return ph_entry_spread_to(entry) == to->name_hash &&
           !ph_pin_is_to(ph_entry_pin(entry), to->name_hash) && !from->leaving && !from->overdue &&
           members->replica_model == PH_REPLICA_ACTIVE_PASSIVE && spec &&
           ph_replica_wanted_rcu(members, entry, spec) > 1 &&
           may_have(members, entry, spec, to->name_hash);
}

bool ph_replica_lacks_nodes_rcu(const struct ph_members *members, const char *id,
                                const struct ph_entry *entry, const struct ph_spec *spec,
                                struct ph_text *why)
{
    if (!members->replica_factor || !spec || ph_spec_is_job(spec))
        return false;
    uint32_t wanted = members->redundancy->copies(id, members->replica_factor), able = 0;
    for (uint32_t i = 0; i < members->owners.count; i++)
        able += ph_member_may_run(owner_at(members, i), spec, entry);
    if (!able || able >= wanted || wanted == UINT32_MAX)
        return false;
    ph_text_printf(why, "only %u of its %u instances %s a node", able, wanted,
                   able == 1 ? "has" : "have");
    return true;
}

/* ---- For the hub's actor --------------------------------------------------------------------- */

/* False: the primary does not run, and replicas stay as they are. */
static bool look(const struct ph_hub *hub, const struct ph_entry *entry, struct ph_replica_set *set)
{
    if (!ph_replicas_matter(hub, entry) || hub->fenced)
        return false;
    enum ph_state state;
    const struct ph_placement *primary = ph_entry_shown_rcu(ph_members_rcu(hub), entry, &state);
    if (state != PH_STATE_RUNNING)
        return false;
    ph_replica_set_rcu(ph_members_rcu(hub), entry, primary->member, set);
    for (const struct ph_replica *at = ph_entry_first_replica_rcu(entry); at;
         at = ph_replica_next_rcu(at)) {
        if (!ph_replica_is_outdated(at, primary))
            continue;
        set->ready &= !set->has[at->member];
        /* It is not worth keeping for a successor that waits. */
        set->surplus |=
            set->waits && ph_replica_is_ready(at) && is_in_view(ph_members_rcu(hub), at);
    }
    return true;
}

bool ph_replicas_are_missing(const struct ph_hub *hub, const struct ph_entry *entry)
{
    struct ph_replica_set set;
    return look(hub, entry, &set) && !set.ready;
}

bool ph_replicas_change(const struct ph_hub *hub, const struct ph_entry *entry)
{
    struct ph_replica_set set;
    return look(hub, entry, &set) && (!set.ready || set.surplus);
}

bool ph_replicas_remain(const struct ph_hub *hub, const struct ph_entry *entry)
{
    const struct ph_replica *at = ph_entry_first_replica_rcu(entry);
    while (at && !ph_cluster_in_view(hub->cluster, at->member))
        at = ph_replica_next_rcu(at);
    return at != NULL;
}

/* The move waits for the member: returns since when. */
static uint64_t note_wait(const struct ph_hub *hub, struct ph_entry *entry, uint16_t target)
{
    struct ph_rare *rare = ph_entry_edit(entry);
    if (!rare->awaits_ms || rare->awaited != target)
        rare->awaited_ms = hub->now_ms;
    if (!rare->awaits_ms)
        rare->awaits_ms = hub->now_ms;
    rare->awaited = target;
    return rare->awaited_ms;
}

/* A member of an older version will never do what is expected of it, and no protocol number tells
 * which one that is. So it gets only the time that its news take. */
static uint64_t news_due_ms(const struct ph_hub *hub, uint64_t since_ms)
{
    return since_ms + 2 * hub->cluster->heartbeat_ms;
}

static bool waits_until(const struct ph_hub *hub, const struct ph_entry *entry, uint64_t until_ms)
{
    bool waits = hub->now_ms < until_ms;
    if (waits)
        ph_due_touch_at(hub, entry, until_ms);
    return waits;
}

/* The same, but for migrate.timeout at most in all. */
static bool awaits_until(const struct ph_hub *hub, const struct ph_entry *entry, uint64_t until_ms)
{
    uint64_t latest_ms = ph_entry_rare(entry)->awaits_ms + hub->options.migrate_timeout_ms;
    return waits_until(hub, entry, until_ms < latest_ms ? until_ms : latest_ms);
}

bool ph_replicas_await(const struct ph_hub *hub, struct ph_entry *entry, uint16_t target)
{
    const struct ph_member *self = hub->cluster->members[0];
    const struct ph_replica *replica = ph_entry_replica_rcu(entry, target);
    struct ph_replica_set set;
    if (self->leaving || self->info.overdue || !look(hub, entry, &set))
        return false;
    if (!set.has[target] && !ph_replica_goes_ahead_rcu(ph_members_rcu(hub), entry, 0, target))
        return false;
    if (ph_replica_is_outdated(replica, ph_directory_placement(hub->directory, entry, 0)))
        replica = NULL; /* the next one has yet to begin */
    if (replica && replica->report.state != PH_STATE_STARTING)
        return false;
    uint64_t since_ms = note_wait(hub, entry, target);
    if (replica)
        return awaits_until(hub, entry, replica->report.since_ms + hub->options.migrate_timeout_ms);
    return awaits_until(hub, entry, set.has[target] ? PH_NEVER : news_due_ms(hub, since_ms));
}

bool ph_replicas_await_recovery(const struct ph_hub *hub, const struct ph_entry *entry,
                                uint16_t target)
{
    const struct ph_replica *replica = ph_entry_replica_rcu(entry, target);
    if (!replica || replica->report.state != PH_STATE_BACKOFF || replica->report.instance ||
        ph_child_state(ph_entry_child(entry)) != PH_STATE_RUNNING)
        return false;
    return waits_until(hub, entry,
                       ph_deadline(replica->report.since_ms, hub->options.recovery_wait_ms));
}

/* ---- For commands ---------------------------------------------------------------------------- */

uint32_t ph_replica_nodes_rcu(const struct ph_members *members, const char *id,
                              const struct ph_entry *entry, uint16_t primary,
                              uint16_t slots[PH_OWNERS_MAX])
{
    const struct ph_owners *owners = &members->owners;
    const struct ph_spec *spec = entry ? ph_entry_spec_rcu(entry) : NULL;
    bool among[PH_OWNERS_MAX], has[PH_MEMBERS_MAX] = {false};
    if (!members->replica_factor || (spec && ph_spec_is_job(spec)))
        return 0;
    if (spec)
        choose(members, entry, spec, primary, has);
    for (uint32_t i = 0; i < owners->count; i++)
        among[i] = spec ? has[members->owner_slot[i]] : members->owner_slot[i] != primary;
    uint32_t wanted = members->redundancy->copies(id, members->replica_factor), count = 0;
    while (count + 1 < wanted) {
        uint32_t best = spec ? best_among(members, entry, spec, among)
                             : ph_owner_among(owners, ph_name_hash(id, strlen(id)), among);
        if (best == owners->count)
            break;
        among[best] = false;
        slots[count++] = members->owner_slot[best];
    }
    return count;
}

uint32_t ph_replica_wanted_rcu(const struct ph_members *members, const struct ph_entry *entry,
                               const struct ph_spec *spec)
{
    if (!members->replica_factor || ph_spec_is_job(spec))
        return 1;
    uint32_t wanted = members->redundancy->copies(entry->id, members->replica_factor);
    if (wanted == UINT32_MAX) {
        wanted = 0;
        for (uint32_t i = 0; i < members->owners.count; i++)
            wanted +=
                ph_rules_allow(spec, owner_at(members, i)->name, &owner_at(members, i)->traits);
    }
    return wanted ? wanted : 1;
}
