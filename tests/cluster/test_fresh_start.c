/* A child that was started anew does not wait for messages that an earlier instance has handled. */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { SENDER = 2 };

static void assert_heard_at_once(struct fake_cluster *c, const char *id, const char *text)
{
    fc_send(c, SENDER, id, text);
    fc_run(c, 20);
    assert_int_equal(fc_heard(c, id, text), 1);
}

static void move(struct fake_cluster *c, const char *id, const char *to)
{
    assert_int_equal(fc_wait(c, fc_pin(c, 0, id, to), 5000), 0);
    fc_settle(c);
}

/* The sender never sees the child as stopped. */
static void start_again_unseen(struct fake_cluster *c, const char *id)
{
    c->nodes[SENDER]->paused_ms = c->now_ms + 200;
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 0), id), 1000), 0);
    fc_start(c, 0, id);
}

/* No other node may take the child over, and its own one returns without knowing of an earlier
 * instance. The sender's last message went to a node that has stayed. */
static void child_of_a_restarted_node_hears_at_once(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "");
    char id[16];
    fc_start_one(c, id);
    assert_heard_at_once(c, id, "before");
    assert_int_equal(fc_wait(c, fc_drain(c, 0, "n3", true), 5000), 0);
    assert_int_equal(fc_wait(c, fc_drain(c, 0, "n1", true), 5000), 0);
    fc_kill(c, 1, false);
    fc_run(c, 1000);
    fc_begin(c, 1, "");
    fc_link_all(c);
    fc_settle(c);
    assert_int_equal(fc_where(c, id), 1);
    assert_heard_at_once(c, id, "after");
    fc_destroy(c);
}

/* The next message of the sender finds the child on a node that has never heard from it. */
static void child_that_is_started_again_and_moved_hears_at_once(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "");
    char id[16];
    fc_start_one(c, id);
    assert_heard_at_once(c, id, "before");
    start_again_unseen(c, id);
    move(c, id, "n2");
    assert_heard_at_once(c, id, "after");
    fc_destroy(c);
}

/* The first message is sent while the child waits for another one, so it has no instance yet. */
static void child_that_waited_and_is_started_again_hears_at_once(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "");
    char id[16];
    fc_start_one(c, id);
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 0), id), 1000), 0);
    unsigned at = (unsigned)fc_owner(c, 0, "first");
    c->nodes[at]->slow = true;
    fake_start(fc_hub(c, 0), "first", "");
    fake_start(fc_hub(c, 0), id, "after=first");
    fc_run(c, 100);
    fc_send(c, SENDER, id, "before");
    fc_run(c, 100);
    assert_int_equal(fc_where(c, id), FC_NOWHERE);
    c->nodes[at]->slow = false;
    fake_up(fc_hub(c, at), "first");
    fc_settle(c);
    assert_int_equal(fc_heard(c, id, "before"), 1);
    start_again_unseen(c, id);
    move(c, id, "n2");
    assert_heard_at_once(c, id, "after");
    fc_destroy(c);
}

/* Each restart begins a new sequence. That costs no message that is on its way, nor their order. */
static void restart_in_place_keeps_the_order(void **state)
{
    static const char *const texts[] = {"1", "2", "3", "4"};
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "");
    char id[16];
    fc_start_one(c, id);
    c->pipes[SENDER][0].stream_ms = 400;
    for (size_t i = 0; i < 4; i++) {
        fc_send(c, SENDER, id, texts[i]);
        assert_int_equal(fc_wait(c, fake_restart(fc_hub(c, 0), id), 1000), 0);
        fc_run(c, 50);
    }
    fc_run(c, 1000);
    assert_int_equal(c->nodes[0]->heard_count, 4);
    for (size_t i = 0; i < 4; i++)
        assert_string_equal(c->nodes[0]->heard[i].text, texts[i]);
    fc_destroy(c);
}

/* A node of the first protocol does not say when a child began, which is no sign of a fresh start.
 */
static void move_to_an_old_node_is_no_fresh_start(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create(3, "");
    char id[16];
    c->protocols[1] = 1;
    fc_link_all(c);
    fc_settle(c);
    fc_start_one(c, id);
    c->pipes[SENDER][0].stream_ms = 400;
    fc_send(c, SENDER, id, "slow");
    assert_int_equal(fc_wait(c, fc_pin(c, 0, id, "n2"), 5000), 0);
    fc_run(c, 100);
    fc_send(c, SENDER, id, "fast");
    fc_run(c, 1000);
    assert_int_equal(c->nodes[1]->heard_count, 2);
    assert_string_equal(c->nodes[1]->heard[0].text, "slow");
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(child_of_a_restarted_node_hears_at_once),
        cmocka_unit_test(child_that_is_started_again_and_moved_hears_at_once),
        cmocka_unit_test(child_that_waited_and_is_started_again_hears_at_once),
        cmocka_unit_test(restart_in_place_keeps_the_order),
        cmocka_unit_test(move_to_an_old_node_is_no_fresh_start),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
