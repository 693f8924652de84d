/* Two living instances of one child meet: which one stays. */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/alloc.h"
#include "engine/base/extras.h"
#include "engine/base/op.h"
#include "engine/child/saved_state.h"

static int set_up(void **state)
{
    *state = fc_create_settled(3, "");
    return 0;
}

static int tear_down(void **state)
{
    fc_destroy(*state);
    return 0;
}

/* A child of n1 runs there, and was begun anew by n2 or n3, which were cut off from n1. */
static void double_one(struct fake_cluster *c, char id[16])
{
    fc_start_one(c, id);
    fc_split(c, 1);
    fc_run(c, 10000);
    assert_int_equal(fc_where(c, id), FC_DOUBLED);
}

static const struct fc_kid *kid_of(struct fake_cluster *c, unsigned node, const char *id)
{
    return ph_child_tail(fake_child(fc_hub(c, node), id));
}

static unsigned other_node(struct fake_cluster *c, const char *id)
{
    return fake_child(fc_hub(c, 1), id) ? 1 : 2;
}

/* The instance that was there before the cut goes on, without a restart, and keeps its work. It is
 * told its new epoch. */
static void elder_goes_on(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    double_one(c, id);
    uint64_t starts = fc_starts(c);
    fc_heal(c);
    fc_settle(c);
    assert_int_equal(fc_where(c, id), 0);
    assert_string_equal(fc_state(c, id), "born n1");
    assert_int_equal(fc_starts(c), starts);
    assert_int_equal(kid_of(c, 0, id)->renewals, 1);
    fc_assert_listed_everywhere(c, id);
}

/* So does one that has moved since it began: its age goes with it. */
static void age_goes_with_a_move(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    fc_start_one(c, id);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, id, "n3"), 5000), 0);
    fc_settle(c);
    fc_split(c, 1 << 2);
    fc_run(c, 4000);
    assert_int_equal(fc_where(c, id), FC_DOUBLED);
    fc_heal(c);
    fc_settle(c);
    assert_string_equal(fc_state(c, id), "born n1 n3");
}

/* A child of n1 has moved hot to n3, and n1 retains its state. */
static void move_with_retention(struct fake_cluster *c, char id[16])
{
    fc_start_one(c, id);
    assert_int_equal(fc_wait(c, fc_pin_mode(c, 0, id, "n3", PH_MOVE_HOT), 5000), 0);
    fc_settle(c);
}

/* The elder crashes while a lock delays the join, and the row that says so is late. Its old row
 * must not end the other instance, which is the elder now. */
static void outdated_row_ends_no_instance(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    fc_start_one(c, id);
    fc_split(c, 1 << 2);
    fc_run(c, 10000);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, id, "n2"), 1000), 0); /* it has the higher epoch now */
    for (unsigned node = 0; node < 3; node++)
        fake_lock(fc_hub(c, node), "work", PH_PRIORITY_LOCKED, 60000);
    fc_heal(c);
    fc_run(c, 1000);
    c->pipes[1][2].full = true;
    fc_crash(c, 1, id);
    fc_run(c, 1000);
    for (unsigned node = 0; node < 3; node++)
        fake_unlock(fc_hub(c, node), "work");
    fc_run(c, 2000);
    c->pipes[1][2].full = false;
    fc_settle(c);
    assert_int_equal(strncmp(fc_state(c, id), "born n3", 7), 0);
}

/* The instance that begins with a retained state has work that one begun meanwhile lacks. */
static void retained_state_keeps_its_age(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    move_with_retention(c, id);
    fc_split(c, 1 << 1);
    fc_run(c, 4000);
    assert_int_equal(fc_where(c, id), FC_DOUBLED);
    fc_kill(c, 2, false);
    fc_run(c, 1000);
    fc_heal(c);
    fc_settle(c);
    assert_int_equal(strncmp(fc_state(c, id), "born n1", 7), 0);
}

