#include "ipc/link/link_probe.h"

#include <errno.h>
#include <ifaddrs.h>
#include <netinet/in.h>
#include <poll.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

enum {
    AGAIN_MS = 2,      /* first pause between two connects; it doubles */
    AGAIN_MAX_MS = 64, /* last pause; later the retries of libzmq tell */
};

static void disconnect(struct ph_probe *probe)
{
    if (probe->connecting)
        close(probe->fd);
    probe->connecting = false;
}

void ph_probe_start(struct ph_probe *probe, const struct ph_endpoint *address, bool lost,
                    uint64_t now_ms)
{
    disconnect(probe);
    probe->address = *address;
    probe->due_ms = now_ms;
    if (lost)
        probe->pause_ms = AGAIN_MS;
}

void ph_probe_stop(struct ph_probe *probe)
{
    disconnect(probe);
    probe->due_ms = probe->pause_ms = probe->refused_ms = 0;
}

/* A close may be late, if a packet is lost. One that comes long after a refusal is that of a node
 * that has outlived it: a proxy, or an older version, closes what the node gives up. */
void ph_probe_peer_closed(struct ph_probe *probe, uint64_t now_ms)
{
    if (probe->refused_ms && now_ms - probe->refused_ms > PH_PROBE_MS)
        return;
    probe->peer_may_run = false;
    if (probe->refused_ms && !probe->connecting)
        probe->due_ms = now_ms;
}

/* Returns 0 or an errno, as connect does. The event comes once, since a program that is being
 * started may hold a copy of the descriptor beyond its close. */
static int begin_connect(struct ph_probe *probe, int epoll_fd, uint64_t about)
{
    const struct ph_endpoint *to = &probe->address;
    const struct linger abort = {.l_onoff = 1};
    struct epoll_event event = {.events = EPOLLOUT | EPOLLONESHOT, .data.u64 = about};
    probe->fd = socket(to->address.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (probe->fd < 0)
        return errno;
    probe->connecting = true;
    (void)setsockopt(probe->fd, SOL_SOCKET, SO_LINGER, &abort, sizeof abort);
    if (connect(probe->fd, (const struct sockaddr *)&to->address, to->length) == 0)
        return 0;
    if (errno != EINPROGRESS || epoll_ctl(epoll_fd, EPOLL_CTL_ADD, probe->fd, &event) < 0)
        return errno;
    return EINPROGRESS;
}

static int connect_result(int fd)
{
    struct pollfd polled = {.fd = fd, .events = POLLOUT};
    int error = EINPROGRESS;
    socklen_t size = sizeof error;
    if (poll(&polled, 1, 0) == 1)
        getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size);
    return error;
}

enum ph_probe_result ph_probe_turn(struct ph_probe *probe, int epoll_fd, uint64_t about,
                                   uint64_t now_ms)
{
    int error;
    if (probe->connecting) {
        error = connect_result(probe->fd);
    } else if (probe->due_ms && probe->due_ms <= now_ms) {
        error = begin_connect(probe, epoll_fd, about);
        probe->due_ms = now_ms + PH_PROBE_MS;
    } else {
        return PH_PROBE_NOTHING_NEW;
    }
    if (error == EINPROGRESS && now_ms < probe->due_ms)
        return PH_PROBE_NOTHING_NEW;
    disconnect(probe);
    probe->due_ms = probe->pause_ms ? now_ms + probe->pause_ms : 0;
    probe->pause_ms = probe->pause_ms < AGAIN_MAX_MS ? 2 * probe->pause_ms : 0;
    if (error != ECONNREFUSED)
        return PH_PROBE_NOT_REFUSED;
    if (!probe->peer_may_run)
        ph_probe_stop(probe);
    else if (!probe->refused_ms)
        probe->refused_ms = now_ms;
    return PH_PROBE_REFUSED;
}

/* An IPv4 address is mapped, so that both kinds compare. */
static struct in6_addr host_of(const struct ph_endpoint *endpoint)
{
    const void *address = &endpoint->address;
    if (endpoint->address.ss_family == AF_INET6)
        return ((const struct sockaddr_in6 *)address)->sin6_addr;
    return (struct in6_addr){
        .s6_addr32 = {0, 0, htonl(0xffff), ((const struct sockaddr_in *)address)->sin_addr.s_addr}};
}

static bool is_same_host(const struct ph_endpoint *a, const struct ph_endpoint *b)
{
    struct in6_addr one = host_of(a), other = host_of(b);
    return IN6_ARE_ADDR_EQUAL(&one, &other);
}

static bool is_local(const struct ph_endpoint *address)
{
    struct ifaddrs *all;
    bool found = false;
    if (getifaddrs(&all) < 0)
        return false;
    for (const struct ifaddrs *at = all; at && !found; at = at->ifa_next) {
        struct ph_endpoint local = {0};
        if (!at->ifa_addr || at->ifa_addr->sa_family != address->address.ss_family)
            continue;
        memcpy(&local.address, at->ifa_addr, address->length);
        found = is_same_host(&local, address);
    }
    freeifaddrs(all);
    return found;
}

bool ph_probe_is_own(const struct ph_endpoint *address, int listener)
{
    struct ph_endpoint own = {.length = sizeof own.address};
    if (getsockname(listener, (struct sockaddr *)&own.address, &own.length) < 0 ||
        ph_endpoint_port(&own) != ph_endpoint_port(address))
        return false;
    struct in6_addr host = host_of(&own);
    bool takes_any = own.address.ss_family == AF_INET6
                         ? IN6_IS_ADDR_UNSPECIFIED(&host)
                         : !host.s6_addr32[3] && address->address.ss_family == AF_INET;
    return takes_any ? ph_endpoint_is_loopback(address) || is_local(address)
                     : is_same_host(&own, address);
}
