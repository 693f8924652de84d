/* Sends and receives the datagrams of discovery.h, and passes new nodes to the mesh. */
#include "ipc/link/discovery.h"

#include <errno.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/pack.h"
#include "engine/base/prng.h"
#include "engine/node/node.h"
#include "engine/spec/endpoint.h"
#include "ipc/link/wire.h"

enum {
    FIELDS = 5,
    FIELDS_MAX = 16,
    EARLY_BEACONS = 10,
    EARLY_MS = 1000,
    LATER_MS = 10000,
    SHORTEST_MS = 100,
    MEET_MS = 30000, /* for so long the sender of a beacon is called */
    DATAGRAMS_PER_TURN = 64,
    TWIN_LASTS_MS = 3000,   /* a former run of this node may still be ending for so long */
    TWIN_SILENT_MS = 30000, /* then another one may take its place */
};

static const char magic[] = "prochub";

struct ph_discovery {
    int fd, former_fd; /* the former one stays open until the transport has stopped watching it */
    int device;        /* for which `fd` was opened */
    bool failing;      /* the last datagram could not be sent */
    unsigned early;    /* datagrams that are still to be sent after the short pause */
    struct ph_endpoint to;
    char address[PH_ENDPOINT_MAX + 1]; /* `to` as the operator has written it */
    void (*link_error)(void *context, const char *endpoint, const char *text, bool usual);
    void *context;
    char cluster[PH_NAME_MAX + 1], name[PH_NAME_MAX + 1];
    char endpoint[PH_ENDPOINT_MAX + 1];
    struct ph_text beacon;
    struct ph_prng prng;
    uint64_t beacon_at, pause_ms;
    uint64_t second_ms; /* start of the second for which `calls` counts */
    unsigned calls;
    struct twin { /* another sender with this node's name */
        char endpoint[PH_ENDPOINT_MAX + 1];
        uint64_t first_ms, until_ms;
    } twin;
    struct ph_discovery_stats stats;
};

void ph_discovery_write(struct ph_text *out, const char *cluster, const char *name,
                        const char *endpoint)
{
    ph_pack_array(out, FIELDS);
    ph_pack_str(out, magic, strlen(magic));
    ph_pack_uint(out, PH_DISCOVERY_VERSION);
    ph_pack_str(out, cluster, strlen(cluster));
    ph_pack_str(out, name, strlen(name));
    ph_pack_str(out, endpoint, strlen(endpoint));
}

int ph_discovery_read(const void *bytes, size_t length, struct ph_discovery_beacon *beacon)
{
    struct ph_unpack in;
    char word[sizeof magic];
    ph_unpack_init(&in, bytes, length);
    uint32_t count = ph_unpack_array(&in, FIELDS_MAX);
    ph_unpack_name(&in, word, sizeof word);
    uint64_t version = ph_unpack_uint(&in, PH_DISCOVERY_VERSION);
    ph_unpack_name(&in, beacon->cluster, sizeof beacon->cluster);
    ph_unpack_name(&in, beacon->name, sizeof beacon->name);
    ph_unpack_name(&in, beacon->endpoint, sizeof beacon->endpoint);
    for (uint32_t i = FIELDS; i < count; i++)
        ph_unpack_skip(&in);
    bool good = count >= FIELDS && ph_unpack_end(&in) == 0 && version == PH_DISCOVERY_VERSION &&
                strcmp(word, magic) == 0 && ph_name_is_valid(beacon->name) &&
                ph_wire_endpoint_is_valid(beacon->endpoint);
    return good ? 0 : PH_EUSAGE;
}

/* ---- The socket ----------------------------------------------------------------------------- */

static bool is_multicast(const struct ph_endpoint *to)
{
    const struct sockaddr_in *v4 = (const struct sockaddr_in *)&to->address;
    const struct sockaddr_in6 *v6 = (const struct sockaddr_in6 *)&to->address;
    return to->address.ss_family == AF_INET ? IN_MULTICAST(ntohl(v4->sin_addr.s_addr))
                                            : IN6_IS_ADDR_MULTICAST(&v6->sin6_addr);
}

