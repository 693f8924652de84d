/* A child that stays `starting` is taken off its node when somebody asks for that, or when another
 * instance has won. Its state is not lost by that. */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/base.h"
#include "engine/base/op.h"
#include "tests/lib/fakecluster_many.h"

/* c-1 has just begun on n1, and does not come up there. */
static struct fake_cluster *create(const char *options)
{
    struct fake_cluster *c = fc_create_settled(2, options);
    fc_start(c, 0, "c-1");
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "c-1", "n1"), 1000), 0);
    fc_settle(c);
    c->nodes[0]->slow = true;
    fc_crash(c, 0, "c-1");
    fc_run(c, 10);
    fake_assert_state(fc_hub(c, 0), "c-1", PH_STATE_STARTING);
    return c;
}

static void clear_state(struct fake_cluster *c, const char *id)
{
    *((struct fc_kid *)ph_child_tail(fake_child(fc_hub(c, 0), id)))->state = '\0';
}

/* By `migrate`, `drain` and `leave`, also to a replica; with its state, and not before
 * migrate.timeout. */
static void starting_child_moves_after_the_timeout(void **state)
{
    (void)state;
    static const char *const options[] = {
        "migrate.timeout=5s",
        "migrate.timeout=5s redundancy=replica replica.model=active_passive",
    };
    for (unsigned i = 0; i < 6; i++) {
        struct fake_cluster *c = create(options[i % 2]);
        struct ph_op *op = i / 2 == 0   ? fc_pin(c, 1, "c-1", "n2")
                           : i / 2 == 1 ? fc_drain(c, 1, "n1", true)
                                        : fc_leave(c, 0);
        assert_int_equal(fc_wait(c, op, 4500), 1);
        assert_int_equal(fc_wait(c, op, 2000), 0);
        assert_string_equal(fc_state(c, "c-1"), "born n1 n2");
        assert_int_equal(c->doubled, 0);
        fc_destroy(c);
    }
}

/* It begins on n1 for the first time, asked for there. */
static struct ph_op *start_slowly(struct fake_cluster *c, char id[16])
{
    unsigned i = 0;
    while (fc_owner(c, 0, fc_put_id(id, i)) != 0)
        i++;
    c->nodes[0]->slow = true;
    struct ph_op *start = fake_start(fc_hub(c, 0), id, "");
    fc_run(c, 10);
    return start;
}

/* Its node dies amid a replacement, and it crashes on the next one: the asker, or a third node. It
 * crashes too rarely to be given up, or to be delayed. */
static void crash_after_a_takeover_fails_the_start(void **state)
{
    (void)state;
    for (unsigned asker = 1; asker < 3; asker++) {
        struct fake_cluster *c = fc_create_settled(3, "");
        const struct ph_start_options replace = {.if_exists = PH_IF_EXISTS_REPLACE};
        char id[16];
        fc_start_one(c, id);
        for (unsigned node = 0; node < 3; node++)
            c->nodes[node]->slow = true;
        struct ph_op *start = fake_start_with(fc_hub(c, asker), id, "args=bad", replace);
        fc_run(c, 100);
        fc_kill(c, 0, false);
        assert_int_equal(fc_wait(c, start, 10000), 1);
        fc_crash(c, (unsigned)fc_where(c, id), id);
        assert_int_equal(fc_wait(c, start, 100), PH_EFAILED);
        assert_string_equal(fc_failure(start), "exited with code 1");
        fc_destroy(c);
    }
}

/* What `forced` counts has moved. Without a state there is nothing to call back, so the drain ends
 * although the child is not ready on the target either. Its start waits on. */
static void deadline_moves_a_child_that_is_ready_nowhere(void **state)
{
    (void)state;
    char id[16];
    struct fake_cluster *c = fc_create_settled(2, "");
    struct ph_op *start = start_slowly(c, id);
    clear_state(c, id);
    c->nodes[1]->slow = true;
    struct ph_op *drain = fc_drain_within(c, 1, "n1", 1000);
    assert_int_equal(fc_wait(c, drain, 900), 1);
    assert_int_equal(fc_wait(c, drain, 1000), 0);
    assert_int_equal(ph_op_result(drain)->changed, 1);
    assert_int_equal(fake_count_records(fc_hub(c, 0), "child_left"), 1);
    assert_int_equal(fc_wait(c, start, 20000), 1);
    assert_int_equal(fc_where(c, id), 1);
    c->nodes[1]->slow = false;
    fc_crash(c, 1, id);
    assert_int_equal(fc_wait(c, start, 1000), 0);
    fc_destroy(c);
}

