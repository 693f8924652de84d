/*
 * A member: what this hub knows of its counterpart on another node, and what waits to be sent
 * there. A member is freed only when a new one needs its slot (roster.c).
 *
 * In the comments on fields "it" is the member, and "own" means: of this node. A "log" is the
 * numbered log of a node's placements (directory.h). The hub's actor only. Members[0] of the
 * cluster half is this node itself. See state.h.
 */
#ifndef PH_ENGINE_CLUSTER_MEMBER_H
#define PH_ENGINE_CLUSTER_MEMBER_H

#include <stdbool.h>
#include <stdint.h>

#include "engine/base/loan.h"
#include "engine/cluster/congestion.h"
#include "engine/cluster/directory.h"
#include "engine/cluster/loaded_modules.h"
#include "engine/cluster/members.h"
#include "engine/cluster/move_pacing.h"
#include "engine/cluster/move_turns.h"
#include "engine/cluster/move_window.h"
#include "engine/cluster/origin.h"
#include "engine/cluster/quorum.h"
#include "engine/cluster/quorum_rule.h"
#include "engine/cluster/sync_state.h"
#include "engine/cluster/times.h"
#include "engine/hub/hooks.h"

enum { PH_BATCH_KEPT_BYTES = 2 * 1024 * 1024 }; /* largest buffer that a batch keeps */

/* Records collected for one member. They are sent as one frame. */
struct ph_batch {
    struct ph_text records;
    uint32_t count;
    struct ph_loan *attachment; /* see attachment.h; NULL: none */
};

/* The moves in one direction that are done. */
struct ph_flow {
    uint64_t moves, bytes, last_ms;
};

/* The place of a child in a batch of moves, see move_batch.h. */
struct ph_move_place {
    uint64_t generation, batch; /* of the source; number of the batch, 0: none */
    uint32_t index;
};

struct ph_member {
    struct ph_member_info info; /* the part that readers see, see members.h */

    /* By cluster.c, attachment.c: what came with the frame being handled; NULL: it is taken. */
    struct ph_text *attachment;

    /* By hello.c, session.c, roster.c, member.c: its identity, and the session with it. */
    uint16_t slot;
    uint64_t link_peer; /* session of the links, which remains while this node has left the hub */
    uint32_t protocol;  /* highest protocol that both nodes speak, see PH_PROTOCOL_MAX */
    struct ph_traits traits; /* as its last hello had them */
    uint32_t sessions;       /* number of sessions with it so far */
    uint32_t bye_session;    /* the last of them that it has ended with a goodbye; 0: none */
    uint64_t greeted_ms;     /* when the first hello was sent on this link */
    uint64_t connected_ms;   /* begin of this session */
    uint64_t sender;         /* sender's generation of the frame being handled */
    bool hello_due;          /* send a hello that asks for an answer at the end of the step */
    bool connected; /* it has sent its hello in this session; info.generation is its current run */
    bool comparing; /* a hello asked for its hashes, to send it the intents that it lacks */
    bool left;      /* it said goodbye */
    bool remembers; /* its journal stays, so it may still want children that are stopped later */
    bool gone;      /* it said goodbye, or nothing listens at its endpoint any more */
    uint64_t gone_ms, bye_generation; /* the latter: the last one that has said goodbye */
    uint64_t heard_ms;                /* arrival of its last frame */
    uint64_t clock;                   /* its hub clock in that frame */

    /* By times.c: */
    struct ph_times times;

    /* By departures.c: */
    uint64_t departed; /* generation that has said goodbye to any node, and keeps no journal */

    /* By leave.c: */
    bool leaving; /* it hands its children over */

    /* By heartbeat.c: the changes noted for the own journal when it began to leave. */
    uint64_t leaving_noted;

    /* By heartbeat.c: content of its newest heartbeat. */
    uint64_t heartbeat_sent_ms;  /* send time of that heartbeat, on its clock */
    uint64_t heartbeat_heard_ms; /* arrival of that heartbeat, on the own clock */
    /* Send time of the newest own heartbeat that it has echoed in this session, on the own clock.
     */
    uint64_t echoed_ms;
    uint64_t leased_ms; /* the same, also in earlier sessions: a new one takes no lease back */
    uint64_t digest, wants_hash, view;
    unsigned flags;
    uint64_t fenced_ms; /* when it was fenced; valid while its heartbeats have that flag */
    /* It has echoed an own heartbeat sent after the last change of `basis` (state.h). */
    bool answered;
    /* End of its log when it answered; its earlier starts are in the log before this. */
    uint64_t basis_hi;
    uint64_t heartbeat_hi; /* end of its log */
    /* Number of own `intents` frames that it has received in this session. */
    uint64_t intents_echoed;
    /* Since when its intents differ, or more of its log is missing here; 0: neither. */
    uint64_t differs_ms;
    uint64_t differs_by; /* XOR of its hash of intents and this node's, at its last heartbeat */
    /* When it last had the same intents as this node, with none in transit or unsaved. */
    uint64_t equal_ms;

