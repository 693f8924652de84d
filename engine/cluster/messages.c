/* The way of messages and calls to children that are on another node, or not running yet. See
 * messages.h. */
#include "engine/cluster/messages.h"

#include <errno.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/op.h"
#include "engine/cluster/inside.h"
#include "engine/hub/role.h"

enum {
    HOPS_MAX = 64,       /* then the nodes disagree on where the child is, and the message waits */
    OUT_AT_A_TIME = 512, /* waiting messages that are handled in one step */
    RECORDS_MAX = 1 << 20,
    TEXT_MAX = 500,
};

/* A call of this node that another node will answer. */
struct ph_call_waiting {
    struct ph_call_waiting *next;
    uint64_t token;
    struct ph_op *op;
    uint16_t member;
    bool with_move; /* it moves with its child, and the result of the move decides about it */
};

void ph_mail_begin_anew(struct ph_cluster *cluster)
{
    cluster->mail.renewals++;
}

uint32_t ph_mail_next_route_key(struct ph_cluster *cluster)
{
    if (++cluster->mail.route_keys == 0)
        cluster->mail.route_keys = 1;
    return cluster->mail.route_keys;
}

/* ---- Calls to other nodes ------------------------------------------------------------------- */

static uint64_t expect_answer(struct ph_hub *hub, struct ph_op *op, uint16_t member, bool with_move)
{
    struct ph_cluster *cluster = hub->cluster;
    struct ph_call_waiting *call = ph_alloc(sizeof *call);
    call->token = ph_cluster_number(cluster);
    call->op = op;
    call->member = member;
    call->with_move = with_move;
    struct ph_call_waiting **bucket = &cluster->mail.calls[call->token % PH_CALL_BUCKETS];
    call->next = *bucket;
    *bucket = call;
    return call->token;
}

static struct ph_op *take_call(struct ph_cluster *cluster, uint64_t token)
{
    struct ph_call_waiting **link = &cluster->mail.calls[token % PH_CALL_BUCKETS];
    while (*link && (*link)->token != token)
        link = &(*link)->next;
    struct ph_call_waiting *call = *link;
    if (!call)
        return NULL;
    struct ph_op *op = call->op;
    *link = call->next;
    ph_free(call);
    return op;
}

/* Fails the calls to a member, or all of them (PH_NO_MEMBER), except those that move with a
 * child. */
static void fail_calls(struct ph_hub *hub, uint16_t member, int code, const char *why)
{
    struct ph_cluster *cluster = hub->cluster;
    for (unsigned i = 0; i < PH_CALL_BUCKETS; i++) {
        struct ph_call_waiting **link = &cluster->mail.calls[i];
        while (*link) {
            struct ph_call_waiting *call = *link;
            if (member != PH_NO_MEMBER && (call->member != member || call->with_move)) {
                link = &call->next;
                continue;
            }
            *link = call->next;
            ph_hub_finish_op(hub, call->op, code, why);
            ph_free(call);
        }
    }
}

/* The call has moved with its child, which has arrived: from now on it fails if that member is
 * lost. */
static void stay_with_member(struct ph_cluster *cluster, uint64_t token)
{
    for (struct ph_call_waiting *call = cluster->mail.calls[token % PH_CALL_BUCKETS]; call;
         call = call->next)
        if (call->token == token)
            call->with_move = false;
}

/* ---- Calls from other nodes ------------------------------------------------------------------ */

/* The caller on another node that an op of this node answers. */
struct caller {
    struct ph_hub *hub;
    uint64_t peer, token;
    bool silent; /* another node answers the call */
};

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
    event->answer.token = caller->token;
    event->answer.code = result->code;
    event->answer.text = ph_copy_text(result->text, strlen(result->text));
    ph_text_append(&event->answer.reply, result->reply, result->reply_length);
    caller->hub->post(caller->hub, event);
    ph_free(caller);
}

/* The message is dropped here without an answer to its caller. */
static void silence(const struct ph_routed_message *message)
{
    if (message->box && message->box->op && message->box->op->done_fn == answered)
        ((struct caller *)message->box->op->done_arg)->silent = true;
}

/* ---- Messages that wait for a child ---------------------------------------------------------- */

