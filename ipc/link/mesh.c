/* The public functions of a mesh: they pass frames, times and requests to the parts in
 * mesh_links.c, mesh_hello.c and mesh_stream.c. */
#include "ipc/link/mesh.h"

#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/node/node.h"
#include "ipc/link/mesh_inside.h"

const char *ph_mesh_refusal_name(enum ph_mesh_refusal why)
{
    static const char *const names[PH_MESH_REFUSALS] = {
#define NAME(name, text) [PH_MESH_##name] = (text),
        PH_MESH_REFUSAL_MAP(NAME)
#undef NAME
    };
    return (unsigned)why < PH_COUNT_OF(names) ? names[why] : "unknown";
}

void ph_mesh_cut_off(struct ph_mesh *mesh, enum ph_mesh_refusal why, uint64_t connections)
{
    mesh->totals.refused[why] += connections;
}

/* ---- Life ----------------------------------------------------------------------------------- */

static void set_default(uint64_t *value, uint64_t otherwise)
{
    if (*value == 0)
        *value = otherwise;
}

static void fill_setup(struct ph_mesh_setup *setup)
{
    set_default(&setup->seed, setup->nonce);
    set_default(&setup->retry_ms, 100);
    set_default(&setup->name_conflict_ms, 3000);
    set_default(&setup->ack_delay_ms, 20);
    set_default(&setup->rto_min_ms, 200);
    set_default(&setup->window_bytes, 4 << 20);
    set_default(&setup->queue_bytes_max, 256 << 20);
    set_default(&setup->chunk_bytes, 64 << 10);
    set_default(&setup->message_bytes_max, PH_FRAME_BYTES_MAX);
    if (setup->chunk_bytes < 1024)
        setup->chunk_bytes = 1024;
    if (setup->window_bytes > UINT32_MAX)
        setup->window_bytes = UINT32_MAX;
}

int ph_mesh_create(const struct ph_mesh_setup *setup, struct ph_mesh **out, struct ph_error *error)
{
    const char *cluster = setup->cluster ? setup->cluster : "";
    if (!ph_name_is_valid(setup->name))
        return ph_error_set(error, PH_EUSAGE, "'%s' is no name of a node", setup->name);
    if (!ph_wire_endpoint_is_valid(setup->endpoint))
        return ph_error_set(error, PH_EUSAGE, "'%s' is no endpoint", setup->endpoint);
    if (cluster[0] && !ph_name_is_valid(cluster))
        return ph_error_set(error, PH_EUSAGE, "'%s' is no name of a cluster", cluster);
    ph_assert(setup->nonce != 0);
    struct ph_mesh *mesh = ph_alloc(sizeof *mesh);
    memcpy(mesh->name, setup->name, strlen(setup->name));
    memcpy(mesh->endpoint, setup->endpoint, strlen(setup->endpoint));
    memcpy(mesh->cluster, cluster, strlen(cluster));
    mesh->setup = *setup;
    fill_setup(&mesh->setup);
    mesh->pause_max_ms = PH_MESH_RETRY_MAX_MS;
    ph_prng_init(&mesh->prng, mesh->setup.seed);
    mesh->links_end = &mesh->links;
    mesh->on_nodes = ph_mesh_take_nodes;
    mesh->now_ms = setup->now_ms;
    *out = mesh;
    return 0;
}

void ph_mesh_destroy(struct ph_mesh *mesh)
{
    if (!mesh)
        return;
    for (struct ph_mesh_link *link = mesh->links; link; link = link->next)
        if (!link->gone)
            ph_mesh_link_drop(mesh, link);
    ph_mesh_sweep(mesh);
    ph_mesh_free_spares(mesh);
    ph_text_fini(&mesh->scratch);
    ph_free(mesh);
}

/* ---- Out ------------------------------------------------------------------------------------ */

