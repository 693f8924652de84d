/* Threads and conditions on top of pthread. */
#include "engine/base/thread.h"

#include <signal.h>
#include <time.h>

#include "engine/base/base.h"

void ph_thread_block_signals(sigset_t *before)
{
    static const int faults[] = {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP, SIGSYS};
    sigset_t all;
    sigfillset(&all);
    for (size_t i = 0; i < sizeof faults / sizeof *faults; i++)
        sigdelset(&all, faults[i]);
    pthread_sigmask(SIG_SETMASK, &all, before);
}

void ph_thread_restore_signals(const sigset_t *before)
{
    pthread_sigmask(SIG_SETMASK, before, NULL);
}

int ph_thread_start(pthread_t *thread, const char *name, void *(*run)(void *), void *arg,
                    size_t stack_bytes)
{
    sigset_t before;
    pthread_attr_t attributes;
    pthread_attr_init(&attributes);
    if (stack_bytes)
        pthread_attr_setstacksize(&attributes, stack_bytes);
    ph_thread_block_signals(&before);
    int rc = pthread_create(thread, &attributes, run, arg);
    ph_thread_restore_signals(&before);
    pthread_attr_destroy(&attributes);
    if (rc == 0)
        pthread_setname_np(*thread, name);
    return -rc;
}

static void *pass(void *lock)
{
    pthread_mutex_lock(lock);
    pthread_mutex_unlock(lock);
    return NULL;
}

int ph_threads_try(unsigned count)
{
    pthread_t threads[PH_THREADS_TRIED_MAX];
    pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    unsigned started = 0;
    int rc = 0;
    ph_assert(count <= PH_THREADS_TRIED_MAX);
    pthread_mutex_lock(&lock);
    while (started < count &&
           (rc = ph_thread_start(&threads[started], "ph-trial", pass, &lock, 0)) == 0)
        started++;
    pthread_mutex_unlock(&lock);
    while (started)
        pthread_join(threads[--started], NULL);
    pthread_mutex_destroy(&lock);
    return rc;
}

bool ph_signal_is_ignored(int signal_number)
{
    struct sigaction now;
    return sigaction(signal_number, NULL, &now) == 0 && now.sa_handler == SIG_IGN;
}

void ph_cond_init(pthread_cond_t *cond)
{
    pthread_condattr_t attributes;
    pthread_condattr_init(&attributes);
    pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
    pthread_cond_init(cond, &attributes);
    pthread_condattr_destroy(&attributes);
}

int ph_cond_wait_until(pthread_cond_t *cond, pthread_mutex_t *lock, uint64_t deadline_ms)
{
    if (deadline_ms == UINT64_MAX)
        return pthread_cond_wait(cond, lock);
    const struct timespec deadline = {
        .tv_sec = (time_t)(deadline_ms / 1000),
        .tv_nsec = (long)(deadline_ms % 1000) * 1000000,
    };
    return pthread_cond_timedwait(cond, lock, &deadline);
}
