/* Operators throttle, repeat and take back moves that are under way. */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/op.h"
#include "engine/cluster/cluster.h"
#include "engine/cluster/move.h"

enum { SOURCE = 0, TARGET = 1, THIRD = 2 };

static struct fake_cluster *begin(unsigned nodes, const char *options, const char *ids)
{
    struct fake_cluster *c = fc_create_settled(nodes, options);
    fc_start(c, SOURCE, ids);
    fc_settle(c);
    return c;
}

static unsigned count_rows(struct fake_cluster *c, unsigned node)
{
    struct ph_text rows = PH_TEXT_INIT;
    unsigned count = 0;
    ph_moves_inspect_progress(&fc_hub(c, node)->hub, &rows);
    for (size_t i = 0; i < rows.length; i++)
        count += rows.data[i] == '\x1e';
    ph_text_fini(&rows);
    return count;
}

/* One child at a time would take longer than shutdown.timeout. */
static void limit_in_flight_gives_way_on_an_ending_node(void **state)
{
    (void)state;
    struct fake_cluster *c = begin(2, "shutdown.timeout=8s move.in_flight=1", "a-[1..120]");
    uint64_t before = fc_local(c, SOURCE);
    c->pipes[SOURCE][TARGET].late_ms = 300;
    struct ph_op *end = fake_shutdown(fc_hub(c, SOURCE));
    fc_run(c, 1900);
    assert_in_range(fc_local(c, SOURCE), before - 7, before - 1);
    assert_int_equal(fc_wait(c, end, 6000), 0);
    assert_int_equal(fc_local(c, TARGET), 120);
    fc_destroy(c);
}

/* They do not wait for their turn among thousands, and the rate holds for all together. */
static void pinned_children_go_before_a_throttled_drain(void **state)
{
    (void)state;
    struct fake_cluster *c = begin(3, "move.rate=5", "a-[1..6000]");
    struct ph_text ids = PH_TEXT_INIT;
    char id[16];
    (void)fc_drain(c, SOURCE, "n1", true);
    fc_run(c, 1100);
    for (unsigned i = 1, pinned = 0; pinned < 10; i += 7) {
        snprintf(id, sizeof id, "a-%u", i);
        if (fc_where(c, id) != SOURCE)
            continue;
        ph_text_printf(&ids, "%s%s", pinned++ ? " " : "", id);
    }
    uint64_t before = fc_local(c, SOURCE);
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, ids.data, "n3"), 2300), 0);
    assert_in_range(before - fc_local(c, SOURCE), 10, 12);
    ph_text_fini(&ids);
    fc_destroy(c);
}

/* Moves are paused, so only the deadline empties the node. */
static void second_drain_keeps_a_deadline_that_has_passed(void **state)
{
    (void)state;
    for (unsigned asked = TARGET; asked <= THIRD; asked++) {
        struct fake_cluster *c = begin(3, "move.in_flight=1", "a-[1..60]");
        c->pipes[SOURCE][TARGET].late_ms = c->pipes[SOURCE][THIRD].late_ms = 100;
        assert_int_equal(fc_wait(c, fc_moves(c, TARGET, PH_MOVES_PAUSE), 1000), 0);
        (void)fc_drain_within(c, TARGET, "n1", 500);
        fc_run(c, 1000);
        struct ph_op *again = fc_drain(c, asked, "n1", true);
        assert_int_equal(fc_wait(c, again, 10000), 0);
        assert_int_equal(fc_local(c, SOURCE), 0);
        assert_true(again->forced > 0);
        fc_destroy(c);
    }
}

/* It is taken back on the node that was asked, or on another one. */
static void children_that_stay_were_not_forced(void **state)
{
    (void)state;
    for (unsigned asked = TARGET; asked <= THIRD; asked++) {
        struct fake_cluster *c = begin(3, "move.in_flight=1", "a-[1..60]");
        c->pipes[SOURCE][TARGET].late_ms = c->pipes[SOURCE][THIRD].late_ms = 100;
        assert_int_equal(fc_wait(c, fc_moves(c, TARGET, PH_MOVES_PAUSE), 1000), 0);
        struct ph_op *drain = fc_drain_within(c, TARGET, "n1", 500);
        fc_run(c, 1000);
        (void)fc_drain(c, asked, "n1", false);
        assert_int_equal(fc_wait(c, drain, 1000), PH_ESUPERSEDED);
        assert_in_range(drain->changed, 1, 5);
        assert_int_equal(drain->forced, drain->changed);
        fc_destroy(c);
    }
}

