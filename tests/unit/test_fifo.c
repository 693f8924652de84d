#include "engine/base/fifo.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { LONGEST = 600 };

/* Each length is tried, so the queue runs empty at each place of a page. */
static void items_leave_in_their_order(void **state)
{
    (void)state;
    char items[2 * LONGEST];
    struct ph_fifo fifo = {0};
    for (size_t length = 0; length < LONGEST; length++) {
        for (size_t i = 0; i < length; i++)
            ph_fifo_put(&fifo, &items[i]);
        for (size_t i = 0; i < 2 * length; i++) {
            if (i < length)
                ph_fifo_put(&fifo, &items[length + i]);
            assert_ptr_equal(ph_fifo_peek(&fifo, fifo.count - 1), &items[i + fifo.count - 1]);
            assert_null(ph_fifo_peek(&fifo, fifo.count));
            assert_ptr_equal(ph_fifo_take(&fifo), &items[i]);
        }
        assert_null(ph_fifo_take(&fifo));
    }
    ph_fifo_put(&fifo, items);
    ph_fifo_fini(&fifo);
    assert_null(ph_fifo_take(&fifo));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(items_leave_in_their_order)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
