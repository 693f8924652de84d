/* RCU by liburcu. ThreadSanitizer cannot see into liburcu, so each function also tells it what the
 * grace period orders. */
#include "engine/base/rcu.h"

#include <stdbool.h>
#include <stdlib.h>
#include <urcu/static/urcu-memb.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/thread.h"
#include "engine/base/tsan.h"
#include "engine/prochub.h"

static _Thread_local bool thread_joined; /* it was registered here */

static struct {
    pthread_once_t once;
    pthread_key_t key; /* has a value in each thread that has joined, so end_thread is called */
} thread_end = {.once = PTHREAD_ONCE_INIT};

#ifdef PH_TSAN
static char grace_period; /* the object by which ThreadSanitizer sees the order of grace periods */
#endif

void ph_thread_leave(void)
{
    if (!thread_joined)
        return;
    urcu_memb_unregister_thread();
    thread_joined = false;
}

/* liburcu's list of readers points into each thread's own memory. If a thread ended as a reader,
 * the next grace period would crash the process. */
static void end_thread(void *joined)
{
    (void)joined;
    ph_thread_leave();
}

static void create_key(void)
{
    ph_assert(pthread_key_create(&thread_end.key, end_thread) == 0);
}

void ph_rcu_join_thread(void)
{
    if (URCU_TLS(urcu_memb_reader).registered) /* also by an application that uses liburcu */
        return;
    pthread_once(&thread_end.once, create_key);
    ph_assert(pthread_setspecific(thread_end.key, &thread_joined) == 0);
    urcu_memb_register_thread();
    thread_joined = true;
}

#ifdef PH_TSAN
void ph_rcu_enter(void)
{
    ph_rcu_join_thread();
    urcu_memb_read_lock();
}

void ph_rcu_exit(void)
{
    PH_TSAN_RELEASE(&grace_period);
    urcu_memb_read_unlock();
}
#endif

void ph_rcu_start(void)
{
    sigset_t before;
    ph_thread_block_signals(&before);
    struct call_rcu_data *callbacks = urcu_memb_get_default_call_rcu_data();
    ph_thread_restore_signals(&before);
    pthread_setname_np(urcu_memb_get_call_rcu_thread(callbacks), "ph-rcu");
}

void ph_rcu_call(struct rcu_head *head, void (*fn)(struct rcu_head *))
{
    PH_TSAN_RELEASE(head);
    PH_TSAN_RELEASE(&grace_period);
    ph_rcu_join_thread();
    urcu_memb_call_rcu(head, fn);
}

void ph_rcu_callback_begin(void)
{
    PH_TSAN_ACQUIRE(&grace_period);
}

void ph_rcu_callback_end(void)
{
    PH_TSAN_RELEASE(&grace_period);
}

struct deferred_free {
    struct rcu_head head;
    void *memory;
};

static void free_deferred(struct rcu_head *head)
{
    ph_rcu_callback_begin();
    struct deferred_free *deferred = ph_container_of(head, struct deferred_free, head);
    PH_TSAN_ACQUIRE(head);
    ph_free(deferred->memory);
    ph_free(deferred);
    ph_rcu_callback_end();
}

void ph_rcu_free(void *memory)
{
    if (!memory)
        return;
    struct deferred_free *deferred = ph_alloc(sizeof *deferred);
    deferred->memory = memory;
    ph_rcu_call(&deferred->head, free_deferred);
}

void ph_rcu_synchronize(void)
{
    ph_rcu_join_thread();
    PH_TSAN_RELEASE(&grace_period);
    urcu_memb_synchronize_rcu();
    PH_TSAN_ACQUIRE(&grace_period);
}

#ifdef PH_TSAN
/* ThreadSanitizer does not know that the barrier returns after the callbacks. One more callback
 * runs behind them on the same thread, and passes the order on. */
static void mark(struct rcu_head *head)
{
    PH_TSAN_RELEASE(head);
}

static void show_callbacks(void)
{
    struct rcu_head head;
    urcu_memb_call_rcu(&head, mark);
    urcu_memb_barrier();
    PH_TSAN_ACQUIRE(&head);
}
#endif

void ph_rcu_barrier(void)
{
    ph_rcu_join_thread();
    urcu_memb_barrier();
    PH_TSAN_ACQUIRE(&grace_period);
#ifdef PH_TSAN
    show_callbacks();
#endif
}
