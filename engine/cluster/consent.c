/* See consent.h. */
#include "engine/cluster/consent.h"

#include "engine/cluster/move.h"

/* The time from which the move is forced. The child has put it off. */
static uint64_t end_of_patience(const struct ph_hub *hub, const struct ph_entry *entry)
{
    uint64_t limit_ms = hub->options.consent_limit_ms;
    if (hub->cluster->leaving && hub->options.shutdown_timeout_ms / 2 < limit_ms)
        limit_ms = hub->options.shutdown_timeout_ms / 2;
    return ph_entry_rare(entry)->deferred_ms + limit_ms;
}

bool ph_consent_forces(struct ph_hub *hub, struct ph_entry *entry)
{
    bool overdue = hub->cluster->members[0]->info.overdue;
    if (!ph_entry_rare(entry)->deferred_ms)
        return overdue;
    if (!overdue && hub->now_ms < end_of_patience(hub, entry)) {
        ph_due_touch_at(hub, entry, end_of_patience(hub, entry)); /* for ph_consent_look */
        return false;
    }
    ph_hub_record(hub, "move_forced", entry->id, 0, "it was put off for %llu ms",
                  (unsigned long long)(hub->now_ms - ph_entry_rare(entry)->deferred_ms));
    return true;
}

void ph_consent_look(struct ph_hub *hub, struct ph_entry *entry)
{
    const struct ph_transfer *move = ph_entry_move(entry);
    if (!move || move->phase != PH_MOVE_SAVING)
        return;
    if (hub->cluster->members[0]->info.overdue || hub->now_ms >= end_of_patience(hub, entry))
        ph_super_force_save(ph_entry_child(entry));
    else
        ph_due_touch_at(hub, entry, end_of_patience(hub, entry));
}

/* Only the first refusal is told, since a child may repeat it for minutes. */
uint64_t ph_consent_defer(struct ph_hub *hub, struct ph_entry *entry, const char *why)
{
    if (!ph_entry_rare(entry)->deferred_ms) {
        ph_entry_edit(entry)->deferred_ms = hub->now_ms;
        ph_entry_edit(entry)->consented = false;
        ph_hub_record_text(hub, "move_deferred", entry->id, 0, why);
        ph_hooks_tell(hub, PH_HOOK_MIGRATION_DEFERRED, PH_HOOK_TEXT("id", entry->id),
                      PH_HOOK_TEXT("reason", why));
    }
    uint64_t end_ms = end_of_patience(hub, entry), interval_ms = hub->options.consent_interval_ms;
    uint64_t left_ms = end_ms > hub->now_ms ? end_ms - hub->now_ms : 0;
    uint64_t pause_ms = left_ms < interval_ms ? left_ms : interval_ms;
    struct ph_rare *rare = ph_entry_edit(entry);
    rare->refused_until_ms = hub->now_ms + pause_ms;
    rare->asks_ms = rare->consented ? 0 : rare->refused_until_ms;
    rare->consented = false;
    return pause_ms;
}

void ph_consent_limit_pause(const struct ph_hub *hub, struct ph_entry *entry)
{
    if (!ph_consent_pauses(entry) || ph_entry_rare(entry)->retry_ms <= end_of_patience(hub, entry))
        return;
    struct ph_rare *rare = ph_entry_edit(entry);
    rare->retry_ms = rare->refused_until_ms = end_of_patience(hub, entry);
    rare->asks_ms = rare->asks_ms ? rare->retry_ms : 0;
}

/* The pause after a failed move, and that of `migrations abort`, are not the child's to end. */
void ph_consent_on_given(struct ph_hub *hub, struct ph_event *event)
{
    struct ph_entry *entry = ph_child_entry(event->child.child);
    const struct ph_rare *rare = entry ? ph_entry_rare(entry) : &ph_nothing_rare;
    if (!rare->deferred_ms || rare->asks_ms <= hub->now_ms || rare->retry_ms != rare->asks_ms)
        return;
    ph_entry_edit(entry)->retry_ms = 0;
    ph_entry_edit(entry)->consented = true;
    ph_cluster_touch(hub, entry);
}
