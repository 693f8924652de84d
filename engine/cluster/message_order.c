/*
 * The order of messages: those of one node to one child are handled once, and in the order in which
 * they were sent.
 *
 * The sender numbers its messages to a child from 1, in a *send sequence*. The child's node keeps a
 * *receive sequence* for each sender, with the next expected number. So messages may take different
 * ways while a child moves. Its receive sequences move with it.
 *
 * What happens to a message that arrives (ph_order_receive):
 *
 *   the expected number     it is delivered, and then the early ones that follow it
 *   a higher number         it has arrived early, and waits for the missing ones
 *   a number given up       it is delivered late
 *   another lower number    it is a duplicate, and dropped
 *   a *tally*               no message: all up to its number went to a child that is gone
 *
 * A sender begins a new sequence in these cases (renew_stream). If it *follows* the previous one,
 * each message names that and its last number, and waits until it is complete.
 *
 *   a node was lost, or is back with another instance   it follows
 *   the child began anew for a new intent               it follows
 *   the child began anew away from a node that leaves   it follows
 *   30 s without messages                               it does not follow
 *   a session was lost                                  it does not: messages were probably lost
 *   the child began anew, and a hub is new              it does not: that hub may wait in vain
 *
 * How long missing messages are waited for (patience_ms):
 *
 *   nothing was lost                 half a minute: the link is slow or full
 *   a node or session was lost       `dead_after`, from the loss on
 *   too many messages are waiting    not at all
 *
 * After that, later messages are delivered without them. No message is handled twice, but the order
 * is not guaranteed when the child was started anew on another node, or after a new intent: what is
 * missing may have gone to another instance then (begin_sequence, went_to_another).
 */
#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/cluster/inside.h"

enum {
    SEQUENCES_MAX = 4096,  /* most receive sequences that move with a child */
    RENEW_MS = 30 * 1000,  /* a send sequence that was unused for this long is replaced … */
    FORGET_MS = 60 * 1000, /* … and the receive sequence of it is forgotten after this time */
    SLOW_MS = 30 * 1000,   /* wait for missing messages if none were lost */
};

/* Values of `born` that are no epoch. */
enum {
    BORN_UNKNOWN, /* the child has no placement, or one of a node with the first protocol */
    BORN_LATER,   /* it waits for its first instance */
};

/* ---- Send sequences -------------------------------------------------------------------------- */

/* The sender: one generation of a hub on a node. */
static uint64_t own_origin(const struct ph_cluster *cluster)
{
    return (cluster->members[0]->info.name_hash ^
            cluster->generation * UINT64_C(0x9e3779b97f4a7c15)) |
           1;
}

/* Was the session lost by which the last message was sent? The message may have been lost with
 * it. */
static bool has_lost_session(const struct ph_cluster *cluster, const struct ph_mail *mail)
{
    return mail->sent_to && cluster->members[mail->sent_to]->info.peer != mail->sent_peer;
}

/* When the instance began that messages go to now; a completed move keeps this. */
static uint64_t receiver_born(const struct ph_cluster *cluster, const struct ph_mail *mail)
{
    const struct ph_placement *at = ph_cluster_live_placement(cluster, mail->entry, PH_NO_MEMBER);
    if (!at || cluster->members[at->member]->protocol == PH_PROTOCOL_MIN)
        return BORN_UNKNOWN;
    return at->born ? at->born : BORN_LATER;
}

/* Has a node returned with another instance, which does not know the sequence? Otherwise the
 * sequence continues, since the first message of a new one could overtake it during a move. */
static bool has_other_receiver(const struct ph_cluster *cluster, const struct ph_mail *mail)
{
    return mail->returns != cluster->mail.returns &&
           (mail->born <= BORN_LATER || mail->born != receiver_born(cluster, mail));
}

/* May some messages of this node have been lost, with a session or a node? */
static bool has_broken(const struct ph_cluster *cluster, const struct ph_mail *mail)
{
    return mail->renewals != cluster->mail.renewals || has_lost_session(cluster, mail) ||
           has_other_receiver(cluster, mail);
}

/* `follows`: the messages of the previous sequence have arrived, or are in transit, so the new one
 * waits for them. */
static void begin_stream(struct ph_cluster *cluster, struct ph_mail *mail, bool follows)
{
    mail->after = follows ? mail->stream : 0;
    mail->after_sent = follows ? mail->sent : 0;
    mail->stream = ph_cluster_number(cluster);
    mail->sent = 0;
    mail->renewals = cluster->mail.renewals;
    mail->returns = cluster->mail.returns;
}

