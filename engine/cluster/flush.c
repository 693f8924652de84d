/*
 * The flush: a node that leaves waits until all messages in transit to it have arrived.
 *
 *   1. The node sends all placement updates, which say that it has no children any more.
 *   2. Behind them, in the same stream, it sends a flush request to each member.
 *   3. The member answers when it has handled everything before the request. From then on it sends
 *      messages for these children elsewhere, so all that it sent here is before its answer.
 *   4. The node forwards the messages that it received, passes on the replies to calls, and ends.
 *
 * Waiting messages that go out after a request are followed by a new one.
 *
 * It gives up `dead_after` after the last reachable member has answered, and at shutdown.timeout.
 * See messages.h.
 */
#include "engine/cluster/cluster.h"
#include "engine/cluster/inside.h"

void ph_mail_pack_flush(struct ph_text *records, uint64_t token)
{
    ph_routed_message_pack_head(records, &(struct ph_routed_message){0}, "", 0);
    ph_pack_uint(records, token);
    ph_pack_nil(records);
}

/* The row that a child has gone is written some steps after it has. */
static bool has_all_rows(const struct ph_hub *hub, const struct ph_member *member)
{
    bool rows_to_come = ph_directory_placed(hub->directory, 0) && hub->cluster->dirty.count;
    return !rows_to_come && member->sync.sent_hi >= ph_directory_log_hi(hub->directory);
}

/* Sends the flush request once the member has all placement updates. It is repeated, since a member
 * ignores frames until it has accepted the hello. Returns true if it has answered. */
static bool asks_flush(struct ph_hub *hub, struct ph_member *member)
{
    if (!ph_member_is_linked(member) || member->asked_flush)
        return true;
    bool asked = member->flush && member->flush_session == ph_member_session(member);
    if (asked ? hub->now_ms < member->flush_ms + hub->cluster->heartbeat_ms
              : !has_all_rows(hub, member))
        return false;
    if (!asked)
        member->flush = ph_cluster_number(hub->cluster);
    member->flush_session = ph_member_session(member);
    member->flush_ms = hub->now_ms;
    ph_mail_pack_flush(&member->mail.records, member->flush);
    member->mail.count++;
    return false;
}

/* The answer of a member that is reachable is only late: behind a backlog, or a large state. */
const char *ph_cluster_flush_awaits(const struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    for (uint16_t slot = 1; cluster && cluster->mail.flush_ms && slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        if (!member->asked_flush && member->info.in_view &&
            ph_member_is_heard(cluster, member, hub->now_ms))
            return member->info.name;
    }
    return NULL;
}

static bool is_out_of_time(struct ph_hub *hub)
{
    struct ph_mail_desk *desk = &hub->cluster->mail;
    bool patient = hub->stopping ? ph_wheel_is_armed(&hub->shutdown_timer.timer)
                                 : hub->now_ms < desk->flush_ms + hub->options.shutdown_timeout_ms;
    if (patient && ph_cluster_flush_awaits(hub))
        desk->awaited_ms = hub->now_ms;
    uint64_t since_ms =
        patient && desk->awaited_ms > desk->flush_ms ? desk->awaited_ms : desk->flush_ms;
    return hub->now_ms >= since_ms + hub->cluster->dead_after_ms;
}

bool ph_mail_has_ended(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    struct ph_parting *parting = &cluster->mail.parting;
    ph_parting_give_up(parting); /* a node that ends does not wait for its quorum */
    bool ended = !parting->next && !parting->present && !parting->held;
    if (!ended)
        return false;
    if (!cluster->mail.flush_ms)
        cluster->mail.flush_ms = hub->now_ms;
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        ended &= asks_flush(hub, cluster->members[slot]);
    ended &= !ph_mail_lists_hold_messages(&cluster->mail.lists) && !cluster->mail.calls.owed;
    return is_out_of_time(hub) || ended;
}

void ph_mail_flush_again(struct ph_member *member)
{
    member->asked_flush = false;
    member->flush = 0;
}

void ph_mail_forget_flush(struct ph_cluster *cluster)
{
    cluster->mail.flush_ms = 0;
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        ph_mail_flush_again(cluster->members[slot]);
}

void ph_mail_answer_flush(struct ph_member *member, uint64_t token)
{
    struct ph_text *records = &member->flush_answers.records;
    ph_pack_uint(records, token);
    ph_pack_uint(records, 0);
    ph_pack_str(records, "", 0);
    ph_pack_bin(records, "", 0);
    member->flush_answers.count++;
}
