/* What becomes of the messages for a child that a fence kills. The child runs on n1 of three nodes
 * under `majority`, and reads nothing before the fence. */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "engine/base/error.h"

enum { DEAD_AFTER_MS = 3000 };

static int set_up(void **state)
{
    *state = fc_create_settled(3, "partition=majority majority.initial_size=3");
    return 0;
}

static int tear_down(void **state)
{
    fc_destroy(*state);
    return 0;
}

static bool is_fenced(struct fake_cluster *c)
{
    return fc_members(c, 0)->partitioned;
}

static void run_until_fenced(struct fake_cluster *c)
{
    for (unsigned ms = 0; ms < DEAD_AFTER_MS && !is_fenced(c); ms++)
        fc_run(c, 1);
    assert_true(is_fenced(c));
}

/* Returns a call of n1 that the child has not read. */
static struct ph_op *start_and_call(struct fake_cluster *c, char id[16])
{
    fc_start_one(c, id);
    c->nodes[0]->mute = true;
    return fc_call(c, 0, id, "old");
}

/* Nobody hears n1 until its lease is over, but it does not count as lost yet. One message is unread
 * when the fence kills the child, two come while it ends, and one afterwards. */
static void messages_outlast_a_short_fence(void **state)
{
    struct fake_cluster *c = *state;
    struct fc_node *node = c->nodes[0];
    char id[16];
    fc_start_one(c, id);
    node->mute = node->lingers = true;
    fc_send(c, 1, id, "a");
    fc_cut(c, 0, 1);
    fc_cut(c, 0, 2);
    run_until_fenced(c);
    fc_send(c, 1, id, "b");
    struct ph_op *call = fc_call(c, 1, id, "c");
    fc_run(c, 5);
    node->mute = node->lingers = false;
    fc_exit(c, 0, id, 0);
    fc_send(c, 1, id, "d");
    fc_run(c, 5);
    assert_true(is_fenced(c));
    assert_int_equal(node->heard_count, 0);
    fc_heal(c);
    assert_int_equal(fc_wait(c, call, 1000), 0);
    assert_int_equal(fake_count_records(fc_hub(c, 1), "node_down"), 0);
    assert_int_equal(node->heard_count, 4);
    for (unsigned i = 0; i < 4; i++)
        assert_int_equal(node->heard[i].text[0], "abcd"[i]);
}

/* Another instance handles newer messages by then, so the old ones must not come back. */
static void messages_fail_when_a_node_is_lost(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    struct ph_op *call = start_and_call(c, id);
    fc_split(c, 1);
    run_until_fenced(c);
    assert_int_equal(fc_wait(c, call, 100), 1);
    assert_int_equal(fc_wait(c, call, DEAD_AFTER_MS / 2), PH_EGONE);
    c->nodes[0]->mute = false;
    fc_run(c, DEAD_AFTER_MS);
    fc_heal(c);
    fc_settle(c);
    assert_int_equal(fc_heard(c, id, "old"), 0);
    assert_int_equal(fc_hub(c, 0)->hub.cluster->mail.dropped, 1);
    fc_assert_at_rest(c);
}

/* A node that wakes from a long stall reads old messages before it learns that it was left out. */
static void messages_fail_that_came_while_the_child_ended(void **state)
{
    struct fake_cluster *c = *state;
    struct fc_node *node = c->nodes[0];
    char id[16];
    fc_start_one(c, id);
    node->mute = node->lingers = true;
    fc_cut(c, 0, 1);
    fc_cut(c, 0, 2);
    run_until_fenced(c);
    fc_send(c, 1, id, "old");
    fc_run(c, 5);
    node->mute = node->lingers = false;
    fc_exit(c, 0, id, 0);
    fc_run(c, 3 * (uint64_t)DEAD_AFTER_MS);
    fc_heal(c);
    fc_settle(c);
    assert_int_equal(fc_heard(c, id, "old"), 0);
    assert_int_equal(fc_hub(c, 0)->hub.cluster->mail.dropped, 1);
}

/* Echoes that take longer than a lease keep n1 fenced, although it loses nobody. */
static void messages_wait_no_longer_than_dead_after(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    struct ph_op *call = start_and_call(c, id);
    for (unsigned other = 1; other < 3; other++)
        c->pipes[0][other].late_ms = c->pipes[other][0].late_ms = 1400;
    run_until_fenced(c);
    assert_int_equal(fc_wait(c, call, DEAD_AFTER_MS - 10), 1);
    assert_int_equal(fc_wait(c, call, 20), PH_EGONE);
    assert_int_equal(fake_count_records(fc_hub(c, 0), "node_down"), 0);
}

/* No quorum can be back in a moment when the others have ended. */
static void messages_fail_at_once_without_a_quorum(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    struct ph_op *call = start_and_call(c, id);
    fc_kill(c, 1, false);
    fc_kill(c, 2, false);
    run_until_fenced(c);
    assert_int_equal(fc_wait(c, call, 10), PH_EGONE);
}

/* A node that ends does not wait for its quorum to pass the messages on. */
static void messages_fail_when_the_node_ends(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    struct ph_op *call = start_and_call(c, id);
    fc_split(c, 1);
    run_until_fenced(c);
    fake_shutdown(fc_hub(c, 0));
    assert_int_equal(fc_wait(c, call, 10), PH_EGONE);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(messages_outlast_a_short_fence),
        TEST(messages_fail_when_a_node_is_lost),
        TEST(messages_fail_that_came_while_the_child_ended),
        TEST(messages_wait_no_longer_than_dead_after),
        TEST(messages_fail_at_once_without_a_quorum),
        TEST(messages_fail_when_the_node_ends),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
