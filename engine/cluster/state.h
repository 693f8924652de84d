/*
 * The state of a hub's cluster half: what this node knows of the other members, and what is in
 * progress between them. cluster.h describes the machine and its files.
 *
 * Only the hub's actor uses it, except for `published`, which any thread may read (members.h).
 */
#ifndef PH_ENGINE_CLUSTER_STATE_H
#define PH_ENGINE_CLUSTER_STATE_H

#include <stdbool.h>
#include <stdint.h>

#include "engine/cluster/directory.h"
#include "engine/cluster/frames.h"
#include "engine/cluster/held_orders.h"
#include "engine/cluster/journal.h"
#include "engine/cluster/known_spec.h"
#include "engine/cluster/member.h"
#include "engine/cluster/members.h"
#include "engine/cluster/merge.h"
#include "engine/cluster/messages.h"
#include "engine/cluster/move_desk.h"
#include "engine/cluster/outdated.h"
#include "engine/cluster/quorum.h"
#include "engine/cluster/reach.h"
#include "engine/cluster/reminders.h"
#include "engine/cluster/sync_state.h"
#include "engine/cluster/titles.h"
#include "engine/cluster/view.h"
#include "engine/hub/hub.h"
#include "engine/hub/supervisor.h"

struct ph_pending;

/* The cluster half of one hub. Each group of fields names the files that write it (parts.h). */
struct ph_cluster {
    /* By cluster.c, options.c, leave.c: set when the cluster half is created, or leaves. */
    struct ph_directory *directory;
    uint64_t generation; /* this hub's run on this node */
    uint64_t options_hash, dead_after_ms;
    /* partition=majority is agreed, but not in effect here yet. This node keeps its children, but
     * starts no others, which may run on another side, and stays a guest. */
    bool awaits_majority;
    uint64_t next_token; /* last number given out, see ph_cluster_number */

    /* By times.c: */
    struct ph_times own_times;
    uint64_t heartbeat_ms, lease_ms;        /* in use */
    uint64_t least_dead_after_ms;           /* of the view */
    uint64_t shortened_ms, former_lease_ms; /* when the lease last got shorter, and what it was */

    /* By roster.c: */
    struct ph_member *members[PH_MEMBERS_MAX]; /* indexed by slot; [0] is this node */
    uint16_t count;
    /* The members by name_hash: slot + 1, at the first free place from the hash on; 0: free. */
    uint16_t by_hash[2 * PH_MEMBERS_MAX];

    /* By member.c: the member that was last found for a session, by its number. */
    uint16_t by_peer[PH_MEMBERS_MAX];

    /* By meet.c: */
    bool met;                /* it has met the other nodes, or there are none */
    bool meeting_told;       /* the wait for them was reported */
    bool meets_again;        /* the wait follows a leave */
    uint64_t meets_until_ms; /* end of the wait for other nodes; 0: it starts alone */
    uint16_t expects;        /* how many of them it was told of */

    /* By held_orders.c: */
    struct ph_held_orders orders;

    /* By membership.c, decide.c, members.c, due.c: the view. */
    _Atomic(struct ph_members *) published;
    uint64_t view;            /* hash of the names and generations in the view */
    uint16_t in_view;         /* number of nodes in the view, this one included */
    uint64_t row_hash;        /* hash of the nodes that this node reaches */
    uint64_t rows_version;    /* counts changes of the reachability matrix */
    uint64_t rows_seen;       /* its value at the last review */
    uint64_t reviewed_ms;     /* time of the last review */
    uint64_t awake_ms;        /* end of the last suspension of this node */
    uint64_t missed_ms;       /* the same of one that was long enough for others to miss it */
    uint64_t matrix_since_ms; /* time of the last change of the reachability matrix */
    uint64_t review_ms;       /* next review, even if nothing changes */
    uint64_t decide_ms;       /* next decision about the view */
    uint64_t postponed_ms;    /* last decision that waited for a node to catch up */
    bool view_wanted;         /* another view is due: a VIEW event is needed */
    bool view_queued;         /* a VIEW event is waiting at the gate */
    bool loss_wanted;         /* the view has lost a member: this change waits for no lock */
    bool view_shared; /* another member already has the new view: no lock delays it either */
    /* Some pairs do not reach each other, and it is too early to decide who stays. */
    bool undecided;
    uint64_t basis;    /* hash of the view and of the nodes that may own children */
    uint64_t basis_ms; /* heartbeats sent from then on announce this basis */
    bool released;     /* nodes removed from earlier views run nothing any more */
    bool agreed; /* no other node starts the children that belong here, see ph_cluster_agree */
    uint64_t same_view_ms; /* since when all members have had this view; 0: not all have it */
    bool excluded; /* the other nodes form a view without this one, although it reaches them */
    uint64_t excluded_ms; /* when that began or ended last; 0: never */

