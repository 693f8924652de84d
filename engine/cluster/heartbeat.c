/*
 * Heartbeats: each member regularly tells all others that it works, whom it reaches and what it
 * knows.
 *
 * They are sent outside of the ordered stream and never repeated, so that large messages do not
 * delay them. A heartbeat echoes the time of the newest one received. This proves that frames pass
 * in both directions, and renews the lease of the other node (fence.c). A heartbeat is sent early
 * when a member waits for an answer; so nodes agree on a view in a few round trips.
 */
#include "engine/base/base.h"
#include "engine/base/prng.h"
#include "engine/cluster/decide.h"
#include "engine/cluster/gossip.h"
#include "engine/cluster/inside.h"

enum {
    HEARTBEAT_GAP_MS = 20, /* interval of early heartbeats after a burst, see pace.h */
    DIGEST_GAP_MS = 100,   /* shortest pause before a heartbeat that only announces a new digest */
    PATIENCE_PERIODS = 20, /* a large hub waits so many periods longer before it repairs */
    PATIENCE_FED = 20,     /* a node that is receiving intents waits so many times as long */
};

/* The flag has to be out before the last other node begins to end. But beside a drained member that
 * stays the leave goes through, and that node would wait in vain. */
static bool may_stay(const struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    bool as_last = ph_cluster_stays_as_last(hub);
    for (uint16_t slot = 1; as_last && slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        as_last = !member->info.in_view || !member->info.draining || member->leaving;
    }
    return as_last || ph_cluster_may_stay(hub);
}

/* The flags that are the same for all members. */
static unsigned common_flags(const struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    bool holds = cluster->quorum.behind || cluster->quorum.apart, asks = false;
    bool behind = cluster->journal.persisted < cluster->journal.noted;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        holds |= cluster->members[slot]->dropped;
        asks |= cluster->members[slot]->info.in_view && !cluster->members[slot]->answered;
        behind |=
            ph_member_is_linked(cluster->members[slot]) &&
            cluster->members[slot]->intents_echoed < cluster->members[slot]->sync.intents_sent;
    }
    return (cluster->leaving ? PH_HEARTBEAT_LEAVING : 0u) |
           (may_stay(hub) ? PH_HEARTBEAT_MAY_STAY : 0u) | (hub->fenced ? PH_HEARTBEAT_FENCED : 0u) |
           (ph_member_may_own(cluster->members[0]) ? PH_HEARTBEAT_OWNS : 0u) |
           (holds ? PH_HEARTBEAT_HOLDS : 0u) | (asks ? PH_HEARTBEAT_ASKS : 0u) |
           (behind ? PH_HEARTBEAT_BEHIND : 0u) | (ph_journal_stays(hub) ? PH_HEARTBEAT_KEEPS : 0u) |
           (ph_members_catch_up(cluster, hub->now_ms) ? PH_HEARTBEAT_CATCHES_UP : 0u) |
           (ph_hooks_wanted(hub, PH_HOOK_CHILD_DATA_ALTER) ? PH_HEARTBEAT_ALTERS : 0u) |
           ph_quorum_flags(cluster) | cluster->titles.flags |
           (cluster->journal.failed ? PH_HEARTBEAT_DISK_FAILS : 0u);
}

static unsigned member_flags(const struct ph_hub *hub, const struct ph_member *member)
{
    const struct ph_cluster *cluster = hub->cluster;
    /* A node that lost the hub it was about to join must not help other nodes to a quorum. */
    bool known = member->info.in_view && member->view_generation == member->info.generation &&
                 !cluster->quorum.apart;
    return (known ? PH_HEARTBEAT_IN_VIEW : 0u) |
           (known && ph_member_may_own(member) ? PH_HEARTBEAT_KNOWS : 0u) |
           (ph_rule_tells_absent(hub, member) ? PH_HEARTBEAT_ABSENT : 0u) |
           (cluster->gossip && ph_sync_follows(member) ? PH_HEARTBEAT_HAS_LOG : 0u) |
           (ph_journal_owes(cluster, member) ? PH_HEARTBEAT_WRITES : 0u) |
           ph_reach_flags(hub, member);
}

/* HEARTBEAT: own time; time of the newest heartbeat received, and its age; end of the own log;
 * number of `intents` frames received; hash of the intents; digest; view; flags; quorum size and
 * its clock; the reachable nodes (reach.h); absent nodes that count; how much of its log is
 * here; titles, if the member lacks some. */
