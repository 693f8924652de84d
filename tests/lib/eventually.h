/*
 * Waiting for a condition of the real world, with a deadline: the only way in which a test waits
 * for another thread or process. Looks again every millisecond.
 */
#ifndef PH_TESTS_LIB_EVENTUALLY_H
#define PH_TESTS_LIB_EVENTUALLY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "engine/base/waiter.h"

/* Not ph_now_ms, which the shared library does not export. */
static inline uint64_t eventually_now_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

/* Does `fn` become true within `timeout_ms`? It is asked at least once. */
static inline bool eventually(bool (*fn)(void *), void *arg, unsigned timeout_ms)
{
    const struct timespec pause = {.tv_nsec = 1000000};
    uint64_t deadline_ms = eventually_now_ms() + timeout_ms;
    while (!fn(arg)) {
        if (eventually_now_ms() >= deadline_ms)
            return false;
        nanosleep(&pause, NULL);
    }
    return true;
}

/* For eventually(): has a signal stopped the process whose pid is at `arg`, an int? */
static inline bool is_stopped(void *arg)
{
    char path[64], text[256] = "";
    snprintf(path, sizeof path, "/proc/%d/stat", *(int *)arg);
    FILE *file = fopen(path, "re");
    size_t got = file ? fread(text, 1, sizeof text - 1, file) : 0;
    if (file)
        fclose(file);
    const char *name_end = strrchr(text, ')');
    return got && name_end && name_end[2] == 'T';
}

#endif