    /* By reach.c: its row of the reachability matrix. */
    uint64_t *hears; /* name hashes of the nodes that it reaches */
    uint32_t hears_count;
    uint64_t hears_ms; /* send time of the heartbeat that had them; 0: they are to be sent again */

    /* By membership.c, decide.c, members.c: its place in the view. */
    uint64_t view_generation;  /* generation that is in the view; 0: none */
    uint64_t known_generation; /* last generation that was in the view */
    uint64_t told_peer;        /* session shown in the published list */
    bool dropped; /* removed from the view, but it may not know that yet and still run children */
    uint64_t dropped_ms;
    uint64_t change_seq; /* of the record that it has joined or left the view */

    /* By quorum.c, quorum_hubs.c, quorum_record.c: its part in the quorum, see quorum.h. */
    struct ph_quorum_size quorum; /* the quorum size that it announces */
    /* Generation in which it belongs to the larger hub that this node is joining; 0: none. */
    uint64_t hub_generation;
    /* Size of that hub, if the member or this node has restarted since; size 0: none. */
    struct ph_quorum_size lost_hub;
    bool ended;        /* an earlier generation of it is known, and has ended */
    bool was_here;     /* such a generation was in the view */
    bool counted;      /* the settled size counts this node, in whatever generation */
    uint64_t resigned; /* clock of the size from which on it has no vote; 0: it has one */

    /* By quorum_rule.c: */
    struct ph_presence presence;

    /* By titles.c: */
    bool trustee;                /* in whatever generation, see titles.h */
    uint64_t trusted_generation; /* last generation that was in a view with a settled size */

    /* By sync.c, sync_read.c, intents.c, gossip.c, hello.c, pace.c: */
    struct ph_member_sync sync;

    /* By asks.c, move.c, move_batch.c, messages.c, calls.c, flush.c, merge.c: records that
     * outbox.c sends after the step. */
    struct ph_batch requests, move_requests, move_replies, mail, answers, merge_requests,
        merge_replies, flush_answers;

    /* By congestion.c: */
    struct ph_unread unread;

    /* By outcomes.c: */
    struct ph_outcomes *outcomes_first, *outcomes_last; /* results for it, see requests.h */

    /* By merge.c: */
    struct ph_merge_window *merge_window; /* merges that it has sent; NULL: none yet */

    /* By calls.c, flush.c: */
    uint64_t flush;         /* number of the flush that it was asked for; 0: none */
    uint64_t flush_ms;      /* when it was asked last */
    uint32_t flush_session; /* in which it was asked; the request may be lost with that */
    bool asked_flush;       /* it has answered the flush */

    /* By move.c, moves.c: */
    struct ph_flow sent, received;
    uint32_t losses; /* how often it left the view */

    /* By move_budget.c, move_pacing.c, move_turns.c, move_window.c: */
    uint64_t roomy_until; /* before that step of the hub its link has room for moves */
    struct ph_move_pacing pacing;
    struct ph_turns turns;
    struct ph_move_window window;
    struct ph_retry_window retries;

    /* By move_source.c, move_answers.c: */
    struct ph_loaded_modules modules;
    uint64_t move_confirmed_ms; /* the last time */

    /* By move_batch.c: */
    struct ph_move_batch *open_batches; /* for it, not sent yet */
    struct ph_move_place range;         /* first of range_count places that are to be confirmed */
    uint32_t range_count, confirmed_places; /* confirmed_places: in all ranges of the outbox */

    /* By move_target.c: the text of the last `child_moved` from it, and the size in that. */
    char arrival[PH_NAME_MAX + 40];
    uint64_t arrival_bytes, piece_ms; /* piece_ms: when the last piece of a copy came from it */

    /* By origin.c: */
    struct ph_origin origin;

    /* By drain.c: */
    struct ph_op *drain;                /* request that drains it, or NULL */
    struct ph_hub_timer drain_deadline; /* of that request, if it has one */
    uint64_t undrained;                 /* number of children left there at the last check */
    uint64_t undrained_ms; /* since when no other node can run them; 0: another one may */
    uint64_t targets_ms;   /* when some node last took children */
};

#endif
