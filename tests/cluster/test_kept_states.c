/* A node leaves or ends, and a move goes badly: the state is kept, or its loss is told. */
#include "tests/lib/fakecluster_many.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { SOURCE, TARGET };

/* `a` runs on the source with that spec. */
static struct fake_cluster *create(const char *options, const char *spec)
{
    struct fake_cluster *c = fc_create_settled(2, options);
    assert_int_equal(fc_wait(c, fc_drain(c, SOURCE, "n2", true), 1000), 0);
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, SOURCE), "a", spec), 1000), 0);
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, "a", "n1"), 1000), 0);
    assert_int_equal(fc_wait(c, fc_drain(c, SOURCE, "n2", false), 1000), 0);
    fc_settle(c);
    return c;
}

static size_t losses(struct fake_cluster *c, unsigned node)
{
    return fake_count_records(fc_hub(c, node), "state_lost");
}

/* The first two instances on the target end with the state, before they are up. */
static void fail_to_load(struct fake_cluster *c)
{
    c->nodes[TARGET]->slow = true;
    for (unsigned i = 0; i < 2; i++) {
        fc_run_until_at(c, "a", TARGET);
        fc_crash(c, TARGET, "a");
        fc_run(c, 1);
    }
}

/* The only other node cannot load the state, so the node stays. */
static void leave_is_refused_if_the_state_would_be_lost(void **state)
{
    (void)state;
    struct fake_cluster *c = create("shutdown.timeout=5s", "args=program");
    struct ph_op *leave = fc_leave(c, SOURCE);
    fail_to_load(c);
    assert_int_equal(fc_wait(c, leave, 10000), PH_EREFUSED);
    assert_string_equal(fc_state(c, "a"), "born n1 n1 n1");
    fc_destroy(c);
}

/* A node that ends cannot stay. */
static void loss_at_the_keeper_is_told(void **state)
{
    (void)state;
    struct fake_cluster *c = create("", "args=program");
    (void)fake_shutdown(fc_hub(c, SOURCE));
    fail_to_load(c);
    assert_int_equal(losses(c, TARGET), 1);
    fc_destroy(c);
}

/* The keeper has refused only because the node could stay. */
static void keeper_is_asked_again_at_the_end(void **state)
{
    (void)state;
    struct fake_cluster *c = create("", "args=program");
    (void)fc_leave(c, SOURCE);
    fail_to_load(c);
    fc_run(c, 100);
    c->nodes[TARGET]->slow = false;
    (void)fake_shutdown(fc_hub(c, SOURCE));
    fc_run(c, 500);
    assert_string_equal(fc_state(c, "a"), "born n1 n1 n1 n2");
    fc_destroy(c);
}

/* The source has protocol 1, and has offered `a` in vain to the target, which cannot start it. */
static struct fake_cluster *create_with_old_source(const char *spec)
{
    struct fake_cluster *c = create("", spec);
    c->protocols[SOURCE] = 1;
    fc_break(c, SOURCE, TARGET);
    fc_settle(c);
    c->nodes[TARGET]->fails_all = true;
    fc_pin(c, SOURCE, "a", "n2");
    fc_run(c, 3000);
    assert_int_equal(fc_where(c, "a"), SOURCE);
    return c;
}

/* A source of protocol 1 knows of no keeper, and offers the child to its owner without end. */
static void state_from_an_old_node_that_ends_is_kept(void **state)
{
    (void)state;
    struct fake_cluster *c = create_with_old_source("args=program");
    assert_int_equal(fc_wait(c, fake_shutdown(fc_hub(c, SOURCE)), 1000), 0);
    c->nodes[TARGET]->fails_all = false;
    fc_run(c, 60000);
    assert_string_equal(fc_state(c, "a"), "born n1 n1 n1 n2");
    fc_destroy(c);
}

/* That `leave` looks like an end, but waits without limit. */
static void old_node_that_leaves_keeps_a_temporary_child(void **state)
{
    (void)state;
    struct fake_cluster *c = create_with_old_source("args=program restart=temporary");
    fake_shutdown(fc_hub(c, SOURCE)); /* its heartbeats say what those of that `leave` say */
    fc_run(c, 1000);
    assert_int_equal(losses(c, TARGET), 0);
    assert_int_equal(fc_where(c, "a"), SOURCE);
    fc_destroy(c);
}

/* A failed start on the keeper would be the end of it. */
static void leave_is_refused_for_a_temporary_child(void **state)
{
    (void)state;
    struct fake_cluster *c = create("shutdown.timeout=5s", "args=program restart=temporary");
    c->nodes[TARGET]->fails_all = true;
    assert_int_equal(fc_wait(c, fc_leave(c, SOURCE), 10000), PH_EREFUSED);
    assert_int_equal(fc_where(c, "a"), SOURCE);
    fc_destroy(c);
}

