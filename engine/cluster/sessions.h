/*
 * Members and the sessions with them: who is a member, is there a session, and how to send a frame.
 *
 * Part of the cluster half (cluster.h): only for the hub's actor. session.c explains the states of
 * a session.
 */
#ifndef PH_ENGINE_CLUSTER_SESSIONS_H
#define PH_ENGINE_CLUSTER_SESSIONS_H

#include "engine/cluster/cluster.h"
#include "engine/cluster/parts.h"

/* ---- member.c -------------------------------------------------------------------------------- */

/* Begins a frame for that generation of the receiver; 0: for any. */
void ph_frame_start(struct ph_hub *, struct ph_text *, enum ph_hub_frame, uint64_t generation);
/* Sends a frame to a member that has a session; the text is moved. */
void ph_member_send(struct ph_hub *, struct ph_member *, enum ph_link_class, struct ph_text *);
/* Sends the records of a batch as one frame, and empties the batch. */
void ph_member_flush(struct ph_hub *, struct ph_member *, enum ph_hub_frame, struct ph_batch *);
void ph_batch_discard(struct ph_batch *); /* frees its memory, too */
struct ph_member *ph_member_by_name(struct ph_cluster *, const char *name);
struct ph_member *ph_member_by_hash(struct ph_cluster *, uint64_t name_hash);
struct ph_member *ph_member_by_peer(struct ph_cluster *, uint64_t peer);

static inline bool ph_member_is_linked(const struct ph_member *member)
{
    return member->info.peer != 0 && member->connected;
}

/* The number of the current session, which is new after each hello; 0: there is none. */
static inline uint32_t ph_member_session(const struct ph_member *member)
{
    return ph_member_is_linked(member) ? member->sessions : 0;
}

/* May the member have intents that are unknown here? That is so until it has left and deleted its
 * journal. Tombstones are kept for such members. */
static inline bool ph_member_may_want(const struct ph_member *member)
{
    return member->info.generation && (!member->left || member->remembers);
}

static inline bool ph_member_has_departed(const struct ph_member *member)
{
    return member->departed && member->departed == member->info.generation;
}

/* May children be placed on the member? */
static inline bool ph_member_may_own(const struct ph_member *member)
{
    return member->info.in_view && !member->info.draining && !member->leaving;
}

/* Reachability, as member.c defines it. */
uint64_t ph_member_unreachable_ms(const struct ph_cluster *, const struct ph_member *);
bool ph_member_is_heard(const struct ph_cluster *, const struct ph_member *, uint64_t now_ms);
uint64_t ph_cluster_suspect_ms(const struct ph_cluster *);
/* Do its frames arrive? Unlike ph_member_is_heard this does not require that they are answered. */
bool ph_member_is_reached(const struct ph_cluster *, const struct ph_member *, uint64_t now_ms);
/* Are the intents or placements with which a session begins still arriving from some member? */
bool ph_members_catch_up(const struct ph_cluster *, uint64_t now_ms);
bool ph_member_has_basis(const struct ph_member *); /* has its log arrived up to basis_hi? */
/* Has all arrived that it had logged at that time of this node? Only an echo proves that its last
 * heartbeat, which tells the end of the log, was sent later. */
bool ph_member_has_log_until(const struct ph_member *, uint64_t ms);

/* Is its session with a later generation than the one that was in the view? */
static inline bool ph_member_is_back(const struct ph_member *member)
{
    return member->connected && member->info.generation != member->known_generation;
}

/* ---- roster.c -------------------------------------------------------------------------------- */

/* NULL: the roster is full. May free a former member, so the caller holds no other one. */
struct ph_member *ph_member_add(struct ph_hub *, const char *name, const char *endpoint);
void ph_member_fini(struct ph_member *); /* it has no outcomes left */
void ph_member_set_endpoint(struct ph_member *, const char *endpoint);
/* That generation of the node was a member and may still have intents. Adds it to the roster,
 * unless a later generation is known. */
void ph_member_restore(struct ph_hub *, const char *name, const char *endpoint,
                       uint64_t generation);
/* The same, read from this node's own journal. */
void ph_member_restore_own(struct ph_hub *, const char *name, const char *endpoint,
                           uint64_t generation, bool may_want);
/* Voids the rows of members that are known to have ended, once all children are taken over. Call it
 * with a change of the view, whose scan removes them. */
void ph_members_void_ended(struct ph_hub *);
void ph_member_forget(struct ph_hub *, struct ph_member *); /* this node has left the hub */
/* `quorum reset` declares that the member is gone for good. */
void ph_member_remove(struct ph_hub *, struct ph_member *);
/* Without its goodbye. `remembers`: tombstones are still kept for its journal. */
void ph_member_count_as_left(struct ph_member *, bool remembers);
/* The member has a new generation: discards what was known of the one before. */
void ph_member_begin_generation(struct ph_hub *, struct ph_member *, uint64_t generation);

/* ---- departures.c ---------------------------------------------------------------------------- */

void ph_departures_note(struct ph_hub *, struct ph_member *); /* in its present generation */
/* The hello of `to` has named the members whose slots are set in `named`. */
void ph_departures_answer(struct ph_hub *, struct ph_member *to, const bool *named);

/* ---- outbox.c -------------------------------------------------------------------------------- */

/* Sends batches that would be too large for one step of the receiver. */
void ph_cluster_flush_full(struct ph_hub *);

/* ---- leave.c --------------------------------------------------------------------------------- */

void ph_cluster_review_leave(struct ph_hub *); /* at the end of a step: has the last child gone? */
void ph_cluster_has_left(struct ph_hub *);     /* all intents of the hub are deleted */

/* Will this node call its `leave` off if no member stays? It may be the last one that knows the
 * children, also those that ran elsewhere. */
static inline bool ph_cluster_stays_as_last(const struct ph_hub *hub)
{
    const struct ph_cluster *cluster = hub->cluster;
    return cluster->leave_asked && !hub->stopping && !hub->fenced && !cluster->forgetting &&
           !cluster->quorum.left.clock && ph_directory_wanted_count(cluster->directory);
}

/* Will this node call its `leave` off if no other one takes the children? Those that stop need no
 * other node, but it stays for one that hangs. */
static inline bool ph_cluster_may_stay(const struct ph_hub *hub)
{
    return hub->cluster->leave_asked && !hub->stopping && !hub->fenced &&
           (hub->hanging || hub->snapshot.children != hub->snapshot.by_state[PH_STATE_STOPPING]);
}

/* ---- hello.c --------------------------------------------------------------------------------- */

void ph_member_send_hello(struct ph_hub *, struct ph_member *, bool ask);
void ph_member_connect(struct ph_hub *, struct ph_member *); /* begins a session */
/* Data was lost: compares hashes, to send what is missing. */
void ph_member_compare(struct ph_hub *, struct ph_member *);
void ph_cluster_send_hellos(struct ph_hub *); /* those that are due */

/* ---- session.c ------------------------------------------------------------------------------- */

/* The member is not in the view any more. */
void ph_session_end(struct ph_hub *, struct ph_member *);
void ph_session_review_departures(struct ph_hub *); /* those outside of the view have `left` */
void ph_session_heard(struct ph_hub *, struct ph_member *, uint64_t generation, uint64_t clock);

#endif
