/* Queues entries with changed intents for the journal, and tells what the disk has. Apart from
 * journal.c, so that files below it can call this. */
#include "engine/cluster/inside.h"
#include "engine/cluster/journal.h"
#include "engine/cluster/salvage.h"

void ph_journal_note(struct ph_hub *hub, struct ph_entry *entry)
{
    struct ph_journal *journal = &hub->cluster->journal;
    if (!journal->on || journal->restoring)
        return;
    if (journal->salvage.count)
        ph_salvage_outdate(&journal->salvage, entry);
    if (entry->noted)
        return;
    journal->noted++;
    if (!ph_journal_is_written(journal)) {
        journal->written++;
        return;
    }
    entry->noted = true;
    ph_fifo_put(&journal->changed, entry);
}

void ph_journal_note_lift(struct ph_journal *journal)
{
    journal->flawed |= journal->restoring;
}

bool ph_journal_owes(const struct ph_cluster *cluster, const struct ph_member *member)
{
    const struct ph_journal *journal = &cluster->journal;
    return member->leaving && journal->persisted < member->leaving_noted && !journal->failed &&
           !journal->emptied;
}

bool ph_journal_has_size(const struct ph_cluster *cluster)
{
    const struct ph_journal *journal = &cluster->journal;
    return !journal->on || journal->failed || journal->emptied ||
           (journal->done >= journal->size_call && journal->size_told == ph_quorum_digest(cluster));
}

const char *ph_cluster_not_durable(const struct ph_hub *hub, struct ph_commit_point promise)
{
    const struct ph_cluster *cluster = hub->cluster;
    if (!cluster || cluster->in_view > 1)
        return NULL;
    if (cluster->leave_asked && !ph_cluster_may_stay(hub) && cluster->push.acked < promise.pushed)
        return "this node leaves, and no other has confirmed it: repeat the request on another";
    /* An emptied journal writes no more, but the heirs may have confirmed the change. */
    bool kept = cluster->journal.persisted >= promise.noted ||
                (cluster->journal.emptied && cluster->push.acked >= promise.pushed);
    if (kept && !(promise.record && cluster->journal.failed))
        return NULL;
    return "done, but neither on this node's disk nor on another node: see event journal_failed";
}

bool ph_journal_disk_fails(const struct ph_hub *hub)
{
    return hub->cluster && hub->cluster->journal.failed && !hub->cluster->journal.refilling;
}
