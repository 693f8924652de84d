/*
 * Children that need longer to save or to come up than a move allows: their next try gets that
 * time, so they are not stopped in vain again and again.
 */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "engine/cluster/move_time.h"

enum { SOURCE = 0, TARGET = 1, NODES_MAX = 3, STEP_MS = 100, TIMEOUT_MS = 2000, SLOW_MS = 3000 };

/* What an instance on one node is busy with. */
struct work {
    uint32_t instance;
    uint64_t since_ms;
};

static struct ph_child *child_on(struct fake_cluster *c, unsigned node, const char *id)
{
    return ph_registry_find_rcu(fc_hub(c, node)->hub.registry, id, strlen(id));
}

/* Has the instance been in that state for so long? */
static bool has_worked(const struct fake_cluster *c, struct work *work, struct ph_child *child,
                       enum ph_state state, uint64_t needs_ms)
{
    uint32_t instance = child && ph_child_state(child) == state ? atomic_load(&child->instance) : 0;
    if (instance != work->instance)
        *work = (struct work){instance, c->now_ms};
    return instance && c->now_ms - work->since_ms >= needs_ms;
}

/* Each instance needs that time to come up: on the source, and on any other node. */
static void run_slow_starts(struct fake_cluster *c, const char *id, const uint64_t needs_ms[2],
                            uint64_t for_ms)
{
    struct work work[NODES_MAX] = {0};
    for (unsigned node = 0; node < NODES_MAX && c->nodes[node]; node++)
        c->nodes[node]->slow = true;
    for (uint64_t end_ms = c->now_ms + for_ms; c->now_ms < end_ms; fc_run(c, STEP_MS)) {
        for (unsigned node = 0; node < NODES_MAX && c->nodes[node]; node++) {
            struct ph_child *child = child_on(c, node, id);
            if (!has_worked(c, &work[node], child, PH_STATE_STARTING, needs_ms[node != SOURCE]))
                continue;
            struct ph_event *event = ph_event_create(PH_EVENT_CHILD_UP);
            event->child.child = child;
            event->child.instance = work[node].instance;
            fc_post_event(&fc_hub(c, node)->hub, event);
        }
    }
}

static size_t aborts(struct fake_cluster *c)
{
    return fake_count_records(fc_hub(c, SOURCE), "move_aborted");
}

/* The time doubles until it is enough, and the state arrives. */
static void slow_start_gets_its_time(void **state)
{
    static const struct {
        uint64_t needs_ms;
        size_t aborts;
    } cases[] = {{SLOW_MS, 1}, {TIMEOUT_MS * 5, 2}};
    (void)state;
    for (size_t i = 0; i < PH_COUNT_OF(cases); i++) {
        char id[16];
        struct fake_cluster *c = fc_create_settled(2, "migrate.timeout=2s");
        fc_start_one(c, id);
        fc_pin(c, SOURCE, id, "n2");
        run_slow_starts(c, id, (uint64_t[]){cases[i].needs_ms, cases[i].needs_ms}, 60000);
        assert_int_equal(fc_where(c, id), TARGET);
        assert_int_equal(ph_child_state(child_on(c, TARGET, id)), PH_STATE_RUNNING);
        assert_int_equal(aborts(c), cases[i].aborts);
        assert_non_null(strstr(fc_state(c, id), "born n1 n1"));
        fc_assert_at_rest(c);
        fc_destroy(c);
    }
}

/* On the target it hangs, so the call back shows how much time it had. */
static void last_start_counts_at_the_first_try(void **state)
{
    static const struct {
        const char *options, *spec;
        uint64_t time_ms;
    } cases[] = {
        {"migrate.timeout=2s", "args=timed", 2 * (uint64_t)FC_TIMED_START_MS},
        {"migrate.timeout=4s", "args=timed", 4000},               /* it fits with room to spare */
        {"migrate.timeout=2s migration=hot", "args=timed", 2000}, /* the standby has done that */
        {"migrate.timeout=2s migration=hot", "args=warms-up", 2 * (uint64_t)FC_TIMED_START_MS},
    };
    (void)state;
    for (size_t i = 0; i < PH_COUNT_OF(cases); i++) {
        struct fake_cluster *c = fc_create_settled(2, cases[i].options);
        assert_int_equal(fc_wait(c, fake_start(fc_hub(c, SOURCE), "c", cases[i].spec), 1000), 0);
        assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, "c", "n1"), 1000), 0);
        fc_settle(c);
        c->nodes[TARGET]->slow = fc_hub(c, SOURCE)->hub.options.migration != PH_MIGRATION_HOT;
        fc_pin(c, SOURCE, "c", "n2");
        for (unsigned ms = 0; ph_child_state(child_on(c, SOURCE, "c")) != PH_STATE_MOVING; ms++) {
            assert_in_range(ms, 0, STEP_MS);
            fc_run(c, 1);
        }
        c->nodes[TARGET]->slow = true;
        fc_run(c, cases[i].time_ms - STEP_MS);
        assert_int_equal(aborts(c), 0);
        fc_run(c, 2 * (uint64_t)STEP_MS);
        assert_int_equal(aborts(c), 1);
        fc_destroy(c);
    }
}

