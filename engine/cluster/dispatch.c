/* Custom events that are dispatched to other members, and those that come from them. */
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/cluster/cluster.h"
#include "engine/cluster/inside.h"

static bool is_named(const char *nodes, const char *name)
{
    size_t length = strlen(name);
    for (const char *at = nodes; *at;) {
        size_t word = strcspn(at, ",");
        if (word == length && memcmp(at, name, length) == 0)
            return true;
        at += word + (at[word] == ',');
    }
    return false;
}

bool ph_cluster_is_named(const struct ph_hub *hub, const char *nodes)
{
    return is_named(nodes, hub->cluster->members[0]->info.name);
}

static bool is_addressed(const struct ph_member_info *member, enum ph_audience audience,
                         const char *nodes)
{
    return member->in_view && audience != PH_MEMBERS_LOCAL &&
           (audience != PH_MEMBERS_NODES || is_named(nodes, member->name));
}

const char *ph_members_congested(const struct ph_members *members, enum ph_audience audience,
                                 const char *nodes)
{
    for (uint16_t slot = 1; members->congested && slot < members->count; slot++)
        if (members->list[slot].congested && is_addressed(&members->list[slot], audience, nodes))
            return members->list[slot].name;
    return NULL;
}

void ph_cluster_dispatch(struct ph_hub *hub, const struct ph_event *event)
{
    struct ph_cluster *cluster = hub->cluster;
    const char *payload = event->dispatch.payload ? event->dispatch.payload : "";
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        struct ph_member *member = cluster->members[slot];
        if (!is_addressed(&member->info, event->dispatch.members, event->dispatch.nodes))
            continue;
        struct ph_text frame = PH_TEXT_INIT;
        ph_frame_start(hub, &frame, PH_FRAME_DISPATCH, member->info.generation);
        ph_pack_str(&frame, event->dispatch.name, event->dispatch.name_length);
        ph_pack_uint(&frame, event->gated.priority);
        ph_pack_str(&frame, payload, strlen(payload));
        size_t bytes = frame.length;
        ph_member_send(hub, member, PH_LINK_MAIL, &frame);
        ph_congestion_sent(hub, member, bytes, 1);
    }
}

/* DISPATCH: the event has passed the sender's gate already, so it is not held here again. */
void ph_cluster_read_dispatch(struct ph_hub *hub, struct ph_member *member, struct ph_unpack *frame)
{
    char name[PH_NAME_MAX + 1];
    size_t length;
    (void)member;
    ph_unpack_name(frame, name, sizeof name);
    uint8_t priority = (uint8_t)ph_unpack_uint(frame, PH_PRIORITY_USER_MAX);
    const char *payload = ph_unpack_str(frame, PH_MESSAGE_BYTES_MAX, &length);
    if (ph_unpack_end(frame) < 0)
        return;
    char *copy = ph_copy_text(payload, length);
    struct ph_record record = {
        .priority = priority,
        .custom = true,
        .type = name,
        .id = "",
        .text = copy,
    };
    ph_hub_append(hub, &record);
    ph_hooks_fire_custom(hub, &record);
    ph_free(copy);
}
