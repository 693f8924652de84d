/*
 * Threads that prochub starts for itself, which signals they leave alone, and condition variables
 * whose deadlines are times of ph_now_ms().
 */
#ifndef PH_ENGINE_BASE_THREAD_H
#define PH_ENGINE_BASE_THREAD_H

#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "engine/prochub.h"

/* Around a call that starts a thread. The thread inherits the mask, so it never takes a signal that
 * is meant for the program. Faults stay open: blocked, they would pass the program's handlers by.
 */
void ph_thread_block_signals(sigset_t *before);
void ph_thread_restore_signals(const sigset_t *before);

/* Starts a thread with those signals blocked, so that the kernel delivers them to the threads of
 * the program that uses prochub. `stack_bytes` 0: the default size. Returns 0 or -errno. */
PH_MUST_CHECK int ph_thread_start(pthread_t *, const char *name, void *(*run)(void *), void *arg,
                                  size_t stack_bytes);

enum { PH_THREADS_TRIED_MAX = 8 };

/* Can so many more threads run at once? Starts and ends them, for work that cannot fail halfway.
 * Returns 0 or -errno. */
PH_MUST_CHECK int ph_threads_try(unsigned count);

/* The advice for operators if a thread cannot be started. */
#define PH_THREADS_CURE "raise TasksMax= of its service, or `ulimit -u`"

/* Is a signal ignored, as SIGHUP is under nohup? One that is blocked arrives at sigwait and
 * signalfd all the same, so whoever takes signals there has to ask. */
bool ph_signal_is_ignored(int signal_number);

/* Initialises a condition variable that waits by CLOCK_MONOTONIC. */
void ph_cond_init(pthread_cond_t *);
/* Waits until `deadline_ms` at the latest (UINT64_MAX: no deadline). Returns the same as
 * pthread_cond_timedwait. */
int ph_cond_wait_until(pthread_cond_t *, pthread_mutex_t *, uint64_t deadline_ms);

#endif