/* The deadline passes, but no other node may run the child. */
static void child_that_stays_is_not_counted_as_forced(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "c", "on=n1"), 500), 0);
    struct ph_op *drain = fc_drain_within(c, 1, "n1", 1000);
    assert_int_equal(fc_wait(c, drain, 20000), PH_EFAILED);
    assert_int_equal(fake_count_records(fc_hub(c, 1), "drain_forced"), 1);
    assert_int_equal(drain->forced, 0);
    fc_destroy(c);
}

/* It may only be slow, and a better balance is no reason to end it. */
static void join_leaves_a_starting_child_alone(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(1, "migrate.timeout=1s");
    c->nodes[0]->slow = true;
    (void)fake_start(fc_hub(c, 0), "c-[1..10]", "");
    fc_begin(c, 1, c->options);
    fc_link_all(c);
    fc_run(c, 10000);
    assert_int_equal(fc_members(c, 0)->owners.count, 2);
    assert_int_equal(fc_count_on(c, 10, 0), 10);
    fc_destroy(c);
}

/* A refusal does not make it `running`, and its report in the meantime is not lost. */
static void child_that_puts_the_move_off_goes_on_as_it_was(void **state)
{
    (void)state;
    struct fake_cluster *c = create("migrate.timeout=1s");
    struct fake_hub *source = fc_hub(c, 0);
    c->nodes[0]->defers = true;
    (void)fc_pin(c, 1, "c-1", "n2");
    fc_run(c, 1500);
    assert_int_equal(c->nodes[0]->asked, 1);
    fake_assert_state(source, "c-1", PH_STATE_STARTING);
    c->nodes[0]->defers = false;
    c->nodes[0]->busy = true;
    fc_run(c, 1000);
    fake_assert_state(source, "c-1", PH_STATE_MOVING);
    static const enum ph_event_type reports[] = {PH_EVENT_CHILD_UP, PH_EVENT_CHILD_NOT_SAVED};
    for (unsigned i = 0; i < 2; i++) {
        struct ph_event *event = ph_event_create(reports[i]);
        event->child.child = fake_child(source, "c-1");
        event->child.instance = event->child.child->instance;
        fc_post_event(&source->hub, event);
    }
    fc_run(c, 10);
    fake_assert_state(source, "c-1", PH_STATE_RUNNING);
    fc_destroy(c);
}

static int alter_nothing(void *arg, const struct ph_hook_call *call)
{
    (void)arg;
    (void)call;
    return 0;
}

/* The next start on that node waits 5 s for an alter hook. */
static void delay_next_start(struct fake_cluster *c, unsigned node)
{
    struct ph_event *event = fake_event(fc_hub(c, node), PH_EVENT_HOOK_ADD, NULL);
    snprintf(event->hook.hook, sizeof event->hook.hook, "child_data_alter");
    snprintf(event->hook.id, sizeof event->hook.id, "delay");
    event->hook.function = alter_nothing;
    fake_submit(fc_hub(c, node), event);
    c->nodes[node]->hangs = true;
}

/* The time to come up counts from the start of the instance, not from that of the hooks. */
static void slow_hook_leaves_the_instance_its_time(void **state)
{
    (void)state;
    struct fake_cluster *c = create("migrate.timeout=3s");
    delay_next_start(c, 0);
    fake_restart(fc_hub(c, 0), "c-1");
    struct ph_op *drain = fc_drain(c, 1, "n1", true);
    assert_int_equal(fc_wait(c, drain, 7500), 1);
    assert_int_equal(fc_wait(c, drain, 1000), 0);
    fc_destroy(c);
}

/* A node that ends gives the hooks and the instance half of its time together. */
static void slow_hook_costs_an_ending_node_no_state(void **state)
{
    (void)state;
    struct fake_cluster *c = create("shutdown.timeout=8s");
    fake_up(fc_hub(c, 0), "c-1");
    delay_next_start(c, 0);
    c->nodes[1]->fails = "c-1";
    fc_pin(c, 0, "c-1", "n2");
    fc_run(c, 100);
    c->nodes[1]->fails = NULL;
    fake_assert_state(fc_hub(c, 0), "c-1", PH_STATE_STARTING);
    fake_shutdown(fc_hub(c, 0));
    fc_run(c, 20000);
    assert_string_equal(fc_state(c, "c-1"), "born n1 n1 n2");
    fc_destroy(c);
}

#define TRIED "configured=yes max_restarts=0 retry=2s"

/* c-1 runs on n3, and n1 has given it up with a state that no instance could load. The next try
 * comes after 2 s. */
