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

/* They come from another node while the old instance ends. */
static void messages_reach_the_instance_after_a_restart(void **state)
{
    (void)state;
    char id[16];
    struct fake_cluster *c = fc_create_settled(2, "");
    fc_start_one(c, id);
    c->nodes[SOURCE]->lingers = true;
    struct ph_op *restart = fake_restart(fc_hub(c, SOURCE), id);
    fc_run(c, 10);
    fc_send(c, TARGET, id, "meanwhile");
    fc_run(c, 10);
    fc_exit(c, SOURCE, id, 0);
    assert_int_equal(fc_wait(c, restart, 1000), 0);
    assert_int_equal(fc_heard(c, id, "meanwhile"), 1);
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(replacement_gets_no_saved_state),
        cmocka_unit_test(target_refuses_a_replaced_state),
        cmocka_unit_test(hanging_save_can_be_restarted),
        cmocka_unit_test(hanging_save_can_be_replaced),
        cmocka_unit_test(messages_reach_the_instance_after_a_restart),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
