/* Mass moves of processes that give their state at once, and take long to end. */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "engine/cluster/move.h"

enum { SOURCE, TARGET, MIB = 1024 * 1024 };

static struct ph_move_desk *desk(struct fake_cluster *c, unsigned node)
{
    return &fc_hub(c, node)->hub.cluster->moves;
}

static void start_on_source(struct fake_cluster *c, const char *ids, const char *spec)
{
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, SOURCE), ids, spec), 1000), 0);
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, ids, "n1"), 1000), 0);
    fc_settle(c);
}

/* The target is drained meanwhile, so that no child has been saved before the test. */
static struct fake_cluster *create(const char *options, const char *ids)
{
    struct fake_cluster *c = fc_create_settled(2, options);
    assert_int_equal(fc_wait(c, fc_drain(c, SOURCE, "n2", true), 1000), 0);
    start_on_source(c, ids, "shutdown=200s");
    start_on_source(c, "plain", "args=plain-program shutdown=200s");
    start_on_source(c, "other-[1..4]", "args=plain");
    assert_int_equal(fc_wait(c, fc_drain(c, SOURCE, "n2", false), 1000), 0);
    fc_settle(c);
    desk(c, SOURCE)->window_base = 1000; /* the fake children are modules, which a window paces */
    return c;
}

static void give_state(struct fake_cluster *c, struct ph_child *child, uint32_t bytes)
{
    struct ph_event *event = ph_event_create(PH_EVENT_CHILD_ENDING);
    event->child.child = child;
    event->child.instance = atomic_load(&child->instance);
    event->child.bytes = bytes;
    fc_post_event(&fc_hub(c, SOURCE)->hub, event);
}

/* The children on the source answer no save, until give_states. */
static void begin_moving(struct fake_cluster *c, const char *ids)
{
    c->nodes[SOURCE]->busy = true;
    (void)fc_pin(c, SOURCE, ids, "n2");
    fc_run(c, 100);
}

/* Each child that is asked gives a state of that size, and does not end. Returns how many are. */
static unsigned give_states(struct fake_cluster *c, uint32_t bytes)
{
    unsigned saved = 0;
    for (unsigned round = 0; round < 5; round++) {
        saved = 0;
        for (const struct ph_transfer *move = desk(c, SOURCE)->first; move; move = move->next) {
            saved += move->phase == PH_MOVE_SAVING;
            if (move->counted)
                give_state(c, ph_entry_child(move->entry), bytes);
        }
        fc_run(c, 100);
    }
    return saved;
}

static enum ph_move_phase phase_of(struct fake_cluster *c, unsigned node, const char *id)
{
    const struct ph_child *child = fake_child(fc_hub(c, node), id);
    const struct ph_transfer *move = child ? ph_entry_move(ph_child_entry(child)) : NULL;
    return move ? move->phase : PH_MOVE_FAILED;
}

/* In waves they would take several times as long as one, and outlast the end of their node. */
static void small_states_end_together(void **state)
{
    (void)state;
    struct fake_cluster *c = create("", "c-[1..300]");
    begin_moving(c, "c-[1..300]");
    assert_int_equal(give_states(c, 10), 300);
    fc_destroy(c);
}

/* A state takes room from the moment in which the node has it. */
static void large_states_wait_for_room(void **state)
{
    (void)state;
    struct fake_cluster *c = create("", "c-[1..300]");
    begin_moving(c, "c-[1..300]");
    assert_int_equal(give_states(c, MIB), 64);
    assert_int_equal(desk(c, SOURCE)->bytes, 64 * MIB);
    fc_destroy(c);
}

/* However large its state is. */
static void one_slow_process_holds_up_no_other(void **state)
{
    (void)state;
    struct fake_cluster *c = create("", "big c-[1..200]");
    begin_moving(c, "big");
    assert_int_equal(give_states(c, 100 * MIB), 1);
    c->nodes[SOURCE]->busy = false;
    assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, "c-[1..200]", "n2"), 1000), 0);
    fc_destroy(c);
}

