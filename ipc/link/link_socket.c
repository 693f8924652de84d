#include "ipc/link/link_socket.h"

#include <errno.h>
#include <string.h>
#include <sys/epoll.h>
#include <zmq.h>

#include "engine/base/base.h"
#include "engine/base/tsan.h"

void ph_socket_set(void *socket, int option, int value)
{
    ph_assert(zmq_setsockopt(socket, option, &value, sizeof value) == 0);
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
