/* Packs the own row, and keeps those of the members. See reach.h. */
#include "engine/cluster/reach.h"

#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/extras.h"
#include "engine/cluster/inside.h"

/* A member whose session has broken gets as much time as a silent one. Other nodes would otherwise
 * leave one of the two out while they begin the next session. */
static bool is_listed(const struct ph_hub *hub, const struct ph_member *member)
{
    return ph_member_is_heard(hub->cluster, member, hub->now_ms) ||
           (member->info.in_view && !member->gone && member->leased_ms &&
            hub->now_ms - member->leased_ms < ph_cluster_suspect_ms(hub->cluster));
}

static void pack_own_row(const struct ph_hub *hub, struct ph_text *row)
{
    const struct ph_cluster *cluster = hub->cluster;
    uint32_t heard = 0;
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        heard += is_listed(hub, cluster->members[slot]);
    ph_pack_array(row, heard);
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        if (is_listed(hub, cluster->members[slot]))
            ph_pack_uint(row, cluster->members[slot]->info.name_hash);
}

void ph_reach_update(struct ph_hub *hub)
{
    struct ph_reach *own = &hub->cluster->reach;
    struct ph_text row = PH_TEXT_INIT;
    pack_own_row(hub, &row);
    if (row.length != own->packed.length || memcmp(row.data, own->packed.data, row.length) != 0)
        own->former_ms = own->sent_ms;
    ph_text_fini(&own->packed);
    own->packed = row;
    own->sent_ms = hub->now_ms;
}

/* A node that lacks a row sends its own in full. Otherwise two that have both lost their copies
 * would ignore each other's heartbeats for good. */
unsigned ph_reach_flags(const struct ph_hub *hub, const struct ph_member *member)
{
    if (member->protocol < PH_PROTOCOL_SAME_REACH)
        return 0;
    if (!member->hears_ms)
        return PH_HEARTBEAT_LACKS_REACH;
    bool has = member->echoed_ms > hub->cluster->reach.former_ms &&
               !(member->flags & PH_HEARTBEAT_LACKS_REACH);
    return has ? PH_HEARTBEAT_SAME_REACH : 0;
}

void ph_reach_pack(const struct ph_hub *hub, unsigned flags, struct ph_text *frame)
{
    const struct ph_reach *own = &hub->cluster->reach;
    if (flags & PH_HEARTBEAT_SAME_REACH)
        ph_pack_uint(frame, own->former_ms);
    else
        ph_text_append(frame, own->packed.data, own->packed.length);
}

/* Returns true if the row has changed. */
static bool keep_row(struct ph_member *member, struct ph_unpack *frame)
{
    uint32_t count = ph_unpack_array(frame, PH_MEMBERS_MAX);
    bool changed = count != member->hears_count;
    if (count > member->hears_count)
        member->hears = ph_realloc(member->hears, PH_MEMBERS_MAX * sizeof *member->hears);
    for (uint32_t i = 0; i < count; i++) {
        uint64_t hash = ph_unpack_uint(frame, UINT64_MAX);
        changed |= i >= member->hears_count || member->hears[i] != hash;
        member->hears[i] = hash;
    }
    member->hears_count = count;
    return changed;
}

bool ph_reach_read(struct ph_hub *hub, struct ph_member *member, unsigned flags, uint64_t sent_ms,
                   struct ph_unpack *frame)
{
    bool same = flags & PH_HEARTBEAT_SAME_REACH;
    if (same && member->hears_ms > ph_unpack_uint(frame, UINT64_MAX))
        return !frame->broken;
    if (same)
        ph_due_at_end(hub->cluster, PH_DUE_HEARTBEAT);
    else if (keep_row(member, frame))
        ph_view_rows_changed(hub->cluster);
    member->hears_ms = same || frame->broken ? 0 : sent_ms;
    return member->hears_ms != 0;
}
