#include "ipc/link/named_host.h"

#include <string.h>

#include "engine/base/alloc.h"
#include "engine/strategy/rendezvous.h"

enum { HURRIED_MS = 1500 }; /* the kernel repeats a lost SYN after a second */

static uint64_t hash_of(const char *endpoint)
{
    return ph_name_hash(endpoint, strlen(endpoint));
}

static struct ph_known_host *find_known(const struct ph_known_hosts *known, const char *endpoint)
{
    uint64_t hash = hash_of(endpoint);
    for (size_t i = 0; i < known->added && i < PH_KNOWN_HOSTS_MAX; i++)
        if (known->list[i].endpoint_hash == hash)
            return &known->list[i];
    return NULL;
}

void ph_known_hosts_fini(struct ph_known_hosts *known)
{
    ph_free(known->list);
}

bool ph_addresses_may_be_shared(const struct ph_addresses *addresses)
{
    return addresses->count > 2 ||
           (addresses->count == 2 &&
            addresses->list[0].address.ss_family == addresses->list[1].address.ss_family);
}

struct ph_named_host *ph_named_host_create(const struct ph_known_hosts *known, const char *endpoint)
{
    struct ph_named_host *host = ph_alloc(sizeof *host);
    const struct ph_known_host *before = find_known(known, endpoint);
    memcpy(host->endpoint, endpoint, strnlen(endpoint, PH_ENDPOINT_MAX));
    if (before && before->address.length) {
        host->good = host->addresses.list[0] = before->address;
        host->next = host->addresses.count = 1;
    }
    return host;
}

struct ph_endpoint ph_named_host_next(struct ph_named_host *host)
{
    host->reached = false;
    if (host->next < host->addresses.count)
        return host->addresses.list[host->next++];
    host->patient |= host->addresses.count > 1;
    return (struct ph_endpoint){.length = 0};
}

int ph_named_host_connect_ms(const struct ph_named_host *host)
{
    return host->patient || host->next >= host->addresses.count ? PH_CONNECT_MS : HURRIED_MS;
}

void ph_named_host_reached(struct ph_named_host *host, struct ph_known_hosts *known,
                           const struct ph_endpoint *address, bool expected)
{
    struct ph_known_host *place = find_known(known, host->endpoint);
    if (!known->list)
        known->list = ph_alloc(PH_KNOWN_HOSTS_MAX * sizeof *known->list);
    if (!place)
        place = &known->list[known->added++ % PH_KNOWN_HOSTS_MAX];
    host->good = expected ? *address : (struct ph_endpoint){.length = 0};
    *place =
        (struct ph_known_host){.endpoint_hash = hash_of(host->endpoint), .address = host->good};
    host->reached = true;
}

/* False: it is not among them. The others keep their order. */
static bool put_first(struct ph_addresses *addresses, const struct ph_endpoint *first)
{
    for (unsigned i = 0; i < addresses->count; i++) {
        const struct ph_endpoint *at = &addresses->list[i];
        if (at->length != first->length || memcmp(&at->address, &first->address, at->length) != 0)
            continue;
        memmove(addresses->list + 1, addresses->list, i * sizeof *at);
        addresses->list[0] = *first;
        return true;
    }
    return false;
}

bool ph_named_host_learn(struct ph_named_host *host, const struct ph_addresses *answer,
                         const struct ph_endpoint *present)
{
    host->asked = false;
    if (!answer->count && present->length)
        return true;
    if (answer->count)
        host->addresses = *answer;
    bool stays = put_first(&host->addresses, present);
    if (!stays)
        put_first(&host->addresses, &host->good);
    host->next = stays;
    return stays;
}
