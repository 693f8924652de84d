/* The way of messages and calls to children that are on another node, or not running yet. See
 * messages.h. */
#include "engine/cluster/messages.h"

#include <errno.h>
#include <limits.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/op.h"
#include "engine/cluster/inside.h"

enum {
    HOPS_MAX = 64, /* then the nodes disagree on where the child is, and the message waits */
    /* Waiting messages that go on: at each look, so that no child starves; beyond these in a step,
     * of all children together; and their bytes for one member. */
    OUT_AT_LEAST = 2,
    OUT_AT_A_TIME = 512,
    OUT_BYTES = 4 << 20,
    NUMBERS_PER_MESSAGE = 64, /* so many numbers of dropped messages count as one message */
    RECORDS_MAX = 1 << 20,
    /* Number and size of the waiting calls that go with a state. */
    CALLS_ALONG = 32,
    CALL_ALONG_BYTES = 4096,
};

void ph_mail_begin_anew(struct ph_cluster *cluster)
{
    cluster->mail.renewals++;
}

void ph_mail_node_entered(struct ph_cluster *cluster, bool again)
{
    cluster->mail.returns += again;
    cluster->mail.arrivals += !again;
}

uint32_t ph_mail_next_route_key(struct ph_cluster *cluster)
{
    if (++cluster->mail.route_keys == 0)
        cluster->mail.route_keys = 1;
    return cluster->mail.route_keys;
}

/* ---- Messages that wait for a child ---------------------------------------------------------- */

static struct ph_mail *mail_of(struct ph_hub *hub, struct ph_entry *entry)
{
    struct ph_mail *mail = ph_entry_rare(entry)->mail;
    if (mail)
        return mail;
    mail = ph_entry_edit(entry)->mail = ph_alloc(sizeof *mail);
    mail->entry = entry;
    mail->anew = !entry->moved_here && !entry->returned && !entry->sole;
    ph_routed_messages_init(&mail->waiting);
    ph_mail_lists_add(&hub->cluster->mail.lists, mail);
    return mail;
}

static void free_mail(struct ph_hub *hub, struct ph_mail *mail)
{
    ph_mail_lists_remove(&hub->cluster->mail.lists, mail);
    ph_entry_edit(mail->entry)->mail = NULL;
    ph_free(mail);
}

/* Follows each change that can make the mail of an entry wait. */
static void file(struct ph_hub *hub, const struct ph_entry *entry)
{
    if (ph_entry_rare(entry)->mail)
        ph_mail_lists_file(&hub->cluster->mail.lists, ph_entry_rare(entry)->mail);
}

static void drop(struct ph_hub *hub, struct ph_routed_message *message, int code, const char *why)
{
    if (!message->box)
        return;
    hub->cluster->mail.dropped++;
    ph_message_box_destroy(message->box, code, why);
    message->box = NULL;
}

/* The message will be dropped here without an answer to its caller. */
static void silence(const struct ph_routed_message *message)
{
    if (message->box)
        ph_calls_silence(message->box->op);
}

