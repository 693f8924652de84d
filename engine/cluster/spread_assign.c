/* Divides children among domains. Pure functions of the members and the entries; see spread.h. */
#include <stdlib.h>
#include <string.h>

#include "engine/base/prng.h"
#include "engine/cluster/allowed.h"
#include "engine/cluster/replicas.h"
#include "engine/cluster/spread.h"

enum verdict { UNASKED, ALLOWED, BARRED };

/* What was last read from the names and labels of the nodes. Most children have the same rules, and
 * reading the texts for each would take most of the time. The memo of allowed.h may be full, and an
 * assignment has to fit one step. */
struct findings {
    const struct ph_spec *ruled;      /* a spec with the rules that `verdicts` are about */
    uint8_t verdicts[PH_MEMBERS_MAX]; /* by slot */
    const char *label;                /* the one that `keys` are about */
    uint64_t keys[PH_OWNERS_MAX];     /* hashes of its values */
};

/* One group while it is divided. Nodes are counted as in `members->owners`. */
struct division {
    const struct ph_members *members;
    struct findings *findings;
    struct ph_spread_child *children;
    size_t count;
    struct ph_domain domains[PH_OWNERS_MAX];
    uint32_t loads[PH_OWNERS_MAX]; /* by domain: children that were assigned so far */
    uint32_t stuck[PH_OWNERS_MAX]; /* those above the quota, which no node with room may have */
    uint32_t domain_count;
    struct ph_domain *domain_of[PH_MEMBERS_MAX]; /* by slot; NULL: it owns no children */
};

bool ph_spread_applies(const struct ph_members *members, const struct ph_spec *spec,
                       uint64_t children)
{
    bool even = members->distribution == PH_DISTRIBUTION_EVEN && children <= PH_SPREAD_MAX;
    return spec && members->has_traits && (even || spec->spread);
}

uint16_t ph_spread_holder(const struct ph_members *members, const struct ph_entry *entry)
{
    enum ph_state state;
    const struct ph_placement *at = ph_entry_shown_rcu(members, entry, &state);
    if (!at || state == PH_STATE_UNKNOWN)
        return PH_NO_MEMBER;
    /* After a move an alter hook may still delay the instance. The child has its claim already. */
    bool arrived = state == PH_STATE_STARTING && at->born;
    bool began = atomic_load_explicit(&at->instance, memory_order_relaxed) > 0;
    return began || arrived ? at->member : PH_NO_MEMBER;
}

/* ---- Groups and domains ---------------------------------------------------------------------- */

/* Children with one `spread=` whose ids differ only in a number at their end; or all without. */
static uint64_t group_of(const struct ph_spread_child *child)
{
    const char *id = child->entry->id, *spread = child->spec->spread;
    size_t length = child->entry->id_length;
    if (!spread)
        return 0;
    while (length && id[length - 1] >= '0' && id[length - 1] <= '9')
        length--;
    return ph_mix(ph_name_hash(id, length), ph_name_hash(spread, strlen(spread)));
}

uint64_t ph_spread_seniority(const struct ph_members *members, const struct ph_entry *entry)
{
    enum ph_state state;
    if (ph_spread_holder(members, entry) == PH_NO_MEMBER)
        return UINT64_MAX;
    const struct ph_placement *at = ph_entry_shown_rcu(members, entry, &state);
    return at ? ph_placement_epoch(at) : UINT64_MAX;
}

/* Children that are bound by a pin or a rule choose first, since they have fewer choices. Then the
 * old ones do, so that a replica which is promoted on a full node drives no other child away. Those
 * that stay anyway need no room, and come after the others. */
static int compare(const void *left, const void *right)
{
    const struct ph_spread_child *a = left, *b = right;
    if (a->group != b->group)
        return a->group < b->group ? -1 : 1;
    if (a->bound != b->bound)
        return a->bound ? -1 : 1;
    if (a->stays != b->stays)
        return a->stays ? 1 : -1;
    if (a->seniority != b->seniority)
        return a->seniority < b->seniority ? -1 : 1;
    return (a->hash > b->hash) - (a->hash < b->hash);
}

static struct ph_domain *find_domain(struct division *division, uint64_t key, uint16_t slot)
{
    for (uint32_t i = 0; i < division->domain_count; i++)
        if (division->domains[i].key == key)
            return &division->domains[i];
    division->loads[division->domain_count] = division->stuck[division->domain_count] = 0;
    division->domains[division->domain_count] =
        (struct ph_domain){.node = ph_members_candidate(division->members, slot), .key = key};
    return &division->domains[division->domain_count++];
}

