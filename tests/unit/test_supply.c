#include "engine/base/supply.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cmocka.h>

#include "engine/base/alloc.h"

/* The supply is that of the process, so each test has a size of its own. */
enum { ALIGNMENT = 64 * 1024, FIRST = 256 * 1024, SECOND = 320 * 1024, THIRD = 384 * 1024 };

static void use(size_t bytes, unsigned count)
{
    while (count--) {
        void *block = ph_supply_take(ALIGNMENT, bytes);
        assert_int_equal((uintptr_t)block % ALIGNMENT, 0);
        ph_free(memset(block, 1, bytes));
    }
}

static void refill(void)
{
    assert_true(ph_supply_claim_refill());
    assert_false(ph_supply_claim_refill());
    ph_supply_refill();
    assert_false(ph_supply_claim_refill());
}

/* A small hub keeps no memory in advance. */
static void supply_follows_the_demand(void **state)
{
    (void)state;
    use(FIRST, PH_SUPPLY_AFTER);
    assert_false(ph_supply_claim_refill());
    use(FIRST, 1);
    refill();
    assert_int_equal(ph_supply_count(FIRST), 2);
    use(FIRST, 1);
    assert_int_equal(ph_supply_count(FIRST), 1);
    use(FIRST, 10 * PH_SUPPLY_BLOCKS);
    refill();
    assert_int_equal(ph_supply_count(FIRST), PH_SUPPLY_BLOCKS);
}

/* The blocks are held, so that the last one has never been touched by this test. */
static void blocks_are_mapped_already(void **state)
{
    (void)state;
    void *blocks[PH_SUPPLY_AFTER + 2];
    unsigned char pages[SECOND / 4096];
    for (unsigned i = 0; i <= PH_SUPPLY_AFTER; i++)
        blocks[i] = ph_supply_take(ALIGNMENT, SECOND);
    refill();
    void *last = blocks[PH_SUPPLY_AFTER + 1] = ph_supply_take(ALIGNMENT, SECOND);
    assert_int_equal(mincore(last, SECOND, pages), 0);
    for (long page = 0; page < SECOND / sysconf(_SC_PAGESIZE); page++)
        assert_true(pages[page] & 1);
    for (unsigned i = 0; i < PH_SUPPLY_AFTER + 2; i++)
        ph_free(blocks[i]);
}

/* A size that finds no shelf is served all the same. */
static void further_sizes_are_not_kept(void **state)
{
    (void)state;
    for (size_t i = 0; i <= PH_SUPPLY_SIZES; i++)
        use(THIRD + i * ALIGNMENT, 2 * PH_SUPPLY_AFTER);
    refill();
    assert_int_equal(ph_supply_count(THIRD + (size_t)PH_SUPPLY_SIZES * ALIGNMENT), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(supply_follows_the_demand),
        cmocka_unit_test(blocks_are_mapped_already),
        cmocka_unit_test(further_sizes_are_not_kept),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
