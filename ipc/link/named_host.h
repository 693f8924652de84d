/*
 * The addresses of an endpoint with the name of a host, in the order in which one channel tries
 * them. They are looked up again after the last one: the host may have moved.
 *
 * The address that has worked last comes first, also for a new channel. Otherwise each lost
 * connection would wait for those that never answer. It is used only if the name still has it, or
 * the lookup fails: another node may be there now.
 *
 * Only for the links' thread.
 */
#ifndef PH_IPC_LINK_NAMED_HOST_H
#define PH_IPC_LINK_NAMED_HOST_H

#include "ipc/link/lookups.h"

enum { PH_KNOWN_HOSTS_MAX = 1024, PH_CONNECT_MS = 3000 };

/* The addresses that have worked last. A new host takes the place of the oldest. */
struct ph_known_hosts {
    struct ph_known_host {
        uint64_t endpoint_hash;
        struct ph_endpoint address;
    } * list; /* NULL: there are none yet */
    size_t added;
};

struct ph_named_host {
    char endpoint[PH_ENDPOINT_MAX + 1];
    struct ph_addresses addresses;
    struct ph_endpoint good; /* length 0: none has worked yet */
    unsigned next;           /* the one that is tried after the present one */
    bool asked;              /* the answer has not come yet */
    bool reached;            /* the channel was connected to the present one */
    bool patient;            /* all were tried once */
    uint64_t look_ms;        /* earliest time of the next lookup */
};

void ph_known_hosts_fini(struct ph_known_hosts *);

/* Are two of one family, so that the name may stand for several machines? */
bool ph_addresses_may_be_shared(const struct ph_addresses *);

/* For ph_free. */
struct ph_named_host *ph_named_host_create(const struct ph_known_hosts *, const char *endpoint);
/* The next address; length 0: all were tried. */
struct ph_endpoint ph_named_host_next(struct ph_named_host *);
/* How long to wait for a connection to the address that was taken last. In the first round that is
 * short while others are left, since a node that starts waits only so long for its seeds. */
int ph_named_host_connect_ms(const struct ph_named_host *);
/* The channel is connected to that address. Not `expected`: another node has answered. */
void ph_named_host_reached(struct ph_named_host *, struct ph_known_hosts *,
                           const struct ph_endpoint *, bool expected);
/* Takes the answer of a lookup; the addresses stay if that has failed. Returns whether the channel
 * can go on with `present` (length 0: it has none). Otherwise a new round begins. */
bool ph_named_host_learn(struct ph_named_host *, const struct ph_addresses *,
                         const struct ph_endpoint *present);

#endif
