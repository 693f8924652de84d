/* The hooks of nodes, moves and drains: on which node they fire, in which order, and with what. */
#include "tests/lib/fakecluster_many.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static struct ph_text told[FC_NODES]; /* a line for each call on that node */

static int note(void *text, const struct ph_hook_call *call)
{
    ph_text_printf(text, "%s %s\n", call->hook, call->json);
    return 0;
}

/* `hooks` are names between blanks. */
static void listen(struct fake_cluster *c, unsigned node, const char *hooks)
{
    for (int length; (length = (int)strcspn(hooks, " ")); hooks += length + !!hooks[length]) {
        struct ph_event *event = fake_event(fc_hub(c, node), PH_EVENT_HOOK_ADD, NULL);
        snprintf(event->hook.hook, sizeof event->hook.hook, "%.*s", length, hooks);
        event->hook.function = note;
        event->hook.arg = &told[node];
        fake_submit(fc_hub(c, node), event);
    }
}

/* The calls on that node since the last look. */
static __attribute__((format(printf, 2, 3))) void expect(unsigned node, const char *format, ...)
{
    char wanted[1024];
    va_list args;
    va_start(args, format);
    vsnprintf(wanted, sizeof wanted, format, args);
    va_end(args);
    assert_string_equal(ph_text_str(&told[node]), wanted);
    ph_text_clear(&told[node]);
}

static int set_up(void **state)
{
    *state = fc_create_settled(2, "");
    return 0;
}

static int tear_down(void **state)
{
    fc_destroy(*state);
    for (unsigned node = 0; node < FC_NODES; node++)
        ph_text_fini(&told[node]);
    return 0;
}

/* Also a node that is back before its loss was seen leaves first, and joins then. */
static void leave_and_join_are_told_before_and_after(void **state)
{
    struct fake_cluster *c = *state;
    listen(c, 0, "pre_cluster_join post_cluster_join pre_cluster_leave post_cluster_leave");
    fc_kill(c, 1, false);
    fc_settle(c);
    expect(0, "pre_cluster_leave \"member\":\"n2\"\n"
              "post_cluster_leave \"node\":\"n2\",\"member\":\"n2\"\n");
    fc_begin(c, 1, "");
    fc_link_all(c);
    fc_settle(c);
    expect(0, "pre_cluster_join \"member\":\"n2\"\n"
              "post_cluster_join \"node\":\"n2\",\"member\":\"n2\"\n");
    fc_kill(c, 1, true);
    fc_begin(c, 1, "");
    fc_link_all(c);
    fc_settle(c);
    const char *leave = strstr(ph_text_str(&told[0]), "pre_cluster_leave");
    assert_non_null(leave);
    assert_non_null(strstr(leave, "pre_cluster_join"));
}

/* One change of nodes is one pair of calls, however often it asks for a comparison. */
static void redistribution_has_a_begin_for_each_end(void **state)
{
    struct fake_cluster *c = *state;
    listen(c, 0, "pre_nodes_redistribution post_nodes_redistribution");
    fc_kill(c, 1, false);
    fc_settle(c);
    expect(0, "pre_nodes_redistribution \"nodes\":1\n"
              "post_nodes_redistribution \"nodes\":1,\"misplaced\":0\n");
}

/* Source and target of a move each tell their part. A first start is no takeover. */
static void move_and_takeover_are_told(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    for (unsigned node = 0; node < 2; node++)
        listen(c, node, "pre_children_redistribution children_migrated handover_delivered");
    fc_start_one(c, id);
    size_t bytes = strlen(fc_state(c, id));
    assert_int_equal(fc_wait(c, fc_pin(c, 0, id, "n2"), 5000), 0);
    fc_settle(c);
    expect(
        0,
        "pre_children_redistribution \"id\":\"%s\",\"from\":\"n1\",\"to\":\"n2\",\"how\":\"move\"\n"
        "children_migrated \"id\":\"%s\",\"to\":\"n2\"\n",
        id, id);
    expect(1, "handover_delivered \"id\":\"%s\",\"from\":\"n1\",\"bytes\":%zu\n", id, bytes);
    fc_kill(c, 1, false);
    fc_settle(c);
    expect(0,
           "pre_children_redistribution \"id\":\"%s\",\"from\":\"n2\",\"to\":\"n1\","
           "\"how\":\"takeover\"\n",
           id);
}

/* Only a child that runs on its target has migrated. */
static void failed_move_delivers_nothing(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    for (unsigned node = 0; node < 2; node++)
        listen(c, node, "children_migrated handover_delivered");
    c->nodes[1]->fails = fc_start_one(c, id);
    assert_int_not_equal(fc_wait(c, fc_pin(c, 0, id, "n2"), 5000), 0);
    expect(0, "%s", "");
    expect(1, "%s", "");
}

