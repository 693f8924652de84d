/* The timer thread. It sleeps until the wheel's next deadline, and calls `fire` without the lock,
 * so that `fire` may set alarms again. */
#include "engine/base/timer.h"

#include <pthread.h>
#include <stdbool.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/thread.h"
#include "engine/base/waiter.h"

struct ph_timers {
    pthread_mutex_t lock; /* guards everything below */
    pthread_cond_t wake;  /* tells the thread of an earlier deadline; on CLOCK_MONOTONIC */
    pthread_cond_t done;  /* tells ph_timers_cancel that a `fire` has returned */
    struct ph_wheel wheel;
    /* alarm whose `fire` runs now; only compared, because it may be freed */
    struct ph_timers_alarm *running;
    uint64_t sleeps_until_ms; /* 0 while the thread does not sleep */
    bool running_canceled;    /* a ph_timers_cancel waits for the end of that `fire` */
    bool stopping;
    pthread_t thread;
};

/* Called when a ph_timers_cancel waits for this alarm, which therefore still exists. The alarm is
 * disarmed here, not by the waiting thread: a `fire` that always sets its alarm again could
 * otherwise run once more before that thread wakes up. */
static void finish_cancel_locked(struct ph_timers *timers, struct ph_timers_alarm *alarm)
{
    ph_wheel_cancel(&timers->wheel, &alarm->timer);
    timers->running_canceled = false;
    pthread_cond_broadcast(&timers->done);
}

/* Fires all alarms that are due. The lock is released around each `fire`. */
static void fire_due_locked(struct ph_timers *timers)
{
    struct ph_wheel_timer *timer;
    while ((timer = ph_wheel_expire(&timers->wheel, ph_now_ms()))) {
        struct ph_timers_alarm *alarm = ph_container_of(timer, struct ph_timers_alarm, timer);
        timers->running = alarm;
        pthread_mutex_unlock(&timers->lock);
        alarm->fire(alarm); /* the owner may free the alarm in it, so it is not used afterwards */
        pthread_mutex_lock(&timers->lock);
        timers->running = NULL;
        if (timers->running_canceled)
            finish_cancel_locked(timers, alarm);
    }
}

static void sleep_locked(struct ph_timers *timers)
{
    timers->sleeps_until_ms = ph_wheel_next(&timers->wheel);
    ph_cond_wait_until(&timers->wake, &timers->lock, timers->sleeps_until_ms);
    timers->sleeps_until_ms = 0;
}

static void *run(void *arg)
{
    struct ph_timers *timers = arg;
    pthread_mutex_lock(&timers->lock);
    while (!timers->stopping) {
        fire_due_locked(timers);
        if (!timers->stopping)
            sleep_locked(timers);
    }
    pthread_mutex_unlock(&timers->lock);
    return NULL;
}

static void free_timers(struct ph_timers *timers)
{
    pthread_cond_destroy(&timers->done);
    pthread_cond_destroy(&timers->wake);
    pthread_mutex_destroy(&timers->lock);
    ph_free(timers);
}

int ph_timers_create(struct ph_timers **created)
{
    struct ph_timers *timers = ph_alloc(sizeof *timers);
    pthread_mutex_init(&timers->lock, NULL);
    ph_cond_init(&timers->wake);
    pthread_cond_init(&timers->done, NULL);
    ph_wheel_init(&timers->wheel, ph_now_ms());
    int rc = ph_thread_start(&timers->thread, "ph-timer", run, timers, 0);
    if (rc) {
        free_timers(timers);
        return rc;
    }
    *created = timers;
    return 0;
}

void ph_timers_destroy(struct ph_timers *timers)
{
    if (!timers)
        return;
    pthread_mutex_lock(&timers->lock);
    timers->stopping = true;
    pthread_cond_signal(&timers->wake);
    pthread_mutex_unlock(&timers->lock);
    pthread_join(timers->thread, NULL);
    ph_assert(timers->wheel.armed == 0);
    free_timers(timers);
}

void ph_timers_set(struct ph_timers *timers, struct ph_timers_alarm *alarm, uint64_t deadline_ms)
{
    pthread_mutex_lock(&timers->lock);
    ph_wheel_add(&timers->wheel, &alarm->timer, deadline_ms);
    bool sooner = deadline_ms < timers->sleeps_until_ms;
    pthread_mutex_unlock(&timers->lock);
    if (sooner) /* after the unlock, or the thread would wake only to wait for it */
        pthread_cond_signal(&timers->wake);
}

void ph_timers_cancel(struct ph_timers *timers, struct ph_timers_alarm *alarm)
{
    pthread_mutex_lock(&timers->lock);
    ph_wheel_cancel(&timers->wheel, &alarm->timer);
    while (timers->running == alarm) {
        timers->running_canceled = true;
        pthread_cond_wait(&timers->done, &timers->lock);
    }
    pthread_mutex_unlock(&timers->lock);
}
