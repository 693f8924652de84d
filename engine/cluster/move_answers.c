/* The source of a move reads the answers of its target, and passes each on to the step that waits
 * for it. See move.h. */
#include <string.h>

#include "engine/cluster/move_batch.h"
#include "engine/cluster/move_copy.h"

/* ---- Refused states -------------------------------------------------------------------------- */

/* The target runs another instance of the child: the state saved here is merged into that one. */
static void surrender(struct ph_hub *hub, struct ph_transfer *move, const char *why)
{
    struct ph_entry *entry = move->entry;
    struct ph_text state = ph_text_take(ph_lendable_own(&move->state));
    uint64_t ran_ms = move->ran_ms;
    ph_mail_give_back(hub, entry, ph_entry_child(entry), &move->unread);
    ph_move_finish(hub, move, PH_MOVE_FAILED, why);
    ph_merge_adopt(hub, entry, &state, ran_ms);
}

/* The target's hub was restarted since. Its answer says nothing about the generation that received
 * the state, which may have handled the messages. */
static bool was_with_earlier_generation(const struct ph_hub *hub, const struct ph_transfer *move)
{
    return hub->cluster->members[move->member]->info.generation != move->sent_generation &&
           !ph_move_was_ignored(hub, move);
}

/* An answer can overtake the row that says how old the target's instance is. */
static bool knows_rival(const struct ph_hub *hub, const struct ph_transfer *move)
{
    const struct ph_placement *at =
        ph_directory_placement(hub->directory, move->entry, move->member);
    return at && ph_cluster_in_view(hub->cluster, move->member) &&
           !ph_directory_is_void(hub->directory, at);
}

/*
 * The target does not run the child: its answer to a TAKE or PATCH, or to the CANCEL of one.
 *
 *   PH_EEXISTS, the rival wins      merge the state into the rival
 *   PH_EEXISTS, its row is missing  ask again after a heartbeat
 *   else, child not wanted          nothing is left to do
 *   else, child wanted              it continues here, see settle_sent in moves.c
 */
static void handle_refusal(struct ph_hub *hub, struct ph_transfer *move, int code, const char *why)
{
    bool unused = code != PH_EGONE && !was_with_earlier_generation(hub, move);
    bool wins = code == PH_EEXISTS && unused && ph_merge_would_win(hub, move);
    move->arrived = false; /* as hot.confirm=false had assumed */
    if (wins && !knows_rival(hub, move) && !move->refused) {
        ph_wheel_add(&hub->wheel, &move->deadline.timer, hub->now_ms + hub->cluster->heartbeat_ms);
        return;
    }
    move->entry->left_not |= move->left && code != PH_ECANCELED; /* that was only late */
    if (move->left)
        move->entry->may_stay = !hub->stopping;
    if (!unused)
        ph_mail_lose_unread(hub, &move->unread); /* the target may have handled them */
    if (!ph_entry_spec_rcu(move->entry)) {
        ph_move_discard(hub, move, why);
    } else if (code == PH_EEXISTS && !wins) {
        surrender(hub, move, why);
    } else {
        /* Not rolled back in this step: another node may run the child and its update may be on the
         * way. */
        ph_move_set_error(move, why);
        move->entry->copies_not = move->patched;
        move->refused_clock = hub->cluster->members[move->member]->clock;
        if (!move->refused)
            cds_list_add_tail(&move->queued, &hub->cluster->moves.refused);
        move->refused = true;
        move->unused = unused;
    }
}

/* ---- All answers ----------------------------------------------------------------------------- */

struct answer {
    enum ph_move_verb about;
    uint64_t number;
    const char *id;
    size_t length;
    int code;
    char why[PH_MOVE_TEXT_MAX + 1];
};