static void send_heartbeat(struct ph_hub *hub, struct ph_member *member, enum ph_link_class class,
                           unsigned common)
{
    struct ph_cluster *cluster = hub->cluster;
    unsigned flags = common | member_flags(hub, member);
    struct ph_quorum_size quorum = ph_quorum_told(cluster);
    struct ph_text frame = PH_TEXT_INIT;
    ph_frame_start(hub, &frame, PH_FRAME_HEARTBEAT, member->info.generation);
    ph_pack_uint(&frame, hub->now_ms);
    ph_pack_uint(&frame, member->heartbeat_sent_ms);
    ph_pack_uint(&frame, member->heartbeat_heard_ms ? hub->now_ms - member->heartbeat_heard_ms : 0);
    ph_pack_uint(&frame, ph_directory_log_hi(cluster->directory));
    ph_pack_uint(&frame, member->sync.intents_had);
    ph_pack_uint(&frame, ph_directory_hash(cluster->directory));
    ph_pack_uint(&frame, cluster->told_digest);
    ph_pack_uint(&frame, cluster->view);
    ph_pack_uint(&frame, flags);
    ph_pack_uint(&frame, quorum.size);
    ph_pack_uint(&frame, quorum.clock);
    ph_reach_pack(hub, flags, &frame);
    if (flags & PH_HEARTBEAT_ABSENT)
        ph_rule_pack_absent(hub, &frame);
    if (flags & PH_HEARTBEAT_HAS_LOG)
        ph_pack_uint(&frame, member->sync.log_hi);
    ph_titles_give(cluster, member, &frame);
    ph_member_send(hub, member, class, &frame);
}

/* If intents or placements differ for several heartbeats although none are in transit, something
 * was lost. Then a new hello compares all hashes. A large hub waits longer: a member that is only
 * late would be sent all intents by every other one, and fall behind for good. So does a node that
 * is still receiving intents, since it may be the late one. */
static void check_member(struct ph_hub *hub, struct ph_member *member)
{
    struct ph_cluster *cluster = hub->cluster;
    uint64_t patience_ms = 3 * cluster->heartbeat_ms + PATIENCE_PERIODS * cluster->period_ms;
    if (hub->options.sync_interval_ms && hub->options.sync_interval_ms < patience_ms)
        patience_ms = hub->options.sync_interval_ms;
    if (hub->now_ms - cluster->intents_ms < patience_ms)
        patience_ms *= PATIENCE_FED;
    if (member->differs_ms && hub->now_ms - member->differs_ms >= patience_ms) {
        member->differs_ms = hub->now_ms;
        ph_cluster_count_resync(cluster);
        ph_member_compare(hub, member);
    }
}

/* A heartbeat is identified by its time. So after a change that members must confirm, the next one
 * is sent in a later millisecond (`basis_ms`, `parts_ms`): an echo of that time proves that the
 * change is known. */
void ph_cluster_heartbeat(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    bool early = ph_is_due(cluster, PH_DUE_HEARTBEAT) && cluster->early.next_ms <= hub->now_ms;
    if ((hub->now_ms < cluster->next_heartbeat_ms && !early) || hub->now_ms < cluster->basis_ms ||
        hub->now_ms < cluster->quorum.parts_ms)
        return;
    cluster->period_ms = ph_pace_period_ms(cluster);
    if (early)
        ph_pace_take(hub, &cluster->early, HEARTBEAT_GAP_MS);
    bool urgent = ph_due_take(cluster, PH_DUE_HEARTBEAT);
    ph_pace_end_log_by(hub, hub->now_ms + (urgent ? 0 : cluster->heartbeat_ms));
    cluster->told_digest = ph_cluster_digest(cluster);
    cluster->last_heartbeat_ms = hub->now_ms;
    cluster->next_heartbeat_ms = ph_pace_end_ms(hub, cluster->heartbeat_ms);
    ph_reach_update(hub);
    unsigned common = common_flags(hub);
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        struct ph_member *member = cluster->members[slot];
        if (!ph_member_is_linked(member))
            continue;
        check_member(hub, member);
        send_heartbeat(hub, member, PH_LINK_HEARTBEAT, common);
    }
}

/* Members compare digests to see that the whole hub has settled (`settled` in `status`). */
void ph_cluster_tell_rest(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    uint64_t soon_ms = cluster->last_heartbeat_ms + ph_pace_gap_ms(cluster, DIGEST_GAP_MS);
    if (cluster->next_heartbeat_ms > soon_ms && ph_cluster_digest(cluster) != cluster->told_digest)
        cluster->next_heartbeat_ms = soon_ms;
}

void ph_cluster_tell_leaving(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    ph_reach_update(hub);
    unsigned common = common_flags(hub);
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        if (ph_member_is_linked(cluster->members[slot]))
            send_heartbeat(hub, cluster->members[slot], PH_LINK_STREAM, common);
}

/* A tombstone may be removed when each member has been seen with the same intents. This counts only
 * while nothing is in transit to the member, from whatever node, and its disk has all that it
 * knows: otherwise it could still receive, or read again, an intent for the stopped child. */