/* The child comes up quickly on the source, so the target is at fault, and no pause grows. */
static void start_that_hangs_on_the_target_gets_no_more(void **state)
{
    char id[16];
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "migrate.timeout=2s");
    fc_start_one(c, id);
    fc_pin(c, SOURCE, id, "n2");
    /* Three tries, and the pauses of 2 and 8 s between them. */
    run_slow_starts(c, id, (uint64_t[]){STEP_MS, PH_NEVER}, 3 * TIMEOUT_MS + 10000 + 1000);
    assert_int_equal(aborts(c), 3);
    assert_int_equal(ph_child_state(child_on(c, SOURCE, id)), PH_STATE_RUNNING);
    fc_destroy(c);
}

/* It has come up slowly once, and its next try has just begun, on a target where it hangs. */
static struct fake_cluster *create_after_slow_start(char id[16], bool restarts)
{
    struct fake_cluster *c = fc_create_settled(2, "migrate.timeout=2s shutdown.timeout=11s");
    fc_start_one(c, id);
    fc_pin(c, SOURCE, id, "n2");
    run_slow_starts(c, id, (uint64_t[]){PH_NEVER, PH_NEVER}, TIMEOUT_MS + STEP_MS);
    fc_pin(c, SOURCE, id, "n1");
    run_slow_starts(c, id, (uint64_t[]){4 * (uint64_t)TIMEOUT_MS, PH_NEVER},
                    5 * (uint64_t)TIMEOUT_MS);
    assert_int_equal(aborts(c), 1);
    c->nodes[SOURCE]->slow = false;
    if (restarts)
        fc_crash(c, SOURCE, id);
    fc_run(c, TIMEOUT_MS);
    fc_pin(c, SOURCE, id, "n2");
    fc_run(c, STEP_MS);
    assert_int_equal(ph_child_state(child_on(c, SOURCE, id)), PH_STATE_MOVING);
    return c;
}

/* The longer time is about one instance and one session, and a node that leaves has less of it. */
static void longer_time_ends_early(void **state)
{
    enum { NOTHING, RESTART, LEAVE, NEW_SESSION };
    static const unsigned timeouts[] = {
        [NOTHING] = PH_MOVE_TIME_FACTOR_MAX, [RESTART] = 1, [LEAVE] = 2, [NEW_SESSION] = 1};
    (void)state;
    for (unsigned event = 0; event < PH_COUNT_OF(timeouts); event++) {
        char id[16];
        struct fake_cluster *c = create_after_slow_start(id, event == RESTART);
        if (event == LEAVE)
            fc_leave(c, SOURCE);
        if (event == NEW_SESSION)
            fc_break(c, SOURCE, TARGET);
        fc_run(c, timeouts[event] * (uint64_t)TIMEOUT_MS - 2 * (uint64_t)STEP_MS);
        assert_int_equal(aborts(c), 1);
        fc_run(c, 4 * (uint64_t)STEP_MS);
        assert_int_equal(aborts(c), 2);
        fc_destroy(c);
    }
}

/* With three nodes no target keeps a child that is late, so the time has to grow. */
static void slow_start_leaves_with_its_node(void **state)
{
    char id[16];
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "migrate.timeout=2s shutdown.timeout=10s");
    fc_start_one(c, id);
    struct ph_op *leave = fc_leave(c, SOURCE);
    run_slow_starts(c, id, (uint64_t[]){SLOW_MS, SLOW_MS}, 9000);
    assert_int_equal(fc_wait(c, leave, STEP_MS), 0);
    assert_int_equal(aborts(c), 1);
    assert_int_equal(ph_child_state(child_on(c, (unsigned)fc_where(c, id), id)), PH_STATE_RUNNING);
    fc_destroy(c);
}