static int set_option(int fd, int level, int option, const void *value, socklen_t size)
{
    return setsockopt(fd, level, option, value, size) < 0 ? -errno : 0;
}

static bool has_address(const struct ifaddrs *device, const struct ph_endpoint *endpoint)
{
    const struct sockaddr_in *v4 = (const struct sockaddr_in *)&endpoint->address;
    const struct sockaddr_in6 *v6 = (const struct sockaddr_in6 *)&endpoint->address;
    if (!device->ifa_addr || device->ifa_addr->sa_family != endpoint->address.ss_family)
        return false;
    if (endpoint->address.ss_family == AF_INET)
        return ((const struct sockaddr_in *)device->ifa_addr)->sin_addr.s_addr ==
               v4->sin_addr.s_addr;
    return IN6_ARE_ADDR_EQUAL(&((const struct sockaddr_in6 *)device->ifa_addr)->sin6_addr,
                              &v6->sin6_addr);
}

/* The device that has the address of the node's endpoint; 0: none of this machine, so the kernel
 * chooses one. */
static int device_of(const char *text)
{
    struct ph_endpoint endpoint;
    struct ifaddrs *devices = NULL;
    unsigned index = 0;
    if (strncmp(text, "tcp://", 6) != 0)
        return (int)if_nametoindex("lo"); /* no other machine can reach such an endpoint */
    if (ph_endpoint_parse(text, false, &endpoint, NULL) != 0)
        return 0;
    if (ph_endpoint_is_loopback(&endpoint))
        return (int)if_nametoindex("lo"); /* it has all of 127.0.0.0/8, and lists one address */
    if (getifaddrs(&devices) != 0)
        return 0;
    for (const struct ifaddrs *device = devices; device && !index; device = device->ifa_next)
        if (has_address(device, &endpoint))
            index = if_nametoindex(device->ifa_name);
    freeifaddrs(devices);
    return (int)index;
}

/* What is sent to a multicast address leaves by that device. */
static int send_by(int fd, int family, int device)
{
    const struct ip_mreqn by = {.imr_ifindex = device};
    return family == AF_INET
               ? set_option(fd, IPPROTO_IP, IP_MULTICAST_IF, &by, sizeof by)
               : set_option(fd, IPPROTO_IPV6, IPV6_MULTICAST_IF, &device, sizeof device);
}

static int join_group(int fd, struct ph_endpoint *to, int device)
{
    if (to->address.ss_family == AF_INET) {
        const struct ip_mreqn group = {
            .imr_multiaddr = ((const struct sockaddr_in *)&to->address)->sin_addr,
            .imr_ifindex = device,
        };
        return set_option(fd, IPPROTO_IP, IP_ADD_MEMBERSHIP, &group, sizeof group);
    }
    const struct ipv6_mreq group = {
        .ipv6mr_multiaddr = ((const struct sockaddr_in6 *)&to->address)->sin6_addr,
        .ipv6mr_interface = (unsigned)device,
    };
    /* Without it the kernel refuses addresses of the link, such as ff02::1. */
    ((struct sockaddr_in6 *)&to->address)->sin6_scope_id = (uint32_t)device;
    return set_option(fd, IPPROTO_IPV6, IPV6_ADD_MEMBERSHIP, &group, sizeof group);
}

