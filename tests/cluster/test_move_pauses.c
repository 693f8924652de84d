/* The pause after a failed move ends when its reason is gone, and costs no state. */
#include "tests/lib/fakecluster_quorum.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/base.h"
#include "engine/cluster/move.h"
#include "tests/lib/fakecluster_many.h"

enum { SOON_MS = 1500 /* less than any pause */ };

static unsigned aborts(struct fake_cluster *c)
{
    return (unsigned)fc_hub(c, 0)->hub.cluster->moves.aborts;
}

/* The target has taken the drain back before the state arrives, so it refuses the child. */
static void drains_that_are_taken_back_cause_no_pause(void **state)
{
    char id[16];
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "");
    fc_start_one(c, id);
    c->pipes[0][1].stream_ms = 50;
    for (unsigned round = 1; round <= 3; round++) {
        fc_drain(c, 1, "n1", true);
        for (unsigned ms = 0; ms < SOON_MS && fc_where(c, id) == 0; ms++)
            fc_run(c, 1);
        fc_drain(c, 1, "n1", false);
        fc_run(c, 300);
        assert_int_equal(aborts(c), round);
    }
    assert_int_equal(fc_wait(c, fc_drain(c, 1, "n1", true), SOON_MS), 0);
    fc_destroy(c);
}

/* Lets a save miss hot.state_timeout. */
static void save_late(struct fake_cluster *c, const char *id)
{
    struct ph_child *child = fake_child(fc_hub(c, 0), id);
    size_t lates = fake_count_records(fc_hub(c, 0), "move_late");
    c->nodes[0]->busy = true;
    for (unsigned ms = 0; ms < 60000 && fake_count_records(fc_hub(c, 0), "move_late") == lates;
         ms += 10)
        fc_run(c, 10);
    c->nodes[0]->busy = false;
    assert_int_equal(ph_child_kind(child)->order(child, &(struct ph_order){.type = PH_ORDER_SAVE}),
                     0);
    fc_run(c, 10);
}

/* The next pause would be longer than shutdown.timeout, and the state would be lost. */
static void pauses_begin_anew_when_the_node_ends(void **state)
{
    char id[16];
    (void)state;
    for (unsigned fails_again = 0; fails_again < 2; fails_again++) {
        struct fake_cluster *c = fc_create_settled(2, "migration=hot hot.state_timeout=100ms");
        fc_start_one(c, id);
        fc_pin(c, 0, id, "n2");
        for (unsigned round = 0; round < 4; round++)
            save_late(c, id);
        assert_int_equal(aborts(c), 4);
        struct ph_op *end = fc_begin_end(c, 0);
        if (fails_again)
            save_late(c, id);
        assert_int_equal(fc_wait(c, end, fails_again * PH_MOVE_RETRY_MS + SOON_MS), 0);
        assert_int_equal(fc_where(c, id), 1);
        assert_memory_equal(fc_state(c, id), "born n1", 7);
        fc_destroy(c);
    }
}

/* That holds also if the child has put a move off since the last failure. */
static void refusal_of_the_child_keeps_no_long_interval(void **state)
{
    char id[16];
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "migration=hot hot.state_timeout=100ms");
    fc_pin(c, 0, fc_start_one(c, id), "n2");
    for (unsigned round = 0; round < 3; round++)
        save_late(c, id);
    c->nodes[0]->defers = true;
    for (unsigned ms = 0; ms < 60000 && !fake_count_records(fc_hub(c, 0), "move_deferred");
         ms += 100)
        fc_run(c, 100);
    assert_int_equal(fake_count_records(fc_hub(c, 0), "move_deferred"), 1);
    c->nodes[0]->defers = false;
    struct ph_op *end = fc_begin_end(c, 0);
    save_late(c, id);
    assert_int_equal(fc_wait(c, end, PH_MOVE_RETRY_MS + SOON_MS), 0);
    assert_int_equal(fc_where(c, id), 1);
    fc_destroy(c);
}

static struct ph_op *drain_at_once(struct fake_cluster *c)
{
    return fc_drain_within(c, 0, "n1", 1);
}

