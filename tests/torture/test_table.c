#include "engine/base/table.h"

#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#include "engine/base/alloc.h"
#include "engine/base/prng.h"
#include "engine/base/rcu.h"
#include "engine/prochub.h"

enum { RECORDS = 20000, STAYING = 20, READERS = 2 };

struct arena {
    struct ph_table table;
    atomic_bool stop;
    atomic_uint added; /* the even records below it are in the table for good */
    atomic_uint missed, walks;
    struct record {
        bool inside; /* the writer's */
        uint8_t length;
        char id[14];
    } records[RECORDS];
};

static struct arena *create(uint64_t secret)
{
    struct arena *arena = ph_alloc(sizeof *arena);
    ph_table_init(&arena->table, secret, offsetof(struct record, length),
                  offsetof(struct record, id));
    for (unsigned i = 0; i < RECORDS; i++) {
        struct record *record = &arena->records[i];
        record->length = (uint8_t)snprintf(record->id, sizeof record->id, "r-%u", i);
    }
    return arena;
}

static void destroy(struct arena *arena)
{
    ph_rcu_barrier();
    ph_table_fini(&arena->table);
    ph_free(arena);
}

static void toggle(struct arena *arena, struct record *record)
{
    assert_ptr_equal(ph_table_find_rcu(&arena->table, record->id, record->length),
                     record->inside ? record : NULL);
    assert_int_equal(ph_table_add(&arena->table, record), !record->inside);
    if (record->inside)
        ph_table_remove(&arena->table, record);
    record->inside = !record->inside;
}

/* At every size, after any additions and removals, lookups and a walk find what is in the table. */
static void table_agrees_with_an_array(void **state)
{
    (void)state;
    for (unsigned size = 32; size <= RECORDS; size *= 5) {
        struct arena *arena = create(size);
        struct ph_table_cursor cursor = {0};
        struct ph_prng prng;
        ph_prng_init(&prng, size);
        for (unsigned i = 0; i < 2 * RECORDS; i++)
            toggle(arena, &arena->records[ph_prng_below(&prng, size)]);
        for (struct record *record; (record = ph_table_next_rcu(&arena->table, &cursor));) {
            assert_true(record->inside);
            toggle(arena, record);
        }
        for (unsigned i = 0; i < size; i++)
            assert_false(arena->records[i].inside);
        destroy(arena);
    }
}

/* A walk that began in a small table sees each of its records once, however much it grows. */
static void walk_outlives_the_growth(void **state)
{
    (void)state;
    struct arena *arena = create(1);
    struct ph_table_cursor cursor = {0};
    unsigned added = 0, seen = 0;
    while (added < STAYING)
        toggle(arena, &arena->records[added++]);
    ph_rcu_enter();
    for (struct record *record; (record = ph_table_next_rcu(&arena->table, &cursor));) {
        seen += record < arena->records + STAYING ? 1u << (record - arena->records) : 0;
        for (unsigned i = 0; i < RECORDS / 40; i++)
            toggle(arena, &arena->records[added++]);
    }
    ph_rcu_exit();
    assert_int_equal(seen, (1u << STAYING) - 1);
    destroy(arena);
}

static void *read_all(void *arg)
{
    struct arena *arena = arg;
    do {
        struct ph_table_cursor cursor = {0};
        unsigned added = atomic_load(&arena->added), found = 0, seen = 0;
        const struct record *first = arena->records, *record;
        ph_rcu_enter();
        for (record = first; record < first + added; record += 2)
            found += ph_table_find_rcu(&arena->table, record->id, record->length) == record;
        while ((record = ph_table_next_rcu(&arena->table, &cursor)))
            seen += record < first + added && (record - first) % 2 == 0;
        ph_rcu_exit();
        arena->missed += found != added / 2 || seen != added / 2;
        arena->walks++;
    } while (!atomic_load(&arena->stop));
    ph_thread_leave();
    return NULL;
}

/* Readers miss no record that stays, while others come and go around it and segments are split. */
static void readers_miss_nothing_that_stays(void **state)
{
    (void)state;
    struct arena *arena = create(2);
    pthread_t readers[READERS];
    struct ph_prng prng;
    ph_prng_init(&prng, 2);
    for (unsigned i = 0; i < READERS; i++)
        assert_int_equal(pthread_create(&readers[i], NULL, read_all, arena), 0);
    for (unsigned i = 0; i < RECORDS; i += 2) {
        toggle(arena, &arena->records[i]);
        atomic_store(&arena->added, i + 2);
        for (unsigned k = 0; k < 8; k++)
            toggle(arena, &arena->records[ph_prng_below(&prng, i + 2) | 1]);
    }
    atomic_store(&arena->stop, true);
    for (unsigned i = 0; i < READERS; i++)
        pthread_join(readers[i], NULL);
    assert_true(arena->walks >= READERS);
    assert_int_equal(arena->missed, 0);
    destroy(arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(table_agrees_with_an_array),
        cmocka_unit_test(walk_outlives_the_growth),
        cmocka_unit_test(readers_miss_nothing_that_stays),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
