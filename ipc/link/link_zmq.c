/* The transport over ZeroMQ (link_zmq.h). All sockets and their monitors are watched with one epoll
 * descriptor. ZeroMQ signals changes and not states, so whatever is readable has to be read until
 * nothing is left. */
#include "ipc/link/link_zmq.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <sys/epoll.h>
#include <unistd.h>
#include <zmq.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/fds.h"
#include "engine/base/waiter.h"
#include "engine/spec/endpoint.h"
#include "ipc/link/link_channels.h"
#include "ipc/link/link_curve.h"
#include "ipc/link/link_guard.h"
#include "ipc/link/link_listen.h"
#include "ipc/link/link_socket.h"

enum {
    SOCKETS_MAX = 4096, /* each channel needs three */
    FDS_TO_START = 8,   /* for libzmq's threads, and its first socket */
    FRAMES_PER_WAIT = 256,
    EVENTS_PER_WAIT = 32,
};

struct carrier {
    void *context, *router, *accepts; /* accepts: monitor of the router */
    struct ph_link_guard guard;
    struct ph_curve curve;
    struct ph_channels channels;
    int listener; /* copy of the listening descriptor */
    int spare;    /* see shed_one() */
    int epoll_fd, wake_fd, extra_fd;
    bool more;   /* the last wait left frames unread */
    bool called; /* the gate or the monitor of the router may have something to read */
};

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
    ph_socket_set_common(carrier->router, address);
    ph_curve_listen(&carrier->curve, carrier->router);
    carrier->accepts =
        ph_socket_monitor(carrier->context, carrier->router, "inproc://accepts",
                          ZMQ_EVENT_ACCEPTED | ZMQ_EVENT_ACCEPT_FAILED | ZMQ_EVENT_DISCONNECTED |
                              ZMQ_EVENT_CLOSED | PH_BROKEN_HANDSHAKE);
    if (carrier->accepts)
        ph_socket_watch(carrier->epoll_fd, carrier->accepts, PH_ABOUT_ACCEPTS);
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
    return ph_socket_watch(carrier->epoll_fd, carrier->router, PH_ABOUT_ROUTER);
}

static void zmq_transport_stop(void *transport)
{
    struct carrier *carrier = transport;
    ph_channels_fini(&carrier->channels);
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
    if (!ph_fds_are_free(PH_FDS_ALL, FDS_TO_START)) /* libzmq would abort */
        return ph_error_set(error, PH_ELIMIT, "too few descriptors are left for the links: %s",
                            PH_FDS_CURE);
    struct carrier *carrier = ph_alloc(sizeof *carrier);
    carrier->wake_fd = setup->wake_fd;
    carrier->called = true; /* a socket signals nothing before it was read once */
    carrier->extra_fd = carrier->listener = -1;
    carrier->spare = ph_fds_spare();
    carrier->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
    carrier->context = zmq_ctx_new();
    ph_assert(carrier->context && carrier->epoll_fd >= 0);
    zmq_ctx_set(carrier->context, ZMQ_MAX_SOCKETS, SOCKETS_MAX);
    rc = ph_socket_watch_fd(carrier->epoll_fd, carrier->wake_fd, PH_ABOUT_WAKE);
    if (rc == 0)
        rc = ph_curve_start(&carrier->curve, carrier->context, setup->keys, error);
    if (rc == 0 && carrier->curve.gate)
        rc = ph_socket_watch(carrier->epoll_fd, carrier->curve.gate, PH_ABOUT_GATE);
    if (rc == 0)
        rc = bind_router(carrier, &address, endpoint, error);
    if (rc != 0) {
        zmq_transport_stop(carrier);
        return rc;
    }
    carrier->channels = (struct ph_channels){
        .context = carrier->context,
        .curve = &carrier->curve,
        .epoll_fd = carrier->epoll_fd,
        .listener = carrier->listener,
    };
    *transport = carrier;
    return 0;
}

static struct ph_channels *channels_of(void *transport)
{
    return &((struct carrier *)transport)->channels;
}

static void zmq_transport_open(void *transport, uint32_t number, const char *endpoint,
                               const char *name)
{
    ph_channels_open(channels_of(transport), number, endpoint, name);
}

static void zmq_transport_close(void *transport, uint32_t number)
{
    ph_channels_close(channels_of(transport), number);
}

