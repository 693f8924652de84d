#include "engine/strategy/strategy.h"

#include "engine/base/error.h"

static bool lacks_function(const struct ph_quorum_rule *rule)
{
    return rule && !(rule->needed && rule->counts_ms);
}

int ph_strategies_check(const struct ph_strategies *own, struct ph_error *error)
{
    if ((own->distribution && !own->distribution->choose) ||
        (own->placer && !own->placer->rank && !own->placer->set_quotas) ||
        (own->balancer && !(own->balancer->score && own->balancer->choose)) ||
        (own->redundancy && !own->redundancy->copies) || (own->mover && !own->mover->is_hot) ||
        (own->relay && !own->relay->parent) || lacks_function(own->quorum) ||
        lacks_function(own->static_quorum))
        return ph_error_set(error, PH_EUSAGE, "strategies: fill all functions of a table");
    return 0;
}

struct ph_strategies ph_strategies_complete(const struct ph_strategies *own)
{
    return (struct ph_strategies){
        .distribution = own->distribution,
        .placer = own->placer ? own->placer : &ph_placer_by_rules,
        .balancer = own->balancer ? own->balancer : &ph_balancer_by_load,
        .redundancy = own->redundancy ? own->redundancy : &ph_redundancy_by_factor,
        .mover = own->mover ? own->mover : &ph_mover_hot,
        .relay = own->relay ? own->relay : &ph_relay_tree,
        .quorum = own->quorum ? own->quorum : &ph_quorum_dynamic,
        .static_quorum = own->static_quorum ? own->static_quorum : &ph_quorum_static,
    };
}

struct ph_placer ph_placer_complete(const struct ph_placer *own)
{
    return (struct ph_placer){
        .rank = own->rank ? own->rank : ph_placer_by_rules.rank,
        .set_quotas = own->set_quotas ? own->set_quotas : ph_placer_by_rules.set_quotas,
    };
}
