/* Checks the accepted connections of the links (link_guard.h), with the byte counts that the kernel
 * has of them. */
#include "ipc/link/link_guard.h"

#include <fcntl.h>
#include <linux/tcp.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "engine/base/alloc.h"
#include "engine/base/fds.h"
#include "engine/spec/endpoint.h"
#include "ipc/link/mesh.h"

/* Of <netinet/tcp.h>, which cannot be included beside the header of the kernel. */
enum { STATE_CLOSE_WAIT = 8 };

void ph_link_guard_init(struct ph_link_guard *guard, uint16_t port)
{
    *guard = (struct ph_link_guard){.port = port, .most = 2 * PH_MESH_PEERS_MAX};
    /* The other half of the descriptors is for everything else. */
    if (ph_fds_limit() / 2 < guard->most)
        guard->most = ph_fds_limit() / 2;
}

static void release(struct ph_guarded *connection)
{
    if (connection->copy >= 0)
        close(connection->copy);
    connection->copy = -1;
    connection->channel = 0;
}

void ph_link_guard_fini(struct ph_link_guard *guard)
{
    for (size_t i = 0; i < guard->count; i++)
        release(&guard->connections[i]);
    ph_free(guard->connections);
}

/* Is it a TCP socket with the node's port? If the descriptor was reused for such a socket, closing
 * it only affects another caller, which connects again. */
static bool is_ours(const struct ph_link_guard *guard, int fd)
{
    struct sockaddr_storage address = {0};
    socklen_t size = sizeof address;
    if (getsockname(fd, (struct sockaddr *)&address, &size) < 0)
        return false;
    if (address.ss_family == AF_INET)
        return ((struct sockaddr_in *)&address)->sin_port == guard->port;
    return address.ss_family == AF_INET6 &&
           ((struct sockaddr_in6 *)&address)->sin6_port == guard->port;
}

/* Without a linger time the close resets the connection, so that a blocked sender notices it. */
static void cut(struct ph_link_guard *guard, int fd)
{
    const struct linger reset = {.l_onoff = 1};
    if (!is_ours(guard, fd))
        return;
    (void)setsockopt(fd, SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
    if (shutdown(fd, SHUT_RDWR) == 0)
        guard->cut++;
}

/* Searches from the end: if a descriptor was reused, its newest connection is the live one. */
static struct ph_guarded *find(struct ph_link_guard *guard, int fd)
{
    for (size_t i = guard->count; i-- > 0;)
        if (guard->connections[i].fd == fd)
            return &guard->connections[i];
    return NULL;
}

/* Where the connection comes from. */
static struct in6_addr origin(int fd)
{
    struct ph_endpoint peer = {.length = sizeof peer.address};
    struct in6_addr from = {0};
    if (getpeername(fd, (struct sockaddr *)&peer.address, &peer.length) < 0 ||
        ph_endpoint_is_loopback(&peer))
        return from;
    if (peer.address.ss_family == AF_INET6)
        return ((struct sockaddr_in6 *)&peer.address)->sin6_addr;
    memcpy(&from.s6_addr[12], &((struct sockaddr_in *)&peer.address)->sin_addr, 4);
    memset(&from.s6_addr[10], 0xff, 2);
    return from;
}

static bool host_has_too_many(const struct ph_link_guard *guard, const struct in6_addr *from)
{
    size_t count = 0;
    for (size_t i = 0; i < guard->count; i++)
        count += IN6_ARE_ADDR_EQUAL(&guard->connections[i].from, from) != 0;
    return count >= PH_GUARD_PER_HOST && !IN6_IS_ADDR_UNSPECIFIED(from);
}

void ph_link_guard_accepted(struct ph_link_guard *guard, int fd)
{
    ph_link_guard_closed(guard, fd); /* an older connection with this descriptor is closed */
    struct in6_addr from = origin(fd);
    if (guard->count >= guard->most || !ph_fds_fit(fd, PH_FDS_LINKS) ||
        host_has_too_many(guard, &from)) {
        cut(guard, fd);
        return;
    }
    if (guard->count == guard->room) {
        guard->room = guard->room ? 2 * guard->room : 16;
        guard->connections =
            ph_realloc(guard->connections, guard->room * sizeof *guard->connections);
    }
    guard->connections[guard->count++] = (struct ph_guarded){.fd = fd, .copy = -1, .from = from};
    if (guard->look_at > guard->looked_ms + PH_GUARD_CALM_MS)
        guard->look_at = guard->looked_ms + PH_GUARD_CALM_MS;
}

/* Zeros: not known. */
static struct tcp_info info_of(int fd)
{
    struct tcp_info info = {0};
    socklen_t size = sizeof info;
    (void)getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size);
    return info;
}

