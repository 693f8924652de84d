#include "engine/base/table.h"

#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#include "engine/base/alloc.h"
#include "engine/base/prng.h"
#include "engine/base/rcu.h"
#include "engine/base/table_find.h"
#include "engine/prochub.h"

enum { RECORDS = 20000, STAYING = 20, READERS = 2 };

struct arena {
    struct ph_table table;
    atomic_bool stop;
    atomic_uint added; /* the even records below it are in the table for good */
    atomic_uint missed, walks;
    struct record {
        bool inside; /* the writer's */
        uint8_t visits;
        uint8_t length;
        char id[14];
    } records[RECORDS];
};

static struct arena *create(uint64_t secret)
{
    struct arena *arena = ph_alloc(sizeof *arena);
    ph_table_init(&arena->table, secret);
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

static struct record *record_of(const char *key)
{
    return key ? (struct record *)((uintptr_t)key - offsetof(struct record, id)) : NULL;
}

static void toggle(struct arena *arena, struct record *record)
{
    struct ph_table_place place = ph_table_seek(&arena->table, record->id, record->length);
    assert_ptr_equal(place.key, record->inside ? record->id : NULL);
    assert_ptr_equal(ph_table_find_rcu(&arena->table, record->id, record->length), place.key);
    ph_table_put(&arena->table, place, record->inside ? NULL : record->id);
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
        ph_rcu_enter();
        for (struct record *record;
             (record = record_of(ph_table_next_rcu(&arena->table, &cursor)));) {
            assert_true(record->inside);
            toggle(arena, record);
        }
        ph_rcu_exit();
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
    for (struct record *record; (record = record_of(ph_table_next_rcu(&arena->table, &cursor)));) {
        seen += record < arena->records + STAYING ? 1u << (record - arena->records) : 0;
        for (unsigned i = 0; i < RECORDS / 40; i++)
            toggle(arena, &arena->records[added++]);
    }
    ph_rcu_exit();
    assert_int_equal(seen, (1u << STAYING) - 1);
    destroy(arena);
}

static bool count_visit(void *arg, char *key)
{
    (void)arg;
    record_of(key)->visits++;
    return true;
}

/* A walk in parts sees each record that stays once, while segments are split and joined. */
static void walk_in_parts_outlives_any_change(void **state)
{
    enum { STAYS_EVERY = 100 };
    (void)state;
    for (unsigned shrinks = 0; shrinks < 2; shrinks++) {
        struct arena *arena = create(shrinks);
        uint64_t position = 0;
        for (unsigned i = 0; i < RECORDS; i++)
            if (shrinks || i % STAYS_EVERY == 0 || i < RECORDS / 5)
                toggle(arena, &arena->records[i]);
        assert_true(ph_table_each_part(&arena->table, &position, count_visit, NULL));
        for (unsigned i = shrinks ? 0 : RECORDS / 5; i < RECORDS; i++)
            if (i % STAYS_EVERY)
                toggle(arena, &arena->records[i]);
        while (ph_table_each_part(&arena->table, &position, count_visit, NULL))
            continue;
        for (unsigned i = 0; i < RECORDS; i++)
            assert_in_range(arena->records[i].visits, i % STAYS_EVERY == 0, 1);
        destroy(arena);
    }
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
            found += ph_table_find_rcu(&arena->table, record->id, record->length) == record->id;
        while ((record = record_of(ph_table_next_rcu(&arena->table, &cursor))))
            seen += record < first + added && (record - first) % 2 == 0;
        ph_rcu_exit();
        arena->missed += found != added / 2 || seen != added / 2;
        arena->walks++;
    } while (!atomic_load(&arena->stop));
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

/* The same while the table shrinks to one segment, grows and shrinks again. */
static void table_shrinks_under_its_readers(void **state)
{
    (void)state;
    struct arena *arena = create(3);
    pthread_t reader;
    for (unsigned i = 0; i < STAYING; i++)
        toggle(arena, &arena->records[i]);
    atomic_store(&arena->added, STAYING);
    assert_int_equal(pthread_create(&reader, NULL, read_all, arena), 0);
    for (unsigned round = 0; round < 4; round++)
        for (unsigned i = STAYING; i < RECORDS; i++)
            toggle(arena, &arena->records[i]);
    atomic_store(&arena->stop, true);
    pthread_join(reader, NULL);
    assert_int_equal(arena->missed, 0);
    assert_int_equal(ph_table_bytes(&arena->table) / 1024, 46);
    destroy(arena);
}

/* A record whose id is changed keeps its hash, and so stands for another id that collides. */
static void each_byte_of_an_id_counts(void **state)
{
    (void)state;
    const char id[] = "abcdefghijklmnopqrstuvwxyz";
    char record[] = " abcdefghijklmnopqrstuvwxyz";
    for (size_t length = 1; length < sizeof id; length++) {
        struct ph_table table;
        ph_table_init(&table, 4);
        record[0] = (char)length;
        ph_table_put(&table, ph_table_seek(&table, id, length), record + 1);
        for (size_t at = 0; at <= length; at++) {
            record[at]++;
            assert_null(ph_table_find_rcu(&table, id, length));
            for (size_t word = 4; word <= 8; word += 4)
                if (length >= word && length <= 2 * word)
                    assert_null(ph_table_try_rcu(&table, id, length, word));
            record[at]--;
        }
        assert_ptr_equal(ph_table_find_rcu(&table, id, length), record + 1);
        ph_table_fini(&table);
    }
}

/* More records pass one bucket than it can count, and each is found until it is removed. */
static void crowded_bucket_loses_nothing(void **state)
{
    (void)state;
    enum { CROWD = 300 };
    struct arena *arena = create(5);
    struct ph_ahead ahead = {.count = 1, .hashes = {0}};
    for (unsigned i = 0; i < 2 * CROWD; i++) {
        struct record *record = &arena->records[i % CROWD];
        ahead.ids[0] = record->id;
        ahead.lengths[0] = record->length;
        struct ph_table_place place = ph_table_seek_ahead(&arena->table, &ahead, 0);
        assert_ptr_equal(place.key, i < CROWD ? NULL : record->id);
        ph_table_put(&arena->table, place, i < CROWD ? record->id : NULL);
    }
    destroy(arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(table_agrees_with_an_array),
        cmocka_unit_test(walk_outlives_the_growth),
        cmocka_unit_test(walk_in_parts_outlives_any_change),
        cmocka_unit_test(readers_miss_nothing_that_stays),
        cmocka_unit_test(table_shrinks_under_its_readers),
        cmocka_unit_test(each_byte_of_an_id_counts),
        cmocka_unit_test(crowded_bucket_loses_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
