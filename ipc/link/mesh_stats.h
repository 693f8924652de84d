/* What a mesh (mesh.h) counts. */
#ifndef PH_IPC_LINK_MESH_STATS_H
#define PH_IPC_LINK_MESH_STATS_H

#include <stdint.h>

/* Why a frame was dropped. */
#define PH_MESH_REFUSAL_MAP(X)                                                                \
    X(MALFORMED, "malformed") /* no header, or an invalid body */                             \
    X(VERSION, "version")     /* another version of the protocol */                           \
    X(CHECKSUM, "checksum")                                                                   \
    X(UNVERIFIED, "stranger") /* there is no session with its source */                       \
    X(NONCE, "nonce")         /* for another incarnation of this node */                      \
    X(SESSION, "session")     /* for another session, or one that is not open yet */          \
    X(WINDOW, "window")       /* more than may be in flight */                                \
    X(GAP, "gap")             /* an earlier frame is missing; both are sent again */          \
    X(DUPLICATE, "duplicate")                                                                 \
    X(TOKEN, "token") /* does not answer a token of this node */                              \
    X(OWN, "own")     /* sent by this node, or with its endpoint */                           \
    X(CLUSTER, "cluster")                                                                     \
    X(NAME_CONFLICT, "clash")                                                                 \
    X(LIMIT, "limit")         /* too many peers, unverified peers or bytes */                 \
    X(KEY, "key")             /* the sender's key may not link, or belongs to another name */ \
    X(HANDSHAKE, "handshake") /* a connection ended before its handshake was complete */

enum ph_mesh_refusal {
#define PH_MESH_REFUSAL_ENUM(name, text) PH_MESH_##name,
    PH_MESH_REFUSAL_MAP(PH_MESH_REFUSAL_ENUM)
#undef PH_MESH_REFUSAL_ENUM
        PH_MESH_REFUSALS,
};

const char *ph_mesh_refusal_name(enum ph_mesh_refusal);

struct ph_mesh_stats {
    uint64_t bytes_in, bytes_out, frames_in, frames_out;
    uint64_t messages_in, messages_out; /* whole stream messages and heartbeats */
    uint64_t retransmits;               /* frames that were sent again */
    uint64_t refused[PH_MESH_REFUSALS]; /* totals only */
    uint64_t queued_bytes, lent_bytes; /* with those in flight; of one peer: those of attachments */
    uint64_t rtt_ms, headroom;         /* only for a single peer; see ph_link_pace */
    uint64_t peers;                    /* totals only: peers with an open session */
};

#endif
