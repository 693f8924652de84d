/* What the console works out from its rows: how long the moves will still take. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "tui/view/model.h"

/* Gives the slot the rows of a list that ends with NULL. */
static void take(struct ph_model *model, enum ph_slot slot, const char *const *rows)
{
    struct ph_data *data = ph_data_create(0);
    for (; *rows; rows++)
        assert_int_equal(ph_data_add(data, *rows, strlen(*rows)), 0);
    ph_model_take(model, slot, data);
}

static void take_status(struct ph_model *model, uint64_t now_ms, const char *status)
{
    model->now_ms = now_ms;
    take(model, PH_SLOT_STATUS, (const char *[]){status, NULL});
}

/* There is no pace before a child has arrived, nor while the moves are paused. */
static void the_time_left_follows_the_pace(void **state)
{
    (void)state;
    struct ph_model model;
    ph_model_init(&model);
    take_status(&model, 1000, "{\"migrating\":40}");
    assert_int_equal(ph_model_moves_left(&model), UINT64_MAX);
    take_status(&model, 2000, "{\"migrating\":30}");
    assert_int_equal(ph_model_moves_left(&model), 3000);
    take_status(&model, 3000, "{\"migrating\":30,\"paused\":true}");
    assert_int_equal(ph_model_moves_left(&model), UINT64_MAX);
    ph_model_fini(&model);
}

/* Its count stands still until the last child is pinned. On a busy hub it jumps. */
static void the_pace_of_a_large_migrate_counts_once_its_count_falls(void **state)
{
    (void)state;
    struct ph_model model;
    ph_model_init(&model);
    take_status(&model, 1000, "{\"migrating\":16400}");
    take_status(&model, 40000, "{\"migrating\":16300}");
    assert_true(ph_model_moves_may_be_more(&model));
    assert_int_equal(ph_model_moves_left(&model), UINT64_MAX);
    take_status(&model, 41000, "{\"migrating\":15300}");
    assert_false(ph_model_moves_may_be_more(&model));
    assert_int_equal(ph_model_moves_left(&model), 15300);
    take_status(&model, 42000, "{\"migrating\":11000}");
    take_status(&model, 90000, "{\"migrating\":15000}");
    assert_int_equal(ph_model_moves_left(&model), UINT64_MAX);
    take_status(&model, 91000, "{\"migrating\":14000}");
    assert_int_equal(ph_model_moves_left(&model), 14000);
    ph_model_fini(&model);
}

/* Many small children have set a pace that a large one does not keep. */
static void the_time_left_covers_the_longest_copy(void **state)
{
    (void)state;
    struct ph_model model;
    ph_model_init(&model);
    take_status(&model, 1000, "{\"migrating\":43}");
    take_status(&model, 5000, "{\"migrating\":3}");
    take(&model, PH_SLOT_MOVES, (const char *[]){"{\"left_ms\":null}", "{\"left_ms\":200}", NULL});
    assert_int_equal(ph_model_moves_left(&model), 300);
    take(&model, PH_SLOT_MOVES,
         (const char *[]){"{\"left_ms\":200}", "{\"left_ms\":9600}", "{\"left_ms\":500}", NULL});
    assert_int_equal(ph_model_moves_left(&model), 9600);
    ph_model_fini(&model);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_time_left_follows_the_pace),
        cmocka_unit_test(the_pace_of_a_large_migrate_counts_once_its_count_falls),
        cmocka_unit_test(the_time_left_covers_the_longest_copy),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
