/* See heirs.h. */
#include "engine/cluster/heirs.h"

#include <string.h>

#include "engine/cluster/inside.h"

static bool is_heir(const struct ph_member *member)
{
    return member->info.in_view && !member->leaving;
}

void ph_heirs_pack(const struct ph_hub *hub, struct ph_text *record)
{
    const struct ph_cluster *cluster = hub->cluster;
    uint32_t count = 0;
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        count += is_heir(cluster->members[slot]);
    ph_pack_uint(record, cluster->seeds);
    ph_pack_array(record, count);
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        if (!is_heir(member))
            continue;
        ph_pack_str(record, member->info.name, strlen(member->info.name));
        ph_pack_str(record, member->info.endpoint, strlen(member->info.endpoint));
    }
}

void ph_heirs_read(struct ph_hub *hub, struct ph_unpack *record)
{
    struct ph_ids *heirs = &hub->cluster->journal.heirs;
    uint64_t seeds = ph_unpack_uint(record, UINT64_MAX);
    ph_ids_fini(heirs);
    for (uint32_t left = ph_unpack_array(record, PH_MEMBERS_MAX); left; left--) {
        char name[PH_NAME_MAX + 1], endpoint[PH_ENDPOINT_MAX + 1];
        ph_unpack_name(record, name, sizeof name);
        ph_unpack_name(record, endpoint, sizeof endpoint);
        if (record->broken || ph_ids_add(heirs, name, strlen(name)) < 0)
            ph_unpack_fail(record);
        else if (seeds && seeds == hub->cluster->seeds)
            hub->ports.link->call(hub->ports.context, name, endpoint);
    }
}

/* The name of the next one after the cursor that is not in the view, or NULL. */
static const char *next_missing(struct ph_cluster *cluster, size_t *cursor)
{
    const char *name;
    while ((name = ph_ids_next(&cluster->journal.heirs, cursor, NULL))) {
        const struct ph_member *member = ph_member_by_name(cluster, name);
        if (!member || !member->info.in_view)
            break;
    }
    return name;
}

bool ph_heirs_are_missing(struct ph_cluster *cluster)
{
    size_t cursor = 0;
    return next_missing(cluster, &cursor) != NULL;
}

void ph_heirs_forget(struct ph_hub *hub, bool informed)
{
    struct ph_journal *journal = &hub->cluster->journal;
    size_t cursor = 0;
    const char *name;
    if (!journal->heirs.count)
        return;
    /* An heir that knows nothing has handed over too. */
    journal->heirs_missed =
        ph_heirs_are_missing(hub->cluster) || (!informed && !ph_directory_entries(hub->directory));
    while (!informed && (name = next_missing(hub->cluster, &cursor)))
        ph_hub_record(
            hub, "heir_missing", "", 0,
            "%s, which ran on when this one ended, and may know of later starts and stops", name);
    ph_ids_fini(&journal->heirs);
    journal->flawed = true; /* the renewal drops the record */
}

bool ph_heirs_were_missed(const struct ph_hub *hub)
{
    return hub->cluster && hub->cluster->journal.heirs_missed;
}
