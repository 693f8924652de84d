/*
 * The state of a mesh, shared by its files mesh*.c.
 *
 * A *link* is one endpoint that this node connects to, with one channel. Its states:
 *
 *   CALLING   sends hellos until both sides have verified each other (mesh_hello.c)
 *   UP        the session is open; when it ends, the link is CALLING again
 *   ALIAS     the endpoint of a seed leads to a node that has a link under its own endpoint, or to
 *             this node itself; called again when that session has ended, and once a minute if
 *             it is `shared`
 *   REFUSING  only sends a refusal to a node that has no link
 *
 * A seed is an endpoint that the operator has configured. Its link is never removed, while others
 * expire when their node does not answer, or give way to a new node at the limit.
 */
#ifndef PH_IPC_LINK_MESH_INSIDE_H
#define PH_IPC_LINK_MESH_INSIDE_H

#include "engine/base/prng.h"
#include "ipc/link/mesh.h"
#include "ipc/link/mesh_stream.h"
#include "ipc/link/wire.h"

enum {
    PH_MESH_RETRY_MAX_MS = 5000,
    PH_MESH_RTO_MAX_MS = 2000,
    /* A peer that is silent for so long after a frame to it is sent a hello. */
    PH_MESH_PROBE_MS = 1000,
    PH_MESH_UNVERIFIED_MS = 10000, /* time for an unverified peer to answer */
    PH_MESH_LEAVE_MS = 1000,
    PH_MESH_GAPS = 3,          /* acknowledgements that report a gap until frames are sent again */
    PH_MESH_DELAY_MS = 100,    /* a round trip with more than twice this delay shrinks the window */
    PH_MESH_UNUSED_MS = 1000,  /* a window that is not used for so long begins anew */
    PH_MESH_BACKLOG_MS = 2000, /* see ph_mesh_room */
    PH_MESH_HEADROOM_MS = 100, /* see ph_link_pace */
    PH_MESH_ACK_FRAMES = 64,   /* received frames that are acknowledged without delay */
    PH_MESH_FIRST_WINDOW = 32 * 1024, /* takes a second at 256 kbit/s */
    PH_MESH_FRAME_LEAST = 4 * 1024,   /* frames of the smallest window, which has two */
    PH_MESH_SPARES_MAX = 32,
};

enum ph_mesh_state { PH_MESH_CALLING, PH_MESH_UP, PH_MESH_ALIAS, PH_MESH_REFUSING };

/* The hash tables of links. Each frame looks for a nonce, and each list of nodes for endpoints. */
enum ph_mesh_index { PH_MESH_BY_NONCE, PH_MESH_BY_ENDPOINT, PH_MESH_INDEXES };

struct ph_mesh_link {
    struct ph_mesh_link *next, *chain[PH_MESH_INDEXES];
    enum ph_mesh_state state;
    bool seed, shared; /* see ph_mesh_resolved */
    bool unverified;   /* the node has called, but not answered a token yet */
    bool gone;         /* freed by ph_mesh_sweep, because a loop may still use it */
    bool broken;       /* the session ends with the next tick */
    bool parted;       /* the goodbye is sent */
    bool lost;         /* the last session has ended, but the peer's process may still run */
    bool announced;    /* made for the endpoint in an answer, and without a session so far */
    bool guessed;      /* only ph_mesh_resolved has named the endpoint */
    uint32_t channel;
    uint64_t token;               /* token that this node has sent */
    uint64_t question;            /* token of the peer, to be answered; 0: none yet */
    uint64_t nonce;               /* of the peer's incarnation; 0: not known */
    uint64_t session;             /* number of the open or proposed session */
    struct ph_peer peer;          /* `number` is 0 unless UP, and `name` "" until it is known */
    uint64_t heard_ms, spoken_ms; /* spoken: first send since the peer was heard; 0: none */
    uint64_t hello_at, pause_ms;  /* time of the next hello, also to a silent peer */
    uint64_t expires_at;
    uint64_t idle_from_ms;  /* its creation, or the end of its last session */
    struct ph_text refusal; /* the frame that a REFUSING link sends */
    /* Hellos and heartbeats received since that time, at most a second ago. */
    uint64_t loose_from_ms, loose_bytes;
    char hint[PH_NAME_MAX + 1]; /* name by which others know the endpoint; "": none */
    struct ph_mesh_out out;
    struct ph_mesh_in in;
    struct ph_mesh_stats stats;
};

