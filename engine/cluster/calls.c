/* The calls that other nodes answer, and those that this node answers for them. See calls.h. */
#include "engine/cluster/calls.h"

#include <limits.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/op.h"
#include "engine/base/pool.h"
#include "engine/cluster/inside.h"

enum { RECORDS_MAX = 1 << 20, TEXT_MAX = 500, FAILS_PER_STEP = 256 };

/* The token of a call that goes back: this bit, the slot of its member, the original token. The
 * slot keeps the tokens of different callers apart. */
#define GOES_BACK (UINT64_C(1) << 63)
#define ORIGINAL_BITS 47
#define ORIGINAL_MASK ((UINT64_C(1) << ORIGINAL_BITS) - 1)

struct call {
    struct cds_list_head link;
    struct ph_op *op;
    uint32_t hash;
    uint16_t member;
    bool with_move;
    uint8_t key_length; /* the table expects it right before the key */
    char key[sizeof(uint64_t)];
};

/* Whom a relay answers. Each generation of a hub counts its tokens from 1. */
struct caller {
    struct ph_hub *hub;
    uint64_t peer, generation, token;
    bool silent;
};

/* ---- Calls from other nodes ------------------------------------------------------------------ */

/* Called on the thread that completes the op. The hub exists as long as the child that answers. */
static void answered(void *arg, struct ph_op *op)
{
    struct caller *caller = arg;
    if (caller->silent) {
        ph_free(caller);
        return;
    }
    struct ph_event *event = ph_event_create(PH_EVENT_ANSWER);
    const struct ph_op_result *result = ph_op_result(op);
    event->answer.peer = caller->peer;
    event->answer.generation = caller->generation;
    event->answer.token = caller->token;
    event->answer.code = result->code;
    event->answer.text = ph_copy_text(result->text, strlen(result->text));
    ph_text_append(&event->answer.reply, result->reply, result->reply_length);
    caller->hub->post(caller->hub, event);
    ph_free(caller);
}

struct ph_op *ph_calls_relay(struct ph_hub *hub, const struct ph_member *member, uint64_t token)
{
    struct caller *caller = ph_alloc(sizeof *caller);
    *caller = (struct caller){
        .hub = hub,
        .peer = member->info.peer,
        .generation = member->info.generation,
        .token = token,
    };
    hub->cluster->mail.calls.owed++;
    struct ph_op *op = ph_op_create();
    op->done_fn = answered;
    op->done_arg = caller;
    ph_op_put(op); /* nobody waits for this op; its completion calls `answered` */
    return op;
}

/* NULL: the op is no relay. */
static struct caller *caller_of(const struct ph_op *op)
{
    return op && op->done_fn == answered ? op->done_arg : NULL;
}

static bool is_from(const struct caller *caller, const struct ph_member *member)
{
    return caller->peer == member->info.peer && caller->generation == member->info.generation;
}

void ph_calls_silence(struct ph_op *op)
{
    struct caller *caller = caller_of(op);
    if (!caller || caller->silent)
        return;
    caller->silent = true;
    caller->hub->cluster->mail.calls.owed--;
}

/* ANSWER, per record: token, code, text, reply. */
void ph_cluster_on_answer(struct ph_hub *hub, struct ph_event *event)
{
    struct ph_member *member = ph_member_by_peer(hub->cluster, event->answer.peer);
    hub->cluster->mail.calls.owed--;
    if (!member || !ph_member_is_linked(member) ||
        member->info.generation != event->answer.generation)
        return;
    struct ph_text *records = &member->answers.records;
    bool fits = event->answer.reply.length <= PH_MESSAGE_BYTES_MAX;
    const char *text =
        fits ? event->answer.text : "its reply is too large for another node: over 1 MiB";
    ph_pack_uint(records, event->answer.token);
    ph_pack_uint(records, (uint64_t) - (fits ? event->answer.code : PH_ELIMIT));
    ph_pack_str(records, text, strnlen(text, TEXT_MAX));
    ph_pack_bin(records, ph_text_str(&event->answer.reply), fits ? event->answer.reply.length : 0);
    member->answers.count++;
}

/* ---- Calls to other nodes ------------------------------------------------------------------- */

void ph_calls_init(struct ph_calls *calls, uint64_t secret)
{
    for (unsigned slot = 0; slot < PH_MEMBERS_MAX; slot++)
        CDS_INIT_LIST_HEAD(&calls->to_member[slot]);
    CDS_INIT_LIST_HEAD(&calls->moving);
    CDS_INIT_LIST_HEAD(&calls->lost);
    ph_table_init(&calls->by_token, secret);
}

void ph_calls_fini(struct ph_hub *hub)
{
    ph_table_fini(&hub->cluster->mail.calls.by_token);
}

static struct call *find(const struct ph_calls *calls, uint64_t token)
{
    char *key = ph_table_find_rcu(&calls->by_token, (const char *)&token, sizeof token);
    return key ? (struct call *)(void *)(key - offsetof(struct call, key)) : NULL;
}