static struct ph_mail *mail_of(struct ph_hub *hub, struct ph_entry *entry)
{
    struct ph_cluster *cluster = hub->cluster;
    struct ph_mail *mail = ph_entry_rare(entry)->mail;
    if (mail)
        return mail;
    mail = ph_entry_edit(entry)->mail = ph_alloc(sizeof *mail);
    mail->entry = entry;
    mail->anew = !entry->moved_here && !entry->returned && !entry->sole;
    ph_routed_messages_init(&mail->waiting);
    mail->next = cluster->mail.mails;
    mail->link = &cluster->mail.mails;
    if (mail->next)
        mail->next->link = &mail->next;
    cluster->mail.mails = mail;
    return mail;
}

static void free_mail(struct ph_mail *mail)
{
    *mail->link = mail->next;
    if (mail->next)
        mail->next->link = mail->link;
    ph_entry_edit(mail->entry)->mail = NULL;
    ph_free(mail);
}

static void drop(struct ph_hub *hub, struct ph_routed_message *message, int code, const char *why)
{
    if (!message->box)
        return;
    hub->cluster->mail.dropped++;
    ph_message_box_destroy(message->box, code, why);
    message->box = NULL;
}

static void drop_all(struct ph_hub *hub, struct ph_routed_messages *messages, int code,
                     const char *why)
{
    struct ph_routed_message message;
    while (ph_routed_messages_take(messages, &message))
        drop(hub, &message, code, why);
}

void ph_mail_drop(struct ph_hub *hub, struct ph_entry *entry, int code, const char *why)
{
    struct ph_mail *mail = ph_entry_rare(entry)->mail;
    if (!mail)
        return;
    ph_order_take_early(hub, mail, &mail->waiting);
    drop_all(hub, &mail->waiting, code, why);
    if (!entry->has_child)
        free_mail(mail);
}

/* ---- Where a message goes -------------------------------------------------------------------- */

enum way { WAY_HERE, WAY_AWAY, WAY_NONE };

/* The member that messages to a child on another node are sent to; NULL: it is not known, or not
 * linked. */
static struct ph_member *route_of(struct ph_hub *hub, const struct ph_entry *entry)
{
    struct ph_cluster *cluster = hub->cluster;
    const struct ph_placement *placement = ph_cluster_live_placement(cluster, entry, 0);
    if (!placement || !ph_member_is_linked(cluster->members[placement->member]))
        return NULL;
    return cluster->members[placement->member];
}

/* Messages wait (WAY_NONE) while the last messages of an ended instance are being collected, since
 * those come first, while a child is paused for a move, and while a promotion restarts it. */
static enum way way_of(struct ph_hub *hub, const struct ph_entry *entry, struct ph_member **to)
{
    if (ph_entry_more(entry)->parting)
        return WAY_NONE;
    if (entry->has_child && ph_move_takes_mail(entry))
        return ph_super_ends_replica(ph_entry_child(entry)) ? WAY_NONE : WAY_HERE;
    if (entry->has_child && !ph_move_is_standby(entry))
        return WAY_NONE;
    *to = route_of(hub, entry);
    return *to ? WAY_AWAY : WAY_NONE;
}

static void deliver(struct ph_hub *hub, struct ph_child *child, struct ph_routed_message *message)
{
    int rc = 0;
    if (!message->box)
        return;
    if (ph_child_state(child) == PH_STATE_FAILED)
        rc = PH_EGAVEUP;
    else if (ph_child_state(child) == PH_STATE_STOPPING)
        rc = PH_ESTOPPING;
    if (rc == 0)
        rc = ph_child_kind(child)->deliver(child, message->box);
    if (rc)
        drop(hub, message, rc, ph_error_text(rc));
}

/* ---- Missing messages ------------------------------------------------------------------------ */

/* Delivers the messages behind those that are given up. */
static uint64_t give_up(struct ph_hub *hub, struct ph_mail *mail)
{
    struct ph_routed_messages due;
    struct ph_routed_message message;
    struct ph_member *to;
    bool here = way_of(hub, mail->entry, &to) == WAY_HERE;
    ph_routed_messages_init(&due);
    uint64_t next_ms = ph_order_give_up(hub, mail, &due);
    while (ph_routed_messages_take(&due, &message))
        if (here)
            deliver(hub, ph_entry_child(mail->entry), &message);
        else
            ph_routed_messages_add(&mail->waiting, &(struct ph_routed_message){.box = message.box});
    return next_ms;
}