/* It gives way to the instance that the state was moved to, which has worked on since. */
static void retained_state_yields_to_its_successor(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    move_with_retention(c, id);
    fc_split(c, 1 << 2);
    fc_run(c, 4000);
    assert_int_equal(fc_where(c, id), FC_DOUBLED);
    uint64_t starts = fc_starts(c);
    fc_heal(c);
    fc_settle(c);
    assert_string_equal(fc_state(c, id), "born n1 n3");
    assert_int_equal(fc_starts(c), starts);
}

/* Of three sides the eldest stays, and nobody gives way to one that gives way itself. */
static void eldest_of_three_goes_on(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    fc_start_one(c, id);
    fc_split(c, 1);
    fc_run(c, 10000);
    fc_split(c, 1 << other_node(c, id));
    fc_run(c, 10000);
    uint64_t starts = fc_starts(c);
    fc_heal(c);
    fc_settle(c);
    assert_string_equal(fc_state(c, id), "born n1");
    assert_int_equal(fc_starts(c), starts);
}

/* Somebody restarted the younger one: that is what operators saw last, and it stays. */
static void later_restart_wins(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    double_one(c, id);
    unsigned other = other_node(c, id);
    assert_int_equal(fc_wait(c, fake_restart(fc_hub(c, other), id), 1000), 0);
    fc_heal(c);
    fc_run(c, 1000);
    fc_settle(c);
    assert_int_equal(strncmp(fc_state(c, id), other == 1 ? "born n2" : "born n3", 7), 0);
}

/* Cuts off n3, which has the child, so that n1 takes it over. That instance gives way afterwards.
 */
static void assert_takeover_yields(struct fake_cluster *c, const char *id)
{
    fc_settle(c);
    fc_split(c, 1 << 2);
    fc_run(c, 10000);
    assert_non_null(fake_child(fc_hub(c, 0), id));
    fc_heal(c);
    fc_run(c, 1000);
    fc_settle(c);
    assert_int_equal(fake_count_records(fc_hub(c, 0), "child_duplicate"), 1);
    assert_int_equal(fake_count_records(fc_hub(c, 2), "child_duplicate"), 0);
}

/* A restart that the source of a move has refused does not let its later takeover win. */
static void restart_refused_by_a_source_does_not_count(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    fc_start_one(c, id);
    fc_run(c, 1000);
    c->nodes[2]->paused_ms = c->now_ms + 500;
    struct ph_op *move = fc_pin_mode(c, 0, id, "n3", PH_MOVE_COLD);
    fc_run(c, 50);
    assert_int_equal(fc_wait(c, fake_restart(fc_hub(c, 0), id), 100), PH_ESTOPPING);
    assert_int_equal(fc_wait(c, move, 5000), 0);
    assert_takeover_yields(c, id);
}

/* The same for the target, while the child starts there. */
static void restart_refused_by_a_target_does_not_count(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    fc_start_one(c, id);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, id, "n3"), 5000), 0);
    fc_run(c, 1000);
    c->nodes[0]->slow = true;
    struct ph_op *move = fc_pin_mode(c, 0, id, "n1", PH_MOVE_COLD);
    fc_run(c, 50);
    assert_int_equal(fc_wait(c, fake_restart(fc_hub(c, 0), id), 100), PH_ESTOPPING);
    c->nodes[0]->slow = false;
    fake_up(fc_hub(c, 0), id);
    assert_int_equal(fc_wait(c, move, 5000), 0);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, id, "n3"), 5000), 0);
    assert_takeover_yields(c, id);
}

/* One that was stopped and started again, or replaced, on one side stays like a restarted one. */
static void later_start_wins(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    double_one(c, id);
    unsigned other = other_node(c, id);
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, other), id), 1000), 0);
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, other), id, ""), 1000), 0);
    fc_heal(c);
    fc_settle(c);
    assert_int_equal(strncmp(fc_state(c, id), other == 1 ? "born n2" : "born n3", 7), 0);
}

