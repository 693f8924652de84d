#include "ipc/link/link_probe.h"

#include <errno.h>
#include <ifaddrs.h>
#include <netinet/in.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

enum { PROBE_MS = 3 }; /* longest wait for the result of a connect */

/* Result of a connect in progress, after a short wait; 0: not known yet, or connected. */
static int connect_error(int fd)
{
    struct pollfd polled = {.fd = fd, .events = POLLOUT};
    int error = 0;
    socklen_t size = sizeof error;
    if (poll(&polled, 1, PROBE_MS) == 1)
        getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size);
    return error;
}

bool ph_probe_is_refused(const struct ph_endpoint *address)
{
    int fd = socket(address->address.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0)
        return false;
    const struct linger abort = {.l_onoff = 1};
    int rc = setsockopt(fd, SOL_SOCKET, SO_LINGER, &abort, sizeof abort);
    (void)rc;
    int error = 0;
    if (connect(fd, (const struct sockaddr *)&address->address, address->length) < 0)
        error = errno == EINPROGRESS ? connect_error(fd) : errno;
    close(fd);
    return error == ECONNREFUSED;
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
