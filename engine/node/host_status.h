/*
 * The status of a hub as other threads see it: snapshots that its actor publishes through RCU.
 * ph_status, ph_count and ph_wait_change of prochub.h read them.
 */
#ifndef PH_ENGINE_NODE_HOST_STATUS_H
#define PH_ENGINE_NODE_HOST_STATUS_H

#include "engine/node/host.h"

/* Only for the host's actor: publishes a new snapshot. Returns false if nothing has changed. */
bool ph_host_publish(struct ph_host *);
/* When the host is freed. */
void ph_host_free_snapshots(struct ph_host *);

/* Any thread: has the hub yet to meet the other nodes, and to learn their children? `version` is
 * that of the snapshot which says so. */
bool ph_host_is_to_meet(struct ph_host *, uint64_t *version);
/* Any thread: does its journal lack changes because the disk has failed? */
bool ph_host_disk_fails(struct ph_host *);

#endif