static bool is_same_text(const char *a, const char *b)
{
    return a == b || (a && b && strcmp(a, b) == 0);
}

static bool rules_allow(const struct division *division, const struct ph_spec *spec, uint16_t slot)
{
    struct findings *findings = division->findings;
    const struct ph_spec *ruled = findings->ruled;
    if (ruled != spec &&
        !(ruled && is_same_text(ruled->on, spec->on) && is_same_text(ruled->not_on, spec->not_on)))
        memset(findings->verdicts, UNASKED, division->members->count);
    findings->ruled = spec;
    if (findings->verdicts[slot] == UNASKED)
        findings->verdicts[slot] =
            ph_member_may_run(&division->members->list[slot], spec, NULL) ? ALLOWED : BARRED;
    return findings->verdicts[slot] == ALLOWED;
}

static bool may_have(const struct division *division, const struct ph_spread_child *child,
                     uint16_t slot)
{
    return slot != PH_NO_MEMBER && division->domain_of[slot] &&
           rules_allow(division, child->spec, slot) &&
           !(ph_entry_first_unfit_rcu(child->entry) &&
             ph_entry_is_unfit_on(child->entry, division->members->list[slot].name_hash));
}

static bool is_of_use(const struct division *division, uint16_t slot)
{
    for (size_t i = 0; i < division->count; i++)
        if (may_have(division, &division->children[i], slot))
            return true;
    return false;
}

/* Nodes without the label are one domain. */
static void hash_values(const struct ph_members *members, const char *label,
                        struct findings *findings)
{
    findings->label = label;
    for (uint32_t i = 0; i < members->owners.count; i++) {
        size_t length = 0;
        const char *value =
            ph_traits_find(&members->list[members->owner_slot[i]].traits, label, &length);
        findings->keys[i] = ph_name_hash(value ? value : "", length);
    }
}

/* Domains of a label have equal weights. */
static void list_domains(struct division *division)
{
    const struct ph_members *members = division->members;
    const char *label = ph_spread_label(division->children->spec->spread);
    if (label && !is_same_text(label, division->findings->label))
        hash_values(members, label, division->findings);
    division->domain_count = 0;
    for (uint32_t i = 0; i < members->owners.count; i++) {
        uint16_t slot = members->owner_slot[i];
        const struct ph_member_info *info = &members->list[slot];
        uint64_t key = label ? division->findings->keys[i] : info->name_hash;
        struct ph_domain *domain =
            find_domain(division, ph_mix(key, division->children->group), slot);
        division->domain_of[slot] = domain;
        if (is_of_use(division, slot))
            domain->weight = label ? 1 : info->traits.weight;
    }
}

/* ---- Assigning ------------------------------------------------------------------------------- */

static size_t domain_index(const struct division *division, uint16_t slot)
{
    return (size_t)(division->domain_of[slot] - division->domains);
}

static bool has_room(const struct division *division, uint16_t slot)
{
    return division->loads[domain_index(division, slot)] < division->domain_of[slot]->quota;
}

static void assign(struct division *division, struct ph_spread_child *child, uint16_t slot)
{
    child->slot = slot;
    if (slot != PH_NO_MEMBER)
        division->loads[domain_index(division, slot)]++;
}

static uint16_t pinned_slot(const struct division *division, const struct ph_spread_child *child)
{
    const struct ph_members *members = division->members;
    uint32_t at = ph_owners_find_pin(&members->owners, ph_entry_pin(child->entry));
    uint16_t slot = at < members->owners.count ? members->owner_slot[at] : PH_NO_MEMBER;
    return may_have(division, child, slot) ? slot : PH_NO_MEMBER;
}

static uint16_t first_choice(const struct division *division, const struct ph_spread_child *child,
                             bool needs_room)
{
    const struct ph_members *members = division->members;
    bool among[PH_OWNERS_MAX];
    for (uint32_t i = 0; i < members->owners.count; i++) {
        uint16_t slot = members->owner_slot[i];
        among[i] = (!needs_room || has_room(division, slot)) && may_have(division, child, slot);
    }
    uint32_t at = ph_owner_among(&members->owners, child->hash, among);
    return at < members->owners.count ? members->owner_slot[at] : PH_NO_MEMBER;
}