/* n1 comes after a replacement and does not know of it, but its instance is younger than that. */
static void instance_of_a_newcomer_follows_earlier_starts(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    fc_start_one(c, id);
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 0), id), 1000), 0);
    fc_start(c, 0, id);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, id, "n2"), 5000), 0);
    fc_kill(c, 0, false);
    fc_begin(c, 0, "");
    fc_link_all(c);
    fc_settle(c);
    fc_kill(c, 1, false);
    fc_run_until_at(c, id, 0);
    fc_split(c, 1);
    fc_run(c, 10000);
    assert_int_equal(fc_where(c, id), FC_DOUBLED);
    fc_heal(c);
    fc_settle(c);
    assert_string_equal(fc_state(c, id), "born n1");
}

/* n1 would start a child that runs nowhere, and hears of the source long before the target. */
static void moved_child_gets_no_rival(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    fc_start_one(c, id);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, id, "n2"), 5000), 0);
    fc_settle(c);
    c->pipes[2][0].stream_ms = 400;
    assert_int_equal(fc_wait(c, fc_pin(c, 2, id, "n3"), 5000), 0);
    fc_run(c, 1000);
    assert_int_equal(c->doubled, 0);
    assert_string_equal(fc_state(c, id), "born n1 n2 n3");
}

/* The same after a cut, in which n1 saw a younger instance that has died with n3 since. */
static void moved_elder_gets_no_rival(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    fc_start_one(c, id);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, id, "n2"), 5000), 0);
    fc_split(c, 1 << 1);
    fc_run(c, 10000);
    assert_int_equal(fc_wait(c, fc_drain(c, 0, "n1", true), 5000), 0);
    fc_run(c, 100);
    fc_kill(c, 2, true);
    fc_heal(c);
    fc_run(c, 10000);
    assert_int_equal(fc_wait(c, fc_drain(c, 0, "n1", false), 5000), 0);
    fc_begin(c, 2, "");
    fc_link_all(c);
    fc_settle(c);
    assert_string_equal(fc_state(c, id), "born n1 n2");
    uint64_t starts = fc_starts(c);
    c->pipes[2][0].stream_ms = 400;
    assert_int_equal(fc_wait(c, fc_pin(c, 2, id, "n3"), 5000), 0);
    fc_run(c, 1000);
    assert_int_equal(fc_starts(c), starts + 1);
    assert_string_equal(fc_state(c, id), "born n1 n2 n3");
}

/* The same, but all that n1 still hears of the target was sent before the move. */
static void old_heartbeat_makes_no_rival(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "partition=majority");
    char id[16];
    fc_start_one(c, id);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, id, "n2"), 5000), 0);
    c->pipes[2][0].late_ms = 1000;
    fc_run(c, 5000);
    c->pipes[2][0].late_ms = 3300;
    fc_pin(c, 1, id, "n3");
    fc_run(c, 100);
    assert_int_equal(fc_where(c, id), 2);
    fc_run(c, 10000);
    assert_int_equal(c->doubled, 0);
    fc_destroy(c);
}

/* A stop of one side ends both. */
static void stop_ends_both(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    double_one(c, id);
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, other_node(c, id)), id), 1000), 0);
    fc_heal(c);
    fc_settle(c);
    assert_int_equal(fc_where(c, id), FC_NOWHERE);
}

/* An instance that crashed after the cut has lost its work: the one that lives on stays. */
static void one_that_crashed_is_young_again(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    double_one(c, id);
    fc_crash(c, 0, id);
    fc_run(c, 2000);
    assert_int_equal(fc_where(c, id), FC_DOUBLED);
    unsigned other = other_node(c, id);
    fc_heal(c);
    fc_settle(c);
    assert_int_equal(strncmp(fc_state(c, id), other == 1 ? "born n2" : "born n3", 7), 0);
}

