/* Copies of large states take turns on a slow link: see move_turns.h. */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "engine/cluster/move_copy.h"

#define COPIED "migration=hot hot.precopy=100K "

enum { SOURCE, TARGET };
enum { COPY_MS = 6000, RATE = 500, STATE_BYTES = COPY_MS * RATE };

static struct ph_cluster *half(struct fake_cluster *c, unsigned node)
{
    return fc_hub(c, node)->hub.cluster;
}

/* The children run on the source. Its link to the target is slow. */
static struct fake_cluster *create_with(unsigned nodes, const char *options, const char *ids)
{
    struct fake_cluster *c = fc_create_settled(nodes, options);
    fc_start(c, SOURCE, ids);
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, ids, "n1"), 1000), 0);
    fc_settle(c);
    c->ballast = STATE_BYTES;
    c->pipes[SOURCE][TARGET].rate = RATE;
    return c;
}

static struct fake_cluster *create(unsigned nodes, const char *ids)
{
    return create_with(nodes, COPIED, ids);
}

/* Nothing is left of any turn. */
static void end(struct fake_cluster *c)
{
    const struct ph_turns *turns = &ph_member_by_name(half(c, SOURCE), "n2")->turns;
    fc_run(c, 20);
    assert_int_equal(turns->bytes + turns->unsent, 0);
    assert_false(ph_wheel_is_armed(&half(c, SOURCE)->moves.turns_look.timer));
    fc_destroy(c);
}

/* As the copies of other sources would. */
static void fill_target(struct fake_cluster *c)
{
    half(c, TARGET)->moves.copies_bytes += PH_COPIES_BYTES_MAX;
}

static void free_target(struct fake_cluster *c)
{
    half(c, TARGET)->moves.copies_bytes -= PH_COPIES_BYTES_MAX;
}

static unsigned count_in(struct fake_cluster *c, enum ph_move_phase phase)
{
    unsigned count = 0;
    for (const struct ph_transfer *move = half(c, SOURCE)->moves.first; move; move = move->next)
        count += move->phase == phase;
    return count;
}

static enum ph_copy_stage stage_of(struct fake_cluster *c, const char *id)
{
    const struct ph_child *child = fake_child(fc_hub(c, SOURCE), id);
    return (enum ph_copy_stage)ph_entry_rare(ph_child_entry(child))->copy_stage;
}

/* Did it arrive after a copy, from which it did not differ? */
static bool came_unchanged(struct fake_cluster *c, const char *id)
{
    const struct fake_record *record = fake_last(fc_hub(c, TARGET), "child_moved", id);
    return record && strstr(record->text, ", 0 of them after its copy");
}

/* The copy of "first" is on its way, and "second" is in line. Returns the request for that. */
static struct ph_op *line_up(struct fake_cluster *c)
{
    (void)fc_pin(c, SOURCE, "first", "n2");
    fc_run(c, 50);
    struct ph_op *pin = fc_pin(c, SOURCE, "second", "n2");
    fc_run(c, 950);
    assert_int_equal(stage_of(c, "first"), PH_COPY_GOING);
    assert_int_equal(stage_of(c, "second"), PH_COPY_IN_LINE);
    return pin;
}

/* The link is never idle, and only those that have waited are saved once more. */
static void copies_go_one_after_the_other(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "a-[1..5]");
    struct ph_op *pin = fc_pin(c, SOURCE, "a-[1..5]", "n2");
    for (unsigned ms = 0; !ph_op_is_done(pin); ms += 100) {
        assert_in_range(ms, 0, 5 * COPY_MS + 1000);
        fc_run(c, 100);
        assert_in_range(count_in(c, PH_MOVE_COPYING), 0, 2);
    }
    assert_int_equal(fc_local(c, TARGET), 5);
    assert_int_equal(c->nodes[SOURCE]->copies, 5 + 4);
    assert_int_equal(half(c, SOURCE)->moves.aborts, 0);
    end(c);
}

/* It is not sent during the pause. The state that was dropped takes no memory meanwhile. */
static void what_changes_in_line_goes_with_the_copy(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "first second");
    struct ph_op *pin = line_up(c);
    fc_send(c, SOURCE, "second", "change");
    fc_run(c, 10);
    assert_int_equal(fc_heard(c, "second", "change"), 1);
    assert_in_range(half(c, SOURCE)->moves.bytes, STATE_BYTES / 2, 3 * STATE_BYTES / 2);
    assert_int_equal(fc_wait(c, pin, 2 * (uint64_t)COPY_MS), 0);
    assert_true(came_unchanged(c, "second"));
    end(c);
}

