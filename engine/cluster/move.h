/*
 * A move: the acknowledged transfer of a child from the node that runs it (the source) to the node
 * where it belongs (the target). Part of a hub's cluster half (cluster.h); the hub's actor only.
 *
 *   source                                       target
 *   preparing  the child runs        PREPARE ─▶  preparing  starts an instance
 *              waits for its turn  ◀─ answer     standby    the instance is ready, not active
 *   saving     pauses the child and saves it; without room for the state: `preparing` again
 *   copying    a large state: resumes  COPY… ─▶  standby    receives the copy
 *   saving     pauses it and saves it again
 *   sent       the instance has ended   TAKE ─▶  starting   activates one with that state
 *   done                           ◀─ answer     done       the child runs, with a higher epoch
 *   failed     the child continues  ◀─ error     failed
 *
 * This is a hot move. A cold move has no standby instance: it begins with `saving`, after an ASK
 * and its answer if the target may lack what the child needs (fit.h).
 *
 * The source keeps the state until the target has answered, so that a copy survives a failure of
 * either side. Only an answer, or the target's removal from the view, ends `sent`. If the answer is
 * late the source sends CANCEL, which the target always answers. Unread messages and the message
 * sequences move with the state (messages.h).
 *
 * A state of `hot.precopy` bytes or more is copied while the child runs, to keep its pause short.
 * Then a PATCH replaces the TAKE. It has the blocks that have changed since, and a checksum of the
 * whole state. The copy may be of an older instance: the target verifies the checksum before it
 * uses the result.
 *
 *   move.c         list of moves, answers; moves.c: moves in doubt, the queue, `migrations`
 *   move_budget.c  when a move may begin; move_pause.c: when after a failed one
 *   move_window.c  how many one target gets at a time; move_pacing.c: how fast its link is fed
 *   move_time.c    longer time-outs for a child that needs them
 *   move_batch.c   one request for many children, both sides
 *   move_source.c  the source; move_request.c: its requests; move_answers.c: their answers
 *   move_target.c  the target
 *   move_copy.c    copies of large states, both sides; move_turns.c: their order
 */
#ifndef PH_ENGINE_CLUSTER_MOVE_H
#define PH_ENGINE_CLUSTER_MOVE_H

#include "engine/cluster/move_record.h"

enum { PH_MOVE_RETRY_MS = 2000 }; /* pause after a failed move */

#define PH_MOVE_PHASE_MAP(X)                                           \
    X(PH_MOVE_PREPARING, "preparing") /* target starts an instance */  \
    X(PH_MOVE_STANDBY, "standby")     /* the instance is ready */      \
    X(PH_MOVE_SAVING, "saving")       /* source pauses and saves it */ \
    X(PH_MOVE_COPYING, "copying")     /* copy is sent, child runs */   \
    X(PH_MOVE_SENT, "sent")           /* source awaits the answer */   \
    X(PH_MOVE_STARTING, "starting")   /* target activates it */        \
    X(PH_MOVE_DONE, "done")                                            \
    X(PH_MOVE_DEFERRED, "deferred") /* the child has put it off */     \
    X(PH_MOVE_FAILED, "failed")

enum ph_move_phase {
#define PH_MOVE_PHASE_ENUM(name, text) name,
    PH_MOVE_PHASE_MAP(PH_MOVE_PHASE_ENUM)
#undef PH_MOVE_PHASE_ENUM
        PH_MOVE_PHASES
};

