/* See option_checks.h. */
#include "engine/cluster/option_checks.h"

#include <xxhash.h>

#include "engine/base/error.h"
#include "engine/cluster/inside.h"

uint64_t ph_options_hash_rule(const struct ph_hub_options *options)
{
    if (options->partition == PH_PARTITION_STATIC)
        return ph_mix(options->static_size, options->static_startup_confirm);
    if (options->partition == PH_PARTITION_DYNAMIC)
        return ph_mix(options->dynamic_percent, options->dynamic_window_ms);
    return 0;
}

uint64_t ph_options_hash(const struct ph_hub_options *options)
{
    const uint64_t what[] = {
        options->partition,
        options->majority_initial_size,
        options->majority_track_max,
    };
    return XXH3_64bits(what, sizeof what) ^ ph_options_hash_rule(options) ^ options->distribution ^
           options->redundancy << 4 ^ options->sync << 8;
}

const struct ph_member *ph_options_old_member(const struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    for (uint16_t slot = 1; cluster && slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        if (member->protocol < PH_PROTOCOL_EXTRAS &&
            (member->info.in_view || ph_member_is_linked(member)))
            return member;
    }
    return NULL;
}

/* A node without a quorum may change its options, to get one. But it must not ask for more nodes:
 * it would bring that to the others, and may stop them. */
static int check_fenced(const struct ph_hub *hub, uint64_t needed, struct ph_error *error)
{
    if (needed <= hub->cluster->in_view || needed <= ph_quorum_needed(hub))
        return 0;
    return ph_error_set(error, PH_EREFUSED,
                        "%llu nodes would be needed, and this node has no quorum as it is: ask "
                        "for more on a node that has one, or when this one has",
                        (unsigned long long)needed);
}

static int check_rule(const struct ph_hub *hub, const struct ph_hub_options *next,
                      struct ph_error *error)
{
    const struct ph_cluster *cluster = hub->cluster;
    bool same = next->partition == hub->options.partition;
    uint64_t needed = ph_rule_needed(hub, next, same ? ph_rule_nodes(cluster) : cluster->in_view);
    if (hub->fenced)
        return check_fenced(hub, needed, error);
    if (cluster->in_view >= needed)
        return 0;
    return ph_error_set(error, PH_EREFUSED,
                        "%llu nodes would be needed, and %u are here: everything would stop; "
                        "ask for fewer, or start the others first",
                        (unsigned long long)needed, cluster->in_view);
}

/* Refuses a change that would leave this side without a quorum, since that would stop healthy
 * children. */
static int check_quorum(const struct ph_hub *hub, const struct ph_hub_options *next,
                        struct ph_error *error)
{
    const struct ph_cluster *cluster = hub->cluster;
    uint64_t size =
        ph_quorum_size_by(cluster, hub->options.majority_initial_size, next->majority_initial_size);
    if (next->partition != PH_PARTITION_MAJORITY || cluster->in_view > size / 2)
        return 0;
    if (hub->fenced)
        return check_fenced(hub, size / 2 + 1, error);
    return ph_error_set(error, PH_EREFUSED,
                        "of %llu nodes %u are here, which is no majority: everything would stop; "
                        "`quorum reset` in the hub %s first makes those that are here count",
                        (unsigned long long)size, cluster->in_view, hub->name);
}

/* Do children move? Both ends of a move depend on `hot.confirm`. */
static bool is_moving(const struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    return cluster && (cluster->moves.out || cluster->moves.in || cluster->misplaced);
}

int ph_options_check_change(const struct ph_hub *hub, const struct ph_hub_options *next,
                            struct ph_error *error)
{
    const struct ph_member *old = ph_options_old_member(hub);
    if (next->hot_confirm != hub->options.hot_confirm && is_moving(hub))
        return ph_error_set(error, PH_EREFUSED,
                            "hot.confirm cannot change while children move: try again when "
                            "`migrating` is 0");
    if (old)
        return ph_error_set(error, PH_EREFUSED,
                            "%s is of a version whose options cannot be changed: upgrade it first",
                            old->info.name);
    if (!hub->cluster || ph_options_hash(next) == hub->cluster->options_hash)
        return 0;
    return ph_rule_applies(next) ? check_rule(hub, next, error) : check_quorum(hub, next, error);
}