/* Also one that comes up nowhere gets no more than the limit. */
static void time_for_a_start_is_limited(void **state)
{
    char id[16];
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "migrate.timeout=2s");
    const struct ph_hub *hub = &fc_hub(c, SOURCE)->hub;
    fc_start_one(c, id);
    fc_pin(c, SOURCE, id, "n2");
    run_slow_starts(c, id, (uint64_t[]){PH_NEVER, PH_NEVER}, 200000);
    assert_int_equal(
        ph_move_time_to_start_ms(hub, ph_directory_find_rcu(hub->directory, id, strlen(id))),
        PH_MOVE_TIME_FACTOR_MAX * TIMEOUT_MS);
    fc_destroy(c);
}

/* The second try is late, too, but the node would end before the child is back. */
static void ending_node_calls_no_child_back_at_the_last_moment(void **state)
{
    char id[16];
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "migrate.timeout=2s shutdown.timeout=9s");
    fc_start_one(c, id);
    (void)fake_shutdown(fc_hub(c, SOURCE));
    run_slow_starts(c, id, (uint64_t[]){PH_NEVER, PH_NEVER}, 7000);
    struct ph_child *child = child_on(c, TARGET, id);
    assert_non_null(child);
    uint64_t epoch = child->epoch;
    fc_run(c, 3000);
    fake_up(fc_hub(c, TARGET), id);
    assert_int_equal(child_on(c, TARGET, id)->epoch, epoch);
    assert_string_equal(fc_state(c, id), "born n1 n1 n2");
    fc_destroy(c);
}

/* A slow first start says nothing about a return, and the target may hang. */
static void ending_node_calls_back_a_child_that_never_returned(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "migrate.timeout=2s shutdown.timeout=5s");
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, SOURCE), "c", "args=timed"), 1000), 0);
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, "c", "n1"), 1000), 0);
    fc_settle(c);
    c->nodes[TARGET]->slow = true;
    (void)fake_shutdown(fc_hub(c, SOURCE));
    fc_run(c, TIMEOUT_MS + 2 * STEP_MS);
    assert_int_equal(aborts(c), 1);
    fc_destroy(c);
}

/* Without the longer time the node would end with the state. */
static void slow_save_leaves_with_its_node(void **state)
{
    char id[16];
    struct work work = {0};
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "migration=hot hot.state_timeout=2s");
    fc_start_one(c, id);
    c->nodes[SOURCE]->busy = true;
    struct ph_op *leave = fc_leave(c, SOURCE);
    for (unsigned step = 0; step < 150; step++, fc_run(c, STEP_MS)) {
        struct ph_child *child = child_on(c, SOURCE, id);
        if (!has_worked(c, &work, child, PH_STATE_MOVING, SLOW_MS))
            continue;
        c->nodes[SOURCE]->busy = false;
        ph_child_order(child, (struct ph_order){.type = PH_ORDER_SAVE});
        c->nodes[SOURCE]->busy = true;
    }
    assert_int_equal(fc_wait(c, leave, STEP_MS), 0);
    assert_int_equal(aborts(c), 1);
    assert_string_equal(fc_state(c, id), "born n1 n1 n2");
    fc_destroy(c);
}

/* Its node is not settled either, although another one has the request. */
static void slow_stop_unsettles_its_node(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    struct ph_status status;
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "a", "on=n2"), 1000), 0);
    c->nodes[1]->lingers = true;
    fake_stop(fc_hub(c, 0), "a");
    fc_run(c, 2000);
    ph_hub_snapshot(&fc_hub(c, 1)->hub, &status);
    assert_false(status.settled);
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(slow_start_gets_its_time),
        cmocka_unit_test(last_start_counts_at_the_first_try),
        cmocka_unit_test(start_that_hangs_on_the_target_gets_no_more),
        cmocka_unit_test(longer_time_ends_early),
        cmocka_unit_test(slow_start_leaves_with_its_node),
        cmocka_unit_test(time_for_a_start_is_limited),
        cmocka_unit_test(ending_node_calls_no_child_back_at_the_last_moment),
        cmocka_unit_test(ending_node_calls_back_a_child_that_never_returned),
        cmocka_unit_test(slow_save_leaves_with_its_node),
        cmocka_unit_test(slow_stop_unsettles_its_node),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