static void send_heartbeat(struct ph_mesh *mesh, struct ph_mesh_link *link, const char *hub,
                           const struct ph_text *frame)
{
    if (frame->length + PH_WIRE_RECORD_OVERHEAD > mesh->setup.chunk_bytes ||
        strlen(hub) > PH_NAME_MAX) {
        ph_mesh_refuse(mesh, PH_MESH_LIMIT);
        return;
    }
    link->stats.messages_out++;
    mesh->totals.messages_out++;
    ph_wire_begin(&mesh->scratch);
    ph_wire_put_heartbeat(&mesh->scratch, hub, strlen(hub), ph_text_str(frame), frame->length);
    struct ph_wire_header header = ph_mesh_header(mesh, link, PH_WIRE_HEARTBEAT);
    ph_mesh_transmit(mesh, link, header, mesh->scratch.data, mesh->scratch.length);
}

void ph_mesh_send(struct ph_mesh *mesh, uint64_t peer, const char *hub, enum ph_link_class class,
                  struct ph_text *frame, uint64_t now_ms)
{
    mesh->now_ms = now_ms;
    struct ph_mesh_link *link = ph_mesh_link_by_number(mesh, peer);
    if (link && !link->broken && !link->parted) {
        if (class == PH_LINK_HEARTBEAT)
            send_heartbeat(mesh, link, hub, frame);
        else
            ph_mesh_stream_queue(mesh, link, hub, 0, class, frame);
    }
    ph_text_fini(frame);
}

void ph_mesh_send_attached(struct ph_mesh *mesh, uint64_t peer, const char *hub,
                           struct ph_text *frame, struct ph_loan *attachment, uint64_t now_ms)
{
    mesh->now_ms = now_ms;
    struct ph_mesh_link *link = ph_mesh_link_by_number(mesh, peer);
    if (link && !link->broken && !link->parted)
        ph_mesh_stream_queue_attached(mesh, link, hub, frame, attachment);
    else
        ph_loan_return(attachment);
    ph_text_fini(frame);
}

uint64_t ph_mesh_room(const struct ph_mesh *mesh, uint64_t peer)
{
    const struct ph_mesh_link *link = ph_mesh_link_by_number(mesh, peer);
    return !link || link->broken || link->parted ? 0 : ph_mesh_stream_room(mesh, &link->out);
}

struct ph_link_pace ph_mesh_pace(const struct ph_mesh *mesh, uint64_t peer)
{
    const struct ph_mesh_link *link = ph_mesh_link_by_number(mesh, peer);
    if (!link || link->broken || link->parted)
        return (struct ph_link_pace){0};
    return ph_mesh_stream_pace(&link->out);
}

/* ---- The end of sessions -------------------------------------------------------------------- */

void ph_mesh_reset(struct ph_mesh *mesh, uint64_t peer, uint64_t now_ms)
{
    mesh->now_ms = now_ms;
    struct ph_mesh_link *link = ph_mesh_link_by_number(mesh, peer);
    if (link && !link->parted)
        ph_mesh_close(mesh, link);
}

/* ---- What comes in -------------------------------------------------------------------------- */

int ph_mesh_join(struct ph_mesh *mesh, const char *endpoint, uint64_t now_ms)
{
    mesh->now_ms = now_ms;
    if (!ph_wire_endpoint_is_valid(endpoint))
        return PH_EUSAGE;
    if (strcmp(endpoint, mesh->endpoint) == 0 || mesh->leaving)
        return 0;
    unsigned any = ~(1U << PH_MESH_REFUSING);
    struct ph_mesh_link *link = ph_mesh_link_by_endpoint(mesh, endpoint, any);
    if (!link && !ph_mesh_make_room(mesh, NULL))
        return PH_ELIMIT;
    if (!link)
        link = ph_mesh_link_create(mesh, endpoint, "");
    ph_mesh_link_prove(mesh, link); /* the operator has configured it */
    link->seed = true;
    link->expires_at = UINT64_MAX;
    if (link->state == PH_MESH_CALLING) {
        link->hello_at = now_ms;
        link->pause_ms = mesh->setup.retry_ms;
    }
    return 0;
}

