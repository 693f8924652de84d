/* A child is replaced or restarted while it is being moved: it begins empty, as it does at rest. */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

enum { SOURCE, TARGET };

static struct ph_op *replace(struct fake_cluster *c, unsigned node, const char *id,
                             const char *spec)
{
    const struct ph_start_options options = {.if_exists = PH_IF_EXISTS_REPLACE};
    return fake_start_with(fc_hub(c, node), id, spec, options);
}

/* A child on the source is asked for its state, and does not answer. */
static struct fake_cluster *create_saving(const char *options, const char *spec, char id[16])
{
    struct fake_cluster *c = fc_create_settled(2, options);
    assert_int_equal(fc_wait(c, replace(c, SOURCE, fc_start_one(c, id), spec), 1000), 0);
    struct fc_kid *kid = ph_child_tail(fake_child(fc_hub(c, SOURCE), id));
    snprintf(kid->state, sizeof kid->state, "old");
    c->nodes[SOURCE]->busy = true;
    (void)fc_pin(c, SOURCE, id, "n2");
    fc_run(c, 100);
    c->nodes[SOURCE]->busy = false;
    fake_assert_state(fc_hub(c, SOURCE), id, PH_STATE_MOVING);
    return c;
}

static void answer(struct fake_cluster *c, const char *id)
{
    (void)ph_child_order(fake_child(fc_hub(c, SOURCE), id),
                         (struct ph_order){.type = PH_ORDER_SAVE});
}

/* Stored descriptors outlive a replacement, and so does the state with a change of a line that
 * needs no new instance. */
static void replacement_gets_no_saved_state(void **state)
{
    (void)state;
    static const struct {
        const char *options, *before, *after, *state;
        bool stores;
    } cases[] = {
        {"", "", "args=new", "born n1 n2", false},
        {"migration=hot", "", "args=new", "born n1 n2", false},
        {"", "", "args=new", "old n2", true},
        {"", "configured=yes", "configured=yes tags=a", "old n2", false},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char id[16];
        struct fake_cluster *c = create_saving(cases[i].options, cases[i].before, id);
        ph_child_spec_rcu(fake_child(fc_hub(c, SOURCE), id))->fdstore = cases[i].stores;
        struct ph_op *start = replace(c, SOURCE, id, cases[i].after);
        fc_run(c, 100);
        answer(c, id);
        assert_int_equal(fc_wait(c, start, 1000), 0);
        fc_settle(c);
        assert_string_equal(fc_state(c, id), cases[i].state);
        fc_destroy(c);
    }
}

/* A job that belongs elsewhere begins there, unless that would cost stored descriptors. */
static void stored_state_outlives_the_replacement_by_a_job(void **state)
{
    (void)state;
    for (unsigned stores = 0; stores < 2; stores++) {
        char id[16];
        struct fake_cluster *c = fc_create_settled(2, "");
        fc_start_one(c, id);
        assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, SOURCE), id), 1000), 0);
        assert_int_equal(fc_wait(c, replace(c, SOURCE, id, "args=plain on=n2"), 1000), 0);
        fc_settle(c);
        ph_child_spec_rcu(fake_child(fc_hub(c, TARGET), id))->fdstore = stores;
        size_t moves = fake_count_records(fc_hub(c, SOURCE), "child_moved");
        (void)replace(c, SOURCE, id, "args=plain restart=transient");
        fc_run(c, 1000);
        fc_settle(c);
        assert_int_equal(fc_where(c, id), SOURCE);
        assert_int_equal(fake_count_records(fc_hub(c, SOURCE), "child_moved") - moves, stores);
        fc_destroy(c);
    }
}

/* The state and the replacement cross each other on the link. */
static void target_refuses_a_replaced_state(void **state)
{
    (void)state;
    char id[16];
    struct fake_cluster *c = create_saving("", "", id);
    c->pipes[TARGET][SOURCE].stream_ms = 50;
    struct ph_op *start = replace(c, TARGET, id, "args=new");
    fc_run(c, 10);
    answer(c, id);
    fc_run(c, 30);
    assert_int_equal(c->nodes[TARGET]->starts, 0);
    assert_int_equal(fc_wait(c, start, 1000), 0);
    fc_settle(c);
    assert_string_equal(fc_state(c, id), "born n1 n2");
    fc_destroy(c);
}

/* Only when the move has been called off: until then the save may succeed. Messages that have
 * waited for the move reach the next instance. */
static void hanging_save_can_be_restarted(void **state)
{
    (void)state;
    char id[16];
    struct fake_cluster *c = create_saving("migration=hot", "", id);
    assert_int_equal(fc_wait(c, fake_restart(fc_hub(c, TARGET), id), 1000), PH_ESTOPPING);
    fc_send(c, TARGET, id, "waits");
    fc_run(c, 3000);
    assert_int_equal(fc_wait(c, fake_restart(fc_hub(c, TARGET), id), 1000), 0);
    fc_settle(c);
    assert_string_equal(fc_state(c, id), "born n1 n2");
    assert_int_equal(fc_heard(c, id, "waits"), 1);
    fc_assert_at_rest(c);
    fc_destroy(c);
}

