/*
 * How threads wait for a change of a hub's status, of an op or of a log. A `struct ph_waiter` is
 * what one thread sleeps on. A `struct ph_waitlist` belongs to the object that changes, and lists
 * the threads to wake. A thread waits like this:
 *
 *     ph_waitlist_join(&list, &entry, waiter);
 *     while (!condition() && (rc = ph_waiter_sleep(waiter, deadline_ms)) == 0) {}
 *     ph_waitlist_leave(&list, &entry);
 *
 * No wake is lost: if one comes between the test of the condition and the sleep, the sleep returns
 * at once. While nobody waits, ph_waitlist_wake costs one atomic load. It may be called by any
 * thread, also by a hub's actor, because it takes only short locks.
 */
#ifndef PH_ENGINE_BASE_WAITER_H
#define PH_ENGINE_BASE_WAITER_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "engine/prochub.h"

struct ph_waiter {
    atomic_uint flags;
    /* Called when a flag is raised, for a waiter that no thread sleeps on; or NULL. */
    void (*roused)(struct ph_waiter *);
};

struct ph_wait_entry {
    struct ph_waiter *waiter;
    struct ph_wait_entry *next, **link;
};

struct ph_waitlist {
    pthread_mutex_t lock;
    struct ph_wait_entry *first;
    atomic_uint count;
};

void ph_waiter_init(struct ph_waiter *);
void ph_waiter_wake(struct ph_waiter *); /* any thread */

/* Sleeps until another thread wakes this waiter (0), until `deadline_ms` of ph_now_ms() has passed
 * (PH_ETIMEOUT; UINT64_MAX: no deadline), or until the waiter is cancelled (PH_ECANCELED). A wake
 * or a cancel that came before the call also counts. */
PH_MUST_CHECK int ph_waiter_sleep(struct ph_waiter *, uint64_t deadline_ms);

void ph_waitlist_init(struct ph_waitlist *);
void ph_waitlist_fini(struct ph_waitlist *); /* no thread may be in the list */
void ph_waitlist_join(struct ph_waitlist *, struct ph_wait_entry *, struct ph_waiter *);
void ph_waitlist_leave(struct ph_waitlist *, struct ph_wait_entry *);
void ph_waitlist_wake(struct ph_waitlist *); /* any thread */

/* The time of CLOCK_MONOTONIC. Not for the code of a hub, which gets its time with each event, so
 * that the simulator can replace it. */
uint64_t ph_now_ms(void);
uint64_t ph_now_ns(void);
/* Processor time that the calling thread has used. Unlike the others this is a system call. */
uint64_t ph_thread_cpu_ns(void);
/* The wall clock, in milliseconds since 1970. */
int64_t ph_wall_ms(void);

/* Converts a time of ph_now_ms() to the wall clock, by the present difference of the two clocks. */
int64_t ph_wall_of(uint64_t now_ms);

/* Seconds that the time zone of this process is ahead of UTC at that time (since 1970). The zone is
 * read once. */
int64_t ph_utc_offset(int64_t utc_s);

#endif
