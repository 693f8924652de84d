/* The rows that the console collects from a command. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "tui/view/data.h"

/* On an old node `timeline where trouble` reports a gap, which must not become an alert. */
static void a_gap_is_no_row(void **state)
{
    (void)state;
    const char *gap = "{\"t\":\"gap\",\"lost\":5}";
    struct ph_data *data = ph_data_create(0);
    assert_int_equal(ph_data_add(data, gap, strlen(gap)), 0);
    assert_int_equal(ph_data_count(data), 0);
    ph_data_destroy(data);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_gap_is_no_row),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