/* The replacement waits for hot.state_timeout at most. */
static void hanging_save_can_be_replaced(void **state)
{
    (void)state;
    char id[16];
    struct fake_cluster *c = create_saving("migration=hot", "", id);
    assert_int_equal(fc_wait(c, replace(c, TARGET, id, "args=new"), 3100), 0);
    fc_settle(c);
    assert_string_equal(fc_state(c, id), "born n1 n2");
    fc_assert_at_rest(c);
    fc_destroy(c);
}

/* They come from another node while the old instance ends: for a restart, for a stop that a start
 * follows, and for a restart on a node that ends then. */
static void messages_reach_the_next_instance(void **state)
{
    (void)state;
    enum { RESTART, STOP_AND_START, NODE_ENDS, WAYS };
    for (unsigned way = 0; way < WAYS; way++) {
        char id[16];
        struct fake_cluster *c = fc_create_settled(2, "");
        fc_start_one(c, id);
        c->nodes[SOURCE]->lingers = c->nodes[SOURCE]->mute = true;
        fc_send(c, TARGET, id, "unread");
        fc_run(c, 10);
        (void)(way == STOP_AND_START ? fake_stop : fake_restart)(fc_hub(c, SOURCE), id);
        fc_run(c, 10);
        if (way == STOP_AND_START)
            (void)fake_start(fc_hub(c, TARGET), id, "");
        fc_run(c, 10);
        fc_send(c, TARGET, id, "meanwhile");
        fc_run(c, 10);
        if (way == NODE_ENDS)
            (void)fake_shutdown(fc_hub(c, SOURCE));
        fc_run(c, 10);
        c->nodes[SOURCE]->mute = false;
        fc_exit(c, SOURCE, id, 0);
        fc_run(c, 3000);
        if (way != RESTART) /* the mailbox of a fake child is read only when it is handed on */
            assert_int_equal(fc_heard(c, id, "unread"), 1);
        assert_int_equal(fc_heard(c, id, "meanwhile"), 1);
        fc_destroy(c);
    }
}

/* Casts still reach the next instance, whose route is open again. */
static void calls_do_not_wait_for_a_restart_that_hangs(void **state)
{
    (void)state;
    char id[16];
    struct fake_cluster *c = fc_create_settled(2, "");
    struct ph_child *child = fake_child(fc_hub(c, SOURCE), fc_start_one(c, id));
    c->nodes[SOURCE]->lingers = true;
    (void)fake_restart(fc_hub(c, SOURCE), id);
    fc_run(c, 10);
    fc_send(c, TARGET, id, "cast");
    assert_int_equal(fc_wait(c, fc_call(c, TARGET, id, "call"), 15000), PH_ESTOPPING);
    assert_true(ph_route_refuses(&child->route));
    fc_exit(c, SOURCE, id, 0);
    fc_run(c, 100);
    assert_int_equal(fc_heard(c, id, "cast"), 1);
    assert_true(ph_route_is_open(&child->route));
    fc_destroy(c);
}

/* The state of a configured child is not void, but no instance waits for it any more. */
static void replaced_standby_takes_no_state(void **state)
{
    (void)state;
    char id[16];
    struct fake_cluster *c = create_saving("migration=hot", "configured=yes", id);
    c->nodes[TARGET]->lingers = true;
    (void)replace(c, TARGET, id, "configured=yes args=new");
    answer(c, id);
    fc_run(c, 100);
    assert_true(fake_count_records(fc_hub(c, SOURCE), "move_aborted") > 0);
    assert_int_equal(fc_where(c, id), SOURCE);
    fc_destroy(c);
}

/* The sender did not know yet that it was given up. */
static void casts_wait_for_a_retry(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    struct ph_op *start = fake_start(fc_hub(c, SOURCE), "a", "on=n1 max_restarts=0 retry=1s");
    assert_int_equal(fc_wait(c, start, 1000), 0);
    fc_settle(c);
    fc_crash(c, SOURCE, "a");
    fc_send(c, TARGET, "a", "late");
    fc_run(c, 3000);
    assert_int_equal(fc_heard(c, "a", "late"), 1);
    fc_destroy(c);
}

/* The new spec bars its node, so the child would be down during a pause. */
static void replacement_moves_without_a_pause(void **state)
{
    (void)state;
    char id[16];
    struct fake_cluster *c = create_saving("", "args=1", id);
    struct ph_op *op = replace(c, SOURCE, id, "args=2 on=n2");
    fc_run(c, 10);
    answer(c, id);
    assert_int_equal(fc_wait(c, op, 1000), 0);
    assert_int_equal(fc_where(c, id), TARGET);
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(replacement_gets_no_saved_state),
        cmocka_unit_test(stored_state_outlives_the_replacement_by_a_job),
        cmocka_unit_test(target_refuses_a_replaced_state),
        cmocka_unit_test(hanging_save_can_be_restarted),
        cmocka_unit_test(hanging_save_can_be_replaced),
        cmocka_unit_test(messages_reach_the_next_instance),
        cmocka_unit_test(calls_do_not_wait_for_a_restart_that_hangs),
        cmocka_unit_test(replaced_standby_takes_no_state),
        cmocka_unit_test(casts_wait_for_a_retry),
        cmocka_unit_test(replacement_moves_without_a_pause),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
