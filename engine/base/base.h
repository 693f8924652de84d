/*
 * The few macros that every file may use, and an assertion that also works in release builds.
 *
 * ph_assert is for errors of prochub itself. Input (a script, a frame of another node, the return
 * code of a module) is checked and refused, never asserted.
 */
#ifndef PH_ENGINE_BASE_BASE_H
#define PH_ENGINE_BASE_BASE_H

#include <stddef.h>

#define PH_COUNT_OF(array) (sizeof(array) / sizeof((array)[0]))

#define ph_container_of(pointer, type, member) \
    ((type *)(void *)((char *)(pointer)-offsetof(type, member)))

#define ph_assert(condition) \
    ((condition) ? (void)0 : ph_assert_failed(#condition, __FILE__, __LINE__))

_Noreturn void ph_assert_failed(const char *condition, const char *file, int line);

#define PH_CACHE_LINE 64

/* Has the memory load a line, to be read or written. The empty statement counts as an effect:
 * without one, gcc drops the calls of a function that only fetches. */
static inline __attribute__((always_inline)) void ph_prefetch(const void *memory)
{
    __asm__ volatile("");
    __builtin_prefetch(memory);
}

static inline __attribute__((always_inline)) void ph_prefetch_to_write(const void *memory)
{
    __asm__ volatile("");
    __builtin_prefetch(memory, 1);
}

/* The same for reading these bytes. NULL is allowed. */
static inline __attribute__((always_inline)) void ph_prefetch_bytes(const void *memory,
                                                                    size_t bytes)
{
    if (!memory)
        return;
#pragma GCC unroll 8
    for (size_t at = 0; at < bytes; at += PH_CACHE_LINE)
        ph_prefetch((const char *)memory + at);
    ph_prefetch((const char *)memory + bytes - 1); /* few records begin with a line */
}

/* For bytes that another processor has had. A store to a line that is only shared waits until that
 * one gives it up, and holds up all later stores. */
static inline __attribute__((always_inline)) void ph_prefetch_bytes_to_write(const void *memory,
                                                                             size_t bytes)
{
    if (!memory)
        return;
#pragma GCC unroll 8
    for (size_t at = 0; at < bytes; at += PH_CACHE_LINE)
        ph_prefetch_to_write((const char *)memory + at);
    ph_prefetch_to_write((const char *)memory + bytes - 1);
}

#endif
