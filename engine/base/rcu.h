/*
 * RCU (the memb flavour of liburcu), with annotations for ThreadSanitizer.
 *
 * All read sections and callbacks go through this file. A thread is registered with liburcu from
 * its first ph_rcu_enter to its end. Inside a read section a thread must not wait, do I/O, call
 * hooks or call ph_rcu_synchronize, because it delays the release of memory for all. Pointers that
 * were found in a section are invalid after it, unless the object has a reference count.
 */
#ifndef PH_ENGINE_BASE_RCU_H
#define PH_ENGINE_BASE_RCU_H

#include "engine/base/tsan.h"
#ifndef PH_TSAN
#define _LGPL_SOURCE /* liburcu inlined; prochub is LGPL too */
#endif
#define URCU_API_MAP
#include <urcu/urcu-memb.h>

/* Any thread: registers the calling thread with liburcu, if it is not yet. */
void ph_rcu_join_thread(void);

/* Any thread: begins and ends a read section. Sections may be nested. Inline, because two calls
 * would be a quarter of the instructions of a lookup. */
#ifdef PH_TSAN
void ph_rcu_enter(void);
void ph_rcu_exit(void);
#else
static __attribute__((cold, noinline, unused)) void ph_rcu_join_and_enter(void)
{
    ph_rcu_join_thread();
    urcu_memb_read_lock();
}

static inline __attribute__((always_inline)) void ph_rcu_enter(void)
{
    if (caa_likely(URCU_TLS(urcu_memb_reader).registered))
        urcu_memb_read_lock();
    else
        ph_rcu_join_and_enter();
}

static inline __attribute__((always_inline)) void ph_rcu_exit(void)
{
    urcu_memb_read_unlock();
}
#endif

/* Starts liburcu's thread for callbacks, if it does not run yet. Otherwise the first ph_rcu_call
 * would do so, and wait for most of a millisecond. */
void ph_rcu_start(void);

/* Calls `fn` on liburcu's thread after a grace period. `fn` must begin with ph_rcu_callback_begin()
 * and end with ph_rcu_callback_end(), which show ThreadSanitizer the order that ph_rcu_barrier
 * guarantees. */
void ph_rcu_call(struct rcu_head *head, void (*fn)(struct rcu_head *));
void ph_rcu_callback_begin(void);
void ph_rcu_callback_end(void);

/* Frees `memory`, which comes from ph_alloc, after a grace period. NULL is allowed. Costs a small
 * allocation. */
void ph_rcu_free(void *memory);

/* Outside of read sections: ph_rcu_synchronize waits for a grace period, ph_rcu_barrier for all
 * callbacks that were requested before. */
void ph_rcu_synchronize(void);
void ph_rcu_barrier(void);

/* Publishes a pointer, and reads a published one: a release and the acquire that pairs with it,
 * which ThreadSanitizer understands. `slot` is the address of an _Atomic pointer. */
#define ph_rcu_publish(slot, pointer) atomic_store_explicit((slot), (pointer), memory_order_release)
#define ph_rcu_load(slot) atomic_load_explicit((slot), memory_order_acquire)

#endif