/* The stop crosses the moves at each of their steps. No start of the next children is a takeover,
 * so those that fail are taken back. A node that has died before has left rows for some. */
static void children_after_a_stop_amid_moves_are_new(void **state)
{
    (void)state;
    for (unsigned ms = 0; ms < 12; ms++) {
        struct fake_cluster *c = begin(4, ms % 2 ? "migration=hot" : "", "a-[1..40]");
        fc_kill(c, 3, false);
        fc_settle(c);
        for (unsigned node = 0; node < 3; node++)
            fc_hub(c, node)->hub.cluster->takeovers = 0;
        c->pipes[THIRD][TARGET].late_ms = 5;
        (void)fc_pin(c, SOURCE, "a-[1..40]", "n2");
        fc_run(c, ms / 2);
        assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, THIRD), "a-[1..40]"), 1000), 0);
        fc_settle(c);
        for (unsigned node = 0; node < 3; node++)
            c->nodes[node]->fails_all = true;
        struct ph_op *start = fake_start(fc_hub(c, THIRD), "a-[1..40]", "");
        assert_int_equal(fc_wait(c, start, 1000), PH_EFAILED);
        fc_run(c, 100);
        for (unsigned node = 0; node < 3; node++) {
            assert_int_equal(fc_hub(c, node)->hub.cluster->takeovers, 0);
            assert_int_equal(fc_local(c, node), 0);
        }
        fc_destroy(c);
    }
}

/* The drained node is not lost because the asked one leaves. */
static void drain_outlives_the_node_that_was_asked(void **state)
{
    (void)state;
    struct fake_cluster *c = begin(3, "move.rate=2", "a-[1..30]");
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, "a-[1..30]", "n1"), 20000), 0);
    assert_int_equal(fc_wait(c, fc_moves(c, THIRD, PH_MOVES_PAUSE), 1000), 0);
    struct ph_op *drain = fc_drain(c, THIRD, "n1", true);
    fc_run(c, 100);
    assert_int_equal(fc_wait(c, fc_leave(c, THIRD), 5000), 0);
    assert_int_equal(fake_code(drain), PH_ESTOPPING);
    assert_non_null(strstr(ph_op_result(drain)->text, "the drain goes on"));
    assert_int_equal(fc_wait(c, fc_moves(c, TARGET, PH_MOVES_RESUME), 1000), 0);
    fc_run(c, 20000);
    assert_int_equal(fc_local(c, TARGET), 30);
    fc_destroy(c);
}

/* The children of the lost target have no place until the drain is taken back. */
static void drain_fails_when_its_last_target_is_lost(void **state)
{
    (void)state;
    struct fake_cluster *c = begin(2, "move.rate=2", "a-[1..60]");
    struct ph_op *drain = fc_drain(c, SOURCE, "n1", true);
    fc_run(c, 1000);
    fc_kill(c, TARGET, false);
    assert_int_equal(fc_wait(c, drain, 15000), PH_EFAILED);
    assert_non_null(strstr(ph_op_result(drain)->text, "`undrain`"));
    assert_int_equal(fc_wait(c, fc_drain(c, SOURCE, "n1", false), 1000), 0);
    fc_settle(c);
    assert_int_equal(fc_local(c, SOURCE), 60);
    fc_destroy(c);
}