/* The pause from a drain that was called off does not hold up the next one. */
static void second_deadline_begins_anew(void **state)
{
    char id[16];
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "migration=hot hot.state_timeout=100ms");
    fc_start_one(c, id);
    drain_at_once(c);
    for (unsigned round = 0; round < 4; round++)
        save_late(c, id);
    assert_int_equal(fc_wait(c, fc_drain(c, 0, "n1", false), SOON_MS), 0);
    fc_run(c, 100);
    assert_int_equal(fc_wait(c, drain_at_once(c), SOON_MS), 0);
    assert_int_equal(fc_where(c, id), 1);
    fc_destroy(c);
}

/* With the first protocol a target does not announce that it cannot run the child, so the pause
 * grows. The child belongs to the third node once that one is gone. */
static void refusal_holds_for_no_other_target(void **state)
{
    char id[16];
    (void)state;
    struct fake_cluster *c = fc_create(3, "");
    c->protocols[1] = 1;
    fc_link_all(c);
    fc_settle(c);
    fc_start_one(c, id);
    c->nodes[1]->fails = id;
    fc_pin(c, 0, id, "n2");
    fc_run(c, 50000);
    assert_int_equal(aborts(c), 4);
    fc_drain(c, 0, "n1", true);
    fc_kill(c, 1, false);
    fc_run(c, SOON_MS);
    assert_int_equal(fc_where(c, id), 2);
    fc_destroy(c);
}

/* The child is paused once, for the target where it belongs by then. */
static void prepared_move_is_called_off_for_another_target(void **state)
{
    char id[16];
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, "migration=hot");
    fc_start_one(c, id);
    c->pipes[1][0].stream_ms = 50;
    fc_pin(c, 0, id, "n2");
    fc_run(c, 10);
    assert_int_equal(fc_wait(c, fc_pin(c, 0, id, "n3"), SOON_MS), 0);
    assert_string_equal(fc_state(c, id), "born n1 n3");
    fc_destroy(c);
}

/* The replica that makes its node the owner becomes the standby instance, and is no replica then.
 * That is no reason to call the move off. */
static void move_to_a_replica_is_not_called_off(void **state)
{
    char id[16];
    (void)state;
    struct fake_cluster *c =
        fc_create_settled(3, "migration=hot hot.precopy=1 redundancy=replica replica.factor=3 "
                             "replica.model=active_passive");
    fc_start_one(c, id);
    for (unsigned node = 1; node < 3; node++)
        c->pipes[0][node].stream_ms = 100;
    assert_int_equal(fc_wait(c, fc_drain(c, 0, "n1", true), SOON_MS), 0);
    assert_int_equal(aborts(c), 0);
    fc_destroy(c);
}

/* Lets a standby instance on the second node miss hot.child_timeout. */
static void prepare_late(struct fake_cluster *c)
{
    unsigned before = aborts(c);
    c->nodes[1]->slow = true;
    for (unsigned ms = 0; ms < 60000 && aborts(c) == before; ms += 10)
        fc_run(c, 10);
    assert_int_equal(aborts(c), before + 1);
    c->nodes[1]->slow = false;
}

/* A standby instance may wait for a lock of the active one. Hot tries would use up the time of a
 * node that ends or leaves, or outlast the deadline of a drain. Without haste they go on. */
static void urgent_move_is_cold_after_a_late_standby(void **state)
{
    enum { ENDS, LEAVES, OVERDUE, DRAINED, WAYS };
    char id[16];
    (void)state;
    for (unsigned way = 0; way < WAYS; way++) {
        struct fake_cluster *c = fc_create_settled(2, "migration=hot hot.child_timeout=1s");
        fc_start_one(c, id);
        struct ph_op *op = way == ENDS     ? fc_begin_end(c, 0)
                           : way == LEAVES ? fc_leave(c, 0)
                                           : fc_drain_within(c, 0, "n1", way == OVERDUE ? 500 : 0);
        prepare_late(c);
        assert_int_equal(fc_wait(c, op, PH_MOVE_RETRY_MS + SOON_MS), 0);
        assert_int_equal(c->nodes[1]->prepares, way == DRAINED ? 2 : 1);
        assert_string_equal(fc_state(c, id), "born n1 n2");
        fc_destroy(c);
    }
}

