/*
 * The streams of a session: ordered, reliable messages over a transport that may lose frames.
 *
 * The sender cuts queued messages into numbered frames, and keeps each frame until it is
 * acknowledged. A frame is queued, in flight, and then acknowledged. If an acknowledgement does not
 * come in time, or several report a gap, all frames from the first missing one are sent again
 * (go-back-N). The receiver takes frames only in order, and needs no memory for others. That is
 * efficient here, because ZeroMQ rarely loses a frame while it is connected.
 *
 * The number of bytes in flight is limited by a window. It grows as long as round trips are short,
 * and is halved when frames are lost or wait too long on the way. One that is not used says nothing
 * about the line, and begins anew (RFC 5681). Heartbeats wait behind what is in flight, so the
 * window begins small, and its frames are small with it.
 */
#include "ipc/link/mesh_stream.h"

#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "ipc/link/mesh_inside.h"

static uint64_t least(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static uint64_t most(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

static uint64_t window_min(const struct ph_mesh *mesh)
{
    uint64_t frame = least(PH_MESH_FRAME_LEAST, mesh->setup.chunk_bytes) + PH_WIRE_HEADER;
    return least(mesh->setup.window_bytes, 2 * frame);
}

/* The largest body of the next frame. */
static uint64_t frame_bytes(const struct ph_mesh *mesh, const struct ph_mesh_out *out)
{
    return least(most(out->window / 4, PH_MESH_FRAME_LEAST), mesh->setup.chunk_bytes);
}

/* The bytes after which a receiver acknowledges without being asked to. */
static uint64_t ack_bytes(const struct ph_mesh *mesh)
{
    return least(mesh->setup.window_bytes / 4, 2 * mesh->setup.chunk_bytes);
}

/* ---- Out ------------------------------------------------------------------------------------ */

static const struct ph_text *bytes_of(const struct ph_mesh_message *message)
{
    return message->loan ? &message->loan->text : &message->bytes;
}

static bool may_queue(struct ph_mesh *mesh, const char *hub, size_t length)
{
    if (length <= mesh->setup.message_bytes_max && strlen(hub) <= PH_NAME_MAX)
        return true;
    ph_mesh_refuse(mesh, PH_MESH_LIMIT);
    return false;
}

static void append_message(struct ph_mesh_out *out, struct ph_mesh_message *message,
                           const char *hub)
{
    ph_mesh_queue_put(&out->queue, hub, message);
    out->queued_bytes += bytes_of(message)->length + sizeof *message;
    if (message->is_mail)
        out->mail_bytes += message->bytes.length + sizeof *message;
}

void ph_mesh_stream_queue(struct ph_mesh *mesh, struct ph_mesh_link *link, const char *hub,
                          unsigned flags, enum ph_link_class class, struct ph_text *bytes)
{
    if (!may_queue(mesh, hub, bytes->length)) {
        ph_text_fini(bytes);
        return;
    }
    struct ph_mesh_message *message = ph_alloc(sizeof *message);
    message->bytes = ph_text_take(bytes);
    message->flags = flags;
    message->is_mail = class == PH_LINK_MAIL;
    append_message(&link->out, message, hub);
    link->stats.messages_out++;
    mesh->totals.messages_out++;
    /* The limit is one on memory, and lent bytes take none here. */
    if (link->out.queued_bytes - link->out.lent_bytes > mesh->setup.queue_bytes_max) {
        ph_mesh_refuse(mesh, PH_MESH_LIMIT);
        link->broken = true;
    }
}

void ph_mesh_stream_queue_attached(struct ph_mesh *mesh, struct ph_mesh_link *link, const char *hub,
                                   struct ph_text *bytes, struct ph_loan *attachment)
{
    if (!may_queue(mesh, hub, most(bytes->length, attachment->text.length))) {
        ph_loan_return(attachment);
        return;
    }
    struct ph_mesh_message *message = ph_alloc(sizeof *message);
    message->loan = attachment;
    message->flags = PH_WIRE_ATTACHMENT;
    append_message(&link->out, message, hub);
    link->out.lent_bytes += attachment->text.length;
    ph_mesh_stream_queue(mesh, link, hub, 0, PH_LINK_STREAM, bytes);
}

/* The room if so many bytes were queued. */
static uint64_t room_beside(const struct ph_mesh *mesh, const struct ph_mesh_out *out,
                            uint64_t queued)
{
    uint64_t limit = least(4 * mesh->setup.window_bytes, mesh->setup.queue_bytes_max / 2);
    uint64_t room = limit > queued ? limit - queued : 0;
    uint64_t carried = out->window * PH_MESH_BACKLOG_MS / (out->rtt_ms + 1) + 1;
    if (carried >= limit || room <= PH_ROOM_BEHIND)
        return room;
    room = carried > queued ? (carried - queued) * limit / carried : 0; /* a slow line */
    return most(room, PH_ROOM_BEHIND);
}

static void note_flood(const struct ph_mesh *mesh, struct ph_mesh_out *out)
{
    if (!out->mail_bytes || room_beside(mesh, out, out->queued_bytes) >= PH_ROOM_FLOODED)
        out->flooded_ms = 0;
    else if (!out->flooded_ms)
        out->flooded_ms = mesh->now_ms;
}

/* A burst of mail is waited for, but a flood need never end. The last sixteenth of the queue is
 * left to frames that cannot wait. */
uint64_t ph_mesh_stream_room(const struct ph_mesh *mesh, const struct ph_mesh_out *out)
{
    uint64_t room = room_beside(mesh, out, out->queued_bytes);
    bool lasts = out->flooded_ms && mesh->now_ms >= out->flooded_ms + PH_MESH_BACKLOG_MS;
    if (!lasts || out->queued_bytes - out->lent_bytes > mesh->setup.queue_bytes_max / 16 * 15)
        return room;
    return most(
        room, least(room_beside(mesh, out, out->queued_bytes - out->mail_bytes), PH_ROOM_FLOODED));
}

struct ph_link_pace ph_mesh_stream_pace(const struct ph_mesh_out *out)
{
    uint64_t rate = out->window / (out->rtt_ms + 1) + 1;
    uint64_t enough = out->window + rate * PH_MESH_HEADROOM_MS;
    return (struct ph_link_pace){enough - least(enough, out->queued_bytes), rate};
}

static void transmit_sent(struct ph_mesh *mesh, struct ph_mesh_link *link,
                          struct ph_mesh_sent *sent)
{
    struct ph_wire_header header = ph_mesh_header(mesh, link, PH_WIRE_STREAM);
    header.sequence = sent->sequence;
    sent->sent_ms = mesh->now_ms;
    sent->on_wire = true;
    link->out.wire_bytes += sent->frame.length;
    if (link->out.window < 2 * ack_bytes(mesh) && 2 * link->out.wire_bytes >= link->out.window)
        header.flags |= PH_WIRE_ACK_NOW;
    if (link->out.rto_at == UINT64_MAX)
        link->out.rto_at = mesh->now_ms + link->out.rto_ms;
    ph_mesh_transmit(mesh, link, header, sent->frame.data, sent->frame.length);
}

/* Appends the next piece of the first queued message. False: the frame is full. */
static bool append_piece(const struct ph_mesh *mesh, struct ph_mesh_out *out, struct ph_text *frame)
{
    const struct ph_mesh_subqueue *subqueue = out->queue.subqueues;
    struct ph_mesh_message *message = subqueue->first;
    size_t taken = frame->length - PH_WIRE_HEADER + PH_WIRE_RECORD_OVERHEAD;
    const struct ph_text *bytes = bytes_of(message);
    size_t left = bytes->length - message->at;
    if (taken >= frame_bytes(mesh, out))
        return false;
    size_t room = frame_bytes(mesh, out) - taken;
    size_t length = left < room ? left : room;
    struct ph_wire_record record = {
        .flags = message->flags | (message->at ? 0 : PH_WIRE_FIRST) |
                 (length == left ? PH_WIRE_LAST : 0),
        .hub = subqueue->hub,
        .hub_length = subqueue->hub_length,
        .total = bytes->length,
        .bytes = ph_text_str(bytes) + message->at,
        .length = length,
    };
    if (message->loan) {
        message->checksum = ph_wire_add_piece(message->checksum, record.bytes, length);
        record.checksum = message->checksum;
        out->lent_bytes -= length;
    }
    ph_wire_put_record(frame, &record);
    message->at += length;
    size_t gone = length + (length == left ? sizeof *message : 0);
    out->queued_bytes -= gone;
    out->mail_bytes -= message->is_mail ? gone : 0;
    if (length == left)
        ph_mesh_queue_pop(&out->queue);
    return true;
}

static struct ph_mesh_sent *cut_frame(struct ph_mesh *mesh, struct ph_mesh_link *link)
{
    struct ph_mesh_out *out = &link->out;
    struct ph_mesh_sent *sent = ph_mesh_sent_create(mesh);
    ph_wire_begin(&sent->frame);
    while (out->queue.subqueues && append_piece(mesh, out, &sent->frame))
        continue;
    sent->sequence = ++out->sequence;
    out->queued_bytes += sent->frame.length;
    out->frames++;
    *out->sent_end = sent;
    out->sent_end = &sent->next;
    return sent;
}

static uint64_t window_left(const struct ph_mesh_out *out)
{
    uint64_t window = least(out->window, out->credit);
    return window > out->wire_bytes ? window - out->wire_bytes : 0;
}

/* May the next frame be sent? If nothing is in flight, always: otherwise a small window could stop
 * the stream for ever. */
static bool may_send(const struct ph_mesh *mesh, const struct ph_mesh_out *out)
{
    if (out->wire_bytes == 0)
        return out->cursor || out->queue.subqueues;
    if (out->cursor)
        return window_left(out) >= out->cursor->frame.length;
    return out->queue.subqueues && out->frames < PH_MESH_FRAMES_MAX &&
           window_left(out) >= least(out->queued_bytes, frame_bytes(mesh, out)) + PH_WIRE_HEADER;
}

static void pump(struct ph_mesh *mesh, struct ph_mesh_link *link)
{
    struct ph_mesh_out *out = &link->out;
    if (mesh->now_ms - out->used_ms > PH_MESH_UNUSED_MS)
        out->window = least(out->window, most(2 * out->wire_bytes, ph_mesh_first_window(mesh)));
    while (may_send(mesh, out)) {
        struct ph_mesh_sent *sent = out->cursor;
        if (sent) {
            out->cursor = sent->next;
            sent->again = true;
            link->stats.retransmits++;
            mesh->totals.retransmits++;
        } else {
            sent = cut_frame(mesh, link);
        }
        transmit_sent(mesh, link, sent);
    }
    if (2 * out->wire_bytes >= out->window)
        out->used_ms = mesh->now_ms;
}

/* Sends all unacknowledged frames again, as far as the window allows, and halves the window. Gaps
 * are ignored for one round trip, because they still belong to the old frames. */
static void go_back(struct ph_mesh *mesh, struct ph_mesh_out *out)
{
    for (struct ph_mesh_sent *sent = out->sent; sent; sent = sent->next)
        sent->on_wire = false;
    out->cursor = out->sent;
    out->wire_bytes = 0;
    out->window = most(out->window / 2, window_min(mesh));
    out->gaps = 0;
    out->gaps_from_ms = mesh->now_ms + out->rtt_ms + mesh->setup.ack_delay_ms;
    out->rto_at = UINT64_MAX;
}

void ph_mesh_stream_reconnected(struct ph_mesh *mesh, struct ph_mesh_link *link)
{
    if (link->out.wire_bytes)
        go_back(mesh, &link->out);
    link->in.ack_at = mesh->now_ms;
}

/* Updates the times with a measured round trip (RFC 6298). The window grows if the frame hardly
 * waited on the way. */
static void measure(const struct ph_mesh *mesh, struct ph_mesh_out *out, uint64_t rtt_ms,
                    uint64_t acked_bytes)
{
    uint64_t off = rtt_ms > out->rtt_ms ? rtt_ms - out->rtt_ms : out->rtt_ms - rtt_ms;
    if (out->rtt_min_ms == UINT64_MAX) {
        out->rtt_ms = rtt_ms;
        out->deviation_ms = rtt_ms / 2;
    } else {
        out->deviation_ms = (3 * out->deviation_ms + off) / 4;
        out->rtt_ms = (7 * out->rtt_ms + rtt_ms) / 8;
    }
    out->rtt_min_ms = least(out->rtt_min_ms, rtt_ms);
    out->rto_ms = out->rtt_ms + most(4 * out->deviation_ms, mesh->setup.ack_delay_ms);
    out->rto_ms = least(most(out->rto_ms, mesh->setup.rto_min_ms), PH_MESH_RTO_MAX_MS);
    uint64_t waited = rtt_ms - out->rtt_min_ms;
    if (waited <= PH_MESH_DELAY_MS) {
        out->window = least(out->window + acked_bytes, mesh->setup.window_bytes);
    } else if (waited <= 2 * (uint64_t)PH_MESH_DELAY_MS) {
        if (out->window <= ph_mesh_first_window(mesh)) /* or it would never leave that size */
            out->rtt_min_ms = rtt_ms;
    } else if (out->acked > out->shrink_after) {
        if (out->window == window_min(mesh)) /* so little makes no queue: the way is longer now */
            out->rtt_min_ms = rtt_ms;
        out->window = most(out->window / 2, window_min(mesh));
        out->shrink_after = out->sequence;
    }
}

/* Drops the acknowledged frames and returns their bytes. `sent_ms` is when the last one was sent,
 * or UINT64_MAX if it was sent more than once: then nobody knows which one was acknowledged. */
static uint64_t drop_acked(struct ph_mesh *mesh, struct ph_mesh_out *out, uint64_t ack,
                           uint64_t *sent_ms)
{
    uint64_t bytes = 0;
    while (out->sent && out->sent->sequence <= ack) {
        struct ph_mesh_sent *sent = out->sent;
        if (out->cursor == sent)
            out->cursor = sent->next;
        if (sent->on_wire)
            out->wire_bytes -= sent->frame.length;
        *sent_ms = sent->again ? UINT64_MAX : sent->sent_ms;
        bytes += sent->frame.length;
        out->queued_bytes -= sent->frame.length;
        out->frames--;
        out->sent = sent->next;
        ph_mesh_sent_destroy(mesh, sent);
    }
    if (!out->sent)
        out->sent_end = &out->sent;
    return bytes;
}

void ph_mesh_take_ack(struct ph_mesh *mesh, struct ph_mesh_link *link,
                      const struct ph_wire_header *header)
{
    struct ph_mesh_out *out = &link->out;
    if (header->ack > out->sequence) {
        ph_mesh_refuse(mesh, PH_MESH_WINDOW);
        return;
    }
    out->credit = header->credit;
    if (header->ack > out->acked) {
        uint64_t sent_ms = UINT64_MAX;
        uint64_t bytes = drop_acked(mesh, out, header->ack, &sent_ms);
        out->acked = header->ack;
        out->gaps = 0;
        if (sent_ms != UINT64_MAX)
            measure(mesh, out, mesh->now_ms - sent_ms, bytes);
        out->rto_at = out->wire_bytes ? mesh->now_ms + out->rto_ms : UINT64_MAX;
    } else if ((header->flags & PH_WIRE_GAP) && header->ack == out->acked && out->sent &&
               mesh->now_ms >= out->gaps_from_ms && ++out->gaps == PH_MESH_GAPS) {
        go_back(mesh, out);
    }
}

/* ---- In ------------------------------------------------------------------------------------- */

/* Passes on the message, which is complete. */
static void end_message(struct ph_mesh *mesh, struct ph_mesh_link *link)
{
    struct ph_mesh_in *in = &link->in;
    struct ph_text message = ph_text_take(&in->message);
    in->open = false;
    if (in->flags & PH_WIRE_ATTACHMENT) {
        in->attachment = message;
        return;
    }
    struct ph_text attachment = ph_text_take(&in->attachment);
    if (in->flags & PH_WIRE_NODES) {
        mesh->on_nodes(mesh, link, ph_text_str(&message), message.length);
    } else {
        link->stats.messages_in++;
        mesh->totals.messages_in++;
        mesh->setup.port->frame(mesh->setup.context, link->peer.number, in->hub, in->hub_length,
                                &message, &attachment);
    }
    ph_text_fini(&message);
    ph_text_fini(&attachment);
}

/* The flags that all pieces of a message have. */
static unsigned kind_of(const struct ph_wire_record *record)
{
    return record->flags & (PH_WIRE_NODES | PH_WIRE_ATTACHMENT);
}

static bool begin_message(struct ph_mesh_in *in, const struct ph_wire_record *record)
{
    if (in->open || (in->attachment.data && kind_of(record)))
        return false;
    in->open = true;
    in->total = record->total;
    in->checksum = 0;
    in->flags = kind_of(record);
    in->hub_length = record->hub_length;
    memcpy(in->hub, record->hub, record->hub_length);
    return true;
}

/* Memory that grows is copied, so it does in few large steps. But the length that a peer claims is
 * believed only as far as GROWTH times of what has arrived. */
static void append_bytes(struct ph_mesh_in *in, const struct ph_wire_record *record)
{
    enum { GROWTH = 16 };
    struct ph_text *message = &in->message;
    size_t at = message->length, room = (size_t)in->total;
    while (room / GROWTH > at + record->length)
        room /= GROWTH;
    ph_text_reserve(message, room - at);
    ph_text_append_bulk(message, record->bytes, record->length);
    if (in->flags & PH_WIRE_ATTACHMENT)
        in->checksum = ph_wire_add_piece(in->checksum, message->data + at, record->length);
}

/* Handles one record. False: it is invalid. */
static bool take_record(struct ph_mesh *mesh, struct ph_mesh_link *link,
                        const struct ph_wire_record *record)
{
    struct ph_mesh_in *in = &link->in;
    bool first = record->flags & PH_WIRE_FIRST, last = record->flags & PH_WIRE_LAST;
    if (first && record->total > mesh->setup.message_bytes_max)
        return false;
    if (first && !begin_message(in, record))
        return false;
    if (!in->open || kind_of(record) != in->flags ||
        record->length > in->total - in->message.length)
        return false;
    append_bytes(in, record);
    if (!last)
        return true;
    if (in->message.length != in->total || in->checksum != record->checksum)
        return false;
    end_message(mesh, link);
    return true;
}

static void take_records(struct ph_mesh *mesh, struct ph_mesh_link *link, const void *body,
                         size_t length)
{
    struct ph_unpack cursor;
    struct ph_wire_record record;
    ph_unpack_init(&cursor, body, length);
    while (!link->broken && ph_wire_next_record(&cursor, &record))
        if (!take_record(mesh, link, &record))
            ph_unpack_fail(&cursor);
    if (cursor.broken) {
        ph_mesh_refuse(mesh, PH_MESH_MALFORMED);
        link->broken = true;
    }
}

void ph_mesh_take_stream(struct ph_mesh *mesh, struct ph_mesh_link *link,
                         const struct ph_wire_header *header, const void *body)
{
    struct ph_mesh_in *in = &link->in;
    if (header->sequence != in->sequence + 1) {
        bool again = header->sequence <= in->sequence;
        bool beyond = !again && header->sequence - in->sequence > PH_MESH_FRAMES_MAX;
        ph_mesh_refuse(mesh, again ? PH_MESH_DUPLICATE : beyond ? PH_MESH_WINDOW : PH_MESH_GAP);
        in->gap = !again;
        in->ack_at = mesh->now_ms;
        /* Each frame after a gap is acknowledged on its own, because the sender counts these
         * reports. */
        if (!again)
            ph_mesh_stream_tick(mesh, link);
        return;
    }
    in->sequence++;
    in->unacked_frames++;
    in->unacked_bytes += header->body_length;
    in->ack_at = least(in->ack_at, mesh->now_ms + mesh->setup.ack_delay_ms);
    if (in->unacked_frames >= PH_MESH_ACK_FRAMES || in->unacked_bytes >= ack_bytes(mesh) ||
        header->flags & PH_WIRE_ACK_NOW)
        in->ack_at = mesh->now_ms;
    take_records(mesh, link, body, header->body_length);
}

/* ---- Time ----------------------------------------------------------------------------------- */

void ph_mesh_stream_tick(struct ph_mesh *mesh, struct ph_mesh_link *link)
{
    struct ph_mesh_out *out = &link->out;
    if (out->rto_at <= mesh->now_ms) {
        go_back(mesh, out);
        out->rto_ms = least(2 * out->rto_ms, PH_MESH_RTO_MAX_MS);
    }
    pump(mesh, link);
    note_flood(mesh, out);
    if (link->in.ack_at <= mesh->now_ms) {
        ph_wire_begin(&mesh->scratch);
        struct ph_wire_header header = ph_mesh_header(mesh, link, PH_WIRE_ACK);
        ph_mesh_transmit(mesh, link, header, mesh->scratch.data, mesh->scratch.length);
    }
}

uint64_t ph_mesh_stream_deadline(const struct ph_mesh *mesh, const struct ph_mesh_link *link)
{
    if (may_send(mesh, &link->out))
        return mesh->now_ms;
    return least(link->out.rto_at, link->in.ack_at);
}