/* Lets several nodes of one machine use the same port. */
static int set_options(int fd, struct ph_endpoint *to, int device)
{
    const int on = 1;
    int rc = set_option(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (rc == 0)
        rc = set_option(fd, SOL_SOCKET, SO_BROADCAST, &on, sizeof on);
    if (rc == 0)
        rc = send_by(fd, to->address.ss_family, device);
    return rc == 0 && is_multicast(to) ? join_group(fd, to, device) : rc;
}

/* Is there a way to the address? A datagram without one would be lost in silence: the loopback
 * device carries no IPv6 multicast. */
static int try_route(const struct ph_endpoint *to, int device)
{
    const int on = 1;
    int fd = socket(to->address.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return -errno;
    int rc = send_by(fd, to->address.ss_family, device);
    if (rc == 0)
        rc = set_option(fd, SOL_SOCKET, SO_BROADCAST, &on, sizeof on);
    /* Any other error may pass: the device may not have its address yet. */
    if (rc == 0 && connect(fd, (const struct sockaddr *)&to->address, to->length) < 0 &&
        errno == ENETUNREACH)
        rc = -ENETUNREACH;
    close(fd);
    return rc;
}

/* Puts a socket for that device in place of the present one, which stays if that fails. The old one
 * cannot be changed: an IPv6 address of the link binds it to its device. */
static int open_socket(struct ph_discovery *discovery, int device)
{
    struct ph_endpoint to = discovery->to;
    int fd = socket(to.address.ss_family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0)
        return -errno;
    int rc = set_options(fd, &to, device);
    if (rc == 0)
        rc = try_route(&to, device);
    if (rc == 0 && bind(fd, (const struct sockaddr *)&to.address, to.length) < 0)
        rc = -errno;
    if (rc != 0) {
        close(fd);
        return rc;
    }
    if (discovery->fd < 0 || device != discovery->device)
        discovery->early = EARLY_BEACONS;
    discovery->former_fd = discovery->fd;
    discovery->fd = fd;
    discovery->to = to;
    discovery->device = device;
    return 0;
}

static void close_former(struct ph_discovery *discovery)
{
    if (discovery->former_fd >= 0)
        close(discovery->former_fd);
    discovery->former_fd = -1;
}

/* A device may be made anew, or get its address late. One that has failed may be a new one with the
 * old number. While no device has the address, the present one stays. */
static int follow_device(struct ph_discovery *discovery)
{
    int device = device_of(discovery->endpoint);
    if (!device)
        device = discovery->device;
    return device != discovery->device || discovery->failing ? open_socket(discovery, device) : 0;
}

int ph_discovery_create(const struct ph_discovery_setup *setup, struct ph_discovery **out,
                        struct ph_error *error)
{
    struct ph_discovery *discovery = ph_alloc(sizeof *discovery);
    discovery->fd = discovery->former_fd = -1;
    memcpy(discovery->endpoint, setup->endpoint, strnlen(setup->endpoint, PH_ENDPOINT_MAX));
    int rc = ph_endpoint_parse_udp(setup->address, &discovery->to, error);
    if (rc == 0 && !setup->keyed && !is_multicast(&discovery->to))
        rc = ph_endpoint_check_reach(&discovery->to, setup->address, error);
    if (rc == 0) {
        rc = open_socket(discovery, device_of(discovery->endpoint));
        if (rc != 0)
            ph_error_set(error, rc, "no beacon at '%s': %s%s", setup->address, ph_error_text(rc),
                         rc == -ENETUNREACH && discovery->to.address.ss_family == AF_INET6
                             ? " (links on this machine alone need an IPv4 address for it)"
                             : "");
    }
    if (rc != 0) {
        ph_discovery_destroy(discovery);
        return rc;
    }
    memcpy(discovery->cluster, setup->cluster, strnlen(setup->cluster, PH_NAME_MAX));
    memcpy(discovery->name, setup->name, strnlen(setup->name, PH_NAME_MAX));
    ph_discovery_write(&discovery->beacon, discovery->cluster, discovery->name, setup->endpoint);
    ph_prng_init(&discovery->prng, setup->seed);
    memcpy(discovery->address, setup->address, strnlen(setup->address, PH_ENDPOINT_MAX));
    discovery->link_error = setup->link_error;
    discovery->context = setup->context;
    discovery->pause_ms = LATER_MS;
    *out = discovery;
    return 0;
}

void ph_discovery_destroy(struct ph_discovery *discovery)
{
    if (!discovery)
        return;
    if (discovery->fd >= 0)
        close(discovery->fd);
    close_former(discovery);
    ph_text_fini(&discovery->beacon);
    ph_free(discovery);
}

void ph_discovery_say_every(struct ph_discovery *discovery, uint64_t ms)
{
    discovery->pause_ms = ms > SHORTEST_MS ? ms : SHORTEST_MS;
}

int ph_discovery_fd(const struct ph_discovery *discovery)
{
    return discovery->fd;
}

/* ---- Hearing and saying --------------------------------------------------------------------- */

/* Calls the node unless it is known, or too many nodes were called in this second. */
static void call_node(struct ph_discovery *discovery, struct ph_mesh *mesh,
                      const struct ph_discovery_beacon *beacon, uint64_t now_ms)
{
    if (ph_mesh_find(mesh, beacon->name))
        return;
    if (now_ms - discovery->second_ms >= 1000) {
        discovery->second_ms = now_ms;
        discovery->calls = 0;
    }
    if (discovery->calls >= PH_DISCOVERY_CALLS) {
        discovery->stats.limited++;
        return;
    }
    discovery->calls++;
    discovery->stats.called++;
    ph_mesh_meet(mesh, beacon->name, beacon->endpoint, MEET_MS, now_ms);
}

/* A beacon has this node's name. Anyone can send one, so it is only told, and of one endpoint at a
 * time. */
static void note_twin(struct ph_discovery *discovery, const char *endpoint, uint64_t now_ms)
{
    struct twin *twin = &discovery->twin;
    if (strcmp(endpoint, discovery->endpoint) == 0)
        return;
    if (now_ms >= twin->until_ms) {
        *twin = (struct twin){.first_ms = now_ms};
        memcpy(twin->endpoint, endpoint, strnlen(endpoint, PH_ENDPOINT_MAX));
    }
    if (strcmp(endpoint, twin->endpoint) != 0)
        return;
    twin->until_ms = now_ms + TWIN_SILENT_MS;
    if (now_ms - twin->first_ms >= TWIN_LASTS_MS)
        discovery->link_error(discovery->context, endpoint,
                              "beacons say that a node there has the name of this one", false);
}

static void hear(struct ph_discovery *discovery, struct ph_mesh *mesh, uint64_t now_ms)
{
    char bytes[PH_DISCOVERY_BYTES_MAX];
    for (int i = 0; i < DATAGRAMS_PER_TURN; i++) {
        ssize_t length = recv(discovery->fd, bytes, sizeof bytes, MSG_TRUNC);
        if (length < 0)
            return;
        struct ph_discovery_beacon beacon;
        discovery->stats.heard++;
        if ((size_t)length > sizeof bytes || ph_discovery_read(bytes, (size_t)length, &beacon) != 0)
            discovery->stats.malformed++;
        else if (strcmp(beacon.cluster, discovery->cluster) != 0)
            discovery->stats.foreign++;
        else if (strcmp(beacon.name, discovery->name) != 0)
            call_node(discovery, mesh, &beacon, now_ms);
        else
            note_twin(discovery, beacon.endpoint, now_ms);
    }
}

static void say(struct ph_discovery *discovery)
{
    char text[PH_ENDPOINT_MAX] = "";
    int rc = follow_device(discovery);
    if (sendto(discovery->fd, discovery->beacon.data, discovery->beacon.length, 0,
               (const struct sockaddr *)&discovery->to.address, discovery->to.length) < 0)
        rc = -errno;
    else
        discovery->stats.sent++;
    if (rc != 0)
        snprintf(text, sizeof text, "beacons cannot be sent there: %s", ph_error_text(rc));
    if (rc != 0 || discovery->failing)
        discovery->link_error(discovery->context, discovery->address, text, false);
    discovery->failing = rc != 0;
}

/* A failure is tried again soon, so that its end is noticed, and one that lasts is told. */
static uint64_t take_pause(struct ph_discovery *discovery)
{
    if (discovery->failing)
        return EARLY_MS;
    if (!discovery->early)
        return discovery->pause_ms;
    discovery->early--;
    return EARLY_MS;
}

int ph_discovery_turn(struct ph_discovery *discovery, struct ph_mesh *mesh, uint64_t now_ms)
{
    close_former(discovery);
    hear(discovery, mesh, now_ms);
    if (now_ms >= discovery->beacon_at) {
        say(discovery);
        uint64_t pause = take_pause(discovery);
        discovery->beacon_at =
            now_ms + pause - pause / 4 + ph_prng_below(&discovery->prng, pause / 2);
    }
    return (int)(discovery->beacon_at - now_ms);
}

void ph_discovery_get_stats(const struct ph_discovery *discovery, struct ph_discovery_stats *stats)
{
    *stats = discovery->stats;
}
