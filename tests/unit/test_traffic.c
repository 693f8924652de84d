/* The load of `prochub bench --load`. Its rate is not judged. */
#include "bench/traffic.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/lib/eventually.h"

enum { CALLS_EACH = 10000, SOON_MS = 60000 };

static bool both_were_called(void *stage)
{
    struct ph_child_info first, second;
    const struct ph_hub *hub = ((struct ph_stage *)stage)->hub;
    return ph_lookup(hub, "w-1", &first) == 0 && ph_lookup(hub, "w-2", &second) == 0 &&
           first.handled >= CALLS_EACH && second.handled >= CALLS_EACH;
}

/* It goes on beyond the number of calls that may wait. */
static void all_children_are_called_until_the_end(void **state)
{
    (void)state;
    static const char *const keys[] = {"module", "blob", "args", "64", NULL};
    const struct ph_bench_setup setup = {
        .children = 2, .answer_fd = -1, .keeper_path = PH_KEEPER_PATH, .move.state_bytes = 64};
    struct ph_stage stage;
    ph_stage_open(&stage, &setup, 0, NULL);
    ph_stage_start_all(&stage, setup.children, keys);
    struct ph_traffic *traffic = ph_traffic_start(&stage);
    bool called = eventually(both_were_called, &stage, SOON_MS);
    ph_traffic_end(traffic);
    ph_stage_close(&stage);
    assert_true(called);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(all_children_are_called_until_the_end)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
