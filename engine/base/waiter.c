/* Waiters, wait lists and the clocks. A waiter is a futex word with two flags.
 *
 * A thread that is woken often takes the processor of the one that wakes it. So no lock is held at
 * that moment: the woken thread would stop at it, and two more switches would follow. */
#include "engine/base/waiter.h"

#include <time.h>

#include "engine/base/alloc.h"
#include "engine/base/futex.h"

enum { WOKEN = 1, CANCELED = 2 };
enum { WAKES_AFTER_UNLOCK = 16 }; /* further waiters of a list are woken under its lock */

uint64_t ph_now_ns(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000000000u + (uint64_t)now.tv_nsec;
}

uint64_t ph_thread_cpu_ns(void)
{
    struct timespec used;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
    return (uint64_t)used.tv_sec * 1000000000u + (uint64_t)used.tv_nsec;
}

uint64_t ph_now_ms(void)
{
    return ph_now_ns() / 1000000u;
}

int64_t ph_wall_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

int64_t ph_wall_of(uint64_t now_ms)
{
    struct timespec wall;
    clock_gettime(CLOCK_REALTIME, &wall);
    int64_t wall_ns = (int64_t)wall.tv_sec * 1000000000 + wall.tv_nsec;
    int64_t apart_ns = wall_ns - (int64_t)ph_now_ns();
    /* Rounded to the nearest millisecond, so that the distance between two converted times does not
     * vary from call to call. */
    return (apart_ns + 500000) / 1000000 + (int64_t)now_ms;
}

int64_t ph_utc_offset(int64_t utc_s)
{
    time_t when = (time_t)utc_s;
    struct tm date = {0};
    localtime_r(&when, &date);
    return date.tm_gmtoff;
}

void ph_waiter_init(struct ph_waiter *waiter)
{
    atomic_init(&waiter->flags, 0);
    waiter->roused = NULL;
}

struct ph_waiter *ph_waiter_create(void)
{
    struct ph_waiter *waiter = ph_alloc(sizeof *waiter);
    ph_waiter_init(waiter);
    return waiter;
}

void ph_waiter_destroy(struct ph_waiter *waiter)
{
    ph_free(waiter);
}

/* Returns true if a thread may sleep on the word. That thread may free the waiter from now on. */
static bool raise_flag(struct ph_waiter *waiter, unsigned flag)
{
    void (*roused)(struct ph_waiter *) = waiter->roused;
    /* acq_rel: whoever takes the flag sees what this thread did before. */
    if (atomic_fetch_or_explicit(&waiter->flags, flag, memory_order_acq_rel) & flag)
        return false;
    if (roused)
        roused(waiter);
    return !roused;
}

void ph_waiter_wake(struct ph_waiter *waiter)
{
    if (raise_flag(waiter, WOKEN))
        ph_futex_wake(&waiter->flags);
}

void ph_waiter_cancel(struct ph_waiter *waiter)
{
    if (raise_flag(waiter, CANCELED))
        ph_futex_wake(&waiter->flags);
}

void ph_waiter_reset(struct ph_waiter *waiter)
{
    atomic_exchange_explicit(&waiter->flags, 0, memory_order_acq_rel); /* pairs with raise_flag */
}

int ph_waiter_sleep(struct ph_waiter *waiter, uint64_t deadline_ms)
{
    for (bool in_time = true;; in_time = ph_futex_wait_until(&waiter->flags, 0, deadline_ms)) {
        /* acq_rel: pairs with raise_flag. */
        unsigned flags = atomic_fetch_and_explicit(&waiter->flags, CANCELED, memory_order_acq_rel);
        if (flags)
            return flags & CANCELED ? PH_ECANCELED : 0;
        if (!in_time)
            return PH_ETIMEOUT;
    }
}

void ph_waitlist_init(struct ph_waitlist *list)
{
    pthread_mutex_init(&list->lock, NULL);
    list->first = NULL;
    atomic_init(&list->count, 0);
}

void ph_waitlist_fini(struct ph_waitlist *list)
{
    pthread_mutex_destroy(&list->lock);
}

void ph_waitlist_join(struct ph_waitlist *list, struct ph_wait_entry *entry,
                      struct ph_waiter *waiter)
{
    entry->waiter = waiter;
    pthread_mutex_lock(&list->lock);
    entry->next = list->first;
    entry->link = &list->first;
    if (entry->next)
        entry->next->link = &entry->next;
    list->first = entry;
    /* seq_cst: pairs with the fence in ph_waitlist_wake. Either the waking thread sees this waiter
     * in the list, or this thread sees the published change when it tests its condition next. */
    atomic_fetch_add_explicit(&list->count, 1, memory_order_seq_cst);
    pthread_mutex_unlock(&list->lock);
    atomic_thread_fence(memory_order_seq_cst);
}

void ph_waitlist_leave(struct ph_waitlist *list, struct ph_wait_entry *entry)
{
    pthread_mutex_lock(&list->lock);
    *entry->link = entry->next;
    if (entry->next)
        entry->next->link = entry->link;
    atomic_fetch_sub_explicit(&list->count, 1, memory_order_relaxed);
    pthread_mutex_unlock(&list->lock);
}

void ph_waitlist_wake(struct ph_waitlist *list)
{
    atomic_thread_fence(memory_order_seq_cst); /* pairs with ph_waitlist_join */
    if (atomic_load_explicit(&list->count, memory_order_relaxed) == 0)
        return;
    atomic_uint *words[WAKES_AFTER_UNLOCK];
    unsigned count = 0;
    pthread_mutex_lock(&list->lock);
    for (struct ph_wait_entry *entry = list->first; entry; entry = entry->next)
        if (count == WAKES_AFTER_UNLOCK)
            ph_waiter_wake(entry->waiter);
        else if (raise_flag(entry->waiter, WOKEN))
            words[count++] = &entry->waiter->flags;
    pthread_mutex_unlock(&list->lock);
    while (count)
        ph_futex_wake(words[--count]);
}