struct ph_mesh {
    char name[PH_NAME_MAX + 1], endpoint[PH_ENDPOINT_MAX + 1], cluster[PH_NAME_MAX + 1];
    struct ph_mesh_setup setup;
    struct ph_prng prng;
    struct ph_mesh_link *links, **links_end;                          /* in order of creation */
    struct ph_mesh_link *buckets[PH_MESH_INDEXES][PH_MESH_PEERS_MAX]; /* none is `gone` */
    /* Open sessions by their numbers. Of two with the same place the older one is searched for. */
    struct ph_mesh_link *by_number[PH_MESH_PEERS_MAX];
    unsigned count, unverified;
    bool dropped; /* a link is `gone` */
    uint32_t channel;
    uint64_t number, session; /* last ones used */
    uint64_t now_ms;
    uint64_t pause_max_ms; /* longest pause between two hellos */
    bool leaving;
    uint64_t leave_by;
    struct ph_text scratch; /* the frame that is being written */
    const char *sender;     /* name that the sender of the present frame has proved; or NULL */
    /* Unused ones with their memory: new pages cost more than a copy. */
    struct ph_mesh_sent *spares;
    unsigned spare_count;
    struct ph_mesh_stats totals;
    /* A peer has sent the list of nodes that it knows. */
    void (*on_nodes)(struct ph_mesh *, struct ph_mesh_link *, const void *bytes, size_t length);
};

/* ---- mesh_hello.c */
void ph_mesh_take_hello(struct ph_mesh *, const struct ph_wire_header *, const void *body);
void ph_mesh_take_refuse(struct ph_mesh *, const struct ph_wire_header *, const void *body);
void ph_mesh_take_nodes(struct ph_mesh *, struct ph_mesh_link *, const void *bytes, size_t length);
void ph_mesh_hello_tick(struct ph_mesh *, struct ph_mesh_link *);
uint64_t ph_mesh_hello_deadline(const struct ph_mesh *, const struct ph_mesh_link *);
void ph_mesh_say_hello(struct ph_mesh *, struct ph_mesh_link *, bool asks);

/* ---- mesh_links.c */
/* Unused frames keep their memory for later ones. */
struct ph_mesh_sent *ph_mesh_sent_create(struct ph_mesh *);
void ph_mesh_sent_destroy(struct ph_mesh *, struct ph_mesh_sent *);
void ph_mesh_free_spares(struct ph_mesh *);

/* The list of links. The functions that search it skip links that are `gone`. */
struct ph_mesh_link *ph_mesh_link_create(struct ph_mesh *, const char *endpoint, const char *hint);
void ph_mesh_link_drop(struct ph_mesh *, struct ph_mesh_link *);
/* Is there room for one more link? At the limit it drops one that has been without a session for
 * PH_MESH_IDLE_MS, but no seed, and not `keep`, which may be NULL. */
bool ph_mesh_make_room(struct ph_mesh *, const struct ph_mesh_link *keep);
void ph_mesh_link_dial(struct ph_mesh *, struct ph_mesh_link *); /* with a new channel and token */
void ph_mesh_link_set_nonce(struct ph_mesh *, struct ph_mesh_link *, uint64_t nonce);
void ph_mesh_sweep(struct ph_mesh *); /* frees `gone` links; not inside a loop */
void ph_mesh_link_prove(struct ph_mesh *, struct ph_mesh_link *); /* it is verified from now on */
struct ph_mesh_link *ph_mesh_link_by_token(const struct ph_mesh *, uint64_t token);
struct ph_mesh_link *ph_mesh_link_by_channel(const struct ph_mesh *, uint32_t channel);
/* The first link with that endpoint in one of the states, a mask of 1 << state. */
struct ph_mesh_link *ph_mesh_link_by_endpoint(struct ph_mesh *, const char *endpoint,
                                              unsigned states);
struct ph_mesh_link *ph_mesh_link_by_nonce(struct ph_mesh *, uint64_t nonce);
struct ph_mesh_link *ph_mesh_link_by_number(const struct ph_mesh *, uint64_t peer);
uint64_t ph_mesh_next_session(struct ph_mesh *, uint64_t at_least);

/* A hello or heartbeat of that length has come. False: it is refused, because there were too many
 * in this second. */
bool ph_mesh_link_takes(struct ph_mesh *, struct ph_mesh_link *, size_t length);

void ph_mesh_refuse(struct ph_mesh *, enum ph_mesh_refusal);
/* The header for a frame on that link. If the session is open, it acknowledges received frames. */
struct ph_wire_header ph_mesh_header(const struct ph_mesh *, const struct ph_mesh_link *,
                                     enum ph_wire_class);
/* Completes the header, sends the frame on the link's channel and counts it. */
void ph_mesh_transmit(struct ph_mesh *, struct ph_mesh_link *, struct ph_wire_header, void *frame,
                      size_t length);
/* Ends the session and calls the endpoint again, with a higher session number. True: the session
 * was open. */
bool ph_mesh_close(struct ph_mesh *, struct ph_mesh_link *);
/* The same, and reports the peer as down if the session was open. */
void ph_mesh_down(struct ph_mesh *, struct ph_mesh_link *, enum ph_peer_end);
bool ph_mesh_may_run(const struct ph_mesh *, const struct ph_mesh_link *); /* see ph_mesh_port */

static inline uint64_t ph_mesh_first_window(const struct ph_mesh *mesh)
{
    uint64_t chunks = 4 * mesh->setup.chunk_bytes;
    uint64_t bytes = chunks < PH_MESH_FIRST_WINDOW ? chunks : PH_MESH_FIRST_WINDOW;
    return bytes < mesh->setup.window_bytes ? bytes : mesh->setup.window_bytes;
}

#endif