/* Is another instance there than the one that the last message went to? */
static bool has_begun_anew(const struct ph_mail *mail, uint64_t born)
{
    return mail->born > BORN_LATER && born != BORN_UNKNOWN && born != mail->born;
}

/* May an instance that began anew lack the receive sequences? A node that leaves may have stopped
 * the child instead of moving it, and is lost only when it has stopped all. */
static bool may_lack_sequences(const struct ph_cluster *cluster, const struct ph_mail *mail)
{
    return mail->born < mail->entry->clock ||
           (mail->sent_to && cluster->members[mail->sent_to]->leaving);
}

/* The head of this file lists the cases. Another instance alone is none: after a restart the child
 * still has its receive sequences, and only the same sequence is sure to keep the order. */
static void renew_stream(struct ph_hub *hub, struct ph_mail *mail)
{
    struct ph_cluster *cluster = hub->cluster;
    uint64_t born = receiver_born(cluster, mail);
    bool anew = has_begun_anew(mail, born);
    if (!mail->stream || mail->sent_ms + RENEW_MS < hub->now_ms ||
        (anew && mail->arrivals != cluster->mail.arrivals))
        begin_stream(cluster, mail, false);
    else if (has_broken(cluster, mail) || (anew && may_lack_sequences(cluster, mail)))
        begin_stream(cluster, mail, !has_lost_session(cluster, mail));
    mail->born = born;
    mail->arrivals = cluster->mail.arrivals;
}

/* If the node that leaves has restarted the child itself, it hands the receive sequences on with
 * that instance. Its row tells so only until the child has left, so the instance is noted now. */
static void note_restart(const struct ph_cluster *cluster, struct ph_mail *mail)
{
    if (!mail->sent_to || !cluster->members[mail->sent_to]->leaving ||
        mail->born < mail->entry->clock)
        return;
    const struct ph_placement *at =
        ph_directory_placement(cluster->directory, mail->entry, mail->sent_to);
    if (at && at->born > mail->born &&
        atomic_load_explicit(&at->instance, memory_order_relaxed) > 1)
        mail->born = at->born;
}

void ph_order_look(const struct ph_cluster *cluster, struct ph_mail *mail)
{
    if (mail->born == BORN_LATER && receiver_born(cluster, mail) != BORN_UNKNOWN)
        mail->born = receiver_born(cluster, mail);
    note_restart(cluster, mail);
}

void ph_order_stamp(struct ph_hub *hub, struct ph_mail *mail, struct ph_routed_message *message,
                    const struct ph_member *to)
{
    struct ph_cluster *cluster = hub->cluster;
    renew_stream(hub, mail);
    message->after = mail->after;
    message->after_sent = mail->after_sent;
    message->origin = own_origin(cluster);
    message->stream = mail->stream;
    message->number = ++mail->sent;
    mail->sent_ms = hub->now_ms;
    if (!to)
        return;
    mail->sent_to = to->slot;
    mail->sent_peer = to->info.peer;
}

/* ---- Receive sequences ----------------------------------------------------------------------- */

static struct ph_sequence *find_sequence(struct ph_mail *mail, uint64_t origin)
{
    for (struct ph_sequence *sequence = mail->sequences; sequence; sequence = sequence->next)
        if (sequence->origin == origin)
            return sequence;
    return NULL;
}

/* Begins a receive sequence. Messages before the expected one are not waited for, but are handled
 * if they arrive. */
static struct ph_sequence *add_sequence(struct ph_hub *hub, struct ph_mail *mail, uint64_t origin,
                                        uint64_t stream, uint64_t expected)
{
    struct ph_sequence *sequence = ph_alloc(sizeof *sequence);
    *sequence = (struct ph_sequence){
        .next = mail->sequences,
        .origin = origin,
        .stream = stream,
        .expected = expected,
        .skipped = expected > 1,
        .skipped_to = expected > 1 ? expected : 0,
        .begun_ms = hub->now_ms,
        .used_ms = hub->now_ms,
    };
    mail->sequences = sequence;
    return sequence;
}

static void drop_sequence(struct ph_mail *mail, struct ph_sequence *sequence)
{
    struct ph_sequence **link = &mail->sequences;
    while (*link != sequence)
        link = &(*link)->next;
    *link = sequence->next;
    ph_free(sequence);
}

