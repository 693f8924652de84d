/*
 * A process at its limit of threads. RLIMIT_NPROC does not bind root, so the default stack is made
 * too large instead: pthread_create fails in the same way. Threads with a stack size of their own
 * still start.
 */
#ifndef PH_TESTS_LIB_NO_THREADS_H
#define PH_TESTS_LIB_NO_THREADS_H

#include <pthread.h>
#include <stddef.h>

/* Returns the size before. */
static inline size_t set_default_stack(size_t bytes)
{
    pthread_attr_t attributes;
    size_t before = 0;
    pthread_getattr_default_np(&attributes);
    pthread_attr_getstacksize(&attributes, &before);
    pthread_attr_setstacksize(&attributes, bytes);
    pthread_setattr_default_np(&attributes);
    pthread_attr_destroy(&attributes);
    return before;
}

static inline size_t refuse_threads(void)
{
    return set_default_stack((size_t)1 << 60);
}

static inline void allow_threads(size_t usual)
{
    (void)set_default_stack(usual);
}

#endif
