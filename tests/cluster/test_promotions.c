/* Replicas when a promotion or a restart does not go smoothly. */
#include "tests/lib/fakecluster_many.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/extras.h"
#include "engine/cluster/replicas.h"

#define WARM "redundancy=replica replica.model=active_passive replica.stream=1s "

static unsigned primary_of(const struct fake_cluster *c)
{
    assert_true(fc_where(c, "c-1") >= 0);
    return (unsigned)fc_where(c, "c-1");
}

static const char *name_of(unsigned node)
{
    static const char *const names[] = {"n1", "n2", "n3"};
    return names[node];
}

/* Two nodes, and c-1 with the streamed state "old". */
static struct fake_cluster *create_warm(const char *keys)
{
    struct fake_cluster *c = fc_create_settled(2, WARM);
    fc_start_many(c, 1, keys);
    struct fc_kid *kid = ph_child_tail(fake_child(fc_hub(c, primary_of(c)), "c-1"));
    snprintf(kid->state, sizeof kid->state, "old");
    fc_run(c, 1010);
    return c;
}

static void assert_state_begins(const struct fake_cluster *c, const char *text)
{
    assert_memory_equal(fc_state(c, "c-1"), text, strlen(text));
}

/* The instance after a crash loads the state, and crashes before it is up. Returns its node. */
static unsigned crash_twice(struct fake_cluster *c)
{
    unsigned primary = primary_of(c);
    c->nodes[primary]->slow = true;
    fc_crash(c, primary, "c-1");
    fc_run(c, 10);
    c->nodes[primary]->slow = false;
    fc_crash(c, primary, "c-1");
    fc_run(c, 10);
    return primary;
}

/* An empty instance would stream its state over the good one. */
static void streamed_state_outlives_a_failed_start(void **state)
{
    (void)state;
    struct fake_cluster *c = create_warm("");
    (void)crash_twice(c);
    fc_run(c, 1000);
    assert_state_begins(c, "old n");
    fc_destroy(c);
}

/* From either node. It is the way out if the state is what makes it crash. */
static void request_in_a_back_off_drops_the_state(void **state)
{
    (void)state;
    const struct ph_start_options replace = {.if_exists = PH_IF_EXISTS_REPLACE};
    for (unsigned way = 0; way < 4; way++) {
        struct fake_cluster *c = create_warm("backoff=5s");
        struct fake_hub *hub = fc_hub(c, crash_twice(c) ^ (way & 1));
        struct ph_op *op =
            way & 2 ? fake_start_with(hub, "c-1", "args=2", replace) : fake_restart(hub, "c-1");
        assert_int_equal(fc_wait(c, op, 1000), 0);
        assert_state_begins(c, "born");
        fc_destroy(c);
    }
}

/* Also if the first instance after it fails. */
static void restart_begins_without_the_state(void **state)
{
    (void)state;
    struct fake_cluster *c = create_warm("");
    unsigned primary = primary_of(c);
    c->nodes[primary]->slow = true;
    (void)fake_restart(fc_hub(c, primary), "c-1");
    fc_run(c, 10);
    c->nodes[primary]->slow = false;
    fc_crash(c, primary, "c-1");
    fc_run(c, 1000);
    assert_state_begins(c, "born");
    fc_destroy(c);
}

/* As in a cold move. */
static void crash_in_a_hot_save_leaves_the_streamed_state(void **state)
{
    (void)state;
    struct fake_cluster *c = create_warm("");
    unsigned source = primary_of(c);
    c->nodes[source]->busy = true;
    struct ph_op *move = fc_pin_mode(c, 0, "c-1", name_of(1 - source), PH_MOVE_HOT);
    fc_run(c, 100);
    fc_crash(c, source, "c-1");
    assert_int_equal(fc_wait(c, move, 1000), 0);
    assert_int_equal(primary_of(c), 1 - source);
    assert_state_begins(c, "old n");
    fc_destroy(c);
}

static void report(struct fake_cluster *c, unsigned node, enum ph_event_type type)
{
    struct ph_event *event = ph_event_create(type);
    event->child.child = fake_child(fc_hub(c, node), "c-1");
    event->child.instance = atomic_load(&event->child.child->instance);
    fc_post_event(&fc_hub(c, node)->hub, event);
}