static void take_first_early(struct ph_hub *hub, struct ph_mail *mail, struct ph_sequence *sequence,
                             struct ph_routed_messages *due)
{
    struct ph_routed_message *first = sequence->early;
    sequence->early = first->next;
    if (!sequence->early)
        sequence->early_last = NULL;
    mail->early--;
    hub->cluster->mail.early--;
    ph_routed_messages_add(due, first);
    ph_free(first);
}

/* The sender has begun a new sequence. */
static void renew_sequence(struct ph_hub *hub, struct ph_sequence *sequence, uint64_t stream)
{
    sequence->stream = stream;
    sequence->expected = 1;
    sequence->skipped = sequence->skipped_to = 0;
    sequence->begun_ms = hub->now_ms;
}

/* Has all arrived that was sent before the sequence of that message began? */
static bool is_complete_for(const struct ph_sequence *sequence,
                            const struct ph_routed_message *message)
{
    return message->after == sequence->stream && message->after_sent < sequence->expected;
}

/* Is it the next message? The first one of a new sequence follows when the previous sequence is
 * complete. */
static bool is_next(const struct ph_sequence *sequence, const struct ph_routed_message *message)
{
    if (message->stream == sequence->stream)
        return message->number == sequence->expected;
    return message->number == 1 && is_complete_for(sequence, message);
}

static void count(struct ph_hub *hub, struct ph_sequence *sequence,
                  const struct ph_routed_message *message)
{
    if (sequence->stream != message->stream)
        renew_sequence(hub, sequence, message->stream);
    sequence->expected++;
}

/* Delivers the early messages whose turn has come. */
static void advance(struct ph_hub *hub, struct ph_mail *mail, struct ph_sequence *sequence,
                    struct ph_routed_messages *due)
{
    while (sequence->early && is_next(sequence, sequence->early)) {
        count(hub, sequence, sequence->early);
        take_first_early(hub, mail, sequence, due);
    }
    sequence->since_ms = sequence->early ? hub->now_ms : 0;
}

static void pass_over(struct ph_sequence *sequence, uint64_t number)
{
    if (!sequence->skipped)
        sequence->skipped = sequence->expected;
    sequence->expected = sequence->skipped_to = number;
}

static void skip_to(struct ph_hub *hub, struct ph_sequence *sequence, uint64_t number)
{
    pass_over(sequence, number);
    hub->cluster->mail.gaps++;
}

/* Stops waiting for the missing messages before the first early one. */
static void give_up_gap(struct ph_hub *hub, struct ph_mail *mail, struct ph_sequence *sequence,
                        struct ph_routed_messages *due)
{
    if (sequence->stream != sequence->early->stream)
        renew_sequence(hub, sequence, sequence->early->stream);
    skip_to(hub, sequence, sequence->early->number);
    advance(hub, mail, sequence, due);
}

static void drop_double(struct ph_hub *hub, const struct ph_routed_message *message)
{
    hub->cluster->mail.doubled++;
    if (message->box)
        ph_message_box_destroy(message->box, PH_EGONE, "it came twice");
}

/* Was message `one` sent before the other? Later sequences have higher numbers. */
static bool is_before(const struct ph_routed_message *one, const struct ph_routed_message *other)
{
    return one->stream != other->stream ? one->stream < other->stream : one->number < other->number;
}

/* Stores a message that has arrived early, in order. It usually is the last one. */
static void keep_early(struct ph_hub *hub, struct ph_mail *mail, struct ph_sequence *sequence,
                       const struct ph_routed_message *message)
{
    struct ph_routed_message **link =
        sequence->early_last && is_before(sequence->early_last, message)
            ? &sequence->early_last->next
            : &sequence->early;
    while (*link && is_before(*link, message))
        link = &(*link)->next;
    if (*link && !is_before(message, *link)) {
        drop_double(hub, message);
        return;
    }
    struct ph_routed_message *copy = ph_alloc(sizeof *copy);
    *copy = *message;
    copy->next = *link;
    *link = copy;
    if (!copy->next)
        sequence->early_last = copy;
    mail->early++;
    hub->cluster->mail.early++;
    if (!sequence->since_ms)
        sequence->since_ms = hub->now_ms;
}

/* May the messages before that one never come? They may have been handled by another instance if
 * the child was started anew here. This node's own ones were handled or given up if its send
 * sequence has ended. */
static bool may_begin_midway(const struct ph_hub *hub, const struct ph_mail *mail,
                             const struct ph_routed_message *message)
{
    return mail->anew || (!mail->stream && message->origin == own_origin(hub->cluster));
}

