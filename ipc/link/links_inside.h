/* What links.c and links_port.c share. */
#ifndef PH_IPC_LINK_LINKS_INSIDE_H
#define PH_IPC_LINK_LINKS_INSIDE_H

#include <pthread.h>
#include <stdatomic.h>

#include "engine/base/queue.h"
#include "ipc/link/discovery.h"
#include "ipc/link/keys_share.h"
#include "ipc/link/link_notes.h"
#include "ipc/link/links.h"
#include "ipc/link/seed_set.h"
#include "ipc/link/transport.h"

enum command_type {
    COMMAND_SEND,
    COMMAND_RESET,
    COMMAND_JOIN,
    COMMAND_CALL, /* `frame` is the name, if it is known */
    COMMAND_KEYS, /* the list of keys has changed */
    COMMAND_LEAVE,
    COMMAND_QUIT,
};

struct command {
    struct ph_queue_node link;
    enum command_type type;
    enum ph_link_class class;
    uint64_t peer;
    struct ph_text frame;
    struct ph_loan *attachment;     /* NULL: none */
    char text[PH_ENDPOINT_MAX + 1]; /* name of the hub, or an endpoint */
};

/* What other threads can read about a peer. */
struct known_peer {
    struct ph_peer peer;
    uint64_t room, pending_bytes; /* pending: in the queue of commands, not in the mesh yet */
    struct ph_link_pace pace;
    struct ph_mesh_stats stats;
};

/* Then its `stats` are always up to date. */
static inline bool ph_links_is_full(const struct known_peer *known)
{
    return known->room <= PH_ROOM_FLOODED;
}

struct ph_links {
    /* Immutable after start. */
    struct ph_node *node;
    const struct ph_transport *transport;
    void *carrier; /* the state of the transport */
    int wake_fd;
    pthread_t thread;
    char endpoint[PH_ENDPOINT_MAX + 1];

    /* Any thread. */
    struct ph_queue commands;
    /* Set by the links' thread before it waits, and cleared by the thread that wakes it. Both sides
     * have a fence between this flag and the queue, so either the command is seen or the thread is
     * woken. */
    atomic_bool asleep;
    struct ph_seed_set joins;

    /* Under `lock`. */
    pthread_mutex_t lock;
    pthread_cond_t parted; /* on CLOCK_MONOTONIC */
    bool has_left;
    struct known_peer *peers;
    size_t peer_count, peer_room;
    struct ph_mesh_stats totals;
    struct ph_discovery_stats beacons;
    struct ph_link_errors errors;

    /* Under `serving`, which is also held during the call. It comes before `lock`. */
    pthread_mutex_t serving;
    ph_links_service service;
    void *service_arg;

    /* The links' thread. */
    struct ph_mesh *mesh;
    struct ph_discovery *discovery; /* NULL: there is none */
    struct ph_keys_share share;
    struct ph_link_notes notes;
    uint64_t told_ms;  /* when the figures were published last */
    uint64_t paced_ms; /* when the options of the hubs were read last */
    bool quit;
};

/* The port of the hubs; its context is the struct ph_links. */
extern const struct ph_links_port ph_links_port_calls;

struct command *ph_links_new_command(enum command_type);
void ph_links_free_command(struct command *);
/* Gives the command to the links' thread, and wakes it. Any thread. */
void ph_links_push(struct ph_links *, struct command *);
/* What a command adds to the `pending_bytes` of its peer. */
uint64_t ph_links_stream_bytes(const struct command *);
/* NULL: there is no such peer. */
struct known_peer *ph_links_find_locked(struct ph_links *, uint64_t peer);

#endif
