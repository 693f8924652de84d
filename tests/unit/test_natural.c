#include "ipc/command/natural.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/limits.h"
#include "engine/base/prng.h"
#include "engine/base/text.h"

enum { ROUNDS = 300, IDS_MAX = 3000, PARTS_MAX = 8 };

/* Numbers count by their value, however long they are. */
static void numbers_count_by_value(void **state)
{
    (void)state;
    assert_true(ph_natural_compare("w-2", "w-10") < 0);
    assert_true(ph_natural_compare("a9b2", "a9b10") < 0);
    assert_true(ph_natural_compare("w-07", "w-7") != 0);
    assert_true(ph_natural_compare("w-7", "w-08") < 0);
    assert_true(ph_natural_compare("w", "w-1") < 0);
    assert_true(ph_natural_compare("99999999999999999999998", "99999999999999999999999") < 0);
    assert_int_equal(ph_natural_compare("same-1", "same-1"), 0);
}

static int compare(const void *a, const void *b)
{
    return ph_natural_compare(*(const char *const *)a, *(const char *const *)b);
}

/* Holds the sort against qsort. Moves the ids. */
static void assert_sorts(struct ph_ids *ids)
{
    size_t count = ids->count, unique = 0, cursor = 0, length;
    char **expected = ph_alloc((count + 1) * sizeof *expected);
    for (size_t i = 0; i < count; i++) {
        const char *id = ph_ids_next(ids, &cursor, &length);
        expected[i] = ph_copy_text(id, length);
    }
    qsort(expected, count, sizeof *expected, compare);
    ph_natural_sort(ids);
    cursor = 0;
    for (size_t i = 0; i < count; i++) {
        if (i + 1 == count || strcmp(expected[i], expected[i + 1]) != 0) {
            const char *id = ph_ids_next(ids, &cursor, &length);
            assert_non_null(id);
            assert_string_equal(id, expected[i]);
            assert_int_equal(length, strlen(id));
            unique++;
        }
        ph_free(expected[i]);
    }
    assert_int_equal(ids->count, unique);
    assert_null(ph_ids_next(ids, &cursor, NULL));
    ph_free(expected);
    ph_ids_fini(ids);
}

/* Long lists are sorted by keys, which must agree with the comparison: at the characters beside the
 * digits, at leading zeros, and where a key is too short for a word or a number. Each round uses
 * few of the parts, so that many ids begin alike. */
static void sort_agrees_with_the_comparison(void **state)
{
    static const char *const parts[] = {
        "0",        "00",
        "1",        "7",
        "9",        "10",
        "99",       "123456789012",
        "-",        "/",
        ":",        "w",
        "web-",     "customer-session-",
        "\xc3\xa9", "~",
    };
    struct ph_prng prng;
    (void)state;
    ph_prng_init(&prng, 1);
    for (unsigned round = 0; round < ROUNDS; round++) {
        const char *used[PH_COUNT_OF(parts)];
        size_t kinds = 2 + round % 6;
        struct ph_ids ids = {0};
        for (size_t i = 0; i < kinds; i++)
            used[i] = parts[ph_prng_below(&prng, PH_COUNT_OF(parts))];
        for (uint64_t left = ph_prng_below(&prng, IDS_MAX); left; left--) {
            struct ph_text id = PH_TEXT_INIT;
            ph_text_put(&id, round % 2 ? used[0] : "");
            for (uint64_t more = 1 + ph_prng_below(&prng, PARTS_MAX); more; more--)
                ph_text_put(&id, used[ph_prng_below(&prng, kinds)]);
            assert_int_equal(ph_ids_add(&ids, id.data, id.length), 0);
            ph_text_fini(&id);
        }
        assert_sorts(&ids);
    }
}

/* The longest ids, of which each differs from the rest at another place, and the longest numbers.
 */
static void longest_ids_are_sorted(void **state)
{
    struct ph_ids ids = {0};
    (void)state;
    for (size_t at = 0; at < PH_ID_MAX; at++) {
        for (const char *filler = "a09"; *filler; filler++) {
            char id[PH_ID_MAX];
            memset(id, *filler, sizeof id);
            id[at] = '5';
            assert_int_equal(ph_ids_add(&ids, id, sizeof id), 0);
            assert_int_equal(ph_ids_add(&ids, id, at + 1), 0);
        }
    }
    assert_sorts(&ids);
}

/* No ids, one, and many times the same one. */
static void duplicates_are_dropped(void **state)
{
    static const size_t counts[] = {0, 1, 2, IDS_MAX};
    (void)state;
    for (size_t i = 0; i < PH_COUNT_OF(counts); i++) {
        struct ph_ids ids = {0};
        while (ids.count < counts[i])
            assert_int_equal(ph_ids_add(&ids, "w-1", 3), 0);
        assert_sorts(&ids);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(numbers_count_by_value),
        cmocka_unit_test(sort_agrees_with_the_comparison),
        cmocka_unit_test(longest_ids_are_sorted),
        cmocka_unit_test(duplicates_are_dropped),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
