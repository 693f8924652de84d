/* A node or a link stands still for a while, and what was sent meanwhile arrives afterwards. */
#include "tests/lib/fakecluster_many.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

enum { N1, N2, N3, CHILDREN = 30, LONG_MS = 6000 };

#define ALL "c-[1..30]"

static void stall(struct fake_cluster *c, unsigned node)
{
    c->nodes[node]->paused_ms = c->now_ms + LONG_MS;
}

/* It reads the start, but the stop came after the end of that session. */
static void woken_node_starts_no_child_that_was_stopped_meanwhile(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "");
    stall(c, N3);
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, N1), ALL, ""), 5000), 0);
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, N1), ALL), 500), 0);
    fc_run(c, LONG_MS);
    fc_settle(c);
    assert_int_equal(c->nodes[N3]->starts, 0);
    fc_destroy(c);
}

/* The restart has failed for its caller, and the instances that the others began since stay. */
static void restart_that_waited_displaces_no_later_instance(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "");
    fc_start_many(c, CHILDREN, "");
    stall(c, N3);
    assert_int_not_equal(fc_wait(c, fake_restart(fc_hub(c, N1), ALL), 5000), 0);
    fc_run(c, LONG_MS);
    fc_settle(c);
    assert_true(fc_local(c, N3) > 0);
    for (unsigned i = 1; i <= CHILDREN; i++)
        assert_int_not_equal(strncmp(fc_state(c, fc_id(i)), "born n3", 7), 0);
    fc_destroy(c);
}

/* The third node learns of the silence from the rows of both, a second before it is dead-after. */
static void link_that_is_silent_for_less_than_dead_after_drops_nobody(void **state)
{
    (void)state;
    for (unsigned phase_ms = 0; phase_ms < 500; phase_ms += 50) {
        struct fake_cluster *c = fc_create_settled(3, "");
        fc_start_many(c, CHILDREN, "");
        fc_run(c, 3000 + phase_ms);
        uint64_t heard_ms = fc_hub(c, N1)->hub.cluster->members[2]->heard_ms;
        fc_cut(c, N1, N3);
        fc_cut(c, N3, N1);
        fake_start(fc_hub(c, N1), "one", ""); /* frames that arrive when the link is back */
        fake_start(fc_hub(c, N3), "two", "");
        fc_run(c, heard_ms + 2800 - c->now_ms);
        fc_heal(c);
        fc_run(c, 3000);
        assert_int_equal(fake_count_records(fc_hub(c, N2), "node_down"), 0);
        assert_int_equal(c->doubled, 0);
        fc_destroy(c);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(woken_node_starts_no_child_that_was_stopped_meanwhile),
        cmocka_unit_test(restart_that_waited_displaces_no_later_instance),
        cmocka_unit_test(link_that_is_silent_for_less_than_dead_after_drops_nobody),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