static uint64_t token_for(struct ph_cluster *cluster, const struct ph_op *op,
                          const struct ph_member *member)
{
    const struct caller *caller = caller_of(op);
    if (!caller || !is_from(caller, member) || caller->token > ORIGINAL_MASK)
        return ph_cluster_number(cluster);
    uint64_t token = GOES_BACK | (uint64_t)member->slot << ORIGINAL_BITS | caller->token;
    /* A call of an earlier generation may still be part of a move. */
    return find(&cluster->mail.calls, token) ? ph_cluster_number(cluster) : token;
}

uint64_t ph_calls_expect(struct ph_hub *hub, struct ph_op *op, const struct ph_member *member,
                         bool with_move)
{
    uint64_t token = token_for(hub->cluster, op, member);
    struct ph_calls *calls = &hub->cluster->mail.calls;
    struct call *call = ph_pool_take(sizeof *call);
    *call = (struct call){
        .op = op, .member = member->slot, .with_move = with_move, .key_length = sizeof token};
    memcpy(call->key, &token, sizeof token);
    struct ph_table_place place = ph_table_seek(&calls->by_token, call->key, sizeof token);
    call->hash = place.hash;
    ph_table_put(&calls->by_token, place, call->key);
    cds_list_add_tail(&call->link, with_move ? &calls->moving : &calls->to_member[member->slot]);
    return token;
}

void ph_calls_stay(struct ph_calls *calls, uint64_t token)
{
    struct call *call = find(calls, token);
    if (!call || !call->with_move)
        return;
    call->with_move = false;
    cds_list_del(&call->link);
    cds_list_add_tail(&call->link, &calls->to_member[call->member]);
}

static struct ph_op *remove_call(struct ph_calls *calls, struct call *call)
{
    struct ph_op *op = call->op;
    ph_table_put(&calls->by_token, (struct ph_table_place){call->key, call->hash}, NULL);
    cds_list_del(&call->link);
    ph_pool_give(call, sizeof *call);
    return op;
}

struct ph_op *ph_calls_take(struct ph_calls *calls, uint64_t token)
{
    struct call *call = find(calls, token);
    return call ? remove_call(calls, call) : NULL;
}

static void fail(struct ph_hub *hub, struct cds_list_head *list, unsigned most, int code,
                 const char *why)
{
    for (; most && !cds_list_empty(list); most--) {
        struct call *call = ph_container_of(list->next, struct call, link);
        ph_hub_finish_op(hub, remove_call(&hub->cluster->mail.calls, call), code, why);
    }
}

void ph_calls_work(struct ph_hub *hub)
{
    fail(hub, &hub->cluster->mail.calls.lost, ph_hub_slice(hub, FAILS_PER_STEP), PH_ECONNECTION,
         PH_CALL_LOST);
}

void ph_calls_lose(struct ph_hub *hub, uint16_t member)
{
    struct ph_calls *calls = &hub->cluster->mail.calls;
    cds_list_splice(&calls->to_member[member], calls->lost.prev); /* behind the last */
    CDS_INIT_LIST_HEAD(&calls->to_member[member]);
    ph_calls_work(hub);
}

void ph_calls_end(struct ph_hub *hub, int code, const char *why)
{
    struct ph_calls *calls = &hub->cluster->mail.calls;
    fail(hub, &calls->lost, UINT_MAX, PH_ECONNECTION, PH_CALL_LOST);
    fail(hub, &calls->moving, UINT_MAX, code, why);
    for (unsigned slot = 0; slot < PH_MEMBERS_MAX; slot++)
        fail(hub, &calls->to_member[slot], UINT_MAX, code, why);
}

/* The relay's empty answer frees the op of the other node. What that one answers in turn finds no
 * call here any more. */
struct ph_op *ph_calls_reclaim(struct ph_hub *hub, struct ph_op *op)
{
    const struct caller *caller = caller_of(op);
    if (!caller || !(caller->token & GOES_BACK))
        return op;
    struct ph_calls *calls = &hub->cluster->mail.calls;
    struct call *call = find(calls, caller->token & ORIGINAL_MASK);
    if (!call || !is_from(caller, hub->cluster->members[call->member]))
        return op;
    ph_op_complete(op, 0, NULL);
    return remove_call(calls, call);
}

void ph_cluster_read_answer(struct ph_hub *hub, struct ph_member *member, struct ph_unpack *frame)
{
    uint32_t count = ph_unpack_array(frame, RECORDS_MAX);
    for (uint32_t i = 0; i < count; i++) {
        size_t text_length, length;
        char text[TEXT_MAX + 1];
        uint64_t token = ph_unpack_uint(frame, UINT64_MAX);
        int code = -(int)ph_unpack_uint(frame, 1 << 16);
        const char *why = ph_unpack_str(frame, TEXT_MAX, &text_length);
        const void *reply = ph_unpack_bin(frame, PH_MESSAGE_BYTES_MAX, &length);
        if (frame->broken)
            return;
        ph_congestion_answered(hub, member, token);
        member->asked_flush |= token == member->flush;
        struct ph_op *op = ph_calls_take(&hub->cluster->mail.calls, token);
        memcpy(text, why, text_length);
        text[text_length] = '\0';
        ph_op_set_reply(op, reply, length);
        ph_hub_finish_op(hub, op, code, code ? text : NULL);
    }
}
