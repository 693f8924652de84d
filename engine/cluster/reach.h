/*
 * Rows of the reachability matrix (view.h), as heartbeats carry them. The hub's actor only.
 *
 * A row lists all nodes that its node reaches, and seldom changes. So it is only sent to a member
 * until that one has echoed a heartbeat with it. After that a heartbeat has a time in its place:
 * every heartbeat after that time had the present row. The member knows the time of the one that
 * its copy is from, so it cannot take an old row for the present one. If its copy is old or lost,
 * it ignores the heartbeat and says in its own that it lacks the row.
 */
#ifndef PH_ENGINE_CLUSTER_REACH_H
#define PH_ENGINE_CLUSTER_REACH_H

#include "engine/base/pack.h"

struct ph_hub;
struct ph_member;

/* The row of this node. */
struct ph_reach {
    struct ph_text packed;
    uint64_t sent_ms;   /* time of the last heartbeat */
    uint64_t former_ms; /* time of the last one that had another row */
};

/* Heartbeats are about to be sent. */
void ph_reach_update(struct ph_hub *);
/* PH_HEARTBEAT_SAME_REACH and PH_HEARTBEAT_LACKS_REACH, as far as they apply to the member. */
unsigned ph_reach_flags(const struct ph_hub *, const struct ph_member *);
/* Appends the row, or the time in its place, to a heartbeat with those flags. */
void ph_reach_pack(const struct ph_hub *, unsigned flags, struct ph_text *frame);
/* Reads the same from the member's heartbeat of that time. False: its row is not known. */
bool ph_reach_read(struct ph_hub *, struct ph_member *, unsigned flags, uint64_t sent_ms,
                   struct ph_unpack *frame);

#endif
