/* Records by id that end together. */
#include "engine/base/id_map.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#include "engine/base/rcu.h"

/* Also when the table has grown, and with the longest ids, which differ only at their ends. */
static void each_id_keeps_its_record(void **state)
{
    enum { COUNT = 5000, LONGEST = 255 };
    struct ph_id_map *map = ph_id_map_create(1, sizeof(uint64_t));
    char id[LONGEST + 1];
    (void)state;
    for (unsigned i = 1; i <= COUNT; i++) {
        size_t length = (size_t)snprintf(id, sizeof id, "%0*u", i % 2 ? LONGEST : 1, i);
        assert_null(ph_id_map_find(map, id, length));
        uint64_t *record = ph_id_map_make(map, id, length);
        assert_int_equal(*record, 0);
        *record = ~(uint64_t)i;
    }
    for (unsigned i = 1; i <= COUNT; i++) {
        size_t length = (size_t)snprintf(id, sizeof id, "%0*u", i % 2 ? LONGEST : 1, i);
        uint64_t *record = ph_id_map_make(map, id, length);
        assert_ptr_equal(ph_id_map_find(map, id, length), record);
        assert_int_equal(*record, ~(uint64_t)i);
    }
    assert_int_equal(ph_id_map_count(map), COUNT);
    ph_id_map_destroy(map);
    ph_rcu_barrier();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_id_keeps_its_record),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
