/*
 * redundancy=replica: a child runs on further nodes, of which one takes its place at once. Part of
 * a hub's cluster half (cluster.h); the hub's actor only, except for functions that end in _rcu.
 *
 * The *primary* is the child as it is without replicas: it has the placement and the epoch, gets
 * the messages, moves, and is started only where no other one can run. So it is as unique as any
 * child. A *replica* is a further instance, active or passive by `replica.model`. Its node reports
 * it in its log (struct ph_replica), where it counts as no placement.
 *
 * Replicas follow the primary: they run on the best other nodes of the child's order. When the
 * primary is to begin on a node that has one, after a loss or by a move, that replica is *promoted*
 * (hub/role.h). One that has only stood by for a move goes back to being a replica. A primary that
 * has run never becomes one: it ends, and its node may start one. A replica that is not needed any
 * more stays until all that replace it are ready. One from before a `restart` ends when the primary
 * runs again, and its node starts the next one.
 *
 *   replica_set.c         which nodes should have a replica, and whether they do
 *   replicas.c            the replica on this node
 *   replica_stream.c      `replica.stream`: the primary's state goes to the passive replicas
 *   directory_replicas.c  what the nodes report
 */
#ifndef PH_ENGINE_CLUSTER_REPLICAS_H
#define PH_ENGINE_CLUSTER_REPLICAS_H

#include "engine/cluster/inside.h"

/* ---- replica_set.c --------------------------------------------------------------------------- */

/* The replicas of a child, as they should be and are. */
struct ph_replica_set {
    bool has[PH_MEMBERS_MAX]; /* by slot: it should have a replica */
    bool ready;               /* all of them have one that is ready */
    bool waits;               /* a successor waits for `after=`, or for the recovery of its node */
    bool surplus;             /* another member has one that is to end */
};

/* A node whose replica waits for its next try is passed over, until one succeeds. */
static inline bool ph_replica_pauses(enum ph_state state)
{
    return state == PH_STATE_BACKOFF || state == PH_STATE_FAILED;
}

/* Did it begin before the `restart` or replacement that the primary follows? For the actor. */
static inline bool ph_replica_is_outdated(const struct ph_replica *replica,
                                          const struct ph_placement *primary)
{
    return replica && replica->report.obeys &&
           replica->report.obeys < ph_placement_claim(primary).obeys;
}

/* For a primary on the member with that slot. */
void ph_replica_set_rcu(const struct ph_members *, const struct ph_entry *, uint16_t primary,
                        struct ph_replica_set *);
/* Is that one to end when the set is ready? */
bool ph_replica_is_surplus(const struct ph_replica_set *, const struct ph_replica *);
/* The best member with a running replica that may become the primary, or PH_NO_MEMBER. */
uint16_t ph_replica_heir_rcu(const struct ph_members *, const struct ph_entry *);
/* Under active_active: is that member among the first of the child's order, which should have its
 * instances? Then a primary there stays, wherever it would be spread to. */
bool ph_replica_keeps_primary_rcu(const struct ph_members *, const struct ph_entry *,
                                  uint16_t holder);

/* Under active_passive: is that member to have a replica beyond the set, since the child is spread
 * to it? Then the move there is a promotion. Nothing but that move waits for such a replica. */
bool ph_replica_goes_ahead_rcu(const struct ph_members *, const struct ph_entry *, uint16_t primary,
                               uint16_t target);

/* Are there fewer nodes for the child than replica.factor asks for? Then appends how many. `entry`
 * may be NULL. */
bool ph_replica_lacks_nodes_rcu(const struct ph_members *, const char *id, const struct ph_entry *,
                                const struct ph_spec *, struct ph_text *why);

static inline bool ph_replicas_matter(const struct ph_hub *hub, const struct ph_entry *entry)
{
    return hub->options.redundancy != PH_REDUNDANCY_SINGLE || ph_entry_first_replica_rcu(entry);
}

/* Does it run, with a state if it needs one? NULL is allowed. */
bool ph_replica_is_ready(const struct ph_replica *);

