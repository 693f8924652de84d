#include "ipc/link/link_socket.h"

#include <errno.h>
#include <string.h>
#include <sys/epoll.h>
#include <zmq.h>

#include "engine/base/base.h"
#include "engine/base/tsan.h"
#include "ipc/link/mesh.h"

enum {
    FRAME_BYTES_MAX = 128 * 1024, /* largest part; the frames of the mesh are shorter */
    SEND_HWM = 2 * PH_MESH_FRAMES_MAX,
    RECEIVE_HWM = 1000,
    /* The pings of libzmq find the dead connections that TCP does not. They are rare, because each
       costs two packets. */
    PING_MS = 30000,
    PONG_MS = 3000,
};

void ph_socket_set(void *socket, int option, int value)
{
    ph_assert(zmq_setsockopt(socket, option, &value, sizeof value) == 0);
}

void ph_socket_set_common(void *socket, const struct ph_endpoint *address)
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

void ph_socket_refresh(void *socket)
{
    int events = 0;
    size_t size = sizeof events;
    int rc = zmq_getsockopt(socket, ZMQ_EVENTS, &events, &size);
    (void)rc; /* only the side effect of the call is needed */
}

/* ThreadSanitizer does not see libzmq close its descriptors. If it saw them used here, it would
 * report a race with whoever gets the same number next. */
static int control(int epoll_fd, int operation, void *socket, struct epoll_event *event)
{
    int fd = -1;
    size_t size = sizeof fd;
    if (zmq_getsockopt(socket, ZMQ_FD, &fd, &size) != 0)
        return -errno;
    PH_TSAN_IGNORE_BEGIN();
    int rc = epoll_ctl(epoll_fd, operation, fd, event) < 0 ? -errno : 0;
    PH_TSAN_IGNORE_END();
    return rc;
}

int ph_socket_watch(int epoll_fd, void *socket, uint64_t about)
{
    struct epoll_event event = {.events = EPOLLIN, .data.u64 = about};
    return control(epoll_fd, EPOLL_CTL_ADD, socket, &event);
}

void ph_socket_unwatch(int epoll_fd, void *socket)
{
    control(epoll_fd, EPOLL_CTL_DEL, socket, NULL);
}

int ph_socket_watch_fd(int epoll_fd, int fd, uint64_t about)
{
    /* Each write to the waking descriptor is an edge, so it need not be read. */
    uint32_t events = about == PH_ABOUT_WAKE ? EPOLLIN | EPOLLET : EPOLLIN;
    struct epoll_event event = {.events = events, .data.u64 = about};
    return epoll_ctl(epoll_fd, EPOLL_CTL_ADD, fd, &event) < 0 ? -errno : 0;
}

void *ph_socket_monitor(void *context, void *socket, const char *name, int events)
{
    if (zmq_socket_monitor(socket, name, events) != 0)
        return NULL;
    void *monitor = zmq_socket(context, ZMQ_PAIR);
    if (!monitor)
        return NULL;
    ph_socket_set(monitor, ZMQ_LINGER, 0);
    /* No limit: a lost event would leave a connection unguarded. */
    ph_socket_set(monitor, ZMQ_RCVHWM, 0);
    (void)zmq_connect(monitor, name); /* within the process, to a name that is bound above */
    return monitor;
}

unsigned ph_socket_next_event(void *monitor, int *value)
{
    uint16_t event = 0;
    uint32_t number = 0;
    zmq_msg_t part;
    zmq_msg_init(&part);
    int more = zmq_msg_recv(&part, monitor, ZMQ_DONTWAIT) >= 0;
    if (more && zmq_msg_size(&part) >= sizeof event + sizeof number) {
        memcpy(&event, zmq_msg_data(&part), sizeof event);
        memcpy(&number, (char *)zmq_msg_data(&part) + sizeof event, sizeof number);
    }
    while (more && zmq_msg_more(&part))
        more = zmq_msg_recv(&part, monitor, ZMQ_DONTWAIT) >= 0;
    zmq_msg_close(&part);
    *value = (int)number;
    return event;
}
