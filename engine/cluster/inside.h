/*
 * Functions that the files of the cluster half offer each other. No other file includes this
 * header. See cluster.h for the list of the files.
 */
#ifndef PH_ENGINE_CLUSTER_INSIDE_H
#define PH_ENGINE_CLUSTER_INSIDE_H

#include "engine/base/extras.h"
#include "engine/cluster/cluster.h"
#include "engine/cluster/directory_log.h"
#include "engine/cluster/messages.h"
#include "engine/cluster/moves.h"
#include "engine/cluster/parts.h"
#include "engine/cluster/placement.h"
#include "engine/cluster/sessions.h"

/* ---- heartbeat.c ----------------------------------------------------------------------------- */

void ph_cluster_heartbeat(struct ph_hub *); /* to all members, if one is due */
/* This node has no work left: sends its digest soon, so that the others see that it has settled. */
void ph_cluster_tell_rest(struct ph_hub *);
/* Announces that this node leaves. Unlike other heartbeats this one is sent in order with the
 * frames that follow, because the receivers of its children must know the reason first. */
void ph_cluster_tell_leaving(struct ph_hub *);

/* ---- members.c ------------------------------------------------------------------------------- */

void ph_cluster_publish(struct ph_hub *); /* a new member list for readers */
/* Others may run children that this node has not heard of, as after a fence. They have to answer
 * again, with the end of their log, before it starts any. Takes effect when it publishes. */
void ph_cluster_ask_again(struct ph_cluster *);

/* ---- meet.c ---------------------------------------------------------------------------------- */

void ph_cluster_review_meeting(struct ph_hub *);
void ph_cluster_meet_again(struct ph_hub *); /* it joins after a `leave` */
void ph_cluster_meet_later(struct ph_hub *); /* it is refused for its name, for the first time */
void ph_cluster_meet_heirs(struct ph_hub *); /* its journal was emptied: see heirs.h */

/* ---- fence.c --------------------------------------------------------------------------------- */

static inline bool ph_cluster_needs_quorum(const struct ph_hub *hub)
{
    return hub->options.partition != PH_PARTITION_DIVERGE;
}

/* May anything run here? Fences the node, or ends the fence. Never waits for the gate. */
void ph_cluster_review_fence(struct ph_hub *);
/* Members that have just started may have given a lease before, which they do not remember. Can a
 * node outside of the view still run children under such a lease? */
bool ph_cluster_may_be_leased_outside(struct ph_hub *);

/* ---- quorum.c -------------------------------------------------------------------------------- */

void ph_cluster_note_quorum(struct ph_cluster *, uint64_t size, uint64_t clock);
/* The quorum size after majority.initial_size has changed from `before` to `first`. */
uint64_t ph_quorum_size_by(const struct ph_cluster *, uint64_t before, uint64_t first);
/* Applies that change. */
void ph_quorum_take_first(struct ph_cluster *, uint64_t before, uint64_t first);

/* ---- membership.c ---------------------------------------------------------------------------- */

/* Something about the members may have changed: decides about the view, the fence and their
 * states. */
void ph_cluster_review(struct ph_hub *);
/* Does a view that brings new nodes wait at the gate? / Until a larger hub lets this node in? */
bool ph_cluster_holds_a_join(const struct ph_hub *);
bool ph_cluster_awaits_admission(const struct ph_hub *);
/* If a lock is the reason of that, writes it to `why` and returns PH_EREFUSED. Otherwise 0. */
int ph_cluster_blame_lock(const struct ph_hub *, struct ph_error *why);
/* The nodes that may own children have changed: publishes them and compares all entries with
 * them. */
void ph_cluster_owners_changed(struct ph_hub *);
/* Before a node starts a child that runs nowhere, it must know that no other member starts it too.
 * This is the case when each member of the view has answered since the owners changed here, counts
 * this node as an owner, and has sent its placements up to that answer; and when the leases of
 * removed members have expired. */
void ph_cluster_agree(struct ph_hub *); /* checks this again */
/* This node has left the hub: it is alone in its view. */
void ph_cluster_stand_alone(struct ph_hub *);

/* ---- want.c ---------------------------------------------------------------------------------- */

/* Sends the intent to the other members. */
void ph_cluster_push(struct ph_cluster *, struct ph_entry *);
/* Was this version written here, and is no other member known to have it? */
bool ph_cluster_is_unheld(const struct ph_cluster *, struct ph_version);
/* Writes an intent of this node and sends it to the others. */
void ph_cluster_want(struct ph_hub *, struct ph_entry *, struct ph_spec *, uint64_t setting);
/* The same for a child that was wanted before the hub had a cluster half, since that clock. */
void ph_cluster_want_since(struct ph_hub *, struct ph_entry *, struct ph_spec *, uint64_t clock);
/* The same for the pin alone; 0 removes it. */
void ph_cluster_pin(struct ph_hub *, struct ph_entry *, uint64_t pin);
/* Writes the tombstone of a child that has ended by itself. That concerns only the intent that it
 * ran for, so a start that another node has accepted meanwhile still wins. */
void ph_cluster_want_no_more(struct ph_hub *, struct ph_entry *);
/* The same for an intent that has failed before any instance of it ran: see withdraw.h. */
void ph_cluster_withdraw(struct ph_hub *, struct ph_entry *);
/* Write the intent again under an author that no node has, for protocol 1: see want.c. */
void ph_cluster_disown(struct ph_hub *, struct ph_entry *);
void ph_cluster_disown_unless_replacing(struct ph_hub *, struct ph_entry *);

