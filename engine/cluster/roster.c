/* The roster: the list of members, present and past. Past members are kept because they may return
 * with outdated intents (see "tombstone" in docs/glossary.md). */
#include <stdio.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/cluster/decide.h"
#include "engine/cluster/inside.h"
#include "engine/cluster/quorum.h"

static void add_to_index(struct ph_cluster *cluster, const struct ph_member *member)
{
    size_t at = member->info.name_hash % PH_COUNT_OF(cluster->by_hash);
    while (cluster->by_hash[at])
        at = (at + 1) % PH_COUNT_OF(cluster->by_hash);
    cluster->by_hash[at] = (uint16_t)(member->slot + 1);
}

void ph_member_set_endpoint(struct ph_member *member, const char *endpoint)
{
    snprintf(member->info.endpoint, sizeof member->info.endpoint, "%s", endpoint);
}

struct ph_member *ph_member_add(struct ph_cluster *cluster, const char *name, const char *endpoint)
{
    struct ph_member *member = ph_alloc(sizeof *member);
    member->slot = cluster->count;
    snprintf(member->info.name, sizeof member->info.name, "%s", name);
    ph_member_set_endpoint(member, endpoint);
    member->info.name_hash = ph_name_hash(name, strlen(name));
    member->info.state = PH_MEMBER_JOINING;
    cluster->members[cluster->count++] = member;
    add_to_index(cluster, member);
    return member;
}

/* The member has restarted. Its placements are no longer valid, because nothing of its former
 * generation runs under this hub. */
void ph_member_begin_generation(struct ph_hub *hub, struct ph_member *member, uint64_t generation)
{
    uint32_t round = ph_directory_next_round(hub->directory, member->slot);
    ph_directory_void_before(hub->directory, member->slot, round);
    ph_quorum_end_generation(hub, member);
    member->info.generation = generation;
    member->connected = member->comparing = false;
    ph_sync_forget(member);
    ph_heartbeat_forget(member);
    ph_member_set_leaving(member, false);
    ph_view_forget_dropped(member);
    ph_cluster_scan(hub);
}

/* Members that are connected, in the view, or known in a later generation are left as they are. So
 * is one whose lease may still last: after its clock went back, a higher generation that others
 * remember is an earlier one. */
void ph_member_restore(struct ph_hub *hub, const char *name, const char *endpoint,
                       uint64_t generation)
{
    struct ph_cluster *cluster = hub->cluster;
    struct ph_member *member = ph_member_by_name(cluster, name);
    if (member ? member->connected || member->info.in_view || member->dropped ||
                     member->info.generation >= generation
               : cluster->count == PH_MEMBERS_MAX)
        return;
    if (!member)
        member = ph_member_add(cluster, name, endpoint);
    ph_member_begin_generation(hub, member, generation);
    member->left = member->remembers = false;
    if (member->info.peer)
        return; /* a link exists, so its hello will follow */
    ph_view_set_state(member, PH_MEMBER_DOWN);
    member->gone = true;
}

void ph_member_restore_own(struct ph_hub *hub, const char *name, const char *endpoint,
                           uint64_t generation, bool may_want)
{
    ph_member_restore(hub, name, endpoint, generation);
    struct ph_member *member = ph_member_by_name(hub->cluster, name);
    if (!member || member->info.self || member->info.generation != generation)
        return;
    member->left = !may_want;
    if (!member->link_peer) /* an earlier record may have named another one */
        ph_member_set_endpoint(member, endpoint);
}