/* A save of 15 s after a late standby instance. */
static void assert_slow_save_is_taken(const char *options, const char *spec)
{
    char id[16];
    struct fake_cluster *c = fc_create_settled(2, options);
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 0), fc_start_one(c, id)), SOON_MS), 0);
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), id, spec), SOON_MS), 0);
    struct ph_op *end = fc_begin_end(c, 0);
    prepare_late(c);
    c->nodes[0]->busy = true;
    fc_run(c, 15000);
    assert_int_equal(fake_code(end), 1);
    c->nodes[0]->busy = false;
    ph_child_order(ph_registry_find_rcu(fc_hub(c, 0)->hub.registry, id, strlen(id)),
                   (struct ph_order){.type = PH_ORDER_SAVE});
    assert_int_equal(fc_wait(c, end, SOON_MS), 0);
    assert_string_equal(fc_state(c, id), "born n1 n2");
    fc_destroy(c);
}

/* Such a move gives the save the time of a hot move or of a cold one, whichever is longer. */
static void slow_save_after_a_late_standby_is_not_killed(void **state)
{
    (void)state;
    assert_slow_save_is_taken("migration=hot hot.child_timeout=1s hot.state_timeout=20s", "");
    assert_slow_save_is_taken("migration=hot hot.child_timeout=1s", "shutdown=20s");
}

/* A stop makes room on the source while the target prepares, so the spread child is not paused. */
static void move_of_a_spread_child_is_called_off_when_it_may_stay(void **state)
{
    (void)state;
    for (unsigned hot = 0; hot < 2; hot++) {
        struct fake_cluster *c = fc_create_settled(2, hot ? "migration=hot" : "");
        assert_int_equal(fc_wait(c, fc_drain(c, 0, "n2", true), SOON_MS), 0);
        fc_start_many(c, 2, "spread=node args=program");
        c->pipes[1][0].stream_ms = 200;
        fc_drain(c, 0, "n2", false);
        const struct ph_move_desk *moves = &fc_hub(c, 0)->hub.cluster->moves;
        for (unsigned ms = 0; ms < SOON_MS && !moves->first; ms++)
            fc_run(c, 1);
        assert_non_null(moves->first);
        bool first_goes = strcmp(moves->first->entry->id, "c-1") == 0;
        fake_stop(fc_hub(c, 0), first_goes ? "c-2" : "c-1");
        fc_run(c, SOON_MS);
        fc_settle(c);
        assert_string_equal(fc_state(c, first_goes ? "c-1" : "c-2"), "born n1");
        assert_int_equal(aborts(c), 1);
        fc_assert_at_rest(c);
        fc_destroy(c);
    }
}

/* How long a `migrate` to n2 takes if that node is asked to replace or restart the child so much
 * later. Each frame takes 4 ms, but those from n3 to one of the others 12. */
static uint64_t time_with_request(const char *options, bool restarts, unsigned asked, unsigned far,
                                  unsigned after_ms)
{
    char id[16];
    struct fake_cluster *c = fc_create_settled(3, options);
    fc_start_one(c, id);
    for (unsigned pipe = 0; pipe < 9; pipe++)
        c->pipes[pipe / 3][pipe % 3].late_ms = 3;
    c->pipes[2][far].late_ms = 11;
    uint64_t began_ms = c->now_ms;
    struct ph_op *pin = fc_pin(c, 0, id, "n2");
    fc_run(c, after_ms);
    if (restarts)
        fake_restart(fc_hub(c, asked), id);
    else
        fake_start_with(fc_hub(c, asked), id, "args=other",
                        (struct ph_start_options){.if_exists = PH_IF_EXISTS_REPLACE});
    assert_int_equal(fc_wait(c, pin, 60000), 0);
    uint64_t took_ms = c->now_ms - began_ms;
    fc_settle(c);
    assert_int_equal(fc_where(c, id), 1);
    assert_in_range(aborts(c), 0, 1);
    fc_destroy(c);
    return took_ms;
}