/* One move, as one of its two nodes sees it. Its record stays when it has ended. */
struct ph_transfer {
    struct ph_hub_timer deadline; /* deadline of the current phase */
    struct ph_transfer *next, *before;
    struct cds_list_head queued; /* in moves.ready, .pacer.parked, .refused or a line of copies */
    struct ph_entry *entry;      /* NULL: the move has ended */
    struct ph_move_batch *batch; /* source: the batch that has its last request, or NULL */
    struct ph_move_place place;  /* its place there, or in the batch that the target got */
    uint64_t number;             /* number that the source gave to the move */
    uint64_t epoch;              /* epoch of the source's instance */
    uint64_t began_clock;        /* source: at least the epoch of any instance before the move */
    struct ph_version version;   /* version of the intent when the child was saved */
    uint64_t began_ms, confirmed_ms, ended_ms, bytes;
    uint64_t taken_ms;           /* when the state arrived; source: its last request */
    uint64_t last_bytes;         /* target: bytes sent during the pause */
    uint64_t reserved;           /* counted in moves.bytes or moves.copies_bytes */
    struct ph_precopy *copy;     /* copy of a large state, or NULL */
    struct ph_turn turn;         /* source: see move_turns.h */
    uint16_t member;             /* slot of the other side */
    uint8_t stalls;              /* of this node, that the child was given more time for */
    bool unused;                 /* the target has refused the state, and has never run with it */
    uint32_t losses;             /* its `losses` when the move began, see ph_move_is_lost */
    uint32_t asked_session;      /* session of the last request; 0: none */
    uint32_t sent_session;       /* session in which the state was sent */
    uint64_t sent_generation;    /* the target's generation then; on the target the source's */
    uint64_t grace;              /* the grace period that began after it, see parting.h */
    uint64_t fences;             /* this node's fence count when the move began */
    uint64_t serial;             /* source: its number in the target's `window`; 0: not counted */
    bool incoming, hot, patient; /* patient: it saves as a hot one, also without a standby */
    /* After a change of the nodes the assignments of spread.h often differ for a moment. So even
     * with an embedder's quotas the target trusts the source, but only once for each change. */
    bool spread_anew;
    bool idle;    /* no instance ran when the move began, or it ended unsaved */
    bool unready; /* source: its instance was still starting then */
    bool waits;   /* it had no instance on the source, and has to wait for `after=` */
    bool refused; /* the target has refused the state */
    bool unfit;   /* the target cannot run the child */
    bool left;    /* the source leaves, no node can run it: the target keeps it */
    /* The source has only created the child, which its rules send to the target. To people that is
     * a start, so no event, hook or count tells of a move. It ends as soon as the target has the
     * child. So does the move of an `unready` one without a state, which the source records. */
    bool places;
    bool asked;             /* it began with an ASK */
    bool late;              /* canceled during the save: resumed once it is saved */
    bool unsaved;           /* the child has failed to save */
    bool too_large;         /* it does not fit a frame */
    bool ready;             /* prepared; waits in moves.ready, is parked or in a line */
    bool crowded;           /* a worker had no room for its state, see in_transit.h */
    bool counted, again;    /* counted in moves.saving; in the target's `retries` */
    bool paced;             /* counted in the target's `pacing` */
    bool confirmed;         /* the target has confirmed that the child ran there */
    bool arrived;           /* the target has the child; its placement is still to come */
    bool seen;              /* source: the target has sent a row that is newer than the move */
    bool whole, patched;    /* send the whole state, no copy; a PATCH was sent */
    uint64_t ran_ms;        /* source: of the instance that was saved */
    uint64_t refused_clock; /* target's hub clock when it refused */
    uint32_t prepared;      /* number of the standby instance; 0: none yet */
    enum ph_move_phase phase;
    struct ph_lendable state;         /* kept until the answer; see also retention.h */
    struct ph_routed_messages unread; /* kept until the answer */
    char *error;                      /* NULL: none */
    char id[];
};

/* ---- move.c ---------------------------------------------------------------------------------- */

struct ph_transfer *ph_move_add(struct ph_hub *, struct ph_entry *, uint16_t member, bool incoming,
                                enum ph_move_phase);
/* Ends a move and keeps its record for operators. The caller has dealt with the unread messages. */
void ph_move_finish(struct ph_hub *, struct ph_transfer *, enum ph_move_phase, const char *error);
void ph_move_set_error(struct ph_transfer *, const char *error);
/* The move waits for nothing any more: it has no deadline, and leaves its batch. */
void ph_move_disarm(struct ph_hub *, struct ph_transfer *);
/* Has the child arrived here by that move? Where arrivals.h is unsure, the answer is whether the
 * present child came from that slot, modulo 31. `entry` may be NULL. */
bool ph_move_has_come(const struct ph_hub *, const struct ph_entry *, uint16_t member,
                      uint64_t number, uint64_t epoch);