/* Each absence of the only target is counted by itself. */
static void drain_outlasts_short_restarts_of_its_target(void **state)
{
    (void)state;
    struct fake_cluster *c = begin(2, "move.rate=1", "a-[1..60]");
    assert_int_equal(fc_wait(c, fc_moves(c, SOURCE, PH_MOVES_PAUSE), 1000), 0);
    struct ph_op *drain = fc_drain(c, SOURCE, "n1", true);
    for (unsigned i = 0; i < 2; i++) {
        fc_run(c, 100);
        fc_kill(c, TARGET, false);
        fc_run(c, 500);
        fc_begin(c, TARGET, "move.rate=1");
        fc_link_all(c);
        fc_run(c, 8000);
    }
    assert_false(ph_op_is_done(drain));
    fc_destroy(c);
}

/* Children that the fence has killed have not moved. */
static void drain_fails_when_the_quorum_is_lost(void **state)
{
    (void)state;
    struct fake_cluster *c = begin(3, "partition=majority", "a-[1..30]");
    assert_int_equal(fc_wait(c, fc_moves(c, SOURCE, PH_MOVES_PAUSE), 1000), 0);
    struct ph_op *drain = fc_drain(c, SOURCE, "n1", true);
    fc_run(c, 100);
    fc_kill(c, TARGET, false);
    fc_kill(c, THIRD, false);
    assert_int_equal(fc_wait(c, drain, 15000), PH_EREFUSED);
    assert_int_equal(ph_op_result(drain)->changed, 0);
    fc_destroy(c);
}

/* The asked node stands still for longer than its lease, while the others keep their quorum. */
static void deadline_of_a_drain_outlasts_a_short_fence(void **state)
{
    (void)state;
    struct fake_cluster *c = begin(3, "partition=majority", "a-[1..30]");
    assert_int_equal(fc_wait(c, fc_moves(c, THIRD, PH_MOVES_PAUSE), 1000), 0);
    struct ph_op *drain = fc_drain_within(c, THIRD, "n1", 10000);
    fc_run(c, 100);
    c->nodes[THIRD]->paused_ms = fc_hub(c, THIRD)->hub.now_ms + 4000;
    assert_int_equal(fc_wait(c, drain, 20000), 0);
    assert_int_equal(fc_local(c, SOURCE), 0);
    fc_destroy(c);
}

/* The child is paused for its move, so the request is complete only when it runs again. */
static void pin_to_the_source_waits_for_a_paused_child(void **state)
{
    (void)state;
    char id[16];
    struct fake_cluster *c = fc_create_settled(2, "");
    fc_start_one(c, id);
    c->pipes[SOURCE][TARGET].stream_ms = 500;
    (void)fc_pin(c, SOURCE, id, "n2");
    fc_run(c, 100);
    assert_int_equal(fake_state(fc_hub(c, SOURCE), id), PH_STATE_MOVING);
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, id, "n1"), 10000), 0);
    assert_int_equal(fake_state(fc_hub(c, SOURCE), id), PH_STATE_RUNNING);
    fc_destroy(c);
}

/* While its standby instance starts, a move can be taken back without a pause of the child. */
static void pin_to_the_source_spares_a_running_child(void **state)
{
    (void)state;
    char id[16];
    struct fake_cluster *c = fc_create_settled(2, "migration=hot");
    fc_start_one(c, id);
    c->pipes[TARGET][SOURCE].stream_ms = 500;
    (void)fc_pin(c, SOURCE, id, "n2");
    fc_run(c, 100);
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, id, "n1"), 1000), 0);
    fc_settle(c);
    assert_string_equal(fc_state(c, id), "born n1");
    fc_destroy(c);
}

/* The target could not start the child, and is repaired. */
static void repeated_pin_tries_a_failed_target_again(void **state)
{
    (void)state;
    char id[16];
    struct fake_cluster *c = fc_create_settled(2, "");
    fc_start_one(c, id);
    c->nodes[TARGET]->fails_all = true;
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, id, "n2"), 1000), PH_EFAILED);
    fc_run(c, 5000); /* with a second try; the third is 8 s later */
    c->nodes[TARGET]->fails_all = false;
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, id, "n2"), 500), 0);
    assert_int_equal(fc_where(c, id), TARGET);
    fc_destroy(c);
}

