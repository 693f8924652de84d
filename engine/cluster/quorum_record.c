/* What the journal keeps of the quorum, at the end of its HUB record: the voters, and the hubs that
 * this node was about to join. */
#include "engine/base/base.h"
#include "engine/cluster/inside.h"
#include "engine/cluster/quorum_inside.h"

/* Among the voters it says that this node is none. Older versions skip it as an unknown node. */
enum { GUEST_MARK = 0 };

/* The hub that this node has met through the member, but not joined yet; size 0: none. */
static struct ph_quorum_size awaited_hub(const struct ph_cluster *cluster,
                                         const struct ph_member *member)
{
    if (member->lost_hub.size || !is_our_hub(cluster, member))
        return member->lost_hub;
    return size_of(cluster, member);
}

uint64_t ph_quorum_digest(const struct ph_cluster *cluster)
{
    uint64_t digest = ph_mix(cluster->quorum_max, cluster->quorum_clock);
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        struct ph_quorum_size hub = awaited_hub(cluster, cluster->members[slot]);
        digest = ph_mix(digest, hub.clock << 16 ^ hub.size << 1 ^ cluster->members[slot]->counted);
    }
    return ph_mix(digest, cluster->quorum.settled * 2 + (cluster->quorum.guest_ms != 0));
}

static void pack_awaited(const struct ph_cluster *cluster, const struct ph_member *contact,
                         struct ph_text *record)
{
    struct ph_quorum_size hub = awaited_hub(cluster, contact);
    ph_pack_uint(record, hub.size);
    ph_pack_uint(record, hub.clock);
    ph_pack_uint(record, hub.size ? contact->info.name_hash : 0);
}

static void pack_voters(const struct ph_cluster *cluster, struct ph_text *record)
{
    uint32_t voters = cluster->quorum.guest_ms != 0;
    ph_pack_uint(record, cluster->quorum_clock);
    ph_pack_uint(record, cluster->quorum.settled);
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        voters += cluster->members[slot]->counted;
    ph_pack_array(record, voters);
    if (cluster->quorum.guest_ms)
        ph_pack_uint(record, GUEST_MARK);
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        if (cluster->members[slot]->counted)
            ph_pack_uint(record, cluster->members[slot]->info.name_hash);
}

/* The newest of the awaited hubs, which is the only one that older versions read; the voters; all
 * awaited hubs. */
void ph_quorum_pack(const struct ph_cluster *cluster, struct ph_text *record, bool more)
{
    const struct ph_member *newest = cluster->members[0];
    uint32_t awaited = 0;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        struct ph_quorum_size hub = awaited_hub(cluster, cluster->members[slot]);
        awaited += hub.size != 0;
        if (is_newer(hub, awaited_hub(cluster, newest)))
            newest = cluster->members[slot];
    }
    if (!awaited && cluster->quorum.settled <= 1 && !more)
        return;
    pack_awaited(cluster, newest, record);
    pack_voters(cluster, record);
    if (awaited <= 1 && !more)
        return;
    ph_pack_array(record, awaited);
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        if (awaited_hub(cluster, cluster->members[slot]).size)
            pack_awaited(cluster, cluster->members[slot], record);
}

/* Returns true if the record names a hub. It is only noted if it is `current`. */
static bool unpack_awaited(struct ph_cluster *cluster, struct ph_unpack *record, bool current)
{
    struct ph_quorum_size hub = {.size = ph_unpack_uint(record, PH_MEMBERS_MAX)};
    hub.clock = ph_unpack_uint(record, UINT64_MAX / 2);
    struct ph_member *contact = ph_member_by_hash(cluster, ph_unpack_uint(record, UINT64_MAX));
    if (contact && !contact->info.self && current)
        contact->lost_hub = hub;
    return hub.size != 0;
}

/* The first version copies these fields as they are: then the clock no longer fits the size, and
 * the voters are unknown. */
static void unpack_voters(struct ph_cluster *cluster, struct ph_unpack *record)
{
    bool fits = ph_unpack_uint(record, UINT64_MAX / 2) == cluster->quorum_clock;
    uint64_t settled = ph_unpack_uint(record, PH_MEMBERS_MAX);
    uint32_t voters = ph_unpack_array(record, PH_MEMBERS_MAX);
    if (fits && settled)
        cluster->quorum.settled = settled;
    for (uint32_t i = 0; i < voters && !record->broken; i++) {
        uint64_t hash = ph_unpack_uint(record, UINT64_MAX);
        struct ph_member *member = ph_member_by_hash(cluster, hash);
        if (hash == GUEST_MARK && fits)
            cluster->quorum.guest_ms = 1; /* all heartbeats of this generation say so */
        if (member && fits)
            member->counted = true;
    }
}

/* Each record replaces what earlier ones said. A version that reads only one awaited hub copies the
 * list of all as it is, so that list is outdated if the record awaits no hub. */
void ph_quorum_unpack(struct ph_cluster *cluster, struct ph_unpack *record)
{
    cluster->quorum.settled = 1;
    cluster->quorum.guest_ms = 0;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        cluster->members[slot]->counted = false;
        cluster->members[slot]->lost_hub = (struct ph_quorum_size){0};
    }
    if (record->broken || record->at == record->end)
        return;
    bool awaits = unpack_awaited(cluster, record, true);
    unpack_voters(cluster, record);
    uint32_t count = record->at < record->end ? ph_unpack_array(record, PH_MEMBERS_MAX) : 0;
    for (uint32_t i = 0; i < count && !record->broken; i++)
        (void)unpack_awaited(cluster, record, awaits);
}
