/* Threads for blocking jobs. The last one to leave frees the shared struct: a thread that hung, or
 * ph_blocking_close. */
#include "engine/base/blocking.h"

#include <errno.h>
#include <pthread.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/thread.h"
#include "engine/base/waiter.h"

enum { IDLE_MS = 10000 /* a thread without work stays that long */ };

struct jobs {
    struct ph_blocking_job *first, **last;
};

struct ph_blocking {
    /* Loop's thread. */
    struct ph_loop *loop;
    struct ph_source wake;
    struct ph_alarm late;
    size_t open_jobs; /* begun and not done */

    pthread_mutex_t lock; /* protects everything below */
    pthread_cond_t work;
    struct jobs queued, finished;
    unsigned threads;
    bool closed;
};

/* ---- Lists ----------------------------------------------------------------------------------- */

static void append(struct jobs *jobs, struct ph_blocking_job *job)
{
    job->next = NULL;
    *jobs->last = job;
    jobs->last = &job->next;
}

static struct ph_blocking_job *take(struct jobs *jobs)
{
    struct ph_blocking_job *job = jobs->first;
    if (!job)
        return NULL;
    jobs->first = job->next;
    if (!jobs->first)
        jobs->last = &jobs->first;
    return job;
}

/* ---- Threads --------------------------------------------------------------------------------- */

/* Releases the lock, and frees the pool if nobody uses it any more. */
static void leave_locked(struct ph_blocking *pool)
{
    bool last = pool->closed && !pool->threads;
    pthread_mutex_unlock(&pool->lock);
    if (!last)
        return;
    pthread_cond_destroy(&pool->work);
    pthread_mutex_destroy(&pool->lock);
    ph_free(pool);
}

/* Waits for a job. Returns NULL if none came for a while or the pool is closed. */
static struct ph_blocking_job *await_locked(struct ph_blocking *pool)
{
    uint64_t deadline_ms = ph_now_ms() + IDLE_MS;
    int rc = 0;
    while (!pool->queued.first && !pool->closed && rc == 0)
        rc = ph_cond_wait_until(&pool->work, &pool->lock, deadline_ms);
    return take(&pool->queued);
}

static void finish_locked(struct ph_blocking *pool, struct ph_blocking_job *job)
{
    uint64_t one = 1;
    if (pool->closed) {
        job->lost(job);
        return;
    }
    if (!pool->finished.first)
        (void)!write(pool->wake.fd, &one, sizeof one);
    append(&pool->finished, job);
}

static void *work(void *arg)
{
    struct ph_blocking *pool = arg;
    struct ph_blocking_job *job;
    pthread_mutex_lock(&pool->lock);
    while ((job = await_locked(pool))) {
        pthread_mutex_unlock(&pool->lock);
        job->run(job);
        pthread_mutex_lock(&pool->lock);
        finish_locked(pool, job);
    }
    pool->threads--;
    leave_locked(pool);
    return NULL;
}

/* If no thread can be started, the jobs wait for those that there are, or for the next attempt. */
static void add_threads_locked(struct ph_blocking *pool, unsigned count)
{
    pthread_t thread;
    for (; count && pool->threads < PH_BLOCKING_THREADS; count--) {
        if (ph_thread_start(&thread, "ph-files", work, pool, 0))
            return;
        pthread_detach(thread);
        pool->threads++;
    }
}

/* ---- The loop's side ------------------------------------------------------------------------- */

static void look_at_queue(struct ph_alarm *alarm)
{
    struct ph_blocking *pool = ph_container_of(alarm, struct ph_blocking, late);
    uint64_t now_ms = ph_now_ms();
    pthread_mutex_lock(&pool->lock);
    const struct ph_blocking_job *oldest = pool->queued.first;
    if (oldest && now_ms - oldest->since_ms >= PH_BLOCKING_SLOW_MS)
        add_threads_locked(pool, pool->threads ? pool->threads : 1);
    if (oldest)
        ph_alarm_set(pool->loop, alarm, now_ms + PH_BLOCKING_SLOW_MS);
    pthread_mutex_unlock(&pool->lock);
}

static void take_finished(struct ph_source *source, uint32_t events)
{
    struct ph_blocking *pool = ph_container_of(source, struct ph_blocking, wake);
    struct ph_blocking_job *job;
    uint64_t count;
    (void)events;
    (void)!read(source->fd, &count, sizeof count);
    pthread_mutex_lock(&pool->lock);
    struct ph_blocking_job *first = pool->finished.first;
    pool->finished = (struct jobs){.last = &pool->finished.first};
    pthread_mutex_unlock(&pool->lock);
    while ((job = first)) {
        first = job->next;
        pool->open_jobs--;
        job->done(job);
    }
}

int ph_blocking_create(struct ph_loop *loop, struct ph_blocking **result)
{
    int fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (fd < 0)
        return -errno;
    struct ph_blocking *pool = ph_alloc(sizeof *pool);
    pool->wake.ready = take_finished;
    int rc = ph_loop_add(loop, &pool->wake, fd, EPOLLIN);
    if (rc < 0) {
        ph_free(pool);
        return rc;
    }
    pool->loop = loop;
    pool->late.ring = look_at_queue;
    pthread_mutex_init(&pool->lock, NULL);
    ph_cond_init(&pool->work);
    pool->queued.last = &pool->queued.first;
    pool->finished.last = &pool->finished.first;
    *result = pool;
    return 0;
}

void ph_blocking_begin(struct ph_blocking *pool, struct ph_blocking_job *job)
{
    job->since_ms = ph_now_ms();
    pool->open_jobs++;
    pthread_mutex_lock(&pool->lock);
    append(&pool->queued, job);
    if (!pool->threads)
        add_threads_locked(pool, 1);
    pthread_cond_signal(&pool->work);
    if (!pool->late.link)
        ph_alarm_set(pool->loop, &pool->late, job->since_ms + PH_BLOCKING_SLOW_MS);
    pthread_mutex_unlock(&pool->lock);
}

bool ph_blocking_finish(struct ph_blocking *pool, uint64_t most_ms)
{
    uint64_t now_ms = ph_now_ms(), deadline_ms = now_ms + most_ms;
    while (pool->open_jobs) {
        /* The last turn is after the deadline, so that alarms of that time have rung. */
        ph_loop_turn(pool->loop, now_ms < deadline_ms ? (int)(deadline_ms - now_ms) : 0);
        if (now_ms >= deadline_ms)
            break;
        now_ms = ph_now_ms();
    }
    return !pool->open_jobs;
}

void ph_blocking_close(struct ph_blocking *pool)
{
    struct ph_blocking_job *job;
    ph_alarm_cancel(&pool->late);
    pthread_mutex_lock(&pool->lock);
    pool->closed = true;
    while ((job = take(&pool->queued)) || (job = take(&pool->finished)))
        job->lost(job);
    ph_loop_remove(pool->loop, &pool->wake);
    pthread_cond_broadcast(&pool->work);
    leave_locked(pool);
}