/* An active replica ends before the moved instance begins, and may take its `shutdown=` for that.
 * The instance then has its own time to come up. */
static void slow_end_of_a_replica_fails_no_move(void **state)
{
    (void)state;
    for (enum ph_move_mode mode = PH_MOVE_HOT; mode <= PH_MOVE_COLD; mode++) {
        struct fake_cluster *c = fc_create_settled(2, "redundancy=replica");
        fc_start_many(c, 1, "shutdown=40s");
        unsigned source = primary_of(c), target = 1 - source;
        struct fc_node *node = c->nodes[target];
        node->lingers = node->slow = true;
        struct ph_op *move = fc_pin_mode(c, 0, "c-1", name_of(target), mode);
        fc_run(c, 29000);
        node->lingers = false;
        fc_exit(c, target, "c-1", 0);
        fc_run(c, 3000);
        node->slow = false;
        report(c, target, mode == PH_MOVE_HOT ? PH_EVENT_CHILD_PREPARED : PH_EVENT_CHILD_UP);
        assert_int_equal(fc_wait(c, move, 1000), 0);
        assert_int_equal(fake_count_records(fc_hub(c, source), "move_aborted"), 0);
        assert_int_equal(primary_of(c), target);
        fc_destroy(c);
    }
}

enum { MANY = 30 };

static struct fc_kid *primary_kid(struct fake_cluster *c, unsigned number)
{
    char id[16];
    snprintf(id, sizeof id, "c-%u", number);
    assert_true(fc_where(c, id) >= 0);
    return ph_child_tail(fake_child(fc_hub(c, (unsigned)fc_where(c, id)), id));
}

/* With a message, since a module that has handled none is not saved again. */
static void set_states(struct fake_cluster *c, const char *text)
{
    for (unsigned i = 1; i <= MANY; i++) {
        char id[16];
        snprintf(id, sizeof id, "c-%u", i);
        snprintf(primary_kid(c, i)->state, sizeof primary_kid(c, i)->state, "%s", text);
        fc_send(c, (unsigned)fc_where(c, id), id, "work");
    }
}

static void assert_states(struct fake_cluster *c, const char *text)
{
    for (unsigned i = 1; i <= MANY; i++)
        assert_memory_equal(primary_kid(c, i)->state, text, strlen(text));
}

/* Three nodes, of which n1 is drained, and MANY children with the streamed state "old". */
static struct fake_cluster *create_beside_drained(const char *pinned_to, uint32_t protocol_of_n3)
{
    struct fake_cluster *c = fc_create(3, WARM);
    c->protocols[2] = protocol_of_n3;
    fc_link_all(c);
    fc_settle(c);
    fc_start_many(c, MANY, "");
    if (pinned_to)
        assert_int_equal(fc_wait(c, fc_pin(c, 0, "c-[1..30]", pinned_to), 5000), 0);
    assert_int_equal(fc_wait(c, fc_drain(c, 0, "n1", true), 5000), 0);
    fc_settle(c);
    set_states(c, "old");
    fc_run(c, 1100);
    return c;
}

/* n2 falls silent, n1 gets replicas that n2 does not serve, and n2 is lost. */
static void lose_n2_beside_cold_replicas(struct fake_cluster *c)
{
    c->nodes[1]->paused_ms = c->now_ms + 2000;
    fc_drain(c, 0, "n1", false);
    fc_run(c, 1000);
    fc_kill(c, 1, false);
}

/* The node that has to start the child, or that it is pinned to, has a replica without a state. The
 * takeover does not wait until that one has ended. */
static void cold_replica_gets_the_state_of_a_warm_one(void **state)
{
    (void)state;
    for (unsigned pinned = 0; pinned < 2; pinned++) {
        struct fake_cluster *c = create_beside_drained(pinned ? "n1" : NULL, PH_PROTOCOL_MAX);
        c->nodes[0]->lingers = true;
        lose_n2_beside_cold_replicas(c);
        fc_run(c, 500);
        assert_states(c, "old");
        fc_destroy(c);
    }
}

