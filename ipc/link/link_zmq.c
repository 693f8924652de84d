/* The transport over ZeroMQ (link_zmq.h). All sockets and their monitors are watched with one epoll
 * descriptor. ZeroMQ signals changes and not states, so whatever is readable has to be read until
 * nothing is left. */
#include "ipc/link/link_zmq.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>
#include <zmq.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/fds.h"
#include "engine/base/waiter.h"
#include "engine/spec/endpoint.h"
#include "ipc/link/link_curve.h"
#include "ipc/link/link_guard.h"
#include "ipc/link/link_listen.h"
#include "ipc/link/link_probe.h"
#include "ipc/link/link_socket.h"
#include "ipc/link/named_host.h"

enum {
    FRAME_BYTES_MAX = 128 * 1024, /* largest part; the frames of the mesh are shorter */
    SEND_HWM = 2 * PH_MESH_FRAMES_MAX,
    RECEIVE_HWM = 1000,
    SOCKETS_MAX = 4096, /* each channel needs three */
    FRAMES_PER_WAIT = 256,
    EVENTS_PER_WAIT = 32,
    RECONNECT_MS = 100,     /* first pause of libzmq between two attempts; it doubles */
    KEYS_AGAIN_MS = 1000,   /* pause after a refusal, or after all keys were tried in vain */
    LOOKUP_AGAIN_MS = 1000, /* shortest time between two lookups of a host */
    STOP_LINGER_MS = 200,
    /* Hubs send heartbeats all the time, so this finds a dead connection first. */
    UNACKNOWLEDGED_MS = 3500,
    /* The pings of libzmq find the rest. They are rare, because each costs two packets. */
    PING_MS = 30000,
    PONG_MS = 3000,
};

/* Values of epoll events. ABOUT_CHANNEL plus a number stands for a channel. */
enum {
    ABOUT_WAKE,
    ABOUT_EXTRA,
    ABOUT_ROUTER,
    ABOUT_ACCEPTS,
    ABOUT_GATE,
    ABOUT_LOOKUPS,
    ABOUT_PROBES,
    ABOUT_CHANNEL,
};

#define BROKEN_HANDSHAKE \
    (ZMQ_EVENT_HANDSHAKE_FAILED_NO_DETAIL | ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL)
#define HANDSHAKE_FAILURES (BROKEN_HANDSHAKE | ZMQ_EVENT_HANDSHAKE_FAILED_AUTH)

