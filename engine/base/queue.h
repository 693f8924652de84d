/*
 * A FIFO queue for many producers and one consumer at a time. It is intrusive: the node is part of
 * the queued object. It is built on liburcu's wait-free concurrent queue (<urcu/wfcqueue.h>), with
 * the consumer side that does not block.
 *
 * | call        | who                    | blocks                                                |
 * | push        | any thread             | never (wait-free)                                     |
 * | pop         | one consumer at a time | never; PH_QUEUE_BUSY while a producer is in a push    |
 * | take_all    | one consumer at a time | as pop                                                |
 * | is_empty    | any thread             | never                                                 |
 *
 * What a producer wrote before its push is visible to the consumer that pops the node. The queue
 * itself has no limit: its owner counts. It needs 16 bytes, and 8 for each node, so that it fits
 * into small objects.
 */
#ifndef PH_ENGINE_BASE_QUEUE_H
#define PH_ENGINE_BASE_QUEUE_H

#include <stdbool.h>

#include "engine/base/tsan.h"
#ifndef PH_TSAN
#define _LGPL_SOURCE /* liburcu inlined; prochub is LGPL too */
#endif
#include <urcu/wfcqueue.h>

struct ph_queue_node {
    struct cds_wfcq_node node;
};

struct ph_queue {
    struct __cds_wfcq_head head;
    struct cds_wfcq_tail tail;
};

enum ph_queue_result { PH_QUEUE_OK, PH_QUEUE_EMPTY, PH_QUEUE_BUSY };

void ph_queue_init(struct ph_queue *);

/* Any thread. Returns true if the queue was empty before. */
bool ph_queue_push(struct ph_queue *, struct ph_queue_node *);

/* Consumer. */
enum ph_queue_result ph_queue_pop(struct ph_queue *, struct ph_queue_node **node);

/* Consumer: moves all nodes to the end of `into`, which belongs to the caller. */
enum ph_queue_result ph_queue_take_all(struct ph_queue *, struct ph_queue *into);

/* Consumer: the node that pop would give, or NULL. Only its address may be used, to fetch it. */
const struct ph_queue_node *ph_queue_first(const struct ph_queue *);

bool ph_queue_is_empty(const struct ph_queue *);

#endif
