/*
 * The hello, by which two hubs begin a session and find out what the other one lacks. session.c
 * describes the states of a session.
 *
 * Each side sends a hello when the link is up. It has hashes of the intents, and says up to which
 * number the sender already has the log of the receiver. Then each side sends what the other one
 * lacks. Members also use it in a session when they notice a difference.
 */
#include <stdio.h>
#include <string.h>

#include "engine/base/base.h"
#include "engine/base/extras.h"
#include "engine/cluster/decide.h"
#include "engine/cluster/inside.h"
#include "engine/cluster/options.h"
#include "engine/cluster/requests.h"

/* ---- Hello --------------------------------------------------------------------------------- */

/* Lists the members that may still have intents, for nodes that have not met them. */
static void pack_known(const struct ph_cluster *cluster, struct ph_text *frame)
{
    uint32_t count = 0;
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        count += ph_member_may_want(cluster->members[slot]);
    ph_pack_array(frame, count);
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member_info *info = &cluster->members[slot]->info;
        if (!ph_member_may_want(cluster->members[slot]))
            continue;
        ph_pack_str(frame, info->name, strlen(info->name));
        ph_pack_str(frame, info->endpoint, strlen(info->endpoint));
        ph_pack_uint(frame, info->generation);
    }
}

/* HELLO: asks for a hello in return; hash of the options; generation and end of the receiver's log
 * as known here; end of the own log; age of the hub; hash of the intents, and of each bucket;
 * members that may still have intents: name, endpoint, generation; from protocol 4 on the weight
 * and the labels of the node; its times (times.h). */
void ph_member_send_hello(struct ph_hub *hub, struct ph_member *member, bool ask)
{
    struct ph_cluster *cluster = hub->cluster;
    struct ph_text frame = PH_TEXT_INIT;
    /* First, so that the member can adopt them before it compares the hash. */
    ph_options_tell(hub, member, false);
    ph_frame_start(hub, &frame, PH_FRAME_HELLO, 0);
    ph_pack_bool(&frame, ask);
    ph_pack_uint(&frame, cluster->options_hash);
    ph_pack_uint(&frame, member->info.generation);
    ph_pack_uint(&frame, member->sync.log_hi);
    ph_pack_uint(&frame, ph_directory_log_hi(cluster->directory));
    ph_pack_uint(&frame, hub->now_ms - cluster->members[0]->info.started_ms);
    ph_pack_uint(&frame, ph_directory_hash(cluster->directory));
    for (unsigned bucket = 0; bucket < PH_BUCKETS; bucket++)
        ph_pack_uint(&frame, ph_directory_bucket(cluster->directory, bucket));
    pack_known(cluster, &frame);
    if (member->protocol >= PH_PROTOCOL_TRAITS) {
        ph_pack_uint(&frame, hub->traits->weight);
        ph_pack_str(&frame, hub->traits->labels, strlen(hub->traits->labels));
    }
    ph_times_pack(cluster, member, &frame);
    ph_member_send(hub, member, PH_LINK_STREAM, &frame);
}

/* Adds members that the sender knows and this node has not met. Such a member may return and still
 * want children that are stopped meanwhile, so tombstones are kept for it. Sets `named` for the
 * slot of each. */
static void read_known(struct ph_hub *hub, struct ph_unpack *frame, bool *named)
{
    char name[PH_NAME_MAX + 1], endpoint[PH_ENDPOINT_MAX + 1];
    uint32_t count = ph_unpack_array(frame, PH_MEMBERS_MAX);
    for (uint32_t i = 0; i < count && !frame->broken; i++) {
        ph_unpack_name(frame, name, sizeof name);
        ph_unpack_name(frame, endpoint, sizeof endpoint);
        uint64_t generation = ph_unpack_uint(frame, UINT64_MAX);
        if (!frame->broken && !ph_id_is_valid(name, strlen(name)))
            ph_unpack_fail(frame);
        if (frame->broken)
            return;
        ph_member_restore(hub, name, endpoint, generation);
        const struct ph_member *known = ph_member_by_name(hub->cluster, name);
        if (known)
            named[known->slot] = true;
    }
}