/* The child cannot go on where it is, so a new standby instance would come too late. */
static void standby_outlasts_a_session_while_the_child_ends(void **state)
{
    (void)state;
    struct fake_cluster *c = create("migration=hot", "one");
    begin_moving(c, "one");
    assert_int_equal(give_states(c, 10), 1);
    fc_break(c, SOURCE, TARGET);
    fc_run(c, 1000);
    assert_int_equal(phase_of(c, TARGET, "one"), PH_MOVE_STANDBY);
    fc_destroy(c);
}

/* The child may take its whole shutdown= to end. */
static void standby_waits_for_a_child_that_ends(void **state)
{
    (void)state;
    struct fake_cluster *c = create("migration=hot", "one");
    begin_moving(c, "one");
    assert_int_equal(give_states(c, 10), 1);
    fc_run(c, 100000);
    assert_int_equal(phase_of(c, TARGET, "one"), PH_MOVE_STANDBY);
    fc_destroy(c);
}

/* 64 large states take all room, and the child that is returned waits for some. */
static const char *crowd_one_out(struct fake_cluster *c)
{
    begin_moving(c, "c-[1..65]");
    assert_int_equal(give_states(c, MIB), 64);
    assert_false(cds_list_empty(&desk(c, SOURCE)->ready));
    return cds_list_first_entry(&desk(c, SOURCE)->ready, struct ph_transfer, queued)->entry->id;
}

/* It has no state that needs room. */
static void plain_process_passes_those_that_wait(void **state)
{
    (void)state;
    struct fake_cluster *c = create("migration=hot", "c-[1..65]");
    (void)crowd_one_out(c);
    begin_moving(c, "plain");
    assert_int_equal(phase_of(c, SOURCE, "plain"), PH_MOVE_SAVING);
    fc_destroy(c);
}

/* Other children arrive, so its turn will come. */
static void standby_waits_for_its_turn(void **state)
{
    (void)state;
    static const char *const others[] = {"other-1", "other-2", "other-3", "other-4"};
    struct fake_cluster *c = create("migration=hot", "c-[1..65]");
    const char *id = crowd_one_out(c);
    c->nodes[SOURCE]->busy = false;
    for (size_t i = 0; i < PH_COUNT_OF(others); i++) {
        assert_int_equal(fc_wait(c, fc_pin(c, SOURCE, others[i], "n2"), 1000), 0);
        fc_run(c, 20000);
    }
    assert_int_equal(phase_of(c, TARGET, id), PH_MOVE_STANDBY);
    assert_string_equal(fake_last(fc_hub(c, SOURCE), "move_aborted", id)->type, "");
    fc_destroy(c);
}

/* Nothing arrives. The source does not count on a standby instance that is slow to end. */
static void source_hears_at_once_that_a_standby_gives_up(void **state)
{
    (void)state;
    struct fake_cluster *c = create("migration=hot", "c-[1..65]");
    const char *id = crowd_one_out(c);
    c->nodes[TARGET]->lingers = true;
    fc_run(c, 26000);
    assert_int_equal(ph_child_state(fake_child(fc_hub(c, TARGET), id)), PH_STATE_STOPPING);
    assert_string_equal(fake_last(fc_hub(c, SOURCE), "move_aborted", id)->type, "move_aborted");
    assert_int_equal(ph_child_state(fake_child(fc_hub(c, SOURCE), id)), PH_STATE_RUNNING);
    fc_destroy(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(small_states_end_together),
        cmocka_unit_test(large_states_wait_for_room),
        cmocka_unit_test(plain_process_passes_those_that_wait),
        cmocka_unit_test(one_slow_process_holds_up_no_other),
        cmocka_unit_test(standby_outlasts_a_session_while_the_child_ends),
        cmocka_unit_test(standby_waits_for_a_child_that_ends),
        cmocka_unit_test(standby_waits_for_its_turn),
        cmocka_unit_test(source_hears_at_once_that_a_standby_gives_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
