/*
 * Tasks of the cluster half for later: at the end of this step, in slices, or at some time.
 *
 * A file that finds that something must be checked again sets a flag here, and does not call the
 * file that checks it. So lower files need not know the upper ones, and a check that several events
 * ask for runs once. Only the hub's actor uses this.
 */
#ifndef PH_ENGINE_CLUSTER_DUE_H
#define PH_ENGINE_CLUSTER_DUE_H

#include <stdbool.h>
#include <stdint.h>

#include "engine/cluster/state.h"

enum ph_due {
    PH_DUE_OWNERS = 1,    /* the nodes that may own children have changed */
    PH_DUE_REVIEW = 2,    /* members may have changed: reachability, silence, goodbyes */
    PH_DUE_PUBLISH = 4,   /* the published member list is outdated */
    PH_DUE_HEARTBEAT = 8, /* send a heartbeat now: a member waits for it, or must learn something */
    PH_DUE_DRAINS = 16,   /* a request waits for a drain; it is checked after each step */
    PH_DUE_HELLOS = 32,   /* some member has `hello_due` */
};

void ph_due_at_end(struct ph_cluster *, unsigned what); /* flags, at the end of this step */
/* Was this task due? Clears its flag. */
bool ph_due_take(struct ph_cluster *, enum ph_due);
static inline bool ph_is_due(const struct ph_cluster *cluster, enum ph_due what)
{
    return (cluster->due & (unsigned)what) != 0;
}

/* Compares this entry with its intent again, soon. */
void ph_cluster_touch(struct ph_hub *, struct ph_entry *);
/* The same at that time, or earlier: a look that finds it still waiting has to ask again. While
 * the list of reminders is full, it plans a scan instead. PH_NEVER plans nothing. */
void ph_due_touch_at(const struct ph_hub *, const struct ph_entry *, uint64_t when_ms);
void ph_cluster_scan(struct ph_hub *);                      /* compares all entries, now … */
void ph_due_scan_at(struct ph_cluster *, uint64_t when_ms); /* … or at that time */
void ph_due_scan_at_unlock(struct ph_cluster *); /* … or when the level of the gate falls */
void ph_due_unlocked(struct ph_hub *);           /* it has fallen */
/* Calls ph_cluster_review at that time at the latest. */
void ph_cluster_look_again(struct ph_cluster *, uint64_t when_ms);

/* Sets the hub's timer to the earliest deadline of the cluster half, at the end of a step. */
void ph_due_arm(struct ph_hub *);
/* Wakes the hub at that time too. For tasks that come up after ph_due_arm. */
void ph_due_wake(struct ph_hub *, uint64_t when_ms);
void ph_due_never(struct ph_hub *); /* the hub has ended */
/* The timer has fired: queues the entries whose time has come, and begins a scan that is due. */
void ph_due_look(struct ph_hub *);

#endif
