/* The claim of the instance on this node, by which it is compared with others (rivals.h): when it
 * began, and which `restart` or replacement it follows. */
#include "engine/cluster/rivals.h"

#include "engine/base/extras.h"

/* A claim lies in this node's placement. Until that has it, it lies in struct ph_more. */
static const struct ph_placement *holder(const struct ph_entry *entry)
{
    const struct ph_placement *at = entry->claim_placed ? ph_entry_first_rcu(entry) : NULL;
    while (at && at->member != 0)
        at = ph_placement_next_rcu(at);
    return at;
}

struct ph_claim ph_rivals_claim(const struct ph_entry *entry)
{
    const struct ph_placement *own = holder(entry);
    return own ? ph_placement_claim(own) : ph_entry_more(entry)->claim;
}

/* The number of the instance that the claim belongs to; 0: none. */
static uint32_t claimant(const struct ph_entry *entry)
{
    const struct ph_placement *own = holder(entry);
    return own ? atomic_load_explicit(&own->instance, memory_order_relaxed)
               : ph_entry_more(entry)->claimed;
}

static void keep(struct ph_entry *entry, struct ph_claim claim, uint32_t instance)
{
    entry->claim_placed = false;
    if (!claim.born && !ph_entry_more(entry)->claim.born)
        return;
    struct ph_more *more = ph_entry_edit_more(entry);
    more->claim = claim;
    more->claimed = instance;
}

struct ph_claim ph_rivals_place(struct ph_entry *entry, const struct ph_child_info *info)
{
    struct ph_claim claim = ph_rivals_claim(entry);
    if (claimant(entry) != (uint32_t)info->instance) {
        if (!entry->goes_on || !claim.born)
            claim = (struct ph_claim){.obeys = ph_entry_more(entry)->anew, .born = info->epoch};
        entry->goes_on = false;
    }
    keep(entry, (struct ph_claim){0}, 0);
    entry->claim_placed = true;
    return claim;
}

void ph_rivals_unplace(struct ph_entry *entry)
{
    keep(entry, ph_rivals_claim(entry), claimant(entry));
}

void ph_rivals_load(struct ph_hub *hub, struct ph_entry *entry, struct ph_text *state)
{
    const struct ph_spec *spec = ph_child_spec_rcu(ph_entry_child(entry));
    entry->goes_on = entry->has_state = true;
    if (state->data && (ph_hub_checks_place(hub, spec) || spec->after ||
                        ph_hooks_wanted(hub, PH_HOOK_CHILD_DATA_ALTER))) {
        /* It may have to wait for its node or for other children, also by options that it gets
         * while the hooks run, and be moved meanwhile. */
        ph_super_keep_state(ph_entry_child(entry), state);
        return;
    }
    ph_child_order(ph_entry_child(entry),
                   (struct ph_order){.type = PH_ORDER_LOAD, .text = ph_text_take(state)});
}

void ph_rivals_reload(struct ph_child *child)
{
    struct ph_entry *entry = ph_child_entry(child);
    if (entry && ph_claim_follows(ph_rivals_claim(entry), ph_entry_more(entry)->anew))
        entry->goes_on = true;
}

void ph_rivals_inherit(struct ph_entry *entry, struct ph_claim claim)
{
    entry->has_state = true;
    if (!claim.born)
        return; /* it begins from scratch, or its node speaks protocol 1 and has no claims */
    uint32_t instance =
        atomic_load_explicit(&ph_entry_child(entry)->instance, memory_order_relaxed);
    keep(entry, claim, instance);
    entry->goes_on = !instance; /* an alter hook may still delay the instance */
    if (claim.obeys > ph_entry_more(entry)->anew)
        ph_entry_edit_more(entry)->anew = claim.obeys;
}

/* Only by its age, since the other rules favour the rivals. A copy of the same move is as old. */
static bool is_ahead_of(const struct ph_cluster *cluster, struct ph_claim own,
                        const struct ph_placement *other)
{
    struct ph_claim claim = ph_placement_claim(other);
    return cluster->members[other->member]->protocol >= PH_PROTOCOL_EXTRAS &&
           own.born < claim.born && ph_claim_follows(own, claim.obeys);
}

bool ph_rivals_would_win(const struct ph_hub *hub, const struct ph_entry *entry)
{
    const struct ph_cluster *cluster = hub->cluster;
    struct ph_claim own = ph_rivals_claim(entry);
    for (struct ph_placement *at = ph_entry_first_rcu(entry); at; at = ph_placement_next_rcu(at))
        if (at->member && ph_cluster_in_view(cluster, at->member) &&
            !ph_directory_is_void(cluster->directory, at) && !is_ahead_of(cluster, own, at))
            return false;
    return own.born && !ph_quorum_is_exclusive(hub) &&
           ph_claim_follows(own, ph_entry_more(entry)->anew);
}

void ph_rivals_note_merged(struct ph_entry *entry)
{
    entry->has_state = true;
}

void ph_rivals_forget(struct ph_entry *entry)
{
    keep(entry, (struct ph_claim){0}, 0);
    entry->goes_on = entry->has_state = false;
}

void ph_rivals_note_restart_at(struct ph_hub *hub, struct ph_child *child, uint64_t clock)
{
    struct ph_entry *entry = ph_child_entry(child);
    if (entry && !ph_super_why_no_restart(hub, child) && clock > ph_entry_more(entry)->anew)
        ph_entry_edit_more(entry)->anew = clock;
}

void ph_cluster_note_restart(struct ph_hub *hub, struct ph_child *child)
{
    if (ph_child_entry(child) && !ph_super_why_no_restart(hub, child))
        ph_entry_edit_more(ph_child_entry(child))->anew = ph_hub_clock(hub);
}