/* The first message from its sender has arrived. If the child moved here and no other instance was
 * seen, the child's receive sequences cover all that was handled. So the messages of the previous
 * sequence are still in transit, and are waited for. */
static struct ph_sequence *begin_sequence(struct ph_hub *hub, struct ph_mail *mail,
                                          const struct ph_routed_message *message)
{
    if (may_begin_midway(hub, mail, message))
        return add_sequence(hub, mail, message->origin, message->stream, message->number);
    bool follows = mail->entry->sole && message->after;
    return add_sequence(hub, mail, message->origin, follows ? message->after : message->stream, 1);
}

static bool is_used(const struct ph_hub *hub, const struct ph_sequence *sequence)
{
    return sequence->early || sequence->used_ms + FORGET_MS >= hub->now_ms;
}

/* Each restart of a node makes a new sender, so the sequences of former ones would pile up. A
 * message that waits has not used its sequence yet. */
static void forget_unused(const struct ph_hub *hub, struct ph_mail *mail)
{
    struct ph_sequence *next;
    if (mail->waiting.first)
        return;
    for (struct ph_sequence *sequence = mail->sequences; sequence; sequence = next) {
        next = sequence->next;
        if (!is_used(hub, sequence) && !sequence->since_ms)
            drop_sequence(mail, sequence);
    }
}

static struct ph_sequence *sequence_for(struct ph_hub *hub, struct ph_mail *mail,
                                        const struct ph_routed_message *message)
{
    struct ph_sequence *sequence = find_sequence(mail, message->origin);
    if (!sequence) {
        forget_unused(hub, mail);
        return begin_sequence(hub, mail, message);
    }
    sequence->used_ms = hub->now_ms;
    return sequence;
}

/* Are there messages of earlier sequences to wait for? Not if the message has no previous sequence.
 * If its previous sequence is unknown here, only if no other instance can have received that. */
static bool follows_on(const struct ph_mail *mail, const struct ph_sequence *sequence,
                       const struct ph_routed_message *message)
{
    return message->after == sequence->stream ||
           (message->after > sequence->stream && mail->entry->sole);
}

/* Gives up all that is missing of the sequences before that one. */
static void begin_sequence_anew(struct ph_hub *hub, struct ph_mail *mail,
                                struct ph_sequence *sequence, uint64_t stream,
                                struct ph_routed_messages *due)
{
    while (sequence->early && sequence->early->stream < stream)
        give_up_gap(hub, mail, sequence, due);
    if (sequence->stream < stream)
        renew_sequence(hub, sequence, stream);
}

/* No message has a last number of a previous sequence without that sequence. */
static bool is_tally(const struct ph_routed_message *message)
{
    return !message->box && !message->after && message->after_sent;
}

static void take_tally(struct ph_hub *hub, struct ph_mail *mail, struct ph_sequence *sequence,
                       const struct ph_routed_message *tally, struct ph_routed_messages *due)
{
    while (sequence->early && !is_before(tally, sequence->early))
        give_up_gap(hub, mail, sequence, due);
    if (tally->stream != sequence->stream || tally->number < sequence->expected)
        return;
    pass_over(sequence, tally->number + 1);
    advance(hub, mail, sequence, due);
}

/* The table at the head of this file lists the cases. */
void ph_order_receive(struct ph_hub *hub, struct ph_mail *mail,
                      const struct ph_routed_message *message, struct ph_routed_messages *due)
{
    struct ph_sequence *sequence = sequence_for(hub, mail, message);
    if (message->stream > sequence->stream && !follows_on(mail, sequence, message))
        begin_sequence_anew(hub, mail, sequence, message->stream, due);
    bool late = message->stream == sequence->stream && message->number < sequence->expected;
    bool skipped =
        late && message->number < sequence->skipped_to && message->number >= sequence->skipped;
    if (is_tally(message)) {
        take_tally(hub, mail, sequence, message, due);
    } else if (message->stream < sequence->stream || skipped) {
        ph_routed_messages_add(due, message); /* it was given up */
    } else if (late) {
        drop_double(hub, message);
    } else if (is_next(sequence, message)) {
        count(hub, sequence, message);
        ph_routed_messages_add(due, message);
        advance(hub, mail, sequence, due);
    } else {
        /* The loss that made the sender begin a new sequence concerns only what is missing of
         * earlier ones. */
        if (is_complete_for(sequence, message) && !sequence->early)
            renew_sequence(hub, sequence, message->stream);
        else if (message->stream != sequence->stream)
            sequence->begun_ms = 0;
        keep_early(hub, mail, sequence, message);
        while (mail->early > PH_MAILBOX_MAX && sequence->early)
            give_up_gap(hub, mail, sequence, due);
    }
}

