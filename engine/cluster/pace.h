/*
 * The pace of frames that go to all members: early heartbeats and placements.
 *
 * If each of N nodes tells all others of each change at once, the nodes of a large hub fall so far
 * behind that they take each other for dead. So a token bucket lets a burst pass, and then one
 * frame in each *period*, which tells of several changes. The period grows with the hub.
 *
 * Waking a node costs more than reading a frame. So periods begin at the same times of day on all
 * nodes, and each node reads many frames at once. Wrong clocks only lose that saving.
 *
 * Only the hub's actor uses it.
 */
#ifndef PH_ENGINE_CLUSTER_PACE_H
#define PH_ENGINE_CLUSTER_PACE_H

#include <stdint.h>

struct ph_cluster;
struct ph_hub;
struct ph_member;

/* A token bucket. All zeros is a full one. */
struct ph_pace {
    uint64_t full_ms; /* from then on a whole burst may be sent again */
    uint64_t next_ms; /* from then on the next frame may be sent */
};

/* The period for the nodes that are linked now: the heartbeat interval, or a half, a quarter … of
 * it. 0: the hub is small. */
uint64_t ph_pace_period_ms(const struct ph_cluster *);
/* The end of an interval of that length that runs now. In a large hub it is the same on all nodes;
 * in a small one the interval begins now. */
uint64_t ph_pace_end_ms(const struct ph_hub *, uint64_t length_ms);
/* The period, or `least_ms` if that is longer. */
uint64_t ph_pace_gap_ms(const struct ph_cluster *, uint64_t least_ms);
/* Counts a frame that is sent now. After a burst, frames keep a gap of at least `least_ms`. */
void ph_pace_take(const struct ph_hub *, struct ph_pace *, uint64_t least_ms);
/* A step has taken PH_SLOW_STEP_MS or more, until `end_ms`. If it has sent heartbeats, the next
 * early one waits. Otherwise a node that loses its processor whenever it sends answers each
 * heartbeat in its queue, and reads the last ones too late for its lease. */
enum { PH_SLOW_STEP_MS = 10 };
void ph_pace_note_slow_step(struct ph_hub *, uint64_t end_ms);

/* The time from which the member's next row may be sent. In a mass start, stop or move most
 * children and replicas are done before a member could read that they have begun. So such a row,
 * and with it the rest of the log, waits a moment for the row that replaces it. The row of a child
 * that has ended waits as long as its tombstone does, in a backlog of intents. */
uint64_t ph_pace_ripe_ms(const struct ph_hub *, const struct ph_member *);
/* From `when_ms` on no row waits for its successor, until the log is sent to its end. Each
 * heartbeat asks for that, since members may need the whole log up to the number that it names
 * (sync.c). Otherwise they would wait for as long as a mass start lasts. */
void ph_pace_end_log_by(struct ph_hub *, uint64_t when_ms);

#endif
