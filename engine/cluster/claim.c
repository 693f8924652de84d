/* The claim of the instance on this node, by which it is compared with others (rivals.h): when it
 * began, and which `restart` or replacement it follows. */
#include "engine/cluster/rivals.h"

void ph_rivals_claim(struct ph_entry *entry, const struct ph_child_info *info)
{
    uint32_t instance = (uint32_t)info->instance;
    if (entry->claimed == instance)
        return;
    if (!entry->goes_on || !entry->claim.born)
        entry->claim = (struct ph_claim){.obeys = ph_entry_rare(entry)->anew, .born = info->epoch};
    entry->claimed = instance;
    entry->goes_on = false;
}

void ph_rivals_load(struct ph_entry *entry, struct ph_text *state)
{
    entry->goes_on = entry->has_state = true;
    ph_child_order(entry->child,
                   (struct ph_order){.type = PH_ORDER_LOAD, .text = ph_text_take(state)});
}

void ph_rivals_reload(struct ph_child *child)
{
    struct ph_entry *entry = child->entry;
    if (entry && entry->claim.obeys >= ph_entry_rare(entry)->anew)
        entry->goes_on = true;
}

void ph_rivals_inherit(struct ph_entry *entry, struct ph_claim claim)
{
    entry->has_state = true;
    if (!claim.born)
        return; /* it begins from scratch, or its node speaks protocol 1 and has no claims */
    entry->claim = claim;
    entry->claimed = atomic_load_explicit(&entry->child->instance, memory_order_relaxed);
    entry->goes_on &= !entry->claimed; /* unless an alter hook still delays the instance */
    if (claim.obeys > ph_entry_rare(entry)->anew)
        ph_entry_edit(entry)->anew = claim.obeys;
}

void ph_rivals_forget(struct ph_entry *entry)
{
    entry->claim = (struct ph_claim){0};
    entry->claimed = 0;
    entry->goes_on = entry->has_state = false;
}

void ph_cluster_note_restart(struct ph_hub *hub, struct ph_child *child)
{
    if (child->entry)
        ph_entry_edit(child->entry)->anew = ph_hub_clock(hub);
}