static void read_answer(struct ph_unpack *frame, struct answer *answer)
{
    size_t length;
    answer->number = ph_unpack_uint(frame, UINT64_MAX);
    answer->id = ph_unpack_str(frame, PH_ID_MAX, &answer->length);
    answer->code = -(int)ph_unpack_uint(frame, 1 << 16);
    const char *why = ph_unpack_str(frame, PH_MOVE_TEXT_MAX, &length);
    if (frame->broken)
        return;
    memcpy(answer->why, why, length);
    answer->why[length] = '\0';
}

/* An answer counts only in the phase that waits for it. Late answers of earlier phases are
 * ignored. */
static void handle_answer(struct ph_hub *hub, struct ph_transfer *move, const struct answer *answer)
{
    bool standing_by = move->phase == PH_MOVE_PREPARING && !move->ready;
    bool prepared = answer->about == PH_MOVE_PREPARE || answer->about == PH_MOVE_ASK;
    bool sent = move->phase == PH_MOVE_SENT && !prepared && answer->about != PH_MOVE_COPY;
    move->unfit = answer->code == PH_EFAILED;
    if (standing_by && prepared && answer->code == 0)
        ph_move_queue(hub, move);
    else if (move->phase == PH_MOVE_COPYING && answer->about == PH_MOVE_COPY &&
             (answer->code == 0 || answer->code == PH_ELIMIT))
        ph_move_copy_answered(hub, move, answer->code);
    else if (ph_move_is_early(move) && answer->code)
        ph_move_cancel(hub, move, answer->why);
    else if (move->phase == PH_MOVE_SAVING && answer->code)
        ph_move_copy_drop(move); /* the standby instance is gone, and with it the copy */
    else if (!sent)
        return;
    else if (answer->code && !move->confirmed)
        handle_refusal(hub, move, answer->code, answer->why);
    else {
        if (!move->confirmed)
            move->confirmed_ms = hub->now_ms;
        move->confirmed = move->arrived = true;
        hub->cluster->members[move->member]->move_confirmed_ms = hub->now_ms;
        ph_move_look(hub, move->entry); /* the target runs the child: waits for its placement */
    }
}

/* The target confirms a range of places. The batch ends with its last move, maybe in this loop. */
static void read_range(struct ph_hub *hub, const struct ph_member *member, struct ph_unpack *frame)
{
    uint64_t generation = ph_unpack_uint(frame, UINT64_MAX);
    uint64_t number = ph_unpack_uint(frame, UINT64_MAX);
    uint64_t place = ph_unpack_uint(frame, PH_MOVE_BATCH_MAX);
    uint64_t end = place + ph_unpack_uint(frame, PH_MOVE_BATCH_MAX);
    struct answer answer = {.code = 0};
    if (frame->broken || generation != hub->cluster->generation)
        return;
    for (; place < end; place++) {
        const struct ph_move_batch *batch = ph_move_batch_find(hub->cluster, member->slot, number);
        if (!batch || end > batch->count)
            return;
        answer.about = batch->verb;
        ph_move_batch_prefetch(batch, place);
        if (batch->moves[place])
            handle_answer(hub, batch->moves[place], &answer);
    }
}

void ph_cluster_read_move_replies(struct ph_hub *hub, struct ph_member *member,
                                  struct ph_unpack *frame)
{
    uint32_t count = ph_unpack_array(frame, PH_MOVE_RECORDS_MAX);
    for (uint32_t i = 0; i < count; i++) {
        struct answer answer;
        answer.about = (enum ph_move_verb)ph_unpack_uint(frame, PH_MOVE_VERBS - 1);
        if (answer.about == PH_MOVE_BATCH) {
            read_range(hub, member, frame);
            continue;
        }
        read_answer(frame, &answer);
        if (frame->broken)
            return;
        struct ph_entry *entry = ph_directory_find_rcu(hub->directory, answer.id, answer.length);
        struct ph_transfer *move = entry ? ph_entry_move(entry) : NULL;
        if (move && !move->incoming && move->number == answer.number &&
            move->member == member->slot)
            handle_answer(hub, move, &answer);
    }
}