/* That one relays nothing. The cold replica is not promoted either while it takes its time to end.
 */
static void cold_replica_yields_to_one_of_an_older_version(void **state)
{
    (void)state;
    struct fake_cluster *c = create_beside_drained(NULL, PH_PROTOCOL_RELAY - 1);
    c->nodes[0]->lingers = true;
    lose_n2_beside_cold_replicas(c);
    fc_run(c, 100);
    c->nodes[0]->lingers = false; /* the kill ends it */
    fc_run(c, 6000);
    fc_settle(c);
    assert_states(c, "old");
    fc_destroy(c);
}

/* The node that a broken link has left out returns when the other end dies. Neither its replicas
 * nor its primaries bring their old states back. */
static void node_that_was_left_out_keeps_no_old_state(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, WARM);
    fc_start_many(c, MANY, "");
    set_states(c, "old");
    fc_run(c, 1100);
    fc_cut(c, 0, 2);
    fc_cut(c, 2, 0);
    fc_run(c, 20000);
    set_states(c, "new");
    fc_run(c, 1100);
    fc_kill(c, fc_hub(c, 0)->hub.fenced ? 2 : 0, true);
    fc_run(c, 20000);
    assert_states(c, "new");
    fc_destroy(c);
}

/* A relay that is lost is repeated. If none arrives the child starts empty in the end, and that is
 * told. */
static void start_waits_for_a_relay_only_so_long(void **state)
{
    (void)state;
    for (unsigned arrives = 0; arrives < 2; arrives++) {
        struct fake_cluster *c = create_beside_drained(NULL, PH_PROTOCOL_MAX);
        lose_n2_beside_cold_replicas(c);
        c->drop[PH_FRAME_STATE] = 1000 * MANY;
        fc_run(c, arrives ? 5000 : 16000);
        c->drop[PH_FRAME_STATE] = 0;
        fc_run(c, arrives ? 5000 : 0);
        unsigned empty = 0;
        for (unsigned i = 1; i <= MANY; i++)
            empty += strncmp(primary_kid(c, i)->state, "old", 3) != 0;
        assert_int_equal(empty > 0, !arrives);
        assert_int_equal(fake_count_records(fc_hub(c, 0), "state_lost"), empty);
        fc_destroy(c);
    }
}

static struct fake_cluster *create_with_primaries_on_n2(void)
{
    struct fake_cluster *c = fc_create_settled(3, WARM);
    fc_start_many(c, MANY, "");
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "c-[1..30]", "n2"), 5000), 0);
    fc_settle(c);
    set_states(c, "old");
    fc_run(c, 1100);
    return c;
}

/* The primary's node has failed unnoticed, and the only warm replica is on a node that may not run
 * the child any more. */
static void node_that_is_emptied_relays_its_states(void **state)
{
    (void)state;
    for (unsigned way = 0; way < 3; way++) {
        struct fake_cluster *c = create_with_primaries_on_n2();
        fc_kill(c, 1, true);
        if (way == 0)
            fc_drain(c, 0, "n1", true);
        else if (way == 1)
            fc_leave(c, 0);
        else
            fake_shutdown(fc_hub(c, 0));
        fc_run(c, 10000);
        assert_states(c, "old");
        assert_int_equal(fc_hub(c, 0)->hub.snapshot.children, 0);
        fc_destroy(c);
    }
}

/* A node that ends waits for the successors of its replicas only for twice dead-after. */
static void successor_that_hangs_holds_up_no_end(void **state)
{
    (void)state;
    struct fake_cluster *c = create_with_primaries_on_n2();
    c->nodes[2]->slow = true;
    fake_shutdown(fc_hub(c, 0));
    uint64_t dead_after_ms = fc_hub(c, 0)->hub.cluster->dead_after_ms;
    fc_run(c, dead_after_ms);
    assert_true(fc_hub(c, 0)->hub.snapshot.children > 0);
    fc_run(c, dead_after_ms + 100);
    assert_int_equal(fc_hub(c, 0)->hub.snapshot.children, 0);
    fc_destroy(c);
}

