/*
 * The quorum size: from how many nodes a quorum counts, and who votes in it.
 *
 * A quorum is more than half of the *size*. Two sides never run at the same time, because any two
 * majorities that members may still count by have a node in common. Each size is written with a
 * clock, and the newest counts. In doubt the size stays as it is: one that is too large may stop a
 * side that could run, but one that is too small lets two sides run.
 *
 * *Growing.* The size grows with the view. Until all members of the view know the new size, a
 * majority of the *settled* one is needed too, in which only the old members vote. So new nodes
 * give no quorum to a side that has none without them. A new node does not know the old members. It
 * is a *guest* until then, and runs as long as others in its view do. A view with all nodes that
 * are known or counted settles the size in any case, because no other side is left.
 *
 * *Shrinking.* The size shrinks by one when a node leaves in an orderly way. It does not shrink
 * after a crash, without a quorum, beside a member with protocol 1, when all other nodes leave as
 * well, or below majority.initial_size, from which starting nodes count.
 *
 * States of a node, from joining to leaving. Each is a field of struct ph_quorum_change:
 *
 *   behind    a larger hub is known, which has not accepted this node yet: it keeps its children,
 *             but starts no others
 *   apart     it lost that hub before it was accepted: the hub may have a majority, so this side
 *             has none unless it becomes large enough
 *   guest_ms  it is in the view, but the size may not count it yet
 *   settled   all members of the view know the size, and it counts this node
 *   parts_ms  it announces that it leaves, and waits until all members know that and have the same
 *             size; of several nodes that leave, the one with the lowest hash goes first
 *   left      it has written the size without itself, and waits until all members have adopted it:
 *             for those it has no vote any more
 *   parted    it may end
 *
 * Of two equal hubs that were founded separately, the one of the node that started first counts as
 * the larger one. Neither side starts children that the other one wants until they share a view, or
 * the other one has long been silent. What a node wants that has ended with a journal waits until
 * it returns, or for `quorum reset`. These rules let hubs unite; titles.h keeps their children
 * apart if they do not.
 *
 * All this is partition=majority. Under static and dynamic the votes needed come from a rule
 * (quorum_rule.h).
 *
 * A node with a journal keeps the size, the voters and each hub that it was joining over its
 * restarts.
 *
 * Part of a hub's cluster half (cluster.h): only for the hub's actor.
 */
#ifndef PH_ENGINE_CLUSTER_QUORUM_H
#define PH_ENGINE_CLUSTER_QUORUM_H

#include <stdbool.h>
#include <stdint.h>

struct ph_text;
struct ph_unpack;
struct ph_hub;
struct ph_cluster;
struct ph_member;
struct ph_entry;

/* The number of nodes of which a quorum is more than half. */
struct ph_quorum_size {
    uint64_t size, clock; /* the newest clock counts; of equal clocks the largest size */
};

/* The state of this node's membership in the quorum, as described above. */
struct ph_quorum_change {
    uint64_t settled; /* last size that all members of the view knew; 0: none */
    /* This node is a guest, and its heartbeats say so from then on; 0: it is none. */
    uint64_t guest_ms;
    bool seated;      /* that size counts this guest: it is the number of nodes in view */
    bool waits;       /* for a larger hub, with its view: see ph_quorum_is_taken_in */
    uint16_t behind;  /* a member of a larger hub that has yet to accept this node; 0: none */
    bool rest_fenced; /* see ph_quorum_reaches_only_fenced */
    uint64_t apart;   /* votes needed since that hub was lost; 0: none was */
    /* Since when it is `behind`; 0: it is not; PH_NEVER: that was reported. */
    uint64_t behind_ms;
    /* This node leaves, and its heartbeats say so from then on; 0: it does not. */
    uint64_t parts_ms;
    /* The size that it leaves to the others; clock 0: not written yet. */
    struct ph_quorum_size left;
    bool parted;     /* the others have adopted it, or will not: this node may end */
    uint64_t others; /* other nodes that count under a rule */
    uint64_t missed; /* clock of the last size that was told by a member which had lost this node */
};

