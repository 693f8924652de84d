/* Which node the outcome of a request names, if its child changes nodes meanwhile. */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#include "engine/base/op.h"

enum { N1, N2, N3, NODES };

static bool assert_on_n2(void *arg, const struct ph_op_outcome *outcome)
{
    (void)arg;
    assert_string_equal(outcome->node, "n2");
    return true;
}

static void assert_names_n2(struct fake_cluster *c, struct ph_op *op)
{
    assert_int_equal(fc_wait(c, op, 5000), 0);
    ph_op_each(op, assert_on_n2, NULL);
}

/* n1 hands the child on. It is asked itself, or n3 is, which hears from n2 late. */
static void start_names_the_node_that_runs_the_child(void **state)
{
    (void)state;
    for (unsigned asked = N1; asked <= N3; asked += N3 - N1) {
        struct fake_cluster *c = fc_create_settled(NODES, "");
        char id[16] = "";
        for (unsigned i = 0; !*id || fc_owner(c, asked, id) != N1; i++)
            snprintf(id, sizeof id, "p-%u", i);
        fc_run(c, 3000); /* until n1 knows that all agree, and starts its own children at once */
        c->nodes[N1]->starves = c->nodes[N3]->starves = true;
        c->pipes[N2][N3].stream_ms = 100;
        assert_names_n2(c, fake_start(fc_hub(c, asked), id, ""));
        fc_destroy(c);
    }
}

/* The child runs on its target before the stop comes, but the third node has not heard that. */
static void stop_names_the_target_of_a_move(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(NODES, "");
    fc_start(c, N1, "p");
    assert_int_equal(fc_wait(c, fc_pin(c, N1, "p", "n1"), 5000), 0);
    fc_settle(c);
    c->pipes[N1][N3].stream_ms = c->pipes[N2][N3].stream_ms = 100;
    fc_pin(c, N1, "p", "n2");
    fc_run(c, 20);
    assert_int_equal(fc_where(c, "p"), N2);
    assert_names_n2(c, fake_stop(fc_hub(c, N3), "p"));
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(start_names_the_node_that_runs_the_child),
        cmocka_unit_test(stop_names_the_target_of_a_move),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
