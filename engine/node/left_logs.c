/* A ring of references to process records, each released a grace period after it was replaced. */
#include "engine/node/left_logs.h"

#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/child/process/monitor.h"

struct ph_left_log {
    struct rcu_head rcu;
    struct ph_process *process; /* held */
    char id[];
};

static void release(struct ph_left_log *log)
{
    if (log)
        ph_process_release_any(log->process);
    ph_free(log);
}

static void release_later(struct rcu_head *head)
{
    ph_rcu_callback_begin();
    release(ph_container_of(head, struct ph_left_log, rcu));
    ph_rcu_callback_end();
}

void ph_left_logs_fini(struct ph_left_logs *logs)
{
    for (size_t i = 0; i < PH_LEFT_LOGS; i++)
        release(ph_rcu_load(&logs->slots[i]));
}

void ph_left_logs_keep(struct ph_left_logs *logs, const struct ph_child *child)
{
    struct ph_process *process = child ? ph_child_process_rcu(child) : NULL;
    if (!process)
        return;
    struct ph_left_log *log = ph_alloc(sizeof *log + child->id_length + 1);
    struct ph_left_log *oldest = ph_rcu_load(&logs->slots[logs->next]);
    ph_process_hold_rcu(process);
    log->process = process;
    memcpy(log->id, child->id, child->id_length + 1u);
    ph_rcu_publish(&logs->slots[logs->next], log); /* pairs with the load of readers */
    logs->next = (logs->next + 1) % PH_LEFT_LOGS;
    if (oldest)
        ph_rcu_call(&oldest->rcu, release_later);
}

void ph_left_logs_each_rcu(struct ph_left_logs *logs,
                           void (*fn)(void *arg, const char *id, struct ph_process *), void *arg)
{
    for (size_t i = 0; i < PH_LEFT_LOGS; i++) {
        const struct ph_left_log *log = ph_rcu_load(&logs->slots[i]);
        if (log)
            fn(arg, log->id, log->process);
    }
}