static struct fake_cluster *create_loser(void)
{
    struct fake_cluster *c = fc_create_settled(3, "migrate.timeout=3s");
    c->merges = true;
    struct ph_op *start = fake_start(fc_hub(c, 0), "c-1", TRIED);
    assert_int_equal(fc_wait(c, start, 1000), 0);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "c-1", "n1"), 1000), 0);
    fc_settle(c);
    fc_split(c, 4);
    fc_run(c, 10000);
    c->nodes[0]->fails = c->nodes[1]->fails = "c-1";
    fc_pin(c, 0, "c-1", "n2");
    fc_run(c, 100);
    fc_kill(c, 1, true);
    fc_run(c, 100);
    fake_assert_state(fc_hub(c, 0), "c-1", PH_STATE_FAILED);
    return c;
}

static void assert_merged(struct fake_cluster *c)
{
    fc_heal(c);
    fc_run(c, 12000);
    assert_int_equal(c->nodes[2]->joins, 1);
    c->nodes[0]->fails = NULL;
    c->nodes[0]->slow = c->nodes[0]->hangs = false;
    fc_run(c, 60000);
    assert_non_null(strstr(fc_state(c, "c-1"), " + born "));
    fc_destroy(c);
}

/* A loser keeps its state for the winner while a try waits for a hook, and in a try that never
 * comes up. */
static void loser_in_a_try_keeps_its_state(void **state)
{
    (void)state;
    for (unsigned hooked = 0; hooked < 2; hooked++) {
        struct fake_cluster *c = create_loser();
        if (hooked)
            delay_next_start(c, 0);
        else
            c->nodes[0]->fails = NULL;
        c->nodes[0]->slow = true;
        fc_run(c, 2500);
        assert_true(ph_super_is_tried(fake_child(fc_hub(c, 0), "c-1")));
        assert_merged(c);
    }
}

/* The same if a reload during the hook makes it wait for another child, so that the try ends
 * without an instance. */
static void loser_whose_try_comes_to_nothing_is_merged(void **state)
{
    (void)state;
    const struct ph_start_options reload = {.if_exists = PH_IF_EXISTS_KEEP, .force = true};
    struct fake_cluster *c = create_loser();
    c->nodes[0]->slow = true;
    fake_start(fc_hub(c, 0), "db", "on=n1");
    fc_run(c, 10);
    delay_next_start(c, 0);
    fc_run(c, 2500);
    assert_true(ph_super_is_tried(fake_child(fc_hub(c, 0), "c-1")));
    fake_start_with(fc_hub(c, 0), "c-1", TRIED " after=db", reload);
    fc_run(c, 10);
    fc_heal(c);
    fc_run(c, 12000);
    assert_int_equal(fake_count_records(fc_hub(c, 0), "child_duplicate"), 1);
    fc_destroy(c);
}

/* The same when it is started by request, and the hook alone takes longer than migrate.timeout. */
static void starting_loser_keeps_its_state(void **state)
{
    (void)state;
    for (unsigned hooked = 0; hooked < 2; hooked++) {
        struct fake_cluster *c = create_loser();
        if (hooked)
            delay_next_start(c, 0);
        c->nodes[0]->fails = NULL;
        c->nodes[0]->slow = true;
        struct ph_op *restart = fake_restart(fc_hub(c, 0), "c-1");
        fc_run(c, 100);
        assert_int_equal(fc_wait(c, fake_restart(fc_hub(c, 2), "c-1"), 1000), 0);
        fake_assert_state(fc_hub(c, 0), "c-1", PH_STATE_STARTING);
        fc_heal(c);
        assert_int_equal(fc_wait(c, restart, 12000), PH_ESUPERSEDED);
        assert_merged(c);
    }
}

/* A child that has never moved runs on n1, and after a restart on n2, which therefore wins. Then it
 * crashes on n1, where no instance comes up any more. */
static struct fake_cluster *create_unmoved_loser(const char *spec, char id[16])
{
    struct fake_cluster *c = fc_create_settled(2, "migrate.timeout=3s");
    c->merges = true;
    for (unsigned i = 0; fc_owner(c, 0, fc_put_id(id, i)) != 0; i++)
        continue;
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), id, spec), 1000), 0);
    fc_settle(c);
    fc_split(c, 2);
    fc_run(c, 10000);
    assert_int_equal(fc_wait(c, fake_restart(fc_hub(c, 1), id), 1000), 0);
    c->nodes[0]->slow = true;
    fc_crash(c, 0, id);
    fc_run(c, 10);
    return c;
}

