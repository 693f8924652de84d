/* Mass moves of large states over a slow link: see move_pacing.h. */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "engine/base/base.h"
#include "engine/cluster/move_copy.h"

enum { SOURCE, TARGET };
enum { STATE_MS = 50, RATE = 1000, STATE_BYTES = STATE_MS * RATE };

static struct ph_move_desk *desk(struct fake_cluster *c)
{
    return &fc_hub(c, SOURCE)->hub.cluster->moves;
}

/* The children run on the source, which has saved none yet. Its link to the target is slow. */
static struct fake_cluster *create(unsigned nodes, const char *options, const char *ids)
{
    struct fake_cluster *c = fc_create_settled(nodes, options);
    fc_start(c, SOURCE, ids);
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, ids, "n1"), 1000), 0);
    fc_settle(c);
    assert_in_range(desk(c)->state_bytes, 0, 100);
    c->ballast = STATE_BYTES;
    c->pipes[SOURCE][TARGET].rate = RATE;
    return c;
}

static unsigned count_paused(struct fake_cluster *c)
{
    unsigned count = 0;
    for (const struct ph_transfer *move = desk(c)->first; move; move = move->next)
        count += move->phase == PH_MOVE_SAVING || move->phase == PH_MOVE_SENT;
    return count;
}

/* Also the first ones, whose size is not known. The link is never idle, though. */
static void children_run_until_the_link_has_time(void **state)
{
    (void)state;
    static const char *const modes[] = {"migration=cold", "migration=hot"};
    for (unsigned i = 0; i < PH_COUNT_OF(modes); i++) {
        struct fake_cluster *c = create(2, modes[i], "a-[1..100]");
        struct ph_op *pin = fc_pin(c, SOURCE, "a-[1..100]", "n2");
        for (unsigned ms = 0; !ph_op_is_done(pin); ms += 10) {
            assert_in_range(ms, 0, 105 * STATE_MS);
            fc_run(c, 10);
            assert_in_range(count_paused(c), 0, 4);
        }
        assert_int_equal(fc_local(c, TARGET), 100);
        assert_int_equal(desk(c)->aborts, 0);
        fc_destroy(c);
    }
}

/* All states together take five seconds. */
static void message_waits_behind_few_states(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "", "a-[1..100] there");
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, "there", "n2"), 1000), 0);
    (void)fc_pin(c, SOURCE, "a-[1..100]", "n2");
    for (unsigned i = 1; i <= 10; i++) {
        fc_send(c, SOURCE, "there", "hello");
        fc_run(c, 5 * (uint64_t)STATE_MS);
        assert_int_equal(fc_heard(c, "there", "hello"), i);
    }
    fc_destroy(c);
}

/* Two full pieces of each would be a queue of five seconds. The link is never idle, though. */
static void message_waits_behind_few_pieces_of_copies(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "migration=hot hot.precopy=1M", "a-[1..10] there");
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, "there", "n2"), 1000), 0);
    c->ballast = 30 * (size_t)STATE_BYTES;
    struct ph_op *pin = fc_pin(c, SOURCE, "a-[1..10]", "n2");
    for (unsigned i = 1; i <= 15; i++) {
        fc_send(c, SOURCE, "there", "hello");
        fc_run(c, 1000);
        assert_int_equal(fc_heard(c, "there", "hello"), i);
    }
    assert_int_equal(fc_wait(c, pin, 1000), 0);
    fc_destroy(c);
}

/* They have grown while it was fast. */
static void pieces_shrink_when_the_link_slows_down(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "migration=hot", "a");
    c->ballast = 200 * (size_t)STATE_BYTES;
    c->pipes[SOURCE][TARGET].rate = 20 * RATE;
    (void)fc_pin(c, SOURCE, "a", "n2");
    fc_run(c, 100);
    assert_int_equal(desk(c)->first->copy->piece_bytes, PH_MOVE_PIECE_MAX / 2);
    c->pipes[SOURCE][TARGET].rate = RATE / 4;
    fc_run(c, 6000);
    assert_in_range(desk(c)->first->copy->piece_bytes, 1, PH_MOVE_PIECE_MAX / 4);
    fc_destroy(c);
}

/* The moves that are parked for the slow target were ready first. */
static void other_target_does_not_wait(void **state)
{
    (void)state;
    struct fake_cluster *c = create(3, "migration=hot", "a-[1..60] b-[1..60]");
    (void)fc_pin(c, SOURCE, "a-[1..60]", "n2");
    fc_run(c, 100);
    assert_false(cds_list_empty(&desk(c)->pacer.parked));
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, "b-[1..60]", "n3"), 50), 0);
    assert_in_range(count_paused(c), 1, 4);
    fc_destroy(c);
}

