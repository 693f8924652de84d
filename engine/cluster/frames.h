/*
 * The frames that hubs send each other: their types, and the flags of a heartbeat.
 */
#ifndef PH_ENGINE_CLUSTER_FRAMES_H
#define PH_ENGINE_CLUSTER_FRAMES_H

#include <stdbool.h>

struct ph_text;

/* Each frame begins with its type, the generation of the sender, the generation of the receiver (0:
 * any) and the sender's hub clock. docs/wire.md lists the other fields. The numbers are part of the
 * protocol, so new types go to the end. */
#define PH_FRAME_MAP(X)                        \
    X(PH_FRAME_HELLO, hello)                   \
    X(PH_FRAME_HEARTBEAT, heartbeat)           \
    X(PH_FRAME_BYE, bye)                       \
    X(PH_FRAME_INTENTS, intents)               \
    X(PH_FRAME_ACKED, acked)                   \
    X(PH_FRAME_REPAIRED, repaired)             \
    X(PH_FRAME_PLACEMENTS, placements)         \
    X(PH_FRAME_OUTCOMES, outcomes)             \
    X(PH_FRAME_REQUEST, request)               \
    X(PH_FRAME_MOVE_REQUESTS, move_requests)   \
    X(PH_FRAME_MOVE_REPLIES, move_replies)     \
    X(PH_FRAME_MAIL, mail)                     \
    X(PH_FRAME_ANSWER, answer)                 \
    X(PH_FRAME_DISPATCH, dispatch)             \
    X(PH_FRAME_MERGE_REQUESTS, merge_requests) \
    X(PH_FRAME_MERGE_REPLIES, merge_replies)   \
    X(PH_FRAME_OPTIONS, options)               \
    X(PH_FRAME_STATE, state)                   \
    X(PH_FRAME_LOADS, loads)                   \
    X(PH_FRAME_GOSSIP, gossip)                 \
    X(PH_FRAME_DEPARTURE, departure)

enum ph_hub_frame {
#define PH_FRAME_ENUM(name, function) name,
    PH_FRAME_MAP(PH_FRAME_ENUM)
#undef PH_FRAME_ENUM
        PH_FRAMES
};

/* Records in a frame of intents or placements, from protocol 3 on. A frame is one step of its
 * reader, so fewer are sent than the protocol allows. */
enum { PH_SERIES_MAX = 1024, PH_SERIES_SENT = 256 };

/* Flags of a heartbeat. "Sender" and "receiver" are those of the heartbeat: a member gets its own
 * flags, because IN_VIEW and KNOWS are about the receiver. */
enum {
    PH_HEARTBEAT_LEAVING = 1, /* the sender hands its children over */
    /* The sender runs nothing, for lack of a quorum. */
    PH_HEARTBEAT_FENCED = 2,
    PH_HEARTBEAT_IN_VIEW = 4, /* the receiver is in the sender's view */
    PH_HEARTBEAT_KNOWS = 8,   /* the receiver may own children */
    PH_HEARTBEAT_OWNS = 16,   /* the sender may own children */
    PH_HEARTBEAT_HOLDS = 32,  /* it starts nothing yet, because a removed node may still run */
    PH_HEARTBEAT_ASKS = 64,   /* it waits for an answer */
    /* Its disk lacks an intent that it knows, or a member lacks one that it sent. */
    PH_HEARTBEAT_BEHIND = 128,
    PH_HEARTBEAT_PARTS = 256, /* it leaves, and is about to give up its vote: see quorum.h */
    /* It has no vote for nodes that count from the size in this heartbeat, or a newer one. */
    PH_HEARTBEAT_RESIGNED = 512,
    PH_HEARTBEAT_GUEST = 1024, /* the size in this heartbeat may not count the sender yet */
    PH_HEARTBEAT_KEEPS = 2048, /* it has a journal, and may return with its children */
    /* All nodes that it reaches outside of its view have been fenced for dead-after. */
    PH_HEARTBEAT_REST_FENCED = 4096,
    PH_HEARTBEAT_LACKS = 8192,   /* it asks for titles: see titles.h */
    PH_HEARTBEAT_SURE = 16384,   /* its size is settled and on its disk, and it knows no stranger */
    PH_HEARTBEAT_SAVED = 32768,  /* the same, whomever it knows */
    PH_HEARTBEAT_ABSENT = 65536, /* it names lost nodes that count: see quorum_rule.h */
    PH_HEARTBEAT_HAS_LOG = 131072, /* it says how much of the receiver's log it has: see gossip.h */
    PH_HEARTBEAT_SAME_REACH = 262144,  /* it leaves out whom it reaches: see reach.h */
    PH_HEARTBEAT_LACKS_REACH = 524288, /* it asks whom the receiver reaches */
    /* With LEAVING: it stays and takes children again if no other node takes its own. */
    PH_HEARTBEAT_MAY_STAY = 1048576,
    PH_HEARTBEAT_CATCHES_UP = 2097152, /* it reaches more nodes than it lists: see decide.c */
    PH_HEARTBEAT_ALTERS = 4194304,     /* each start waits for its alter hooks */
    PH_HEARTBEAT_DISK_FAILS = 8388608, /* it cannot write its journal */
    /* The receiver leaves, and the sender's disk lacks intents that it had before it heard so. */
    PH_HEARTBEAT_WRITES = 16777216,
    /* The flags that decide which children the sender may start. */
    PH_HEARTBEAT_MINE = PH_HEARTBEAT_IN_VIEW | PH_HEARTBEAT_KNOWS | PH_HEARTBEAT_OWNS,
};

bool ph_frame_is_heartbeat(const struct ph_text *frame); /* for any thread */

#endif
