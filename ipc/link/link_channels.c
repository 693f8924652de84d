#include "ipc/link/link_channels.h"

#include <stdio.h>
#include <string.h>
#include <zmq.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/waiter.h"
#include "engine/spec/endpoint.h"
#include "ipc/link/link_abort.h"
#include "ipc/link/link_probe.h"
#include "ipc/link/link_socket.h"
#include "ipc/link/transport.h"

enum {
    RECONNECT_MS = 100,     /* first pause of libzmq between two attempts; it doubles */
    KEYS_AGAIN_MS = 1000,   /* pause after a refusal, or after all keys were tried in vain */
    LOOKUP_AGAIN_MS = 1000, /* shortest time between two lookups of a host */
    STOP_LINGER_MS = 200,
    /* Hubs send heartbeats all the time, so this finds a dead connection first. */
    UNACKNOWLEDGED_MS = 3500,
};

#define HANDSHAKE_FAILURES (PH_BROKEN_HANDSHAKE | ZMQ_EVENT_HANDSHAKE_FAILED_AUTH)

struct ph_channel {
    uint32_t number;
    struct ph_endpoint address;  /* length 0: not known yet */
    struct ph_named_host *named; /* NULL: the endpoint has a numeric address */
    void *dealer, *monitor;
    struct ph_link_hold hold;   /* on the connection of the dealer */
    bool fresh;                 /* its monitor was not read yet, and signals nothing before that */
    uint64_t retry_ms;          /* when libzmq tries to connect again; 0: it does not pause */
    char name[PH_NAME_MAX + 1]; /* of the node that is probably there; "": unknown */
    unsigned keys_tried;        /* that did not fit */
    bool lacks_key; /* the last attempt found no key to try; such a channel is `fresh` */
    /* No handshake succeeded with that version of the list: earliest time of the next one. */
    uint64_t keys_version, again_ms;
    struct ph_probe probe;
    bool unanswered; /* an attempt has failed, and the probe has yet to say why */
};

/* What the monitor of a channel has reported since it was last read. */
struct news {
    unsigned last;    /* event; 0: there was none */
    unsigned failure; /* the last one of a handshake */
    bool lost, attempt_failed;
};

static struct news read_monitor(struct ph_channel *channel)
{
    struct news news = {0};
    int value;
    for (unsigned event; (event = ph_socket_next_event(channel->monitor, &value));) {
        if (event == ZMQ_EVENT_CONNECTED) {
            ph_link_hold(&channel->hold, value, &channel->address);
            continue;
        }
        if (event == ZMQ_EVENT_DISCONNECTED) {
            ph_link_abort(&channel->hold);
            news.lost = true;
        }
        if (event & HANDSHAKE_FAILURES)
            news.failure = event;
        if (event & (ZMQ_EVENT_CLOSED | ZMQ_EVENT_HANDSHAKE_SUCCEEDED))
            news.attempt_failed = event == ZMQ_EVENT_CLOSED;
        channel->retry_ms = event == ZMQ_EVENT_CONNECT_RETRIED ? ph_now_ms() + (unsigned)value : 0;
        news.last = event;
    }
    return news;
}

static void close_sockets(struct ph_channels *channels, struct ph_channel *channel, int linger_ms)
{
    if (channel->monitor) {
        ph_socket_unwatch(channels->epoll_fd, channel->monitor);
        zmq_socket_monitor(channel->dealer, NULL, 0);
        zmq_close(channel->monitor);
    }
    if (channel->dealer) {
        ph_socket_set(channel->dealer, ZMQ_LINGER, linger_ms);
        zmq_close(channel->dealer);
    }
    channel->dealer = channel->monitor = NULL;
    channel->retry_ms = 0;
}

/* Frames may have gone over a connection of which the monitor has yet to tell. */
static void hang_up(struct ph_channels *channels, struct ph_channel *channel)
{
    if (channel->monitor)
        read_monitor(channel);
    ph_link_abort(&channel->hold);
    close_sockets(channels, channel, 0);
}

