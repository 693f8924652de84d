#include "ipc/command/unwaited.h"

#include <string.h>

#include "engine/base/op.h"
#include "engine/base/waiter.h"
#include "engine/cluster/cluster.h"
#include "engine/node/host.h"
#include "engine/node/jobs.h"
#include "engine/node/node.h"

enum {
    LIMIT_MS = 30000,
    ANSWER_MS = 5000,      /* for a hub that stalls */
    STANDSTILL_MS = 10000, /* for requests that wait for a disk, a member or children */
    APART_MS = 1000, /* for those of a hub without a quorum, or that has yet to meet the others */
    PAUSE_MS = 2,
};

struct backlog {
    uint64_t newest, oldest; /* numbers: of the last job; of the first with ids left, or 0 */
    uint64_t cursor;         /* of that one */
    uint64_t runs;           /* it needs only its turn; as wide as the others, to have no padding */
    uint64_t standstill_ms;  /* so long it may make no progress */
};

struct patience {
    struct ph_waiter *waiter;
    uint64_t until_ms;
};

/* Rolling restarts and moves may take hours, so only their first slice counts. */
static bool has_ids_left(const struct ph_job *job)
{
    bool slow = job->at_a_time || job->verb == PH_EVENT_PIN;
    return !job->walked && !(slow && (job->parked || job->cursor));
}

static void inspect_backlog(const struct ph_hub *hub, struct ph_text *out)
{
    struct backlog backlog = {
        .newest = hub->jobs.created,
        .standstill_ms = hub->fenced || ph_cluster_is_to_meet(hub) ? APART_MS : STANDSTILL_MS,
    };
    const struct ph_job *job;
    cds_list_for_each_entry (job, &hub->jobs.walking, walking) {
        if (hub->stopping || !has_ids_left(job))
            continue;
        backlog.oldest = job->number;
        backlog.cursor = job->cursor;
        backlog.runs = !job->parked && ph_hub_jobs_runnable(hub);
        break;
    }
    ph_text_append(out, (const char *)&backlog, sizeof backlog);
}

/* The inspection queues up behind the requests, so these are jobs by then. */
static bool look(struct ph_hub *hub, struct ph_waiter *waiter, struct backlog *backlog)
{
    struct ph_op *op = NULL;
    bool answered = ph_hub_inspect(hub, inspect_backlog, &op) == 0 &&
                    ph_op_wait(op, ANSWER_MS, waiter) == 0 &&
                    ph_op_result(op)->reply_length == sizeof *backlog;
    if (answered)
        memcpy(backlog, ph_op_result(op)->reply, sizeof *backlog);
    ph_op_put(op);
    return answered;
}

static void await_until(struct ph_hub *hub, struct ph_waiter *waiter, uint64_t until_ms)
{
    struct backlog now, before;
    if (!atomic_load_explicit(&ph_host_of(hub)->node->had_unwaited, memory_order_relaxed) ||
        !ph_hub_directory(hub) || ph_now_ms() >= until_ms || !look(hub, waiter, &now))
        return;
    uint64_t last = now.newest; /* later requests of other sessions do not put the end off */
    uint64_t moved_ms = ph_now_ms();
    while (now.oldest && now.oldest <= last) {
        uint64_t now_ms = ph_now_ms();
        before = now;
        if (now_ms >= until_ms || now_ms >= moved_ms + now.standstill_ms ||
            ph_waiter_sleep(waiter, now_ms + PAUSE_MS) == PH_ECANCELED || !look(hub, waiter, &now))
            return;
        if (now.runs || now.oldest != before.oldest || now.cursor != before.cursor)
            moved_ms = ph_now_ms();
    }
}

void ph_unwaited_note(struct ph_node *node)
{
    /* Relaxed: an end that has to see it is ordered behind the answer to the request. */
    atomic_store_explicit(&node->had_unwaited, true, memory_order_relaxed);
}

void ph_unwaited_await_hub(struct ph_hub *hub, struct ph_waiter *waiter, uint64_t timeout_ms)
{
    await_until(hub, waiter, ph_now_ms() + (timeout_ms < LIMIT_MS ? timeout_ms : LIMIT_MS));
}

static bool await_one(void *arg, struct ph_hub *hub)
{
    const struct patience *patience = arg;
    await_until(hub, patience->waiter, patience->until_ms);
    return true;
}

void ph_unwaited_await_node(struct ph_node *node, struct ph_waiter *waiter)
{
    ph_node_each_hub(node, await_one, &(struct patience){waiter, ph_now_ms() + LIMIT_MS});
}