uint32_t ph_link_guard_closed(struct ph_link_guard *guard, int fd)
{
    struct ph_guarded *connection = find(guard, fd);
    if (!connection)
        return 0;
    bool by_peer =
        connection->copy >= 0 && info_of(connection->copy).tcpi_state == STATE_CLOSE_WAIT;
    uint32_t channel = by_peer ? connection->channel : 0;
    release(connection);
    *connection = guard->connections[--guard->count];
    return channel;
}

void ph_link_guard_cut_last(struct ph_link_guard *guard)
{
    size_t at = guard->count;
    while (at && guard->connections[at - 1].trusted_ms)
        at--;
    if (at)
        cut(guard, guard->connections[at - 1].fd);
}

void ph_link_guard_brought(struct ph_link_guard *guard, int fd)
{
    struct ph_guarded *connection = find(guard, fd);
    if (connection)
        connection->brought = true;
}

static int copy_of(const struct ph_link_guard *guard, int fd)
{
    if (!is_ours(guard, fd)) /* closing the copy of a file would end the locks on it */
        return -1;
    int copy = fcntl(fd, F_DUPFD_CLOEXEC, 0);
    if (copy < 0 || (ph_fds_fit(copy, PH_FDS_LINKS) && is_ours(guard, copy)))
        return copy;
    close(copy);
    return -1;
}

bool ph_link_guard_trust(struct ph_link_guard *guard, int fd, uint32_t channel, uint64_t now_ms)
{
    struct ph_guarded *connection = find(guard, fd);
    if (!connection)
        return false;
    connection->trusted_ms = now_ms + PH_GUARD_TRUST_MS;
    if (connection->channel == channel)
        return false;
    /* The end of a connection that the peer has given up says nothing about the peer. */
    for (size_t i = 0; i < guard->count; i++)
        if (guard->connections[i].channel == channel)
            release(&guard->connections[i]);
    connection->channel = channel;
    if (connection->copy < 0)
        connection->copy = copy_of(guard, fd);
    return true;
}

/* Returns the milliseconds after which the connection needs its next check. */
static uint64_t check(struct ph_link_guard *guard, struct ph_guarded *connection, uint64_t now_ms)
{
    if (connection->trusted_ms > now_ms + PH_GUARD_CALM_MS)
        return connection->trusted_ms - now_ms;
    uint64_t taken = info_of(connection->fd).tcpi_bytes_received;
    if (connection->brought || taken < connection->base)
        connection->base = taken;
    connection->brought = false;
    if (taken - connection->base > PH_GUARD_BYTES)
        cut(guard, connection->fd);
    return taken - connection->base > PH_GUARD_SUSPECT_BYTES ? PH_GUARD_ALERT_MS : PH_GUARD_CALM_MS;
}

int ph_link_guard_look(struct ph_link_guard *guard, uint64_t now_ms)
{
    if (guard->count == 0)
        return -1;
    if (now_ms < guard->look_at)
        return (int)(guard->look_at - now_ms);
    uint64_t pause_ms = PH_GUARD_TRUST_MS;
    for (size_t i = 0; i < guard->count; i++) {
        uint64_t again_ms = check(guard, &guard->connections[i], now_ms);
        pause_ms = again_ms < pause_ms ? again_ms : pause_ms;
    }
    guard->looked_ms = now_ms;
    guard->look_at = now_ms + pause_ms;
    return (int)pause_ms;
}
