/*
 * Finds the nodes of a cluster without a seed. Each node sends a small datagram with its endpoint
 * to one UDP address, and calls the nodes that it hears of. The address is a multicast one, used on
 * the device that has the node's endpoint, or a broadcast address. Datagrams of a node without keys
 * do not leave the machine: its endpoint is on the loopback device.
 *
 * A datagram is a MessagePack array: "prochub", version, cluster, name, endpoint. Anyone can send
 * one, so all it causes is an attempt to connect, at most PH_DISCOVERY_CALLS each second, and none
 * to known nodes. A node sends ten datagrams about a second apart, and then one every ten seconds
 * (hub option discover.interval). Only for the links' thread.
 */
#ifndef PH_IPC_LINK_DISCOVERY_H
#define PH_IPC_LINK_DISCOVERY_H

#include <stdint.h>

#include "engine/prochub.h"
#include "ipc/link/mesh.h"

enum { PH_DISCOVERY_VERSION = 1, PH_DISCOVERY_BYTES_MAX = 400, PH_DISCOVERY_CALLS = 8 };

struct ph_discovery;

struct ph_discovery_setup {
    const char *address; /* "ADDR:PORT" */
    const char *cluster, *name, *endpoint;
    bool keyed; /* the links have keys */
    uint64_t seed;
    /* Like `link_error` of a mesh's port: told again while the reason lasts. */
    void (*link_error)(void *context, const char *endpoint, const char *text, bool usual);
    void *context;
};

/* Numbers of datagrams: sent, received (including the node's own), invalid, of other clusters. Then
 * attempts to connect: made, and dropped by the limit. */
struct ph_discovery_stats {
    uint64_t sent, heard, malformed, foreign, called, limited;
};

/* Copies the setup. PH_EUSAGE, or -errno of the socket, with a message. */
PH_MUST_CHECK int ph_discovery_create(const struct ph_discovery_setup *, struct ph_discovery **,
                                      struct ph_error *);
void ph_discovery_destroy(struct ph_discovery *);

/* Sets the pause between datagrams after the first ten. */
void ph_discovery_say_every(struct ph_discovery *, uint64_t ms);

/* Is readable when a datagram has arrived. A turn may replace it; the former one stays open until
 * the next turn. */
int ph_discovery_fd(const struct ph_discovery *);

/* Reads the datagrams that have arrived, and sends one if it is time, by the device that has the
 * address by then. Returns the milliseconds until the next one. */
int ph_discovery_turn(struct ph_discovery *, struct ph_mesh *, uint64_t now_ms);

/* Writes and reads a datagram. PH_EUSAGE: it is invalid. */
void ph_discovery_write(struct ph_text *, const char *cluster, const char *name,
                        const char *endpoint);
struct ph_discovery_beacon {
    char cluster[65], name[65], endpoint[129];
};
PH_MUST_CHECK int ph_discovery_read(const void *bytes, size_t length, struct ph_discovery_beacon *);

void ph_discovery_get_stats(const struct ph_discovery *, struct ph_discovery_stats *);

#endif