/* Votes needed for a quorum, including that of this node; 1 without a quorum strategy. */
uint64_t ph_quorum_needed(const struct ph_hub *);
/* Does the member have a vote in this view? How many nodes have one, including this one? */
bool ph_quorum_has_vote(const struct ph_cluster *, const struct ph_member *);
uint64_t ph_quorum_voters(const struct ph_cluster *);
/* The same for the settled size. A guest needs no such votes, because it does not know who has
 * them. */
uint64_t ph_quorum_needed_before(const struct ph_hub *);
bool ph_quorum_had_vote(const struct ph_cluster *, const struct ph_member *);
/* Does the view have a majority of both sizes? */
bool ph_quorum_is_there(const struct ph_hub *);
/* Is the strategy meant to let only one side run, however long a partition lasts and whatever
 * restarts? Under the others two instances of a child are to be expected. */
bool ph_quorum_is_exclusive(const struct ph_hub *);
/* How many nodes the hub may have, in the view and outside of it. */
uint64_t ph_quorum_nodes_max(const struct ph_hub *);

/* Notes the size and flags of a member's heartbeat. */
void ph_quorum_note_heartbeat(struct ph_cluster *, struct ph_member *, struct ph_quorum_size,
                              unsigned flags);
/* The member has restarted, but the hub that it belonged to may continue without it. */
void ph_quorum_end_generation(struct ph_hub *, struct ph_member *);
/* Adopts sizes that other nodes have announced, when it is safe. `anew`: the view has just
 * changed. */
void ph_quorum_learn(struct ph_hub *, bool anew);

/* May the nodes of `keep` become the view? A node that joins a larger hub waits until a node of
 * that hub has accepted it. Otherwise it would be alone in a view of all of them, without a quorum,
 * and a lock at the gate may delay the others for long. `shared`: a member has that view already.
 * That ends the wait, too, or two nodes that join at once could wait for each other. A side that
 * may have children also waits a while for fenced nodes that would have no quorum even with it. */
bool ph_quorum_is_taken_in(struct ph_hub *, const bool *keep, bool shared);
/* A start of this side has to wait. One event says so if a larger hub has not accepted this
 * node for dead-after, as soon as no node is known to have the child. */
void ph_quorum_report_behind(struct ph_hub *, const struct ph_entry *, bool runs_outside);
/* No node outside of the view has a lease: if all members know the size, it is settled, and true
 * is returned. */
bool ph_quorum_settle(struct ph_hub *);

/* Do all voters count from the same size as this node? */
bool ph_quorum_is_known_to_all(const struct ph_cluster *);

/* quorum_record.c */
/* What the journal keeps besides the size: the voters of the settled size, so that after a restart
 * new nodes cannot replace them; and the hubs that this node has met, but not joined yet, because
 * nothing else tells then that these hubs may run the children found there. Nothing is written for
 * a node that has met no other one, unless more fields follow. */
void ph_quorum_pack(const struct ph_cluster *, struct ph_text *record, bool more);
void ph_quorum_unpack(struct ph_cluster *, struct ph_unpack *record);
/* Changes with what ph_quorum_pack writes, and with the size. */
uint64_t ph_quorum_digest(const struct ph_cluster *);

/* outsiders.c */
/* Does this node reach nodes outside of its view, and have all of them stopped their children? */
bool ph_quorum_reaches_only_fenced(const struct ph_hub *);
/* Is the child wanted by a side that has yet to join this one, and may run it meanwhile? That side
 * may have nodes that are not reachable from here. */
bool ph_quorum_is_outside(const struct ph_hub *, const struct ph_entry *);
/* The same, for a start that waits then. The wait for a node that has ended has no limit, so it is
 * reported once. */
bool ph_quorum_withholds(struct ph_hub *, const struct ph_entry *);

/* resign.c */
/* The size after one more node has left in an orderly way. */
uint64_t ph_quorum_size_after_leave(const struct ph_hub *);
/* This node leaves, and has nothing else left to do. May it end? Each call continues its
 * resignation. */
bool ph_quorum_has_resigned(struct ph_hub *);
void ph_quorum_stay(struct ph_cluster *); /* it does not leave, and has written no smaller size */
/* The size and flags for the next heartbeats. */
struct ph_quorum_size ph_quorum_told(const struct ph_cluster *);
unsigned ph_quorum_flags(const struct ph_cluster *);
/* This node has left the hub, and is one of its own. */
void ph_quorum_stand_alone(struct ph_cluster *);

#endif
