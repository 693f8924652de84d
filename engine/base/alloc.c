/* Memory from the C library's malloc, and the messages with which the process aborts. */
#include "engine/base/alloc.h"

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "engine/base/base.h"

enum { CACHED_BYTES_MAX = 1024, PAGE = 4096 };

static _Noreturn void out_of_memory(size_t bytes)
{
    fprintf(stderr, "prochub: out of memory (%zu bytes)\n", bytes);
    abort();
}

/* Returns zeroed memory. Small blocks are taken from malloc and cleared here, because calloc of
 * glibc before 2.41 does not use the thread's own cache of free blocks. Large ones are taken from
 * calloc, which does not clear pages that come fresh from the kernel. */
static void *allocate(size_t bytes)
{
    if (bytes > CACHED_BYTES_MAX)
        return calloc(1, bytes);
    void *memory = malloc(bytes ? bytes : 1);
    return memory ? memset(memory, 0, bytes) : NULL;
}

void *ph_alloc(size_t bytes)
{
    void *memory = allocate(bytes);
    if (!memory)
        out_of_memory(bytes);
    return memory;
}

void *ph_alloc_raw(size_t bytes)
{
    void *memory = malloc(bytes ? bytes : 1);
    if (!memory)
        out_of_memory(bytes);
    return memory;
}

void *ph_alloc_aligned(size_t alignment, size_t bytes)
{
    void *memory;
    if (posix_memalign(&memory, alignment, bytes))
        out_of_memory(bytes);
    return memory;
}

void *ph_alloc_lines(size_t bytes)
{
    return memset(ph_alloc_aligned(PH_CACHE_LINE, bytes), 0, bytes);
}

void ph_prefault(void *memory, size_t bytes)
{
    size_t before = (uintptr_t)memory % PAGE;
    (void)madvise((char *)memory - before, before + bytes, MADV_POPULATE_WRITE);
}

void *ph_realloc(void *old, size_t bytes)
{
    void *memory = realloc(old, bytes ? bytes : 1);
    if (!memory)
        out_of_memory(bytes);
    return memory;
}

void *ph_try_alloc(size_t bytes)
{
    return allocate(bytes);
}

char *ph_copy_text(const char *text, size_t length)
{
    char *copy = ph_alloc_raw(length + 1);
    copy[length] = '\0';
    if (length)
        memcpy(copy, text, length);
    return copy;
}

/* mallctl(3) of jemalloc; NULL in programs that are linked without it. */
extern int mallctl(const char *name, void *old, size_t *old_size, void *new, size_t new_size)
    __attribute__((weak));

bool ph_alloc_start_purging(void)
{
    bool on = true;
    return !mallctl || mallctl("background_thread", NULL, NULL, &on, sizeof on) == 0;
}

void ph_assert_failed(const char *condition, const char *file, int line)
{
    fprintf(stderr, "prochub: %s:%d: assertion failed: %s\n", file, line, condition);
    abort();
}
