/* Mass moves to a target that starts its children one after the other: see move_window.h. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "engine/cluster/move.h"
#include "tests/lib/fakecluster.h"

enum { SOURCE, TARGET, OTHER };

static const struct ph_move_desk *desk(struct fake_cluster *c, unsigned node)
{
    return &fc_hub(c, node)->hub.cluster->moves;
}

/* The children run on the source, and the target answers no start by itself. */
static struct fake_cluster *create(unsigned nodes, const char *options, const char *ids)
{
    struct fake_cluster *c = fc_create_settled(nodes, options);
    fc_start(c, SOURCE, ids);
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, ids, "n1"), 1000), 0);
    fc_settle(c);
    c->nodes[TARGET]->slow = true;
    return c;
}

/* The instance for that move comes up on the target, or stands by. */
static void finish_start(struct fake_cluster *c, const struct ph_transfer *move)
{
    bool prepares = move->phase == PH_MOVE_PREPARING;
    struct ph_event *event =
        ph_event_create(prepares ? PH_EVENT_CHILD_PREPARED : PH_EVENT_CHILD_UP);
    event->child.child = ph_entry_child(move->entry);
    event->child.instance = atomic_load(&event->child.child->instance);
    fc_post_event(&fc_hub(c, TARGET)->hub, event);
}

/* The target works for the move that has waited longest. */
static void work_one_off(struct fake_cluster *c)
{
    const struct ph_transfer *oldest = NULL;
    for (const struct ph_transfer *move = desk(c, TARGET)->first; move; move = move->next)
        if (move->phase != PH_MOVE_STANDBY)
            oldest = move;
    if (oldest)
        finish_start(c, oldest);
}

/* All of them together take longer than any time-out. The target is never idle, though. */
static void children_run_until_the_target_has_time(void **state)
{
    (void)state;
    enum { COUNT = 1000, START_MS = 20 };
    for (unsigned hot = 0; hot < 2; hot++) {
        struct fake_cluster *c = create(2, hot ? "migration=hot" : "", "a-[1..1000]");
        struct ph_op *pin = fc_pin(c, SOURCE, "a-[1..1000]", "n2");
        for (unsigned i = 0; i < (1 + hot) * COUNT + 10; i++) {
            fc_run(c, START_MS);
            assert_in_range(desk(c, SOURCE)->out, 0, 100);
            work_one_off(c);
        }
        assert_int_equal(fc_wait(c, pin, 100), 0);
        assert_int_equal(desk(c, SOURCE)->aborts, 0);
        fc_destroy(c);
    }
}

static int alter_nothing(void *arg, const struct ph_hook_call *call)
{
    (void)arg;
    (void)call;
    return 0;
}

static void add_alter_hook(struct fake_cluster *c)
{
    struct ph_event *event = fake_event(fc_hub(c, TARGET), PH_EVENT_HOOK_ADD, NULL);
    strncpy(event->hook.hook, "child_data_alter", sizeof event->hook.hook);
    strncpy(event->hook.id, "slow", sizeof event->hook.id);
    event->hook.function = alter_nothing;
    fake_submit(fc_hub(c, TARGET), event);
    fc_run(c, 1000);
}

/* While the target works for one source, the other one has no success for seconds. */
static void two_sources_do_not_flood_one_target(void **state)
{
    (void)state;
    enum { COUNT = 400, START_MS = 200 };
    for (unsigned hot = 0; hot < 2; hot++) {
        struct fake_cluster *c = create(3, hot ? "migration=hot" : "", "a-[1..200] b-[1..200]");
        assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, "b-[1..200]", "n3"), 1000), 0);
        add_alter_hook(c);
        struct ph_op *pin = fc_pin(c, SOURCE, "a-[1..200] b-[1..200]", "n2");
        for (unsigned i = 0; i < (1 + hot) * COUNT + 10; i++) {
            fc_run(c, START_MS / (1 + hot));
            work_one_off(c);
        }
        assert_int_equal(desk(c, SOURCE)->aborts + desk(c, OTHER)->aborts, 0);
        assert_int_equal(fc_wait(c, pin, 100), 0);
        fc_destroy(c);
    }
}

