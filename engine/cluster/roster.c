/* The roster: the list of members, present and past. Past members are kept because they may return
 * with outdated intents (see "tombstone" in docs/glossary.md). When it is full, a past member gives
 * its slot to a new one: first one that has left, which is then as unknown here as on any node that
 * came after it. One that is down may bring stopped children back, but a new node that is refused
 * would run all children a second time. */
#include <stdio.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/cluster/decide.h"
#include "engine/cluster/inside.h"
#include "engine/cluster/intents.h"
#include "engine/cluster/move.h"
#include "engine/cluster/quorum.h"
#include "engine/cluster/replica_list.h"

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

void ph_member_fini(struct ph_member *member)
{
    struct ph_batch *batches[] = {
        &member->requests, &member->move_requests,  &member->move_replies,  &member->mail,
        &member->answers,  &member->merge_requests, &member->merge_replies, &member->flush_answers};
    for (size_t i = 0; i < PH_COUNT_OF(batches); i++)
        ph_batch_discard(batches[i]);
    if (member->sync.told)
        ph_text_fini(&member->sync.told->entries);
    ph_free(member->sync.told);
    ph_free(member->merge_window);
    ph_free(member->hears);
    ph_free(member);
}

/* A member stays for `dead-after` at least, so that what was sent to it has found its new way. Its
 * placements are no reason, since they outlast the takeover of its children. Nor is a vote that no
 * quorum needs. */
static bool is_needed(const struct ph_hub *hub, const struct ph_member *member)
{
    const struct ph_cluster *cluster = hub->cluster;
    bool here = member->info.in_view || member->info.peer || member->link_peer || member->dropped;
    bool votes = member->counted || member->trustee ||
                 (ph_rule_applies(&hub->options) && ph_rule_counts(&member->presence));
    bool awaited = member->drain || member->outcomes_first ||
                   (member->heard_ms && hub->now_ms < member->heard_ms + cluster->dead_after_ms);
    return here || (votes && ph_cluster_needs_quorum(hub)) || awaited;
}

/* One that has left goes before one that is down. Members from a journal or a hello were never
 * heard, but their generations follow the time of day. */
static bool goes_before(const struct ph_member *a, const struct ph_member *b)
{
    if (ph_member_may_want(a) != ph_member_may_want(b))
        return ph_member_may_want(b);
    return a->heard_ms != b->heard_ms ? a->heard_ms < b->heard_ms
                                      : a->info.generation < b->info.generation;
}

static struct ph_member *least_needed(const struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    struct ph_member *least = NULL;
    bool moves[PH_MEMBERS_MAX] = {false};
    for (const struct ph_transfer *move = cluster->moves.first; move; move = move->next)
        moves[move->member] = true;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        struct ph_member *member = cluster->members[slot];
        if (!moves[slot] && !is_needed(hub, member) && (!least || goes_before(member, least)))
            least = member;
    }
    return least;
}

/* A node that is only named displaces no member that is down, unless it is younger. */
static bool has_room_for(const struct ph_hub *hub, uint64_t generation)
{
    if (hub->cluster->count < PH_MEMBERS_MAX)
        return true;
    const struct ph_member *least = least_needed(hub);
    return least && (!ph_member_may_want(least) || least->info.generation < generation);
}

static void void_reports(struct ph_hub *hub, uint16_t slot)
{
    ph_directory_void_before(hub->directory, slot, ph_directory_next_round(hub->directory, slot));
}

/* Each node that dies under a name of its own would leave a row for each of its children. */
void ph_members_void_ended(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    if (cluster->by_state[PH_STATE_UNKNOWN])
        return;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        struct ph_member *member = cluster->members[slot];
        if (!member->gone || member->info.in_view || member->info.peer ||
            hub->now_ms < member->gone_ms + cluster->dead_after_ms)
            continue;
        void_reports(hub, slot);
        ph_sync_forget(member); /* it may only have seemed to end, and then sends its log anew */
    }
}

static void replace(struct ph_hub *hub, struct ph_member *former, struct ph_member *member)
{
    struct ph_cluster *cluster = hub->cluster;
    member->slot = former->slot;
    cluster->members[member->slot] = member;
    ph_member_fini(former);
    void_reports(hub, member->slot);
    ph_cluster_scan(hub);
    memset(cluster->by_hash, 0, sizeof cluster->by_hash);
    for (uint16_t slot = 0; slot < cluster->count; slot++)
        add_to_index(cluster, cluster->members[slot]);
    ph_due_at_end(cluster, PH_DUE_PUBLISH);
}

struct ph_member *ph_member_add(struct ph_hub *hub, const char *name, const char *endpoint)
{
    struct ph_cluster *cluster = hub->cluster;
    struct ph_member *former = NULL;
    if (cluster->count == PH_MEMBERS_MAX && !(former = least_needed(hub)))
        return NULL;
    struct ph_member *member = ph_alloc(sizeof *member);
    snprintf(member->info.name, sizeof member->info.name, "%s", name);
    ph_member_set_endpoint(member, endpoint);
    member->info.name_hash = ph_name_hash(name, strlen(name));
    member->info.state = PH_MEMBER_JOINING;
    ph_turns_init(&member->turns);
    if (former) {
        replace(hub, former, member);
        return member;
    }
    member->slot = cluster->count;
    cluster->members[cluster->count++] = member;
    add_to_index(cluster, member);
    return member;
}

/* The member has restarted. Its placements are no longer valid, because nothing of its former
 * generation runs under this hub. */
void ph_member_begin_generation(struct ph_hub *hub, struct ph_member *member, uint64_t generation)
{
    void_reports(hub, member->slot);
    ph_quorum_end_generation(hub, member);
    member->info.generation = generation;
    member->connected = member->comparing = false;
    ph_sync_forget(member);
    ph_heartbeat_forget(member);
    if (member->leaving && member->info.in_view)
        ph_due_at_end(hub->cluster, PH_DUE_OWNERS);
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
    struct ph_member *member = ph_member_by_name(hub->cluster, name);
    if (member && (member->connected || member->info.in_view || member->dropped ||
                   member->info.generation >= generation))
        return;
    if (!member && !has_room_for(hub, generation))
        return;
    if (!member)
        member = ph_member_add(hub, name, endpoint);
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
