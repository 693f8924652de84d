/* A node returns that has handed its children over and emptied its journal. It has no seed. */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "engine/base/op.h"
#include "engine/node/configured.h"

enum { NODES = 3, TOMBSTONE_MS = 70000 };

static struct ph_op *apply(struct fake_cluster *c, unsigned node, uint64_t applied)
{
    const struct ph_start_options options = {.if_exists = PH_IF_EXISTS_KEEP, .applied = applied};
    return fake_start_with(fc_hub(c, node), "x", "configured=yes", options);
}

/* The service x of a configuration was stopped long ago. */
static int set_up(void **state)
{
    struct fake_cluster *c = fc_create(0, "");
    c->keeps = true;
    for (unsigned node = 0; node < NODES; node++)
        fc_begin(c, node, "");
    fc_link_all(c);
    fc_settle(c);
    assert_int_equal(fc_wait(c, apply(c, 0, 0), 1000), 0);
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 0), "x"), 1000), 0);
    fc_run(c, TOMBSTONE_MS);
    *state = c;
    return 0;
}

static int tear_down(void **state)
{
    fc_destroy(*state);
    return 0;
}

/* As on a real node, no request comes before the journal is read. */
static void begin(struct fake_cluster *c, unsigned node)
{
    fc_begin(c, node, "");
    fc_run(c, 1);
}

static void end_node(struct fake_cluster *c, unsigned node)
{
    assert_int_equal(fc_wait(c, fake_shutdown(fc_hub(c, node)), 5000), 0);
    fc_kill(c, node, false);
    fc_run(c, 100);
}

static void end_all(struct fake_cluster *c)
{
    for (unsigned node = 0; node < NODES; node++)
        end_node(c, node);
}

static uint64_t wait_ms(struct fake_cluster *c)
{
    return PH_JOURNAL_AWAIT * fc_hub(c, 0)->hub.cluster->dead_after_ms;
}

/* Its configuration waits for the others, who know that the service was stopped. */
static void node_waits_for_its_heirs(void **state)
{
    struct fake_cluster *c = *state;
    end_node(c, 2);
    begin(c, 2);
    struct ph_op *line = apply(c, 2, 0);
    assert_int_equal(fc_wait(c, line, wait_ms(c) / 2), 1);
    fc_link_all(c);
    assert_int_equal(fc_wait(c, line, 100), 0);
    assert_int_equal(line->result.same, 1);
    assert_int_equal(fake_count_records(fc_hub(c, 2), "heir_missing"), 0);
}

/* Nodes that ended earlier meet each other first, and go on waiting for the last one. */
static void cold_start_waits_for_the_last_node(void **state)
{
    struct fake_cluster *c = *state;
    end_all(c);
    begin(c, 0);
    begin(c, 1);
    fc_link_all(c);
    struct ph_op *lines[] = {apply(c, 0, 0), apply(c, 1, 0)};
    assert_int_equal(fc_wait(c, lines[0], wait_ms(c) / 2), 1);
    begin(c, 2);
    fc_link_all(c);
    for (unsigned i = 0; i < 2; i++)
        assert_int_equal(fc_wait(c, lines[i], 1000), 0);
    fc_settle(c);
    assert_int_equal(fc_starts(c), 0);
}

/* It says who is missing. What it knew when it ended holds, also for a node that comes later. */
static void node_begins_without_its_heirs(void **state)
{
    struct fake_cluster *c = *state;
    end_all(c);
    begin(c, 0);
    assert_int_equal(fc_wait(c, apply(c, 0, PH_APPLIED_ENDED), wait_ms(c) + 100), 0);
    assert_int_equal(fake_count_records(fc_hub(c, 0), "heir_missing"), 2);
    c->expects = 1;
    begin(c, NODES);
    fc_link_all(c);
    assert_int_equal(fc_wait(c, apply(c, NODES, 0), 1000), 0);
    assert_int_equal(fc_starts(c), 0);
}

/* Its only heir has handed over too, to a node that is not back yet. */
static void heir_that_knows_nothing_overrules_nothing(void **state)
{
    struct fake_cluster *c = *state;
    end_node(c, 2);
    end_node(c, 0);
    begin(c, 2);
    fc_link_all(c);
    fc_settle(c);
    end_node(c, 1);
    end_node(c, 2);
    begin(c, 0);
    begin(c, 1);
    fc_link_all(c);
    assert_int_equal(fc_wait(c, apply(c, 0, PH_APPLIED_ENDED), wait_ms(c) + 100), 0);
    assert_int_equal(fc_starts(c), 0);
}

