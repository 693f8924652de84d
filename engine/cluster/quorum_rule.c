#include "engine/cluster/quorum_rule.h"

#include <stdio.h>

#include "engine/base/extras.h"
#include "engine/cluster/inside.h"

/* ---- Counting -------------------------------------------------------------------------------- */

static struct ph_quorum_options numbers_of(const struct ph_hub_options *options)
{
    return (struct ph_quorum_options){
        .size = options->static_size,
        .startup_confirm = options->static_startup_confirm,
        .percent = options->dynamic_percent,
        .window_ms = options->dynamic_window_ms,
    };
}

static const struct ph_quorum_rule *rule_of(const struct ph_hub *hub,
                                            const struct ph_hub_options *options)
{
    return options->partition == PH_PARTITION_STATIC ? hub->strategies.static_quorum
                                                     : hub->strategies.quorum;
}

uint64_t ph_rule_needed(const struct ph_hub *hub, const struct ph_hub_options *options,
                        uint64_t nodes)
{
    const struct ph_quorum_options numbers = numbers_of(options);
    uint64_t needed = rule_of(hub, options)->needed(&numbers, nodes);
    if (needed > UINT32_MAX) /* callers compute with it */
        return UINT32_MAX;
    return needed ? needed : 1;
}

uint64_t ph_rule_counts_ms(const struct ph_hub *hub, bool left)
{
    const struct ph_quorum_options numbers = numbers_of(&hub->options);
    return rule_of(hub, &hub->options)->counts_ms(&numbers, left);
}

static bool is_absent(const struct ph_presence *presence)
{
    return presence->state == PH_PRESENCE_LOST || presence->state == PH_PRESENCE_GUESSED;
}

static void lose(struct ph_presence *presence, enum ph_presence_state state, uint64_t lost_ms)
{
    *presence = (struct ph_presence){.state = state, .lost_ms = lost_ms};
}

/* Before that its echoes give no lease, so it must not raise the votes that one needs. */
static bool has_accepted(const struct ph_member *member)
{
    return member->info.in_view && (member->flags & PH_HEARTBEAT_IN_VIEW);
}

/* Does a member run children with this view? It knows better than the journal who is lost. */
static bool anyone_runs(const struct ph_cluster *cluster)
{
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        if (has_accepted(member) && member->view == cluster->view &&
            !(member->flags & PH_HEARTBEAT_FENCED))
            return true;
    }
    return false;
}

static void review_member(struct ph_hub *hub, struct ph_member *member, bool guesses)
{
    struct ph_presence *presence = &member->presence;
    if (has_accepted(member))
        presence->state = PH_PRESENCE_HERE;
    else if (presence->state == PH_PRESENCE_HERE && !member->info.in_view)
        lose(presence, PH_PRESENCE_LOST, hub->now_ms);
    else if (presence->state == PH_PRESENCE_GUESSED && !guesses)
        presence->state = PH_PRESENCE_UNKNOWN;
    if (!is_absent(presence))
        return;
    uint64_t until_ms = ph_deadline(presence->lost_ms, ph_rule_counts_ms(hub, member->left));
    if (hub->now_ms >= until_ms)
        presence->state = PH_PRESENCE_OVER;
    else
        ph_cluster_look_again(hub->cluster, until_ms);
}

bool ph_rule_counts(const struct ph_presence *presence)
{
    return presence->state == PH_PRESENCE_HERE || is_absent(presence);
}

uint64_t ph_rule_nodes(const struct ph_cluster *cluster)
{
    return 1 + cluster->quorum.others;
}

void ph_rule_review(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    uint64_t others = 0, unknown = 0;
    bool guesses = !anyone_runs(cluster);
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        struct ph_member *member = cluster->members[slot];
        review_member(hub, member, guesses);
        others += ph_rule_counts(&member->presence);
        if (member->info.in_view && member->presence.unknown > unknown)
            unknown = member->presence.unknown;
    }
    if (others + unknown != cluster->quorum.others)
        ph_due_at_end(cluster, PH_DUE_PUBLISH);
    cluster->quorum.others = others + unknown;
}