void ph_mesh_call_every(struct ph_mesh *mesh, uint64_t ms)
{
    uint64_t shortest_ms = mesh->setup.retry_ms;
    mesh->pause_max_ms = ms < shortest_ms            ? shortest_ms
                         : ms < PH_MESH_RETRY_MAX_MS ? ms
                                                     : PH_MESH_RETRY_MAX_MS;
}

static void take_goodbye(struct ph_mesh *mesh, struct ph_mesh_link *link)
{
    ph_mesh_down(mesh, link, PH_PEER_CLOSED);
    if (!link->seed) {
        ph_mesh_link_drop(mesh, link);
        return;
    }
    link->pause_ms = PH_MESH_RETRY_MAX_MS;
    link->hello_at = mesh->now_ms + PH_MESH_PROBE_MS;
}

static void take_heartbeat(struct ph_mesh *mesh, struct ph_mesh_link *link,
                           const struct ph_wire_header *header, const void *body)
{
    struct ph_wire_record heartbeat;
    if (!ph_mesh_link_takes(mesh, link, header->body_length))
        return;
    if (ph_wire_read_heartbeat(body, header->body_length, &heartbeat) != 0) {
        ph_mesh_refuse(mesh, PH_MESH_MALFORMED);
        return;
    }
    struct ph_text bytes = PH_TEXT_INIT, attachment = PH_TEXT_INIT;
    ph_text_append(&bytes, heartbeat.bytes, heartbeat.length);
    link->stats.messages_in++;
    mesh->totals.messages_in++;
    mesh->setup.port->frame(mesh->setup.context, link->peer.number, heartbeat.hub,
                            heartbeat.hub_length, &bytes, &attachment);
    ph_text_fini(&bytes);
}

/* The link that a frame belongs to; NULL: the frame is refused, because its session is not open. */
static struct ph_mesh_link *link_of_frame(struct ph_mesh *mesh, const struct ph_wire_header *header)
{
    struct ph_mesh_link *link = ph_mesh_link_by_nonce(mesh, header->source);
    if (header->source == mesh->setup.nonce)
        ph_mesh_refuse(mesh, PH_MESH_OWN);
    else if (!link)
        ph_mesh_refuse(mesh, PH_MESH_UNVERIFIED);
    else if (header->destination != mesh->setup.nonce)
        ph_mesh_refuse(mesh, PH_MESH_NONCE);
    else if (link->state != PH_MESH_UP || header->session != link->session || link->parted)
        ph_mesh_refuse(mesh, PH_MESH_SESSION);
    else if (mesh->sender && strcmp(mesh->sender, link->peer.name) != 0)
        ph_mesh_refuse(mesh, PH_MESH_KEY);
    else
        return link;
    return NULL;
}

/* Handles a frame of an open session. Returns its channel; 0: there is no such session. */
static uint32_t take_frame(struct ph_mesh *mesh, const struct ph_wire_header *header,
                           const void *body)
{
    struct ph_mesh_link *link = link_of_frame(mesh, header);
    if (!link || link->broken)
        return 0;
    uint32_t channel = link->channel;
    link->heard_ms = mesh->now_ms;
    link->spoken_ms = 0;
    link->stats.frames_in++;
    link->stats.bytes_in += PH_WIRE_HEADER + header->body_length;
    if (header->class == PH_WIRE_GOODBYE) {
        take_goodbye(mesh, link);
        return channel;
    }
    ph_mesh_take_ack(mesh, link, header);
    uint64_t messages = mesh->totals.messages_in;
    if (header->class == PH_WIRE_STREAM)
        ph_mesh_take_stream(mesh, link, header, body);
    else if (header->class == PH_WIRE_HEARTBEAT)
        take_heartbeat(mesh, link, header, body);
    if (mesh->totals.messages_in != messages && mesh->setup.port->end_packet)
        mesh->setup.port->end_packet(mesh->setup.context);
    return channel;
}