/* It has no copy, or one that takes a moment. */
static void small_state_passes_the_line(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "first second small copied");
    c->ballast = 2 * (size_t)STATE_BYTES;
    struct ph_op *pin = line_up(c);
    fc_hub(c, SOURCE)->hub.options.hot_precopy = PH_BLOCK_BYTES;
    c->ballast = 0;
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, "small", "n2"), 1500), 0);
    c->ballast = 2 * (size_t)PH_BLOCK_BYTES;
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, "copied", "n2"), 3000), 0);
    assert_true(came_unchanged(c, "copied"));
    assert_int_equal(stage_of(c, "second"), PH_COPY_IN_LINE);
    c->ballast = 2 * (size_t)STATE_BYTES;
    assert_int_equal(fc_wait(c, pin, 4 * (uint64_t)COPY_MS), 0);
    end(c);
}

/* The link claims to take any amount, but each answer is late. */
static void rate_of_the_copies_counts(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "first second");
    c->pipes[SOURCE][TARGET].rate = 0;
    c->pipes[TARGET][SOURCE].stream_ms = 1000;
    c->ballast = 2 * (size_t)STATE_BYTES;
    (void)fc_pin(c, SOURCE, "first", "n2");
    fc_run(c, 2100);
    struct ph_op *pin = fc_pin(c, SOURCE, "second", "n2");
    fc_run(c, 1100);
    assert_int_equal(stage_of(c, "second"), PH_COPY_IN_LINE);
    assert_int_equal(fc_wait(c, pin, 30000), 0);
    end(c);
}

/* The same when all begin at once, as on a link that was idle: no rate of copies is known yet. */
static void first_copy_shows_the_rate_before_others_begin(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "a-[1..4]");
    c->pipes[SOURCE][TARGET].rate = 0;
    c->pipes[TARGET][SOURCE].stream_ms = 1000;
    c->ballast = 2 * (size_t)STATE_BYTES;
    struct ph_op *pin = fc_pin(c, SOURCE, "a-[1..4]", "n2");
    fc_run(c, 3100);
    assert_int_equal(count_in(c, PH_MOVE_COPYING), 1);
    assert_int_equal(fc_wait(c, pin, 60000), 0);
    end(c);
}

/* A fast link is not left idle until a lap has been measured. */
static void fast_link_soon_gets_all_copies(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "a-[1..8]");
    c->pipes[SOURCE][TARGET].rate = 0;
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, "a-[1..8]", "n2"), 50), 0);
    end(c);
}

/* They need no turn while the first copy is still slow, and are saved for their copy only once. */
static void small_states_do_not_wait_for_the_rate(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "a-[1..30]");
    c->pipes[SOURCE][TARGET].rate = 0;
    c->pipes[TARGET][SOURCE].stream_ms = 100;
    c->ballast = 200000;
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, "a-[1..30]", "n2"), 2000), 0);
    assert_int_equal(c->nodes[SOURCE]->copies, 30);
    end(c);
}

/* The link has time for two, but the target has room for one. It is not asked in vain. */
static void copy_waits_until_the_one_before_has_left_room(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "first second third");
    c->ballast = PH_COPIES_BYTES_MAX / 2 + 100000;
    c->pipes[SOURCE][TARGET].rate = 25000;
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, "first second third", "n2"), 4500), 0);
    assert_true(came_unchanged(c, "first") && came_unchanged(c, "second") &&
                came_unchanged(c, "third"));
    assert_int_equal(c->nodes[SOURCE]->copies, 3 + 2);
    end(c);
}

/* Copies of other sources fill it. The tries are few, and keep all standby instances waiting. */
static void full_target_is_waited_for(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "a-[1..12]");
    c->ballast = STATE_BYTES / 4;
    c->pipes[SOURCE][TARGET].rate = RATE / 8;
    fill_target(c);
    struct ph_op *pin = fc_pin(c, SOURCE, "a-[1..12]", "n2");
    fc_run(c, 45000);
    assert_int_equal(count_in(c, PH_MOVE_PREPARING), 12);
    assert_in_range(c->nodes[SOURCE]->copies, 12 + 10, 12 + 15);
    free_target(c);
    c->pipes[SOURCE][TARGET].rate = RATE;
    assert_int_equal(fc_wait(c, pin, 5000 + 3 * (uint64_t)COPY_MS), 0);
    assert_true(came_unchanged(c, "a-1") && came_unchanged(c, "a-12"));
    assert_int_equal(half(c, SOURCE)->moves.aborts, 0);
    end(c);
}

