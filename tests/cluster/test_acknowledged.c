/* An order that names no children is answered like a start: when it outlives the asked node. */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "engine/base/op.h"
#include "engine/cluster/cluster.h"
#include "tests/lib/fakecluster_quorum.h"

enum { ASKED = 0, OTHER = 1, WAITS = 1 /* from fc_wait */ };

static int set_up(void **state)
{
    struct fake_cluster *c = *state = fc_create(0, "");
    c->keeps = true;
    fc_begin(c, ASKED, "");
    fc_begin(c, OTHER, "");
    fc_link_all(c);
    fc_settle(c);
    return 0;
}

static int tear_down(void **state)
{
    fc_destroy(*state);
    return 0;
}

static bool is_drained(struct fake_cluster *c, unsigned node, const char *name)
{
    return ph_drain_holds_rcu(fc_hub(c, node)->hub.directory, name);
}

static bool is_paused(struct fake_cluster *c, unsigned node)
{
    return fc_hub(c, node)->hub.cluster->moves.order == PH_MOVES_PAUSE;
}

/* The request waits while the disk stalls. After its answer the power fails on both nodes, and the
 * asked one returns alone. */
static void cut_power_after(struct fake_cluster *c, struct ph_op *op)
{
    c->stalled = 1u << ASKED;
    assert_int_equal(fc_wait(c, op, 1000), WAITS);
    c->stalled = 0;
    assert_int_equal(fc_wait(c, op, 10), 0);
    fc_kill(c, ASKED, true);
    fc_kill(c, OTHER, true);
    fc_begin(c, ASKED, "");
    fc_run(c, 100);
}

/* The request waits while the first frame with its intent is lost. */
static void await_other_member(struct fake_cluster *c, struct ph_op *op)
{
    c->drop[PH_FRAME_INTENTS] = 1;
    assert_int_equal(fc_wait(c, op, 10), WAITS);
    fc_break(c, ASKED, OTHER);
    assert_int_equal(fc_wait(c, op, 2000), 0);
}

/* There is no child to wait for, and no other node that has to agree. */
static void drain_of_the_empty_asked_node_is_on_its_disk(void **state)
{
    struct fake_cluster *c = *state;
    cut_power_after(c, fc_drain(c, ASKED, "n1", true));
    assert_true(is_drained(c, ASKED, "n1"));
}

/* The drain before it must not come back. */
static void undrain_is_on_the_disk(void **state)
{
    struct fake_cluster *c = *state;
    assert_int_equal(fc_wait(c, fc_drain(c, ASKED, "n2", true), 1000), 0);
    cut_power_after(c, fc_drain(c, ASKED, "n2", false));
    assert_false(is_drained(c, ASKED, "n2"));
}

/* `migrations pause`; the other orders take the same way. */
static void pause_is_on_the_disk(void **state)
{
    struct fake_cluster *c = *state;
    cut_power_after(c, fc_moves(c, ASKED, PH_MOVES_PAUSE));
    assert_true(is_paused(c, ASKED));
}

/* The size is in a record of its own. */
static void quorum_reset_is_on_the_disk(void **state)
{
    struct fake_cluster *c = *state;
    struct ph_op *op;
    struct ph_event *event = fake_event(fc_hub(c, ASKED), PH_EVENT_QUORUM, &op);
    event->place.size = 5;
    fc_post_event(&fc_hub(c, ASKED)->hub, event);
    cut_power_after(c, op);
    assert_int_equal(fc_size(c, ASKED), 5);
}

/* Of two nodes, the other one accepts a `migrate` to itself right after the answer. */
static void undrain_is_known_to_another_member(void **state)
{
    struct fake_cluster *c = *state;
    assert_int_equal(fc_wait(c, fc_drain(c, ASKED, "n2", true), 1000), 0);
    fc_start(c, ASKED, "a");
    await_other_member(c, fc_drain(c, ASKED, "n2", false));
    assert_int_equal(fc_wait(c, fc_pin(c, OTHER, "a", "n2"), 2000), 0);
}

/* The pause holds although the asked node dies after its answer. */
static void pause_is_known_to_another_member(void **state)
{
    struct fake_cluster *c = *state;
    await_other_member(c, fc_moves(c, ASKED, PH_MOVES_PAUSE));
    fc_kill(c, ASKED, true);
    assert_true(is_paused(c, OTHER));
}

/* A member that has gone silent holds the answer up only until it counts as lost. */
static void order_is_answered_when_the_other_member_is_lost(void **state)
{
    struct fake_cluster *c = *state;
    fc_kill(c, OTHER, true);
    struct ph_op *op = fc_moves(c, ASKED, PH_MOVES_PAUSE);
    assert_int_equal(fc_wait(c, op, 100), WAITS);
    assert_true(is_paused(c, ASKED));
    assert_int_equal(fc_wait(c, op, 10000), 0);
}

#define ORDER_TEST(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        ORDER_TEST(drain_of_the_empty_asked_node_is_on_its_disk),
        ORDER_TEST(undrain_is_on_the_disk),
        ORDER_TEST(pause_is_on_the_disk),
        ORDER_TEST(quorum_reset_is_on_the_disk),
        ORDER_TEST(undrain_is_known_to_another_member),
        ORDER_TEST(pause_is_known_to_another_member),
        ORDER_TEST(order_is_answered_when_the_other_member_is_lost),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