/* It looks ready, since it has a state. So it gets the last one before the next interval; and once
 * more then, although the child is idle, since it may not have taken the first. */
static void replica_that_was_cut_off_catches_up(void **state)
{
    (void)state;
    for (unsigned lost = 0; lost < 2; lost++) {
        struct fake_cluster *c = fc_create_settled(
            3,
            "redundancy=replica replica.model=active_passive replica.stream=1m replica.factor=3");
        fc_start_many(c, MANY, "args=module");
        assert_int_equal(fc_wait(c, fc_pin(c, 0, "c-[1..30]", "n1"), 5000), 0);
        fc_settle(c);
        c->nodes[1]->paused_ms = c->now_ms + 70000;
        set_states(c, "new");
        fc_run(c, 69000);
        c->drop[PH_FRAME_STATE] = lost ? 100 * MANY : 0;
        fc_run(c, 6000);
        c->drop[PH_FRAME_STATE] = 0;
        fc_run(c, lost ? 60000 : 0);
        fc_settle(c);
        fc_kill(c, 0, false);
        fc_settle(c);
        assert_states(c, "new");
        fc_destroy(c);
    }
}

/* Two nodes, and the module c-1 with the streamed state "old" and the present one "new". */
static struct fake_cluster *create_with_news(void)
{
    struct fake_cluster *c = create_warm("args=module");
    snprintf(primary_kid(c, 1)->state, sizeof primary_kid(c, 1)->state, "new");
    fc_send(c, primary_of(c), "c-1", "work");
    return c;
}

/* Also if the child handles nothing more: at growing intervals, and the failure is told once. */
static void failed_save_of_an_idle_child_is_repeated(void **state)
{
    (void)state;
    struct fake_cluster *c = create_with_news();
    unsigned primary = primary_of(c);
    struct fc_node *node = c->nodes[primary];
    node->snapshots = 0;
    node->save_fails = "out of paper";
    fc_run(c, 20000);
    assert_in_range(node->snapshots, 2, 6);
    assert_int_equal(fake_count_records(fc_hub(c, primary), "stream_failed"), 1);
    node->save_fails = NULL;
    node->snapshots = 0;
    fc_run(c, 70000);
    assert_int_equal(node->snapshots, 1);
    fc_kill(c, primary, false);
    fc_settle(c);
    assert_state_begins(c, "new");
    fc_destroy(c);
}

/* It can only shrink by a message. */
static void state_that_is_too_large_is_not_saved_again(void **state)
{
    (void)state;
    struct fake_cluster *c = create_with_news();
    c->ballast = PH_STREAM_BYTES_MAX;
    c->nodes[primary_of(c)]->snapshots = 0;
    fc_run(c, 10000);
    assert_int_equal(c->nodes[primary_of(c)]->snapshots, 1);
    fc_destroy(c);
}

/* With three nodes, and the streamed state "old". Returns the node without an instance. */
static unsigned create_warm_of_three(struct fake_cluster **result)
{
    struct fake_cluster *c = *result = fc_create_settled(3, WARM);
    fc_start_many(c, 1, "shutdown=1s");
    snprintf(primary_kid(c, 1)->state, sizeof primary_kid(c, 1)->state, "old");
    fc_run(c, 1010);
    unsigned spare = 0;
    while (fc_hub(c, spare)->hub.snapshot.children)
        spare++;
    return spare;
}

/* Whether it crashes or is killed, in a hot or a cold move, and with or without a replica there. */
static void child_that_ends_unsaved_moves_with_the_streamed_state(void **state)
{
    (void)state;
    for (unsigned way = 0; way < 6; way++) {
        struct fake_cluster *c;
        unsigned spare = create_warm_of_three(&c), source = primary_of(c);
        unsigned target = way & 1 ? 3 - spare - source : spare;
        c->nodes[source]->busy = true;
        struct ph_op *move =
            fc_pin_mode(c, 0, "c-1", name_of(target), way < 2 ? PH_MOVE_HOT : PH_MOVE_COLD);
        fc_run(c, 100);
        if (way < 4)
            fc_crash(c, source, "c-1");
        assert_int_equal(fc_wait(c, move, 5000), 0);
        assert_int_equal(primary_of(c), target);
        assert_state_begins(c, "old n");
        assert_int_equal(fake_count_records(fc_hub(c, source), "state_lost"), 0);
        assert_int_equal(fake_count_records(fc_hub(c, source), "child_restored"), 1);
        fc_destroy(c);
    }
}