/* The new instance has not failed to move, whichever node hears of the request first. */
static void replacement_or_restart_amid_a_move_causes_no_pause(void **state)
{
    static const char *const options[] = {"migration=cold", "migration=hot",
                                          "migration=hot redundancy=replica"};
    (void)state;
    for (unsigned way = 0; way < 3 * 2 * 3 * 2; way++)
        for (unsigned after_ms = 0; after_ms < 20; after_ms += 2)
            assert_in_range(
                time_with_request(options[way % 3], way / 3 % 2, way / 6 % 3, way / 18, after_ms),
                0, SOON_MS);
}

/* The target refuses the next tries until that standby instance has ended. They become rarer, and
 * do not disturb the child. */
static void try_follows_the_end_of_the_last_standby_instance(void **state)
{
    char id[16];
    (void)state;
    for (unsigned end_ms = 100; end_ms <= 10000; end_ms *= 100) {
        struct fake_cluster *c = fc_create_settled(2, "migration=hot");
        assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 0), fc_start_one(c, id)), SOON_MS), 0);
        assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), id, "shutdown=1m"), SOON_MS), 0);
        c->pipes[1][0].stream_ms = 5;
        c->nodes[1]->lingers = true;
        struct ph_op *pin = fc_pin(c, 0, id, "n2");
        fc_run(c, 2);
        fake_restart(fc_hub(c, 0), id);
        fc_run(c, end_ms);
        assert_in_range(aborts(c), 2, 8 + end_ms / PH_MOVE_RETRY_MS);
        assert_int_equal(c->nodes[0]->starts, 3);
        c->nodes[1]->lingers = false;
        fake_down(fc_hub(c, 1), id, PH_EXIT_CODE, 0);
        assert_int_equal(fc_wait(c, pin, end_ms == 100 ? 200 : PH_MOVE_RETRY_MS + 100), 0);
        fc_destroy(c);
    }
}

/* The new instance is tried at once. A restart before the failure ends no pause. */
static void restart_ends_one_pause(void **state)
{
    char id[16];
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "migration=hot");
    fc_start_one(c, id);
    assert_int_equal(fc_wait(c, fake_restart(fc_hub(c, 0), id), SOON_MS), 0);
    c->nodes[0]->save_fails = "no room";
    fc_pin(c, 0, id, "n2");
    fc_run(c, 100);
    assert_int_equal(aborts(c), 1);
    assert_int_equal(fc_wait(c, fake_restart(fc_hub(c, 0), id), SOON_MS), 0);
    fc_run(c, 100);
    assert_int_equal(aborts(c), 2);
    fc_run(c, SOON_MS);
    assert_int_equal(aborts(c), 2);
    fc_destroy(c);
}

/* Only `migrations retry` or a stop ends that. */
static void restart_does_not_undo_an_abort(void **state)
{
    char id[16];
    const char *why;
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "migration=hot");
    struct fake_hub *source = fc_hub(c, 0);
    fc_start_one(c, id);
    c->pipes[1][0].stream_ms = 100;
    fc_drain(c, 0, "n1", true);
    fc_run(c, 50);
    assert_int_equal(ph_cluster_retry_or_abort(&source->hub, fake_child(source, id), true, &why),
                     0);
    assert_int_equal(fc_wait(c, fake_restart(source, id), SOON_MS), 0);
    fc_run(c, 10000);
    assert_int_equal(fc_where(c, id), 0);
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(drains_that_are_taken_back_cause_no_pause),
        cmocka_unit_test(pauses_begin_anew_when_the_node_ends),
        cmocka_unit_test(refusal_of_the_child_keeps_no_long_interval),
        cmocka_unit_test(second_deadline_begins_anew),
        cmocka_unit_test(refusal_holds_for_no_other_target),
        cmocka_unit_test(prepared_move_is_called_off_for_another_target),
        cmocka_unit_test(move_of_a_spread_child_is_called_off_when_it_may_stay),
        cmocka_unit_test(replacement_or_restart_amid_a_move_causes_no_pause),
        cmocka_unit_test(try_follows_the_end_of_the_last_standby_instance),
        cmocka_unit_test(restart_ends_one_pause),
        cmocka_unit_test(restart_does_not_undo_an_abort),
        cmocka_unit_test(move_to_a_replica_is_not_called_off),
        cmocka_unit_test(urgent_move_is_cold_after_a_late_standby),
        cmocka_unit_test(slow_save_after_a_late_standby_is_not_killed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