static void look_late(struct ph_hub *hub, struct ph_hub_timer *timer)
{
    (void)timer;
    uint64_t next_ms = PH_NEVER;
    for (struct ph_mail *mail = hub->cluster->mail.mails; mail; mail = mail->next) {
        uint64_t when_ms = give_up(hub, mail);
        if (when_ms < next_ms)
            next_ms = when_ms;
        ph_cluster_touch(hub, mail->entry);
    }
    if (next_ms != PH_NEVER)
        ph_wheel_add(&hub->wheel, &hub->cluster->mail.timer.timer, next_ms);
}

static void look_again(struct ph_hub *hub, uint64_t after_ms)
{
    struct ph_hub_timer *timer = &hub->cluster->mail.timer;
    uint64_t when_ms = hub->now_ms + after_ms;
    timer->fire = look_late;
    if (!ph_wheel_is_armed(&timer->timer) || timer->timer.deadline_ms > when_ms)
        ph_wheel_add(&hub->wheel, &timer->timer, when_ms);
}

void ph_mail_lost(struct ph_hub *hub, uint16_t member)
{
    struct ph_cluster *cluster = hub->cluster;
    cluster->mail.lost_ms = hub->now_ms;
    if (cluster->mail.mails) /* missing messages may have been lost */
        look_again(hub, cluster->dead_after_ms);
    fail_calls(hub, member, PH_ECONNECTION, "the child's node was lost before it answered");
}

/* ---- Receiving and forwarding ---------------------------------------------------------------- */

static void receive(struct ph_hub *hub, struct ph_entry *entry, struct ph_routed_message *message)
{
    struct ph_routed_messages due;
    struct ph_routed_message next;
    if (!message->origin && ph_entry_rare(entry)->mail && ph_entry_rare(entry)->mail->stream)
        ph_order_stamp(hub, ph_entry_rare(entry)->mail, message, NULL);
    if (!message->origin) {
        deliver(hub, ph_entry_child(entry), message);
        return;
    }
    struct ph_mail *mail = mail_of(hub, entry);
    ph_routed_messages_init(&due);
    ph_order_receive(hub, mail, message, &due);
    while (ph_routed_messages_take(&due, &next))
        deliver(hub, ph_entry_child(entry), &next);
    if (mail->early)
        look_again(hub, hub->cluster->dead_after_ms);
}

/* MAIL, after the head: number of a call (0: none), bytes or nil. */
static void send_to(struct ph_hub *hub, struct ph_member *member, struct ph_entry *entry,
                    struct ph_routed_message *message)
{
    struct ph_text *records = &member->mail.records;
    struct ph_message_box *box = message->box;
    if (!message->origin)
        ph_order_stamp(hub, mail_of(hub, entry), message, member);
    ph_routed_message_pack_head(records, message, entry->id, entry->id_length);
    member->mail.count++;
    if (!box) {
        ph_pack_uint(records, 0);
        ph_pack_nil(records);
        return;
    }
    ph_pack_uint(records, box->op ? expect_answer(hub, box->op, member->slot, false) : 0);
    ph_pack_bin(records, box->data, box->length);
    box->op = NULL;
    ph_message_box_destroy(box, 0, NULL);
}

static void keep_waiting(struct ph_hub *hub, struct ph_entry *entry,
                         struct ph_routed_message *message)
{
    struct ph_mail *mail = mail_of(hub, entry);
    if (mail->waiting.count >= PH_MAILBOX_MAX) {
        drop(hub, message, PH_ELIMIT, "too many messages wait for it");
        /* A numbered message is kept without its content, so that no receiver waits for its number.
         */
        if (!message->origin || mail->waiting.count >= 2 * PH_MAILBOX_MAX)
            return;
    }
    ph_routed_messages_add(&mail->waiting, message);
}

/* ---- The direct route ----------------------------------------------------------------------- */

/* Local senders put messages directly into the mailbox while the route is open. It is closed while
 * such a message could overtake one that is in transit. */
