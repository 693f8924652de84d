/* Tells the end of a child from its stop by the version of the tombstone. See ended_start.h. */
#include "engine/cluster/ended_start.h"

#include "engine/cluster/inside.h"
#include "engine/cluster/requests.h"

enum { OUTCOME_WAIT_MS = 30 * 1000 }; /* a log that is always late proves nothing */

uint64_t ph_cluster_end_clock(uint64_t clock, uint64_t generation)
{
    uint64_t began = ph_incarnation_ms(generation);
    return (clock > began ? clock : began) + 1;
}

bool ph_ended_on(const struct ph_entry *entry, uint64_t intent, const struct ph_member *member)
{
    struct ph_version end = {
        .clock = ph_cluster_end_clock(intent, member->info.generation),
        .author = member->info.name_hash,
    };
    return ph_version_is_lifted(ph_entry_version(entry))
               ? entry->clock == intent + 1
               : ph_version_compare(ph_entry_version(entry), end) == 0;
}

bool ph_ended_start_is_unheard(struct ph_cluster *cluster, const struct ph_pending *pending)
{
    struct ph_version version = ph_entry_version(pending->entry);
    const struct ph_member *author = ph_member_by_hash(cluster, version.author);
    if (ph_version_is_lifted(version))
        return version.clock == pending->token + 1;
    if (!author || author->info.self)
        return false;
    uint64_t generation = author->info.generation;
    bool returned =
        version.clock <= ph_incarnation_ms(generation) &&
        (version.clock == pending->token + 1 ||
         version.clock == ph_cluster_end_clock(pending->token, author->known_generation));
    return returned || ((pending->lost_session || !ph_member_is_linked(author)) &&
                        version.clock == ph_cluster_end_clock(pending->token, generation));
}

bool ph_ended_start_may_hear(const struct ph_hub *hub, const struct ph_pending *pending)
{
    const struct ph_cluster *cluster = hub->cluster;
    const struct ph_entry *entry = pending->entry;
    if (hub->now_ms >= ph_tombstone_ms(entry) + OUTCOME_WAIT_MS)
        return false;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        if (ph_ended_on(entry, pending->token, member) && member->info.in_view &&
            ph_member_is_linked(member) && !ph_member_has_log_until(member, ph_tombstone_ms(entry)))
            return true;
    }
    return false;
}
