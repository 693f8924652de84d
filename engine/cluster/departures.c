/*
 * Departures: members that have said goodbye and keep no journal, told to those that have missed
 * it.
 *
 * A node misses a goodbye while it is down or cut off, or if it knows the member only from a hello.
 * It would list that member as down, keep tombstones for it, and name it to each new node. So a
 * departure is told to each member that the departed one did not reach, and to each whose hello
 * names it. `quorum reset` is no departure: the node that it removes may run elsewhere.
 */
#include <string.h>

#include "engine/base/extras.h"
#include "engine/cluster/decide.h"
#include "engine/cluster/inside.h"

static void tell(struct ph_hub *hub, struct ph_member *to, const struct ph_member *departed)
{
    struct ph_text frame = PH_TEXT_INIT;
    if (to->protocol < PH_PROTOCOL_DEPARTURES)
        return;
    ph_frame_start(hub, &frame, PH_FRAME_DEPARTURE, to->info.generation);
    ph_pack_str(&frame, departed->info.name, strlen(departed->info.name));
    ph_pack_uint(&frame, departed->info.generation);
    ph_member_send(hub, to, PH_LINK_STREAM, &frame);
}

void ph_departures_note(struct ph_hub *hub, struct ph_member *departed)
{
    struct ph_cluster *cluster = hub->cluster;
    if (ph_member_has_departed(departed))
        return;
    departed->departed = departed->info.generation;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        struct ph_member *member = cluster->members[slot];
        if (member != departed && ph_member_is_linked(member) &&
            !ph_member_lists(departed, member->info.name_hash))
            tell(hub, member, departed);
    }
    ph_due_at_end(cluster, PH_DUE_REVIEW);
}

void ph_departures_answer(struct ph_hub *hub, struct ph_member *to, const bool *named)
{
    const struct ph_cluster *cluster = hub->cluster;
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        if (named[slot] && ph_member_has_departed(cluster->members[slot]))
            tell(hub, to, cluster->members[slot]);
}

/* DEPARTURE: name and generation of the member. An unknown one needs no place in the roster. */
void ph_cluster_read_departure(struct ph_hub *hub, struct ph_member *from, struct ph_unpack *frame)
{
    char name[PH_NAME_MAX + 1];
    (void)from;
    ph_unpack_name(frame, name, sizeof name);
    uint64_t generation = ph_unpack_uint(frame, UINT64_MAX);
    if (ph_unpack_end(frame) < 0)
        return;
    struct ph_member *member = ph_member_by_name(hub->cluster, name);
    if (!member || member->info.self || !generation)
        return;
    ph_member_restore(hub, name, "", generation);
    if (member->info.generation == generation)
        ph_departures_note(hub, member);
}
