#include "engine/hub/allowance.h"

#include "engine/hub/hub.h"

bool ph_allowance_take(struct ph_allowance *allowance, const struct ph_hub *hub, unsigned usual)
{
    if (allowance->step != hub->snapshot.steps)
        *allowance = (struct ph_allowance){.step = hub->snapshot.steps};
    if (allowance->spent >= ph_hub_slice(hub, usual))
        return false;
    allowance->spent++;
    return true;
}