/* The link would take several at once. Afterwards it gets them again. */
static void one_copy_at_a_time_tries_a_full_target(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "a-[1..6]");
    c->ballast = STATE_BYTES / 6;
    fill_target(c);
    (void)fc_pin(c, SOURCE, "a-[1..6]", "n2");
    fc_run(c, 500);
    size_t copies = c->nodes[SOURCE]->copies;
    fc_run(c, 3000);
    assert_in_range(c->nodes[SOURCE]->copies - copies, 1, 2);
    free_target(c);
    for (unsigned ms = 0; count_in(c, PH_MOVE_COPYING) < 2; ms += 10) {
        assert_in_range(ms, 0, 5000);
        fc_run(c, 10);
    }
    fc_destroy(c);
}

/* The state goes whole after four times the time that it needs. */
static void full_target_is_not_waited_for_without_end(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "a");
    fill_target(c);
    struct ph_op *pin = fc_pin(c, SOURCE, "a", "n2");
    fc_run(c, 4 * (uint64_t)COPY_MS - 100);
    assert_int_equal(stage_of(c, "a"), PH_COPY_IN_LINE);
    assert_int_equal(fc_wait(c, pin, 4500 + COPY_MS), 0);
    end(c);
}

/* Its link is never idle, also if it has waited for the target before. */
static void node_that_leaves_waits_for_no_room(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "a-[1..4]");
    c->ballast = STATE_BYTES / 3;
    fill_target(c);
    (void)fc_pin(c, SOURCE, "a-[1..4]", "n2");
    fc_run(c, 4500);
    assert_int_equal(count_in(c, PH_MOVE_PREPARING), 4);
    assert_int_equal(fc_wait(c, fc_leave(c, SOURCE), 4 * COPY_MS / 3 + 1000), 0);
    assert_int_equal(fc_local(c, TARGET), 4);
    fc_destroy(c);
}

/* They would have standby instances all the time. */
static void no_hot_move_begins_behind_a_long_line(void **state)
{
    (void)state;
    struct fake_cluster *c = create(3, "a-[1..30] cold other");
    fc_hub(c, SOURCE)->hub.options.move_rate = 5;
    (void)fc_pin(c, SOURCE, "a-[1..30]", "n2");
    fc_run(c, 9000);
    assert_in_range(half(c, SOURCE)->moves.out, 9, 12);
    c->ballast = 0;
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, "other", "n3"), 250), 0);
    (void)fc_pin_mode(c, SOURCE, "cold", "n2", PH_MOVE_COLD);
    fc_run(c, 1500);
    assert_null(fake_child(fc_hub(c, SOURCE), "cold"));
    fc_destroy(c);
}

/* The copy under way ends. A child that an operator has sent there is not held. */
static void pause_ends_the_line(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "a-[1..6]");
    (void)fc_drain(c, SOURCE, "n1", true);
    fc_run(c, 1000);
    assert_int_equal(count_in(c, PH_MOVE_PREPARING), 5);
    assert_int_equal(stage_of(c, "a-1"), PH_COPY_IN_LINE);
    (void)fc_pin(c, SOURCE, "a-1", "n2");
    assert_int_equal(fc_wait(c, fc_moves(c, TARGET, PH_MOVES_PAUSE), 1000), 0);
    fc_run(c, 4 * (uint64_t)COPY_MS);
    assert_int_equal(fc_local(c, TARGET), 2);
    assert_int_equal(fc_where(c, "a-1"), TARGET);
    assert_int_equal(fake_count_records(fc_hub(c, SOURCE), "move_aborted"), 4);
    assert_int_equal(half(c, SOURCE)->moves.out + half(c, TARGET)->moves.in, 0);
    (void)fc_moves(c, TARGET, PH_MOVES_RESUME);
    fc_run(c, 4 * (uint64_t)COPY_MS + 1000);
    assert_int_equal(fc_local(c, TARGET), 6);
    end(c);
}

/* No child arrives for far longer than a standby instance waits otherwise. */
static void standby_waits_behind_a_long_copy(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "first second");
    struct ph_op *pin = line_up(c);
    c->pipes[SOURCE][TARGET].rate = RATE / 8;
    assert_int_equal(fc_wait(c, pin, 17 * (uint64_t)COPY_MS), 0);
    assert_int_equal(half(c, SOURCE)->moves.aborts, 0);
    end(c);
}

/* Neither its copy nor its turn is waited for. */
static void child_goes_elsewhere_at_once(void **state)
{
    (void)state;
    struct fake_cluster *c = create(3, "first second");
    (void)line_up(c);
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, "second", "n1"), 100), 0);
    assert_int_equal(stage_of(c, "second"), PH_COPY_NONE);
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, "first", "n3"), 100), 0);
    assert_int_equal(half(c, SOURCE)->moves.out, 0);
    end(c);
}

