/* A child puts its move off: it is asked again, and forced in the end. */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "engine/base/base.h"
#include "engine/cluster/move.h"

struct scene {
    struct fake_cluster *c;
    char id[16]; /* of a child on n1, which refuses to move */
};

static void begin(struct scene *scene, const char *options)
{
    scene->c = fc_create_settled(3, options);
    fc_start_one(scene->c, scene->id);
    scene->c->nodes[0]->defers = true;
}

static size_t records(const struct scene *scene, const char *type)
{
    return fake_count_records(fc_hub(scene->c, 0), type);
}

/* Cold or hot: it works meanwhile, and moves with its state when it agrees. */
static void child_moves_when_it_agrees(void **state)
{
    (void)state;
    static const char *const modes[] = {"migration=cold", "migration=hot"};
    for (unsigned i = 0; i < 2; i++) {
        struct scene s;
        begin(&s, modes[i]);
        uint64_t since_ms = fake_child(fc_hub(s.c, 0), s.id)->since_ms;
        struct ph_op *move = fc_pin(s.c, 1, s.id, "n2");
        fc_run(s.c, 4500);
        assert_int_equal(fake_child(fc_hub(s.c, 0), s.id)->since_ms, since_ms); /* its uptime */
        fc_send(s.c, 2, s.id, "meanwhile");
        fc_run(s.c, 100);
        assert_int_equal(fc_heard(s.c, s.id, "meanwhile"), 1);
        assert_string_equal(fc_state(s.c, s.id), "born n1");
        assert_int_equal(s.c->nodes[0]->asked, 5);
        if (i == 1)
            assert_string_equal(s.c->nodes[1]->fake.hub.cluster->moves.done_first->error,
                                "called off before its state came");
        s.c->nodes[0]->defers = false;
        assert_int_equal(fc_wait(s.c, move, 1000), 0);
        assert_string_equal(fc_state(s.c, s.id), "born n1 n2");
        assert_int_equal(records(&s, "move_deferred"), 1);
        assert_int_equal(records(&s, "move_forced") + records(&s, "move_aborted"), 0);
        fc_destroy(s.c);
    }
}

static void consent(const struct scene *scene)
{
    struct ph_event *event = ph_event_create(PH_EVENT_CHILD_CONSENTS);
    event->child.child = fake_child(fc_hub(scene->c, 0), scene->id);
    fc_post_event(&fc_hub(scene->c, 0)->hub, event);
    fc_run(scene->c, 20);
}

/* It does not wait for the end of consent.interval. */
static void child_that_consents_is_asked_at_once(void **state)
{
    (void)state;
    struct scene s;
    begin(&s, "consent.interval=30s");
    struct ph_op *move = fc_pin(s.c, 1, s.id, "n2");
    fc_run(s.c, 1000);
    s.c->nodes[0]->defers = false;
    consent(&s);
    assert_int_equal(fc_wait(s.c, move, 100), 0);
    assert_string_equal(fc_state(s.c, s.id), "born n1 n2");
    fc_destroy(s.c);
}

/* A child that answers each refusal of its own with consent is asked twice in an interval. */
static void fickle_child_keeps_no_node_busy(void **state)
{
    (void)state;
    struct scene s;
    begin(&s, "consent.interval=10s migration=hot");
    (void)fc_pin(s.c, 1, s.id, "n2");
    for (unsigned i = 0; i < 750; i++)
        consent(&s);
    assert_int_equal(s.c->nodes[0]->asked, 4);
    fc_destroy(s.c);
}

/* The administrator's word holds. */
static void consent_does_not_undo_an_abort(void **state)
{
    (void)state;
    struct scene s;
    begin(&s, "consent.interval=30s");
    (void)fc_drain(s.c, 0, "n1", true);
    fc_run(s.c, 1000);
    const char *why;
    struct fake_hub *source = fc_hub(s.c, 0);
    assert_int_equal(ph_cluster_retry_or_abort(&source->hub, fake_child(source, s.id), true, &why),
                     0);
    s.c->nodes[0]->defers = false;
    consent(&s);
    fc_run(s.c, 1000);
    assert_int_equal(fc_where(s.c, s.id), 0);
    fc_destroy(s.c);
}

/* The limit counts from the first refusal of this move, not of one that was called off. */
static void move_is_forced_after_the_limit(void **state)
{
    (void)state;
    struct scene s;
    begin(&s, "consent.limit=10s consent.interval=3s");
    (void)fc_pin(s.c, 0, s.id, "n2");
    fc_run(s.c, 7000);
    assert_int_equal(fc_wait(s.c, fc_pin(s.c, 0, s.id, "n1"), 1000), 0);
    fc_run(s.c, 5000);
    struct ph_op *move = fc_pin(s.c, 0, s.id, "n2");
    fc_run(s.c, 9900);
    assert_int_equal(fc_where(s.c, s.id), 0);
    assert_int_equal(fc_wait(s.c, move, 300), 0);
    assert_string_equal(fc_state(s.c, s.id), "born n1 n2");
    assert_int_equal(records(&s, "move_forced"), 1);
    fc_destroy(s.c);
}

/* The rest of shutdown.timeout is for the move itself. */
static void leaving_node_forces_in_time(void **state)
{
    (void)state;
    struct scene s;
    begin(&s, "shutdown.timeout=8s");
    struct ph_op *leave = fc_leave(s.c, 0);
    fc_run(s.c, 3900);
    assert_int_equal(fc_where(s.c, s.id), 0);
    assert_int_equal(fc_wait(s.c, leave, 2000), 0);
    assert_int_not_equal(fc_where(s.c, s.id), 0);
    fc_destroy(s.c);
}

