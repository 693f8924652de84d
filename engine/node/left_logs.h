/*
 * The output of OS processes that have moved to another node. It stays where it was written, so
 * that the log of a child can be read across its moves.
 *
 * The latest PH_LEFT_LOGS of a hub are kept. The hub's actor writes; any thread reads inside a read
 * section. A zeroed struct is empty.
 */
#ifndef PH_ENGINE_NODE_LEFT_LOGS_H
#define PH_ENGINE_NODE_LEFT_LOGS_H

#include "engine/base/limits.h"
#include "engine/child/child.h"

struct ph_process;

struct ph_left_logs {
    _Atomic(struct ph_left_log *) slots[PH_LEFT_LOGS];
    unsigned next; /* slot to use next; only for the hub's actor */
};

void ph_left_logs_fini(struct ph_left_logs *);

/* Hub's actor: keeps the output of a child that leaves, if it has any. */
void ph_left_logs_keep(struct ph_left_logs *, const struct ph_child *);

/* Calls `fn` for each log. It may hold the process beyond the read section. */
void ph_left_logs_each_rcu(struct ph_left_logs *,
                           void (*fn)(void *arg, const char *id, struct ph_process *), void *arg);

#endif