/* None of them is stopped for a target that is gone. */
static void parked_children_outlive_their_target(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "migration=hot", "a-[1..60]");
    size_t starts = c->nodes[SOURCE]->starts;
    (void)fc_pin(c, SOURCE, "a-[1..60]", "n2");
    fc_run(c, 20);
    fc_kill(c, TARGET, false);
    fc_run(c, 5000);
    fc_settle(c);
    assert_int_equal(fc_local(c, SOURCE), 60);
    assert_in_range(c->nodes[SOURCE]->starts - starts, 1, 4);
    fc_destroy(c);
}

/* The link stays full, but nothing waits for it any more. */
static void hub_stops_looking_at_a_full_link(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "migration=hot", "a-[1..20]");
    c->ballast = 20 * (size_t)STATE_BYTES;
    (void)fc_pin(c, SOURCE, "a-[1..20]", "n2");
    fc_run(c, 20);
    assert_true(ph_wheel_is_armed(&desk(c)->pacer.look.timer));
    (void)fake_stop(fc_hub(c, SOURCE), "a-[1..20]");
    fc_run(c, 20);
    assert_false(ph_wheel_is_armed(&desk(c)->pacer.look.timer));
    fc_destroy(c);
}

/* It is expected to fill all the headroom, but never ends. */
static void stuck_save_holds_others_only_briefly(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "", "first stuck next");
    c->ballast = 4 * (size_t)STATE_BYTES;
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, "first", "n2"), 1000), 0);
    c->nodes[SOURCE]->lazy = "stuck";
    (void)fc_pin(c, SOURCE, "stuck", "n2");
    fc_run(c, 1);
    struct ph_op *pin = fc_pin(c, SOURCE, "next", "n2");
    fc_run(c, 50);
    assert_int_equal(count_paused(c), 1);
    assert_int_equal(fc_wait(c, pin, 400), 0);
    fc_destroy(c);
}

/* Each state is expected to fill the headroom, but is far smaller. */
static void link_is_asked_again_when_a_save_has_ended(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "", "first a-[1..20]");
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, "first", "n2"), 1000), 0);
    desk(c)->state_bytes = PH_IN_TRANSIT_MAX / 2;
    c->pipes[SOURCE][TARGET].rate = 2 * STATE_BYTES;
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, "a-[1..20]", "n2"), 10), 0);
    fc_destroy(c);
}

/* The link never has headroom, and each answer takes long. States get a quarter of its rate, also
 * for the two seconds before. */
static void moves_have_a_share_amid_a_flood(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "", "a-[1..100]");
    c->pipes[SOURCE][TARGET].flood = 1024 * 1024;
    c->pipes[TARGET][SOURCE].stream_ms = 1000;
    (void)fc_pin(c, SOURCE, "a-[1..100]", "n2");
    fc_run(c, 8000);
    assert_in_range(fc_local(c, TARGET), 10000 / 4 / STATE_MS - 2, 10000 / 4 / STATE_MS + 2);
    fc_destroy(c);
}

/* Its share would carry far more than full pieces do. */
static void copy_keeps_its_pieces_amid_a_flood(void **state)
{
    (void)state;
    enum { TRIP_MS = 300, PIECES = 32 };
    struct fake_cluster *c = create(2, "migration=hot", "a");
    c->ballast = PIECES * (size_t)PH_MOVE_PIECE_MAX / 2;
    c->pipes[SOURCE][TARGET].rate = 20 * RATE;
    c->pipes[SOURCE][TARGET].flood = 4 * 1024 * 1024;
    c->pipes[TARGET][SOURCE].stream_ms = TRIP_MS;
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, "a", "n2"), PIECES * (uint64_t)TRIP_MS), 0);
    fc_destroy(c);
}

/* They have not waited for their share, and a later state does not wait for it either. */
static void small_states_leave_no_debt(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "", "a-[1..1000] b-[1..2]");
    c->ballast = 3000;
    c->pipes[SOURCE][TARGET].flood = 1024 * 1024;
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, "a-[1..1000]", "n2"), 5000), 0);
    c->ballast = STATE_BYTES;
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, "b-1", "n2"), 2 * (uint64_t)STATE_MS), 0);
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, "b-2", "n2"), 5 * (uint64_t)STATE_MS), 0);
    fc_destroy(c);
}

/* The copies end together, and much of each state has changed meanwhile. */
static void last_saves_after_copies_take_turns(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "migration=hot hot.precopy=100K", "a-[0..9]");
    c->ballast = 10 * (size_t)STATE_BYTES;
    struct ph_op *pin = fc_pin(c, SOURCE, "a-[0..9]", "n2");
    for (unsigned turn = 0; !ph_op_is_done(pin); turn++) {
        const char id[] = {'a', '-', (char)('0' + turn % 10), '\0'};
        assert_in_range(turn, 0, 1500);
        fc_send(c, SOURCE, id, "change");
        fc_run(c, 10);
        assert_in_range(count_paused(c), 0, 2);
    }
    assert_int_equal(desk(c)->aborts, 0);
    fc_destroy(c);
}

