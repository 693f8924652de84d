/* All accesses are relaxed: only the numbers themselves matter. */
#include "engine/hub/restart_queue.h"

#include <stdatomic.h>

enum { SECOND_US = 1000000 };

uint64_t ph_restart_queue_take(struct ph_restart_queue *queue, uint64_t rate, uint64_t now_ms)
{
    if (rate == 0)
        return 0;
    uint64_t now_us = now_ms * 1000;
    uint64_t spacing_us = SECOND_US / rate;
    uint64_t burst_us = SECOND_US - spacing_us;
    uint64_t seen = atomic_load_explicit(&queue->slot_us, memory_order_relaxed);
    uint64_t slot;
    do {
        slot = seen > now_us ? seen : now_us;
    } while (!atomic_compare_exchange_weak_explicit(&queue->slot_us, &seen, slot + spacing_us,
                                                    memory_order_relaxed, memory_order_relaxed));
    if (slot - now_us <= burst_us)
        return 0;
    atomic_fetch_add_explicit(&queue->waiting, 1, memory_order_relaxed);
    return (slot - now_us - burst_us + 999) / 1000;
}

/* A child that is stopped or restarted by a request leaves its turn unused. Such turns are given
 * back only when nobody waits: before that, later children would get turns that others still have.
 */
void ph_restart_queue_leave(struct ph_restart_queue *queue, uint64_t now_ms)
{
    uint64_t seen = atomic_load_explicit(&queue->slot_us, memory_order_relaxed);
    uint64_t full_us = now_ms * 1000 + SECOND_US;
    if (atomic_fetch_sub_explicit(&queue->waiting, 1, memory_order_relaxed) == 1 && seen > full_us)
        (void)atomic_compare_exchange_strong_explicit(&queue->slot_us, &seen, full_us,
                                                      memory_order_relaxed, memory_order_relaxed);
}