/* A script that repeats its request must not keep the child out of service. */
static void pins_in_quick_succession_try_once(void **state)
{
    (void)state;
    char id[16];
    struct fake_cluster *c = fc_create_settled(2, "");
    fc_start_one(c, id);
    c->nodes[TARGET]->fails_all = true;
    for (unsigned i = 0; i < 20; i++) {
        assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, id, "n2"), 1000), PH_EFAILED);
        fc_run(c, 50);
    }
    assert_int_equal(c->nodes[TARGET]->starts, 1);
    fc_destroy(c);
}

/* The drain comes while the program stops. That is no request to stop the job that replaces it. */
static void drain_does_not_fail_a_replacement_by_a_job(void **state)
{
    const struct ph_start_options replace = {.if_exists = PH_IF_EXISTS_REPLACE};
    (void)state;
    for (unsigned asked = SOURCE; asked <= TARGET; asked++) {
        char id[16];
        struct fake_cluster *c = fc_create_settled(2, "");
        fc_start_one(c, id);
        assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, SOURCE), id), 1000), 0);
        assert_int_equal(fc_wait(c, fake_start(fc_hub(c, SOURCE), id, "args=plain"), 1000), 0);
        c->nodes[SOURCE]->lingers = true;
        struct ph_op *op =
            fake_start_with(fc_hub(c, asked), id, "restart=transient args=plain", replace);
        fc_run(c, 10);
        (void)fc_drain(c, TARGET, "n1", true);
        fc_run(c, 100);
        c->nodes[SOURCE]->lingers = false;
        fc_exit(c, SOURCE, id, 0);
        assert_int_equal(fc_wait(c, op, 5000), 0);
        fc_run_until_at(c, id, TARGET);
        fc_destroy(c);
    }
}

/* The source has called the move off while the target stalled, and that word was lost. */
static void forgotten_standby_does_not_hold_up_the_next_move(void **state)
{
    (void)state;
    char id[16];
    struct fake_cluster *c =
        fc_create_settled(2, "migration=hot redundancy=replica replica.model=active_passive");
    fc_start_one(c, id);
    c->drop[PH_FRAME_MOVE_REPLIES] = 1;
    (void)fc_pin(c, SOURCE, id, "n2");
    fc_run(c, 100);
    assert_int_equal(fc_hub(c, TARGET)->hub.cluster->moves.in, 1);
    c->drop[PH_FRAME_MOVE_REQUESTS] = 1;
    fc_break(c, SOURCE, TARGET);
    fc_run(c, PH_MOVE_RETRY_MS + 1000);
    assert_int_equal(fc_where(c, id), TARGET);
    fc_destroy(c);
}

/* No further offer comes that would end it. */
static void forgotten_standby_ends_in_the_next_session(void **state)
{
    (void)state;
    char id[16];
    struct fake_cluster *c = fc_create_settled(2, "migration=hot");
    fc_start_one(c, id);
    c->drop[PH_FRAME_MOVE_REPLIES] = 1;
    (void)fc_pin(c, SOURCE, id, "n2");
    fc_run(c, 100);
    c->drop[PH_FRAME_MOVE_REQUESTS] = 1;
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, id, "n1"), 100), 0);
    fc_run(c, 100);
    assert_int_equal(fc_local(c, TARGET), 1);
    fc_break(c, SOURCE, TARGET);
    fc_run(c, 1000);
    assert_int_equal(fc_local(c, TARGET), 0);
    assert_int_equal(fc_where(c, id), SOURCE);
    fc_destroy(c);
}

/* A move is listed once: by its source, or by the target if the source cannot know it. */
static void target_lists_the_moves_off_a_restarted_node(void **state)
{
    (void)state;
    char id[16];
    struct fake_cluster *c = fc_create_settled(2, "");
    fc_start_one(c, id);
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, id, "n2"), 1000), 0);
    fc_settle(c);
    assert_int_equal(count_rows(c, SOURCE), 1);
    assert_int_equal(count_rows(c, TARGET), 0);
    fc_kill(c, SOURCE, false);
    fc_begin(c, SOURCE, "");
    fc_link_all(c);
    fc_settle(c);
    assert_int_equal(count_rows(c, SOURCE), 0);
    assert_int_equal(count_rows(c, TARGET), 1);
    fc_destroy(c);
}

