/* See withdraw.h. */
#include "engine/cluster/withdraw.h"

static bool lifts(struct ph_version higher, struct ph_version lower)
{
    bool failed = !ph_version_is_lifted(lower) && lower.clock + 1 == higher.clock;
    return ph_version_is_lifted(higher) && lower.clock <= higher.clock && !failed &&
           ph_version_origin(lower) > ph_version_origin(higher);
}

bool ph_withdraw_lift(const struct ph_entry *entry, struct ph_intent *received)
{
    struct ph_version held = ph_entry_version(entry);
    if (lifts(held, received->version)) {
        received->version = ph_version_lifted(held.clock, ph_version_origin(received->version));
        return true;
    }
    if (!lifts(received->version, held))
        return false;
    received->version = ph_version_lifted(received->version.clock, ph_version_origin(held));
    received->spec = ph_entry_spec_rcu(entry);
    received->setting = received->spec ? ph_entry_title(entry) : 0;
    return true;
}
