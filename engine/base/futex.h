/*
 * Sleeping on a word, for the threads of this process. A sleep may end without a reason, so the
 * sleeper tests its word again. A wake only names the address, whose memory may be gone by then.
 */
#ifndef PH_ENGINE_BASE_FUTEX_H
#define PH_ENGINE_BASE_FUTEX_H

#include <errno.h>
#include <limits.h>
#include <linux/futex.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

/* Sleeps if the word has that value. */
static inline void ph_futex_wait(atomic_uint *word, unsigned value)
{
    syscall(SYS_futex, word, FUTEX_WAIT_PRIVATE, value, NULL, NULL, 0);
}

/* The same until a time of ph_now_ms(); UINT64_MAX: no deadline. False: that time has passed. */
static inline bool ph_futex_wait_until(atomic_uint *word, unsigned value, uint64_t deadline_ms)
{
    const struct timespec deadline = {
        .tv_sec = (time_t)(deadline_ms / 1000),
        .tv_nsec = (long)(deadline_ms % 1000) * 1000000,
    };
    return syscall(SYS_futex, word, FUTEX_WAIT_BITSET_PRIVATE, value,
                   deadline_ms == UINT64_MAX ? NULL : &deadline, NULL,
                   FUTEX_BITSET_MATCH_ANY) == 0 ||
           errno != ETIMEDOUT;
}

static inline void ph_futex_wake(atomic_uint *word)
{
    syscall(SYS_futex, word, FUTEX_WAKE_PRIVATE, INT_MAX, NULL, NULL, 0);
}

#endif
