/* The two streams of a session, for the files mesh*.c. mesh_stream.c explains them. */
#ifndef PH_IPC_LINK_MESH_STREAM_H
#define PH_IPC_LINK_MESH_STREAM_H

#include "ipc/link/mesh.h"
#include "ipc/link/mesh_queue.h"
#include "ipc/link/wire.h"

struct ph_mesh_link;

/* An encoded frame that is not acknowledged yet. It begins with room for its header. */
struct ph_mesh_sent {
    struct ph_mesh_sent *next;
    uint64_t sequence, sent_ms;
    /* `on_wire`: counts as in flight. `again`: sent more than once, so it cannot tell the
     * round-trip time. */
    bool on_wire, again;
    struct ph_text frame;
};

/* The sending and the receiving side of a session. */
struct ph_mesh_out {
    struct ph_mesh_queue queue;
    struct ph_mesh_sent *sent, **sent_end; /* not acknowledged, in order of their sequences */
    struct ph_mesh_sent *cursor;           /* next frame to send again; NULL: none */
    uint64_t sequence, acked;              /* last one used; last one acknowledged */
    uint64_t queued_bytes, wire_bytes, frames;
    uint64_t lent_bytes; /* those of the queued ones that lie in attachments */
    uint64_t mail_bytes; /* those in messages of the class MAIL that are in no frame yet */
    uint64_t flooded_ms; /* since when mail has left little room; 0: it has not */
    /* Bytes that may be in flight: by the congestion control, and by the peer's own limit. */
    uint64_t window, credit;
    uint64_t used_ms; /* when half of the window was last in flight */
    /* rto_at UINT64_MAX: the timer is off */
    uint64_t rtt_ms, rtt_min_ms, deviation_ms, rto_ms, rto_at;
    /* The window does not shrink again before this sequence is acknowledged. */
    uint64_t shrink_after;
    unsigned gaps;
    uint64_t gaps_from_ms; /* time from which gaps are counted */
};

struct ph_mesh_in {
    uint64_t sequence;                              /* last one that has arrived in order */
    uint64_t unacked_bytes, unacked_frames, ack_at; /* ack_at UINT64_MAX: all is acknowledged */
    bool gap, open;                                 /* open: `message` is incomplete */
    struct ph_text message;
    struct ph_text attachment; /* complete, for the next message */
    uint64_t total, checksum;
    unsigned flags;
    size_t hub_length;
    char hub[PH_NAME_MAX + 1];
};

void ph_mesh_stream_queue(struct ph_mesh *, struct ph_mesh_link *, const char *hub, unsigned flags,
                          enum ph_link_class, struct ph_text *bytes);
void ph_mesh_stream_queue_attached(struct ph_mesh *, struct ph_mesh_link *, const char *hub,
                                   struct ph_text *bytes, struct ph_loan *);
uint64_t ph_mesh_stream_room(const struct ph_mesh *, const struct ph_mesh_out *); /* see mesh.h */
struct ph_link_pace ph_mesh_stream_pace(const struct ph_mesh_out *);
/* Frames and acknowledgements were lost with the last connection. The next tick sends them again,
 * since the time-out may have grown to seconds meanwhile. */
void ph_mesh_stream_reconnected(struct ph_mesh *, struct ph_mesh_link *);
void ph_mesh_stream_tick(struct ph_mesh *, struct ph_mesh_link *);
uint64_t ph_mesh_stream_deadline(const struct ph_mesh *, const struct ph_mesh_link *);
void ph_mesh_take_ack(struct ph_mesh *, struct ph_mesh_link *, const struct ph_wire_header *);
void ph_mesh_take_stream(struct ph_mesh *, struct ph_mesh_link *, const struct ph_wire_header *,
                         const void *body);

#endif