/* Its first save has used up the room of the workers, and the last one is no longer a copy. */
static void copy_ends_after_handover_was_switched_off(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "migration=hot hot.precopy=1K", "a");
    c->ballast = 20 * (size_t)STATE_BYTES;
    struct ph_op *pin = fc_pin(c, SOURCE, "a", "n2");
    fc_run(c, 100);
    assert_int_equal(desk(c)->first->phase, PH_MOVE_COPYING);
    fc_hub(c, SOURCE)->hub.options.hot_handover = false;
    assert_int_equal(fc_wait(c, pin, 2000), 0);
    fc_destroy(c);
}

/* No worker can refuse their saves. */
static void few_processes_are_asked_before_a_size_is_known(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "", "a-[1..40]");
    fc_replace_by_programs(c, SOURCE, "a-[1..40]");
    c->nodes[SOURCE]->busy = true;
    fc_run(c, 1000);
    (void)fc_pin(c, SOURCE, "a-[1..40]", "n2");
    fc_run(c, 50);
    assert_int_equal(count_paused(c), 1);
    fc_run(c, 1000);
    assert_in_range(count_paused(c), 9, 11);
    fc_destroy(c);
}

/* Then they count with that size. */
static void more_processes_are_asked_once_a_size_is_known(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "", "first a-[1..40]");
    c->ballast = 0;
    fc_replace_by_programs(c, SOURCE, "first a-[1..40]");
    fc_run(c, 1000);
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, "first", "n2"), 100), 0);
    desk(c)->state_bytes = PH_IN_TRANSIT_UNIT;
    c->nodes[SOURCE]->busy = true;
    (void)fc_pin(c, SOURCE, "a-[1..40]", "n2");
    fc_run(c, 50);
    assert_in_range(count_paused(c), 20, 40);
    fc_destroy(c);
}

/* The operator has said how long it may take. */
static void overdue_drain_is_not_paced(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "", "a-[1..40]");
    (void)fc_drain_within(c, SOURCE, "n1", 300);
    fc_run(c, 250);
    assert_in_range(count_paused(c), 1, 4);
    fc_run(c, 100);
    assert_in_range(count_paused(c), 30, 40);
    fc_destroy(c);
}

/* For module children that is after a quarter of shutdown.timeout. The link has stalled. */
static void node_that_leaves_does_not_wait_to_the_end(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "shutdown.timeout=4s migration=hot", "a-[1..40]");
    (void)fc_leave(c, SOURCE);
    fc_run(c, 100);
    c->pipes[SOURCE][TARGET].rate = 1;
    fc_run(c, 800);
    assert_in_range(count_paused(c), 1, 4);
    fc_run(c, 200);
    assert_int_equal(count_paused(c), desk(c)->out);
    fc_destroy(c);
}

/* They may need all of its time to end. */
static void node_that_leaves_paces_no_processes(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "", "a-[1..40]");
    fc_replace_by_programs(c, SOURCE, "a-[1..40]");
    (void)fc_leave(c, SOURCE);
    fc_run(c, 100);
    assert_in_range(count_paused(c), 37, 40);
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(children_run_until_the_link_has_time),
        cmocka_unit_test(message_waits_behind_few_states),
        cmocka_unit_test(message_waits_behind_few_pieces_of_copies),
        cmocka_unit_test(pieces_shrink_when_the_link_slows_down),
        cmocka_unit_test(other_target_does_not_wait),
        cmocka_unit_test(parked_children_outlive_their_target),
        cmocka_unit_test(hub_stops_looking_at_a_full_link),
        cmocka_unit_test(stuck_save_holds_others_only_briefly),
        cmocka_unit_test(link_is_asked_again_when_a_save_has_ended),
        cmocka_unit_test(moves_have_a_share_amid_a_flood),
        cmocka_unit_test(copy_keeps_its_pieces_amid_a_flood),
        cmocka_unit_test(small_states_leave_no_debt),
        cmocka_unit_test(last_saves_after_copies_take_turns),
        cmocka_unit_test(copy_ends_after_handover_was_switched_off),
        cmocka_unit_test(few_processes_are_asked_before_a_size_is_known),
        cmocka_unit_test(more_processes_are_asked_once_a_size_is_known),
        cmocka_unit_test(overdue_drain_is_not_paced),
        cmocka_unit_test(node_that_leaves_does_not_wait_to_the_end),
        cmocka_unit_test(node_that_leaves_paces_no_processes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
