/* A change is acknowledged when it outlives the asked node, and its request is always answered. */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "engine/base/op.h"
#include "engine/cluster/cluster.h"
#include "tests/lib/fakecluster_many.h"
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

static struct ph_op *reset_quorum(struct fake_cluster *c, uint64_t size)
{
    struct ph_op *op;
    struct ph_event *event = fake_event(fc_hub(c, ASKED), PH_EVENT_QUORUM, &op);
    event->place.size = size;
    fc_post_event(&fc_hub(c, ASKED)->hub, event);
    return op;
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
    cut_power_after(c, reset_quorum(c, 5));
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

/* That is a start. The restart of a running child promises nothing, and does not wait. */
static void restart_of_a_stopped_child_is_on_the_disk(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    fc_start_one(c, id);
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, ASKED), id), 1000), 0);
    cut_power_after(c, fake_restart(fc_hub(c, ASKED), id));
    fc_run(c, 10000);
    assert_int_equal(fc_where(c, id), ASKED);
}

/* They are carried out all the same. A `hub set` that changes nothing has nothing to lose. */
static void changes_on_a_lone_failing_disk_report_it(void **state)
{
    struct fake_cluster *c = *state;
    fc_kill(c, OTHER, false);
    fc_settle(c);
    c->disks[ASKED].fails = true;
    assert_int_equal(fc_wait(c, reset_quorum(c, 5), 1000), PH_EFAILED);
    assert_int_equal(fc_wait(c, fc_moves(c, ASKED, PH_MOVES_PAUSE), 1000), PH_EFAILED);
    assert_true(is_paused(c, ASKED));
    assert_int_equal(fc_set(c, ASKED, "move.rate=5"), PH_EFAILED);
    assert_int_equal(fc_set(c, ASKED, "move.rate=5"), 0);
}

/* Without a journal the hub ends before it has the acknowledgement, and reads none afterwards. */
static void waiting_order_fails_when_its_hub_has_ended(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    c->drop[PH_FRAME_ACKED] = 10;
    struct ph_op *op = fc_moves(c, ASKED, PH_MOVES_PAUSE);
    assert_int_equal(fc_wait(c, op, 10), WAITS);
    assert_int_equal(fc_wait(c, fake_shutdown(fc_hub(c, ASKED)), 1000), 0);
    assert_int_equal(fake_code(op), PH_ESTOPPING);
    fc_destroy(c);
}

/* The member stays, and its disk is slow: only the journal of the leaving node has the children. */
static void leave_waits_for_the_disk_of_an_heir(void **state)
{
    struct fake_cluster *c = *state;
    c->stalled = 1u << OTHER;
    fc_start(c, ASKED, "a-[1..20]");
    struct ph_op *op = fc_leave(c, ASKED);
    assert_int_equal(fc_wait(c, op, 1200), WAITS);
    c->stalled = 0;
    assert_int_equal(fc_wait(c, op, 50), 0); /* sooner than the next regular heartbeat */
    fc_kill(c, ASKED, true);
    fc_kill(c, OTHER, true);
    fc_begin(c, OTHER, "");
    fc_run(c, 10000);
    assert_int_equal(fc_local(c, OTHER), 20);
}

/* A member that is given new work all the time is never up to date. */
static void leave_does_not_wait_for_later_changes(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    fc_start_one(c, id);
    c->nodes[ASKED]->defers = true;
    struct ph_op *op = fc_leave(c, ASKED);
    fc_run(c, 100);
    c->stalled = 1u << OTHER;
    fake_start(fc_hub(c, OTHER), "later", "");
    fc_run(c, 1000);
    fake_stop(fc_hub(c, OTHER), id);
    assert_int_equal(fc_wait(c, op, 200), 0);
}

/* That disk may hang for ever. */
static void wait_for_the_disk_of_an_heir_has_a_limit(void **state)
{
    struct fake_cluster *c = *state;
    c->stalled = 1u << OTHER;
    fc_start(c, ASKED, "a-[1..20]");
    uint64_t limit_ms = fc_hub(c, ASKED)->hub.cluster->dead_after_ms + 1000;
    assert_int_equal(fc_wait(c, fc_leave(c, ASKED), limit_ms), 0);
}

/* A stop that sees an instance before its intent writes a tombstone with the clock of that
 * instance, which is older than what the others are known to hold. */
static void early_stop_is_pushed_again_in_a_new_session(void **state)
{
    struct fake_cluster *c = *state;
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, ASKED), "p", "on=n2"), 1000), 0);
    fc_settle(c);
    c->nodes[OTHER]->lingers = true;
    c->pipes[ASKED][OTHER].stream_ms = 100;
    (void)fake_stop(fc_hub(c, ASKED), "p");
    fc_run(c, 10);
    fc_crash(c, OTHER, "p");
    c->pipes[ASKED][OTHER].stream_ms = 0;
    fc_run(c, 200);
    struct ph_op *op = fake_stop(fc_hub(c, ASKED), "p");
    fc_run(c, 10);
    c->drop[PH_FRAME_INTENTS] = 1;
    fc_exit(c, OTHER, "p", 0);
    assert_int_equal(fc_wait(c, op, 100), WAITS);
    assert_int_equal(c->drop[PH_FRAME_INTENTS], 0);
    fc_break(c, ASKED, OTHER);
    assert_int_equal(fc_wait(c, op, 2000), 0);
    assert_int_equal(ph_directory_find_rcu(fc_hub(c, OTHER)->hub.directory, "p", 1)->clock,
                     ph_directory_find_rcu(fc_hub(c, ASKED)->hub.directory, "p", 1)->clock);
}

/* The journal is emptied and takes no more changes, but the other member holds them. */
static void change_during_a_leave_reports_no_failed_disk(void **state)
{
    struct fake_cluster *c = *state;
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, ASKED), "p", "on=n2"), 1000), 0);
    fc_settle(c);
    c->nodes[OTHER]->lingers = true;
    c->stalled = 1u << ASKED;
    struct ph_op *leave = fc_leave(c, ASKED);
    assert_int_equal(fc_wait(c, leave, 1000), WAITS);
    assert_true(fc_hub(c, ASKED)->hub.cluster->journal.emptied);
    struct ph_op *op = fake_stop(fc_hub(c, ASKED), "p");
    fc_run(c, 100);
    c->stalled = 0;
    assert_int_equal(fc_wait(c, op, 1000), PH_ESTOPPING);
    assert_string_equal(ph_op_result(op)->text, "this node has left; the others go on with it");
    assert_int_equal(fc_wait(c, leave, 1000), 0);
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
        ORDER_TEST(restart_of_a_stopped_child_is_on_the_disk),
        ORDER_TEST(changes_on_a_lone_failing_disk_report_it),
        cmocka_unit_test(waiting_order_fails_when_its_hub_has_ended),
        ORDER_TEST(leave_waits_for_the_disk_of_an_heir),
        ORDER_TEST(leave_does_not_wait_for_later_changes),
        ORDER_TEST(wait_for_the_disk_of_an_heir_has_a_limit),
        ORDER_TEST(early_stop_is_pushed_again_in_a_new_session),
        ORDER_TEST(change_during_a_leave_reports_no_failed_disk),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