/* The node where it failed says which one is next, and why. */
static void start_that_is_handed_on_is_told(void **state)
{
    struct fake_cluster *c = *state;
    char id[16], wanted[128];
    c->nodes[0]->fails = fc_start_one(c, id);
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 0), id), 5000), 0);
    listen(c, 0, "forwarded_migration");
    fc_start(c, 0, id);
    int length = snprintf(wanted, sizeof wanted,
                          "forwarded_migration \"id\":\"%s\",\"to\":\"n2\",\"reason\":\"", id);
    assert_true(told[0].length > (size_t)length);
    assert_memory_equal(told[0].data, wanted, (size_t)length);
}

/* Once for each drain, also for one that is taken back. */
static void end_of_a_drain_is_told_where_it_was_asked(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    fc_start_one(c, id);
    listen(c, 0, "drain_completed");
    listen(c, 1, "drain_completed");
    c->nodes[0]->busy = true;
    fc_drain(c, 1, "n1", true);
    fc_run(c, 10);
    assert_int_equal(fc_wait(c, fc_drain(c, 1, "n1", false), 5000), 0);
    expect(1, "drain_completed \"member\":\"n1\",\"moved\":0,\"forced\":0,\"left\":1,"
              "\"reason\":\"another request took its place\"\n");
    c->nodes[0]->busy = false;
    assert_int_equal(fc_wait(c, fc_drain(c, 1, "n1", true), 60000), 0);
    fc_settle(c);
    expect(
        1,
        "drain_completed \"member\":\"n1\",\"moved\":1,\"forced\":0,\"left\":0,\"reason\":null\n");
    expect(0, "%s", "");
}

/* Scripts may have used the name of a later hook for an event of their own. */
static void custom_event_with_the_name_of_a_later_hook_is_heard(void **state)
{
    struct fake_cluster *c = *state;
    listen(c, 0, "drain_completed child_failed");
    fake_dispatch(fc_hub(c, 0), "child_failed", 0);
    expect(0, "%s", "");
    fake_dispatch(fc_hub(c, 0), "drain_completed", 0);
    assert_non_null(strstr(ph_text_str(&told[0]), "drain_completed \"seq\":"));
}

/* Whoever publishes pids must not take a standby for the service. */
static void hooks_of_a_replica_say_so(void **state)
{
    (void)state;
    struct fake_cluster *c =
        fc_create_settled(2, "redundancy=replica replica.model=active_passive");
    char id[16];
    listen(c, 1, "registry_pid_insert child_process_pid_update");
    fc_start_one(c, id);
    expect(1, "registry_pid_insert \"id\":\"%s\",\"instance\":1,\"pid\":null,\"replica\":true\n",
           id);
    fc_kill(c, 0, false);
    fc_settle(c);
    expect(1, "child_process_pid_update \"id\":\"%s\",\"instance\":1,\"pid\":null\n", id);
    fc_destroy(c);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

/* The lease ends while the silent node is still in the view, so `nodes` alone looks like a quorum.
 */
static void partition_tells_how_many_nodes_answer(void **state)
{
    struct fake_cluster *c = *state;
    assert_int_equal(fc_set(c, 0, "partition=static\nstatic.size=2\n"), 0);
    fc_settle(c);
    listen(c, 0, "partitioned");
    fc_split(c, 1);
    fc_run(c, 5000);
    expect(0, "partitioned \"nodes\":2,\"needed\":2,\"reached\":1\n");
}

/* It begins fenced at each start, which is no alarm if it finds its quorum in time. */
static void partition_of_a_starting_node_is_told_after_its_wait(void **state)
{
    (void)state;
    for (unsigned finds = 0; finds < 2; finds++) {
        const char *options = "partition=static static.size=2 static.startup_confirm=true";
        struct fake_cluster *c = fc_create_settled(2, options);
        c->expects = 1;
        fc_begin(c, 2, options);
        listen(c, 2, "partitioned");
        fc_run(c, 1000);
        assert_true(fc_hub(c, 2)->hub.fenced);
        expect(2, "%s", "");
        if (finds)
            fc_link_all(c);
        fc_run(c, 20000);
        expect(2, "%s", finds ? "" : "partitioned \"nodes\":1,\"needed\":2,\"reached\":1\n");
        fc_destroy(c);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(leave_and_join_are_told_before_and_after),
        TEST(redistribution_has_a_begin_for_each_end),
        TEST(move_and_takeover_are_told),
        TEST(hooks_of_a_replica_say_so),
        TEST(partition_tells_how_many_nodes_answer),
        TEST(partition_of_a_starting_node_is_told_after_its_wait),
        TEST(failed_move_delivers_nothing),
        TEST(start_that_is_handed_on_is_told),
        TEST(end_of_a_drain_is_told_where_it_was_asked),
        TEST(custom_event_with_the_name_of_a_later_hook_is_heard),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
