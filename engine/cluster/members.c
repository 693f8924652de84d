/* Publishes the member list for readers. owner.c computes from it which node owns a child. */
#include "engine/cluster/members.h"

#include <stdio.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/extras.h"
#include "engine/base/prng.h"
#include "engine/cluster/allowed.h"
#include "engine/cluster/balancer.h"
#include "engine/cluster/gossip.h"
#include "engine/cluster/inside.h"
#include "engine/cluster/quorum_inside.h"
#include "engine/strategy/strategy.h"

size_t ph_drain_id(char id[PH_DRAIN_ID_BYTES], const char *node)
{
    return (size_t)snprintf(id, PH_DRAIN_ID_BYTES, "drain %.*s", PH_NAME_MAX, node);
}

bool ph_drain_holds_rcu(const struct ph_directory *directory, const char *node)
{
    char id[PH_DRAIN_ID_BYTES];
    const struct ph_entry *entry = ph_directory_find_rcu(directory, id, ph_drain_id(id, node));
    return entry && ph_entry_setting(entry) != PH_DRAIN_OFF;
}

const char *ph_member_state_name(enum ph_member_state state)
{
    static const char *const names[] = {
#define PH_MEMBER_STATE_ROW(name, text) [name] = text,
        PH_MEMBER_STATE_MAP(PH_MEMBER_STATE_ROW)
#undef PH_MEMBER_STATE_ROW
    };
    return names[state];
}

static struct ph_members *create_list(size_t room)
{
    struct ph_members *list =
        ph_alloc(sizeof *list + room * sizeof *list->list + ph_rule_memo_bytes(room));
    list->memo = (struct ph_rule_memo *)&list->list[room];
    return list;
}

struct ph_members *ph_members_copy(const struct ph_members *members)
{
    struct ph_members *copy = create_list(members->count + 1u);
    struct ph_rule_memo *memo = copy->memo;
    memcpy(copy, members, sizeof *members + members->count * sizeof *members->list);
    copy->memo = memo;
    return copy;
}

void ph_members_list_owners(struct ph_members *list, const bool *may_own)
{
    uint64_t hashes[PH_MEMBERS_MAX] = {0};
    uint16_t slots[PH_MEMBERS_MAX];
    uint32_t weights[PH_MEMBERS_MAX] = {0}, order[PH_MEMBERS_MAX], count = 0;
    list->has_traits = true;
    for (uint16_t slot = 0; slot < list->count; slot++) {
        const struct ph_member_info *info = &list->list[slot];
        list->has_traits &= !info->in_view || info->traits.weight;
        if (!may_own[slot])
            continue;
        hashes[count] = info->name_hash;
        weights[count] = info->traits.weight;
        slots[count++] = slot;
    }
    ph_owners_init(&list->owners, hashes, list->has_traits ? weights : NULL, count, order);
    for (uint32_t i = 0; i < count; i++)
        list->owner_slot[i] = slots[order[i]];
    ph_rule_memo_clear(list->memo);
}

/* The view or the nodes that may own children have changed. All members must learn that, and
 * answer, before this node starts children by the new owners (ph_cluster_agree). Heartbeats sent
 * before `basis_ms` do not count as announcing it. */
static void note_basis(struct ph_hub *hub, const struct ph_owners *owners)
{
    struct ph_cluster *cluster = hub->cluster;
    uint64_t basis = cluster->view;
    for (uint32_t i = 0; i < owners->count; i++)
        basis = ph_mix(basis, owners->nodes[i]);
    if (basis == cluster->basis)
        return;
    cluster->basis = basis;
    cluster->basis_ms = hub->now_ms + 1;
    cluster->agreed = false;
    ph_due_at_end(cluster, PH_DUE_HEARTBEAT);
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        ph_heartbeat_ask(cluster->members[slot]);
}

void ph_cluster_ask_again(struct ph_cluster *cluster)
{
    cluster->basis = 0;
}

static void put_info(const struct ph_member *member, struct ph_member_info *info)
{
    *info = member->info;
    info->leaving = member->leaving;
    info->old = !info->self && member->protocol < PH_PROTOCOL_EXTRAS;
}

/* All members have to choose the same nodes for the instances of a child. So a new rule for that
 * applies only when all of them know it. */
static bool all_speak(const struct ph_cluster *cluster, uint32_t protocol)
{
    bool all = true;
    for (uint16_t slot = 1; all && slot < cluster->count; slot++)
        all = !cluster->members[slot]->info.in_view || cluster->members[slot]->protocol >= protocol;
    return all;
}

