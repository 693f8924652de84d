/* Promotes a replica. See role.h. */
#include "engine/hub/role.h"

#include "engine/hub/supervisor_inside.h"
#include "engine/spec/spec.h"

/* A state is only ever loaded into an instance that has not worked yet. */
static bool can_go_on(const struct ph_hub *hub, const struct ph_child *child,
                      const struct ph_spec *wanted, bool standby)
{
    bool passive = ph_child_role(child) == PH_ROLE_PASSIVE;
    if (ph_child_state(child) != PH_STATE_RUNNING ||
        !ph_spec_equal(ph_spec_asked(ph_child_spec_rcu(child)), wanted))
        return false;
    if (passive && ph_child_takes_calls(child))
        return true;
    return !standby && !ph_super_keeps_state(child) &&
           (!passive || ph_super_hears_promotion(hub, child));
}

void ph_super_promote(struct ph_hub *hub, struct ph_child *child, bool standby,
                      struct ph_super_call *start)
{
    struct ph_supervision *supervision = ph_super_record_of(child);
    bool goes_on = can_go_on(hub, child, start->spec, standby);
    supervision->standby = standby;
    supervision->promoted = goes_on;
    atomic_store_explicit(&child->epoch, ph_hub_clock(hub), memory_order_relaxed);
    ph_child_set_role(child, PH_ROLE_PRIMARY);
    if (!goes_on) {
        if (ph_child_state(child) == PH_STATE_STOPPING)
            ph_super_set_again(child, true);
        start->goes_on = true;
        ph_super_handle(hub, child, start);
        supervision->promoted = ph_child_state(child) == PH_STATE_STOPPING;
        return;
    }
    ph_spec_put(start->spec);
    ph_super_await(child, start);
    ph_super_set_state(hub, child, PH_STATE_STARTING);
    if (!standby)
        ph_super_handle(
            hub, child,
            &(struct ph_super_call){.event = PH_SUPER_ACTIVATE, .saved = &supervision->unused});
}

void ph_super_demote(struct ph_hub *hub, struct ph_child *child)
{
    child->supervision->standby = child->supervision->promoted = false;
    ph_child_set_role(child, PH_ROLE_PASSIVE);
    ph_super_set_state(hub, child, PH_STATE_RUNNING);
    ph_super_maybe_forget(child);
}

bool ph_super_is_promoted(const struct ph_child *child)
{
    return ph_child_state(child) == PH_STATE_STARTING && child->supervision &&
           child->supervision->promoted && !child->supervision->altering;
}

bool ph_super_ends_replica(const struct ph_child *child)
{
    return ph_child_state(child) == PH_STATE_STOPPING && child->supervision->promoted &&
           child->supervision->again;
}