/* ---- marks.c --------------------------------------------------------------------------------- */

uint64_t ph_marks_get(struct ph_hub *, const struct ph_child *); /* see struct ph_child_watch */
void ph_marks_set(struct ph_hub *, const struct ph_child *, uint64_t mark); /* on all nodes */
bool ph_marks_may_be_stale(const struct ph_hub *, const struct ph_child *);
/* The child with that spec is not wanted any more, or is no such job from now on. */
void ph_marks_forget(struct ph_hub *, const struct ph_entry *, const struct ph_spec *);
/* The wanted child is about to get the spec `next`. */
void ph_marks_edit(struct ph_hub *, const struct ph_entry *, const struct ph_spec *next);
void ph_marks_drop_stale(struct ph_hub *, const struct ph_entry *); /* a new such job begins */

/* ---- sync.c ---------------------------------------------------------------------------------- */

void ph_sync_connected(struct ph_hub *, struct ph_member *, uint64_t generation, uint64_t hi);
void ph_sync_begin(struct ph_hub *, struct ph_member *, uint64_t log_hi);
/* Finds the buckets in which the intents here differ from those of a hello. `sent`: their intents
 * are sent then. */
void ph_sync_compare(struct ph_hub *, struct ph_member *, struct ph_unpack *frame, bool sent);
/* Acknowledges its intents, if any are new. */
void ph_sync_acknowledge(struct ph_hub *, struct ph_member *);
/* Counts again which intents of this node another member of the view has. */
void ph_sync_count_acked(struct ph_hub *);
/* Sends the intents of ph_intents_tell: at the end of a step, or to make room for more. */
void ph_cluster_send_told(struct ph_hub *, struct ph_member *);
/* Sends it again, unless another member has it. */
void ph_cluster_push_again(struct ph_hub *, struct ph_entry *);
void ph_cluster_pushed_again(struct ph_hub *); /* after all entries were checked */
/* Removes tombstones that all members which may still want the child have confirmed. */
void ph_cluster_purge(struct ph_hub *);
/* Is what this node has of the member's log complete up to `log_hi`, so that rows can follow? */
static inline bool ph_sync_follows(const struct ph_member *member)
{
    return ph_member_is_linked(member) && member->sync.caught_up && !member->sync.log_round &&
           member->protocol >= PH_PROTOCOL_STRATEGIES;
}
bool ph_cluster_sync_has_work(const struct ph_hub *);
void ph_cluster_push_work(struct ph_hub *); /* a slice of the intents that wait */
void ph_cluster_sync_work(struct ph_hub *); /* repairs and placements */

/* ---- move.c ---------------------------------------------------------------------------------- */

/* Is the child being moved here, so that the source still has its state? */
bool ph_cluster_child_arrives(const struct ph_child *);

/* ---- launch.c -------------------------------------------------------------------------------- */

/* Writes the current state of the local child into this node's log of placements. */
void ph_cluster_note_own(struct ph_hub *, struct ph_entry *);
/* The same, quickly, for a child that has that placement. False: more than its state may differ. */
bool ph_cluster_restate_own(struct ph_hub *, struct ph_entry *, const struct ph_placement *own);

/* That child on this node is the one of the entry. */
void ph_cluster_enter(struct ph_entry *, struct ph_child *);

/* How to start a child here. */
struct ph_launch {
    struct ph_job *job;    /* job that waits for it, or NULL */
    struct ph_text *state; /* state to start with, or NULL; moved */
    bool moved;            /* it comes from another node; else it is started anew */
    bool placed;           /* with `moved`: that node has only created it */
    bool standby;          /* only a standby instance, which is not announced to other nodes */
    struct ph_claim claim; /* of a child that was moved, or begins with a retained state */
    uint64_t cause;        /* record of the takeover, or 0 */
};

/* Starts the child here, in this step. */
struct ph_child *ph_cluster_launch(struct ph_hub *, struct ph_entry *, const struct ph_launch *);
/* Makes the standby instance here, which was promoted for a move, a passive replica again. */
void ph_cluster_demote(struct ph_hub *, struct ph_entry *);
/* The child runs nowhere, as far as is known here. Is it too early to start it, because another
 * node may run or start it? Then it is checked again soon. */
bool ph_cluster_is_too_early(struct ph_hub *, const struct ph_entry *);
/* One such reason: a node has said where the child went, and the row from there has not come. */
bool ph_cluster_is_on_its_way(struct ph_hub *, const struct ph_entry *);
/* Another one: a node that is about to join has the child. */
bool ph_cluster_is_outside(const struct ph_hub *, const struct ph_entry *);

/* ---- reconcile.c ----------------------------------------------------------------------------- */

bool ph_cluster_reconcile_has_work(const struct ph_hub *);
void ph_cluster_reconcile_work(struct ph_hub *);
void ph_cluster_reconcile_fully(struct ph_hub *, struct ph_entry *); /* without routine.h */

/* ---- outcomes.c ------------------------------------------------------------------------------ */

/* Sends the result of a request to the member that asked. */
void ph_cluster_outcome(struct ph_hub *, struct ph_asker, const struct ph_child *, enum ph_outcome,
                        int code, const char *text);

/* ---- cluster.c ------------------------------------------------------------------------------- */

/* One reader function for each type of frame. */
#define PH_FRAME_FUNCTION(name, function) \
    void ph_cluster_read_##function(struct ph_hub *, struct ph_member *, struct ph_unpack *);
PH_FRAME_MAP(PH_FRAME_FUNCTION)
#undef PH_FRAME_FUNCTION

#endif
