/* distribution=guided follows the order of `on=`. Spreading divides children by the weights. */
#include "engine/strategy/rendezvous.h"
#include "engine/strategy/strategy.h"

static uint32_t rank(const char *id, const struct ph_candidate *node, uint32_t selector)
{
    (void)id;
    (void)node;
    return selector;
}

/* Which of two domains gets a child that is left over? One that has it already, so that it stays.
 */
static bool is_before(const struct ph_domain *a, const struct ph_domain *b)
{
    bool a_has = a->held > a->quota, b_has = b->held > b->quota;
    return a_has != b_has ? a_has : a->key > b->key;
}

/* Each domain gets its share, rounded down or up. */
static void set_quotas(struct ph_domain *domains, size_t count, uint32_t children)
{
    uint64_t weights = 0, left = children;
    bool may_round[PH_OWNERS_MAX] = {false};
    for (size_t i = 0; i < count; i++)
        weights += domains[i].weight;
    for (size_t i = 0; weights && i < count; i++) {
        uint64_t share = (uint64_t)children * domains[i].weight;
        domains[i].quota = (uint32_t)(share / weights);
        may_round[i] = share % weights != 0;
        left -= share / weights;
    }
    for (; weights && left; left--) {
        size_t best = 0;
        for (size_t i = 1; i < count; i++)
            if (may_round[i] && (!may_round[best] || is_before(&domains[i], &domains[best])))
                best = i;
        domains[best].quota++;
        may_round[best] = false;
    }
}

const struct ph_placer ph_placer_by_rules = {.rank = rank, .set_quotas = set_quotas};