/* Did this node's messages go to another instance, which may have handled them? */
static bool went_to_another(const struct ph_cluster *cluster, const struct ph_mail *mail)
{
    return !mail->entry->sole && may_lack_sequences(cluster, mail) &&
           has_begun_anew(mail, receiver_born(cluster, mail));
}

/* The sequence of this node is treated like that of any other sender, since its messages may have
 * been forwarded by other nodes. */
bool ph_order_own_came(struct ph_hub *hub, struct ph_mail *mail)
{
    if (!mail->stream)
        return true;
    uint64_t origin = own_origin(hub->cluster);
    struct ph_sequence *sequence = find_sequence(mail, origin);
    bool forgotten = mail->sent_ms + FORGET_MS < hub->now_ms;
    if (!sequence && (forgotten || went_to_another(hub->cluster, mail))) {
        mail->stream = 0;
        return true;
    }
    if (!sequence)
        sequence = begin_sequence(hub, mail,
                                  &(struct ph_routed_message){.origin = origin,
                                                              .stream = mail->stream,
                                                              .number = mail->sent + 1,
                                                              .after = mail->after});
    if (sequence->stream != mail->stream || sequence->expected <= mail->sent || sequence->early) {
        if (!sequence->since_ms)
            sequence->since_ms = hub->now_ms;
        return false;
    }
    if (!sequence->skipped) /* or it is needed to recognize those that were given up */
        drop_sequence(mail, sequence);
    mail->stream = 0;
    return true;
}

/* Gives up messages of this node that are missing although no later one has arrived early. */
static void give_up_own(struct ph_hub *hub, struct ph_mail *mail, struct ph_sequence *sequence)
{
    sequence->since_ms = 0;
    if (sequence->origin != own_origin(hub->cluster))
        return;
    if (sequence->stream != mail->stream)
        renew_sequence(hub, sequence, mail->stream);
    skip_to(hub, sequence, mail->sent + 1);
}

static uint64_t slow_ms(const struct ph_cluster *cluster)
{
    return SLOW_MS > cluster->dead_after_ms ? SLOW_MS : cluster->dead_after_ms;
}

/* May the missing messages have been lost? A loss before the sequence began, or long before any
 * were missing, does not concern it. */
static bool may_be_lost(const struct ph_cluster *cluster, const struct ph_mail *mail,
                        const struct ph_sequence *sequence)
{
    uint64_t lost_ms = cluster->mail.lost_ms;
    if (sequence->origin == own_origin(cluster) && has_broken(cluster, mail))
        return true;
    return lost_ms >= sequence->begun_ms && lost_ms + slow_ms(cluster) >= sequence->since_ms;
}

/* The end of the wait for missing messages. If none were lost they will arrive, but on a slow or
 * full link this may take longer than a node may be silent. */
static uint64_t patience_ms(const struct ph_cluster *cluster, const struct ph_mail *mail,
                            const struct ph_sequence *sequence)
{
    uint64_t late_ms = sequence->since_ms + slow_ms(cluster);
    if (!may_be_lost(cluster, mail, sequence))
        return late_ms;
    uint64_t lost_ms = cluster->mail.lost_ms;
    uint64_t from_ms = lost_ms > sequence->since_ms ? lost_ms : sequence->since_ms;
    return from_ms + cluster->dead_after_ms < late_ms ? from_ms + cluster->dead_after_ms : late_ms;
}

/* Without early messages only the own sequence can be known to be incomplete, since this node knows
 * its last number. */
uint64_t ph_order_give_up(struct ph_hub *hub, struct ph_mail *mail, struct ph_routed_messages *due)
{
    uint64_t next_ms = PH_NEVER;
    for (struct ph_sequence *sequence = mail->sequences; sequence; sequence = sequence->next) {
        if (!sequence->since_ms)
            continue;
        uint64_t until_ms = patience_ms(hub->cluster, mail, sequence);
        if (until_ms <= hub->now_ms) {
            if (sequence->early)
                give_up_gap(hub, mail, sequence, due);
            else
                give_up_own(hub, mail, sequence);
            until_ms = sequence->since_ms ? patience_ms(hub->cluster, mail, sequence) : PH_NEVER;
        }
        if (until_ms < next_ms)
            next_ms = until_ms;
    }
    return next_ms;
}

