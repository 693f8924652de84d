#include "engine/base/slab.h"

#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/alloc.h"
#include "engine/base/asan.h"
#include "engine/base/prng.h"
#include "engine/base/ref.h"

enum { BYTES = 200, MANY = 10000, PLACES = 2000, FREERS = 2 };

static bool is_all(const unsigned char *record, size_t bytes, unsigned char value)
{
    return record[0] == value && memcmp(record, record + 1, bytes - 1) == 0;
}

static void *make(struct ph_slabs *slabs, size_t bytes, unsigned char value)
{
    void *record = ph_slab_alloc(slabs, bytes);
    assert_int_equal((uintptr_t)record % 8, 0);
    assert_ptr_equal(ph_slabs_of(record), slabs);
    assert_true(is_all(record, bytes, 0));
    return memset(record, value, bytes);
}

/* Records of any size keep their bytes, also after their owner has gone. */
static void records_do_not_overlap(void **state)
{
    (void)state;
    const size_t sizes[] = {1, 8, 9, BYTES, PH_SLAB_RECORD_MAX, PH_SLAB_RECORD_MAX + 1, 100000};
    struct ph_slabs *slabs = ph_slabs_create();
    void *records[7 * 36];
    for (unsigned i = 0; i < 7 * 36; i++)
        records[i] = make(slabs, sizes[i % 7], (unsigned char)i);
    ph_slabs_close(slabs);
    for (unsigned i = 0; i < 7 * 36; i++) {
        assert_true(is_all(records[i], sizes[i % 7], (unsigned char)i));
        ph_slab_free(records[i]);
    }
}

/* Each record has a reference of its own, and the numbers of freed slabs are used again. */
static void references_lead_back_to_their_records(void **state)
{
    (void)state;
    static void *records[MANY];
    ph_ref highest[2] = {0};
    assert_null(ph_deref(ph_ref_of(NULL)));
    for (unsigned round = 0; round < 2; round++) {
        struct ph_slabs *slabs = ph_slabs_create();
        for (unsigned i = 0; i < MANY; i++)
            records[i] = make(slabs, BYTES, 1);
        ph_slabs_close(slabs);
        for (unsigned i = 0; i < MANY; i++) {
            ph_ref ref = ph_ref_of(records[i]);
            assert_ptr_equal(ph_deref(ref), records[i]);
            highest[round] = ref > highest[round] ? ref : highest[round];
            ph_slab_free(records[i]);
        }
    }
    assert_in_range(highest[1] >> PH_REF_SHIFT, 1, highest[0] >> PH_REF_SHIFT);
}

/* Free records are used before a new slab is, and a batch may mix those of several owners. */
static void gaps_are_filled_and_empty_slabs_go_back(void **state)
{
    (void)state;
    struct ph_slabs *slabs = ph_slabs_create(), *others = ph_slabs_create();
    struct ph_slab_batch batch;
    void *records[MANY];
    for (unsigned i = 0; i < MANY; i++)
        records[i] = make(slabs, BYTES, 1);
    size_t count = ph_slabs_count(slabs);
    assert_int_equal(count, MANY * (BYTES + PH_ASAN_GAP) / (PH_SLAB_BYTES - BYTES) + 1);
    for (unsigned i = 0; i < MANY; i += 2)
        ph_slab_free(records[i]);
    for (unsigned i = 0; i < MANY; i += 2)
        records[i] = make(slabs, BYTES, 2);
    assert_int_equal(ph_slabs_count(slabs), count);
    ph_slab_batch_begin(&batch);
    for (unsigned i = 0; i < MANY; i++) {
        ph_slab_free(records[i]);
        ph_slab_free(make(others, BYTES, 3));
    }
    ph_slab_batch_end(&batch);
    assert_in_range(ph_slabs_count(slabs), 0, 1);
    assert_in_range(ph_slabs_count(others), 0, 1);
    ph_slabs_close(slabs);
    ph_slabs_close(others);
}

#ifdef PH_ASAN
/* A free record and the bytes behind a used one are forbidden, and not handed out at once. */
static void sanitizer_knows_what_is_free(void **state)
{
    (void)state;
    struct ph_slabs *slabs = ph_slabs_create();
    char *record = make(slabs, BYTES, 1), *next = make(slabs, BYTES, 2);
    assert_true(__asan_address_is_poisoned(record + BYTES));
    ph_slab_free(record);
    ph_slab_free(next);
    next = make(slabs, BYTES, 3);
    for (unsigned i = 0; i < BYTES; i++)
        assert_true(__asan_address_is_poisoned(record + i));
    ph_slab_free(next);
    ph_slabs_close(slabs);
}
#endif

struct arena {
    _Atomic(void *) places[PLACES];
    atomic_bool stop;
    atomic_uint broken;
};

static void replace(struct arena *arena, size_t place, void *next)
{
    void *record = atomic_exchange(&arena->places[place], next);
    if (!record)
        return;
    arena->broken += !is_all(record, BYTES, (unsigned char)place);
    ph_slab_free(record);
}

static void *free_all(void *arg)
{
    struct arena *arena = arg;
    for (bool last = false; !last;) {
        struct ph_slab_batch batch;
        last = atomic_load(&arena->stop);
        ph_slab_batch_begin(&batch);
        for (size_t place = 0; place < PLACES; place++)
            replace(arena, place, NULL);
        ph_slab_batch_end(&batch);
    }
    return NULL;
}

/* No record is handed out twice, whoever frees it and when. */
static void others_free_while_the_owner_allocates_and_closes(void **state)
{
    (void)state;
    struct arena *arena = ph_alloc(sizeof *arena);
    struct ph_slabs *slabs = ph_slabs_create();
    pthread_t freers[FREERS];
    struct ph_prng prng;
    ph_prng_init(&prng, 1);
    for (unsigned i = 0; i < FREERS; i++)
        assert_int_equal(pthread_create(&freers[i], NULL, free_all, arena), 0);
    for (unsigned i = 0; i < 10 * MANY; i++) {
        size_t place = ph_prng_below(&prng, PLACES);
        replace(arena, place, make(slabs, BYTES, (unsigned char)place));
    }
    atomic_store(&arena->stop, true);
    ph_slabs_close(slabs);
    for (unsigned i = 0; i < FREERS; i++)
        pthread_join(freers[i], NULL);
    assert_int_equal(arena->broken, 0);
    ph_free(arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(references_lead_back_to_their_records), /* first: no number is free */
        cmocka_unit_test(records_do_not_overlap),
        cmocka_unit_test(gaps_are_filled_and_empty_slabs_go_back),
#ifdef PH_ASAN
        cmocka_unit_test(sanitizer_knows_what_is_free),
#endif
        cmocka_unit_test(others_free_while_the_owner_allocates_and_closes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