/* The other side has left the view since the move began, or has refused the state. */
bool ph_move_is_lost(const struct ph_hub *, const struct ph_transfer *);
/* The target has said goodbye without a word about the state that was sent. Its answers come before
 * its goodbye, so the child never ran there, and the unread messages are still to be handled. (A
 * target that has lost this node does not answer, but then the session has ended, or its row was
 * seen.) */
bool ph_move_was_ignored(const struct ph_hub *, const struct ph_transfer *);
bool ph_move_may_be_large(const struct ph_child *); /* does its state count against the budget? */
/* May another child be paused and saved now? Limits the bytes of states in flight. */
bool ph_moves_may_save(const struct ph_hub *);
struct ph_transfer *ph_moves_next_ready(const struct ph_hub *); /* NULL: none may be saved now */
void ph_move_note_saved(struct ph_hub *, struct ph_transfer *);
void ph_move_reserve(struct ph_hub *, struct ph_transfer *, uint64_t bytes); /* its share of that */

/* ---- move_budget.c --------------------------------------------------------------------------- */

/* May the move begin now? Otherwise arranges for another look: at retry_ms, when the budget allows
 * it, or when the pause or lock ends. */
bool ph_move_may_begin(struct ph_hub *, struct ph_entry *, struct ph_member *target);
/* Is it one that no pause of all moves, lock or joining node delays? */
bool ph_move_is_urgent(const struct ph_hub *, const struct ph_entry *,
                       const struct ph_member *target);
/* This node leaves and no other node can run the child: the target only keeps it. */
bool ph_move_is_last(const struct ph_hub *, const struct ph_entry *, uint16_t target);
bool ph_moves_are_below_limit(const struct ph_hub *); /* of `move.in_flight` */

/* ---- move_source.c ---------------------------------------------------------------------- */

/* Rolls back: the target does not take the child, so it continues here with its state. */
void ph_move_bring_back(struct ph_hub *, struct ph_transfer *, const char *why);
/* Removes the child here, whose state was saved: it is not wanted any more, or another one runs. */
void ph_move_discard(struct ph_hub *, struct ph_transfer *, const char *why);
/* Cancels a move before its state was sent: the child continues here and is moved later. */
void ph_move_cancel(struct ph_hub *, struct ph_transfer *, const char *why);
void ph_move_withdraw(struct ph_hub *, struct ph_transfer *, const char *why); /* the child ends */
void ph_move_abandon(struct ph_hub *, struct ph_transfer *); /* sent, and not wanted any more */
void ph_move_copy_answered(struct ph_hub *, struct ph_transfer *, int code); /* for one piece */

void ph_move_arm(struct ph_hub *, struct ph_transfer *, uint64_t after_ms,
                 void (*fire)(struct ph_hub *, struct ph_hub_timer *));
/* The child still runs here and its state was not sent, so the move can be canceled. */
bool ph_move_is_early(const struct ph_transfer *);
bool ph_move_is_overdue(const struct ph_entry *); /* called off, and its save is still awaited */
/* Pauses the child once there is room for its state; cancels if it was restarted since. */
void ph_move_queue(struct ph_hub *, struct ph_transfer *);
/* Has the child been here, in its present state, since before the nodes last changed? */
bool ph_move_follows_change(const struct ph_hub *, const struct ph_entry *);
/* Does a standby instance start on that member before the child is stopped here? */
bool ph_move_is_hot(const struct ph_hub *, const struct ph_entry *, uint16_t target);

/* ---- move_target.c ----------------------------------------------------------------------- */

/* The source is lost, or has canceled: stops the standby instance. A promoted passive replica is
 * demoted instead, which ends the move at once. */
void ph_move_stand_down(struct ph_hub *, struct ph_transfer *);
void ph_move_look_incoming(struct ph_hub *, struct ph_transfer *); /* does its instance hang? */

void ph_move_free(struct ph_transfer *);
/* Queues the entry until the budget (`move.in_flight`, `move.rate`, bytes) allows its move. */
void ph_move_wait_for_budget(struct ph_cluster *, struct ph_entry *);

#endif
