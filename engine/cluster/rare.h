/*
 * The fields that few entries (entry.h) have. The record is made at the first write, by
 * ph_entry_edit, and freed after a grace period when ph_directory_trim finds it empty.
 */
#ifndef PH_ENGINE_CLUSTER_RARE_H
#define PH_ENGINE_CLUSTER_RARE_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <urcu/list.h>

/* A new field must also be named in ph_rare_is_empty, unless it counts only with another one. */
struct ph_rare {
    /* By directory.c. Written by the hub's actor, read by any thread. */
    _Atomic(struct ph_spec *) labeled; /* the spec with changed labels, see labels.h */
    _Atomic(struct ph_unfit *) unfits; /* list of nodes that cannot run it */
    /* Value of a hub-wide setting such as a drain, which is an entry without a child. */
    _Atomic uint64_t setting;

    /* By directory_failures.c, for the hub's actor. */
    struct cds_list_head failure; /* with the `setting` of a failed job: see failure_list.h */

    /* By spread.c. */
    _Atomic uint64_t spread_to;  /* hash of the name of the child's node, for any thread; 0: none */
    struct ph_spread_seat *seat; /* for the hub's actor; NULL: the child is not spread */

    /* By sync_read.c, directory.c: a move whose target has not reported the child yet. Only for the
     * hub's actor, as are all fields below that are not atomic. */
    uint64_t moved_to, moved_generation; /* hash of the target's name; 0: no move is known */
    uint64_t moved_epoch;                /* epoch of the instance that moved */
    uint64_t moved_ms;                   /* when this node learned of it */

    /* By labels.c: */
    uint64_t labeled_epoch; /* with `labeled`: epoch of the instance that set the labels */
    uint64_t labeled_for;   /* with `labeled`: clock of the intent that its instance began for */

    /* By directory.c: */
    uint64_t edited_from; /* see ph_entry_is_edit_of; 0: none */

    /* By fit.c: */
    struct ph_fit *fit; /* whether this node can run the child, if that is in doubt; or NULL */

    /* By merge.c: */
    struct ph_merge *merge; /* merge of its state with that of another instance; or NULL */

    /* By move_pause.c, move_budget.c, move_source.c: */
    _Atomic uint64_t retry_ms; /* earliest time of the next move; PH_NEVER: a user aborted it */
    bool pauses_last;          /* a last move waits for `retry_ms`, too */
    uint8_t failed_at;         /* the node's least urgency since the last failed move; 0: none */
    uint16_t refused_by;       /* the pause holds only for moves to that member; 0: for all */
    uint64_t tried_clock;      /* an `anew` above it ends the pause */
    uint64_t called_off_ms;    /* when its last standby instance may have been told to end, or 0 */

    /* By move_time.c, after a move that has missed a time-out: */
    uint64_t save_ms, start_ms; /* what the child has needed here; 0: not known */
    uint64_t resumed_ms;        /* when it came back, until it is up */
    bool unprepared;            /* its last standby instance did not come in time */

    /* By move_turns.c: an enum ph_copy_stage, for any thread. */
    _Atomic uint8_t copy_stage;

    /* By replica_stream.c: */
    struct ph_stream *stream; /* or NULL */

    /* By replica_set.c, replicas.c: */
    uint64_t awaits_ms;  /* when its move began to wait for the target's replica; 0: it has not */
    uint16_t awaited;    /* with `awaits_ms`: that target, … */
    uint64_t awaited_ms; /* … and since when it is this one */

    /* By consent.c: */
    _Atomic uint64_t deferred_ms; /* when it first put its move off; 0: it has not */
    uint64_t refused_until_ms;    /* end of the pause after its last refusal */
    uint64_t asks_ms; /* with `deferred_ms`: the retry_ms that its consent may cut short, or 0 */
    bool consented;   /* with `deferred_ms`: it was asked last because of its consent */

    /* By messages.c: */
    struct ph_mail *mail; /* what messages to the child need on this node, or NULL */
};

extern const struct ph_rare ph_nothing_rare;

/* Does the record say no more than ph_nothing_rare? */
bool ph_rare_is_empty(const struct ph_rare *);

#endif