/* Hot it is not killed, and cold it does not end when it is killed. Others wait behind it. */
static void leave_is_refused_if_a_save_hangs(void **state)
{
    (void)state;
    static const char *const options[] = {"shutdown.timeout=20s move.in_flight=1 migration=hot",
                                          "shutdown.timeout=20s move.in_flight=1"};
    for (unsigned i = 0; i < 2; i++) {
        struct fake_cluster *c = create(options[i], "");
        fc_start(c, SOURCE, "b-[1..10]");
        c->nodes[SOURCE]->busy = c->nodes[SOURCE]->lingers = true;
        assert_int_equal(fc_wait(c, fc_leave(c, SOURCE), 21000), PH_EREFUSED);
        fc_destroy(c);
    }
}

/* A node that ends cannot stay, and names the option. */
static void late_handover_is_told(void **state)
{
    (void)state;
    struct fake_cluster *c = create("shutdown.timeout=2s", "shutdown=1m");
    c->nodes[SOURCE]->busy = true;
    struct ph_op *end = fake_shutdown(fc_hub(c, SOURCE));
    assert_int_equal(fc_wait(c, end, 3000), PH_ETIMEOUT);
    assert_string_equal(ph_op_result(end)->text,
                        "children not handed over within shutdown.timeout: 1; they are "
                        "stopped, and their states may be lost");
    fc_destroy(c);
}

/* The node waits for a child that is stopping, but not for one that has outlived its kill. */
static void leave_is_refused_if_a_stop_hangs(void **state)
{
    (void)state;
    struct fake_cluster *c = create("shutdown.timeout=2s", "shutdown=3s");
    c->nodes[SOURCE]->lingers = true;
    (void)fake_stop(fc_hub(c, SOURCE), "a");
    fc_run(c, 10);
    struct ph_op *leave = fc_leave(c, SOURCE);
    assert_int_equal(fc_wait(c, leave, 7900), 1);
    assert_int_equal(fc_wait(c, leave, 1000), PH_EREFUSED);
    fc_exit(c, SOURCE, "a", 0);
    fc_run(c, 10);
    assert_int_equal(fc_hub(c, SOURCE)->hub.hanging, 0);
    fc_destroy(c);
}

/* A module answers when it has been told to end. That is no crash, and it moves. */
static void answer_after_the_kill_is_too_late(void **state)
{
    (void)state;
    struct fake_cluster *c = create("", "shutdown=1s");
    struct fake_hub *source = fc_hub(c, SOURCE);
    c->nodes[SOURCE]->busy = c->nodes[SOURCE]->lingers = true;
    struct ph_op *move = fc_pin(c, SOURCE, "a", "n2");
    fc_run(c, 1500);
    struct ph_event *event = ph_event_create(PH_EVENT_CHILD_NOT_SAVED);
    event->child.child = fake_child(source, "a");
    event->child.instance = 1;
    fc_post_event(&source->hub, event);
    fc_run(c, 10);
    fc_exit(c, SOURCE, "a", 0);
    assert_int_equal(fc_wait(c, move, 1000), 0);
    assert_int_equal(losses(c, SOURCE), 1);
    assert_int_equal(fake_count_records(source, "child_exited"), 0);
    fc_destroy(c);
}

/* It holds for a quarter of shutdown.timeout. */
static void rate_gives_way_on_an_ending_node(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "shutdown.timeout=8s move.rate=1");
    fc_start(c, SOURCE, "a-[1..60]");
    fc_settle(c);
    uint64_t before = fc_local(c, SOURCE);
    (void)fake_shutdown(fc_hub(c, SOURCE));
    fc_run(c, 1900);
    assert_int_equal(fc_local(c, SOURCE), before - 2);
    fc_run(c, 1500);
    assert_int_equal(fc_local(c, TARGET), 60);
    fc_destroy(c);
}

/* That quarter is of the present option, although a `leave` has begun under a longer one. */
static void end_hurries_a_slow_leave(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "shutdown.timeout=5m move.rate=1");
    fc_start(c, SOURCE, "a-[1..60]");
    fc_settle(c);
    (void)fc_leave(c, SOURCE);
    assert_int_equal(fc_set(c, TARGET, "shutdown.timeout=8s\n"), 0);
    fc_run(c, 1000);
    (void)fake_shutdown(fc_hub(c, SOURCE));
    fc_run(c, 3500);
    assert_int_equal(fc_local(c, TARGET), 60);
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(leave_is_refused_if_the_state_would_be_lost),
        cmocka_unit_test(end_hurries_a_slow_leave),
        cmocka_unit_test(loss_at_the_keeper_is_told),
        cmocka_unit_test(keeper_is_asked_again_at_the_end),
        cmocka_unit_test(state_from_an_old_node_that_ends_is_kept),
        cmocka_unit_test(old_node_that_leaves_keeps_a_temporary_child),
        cmocka_unit_test(leave_is_refused_for_a_temporary_child),
        cmocka_unit_test(leave_is_refused_if_a_save_hangs),
        cmocka_unit_test(late_handover_is_told),
        cmocka_unit_test(leave_is_refused_if_a_stop_hangs),
        cmocka_unit_test(answer_after_the_kill_is_too_late),
        cmocka_unit_test(rate_gives_way_on_an_ending_node),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