/* Processes come up side by side, however long each one takes. */
static void only_an_alter_hook_lines_processes_up(void **state)
{
    (void)state;
    for (unsigned hook = 0; hook < 2; hook++) {
        struct fake_cluster *c = create(2, "", "a-[1..200]");
        fc_replace_by_programs(c, SOURCE, "a-[1..200]");
        if (hook)
            add_alter_hook(c);
        fc_pin(c, SOURCE, "a-[1..200]", "n2");
        fc_run(c, 500);
        assert_int_equal(desk(c, SOURCE)->out, hook ? 16 : 200);
        fc_destroy(c);
    }
}

/* They come up side by side, within 1.5 to 1.8 s. The quick one must not set the period. */
static void quick_child_does_not_line_up_slow_ones(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "", "quick a-[1..1000]");
    add_alter_hook(c);
    fc_pin(c, SOURCE, "quick", "n2");
    fc_run(c, 5);
    fc_pin(c, SOURCE, "a-[1..1000]", "n2");
    for (unsigned ms = 0; ms < 12000; ms += 20) {
        for (const struct ph_transfer *move = desk(c, TARGET)->first; move; move = move->next)
            if (*move->id == 'q' ||
                c->now_ms - move->began_ms >= 1500 + ph_entry_hash(move->entry) % 300)
                finish_start(c, move);
        fc_run(c, 20);
    }
    assert_int_equal(desk(c, TARGET)->moved_in, 1001);
    fc_destroy(c);
}

/* The target manages 100 a second, and stands still for 4 s. Twice that time would be 800 moves. */
static void stall_does_not_widen_the_window_by_its_length(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "migrate.timeout=1m", "a-[1..4000]");
    fc_pin(c, SOURCE, "a-[1..4000]", "n2");
    for (unsigned ms = 0; ms < 25000; ms += 10) {
        fc_run(c, 10);
        if (ms < 1000 || ms >= 5000)
            work_one_off(c);
    }
    assert_in_range(desk(c, SOURCE)->out, 1, 500);
    fc_destroy(c);
}

/* Each target has a window of its own. */
static void slow_target_holds_up_no_other(void **state)
{
    (void)state;
    struct fake_cluster *c = create(3, "", "a-[1..1000] b-[1..1000]");
    fc_pin(c, SOURCE, "a-[1..1000]", "n2");
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, "b-[1..1000]", "n3"), 300), 0);
    fc_destroy(c);
}

/* The target manages 1,000 a second, which needs 400 under way. */
static void slow_link_is_filled(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "", "a-[1..4000]");
    c->pipes[SOURCE][TARGET].late_ms = c->pipes[TARGET][SOURCE].late_ms = 200;
    struct ph_op *pin = fc_pin(c, SOURCE, "a-[1..4000]", "n2");
    for (unsigned ms = 0; ms < 5500; ms++) {
        fc_run(c, 1);
        work_one_off(c);
    }
    assert_int_equal(fake_code(pin), 0);
    fc_destroy(c);
}

/* What it has not sent when its time is up would be lost. */
static void node_that_leaves_waits_for_a_quarter_of_its_time(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "shutdown.timeout=4s", "a-[1..500]");
    fc_leave(c, SOURCE);
    fc_run(c, 900);
    assert_int_equal(desk(c, TARGET)->in, PH_MOVE_WINDOW_BASE);
    fc_run(c, 200);
    assert_int_equal(desk(c, TARGET)->in, 500);
    fc_destroy(c);
}

/* Those named defers-… put their move off until it is forced. The target needs 7 s for all. */
static void child_that_is_asked_late_is_forced_in_time(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "shutdown.timeout=10s", "defers-[1..40] a-[1..700]");
    c->nodes[SOURCE]->defers_some = true;
    fake_shutdown(fc_hub(c, SOURCE));
    for (unsigned ms = 0; ms < 9990; ms += 10) {
        fc_run(c, 10);
        work_one_off(c);
    }
    assert_int_equal(desk(c, TARGET)->moved_in, 740);
    fc_destroy(c);
}

/* The time of the first leave does not count for the second. */
static void second_leave_has_windows_again(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "shutdown.timeout=4s", "a");
    c->nodes[TARGET]->slow = false;
    assert_int_equal(fc_wait(c, fc_leave(c, SOURCE), 5000), 0);
    fc_join(c, SOURCE);
    fc_run(c, 10000);
    fc_start(c, SOURCE, "b-[1..1000]");
    c->nodes[TARGET]->slow = true;
    fc_leave(c, SOURCE);
    fc_run(c, 500);
    assert_int_equal(desk(c, TARGET)->in, PH_MOVE_WINDOW_BASE);
    fc_destroy(c);
}