static void set_route(struct ph_hub *hub, struct ph_entry *entry)
{
    struct ph_child *child = ph_entry_child(entry);
    struct ph_mail *mail = ph_entry_rare(entry)->mail;
    struct ph_member *to;
    if (!child)
        return;
    bool open = way_of(hub, entry, &to) == WAY_HERE &&
                (!mail || (!mail->waiting.first && ph_order_own_came(hub, mail)));
    if (!open)
        atomic_fetch_or_explicit(&child->route, PH_ROUTE_CLOSED, memory_order_relaxed);
    else /* release: a sender that finds it open also finds the earlier messages in the mailbox */
        atomic_fetch_and_explicit(&child->route, ~PH_ROUTE_CLOSED, memory_order_release);
    if (!open && mail && mail->sequences)
        look_again(hub, hub->cluster->dead_after_ms);
}

/* ---- Routing --------------------------------------------------------------------------------- */

/* Sends or delivers waiting messages, in order. Returns true if there are more. */
static bool let_out(struct ph_hub *hub, struct ph_entry *entry)
{
    struct ph_mail *mail = ph_entry_rare(entry)->mail;
    struct ph_member *to;
    struct ph_routed_message message;
    for (unsigned i = 0; i < OUT_AT_A_TIME && mail->waiting.first; i++) {
        enum way way = way_of(hub, entry, &to);
        if (way == WAY_NONE)
            return false;
        ph_routed_messages_take(&mail->waiting, &message);
        if (way == WAY_HERE)
            receive(hub, entry, &message);
        else
            send_to(hub, to, entry, &message);
    }
    return mail->waiting.first;
}

/* Without a child here, early messages do not wait for missing ones: they are forwarded, and
 * ordered on the child's node. */
void ph_mail_look(struct ph_hub *hub, struct ph_entry *entry)
{
    struct ph_mail *mail = ph_entry_rare(entry)->mail;
    struct ph_member *to;
    if (mail && mail->sequences && !ph_entry_more(entry)->parting && !entry->has_child)
        ph_order_take_early(hub, mail, &mail->waiting);
    if (mail && mail->waiting.first && way_of(hub, entry, &to) != WAY_NONE && let_out(hub, entry))
        ph_cluster_touch(hub, entry);
    set_route(hub, entry);
    if (mail && !mail->stream && !mail->sequences && !mail->waiting.first)
        free_mail(mail);
}

void ph_mail_route(struct ph_hub *hub, const char *id, size_t length,
                   struct ph_routed_message *message)
{
    struct ph_entry *entry = ph_directory_find_rcu(hub->directory, id, length);
    struct ph_member *to;
    if (!entry || !ph_entry_spec_rcu(entry)) {
        drop(hub, message, PH_ENOTFOUND, "no such child");
        return;
    }
    enum way way = way_of(hub, entry, &to);
    bool behind = ph_entry_rare(entry)->mail && ph_entry_rare(entry)->mail->waiting.first;
    if (message->hops > HOPS_MAX && way == WAY_AWAY) {
        message->hops = 0;
        behind = true; /* the nodes that forwarded it do not know yet where the child is */
        look_again(hub, hub->cluster->heartbeat_ms);
    }
    if (way == WAY_NONE || behind)
        keep_waiting(hub, entry, message);
    else if (way == WAY_HERE)
        receive(hub, entry, message);
    else
        send_to(hub, to, entry, message);
    if (entry->has_child)
        set_route(hub, entry);
}

void ph_mail_linked(struct ph_hub *hub)
{
    for (struct ph_mail *mail = hub->cluster->mail.mails; mail; mail = mail->next)
        if (mail->waiting.first)
            ph_cluster_touch(hub, mail->entry);
}

/* ---- A child comes and goes ------------------------------------------------------------------ */

void ph_mail_child_here(struct ph_hub *hub, struct ph_entry *entry, bool moved)
{
    struct ph_mail *mail = ph_entry_rare(entry)->mail;
    entry->moved_here = moved;
    entry->returned = false;
    if (!moved)
        entry->sole = !entry->seen_epoch;
    if (mail && !moved) {
        ph_order_take_early(hub, mail, &mail->waiting);
        mail->anew = !entry->sole;
        mail->stream = 0;
    } else if (mail) {
        mail->anew = false;
    }
    ph_mail_look(hub, entry);
}

/* Messages may be on a detour over the target. So a sender's first one to arrive need not be the
 * first that it sent, and earlier ones are waited for, as after a move that succeeds. */