/* The target still sees the source's row `moving` then. */
static void abort_leaves_a_child_alone_that_has_just_arrived(void **state)
{
    (void)state;
    const char *why;
    struct fake_cluster *c = begin(2, "", "c");
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, "c", "n1"), 1000), 0);
    fc_settle(c);
    struct fake_hub *target = fc_hub(c, TARGET);
    uint64_t arrived = target->hub.cluster->moves.moved_in;
    c->pipes[TARGET][SOURCE].stream_ms = 500;
    struct ph_op *pin = fc_pin(c, SOURCE, "c", "n2");
    while (target->hub.cluster->moves.moved_in == arrived)
        fc_run(c, 1);
    fc_run(c, 200);
    assert_int_equal(ph_cluster_retry_or_abort(&target->hub, fake_child(target, "c"), true, &why),
                     PH_EREFUSED);
    assert_int_equal(fc_wait(c, pin, 2000), 0);
    fc_destroy(c);
}

/* They change nothing on a node that is alone, so they do not count when it joins. */
static void idle_undrain_and_resume_undo_nothing(void **state)
{
    (void)state;
    struct fake_cluster *c = begin(3, "", "a-[1..30]");
    fc_split(c, 1u << THIRD);
    fc_run(c, 5000);
    assert_int_equal(fc_wait(c, fc_drain(c, SOURCE, "n2", true), 5000), 0);
    assert_int_equal(fc_wait(c, fc_moves(c, SOURCE, PH_MOVES_PAUSE), 5000), 0);
    uint64_t entries = ph_directory_entries(c->nodes[THIRD]->directory);
    assert_int_equal(fc_wait(c, fc_drain(c, THIRD, "n2", false), 5000), 0);
    assert_int_equal(fc_wait(c, fc_moves(c, THIRD, PH_MOVES_RESUME), 5000), 0);
    fc_run(c, 100);
    assert_int_equal(ph_directory_entries(c->nodes[THIRD]->directory), entries);
    fc_heal(c);
    fc_run(c, 5000);
    for (unsigned node = 0; node < 3; node++) {
        assert_int_equal(fc_hub(c, node)->hub.cluster->moves.order, PH_MOVES_PAUSE);
        assert_true(ph_drain_holds_rcu(c->nodes[node]->directory, "n2"));
    }
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(limit_in_flight_gives_way_on_an_ending_node),
        cmocka_unit_test(pinned_children_go_before_a_throttled_drain),
        cmocka_unit_test(second_drain_keeps_a_deadline_that_has_passed),
        cmocka_unit_test(children_that_stay_were_not_forced),
        cmocka_unit_test(children_after_a_stop_amid_moves_are_new),
        cmocka_unit_test(drain_outlives_the_node_that_was_asked),
        cmocka_unit_test(drain_fails_when_its_last_target_is_lost),
        cmocka_unit_test(drain_outlasts_short_restarts_of_its_target),
        cmocka_unit_test(drain_fails_when_the_quorum_is_lost),
        cmocka_unit_test(deadline_of_a_drain_outlasts_a_short_fence),
        cmocka_unit_test(pin_to_the_source_waits_for_a_paused_child),
        cmocka_unit_test(pin_to_the_source_spares_a_running_child),
        cmocka_unit_test(repeated_pin_tries_a_failed_target_again),
        cmocka_unit_test(pins_in_quick_succession_try_once),
        cmocka_unit_test(drain_does_not_fail_a_replacement_by_a_job),
        cmocka_unit_test(forgotten_standby_does_not_hold_up_the_next_move),
        cmocka_unit_test(forgotten_standby_ends_in_the_next_session),
        cmocka_unit_test(target_lists_the_moves_off_a_restarted_node),
        cmocka_unit_test(abort_leaves_a_child_alone_that_has_just_arrived),
        cmocka_unit_test(idle_undrain_and_resume_undo_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
