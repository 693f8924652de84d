/* The links of a mesh: the list and its searches, sending of frames, and the end of sessions.
 * mesh_inside.h has the states of a link. */
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/strategy/rendezvous.h"
#include "ipc/link/mesh_inside.h"

/* ---- Frames and messages that wait ----------------------------------------------------------- */

static void init_streams(struct ph_mesh *mesh, struct ph_mesh_link *link)
{
    link->out = (struct ph_mesh_out){
        .window = ph_mesh_first_window(mesh),
        .credit = mesh->setup.window_bytes,
        .rto_ms = 2 * mesh->setup.rto_min_ms,
        .rtt_min_ms = UINT64_MAX,
        .rto_at = UINT64_MAX,
    };
    link->out.sent_end = &link->out.sent;
    link->in = (struct ph_mesh_in){.ack_at = UINT64_MAX};
}

void ph_mesh_sent_destroy(struct ph_mesh *mesh, struct ph_mesh_sent *sent)
{
    if (mesh->spare_count < PH_MESH_SPARES_MAX) {
        sent->next = mesh->spares;
        mesh->spares = sent;
        mesh->spare_count++;
        return;
    }
    ph_text_fini(&sent->frame);
    ph_free(sent);
}

struct ph_mesh_sent *ph_mesh_sent_create(struct ph_mesh *mesh)
{
    struct ph_mesh_sent *sent = mesh->spares;
    if (!sent)
        return ph_alloc(sizeof *sent);
    mesh->spares = sent->next;
    mesh->spare_count--;
    *sent = (struct ph_mesh_sent){.frame = sent->frame};
    return sent;
}

void ph_mesh_free_spares(struct ph_mesh *mesh)
{
    while (mesh->spares) {
        struct ph_mesh_sent *sent = ph_mesh_sent_create(mesh);
        ph_text_fini(&sent->frame);
        ph_free(sent);
    }
}

static void fini_streams(struct ph_mesh *mesh, struct ph_mesh_link *link)
{
    ph_mesh_queue_fini(&link->out.queue);
    for (struct ph_mesh_sent *sent = link->out.sent, *next; sent; sent = next) {
        next = sent->next;
        ph_mesh_sent_destroy(mesh, sent);
    }
    ph_text_fini(&link->in.message);
    ph_text_fini(&link->in.attachment);
}

/* ---- The table ------------------------------------------------------------------------------ */

static struct ph_mesh_link **bucket_of(struct ph_mesh *mesh, enum ph_mesh_index index,
                                       uint64_t hash)
{
    return &mesh->buckets[index][(hash ^ hash >> 32) % PH_COUNT_OF(mesh->buckets[index])];
}

static uint64_t hash_endpoint(const char *endpoint)
{
    return ph_name_hash(endpoint, strlen(endpoint));
}

/* Where the link is in its chain; if it is not there, the end of the chain. */
static struct ph_mesh_link **place_of(struct ph_mesh *mesh, enum ph_mesh_index index,
                                      const struct ph_mesh_link *link)
{
    uint64_t hash = index == PH_MESH_BY_NONCE ? link->nonce : hash_endpoint(link->peer.endpoint);
    struct ph_mesh_link **at = bucket_of(mesh, index, hash);
    while (*at && *at != link)
        at = &(*at)->chain[index];
    return at;
}

static void unchain(struct ph_mesh *mesh, enum ph_mesh_index index, struct ph_mesh_link *link)
{
    *place_of(mesh, index, link) = link->chain[index];
    link->chain[index] = NULL;
}

void ph_mesh_link_set_nonce(struct ph_mesh *mesh, struct ph_mesh_link *link, uint64_t nonce)
{
    ph_assert(!link->gone);
    unchain(mesh, PH_MESH_BY_NONCE, link);
    link->nonce = nonce;
    if (nonce)
        *place_of(mesh, PH_MESH_BY_NONCE, link) = link;
}

struct ph_mesh_link *ph_mesh_link_create(struct ph_mesh *mesh, const char *endpoint,
                                         const char *hint)
{
    struct ph_mesh_link *link = ph_alloc(sizeof *link);
    memcpy(link->peer.endpoint, endpoint, strnlen(endpoint, PH_ENDPOINT_MAX));
    memcpy(link->hint, hint, strnlen(hint, PH_NAME_MAX));
    link->session = ph_mesh_next_session(mesh, 1);
    link->expires_at = UINT64_MAX;
    link->idle_from_ms = mesh->now_ms;
    init_streams(mesh, link);
    *mesh->links_end = link;
    mesh->links_end = &link->next;
    *place_of(mesh, PH_MESH_BY_ENDPOINT, link) = link;
    mesh->count++;
    ph_mesh_link_dial(mesh, link);
    return link;
}