void ph_mail_child_returned(struct ph_entry *entry)
{
    entry->returned = true;
    if (ph_entry_rare(entry)->mail)
        ph_entry_rare(entry)->mail->anew = false;
}

void ph_mail_take_sequences(struct ph_hub *hub, struct ph_entry *entry, struct ph_unpack *frame)
{
    struct ph_unpack at = *frame;
    if (ph_entry_rare(entry)->mail || ph_unpack_array(&at, UINT32_MAX))
        (void)ph_order_unpack(hub, mail_of(hub, entry), frame); /* it was checked before */
}

static struct ph_message_box *next_unread(struct ph_queue *queue)
{
    struct ph_queue_node *node;
    if (ph_queue_pop(queue, &node) != PH_QUEUE_OK)
        return NULL;
    return ph_container_of(node, struct ph_message_box, link);
}

static void take_unread(struct ph_child *child, struct ph_routed_messages *unread)
{
    struct ph_queue queue;
    struct ph_message_box *box;
    ph_queue_init(&queue);
    ph_child_kind(child)->forward(child, &queue);
    while ((box = next_unread(&queue)))
        ph_routed_messages_add(unread, &(struct ph_routed_message){.box = box});
}

/* Puts the unread messages before all that wait, because they were sent earlier. */
static void put_first(struct ph_mail *mail, struct ph_routed_messages *unread)
{
    if (!unread->first)
        return;
    *unread->last = mail->waiting.first;
    if (!mail->waiting.first)
        mail->waiting.last = unread->last;
    mail->waiting.first = unread->first;
    mail->waiting.count += unread->count;
    ph_routed_messages_init(unread);
}

/* If the child is still wanted, its unread messages are for its next instance, here or elsewhere.
 * Else they fail. */
bool ph_mail_child_gone(struct ph_hub *hub, struct ph_entry *entry, struct ph_child *child)
{
    struct ph_cluster *cluster = hub->cluster;
    struct ph_routed_messages unread;
    bool moved = ph_child_state(child) == PH_STATE_MOVING;
    if (ph_entry_spec_rcu(entry) && !hub->fenced && (moved || !hub->stopping)) {
        ph_entry_edit_more(entry)->parting++;
        child->next_retracted = cluster->mail.parting;
        cluster->mail.parting = child;
        return true;
    }
    ph_routed_messages_init(&unread);
    take_unread(child, &unread);
    drop_all(hub, &unread, PH_EGONE, "the child was stopped before it read the message");
    return false;
}

/* One slice. Each child that is finished here was kept by ph_mail_child_gone. */
void ph_mail_fetch_last(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    for (unsigned i = 0; i < PH_RECONCILE_SLICE && cluster->mail.parted; i++) {
        struct ph_child *child = cluster->mail.parted;
        struct ph_entry *entry = ph_child_entry(child);
        struct ph_routed_messages unread;
        cluster->mail.parted = child->next_retracted;
        ph_child_prefetch(child->next_retracted);
        ph_routed_messages_init(&unread);
        take_unread(child, &unread);
        ph_registry_release(hub->registry, child);
        /* An entry with ended instances is not purged before this. */
        ph_entry_edit_more(entry)->parting--;
        if (unread.first)
            put_first(mail_of(hub, entry), &unread);
        if (ph_entry_spec_rcu(entry))
            ph_mail_look(hub, entry);
        else
            ph_mail_drop(hub, entry, PH_EGONE, "the child was stopped before it read the message");
    }
    cluster->mail.fetching = cluster->mail.parted;
}

void ph_mail_begin_grace(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    if (!cluster->mail.parting || cluster->mail.parted)
        return;
    cluster->mail.parted = cluster->mail.parting;
    cluster->mail.parting = NULL;
    hub->ports.work->await_grace(hub->ports.context);
}

static void release_all(struct ph_hub *hub, struct ph_child *child)
{
    while (child) {
        struct ph_child *next = child->next_retracted;
        ph_registry_release(hub->registry, child);
        child = next;
    }
}

