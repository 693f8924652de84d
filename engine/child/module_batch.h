/*
 * Batches of orders to module children. To queue an actor and to make an event of its report takes
 * longer than most orders do, so the children that get an order in one run of their hub go to a
 * worker together, and their reports come back together.
 *
 * The hub claims the actor of each idle child for the batch. A busy child is only woken. The batch
 * keeps an actor until its report is in the hub's queue, so that nothing that the child does later
 * overtakes the report. It handles neither messages nor timers.
 *
 * A batch ends early if its saved states reach PH_ORDER_BATCH_BYTES, or if the watchdog sees it
 * twice. What is done is then reported, and the rest becomes two batches for any workers.
 */
#ifndef PH_ENGINE_CHILD_MODULE_BATCH_H
#define PH_ENGINE_CHILD_MODULE_BATCH_H

#include "engine/base/limits.h"
#include "engine/child/child.h"

struct ph_module_child;

/* The batch that a hub is filling. */
struct ph_open_batch {
    /* Any thread: passes reports, which are moved, to the hub. Constant. */
    void (*report)(struct ph_child_host *, struct ph_plain_reports *);
    unsigned orders; /* counts each order, also to a busy child; cleared by the hub */
    unsigned count;
    struct ph_module_child *children[PH_ORDER_BATCH];
};

/* Hub's actor: the child has got an order. A full batch leaves at once. */
void ph_module_batch_add(struct ph_module_child *);

/* Hub's actor, after the last step of a run: gives the open batch to a worker. */
void ph_module_batch_flush(struct ph_child_host *);

#endif