static void hang_up(struct ph_mesh *mesh, struct ph_mesh_link *link)
{
    if (link->channel)
        mesh->setup.port->close(mesh->setup.context, link->channel);
    link->channel = 0;
}

static void unindex(struct ph_mesh *mesh, const struct ph_mesh_link *link)
{
    size_t at = link->peer.number % PH_COUNT_OF(mesh->by_number);
    if (mesh->by_number[at] == link)
        mesh->by_number[at] = NULL;
}

void ph_mesh_link_drop(struct ph_mesh *mesh, struct ph_mesh_link *link)
{
    ph_mesh_link_prove(mesh, link); /* keeps the count of unverified peers right */
    hang_up(mesh, link);
    unindex(mesh, link);
    unchain(mesh, PH_MESH_BY_NONCE, link);
    unchain(mesh, PH_MESH_BY_ENDPOINT, link);
    link->gone = mesh->dropped = true;
    mesh->count--;
}

static bool has_ended(const struct ph_mesh_link *link)
{
    return link->heard_ms && !link->lost;
}

/* A node that has ended goes before a silent one, which may be behind a partition. */
static bool goes_before(const struct ph_mesh_link *a, const struct ph_mesh_link *b)
{
    return has_ended(a) != has_ended(b) ? has_ended(a) : a->idle_from_ms < b->idle_from_ms;
}

bool ph_mesh_make_room(struct ph_mesh *mesh, const struct ph_mesh_link *keep)
{
    if (mesh->count < PH_MESH_PEERS_MAX)
        return true;
    struct ph_mesh_link *least = NULL;
    for (struct ph_mesh_link *link = mesh->links; link; link = link->next) {
        bool idle =
            link->state == PH_MESH_CALLING && link->idle_from_ms + PH_MESH_IDLE_MS <= mesh->now_ms;
        if (idle && !link->gone && !link->seed && link != keep &&
            (!least || goes_before(link, least)))
            least = link;
    }
    if (least)
        ph_mesh_link_drop(mesh, least);
    return least != NULL;
}

void ph_mesh_link_dial(struct ph_mesh *mesh, struct ph_mesh_link *link)
{
    hang_up(mesh, link);
    link->channel = ++mesh->channel;
    link->token = ph_prng_next(&mesh->prng) | 1;
    link->pause_ms = mesh->setup.retry_ms;
    link->hello_at = mesh->now_ms;
    mesh->setup.port->open(mesh->setup.context, link->channel, link->peer.endpoint,
                           link->peer.name[0] ? link->peer.name : link->hint);
}

void ph_mesh_sweep(struct ph_mesh *mesh)
{
    if (!mesh->dropped)
        return;
    mesh->dropped = false;
    for (struct ph_mesh_link **at = &mesh->links; *at;) {
        struct ph_mesh_link *link = *at;
        if (!link->gone) {
            at = &link->next;
            continue;
        }
        *at = link->next;
        if (!link->next)
            mesh->links_end = at;
        fini_streams(mesh, link);
        ph_text_fini(&link->refusal);
        ph_free(link);
    }
}

void ph_mesh_link_prove(struct ph_mesh *mesh, struct ph_mesh_link *link)
{
    if (link->unverified)
        mesh->unverified--;
    link->unverified = false;
}

struct ph_mesh_link *ph_mesh_link_by_nonce(struct ph_mesh *mesh, uint64_t nonce)
{
    struct ph_mesh_link *link = *bucket_of(mesh, PH_MESH_BY_NONCE, nonce);
    while (link && (link->nonce != nonce || link->state > PH_MESH_UP))
        link = link->chain[PH_MESH_BY_NONCE];
    return link;
}

struct ph_mesh_link *ph_mesh_link_by_number(const struct ph_mesh *mesh, uint64_t peer)
{
    struct ph_mesh_link *indexed = mesh->by_number[peer % PH_COUNT_OF(mesh->by_number)];
    if (indexed && indexed->peer.number == peer)
        return indexed;
    for (struct ph_mesh_link *link = peer ? mesh->links : NULL; link; link = link->next)
        if (link->peer.number == peer && !link->gone)
            return link;
    return NULL;
}

struct ph_mesh_link *ph_mesh_link_by_token(const struct ph_mesh *mesh, uint64_t token)
{
    struct ph_mesh_link *link = mesh->links;
    while (link && (link->token != token || link->gone))
        link = link->next;
    return link;
}

struct ph_mesh_link *ph_mesh_link_by_channel(const struct ph_mesh *mesh, uint32_t channel)
{
    struct ph_mesh_link *link = mesh->links;
    while (link && (link->channel != channel || link->gone))
        link = link->next;
    return link;
}