/* A move fails, and so do the first starts back at the source. The state lasts, and its age too. */
static void age_outlasts_failed_starts(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    fc_start_one(c, id);
    fc_split(c, 1 << 2);
    fc_run(c, 10000);
    c->nodes[0]->fails = c->nodes[1]->fails = id;
    fc_pin(c, 0, id, "n2");
    fc_run(c, 500);
    assert_int_equal(fc_where(c, id), 2);
    c->nodes[0]->fails = NULL;
    fc_run(c, 5000);
    assert_int_equal(fc_where(c, id), FC_DOUBLED);
    fc_heal(c);
    fc_settle(c);
    assert_memory_equal(fc_state(c, id), "born n1", 7);
}

/* Both sides have given the child up: it is listed once, and starts again when it is asked to. */
static void one_of_two_that_gave_up_stays(void **state)
{
    struct fake_cluster *c = *state;
    enum ph_state shown;
    for (unsigned first = 0; first < 2; first++) {
        const char *id = first ? "a" : "b";
        assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), id, "max_restarts=0"), 1000), 0);
        fc_settle(c);
        unsigned here = (unsigned)fc_where(c, id), other = here;
        fc_split(c, 1 << here);
        fc_run(c, 10000);
        for (unsigned node = 0; node < 3; node++)
            other = node != here && fake_child(fc_hub(c, node), id) ? node : other;
        fc_crash(c, first ? other : here, id);
        fc_run(c, 1000);
        fc_crash(c, first ? here : other, id);
        fc_run(c, 1000);
        fc_heal(c);
        fc_settle(c);
        assert_in_range(fc_listed(c, 0, id, &shown), 0, 2);
        assert_int_equal(shown, PH_STATE_FAILED);
        assert_int_equal(fc_local(c, 0) + fc_local(c, 1) + fc_local(c, 2), 1);
        assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 0), id), 1000), 0);
    }
}

/* With a member that has no claims to tell, all decide by what it decides by. */
static void higher_epoch_decides_with_protocol_1(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    for (unsigned node = 1; node < 3; node++)
        c->protocols[node] = PH_PROTOCOL_EXTRAS - 1;
    for (unsigned node = 1; node < 3; node++)
        fc_break(c, 0, node);
    fc_settle(c);
    double_one(c, id);
    unsigned other = other_node(c, id);
    fc_heal(c);
    fc_settle(c);
    assert_int_equal(strncmp(fc_state(c, id), other == 1 ? "born n2" : "born n3", 7), 0);
}

#define RIVALS_TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

/* A child that never ran is handed to a node that hangs. What that node starts when it wakes up is
 * younger than the instance that has worked meanwhile. */
static void child_handed_on_is_as_old_as_its_start(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    char id[16];
    fc_start_one(c, id);
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 0), id), 1000), 0);
    fc_settle(c);
    c->nodes[1]->paused_ms = c->now_ms + 10000;
    c->nodes[0]->fails = id;
    fake_start(fc_hub(c, 0), id, "");
    fc_run(c, 100);
    c->nodes[0]->fails = NULL;
    fc_run(c, 20000);
    fc_settle(c);
    assert_int_equal(c->doubled, 1);
    assert_string_equal(fc_state(c, id), "born n1");
    fc_destroy(c);
}

/* The elder gets a higher epoch than a start that has not reached it, but has the old spec. */
static void renewed_epoch_answers_no_start(void **state)
{
    struct fake_cluster *c = *state;
    const struct ph_start_options replace = {.if_exists = PH_IF_EXISTS_REPLACE};
    char id[16];
    double_one(c, id);
    unsigned rival = other_node(c, id), asker = 3 - rival;
    for (unsigned node = 0; node < 3; node++)
        fake_lock(fc_hub(c, node), "people", 10, 3000);
    fc_heal(c);
    fc_run(c, 2500);
    c->pipes[asker][0].stream_ms = c->pipes[asker][rival].stream_ms = 2000;
    struct ph_op *start = fake_start_with(fc_hub(c, asker), id, "args=new", replace);
    c->nodes[0]->slow = true;
    assert_int_equal(fc_wait(c, start, 8000), 1);
    fake_up(fc_hub(c, 0), id);
    assert_int_equal(fc_wait(c, start, 8000), 0);
}