/* They may need all of its time to end. */
static void node_that_leaves_lines_no_processes_up(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "migration=hot", "a-[1..200]");
    fc_replace_by_programs(c, SOURCE, "a-[1..200]");
    add_alter_hook(c);
    fc_leave(c, SOURCE);
    fc_run(c, 500);
    assert_int_equal(desk(c, SOURCE)->out, 200);
    fc_destroy(c);
}

/* The target shares its processor among all children that are starting. Those that have had
 * enough of it are up. `used_ms` is by the number in the id. */
static void share_processor(struct fake_cluster *c, double *used_ms, unsigned slice_ms)
{
    enum { START_MS = 500 };
    unsigned starting = 0;
    for (const struct ph_transfer *move = desk(c, TARGET)->first; move; move = move->next)
        starting += move->phase != PH_MOVE_STANDBY;
    for (const struct ph_transfer *move = desk(c, TARGET)->first; move; move = move->next) {
        double *used = &used_ms[strtoul(move->id + strlen("a-"), NULL, 10)];
        if (fc_hub(c, TARGET)->hub.now_ms - move->began_ms < slice_ms)
            *used = 0;
        if (move->phase != PH_MOVE_STANDBY && (*used += (double)slice_ms / starting) >= START_MS)
            finish_start(c, move);
    }
}

/* Together they need 40 s, so all are late at first. After that each one moves at its next try. */
static void processes_that_were_late_try_again_in_turn(void **state)
{
    (void)state;
    for (unsigned hot = 0; hot < 2; hot++) {
        double used_ms[80 + 1] = {0};
        struct fake_cluster *c = create(2, hot ? "migration=hot" : "", "a-[1..80]");
        fc_replace_by_programs(c, SOURCE, "a-[1..80]");
        fc_pin(c, SOURCE, "a-[1..80]", "n2");
        for (unsigned ms = 0; ms < 65000; ms += 50) {
            fc_run(c, 50);
            share_processor(c, used_ms, 50);
        }
        assert_int_equal(desk(c, TARGET)->moved_in, 80);
        assert_int_equal(desk(c, SOURCE)->aborts, 80);
        fc_destroy(c);
    }
}

/* The deadline of a drain makes all go at once, but only once. */
static void late_children_go_in_turn_after_a_deadline(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "", "a-[1..200]");
    (void)fc_drain_within(c, SOURCE, "n1", 100);
    fc_run(c, 300);
    assert_int_equal(desk(c, SOURCE)->out, 200);
    fc_run(c, 18000);
    assert_int_equal(desk(c, SOURCE)->aborts, 200);
    assert_in_range(desk(c, SOURCE)->out, 1, 2);
    fc_destroy(c);
}

/* The CANCEL of the first move is lost. The standby instance would wait for 25 s. */
static void forgotten_standby_yields_to_the_next_try(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "migration=hot hot.child_timeout=1s", "a");
    struct ph_op *pin = fc_pin(c, SOURCE, "a", "n2");
    fc_run(c, 100);
    c->drop[PH_FRAME_MOVE_REQUESTS] = 1;
    fc_run(c, 1500);
    assert_int_equal(desk(c, SOURCE)->out, 0);
    assert_int_equal(desk(c, TARGET)->in, 1);
    c->nodes[TARGET]->slow = false;
    assert_int_equal(fc_wait(c, pin, 2 * PH_MOVE_RETRY_MS), 0);
    fc_destroy(c);
}

/* The target brings up all children but those named s-…, which are stuck. So many have to arrive
 * within that time. */
static void assert_arrive(struct fake_cluster *c, uint64_t count, unsigned within_ms)
{
    for (unsigned ms = 0; ms < within_ms && desk(c, TARGET)->moved_in < count; ms += 50) {
        for (const struct ph_transfer *move = desk(c, TARGET)->first; move; move = move->next)
            if (move->phase != PH_MOVE_STANDBY && *move->id != 's')
                finish_start(c, move);
        fc_run(c, 50);
    }
    assert_int_equal(desk(c, TARGET)->moved_in, count);
}

/* They would fill the window until their time-out. */
static void stuck_children_hold_up_others_only_briefly(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "", "s-[1..200] a-[1..1000]");
    fc_pin(c, SOURCE, "s-[1..200]", "n2");
    fc_run(c, 2100);
    fc_pin(c, SOURCE, "a-[1..1000]", "n2");
    assert_arrive(c, 1000, 500);
    fc_destroy(c);
}

