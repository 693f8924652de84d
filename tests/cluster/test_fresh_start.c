/* A child that was started anew does not wait for messages that an earlier instance has handled. */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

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

/* No other node may take the child over, and its own one dies. The sender's last message went to a
 * node that stays. */
static void kill_its_node(struct fake_cluster *c, const char *id)
{
    assert_heard_at_once(c, id, "before");
    assert_int_equal(fc_wait(c, fc_drain(c, 0, "n3", true), 5000), 0);
    assert_int_equal(fc_wait(c, fc_drain(c, 0, "n1", true), 5000), 0);
    fc_kill(c, 1, false);
    fc_run(c, 1000);
}

/* The node returns without knowing of an earlier instance. */
static void child_of_a_restarted_node_hears_at_once(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "");
    char id[16];
    fc_start_one(c, id);
    kill_its_node(c, id);
    fc_begin(c, 1, "");
    fc_link_all(c);
    fc_settle(c);
    assert_int_equal(fc_where(c, id), 1);
    assert_heard_at_once(c, id, "after");
    fc_destroy(c);
}

/* The next message of the sender finds the child on a node that has never heard from it, or on the
 * sender itself. */
static void child_that_is_started_again_and_moved_hears_at_once(void **state)
{
    (void)state;
    for (unsigned to_sender = 0; to_sender < 2; to_sender++) {
        struct fake_cluster *c = fc_create_settled(3, "");
        char id[16];
        fc_start_one(c, id);
        assert_heard_at_once(c, id, "before");
        start_again_unseen(c, id);
        move(c, id, to_sender ? "n3" : "n2");
        assert_heard_at_once(c, id, "after");
        fc_destroy(c);
    }
}

/* A message is on a slow way while its child is started again and moves to the sender. The hub does
 * not settle as long as it waits there for the one before it. */
static void own_late_message_is_heard_when_it_comes(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "");
    char id[16];
    fc_start_one(c, id);
    assert_heard_at_once(c, id, "before");
    c->pipes[SENDER][0].stream_ms = 2000;
    fc_send(c, SENDER, id, "late");
    start_again_unseen(c, id);
    fc_run(c, 300);
    fc_pin(c, 0, id, "n2");
    fc_run_until_at(c, id, 1);
    fc_pin(c, 1, id, "n3");
    fc_run_until_at(c, id, SENDER);
    assert_heard_at_once(c, id, "after");
    assert_int_equal(fc_heard(c, id, "late"), 0);
    c->pipes[SENDER][0].stream_ms = 0;
    fc_run(c, 2500);
    assert_int_equal(fc_heard(c, id, "late"), 1);
    fc_destroy(c);
}

/* The sender's last message has waited for the first instance. */
static void child_that_had_to_wait_hears_at_once_on_a_new_hub(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "");
    assert_int_equal(fc_wait(c, fc_drain(c, 0, "n3", true), 5000), 0);
    assert_int_equal(fc_wait(c, fc_drain(c, 0, "n2", true), 5000), 0);
    c->nodes[0]->slow = true;
    fake_start(fc_hub(c, 0), "first", "");
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "a", "after=first"), 1000), 0);
    fc_run(c, 20);
    fc_send(c, SENDER, "a", "before");
    fc_run(c, 20);
    c->nodes[0]->slow = false;
    fake_up(fc_hub(c, 0), "first");
    fc_run(c, 100);
    assert_int_equal(fc_heard(c, "a", "before"), 1);
    assert_int_equal(fc_wait(c, fc_drain(c, 0, "n2", false), 5000), 0);
    assert_int_equal(fc_wait(c, fc_drain(c, 0, "n1", true), 5000), 0);
    fc_kill(c, 1, false);
    fc_run(c, 1000);
    fc_begin(c, 1, "");
    fc_link_all(c);
    fc_settle(c);
    assert_heard_at_once(c, "a", "after");
    fc_destroy(c);
}

/* The child has to wait for another one on its restarted node, so that it has no instance yet. */
static void child_that_waits_on_a_restarted_node_hears_when_it_runs(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "");
    char id[16];
    fc_start_one(c, id);
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 0), id), 1000), 0);
    fc_start(c, 0, "first");
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), id, "after=first"), 1000), 0);
    fc_settle(c);
    kill_its_node(c, id);
    fc_begin(c, 1, "");
    c->nodes[1]->slow = true;
    fc_link_all(c);
    fc_run(c, 2000);
    fc_send(c, SENDER, id, "after");
    fc_run(c, 20);
    assert_int_equal(fc_where(c, id), FC_NOWHERE);
    c->nodes[1]->slow = false;
    fake_up(fc_hub(c, 1), "first");
    fc_run(c, 100);
    assert_int_equal(fc_heard(c, id, "after"), 1);
    fc_destroy(c);
}

/* ---- What is no fresh start ------------------------------------------------------------------ */