/* The hub knows better than the node that was away: here that the line counts as new again. */
static void heirs_overrule_what_the_node_knew(void **state)
{
    struct fake_cluster *c = *state;
    struct ph_op *forget;
    end_node(c, 2);
    struct ph_event *event = fake_event(fc_hub(c, 0), PH_EVENT_FORGET, &forget);
    event->target.ids = fake_ids("x");
    fake_submit(fc_hub(c, 0), event);
    fc_run(c, TOMBSTONE_MS);
    begin(c, 2);
    fc_link_all(c);
    fc_settle(c);
    assert_int_equal(fc_wait(c, apply(c, 2, PH_APPLIED_ENDED), 1000), 0);
    assert_true(fc_where(c, "x") >= 0);
}

static void assert_begins_at_once(struct fake_cluster *c, unsigned node)
{
    begin(c, node);
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, node), "new", ""), 100), 0);
}

/* Heirs that have not come are not waited for again. */
static void node_waits_only_once(void **state)
{
    struct fake_cluster *c = *state;
    end_all(c);
    begin(c, 0);
    fc_run(c, wait_ms(c) + 1000);
    fc_kill(c, 0, false);
    assert_begins_at_once(c, 0);
}

/* An earlier version leaves only the hub's options in an emptied journal. */
static void journal_without_heirs_waits_for_any_node(void **state)
{
    struct fake_cluster *c = *state;
    end_node(c, 2);
    struct fakedisk_list *records = &c->disks[2].persisted;
    assert_int_equal(records->count, 2);
    ph_text_clear(&records->records[0]);
    ph_text_append(&records->records[0], records->records[1].data, records->records[1].length);
    begin(c, 2);
    assert_int_equal(fc_wait(c, apply(c, 2, 0), wait_ms(c) / 2), 1);
}

/* After `leave` it is a hub of its own. */
static void node_that_has_left_has_no_heirs(void **state)
{
    struct fake_cluster *c = *state;
    assert_int_equal(fc_wait(c, fc_leave(c, 2), 5000), 0);
    end_node(c, 2);
    assert_begins_at_once(c, 2);
}

/* The children of a node that ends beside drained ones lose their states, which it says. */
static void drained_nodes_are_no_heirs(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a");
    assert_int_equal(fc_wait(c, fc_drain(c, 0, "n1", true), 5000), 0);
    assert_int_equal(fc_wait(c, fc_drain(c, 0, "n2", true), 5000), 0);
    assert_int_equal(fc_wait(c, fake_shutdown(fc_hub(c, 2)), 5000), 0);
    assert_int_equal(fake_count_records(fc_hub(c, 2), "no_taker"), 1);
}

#define HEIRS_TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

/* The heir has missed both the start and the stop, so its hashes do not show that it lacks the
 * tombstone. The only other journal that has it is emptied. */
static void heir_knows_the_stop_of_a_child_that_it_never_knew(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "stays");
    fc_settle(c);
    fc_kill(c, 2, false);
    fc_start(c, 0, "stopped");
    fc_settle(c);
    fc_kill(c, 0, false);
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 1), "stopped"), 5000), 0);
    end_node(c, 1);
    for (unsigned node = 1; node < NODES; node++)
        begin(c, node);
    fc_link(c, 1, 2);
    fc_settle(c);
    end_node(c, 1);
    begin(c, 0);
    fc_link(c, 0, 2);
    fc_settle(c);
    assert_int_equal(fc_where(c, "stopped"), FC_NOWHERE);
    assert_true(fc_where(c, "stays") >= 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        HEIRS_TEST(node_waits_for_its_heirs),
        HEIRS_TEST(cold_start_waits_for_the_last_node),
        HEIRS_TEST(node_begins_without_its_heirs),
        HEIRS_TEST(heir_that_knows_nothing_overrules_nothing),
        HEIRS_TEST(heirs_overrule_what_the_node_knew),
        HEIRS_TEST(node_waits_only_once),
        HEIRS_TEST(journal_without_heirs_waits_for_any_node),
        HEIRS_TEST(node_that_has_left_has_no_heirs),
        HEIRS_TEST(drained_nodes_are_no_heirs),
        HEIRS_TEST(heir_knows_the_stop_of_a_child_that_it_never_knew),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