/* n1 has sent the state to n2, which dies without an answer. The other side of a partition has
 * taken the child over, and its move from n3 to n4 ends just then. The rows of n4 reach n1 late. */
static void move_in_doubt_waits_for_a_child_on_its_way(void **state)
{
    (void)state;
    char id[16];
    struct fake_cluster *c = fc_create_settled(5, "");
    fc_start_one(c, id);
    c->pipes[0][1].stream_ms = 60000;
    fc_pin(c, 0, id, "n2");
    fc_run(c, 100);
    fc_split(c, 0x03);
    fc_run(c, 7000);
    assert_int_equal(fc_wait(c, fc_pin(c, 2, id, "n3"), 1000), 0);
    c->pipes[2][3].stream_ms = 3300;
    fc_pin(c, 2, id, "n4");
    fc_run(c, 100);
    fc_heal(c);
    fc_run(c, 2900);
    assert_int_equal(fc_hub(c, 0)->hub.cluster->moves.out, 1);
    assert_int_equal(fc_where(c, id), FC_NOWHERE);
    c->pipes[4][0].late_ms = 700;
    fc_kill(c, 1, false);
    fc_run(c, 100);
    c->pipes[3][0].stream_ms = 1000;
    fc_run(c, 3000);
    assert_int_equal(fc_where(c, id), 3);
    assert_int_equal(c->doubled, 0);
    fc_destroy(c);
}

/* n1 stands still while the state is on its way to that node, and the others take the child over.
 * Returns the node on which they did. */
static unsigned stall_amid_move(struct fake_cluster *c, char id[16], unsigned target)
{
    const char name[] = {'n', (char)('1' + target), '\0'};
    fc_start_one(c, id);
    fc_send(c, 0, id, "work");
    fc_run(c, 700);
    c->pipes[0][target].stream_ms = 60000;
    fc_pin(c, 0, id, name);
    fc_run(c, 100);
    assert_int_equal(fc_where(c, id), FC_NOWHERE);
    c->nodes[0]->paused_ms = c->now_ms + 6000;
    fc_run(c, 5000);
    c->pipes[0][target].stream_ms = 0;
    fc_break(c, 0, target);
    assert_string_not_equal(fc_state(c, id), "born n1");
    return other_node(c, id);
}

/* It wins as it would have at rest, also where the younger one runs on the target. */
static void elder_goes_on_after_a_stall_amid_its_move(void **state)
{
    (void)state;
    unsigned on_target = 0;
    for (unsigned target = 1; target <= 2; target++) {
        char id[16];
        struct fake_cluster *c = fc_create_settled(3, "");
        on_target += stall_amid_move(c, id, target) == target;
        fc_run(c, 10000);
        fc_settle(c);
        assert_int_equal(fc_where(c, id), target);
        assert_memory_equal(fc_state(c, id), "born n1", strlen("born n1"));
        fc_destroy(c);
    }
    assert_true(on_target > 0);
}

/* The target runs the child, but n1 stands still for 6 s before it hears of that. */
static void stall_before_the_answer(struct fake_cluster *c, char id[16])
{
    fc_start_one(c, id);
    fc_send(c, 0, id, "work");
    c->pipes[1][0].stream_ms = 60000;
    fc_pin(c, 0, id, "n2");
    fc_run(c, 100);
    assert_int_equal(fc_where(c, id), 1);
    c->nodes[0]->paused_ms = c->now_ms + 6000;
}

static void wake_source(struct fake_cluster *c)
{
    c->pipes[1][0].stream_ms = 0;
    if (c->nodes[1])
        fc_break(c, 0, 1);
    fc_run(c, 20000);
    fc_settle(c);
}

/* The child has lived on with that state, and has then begun anew: by a crash on a third node, or
 * by the death of the target. */
