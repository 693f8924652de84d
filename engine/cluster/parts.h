/*
 * Notifications between the parts of a hub's cluster half.
 *
 * Each field of struct ph_cluster, ph_member and ph_entry is written only by the files that are
 * named above it (tests/tools/tidy.sh checks that). When another file causes a change, it calls one
 * of these functions, which say what has happened. Only the hub's actor uses them.
 */
#ifndef PH_ENGINE_CLUSTER_PARTS_H
#define PH_ENGINE_CLUSTER_PARTS_H

#include "engine/cluster/due.h"
#include "engine/cluster/state.h"

/* A unique number for a request, call, send sequence or move of this node. */
static inline uint64_t ph_cluster_number(struct ph_cluster *cluster)
{
    return ++cluster->next_token;
}

/* Counters for `stats`. */
static inline void ph_cluster_count_refused(struct ph_cluster *cluster)
{
    cluster->refused_frames++;
}

static inline void ph_cluster_count_resync(struct ph_cluster *cluster)
{
    cluster->resyncs++;
}

/* ---- The view -------------------------------------------------------------------------------- */

/* The reachability matrix, or the view, has changed. */
static inline void ph_view_rows_changed(struct ph_cluster *cluster)
{
    cluster->rows_version++;
}

/* The member's current generation is in the view from now on. */
static inline void ph_view_enter(struct ph_member *member)
{
    member->view_generation = member->info.generation;
    member->info.traits = member->traits;
}

static inline void ph_view_set_state(struct ph_member *member, enum ph_member_state state)
{
    member->info.state = state;
}

/* The member restarted, so the generation that was removed from the view no longer runs. */
static inline void ph_view_forget_dropped(struct ph_member *member)
{
    member->dropped = false;
}

/* Decides about the view at that time, even if nothing changes. */
static inline void ph_view_decide_at(struct ph_cluster *cluster, uint64_t when_ms)
{
    if (when_ms < cluster->decide_ms)
        cluster->decide_ms = when_ms;
}

/* The fence locks the gate. A VIEW event that is queued behind this lock would never be handled,
 * because only a new view can end the fence; so another one may be created. */
static inline void ph_view_forget_queued(struct ph_cluster *cluster)
{
    cluster->view_queued = false;
}

/* ---- The fence ------------------------------------------------------------------------------- */

/* Another node has accepted this one into its view, so no other node has its name. */
static inline void ph_fence_name_is_free(struct ph_cluster *cluster)
{
    cluster->taken_ms = 0;
}

/* ---- Sessions -------------------------------------------------------------------------------- */

/* The member has begun, or ended, to hand its children over. */
static inline void ph_member_set_leaving(struct ph_member *member, bool leaving)
{
    member->leaving = leaving;
}

/* At the end of the step. */
static inline void ph_member_hello_later(struct ph_cluster *cluster, struct ph_member *member)
{
    member->hello_due = true;
    ph_due_at_end(cluster, PH_DUE_HELLOS);
}

static inline void ph_member_disconnect(struct ph_member *member) /* until the next hello */
{
    member->connected = false;
}

/* ---- Heartbeats ------------------------------------------------------------------------------ */

/* A session with the member has begun. */
static inline void ph_heartbeat_begin(struct ph_member *member)
{
    member->heartbeat_heard_ms = member->heartbeat_sent_ms = member->echoed_ms = 0;
    member->intents_echoed = 0;
}

/* The member has a new generation. */
static inline void ph_heartbeat_forget(struct ph_member *member)
{
    member->answered = false;
    member->flags = 0;
    member->view = 0;
    member->differs_ms = member->equal_ms = member->hears_ms = member->leased_ms = 0;
    member->hears_count = 0;
}

/* Something has changed here: waits until the member has echoed a later heartbeat. */
static inline void ph_heartbeat_ask(struct ph_member *member)
{
    member->answered = false;
}

static inline void ph_heartbeat_differs_not(struct ph_member *member)
{
    member->differs_ms = 0;
}

/* ---- Intents and placements ------------------------------------------------------------------ */

/* Until then no placements or repairs are sent to the member. Results follow the placements that
 * they are about, so a member that waits for one is not paced.
 */
static inline uint64_t ph_sync_resume_ms(const struct ph_member *member)
{
    uint64_t paced_ms = member->outcomes_first ? 0 : member->sync.pace.next_ms;
    return paced_ms > member->sync.congested_ms ? paced_ms : member->sync.congested_ms;
}

/* The member takes part in a move, which must not wait for the pace of placements. */
static inline void ph_sync_hurry(struct ph_member *member)
{
    member->sync.pace = (struct ph_pace){0};
}

/* The session with the member has ended. */
static inline void ph_sync_end(struct ph_member *member)
{
    member->sync.repaired = member->sync.caught_up = member->sync.repairing = false;
    member->sync.ack_owed = 0;
}

/* The received part of the member's log is no longer valid. */
static inline void ph_sync_forget(struct ph_member *member)
{
    member->sync.repaired = member->sync.caught_up = false;
    member->sync.log_hi = member->sync.log_whole = member->sync.log_round = 0;
}

/* An instance of the child has run, on whatever node. */
static inline void ph_entry_ran(struct ph_entry *entry)
{
    entry->ran = true;
}

/* The child is treated as if it had never run. */
static inline void ph_entry_never_ran(struct ph_entry *entry)
{
    entry->ran = false;
}

/* ---- Messages -------------------------------------------------------------------------------- */

/* Another instance of the child may have received messages that are unknown here. */
static inline void ph_mail_has_rival(struct ph_entry *entry)
{
    entry->sole = false;
}

/* The child arrives with the receive sequences of its messages. */
static inline void ph_mail_comes(struct ph_entry *entry, bool sole)
{
    entry->sole = sole;
    entry->moved_here = true;
}

/* ---- Moves ----------------------------------------------------------------------------------- */

/* The child belongs to another node now: its next move need not wait, unless a user stopped its
 * moves. */
static inline void ph_move_try_now(struct ph_entry *entry)
{
    uint64_t retry_ms = ph_entry_rare(entry)->retry_ms;
    if (retry_ms && retry_ms != PH_NEVER)
        ph_entry_edit(entry)->retry_ms = 0;
}

#endif