/* Its turn ends with hot.state_timeout. */
static void stuck_save_does_not_hold_the_line(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "first second third");
    (void)line_up(c);
    struct ph_op *pin = fc_pin(c, SOURCE, "third", "n2");
    c->nodes[SOURCE]->lazy = "second";
    assert_int_equal(fc_wait(c, pin, 2 * (uint64_t)COPY_MS + 2000), 0);
    assert_int_equal(count_in(c, PH_MOVE_SAVING), 1);
    end(c);
}

/* The operator has said how long it may take. The target has no room, so the states go whole. */
static void overdue_drain_takes_no_turns(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "a-[1..3]");
    fill_target(c);
    (void)fc_drain_within(c, SOURCE, "n1", 5000);
    fc_run(c, 4900);
    assert_int_equal(count_in(c, PH_MOVE_PREPARING), 3);
    fc_run(c, 500);
    assert_int_equal(count_in(c, PH_MOVE_SENT), 3);
    free_target(c);
    fc_run(c, 3 * (uint64_t)COPY_MS + 1000);
    assert_int_equal(fc_local(c, TARGET), 3);
    end(c);
}

/* None of them is started anew. */
static void children_in_line_outlive_their_target(void **state)
{
    (void)state;
    struct fake_cluster *c = create(2, "first second");
    size_t starts = c->nodes[SOURCE]->starts;
    (void)line_up(c);
    fc_kill(c, TARGET, false);
    fc_run(c, 5000);
    fc_settle(c);
    assert_int_equal(fc_local(c, SOURCE), 2);
    assert_int_equal(c->nodes[SOURCE]->starts, starts);
    assert_int_equal(stage_of(c, "first") | stage_of(c, "second"), PH_COPY_NONE);
    assert_string_equal(fake_last(fc_hub(c, SOURCE), "move_aborted", "second")->text,
                        "to n2: the node was lost");
    end(c);
}

/* The others take its children over, and their standby instances do not get in the way. */
static void fence_ends_the_line(void **state)
{
    (void)state;
    struct fake_cluster *c =
        create_with(3, COPIED "partition=majority hot.retention=1ms", "first second");
    (void)line_up(c);
    fc_split(c, 1u << SOURCE);
    fc_run(c, 15000);
    assert_int_equal(half(c, SOURCE)->moves.out, 0);
    assert_int_equal(fc_where(c, "first"), TARGET);
    assert_int_equal(fc_where(c, "second"), TARGET);
    fc_heal(c);
    fc_settle(c);
    fc_assert_at_rest(c);
    end(c);
}

/* It has stood by in vain, and is a replica again without a new start. */
static void replica_outlives_its_place_in_line(void **state)
{
    (void)state;
    struct fake_cluster *c =
        create_with(2, COPIED "redundancy=replica replica.model=active_passive", "first second");
    size_t starts = c->nodes[TARGET]->starts;
    (void)line_up(c);
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, "second", "n1"), 1000), 0);
    fc_run(c, COPY_MS);
    fc_settle(c);
    assert_true(came_unchanged(c, "first"));
    assert_int_equal(fc_replicas(c, "second", false), 1u << TARGET);
    assert_int_equal(c->nodes[TARGET]->starts, starts);
    end(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(copies_go_one_after_the_other),
        cmocka_unit_test(what_changes_in_line_goes_with_the_copy),
        cmocka_unit_test(small_state_passes_the_line),
        cmocka_unit_test(rate_of_the_copies_counts),
        cmocka_unit_test(first_copy_shows_the_rate_before_others_begin),
        cmocka_unit_test(fast_link_soon_gets_all_copies),
        cmocka_unit_test(small_states_do_not_wait_for_the_rate),
        cmocka_unit_test(copy_waits_until_the_one_before_has_left_room),
        cmocka_unit_test(full_target_is_waited_for),
        cmocka_unit_test(one_copy_at_a_time_tries_a_full_target),
        cmocka_unit_test(full_target_is_not_waited_for_without_end),
        cmocka_unit_test(node_that_leaves_waits_for_no_room),
        cmocka_unit_test(no_hot_move_begins_behind_a_long_line),
        cmocka_unit_test(pause_ends_the_line),
        cmocka_unit_test(standby_waits_behind_a_long_copy),
        cmocka_unit_test(child_goes_elsewhere_at_once),
        cmocka_unit_test(stuck_save_does_not_hold_the_line),
        cmocka_unit_test(overdue_drain_takes_no_turns),
        cmocka_unit_test(children_in_line_outlive_their_target),
        cmocka_unit_test(fence_ends_the_line),
        cmocka_unit_test(replica_outlives_its_place_in_line),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