/* A process may have stored a state by itself; others that were given none are just stopped. */
static void starting_loser_may_have_stored_a_state(void **state)
{
    char id[16];
    (void)state;
    for (unsigned stores = 0; stores < 2; stores++) {
        struct fake_cluster *c = create_unmoved_loser("", id);
        /* Set by hand, since the children here are modules, which may not have the key. */
        ph_child_spec_rcu(fake_child(fc_hub(c, 0), id))->fdstore = stores;
        fc_heal(c);
        fc_run(c, 12000);
        assert_int_equal(fake_count_records(fc_hub(c, 0), "child_duplicate"), 1);
        assert_int_equal(c->nodes[1]->joins, stores);
        fc_destroy(c);
    }
}

/* A try that waits for a hook and has nothing to save does not start beside the winner. */
static void try_without_a_state_gives_way_at_once(void **state)
{
    char id[16];
    (void)state;
    struct fake_cluster *c = create_unmoved_loser(TRIED, id);
    delay_next_start(c, 0);
    fc_run(c, 2500);
    assert_true(ph_super_is_tried(fake_child(fc_hub(c, 0), id)));
    fc_heal(c);
    fc_run(c, 3000);
    assert_int_equal(fake_count_records(fc_hub(c, 0), "child_duplicate"), 1);
    fake_assert_state(fc_hub(c, 0), id, PH_STATE_STOPPING);
    fc_destroy(c);
}

/* No request has stopped the child, so the answer must not say so. */
static void fence_is_named_to_who_waits_for_a_start(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "partition=majority");
    unsigned owner = (unsigned)fc_owner(c, 0, "a");
    c->nodes[owner]->slow = true;
    struct ph_op *op = fake_start(fc_hub(c, owner), "a", "");
    fc_run(c, 100);
    fc_split(c, 1u << owner);
    assert_int_equal(fc_wait(c, op, 10000), PH_EREFUSED);
    assert_non_null(strstr(fc_failure(op), "this node is partitioned"));
    fc_destroy(c);
}

/* Nor has one if the hub ends. */
static void end_of_the_hub_is_named_to_who_waits_for_a_start(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(1, "");
    c->nodes[0]->slow = true;
    struct ph_op *op = fake_start(fc_hub(c, 0), "a", "");
    fc_run(c, 100);
    fake_shutdown(fc_hub(c, 0));
    assert_int_equal(fc_wait(c, op, 10000), PH_ESUPERSEDED);
    assert_non_null(strstr(fc_failure(op), "stopped with the hub"));
    fc_destroy(c);
}

/* A broken link leaves the child's node out. A start from a node that stays goes on. */
static void start_outlasts_the_fence_of_its_node(void **state)
{
    (void)state;
    unsigned fenced = 0;
    for (unsigned i = 0; i < 6; i++) {
        struct fake_cluster *c = fc_create_settled(3, "partition=majority");
        const char *id = fc_id(i + 1);
        unsigned owner = (unsigned)fc_owner(c, 0, id), asker = (owner + 1 + i % 2) % 3;
        c->nodes[owner]->slow = true;
        struct ph_op *op = fake_start(fc_hub(c, asker), id, "");
        fc_run(c, 100);
        fc_cut(c, owner, 3 - owner - asker);
        fc_cut(c, 3 - owner - asker, owner);
        int code = fc_wait(c, op, 20000);
        fenced += fc_hub(c, owner)->hub.fenced;
        assert_int_equal(code, fc_hub(c, owner)->hub.fenced ? 0 : 1);
        fc_destroy(c);
    }
    assert_true(fenced > 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(starting_child_moves_after_the_timeout),
        cmocka_unit_test(crash_after_a_takeover_fails_the_start),
        cmocka_unit_test(deadline_moves_a_child_that_is_ready_nowhere),
        cmocka_unit_test(child_that_stays_is_not_counted_as_forced),
        cmocka_unit_test(join_leaves_a_starting_child_alone),
        cmocka_unit_test(child_that_puts_the_move_off_goes_on_as_it_was),
        cmocka_unit_test(slow_hook_leaves_the_instance_its_time),
        cmocka_unit_test(slow_hook_costs_an_ending_node_no_state),
        cmocka_unit_test(loser_in_a_try_keeps_its_state),
        cmocka_unit_test(loser_whose_try_comes_to_nothing_is_merged),
        cmocka_unit_test(starting_loser_keeps_its_state),
        cmocka_unit_test(starting_loser_may_have_stored_a_state),
        cmocka_unit_test(try_without_a_state_gives_way_at_once),
        cmocka_unit_test(fence_is_named_to_who_waits_for_a_start),
        cmocka_unit_test(end_of_the_hub_is_named_to_who_waits_for_a_start),
        cmocka_unit_test(start_outlasts_the_fence_of_its_node),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
