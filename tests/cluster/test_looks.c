/* A child is looked at as soon as there is something to do for it, not by the next deadline or scan
 * that happens to come. */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "tests/lib/fakecluster_many.h"

/* The child runs on n2, which has confirmed its move. n1 has yet to get the row that says so. */
static struct fake_cluster *create_confirmed_move(char id[16])
{
    struct fake_cluster *c = fc_create_settled(3, "");
    fc_start_one(c, id);
    c->pipes[1][0].full = true;
    (void)fc_pin(c, 2, id, "n2");
    fc_run(c, 50);
    assert_int_equal(fc_where(c, id), 1);
    assert_int_equal(fc_local(c, 0), 1);
    return c;
}

/* The only row that the source gets removes a placement that it never knew. */
static void move_ends_if_the_child_was_stopped_on_its_target(void **state)
{
    (void)state;
    char id[16];
    struct fake_cluster *c = create_confirmed_move(id);
    (void)fake_stop(fc_hub(c, 2), id);
    fc_run(c, 50);
    c->pipes[1][0].full = false;
    fc_run(c, 50);
    assert_int_equal(fc_local(c, 0), 0);
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), id, ""), 50), 0);
    fc_destroy(c);
}

/* No row will ever come. The source assumes that after dead-after, not after migrate.timeout. */
static void child_runs_again_soon_after_a_restart_of_its_target(void **state)
{
    (void)state;
    char id[16];
    struct fake_cluster *c = create_confirmed_move(id);
    fc_kill(c, 1, true);
    fc_begin(c, 1, c->options);
    fc_link_all(c);
    c->pipes[1][0].full = false;
    fc_run(c, 4000);
    assert_int_equal(fc_where(c, id), 1);
    assert_int_equal(c->doubled, 0);
    fc_destroy(c);
}

/* A child is started by the node of its hash, whatever its pin says. */
static void pinned_child_leaves_a_node_where_it_does_not_come_up(void **state)
{
    (void)state;
    char id[16];
    struct fake_cluster *c =
        fc_create_settled(2, "migrate.timeout=1s partition=majority majority.initial_size=2");
    fc_start_one(c, id);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, id, "n2"), 50), 0);
    fc_split(c, 1);
    fc_run(c, 10000);
    c->nodes[0]->slow = true;
    fc_heal(c);
    fc_run(c, 10000);
    assert_int_equal(fc_where(c, id), 1);
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(move_ends_if_the_child_was_stopped_on_its_target),
        cmocka_unit_test(child_runs_again_soon_after_a_restart_of_its_target),
        cmocka_unit_test(pinned_child_leaves_a_node_where_it_does_not_come_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