static void end_sequence(struct ph_hub *hub, struct ph_mail *mail, struct ph_sequence *sequence,
                         struct ph_routed_messages *messages)
{
    while (sequence->early)
        take_first_early(hub, mail, sequence, messages);
    drop_sequence(mail, sequence);
}

void ph_order_take_early(struct ph_hub *hub, struct ph_mail *mail,
                         struct ph_routed_messages *messages)
{
    while (mail->sequences)
        end_sequence(hub, mail, mail->sequences, messages);
}

void ph_order_take_own(struct ph_hub *hub, struct ph_mail *mail,
                       struct ph_routed_messages *messages)
{
    struct ph_sequence *sequence = find_sequence(mail, own_origin(hub->cluster));
    if (sequence)
        end_sequence(hub, mail, sequence, messages);
}

/* An older node takes a tally for a dropped message, and would then drop that message if it came
 * late. So there is none for a number that was only given up. */
void ph_order_add_tallies(const struct ph_hub *hub, struct ph_mail *mail)
{
    for (struct ph_sequence *sequence = mail->sequences; sequence; sequence = sequence->next) {
        const struct ph_routed_message tally = {
            .origin = sequence->origin,
            .stream = sequence->stream,
            .number = sequence->expected - 1,
            .after_sent = 1,
        };
        if (is_used(hub, sequence) && tally.number && sequence->expected != sequence->skipped_to)
            ph_routed_messages_add(&mail->waiting, &tally);
    }
}

/* ---- Moves ----------------------------------------------------------------------------------- */

void ph_order_pack(const struct ph_hub *hub, const struct ph_mail *mail, struct ph_text *out)
{
    uint32_t count = 0;
    for (const struct ph_sequence *sequence = mail ? mail->sequences : NULL; sequence;
         sequence = sequence->next)
        count += is_used(hub, sequence) && count < SEQUENCES_MAX;
    ph_pack_array(out, count);
    for (const struct ph_sequence *sequence = mail ? mail->sequences : NULL; sequence && count;
         sequence = sequence->next) {
        if (!is_used(hub, sequence))
            continue;
        count--;
        ph_pack_uint(out, sequence->origin);
        ph_pack_uint(out, sequence->stream);
        ph_pack_uint(out, sequence->expected);
        ph_pack_uint(out, sequence->skipped);
        ph_pack_uint(out, sequence->skipped_to);
    }
}

/* A receive sequence arrives with the child. One that remained here from an earlier stay may be
 * older. */
static void take_sequence(struct ph_hub *hub, struct ph_mail *mail, const struct ph_sequence *comes)
{
    struct ph_sequence *sequence = find_sequence(mail, comes->origin);
    bool newer = sequence && !sequence->early &&
                 (sequence->stream < comes->stream ||
                  (sequence->stream == comes->stream && sequence->expected < comes->expected));
    if (sequence && !newer)
        return;
    if (!sequence)
        sequence = add_sequence(hub, mail, comes->origin, comes->stream, comes->expected);
    sequence->stream = comes->stream;
    sequence->expected = comes->expected;
    sequence->skipped = comes->skipped;
    sequence->skipped_to = comes->skipped_to;
}

bool ph_order_unpack(struct ph_hub *hub, struct ph_mail *mail, struct ph_unpack *frame)
{
    uint32_t count = ph_unpack_array(frame, SEQUENCES_MAX);
    for (uint32_t i = 0; i < count; i++) {
        struct ph_sequence sequence = {.origin = ph_unpack_uint(frame, UINT64_MAX)};
        sequence.stream = ph_unpack_uint(frame, UINT64_MAX);
        sequence.expected = ph_unpack_uint(frame, UINT64_MAX);
        sequence.skipped = ph_unpack_uint(frame, UINT64_MAX);
        sequence.skipped_to = ph_unpack_uint(frame, UINT64_MAX);
        if (frame->broken)
            return false;
        if (mail)
            take_sequence(hub, mail, &sequence);
    }
    return !frame->broken;
}

void ph_routed_message_pack_head(struct ph_text *records, const struct ph_routed_message *message,
                                 const char *id, size_t length)
{
    ph_pack_uint(records, message->hops);
    ph_pack_str(records, id, length);
    ph_pack_uint(records, message->origin);
    ph_pack_uint(records, message->stream);
    ph_pack_uint(records, message->number);
    ph_pack_uint(records, message->after);
    ph_pack_uint(records, message->after_sent);
}
