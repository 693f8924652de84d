/*
 * Memory allocation, with one rule for each origin of a size. Any thread.
 *
 * A size that the program itself has chosen goes through ph_alloc, which never returns NULL. If the
 * memory is not available the process ends with a message, so that internal code has no error
 * branches that no test reaches. A size that comes from outside (a script, a frame, a module) goes
 * through ph_try_alloc, which may return NULL. Its caller then answers -ENOMEM.
 */
#ifndef PH_ENGINE_BASE_ALLOC_H
#define PH_ENGINE_BASE_ALLOC_H

#include <stdbool.h>
#include <stddef.h>
#include <stdlib.h>

/* Zeroed memory, to be freed with ph_free. Aborts with a message if there is none. */
void *ph_alloc(size_t bytes) __attribute__((malloc, returns_nonnull));

/* The same for whole cache lines, at the beginning of one. */
void *ph_alloc_lines(size_t bytes) __attribute__((malloc, returns_nonnull));

/* Memory that is not zeroed, for a caller that writes all that it reads. Aborts as ph_alloc. */
void *ph_alloc_raw(size_t bytes) __attribute__((malloc, returns_nonnull));

/* The same at a multiple of `alignment`, which is a power of two. */
void *ph_alloc_aligned(size_t alignment, size_t bytes) __attribute__((malloc, returns_nonnull));

/* A hint that the whole block will be written soon: its pages are mapped by one system call instead
 * of a fault for each. */
void ph_prefault(void *memory, size_t bytes);

/* Changes the size of a block. New bytes are not zeroed. `old` may be NULL. Aborts as ph_alloc. */
void *ph_realloc(void *old, size_t bytes) __attribute__((returns_nonnull));

/* Zeroed memory, or NULL if there is none. */
void *ph_try_alloc(size_t bytes) __attribute__((malloc));

/* A copy of `length` bytes with a NUL after them. */
char *ph_copy_text(const char *text, size_t length) __attribute__((returns_nonnull));

/* If the program allocates with jemalloc, starts the thread that gives freed memory back to the
 * system. Otherwise whoever frees does that, and an idle process never. A forked process has to
 * call it again. Returns false if the thread cannot be started. */
bool ph_alloc_start_purging(void);

/* Inline, because most optional fields of a record are NULL. */
static inline void ph_free(void *memory)
{
    if (memory)
        free(memory);
}

#endif