/* If its rules leave a child no domain with room, it stays, or takes any that they allow. */
static void place(struct division *division, struct ph_spread_child *child)
{
    uint16_t slot = first_choice(division, child, true);
    if (slot == PH_NO_MEMBER && child->holder != PH_NO_MEMBER) {
        slot = child->holder;
        division->stuck[domain_index(division, slot)]++;
    }
    assign(division, child, slot == PH_NO_MEMBER ? first_choice(division, child, false) : slot);
}

/* For each child that is stuck an older one of its domain goes, the youngest that can. Otherwise
 * that one would go whenever a restart makes it the youngest of all. */
static void relieve(struct division *division, bool bound)
{
    for (size_t i = division->count; i--;) {
        struct ph_spread_child *child = &division->children[i];
        if (child->bound != bound || child->stays || child->holder == PH_NO_MEMBER ||
            child->slot != child->holder)
            continue;
        size_t domain = domain_index(division, child->holder);
        if (!division->stuck[domain] || pinned_slot(division, child) != PH_NO_MEMBER)
            continue;
        uint16_t slot = first_choice(division, child, true);
        if (slot == PH_NO_MEMBER)
            continue;
        division->stuck[domain]--;
        division->loads[domain]--;
        assign(division, child, slot);
    }
}

/* Bound children are placed before free ones stay, because only the free ones can make room. */
static void keep_or_place(struct division *division, bool bound)
{
    struct ph_spread_child *children = division->children;
    for (size_t i = 0; i < division->count; i++)
        if (children[i].bound == bound && children[i].slot == PH_NO_MEMBER &&
            children[i].holder != PH_NO_MEMBER &&
            (children[i].stays || has_room(division, children[i].holder)))
            assign(division, &children[i], children[i].holder);
    for (size_t i = 0; i < division->count; i++)
        if (children[i].bound == bound && children[i].slot == PH_NO_MEMBER)
            place(division, &children[i]);
    if (division->members->relieves)
        relieve(division, bound);
}

static void divide(struct division *division)
{
    struct ph_spread_child *children = division->children;
    size_t count = division->count;
    list_domains(division);
    for (size_t i = 0; i < count; i++) {
        uint16_t holder = children[i].holder;
        children[i].holder = may_have(division, &children[i], holder) ? holder : PH_NO_MEMBER;
        if (children[i].holder != PH_NO_MEMBER)
            division->domain_of[holder]->held++;
        assign(division, &children[i], pinned_slot(division, &children[i]));
    }
    division->members->placer.set_quotas(division->domains, division->domain_count,
                                         (uint32_t)count);
    keep_or_place(division, true);
    keep_or_place(division, false);
}

static bool moves_any(const struct ph_spread_child *children, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (children[i].holder != PH_NO_MEMBER && children[i].slot != children[i].holder)
            return true;
    return false;
}

/* No child makes room for new ones if the group is at rest once those have begun. The result is
 * otherwise that of the first division, which is all that older members know (spread.h). */
static void divide_sparingly(struct division *division, struct ph_spread_child *children,
                             size_t count)
{
    bool has_new = false;
    division->children = children;
    division->count = count;
    divide(division);
    if (!moves_any(children, count))
        return;
    for (size_t i = 0; i < count; i++) {
        children[i].first_slot = children[i].slot;
        if (children[i].holder == PH_NO_MEMBER && children[i].slot != PH_NO_MEMBER) {
            children[i].holder = children[i].slot;
            has_new = true;
        }
    }
    if (!has_new)
        return;
    divide(division);
    if (!moves_any(children, count))
        return;
    for (size_t i = 0; i < count; i++)
        children[i].slot = children[i].first_slot;
}

void ph_spread_assign(const struct ph_members *members, struct ph_spread_child *children,
                      size_t count)
{
    for (size_t i = 0; i < count; i++) {
        children[i].group = group_of(&children[i]);
        children[i].hash = ph_entry_hash(children[i].entry);
        children[i].seniority = ph_spread_seniority(members, children[i].entry);
        children[i].bound = children[i].spec->on || children[i].spec->not_on;
        children[i].holder = ph_spread_holder(members, children[i].entry);
        children[i].stays =
            ph_replica_keeps_primary_rcu(members, children[i].entry, children[i].holder);
    }
    qsort(children, count, sizeof *children, compare);
    struct findings findings = {0};
    struct division division = {.members = members, .findings = &findings};
    for (size_t first = 0, end = 0; first < count; first = end) {
        while (end < count && children[end].group == children[first].group)
            end++;
        divide_sparingly(&division, children + first, end - first);
    }
}