uint32_t ph_mesh_receive(struct ph_mesh *mesh, const void *bytes, size_t length, uint64_t now_ms)
{
    static const enum ph_mesh_refusal refusals[] = {
        [PH_WIRE_MALFORMED] = PH_MESH_MALFORMED,
        [PH_WIRE_OTHER_VERSION] = PH_MESH_VERSION,
        [PH_WIRE_BAD_CHECKSUM] = PH_MESH_CHECKSUM,
    };
    mesh->now_ms = now_ms;
    mesh->totals.frames_in++;
    mesh->totals.bytes_in += length;
    struct ph_wire_header header;
    enum ph_wire_fault fault = ph_wire_read(bytes, length, &header);
    if (fault != PH_WIRE_GOOD) {
        ph_mesh_refuse(mesh, refusals[fault]);
        return 0;
    }
    uint32_t channel = 0;
    const char *body = (const char *)bytes + PH_WIRE_HEADER;
    if (header.class == PH_WIRE_HELLO)
        ph_mesh_take_hello(mesh, &header, body);
    else if (header.class == PH_WIRE_REFUSE)
        ph_mesh_take_refuse(mesh, &header, body);
    else if (header.class >= PH_WIRE_STREAM && header.class <= PH_WIRE_GOODBYE)
        channel = take_frame(mesh, &header, body);
    else
        ph_mesh_refuse(mesh, PH_MESH_MALFORMED);
    ph_mesh_sweep(mesh);
    return channel;
}

uint32_t ph_mesh_receive_from(struct ph_mesh *mesh, const char *name, const void *bytes,
                              size_t length, uint64_t now_ms)
{
    if (!name) {
        ph_mesh_refuse(mesh, PH_MESH_KEY);
        return 0;
    }
    mesh->sender = name;
    uint32_t channel = ph_mesh_receive(mesh, bytes, length, now_ms);
    mesh->sender = NULL;
    return channel;
}

void ph_mesh_refused(struct ph_mesh *mesh, uint32_t channel, uint64_t now_ms)
{
    mesh->now_ms = now_ms;
    struct ph_mesh_link *link = ph_mesh_link_by_channel(mesh, channel);
    if (!link || link->parted || (link->state == PH_MESH_UP && ph_mesh_may_run(mesh, link)))
        return;
    link->lost = false;
    if (link->state == PH_MESH_UP) {
        ph_mesh_down(mesh, link, PH_PEER_REFUSED);
        link->hello_at = now_ms + link->pause_ms;
    } else if (link->state == PH_MESH_CALLING && link->seed && mesh->setup.port->link_error) {
        mesh->setup.port->link_error(mesh->setup.context, link->peer.endpoint,
                                     "nothing listens there", true);
    }
}

void ph_mesh_connected(struct ph_mesh *mesh, uint32_t channel, uint64_t now_ms)
{
    mesh->now_ms = now_ms;
    struct ph_mesh_link *link = ph_mesh_link_by_channel(mesh, channel);
    if (!link || link->parted)
        return;
    if (link->state == PH_MESH_REFUSING) {
        struct ph_wire_header header = ph_mesh_header(mesh, link, PH_WIRE_REFUSE);
        header.session = 0;
        ph_mesh_transmit(mesh, link, header, link->refusal.data, link->refusal.length);
    } else {
        ph_mesh_say_hello(mesh, link, true);
    }
    if (link->state == PH_MESH_UP)
        ph_mesh_stream_reconnected(mesh, link);
}

/* ---- Leaving and time ----------------------------------------------------------------------- */

void ph_mesh_leave(struct ph_mesh *mesh, uint64_t now_ms)
{
    mesh->now_ms = now_ms;
    if (!mesh->leaving) {
        mesh->leaving = true;
        mesh->leave_by = now_ms + PH_MESH_LEAVE_MS;
        for (struct ph_mesh_link *link = mesh->links; link; link = link->next)
            if (link->state != PH_MESH_UP && !link->gone)
                ph_mesh_link_drop(mesh, link);
    }
    ph_mesh_tick(mesh, now_ms);
}

bool ph_mesh_has_left(const struct ph_mesh *mesh)
{
    for (const struct ph_mesh_link *link = mesh->links; link; link = link->next)
        if (!link->parted && !link->gone)
            return false;
    return mesh->leaving;
}

