/* The memo is a hash table whose rows are written once, by the thread that claims them. See
 * allowed.h. */
#include "engine/cluster/allowed.h"

#include <string.h>

#include "engine/base/prng.h"

enum { ROWS = 64, PROBES = 8 };

/* Keys of rows without verdicts. Any other one is the hash of the rules, with its top bit set. */
enum { FREE, CLAIMED };

_Static_assert(PH_SPEC_BYTES_MAX / 2 < UINT16_MAX, "a verdict has 16 bits");

struct ph_rule_memo {
    _Atomic uint64_t keys[ROWS]; /* release after the row is written, acquire before it is read */
    uint16_t verdicts[];         /* of ph_rules_judge: for each key a row, by owner */
};

size_t ph_rule_memo_bytes(size_t members)
{
    return sizeof(struct ph_rule_memo) + sizeof(uint16_t) * ROWS * members;
}

void ph_rule_memo_clear(struct ph_rule_memo *memo)
{
    for (size_t row = 0; memo && row < ROWS; row++)
        atomic_init(&memo->keys[row], FREE);
}

static uint64_t hash_of(const char *rule)
{
    return rule ? ph_name_hash(rule, strlen(rule)) : 0;
}

static unsigned judge(const struct ph_members *members, const struct ph_spec *spec, uint32_t owner)
{
    const struct ph_member_info *info = &members->list[members->owner_slot[owner]];
    return ph_rules_judge(spec, info->name, &info->traits);
}

/* The row for the rules of the spec, which is filled if it is new. NULL: there is no room. */
static const uint16_t *recall(const struct ph_members *members, const struct ph_spec *spec)
{
    struct ph_rule_memo *memo = members->memo;
    uint64_t key = ph_mix(ph_mix(hash_of(spec->on), 0), hash_of(spec->not_on)) | UINT64_C(1) << 63;
    for (uint64_t probe = 0; memo && probe < PROBES; probe++) {
        size_t row = (key + probe) % ROWS;
        uint16_t *verdicts = &memo->verdicts[row * members->owners.count];
        uint64_t found = atomic_load_explicit(&memo->keys[row], memory_order_acquire);
        if (found == key)
            return verdicts;
        if (found != FREE || !atomic_compare_exchange_strong(&memo->keys[row], &found, CLAIMED))
            continue;
        for (uint32_t i = 0; i < members->owners.count; i++)
            verdicts[i] = (uint16_t)judge(members, spec, i);
        atomic_store_explicit(&memo->keys[row], key, memory_order_release);
        return verdicts;
    }
    return NULL;
}

/* Not inlined, so that children without rules do not pay for its registers. */
static __attribute__((noinline)) void narrow(const struct ph_members *members,
                                             const struct ph_spec *spec,
                                             const struct ph_entry *entry, bool *among)
{
    const uint16_t *verdicts = recall(members, spec);
    for (uint32_t i = 0; i < members->owners.count; i++)
        among[i] = (verdicts ? verdicts[i] : judge(members, spec, i)) &&
                   !(entry && ph_entry_is_unfit_on(entry, members->owners.nodes[i]));
}

void ph_members_allow(const struct ph_members *members, const struct ph_spec *spec,
                      const struct ph_entry *entry, bool *among)
{
    bool unfits = entry && ph_entry_first_unfit_rcu(entry);
    if (unfits || spec->on || spec->not_on)
        narrow(members, spec, unfits ? entry : NULL, among);
    else
        memset(among, true, members->owners.count);
}

struct ph_candidate ph_members_candidate(const struct ph_members *members, uint16_t slot)
{
    const struct ph_member_info *info = &members->list[slot];
    double load = members->leader == PH_NO_MEMBER ? 0 : (double)info->load / PH_LOAD_FULL;
    return (struct ph_candidate){info->name, info->traits.labels, info->traits.weight, load};
}

void ph_members_keep_preferred(const struct ph_members *members, const char *id,
                               const struct ph_spec *spec, bool *among)
{
    const uint16_t *verdicts = recall(members, spec);
    uint32_t ranks[PH_OWNERS_MAX], best = UINT32_MAX;
    for (uint32_t i = 0; i < members->owners.count; i++) {
        if (!among[i])
            continue;
        const struct ph_candidate node = ph_members_candidate(members, members->owner_slot[i]);
        uint32_t selector = (verdicts ? verdicts[i] : judge(members, spec, i)) - 1;
        ranks[i] = members->placer.rank(id, &node, selector);
        best = ranks[i] < best ? ranks[i] : best;
    }
    for (uint32_t i = 0; i < members->owners.count; i++)
        among[i] = among[i] && ranks[i] == best;
}
