/*
 * How far intents and placements have been exchanged: with all members, and with each one. sync.c
 * says how that works. "Own" means: of this node. The hub's actor only.
 */
#ifndef PH_ENGINE_CLUSTER_SYNC_STATE_H
#define PH_ENGINE_CLUSTER_SYNC_STATE_H

#include <stdbool.h>
#include <stdint.h>

#include "engine/base/fifo.h"
#include "engine/cluster/directory.h"
#include "engine/cluster/pace.h"

/* The intents that are sent to all members. Each one that is queued gets the next number. */
struct ph_push {
    struct ph_fifo entries;
    uint64_t queued;     /* last number given out */
    uint64_t sent;       /* last number sent */
    uint64_t acked;      /* last number that another member of the view is known to have */
    uint64_t held_clock; /* another member has the own intents up to this clock */
    bool backlog;        /* the last step could not send all `entries` */
    bool again;          /* a scan queues again what no other member has */
    uint64_t again_from; /* value of `queued` when it began */
    /* When it last ended, all such intents had been queued after `full` and up to `whole`. */
    uint64_t full, whole;
};

/* In the comments "it" is the member. */
struct ph_member_sync {
    /* Its intents. */
    bool repaired;        /* it has sent all that were missing here, in this session */
    uint64_t intents_had; /* frames of this session */
    uint64_t ack_owed;    /* number of the newest ones that are to be acknowledged; 0: none */

    /* Its log. */
    bool caught_up;         /* all placements that it had when it said hello have arrived */
    uint64_t fed_ms;        /* last intents or rows before all had arrived */
    uint64_t log_hi;        /* last number that has arrived */
    uint64_t log_whole;     /* the same when a frame last reached the end of the log */
    uint64_t log_greeted;   /* the end at its last hello */
    uint64_t log_announced; /* the end at its first hello of the session */
    uint32_t log_round; /* round of the incoming snapshot, see ph_directory_next_round; 0: none */

    /* The own intents. */
    uint64_t intents_sent;   /* frames of this session */
    uint64_t session_push;   /* last number that was sent to all when the session began */
    uint64_t taken;          /* last number that it has acknowledged, in this session */
    struct ph_intents *told; /* to send first at the end of this step, see ph_intents_tell */
    bool was_old;            /* they were sent in the form for protocol 1 */
    bool repairing;          /* it is being sent those that it may lack: */
    uint64_t repair_buckets[PH_BUCKETS / 64]; /* … the ones of these buckets, */
    uint64_t repair_stops_ms;                 /* … and tombstones from that time on, */
    struct ph_cursor repair;                  /* … by this walk */

    /* The own log. */
    uint64_t sent_hi;      /* last number that was sent to it */
    bool snapshot;         /* it is being sent all placements */
    bool amid;             /* the last frame did not end the log */
    uint64_t hold_ms;      /* until then rows may wait for their successors: see pace.h */
    struct ph_pace pace;   /* limits frames of placements that are not full */
    uint64_t congested_ms; /* nothing more is queued for it until then, because its link is full */
};

#endif