struct channel {
    uint32_t number;
    struct ph_endpoint address;  /* length 0: not known yet */
    struct ph_named_host *named; /* NULL: the endpoint has a numeric address */
    void *dealer, *monitor;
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

struct carrier {
    void *context, *router, *accepts; /* accepts: monitor of the router */
    struct ph_link_guard guard;
    struct ph_curve curve;
    int listener; /* copy of the listening descriptor */
    int spare;    /* see shed_one() */
    int epoll_fd, wake_fd, extra_fd;
    bool more;         /* the last wait left frames unread */
    bool called;       /* the gate or the monitor of the router may have something to read */
    bool fresh;        /* some channel is fresh */
    uint64_t probe_ms; /* earliest turn of a probe; 0: all are idle */
    unsigned monitors; /* created so far, for their names */
    struct ph_lookups *lookups; /* NULL: no name was looked up yet */
    struct ph_known_hosts known;
    struct channel *channels; /* sorted by number */
    size_t count, room;
};

/* ---- Sockets -------------------------------------------------------------------------------- */

static void set_common(void *socket, const struct ph_endpoint *address)
{
    int64_t bytes_max = FRAME_BYTES_MAX;
    ph_assert(zmq_setsockopt(socket, ZMQ_MAXMSGSIZE, &bytes_max, sizeof bytes_max) == 0);
    ph_socket_set(socket, ZMQ_LINGER, 0);
    ph_socket_set(socket, ZMQ_IPV6, address->address.ss_family == AF_INET6);
    ph_socket_set(socket, ZMQ_RCVHWM, RECEIVE_HWM);
    ph_socket_set(socket, ZMQ_SNDHWM, SEND_HWM);
    ph_socket_set(socket, ZMQ_HANDSHAKE_IVL, 3000);
    ph_socket_set(socket, ZMQ_HEARTBEAT_IVL, PING_MS);
    ph_socket_set(socket, ZMQ_HEARTBEAT_TIMEOUT, PONG_MS);
    ph_socket_set(socket, ZMQ_HEARTBEAT_TTL, PING_MS + PONG_MS);
}

static int watch(struct carrier *carrier, int fd, uint64_t about)
{
    /* Each write to the waking descriptor is an edge, so it need not be read. */
    uint32_t events = about == ABOUT_WAKE ? EPOLLIN | EPOLLET : EPOLLIN;
    struct epoll_event event = {.events = events, .data.u64 = about};
    return epoll_ctl(carrier->epoll_fd, EPOLL_CTL_ADD, fd, &event) < 0 ? -errno : 0;
}

/* Creates the monitor of a socket; NULL: there are no sockets left. A monitor has to be read once
 * before its descriptor signals anything. */
static void *monitor_of(struct carrier *carrier, void *socket, const char *name, int events,
                        uint64_t about)
{
    if (zmq_socket_monitor(socket, name, events) != 0)
        return NULL;
    void *monitor = zmq_socket(carrier->context, ZMQ_PAIR);
    if (!monitor)
        return NULL;
    ph_socket_set(monitor, ZMQ_LINGER, 0);
    /* No limit: a lost event would leave a connection unguarded. */
    ph_socket_set(monitor, ZMQ_RCVHWM, 0);
    if (zmq_connect(monitor, name) == 0)
        ph_socket_watch(carrier->epoll_fd, monitor, about);
    return monitor;
}

/* The port of "tcp://ADDRESS:PORT" in network byte order. */
static uint16_t port_of(const char *endpoint)
{
    struct ph_endpoint parsed;
    return ph_endpoint_parse(endpoint, false, &parsed, NULL) == 0 ? ph_endpoint_port(&parsed) : 0;
}

static int bind_router(struct carrier *carrier, const struct ph_endpoint *address,
                       char endpoint[PH_ENDPOINT_MAX + 1], struct ph_error *error)
{
    carrier->router = zmq_socket(carrier->context, ZMQ_ROUTER);
    if (!carrier->router)
        return ph_error_set(error, -errno, "no socket for the links: %s", zmq_strerror(errno));
    set_common(carrier->router, address);
    ph_curve_listen(&carrier->curve, carrier->router);
    carrier->accepts = monitor_of(carrier, carrier->router, "inproc://accepts",
                                  ZMQ_EVENT_ACCEPTED | ZMQ_EVENT_ACCEPT_FAILED |
                                      ZMQ_EVENT_DISCONNECTED | ZMQ_EVENT_CLOSED | BROKEN_HANDSHAKE,
                                  ABOUT_ACCEPTS);
    int fd = ph_link_listen(address, error);
    if (fd < 0)
        return fd;
    carrier->listener = fcntl(fd, F_DUPFD_CLOEXEC, 0);
    ph_endpoint_format(address, endpoint);
    ph_socket_set(carrier->router, ZMQ_USE_FD, fd); /* the router closes `fd` */
    if (carrier->listener < 0 || zmq_bind(carrier->router, endpoint) != 0)
        return ph_error_set(error, -errno, "cannot listen at '%s': %s", endpoint,
                            zmq_strerror(errno));
    size_t size = PH_ENDPOINT_MAX + 1;
    ph_assert(zmq_getsockopt(carrier->router, ZMQ_LAST_ENDPOINT, endpoint, &size) == 0);
    ph_link_guard_init(&carrier->guard, port_of(endpoint));
    carrier->more = true; /* it signals nothing before it was read once */
    return ph_socket_watch(carrier->epoll_fd, carrier->router, ABOUT_ROUTER);
}

static void hang_up(struct carrier *carrier, struct channel *channel, int linger_ms)
{
    if (channel->monitor) {
        ph_socket_unwatch(carrier->epoll_fd, channel->monitor);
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

static void zmq_transport_stop(void *transport)
{
    struct carrier *carrier = transport;
    for (size_t i = 0; i < carrier->count; i++) {
        hang_up(carrier, &carrier->channels[i], STOP_LINGER_MS);
        ph_probe_stop(&carrier->channels[i].probe);
        ph_free(carrier->channels[i].named);
    }
    ph_lookups_close(carrier->lookups);
    ph_known_hosts_fini(&carrier->known);
    if (carrier->accepts)
        zmq_close(carrier->accepts);
    if (carrier->router)
        zmq_close(carrier->router);
    ph_curve_stop(&carrier->curve);
    while (zmq_ctx_term(carrier->context) != 0 && errno == EINTR)
        continue;
    if (carrier->listener >= 0) {
        /* Stops listening on all copies of the socket, because prochub-keeper may have one. */
        shutdown(carrier->listener, SHUT_RDWR);
        close(carrier->listener);
    }
    if (carrier->spare >= 0)
        close(carrier->spare);
    close(carrier->epoll_fd);
    ph_link_guard_fini(&carrier->guard);
    ph_free(carrier->channels);
    ph_free(carrier);
}

static int check_parsed(const char *text, bool listen, bool keyed, struct ph_endpoint *endpoint,
                        struct ph_error *error)
{
    int rc = ph_endpoint_parse(text, listen, endpoint, error);
    return rc == 0 && !keyed ? ph_endpoint_check_reach(endpoint, text, error) : rc;
}

static int zmq_transport_check(const char *endpoint, bool keyed, struct ph_error *error)
{
    struct ph_endpoint parsed;
    char host[PH_ENDPOINT_MAX + 1], port[PH_PORT_TEXT];
    if (ph_endpoint_split(endpoint, host, port))
        return keyed ? 0 : ph_endpoint_refuse_reach(endpoint, error);
    return check_parsed(endpoint, false, keyed, &parsed, error);
}

static int zmq_transport_start(const struct ph_transport_setup *setup, void **transport,
                               char endpoint[PH_ENDPOINT_MAX + 1], struct ph_error *error)
{
    struct ph_endpoint address;
    int rc = check_parsed(setup->listen, true, setup->keys, &address, error);
    if (rc != 0)
        return rc;
    struct carrier *carrier = ph_alloc(sizeof *carrier);
    carrier->wake_fd = setup->wake_fd;
    carrier->called = true; /* a socket signals nothing before it was read once */
    carrier->extra_fd = carrier->listener = -1;
    carrier->spare = ph_fds_spare();
    carrier->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
    carrier->context = zmq_ctx_new();
    ph_assert(carrier->context && carrier->epoll_fd >= 0);
    zmq_ctx_set(carrier->context, ZMQ_MAX_SOCKETS, SOCKETS_MAX);
    rc = watch(carrier, carrier->wake_fd, ABOUT_WAKE);
    if (rc == 0)
        rc = ph_curve_start(&carrier->curve, carrier->context, setup->keys, error);
    if (rc == 0 && carrier->curve.gate)
        rc = ph_socket_watch(carrier->epoll_fd, carrier->curve.gate, ABOUT_GATE);
    if (rc == 0)
        rc = bind_router(carrier, &address, endpoint, error);
    if (rc != 0) {
        zmq_transport_stop(carrier);
        return rc;
    }
    *transport = carrier;
    return 0;
}

/* ---- Channels ------------------------------------------------------------------------------- */

/* Index of the channel, or of the place where it would be. */
static size_t find_place(const struct carrier *carrier, uint32_t number)
{
    size_t low = 0, high = carrier->count;
    while (low < high) {
        size_t middle = (low + high) / 2;
        if (carrier->channels[middle].number < number)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static struct channel *find_channel(struct carrier *carrier, uint32_t number)
{
    size_t at = find_place(carrier, number);
    bool found = at < carrier->count && carrier->channels[at].number == number;
    return found ? &carrier->channels[at] : NULL;
}

/* Has the host of the channel looked up, at most once a second. */
static void look_up(struct carrier *carrier, struct channel *channel)
{
    struct ph_named_host *named = channel->named;
    if (named->asked || ph_now_ms() < named->look_ms)
        return;
    if (!carrier->lookups) {
        if (ph_lookups_create(&carrier->lookups) < 0)
            return;
        watch(carrier, ph_lookups_fd(carrier->lookups), ABOUT_LOOKUPS);
    }
    named->asked = true;
    named->look_ms = ph_now_ms() + LOOKUP_AGAIN_MS;
    ph_lookups_ask(carrier->lookups, channel->number, named->endpoint);
}

/* The candidate to try (ph_keys_candidate). A handshake also fails with the right key if a node is
 * too busy, so every second attempt uses the key of the expected name. */
static unsigned key_turn(const struct channel *channel)
{
    unsigned tried = channel->keys_tried;
    if (!channel->name[0])
        return tried;
    return tried % 2 ? tried / 2 + 1 : 0;
}

static uint64_t keys_version(const struct carrier *carrier)
{
    return carrier->curve.keys ? ph_keys_version(carrier->curve.keys) : 0;
}

/* Connects the channel. If there is no descriptor, socket or key left, the channel stays
 * unconnected and loses its frames. Each frame tries to connect again. */
static void connect_channel(struct carrier *carrier, struct channel *channel)
{
    char name[64], endpoint[PH_ENDPOINT_MAX + 1];
    if (channel->again_ms > ph_now_ms() && channel->keys_version == keys_version(carrier))
        return;
    if (!channel->address.length) {
        look_up(carrier, channel);
        return;
    }
    ph_endpoint_format(&channel->address, endpoint);
    snprintf(name, sizeof name, "inproc://monitor-%u", carrier->monitors++);
    channel->dealer = zmq_socket(carrier->context, ZMQ_DEALER);
    if (!channel->dealer)
        return;
    set_common(channel->dealer, &channel->address);
    ph_socket_set(channel->dealer, ZMQ_IMMEDIATE, 1);
    ph_socket_set(channel->dealer, ZMQ_RECONNECT_IVL, RECONNECT_MS);
    ph_socket_set(channel->dealer, ZMQ_RECONNECT_IVL_MAX, 2000);
    ph_socket_set(channel->dealer, ZMQ_CONNECT_TIMEOUT,
                  channel->named ? ph_named_host_connect_ms(channel->named) : PH_CONNECT_MS);
    ph_socket_set(channel->dealer, ZMQ_TCP_MAXRT, UNACKNOWLEDGED_MS);
    int events = ZMQ_EVENT_HANDSHAKE_SUCCEEDED | ZMQ_EVENT_DISCONNECTED |
                 ZMQ_EVENT_CONNECT_RETRIED | ZMQ_EVENT_CLOSED | HANDSHAKE_FAILURES;
    channel->monitor =
        monitor_of(carrier, channel->dealer, name, events, ABOUT_CHANNEL + channel->number);
    bool has_key =
        ph_curve_connect(&carrier->curve, channel->dealer, channel->name, key_turn(channel));
    channel->lacks_key = !has_key && !channel->keys_tried;
    if (!has_key || !channel->monitor || zmq_connect(channel->dealer, endpoint) != 0) {
        hang_up(carrier, channel, 0);
        channel->keys_tried = 0; /* the list may have become shorter */
    }
    if (channel->dealer || channel->lacks_key)
        channel->fresh = carrier->fresh = true;
}

static void zmq_transport_open(void *transport, uint32_t number, const char *endpoint,
                               const char *name)
{
    struct carrier *carrier = transport;
    struct channel channel = {.number = number};
    memcpy(channel.name, name, strnlen(name, PH_NAME_MAX));
    char host[PH_ENDPOINT_MAX + 1], port[PH_PORT_TEXT];
    bool numeric = ph_endpoint_parse(endpoint, false, &channel.address, NULL) == 0;
    if (!numeric && !ph_endpoint_split(endpoint, host, port))
        return;
    if (!numeric) {
        channel.named = ph_named_host_create(&carrier->known, endpoint);
        channel.address.length = 0;
    }
    if (carrier->count == carrier->room) {
        carrier->room = carrier->room ? 2 * carrier->room : 16;
        carrier->channels =
            ph_realloc(carrier->channels, carrier->room * sizeof *carrier->channels);
    }
    connect_channel(carrier, &channel);
    carrier->channels[carrier->count++] = channel; /* stays sorted, because numbers only rise */
}

static void zmq_transport_close(void *transport, uint32_t number)
{
    struct carrier *carrier = transport;
    struct channel *channel = find_channel(carrier, number);
    if (!channel)
        return;
    hang_up(carrier, channel, 0);
    ph_probe_stop(&channel->probe);
    ph_free(channel->named);
    size_t after = carrier->count - (size_t)(channel - carrier->channels) - 1;
    memmove(channel, channel + 1, after * sizeof *channel);
    carrier->count--;
}

/* The name may have led to another node for a while, which keeps the connection open. */
static void zmq_transport_doubt(void *transport, uint32_t number)
{
    struct channel *channel = find_channel(transport, number);
    if (channel && channel->named && channel->named->reached)
        look_up(transport, channel);
}

static bool zmq_transport_may_run(void *transport, uint32_t number)
{
    const struct channel *channel = find_channel(transport, number);
    return channel && channel->probe.peer_may_run;
}

/* A frame may answer a node that has just returned, and has reached all others already. If this one
 * answered seconds later, they would drop one of the two from their view. So the socket is replaced
 * by one that connects at once. The first pauses of that one are too short to be ended. */
static void end_long_pause(struct carrier *carrier, struct channel *channel)
{
    if (channel->retry_ms && channel->retry_ms > ph_now_ms() + 2 * RECONNECT_MS)
        hang_up(carrier, channel, 0);
}

static void zmq_transport_transmit(void *transport, uint32_t number, const void *bytes,
                                   size_t length)
{
    struct carrier *carrier = transport;
    struct channel *channel = find_channel(carrier, number);
    if (channel)
        end_long_pause(carrier, channel);
    if (channel && !channel->dealer)
        connect_channel(carrier, channel);
    if (!channel || !channel->dealer)
        return;
    if (zmq_send(channel->dealer, bytes, length, ZMQ_DONTWAIT) >= 0)
        return;
    /* The socket may not have noticed yet that it is connected. */
    ph_socket_refresh(channel->dealer);
    int rc = zmq_send(channel->dealer, bytes, length, ZMQ_DONTWAIT);
    (void)rc; /* the frame is lost; the mesh sends it again */
}

/* ---- Waiting -------------------------------------------------------------------------------- */

/* Accepts and closes one waiting connection for which there is no descriptor. Otherwise libzmq
 * would try to accept it again and again without a pause. The spare descriptor makes room for
 * that. */
static void shed_one(struct carrier *carrier)
{
    if (carrier->spare < 0)
        carrier->spare = ph_fds_spare();
    if (ph_fds_have_room(PH_FDS_ALL))
        return;               /* a descriptor is free again */
    if (carrier->spare < 0) { /* another connection took the spare descriptor */
        ph_link_guard_cut_last(&carrier->guard);
        return;
    }
    close(carrier->spare);
    int fd = accept4(carrier->listener, NULL, NULL, SOCK_CLOEXEC);
    if (fd >= 0)
        close(fd);
    carrier->spare = ph_fds_spare();
}

static void take_close(struct carrier *carrier, int fd)
{
    struct channel *channel = find_channel(carrier, ph_link_guard_closed(&carrier->guard, fd));
    if (!channel)
        return;
    carrier->probe_ms = ph_now_ms();
    ph_probe_peer_closed(&channel->probe, carrier->probe_ms);
}

static void take_accepts(struct carrier *carrier, struct ph_mesh *mesh)
{
    int fd;
    for (unsigned event;
         carrier->accepts && (event = ph_socket_next_event(carrier->accepts, &fd));) {
        if (event == ZMQ_EVENT_ACCEPTED)
            ph_link_guard_accepted(&carrier->guard, fd);
        else if (event == ZMQ_EVENT_ACCEPT_FAILED && (fd == EMFILE || fd == ENFILE))
            shed_one(carrier);
        else if (event & BROKEN_HANDSHAKE)
            ph_mesh_cut_off(mesh, PH_MESH_HANDSHAKE, 1);
        else if (event != ZMQ_EVENT_ACCEPT_FAILED)
            take_close(carrier, fd);
    }
}

/* Reads only after a signal, because each look at a socket costs system calls. */
static void take_callers(struct carrier *carrier, struct ph_mesh *mesh)
{
    if (!carrier->called)
        return;
    carrier->called = false;
    ph_curve_answer(&carrier->curve, mesh);
    take_accepts(carrier, mesh);
}

static void turn_probe(struct carrier *carrier, struct ph_mesh *mesh, struct channel *channel)
{
    uint64_t now_ms = ph_now_ms();
    enum ph_probe_result result =
        ph_probe_turn(&channel->probe, carrier->epoll_fd, ABOUT_PROBES, now_ms);
    if (result == PH_PROBE_NOTHING_NEW)
        return;
    bool unanswered = channel->unanswered;
    channel->unanswered = false;
    if (result == PH_PROBE_REFUSED)
        ph_mesh_refused(mesh, channel->number, now_ms); /* may close channels */
    else if (unanswered)
        ph_mesh_unanswered(mesh, channel->number);
}

static void turn_probes(struct carrier *carrier, struct ph_mesh *mesh)
{
    for (size_t i = carrier->count; i-- > 0;)
        if (i < carrier->count)
            turn_probe(carrier, mesh, &carrier->channels[i]);
    carrier->probe_ms = 0;
    for (size_t i = 0; i < carrier->count; i++) {
        uint64_t due_ms = carrier->channels[i].probe.due_ms;
        if (due_ms && (!carrier->probe_ms || due_ms < carrier->probe_ms))
            carrier->probe_ms = due_ms;
    }
}

/* Milliseconds until the next turn of a probe; -1: all are idle. */
static int next_probe(const struct carrier *carrier)
{
    if (!carrier->probe_ms)
        return -1;
    uint64_t now_ms = ph_now_ms();
    return carrier->probe_ms > now_ms ? (int)(carrier->probe_ms - now_ms) : 0;
}

/* A handshake that ends without a word looks the same for each of these reasons. */
static const char no_key_fits[] =
    "none of the allowed keys is that of the node there, or it has no keys, or hangs";
static const char has_keys[] = "the node there has keys and this one has none, or it hangs";
static const char no_key[] =
    "this node allows the key of no other one: none was added, or all are revoked";

/* Hangs up, and says why. The first frame after a pause connects again. */
static void try_later(struct carrier *carrier, struct ph_mesh *mesh, struct channel *channel,
                      const char *why)
{
    hang_up(carrier, channel, 0);
    channel->again_ms = ph_now_ms() + KEYS_AGAIN_MS;
    channel->keys_version = keys_version(carrier);
    /* A node does not try its own key. */
    bool own = (why == no_key_fits || why == no_key) &&
               ph_probe_is_own(&channel->address, carrier->listener);
    ph_mesh_explain(mesh, channel->number, own ? "that is this node itself" : why, own);
    if (channel->named)
        channel->address = ph_named_host_next(channel->named);
}

/* A node whose key is not the expected one ends the handshake without a word, so the next key is
 * tried. Only with keys; a node without them refuses nobody. */
static void try_next_key(struct carrier *carrier, struct ph_mesh *mesh, struct channel *channel)
{
    struct ph_key next;
    hang_up(carrier, channel, 0);
    channel->keys_tried++;
    if (!ph_keys_candidate(carrier->curve.keys, channel->name, key_turn(channel), &next)) {
        channel->keys_tried = 0;
        try_later(carrier, mesh, channel, no_key_fits);
        return;
    }
    connect_channel(carrier, channel);
}

/* The channel has no connection. A host goes on to its next address, but from one that it has
 * reached only after a new attempt has failed: its node may have restarted, or ended, which the
 * probe finds out. */
static void note_unconnected(struct carrier *carrier, struct ph_mesh *mesh, struct channel *channel,
                             bool lost, bool attempt_failed)
{
    bool probes = !channel->named || channel->named->reached;
    bool goes_on = channel->named && (attempt_failed || !channel->named->reached);
    if (probes) {
        carrier->probe_ms = ph_now_ms();
        ph_probe_start(&channel->probe, &channel->address, lost, carrier->probe_ms);
    }
    if (!goes_on) {
        channel->unanswered |= attempt_failed;
        return;
    }
    hang_up(carrier, channel, 0);
    channel->address = ph_named_host_next(channel->named);
    if (!channel->address.length)
        ph_mesh_explain(mesh, channel->number, "no address of that host answers", true);
    connect_channel(carrier, channel);
}

struct answering {
    struct carrier *carrier;
    struct ph_mesh *mesh;
};

static void take_addresses(void *arg, uint32_t number, const struct ph_addresses *addresses)
{
    const struct answering *answering = arg;
    struct carrier *carrier = answering->carrier;
    struct channel *channel = find_channel(carrier, number);
    if (!channel)
        return;
    if (!addresses->count)
        ph_mesh_explain(answering->mesh, number, addresses->why, false);
    if (!ph_named_host_learn(channel->named, addresses, &channel->address)) {
        hang_up(carrier, channel, 0);
        channel->address = ph_named_host_next(channel->named);
        if (channel->address.length)
            connect_channel(carrier, channel);
    }
    for (unsigned i = 0; ph_addresses_may_be_shared(addresses) && i < addresses->count; i++) {
        char endpoint[PH_ENDPOINT_MAX + 1];
        ph_endpoint_format(&addresses->list[i], endpoint);
        ph_mesh_resolved(answering->mesh, number, endpoint, ph_now_ms());
    }
}

/* Returns the milliseconds until the next look at the lookups; -1: there are none. */
static int take_lookups(struct carrier *carrier, struct ph_mesh *mesh)
{
    struct answering answering = {carrier, mesh};
    return carrier->lookups ? ph_lookups_turn(carrier->lookups, take_addresses, &answering) : -1;
}

static const char *refusal_text(const struct carrier *carrier, unsigned event)
{
    if (event == ZMQ_EVENT_HANDSHAKE_FAILED_AUTH)
        return "the node there does not allow the key of this one";
    return carrier->curve.keys ? no_key_fits : has_keys;
}

static void take_events(struct carrier *carrier, struct ph_mesh *mesh, uint32_t number)
{
    struct channel *channel = find_channel(carrier, number);
    if (channel && channel->lacks_key) {
        channel->lacks_key = false;
        try_later(carrier, mesh, channel, no_key);
        return;
    }
    if (!channel || !channel->monitor)
        return;
    unsigned last = 0, failure = 0;
    bool lost = false, attempt_failed = false;
    int value;
    for (unsigned event; (event = ph_socket_next_event(channel->monitor, &value)); last = event) {
        lost |= event == ZMQ_EVENT_DISCONNECTED;
        if (event & HANDSHAKE_FAILURES)
            failure = event;
        if (event & (ZMQ_EVENT_CLOSED | ZMQ_EVENT_HANDSHAKE_SUCCEEDED))
            attempt_failed = event == ZMQ_EVENT_CLOSED;
        channel->retry_ms = event == ZMQ_EVENT_CONNECT_RETRIED ? ph_now_ms() + (unsigned)value : 0;
    }
    if (!last)
        return;
    if (failure == ZMQ_EVENT_HANDSHAKE_FAILED_NO_DETAIL && carrier->curve.keys) {
        try_next_key(carrier, mesh, channel);
        return;
    }
    if (failure && failure != ZMQ_EVENT_HANDSHAKE_FAILED_NO_DETAIL) {
        /* libzmq never connects a socket again that was refused. */
        try_later(carrier, mesh, channel, refusal_text(carrier, failure));
        return;
    }
    if (failure)
        ph_mesh_explain(mesh, number, has_keys, false);
    ph_socket_refresh(channel->dealer);
    if (last != ZMQ_EVENT_HANDSHAKE_SUCCEEDED) {
        note_unconnected(carrier, mesh, channel, lost, attempt_failed);
        return;
    }
    bool expected = !channel->name[0] || key_turn(channel) == 0;
    if (channel->named)
        ph_named_host_reached(channel->named, &carrier->known, &channel->address, expected);
    ph_probe_stop(&channel->probe);
    channel->unanswered = false;
    ph_mesh_connected(mesh, number, ph_now_ms());
}

static void pass_frame(struct carrier *carrier, struct ph_mesh *mesh, zmq_msg_t *body)
{
    uint64_t now_ms = ph_now_ms();
    const void *bytes = zmq_msg_data(body);
    size_t length = zmq_msg_size(body);
    uint32_t number = carrier->curve.keys
                          ? ph_mesh_receive_from(mesh, ph_curve_sender(&carrier->curve, body),
                                                 bytes, length, now_ms)
                          : ph_mesh_receive(mesh, bytes, length, now_ms);
    if (!number ||
        !ph_link_guard_trust(&carrier->guard, zmq_msg_get(body, ZMQ_SRCFD), number, now_ms))
        return;
    struct channel *channel = find_channel(carrier, number);
    if (channel)
        channel->probe.peer_may_run = true;
}

/* Receives one message; false: there is none. A valid one has exactly two parts, an identity and a
 * body. */
static bool receive_one(struct carrier *carrier, struct ph_mesh *mesh)
{
    zmq_msg_t part;
    zmq_msg_init(&part);
    bool got = zmq_msg_recv(&part, carrier->router, ZMQ_DONTWAIT) >= 0;
    if (got)
        ph_link_guard_brought(&carrier->guard, zmq_msg_get(&part, ZMQ_SRCFD));
    bool framed = got && zmq_msg_more(&part) &&
                  zmq_msg_recv(&part, carrier->router, ZMQ_DONTWAIT) >= 0 && !zmq_msg_more(&part);
    if (framed)
        pass_frame(carrier, mesh, &part);
    else if (got)
        ph_mesh_receive(mesh, "", 0, ph_now_ms());
    while (got && zmq_msg_more(&part))
        got = zmq_msg_recv(&part, carrier->router, ZMQ_DONTWAIT) >= 0;
    zmq_msg_close(&part);
    return got;
}

static void take_first_events(struct carrier *carrier, struct ph_mesh *mesh)
{
    carrier->fresh = false;
    for (size_t i = carrier->count; i-- > 0;) {
        if (i < carrier->count && carrier->channels[i].fresh) {
            carrier->channels[i].fresh = false;
            take_events(carrier, mesh, carrier->channels[i].number);
        }
    }
}

static void watch_extra(struct carrier *carrier, int extra_fd)
{
    if (extra_fd == carrier->extra_fd)
        return;
    if (carrier->extra_fd >= 0)
        epoll_ctl(carrier->epoll_fd, EPOLL_CTL_DEL, carrier->extra_fd, NULL);
    carrier->extra_fd = extra_fd;
    if (extra_fd >= 0)
        watch(carrier, extra_fd, ABOUT_EXTRA);
}

static void zmq_transport_wait(void *transport, struct ph_mesh *mesh, int extra_fd, int timeout_ms)
{
    struct carrier *carrier = transport;
    struct epoll_event events[EVENTS_PER_WAIT];
    watch_extra(carrier, extra_fd);
    if (carrier->fresh)
        take_first_events(carrier, mesh);
    take_callers(carrier, mesh);
    timeout_ms = ph_sooner_ms(timeout_ms, ph_link_guard_look(&carrier->guard, ph_now_ms()));
    ph_mesh_cut_off(mesh, PH_MESH_LIMIT, carrier->guard.cut);
    carrier->guard.cut = 0;
    timeout_ms = ph_sooner_ms(timeout_ms, take_lookups(carrier, mesh));
    timeout_ms = ph_sooner_ms(timeout_ms, next_probe(carrier));
    bool hurry = carrier->more || carrier->fresh;
    int count = epoll_wait(carrier->epoll_fd, events, EVENTS_PER_WAIT, hurry ? 0 : timeout_ms);
    for (int i = 0; i < count; i++) {
        if (events[i].data.u64 == ABOUT_ACCEPTS || events[i].data.u64 == ABOUT_GATE) {
            carrier->called = true;
        } else if (events[i].data.u64 == ABOUT_PROBES) {
            carrier->probe_ms = ph_now_ms();
        } else if (events[i].data.u64 >= ABOUT_CHANNEL) {
            take_events(carrier, mesh, (uint32_t)(events[i].data.u64 - ABOUT_CHANNEL));
        }
    }
    take_callers(carrier, mesh);
    if (next_probe(carrier) == 0)
        turn_probes(carrier, mesh);
    if (count == 1 && events[0].data.u64 == ABOUT_WAKE && !carrier->more)
        return; /* a frame waits to be sent, and a look at the router costs system calls */
    /* Reads until nothing is left, because the descriptor signals changes and not a state. */
    int taken = 0;
    while (taken < FRAMES_PER_WAIT && receive_one(carrier, mesh))
        taken++;
    carrier->more = taken == FRAMES_PER_WAIT;
}

static int zmq_transport_listener(const void *transport)
{
    return ((const struct carrier *)transport)->listener;
}

const struct ph_transport *ph_link_zmq(void)
{
    static const struct ph_transport transport = {
        .start = zmq_transport_start,
        .check = zmq_transport_check,
        .open = zmq_transport_open,
        .close = zmq_transport_close,
        .doubt = zmq_transport_doubt,
        .may_run = zmq_transport_may_run,
        .transmit = zmq_transport_transmit,
        .wait = zmq_transport_wait,
        .listener = zmq_transport_listener,
        .stop = zmq_transport_stop,
    };
    return &transport;
}
