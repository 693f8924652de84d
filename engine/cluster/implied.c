/* When a row stands for an outcome. See implied.h. */
#include "engine/cluster/implied.h"

#include "engine/base/extras.h"

static bool runs(const struct ph_entry *entry)
{
    return entry->has_child && ph_child_state(ph_entry_child(entry)) == PH_STATE_RUNNING;
}

bool ph_implied_by_row(struct ph_member *member, struct ph_entry *entry, uint64_t token)
{
    if (member->protocol < PH_PROTOCOL_BATCHES || !entry || token != entry->clock ||
        ph_entry_version(entry).author != member->info.name_hash)
        return false;
    if (ph_entry_spec_rcu(entry)) {
        if (!runs(entry) ||
            atomic_load_explicit(&ph_entry_child(entry)->epoch, memory_order_relaxed) <= token)
            return false;
        entry->implied = true;
    }
    ph_sync_hurry(member);
    return true;
}

struct ph_member *ph_implied_review(struct ph_hub *hub, struct ph_entry *entry)
{
    if (runs(entry))
        return NULL;
    entry->implied = false;
    struct ph_member *author = ph_member_by_hash(hub->cluster, ph_entry_version(entry).author);
    const struct ph_placement *row = ph_directory_placement(hub->directory, entry, 0);
    /* An instance says nothing about an intent that came after it. */
    if (author && ph_member_is_linked(author) && author->sync.sent_hi < entry->own.number && row &&
        ph_placement_epoch(row) > entry->clock)
        return author;
    return NULL;
}
