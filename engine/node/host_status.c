/* See host_status.h. */
#include "engine/node/host_status.h"

#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/rcu.h"
#include "engine/cluster/cluster.h"
#include "engine/cluster/journal.h"

enum { SNAPSHOTS_PER_GRACE = 32 };

/* A published snapshot, which does not change any more. */
struct ph_snapshot {
    struct ph_status status;
    uint64_t members; /* version of the list of members */
    bool stopped;     /* the hub has ended, which its status does not show */
    bool to_meet;     /* see ph_host_is_to_meet */
    bool disk_fails;  /* see ph_host_disk_fails */
    struct rcu_head rcu;
    struct ph_snapshot *next; /* next one to be freed with it */
};

static void free_snapshots(struct rcu_head *head)
{
    ph_rcu_callback_begin();
    struct ph_snapshot *snapshot = ph_container_of(head, struct ph_snapshot, rcu);
    while (snapshot) {
        struct ph_snapshot *next = snapshot->next;
        ph_free(snapshot);
        snapshot = next;
    }
    ph_rcu_callback_end();
}

static void free_retired(struct ph_host *host)
{
    if (host->retired)
        ph_rcu_call(&host->retired->rcu, free_snapshots);
    host->retired = NULL;
    host->retired_count = 0;
}

/* Has anything changed that somebody may wait for? The heartbeats of a cluster are steps that
 * change nothing of the kind. */
static bool is_news(struct ph_host *host, const struct ph_snapshot *next)
{
    const struct ph_snapshot *snapshot =
        atomic_load_explicit(&host->snapshot, memory_order_relaxed);
    const struct ph_status *old = snapshot ? &snapshot->status : NULL, *now = &next->status;
    return !old || snapshot->members != next->members || snapshot->stopped != next->stopped ||
           snapshot->to_meet != next->to_meet || snapshot->disk_fails != next->disk_fails ||
           memcmp(old->by_state, now->by_state, sizeof now->by_state) != 0 ||
           old->children != now->children || old->local != now->local || old->nodes != now->nodes ||
           old->migrating != now->migrating || old->settled != now->settled ||
           old->partitioned != now->partitioned || old->paused != now->paused ||
           old->stopping != now->stopping || old->level != now->level || old->locks != now->locks ||
           old->held != now->held || old->held_total != now->held_total ||
           old->discarded != now->discarded || old->refused != now->refused ||
           old->expired != now->expired || old->deadline_ms != now->deadline_ms ||
           old->events != now->events || old->starts != now->starts ||
           old->restarts != now->restarts || old->gave_up != now->gave_up ||
           old->conflicts != now->conflicts;
}

bool ph_host_publish(struct ph_host *host)
{
    struct ph_snapshot *snapshot = ph_alloc(sizeof *snapshot);
    const struct ph_members *members = ph_members_rcu(&host->hub);
    ph_hub_snapshot(&host->hub, &snapshot->status);
    snapshot->members = members ? members->version : 0;
    snapshot->stopped = host->hub.stopped;
    snapshot->to_meet = ph_cluster_is_to_meet(&host->hub) && !host->hub.stopping;
    snapshot->disk_fails = ph_journal_disk_fails(&host->hub);
    if (!is_news(host, snapshot)) {
        ph_free(snapshot);
        return false;
    }
    snapshot->status.version = ++host->version;
    struct ph_snapshot *before =
        atomic_exchange_explicit(&host->snapshot, snapshot, memory_order_acq_rel);
    if (!before)
        return true;
    before->next = host->retired;
    host->retired = before;
    if (++host->retired_count >= SNAPSHOTS_PER_GRACE)
        free_retired(host);
    return true;
}

void ph_host_free_snapshots(struct ph_host *host)
{
    free_retired(host);
    ph_rcu_free(atomic_load_explicit(&host->snapshot, memory_order_relaxed));
}

void ph_status(const struct ph_hub *hub, struct ph_status *status)
{
    struct ph_host *host = ph_host_of(hub);
    ph_rcu_enter();
    *status = ph_rcu_load(&host->snapshot)->status;
    ph_rcu_exit();
}

uint64_t ph_count(const struct ph_hub *hub)
{
    struct ph_host *host = ph_host_of(hub);
    ph_rcu_enter();
    uint64_t children = ph_rcu_load(&host->snapshot)->status.children;
    ph_rcu_exit();
    return children;
}

bool ph_host_is_to_meet(struct ph_host *host, uint64_t *version)
{
    ph_rcu_enter();
    const struct ph_snapshot *snapshot = ph_rcu_load(&host->snapshot);
    bool to_meet = snapshot->to_meet;
    *version = snapshot->status.version;
    ph_rcu_exit();
    return to_meet;
}

bool ph_host_disk_fails(struct ph_host *host)
{
    ph_rcu_enter();
    bool fails = ph_rcu_load(&host->snapshot)->disk_fails;
    ph_rcu_exit();
    return fails;
}

static uint64_t version_of(const struct ph_host *host_const)
{
    struct ph_host *host = (struct ph_host *)(uintptr_t)host_const;
    ph_rcu_enter();
    uint64_t version = ph_rcu_load(&host->snapshot)->status.version;
    ph_rcu_exit();
    return version;
}

int ph_wait_change(struct ph_hub *hub, uint64_t version, uint64_t timeout_ms,
                   struct ph_waiter *waiter)
{
    struct ph_host *host = ph_host_of(hub);
    uint64_t now = ph_now_ms();
    uint64_t deadline = timeout_ms > UINT64_MAX - now ? UINT64_MAX : now + timeout_ms;
    struct ph_wait_entry entry;
    struct ph_waiter own;
    int rc = 0;
    ph_waiter_init(&own);
    waiter = waiter ? waiter : &own;
    ph_waitlist_join(&host->changes, &entry, waiter);
    while (version_of(host) <= version && rc == 0)
        rc = ph_waiter_sleep(waiter, deadline);
    ph_waitlist_leave(&host->changes, &entry);
    return version_of(host) > version ? 0 : rc;
}
