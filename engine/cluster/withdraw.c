/* See withdraw.h. */
#include "engine/cluster/withdraw.h"

#include "engine/cluster/inside.h"

/* What was known before the wanted intent is recorded only if that intent changed something. */
void ph_withdraw(struct ph_hub *hub, struct ph_entry *entry)
{
    uint64_t clock = entry->version.clock;
    const struct ph_rare *rare = ph_entry_rare(entry);
    bool changed = entry->first || rare->anew == clock;
    if (changed && ph_cluster_end_clock(clock, hub->cluster->generation) == clock + 1)
        ph_cluster_want_none_at(hub, entry,
                                ph_version_lifted(clock + 1, entry->first ? 0 : rare->replaced));
    else
        ph_cluster_want_no_more(hub, entry);
}

static bool lifts(struct ph_version higher, struct ph_version lower)
{
    bool failed = !ph_version_is_lifted(lower) && lower.clock + 1 == higher.clock;
    return ph_version_is_lifted(higher) && lower.clock <= higher.clock && !failed &&
           ph_version_origin(lower) > ph_version_origin(higher);
}

bool ph_withdraw_lift(const struct ph_entry *entry, struct ph_intent *received)
{
    struct ph_version held = entry->version;
    if (lifts(held, received->version)) {
        received->version = ph_version_lifted(held.clock, ph_version_origin(received->version));
        return true;
    }
    if (!lifts(received->version, held))
        return false;
    received->version = ph_version_lifted(received->version.clock, ph_version_origin(held));
    received->spec = ph_entry_spec_rcu(entry);
    received->setting = received->spec ? entry->title : 0;
    return true;
}