static void compare_intents(struct ph_hub *hub, struct ph_member *member, uint64_t log_hi,
                            uint64_t wants)
{
    /* A change that both nodes have got is no progress with what they differ by. */
    uint64_t by = wants ^ ph_directory_hash(hub->directory);
    bool changed = wants != member->wants_hash && (!by || by != member->differs_by);
    member->differs_by = by;
    bool equal = wants == ph_directory_hash(hub->directory) && log_hi <= member->sync.log_hi;
    member->wants_hash = wants;
    bool has_all = member->intents_echoed == member->sync.intents_sent;
    if (equal && has_all && !(member->flags & PH_HEARTBEAT_BEHIND))
        member->equal_ms = hub->now_ms;
    /* Without its REPAIRED the member is not reachable. It was lost if the member had accepted a
     * hello of this node before this node accepted one of the member. */
    if ((equal && member->sync.repaired) || changed || member->sync.repairing)
        member->differs_ms = 0;
    else if (!member->differs_ms)
        member->differs_ms = hub->now_ms;
}

void ph_cluster_read_heartbeat(struct ph_hub *hub, struct ph_member *member,
                               struct ph_unpack *frame)
{
    struct ph_cluster *cluster = hub->cluster;
    uint64_t sent_ms = ph_unpack_uint(frame, UINT64_MAX);
    uint64_t echo_ms = ph_unpack_uint(frame, UINT64_MAX);
    ph_unpack_uint(frame, UINT64_MAX);
    uint64_t log_hi = ph_unpack_uint(frame, UINT64_MAX);
    uint64_t intents = ph_unpack_uint(frame, UINT64_MAX);
    uint64_t wants = ph_unpack_uint(frame, UINT64_MAX);
    uint64_t digest = ph_unpack_uint(frame, UINT64_MAX);
    uint64_t view = ph_unpack_uint(frame, UINT64_MAX);
    unsigned flags = (unsigned)ph_unpack_uint(frame, UINT32_MAX);
    struct ph_quorum_size quorum = {.size = ph_unpack_uint(frame, PH_MEMBERS_MAX)};
    quorum.clock = ph_unpack_uint(frame, UINT64_MAX);
    bool overtaken = sent_ms < member->heartbeat_sent_ms; /* heartbeats are unordered */
    if (frame->broken || overtaken || !ph_reach_read(hub, member, flags, sent_ms, frame)) {
        while (!frame->broken && frame->at < frame->end)
            ph_unpack_skip(frame);
        return;
    }
    if (!member->heartbeat_heard_ms || (!member->echoed_ms && echo_ms))
        /* The member needs an echo to finish its session. */
        ph_due_at_end(cluster, PH_DUE_HEARTBEAT);
    member->heartbeat_sent_ms = sent_ms;
    member->heartbeat_heard_ms = hub->now_ms;
    if (echo_ms > member->echoed_ms && echo_ms <= hub->now_ms)
        member->echoed_ms = echo_ms;
    if (member->echoed_ms > member->leased_ms)
        member->leased_ms = member->echoed_ms;
    member->digest = digest;
    bool answers = !member->answered && echo_ms >= cluster->basis_ms;
    member->answered |= answers;
    /* The member may have started children by its former view or owners. These starts are in its
     * log up to here, so the log must arrive that far before this node starts children
     * (ph_member_has_basis). */
    if (answers || view != member->view || ((flags ^ member->flags) & PH_HEARTBEAT_MINE))
        member->basis_hi = log_hi;
    if (view != member->view) {
        ph_moves_hold_no_longer(cluster); /* moves wait until both nodes have the same view */
        if (cluster->view_wanted || cluster->undecided)
            ph_view_decide_at(cluster, hub->now_ms);
    }
    member->view = view;
    ph_quorum_note_heartbeat(cluster, member, quorum, flags);
    if (flags & ~member->flags & PH_HEARTBEAT_FENCED)
        member->fenced_ms = hub->now_ms;
    if (~flags & member->flags & PH_HEARTBEAT_FENCED)
        ph_moves_hold_no_longer(cluster);
    unsigned lacks = flags & ~member->flags & (PH_HEARTBEAT_LACKS | PH_HEARTBEAT_LACKS_REACH);
    bool asks = (flags & PH_HEARTBEAT_ASKS) || lacks;
    member->flags = flags;
    ph_rule_read_absent(hub, member, frame);
    if (flags & PH_HEARTBEAT_HAS_LOG)
        ph_gossip_note_has(hub, member, ph_unpack_uint(frame, UINT64_MAX));
    ph_titles_receive(hub, member, frame);
    member->intents_echoed = intents;
    compare_intents(hub, member, log_hi, wants);
    member->heartbeat_hi = log_hi;
    if (asks)
        ph_due_at_end(cluster, PH_DUE_HEARTBEAT);
    bool leaving = flags & PH_HEARTBEAT_LEAVING;
    if (leaving != member->leaving) {
        ph_member_set_leaving(member, leaving);
        member->leaving_noted = cluster->journal.noted;
        ph_due_at_end(hub->cluster, PH_DUE_OWNERS);
        if (leaving && cluster->view_wanted) /* its view may pass the locks now */
            ph_view_decide_at(cluster, hub->now_ms);
    }
    ph_due_at_end(hub->cluster, PH_DUE_REVIEW);
}