/* Children that are stuck on the source wait behind nobody, however much the target takes. */
static void other_sources_do_not_keep_a_stuck_window_shut(void **state)
{
    (void)state;
    struct fake_cluster *c = create(3, "migration=hot", "s-[1..100] b-[1..10]");
    char id[16];
    c->nodes[TARGET]->slow = false;
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, "b-[1..10]", "n3"), 1000), 0);
    c->nodes[SOURCE]->busy = true;
    fc_pin(c, SOURCE, "s-[1..100]", "n2");
    for (unsigned i = 1; i <= 10; i++) {
        snprintf(id, sizeof id, "b-%u", i);
        fc_pin(c, OTHER, id, "n2");
        fc_run(c, 200);
    }
    assert_int_equal(desk(c, SOURCE)->out, 100);
    fc_destroy(c);
}

/* Nor do processes that are past the hook, and take long to come up. */
static void other_sources_do_not_line_up_slow_processes(void **state)
{
    (void)state;
    struct fake_cluster *c = create(3, "", "s-[1..60] b-[1..24]");
    char id[16];
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, "b-[1..24]", "n3"), 1000), 0);
    fc_replace_by_programs(c, SOURCE, "s-[1..60]");
    add_alter_hook(c);
    fc_pin(c, SOURCE, "s-[1..60]", "n2");
    for (unsigned i = 1; i <= 24; i++) {
        snprintf(id, sizeof id, "b-%u", i);
        fc_pin(c, OTHER, id, "n2");
        fc_run(c, 100);
        assert_arrive(c, i, 100);
    }
    assert_int_equal(desk(c, SOURCE)->out, 60);
    fc_destroy(c);
}

/* All have been late once. One at a time, each stuck child would take a whole time-out. */
static void late_children_do_not_wait_for_each_stuck_one(void **state)
{
    (void)state;
    for (unsigned leaves = 0; leaves < 2; leaves++) {
        struct fake_cluster *c = create(2, "migration=hot", "a-[1..20] s-[1..20]");
        fc_pin(c, SOURCE, "a-[1..20] s-[1..20]", "n2");
        fc_run(c, 10500);
        if (leaves)
            fc_leave(c, SOURCE);
        assert_arrive(c, 20, 20000);
        fc_destroy(c);
    }
}

/* Much later they move together again. */
static void late_moves_are_forgotten(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "migration=hot", "a-[1..20]");
    fc_pin(c, SOURCE, "a-[1..20]", "n2");
    fc_run(c, 12500);
    assert_int_equal(desk(c, SOURCE)->out, 1);
    fc_pin(c, SOURCE, "a-[1..20]", "n1");
    fc_run(c, 11 * 60 * 1000);
    fc_pin(c, SOURCE, "a-[1..20]", "n2");
    fc_run(c, 100);
    assert_int_equal(desk(c, SOURCE)->out, 20);
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(children_run_until_the_target_has_time),
        cmocka_unit_test(two_sources_do_not_flood_one_target),
        cmocka_unit_test(only_an_alter_hook_lines_processes_up),
        cmocka_unit_test(stuck_children_hold_up_others_only_briefly),
        cmocka_unit_test(other_sources_do_not_keep_a_stuck_window_shut),
        cmocka_unit_test(other_sources_do_not_line_up_slow_processes),
        cmocka_unit_test(quick_child_does_not_line_up_slow_ones),
        cmocka_unit_test(stall_does_not_widen_the_window_by_its_length),
        cmocka_unit_test(slow_target_holds_up_no_other),
        cmocka_unit_test(slow_link_is_filled),
        cmocka_unit_test(node_that_leaves_waits_for_a_quarter_of_its_time),
        cmocka_unit_test(child_that_is_asked_late_is_forced_in_time),
        cmocka_unit_test(second_leave_has_windows_again),
        cmocka_unit_test(node_that_leaves_lines_no_processes_up),
        cmocka_unit_test(processes_that_were_late_try_again_in_turn),
        cmocka_unit_test(late_children_go_in_turn_after_a_deadline),
        cmocka_unit_test(forgotten_standby_yields_to_the_next_try),
        cmocka_unit_test(late_children_do_not_wait_for_each_stuck_one),
        cmocka_unit_test(late_moves_are_forgotten),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
