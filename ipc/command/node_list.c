#include "ipc/command/node_list.h"

#include <string.h>

#include "engine/base/alloc.h"
#include "engine/cluster/cluster.h"
#include "engine/node/node.h"
#include "ipc/link/links.h"

/* Copies of the members, because output must not be written inside a read section. NULL: the node
 * has no links. */
struct members {
    size_t count;
    bool balances;
    struct member {
        struct ph_member_info info;
        uint64_t children;
        bool leader;
    } list[];
};

/* The rows of a lost node are kept for its return, but count only while no other node has taken
 * their children over. */
static uint64_t children_of(const struct ph_hub *hub, const struct ph_members *members,
                            uint16_t slot)
{
    uint64_t placed = ph_directory_placed(ph_hub_directory(hub), slot);
    if (members->list[slot].state != PH_MEMBER_DOWN)
        return placed;
    struct ph_status status;
    ph_status(hub, &status);
    uint64_t unknown = status.by_state[PH_STATE_UNKNOWN];
    return placed < unknown ? placed : unknown;
}

static struct members *copy_members(struct ph_hub *hub)
{
    struct members *copy = NULL;
    ph_rcu_enter();
    const struct ph_members *members = ph_members_rcu(hub);
    if (members) {
        copy = ph_alloc(sizeof *copy + members->count * sizeof *copy->list);
        copy->balances = members->leader != PH_NO_MEMBER;
        for (uint16_t slot = 0; slot < members->count; slot++) {
            if (members->list[slot].state == PH_MEMBER_LEFT)
                continue;
            copy->list[copy->count].info = members->list[slot];
            copy->list[copy->count].leader = slot == members->leader;
            copy->list[copy->count++].children = children_of(hub, members, slot);
        }
    }
    ph_rcu_exit();
    return copy;
}

/* The state that operators see. A node that is linked, but has never sent a frame of this hub, does
 * not run it: "no-hub". */
static const char *shown_state(const struct ph_member_info *info)
{
    if (info->state == PH_MEMBER_DOWN && info->peer && !info->generation)
        return "no-hub";
    return info->draining && info->state == PH_MEMBER_UP ? "draining"
                                                         : ph_member_state_name(info->state);
}

/* The only member of a hub on a node without links. */
static struct members *only_self(struct ph_hub *hub)
{
    const struct ph_node *node = ph_host_of(hub)->node;
    struct members *members = ph_alloc(sizeof *members + sizeof *members->list);
    members->list[members->count++] = (struct member){
        .info = {.state = PH_MEMBER_UP,
                 .self = true,
                 .in_view = true,
                 .since_ms = node->started_ms,
                 .traits = node->traits},
        .children = ph_count(hub),
    };
    memcpy(members->list->info.name, node->name, sizeof node->name);
    return members;
}

static uint64_t rtt_of(struct ph_links *links, const struct ph_member_info *info)
{
    struct ph_mesh_stats stats = {0};
    if (links && info->peer)
        ph_links_stats(links, info->peer, &stats);
    return stats.frames_in ? stats.rtt_ms * 1000 : UINT64_MAX;
}

static uint64_t uptime_of(const struct ph_hub *hub, const struct ph_member_info *info)
{
    uint64_t now_ms = ph_now_ms();
    if (info->self)
        return ph_node_uptime_ms(ph_host_of(hub)->node);
    bool runs = info->started_ms && info->started_ms < now_ms && info->state != PH_MEMBER_DOWN;
    return runs ? now_ms - info->started_ms : 0;
}

void ph_node_list(struct ph_hub *hub, struct ph_links *links,
                  bool (*fn)(void *arg, const struct ph_node_item *), void *arg)
{
    struct members *members = copy_members(hub);
    if (!members)
        members = only_self(hub);
    for (size_t i = 0; i < members->count; i++) {
        const struct ph_member_info *info = &members->list[i].info;
        const struct ph_node_item item = {
            .name = info->name,
            .endpoint = info->endpoint,
            .state = shown_state(info),
            .children = members->list[i].children,
            .uptime_ms = uptime_of(hub, info),
            .since_ms = info->since_ms,
            .rtt_us = rtt_of(links, info),
            .self = info->self,
            .in_view = info->in_view,
            .draining = info->draining,
            .weight = info->traits.weight,
            .labels = info->traits.labels,
            .load = members->balances && info->in_view ? (double)info->load / PH_LOAD_FULL : -1,
            .leader = members->list[i].leader,
        };
        if (!fn(arg, &item))
            break;
    }
    ph_free(members);
}