    /* By fence.c: */
    uint64_t left_out_ms; /* since when a member of the view does not count this node; 0: all do */
    /* Last time that another node was reported to hold this node's name; 0: never. */
    uint64_t taken_ms;
    bool yielding;                /* it is about to be fenced, and a scan saves its children */
    uint64_t fence_token, fences; /* lock of the fence at the gate; number of fences so far */
    uint64_t fences_told;         /* that number when the handlers were told last */

    /* By quorum.c, quorum_hubs.c, quorum_record.c, quorum_rule.c, resign.c: */
    uint64_t quorum_max, quorum_clock;
    struct ph_quorum_change quorum;

    /* By titles.c: */
    struct ph_titles titles;

    /* By leave.c: */
    bool leaving;
    uint64_t leaving_ms; /* when that began */
    bool abandoned;      /* the hub ends without a handover, or its time is up: children stop */
    struct ph_op *leave_op;
    uint64_t leave_placed, leave_ms; /* children here at the last look; when one last went */
    bool leave_asked;                /* by the command `leave`, not by the end of the hub */
    bool away;       /* this node has left the hub, and sends no hello until it joins again */
    bool forgetting; /* it has left, and is deleting the intents of the hub */

    /* By due.c: */
    unsigned due;                  /* tasks for the end of this step: enum ph_due */
    uint64_t retry_ms;             /* next scan of all entries; PH_NEVER: none is planned */
    bool scans_at_unlock;          /* a lock has held a move back */
    struct ph_reminders reminders; /* entries to look at later */
    struct ph_hub_timer timer;     /* fires at the earliest deadline of the cluster half */
    uint64_t armed_ms;             /* deadline that the timer is set to */

    /* By heartbeat.c, reach.c, pace.c: */
    uint64_t next_heartbeat_ms, last_heartbeat_ms; /* the next regular one; the last one */
    struct ph_reach reach;
    struct ph_pace early; /* limits early heartbeats */
    uint64_t period_ms;   /* ph_pace_period_ms at the last heartbeat */
    uint64_t told_digest; /* digest in the last heartbeat */

    /* By sync.c, want.c: */
    struct ph_push push;
    uint64_t intents_ms; /* when intents last arrived, from whatever member */
    uint64_t purge_ms;   /* next removal of tombstones; PH_NEVER: none is planned */

    /* By tombstones.c: */
    uint64_t tombstones_told; /* their number in the last warning; 0: none since all were here */

    /* By intents_read.c: specs received recently, so that equal ones are shared. */
    struct ph_known_spec specs[PH_SPECS_KNOWN];
    unsigned specs_next;

    /* By reconcile.c, due.c, placement.c, fence.c: */
    bool mixed; /* a member spoke protocol 1 when the last scan began */
    struct ph_fifo dirty;
    struct ph_cursor scan;
    bool scanning;
    bool killing;  /* the scan kills the children for a fence, which lasts until its end */
    bool resuming; /* it lets them go on after a lease that had run out */
    uint64_t misplaced;
    uint64_t by_state[PH_STATES];
    uint64_t takeovers, duplicates; /* counters for `stats` */

    /* By members.c: */
    uint64_t replicas_until_ms; /* after `redundancy=single`: when the last replicas end */

    /* By spread.c: */
    struct ph_spread *spread; /* NULL: no child is spread */

    /* By balancer.c, gossip.c: NULL while the strategy is not used. */
    struct ph_scoreboard *scoreboard;
    struct ph_gossip *gossip;

    /* By pending.c: */
    struct ph_pending *pendings;
    bool outcome_is_late; /* a start may wait for the outcome of a child that has ended */

    /* By messages.c, message_order.c, calls.c, parting.c, flush.c, congestion.c, refused.c: */
    struct ph_mail_desk mail;

    /* By move.c, moves.c, move_batch.c, move_budget.c, move_source.c, move_target.c, move_window.c:
     * the moves and their budget. */
    struct ph_move_desk moves;

    /* By merge.c, conflict_requests.c: */
    struct ph_merges merges;

    /* By adopt.c: */
    uint64_t seeds; /* see ph_cluster_setup */

    /* By journal.c, journal_note.c, journal_past.c: */
    struct ph_journal journal;

    /* By outdated.c: */
    struct ph_outdated outdated;

    /* By parts.h: counters for `stats` that several files increase. */
    uint64_t refused_frames, resyncs;
};

#endif
