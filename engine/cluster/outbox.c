/* The outbox: records for a member are collected during a batch of steps, and sent as one frame of
 * each type. */
#include "engine/base/base.h"
#include "engine/cluster/inside.h"
#include "engine/cluster/move_batch.h"
#include "engine/cluster/requests.h"

/* Sizes at which a batch is sent before the end of the steps. States are hashed, and copied to
 * fresh pages. */
enum { MAIL_BYTES = 1024 * 1024, STATES_BYTES = 256 * 1024 };

static void flush_member(struct ph_hub *hub, struct ph_member *member)
{
    struct {
        enum ph_hub_frame type;
        struct ph_batch *batch;
    } batches[] = {
        {PH_FRAME_REQUEST, &member->requests},
        {PH_FRAME_MOVE_REPLIES, &member->move_replies},
        {PH_FRAME_MOVE_REQUESTS, &member->move_requests},
        {PH_FRAME_ANSWER, &member->answers},
        {PH_FRAME_MAIL, &member->mail},
        {PH_FRAME_MERGE_REQUESTS, &member->merge_requests},
        {PH_FRAME_MERGE_REPLIES, &member->merge_replies},
        {PH_FRAME_ANSWER, &member->flush_answers}, /* last: the member may end when it has that */
    };
    /* Records for a member without a session are discarded: whatever waits for an answer was told
     * that the session has ended. */
    bool linked = ph_member_is_linked(member);
    size_t mail_bytes = member->mail.records.length;
    uint32_t messages = member->mail.count;
    ph_cluster_flush_outcomes(hub, member);
    ph_move_batches_flush(hub, member);
    for (size_t i = 0; i < PH_COUNT_OF(batches); i++) {
        if (!linked)
            ph_batch_discard(batches[i].batch);
        else if (batches[i].batch->count) /* most are empty, and not worth a call */
            ph_member_flush(hub, member, batches[i].type, batches[i].batch);
    }
    ph_pacing_flushed(&member->pacing);
    ph_sync_acknowledge(hub, member);
    if (messages)
        ph_congestion_sent(hub, member, mail_bytes, messages);
    ph_congestion_review(hub, member);
    if (ph_congestion_has_eased(&member->unread))
        ph_mail_go_on(hub); /* already now, since the API accepts more when the congestion ends */
}

void ph_cluster_flush(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    for (uint16_t slot = 1; cluster && slot < cluster->count; slot++)
        flush_member(hub, cluster->members[slot]);
}

/* The receiver handles a frame in one step, so its size is limited. */
static bool is_full(const struct ph_member *member)
{
    return ph_move_batches_are_full(member) || member->move_requests.attachment ||
           member->move_requests.records.length >= STATES_BYTES ||
           member->mail.records.length >= MAIL_BYTES ||
           member->answers.records.length >= MAIL_BYTES ||
           member->move_requests.count >= PH_JOB_SLICE ||
           member->move_replies.count >= PH_JOB_SLICE || member->requests.count >= PH_JOB_SLICE ||
           ph_cluster_has_full_outcomes(member) || member->mail.count >= PH_JOB_SLICE ||
           member->answers.count >= PH_JOB_SLICE || member->merge_requests.count >= PH_JOB_SLICE ||
           member->merge_replies.count >= PH_JOB_SLICE;
}

void ph_cluster_flush_full(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    for (uint16_t slot = 1; slot < cluster->count; slot++)
        if (is_full(cluster->members[slot]))
            flush_member(hub, cluster->members[slot]);
}

void ph_cluster_goodbye(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    ph_cluster_flush(hub);
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        struct ph_member *member = cluster->members[slot];
        struct ph_text frame = PH_TEXT_INIT;
        if (!member->info.peer)
            continue;
        /* One whose hello is still on its way has that of this node, and would wait for it. */
        ph_frame_start(hub, &frame, PH_FRAME_BYE, member->connected ? member->info.generation : 0);
        ph_pack_bool(&frame, ph_journal_stays(hub));
        ph_member_send(hub, member, PH_LINK_STREAM, &frame);
    }
    ph_due_never(hub);
}