static void state_that_may_have_run_does_not_return(void **state)
{
    (void)state;
    for (unsigned dies = 0; dies < 2; dies++) {
        char id[16];
        struct fake_cluster *c = fc_create_settled(3, "");
        stall_before_the_answer(c, id);
        fc_run(c, 4000);
        if (dies) {
            fc_kill(c, 1, false);
        } else {
            assert_int_equal(fc_wait(c, fc_pin(c, 1, id, "n3"), 1000), 0);
            fc_crash(c, 2, id);
        }
        fc_run(c, 1000);
        wake_source(c);
        assert_memory_equal(fc_state(c, id), "born n3", strlen("born n3"));
        fc_destroy(c);
    }
}

/* Both stand still, and n3 takes over. The target is back later than the source, and says that the
 * state never came. */
static void elder_waits_for_a_target_that_stalled_too(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    fc_start_one(c, id);
    fc_send(c, 0, id, "work");
    c->drop[PH_FRAME_MOVE_REQUESTS] = 1;
    fc_pin(c, 0, id, "n2");
    fc_run(c, 100);
    c->nodes[0]->paused_ms = c->now_ms + 6000;
    c->nodes[1]->paused_ms = c->now_ms + 10500;
    fc_run(c, 5000);
    assert_int_equal(fc_where(c, id), 2);
    fc_run(c, 20000);
    fc_settle(c);
    assert_memory_equal(fc_state(c, id), "born n1", strlen("born n1"));
}

/* The target is dead and says nothing, and n1 goes on stalling for moments. */
static void wait_for_a_silent_target_ends(void **state)
{
    struct fake_cluster *c = *state;
    char id[16];
    stall_before_the_answer(c, id);
    fc_kill(c, 1, true);
    for (unsigned second = 0; second < 20; second++) {
        fc_run(c, 1000);
        fc_hub(c, 0)->hub.woke_ms = c->now_ms;
    }
    assert_int_equal(fc_hub(c, 0)->hub.cluster->moves.out, 0);
    assert_memory_equal(fc_state(c, id), "born n3", strlen("born n3"));
}

/* A child of n1 with that spec is saved for a hot move only after a stall, in which the target has
 * taken it over. */
static struct fake_cluster *save_after_a_stall(const char *options, const char *spec)
{
    struct fake_cluster *c = fc_create_settled(2, options);
    assert_int_equal(fc_wait(c, fc_drain(c, 0, "n2", true), 1000), 0);
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "c", spec), 1000), 0);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "c", "n1"), 1000), 0);
    assert_int_equal(fc_wait(c, fc_drain(c, 0, "n2", false), 1000), 0);
    fc_settle(c);
    c->nodes[0]->busy = true;
    fc_pin_mode(c, 0, "c", "n2", PH_MOVE_HOT);
    fc_run(c, 100);
    c->nodes[0]->paused_ms = c->now_ms + 5000;
    fc_run(c, 6000);
    assert_int_equal(fc_where(c, "c"), FC_DOUBLED);
    c->nodes[0]->busy = false;
    ph_child_order(fake_child(fc_hub(c, 0), "c"), (struct ph_order){.type = PH_ORDER_SAVE});
    fc_run(c, 10000);
    fc_settle(c);
    return c;
}

/* The source does not wait for an answer, and sees the target run the child. */
static void takeover_by_the_target_confirms_no_move(void **state)
{
    (void)state;
    struct fake_cluster *c = save_after_a_stall("hot.confirm=false hot.state_timeout=1m", "");
    assert_string_equal(fc_state(c, "c"), "born n1 n1 n2");
    fc_destroy(c);
}