struct ph_mesh_link *ph_mesh_link_by_endpoint(struct ph_mesh *mesh, const char *endpoint,
                                              unsigned states)
{
    struct ph_mesh_link *link = *bucket_of(mesh, PH_MESH_BY_ENDPOINT, hash_endpoint(endpoint));
    while (link && (!(states & 1U << link->state) || strcmp(link->peer.endpoint, endpoint) != 0))
        link = link->chain[PH_MESH_BY_ENDPOINT];
    return link;
}

uint64_t ph_mesh_next_session(struct ph_mesh *mesh, uint64_t at_least)
{
    mesh->session = mesh->session + 1 > at_least ? mesh->session + 1 : at_least;
    return mesh->session;
}

/* ---- Frames --------------------------------------------------------------------------------- */

bool ph_mesh_link_takes(struct ph_mesh *mesh, struct ph_mesh_link *link, size_t length)
{
    if (mesh->now_ms - link->loose_from_ms >= 1000) {
        link->loose_from_ms = mesh->now_ms;
        link->loose_bytes = 0;
    }
    link->loose_bytes += length > PH_MESH_LOOSE_LEAST ? length : PH_MESH_LOOSE_LEAST;
    if (link->loose_bytes <= PH_MESH_LOOSE_BYTES)
        return true;
    ph_mesh_refuse(mesh, PH_MESH_LIMIT);
    return false;
}

void ph_mesh_refuse(struct ph_mesh *mesh, enum ph_mesh_refusal why)
{
    mesh->totals.refused[why]++;
}

static void acknowledge(struct ph_mesh_link *link)
{
    link->in.ack_at = UINT64_MAX;
    link->in.unacked_bytes = link->in.unacked_frames = 0;
    link->in.gap = false;
}

struct ph_wire_header ph_mesh_header(const struct ph_mesh *mesh, const struct ph_mesh_link *link,
                                     enum ph_wire_class class)
{
    bool up = link->state == PH_MESH_UP;
    return (struct ph_wire_header){
        .class = (uint8_t) class,
        .flags = up && link->in.gap ? PH_WIRE_GAP : 0,
        .source = mesh->setup.nonce,
        .destination = link->nonce,
        .session = link->session,
        .ack = up ? link->in.sequence : 0,
        .credit = (uint32_t)mesh->setup.window_bytes,
    };
}

void ph_mesh_transmit(struct ph_mesh *mesh, struct ph_mesh_link *link, struct ph_wire_header header,
                      void *frame, size_t length)
{
    bool speaks = header.class == PH_WIRE_STREAM || header.class == PH_WIRE_HEARTBEAT;
    if (speaks || header.class == PH_WIRE_ACK)
        acknowledge(link);
    if (speaks && !link->spoken_ms)
        link->spoken_ms = mesh->now_ms;
    ph_wire_seal(frame, length, header);
    link->stats.frames_out++;
    link->stats.bytes_out += length;
    mesh->totals.frames_out++;
    mesh->totals.bytes_out += length;
    mesh->setup.port->transmit(mesh->setup.context, link->channel, frame, length);
}

/* ---- The end of sessions -------------------------------------------------------------------- */

bool ph_mesh_close(struct ph_mesh *mesh, struct ph_mesh_link *link)
{
    bool was_up = link->state == PH_MESH_UP;
    for (struct ph_mesh_link *alias = mesh->links; alias; alias = alias->next)
        if (alias->state == PH_MESH_ALIAS && alias->nonce == link->nonce)
            alias->hello_at = mesh->now_ms + PH_MESH_RETRY_MAX_MS;
    fini_streams(mesh, link);
    init_streams(mesh, link);
    link->state = PH_MESH_CALLING;
    link->session = ph_mesh_next_session(mesh, link->session + 1);
    unindex(mesh, link);
    link->peer.number = 0;
    link->broken = false;
    link->lost |= was_up;
    if (was_up)
        link->idle_from_ms = mesh->now_ms;
    link->spoken_ms = 0;
    link->expires_at = link->seed ? UINT64_MAX : mesh->now_ms + PH_MESH_FORGET_MS;
    mesh->totals.peers -= was_up;
    ph_mesh_link_dial(mesh, link);
    return was_up;
}

bool ph_mesh_may_run(const struct ph_mesh *mesh, const struct ph_mesh_link *link)
{
    const struct ph_mesh_port *port = mesh->setup.port;
    return port->may_run && port->may_run(mesh->setup.context, link->channel);
}

void ph_mesh_down(struct ph_mesh *mesh, struct ph_mesh_link *link, enum ph_peer_end why)
{
    uint64_t number = link->peer.number;
    bool was_up = ph_mesh_close(mesh, link);
    link->lost &= why == PH_PEER_LOST;
    if (was_up)
        mesh->setup.port->peer_down(mesh->setup.context, number, why);
}
