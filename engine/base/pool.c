/* The lists of pool.h. They are arrays of addresses, so that passing blocks on touches none of
 * them, and a block can be fetched from another processor's cache before it is needed. */
#include "engine/base/pool.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"

#if defined(__SANITIZE_ADDRESS__)
#define KEEPS_NOTHING true
#elif defined(__has_feature)
#define KEEPS_NOTHING __has_feature(address_sanitizer)
#else
#define KEEPS_NOTHING false
#endif

enum {
    STEP = PH_CACHE_LINE, /* between two sizes */
    SIZES = PH_POOL_BYTES_MAX / STEP,
    BUNDLE = PH_POOL_THREAD_BLOCKS / 2, /* blocks that are passed on together */
};

struct depot {
    atomic_bool busy;    /* who finds it set uses malloc instead of waiting */
    atomic_size_t count; /* a multiple of BUNDLE; only a hint for who has not set `busy` */
    void *blocks[PH_POOL_DEPOT_BYTES / STEP];
};

static struct {
    pthread_once_t once;
    pthread_key_t key; /* frees the lists of a thread that ends */
    bool has_key;
    struct depot depots[SIZES];
} pool = {.once = PTHREAD_ONCE_INIT};

_Thread_local struct ph_pool_list ph_pool_lists[SIZES];

/* SIZES or more: blocks of this size, also of 0 bytes, are not kept. */
static size_t size_index(size_t bytes)
{
    return (bytes - 1) / STEP;
}

static size_t block_bytes(size_t bytes)
{
    bool kept = !KEEPS_NOTHING && size_index(bytes) < SIZES;
    return kept ? (size_index(bytes) + 1) * STEP : bytes + !bytes;
}

static void free_blocks(void **blocks, size_t count)
{
    for (size_t i = 0; i < count; i++)
        ph_free(blocks[i]);
}

static void end_thread(void *arg)
{
    struct ph_pool_list *lists = arg;
    for (size_t size = 0; size < SIZES; size++) {
        free_blocks(lists[size].blocks, lists[size].count);
        ph_free(lists[size].blocks);
        lists[size] = (struct ph_pool_list){0};
    }
}

static void create_key(void)
{
    pool.has_key = pthread_key_create(&pool.key, end_thread) == 0;
}

/* The calling thread's list for a size. NULL: it keeps no such blocks. */
static struct ph_pool_list *open_list(size_t size)
{
    if (KEEPS_NOTHING || size >= SIZES)
        return NULL;
    struct ph_pool_list *list = &ph_pool_lists[size];
    if (!list->blocks && pthread_once(&pool.once, create_key) == 0 && pool.has_key &&
        pthread_setspecific(pool.key, ph_pool_lists) == 0) {
        list->blocks = ph_alloc(PH_POOL_THREAD_BLOCKS * sizeof *list->blocks);
        list->capacity = PH_POOL_THREAD_BLOCKS;
    }
    return list->blocks ? list : NULL;
}

static size_t count_of(struct depot *depot)
{
    return atomic_load_explicit(&depot->count, memory_order_relaxed);
}

static bool try_enter(struct depot *depot)
{
    /* Acquire: pairs with the release in leave. The last user of a block is done with it. */
    return !atomic_exchange_explicit(&depot->busy, true, memory_order_acquire);
}

static void leave(struct depot *depot, size_t count)
{
    atomic_store_explicit(&depot->count, count, memory_order_relaxed);
    atomic_store_explicit(&depot->busy, false, memory_order_release); /* pairs with try_enter */
}

static bool withdraw(struct depot *depot, void **bundle)
{
    if (!count_of(depot) || !try_enter(depot))
        return false;
    size_t count = count_of(depot);
    if (count)
        memcpy(bundle, depot->blocks + count - BUNDLE, BUNDLE * sizeof *bundle);
    leave(depot, count ? count - BUNDLE : 0);
    return count > 0;
}

static bool deposit(struct depot *depot, void *const *bundle, size_t bytes)
{
    if (!try_enter(depot))
        return false;
    size_t count = count_of(depot);
    bool fits = (count + BUNDLE) * bytes <= PH_POOL_DEPOT_BYTES;
    if (fits)
        memcpy(depot->blocks + count, bundle, BUNDLE * sizeof *bundle);
    leave(depot, fits ? count + BUNDLE : count);
    return fits;
}

__attribute__((noinline)) void *ph_pool_take_elsewhere(size_t bytes, bool may_fail)
{
    struct ph_pool_list *list = open_list(size_index(bytes));
    if (!list || !withdraw(&pool.depots[size_index(bytes)], list->blocks))
        return may_fail ? malloc(block_bytes(bytes)) : ph_alloc_raw(block_bytes(bytes));
    list->count = BUNDLE - 1;
    return list->blocks[BUNDLE - 1];
}

__attribute__((noinline)) void ph_pool_give_elsewhere(void *block, size_t bytes)
{
    struct ph_pool_list *list = open_list(size_index(bytes));
    if (!list) {
        /* The sanitizer reports a size that is too large, which would spoil a list elsewhere. */
        if (KEEPS_NOTHING && bytes)
            ((volatile char *)block)[bytes - 1] = 0;
        ph_free(block);
        return;
    }
    if (list->count == PH_POOL_THREAD_BLOCKS) {
        list->count -= BUNDLE;
        void **bundle = list->blocks + list->count;
        if (!deposit(&pool.depots[size_index(bytes)], bundle, block_bytes(bytes)))
            free_blocks(bundle, BUNDLE);
    }
    list->blocks[list->count++] = block;
}

size_t ph_pool_kept(size_t bytes)
{
    const struct ph_pool_list *list = open_list(size_index(bytes));
    return list ? list->count + count_of(&pool.depots[size_index(bytes)]) : 0;
}

void *ph_pool_take_zeroed(size_t bytes)
{
    return memset(ph_pool_take(bytes), 0, bytes);
}