static void put_quorum(const struct ph_hub *hub, struct ph_members *list)
{
    bool rule = ph_rule_applies(&hub->options);
    uint64_t size = rule ? ph_rule_nodes(hub->cluster) : hub->cluster->quorum_max;
    list->quorum_max = (uint32_t)size;
    if (rule) {
        uint64_t left = size - (size > 1 && !ph_rule_counts_ms(hub, true));
        list->quorum_needed = (uint32_t)ph_rule_needed(hub, &hub->options, size);
        list->quorum_needed_left = (uint32_t)ph_rule_needed(hub, &hub->options, left);
    } else if (by_majority(hub)) {
        list->quorum_needed = (uint32_t)majority_of(size);
        list->quorum_needed_left = (uint32_t)majority_of(ph_quorum_size_after_leave(hub));
    }
}

static void put_strategies(struct ph_hub *hub, struct ph_members *list)
{
    const struct ph_hub_options *options = &hub->options;
    list->distribution = options->distribution;
    list->leader = ph_balancer_review(hub);
    list->replica_factor = options->redundancy ? options->replica_factor : 0;
    list->replica_model = options->replica_model;
    list->ranks_replicas = options->distribution == PH_DISTRIBUTION_GUIDED &&
                           all_speak(hub->cluster, PH_PROTOCOL_RANKED);
    list->keeps_primaries = list->replica_factor &&
                            list->replica_model == PH_REPLICA_ACTIVE_ACTIVE &&
                            all_speak(hub->cluster, PH_PROTOCOL_STAYING);
    list->relieves = all_speak(hub->cluster, PH_PROTOCOL_RELIEF);
    list->streams = options->replica_stream_ms != 0;
    list->table =
        options->distribution == PH_DISTRIBUTION_HASH ? hub->strategies.distribution : NULL;
    list->steered = list->leader != PH_NO_MEMBER || list->replica_factor || list->table;
    list->placer = ph_placer_complete(hub->strategies.placer);
    list->balancer = hub->strategies.balancer;
    list->redundancy = hub->strategies.redundancy;
    ph_gossip_review(hub);
}

static bool have_same_strategies(const struct ph_members *a, const struct ph_members *b)
{
    return a->distribution == b->distribution && a->replica_factor == b->replica_factor &&
           a->replica_model == b->replica_model && a->streams == b->streams &&
           a->ranks_replicas == b->ranks_replicas && a->keeps_primaries == b->keeps_primaries &&
           a->relieves == b->relieves;
}

void ph_cluster_publish(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    (void)ph_due_take(cluster, PH_DUE_PUBLISH);
    struct ph_members *list = create_list(cluster->count);
    list->count = cluster->count;
    list->in_view = cluster->in_view;
    list->view = cluster->view;
    const struct ph_members *before = ph_rcu_load(&cluster->published);
    list->version = before ? before->version + 1 : 1;
    list->partitioned = hub->fenced;
    list->quorum_seen = cluster->in_view;
    put_quorum(hub, list);
    put_strategies(hub, list);
    bool may_own[PH_MEMBERS_MAX];
    for (uint16_t slot = 0; slot < cluster->count; slot++) {
        put_info(cluster->members[slot], &list->list[slot]);
        list->congested |= list->list[slot].congested;
        may_own[slot] = ph_member_may_own(cluster->members[slot]);
    }
    ph_members_list_owners(list, may_own);
    if (before && !have_same_strategies(before, list))
        ph_cluster_scan(hub);
    if (before && before->replica_factor && !list->replica_factor)
        cluster->replicas_until_ms = hub->now_ms + hub->options.migrate_timeout_ms;
    note_basis(hub, &list->owners);
    ph_rcu_free(atomic_exchange_explicit(&cluster->published, list, memory_order_acq_rel));
}

const struct ph_members *ph_members_rcu(const struct ph_hub *hub)
{
    return ph_hub_directory(hub) ? ph_rcu_load(&hub->cluster->published) : NULL;
}

uint16_t ph_members_find(const struct ph_members *members, const char *name, size_t length)
{
    for (uint16_t slot = 0; slot < members->count; slot++)
        if (strlen(members->list[slot].name) == length &&
            memcmp(members->list[slot].name, name, length) == 0)
            return slot;
    return PH_NO_MEMBER;
}

/* Which placement represents a child: a running instance in the view first, one outside the view
 * last. */
static int rank(const struct ph_members *members, const struct ph_placement *placement)
{
    enum ph_state state = ph_placement_state(placement);
    if (placement->member >= members->count || !members->list[placement->member].in_view)
        return 0;
    return state == PH_STATE_RUNNING ? 3 : state == PH_STATE_MOVING ? 1 : 2;
}

const struct ph_placement *ph_entry_shown_rcu(const struct ph_members *members,
                                              const struct ph_entry *entry, enum ph_state *state)
{
    const struct ph_placement *best = NULL;
    for (const struct ph_placement *at = ph_entry_first_rcu(entry); at;
         at = ph_placement_next_rcu(at))
        if (!best || rank(members, at) > rank(members, best))
            best = at;
    if (!best) {
        *state = PH_STATE_STARTING;
        return NULL;
    }
    *state = rank(members, best) == 0 ? PH_STATE_UNKNOWN : ph_placement_state(best);
    return best;
}
