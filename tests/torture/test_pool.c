/* The pool: a block has one owner at a time, comes back from other threads, and few are kept. */
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/alloc.h"
#include "engine/base/pool.h"

#ifdef __SANITIZE_ADDRESS__
#include <sanitizer/asan_interface.h>
#endif

enum { THREADS = 4, ROUNDS = 200, LOAD = 300, MANY = 10000, BYTES = 250 };

/* Blocks of any size do not overlap, and large ones are not kept. */
static void blocks_have_their_size(void **state)
{
    (void)state;
    for (size_t bytes = 0; bytes < 2 * PH_POOL_BYTES_MAX; bytes++) {
        char *one = memset(ph_pool_take(bytes), 1, bytes);
        char *other = memset(ph_pool_try_take(bytes), 2, bytes);
        assert_null(memchr(one, 2, bytes));
        ph_pool_give(one, bytes);
        ph_pool_give(other, bytes);
    }
    assert_int_equal(ph_pool_kept(PH_POOL_BYTES_MAX + 1), 0);
}

static void *give_many(void *arg)
{
    void **blocks = arg;
    for (size_t i = 0; i < MANY; i++)
        ph_pool_give(blocks[i], BYTES);
    return NULL;
}

/* What another thread gives back is used again, up to the limit of the depot. */
static void a_bounded_number_comes_back(void **state)
{
    (void)state;
    void *blocks[MANY];
    pthread_t thread;
    for (size_t i = 0; i < MANY; i++)
        blocks[i] = ph_pool_take(BYTES);
    assert_int_equal(ph_pool_kept(BYTES), 0);
    assert_int_equal(pthread_create(&thread, NULL, give_many, blocks), 0);
    pthread_join(thread, NULL);
#ifdef __SANITIZE_ADDRESS__
    assert_true(__asan_address_is_poisoned(blocks[MANY - 1]));
#else
    size_t kept = ph_pool_kept(BYTES);
    assert_in_range(kept * BYTES, PH_POOL_DEPOT_BYTES / 2, PH_POOL_DEPOT_BYTES);
    ph_free(ph_pool_take(BYTES));
    assert_int_equal(ph_pool_kept(BYTES), kept - 1);
#endif
}

struct market {
    _Atomic(void **) offer; /* LOAD blocks, each of which holds the address of its place */
    atomic_uint wrong;
};

static void give_load(struct market *market, void **load)
{
    for (size_t i = 0; load && i < LOAD; i++) {
        if (*(void **)load[i] != &load[i])
            atomic_fetch_add(&market->wrong, 1);
        ph_pool_give(load[i], BYTES);
    }
    ph_free(load);
}

static void *trade(void *arg)
{
    struct market *market = arg;
    for (unsigned round = 0; round < ROUNDS; round++) {
        void **load = ph_alloc(LOAD * sizeof *load);
        for (size_t i = 0; i < LOAD; i++) {
            load[i] = ph_pool_take(BYTES);
            *(void **)load[i] = &load[i];
        }
        give_load(market, atomic_exchange(&market->offer, load));
    }
    return NULL;
}

/* Threads that give back each other's blocks never hold the same one. */
static void no_block_has_two_owners(void **state)
{
    (void)state;
    struct market market = {0};
    pthread_t threads[THREADS];
    for (size_t i = 0; i < THREADS; i++)
        assert_int_equal(pthread_create(&threads[i], NULL, trade, &market), 0);
    for (size_t i = 0; i < THREADS; i++)
        pthread_join(threads[i], NULL);
    give_load(&market, atomic_load(&market.offer));
    assert_int_equal(atomic_load(&market.wrong), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(blocks_have_their_size),
        cmocka_unit_test(a_bounded_number_comes_back),
        cmocka_unit_test(no_block_has_two_owners),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