/* The instance of a `restart` is moved before it is up, and is killed. */
static void restart_stays_without_the_state_in_a_move(void **state)
{
    (void)state;
    struct fake_cluster *c;
    unsigned spare = create_warm_of_three(&c), source = primary_of(c);
    c->nodes[source]->slow = c->nodes[source]->busy = true;
    (void)fake_restart(fc_hub(c, source), "c-1");
    fc_run(c, 10);
    (void)fc_pin_mode(c, 0, "c-1", name_of(spare), PH_MOVE_COLD);
    fc_run(c, 60000);
    assert_int_equal(primary_of(c), spare);
    assert_state_begins(c, "born");
    fc_destroy(c);
}

/* The replica cannot load the state at its promotion, and the next node has no replica yet. */
static void child_that_is_handed_on_takes_the_streamed_state_along(void **state)
{
    (void)state;
    struct fake_cluster *c;
    unsigned spare = create_warm_of_three(&c), primary = primary_of(c);
    unsigned replica = 3 - spare - primary;
    c->nodes[replica]->loads_not = true;
    fc_kill(c, primary, false);
    fc_run(c, 30000);
    assert_int_equal(primary_of(c), spare);
    assert_state_begins(c, "old n");
    assert_int_equal(fake_count_records(fc_hub(c, replica), "state_lost"), 0);
    fc_destroy(c);
}

/* One other node tries it, then its loss is told: after the loss of the primary's node, or a crash.
 */
static void streamed_state_that_no_node_loads_does_not_circle(void **state)
{
    (void)state;
    for (unsigned crash = 0; crash < 2; crash++) {
        struct fake_cluster *c;
        unsigned spare = create_warm_of_three(&c), primary = primary_of(c);
        unsigned holder = crash ? primary : 3 - spare - primary;
        for (unsigned node = 0; node < 3; node++)
            c->nodes[node]->loads_not = true;
        if (crash)
            fc_crash(c, primary, "c-1");
        else
            fc_kill(c, primary, false);
        fc_run(c, 1500);
        assert_state_begins(c, "born");
        assert_int_equal(fake_count_records(fc_hub(c, holder), "state_lost"), 1);
        assert_int_equal(fake_count_records(fc_hub(c, holder), "move_aborted"), 1);
        fc_destroy(c);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(streamed_state_outlives_a_failed_start),
        cmocka_unit_test(request_in_a_back_off_drops_the_state),
        cmocka_unit_test(restart_begins_without_the_state),
        cmocka_unit_test(crash_in_a_hot_save_leaves_the_streamed_state),
        cmocka_unit_test(slow_end_of_a_replica_fails_no_move),
        cmocka_unit_test(cold_replica_gets_the_state_of_a_warm_one),
        cmocka_unit_test(cold_replica_yields_to_one_of_an_older_version),
        cmocka_unit_test(node_that_was_left_out_keeps_no_old_state),
        cmocka_unit_test(start_waits_for_a_relay_only_so_long),
        cmocka_unit_test(node_that_is_emptied_relays_its_states),
        cmocka_unit_test(successor_that_hangs_holds_up_no_end),
        cmocka_unit_test(replica_that_was_cut_off_catches_up),
        cmocka_unit_test(failed_save_of_an_idle_child_is_repeated),
        cmocka_unit_test(state_that_is_too_large_is_not_saved_again),
        cmocka_unit_test(child_that_ends_unsaved_moves_with_the_streamed_state),
        cmocka_unit_test(restart_stays_without_the_state_in_a_move),
        cmocka_unit_test(child_that_is_handed_on_takes_the_streamed_state_along),
        cmocka_unit_test(streamed_state_that_no_node_loads_does_not_circle),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