void ph_mail_fini(struct ph_hub *hub)
{
    struct ph_cluster *cluster = hub->cluster;
    release_all(hub, cluster->mail.parting);
    release_all(hub, cluster->mail.parted);
    while (cluster->mail.mails) {
        struct ph_mail *mail = cluster->mail.mails;
        ph_order_take_early(hub, mail, &mail->waiting);
        for (struct ph_routed_message *at = mail->waiting.first; at; at = at->next)
            silence(at); /* nobody is left to send the answers */
        drop_all(hub, &mail->waiting, PH_ESTOPPING, "the hub is ending");
        free_mail(mail);
    }
    fail_calls(hub, PH_NO_MEMBER, PH_ESTOPPING, "the hub is ending");
}

/* ---- Unread messages move with their child --------------------------------------------------- */

void ph_mail_take_unread(struct ph_hub *hub, struct ph_child *child, uint16_t member,
                         struct ph_routed_messages *unread)
{
    take_unread(child, unread);
    for (struct ph_routed_message *message = unread->first; message; message = message->next) {
        if (!message->box->op)
            continue;
        message->token = expect_answer(hub, message->box->op, member, true);
        message->box->op = NULL;
    }
}

/* Takes the calls back into their messages, and drops messages whose call was answered
 * meanwhile. */
static void take_back_calls(struct ph_hub *hub, struct ph_routed_messages *unread)
{
    for (struct ph_routed_message *message = unread->first; message; message = message->next) {
        if (!message->token)
            continue;
        message->box->op = take_call(hub->cluster, message->token);
        if (message->box->op)
            continue;
        ph_message_box_destroy(message->box, 0, NULL);
        message->box = NULL;
    }
}

void ph_mail_give_back(struct ph_hub *hub, struct ph_entry *entry, struct ph_child *child,
                       struct ph_routed_messages *unread)
{
    struct ph_routed_message message;
    take_back_calls(hub, unread);
    if (!child) {
        if (unread->first)
            put_first(mail_of(hub, entry), unread);
        return;
    }
    take_unread(child, unread); /* messages that arrived since then come after them */
    while (ph_routed_messages_take(unread, &message))
        deliver(hub, child, &message);
}

void ph_mail_forget_unread(struct ph_hub *hub, struct ph_routed_messages *unread)
{
    struct ph_routed_message message;
    while (ph_routed_messages_take(unread, &message)) {
        ph_message_box_destroy(message.box, 0, NULL);
        if (message.token)
            stay_with_member(hub->cluster, message.token);
    }
}

void ph_mail_lose_unread(struct ph_hub *hub, struct ph_routed_messages *unread)
{
    struct ph_routed_message message;
    take_back_calls(hub, unread);
    while (ph_routed_messages_take(unread, &message))
        drop(hub, &message, PH_ECONNECTION, "the child's node was lost before it answered");
}

/* Per message: number of its call (0: none), bytes. */
void ph_mail_pack_unread(struct ph_text *out, const struct ph_routed_messages *unread)
{
    ph_pack_array(out, unread->count);
    for (const struct ph_routed_message *message = unread->first; message;
         message = message->next) {
        ph_pack_uint(out, message->token);
        ph_pack_bin(out, message->box->data, message->box->length);
    }
}

/* ---- Events and frames ----------------------------------------------------------------------- */

void ph_cluster_on_send(struct ph_hub *hub, struct ph_event *event)
{
    struct ph_routed_message message = {.box = event->send.box};
    size_t length = strlen(event->send.id);
    event->send.box = NULL;
    if (hub->cluster) {
        ph_mail_route(hub, event->send.id, length, &message);
        struct ph_child *child = ph_registry_find_rcu(hub->registry, event->send.id, length);
        if (child && event->send.route)
            ph_route_leave(&child->route, event->send.route);
    } else {
        ph_message_box_destroy(message.box, PH_ENOTFOUND, "no such child");
    }
}

static struct ph_op *remote_op(struct ph_hub *hub, const struct ph_member *member, uint64_t token)
{
    struct caller *caller = ph_alloc(sizeof *caller);
    *caller = (struct caller){.hub = hub, .peer = member->info.peer, .token = token};
    struct ph_op *op = ph_op_create();
    op->done_fn = answered;
    op->done_arg = caller;
    ph_op_put(op); /* nobody waits for this op; its completion calls `answered` */
    return op;
}