void ph_mail_drop(struct ph_hub *hub, struct ph_entry *entry, int code, const char *why)
{
    struct ph_mail *mail = ph_entry_rare(entry)->mail;
    if (!mail)
        return;
    /* A start may keep an instance that is moving. Senders that miss the stop go on counting. */
    if (entry->has_child && ph_entry_move(entry))
        ph_order_take_own(hub, mail, &mail->waiting);
    else
        ph_order_take_early(hub, mail, &mail->waiting);
    ph_refused_add(hub, &mail->waiting, code, why);
    mail->stream = 0;
    if (!entry->has_child)
        free_mail(hub, mail);
    file(hub, entry);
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

/* Does the instance here end while the child is wanted? The next one may have another spec or node.
 * Nothing waits for an instance that hangs. In a fence messages go to the mailbox, and are held or
 * fail with it. */
static bool has_successor(const struct ph_hub *hub, const struct ph_entry *entry)
{
    const struct ph_child *child = ph_entry_child(entry);
    return ph_child_state(child) == PH_STATE_STOPPING && ph_entry_spec_rcu(entry) && !hub->fenced &&
           !hub->cluster->abandoned && !ph_super_outlives_kill(child);
}

/* Messages wait (WAY_NONE) while the last messages of an ended instance are being collected, since
 * those come first, while a child is paused for a move, and for the successor of an instance. */
static inline enum way way_of(struct ph_hub *hub, const struct ph_entry *entry,
                              struct ph_member **to)
{
    if (ph_entry_more(entry)->parting)
        return WAY_NONE;
    if (entry->has_child && ph_move_takes_mail(entry))
        return has_successor(hub, entry) ? WAY_NONE : WAY_HERE;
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
    enum ph_state state = ph_child_state(child);
    bool call = message->box->op; /* a cast can wait for the next start, however late that is */
    if (call && state == PH_STATE_FAILED)
        rc = PH_EGAVEUP;
    else if ((ph_super_ends(child) && !ph_parting_holds(&hub->cluster->mail.parting)) ||
             (call && state == PH_STATE_STOPPING && ph_super_outlives_kill(child)))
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
    ph_mail_go_on(hub);
}

static void look_at(struct ph_hub *hub, uint64_t when_ms)
{
    struct ph_hub_timer *timer = &hub->cluster->mail.timer;
    timer->fire = look_late;
    if (!ph_wheel_is_armed(&timer->timer) || timer->timer.deadline_ms > when_ms)
        ph_wheel_add(&hub->wheel, &timer->timer, when_ms);
}

static void look_again(struct ph_hub *hub, uint64_t after_ms)
{
    look_at(hub, hub->now_ms + after_ms);
}

void ph_mail_lost(struct ph_hub *hub, uint16_t member)
{
    struct ph_cluster *cluster = hub->cluster;
    cluster->mail.lost_ms = hub->now_ms;
    ph_parting_give_up(&cluster->mail.parting);
    if (cluster->mail.lists.waiting_count) /* missing messages may have been lost */
        look_again(hub, cluster->dead_after_ms);
    ph_calls_lose(hub, member);
}

/* ---- Receiving and forwarding ---------------------------------------------------------------- */

/* Does the message have to be put in order? One of this node does while earlier ones may be under
 * way, and gets its number then. */
static bool is_numbered(struct ph_hub *hub, struct ph_entry *entry,
                        struct ph_routed_message *message)
{
    if (!message->origin && ph_entry_rare(entry)->mail && ph_entry_rare(entry)->mail->stream)
        ph_order_stamp(hub, ph_entry_rare(entry)->mail, message, NULL);
    return message->origin;
}

static void put_in_order(struct ph_hub *hub, struct ph_entry *entry,
                         const struct ph_routed_message *message, struct ph_routed_messages *due)
{
    struct ph_mail *mail = mail_of(hub, entry);
    ph_order_receive(hub, mail, message, due);
    if (mail->early)
        look_again(hub, hub->cluster->dead_after_ms);
}

static void receive(struct ph_hub *hub, struct ph_entry *entry, struct ph_routed_message *message)
{
    struct ph_routed_messages due;
    struct ph_routed_message next;
    if (!is_numbered(hub, entry, message)) {
        deliver(hub, ph_entry_child(entry), message);
        return;
    }
    ph_routed_messages_init(&due);
    put_in_order(hub, entry, message, &due);
    while (ph_routed_messages_take(&due, &next))
        deliver(hub, ph_entry_child(entry), &next);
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
    ph_pack_uint(records, box->op ? ph_calls_expect(hub, box->op, member, false) : 0);
    ph_pack_bin(records, box->data, box->length);
    box->op = NULL;
    ph_message_box_destroy(box, 0, NULL);
}

/* Messages that only wait for the link have been accepted, and may be the whole queue of the hub.
 * The API refuses more meanwhile. */
static void keep_waiting(struct ph_hub *hub, struct ph_entry *entry,
                         struct ph_routed_message *message, enum way way)
{
    struct ph_mail *mail = mail_of(hub, entry);
    size_t limit = PH_MAILBOX_MAX + (way == WAY_AWAY ? PH_QUEUE_MAX : 0);
    if (mail->waiting.count >= limit) {
        drop(hub, message, PH_ELIMIT, "too many messages wait for it");
        /* A numbered message is kept without its content, so that no receiver waits for its number.
         */
        if (!message->origin || mail->waiting.count >= limit + PH_MAILBOX_MAX)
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

/* The numbers of dropped messages are cheap, and may be millions. Counted one by one, they would
 * keep later messages waiting until those are dropped, too. */
static bool counts_as_work(const struct ph_routed_message *first)
{
    return first->more % NUMBERS_PER_MESSAGE == 0;
}

/* Sends or delivers waiting messages, in order. Returns true if more can follow in the next step.
 * They may be more than a link holds, so the rest stays when that is nearly full. */
static bool let_out(struct ph_hub *hub, struct ph_entry *entry, unsigned most)
{
    struct ph_mail *mail = ph_entry_rare(entry)->mail;
    struct ph_member *to;
    struct ph_routed_message message;
    for (unsigned count = 0; count < most && mail->waiting.first;) {
        enum way way = way_of(hub, entry, &to);
        if (way == WAY_NONE || (way == WAY_AWAY && to->unread.severe))
            return false;
        if (way == WAY_AWAY && to->mail.records.length >= OUT_BYTES)
            return true;
        if (counts_as_work(mail->waiting.first) && ++count > OUT_AT_LEAST &&
            !ph_allowance_take(&hub->cluster->mail.out, hub, OUT_AT_A_TIME))
            return true;
        ph_routed_messages_take(&mail->waiting, &message);
        if (way == WAY_HERE) {
            receive(hub, entry, &message);
        } else {
            send_to(hub, to, entry, &message);
            ph_mail_flush_again(to);
        }
    }
    return mail->waiting.first;
}

/* Messages may arrive faster than slices let them out. So each one that joins a long queue takes
 * more than one from the front. Only if a look is due anyway: a message that has circled waits. */
static void keep_up(struct ph_hub *hub, struct ph_entry *entry)
{
    if (entry->queued &&
        ph_entry_rare(entry)->mail->waiting.count > ph_hub_slice(hub, OUT_AT_A_TIME))
        (void)let_out(hub, entry, OUT_AT_LEAST);
}

/* Without a child here, early messages do not wait for missing ones: they are forwarded, and
 * ordered on the child's node. */
void ph_mail_look(struct ph_hub *hub, struct ph_entry *entry)
{
    struct ph_mail *mail = ph_entry_rare(entry)->mail;
    struct ph_member *to;
    if (!mail) {
        set_route(hub, entry);
        return;
    }
    ph_order_look(hub->cluster, mail);
    if (mail->sequences && !ph_entry_more(entry)->parting && !entry->has_child)
        ph_order_take_early(hub, mail, &mail->waiting);
    if (mail->waiting.first && way_of(hub, entry, &to) != WAY_NONE && let_out(hub, entry, UINT_MAX))
        ph_cluster_touch(hub, entry);
    set_route(hub, entry);
    if (!mail->stream && !mail->sequences && !mail->waiting.first)
        free_mail(hub, mail);
    else
        file(hub, entry);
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
    bool circles = message->hops > HOPS_MAX;
    if (circles) /* also if it waits here: no node would read such a count */
        message->hops = 0;
    if (circles && way == WAY_AWAY) {
        behind = true; /* the nodes that forwarded it do not know yet where the child is */
        look_again(hub, hub->cluster->heartbeat_ms);
    }
    if (way == WAY_NONE || behind || (way == WAY_AWAY && to->unread.overflows))
        keep_waiting(hub, entry, message, way);
    else if (way == WAY_HERE)
        receive(hub, entry, message);
    else
        send_to(hub, to, entry, message);
    if (behind && !circles)
        keep_up(hub, entry);
    if (entry->has_child)
        set_route(hub, entry);
    file(hub, entry);
}

void ph_mail_go_on(struct ph_hub *hub)
{
    ph_mail_lists_begin_round(&hub->cluster->mail.lists);
}

void ph_mail_work(struct ph_hub *hub)
{
    struct ph_mail *mail;
    for (unsigned left = ph_hub_slice(hub, PH_RECONCILE_SLICE);
         left && (mail = ph_mail_lists_visit(&hub->cluster->mail.lists)); left--) {
        uint64_t next_ms = give_up(hub, mail);
        if (next_ms != PH_NEVER)
            look_at(hub, next_ms);
        ph_cluster_touch(hub, mail->entry);
    }
    ph_refused_work(hub);
    ph_calls_work(hub);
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

/* The senders go on counting, unless this node leaves. Without tallies the new child would wait for
 * all their earlier messages once it has moved. */
void ph_mail_pass_on(struct ph_hub *hub, struct ph_entry *entry)
{
    struct ph_mail *mail = ph_entry_rare(entry)->mail;
    if (!mail || hub->cluster->leaving)
        return;
    ph_order_add_tallies(hub, mail);
    file(hub, entry);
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
static void put_first(struct ph_hub *hub, struct ph_entry *entry, struct ph_routed_messages *unread)
{
    if (!unread->first)
        return;
    ph_routed_messages_put_first(&mail_of(hub, entry)->waiting, unread);
    file(hub, entry);
}

void ph_mail_collect(struct ph_hub *hub, struct ph_entry *entry, struct ph_child *child)
{
    struct ph_routed_messages unread;
    ph_routed_messages_init(&unread);
    take_unread(child, &unread);
    put_first(hub, entry, &unread);
}

void ph_mail_refuse_unread(struct ph_hub *hub, struct ph_child *child)
{
    struct ph_queue unread;
    ph_queue_init(&unread);
    ph_child_kind(child)->forward(child, &unread);
    ph_refused_add_boxes(hub, &unread, PH_EGONE, PH_MAIL_UNREAD);
}

static void end_mail(struct ph_hub *hub, struct ph_mail *mail)
{
    struct ph_routed_message message;
    ph_order_take_early(hub, mail, &mail->waiting);
    while (ph_routed_messages_take(&mail->waiting, &message)) {
        silence(&message); /* nobody is left to send the answers */
        drop(hub, &message, PH_ESTOPPING, "the hub is ending");
    }
}

void ph_mail_end(struct ph_hub *hub)
{
    struct ph_mail_lists *lists = &hub->cluster->mail.lists;
    ph_mail_lists_begin_round(lists);
    for (struct ph_mail *mail; (mail = ph_mail_lists_visit(lists));)
        end_mail(hub, mail);
    ph_refused_end(hub);
    ph_calls_end(hub, PH_ESTOPPING, "the hub is ending");
}

void ph_mail_fini(struct ph_hub *hub)
{
    ph_mail_end(hub);
    for (struct ph_mail *mail; (mail = ph_mail_lists_next(&hub->cluster->mail.lists, NULL));) {
        end_mail(hub, mail);
        free_mail(hub, mail);
    }
    ph_calls_fini(hub);
}

/* ---- Unread messages move with their child --------------------------------------------------- */

/* Would a waiting message pass one that is still in a mailbox, or bring too many along? */
static bool may_pass(const struct ph_child *child, const struct ph_routed_messages *unread)
{
    const struct ph_entry *entry = ph_child_entry(child);
    struct ph_child_info info;
    ph_child_figures_rcu(child, &info);
    return !info.queue && !ph_entry_more(entry)->parting && !ph_entry_rare(entry)->mail->early &&
           unread->count + CALLS_ALONG <= PH_MAILBOX_MAX;
}

static bool is_small_call(const struct ph_routed_message *message)
{
    return message && message->box && message->box->op && message->box->length <= CALL_ALONG_BYTES;
}

/* Adds the calls that have come during the pause, as if they had come before it. That spares their
 * callers two trips. Other messages stay: nobody would learn if they were lost with the target. */
static void take_calls_along(struct ph_hub *hub, struct ph_child *child,
                             struct ph_routed_messages *unread)
{
    struct ph_entry *entry = ph_child_entry(child);
    struct ph_mail *mail = ph_entry_rare(entry)->mail;
    struct ph_routed_messages due;
    struct ph_routed_message call;
    if (!mail || !may_pass(child, unread))
        return;
    ph_routed_messages_init(&due);
    for (unsigned i = 0; i < CALLS_ALONG && is_small_call(mail->waiting.first); i++) {
        ph_routed_messages_take(&mail->waiting, &call);
        if (is_numbered(hub, entry, &call))
            put_in_order(hub, entry, &call, &due);
        else
            ph_routed_messages_add(&due, &call);
    }
    while (ph_routed_messages_take(&due, &call))
        ph_routed_messages_add(unread, &(struct ph_routed_message){.box = call.box});
    file(hub, entry);
}

void ph_mail_take_unread(struct ph_hub *hub, struct ph_child *child, uint16_t member,
                         bool with_calls, struct ph_routed_messages *unread)
{
    take_unread(child, unread);
    if (with_calls)
        take_calls_along(hub, child, unread);
    for (struct ph_routed_message *message = unread->first; message; message = message->next) {
        if (!message->box->op)
            continue;
        message->token =
            ph_calls_expect(hub, message->box->op, hub->cluster->members[member], true);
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
        message->box->op = ph_calls_take(&hub->cluster->mail.calls, message->token);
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
        put_first(hub, entry, unread);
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
            ph_calls_stay(&hub->cluster->mail.calls, message.token);
    }
}

void ph_mail_lose_unread(struct ph_hub *hub, struct ph_routed_messages *unread)
{
    struct ph_routed_message message;
    take_back_calls(hub, unread);
    while (ph_routed_messages_take(unread, &message))
        drop(hub, &message, PH_ECONNECTION, PH_CALL_LOST);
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

static struct ph_message_box *make_box(struct ph_hub *hub, const struct ph_member *member,
                                       uint64_t token, const void *data, size_t length)
{
    struct ph_message_box *box =
        ph_message_box_create(token ? PH_MESSAGE_CALL : PH_MESSAGE_CAST, data, length);
    if (box && token)
        box->op = ph_calls_relay(hub, member, token);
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
    while (ph_routed_messages_take(unread, &message)) {
        message.box->op = ph_calls_reclaim(hub, message.box->op);
        deliver(hub, child, &message);
    }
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
        if (message.box)
            message.box->op = ph_calls_reclaim(hub, message.box->op);
        ph_mail_route(hub, id, id_length, &message);
    }
}