static void zmq_transport_doubt(void *transport, uint32_t number)
{
    ph_channels_doubt(channels_of(transport), number);
}

static bool zmq_transport_may_run(void *transport, uint32_t number)
{
    return ph_channels_may_run(channels_of(transport), number);
}

static void zmq_transport_transmit(void *transport, uint32_t number, const void *bytes,
                                   size_t length)
{
    ph_channels_transmit(channels_of(transport), number, bytes, length);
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

static void take_accepts(struct carrier *carrier, struct ph_mesh *mesh)
{
    int fd;
    for (unsigned event;
         carrier->accepts && (event = ph_socket_next_event(carrier->accepts, &fd));) {
        if (event == ZMQ_EVENT_ACCEPTED)
            ph_link_guard_accepted(&carrier->guard, fd);
        else if (event == ZMQ_EVENT_ACCEPT_FAILED && (fd == EMFILE || fd == ENFILE))
            shed_one(carrier);
        else if (event & PH_BROKEN_HANDSHAKE)
            ph_mesh_cut_off(mesh, PH_MESH_HANDSHAKE, 1);
        else if (event != ZMQ_EVENT_ACCEPT_FAILED)
            ph_channels_peer_closed(&carrier->channels, ph_link_guard_closed(&carrier->guard, fd));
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

static void pass_frame(struct carrier *carrier, struct ph_mesh *mesh, zmq_msg_t *body)
{
    uint64_t now_ms = ph_now_ms();
    const void *bytes = zmq_msg_data(body);
    size_t length = zmq_msg_size(body);
    uint32_t number = carrier->curve.keys
                          ? ph_mesh_receive_from(mesh, ph_curve_sender(&carrier->curve, body),
                                                 bytes, length, now_ms)
                          : ph_mesh_receive(mesh, bytes, length, now_ms);
    if (number &&
        ph_link_guard_trust(&carrier->guard, zmq_msg_get(body, ZMQ_SRCFD), number, now_ms))
        ph_channels_peer_sends(&carrier->channels, number);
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

static void watch_extra(struct carrier *carrier, int extra_fd)
{
    if (extra_fd == carrier->extra_fd)
        return;
    if (carrier->extra_fd >= 0)
        epoll_ctl(carrier->epoll_fd, EPOLL_CTL_DEL, carrier->extra_fd, NULL);
    carrier->extra_fd = extra_fd;
    if (extra_fd >= 0)
        ph_socket_watch_fd(carrier->epoll_fd, extra_fd, PH_ABOUT_EXTRA);
}

static void zmq_transport_wait(void *transport, struct ph_mesh *mesh, int extra_fd, int timeout_ms)
{
    struct carrier *carrier = transport;
    struct epoll_event events[EVENTS_PER_WAIT];
    watch_extra(carrier, extra_fd);
    ph_channels_take_first_events(&carrier->channels, mesh);
    take_callers(carrier, mesh);
    timeout_ms = ph_sooner_ms(timeout_ms, ph_link_guard_look(&carrier->guard, ph_now_ms()));
    ph_mesh_cut_off(mesh, PH_MESH_LIMIT, carrier->guard.cut);
    carrier->guard.cut = 0;
    timeout_ms = ph_sooner_ms(timeout_ms, ph_channels_look(&carrier->channels, mesh));
    bool probed = false;
    int count =
        epoll_wait(carrier->epoll_fd, events, EVENTS_PER_WAIT, carrier->more ? 0 : timeout_ms);
    for (int i = 0; i < count; i++) {
        if (events[i].data.u64 == PH_ABOUT_ACCEPTS || events[i].data.u64 == PH_ABOUT_GATE) {
            carrier->called = true;
        } else if (events[i].data.u64 == PH_ABOUT_PROBES) {
            probed = true;
        } else if (events[i].data.u64 >= PH_ABOUT_CHANNEL) {
            ph_channels_take_events(&carrier->channels, mesh,
                                    (uint32_t)(events[i].data.u64 - PH_ABOUT_CHANNEL));
        }
    }
    take_callers(carrier, mesh);
    ph_channels_turn_probes(&carrier->channels, mesh, probed);
    if (count == 1 && events[0].data.u64 == PH_ABOUT_WAKE && !carrier->more)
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
