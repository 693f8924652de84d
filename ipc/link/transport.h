/*
 * A transport carries the frames of one node: over ZeroMQ (link_zmq.h) or within a process
 * (tests/lib/link_loop.h). All functions are called by the links' thread (links.h), except `start`
 * before it runs and `stop` after it has ended.
 *
 * A transport may lose frames, but does not mix or change them. Only `wait` may wait.
 */
#ifndef PH_IPC_LINK_TRANSPORT_H
#define PH_IPC_LINK_TRANSPORT_H

#include <stdint.h>

#include "engine/base/limits.h"
#include "engine/prochub.h"
#include "ipc/link/mesh.h"

/* The shorter one of two waiting times; -1: for ever. */
static inline int ph_sooner_ms(int a_ms, int b_ms)
{
    return a_ms < 0 || (b_ms >= 0 && b_ms < a_ms) ? b_ms : a_ms;
}

struct ph_keys;

struct ph_transport_setup {
    const char *listen;
    struct ph_keys *keys; /* NULL: none, and the links stay on this machine */
    int wake_fd;          /* an eventfd that ends a wait; the transport resets it */
    void *context;        /* for tests/lib/link_loop.h: the wire of its nodes */
};

struct ph_transport {
    /* `endpoint` is set to the one at which other nodes reach this one. */
    int (*start)(const struct ph_transport_setup *, void **transport,
                 char endpoint[PH_ENDPOINT_MAX + 1], struct ph_error *);
    /* May a node with or without keys connect to this endpoint? Also checks endpoints that peers
     * have sent. PH_EUSAGE, PH_EREFUSED. */
    int (*check)(const char *endpoint, bool keyed, struct ph_error *);
    /* `name`: see ph_mesh_port. */
    void (*open)(void *transport, uint32_t channel, const char *endpoint, const char *name);
    /* Drops what has not left yet. The peer must not take this for the end of the node. */
    void (*close)(void *transport, uint32_t channel);
    void (*doubt)(void *transport, uint32_t channel);   /* see ph_mesh_port; may be NULL */
    bool (*may_run)(void *transport, uint32_t channel); /* the same */
    void (*transmit)(void *transport, uint32_t channel, const void *bytes, size_t length);
    /* Waits until something arrives, at most `timeout_ms` (-1: for ever). Then passes a limited
     * number of frames, refused and new connections to the mesh. `extra_fd` also ends the wait when
     * it is readable; -1: none. */
    void (*wait)(void *transport, struct ph_mesh *, int extra_fd, int timeout_ms);
    /* The listening socket, for prochub-keeper, which holds a copy; -1 or NULL: there is none. */
    int (*listener)(const void *transport);
    /* Closes the open channels. Their last frames still get some time to leave. */
    void (*stop)(void *transport);
};

#endif