void ph_rule_guess_absent(struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        struct ph_member *member = cluster->members[slot];
        if (member->presence.state == PH_PRESENCE_UNKNOWN && ph_member_may_want(member))
            lose(&member->presence, PH_PRESENCE_GUESSED, hub->now_ms);
    }
}

void ph_rule_forget_absent(struct ph_cluster *cluster)
{
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        struct ph_member *member = cluster->members[slot];
        member->presence.unknown = 0;
        if (!member->info.in_view)
            member->presence.state = PH_PRESENCE_UNKNOWN;
    }
}

/* ---- Heartbeats ------------------------------------------------------------------------------ */

static uint32_t count_lost(const struct ph_cluster *cluster)
{
    uint32_t lost = 0;
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        lost += cluster->members[slot]->presence.state == PH_PRESENCE_LOST;
    return lost;
}

bool ph_rule_tells_absent(const struct ph_hub *hub, const struct ph_member *member)
{
    const struct ph_cluster *cluster = hub->cluster;
    return ph_rule_applies(&hub->options) && member->info.in_view &&
           member->protocol >= PH_PROTOCOL_STRATEGIES && count_lost(cluster);
}

/* For each one its name hash, and how long ago it was lost. */
void ph_rule_pack_absent(const struct ph_hub *hub, struct ph_text *frame)
{
    const struct ph_cluster *cluster = hub->cluster;
    ph_pack_array(frame, count_lost(cluster));
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        if (member->presence.state != PH_PRESENCE_LOST)
            continue;
        ph_pack_uint(frame, member->info.name_hash);
        ph_pack_uint(frame, hub->now_ms - member->presence.lost_ms);
    }
}

/* Only a member with the same view, and the same `quorum reset`, means the same by absent. A time
 * that is known here is never replaced: each transit would make it later. */
void ph_rule_read_absent(struct ph_hub *hub, struct ph_member *member, struct ph_unpack *frame)
{
    struct ph_cluster *cluster = hub->cluster;
    member->presence.unknown = 0;
    if (!(member->flags & PH_HEARTBEAT_ABSENT))
        return;
    bool agrees = ph_rule_applies(&hub->options) && member->info.in_view &&
                  member->view == cluster->view && member->quorum.clock == cluster->quorum_clock;
    for (uint32_t left = ph_unpack_array(frame, PH_MEMBERS_MAX); left; left--) {
        struct ph_member *lost = ph_member_by_hash(cluster, ph_unpack_uint(frame, UINT64_MAX));
        uint64_t age_ms = ph_unpack_uint(frame, UINT64_MAX);
        if (frame->broken || !agrees)
            continue;
        if (!lost)
            member->presence.unknown++;
        else if (!lost->info.in_view && (lost->presence.state == PH_PRESENCE_UNKNOWN ||
                                         lost->presence.state == PH_PRESENCE_GUESSED))
            lose(&lost->presence, PH_PRESENCE_LOST,
                 age_ms < hub->now_ms ? hub->now_ms - age_ms : 0);
    }
}

/* A rule has no size to set, and a reset that cannot end the fence would only forget nodes. */
bool ph_rule_refuses_reset(struct ph_hub *hub, struct ph_event *event)
{
    bool rule = ph_rule_applies(&hub->options);
    if (!rule)
        return false;
    unsigned here = hub->cluster->in_view;
    uint64_t needed = ph_rule_needed(hub, &hub->options, here);
    char text[160];
    if (needed > here)
        snprintf(text, sizeof text,
                 "%u nodes are here, and %llu stay needed: `hub set static.size=%u` lets them run",
                 here, (unsigned long long)needed, here);
    else if (event->place.size)
        snprintf(text, sizeof text,
                 "partition=%s has no size to reset: leave out the number, or use `hub set`",
                 ph_partition_name(hub->options.partition));
    else
        return false;
    ph_hub_answer(hub, event, PH_EREFUSED, text);
    return true;
}
