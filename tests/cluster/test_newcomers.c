/* New children with rules in a group that is spread: when the others make room for them. */
#include "tests/lib/fakecluster_many.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "engine/base/base.h"

static void start(struct fake_cluster *c, const char *ids, const char *spec)
{
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), ids, spec), 5000), 0);
    fc_settle(c);
}

static struct fake_cluster *create_even(void)
{
    struct fake_cluster *c = fc_create_settled(3, "distribution=even");
    fc_start_many(c, 6, "");
    return c;
}

/* One more on any node leaves the group even, so neither its start nor its end moves a child. */
static void job_with_a_rule_moves_no_other_child(void **state)
{
    (void)state;
    static const char *const specs[] = {
        "restart=temporary on=n1",     "restart=temporary on=n2",     "restart=temporary on=n3",
        "restart=temporary not_on=n1", "restart=temporary not_on=n2", "restart=temporary not_on=n3",
    };
    struct fake_cluster *c = create_even();
    for (size_t i = 0; i < PH_COUNT_OF(specs); i++) {
        start(c, "job", specs[i]);
        fc_exit(c, (unsigned)fc_where(c, "job"), "job", 0);
        fc_run(c, 1000);
        fc_settle(c);
        assert_int_equal(fc_where(c, "job"), FC_NOWHERE);
        assert_int_equal(fc_starts(c), 6 + i + 1);
    }
    fc_destroy(c);
}

/* Where new children would leave the group uneven, others make room, also before those begin. */
static void group_stays_even_beside_waiting_children(void **state)
{
    (void)state;
    struct fake_cluster *c = create_even();
    start(c, "setup", "restart=temporary spread=node");
    fc_exit(c, (unsigned)fc_where(c, "setup"), "setup", 1);
    fc_run(c, 1000);
    start(c, "late-[1..3]", "on=n1 after=setup");
    fc_run(c, 5000);
    assert_int_equal(fc_count_on(c, 6, 1), 3);
    assert_int_equal(fc_count_on(c, 6, 2), 3);
    assert_int_equal(fc_starts(c), 6 + 1 + 2);
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(job_with_a_rule_moves_no_other_child),
        cmocka_unit_test(group_stays_even_beside_waiting_children),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