/* Sends the goodbye once the peer has acknowledged everything, or when the time is over. */
static void part(struct ph_mesh *mesh, struct ph_mesh_link *link)
{
    if ((link->out.queue.subqueues || link->out.sent) && mesh->now_ms < mesh->leave_by)
        return;
    ph_wire_begin(&mesh->scratch);
    struct ph_wire_header header = ph_mesh_header(mesh, link, PH_WIRE_GOODBYE);
    ph_mesh_transmit(mesh, link, header, mesh->scratch.data, mesh->scratch.length);
    link->parted = true;
    mesh->totals.peers--;
}

static void tick_link(struct ph_mesh *mesh, struct ph_mesh_link *link)
{
    if (link->broken)
        ph_mesh_down(mesh, link, PH_PEER_LOST);
    if (link->parted)
        return;
    if (mesh->leaving && link->state != PH_MESH_UP) {
        ph_mesh_link_drop(mesh, link);
        return;
    }
    ph_mesh_hello_tick(mesh, link);
    if (link->state != PH_MESH_UP || link->gone)
        return;
    ph_mesh_stream_tick(mesh, link);
    if (mesh->leaving)
        part(mesh, link);
}

void ph_mesh_tick(struct ph_mesh *mesh, uint64_t now_ms)
{
    mesh->now_ms = now_ms;
    for (struct ph_mesh_link *link = mesh->links; link; link = link->next)
        if (!link->gone)
            tick_link(mesh, link);
    ph_mesh_sweep(mesh);
}

static uint64_t link_deadline(const struct ph_mesh *mesh, const struct ph_mesh_link *link)
{
    if (link->gone || link->parted)
        return UINT64_MAX;
    if (link->broken)
        return mesh->now_ms;
    uint64_t deadline = ph_mesh_hello_deadline(mesh, link);
    if (link->state != PH_MESH_UP)
        return deadline;
    uint64_t stream = ph_mesh_stream_deadline(mesh, link);
    deadline = stream < deadline ? stream : deadline;
    return mesh->leaving && mesh->leave_by < deadline ? mesh->leave_by : deadline;
}

uint64_t ph_mesh_next_deadline(const struct ph_mesh *mesh)
{
    uint64_t next = UINT64_MAX;
    for (const struct ph_mesh_link *link = mesh->links; link; link = link->next) {
        uint64_t deadline = link_deadline(mesh, link);
        next = deadline < next ? deadline : next;
    }
    return next;
}

/* ---- What is shown --------------------------------------------------------------------------- */

uint64_t ph_mesh_find(const struct ph_mesh *mesh, const char *name)
{
    for (const struct ph_mesh_link *link = mesh->links; link; link = link->next)
        if (link->state == PH_MESH_UP && !link->gone && strcmp(link->peer.name, name) == 0)
            return link->peer.number;
    return 0;
}

void ph_mesh_each_peer(const struct ph_mesh *mesh, bool (*fn)(void *arg, const struct ph_peer *),
                       void *arg)
{
    const struct ph_mesh_link *link = mesh->links;
    while (link && (link->gone || link->state != PH_MESH_UP || fn(arg, &link->peer)))
        link = link->next;
}

void ph_mesh_stats(const struct ph_mesh *mesh, uint64_t peer, struct ph_mesh_stats *stats)
{
    const struct ph_mesh_link *one = ph_mesh_link_by_number(mesh, peer);
    if (peer) {
        *stats = one ? one->stats : (struct ph_mesh_stats){0};
        stats->queued_bytes = one ? one->out.queued_bytes : 0;
        stats->lent_bytes = one ? one->out.lent_bytes : 0;
        stats->rtt_ms = one ? one->out.rtt_ms : 0;
        stats->headroom = ph_mesh_pace(mesh, peer).headroom;
        return;
    }
    *stats = mesh->totals;
    for (const struct ph_mesh_link *link = mesh->links; link; link = link->next)
        stats->queued_bytes += link->gone ? 0 : link->out.queued_bytes;
}