static struct ph_message_box *make_box(struct ph_hub *hub, const struct ph_member *member,
                                       uint64_t token, const void *data, size_t length)
{
    struct ph_message_box *box =
        ph_message_box_create(token ? PH_MESSAGE_CALL : PH_MESSAGE_CAST, data, length);
    if (box && token)
        box->op = remote_op(hub, member, token);
    hub->cluster->mail.dropped += !box;
    return box;
}

bool ph_mail_unpack_unread(struct ph_hub *hub, struct ph_member *member, struct ph_unpack *frame,
                           struct ph_routed_messages *unread)
{
    uint32_t count = ph_unpack_array(frame, PH_MAILBOX_MAX);
    for (uint32_t i = 0; i < count; i++) {
        size_t length;
        uint64_t token = ph_unpack_uint(frame, UINT64_MAX);
        const void *data = ph_unpack_bin(frame, PH_MESSAGE_BYTES_MAX, &length);
        if (frame->broken)
            return false;
        struct ph_routed_message message = {.box = make_box(hub, member, token, data, length)};
        if (message.box)
            ph_routed_messages_add(unread, &message);
    }
    return !frame->broken;
}

void ph_mail_disown(struct ph_routed_messages *unread)
{
    struct ph_routed_message message;
    while (ph_routed_messages_take(unread, &message)) {
        silence(&message);
        ph_message_box_destroy(message.box, PH_ECANCELED, NULL);
    }
}

void ph_mail_move_unread(struct ph_routed_messages *to, struct ph_routed_messages *from)
{
    struct ph_routed_message message;
    while (ph_routed_messages_take(from, &message))
        ph_routed_messages_add(to, &message);
}

void ph_mail_put_unread(struct ph_hub *hub, struct ph_child *child,
                        struct ph_routed_messages *unread)
{
    struct ph_routed_message message;
    while (ph_routed_messages_take(unread, &message))
        deliver(hub, child, &message);
}

void ph_cluster_read_mail(struct ph_hub *hub, struct ph_member *member, struct ph_unpack *frame)
{
    uint32_t count = ph_unpack_array(frame, RECORDS_MAX);
    for (uint32_t i = 0; i < count; i++) {
        size_t id_length, length = 0;
        struct ph_routed_message message = {.hops = 1 + (unsigned)ph_unpack_uint(frame, HOPS_MAX)};
        const char *id = ph_unpack_str(frame, PH_ID_MAX, &id_length);
        message.origin = ph_unpack_uint(frame, UINT64_MAX);
        message.stream = ph_unpack_uint(frame, UINT64_MAX);
        message.number = ph_unpack_uint(frame, UINT64_MAX - 1);
        message.after = ph_unpack_uint(frame, UINT64_MAX);
        message.after_sent = ph_unpack_uint(frame, UINT64_MAX - 1);
        uint64_t token = ph_unpack_uint(frame, UINT64_MAX);
        bool empty = ph_unpack_nil(frame);
        const void *data = empty ? NULL : ph_unpack_bin(frame, PH_MESSAGE_BYTES_MAX, &length);
        if (frame->broken)
            return;
        if (!id_length) {
            ph_mail_answer_flush(member, token);
            continue;
        }
        if (!empty)
            message.box = make_box(hub, member, token, data, length);
        ph_mail_route(hub, id, id_length, &message);
    }
}

/* ANSWER, per record: number of the call, code, text, reply. */
void ph_cluster_on_answer(struct ph_hub *hub, struct ph_event *event)
{
    struct ph_member *member =
        hub->cluster ? ph_member_by_peer(hub->cluster, event->answer.peer) : NULL;
    if (!member || !ph_member_is_linked(member))
        return;
    struct ph_text *records = &member->answers.records;
    ph_pack_uint(records, event->answer.token);
    ph_pack_uint(records, (uint64_t)-event->answer.code);
    ph_pack_str(records, event->answer.text, strnlen(event->answer.text, TEXT_MAX));
    ph_pack_bin(records, ph_text_str(&event->answer.reply), event->answer.reply.length);
    member->answers.count++;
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
        member->asked_flush |= token == member->flush;
        struct ph_op *op = take_call(hub->cluster, token);
        memcpy(text, why, text_length);
        text[text_length] = '\0';
        ph_op_set_reply(op, reply, length);
        ph_hub_finish_op(hub, op, code, code ? text : NULL);
    }
}