/* Index of the channel, or of the place where it would be. */
static size_t find_place(const struct ph_channels *channels, uint32_t number)
{
    size_t low = 0, high = channels->count;
    while (low < high) {
        size_t middle = (low + high) / 2;
        if (channels->list[middle].number < number)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static struct ph_channel *find_channel(struct ph_channels *channels, uint32_t number)
{
    size_t at = find_place(channels, number);
    bool found = at < channels->count && channels->list[at].number == number;
    return found ? &channels->list[at] : NULL;
}

/* Has the host of the channel looked up, at most once a second. */
static void look_up(struct ph_channels *channels, struct ph_channel *channel)
{
    struct ph_named_host *named = channel->named;
    if (named->asked || ph_now_ms() < named->look_ms)
        return;
    if (!channels->lookups) {
        if (ph_lookups_create(&channels->lookups) < 0)
            return;
        ph_socket_watch_fd(channels->epoll_fd, ph_lookups_fd(channels->lookups), PH_ABOUT_LOOKUPS);
    }
    named->asked = true;
    named->look_ms = ph_now_ms() + LOOKUP_AGAIN_MS;
    ph_lookups_ask(channels->lookups, channel->number, named->endpoint);
}

/* The candidate to try (ph_keys_candidate). A handshake also fails with the right key if a node is
 * too busy, so every second attempt uses the key of the expected name. */
static unsigned key_turn(const struct ph_channel *channel)
{
    unsigned tried = channel->keys_tried;
    if (!channel->name[0])
        return tried;
    return tried % 2 ? tried / 2 + 1 : 0;
}

static uint64_t keys_version(const struct ph_channels *channels)
{
    return channels->curve->keys ? ph_keys_version(channels->curve->keys) : 0;
}

/* Connects the channel. If there is no descriptor, socket or key left, the channel stays
 * unconnected and loses its frames. Each frame tries to connect again. */
static void connect_channel(struct ph_channels *channels, struct ph_channel *channel)
{
    char name[64], endpoint[PH_ENDPOINT_MAX + 1];
    if (channel->again_ms > ph_now_ms() && channel->keys_version == keys_version(channels))
        return;
    if (!channel->address.length) {
        look_up(channels, channel);
        return;
    }
    ph_endpoint_format(&channel->address, endpoint);
    snprintf(name, sizeof name, "inproc://monitor-%u", channels->monitors++);
    channel->dealer = zmq_socket(channels->context, ZMQ_DEALER);
    if (!channel->dealer)
        return;
    ph_socket_set_common(channel->dealer, &channel->address);
    ph_socket_set(channel->dealer, ZMQ_IMMEDIATE, 1);
    ph_socket_set(channel->dealer, ZMQ_RECONNECT_IVL, RECONNECT_MS);
    ph_socket_set(channel->dealer, ZMQ_RECONNECT_IVL_MAX, 2000);
    ph_socket_set(channel->dealer, ZMQ_CONNECT_TIMEOUT,
                  channel->named ? ph_named_host_connect_ms(channel->named) : PH_CONNECT_MS);
    ph_socket_set(channel->dealer, ZMQ_TCP_MAXRT, UNACKNOWLEDGED_MS);
    int events = ZMQ_EVENT_CONNECTED | ZMQ_EVENT_HANDSHAKE_SUCCEEDED | ZMQ_EVENT_DISCONNECTED |
                 ZMQ_EVENT_CONNECT_RETRIED | ZMQ_EVENT_CLOSED | HANDSHAKE_FAILURES;
    channel->monitor = ph_socket_monitor(channels->context, channel->dealer, name, events);
    if (channel->monitor)
        ph_socket_watch(channels->epoll_fd, channel->monitor, PH_ABOUT_CHANNEL + channel->number);
    bool has_key =
        ph_curve_connect(channels->curve, channel->dealer, channel->name, key_turn(channel));
    channel->lacks_key = !has_key && !channel->keys_tried;
    if (!has_key || !channel->monitor || zmq_connect(channel->dealer, endpoint) != 0) {
        hang_up(channels, channel);
        channel->keys_tried = 0; /* the list may have become shorter */
    }
    if (channel->dealer || channel->lacks_key)
        channel->fresh = channels->fresh = true;
}

void ph_channels_open(struct ph_channels *channels, uint32_t number, const char *endpoint,
                      const char *name)
{
    struct ph_channel channel = {.number = number};
    memcpy(channel.name, name, strnlen(name, PH_NAME_MAX));
    char host[PH_ENDPOINT_MAX + 1], port[PH_PORT_TEXT];
    bool numeric = ph_endpoint_parse(endpoint, false, &channel.address, NULL) == 0;
    if (!numeric && !ph_endpoint_split(endpoint, host, port))
        return;
    if (!numeric) {
        channel.named = ph_named_host_create(&channels->known, endpoint);
        channel.address.length = 0;
    }
    if (channels->count == channels->room) {
        channels->room = channels->room ? 2 * channels->room : 16;
        channels->list = ph_realloc(channels->list, channels->room * sizeof *channels->list);
    }
    connect_channel(channels, &channel);
    channels->list[channels->count++] = channel; /* stays sorted, because numbers only rise */
}

void ph_channels_close(struct ph_channels *channels, uint32_t number)
{
    struct ph_channel *channel = find_channel(channels, number);
    if (!channel)
        return;
    hang_up(channels, channel);
    ph_probe_stop(&channel->probe);
    ph_free(channel->named);
    size_t after = channels->count - (size_t)(channel - channels->list) - 1;
    memmove(channel, channel + 1, after * sizeof *channel);
    channels->count--;
}

/* The name may have led to another node for a while, which keeps the connection open. */
void ph_channels_doubt(struct ph_channels *channels, uint32_t number)
{
    struct ph_channel *channel = find_channel(channels, number);
    if (channel && channel->named && channel->named->reached)
        look_up(channels, channel);
}

bool ph_channels_may_run(struct ph_channels *channels, uint32_t number)
{
    const struct ph_channel *channel = find_channel(channels, number);
    return channel && channel->probe.peer_may_run;
}

void ph_channels_peer_sends(struct ph_channels *channels, uint32_t number)
{
    struct ph_channel *channel = find_channel(channels, number);
    if (channel)
        channel->probe.peer_may_run = true;
}

void ph_channels_peer_closed(struct ph_channels *channels, uint32_t number)
{
    struct ph_channel *channel = find_channel(channels, number);
    if (!channel)
        return;
    channels->probe_ms = ph_now_ms();
    ph_probe_peer_closed(&channel->probe, channels->probe_ms);
}

/* A frame may answer a node that has just returned, and has reached all others already. If this one
 * answered seconds later, they would drop one of the two from their view. So the socket is replaced
 * by one that connects at once. The first pauses of that one are too short to be ended. */
static void end_long_pause(struct ph_channels *channels, struct ph_channel *channel)
{
    if (channel->retry_ms && channel->retry_ms > ph_now_ms() + 2 * RECONNECT_MS)
        hang_up(channels, channel);
}

void ph_channels_transmit(struct ph_channels *channels, uint32_t number, const void *bytes,
                          size_t length)
{
    struct ph_channel *channel = find_channel(channels, number);
    if (channel)
        end_long_pause(channels, channel);
    if (channel && !channel->dealer)
        connect_channel(channels, channel);
    if (!channel || !channel->dealer)
        return;
    if (zmq_send(channel->dealer, bytes, length, ZMQ_DONTWAIT) >= 0)
        return;
    /* The socket may not have noticed yet that it is connected. */
    ph_socket_refresh(channel->dealer);
    int rc = zmq_send(channel->dealer, bytes, length, ZMQ_DONTWAIT);
    (void)rc; /* the frame is lost; the mesh sends it again */
}

/* ---- Probes, lookups and events of connections ---------------------------------------------- */

static void turn_probe(struct ph_channels *channels, struct ph_mesh *mesh,
                       struct ph_channel *channel)
{
    uint64_t now_ms = ph_now_ms();
    enum ph_probe_result result =
        ph_probe_turn(&channel->probe, channels->epoll_fd, PH_ABOUT_PROBES, now_ms);
    if (result == PH_PROBE_NOTHING_NEW)
        return;
    bool unanswered = channel->unanswered;
    channel->unanswered = false;
    if (result == PH_PROBE_REFUSED)
        ph_mesh_refused(mesh, channel->number, now_ms); /* may close channels */
    else if (unanswered)
        ph_mesh_unanswered(mesh, channel->number);
}

/* Milliseconds until the next turn of a probe; -1: all are idle. */
static int next_probe(const struct ph_channels *channels)
{
    if (!channels->probe_ms)
        return -1;
    uint64_t now_ms = ph_now_ms();
    return channels->probe_ms > now_ms ? (int)(channels->probe_ms - now_ms) : 0;
}

void ph_channels_turn_probes(struct ph_channels *channels, struct ph_mesh *mesh, bool woken)
{
    if (!woken && next_probe(channels) != 0)
        return;
    for (size_t i = channels->count; i-- > 0;)
        if (i < channels->count)
            turn_probe(channels, mesh, &channels->list[i]);
    channels->probe_ms = 0;
    for (size_t i = 0; i < channels->count; i++) {
        uint64_t due_ms = channels->list[i].probe.due_ms;
        if (due_ms && (!channels->probe_ms || due_ms < channels->probe_ms))
            channels->probe_ms = due_ms;
    }
}

/* A handshake that ends without a word looks the same for each of these reasons. */
static const char no_key_fits[] =
    "none of the allowed keys is that of the node there, or it has no keys, or hangs";
static const char has_keys[] = "the node there has keys and this one has none, or it hangs";
static const char no_key[] =
    "this node allows the key of no other one: none was added, or all are revoked";

/* Hangs up, and says why. The first frame after a pause connects again. */
static void try_later(struct ph_channels *channels, struct ph_mesh *mesh,
                      struct ph_channel *channel, const char *why)
{
    hang_up(channels, channel);
    channel->again_ms = ph_now_ms() + KEYS_AGAIN_MS;
    channel->keys_version = keys_version(channels);
    /* A node does not try its own key. */
    bool own = (why == no_key_fits || why == no_key) &&
               ph_probe_is_own(&channel->address, channels->listener);
    ph_mesh_explain(mesh, channel->number, own ? "that is this node itself" : why, own);
    if (channel->named)
        channel->address = ph_named_host_next(channel->named);
}

/* A node whose key is not the expected one ends the handshake without a word, so the next key is
 * tried. Only with keys; a node without them refuses nobody. */
static void try_next_key(struct ph_channels *channels, struct ph_mesh *mesh,
                         struct ph_channel *channel)
{
    struct ph_key next;
    hang_up(channels, channel);
    channel->keys_tried++;
    if (!ph_keys_candidate(channels->curve->keys, channel->name, key_turn(channel), &next)) {
        channel->keys_tried = 0;
        try_later(channels, mesh, channel, no_key_fits);
        return;
    }
    connect_channel(channels, channel);
}

/* The channel has no connection. A host goes on to its next address, but from one that it has
 * reached only after a new attempt has failed: its node may have restarted, or ended, which the
 * probe finds out. */
static void note_unconnected(struct ph_channels *channels, struct ph_mesh *mesh,
                             struct ph_channel *channel, bool lost, bool attempt_failed)
{
    bool probes = !channel->named || channel->named->reached;
    bool goes_on = channel->named && (attempt_failed || !channel->named->reached);
    if (probes) {
        channels->probe_ms = ph_now_ms();
        ph_probe_start(&channel->probe, &channel->address, lost, channels->probe_ms);
    }
    if (!goes_on) {
        channel->unanswered |= attempt_failed;
        return;
    }
    hang_up(channels, channel);
    channel->address = ph_named_host_next(channel->named);
    if (!channel->address.length)
        ph_mesh_explain(mesh, channel->number, "no address of that host answers", true);
    connect_channel(channels, channel);
}

struct answering {
    struct ph_channels *channels;
    struct ph_mesh *mesh;
};

static void take_addresses(void *arg, uint32_t number, const struct ph_addresses *addresses)
{
    const struct answering *answering = arg;
    struct ph_channels *channels = answering->channels;
    struct ph_channel *channel = find_channel(channels, number);
    if (!channel)
        return;
    if (!addresses->count)
        ph_mesh_explain(answering->mesh, number, addresses->why, false);
    if (!ph_named_host_learn(channel->named, addresses, &channel->address)) {
        hang_up(channels, channel);
        channel->address = ph_named_host_next(channel->named);
        if (channel->address.length)
            connect_channel(channels, channel);
    }
    for (unsigned i = 0; ph_addresses_may_be_shared(addresses) && i < addresses->count; i++) {
        char endpoint[PH_ENDPOINT_MAX + 1];
        ph_endpoint_format(&addresses->list[i], endpoint);
        ph_mesh_resolved(answering->mesh, number, endpoint, ph_now_ms());
    }
}

/* Returns the milliseconds until the next look at the lookups; -1: there are none. */
static int take_lookups(struct ph_channels *channels, struct ph_mesh *mesh)
{
    struct answering answering = {channels, mesh};
    return channels->lookups ? ph_lookups_turn(channels->lookups, take_addresses, &answering) : -1;
}

static const char *refusal_text(const struct ph_channels *channels, unsigned event)
{
    if (event == ZMQ_EVENT_HANDSHAKE_FAILED_AUTH)
        return "the node there does not allow the key of this one";
    return channels->curve->keys ? no_key_fits : has_keys;
}

void ph_channels_take_events(struct ph_channels *channels, struct ph_mesh *mesh, uint32_t number)
{
    struct ph_channel *channel = find_channel(channels, number);
    if (channel && channel->lacks_key) {
        channel->lacks_key = false;
        try_later(channels, mesh, channel, no_key);
        return;
    }
    if (!channel || !channel->monitor)
        return;
    struct news news = read_monitor(channel);
    if (!news.last)
        return;
    if (news.failure == ZMQ_EVENT_HANDSHAKE_FAILED_NO_DETAIL && channels->curve->keys) {
        try_next_key(channels, mesh, channel);
        return;
    }
    if (news.failure && news.failure != ZMQ_EVENT_HANDSHAKE_FAILED_NO_DETAIL) {
        /* libzmq never connects a socket again that was refused. */
        try_later(channels, mesh, channel, refusal_text(channels, news.failure));
        return;
    }
    if (news.failure)
        ph_mesh_explain(mesh, number, has_keys, false);
    ph_socket_refresh(channel->dealer);
    if (news.last != ZMQ_EVENT_HANDSHAKE_SUCCEEDED) {
        note_unconnected(channels, mesh, channel, news.lost, news.attempt_failed);
        return;
    }
    bool expected = !channel->name[0] || key_turn(channel) == 0;
    if (channel->named)
        ph_named_host_reached(channel->named, &channels->known, &channel->address, expected);
    ph_probe_stop(&channel->probe);
    channel->unanswered = false;
    ph_mesh_connected(mesh, number, ph_now_ms());
}

void ph_channels_take_first_events(struct ph_channels *channels, struct ph_mesh *mesh)
{
    if (!channels->fresh)
        return;
    channels->fresh = false;
    for (size_t i = channels->count; i-- > 0;) {
        if (i < channels->count && channels->list[i].fresh) {
            channels->list[i].fresh = false;
            ph_channels_take_events(channels, mesh, channels->list[i].number);
        }
    }
}

int ph_channels_look(struct ph_channels *channels, struct ph_mesh *mesh)
{
    int lookups_ms = take_lookups(channels, mesh);
    return channels->fresh ? 0 : ph_sooner_ms(lookups_ms, next_probe(channels));
}

void ph_channels_fini(struct ph_channels *channels)
{
    for (size_t i = 0; i < channels->count; i++) {
        ph_link_release(&channels->list[i].hold);
        close_sockets(channels, &channels->list[i], STOP_LINGER_MS);
        ph_probe_stop(&channels->list[i].probe);
        ph_free(channels->list[i].named);
    }
    ph_lookups_close(channels->lookups);
    ph_known_hosts_fini(&channels->known);
    ph_free(channels->list);
}