/* The sender's first message takes a slow way to the child on n1. */
static void send_slowly(struct fake_cluster *c, const char *id)
{
    c->pipes[SENDER][0].stream_ms = 2000;
    fc_send(c, SENDER, id, "slow");
    fc_run(c, 2);
}

static void add_node(struct fake_cluster *c)
{
    fc_begin(c, 3, "");
    fc_link_all(c);
    fc_run(c, 100);
}

/* The child moves to n2, and the second message goes straight there. */
static void assert_not_overtaken(struct fake_cluster *c, const char *id)
{
    assert_int_equal(fc_wait(c, fc_pin(c, 0, id, "n2"), 1000), 0);
    fc_run(c, 100);
    fc_send(c, SENDER, id, "fast");
    fc_run(c, 20);
    assert_int_equal(c->nodes[1]->heard_count, 0);
    fc_run(c, 3000);
    assert_int_equal(c->nodes[1]->heard_count, 2);
    assert_string_equal(c->nodes[1]->heard[0].text, "slow");
    fc_destroy(c);
}

static void start_with_an_earlier_life(struct fake_cluster *c, char id[16])
{
    fc_start_one(c, id);
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 0), id), 1000), 0);
    fc_start(c, 0, id);
    fc_settle(c);
}

/* Also for a child that had an earlier life, of which its node cannot tell what it has handled. */
static void restart_before_a_move_keeps_the_order(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "");
    char id[16];
    start_with_an_earlier_life(c, id);
    send_slowly(c, id);
    assert_int_equal(fc_wait(c, fake_restart(fc_hub(c, 0), id), 1000), 0);
    assert_not_overtaken(c, id);
}

/* The child is restarted and then handed over by its ending node, which a slow message has yet to
 * reach. The next message does not overtake that one, from the target or from a third node. */
static void restart_before_a_node_ends_keeps_the_order(void **state)
{
    (void)state;
    for (unsigned target = 1; target <= SENDER; target++) {
        struct fake_cluster *c = fc_create_settled(3, "");
        char id[16];
        start_with_an_earlier_life(c, id);
        assert_int_equal(fc_wait(c, fc_drain(c, 0, target == SENDER ? "n2" : "n3", true), 1000), 0);
        fc_settle(c);
        send_slowly(c, id);
        assert_int_equal(fc_wait(c, fake_restart(fc_hub(c, 0), id), 1000), 0);
        (void)fake_shutdown(fc_hub(c, 0));
        fc_run_until_at(c, id, (int)target);
        fc_run(c, 100);
        fc_send(c, SENDER, id, "fast");
        fc_run(c, 5000);
        assert_int_equal(c->nodes[target]->heard_count, 2);
        assert_string_equal(c->nodes[target]->heard[0].text, "slow");
        fc_destroy(c);
    }
}

/* A node of the first protocol does not say when a child began. */
static void move_to_an_old_node_keeps_the_order(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create(3, "");
    char id[16];
    c->protocols[1] = 1;
    fc_link_all(c);
    fc_settle(c);
    fc_start_one(c, id);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, id, "n1"), 1000), 0);
    send_slowly(c, id);
    add_node(c);
    assert_not_overtaken(c, id);
}

static int alter_nothing(void *arg, const struct ph_hook_call *call)
{
    (void)arg;
    (void)call;
    return 0;
}

/* A child without a state keeps its age in a move, also if a hook delays its instance. */
static void move_that_a_hook_delays_keeps_the_order(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "");
    struct ph_event *hook = fake_event(fc_hub(c, 1), PH_EVENT_HOOK_ADD, NULL);
    char id[16];
    snprintf(hook->hook.hook, sizeof hook->hook.hook, "child_data_alter");
    snprintf(hook->hook.id, sizeof hook->hook.id, "delay");
    hook->hook.function = alter_nothing;
    fake_submit(fc_hub(c, 1), hook);
    fc_start_one(c, id);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, id, "n1"), 1000), 0);
    struct fc_kid *kid =
        ph_child_tail(ph_registry_find_rcu(fc_hub(c, 0)->hub.registry, id, strlen(id)));
    kid->state[0] = '\0';
    send_slowly(c, id);
    add_node(c);
    assert_not_overtaken(c, id);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(child_of_a_restarted_node_hears_at_once),
        cmocka_unit_test(child_that_is_started_again_and_moved_hears_at_once),
        cmocka_unit_test(own_late_message_is_heard_when_it_comes),
        cmocka_unit_test(child_that_had_to_wait_hears_at_once_on_a_new_hub),
        cmocka_unit_test(child_that_waits_on_a_restarted_node_hears_when_it_runs),
        cmocka_unit_test(restart_before_a_move_keeps_the_order),
        cmocka_unit_test(restart_before_a_node_ends_keeps_the_order),
        cmocka_unit_test(move_to_an_old_node_keeps_the_order),
        cmocka_unit_test(move_that_a_hook_delays_keeps_the_order),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