static struct ph_traits read_traits(const struct ph_member *member, struct ph_unpack *frame)
{
    struct ph_traits traits = {0};
    char labels[PH_LABELS_MAX + 1];
    if (member->protocol < PH_PROTOCOL_TRAITS)
        return traits;
    uint64_t weight = ph_unpack_uint(frame, PH_WEIGHT_MAX);
    ph_unpack_name(frame, labels, sizeof labels);
    if (!frame->broken && ph_traits_set(&traits, weight, labels, NULL) != 0)
        ph_unpack_fail(frame);
    return traits;
}

void ph_cluster_read_hello(struct ph_hub *hub, struct ph_member *member, struct ph_unpack *frame)
{
    struct ph_cluster *cluster = hub->cluster;
    bool ask = ph_unpack_bool(frame);
    uint64_t options = ph_unpack_uint(frame, UINT64_MAX);
    uint64_t ours = ph_unpack_uint(frame, UINT64_MAX), have = ph_unpack_uint(frame, UINT64_MAX);
    uint64_t hi = ph_unpack_uint(frame, UINT64_MAX), age_ms = ph_unpack_uint(frame, UINT64_MAX);
    ph_unpack_uint(frame, UINT64_MAX);
    if (frame->broken)
        return;
    member->sync.log_greeted = hi;
    /* With other options there is no session until the nodes agree (options.c). The rest is
     * skipped. */
    if (options != cluster->options_hash) {
        ph_options_refuse(hub, member, ask);
        ph_sync_compare(hub, member, frame, false);
        ph_unpack_skip(frame);
        (void)read_traits(member, frame);
        ph_times_read(hub, member, frame);
        /* So that a user of that node is told too. */
        if (ask)
            ph_member_send_hello(hub, member, false);
        return;
    }
    if (member->sender != member->info.generation)
        ph_member_begin_generation(hub, member, member->sender);
    /* The first hello in either direction begins the session. */
    bool first = !member->connected;
    if (first) {
        ph_view_rows_changed(cluster);
        member->sessions++;
        member->connected_ms = hub->now_ms;
        ph_cluster_session_begun(hub);
        ph_sync_begin(hub, member, hi);
    }
    ph_sync_compare(hub, member, frame, first || ask || member->comparing);
    bool named[PH_MEMBERS_MAX] = {false};
    read_known(hub, frame, named);
    member->traits = read_traits(member, frame);
    ph_times_read(hub, member, frame);
    if (!first && !ask) {
        member->comparing = false;
        ph_departures_answer(hub, member, named);
        return; /* the answer to the hello of this node: the session has begun already */
    }
    member->connected = true;
    member->gone = member->left = member->remembers = false;
    ph_times_review(hub); /* those of a member that had left count again */
    member->info.started_ms = hub->now_ms > age_ms ? hub->now_ms - age_ms : 0;
    if (first)
        ph_heartbeat_begin(member);
    ph_sync_connected(hub, member, ours, have);
    if (ask)
        ph_member_send_hello(hub, member, false);
    ph_departures_answer(hub, member, named); /* behind the hello, since it needs the session */
    if (first) {
        ph_due_at_end(cluster, PH_DUE_HEARTBEAT);
        ph_mail_go_on(hub);
        ph_moves_review(hub);
    }
}

void ph_member_connect(struct ph_hub *hub, struct ph_member *member)
{
    member->info.peer = member->link_peer;
    member->connected = false;
    member->greeted_ms = hub->now_ms;
    ph_sync_end(member);
    ph_member_send_hello(hub, member, true);
}

void ph_member_compare(struct ph_hub *hub, struct ph_member *member)
{
    member->comparing = true;
    ph_member_send_hello(hub, member, true);
}

void ph_cluster_send_hellos(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    (void)ph_due_take(cluster, PH_DUE_HELLOS);
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        struct ph_member *member = cluster->members[slot];
        if (member->hello_due && member->info.peer)
            ph_member_send_hello(hub, member, true);
        member->hello_due = false;
    }
}