/* The child has refused before the end of its node began, and is not due to be asked for long. */
static void end_of_the_node_shortens_the_interval(void **state)
{
    (void)state;
    struct scene s;
    begin(&s, "shutdown.timeout=8s consent.interval=30s");
    (void)fc_pin(s.c, 1, s.id, "n2");
    fc_run(s.c, 1000);
    struct ph_op *end = fake_shutdown(fc_hub(s.c, 0));
    fc_run(s.c, 2500);
    assert_int_equal(s.c->nodes[0]->asked, 1);
    assert_int_equal(fc_wait(s.c, end, 2500), 0);
    assert_string_equal(fc_state(s.c, s.id), "born n1 n2");
    fc_destroy(s.c);
}

/* The refusal of a move that was called off does not delay the next one. */
static void pause_ends_with_its_move(void **state)
{
    (void)state;
    struct scene s;
    begin(&s, "consent.interval=30s");
    (void)fc_pin(s.c, 0, s.id, "n2");
    fc_run(s.c, 1000);
    assert_int_equal(fc_wait(s.c, fc_pin(s.c, 0, s.id, "n1"), 1000), 0);
    s.c->nodes[0]->defers = false;
    assert_int_equal(fc_wait(s.c, fc_pin(s.c, 0, s.id, "n3"), 1000), 0);
    fc_destroy(s.c);
}

/* Two instances do not go on side by side because one of them is busy. */
static void loser_of_two_instances_is_not_asked(void **state)
{
    (void)state;
    struct scene s;
    begin(&s, "");
    fc_split(s.c, 1);
    fc_run(s.c, 10000);
    s.c->nodes[1]->defers = s.c->nodes[2]->defers = true;
    fc_heal(s.c);
    fc_settle(s.c);
    assert_int_equal(fc_where(s.c, s.id), 0);
    assert_int_equal(s.c->nodes[1]->asked + s.c->nodes[2]->asked, 0);
    fc_destroy(s.c);
}

/* A node that has only asked for the move does not wait for it when it ends, and its pin holds:
 * also one that no other node has heard of when the end begins. */
static void node_that_only_asked_ends_at_once(void **state)
{
    (void)state;
    for (uint64_t asked_ms = 0; asked_ms <= 300; asked_ms += 300) {
        struct scene s;
        begin(&s, "");
        struct ph_op *move = fc_pin(s.c, 2, s.id, "n2");
        fc_run(s.c, asked_ms);
        assert_int_equal(fc_wait(s.c, fake_shutdown(fc_hub(s.c, 2)), 2000), 0);
        assert_int_equal(fake_code(move), PH_ESTOPPING);
        assert_true(fc_hub(s.c, 2)->hub.stopped);
        s.c->nodes[0]->defers = false;
        fc_run(s.c, 2000);
        assert_string_equal(fc_state(s.c, s.id), "born n1 n2");
        fc_destroy(s.c);
    }
}

/* The child is not due to be asked again for long. */
static void deadline_of_a_drain_ends_the_interval(void **state)
{
    (void)state;
    struct scene s;
    begin(&s, "consent.interval=30s");
    struct ph_op *drain = fc_drain_within(s.c, 1, "n1", 1000);
    fc_run(s.c, 900);
    assert_int_equal(s.c->nodes[0]->asked, 1);
    assert_int_equal(fc_wait(s.c, drain, 500), 0);
    assert_int_equal(records(&s, "move_forced"), 1);
    fc_destroy(s.c);
}

/* No other node may run the child, so the target only keeps it. It is asked and forced as for any
 * other move. */
static void last_move_keeps_the_interval(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create_settled(2, "shutdown.timeout=8s");
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "a", "on=n1"), 1000), 0);
    c->nodes[0]->defers = true;
    (void)fake_shutdown(fc_hub(c, 0));
    fc_run(c, 3500);
    assert_int_equal(c->nodes[0]->asked, 4);
    fc_run(c, 1000);
    assert_null(fake_child(fc_hub(c, 0), "a"));
    fc_destroy(c);
}

/* The standby instance of the last question is still ending when the limit comes. */
static void ending_standby_delays_little(void **state)
{
    (void)state;
    struct scene s;
    begin(&s, "migration=hot consent.limit=100ms");
    s.c->nodes[1]->lingers = true;
    struct ph_op *move = fc_pin(s.c, 0, s.id, "n2");
    fc_run(s.c, 200);
    assert_in_range(records(&s, "move_aborted"), 1, 2);
    s.c->nodes[1]->lingers = false;
    fc_exit(s.c, 1, s.id, 0);
    assert_int_equal(fc_wait(s.c, move, 400), 0);
    fc_destroy(s.c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(child_moves_when_it_agrees),
        cmocka_unit_test(child_that_consents_is_asked_at_once),
        cmocka_unit_test(fickle_child_keeps_no_node_busy),
        cmocka_unit_test(consent_does_not_undo_an_abort),
        cmocka_unit_test(move_is_forced_after_the_limit),
        cmocka_unit_test(leaving_node_forces_in_time),
        cmocka_unit_test(end_of_the_node_shortens_the_interval),
        cmocka_unit_test(pause_ends_with_its_move),
        cmocka_unit_test(node_that_only_asked_ends_at_once),
        cmocka_unit_test(loser_of_two_instances_is_not_asked),
        cmocka_unit_test(deadline_of_a_drain_ends_the_interval),
        cmocka_unit_test(last_move_keeps_the_interval),
        cmocka_unit_test(ending_standby_delays_little),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