/* Its state would not be handed over, or it is a module that has handled nothing. */
static void elder_with_nothing_to_bring_disturbs_no_takeover(void **state)
{
    (void)state;
    static const char *const cases[][2] = {{"hot.handover=false hot.state_timeout=1m", ""},
                                           {"hot.state_timeout=1m", "args=module"}};
    for (size_t i = 0; i < PH_COUNT_OF(cases); i++) {
        struct fake_cluster *c = save_after_a_stall(cases[i][0], cases[i][1]);
        assert_int_equal(c->nodes[0]->starts, 1);
        assert_string_equal(fc_state(c, "c"), "born n2");
        fc_destroy(c);
    }
}

/* No child is active twice there, whatever its age. */
static void elder_does_not_resume_under_a_majority(void **state)
{
    (void)state;
    for (unsigned target = 1; target <= 2; target++) {
        char id[16];
        struct fake_cluster *c = fc_create_settled(3, "partition=majority");
        (void)stall_amid_move(c, id, target);
        fc_run(c, 10000);
        fc_settle(c);
        assert_int_equal(c->nodes[0]->starts, 1);
        assert_int_equal(c->doubled, 0);
        fc_destroy(c);
    }
}

/* An elder that would lose does not start again. Its state is kept with its run time. */
static void moving_elder_yields_to_a_restart(void **state)
{
    (void)state;
    for (unsigned target = 1; target <= 2; target++) {
        char id[16];
        struct fake_cluster *c = fc_create_settled(3, "");
        unsigned rival = stall_amid_move(c, id, target);
        assert_int_equal(fc_wait(c, fake_restart(fc_hub(c, rival), id), 500), 0);
        fc_run(c, 10000);
        fc_settle(c);
        assert_int_equal(c->nodes[0]->starts, 1);
        const struct ph_conflict *kept = fc_hub(c, 0)->hub.cluster->merges.conflicts.first;
        if (!kept)
            kept = fc_hub(c, rival)->hub.cluster->merges.conflicts.first;
        assert_non_null(kept);
        assert_in_range(kept->saved_state->ran_ms, 700, 5000);
        fc_destroy(c);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        RIVALS_TEST(elder_goes_on),
        cmocka_unit_test(elder_goes_on_after_a_stall_amid_its_move),
        cmocka_unit_test(state_that_may_have_run_does_not_return),
        RIVALS_TEST(elder_waits_for_a_target_that_stalled_too),
        RIVALS_TEST(wait_for_a_silent_target_ends),
        cmocka_unit_test(takeover_by_the_target_confirms_no_move),
        cmocka_unit_test(elder_with_nothing_to_bring_disturbs_no_takeover),
        cmocka_unit_test(elder_does_not_resume_under_a_majority),
        cmocka_unit_test(moving_elder_yields_to_a_restart),
        RIVALS_TEST(age_goes_with_a_move),
        RIVALS_TEST(outdated_row_ends_no_instance),
        RIVALS_TEST(retained_state_keeps_its_age),
        RIVALS_TEST(retained_state_yields_to_its_successor),
        RIVALS_TEST(eldest_of_three_goes_on),
        RIVALS_TEST(later_restart_wins),
        RIVALS_TEST(restart_refused_by_a_source_does_not_count),
        RIVALS_TEST(restart_refused_by_a_target_does_not_count),
        RIVALS_TEST(later_start_wins),
        RIVALS_TEST(instance_of_a_newcomer_follows_earlier_starts),
        RIVALS_TEST(moved_child_gets_no_rival),
        RIVALS_TEST(moved_elder_gets_no_rival),
        cmocka_unit_test(old_heartbeat_makes_no_rival),
        RIVALS_TEST(stop_ends_both),
        RIVALS_TEST(one_that_crashed_is_young_again),
        RIVALS_TEST(age_outlasts_failed_starts),
        RIVALS_TEST(one_of_two_that_gave_up_stays),
        RIVALS_TEST(higher_epoch_decides_with_protocol_1),
        cmocka_unit_test(child_handed_on_is_as_old_as_its_start),
        RIVALS_TEST(renewed_epoch_answers_no_start),
        cmocka_unit_test(move_in_doubt_waits_for_a_child_on_its_way),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