/* The primary runs: are replicas about to begin; or to begin or end? */
bool ph_replicas_are_missing(const struct ph_hub *, const struct ph_entry *);
bool ph_replicas_change(const struct ph_hub *, const struct ph_entry *);
/* Does a member of the view have one? */
bool ph_replicas_remain(const struct ph_hub *, const struct ph_entry *);
/* Should the move to that member wait, since its replica is about to be ready for it? It waits
 * for migrate.timeout at most, and the next look is planned for that time. */
bool ph_replicas_await(const struct ph_hub *, struct ph_entry *, uint16_t target);
/* The same for a replica that its node holds back, for recovery.wait at most. */
bool ph_replicas_await_recovery(const struct ph_hub *, const struct ph_entry *, uint16_t target);

/* ---- replicas.c ------------------------------------------------------------------------------ */

/* Reports the replica here, and stops one that may not stay. True: this node may have one. */
bool ph_replicas_review(struct ph_hub *, struct ph_entry *);
/* If so, after the recount: starts a replica that is missing here, or stops a needless one. */
void ph_replicas_follow(struct ph_hub *, struct ph_entry *);
/* A child without an entry has changed its state, or is being removed. */
void ph_replicas_child_changed(struct ph_hub *, struct ph_child *, bool gone);
/* Does a replica hold the id here that cannot be promoted, being of another kind, or crashed or
 * without the state while the owner's is ready? No child can begin until it has ended. */
bool ph_replicas_block(const struct ph_hub *, const struct ph_entry *);
/* Ends such a replica. True: it is gone, as a crashed one is at once. Only for a start that follows
 * in the same look, and so gets the streamed state: the owner may be lost, and only seem ready. */
bool ph_replicas_give_way(struct ph_hub *, struct ph_entry *);
/* The replica here is no replica any more. Returns it, or NULL. */
struct ph_child *ph_replicas_take(struct ph_hub *, struct ph_entry *);
/* It has only stood by for a move, and is the replica again. */
void ph_replicas_take_back(struct ph_hub *, struct ph_entry *, struct ph_child *);

/* ---- replica_stream.c ------------------------------------------------------------------------ */

enum { PH_STREAM_BYTES_MAX = 4 * 1024 * 1024 };

/* Does a passive replica of this child need a state to be ready? */
bool ph_stream_applies(const struct ph_hub *, const struct ph_entry *);
void ph_stream_review(struct ph_hub *, struct ph_entry *);
/* Has this node been told the state of the present intent, or that there is none? */
bool ph_stream_is_warm(const struct ph_entry *);
/* On a primary's node that is left out: may the others have a state of the child? */
bool ph_stream_is_replicated(const struct ph_hub *, const struct ph_entry *);
/* This node is about to start a child that runs nowhere. Should it wait, since another node will
 * relay the state? It waits for migrate.timeout at most, and the next look is planned for then. */
bool ph_stream_is_awaited(struct ph_hub *, struct ph_entry *);
/* If this node has such a state, appends it to `copy` and records that the child is restored. */
bool ph_stream_copy(struct ph_hub *, const struct ph_entry *, struct ph_text *copy);
/* If this node has such a state, the next instance of the child here begins with it. If it
 * has dropped one that no member has, records `state_lost`. */
void ph_stream_restore(struct ph_hub *, struct ph_child *);
/* See `passes_state_on` in child_watch.h. */
bool ph_stream_pass_on(struct ph_hub *, const struct ph_child *);
/* The state of the primary has changed, although it has handled no message. */
void ph_stream_note_change(struct ph_entry *);
void ph_stream_on_snapshot(struct ph_hub *, struct ph_event *);

/* ---- replica_set.c, for commands ------------------------------------------------------------- */

/* The members that should have the replicas for that primary, in the order of the child, and their
 * number. Without `entry` or its spec: those of a new child without rules. */
uint32_t ph_replica_nodes_rcu(const struct ph_members *, const char *id, const struct ph_entry *,
                              uint16_t primary, uint16_t slots[PH_OWNERS_MAX]);
/* The instances that the child should have, its primary included. Under replica.factor=all there is
 * one for each node that its rules allow. */
uint32_t ph_replica_wanted_rcu(const struct ph_members *, const struct ph_entry *,
                               const struct ph_spec *);

#endif
